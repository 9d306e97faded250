/*
 * Runs that are arriving. Parts are put together until a run is complete. A complete run may have
 * to wait for the run before it. Nothing in here is verified. Space is limited; what is dropped
 * will be asked for again. The parts of each peer are kept apart, so that no peer can spoil the run
 * of another.
 */
#ifndef GOSSIP_RUNS_H
#define GOSSIP_RUNS_H

#include "gossip/format/wire.h"

/* Pieces of one run. Honest parts carry more than 512 bytes, so even the longest run never comes in
 * this many. Tracking smaller parts would cost more than they bring. */
constexpr int RUN_PIECES_MAX = 4096;

struct run_piece {
    uint32_t start;
    uint32_t end;
};

struct run {
    struct run *next;
    uint8_t author[GOSSIP_ID_SIZE];
    uint64_t first;
    uint64_t last;
    uint32_t size;
    uint8_t *data; /* Grows as parts arrive. */
    size_t capacity;
    struct run_piece *pieces; /* What has arrived: ascending, with gaps between the pieces. */
    size_t piece_count;
    size_t piece_capacity;
    uint8_t previous[GOSSIP_HASH_SIZE]; /* Valid once the first piece begins at 0. */
    /* Without a seal, a cut or a witness must prove the run, perhaps with the help of link. */
    bool has_seal;
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    bool has_link;
    uint8_t link[WIRE_LINK_SIZE];
    bool has_introduction;
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint32_t source;     /* Number of the peer that brings it. */
    bool is_pulled;      /* Its last part came in answer to a pull, and not by a push. */
    bool is_asked;       /* We have indeed asked its source for it, or it is from an archive. */
    uint64_t touched_ms; /* When the last new part came. */
};

struct runs {
    struct run *first; /* The runs, newest touched_ms first. */
    size_t count;
    size_t bytes;
};

enum runs_outcome {
    RUNS_NEW,       /* The part brought something new. */
    RUNS_DUPLICATE, /* The part brought nothing new. */
    /* The peer gave another size before, or the run is in too many pieces. */
    RUNS_CONFLICT,
    RUNS_NO_MEMORY, /* Nothing has changed. */
};

/* Takes in a part that the peer source has sent. *ret_run is the run that the part belongs to. If
 * too much is held, the peer that holds the most loses its oldest runs; *ret_dropped counts them.
 * Among the large runs of several peers, one is spared, so that it can become whole. */
enum runs_outcome runs_take(struct runs *runs, const struct wire_run_part *part, uint32_t source,
                            uint64_t now_ms, struct run **ret_run, size_t *ret_dropped);

bool run_is_whole(const struct run *run);
size_t run_arrived(const struct run *run); /* How many of its bytes are here. */

/* Writes the gaps of a run, ascending and at most capacity of them. Returns how many there are. */
size_t run_gaps(const struct run *run, struct wire_gap *ret_gaps, size_t capacity);

/* The run of author from source that contains seq; of several, the one that begins first. If there
 * is none, the first run after seq, or NULL. */
struct run *runs_at(const struct runs *runs, const uint8_t author[GOSSIP_ID_SIZE], uint64_t seq,
                    uint32_t source);

/* A complete run of author, from any peer, that contains seq; NULL if there is none. */
struct run *runs_whole_at(const struct runs *runs, const uint8_t author[GOSSIP_ID_SIZE],
                          uint64_t seq);

/* Drops one run, or all runs of an author that end at or before seq. */
void runs_remove(struct runs *runs, struct run *run);
void runs_remove_until(struct runs *runs, const uint8_t author[GOSSIP_ID_SIZE], uint64_t seq);
void runs_clear(struct runs *runs);

/* Drops the runs of which no peer has sent a new part since before_ms. Returns how many. Peers
 * behind one full line get through in turns. If the copy of each were dropped while it waits for
 * its turn, none would ever become whole. */
size_t runs_expire(struct runs *runs, uint64_t before_ms);

#endif
