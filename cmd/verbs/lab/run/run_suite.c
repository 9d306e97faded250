/* Plays several scripts in turn, each in its own process: one that crashes does not stop the rest.
 */
#include "cmd/verbs/lab/run/run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/now.h"
#include "cmd/verbs/lab/run/junit.h"
#include "cmd/verbs/lab/run/workers.h"

struct progress {
    struct run_wish *wish;
    const struct run_suite *suite;
    struct junit junit; /* Counts also without a file. */
    sigset_t signals;   /* Those that are blocked here, ... */
    sigset_t before;    /* ... and those of the scripts. */
    int signal;         /* That has asked for the end; 0: none. */
};

/* What the process of a script has left. */
struct ending {
    int code;
    struct text out;
    struct text err;
};

static void take_file(int file, struct text *text)
{
    off_t size = file < 0 ? 0 : lseek(file, 0, SEEK_END);
    char *room = size > 0 ? text_extend(text, (size_t)size) : nullptr;

    if (size > 0 && (!room || pread(file, room, (size_t)size, 0) != size))
        abort(); /* No memory. */
    if (file >= 0)
        close(file);
}

/* Passes signals on, and waits all the same: real nodes must be ended, and their files removed. */
static int wait_for(struct progress *progress, pid_t pid)
{
    int status = -1;

    while (waitpid(pid, &status, WNOHANG) == 0) {
        int signal = sigwaitinfo(&progress->signals, nullptr);

        if (signal > 0 && signal != SIGCHLD) {
            progress->signal = signal;
            kill(pid, signal);
        }
    }
    return child_code(status);
}

static void play_apart(struct progress *progress, struct ending *ending)
{
    int out = memfd_create("out", MFD_CLOEXEC);
    int err = memfd_create("err", MFD_CLOEXEC);
    pid_t pid = out < 0 || err < 0 ? -1 : worker_fork(SIGTERM);

    if (pid == 0) {
        sigprocmask(SIG_SETMASK, &progress->before, nullptr);
        if (dup2(out, STDOUT_FILENO) < 0 || dup2(err, STDERR_FILENO) < 0)
            _exit(EXIT_MEMORY);
        exit(progress->suite->play(progress->suite->context));
    }
    ending->code = pid < 0 ? (int)complain_of_system("cannot start a process for",
                                                     progress->wish->name, "try again")
                           : wait_for(progress, pid);
    take_file(out, &ending->out);
    take_file(err, &ending->err);
}

/* Among several scripts, one that passes gets a single line, its warnings and its note. */
static enum exit_code show(const struct progress *progress, const struct junit_test *test)
{
    static const char *const words[JUNIT_RESULTS] = {"ok", "FAILED", "ERROR"};
    const char *directory = progress->wish->digest->directory;
    bool has_line = progress->suite->count > 1 && !progress->wish->is_json;
    bool is_brief = has_line && test->result == JUNIT_PASSED;
    struct text text = {};
    enum exit_code code;

    if (has_line) {
        text_print(&text, "%-8s", words[test->result]);
        text_add_escaped(&text, test->name, strlen(test->name), TEXT_ESCAPE_TERMINAL);
        if (*directory)
            text_pad(&text, 40);
        text_add_escaped(&text, directory, strlen(directory), TEXT_ESCAPE_TERMINAL);
        text_add(&text, "\n");
    }
    for (const char *at = test->out; is_brief && at && (at = strchr(at, '\n')); at++)
        if (strncmp(at + 1, "warning: ", strlen("warning: ")) == 0 ||
            strncmp(at + 1, "note: ", strlen("note: ")) == 0)
            text_print(&text, "%8s%.*s\n", "", (int)strcspn(at + 1, "\n"), at + 1);
    if (test->out && !is_brief)
        text_print(&text, has_line ? "\n%s\n" : "%s", test->out);
    code = output_print(&text);
    fputs(test->err ? test->err : "", stderr);
    return code;
}

static enum exit_code play_script(struct progress *progress)
{
    struct run_digest *digest = progress->wish->digest;
    struct junit_test test = {.name = progress->wish->name, .result = JUNIT_ERROR};
    struct ending ending = {};
    uint64_t began_ms = now_ms();
    enum exit_code code;

    memset(digest, 0, sizeof(*digest));
    play_apart(progress, &ending);
    test.took_ms = now_ms() - began_ms;
    if (ending.code > 128 && progress->signal == 0) {
        text_add(&ending.err, "gossip: lab: the process of ");
        text_add_quoted(&ending.err, test.name);
        text_add(&ending.err, " ");
        worker_print_end(ending.code, &ending.err);
        text_add(&ending.err, "; play it alone\n");
    }
    test.out = ending.out.data;
    test.message = test.err = ending.err.data;
    if (ending.code == EXIT_OK) {
        test.result = JUNIT_PASSED;
    } else if (ending.code == EXIT_NO && *digest->failure) {
        test.result = JUNIT_FAILURE;
        test.message = test.details = digest->failure;
    } else if (progress->signal != 0) {
        test.message = "a signal has ended the run";
    }
    junit_add(&progress->junit, &test);
    code = show(progress, &test);
    text_clear(&ending.out);
    text_clear(&ending.err);
    return code != EXIT_OK ? code : ending.code > 128 ? EXIT_NO : (enum exit_code)ending.code;
}

static enum exit_code sum_up(const struct progress *progress)
{
    const size_t *counts = progress->junit.counts;
    struct text text = {};

    if (progress->wish->is_json) {
        json_open(&text, nullptr);
        json_put_number(&text, "scripts", progress->suite->count);
        json_put_number(&text, "passed", counts[JUNIT_PASSED]);
        json_put_number(&text, "failed", counts[JUNIT_FAILURE]);
        json_put_number(&text, "errors", counts[JUNIT_ERROR]);
        json_close_line(&text);
        return output_print(&text);
    }
    text_print(&text, "\n%zu scripts: %zu passed, %zu failed", progress->suite->count,
               counts[JUNIT_PASSED], counts[JUNIT_FAILURE]);
    if (counts[JUNIT_ERROR] > 0)
        text_print(&text, ", %zu with an error", counts[JUNIT_ERROR]);
    text_add(&text, "\n");
    return output_print(&text);
}

/* An error says more than a failed check. */
static enum exit_code worse(enum exit_code a, enum exit_code b)
{
    return a == EXIT_OK || (a == EXIT_NO && b != EXIT_OK) ? b : a;
}

static enum exit_code play_all(struct progress *progress)
{
    enum exit_code code = EXIT_OK;

    for (size_t i = 0; i < progress->suite->count; i++) {
        progress->wish->name = progress->suite->names[i];
        if (progress->signal == 0)
            code = worse(code, play_script(progress));
        else
            junit_add(&progress->junit, &(struct junit_test){.name = progress->wish->name,
                                                             .result = JUNIT_SKIPPED,
                                                             .message = "a signal came before it"});
    }
    if (progress->suite->count > 1 && progress->signal == 0)
        code = worse(code, sum_up(progress));
    return progress->junit.path ? worse(code, junit_close(&progress->junit)) : code;
}

enum exit_code run_suite(struct run_wish *wish, const struct run_suite *suite)
{
    struct progress progress = {
        .wish = wish, .suite = suite, .junit = {wish->place->ops->name, suite->junit}};
    struct run_digest *digest =
        mmap(nullptr, sizeof(*digest), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    enum exit_code code;

    if (digest == MAP_FAILED)
        return complain_of_system("no memory for", "the scripts", "free some and try again");
    wish->digest = digest;
    child_signals(&progress.signals);
    sigprocmask(SIG_BLOCK, &progress.signals, &progress.before);
    code = suite->junit ? junit_open(&progress.junit) : EXIT_OK;
    if (code == EXIT_OK)
        code = play_all(&progress);
    text_clear(&progress.junit.tests);
    wish->digest = nullptr;
    munmap(digest, sizeof(*digest));
    sigprocmask(SIG_SETMASK, &progress.before, nullptr);
    if (progress.signal != 0)
        run_end_by(progress.signal);
    return code;
}
