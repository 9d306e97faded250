/*
 * gossip_directory_open(), on directories that the real `gossip init` has made.
 *     test_directory GOSSIP
 */
#include "gossip/directory.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <resolv.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/values.h"
#include "tests/support/allocation.h"
#include "tests/support/scratch.h"

#define OPTIONS(...)                                                                               \
    (&(struct gossip_directory_options){.size = sizeof(struct gossip_directory_options),           \
                                        __VA_ARGS__})
#define NODE(...) (&(struct gossip_options){.size = sizeof(struct gossip_options), __VA_ARGS__})
#define ANY_PORT  "127.0.0.1:0"

static char place[128];
static int descriptors;

static void shell(const char *command)
{
    /* NOLINTNEXTLINE(bugprone-command-processor): the test has written the command. */
    if (system(command) != 0)
        fail_msg("failed: %s", command);
}

static int count_descriptors(void)
{
    int count = 0;

    for (int i = 0; i < 256; i++)
        count += fcntl(i, F_GETFD) >= 0;
    return count;
}

static int enter(void **)
{
    assert_true(scratch_directory("directory", place, sizeof(place)));
    assert_int_equal(chdir(place), 0);
    assert_int_equal(setenv("PLACE", place, 1), 0);
    shell("\"$GOSSIP\" init --dir a --name a >/dev/null &&"
          "\"$GOSSIP\" init --dir b --name b --cluster a/cluster.key >/dev/null");
    descriptors = count_descriptors();
    return 0;
}

static int leave(void **)
{
    assert_int_equal(chdir("/"), 0);
    shell("rm -r \"$PLACE\"");
    assert_int_equal(count_descriptors(), descriptors);
    return 0;
}

static struct gossip_directory *opened(const char *path,
                                       const struct gossip_directory_options *options)
{
    struct gossip_directory *directory = nullptr;
    char line[512];

    if (gossip_directory_open(path, options, line, sizeof(line), &directory) != GOSSIP_OK)
        fail_msg("%s", line);
    return directory;
}

static void is_refused(const char *path, const struct gossip_directory_options *options,
                       int expected, const char *words)
{
    struct gossip_directory *directory = nullptr;
    char line[512] = "";
    int error = gossip_directory_open(path, options, line, sizeof(line), &directory);

    if (error != expected || strstr(line, words) == nullptr || strchr(line, '\n') != nullptr)
        fail_msg("not %d with \"%s\", but %d: %s", expected, words, error, line);
    assert_null(directory);
}

static void publish(struct gossip_directory *directory, const char *text)
{
    struct gossip *node = gossip_directory_node(directory);
    struct gossip_result result;
    uint64_t ticket;

    assert_int_equal(gossip_publish(node, text, strlen(text), &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(node), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(node, &result), 1);
    assert_int_equal(result.error, GOSSIP_OK);
}

static void pops(struct gossip_directory *directory, const char *text)
{
    struct gossip_event event;

    assert_int_equal(gossip_event_pop(gossip_directory_node(directory), &event), 1);
    assert_int_equal(event.size, strlen(text));
    assert_memory_equal(event.data, text, event.size);
}

#define WISH(...) (&(struct gossip_new_node){.size = sizeof(struct gossip_new_node), __VA_ARGS__})

static void test_init_makes_a_node_once(void **)
{
    struct gossip_directory *directory;

    assert_int_equal(gossip_directory_init("c", WISH(.name = "c", .founds = true), nullptr, 0), 1);
    directory = opened("c", OPTIONS(.listen = ANY_PORT));
    publish(directory, "a founder does not wait");
    gossip_directory_close(directory);
    assert_int_equal(gossip_directory_init("c", WISH(.name = "other"), nullptr, 0), 0);
    shell("\"$GOSSIP\" clock --dir c | grep -qx '{c:1}' && test $(stat -c %a c/node.key) = 600 &&"
          "\"$GOSSIP\" init --dir d --name d --cluster c/cluster.key >/dev/null");
}

static void test_init_explains_refusals(void **)
{
    const struct {
        const char *path;
        const struct gossip_new_node *wish;
        int error;
        const char *words;
    } cases[] = {
        {"c", WISH(.name = "c"), GOSSIP_ERR_INVALID, "exactly one of"},
        {"c", WISH(.name = "c d", .founds = true), GOSSIP_ERR_INVALID, "a name has"},
        {"c", WISH(.name = "c", .invitation = "x"), GOSSIP_ERR_INVALID, "libgossip-server"},
        {"c", nullptr, GOSSIP_ERR_INVALID, "node.size"},
        {nullptr, WISH(.name = "c", .founds = true), GOSSIP_ERR_INVALID, "path is NULL"},
        {"c\n/d", WISH(.name = "c", .founds = true), GOSSIP_ERR_INVALID, "its parent"},
        {"b", WISH(.name = "b", .founds = true), GOSSIP_ERR_EXISTS, "not a complete node"},
    };

    shell("rm b/node.key");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char line[512] = "";
        int error = gossip_directory_init(cases[i].path, cases[i].wish, line, sizeof(line));

        if (error != cases[i].error || !strstr(line, cases[i].words) || strchr(line, '\n'))
            fail_msg("case %zu: %d: %s", i, error, line);
    }
    shell("test ! -e c && test -e b/store.db");
}

static int relation_of(struct gossip_directory *first, struct gossip_directory *second)
{
    const struct gossip *a = gossip_directory_node(first);
    const struct gossip *b = gossip_directory_node(second);
    enum gossip_relation relation;
    int error = gossip_clock_compare(a, gossip_clock(a), b, gossip_clock(b), &relation);

    return error < 0 ? error : (int)relation;
}

static void expect_relations(int of_a_and_b, int of_b_and_a)
{
    struct gossip_directory *a = opened("a", nullptr);
    struct gossip_directory *b = opened("b", nullptr);

    assert_int_equal(relation_of(a, b), of_a_and_b);
    assert_int_equal(relation_of(b, a), of_b_and_a);
    assert_int_equal(relation_of(a, a), GOSSIP_EQUAL);
    gossip_directory_close(a);
    gossip_directory_close(b);
}

static void write_at(const char *path)
{
    struct gossip_directory *directory = opened(path, nullptr);

    publish(directory, path);
    gossip_directory_close(directory);
}

/* Each node has the number 0 for itself, so {a:1} and {b:1} have the same bytes. */
static void test_clocks_of_two_nodes(void **)
{
    expect_relations(GOSSIP_EQUAL, GOSSIP_EQUAL);
    write_at("a");
    expect_relations(GOSSIP_AFTER, GOSSIP_BEFORE);
    write_at("b");
    expect_relations(GOSSIP_CONCURRENT, GOSSIP_CONCURRENT);
    write_at("a");
    shell("\"$GOSSIP\" export --dir a 1 >/dev/null && \"$GOSSIP\" import --dir b 1 >/dev/null");
    expect_relations(GOSSIP_BEFORE, GOSSIP_AFTER);
    shell("\"$GOSSIP\" export --dir b 2 >/dev/null && \"$GOSSIP\" import --dir a 2 >/dev/null");
    expect_relations(GOSSIP_EQUAL, GOSSIP_EQUAL);
    shell("rm -r b && \"$GOSSIP\" init --dir b --name b >/dev/null");
    expect_relations(GOSSIP_ERR_FOREIGN, GOSSIP_ERR_FOREIGN);
}

static const char *address_of(struct gossip_directory *directory)
{
    static char text[GOSSIP_ADDRESS_TEXT_MAX];
    struct gossip_transport *transport = gossip_directory_transport(directory);
    struct gossip_address address;

    transport->ops->address(transport, &address);
    gossip_address_to_text(&address, text);
    return text;
}

static struct gossip_directory *open_b(struct gossip_directory *a, bool is_observer)
{
    const char *join = address_of(a);

    return opened("b", OPTIONS(.listen = ANY_PORT, .joins = &join, .join_count = 1,
                               .is_observer = is_observer, .node = NODE(.period_ms = 20)));
}

static uint64_t count_events(struct gossip *node, const char *name)
{
    uint32_t author;

    if (gossip_author_find(node, name, strlen(name), &author) < 0)
        return 0;
    return gossip_vclock_get(gossip_clock(node), author);
}

/* Publishes an event at one node, and runs both until the other has it. */
static void send_hello(struct gossip_directory *from, struct gossip_directory *to)
{
    struct gossip *nodes[] = {gossip_directory_node(from), gossip_directory_node(to)};
    const char *name = gossip_identity_name(gossip_directory_identity(from));
    uint64_t before = count_events(nodes[0], name);
    uint64_t ticket;

    assert_int_equal(gossip_publish(nodes[0], "hello", 5, &ticket), GOSSIP_OK);
    while (count_events(nodes[1], name) <= before) {
        struct pollfd waits[] = {{gossip_poll_fd(nodes[0]), POLLIN, 0},
                                 {gossip_poll_fd(nodes[1]), POLLIN, 0}};

        assert_true(poll(waits, 2, 10) >= 0);
        assert_int_equal(gossip_run(nodes[0]), GOSSIP_OK);
        assert_int_equal(gossip_run(nodes[1]), GOSSIP_OK);
    }
}

/* Opens b, and lets it fetch one event from a. */
static struct gossip_directory *joined(bool is_observer)
{
    struct gossip_directory *a = opened("a", OPTIONS(.listen = ANY_PORT));
    struct gossip_directory *b = open_b(a, is_observer);

    send_hello(a, b);
    gossip_directory_close(a);
    return b;
}

static void test_command_reads_what_a_program_wrote(void **)
{
    struct gossip_directory *a = opened("a", nullptr);

    assert_string_equal(gossip_identity_name(gossip_directory_identity(a)), "a");
    assert_non_null(gossip_store_table(gossip_directory_store(a)));
    assert_null(gossip_directory_transport(a));
    publish(a, "hello");
    gossip_directory_close(a);
    gossip_directory_close(nullptr);
    shell("\"$GOSSIP\" log --dir a | grep -q 'a:1 .* hello' && \"$GOSSIP\" verify --dir a "
          ">/dev/null");
}

static void test_nodes_join(void **)
{
    struct gossip_directory *b = joined(false);

    pops(b, "hello");
    gossip_directory_close(b);
}

static void test_observer_keeps_its_clock(void **)
{
    struct gossip_directory *b = joined(true);
    uint64_t ticket;

    assert_int_equal(gossip_publish(gossip_directory_node(b), "x", 1, &ticket),
                     GOSSIP_ERR_OBSERVER);
    gossip_directory_close(b);
    shell("grep -q '\"a\":1' b/clock.json && rm b/store.db*");
    b = opened("b", OPTIONS(.is_observer = true));
    assert_int_equal(gossip_clock(gossip_directory_node(b))->count, 1);
    gossip_directory_close(b);
    shell("rm b/clock.json.state");
    is_refused("b", OPTIONS(.is_observer = true), GOSSIP_ERR_DAMAGED, "clock.json");
}

/* The two stores have one key, and each counts its own boots. */
static void test_node_and_observer_take_turns(void **)
{
    struct gossip_directory *a =
        opened("a", OPTIONS(.listen = ANY_PORT, .node = NODE(.period_ms = 20)));

    for (int turn = 0; turn < 3; turn++) {
        struct gossip_directory *b = open_b(a, turn == 1);

        send_hello(a, b);
        if (turn == 0)
            send_hello(b, a);
        gossip_directory_close(b);
    }
    gossip_directory_close(a);
}

static void test_one_user_at_a_time(void **)
{
    for (int is_observer = 0; is_observer < 2; is_observer++) {
        struct gossip_directory *a =
            opened("a", OPTIONS(.listen = ANY_PORT, .is_observer = is_observer));

        is_refused("a", nullptr, GOSSIP_ERR_LOCKED, "in use");
        is_refused("a", OPTIONS(.is_observer = true), GOSSIP_ERR_LOCKED, "in use");
        is_refused("b", OPTIONS(.listen = address_of(a)), GOSSIP_ERR_IN_USE, address_of(a));
        gossip_directory_close(a);
    }
}

static void test_key_as_editors_save_it(void **)
{
    shell("sed -i '1s/^/\\xef\\xbb\\xbf/; s/$/ \\r/' a/node.key && echo >>a/node.key");
    gossip_directory_close(opened("a", nullptr));
}

static void test_bad_files_are_explained(void **)
{
    static const struct {
        const char *harm;
        int error;
        const char *words;
    } cases[] = {
        {"rm -r c", GOSSIP_ERR_NOT_FOUND, "gossip init --dir c"},
        {"rm -r c; touch c", GOSSIP_ERR_INVALID, "cannot open the directory c"},
        {"rm c/*", GOSSIP_ERR_NOT_FOUND, "not the directory of a node"},
        {"rm c/node.key", GOSSIP_ERR_NOT_FOUND, "no node.key"},
        {"rm c/store.db", GOSSIP_ERR_NOT_FOUND, "gossip recover"},
        {"chmod 640 c/node.key", GOSSIP_ERR_PERMISSION, "chmod 600 c/node.key"},
        {"rm c/node.key; mkfifo c/node.key", GOSSIP_ERR_INVALID, "not a file"},
        {"sed -i 2s/./!/ c/node.key", GOSSIP_ERR_INVALID, "line 2"},
        {"iconv -t UTF-16 a/node.key >c/node.key", GOSSIP_ERR_INVALID, "UTF-16"},
        {"cp b/node.key c", GOSSIP_ERR_FOREIGN, "belong together"},
        {": >c/store.db", GOSSIP_ERR_DAMAGED, "store.db"},
    };
    struct gossip_directory *directory;
    char line[6];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        shell("rm -rf c; cp -a a c");
        shell(cases[i].harm);
        is_refused("c", nullptr, cases[i].error, cases[i].words);
    }
    is_refused("two\nlines", nullptr, GOSSIP_ERR_NOT_FOUND, "two\\x0alines");
    assert_int_equal(gossip_directory_open("x", nullptr, nullptr, 9, &directory),
                     GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_directory_open("x", nullptr, line, sizeof(line), &directory),
                     GOSSIP_ERR_NOT_FOUND);
    assert_string_equal(line, "there");
}

static void test_bad_options_are_explained(void **)
{
    const int invalid = GOSSIP_ERR_INVALID;
    const char *join = "127.0.0.1:port";
    struct gossip_store store = {};

    is_refused(nullptr, nullptr, invalid, "path");
    is_refused("a", &(struct gossip_directory_options){}, invalid, "options.size");
    is_refused("a", OPTIONS(.node = &(struct gossip_options){}), invalid, "node->size");
    is_refused("a", OPTIONS(.node = NODE(.store = &store)), invalid, "gossip_create()");
    is_refused("a", OPTIONS(.node = NODE(.fanout = 99)), invalid, "out of range");
    is_refused("a", OPTIONS(.node = NODE(.after = 7)), GOSSIP_ERR_SET_BACK, "gossip_resume()");
    is_refused("a", OPTIONS(.joins = &join, .join_count = 1), invalid, "options.listen");
    is_refused("a", OPTIONS(.listen = ANY_PORT, .join_count = 1), invalid, "options.joins");
    is_refused("a", OPTIONS(.listen = ANY_PORT, .joins = &join, .join_count = 1), invalid, join);
    is_refused("a", OPTIONS(.listen = join), invalid, join);
}

/* As docs/reference/library.md tells it, under "Where a program goes on". */
static void test_consumer_misses_nothing_after_a_restore(void **)
{
    struct gossip_directory *a;
    char *cursor;

    shell("cp -a a copy");
    a = opened("a", nullptr);
    publish(a, "one");
    publish(a, "two");
    pops(a, "one");
    assert_int_equal(gossip_cursor(gossip_directory_node(a), &cursor), GOSSIP_OK);
    gossip_directory_close(a);

    a = opened("a", nullptr);
    assert_int_equal(gossip_resume(gossip_directory_node(a), cursor), 0);
    pops(a, "two");
    gossip_directory_close(a);

    a = opened("copy", nullptr);
    publish(a, "after the restore");
    assert_int_equal(gossip_resume(gossip_directory_node(a), cursor), 1);
    pops(a, "after the restore");
    gossip_directory_close(a);
    free(cursor);
}

/* Returns whether the open had so many allocations. */
static bool open_without_memory(bool is_observer, size_t nth)
{
    struct gossip_directory *directory = nullptr;
    char line[512] = "";
    bool has_failed;
    int error;

    allocation_fail(nth);
    error = gossip_directory_open("a", OPTIONS(.listen = ANY_PORT, .is_observer = is_observer),
                                  line, sizeof(line), &directory);
    has_failed = allocation_to_fail == 0;
    allocation_fail(0);
    if (error < 0 &&
        (!has_failed || error != GOSSIP_ERR_NOMEM || strstr(line, "memory") == nullptr))
        fail_msg("allocation %zu: %d: %s", nth, error, line);
    gossip_directory_close(directory);
    return has_failed;
}

static void test_no_memory(void **)
{
    for (int is_observer = 0; is_observer < 2; is_observer++) {
        size_t nth = 1;

        while (open_without_memory(is_observer, nth))
            nth++;
        assert_true(nth > 5);
    }
}

#define IN_PLACE(test) cmocka_unit_test_setup_teardown(test, enter, leave)

static void test_invited_node_joins_its_inviter(void **)
{
    struct gossip_directory *inviter = opened("a", OPTIONS(.listen = ANY_PORT));
    struct gossip_transport *transport = gossip_directory_transport(inviter);
    struct gossip_directory *guest;
    struct gossip_address address;
    struct gossip_join join;
    char command[64];

    transport->ops->address(transport, &address);
    snprintf(command, sizeof(command), "echo 127.0.0.1:%u >b/inviter", address.port);
    shell(command);
    guest = opened("b", OPTIONS(.listen = ANY_PORT));
    assert_int_equal(gossip_join(gossip_directory_node(guest), 0, &join), GOSSIP_OK);
    assert_int_equal(join.address.port, address.port);
    gossip_directory_close(guest);
    gossip_directory_close(inviter);
    shell("echo nonsense >b/inviter");
    is_refused("b", OPTIONS(.listen = ANY_PORT), GOSSIP_ERR_INVALID, "nonsense");
}

/* Nobody answers at the address that admitted it, and another one is its own. */
static void test_invited_node_tries_other_ways(void **)
{
    struct gossip_directory *inviter = opened("a", OPTIONS(.listen = ANY_PORT));
    struct gossip_transport *transport = gossip_directory_transport(inviter);
    struct gossip_peer peer = {};
    struct gossip_directory *guest;
    struct gossip_address address;
    struct gossip_stats stats;
    char command[128];
    char own[32];

    transport->ops->address(transport, &address);
    snprintf(own, sizeof(own), "127.0.0.2:%u", address.port);
    snprintf(command, sizeof(command),
             "printf '127.0.0.1:9\\nnonsense\\n%s\\n127.0.0.1:%u\\n' >b/inviter", own,
             address.port);
    shell(command);
    guest = opened("b", OPTIONS(.listen = own));
    assert_int_equal(gossip_join_count(gossip_directory_node(guest)), 1);
    for (int turns = 0; peer.state != GOSSIP_PEER_ALIVE; turns++) {
        struct gossip *nodes[] = {gossip_directory_node(guest), gossip_directory_node(inviter)};

        assert_true(turns < 1000);
        poll((struct pollfd[]){{gossip_poll_fd(nodes[0]), POLLIN, 0},
                               {gossip_poll_fd(nodes[1]), POLLIN, 0}},
             2, gossip_timeout_ms(nodes[0]));
        assert_int_equal(gossip_run(nodes[0]), GOSSIP_OK);
        assert_int_equal(gossip_run(nodes[1]), GOSSIP_OK);
        (void)gossip_peer(nodes[0], 0, &peer);
    }
    gossip_stats(gossip_directory_node(guest), &stats);
    assert_int_equal(stats.datagrams[GOSSIP_DATAGRAM_MISDIRECTED], 0);
    gossip_directory_close(guest);
    gossip_directory_close(inviter);
}

/* A line that was cut off could name another port. */
static void test_long_file_of_inviter_is_refused(void **)
{
    shell("echo 127.0.0.1:9 >b/inviter; seq 127 >>b/inviter");
    gossip_directory_close(opened("b", OPTIONS(.listen = ANY_PORT)));
    shell("echo 127.0.0.1:9 >>b/inviter");
    is_refused("b", OPTIONS(.listen = ANY_PORT), GOSSIP_ERR_DAMAGED, "more than 128 lines");
    shell("printf '%1020s127.0.0.1:9' '' >b/inviter");
    is_refused("b", OPTIONS(.listen = ANY_PORT), GOSSIP_ERR_DAMAGED, "more than 1024 bytes");
}

static void test_silent_name_server_is_asked_once(void **)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    int server = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct gossip_time *time = gossip_system_time();
    uint64_t begun_ms = time->ops->monotonic_ms(time);
    unsigned questions = 0;
    char question[512];

    assert_int_equal(bind(server, (struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(server, (struct sockaddr *)&address, &size), 0);
    assert_int_equal(res_init(), 0);
    _res.nsaddr_list[0] = address;
    _res.nscount = 1;
    _res.options = RES_INIT | RES_DEFAULT;
    _res.dnsrch[0] = strcpy(_res.defdname, "invalid");
    _res.dnsrch[1] = nullptr;
    _res.retrans = 2;
    _res.retry = 3;
    shell("printf '127.0.0.1:9\\noffice:9\\noffice.invalid:9\\n' >b/inviter");
    gossip_directory_close(opened("b", OPTIONS(.listen = ANY_PORT)));
    assert_int_equal(_res.retry, 3);
    assert_int_equal(_res.retrans, 2);
    assert_int_equal(_res.options, RES_INIT | RES_DEFAULT);
    assert_int_equal(res_init(), 0);
    while (recv(server, question, sizeof(question), MSG_DONTWAIT) > 0)
        questions++;
    close(server);
    if (questions == 0) {
        print_message("this system's resolver does not take its name server from _res\n");
        skip();
    }
    assert_in_range(questions, 1, 2); /* For IPv4 and for IPv6. */
    /* An answer over 2G would still have counted. A busy machine only makes this longer. */
    assert_true(time->ops->monotonic_ms(time) - begun_ms >= 1900);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        IN_PLACE(test_command_reads_what_a_program_wrote),
        IN_PLACE(test_init_makes_a_node_once),
        IN_PLACE(test_init_explains_refusals),
        IN_PLACE(test_clocks_of_two_nodes),
        IN_PLACE(test_nodes_join),
        IN_PLACE(test_invited_node_joins_its_inviter),
        IN_PLACE(test_invited_node_tries_other_ways),
        IN_PLACE(test_long_file_of_inviter_is_refused),
        IN_PLACE(test_silent_name_server_is_asked_once),
        IN_PLACE(test_observer_keeps_its_clock),
        IN_PLACE(test_node_and_observer_take_turns),
        IN_PLACE(test_one_user_at_a_time),
        IN_PLACE(test_key_as_editors_save_it),
        IN_PLACE(test_bad_files_are_explained),
        IN_PLACE(test_bad_options_are_explained),
        IN_PLACE(test_consumer_misses_nothing_after_a_restore),
        IN_PLACE(test_no_memory),
    };
    char command[PATH_MAX];

    if (argc != 2 || realpath(argv[1], command) == nullptr || setenv("GOSSIP", command, 1) < 0) {
        fprintf(stderr, "usage: test_directory GOSSIP\n");
        return EXIT_FAILURE;
    }
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
