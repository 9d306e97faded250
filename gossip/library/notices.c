#include "gossip/library/notices.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/library/service.h"

struct text_notice {
    struct text_notice *next;
    uint64_t after; /* So many notices of the ring come before it. */
    struct gossip_notice notice;
    char text[];
};

void notices_clear(struct notices *notices)
{
    while (notices->first != NULL) {
        struct text_notice *first = notices->first;

        notices->first = first->next;
        free(first);
    }
    free(notices->shown);
}

void notice_push(struct gossip *gossip, const struct gossip_notice *notice)
{
    struct notices *notices = &gossip->notices;

    if (notices->pushed - notices->popped == NOTICES_MAX)
        notices->lost++;
    else
        notices->ring[notices->pushed++ % NOTICES_MAX] = *notice;
}

void notice_push_text(struct gossip *gossip, const struct gossip_notice *notice, const char *text)
{
    struct notices *notices = &gossip->notices;
    struct text_notice *copy;
    size_t size;

    if (text == NULL) {
        notice_push(gossip, notice);
        return;
    }
    size = strlen(text) + 1;
    copy = notices->text_count == TEXT_NOTICES_MAX ? NULL : malloc(sizeof(*copy) + size);
    if (copy == NULL) {
        notices->lost++;
        return;
    }
    *copy = (struct text_notice){.after = notices->pushed, .notice = *notice};
    memcpy(copy->text, text, size);
    *(notices->first == NULL ? &notices->first : &notices->last->next) = copy;
    notices->last = copy;
    notices->text_count++;
}

void notices_push_all(struct gossip *gossip, const struct gossip_effects *effects)
{
    for (size_t i = 0; i < effects->notice_count; i++)
        notice_push_text(gossip, &effects->notices[i], effects->texts[i]);
}

int gossip_notice_pop(struct gossip *gossip, struct gossip_notice *ret_notice)
{
    struct notices *notices = &gossip->notices;

    free(notices->shown);
    notices->shown = NULL;
    if (notices->first != NULL && notices->first->after <= notices->popped) {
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

const char *gossip_notice_text(const struct gossip *gossip)
{
    return gossip->notices.shown == NULL ? "" : gossip->notices.shown->text;
}
