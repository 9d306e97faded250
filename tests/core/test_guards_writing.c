/*
 * The guards around own events: a node uses no dot twice after a reboot, and loses no value when it
 * writes events again after a fork. Each case fails if one condition is missing.
 */
#include "tests/core/halted.h"

#include "cmd/sim/world/world_state.h"
#include "gossip/clocks/hlc.h"
#include "gossip/floors/diverged.h"
#include "gossip/floors/floor_store.h"
#include "gossip/history/branch.h"
#include "gossip/history/issued.h"
#include "gossip/library/reading.h"
#include "gossip/members/cuts.h"
#include "gossip/members/holdings.h"
#include "gossip/publish/branch_fetch.h"
#include "gossip/publish/epoch.h"
#include "gossip/publish/lineage.h"
#include "gossip/publish/originals.h"
#include "gossip/publish/publish.h"
#include "gossip/publish/seen.h"
#include "gossip/renewal.h"
#include "gossip/sync/greet.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

/* ---- After a reboot. ---- */

static void begin_doubt(void)
{
    n1->amnesia.reboot =
        (struct reboot){.may_lack_events = true, .present = {1}, .pause_ms = n1->options.period_ms};
}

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
        assert_int_equal(is_saving(n1, "machine"), why < SURE_CASES);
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
        assert_int_equal(count_sent(n1, NULL, MESSAGE_HASHES_ASK), why == ALL_CAN ? 2 : 0);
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
        uint8_t entries[2 * WIRE_HASHES_ENTRY_SIZE] = {0};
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
    put(n3, NULL);
    carry(n3, n1, MESSAGE_PART);
    put(n1, NULL);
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

GUARD(start_doubts_another_boot_of_the_machine)
{
    enum {
        REBOOTED,
        MANY_EPOCHS,
        DOUBTED,
        SAME_BOOT = DOUBTED,
        NOT_RESTORABLE,
        OFFLINE,
        NEW_STORE,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct gossip_node_config config = {
            .options = {.flags = why == NOT_RESTORABLE ? 0 : GOSSIP_RESTORABLE,
                        .machine_boot = {1}},
            .is_offline = why == OFFLINE};
        size_t epochs = why == MANY_EPOCHS ? 48 : 1;

        halt(2);
        n1->amnesia.reboot.noted[0] = why == SAME_BOOT;
        for (size_t i = 1; i < epochs; i++) {
            const uint8_t epoch[GOSSIP_EPOCH_SIZE] = {(uint8_t)i};
            uint32_t number;

            OK(cuts_add_author(n1, n1->identity->key, epoch, &number));
        }
        OK(reboot_start(n1, &config, why == NEW_STORE));
        assert_int_equal(epoch_is_due(n1), why < DOUBTED);
        assert_int_equal(is_saving(n1, "machine"), why == NEW_STORE);
    }
}

GUARD(only_a_whole_id_of_the_machine_is_loaded)
{
    static const uint8_t id[GOSSIP_BOOT_ID_SIZE] = {1};
    static const struct gossip_meta_record wrong[] = {
        {.name = "machine", .bytes = id, .size = sizeof(id) - 1},
        {.name = "machine", .number = 1},
        {.name = "other", .bytes = id, .size = sizeof(id)},
    };

    for (int i = 0; is_case(i, 3); i++) {
        halt(1);
        OK(n1->options.store->ops->save(
            n1->options.store,
            &(struct gossip_record){.kind = GOSSIP_RECORD_META, .as.meta = wrong[i]}, 1));
        assert_int_equal(reload(n1)->amnesia.reboot.noted[0], 0);
    }
}

GUARD(one_new_epoch_ends_the_doubt)
{
    uint32_t before;

    halt(2);
    begin_doubt();
    before = n1->self;
    OK(try_publish(n1, NULL, 1));
    assert_int_not_equal(n1->self, before);
    assert_false(epoch_is_due(n1));
    commit(n1);
    assert_int_equal(reload(n1)->amnesia.reboot.noted[0], 1);
}

GUARD(wait_at_the_start)
{
    enum { HEARD, DOUBT_HAS_WAITED, HAS_RESERVE, ENDS, IN_DOUBT = ENDS, DISK_IS_FULL, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct amnesia *amnesia;

        halt(2);
        amnesia = &n1->amnesia;
        amnesia->start = START_HEARD;
        amnesia->heard_ms = n1->now_ms;
        amnesia->end_ms = n1->now_ms + GOSSIP_ALONE_AFTER_MS;
        amnesia->asked_count = 1;
        amnesia->asked[0].has_answered = true;
        amnesia->reboot.may_lack_events = why == IN_DOUBT || why == DOUBT_HAS_WAITED;
        pass(n1, n1->options.period_ms - (why != DOUBT_HAS_WAITED));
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

/* ---- Without room. ---- */

GUARD(only_deletes_and_leaving_use_the_reserve)
{
    enum { AT_LIMIT, ONLY_RESERVE, NO_ROOM, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        int expected = why == NO_ROOM ? GOSSIP_ERR_FULL : GOSSIP_OK;

        halt(1);
        n1->space.is_at_limit = why == AT_LIMIT;
        n1->space.is_read_only = why != AT_LIMIT;
        n1->space.has_reserve = why == ONLY_RESERVE;
        assert_int_equal(try_publish(n1, NULL, 1), GOSSIP_ERR_FULL);
        assert_int_equal(try_publish(n1, &(struct publish_terms){.key = "a"}, 1), GOSSIP_ERR_FULL);
        assert_int_equal(try_publish(n1, &(struct publish_terms){.key = "a", .deletes = true}, 0),
                         expected);
        assert_int_equal(try_publish(n1, &(struct publish_terms){.leaves = true}, 0), expected);
    }
}

/* ---- Values. ---- */

static size_t count_values(struct gossip_node *node, const char *key)
{
    struct siblings siblings = {0};
    size_t count = 0;

    OK(key_index_prepare(node));
    OK(siblings_find(node, key, &node->have, &siblings));
    for (size_t i = 0; i < siblings.count; i++)
        count += !siblings.events[i].is_delete;
    siblings_clear(&siblings);
    return count;
}

GUARD(expiry_deletes_one_value_only)
{
    struct publish_terms expiry = {.key = "a", .deletes = true, .ttl_ms = 5};

    halt(2);
    OK(try_publish(n1, &(struct publish_terms){.key = "a", .ttl_ms = 5}, 1));
    put(n2, "a");
    carry(n2, n1, MESSAGE_PART);
    assert_int_equal(count_values(n1, "a"), 2);
    expiry.expires = (struct gossip_dot){n1->self, 2};
    OK(try_publish(n1, &expiry, 0));
    assert_int_equal(count_values(n1, "a"), 1);
    assert_int_equal(author_of(n1, n1)->expired_ms, n1->now_ms);
    put(n1, "a");
    assert_int_equal(try_publish(n1, &expiry, 0), GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(count_values(n1, "a"), 1);
    assert_int_equal(reload(n1)->deliveries.last_ttl, 3);
}

/* Adds values to "a" that replace nothing. */
static void add_values(struct gossip_node *node, size_t count)
{
    for (size_t i = 0; i < count; i++)
        OK(try_publish(node, &(struct publish_terms){.key = "a", .has_context = true}, 1));
    commit(node);
}

/* n1 has one value of "a", and learns of so many others. */
static void crowd(size_t others)
{
    halt(3);
    put(n1, "a");
    add_values(n2, others / 2);
    add_values(n3, others - others / 2);
    for (size_t i = 0; i < 4; i++) {
        struct gossip_node *writer = i % 2 == 0 ? n2 : n3;

        exchange(n1, writer);
        carry(n1, writer, ANY_KIND);
        commit(writer);
        carry(writer, n1, ANY_KIND);
    }
    assert_int_equal(count_values(n1, "a"), others + 1);
}

GUARD(nothing_is_replaced_for_lack_of_room_to_name_it)
{
    for (int is_over = 0; is_case(is_over, 2); is_over++) {
        struct publish_terms expiry = {.key = "a", .deletes = true};
        struct beside beside;

        crowd(GOSSIP_BESIDE_MAX + is_over);
        expiry.expires = (struct gossip_dot){n1->self, 2};
        assert_int_equal(try_publish(n1, &expiry, 0), is_over ? GOSSIP_ERR_STALE : GOSSIP_OK);
        prove_fork(n1, n1, 2);
        OK(originals_find_stored(n1));
        assert_int_equal(keyed_original_judge(n1, n1->reissue.waiting[0].keyed, &beside),
                         is_over ? GOSSIP_REISSUED_KEYLESS : GOSSIP_REISSUED_WHOLE);
    }
}

GUARD(expiry_spares_other_values_of_the_same_author)
{
    halt(1);
    add_values(n1, 2);
    OK(try_publish(
        n1, &(struct publish_terms){.key = "a", .deletes = true, .expires = {n1->self, 3}}, 0));
    assert_int_equal(siblings_count_with(n1, "a", (struct gossip_dot){n1->self, 2}, 0), 1);
}

GUARD(only_a_sound_time_on_a_key_expires)
{
    enum { SOUND, TOO_LONG, NO_KEY, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        halt(1);
        OK(publish_fields(
            n1, &(struct publication_fields){.key = why == NO_KEY ? NULL : "a",
                                             .payload = n1->records.hash,
                                             .ttl_ms = GOSSIP_TTL_MAX_MS + (why == TOO_LONG)}));
        assert_int_equal(n1->deliveries.last_ttl != 0, why == SOUND);
    }
}

GUARD(writer_that_fails_over_replaces_only_what_it_has_seen)
{
    for (int is_cursor = 0; is_case(is_cursor, 2); is_cursor++) {
        struct token_entry entry = {.seq = 3};
        struct publish_terms terms = {.key = "a", .has_seen = is_cursor, .has_context = !is_cursor};

        halt(3);
        put(n2, "a");
        put(n3, "a");
        carry(n2, n1, MESSAGE_PART);
        carry(n3, n1, MESSAGE_PART);
        memcpy(entry.id, author_of(n1, n2)->stored.id, TOKEN_ID_SIZE);
        *(is_cursor ? &terms.seen : &terms.context) = (struct token){.entries = &entry, .count = 1};
        assert_int_equal(try_publish(n1, &terms, 1), GOSSIP_ERR_NOT_FOUND);
        terms.fails_over = true;
        OK(try_publish(n1, &terms, 1));
        assert_int_equal(count_values(n1, "a"), 2);
        assert_int_equal(siblings_count_with(
                             n1, "a", (struct gossip_dot){author_of(n1, n3)->stored.number, 2}, 0),
                         2);

        /* The event of that number is here, and is another one: the writer has not seen ours. */
        entry = (struct token_entry){.seq = 2, .head = {1}};
        memcpy(entry.id, author_of(n1, n3)->stored.id, TOKEN_ID_SIZE);
        OK(try_publish(n1, &terms, 1));
        assert_true(siblings_count_with(
                        n1, "a", (struct gossip_dot){author_of(n1, n3)->stored.number, 2}, 0) > 0);
    }
}

/* ---- Writing again after a fork. ---- */

/* A put of key "a" that follows chain, as a run of one event. It is lent until the next call. */
static struct run make_put(const struct author *author, struct chain *chain, uint64_t hlc)
{
    static uint8_t stream[64];
    struct chain_owner owner = {n1->identity->cluster, author->stored.key, author->stored.epoch};
    struct run run = {
        .first = chain->seq + 1, .last = chain->seq + 1, .data = stream, .has_seal = true};
    size_t size = frame_size(GOSSIP_EVENT_APPLICATION, NULL, 0);
    uint8_t *body = stream + 1;
    struct frame frame;

    frame_write(body, hlc, GOSSIP_EVENT_APPLICATION, NULL, 0);
    key_field_write(body + size, "a");
    size += key_field_size("a");
    payload_field_write(body + size, "x", 1);
    size += payload_field_size(1);
    stream[0] = (uint8_t)size;
    run.size = (uint32_t)size + 1;
    memcpy(run.previous, chain->hash, GOSSIP_HASH_SIZE);
    assert_true(frame_read(body, size, &frame));
    chain_advance(chain, n1->crypto, &owner, body, size, &frame);
    seal_sign(n1->crypto, chain->hash, n1->identity->secret, run.seal);
    return run;
}

/* n1 has forked at event 2, and n2 says that it has a branch up to have. */
static struct chain begin_fetch(uint64_t have)
{
    struct chain chain;

    halt(2);
    OK(branch_chain(n1, n1->self, 1, &chain));
    prove_fork(n1, n1, 2);
    OK(branch_fetches_begin(n1));
    assert_false(reissue_wants(n1, n1->self, 0, 2));
    assert_true(reissue_receive(n1, 0, n1->self, have));
    assert_false(reissue_receive(n1, 0, n1->self, have));
    return chain;
}

GUARD(peer_cannot_make_up_a_branch)
{
    enum {
        SOUND,
        OTHER_PREVIOUS,
        TOO_EARLY,
        FORGED,
        BAD_SEAL = FORGED,
        NO_SEAL,
        BYTES_BEHIND,
        CUT_SHORT,
        NO_EVENT,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct chain chain = begin_fetch(3);
        struct run run = make_put(author_of(n1, n1), &chain, n1->hlc);
        enum gossip_verdict verdict;

        assert_true(reissue_wants(n1, n1->self, 0, 2));
        assert_false(reissue_wants(n1, n1->self, 0, 1));
        assert_false(reissue_wants(n1, n1->self, 1, 2));
        assert_false(reissue_wants(n1, author_of(n1, n2)->stored.number, 0, 2));
        run.previous[0] ^= why == OTHER_PREVIOUS;
        run.first = run.last += why == TOO_EARLY;
        run.seal[0] ^= why == BAD_SEAL;
        run.has_seal = why != NO_SEAL;
        run.size += (why == BYTES_BEHIND) - (why == CUT_SHORT);
        if (why == NO_EVENT)
            memset(run.data + 1, 0xff, run.size - 1);
        OK(reissue_take_run(n1, n1->self, &run, &verdict));
        assert_int_equal(verdict, why == SOUND   ? GOSSIP_DATAGRAM_ACCEPTED
                                  : why < FORGED ? GOSSIP_DATAGRAM_DUPLICATE
                                                 : GOSSIP_DATAGRAM_FORGED);
        assert_int_equal(n1->reissue.waiting_count, why == SOUND);
        assert_int_equal(n1->reissue.has_forgotten_put, why == SOUND);
        assert_int_equal(n1->reissue.fetching, 1);
    }
}

static void fetch_put(struct chain *chain, uint64_t hlc)
{
    struct run run = make_put(n1->authors.items[n1->reissue.fetches[0].author], chain, hlc);
    enum gossip_verdict verdict;

    OK(reissue_take_run(n1, n1->reissue.fetches[0].author, &run, &verdict));
    assert_int_equal(verdict, GOSSIP_DATAGRAM_ACCEPTED);
}

/* An event whose number requires a seal must end its run. */
GUARD(branch_cannot_skip_a_seal)
{
    struct chain chain = begin_fetch(100);
    uint8_t stream[128];
    enum gossip_verdict verdict;
    struct run first;
    struct run second;

    n1->reissue.fetches[0].chain.seq = chain.seq = GOSSIP_SEAL_EVERY - 1;
    first = make_put(author_of(n1, n1), &chain, n1->hlc);
    memcpy(stream, first.data, first.size);
    second = make_put(author_of(n1, n1), &chain, n1->hlc);
    memcpy(stream + first.size, second.data, second.size);
    memcpy(first.seal, second.seal, sizeof(first.seal));
    first.data = stream;
    first.size += second.size;
    first.last++;
    OK(reissue_take_run(n1, n1->self, &first, &verdict));
    assert_int_equal(verdict, GOSSIP_DATAGRAM_FORGED);
}

GUARD(branch_is_known_by_its_first_event_and_its_greatest_number)
{
    struct chain start = begin_fetch(3);
    struct chain chain = start;

    fetch_put(&chain, 5);
    fetch_put(&chain, 6);
    originals_forget(n1);
    OK(branch_fetches_begin(n1));
    assert_true(reissue_receive(n1, 0, n1->self, 3));
    fetch_put(&start, 5);
    assert_int_equal(n1->reissue.branch_count, 1);
    assert_int_equal(n1->reissue.branches[0].first_hlc, 5);
    assert_int_equal(n1->reissue.branches[0].last, 3);
}

GUARD(events_of_all_branches_wait_in_the_order_of_their_stamps)
{
    struct chain chain;

    halt(3);
    OK(branch_chain(n1, n1->self, 1, &chain));
    put(n1, "a");
    prove_fork(n1, n1, 2);
    OK(originals_find_stored(n1));
    OK(branch_fetches_begin(n1));
    assert_true(reissue_receive(n1, 0, n1->self, 3));
    assert_false(reissue_receive(n1, 1, author_of(n1, n2)->stored.number, 3));
    fetch_put(&chain, 1);
    fetch_put(&chain, n1->hlc + 1);
    assert_int_equal(n1->reissue.waiting[0].hlc, 1);
    assert_int_equal(n1->reissue.waiting[1].hlc, n1->hlc);

    /* Each peer must learn of the cut itself before its branch is complete. */
    reissue_knows_all(n1, 1, &(struct digest_path){0});
    assert_int_equal(n1->reissue.fetches[0].known, 0);
}

GUARD(own_value_behind_a_cut_that_came_with_a_floor_is_written_again)
{
    struct kept_event kept = {0};
    struct floor_commit taken;
    struct place place;

    halt(2);
    put(n1, "a");
    prune_all_but(n1, 0);
    assert_int_equal(kept_next(kept_of(n1), NULL, &kept), 1);
    kept.excerpt.seq = 4;
    place_make("a", kept.excerpt.author, kept.excerpt.seq, &place);
    floor_commit_begin(n1, kept_of(n1), &taken);
    assert_true(kept_add(&taken.changes, &place, &kept.excerpt) >= 0);
    taken.marks.taken = 1;
    OK(floor_commit_save(n1, &taken));
    floor_commit_clear(&taken);
    kept_event_clear(&kept);

    put(n1, NULL);
    prove_fork(n1, n1, 3);
    OK(originals_find_stored(n1));
    assert_int_equal(n1->reissue.waiting_count, 2);
    assert_true(n1->reissue.has_forgotten_put);
}

GUARD(fetch_ends_if_the_peer_has_nothing_or_is_gone)
{
    begin_fetch(1);
    assert_int_equal(n1->reissue.fetching, 0);

    begin_fetch(2);
    peer_of(n1, n2)->state = GOSSIP_PEER_SILENT;
    OK(branch_fetches_go_on(n1));
    OK(branch_fetches_begin(n1));
    assert_int_equal(n1->reissue.fetching, 0);
    peer_of(n1, n2)->state = GOSSIP_PEER_ALIVE;
    OK(branch_fetches_begin(n1));
    assert_int_equal(n1->reissue.fetching, 1);

    /* The events before the cut must be here first. */
    halt(2);
    prove_fork(n1, n1, 3);
    OK(branch_fetches_begin(n1));
    assert_int_equal(n1->reissue.fetching, 0);
    assert_true(n1->reissue.seeks);
}

/* What it had seen is gone with its context. The context at the floor is a later one. */
GUARD(copy_of_a_pruned_value_replaces_nothing_of_others)
{
    halt(2);
    put(n1, "a");
    put(n2, "a");
    carry(n2, n1, MESSAGE_PART);
    put(n1, NULL);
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
        OK(originals_find_stored(n1));
        assert_int_equal(n1->reissue.waiting_count, i == BEHIND_A_CUT);
        if (i == BEHIND_A_CUT)
            assert_memory_equal(n1->reissue.waiting[0].hash, original, GOSSIP_HASH_SIZE);
    }
}

GUARD(branch_that_may_have_grown_is_fetched_again)
{
    enum {
        LEARNS_OF_CUT_LATER,
        LEARNS_OF_CUT_MEANWHILE,
        SHOWS_MORE,
        FLOOR_IS_GIVEN_UP,
        AGAIN,
        SHOWS_THE_SAME = AGAIN,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct chain chain = begin_fetch(2);

        if (why == LEARNS_OF_CUT_MEANWHILE)
            reissue_knows(n1, 0, n1->self);
        n1->reissue.seeks = false;
        fetch_put(&chain, n1->hlc);
        assert_int_equal(n1->reissue.fetching, 0);
        assert_false(reissue_wants(n1, n1->self, 0, 3));
        if (why == LEARNS_OF_CUT_LATER)
            reissue_knows_all(n1, 0, &(struct digest_path){0});
        if (why == SHOWS_MORE || why == SHOWS_THE_SAME)
            reissue_shown(n1, 0, n1->self, 2 + (why == SHOWS_MORE));
        if (why == FLOOR_IS_GIVEN_UP)
            originals_forget(n1);
        else
            assert_true(n1->reissue.seeks);
        OK(branch_fetches_begin(n1));
        assert_int_equal(n1->reissue.fetching, why < AGAIN);
    }
}

GUARD(peer_that_gives_no_branch_is_asked_again_later)
{
    begin_fetch(2);
    for (size_t i = 0; i < 20 && n1->reissue.fetching > 0; i++) {
        n1->now_ms = n1->reissue.fetches[0].due_ms;
        OK(branch_fetches_go_on(n1));
    }
    assert_int_equal(n1->reissue.fetching, 0);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PULL), 10);
    assert_int_equal(n1->reissue.seek_ms, n1->now_ms + STORY_MINUTE_MS);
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
    put(n2, NULL);
    assert_int_equal(peer->shown, SHOWN_ALL);
    issued_look_again(n1);
    assert_int_equal(peer->shown, SHOWN_NOTHING);
    exchange(n1, n2);
    assert_int_equal(peer->shown, SHOWN_OWN);
    carry(n2, n1, MESSAGE_PART);
    put(n1, NULL);
    exchange(n1, n2);
    assert_int_equal(peer->shown, SHOWN_ALL);

    /* An author that is not known here may be one of ours. */
    issued_look_again(n1);
    n2->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
    put(n2, NULL);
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
        OK(originals_find_stored(n1));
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
        OK(originals_find_stored(n1));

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
    put(n1, NULL);
    put(n2, "d");
    carry(n2, n1, MESSAGE_PART);
    prune_all_but(n1, 3);
    prove_fork(n1, n2, 2);
    prove_fork(n1, n1, 3);
    for (size_t i = 0; i < 2; i++) {
        OK(originals_find_stored(n1));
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
    OK(originals_find_stored(n1));
    assert_int_equal(n1->reissue.waiting_count, 0);
    originals_forget(n1);
    n1->reissue.waiting_bytes = REISSUE_BYTES_MAX - 1;
    OK(originals_find_stored(n1));
    assert_int_equal(n1->reissue.waiting_count, 0);
    assert_true(n1->reissue.is_full);
    originals_forget(n1);

    OK(originals_find_stored(n1));
    peer_of(n1, n2)->shown = SHOWN_OWN;
    OK(reissue_time(n1));
    assert_int_equal(n1->stats.reissued, 3);
    assert_true(n1->deliveries.last_ttl > n1->delivery - 3);
    assert_int_equal(n1->reissue.waiting_bytes, 0);
    OK(issued_find_own(n1));
    OK(originals_find_stored(n1));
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

GUARD(far_members_that_never_answer_hold_nothing_up)
{
    uint64_t began_ms;

    begin_fetch(1);
    for (unsigned i = 1; i <= REISSUE_FETCHES_MAX + 1; i++) {
        add_member(n1, (uint8_t)i, 0);
        n1->peers.items[i]->reported.fresh_ms = UINT64_MAX;
    }
    reissue_met(n1);
    OK(reissue_time(n1));
    assert_int_equal(n1->reissue.fetching, REISSUE_FETCHES_MAX / 2);
    for (began_ms = n1->now_ms; n1->reissue.fetching > 0 || n1->reissue.seeks; lose_mail()) {
        assert_true(n1->now_ms - began_ms < STORY_HOUR_MS);
        pass(n1, STORY_SECOND_MS);
        OK(reissue_time(n1));
    }
    pass(n1, n1->reissue.seek_ms - n1->now_ms);
    OK(reissue_time(n1));
    assert_true(n1->reissue.fetching > 0);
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
        put(n1, NULL);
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
    put(n3, NULL);
    carry(n3, n2, ANY_KIND);
    commit(n2);
    lose_mail();
    put(n2, NULL);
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
        assert_int_equal(strcmp(notes_of_copy(NULL).id, notes_of_copy(key).id) != 0, why == FORMER);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(copy_takes_the_id_only_of_a_former_key),
        GUARD_TEST(set_back_node_keeps_its_key_until_it_has_caught_up),
        GUARD_TEST(held_events_go_when_their_source_is_absent),
        GUARD_TEST(all_members_must_vouch),
        GUARD_TEST(round_begins_when_all_can_answer),
        GUARD_TEST(answers_of_an_earlier_round_do_not_count),
        GUARD_TEST(only_a_fresh_answer_without_more_events_vouches),
        GUARD_TEST(author_learns_of_its_events_that_are_held_back),
        GUARD_TEST(node_without_events_asks_for_its_first),
        GUARD_TEST(later_boot_in_a_vouching_answer_is_evidence),
        GUARD_TEST(start_doubts_another_boot_of_the_machine),
        GUARD_TEST(only_a_whole_id_of_the_machine_is_loaded),
        GUARD_TEST(one_new_epoch_ends_the_doubt),
        GUARD_TEST(wait_at_the_start),
        GUARD_TEST(node_that_waited_in_vain_asks_once_it_can_save),
        GUARD_TEST(node_was_away_after_half_the_limit),
        GUARD_TEST(only_deletes_and_leaving_use_the_reserve),
        GUARD_TEST(expiry_deletes_one_value_only),
        GUARD_TEST(nothing_is_replaced_for_lack_of_room_to_name_it),
        GUARD_TEST(expiry_spares_other_values_of_the_same_author),
        GUARD_TEST(only_a_sound_time_on_a_key_expires),
        GUARD_TEST(writer_that_fails_over_replaces_only_what_it_has_seen),
        GUARD_TEST(peer_cannot_make_up_a_branch),
        GUARD_TEST(branch_cannot_skip_a_seal),
        GUARD_TEST(branch_is_known_by_its_first_event_and_its_greatest_number),
        GUARD_TEST(events_of_all_branches_wait_in_the_order_of_their_stamps),
        GUARD_TEST(own_value_behind_a_cut_that_came_with_a_floor_is_written_again),
        GUARD_TEST(fetch_ends_if_the_peer_has_nothing_or_is_gone),
        GUARD_TEST(copy_of_a_pruned_value_replaces_nothing_of_others),
        GUARD_TEST(only_own_copies_that_count_stand_for_an_original),
        GUARD_TEST(branch_that_may_have_grown_is_fetched_again),
        GUARD_TEST(peer_that_gives_no_branch_is_asked_again_later),
        GUARD_TEST(copy_waits_for_what_may_have_replaced_it),
        GUARD_TEST(restored_owner_waits_longer_for_silent_members),
        GUARD_TEST(lists_show_what_a_peer_has_more),
        GUARD_TEST(forgotten_put_stays_in_doubt),
        GUARD_TEST(stored_put_is_replaced_only_by_an_own_write),
        GUARD_TEST(each_event_behind_an_own_cut_waits_once),
        GUARD_TEST(copy_waits_while_earlier_ones_have_no_room),
        GUARD_TEST(far_members_that_never_answer_hold_nothing_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
