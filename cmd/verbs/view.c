/* `gossip view`: print the values under a prefix, and follow their changes. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/verbs/client/cursor_file.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/follow/view_command.h"

struct viewing {
    struct ask question;
    bool follows;
    bool reconnects;
    bool wants_complete;
    bool skips_renewals;
    bool only_alive;
    bool shows_clock;
    const char *file;
    bool is_unsorted;
    struct program program;
    struct text cursor; /* That fits the reader's copy; empty: none does. */
    struct output output;
    enum exit_code code;
};

/* A cursor fits the reader's copy only at its own line. So the file goes before any change is
 * printed, and comes back if the last line is a cursor, and the reader has taken it. */
static bool print_lines(void *taker, char *lines, char *end)
{
    struct viewing *viewing = taker;
    bool has_changes = false;
    char *cursor = nullptr;

    for (char *line = lines; line < end; line = strchr(line, '\n') + 1) {
        cursor = view_line_cursor(line);
        has_changes = has_changes || !cursor;
    }
    if (viewing->file && has_changes && unlink(viewing->file) < 0 && errno != ENOENT)
        viewing->code =
            complain_of_system("cannot remove", viewing->file, "check who may write there");
    if (viewing->code == EXIT_OK)
        viewing->code = output_write(&viewing->output, lines, (size_t)(end - lines));
    text_clear(&viewing->cursor);
    if (viewing->code == EXIT_OK && viewing->file && cursor && !output_await_reader())
        viewing->output.closed = true;
    if (viewing->code == EXIT_OK && cursor && !viewing->output.closed) {
        cursor[strcspn(cursor, VIEW_CURSOR_END)] = '\0';
        text_add(&viewing->cursor, cursor); /* Without memory, the next request shows all keys. */
        if (viewing->file)
            viewing->code = cursor_file_write(viewing->file, cursor);
    }
    return viewing->code == EXIT_OK && !viewing->output.closed;
}

static enum exit_code print_view(struct viewing *viewing, struct view_follower *follower)
{
    for (;;) {
        struct ask question = follower->question;
        struct text after = {}; /* print_lines() replaces the cursor during the request. */
        enum exit_code code;

        if (viewing->cursor.size > 0)
            text_add(&after, viewing->cursor.data);
        ask_add(&question, "after", after.data);
        code = view_follower_ask(follower, question);
        text_clear(&after);
        if (viewing->code != EXIT_OK || viewing->output.closed)
            return viewing->code;
        if (!viewing->follows || (code != EXIT_OK && !viewing->reconnects))
            return code;
        if (!viewing->reconnects) {
            complain("the node on %s has ended; with --cursor, the same command goes on from here "
                     "when it runs again, and --reconnect waits for it",
                     follower->directory);
            return EXIT_NO_NODE;
        }
        code = view_follower_outlast(follower, code);
        if (code != EXIT_OK)
            return code;
    }
}

static enum exit_code show(struct viewing *viewing, struct view_follower *follower)
{
    int lock = -1;
    enum exit_code code =
        viewing->file ? cursor_file_lock(viewing->file, ".lock", false, &lock) : EXIT_OK;

    follower->take = print_lines;
    follower->taker = viewing;
    if (code == EXIT_OK && viewing->file)
        code = cursor_file_read(viewing->file, &viewing->cursor);
    if (code == EXIT_OK)
        code = print_view(viewing, follower);
    if (lock >= 0)
        close(lock);
    text_clear(&viewing->cursor);
    return code;
}

static bool read_options(struct command_line *line, struct viewing *viewing)
{
    struct program *program = &viewing->program;

    if (!command_line_read(line, viewing))
        return false;
    program->words = line->program;
    if (viewing->file && (!*viewing->file || strcmp(viewing->file, "-") == 0))
        command_line_refuse(line, "--cursor names no file");
    else if (viewing->question.backup && (viewing->follows || viewing->file))
        command_line_refuse(line, "a backup does not change: leave out --follow and --cursor");
    else if (viewing->question.backup && viewing->only_alive)
        command_line_refuse(line, "a backup does not tell who is up: leave out --alive");
    else if (!viewing->follows && (program->words || viewing->reconnects))
        command_line_refuse(line, "%s needs --follow",
                            program->words ? "a command" : "--reconnect");
    else if (!program->words && (program->pause_ms > 0 || program->tries > 0))
        command_line_refuse(line, "--pause and --tries are for a command: add PREFIX -- COMMAND");
    else if (program->words && viewing->question.is_partial)
        command_line_refuse(
            line, "a command runs only once the node has its values: leave out --partial");
    else if (program->words && viewing->file)
        command_line_refuse(line, "a command gets all values each time: leave out --cursor");
    return command_line_check_arguments(line, 0, 1) &&
           (viewing->question.backup || command_line_check_directory(line)) &&
           (line->count == 0 || keyed_check_prefix(line, line->arguments[0]));
}

static enum exit_code run(struct command_line *line)
{
    struct viewing viewing = {
        .question = {.method = "GET", .path = "/v1/view", .retry_ms = ASK_RETRY_MS}};
    struct view_follower follower = {};
    struct ask *question = &follower.question;

    if (!read_options(line, &viewing))
        return line->code;
    follower.question = viewing.question;
    follower.prefix = line->count > 0 ? line->arguments[0] : "";
    follower.directory = line->directory;
    follower.reconnects = question->outlasts = viewing.reconnects;
    ask_add(question, "prefix", follower.prefix);
    ask_add_number(question, "alive", viewing.only_alive);
    ask_add_number(question, "dump", !viewing.follows);
    ask_add_number(question, "complete", viewing.wants_complete && !viewing.program.words);
    ask_add_number(question, "no_renewals", viewing.skips_renewals);
    ask_add_number(question, "unsorted", viewing.is_unsorted);
    ask_add_number(question, "clock", viewing.shows_clock);
    question->files = !viewing.follows && !viewing.only_alive;
    question->plain = !line->json;
    return viewing.program.words ? view_command_run(&follower, &viewing.program)
                                 : show(&viewing, &follower);
}

static const struct command_option options[] = {
    {.name = "follow",
     OPTION_FLAG(struct viewing, follows),
     .text = "go on with each change; needs a running node"},
    {.name = "unsorted",
     OPTION_FLAG(struct viewing, is_unsorted),
     .text = "list keys in any order, which is faster; pruning waits meanwhile"},
    {.name = "cursor",
     OPTION_TEXT(struct viewing, file),
     .value = "FILE",
     .offers = OFFER_FILE,
     .text = "keep the position in FILE, and the next time show only what has changed since"},
    {.name = "complete",
     OPTION_FLAG(struct viewing, wants_complete),
     .text = "print current only when the node has its values, and wait for that"},
    ASK_PARTIAL_OPTION(struct viewing),
    {.name = "alive",
     OPTION_FLAG(struct viewing, only_alive),
     .text = "leave out the values whose writer's node is down; needs a running node, and "
             "waits up to ten periods after its start, whatever the timeout"},
    {.name = "no-renewals",
     OPTION_FLAG(struct viewing, skips_renewals),
     .text = "leave out a key that was written again with the same values and ttl"},
    {.name = "clock",
     OPTION_FLAG(struct viewing, shows_clock),
     .text = "add a clock to each line current: your copy has every write that it covers"},
    {.name = "reconnect",
     OPTION_FLAG(struct viewing, reconnects),
     .text = "with --follow: if the node ends or is not running yet, wait for it"},
    PROGRAM_PAUSE_OPTION(struct viewing),
    {.name = "tries",
     OPTION_COUNT(struct viewing, program.tries),
     .value = "N",
     .text = "exit with 1 if COMMAND has failed N times in a row (never)"},
    ASK_BACKUP_OPTION(struct viewing),
    KEYED_TIMEOUT_OPTION(struct viewing),
    {.name = nullptr},
};

const struct command command_view = {
    .name = "view",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .takes_program = true,
    .summary = "print the values under a prefix, and follow their changes",
    .usage = "[--dir D] [--follow [--reconnect]] [--cursor FILE] [--timeout TIME]\n"
             "                   [--json] [--complete | --partial] [--no-renewals] [--unsorted] "
             "[--clock]\n"
             "                   [--alive] [--backup FILE] [--pause TIME] [--tries N]\n"
             "                   [PREFIX [-- COMMAND [ARGUMENT]...]]",
    .text =
        "Prints the values under PREFIX. Apply the lines in order, and your copy is right.\n"
        "Works on a running and on a stopped node. The fields of a line have tabs between them:\n"
        "\n"
        "  reset                    empty your copy; all keys follow\n"
        "  put KEY VALUE\n"
        "  conflict KEY VALUE...    the newest first\n"
        "  delete KEY\n"
        "  current CURSOR           your copy is now what the node held at one moment\n"
        "\n"
        "With --follow and COMMAND it prints nothing. It runs that program once the node has its\n"
        "values, and again when they have changed: after 200 ms without a change, and at the\n"
        "latest after 5 s. Two runs never overlap. The program's standard input has the lines\n"
        "above, with all keys as of one moment. It gets GOSSIP_DIR, GOSSIP_PREFIX and GOSSIP_TRY,\n"
        "and no shell is involved. If it fails, it runs again with the values of that time: after\n"
        "--pause, or after the next change. For all keys, give '' as PREFIX.\n",
    .notes = "Backslashes and control characters are escaped. --json has the exact bytes.\n"
             "With --follow, view exits with 3 if the node ends, unless --reconnect.\n",
    .json = "one object a line: {\"reset\":true}, a key as `get --json` shows it, or "
            "{\"current\":CURSOR}, with incomplete while the node lacks its values, and clock",
    .options = options,
    .examples = "  gossip view --dir n1 flag/\n"
                "  gossip view --dir n1 --follow --complete --json flag/\n"
                "  gossip view --dir n1 conf/ --follow --reconnect -- ./reload\n"
                "  gossip view --backup monday.db --json price/ | gossip load --dir n1 --check -\n",
    .run = run,
};
