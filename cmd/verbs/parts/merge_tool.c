#include "cmd/verbs/parts/merge_tool.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/base/console/output.h"
#include "cmd/base/console/signals.h"

constexpr int FIRST_FILE = 4; /* Among the arguments: sh -c SCRIPT sh FILE... */
/* The first file gets this time, in the year 2000. Another time shows that it was saved. */
constexpr int UNSAVED_SECONDS = 946684800;

#define NO_MEMORY "no memory to run the command with"

struct merge {
    struct merge_tool *tool;
    char *place;
    char **arguments; /* Owns the paths of the files. */
    struct text script;
    struct text printed; /* The path of the file that takes the tool's output. */
    sigset_t signals;    /* Blocked while there are files. */
    sigset_t before;
};

static enum exit_code write_file(const char *path, const void *data, size_t size)
{
    struct output output;
    enum exit_code code = output_create(path, &output);

    return code != EXIT_OK ? code : output_finish(&output, output_write(&output, data, size));
}

static enum exit_code add_file(struct merge *merge, size_t index, const struct json_value *value)
{
    struct text path = {};

    text_print(&path, "%s/%zu-", merge->place, index + 1);
    for (const char *letter = value->dot; *letter; letter++)
        text_add_bytes(&path, isalnum((unsigned char)*letter) ? letter : "-", 1);
    merge->arguments[FIRST_FILE + index] = path.data;
    return path.failed ? complain_of_memory(NO_MEMORY)
                       : write_file(path.data, value->data, value->size);
}

/* The highest of $1 to $9 that the shell would replace in a command; SIZE_MAX for $@ or $*; 0 for
 * none. In a command that defines a function, these are the function's. */
static size_t highest_argument(const char *command)
{
    size_t highest = 0;
    char quote = '\0';

    for (const char *at = command; *at; at++) {
        const char *name = at + 1 + (at[1] == '{');

        if (*at == quote)
            quote = '\0';
        else if (quote == '\'')
            continue;
        else if (*at == '\\' && at[1])
            at++;
        else if (!quote && (*at == '\'' || *at == '"'))
            quote = *at;
        else if (!quote && *at == '(' && at[1 + strspn(at + 1, " ")] == ')')
            return 0;
        else if (*at == '$' && (*name == '@' || *name == '*'))
            highest = SIZE_MAX;
        else if (*at == '$' && isdigit((unsigned char)*name) && highest < (size_t)(*name - '0'))
            highest = (size_t)(*name - '0');
    }
    return highest;
}

static enum exit_code prepare(struct merge *merge, const struct json_value *values, size_t count)
{
    static const struct timespec unsaved[2] = {{.tv_sec = UNSAVED_SECONDS},
                                               {.tv_sec = UNSAVED_SECONDS}};
    static char shell[] = "sh";
    static char option[] = "-c";
    size_t named = highest_argument(merge->tool->command);
    enum exit_code code;

    if (named > 1 && named < count) {
        complain("resolve: the command names %zu files, but the key has %zu values; nothing was "
                 "written; use \"$@\" for all of them",
                 named, count);
        return EXIT_NO;
    }
    text_add(&merge->script, merge->tool->command);
    /* After a line end or a semicolon, the shell would take the first file for a command. */
    while (merge->script.size > 0 &&
           (isspace((unsigned char)merge->script.data[merge->script.size - 1]) ||
            merge->script.data[merge->script.size - 1] == ';'))
        merge->script.size--;
    text_add(&merge->script, named == 0 ? " \"$@\"" : "");
    text_print(&merge->printed, "%s/printed", merge->place);
    if (merge->script.failed || merge->printed.failed)
        return complain_of_memory(NO_MEMORY);
    merge->arguments[0] = shell;
    merge->arguments[1] = option;
    merge->arguments[2] = merge->script.data;
    merge->arguments[3] = shell;
    code = write_file(merge->printed.data, nullptr, 0);
    for (size_t i = 0; i < count && code == EXIT_OK; i++)
        code = add_file(merge, i, &values[i]);
    if (code == EXIT_OK && utimensat(AT_FDCWD, merge->arguments[FIRST_FILE], unsaved, 0) < 0)
        code = complain_of_system("cannot set a file's time in", merge->place,
                                  "name another place in TMPDIR");
    return code;
}

static bool redirect(int descriptor, const char *path, int mode)
{
    int file = open(path, mode | O_CLOEXEC);

    return file >= 0 && dup2(file, descriptor) >= 0;
}

static void be_tool(const struct merge *merge)
{
    signals_restore_for_command();
    sigprocmask(SIG_SETMASK, &merge->before, nullptr);
    if (setenv("GOSSIP_KEY", merge->tool->key, 1) == 0 &&
        (merge->tool->is_editor || (redirect(STDIN_FILENO, "/dev/null", O_RDONLY) &&
                                    redirect(STDOUT_FILENO, merge->printed.data, O_WRONLY))))
        execv("/bin/sh", merge->arguments);
    _exit(
        (int)complain_of_system("cannot start", "/bin/sh", "resolve needs it to run the command"));
}

static enum exit_code run_tool(const struct merge *merge)
{
    bool is_interrupted = false;
    int status = 0;
    pid_t ended;
    pid_t pid;

    signal(SIGCHLD, SIG_DFL); /* If it is ignored, there is no exit code to wait for. */
    pid = fork();
    if (pid < 0)
        return complain_of_system("cannot start", "a process", "end others, and try again");
    if (pid == 0)
        be_tool(merge);
    while ((ended = waitpid(pid, &status, WNOHANG)) == 0) {
        int number = sigwaitinfo(&merge->signals, nullptr);

        /* An editor has its own use for Ctrl-C. */
        if (number < 0 || number == SIGCHLD || (number == SIGINT && merge->tool->is_editor))
            continue;
        kill(pid, is_interrupted ? SIGKILL : number);
        is_interrupted = true;
    }
    if (ended < 0)
        return complain_of_system("cannot wait for", "the command", "nothing was written");
    merge->tool->is_interrupted = is_interrupted;
    if (is_interrupted)
        complain("%s: interrupted; nothing was written", merge->tool->verb);
    else if (child_code(status) != 0)
        complain("%s: the command ended with exit code %d; nothing was written%s",
                 merge->tool->verb, child_code(status),
                 merge->tool->is_editor ? "" : "; try another, or merge by hand with --edit");
    else
        return EXIT_OK;
    return EXIT_NO;
}

/* The size of the first file if the tool has saved it; else -1. */
static off_t saved_size(const struct merge *merge)
{
    const char *first = merge->arguments[FIRST_FILE];
    struct stat status;

    return first && stat(first, &status) == 0 && status.st_mtime != UNSAVED_SECONDS ? status.st_size
                                                                                    : -1;
}

static enum exit_code read_result(const struct merge *merge, struct text *ret_merged)
{
    const char *first = merge->arguments[FIRST_FILE];
    bool is_saved = saved_size(merge) >= 0;
    enum exit_code code = input_read(merge->tool->verb, merge->printed.data, ret_merged);

    if (code != EXIT_OK)
        return code;
    if (is_saved && ret_merged->size > 0) {
        complain("resolve: the command both printed and saved the first file; nothing was written; "
                 "add --edit to take the file");
        return EXIT_NO;
    }
    if (is_saved)
        code = input_read(merge->tool->verb, first, ret_merged);
    if (code != EXIT_OK || ret_merged->size > 0)
        return code;
    if (is_saved) {
        complain("%s: the first file has become empty; nothing was written; for an empty "
                 "value, use `gossip put KEY ''`",
                 merge->tool->verb);
        return EXIT_NO;
    }
    complain("%s: %s; nothing was written", merge->tool->verb,
             merge->tool->is_editor
                 ? "the first file, which is to hold the new value, was not saved"
                 : "the command neither printed a value nor saved the first file");
    return EXIT_NO;
}

enum exit_code merge_tool_run(struct merge_tool *tool, const struct json_value *values,
                              size_t count, struct text *ret_merged)
{
    char **arguments = calloc(FIRST_FILE + count + 1, sizeof(*arguments));
    struct merge merge = {.tool = tool, .arguments = arguments};
    enum exit_code code;
    bool has_run;

    if (!arguments)
        return complain_of_memory(NO_MEMORY);
    child_signals(&merge.signals);
    sigaddset(&merge.signals, SIGQUIT);
    sigprocmask(SIG_BLOCK, &merge.signals, &merge.before);
    code = child_make_place(nullptr, tool->verb, "gossip-resolve", &merge.place);
    if (code == EXIT_OK)
        code = prepare(&merge, values, count);
    has_run = code == EXIT_OK;
    if (has_run)
        code = run_tool(&merge);
    if (code == EXIT_OK)
        code = read_result(&merge, ret_merged);
    if (has_run && code != EXIT_OK && tool->is_editor && saved_size(&merge) > 0) {
        complain("%s: what you have saved stays in %s", tool->verb, arguments[FIRST_FILE]);
        free(merge.place);
    } else {
        child_remove_place(nullptr,
                           merge.place); /* It tells of a failure. The merge is still good. */
    }
    sigprocmask(SIG_SETMASK, &merge.before, nullptr);
    for (size_t i = 0; i < count; i++)
        free(arguments[FIRST_FILE + i]);
    free(arguments);
    text_clear(&merge.script);
    text_clear(&merge.printed);
    return code;
}
