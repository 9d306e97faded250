/*
 * A call: the connection to a URL, with names, proxies and TLS. libcurl does those. It is loaded at
 * the first call, and connects in a thread, because that blocks.
 */
#ifndef CMD_CALL_H
#define CMD_CALL_H

#include <sys/types.h>

constexpr int CALL_TROUBLE_SIZE = 256;

struct call;

enum call_flag {
    CALL_IS_INVITED = 1,  /* Link-local addresses are refused. */
    CALL_NO_PASSWORD = 2, /* A proxy gets a ticket of Kerberos at most. */
    CALL_BASIC = 4,       /* It gets the password as curl sends it, and by no safer scheme. */
};

/* Begins to connect, and writes to the eventfd wake when that has ended. Returns NULL, and the
 * reason, if it cannot begin. url is lent until the call ends. */
struct call *call_begin(const char *url, unsigned flags, int wake,
                        char ret_trouble[CALL_TROUBLE_SIZE]);

bool call_is_ready(const struct call *call);

/* Call this once, when the call is ready. Returns the socket to poll; or -1 and the reason, which
 * never has a proxy's password. */
int call_finish(struct call *call, char ret_trouble[CALL_TROUBLE_SIZE]);

/* After call_finish(): whether a proxy has refused the login, and whether it has offered both Basic
 * and a safer scheme for the password. */
bool call_was_refused(const struct call *call);
bool call_had_choice(const struct call *call);

/* As send() and recv() on a socket that does not block. After EAGAIN, the next send must begin with
 * the same bytes at the same place. TLS holds bytes that poll() does not see. They raise no
 * SIGPIPE. */
ssize_t call_send(struct call *call, const void *data, size_t size);
ssize_t call_receive(struct call *call, void *ret_data, size_t size);

/* Closes the socket. While the call still connects, this may wait for a second. NULL is allowed. */
void call_end(struct call *call);

#endif
