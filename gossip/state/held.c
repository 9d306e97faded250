#include "gossip/state/held.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/gossip.h"
#include "gossip/state/museum.h"

static_assert(sizeof(struct held_event) <= HELD_EVENT_MEMORY, "the ceiling counts all memory");

void held_clear(struct held *held)
{
    assert(held->count == 0);
    deadlines_clear(&held->holders);
}

uint32_t held_next(const struct held *held, uint32_t number)
{
    size_t next = deadlines_next(&held->holders, number, 0);

    return next == SIZE_MAX ? NO_AUTHOR : (uint32_t)next;
}

int held_append(struct held *held, struct author *author, const struct chain *chain,
                const uint8_t *body, size_t body_size, const uint8_t *seal, uint32_t source)
{
    struct held_event *event;

    if (deadlines_reserve(&held->holders, author->stored.number + (size_t)1) < 0)
        return GOSSIP_ERR_NOMEM;
    event = malloc(sizeof(*event) + body_size);
    if (event == nullptr)
        return GOSSIP_ERR_NOMEM;
    assert(chain->seq == author->tail.seq + 1);
    event->next = nullptr;
    event->previous = author->held_last;
    event->chain = *chain;
    event->has_seal = seal != nullptr;
    if (seal != nullptr)
        memcpy(event->seal, seal, GOSSIP_SIGNATURE_SIZE);
    event->source = source;
    event->is_pulled = event->is_asked = false;
    event->body_size = body_size;
    memcpy(event->body, body, body_size);
    if (author->held_last == nullptr)
        author->held_first = event;
    else
        author->held_last->next = event;
    author->held_last = event;
    if (author->held_count++ == 0)
        deadlines_set(&held->holders, author->stored.number, 0);
    author->held_bytes += body_size;
    author->usual_size =
        author->usual_size == 0 ? body_size : (15 * author->usual_size + body_size) / 16;
    author->tail = *chain;
    held->count++;
    held->bytes += body_size;
    return GOSSIP_OK;
}

void held_note_asked(struct held *held, struct author *author)
{
    author->held_last->is_asked = true;
    author->held_asked.count++;
    author->held_asked.bytes += author->held_last->body_size;
    held->asked.count++;
    held->asked.bytes += author->held_last->body_size;
}

static void uncount(struct held *held, struct author *author, const struct held_event *event)
{
    if (--author->held_count == 0) {
        deadlines_set(&held->holders, author->stored.number, UINT64_MAX);
        author->is_trimmed = false;
    }
    author->held_bytes -= event->body_size;
    held->count--;
    held->bytes -= event->body_size;
    if (!event->is_asked)
        return;
    author->held_asked.count--;
    author->held_asked.bytes -= event->body_size;
    held->asked.count--;
    held->asked.bytes -= event->body_size;
}

void held_pop(struct held *held, struct author *author)
{
    struct held_event *event = author->held_first;

    uncount(held, author, event);
    author->held_first = event->next;
    if (event->next == nullptr)
        author->held_last = nullptr;
    else
        event->next->previous = nullptr;
    free(event);
}

void held_drop_last(struct held *held, struct author *author)
{
    struct held_event *event = author->held_last;

    uncount(held, author, event);
    author->held_last = event->previous;
    if (event->previous == nullptr) {
        author->held_first = nullptr;
        author->blocked = false;
        author->tail = author_stored_chain(author);
    } else {
        event->previous->next = nullptr;
        author->tail = event->previous->chain;
    }
    free(event);
}

void held_drop_all(struct held *held, struct author *author)
{
    while (author->held_last != nullptr)
        held_drop_last(held, author);
}

size_t held_key_bytes(const struct held *held)
{
    return held->key_bytes == 0 ? GOSSIP_PENDING_BYTES
                                : (size_t)least(held->key_bytes, GOSSIP_PENDING_BYTES);
}

uint64_t held_stamp(const struct author *author)
{
    const struct held_event *event = author->held_first;

    return event->body_size < sizeof(uint64_t) ? 0 : get_fixed(event->body, sizeof(uint64_t));
}

/* The limits, in the order in which they are enforced. */
enum limit { UNASKED_COUNT, KEY_COUNT, KEY_BYTES, UNASKED_BYTES, MEMORY, LIMITS };

/* How much of an author's queue counts against a limit. */
static size_t held_of(const struct author *author, enum limit limit)
{
    switch (limit) {
    case UNASKED_COUNT:
        return author->held_count - author->held_asked.count;
    case KEY_COUNT:
        return author->held_count;
    case KEY_BYTES:
        return author->held_bytes;
    case UNASKED_BYTES:
        return author->held_bytes - author->held_asked.bytes;
    default:
        return author->held_bytes + author->held_count * HELD_EVENT_MEMORY;
    }
}

static bool is_of_key(const struct author *author, const struct author *other)
{
    return memcmp(author->stored.key, other->stored.key, GOSSIP_KEY_SIZE) == 0;
}

/* Finds the key whose authors together hold the most. Returns the first author of that key, with
 * the sum in key_held; NULL if nothing is held. */
static struct author *greatest_key(const struct held *held, const struct authors *authors,
                                   enum limit limit)
{
    struct author *firsts[UINT8_MAX + 1] = {nullptr}; /* By the first byte of the key. */
    struct author *greatest = nullptr;

    for (uint32_t i = held_next(held, 0); i != NO_AUTHOR; i = held_next(held, i + 1)) {
        struct author *author = authors->items[i];
        struct author **first = &firsts[author->stored.key[0]];
        struct author *holder = *first;

        while (holder != nullptr && !is_of_key(holder, author))
            holder = holder->next_holder;
        if (holder == nullptr) {
            holder = author;
            holder->key_held = 0;
            holder->next_holder = *first;
            *first = holder;
        }
        holder->key_held += held_of(author, limit);
        if (greatest == nullptr || holder->key_held > greatest->key_held)
            greatest = holder;
    }
    return greatest;
}

static struct author *greatest_of_key(const struct held *held, const struct authors *authors,
                                      const struct author *key, enum limit limit)
{
    struct author *greatest = nullptr;

    for (uint32_t i = held_next(held, 0); i != NO_AUTHOR; i = held_next(held, i + 1)) {
        struct author *author = authors->items[i];

        if (is_of_key(author, key) &&
            (greatest == nullptr || held_of(author, limit) > held_of(greatest, limit)))
            greatest = author;
    }
    return greatest;
}

/* If a limit is exceeded, returns as greatest_key(); else NULL. */
static struct author *key_above(const struct held *held, const struct authors *authors,
                                enum limit limit)
{
    const struct {
        size_t total;
        size_t most;
    } amounts[LIMITS] = {
        [UNASKED_COUNT] = {held->count - held->asked.count, GOSSIP_PENDING_EVENTS},
        [KEY_COUNT] = {held->count, GOSSIP_PENDING_EVENTS},
        [KEY_BYTES] = {held->bytes, held_key_bytes(held)},
        [UNASKED_BYTES] = {held->bytes - held->asked.bytes, GOSSIP_PENDING_BYTES},
        [MEMORY] = {held_memory(held), HELD_MEMORY_MAX},
    };
    struct author *key;

    if (amounts[limit].total <= amounts[limit].most)
        return nullptr;
    key = greatest_key(held, authors, limit);
    assert(key != nullptr);
    return (limit == KEY_COUNT || limit == KEY_BYTES) && key->key_held <= amounts[limit].most
               ? nullptr
               : key;
}

static struct author *find_loser(const struct held *held, const struct authors *authors,
                                 const struct author *key, enum limit limit)
{
    struct author *loser = greatest_of_key(held, authors, key, limit);
    /* A key with many epochs must not push other keys out. */
    bool may_be_any = limit == MEMORY && key->key_held == held_of(loser, limit);

    if (loser->held_count > 1 || !loser->held_first->is_asked)
        return loser;
    for (uint32_t i = held_next(held, 0); i != NO_AUTHOR; i = held_next(held, i + 1)) {
        struct author *author = authors->items[i];

        if ((may_be_any || is_of_key(author, key)) && held_stamp(author) > held_stamp(loser))
            loser = author;
    }
    return loser;
}

size_t held_trim(struct held *held, const struct authors *authors, uint32_t *ret_author,
                 uint32_t *ret_above)
{
    size_t dropped = 0;

    if (MUSEUM(UNBOUNDED_HOLD))
        return 0;
    for (enum limit limit = 0; limit < LIMITS; limit++) {
        const struct author *key;

        while ((key = key_above(held, authors, limit)) != nullptr) {
            struct author *loser = find_loser(held, authors, key, limit);

            loser->is_trimmed = true;
            held_drop_last(held, loser);
            *ret_author = loser->stored.number;
            if (limit == KEY_BYTES && held->key_bytes > 0 && key->key_held > held->key_bytes)
                *ret_above = loser->stored.number;
            dropped++;
        }
    }
    return dropped;
}
