/*
 * What a reader of the live page costs a real node that gets 1,000 events a second from 50 peers.
 *
 *     benchmark_page GOSSIP SECONDS BATCH
 *
 * GOSSIP is the command; its node lives in the present directory. A peer sends BATCH events at a
 * time. The run has phases without, with, with and without a reader, again and again: so a growing
 * store and other work on the machine weigh on both sides alike.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/base/text_file.h"
#include "tests/benchmarks/node.h"
#include "tests/benchmarks/players.h"
#include "transport/address.h"

constexpr int RATE = 1000;
constexpr int PHASE_SECONDS = 10;
constexpr int PATIENCE_SECONDS = 60;
constexpr int FILE_MAX = 1 << 20;

static const char usage[] =
    "GOSSIP SECONDS BATCH, with SECONDS a multiple of 4, and BATCH a divisor of 20";

struct bench {
    pid_t node;
    struct gossip_address page;
    char cookie[128];
    struct players *players;
    unsigned batch;
    double due;          /* Of the next batch. */
    int request;         /* The connection whose answer we wait for. */
    struct text answer;  /* The last one. */
    size_t answer_bytes; /* Of all. */
};

static void insist(bool holds, const char *complaint)
{
    if (holds)
        return;
    fprintf(stderr, "benchmark_page: %s; see node.log\n", complaint);
    exit(1);
}

static void read_file(const char *path, struct text *ret_text)
{
    text_clear(ret_text);
    insist(text_file_read(path, FILE_MAX, "run this in an empty directory", ret_text,
                          &(struct explanation){}) == GOSSIP_OK,
           "a file is missing");
    text_add(ret_text, "");
}

static pid_t start(const char *command, const char *verb, const char *output)
{
    int log = open(output, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    pid_t child;

    require_system(log >= 0, "node.log");
    child = fork_child();
    if (child == 0) {
        require_system(dup2(log, STDOUT_FILENO) >= 0 && dup2(log, STDERR_FILENO) >= 0, "node.log");
        if (strcmp(verb, "init") == 0)
            execl(command, command, verb, "--dir", "node", "--name", "node", nullptr);
        else if (strcmp(verb, "page") == 0)
            execl(command, command, verb, "--dir", "node", nullptr);
        else
            execl(command, command, "node", "--dir", "node", "--listen", "127.0.0.1:0", "--page",
                  "127.0.0.1:0", nullptr);
        require_system(false, command);
    }
    close(log);
    return child;
}

static const char *past(const struct text *text, const char *label)
{
    const char *found = text->data ? strstr(text->data, label) : nullptr;

    insist(found != nullptr, "the node does not answer as it should");
    return found + strlen(label);
}

static void read_address(const char *from, struct gossip_address *ret_address)
{
    char text[GOSSIP_ADDRESS_TEXT_MAX];

    snprintf(text, sizeof(text), "%.*s", (int)strcspn(from, " /"), from);
    require(address_from_text(text, ret_address), "an address in node.log");
}

static void set_up(struct bench *bench, const char *command)
{
    struct gossip_identity *identity;
    struct gossip_cluster *cluster;
    struct gossip_address address;
    struct text text = {};

    insist(child_wait(start(command, "init", "node.log")) == 0, "init has failed");
    bench->node = start(command, "node", "node.log");
    do {
        insist(!child_has_ended(bench->node), "the node has ended");
        usleep(10000);
        read_file("node.log", &text);
    } while (!strstr(text.data, " version="));
    read_address(past(&text, " address="), &address);
    read_address(past(&text, " page=http://"), &bench->page);
    read_file("node/cluster.key", &text);
    require(gossip_cluster_from_text(text.data, text.size, &cluster, nullptr), "cluster.key");
    read_file("node/node.key", &text);
    require(gossip_identity_from_text(text.data, text.size, &identity, nullptr), "node.key");
    bench->players = players_join(cluster, gossip_identity_key(identity), &address);
    gossip_identity_destroy(identity);
    gossip_cluster_destroy(cluster);
    text_clear(&text);
}

static unsigned long long number_of(const struct bench *bench, const char *label)
{
    return strtoull(past(&bench->answer, label), nullptr, 10);
}

static void get(struct bench *bench, const char *path, const char *query)
{
    union socket_address address;
    socklen_t size = address_to_socket(&bench->page, &address);

    bench->request = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    require_system(bench->request >= 0 && connect(bench->request, &address.any, size) == 0,
                   "the page");
    require_system(dprintf(bench->request,
                           "GET %s%s HTTP/1.1\r\nHost: localhost\r\nCookie: %s\r\n\r\n", path,
                           query, bench->cookie) > 0,
                   "a request");
}

/* As cmd/server/api/page/live.js does. */
static void ask(struct bench *bench)
{
    char query[80] = "";

    if (bench->answer.data)
        snprintf(query, sizeof(query), "?from=%llu&started_ms=%llu", number_of(bench, "\"next\":"),
                 number_of(bench, "\"started_ms\":"));
    get(bench, "/v1/live", query);
}

static void read_answer(struct bench *bench)
{
    char buffer[16384];
    ssize_t size;

    text_clear(&bench->answer);
    while ((size = read(bench->request, buffer, sizeof(buffer))) > 0)
        text_add_bytes(&bench->answer, buffer, (size_t)size);
    require_system(size == 0, "an answer");
    close(bench->request);
    insist(number_of(bench, "HTTP/1.1 ") < 400, "the node refuses the reader");
    bench->answer_bytes += bench->answer.size;
}

static void visit_first(struct bench *bench, const char *command)
{
    struct text url = {};
    const char *cookie;

    insist(child_wait(start(command, "page", "url")) == 0, "the node tells no URL");
    read_file("url", &url);
    url.data[strcspn(url.data, "\n")] = '\0';
    get(bench, "/?", past(&url, "?"));
    read_answer(bench);
    cookie = past(&bench->answer, "Set-Cookie: ");
    snprintf(bench->cookie, sizeof(bench->cookie), "%.*s", (int)strcspn(cookie, ";"), cookie);
    text_clear(&url);
    text_clear(&bench->answer);
    bench->answer_bytes = 0;
}

static double processor_seconds(pid_t process)
{
    struct timespec used = {};
    clockid_t clock;

    insist(clock_getcpuclockid(process, &clock) == 0 && clock_gettime(clock, &used) == 0,
           "the node has no processor time");
    return (double)used.tv_sec + (double)used.tv_nsec / 1e9;
}

/* Returns the processor time that the node has used for it. */
static double play_second(struct bench *bench, bool has_reader)
{
    double before = processor_seconds(bench->node);

    if (has_reader)
        ask(bench);
    for (unsigned sent = 0; sent < RATE; sent += bench->batch) {
        players_publish(bench->players, bench->batch);
        bench->due += (double)bench->batch / RATE;
        players_serve(bench->players, bench->due);
    }
    if (has_reader)
        read_answer(bench);
    return processor_seconds(bench->node) - before;
}

/* A figure counts only if the node has done all the work. */
static void check_work(struct bench *bench, unsigned long events)
{
    double end = seconds() + PATIENCE_SECONDS;

    do {
        insist(seconds() < end, "the node has lost events or peers");
        players_serve(bench->players, seconds() + 0.1);
        ask(bench);
        read_answer(bench);
    } while (number_of(bench, "\"kept\":") != events ||
             !strstr(bench->answer.data, "all 50 peers answer"));
}

int main(int argc, char **argv)
{
    unsigned long length = number_argument(argc == 4 ? argv[2] : "", usage);
    struct bench bench = {.batch = (unsigned)number_argument(argv[3], usage)};
    unsigned long phase = PHASE_SECONDS;
    double used[2] = {0, 0};
    double answer_bytes;

    if (length % 4 != 0 || PLAYER_BATCH_MAX % bench.batch != 0)
        number_argument("", usage);
    while (length % (4 * phase) != 0)
        phase--;
    set_up(&bench, argv[1]);
    visit_first(&bench, argv[1]);
    bench.due = seconds();
    play_second(&bench, false); /* The node gets to know all authors. */
    for (unsigned long second = 0; second < length; second++) {
        bool has_reader = (second / phase + 1) % 4 >= 2;

        used[has_reader] += play_second(&bench, has_reader);
    }
    answer_bytes = (double)bench.answer_bytes * 2 / (double)length;
    check_work(&bench, (length + 1) * RATE);
    printf("{\"ms_per_second_alone\": %.2f, \"ms_per_second_with_reader\": %.2f, \"ratio\": %.3f, "
           "\"answer_bytes\": %.0f}\n",
           used[0] * 2000 / (double)length, used[1] * 2000 / (double)length, used[1] / used[0],
           answer_bytes);
    kill(bench.node, SIGTERM);
    insist(child_wait(bench.node) == 0, "the node has failed");
    players_destroy(bench.players);
    text_clear(&bench.answer);
    return 0;
}
