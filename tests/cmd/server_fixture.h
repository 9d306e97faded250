/* Helpers for the tests that run a whole node in this process, and put its clocks forward. */
#ifndef TESTS_SERVER_FIXTURE_H
#define TESTS_SERVER_FIXTURE_H

#include "cmd/server/server.h"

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

#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"
#include "tests/support/scratch.h"
#include "tests/support/skipped_time.h"
#include "transport/address.h"

constexpr int TURNS_MAX = 6000;
constexpr int TURN_MS = 10;
constexpr int MINUTE_MS = 60000;
constexpr int USER = 54025;

static char place[64];
static char why[768];
static char answered[4096];
static struct gossip_server *server;

static inline int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static inline int create(const char *name)
{
    const struct gossip_new_node node = {.size = sizeof(node), .name = name, .founds = true};

    return gossip_directory_create(name, &node, why, sizeof(why));
}

static inline int enter(void **)
{
    server = nullptr;
    return !scratch_directory("guards", place, sizeof(place)) || chdir(place) < 0 ||
           create("a") != 1 || mkdir("r", 0700) < 0 || mkdir("w", 0700) < 0;
}

static inline int leave(void **)
{
    gossip_server_close(server);
    return chdir("/") < 0 || nftw(place, remove_one, 8, FTW_DEPTH | FTW_PHYS) < 0;
}

/* Starts the node a anew. The options have blanks between them. */
static inline int start(const char *options)
{
    char *words[24] = {};
    char text[256];
    char *rest = text;

    gossip_server_close(server);
    server = nullptr;
    snprintf(text, sizeof(text), "--dir a --listen 127.0.0.1:0 --log-fd none --alone-after 1ms%s%s",
             *options ? " " : "", options);
    for (size_t i = 0; rest != nullptr; i++)
        words[i] = strsep(&rest, " ");
    return gossip_server_open(words, why, sizeof(why), &server);
}

static inline void pass(uint64_t ms)
{
    skipped_ms += ms;
    assert_int_equal(gossip_server_run(server, 0), 1);
}

static inline int dial(const char *directory)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int client = socket(AF_UNIX, SOCK_STREAM, 0);

    snprintf(address.sun_path, sizeof(address.sun_path), "%s/api.sock", directory);
    assert_int_equal(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
    return client;
}

static inline void say(int client, const char *line, const char *headers, const char *body)
{
    assert_true(dprintf(client, "%s HTTP/1.0\r\n%sContent-Length: %zu\r\n\r\n%s", line, headers,
                        strlen(body), body) > 0);
}

/* Reads the whole answer, and closes the connection. Returns the status. */
static inline int hear(int client)
{
    size_t size = 0;
    ssize_t count = -1;

    for (unsigned i = 0; count != 0 && i < TURNS_MAX; i++) {
        count = recv(client, answered + size, sizeof(answered) - 1 - size, MSG_DONTWAIT);
        if (count > 0)
            size += (size_t)count;
        else if (count < 0 && server != nullptr)
            assert_true(gossip_server_run(server, TURN_MS) >= 0);
    }
    answered[size] = '\0';
    close(client);
    return size < 12 ? 0 : (int)strtol(answered + 9, nullptr, 10);
}

static inline int ask_over(int client, const char *line, const char *headers, const char *body)
{
    say(client, line, headers, body);
    return hear(client);
}

static inline int ask(const char *directory, const char *line)
{
    return ask_over(dial(directory), line, "", "");
}

#endif
