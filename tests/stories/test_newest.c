/*
 * The newest events are the last of the displayed order: what is found from the end is compared
 * with the whole log, read from its start, in worlds with clocks that are hours ahead, partitions,
 * forks and new epochs.
 */
#include "tests/support/story.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/reads/log_tail.h"
#include "gossip/base/splitmix.h"

constexpr int TURNS = 150;
constexpr int CHECK_EVERY = 30;
constexpr int LOG_MAX = 4096;
constexpr int QUESTIONS = 12;

struct shown {
    struct gossip_dot dot;
    uint64_t kind;
    uint64_t hlc;
    uint64_t time_ms;
    struct gossip_vclock clock;
};

static struct shown shown[LOG_MAX];
static size_t shown_count;

static struct {
    uint64_t logs;
    uint64_t events;
    uint64_t contested;
    uint64_t out_of_order; /* Events whose stamp is less than that of the one before. */
    uint64_t asked;
    uint64_t found;
} met;

static void read_log(struct gossip *gossip, enum gossip_log_kind kind)
{
    struct gossip_log *log;
    struct gossip_event event;
    int found;

    shown_count = 0;
    assert_int_equal(gossip_log_open(gossip, kind, &log), GOSSIP_OK);
    while ((found = gossip_log_next(log, &event)) == 1) {
        struct shown *next = &shown[shown_count++];

        assert_true(shown_count < LOG_MAX);
        next->dot = event.dot;
        next->kind = event.kind;
        next->hlc = event.hlc;
        next->time_ms = event.time_ms;
        assert_int_equal(gossip_vclock_copy(&next->clock, event.clock), GOSSIP_OK);
        met.out_of_order += shown_count > 1 && event.hlc < shown[shown_count - 2].hlc;
    }
    assert_int_equal(found, 0);
    gossip_log_close(log);
    met.logs++;
    met.events += shown_count;
    met.contested += kind == GOSSIP_LOG_CONTESTED ? shown_count : 0;
}

static bool fits(const struct shown *event, const struct log_tail_bounds *bounds)
{
    return (bounds->ends == nullptr ||
            gossip_vclock_covers_dot(bounds->ends, event->dot.author, event->dot.seq)) &&
           (bounds->starts == nullptr ||
            !gossip_vclock_covers_dot(bounds->starts, event->dot.author, event->dot.seq)) &&
           event->hlc >> 16 >= bounds->since_ms &&
           (event->dot.author != bounds->after.author || event->dot.seq != bounds->after.seq) &&
           gossip_vclock_covers_dot(&event->clock, bounds->after.author, bounds->after.seq);
}

/* What the newest are, as long as they are asked for, is what the log has shown last. */
static void compare(struct gossip *gossip, enum gossip_log_kind kind,
                    const struct log_tail_bounds *bounds, size_t most)
{
    struct log_tail *newest;
    struct gossip_event event;

    assert_int_equal(log_tail_open(gossip, kind, bounds, &newest), GOSSIP_OK);
    for (size_t i = shown_count; i > 0 && most > 0; i--) {
        const struct shown *expected = &shown[i - 1];

        if (!fits(expected, bounds))
            continue;
        assert_int_equal(log_tail_next(newest, &event), 1);
        if (event.dot.author != expected->dot.author || event.dot.seq != expected->dot.seq)
            fail_msg("%" PRIu32 ":%" PRIu64 " is shown where %" PRIu32 ":%" PRIu64 " stands",
                     event.dot.author, event.dot.seq, expected->dot.author, expected->dot.seq);
        assert_true(event.kind == expected->kind && event.hlc == expected->hlc &&
                    event.time_ms == expected->time_ms);
        assert_int_equal(gossip_vclock_compare(event.clock, &expected->clock), GOSSIP_EQUAL);
        assert_int_equal(event.contested, kind == GOSSIP_LOG_CONTESTED);
        met.found++;
        most--;
    }
    if (most > 0)
        assert_int_equal(log_tail_next(newest, &event), 0);
    log_tail_close(newest);
    met.asked++;
}

/* Some authors of which everything, or what an event has seen, is asked for. */
static void draw_ends(struct splitmix *lots, struct gossip *gossip, const struct shown *event,
                      struct gossip_vclock *ends)
{
    bool before = splitmix_below(lots, 2) == 0;
    bool all = splitmix_below(lots, 3) == 0;

    for (uint32_t i = 0; i < gossip_author_count(gossip); i++) {
        uint64_t end = before ? gossip_vclock_get(&event->clock, i) : GOSSIP_COUNTER_MAX;

        if (all || splitmix_below(lots, 3) == 0)
            assert_int_equal(gossip_vclock_set(ends, i, end), GOSSIP_OK);
    }
}

static void look_at(struct splitmix *lots, struct gossip *gossip)
{
    compare(gossip, GOSSIP_LOG_EVENTS, &(struct log_tail_bounds){}, SIZE_MAX);
    for (int i = 0; i < QUESTIONS && shown_count > 0; i++) {
        const struct shown *event = &shown[splitmix_below(lots, shown_count)];
        struct gossip_vclock ends = {};
        struct log_tail_bounds bounds = {};
        size_t most = splitmix_below(lots, 2) == 0 ? SIZE_MAX : 1 + splitmix_below(lots, 20);

        if (splitmix_below(lots, 2) == 0) {
            draw_ends(lots, gossip, event, &ends);
            bounds.ends = &ends;
        }
        if (splitmix_below(lots, 3) == 0)
            bounds.since_ms = shown[splitmix_below(lots, shown_count)].time_ms;
        if (splitmix_below(lots, 3) == 0)
            bounds.after = shown[splitmix_below(lots, shown_count)].dot;
        if (splitmix_below(lots, 3) == 0)
            bounds.starts = &shown[splitmix_below(lots, shown_count)].clock;
        compare(gossip, GOSSIP_LOG_EVENTS, &bounds, most);
        gossip_vclock_clear(&ends);
    }
}

static void look_at_all(struct splitmix *lots, struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        struct gossip *gossip = world_gossip(world, i);

        if (world_state(world, i) != WORLD_UP)
            continue;
        read_log(gossip, GOSSIP_LOG_EVENTS);
        look_at(lots, gossip);
        read_log(gossip, GOSSIP_LOG_CONTESTED);
        compare(gossip, GOSSIP_LOG_CONTESTED, &(struct log_tail_bounds){}, SIZE_MAX);
        if (shown_count > 0)
            compare(gossip, GOSSIP_LOG_CONTESTED,
                    &(struct log_tail_bounds){.since_ms =
                                                  shown[splitmix_below(lots, shown_count)].time_ms},
                    1 + splitmix_below(lots, 5));
    }
}

/* Whatever happens to a node that is up, it comes back. */
static void disturb(struct splitmix *lots, struct world *world, unsigned node)
{
    switch (splitmix_below(lots, 12)) {
    case 0: /* Hours ahead, or right again. */
        world_set_skew(world, node,
                       splitmix_below(lots, 2) * (int64_t)(1 + splitmix_below(lots, 5)) *
                           STORY_HOUR_MS);
        break;
    case 1:
        world_split(world, 1 + (unsigned)splitmix_below(lots, world_nodes(world) - 1));
        break;
    case 2:
        world_heal(world);
        break;
    case 3:
        world_stop(world, node);
        world_backup(world, node);
        world_start(world, node);
        break;
    case 4: /* Nothing tells it: what it writes may fork it. */
        world_kill(world, node, VIRTUAL_DAMAGE_NONE);
        story_restore_unnoticed(world, node);
        world_start(world, node);
        break;
    case 5: /* Its files do: it goes on in a new epoch. */
        world_kill(world, node, VIRTUAL_DAMAGE_NONE);
        world_copy_back(world, node);
        world_start(world, node);
        break;
    default:
        break;
    }
}

static void tell_met(void)
{
    for (size_t i = 0; i < LOG_MAX; i++)
        gossip_vclock_clear(&shown[i].clock);
    print_message("newest: %" PRIu64 " logs of %" PRIu64 " events (%" PRIu64 " contested, %" PRIu64
                  " after one with a greater stamp), asked %" PRIu64 " times, %" PRIu64 " found\n",
                  met.logs, met.events, met.contested, met.out_of_order, met.asked, met.found);
    if (getenv("GOSSIP_TEST_SEED") == nullptr && getenv("GOSSIP_TEST_SEEDS") == nullptr)
        assert_true(met.contested > 0 && met.out_of_order > 0);
}

STORY(newest_are_the_last, .then = tell_met)
{
    struct world *world = story_begin(story, 4);
    struct splitmix lots = {story->seed};

    for (int i = 1; i <= TURNS; i++) {
        unsigned node = (unsigned)splitmix_below(&lots, world_nodes(world));

        disturb(&lots, world, node);
        for (uint64_t j = splitmix_below(&lots, 4); j > 0; j--)
            world_publish(world, node, "x", 1);
        world_run(world, splitmix_below(&lots, 2) == 0 ? 5 : 1500);
        if (i % CHECK_EVERY == 0)
            look_at_all(&lots, world);
    }
    world_heal(world);
    world_run(world, STORY_MINUTE_MS);
    look_at_all(&lots, world);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
