/*
 * Reading a node that has a floor: it answers as a node that has pruned nothing, or says "pruned".
 * gossip_verify() finds each kind of damage to the floor.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/splitmix.h"
#include "gossip/floors/floor_store.h"
#include "gossip/library/reads/ancestor.h"
#include "gossip/library/reads/log_tail.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/values.h"
#include "tests/support/story_values.h"

constexpr int ABSENT = 10 * STORY_MINUTE_MS;
constexpr int EVENTS = 300;
constexpr int REPORT_MAX = 4096;

static struct world *begin(struct story *story, unsigned nodes)
{
    struct world *world = story_begin_with(
        story, nodes,
        &(struct world_options){.unchecked = true, .absent_ms = ABSENT, .index_every = 16});

    world_run(world, 20 * STORY_SECOND_MS);
    return world;
}

/* Lets the events spread, and node learn of that. */
static struct gossip *ask(struct world *world, unsigned node)
{
    gossip_members_ask(world_gossip(world, node));
    world_run(world, STORY_MINUTE_MS);
    return world_gossip(world, node);
}

/* Prunes up to a delivery number; 0: all. */
static void prune(struct gossip *gossip, uint64_t last)
{
    struct gossip_retention retention = {
        .size = sizeof(retention), .keep_from = last == 0 ? 0 : last + 1, .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};

    do
        assert_int_equal(gossip_prune(gossip, &retention, &pruned), GOSSIP_OK);
    while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    assert_true(pruned.kept == GOSSIP_KEPT_NOTHING || pruned.kept == GOSSIP_KEPT_UNREAD);
}

static void note_line(void *context, const char *line)
{
    size_t size = strlen(context);

    snprintf((char *)context + size, REPORT_MAX - size, "%s\n", line);
}

/* Returns how many events were checked. */
static uint64_t is_sound(struct gossip *gossip)
{
    char report[REPORT_MAX] = "";
    uint64_t events = 0;
    int error = gossip_verify(gossip, note_line, report, &events);

    assert_string_equal(report, "");
    assert_int_equal(error, GOSSIP_OK);
    return events;
}

static void is_faulty(struct gossip *gossip, const char *fault)
{
    char report[REPORT_MAX] = "";

    assert_int_equal(gossip_verify(gossip, note_line, report, nullptr), GOSSIP_ERR_DAMAGED);
    if (strstr(report, fault) == nullptr)
        fail_msg("no '%s' in: %s", fault, report);
}

static struct gossip_dot dot_at(struct gossip *to, struct gossip *from, struct gossip_dot dot)
{
    dot.author = authors_find(&to->node->authors, from->node->authors.items[dot.author]->stored.id);
    return dot;
}

static bool is_pruned(struct gossip *gossip, struct gossip_dot dot)
{
    return dot.seq <= gossip->node->authors.items[dot.author]->stored.floor;
}

/* A node that has pruned nothing, and its log. */
struct unpruned {
    struct gossip *gossip;
    struct gossip_dot dots[EVENTS];
    struct splitmix random;
};

static void is_same_event(struct gossip *gossip, const struct gossip_event *event,
                          struct unpruned *unpruned, size_t index)
{
    struct gossip_event whole;

    assert_int_equal(gossip_event_get(unpruned->gossip, unpruned->dots[index], &whole), GOSSIP_OK);
    assert_int_equal(dot_at(unpruned->gossip, gossip, event->dot).author, whole.dot.author);
    assert_int_equal(event->clock->count, whole.clock->count);
    for (size_t i = 0; i < whole.clock->count; i++) {
        struct gossip_dot dot = {whole.clock->authors[i], whole.clock->counters[i]};

        assert_int_equal(
            gossip_vclock_get(event->clock, dot_at(gossip, unpruned->gossip, dot).author), dot.seq);
    }
}

/* The floor rises up to last while both logs are open; 0: it stays. */
static void compare_logs(struct gossip *gossip, struct unpruned *unpruned, uint64_t last)
{
    struct gossip_event event;
    struct gossip_log *log;
    struct log_tail *newest;
    uint64_t shown = 0;

    assert_int_equal(gossip_log_open(gossip, GOSSIP_LOG_EVENTS, &log), GOSSIP_OK);
    assert_int_equal(log_tail_open(gossip, GOSSIP_LOG_EVENTS, &(struct log_tail_bounds){}, &newest),
                     GOSSIP_OK);
    for (size_t i = 0; i < EVENTS; i++) {
        if (!is_pruned(gossip, dot_at(gossip, unpruned->gossip, unpruned->dots[EVENTS - 1 - i]))) {
            assert_int_equal(log_tail_next(newest, &event), 1);
            is_same_event(gossip, &event, unpruned, EVENTS - 1 - i);
        }
        if (is_pruned(gossip, dot_at(gossip, unpruned->gossip, unpruned->dots[i])))
            continue;
        assert_int_equal(gossip_log_next(log, &event), 1);
        is_same_event(gossip, &event, unpruned, i);
        if (++shown == 1 && last > 0) {
            prune(gossip, last);
            assert_int_equal(gossip_log_next(log, &event), GOSSIP_ERR_PRUNED);
        }
    }
    assert_int_equal(gossip_log_next(log, &event), 0);
    assert_int_equal(log_tail_next(newest, &event), 0);
    gossip_log_close(log);
    log_tail_close(newest);
}

static void compare_relations(struct gossip *gossip, struct unpruned *unpruned)
{
    for (size_t i = 0; i < EVENTS; i++) {
        struct gossip_dot other =
            unpruned->dots[(i + splitmix_next(&unpruned->random) % 40 + EVENTS - 20) % EVENTS];
        struct gossip_dot a = dot_at(gossip, unpruned->gossip, unpruned->dots[i]);
        struct gossip_dot b = dot_at(gossip, unpruned->gossip, other);
        enum gossip_relation exact;
        enum gossip_relation found;

        assert_int_equal(gossip_relation(unpruned->gossip, unpruned->dots[i], other, &exact),
                         GOSSIP_OK);
        assert_int_equal(gossip_relation(gossip, a, b, &found), GOSSIP_OK);
        if (found != GOSSIP_PRUNED || a.author == b.author || !is_pruned(gossip, a) ||
            !is_pruned(gossip, b))
            assert_int_equal(found, exact);
    }
}

static void compare_cursors(struct gossip *gossip, struct gossip *unpruned)
{
    char *cursors[2];

    assert_int_equal(gossip_cursor(gossip, &cursors[0]), GOSSIP_OK);
    assert_int_equal(gossip_cursor(unpruned, &cursors[1]), GOSSIP_OK);
    assert_string_equal(cursors[0], cursors[1]);
    assert_int_equal(gossip_resume(gossip, cursors[1]), 0);
    free(cursors[0]);
    free(cursors[1]);
}

static void put(struct world *world, unsigned node, unsigned number)
{
    struct gossip_publication publication = story_put_of("value", nullptr);
    char key[16];

    snprintf(key, sizeof(key), "k%u", number);
    publication.key = key;
    assert_true(world_publish_with(world, node, &publication));
}

STORY(as_one_with_all, .seeds = 3)
{
    struct world *world = begin(story, 3);
    struct unpruned unpruned = {.gossip = world_gossip(world, 1), .random = {story->seed}};
    struct gossip_event event;
    struct gossip_log *log;
    struct gossip *gossip;

    for (unsigned i = 0; i < EVENTS; i++) {
        put(world, (unsigned)(splitmix_next(&unpruned.random) % 3), i % 17);
        if (splitmix_next(&unpruned.random) % 4 == 0)
            world_run(world, splitmix_next(&unpruned.random) % 60);
    }
    gossip = ask(world, 0);
    assert_int_equal(gossip_log_open(unpruned.gossip, GOSSIP_LOG_EVENTS, &log), GOSSIP_OK);
    for (size_t i = 0; i < EVENTS; i++) {
        assert_int_equal(gossip_log_next(log, &event), 1);
        unpruned.dots[i] = event.dot;
    }
    gossip_log_close(log);
    for (uint64_t last = 2; last < EVENTS - 1; last += 2 + splitmix_next(&unpruned.random) % 90) {
        compare_logs(gossip, &unpruned, last);
        compare_relations(gossip, &unpruned);
        assert_int_equal(is_sound(gossip), EVENTS - last);
    }
    world_stop(world, 2);
    world_isolate(world, 1);
    world_add(world);
    ask(world, 3);
    assert_int_equal(is_sound(world_gossip(world, 3)), is_sound(gossip));
    compare_logs(world_gossip(world, 3), &unpruned, 0);
    compare_relations(world_gossip(world, 3), &unpruned);
    compare_cursors(world_gossip(world, 3), unpruned.gossip);
    compare_logs(gossip, &unpruned, EVENTS);
    compare_relations(gossip, &unpruned);
    compare_cursors(gossip, unpruned.gossip);
    assert_int_equal(is_sound(gossip), 0);
    story_end(story);
}

static unsigned alarms(struct gossip *gossip)
{
    struct gossip_notice notice;
    unsigned count = 0;

    while (gossip_notice_pop(gossip, &notice) > 0)
        count += notice.kind == GOSSIP_NOTICE_PRUNED;
    return count;
}

/* seq 0: there is no event. */
static void pops(struct gossip *gossip, uint64_t seq, unsigned alarm_count)
{
    struct gossip_event event = {};

    assert_int_equal(gossip_event_pop(gossip, &event), seq > 0);
    assert_int_equal(event.dot.seq, seq);
    assert_int_equal(alarms(gossip), alarm_count);
}

STORY(unread_events, .seeds = 1)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = world_gossip(world, 0);
    char *cursor;

    for (unsigned i = 0; i < 9; i++)
        story_tells(world, 0, "x");
    gossip->after = 1; /* The world has popped them all. */
    prune(gossip, 1);
    pops(gossip, 2, 0);
    prune(gossip, 3);
    pops(gossip, 4, 1);
    pops(gossip, 5, 0);
    prune(gossip, 5);
    assert_int_equal(gossip_cursor(gossip, &cursor), GOSSIP_OK);
    assert_int_equal(gossip_resume(gossip, cursor), 0);
    pops(gossip, 6, 0);
    prune(gossip, 6);
    assert_int_equal(gossip_resume(gossip, cursor), 1);
    pops(gossip, 7, 1);
    prune(gossip, 0);
    pops(gossip, 0, 1);
    pops(gossip, 0, 0);
    free(cursor);
    story_end(story);
}

/* The cursor covers an event that this node has delivered after an unread one. */
STORY(cursor_of_another_node, .seeds = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip;
    char *cursor;

    world_isolate(world, 1);
    story_tells(world, 0, "unread");
    story_tells(world, 1, "read");
    cursor = world_cursor(world, 1);
    world_rejoin(world, 1);
    gossip = ask(world, 0);
    assert_int_equal(gossip_resume(gossip, cursor), 0);
    pops(gossip, 1, 0);
    prune(gossip, 0);
    pops(gossip, 0, 0);
    free(cursor);
    story_end(story);
}

static bool has_taken(struct world *world)
{
    return world_gossip(world, 2)->node->floor.marks.taken > 0;
}

STORY(litter, .seeds = 1)
{
    struct world *world = begin(story, 3);
    struct gossip *gossip = world_gossip(world, 2);
    struct gossip_publication once = story_put_of("V", nullptr);

    once.once = "job";
    once.once_size = 3;
    assert_int_equal(world_tell_with(world, 2, &once), GOSSIP_OK);
    compare_cursors(gossip, ask(world, 0));
    world_isolate(world, 2);
    story_puts(world, 1, "W");
    world_run(world, ABSENT);
    prune(ask(world, 0), 0);
    prune(ask(world, 1), 0);
    gossip->sweep_retry_ms = UINT64_MAX;
    world_rejoin(world, 2);
    assert_true(world_run_until(world, has_taken, ABSENT));
    assert_int_equal(is_sound(gossip), 0);
    assert_string_equal(story_log(world, 2), "");
    compare_cursors(gossip, world_gossip(world, 0));
    assert_int_equal(world_tell_with(world, 2, &once), GOSSIP_OK);
    assert_int_equal(world_last_result(world, 2).dot.seq, 2); /* The key went with its event. */
    gossip->node->floor.marks.has_leftovers = 0;
    is_faulty(gossip, "n3:1: is stored, but lies below the floor");
    story_end(story);
}

STORY(ancestor, .seeds = 1)
{
    struct world *world = begin(story, 2);
    struct gossip_event event;
    struct gossip *gossip;

    story_puts(world, 0, "base");
    ask(world, 0);
    story_puts(world, 0, "left");
    story_puts(world, 1, "right");
    gossip = ask(world, 0);
    prune(gossip, 1);
    assert_int_equal(ancestor_find(gossip, STORY_KEY, &event), 1);
    assert_int_equal(event.size, 4);
    assert_memory_equal(event.data, "base", 4);
    prune(gossip, 2);
    assert_int_equal(ancestor_find(gossip, STORY_KEY, &event), GOSSIP_ERR_PRUNED);
    story_end(story);
}

STORY(evicts_pruned_author, .seeds = 1)
{
    struct world *world = begin(story, 3);

    story_puts(world, 1, "V");
    prune(ask(world, 0), 0);
    assert_true(world_evict_by(world, 1, 0));
    is_sound(ask(world, 0));
    assert_string_equal(story_values(world, 0), "V");
    assert_string_equal(story_values(world, 2), "V");
    story_end(story);
}

STORY(cut_below_floor, .seeds = 1)
{
    struct world *world = begin(story, 3);
    struct gossip_event event;
    struct gossip_log *log;
    struct log_tail *newest;
    struct gossip *gossip;

    story_tells(world, 1, "counts");
    ask(world, 0);
    world_isolate(world, 2);
    story_puts(world, 1, "pruned");
    story_tells(world, 1, "contested");
    world_run(world, ABSENT);
    prune(ask(world, 0), 2);
    assert_true(world_evict_by(world, 1, 2));
    world_rejoin(world, 2);
    world_run(world, 3 * STORY_MINUTE_MS);
    gossip = world_gossip(world, 0);
    assert_int_equal(is_sound(gossip), 1);
    assert_string_equal(story_log(world, 0), "");
    assert_int_equal(gossip_log_open(gossip, GOSSIP_LOG_CONTESTED, &log), GOSSIP_OK);
    assert_int_equal(
        log_tail_open(gossip, GOSSIP_LOG_CONTESTED, &(struct log_tail_bounds){}, &newest),
        GOSSIP_OK);
    for (int left = 1; left >= 0; left--) {
        assert_int_equal(gossip_log_next(log, &event), left);
        assert_int_equal(event.dot.seq, 3);
        assert_int_equal(log_tail_next(newest, &event), left);
    }
    gossip_log_close(log);
    log_tail_close(newest);
    compare_cursors(gossip, world_gossip(world, 2));
    story_end(story);
}

struct copy {
    struct gossip_entry entry;
    uint8_t key[128];
    uint8_t value[2048];
};

static int copy_entry(void *context, const struct gossip_entry *entry)
{
    struct copy *copy = context;

    assert_true(entry->key_size <= sizeof(copy->key) && entry->value_size <= sizeof(copy->value));
    copy->entry = *entry;
    copy->entry.key = memcpy(copy->key, entry->key, entry->key_size);
    copy->entry.value = memcpy(copy->value, entry->value, entry->value_size);
    return 1;
}

/* Changes each byte of the first entry of a space, except a range, and then removes the entry. */
static void damage_entry(struct gossip *gossip, uint32_t space, size_t spared, size_t spared_end,
                         const char *if_missing)
{
    struct gossip_table *table = gossip->node->floor.table;
    struct gossip_entry removal;
    struct copy copy;

    assert_int_equal(table->ops->scan(table, space, (const uint8_t *)"", 0, copy_entry, &copy), 1);
    for (size_t i = 0; i < copy.entry.value_size; i++) {
        if (i >= spared && i < spared_end)
            continue;
        copy.value[i] ^= 8;
        assert_int_equal(table->ops->save(table, &copy.entry, 1), GOSSIP_OK);
        if (gossip_verify(gossip, nullptr, nullptr, nullptr) != GOSSIP_ERR_DAMAGED)
            fail_msg("byte %zu in space %u", i, space);
        copy.value[i] ^= 8;
    }
    removal = (struct gossip_entry){space, copy.key, copy.entry.key_size, nullptr, 0};
    assert_int_equal(table->ops->save(table, &removal, 1), GOSSIP_OK);
    is_faulty(gossip, if_missing);
    assert_int_equal(table->ops->save(table, &copy.entry, 1), GOSSIP_OK);
    is_sound(gossip);
}

static void damage_mark(struct gossip *gossip, uint64_t *mark, uint64_t value, const char *fault)
{
    uint64_t sound = *mark;

    *mark = value;
    is_faulty(gossip, fault);
    *mark = sound;
}

STORY(damage, .seeds = 1)
{
    struct world *world = begin(story, 2);
    struct floor_marks *marks;
    struct gossip *gossip;

    for (unsigned i = 0; i < 9; i++) {
        put(world, i / 3 % 2, i);
        if (i % 3 == 2)
            ask(world, 0);
    }
    prune(world_gossip(world, 0), 8);
    gossip = ask(world, 0);
    marks = &gossip->node->floor.marks;
    /* No seal covers the size since the last seal, and whether the epoch is the first. */
    damage_entry(gossip, SPACE_BASES, 65, 68, "the state at the floor is missing");
    damage_entry(gossip, SPACE_LASTS, 0, 0, "the state at the floor is missing");
    damage_entry(gossip, SPACE_KEPT, 0, 0, "kept events are missing");
    damage_entry(gossip, SPACE_LINKS, 0, 0, "cannot be read with its links");
    damage_mark(gossip, &marks->kept, 7, "more events are kept than counted");
    damage_mark(gossip, &marks->passed, 9, "n1:6: is stored, but marked as pruned");
    damage_mark(gossip, &marks->measured, 10, "past the last delivery");
    damage_mark(gossip, &marks->side, 1, "events of another floor are left");
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
