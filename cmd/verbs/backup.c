/* Copies the store of a running or a stopped node. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cmd/base/args/service.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/base/console/output.h"
#include "cmd/base/directory.h"
#include "cmd/base/text.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/client/files.h"
#include "cmd/verbs/client/node_directory.h"
#include "cmd/verbs/common/ask.h"
#include "cmd/verbs/parts/pipe_copy.h"

/* The time between two questions whether the backup is done; it doubles from
 * the first to the last. */
constexpr int ASK_FIRST_MS = 20;
constexpr int ASK_LAST_MS = 1000;

/* Makes an absolute path, because the node may have another working directory. */
static enum exit_code find_path(const char *file, struct text *ret_path)
{
    char here[PATH_MAX];

    if (*file != '/') {
        if (!getcwd(here, sizeof(here)))
            return complain_of_system("cannot tell the path of", file, "name its whole path");
        text_print(ret_path, "%s/", here);
    }
    text_add(ret_path, file);
    if (!ret_path->failed)
        return EXIT_OK;
    return complain_of_memory("no memory for a path");
}

/* Starts a backup in a running node and waits until it is complete. Returns EXIT_NO_NODE,
 * without an error message, if no node is running or the node ends. Then the caller
 * copies the store itself. */
static enum exit_code back_up_running(const char *directory, const char *path)
{
    struct text answer = {};
    struct ask question = {.method = "POST",
                           .path = "/v1/backup",
                           .arguments = {{"file", path}},
                           .answer = &answer,
                           .unsure = "it may have begun: look whether the file is there",
                           .quiet = true};
    enum exit_code code = ask(&question, directory);
    bool is_other = false;

    question.method = "GET";
    question.arguments[0].name = nullptr;
    for (int ms = ASK_FIRST_MS;
         code == EXIT_OK &&
         !json_backup_has_ended(answer.data ? answer.data : "", answer.size, path, &is_other);
         ms = 2 * ms < ASK_LAST_MS ? 2 * ms : ASK_LAST_MS) {
        nanosleep(&(struct timespec){ms / 1000, ms % 1000 * 1000000L}, nullptr);
        answer.size = 0;
        code = ask(&question, directory);
    }
    text_clear(&answer);
    /* A copy gets its name when it is complete. */
    if (code != EXIT_OK || !is_other || access(path, F_OK) == 0)
        return code;
    complain("backup: %s was not made, and the node has begun another backup since; try again once "
             "that one has ended",
             path);
    return EXIT_NO;
}

/* Any read prints the notice of a node that lacks its values. The copy is made already, so it is no
 * error if the read fails, for example because the node's key is gone. */
static void tell_if_incomplete(const char *directory)
{
    struct explanation ignored;

    (void)ask(&(struct ask){.method = "GET",
                            .path = "/v1/log",
                            .arguments = {{"limit", "1"}},
                            .files = true,
                            .drops_answer = true,
                            .explanation = &ignored},
              directory);
}

static enum exit_code back_up_stopped(const char *name, const char *path)
{
    struct directory directory;
    struct gossip_store *store;
    enum exit_code code = directory_open(name, EXIT_CONFIGURATION, &directory);
    bool may_lack;
    int result;

    if (code != EXIT_OK)
        return code;
    code = directory_store(&directory, DIRECTORY_STORE, GOSSIP_SQLITE_OPEN, &store);
    directory_close(&directory);
    if (code != EXIT_OK)
        return code;
    result = store->ops->backup_begin(store, path);
    while (result == 0)
        result = store->ops->backup_step(store);
    if (result < 0) {
        complain("backup: %s", store->ops->explain(store));
        code = result == GOSSIP_ERR_EXISTS ? EXIT_NO : exit_for(result);
    }
    may_lack = code == EXIT_OK && files_may_lack_values(store);
    store->ops->close(store);
    if (may_lack)
        tell_if_incomplete(name);
    return code;
}

static enum exit_code tell(const struct command_line *line, const char *file, const char *path)
{
    struct text text = {};

    if (line->json) {
        json_backup(path, true, &text);
        text_add(&text, "\n");
    } else {
        text_print(&text,
                   "%s holds all that %s had stored, but not the node's key: keep %s elsewhere.\n"
                   "`gossip verify` checks the file, and `gossip restore` puts it back.\n",
                   file, line->directory, DIRECTORY_KEY);
    }
    return output_print(&text);
}

static enum exit_code back_up(const char *directory, const char *file, struct text *ret_path)
{
    enum exit_code code = find_path(file, ret_path);

    if (code == EXIT_OK)
        code = back_up_running(directory, ret_path->data);
    if ((code == EXIT_PERMISSION || code == EXIT_INPUT_OUTPUT || code == EXIT_CONFIGURATION) &&
        service_name(directory))
        complain("backup: a service can write only to its directory and to " SERVICE_BACKUPS
                 "; name a file there, or name - and redirect the output");
    return code == EXIT_NO_NODE ? back_up_stopped(directory, ret_path->data) : code;
}

/* The node's directory is the one place where the node is sure to write and we can read. */
static enum exit_code fetch_backup(const char *directory, struct output *output)
{
    struct pipe_copy copy;
    struct text path = {};
    enum exit_code code = pipe_copy_begin(directory, &copy);

    if (code == EXIT_OK)
        code = back_up(directory, copy.path, &path);
    if (code == EXIT_OK && (!freopen(copy.path, "r", stdin) || unlink(copy.path) < 0))
        code = complain_of_system("cannot take", copy.path, "remove it");
    pipe_copy_end(&copy);
    text_clear(&path);
    return code == EXIT_OK ? input_copy_if("-", "", output) : code;
}

/* A node in a container, or with a private /tmp, has other files than we do. It never replaces a
 * file, so one that was here before is not its copy. */
[[nodiscard]] static enum exit_code save_backup(const struct command_line *line, struct text *path)
{
    const char *file = line->arguments[0];
    bool was_here = access(file, F_OK) == 0;
    enum exit_code code = back_up(line->directory, file, path);
    struct output output;

    if (code == EXIT_OK &&
        (was_here || (access(file, F_OK) < 0 && (errno == ENOENT || errno == ENOTDIR)))) {
        complain("backup: the node has written %s among its own files, as in a container, so this "
                 "fetches a second copy; to make only one, name - and redirect the output",
                 path->data);
        code = output_create(file, &output);
        if (code == EXIT_OK)
            code = output_finish(&output, fetch_backup(line->directory, &output));
    }
    return code == EXIT_OK ? tell(line, file, path->data) : code;
}

static enum exit_code run(struct command_line *line)
{
    struct text path = {};
    enum exit_code code;
    bool is_printed;

    if (!command_line_read(line, nullptr) || !command_line_check(line, 1, 1))
        return line->code;
    if (!*line->arguments[0]) {
        command_line_refuse(line, "the name of the file is empty");
        return line->code;
    }
    is_printed = strcmp(line->arguments[0], "-") == 0;
    if (is_printed && (line->json || isatty(STDOUT_FILENO))) {
        command_line_refuse(line, "a backup is not shown on a terminal or as JSON: name a file");
        return line->code;
    }
    code =
        is_printed ? fetch_backup(line->directory, &(struct output){}) : save_backup(line, &path);
    text_clear(&path);
    return code;
}

const struct command command_backup = {
    .name = "backup",
    .group = GROUP_FILES,
    .is_long = true,
    .offers = OFFER_FILE,
    .summary = "copy the store of a running or stopped node",
    .usage = "[--dir D] [--json] FILE",
    .text =
        "Copies the store to FILE, which must not exist, and returns when the copy is complete\n"
        "and on disk. A running node goes on meanwhile. If stored data is damaged there is no\n"
        "copy (exit code 65). The copy contains no key: keep node.key elsewhere.\n",
    .notes = "With - as FILE, the copy is made in the node's directory, printed, and removed. If\n"
             "the command is interrupted, its copy stays until the next `backup -` removes it.\n"
             "\n"
             "A running node writes FILE itself. If it has other files than the command, as in a\n"
             "container, the command says so, and fetches the copy as it does for -.\n",
    .json = "{\"backup\":\"/path/of/FILE\",\"done\":true}",
    .examples = "  gossip backup --dir n1 n1-monday.db\n"
                "  gossip backup --dir n1 - | ssh elsewhere 'cat > n1-monday.db'\n",
    .run = run,
};
