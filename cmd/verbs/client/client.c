#include "cmd/verbs/client/client.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/ticker.h"
#include "cmd/base/kernel.h"
#include "cmd/base/now.h"
#include "cmd/verbs/client/remote.h"
#include "store/base/files.h"
#include "store/base/lock.h"

/* A disk may stall for half a minute and then go on. */
constexpr int ANSWER_MS = 60000;
constexpr int END_MS = 10000;
/* A process that is still there so long after its node has ended is a program that lives on. */
constexpr int LOOK_MS = 100;
constexpr int RELEASED_LOOKS = 10;

static int interruption = -1;

void client_time_out_at(int descriptor)
{
    interruption = descriptor;
}

static int poll_socket(const struct client *client, short events, int ms)
{
    struct pollfd waits[] = {{.fd = client->socket, .events = events},
                             {.fd = interruption, .events = POLLIN}};

    return poll(waits, 2, ms) < 0 ? -1 : waits[0].revents != 0;
}

/* Whether the node answers another request. Then it is only slow. */
static bool is_at_work(const struct client *client)
{
    struct client other;
    struct http_head head;
    bool answers;

    if (!client->lives || client_connect(client->lives, &other) != EXIT_OK)
        return false;
    other.patience_ms = client->patience_ms;
    answers = client_send(&other, "GET", "/healthz", true, nullptr, 0) &&
              client_head(&other, &head) == HTTP_OK;
    client_close(&other);
    return answers;
}

/* Waits until the socket is ready. Returns false after the timeout. */
static bool wait_ready(struct client *client, short events)
{
    int patience_ms = client->patience_ms > 0 ? client->patience_ms : ANSWER_MS;
    bool is_last; /* The caller's own time ends with this wait, whatever the node does. */
    int count;

    do {
        int left_ms = client->until_ms ? timeout_until(*client->until_ms) : -1;

        is_last = left_ms >= 0 && left_ms <= patience_ms;
        count = poll_socket(client, events, is_last ? left_ms : patience_ms);
    } while ((count < 0 && errno == EINTR) || (count == 0 && !is_last && is_at_work(client)));
    client->timed_out = count == 0;
    return count > 0;
}

static ssize_t read_socket(void *context, void *buffer, size_t capacity)
{
    struct client *client = context;
    ssize_t count;

    do {
        if (client->await ? !client->await(client->awaiter) : !wait_ready(client, POLLIN))
            return -1;
        count = recv(client->socket, buffer, capacity, MSG_DONTWAIT);
    } while (count < 0 && (errno == EINTR || errno == EAGAIN));
    /* If the node was killed, the connection is reset or just ends. */
    return count < 0 && errno == ECONNRESET ? 0 : count;
}

/* Opens the node's process as a pidfd. Call this before a request: if the node answers later, it
 * still ran now, so the pid was not another process's. */
static int open_process(int descriptor)
{
    struct ucred peer = {};
    socklen_t size = sizeof(peer);

    if (getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0 || peer.pid <= 0)
        return -1;
    ticker_follow(peer.pid);
    return kernel_open_process(peer.pid);
}

enum exit_code client_locate(const char *path, enum exit_code missing,
                             struct directory *ret_directory, struct explanation *explanation)
{
    struct explanation failure;
    int error;

    if (remote_is_url(path)) {
        *ret_directory = (struct directory){.path = path, .descriptor = -1};
        return remote_check(path, explanation);
    }
    error = directory_find(path, ret_directory, &failure);
    if (error < 0)
        complain_to(explanation, "%s", failure.text);
    return error == GOSSIP_ERR_NOT_FOUND ? missing : exit_for(error);
}

static enum exit_code connect_to_socket(const struct directory *directory,
                                        struct client *ret_client, struct explanation *explanation)
{
    struct sockaddr_un address;
    socklen_t size;
    int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct file_path path;
    enum exit_code code;

    if (descriptor < 0)
        return complain_of_system_to(explanation, "cannot make a socket for", directory->path,
                                     "close something and try again");
    directory_address(directory, DIRECTORY_SOCKET, &address, &size);
    if (connect(descriptor, (const struct sockaddr *)&address, size) == 0) {
        *ret_client = (struct client){.socket = descriptor, .process = open_process(descriptor)};
        return EXIT_OK;
    }
    if (errno == ENOENT || errno == ECONNREFUSED) {
        close(descriptor);
        return EXIT_NO_NODE;
    }
    path = directory_path(directory, DIRECTORY_SOCKET);
    code = complain_of_system_to(explanation, "cannot speak with the node on", path.text,
                                 "ask as the user who runs it");
    close(descriptor);
    return code;
}

enum exit_code client_connect(const struct directory *directory, struct client *ret_client)
{
    return client_connect_until(directory, UINT64_MAX, ret_client, nullptr);
}

enum exit_code client_connect_until(const struct directory *directory, uint64_t until_ms,
                                    struct client *ret_client, struct explanation *explanation)
{
    struct text headers = {};
    enum exit_code code;
    int descriptor;

    if (!remote_is_url(directory->path))
        return connect_to_socket(directory, ret_client, explanation);
    code = remote_connect(directory->path, until_ms, &descriptor, &headers, explanation);
    if (code == EXIT_OK)
        *ret_client = (struct client){.socket = descriptor, .process = -1, .headers = headers};
    else
        text_clear(&headers);
    return code;
}

void client_close(struct client *client)
{
    text_clear(&client->headers);
    close(client->socket);
    if (client->process >= 0)
        close(client->process);
    client->socket = client->process = -1;
}

static bool send_all(struct client *client, const char *data, size_t size)
{
    while (size > 0) {
        ssize_t count;

        if (!wait_ready(client, POLLOUT))
            return false;
        count = send(client->socket, data, size, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (count < 0 && (errno == EINTR || errno == EAGAIN))
            continue;
        if (count < 0)
            return false;
        data += count;
        size -= (size_t)count;
    }
    return true;
}

void client_add_argument(struct text *target, const char *name, const char *value)
{
    bool first = !target->data || !strchr(target->data, '?');

    text_print(target, "%c%s=", first ? '?' : '&', name);
    for (const char *byte = value; *byte; byte++) {
        bool plain = (*byte >= 'a' && *byte <= 'z') || (*byte >= 'A' && *byte <= 'Z') ||
                     (*byte >= '0' && *byte <= '9') || strchr("-._~:", *byte);

        text_print(target, plain ? "%c" : "%%%02X", (unsigned char)*byte);
    }
}

void client_add_number(struct text *target, const char *name, uint64_t number)
{
    client_add_argument(target, name, "");
    text_add_number(target, number);
}

bool client_send(struct client *client, const char *method, const char *target, bool plain,
                 const void *body, size_t size)
{
    struct text head = {};
    bool sent;

    http_reader_start(&client->reader, read_socket, client);
    text_print(&head,
               "%s %s HTTP/1.1\r\n%sUser-Agent: gossip\r\nAccept: %s\r\n"
               "Connection: close\r\nContent-Length: %zu\r\n\r\n",
               method, target, client->headers.data ? client->headers.data : "Host: gossip\r\n",
               plain ? "text/plain" : "application/json", size);
    sent = !head.failed && !client->headers.failed && send_all(client, head.data, head.size) &&
           send_all(client, body, size);
    text_clear(&head);
    return sent;
}

bool client_answers_within(struct client *client, int ms)
{
    return poll_socket(client, POLLIN, ms) != 0;
}

int client_head(struct client *client, struct http_head *ret_head)
{
    int error = http_reader_head(&client->reader, ret_head);

    /* Each answer of a node has the header Gossip-Exit. Only a URL can have a proxy before it. */
    if (error < 0 || ret_head->exit_code >= 0 || (ret_head->status < 300 && !client->headers.data))
        return error;
    client->foreign_status = ret_head->status;
    return ret_head->status >= 502 && ret_head->status <= 504 ? HTTP_ERR_AWAY : HTTP_ERR_FOREIGN;
}

void client_complain_of_stranger(const struct client *client, const char *path, int error,
                                 const char *next, struct explanation *explanation)
{
    if (error == HTTP_ERR_MALFORMED)
        complain_to(explanation, "what listens in %s does not answer as a node does; %s", path,
                    next);
    else if (error == HTTP_ERR_AWAY)
        complain_to(explanation,
                    "the proxy on %s gets no answer from the node (HTTP status %d); %s", path,
                    client->foreign_status, next);
    else
        complain_to(
            explanation,
            "a proxy or another server on %s has answered the request (HTTP status %d), and "
            "not the node's API, or a proxy has dropped the header Gossip-Exit; %s",
            path, client->foreign_status, next);
}

int client_body(struct client *client, void *buffer, size_t capacity)
{
    return http_reader_body(&client->reader, buffer, capacity);
}

int client_whole_body(struct client *client, size_t maximum, struct text *ret_body)
{
    char block[4096];
    int count;

    while ((count = client_body(client, block, sizeof(block))) > 0 && ret_body->size < maximum)
        text_add_bytes(ret_body, block, (size_t)count);
    return count;
}

/* Not every system shows locks, so the socket must be gone too. */
static bool has_let_go(const struct directory *directory)
{
    struct file_path lock = directory_path(directory, DIRECTORY_STORE ".lock");
    long pid;

    return file_access(directory->descriptor, DIRECTORY_SOCKET, F_OK) < 0 &&
           !lock_find_holder(lock.text, &pid);
}

enum exit_code client_wait_end(struct client *client, const struct directory *directory)
{
    struct pollfd ended = {.fd = client->process, .events = POLLIN};
    uint64_t end_ms = now_ms() + END_MS;
    unsigned released = 0;

    if (client->process < 0)
        return EXIT_OK;
    while (now_ms() < end_ms || released > 0) {
        if (poll(&ended, 1, LOOK_MS) > 0)
            return EXIT_OK;
        released += released > 0 || has_let_go(directory);
        if (released > RELEASED_LOOKS)
            return EXIT_OK;
    }
    complain("the node on %s was told to stop and has not ended in %d seconds; look at its log",
             directory->path, END_MS / 1000);
    return EXIT_TIMED_OUT;
}
