/*
 * What a node believes that members have. Each case tests one condition, in a halted world
 * (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/history/branch.h"
#include "gossip/members/holdings.h"
#include "gossip/sync/progress/receipts.h"
#include "tests/core/halted_far.h"
#include "tests/core/halted_members.h"

GUARD(node_that_is_out_asks_for_no_receipts)
{
    for (int is_out = 0; is_case(is_out, 2); is_out++) {
        halt(2);
        put(n1, nullptr);
        lose_mail();
        if (is_out)
            give_removal(n1, by_cluster(), n1->identity->key);
        receipts_hurry(n1);
        OK(receipts_follow(n1));
        OK(receipts_follow(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_RECEIPT_ASK), !is_out);
    }
}

GUARD(claim_without_a_hash_counts_only_without_room)
{
    enum {
        AT_LIMIT,
        READ_ONLY,
        BELIEVED,
        HAS_ROOM = BELIEVED,
        NO_RESERVE,
        OWN_EVENTS,
        NOT_LATER,
        UNKNOWN_AUTHOR,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        uint8_t bytes[128] = {};
        struct writer receipt = {bytes, sizeof(bytes), GOSSIP_NONCE_SIZE + 2 + 8, false};
        const struct author *author;
        struct peer *peer;

        halt(3);
        peer = peer_of(n1, n2);
        author = author_of(n1, why == OWN_EVENTS ? n1 : n3);
        gossip_vclock_clear(&peer->holdings.clock);
        peer->holdings.asking.unanswered = 1;
        n1->space.has_reserve = why != NO_RESERVE;
        n1->space.is_read_only = why == READ_ONLY;
        n1->space.is_at_limit = why != READ_ONLY && why != HAS_ROOM;
        write_bytes(&receipt, why == UNKNOWN_AUTHOR ? n1->records.hash : author->stored.id,
                    GOSSIP_ID_SIZE);
        write_varint(&receipt, why == NOT_LATER ? 2 : 10); /* Twice the number of events. */
        write_fixed(&receipt, 0, GOSSIP_SHORT_HASH_SIZE);
        assert_int_equal(tell(n2, n1, MESSAGE_RECEIPT, bytes, receipt.size),
                         GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(holdings_for_pruning(peer, author->stored.number, true), why < BELIEVED);
        assert_int_equal(gossip_vclock_get(&peer->holdings.clock, author->stored.number), 0);
    }
}

GUARD(guess_of_a_neighbour_makes_no_member_too_old)
{
    for (int is_guess = 0; is_case(is_guess, 2); is_guess++) {
        halt(2);
        OK(holdings_note_report(peer_of(n1, n2), GOSSIP_VERSION_NUMBER(0, is_guess ? 1 : 12, 0),
                                nullptr, false));
        assert_int_equal(holdings_is_too_old(peer_of(n1, n2)), !is_guess);
    }
}

GUARD(only_the_right_hash_confirms_an_own_event)
{
    static const uint8_t nonce[GOSSIP_NONCE_SIZE];
    uint8_t head[GOSSIP_SHORT_HASH_SIZE] = {};
    uint8_t hash[GOSSIP_HASH_SIZE];
    struct digest_entry entry = {.have = 2, .head = head};
    struct author *own;
    struct peer *peer;

    halt(3);
    put(n1, nullptr);
    own = author_of(n1, n1);
    peer = peer_of(n1, n2);
    entry.id = own->stored.id;
    assert_int_equal(own->in_run.first_written, 1);
    gossip_vclock_clear(&peer->holdings.clock);
    holdings_note_difference(n1, peer, (struct gossip_dot){author_of(n1, n3)->stored.number, 1});
    assert_false(holdings_differ_in_own(n1, peer));
    pass(n1, 1);
    holdings_note_difference(n1, peer, (struct gossip_dot){author_of(n1, n2)->stored.number, 1});
    assert_int_equal(peer->holdings.differs_ms, n1->now_ms - 1);
    OK(holdings_note(n1, peer, nonce, &entry));
    assert_int_equal(own->in_run.confirmed, 1);
    assert_true(holdings_differ_in_own(n1, peer));

    /* The difference keeps its age, or the node would wait for a proof for ever. */
    pass(n1, 1);
    holdings_note_difference(n1, peer, (struct gossip_dot){n1->self, 1});
    assert_int_equal(peer->holdings.differs_ms, n1->now_ms - 1);

    digest_head(n1->crypto, nonce, own, head);
    OK(holdings_note(n1, peer, nonce, &entry));
    assert_int_equal(own->in_run.confirmed, 2);
    put(n1, nullptr);
    OK(holdings_note_all(n1, peer));
    assert_int_equal(own->in_run.confirmed, 3);
    entry.have = 1;
    gossip_vclock_clear(&peer_of(n1, n3)->holdings.clock);
    assert_int_equal(branch_hash(n1, n1->self, 1, hash), 1);
    digest_head_of(n1->crypto, nonce, entry.id, 1, hash, head);
    OK(holdings_note(n1, peer_of(n1, n3), nonce, &entry));
    assert_int_equal(own->in_run.confirmed, 3);
    assert_false(holdings_differ_in_own(n1, peer));
}

GUARD(member_is_overtaken_only_by_a_forced_floor)
{
    enum {
        LACKS,
        IS_UNKNOWN,
        OVERTAKEN,
        NOT_FORCED = OVERTAKEN,
        HAS_LEFT,
        IS_OBSERVER,
        HAS_ALL,
        LACKS_WHAT_IS_CUT,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(2);
        put(n1, nullptr);
        prune_all_but(n1, 0);
        peer = why == IS_UNKNOWN ? member_of(n1, add_member(n1, 1, 0)) : peer_of(n1, n2);
        n1->floor.marks.is_forced = why != NOT_FORCED;
        peer->has_left = why == HAS_LEFT;
        if (why == IS_OBSERVER)
            peer->holdings.flags = RECEIPT_TAKES_FLOORS;
        OK(gossip_vclock_set(&peer->holdings.clock, n1->self, why == HAS_ALL ? 2 : 1));
        if (why == LACKS_WHAT_IS_CUT)
            prove_fork(n1, n1, 2);
        assert_int_equal(holdings_is_overtaken(n1, peer), why < OVERTAKEN);
    }
}

/* A comparison of values with a copy must not count for its original. */
GUARD(another_file_tells_another_revision)
{
    for (int is_copy = 0; is_case(is_copy, 2); is_copy++) {
        uint64_t before;

        halt(2);
        before = peer_of(n1, n2)->holdings.revision;
        n2->amnesia.fingerprint[0] ^= (uint8_t)is_copy;
        put(n1, nullptr);
        lose_mail();
        receipts_hurry(n1);
        OK(receipts_follow(n1));
        carry(n1, n2, MESSAGE_RECEIPT_ASK);
        commit(n2);
        assert_int_equal(carry(n2, n1, MESSAGE_RECEIPT), GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(peer_of(n1, n2)->holdings.revision != before, is_copy);
    }
}

/* A dashboard polls for ever. Without new events, the answers would tell it nothing. */
GUARD(polls_ask_far_members_once_for_each_delivery)
{
    halt_far();
    for (int delivery = 0; is_case(delivery, 2); delivery++) {
        put(n1, nullptr);
        for (int poll = 0; poll < 2; poll++) {
            n1->pace.is_remote = true;
            n1->receipts.due_ms = 0; /* The last questions are answered. */
            receipts_note_look(n1, true);
            assert_int_equal(n1->receipts.due_ms != 0, poll == 0);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(another_file_tells_another_revision),
        GUARD_TEST(polls_ask_far_members_once_for_each_delivery),
        GUARD_TEST(node_that_is_out_asks_for_no_receipts),
        GUARD_TEST(claim_without_a_hash_counts_only_without_room),
        GUARD_TEST(guess_of_a_neighbour_makes_no_member_too_old),
        GUARD_TEST(only_the_right_hash_confirms_an_own_event),
        GUARD_TEST(member_is_overtaken_only_by_a_forced_floor),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
