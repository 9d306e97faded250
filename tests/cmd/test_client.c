/* How long a command waits for a node: as long as that lives, where much is to be read. A process
 * of our own stands in for the node, and answers when it has been asked for a sign of life, or
 * never. */
#include "cmd/verbs/client/client.h"
#include "cmd/verbs/client/node_directory.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

constexpr int PATIENCE_MS = 100;
constexpr int SIGNS = 3;

static const char answer[] = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nyes";

/* Takes a connection and reads its request, which fits a packet. */
static int take(int listener, const char *path)
{
    char request[1024] = "";
    int connection = accept(listener, nullptr, nullptr);

    if (connection < 0 || read(connection, request, sizeof(request) - 1) <= 0 ||
        strncmp(request + strlen("GET "), path, strlen(path)) != 0)
        _exit(1);
    return connection;
}

static void give(int connection)
{
    if (write(connection, answer, strlen(answer)) != (ssize_t)strlen(answer))
        _exit(1);
    close(connection);
}

/* A node that gives so many signs of life and then, if it answers, the answer. */
static void play_node(int listener, int signs, bool answers)
{
    int first = take(listener, "/v1/log");

    for (int i = 0; i < signs; i++)
        give(take(listener, "/healthz"));
    if (answers)
        give(first);
    else
        take(listener, "/healthz");
    pause();
}

static int ask(int signs, bool answers, bool may_take_long, struct client *ret_client)
{
    char path[] = "/tmp/gossip-client-XXXXXX";
    struct sockaddr_un address;
    struct directory directory;
    struct http_head head;
    socklen_t size;
    pid_t node;
    int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    int error;

    assert_non_null(mkdtemp(path));
    assert_int_equal(directory_open(path, EXIT_CONFIGURATION, &directory), EXIT_OK);
    directory_address(&directory, DIRECTORY_SOCKET, &address, &size);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 5), 0);
    node = fork();
    assert_true(node >= 0);
    if (node == 0) {
        alarm(60);
        play_node(listener, signs, answers);
    }
    assert_int_equal(client_connect(&directory, ret_client), EXIT_OK);
    ret_client->patience_ms = PATIENCE_MS;
    ret_client->lives = may_take_long ? &directory : nullptr;
    assert_true(client_send(ret_client, "GET", "/v1/log", true, nullptr, 0));
    error = client_head(ret_client, &head);

    client_close(ret_client);
    kill(node, SIGKILL);
    waitpid(node, nullptr, 0);
    close(listener);
    unlinkat(directory.descriptor, DIRECTORY_SOCKET, 0);
    directory_close(&directory);
    rmdir(path);
    return error;
}

static void test_waits_while_node_lives(void **)
{
    struct client client;

    assert_int_equal(ask(SIGNS, true, true, &client), HTTP_OK);
}

static void test_gives_up_on_silence(void **)
{
    struct client client;

    assert_int_equal(ask(SIGNS, false, true, &client), HTTP_ERR_READ);
    assert_true(client.timed_out);
    assert_int_equal(ask(0, false, false, &client), HTTP_ERR_READ);
    assert_true(client.timed_out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_waits_while_node_lives),
        cmocka_unit_test(test_gives_up_on_silence),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
