/*
 * What the clients of one socket or port use of the node. Each has a share of its own, so that
 * they cannot keep out the clients of another. docs/reference/api.md has the sizes.
 */
#ifndef CMD_API_SHARES_H
#define CMD_API_SHARES_H

#include "cmd/server/api/api.h"
#include "cmd/server/node/log.h"

/* The sockets come first, by enum api_asker. */
enum { SHARE_OF_PROBES = API_ASKERS, SHARE_OF_PAGE, SHARES };

enum share_part {
    SHARE_CONNECTIONS,
    SHARE_WATCHERS,
    SHARE_WRITES,
    SHARE_BYTES,
    SHARE_DESCRIPTORS, /* The process had none for a connection. */
    SHARE_PARTS
};

constexpr int SHARE_BYTES_MAX = 64 << 20;
/* An answer or a line up to this size does not count: the number of connections limits these.
 */
constexpr int SHARE_BYTES_SMALL = 64 << 10;

struct share {
    bool is_served;
    uint64_t connections;
    uint64_t bytes;                /* Of answers and lines that clients have not read. */
    uint64_t full[SHARE_PARTS];    /* How often a client has found no room. */
    uint64_t told[SHARE_PARTS];    /* That number at the last line of the log, */
    uint64_t tell_ms[SHARE_PARTS]; /* and when the next line may come. */
};

/* Returns a share, and shows it in the metrics from now on. */
struct share *shares_serve(struct api *api, unsigned index);

/* Call this after each turn of the node. It logs full shares, and frees bytes. */
void shares_tend(struct api *api, struct log *log);

/* Adds the series of a metric: of connections, of bytes, or else of full. */
void shares_add_metric(const struct api *api, const char *name, struct text *text);

#endif
