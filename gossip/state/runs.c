#include "gossip/state/runs.h"

#include <stdlib.h>
#include <string.h>

/* If a run gets no new part for this time, we no longer spare it. The time must be longer than
 * REPAIR_MAX_MS in pull.c, because a run may wait so long for a lost part. */
constexpr int STALLED_MS = 20000;

static size_t run_bytes(const struct run *run)
{
    return sizeof(*run) + run->capacity + run->piece_capacity * sizeof(*run->pieces);
}

static struct run **place_of(struct runs *runs, const struct run *run)
{
    struct run **place = &runs->first;

    while (*place != run)
        place = &(*place)->next;
    return place;
}

void runs_remove(struct runs *runs, struct run *run)
{
    *place_of(runs, run) = run->next;
    runs->count--;
    runs->bytes -= run_bytes(run);
    free(run->data);
    free(run->pieces);
    free(run);
}

void runs_remove_until(struct runs *runs, const uint8_t author[GOSSIP_ID_SIZE], uint64_t seq)
{
    for (struct run *run = runs->first, *next; run != nullptr; run = next) {
        next = run->next;
        if (run->last <= seq && memcmp(run->author, author, GOSSIP_ID_SIZE) == 0)
            runs_remove(runs, run);
    }
}

void runs_clear(struct runs *runs)
{
    while (runs->first != nullptr)
        runs_remove(runs, runs->first);
}

/* Whether any peer has sent a new part of a run with the same beginning since that time. */
static bool is_under_way(const struct runs *runs, const struct run *run, uint64_t since_ms)
{
    for (const struct run *copy = runs->first; copy != nullptr; copy = copy->next) {
        if (copy->touched_ms >= since_ms && copy->first == run->first &&
            memcmp(copy->author, run->author, GOSSIP_ID_SIZE) == 0)
            return true;
    }
    return false;
}

size_t runs_expire(struct runs *runs, uint64_t before_ms)
{
    size_t expired = 0;

    for (struct run *run = runs->first, *next; run != nullptr; run = next) {
        next = run->next;
        if (run->touched_ms < before_ms && !is_under_way(runs, run, before_ms)) {
            runs_remove(runs, run);
            expired++;
        }
    }
    return expired;
}

bool run_is_whole(const struct run *run)
{
    return run->piece_count == 1 && run->pieces[0].start == 0 && run->pieces[0].end == run->size;
}

size_t run_gaps(const struct run *run, struct wire_gap *ret_gaps, size_t capacity)
{
    size_t count = 0;
    uint32_t reached = 0;

    for (size_t i = 0; i <= run->piece_count; i++) {
        uint32_t start = i < run->piece_count ? run->pieces[i].start : run->size;

        if (start > reached) {
            if (count < capacity)
                ret_gaps[count] = (struct wire_gap){reached, start - reached};
            count++;
        }
        if (i < run->piece_count)
            reached = run->pieces[i].end;
    }
    return count;
}

struct run *runs_whole_at(const struct runs *runs, const uint8_t author[GOSSIP_ID_SIZE],
                          uint64_t seq)
{
    for (struct run *run = runs->first; run != nullptr; run = run->next) {
        if (run->first <= seq && run->last >= seq && run_is_whole(run) &&
            memcmp(run->author, author, GOSSIP_ID_SIZE) == 0)
            return run;
    }
    return nullptr;
}

struct run *runs_at(const struct runs *runs, const uint8_t author[GOSSIP_ID_SIZE], uint64_t seq,
                    uint32_t source)
{
    struct run *found = nullptr;

    for (struct run *run = runs->first; run != nullptr; run = run->next) {
        if (run->source != source || run->last < seq ||
            memcmp(run->author, author, GOSSIP_ID_SIZE) != 0)
            continue;
        if (found == nullptr || run->first < found->first)
            found = run;
    }
    return found;
}

/* Makes room for the bytes up to end, and for one more piece. */
static bool run_reserve(struct runs *runs, struct run *run, size_t end)
{
    if (run->capacity < end) {
        size_t capacity = run->capacity * 2 < end ? end : run->capacity * 2;
        uint8_t *data;

        if (capacity > run->size)
            capacity = run->size;
        data = realloc(run->data, capacity);
        if (data == nullptr)
            return false;
        runs->bytes += capacity - run->capacity;
        run->data = data;
        run->capacity = capacity;
    }
    if (run->piece_count == run->piece_capacity) {
        size_t capacity = run->piece_capacity == 0 ? 4 : run->piece_capacity * 2;
        struct run_piece *pieces = realloc(run->pieces, capacity * sizeof(*pieces));

        if (pieces == nullptr)
            return false;
        runs->bytes += (capacity - run->piece_capacity) * sizeof(*pieces);
        run->pieces = pieces;
        run->piece_capacity = capacity;
    }
    return true;
}

/* Whether start..end touches none of the pieces that are there. */
static bool run_is_apart(const struct run *run, uint32_t start, uint32_t end)
{
    for (size_t i = 0; i < run->piece_count; i++) {
        if (run->pieces[i].start <= end && run->pieces[i].end >= start)
            return false;
    }
    return true;
}

/* Marks start..end as arrived. Returns whether any of it was new. */
static bool run_mark(struct run *run, uint32_t start, uint32_t end)
{
    size_t low = 0;
    size_t high;

    while (low < run->piece_count && run->pieces[low].end < start)
        low++;
    high = low;
    if (low < run->piece_count && run->pieces[low].start <= start && run->pieces[low].end >= end)
        return false;
    while (high < run->piece_count && run->pieces[high].start <= end) {
        if (run->pieces[high].start < start)
            start = run->pieces[high].start;
        if (run->pieces[high].end > end)
            end = run->pieces[high].end;
        high++;
    }
    /* The pieces low to high - 1 become one. */
    memmove(run->pieces + low + 1, run->pieces + high,
            (run->piece_count - high) * sizeof(*run->pieces));
    run->piece_count = run->piece_count - (high - low) + 1;
    run->pieces[low] = (struct run_piece){start, end};
    return true;
}

static struct run *run_create(struct runs *runs, const struct wire_run_part *part, uint32_t source)
{
    struct run *run = calloc(1, sizeof(*run));

    if (run == nullptr)
        return nullptr;
    memcpy(run->author, part->author, GOSSIP_ID_SIZE);
    run->first = part->first;
    run->last = part->last;
    run->size = part->size;
    run->source = source;
    runs->count++;
    runs->bytes += run_bytes(run);
    run->next = runs->first;
    runs->first = run;
    return run;
}

static struct run *run_find(const struct runs *runs, const struct wire_run_part *part,
                            uint32_t source)
{
    for (struct run *run = runs->first; run != nullptr; run = run->next) {
        if (run->source == source && run->first == part->first && run->last == part->last &&
            memcmp(run->author, part->author, GOSSIP_ID_SIZE) == 0)
            return run;
    }
    return nullptr;
}

/* What one peer holds: runs or bytes, depending on which limit is exceeded. */
struct share {
    uint32_t source;
    size_t held; /* 0: this place is free. */
};

/* A hash table with room for a peer for each run. */
constexpr int SHARES = 2 * GOSSIP_RUNS_HELD;

static struct share *share_of(struct share shares[SHARES], uint32_t source)
{
    size_t place = source % SHARES;

    while (shares[place].held > 0 && shares[place].source != source)
        place = (place + 1) % SHARES;
    shares[place].source = source;
    return &shares[place];
}

size_t run_arrived(const struct run *run)
{
    size_t arrived = 0;

    for (size_t i = 0; i < run->piece_count; i++)
        arrived += run->pieces[i].end - run->pieces[i].start;
    return arrived;
}

static bool is_growing(const struct runs *runs, const struct run *run)
{
    return !run_is_whole(run) && run->touched_ms + STALLED_MS > runs->first->touched_ms;
}

/* Whether a run that lies wholly before this one in its author's log is still on its way. */
static bool waits_for_earlier(const struct runs *runs, const struct run *run)
{
    for (const struct run *other = runs->first; other != nullptr; other = other->next) {
        if (other->last < run->first && memcmp(other->author, run->author, GOSSIP_ID_SIZE) == 0 &&
            is_growing(runs, other))
            return true;
    }
    return false;
}

/* If many peers send large runs at once, the peer that gets ahead holds the most. If it always lost
 * its run, none would ever become whole. So we spare the furthest of the runs that are needed next.
 * Returns NULL if there is none, or if only one peer sends. */
static const struct run *find_leading(const struct runs *runs)
{
    const struct run *leading = nullptr;
    bool has_rivals = false;
    size_t most = 0;

    for (const struct run *run = runs->first; run != nullptr; run = run->next) {
        size_t arrived = run_arrived(run);

        has_rivals = has_rivals || run->source != runs->first->source;
        if (arrived > most && is_growing(runs, run) && !waits_for_earlier(runs, run)) {
            most = arrived;
            leading = run;
        }
    }
    return has_rivals ? leading : nullptr;
}

/* While there is too much, drops the oldest run of the peer that holds the most, but never kept or
 * the leading run. */
static size_t runs_trim(struct runs *runs, const struct run *kept)
{
    const struct run *leading = runs->bytes > GOSSIP_RUNS_BYTES ? find_leading(runs) : nullptr;
    size_t dropped = 0;

    while (runs->count > GOSSIP_RUNS_HELD || runs->bytes > GOSSIP_RUNS_BYTES) {
        bool by_count = runs->count > GOSSIP_RUNS_HELD;
        struct run *oldest = nullptr;
        struct share shares[SHARES] = {};
        size_t most = 0;

        for (const struct run *run = runs->first; run != nullptr; run = run->next)
            share_of(shares, run->source)->held += by_count || run == leading ? 1 : run_bytes(run);
        for (struct run *run = runs->first; run != nullptr; run = run->next) {
            size_t held;

            if (run == kept || run == leading)
                continue;
            if (oldest != nullptr && run->source == oldest->source) {
                oldest = run;
                continue;
            }
            held = share_of(shares, run->source)->held;
            if (held > most) {
                most = held;
                oldest = run;
            }
        }
        if (oldest == nullptr)
            break; /* Only those are left. Two runs are always within the limits. */
        runs_remove(runs, oldest);
        dropped++;
    }
    return dropped;
}

enum runs_outcome runs_take(struct runs *runs, const struct wire_run_part *part, uint32_t source,
                            uint64_t now_ms, struct run **ret_run, size_t *ret_dropped)
{
    struct run *run = run_find(runs, part, source);
    uint32_t end = part->offset + (uint32_t)part->data.size;
    bool is_new;

    *ret_dropped = 0;
    if (run == nullptr)
        run = run_create(runs, part, source);
    if (run == nullptr)
        return RUNS_NO_MEMORY;
    if (run->size != part->size ||
        (run->piece_count == RUN_PIECES_MAX && run_is_apart(run, part->offset, end))) {
        *ret_run = run;
        return RUNS_CONFLICT;
    }
    if (!run_reserve(runs, run, end)) {
        if (run->piece_count == 0)
            runs_remove(runs, run); /* It was created for this part. */
        return RUNS_NO_MEMORY;
    }
    is_new = run_mark(run, part->offset, end);
    if (part->seal != nullptr && !run->has_seal) {
        run->has_seal = true;
        memcpy(run->seal, part->seal, GOSSIP_SIGNATURE_SIZE);
        is_new = true;
    }
    if (part->link != nullptr && !run->has_link) {
        run->has_link = true;
        memcpy(run->link, part->link, WIRE_LINK_SIZE);
        is_new = true;
    }
    if (part->has_introduction && !run->has_introduction) {
        run->has_introduction = true;
        memcpy(run->key, part->introduction.key, GOSSIP_KEY_SIZE);
        memcpy(run->epoch, part->introduction.epoch, GOSSIP_EPOCH_SIZE);
        is_new = true;
    }
    if (is_new) {
        memcpy(run->data + part->offset, part->data.data, part->data.size);
        if (part->previous != nullptr)
            memcpy(run->previous, part->previous, GOSSIP_HASH_SIZE);
        run->touched_ms = now_ms;
        *place_of(runs, run) = run->next;
        run->next = runs->first;
        runs->first = run;
        *ret_dropped = runs_trim(runs, run);
    }
    *ret_run = run;
    return is_new ? RUNS_NEW : RUNS_DUPLICATE;
}
