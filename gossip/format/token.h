/*
 * Tokens: a set of events as one short word for shells and URLs, which other nodes of the cluster
 * can check. docs/reference/protocol.md, "Tokens", shows the bytes.
 */
#ifndef GOSSIP_TOKEN_H
#define GOSSIP_TOKEN_H

#include "gossip/gossip.h"

constexpr int TOKEN_ID_SIZE = 8;
constexpr int TOKEN_HEAD_SIZE = 4;
constexpr int TOKEN_HASH_SIZE = 16;

/* The first letter of a token. */
enum token_kind {
    TOKEN_CURSOR = 'c',  /* A clock: the last event of each author that counts as seen. */
    TOKEN_CONTEXT = 'v', /* The values and deletes of one key. An author can have several. */
};

/* An event. */
struct token_entry {
    uint8_t id[TOKEN_ID_SIZE];     /* The first bytes of the author's id. */
    uint8_t head[TOKEN_HEAD_SIZE]; /* The first bytes of the event's hash; zero: not known. */
    uint64_t seq;                  /* 1 or more. */
};

struct token {
    struct token_entry *entries; /* Sorted by id and seq. A cursor has each id once. */
    size_t count;

    /* A short cursor also covers the context of its base, for authors that it does not list: see
     * short_token.h. Code that looks only at entries takes too little as seen, never too much. */
    struct token_entry base; /* One of entries; seq 0: the token is not short. */
    /* A hash of the text of the long form, to verify its expansion. */
    uint8_t hash[TOKEN_HASH_SIZE];
    /* So many more entries follow the first count, sorted. They name authors in the base's context
     * of which the cursor covers nothing. */
    size_t unseen_count;
};

/* Why a text was refused. */
enum token_fault {
    TOKEN_SOUND,
    TOKEN_OTHER_KIND, /* It does not begin like a token of this kind. */
    TOKEN_NEWER,
    TOKEN_ALTERED,
    TOKEN_OTHER_CLUSTER,
    TOKEN_MALFORMED, /* Its checksum fits, but no node writes such entries. */
};

/* Returns a token, the caller's to free; NULL without memory. Sorts entries. A cursor leaves out
 * authors whose ids have the same first bytes. */
char *token_encode(enum token_kind kind, const uint8_t cluster[GOSSIP_KEY_SIZE],
                   struct token_entry *entries, size_t count);

/* The same without allocating. ret_text has token_room() bytes. */
size_t token_room(size_t count);
void token_encode_into(enum token_kind kind, const uint8_t cluster[GOSSIP_KEY_SIZE],
                       struct token_entry *entries, size_t count, char *ret_text);

/* Returns the text of a short cursor, the caller's to free; NULL without memory. Its entries are
 * sorted, and those with seq 0 stand among them. */
char *token_encode_short(const uint8_t cluster[GOSSIP_KEY_SIZE], const struct token *token);

/* Reads a token, also one with blanks or line ends around it. The caller clears *ret_token. INVALID
 * (damaged, or not a token), FOREIGN (another cluster or a newer version), NOMEM. *ret_fault,
 * unless NULL, is always written. */
int token_decode(enum token_kind kind, const uint8_t cluster[GOSSIP_KEY_SIZE], const char *text,
                 struct token *ret_token, enum token_fault *ret_fault);
void token_clear(struct token *token);

int token_copy(const struct token *token, struct token *ret_copy); /* NOMEM. */
bool token_equals(const struct token *a, const struct token *b);

/* Finds the entry of the author with this id in a cursor; NULL if there is none. */
const struct token_entry *token_find(const struct token *token, const uint8_t id[GOSSIP_ID_SIZE]);

/* Whether entry can mean an event with this hash. */
bool token_entry_fits(const struct token_entry *entry, const uint8_t hash[GOSSIP_HASH_SIZE]);

#endif
