/*
 * Takes the floor of another node. Each author's floor becomes the greater of both. A value stays
 * if each side has it or does not cover it.
 *
 * The values gather on the spare side of the table, in many commits; if the node keeps some
 * already, only the changes do (kept.h). One last commit makes them count and moves the clock;
 * until then a crash or a failure changes nothing. The order of calls:
 *
 *     take_begin(), take_author() for each item, take_accept(),
 *     take_kept() for each item, take_end().
 *
 * Call these during a step. After take_accept(), after each page and after take_end(), the driver
 * saves the batch and calls take_work() while take_has_work().
 *
 * Errors: FORGED (the floor is not sound), NOT_FOUND (a certificate, a cut or a seal is not here
 * yet), EXISTS (this node holds other events under its dots), LIMIT, and those of floor_store.h.
 * After any of them, only take_destroy() is left.
 */
#ifndef GOSSIP_TAKE_H
#define GOSSIP_TAKE_H

#include "gossip/floors/floor_store.h"
#include "gossip/floors/taken_links.h"
#include "gossip/format/proven.h"

enum take_state {
    TAKE_AUTHORS,  /* It gathers the authors, in memory. */
    TAKE_SWEEPING, /* It empties the spare side. */
    TAKE_KEPT,     /* It gathers the other node's kept events. */
    TAKE_LINKING,  /* It saves the hash links that prove those events. */
    TAKE_MERGING,  /* It decides which of our own kept events stay. */
    TAKE_TURNING,  /* It waits until our own forked events are written again. */
    TAKE_DONE,     /* The store has the floor. The node must be made again. */
};

struct take {
    enum take_state state;
    struct arena arena;
    size_t arena_bytes;
    uint64_t plain_bytes;
    /* Lent by the caller, to keep the authors packed in memory; or NULL. */
    const struct roster *roster;
    struct writer opened;
    struct page_author *authors; /* Ascending by id. As roster_keep_author() leaves them. */
    size_t count;
    size_t capacity;
    struct gossip_vclock floors; /* The giver's floor of each author. */
    /* The same, only for our own authors whose chain the floor replaces. */
    struct gossip_vclock own;
    /* For each author in own, the seq of its last value in the floor. */
    struct gossip_vclock own_kept;
    bool has_other_branch; /* As take_has_other_branch(), once it is accepted. */
    bool has_dropped;      /* Some authors were left out, because nothing vouches for them. */
    struct floor_commit commit;
    size_t unsaved;           /* The bytes of the items that wait in commit. */
    struct taken_links links; /* The caller adds them, before the first kept event. */
    struct proven proven;     /* For events that bring their own links, as in an archive. */
    bool is_forced;           /* The caller sets it: as in struct floor_marks. */
    bool shares_commits;      /* Set by the caller: several small pages are saved in one commit. */
    struct place place;       /* The place of the last kept event that was looked at. */
    struct writer same; /* For a patch: kept_summand() of each event that both keep, in order. */
    size_t same_passed; /* How many bytes of same the merge has used. */
    uint64_t kept;      /* Events of the new floor so far. */
    uint64_t sum;       /* Their floor_marks.sum. */
    uint64_t skipped;   /* When done: events that were never delivered here. */
};

int take_begin(struct take **ret_take);
void take_destroy(struct gossip_node *node, struct take *take); /* NULL is allowed. */

/* Takes a PAGE_PROOF or a PAGE_AUTHOR. */
int take_author(struct gossip_node *node, struct take *take, const struct page_item *item);

/* Forgets the authors that were taken so far. */
void take_forget_authors(struct take *take);

/* Whether the floor covers events of this author that count and are not here. */
bool take_skips(const struct gossip_node *node, const struct page_author *author);

/* Whether the floor ends in an event of ours, and we hold another one under that dot: 1 or 0. */
int take_has_other_branch(struct gossip_node *node, const struct take *take);

/* For a damaged floor that may lack authors: drops each author whose context names a missing one.
 * NOMEM. */
int take_narrow(const struct gossip_node *node, struct take *take);

/* For the floor of a peer, before take_accept(): adds its new authors, on the budgets of their
 * keys. After LIMIT those that had room stay, so a later attempt gets further. */
int take_admit(struct gossip_node *node, struct take *take, uint32_t giver);

/* Adds the authors to the node. Returns 1 if the floor shows that this node has lost events of its
 * present epoch: the caller must note that as evidence. */
int take_accept(struct gossip_node *node, struct take *take);

/* Takes a PAGE_VALUE or a PAGE_COPY. Their places must ascend. Observers need none. */
int take_kept(struct gossip_node *node, struct take *take, const struct page_item *item);
void take_end(struct gossip_node *node, struct take *take);

/* Finds the newest delivery that the floor would remove; 0: none. */
int take_last_gone(struct gossip_node *node, const struct take *take, uint64_t *ret_delivery);

/* Whether the next take_work() saves the last commit. */
bool take_turns_next(const struct take *take);

bool take_has_work(const struct gossip_node *node, const struct take *take);
int take_work(struct gossip_node *node, struct take *take);

#endif
