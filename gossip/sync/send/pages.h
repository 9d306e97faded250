/*
 * Carries pages (format/page.h) in datagrams. The asker names the chunks that it lacks; the peer
 * keeps the page for a while, and sends these.
 */
#ifndef GOSSIP_PAGES_H
#define GOSSIP_PAGES_H

#include "gossip/format/page.h"
#include "gossip/state/state.h"

constexpr int PAGE_CHUNK = 1024;
constexpr int PAGE_HASH_SIZE = 8;

enum fetch_state {
    FETCH_IDLE,
    FETCH_ASKING,
    FETCH_WHOLE,  /* bytes has the page. */
    FETCH_FAILED, /* The peer does not answer, or has started again. */
};

/* Fetches pages from one process of a peer, one at a time. */
struct fetch {
    enum fetch_state state;
    uint32_t peer;
    uint64_t boot_id;
    uint64_t request;
    struct query query;
    uint64_t due_ms;
    unsigned attempts; /* Requests since the last new chunk. */
    unsigned window;   /* Chunks to ask for at once. */
    bool has_lost;
    unsigned awaited; /* Chunks of the last request that have not arrived. */
    uint8_t *bytes;   /* NULL before the first chunk. */
    size_t size;
    size_t missing; /* Chunks of the page that have not arrived. */
    uint8_t hash[PAGE_HASH_SIZE];
    bool has[PAGE_MAX / PAGE_CHUNK];
};

void fetch_start(const struct gossip_node *node, uint32_t peer, struct fetch *fetch);
void fetch_clear(struct fetch *fetch);

/* Drops the last page, and asks for another after a pause. */
void fetch_page(struct gossip_node *node, struct fetch *fetch, const struct query *query,
                uint64_t pause_ms);

/* Takes a chunk. UNASKED: it belongs to another fetch. */
enum gossip_verdict fetch_receive(struct gossip_node *node, struct fetch *fetch, uint32_t peer,
                                  struct reader message, int *ret_error);

/* Keeps the next fetch_time() from giving up on a peer that does not answer. */
void fetch_persist(const struct gossip_node *node, struct fetch *fetch);

int fetch_time(struct gossip_node *node, struct fetch *fetch);
uint64_t fetch_deadline(const struct fetch *fetch);

/* Counts an excerpt in the budget of its author's key. Returns 1 if that is used up, else 0. NOMEM.
 */
int fetch_charge(struct gossip_node *node, const struct fetch *fetch, const struct page_item *item);

/* The same for so many bytes, on the budget of the peer that gives them. */
int fetch_charge_giver(struct gossip_node *node, const struct fetch *fetch, size_t size);

/* Answers a peer that asks for chunks. */
enum gossip_verdict pages_answer(struct gossip_node *node, uint32_t peer, struct reader message,
                                 int *ret_error);

/* Frees the pages that are kept for peers. */
void pages_clear(struct gossip_node *node);

#endif
