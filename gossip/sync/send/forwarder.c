#include "gossip/sync/send/forwarder.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/least.h"

/* A request to pass events on holds for so long. The writer repeats it much sooner. */
constexpr int LEASE_MS = 30000;
/* The monitor begins an exchange with a peer at most this often, at a random time in the
 * spread. */
constexpr int FOLLOW_UP_PAUSE_MS = 2000;
constexpr int FOLLOW_UP_SPREAD_MS = 300;

static bool is_own_of(const struct gossip_node *node, const struct peer *writer, uint32_t author)
{
    return memcmp(writer->certificate.key, node->authors.items[author]->stored.key,
                  GOSSIP_KEY_SIZE) == 0;
}

bool forwarder_is_asked(const struct gossip_node *node, const struct peer *writer, uint32_t author)
{
    return writer->lease.until_ms > node->now_ms && is_own_of(node, writer, author);
}

bool forwarder_take_request(struct gossip_node *node, uint32_t *ret_author, uint64_t *ret_first)
{
    *ret_author = node->to_pass_on.author;
    *ret_first = node->to_pass_on.seq;
    node->to_pass_on.seq = 0;
    return *ret_first != 0;
}

/* The request may come after the first events, or the writer may have changed its forwarder. */
static void begin_passing(struct gossip_node *node, struct peer *writer, uint32_t author,
                          uint64_t first)
{
    bool is_new = writer->lease.until_ms <= node->now_ms;
    struct author *asked;

    writer->lease.until_ms = node->now_ms + LEASE_MS;
    if (!is_new || author == NO_AUTHOR)
        return;
    /* A writer must not make us push the same events again and again. */
    asked = node->authors.items[author];
    first = most(first, most(asked->requested, asked->stored.floor) + 1);
    asked->requested = asked->stored.have;
    if (first <= asked->saved)
        node->to_pass_on = (struct gossip_dot){author, first};
}

static uint32_t find_own_of(const struct gossip_node *node, const struct peer *writer,
                            const uint8_t id[GOSSIP_ID_SIZE])
{
    uint32_t author = authors_find(&node->authors, id);

    return author != NO_AUTHOR && is_own_of(node, writer, author) ? author : NO_AUTHOR;
}

void forwarder_note_pass(struct gossip_node *node, struct peer *writer,
                         const uint8_t author[GOSSIP_ID_SIZE], uint64_t first)
{
    if (fitness_own(node) != FITNESS_UNABLE)
        begin_passing(node, writer, find_own_of(node, writer, author), first);
}

static void follow_up(struct gossip_node *node, const struct peer *writer, uint32_t author,
                      uint64_t seq)
{
    for (size_t i = 0; i < node->peers.met_count; i++) {
        struct peer *peer = node->peers.items[node->peers.met[i]];

        if (!peer_is_there(peer) || peer == writer || peer->check_ms != 0 ||
            gossip_vclock_get(&peer->holdings.clock, author) >= seq)
            continue;
        peer_plan_check(&node->peers, peer,
                        most(node->now_ms, peer->asked_ms + FOLLOW_UP_PAUSE_MS) +
                            random_below(&node->random, FOLLOW_UP_SPREAD_MS));
    }
}

int forwarder_answer(struct gossip_node *node, struct peer *writer, struct forward_message question)
{
    uint32_t author = find_own_of(node, writer, question.author);
    uint64_t have = 0;

    if (author != NO_AUTHOR)
        have = author_have(node->authors.items[author]);
    if (question.step == FORWARD_PASS && fitness_own(node) != FITNESS_UNABLE)
        begin_passing(node, writer, author, question.seq);
    else if (author != NO_AUTHOR || get_fixed(question.author, 8) == 0) /* Not for a train. */
        writer->lease.until_ms = 0;
    if (question.step == FORWARD_CHECK && have > 0 && !node->authors.items[author]->came_light)
        follow_up(node, writer, author, least(have, question.seq));
    return fitness_send(
        node, writer,
        (struct forward_message){question.step + FORWARD_ANSWER, question.author, have});
}

void forwarder_check(const struct gossip_node *node, const struct sample *sample)
{
    assert(sample->peer == nullptr || sample->peer->lease.until_ms <= node->now_ms + LEASE_MS);
    assert(node->to_pass_on.seq == 0);
}
