/*
 * libgossip-server, as a program links it. tests/process/cli_programs.py runs verbs beside it.
 */
#include "gossip/server.h"

#include "gossip/directory.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ftw.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static char why[768];
static char place[] = "/tmp/gossip-server-XXXXXX";

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static int enter(void **)
{
    memset(place + sizeof(place) - 7, 'X', 6);
    return mkdtemp(place) == nullptr || chdir(place) < 0;
}

static int leave(void **)
{
    return chdir("/") < 0 || nftw(place, remove_one, 8, FTW_DEPTH | FTW_PHYS) < 0;
}

/* The options have blanks between them. */
static int open_with(const char *options, struct gossip_server **ret_server)
{
    char *words[16] = {};
    char text[256];
    char *rest = text;

    snprintf(text, sizeof(text), "%s", options);
    for (size_t i = 0; rest != nullptr; i++)
        words[i] = strsep(&rest, " ");
    return gossip_server_open(words, why, sizeof(why), ret_server);
}

static int create(const char *name, struct gossip_new_node node)
{
    node.size = sizeof(node);
    node.name = name;
    return gossip_directory_create(name, &node, why, sizeof(why));
}

static struct gossip_server *found(const char *more)
{
    struct gossip_server *server = nullptr;
    char options[256];

    snprintf(options, sizeof(options), "--dir a --listen=127.0.0.1:0 --period 10 %s", more);
    assert_int_equal(create("a", (struct gossip_new_node){.founds = true}), 1);
    assert_int_equal(open_with(options, &server), GOSSIP_OK);
    return server;
}

static const char *ask(struct gossip_server *server, const char *request, int status)
{
    const char *answer = nullptr;

    assert_int_equal(gossip_server_ask(server, request, false, &answer), status);
    return answer;
}

static void test_refusals_say_why(void **)
{
    static const struct {
        const char *options;
        int error;
        const char *why;
    } rows[] = {
        {"--dir a", GOSSIP_ERR_INVALID, "--listen ADDR:PORT"},
        {"--listen :0", GOSSIP_ERR_INVALID, "--dir D"},
        {"--dir a --list :0", GOSSIP_ERR_INVALID, "--list is not known"},
        {"--dir a --listen", GOSSIP_ERR_INVALID, "needs a value"},
        {"--dir a --listen :0 --restorable=2", GOSSIP_ERR_INVALID, "yes or no"},
        {"--dir a --listen :0 --check", GOSSIP_ERR_INVALID, "only for the command"},
        {"--dir a --listen :0 --help", GOSSIP_ERR_INVALID, "--help is not known"},
        {"--dir a --listen :0 n1", GOSSIP_ERR_INVALID, "too many arguments, from \"n1\" on"},
        {"--dir a --listen :0 --prefix x", GOSSIP_ERR_INVALID, "--prefix is not known"},
        {"--dir a --config none.conf", GOSSIP_ERR_INVALID, "none.conf"},
        {"--dir a --listen :0 --keep soon", GOSSIP_ERR_INVALID, "soon"},
        {"--dir a --listen :0 --log-fd 999", GOSSIP_ERR_INVALID, "open for writing"},
        {"--dir none --listen :0", GOSSIP_ERR_NOT_FOUND, "none"},
        {"--dir a --listen 127.0.0.1:0", GOSSIP_ERR_LOCKED, "a/store.db"},
    };
    struct gossip_server *server = found("--log-fd none");
    struct gossip_server *other = nullptr;

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(open_with(rows[i].options, &other), rows[i].error);
        assert_non_null(strstr(why, rows[i].why));
    }
    assert_int_equal(create("a", (struct gossip_new_node){}), 0);
    assert_int_equal(create("b", (struct gossip_new_node){}), GOSSIP_ERR_INVALID);
    assert_int_equal(create("b", (struct gossip_new_node){.invitation = ""}), GOSSIP_ERR_INVALID);
    assert_int_equal(create("b c", (struct gossip_new_node){.founds = true}), GOSSIP_ERR_INVALID);
    assert_int_equal(access("b", F_OK), -1);
    ask(server, "GET /v1/watch", GOSSIP_ERR_INVALID);
    ask(server, "POST /v1/events", GOSSIP_ERR_INVALID);
    ask(server, "GET", GOSSIP_ERR_INVALID);
    ask(server, "GET /nothing", 404);
    assert_non_null(strstr(ask(server, "GET /v1/relation?a=%2F%2f:1&b=a:1", 404), "//"));
    gossip_server_close(server);
}

static void assert_both_ways(const char *name, const char *listen, int error)
{
    struct gossip_directory_options options = {.size = sizeof(options), .listen = listen};
    struct gossip_directory *directory;
    struct gossip_server *server;
    char other[sizeof(why)];
    char words[128];

    snprintf(words, sizeof(words), "--dir %s --listen %s", name, listen);
    assert_int_equal(open_with(words, &server), error);
    assert_int_equal(gossip_directory_open(name, &options, other, sizeof(other), &directory),
                     error);
    assert_string_equal(why, other);
}

static void test_same_errors_by_every_way_in(void **)
{
    struct gossip_server *server = found("--log-fd none");
    const char *status = nullptr;
    char taken[32];

    assert_int_equal(gossip_server_ask(server, "GET /v1/status", true, &status), 200);
    assert_int_equal(sscanf(strstr(status, "127.0.0.1:"), "%31[0-9.:]", taken), 1);
    assert_int_equal(create("b", (struct gossip_new_node){.founds = true}), 1);
    assert_int_equal(create("c", (struct gossip_new_node){.founds = true}), 1);
    assert_both_ways("a", "127.0.0.1:0", GOSSIP_ERR_LOCKED);
    assert_both_ways("b", taken, GOSSIP_ERR_IN_USE);
    assert_int_equal(rename("c/store.db", "b/store.db"), 0);
    assert_both_ways("b", "127.0.0.1:0", GOSSIP_ERR_FOREIGN);
    assert_both_ways("c", "127.0.0.1:0", GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(truncate("b/store.db", 0), 0);
    assert_both_ways("b", "127.0.0.1:0", GOSSIP_ERR_DAMAGED);
    assert_int_equal(chmod("b/node.key", 0644), 0);
    assert_both_ways("b", "127.0.0.1:0", GOSSIP_ERR_PERMISSION);
    gossip_server_close(server);
}

static int send_request(const char *request)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "a/api.sock"};
    int client = socket(AF_UNIX, SOCK_STREAM, 0);

    assert_int_equal(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(write(client, request, strlen(request)), strlen(request));
    return client;
}

/* The log goes to a pipe that nobody reads: SIGPIPE would end this test. */
static void test_results_go_to_who_asked(void **)
{
    struct gossip_server *server;
    struct gossip_result result;
    struct gossip *node;
    char answer[512] = "";
    uint64_t ticket;
    int log[2];
    int client;

    assert_int_equal(pipe(log), 0);
    snprintf(answer, sizeof(answer), "--log-fd %d", log[1]);
    server = found(answer);
    close(log[0]);
    node = gossip_server_node(server);
    client = send_request("PUT /v1/value?key=a%20b HTTP/1.0\r\nContent-Length: 2\r\n\r\non");
    assert_int_equal(gossip_publish(node, "own", 3, &ticket), GOSSIP_OK);
    while (recv(client, answer, sizeof(answer) - 1, MSG_DONTWAIT) < 0) {
        poll(&(struct pollfd){gossip_server_poll_fd(server), POLLIN, 0}, 1,
             gossip_server_timeout_ms(server));
        assert_int_equal(gossip_server_run(server, 0), 1);
    }
    close(client);
    assert_non_null(strstr(answer, " 200 "));
    assert_int_equal(gossip_result_pop(node, &result), 1);
    assert_int_equal(result.ticket, ticket);
    assert_int_equal(gossip_result_pop(node, &result), 0);
    assert_string_equal(ask(server, "GET /v1/value?key=a%20b", 200), "on");
    assert_non_null(strstr(ask(server, "GET /metrics", 200), "gossip_api_watchers 0"));
    ask(server, "POST /v1/stop", 200);
    assert_int_equal(gossip_server_run(server, 0), 0);
    gossip_server_close(server);
    close(log[1]);
}

static atomic_int joined;

static void *join(void *line)
{
    joined = create("b", (struct gossip_new_node){.invitation = line});
    return nullptr;
}

static void test_invite_and_evict(void **)
{
    struct gossip_server *a = found("--log-fd none");
    char *line = strdup(ask(a, "POST /v1/invitations", 200));
    struct gossip_server *b = nullptr;
    struct gossip_notice notice = {};
    pthread_t thread;

    assert_int_equal(pthread_create(&thread, nullptr, join, line), 0);
    while (joined == 0)
        assert_int_equal(gossip_server_run(a, 10), 1);
    pthread_join(thread, nullptr);
    free(line);
    assert_int_equal(joined, 1);
    assert_int_equal(open_with("--dir b --listen 127.0.0.1:0 --period 10 --log-fd none", &b), 0);
    while (strstr(ask(a, "GET /v1/peers", 200), "alive") == nullptr)
        assert_int_equal(gossip_server_run(a, 1) + gossip_server_run(b, 1), 2);
    ask(a, "POST /v1/evict?name=b", 200);
    while (gossip_notice_pop(gossip_server_node(b), &notice) == 0 ||
           notice.kind != GOSSIP_NOTICE_EVICTED)
        assert_int_equal(gossip_server_run(a, 1) + gossip_server_run(b, 1), 2);
    gossip_server_close(b);
    gossip_server_close(a);
}

static void *run_servers(void *state)
{
    joined = 0;
    test_invite_and_evict(state);
    return nullptr;
}

/* The guard is larger than any frame, so an overflow ends the test. */
static void test_small_stack(void **state)
{
    pthread_attr_t how;
    pthread_t thread;

    assert_int_equal(pthread_attr_init(&how), 0);
    assert_int_equal(pthread_attr_setstacksize(&how, (size_t)STACK_KIB * 1024), 0);
    assert_int_equal(pthread_attr_setguardsize(&how, 1 << 20), 0);
    assert_int_equal(pthread_create(&thread, &how, run_servers, state), 0);
    assert_int_equal(pthread_join(thread, nullptr), 0);
    pthread_attr_destroy(&how);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_refusals_say_why, enter, leave),
        cmocka_unit_test_setup_teardown(test_same_errors_by_every_way_in, enter, leave),
        cmocka_unit_test_setup_teardown(test_results_go_to_who_asked, enter, leave),
        cmocka_unit_test_setup_teardown(test_invite_and_evict, enter, leave),
        cmocka_unit_test_setup_teardown(test_small_stack, enter, leave),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
