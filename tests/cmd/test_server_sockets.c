/*
 * The sockets and ports of a whole node: whom they serve, and the share that each gets. Each case
 * tests one condition.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <fcntl.h>
#include <ftw.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "cmd/server/server.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"
#include "tests/cmd/server_fixture.h"
#include "tests/support/scratch.h"
#include "tests/support/skipped_time.h"
#include "transport/address.h"

static mode_t mode_of(const char *path)
{
    struct stat status;

    assert_int_equal(stat(path, &status), 0);
    return status.st_mode & 0777;
}

static void test_each_socket_has_its_mode_and_rights(void **)
{
    for (mode_t mask = 0; mask <= 077; mask += 077) {
        mode_t before = umask(mask);

        assert_int_equal(start("--readers r --writers w"), GOSSIP_OK);
        umask(before);
        assert_int_equal(mode_of("a/api.sock"), 0600);
        assert_int_equal(mode_of("r/api.sock"), 0660);
        assert_int_equal(mode_of("w/api.sock"), 0660);
    }
    assert_int_equal(ask("r", "PUT /v1/value?key=k"), 403);
    assert_int_equal(ask("w", "PUT /v1/value?key=k"), 200);
    assert_int_equal(ask("r", "GET /v1/value?key=k"), 200);
    assert_int_equal(ask("w", "POST /v1/invitations"), 403);
    assert_int_equal(start("--readers r --writers r/../r"), GOSSIP_ERR_INVALID);
    assert_int_equal(start("--readers a"), GOSSIP_ERR_INVALID);
}

static void test_readers_cannot_take_all_descriptors(void **)
{
    int clients[160];
    int late;

    assert_int_equal(start("--readers r"), GOSSIP_OK);
    for (size_t i = 0; i < sizeof(clients) / sizeof(clients[0]); i++) {
        clients[i] = dial("r");
        pass(0);
    }
    late = dial("r");
    say(late, "GET /v1/clock", "", "");
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(ask("a", "GET /v1/clock"), 200);
    assert_int_equal(recv(late, answered, 1, MSG_DONTWAIT), -1);
    for (size_t i = 0; i < sizeof(clients) / sizeof(clients[0]); i++)
        close(clients[i]);
    assert_int_equal(hear(late), 200);
}

#define VERB "User-Agent: gossip\r\n"

static int crowd[700];
static size_t crowd_count;

/* line may be NULL: then they are silent. */
static void gather(const char *directory, size_t count, const char *line, const char *headers,
                   const char *body)
{
    struct rlimit limit;

    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = limit.rlim_max;
    if (limit.rlim_max < 2048 || setrlimit(RLIMIT_NOFILE, &limit) < 0)
        skip();
    while (count-- > 0) {
        crowd[crowd_count] = dial(directory);
        if (line != nullptr)
            say(crowd[crowd_count], line, headers, body);
        crowd_count++;
        pass(0);
    }
    pass(0);
}

static void disperse(void)
{
    while (crowd_count > 0)
        close(crowd[--crowd_count]);
    for (unsigned i = 0; i < 10; i++)
        pass(1000);
}

static uint64_t figure(const char *name)
{
    const char *metrics;

    assert_int_equal(gossip_server_ask(server, "GET /metrics", false, &metrics), 200);
    assert_non_null(strstr(metrics, name));
    return strtoull(strstr(metrics, name) + strlen(name), nullptr, 10);
}

#define FULL(socket, kind) figure("_share_full_total{socket=\"" socket "\",kind=\"" kind "\"} ")

/* Lets so much time pass in small steps, and tells whether the client has its answer then. */
static int ask_within(int client, const char *line, const char *headers, unsigned ms)
{
    say(client, line, headers, "");
    for (unsigned i = 0; i < ms && recv(client, answered, 1, MSG_DONTWAIT | MSG_PEEK) < 0; i += 10)
        pass(10);
    assert_int_equal(recv(client, answered, 1, MSG_DONTWAIT | MSG_PEEK), 1);
    return hear(client);
}

static void test_probes_and_verbs_pass_idle_connections(void **)
{
    char text[4096] = "";
    int log[2];
    int late;

    assert_int_equal(pipe2(log, O_NONBLOCK), 0);
    snprintf(text, sizeof(text), "--readers r --log-fd %d", log[1]);
    assert_int_equal(start(text), GOSSIP_OK);
    gather("a", 512, nullptr, nullptr, nullptr);
    assert_int_equal(FULL("own", "connections"), 0);
    assert_int_equal(ask_within(dial("a"), "GET /v1/clock", VERB, 100), 200);
    late = dial("a");
    say(late, "PUT /v1/value?key=k", "", "v");
    gather("a", 100, nullptr, nullptr, nullptr);
    assert_int_equal(ask_within(dial("a"), "GET /healthz", "", 3000), 200);
    assert_int_equal(ask_within(dial("a"), "POST /v1/prune?all", VERB, 100), 200);
    assert_int_equal(hear(late), 503);
    assert_non_null(strstr(answered, "nothing was done"));
    assert_int_equal(strtol(strstr(answered, "Length: ") + 8, nullptr, 10),
                     strlen(strstr(answered, "\r\n\r\n") + 4));
    assert_int_equal(gossip_last_delivery(server->gossip), 0);
    assert_int_equal(figure("gossip_api_connections{socket=\"own\"} "), 512);
    assert_true(FULL("own", "connections") > 100);
    assert_int_equal(FULL("readers", "connections"), 0);
    text[read(log[0], text, sizeof(text) - 1)] = '\0';
    assert_non_null(strstr(text, "event=share-full socket=own kind=connections"));
    disperse();

    /* An extra place is for one request, and at this socket only for a probe. */
    gather("r", 160, nullptr, nullptr, nullptr);
    late = dial("r");
    assert_true(dprintf(late, "GET /readyz HTTP/1.1\r\nHost: n\r\n\r\n") > 0);
    assert_int_equal(hear(late), 200);
    assert_non_null(strstr(answered, "Connection: close"));
    late = dial("r");
    say(late, "GET /v1/clock", VERB, "");
    gather("r", 20, nullptr, nullptr, nullptr);
    assert_int_equal(ask_within(dial("r"), "GET /healthz", "", 3000), 200);
    assert_int_equal(hear(late), 503);
    disperse();
    assert_int_equal(start(""), GOSSIP_OK);
    close(log[0]);
    close(log[1]);
}

/* With few descriptors, streams and waits share their places. */
static void test_verbs_pass_watchers(void **)
{
    struct rlimit limit;

    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = 1024;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(start(""), GOSSIP_OK);
    gather("a", 128, "GET /v1/view", "", "");
    assert_int_equal(ask("a", "GET /v1/wait?for=in-step&timeout_ms=0"), 503);
    assert_int_equal(FULL("own", "watchers"), 1);
    gather("a", 20, "GET /v1/watch", VERB, "");
    assert_int_equal(figure("\ngossip_api_watchers "), 136);
    assert_int_equal(ask_over(dial("a"), "GET /v1/wait?for=revocations", VERB, ""), 200);
    gather("a", 20, "GET /v1/wait?clock=a:9", VERB, "");
    assert_int_equal(figure("\ngossip_api_watchers "), 144);
    assert_int_equal(ask("a", "GET /v1/view?dump"), 200);
    assert_int_equal(ask("a", "POST /v1/prune?all"), 200);
    assert_int_equal(ask("a", "POST /v1/leave"), 200);
    assert_int_equal(ask_over(dial("a"), "GET /v1/wait?for=left", VERB, ""), 200);
    disperse();
}

static size_t count_answered(void)
{
    size_t count = 0;

    for (size_t i = 0; i < crowd_count; i++)
        count += recv(crowd[i], answered, 12, MSG_DONTWAIT | MSG_PEEK) > 0;
    return count;
}

/* A new node that nobody answers never gets its values. */
static void start_without_values(rlim_t descriptors)
{
    struct gossip_cluster *cluster;
    struct rlimit limit;

    getrlimit(RLIMIT_NOFILE, &limit);
    if (limit.rlim_max < HTTP_DESCRIPTORS)
        skip();
    if (gossip_cluster_create(gossip_system_time(), &cluster) < 0)
        fail();
    gossip_directory_create("b",
                            &(struct gossip_new_node){.size = sizeof(struct gossip_new_node),
                                                      .name = "b",
                                                      .cluster = cluster},
                            why, sizeof(why));
    gossip_cluster_destroy(cluster);
    limit.rlim_cur = descriptors;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(start("--dir b --writers w --join 127.0.0.1:9"), GOSSIP_OK);
    assert_int_equal(ask("w", "PUT /v1/value?key=k"), 200);
}

static void gather_conditions(size_t count)
{
    for (; count > 0; count -= 10) {
        gather("w", 10, "PUT /v1/value?key=seat&if=absent&complete=1", "", "");
        pass(100);
        pass(0);
    }
}

static void test_conditions_take_no_place_from_others(void **)
{
    start_without_values(HTTP_DESCRIPTORS);
    gather_conditions(310);
    assert_int_equal(ask_within(dial("w"), "GET /v1/value?key=k&partial=1", "", 20), 200);
    assert_int_equal(count_answered(), 0);
    gather_conditions(40);
    assert_int_equal(ask_within(dial("w"), "PUT /v1/value?key=k", "", 500), 200);
    assert_in_range(count_answered(), 31, 32);
    assert_int_equal(hear(dup(crowd[0])), 503);
    assert_non_null(strstr(answered, "nothing was written"));
    assert_true(FULL("writers", "writes") > 0);
    disperse();
}

static void test_conditions_give_way_with_few_descriptors(void **)
{
    start_without_values(1024);
    gather_conditions(160);
    assert_int_equal(count_answered(), 0);
    assert_int_equal(ask_within(dial("w"), "GET /v1/value?key=k&partial=1", "", 100), 200);
    assert_int_equal(count_answered(), 1);
    disperse();
}

static void test_each_socket_has_its_waiting_writes(void **)
{
    static const struct gossip_publication own = {.size = sizeof(own), .received_by = 1};
    static char lines[4096 + 1];

    memset(lines, '\n', sizeof(lines) - 1);
    assert_int_equal(start("--writers w"), GOSSIP_OK);
    gather("w", 4, "POST /v1/events?lines&received_by=1&timeout_ms=1h", "", lines);
    assert_int_equal(ask("w", "PUT /v1/value?key=k&received_by=1"), 503);
    assert_int_equal(FULL("writers", "writes"), 1);
    assert_int_equal(ask("a", "PUT /v1/value?key=k&received_by=1&timeout_ms=1"), 504);
    assert_int_equal(gossip_publish_with(server->gossip, &own, &(uint64_t){}), GOSSIP_OK);
    disperse();
    assert_int_equal(ask("w", "PUT /v1/value?key=k&received_by=1&timeout_ms=1"), 504);
}

/* Until the next commit, writes wait in memory. */
static void test_each_socket_has_its_unsaved_writes(void **)
{
    static const char data[1000000];
    size_t count = 0;

    assert_int_equal(start("--payload-max 1000000"), GOSSIP_OK);
    while (gossip_publish(server->gossip, data, sizeof(data), &(uint64_t){}) == GOSSIP_OK)
        count++;
    while (gossip_publish(server->gossip, data, 0, &(uint64_t){}) == GOSSIP_OK)
        count++;
    assert_int_equal(count, 65536);
    host_serve(server->gossip, 1);
    assert_int_equal(gossip_publish(server->gossip, data, sizeof(data), &(uint64_t){}), GOSSIP_OK);
    server->error = GOSSIP_ERR_IO; /* Saves the time for that commit. */
}

static void test_unread_answers_have_a_limit(void **)
{
    static char data[1000000];
    const struct gossip_publication put = {
        .size = sizeof(put), .key = "k", .data = data, .data_size = sizeof(data)};
    const char *unread = "gossip_api_unread_bytes{socket=\"readers\"} ";
    int late;

    memset(data, 'x', sizeof(data));
    assert_int_equal(start("--readers r --payload-max 1000000"), GOSSIP_OK);
    assert_int_equal(gossip_publish_with(server->gossip, &put, &(uint64_t){}), GOSSIP_OK);
    pass(1);
    gather("r", 80, "GET /v1/value?key=k", "", "");
    assert_in_range(figure(unread), 64 << 20, 65 << 20);
    assert_int_equal(ask("r", "GET /v1/value?key=k"), 503);
    assert_int_equal(ask("r", "GET /v1/value?key=other"), 200);
    assert_int_equal(ask("a", "GET /v1/value?key=k"), 200);
    assert_true(FULL("readers", "bytes") > 0);
    disperse();
    assert_int_equal(figure(unread), 0);

    /* Streams wait instead, until those that are not read are broken off. */
    gather("r", 80, "GET /v1/view", "", "");
    assert_in_range(figure(unread), 64 << 20, 65 << 20);
    late = dial("r");
    say(late, "GET /v1/keys", "", "");
    for (unsigned i = 0; i < 5; i++)
        pass(1000);
    /* The server does not spin, although a timer may just have become due. */
    for (unsigned turns = 0; gossip_server_timeout_ms(server) == 0; turns++) {
        assert_in_range(turns, 0, 10);
        pass(0);
    }
    answered[recv(late, answered, sizeof(answered) - 1, MSG_DONTWAIT)] = '\0';
    assert_null(strstr(answered, "\"key\""));
    pass(10000);
    hear(late);
    assert_non_null(strstr(answered, "\"key\":\"k\""));
    disperse();
    assert_int_equal(figure(unread), 0);
}

/* As with `gossip view | less`. */
static void test_unread_verb_is_not_broken_off(void **)
{
    static char data[1000000];
    const struct gossip_publication put = {
        .size = sizeof(put), .key = "k", .data = data, .data_size = sizeof(data)};
    size_t size = 0;
    ssize_t count = -1;
    int verb;

    memset(data, 'x', sizeof(data));
    assert_int_equal(start("--payload-max 1000000"), GOSSIP_OK);
    assert_int_equal(gossip_publish_with(server->gossip, &put, &(uint64_t){}), GOSSIP_OK);
    pass(1);
    say(verb = dial("a"), "GET /v1/view?dump", VERB, "");
    gather("a", 80, "GET /v1/value?key=k", "", "");
    pass(11000);
    for (unsigned i = 0; count != 0 && i < TURNS_MAX; i++) {
        count = recv(verb, data, sizeof(data), MSG_DONTWAIT);
        size += count > 0 ? (size_t)count : 0;
        pass(0);
    }
    assert_true(size > sizeof(data));
    close(verb);
    disperse();
}

static void test_watch_has_a_heartbeat(void **)
{
    int clients[2];

    assert_int_equal(start(""), GOSSIP_OK);
    for (int i = 0; i < 2; i++)
        say(clients[i] = dial("a"), i == 0 ? "GET /v1/watch" : "GET /v1/watch?heartbeat", "", "");
    for (unsigned i = 0; i < 35; i++)
        pass(1000);
    assert_int_equal(start(""), GOSSIP_OK);
    assert_int_equal(hear(clients[0]), 200);
    assert_null(strstr(answered, "passed"));
    assert_int_equal(hear(clients[1]), 200);
    assert_non_null(strstr(answered, "\"}\n{\"passed\":\""));
}

/* The node sees the user of the moment of connect(). */
static int ask_as(uid_t user, const char *directory)
{
    int client;

    assert_int_equal(seteuid(user), 0);
    client = dial(directory);
    assert_int_equal(seteuid(0), 0);
    return ask_over(client, "GET /v1/clock", "", "");
}

static void test_own_socket_serves_no_other_user(void **)
{
    if (geteuid() != 0 || chown("a", USER, USER) < 0)
        skip(); /* Only root can ask as another user. */
    assert_int_equal(chown("a/node.key", USER, USER) + chown("a/store.db", USER, USER), 0);
    assert_int_equal(start("--readers r"), GOSSIP_OK);
    assert_int_equal(chmod(".", 0755) + chmod("a", 0755) + chmod("r", 0755), 0);
    assert_int_equal(chmod("a/api.sock", 0666) + chmod("r/api.sock", 0666), 0);
    assert_int_equal(ask_as(USER, "a"), 200);
    assert_int_equal(ask_as(USER + 1, "a"), 403);
    assert_int_equal(ask_as(USER + 1, "r"), 200);
}

static void test_write_that_is_not_understood_is_refused(void **)
{
    static const char *const headers[] = {"If-Match: x\r\n", "If-None-Match: *\r\n",
                                          "If-Unmodified-Since: x\r\n", "Content-Range: x\r\n"};
    const char *answer;
    int client;

    assert_int_equal(start(""), GOSSIP_OK);
    for (size_t i = 0; i < sizeof(headers) / sizeof(headers[0]); i++) {
        assert_int_equal(ask_over(dial("a"), "PUT /v1/value?key=k", headers[i], ""), 400);
        assert_int_equal(ask_over(dial("a"), "GET /v1/clock", headers[i], ""), 200);
    }
    assert_int_equal(ask("a", "PUT /v1/value?key%00x=k"), 400);
    assert_int_equal(ask("a", "PUT /v1/value?key=k&=1"), 400);
    assert_int_equal(ask_over(dial("a"), "PUT /v1/value?key=k", "Expect: more\r\n", ""), 417);
    for (unsigned waits = 0; waits < 2; waits++) {
        client = dial("a");
        assert_true(dprintf(client, "PUT /v1/value?key=k HTTP/1.0\r\n%sContent-Length: %d\r\n\r\n",
                            waits ? "Expect: 100-continue\r\n" : "",
                            (waits ? 1 : 16) * API_BODY_MAX + 1) > 0);
        assert_int_equal(hear(client), 413);
    }
    assert_int_equal(gossip_server_ask(server, "POST /v1/events", false, &answer),
                     GOSSIP_ERR_INVALID);
    assert_int_equal(server->gossip->waiting, 0);
    assert_int_equal(gossip_last_delivery(server->gossip), 0);

    /* An argument past the last one that fits may be check. */
    assert_int_equal(
        gossip_server_ask(server, "POST /v1/evict?name=a&force&_&_&_&_&_&_&_&_&_&_&_&_&_&_&check",
                          false, &answer),
        GOSSIP_ERR_INVALID);
}

static void test_body_without_an_end_is_cut_off(void **)
{
    static const char spaces[1 << 16];
    size_t sent = 0;
    int client;

    assert_int_equal(start(""), GOSSIP_OK);
    client = dial("a");
    assert_true(dprintf(client, "PUT /v1/value?key=k HTTP/1.1\r\nHost: a\r\n"
                                "Transfer-Encoding: chunked\r\n\r\nffffff0\r\n") > 0);
    while (recv(client, answered, 1, MSG_DONTWAIT | MSG_PEEK) < 0) {
        ssize_t count = send(client, spaces, sizeof(spaces), MSG_DONTWAIT | MSG_NOSIGNAL);

        sent += count > 0 ? (size_t)count : 0;
        assert_in_range(sent, 0, 24 * API_BODY_MAX);
        pass(0);
    }
    assert_int_equal(hear(client), 413);
}

static int dial_port(const struct port *port)
{
    union socket_address address;
    socklen_t size = address_to_socket(&port->address, &address);
    int client = socket(address.any.sa_family, SOCK_STREAM, 0);

    assert_int_equal(connect(client, &address.any, size), 0);
    return client;
}

static int ask_port(const struct port *port, const char *line)
{
    return ask_over(dial_port(port), line, "Host: other.example\r\n", "");
}

static void test_ports_serve_only_whom_they_should(void **)
{
    assert_int_equal(start("--http 127.0.0.1:0 --page 0"), GOSSIP_OK);
    assert_true(address_is_loopback(&server->page.address));
    assert_int_equal(ask_port(&server->probes, "GET /healthz"), 403);
    assert_int_equal(ask_port(&server->page, "GET /v1/live"), 403);
    assert_int_equal(start("--http 127.0.0.1:0 --http-open --page 0"), GOSSIP_OK);
    assert_int_equal(ask_port(&server->probes, "GET /healthz"), 200);
    assert_int_equal(ask_port(&server->probes, "GET /v1/clock"), 404);
    assert_int_equal(ask_port(&server->probes, "POST /v1/stop"), 404);
    assert_int_equal(ask_port(&server->page, "GET /v1/live"), 403);
    assert_int_equal(start("--page 0 --page-host other.example"), GOSSIP_OK);
    assert_int_equal(ask_port(&server->page, "POST /v1/live"), 405); /* It has passed the host. */
    assert_int_equal(ask("a", "POST /v1/faults"), 403);
}

static void test_probes_pass_idle_connections_at_a_port(void **)
{
    assert_int_equal(start("--http 127.0.0.1:0"), GOSSIP_OK);
    while (crowd_count < 300)
        crowd[crowd_count++] = dial_port(&server->probes);
    assert_int_equal(ask_within(dial_port(&server->probes), "GET /healthz", "", 1000), 200);
    assert_true(FULL("http", "connections") > 0);
    disperse();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_each_socket_has_its_mode_and_rights, enter, leave),
        cmocka_unit_test_setup_teardown(test_readers_cannot_take_all_descriptors, enter, leave),
        cmocka_unit_test_setup_teardown(test_probes_and_verbs_pass_idle_connections, enter, leave),
        cmocka_unit_test_setup_teardown(test_verbs_pass_watchers, enter, leave),
        cmocka_unit_test_setup_teardown(test_conditions_take_no_place_from_others, enter, leave),
        cmocka_unit_test_setup_teardown(test_conditions_give_way_with_few_descriptors, enter,
                                        leave),
        cmocka_unit_test_setup_teardown(test_each_socket_has_its_waiting_writes, enter, leave),
        cmocka_unit_test_setup_teardown(test_each_socket_has_its_unsaved_writes, enter, leave),
        cmocka_unit_test_setup_teardown(test_unread_answers_have_a_limit, enter, leave),
        cmocka_unit_test_setup_teardown(test_unread_verb_is_not_broken_off, enter, leave),
        cmocka_unit_test_setup_teardown(test_watch_has_a_heartbeat, enter, leave),
        cmocka_unit_test_setup_teardown(test_own_socket_serves_no_other_user, enter, leave),
        cmocka_unit_test_setup_teardown(test_write_that_is_not_understood_is_refused, enter, leave),
        cmocka_unit_test_setup_teardown(test_body_without_an_end_is_cut_off, enter, leave),
        cmocka_unit_test_setup_teardown(test_ports_serve_only_whom_they_should, enter, leave),
        cmocka_unit_test_setup_teardown(test_probes_pass_idle_connections_at_a_port, enter, leave),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
