#include "cmd/lab/picture/packing.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/utf8.h"

/* Payloads get what the rest leaves of this size. As base64 it stays below 5 MB. */
constexpr int WANTED_SIZE = 3400000;
constexpr int PAYLOAD_MIN = 16;
constexpr int PAYLOAD_MAX = 2000;
constexpr int SAMPLES_MAX = 20000;
constexpr int VIAS = PICTURE_VIA_EXCHANGE + 1;
constexpr int ANSWERS = PICTURE_DIFFERENT + 1;

enum origin { ORIGIN_OWN, ORIGIN_UNKNOWN, ORIGIN_WRITER, ORIGIN_OTHER, ORIGINS };
enum payload { PAYLOAD_TEXT, PAYLOAD_BYTES, PAYLOAD_DELETE, PAYLOAD_INTERNAL };

/* What the reader knows of a node from the deliveries so far. */
struct lane {
    struct counts clock;
    uint32_t event; /* The last one. */
};

static void pack_number(struct text *bytes, uint64_t number)
{
    for (; number > 127; number >>= 7)
        text_add_bytes(bytes, &(uint8_t){(uint8_t)(number | 128)}, 1);
    text_add_bytes(bytes, &(uint8_t){(uint8_t)number}, 1);
}

static void pack_step(struct text *bytes, uint64_t from, uint64_t to)
{
    pack_number(bytes, to >= from ? 2 * (to - from) : 2 * (from - to) - 1);
}

static void pack_bytes(struct text *bytes, const char *data, size_t size)
{
    pack_number(bytes, size);
    if (size > 0)
        text_add_bytes(bytes, data, size);
}

static void pack_text(struct text *bytes, const char *text)
{
    pack_bytes(bytes, text, text ? strlen(text) : 0);
}

/* Only the entries that differ from base, and then a 0. */
static void pack_clock(struct text *bytes, const struct counts *base, const struct counts *clock)
{
    for (uint32_t i = 0; i < base->capacity || i < clock->capacity; i++) {
        if (counts_get(base, i) == counts_get(clock, i))
            continue;
        pack_number(bytes, i + 1);
        pack_step(bytes, counts_get(base, i), counts_get(clock, i));
    }
    pack_number(bytes, 0);
}

static void pack_names(struct text *bytes, const struct picture *picture)
{
    pack_number(bytes, picture->node_count);
    for (size_t i = 0; i < picture->node_count; i++)
        pack_text(bytes, picture->nodes[i]);
    pack_number(bytes, picture->author_count);
    for (size_t i = 0; i < picture->author_count; i++) {
        pack_text(bytes, picture->authors[i].name);
        pack_number(bytes, picture->authors[i].node);
    }
}

static void pack_event(struct text *bytes, const struct picture_event *event, struct lane *lane)
{
    pack_number(bytes, event->author);
    pack_number(bytes, event->seq);
    pack_clock(bytes, &lane->clock, &event->clock);
    pack_number(bytes, event->is_reissue ? event->replaces + 1 : 0);
    counts_copy(&lane->clock, &event->clock);
}

static enum origin origin_of(const struct picture_delivery *delivery, uint32_t writer)
{
    if (delivery->is_own)
        return ORIGIN_OWN;
    if (delivery->from == PICTURE_NONE)
        return ORIGIN_UNKNOWN;
    return delivery->from == writer ? ORIGIN_WRITER : ORIGIN_OTHER;
}

static void pack_deliveries(struct text *bytes, const struct picture *picture)
{
    struct lane *lanes = room_new((picture->node_count + 1) * sizeof(*lanes));
    uint64_t time_ms = 0;

    pack_number(bytes, picture->delivery_count);
    for (size_t i = 0; i < picture->delivery_count; i++) {
        const struct picture_delivery *delivery = &picture->deliveries[i];
        const struct picture_event *event = &picture->events[delivery->event];
        enum origin origin = origin_of(delivery, event->node);
        struct lane *lane = &lanes[delivery->node];

        pack_number(bytes,
                    ((delivery->time_ms - time_ms) * VIAS + delivery->via) * ORIGINS + origin);
        pack_number(bytes, delivery->node);
        time_ms = delivery->time_ms;
        if (origin == ORIGIN_OWN) {
            pack_event(bytes, event, lane);
            continue;
        }
        pack_step(bytes, lane->event, delivery->event);
        if (origin == ORIGIN_OTHER)
            pack_number(bytes, delivery->from);
        lane->event = delivery->event;
        counts_set(&lane->clock, event->author, event->seq);
    }
    for (size_t i = 0; i < picture->node_count; i++)
        counts_clear(&lanes[i].clock);
    free(lanes);
}

/* Links that a topology lacks are cuts from start to end. They would be walls everywhere. */
static bool is_drawn(const struct picture *picture, const struct picture_span *span)
{
    return span->kind != PICTURE_CUT || span->from_ms > 0 || span->to_ms < picture->end_ms;
}

static void pack_spans(struct text *bytes, const struct picture *picture)
{
    size_t count = 0;

    for (size_t i = 0; i < picture->span_count; i++)
        count += is_drawn(picture, &picture->spans[i]);
    pack_number(bytes, count);
    for (size_t i = 0; i < picture->span_count; i++) {
        const struct picture_span *span = &picture->spans[i];

        if (!is_drawn(picture, span))
            continue;
        pack_number(bytes, span->kind);
        pack_number(bytes, span->from_ms);
        pack_number(bytes, span->to_ms);
        pack_number(bytes, span->node);
        pack_number(bytes, span->other);
        pack_text(bytes, span->text);
    }
}

/* The page shows the events that a statement writes, and not the statement. */
static bool is_shown(const struct picture_mark *mark)
{
    return mark->kind != PICTURE_STATEMENT || !picture_statement_is(mark->text, PICTURE_WRITES);
}

static void pack_marks(struct text *bytes, const struct picture *picture)
{
    size_t count = 0;

    for (size_t i = 0; i < picture->mark_count; i++)
        count += is_shown(&picture->marks[i]);
    pack_number(bytes, count);
    for (size_t i = 0; i < picture->mark_count; i++) {
        const struct picture_mark *mark = &picture->marks[i];

        if (!is_shown(mark))
            continue;
        pack_number(bytes, mark->kind);
        pack_number(bytes, mark->time_ms);
        pack_number(bytes, mark->node);
        pack_text(bytes, mark->text);
        pack_clock(bytes, &(struct counts){}, &mark->clock);
    }
}

static void pack_exchanges(struct text *bytes, const struct picture *picture)
{
    uint64_t time_ms = 0;

    pack_number(bytes, picture->exchanges_left_out);
    pack_number(bytes, picture->exchange_count);
    for (size_t i = 0; i < picture->exchange_count; i++) {
        const struct picture_exchange *exchange = &picture->exchanges[i];

        pack_number(bytes, exchange->time_ms - time_ms);
        pack_number(bytes, exchange->took_ms * ANSWERS + exchange->answer);
        pack_number(bytes, exchange->node);
        pack_number(bytes, exchange->peer);
        time_ms = exchange->time_ms;
    }
}

static void pack_traffic(struct text *bytes, const struct picture *picture)
{
    size_t every = picture->traffic_count / SAMPLES_MAX + 1;

    pack_number(bytes, picture->traffic_count / every);
    for (size_t i = every - 1; i < picture->traffic_count; i += every) {
        pack_number(bytes, picture->traffic[i].time_ms);
        pack_number(bytes, picture->traffic[i].datagrams);
        pack_number(bytes, picture->traffic[i].bytes);
    }
}

static enum payload payload_of(const struct picture_event *event)
{
    if (event->is_internal)
        return PAYLOAD_INTERNAL;
    if (!event->data)
        return PAYLOAD_DELETE;
    return utf8_is_valid(event->data, event->size) ? PAYLOAD_TEXT : PAYLOAD_BYTES;
}

static void pack_payloads(struct text *bytes, const struct picture *picture)
{
    for (size_t i = 0; i < picture->event_count; i++) {
        const struct picture_event *event = &picture->events[i];
        size_t room = bytes->size < WANTED_SIZE ? WANTED_SIZE - bytes->size : 0;
        size_t share = room / (picture->event_count - i);
        size_t most = share < PAYLOAD_MIN ? PAYLOAD_MIN : share > PAYLOAD_MAX ? PAYLOAD_MAX : share;
        size_t key_size = event->key ? strlen(event->key) : 0;

        pack_number(bytes, key_size);
        if (key_size > 0)
            pack_bytes(bytes, event->key, key_size < most ? key_size : most);
        pack_number(bytes, payload_of(event));
        pack_number(bytes, event->size);
        pack_bytes(bytes, event->data, event->size < most ? event->size : most);
    }
}

void packing_write(const struct folder *folder, struct text *ret_bytes)
{
    pack_bytes(ret_bytes, folder->verdict.data, folder->verdict.size);
    pack_number(ret_bytes, folder->picture.end_ms);
    pack_names(ret_bytes, &folder->picture);
    pack_deliveries(ret_bytes, &folder->picture);
    pack_spans(ret_bytes, &folder->picture);
    pack_marks(ret_bytes, &folder->picture);
    pack_exchanges(ret_bytes, &folder->picture);
    pack_traffic(ret_bytes, &folder->picture);
    pack_payloads(ret_bytes, &folder->picture);
}
