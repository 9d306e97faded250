/*
 * The guards in the talk between peers: what a node believes of acks, pieces, reports, receipts and
 * addresses, and what a peer can make it send or hold. Each case fails if one condition is missing.
 */
#include "tests/core/halted.h"

#include "cmd/sim/world/world_state.h"
#include "gossip/members/absence.h"
#include "gossip/members/cuts.h"
#include "gossip/members/holdings.h"
#include "gossip/members/presence.h"
#include "gossip/members/revocations.h"
#include "gossip/publish/publish.h"
#include "gossip/members/lacks.h"
#include "gossip/members/renewals.h"
#include "gossip/sync/door.h"
#include "gossip/sync/gap.h"
#include "gossip/sync/addresses.h"
#include "gossip/sync/exchange.h"
#include "gossip/sync/flow.h"
#include "gossip/sync/goals.h"
#include "gossip/sync/greet.h"
#include "gossip/sync/pull.h"
#include "gossip/sync/readiness.h"
#include "gossip/sync/receipts.h"
#include "gossip/sync/receive.h"
#include "gossip/sync/reports.h"
#include "gossip/sync/serve.h"
#include "gossip/sync/spread.h"
#include "gossip/sync/suspicion.h"

enum { REQUEST = 7 };

static const uint8_t zeros[GOSSIP_PLAIN_MAX];
static const struct wire_bytes large = {zeros, GOSSIP_PLAIN_MAX - 1};

/* ---- Acks and flows. ---- */

static enum gossip_verdict send_ack(const struct ack *ack)
{
    uint8_t message[ACK_SIZE_MAX];

    return tell(n2, n1, MESSAGE_ACK, message, ack_write(ack, message));
}

/* An ack of n2 for all boxes of n1 but one; 0: for all. */
static struct ack ack_all_but(uint64_t missing, uint64_t request)
{
    struct ack ack = {
        .request = request, .greatest = peer_of(n1, n2)->counter, .size = ACK_BITS_MOST / 8};

    for (uint64_t counter = ack.greatest; ack_covers(&ack, counter); counter--) {
        if (counter != missing)
            ack_add(&ack, counter);
    }
    return ack;
}

/* n1 begins an answer of so many large parts to n2. */
static struct flow *begin_answer(size_t parts)
{
    struct peer *peer = peer_of(n1, n2);

    OK(flow_begin_answer(n1, peer, REQUEST));
    for (size_t i = 0; i < parts; i++)
        OK(flow_add_part(n1, peer, REQUEST, false, large));
    return peer->flow;
}

GUARD(part_has_arrived_only_with_all_its_pieces)
{
    for (int lost = 0; is_case(lost, PIECES_MAX + 1); lost++) {
        struct flow *flow;
        struct ack ack;
        uint64_t first;

        halt(2);
        peer_of(n1, n2)->path.is_narrow = true;
        flow = begin_answer(1);
        first = peer_of(n1, n2)->counter + 1;
        OK(flows_time(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_PIECE), PIECES_MAX);
        lose_mail();
        pass(n1, STORY_SECOND_MS);
        ack = ack_all_but(first + lost, REQUEST);
        assert_int_equal(send_ack(&ack), GOSSIP_DATAGRAM_ACCEPTED);
        OK(flows_time(n1));
        assert_int_equal(flow->open, lost < PIECES_MAX);
        assert_int_equal(count_sent(n1, n2, MESSAGE_PIECE), lost < PIECES_MAX ? PIECES_MAX : 0);
    }
}

GUARD(ack_tells_only_of_boxes_that_were_sent)
{
    struct ack ack = {.greatest = 200, .size = ACK_BITS_LEAST / 8};
    struct flow *flow;

    memset(ack.bits, 0xff, sizeof(ack.bits));
    for (uint64_t counter = 0; counter <= 300; counter++)
        assert_int_equal(ack_has(&ack, counter), counter > 200 - ACK_BITS_LEAST && counter <= 200);
    assert_false(ack_covers(&(struct ack){.greatest = 1, .size = 1}, 0));
    assert_false(ack_covers(&(struct ack){.greatest = 1, .size = 1}, UINT64_MAX));

    halt(2);
    flow = begin_answer(1);
    OK(flows_time(n1));
    ack = ack_all_but(0, REQUEST);
    ack.greatest++;
    assert_int_equal(send_ack(&ack), GOSSIP_DATAGRAM_UNASKED);
    assert_int_equal(flow->open, 1);
    assert_int_equal(tell(n2, n1, MESSAGE_ACK, zeros, ACK_SIZE_MAX + 1), GOSSIP_DATAGRAM_MALFORMED);
    assert_int_equal(tell(n2, n1, MESSAGE_ACK, zeros, 17 + ACK_BITS_LEAST / 8 - 1),
                     GOSSIP_DATAGRAM_MALFORMED);
}

GUARD(ack_names_only_boxes_that_have_arrived)
{
    struct ack ack = {.asks = true, .size = ACK_BITS_LEAST / 8};
    uint64_t lost;

    halt(2);
    lost = ++peer_of(n2, n1)->counter;
    send_ack(&ack);
    OK(flows_time(n1));
    assert_true(ack_read(last_sent(n1, n2, MESSAGE_ACK), &ack));
    assert_true(ack_has(&ack, lost - 1) && ack_has(&ack, lost + 1));
    assert_false(ack_has(&ack, lost));
    assert_false(ack.asks);
}

GUARD(only_a_later_ack_without_the_request_ends_an_answer)
{
    enum { GIVEN_UP, STILL_OPEN, OVERTAKEN, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct flow *flow;

        halt(2);
        n1->step.box_counter = peer_of(n2, n1)->counter + (why == OVERTAKEN ? 2 : 0);
        flow = begin_answer(100);
        flow->rest_count = 1;
        OK(flows_time(n1));
        send_ack(
            &(struct ack){.request = why == STILL_OPEN ? REQUEST : 0, .size = ACK_BITS_LEAST / 8});
        assert_int_equal(flow->open, why == GIVEN_UP ? 0 : 100);
        assert_int_equal(flow->rest_count, why != GIVEN_UP);
        assert_int_equal(flow_answers(flow, REQUEST), why != GIVEN_UP);
        assert_int_equal(flow->waiting.first == NULL, why == GIVEN_UP);
    }
}

GUARD(new_pull_ends_the_answer_to_the_one_before)
{
    struct flow *flow;
    struct ack ack;

    halt(2);
    flow = begin_answer(100);
    OK(flows_time(n1));
    pass(n1, STORY_SECOND_MS);
    ack = (struct ack){.request = REQUEST,
                       .greatest = flow->peer->counter - 2,
                       .size = ACK_BITS_LEAST / 8,
                       .bits = {1}};
    send_ack(&ack);
    assert_non_null(flow->lost.first);
    OK(flow_begin_answer(n1, flow->peer, REQUEST + 1));
    assert_null(flow->lost.first);
    assert_null(flow->waiting.first);

    /* Acks of the old parts do not count for the new answer. */
    OK(flow_add_part(n1, flow->peer, REQUEST + 1, false, large));
    ack = ack_all_but(0, REQUEST + 1);
    send_ack(&ack);
    assert_int_equal(flow->open, 1);
}

GUARD(part_is_lost_only_if_a_later_one_has_arrived_and_it_is_late)
{
    enum { LOST, MAY_BE_OVERTAKEN, IS_THE_LAST, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct flow *flow;
        struct ack ack;

        halt(2);
        flow = begin_answer(2);
        ack = ack_all_but(0, REQUEST);
        OK(flows_time(n1));
        pass(n1, why == MAY_BE_OVERTAKEN ? 0 : STORY_SECOND_MS);
        if (why != IS_THE_LAST)
            ack = ack_all_but(flow->peer->counter - 1, REQUEST);
        send_ack(&ack);
        assert_int_equal(flow->lost.first != NULL, why == LOST);
    }
}

GUARD(questions_for_acks_get_rarer_and_end_for_an_old_peer)
{
    for (int acks = 0; is_case(acks, 2); acks++) {
        uint64_t start_ms;

        halt(2);
        start_ms = n1->now_ms;
        begin_answer(1)->invitations = 0;
        peer_of(n1, n2)->acks = acks;
        lose_mail();
        for (size_t i = 0; i <= 100; i++) {
            OK(flows_time(n1));
            n1->now_ms = flows_deadline(n1);
        }
        assert_int_equal(count_sent(n1, n2, MESSAGE_ACK), acks ? 100 : 6);
        assert_true(n1->now_ms - start_ms > 80 * (uint64_t)PATIENCE_MAX_MS);
    }
}

GUARD(answers_keep_to_the_limit_of_the_rate)
{
    halt(2);
    n1->options.rate_max = 10 * GOSSIP_DATAGRAM_MAX;
    begin_answer(30);
    for (size_t ms = 0; ms < 1000; ms++) {
        OK(flows_time(n1));
        pass(n1, 1);
    }
    assert_in_range(count_sent(n1, n2, MESSAGE_PART), 10, 11);
}

GUARD(busy_flow_excuses_a_silent_peer_only_for_a_while)
{
    struct peer *peer;

    halt(2);
    peer = peer_of(n1, n2);
    assert_int_equal(flow_busy_until(n1, peer), 0);
    begin_answer(1);
    assert_in_range(flow_busy_until(n1, peer), peer->presence.heard_ms + 1,
                    peer->presence.heard_ms + 3 * n1->options.period_ms);
    peer->flow->probes = 2;
    peer->pull.open = true;
    peer->pull.brought = false;
    assert_int_equal(flow_busy_until(n1, peer), 0);
    peer->pull.brought = true;
    assert_int_equal(flow_busy_until(n1, peer), peer->asked_ms + 30 * n1->options.period_ms);
    peer->pull.open = false;
    assert_int_equal(flow_busy_until(n1, peer), 0);
}

GUARD(answer_to_an_exchange_does_not_stand_for_acks_of_parts)
{
    struct flow *flow;

    halt(2);
    flow = begin_answer(1);
    OK(flows_time(n1));
    lose_mail();
    exchange(n1, n2);
    assert_non_null(flow->flying.first);
    pass(n1, STORY_SECOND_MS);
    OK(flows_time(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_ACK), 1);
}

GUARD(pull_that_was_lost_gets_an_empty_answer_after_two_acks)
{
    halt(2);
    begin_answer(1);
    for (size_t i = 0; i < 4; i++) {
        send_ack(
            &(struct ack){.request = i < 2 ? REQUEST : REQUEST + 1, .size = ACK_BITS_LEAST / 8});
        assert_int_equal(count_sent(n1, n2, MESSAGE_PART), i == 3);
    }
}

GUARD(peer_that_never_acks_costs_a_bounded_amount)
{
    struct peer *peer;
    struct flow *flow;
    size_t bytes;

    halt(2);
    peer = peer_of(n1, n2);
    flow = begin_answer(0);

    /* Pushes stop after a window in the network and one that waits. */
    for (size_t i = 0; i < 200 && flow_admit_push(n1, peer); i++)
        OK(flow_add_part(n1, peer, 0, false, large));
    assert_in_range(count_sent(n1, n2, MESSAGE_PART), 1, WINDOW_OPEN / large.size + 1);
    assert_true(peer_wants_exchange(peer));
    assert_null(flow->waiting.first);
    assert_false(flow_admit_push(n1, peer));

    /* A chunk waits once, and only so many wait. */
    for (uint64_t name = 0; name < 1000; name++) {
        OK(flow_add_chunk(n1, peer, name / 2, large));
        if (name == 9)
            assert_int_equal(flow->waiting.bytes, 5 * (large.size + BOX_OVERHEAD));
    }
    assert_in_range(flow->waiting.bytes, 1, (512 << 10) + GOSSIP_DATAGRAM_MAX);

    /* Without room in the flows nothing more is held. */
    flow_reset(n1, peer);
    assert_int_equal(n1->flows.bytes, 0);
    lose_mail();
    n1->flows.bytes = GOSSIP_FLOWS_BYTES;
    flow->congestion.window = 0;
    for (size_t i = 0; i < 100; i++)
        OK(flow_add_part(n1, peer, 0, false, large));
    bytes = n1->flows.bytes - GOSSIP_FLOWS_BYTES;
    assert_in_range(bytes, 1, large.size);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 100);
    n1->flows.rate_us = (n1->now_ms + 1) * 1000;
    OK(flow_add_part(n1, peer, 0, false, large));
    assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 100);
}

GUARD(nothing_flows_to_a_peer_that_is_gone)
{
    enum { EVICTED, RESTARTED, WE_ARE_OUT, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        begin_answer(3);
        if (why == RESTARTED)
            OK(greet_proven(n1, peer->number, &peer->address, peer->boot_id + 1, 0));
        else
            give_removal(n1, by_cluster(), (why == EVICTED ? n2 : n1)->identity->key);
        OK(flows_time(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 0);
        if (why == RESTARTED)
            assert_false(peer->acks);
    }
}

GUARD(nothing_is_pushed_to_a_peer_that_will_pull_it)
{
    struct flow *flow;

    halt(2);
    flow = begin_answer(0);
    flow->rest_count = 1;
    OK(try_publish(n1, NULL, 1));
    OK(publish_seal(n1));
    OK(spread_push(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 0);
    assert_null(flow->waiting.first);
}

GUARD(node_that_is_out_asks_for_no_receipts)
{
    for (int is_out = 0; is_case(is_out, 2); is_out++) {
        halt(2);
        put(n1, NULL);
        lose_mail();
        if (is_out)
            give_removal(n1, by_cluster(), n1->identity->key);
        receipts_hurry(n1);
        OK(receipts_follow(n1));
        OK(receipts_follow(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_RECEIPT_ASK), !is_out);
    }
}

/* The peer must hold all that follows a lost part. */
GUARD(answer_does_not_run_far_ahead_of_a_lost_part)
{
    struct flow *flow;

    halt(2);
    flow = begin_answer(0);
    flow->congestion.window = flow->congestion.burst = WINDOW_MOST;
    for (size_t i = 0; i < GOSSIP_RUNS_HELD; i++)
        OK(flow_add_part(n1, flow->peer, REQUEST, true, (struct wire_bytes){zeros, 10}));
    OK(flows_time(n1));
    assert_in_range(count_sent(n1, n2, MESSAGE_PART), GOSSIP_RUNS_HELD / 2, GOSSIP_RUNS_HELD - 2);
}

GUARD(only_pulls_and_acks_leave_before_the_save)
{
    halt(2);
    for (unsigned kind = 1; kind < MESSAGE_KINDS; kind++) {
        lose_mail();
        OK(node_send(n1, 0, kind, zeros, 1));
        assert_int_equal(n1->batch.ask_count, kind == MESSAGE_PULL || kind == MESSAGE_ACK);
    }
}

/* ---- Pieces. ---- */

static enum gossip_verdict take_piece(struct path *path, uint64_t counter, const unsigned head[3],
                                      size_t bytes, size_t *ret_size)
{
    uint8_t piece[PIECE_HEADER_SIZE + GOSSIP_PLAIN_MAX] = {(uint8_t)head[0], (uint8_t)head[1]};
    uint8_t plain[GOSSIP_PLAIN_MAX];

    put_fixed(piece + 2, head[2], 2);
    return path_take_piece(path, (struct reader){piece, PIECE_HEADER_SIZE + bytes, 0, false},
                           &counter, plain, ret_size);
}

GUARD(path_is_narrow_after_nine_large_losses_in_a_row)
{
    enum { LATE_MS = 10, KNOWN_MS = 600000 };
    struct ack ack = {.size = ACK_BITS_LEAST / 8};
    struct path path = {0};

    for (uint64_t counter = 1; counter <= 18; counter++) {
        assert_int_equal(path_count_pieces(&path, large.size, 0), 1);
        path_note_sent(&path, counter, counter == 9 ? 700 : GOSSIP_DATAGRAM_MAX, 0);
        path_note_ack(&path, &ack, LATE_MS, LATE_MS);
        ack.greatest = counter;
        ack.bits[0] = counter == 9;
        path_note_ack(&path, &ack, LATE_MS, LATE_MS - 1);
        assert_int_equal(path.trial_count, counter != 9);
        path_note_ack(&path, &ack, LATE_MS, LATE_MS);
    }
    path_doubt(&path);
    assert_int_equal(path_count_pieces(&path, 700 - BOX_OVERHEAD, KNOWN_MS), 1);
    assert_int_equal(path_count_pieces(&path, large.size, KNOWN_MS), 2);
    assert_int_equal(path_count_pieces(&path, large.size, KNOWN_MS + LATE_MS), 1);
}

GUARD(piece_must_fit_its_message)
{
    static const struct {
        uint64_t counter;
        unsigned head[3]; /* Index, count, and size of the message. */
        size_t bytes;
    } wrong[] = {
        {9, {0, 1, 6}, 6},  {9, {0, 4, 8}, 2},
        {9, {2, 2, 6}, 3},  {1, {2, 3, 6}, 2},
        {9, {0, 2, 1}, 0},  {9, {0, 2, GOSSIP_PLAIN_MAX + 1}, GOSSIP_PLAIN_MAX / 2},
        {9, {0, 2, 6}, 4},  {9, {0, 2, 6}, 2},
        {21, {1, 3, 9}, 3}, {21, {1, 2, 6}, 3},
    };
    struct path path = {0};
    size_t size;

    assert_int_equal(take_piece(&path, 20, (unsigned[]){0, 3, 6}, 2, &size),
                     GOSSIP_DATAGRAM_ACCEPTED);
    for (int i = 0; is_case(i, sizeof(wrong) / sizeof(wrong[0])); i++) {
        size = 1;
        assert_int_equal(take_piece(&path, wrong[i].counter, wrong[i].head, wrong[i].bytes, &size),
                         GOSSIP_DATAGRAM_MALFORMED);
        assert_int_equal(size, 0);
    }
    take_piece(&path, 22, (unsigned[]){2, 3, 6}, 2, &size);
    assert_int_equal(size, 0);
    take_piece(&path, 31, (unsigned[]){1, 3, 6}, 2, &size);
    assert_int_equal(size, 0);
    take_piece(&path, 21, (unsigned[]){1, 3, 6}, 2, &size);
    assert_int_equal(size, 6);
    take_piece(&path, 21, (unsigned[]){1, 3, 6}, 2, &size);
    assert_int_equal(size, 0);
    path_drop_pieces(&path);
}

GUARD(message_in_pieces_is_checked_like_a_whole_one)
{
    enum { SIGNED_BY_ANOTHER, OF_TWO_BOOTS, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        uint8_t plain[GOSSIP_PLAIN_MAX] = {MESSAGE_DIGEST};
        uint8_t piece[GOSSIP_PLAIN_MAX];
        struct reader digest;
        struct peer *peer;
        size_t size;

        halt(2);
        peer = peer_of(n1, n2);
        OK(exchange_begin(n1, peer->number));
        digest = last_sent(n1, n2, MESSAGE_DIGEST);
        memcpy(plain + 1, digest.data, digest.size);
        size = digest.size + 1;
        tell(n2, n1, MESSAGE_PIECE, piece, piece_write(plain, size, 0, 2, piece));
        if (why == OF_TWO_BOOTS)
            peer_set_boot(peer, ++n2->boot.id, 0);
        assert_int_equal(tell(n2, n1, MESSAGE_PIECE, piece, piece_write(plain, size, 1, 2, piece)),
                         why == OF_TWO_BOOTS ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_FORGED);
    }
}

/* ---- Pulls. ---- */

/* n2 has written event 2, and n1 has asked for it. Returns an empty part of the answer. */
static struct wire_part begin_pull(unsigned nodes)
{
    halt(nodes);
    put(n2, NULL);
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
            author_of(n1, n2)->asked_peer = peer_of(n1, n3)->number;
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
    for (int acks = 0; is_case(acks, 2); acks++) {
        struct wire_part part = begin_pull(2);
        struct peer *peer = peer_of(n1, n2);
        uint64_t end_ms = n1->now_ms + (acks ? 40 : 20) * peer_patience(peer);

        peer->acks = acks;
        part.count = 1000;
        for (; peer->pull.open && part.index < 200; part.index++) {
            OK(pull_note_part(n1, peer->number, &part, GOSSIP_DATAGRAM_ACCEPTED));
            pass(n1, peer_patience(peer) / 2);
            OK(pull_time(n1));
        }
        assert_in_range(n1->now_ms, end_ms, end_ms + peer_patience(peer));
    }
}

GUARD(only_new_data_prolongs_a_pull)
{
    enum { INTRODUCTION, RUN, RECORD, EMPTY_PART, KNOWN_PART, CASES };

    for (int i = 0; is_case(i, 2 * CASES); i++) {
        struct wire_part part = begin_pull(2);
        struct peer *peer = peer_of(n1, n2);
        uint64_t deadline_ms = peer->pull.deadline_ms;

        peer->acks = true;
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
                   &(int){0});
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

/* Asks n1 in the name of n2 for all events of writer. Returns the last one that n1 sends. */
static uint64_t last_served(struct gossip_node *writer)
{
    struct wire_pull pull = {.request = REQUEST, .events = 100, .size = 65536, .want_count = 1};
    struct wire_part part;
    struct reader message;
    int error = GOSSIP_OK;

    lose_mail();
    pull.wants[0] =
        (struct wire_want){.author = author_of(n1, writer)->stored.id, .first = 1, .last = 100};
    assert_int_equal(serve_pull(n1, peer_of(n1, n2)->number, &pull, &error),
                     GOSSIP_DATAGRAM_ACCEPTED);
    OK(error);
    message = last_sent(n1, n2, MESSAGE_PART);
    assert_true(wire_decode_part(&n1->arena, message.data, message.size, &part));
    return part.run.last;
}

GUARD(member_that_has_left_gets_nothing_new)
{
    halt(2);
    OK(try_publish(n2, &(struct publish_terms){.leaves = true}, 0));
    commit(n2);
    carry(n2, n1, MESSAGE_PART);
    assert_int_equal(peer_of(n1, n2)->left_ms, n1->now_ms);
    put(n1, NULL);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 0);
    assert_int_equal(last_served(n1), 1);
    assert_int_equal(last_served(n2), 2);
    assert_int_equal(serve_pull(n1, 0,
                                &(struct wire_pull){
                                    .request = REQUEST, .wants = {{zeros, 1, 1}}, .want_count = 1},
                                &(int){0}),
                     GOSSIP_DATAGRAM_ACCEPTED);
}

static void write_large_events(size_t count, size_t size)
{
    halt(2);
    n1->lasting.without = WITHOUT_PUSH;
    for (size_t i = 0; i < count; i++) {
        OK(try_publish(n1, NULL, size));
        commit(n1);
    }
    lose_mail();
}

GUARD(one_pull_brings_all_windows_and_each_event_once)
{
    enum { EVENTS = 40, SIZE = 10000 };
    uint64_t pulls;
    uint64_t bytes;

    write_large_events(EVENTS, SIZE);
    pulls = n2->stats.pulls_whole;
    exchange(n2, n1);
    bytes = n2->stats.bytes_received;
    carry(n2, n1, MESSAGE_PULL);
    for (size_t i = 0; i < 1000 && peer_of(n2, n1)->pull.open; i++) {
        pass(n1, 1);
        OK(flows_time(n1));
        carry(n1, n2, ANY_KIND);
        OK(flows_time(n2));
        carry(n2, n1, MESSAGE_ACK);
    }
    assert_int_equal(author_have(author_of(n2, n1)), 1 + EVENTS);
    assert_int_equal(n2->stats.pulls_whole, pulls + 1);
    assert_int_equal(count_sent(n2, n1, MESSAGE_PULL), 0);
    assert_in_range(n2->stats.bytes_received - bytes, EVENTS * SIZE, EVENTS * SIZE * 5 / 4);
}

GUARD(answer_that_goes_at_once_is_one_window_at_most)
{
    static const struct {
        uint32_t size;
        uint32_t events;
        size_t most;
    } cases[] = {
        {UINT32_MAX, 100, GOSSIP_WINDOW_BYTES}, {100000, 100, 100000}, {UINT32_MAX, 2, 60000}};

    write_large_events(30, 60000);
    for (int i = 0; is_case(i, 3); i++) {
        struct wire_pull pull = {.request = REQUEST,
                                 .size = cases[i].size,
                                 .events = cases[i].events,
                                 .wants = {{author_of(n1, n1)->stored.id, 1, 100}},
                                 .want_count = 1};

        batch_start(&n1->batch, &n1->authors);
        serve_pull(n1, 0, &pull, &(int){0});
        assert_in_range(n1->batch.datagram_bytes, cases[i].most / 2,
                        (cases[i].most + 60000) * 5 / 4);
    }
}

GUARD(pulls_wait_for_their_limits)
{
    enum {
        FREE,
        FLOWS_AT_ITS_RATE,
        SERVED,
        BATCH_IS_FULL = SERVED,
        HAS_READ_TOO_MUCH,
        PUSHES_WAIT,
        RATE_IS_USED,
        FLOWS_ARE_FULL,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct wire_pull pull = {.request = why == PUSHES_WAIT ? 0 : REQUEST,
                                 .size = 1,
                                 .events = why == RATE_IS_USED ? 1 : FLOW_PULL_EVENTS};
        struct peer *peer;
        int error = GOSSIP_OK;

        halt(2);
        peer = peer_of(n1, n2);
        flow_of(n1, peer)->pushes = why == PUSHES_WAIT;
        if (why == BATCH_IS_FULL)
            n1->batch.datagram_bytes = 4 * GOSSIP_WINDOW_BYTES;
        if (why == HAS_READ_TOO_MUCH)
            budget_note_read(n1, peer->number, GOSSIP_ANSWERS_BYTES);
        if (why == FLOWS_AT_ITS_RATE || why >= RATE_IS_USED)
            n1->flows.rate_us = (n1->now_ms + 1) * 1000;
        if (why == FLOWS_ARE_FULL)
            n1->flows.bytes = GOSSIP_FLOWS_BYTES;
        assert_int_equal(serve_pull(n1, peer->number, &pull, &error),
                         why < SERVED ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_LIMITED);
    }
}

GUARD(later_windows_wait_for_the_same_limits)
{
    enum { FREE, BATCH_IS_FULL, HAS_READ_TOO_MUCH, FLOWS_ARE_FULL, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct flow *flow;

        halt(2);
        flow = begin_answer(0);
        send_ack(&(struct ack){.request = REQUEST, .size = ACK_BITS_LEAST / 8});
        flow->rest[flow->rest_count++] = (struct flow_want){.first = 1, .last = 1};
        memcpy(flow->rest[0].author, author_of(n1, n1)->stored.id, GOSSIP_ID_SIZE);
        if (why == BATCH_IS_FULL)
            n1->batch.datagram_bytes = 4 * GOSSIP_WINDOW_BYTES;
        if (why == HAS_READ_TOO_MUCH)
            budget_note_read(n1, flow->peer->number, GOSSIP_ANSWERS_BYTES);
        if (why == FLOWS_ARE_FULL)
            n1->flows.bytes = GOSSIP_FLOWS_BYTES;
        flow->peer->read_bytes *= why == HAS_READ_TOO_MUCH;
        OK(flows_time(n1));
        assert_int_equal(flow->rest_count, why != FREE);
        assert_int_equal(flow->peer->read_bytes > 0, why == FREE || why == HAS_READ_TOO_MUCH);
    }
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

/* ---- Catching up. ---- */

GUARD(node_has_caught_up_only_with_all_that_was_listed_after_the_mark)
{
    struct peer *peer;
    uint64_t mark;

    halt(2);
    peer = peer_of(n1, n2);
    OK(exchange_begin(n1, peer->number));
    carry(n1, n2, MESSAGE_DIGEST);
    put(n2, NULL);
    mark = goals_mark(n1);
    carry(n2, n1, MESSAGE_DIGEST);
    assert_false(goals_pursue(n1, peer, mark));
    assert_true(peer_wants_exchange(peer));
    n1->goals.has_caught_up = false;
    exchange(n1, n2);
    assert_false(goals_pursue(n1, peer, mark));
    assert_false(n1->goals.has_caught_up);
    carry(n2, n1, MESSAGE_PART);
    assert_true(goals_pursue(n1, peer, mark));
    assert_true(n1->goals.has_caught_up);
    mark = goals_mark(n1);
    assert_false(goals_pursue(n1, peer, mark));
    exchange(n1, n2);
    assert_true(goals_pursue(n1, peer, mark));
}

GUARD(exchange_shows_who_lacks_what)
{
    halt(2);
    put(n2, NULL);
    n1->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
    put(n1, NULL);
    exchange(n1, n2);
    assert_int_equal(peer_of(n1, n2)->holdings.ours.seq, 2);
    assert_int_equal(peer_of(n1, n2)->holdings.theirs.seq, 2);
    assert_int_equal(count_sent(n1, n2, MESSAGE_DIGEST), 1);
}

GUARD(lists_of_a_goal_must_leave_no_hole)
{
    enum { WHOLE, HOLE, NO_LIST, RESTARTED, WITHOUT_END, OLDER_ANSWER, CASES };
    static const uint8_t ids[3][GOSSIP_ID_SIZE] = {{1}, {2}, {3}};

    for (int why = 0; is_case(why, CASES); why++) {
        struct wire_list rest = {.present = why != NO_LIST, .first = ids[why == HOLE ? 2 : 1]};
        struct peer *peer;
        uint64_t mark;

        halt(2);
        peer = peer_of(n1, n2);
        mark = goals_mark(n1);
        peer->rings->marks[0] = mark + 1;
        peer->rings->marks[1] = mark + (why != OLDER_ANSWER);
        peer->in_step = false;
        OK(goals_note_answer(n1, peer, 0, &(struct wire_list){.present = true, .last = ids[1]}));
        OK(goals_note_answer(n1, peer, 0, &(struct wire_list){.present = true, .last = ids[0]}));
        assert_false(goals_pursue(n1, peer, mark));
        peer->boot_id += why == RESTARTED;
        if (why == WITHOUT_END) {
            peer->goal.count = GOSSIP_CONTEXT_ENTRIES_MAX + 1;
            peer->goal.events = calloc(peer->goal.count, sizeof(*peer->goal.events));
            assert_non_null(peer->goal.events);
            peer->goal.events[GOSSIP_CONTEXT_ENTRIES_MAX].seq = 1;
        }
        OK(goals_note_answer(n1, peer, 1, &rest));
        assert_int_equal(peer->goal.is_listed, why == WHOLE);
        assert_int_equal(goals_pursue(n1, peer, mark), why == WHOLE);
    }
}

GUARD(goal_is_reached_over_several_lists)
{
    struct peer *peer;
    uint64_t mark;

    halt(2);
    peer = peer_of(n1, n2);
    n2->lasting.without = WITHOUT_PUSH;
    for (size_t i = 0; i < 70; i++) {
        n2->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
        put(n2, NULL);
    }
    lose_mail();
    mark = goals_mark(n1);
    assert_false(goals_pursue(n1, peer, mark));
    for (size_t i = 0; i < 4 && !(peer->goal.is_listed && peer->goal.mark == mark); i++) {
        peer_of(n2, n1)->list_place = 0;
        exchange(n1, n2);
    }
    assert_true(peer->goal.is_listed);
    assert_in_range(peer->goal.count, 70, 75);

    /* The list may be asked for from past the last author. */
    peer->goal.is_listed = false;
    memset(peer->goal.listed, 0xff, GOSSIP_ID_SIZE);
    exchange(n1, n2);
    assert_true(peer->goal.is_listed);
}

/* Answers an exchange of n1 with these lists, and other roots than n1 has. */
static enum gossip_verdict answer_with(struct wire_list authors, struct wire_list records)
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

GUARD(broken_list_reaches_no_goal)
{
    uint64_t mark;

    halt(2);
    mark = goals_mark(n1);
    assert_int_equal(answer_with((struct wire_list){.present = true, .entries = {zeros, 3}},
                                 (struct wire_list){0}),
                     GOSSIP_DATAGRAM_MALFORMED);
    assert_false(goals_pursue(n1, peer_of(n1, n2), mark));
}

GUARD(node_that_lacks_most_records_asks_for_a_range_if_there_is_room)
{
    static const size_t lacked[] = {14, 15, NEEDED_RECORDS_MAX - 1, NEEDED_RECORDS_MAX};
    uint8_t ids[NEEDED_RECORDS_MAX][GOSSIP_ID_SIZE] = {0};

    for (size_t i = 0; i < NEEDED_RECORDS_MAX; i++)
        ids[i][GOSSIP_ID_SIZE - 1] = (uint8_t)(i + 1);
    for (int i = 0; is_case(i, 4); i++) {
        halt(2);
        answer_with((struct wire_list){0},
                    (struct wire_list){.present = true,
                                       .last = ids[lacked[i] - 1],
                                       .entries = {ids[0], lacked[i] * GOSSIP_ID_SIZE}});
        assert_int_equal(n1->pulls.records_from_ms != 0, i == 1 || i == 2);
    }
}

GUARD(answer_to_an_exchange_counts_once)
{
    uint8_t message[GOSSIP_PLAIN_MAX];
    struct reader answer;
    size_t size;

    halt(2);
    OK(exchange_begin(n1, 0));
    carry(n1, n2, MESSAGE_DIGEST);
    answer = last_sent(n2, n1, MESSAGE_DIGEST);
    size = answer.size - GOSSIP_SIGNATURE_SIZE;
    memcpy(message, answer.data, size);
    assert_int_equal(tell(n2, n1, MESSAGE_DIGEST, message, size), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(tell(n2, n1, MESSAGE_DIGEST, message, size), GOSSIP_DATAGRAM_UNASKED);
}

/* ---- Receipts. ---- */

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
        uint8_t bytes[128] = {0};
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
        assert_int_equal(gossip_vclock_get(&peer->holdings.clock, author->stored.number),
                         why < BELIEVED);
    }
}

/* ---- Reports. ---- */

enum {
    IS_HEARD = 1,
    HAS_TOLD = 2,
    KEEPS_EVENTS = 4,
    TAKES_FLOORS = 8,
    HAS_RECORDS = 16,
    HAS_EVENTS = 32,
    HAS_VERSION = 64,
    HAS_LACKS = 128,
    AGE_UNIT_MS = 128
};

/* n1 has not heard n3 for an hour, and knows nothing of it. */
static struct peer *lose_n3(void)
{
    struct peer *member = peer_of(n1, n3);

    member->state = GOSSIP_PEER_SILENT;
    peer_forget_holdings(member);
    pass(n1, STORY_HOUR_MS);
    return member;
}

/* n1 asks about n3. n4, if there is one, is asked too. */
static void ask_about_n3(void)
{
    lose_mail();
    pass(n1, STORY_SECOND_MS);
    n1->reports.surveying_ms = 0;
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);
    pass(n1, 1);
    OK(reports_time(n1));
}

/* Answers the question with these bytes about n3. */
static enum gossip_verdict report(struct gossip_node *neighbour, const uint8_t *member, size_t size)
{
    uint8_t bytes[64] = {0};

    memcpy(bytes, last_sent(n1, neighbour, MESSAGE_REPORT_ASK).data, 4);
    memcpy(bytes + 5, member, size);
    return tell(neighbour, n1, MESSAGE_REPORT, bytes, 5 + size);
}

static void hear_report(void)
{
    ask_about_n3();
    assert_int_equal(carry(n1, n2, MESSAGE_REPORT_ASK), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(carry(n2, n1, MESSAGE_REPORT), GOSSIP_DATAGRAM_ACCEPTED);
}

static uint64_t reported_of(struct gossip_node *writer)
{
    return gossip_vclock_get(&peer_of(n1, n3)->holdings.clock,
                             author_of(n1, writer)->stored.number);
}

GUARD(neighbour_reports_only_what_it_knows)
{
    enum {
        ALL,
        OTHER_RECORDS,
        NO_RECEIPT,
        OBSERVER,
        TAKES_NO_FLOORS,
        NO_CLOCK,
        LACKS_ONE,
        BELOW_FLOOR, /* n2 could compare no hash there. */
        HEARD,
        SILENT = HEARD,
        NEVER_HEARD,
        TOLD_BY_ASKER,
        OTHER_MEMBERS,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *member;
        struct peer *known;

        halt(3);
        put(n1, NULL);
        put(n1, NULL);
        carry(n1, n2, MESSAGE_PART);
        OK(holdings_note_all(n1, peer_of(n1, n2)));
        put(n1, NULL);
        if (why == BELOW_FLOOR) {
            commit(n2);
            prune_all_but(n2, 0);
        }
        member = lose_n3();
        known = peer_of(n2, n3);
        OK(gossip_vclock_set(&known->holdings.clock, author_of(n2, n1)->stored.number,
                             why == LACKS_ONE || why == BELOW_FLOOR ? 2 : 3));
        known->holdings.records -= why == OTHER_RECORDS;
        known->holdings.has_receipt = why != NO_RECEIPT;
        known->holdings.flags &= why == OBSERVER          ? ~(unsigned)RECEIPT_KEEPS_EVENTS
                                 : why == TAKES_NO_FLOORS ? ~(unsigned)RECEIPT_TAKES_FLOORS
                                                          : ~0U;
        known->holdings.is_known = why != NO_CLOCK;
        if (why >= SILENT && why != OTHER_MEMBERS) {
            known->state = GOSSIP_PEER_SILENT;
            known->presence.heard = why != NEVER_HEARD;
            pass(n2, why == NEVER_HEARD ? 0 : STORY_HOUR_MS / 2);
        }
        if (why == TOLD_BY_ASKER)
            known->reported =
                (struct reported){n2->now_ms, n2->now_ms + 1, peer_of(n2, n1)->number};
        if (why == OTHER_MEMBERS)
            add_member(n2, 1, 0);

        /* Only the second question names authors. */
        hear_report();
        hear_report();
        assert_int_equal(presence_is_reported(n1, member), why < HEARD);
        assert_int_equal(member->holdings.is_reported, why < HEARD);
        assert_int_equal(reports_survey(n1),
                         why == OTHER_MEMBERS ? GOSSIP_ERR_NOT_FOUND : GOSSIP_OK);
        assert_int_equal(absence_ms(n1, member) / (STORY_HOUR_MS / 2),
                         why < HEARD                             ? 0
                         : why == SILENT || why == TOLD_BY_ASKER ? 1
                                                                 : 2);
        assert_int_equal(reported_of(n1), why >= HEARD || why == NO_CLOCK || why == BELOW_FLOOR ? 0
                                          : why == LACKS_ONE                                    ? 2
                                                             : 3);
        assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);
        if (why >= HEARD)
            continue;
        assert_int_equal(member->holdings.is_known, why != NO_CLOCK);
        assert_int_equal(member->reported.boot, (uint8_t)n3->boot.id);
        assert_int_equal(member->holdings.version, n3->receipts.version);
        assert_int_equal(member->holdings.records == n1->records.count, why != OTHER_RECORDS);
        assert_int_equal(member->holdings.has_receipt, why != NO_RECEIPT);
        assert_int_equal((member->holdings.flags & RECEIPT_KEEPS_EVENTS) != 0,
                         why != NO_RECEIPT && why != OBSERVER);
        assert_int_equal((member->holdings.flags & RECEIPT_TAKES_FLOORS) != 0,
                         why != NO_RECEIPT && why != TAKES_NO_FLOORS);
    }
}

/* n3 has all that counts at n2 since the cut. n1 lacks the proof, and knows n2 to have more. */
GUARD(report_after_a_cut_claims_nothing_cut_off)
{
    struct peer *member;

    halt(4);
    put(n4, NULL);
    put(n4, NULL);
    carry(n4, n1, MESSAGE_PART);
    carry(n4, n2, MESSAGE_PART);
    OK(holdings_note_all(n1, peer_of(n1, n2)));
    member = lose_n3();
    prove_fork(n2, n4, 2);
    assert_int_equal(author_have(author_of(n2, n4)), 1);
    OK(gossip_vclock_copy(&peer_of(n2, n3)->holdings.clock, &n2->have));
    hear_report();
    hear_report();
    assert_true(member->holdings.is_reported);
    assert_int_equal(reported_of(n4), 1);
}

/* n2 has asked for the floor before its version was known. */
GUARD(receipt_clears_a_peer_that_seemed_too_old)
{
    for (int is_new = 0; is_case(is_new, 2); is_new++) {
        uint64_t version = GOSSIP_VERSION_NUMBER(0, is_new ? 4 : 3, 0);

        halt(2);
        holdings_note_misreading(peer_of(n1, n2));
        holdings_note_receipt(peer_of(n1, n2), version << RECEIPT_VERSION_SHIFT, 0, 0);
        assert_int_equal(peer_of(n1, n2)->holdings.misreads_floor, !is_new);
    }
}

/* Else exchanges and empty pulls would chase each other as fast as the link allows. */
GUARD(empty_pull_at_a_gap_hurries_no_exchange)
{
    for (int is_pruned = 0; is_case(is_pruned, 2); is_pruned++) {
        struct need need = {.last = 2};
        struct peer *peer;

        halt(2);
        put(n2, NULL);
        peer = peer_of(n1, n2);
        memcpy(need.author, n2->authors.ids[n2->self], GOSSIP_ID_SIZE);
        lose_mail();
        if (is_pruned) {
            OK(serve_pruned(n2, peer_of(n2, n1)->number, need.author, 2));
            assert_int_equal(carry(n2, n1, MESSAGE_PRUNED), GOSSIP_DATAGRAM_ACCEPTED);
        }
        peer->exchange = EXCHANGE_NONE;
        for (int i = 0; i < 2; i++)
            OK(pull_begin(n1, peer->number, &need, 1, NULL, 0));
        assert_true(peer->pull.open && peer->pull.again);
        OK(pull_note_part(n1, peer->number,
                          &(struct wire_part){.has_request = true, .request = peer->pull.request},
                          GOSSIP_DATAGRAM_ACCEPTED));
        assert_int_equal(peer_wants_exchange(peer), !is_pruned);
    }
}

GUARD(member_is_asked_about_a_little_past_its_limit)
{
    for (int is_late = 0; is_case(is_late, 2); is_late++) {
        struct peer *member;

        halt(3);
        member = lose_n3();
        member->absence.since_ms = n1->now_ms;
        member->absence.before_ms = n1->options.absent_ms + (is_late ? 5 : 1) * STORY_MINUTE_MS;
        n1->reports.absent_ms = UINT64_MAX;
        n1->reports.due_ms = n1->reports.round_ms = n1->now_ms;
        lose_mail();
        OK(reports_time(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_REPORT_ASK), !is_late);
    }
}

/* The news that n3 is back would have come from n2. */
GUARD(node_that_loses_a_neighbour_asks_about_the_absent)
{
    for (int is_absent = 0; is_case(is_absent, 2); is_absent++) {
        struct peer *member;

        halt(3);
        member = lose_n3();
        member->absence.since_ms = n1->now_ms;
        member->absence.before_ms = is_absent ? 2 * n1->options.absent_ms : 0;
        n1->reports.absent_ms = UINT64_MAX;
        for (unsigned i = 0; i < 120 && peer_of(n1, n2)->state == GOSSIP_PEER_ALIVE; i++) {
            assert_int_equal(n1->reports.absent_ms, UINT64_MAX);
            pass(n1, STORY_SECOND_MS);
            commit(n1);
            lose_mail();
        }
        assert_int_equal(peer_of(n1, n2)->state, GOSSIP_PEER_SILENT);
        assert_int_equal(n1->reports.absent_ms != UINT64_MAX, is_absent);
    }
}

GUARD(own_full_disk_blames_no_peer)
{
    for (int is_full = 0; is_case(is_full, 2); is_full++) {
        halt(2);
        put(n2, NULL);
        n1->space.is_read_only = is_full;
        for (int i = 0; i < 5; i++) {
            lose_mail();
            exchange(n1, n2);
            pass(n1, STORY_MINUTE_MS);
            pass(n2, STORY_MINUTE_MS);
        }
        assert_int_equal(lacks_judge_ours(n1, peer_of(n1, n2)) == GOSSIP_PROGRESS_STUCK, !is_full);
        n1->space.is_read_only = false;
    }
}

/* No node may have the secret any more, and an idle node must be quiet. */
GUARD(lost_secret_is_asked_for_less_and_less)
{
    const struct gossip_cluster *renewed;
    size_t asked = 0;
    int error = GOSSIP_OK;

    halt(2);
    renewed = make_renewed(world_cluster(halted_world), 1);
    assert_int_equal(renewals_take(n1, &renewed->renewal, NULL, &error), GOSSIP_DATAGRAM_ACCEPTED);
    for (unsigned seconds = 0; seconds < 1200; seconds += 2) {
        lose_mail();
        OK(door_review(n1, peer_of(n1, n2)->number));
        assert_true(seconds > 6 || count_sent(n1, n2, MESSAGE_RENEWALS_ASK) == 1);
        asked += seconds >= 600 ? count_sent(n1, n2, MESSAGE_RENEWALS_ASK) : 0;
        pass(n1, 2 * STORY_SECOND_MS);
    }
    assert_int_equal(asked, 5);
}

/* n2 passes on what n4 has told it: with its age, the member's boot and its version. */
GUARD(word_that_is_passed_on_stays_as_old_as_it_is)
{
    struct peer *member;
    struct peer *known;

    halt(4);
    member = lose_n3();
    known = peer_of(n2, n3);
    known->state = GOSSIP_PEER_SILENT;
    pass(n2, STORY_HOUR_MS);
    known->reported = (struct reported){n2->now_ms - STORY_MINUTE_MS, n2->now_ms + 1,
                                        peer_of(n2, n4)->number, 77};
    known->holdings.has_receipt = false;
    known->holdings.seems_old = true;
    known->holdings.version = 0;
    hear_report();
    assert_true(presence_is_reported(n1, member));
    assert_in_range(absence_ms(n1, member), STORY_MINUTE_MS, STORY_MINUTE_MS + 3 * AGE_UNIT_MS);
    assert_int_equal(member->reported.boot, 77);
    assert_int_equal(holdings_hold(n1, member), GOSSIP_HOLD_OLD);
}

/* Both nodes must number the members alike, or one member's word would count for another. */
GUARD(each_report_is_of_the_member_that_was_asked_about)
{
    enum { MEMBERS = 120 };
    size_t questions = 0;

    halt(2);
    for (size_t i = 0; i < MEMBERS; i++) {
        const struct gossip_identity *member = add_member(n1, (uint8_t)i, 0);

        give_certificate(n2, &member->certificate);
        n1->peers.items[1 + i]->has_left = i % 10 == 0;
        n2->peers.items[1 + i]->presence.heard = true;
        n2->peers.items[1 + i]->absence.before_ms = (1 + i) * STORY_HOUR_MS * 1000;
        n1->peers.items[1 + i]->absence.before_ms = UINT64_MAX / 2;
        n2->peers.items[1 + i]->holdings.version = RECEIPT_VERSION_MASK;
        n2->peers.items[1 + i]->reported = (struct reported){1, n2->now_ms + i % 2, 1};
    }
    ask_about_n3();
    for (; carry(n1, n2, MESSAGE_REPORT_ASK) == GOSSIP_DATAGRAM_ACCEPTED && questions < 9;
         questions++)
        assert_int_equal(carry(n2, n1, MESSAGE_REPORT), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(questions, 2);
    OK(reports_survey(n1));
    for (size_t i = 0; i < MEMBERS; i += 2) {
        uint64_t hours = absence_ms(n1, n1->peers.items[1 + i]) / STORY_HOUR_MS;

        assert_int_equal(hours == (1 + i) * 1000, i % 10 != 0);
    }
}

GUARD(members_that_have_left_crowd_nobody_out_of_reports)
{
    halt(3);
    for (uint32_t i = 0, number; i < 2 * 3584; i++) {
        struct certificate former = {0}; /* Its key comes before that of n3. */

        put_fixed(former.key, i, 8);
        put_fixed(former.node, i, 8);
        OK(peers_add(&n2->peers, &former, &number));
        OK(peers_add(&n1->peers, &former, &number));
        n1->peers.items[number]->has_left = true;
    }
    lose_n3();
    hear_report();
    assert_true(presence_is_reported(n1, peer_of(n1, n3)));
    OK(reports_survey(n1));
}

GUARD(search_for_records_takes_only_sound_ranges)
{
    static const struct {
        size_t size;
        uint8_t bytes[7 + 64];
    } cases[] = {
        {7, {[5] = 1}}, /* Sound: the sender has no record. */
        {0, {0}},
        {7, {[5] = 1, 1}},           /* Cut short. */
        {7, {[4] = 9, 1}},           /* Too deep. */
        {71, {[4] = 8, 0, 4}},       /* Too deep for sums. */
        {55, {[6] = 3}},             /* Too few sums. */
        {7, {[5] = 3}},              /* Unknown content. */
        {7, {1, [4] = 1, 1}},        /* No range begins there. */
        {14, {[5] = 1, [12] = 1}},   /* A range twice. */
        {23, {[4] = 1, 1, 1, 0x10}}, /* An id outside its range. */
    };

    halt(2);
    for (int i = 0; is_case(i, sizeof(cases) / sizeof(*cases)); i++) {
        lose_mail();
        assert_int_equal(tell(n2, n1, MESSAGE_RECORD_SEARCH, cases[i].bytes, cases[i].size),
                         i == 0 ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_MALFORMED);
        assert_int_equal(count_sent(n1, n2, ANY_KIND), i == 0);
    }
}

GUARD(only_a_fresh_answer_vouches)
{
    halt(3);
    pass(n2, 2 * STORY_SECOND_MS);
    assert_false(suspicion_vouch(n2, peer_of(n2, n3), peer_of(n2, n1)->number));
    exchange(n2, n3);
    assert_int_equal(count_sent(n2, n1, MESSAGE_ADDRESSES), 1);
    assert_true(suspicion_vouch(n2, peer_of(n2, n3), peer_of(n2, n1)->number));
}

GUARD(question_names_a_bounded_number_of_authors)
{
    halt(3);
    n1->lasting.without = WITHOUT_PUSH;
    for (size_t i = 0; i < 30; i++) {
        n1->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
        put(n1, NULL);
    }
    OK(holdings_note_all(n1, peer_of(n1, n2)));
    lose_n3();
    ask_about_n3();
    report(n2, (uint8_t[]){IS_HEARD, 0, 1}, 3);
    ask_about_n3();
    assert_int_equal(last_sent(n1, n2, MESSAGE_REPORT_ASK).data[13], 24);

    /* n2 knows none of the new ones. */
    peer_of(n2, n3)->holdings.clock.count = 0;
    carry(n1, n2, MESSAGE_REPORT_ASK);
    assert_int_equal(carry(n2, n1, MESSAGE_REPORT), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(peer_of(n1, n3)->holdings.clock.count, 0);
}

/* A neighbour may not have noticed yet that the member is gone. */
GUARD(first_word_of_a_member_that_was_just_heard_counts_briefly)
{
    struct peer *member;

    halt(3);
    member = lose_n3();
    member->presence.heard_ms = n1->now_ms;
    ask_about_n3();
    report(n2, (uint8_t[]){IS_HEARD, 0, 1}, 3);
    assert_true(presence_is_reported(n1, member));
    assert_false(presence_is_indirect(n1, member));
    assert_int_equal(member->reported.fresh_ms,
                     member->presence.heard_ms + 40 * n1->options.period_ms);
    suspicion_confirm(n1, member);
    assert_false(presence_is_reported(n1, member));
}

GUARD(report_counts_only_as_the_answer_to_our_question)
{
    enum {
        SOUND,
        OTHER_REQUEST,
        ANSWERED_ALREADY,
        NEVER_ASKED,
        CUT_SHORT,
        HUGE_VERSION,
        MEMBERS_HAVE_CHANGED,
        HEARD_MEANWHILE,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        uint8_t bytes[] = {0, 0, 0,    0,    0,    IS_HEARD | HAS_EVENTS | HAS_VERSION,
                           0, 0, 0x80, 0x80, 0x80, why == HUGE_VERSION ? 8 : 1};
        struct peer *member;

        halt(3);
        member = lose_n3();
        if (why != NEVER_ASKED) {
            ask_about_n3();
            memcpy(bytes, last_sent(n1, n2, MESSAGE_REPORT_ASK).data, 4);
        }
        if (why == ANSWERED_ALREADY) {
            report(n2, zeros, 0);
            assert_int_equal(tell(n2, n1, MESSAGE_REPORT, bytes, sizeof(bytes)),
                             GOSSIP_DATAGRAM_UNASKED);
            memset(bytes, 0, 4);
        }
        bytes[0] ^= why == OTHER_REQUEST;
        if (why == MEMBERS_HAVE_CHANGED)
            give_removal(n1, by_cluster(), n1->records.hash);
        if (why == HEARD_MEANWHILE)
            member->state = GOSSIP_PEER_ALIVE;
        assert_int_equal(tell(n2, n1, MESSAGE_REPORT, bytes, sizeof(bytes) - (why == CUT_SHORT)),
                         why == SOUND || why >= MEMBERS_HAVE_CHANGED ? GOSSIP_DATAGRAM_ACCEPTED
                         : why < CUT_SHORT                           ? GOSSIP_DATAGRAM_UNASKED
                                                                     : GOSSIP_DATAGRAM_MALFORMED);
        assert_int_equal(reported_of(n1), why == SOUND);
    }
    assert_int_equal(tell(n2, n1, MESSAGE_REPORT, zeros, 4), GOSSIP_DATAGRAM_MALFORMED);
}

GUARD(word_of_a_neighbour_ends)
{
    enum { RESTART_IS_REPORTED, WE_MEET_THE_MEMBER, HEARD_NO_MORE, WORD_IS_OLD, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *member;

        halt(3);
        member = lose_n3();
        ask_about_n3();
        report(n2, (uint8_t[]){IS_HEARD | HAS_EVENTS, 0, 1}, 3);
        assert_true(presence_is_reported(n1, member));
        assert_true(presence_is_indirect(n1, member));
        ask_about_n3();
        report(
            n2,
            (uint8_t[]){why == HEARD_NO_MORE ? 0 : IS_HEARD, 0, why == RESTART_IS_REPORTED ? 2 : 1},
            3 - (why == HEARD_NO_MORE));
        if (why == WE_MEET_THE_MEMBER)
            OK(greet_proven(n1, member->number, &member->address, member->boot_id, 0));
        if (why == WORD_IS_OLD)
            pass(n1, 4 * STORY_MINUTE_MS);
        assert_int_equal(reported_of(n1), why >= HEARD_NO_MORE);
        assert_int_equal(presence_is_reported(n1, member), why == RESTART_IS_REPORTED);
    }
}

/* Else word that goes round in a circle would keep a member present for ever. */
GUARD(only_newer_word_changes_the_informant)
{
    struct peer *member;
    uint64_t fresh_ms;

    halt(4);
    member = lose_n3();
    ask_about_n3();
    report(n2, (uint8_t[]){IS_HEARD, 10, 1}, 3);
    fresh_ms = member->reported.fresh_ms;
    pass(n1, 1);
    report(n4, (uint8_t[]){IS_HEARD | HAS_EVENTS, 10, 1}, 3);
    assert_int_equal(reported_of(n1), 0);
    assert_int_equal(absence_ms(n1, member), 10 * AGE_UNIT_MS + 1);
    ask_about_n3();
    report(n4, (uint8_t[]){0, 100}, 2);
    report(n2, (uint8_t[]){IS_HEARD | HAS_EVENTS, 100, 1}, 3);
    assert_int_equal(member->reported.fresh_ms, fresh_ms);
    assert_int_equal(reported_of(n1), 1);
}

GUARD(reported_lack_cannot_raise_a_clock_past_ours)
{
    halt(3);
    lose_n3();
    ask_about_n3();
    report(n2, (uint8_t[]){IS_HEARD, 0, 1}, 3);
    ask_about_n3();
    assert_int_equal(report(n2, (uint8_t[]){IS_HEARD | HAS_LACKS, 0, 1, 1, 2, 100}, 6),
                     GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(peer_of(n1, n3)->holdings.clock.count, 0);

    /* Bytes behind the last member mean nothing. */
    ask_about_n3();
    assert_int_equal(report(n2, zeros, 20), GOSSIP_DATAGRAM_ACCEPTED);
}

GUARD(survey_needs_a_new_answer_of_each_neighbour)
{
    struct peer *other;

    halt(4);
    other = peer_of(n1, n4);
    lose_n3();
    ask_about_n3();
    report(n2, (uint8_t[]){0, 100}, 2);
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);
    report(n4, (uint8_t[]){0, 100}, 2);
    peer_set_boot(other, ++n4->boot.id, 0);
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);
    pass(n1, n1->options.period_ms);
    OK(reports_time(n1));
    report(n4, (uint8_t[]){0, 100}, 2);
    OK(reports_survey(n1));

    /* Its answers serve once, and a question about present members only is none of them. */
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);
    other->state = GOSSIP_PEER_SILENT;
    pass(n1, n1->options.period_ms);
    lose_mail();
    OK(reports_want(n1));
    report(n2, (uint8_t[]){0, 100, 0, 100}, 4);
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);

    /* Absent members are asked about too. */
    peer_of(n1, n3)->absence.before_ms = other->absence.before_ms = ABSENT_MS;
    lose_mail();
    OK(reports_time(n1));
    report(n2, (uint8_t[]){0, 100}, 2);
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);
    report(n2, (uint8_t[]){0, 100}, 2);

    /* Answers grow old. */
    pass(n1, 20 * STORY_SECOND_MS);
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_NOT_FOUND);
    peer_of(n1, n2)->holdings.version = GOSSIP_VERSION_NUMBER(0, 2, 0);
    assert_int_equal(reports_survey(n1), GOSSIP_ERR_OLD);
}

GUARD(guest_is_asked_about_well_before_it_expires)
{
    halt(2);
    add_member(n1, 1, 40 << EXPIRY_SHIFT);
    pass(n1, 3 * n1->options.period_ms);
    OK(reports_time(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_REPORT_ASK), 1);
    assert_int_equal(n1->reports.round_ms, n1->now_ms + 10 * STORY_SECOND_MS);
}

GUARD(question_for_reports_is_checked)
{
    enum {
        SOUND,
        TOO_MANY_HOPS,
        TOO_MANY_AUTHORS,
        CUT_SHORT,
        LIMITED,
        HAS_READ_TOO_MUCH = LIMITED,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        uint8_t question[14 + 24 * 17 + 1] = {[12] = 16 + (why == TOO_MANY_HOPS),
                                              [13] = 24 + (why == TOO_MANY_AUTHORS),
                                              [14 + 24 * 17] = 1};
        struct peer *asker;

        halt(3);
        asker = peer_of(n1, n2);
        memcpy(question + 4, n1->records.hash, 8);
        asker->read_bytes = 0;
        if (why == HAS_READ_TOO_MUCH)
            budget_note_read(n1, asker->number, GOSSIP_ANSWERS_BYTES);

        assert_int_equal(tell(n2, n1, MESSAGE_REPORT_ASK, question,
                              sizeof(question) - (why == CUT_SHORT ? 2 : 0)),
                         why == SOUND    ? GOSSIP_DATAGRAM_ACCEPTED
                         : why < LIMITED ? GOSSIP_DATAGRAM_MALFORMED
                                         : GOSSIP_DATAGRAM_LIMITED);
        assert_int_equal(asker->read_bytes > 0, why == SOUND || why == HAS_READ_TOO_MUCH);
    }
}

GUARD(bits_past_the_end_of_a_question_are_not_read)
{
    uint8_t question[15] = {[14] = 0xff};

    halt(3);
    memcpy(question + 4, n1->records.hash, 8);
    peer_of(n1, n2)->read_bytes = 0;
    reports_answer(n1, peer_of(n1, n2)->number, (struct reader){question, 14, 0, false}, &(int){0});
    assert_int_equal(peer_of(n1, n2)->read_bytes, 0);
}

GUARD(first_report_keeps_what_we_know_only_of_the_same_boot)
{
    for (int has_restarted = 0; is_case(has_restarted, 2); has_restarted++) {
        struct peer *member;

        halt(3);
        member = peer_of(n1, n3);
        member->state = GOSSIP_PEER_SILENT;
        member->reported.boot = (uint8_t)(member->boot_id + 1);
        pass(n1, STORY_HOUR_MS);
        ask_about_n3();
        report(n2, (uint8_t[]){IS_HEARD, 0, (uint8_t)(member->boot_id + has_restarted)}, 3);
        assert_int_equal(reported_of(n1), !has_restarted);
    }
}

GUARD(member_that_misses_exchanges_is_not_reported_as_just_heard)
{
    struct peer *member;

    halt(3);
    member = lose_n3();
    pass(n2, STORY_MINUTE_MS);
    peer_of(n2, n3)->presence.missed = 1;
    hear_report();
    assert_in_range(absence_ms(n1, member), STORY_MINUTE_MS, 2 * STORY_MINUTE_MS);
}

GUARD(question_is_passed_on_with_fewer_hops_and_never_back)
{
    enum { PASSED_ON, LAST_HOP, ASKER_IS_INFORMANT, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        uint8_t question[15] = {[12] = why == LAST_HOP ? 0 : 5, [14] = 0xff};
        struct peer *member;

        halt(4);
        member = lose_n3();
        member->reported = (struct reported){
            n1->now_ms, n1->now_ms + 1, peer_of(n1, why == ASKER_IS_INFORMANT ? n2 : n4)->number};
        memcpy(question + 4, n1->records.hash, 8);
        tell(n2, n1, MESSAGE_REPORT_ASK, question, sizeof(question));
        assert_int_equal(count_sent(n1, NULL, MESSAGE_REPORT_ASK), why == PASSED_ON);
        if (why == PASSED_ON)
            assert_int_equal(last_sent(n1, n4, MESSAGE_REPORT_ASK).data[12], 4);
    }
}

/* ---- Addresses. ---- */

static enum gossip_verdict name_address(enum message_kind kind, const uint8_t *id,
                                        struct gossip_address address)
{
    uint8_t entry[GOSSIP_ID_SIZE + ADDRESS_SIZE];
    uint8_t message[64];

    memcpy(entry, id, GOSSIP_ID_SIZE);
    address_write(&address, entry + GOSSIP_ID_SIZE);
    return tell(n2, n1, kind, message,
                wire_encode_addresses(&(struct wire_addresses){.entries = {entry, sizeof(entry)}},
                                      message, sizeof(message)));
}

GUARD(address_is_tried_only_if_it_can_help)
{
    enum {
        SOUND,
        NO_PORT,
        LINK_LOCAL,
        IS_ALIVE,
        IS_OUT,
        EITHER,
        UNKNOWN_NODE = EITHER,
        HAS_ANOTHER,
        CASES
    };

    for (int i = 0; is_case(i, 2 * CASES); i++) {
        int why = i % CASES;
        bool is_hearsay = i >= CASES;
        enum message_kind kind = is_hearsay ? MESSAGE_HEARSAY : MESSAGE_ADDRESSES;
        struct gossip_address address = {.ip = {why == LINK_LOCAL ? 0xfe : 0xfd, 0x80},
                                         .port = why != NO_PORT};
        const struct gossip_identity *member;
        size_t targets;

        halt(2);
        member = add_member(n1, 1, 0);
        if (why == IS_ALIVE)
            n1->peers.items[1]->state = GOSSIP_PEER_ALIVE;
        if (why == IS_OUT)
            give_removal(n1, by_cluster(), member->key);
        if (why == HAS_ANOTHER)
            name_address(kind, member->node, (struct gossip_address){.ip = {0xfd}, .port = 2});
        targets = n1->peers.target_count;
        assert_int_equal(name_address(kind, why == UNKNOWN_NODE ? n1->records.hash : member->node,
                                      address) == GOSSIP_DATAGRAM_MALFORMED,
                         why == NO_PORT);
        assert_int_equal(n1->peers.target_count - targets,
                         why == SOUND || (why >= EITHER && !is_hearsay));
    }
}

GUARD(peer_can_make_us_try_only_so_many_addresses)
{
    size_t targets;

    halt(2);
    targets = n1->peers.target_count;
    for (int port = 1; port < 2 * GOSSIP_TOLD_MAX; port++)
        name_address(MESSAGE_ADDRESSES, n1->records.hash,
                     (struct gossip_address){.ip = {0xfd}, .port = (uint16_t)port});
    assert_in_range(n1->peers.target_count - targets, GOSSIP_TOLD_MAX - 1, GOSSIP_TOLD_MAX + 1);

    /* It says once where others reach it. */
    name_address(MESSAGE_ADDRESSES, n2->identity->node,
                 (struct gossip_address){.ip = {0xfd}, .port = 1});
    name_address(MESSAGE_ADDRESSES, n2->identity->node,
                 (struct gossip_address){.ip = {0xfd}, .port = 2});
    assert_int_equal(peer_of(n1, n2)->advertised.port, 1);
}

GUARD(naming_an_address_again_brings_it_no_more_hellos)
{
    const struct gossip_address address = {.ip = {0xfd}, .port = 1};

    halt(2);
    for (size_t i = 0; i < 8; i++) {
        name_address(MESSAGE_ADDRESSES, n1->records.hash, address);
        OK(greet_time(n1));
        pass(n1, n1->options.period_ms);
    }
    assert_int_equal(count_sent(n1, NULL, SENT_HELLO), GOSSIP_HELLOS_TOLD);
}

/* A hello back is the second try. With the oldest secret it would cost an update for each renewal.
 */
GUARD(hellos_try_the_secret_before_the_oldest)
{
    static const uint32_t generations[] = {4, 3, 0, 4, 2, 0, 4, 1, 0, 4, 3};
    const struct gossip_cluster *cluster;
    int error = GOSSIP_OK;

    halt(1);
    cluster = world_newest_key(halted_world);
    for (uint8_t i = 1; i <= 4; i++) {
        cluster = make_renewed(cluster, i);
        assert_int_equal(renewals_take(n1, &cluster->renewal, cluster->gate, &error),
                         GOSSIP_DATAGRAM_ACCEPTED);
    }
    for (unsigned i = 0; i < sizeof(generations) / sizeof(*generations); i++)
        assert_int_equal(door_choose(n1, i)->renewal.generation, generations[i]);
}

/* How many of so many slow rounds ask where a member is. */
static size_t count_asks(size_t rounds)
{
    size_t count = 0;

    n1->pace.addresses_interval_ms = GOSSIP_HELLO_MAX_MS;
    for (size_t i = 0; i < rounds; i++) {
        lose_mail();
        OK(addresses_ask(n1));
        count += count_sent(n1, n2, MESSAGE_ADDRESSES);
    }
    return count;
}

GUARD(new_member_is_sought_until_an_address_is_told)
{
    for (int is_told = 0; is_case(is_told, 2); is_told++) {
        const uint8_t *member;
        struct peer *peer;

        halt(2);
        member = add_member(n1, 1, 0)->node;
        peer = n1->peers.items[peers_find_node(&n1->peers, member)];
        peer->reported.fresh_ms = UINT64_MAX;
        if (is_told)
            name_address(MESSAGE_ADDRESSES, member,
                         (struct gossip_address){.ip = {0xfd}, .port = 1});
        assert_int_equal(peer->sought > 0, is_told);
        if (is_told)
            continue;
        assert_int_equal(count_asks(8), 8);
        assert_in_range(count_asks(100), 1, 99);
    }
}

GUARD(full_table_of_addresses_does_not_stop_the_node)
{
    struct gossip_address address = {.ip = {0xfd}};
    const uint8_t *member;
    struct target *target;

    halt(2);
    member = add_member(n1, 1, 0)->node;
    do
        address.port++;
    while (targets_add(&n1->peers, &address, NO_PEER, n1->now_ms, 1, &target) == GOSSIP_OK);
    assert_int_equal(name_address(MESSAGE_ADDRESSES, member, address), GOSSIP_DATAGRAM_NO_ROOM);
    assert_int_equal(name_address(MESSAGE_HEARSAY, member, address), GOSSIP_DATAGRAM_NO_ROOM);
}

GUARD(addresses_of_many_members_fit_a_datagram)
{
    halt(2);
    for (uint8_t i = 0; i < 70; i++)
        add_member(n1, i, 0);
    OK(addresses_ask(n1));
    assert_in_range(last_sent(n1, n2, MESSAGE_ADDRESSES).size, 32 * GOSSIP_ID_SIZE,
                    33 * GOSSIP_ID_SIZE);
    for (size_t i = 1; i < n1->peers.count; i++) {
        peer_note_alive(&n1->peers, n1->peers.items[i]);
        n1->peers.items[i]->address = (struct gossip_address){.ip = {0xfd}, .port = 1};
    }
    OK(addresses_introduce(n1, 0));
    assert_in_range(last_sent(n1, n2, MESSAGE_ADDRESSES).size, 30 * (GOSSIP_ID_SIZE + ADDRESS_SIZE),
                    31 * (GOSSIP_ID_SIZE + ADDRESS_SIZE));
}

GUARD(hearsay_is_not_passed_on)
{
    for (int is_hearsay = 0; is_case(is_hearsay, 2); is_hearsay++) {
        const struct gossip_identity *member;
        uint8_t ids[60][GOSSIP_ID_SIZE];
        uint8_t message[GOSSIP_PLAIN_MAX];

        halt(2);
        member = add_member(n1, 1, 0);
        name_address(is_hearsay ? MESSAGE_HEARSAY : MESSAGE_ADDRESSES, member->node,
                     (struct gossip_address){.ip = {0xfd}, .port = 1});

        /* However often a node is asked for, the answer fits a datagram. */
        for (size_t i = 0; i < 60; i++)
            memcpy(ids[i], i == 0 ? n1->records.hash : member->node, GOSSIP_ID_SIZE);
        tell(n2, n1, MESSAGE_ADDRESSES, message,
             wire_encode_addresses(&(struct wire_addresses){.ask = {ids[0], sizeof(ids)}}, message,
                                   sizeof(message)));
        assert_int_equal(count_sent(n1, n2, MESSAGE_HEARSAY), !is_hearsay);
        if (!is_hearsay)
            assert_true(last_sent(n1, n2, MESSAGE_HEARSAY).size > GOSSIP_PLAIN_MAX / 2);
    }
}

GUARD(own_event_wakes_only_addresses_that_were_proven_or_configured)
{
    enum {
        CONFIGURED,
        PROVEN,
        WOKEN,
        ONLY_HEARD_OF = WOKEN,
        IS_SELF,
        IS_OUT,
        IS_ABSENT,
        TOO_SOON,
        TOO_OFTEN,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct target *target;

        halt(1);
        add_member(n1, 1, 0);
        OK(targets_add(&n1->peers, &(struct gossip_address){.ip = {0xfd}, .port = 1}, 0,
                       n1->now_ms + STORY_HOUR_MS, STORY_MINUTE_MS, &target));
        target->configured = why == CONFIGURED;
        target->kept = why != CONFIGURED && why != ONLY_HEARD_OF;
        target->is_self = why == IS_SELF;
        n1->peers.items[0]->end = why == IS_OUT ? n1->records.items[0] : NULL;
        n1->peers.items[0]->absence.before_ms = why == IS_ABSENT ? ABSENT_MS : 0;
        for (int i = 0; i < (why == TOO_OFTEN ? 5 : why == TOO_SOON); i++) {
            pass(n1, n1->options.period_ms);
            greet_wake(n1);
            target->due_ms = n1->now_ms + STORY_HOUR_MS;
        }
        pass(n1, n1->options.period_ms - (why == TOO_SOON));
        OK(try_publish(n1, NULL, 1));
        assert_int_equal(target->due_ms == n1->now_ms, why < WOKEN);
    }
}

GUARD(own_event_wakes_three_addresses_at_most)
{
    struct gossip_address address = {.ip = {0xfd}};

    halt(1);
    for (address.port = 1; address.port <= 5; address.port++) {
        struct target *target;

        OK(targets_add(&n1->peers, &address, NO_PEER, n1->now_ms + STORY_HOUR_MS, STORY_MINUTE_MS,
                       &target));
        target->configured = true;
    }
    pass(n1, n1->options.period_ms);
    put(n1, NULL);
    assert_int_equal(count_sent(n1, NULL, SENT_HELLO), 3);
}

GUARD(only_the_address_of_an_expired_guest_is_forgotten)
{
    enum { EXPIRED, LASTS, NOT_EXPIRED, NOT_TRIED, CONFIGURED, URGENT, CUT_OFF, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct target *target;

        halt(1);
        add_member(n1, 1, why == LASTS ? 0 : 100 << EXPIRY_SHIFT);
        OK(targets_add(&n1->peers, &(struct gossip_address){.ip = {0xfd}, .port = 1}, 0, n1->now_ms,
                       STORY_MINUTE_MS, &target));
        target->kept = true;
        target->configured = why == CONFIGURED;
        target->urgent = why == URGENT;
        target->tries = why != NOT_TRIED;
        n1->peers.items[0]->absence.before_ms = why == NOT_EXPIRED ? 0 : ABSENT_MS;
        add_member(n1, 2, 0);
        n1->peers.items[1]->state = why == CUT_OFF ? GOSSIP_PEER_SILENT : GOSSIP_PEER_ALIVE;
        OK(greet_time(n1));
        assert_int_equal(count_sent(n1, NULL, SENT_HELLO), why != EXPIRED);
    }
}

/* n4 has said that it does not hear n3. Its word that it does again was lost. */
GUARD(neighbour_with_old_news_is_asked_too)
{
    uint8_t spread[64];

    halt(4);
    lose_n3();
    tell(n4, n1, MESSAGE_SPREAD, spread,
         wire_encode_spread(&(struct wire_spread){.misses = {n3->identity->node, GOSSIP_ID_SIZE}},
                            spread, sizeof(spread)));
    pass(n1, STORY_MINUTE_MS);
    OK(reports_time(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_REPORT_ASK), 1);
    assert_int_equal(count_sent(n1, n4, MESSAGE_REPORT_ASK), 1);
}

/* n1 has started, and is in step with n3. The events of n2 do not come. */
GUARD(fork_is_no_empty_promise)
{
    enum { NO_FORK, SMALLER_SIDE, OLD_OWN_FORK, OWN_FORK, NEW_FORK, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(3);
        peer = peer_of(n1, n2);
        put(n2, NULL);
        peer->goal.reached = 0;
        for (unsigned i = 0; i < 5; i++) {
            lose_mail();
            pass(n1, STORY_MINUTE_MS);
            exchange(n1, n2);
        }
        if (why != NO_FORK)
            holdings_note_difference(
                n1, peer,
                (struct gossip_dot){
                    author_of(n1, why == OWN_FORK || why == OLD_OWN_FORK ? n1 : n2)->stored.number,
                    2});
        pass(n1, why == NEW_FORK ? 0 : (why == OLD_OWN_FORK ? 31 : 5) * STORY_MINUTE_MS);
        n1->readiness.supply = SUPPLY_LACKING;
        OK(readiness_time(n1));
        assert_int_equal(n1->readiness.supply, why >= OWN_FORK ? SUPPLY_LACKING : SUPPLY_SETTLED);
    }
}

/* n2 and a member behind it are beyond a fork, n3 is in step, and one more member shows nothing. */
GUARD(only_reached_members_outvote_a_fork)
{
    enum { CONFIRMED_TO_N3, ONLY_HEARD_BY_N3, SHOWS_NOTHING, ONE_MORE_IS_UNSEEN, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(3);
        peer = peer_of(n1, n2);
        put(n2, NULL);
        peer->goal.reached = 0;
        for (unsigned i = 0; i < 5; i++) {
            lose_mail();
            pass(n1, STORY_MINUTE_MS);
            exchange(n1, n2);
        }
        holdings_note_difference(n1, peer,
                                 (struct gossip_dot){author_of(n1, n2)->stored.number, 2});
        pass(n1, 5 * STORY_MINUTE_MS);
        for (uint8_t i = 2; i < 4; i++) {
            add_member(n1, i, 0);
            n1->peers.items[i]->reported.fresh_ms = UINT64_MAX;
        }
        if (why == ONE_MORE_IS_UNSEEN)
            add_member(n1, 4, 0);
        n1->peers.items[2]->reported.informant = peer->number;
        n1->peers.items[3]->reported.informant = why == SHOWS_NOTHING ? 2 : peer_of(n1, n3)->number;
        if (why != ONLY_HEARD_BY_N3)
            OK(gossip_vclock_set(&n1->peers.items[3]->holdings.clock,
                                 author_of(n1, n2)->stored.number, 1));
        n1->readiness.supply = SUPPLY_LACKING;
        OK(readiness_time(n1));
        assert_int_equal(n1->readiness.supply,
                         why == CONFIRMED_TO_N3 ? SUPPLY_SETTLED : SUPPLY_LACKING);
    }
}

/* n1 has forked, and asks n3 through n2. */
GUARD(question_for_a_branch_goes_only_forward)
{
    enum {
        PASSED_ON,
        NO_FORK,
        OTHER_CUT,
        LAST_HOP,
        TOO_MANY_HOPS,
        BACK,
        NO_WAY,
        HAS_LEFT,
        NO_RATE,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct route route = {.hops = why == LAST_HOP ? 0 : ROUTE_HOPS + (why == TOO_MANY_HOPS),
                              .request = REQUEST,
                              .seq = why == OTHER_CUT ? 2 : 1};

        halt(3);
        route.holder = (why == BACK ? n1 : n3)->identity->node;
        route.author = author_of(n1, n1)->stored.id;
        if (why != NO_FORK)
            prove_fork(n2, n1, 1);
        if (why == NO_WAY)
            peer_of(n2, n3)->state = GOSSIP_PEER_SILENT;
        peer_of(n2, n1)->has_left = why == HAS_LEFT;
        n2->options.rate_max = GOSSIP_RATE_LEAST;
        n2->flows.burst_us = why == NO_RATE ? (n2->now_ms + STORY_MINUTE_MS) * 1000 : 0;
        OK(route_send(n1, peer_of(n1, n2)->number, MESSAGE_BRANCH_ASK, &route,
                      (struct wire_bytes){0}));
        carry(n1, n2, MESSAGE_BRANCH_ASK);
        assert_int_equal(count_sent(n2, NULL, MESSAGE_BRANCH_ASK), why == PASSED_ON);
        if (why != PASSED_ON)
            continue;
        assert_int_equal(last_sent(n2, n3, MESSAGE_BRANCH_ASK).data[0], ROUTE_HOPS - 1);
        prove_fork(n3, n1, 1);
        prove_fork(n1, n1, 1);
        commit(n1);
        assert_int_equal(carry(n2, n3, MESSAGE_BRANCH_ASK), GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(carry(n3, n2, MESSAGE_BRANCH), GOSSIP_DATAGRAM_ACCEPTED);
        /* n1 waits for an answer of n3, but not for one with this number. */
        assert_int_equal(carry(n2, n1, MESSAGE_BRANCH), GOSSIP_DATAGRAM_UNASKED);
    }
}

GUARD(bursts_leave_half_of_the_rate)
{
    halt(2);
    n1->options.rate_max = GOSSIP_RATE_LEAST;
    for (unsigned second = 0; second < 60; second++) {
        while (flows_take_burst(n1, 500))
            continue;
        pass(n1, STORY_SECOND_MS);
    }
    assert_true(flows_may_send(n1));
}

GUARD(first_node_stops_serving_at_an_answer_with_more)
{
    halt(2);
    put(n2, NULL);
    lose_mail();
    peer_of(n1, n2)->goal.reached = 0;
    peer_of(n1, n2)->stage = FILL_UNKNOWN;
    n1->readiness = (struct readiness){FILL_NEW, FILL_NEW, SUPPLY_SO_FAR};
    exchange(n1, n2);
    OK(readiness_time(n1));
    assert_int_equal(n1->readiness.supply, SUPPLY_LACKING);
}

GUARD(limited_member_cannot_feign_a_nat)
{
    for (int is_limited = 0; is_case(is_limited, 2); is_limited++) {
        uint8_t entry[GOSSIP_ID_SIZE + ADDRESS_SIZE] = {0};
        struct wire_addresses hint = {.entries = {entry, sizeof(entry)}};
        uint8_t message[GOSSIP_PLAIN_MAX];

        halt(3);
        pass(n1, STORY_MINUTE_MS);
        memcpy(entry, n3->identity->node, GOSSIP_ID_SIZE);
        hint.ask = (struct wire_bytes){n1->identity->node, GOSSIP_ID_SIZE};
        peer_of(n1, n2)->certificate.limit.is_set = true;
        peer_of(n1, n2)->has_unlimited = !is_limited;
        tell(n2, n1, MESSAGE_ADDRESSES, message,
             wire_encode_addresses(&hint, message, sizeof(message)));
        assert_int_equal(n1->peers.hearing.lapses, !is_limited);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(part_has_arrived_only_with_all_its_pieces),
        GUARD_TEST(ack_tells_only_of_boxes_that_were_sent),
        GUARD_TEST(ack_names_only_boxes_that_have_arrived),
        GUARD_TEST(only_a_later_ack_without_the_request_ends_an_answer),
        GUARD_TEST(new_pull_ends_the_answer_to_the_one_before),
        GUARD_TEST(part_is_lost_only_if_a_later_one_has_arrived_and_it_is_late),
        GUARD_TEST(questions_for_acks_get_rarer_and_end_for_an_old_peer),
        GUARD_TEST(answers_keep_to_the_limit_of_the_rate),
        GUARD_TEST(busy_flow_excuses_a_silent_peer_only_for_a_while),
        GUARD_TEST(answer_to_an_exchange_does_not_stand_for_acks_of_parts),
        GUARD_TEST(pull_that_was_lost_gets_an_empty_answer_after_two_acks),
        GUARD_TEST(peer_that_never_acks_costs_a_bounded_amount),
        GUARD_TEST(nothing_flows_to_a_peer_that_is_gone),
        GUARD_TEST(nothing_is_pushed_to_a_peer_that_will_pull_it),
        GUARD_TEST(node_that_is_out_asks_for_no_receipts),
        GUARD_TEST(answer_does_not_run_far_ahead_of_a_lost_part),
        GUARD_TEST(only_pulls_and_acks_leave_before_the_save),
        GUARD_TEST(path_is_narrow_after_nine_large_losses_in_a_row),
        GUARD_TEST(piece_must_fit_its_message),
        GUARD_TEST(message_in_pieces_is_checked_like_a_whole_one),
        GUARD_TEST(parts_of_other_answers_do_not_count),
        GUARD_TEST(answer_goes_on_only_behind_parts_that_were_taken),
        GUARD_TEST(peer_cannot_keep_a_pull_open_with_parts_that_prove_nothing),
        GUARD_TEST(only_new_data_prolongs_a_pull),
        GUARD_TEST(one_pull_brings_a_bounded_range_of_records),
        GUARD_TEST(messages_that_take_long_share_one_limit),
        GUARD_TEST(member_that_has_left_gets_nothing_new),
        GUARD_TEST(one_pull_brings_all_windows_and_each_event_once),
        GUARD_TEST(answer_that_goes_at_once_is_one_window_at_most),
        GUARD_TEST(pulls_wait_for_their_limits),
        GUARD_TEST(later_windows_wait_for_the_same_limits),
        GUARD_TEST(only_an_evicted_key_gets_a_few_authors_without_a_seal),
        GUARD_TEST(node_has_caught_up_only_with_all_that_was_listed_after_the_mark),
        GUARD_TEST(exchange_shows_who_lacks_what),
        GUARD_TEST(lists_of_a_goal_must_leave_no_hole),
        GUARD_TEST(goal_is_reached_over_several_lists),
        GUARD_TEST(broken_list_reaches_no_goal),
        GUARD_TEST(node_that_lacks_most_records_asks_for_a_range_if_there_is_room),
        GUARD_TEST(answer_to_an_exchange_counts_once),
        GUARD_TEST(claim_without_a_hash_counts_only_without_room),
        GUARD_TEST(neighbour_reports_only_what_it_knows),
        GUARD_TEST(report_after_a_cut_claims_nothing_cut_off),
        GUARD_TEST(receipt_clears_a_peer_that_seemed_too_old),
        GUARD_TEST(empty_pull_at_a_gap_hurries_no_exchange),
        GUARD_TEST(member_is_asked_about_a_little_past_its_limit),
        GUARD_TEST(node_that_loses_a_neighbour_asks_about_the_absent),
        GUARD_TEST(own_full_disk_blames_no_peer),
        GUARD_TEST(lost_secret_is_asked_for_less_and_less),
        GUARD_TEST(word_that_is_passed_on_stays_as_old_as_it_is),
        GUARD_TEST(each_report_is_of_the_member_that_was_asked_about),
        GUARD_TEST(members_that_have_left_crowd_nobody_out_of_reports),
        GUARD_TEST(search_for_records_takes_only_sound_ranges),
        GUARD_TEST(only_a_fresh_answer_vouches),
        GUARD_TEST(question_names_a_bounded_number_of_authors),
        GUARD_TEST(first_word_of_a_member_that_was_just_heard_counts_briefly),
        GUARD_TEST(report_counts_only_as_the_answer_to_our_question),
        GUARD_TEST(word_of_a_neighbour_ends),
        GUARD_TEST(only_newer_word_changes_the_informant),
        GUARD_TEST(reported_lack_cannot_raise_a_clock_past_ours),
        GUARD_TEST(survey_needs_a_new_answer_of_each_neighbour),
        GUARD_TEST(guest_is_asked_about_well_before_it_expires),
        GUARD_TEST(question_for_reports_is_checked),
        GUARD_TEST(bits_past_the_end_of_a_question_are_not_read),
        GUARD_TEST(first_report_keeps_what_we_know_only_of_the_same_boot),
        GUARD_TEST(member_that_misses_exchanges_is_not_reported_as_just_heard),
        GUARD_TEST(question_is_passed_on_with_fewer_hops_and_never_back),
        GUARD_TEST(address_is_tried_only_if_it_can_help),
        GUARD_TEST(peer_can_make_us_try_only_so_many_addresses),
        GUARD_TEST(naming_an_address_again_brings_it_no_more_hellos),
        GUARD_TEST(hellos_try_the_secret_before_the_oldest),
        GUARD_TEST(new_member_is_sought_until_an_address_is_told),
        GUARD_TEST(full_table_of_addresses_does_not_stop_the_node),
        GUARD_TEST(addresses_of_many_members_fit_a_datagram),
        GUARD_TEST(hearsay_is_not_passed_on),
        GUARD_TEST(own_event_wakes_only_addresses_that_were_proven_or_configured),
        GUARD_TEST(own_event_wakes_three_addresses_at_most),
        GUARD_TEST(only_the_address_of_an_expired_guest_is_forgotten),
        GUARD_TEST(neighbour_with_old_news_is_asked_too),
        GUARD_TEST(fork_is_no_empty_promise),
        GUARD_TEST(only_reached_members_outvote_a_fork),
        GUARD_TEST(question_for_a_branch_goes_only_forward),
        GUARD_TEST(bursts_leave_half_of_the_rate),
        GUARD_TEST(first_node_stops_serving_at_an_answer_with_more),
        GUARD_TEST(limited_member_cannot_feign_a_nat),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
