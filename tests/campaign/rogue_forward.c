/* The rogue as a forwarder and a monitor: it offers to help, says that all is well, and does
 * nothing.
 */
#include "tests/campaign/rogue_state.h"

#include <string.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/format/ack.h"
#include "gossip/library/service.h"
#include "gossip/sync/send/fitness.h"

constexpr int MESSAGE_SIZE = 2 + GOSSIP_ID_SIZE + 8;
constexpr int FLOODED = 8;

static uint64_t below(struct rogue *rogue, uint64_t bound)
{
    return splitmix_below(&rogue->lots, bound);
}

static void say(struct rogue *rogue, unsigned node, uint64_t step, const uint8_t *author,
                uint64_t seq)
{
    static const uint64_t rates[] = {0, 0, 1, 1000000, INT32_MAX, UINT32_MAX};
    uint8_t message[MESSAGE_SIZE + 4] = {(uint8_t)step, FITNESS_WIDE};

    memcpy(message + 2, author, GOSSIP_ID_SIZE);
    put_fixed(message + 2 + GOSSIP_ID_SIZE, seq, 8);
    put_fixed(message + MESSAGE_SIZE, rates[below(rogue, sizeof(rates) / sizeof(rates[0]))], 4);
    rogue_say(rogue, node, MESSAGE_FORWARD, message, sizeof(message));
}

static uint64_t draw_seq(struct rogue *rogue)
{
    return (const uint64_t[]){0, 1, UINT64_MAX, UINT64_MAX}[below(rogue, 4)];
}

bool rogue_offer(struct rogue *rogue, unsigned node)
{
    const struct authors *authors = &rogue->world->nodes[node].gossip->node->authors;
    struct ack ack = {.greatest = rogue->ties[node].heard, .size = ACK_BITS_MOST / 8};
    uint8_t message[GOSSIP_PLAIN_MAX];

    /* Requests and answers that nobody has asked for, about any author. */
    for (uint64_t i = below(rogue, 8) == 0 ? FLOODED : 1; i > 0 && authors->count > 0; i--) {
        uint64_t step = below(rogue, FORWARD_ANSWER + FORWARD_CHECK + 1);
        const uint8_t *author = authors->items[below(rogue, authors->count)]->stored.id;

        say(rogue, node, step, author, draw_seq(rogue));
    }
    if (below(rogue, 16) == 0) {
        rogue_fill(rogue, message, MESSAGE_SIZE + 1);
        rogue_say(rogue, node, MESSAGE_FORWARD, message, (size_t)below(rogue, MESSAGE_SIZE + 2));
    }
    /* It seems to take the events. */
    memset(ack.bits, 0xff, sizeof(ack.bits));
    rogue_say(rogue, node, MESSAGE_ACK, message, ack_write(&ack, message));
    return true;
}

void rogue_answer_forward(struct rogue *rogue, unsigned node, struct reader request)
{
    uint64_t step = read_fixed(&request, 1);
    const uint8_t *author;

    read_fixed(&request, 1);
    author = read_bytes(&request, GOSSIP_ID_SIZE);
    if (!request.failed && step < FORWARD_ANSWER && below(rogue, 16) > 0)
        say(rogue, node, step + FORWARD_ANSWER, author, below(rogue, 8) == 0 ? 0 : UINT64_MAX);
}
