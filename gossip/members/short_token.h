/*
 * Short cursors. A cursor names every author, so it grows with each member that has ever existed.
 * The short form names one event, the "base", in place of all former authors that this event had
 * seen. After a fork the same dots can mean other events, so a hash of the long form verifies the
 * expansion.
 */
#ifndef GOSSIP_SHORT_TOKEN_H
#define GOSSIP_SHORT_TOKEN_H

#include "gossip/format/token.h"
#include "gossip/state/state.h"

constexpr int LONG_AUTHORS_MAX = 256;

/* Writes a cursor as token_encode_into() does: the short form if it has over long_max authors,
 * else the long one. */
void short_token_write(struct gossip_node *node, struct token_entry *entries, size_t count,
                       size_t long_max, char *ret_text);

/* Makes the short form of a cursor that has this long text; *ret_text is the caller's to free.
 * NOT_FOUND (it has none), DAMAGED, IO, NOMEM. */
int short_token_make(struct gossip_node *node, const struct token *token, const char *text,
                     char **ret_text);

/* Finds the long form of a short cursor; the caller clears it. NOT_FOUND (this node lacks events of
 * it, or has others), DAMAGED, IO, NOMEM. */
int short_token_expand(struct gossip_node *node, const struct token *token, struct token *ret_long);

/* Returns 1 if we have the cursor's base event, and so all events that it stands for; else 0.
 * NOT_FOUND (the base is cut), DAMAGED, IO, NOMEM. */
int short_token_has_base(struct gossip_node *node, const struct token *token);

#endif
