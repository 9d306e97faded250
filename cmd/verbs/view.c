#include "cmd/args/command.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/output.h"
#include "cmd/client/cursor_file.h"
#include "cmd/verbs/keyed.h"

struct viewing {
    struct ask question;
    bool follows;
    bool wants_complete;
    bool skips_renewals;
    const char *file;
    bool json;
    bool is_unsorted;
    struct text lines;
    struct output output;
    enum exit_code code;
};

/* A cursor fits the reader's copy only at its own line. So the file goes before any change is
 * printed, and comes back if the last line is a cursor. */
static void print_lines(struct viewing *viewing, char *lines, char *end)
{
    const char *current = viewing->json ? "{\"current\":\"" : "current\t";
    bool has_changes = false;
    char *cursor = NULL;

    for (char *line = lines; viewing->file && line < end; line = strchr(line, '\n') + 1) {
        cursor = strncmp(line, current, strlen(current)) == 0 ? line + strlen(current) : NULL;
        has_changes = has_changes || !cursor;
    }
    if (has_changes && unlink(viewing->file) < 0 && errno != ENOENT)
        viewing->code =
            complain_of_system("cannot remove", viewing->file, "check who may write there");
    if (viewing->code == EXIT_OK)
        viewing->code = output_write(&viewing->output, lines, (size_t)(end - lines));
    if (viewing->code == EXIT_OK && cursor && !viewing->output.closed) {
        cursor[strcspn(cursor, "\"\n")] = '\0';
        viewing->code = cursor_file_write(viewing->file, cursor);
    }
}

static bool take_block(void *taker, const char *data, size_t size)
{
    struct viewing *viewing = taker;
    struct text *lines = &viewing->lines;
    const char *newline = memrchr(data, '\n', size);
    size_t whole = newline ? lines->size + (size_t)(newline + 1 - data) : 0;

    text_add_bytes(lines, data, size);
    if (lines->failed) {
        complain("no memory for a value; free some and try again");
        viewing->code = EXIT_MEMORY;
    } else if (whole > 0) {
        print_lines(viewing, lines->data, lines->data + whole);
        lines->size -= whole;
        memmove(lines->data, lines->data + whole, lines->size);
    }
    return viewing->code == EXIT_OK && !viewing->output.closed;
}

static enum exit_code show(struct viewing *viewing, struct ask *question, const char *directory)
{
    struct text cursor = {0};
    int lock = -1;
    enum exit_code code =
        viewing->file ? cursor_file_lock(viewing->file, ".lock", false, &lock) : EXIT_OK;

    if (code == EXIT_OK && viewing->file)
        code = cursor_file_read(viewing->file, &cursor);
    ask_add(question, "after", cursor.size > 0 ? cursor.data : NULL);
    if (code == EXIT_OK)
        code = ask(question, directory);
    if (code == EXIT_OK)
        code = viewing->code;
    if (code == EXIT_OK && !question->files && !viewing->output.closed) {
        complain("the node on %s has ended; with --cursor, the same command goes on from here when "
                 "it runs again",
                 directory);
        code = EXIT_NO_NODE;
    }
    if (lock >= 0)
        close(lock);
    text_clear(&cursor);
    text_clear(&viewing->lines);
    return code;
}

static enum exit_code run(struct command_line *line)
{
    struct viewing viewing = {.question = {.method = "GET",
                                           .path = "/v1/view",
                                           .retry_ms = ASK_RETRY_MS,
                                           .take = take_block,
                                           .taker = &viewing}};
    struct ask *question = &viewing.question;

    if (command_line_read(line, &viewing) && viewing.file &&
        (!*viewing.file || strcmp(viewing.file, "-") == 0))
        command_line_refuse(line, "--cursor names no file");
    if (!line->ended && question->backup && (viewing.follows || viewing.file))
        command_line_refuse(line, "a backup does not change: leave out --follow and --cursor");
    if (!command_line_check_arguments(line, 0, 1) ||
        (!question->backup && !command_line_check_directory(line)) ||
        (line->count > 0 && !keyed_check_prefix(line, line->arguments[0])))
        return line->code;
    ask_add(question, "prefix", line->count > 0 ? line->arguments[0] : "");
    ask_add_number(question, "dump", !viewing.follows);
    ask_add_number(question, "complete", viewing.wants_complete);
    ask_add_number(question, "no_renewals", viewing.skips_renewals);
    viewing.json = line->json;
    ask_add_number(question, "unsorted", viewing.is_unsorted);
    question->files = !viewing.follows;
    question->plain = !line->json;
    return show(&viewing, question, line->directory);
}

static const struct command_option options[] = {
    {.name = "follow",
     OPTION_FLAG(struct viewing, follows),
     .text = "go on with each change; needs a running node"},
    {.name = "unsorted",
     OPTION_FLAG(struct viewing, is_unsorted),
     .since = 4,
     .text = "list keys in any order, which is faster; pruning waits meanwhile"},
    {.name = "cursor",
     OPTION_TEXT(struct viewing, file),
     .value = "FILE",
     .offers = OFFER_FILE,
     .text = "keep the position in FILE, and the next time show only what has changed since"},
    {.name = "complete",
     OPTION_FLAG(struct viewing, wants_complete),
     .since = 4,
     .text = "print current only when the node has its values, and wait for that"},
    {.name = "no-renewals",
     OPTION_FLAG(struct viewing, skips_renewals),
     .since = 4,
     .text = "leave out a key that was written again with the same values and ttl"},
    ASK_BACKUP_OPTION(struct viewing),
    KEYED_TIMEOUT_OPTION(struct viewing, "the node indexes its keys"),
    {.name = NULL},
};

const struct command command_view = {
    .name = "view",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "print the values under a prefix, and follow their changes",
    .usage =
        "[--dir D] [--follow] [--cursor FILE] [--timeout TIME] [--json]\n"
        "                   [--complete] [--no-renewals] [--unsorted] [--backup FILE] [PREFIX]",
    .text =
        "Prints the values under PREFIX. Apply the lines in order, and your copy is right.\n"
        "Works on a running and on a stopped node. The fields of a line have tabs between them:\n"
        "\n"
        "  reset                    empty your copy; all keys follow\n"
        "  put KEY VALUE\n"
        "  conflict KEY VALUE...    the newest first\n"
        "  delete KEY\n"
        "  current CURSOR           your copy is now what the node held at one moment\n",
    .notes = "Backslashes and control characters are escaped. --json has the exact bytes.\n"
             "With --follow, view exits with 3 if the node ends.\n",
    .json = "one object a line: {\"reset\":true}, a key as `get --json` shows it, or "
            "{\"current\":CURSOR}, with incomplete while the node lacks its values",
    .options = options,
    .examples = "  gossip view --dir n1 flag/\n"
                "  gossip view --dir n1 --follow --complete --json flag/\n"
                "  gossip view --backup monday.db --json price/ | gossip load --dir n1 --check -\n",
    .run = run,
};
