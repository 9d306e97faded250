/*
 * The HTTP connections of one socket or port. They come in through a lobby, and libmicrohttpd reads
 * their requests; no other file calls that library. http.c and http_tcp.c each have their own
 * handlers, and their own rules for who may stay. There are no threads: handlers run within
 * connections_run().
 */
#ifndef CMD_API_CONNECTIONS_H
#define CMD_API_CONNECTIONS_H

#include "cmd/server/http/lobby.h"

#include <sys/types.h>

/* An owner may embed it as the first member of a larger struct. */
struct connection {
    void *handle; /* That of the HTTP library. */
    int descriptor;
    uint64_t begun_ms;
    bool is_extra;   /* It has a place beyond the share, for one request. */
    bool is_dropped; /* By connection_drop(). */
    struct connection *next;
};

/* A request comes as its head, then the parts of its body, and last a part without data. That last
 * part comes again until the request is answered or its connection is suspended. */
struct request_part {
    const char *method;
    const char *path;
    bool is_http_1_0;
    const char *data;
    size_t size;
};

/* Each gets the context of its connections. All but receive may be NULL. */
struct connection_handlers {
    size_t size; /* Of the struct that embeds a connection. Its other members begin as zero. */
    void (*opened)(void *context, struct connection *connection);
    void (*closed)(void *context, struct connection *connection);
    /* *request is NULL at the head, and keeps what the handler puts there. False: close. */
    bool (*receive)(void *context, struct connection *connection, const struct request_part *part,
                    void **request);
    /* Ends a request that receive has set. is_answered: its whole answer was sent. */
    void (*complete)(void *request, bool is_answered);
};

/* Set the fields up to lobby, and leave the others at zero. */
struct connections {
    const struct connection_handlers *handlers;
    void *context;
    size_t memory;         /* For the request line and headers. Longer ones are refused. */
    unsigned idle_seconds; /* A connection that is silent for so long is closed; 0: none is. */
    unsigned lent_max;     /* The most that lobby.lent may be. */
    bool may_suspend;
    struct log *log; /* For errors of the HTTP library; or NULL. */
    struct lobby lobby;

    void *daemon;
    int hangups; /* Of hangups.h. It is also readable when connections_run() has work. */
    struct connection *newest;
};

int connections_open(struct connections *connections); /* IO. */

/* No connection may be suspended. */
void connections_close(struct connections *connections);

/* In a child of fork(): closes the child's copies of the connections. */
void connections_disown(struct connections *connections);

unsigned connections_count(const struct connections *connections);

/* Takes the connections that the lobby lets in. */
void connections_let_in(struct connections *connections);

/* Takes each connection one step further. After false, the connections can never work again. */
bool connections_run(struct connections *connections);

/* When to call those two at the latest; UINT64_MAX: never. */
uint64_t connections_due_ms(struct connections *connections);

/* ---- One connection, and its present request. ---- */

/* Shuts it down. A later run notices that, and closes it. */
void connection_drop(struct connection *connection);

void connection_suspend(struct connection *connection);
void connection_resume(struct connection *connection);

/* Replaces connections.idle_seconds for this one. */
void connection_set_idle_seconds(struct connection *connection, unsigned seconds);

/* The value of a header; NULL if there is none. The second shows each header of that name. */
const char *connection_header(const struct connection *connection, const char *name);
void connection_visit_header(const struct connection *connection, const char *name,
                             void (*visit)(void *context, const char *value), void *context);

/* The arguments of the query; the caller frees the array. NULL without memory. */
struct api_argument *connection_arguments(const struct connection *connection, size_t *ret_count);
bool connection_has_argument(const struct connection *connection, const char *name);

/* What a stream's read may return beside a number of bytes. After 0 it is asked again. */
constexpr int CONNECTION_STREAM_ENDS = -1;
constexpr int CONNECTION_STREAM_BREAKS = -2;

struct answer_header {
    const char *name;
    const char *value; /* NULL: leave this header out. */
};

struct answer {
    int status;
    const struct answer_header *headers;
    size_t header_count;
    const struct text *body; /* It is copied. NULL: the body is a stream. */
    ssize_t (*read)(void *stream, uint64_t position, char *buffer, size_t capacity);
    void (*close)(void *stream); /* Called once, also after a failure. */
    void *stream;
};

/* Returns false without memory. */
bool connection_answer(struct connection *connection, const struct answer *answer);

#endif
