/*
 * Answers for people, as lines of text; json.h has the same for programs. Text from other nodes is
 * escaped, so that it cannot control a terminal. With subject->colour, answers have colours.
 *
 * Functions add to ret_text, which is marked as failed when memory runs out.
 */
#ifndef CMD_PLAIN_H
#define CMD_PLAIN_H

#include "cmd/server/node/health/subject.h"

/* The columns where the parts of a log line start, and whether it has colours. */
struct plain_columns {
    size_t clock;
    size_t data;
    bool colour;
};

/* Makes the columns wide enough for what the node has now, up to a limit. */
void plain_columns(const struct subject *subject, struct plain_columns *ret_columns);

void plain_event(const struct names *names, const struct gossip_event *event, const char *key,
                 const struct plain_columns *columns, struct text *ret_text);

/* Adds "and 9,980 former authors", for the noun "author". */
void plain_former(size_t count, const char *noun, struct text *ret_text);

/* The line under a table that has left out so many of them; nothing if count is 0. */
void plain_folded(size_t count, const char *noun, struct text *ret_text);

/* The entries that fit about width columns, and the number of the others: {a:3 b:1 +5}. That of the
 * author first is never left out. */
void plain_short_clock(const struct names *names, const struct gossip_vclock *clock, uint32_t first,
                       size_t width, struct text *ret_text);

void plain_clock(const struct names *names, const struct gossip_vclock *clock,
                 struct text *ret_text);
void plain_relation(const struct subject *subject, const struct shown_relation *relation,
                    struct text *ret_text);
/* A narrow table fits a terminal of 80 columns. Errors as subject_peer(). */
int plain_peers(const struct subject *subject, bool is_narrow, struct text *ret_text);
/* The result of an eviction. */
void plain_evicted(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE],
                   struct text *ret_text);
/* subject is NULL if the proof comes from a file and there is no node. */
void plain_proof(const struct subject *subject, const struct shown_proof *proof,
                 struct text *ret_text);
void plain_status(const struct subject *subject, struct text *ret_text);

#endif
