#include "cmd/lab/picture/export/causes.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

/* The events of an author so far, by seq. */
struct written {
    uint32_t *events;
    size_t count, capacity;
};

struct search {
    const struct picture *picture;
    struct causes *causes;
    struct written *authors;
    struct counts *shown;  /* For each twin, by node: the number of its last delivery, from 1. */
    struct counts lengths; /* Of the branches. */
    uint32_t branch_count;
    uint32_t *candidates; /* Room for one of each author. */
};

/* How many of these events have this seq or a smaller one. */
static size_t count_up_to(const struct picture *picture, const struct written *written,
                          uint64_t seq)
{
    size_t low = 0;
    size_t high = written->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (picture->events[written->events[middle]].seq <= seq)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void enlist(struct search *search, uint32_t number)
{
    const struct picture_event *events = search->picture->events;
    struct written *written = &search->authors[events[number].author];
    size_t place = count_up_to(search->picture, written, events[number].seq);

    written->events =
        room_for(written->events, &written->capacity, written->count + 1, sizeof(number));
    memmove(written->events + place + 1, written->events + place,
            (written->count++ - place) * sizeof(number));
    written->events[place] = number;
    if (place > 0 && events[written->events[place - 1]].seq == events[number].seq) {
        search->causes->events[written->events[place - 1]].has_twin = true;
        search->causes->events[number].has_twin = true;
    }
}

/* The last event of author that event has seen; PICTURE_NONE if none is here. */
static uint32_t last_seen(const struct search *search, const struct picture_event *event,
                          uint32_t author)
{
    const struct picture_event *events = search->picture->events;
    const struct written *written = &search->authors[author];
    uint64_t seq = author == event->author ? event->seq - 1 : counts_get(&event->clock, author);
    size_t count = count_up_to(search->picture, written, seq);
    uint32_t best;

    if (count == 0)
        return PICTURE_NONE;
    best = written->events[--count];
    while (count > 0 && events[written->events[count - 1]].seq == events[best].seq) {
        uint32_t twin = written->events[--count];

        if (counts_get(&search->shown[twin], event->node) >
            counts_get(&search->shown[best], event->node))
            best = twin;
    }
    return best;
}

static uint64_t place_in_branch(const struct caused *event)
{
    return counts_get(&event->past, event->branch);
}

static int compare_newest_first(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left;
    uint32_t b = *(const uint32_t *)right;

    return (a < b) - (a > b);
}

/* Only a newer candidate can have seen another one, so one pass finds those that are implied. */
static void link_causes(struct search *search, uint32_t number)
{
    struct causes *causes = search->causes;
    struct caused *event = &causes->events[number];
    size_t count = 0;

    for (uint32_t author = 0; author < search->picture->author_count; author++) {
        search->candidates[count] = last_seen(search, &search->picture->events[number], author);
        count += search->candidates[count] != PICTURE_NONE;
    }
    qsort(search->candidates, count, sizeof(number), compare_newest_first);
    event->first = causes->direct_count;
    for (size_t i = 0; i < count; i++) {
        const struct caused *cause = &causes->events[search->candidates[i]];

        if (counts_get(&event->past, cause->branch) >= place_in_branch(cause))
            continue;
        counts_merge(&event->past, &cause->past);
        *ROOM_ADD(causes->direct, causes->direct_count, causes->direct_capacity) =
            search->candidates[i];
    }
    event->end = causes->direct_count;
}

static void join_branch(struct search *search, uint32_t number)
{
    const struct picture_event *event = &search->picture->events[number];
    struct caused *events = search->causes->events;
    uint32_t before = last_seen(search, event, event->author);
    bool continues =
        before != PICTURE_NONE &&
        place_in_branch(&events[before]) == counts_get(&search->lengths, events[before].branch);
    uint32_t branch = continues ? events[before].branch : search->branch_count++;
    uint64_t length = counts_get(&search->lengths, branch) + 1;

    events[number].branch = branch;
    counts_set(&search->lengths, branch, length);
    counts_set(&events[number].past, branch, length);
}

static void find_twins(struct search *search)
{
    for (uint32_t i = 0; i < search->picture->event_count; i++)
        enlist(search, i);
    for (size_t i = 0; i < search->picture->author_count; i++)
        search->authors[i].count = 0;
}

void causes_find(const struct picture *picture, struct causes *ret_causes)
{
    struct search search = {
        .picture = picture,
        .causes = ret_causes,
        .authors = room_new((picture->author_count + 1) * sizeof(*search.authors)),
        .shown = room_new((picture->event_count + 1) * sizeof(*search.shown)),
        .candidates = room_new((picture->author_count + 1) * sizeof(*search.candidates)),
    };

    *ret_causes =
        (struct causes){.events = room_new((picture->event_count + 1) * sizeof(struct caused)),
                        .event_count = picture->event_count};
    find_twins(&search);
    for (size_t i = 0; i < picture->delivery_count; i++) {
        const struct picture_delivery *delivery = &picture->deliveries[i];

        if (delivery->is_own) {
            link_causes(&search, delivery->event);
            join_branch(&search, delivery->event);
            enlist(&search, delivery->event);
        }
        if (ret_causes->events[delivery->event].has_twin)
            counts_set(&search.shown[delivery->event], delivery->node, i + 1);
    }
    for (size_t i = 0; i < picture->author_count; i++)
        free(search.authors[i].events);
    for (size_t i = 0; i < picture->event_count; i++)
        counts_clear(&search.shown[i]);
    counts_clear(&search.lengths);
    free(search.authors);
    free(search.shown);
    free(search.candidates);
}

void causes_clear(struct causes *causes)
{
    for (size_t i = 0; i < causes->event_count; i++)
        counts_clear(&causes->events[i].past);
    free(causes->events);
    free(causes->direct);
    *causes = (struct causes){};
}
