/*
 * Serves /healthz, /readyz and /metrics over HTTP on a TCP port of this machine, for programs that
 * cannot use the Unix socket. It serves nothing else, because every user of this machine can
 * connect. Another port may serve the live page, and nothing else. There are no threads: the
 * caller's loop calls http_tcp_run().
 */
#ifndef CMD_HTTP_TCP_H
#define CMD_HTTP_TCP_H

#include "cmd/server/api/api.h"

struct http_tcp;

/* Serves on listener, a listening socket, which the caller closes. With page_hosts it serves the
 * live page: they are the names that a Host header may have besides those of loopback, and NULL
 * ends their list. With is_open a request may have any Host header. All arguments must live as long
 * as the http_tcp. NOMEM, IO. */
int http_tcp_open(int listener, struct api *api, const char *const *page_hosts, bool is_open,
                  struct http_tcp **ret_http);

/* Closes all connections. NULL is allowed. */
void http_tcp_close(struct http_tcp *http);

/* The functions below take NULL too, and then do nothing. */

void http_tcp_disown(struct http_tcp *http); /* Like http_disown(). */

int http_tcp_poll_fd(struct http_tcp *http); /* -1 for NULL; poll() ignores it. */

/* The longest time to wait before http_tcp_run(), in milliseconds; -1: no limit. */
int http_tcp_timeout_ms(struct http_tcp *http);

bool http_tcp_idle(const struct http_tcp *http); /* Whether there are no connections. */

/* Handles all that has arrived. After IO, http can never work again. */
int http_tcp_run(struct http_tcp *http);

#endif
