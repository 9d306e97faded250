#include "cmd/lab/picture/export/lack.h"

#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/base/event_set.h"

struct lacker {
    struct event_set events;
    uint64_t count;
    uint64_t told;
    bool is_out;
    const struct counts *counted; /* If it is evicted: its events count up to here. */
};

struct lack {
    const struct picture *picture;
    struct lacker *nodes;
    struct event_set voided;
    uint32_t written_count;
};

static void set_lacked(struct lack *lack, uint32_t node, uint32_t event, bool is_lacked)
{
    struct lacker *lacker = &lack->nodes[node];

    is_lacked = is_lacked && !lacker->is_out && !event_set_has(&lack->voided, event);
    if (is_lacked == event_set_has(&lacker->events, event))
        return;
    if (is_lacked) {
        event_set_add(&lacker->events, event);
        lacker->count++;
    } else {
        event_set_remove(&lacker->events, event);
        lacker->count--;
    }
}

static void make_void(struct lack *lack, uint32_t event)
{
    event_set_add(&lack->voided, event);
    for (uint32_t node = 0; node < lack->picture->node_count; node++)
        set_lacked(lack, node, event, false);
}

static bool includes(const struct counts *clock, const struct picture_event *event)
{
    return counts_get(clock, event->author) >= event->seq;
}

static void void_if_cut(struct lack *lack, uint32_t number)
{
    const struct picture_event *event = &lack->picture->events[number];
    const struct counts *counted = lack->nodes[lack->picture->authors[event->author].node].counted;

    if (counted && !includes(counted, event))
        make_void(lack, number);
}

static void apply_delivery(struct lack *lack, const struct picture_delivery *delivery)
{
    const struct picture_event *event = &lack->picture->events[delivery->event];

    if (delivery->is_own) {
        lack->written_count++;
        void_if_cut(lack, delivery->event);
        for (uint32_t node = 0; node < lack->picture->node_count; node++)
            set_lacked(lack, node, delivery->event, true);
        if (event->is_reissue && event->replaces != PICTURE_NONE)
            make_void(lack, event->replaces);
    }
    set_lacked(lack, delivery->node, delivery->event, false);
}

static void apply_mark(struct lack *lack, const struct picture_mark *mark)
{
    if (mark->kind == PICTURE_STATEMENT || mark->kind == PICTURE_NOTICE ||
        mark->node == PICTURE_NONE)
        return;
    if (mark->kind == PICTURE_EVICTION)
        lack->nodes[mark->node].counted = &mark->clock;
    if (mark->kind != PICTURE_RESTORE && mark->kind != PICTURE_FLOOR)
        lack->nodes[mark->node].is_out = true;
    for (uint32_t event = 0; event < lack->written_count; event++) {
        bool is_included = includes(&mark->clock, &lack->picture->events[event]);

        if (mark->kind == PICTURE_EVICTION)
            void_if_cut(lack, event);
        if (lack->nodes[mark->node].is_out || (mark->kind == PICTURE_FLOOR && is_included))
            set_lacked(lack, mark->node, event, false);
        else if (mark->kind == PICTURE_RESTORE && !is_included)
            set_lacked(lack, mark->node, event, true);
    }
}

void lack_follow(const struct picture *picture, lack_change *change, void *context)
{
    struct lack lack = {picture, room_new((picture->node_count + 1) * sizeof(*lack.nodes))};
    size_t delivery = 0;
    size_t mark = 0;

    while (delivery < picture->delivery_count || mark < picture->mark_count) {
        uint64_t now_ms = mark < picture->mark_count ? picture->marks[mark].time_ms : UINT64_MAX;

        if (delivery < picture->delivery_count && picture->deliveries[delivery].time_ms < now_ms)
            now_ms = picture->deliveries[delivery].time_ms;
        while (delivery < picture->delivery_count &&
               picture->deliveries[delivery].time_ms <= now_ms)
            apply_delivery(&lack, &picture->deliveries[delivery++]);
        while (mark < picture->mark_count && picture->marks[mark].time_ms <= now_ms)
            apply_mark(&lack, &picture->marks[mark++]);
        for (uint32_t node = 0; node < picture->node_count; node++) {
            if (lack.nodes[node].told != lack.nodes[node].count)
                change(context, node, now_ms, lack.nodes[node].count);
            lack.nodes[node].told = lack.nodes[node].count;
        }
    }
    for (size_t node = 0; node < picture->node_count; node++)
        event_set_clear(&lack.nodes[node].events);
    event_set_clear(&lack.voided);
    free(lack.nodes);
}
