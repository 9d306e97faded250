/*
 * One client for gossip, etcd, NATS and Redis: one thread, a connection for each client, and one
 * request at a time on each. It checks every answer, and prints a line of JSON.
 *
 *   benchmark_load SYSTEM ADDRESS WORK CLIENTS FIRST COUNT MILLISECONDS [WATCHED ADDRESS]
 *
 * put     writes the COUNT keys from number FIRST on, or fewer if the time is over (0: never)
 * copied  the same, and each answer waits for a second node
 * overwrite
 *         the same as copied, but with random ones of these keys for that time
 * fill    the same as put, with as many keys in a request as the system takes
 * get     reads random ones of these keys for that time
 * gets    the same, with as many keys in a request as for fill
 * list    reads all of them with one request
 * sorted  the same, in the order of the keys
 * probe   reads the last of them every 2 ms, until it is there
 * beside-views, beside-watches
 *         the same as copied, while 100 such streams follow other keys
 * to-views, to-watches
 *         the same with keys that they follow, until each has shown all; none may exist before
 * watch   writes keys, about so many milliseconds apart, each until the watched node shows it
 *
 * ADDRESS is the path of a socket, or a port of 127.0.0.1. Keys come in random order.
 */
#include "tests/benchmarks/load.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "gossip/base/array.h"
#include "gossip/base/hex.h"
#include "gossip/base/splitmix.h"

constexpr int LETTERS = 65536;
constexpr int CLIENTS_MAX = 256;
constexpr int PUTS_MAX = 1000;
constexpr int PATIENCE_S = 30;
constexpr int SETTLE_US = 200000;
constexpr int FOLLOWERS = 100;
constexpr int PROBE_US = 2000;

struct client {
    struct link link;
    const char *value; /* That a get must bring; of several, the last. */
    double began;
};

struct load {
    const struct protocol *protocol;
    bool reads;
    bool is_copied;
    bool overwrites;
    char prefix; /* Of the keys that are put. */
    size_t at_once;
    uint64_t first;
    uint64_t count;
    uint64_t sent;
    double end;  /* 0: none. */
    double rate; /* Keys a second until the first client stopped at that end, or 0. */
    struct splitmix lots;
    char letters[LETTERS + VALUE_SIZE];
    double *times;
    size_t time_count;
    size_t time_capacity;
};

static double now(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

static void need(bool is_so, const char *what, const struct link *link)
{
    if (is_so)
        return;
    fprintf(stderr, "benchmark_load: %s%s%.300s\n", what, link && link->answer.size > 0 ? ": " : "",
            link && link->answer.size > 0 ? link->answer.data : "");
    exit(1);
}

static void make_pair(const struct load *load, char prefix, uint64_t number, struct pair *ret_pair)
{
    uint64_t scattered = (number + 1) * UINT64_C(0x9e3779b97f4a7c15);
    uint8_t bytes[(KEY_SIZE - 2) / 2];

    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(scattered >> 8 * (sizeof(bytes) - 1 - i));
    *ret_pair = (struct pair){{prefix, '/'}, load->letters + number * 211 % LETTERS};
    hex_write(bytes, sizeof(bytes), ret_pair->key + 2);
}

static void flush(struct link *link)
{
    need(!link->out.failed, "no memory", nullptr);
    need(link->out.size == 0 || send(link->descriptor, link->out.data, link->out.size,
                                     MSG_NOSIGNAL) == (ssize_t)link->out.size,
         "cannot send", nullptr);
    link->out.size = 0;
}

static void receive(struct link *link)
{
    char block[65536];
    ssize_t size = recv(link->descriptor, block, sizeof(block), 0);

    need(size > 0, "no answer comes", link);
    if (link->at == link->in.size)
        link->at = link->in.size = 0;
    text_add_bytes(&link->in, block, (size_t)size);
    need(!link->in.failed, "no memory", nullptr);
}

static void dial(const struct load *load, const char *address, unsigned number, struct link *link)
{
    struct sockaddr_un local = {.sun_family = AF_UNIX};
    struct sockaddr_in port = {.sin_family = AF_INET,
                               .sin_port = htons((uint16_t)strtoul(address, nullptr, 10)),
                               .sin_addr = {htonl(INADDR_LOOPBACK)}};
    bool is_local = strchr(address, '/') != nullptr;

    *link = (struct link){.descriptor = socket(is_local ? AF_UNIX : AF_INET, SOCK_STREAM, 0),
                          .id = (unsigned)getpid() * CLIENTS_MAX + number,
                          .is_tcp = !is_local};
    snprintf(local.sun_path, sizeof(local.sun_path), "%s", address);
    need(link->descriptor >= 0 &&
             setsockopt(link->descriptor, SOL_SOCKET, SO_RCVTIMEO,
                        &(struct timeval){.tv_sec = PATIENCE_S}, sizeof(struct timeval)) == 0 &&
             (is_local || setsockopt(link->descriptor, IPPROTO_TCP, TCP_NODELAY, &(int){1},
                                     sizeof(int)) == 0) &&
             connect(link->descriptor, is_local ? (void *)&local : (void *)&port,
                     is_local ? sizeof(local) : sizeof(port)) == 0,
         "cannot connect", nullptr);
    if (load->protocol->greet)
        load->protocol->greet(link);
    flush(link);
}

static void hang_up(struct link *link)
{
    close(link->descriptor);
    text_clear(&link->out);
    text_clear(&link->in);
    text_clear(&link->answer);
}

static void note_time(struct load *load, double began)
{
    load->times =
        array_reserve(load->times, &load->time_capacity, load->time_count + 1, sizeof(double));
    need(load->times != nullptr, "no memory", nullptr);
    load->times[load->time_count++] = now() - began;
}

/* Sends the next request. Returns false if there is none. */
static bool ask(struct load *load, struct client *client)
{
    struct pair pairs[PUTS_MAX];

    client->began = now();
    client->link.answer.size = 0;
    if ((load->end > 0 && load->sent > 0 && client->began > load->end) ||
        (!load->reads && !load->overwrites && load->sent >= load->count))
        return false;
    if (load->reads) {
        for (size_t i = 0; i < load->at_once; i++) {
            make_pair(load, 'k', load->first + splitmix_below(&load->lots, load->count), &pairs[i]);
            client->value = pairs[i].value;
        }
        if (load->at_once == 1)
            load->protocol->get(&client->link, pairs[0].key);
        else
            load->protocol->get_many(&client->link, pairs, load->at_once);
    } else {
        for (size_t i = 0; i < load->at_once; i++)
            make_pair(load, load->prefix,
                      load->first + (load->overwrites ? splitmix_below(&load->lots, load->count)
                                                      : load->sent + i),
                      &pairs[i]);
        load->protocol->put(&client->link, pairs, load->at_once, load->is_copied);
    }
    load->sent += load->at_once;
    flush(&client->link);
    return true;
}

static bool has_answer(const struct load *load, struct client *client)
{
    struct link *link = &client->link;
    bool is_whole;

    receive(link);
    is_whole = load->protocol->parse(link);
    flush(link);
    need(!is_whole || !link->is_refused, "refused", link);
    need(!is_whole || !client->value ||
             memmem(link->answer.data, link->answer.size, client->value, VALUE_SIZE),
         "a wrong value", link);
    return is_whole;
}

/* Returns how long it has taken. */
static double run_clients(struct load *load, const char *address, size_t count, double seconds)
{
    static struct client clients[CLIENTS_MAX];
    struct epoll_event events[CLIENTS_MAX];
    int epoll = epoll_create1(0);
    size_t open = 0;
    double began;

    for (size_t i = 0; i < count; i++) {
        dial(load, address, (unsigned)i, &clients[i].link);
        need(epoll_ctl(epoll, EPOLL_CTL_ADD, clients[i].link.descriptor,
                       &(struct epoll_event){.events = EPOLLIN, .data.ptr = &clients[i]}) == 0,
             "cannot watch a connection", nullptr);
    }
    usleep(SETTLE_US / 4);
    began = now();
    load->end = seconds > 0 ? began + seconds : 0;
    for (size_t i = 0; i < count; i++)
        open += ask(load, &clients[i]);
    while (open > 0) {
        int ready = epoll_wait(epoll, events, CLIENTS_MAX, PATIENCE_S * 1000);

        need(ready != 0, "no answer comes", nullptr);
        for (int i = 0; i < ready; i++) {
            struct client *client = events[i].data.ptr;

            if (!has_answer(load, client))
                continue;
            note_time(load, client->began);
            open -= !ask(load, client);
        }
        /* The load thins out after the end, and Redis then waits a second for its replicas. */
        if (open < count && load->rate == 0 && load->end > 0 && now() > load->end)
            load->rate = (double)(load->time_count * load->at_once) / (now() - began);
    }
    seconds = now() - began;
    for (size_t i = 0; i < count; i++)
        hang_up(&clients[i].link);
    close(epoll);
    return seconds;
}

static double run_watch(struct load *load, const char *address, const char *watched, double pause)
{
    struct client writer = {.value = nullptr};
    struct link watcher;
    double began;

    dial(load, address, 0, &writer.link);
    dial(load, watched, 1, &watcher);
    load->protocol->watch(&watcher);
    flush(&watcher);
    usleep(SETTLE_US);
    for (began = now(); load->sent < load->count; load->sent++) {
        struct pair pair;
        size_t seen = watcher.in.size;

        make_pair(load, 'w', load->first + load->sent, &pair);
        writer.began = now();
        writer.link.answer.size = 0;
        load->protocol->put(&writer.link, &pair, 1, false);
        flush(&writer.link);
        do {
            receive(&watcher);
            seen = watcher.at == 0 ? 0 : seen;
        } while (!memmem(watcher.in.data + seen, watcher.in.size - seen, pair.key, KEY_SIZE));
        note_time(load, writer.began);
        while (load->protocol->greet && load->protocol->parse(&watcher)) /* Answers pings. */
            need(!watcher.is_refused, "refused", &watcher);
        flush(&watcher);
        while (!has_answer(load, &writer))
            continue;
        usleep((useconds_t)(pause * (double)splitmix_between(&load->lots, 500000, 1500000)));
    }
    hang_up(&writer.link);
    hang_up(&watcher);
    return now() - began;
}

static void drop_parsed(struct link *link)
{
    link->in.size -= link->at;
    memmove(link->in.data, link->in.data + link->at, link->in.size + 1);
    link->at = 0;
}

/* Reads from a stream, and returns how many keys have come. It keeps the beginning of a key. */
static uint64_t count_keys(const struct load *load, struct client *follower)
{
    struct text *answer = &follower->link.answer;
    uint64_t count = 0;
    const char *end;

    need(!has_answer(load, follower), "a stream has ended", &follower->link);
    drop_parsed(&follower->link);
    if (answer->size < KEY_SIZE)
        return 0;
    end = answer->data + answer->size - (KEY_SIZE - 1);
    for (const char *at = answer->data; (at = memchr(at + 1, '/', (size_t)(end - at))) != nullptr;)
        count += at[-1] == 'w' && strspn(at + 1, "0123456789abcdef") >= KEY_SIZE - 2;
    memmove(answer->data, end, KEY_SIZE);
    answer->size = KEY_SIZE - 1;
    return count;
}

static void follow(const struct load *load, struct client followers[FOLLOWERS])
{
    struct epoll_event events[FOLLOWERS];
    uint64_t counts[FOLLOWERS] = {};
    int epoll = epoll_create1(0);

    for (uint32_t i = 0; i < FOLLOWERS; i++)
        need(epoll_ctl(epoll, EPOLL_CTL_ADD, followers[i].link.descriptor,
                       &(struct epoll_event){.events = EPOLLIN, .data.u32 = i}) == 0,
             "cannot watch a connection", nullptr);
    for (uint64_t total = 0; total < FOLLOWERS * load->count;) {
        int ready = epoll_wait(epoll, events, FOLLOWERS, PATIENCE_S * 1000);

        need(ready != 0, "a stream lacks keys", nullptr);
        for (int i = 0; i < ready; i++) {
            uint64_t count = count_keys(load, &followers[events[i].data.u32]);

            counts[events[i].data.u32] += count;
            need(counts[events[i].data.u32] <= load->count, "a stream has too many keys", nullptr);
            total += count;
        }
    }
}

/* Another process reads the streams, so that they do not hold the writers up. */
static double run_followed(struct load *load, const char *address, size_t clients, const char *work)
{
    static struct client followers[FOLLOWERS];
    double seconds;
    pid_t reader;
    int status;

    need(load->protocol->watch_events != nullptr, "this system has no such request", nullptr);
    load->is_copied = true;
    load->prefix = strncmp(work, "to-", 3) == 0 ? 'w' : 'k';
    for (unsigned i = 0; i < FOLLOWERS; i++) {
        dial(load, address, i, &followers[i].link);
        (strstr(work, "views") ? load->protocol->watch
                               : load->protocol->watch_events)(&followers[i].link);
        flush(&followers[i].link);
        /* The head of an answer shows that the stream is open; after a greeting, only data does. */
        do
            need(!has_answer(load, &followers[i]), "a stream has ended", &followers[i].link);
        while (load->protocol->greet && followers[i].link.answer.size == 0);
    }
    reader = fork();
    need(reader >= 0, "cannot start a process", nullptr);
    if (reader == 0) {
        if (load->prefix == 'w')
            follow(load, followers);
        _exit(0);
    }
    seconds = run_clients(load, address, clients, 0);
    seconds -= now();
    need(waitpid(reader, &status, 0) == reader && status == 0, "the streams have failed", nullptr);
    seconds += now();
    for (unsigned i = 0; i < FOLLOWERS; i++)
        hang_up(&followers[i].link);
    return seconds;
}

/* An answer without the value may be a refusal, as 404 is. */
static double run_probe(struct load *load, const char *address)
{
    double began = now();
    struct link link;
    struct pair pair;

    make_pair(load, 'k', load->first + load->count - 1, &pair);
    dial(load, address, 0, &link);
    while (link.answer.size == 0 ||
           !memmem(link.answer.data, link.answer.size, pair.value, VALUE_SIZE)) {
        double asked = now();

        need(asked - began < 4 * PATIENCE_S, "the value does not come", &link);
        link.answer.size = 0;
        load->protocol->get(&link, pair.key);
        do {
            flush(&link);
            receive(&link);
        } while (!load->protocol->parse(&link));
        note_time(load, asked);
        load->sent++;
        usleep(PROBE_US);
    }
    hang_up(&link);
    return now() - began;
}

/* Keeps only a byte of the answer, so that the client's memory is not measured. */
static double run_list(struct load *load, const char *address, bool is_sorted)
{
    struct client reader = {.value = nullptr};
    struct link *link = &reader.link;
    size_t size = 0;

    dial(load, address, 0, link);
    reader.began = now();
    load->protocol->list(link, is_sorted);
    flush(link);
    while (!has_answer(load, &reader)) {
        size += link->answer.size - (link->answer.size > 0);
        link->answer.size = link->answer.size > 0;
        drop_parsed(link);
    }
    note_time(load, reader.began);
    need(size + link->answer.size > load->count * (KEY_SIZE + VALUE_SIZE), "values are missing",
         nullptr);
    load->sent = load->count;
    hang_up(link);
    return load->times[0];
}

static int by_size(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

int main(int argc, char **argv)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    static struct load load = {.prefix = 'k', .lots = {1}};
    size_t clients = argc > 7 ? strtoul(argv[4], nullptr, 10) : 0;
    double seconds = argc > 7 ? strtod(argv[7], nullptr) / 1000 : 0;
    bool lists = argc > 7 && (strcmp(argv[3], "list") == 0 || strcmp(argv[3], "sorted") == 0);

    load.protocol = argc > 7 ? protocol_find(argv[1]) : nullptr;
    need(load.protocol && clients > 0 && clients <= CLIENTS_MAX &&
             argc == (strcmp(argv[3], "watch") == 0 ? 9 : 8),
         "the head of tests/benchmarks/load.c says how to call this", nullptr);
    load.reads = strncmp(argv[3], "get", 3) == 0;
    load.overwrites = strcmp(argv[3], "overwrite") == 0;
    load.is_copied = load.overwrites || strcmp(argv[3], "copied") == 0;
    load.at_once =
        strcmp(argv[3], "fill") == 0 || strcmp(argv[3], "gets") == 0 ? load.protocol->puts_max : 1;
    need((load.protocol->list || !lists) &&
             (load.protocol->get_many || strcmp(argv[3], "gets") != 0),
         "this system has no such request", nullptr);
    load.first = strtoull(argv[5], nullptr, 10);
    load.count = strtoull(argv[6], nullptr, 10);
    need(load.count > 0 && (seconds > 0 || !(load.reads || load.overwrites)),
         "there must be keys, and an end", nullptr);
    for (size_t i = 0; i < sizeof(load.letters); i++)
        load.letters[i] = letters[splitmix_below(&load.lots, sizeof(letters) - 1)];
    /* Otherwise a warm-up asks for the very keys that are measured next. */
    load.lots = (struct splitmix){(uint64_t)getpid()};
    seconds = argc == 9 ? run_watch(&load, argv[2], argv[8], seconds)
              : lists   ? run_list(&load, argv[2], strcmp(argv[3], "sorted") == 0)
              : strcmp(argv[3], "probe") == 0 ? run_probe(&load, argv[2])
              : strchr(argv[3], '-')          ? run_followed(&load, argv[2], clients, argv[3])
                                              : run_clients(&load, argv[2], clients, seconds);
    need(load.time_count > 0, "no request was answered", nullptr);
    qsort(load.times, load.time_count, sizeof(*load.times), by_size);
    printf("{\"count\":%" PRIu64
           ",\"per_second\":%.1f,\"p50_ms\":%.4f,\"p99_ms\":%.4f,\"max_ms\":%.4f}\n",
           load.sent, load.rate > 0 ? load.rate : (double)load.sent / seconds,
           load.times[load.time_count / 2] * 1e3, load.times[load.time_count * 99 / 100] * 1e3,
           load.times[load.time_count - 1] * 1e3);
    return 0;
}
