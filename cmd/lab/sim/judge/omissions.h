/*
 * What a run did not do, or did not judge. Its checks may all have passed for that very reason, so
 * its results warn of each kind.
 */
#ifndef GOSSIP_LAB_OMISSIONS_H
#define GOSSIP_LAB_OMISSIONS_H

#include <stdint.h>

#include "cmd/base/text.h"

enum omission {
    OMISSION_REFUSED,
    OMISSION_UNCONFIRMED,
    OMISSION_UNANSWERED,
    OMISSION_LEFT_OUT,
    OMISSION_LATE,
    OMISSION_UNREAD_CONFIG,
    OMISSION_EARLY_CHECK,
    OMISSION_ACTIVE_BUT_DOWN,
    OMISSION_NOBODY_ASKED,
    OMISSION_UNCHECKED_WRITE,
    OMISSION_UNCHECKED_CHANGE,
    OMISSION_UNCHECKED_RETURN,
    OMISSION_TRUE_AT_ONCE,
    OMISSIONS,
};

/* All zero is empty. */
struct omissions {
    uint64_t counts[OMISSIONS];
    unsigned lines[OMISSIONS]; /* Of the first one; 0: it is not known. */
    /* The nodes that checks have left out, each with a blank after it. These are names, because the
     * runs of a sweep can have different nodes. */
    char nodes[160];
    bool has_more_nodes;
    bool is_lax; /* The run fails with --strict. */
};

void omissions_add(struct omissions *omissions, enum omission kind, uint64_t count, unsigned line);
void omissions_add_nodes(struct omissions *omissions, const char *names); /* "n1 n3" */
void omissions_merge(struct omissions *sum, const struct omissions *more);

/* Add a line for each kind that there is; or the list "warnings" of JSON, unless it is empty. */
void omissions_print(const struct omissions *omissions, struct text *ret_text);
void omissions_put_json(const struct omissions *omissions, struct text *ret_text);

/* omissions_print() for `lab run`. Unless is_strict, it also says what --strict would do. */
void omissions_print_of_run(const struct omissions *omissions, bool is_strict,
                            struct text *ret_text);

/* Adds what is wrong and what to write, for the kinds whose mere count fails --strict. */
void omissions_print_strict(const struct omissions *omissions, struct text *ret_text);

#endif
