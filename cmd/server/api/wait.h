/*
 * Requests that wait for a condition: they are answered when it becomes true or when their time is
 * over. The caller watches the time. api.h declares what other folders need.
 */
#ifndef CMD_API_WAIT_H
#define CMD_API_WAIT_H

#include "cmd/base/args/token.h"
#include "cmd/server/api/api.h"
#include "cmd/server/node/health/subject.h"

constexpr int API_WAIT_LAST_MS = 24 * 3600 * 1000;

struct api_condition {
    /* Runs in every turn of the node, with a subject that has no names. */
    bool (*is_met)(const struct subject *subject, const struct api_wait *wait);
    void (*answer)(const struct subject *subject, const struct api_wait *wait,
                   struct api_response *response);
    /* Says what is missing when the time is over. NULL: it is answered then too. */
    void (*explain)(const struct subject *subject, const struct api_wait *wait,
                    struct text *ret_text);
    const char *hint;             /* What to do then; NULL: look at the peers, and wait again. */
    void (*end)(struct api *api); /* Runs when the request ends, in whatever way; or NULL. */
};

struct api_wait {
    struct api *api;
    struct watcher_group *group;
    const struct api_condition *condition;
    struct token token;      /* The clock to wait for. */
    struct api_named *named; /* Or names of events; else NULL. */
    struct gossip_dot dot;   /* The event that others are to have, */
    uint64_t by;             /* and how many of them. */
    bool is_direct;          /* A neighbour's report does not count. */
    uint64_t mark;           /* Of gossip_catch_up(); 0: any exchange counts. */
    struct api_call *call; /* For the members that do not answer; NULL: they are not waited for. */
    struct text body;      /* Of a request that has made its change, and then waits. */
    struct text notice;
    bool plain;
    enum folding folding;
};

/* Makes a wait. condition may be NULL, and be set later. Returns NULL without memory. */
struct api_wait *api_wait_open(struct api *api, const struct api_request *request,
                               const struct api_condition *condition);

/* Takes over a wait that has its condition: answers at once, or lets the response wait. */
void api_wait_begin(struct api_wait *wait, const struct subject *subject, uint32_t timeout_ms,
                    struct api_response *response);

/* NULL is allowed. */
void api_wait_close(struct api_wait *wait);

/* These set the conditions for=received and for=left. False: they have answered with an error. */
bool api_await_received(const struct subject *subject, const struct api_request *request,
                        struct api_wait *wait, struct api_response *response);
bool api_await_left(const struct subject *subject, struct api_wait *wait,
                    struct api_response *response);

/* Sets the condition for=revocations. */
void api_await_revocations(const struct subject *subject, struct api_wait *wait);

/* Like api_answer(), after an eviction, a removal or a renewal. Gives the members a moment to get
 * it, and then adds the names of those that have not. */
void api_answer_revoked(struct api *api, const struct subject *subject,
                        const struct api_request *request, struct api_response *response);

#endif
