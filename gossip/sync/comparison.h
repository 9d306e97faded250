/*
 * Compares what a peer says that it holds with what this node holds: what this node needs, and what
 * the peer lacks. The lists of a peer are claims and move no clock.
 */
#ifndef GOSSIP_COMPARISON_H
#define GOSSIP_COMPARISON_H

#include "gossip/sync/fetch/pull.h"

/* Bytes in a digest for entries, after all other fields and the signature. */
constexpr int LIST_ROOM = 860;
constexpr int RECORDS_ROOM = 20 * GOSSIP_ID_SIZE;

struct comparison {
    struct need needs[NEEDS_MAX];
    size_t need_count;
    uint8_t records[NEEDED_RECORDS_MAX * GOSSIP_ID_SIZE];
    size_t record_count;
    struct wire_list shown_authors; /* What the peer lacks, as far as it fits. */
    struct wire_list shown_records;
    uint64_t since;  /* Last delivery here when we asked the peer; 0: unknown. */
    size_t room;     /* For entries of shown_authors, in bytes; at most LIST_ROOM. */
    bool is_crowded; /* Not all of shown_authors had room. */
    uint8_t authors[LIST_ROOM];
    uint8_t shown_ids[RECORDS_ROOM];
};

void comparison_start(struct comparison *comparison, size_t room);

/* Compares a peer's list of authors with ours; both are sorted by id. If the list is complete,
 * authors that are missing in it count as unknown to the peer. Returns 1, 0 if the bytes are not a
 * list, or an error. */
int compare_authors(struct gossip_node *node, uint32_t peer, const uint8_t *exchange,
                    const struct wire_list *list, bool is_complete, struct comparison *comparison);

/* The same for records. Returns false if the bytes are not a list. */
bool compare_records(struct gossip_node *node, const struct wire_list *list, bool is_complete,
                     struct comparison *comparison);

#endif
