#include "gossip/state/path.h"

#include <stdlib.h>

/* After this many lost trials in a row the path counts as narrow. Even at 50 % loss that
 * happens by chance only once in 500 times. */
constexpr int LOST_TO_NARROW = 3 * PATH_TRIALS;
constexpr int KNOWN_MS = 600000; /* How long we trust what we know of a path (RFC 8899, 5.1.1). */
constexpr int ARRIVING_MAX = 64;

struct pieces {
    struct arriving {
        uint64_t counter; /* The box counter of the first piece; 0: this slot is free. */
        size_t size;
        unsigned count;
        unsigned has; /* A bit for each piece. */
        uint8_t plain[GOSSIP_PLAIN_MAX];
    } messages[ARRIVING_MAX];
};

static_assert(PIECES_MAX * (GOSSIP_HELLO_SIZE - BOX_OVERHEAD - PIECE_HEADER_SIZE) >=
                  GOSSIP_PLAIN_MAX,
              "no piece is larger than a hello");

void path_forget(struct path *path)
{
    *path = (struct path){.pieces = path->pieces};
}

void path_doubt(struct path *path)
{
    if (!path->is_narrow)
        path->proven = 0;
}

static size_t largest(const struct path *path)
{
    return path->proven > GOSSIP_HELLO_SIZE ? path->proven : GOSSIP_HELLO_SIZE;
}

unsigned path_count_pieces(struct path *path, size_t size, uint64_t now_ms)
{
    size_t room;

    if (path->until_ms != 0 && path->until_ms <= now_ms)
        path_forget(path);
    if (!path->is_narrow || size + BOX_OVERHEAD <= largest(path))
        return 1;
    room = largest(path) - BOX_OVERHEAD - PIECE_HEADER_SIZE;
    return (unsigned)((size + room) / room);
}

void path_note_sent(struct path *path, uint64_t counter, size_t size, uint64_t now_ms)
{
    if (size <= largest(path) || path->trial_count == PATH_TRIALS)
        return;
    path->trials[path->trial_count].counter = counter;
    path->trials[path->trial_count].sent_ms = now_ms;
    path->trials[path->trial_count++].size = size;
}

void path_note_ack(struct path *path, const struct ack *ack, uint64_t late_ms, uint64_t now_ms)
{
    unsigned left = 0;

    for (unsigned i = 0; i < path->trial_count; i++) {
        if (ack_has(ack, path->trials[i].counter)) {
            if (path->trials[i].size > path->proven)
                path->proven = path->trials[i].size;
            path->lost = 0;
            path->until_ms = now_ms + KNOWN_MS;
        } else if (path->trials[i].counter > ack->greatest ||
                   now_ms - path->trials[i].sent_ms < late_ms) {
            path->trials[left++] = path->trials[i];
        } else if (ack_covers(ack, path->trials[i].counter) && ++path->lost == LOST_TO_NARROW) {
            path->is_narrow = true;
            path->until_ms = now_ms + KNOWN_MS;
        }
    }
    path->trial_count = left;
}

/* Where a piece begins. All have about the same size. */
static size_t offset_of(size_t size, unsigned index, unsigned count)
{
    return size * index / count;
}

size_t piece_write(const uint8_t *plain, size_t size, unsigned index, unsigned count,
                   uint8_t *ret_piece)
{
    size_t start = offset_of(size, index, count);
    size_t end = offset_of(size, index + 1, count);

    ret_piece[0] = (uint8_t)index;
    ret_piece[1] = (uint8_t)count;
    put_fixed(ret_piece + 2, size, 2);
    memcpy(ret_piece + PIECE_HEADER_SIZE, plain + start, end - start);
    return PIECE_HEADER_SIZE + end - start;
}

/* The message that began with counter, or else the oldest place. */
static struct arriving *place_for(struct pieces *pieces, uint64_t counter)
{
    struct arriving *oldest = pieces->messages;

    for (size_t i = 0; i < ARRIVING_MAX; i++) {
        if (pieces->messages[i].counter == counter)
            return &pieces->messages[i];
        if (pieces->messages[i].counter < oldest->counter)
            oldest = &pieces->messages[i];
    }
    return oldest;
}

enum gossip_verdict path_take_piece(struct path *path, struct reader piece, uint64_t *counter,
                                    uint8_t ret_plain[GOSSIP_PLAIN_MAX], size_t *ret_size)
{
    unsigned index = (unsigned)read_fixed(&piece, 1);
    unsigned count = (unsigned)read_fixed(&piece, 1);
    size_t size = (size_t)read_fixed(&piece, 2);
    struct arriving *message;

    *ret_size = 0;
    if (piece.failed || count < 2 || count > PIECES_MAX || index >= count || index >= *counter ||
        size < count || size > GOSSIP_PLAIN_MAX ||
        piece.size - piece.offset !=
            offset_of(size, index + 1, count) - offset_of(size, index, count))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (path->pieces == nullptr && (path->pieces = calloc(1, sizeof(*path->pieces))) == nullptr)
        return GOSSIP_DATAGRAM_NO_ROOM;
    message = place_for(path->pieces, *counter - index);
    if (message->counter != *counter - index)
        *message = (struct arriving){.counter = *counter - index, .size = size, .count = count};
    if (message->size != size || message->count != count)
        return GOSSIP_DATAGRAM_MALFORMED;
    memcpy(message->plain + offset_of(size, index, count), piece.data + piece.offset,
           piece.size - piece.offset);
    message->has |= 1U << index;
    if (message->has + 1 == 1U << count) {
        memcpy(ret_plain, message->plain, size);
        *ret_size = size;
        *counter = message->counter;
        message->counter = 0;
    }
    return GOSSIP_DATAGRAM_ACCEPTED;
}

void path_drop_pieces(struct path *path)
{
    free(path->pieces);
    path->pieces = nullptr;
}
