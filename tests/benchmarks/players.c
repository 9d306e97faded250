#include "tests/benchmarks/players.h"

#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/format/datagram.h"
#include "gossip/format/event.h"
#include "gossip/format/opening.h"
#include "tests/benchmarks/node.h"

constexpr int PART_SIZE = 700;
constexpr int BODY_MAX = 2048;
constexpr int PATIENCE_SECONDS = 60;
constexpr int STEP_OPEN = 1;
constexpr int STEP_ANSWER = 2;

/* So many bytes, and the datagrams of so many turns, fit into the default buffer of Linux. */
constexpr int UNREAD_MAX = 100000;
constexpr int TURNS_UNCHECKED = 5;

struct player {
    uint8_t author[GOSSIP_ID_SIZE]; /* Players are sorted by it, as the entries of a frame are. */
    struct gossip_identity *identity;
    struct gossip_transport *transport;
    uint8_t pair_key[32];
    uint64_t counter;
    bool is_welcome;
    struct chain chain;
};

struct players {
    struct player items[PLAYERS];
    struct gossip_address address;
    uint8_t node[GOSSIP_ID_SIZE];
    struct wire_arena arena;
    uint64_t turns;
};

static const uint8_t epoch[GOSSIP_EPOCH_SIZE] = {1};

static void draw(uint8_t *bytes, size_t size)
{
    struct gossip_time *time = gossip_system_time();

    require(time->ops->random(time, bytes, size), "randomness");
}

static void send_datagram(const struct players *players, const struct player *player,
                          const uint8_t *data, size_t size)
{
    player->transport->ops->send(player->transport,
                                 &(struct gossip_datagram){players->address, data, size}, 1);
}

/* plain has the kind, and then size bytes of the message. */
static void send_box(const struct players *players, struct player *player, uint8_t *plain,
                     size_t size)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    struct box_header header = {players->node, player->identity->node, 1, ++player->counter};
    uint8_t nonce[GOSSIP_BOX_NONCE_SIZE];
    uint8_t data[GOSSIP_DATAGRAM_MAX];

    if (plain[0] == MESSAGE_DIGEST) {
        digest_sign(crypto, player->identity, &header, plain + 1, size, plain + 1 + size);
        size += GOSSIP_SIGNATURE_SIZE;
    }
    draw(nonce, sizeof(nonce));
    send_datagram(players, player, data,
                  box_write(crypto, player->pair_key, &header, nonce, plain, 1 + size, data));
}

static void send_digest(const struct players *players, struct player *player,
                        const struct wire_digest *digest)
{
    uint8_t plain[GOSSIP_PLAIN_MAX] = {MESSAGE_DIGEST};

    send_box(players, player, plain,
             wire_encode_digest(digest, plain + 1, sizeof(plain) - 1 - GOSSIP_SIGNATURE_SIZE));
}

static void say_hello(const struct players *players, const struct player *player)
{
    const struct certificate *certificate = &player->identity->certificate;
    uint8_t nonce[GOSSIP_NONCE_SIZE];
    uint8_t data[GOSSIP_HELLO_SIZE];
    struct wire_hello hello = {.certificate = {certificate->bytes, certificate->size},
                               .boot_count = 1,
                               .boot_id = 1,
                               .nonce = nonce};

    draw(nonce, sizeof(nonce));
    send_datagram(players, player, data,
                  greeting_write(gossip_crypto_sodium(), player->identity, DATAGRAM_HELLO, &hello,
                                 nullptr, data));
}

/* A digest carries the token back, which proves the player's address. */
static void take_welcome(struct players *players, struct player *player,
                         const struct gossip_datagram *datagram)
{
    static const uint8_t root[16];
    uint8_t exchange[GOSSIP_NONCE_SIZE];
    struct greeting welcome;

    draw(exchange, sizeof(exchange));
    opening_write(&(struct opening){.stage = FILL_DONE}, exchange);
    if (greeting_open(gossip_crypto_sodium(), player->identity->gate, DATAGRAM_WELCOME,
                      datagram->data, datagram->size, &players->arena,
                      &welcome) != GOSSIP_DATAGRAM_ACCEPTED)
        require(GOSSIP_ERR_INVALID, "a welcome");
    send_digest(players, player,
                &(struct wire_digest){.exchange = exchange,
                                      .step = STEP_OPEN,
                                      .root = root,
                                      .records_root = root,
                                      .token = welcome.message.token});
}

static void take_box(struct players *players, struct player *player,
                     const struct gossip_datagram *datagram)
{
    uint8_t plain[GOSSIP_PLAIN_MAX];
    size_t size =
        box_open(gossip_crypto_sodium(), player->pair_key, datagram->data, datagram->size, plain);
    struct wire_digest digest;

    player->is_welcome = true;
    if (size <= GOSSIP_SIGNATURE_SIZE || plain[0] != MESSAGE_DIGEST ||
        !wire_decode_digest(&players->arena, plain + 1, size - 1 - GOSSIP_SIGNATURE_SIZE,
                            &digest) ||
        digest.step != STEP_OPEN)
        return;
    digest.step = STEP_ANSWER;
    send_digest(players, player, &digest);
}

static void receive(struct players *players, struct player *player)
{
    struct gossip_datagram datagram;
    enum datagram_kind kind;

    while (player->transport->ops->receive(player->transport, &datagram, 1) > 0) {
        if (datagram_kind(datagram.data, datagram.size, &kind) != GOSSIP_DATAGRAM_ACCEPTED)
            continue;
        if (kind == DATAGRAM_WELCOME)
            take_welcome(players, player, &datagram);
        else if (kind == DATAGRAM_BOX)
            take_box(players, player, &datagram);
    }
}

void players_serve(struct players *players, double until)
{
    struct pollfd waits[PLAYERS];

    for (size_t i = 0; i < PLAYERS; i++) {
        struct gossip_transport *transport = players->items[i].transport;

        waits[i] = (struct pollfd){.fd = transport->ops->poll_fd(transport), .events = POLLIN};
    }
    do {
        double left = until - seconds();

        require_system(poll(waits, PLAYERS, left > 0 ? (int)(left * 1000) + 1 : 0) >= 0, "poll");
        for (size_t i = 0; i < PLAYERS; i++)
            if (waits[i].revents)
                receive(players, &players->items[i]);
    } while (seconds() < until);
}

static int compare_players(const void *a, const void *b)
{
    return memcmp(a, b, GOSSIP_ID_SIZE);
}

static void open_player(struct player *player, unsigned number,
                        const struct gossip_cluster *cluster, const uint8_t *key)
{
    char text[32];

    snprintf(text, sizeof(text), "p%u", number);
    player->identity = make_identity(cluster, text);
    author_id(gossip_crypto_sodium(), player->identity->key, epoch, player->author);
    if (!pair_key(gossip_crypto_sodium(), player->identity, key, player->pair_key))
        require(GOSSIP_ERR_INVALID, "the node's key");
    /* A node limits the hellos from one address. */
    snprintf(text, sizeof(text), "127.0.%u.1:0", number);
    require(gossip_udp_open(text, nullptr, 0, &player->transport), "socket");
}

struct players *players_join(const struct gossip_cluster *cluster, const uint8_t *key,
                             const struct gossip_address *address)
{
    struct players *players = make_room(1, sizeof(*players));
    double end = seconds() + PATIENCE_SECONDS;
    bool is_complete = false;

    players->address = *address;
    node_id(gossip_crypto_sodium(), key, players->node);
    for (unsigned i = 0; i < PLAYERS; i++)
        open_player(&players->items[i], i + 1, cluster, key);
    qsort(players->items, PLAYERS, sizeof(*players->items), compare_players);
    while (!is_complete) {
        if (seconds() > end)
            require(GOSSIP_ERR_LIMIT, "the node does not welcome all players");
        is_complete = true;
        for (size_t i = 0; i < PLAYERS; i++) {
            if (players->items[i].is_welcome)
                continue;
            say_hello(players, &players->items[i]);
            is_complete = false;
        }
        players_serve(players, seconds() + 0.2);
    }
    return players;
}

void players_destroy(struct players *players)
{
    for (size_t i = 0; i < PLAYERS; i++) {
        gossip_transport_close(players->items[i].transport);
        gossip_identity_destroy(players->items[i].identity);
    }
    free(players);
}

/* All others have written since the player's last turn. It first names them in their order, so that
 * is the order of its mentions too. */
static size_t list_news(const struct players *players, const struct player *player,
                        struct frame_entry ret_entries[PLAYERS])
{
    size_t count = 0;

    for (const struct player *other = players->items; other < players->items + PLAYERS; other++) {
        bool is_named = count < player->chain.mentions;

        if (other == player || other->chain.seq == 0)
            continue;
        ret_entries[count] = (struct frame_entry){
            is_named ? count + 1 : 0, is_named ? nullptr : other->author, other->chain.seq};
        count++;
    }
    return count;
}

/* Returns whether the event needs a seal. */
static bool write_event(struct player *player, const struct frame_entry *entries, size_t count,
                        struct writer *run)
{
    struct chain_owner owner = {player->identity->cluster, player->identity->key, epoch};
    struct gossip_time *time = gossip_system_time();
    size_t size = frame_size(GOSSIP_EVENT_APPLICATION, entries, count);
    char payload[PAYLOAD_SIZE + 1];
    uint8_t body[BODY_MAX];
    struct frame frame;

    snprintf(payload, sizeof(payload), "order %-*u", PAYLOAD_SIZE - 6,
             (unsigned)player->chain.seq + 1);
    frame_write(body, time->ops->wall_ms(time) << 16 | (player->chain.seq & 0xffff),
                GOSSIP_EVENT_APPLICATION, entries, count);
    payload_field_write(body + size, payload, PAYLOAD_SIZE);
    size += payload_field_size(PAYLOAD_SIZE);
    if (!frame_read(body, size, &frame))
        require(GOSSIP_ERR_INVALID, "a frame");
    write_varint(run, size);
    write_bytes(run, body, size);
    return chain_advance(&player->chain, gossip_crypto_sodium(), &owner, body, size, &frame);
}

static void send_run(const struct players *players, struct player *player,
                     const struct chain *before, const struct writer *run)
{
    const struct gossip_identity *identity = player->identity;
    uint8_t plain[GOSSIP_PLAIN_MAX] = {MESSAGE_PART};
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];

    seal_sign(gossip_crypto_sodium(), player->chain.hash, identity->secret, seal);
    for (uint32_t offset = 0; offset < run->size; offset += PART_SIZE) {
        bool is_last = run->size - offset <= PART_SIZE;
        struct wire_run_part part = {
            .present = true,
            .author = player->author,
            .first = before->seq + 1,
            .last = player->chain.seq,
            .size = (uint32_t)run->size,
            .offset = offset,
            .previous = offset == 0 ? before->hash : nullptr,
            .data = {run->data + offset, is_last ? run->size - offset : PART_SIZE},
            .seal = is_last ? seal : nullptr,
            .has_introduction = offset == 0 && before->seq == 0,
            .introduction = {.key = identity->key,
                             .epoch = epoch,
                             .certificate = {identity->certificate.bytes,
                                             identity->certificate.size}},
        };

        send_box(players, player, plain,
                 wire_encode_part(&(struct wire_part){.run = part}, plain + 1, sizeof(plain) - 1));
    }
}

/* Bytes in the queue of the node's socket. Asking the node would add to the time that we measure.
 */
static unsigned long unread_bytes(const struct players *players)
{
    FILE *sockets = fopen("/proc/net/udp", "re");
    char line[256], wanted[16], address[16], queued[16];
    unsigned long bytes = 0;
    uint32_t ip;

    require_system(sockets != nullptr, "/proc/net/udp");
    assert(sockets != nullptr);
    memcpy(&ip, players->address.ip + 12, sizeof(ip));
    snprintf(wanted, sizeof(wanted), "%08X:%04X", (unsigned)ip, (unsigned)players->address.port);
    while (fgets(line, sizeof(line), sockets))
        if (sscanf(line, "%*s %15s %*s %*s %*[^:]:%15s", address, queued) == 2 &&
            strcmp(address, wanted) == 0)
            bytes = strtoul(queued, nullptr, 16);
    fclose(sockets);
    return bytes;
}

/* Players send nothing twice, so one lost datagram would hold back all later events. */
static void wait_for_room(struct players *players)
{
    double end = seconds() + PATIENCE_SECONDS;

    while (unread_bytes(players) > UNREAD_MAX) {
        if (seconds() > end)
            require(GOSSIP_ERR_LIMIT, "the node does not read its socket");
        players_serve(players, seconds() + 0.02);
    }
}

void players_publish(struct players *players, unsigned count)
{
    struct player *player = &players->items[players->turns++ % PLAYERS];
    struct frame_entry news[PLAYERS];
    size_t news_count = list_news(players, player, news);
    struct chain before = player->chain;
    uint8_t bytes[PLAYER_BATCH_MAX * BODY_MAX];
    struct writer run = {bytes, sizeof(bytes), 0, false};

    if (players->turns % TURNS_UNCHECKED == 0)
        wait_for_room(players);
    for (unsigned i = 1; i <= count; i++) {
        if (!write_event(player, news, i == 1 ? news_count : 0, &run) && i < count)
            continue;
        send_run(players, player, &before, &run);
        before = player->chain;
        run.size = 0;
    }
}
