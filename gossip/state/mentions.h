/*
 * An event refers to other authors by small numbers, which its author assigns in the order in which
 * it first "mentions" them. This module holds that list for each author, as 32-bit words. A word is
 * the local number of one author, or part of a "set": a bitmap of many authors that were mentioned
 * in the order of their ids, as in a first event. docs/stores.md, "Packing".
 *
 * A set is stored in successive records: 2^31 plus the number of pairs; pairs of the block before
 * which they end and their bits; and a checksum (times 31, plus each number). A mention of exactly
 * 2^31 lets the store drop that author's later mentions.
 */
#ifndef GOSSIP_MENTIONS_H
#define GOSSIP_MENTIONS_H

#include <stddef.h>
#include <stdint.h>

struct author;
struct authors;

/* Lists of at least this many authors are packed. Tests choose a smaller number, and then lists are
 * packed even if that saves nothing. */
constexpr int PACK_LEAST = 256;

/* The first word of a set is this value plus the set's number of pairs. The bare value marks the
 * end of the list: a store may drop the author's words after it. */
#define MENTIONS_SET UINT32_C(0x80000000)

struct words {
    uint32_t *items;
    size_t count;
    size_t capacity;
};

struct mentions {
    struct words words;
    /* How many words are decoded. Any further ones are a set that is not complete yet. */
    size_t read;
    size_t packed_words; /* The number of words up to the end of the last set. */
    size_t packed;       /* The number of mentions that those words stand for. */
    uint32_t *unpacked;  /* These mentions, while they are cached; else NULL. */
    /* A bitmap of all mentioned authors, for fast lookup; NULL if it would be much larger than the
     * words. */
    uint32_t *bits;
    size_t block_count;
    uint64_t hint; /* What mentions_find() has last found for this author. */
};

/* The cache of unpacked mentions of all authors. */
struct mentions_cache {
    size_t count;
    /* A buffer with room for all authors, so that unpacking cannot fail for lack of memory. */
    uint32_t spare[];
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
