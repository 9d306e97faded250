/*
 * The names of authors:
 *
 * n1         the name in the certificate. The first epoch of a key keeps it for ever.
 * n1#ab12    a later epoch, after the node had lost events, was moved or renewed its key. The
 * digits are the first of the epoch: at least four, and as many as distinguish it from others. If
 *            two keys in use share a name, all their authors are named like this.
 * ?12345678  the certificate is missing. The digits are the first of the author's id, at least
 *            eight.
 *
 * A struct names does not change: it lacks authors that become known later.
 */
#ifndef CMD_NAMES_H
#define CMD_NAMES_H

#include "cmd/base/text.h"
#include "gossip/gossip.h"

#include <stddef.h>
#include <stdint.h>

struct names;

/* Whether an author is the first epoch of its key. */
typedef bool names_first(void *context, uint32_t author);

/* authors[i].number must be i, and cut tells only whether it has ended. authors is lent for the
 * call. Calls is_first only for authors that share a name. NOMEM. */
int names_create(const struct gossip_author *authors, size_t count, names_first *is_first,
                 void *context, struct names **ret_names);
void names_destroy(struct names *names);

/* The names of all authors that the gossip knows. NOMEM. */
int names_of(const struct gossip *gossip, struct names **ret_names);

/* Shows each author with all digits: n1# and those of epoch and id, or ? and those of the id. Such
 * names stay the same when other authors become known. */
void names_show_all(struct names *names);

/* Which former authors and members an answer leaves out: text for people does if there are more
 * than FORMER_SHOWN_MAX. */
enum folding { FOLD_NONE, FOLD_MANY, FOLD_ALL };
constexpr int FORMER_SHOWN_MAX = 16;

/* Notes who is left out from now on. names must be up to date. NOMEM. */
int names_fold(struct names *names, const struct gossip *gossip, enum folding folding);
bool names_is_folded(const struct names *names, uint32_t author);

/* Whether it writes no more, as of names_fold(). */
bool names_is_former(const struct names *names, uint32_t author);

/* Names that follow a node. All zero at first; the owner destroys names. */
struct names_cache {
    struct names *names;
    bool shows_all;
    size_t authors; /* A new author or certificate can change them. */
    size_t records;
    uint64_t revision;
    enum folding folding;
};

/* Makes them anew if they are out of date. NOMEM. */
int names_refresh(struct names_cache *cache, const struct gossip *gossip);

size_t names_count(const struct names *names);

/* The name of author, lent. */
const char *names_get(const struct names *names, uint32_t author);

/* Adds the name of an event, such as n1:3. */
void names_add_dot(const struct names *names, struct gossip_dot dot, struct text *ret_text);

/* The place of author among all names, sorted bytewise. */
size_t names_rank(const struct names *names, uint32_t author);

/* A gossip_vclock_name; context is a struct names. */
int names_write(void *context, uint32_t author, char *name, size_t size);

/*
 * Finds the author that text[size] names. Accepts a name as shown, the base alone if only one
 * author has it, base#DIGITS with enough digits of epoch (16) and id, also for a first epoch, and
 * ?DIGITS. NOT_FOUND, INVALID (more than one fits); ret_explanation then gets the reason.
 */
int names_find(const struct names *names, const char *text, size_t size, uint32_t *ret_author,
               struct text *ret_explanation);

/* Finds all authors of a node: if text is the node's name, all epochs of its key, else the one
 * author that text names. ret_authors must have room for names_count(). Errors as names_find(). */
int names_find_node(const struct names *names, const char *text, size_t size, uint32_t *ret_authors,
                    size_t *ret_count, struct text *ret_explanation);

/* Reads a dot such as "n1:3". INVALID (also if more than one author fits), NOT_FOUND;
 * ret_explanation then gets the reason. */
int names_read_dot(const struct names *names, const char *text, struct gossip_dot *ret_dot,
                   struct text *ret_explanation);

#endif
