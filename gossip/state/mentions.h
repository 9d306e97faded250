/*
 * The authors that an author has named, in that order. Memory and store hold them as words. A word
 * is the number of an author, or part of a *set*: many authors that were named ascending by id, as
 * a first event does. docs/stores.md, "Packing".
 */
#ifndef GOSSIP_MENTIONS_H
#define GOSSIP_MENTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct author;
struct authors;

/* Lists of so many authors are packed. Tests choose less, and then also pack what does not shrink.
 */
enum { PACK_LEAST = 256 };

/* This word plus its number of pairs begins a set. Alone, it tells a store that it may drop the
 * author's words after it. */
#define MENTIONS_SET UINT32_C(0x80000000)

struct words {
    uint32_t *items;
    size_t count;
    size_t capacity;
};

struct mentions {
    struct words words;
    size_t read;         /* The words after these are the beginning of a set. */
    size_t packed_words; /* The last set ends after so many words, */
    size_t packed;       /* and so many mentions. */
    uint32_t *unpacked;  /* These mentions, while they are cached; else NULL. */
    uint32_t *bits;      /* All mentions, by number; NULL while the words are much smaller. */
    size_t block_count;
    uint64_t hint; /* What mentions_find() has last found for this author. */
};

/* The cache of unpacked mentions of all authors. */
struct mentions_cache {
    size_t count;
    uint32_t spare[]; /* Room for all authors, so that reading needs no memory. */
};

/* Leaves an author without mentions. */
void mentions_clear(struct author *author);

/* Appends the words for distinct authors. least is as PACK_LEAST; 0: no sets. NOMEM. */
int mentions_pack(const struct authors *authors, const struct words *numbers, size_t least,
                  struct words *words);
int words_add(struct words *words, uint32_t word);

/* Appends a word to an author's, and counts in stored.mentions. DAMAGED, NOMEM. */
int mentions_add(struct author *author, uint32_t word, size_t author_count);

/* The author that was named as number index + 1. */
uint32_t mentions_get(const struct authors *authors, const struct author *author, uint64_t index);

bool mentions_have(const struct author *author, uint32_t other);

/* The number under which author has named other; 0 if it has not. */
uint64_t mentions_find(const struct authors *authors, const struct author *author, uint32_t other);

#endif
