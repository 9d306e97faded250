/*
 * A list of copies: an event in which the owner of a fork names the copies that it has written.
 * Below the floor it stands for them, and is much smaller. docs/reference/protocol.md, "Lists of
 * copies".
 */
#ifndef GOSSIP_COPY_LIST_H
#define GOSSIP_COPY_LIST_H

#include "gossip/base/bytes.h"
#include "gossip/format/frame.h"

constexpr int LISTED_HASH_SIZE = 16;
constexpr int LISTED_COPIES_MAX = 128;
constexpr int LISTED_BRANCHES_MAX = 16;

struct listed_copy {
    uint64_t seq; /* The copy's seq in the chain of the list's author. Entries ascend by it. */
    uint8_t original[LISTED_HASH_SIZE];
};

/* A branch that the owner has read. */
struct listed_branch {
    uint8_t author[GOSSIP_ID_SIZE];
    uint8_t first_hash[GOSSIP_HASH_SIZE];
    uint64_t first_hlc;
    uint64_t last; /* Its greatest seq. */
};

struct copy_list {
    struct listed_copy copies[LISTED_COPIES_MAX];
    size_t count;
    struct listed_branch branches[LISTED_BRANCHES_MAX];
    size_t branch_count;
};

/* Appends the bytes of the event's field. Without memory the writer fails. */
void copy_list_write(const struct copy_list *list, struct writer *writer);

/* Returns false if the event is no list, or is malformed. */
bool copy_list_read(const struct frame *frame, struct copy_list *ret_list);

#endif
