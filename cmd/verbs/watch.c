/* `gossip watch`: show events as they are delivered. */
#include "cmd/base/args/command.h"

#include <string.h>

#include "cmd/verbs/common/ask.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/follow/watch_follow.h"

/* Takes what follows "--" as the command, and ends the words there. */
static void split_command(char **words, struct program *program)
{
    while (*words && strcmp(*words, "--") != 0)
        words++;
    program->words = *words ? words + 1 : nullptr;
    *words = nullptr;
}

static bool check_command(struct command_line *line, struct watch *watch)
{
    struct program *program = &watch->program;

    if (!program->words && (program->pause_ms > 0 || program->tries > 0))
        command_line_refuse(line, "--pause and --tries are for a command: add -- COMMAND");
    else if (program->words && !program->words[0])
        command_line_refuse(line, "no command follows --");
    else if (program->words && (watch->confirms || line->json))
        command_line_refuse(line, "with a command, no events are printed: leave out %s",
                            watch->confirms ? "--confirm" : "--json");
    return !line->ended;
}

static bool read_options(struct command_line *line, struct watch *watch)
{
    if (!command_line_read(line, watch) || !command_line_check(line, 0, 0) ||
        !check_command(line, watch))
        return false;
    if (watch->after && !*watch->after)
        command_line_refuse(line, "--after names no event");
    else if (watch->file && (!*watch->file || strcmp(watch->file, "-") == 0))
        command_line_refuse(line, "--cursor names no file");
    else if (watch->confirms && !watch->file)
        command_line_refuse(line, "--confirm moves the cursor in a file: name it with --cursor");
    else if (watch->is_strict && watch->accepts_loss)
        command_line_refuse(line, "give only one of --strict and --accept-loss");
    watch->json = line->json || watch->program.words;
    return !line->ended;
}

static enum exit_code run(struct command_line *line)
{
    struct watch watch = {.left = ALL, .signals = -1, .changes = -1, .lock = -1};

    split_command(line->words, &watch.program);
    if (!read_options(line, &watch))
        return line->code;
    return watch_follow(&watch, line->directory);
}

static const struct command_option watch_options[] = {
    {.name = "after",
     OPTION_TEXT(struct watch, after),
     .value = "WHERE",
     .offers = OFFER_DOT,
     .text = "start after a cursor (from --json, or from `gossip clock --token`), after an event, "
             "or with what comes from now on: now. For that, the node first catches up"},
    {.name = "partial",
     OPTION_FLAG(struct watch, is_partial),
     .text = "with --after now: begin at once, although older events may still come"},
    {.name = "count", OPTION_COUNT(struct watch, left), .value = "N", .text = "end after N events"},
    {.name = "cursor",
     OPTION_TEXT(struct watch, file),
     .value = "FILE",
     .offers = OFFER_FILE,
     .text = "keep the position in FILE, and continue from there the next time; --after says where "
             "to start while there is no FILE"},
    {.name = "confirm",
     OPTION_FLAG(struct watch, confirms),
     .text = "move the cursor only when a line on standard input confirms the next event"},
    {.name = "key",
     OPTION_BY(keyed_read_prefix, struct watch, key),
     .value = "PREFIX",
     .offers = OFFER_KEY,
     .text = "only puts and deletes of keys that begin with PREFIX"},
    {.name = "all",
     OPTION_FLAG(struct watch, all),
     .text = "also events that nobody published, as `log --all`"},
    {ASK_FORMER, OPTION_FLAG(struct watch, shows_former)},
    {ASK_SHORT, OPTION_FLAG(struct watch, is_short)},
    {.name = "strict",
     OPTION_FLAG(struct watch, is_strict),
     .text = "exit with 6 also if events are pruned before a watch from the start; with --key, "
             "also if values change without an event"},
    {.name = "accept-loss",
     OPTION_FLAG(struct watch, accepts_loss),
     .text = "go on although unread events are pruned"},
    {.name = "reconnect",
     OPTION_FLAG(struct watch, reconnects),
     .text = "if the node ends or is not running yet, wait for it"},
    PROGRAM_PAUSE_OPTION(struct watch),
    {.name = "tries",
     OPTION_COUNT(struct watch, program.tries),
     .value = "N",
     .text = "exit with 1 if COMMAND has failed N times for one event (never)"},
    {.name = nullptr},
};

const struct command command_watch = {
    .name = "watch",
    .stray_option = "key",
    .stray_advice = "; `gossip view --follow PREFIX` follows their values",
    .group = GROUP_EVENTS,
    .summary = "show events as they are delivered",
    .usage = "[--dir D] [--after WHERE] [--count N] [--cursor FILE [--confirm]]\n"
             "                    [--key PREFIX] [--all] [--strict] [--reconnect] [--json]\n"
             "                    [--accept-loss] [--partial] [--former | --short]\n"
             "                    [[--pause TIME] [--tries N] -- COMMAND [ARGUMENT]...]",
    .text =
        "Shows events in the order in which this node delivered them, from the first one that it\n"
        "holds, and goes on as more arrive. Ends on SIGINT and SIGTERM, and when nobody reads its\n"
        "output any more. Needs a running node.\n"
        "\n"
        "With COMMAND it shows nothing, and runs that program for each event, one at a time. The\n"
        "payload is its standard input. GOSSIP_DOT, GOSSIP_AUTHOR, GOSSIP_SEQ, GOSSIP_CLOCK,\n"
        "GOSSIP_TIME, GOSSIP_HASH, GOSSIP_KIND, GOSSIP_KEY, GOSSIP_CURSOR, GOSSIP_SUPERSEDES,\n"
        "GOSSIP_TRY and GOSSIP_DIR tell the rest. Recognize finished work by GOSSIP_ID. The\n"
        "cursor moves when the program has exited with 0; else it runs again.\n",
    .notes =
        "With --cursor each event is written to standard output at least once, even if this\n"
        "command or the node is killed, or the node's store is restored.\n"
        "\n"
        "The cursor passes a line in a pipe only when the reader has taken it, so watch waits for\n"
        "that before it exits. A reader that dies still loses what it has taken and not handled.\n"
        "To prevent that, add --confirm: the reader writes a line to the standard input of this\n"
        "command for each event that it has processed, in order. Events that are not confirmed\n"
        "are shown again the next time. The reader may be up to 1000 events behind.\n"
        "\n"
        "The node prunes no event that it has yet to send to a connected watch. If unread events\n"
        "were pruned before, watch names them on standard error. With --cursor, --after or\n"
        "COMMAND it then exits with 6, unless it has only just begun at the first event. The same\n"
        "holds for a replaced put that a fork has cut off before watch showed it.\n"
        "\n"
        "If the node ends, watch exits with 3.\n",
    .json = "one object a line: as log, and delivery and cursor",
    .options = watch_options,
    .examples = "  gossip watch --dir n1\n"
                "  gossip watch --dir n1 --after now --json | jq -r .data\n"
                "  gossip watch --dir n1 --cursor seen --reconnect\n"
                "  gossip watch --dir n1 --count 10\n"
                "  gossip watch --dir n1 --key config/\n"
                "  gossip watch --dir n1 --cursor seen --reconnect -- ./deploy\n"
                "  mkfifo dealt\n"
                "  gossip watch --dir n1 --cursor seen --confirm <dealt |\n"
                "      while read -r event; do\n"
                "          ./handle \"$event\" </dev/null || break; echo >&3\n"
                "      done 3>dealt\n",
    .run = run,
};
