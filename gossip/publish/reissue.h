/*
 * The repair of a fork: the node writes its own events again that the fork has cut off.
 *
 * THE PROBLEM
 *
 * A node whose store was set back unnoticed gives new events the numbers of events that it has
 * forgotten. Its chain then has two branches, and members disagree about what a dot means. No
 * member can choose a branch for all, so all drop both. The events of both were written in good
 * faith, however, and only their owner can sign them again.
 *
 * THE STATES
 *
 *   Differing   Two peers see different hashes for one dot. They search for the first such dot,
 *               and join two seals of the author into a proof (sync/fetch/forks.c).
 *   Cut         The proof spreads. At each member, the author's events from that dot on no longer
 *               count, but stay stored (members/cuts.c).
 *   Fetching    The owner collects these "originals" from its own store (stored_branches.c), from
 *               peers (branch_fetch.c), and from what peers have kept of a pruned branch
 *               (sync/fetch/pruned_branch.c). fetching is above 0, or pages_ms is in the future.
 *   Learning    The lost store may have mended the fork already. So the owner waits until its peers
 *               have shown which of its events they hold: has_learnt().
 *   Writing     In a new epoch, the owner writes a "copy" of each original, and then a list of the
 *               copies, which outlives pruning (history/issued.c).
 *   Resting     reissue_rests(). A peer with another branch starts the fetching again.
 *
 * If a peer has pruned the events that would prove the fork, there is no cut. The owner then takes
 * that peer's floor, and first writes copies of its own branch (floors/diverged.h).
 *
 * THE RULES
 *
 *   1. Only the owner writes copies. It fetches only branches of its own authors that are cut.
 *   2. Open fetches end first, and then originals are copied in the order of their stamps.
 *   3. A copy names the hash of its original. An original waits only once, and gets no second copy
 *      if the owner knows of a first.
 *   4. A copy of a put must not replace a value that its original had not seen (lineage.h).
 *   5. Memory is bounded. Originals that find no room are collected again afterwards.
 *
 * reissue_check() asserts what rules 1, 2, 3 and 5 mean for the state. Rule 4 concerns values at
 * all nodes, so the simulator's checker holds it.
 */
#ifndef GOSSIP_REISSUE_H
#define GOSSIP_REISSUE_H

#include "gossip/format/copy_list.h"
#include "gossip/format/event.h"
#include "gossip/gossip.h"
#include "gossip/state/authors.h"
#include "gossip/state/runs.h"

#include <stddef.h>

constexpr int REISSUES_MAX = 4096;         /* Events that wait to be written again. */
constexpr int REISSUE_BYTES_MAX = 8 << 20; /* Their bytes. */
constexpr int REISSUE_FETCHES_MAX = 16;    /* Branches that are fetched at the same time. */

struct branch_search;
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
    bool is_unsealed;        /* The peer has sent a run that no valid seal ends. */
    /* Fetches that ended so, or went through others without an end. The next waits until due_ms. */
    unsigned failures;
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

/* How far issued_find_own() has read. */
struct copy_search {
    bool is_open;
    uint64_t version;
    uint64_t left;          /* Of the present slice. */
    struct gossip_dot kept; /* The last kept event. */
    struct gossip_vclock read;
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
    uint64_t looks; /* How often a cut has outdated the searches. */
    struct copy_search copy_search;
    struct branch_search *branch_search; /* stored_branches.c; NULL: there is none. */
    /* While a search needs more slices: until when pruning waits for the next one. Else 0. */
    uint64_t search_ms;
    bool owes_fetches; /* Peers' branches found no room. They are fetched after the stored one. */
    struct original *waiting; /* Ascending by (hlc, hash). */
    size_t waiting_count;
    size_t waiting_capacity;
    size_t waiting_bytes;
    bool has_waiting_copy;  /* One of them may be a copy, which has a later stamp than its original.
                             */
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

/* How many events get their copies only when a member answers, or when none remains. */
size_t reissue_count_awaiting_member(const struct gossip_node *node);

int reissue_time(struct gossip_node *node);
uint64_t reissue_deadline(const struct gossip_node *node);
void reissue_check(const struct gossip_node *node, const struct sample *sample);

#endif
