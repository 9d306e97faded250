/*
 * Sends requests to a running node over the Unix socket in its directory, or at a URL (remote.h).
 */
#ifndef CMD_CLIENT_H
#define CMD_CLIENT_H

#include "cmd/base/directory.h"
#include "cmd/base/exit.h"
#include "cmd/base/text.h"
#include "cmd/verbs/client/http_reader.h"

#include <stddef.h>

struct client {
    int socket;
    int process;         /* A pidfd of the node's process; -1 if the system gives none. */
    struct text headers; /* For a URL; else empty. */
    struct http_reader reader;
    int patience_ms; /* Timeout for an answer; 0: 60 s, since a disk may stall. */

    /* For requests that may take long: the node's directory. After each timeout we ask the node
     * whether it still answers, and if so, wait again. NULL: one timeout is the limit. */
    const struct directory *lives;
    const uint64_t *until_ms; /* Reading also times out when this time has come; may be NULL. */
    /* A reader's own wait for the socket, without these timeouts; or NULL. false ends the read. */
    bool (*await)(void *awaiter);
    void *awaiter;
    bool timed_out;     /* The last read or write failed because of the timeout. */
    int foreign_status; /* Of the last answer that was not the node's. */
};

/* Calls with an explanation treat it as complain_to() does. */

/* From now on, each wait for a node times out while descriptor is readable, such as a signalfd. */
void client_time_out_at(int descriptor);

/* Like directory_open(), but path may also be a URL. That gives a directory without a descriptor,
 * which is good only for client_connect() and directory_close(). */
enum exit_code client_locate(const char *path, enum exit_code missing,
                             struct directory *ret_directory, struct explanation *explanation);

/* Connects to the node. Returns EXIT_NO_NODE, without an error message, if no node listens. */
enum exit_code client_connect(const struct directory *directory, struct client *ret_client);

/* The same, but a name or a host that has not answered by until_ms counts as no node. */
enum exit_code client_connect_until(const struct directory *directory, uint64_t until_ms,
                                    struct client *ret_client, struct explanation *explanation);
void client_close(struct client *client);

/* A token or cursor of thousands of authors is too long for an argument. If it is longer than this,
 * send it as the body. */
constexpr int CLIENT_ARGUMENT_MAX = 4096;

/* Adds an argument to target, percent-encoded. */
void client_add_argument(struct text *target, const char *name, const char *value);
void client_add_number(struct text *target, const char *name, uint64_t number);

/* Sends a request; target is path and query. Returns false if it could not send everything. There
 * may still be an answer, so read it. */
bool client_send(struct client *client, const char *method, const char *target, bool plain,
                 const void *body, size_t size);

/* Whether the answer begins, or the connection ends, within ms milliseconds. */
bool client_answers_within(struct client *client, int ms);

/* Read the answer; see http_reader.h. */
int client_head(struct client *client, struct http_head *ret_head);
int client_body(struct client *client, void *buffer, size_t capacity);

/* Adds the rest of the body to ret_body, but stops soon after maximum bytes. Negative: an error. */
int client_whole_body(struct client *client, size_t maximum, struct text *ret_body);

/* Prints that something else than the node has answered. error is MALFORMED, AWAY or FOREIGN. */
void client_complain_of_stranger(const struct client *client, const char *path, int error,
                                 const char *next, struct explanation *explanation);

/* Waits until the node's process has ended, if process is known; or has let go of the store. On a
 * timeout, prints an error and returns EXIT_TIMED_OUT. */
enum exit_code client_wait_end(struct client *client, const struct directory *directory);

#endif
