#include "gossip/library/notices.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/library/handle.h"
#include "gossip/sync/progress/readiness.h"

struct text_notice {
    struct text_notice *next;
    uint64_t after; /* So many notices of the ring come before it. */
    struct gossip_notice notice;
    char text[];
};

void notices_clear(struct notices *notices)
{
    while (notices->first != nullptr) {
        struct text_notice *first = notices->first;

        notices->first = first->next;
        free(first);
    }
    free(notices->shown);
}

static void push(struct notices *notices, const struct gossip_notice *notice, const char *text)
{
    struct text_notice *copy;
    size_t size;

    if (text == nullptr) {
        if (notices->pushed - notices->popped == NOTICES_MAX)
            notices->lost++;
        else
            notices->ring[notices->pushed++ % NOTICES_MAX] = *notice;
        return;
    }
    size = strlen(text) + 1;
    copy = notices->text_count == TEXT_NOTICES_MAX ? nullptr : malloc(sizeof(*copy) + size);
    if (copy == nullptr) {
        notices->lost++;
        return;
    }
    *copy = (struct text_notice){.after = notices->pushed, .notice = *notice};
    memcpy(copy->text, text, size);
    *(notices->first == nullptr ? &notices->first : &notices->last->next) = copy;
    notices->last = copy;
    notices->text_count++;
}

void notice_push_text(struct gossip *gossip, const struct gossip_notice *notice, const char *text)
{
    push(&gossip->notices, notice, text);
    if (gossip->logged != nullptr)
        push(gossip->logged, notice, text);
}

void notice_push(struct gossip *gossip, const struct gossip_notice *notice)
{
    notice_push_text(gossip, notice, nullptr);
}

void notice_push_kind(struct gossip *gossip, enum gossip_notice_kind kind)
{
    notice_push(gossip, &(struct gossip_notice){.kind = kind});
}

/* A client of a socket is told in its answer, and the server's log needs no line for a read. */
void notice_reading(struct gossip *gossip)
{
    bool lacks_values = !readiness_has_values(gossip->node);

    if (gossip->requester != REQUESTER_PROGRAM)
        return;
    if (lacks_values && !gossip->is_told_incomplete)
        push(&gossip->notices, &(struct gossip_notice){.kind = GOSSIP_NOTICE_INCOMPLETE}, nullptr);
    gossip->is_told_incomplete = lacks_values;
}

void notices_push_all(struct gossip *gossip, const struct gossip_effects *effects)
{
    bool has_changed = false;

    for (size_t i = 0; i < effects->notice_count; i++) {
        notice_push_text(gossip, &effects->notices[i], effects->texts[i]);
        has_changed = has_changed || effects->notices[i].kind == GOSSIP_NOTICE_TAKEN_BACK;
    }
    /* A cut has changed values without an event. The program gets GOSSIP_NOTICE_VALUES, as for all
     * such changes. The server's log needs none, since it has just named the keys. */
    if (has_changed)
        push(&gossip->notices, &(struct gossip_notice){.kind = GOSSIP_NOTICE_VALUES}, nullptr);
}

void notices_push_taken_back(struct gossip *gossip, const struct gossip_effects *effects)
{
    struct gossip_notice rest = {.kind = GOSSIP_NOTICE_TAKEN_BACK};

    for (size_t i = 0; i < effects->notice_count; i++) {
        const struct gossip_notice *notice = &effects->notices[i];

        if (notice->kind != GOSSIP_NOTICE_TAKEN_BACK)
            continue;
        rest.dot = notice->dot;
        if (notice->number > 0)
            rest.number += notice->number;
        else if (gossip->notices.text_count >= TEXT_NOTICES_MAX / 2)
            rest.number++;
        else
            notice_push_text(gossip, notice, effects->texts[i]);
    }
    if (rest.number > 0)
        notice_push(gossip, &rest);
    if (rest.dot.seq > 0)
        push(&gossip->notices, &(struct gossip_notice){.kind = GOSSIP_NOTICE_VALUES}, nullptr);
}

int notices_copy_from_now(struct gossip *gossip)
{
    const struct notices *notices = &gossip->notices;
    const struct text_notice *text = notices->first;

    gossip->logged = calloc(1, sizeof(*gossip->logged));
    if (gossip->logged == nullptr)
        return GOSSIP_ERR_NOMEM;
    for (uint64_t i = notices->popped; i <= notices->pushed; i++) {
        for (; text != nullptr && text->after <= i; text = text->next)
            push(gossip->logged, &text->notice, text->text);
        if (i < notices->pushed)
            push(gossip->logged, &notices->ring[i % NOTICES_MAX], nullptr);
    }
    gossip->logged->lost += notices->lost;
    return GOSSIP_OK;
}

int notices_pop(struct notices *notices, struct gossip_notice *ret_notice)
{
    free(notices->shown);
    notices->shown = nullptr;
    if (notices->first != nullptr && notices->first->after <= notices->popped) {
        notices->shown = notices->first;
        notices->first = notices->first->next;
        notices->text_count--;
        *ret_notice = notices->shown->notice;
    } else if (notices->popped < notices->pushed) {
        *ret_notice = notices->ring[notices->popped++ % NOTICES_MAX];
    } else if (notices->lost > 0) {
        *ret_notice = (struct gossip_notice){.kind = GOSSIP_NOTICE_LOST, .number = notices->lost};
        notices->lost = 0;
    } else {
        return 0;
    }
    return 1;
}

const char *notices_text(const struct notices *notices)
{
    return notices->shown == nullptr ? "" : notices->shown->text;
}

int gossip_notice_pop(struct gossip *gossip, struct gossip_notice *ret_notice)
{
    struct gossip_notice unwanted;

    return notices_pop(&gossip->notices, ret_notice != nullptr ? ret_notice : &unwanted);
}

const char *gossip_notice_text(const struct gossip *gossip)
{
    return notices_text(&gossip->notices);
}

int host_notice_pop(struct gossip *gossip, struct gossip_notice *ret_notice)
{
    return notices_pop(gossip->logged, ret_notice);
}

const char *host_notice_text(const struct gossip *gossip)
{
    return notices_text(gossip->logged);
}
