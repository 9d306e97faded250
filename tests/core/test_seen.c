/*
 * What a write or an expiry replaces, and which writes may use the reserve. Each case tests one
 * condition, in a halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/clocks/hlc.h"
#include "gossip/library/reads/reader.h"
#include "gossip/publish/lineage.h"
#include "gossip/publish/originals.h"
#include "gossip/publish/publish.h"
#include "gossip/publish/seen.h"
#include "gossip/publish/stored_branches.h"
#include "gossip/renewal.h"
#include "gossip/values/siblings.h"
#include "tests/core/halted.h"
#include "tests/core/halted_branches.h"

GUARD(only_deletes_and_leaving_use_the_reserve)
{
    enum { AT_LIMIT, ONLY_RESERVE, NO_ROOM, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        int expected = why == NO_ROOM ? GOSSIP_ERR_FULL : GOSSIP_OK;

        halt(1);
        n1->space.is_at_limit = why == AT_LIMIT;
        n1->space.is_read_only = why != AT_LIMIT;
        n1->space.has_reserve = why == ONLY_RESERVE;
        assert_int_equal(try_publish(n1, nullptr, 1), GOSSIP_ERR_FULL);
        assert_int_equal(try_publish(n1, &(struct publish_terms){.key = "a"}, 1), GOSSIP_ERR_FULL);
        assert_int_equal(try_publish(n1, &(struct publish_terms){.key = "a", .deletes = true}, 0),
                         expected);
        assert_int_equal(try_publish(n1, &(struct publish_terms){.leaves = true}, 0), expected);
    }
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
        OK(stored_branches_search(n1));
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
            n1, &(struct publication_fields){.key = why == NO_KEY ? nullptr : "a",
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(only_deletes_and_leaving_use_the_reserve),
        GUARD_TEST(expiry_deletes_one_value_only),
        GUARD_TEST(nothing_is_replaced_for_lack_of_room_to_name_it),
        GUARD_TEST(expiry_spares_other_values_of_the_same_author),
        GUARD_TEST(only_a_sound_time_on_a_key_expires),
        GUARD_TEST(writer_that_fails_over_replaces_only_what_it_has_seen),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
