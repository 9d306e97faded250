#include "cmd/verbs/watch_command.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/answers/json.h"
#include "cmd/base/child.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/now.h"
#include "cmd/base/signals.h"
#include "cmd/client/cursor_file.h"
#include "gossip/base/hex.h"

enum {
    PAUSE_MAX_MS = 60000,
    /* Linux starts no program with a variable of 128 KiB. Only a clock or a cursor can be that
       long. */
    VARIABLE_MAX = 100000,
};

struct job {
    struct json_logged logged;
    struct text dot;
    struct text clock;
    struct text time;
    uint64_t try;
    int lock; /* The program inherits it; or -1. */
};

void watch_command_prepare(struct watch_command *command, const char *directory)
{
    sigset_t signals;

    command->directory = directory;
    signal(SIGCHLD, SIG_DFL); /* If it is ignored, there is no exit code to wait for. */
    child_signals(&signals);
    sigprocmask(SIG_BLOCK, &signals, NULL);
}

static void add_entry(void *context, const char *author, uint64_t count)
{
    json_put_number(context, author, count);
}

/* An empty value removes the variable, so that none is left from the caller. */
static bool set(const char *name, const char *value)
{
    return (*value && strlen(value) < VARIABLE_MAX ? setenv(name, value, 1) : unsetenv(name)) == 0;
}

static bool set_number(const char *name, uint64_t number)
{
    char digits[24];

    snprintf(digits, sizeof(digits), "%" PRIu64, number);
    return set(name, digits);
}

static bool set_environment(const struct watch_command *command, const struct job *job)
{
    const struct json_event *event = &job->logged.event;
    char hash[2 * GOSSIP_HASH_SIZE + 1];
    char supersedes[2 * GOSSIP_HASH_SIZE + 1] = "";
    char directory[PATH_MAX]; /* The program may change its working directory. */

    hex_write(event->hash, GOSSIP_HASH_SIZE, hash);
    if (event->has_supersedes)
        hex_write(event->supersedes, GOSSIP_HASH_SIZE, supersedes);
    return set("GOSSIP_DIR",
               realpath(command->directory, directory) ? directory : command->directory) &&
           set("GOSSIP_DOT", job->dot.data) && set("GOSSIP_AUTHOR", event->author) &&
           set_number("GOSSIP_SEQ", event->seq) && set("GOSSIP_CLOCK", job->clock.data) &&
           set("GOSSIP_TIME", job->time.data) && set("GOSSIP_HASH", hash) &&
           set("GOSSIP_ID", event->id) && set("GOSSIP_SUPERSEDES", supersedes) &&
           set("GOSSIP_KIND", job->logged.kind) && set("GOSSIP_KEY", job->logged.key) &&
           set("GOSSIP_CURSOR", event->cursor) && set_number("GOSSIP_TRY", job->try);
}

/* Makes the payload standard input. It is a file, so the program need not read it. */
static bool set_input(const struct json_event *event)
{
    int file = memfd_create("payload", 0);

    if (file < 0)
        return false;
    for (size_t done = 0; done < event->size;) {
        ssize_t count = pwrite(file, event->data + done, event->size - done, (off_t)done);

        if (count < 0)
            return false;
        done += (size_t)count;
    }
    return file == STDIN_FILENO || (dup2(file, STDIN_FILENO) >= 0 && close(file) == 0);
}

/* If the program cannot be started, writes errno to report. */
static void be_program(const struct watch_command *command, const struct job *job, int report)
{
    int error;

    setpgid(0, 0); /* So that it and its children get each signal once, from wait_for(). */
    signal(SIGPIPE, SIG_DFL);
    signal(SIGXFSZ, SIG_DFL);
    prctl(PR_SET_PDEATHSIG, SIGTERM); /* The next watch runs the same event again. */
    sigprocmask(SIG_SETMASK, &command->mask, NULL);
    if ((job->lock < 0 || fcntl(job->lock, F_SETFD, 0) == 0) && set_environment(command, job) &&
        set_input(&job->logged.event))
        execvp(command->words[0], command->words);
    error = errno;
    _exit(write(report, &error, sizeof(error)) < 0 ? 126 : 127);
}

/* The program's process group, and the terminal if the program has asked for it. */
struct group {
    pid_t pid;
    int terminal;
    bool has_terminal;
};

static void take_terminal(struct group *group)
{
    if (group->has_terminal)
        tcsetpgrp(group->terminal, getpgrp());
    group->has_terminal = false;
}

/* Stops this process with a signal that it blocks, until the shell continues it. */
static void stop_self(int number)
{
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, number);
    raise(number);
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
    sigprocmask(SIG_BLOCK, &signals, NULL);
}

/* Does what a shell would do for a program that was stopped with this signal. */
static void see_stop(struct group *group, int number)
{
    if (number == SIGTSTP) {
        take_terminal(group);
        stop_self(SIGTSTP);
        kill(-group->pid, SIGCONT);
    }
    if (number != SIGTTIN && number != SIGTTOU)
        return;
    if (group->terminal < 0)
        group->terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
    if (tcgetpgrp(group->terminal) != getpgrp()) {
        complain("watch: the command waits for the terminal; bring watch to the foreground");
        stop_self(SIGTTOU);
    }
    group->has_terminal =
        tcgetpgrp(group->terminal) == getpgrp() && tcsetpgrp(group->terminal, group->pid) == 0;
    if (group->has_terminal)
        kill(-group->pid, SIGCONT);
}

/* Passes the first signal on, and kills the program at the second. */
static int wait_for(struct watch_command *command, pid_t pid)
{
    struct group group = {.pid = pid, .terminal = -1};
    sigset_t signals;
    sigset_t before;
    int status = -1;
    pid_t changed;

    setpgid(pid, pid); /* The child may not have run yet. */
    child_signals(&signals);
    sigaddset(&signals, SIGTSTP);
    sigaddset(&signals, SIGTTOU); /* Else taking the terminal back would stop us. */
    sigprocmask(SIG_BLOCK, &signals, &before);
    sigdelset(&signals, SIGTTOU);
    while ((changed = waitpid(pid, &status, WNOHANG | WUNTRACED)) == 0 ||
           (changed > 0 && WIFSTOPPED(status))) {
        int number = changed > 0 ? SIGCHLD : sigwaitinfo(&signals, NULL);

        if (changed > 0)
            see_stop(&group, WSTOPSIG(status));
        if (number == SIGTSTP)
            kill(-pid, SIGTSTP);
        if (number < 0 || number == SIGCHLD || number == SIGTSTP)
            continue;
        kill(-pid, command->is_interrupted ? SIGKILL : number);
        kill(-pid, SIGCONT);
        command->is_interrupted = true;
    }
    /* Ctrl-C has reached only the program. */
    if (group.has_terminal && child_code(status) == 128 + SIGINT)
        command->is_interrupted = true;
    take_terminal(&group);
    if (group.terminal >= 0)
        close(group.terminal);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return child_code(status);
}

/* Returns the program's exit code, or -1 if it could not be started: see errno. */
static int run_once(struct watch_command *command, const struct job *job)
{
    int report[2];
    int code = -1;
    int error = 0;
    pid_t pid;

    if (pipe2(report, O_CLOEXEC) < 0)
        return -1;
    pid = fork();
    if (pid == 0)
        be_program(command, job, report[1]);
    if (pid < 0)
        error = errno;
    close(report[1]);
    if (pid > 0)
        code = wait_for(command, pid);
    if (pid > 0 && read(report[0], &error, sizeof(error)) > 0)
        code = -1;
    close(report[0]);
    errno = error;
    return code;
}

static void pause_for(struct watch_command *command, uint64_t ms)
{
    uint64_t end_ms = now_ms() + ms;
    sigset_t signals;

    signals_to_end(&signals);
    for (uint64_t now = now_ms(); now < end_ms && !command->is_interrupted; now = now_ms()) {
        struct timespec left = {(time_t)((end_ms - now) / 1000),
                                (long)((end_ms - now) % 1000 * 1000000)};

        command->is_interrupted = sigtimedwait(&signals, NULL, &left) > 0;
    }
}

/* A program that is missing or forbidden is a mistake. A lack of memory or processes may pass. */
static bool may_pass(int error)
{
    return error == EAGAIN || error == ENOMEM || error == ETXTBSY || error == ENFILE;
}

/* If a watch is killed, the programs of its run keep the lock until they end. */
static enum exit_code lock_run(struct watch_command *command, struct job *job)
{
    enum { AGAIN_MS = 100 };
    enum exit_code code = EXIT_LOCKED;

    for (bool is_first = true; code == EXIT_LOCKED && !command->is_interrupted; is_first = false) {
        code = cursor_file_lock(command->cursor_file, ".run.lock", true, &job->lock);
        if (code == EXIT_LOCKED && is_first)
            complain(
                "watch: programs of an earlier watch on %s still run; this waits for their end",
                command->cursor_file);
        if (code == EXIT_LOCKED)
            pause_for(command, AGAIN_MS);
    }
    return code == EXIT_LOCKED ? EXIT_OK : code;
}

static enum exit_code run_job(struct watch_command *command, struct job *job, bool *ret_is_done)
{
    uint64_t pause_ms = command->pause_ms;
    enum exit_code locked = command->cursor_file ? lock_run(command, job) : EXIT_OK;

    if (locked != EXIT_OK)
        return locked;
    for (job->try = 1; !command->is_interrupted; job->try++) {
        int code = run_once(command, job);
        char failure[96];

        *ret_is_done = code == 0;
        if (code == 0 || command->is_interrupted)
            break;
        if (code < 0 && !may_pass(errno))
            return complain_of_system("watch: cannot start", command->words[0],
                                      "name a program after --; for a shell's syntax, use sh -c");
        if (code < 0)
            snprintf(failure, sizeof(failure), "could not start (%s)", strerror(errno));
        else
            snprintf(failure, sizeof(failure), "ended with exit code %d", code);
        if (job->try == command->tries) {
            complain("watch: the command %s for %s, in try %" PRIu64 " of %" PRIu64
                     "; the cursor stays before this event",
                     failure, job->dot.data, job->try, command->tries);
            return EXIT_NO;
        }
        complain("watch: the command %s for %s; it runs again in %g s", failure, job->dot.data,
                 (double)pause_ms / 1000);
        pause_for(command, pause_ms);
        if (pause_ms < PAUSE_MAX_MS)
            pause_ms = pause_ms < PAUSE_MAX_MS / 2 ? 2 * pause_ms : PAUSE_MAX_MS;
    }
    return EXIT_OK;
}

enum exit_code watch_command_run(struct watch_command *command, const char *line, size_t size,
                                 bool *ret_is_done)
{
    struct job job = {.lock = -1};
    struct json_event *event = &job.logged.event;
    struct text cursor = {0};
    enum exit_code code = EXIT_INPUT_OUTPUT;
    bool is_read;

    *ret_is_done = false;
    json_open(&job.clock, NULL);
    is_read = json_read_logged(line, size, add_entry, &job.clock, &job.logged) &&
              json_read_cursor(line, size, &cursor);
    json_close(&job.clock);
    text_print(&job.dot, "%s:%" PRIu64, event->author, event->seq);
    text_add_time(&job.time, job.logged.time_ms);
    event->cursor = cursor.data;
    if (is_read && !cursor.failed && !job.clock.failed && !job.dot.failed && !job.time.failed)
        code = run_job(command, &job, ret_is_done);
    else
        complain("watch: cannot read an event of the node on %s; free some memory, and check that "
                 "the node runs this version",
                 command->directory);
    if (job.lock >= 0) {
        flock(job.lock, LOCK_UN); /* Also for a daemon that the program has started. */
        close(job.lock);
    }
    json_event_clear(event);
    text_clear(&job.dot);
    text_clear(&job.clock);
    text_clear(&job.time);
    return code;
}
