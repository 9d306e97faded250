/* Starts nodes, the user's program in their place, and the user's commands beside them. */
#include "cmd/lab/local/local_state.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/base/now.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/script/topology.h"
#include "cmd/server/node/options.h"

constexpr int JOINS = 2;
constexpr int COMMAND_MS = 60000;
constexpr int LOOK_MS = 2;

/* The shell gets the directory and the name as arguments, so that they need no quotes. */
#define SHELL_BEGINS "export GOSSIP_DIR=\"$1\" GOSSIP_NAME=\"$2\"; exec </dev/null; "

struct words {
    char **items; /* NULL ends them. */
    size_t count;
    size_t capacity;
};

static void add(struct words *words, const char *first, const char *second)
{
    words->items =
        room_for(words->items, &words->capacity, words->count + 3, sizeof(*words->items));
    words->items[words->count++] = room_string(first);
    if (second)
        words->items[words->count++] = room_string(second);
}

/* It keeps errno. */
static void clear(struct words *words)
{
    int error = errno;

    while (words->count > 0)
        free(words->items[--words->count]);
    free(words->items);
    errno = error;
}

/* Starts a program, and clears words. Returns as child_start_program(). */
static pid_t start(const char *program, struct words *words, int space, const char *log)
{
    pid_t pid = child_start_program(program, (const char *const *)words->items, space, log);

    clear(words);
    return pid;
}

/* The program may be another version, so it gets the settings of the script and no others. */
static void add_settings(const struct settings *settings, struct words *words)
{
    for (size_t i = 0; i < settings->count; i++) {
        const struct setting *setting = &settings->items[i];
        bool is_joined = setting->value && !setting->option->value;
        char *word;

        if (!setting->holds)
            continue;
        word = room_print("--%s%s%s", setting->option->name, is_joined ? "=" : "",
                          is_joined ? setting->value : "");
        add(words, word, is_joined ? nullptr : setting->value);
        free(word);
    }
}

/* Each node but the first is told the first two addresses, and hears of the others from them. */
static void add_usual_joins(const struct local *local, unsigned number, struct words *words)
{
    unsigned neighbours[TOPOLOGY_JOINS_MAX];
    unsigned neighbour_count = topology_joins(local->script, number, neighbours);

    for (unsigned i = 0; i < JOINS && i < local->count && number > 0; i++)
        if (i != number)
            add(words, "--join", local->nodes[i].address);
    for (unsigned i = 0; i < neighbour_count; i++)
        add(words, "--join", local->nodes[neighbours[i]].address);
}

static bool may_move(const struct local *local, unsigned number)
{
    for (size_t i = 0; i < local->script->count; i++)
        if (local->script->statements[i].kind == STATEMENT_MOVE &&
            node_set_has(&local->script->statements[i].nodes, number))
            return true;
    return false;
}

static void add_options(struct local *local, unsigned number, const struct settings *settings,
                        struct words *words)
{
    struct local_node *node = &local->nodes[number];
    int port = (int)strcspn(node->address, ":");
    char *listen;

    node->is_bound = !may_move(local, number);
    listen =
        room_print("%.*s%s", node->is_bound ? port : 7, node->is_bound ? node->address : "0.0.0.0",
                   node->nat_ms > 0 ? ":" LOCAL_PORT : node->address + port);
    add(words, "--dir", node->path);
    add(words, "--listen", listen);
    add(words, "--allow-faults", nullptr);
    add(words, "--faults", node->faults);
    add_settings(settings, words);
    if (!node->is_guest && !settings_mention(settings, "join"))
        add_usual_joins(local, number, words);
    free(listen);
}

static void add_shell(const struct local *local, unsigned number, const char *lines,
                      struct words *words)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1); /* So that local_end_group() can wait for its children. */
    add(words, "sh", "-c");
    add(words, lines, "sh");
    add(words, local->nodes[number].path, local_name(local, number));
}

static bool spawn_with(struct local *local, unsigned number, const struct settings *settings)
{
    const struct statement *program = script_setting(local->script, STATEMENT_PROGRAM);
    struct local_node *node = &local->nodes[number];
    bool has_shell = program && !node->program;
    struct words words = {};

    if (has_shell) {
        /* With exec the process is the program itself. env allows NAME=VALUE before it. */
        char *lines = room_print(SHELL_BEGINS "shift 2; exec env %s \"$@\"", program->text);

        add_shell(local, number, lines, &words);
        free(lines);
    } else {
        add(&words, "gossip", "node");
    }
    add_options(local, number, settings, &words);
    node->started_ms = now_ms();
    node->pid = start(has_shell ? "/bin/sh" : node->program, &words, node->space, node->log);
    if (node->pid >= 0)
        return true;
    node->pid = 0;
    return local_refuse(local, "cannot start a process: %s", strerror(errno));
}

bool local_spawn(struct local *local, unsigned number)
{
    struct explanation explanation;
    struct node_options options;
    struct text lines = {};
    bool is_good;

    script_config(local->script, number, local->base.configured, local_add_name, local, &lines);
    is_good = node_options_read_text(room_text(&lines), &options, &explanation) >= 0 ||
              local_refuse(local, "%s", explanation.text);
    if (is_good && local->network->prepare)
        is_good = local->network->prepare(local, options.join_count > 0 || options.advertise);
    local->nodes[number].payload_max = options.node.payload_max;
    is_good = is_good && spawn_with(local, number, &options.settings);
    settings_clear(&options.settings);
    text_clear(&lines);
    return is_good;
}

bool local_run(struct local *local, unsigned number, const char *const *words)
{
    const struct local_node *node = &local->nodes[number];
    char *path = local_path(local, number, "+said");
    pid_t pid = child_start_program(node->program, words, node->space, path);
    struct text said = {};
    bool is_done = pid > 0 && child_wait(pid) == EXIT_OK;

    if (pid < 0)
        text_add(&said, strerror(errno));
    local_read_file(path, sizeof(local->base.explanation.text), &said);
    if (!is_done)
        local_refuse(local, "gossip %s fails at %s: %.*s", words[1], local_name(local, number),
                     (int)strcspn(room_text(&said), "\n"), room_text(&said));
    text_clear(&said);
    unlink(path);
    free(path);
    return is_done;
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

    while ((ended = waitpid(-pid, nullptr, WNOHANG)) >= 0) {
        if (ended > 0)
            continue;
        if (local_now(&local->base) >= end_ms)
            kill(-pid, SIGKILL);
        poll(nullptr, 0, LOOK_MS);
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
    struct text text = {};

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
    struct words words = {};
    bool is_good = local_tell_links(local);
    int code = 0;

    if (is_good) {
        pid_t pid;

        add_shell(local, reading->node, SHELL_BEGINS "exec sh -c \"$4\" >\"$3\"", &words);
        add(&words, out, reading->key);
        pid = child_start_command((const char *const *)words.items,
                                  local->nodes[reading->node].space, errors);
        clear(&words);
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
