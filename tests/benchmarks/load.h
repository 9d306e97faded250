/*
 * What benchmark_load knows of each system's protocol. It uses no library of theirs, so that the
 * client costs all systems the same.
 */
#ifndef BENCHMARK_LOAD_H
#define BENCHMARK_LOAD_H

#include "cmd/base/text.h"

constexpr int KEY_SIZE = 16;
constexpr int VALUE_SIZE = 200;

/* A connection with one request at a time. */
struct link {
    int descriptor;
    unsigned id;
    bool is_tcp;
    struct text out;
    struct text in; /* From at on it is not parsed yet. */
    size_t at;
    struct text answer;
    bool is_refused;
    bool is_chunked;     /* HTTP/1.1: in the middle of such a body. */
    unsigned more_lines; /* Redis: of the answer to WAIT or WAITAOF, which follows that to SET. */
    uint32_t stream;     /* HTTP/2: the last one. */
    size_t unreturned;   /* HTTP/2: bytes of the window. */
};

struct pair {
    char key[KEY_SIZE + 1];
    const char *value;
};

/* The functions add to link->out. A link is used for one kind of request. */
struct protocol {
    const char *name;
    void (*greet)(struct link *link); /* NULL: the server needs no greeting, and sends no pings. */
    /* is_copied: the answer must wait for a second node. count is at most puts_max. */
    void (*put)(struct link *link, const struct pair *pairs, size_t count, bool is_copied);
    size_t puts_max;
    void (*get)(struct link *link, const char *key);
    void (*watch)(struct link *link); /* The keys that begin with "w/". */
    /* Moves what has come from in to answer. Returns whether that is whole now. */
    bool (*parse)(struct link *link);
    /* These may be NULL. The second asks for all keys that begin with "k/", sorted or in any order.
     * The third is like watch, for a system that also has a stream of events. */
    void (*get_many)(struct link *link, const struct pair *pairs, size_t count);
    void (*list)(struct link *link, bool is_sorted);
    void (*watch_events)(struct link *link);
};

/* NULL if there is none of this name. */
const struct protocol *protocol_find(const char *name);

#endif
