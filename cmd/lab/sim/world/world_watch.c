/* Watches what nodes save and send, for the trace, the checker and taps. */
#include "cmd/lab/sim/world/world_state.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/format/datagram.h"
#include "gossip/members/absence.h"

static const char LOG_NAME[] = "node.db-wal";

static struct world_node *node_of_store(struct gossip_store *store)
{
    return ((struct watched_store *)store)->node;
}

static int watched_load(struct gossip_store *store, gossip_record_visit *visit, void *context)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->load(inner, visit, context);
}

void world_trace_record(struct trace *trace, const struct gossip_record *record)
{
    trace_number(trace, record->kind);
    switch (record->kind) {
    case GOSSIP_RECORD_META:
        trace_bytes(trace, record->as.meta.name, strlen(record->as.meta.name));
        trace_number(trace, record->as.meta.number);
        break;
    case GOSSIP_RECORD_AUTHOR:
        trace_number(trace, record->as.author.number);
        trace_number(trace, record->as.author.have);
        break;
    case GOSSIP_RECORD_MENTION:
        trace_number(trace, record->as.mention.author);
        trace_number(trace, record->as.mention.mentioned);
        break;
    case GOSSIP_RECORD_EVENT:
        trace_number(trace, record->as.event.delivery);
        trace_bytes(trace, record->as.event.hash, GOSSIP_HASH_SIZE);
        break;
    case GOSSIP_RECORD_SIGNED:
        trace_bytes(trace, record->as.signed_record.id, GOSSIP_HASH_SIZE);
        break;
    case GOSSIP_RECORD_PEER:
        trace_bytes(trace, record->as.peer.key, GOSSIP_KEY_SIZE);
        trace_number(trace, record->as.peer.address.port);
        break;
    }
}

/* A record of a save that is searched in a store. */
struct search {
    const struct gossip_record *wanted;
    bool found;
};

static int compare_loaded(void *context, const struct gossip_record *record)
{
    struct search *search = context;
    const struct gossip_record *wanted = search->wanted;

    if (record->kind != wanted->kind)
        return 0;
    if (record->kind == GOSSIP_RECORD_META)
        search->found = search->found || (record->as.meta.number == wanted->as.meta.number &&
                                          strcmp(record->as.meta.name, wanted->as.meta.name) == 0);
    if (record->kind == GOSSIP_RECORD_AUTHOR)
        search->found = search->found || (record->as.author.number == wanted->as.author.number &&
                                          record->as.author.have == wanted->as.author.have &&
                                          record->as.author.floor == wanted->as.author.floor);
    return search->found;
}

static int compare_read(void *context, const struct gossip_record *record)
{
    struct search *search = context;

    search->found =
        memcmp(record->as.event.hash, search->wanted->as.event.hash, GOSSIP_HASH_SIZE) == 0;
    return 0;
}

/* Whether a later record of the same save replaces the first one. */
static bool is_replaced(const struct gossip_record *records, size_t count)
{
    for (size_t i = 1; i < count && records->kind == GOSSIP_RECORD_META; i++) {
        if (records[i].kind == GOSSIP_RECORD_META &&
            strcmp(records[i].as.meta.name, records->as.meta.name) == 0)
            return true;
    }
    return false;
}

/* Whether store holds the records that were just saved. */
static bool holds(struct gossip_store *store, const struct gossip_record *records, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct search search = {&records[i], false};
        const struct gossip_event_record *event = &records[i].as.event;
        int error;

        switch (records[i].kind) {
        case GOSSIP_RECORD_EVENT:
            error = store->ops->read(store, event->author, event->seq, event->seq, compare_read,
                                     &search);
            break;
        case GOSSIP_RECORD_META:
        case GOSSIP_RECORD_AUTHOR:
            error = store->ops->load(store, compare_loaded, &search);
            break;
        default: /* They are saved in one transaction with events or authors. */
            continue;
        }
        if (error < 0 || !(search.found || is_replaced(records + i, count - i)))
            return false;
    }
    return true;
}

/* Whether the records that were just saved would survive a loss of power now. If the log has
 * unsynced bytes, looks at what a crash would leave, on a copy of the disk. (A log that was cut and
 * written again can be as long as before, so its length proves nothing.) */
static bool would_outlive_a_crash(const struct world_node *node,
                                  const struct gossip_record *records, size_t count)
{
    struct gossip_store *store;
    struct virtual_disk *other;
    bool is_held;

    /* Until the database is synced, the log also holds what a checkpoint has copied there. */
    if (node->disk == nullptr || node->is_observer ||
        !virtual_disk_is_unsynced(node->disk, LOG_NAME))
        return true;
    other = world_copy_disk(node->disk, true);
    is_held =
        virtual_disk_open_store(other, "node.db", GOSSIP_SQLITE_OPEN, nullptr, 0, &store) >= 0;
    if (is_held) {
        is_held = holds(store, records, count);
        store->ops->close(store);
    }
    virtual_disk_destroy(other);
    return is_held;
}

/* Finds the publications with a key, a cursor or received_by in the batch that node saves, and the
 * deletes of values that have expired. Their results come too late for the checker, or never, so
 * this looks into the batch. The caller frees them. */
static struct checker_request *find_requests(const struct world_node *node, size_t *ret_count)
{
    const struct publication_asked *asked = node->asked_first;
    const struct publication *waiting = node->gossip == nullptr ? nullptr : node->gossip->first;
    struct checker_request *requests = nullptr;
    size_t capacity = 0;
    size_t count = 0;

    for (size_t i = 0; waiting != nullptr && i < node->gossip->node->batch.result_count;
         i++, waiting = waiting->next) {
        const struct gossip_result *result = &node->gossip->node->batch.results[i];

        /* Other writes overtake a conditional one that waits. */
        if (i > 0 && result->ticket < result[-1].ticket)
            asked = node->asked_first;
        while (asked != nullptr && asked->ticket < result->ticket)
            asked = asked->next;
        if (result->error != GOSSIP_OK || result->repeated)
            continue;
        if (waiting->requester == REQUESTER_TTL)
            *ROOM_ADD(requests, count, capacity) =
                (struct checker_request){result->dot, .expired = waiting->terms->expires};
        else if (asked != nullptr && asked->ticket == result->ticket &&
                 (asked->key != nullptr || asked->seen != nullptr || waiting->received_by > 0))
            *ROOM_ADD(requests, count, capacity) = (struct checker_request){
                result->dot, .publication = &asked->publication,
                .held = asked->was_held_back ||
                                (waiting->terms != nullptr && waiting->terms->held != nullptr)
                            ? &asked->held
                            : nullptr,
                .was_held_back = asked->was_held_back};
    }
    *ret_count = count;
    return requests;
}

static void count_save(struct world_node *node, int result)
{
    uint64_t now_ms = node->world->now_ms;

    node->saves++;
    if (result != GOSSIP_ERR_FULL || now_ms - node->refused_ms >= 1000) {
        node->refused_ms = now_ms;
        node->refusals = 0;
    }
    node->refusals += result == GOSSIP_ERR_FULL;
}

[[nodiscard]] static int watched_save(struct gossip_store *store,
                                      const struct gossip_record *records, size_t count)
{
    struct world_node *node = node_of_store(store);
    struct world *world = node->world;
    int result = node->save_error != GOSSIP_OK
                     ? node->save_error
                     : node->store->ops->save(node->store, records, count);
    bool is_durable = world_checker_of(node) != nullptr && result == GOSSIP_OK &&
                      would_outlive_a_crash(node, records, count);

    /* A verb saves the eviction that it has just made. If that fails, it has evicted nobody. */
    if (node->state == WORLD_DOWN && node->gossip != nullptr) {
        if (result < 0)
            return result;
        world_note_expired(node);
    }
    count_save(node, result);
    world->stats.address_saves += count == 1 && records->kind == GOSSIP_RECORD_PEER;
    world->stats.absence_saves +=
        count == 1 && records->kind == GOSSIP_RECORD_META && absence_is_in(&records->as.meta);
    trace_number(&world->trace, node->number);
    trace_number(&world->trace, (uint64_t)-result);
    for (size_t i = 0; i < count; i++) {
        world_trace_record(&world->trace, &records[i]);
        world->stats.packed_sets += records[i].kind == GOSSIP_RECORD_MENTION &&
                                    records[i].as.mention.mentioned > MENTIONS_SET;
    }
    /* No store may lose in a crash what it has acknowledged. */
    if (node->is_observer && result == GOSSIP_OK && world->checker != nullptr &&
        (virtual_disk_is_unsynced(node->disk, "clock.json") ||
         virtual_disk_is_unsynced(node->disk, "clock.json.state")))
        checker_report(world->checker, INVARIANT_DURABLE, "n%u: a save has left what is not synced",
                       node->number + 1);
    if (world_checker_of(node) != nullptr) {
        size_t request_count;
        struct checker_request *requests = find_requests(node, &request_count);

        checker_set_requests(world->checker, requests, request_count);
        world_tell_readiness(node);
        for (size_t i = 0; i < request_count; i++) {
            if (requests[i].publication != nullptr &&
                checker_needs_values(requests[i].publication) && !node->gossip->had_values &&
                !readiness_has_values(node->gossip->node))
                checker_acted(world->checker, node->number, world_standing(node));
        }
        checker_set_wall(world->checker, node->number, node->time.ops->wall_ms(&node->time));
        checker_saved(world->checker, node->number, records, count, result, is_durable);
        checker_set_requests(world->checker, nullptr, 0);
        free(requests);
    }
    return result;
}

static int watched_read(struct gossip_store *store, uint32_t author, uint64_t first, uint64_t last,
                        gossip_record_visit *visit, void *context)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->read(inner, author, first, last, visit, context);
}

static int watched_follow(struct gossip_store *store, uint64_t after, gossip_record_visit *visit,
                          void *context)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->follow(inner, after, visit, context);
}

static int watched_find_once(struct gossip_store *store, const uint8_t once[GOSSIP_ONCE_HASH_SIZE],
                             gossip_record_visit *visit, void *context)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->find_once(inner, once, visit, context);
}

static const char *watched_explain(struct gossip_store *store)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->explain(inner);
}

static void watched_close(struct gossip_store *store)
{
    (void)store; /* The store belongs to the world. */
}

static int watched_has(struct gossip_store *store, uint32_t author, uint64_t seq)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->has(inner, author, seq);
}

static int watched_fingerprint(struct gossip_store *store,
                               uint8_t ret_fingerprint[GOSSIP_HASH_SIZE])
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->fingerprint(inner, ret_fingerprint);
}

static int watched_read_side(struct gossip_store *store, struct gossip_side *ret_side)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->read_side(inner, ret_side);
}

static int watched_write_side(struct gossip_store *store, const struct gossip_side *side)
{
    struct world_node *node = node_of_store(store);
    int error = node->save_error != GOSSIP_OK ? node->save_error
                                              : node->store->ops->write_side(node->store, side);

    trace_number(&node->world->trace, side->mark);
    trace_number(&node->world->trace, (uint64_t)-error);
    return error;
}

static int watched_read_marker(struct gossip_store *store, struct gossip_marker *ret_marker)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->read_marker(inner, ret_marker);
}

static int watched_write_marker(struct gossip_store *store, const struct gossip_marker *marker)
{
    struct gossip_store *inner = node_of_store(store)->store;

    return inner->ops->write_marker(inner, marker);
}

const struct gossip_store_ops world_watched_ops = {
    .abilities = GOSSIP_STORE_EVENTS | GOSSIP_STORE_DURABLE | GOSSIP_STORE_ONCE,
    .load = watched_load,
    .save = watched_save,
    .read = watched_read,
    .follow = watched_follow,
    .has = watched_has,
    .find_once = watched_find_once,
    .explain = watched_explain,
    .close = watched_close,
};

const struct gossip_store_ops world_watched_observer_ops = {
    .abilities = GOSSIP_STORE_DURABLE,
    .load = watched_load,
    .save = watched_save,
    .explain = watched_explain,
    .close = watched_close,
};

const struct gossip_store_ops world_watched_disk_ops = {
    .abilities = GOSSIP_STORE_EVENTS | GOSSIP_STORE_DURABLE | GOSSIP_STORE_SIDE |
                 GOSSIP_STORE_MARKER | GOSSIP_STORE_IDENTITY | GOSSIP_STORE_ONCE,
    .load = watched_load,
    .save = watched_save,
    .read = watched_read,
    .follow = watched_follow,
    .has = watched_has,
    .find_once = watched_find_once,
    .fingerprint = watched_fingerprint,
    .read_side = watched_read_side,
    .write_side = watched_write_side,
    .read_marker = watched_read_marker,
    .write_marker = watched_write_marker,
    .explain = watched_explain,
    .close = watched_close,
};

[[nodiscard]] static int watched_table_save(struct gossip_table *table,
                                            const struct gossip_entry *entries, size_t count)
{
    struct world_node *node = ((struct watched_table *)table)->node;
    struct gossip_table *inner = gossip_store_table(node->store);
    struct world *world = node->world;
    int error =
        node->save_error != GOSSIP_OK ? node->save_error : inner->ops->save(inner, entries, count);

    world->stats.table_saves++;
    world->stats.table_saves_failed += error < 0;
    trace_number(&world->trace, (uint64_t)-error);
    for (size_t i = 0; i < count; i++)
        trace_bytes(&world->trace, entries[i].key, entries[i].key_size);
    return error;
}

[[nodiscard]] static int watched_table_commit(struct gossip_table *table,
                                              const struct gossip_commit *commit)
{
    struct world_node *node = ((struct watched_table *)table)->node;
    struct gossip_table *inner = gossip_store_table(node->store);
    struct world *world = node->world;
    int result =
        node->save_error != GOSSIP_OK ? node->save_error : inner->ops->commit(inner, commit);

    count_save(node, result);
    trace_number(&world->trace, (uint64_t)-result);
    for (size_t i = 0; i < commit->entry_count; i++)
        trace_bytes(&world->trace, commit->entries[i].key, commit->entries[i].key_size);
    if (world_checker_of(node) != nullptr) {
        checker_set_wall(world->checker, node->number, node->time.ops->wall_ms(&node->time));
        checker_set_running(world->checker, node->number, world_passed(node) - node->down_ms);
        checker_set_full(world->checker, node->gossip != nullptr && (node->gossip->read_only ||
                                                                     node->gossip->room.is_full));
        checker_set_forced(
            world->checker, node->gossip != nullptr && node->gossip->room.quota.is_pruning,
            node->gossip != nullptr && node->gossip->room.is_jammed &&
                !node->gossip->room.hit_limit,
            node->gossip != nullptr && node->gossip->node->floor.stage == FLOOR_TURNING);
        checker_committed(world->checker, node->number, commit, result,
                          result == GOSSIP_OK &&
                              would_outlive_a_crash(node, commit->records, commit->record_count));
    }
    return result;
}

static struct gossip_table *inner_table(struct gossip_table *table)
{
    return gossip_store_table(((struct watched_table *)table)->node->store);
}

static int watched_table_scan(struct gossip_table *table, uint32_t space, const uint8_t *from,
                              size_t from_size, gossip_entry_visit *visit, void *context)
{
    return inner_table(table)->ops->scan(inner_table(table), space, from, from_size, visit,
                                         context);
}

const struct gossip_table_ops world_watched_table_ops = {
    .size = sizeof(struct gossip_table_ops),
    .save = watched_table_save,
    .scan = watched_table_scan,
    .commit = watched_table_commit,
};

/* A node with a limit measures after each commit. */
static int watched_table_measure(struct gossip_table *table, struct gossip_usage *ret_usage)
{
    struct world_node *node = ((struct watched_table *)table)->node;
    uint64_t limit = node->store_max;
    int error = inner_table(table)->ops->measure(inner_table(table), ret_usage);

    /* On its way down, a store may grow by what fits into the limit. Then it must stay within. */
    if (node->has_late_limit) {
        node->has_late_limit =
            error < 0 || node->gossip == nullptr || !node->gossip->room.quota.has_fitted ||
            node->gossip->room.is_shrinking ||
            ret_usage->used + ret_usage->free > ret_usage->usable + room_step(node->gossip) ||
            virtual_disk_used(node->disk) > limit;
        limit += node->started_size;
    }
    if (world_checker_of(node) != nullptr && limit > 0 && checker_has_fork(node->world->checker))
        limit += node->world->options.store_spare;
    if (world_checker_of(node) != nullptr && limit > 0 && virtual_disk_used(node->disk) > limit)
        checker_report(node->world->checker, INVARIANT_BOUNDS,
                       "the files of n%u take %" PRIu64 " bytes, and its limit is %" PRIu64,
                       node->number + 1, virtual_disk_used(node->disk), limit);
    return error;
}

static void watched_table_limit(struct gossip_table *table, uint64_t bytes)
{
    inner_table(table)->ops->limit(inner_table(table), bytes);
}

static void watched_table_need(struct gossip_table *table, enum gossip_need need)
{
    inner_table(table)->ops->need(inner_table(table), need);
}

static int watched_table_shrink(struct gossip_table *table)
{
    return inner_table(table)->ops->shrink(inner_table(table));
}

const struct gossip_table_ops world_limited_table_ops = {
    .size = sizeof(struct gossip_table_ops),
    .save = watched_table_save,
    .scan = watched_table_scan,
    .commit = watched_table_commit,
    .measure = watched_table_measure,
    .limit = watched_table_limit,
    .need = watched_table_need,
    .shrink = watched_table_shrink,
};

/* Notes that node knows where other is: it sends boxes only to nodes that it has met. It has stored
 * the address before, unless its disk was full then. */
static void note_meeting(struct world_node *node, unsigned other,
                         const struct gossip_address *address)
{
    const struct world_node *nodes = node->world->nodes;
    struct gossip_stats stats;

    if (other == UINT_MAX)
        return; /* There is no node at that address. */
    /* A store has one address for each key, so the clone's address has replaced that of its
     * original. */
    for (unsigned i = 0; nodes[other].is_copy && i < JOINS; i++) {
        if (nodes[i].identity != nodes[other].identity)
            continue;
        node->has_met[i] = false;
        memset(&node->joined[i], 0, sizeof(node->joined[i]));
    }
    if (other >= JOINS || node->has_met[other])
        return;
    gossip_stats(node->gossip, &stats);
    node->has_met[other] = true;
    if (!stats.read_only)
        node->joined[other] = *address;
}

bool world_overhear(void *context, unsigned from, unsigned to,
                    const struct gossip_datagram *datagram)
{
    struct world *world = context;
    struct trace sent = {world->now_ms};
    enum datagram_kind kind;

    trace_number(&sent, (uint64_t)from << 32 | to);
    trace_bytes(&sent, datagram->data, datagram->size);
    trace_number(&world->trace, sent.hash);
    if (to != UINT_MAX && to >= world->count)
        to = UINT_MAX; /* The rogue is no node. */
    if (from >= world->count)
        return world->tap != nullptr && world->tap(world->tap_context, UINT_MAX, to, datagram);
    world->stats.sent++;
    world->stats.sent_hash += sent.hash;
    world->nodes[from].sent++;
    if (world->rogue != nullptr)
        world->options.rogue->record(world->rogue, to, &world->nodes[from].address, datagram);
    if (datagram_kind(datagram->data, datagram->size, &kind) == GOSSIP_DATAGRAM_ACCEPTED &&
        kind == DATAGRAM_BOX)
        note_meeting(&world->nodes[from], to, &datagram->address);
    if (world_checker_of(&world->nodes[from]) != nullptr)
        checker_sent(world->checker, from, to, datagram);
    return world->tap != nullptr && world->tap(world->tap_context, from, to, datagram);
}

void world_set_tap(struct world *world, virtual_network_tap *tap, void *context)
{
    world->tap = tap;
    world->tap_context = context;
}
