/*
 * Writes own events again that a fork has cut off. For each own author that has forked, the node
 * collects the application events from the cut on, in every branch that it or a peer holds. It
 * writes them in its present epoch, each with the hash of the original.
 */
#ifndef GOSSIP_REISSUE_H
#define GOSSIP_REISSUE_H

#include "gossip/format/copy_list.h"
#include "gossip/format/event.h"
#include "gossip/gossip.h"
#include "gossip/state/authors.h"
#include "gossip/state/runs.h"

#include <stddef.h>

enum {
    REISSUES_MAX = 4096,         /* Events that wait to be written again. */
    REISSUE_BYTES_MAX = 8 << 20, /* Their bytes. */
    REISSUE_FETCHES_MAX = 16,    /* Branches that are fetched at the same time. */
};

struct keyed_original;
struct lineage;

/* An event to be written again. */
struct original {
    uint64_t hlc;
    uint8_t hash[GOSSIP_HASH_SIZE]; /* Of the original, even if this is a copy. */
    uint8_t key[GOSSIP_KEY_SIZE];   /* The key that wrote the original. */
    size_t size;
    size_t once_size; /* 0: it has no once key. */
    uint8_t *payload; /* Followed by the once key. */
    uint64_t ttl_ms;
    bool is_delete;
    bool has_lost_key;            /* It is such a copy itself. */
    struct keyed_original *keyed; /* NULL unless it is a put or a delete. */
    size_t bytes;                 /* Of payload and keyed. */
};

/* The fetch of an own author's branch from a peer. It is kept when it is done, so that the branch
 * is not fetched twice. */
struct branch_fetch {
    uint32_t author;
    uint32_t peer;
    uint64_t cut;   /* The author's cut when the fetch began. */
    uint64_t known; /* The cut that the peer knows of; 0: none. */
    enum {
        BRANCH_DONE,
        BRANCH_ASKING,  /* How much the peer has. */
        BRANCH_PULLING, /* have is known. */
    } stage;
    bool is_settled; /* The peer knew that cut when the fetch began: its branch is complete. */
    uint64_t have;
    uint64_t request;        /* Of the questions that others pass on; 0: there were none. */
    struct chain chain;      /* The branch is verified up to here. */
    struct lineage *lineage; /* NULL when the fetch is done. */
    uint32_t window;         /* Bytes to ask for at once. */
    uint32_t asked;          /* Bytes of the last request; 0: unknown. */
    uint32_t arrived;        /* Bytes that arrived since that request. */
    unsigned attempts;       /* Requests in a row that brought nothing. */
    unsigned failures; /* Fetches through others without an end. The next one waits until due_ms. */
    uint64_t due_ms;
};

/* A branch of an own forked author, as far as the node has read it. */
struct known_branch {
    uint32_t author;
    uint8_t first_hash[GOSSIP_HASH_SIZE];
    uint64_t first_hlc;
    uint64_t last; /* Its greatest seq. */
    bool is_listed;
};

static inline bool known_branch_is_same(const struct known_branch *a, const struct known_branch *b)
{
    return a->author == b->author && memcmp(a->first_hash, b->first_hash, GOSSIP_HASH_SIZE) == 0;
}

/* The own copies since the last list. */
struct unlisted {
    uint32_t author;
    struct listed_copy copies[LISTED_COPIES_MAX];
    size_t count;
    uint64_t weight;
};

/* The counts and sums fit their lists, and the lists are in the order that they say. */
struct reissue {
    bool is_cut;         /* An own author has a cut, or has diverged. */
    uint64_t cut_ms;     /* When this process last learnt that. */
    uint64_t written_ms; /* When it last wrote a copy. */
    bool is_due;         /* The stored branches must be searched. */
    bool has_issued;     /* The next two are complete. */
    struct issued issued;
    struct unlisted unlisted;
    struct original *waiting; /* Ascending by (hlc, hash). */
    size_t waiting_count;
    size_t waiting_capacity;
    size_t waiting_bytes;
    bool has_forgotten_put; /* One of them is a put that this store had lost. */
    uint64_t pages_ms;      /* Until then copies wait for more pages of a pruned branch; else 0. */
    bool has_diverged;      /* Some author has: a floor waits for its copies. */
    bool is_full;      /* There was no room for all events: search again when these are written. */
    bool seeks;        /* A peer may have a branch that we have not asked for. */
    uint64_t seek_ms;  /* When to ask peers again that did not answer; 0: there are none. */
    uint64_t learn_ms; /* When to stop waiting for living peers' lists; 0: not begun. */
    struct branch_fetch *fetches;
    size_t fetch_count;
    size_t fetch_capacity;
    size_t fetching; /* Fetches that are not done. */
    struct known_branch *branches;
    size_t branch_count;
    size_t branch_capacity;
};

struct digest_path;
struct gossip_node;
struct sample;

void reissue_clear(struct reissue *reissue);

/* reissue_met(): a peer can be asked again. reissue_shown(): a peer shows events of an own author
 * from the cut on, up to have. */
void reissue_met(struct gossip_node *node);
void reissue_shown(struct gossip_node *node, uint32_t peer, uint32_t author, uint64_t have);

/* A peer knows of the cut of this author, or of all known authors below path. If it has learnt of
 * the cut since we asked for its branch, we ask again: the branch may have grown in between. */
void reissue_knows(struct gossip_node *node, uint32_t peer, uint32_t author);
void reissue_knows_all(struct gossip_node *node, uint32_t peer, const struct digest_path *path);

/* Whether we have asked this peer through others, with this number. */
bool reissue_has_asked(struct gossip_node *node, uint32_t author, uint32_t peer, uint64_t request);

/* Whether we want runs of this own author from this peer, although they are behind the cut. */
bool reissue_wants(const struct gossip_node *node, uint32_t author, uint32_t peer, uint64_t first);

/* Takes in a run that reissue_wants() accepts. The caller frees the run. */
int reissue_take_run(struct gossip_node *node, uint32_t author, const struct run *run,
                     enum gossip_verdict *ret_verdict);

/* A piece has arrived of an unfinished run that reissue_wants() accepts. */
void reissue_arrived(struct gossip_node *node, uint32_t author, uint32_t peer, size_t size);

/* Takes in a peer's answer about an own author. Returns false if it does not answer our
 * question. */
bool reissue_receive(struct gossip_node *node, uint32_t peer, uint32_t author, uint64_t have);

/* Whether all events of the branches that were fetched have their copies. */
bool reissue_rests(const struct reissue *reissue);

int reissue_time(struct gossip_node *node);
uint64_t reissue_deadline(const struct gossip_node *node);
void reissue_check(const struct gossip_node *node, const struct sample *sample);

#endif
