#include "cmd/lab/picture/picture.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cmd/lab/base/allocate.h"

void picture_clear(struct picture *picture)
{
    for (size_t i = 0; i < picture->node_count; i++)
        free(picture->nodes[i]);
    for (size_t i = 0; i < picture->author_count; i++)
        free(picture->authors[i].name);
    for (size_t i = 0; i < picture->event_count; i++) {
        counts_clear(&picture->events[i].clock);
        free(picture->events[i].data);
        free(picture->events[i].key);
    }
    for (size_t i = 0; i < picture->span_count; i++)
        free(picture->spans[i].text);
    for (size_t i = 0; i < picture->mark_count; i++) {
        counts_clear(&picture->marks[i].clock);
        free(picture->marks[i].text);
    }
    for (size_t i = 0; i < picture->fault_count; i++)
        free(picture->faults[i].text);
    free(picture->faults);
    free(picture->exchanges);
    free(picture->title);
    free(picture->nodes);
    free(picture->authors);
    free(picture->events);
    free(picture->deliveries);
    free(picture->spans);
    free(picture->marks);
    free(picture->traffic);
    *picture = (struct picture){};
}

static struct counts copy_clock(const struct counts *clock)
{
    struct counts copy = {};

    counts_copy(&copy, clock);
    return copy;
}

static void reach(struct picture *picture, uint64_t time_ms)
{
    if (picture->end_ms < time_ms)
        picture->end_ms = time_ms;
}

uint32_t picture_add_node(struct picture *picture, const char *name)
{
    *ROOM_ADD(picture->nodes, picture->node_count, picture->node_capacity) = room_string(name);
    return (uint32_t)picture->node_count - 1;
}

uint32_t picture_add_author(struct picture *picture, const char *name, uint32_t node)
{
    *ROOM_ADD(picture->authors, picture->author_count, picture->author_capacity) =
        (struct picture_author){room_string(name), node};
    return (uint32_t)picture->author_count - 1;
}

uint32_t picture_add_event(struct picture *picture, const struct picture_event *event)
{
    uint32_t number = (uint32_t)picture->event_count;
    struct picture_event copy = *event;

    copy.clock = copy_clock(&event->clock);
    copy.data = event->data ? room_copy(event->data, event->size) : nullptr;
    copy.key = room_string(event->key);
    *ROOM_ADD(picture->events, picture->event_count, picture->event_capacity) = copy;
    picture_add_delivery(picture, &(struct picture_delivery){.time_ms = copy.time_ms,
                                                             .event = number,
                                                             .node = copy.node,
                                                             .from = PICTURE_NONE,
                                                             .is_own = true});
    return number;
}

void picture_add_delivery(struct picture *picture, const struct picture_delivery *delivery)
{
    *ROOM_ADD(picture->deliveries, picture->delivery_count, picture->delivery_capacity) = *delivery;
    reach(picture, delivery->time_ms);
}

void picture_add_exchange(struct picture *picture, const struct picture_exchange *exchange)
{
    *ROOM_ADD(picture->exchanges, picture->exchange_count, picture->exchange_capacity) = *exchange;
    reach(picture, exchange->time_ms + exchange->took_ms);
}

void picture_add_span(struct picture *picture, const struct picture_span *span)
{
    struct picture_span copy = *span;

    copy.text = room_string(span->text);
    *ROOM_ADD(picture->spans, picture->span_count, picture->span_capacity) = copy;
    reach(picture, copy.to_ms);
}

void picture_add_mark(struct picture *picture, const struct picture_mark *mark)
{
    struct picture_mark copy = *mark;

    copy.text = room_string(mark->text);
    copy.clock = copy_clock(&mark->clock);
    *ROOM_ADD(picture->marks, picture->mark_count, picture->mark_capacity) = copy;
    reach(picture, copy.time_ms);
}

void picture_add_fault(struct picture *picture, const struct picture_fault *fault, const char *text)
{
    struct picture_fault copy = *fault;

    copy.text = room_string(text);
    *ROOM_ADD(picture->faults, picture->fault_count, picture->fault_capacity) = copy;
    reach(picture, copy.time_ms);
}

void picture_add_traffic(struct picture *picture, const struct picture_traffic *traffic)
{
    *ROOM_ADD(picture->traffic, picture->traffic_count, picture->traffic_capacity) = *traffic;
    reach(picture, traffic->time_ms);
}

const char *picture_via_word(enum picture_via via)
{
    return via == PICTURE_VIA_PUSH ? "push" : via == PICTURE_VIA_EXCHANGE ? "exchange" : nullptr;
}

const char *picture_answer_words(enum picture_answer answer)
{
    return answer == PICTURE_UNANSWERED ? "no answer"
           : answer == PICTURE_IN_STEP  ? "in step"
                                        : "not in step";
}

bool picture_statement_is(const char *statement, const char *verbs)
{
    const char *verb = statement + (strncmp(statement, "end of ", 7) == 0 ? 7 : 0);
    size_t length = strcspn(verb, " \t");

    while (*verbs) {
        size_t other = strcspn(verbs, " \t");

        if (other == length && strncasecmp(verb, verbs, length) == 0)
            return true;
        verbs += other + (verbs[other] != '\0');
    }
    return false;
}
