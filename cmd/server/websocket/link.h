/*
 * A link: when a node calls a URL, and when it returns to UDP.
 *
 *   1. The node keeps a connection unless the member there answers exchanges at another address.
 *   2. One way to that member is open at a time, or the core would move it to and fro. Meanwhile
 * the node greets the member's UDP addresses, ever more rarely. After a welcome, UDP must also
 *      answer an exchange, because some firewalls pass only the first datagrams of a flow.
 *   3. The caller notices a dead connection by pings, and calls again.
 *
 * A link has three kinds of state, which change independently:
 *
 *   - The connection is absent, a call that connects, or a stream that awaits its upgrade or is
 *     open. An absent one is called at call_ms, after pauses that grow with the outage.
 *   - The trial says what we think of UDP while the member is heard there. It is UNUSED at first,
 *     ON_TRIAL after a welcome, and then PROVEN by an answered exchange, or FAILED. Only a proven
 *     UDP ends the connection.
 *   - The state is what users see. It is UNNEEDED while UDP is proven, CONNECTING during the first
 *     call, and IN_USE once the member has answered through the stream. After a failure it stays
 *     FAILING through all further calls, until one of the two ways works.
 */
#ifndef CMD_WEBSOCKET_LINK_H
#define CMD_WEBSOCKET_LINK_H

#include "cmd/server/node/health/subject.h"
#include "cmd/server/websocket/host.h"
#include "cmd/server/websocket/proxy.h"
#include "cmd/server/websocket/stream.h"

struct link {
    const char *url;
    bool is_invited;
    struct gossip_address address;
    struct call *call;     /* While it connects. */
    struct stream *stream; /* Afterwards. */
    bool has_password;     /* The call may send it to a proxy. */
    uint64_t opened_ms;    /* When the stream was seen open; 0: not yet. */
    bool has_opened;       /* Some stream has been open since the start. */
    uint64_t ping_ms;      /* When the last ping was sent. */
    uint64_t call_ms;      /* No call begins before then. */
    uint64_t outage_ms;    /* Since when calls fail; 0: they do not. */
    uint64_t moved_ms;     /* The last move of the machine that has been seen. */

    bool has_member;
    uint8_t member[GOSSIP_KEY_SIZE];
    struct gossip_peer
        *before; /* Where peers were before the member was known; it is one of them. */
    size_t before_count;
    struct gossip_address udp; /* Where the member was last heard by UDP; port 0: nowhere. */
    uint64_t answered;         /* Its count of answers at the last look, */
    uint64_t asked;            /* and that of exchanges when this last grew. */
    uint64_t trip_ms;          /* The round trip through the URL. */
    enum { UDP_UNUSED, UDP_ON_TRIAL, UDP_PROVEN, UDP_FAILED } trial;
    uint64_t trial_ms;   /* When a trial ends. */
    uint64_t greeted_ms; /* When the URL was last greeted. */
    uint64_t probe_ms;   /* When to greet by UDP next, */
    uint64_t probe_pause_ms;
    uint64_t probing_ms;                /* and until when answers to that may come. */
    const struct gossip_address *muted; /* Nothing passes to or from there; or NULL. */

    enum link_state state;
    char trouble[CALL_TROUBLE_SIZE];
    uint64_t told[8]; /* Hashes of the troubles that the log has shown in this outage. */
    size_t told_count;
};

/* What a link needs to run. If host is all zero, it calls for a guest, who looks for an inviter. */
struct link_world {
    int epoll;
    int wake;
    struct splitmix *random;
    struct logins *logins;
    struct websocket_host host;
};

/* Returns when it must run again. */
uint64_t link_run(struct link *link, const struct link_world *world);
void link_clear(struct link *link);

#endif
