/* What a member that goes wrong writes: events of its own, and datagrams in its own name. */
#include "tests/campaign/rogue_state.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/base/bytes.h"
#include "gossip/library/service.h"
#include "tests/support/checks.h"

constexpr int PART_SIZE = 700;
constexpr int FRAME_SIZE = 128; /* What an event takes beside its payload, at most. */

void rogue_fill(struct rogue *rogue, uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)(splitmix_next(&rogue->lots) >> 56);
}

/* ---- Datagrams. ---- */

void rogue_send(struct rogue *rogue, unsigned node, const uint8_t *data, size_t size)
{
    struct gossip_datagram datagram = {world_address(rogue->world, node), data, size};

    rogue->transport->ops->send(rogue->transport, &datagram, 1);
}

void rogue_write_hello(struct rogue *rogue, unsigned node, uint8_t ret_data[GOSSIP_HELLO_SIZE])
{
    const struct gossip_identity *identity = rogue->identity;
    struct rogue_tie *tie = &rogue->ties[node];
    struct wire_hello hello = {
        .certificate = {identity->certificate.bytes, identity->certificate.size},
        .boot_count = 1,
        .boot_id = rogue->boot_id,
        .nonce = tie->nonce};

    rogue_fill(rogue, tie->nonce, sizeof(tie->nonce));
    greeting_write(rogue->world->crypto, identity, DATAGRAM_HELLO, &hello, nullptr, ret_data);
}

static const uint8_t *key_for(struct rogue *rogue, unsigned node)
{
    struct rogue_tie *tie = &rogue->ties[node];

    if (!tie->has_key && !pair_key(rogue->world->crypto, rogue->identity,
                                   world_identity(rogue->world, node)->key, tie->key))
        abort(); /* Keys of the world's are fit. */
    tie->has_key = true;
    return tie->key;
}

void rogue_say(struct rogue *rogue, unsigned node, enum message_kind kind, const uint8_t *message,
               size_t size)
{
    const struct gossip_crypto *crypto = rogue->world->crypto;
    struct box_header header = {.receiver = world_identity(rogue->world, node)->node,
                                .sender = rogue->identity->node,
                                .boot_id = rogue->boot_id,
                                .counter = ++rogue->ties[node].counter};
    uint8_t plain[GOSSIP_PLAIN_MAX];
    uint8_t nonce[GOSSIP_BOX_NONCE_SIZE];
    uint8_t data[GOSSIP_DATAGRAM_MAX];
    size_t plain_size = 1 + size;

    rogue->stats.parts += kind == MESSAGE_PART;
    assert(plain_size + (kind == MESSAGE_DIGEST ? GOSSIP_SIGNATURE_SIZE : 0) <= sizeof(plain));
    /* Whatever it pushes or answers, it may call a light push. */
    if (kind == MESSAGE_PART && does(rogue, WRONG_FORWARDS) && header.counter % 3 != 0)
        kind = header.counter % 3 == 1 ? MESSAGE_LIGHT_PUSH : MESSAGE_LIGHT_PASS;
    plain[0] = (uint8_t)kind;
    if (size > 0)
        memcpy(plain + 1, message, size);
    if (kind == MESSAGE_DIGEST) {
        digest_sign(crypto, rogue->identity, &header, message, size, plain + plain_size);
        plain_size += GOSSIP_SIGNATURE_SIZE;
    }
    rogue_fill(rogue, nonce, sizeof(nonce));
    size = box_write(crypto, key_for(rogue, node), &header, nonce, plain, plain_size, data);
    rogue_send(rogue, node, data, size);
}

void rogue_say_digest(struct rogue *rogue, unsigned node, struct wire_digest *digest)
{
    uint8_t message[GOSSIP_PLAIN_MAX];
    const struct gossip *gossip = rogue->world->nodes[node].gossip;
    struct digest_roots roots;
    uint8_t root[16];

    rogue_fill(rogue, root, sizeof(root));
    digest->root = digest->records_root = root;
    /* It claims the node's records, or the node would take none of its events. */
    if (gossip != nullptr) {
        digest_roots(rogue->world->crypto, digest->exchange, (uint8_t[GOSSIP_HASH_SIZE]){},
                     gossip->node->records.hash, &roots);
        digest->records_root = roots.records_root;
    }
    rogue_say(rogue, node, MESSAGE_DIGEST, message,
              wire_encode_digest(digest, message, sizeof(message) - 1 - GOSSIP_SIGNATURE_SIZE));
}

size_t rogue_open(struct rogue *rogue, unsigned node, const struct gossip_datagram *datagram,
                  uint8_t ret_plain[GOSSIP_PLAIN_MAX])
{
    return box_open(rogue->world->crypto, key_for(rogue, node), datagram->data, datagram->size,
                    ret_plain);
}

/* ---- Events. ---- */

void rogue_open_epoch(struct rogue *rogue, struct rogue_author *ret_author)
{
    struct checker *checker = rogue->world->checker;

    *ret_author = (struct rogue_author){};
    rogue_fill(rogue, ret_author->epoch, sizeof(ret_author->epoch));
    author_id(rogue->world->crypto, rogue->identity->key, ret_author->epoch, ret_author->id);
    if (checker != nullptr)
        ret_author->number =
            checker_opened(checker, rogue->host, ret_author->id, ret_author->epoch);
}

void rogue_clear_author(struct rogue_author *author)
{
    for (size_t i = 0; i < author->count; i++)
        free(author->events[i].body);
    free(author->events);
    *author = (struct rogue_author){};
}

/* Stamps grow, as those of honest nodes do. */
static uint64_t next_stamp(struct rogue *rogue)
{
    uint64_t now = (WORLD_BEGAN_MS + rogue->world->now_ms) << 16;

    rogue->stamp = rogue->stamp < now ? now : rogue->stamp + 1;
    return rogue->stamp;
}

/* The frame is as docs/reference/protocol.md, "Events", draws it. */
static size_t write_body(struct rogue *rogue, uint8_t *body, size_t capacity, size_t size,
                         const uint8_t *waits_for)
{
    struct writer writer = {body, capacity, 0, false};

    write_fixed(&writer, next_stamp(rogue), 8);
    write_varint(&writer, GOSSIP_EVENT_APPLICATION);
    write_varint(&writer, 0); /* Of the authors that it has named before none has moved, ... */
    write_varint(&writer, waits_for != nullptr);
    if (waits_for != nullptr) { /* ... and this one is new. */
        write_bytes(&writer, waits_for, GOSSIP_ID_SIZE);
        write_varint(&writer, 1);
    }
    write_varint(&writer, 3 << 3 | 2); /* The payload. */
    write_varint(&writer, size);
    assert(!writer.failed && writer.size + size <= capacity);
    memset(body + writer.size, 'w', size);
    return writer.size + size;
}

static uint32_t tell_checker(struct rogue *rogue, const struct rogue_author *author,
                             const struct rogue_event *event)
{
    struct gossip_event_record record = {
        .seq = author->count + 1, .body = event->body, .body_size = event->size};

    memcpy(record.hash, event->chain.hash, sizeof(record.hash));
    return checker_wrote(rogue->world->checker, author->number,
                         author->count == 0 ? HISTORY_NONE : event[-1].number, &record);
}

void rogue_write(struct rogue *rogue, struct rogue_author *author, size_t size,
                 const uint8_t *waits_for)
{
    const struct chain_owner owner = {rogue->identity->cluster, rogue->identity->key,
                                      author->epoch};
    bool may_have_key = rogue->world->options.keys > 0 && waits_for == nullptr;
    size_t capacity = size + FRAME_SIZE + (may_have_key ? ROGUE_KEY_ROOM : 0);
    struct rogue_event *event;
    struct frame frame;

    author->events =
        room_for(author->events, &author->capacity, author->count + 1, sizeof(*author->events));
    event = &author->events[author->count];
    *event = (struct rogue_event){.body = room_new(capacity)};
    if (author->count > 0)
        event->chain = event[-1].chain;
    event->size = write_body(rogue, event->body, capacity, size, waits_for);
    if (may_have_key) {
        struct writer body = {.data = event->body, .capacity = capacity, .size = event->size};

        rogue_add_key(rogue, author, &body);
        assert(!body.failed);
        event->size = body.size;
    }
    if (!frame_read(event->body, event->size, &frame))
        abort();
    chain_advance(&event->chain, rogue->world->crypto, &owner, event->body, event->size, &frame);
    if (rogue->world->checker != nullptr && waits_for == nullptr)
        event->number = tell_checker(rogue, author, event);
    author->count++;
}

/* The events as they stand in a run. */
static uint8_t *write_stream(const struct rogue_author *author, uint64_t first, uint64_t last,
                             uint32_t *ret_size)
{
    struct writer writer = {};

    for (uint64_t seq = first; seq <= last; seq++)
        writer.capacity += author->events[seq - 1].size + VARINT_MAX_SIZE;
    writer.data = room_new(writer.capacity);
    for (uint64_t seq = first; seq <= last; seq++) {
        write_varint(&writer, author->events[seq - 1].size);
        write_bytes(&writer, author->events[seq - 1].body, author->events[seq - 1].size);
    }
    assert(!writer.failed);
    *ret_size = (uint32_t)writer.size;
    return writer.data;
}

void rogue_push(struct rogue *rogue, unsigned node, const struct rogue_author *author,
                uint64_t first, uint64_t last, const uint8_t *as, bool is_forged)
{
    static const uint8_t nothing[GOSSIP_HASH_SIZE];
    const struct gossip_identity *identity = rogue->identity;
    const uint8_t *previous = first == 1 ? nothing : author->events[first - 2].chain.hash;
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    uint32_t size;
    uint8_t *stream = write_stream(author, first, last, &size);

    seal_sign(rogue->world->crypto, author->events[last - 1].chain.hash, identity->secret, seal);
    if (is_forged)
        rogue_fill(rogue, seal, sizeof(seal));
    for (uint32_t offset = 0; offset < size; offset += PART_SIZE) {
        uint32_t left = size - offset;
        bool is_last = left <= PART_SIZE;
        struct wire_part part = {.run = {.present = true,
                                         .author = as != nullptr ? as : author->id,
                                         .first = first,
                                         .last = last,
                                         .size = size,
                                         .offset = offset,
                                         .previous = offset == 0 ? previous : nullptr,
                                         .data = {stream + offset, is_last ? left : PART_SIZE},
                                         .seal = is_last ? seal : nullptr,
                                         .has_introduction = offset == 0 && as == nullptr}};
        uint8_t message[GOSSIP_PLAIN_MAX];

        part.run.introduction = (struct wire_introduction){
            .key = identity->key,
            .epoch = author->epoch,
            .certificate = {identity->certificate.bytes, identity->certificate.size}};
        rogue_say(rogue, node, MESSAGE_PART, message,
                  wire_encode_part(&part, message, sizeof(message) - 1));
    }
    free(stream);
}
