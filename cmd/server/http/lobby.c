#include "cmd/server/http/lobby.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cmd/base/now.h"

/* A newcomer has at least so long to send its request. We look for it as often, but seldom once
 * all have waited for long. */
constexpr int LOOK_MS = 10;
constexpr int SLOW_LOOK_MS = 1000;
constexpr int HEAD_MAX = 4096;

static int take_out(struct lobby *lobby, size_t index)
{
    int descriptor = lobby->waiting[index].descriptor;

    memmove(&lobby->waiting[index], &lobby->waiting[index + 1],
            (--lobby->count - index) * sizeof(lobby->waiting[0]));
    return descriptor;
}

/* Leaves the request in the socket. */
static void judge(const struct lobby *lobby, struct newcomer *newcomer)
{
    char head[HEAD_MAX + 1];
    ssize_t size = recv(newcomer->descriptor, head, HEAD_MAX, MSG_PEEK);

    head[size > 0 ? size : 0] = '\0';
    if (size == HEAD_MAX || strstr(head, "\r\n\r\n"))
        newcomer->kind = !lobby->rules->is_urgent || lobby->rules->is_urgent(head)
                             ? NEWCOMER_URGENT
                             : NEWCOMER_ORDINARY;
}

static void look(struct lobby *lobby, uint64_t now)
{
    for (size_t i = 0; i < lobby->count; i++)
        if (lobby->waiting[i].kind == NEWCOMER_SILENT)
            judge(lobby, &lobby->waiting[i]);
    /* Only looks count: a commit that stalls must turn nobody away. */
    if (lobby->count > 0 && lobby->halted_ms == 0 && lobby->stuck_ms < lobby->rules->patience_ms)
        lobby->stuck_ms += LOOK_MS;
    lobby->is_paused = false;
    lobby->look_ms = now;
}

static void turn_away(int descriptor)
{
    static const char answer[] =
        "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nGossip-Exit: 1\r\n"
        "Content-Type: application/json\r\nContent-Length: 87\r\n\r\n"
        "{\"error\":\"this socket has too many connections; nothing was done\","
        "\"hint\":\"close some\"}\n";

    (void)send(descriptor, answer, sizeof(answer) - 1, MSG_NOSIGNAL); /* It may have gone. */
    close(descriptor);
}

static void take_in(struct lobby *lobby, bool is_full, uint64_t now)
{
    int descriptor = accept4(lobby->listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);

    if (descriptor < 0) {
        lobby->has_queue = lobby->is_paused = errno != EAGAIN;
        lobby->share->full[SHARE_DESCRIPTORS] += errno == EMFILE || errno == ENFILE;
        return;
    }
    lobby->waiting[lobby->count++] = (struct newcomer){descriptor, now, NEWCOMER_SILENT};
    if (!is_full)
        return;
    lobby->share->full[SHARE_CONNECTIONS]++;
    judge(lobby, &lobby->waiting[lobby->count - 1]);
}

static bool first_must_go(const struct lobby *lobby)
{
    unsigned longest_ms = lobby->count == LOBBY_MAX ? LOOK_MS : lobby->rules->longest_ms;

    return lobby->count > 0 && longest_ms > 0 && lobby->stuck_ms >= lobby->rules->patience_ms &&
           lobby->waiting[0].since_ms + longest_ms <= lobby->look_ms;
}

unsigned lobby_places(const struct lobby *lobby)
{
    return lobby->rules->places + lobby->lent;
}

int lobby_next(struct lobby *lobby, unsigned connections)
{
    unsigned places = lobby_places(lobby);
    uint64_t now = lobby->has_queue || lobby->count > 0 ? now_ms() : 0;

    lobby->share->connections = connections;
    if (now >= lobby->look_ms + LOOK_MS)
        look(lobby, now);
    for (;;) {
        if (connections < places || lobby->is_patient)
            lobby->stuck_ms = 0;
        for (size_t i = 0; i < lobby->count; i++)
            if (connections <
                places + (lobby->waiting[i].kind == NEWCOMER_URGENT ? lobby->rules->extra : 0))
                return take_out(lobby, i);
        while (lobby->halted_ms == 0 && first_must_go(lobby))
            turn_away(take_out(lobby, 0));
        if (lobby->count == LOBBY_MAX || !lobby->has_queue || lobby->is_paused ||
            lobby->listener < 0)
            return -1;
        take_in(lobby, connections >= places, now);
    }
}

uint64_t lobby_due_ms(const struct lobby *lobby)
{
    if (lobby->count == 0 || lobby->is_paused)
        return lobby->is_paused ? lobby->look_ms + LOOK_MS : UINT64_MAX;
    return lobby->stuck_ms < lobby->rules->patience_ms ||
                   lobby->look_ms < lobby->waiting[lobby->count - 1].since_ms + SLOW_LOOK_MS
               ? lobby->look_ms + LOOK_MS
               : lobby->look_ms + SLOW_LOOK_MS;
}

void lobby_halt(struct lobby *lobby)
{
    if (lobby->halted_ms == 0)
        lobby->halted_ms = now_ms();
}

void lobby_go_on(struct lobby *lobby, uint64_t now)
{
    for (size_t i = 0; i < lobby->count; i++)
        if (lobby->waiting[i].since_ms >= lobby->halted_ms)
            lobby->waiting[i].since_ms = now;
    lobby->halted_ms = 0;
}

void lobby_close(struct lobby *lobby)
{
    while (lobby->count > 0)
        close(take_out(lobby, 0));
    lobby->listener = -1;
    lobby->is_paused = false;
}
