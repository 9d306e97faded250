#include "gossip/members/taken_back.h"

#include "gossip/base/least.h"
#include "gossip/state/outbox.h"
#include "gossip/values/kept.h"

/* A cut is handled in one step, which must stay short. So we read at most this many of the newest
 * events, and name no more. */
constexpr int NAMED_MAX = 4096;

static int tell(struct gossip_node *node, struct gossip_dot dot, const char *key)
{
    struct gossip_notice notice = {.kind = GOSSIP_NOTICE_TAKEN_BACK, .dot = dot};

    return batch_notice_text(&node->batch, &notice, key);
}

static int tell_count(struct gossip_node *node, const struct author *author, uint64_t count)
{
    struct gossip_dot cut = {author->stored.number, author->stored.cut};

    return count == 0 ? GOSSIP_OK
                      : node_notice(node, GOSSIP_NOTICE_TAKEN_BACK, NO_PEER, cut, count);
}

static int tell_stored(void *context, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct frame frame;

    if (!frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    if (!frame_copy_key(&frame, key))
        return GOSSIP_OK;
    return tell(context, (struct gossip_dot){event->author, event->seq}, key);
}

int taken_back_tell(struct gossip_node *node, struct author *author, uint64_t counted)
{
    uint64_t first = most(author->stored.cut, author->stored.floor + 1);
    uint64_t unread = counted >= first + NAMED_MAX ? counted + 1 - NAMED_MAX - first : 0;
    size_t notices = node->batch.notice_count;
    int error;

    if (counted < author->stored.cut || !node_keeps_events(node))
        return GOSSIP_OK;
    error = events_read(&node->contexts, author->stored.number, first + unread, counted,
                        tell_stored, node);
    if (author->stored.cut <= author->stored.floor && author->unnamed.last == 0) {
        author->unnamed = (struct unnamed){counted, node->batch.notice_count - notices};
        node->has_unnamed = true;
    }
    return error < 0 ? error : tell_count(node, author, unread);
}

static int tell_kept(void *context, const struct place *place)
{
    struct gossip_node *node = context;
    struct author *author = authors_get(&node->authors, place_author(place));
    uint64_t seq = place_seq(place);

    if (author == nullptr || seq > author->unnamed.last || !author_is_contested(author, seq) ||
        place_key(place)[0] == '\0')
        return GOSSIP_OK;
    if (author->unnamed.found++ >= NAMED_MAX)
        return GOSSIP_OK;
    return tell(node, (struct gossip_dot){author->stored.number, seq}, place_key(place));
}

int taken_back_finish(struct gossip_node *node)
{
    int error;

    if (!node->has_unnamed)
        return GOSSIP_OK;
    node->has_unnamed = false;
    error = kept_visit_places(kept_of(node), tell_kept, node);
    for (struct author *author = node->authors.cut; author != nullptr; author = author->next_cut) {
        if (error >= 0 && author->unnamed.found > NAMED_MAX)
            error = tell_count(node, author, author->unnamed.found - NAMED_MAX);
        author->unnamed = (struct unnamed){};
    }
    return error;
}
