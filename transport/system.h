/*
 * System calls of the transport that tests replace, to make reading, sending, binding and name
 * look-ups fail.
 */
#ifndef TRANSPORT_SYSTEM_H
#define TRANSPORT_SYSTEM_H

#include <netdb.h>
#include <sys/socket.h>

struct transport_system {
    /* recvmmsg(2), without its timeout, and sendmmsg(2). */
    int (*receive)(int socket, struct mmsghdr *messages, unsigned int count, int flags);
    int (*send)(int socket, struct mmsghdr *messages, unsigned int count, int flags);

    /* bind(2) */
    int (*bind)(int socket, const struct sockaddr *address, socklen_t size);

    /* getaddrinfo(3) and freeaddrinfo(3). */
    int (*look_up)(const char *name, const char *service, const struct addrinfo *hints,
                   struct addrinfo **ret_answers);
    void (*free_answers)(struct addrinfo *answers);
    bool fails_for_one_family; /* look_up() gives no address unless both questions are answered. */
};

extern const struct transport_system transport_system;

#endif
