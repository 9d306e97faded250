/*
 * Serves the API over HTTP/1.1, on a Unix socket or on the port of --api. There are no threads: the
 * caller's loop calls http_run(). One run handles all requests that have arrived, so their events
 * share a commit.
 */
#ifndef CMD_HTTP_H
#define CMD_HTTP_H

#include "cmd/server/http/lobby.h"
#include "cmd/server/node/log.h"

#include <sys/types.h>

struct http;

/* So many descriptors are enough for the store, and for all shares of all sockets and ports. With
 * the second number, the sockets have to share those for watchers. */
constexpr int HTTP_DESCRIPTORS_WANTED = 8192;
constexpr int HTTP_DESCRIPTORS = 4096;

/* Serves api on listener, a listening socket. The caller closes listener. All three must live as
 * long as the http. For writers and readers, the socket's mode alone says who may ask. A bearer
 * needs one of the api's tokens. NOMEM, IO. */
int http_open(int listener, enum api_asker asker, struct api *api, struct log *log,
              struct http **ret_http);

/* Allows one more user to ask. Needed if root runs the node: then the owner of
 * its files may ask too. */
void http_admit(struct http *http, uid_t owner);

/* Call this when the tokens have changed, after host_serve() for the port. Ends the connections of
 * revoked tokens, and takes back the waiting writes that no token allows any more. */
void http_review(struct http *http);

/* Closes all connections. NULL is allowed. */
void http_close(struct http *http);

/* In a child of fork(): closes the child's copies of the connections. NULL is allowed. */
void http_disown(struct http *http);

/* Call this when the listener's number stands for a new socket. Returns false without memory. */
bool http_listen_again(struct http *http);

int http_poll_fd(struct http *http);

/* The longest time to wait before http_run(), in milliseconds; -1: no limit. */
int http_timeout_ms(struct http *http);

/* Handles all that has arrived. After IO, http can never work again. */
int http_run(struct http *http);

/* Call this in place of http_run() while host_is_saving(). It answers gets of one key. Returns
 * false if it can do no more until the save has ended. */
bool http_run_gets(struct http *http);

/* Whether some writers have got their results since the second call, and have not written again. */
bool http_awaits_writers(const struct http *http);
void http_forget_writers(struct http *http);

/* Answers the request that waits for result, if its client is still connected. */
void http_finish(struct http *http, const struct gossip_result *result);

/* Call this after each turn of the node. Resumes watches that have new events to show, and answers
 * requests whose condition is true or whose time is over. */
void http_wake(struct http *http);

/* Answers all waiting requests: the node ends. Takes no new connections. */
void http_give_up(struct http *http);

/* Whether there are no connections. */
bool http_idle(struct http *http);

#endif
