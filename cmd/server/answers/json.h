/*
 * Answers for programs, as described in docs/reference/cli.md. Each answer is one object.
 *
 * Functions with ret_text add to it; it is marked as failed when memory runs out.
 */
#ifndef CMD_JSON_H
#define CMD_JSON_H

#include "cmd/server/node/health/members.h"
#include "gossip/retention.h"
#include "gossip/values.h"
#include "transport/faults/faults.h"

struct event_notes;

/* key is NULL if the event has none. */
void json_event(const struct names *names, const struct gossip_event *event,
                const struct event_notes *notes, struct text *ret_text);
/* An event with its delivery number and the cursor after it. */
void json_watched(const struct names *names, const struct gossip_event *event,
                  const struct event_notes *notes, const char *cursor, struct shown_sender sender,
                  struct text *ret_text);

/* Adds the cursor of a line of json_watched() to ret_text. Returns false if there is none. */
bool json_read_cursor(const char *data, size_t size, struct text *ret_text);

/* The values of one key, and its context. base may be NULL. *ret_count: how many values it has.
 * Errors as gossip_values_next(); the text is then of no use. */
int json_values(const struct names *names, const char *key, struct gossip_values *values,
                bool only_newest, const struct gossip_event *base, bool is_base_pruned,
                size_t *ret_count, struct text *ret_text);
/* As json_open(), with the members that each of those values has. */
void json_open_value(struct text *text, const char *field, const struct names *names,
                     const struct gossip_value *value);
/* Adds the member data; or data_base64, if the bytes are no UTF-8. */
void json_put_data(struct text *text, const uint8_t *data, size_t size);

/* Adds the members that follow its key to an open object. */
int json_put_values(struct text *text, const struct names *names, struct gossip_values *values);

struct json_value {
    char *dot;
    char *time;
    uint8_t *data;
    size_t size;
    uint64_t ttl_ms; /* 0: none. */
};

struct json_values {
    struct json_value *items; /* The newest first. */
    size_t count;
    struct json_value base; /* All zero: none. */
    bool is_base_pruned;
    char *context;
    char *key;
    bool has_delete; /* Beside its values. */
    bool is_total;   /* Of a counter; only a listing says so. */
};

/* Returns the string with this name from an object, the caller's to free; or NULL. */
char *json_read_string(const char *data, size_t size, const char *name);

/* Reads an answer of json_values(). Returns false if it is not valid, or without memory. Clear
 * ret_values in either case. */
bool json_read_values(const char *data, size_t size, struct json_values *ret_values);
void json_values_clear(struct json_values *values);

/* A line of GET /v1/undo. */
struct json_step {
    char *action;
    char *why;     /* NULL for a put or a delete. */
    char *same_as; /* Another write that has done the same as the range; or NULL. */
    bool is_absent;
    struct json_values now;
    struct json_values old; /* With the key and its context. */
};

/* Returns false if the line is not valid, or without memory. Clear ret_step in either case. */
bool json_read_step(const char *data, size_t size, struct json_step *ret_step);
void json_step_clear(struct json_step *step);

/* Reads a line of a key's history, as one value whose data is NULL for a delete. Returns false if
 * it is not valid, or without memory. Clear ret_values in either case. */
bool json_read_version(const char *data, size_t size, struct json_values *ret_values);

/* Adds values that were read as a list, with their events and data. */
void json_put_read_values(struct text *text, const char *field, const struct json_values *values);

#define JSON_NO_ROW                                                                                \
    "this is no whole line of `gossip view --json`, and no key with a value; write one such as "   \
    "{\"key\":\"k\",\"value\":\"v\"}"

/* Reads a line of a view, of any origin; it needs only key, and data in values. The lines reset and
 * current have no key, and set *is_open. Returns what is wrong, or NULL. Clear ret_values. */
const char *json_read_loaded(const char *line, bool *is_open, struct json_values *ret_values);

/* Called for each entry of a clock. */
typedef void json_clock_entry(void *context, const char *author, uint64_t count);

/* An event read from a line of json_watched(). */
struct json_event {
    char author[GOSSIP_VCLOCK_NAME_MAX];
    uint64_t seq;
    uint8_t hash[GOSSIP_HASH_SIZE];
    uint8_t supersedes[GOSSIP_HASH_SIZE];
    bool has_supersedes;
    char id[2 * GOSSIP_ID_SIZE + 1];
    bool is_payload; /* Published by the application. */
    bool is_context; /* Written by the node only to carry its clock. */
    bool is_leave;
    uint8_t *data; /* NULL: no payload. */
    size_t size;
    char *cursor;
    char from[GOSSIP_ADDRESS_TEXT_MAX]; /* Empty: not known. */
    char via[16];                       /* The same. */
    char key[GOSSIP_VALUE_KEY_MAX + 1]; /* Empty: none. */
};

/* Reads a line of json_watched() and passes the event's clock to visit. Returns false if the line
 * is not valid. Clear ret_event in either case. */
bool json_read_event(const char *data, size_t size, json_clock_entry *visit, void *context,
                     struct json_event *ret_event);
void json_event_clear(struct json_event *event);

/* An event read from a line of json_event(). It has no cursor. */
struct json_logged {
    struct json_event event;
    uint64_t time_ms;
    char kind[32];                      /* "event", "put", "delete", or as in the line. */
    char key[GOSSIP_VALUE_KEY_MAX + 1]; /* Empty: none. */
};

/* As json_read_event(). Clear ret_logged->event in either case. */
bool json_read_logged(const char *data, size_t size, json_clock_entry *visit, void *context,
                      struct json_logged *ret_logged);

/* Read an answer: json_read_clock() the clock of json_clock(), json_read_traffic() the datagrams
 * and bytes sent of json_status(). */
bool json_read_clock(const char *data, size_t size, json_clock_entry *visit, void *context);
bool json_read_traffic(const char *data, size_t size, uint64_t *ret_datagrams, uint64_t *ret_bytes);

struct json_renewals {
    uint8_t cluster[GOSSIP_KEY_SIZE];
    uint64_t newest;
    uint64_t held; /* Up to here none is missing. */
};

/* Reads them from json_status(). Returns false if it has none. */
bool json_read_renewals(const char *data, size_t size, struct json_renewals *ret_renewals);

/* The size of the files in json_status(); UINT64_MAX if it has none. */
uint64_t json_read_files(const char *data, size_t size);

/* The floor of json_status(); the number and the reason of json_pruned(); the state of the member
 * with this key (in hex) in lines of json_member() or json_peer(), empty if it is not there. Words
 * are cut to capacity. */
bool json_read_floor(const char *data, size_t size, json_clock_entry *visit, void *context,
                     bool *ret_is_taken);
bool json_read_pruned(const char *data, size_t size, uint64_t *ret_events, char *ret_why,
                      size_t capacity);
void json_read_member(const char *data, size_t size, const char *key, char *ret_state,
                      size_t capacity, uint64_t *ret_heard_ms);

/* Puts a clock into an open object. */
void json_put_clock(struct text *text, const char *field, const struct names *names,
                    const struct gossip_vclock *clock);

/* token may be NULL. */
void json_clock(const struct subject *subject, const char *token, struct text *ret_text);
void json_relation(const struct subject *subject, const struct shown_relation *relation,
                   struct text *ret_text);
void json_member(const struct subject *subject, const struct gossip_member *member,
                 struct text *ret_text);
/* An event, and how many other members have it. */
void json_received(const struct names *names, struct gossip_dot dot, uint64_t count,
                   uint64_t indirect, struct text *ret_text);
/* What a request to prune has removed, and why the rest stays. */
void json_pruned(const struct subject *subject, const struct shown_pruning *pruning,
                 struct text *ret_text);
void json_status(const struct subject *subject, struct text *ret_text);
/* The result of an eviction. repeated: the member was evicted before. */
void json_evicted(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE], bool repeated,
                  struct text *ret_text);
void json_removed(const struct subject *subject, const uint8_t *keys, size_t count, bool repeated,
                  struct text *ret_text);

/* As in json_writer.h: the state of a start; the names of the peers that members_next() finds. */
void json_put_start(struct text *text, const char *field, const struct gossip_start *start);
void json_put_members(struct text *text, const char *field, const struct subject *subject,
                      members_test *test, const uint8_t *except);

/* {"FIELD":"n2","key":"..."} */
void json_named(const char *field, const char *name, const uint8_t key[GOSSIP_KEY_SIZE],
                struct text *ret_text);
/* subject is NULL if the proof comes from a file and there is no node. */
void json_proof(const struct subject *subject, const struct shown_proof *proof,
                struct text *ret_text);

/* An event that a request has written. */
struct json_written {
    struct gossip_dot dot;
    bool repeated;        /* An earlier request with the same key has written it. */
    bool has_waited;      /* For other members; */
    uint64_t received_by; /* so many have it. */
    const char *error;    /* If they are too few; else NULL. */
    const char *hint;
    size_t line; /* With an error, in a request with many; else 0. */
};

void json_written(const struct names *names, const struct json_written *written,
                  struct text *ret_text);
/* An archive that was checked, or imported if imported is not NULL. */
void json_archive(const struct gossip_archive *archive, const struct gossip_imported *imported,
                  const struct gossip_archive_floor *floor, struct text *ret_text);

/* The result of `gossip recover`. kept: the ending of the old files' names, or NULL. archive: the
 * file with events that wait for others, or NULL. */
void json_recovered(const char *directory, const struct gossip_recovered *recovered,
                    const struct gossip_floor_recovery *floor, uint64_t unreadable,
                    const char *kept, bool cloned, const char *archive, struct text *ret_text);

/* The state of a backup. */
void json_backup(const char *path, bool done, struct text *ret_text);

/* Whether the backup to path has ended, by a node's answer. *ret_is_other: the answer is about a
 * later one, and does not tell whether this one was made. */
bool json_backup_has_ended(const char *data, size_t size, const char *path, bool *ret_is_other);

/* The number of faults that are set, and what they have done so far. */
void json_faults(size_t count, const struct faults_stats *stats, struct text *ret_text);

/* Objects with one member: a number, a string, or true. */
void json_count(const char *field, uint64_t count, struct text *ret_text);
void json_word(const char *field, const char *word, struct text *ret_text);
void json_yes(const char *field, struct text *ret_text);

/* The result of `gossip init`. cluster_key is NULL if the cluster existed before. */
void json_made(const struct gossip_identity *identity, const char *directory,
               const char *cluster_key, struct text *ret_text);

/* The summary of `gossip verify`. */
void json_verified(uint64_t events, uint64_t faults, uint64_t forks, struct text *ret_text);
void json_compacted(uint64_t before, uint64_t after, struct text *ret_text);

/* hint may be NULL. line counts in a request with many; else it is 0. */
void json_error(const char *error, const char *hint, size_t line, struct text *ret_text);
/* The public part of an identity. */
void json_identity(const struct gossip_identity *identity, struct text *ret_text);

/* Reads an error of json_error() as "error; hint" in printable ASCII. Returns false if
 * data[size] is not one. */
bool json_read_error(const char *data, size_t size, struct text *ret_text);

#endif
