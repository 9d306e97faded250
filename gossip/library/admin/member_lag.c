#include "gossip/library/admin/member_lag.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/library/handle.h"
#include "gossip/library/read.h"
#include "gossip/library/readable.h"
#include "gossip/members/members.h"
#include "gossip/membership.h"
#include "gossip/state/outbox.h"

/* One look reads the newest event of at most so many authors. The next one goes on. */
constexpr int CLOCKS_MAX = 64;
/* Up to so many pairs of a member and an author, the age is exact. */
constexpr int AGES_MAX = 256;

void newest_clocks_clear(struct newest_clocks *newest)
{
    for (size_t i = 0; i < newest->count; i++)
        gossip_vclock_clear(&newest->items[i]);
    free(newest->items);
    *newest = (struct newest_clocks){};
}

static int read_newest(struct gossip *gossip)
{
    const struct gossip_node *node = gossip->node;
    struct newest_clocks *newest = &gossip->newest_clocks;
    size_t count = node->authors.count;
    unsigned reads = 0;
    int error = GOSSIP_OK;

    if (count > newest->count) {
        struct gossip_vclock *items = reallocarray(newest->items, count, sizeof(*items));

        if (items == nullptr)
            return GOSSIP_ERR_NOMEM;
        memset(items + newest->count, 0, (count - newest->count) * sizeof(*items));
        newest->items = items;
        newest->count = count;
    }
    if (newest->read_at == node->now_ms + node->delivery)
        return GOSSIP_OK;
    newest->read_at = node->now_ms + node->delivery;
    for (size_t i = 0; i < count && reads < CLOCKS_MAX && error >= 0; i++) {
        uint32_t number = (uint32_t)(newest->next++ % count);
        const struct author *author = node->authors.items[number];
        struct gossip_dot dot = {number, author_have(author)};
        struct gossip_event event;

        if (members_is_self(node, author->stored.key) || dot.seq <= author->stored.floor ||
            gossip_vclock_get(&newest->items[number], number) == dot.seq)
            continue;
        reads++;
        error = gossip_event_get(gossip, dot, &event);
        if (error == GOSSIP_OK)
            error = gossip_vclock_copy(&newest->items[number], event.clock);
    }
    return error;
}

/* Puts all that the peer is known to have into has. */
static int gather(struct gossip *gossip, const struct peer *peer, struct gossip_vclock *has)
{
    const struct authors *authors = &gossip->node->authors;
    int error = node_keeps_events(gossip->node) ? read_newest(gossip) : GOSSIP_OK;

    if (error >= 0)
        error = gossip_vclock_copy(has, &peer->holdings.clock);
    for (uint32_t i = 0; i < authors->count && error >= 0; i++) {
        uint64_t written = author_have(authors->items[i]);

        if (written == 0 ||
            memcmp(authors->items[i]->stored.key, peer->certificate.key, GOSSIP_KEY_SIZE) != 0)
            continue;
        error = gossip_vclock_raise(has, i, written);
        if (error >= 0 && i < gossip->newest_clocks.count)
            error = gossip_vclock_merge(has, &gossip->newest_clocks.items[i]);
    }
    return error;
}

static int note_oldest(void *context, const struct gossip_record *record)
{
    uint64_t *oldest_ms = context;
    struct frame frame;

    if (record->as.event.is_damaged ||
        !frame_read(record->as.event.body, record->as.event.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    if (frame_time_ms(&frame) < *oldest_ms)
        *oldest_ms = frame_time_ms(&frame);
    return 1;
}

/* Lowers *oldest_ms to the time of the first stored event that has lacks, for each of these
 * authors. */
static int read_oldest(struct gossip_node *node, const struct gossip_vclock *has, uint32_t first,
                       size_t count, uint64_t *oldest_ms)
{
    int error = GOSSIP_OK;

    for (uint32_t i = first; i < first + count && error >= 0; i++)
        error = events_read(&node->contexts, i, gossip_vclock_get(has, i) + 1,
                            author_have(node->authors.items[i]), note_oldest, oldest_ms);
    return error < 0 ? error : GOSSIP_OK;
}

int member_lag(struct gossip *gossip, size_t index, bool wants_age, struct member_lag *ret_lag)
{
    struct gossip_node *node = gossip->node;
    struct member_lag lag = {.since_ms = UINT64_MAX};
    struct gossip_vclock has = {};
    uint64_t most_lacks = 0;
    uint32_t most_lacked = 0;
    int error = check_readable(gossip);

    if (error >= 0)
        error = gather(gossip, node->peers.items[index], &has);
    for (uint32_t i = 0; i < node->authors.count && error >= 0; i++) {
        const struct author *author = node->authors.items[i];
        uint64_t lacks = less(author_have(author), gossip_vclock_get(&has, i));

        lag.lacks = least(lag.lacks + lacks, GOSSIP_COUNTER_MAX);
        lag.lacks_pruned |= lacks > 0 && gossip_vclock_get(&has, i) < author->stored.floor;
        if (lacks > most_lacks) {
            most_lacks = lacks;
            most_lacked = i;
        }
    }
    lag.is_known = error >= 0 && (node->peers.items[index]->holdings.is_known || has.count > 0);
    if (lag.is_known && lag.lacks > 0 && wants_age)
        error = node->peers.count * node->authors.count > AGES_MAX
                    ? read_oldest(node, &has, most_lacked, 1, &lag.since_ms)
                    : read_oldest(node, &has, 0, node->authors.count, &lag.since_ms);
    gossip_vclock_clear(&has);
    if (error >= 0)
        *ret_lag = lag;
    return error;
}

int gossip_member_lacks_since(struct gossip *gossip, size_t index, uint64_t *ret_time_ms)
{
    struct gossip_node *node = gossip->node;
    uint64_t oldest_ms = UINT64_MAX;
    int error = index > node->peers.count ? GOSSIP_ERR_NOT_FOUND : check_readable(gossip);

    host_note_look_at(gossip, index);
    if (error >= 0 && index < node->peers.count)
        error = read_oldest(node, &node->peers.items[index]->holdings.clock, 0, node->authors.count,
                            &oldest_ms);
    if (error < 0 || oldest_ms == UINT64_MAX)
        return error < 0 ? error : 0;
    if (ret_time_ms != nullptr)
        *ret_time_ms = oldest_ms;
    return 1;
}
