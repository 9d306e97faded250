/* gossip/sim.h, as a user's test calls it. */
#include "gossip/sim.h"

#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/values.h"

/* What the program does besides SQL. */
static struct habits {
    bool leaves_open;
    bool echoes;
    int result; /* Of turn(). */
    struct gossip_sim *calls;
    sqlite3 *left;
    unsigned turns;
    unsigned results;
    unsigned popped;
} habits;

struct process {
    const struct gossip_sim_machine *machine;
    sqlite3 *db;
};

static sqlite3 *open_db(const struct gossip_sim_machine *machine)
{
    sqlite3 *db;

    /* The node's own file has this name too. */
    assert_int_equal(
        sqlite3_open_v2("node.db", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, machine->vfs),
        SQLITE_OK);
    return db;
}

static int start(void *context, const struct gossip_sim_machine *machine, void **ret_state)
{
    struct process *process = calloc(1, sizeof(*process));

    assert_ptr_equal(context, &habits);
    if (!process)
        return GOSSIP_ERR_NOMEM;
    *process = (struct process){machine, open_db(machine)};
    *ret_state = process;
    return 0;
}

static int turn(void *state)
{
    struct gossip *node = ((struct process *)state)->machine->node;
    struct gossip_result result;
    struct gossip_event event;
    uint64_t ticket;

    habits.turns++;
    while (gossip_result_pop(node, &result) == 1)
        habits.results++;
    while (gossip_event_pop(node, &event) == 1) {
        habits.popped++;
        if (habits.echoes)
            assert_int_equal(gossip_publish(node, "echo", 4, &ticket), GOSSIP_OK);
    }
    if (habits.calls)
        assert_int_equal(gossip_sim_do(habits.calls, "kill n1"), GOSSIP_ERR_INVALID);
    return habits.result;
}

static int sql(sqlite3 *db, const char *text)
{
    return sqlite3_exec(db, text, nullptr, nullptr, nullptr);
}

static int command(void *state, const char *text, char *ret_output, size_t size)
{
    const struct process *process = state;
    char **cells = nullptr;
    int rows = 0;
    int columns = 0;
    uint64_t ticket;
    int error;

    if (strncmp(text, "put ", 4) == 0)
        return gossip_publish_with(
            process->machine->node,
            &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                         .key = text + 4,
                                         .data = "x",
                                         .data_size = 1},
            &ticket);
    error = sqlite3_get_table(process->db, text, &cells, &rows, &columns, nullptr);
    snprintf(ret_output, size, "%s\n",
             error      ? sqlite3_errmsg(process->db)
             : rows > 0 ? cells[columns]
                        : "");
    sqlite3_free_table(cells);
    return error ? 3 : 0;
}

static void end(void *state)
{
    struct process *process = state;

    if (habits.leaves_open)
        habits.left = process->db;
    else
        assert_int_equal(sqlite3_close(process->db), SQLITE_OK);
    free(process);
}

static const struct gossip_sim_program program = {sizeof(program), &habits, start, turn,
                                                  command,         end};

static struct gossip_sim *begin(uint64_t seed, const char *lines)
{
    struct gossip_sim *sim;

    habits = (struct habits){};
    assert_int_equal(gossip_sim_open(seed, &program, &sim), GOSSIP_OK);
    if (gossip_sim_do(sim, lines) != 0)
        fail_msg("%s", gossip_sim_explain(sim));
    return sim;
}

static void says(struct gossip_sim *sim, int got, int wanted, const char *words)
{
    if (got != wanted || !strstr(gossip_sim_explain(sim), words))
        fail_msg("%d: %s", got, gossip_sim_explain(sim));
}

static void test_calls_are_checked(void **)
{
    struct gossip_sim_program bad = {.size = sizeof(bad)};
    struct gossip_sim *other;
    struct gossip_sim *sim;

    assert_int_equal(gossip_sim_open(1, &bad, &sim), GOSSIP_ERR_INVALID);
    bad = (struct gossip_sim_program){.size = 8, .start = start};
    assert_int_equal(gossip_sim_open(1, &bad, &sim), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_sim_open(1, &program, &sim), GOSSIP_OK);
    assert_int_equal(gossip_sim_open(1, &program, &other), GOSSIP_ERR_LOCKED);
    says(sim, gossip_sim_finish(sim, nullptr), GOSSIP_ERR_INVALID, "nothing was played");
    says(sim, gossip_sim_do(sim, ""), GOSSIP_ERR_INVALID, "expected nodes");
    says(sim, gossip_sim_do(sim, "nodes 9\nkill n10"), GOSSIP_ERR_INVALID,
         "script.lab:2: found n10");
    assert_null(gossip_sim_state(sim, "n1"));
    assert_int_equal(gossip_sim_do(sim, "nodes cart shop\r\nprogram \"./service\"\r\n"), 0);
    says(sim, gossip_sim_do(sim, "kill cart\n  start n9\n"), GOSSIP_ERR_INVALID, "\n    start n9");
    assert_string_equal(((struct process *)gossip_sim_state(sim, "cart"))->machine->name, "cart");
    says(sim, gossip_sim_do(sim, "push off"), GOSSIP_ERR_INVALID, "in the first call");
    says(sim, gossip_sim_do(sim, "stop cart\nclone cart as c"), GOSSIP_ERR_INVALID, "first call");
    habits.calls = sim;
    assert_int_equal(gossip_sim_do(sim, "at +1s kill cart"), 0);
    assert_null(gossip_sim_state(sim, "cart"));
    assert_null(gossip_sim_state(sim, "nobody"));
    says(sim, gossip_sim_finish(sim, "/dev/null/out"), GOSSIP_ERR_IO, "/dev/null/out");
    says(sim, gossip_sim_do(sim, "start cart"), GOSSIP_ERR_STOPPED, "finished");
    gossip_sim_close(sim);
    gossip_sim_close(nullptr);
}

static void test_time_passes_across_calls(void **)
{
    struct gossip_sim *sim = begin(1, "nodes 1\nevery 1s for 9s publish n1 \"\\#\"\nat +4500ms");

    assert_true(habits.turns >= 45);
    assert_int_equal(habits.popped, 5);
    assert_int_equal(
        gossip_sim_do(sim, "skew n1 +1h\nat +500ms\n"
                           "expect output n1 \"SELECT datetime()\" \"2027-01-15 09:00:05\""),
        0);
    assert_int_equal(gossip_sim_finish(sim, nullptr), 0);
    assert_int_equal(habits.popped, 9);  /* The run ends with the tenth turn. */
    assert_int_equal(habits.results, 0); /* Those of the script are not the program's. */
    gossip_sim_close(sim);
}

static void test_the_lab_sees_what_the_program_writes(void **)
{
    struct gossip_sim *sim =
        begin(7, "nodes 2\nat 2s partition n1 | n2\nrun * \"put k\"\nexpect events * 1");

    assert_int_equal(habits.results, 2);
    says(sim, gossip_sim_do(sim, "expect same-values"), 1, "with seed 7:");
    says(sim,
         gossip_sim_do(sim, "heal\nexpect same-values within 1m\nexpect no-loss\nexpect causal"), 1,
         "n2 has \"x\" for \"k\", from n2:1");
    says(sim, gossip_sim_do(sim, "every 1s for 3s run n1 \"nonsense\"\nat +5s"), 2,
         "it has ended with 3: \"near");
    says(sim, gossip_sim_do(sim, "expect output * \"SELECT random()\" same"), 3, "n2 prints \"");
    says(sim, gossip_sim_do(sim, "expect output n1 \"SELECT hex(zeroblob(40000))\" same"), 4,
         "more than 64 KiB");
    gossip_sim_close(sim);
}

static void test_files_share_the_faults_of_the_node(void **)
{
    struct gossip_sim *sim = begin(
        1, "nodes 1\n"
           "run n1 \"PRAGMA synchronous=EXTRA; CREATE TABLE t(x); INSERT INTO t VALUES (1)\"\n"
           "stop n1\nbackup n1\nstart n1\n"
           "run n1 \"PRAGMA synchronous=OFF; INSERT INTO t VALUES (2)\"\n"
           "at +1s power-loss n1\nstart n1\n"
           "expect output n1 \"SELECT sum(x) FROM t\" \"1\"\n"
           "run n1 \"PRAGMA synchronous=OFF; INSERT INTO t VALUES (4)\"\n"
           "at +1s kill n1\nstart n1\n"
           "expect output n1 \"SELECT sum(x) FROM t\" \"5\"\n"
           "disk n1 full for 1s\n"
           "run n1 \"INSERT INTO t VALUES (8)\"\n"
           "at +2s expect output n1 \"SELECT sum(x) FROM t\" \"5\"\n"
           "stop n1\nrestore n1\nstart n1\n"
           "expect output n1 \"SELECT sum(x) FROM t\" \"1\"");
    const struct process *process = gossip_sim_state(sim, "n1");
    sqlite3 *second = open_db(process->machine);

    assert_int_equal(sql(process->db, "BEGIN; INSERT INTO t VALUES (16)"), SQLITE_OK);
    assert_int_equal(sql(second, "SELECT * FROM t"), SQLITE_OK);
    assert_int_equal(sql(second, "DELETE FROM t"), SQLITE_BUSY);
    assert_int_equal(sql(process->db, "COMMIT"), SQLITE_OK);
    assert_int_equal(sql(second, "DELETE FROM t"), SQLITE_OK);
    sqlite3_close(second);
    assert_int_equal(gossip_sim_finish(sim, nullptr), 0);
    gossip_sim_close(sim);
}

static void test_faults_of_the_program_fail_the_run(void **)
{
    struct gossip_sim *sim = begin(1, "nodes 1\nrun n1 \"CREATE TABLE t(x)\"");
    unsigned found = 0;

    habits.leaves_open = true;
    says(sim, gossip_sim_do(sim, "kill n1\nstart n1"), GOSSIP_ERR_STOPPED,
         "left the file node.db open");
    gossip_sim_close(sim);
    assert_int_equal(sqlite3_close(habits.left), SQLITE_OK);

    sim = begin(1, "nodes 1");
    habits.result = -99;
    assert_int_equal(gossip_sim_do(sim, "at +1s"), 0);
    says(sim, gossip_sim_finish(sim, nullptr), 1, "turn() has returned -99");
    gossip_sim_close(sim);

    sim = begin(1, "nodes 1");
    habits.result = GOSSIP_ERR_NOMEM; /* That is -1, which a program returns for any failure. */
    assert_int_equal(gossip_sim_do(sim, "at +1s"), 0);
    says(sim, gossip_sim_finish(sim, nullptr), 1, "turn() has returned -1");
    gossip_sim_close(sim);

    for (uint64_t seed = 1; seed <= 5; seed++) { /* A kill does not hide that, nor come later. */
        sim = begin(seed, "nodes 1\nat 1s publish n1");
        habits.result = -99;
        assert_int_equal(gossip_sim_do(sim, "run n1 \"SELECT 1\"\npower-loss n1"), 0);
        habits.result = 0;
        assert_int_equal(
            gossip_sim_do(sim, "start n1\nload 9/s for 9s\nat +9s expect events n1 >= 80"), 0);
        if (gossip_sim_finish(sim, nullptr) == 1)
            found += strstr(gossip_sim_explain(sim), "-99") != nullptr;
        gossip_sim_close(sim);
    }
    assert_true(found > 0);

    sim = begin(1, "nodes 1");
    habits.echoes = true;
    assert_int_equal(
        gossip_sim_do(sim, "disk n1 slow 5ms for 9s\npublish n1\nat +1s run n1 \"SELECT 1\""), 0);
    gossip_sim_close(sim);

    sim = begin(1, "nodes 1");
    habits.echoes = true;
    says(sim, gossip_sim_do(sim, "publish n1\nat +1h"), GOSSIP_ERR_STOPPED, "its own events?");
    gossip_sim_close(sim);
}

/* Returns a random number of SQLite from within a run, and one from after it. */
static void draw(uint64_t seed, uint64_t ret_numbers[2])
{
    struct gossip_sim *sim = begin(seed, "nodes 3\nlink loss 20%\nload 5/s for 3s\nat +5s");

    sqlite3_randomness(sizeof(*ret_numbers), &ret_numbers[0]);
    ret_numbers[0] += habits.turns;
    gossip_sim_close(sim);
    sqlite3_randomness(sizeof(*ret_numbers), &ret_numbers[1]);
}

static void test_a_seed_repeats_and_leaves_sqlite_as_it_was(void **)
{
    const sqlite3_vfs *before = sqlite3_vfs_find(nullptr);
    uint64_t numbers[3][2];

    for (unsigned i = 0; i < 3; i++)
        draw(1 + i / 2, numbers[i]);
    assert_int_equal(numbers[0][0], numbers[1][0]);
    assert_int_not_equal(numbers[0][0], numbers[2][0]);
    assert_int_not_equal(numbers[0][1], numbers[1][1]);
    assert_ptr_equal(sqlite3_vfs_find(nullptr), before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_seed_repeats_and_leaves_sqlite_as_it_was),
        cmocka_unit_test(test_calls_are_checked),
        cmocka_unit_test(test_time_passes_across_calls),
        cmocka_unit_test(test_the_lab_sees_what_the_program_writes),
        cmocka_unit_test(test_files_share_the_faults_of_the_node),
        cmocka_unit_test(test_faults_of_the_program_fail_the_run),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
