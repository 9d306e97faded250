#include "transport/faults/virtual_flights.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Unused flights that we keep: 5 MiB. A thousand idle nodes have fewer datagrams on their way
 * at a time. */
constexpr int UNUSED_MAX = 4096;

constexpr int HEAP_MIN = 64;

void flights_append(struct flights *flights, struct flight *flight)
{
    flight->next = nullptr;
    if (flights->last == nullptr)
        flights->first = flight;
    else
        flights->last->next = flight;
    flights->last = flight;
    flights->count++;
}

struct flight *flights_take(struct flights *flights)
{
    struct flight *flight = flights->first;

    assert(flight != nullptr);
    flights->first = flight->next;
    if (flights->first == nullptr)
        flights->last = nullptr;
    flights->count--;
    return flight;
}

void sky_clear(struct sky *sky)
{
    for (size_t i = 0; i < sky->count; i++)
        free(sky->heap[i].flight);
    while (sky->unused.count > 0)
        free(flights_take(&sky->unused));
    free(sky->heap);
    memset(sky, 0, sizeof(*sky));
}

/* Makes room in the heap before sky_get() returns a flight, so that sky_depart() cannot fail. */
static bool reserve(struct sky *sky)
{
    size_t capacity = sky->capacity == 0 ? HEAP_MIN : 2 * sky->capacity;
    struct departure *heap;

    if (sky->count < sky->capacity)
        return true;
    heap = realloc(sky->heap, capacity * sizeof(*heap));
    if (heap == nullptr)
        return false;
    sky->heap = heap;
    sky->capacity = capacity;
    return true;
}

struct flight *sky_get(struct sky *sky)
{
    if (!reserve(sky))
        return nullptr;
    if (sky->unused.count > 0)
        return flights_take(&sky->unused);
    return malloc(sizeof(struct flight));
}

/* The flight that was put back last is used first: it is still in the cache. */
void sky_put(struct sky *sky, struct flight *flight)
{
    struct flights *unused = &sky->unused;

    if (unused->count == UNUSED_MAX) {
        free(flight);
        return;
    }
    flight->next = unused->first;
    unused->first = flight;
    if (unused->last == nullptr)
        unused->last = flight;
    unused->count++;
}

void sky_put_all(struct sky *sky, struct flights *flights)
{
    while (flights->count > 0)
        sky_put(sky, flights_take(flights));
}

static bool is_before(const struct departure *a, const struct departure *b)
{
    return a->due_ms < b->due_ms || (a->due_ms == b->due_ms && a->number < b->number);
}

void sky_depart(struct sky *sky, struct flight *flight, uint64_t due_ms)
{
    struct departure departure = {due_ms, sky->departures++, flight};
    size_t place = sky->count++;

    assert(place < sky->capacity);
    while (place > 0) {
        size_t parent = (place - 1) / 2;

        if (!is_before(&departure, &sky->heap[parent]))
            break;
        sky->heap[place] = sky->heap[parent];
        place = parent;
    }
    sky->heap[place] = departure;
}

uint64_t sky_due(const struct sky *sky)
{
    return sky->count == 0 ? UINT64_MAX : sky->heap[0].due_ms;
}

struct flight *sky_arrive(struct sky *sky)
{
    struct flight *flight;
    struct departure last;
    size_t place = 0;

    assert(sky->count > 0);
    flight = sky->heap[0].flight;
    last = sky->heap[--sky->count];
    for (;;) {
        size_t child = 2 * place + 1;

        if (child >= sky->count)
            break;
        if (child + 1 < sky->count && is_before(&sky->heap[child + 1], &sky->heap[child]))
            child++;
        if (!is_before(&sky->heap[child], &last))
            break;
        sky->heap[place] = sky->heap[child];
        place = child;
    }
    sky->heap[place] = last;
    return flight;
}
