#include "tests/benchmarks/node.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

[[noreturn]] static void fail(const char *what, const char *why)
{
    fprintf(stderr, "%s: %s: %s\n", program_invocation_short_name, what, why);
    exit(1);
}

void require(int error, const char *what)
{
    if (error < 0)
        fail(what, gossip_strerror(error));
}

void require_system(bool has_succeeded, const char *what)
{
    if (!has_succeeded)
        fail(what, strerror(errno));
}

void *make_room(size_t count, size_t size)
{
    void *room = calloc(count, size);

    if (room == nullptr)
        fail("memory", strerror(errno));
    return room;
}

double seconds(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

unsigned long number_argument(const char *text, const char *usage)
{
    char *end;
    unsigned long number = strtoul(text, &end, 10);

    if (number == 0 || *end != '\0') {
        fprintf(stderr, "usage: %s %s\n", program_invocation_short_name, usage);
        exit(2);
    }
    return number;
}

pid_t fork_child(void)
{
    pid_t parent = getpid();
    pid_t child = fork();

    require_system(child >= 0, "fork");
    if (child > 0)
        return child;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) /* It has ended before that was said. */
        _exit(1);
    return 0;
}

bool child_has_ended(pid_t child)
{
    int status;
    pid_t ended = waitpid(child, &status, WNOHANG);

    require_system(ended >= 0, "wait");
    if (ended == 0)
        return false;
    if (!WIFEXITED(status) || WEXITSTATUS(status) != 0)
        fail("a process", "has failed");
    return true;
}

struct gossip_identity *make_identity(const struct gossip_cluster *cluster, const char *name)
{
    struct gossip_identity *identity;

    require(gossip_identity_create(cluster, name, 0, gossip_system_time(), &identity), "identity");
    return identity;
}

void node_open(struct node *node, const struct node_plan *plan)
{
    struct gossip_options options = {.size = sizeof(options),
                                     .time = gossip_system_time(),
                                     .identity = plan->identity,
                                     .joins = plan->join,
                                     .join_count = plan->join == nullptr ? 0 : 1};
    char path[64];
    char explanation[256];
    int error;

    snprintf(path, sizeof(path), "%s.db", plan->name);
    error = gossip_sqlite_open(path, plan->is_stored ? GOSSIP_SQLITE_OPEN : GOSSIP_SQLITE_CREATE,
                               explanation, sizeof(explanation), &node->store);
    if (error < 0)
        fail("store", explanation);
    node->transport = nullptr;
    if (plan->is_connected)
        require(gossip_udp_open("127.0.0.1:0", nullptr, 0, &node->transport), "socket");
    options.store = node->store;
    options.transport = node->transport;
    require(gossip_create(&options, &node->gossip), "node");
}

void node_close(struct node *node)
{
    gossip_destroy(node->gossip);
    if (node->transport != nullptr)
        node->transport->ops->close(node->transport);
    node->store->ops->close(node->store);
}

void node_address(const struct node *node, struct gossip_address *ret_address)
{
    node->transport->ops->address(node->transport, ret_address);
}

void node_turn(struct node *node, int most_ms)
{
    int timeout_ms = gossip_timeout_ms(node->gossip);
    struct pollfd ready = {.fd = gossip_poll_fd(node->gossip), .events = POLLIN};

    if (timeout_ms < 0 || timeout_ms > most_ms)
        timeout_ms = most_ms;
    require_system(poll(&ready, 1, timeout_ms) >= 0, "poll");
    require(gossip_run(node->gossip), "run");
}

void node_publish(struct node *node, unsigned long count, unsigned long in_flight)
{
    uint8_t payload[PAYLOAD_SIZE];
    struct gossip_result result;
    unsigned long asked = 0;
    unsigned long done = 0;
    uint64_t ticket;

    require(gossip_system_time()->ops->random(gossip_system_time(), payload, sizeof(payload)),
            "random bytes");
    while (done < count) {
        for (; asked < count && asked - done < in_flight; asked++)
            require(gossip_publish(node->gossip, payload, sizeof(payload), &ticket), "publish");
        node_turn(node, 1000);
        for (; gossip_result_pop(node->gossip, &result) == 1; done++)
            require(result.error, "an event");
    }
}
