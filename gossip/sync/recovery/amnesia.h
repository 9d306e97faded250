/*
 * Rollback detection: how a node finds out that its store was set back to an older state, and what
 * it does before it writes again. A node that misses this gives numbers of old events to new ones.
 * In Riak's issue 679, nodes took such new writes for old ones for four years.
 */
#ifndef GOSSIP_AMNESIA_H
#define GOSSIP_AMNESIA_H

#include "gossip/format/wire.h"
#include "gossip/gossip.h"
#include "gossip/sync/recovery/reboot.h"

constexpr int AMNESIA_ASKED_MAX = 3;
/* Boots that a node may have forgotten: one a second for twelve days. A new epoch adds this to
 * the count of boots, so that a forgotten boot that a peer reports later is no new evidence. */
constexpr int AMNESIA_BOOTS_FORGOTTEN = 1 << 20;

/* State of a node that has just started. Its store may have been set back. So it asks its peers
 * what they hold of its own events before it writes new ones. */
enum start_state {
    START_ASKING,   /* No peer has answered yet. */
    START_ANSWERED, /* A peer has answered, or the store is new. Other peers may know more. */
    START_HEARD,    /* The node has heard enough from its peers. It may wait a little longer, since
                       another process with its key may still show up. */
    START_ALONE,    /* No peer has answered in time, or there was no peer to ask. The node writes
                       events, and still asks the first peers that it meets. */
    START_OVER,     /* The check is over. The node writes events. */
};

/* amnesia.c. With evidence, lasting.start.was_set_back is set. No peer stands twice in asked. */
struct amnesia {
    /* As saved in the store. */
    bool has_place; /* Saved as "place". The first version saved it as "fingerprint". */
    bool has_fingerprint;
    uint8_t fingerprint[GOSSIP_HASH_SIZE];
    bool is_backup;
    bool is_rebuilt;     /* By a restore or a recovery, at some time. */
    uint64_t alone_seq;  /* An own event, written alone or while catching up after a restore. */
    bool yielded_before; /* An earlier start has stopped for a double, which may still run. */
    unsigned evidence; /* Bits of enum gossip_evidence. Not 0: a new epoch opens before the next own
                          event. */

    enum start_state start;
    uint64_t heard_ms; /* When start became START_HEARD. */
    bool is_minted;    /* The epoch was made in this boot, so no earlier boot has written in it. */
    bool is_yielding;  /* This process stops for a double. */
    bool began_with_evidence; /* And no new epoch has opened since. */
    bool may_be_copy;         /* Of the store: the node waits longer for signs of a double. */
    bool must_save;           /* The fingerprint or the evidence has changed. */
    uint64_t known_boot;      /* The greatest boot count of this node that it or a peer knows. */
    uint64_t end_ms;          /* When the wait for answers ends. */
    struct {
        uint32_t peer;
        bool has_answered;
        uint64_t have; /* The last event of this node that the peer holds. */
        unsigned attempts;
        /* Counter of the peer's newest box when we asked. The answer comes in a later one. */
        uint64_t counter;
        uint64_t due_ms;
    } asked[AMNESIA_ASKED_MAX];
    size_t asked_count;
    struct reboot reboot;
};

/* Whether the check at the start allows own events. */
static inline bool start_is_over(const struct amnesia *amnesia)
{
    return amnesia->start >= START_ALONE;
}

struct gossip_node;
struct sample;
struct gossip_node_config;

/* Takes a meta record, if it is one of ours. DAMAGED. */
int amnesia_load(struct gossip_node *node, const struct gossip_meta_record *meta);

/* At the start: looks for evidence in the store and in the side file, and begins to wait if peers
 * must be asked. IO, NOMEM. */
int amnesia_start(struct gossip_node *node, const struct gossip_node_config *config, bool is_new);

/* Whether the batch has the first event of this process, and no member could rule out a restore. */
bool amnesia_writes_alone(const struct gossip_node *node);

/* Returns whether the hashes answer our question about our own author. If so, handles them. */
bool amnesia_receive(struct gossip_node *node, uint32_t peer, const struct wire_hashes *hashes,
                     enum gossip_verdict *ret_verdict, int *ret_error);

/* A peer shows a signed hello of ours with a boot count. A greater count than we know of is
 * evidence. */
enum gossip_verdict amnesia_receive_boot(struct gossip_node *node, uint32_t peer,
                                         struct wire_bytes boot, int *ret_error);

/* The disk has room again, so that answers of peers can be saved: the wait begins anew. */
void amnesia_freed(struct gossip_node *node);

int amnesia_time(struct gossip_node *node);
uint64_t amnesia_deadline(const struct gossip_node *node);
void amnesia_check(const struct gossip_node *node, const struct sample *sample);

#endif
