#include "gossip/sync/send/window.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/bytes.h"
#include "gossip/history/branch.h"
#include "gossip/history/witness.h"
#include "gossip/members/cuts.h"
#include "gossip/members/members.h"

constexpr int SEAL_FIELD = 2 + GOSSIP_SIGNATURE_SIZE;
constexpr int LINK_FIELD = 2 + WIRE_LINK_SIZE;
constexpr int PREVIOUS_FIELD = 2 + GOSSIP_HASH_SIZE;
constexpr int INTRODUCTION_FIELD = 3 + (2 + GOSSIP_KEY_SIZE) + (2 + GOSSIP_EPOCH_SIZE);
/* Bytes of events that stay in memory from choosing to sending. Larger ones are read again. */
constexpr int KEPT_MAX = 2 * READ_MAX;
/* How many bytes before an offer we read to find the last required seal. */
constexpr int SUMMED_MAX = 32768;

void window_clear(struct window *window)
{
    for (size_t i = 0; i < window->offer_count; i++)
        free(window->offers[i].facts);
    for (size_t i = 0; i < window->witness_count; i++)
        free(window->witnesses[i]);
    free(window->slices);
    arena_clear(&window->kept);
}

/* Keeps an event's bytes and seal for sending, if there is room. */
static int keep(struct window *window, const struct gossip_event_record *event,
                struct event_facts *facts)
{
    struct writer writer = {.capacity = facts->size};

    if (window->kept_bytes + facts->size > KEPT_MAX)
        return GOSSIP_OK;
    writer.data = arena_alloc(&window->kept, facts->size);
    if (writer.data == nullptr)
        return GOSSIP_ERR_NOMEM;
    write_varint(&writer, event->body_size);
    write_bytes(&writer, event->body, event->body_size);
    assert(!writer.failed);
    if (event->seal != nullptr) {
        facts->seal = arena_copy(&window->kept, event->seal, GOSSIP_SIGNATURE_SIZE);
        if (facts->seal == nullptr)
            return GOSSIP_ERR_NOMEM;
    }
    facts->bytes = writer.data;
    window->kept_bytes += facts->size;
    return GOSSIP_OK;
}

static int collect(void *context, const struct gossip_record *record)
{
    struct offer *offer = context;
    const struct gossip_event_record *event = &record->as.event;
    struct event_facts facts = {
        .delivery = event->delivery, .seq = event->seq, .is_sealed = event->seal != nullptr};
    int error;

    facts.body_size = (uint32_t)event->body_size;
    facts.size = (uint32_t)(varint_size(event->body_size) + event->body_size);
    offer->window->read_bytes += event->body_size;
    offer->next = event->seq + 1;
    memcpy(facts.hash, event->hash, GOSSIP_HASH_SIZE);
    error = keep(offer->window, event, &facts);
    if (error < 0)
        return error;
    if (offer->count == offer->capacity) {
        struct event_facts *wider =
            array_reserve(offer->facts, &offer->capacity, offer->count + 1, sizeof(*wider));

        if (wider == nullptr)
            return GOSSIP_ERR_NOMEM;
        offer->facts = wider;
    }
    offer->facts[offer->count++] = facts;
    offer->bytes += facts.size;
    return offer->count >= offer->enough || offer->bytes >= offer->enough_bytes;
}

int window_add(struct window *window, const struct slice *slice)
{
    if (window->slice_count == window->slice_capacity) {
        struct slice *slices = array_reserve(window->slices, &window->slice_capacity,
                                             window->slice_count + 1, sizeof(*slices));

        if (slices == nullptr)
            return GOSSIP_ERR_NOMEM;
        window->slices = slices;
    }
    window->slices[window->slice_count++] = *slice;
    return GOSSIP_OK;
}

int window_add_record(struct window *window, const struct signed_record *record)
{
    for (uint32_t offset = 0; offset < record->size;) {
        uint32_t left = (uint32_t)record->size - offset;
        struct slice slice = {.record = record,
                              .size = (uint32_t)record->size,
                              .offset = offset,
                              .data_size = left < RECORD_ROOM ? left : RECORD_ROOM};
        int error = window_add(window, &slice);

        if (error < 0)
            return error;
        offset += slice.data_size;
    }
    return GOSSIP_OK;
}

/* Adds a proof for the last event to be sent, which has no seal of its own: the rest of the chain
 * up to the next seal. */
static int offer_witness(struct window *window, struct offer *offer, struct event_facts *last)
{
    struct signed_record *witness;
    struct proof_half half;
    int result = witness_find(window->node, offer->author, last->seq, &half);

    if (result <= 0)
        return result;
    witness = malloc(sizeof(*witness) + half.size);
    if (witness == nullptr)
        return GOSSIP_ERR_NOMEM;
    memcpy(witness->id, half.id, GOSSIP_HASH_SIZE);
    witness->type = PROOF_HALF_TYPE;
    witness->size = half.size;
    memcpy(witness->bytes, half.bytes, half.size);
    window->witnesses[window->witness_count++] = witness;
    last->is_sealed = true;
    return window_add_record(window, witness);
}

/* If the last event to be sent has no seal, something else must prove it: the rest of the chain up
 * to a seal, or the record of the cut right behind it. A fork's proof is sent along: the peer may
 * hold another proof of the same cut, which does not prove our branch. */
static int offer_close(struct window *window, struct offer *offer)
{
    struct gossip_node *node = window->node;
    const struct author *author = node->authors.items[offer->author];
    struct event_facts *last = offer->count == 0 ? nullptr : &offer->facts[offer->count - 1];
    uint8_t link[WIRE_LINK_SIZE];
    bool links;
    int result = 0;

    if (last == nullptr || last->is_sealed)
        return GOSSIP_OK;
    if (last->seq == author_have(author) || last->seq == author->stored.have)
        result = offer_witness(window, offer, last);
    if (result < 0 || last->seq + 1 != author->stored.cut)
        return result;
    result = cuts_close(node, offer->author, &links, link);
    if (result <= 0)
        return result;
    last->is_sealed = true;
    /* All nodes get evictions as records anyway, and a peer that asks for events behind the cut
     * gets the proof in any case (serve.c). */
    if (author->proof == nullptr || author_is_contested(author, offer->want->last) ||
        offer->want->gap_count > 0)
        return GOSSIP_OK;
    return window_add_record(window, author->proof);
}

static bool offer_is_whole(const struct offer *offer)
{
    return offer->next > offer->last;
}

/* Reads up to this many more events or bytes of a want. */
static int offer_extend(struct window *window, struct offer *offer, size_t events, size_t bytes)
{
    int error;

    if (offer_is_whole(offer))
        return GOSSIP_OK;
    offer->enough = offer->count + events;
    offer->enough_bytes = offer->bytes + bytes;
    error = events_read(&window->node->contexts, offer->author, offer->next, offer->last, collect,
                        offer);
    if (error == 0)
        offer->next = offer->last + 1;
    if (error < 0 || !offer_is_whole(offer))
        return error < 0 ? error : GOSSIP_OK;
    return offer_close(window, offer);
}

int window_collect(struct window *window, struct offer *offer, size_t events, size_t bytes)
{
    const struct author *author = window->node->authors.items[offer->author];
    uint64_t last = offer->shows_all ? author->stored.have : author_have(author);

    if (offer->want->last < last)
        last = offer->want->last;
    if (offer->want->first > last || offer->want->first <= author->stored.floor) {
        offer->next = 1; /* We hold none of the wanted events, so the offer stays empty. */
        return GOSSIP_OK;
    }
    offer->next = offer->want->first;
    offer->last = last;
    return offer_extend(window, offer, events, bytes);
}

static int look_back(void *context, const struct gossip_record *record)
{
    struct offer *offer = context;

    if (record->as.event.seq + 1 == offer->want->first)
        memcpy(offer->previous, record->as.event.hash, GOSSIP_HASH_SIZE);
    offer->unsealed += record->as.event.body_size;
    offer->window->read_bytes += record->as.event.body_size;
    return offer->unsealed > SUMMED_MAX;
}

/* Finds the hash of the event before an offer's first one, and the bytes since the last required
 * seal. The last multiple of 64 before the offer has one, so it is enough to read from there. */
static int offer_begin(struct offer *offer)
{
    const struct contexts *contexts = &offer->window->node->contexts;
    const struct author *author = offer->window->node->authors.items[offer->author];
    uint64_t first = offer->want->first;
    uint64_t start = first - (first - 1) % GOSSIP_SEAL_EVERY;
    int result;

    /* The offer begins right after the last saved event, whose state we have in memory. */
    if (first == author->saved + 1) {
        offer->unsealed = author->saved_unsealed;
        memcpy(offer->previous, author->saved_hash, GOSSIP_HASH_SIZE);
        return GOSSIP_OK;
    }
    if (first == 1)
        return GOSSIP_OK;
    if (author->base != nullptr && start <= author->stored.floor + 1) {
        offer->unsealed = author->base->chain.unsealed_size;
        memcpy(offer->previous, author->base->chain.hash, GOSSIP_HASH_SIZE);
    }
    result = events_read(contexts, offer->author, first - 1, first - 1, look_back, offer);
    if (start == first) {
        offer->unsealed = 0;
        return result < 0 ? result : GOSSIP_OK;
    }
    if (result == 0 && start < first - 1)
        result = events_read(contexts, offer->author, start, first - 2, look_back, offer);
    offer->is_unsure = result > 0;
    return result < 0 ? result : GOSSIP_OK;
}

/* Finds the offer whose next event was delivered first, among the offers that have one. */
static struct offer *next_offer(struct window *window)
{
    struct offer *next = nullptr;

    for (size_t i = 0; i < window->offer_count; i++) {
        struct offer *offer = &window->offers[i];

        if (offer->want->gap_count > 0 || offer->is_passed || offer->chosen == offer->count)
            continue;
        if (next == nullptr ||
            offer->facts[offer->chosen].delivery < next->facts[next->chosen].delivery)
            next = offer;
    }
    return next;
}

/* Chooses the first run of an offer, however large it is. Chooses nothing if no event has a
 * seal. */
static int choose_first_run(struct window *window, struct offer *offer)
{
    size_t end = 0;

    while (end < offer->count && !offer->facts[end].is_sealed) {
        if (end + 1 == offer->count) {
            int error = offer_extend(window, offer, OFFER_EVENTS, OFFER_BYTES);

            if (error < 0)
                return error;
            if (offer->facts[end].is_sealed)
                /* offer_extend() has found a proof for the last event. */
                break;
        }
        end++;
    }
    offer->chosen = end < offer->count ? end + 1 : 0;
    return GOSSIP_OK;
}

/* Chooses at least one run: the one that was delivered first. */
static int choose_one_run(struct window *window)
{
    struct offer *offer;

    while ((offer = next_offer(window)) != nullptr) {
        int error = choose_first_run(window, offer);

        if (error < 0 || offer->chosen > 0)
            return error;
        offer->is_passed = true;
        if (window->read_bytes >= READ_MAX)
            break;
    }
    return GOSSIP_OK;
}

/* Chooses events in the order of delivery until the window is full. Then drops the last events of
 * each author that have no seal behind them. */
int window_choose(struct window *window, uint32_t events_max, uint32_t bytes_max, size_t *ret_bytes)
{
    struct offer *next;
    size_t bytes = 0;
    uint32_t events = 0;
    bool any = false;

    while ((next = next_offer(window)) != nullptr) {
        if (events == events_max || bytes + next->facts[next->chosen].size > bytes_max) {
            window->more = true;
            break;
        }
        bytes += next->facts[next->chosen++].size;
        events++;
        if (next->chosen == next->count) {
            int error = offer_extend(window, next, OFFER_EVENTS, OFFER_BYTES);

            if (error < 0)
                return error;
        }
    }
    for (size_t i = 0; i < window->offer_count; i++) {
        struct offer *offer = &window->offers[i];

        while (offer->chosen > 0 && !offer->facts[offer->chosen - 1].is_sealed)
            offer->chosen--;
        any = any || offer->chosen > 0 || offer->want->gap_count > 0;
    }
    *ret_bytes = bytes;
    return any ? GOSSIP_OK : choose_one_run(window);
}

static size_t introduction_size(const struct gossip_node *node, uint32_t author)
{
    const struct certificate *certificate =
        members_certificate(node, node->authors.items[author]->stored.key);
    const struct certificate *issuer = members_issuer_of(node, certificate);

    return INTRODUCTION_FIELD + 3 + certificate->size + (issuer == nullptr ? 0 : 3 + issuer->size);
}

/* The run of count events of an offer that begins at start. */
static struct slice run_of(const struct offer *offer, size_t start, size_t count, uint32_t size)
{
    const struct event_facts *events = &offer->facts[start];

    return (struct slice){.author = offer->author,
                          .first = events[0].seq,
                          .last = events[count - 1].seq,
                          .size = size,
                          .events = events,
                          .previous = start == 0 ? offer->previous : events[-1].hash};
}

/* Cuts the bytes from start to end of a run's stream into parts. */
static int cut_stream(struct window *window, const struct slice *run, uint32_t start, uint32_t end)
{
    while (start < end) {
        struct slice slice = *run;
        uint32_t room = PART_ROOM - (window->route == nullptr ? 0 : ROUTE_SIZE);
        int error;

        slice.offset = start;
        slice.introduces = start == 0 && run->first == 1 && window->route == nullptr;
        if (start == 0)
            room -= PREVIOUS_FIELD;
        if (slice.introduces)
            room -= (uint32_t)introduction_size(window->node, run->author);
        slice.data_size = end - start < room ? end - start : room;
        /* The part with the end of the stream also carries the seal. */
        if (start + slice.data_size == run->size && slice.data_size > room - SEAL_FIELD)
            slice.data_size = room - SEAL_FIELD;
        static_assert(LINK_FIELD <= SEAL_FIELD, "a link has room where a seal has");
        error = window_add(window, &slice);
        if (error < 0)
            return error;
        start += slice.data_size;
    }
    return GOSSIP_OK;
}

/* Whether a run ends with this event: it requires a seal. If the bytes since the last required seal
 * are not known, the run ends at any event with a seal. Only large events leave that open, and they
 * fill datagrams of their own anyway. */
static bool ends_run(const struct offer *offer, const struct event_facts *event, uint64_t *unsealed)
{
    *unsealed += event->body_size;
    if (event->seq % GOSSIP_SEAL_EVERY != 0 && offer->is_unsure &&
        (event->seq - 1) / GOSSIP_SEAL_EVERY == (offer->want->first - 1) / GOSSIP_SEAL_EVERY)
        return event->is_sealed;
    if (event->seq % GOSSIP_SEAL_EVERY != 0 && *unsealed < GOSSIP_SEAL_BYTES)
        return false;
    *unsealed = 0;
    return true;
}

int window_add_offer(struct window *window, struct offer *offer)
{
    int begun = offer->chosen > 0 ? offer_begin(offer) : GOSSIP_OK;
    uint64_t unsealed = offer->unsealed;
    size_t start = 0;
    uint32_t size = 0;

    if (begun < 0)
        return begun;
    for (size_t i = 0; i < offer->chosen; i++) {
        const struct event_facts *facts = &offer->facts[i];
        struct slice run;
        int error;

        size += facts->size;
        if (!ends_run(offer, facts, &unsealed) && i + 1 < offer->chosen)
            continue;
        run = run_of(offer, start, i + 1 - start, size);
        error = cut_stream(window, &run, 0, size);
        if (error < 0)
            return error;
        start = i + 1;
        size = 0;
    }
    return GOSSIP_OK;
}

/* The gaps must be those of one run from first to last. Gaps may overlap, so *room limits the
 * bytes. */
int window_add_gaps(struct window *window, struct offer *offer, uint32_t *room)
{
    const struct wire_want *want = offer->want;
    struct slice run;
    uint64_t unsealed = 0;
    uint32_t size = 0;
    int begun;

    if (offer->count == 0 || offer->facts[0].seq != want->first ||
        offer->facts[offer->count - 1].seq != want->last ||
        !offer->facts[offer->count - 1].is_sealed)
        return GOSSIP_OK;
    for (size_t i = 0; i < offer->count; i++) {
        unsealed += offer->facts[i].body_size;
        size += offer->facts[i].size;
        if ((offer->facts[i].seq % GOSSIP_SEAL_EVERY == 0 || unsealed >= GOSSIP_SEAL_BYTES) &&
            i + 1 < offer->count)
            return GOSSIP_OK;
    }
    begun = offer_begin(offer);
    if (begun < 0)
        return begun;
    run = run_of(offer, 0, offer->count, size);
    for (size_t i = 0; i < want->gap_count; i++) {
        uint32_t start = want->gaps[i].offset;
        uint32_t end = start + want->gaps[i].size;
        int error;

        if (start >= size || end > size || end <= start)
            continue;
        if (end - start > *room) {
            window->more = true;
            end = start + *room;
        }
        *room -= end - start;
        error = cut_stream(window, &run, start, end);
        if (error < 0)
            return error;
    }
    return GOSSIP_OK;
}
