#include "gossip/members/absence.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/least.h"
#include "gossip/members/presence.h"
#include "gossip/membership.h"

/* The meta record has, for each member that is away, its node id and the milliseconds. */
static const char name[] = "away";

constexpr int ENTRY_SIZE = GOSSIP_ID_SIZE + 8;
constexpr int ENTRIES_MAX = 32768;
constexpr int HOURS = 720;
constexpr int DAY_MS = 86400000;

uint64_t absence_ms(const struct gossip_node *node, const struct peer *peer)
{
    return peer->absence.before_ms + (node->now_ms - peer->absence.since_ms);
}

uint64_t absence_limit_ms(const struct gossip_node *node, const struct certificate *member)
{
    uint64_t expiry_ms = rights_expiry_ms(member->rights);

    return expiry_ms != 0 ? expiry_ms : node->options.absent_ms;
}

uint64_t absence_last_ms(const struct gossip_node *node, const struct certificate *member)
{
    return (member->rights & GOSSIP_MAY_RETURN) != 0
               ? rights_expiry_ms(member->rights) + node->options.absent_ms
               : absence_limit_ms(node, member);
}

bool absence_is_over_limit(const struct gossip_node *node, const struct peer *peer)
{
    return peer->state != GOSSIP_PEER_ALIVE &&
           absence_ms(node, peer) >= absence_limit_ms(node, &peer->certificate);
}

/* Our running time stands still while the machine sleeps, so we check the wall clock too. Half the
 * limit is enough, because the peer may count the time differently. */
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
    /* Save the shorter absence now, or after a restart we would give the member up too early. */
    if (peer->absence.saved_ms > ago_ms)
        node->absences_ms = 0;
}

void absence_note_in_step(struct peer *peer)
{
    peer->absence.was_in_step = true;
    peer->absence.was_long = false;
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

    if (peer->state == GOSSIP_PEER_ALIVE || peer->end != nullptr || peer->has_left ||
        presence_is_reported(node, peer) || ms < absence_hour_ms(node))
        return 0;
    /* Past the limit, only `remove --silent-for` needs the time. So we round it down, and the saved
     * value changes only when it doubles or a day has passed. */
    for (uint64_t limit_ms = absence_last_ms(node, &peer->certificate); ms >= limit_ms;
         limit_ms *= 2) {
        if (ms < 2 * limit_ms)
            return ms - (ms - limit_ms) % DAY_MS;
    }
    return ms;
}

/* On a full disk the times only get shorter, so that the record needs no more room than it has. */
static uint64_t next_saved_ms(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t ms = time_to_save(node, peer);

    return node->space.is_read_only ? least(ms, peer->absence.saved_ms) : ms;
}

int absence_record(struct gossip_node *node, struct gossip_record *ret_record)
{
    size_t count = (size_t)least(node->peers.count, ENTRIES_MAX);
    struct writer writer = {.capacity = count * ENTRY_SIZE};
    bool has_changed = false;

    if (node->absences_ms > node->now_ms || node->floor.table == nullptr)
        return 0;
    for (size_t i = 0; i < count && !has_changed; i++)
        has_changed =
            next_saved_ms(node, node->peers.items[i]) != node->peers.items[i]->absence.saved_ms;
    if (!has_changed) {
        absence_note_saved(node);
        return 0;
    }
    writer.data = arena_alloc(&node->batch.arena, writer.capacity);
    if (writer.data == nullptr)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = 0; i < count; i++) {
        const struct peer *peer = node->peers.items[i];

        if (next_saved_ms(node, peer) == 0)
            continue;
        write_bytes(&writer, peer->certificate.node, GOSSIP_ID_SIZE);
        write_fixed(&writer, next_saved_ms(node, peer), 8);
    }
    *ret_record = (struct gossip_record){
        .kind = GOSSIP_RECORD_META,
        .as.meta = {.name = name, .bytes = writer.data, .size = writer.size}};
    return 1;
}

void absence_note_saved(struct gossip_node *node)
{
    node->absences_ms = node->now_ms + absence_hour_ms(node);
    for (size_t i = 0; i < least(node->peers.count, ENTRIES_MAX); i++)
        node->peers.items[i]->absence.saved_ms = next_saved_ms(node, node->peers.items[i]);
}

int absence_time(struct gossip_node *node)
{
    struct gossip_record record;
    int found = node->space.is_read_only ? 0 : absence_record(node, &record);

    if (found <= 0)
        return found;
    absence_note_saved(node);
    return batch_save(&node->batch, &record);
}

void absence_keep(struct gossip_node *node, const struct gossip_node *stale)
{
    node->absences_ms = stale->absences_ms;
    for (size_t i = 0; i < node->peers.count; i++) {
        struct absence *absence = &node->peers.items[i]->absence;
        uint32_t number = peers_find_node(&stale->peers, node->peers.items[i]->certificate.node);
        const struct peer *known;

        if (number == NO_PEER)
            continue;
        known = stale->peers.items[number];
        absence->was_long = known->absence.was_long;
        absence->before_ms = 0;
        /* The rebuilt node has no alive peers yet. So we carry over only the absences of members
         * that the old node did not hear either. */
        if (known->state != GOSSIP_PEER_ALIVE && !presence_is_reported(stale, known)) {
            absence->before_ms = known->absence.before_ms;
            absence->since_ms = known->absence.since_ms;
            absence->since_wall_ms = known->absence.since_wall_ms;
        }
        if (absence->saved_ms > absence_ms(node, node->peers.items[i]))
            node->absences_ms = 0;
    }
}

bool absence_is_in(const struct gossip_meta_record *meta)
{
    return strcmp(meta->name, name) == 0 && meta->bytes != nullptr;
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
