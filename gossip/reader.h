/*
 * Readers. A reader shows the events that gossip_event_pop() shows, but never skips one silently.
 * A node can have any number of readers.
 *
 * Each event comes at least once. To apply it exactly once, store its id in a unique column of what
 * it changes. An event that was shown and is cut later is not taken back: for values, use view.h.
 * The rules of gossip.h about memory and threads hold here too.
 */
#ifndef GOSSIP_READER_H
#define GOSSIP_READER_H

#include "gossip/values.h"

#ifdef __cplusplus
extern "C" {
#endif

/* A place in the events of a node. */
struct gossip_reader;

/* Opens a reader. after is a cursor or a token, "now", or NULL for the first event ever written. It
 * skips what after covers, also events that arrive later. An author's events come again only if
 * after means others than this node's, or covers own events that it has lost; those of former
 * authors also if after is short (c2) and builds on events that this node lacks. At a node that
 * lacks values, "now" is when it has them, but own events count from this call. *ret_reader is the
 * caller's to close. INVALID, FOREIGN (another cluster or a newer version), OBSERVER, IO, DAMAGED,
 * NOMEM. */
int gossip_reader_open(struct gossip *gossip, const char *after, struct gossip_reader **ret_reader);

/*
 * Shows the next event, lent until the next gossip_reader_next(). Returns 1, or 0 if there is none
 * yet. PRUNED: events that you have not read are gone. It comes at each call, and after each
 * restart from your cursor, until gossip_reader_accept_loss(). IO, DAMAGED, NOMEM; then the next
 * call tries the same event again. To keep the event's clock for longer, use gossip_vclock_copy().
 *
 * A fork can cause PRUNED too. A put that the fork has cut off, and that a later write has
 * replaced, is written again without its key, and no reader shows that copy. The error comes once
 * for each such put, unless the events of this node show that you had read it. gossip_event_pop()
 * does not tell.
 *
 * It skips an expiry that removes nothing because you have read a renewal of the value.
 *
 * This node prunes no unread event, unless it is at its store_max. It also keeps what you have read
 * until you call this again after a gossip_run(), so another thread has time to commit it.
 */
int gossip_reader_next(struct gossip_reader *reader, struct gossip_event *ret_event);

/* Moves the reader and its cursor past the events that are gone. Returns how many, at most INT_MAX;
 * this includes those that nodes write for themselves. NOMEM, and the errors of gossip_run(). */
int gossip_reader_accept_loss(struct gossip_reader *reader);

/* The id of the event shown last: 32 hex digits, the same at all nodes, lent like the event. A copy
 * that was written after a fork has the id of its original. So has a request that one key of a
 * node wrote twice although it had a once key, after a restore or after pruning. So never reuse a
 * once key. */
const char *gossip_reader_id(const struct gossip_reader *reader);

/* The key of that event, lent likewise. NULL: it has none. */
const char *gossip_reader_key(const struct gossip_reader *reader);

/* The cursor of all that was shown, lent until the next call on the reader. Never NULL. It is "now"
 * while the reader waits for that moment. */
const char *gossip_reader_cursor(struct gossip_reader *reader);

/* Closes it. This is the only call that is allowed after gossip_destroy(). NULL is allowed. */
void gossip_reader_close(struct gossip_reader *reader);

/* Writes a token of all events that this node holds, as `gossip clock --token` does. Free
 * *ret_token with free(). IO, DAMAGED, NOMEM. */
int gossip_token(struct gossip *gossip, char **ret_token);

/* Whether this node has all events of a token or cursor: 1 or 0, as `gossip wait clock` judges it.
 * To read your own write at another node, ask after each gossip_run(). NOT_FOUND (a short token
 * builds on an event that is cut: take a new one), INVALID, FOREIGN, IO, DAMAGED, NOMEM. */
int gossip_has(struct gossip *gossip, const char *token);

#ifdef __cplusplus
}
#endif

#endif
