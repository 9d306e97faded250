#include "cmd/server/http/hangups.h"

#include <stddef.h>
#include <sys/epoll.h>
#include <unistd.h>

/* Room for the events of `also` and the listener, and for one hangup. */
constexpr int AT_ONCE = 3;

static char listener_mark;

bool hangups_listen(int hangups, int listener)
{
    struct epoll_event arrival = {.events = EPOLLIN | EPOLLET, .data = {.ptr = &listener_mark}};

    return epoll_ctl(hangups, EPOLL_CTL_ADD, listener, &arrival) == 0;
}

int hangups_open(int also, int listener)
{
    struct epoll_event event = {.events = EPOLLIN, .data = {.ptr = nullptr}};
    int hangups = epoll_create1(EPOLL_CLOEXEC);

    if (hangups >= 0 && (epoll_ctl(hangups, EPOLL_CTL_ADD, also, &event) < 0 ||
                         !hangups_listen(hangups, listener))) {
        close(hangups);
        return -1;
    }
    return hangups;
}

bool hangups_add(int hangups, int descriptor, bool is_tcp, void *owner)
{
    /* epoll reports a hangup (EPOLLHUP) even if no event is asked for. */
    struct epoll_event event = {.events = is_tcp ? EPOLLRDHUP : 0, .data = {.ptr = owner}};

    return epoll_ctl(hangups, EPOLL_CTL_ADD, descriptor, &event) == 0;
}

void hangups_remove(int hangups, int descriptor)
{
    epoll_ctl(hangups, EPOLL_CTL_DEL, descriptor, nullptr);
}

void *hangups_next(int hangups, bool *has_queue)
{
    struct epoll_event events[AT_ONCE];
    int count = epoll_wait(hangups, events, AT_ONCE, 0);
    void *owner = nullptr;

    for (int i = 0; i < count; i++)
        if (events[i].data.ptr == &listener_mark)
            *has_queue = true;
        else if (events[i].data.ptr)
            owner = events[i].data.ptr;
    return owner;
}
