/*
 * Signed records that arrive in more than one datagram: evictions, proofs and halves of proofs.
 * Nothing in here is verified. Space is limited; what is dropped will be asked for again.
 */
#ifndef GOSSIP_ASSEMBLY_H
#define GOSSIP_ASSEMBLY_H

#include "gossip/format/wire.h"

constexpr int ASSEMBLIES_MAX = 16;
constexpr int ASSEMBLIES_OF_PEER = 4; /* So that no peer takes the room of all others. */

struct assembly {
    uint8_t id[GOSSIP_ID_SIZE];
    uint32_t source; /* Number of the peer that sends it. */
    uint32_t size;
    uint32_t received;                   /* Bytes. */
    uint8_t seen[GOSSIP_RECORD_MAX / 8]; /* A bit for each byte that has arrived. */
    uint8_t bytes[GOSSIP_RECORD_MAX];
};

struct assemblies {
    struct assembly *items[ASSEMBLIES_MAX]; /* Ascending by the time of the last part. */
    size_t count;
};

enum assembly_outcome {
    ASSEMBLY_WHOLE,     /* *ret_bytes is the record, lent until the next call. */
    ASSEMBLY_PART,      /* Parts are still missing. */
    ASSEMBLY_DUPLICATE, /* The part brought nothing new. */
    ASSEMBLY_CONFLICT,  /* The peer gave another size before. The assembly is dropped. */
    ASSEMBLY_NO_MEMORY,
};

/* Takes in a part that the peer source has sent. */
enum assembly_outcome assemblies_take(struct assemblies *assemblies,
                                      const struct wire_record_part *part, uint32_t source,
                                      struct wire_bytes *ret_bytes);

void assemblies_clear(struct assemblies *assemblies);

#endif
