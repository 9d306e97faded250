/*
 * Plans of undo, the history of a key, and the log of a prefix. Seeded runs hold them against the
 * checker's record, which has all events, also those that are pruned or cut.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/sim/checker/checker_state.h"
#include "gossip/base/least.h"
#include "gossip/base/splitmix.h"
#include "gossip/floors/prune.h"
#include "gossip/library/reads/key_log.h"
#include "gossip/library/reads/undo.h"
#include "gossip/library/service.h"

enum { A, B, C, NODES };
constexpr int STEPS = 70;
constexpr int BURST = 24;
constexpr int RANGE_MAX = 4;
constexpr int KEYS = 3;
constexpr int LOGGED_MAX = 1024;
constexpr int REFUSED = -1;

static const char *const keys[KEYS] = {STORY_KEY, STORY_KEY "2", "other"};

/* What the seeded runs have met. */
static struct {
    unsigned verdicts[UNDO_VERDICTS];
    unsigned obstacles[UNDO_FORKED + 1];
    unsigned logs[KEY_LOG_GIVEN_UP + 1];
    unsigned puts_of_lacking;
    unsigned repeats;
    unsigned compactions;
    unsigned thinned;
    unsigned evictions;
} met;

/* ---- The oracle. ---- */

struct question {
    struct world *world;
    unsigned node;
    struct undo_range range;
};

static bool has_dot(struct world *world, unsigned node, const struct history_event *event,
                    struct gossip_dot dot)
{
    return event->seq == dot.seq &&
           event->author == checker_author(&world_checker(world)->nodes[node], dot.author);
}

static bool is_in_range(const struct question *question, const struct history_event *event)
{
    return event->seq >= question->range.first && event->seq <= question->range.last &&
           has_dot(question->world, question->node, event,
                   (struct gossip_dot){question->range.author, event->seq});
}

static bool has_copy_before(const struct history *history, const struct history_event *original,
                            const struct history_event *wrong)
{
    for (uint32_t i = 0; i < history->event_count; i++) {
        const struct history_event *copy = &history->events[i];

        if (copy > original && event_set_has(&wrong->past, i) &&
            memcmp(checker_original_hash(copy), checker_original_hash(original),
                   GOSSIP_HASH_SIZE) == 0)
            return true;
    }
    return false;
}

/* If the wrong write has replaced one that a fork has cut off, the events that count do not tell
 * the old value, unless the copy had come before. An eviction is meant to take writes away, and no
 * run has both. */
static void assert_nothing_hidden(const struct question *question,
                                  const struct history_event *wrong)
{
    const struct checker *checker = world_checker(question->world);

    if (world_is_evicted(question->world, C))
        return;
    for (uint32_t i = 0; i < checker->history.event_count; i++) {
        const struct history_event *event = &checker->history.events[i];

        if (history_has_key(event, wrong->key) && event_set_has(&wrong->past, i) &&
            history_replaces(wrong, event) &&
            checker_is_cut(&checker->nodes[question->node], event->author, event->seq))
            assert_true(has_copy_before(&checker->history, event, wrong));
    }
}

static bool has_seen(const struct question *question, const struct history_event *event,
                     const struct history_event *earlier)
{
    return event_set_has(&event->past,
                         (uint32_t)(earlier - world_checker(question->world)->history.events));
}

/* Another write has done the same as the range. Takes the writes out that the range's last one had
 * not seen. A concurrent one must keep undo from writing, unless the floor hides that it is so. */
static void drop_unseen(const struct question *question, const struct undo_step *step,
                        struct event_list *writes)
{
    const struct node_record *node = &world_checker(question->world)->nodes[question->node];
    const struct history_event *wrong = nullptr;
    uint64_t last = 0;
    size_t kept = 0;

    for (size_t i = 0; i < writes->count; i++) {
        if (writes->events[i]->seq > last && is_in_range(question, writes->events[i])) {
            wrong = writes->events[i];
            last = wrong->seq;
        }
    }
    assert_non_null(wrong);
    for (size_t i = 0; wrong != nullptr && i < writes->count; i++) {
        const struct history_event *event = writes->events[i];

        if (has_dot(question->world, question->node, event, step->same))
            assert_true(history_has_payload(event, wrong->payload, wrong->payload_size));
        if (event == wrong || has_seen(question, wrong, event) || checker_is_below(node, event))
            writes->events[kept++] = event;
        else
            assert_true(has_seen(question, event, wrong) || step->verdict == UNDO_SAME);
    }
    writes->count = kept;
    met.repeats++;
}

/* The step must replace only values of the range, and leave what all other events would leave. */
static void assert_right(const struct question *question, const struct undo_step *step,
                         bool may_lack)
{
    struct event_list writes =
        checker_writes_of(world_checker(question->world), question->node, step->key);
    struct gossip_value old = {.size = sizeof(old)};
    size_t others = 0;
    size_t values = 0;
    bool is_among = false;

    if (step->same.seq > 0)
        drop_unseen(question, step, &writes);
    assert_true(gossip_values_next(step->old, &old) >= 0);
    assert_int_not_equal(step->verdict, old.count > 0 ? UNDO_DELETE : UNDO_PUT);
    for (size_t i = 0; i < writes.count; i++) {
        if (is_in_range(question, writes.events[i]))
            assert_nothing_hidden(question, writes.events[i]);
        else if (writes.events[i]->payload != nullptr && checker_is_sibling(&writes, i) &&
                 (step->same.seq == 0 || step->verdict != UNDO_SAME))
            assert_true(
                checker_may_lack(world_checker(question->world), question->node, writes.events[i]));
    }
    for (size_t i = 0; i < writes.count; i++) {
        if (!is_in_range(question, writes.events[i]))
            writes.events[others++] = writes.events[i];
    }
    writes.count = others;
    for (size_t i = 0; i < writes.count; i++) {
        if (writes.events[i]->payload == nullptr || !checker_is_sibling(&writes, i))
            continue;
        values++;
        is_among = is_among || history_has_payload(writes.events[i], old.data, old.data_size);
    }
    free(writes.events);
    assert_true(old.count == 0 ? values == 0 : is_among && (values == old.count || may_lack));
    met.puts_of_lacking += may_lack && step->verdict == UNDO_PUT;
}

/* Holds a whole plan against the oracle. Returns the verdict of its last key, or REFUSED. */
static int plan(const struct question *question)
{
    struct undo_step step;
    struct undo *undo;
    int result =
        undo_open(world_gossip(question->world, question->node), question->range, "", &undo);
    int verdict = UNDO_VERDICTS;

    assert_in_range(result, UNDO_POSSIBLE, UNDO_FORKED);
    met.obstacles[result]++;
    if (result != UNDO_POSSIBLE)
        return REFUSED;
    while ((result = undo_next(undo, &step)) > 0) {
        if (step.key == nullptr)
            continue;
        verdict = (int)step.verdict;
        met.verdicts[verdict]++;
        if (verdict == UNDO_PUT || verdict == UNDO_DELETE || verdict == UNDO_SAME)
            assert_right(question, &step, undo_may_lack(undo));
    }
    assert_int_equal(result, 0);
    undo_close(undo);
    return verdict;
}

static int plan_last_of(struct world *world, unsigned node, unsigned writer)
{
    struct gossip_dot dot = world_last_result(world, writer).dot;
    uint32_t author = node == writer ? dot.author : story_author(world, node, writer);

    return plan(&(struct question){world, node, {author, dot.seq, dot.seq}});
}

static void prune(struct world *world, unsigned node, uint64_t events)
{
    struct gossip_pruned pruned;

    world_ask_members(world, node);
    world_run(world, STORY_SECOND_MS);
    assert_int_equal(world_prune(world, node,
                                 &(struct gossip_retention){.size = sizeof(struct gossip_retention),
                                                            .keep_events = events},
                                 &pruned),
                     GOSSIP_OK);
}

/* ---- Stories. ---- */

/* The price is 1, A makes it 2, and B makes it 20. Then a fork takes the 2 away. */
STORY(fork_hides_the_old_value, .stores = ON_SQLITE, .seeds = 3)
{
    struct world *world = story_begin(story, NODES);

    story_puts(world, A, "1");
    story_meet(world);
    story_back_up(world, A);
    story_puts(world, A, "2");
    story_meet(world);
    story_puts(world, B, "20");
    story_meet(world);
    assert_int_equal(plan_last_of(world, C, B), UNDO_PUT);
    story_set_back(world, A);
    story_tells(world, A, "another branch");
    story_settle(world);
    assert_string_equal(story_values(world, B), "20");
    assert_int_equal(plan_last_of(world, B, B), UNDO_HIDDEN);
    assert_int_equal(plan_last_of(world, C, B), REFUSED);

    /* A mistake after the repair can be undone, also once the copies are pruned. */
    for (unsigned node = A; node < NODES; node++) {
        story_puts(world, node, keys[node]);
        story_meet(world);
        assert_int_equal(plan_last_of(world, node, node), UNDO_PUT);
        prune(world, node, 1);
        assert_int_equal(plan_last_of(world, node, node), UNDO_PUT);
    }
    story_end(story);
}

STORY(floor_reaches_an_open_plan, .seeds = 1)
{
    struct world *world = story_begin(story, 2);
    struct undo_step step;
    struct undo *undo;

    for (unsigned i = 0; i < KEYS; i++)
        story_puts(world, A, keys[i]);
    story_meet(world);
    assert_int_equal(undo_open(world_gossip(world, A),
                               (struct undo_range){story_author(world, A, A), 2, 3}, "", &undo),
                     UNDO_POSSIBLE);
    assert_int_equal(undo_next(undo, &step), 1);
    prune(world, A, 1);
    assert_int_equal(undo_next(undo, &step), GOSSIP_ERR_PRUNED);
    undo_close(undo);
    story_end(story);
}

/* ---- Seeded runs. ---- */

static void check_history(struct world *world, unsigned node)
{
    const struct node_record *record = &world_checker(world)->nodes[node];
    struct event_list writes = checker_writes_of(world_checker(world), node, STORY_KEY);
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip *gossip = world_gossip(world, node);
    struct gossip_history *history;
    uint64_t before = UINT64_MAX;
    size_t stored = 0;
    bool is_present;
    int found;

    for (size_t i = 0; i < writes.count; i++)
        stored += !checker_is_below(record, writes.events[i]);
    assert_int_equal(gossip_history_open(gossip, STORY_KEY, &history), GOSSIP_OK);
    while ((found = gossip_history_next(history, &value, &is_present)) > 0) {
        struct gossip_event event;
        size_t i = 0;

        while (i + 1 < writes.count && !has_dot(world, node, writes.events[i], value.dot))
            i++;
        assert_true(has_dot(world, node, writes.events[i], value.dot));
        assert_true(history_has_payload(writes.events[i], value.data, value.data_size));
        assert_int_equal(is_present, checker_is_sibling(&writes, i));
        assert_int_equal(gossip_event_get(gossip, value.dot, &event),
                         stored > 0 ? GOSSIP_OK : GOSSIP_ERR_PRUNED);
        if (stored == 0)
            continue;
        assert_true(event.delivery < before);
        before = event.delivery;
        stored--;
    }
    assert_true(found == 0 && stored == 0);
    gossip_history_close(history);
    free(writes.events);
}

/* The index gives the same events as the whole log, in the same order. */
static void check_log(struct gossip *gossip)
{
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    uint64_t deliveries[LOGGED_MAX] = {};
    struct gossip_event event;
    struct gossip_log *whole;
    struct key_log *keyed;
    size_t count = 0;
    int state;

    assert_int_equal(gossip_log_open(gossip, GOSSIP_LOG_EVENTS, &whole), GOSSIP_OK);
    while (count < LOGGED_MAX && gossip_log_next(whole, &event) > 0) {
        if (gossip_event_key(gossip, event.dot, key) > 0 && key[0] == STORY_KEY[0])
            deliveries[count++] = event.delivery;
    }
    gossip_log_close(whole);
    assert_int_equal(key_log_open(gossip, STORY_KEY, 0, LOGGED_MAX, &keyed), GOSSIP_OK);
    state = key_log_search(keyed, (unsigned)(16 * (count + 1))); /* Other keys cost no step. */
    assert_in_range(state, KEY_LOG_FOUND, KEY_LOG_GIVEN_UP);
    met.logs[state]++;
    while (state == KEY_LOG_FOUND && count > 0) {
        assert_int_equal(key_log_next(keyed, &event), 1);
        assert_int_equal(event.delivery, deliveries[--count]);
    }
    assert_true(state != KEY_LOG_FOUND || key_log_next(keyed, &event) == 0);
    key_log_close(keyed);
}

/* Plans all short ranges near the end of each author. */
static void check_node(struct world *world, unsigned node)
{
    static const struct gossip_query query = {.size = sizeof(query), .key = STORY_KEY};
    struct gossip *gossip = world_gossip(world, node);

    if (!world_read(world, node, &query, nullptr))
        return;
    for (uint32_t author = 0; author < gossip_author_count(gossip); author++) {
        uint64_t end = gossip_vclock_get(gossip_clock(gossip), author) + 1;

        for (uint64_t first = end - least(end - 1, RANGE_MAX); first <= end; first++) {
            for (uint64_t last = first; last <= end; last++)
                plan(&(struct question){world, node, {author, first, last}});
        }
    }
    check_history(world, node);
    check_log(gossip);
}

/* Some writes have the context of an earlier read, so that they spare values. */
static void write_any(struct world *world, unsigned node, struct splitmix *lots,
                      char *contexts[KEYS])
{
    uint64_t key = splitmix_below(lots, KEYS);
    char *context = world_context(world, node, keys[key]);
    struct gossip_publication put;
    char text[24];
    int error;

    snprintf(text, sizeof(text), "%u", (unsigned)splitmix_below(lots, 1000000));
    put = story_put_of(splitmix_below(lots, 5) == 0 ? nullptr : text,
                       splitmix_below(lots, 6) == 0 ? contexts[key] : nullptr);
    put.key = keys[key];
    put.ttl_ms = !put.deletes && splitmix_below(lots, 16) == 0 ? GOSSIP_TTL_MAX_MS : 0;
    error = world_tell_with(world, node, &put);
    assert_true(error == GOSSIP_OK || error == GOSSIP_ERR_NOT_FOUND);
    free(contexts[key]);
    contexts[key] = context;
}

static void forget_met(void)
{
    memset(&met, 0, sizeof(met));
}

static void judge_any_history(void)
{
    if (story_is_short() || getenv("GOSSIP_TEST_SEED") != nullptr)
        return;
    /* No history here has 65 values of a key, or a counter. cli_browsing.py has both. */
    for (unsigned i = 0; i < UNDO_VERDICTS; i++)
        assert_true(met.verdicts[i] > 0 || i == UNDO_CONFLICT || i == UNDO_COUNTER);
    for (unsigned i = 0; i <= UNDO_FORKED; i++)
        assert_true(met.obstacles[i] > 0);
    assert_true(met.puts_of_lacking > 0 && met.repeats > 0);
    assert_true(met.logs[KEY_LOG_GIVEN_UP] > 0 &&
                met.logs[KEY_LOG_FOUND] > met.logs[KEY_LOG_GIVEN_UP]);
}

STORY(any_history, .stores = ON_SQLITE, .first = forget_met, .then = judge_any_history)
{
    struct world *world = story_begin(story, NODES);
    struct splitmix lots = {story->seed};
    char *contexts[NODES + 1][KEYS] = {{nullptr}};
    uint64_t fork = story->seed % 4 == 0 ? STEPS : 5 + splitmix_below(&lots, 25);

    if (story->seed % 5 == 0)
        world_set_skew(world, C, INT64_C(48) * STORY_HOUR_MS);
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned node = (unsigned)splitmix_below(&lots, world_nodes(world));
        uint64_t lot = splitmix_below(&lots, 16);

        if (step == fork)
            story_back_up(world, A);
        if (step == fork + 12)
            story_set_back(world, A);
        if (step == 45)
            world_add(world); /* It takes a floor. */
        if (step == fork + 1 || step == fork + 12)
            write_any(world, A, &lots, contexts[A]);
        else if (lot < 10)
            write_any(world, node, &lots, contexts[node]);
        else if (lot < 11)
            world_split(world, 1 + node % 2);
        else if (lot < 14)
            world_heal(world);
        else
            prune(world, node, 1 + splitmix_below(&lots, 16));
        world_run(world, UINT64_C(10) << splitmix_below(&lots, 12));
        check_node(world, node);
    }
    for (unsigned i = 0; i < (NODES + 1) * KEYS; i++)
        free(contexts[i / KEYS][i % KEYS]);
    story_end(story);
}

/* Prunes in small steps, and plans between them. It either may compact, or thins the floor as a
 * full store does. */
static void prune_and_plan(struct world *world, unsigned node, uint64_t events, bool thins)
{
    const struct gossip_retention rules = {
        .size = sizeof(rules), .keep_events = events, .values_max = 2};
    struct gossip_pruned pruned;
    unsigned steps = 0;
    struct gossip *gossip = world_gossip(world, node);
    struct gossip_time *time = gossip->options.time;
    struct checker *checker = world_checker(world);

    world_ask_members(world, node);
    world_run(world, STORY_SECOND_MS);
    do {
        bool is_compacting = gossip->node->floor.compaction != nullptr;
        uint64_t side = gossip->node->floor.marks.side;

        assert_true(++steps < 10 * BURST);
        check_node(world, node);
        pruned = (struct gossip_pruned){.size = sizeof(pruned)};
        checker_set_retention(checker, &rules);
        gossip->room.quota.is_pruning = thins; /* The checker reads this. */
        assert_int_equal(prune_slice(gossip->node, &rules,
                                     thins ? PRUNE_THINNING : PRUNE_COMPACTING,
                                     time->ops->wall_ms(time), &pruned),
                         GOSSIP_OK);
        gossip->room.quota.is_pruning = false;
        checker_set_retention(checker, nullptr);
        met.compactions += is_compacting && gossip->node->floor.marks.side != side;
    } while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    met.thinned += gossip->node->floor.marks.is_thinned > 0;
}

static void judge_any_floor(void)
{
    if (story_is_short() || getenv("GOSSIP_TEST_SEED") != nullptr)
        return;
    assert_true(met.compactions > 0 && met.thinned > 0 && met.evictions > 0);
    assert_true(met.puts_of_lacking > 0 && met.verdicts[UNDO_UNKNOWN] > 0);
}

/* A compacts, B thins its floor, and C is evicted, which may take back some of its writes. */
STORY(any_floor, .stores = ON_SQLITE, .first = forget_met, .then = judge_any_floor)
{
    struct world *world = story_begin(story, NODES);
    struct splitmix lots = {story->seed};
    char *contexts[NODES][KEYS] = {{nullptr}};

    for (unsigned round = 0; round < 3; round++) {
        for (unsigned i = 0; i < BURST; i++) {
            unsigned node = (unsigned)splitmix_below(&lots, world_members_up(world));

            write_any(world, node, &lots, contexts[node]);
            world_run(world, UINT64_C(1) << splitmix_below(&lots, 12));
        }
        world_run(world, 10 * STORY_SECOND_MS);
        for (unsigned node = A; node < C; node++)
            prune_and_plan(world, node, 1 + splitmix_below(&lots, 10), node == B);
        if (round == 1)
            met.evictions += world_evict(world, C, A, splitmix_below(&lots, UINT32_MAX));
        world_run(world, 10 * STORY_SECOND_MS);
        check_node(world, A);
        check_node(world, B);
    }
    for (unsigned i = 0; i < NODES * KEYS; i++)
        free(contexts[i / KEYS][i % KEYS]);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
