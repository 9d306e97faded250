/*
 * The museum: every mistake in it is found by campaigns, and named for what it is; and a node that
 * makes none of them passes the same campaigns.
 *
 *     test_museum tests/museum/README.md       all of it
 *     test_museum --exhibit NAME SEED          one campaign, told as it goes
 *     test_museum --exhibit NAME SEED intact   the same, without the mistake
 */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/state/museum.h"
#include "tests/campaign/campaign.h"
#include "tests/museum/plans.h"
#include "tests/museum/scenes.h"

constexpr int SEEDS = 200;    /* Within so many campaigns each mistake is found ... */
constexpr int SEEDS_MIN = 20; /* ... and in so many, at least, never called by another name. */

struct exhibit {
    enum museum_exhibit mistake;
    enum invariant invariant; /* Which must name it. */
    plan_drawer *draw;        /* The campaigns that find it, */
    scene_player *scene;      /* or, where draw is NULL, the scenes. */
    uint64_t found;           /* The first seed that did. */
};

static struct exhibit exhibits[] = {
    {MUSEUM_SEND_EARLY, INVARIANT_DURABLE, plan_draw_usual, nullptr, 0},
    {MUSEUM_MERGE_DIGEST, INVARIANT_DURABLE, plan_draw_usual, nullptr, 0},
    {MUSEUM_CLOCK_APART, INVARIANT_DURABLE, plan_draw_usual, nullptr, 0},
    {MUSEUM_REUSE_COUNTER, INVARIANT_NO_REUSE, plan_draw_usual, nullptr, 0},
    {MUSEUM_DELIVER_EARLY, INVARIANT_CLOSED, plan_draw_usual, nullptr, 0},
    {MUSEUM_TICK_ON_MERGE, INVARIANT_CAUSAL, plan_draw_usual, nullptr, 0},
    {MUSEUM_RESERIALISE, INVARIANT_BYTES, plan_draw_empty, nullptr, 0},
    {MUSEUM_GO_ON, INVARIANT_DURABLE, plan_draw_usual, nullptr, 0},
    {MUSEUM_SYNC_NORMAL, INVARIANT_DURABLE, plan_draw_usual, nullptr, 0},
    {MUSEUM_UNBOUNDED_HOLD, INVARIANT_BOUNDS, plan_draw_flood, nullptr, 0},
    {MUSEUM_IGNORE_SIDE, INVARIANT_NO_REUSE, nullptr, scene_side_file, 0},
    {MUSEUM_EPOCH_OF_TIME, INVARIANT_NO_REUSE, nullptr, scene_dead_battery, 0},
    {MUSEUM_NO_HEADS, INVARIANT_AGREEMENT, nullptr, scene_even_fork, 0},
    {MUSEUM_OLD_EPOCH, INVARIANT_NO_REUSE, nullptr, scene_copied_back, 0},
    {MUSEUM_STAND_STILL, INVARIANT_AGREEMENT, nullptr, scene_uneven_fork, 0},
    {MUSEUM_FIRST_COMES, INVARIANT_ORDER, nullptr, scene_later_records, 0},
    {MUSEUM_ALL_IS_WELL, INVARIANT_HEALTH, plan_draw_nights, nullptr, 0},
    {MUSEUM_CRY_WOLF, INVARIANT_HEALTH, plan_draw_usual, nullptr, 0},
    {MUSEUM_NEVER_TOLD, INVARIANT_RETURN, plan_draw_undone_leaving, nullptr, 0},
    {MUSEUM_READY_EARLY, INVARIANT_READY, plan_draw_late_start, nullptr, 0},
    {MUSEUM_DEAF_JUDGE, INVARIANT_LIVING, plan_draw_lonely_server, nullptr, 0},
    {MUSEUM_ASK_AGAIN, INVARIANT_TRAFFIC, plan_draw_pruned_fork, nullptr, 0},
    {MUSEUM_TRUST_WRITER, INVARIANT_LIMITS, nullptr, scene_lying_shop, 0},
    {MUSEUM_ANY_FLOOR, INVARIANT_LIMITS, nullptr, scene_lying_shop, 0},
};

constexpr int EXHIBITS = sizeof(exhibits) / sizeof(exhibits[0]);

static_assert(EXHIBITS == MUSEUM_REVIVE - 1, "museum_lab.py shows the later ones by scripts.");

static const char *page_path;

/* The campaign or scene that exhibit is shown by, with that mistake or without. */
static void run(const struct exhibit *exhibit, enum museum_exhibit mistake, uint64_t seed,
                world_narrator *narrator, struct campaign_result *ret_result)
{
    struct plan plan;

    museum_exhibit = mistake;
    if (exhibit->draw == nullptr) {
        exhibit->scene(seed, narrator, ret_result);
    } else {
        exhibit->draw(&plan, seed);
        campaign_run(&plan, narrator, nullptr, ret_result);
        plan_clear(&plan);
    }
    museum_exhibit = MUSEUM_NONE;
}

static void print_violation(const char *name, uint64_t seed, const struct violation *violation)
{
    printf("%s, seed %" PRIu64 ", at %" PRIu64 ".%03u s: %s %s: %s\n", name, seed,
           violation->time_ms / 1000, (unsigned)(violation->time_ms % 1000),
           invariant_letter(violation->invariant), invariant_name(violation->invariant),
           violation->witness);
}

/* Campaigns find the mistake, and whenever one does it is named for what it is. */
static void test_mistake_is_named(void **state)
{
    struct exhibit *exhibit = *state;
    const char *name = museum_name(exhibit->mistake);
    unsigned times = 0;
    uint64_t seed = 1;

    for (; seed <= SEEDS_MIN || (seed <= SEEDS && exhibit->found == 0); seed++) {
        struct campaign_result result;

        run(exhibit, exhibit->mistake, seed, nullptr, &result);
        if (result.violation.invariant == INVARIANT_NONE)
            continue;
        times++;
        if (exhibit->found != 0 && result.violation.invariant == exhibit->invariant)
            continue;
        print_violation(name, seed, &result.violation);
        if (result.violation.invariant != exhibit->invariant)
            fail_msg("%s is to be caught by %s; see it with --exhibit %s %" PRIu64, name,
                     invariant_letter(exhibit->invariant), name, seed);
        exhibit->found = seed;
    }
    printf("caught in %u of %" PRIu64 " campaigns\n", times, seed - 1);
    assert_true(exhibit->found > 0);
}

static bool are_shown_alike(const struct exhibit *exhibit, const struct exhibit *other)
{
    return exhibit->draw == other->draw && exhibit->scene == other->scene;
}

/* What caught them was the mistakes, not the campaigns and scenes. */
static void test_intact_node_passes(void **)
{
    for (size_t i = 0; i < EXHIBITS; i++) {
        uint64_t last = SEEDS_MIN;
        bool is_first = true;

        for (size_t j = 0; j < EXHIBITS; j++) {
            if (!are_shown_alike(&exhibits[i], &exhibits[j]))
                continue;
            is_first = is_first && j >= i;
            if (exhibits[j].found > last)
                last = exhibits[j].found;
        }
        for (uint64_t seed = 1; is_first && seed <= last; seed++) {
            struct campaign_result result;

            run(&exhibits[i], MUSEUM_NONE, seed, nullptr, &result);
            if (result.violation.invariant != INVARIANT_NONE) {
                print_violation("the intact node", seed, &result.violation);
                fail_msg("see it with --exhibit %s %" PRIu64 " intact",
                         museum_name(exhibits[i].mistake), seed);
            }
        }
    }
}

static char *read_page(void)
{
    FILE *file = fopen(page_path, "rb");
    char *text = malloc(1 << 20);
    size_t size;

    assert_non_null(file);
    assert_non_null(text);
    size = fread(text, 1, (1 << 20) - 1, file);
    text[size] = '\0';
    fclose(file);
    return text;
}

/* The page lists every exhibit, and the seed that it names does show it. */
static void test_page_is_true(void **)
{
    char *page = read_page();
    unsigned wrong = 0;

    for (size_t i = 0; i < EXHIBITS; i++) {
        const struct exhibit *exhibit = &exhibits[i];
        const char *name = museum_name(exhibit->mistake);
        struct campaign_result result = {};
        char row[128];
        const char *found;

        snprintf(row, sizeof(row), "\n- `%s` (%s %s, seed ", name,
                 invariant_letter(exhibit->invariant), invariant_name(exhibit->invariant));
        found = strstr(page, row);
        if (found != nullptr)
            run(exhibit, exhibit->mistake, strtoull(found + strlen(row), nullptr, 10), nullptr,
                &result);
        if (result.violation.invariant == exhibit->invariant)
            continue;
        printf("%s has to have the line%s%" PRIu64 "): ...\n", page_path, row, exhibit->found);
        wrong++;
    }
    free(page);
    assert_int_equal(wrong, 0);
}

static void narrate(void *, uint64_t time_ms, const char *line)
{
    printf("%8" PRIu64 ".%03u  %s\n", time_ms / 1000, (unsigned)(time_ms % 1000), line);
}

static int tell(const char *name, uint64_t seed, bool is_intact)
{
    enum museum_exhibit mistake = museum_find(name);
    struct campaign_result result;

    for (size_t i = 0; i < EXHIBITS; i++) {
        if (exhibits[i].mistake != mistake)
            continue;
        run(&exhibits[i], is_intact ? MUSEUM_NONE : mistake, seed, narrate, &result);
        if (result.violation.invariant != INVARIANT_NONE)
            print_violation(name, seed, &result.violation);
        return result.violation.invariant != INVARIANT_NONE;
    }
    fprintf(stderr, "there is no exhibit %s\n", name);
    return 2;
}

int main(int argc, char **argv)
{
    struct CMUnitTest tests[EXHIBITS + 2];

    if (argc >= 4 && strcmp(argv[1], "--exhibit") == 0)
        return tell(argv[2], strtoull(argv[3], nullptr, 10), argc > 4);
    if (argc != 2) {
        fprintf(stderr, "usage: %s PAGE | --exhibit NAME SEED [intact]\n", argv[0]);
        return 2;
    }
    page_path = argv[1];
    for (size_t i = 0; i < EXHIBITS; i++)
        tests[i] = (struct CMUnitTest){.name = museum_name(exhibits[i].mistake),
                                       .test_func = test_mistake_is_named,
                                       .initial_state = &exhibits[i]};
    tests[EXHIBITS] = (struct CMUnitTest)cmocka_unit_test(test_intact_node_passes);
    tests[EXHIBITS + 1] = (struct CMUnitTest)cmocka_unit_test(test_page_is_true);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
