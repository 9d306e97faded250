/* Carries out the user's commands, for run and expect output. */
#include "cmd/lab/sim/play/play_state.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

/* The reading is the caller's. */
static struct reading *command_at(struct play *play, const struct statement *statement,
                                  unsigned node, const char *command)
{
    struct reading *reading = reading_create(node, command);

    play_require(play, statement->line, play->stage->ops->command(play->stage, reading));
    return reading;
}

/* Whether the script has filled the disk of node, or made it fail. */
static bool has_bad_disk(const struct play *play, unsigned node)
{
    bool is_bad = false;

    for (size_t i = 0; i < play->setting_count; i++) {
        const struct statement *statement = &play->script->statements[play->settings[i].index];

        if (statement->kind == STATEMENT_DISK && statement->disk != DISK_SLOW &&
            node_set_has(&play->settings[i].nodes, node))
            is_bad = statement->disk != DISK_OK;
    }
    return is_bad;
}

static bool has_failed(const struct play *play, const struct statement *statement)
{
    for (size_t i = 0; i < play->outcome->count; i++)
        if (play->outcome->checks[i].line == statement->line)
            return true;
    return false;
}

/* A statement fails once, however many of its turns do; the journal tells of each. */
static void tell_failure(struct play *play, const struct statement *statement,
                         const struct reading *reading)
{
    struct stage *stage = play->stage;
    struct text line = {};

    text_add(&line, "the command ");
    reading_quote(reading->key, strlen(reading->key), &line);
    text_print(&line, " has failed: %s", reading->problem);
    journal_notice(stage->journal, play_now(play), reading->node, room_text(&line));
    explanation_set(&stage->explanation, "at %s, %s", play->script->nodes[reading->node].name,
                    line.data);
    if (play->script->by_hand)
        play->is_refused = true;
    else if (!has_bad_disk(play, reading->node) && !has_failed(play, statement))
        text_print(&play_add_check(play, statement->line)->witness, "at %s, %s\n",
                   play->script->nodes[reading->node].name, line.data);
    text_clear(&line);
}

bool play_run(struct play *play, const struct statement *statement, unsigned node)
{
    struct script_text command;
    struct reading *reading;

    if (!play_is_at(play, statement, node))
        return true;
    command = play_fill(play, statement->text, statement->size, &statement->text_marks, node);
    reading = command_at(play, statement, node, command.data);
    if (reading->problem && !play->failed)
        tell_failure(play, statement, reading);
    reading_destroy(reading);
    free(command.data);
    return true;
}

void play_read_outputs(struct play *play, const struct statement *statement)
{
    journal_forget_readings(play->stage->journal);
    for (unsigned i = 0; i < play->script->node_count && !play->failed; i++) {
        struct reading *reading;

        if (!play_is_at(play, statement, i))
            continue;
        reading = command_at(play, statement, i, statement->key);
        if (reading->count > 0 && reading->values[0].size > SCRIPT_OUTPUT_MAX)
            reading_fail(reading, "it prints more than 64 KiB: print a sum or a hash");
        journal_add_reading(play->stage->journal, reading);
    }
}
