/* Starts nodes, the user's program in their place, and the user's commands beside them. */
#include "cmd/lab/local/local_state.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/base/allocate.h"
#include "cmd/base/child.h"
#include "cmd/sim/script/topology.h"

enum {
    JOINS = 2,
    WORDS_MAX = 40 + 2 * (JOINS + TOPOLOGY_JOINS_MAX),
    COMMAND_MS = 60000,
    LOOK_MS = 2,
};

/* The shell gets the directory and the name as arguments, so that they need no quotes. */
#define SHELL_BEGINS "export GOSSIP_DIR=\"$1\" GOSSIP_NAME=\"$2\"; exec </dev/null; "

struct words {
    const char *items[WORDS_MAX];
    size_t count;
    char period[16];
    char absent[24];
    char fanout[24];
    char keep[24];
};

static void add(struct words *words, const char *first, const char *second)
{
    words->items[words->count++] = first;
    if (second)
        words->items[words->count++] = second;
}

/* Older programs do not know all options, so only those of the script's settings are given. */
static void add_settings(const struct script *script, unsigned number, struct words *words)
{
    const struct statement *fanout = script_setting(script, STATEMENT_FANOUT);
    const struct statement *choice = script_setting(script, STATEMENT_CHOICE);
    const struct statement *keep = script_setting(script, STATEMENT_KEEP);

    snprintf(words->period, sizeof(words->period), "%" PRIu32, script->period_ms);
    add(words, "--period", words->period);
    if (script->absent_ms > 0) {
        snprintf(words->absent, sizeof(words->absent), "%" PRIu64 "ms", script->absent_ms);
        add(words, "--absent-after", words->absent);
    }
    if (script_is_restorable(script, number))
        add(words, "--restorable", NULL);
    if (script_is_off(script, STATEMENT_PUSH))
        add(words, "--without", "push");
    if (script_is_off(script, STATEMENT_EXCHANGE))
        add(words, "--without", "exchange");
    if (fanout) {
        snprintf(words->fanout, sizeof(words->fanout), "%" PRIu64, fanout->number);
        add(words, "--fanout", words->fanout);
    }
    if (choice)
        add(words, "--choice", choice_word(choice->choice));
    if (keep && keep->keep.size > 0) {
        const struct gossip_retention *rule = &keep->keep;

        snprintf(words->keep, sizeof(words->keep), "%" PRIu64 "%s",
                 rule->keep_ms + rule->keep_bytes + rule->keep_events,
                 rule->keep_ms > 0      ? "ms"
                 : rule->keep_bytes > 0 ? "B"
                                        : "");
        add(words, "--keep", words->keep);
    }
}

static void add_options(const struct local *local, unsigned number, struct words *words)
{
    const struct local_node *node = &local->nodes[number];
    unsigned neighbours[TOPOLOGY_JOINS_MAX];
    unsigned neighbour_count = topology_joins(local->script, number, neighbours);

    add(words, "--dir", node->path);
    add(words, "--listen", node->address);
    add(words, "--allow-faults", NULL);
    add(words, "--faults", node->faults);
    add_settings(local->script, number, words);
    /* Each node but the first is told the first two addresses, and hears of the others from
     * them. */
    for (unsigned i = 0; i < JOINS && i < local->count && number > 0; i++)
        if (i != number)
            add(words, "--join", local->nodes[i].address);
    for (unsigned i = 0; i < neighbour_count; i++)
        add(words, "--join", local->nodes[neighbours[i]].address);
}

static void add_shell(const struct local *local, unsigned number, const char *lines,
                      struct words *words)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1); /* So that local_end_group() can wait for its children. */
    add(words, "sh", "-c");
    add(words, lines, "sh");
    add(words, local->nodes[number].path, local_name(local, number));
}

bool local_spawn(struct local *local, unsigned number)
{
    const struct statement *program = script_setting(local->script, STATEMENT_PROGRAM);
    struct local_node *node = &local->nodes[number];
    struct words words = {0};
    char *lines = NULL;
    int error;

    if (program && !node->program) {
        /* With exec the process is the program itself. env allows NAME=VALUE before it. */
        lines = room_print(SHELL_BEGINS "shift 2; exec env %s \"$@\"", program->text);
        add_shell(local, number, lines, &words);
    } else {
        add(&words, "gossip", "node");
    }
    add_options(local, number, &words);
    node->pid =
        child_start_program(lines ? "/bin/sh" : node->program, words.items, node->space, node->log);
    error = errno;
    free(lines);
    if (node->pid >= 0)
        return true;
    node->pid = 0;
    return local_refuse(local, "cannot start a process: %s", strerror(error));
}

void local_signal(pid_t pid, int signal)
{
    if (kill(-pid, signal) < 0)
        kill(pid, signal); /* It has just started, and has no group yet. */
}

void local_end_group(struct local *local, pid_t pid, uint64_t patience_ms)
{
    uint64_t end_ms = local_now(&local->base) + patience_ms;
    pid_t ended;

    while ((ended = waitpid(-pid, NULL, WNOHANG)) >= 0) {
        if (ended > 0)
            continue;
        if (local_now(&local->base) >= end_ms)
            kill(-pid, SIGKILL);
        poll(NULL, 0, LOOK_MS);
    }
}

/* Watches the nodes meanwhile. *ret_code is -1 if the time is over. */
static bool await_command(struct local *local, pid_t pid, int *ret_code)
{
    uint64_t end_ms = local_now(&local->base) + COMMAND_MS;
    bool is_good = true;
    int status;

    while (is_good && local_now(&local->base) < end_ms) {
        if (waitpid(pid, &status, WNOHANG) == pid) {
            local_end_group(local, pid, 0);
            *ret_code = child_code(status);
            return true;
        }
        is_good = local_look(local, LOOK_MS);
    }
    local_signal(pid, SIGKILL);
    child_wait(pid);
    local_end_group(local, pid, 0);
    *ret_code = -1;
    return is_good;
}

static void take_output(struct reading *reading, int code, const char *out, const char *errors)
{
    struct text text = {0};

    if (code != 0)
        local_read_file(errors, SCRIPT_OUTPUT_MAX, &text);
    local_read_file(out, SCRIPT_OUTPUT_MAX, &text);
    if (code < 0)
        reading_fail(reading, "it has not ended in a minute, and was killed");
    else
        reading_take_output(reading, code, room_text(&text), text.size);
    text_clear(&text);
}

bool local_command(struct stage *stage, struct reading *reading)
{
    struct local *local = local_of(stage);
    char *out = local_path(local, reading->node, "+out"); /* No name of a node has a plus. */
    char *errors = local_path(local, reading->node, "+errors");
    struct words words = {0};
    bool is_good = local_tell_links(local);
    int code = 0;

    add_shell(local, reading->node, SHELL_BEGINS "exec sh -c \"$4\" >\"$3\"", &words);
    add(&words, out, reading->key);
    if (is_good) {
        pid_t pid =
            child_start_program("/bin/sh", words.items, local->nodes[reading->node].space, errors);

        is_good = pid < 0 ? local_refuse(local, "cannot start a process: %s", strerror(errno))
                          : await_command(local, pid, &code);
    }
    if (is_good)
        take_output(reading, code, out, errors);
    unlink(out);
    unlink(errors);
    free(out);
    free(errors);
    return is_good;
}
