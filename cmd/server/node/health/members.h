/*
 * Finds members by name or key.
 */
#ifndef CMD_MEMBERS_H
#define CMD_MEMBERS_H

#include "cmd/server/node/health/subject.h"

/* Finds the member's key. text is the name in its certificate, the name of one of its authors
 * (n2#ab12), or at least eight hex digits of its key. NOT_FOUND, INVALID (more than one fits);
 * ret_explanation then gets the reason. */
int members_find(const struct subject *subject, const char *text, uint8_t ret_key[GOSSIP_KEY_SIZE],
                 struct text *ret_explanation);

/* The name in the key's certificate; NULL if it is not known. */
const char *members_name(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Finds the next certificate by which key has admitted a member that is still in the cluster, and
 * writes the member's name to ret_name. Start with *index = 0. Returns false at the end. */
bool members_next_admitted(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE],
                           size_t *index, char ret_name[GOSSIP_NAME_MAX + 1]);

/* Tests of a peer, by its number. */
typedef bool members_test(const struct subject *subject, size_t index);
members_test members_is_unheard;       /* It takes part, and does not answer here. */
members_test members_is_out_of_reach;  /* Nor do others hear it. */
members_test members_lacks_revocation; /* As in struct gossip_member. */
members_test members_has_overstepped;  /* Likewise, and it takes part. */
members_test members_is_too_old;       /* It takes part, and has told such a version. */

/* The number of the first peer that passes test; SIZE_MAX if none does. */
size_t members_first(const struct subject *subject, members_test *test);

static inline bool members_any(const struct subject *subject, members_test *test)
{
    return members_first(subject, test) != SIZE_MAX;
}

/* Finds the next peer that passes test, other than except (which may be NULL). Start with *index =
 * 0. Returns its name, or NULL at the end. */
const char *members_next(const struct subject *subject, members_test *test, const uint8_t *except,
                         size_t *index);

/* Adds the names of all those, or of the first few and how many more. Returns how many there are.
 */
size_t members_add_names(const struct subject *subject, members_test *test, const uint8_t *except,
                         struct text *text);

/* Shows a stranger by its number. Returns false past the last one. */
bool members_stranger(const struct subject *subject, size_t index,
                      struct gossip_stranger *ret_stranger);

/* Finds a stranger by at least eight hex digits of its key. NOT_FOUND, INVALID (more than one
 * fits). */
int members_find_stranger(const struct subject *subject, const char *text,
                          struct gossip_stranger *ret_stranger);

#endif
