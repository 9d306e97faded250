/*
 * All that `gossip node` is, inside your program: it serves api.sock, so every verb works beside
 * it; it answers invitations, looks names up again, prunes by --keep, and writes the node's log.
 *
 * These calls are in libgossip-server. It contains libgossip: link it instead. It starts a short
 * thread for each look-up of a name. It installs no signal handler, raises no SIGPIPE, and never
 * ends the process. A server belongs to the thread of its node.
 */
#ifndef GOSSIP_SERVER_H
#define GOSSIP_SERVER_H

#include "gossip/directory.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Like gossip_directory_init(), and it also takes an invitation, as `gossip join` does. Returns 1;
 * or 0 if a node is there already, whatever node says. So a service calls it at each start. It
 * blocks while it asks the inviter. If that answer is lost, the next call asks for the same key.
 * Started without --join, the node joins its inviter.
 *
 * On failure ret_explanation (unless NULL; size bytes) tells in one line what is wrong, and what to
 * do next; else it may have a warning. INVALID, EXISTS (parts of a node are there; the inviter
 * cannot admit this one), NOT_FOUND (the inviter does not answer), PERMISSION (the invitation is
 * over; or the system refuses), LOCKED, FULL, IO, NOMEM.
 */
int gossip_directory_create(const char *path, const struct gossip_new_node *node,
                            char *ret_explanation, size_t size);

/* A node, with its sockets and its log. */
struct gossip_server;

/*
 * Starts a node. options are those of `gossip node`, written in full, and end with NULL:
 *
 *     {"--dir", "state", "--listen", ":7001", "--join", "n1:7001", "--keep", "30d", NULL}
 *
 * They are copied, and may name configuration files with --config. It waits up to two seconds for
 * names, and up to ten for its own address. *ret_server is the caller's to close. ret_explanation
 * is as above; after a success it has a warning, or is empty. The errors are those of
 * gossip_directory_open(), such as IN_USE for a port that is taken and FOREIGN for another node's
 * store. INVALID also if an option or a file that it names does not fit; LOCKED also if its address
 * is not there.
 */
int gossip_server_open(char *const options[], char *ret_explanation, size_t size,
                       struct gossip_server **ret_server);

/* Reads options as gossip_server_open() does, and changes nothing. Call it before
 * gossip_directory_create(), so that a mistake spends no invitation. It does not look at the
 * directory, or try whether an address is free. INVALID, NOMEM, and errors of a --config file. */
int gossip_server_check(char *const options[], char *ret_explanation, size_t size);

/* The node, lent until the close, for all calls except gossip_run(), gossip_joins_set() and
 * gossip_destroy(). gossip_result_pop() brings only your own results. You may pop notices or not:
 * the log gets them all the same. --keep waits for readers and views, and for gossip_event_pop()
 * once you have called that. */
struct gossip *gossip_server_node(const struct gossip_server *server);

/* Waits up to wait_ms for work (0: not at all; -1: until there is some, or a signal), and does it
 * with one gossip_run(). Returns 1; or 0 once it was asked to stop, and you decide whether to end.
 * Errors as of gossip_run(); they are final. CHILD. */
int gossip_server_run(struct gossip_server *server, int wait_ms);

/* For a loop of your own, in place of gossip_poll_fd(). It stays the same. CHILD, NOMEM. */
int gossip_server_poll_fd(struct gossip_server *server);

/* In place of gossip_timeout_ms(). */
int gossip_server_timeout_ms(struct gossip_server *server);

/*
 * Answers a request of the local API without a socket, with the operator's rights:
 *
 *     "GET /readyz"    "GET /metrics"    "GET /v1/problems"    "POST /v1/invitations?uses=3"
 *
 * Where the request takes the cluster's key, it gets the directory's cluster.key, if there is one.
 * Returns the HTTP status. *ret_answer is its body, as JSON or as text for people, lent until the
 * next such call. INVALID, before anything is done, for a request that streams, waits or needs a
 * body; CHILD, NOMEM.
 */
int gossip_server_ask(struct gossip_server *server, const char *request, bool as_json,
                      const char **ret_answer);

/* Commits what was accepted, gives clients up to a second to read their answers, and closes all.
 * So a publication without a result may be written: stop mailboxes first. A process that ends
 * without this call loses nothing that was acknowledged. In a child of fork() it does what
 * gossip_server_disown() does. NULL is allowed. */
void gossip_server_close(struct gossip_server *server);

/* In a child of fork(): gives up the child's copies of the lock and the
 * sockets, so that the node can start again while the child lives. The parent's server goes on. No
 * call on it may have been running at the fork. Its memory stays. */
void gossip_server_disown(struct gossip_server *server);

#ifdef __cplusplus
}
#endif

#endif
