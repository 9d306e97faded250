/*
 * Each node has its own network namespace, with a cable to a bridge in the run's namespace: see
 * network_namespaces(7), veth(4), and sets and numgen in nft(8). The namespaces have no names and
 * belong to this process and its children, so they end with the last of these, however it ends. A
 * user who is not root gets them inside a user namespace, if the system allows that.
 *
 * The kernel cuts links and loses datagrams at the receiver's end. So cuts are also tested without
 * the fault transport in our nodes. At the sender's end, sendto() would return an error for a
 * dropped datagram, which no real network does.
 *
 * Host names come from a file that this process mounts over that of the system, in a mount
 * namespace of its own.
 */
#include "cmd/lab/local/local_state.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/lab/base/allocate.h"

constexpr int PPM = 1000000;
constexpr int NAT_PORT_FIRST = 20000;
constexpr int NAT_PORTS = 10000;
constexpr int NETWORKS = 250;
constexpr int BURST_LEAST = 4000;

#define HOSTS "/etc/hosts"

/* The address of a node without its port, as arguments for %.*s. */
#define IP_OF(node) (int)strcspn((node)->address, ":"), (node)->address

static void set_address(struct local *local, unsigned number)
{
    struct local_node *node = &local->nodes[number];
    char port[8] = LOCAL_PORT;

    if (node->nat_ms > 0)
        snprintf(port, sizeof(port), "%u", NAT_PORT_FIRST + node->nats % NAT_PORTS);
    snprintf(node->address, sizeof(node->address), "10.77.%u.%u:%s", 1 + node->moves % NETWORKS,
             number + 1, port);
}

/* ---- Programs of the system. ---- */

static char *path_of(const struct local *local, const char *name)
{
    return room_print("%s/%s", local->place, name);
}

/* Runs program in the namespace space on a file with this text. What it prints goes to
 * network.log. */
static bool carry_out(const struct local *local, int space, const char *program, const char *option,
                      const struct text *text)
{
    char *path = path_of(local, "network");
    char *log = path_of(local, "network.log");
    const char *arguments[] = {program, option, path, nullptr};
    pid_t pid =
        local_write_file(path, text) ? child_start_program(program, arguments, space, log) : -1;
    bool is_good = pid > 0 && child_wait(pid) == EXIT_OK;

    free(path);
    free(log);
    return is_good;
}

static bool run_ip(const struct local *local, int space, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static bool run_ip(const struct local *local, int space, const char *format, ...)
{
    struct text text = {};
    va_list arguments;
    char lines[512];
    bool is_good;

    va_start(arguments, format);
    vsnprintf(lines, sizeof(lines), format, arguments);
    va_end(arguments);
    text_add(&text, lines);
    is_good = carry_out(local, space, "ip", "-batch", &text);
    text_clear(&text);
    return is_good;
}

/* ---- Namespaces. ---- */

static bool write_line(const char *path, const char *line)
{
    int file = open(path, O_WRONLY | O_CLOEXEC);
    bool is_good = file >= 0 && write(file, line, strlen(line)) == (ssize_t)strlen(line);

    if (file >= 0)
        is_good = close(file) == 0 && is_good;
    return is_good;
}

/* Moves this process to a new network namespace. Without the right to do so, it first becomes root
 * of a new user namespace. */
static bool leave_network(void)
{
    unsigned user = geteuid();
    unsigned group = getegid();
    char line[64];

    if (unshare(CLONE_NEWNET) == 0)
        return true;
    if (errno != EPERM || unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0)
        return false;
    snprintf(line, sizeof(line), "0 %u 1\n", user);
    if (!write_line("/proc/self/uid_map", line) || !write_line("/proc/self/setgroups", "deny\n"))
        return false;
    snprintf(line, sizeof(line), "0 %u 1\n", group);
    return write_line("/proc/self/gid_map", line);
}

static int present_space(void)
{
    return open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
}

static bool explain_spaces(struct local *local)
{
    return local_explain(local, "cannot make", "network namespaces",
                         "allow users to make them (unshare -Urn), or be root, or play it "
                         "--on local");
}

static bool explain_programs(struct local *local)
{
    char *log = path_of(local, "network.log");

    child_complain(
        &local->failure, "lab",
        "no network can be made of namespaces; it takes the programs ip (of iproute2) and nft (of "
        "nftables)",
        log);
    free(log);
    return false;
}

/* Makes the namespace of a node, with a cable to the bridge. */
static bool make_space(struct local *local, int hub, unsigned number)
{
    struct local_node *node = &local->nodes[number];

    set_address(local, number);
    if (unshare(CLONE_NEWNET) != 0 || (node->space = present_space()) < 0 ||
        setns(hub, CLONE_NEWNET) != 0)
        return explain_spaces(local);
    if (!run_ip(local, node->space,
                "link set lo up\n"
                "link add eth0 type veth peer name n%u netns %d\n"
                "addr add %.*s/16 dev eth0\n"
                "link set eth0 up\n",
                number + 1, (int)getpid(), IP_OF(node)) ||
        !run_ip(local, hub, "link set n%u master hub up\n", number + 1))
        return explain_programs(local);
    return true;
}

static bool open_namespaces(struct local *local)
{
    bool is_made = true;
    int hub = -1;

    if (!leave_network() || (hub = present_space()) < 0)
        return explain_spaces(local);
    if (!run_ip(local, hub, "link set lo up\nlink add hub type bridge\nlink set hub up\n"))
        is_made = explain_programs(local);
    for (unsigned i = 0; i < local->count && is_made && local->base.signal == 0; i++) {
        is_made = make_space(local, hub, i);
        local_read_signals(local);
    }
    /* Set rules now, to find out early whether nft works. */
    if (is_made && local->base.signal == 0 && !local->network->fence(local, 0))
        is_made = explain_programs(local);
    close(hub);
    return is_made;
}

/* ---- Rules. ---- */

/* Explains with the end of what nft has printed. */
static bool fail_to_fence(struct local *local, unsigned number)
{
    char *log = path_of(local, "network.log");
    FILE *file = fopen(log, "re");
    char said[512] = "";
    size_t size = 0;

    if (file &&
        (fseek(file, 1 - (long)sizeof(said), SEEK_END) == 0 || fseek(file, 0, SEEK_SET) == 0))
        size = fread(said, 1, sizeof(said) - 1, file);
    said[size] = '\0';
    for (char *end = said; (end = strchr(end, '\n')) != nullptr;)
        *end = end[1] == '\0' ? '\0' : '|';
    if (file)
        fclose(file);
    free(log);
    return local_fail(local, "nft cannot set what the links to %s let through: %s",
                      local_name(local, number), said);
}

static bool fence(struct local *local, unsigned number)
{
    struct text text = {};
    bool is_good;

    /* One transaction. The first line makes sure that there is a table to delete. */
    text_add(&text, "table ip gossip {}\n"
                    "delete table ip gossip\n"
                    "table ip gossip {\n"
                    " chain input {\n"
                    "  type filter hook input priority 0; policy accept;\n");
    for (unsigned i = 0; i < local->count; i++) {
        uint32_t loss_ppm = local->links[i][number].loss_ppm;

        if (local->is_cut[i][number] || loss_ppm >= PPM)
            text_print(&text, "  ip saddr %.*s drop\n", IP_OF(&local->nodes[i]));
        else if (loss_ppm > 0)
            text_print(&text, "  ip saddr %.*s numgen random mod %d < %" PRIu32 " drop\n",
                       IP_OF(&local->nodes[i]), PPM, loss_ppm);
    }
    text_add(&text, " }\n}\n");
    is_good = carry_out(local, local->nodes[number].space, "nft", "-f", &text);
    text_clear(&text);
    return is_good || fail_to_fence(local, number);
}

/* The rules of other nodes name this one by its address. */
static void readdress(struct local *local, unsigned number)
{
    set_address(local, number);
    for (unsigned i = 0; i < local->count; i++)
        local->nodes[i].is_stale = local->nodes[i].is_fence_stale = true;
}

/* The NAT is in the node's own namespace. It rewrites the port, and keeps a set of the addresses
 * that may answer. A new table has forgotten them. */
bool local_nat(struct stage *stage, unsigned number, uint32_t timeout_ms)
{
    struct local *local = local_of(stage);
    struct local_node *node = &local->nodes[number];
    struct text text = {};
    const char *port;
    bool is_good;

    node->nat_ms = timeout_ms;
    node->nats++;
    readdress(local, number);
    port = strchr(node->address, ':') + 1;
    text_add(&text, "table ip router {}\ndelete table ip router\n");
    if (timeout_ms > 0)
        text_print(
            &text,
            "table ip router {\n"
            " set flows { type ipv4_addr . inet_service; flags dynamic, timeout; timeout %" PRIu32
            "ms; }\n"
            " chain output {\n"
            "  type filter hook output priority 0;\n"
            "  udp sport " LOCAL_PORT " update @flows { ip daddr . udp dport } udp sport set %s\n"
            " }\n"
            " chain input {\n"
            "  type filter hook prerouting priority 0;\n"
            "  udp dport " LOCAL_PORT " drop\n"
            "  udp dport %s ip saddr . udp sport @flows udp dport set " LOCAL_PORT "\n"
            "  udp dport %d-%d drop\n"
            " }\n}\n",
            timeout_ms, port, port, NAT_PORT_FIRST, NAT_PORT_FIRST + NAT_PORTS);
    is_good = carry_out(local, node->space, "nft", "-f", &text);
    text_clear(&text);
    return is_good || fail_to_fence(local, number);
}

/* Limits what one end of a node's cable sends: see tc-tbf(8). With rate 0 a plain queue takes the
 * place of the limit. */
static bool shape(const struct local *local, int space, const char *device, uint32_t rate,
                  uint32_t queue_ms)
{
    /* The kernel sends in bursts, which must hold a few datagrams and what one tick allows. */
    uint32_t burst = rate / 100 > BURST_LEAST ? rate / 100 : BURST_LEAST;
    struct text text = {};
    bool is_good;

    text_print(&text, "qdisc replace dev %s root ", device);
    if (rate == 0)
        text_add(&text, "pfifo\n");
    else
        text_print(&text, "tbf rate %" PRIu32 "bps burst %" PRIu32 " latency %" PRIu32 "ms\n", rate,
                   burst, queue_ms);
    is_good = carry_out(local, space, "tc", "-batch", &text);
    text_clear(&text);
    return is_good;
}

bool local_access(struct stage *stage, unsigned number, const struct virtual_access *access)
{
    struct local *local = local_of(stage);
    char at_hub[16];

    snprintf(at_hub, sizeof(at_hub), "n%u", number + 1);
    if (!shape(local, -1, at_hub, access->down, access->queue_ms) ||
        !shape(local, local->nodes[number].space, "eth0", access->up, access->queue_ms))
        return local_fail(local, "tc (of iproute2) cannot limit the rates of %s; play it --on sim",
                          local_name(local, number));
    if (access->latency_ms > 0 || access->jitter_ms > 0 || access->loss_ppm > 0)
        journal_notice(
            stage->journal, stage->ops->now_ms(stage), number,
            "on netns, access sets only the rates and the queue; link adds delay and loss");
    return true;
}

/* ---- Names. ---- */

/* From now on HOSTS has these lines after its own. */
static bool extend_hosts(struct local *local, const char *lines)
{
    struct local_mount *hosts = &local->hosts;
    char *path = room_print("%s/+hosts", local->place);
    struct text text = {};
    bool is_good;

    if (!hosts->is_mounted && hosts->original.size == 0)
        local_read_file(HOSTS, SIZE_MAX, &hosts->original);
    text_print(&text, "%s%s", room_text(&hosts->original), lines);
    is_good =
        local_write_file(path, &text) &&
        (hosts->is_mounted || (unshare(CLONE_NEWNS) == 0 &&
                               mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
                               mount(path, HOSTS, nullptr, MS_BIND, nullptr) == 0));
    if (!is_good)
        local_refuse(local, "cannot give the nodes their own " HOSTS ": %s; play it --on sim",
                     strerror(errno));
    hosts->is_mounted = hosts->is_mounted || is_good;
    text_clear(&text);
    free(path);
    return is_good;
}

void local_unmount(struct local *local)
{
    if (local->hosts.is_mounted)
        umount2(HOSTS, MNT_DETACH);
    text_clear(&local->hosts.original);
}

void local_add_name(const void *context, unsigned number, struct text *ret_text)
{
    const struct local *local = context;

    if (local->network->prepare)
        text_print(ret_text, "node%u.invalid:" LOCAL_PORT, number + 1);
    else
        text_add(ret_text, local->nodes[number].address);
}

static bool write_names(struct local *local)
{
    struct text lines = {};
    bool is_good;

    text_add(&lines, "\n");
    for (unsigned i = 0; i < local->count; i++)
        for (unsigned j = 0; j < local->count; j++)
            if (node_set_is_empty(local->nodes[i].named) ? i == j
                                                         : node_set_has(&local->nodes[i].named, j))
                text_print(&lines, "%.*s node%u.invalid\n", IP_OF(&local->nodes[j]), i + 1);
    is_good = extend_hosts(local, room_text(&lines));
    text_clear(&lines);
    return is_good;
}

bool local_point_name(struct stage *stage, unsigned number, struct node_set others)
{
    local_of(stage)->nodes[number].named = others;
    return write_names(local_of(stage));
}

/* The others learn the new address first, so that no datagram slips through a cut. */
bool local_move(struct stage *stage, unsigned number)
{
    struct local *local = local_of(stage);
    struct local_node *node = &local->nodes[number];

    if (node->pid != 0 && node->is_bound)
        return local_refuse(local, "%s listens on its present address: stop it first",
                            local_name(local, number));
    if (!run_ip(local, node->space, "addr del %.*s/16 dev eth0\n", IP_OF(node)))
        return local_fail(local, "ip cannot take the address of %s away",
                          local_name(local, number));
    node->moves++;
    readdress(local, number);
    return local_tell_links(local) &&
           (run_ip(local, node->space, "addr add %.*s/16 dev eth0\n", IP_OF(node)) ||
            local_fail(local, "ip cannot give %s its new address", local_name(local, number))) &&
           (!local->hosts.is_mounted || write_names(local));
}

static bool prepare(struct local *local, bool needs_names)
{
    return !needs_names || local->hosts.is_mounted || write_names(local);
}

const struct local_network local_namespaces = {
    .open = open_namespaces, .fence = fence, .prepare = prepare};
