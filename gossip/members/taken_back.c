#include "gossip/members/taken_back.h"

#include <string.h>

#include "gossip/state/outbox.h"
#include "gossip/values/kept.h"

/* A cut is handled in one step, which must stay short. So we read at most this many of the newest
 * events. */
enum { READ_MAX = 4096 };

struct telling {
    struct gossip_node *node;
    uint32_t author;
    uint64_t told;
    uint64_t untold;
};

static int tell(struct telling *telling, uint64_t seq, const struct frame *frame)
{
    struct gossip_notice notice = {.kind = GOSSIP_NOTICE_TAKEN_BACK, .dot = {telling->author, seq}};
    char key[GOSSIP_VALUE_KEY_MAX + 1];

    if (!frame_copy_key(frame, key))
        return GOSSIP_OK;
    if (telling->told++ < READ_MAX)
        return batch_notice_text(&telling->node->batch, &notice, key);
    telling->untold++;
    return GOSSIP_OK;
}

static int tell_stored(void *context, const struct gossip_record *record)
{
    struct frame frame;

    if (!frame_read(record->as.event.body, record->as.event.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    return tell(context, record->as.event.seq, &frame);
}

static int tell_kept(struct telling *telling, const struct author *author, uint64_t counted)
{
    struct kept_event kept = {0};
    int result = GOSSIP_OK;

    while (result >= 0 && (result = kept_next(kept_of(telling->node), NULL, &kept)) > 0) {
        if (place_key(&kept.place)[0] != '\0' && kept.excerpt.seq >= author->stored.cut &&
            kept.excerpt.seq <= counted &&
            memcmp(kept.excerpt.author, author->stored.id, GOSSIP_ID_SIZE) == 0)
            result = tell(telling, kept.excerpt.seq, &kept.excerpt.frame);
    }
    kept_event_clear(&kept);
    return result;
}

int taken_back_tell(struct gossip_node *node, const struct author *author, uint64_t counted)
{
    struct telling telling = {.node = node, .author = author->stored.number};
    uint64_t cut = author->stored.cut;
    uint64_t first = cut > author->stored.floor ? cut : author->stored.floor + 1;
    int error;

    if (counted < cut || !node_keeps_events(node))
        return GOSSIP_OK;
    if (counted >= first + READ_MAX) {
        telling.untold = counted + 1 - READ_MAX - first;
        first += telling.untold;
    }
    error = events_read(&node->contexts, telling.author, first, counted, tell_stored, &telling);
    if (error >= 0 && cut <= author->stored.floor)
        error = tell_kept(&telling, author, counted);
    if (error < 0 || telling.untold == 0)
        return error;
    return node_notice(node, GOSSIP_NOTICE_TAKEN_BACK, NO_PEER,
                       (struct gossip_dot){telling.author, cut}, telling.untold);
}
