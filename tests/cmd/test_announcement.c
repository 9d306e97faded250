/*
 * The promise of `gossip announce`, over drawn histories. A model of one key stands in for the
 * node. Its writes never fail, and the verb's last delete is left to cli_announce.py.
 */
#include "cmd/verbs/follow/announcement.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

#include "tests/support/property.h"

constexpr int INTERVAL_MS = 2000;
constexpr int TTL_MS = 60000;
constexpr int VALUES_MAX = 64;
/* The rounds within which the entry equals the check. */
constexpr int DOWN_WITHIN = 5;
constexpr int UP_WITHIN = 34;
constexpr int UP_DESPITE_FAILURES_WITHIN = 90;
constexpr int QUIET_ROUNDS = 200;
constexpr int RIVAL_WRITES_LEAST = 4;
constexpr int RIVAL_PAUSE_ROUNDS = 65; /* After so long, a rival has not kept writing. */

struct held {
    unsigned number; /* Of the write. A context is the highest one that it covers. */
    unsigned node;   /* 0 is ours. */
    unsigned epoch;
    bool has_our_data;
    uint64_t ttl_ms;
    uint64_t put_ms;
};

static struct model {
    struct held held[VALUES_MAX]; /* The newest first. */
    size_t count;
    unsigned writes; /* By anybody. */
    unsigned epoch;
    uint64_t now_ms;
    bool is_away;
    struct check check;
    struct announcement rules;
    unsigned rival_writes; /* Since the announcer's start, without a pause. */
    unsigned calm_rounds;
    enum action last;
} model;

static void hold(struct held value)
{
    assert_true(model.count < VALUES_MAX);
    memmove(model.held + 1, model.held, model.count++ * sizeof(value));
    value.number = ++model.writes;
    value.put_ms = model.now_ms;
    model.held[0] = value;
}

/* Removes the values that a context covers, and those that have expired. */
static void drop(unsigned long covered, bool is_delete)
{
    size_t kept = 0;

    for (size_t i = 0; i < model.count; i++) {
        struct held value = model.held[i];

        if (value.number <= covered)
            assert_true(!is_delete || value.node == 0 || value.has_our_data);
        else if (value.ttl_ms == 0 || model.now_ms < value.put_ms + value.ttl_ms)
            model.held[kept++] = value;
    }
    model.count = kept;
}

/* As after `kill -9`, the key stays as it is. */
static void start(uint64_t ttl_ms)
{
    announcement_clear(&model.rules);
    model.rules = (struct announcement){.value = "v", .ttl_ms = ttl_ms, .interval_ms = INTERVAL_MS};
    model.check = (struct check){.passes_needed = 1};
    model.rival_writes = 0;
}

static void read_key(struct reading *reading)
{
    static struct json_value items[VALUES_MAX];
    static char dots[VALUES_MAX][32];
    static uint8_t data[] = "xv";

    for (size_t i = 0; i < model.count; i++) {
        snprintf(dots[i], sizeof(dots[i]), "n%u#%u:1", model.held[i].node, model.held[i].epoch);
        items[i] = (struct json_value){.dot = dots[i],
                                       .data = data + model.held[i].has_our_data,
                                       .size = 1,
                                       .ttl_ms = model.held[i].ttl_ms};
    }
    *reading =
        (struct reading){.values = {.items = items, .count = model.count}, .time_ms = model.now_ms};
    assert_true(asprintf(&reading->values.context, "%u", model.writes) > 0);
    assert_true(asprintf(&reading->author, "n0#%u", model.epoch) > 0);
}

static bool is_write(enum action action)
{
    return action != ACTION_NONE && action < ACTION_LEAVE_TWIN;
}

static enum action run_round(bool passes)
{
    struct reading reading;
    enum action action;

    model.now_ms += INTERVAL_MS;
    drop(0, false);
    model.calm_rounds += !model.is_away;
    if (model.calm_rounds > RIVAL_PAUSE_ROUNDS)
        model.rival_writes = 0;
    check_judge(&model.check, passes);
    if (!announcement_follow(&model.rules, &model.check) || model.is_away)
        return ACTION_NONE;
    read_key(&reading);
    announcement_classify(&model.rules, &reading);
    action = model.last = announcement_decide(&model.rules, &reading);
    if (is_write(action)) {
        unsigned long covered = strtoul(announcement_context(&model.rules, &reading), nullptr, 10);

        drop(covered, model.rules.goal != GOAL_UP);
        if (model.rules.goal == GOAL_UP)
            hold((struct held){0, 0, model.epoch, true, model.rules.ttl_ms});
        announcement_note_write(&model.rules);
    }
    if (action == ACTION_YIELD)
        assert_in_range(model.rival_writes, RIVAL_WRITES_LEAST, UINT32_MAX);
    else
        announcement_remember(&model.rules, &reading, action);
    free(reading.values.context);
    free(reading.author);
    return action;
}

static void write_as_another(uint64_t *random)
{
    bool deletes = random_below(random, 5) == 0;

    if (deletes || model.count > VALUES_MAX / 2 || random_below(random, 3) > 0)
        model.count = 0; /* Else the write is concurrent. */
    if (deletes)
        return;
    hold((struct held){0, (unsigned)random_below(random, 2), model.epoch, random_below(random, 2)});
    model.rival_writes++;
    model.calm_rounds = 0;
    if (model.count > 1 && random_below(random, 2) == 0) { /* It has the older stamp. */
        struct held newest = model.held[1];

        model.held[1] = model.held[0];
        model.held[0] = newest;
    }
}

static bool happens(uint64_t *random, uint64_t once_in)
{
    return once_in > 0 && random_below(random, once_in) == 0;
}

/* Returns false if the verb has ended with 5. Each kind of event is left out of some histories. */
static bool play_history(uint64_t *random)
{
    static const uint64_t rates[] = {0, 0, 4, 20, 100};
    enum { TURN, SLIP, RESTART, EPOCH, RIVAL, AWAY, KINDS };
    uint64_t once_in[KINDS];
    bool is_healthy = random_below(random, 2);

    for (size_t i = 0; i < KINDS; i++)
        once_in[i] = rates[random_below(random, sizeof(rates) / sizeof(rates[0]))];
    for (uint64_t rounds = 1 + random_below(random, 400); rounds > 0; rounds--) {
        is_healthy ^= happens(random, once_in[TURN]);
        model.is_away ^= happens(random, once_in[AWAY]);
        model.epoch += happens(random, once_in[EPOCH]);
        if (happens(random, once_in[RESTART]))
            start(random_below(random, 3) * TTL_MS);
        if (happens(random, once_in[RIVAL]))
            write_as_another(random);
        if (run_round(is_healthy && !happens(random, once_in[SLIP])) == ACTION_YIELD)
            return false;
    }
    model.is_away = false;
    return true;
}

static void require_listed(void)
{
    assert_int_equal(model.count, 1);
    assert_true(model.held[0].node == 0 && model.held[0].has_our_data);
    assert_int_equal(model.held[0].epoch, model.epoch);
    assert_int_equal(model.held[0].ttl_ms, model.rules.ttl_ms);
}

/* The verb says so if it leaves a twin's value, or one that no delete can reach alone. */
static void require_unlisted(void)
{
    for (size_t i = 0; i < model.count && model.last != ACTION_CANNOT_DELETE; i++)
        assert_true(!model.held[i].has_our_data ||
                    (model.held[i].node != 0 && model.last == ACTION_LEAVE_TWIN));
    assert_true(model.last != ACTION_CANNOT_DELETE || model.count > 1);
}

static void test_entry_comes_to_equal_the_check_and_the_writes_stop(void **)
{
    static const struct {
        unsigned fails_each; /* 0: no check fails. */
        unsigned within;
    } ends[] = {{1, DOWN_WITHIN}, {0, UP_WITHIN}, {15, UP_DESPITE_FAILURES_WITHIN}};
    uint64_t random = random_start();
    unsigned histories = random_rounds(10000);
    unsigned yielded = 0;

    for (unsigned history = 0; history < histories; history++) {
        unsigned each = ends[history % 3].fails_each;
        unsigned within = ends[history % 3].within;
        unsigned renewals = 0;
        bool runs;

        announcement_clear(&model.rules);
        model = (struct model){.now_ms = 1};
        start(random_below(&random, 3) * TTL_MS);
        runs = play_history(&random);
        for (unsigned round = 1; runs && round <= within + QUIET_ROUNDS; round++) {
            enum action action = run_round(each == 0 || round % each != 0);

            runs = action != ACTION_YIELD;
            if (round <= within)
                continue;
            assert_true(runs && (!is_write(action) || action == ACTION_RENEW));
            renewals += action == ACTION_RENEW;
            if (each == 1)
                require_unlisted();
            else
                require_listed();
        }
        assert_in_range(renewals, 0,
                        model.rules.ttl_ms == 0
                            ? 0
                            : 1 + QUIET_ROUNDS * INTERVAL_MS * RENEWALS_IN_A_TTL / TTL_MS);
        yielded += !runs;
    }
    assert_in_range(yielded, 1, histories / 2);
}

static void test_service_that_fails_three_checks_in_ten_stays_out(void **)
{
    uint64_t random = random_start();
    unsigned writes = 0;

    announcement_clear(&model.rules);
    model = (struct model){.now_ms = 1};
    start(0);
    for (unsigned round = 0; round < 86400000 / INTERVAL_MS; round++)
        writes += is_write(run_round(random_below(&random, 10) >= 3));
    assert_in_range(writes, 2, 40);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_entry_comes_to_equal_the_check_and_the_writes_stop),
        cmocka_unit_test(test_service_that_fails_three_checks_in_ten_stays_out),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
