/* The single steps of a reader, for the streams of the server. */
#ifndef GOSSIP_LIBRARY_READER_STEPS_H
#define GOSSIP_LIBRARY_READER_STEPS_H

#include "gossip/base/bytes.h"
#include "gossip/format/token.h"
#include "gossip/gossip.h"
#include "gossip/reader.h"

/* What the body of an event says beyond struct gossip_event. */
struct event_notes {
    char key[GOSSIP_VALUE_KEY_MAX + 1]; /* Empty: it has none. */
    char id[2 * GOSSIP_ID_SIZE + 1];    /* As of gossip_reader_id(). */
    uint64_t ttl_ms;                    /* Of a put; or of the put that this delete has expired. */
    /* Set only by readers: this delete by expiry had no effect, since the value had been
     * renewed. */
    bool is_void;
};

/* Reads the notes of a stored event. Errors as of gossip_event_key(). */
int event_notes_read(struct gossip *gossip, struct gossip_dot dot, struct event_notes *ret_notes);

/* Whether an author has the events up to seq, or all of them that count. */
bool author_covers(const struct gossip_author *author, uint64_t seq);

/* Like gossip_has(). */
int token_is_covered(const struct gossip *gossip, const struct token *token);

/* As gossip_token(), but tries the short form above so many authors. */
int token_of_clock(struct gossip *gossip, size_t long_max, char **ret_token);

/* Where a reader's place does not fit the events that are stored here. */
enum misfit {
    MISFIT_AHEAD,   /* The reader has passed dot, which this node does not have yet. */
    MISFIT_LOST,    /* The same, but dot is of this node's own key. */
    MISFIT_OTHER,   /* The reader has passed another event with this dot. */
    MISFIT_UNKNOWN, /* It has passed events of dot.seq authors that this node does not know. */
    MISFIT_BASE,    /* Its cursor is short, and only the authors that it lists count. */
    MISFIT_PRUNED,  /* It has not passed the events up to dot, which are no longer held. */
    MISFIT_FORKED,  /* The dot is the copy of a write that the reader has missed: lost_writes.h. */
};

typedef void misfit_report(void *context, enum misfit misfit, struct gossip_dot dot);

/* Makes a reader that has passed nothing, and holds no pruning back. OBSERVER, NOMEM, and the
 * errors of check_readable(). */
int reader_create(struct gossip *gossip, struct gossip_reader **ret_reader);

/* Passes the events of a cursor, and takes the token over. Reports each entry that does not fit.
 * After MISFIT_LOST and MISFIT_OTHER it passes none of that author's events. */
int reader_resume(struct gossip_reader *reader, struct token *cursor, misfit_report *report,
                  void *context);

/* Finds the first event that the reader has not passed. Call it when it has passed the others. */
int reader_find_start(struct gossip_reader *reader);

/* PRUNED if events are gone that the reader has not passed. NOMEM. */
int reader_check(struct gossip_reader *reader);

/* Passes the next event, of any kind, and fills notes but for the id. Returns as
 * gossip_reader_next(), or READER_PASSED for one that was passed before or no longer counts. */
constexpr int READER_PASSED = 2;
int reader_step(struct gossip_reader *reader, struct gossip_event *ret_event);

enum skipped {
    SKIPPED_ALL,    /* The reader is at the end, or reader_step() must look at the next event. */
    SKIPPED_SOME,   /* This call has done enough. Let others work, and call again. */
    SKIPPED_TO_OWN, /* As SKIPPED_ALL, and the next event is known to count and to have the prefix.
                     */
};

/* Passes events whose keys lack the prefix, up to a delivery number, mostly without reading them.
 * The prefix must be the same in each call. Returns an enum skipped. IO, DAMAGED, NOMEM. */
int reader_skip(struct gossip_reader *reader, const char *prefix, uint64_t until);

/* Right after SKIPPED_TO_OWN: passes that event too. */
void reader_pass_own(struct gossip_reader *reader);

/* Writes all of the reader that the notes and the cursor of its next event depend on. Returns false
 * if it cannot. */
bool reader_write_basis(const struct gossip_reader *reader, struct writer *basis);

/* Whether the last step has returned PRUNED for a write that a fork has taken from the reader. Then
 * it has shown the copy all the same, and gossip_reader_accept_loss() passes that. */
bool reader_is_at_lost_write(const struct gossip_reader *reader);

/* Reports such writes among the next few events; with only_next, those before the next event for
 * applications. *ret_last is the delivery number of the last one, or 0. Call it after
 * reader_check(), and before the first step. IO, DAMAGED, NOMEM. */
int reader_find_lost_writes(struct gossip_reader *reader, bool only_next, misfit_report *report,
                            void *context, uint64_t *ret_last);

/* Fills notes.id for the event of the last step. */
void reader_identify(struct gossip_reader *reader);

/* The notes of that event; lent. */
const struct event_notes *host_reader_notes(const struct gossip_reader *reader);

/* Pass all events up to a delivery number; or those below the floor, with a report for each author
 * of which the reader has missed some. IO, DAMAGED, NOMEM. */
int host_reader_pass_until(struct gossip_reader *reader, uint64_t delivery);
int host_reader_pass_floor(struct gossip_reader *reader, misfit_report *report, void *context);

/* Returns the cursor, the caller's to free; NULL without memory. */
char *host_reader_cursor(const struct gossip_reader *reader);

/* The delivery number of the next event that the reader will look at. */
uint64_t host_reader_unread(const struct gossip_reader *reader);

/* The first delivery number that the program has yet to read, by a reader or gossip_event_pop();
 * UINT64_MAX: none. */
uint64_t host_first_unread(const struct gossip *gossip);

#endif
