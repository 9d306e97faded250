/* Runs temporary nodes on loopback. They are removed when the command ends. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/text.h"
#include "cmd/verbs/common/ask.h"
#include "gossip/base/explanation.h"
#include "gossip/gossip.h"
#include "store/base/node_files.h"
#include "store/base/twin_file.h"

constexpr int NODES_DEFAULT = 3;
constexpr int NODES_MAX = 20;
constexpr int PATIENCE_MS = 20000; /* For one node to start, and for one to be in step. */
constexpr int ENDING_MS = 5000;    /* For all nodes to end; then they are killed. */
constexpr int LOOK_MS = 20;
constexpr int PATH_SIZE = CHILD_PATH_SIZE;

struct dev_node {
    char directory[PATH_SIZE];
    char log[PATH_SIZE];
    char address[GOSSIP_ADDRESS_TEXT_MAX];
    pid_t pid;       /* 0: not running. */
    long shown;      /* Bytes of its log that --verbose has read. */
    bool has_logged; /* What stands before the first line of the node is from init. */
};

struct dev {
    char *root; /* The temporary directory; NULL: not made yet. */
    unsigned count;
    bool is_verbose;
    struct dev_node nodes[NODES_MAX];
};

/* Waits up to ms milliseconds for a signal; -1: without limit. Returns true if the
 * signal asks us to end. */
static bool is_told_to_end(int ms)
{
    struct timespec patience = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L};
    sigset_t signals;
    int signal;

    child_signals(&signals);
    signal = ms < 0 ? sigwaitinfo(&signals, nullptr) : sigtimedwait(&signals, nullptr, &patience);
    return signal == SIGINT || signal == SIGTERM || signal == SIGHUP;
}

static enum exit_code fail(const struct dev_node *node, const char *what)
{
    return child_complain(nullptr, "dev", what, node->log);
}

/* ---- Nodes. ---- */

static enum exit_code init_node(struct dev *dev, unsigned index)
{
    struct dev_node *node = &dev->nodes[index];
    char cluster[PATH_SIZE + 16];
    char name[16];

    snprintf(name, sizeof(name), "n%u", index + 1);
    snprintf(cluster, sizeof(cluster), "%s/cluster.key", dev->nodes[0].directory);
    return child_init_with(nullptr, nullptr, "dev", node->directory, name,
                           index ? cluster : nullptr, node->log);
}

/* Finds the node's address in its log. Returns false if it is not there yet. */
static bool read_address(struct dev_node *node)
{
    char line[2048];
    FILE *file = fopen(node->log, "re");
    bool found = false;

    while (file && !found && fgets(line, sizeof(line), file)) {
        const char *address = strstr(line, " address=");

        found = strstr(line, " event=ready ") && address && strchr(line, '\n') &&
                sscanf(address, " address=%63s", node->address) == 1;
    }
    if (file)
        fclose(file);
    return found;
}

static enum exit_code start_node(struct dev *dev, unsigned index, bool *ret_ended)
{
    struct dev_node *node = &dev->nodes[index];
    char listen[32];
    const char *arguments[] = {"gossip",
                               "node",
                               "--dir",
                               node->directory,
                               "--listen",
                               listen,
                               dev->is_verbose ? "--verbose" : "--verbose=no",
                               index ? "--join" : nullptr,
                               dev->nodes[0].address,
                               nullptr};
    int status;

    snprintf(listen, sizeof(listen), "127.77.0.%u:0", index + 1);
    node->pid = child_start(arguments, node->log, SIGTERM);
    if (node->pid < 0) {
        node->pid = 0;
        return complain_of_system("cannot start", "a process", "end others, and try again");
    }
    for (int waited_ms = 0; !read_address(node); waited_ms += LOOK_MS) {
        if (waitpid(node->pid, &status, WNOHANG) == node->pid) {
            node->pid = 0;
            return fail(node, "a node has ended at its start");
        }
        if (waited_ms >= PATIENCE_MS)
            return fail(node, "a node does not start");
        *ret_ended = is_told_to_end(LOOK_MS);
        if (*ret_ended)
            return EXIT_OK;
    }
    return EXIT_OK;
}

/* Waits until the node is in step with all others. */
static enum exit_code await_step(const struct dev *dev, unsigned index, bool *ret_ended)
{
    char wanted[32];

    snprintf(wanted, sizeof(wanted), "{\"in_step\":%u}", dev->count - 1);
    for (int waited_ms = 0; waited_ms < PATIENCE_MS; waited_ms += LOOK_MS) {
        struct text answer = {};
        bool in_step;

        ask(&(struct ask){.method = "GET",
                          .path = "/v1/wait",
                          .arguments = {{"for", "in-step"}, {"timeout_ms", "0"}},
                          .answer = &answer,
                          .whole = true,
                          .quiet = true},
            dev->nodes[index].directory);
        in_step = answer.data && strncmp(answer.data, wanted, strlen(wanted)) == 0;
        text_clear(&answer);
        if (in_step)
            return EXIT_OK;
        *ret_ended = is_told_to_end(LOOK_MS);
        if (*ret_ended)
            return EXIT_OK;
    }
    return fail(&dev->nodes[index], "the nodes do not come in step");
}

/* ---- All nodes. ---- */

static enum exit_code make_root(struct dev *dev)
{
    enum exit_code code = child_make_place(nullptr, "dev", "gossip-dev", &dev->root);

    for (unsigned i = 0; i < dev->count && code == EXIT_OK; i++) {
        snprintf(dev->nodes[i].directory, PATH_SIZE, "%s/n%u", dev->root, i + 1);
        snprintf(dev->nodes[i].log, PATH_SIZE, "%s/n%u.log", dev->root, i + 1);
    }
    return code;
}

static enum exit_code start_all(struct dev *dev, bool *ret_ended)
{
    enum exit_code code = make_root(dev);

    *ret_ended = false;
    for (unsigned i = 0; i < dev->count && code == EXIT_OK && !*ret_ended; i++)
        code = init_node(dev, i);
    for (unsigned i = 0; i < dev->count && code == EXIT_OK && !*ret_ended; i++)
        code = start_node(dev, i, ret_ended);
    for (unsigned i = 0; dev->count > 1 && i < dev->count && code == EXIT_OK && !*ret_ended; i++)
        code = await_step(dev, i, ret_ended);
    return code;
}

/* A node that was never made has none. */
static void remove_twin(const char *path)
{
    struct gossip_identity *identity;
    struct explanation explanation;
    int directory = node_files_open(path, "", &explanation);

    if (directory < 0)
        return;
    if (node_files_identity(directory, path, &explanation, &identity) == GOSSIP_OK) {
        twin_file_remove(gossip_identity_key(identity));
        gossip_identity_destroy(identity);
    }
    close(directory);
}

static enum exit_code end_all(struct dev *dev)
{
    for (unsigned i = 0; i < dev->count; i++)
        if (dev->nodes[i].pid > 0)
            kill(dev->nodes[i].pid, SIGTERM);
    for (int waited_ms = 0; waited_ms <= ENDING_MS + LOOK_MS; waited_ms += LOOK_MS) {
        bool any = false;

        for (unsigned i = 0; i < dev->count; i++) {
            struct dev_node *node = &dev->nodes[i];

            if (node->pid > 0 && waited_ms > ENDING_MS)
                kill(node->pid, SIGKILL);
            if (node->pid > 0 &&
                waitpid(node->pid, nullptr, waited_ms > ENDING_MS ? 0 : WNOHANG) != 0)
                node->pid = 0;
            any = any || node->pid > 0;
        }
        if (!any)
            break;
        poll(nullptr, 0, LOOK_MS);
    }
    for (unsigned i = 0; i < dev->count; i++)
        remove_twin(dev->nodes[i].directory);
    return child_remove_place(nullptr, dev->root);
}

/* ---- Output. ---- */

static void show_start(const struct dev *dev, unsigned index)
{
    printf("%s node --dir %s --listen %s%s%s", program_invocation_name,
           shell_word(dev->nodes[index].directory).text, dev->nodes[index].address,
           dev->count > 1 ? " --join " : "",
           dev->count > 1 ? dev->nodes[index ? 0 : 1].address : "");
    if (dev->is_verbose)
        printf(" --verbose");
}

/* code: how the node has ended; -1: it runs. */
static void show_json(const struct dev *dev, unsigned index, int code)
{
    const struct dev_node *node = &dev->nodes[index];
    struct text text = {};
    char name[16];

    snprintf(name, sizeof(name), "n%u", index + 1);
    json_open(&text, nullptr);
    json_put_string(&text, "node", name);
    if (code >= 0) {
        json_put_signed(&text, "ended", code);
    } else {
        json_put_string(&text, "dir", node->directory);
        json_put_string(&text, "address", node->address);
        json_put_signed(&text, "pid", node->pid);
    }
    json_close_line(&text);
    output_print(&text); /* If it fails, the nodes run on. */
}

static void show(const struct dev *dev, bool json)
{
    const struct dev_node *last = &dev->nodes[dev->count - 1];
    const char *us = program_invocation_name;

    for (unsigned i = 0; i < dev->count && json; i++)
        show_json(dev, i, -1);
    if (!json) {
        printf(dev->count == 1 ? "One node runs:\n" : "%u nodes run, and are in step:\n",
               dev->count);
        for (unsigned i = 0; i < dev->count; i++)
            printf("  n%-3u %-18s %s\n", i + 1, dev->nodes[i].address, dev->nodes[i].directory);
        printf("\nIn another terminal:\n");
        printf("  %s publish --dir %s hello\n", us, shell_word(dev->nodes[0].directory).text);
        printf("  %s log --dir %s\n", us, shell_word(last->directory).text);
        printf("  %s peers --dir %s\n", us, shell_word(dev->nodes[0].directory).text);
        printf("  kill -9 %ld   and see what the others do\n", (long)last->pid);
        printf("\nCtrl-C ends all of them and removes what they have stored.\n");
    }
    fflush(stdout);
}

/* Copies the new lines of a node's log to standard error, with its name and the time of day. */
static void show_log(struct dev_node *node, unsigned index)
{
    FILE *file = fopen(node->log, "re");
    char line[4096];

    if (!file)
        return;
    if (fseek(file, node->shown, SEEK_SET) == 0) {
        while (fgets(line, sizeof(line), file) && strchr(line, '\n')) {
            const char *event = strstr(line, " level=info ");

            node->shown += (long)strlen(line);
            if (event && strchr(line, 'T'))
                fprintf(stderr, "%.13s n%u %s", strchr(line, 'T') + 1, index + 1,
                        event + strlen(" level=info "));
            else if (node->has_logged || strncmp(line, "time=", strlen("time=")) == 0)
                fprintf(stderr, "n%u %s", index + 1, line);
            node->has_logged |= strncmp(line, "time=", strlen("time=")) == 0;
        }
    }
    fclose(file);
}

/* Prints when a node has ended. Returns when a signal asks us to end. */
static void stay(struct dev *dev, bool json)
{
    while (!is_told_to_end(dev->is_verbose ? LOOK_MS : -1) &&
           !(dev->is_verbose && ferror(stderr))) {
        for (unsigned i = 0; i < dev->count; i++) {
            struct dev_node *node = &dev->nodes[i];
            int status;

            if (dev->is_verbose)
                show_log(node, i);
            if (node->pid == 0 || waitpid(node->pid, &status, WNOHANG) != node->pid)
                continue;
            node->pid = 0;
            if (json) {
                show_json(dev, i, child_code(status));
            } else {
                printf("\nn%u has ended, with %d. To start it again:\n  ", i + 1,
                       child_code(status));
                show_start(dev, i);
                printf("\n");
            }
            fflush(stdout);
        }
    }
}

static enum exit_code run(struct command_line *line)
{
    static struct dev dev; /* It is too large for the stack. */
    enum exit_code code;
    enum exit_code ending;
    sigset_t signals;
    bool ended;

    dev.count = NODES_DEFAULT;
    if (!command_line_read(line, &dev) || !command_line_check_arguments(line, 0, 1))
        return line->code;
    if (line->count > 0) {
        char *end;
        unsigned long number = strtoul(line->arguments[0], &end, 10);

        if (!*line->arguments[0] || *end || line->arguments[0][0] == '-' || number < 1 ||
            number > NODES_MAX) {
            command_line_refuse(line, "N is a number of nodes from 1 to %d, not \"%s\"", NODES_MAX,
                                line->arguments[0]);
            return line->code;
        }
        dev.count = (unsigned)number;
    }
    child_signals(&signals);
    sigprocmask(SIG_BLOCK, &signals, nullptr);
    code = start_all(&dev, &ended);
    if (code == EXIT_OK && !ended) {
        show(&dev, line->json);
        stay(&dev, line->json);
    }
    ending = end_all(&dev);
    return code == EXIT_OK ? ending : code;
}

static const struct command_option options[] = {
    {.name = "verbose",
     OPTION_FLAG(struct dev, is_verbose),
     .text = "also -v: show the nodes' digest exchanges, pulls and saved clocks on standard error"},
    {.name = nullptr},
};

const struct command command_dev = {
    .name = "dev",
    .group = GROUP_RUN,
    .summary = "run temporary nodes to try things with",
    .usage = "[--verbose] [--json] [N]",
    .options = options,
    .text =
        "Makes N nodes (3, at most 20) of a new cluster in a temporary directory, runs them on\n"
        "127.77.0.1, 127.77.0.2 and so on, and prints commands to try. Ctrl-C ends the nodes and\n"
        "removes their files. If a node ends earlier, dev prints the command that starts it\n"
        "again.\n",
    .nowhere = true,
    .json = "one object a line: {\"node\":\"n1\",\"dir\":...,\"address\":...,\"pid\":...} for each "
            "when all are in step, and {\"node\":\"n1\",\"ended\":137} when one has ended",
    .notes =
        "The directory is in TMPDIR, else in /tmp. Each node's log is beside its directory, as\n"
        "n1.log.\n",
    .examples = "  gossip dev\n"
                "  gossip dev --verbose 5\n"
                "  TMPDIR=/var/tmp gossip dev --json 1\n",
    .run = run,
};
