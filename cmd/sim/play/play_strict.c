/*
 * The check of --strict: has the script checked all that it has done?
 *
 * The warnings count a write as checked by any expectation after it. That is too little here,
 * because `expect causal` holds even if no write arrives anywhere.
 */
#include "cmd/sim/play/play_state.h"

#include <string.h>

#include "cmd/base/allocate.h"

enum { LINES_MAX = 8 }; /* Of unchecked writes in the witness. */

static bool runs(const struct play *play, unsigned node)
{
    return journal_process(play->stage->journal, node) == PROCESS_UP;
}

void play_owe_write(struct play *play, const struct statement *statement, unsigned node)
{
    struct owed *owed = &play->owed;
    size_t index = (size_t)(statement - play->script->statements);

    while (owed->write_count <= index)
        *ROOM_ADD(owed->writes, owed->write_count, owed->write_capacity) = false;
    owed->writes[index] = true;
    owed->last_writes[node] = index + 1;
}

static bool is_about(const struct statement *check, const struct statement *write)
{
    if (check->expectation != EXPECT_VALUES)
        return statement_has(check, TRAIT_OF_WRITES);
    return write->key && (write->key_marks.count > 0 || strcmp(write->key, check->key) == 0);
}

static void settle_writes(struct play *play, const struct statement *check)
{
    struct owed *owed = &play->owed;

    for (size_t i = 0; i < owed->write_count; i++)
        owed->writes[i] = owed->writes[i] && !is_about(check, &play->script->statements[i]);
    /* A check with a time does not wait for a slow write, and so may have come before it. */
    for (unsigned i = 0; i < play->script->node_count; i++)
        if (owed->last_writes[i] > 0 && runs(play, i) &&
            play->stage->ops->waiting(play->stage, node_set_of(i), true) > 0)
            owed->writes[owed->last_writes[i] - 1] = true;
}

static void settle_nodes(struct play *play, const struct statement *check)
{
    bool is_of_writes = statement_has(check, TRAIT_OF_WRITES);

    for (unsigned i = 0; i < play->script->node_count; i++) {
        struct owed_node *owed = &play->owed.nodes[i];
        bool is_judged = runs(play, i) || node_set_has(&play->asked.covered, i);
        bool is_told = check->spares_down || node_set_has(&check->others, i);

        if (!statement_has(check, TRAIT_OF_NODES) || !node_set_has(&check->nodes, i))
            continue;
        if (is_judged && (is_of_writes || !owed->is_of_writes))
            *owed = (struct owed_node){0};
        else if (!is_judged && !is_told && node_set_has(&play->asked.without, i) &&
                 (owed->line == 0 || is_of_writes > owed->is_of_writes))
            *owed = (struct owed_node){check->line, is_of_writes};
    }
}

void play_settle_owed(struct play *play, const struct statement *check)
{
    settle_writes(play, check);
    settle_nodes(play, check);
}

static void tell_writes(const struct play *play, struct text *witness)
{
    size_t count = 0;

    for (size_t i = 0; i < play->owed.write_count; i++) {
        if (!play->owed.writes[i] || count++ >= LINES_MAX)
            continue;
        text_print(witness, "line %u: no check of its writes comes after the last of them\n",
                   play->script->statements[i].line);
    }
    if (count > LINES_MAX)
        text_print(witness, "and %zu more\n", count - LINES_MAX);
    if (count > 0)
        text_add(witness, "  add `expect converged within 1m` or `expect no-loss within 1m`, at a "
                          "time when they are over\n");
}

static void tell_nodes(const struct play *play, struct text *witness)
{
    struct node_set nodes = {0};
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
    omissions_print_strict(&play->stage->journal->omissions, ret_witness);
    tell_writes(play, ret_witness);
    tell_nodes(play, ret_witness);
}
