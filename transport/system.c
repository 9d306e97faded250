#include "transport/system.h"

#include <stddef.h>

static int system_receive(int socket, struct mmsghdr *messages, unsigned int count, int flags)
{
    return recvmmsg(socket, messages, count, flags, nullptr);
}

static int system_send(int socket, struct mmsghdr *messages, unsigned int count, int flags)
{
    return sendmmsg(socket, messages, count, flags);
}

static int system_bind(int socket, const struct sockaddr *address, socklen_t size)
{
    return bind(socket, address, size);
}

const struct transport_system transport_system = {
    .receive = system_receive,
    .send = system_send,
    .bind = system_bind,
    .look_up = getaddrinfo,
    .free_answers = freeaddrinfo,
#ifndef __GLIBC__
    .fails_for_one_family = true,
#endif
};
