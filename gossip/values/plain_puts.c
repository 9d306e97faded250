#include "gossip/values/plain_puts.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/values/siblings.h"

constexpr int NEIGHBOURS = 64;         /* So many deliveries are looked at together, */
constexpr int NEIGHBOUR_BYTES = 65536; /* unless they have more bytes than this. */
constexpr int SMALL_SIZE = 1024;       /* A larger event shares its pages with few others. */
constexpr int MARKS_PER_BYTE = 4;
constexpr int BYTES_MAX = 4 << 20; /* Of all marks. */

enum mark { MARK_UNKNOWN, MARK_OTHER, MARK_PLAIN };

/* Of one author's events. */
struct marks {
    uint64_t floor; /* They begin above this seq. */
    uint8_t *bytes;
    size_t size;
};

struct plain_puts {
    struct marks *authors;
    size_t count;
    size_t bytes;
    uint64_t misses;
};

struct look {
    const struct gossip_node *node;
    struct plain_puts *puts;
    uint64_t until; /* The last delivery to look at. */
    uint64_t delivery;
    size_t bytes;
};

static void forget(struct plain_puts *puts)
{
    for (size_t i = 0; i < puts->count; i++)
        free(puts->authors[i].bytes);
    free(puts->authors);
    *puts = (struct plain_puts){};
}

void plain_puts_destroy(struct plain_puts *puts)
{
    if (puts != nullptr)
        forget(puts);
    free(puts);
}

static enum mark mark_of(const struct plain_puts *puts, struct gossip_dot dot)
{
    const struct marks *marks = dot.author < puts->count ? &puts->authors[dot.author] : nullptr;
    uint64_t place = marks == nullptr ? 0 : dot.seq - marks->floor - 1;

    if (marks == nullptr || place / MARKS_PER_BYTE >= marks->size)
        return MARK_UNKNOWN;
    return (enum mark)(marks->bytes[place / MARKS_PER_BYTE] >> place % MARKS_PER_BYTE * 2 & 3);
}

/* Gives an author marks for all its events above the floor. Returns NULL if there is no room. */
static struct marks *cover(const struct gossip_node *node, struct plain_puts *puts, uint32_t number)
{
    const struct gossip_author_record *stored = &node->authors.items[number]->stored;
    struct marks *marks;
    uint64_t size;
    uint8_t *bytes;

    if (number >= puts->count) {
        marks = realloc(puts->authors, node->authors.count * sizeof(*marks));
        if (marks == nullptr)
            return nullptr;
        memset(marks + puts->count, 0, (node->authors.count - puts->count) * sizeof(*marks));
        puts->authors = marks;
        puts->count = node->authors.count;
    }
    marks = &puts->authors[number];
    if (marks->floor != stored->floor) {
        puts->bytes -= marks->size;
        free(marks->bytes);
        *marks = (struct marks){.floor = stored->floor};
    }
    size = (stored->have - marks->floor) / MARKS_PER_BYTE + 1;
    if (size <= marks->size)
        return marks;
    if (size - marks->size > BYTES_MAX - puts->bytes ||
        (bytes = realloc(marks->bytes, (size_t)size)) == nullptr)
        return nullptr;
    memset(bytes + marks->size, 0, (size_t)size - marks->size);
    puts->bytes += (size_t)size - marks->size;
    *marks = (struct marks){marks->floor, bytes, (size_t)size};
    return marks;
}

static int note(void *context, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    struct look *look = context;
    const uint8_t *payload;
    struct beside beside;
    struct marks *marks;
    struct frame frame;
    uint64_t place;
    size_t size;
    bool is_plain;

    if (event->delivery > look->until)
        return 1;
    /* A damaged event gets no mark. Whoever needs it reads it, and reports that. */
    if (event->is_damaged || event->author >= look->node->authors.count)
        return 0;
    look->delivery = event->delivery;
    look->bytes += event->body_size;
    marks = cover(look->node, look->puts, event->author);
    place = marks == nullptr ? 0 : event->seq - marks->floor - 1;
    if (marks != nullptr && place / MARKS_PER_BYTE < marks->size &&
        frame_read(event->body, event->body_size, &frame)) {
        beside_field_find(&frame, &beside);
        is_plain = beside.count == 0 && payload_find(&frame, &payload, &size);
        marks->bytes[place / MARKS_PER_BYTE] |=
            (uint8_t)((is_plain ? MARK_PLAIN : MARK_OTHER) << place % MARKS_PER_BYTE * 2);
    }
    return look->bytes > NEIGHBOUR_BYTES;
}

int plain_puts_has(struct gossip_node *node, struct plain_puts **puts, struct gossip_dot dot)
{
    struct look look = {.node = node, .until = UINT64_MAX};
    int result = GOSSIP_OK;

    if (*puts == nullptr && (*puts = calloc(1, sizeof(**puts))) == nullptr)
        return GOSSIP_ERR_NOMEM;
    look.puts = *puts;
    if (cover(node, *puts, dot.author) == nullptr)
        return 0;
    if (mark_of(*puts, dot) == MARK_UNKNOWN)
        result = events_read(&node->contexts, dot.author, dot.seq, dot.seq, note, &look);
    /* The neighbours pay only once listings have come through a good part of the store. */
    if (result >= 0 && look.delivery != 0 && look.bytes <= SMALL_SIZE &&
        ++(*puts)->misses > (node->delivery - node->floor.marks.passed) / NEIGHBOURS / 2) {
        uint64_t before = (look.delivery - 1) / NEIGHBOURS * NEIGHBOURS;

        look.until = before + NEIGHBOURS;
        result = events_follow(&node->contexts, before, note, &look);
    }
    return result < 0 ? result : mark_of(*puts, dot) == MARK_PLAIN;
}
