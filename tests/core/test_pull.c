/*
 * Which parts count for a pull, and what keeps a pull open. Each case tests one condition, in a
 * halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/service.h"
#include "gossip/state/rtt.h"
#include "gossip/sync/fetch/claims.h"
#include "gossip/sync/fetch/pull.h"
#include "gossip/sync/fetch/receive.h"
#include "gossip/sync/send/serve.h"
#include "tests/core/halted.h"
#include "tests/core/halted_talk.h"

/* n2 has written event 2, and n1 has asked for it. Returns an empty part of the answer. */
static struct wire_part begin_pull(unsigned nodes)
{
    halt(nodes);
    put(n2, nullptr);
    lose_mail();
    exchange(n1, n2);
    assert_true(peer_of(n1, n2)->pull.open);
    return (struct wire_part){.has_request = true,
                              .request = peer_of(n1, n2)->pull.request,
                              .count = 2,
                              .has_introduction = true};
}

GUARD(parts_of_other_answers_do_not_count)
{
    enum { SOUND, OTHER_REQUEST, NO_REQUEST, TOO_MANY_PARTS, CLOSED, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct wire_part part = begin_pull(2);
        struct peer *peer = peer_of(n1, n2);

        part.request += why == OTHER_REQUEST;
        part.has_request = why != NO_REQUEST;
        part.count = GOSSIP_RUN_SIZE_MAX + (why == TOO_MANY_PARTS);
        peer->pull.open = why != CLOSED;
        OK(pull_note_part(n1, peer->number, &part, GOSSIP_DATAGRAM_ACCEPTED));
        assert_int_equal(peer->pull.received, why == SOUND);
    }
}

GUARD(answer_goes_on_only_behind_parts_that_were_taken)
{
    enum {
        TAKEN,
        KNOWN,
        UNKNOWN_AUTHOR,
        GOES_ON,
        REFUSED = GOES_ON,
        DROPPED,
        READ_ONLY,
        ANOTHER_BRINGS_THEM,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct wire_part part = begin_pull(3);
        struct peer *peer = peer_of(n1, n2);

        n1->stats.dropped++;
        OK(pull_note_part(n1, peer->number, &part,
                          why == REFUSED ? GOSSIP_DATAGRAM_NO_ROOM
                          : why == KNOWN ? GOSSIP_DATAGRAM_DUPLICATE
                                         : GOSSIP_DATAGRAM_ACCEPTED));
        assert_int_equal(peer->pull.brought, why != REFUSED && why != KNOWN);
        n1->stats.dropped += why == DROPPED;
        peer->pull.wants[0].author[0] ^= why == UNKNOWN_AUTHOR;
        n1->space.is_read_only = why == READ_ONLY;
        if (why == ANOTHER_BRINGS_THEM)
            author_of(n1, n2)->claim.peer = peer_of(n1, n3)->number;
        peer->exchange = EXCHANGE_NONE;
        part.index = 1;
        part.count = 4;
        OK(pull_note_part(n1, peer->number, &part, GOSSIP_DATAGRAM_ACCEPTED));
        assert_int_equal(peer->pull.open, why < GOES_ON);
        assert_int_equal(peer_wants_exchange(peer), why >= GOES_ON);
    }
}

GUARD(peer_cannot_keep_a_pull_open_with_parts_that_prove_nothing)
{
    struct wire_part part = begin_pull(2);
    struct peer *peer = peer_of(n1, n2);
    uint64_t end_ms = n1->now_ms + 40 * peer_patience(peer);

    part.count = 1000;
    for (; peer->pull.open && part.index < 200; part.index++) {
        OK(pull_note_part(n1, peer->number, &part, GOSSIP_DATAGRAM_ACCEPTED));
        pass(n1, peer_patience(peer) / 2);
        OK(pull_time(n1));
    }
    assert_in_range(n1->now_ms, end_ms, end_ms + peer_patience(peer));
}

/* For five seconds n3 sends 10 kB a second of a long run. n2 sends as much of the same run, but
 * only so many bytes in each 1,000 are new. Returns whether n3 has lost a race. */
static bool race(size_t new_bytes)
{
    static const uint8_t data[1000];
    struct wire_run_part part = {.author = author_of(n1, n2)->stored.id, .first = 2, .last = 2};
    bool has_lost = false;

    for (int i = 0; i < 50; i++) {
        part.data = (struct wire_bytes){data, new_bytes};
        claims_note_part(n1, peer_of(n1, n2), &part, true);
        part.data.size = sizeof(data) - new_bytes;
        claims_note_part(n1, peer_of(n1, n2), &part, false);
        part.data.size = sizeof(data);
        has_lost = !claims_note_part(n1, peer_of(n1, n3), &part, true) || has_lost;
        pass(n1, 100);
    }
    return has_lost;
}

GUARD(source_that_trickles_wins_no_race_and_keeps_no_trust)
{
    const uint64_t first_ms = (uint64_t)GOSSIP_PROMISES_MAX * GOSSIP_PROMISE_MS;

    for (int was_fast = 0; is_case(was_fast, 2); was_fast++) {
        begin_pull(3);
        pass(n1, first_ms);
        assert_int_equal(race(was_fast ? 1000 : 1), was_fast);
        assert_int_equal(claims_trust_ms(n1, peer_of(n1, n2)) > first_ms, was_fast);
        race(1);
        assert_false(race(1));
        assert_int_equal(claims_trust_ms(n1, peer_of(n1, n2)), first_ms);
    }
}

/* n2 is asked for its own events and for those of n3. It completes no run of n3. */
GUARD(no_trick_holds_an_author_back_for_longer)
{
    enum { STEADY, OWN_RUNS, MORE_WINDOWS, PAUSES, CASES, STEP_MS = 500 };
    const uint64_t trust_ms = (uint64_t)GOSSIP_PROMISES_MAX * GOSSIP_PROMISE_MS;

    for (int trick = 0; is_case(trick, CASES); trick++) {
        struct wire_part part = {.has_request = true, .count = 1000, .run = {.present = true}};
        const struct author *held;
        struct peer *peer;

        halt(3);
        put(n3, nullptr);
        carry(n3, n2, MESSAGE_PART);
        put(n2, nullptr);
        lose_mail();
        exchange(n1, n2);
        peer = peer_of(n1, n2);
        held = author_of(n1, n3);
        assert_int_equal(peer->pull.want_count, 2);
        peer->rtt_ms = 5000;
        n1->uplink.patience_ms = GOSSIP_PROMISE_MS + (trick == PAUSES);
        part.request = peer->pull.request;
        part.run.author = trick == OWN_RUNS ? author_of(n1, n2)->stored.id : held->stored.id;
        part.run.first = part.run.last = trick == OWN_RUNS ? 1 : 2;
        for (uint64_t ms = 0; ms < 2 * trust_ms; ms += STEP_MS, part.index++) {
            if (trick != PAUSES || ms % 4000 == 0) {
                part.count += trick == MORE_WINDOWS;
                OK(pull_note_part(n1, peer->number, &part, GOSSIP_DATAGRAM_ACCEPTED));
                assert_int_equal(claims_until_ms(held) > n1->now_ms, ms < trust_ms);
            }
            pass(n1, STEP_MS);
            OK(pull_time(n1));
        }
    }
}

/* Sends the first part, and then announces one more and sends the next two. */
static void send_two_windows(struct peer *peer, struct wire_part part)
{
    for (uint32_t count = part.count; part.index < 3; part.index++) {
        part.count = count + (part.index > 0);
        assert_true(pull_note_part(n1, peer->number, &part, GOSSIP_DATAGRAM_ACCEPTED) >= 0);
    }
}

/* n2 ends each pull with an event of its own, and never sends those of another author. */
GUARD(new_pulls_win_no_time_for_an_author_that_was_left_out)
{
    enum { KNOWN, UNKNOWN, HAS_FAILED, JUST_BEGUN, LONG_AGO, CASES };
    const uint64_t trust_ms = (uint64_t)GOSSIP_PROMISES_MAX * GOSSIP_PROMISE_MS;

    for (int why = 0; is_case(why, CASES); why++) {
        struct need needs[2] = {{.last = 1000}, {.author = {1}, .last = 1000}};
        struct peer *peer;

        halt(3);
        peer = peer_of(n1, n2);
        memcpy(needs[0].author, author_of(n1, n2)->stored.id, GOSSIP_ID_SIZE);
        peer->promise.has_failed = why == HAS_FAILED;
        if (why != UNKNOWN && why != JUST_BEGUN)
            memcpy(needs[1].author, author_of(n1, n3)->stored.id, GOSSIP_ID_SIZE);
        OK(pull_begin(n1, peer->number, needs, 2, nullptr, 0));
        for (uint64_t ms = 0; ms <= (why == JUST_BEGUN ? 100 : trust_ms); ms += 100) {
            struct wire_part part = {.has_request = true,
                                     .request = peer->pull.request,
                                     .count = 2,
                                     .more = true,
                                     .has_introduction = true};

            peer->pull.wants[0].had++; /* As if the author's chain had changed. */
            pass(n1, 100);
            send_two_windows(peer, part);
            assert_int_not_equal(peer->pull.request, part.request);
        }
        if (why == LONG_AGO) {
            peer->pull.open = false;
            pass(n1, STORY_HOUR_MS);
            OK(pull_begin(n1, peer->number, needs, 2, nullptr, 0));
        }
        send_two_windows(peer, (struct wire_part){.has_request = true,
                                                  .request = peer->pull.request,
                                                  .count = 9,
                                                  .has_introduction = true});
        OK(pull_begin(n1, peer_of(n1, n3)->number, &needs[1], 1, nullptr, 0));
        assert_int_equal(peer_of(n1, n3)->pull.open, why < JUST_BEGUN);
    }
}

GUARD(only_new_data_prolongs_a_pull)
{
    enum { INTRODUCTION, RUN, RECORD, EMPTY_PART, KNOWN_PART, CASES };

    for (int i = 0; is_case(i, 2 * CASES); i++) {
        struct wire_part part = begin_pull(2);
        struct peer *peer = peer_of(n1, n2);
        uint64_t deadline_ms = peer->pull.deadline_ms;

        part.has_request = i < CASES;
        part.has_introduction = i % CASES == INTRODUCTION || i % CASES == KNOWN_PART;
        part.run = (struct wire_run_part){.present = i % CASES == RUN, .author = zeros};
        part.record.present = i % CASES == RECORD;
        pass(n1, 1);
        OK(pull_note_part(n1, peer->number, &part,
                          i % CASES == KNOWN_PART ? GOSSIP_DATAGRAM_DUPLICATE
                                                  : GOSSIP_DATAGRAM_ACCEPTED));
        assert_int_equal(peer->pull.deadline_ms > deadline_ms, i % CASES < EMPTY_PART);
    }
}

GUARD(one_pull_brings_a_bounded_range_of_records)
{
    for (int is_large = 0; is_case(is_large, 2); is_large++) {
        static uint8_t bytes[4096] = {GOSSIP_SIGNED_CERTIFICATE};
        size_t size = is_large ? sizeof(bytes) : 16;
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        for (size_t i = 0; i < (is_large ? 300 : RECORDS_FROM_MAX + 50); i++) {
            const struct signed_record *record;

            put_fixed(bytes + 1, i, 8);
            OK(records_add(&n1->records, n1->crypto, bytes, size, &record));
        }
        peer->read_bytes = 0;
        serve_pull(n1, peer->number,
                   &(struct wire_pull){.request = REQUEST, .records = {zeros, GOSSIP_ID_SIZE}},
                   &(int){});
        assert_in_range(peer->records_place, 200,
                        is_large ? GOSSIP_WINDOW_BYTES / size + 2 : RECORDS_FROM_MAX);
        assert_true(peer->read_bytes >= 200 * size);
    }
}

GUARD(messages_that_take_long_share_one_limit)
{
    static const uint8_t kinds[] = {MESSAGE_DIGEST, MESSAGE_TREE, MESSAGE_RECEIPT_ASK,
                                    MESSAGE_REPORT_ASK, MESSAGE_ACK};

    halt(2);
    peer_of(n1, n2)->digests = (struct bucket){
        .full_ms = (double)n1->now_ms + STORY_HOUR_MS, .is_used = true, .is_empty = true};
    for (int i = 0; is_case(i, sizeof(kinds)); i++)
        assert_int_equal(tell(n2, n1, kinds[i], zeros, 1), kinds[i] == MESSAGE_ACK
                                                               ? GOSSIP_DATAGRAM_MALFORMED
                                                               : GOSSIP_DATAGRAM_LIMITED);
}

/* n2 sends unsigned runs of 30 new authors of a member. Returns how many n1 adds. */
static size_t make_up_authors(bool is_evicted)
{
    static const uint8_t stream[] = {1, 0};
    const struct gossip_identity *member;

    halt(2);
    member = add_member(n1, 1, 0);
    if (is_evicted)
        give_eviction(n1, by_cluster(), member->key);
    n1->budgets.limits[GOSSIP_BUDGET_EPOCHS] = 1;
    for (uint8_t i = 0; i < 30; i++) {
        const uint8_t epoch[GOSSIP_EPOCH_SIZE] = {i};
        uint8_t id[GOSSIP_ID_SIZE];
        struct wire_part part = {
            .run = {.present = true,
                    .author = id,
                    .first = 1,
                    .last = 1,
                    .size = sizeof(stream),
                    .previous = zeros,
                    .data = {stream, sizeof(stream)},
                    .seal = zeros,
                    .has_introduction = true,
                    .introduction = {member->key,
                                     epoch,
                                     {member->certificate.bytes, member->certificate.size}}}};
        int error = GOSSIP_OK;

        author_id(n1->crypto, member->key, epoch, id);
        receive_part(n1, peer_of(n1, n2)->number, &part, &error);
        OK(error);
    }
    return n1->authors.count - 2;
}

GUARD(only_an_evicted_key_gets_a_few_authors_without_a_seal)
{
    assert_int_equal(make_up_authors(false), 0);
    assert_in_range(make_up_authors(true), 1, 11);
}

/* Else exchanges and empty pulls would chase each other as fast as the link allows. */
GUARD(empty_pull_at_a_gap_hurries_no_exchange)
{
    for (int is_pruned = 0; is_case(is_pruned, 2); is_pruned++) {
        struct need need = {.last = 2};
        struct peer *peer;

        halt(2);
        put(n2, nullptr);
        peer = peer_of(n1, n2);
        memcpy(need.author, n2->authors.ids[n2->self], GOSSIP_ID_SIZE);
        lose_mail();
        if (is_pruned) {
            OK(serve_pruned(n2, peer_of(n2, n1)->number, need.author, 2));
            assert_int_equal(carry(n2, n1, MESSAGE_PRUNED), GOSSIP_DATAGRAM_ACCEPTED);
        }
        peer->exchange = EXCHANGE_NONE;
        for (int i = 0; i < 2; i++)
            OK(pull_begin(n1, peer->number, &need, 1, nullptr, 0));
        assert_true(peer->pull.open && peer->pull.again);
        OK(pull_note_part(n1, peer->number,
                          &(struct wire_part){.has_request = true, .request = peer->pull.request},
                          GOSSIP_DATAGRAM_ACCEPTED));
        assert_int_equal(peer_wants_exchange(peer), !is_pruned);
    }
}

/* Clients are served between two runs, so a catch-up must not fill one with many batches. */
GUARD(run_ends_after_a_batch_with_many_events_of_peers)
{
    for (int catches_up = 0; is_case(catches_up, 2); catches_up++) {
        struct gossip *gossip;
        uint64_t ticket;

        halt(2);
        gossip = world_gossip(halted_world, 0);
        for (unsigned i = 0; i <= GOSSIP_BATCH_INPUTS; i++)
            OK(gossip_publish(gossip, "x", 1, &ticket));
        n1->stats.delivered += catches_up ? 2000 : 0;
        OK(gossip_run(gossip));
        assert_int_equal(gossip->waiting > 0, catches_up);
        assert_true(!catches_up || gossip_timeout_ms(gossip) == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(parts_of_other_answers_do_not_count),
        GUARD_TEST(answer_goes_on_only_behind_parts_that_were_taken),
        GUARD_TEST(peer_cannot_keep_a_pull_open_with_parts_that_prove_nothing),
        GUARD_TEST(source_that_trickles_wins_no_race_and_keeps_no_trust),
        GUARD_TEST(no_trick_holds_an_author_back_for_longer),
        GUARD_TEST(new_pulls_win_no_time_for_an_author_that_was_left_out),
        GUARD_TEST(only_new_data_prolongs_a_pull),
        GUARD_TEST(one_pull_brings_a_bounded_range_of_records),
        GUARD_TEST(messages_that_take_long_share_one_limit),
        GUARD_TEST(only_an_evicted_key_gets_a_few_authors_without_a_seal),
        GUARD_TEST(empty_pull_at_a_gap_hurries_no_exchange),
        GUARD_TEST(run_ends_after_a_batch_with_many_events_of_peers),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
