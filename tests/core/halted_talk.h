/* Helpers for the tests that play a peer that sends acks, digests and reports. */
#ifndef TESTS_HALTED_TALK_H
#define TESTS_HALTED_TALK_H

#include "tests/core/halted.h"

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/sync/exchange.h"
#include "gossip/sync/progress/reports.h"
#include "gossip/sync/send/flow.h"

constexpr int REQUEST = 7;

static const uint8_t zeros[GOSSIP_PLAIN_MAX];
static const struct wire_bytes large = {zeros, GOSSIP_PLAIN_MAX - 1};

static inline enum gossip_verdict send_ack(const struct ack *ack)
{
    uint8_t message[ACK_SIZE_MAX];

    return tell(n2, n1, MESSAGE_ACK, message, ack_write(ack, message));
}

/* n1 begins an answer of so many large parts to n2. */
static inline struct flow *begin_answer(size_t parts)
{
    struct peer *peer = peer_of(n1, n2);

    OK(flow_begin_answer(n1, peer, REQUEST));
    for (size_t i = 0; i < parts; i++)
        OK(flow_add_part(n1, peer, REQUEST, false, large));
    return peer->flow;
}

/* Answers an exchange of n1 with these lists, and other roots than n1 has. */
static inline enum gossip_verdict answer_with(struct wire_list authors, struct wire_list records)
{
    struct peer *peer = peer_of(n1, n2);
    struct wire_digest digest = {
        .step = 2, .root = zeros, .records_root = zeros, .authors = authors, .records = records};
    uint8_t message[GOSSIP_PLAIN_MAX];

    OK(exchange_begin(n1, peer->number));
    digest.exchange = peer->rings->asked[(peer->asked_next - 1) % EXCHANGES_KEPT];
    return tell(n2, n1, MESSAGE_DIGEST, message,
                wire_encode_digest(&digest, message, sizeof(message)));
}

/* n1 has not heard n3 for an hour, and knows nothing of it. */
static inline struct peer *lose_n3(void)
{
    struct peer *member = peer_of(n1, n3);

    member->state = GOSSIP_PEER_SILENT;
    peer_forget_holdings(member);
    pass(n1, STORY_HOUR_MS);
    return member;
}

/* n1 asks about n3. n4, if there is one, is asked too. */
static inline void ask_about_n3(void)
{
    lose_mail();
    pass(n1, STORY_SECOND_MS);
    n1->reports.surveying_ms = 0;
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);
    pass(n1, 1);
    OK(reports_time(n1));
}

/* Answers the question with these bytes about n3. */
static inline enum gossip_verdict report(struct gossip_node *neighbour, const uint8_t *member,
                                         size_t size)
{
    uint8_t bytes[64] = {};

    memcpy(bytes, last_sent(n1, neighbour, MESSAGE_REPORT_ASK).data, 4);
    memcpy(bytes + 5, member, size);
    return tell(neighbour, n1, MESSAGE_REPORT, bytes, 5 + size);
}

#endif
