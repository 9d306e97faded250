/*
 * The path to a peer may silently drop large datagrams. To find that out, we watch the acks for
 * "trials": boxes that are larger than any that has arrived. If these are all lost, we send large
 * messages in pieces for a while, as in RFC 8899. No piece is larger than a hello, which the path
 * has carried.
 */
#ifndef GOSSIP_PATH_H
#define GOSSIP_PATH_H

#include "gossip/format/ack.h"
#include "gossip/gossip.h"

constexpr int PATH_TRIALS = 3;
/* What a box adds to a message. */
constexpr int BOX_OVERHEAD = GOSSIP_DATAGRAM_MAX - GOSSIP_PLAIN_MAX + 1;
constexpr int PIECE_HEADER_SIZE = 4;
constexpr int PIECES_MAX = 3;

struct pieces;

/* All zero: nothing is known. */
struct path {
    size_t proven;     /* The largest datagram that has arrived. */
    bool is_narrow;    /* Datagrams larger than that get lost. */
    uint64_t until_ms; /* When to forget proven and is_narrow, since the path may change. */
    struct {
        uint64_t counter;
        size_t size;
        uint64_t sent_ms;
    } trials[PATH_TRIALS]; /* Larger boxes that no ack has told of yet. */
    unsigned trial_count;
    unsigned lost; /* How many trials in a row were lost. */

    struct pieces *pieces; /* Messages of the peer that are arriving; NULL before the first. */
};

/* Forgets what is known of sizes. path_doubt() does so unless the path is known to be narrow. */
void path_forget(struct path *path);
void path_doubt(struct path *path);

/* Into how many pieces a message of this size, without its kind, must be cut; 1: it goes whole. */
unsigned path_count_pieces(struct path *path, size_t size, uint64_t now_ms);

void path_note_sent(struct path *path, uint64_t counter, size_t size, uint64_t now_ms);

/* Learns from an ack which trials have arrived. A missing one counts as lost only if it is older
 * than late_ms, since it may just be reordered. */
void path_note_ack(struct path *path, const struct ack *ack, uint64_t late_ms, uint64_t now_ms);

/* Writes one piece of plain, which is a kind and its message. Returns its size. */
size_t piece_write(const uint8_t *plain, size_t size, unsigned index, unsigned count,
                   uint8_t *ret_piece);

/* Takes the piece that came in the box with *counter. If it completes a message, fills ret_plain
 * and *ret_size, and sets *counter to that of the first piece. Else *ret_size is 0. NO_ROOM: there
 * is no memory. */
enum gossip_verdict path_take_piece(struct path *path, struct reader piece, uint64_t *counter,
                                    uint8_t ret_plain[GOSSIP_PLAIN_MAX], size_t *ret_size);

/* Drops the messages that are arriving. */
void path_drop_pieces(struct path *path);

#endif
