/*
 * A node uses no dot twice after a start or a reboot. Each case tests one condition, in a halted
 * world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/clocks/hlc.h"
#include "gossip/library/reads/reader.h"
#include "gossip/members/cuts.h"
#include "gossip/publish/epoch.h"
#include "gossip/renewal.h"
#include "gossip/state/rtt.h"
#include "tests/core/halted.h"
#include "tests/core/halted_branches.h"

static void vouch(struct gossip_node *other)
{
    exchange(n1, other);
    carry(n1, other, MESSAGE_HASHES_ASK);
    carry(other, n1, MESSAGE_HASHES);
}

GUARD(all_members_must_vouch)
{
    enum {
        ALL_VOUCH,
        ONE_HAS_LEFT,
        ONE_IS_EVICTED,
        SURE_CASES,
        KNOWS_MORE_MEMBERS = SURE_CASES,
        RECORDS_ARE_OLD_WORD,
        NEW_MEMBER_HERE,
        DOES_NOT_ANSWER,
        LEFT_BUT_ALIVE,
        ROUND_IS_OVER,
        HAS_EVIDENCE,
        DISK_IS_FULL,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        halt(3);
        begin_doubt();
        exchange(n1, n3);
        peer_of(n1, n3)->has_left = why == ONE_HAS_LEFT || why == LEFT_BUT_ALIVE;
        if (why == ONE_HAS_LEFT)
            peer_of(n1, n3)->state = GOSSIP_PEER_SILENT;
        if (why == ONE_IS_EVICTED) {
            give_removal(n1, by_cluster(), n3->identity->key);
            give_removal(n2, by_cluster(), n3->identity->key);
        }
        if (why == KNOWS_MORE_MEMBERS)
            add_member(n3, 1, 0);
        OK(reboot_time(n1));
        assert_true(epoch_is_due(n1));
        vouch(n2);
        if (why == RECORDS_ARE_OLD_WORD) {
            carry(n1, n3, MESSAGE_HASHES_ASK);
            carry(n3, n1, MESSAGE_HASHES);
        } else if (why == DOES_NOT_ANSWER || why == LEFT_BUT_ALIVE) {
            exchange(n1, n3);
        } else if (why != ONE_HAS_LEFT && why != ONE_IS_EVICTED) {
            vouch(n3);
        }
        if (why == NEW_MEMBER_HERE)
            add_member(n1, 1, 0);
        if (why == ROUND_IS_OVER)
            n1->now_ms = n1->amnesia.reboot.end_ms;
        n1->amnesia.evidence = why == HAS_EVIDENCE ? GOSSIP_EVIDENCE_SIDE : 0;
        n1->space.is_read_only = why == DISK_IS_FULL;
        OK(reboot_time(n1));
        assert_int_equal(n1->amnesia.reboot.may_lack_events, why >= SURE_CASES);
        assert_int_equal(epoch_is_due(n1), why >= SURE_CASES);
        if (why == NEW_MEMBER_HERE) {
            assert_int_equal(n1->amnesia.reboot.end_ms, 0);
            assert_int_equal(n1->amnesia.reboot.due_ms, n1->now_ms);
        }
    }
}

GUARD(round_begins_when_all_can_answer)
{
    enum { ALL_CAN, ONE_IS_SILENT, ONE_HAS_NOT_MET_US, NOBODY_IS_LEFT, PAUSING, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        halt(3);
        begin_doubt();
        if (why == ONE_IS_SILENT)
            peer_of(n1, n3)->state = GOSSIP_PEER_SILENT;
        if (why == ONE_HAS_NOT_MET_US)
            peer_of(n1, n3)->answers = 0;
        for (size_t i = 0; i < 2 && why == NOBODY_IS_LEFT; i++) {
            n1->peers.items[i]->state = GOSSIP_PEER_SILENT;
            n1->peers.items[i]->has_left = true;
        }
        n1->amnesia.reboot.due_ms = n1->now_ms + (why == PAUSING);
        OK(reboot_time(n1));
        assert_int_equal(count_sent(n1, nullptr, MESSAGE_HASHES_ASK), why == ALL_CAN ? 2 : 0);
        assert_int_equal(n1->amnesia.reboot.end_ms != 0, why == ALL_CAN);
        assert_true(n1->amnesia.reboot.may_lack_events);
    }
}

/* Events may move from a member that has not answered yet to one that has. */
GUARD(answers_of_an_earlier_round_do_not_count)
{
    uint64_t round_ms;

    halt(3);
    begin_doubt();
    OK(reboot_time(n1));
    round_ms = n1->amnesia.reboot.end_ms - n1->now_ms;
    assert_in_range(round_ms, 2 * peer_patience(peer_of(n1, n2)),
                    5 * peer_patience(peer_of(n1, n2)));
    vouch(n2);
    lose_mail();

    /* Within the round, a question without an answer is repeated. */
    peer_of(n1, n3)->exchange = EXCHANGE_NONE;
    assert_true(reboot_deadline(n1) < n1->amnesia.reboot.end_ms);
    n1->now_ms = reboot_deadline(n1);
    OK(reboot_time(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_HASHES_ASK), 0);
    assert_int_equal(count_sent(n1, n3, MESSAGE_HASHES_ASK), 1);
    assert_true(peer_wants_exchange(peer_of(n1, n3)));
    lose_mail();

    n1->now_ms = n1->amnesia.reboot.end_ms;
    OK(reboot_time(n1));
    assert_int_equal(reboot_deadline(n1), n1->now_ms + n1->options.period_ms);
    pass(n1, n1->options.period_ms);
    OK(reboot_time(n1));
    vouch(n3);
    exchange(n1, n2);
    OK(reboot_time(n1));
    assert_true(n1->amnesia.reboot.may_lack_events);
    vouch(n2);
    OK(reboot_time(n1));
    assert_false(n1->amnesia.reboot.may_lack_events);
}

GUARD(only_a_fresh_answer_without_more_events_vouches)
{
    enum { SOUND, HAS_MORE, HOLDS_MORE_BACK, OLD_BOX, OTHER_AUTHOR, UNASKED, IS_SURE, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        uint8_t entries[2 * WIRE_HASHES_ENTRY_SIZE] = {};
        struct wire_hashes hashes = {.have = 1 + (why == HAS_MORE),
                                     .entries = {entries, WIRE_HASHES_ENTRY_SIZE}};
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        begin_doubt();
        if (why != UNASKED)
            OK(reboot_time(n1));
        n1->amnesia.reboot.may_lack_events = why != IS_SURE;
        n1->step.box_counter = peer_last_box(peer) + (why != OLD_BOX);
        hashes.author = author_of(n1, why == OTHER_AUTHOR ? n2 : n1)->stored.id;
        put_fixed(entries, 1, 8);
        put_fixed(entries + WIRE_HASHES_ENTRY_SIZE, 2, 8);
        if (why == HOLDS_MORE_BACK)
            hashes.entries.size = sizeof(entries);
        assert_int_equal(reboot_receive(n1, peer->number, &hashes), why < OLD_BOX);
        assert_int_equal(peer->vouch == VOUCH_GIVEN, why == SOUND);
    }
}

GUARD(author_learns_of_its_events_that_are_held_back)
{
    struct wire_hashes_ask ask;
    struct wire_hashes hashes;
    struct reader message;
    uint8_t question[GOSSIP_PLAIN_MAX];
    size_t size;

    halt(3);
    OK(epoch_ask(n1, peer_of(n1, n2)->number));
    message = last_sent(n1, n2, MESSAGE_HASHES_ASK);
    size = message.size;
    memcpy(question, message.data, size);
    assert_true(wire_decode_hashes_ask(&n1->arena, question, size, &ask));
    assert_int_equal(ask.seqs.size, 16);
    assert_int_equal(get_fixed(ask.seqs.data, 8), 1);
    assert_int_equal(get_fixed(ask.seqs.data + 8, 8), 2);
    put(n3, nullptr);
    carry(n3, n1, MESSAGE_PART);
    put(n1, nullptr);
    carry(n1, n2, MESSAGE_PART);
    assert_int_equal(n2->held.count, 1);

    for (size_t i = 0; i < 2; i++) {
        struct gossip_node *asker = i == 0 ? n3 : n1;

        tell(asker, n2, MESSAGE_HASHES_ASK, question, size);
        message = last_sent(n2, asker, MESSAGE_HASHES);
        assert_true(wire_decode_hashes(&n1->arena, message.data, message.size, &hashes));
        assert_int_equal(hashes.have, 1);
        assert_int_equal(hashes.entries.size, (1 + i) * WIRE_HASHES_ENTRY_SIZE);
    }
}

GUARD(node_without_events_asks_for_its_first)
{
    struct wire_hashes_ask ask;
    struct reader message;

    halt_with(&(struct world_options){.nodes = 2});
    OK(epoch_ask(n1, 0));
    message = last_sent(n1, n2, MESSAGE_HASHES_ASK);
    assert_true(wire_decode_hashes_ask(&n1->arena, message.data, message.size, &ask));
    assert_int_equal(ask.seqs.size, 8);
    assert_int_equal(get_fixed(ask.seqs.data, 8), 1);
}

GUARD(later_boot_in_a_vouching_answer_is_evidence)
{
    for (int is_full = 0; is_case(is_full, 3); is_full++) {
        halt(2);
        begin_doubt();
        peer_of(n2, n1)->rings->greeting.boot_id++;
        n1->amnesia.known_boot = 0;
        n1->amnesia.is_minted = false;
        n1->amnesia.asked_count = 0;
        OK(reboot_time(n1));
        n1->space.is_read_only = is_full > 0;
        n1->space.has_reserve = is_full == 1;
        vouch(n2);
        assert_int_equal(n1->amnesia.evidence, is_full == 2 ? 0 : GOSSIP_EVIDENCE_BOOT);
    }
}

struct fixed_twin {
    struct twin base;
    bool is_there;
    struct twin_range range;
};

static bool read_fixed_twin(struct twin *base, const struct gossip_author_record *,
                            struct twin_range *ret_range)
{
    *ret_range = ((struct fixed_twin *)base)->range;
    return ((struct fixed_twin *)base)->is_there;
}

/* The store has one own event. */
GUARD(start_doubts_a_store_that_no_twin_fits)
{
    static const struct twin_ops ops = {.read = read_fixed_twin};
    static const struct {
        unsigned is_there;
        unsigned evidence;
        struct twin_range range;
        uint64_t flags;
        bool is_new;
        bool doubts;
    } cases[] = {
        {true, .range = {1, 1}},
        {true, .range = {0, 1}}, /* It was killed after a save, */
        {true, .range = {1, 2}}, /* or before one. */
        {false, .doubts = true},
        {true, .range = {0, 0}, .doubts = true},
        {true, .range = {2, 2}, .doubts = true, .evidence = GOSSIP_EVIDENCE_SIDE},
        {true, .range = {1, 1}, GOSSIP_RESTORABLE_START, .doubts = true},
        {true, .range = {2, 2}, GOSSIP_NEVER_RESTORED},
        {false, .flags = GOSSIP_NEVER_RESTORED},
        {false, .is_new = true},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(*cases)); i++) {
        struct fixed_twin twin = {{&ops}, cases[i].is_there, cases[i].range};

        halt(2);
        n1->options.flags = cases[i].flags;
        assert_int_equal(
            reboot_start(n1, &(struct gossip_node_config){.twin = &twin.base}, cases[i].is_new),
            cases[i].evidence);
        assert_int_equal(epoch_is_due(n1), cases[i].doubts);
    }
}

GUARD(one_new_epoch_ends_the_doubt)
{
    uint32_t before;

    halt(2);
    begin_doubt();
    before = n1->self;
    OK(try_publish(n1, nullptr, 1));
    assert_int_not_equal(n1->self, before);
    assert_false(epoch_is_due(n1));
}

GUARD(wait_at_the_start)
{
    enum { HEARD, DOUBT_HAS_WAITED, HAS_RESERVE, ENDS, IN_DOUBT = ENDS, DISK_IS_FULL, CASES };
    enum { HEARS_ALL, ONE_IS_SILENT, HAS_EVIDENCE, IS_CUT, OUTLOOKS };

    for (int i = 0; is_case(i, OUTLOOKS * CASES); i++) {
        int why = i % CASES;
        int outlook = i / CASES;
        struct amnesia *amnesia;

        halt(3);
        amnesia = &n1->amnesia;
        amnesia->reboot.stored_peers = n1->peers.count;
        if (outlook == ONE_IS_SILENT)
            peer_of(n1, n3)->state = GOSSIP_PEER_SILENT;
        amnesia->evidence = outlook == HAS_EVIDENCE ? GOSSIP_EVIDENCE_SIDE : 0;
        author_of(n1, n1)->stored.cut = outlook == IS_CUT ? 2 : 0;
        amnesia->start = START_HEARD;
        amnesia->heard_ms = n1->now_ms;
        amnesia->end_ms = n1->now_ms + GOSSIP_ALONE_AFTER_MS;
        amnesia->asked_count = 1;
        amnesia->asked[0].has_answered = true;
        amnesia->reboot.may_lack_events = why == IN_DOUBT || why == DOUBT_HAS_WAITED;
        pass(n1, node_periods(n1, outlook == HEARS_ALL ? 3 : 1) - (why != DOUBT_HAS_WAITED));
        n1->space.is_read_only = why == HAS_RESERVE || why == DISK_IS_FULL;
        n1->space.has_reserve = why == HAS_RESERVE;
        if (why == IN_DOUBT)
            assert_int_equal(amnesia_deadline(n1), n1->now_ms + 1);
        OK(amnesia_time(n1));
        assert_int_equal(gossip_node_may_publish(n1), why < ENDS);
    }
}

GUARD(node_that_waited_in_vain_asks_once_it_can_save)
{
    halt(2);
    n1->amnesia.start = START_ALONE;
    n1->amnesia.asked_count = 0;
    n1->space.is_read_only = true;
    OK(amnesia_time(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_HASHES_ASK), 0);
    n1->space.has_reserve = true;
    OK(amnesia_time(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_HASHES_ASK), 1);
}

/* Only such a node may take a floor from a member that it was not in step with. */
GUARD(node_was_away_after_half_the_limit)
{
    for (int is_long = 0; is_case(is_long, 2); is_long++) {
        struct gossip_node_config config = {
            .options.period_ms = 1000, .options.fanout = 1, .is_offline = true};
        struct gossip_node *node;

        halt(1);
        assert_true(n1->lasting.start.was_away);
        config.options.crypto = n1->crypto;
        config.options.identity = n1->identity;
        config.options.store = n1->options.store;
        config.wall_ms = hlc_ms(n1->hlc) + ABSENT_MS / 2 - !is_long;
        OK(gossip_node_create(&config, &node));
        assert_int_equal(node->lasting.start.was_away, is_long);
        gossip_node_destroy(node);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(all_members_must_vouch),
        GUARD_TEST(round_begins_when_all_can_answer),
        GUARD_TEST(answers_of_an_earlier_round_do_not_count),
        GUARD_TEST(only_a_fresh_answer_without_more_events_vouches),
        GUARD_TEST(author_learns_of_its_events_that_are_held_back),
        GUARD_TEST(node_without_events_asks_for_its_first),
        GUARD_TEST(later_boot_in_a_vouching_answer_is_evidence),
        GUARD_TEST(start_doubts_a_store_that_no_twin_fits),
        GUARD_TEST(one_new_epoch_ends_the_doubt),
        GUARD_TEST(wait_at_the_start),
        GUARD_TEST(node_that_waited_in_vain_asks_once_it_can_save),
        GUARD_TEST(node_was_away_after_half_the_limit),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
