/*
 * The check of --strict: has the script checked all that it has done?
 *
 * The warnings count a write as checked by any expectation after it. That is too little here,
 * because `expect causal` holds even if no write arrives anywhere.
 */
#include "cmd/lab/sim/play/play_state.h"

#include <string.h>

#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/script/script_check.h"

constexpr int LINES_MAX = 8; /* Of unchecked writes in the witness. */

void play_owe_write(struct play *play, const struct statement *statement, unsigned node)
{
    struct owed *owed = &play->owed;
    size_t index = (size_t)(statement - play->script->statements);

    while (owed->write_count <= index)
        *ROOM_ADD(owed->writes, owed->write_count, owed->write_capacity) = (struct owed_write){};
    owed->writes[index] =
        (struct owed_write){.is_made = true, .is_owed = true, .last_ms = play_now(play)};
    owed->last_writes[node] = index + 1;
}

/* Whether the statement can write this key. Anything may stand from its first mark to its last. */
static bool can_write(const struct statement *write, const char *key)
{
    const struct script_marks *marks = &write->key_marks;
    size_t length = strlen(key);
    const char *tail;

    if (!write->key || marks->count == 0)
        return write->key && strcmp(write->key, key) == 0;
    tail = write->key + marks->items[marks->count - 1].at;
    return length > strlen(write->key) && strncmp(write->key, key, marks->items[0].at) == 0 &&
           strcmp(key + length - strlen(tail), tail) == 0;
}

/* Whether the check can fail because some write is missing, also one of the user's own program. */
static bool needs_writes(const struct statement *check)
{
    if (check->expectation == EXPECT_VALUES)
        return (check->value_count > 0) != check->is_negated;
    /* Fewer events only make it easier to stay below a limit. */
    return statement_has(check, TRAIT_OF_WRITES) &&
           check->comparison != (check->is_negated ? COMPARE_AT_LEAST : COMPARE_AT_MOST);
}

static bool is_about(const struct statement *check, const struct statement *write)
{
    if (check->expectation == EXPECT_SUM)
        return write->kind == STATEMENT_ADD && can_write(write, check->key);
    return check->expectation == EXPECT_VALUES
               ? write->kind != STATEMENT_ADD && can_write(write, check->key)
               : needs_writes(check);
}

/* Returns whether the check is about any write so far. */
static bool settle_writes(struct play *play, const struct statement *check)
{
    struct owed *owed = &play->owed;
    bool is_about_any = false;

    for (size_t i = 0; i < owed->write_count; i++) {
        if (!owed->writes[i].is_made || !is_about(check, &play->script->statements[i]))
            continue;
        owed->writes[i].is_owed = false;
        is_about_any = true;
    }
    /* A check with a time does not wait for a slow write, and so may have come before it. */
    for (unsigned i = 0; i < play->script->node_count; i++)
        if (owed->last_writes[i] > 0 && play_runs(play, i) &&
            play->stage->ops->waiting(play->stage, node_set_of(i), true) > 0)
            owed->writes[owed->last_writes[i] - 1].is_owed = true;
    return is_about_any;
}

static void settle_nodes(struct play *play, const struct statement *check, bool is_of_writes)
{
    for (unsigned i = 0; i < play->script->node_count; i++) {
        struct owed_node *owed = &play->owed.nodes[i];
        bool is_judged = play_runs(play, i) || node_set_has(&play->asked.covered, i);
        bool is_told = check->spares_down || node_set_has(&check->others, i);

        if (!statement_has(check, TRAIT_OF_NODES) || !node_set_has(&check->nodes, i))
            continue;
        if (is_judged && (is_of_writes || !owed->is_of_writes))
            *owed = (struct owed_node){};
        else if (!is_judged && !is_told && node_set_has(&play->asked.without, i) &&
                 (owed->line == 0 || is_of_writes > owed->is_of_writes))
            *owed = (struct owed_node){check->line, is_of_writes};
    }
}

void play_settle_owed(struct play *play, const struct statement *check)
{
    bool is_of_writes = settle_writes(play, check) || needs_writes(check);

    settle_nodes(play, check, is_of_writes);
}

static void tell_writes(const struct play *play, struct text *witness)
{
    size_t count = 0;

    for (size_t i = 0; i < play->owed.write_count; i++) {
        if (!play->owed.writes[i].is_owed || count++ >= LINES_MAX)
            continue;
        text_print(witness, "line %u: no check of its writes comes after the last of them, at %s\n",
                   play->script->statements[i].line,
                   units_write_exactly(play->owed.writes[i].last_ms).text);
    }
    if (count > LINES_MAX)
        text_print(witness, "and %zu more\n", count - LINES_MAX);
    if (count > 0)
        text_add(witness,
                 "  add `expect converged within 1m` after that time; `wait TIME` before a "
                 "check makes it later\n");
}

static void tell_nodes(const struct play *play, struct text *witness)
{
    struct node_set nodes = {};
    unsigned line = 0;
    char names[256];

    for (unsigned i = 0; i < play->script->node_count; i++) {
        unsigned owed = play->owed.nodes[i].line;

        if (owed == 0 || play->stage->journal->nodes[i].is_out)
            continue;
        node_set_add(&nodes, i);
        line = line == 0 || owed < line ? owed : line;
    }
    if (line == 0)
        return;
    script_names(play->script, nodes, names, sizeof(names));
    text_print(witness,
               "line %u: checks left out %s, which did not run, and none made up for it\n"
               "  check again when all nodes are back, or name the nodes that you mean, or write "
               "`running` for them, as in `expect converged running`\n",
               line, names);
}

void play_tell_owed(const struct play *play, struct text *ret_witness)
{
    struct omissions omissions = play->stage->journal->omissions;
    unsigned early = script_find_early_check(play->script);

    /* The run counts no early check whose `within` has outlasted the load. That is the luck of a
     * seed, and `lab check` has said that the script fails. */
    omissions_add(&omissions, OMISSION_EARLY_CHECK, early > 0, early);
    omissions_print_strict(&omissions, ret_witness);
    tell_writes(play, ret_witness);
    tell_nodes(play, ret_witness);
}
