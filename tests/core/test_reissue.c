/*
 * A node loses no value when it writes events again after a fork. Each case tests one condition, in
 * a halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/clocks/hlc.h"
#include "gossip/floors/floor_store.h"
#include "gossip/floors/prune.h"
#include "gossip/history/branch.h"
#include "gossip/history/issued.h"
#include "gossip/library/reads/reader.h"
#include "gossip/publish/branch_fetch.h"
#include "gossip/publish/epoch.h"
#include "gossip/publish/lineage.h"
#include "gossip/publish/originals.h"
#include "gossip/publish/publish.h"
#include "gossip/publish/seen.h"
#include "gossip/publish/stored_branches.h"
#include "gossip/renewal.h"
#include "gossip/sync/contact/greet.h"
#include "gossip/values/siblings.h"
#include "tests/core/counted_reads.h"
#include "tests/core/halted.h"
#include "tests/core/halted_branches.h"

GUARD(events_of_all_branches_wait_in_the_order_of_their_stamps)
{
    struct chain chain;

    halt(3);
    OK(branch_chain(n1, n1->self, 1, &chain));
    put(n1, "a");
    prove_fork(n1, n1, 2);
    OK(stored_branches_search(n1));
    OK(branch_fetches_begin(n1));
    assert_true(reissue_receive(n1, 0, n1->self, 3));
    assert_false(reissue_receive(n1, 1, author_of(n1, n2)->stored.number, 3));
    fetch_put(&chain, 1);
    fetch_put(&chain, n1->hlc + 1);
    assert_int_equal(n1->reissue.waiting[0].hlc, 1);
    assert_int_equal(n1->reissue.waiting[1].hlc, n1->hlc);

    /* Each peer must learn of the cut itself before its branch is complete. */
    reissue_knows_all(n1, 1, &(struct digest_path){});
    assert_int_equal(n1->reissue.fetches[0].known, 0);
}

GUARD(own_value_behind_a_cut_that_came_with_a_floor_is_written_again)
{
    struct kept_event kept = {};
    struct floor_commit taken;
    struct place place;

    halt(2);
    put(n1, "a");
    prune_all_but(n1, 0);
    assert_int_equal(kept_next(kept_of(n1), nullptr, &kept), 1);
    kept.excerpt.seq = 4;
    place_make("a", kept.excerpt.author, kept.excerpt.seq, &place);
    floor_commit_begin(n1, kept_of(n1), &taken);
    assert_true(kept_add(&taken.changes, &place, &kept.excerpt) >= 0);
    taken.marks.taken = 1;
    OK(floor_commit_save(n1, &taken));
    floor_commit_clear(&taken);
    kept_event_clear(&kept);

    put(n1, nullptr);
    prove_fork(n1, n1, 3);
    OK(stored_branches_search(n1));
    assert_int_equal(n1->reissue.waiting_count, 2);
    assert_true(n1->reissue.has_forgotten_put);
}

/* What it had seen is gone with its context. The context at the floor is a later one. */
GUARD(copy_of_a_pruned_value_replaces_nothing_of_others)
{
    halt(2);
    put(n1, "a");
    put(n2, "a");
    carry(n2, n1, MESSAGE_PART);
    put(n1, nullptr);
    prune_all_but(n1, 0);
    prove_fork(n1, n1, 2);
    peer_of(n1, n2)->shown = SHOWN_ALL;
    OK(reissue_time(n1));
    assert_int_equal(n1->stats.reissued, 1);
    assert_int_equal(count_values(n1, "a"), 2);
}

/* Else a member could keep an event from being written again, by naming it in one of its own. */
GUARD(only_own_copies_that_count_stand_for_an_original)
{
    enum { OWN, OF_ANOTHER, BEHIND_A_CUT, CASES };

    for (int i = 0; is_case(i, 2 * CASES); i++) {
        static const uint8_t original[GOSSIP_HASH_SIZE] = {1};
        int why = i % CASES;
        struct gossip_node *writer;

        halt(2);
        writer = why == OF_ANOTHER ? n2 : n1;
        OK(publish_fields(
            writer, &(struct publication_fields){.supersedes = original, .payload = original}));
        commit(writer);
        carry(n2, n1, MESSAGE_PART);
        if (i >= CASES)
            prune_all_but(n1, 0);
        if (why == BEHIND_A_CUT)
            prove_fork(n1, n1, 2);
        OK(issued_find_own(n1));
        assert_int_equal(issued_has(&n1->reissue.issued, original), why == OWN);

        /* The copy of a copy names the first original. */
        OK(stored_branches_search(n1));
        assert_int_equal(n1->reissue.waiting_count, i == BEHIND_A_CUT);
        if (i == BEHIND_A_CUT)
            assert_memory_equal(n1->reissue.waiting[0].hash, original, GOSSIP_HASH_SIZE);
    }
}

GUARD(copy_waits_for_what_may_have_replaced_it)
{
    enum {
        FREE,
        FLOOR_WAITS_FOR_COPY,
        WRITTEN,
        PEER_HAS_MORE = WRITTEN,
        SILENT_PEER_MAY_RETURN,
        FLOOR_IS_COMING,
        FLOOR_IS_TURNING,
        DIVERGED_BEFORE_VALUES,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct chain chain = begin_fetch(2);

        fetch_put(&chain, n1->hlc);
        peer_of(n1, n2)->shown = why == PEER_HAS_MORE ? SHOWN_OWN : SHOWN_ALL;
        if (why == SILENT_PEER_MAY_RETURN) {
            add_member(n1, 1, 0);
            n1->peers.items[1]->shown = SHOWN_ALL;
        }
        if (why == FLOOR_WAITS_FOR_COPY || why == FLOOR_IS_TURNING)
            n1->floor.stage = FLOOR_TURNING;
        else if (why >= FLOOR_IS_COMING)
            n1->floor.stage = FLOOR_FILLING;
        n1->reissue.has_diverged = why == FLOOR_WAITS_FOR_COPY || why == DIVERGED_BEFORE_VALUES;
        OK(reissue_time(n1));
        assert_int_equal(n1->stats.reissued, why < WRITTEN);
        assert_int_equal(n1->reissue.has_forgotten_put, why >= WRITTEN);
    }
}

/* The store that was lost may have written copies, which only the silent member has. */
GUARD(restored_owner_waits_longer_for_silent_members)
{
    for (int was_set_back = 0; is_case(was_set_back, 2); was_set_back++) {
        struct chain chain = begin_fetch(2);

        fetch_put(&chain, n1->hlc);
        peer_of(n1, n2)->shown = SHOWN_ALL;
        add_member(n1, 1, 0);
        n1->lasting.start.was_set_back = true; /* Peers may have told that later. */
        n1->lasting.start.began_set_back = was_set_back;
        for (unsigned seconds = 0; seconds <= 6 * 60; seconds += 10) {
            OK(reissue_time(n1));
            if (seconds == 2 * 60)
                assert_int_equal(n1->stats.reissued, !was_set_back);
            pass(n1, 10 * STORY_SECOND_MS);
        }
        assert_int_equal(n1->stats.reissued, 1);
    }
}

GUARD(lists_show_what_a_peer_has_more)
{
    struct peer *peer;

    halt(2);
    peer = peer_of(n1, n2);
    put(n2, nullptr);
    assert_int_equal(peer->shown, SHOWN_ALL);
    issued_look_again(n1);
    assert_int_equal(peer->shown, SHOWN_NOTHING);
    exchange(n1, n2);
    assert_int_equal(peer->shown, SHOWN_OWN);
    carry(n2, n1, MESSAGE_PART);
    put(n1, nullptr);
    exchange(n1, n2);
    assert_int_equal(peer->shown, SHOWN_ALL);

    /* An author that is not known here may be one of ours. */
    issued_look_again(n1);
    n2->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
    put(n2, nullptr);
    exchange(n1, n2);
    assert_int_equal(peer->shown, SHOWN_NOTHING);
    peer->shown = SHOWN_ALL;
    OK(greet_proven(n1, peer->number, &peer->address, peer->boot_id + 1, 0));
    assert_int_equal(peer->shown, SHOWN_NOTHING);
}

/* n2 has replaced event 2 of some branch. That was the forgotten put only if the stored branch,
 * which is the other one, cannot be meant. */
GUARD(forgotten_put_stays_in_doubt)
{
    enum {
        OTHER_IS_SHORTER,
        OTHER_IS_LATER,
        REPLACED,
        OTHER_MAY_BE_MEANT = REPLACED,
        NO_OTHER_IS_KNOWN,
        OTHER_IS_OF_ANOTHER_AUTHOR,
        WRITE_IS_OURS,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct known_branch *other;
        struct beside beside;
        struct chain chain;
        uint32_t forked;

        halt(2);
        forked = n1->self;
        OK(branch_chain(n1, n1->self, 1, &chain));
        put(n1, "b");
        carry(n1, n2, MESSAGE_PART);
        pass(n2, 10);
        put(n2, "a");
        carry(n2, n1, MESSAGE_PART);
        prove_fork(n1, n1, 2);
        OK(stored_branches_search(n1));
        assert_false(n1->reissue.has_forgotten_put);
        originals_forget(n1);
        OK(branch_fetches_begin(n1));
        assert_true(reissue_receive(n1, 0, n1->self, 2));
        fetch_put(&chain, 1);
        assert_int_equal(n1->reissue.branch_count, 2);
        other = &n1->reissue.branches[0];
        other->last -=
            why == OTHER_IS_SHORTER || why == WRITE_IS_OURS || why == OTHER_IS_OF_ANOTHER_AUTHOR;
        other->author += why == OTHER_IS_OF_ANOTHER_AUTHOR;
        if (why == OTHER_IS_LATER)
            other->first_hlc = n2->hlc;
        if (why == NO_OTHER_IS_KNOWN)
            *other = n1->reissue.branches[1];
        if (why == WRITE_IS_OURS)
            n1->self = author_of(n1, n2)->stored.number;
        assert_int_equal(keyed_original_judge(n1, n1->reissue.waiting[0].keyed, &beside),
                         why < REPLACED ? GOSSIP_REISSUED_REPLACED : GOSSIP_REISSUED_WHOLE);
        n1->self = forked;

        /* The copy of a replaced put has no key. */
        peer_of(n1, n2)->shown = SHOWN_ALL;
        n1->reissue.is_due = n1->reissue.seeks = false;
        OK(reissue_time(n1));
        if (why != WRITE_IS_OURS)
            assert_int_equal(count_values(n1, "a"), why < REPLACED ? 1 : 2);
    }
}

GUARD(stored_put_is_replaced_only_by_an_own_write)
{
    for (int is_own = 0; is_case(is_own, 2); is_own++) {
        struct beside beside;
        uint32_t forked;
        uint32_t self;

        halt(2);
        forked = n1->self;
        put(n1, "a");
        carry(n1, n2, MESSAGE_PART);
        if (is_own) {
            begin_doubt();
            put(n1, "a");
        } else {
            put(n2, "a");
            carry(n2, n1, MESSAGE_PART);
        }
        self = n1->self;
        n1->self = forked;
        prove_fork(n1, n1, 2);
        n1->self = self;
        OK(stored_branches_search(n1));

        /* Even if no other branch can be meant. */
        n1->reissue.branches[0].first_hash[0] ^= 1;
        n1->reissue.branches[0].last = 1;
        assert_int_equal(keyed_original_judge(n1, n1->reissue.waiting[0].keyed, &beside),
                         is_own ? GOSSIP_REISSUED_REPLACED : GOSSIP_REISSUED_WHOLE);
    }
}

GUARD(each_event_behind_an_own_cut_waits_once)
{
    halt(2);
    put(n2, "x");
    put(n2, "y");
    carry(n2, n1, MESSAGE_PART);
    put(n1, "a");
    OK(try_publish(n1, &(struct publish_terms){.key = "b", .ttl_ms = 5}, 1));
    erase(n1, "c");
    put(n1, nullptr);
    put(n2, "d");
    carry(n2, n1, MESSAGE_PART);
    prune_all_but(n1, 3);
    prove_fork(n1, n2, 2);
    prove_fork(n1, n1, 3);
    for (size_t i = 0; i < 2; i++) {
        OK(stored_branches_search(n1));
        assert_int_equal(n1->reissue.waiting_count, 3);
    }
    assert_int_equal(n1->reissue.waiting[0].ttl_ms, 5);
    assert_true(n1->reissue.waiting[1].is_delete);
    assert_true(n1->reissue.waiting_bytes > 0);

    /* A branch that begins below the floor cannot be verified. */
    OK(branch_fetches_begin(n1));
    assert_int_equal(n1->reissue.fetching, 0);

    /* Once one event has found no room, no later one overtakes it. */
    originals_forget(n1);
    n1->reissue.is_full = true;
    OK(stored_branches_search(n1));
    assert_int_equal(n1->reissue.waiting_count, 0);
    originals_forget(n1);
    n1->reissue.waiting_bytes = REISSUE_BYTES_MAX - 1;
    OK(stored_branches_search(n1));
    assert_int_equal(n1->reissue.waiting_count, 0);
    assert_true(n1->reissue.is_full);
    originals_forget(n1);

    OK(stored_branches_search(n1));
    peer_of(n1, n2)->shown = SHOWN_OWN;
    OK(reissue_time(n1));
    assert_int_equal(n1->stats.reissued, 3);
    assert_true(n1->deliveries.last_ttl > n1->delivery - 3);
    assert_int_equal(n1->reissue.waiting_bytes, 0);
    OK(issued_find_own(n1));
    OK(stored_branches_search(n1));
    assert_int_equal(n1->reissue.waiting_count, 0);

    /* A copy in a branch that is given up is no copy any more. */
    author_of(n1, n1)->diverged = author_have(author_of(n1, n1));
    OK(issued_find_own(n1));
    assert_int_equal(n1->reissue.issued.count, 2);
}

GUARD(copy_waits_while_earlier_ones_have_no_room)
{
    enum { HAS_ROOM, AT_LIMIT, LACKS_FLOOR, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct chain chain = begin_fetch(2);

        fetch_put(&chain, n1->hlc);
        n1->space.is_at_limit = why == AT_LIMIT;
        n1->space.lacks_floor = why == LACKS_FLOOR;
        OK(reissue_time(n1));
        pass(n1, STORY_MINUTE_MS);
        OK(reissue_time(n1));
        assert_int_equal(n1->stats.reissued, why == HAS_ROOM);
        assert_true(reissue_deadline(n1) > n1->now_ms);
    }
}

/* Its new epoch ends the evidence. But the old key's eviction would take back what it has yet to
 * fetch. */
GUARD(set_back_node_keeps_its_key_until_it_has_caught_up)
{
    enum { IN_STEP, SETTLED, WAS_OFFLINE, ONLY_OBSERVERS, NOT_SET_BACK, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct gossip_identity *identity;

        halt(2);
        n1 = reload(n1);
        n1->amnesia.start = START_OVER;
        n1->readiness.is_offline = why == WAS_OFFLINE;
        n1->readiness.supply = why == WAS_OFFLINE ? SUPPLY_SETTLED : SUPPLY_LACKING;
        peer_of(n1, n2)->absence.was_in_step = false;
        if (why != NOT_SET_BACK)
            OK(epoch_note_evidence(n1, GOSSIP_EVIDENCE_BOOT));
        put(n1, nullptr);
        author_note_confirmed(author_of(n1, n1), author_of(n1, n1)->stored.have);
        commit(n1);
        if (why != NOT_SET_BACK)
            assert_int_equal(gossip_renew_identity(world_gossip(halted_world, 0),
                                                   halted_world->cluster, &identity),
                             GOSSIP_ERR_SET_BACK);
        peer_of(n1, n2)->absence.was_in_step = why == IN_STEP;
        n1->readiness.is_offline = false;
        if (why == ONLY_OBSERVERS)
            peer_of(n1, n2)->stage = FILL_NEVER;
        if (why == SETTLED)
            n1->readiness.supply = SUPPLY_SETTLED;
        commit(n1);
        assert_int_equal(n1->amnesia.alone_seq, 0);
    }
}

GUARD(held_events_go_when_their_source_is_absent)
{
    halt(3);
    put(n3, nullptr);
    carry(n3, n2, ANY_KIND);
    commit(n2);
    lose_mail();
    put(n2, nullptr);
    carry(n2, n1, ANY_KIND);
    for (int second = 0; second < 120; second++) {
        if (second == 60) {
            assert_int_equal(n1->held.count, 1);
            peer_note_lost(peer_of(n1, n2), GOSSIP_PEER_SILENT);
            peer_of(n1, n2)->absence.before_ms = n1->options.absent_ms;
        }
        n1->stats.delivered++; /* Others go on writing. */
        commit(n1);
        lose_mail();
        pass(n1, STORY_SECOND_MS);
    }
    assert_int_equal(n1->held.count, 0);
}

static struct event_notes notes_of_copy(const uint8_t *origin)
{
    static const uint8_t original[GOSSIP_HASH_SIZE] = {1};
    struct event_notes notes;

    OK(publish_fields(
        n1, &(struct publication_fields){
                .supersedes = original, .origin = origin, .payload = original, .payload_size = 1}));
    commit(n1);
    OK(event_notes_read(world_gossip(halted_world, 0),
                        (struct gossip_dot){n1->self, author_of(n1, n1)->stored.have}, &notes));
    return notes;
}

GUARD(copy_takes_the_id_only_of_a_former_key)
{
    enum { FORMER, STILL_IN, OTHER_NAME, UNKNOWN, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct certificate certificate;
        struct signer signer;
        const uint8_t *key;

        halt(1);
        signer = by_cluster();
        key = make_identity(halted_world->cluster, 1, 0)->key;
        certificate_make(n1->crypto, &signer, key,
                         why == OTHER_NAME ? "other" : n1->identity->certificate.name, 0,
                         &certificate);
        if (why != UNKNOWN)
            assert_int_equal(give_certificate(n1, &certificate), GOSSIP_DATAGRAM_ACCEPTED);
        if (why != STILL_IN)
            assert_int_equal(give_removal(n1, signer, key), GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(strcmp(notes_of_copy(nullptr).id, notes_of_copy(key).id) != 0,
                         why == FORMER);
    }
}

/* Runs n1 until the repair rests. n2 has no branch. Returns the most events that one turn read. */
static uint64_t mend(uint32_t author)
{
    uint64_t most = 0;

    for (unsigned turns = 0; !reissue_rests(&n1->reissue); turns++) {
        uint64_t before = events_shown;

        assert_in_range(turns, 0, 1000);
        reissue_receive(n1, 0, author, 0);
        peer_of(n1, n2)->shown = SHOWN_ALL;
        commit(n1);
        lose_mail();
        most = events_shown - before > most ? events_shown - before : most;
    }
    return most;
}

GUARD(long_branch_is_mended_in_short_turns_at_linear_cost)
{
    constexpr int COUNT = 5 * REISSUES_MAX;
    struct gossip_pruned pruned = {};
    struct siblings siblings = {};
    uint32_t author;

    halt(2);
    author = n1->self;
    put_many(n1, "k", COUNT - 100, COUNT, 1);
    prove_fork(n1, n1, 2);
    count_reads(n1);
    assert_in_range(mend(author), 1, 4500);
    assert_in_range(events_shown, COUNT, 4 * COUNT);
    assert_int_equal(n1->stats.reissued, COUNT);
    /* The last copies replace the first ones, as their originals did. */
    OK(siblings_find(n1, "k7", &n1->have, &siblings));
    assert_int_equal(siblings.count, 1);
    assert_true(siblings.events[0].dot.seq > COUNT - 100);
    siblings_clear(&siblings);

    /* A start searches again. Pruning would move copies past that search, so it waits. */
    issued_look_again(n1);
    commit(n1);
    OK(prune_slice(n1, &(struct gossip_retention){}, 0, n1->wall_ms, &pruned));
    assert_int_equal(pruned.kept, GOSSIP_KEPT_BUSY);
    assert_in_range(mend(author), 1, 4500);
    assert_int_equal(n1->stats.reissued, COUNT);
}

GUARD(lower_cut_during_a_search_loses_and_doubles_nothing)
{
    constexpr int COUNT = REISSUES_MAX + 500;

    /* In the middle of the first search, and behind its bookmark. */
    for (int is_late = 0; is_case(is_late, 2); is_late++) {
        uint32_t author;

        halt(2);
        author = n1->self;
        put_many(n1, "k", COUNT, COUNT, 1);
        prove_fork(n1, n1, 100);
        OK(issued_find_own(n1));
        while (stored_branches_search(n1) == 1 && is_late)
            continue;
        assert_int_equal(stored_branches_have_rest(&n1->reissue), is_late);
        prove_fork(n1, n1, 2);
        mend(author);
        assert_int_equal(n1->stats.reissued, COUNT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(events_of_all_branches_wait_in_the_order_of_their_stamps),
        GUARD_TEST(own_value_behind_a_cut_that_came_with_a_floor_is_written_again),
        GUARD_TEST(copy_of_a_pruned_value_replaces_nothing_of_others),
        GUARD_TEST(only_own_copies_that_count_stand_for_an_original),
        GUARD_TEST(copy_waits_for_what_may_have_replaced_it),
        GUARD_TEST(restored_owner_waits_longer_for_silent_members),
        GUARD_TEST(lists_show_what_a_peer_has_more),
        GUARD_TEST(forgotten_put_stays_in_doubt),
        GUARD_TEST(stored_put_is_replaced_only_by_an_own_write),
        GUARD_TEST(each_event_behind_an_own_cut_waits_once),
        GUARD_TEST(copy_waits_while_earlier_ones_have_no_room),
        GUARD_TEST(set_back_node_keeps_its_key_until_it_has_caught_up),
        GUARD_TEST(held_events_go_when_their_source_is_absent),
        GUARD_TEST(copy_takes_the_id_only_of_a_former_key),
        GUARD_TEST(long_branch_is_mended_in_short_turns_at_linear_cost),
        GUARD_TEST(lower_cut_during_a_search_loses_and_doubles_nothing),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
