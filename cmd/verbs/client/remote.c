#include "cmd/verbs/client/remote.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/now.h"
#include "cmd/base/resolver.h"
#include "cmd/base/text_file.h"
#include "gossip/base/least.h"
#include "transport/address.h"

#define SCHEME "http://"
#define BLANKS " \t\r\n"

constexpr int HOST_SIZE = ADDRESS_NAME_MAX + sizeof(":65535");
constexpr int TOKEN_FILE_MAX = 4096;
constexpr int CONNECT_MS = 5000;
/* A watch has no time limit, so TCP must notice that the node's machine has gone. */
constexpr int KEEPALIVE_SECONDS = 10;

bool remote_is_url(const char *path)
{
    return strncmp(path, SCHEME, strlen(SCHEME)) == 0 || strncmp(path, "https://", 8) == 0;
}

/* Finds HOST:PORT. Returns what is wrong, or NULL. */
static const char *read_url(const char *url, char ret_host[HOST_SIZE])
{
    const char *host = url + strlen(SCHEME);
    size_t size = strcspn(host, "/?#");
    struct address_parts parts;
    const char *reason;

    if (strncmp(url, SCHEME, strlen(SCHEME)) != 0)
        return "this command speaks no TLS, so reach the node through a tunnel";
    if (strchr(host, '@') || (host[size] && strcmp(host + size, "/") != 0) || size >= HOST_SIZE)
        return "it has a user, a path or a query, and the token belongs in GOSSIP_API_TOKEN";
    snprintf(ret_host, HOST_SIZE, "%.*s", (int)size, host);
    if (address_parse(ret_host, &parts, &reason) < 0)
        return reason;
    return parts.host == ADDRESS_HOST_EMPTY || parts.port == 0 ? "it needs a host and a port"
                                                               : nullptr;
}

/* The complaint does not quote the URL, which may have a token. */
enum exit_code remote_check(const char *url, struct explanation *explanation)
{
    char host[HOST_SIZE];
    const char *fault = read_url(url, host);

    if (fault)
        complain_to(explanation, "the URL of a node is http://HOST:PORT: %s", fault);
    return fault ? EXIT_USAGE : EXIT_OK;
}

/* We read the file for each connection, so that a verb that runs for long finds a new token. */
static enum exit_code add_token(const char *url, struct text *headers,
                                struct explanation *explanation)
{
    struct explanation failure;
    const char *file = getenv("GOSSIP_API_TOKEN_FILE");
    const char *token = getenv("GOSSIP_API_TOKEN");
    enum exit_code code = EXIT_OK;
    struct text content = {};
    size_t size = 0;

    if ((!token || !*token) && file && *file) {
        /* We do not quote a name that is no file's, because it may be the token itself. */
        if (access(file, F_OK) != 0) {
            complain_to(explanation,
                        "cannot find the file that GOSSIP_API_TOKEN_FILE names: %s; a token itself "
                        "belongs in GOSSIP_API_TOKEN",
                        strerror(errno));
            return EXIT_CONFIGURATION;
        }
        if (text_file_read(file, TOKEN_FILE_MAX, "check GOSSIP_API_TOKEN_FILE", &content,
                           &failure) < 0) {
            complain_to(explanation, "%s", failure.text);
            code = EXIT_CONFIGURATION;
        }
        token = content.data;
    }
    token = token ? token + strspn(token, BLANKS) : "";
    while (token[size] > ' ' && token[size] <= '~')
        size++;
    if (code == EXIT_OK && (size == 0 || token[size + strspn(token + size, BLANKS)])) {
        complain_to(
            explanation,
            "the node on %s needs a token: put one, and nothing else, into GOSSIP_API_TOKEN, "
            "or into a file that GOSSIP_API_TOKEN_FILE names",
            url);
        code = EXIT_CONFIGURATION;
    }
    if (code == EXIT_OK)
        text_print(headers, "Authorization: Bearer %.*s\r\n", (int)size, token);
    text_clear(&content);
    return code;
}

/* Returns a descriptor, or -1: see errno. If an option cannot be set, it only works less well. */
static int connect_to(const struct gossip_address *address, uint64_t ms)
{
    const struct timeval patience = {(time_t)(ms / 1000), (suseconds_t)(ms % 1000 * 1000)};
    const int seconds = KEEPALIVE_SECONDS;
    const int yes = 1;
    union socket_address peer;
    socklen_t size = address_to_socket(address, &peer);
    int descriptor = socket(peer.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int error;

    if (descriptor < 0)
        return -1;
    setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
    setsockopt(descriptor, SOL_SOCKET, SO_KEEPALIVE, &yes, sizeof(yes));
    setsockopt(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof(seconds));
    setsockopt(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof(seconds));
    setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
    if (connect(descriptor, &peer.any, size) == 0)
        return descriptor;
    error = errno;
    close(descriptor);
    errno = error;
    return -1;
}

/* The system's resolver has no time limit, so one that has a limit runs in a thread. */
static void look_up(const char *host, uint64_t until_ms, struct resolver_answer *ret_answer)
{
    struct resolver *resolver = nullptr;

    if (until_ms != UINT64_MAX && resolver_open(&resolver) == GOSSIP_OK &&
        resolver_ask(resolver, 0, host) == GOSSIP_OK) {
        ret_answer->count = 0;
        while (!resolver_take(resolver, ret_answer) && now_ms() < until_ms)
            poll(&(struct pollfd){.fd = resolver_poll_fd(resolver), .events = POLLIN}, 1,
                 timeout_until(until_ms));
    } else {
        ret_answer->count =
            gossip_udp_resolve(host, ret_answer->addresses, RESOLVER_ADDRESSES_MAX, nullptr, 0);
    }
    resolver_close(resolver);
}

/* A name that is not known counts as an absent node: that of a container ends with it. */
enum exit_code remote_connect(const char *url, uint64_t until_ms, int *ret_socket,
                              struct text *ret_headers, struct explanation *explanation)
{
    struct resolver_answer found;
    char host[HOST_SIZE];
    enum exit_code code = read_url(url, host) ? remote_check(url, explanation)
                                              : add_token(url, ret_headers, explanation);

    if (code != EXIT_OK)
        return code;
    text_print(ret_headers, "Host: %s\r\n", host);
    look_up(host, until_ms, &found);
    for (int i = 0; i < found.count; i++) {
        uint64_t now = now_ms();

        if (now >= until_ms)
            break;
        *ret_socket = connect_to(&found.addresses[i], least(until_ms - now, CONNECT_MS));
        if (*ret_socket >= 0)
            return EXIT_OK;
        if (errno == EMFILE || errno == ENFILE || errno == ENOMEM)
            return complain_of_system_to(explanation, "cannot make a socket for", url,
                                         "close something and try again");
    }
    return EXIT_NO_NODE;
}

void remote_complain_of_absence(const char *url, struct explanation *explanation)
{
    complain_to(
        explanation,
        "no node answers on %s; check the host and the port, and that the node runs with --api",
        url);
}
