/*
 * The checker finds wrong values. Each crime makes a real node do something else than the checker
 * expects: it changes a publication that waits in the node, an answer, or the checker's record.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/library/service.h"

/* n2 has put "old". n1 has read that; then n2 has put "new". Both nodes have both. */
struct scene {
    struct world *world;
    struct checker *checker;
    char *context;
    char *cursor;
};

static const struct gossip_query query = {.size = sizeof(query), .key = STORY_KEY};

/* Asks n1 for a put, and returns what n1 has noted of it. */
static struct publish_terms *ask(struct scene *scene, const char *context, const char *cursor)
{
    struct gossip_publication put = story_put_of("mine", context);

    put.seen = cursor;
    assert_true(world_publish_with(scene->world, 0, &put));
    return world_gossip(scene->world, 0)->last->terms;
}

static void ignore_context(struct scene *scene)
{
    ask(scene, scene->context, nullptr)->has_context = false;
}

static void empty_context(struct scene *scene)
{
    ask(scene, scene->context, nullptr)->context.count = 0;
}

static void invent_context(struct scene *scene)
{
    ask(scene, nullptr, nullptr)->has_context = true;
}

static void ignore_cursor(struct scene *scene)
{
    ask(scene, nullptr, scene->cursor)->has_seen = false;
}

static void empty_cursor(struct scene *scene)
{
    ask(scene, nullptr, scene->cursor)->seen.count = 0;
}

/* The clock is right, because n1's event before has seen everything. */
static void replace_beyond_cursor(struct scene *scene)
{
    story_tells(scene->world, 0, "plain");
    ignore_cursor(scene);
}

static void change_key(struct scene *scene)
{
    ask(scene, nullptr, nullptr)->key[0]++;
}

static void delete_instead(struct scene *scene)
{
    ask(scene, nullptr, nullptr)->deletes = true;
}

static void invent_ttl(struct scene *scene)
{
    ask(scene, nullptr, nullptr)->ttl_ms = 1000;
}

static void write_too_early(struct scene *scene)
{
    char *context;

    story_puts(scene->world, 1, "only at n2");
    context = world_context(scene->world, 1, STORY_KEY);
    ask(scene, context, nullptr)->has_context = false;
    free(context);
}

static void refuse_as_missing(struct scene *scene)
{
    ask(scene, scene->context, nullptr)->context.entries[0].seq = 9;
}

static void refuse_as_foreign(struct scene *scene)
{
    ask(scene, scene->context, nullptr)->key[0]++;
}

static void refuse_as_stale(struct scene *scene)
{
    const struct gossip_publication put = story_put_of("mine", scene->context);

    checker_refused(scene->checker, 0, &put, GOSSIP_ERR_STALE, true, 0);
}

/* n1 answers with the values from before this put. */
static void answer_late(struct scene *scene, const char *text)
{
    struct gossip_values *values;

    assert_int_equal(gossip_values_open(world_gossip(scene->world, 0), &query, &values), GOSSIP_OK);
    story_puts(scene->world, 0, text);
    assert_int_equal(checker_read_values(scene->checker, 0, &query, values), GOSSIP_OK);
    gossip_values_close(values);
}

static void show_replaced_value(struct scene *scene)
{
    answer_late(scene, "mine");
}

static void give_old_context(struct scene *scene)
{
    story_puts(scene->world, 0, nullptr);
    answer_late(scene, nullptr);
}

static void give_old_cursor(struct scene *scene)
{
    checker_read_cursor(scene->checker, 0, scene->cursor);
}

static void give_early_cursor(struct scene *scene)
{
    checker_cursor(scene->checker, 0, 0);
    checker_read_cursor(scene->checker, 0, scene->cursor);
}

static struct history_event *last_event(struct scene *scene)
{
    const struct history *history = checker_history(scene->checker);

    return &history->events[history->event_count - 1];
}

static void hide_sibling(struct scene *scene)
{
    counts_clear(&last_event(scene)->truth);
    world_read_all(scene->world);
}

static void show_deleted_key(struct scene *scene)
{
    const struct gossip_query all = {.size = sizeof(all), .key = "", .match = GOSSIP_MATCH_PREFIX};

    last_event(scene)->payload = nullptr;
    assert_true(world_read(scene->world, 0, &all, nullptr));
}

/* n1 puts a value with a ttl beside n2's. Returns the record of that put. */
static struct history_event *put_with_ttl(struct scene *scene)
{
    struct gossip_publication put = story_put_of("mine", scene->context);

    put.ttl_ms = 10000;
    assert_true(world_publish_with(scene->world, 0, &put));
    world_run(scene->world, 1000);
    return last_event(scene);
}

static void expire_another_key(struct scene *scene)
{
    put_with_ttl(scene)->key[0]++;
}

/* n1 forks with a put, and is about to learn of it. Returns the record of that put. */
static struct history_event *fork_with_put(struct scene *scene, const char *context)
{
    story_back_up(scene->world, 0);
    story_tells(scene->world, 0, "first branch");
    story_meet(scene->world);
    story_set_back(scene->world, 0);
    assert_int_equal(story_try_put(scene->world, 0, "mine", context), GOSSIP_OK);
    world_heal(scene->world);
    return last_event(scene);
}

static void copy_replaces_more(struct scene *scene)
{
    counts_clear(&fork_with_put(scene, nullptr)->truth);
}

static void copy_replaces_less(struct scene *scene)
{
    fork_with_put(scene, scene->context)->beside_count = 0;
}

static void copy_has_another_key(struct scene *scene)
{
    fork_with_put(scene, nullptr)->key[0]++;
}

static void test_crimes(void **)
{
    static const struct {
        void (*commit)(struct scene *scene);
        enum invariant invariant;
        const char *witness;
    } crimes[] = {
        {ignore_context, INVARIANT_VALUES, "which its writer had not seen"},
        {empty_context, INVARIANT_VALUES, "which its writer was shown"},
        {invent_context, INVARIANT_VALUES, "which its writer was shown"},
        {ignore_cursor, INVARIANT_CAUSAL, "whose writer had seen {n2:1}"},
        {empty_cursor, INVARIANT_CAUSAL, "whose writer had seen {n2:1}"},
        {replace_beyond_cursor, INVARIANT_VALUES, "which its writer had not seen"},
        {change_key, INVARIANT_VALUES, "than it was asked to"},
        {delete_instead, INVARIANT_VALUES, "than it was asked to"},
        {invent_ttl, INVARIANT_VALUES, "than it was asked to"},
        {expire_another_key, INVARIANT_VALUES, "does not end the second's ttl"},
        {write_too_early, INVARIANT_VALUES, "lacks one that its writer had seen"},
        {refuse_as_missing, INVARIANT_VALUES, "without reason"},
        {refuse_as_foreign, INVARIANT_VALUES, "without reason"},
        {refuse_as_stale, INVARIANT_VALUES, "without reason"},
        {show_replaced_value, INVARIANT_VALUES, "does not show this in place 1"},
        {give_old_context, INVARIANT_VALUES, "names 0 of the key's 1 siblings"},
        {give_old_cursor, INVARIANT_VALUES, "leaves out an event"},
        {give_early_cursor, INVARIANT_VALUES, "covers an event that was not shown"},
        {hide_sibling, INVARIANT_VALUES, "of a key with 2 values"},
        {show_deleted_key, INVARIANT_VALUES, "more values than there are"},
        {copy_replaces_more, INVARIANT_VALUES, "which its original did not"},
        {copy_replaces_less, INVARIANT_VALUES, "which its original replaced"},
        {copy_has_another_key, INVARIANT_VALUES, "another key or payload"},
    };

    for (size_t i = 0; i < sizeof(crimes) / sizeof(crimes[0]); i++) {
        struct world *world = story_begin(&(struct story){.seed = 1, .store = WORLD_SQLITE}, 2);
        const struct violation *violation = world_violation(world);
        struct scene scene = {.world = world, .checker = world_checker(world)};

        story_puts(world, 1, "old");
        story_meet(world);
        scene.context = world_context(world, 0, STORY_KEY);
        scene.cursor = world_cursor(world, 0);
        story_puts(world, 1, "new");
        story_meet(world);
        crimes[i].commit(&scene);
        world_run(world, 3 * STORY_MINUTE_MS);
        if (violation->invariant != crimes[i].invariant ||
            strstr(violation->witness, crimes[i].witness) == nullptr)
            fail_msg("crime %zu: %s: %s", i, invariant_name(violation->invariant),
                     violation->witness);
        free(scene.context);
        free(scene.cursor);
        world_destroy(world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_crimes)};

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
