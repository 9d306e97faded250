/*
 * What a reader consists of. Views and the watches of the API build on it.
 */
#ifndef GOSSIP_READING_H
#define GOSSIP_READING_H

#include "gossip/library/service.h"
#include "gossip/reader.h"

/* What the body of an event says beyond struct gossip_event. */
struct event_notes {
    char key[GOSSIP_VALUE_KEY_MAX + 1]; /* Empty: it has none. */
    char id[2 * GOSSIP_ID_SIZE + 1];    /* As of gossip_reader_id(). */
    uint64_t ttl_ms;                    /* Of a put; or of the put that this delete has expired. */
};

struct gossip_reader {
    struct gossip *gossip;      /* NULL after gossip_destroy(). */
    struct gossip_reader *next; /* In gossip.readers. */
    struct progress progress;
    struct token claimed; /* The cursor that it was opened with. */
    uint64_t after;       /* The delivery number of the last event that it has looked at. */
    uint64_t shown;       /* Of the last one that it has shown: a saved cursor may end there. */
    uint64_t floor;       /* It has lost nothing as of this version of the floor. */
    uint64_t keep_from;   /* Pruning keeps the events from this delivery number on, */
    uint64_t keep_ms;     /* until this time. */
    uint64_t runs;        /* gossip.runs when keep_from was set. */
    struct event_copy copy;
    struct gossip_vclock clock;
    struct event_notes notes;
    char *cursor; /* Room for one of so many authors. */
    size_t cursor_authors;
};

/* Makes a reader that has passed nothing, and holds no pruning back. OBSERVER, NOMEM, and the
 * errors of check_readable(). */
int reader_create(struct gossip *gossip, struct gossip_reader **ret_reader);

/* Passes the events of a cursor, and takes the token over. Reports as progress_resume(). */
int reader_resume(struct gossip_reader *reader, struct token *cursor, progress_report *report,
                  void *context);

/* Finds the first event that the reader has not passed. Call it after progress is set. */
int reader_find_start(struct gossip_reader *reader);

/* PRUNED if events are gone that the reader has not passed. NOMEM. */
int reader_check(struct gossip_reader *reader);

/* Passes the next event, of any kind, and fills notes but for the id. Returns as
 * gossip_reader_next(), or READER_PASSED for one that was passed before or no longer counts. */
enum { READER_PASSED = 2 };
int reader_step(struct gossip_reader *reader, struct gossip_event *ret_event);

/* Fills notes.id for the event of the last step. */
void reader_identify(struct gossip_reader *reader);

/* The first delivery number that a reader or view needs; UINT64_MAX: none. */
uint64_t readers_first_needed(const struct gossip *gossip);

/* Reads the notes of a stored event. Errors as of gossip_event_key(). */
int event_notes_read(struct gossip *gossip, struct gossip_dot dot, struct event_notes *ret_notes);

/* Whether an author has the events up to seq, or all of them that count. */
bool author_covers(const struct gossip_author *author, uint64_t seq);

/* Like gossip_has(). */
bool token_is_covered(const struct gossip *gossip, const struct token *token);

/* Changes when values change without an event: by a cut, a floor, or values that a peer brings. */
uint64_t values_revision(const struct gossip *gossip);

/* With these two, gossip_values_next() of a prefix shows only one key. The first moves to the next
 * key, and returns 1 or 0. The second moves to the key of an event, and returns whether no later
 * event of the values has written it. Errors as of gossip_values_next(). */
int values_go_on(struct gossip_values *values);
int values_go_to(struct gossip_values *values, const char *key, uint64_t delivery);

/* The key that they have moved to. Its values are then shown from the first again. */
const char *values_rewind(struct gossip_values *values);

/* Whether a delete of that key stands. */
bool values_have_delete(const struct gossip_values *values);

#endif
