#include "gossip/members/absence.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/least.h"

/* The meta record has, for each member that is away, its node id and the milliseconds. */
static const char name[] = "away";

enum { ENTRY_SIZE = GOSSIP_ID_SIZE + 8, ENTRIES_MAX = 32768, HOURS = 720 };

uint64_t absence_ms(const struct gossip_node *node, const struct peer *peer)
{
    return peer->absence.before_ms + (node->now_ms - peer->absence.since_ms);
}

uint64_t absence_limit_ms(const struct gossip_node *node, const struct certificate *member)
{
    uint64_t expiry_ms = rights_expiry_ms(member->rights);

    return expiry_ms != 0 ? expiry_ms : node->options.absent_ms;
}

bool absence_is_over_limit(const struct gossip_node *node, const struct peer *peer)
{
    return peer->state != GOSSIP_PEER_ALIVE &&
           absence_ms(node, peer) >= absence_limit_ms(node, &peer->certificate);
}

/* The wall clock tells of a machine that slept. Half the limit leaves room for clocks that differ.
 */
bool absence_was_long(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t limit_ms = least(absence_limit_ms(node, &peer->certificate),
                              absence_limit_ms(node, &node->identity->certificate));

    return peer->absence.was_long || absence_ms(node, peer) >= limit_ms / 2 ||
           node->wall_ms >= peer->absence.since_wall_ms + limit_ms / 2;
}

void absence_end(struct gossip_node *node, struct peer *peer, uint64_t ago_ms)
{
    if (ago_ms > absence_ms(node, peer))
        return;
    peer->absence.was_long = absence_was_long(node, peer);
    peer->absence.before_ms = ago_ms;
    peer->absence.since_ms = node->now_ms;
    peer->absence.since_wall_ms = node->wall_ms;
    if (peer->absence.saved_ms > ago_ms)
        node->absences_ms = 0; /* Or the next start would give it up too early. */
}

void absence_note_in_step(struct peer *peer)
{
    peer->absence.was_in_step = true;
    peer->absence.was_long = false;
}

bool absence_is_indirect(const struct gossip_node *node, const struct peer *peer)
{
    return peer->state != GOSSIP_PEER_ALIVE && peer->end == NULL &&
           peer->reported.fresh_ms > node->now_ms;
}

uint64_t absence_settled_ms(const struct gossip_node *node, const struct peer *peer)
{
    return peer->state == GOSSIP_PEER_SILENT ? peer->heard_ms + node_periods(node, 30) : 0;
}

uint64_t absence_hour_ms(const struct gossip_node *node)
{
    return most(node->options.absent_ms / HOURS, node->options.period_ms);
}

void absence_start(struct gossip_node *node)
{
    node->absences_ms = node->now_ms + absence_hour_ms(node);
}

static uint64_t time_to_save(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t ms = absence_ms(node, peer);

    if (peer->state == GOSSIP_PEER_ALIVE || peer->end != NULL || peer->has_left ||
        absence_is_indirect(node, peer) || ms < absence_hour_ms(node))
        return 0;
    /* Past the limit the time still counts, for `remove --silent-for`, but less and less often. */
    for (uint64_t limit_ms = absence_limit_ms(node, &peer->certificate); ms >= limit_ms;
         limit_ms *= 2) {
        if (ms < 2 * limit_ms)
            return limit_ms;
    }
    return ms;
}

int absence_time(struct gossip_node *node)
{
    size_t count = node->peers.count < ENTRIES_MAX ? node->peers.count : ENTRIES_MAX;
    struct writer writer = {.capacity = count * ENTRY_SIZE};
    bool has_changed = false;

    if (node->absences_ms > node->now_ms || node->space.is_read_only || node->floor.table == NULL)
        return GOSSIP_OK;
    node->absences_ms = node->now_ms + absence_hour_ms(node);
    for (size_t i = 0; i < count && !has_changed; i++)
        has_changed =
            time_to_save(node, node->peers.items[i]) != node->peers.items[i]->absence.saved_ms;
    if (!has_changed)
        return GOSSIP_OK;
    writer.data = arena_alloc(&node->batch.arena, writer.capacity);
    if (writer.data == NULL)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = 0; i < count; i++) {
        struct peer *peer = node->peers.items[i];

        peer->absence.saved_ms = time_to_save(node, peer);
        if (peer->absence.saved_ms == 0)
            continue;
        write_bytes(&writer, peer->certificate.node, GOSSIP_ID_SIZE);
        write_fixed(&writer, peer->absence.saved_ms, 8);
    }
    return batch_save(&node->batch,
                      &(struct gossip_record){
                          .kind = GOSSIP_RECORD_META,
                          .as.meta = {.name = name, .bytes = writer.data, .size = writer.size}});
}

bool absence_is_in(const struct gossip_meta_record *meta)
{
    return strcmp(meta->name, name) == 0 && meta->bytes != NULL;
}

void absence_load(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    for (size_t i = 0; absence_is_in(meta) && i + ENTRY_SIZE <= meta->size; i += ENTRY_SIZE) {
        uint32_t number = peers_find_node(&node->peers, meta->bytes + i);
        uint64_t ms = get_fixed(meta->bytes + i + GOSSIP_ID_SIZE, 8);

        if (number == NO_PEER || ms > GOSSIP_COUNTER_MAX)
            continue;
        node->peers.items[number]->absence.before_ms = ms;
        node->peers.items[number]->absence.saved_ms = ms;
    }
}
