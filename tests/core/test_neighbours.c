/* What nodes tell each other of whom they hear. Each case tests one rule, in a halted world
 * (halted.h). */
#include "gossip/members/presence.h"
#include "gossip/state/pace.h"
#include "gossip/sync/contact/suspicion.h"
#include "gossip/sync/exchange.h"
#include "gossip/sync/send/neighbours.h"
#include "gossip/sync/send/relay.h"
#include "tests/core/halted.h"

static void note_list(uint64_t counter, size_t missed)
{
    struct wire_spread spread = {.misses = {n3->identity->node, missed * GOSSIP_ID_SIZE}};

    n1->step.box_counter = counter;
    OK(neighbours_note(n1, peer_of(n1, n2)->number, &spread));
}

GUARD(list_counts_only_from_a_later_box)
{
    halt(3);
    note_list(1001, 1);
    note_list(1000, 0);
    assert_false(presence_peer_hears(&peer_of(n1, n2)->spread, n3->identity->node));
    note_list(1002, 0);
    assert_true(presence_peer_hears(&peer_of(n1, n2)->spread, n3->identity->node));
}

GUARD(only_a_peer_that_hears_a_missed_node_gets_the_list)
{
    for (int misses_too = 0; is_case(misses_too, 2); misses_too++) {
        halt(3);
        note_list(1000, (size_t)misses_too);
        peer_of(n1, n2)->spread.told = 0;
        peer_of(n1, n3)->state = GOSSIP_PEER_SILENT;
        node_hearing_changed(n1);
        pass(n1, 2 * STORY_SECOND_MS);
        OK(neighbours_time(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_SPREAD), !misses_too);
    }
}

GUARD(member_that_is_back_is_struck_from_the_lists)
{
    enum { STRUCK, VOUCHED_FOR, NOT_RESTARTED, AMONG_FEW, CASES };

    for (int kind = 0; is_case(kind, CASES); kind++) {
        size_t count;

        halt(3);
        note_list(1000, 1);
        peer_of(n1, n3)->state = GOSSIP_PEER_SILENT;
        peer_of(n1, n3)->presence.vouched_ms = kind == VOUCHED_FOR ? n1->now_ms : 0;
        count = n1->peers.current_count;
        n1->peers.current_count = PUSHED_TO_ALL + (kind != AMONG_FEW);
        neighbours_note_alive(n1, peer_of(n1, n3), kind != NOT_RESTARTED);
        n1->peers.current_count = count;
        assert_int_equal(presence_peer_hears(&peer_of(n1, n2)->spread, n3->identity->node),
                         kind == STRUCK);
    }
}

GUARD(quiet_node_that_a_peer_misses_is_asked_at_once)
{
    halt(3);
    pass(n1, STORY_MINUTE_MS);
    peer_of(n1, n3)->check_ms = 0;
    note_list(1000, 1);
    assert_int_equal(peer_of(n1, n3)->check_ms, n1->now_ms);
}

/* n1 leaves its path to n3 to n4. */
static void close_path_to_n3(void)
{
    n1->nat.gateway = peer_of(n1, n4)->number;
    n1->nat.has_gateway = peer_of(n1, n4)->in_step = true;
    peer_of(n1, n3)->nat.is_closed = true;
}

/* The gateway's own list may have been lost, and it repeats that only in an exchange. */
GUARD(gateway_is_asked_if_a_peer_misses_a_node_that_is_left_to_it)
{
    struct peer *gateway;

    halt(4);
    gateway = peer_of(n1, n4);
    pass(n1, STORY_MINUTE_MS);
    close_path_to_n3();
    peer_of(n1, n3)->check_ms = gateway->check_ms = 0;
    note_list(1000, 1);
    assert_int_equal(peer_of(n1, n3)->check_ms, 0);
    assert_int_equal(gateway->check_ms, n1->now_ms);
}

GUARD(peer_that_relies_on_our_reports_is_told_of_a_loss)
{
    enum { RELIES, HAS_NOT_ASKED, WAS_QUICKER, HAS_OLD_MISS, IS_LEAF, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *asker;

        halt(4);
        asker = peer_of(n1, n2);
        note_list(1000, 1);
        if (why == IS_LEAF)
            asker->spread = (struct spread_peer){.ids = asker->spread.ids, .hears_only = true};
        asker->spread.told = 0;
        asker->spread.relies_on_reports = false;
        peer_of(n1, n3)->presence.missed = why == WAS_QUICKER || why == HAS_OLD_MISS;
        if (why == HAS_OLD_MISS)
            close_path_to_n3();
        if (why != HAS_NOT_ASKED)
            neighbours_note_report(n1, asker, peer_of(n1, n3));
        peer_of(n1, n3)->state = GOSSIP_PEER_SILENT;
        node_hearing_changed(n1);
        pass(n1, 2 * STORY_SECOND_MS);
        OK(neighbours_time(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_SPREAD), why == RELIES || why == HAS_OLD_MISS);
    }
}

/* Else the node would try again for ever, and bring a round of reports forward each time. */
GUARD(list_waits_for_an_answer_only_if_one_can_come)
{
    for (int is_closed = 0; is_case(is_closed, 2); is_closed++) {
        struct peer *peer;

        halt(4);
        peer = peer_of(n1, n3);
        if (is_closed)
            close_path_to_n3();
        peer->presence.missed = 1;
        peer_of(n1, n2)->state = GOSSIP_PEER_SILENT;
        node_hearing_changed(n1);
        pass(n1, 2 * STORY_SECOND_MS);
        OK(neighbours_time(n1));
        assert_int_equal(neighbours_deadline(n1) == UINT64_MAX, is_closed);
        assert_int_equal(count_sent(n1, n3, MESSAGE_SPREAD), is_closed);
        lose_mail();
        peer->presence.missed = 0;
        OK(neighbours_tell_again(n1, peer->number));
        assert_int_equal(count_sent(n1, n3, MESSAGE_SPREAD), is_closed);
    }
}

/* With misses at two of three peers, a node takes itself for cut off, and warns nobody. */
GUARD(miss_on_a_closed_path_holds_back_no_warning)
{
    enum { OPEN, CLOSED, LAPSES, GATEWAY_IN_DOUBT, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        halt(4);
        if (why != OPEN)
            close_path_to_n3();
        if (why >= LAPSES) {
            peer_of(n1, n3)->nat.is_closed = false;
            n1->nat.lapses_end_ms = n1->now_ms + STORY_HOUR_MS;
        }
        if (why == GATEWAY_IN_DOUBT) /* As after a miss there. */
            peer_forget_comparison(peer_of(n1, n4));
        peer_of(n1, n2)->presence.missed = peer_of(n1, n3)->presence.missed = 1;
        suspicion_begin(n1, peer_of(n1, n2));
        pass(n1, STORY_SECOND_MS);
        OK(suspicion_time(n1));
        assert_int_equal(count_sent(n1, n4, MESSAGE_ADDRESSES), why == CLOSED || why == LAPSES);
    }
}

GUARD(peer_that_begins_an_exchange_gets_the_list_again)
{
    for (int is_far = 0; is_case(is_far, 2); is_far++) {
        halt(3);
        peer_of(n1, n2)->near_ms = is_far ? 100 : 1;
        peer_of(n1, n3)->state = GOSSIP_PEER_SILENT;
        node_hearing_changed(n1);
        pass(n1, 2 * STORY_SECOND_MS);
        OK(neighbours_time(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_SPREAD), 1);
        lose_mail();
        OK(exchange_begin(n2, peer_of(n2, n1)->number));
        assert_int_equal(carry(n2, n1, MESSAGE_DIGEST), GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(count_sent(n1, n2, MESSAGE_SPREAD), 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(list_counts_only_from_a_later_box),
        GUARD_TEST(only_a_peer_that_hears_a_missed_node_gets_the_list),
        GUARD_TEST(member_that_is_back_is_struck_from_the_lists),
        GUARD_TEST(quiet_node_that_a_peer_misses_is_asked_at_once),
        GUARD_TEST(gateway_is_asked_if_a_peer_misses_a_node_that_is_left_to_it),
        GUARD_TEST(peer_that_relies_on_our_reports_is_told_of_a_loss),
        GUARD_TEST(list_waits_for_an_answer_only_if_one_can_come),
        GUARD_TEST(miss_on_a_closed_path_holds_back_no_warning),
        GUARD_TEST(peer_that_begins_an_exchange_gets_the_list_again),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
