/*
 * The notices that wait for the program. A notice without a text needs no allocation, so the node
 * can still report that it is out of memory.
 */
#ifndef GOSSIP_NOTICES_H
#define GOSSIP_NOTICES_H

#include "gossip/node.h"

constexpr int NOTICES_MAX = 256;
constexpr int TEXT_NOTICES_MAX = 8192;

struct text_notice;

struct notices {
    struct gossip_notice ring[NOTICES_MAX];
    uint64_t pushed; /* How many notices were ever put into the ring. */
    uint64_t popped; /* How many were taken out. */
    struct text_notice *first;
    struct text_notice *last;
    size_t text_count;
    struct text_notice *shown; /* The one that was popped last; NULL if that had no text. */
    uint64_t lost;
};

void notices_clear(struct notices *notices);

/* Add a notice of which only the kind matters, a whole one, one with a text (NULL: none), or all of
 * a batch. */
void notice_push_kind(struct gossip *gossip, enum gossip_notice_kind kind);
void notice_push(struct gossip *gossip, const struct gossip_notice *notice);
void notice_push_text(struct gossip *gossip, const struct gossip_notice *notice, const char *text);
void notices_push_all(struct gossip *gossip, const struct gossip_effects *effects);

/* Call it when a reading is opened. If the node lacks its values, the program gets one notice, and
 * no other until it has read at a node that has them. */
void notice_reading(struct gossip *gossip);

/* For an import: pushes only what cuts have taken back. Nobody pops notices meanwhile, so the keys
 * get half of the queue, and the rest is counted. That leaves room for the notices of a floor. */
void notices_push_taken_back(struct gossip *gossip, const struct gossip_effects *effects);

/* Like gossip_notice_pop() and gossip_notice_text(). */
int notices_pop(struct notices *notices, struct gossip_notice *ret_notice);
const char *notices_text(const struct notices *notices);

/* Gives the server its own queue of notices, which begins with those that wait. NOMEM. */
int notices_copy_from_now(struct gossip *gossip);

/* Like gossip_notice_pop() and gossip_notice_text(), for that queue. */
int host_notice_pop(struct gossip *gossip, struct gossip_notice *ret_notice);
const char *host_notice_text(const struct gossip *gossip);

#endif
