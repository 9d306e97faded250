/*
 * The driver: it steps all inputs that wait, saves once, and only then sends. It is short because
 * the order matters.
 */
#include "gossip/library/service.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/base/options.h"
#include "gossip/floors/floor_store.h"
#include "gossip/library/reads/consumer.h"
#include "gossip/library/admin/member_expiry.h"
#include "gossip/library/poison.h"
#include "gossip/library/reads/reader.h"
#include "gossip/members/absence.h"
#include "gossip/sync/readiness.h"
#include "gossip/state/museum.h"
#include "gossip/sync/receipts.h"
#include "gossip/values/key_index.h"

enum {
    RECEIVED_AT_ONCE = 64,
    /* Batches in one gossip_run(), so that it returns even in a flood of datagrams. */
    BATCHES_AT_ONCE = 16,
    /* No further batch follows so many events of peers, since clients wait during a catch-up. */
    DELIVERED_AT_ONCE = 1024,
    NO_MEMORY_MAX = 3,
    RETRY_MS = 1000,
    RETRY_DISK_MAX_MS = 4000,
    RETRY_MAX_MS = 60000,
    PERIOD_MIN_MS = 10,
    PERIOD_MAX_MS = 60000,
    FLAGS_KNOWN = GOSSIP_ASK_VERSIONS | GOSSIP_RESTORABLE | GOSSIP_RESTORABLE_START,
    /* The options of the first version end here. */
    OPTIONS_LEAST = offsetof(struct gossip_options, poison_crashes) + sizeof(uint32_t),
    SAVER_OPS_LEAST = offsetof(struct gossip_saver_ops, discard) + sizeof(void (*)(void)),
    TABLE_OPS_LEAST = offsetof(struct gossip_table_ops, scan) + sizeof(void (*)(void)),
};

uint64_t service_now_ms(const struct gossip *gossip)
{
    return gossip->options.time->ops->monotonic_ms(gossip->options.time);
}

int store_save_number(struct gossip_store *store, const char *name, uint64_t number)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                   .as.meta = {.name = name, .number = number}};

    return store->ops->save(store, &record, 1);
}

int host_found_cluster(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    const struct gossip_record record = readiness_become_founder(gossip->node);

    return store->ops->save(store, &record, 1);
}

static uint64_t wall_ms(struct gossip *gossip)
{
    return gossip->options.time->ops->wall_ms(gossip->options.time);
}

/* Makes the node from the store. The arguments are as in struct gossip_node_config. */
static int make_node(struct gossip *gossip, uint64_t boot_count, const struct lasting *lasting)
{
    struct gossip_time *time = gossip->options.time;
    struct gossip_node_config config = {
        .options = gossip->options,
        .lasting = lasting,
        .now_ms = service_now_ms(gossip),
        .wall_ms = wall_ms(gossip),
        .boot_count = boot_count,
        .is_offline = gossip->options.transport == NULL,
        .is_read_only = gossip->read_only,
        .is_uncounted = gossip->is_uncounted,
        .index_every = gossip->index_every,
        .pack_least = gossip->pack_least,
    };
    int error = time->ops->random(time, config.seed, sizeof(config.seed));

    if (error >= 0)
        error = gossip_node_create(&config, &gossip->node);
    gossip_wipe(config.seed, sizeof(config.seed));
    if (error >= 0)
        room_brief(gossip);
    return error;
}

void service_switch_off(struct gossip *gossip, unsigned without)
{
    gossip->node->lasting.without = without;
}

static int check_options(const struct gossip_options *options)
{
    if (options->store == NULL || options->time == NULL || options->identity == NULL ||
        !joins_are_valid(options->joins, options->join_count) ||
        options->fanout > GOSSIP_FANOUT_MAX || options->payload_max > GOSSIP_PAYLOAD_MAX ||
        options->choice > GOSSIP_CHOOSE_MOST_RELIABLE || options->absent_ms > GOSSIP_COUNTER_MAX)
        return GOSSIP_ERR_INVALID;
    if ((options->flags & ~(uint64_t)FLAGS_KNOWN) != 0 ||
        (options->rate_max != 0 && options->rate_max < GOSSIP_RATE_LEAST))
        return GOSSIP_ERR_INVALID;
    if ((options->table != NULL && options->table->ops->size < TABLE_OPS_LEAST) ||
        (options->saver != NULL && options->saver->ops->size < SAVER_OPS_LEAST))
        return GOSSIP_ERR_INVALID;
    for (size_t i = GOSSIP_BUDGETS; i < GOSSIP_BUDGETS_ROOM; i++) {
        if (options->budgets[i] != 0)
            return GOSSIP_ERR_INVALID;
    }
    if (options->period_ms != 0 &&
        (options->period_ms < PERIOD_MIN_MS || options->period_ms > PERIOD_MAX_MS))
        return GOSSIP_ERR_INVALID;
    return GOSSIP_OK;
}

/* Where each start counts as a reboot, the process makes up a boot of its own. */
static int choose_boot(struct gossip_options *options)
{
    static const uint8_t unknown[GOSSIP_BOOT_ID_SIZE];

    if ((options->flags & GOSSIP_RESTORABLE_START) != 0)
        options->flags |= GOSSIP_RESTORABLE;
    else if ((options->flags & GOSSIP_RESTORABLE) == 0 ||
             memcmp(options->machine_boot, unknown, sizeof(unknown)) != 0)
        return GOSSIP_OK;
    return options->time->ops->random(options->time, options->machine_boot, GOSSIP_BOOT_ID_SIZE);
}

static int copy_options(struct gossip *gossip, const struct gossip_options *options)
{
    gossip->options = *options;
    if (gossip->options.crypto == NULL)
        gossip->options.crypto = gossip_crypto_sodium();
    if (gossip->options.table == NULL)
        gossip->options.table = gossip_store_table(options->store);
    if (gossip->options.period_ms == 0)
        gossip->options.period_ms = GOSSIP_PERIOD_MS;
    if (gossip->options.payload_max == 0)
        gossip->options.payload_max = GOSSIP_PAYLOAD_DEFAULT;
    if (gossip->options.fanout == 0)
        gossip->options.fanout = 1;
    if (gossip->options.alone_after_ms == 0)
        gossip->options.alone_after_ms = GOSSIP_ALONE_AFTER_MS;
    if (options->retention != NULL) {
        if (!retention_read(options->retention, &gossip->retention))
            return GOSSIP_ERR_INVALID;
        gossip->options.retention = &gossip->retention;
    }
    if (options->advertised != NULL) {
        gossip->advertised = *options->advertised;
        gossip->options.advertised = &gossip->advertised;
    }
    gossip->after = options->after;
    if (gossip->options.poison_crashes == 0)
        gossip->options.poison_crashes = GOSSIP_POISON_NEVER;
    gossip->joins = calloc(options->join_count + 1, sizeof(*gossip->joins));
    if (gossip->joins == NULL)
        return GOSSIP_ERR_NOMEM;
    if (options->join_count > 0)
        memcpy(gossip->joins, options->joins, options->join_count * sizeof(*gossip->joins));
    gossip->options.joins = gossip->joins;
    return choose_boot(&gossip->options);
}

static void push_own_notice(struct gossip *gossip, enum gossip_notice_kind kind)
{
    notice_push(gossip, &(struct gossip_notice){.kind = kind});
}

/* A try that finds room proves little. So only a saved event ends a full disk for the user. */
static void tell_of_disk(struct gossip *gossip, bool is_full)
{
    if (gossip->is_told_full != is_full)
        push_own_notice(gossip, is_full ? GOSSIP_NOTICE_DISK_FULL : GOSSIP_NOTICE_DISK_FREED);
    gossip->is_told_full = is_full;
}

/*
 * Writes the side file, which shows whether the store was set back. It must never be behind the
 * store. So it is written before an own event past its mark, or one of a new epoch, is saved. After
 * a crash in between, it is ahead of the store: by the lease, or by an epoch that nobody has seen.
 * In the second case the next start opens another epoch, for the same reason as this one.
 */
static int write_side(struct gossip *gossip, bool is_saved)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_side side = {.boot = gossip->node->boot.count};
    const struct gossip_author_record *own = gossip_node_own(gossip->node);
    uint64_t have = own->have;
    bool same_epoch;
    int error;

    if ((store->ops->abilities & GOSSIP_STORE_SIDE) == 0)
        return GOSSIP_OK;
    memcpy(side.epoch, own->epoch, GOSSIP_EPOCH_SIZE);
    /* Without a network, the first batch saves the boot. The side file must not name the boot
     * earlier. */
    if (!gossip->has_side && !is_saved)
        return GOSSIP_OK;
    same_epoch = gossip->has_side && memcmp(side.epoch, gossip->side.epoch, GOSSIP_EPOCH_SIZE) == 0;
    if (is_saved || !same_epoch)
        gossip->saved_have = is_saved ? have : 0;
    if (same_epoch && have <= gossip->side.mark)
        return GOSSIP_OK;
    /* The lease counts from what is saved. A mark further ahead would show a store that was set
     * back, if the process ended before this batch is saved. */
    side.mark = gossip->saved_have + GOSSIP_LEASE < have ? have : gossip->saved_have + GOSSIP_LEASE;
    side.mark = least(side.mark, GOSSIP_COUNTER_MAX);
    error = store->ops->write_side(store, &side);
    if (error < 0)
        return error;
    gossip->side = side;
    gossip->has_side = true;
    return GOSSIP_OK;
}

/* Tells once that our stamps are ahead of the wall clock, and again only after the clock has caught
 * up. */
static void watch_stamps(struct gossip *gossip)
{
    uint64_t ahead_ms = gossip_stamps_ahead_ms(gossip);
    bool is_ahead = ahead_ms >= GOSSIP_AHEAD_TOLD_MS;

    if (is_ahead && !gossip->is_ahead)
        notice_push(gossip,
                    &(struct gossip_notice){.kind = GOSSIP_NOTICE_AHEAD, .number = ahead_ms});
    gossip->is_ahead = is_ahead;
}

/* Saves what the start of the node has made: its boot, and what it found out about the store. */
static int count_start(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_effects effects;
    int error = gossip_node_take(gossip->node, &effects);

    floor_need(gossip->node, GOSSIP_NEED_DELETE); /* Until the first batch. */
    /* A new store gets its side file first. So a missing one is evidence of a restore. */
    if (error >= 0 && gossip->node->amnesia.is_minted)
        error = write_side(gossip, true);
    if (error >= 0 && effects.record_count > 0)
        error = consumer_note(gossip);
    if (error >= 0 && effects.record_count > 0)
        error = store->ops->save(store, effects.records, effects.record_count);
    if (error < 0)
        return error;
    gossip->saved = gossip->node->stats;
    gossip->counted_boot = gossip->node->boot.count;
    notices_push_all(gossip, &effects);
    /* A process that only reads must not change the side file. */
    return gossip->options.transport != NULL || effects.record_count > 0 ? write_side(gossip, true)
                                                                         : GOSSIP_OK;
}

/*
 * Goes on although the disk is too full to save this start. The node shows what the store holds,
 * writes nothing, and sends nothing, because its next start would not remember this boot. Evidence
 * that the store was set back is left for a start that can be saved. FULL if the store is empty:
 * there is nothing to show.
 */
static int start_uncounted(struct gossip *gossip)
{
    uint64_t boot = gossip->options.transport == NULL ? 0 : gossip->node->boot.count;

    gossip_node_destroy(gossip->node);
    gossip->node = NULL;
    gossip->read_only = true;
    gossip->is_uncounted = true;
    gossip->retry_after_ms = RETRY_MS;
    gossip->retry_ms = service_now_ms(gossip) + RETRY_MS;
    tell_of_disk(gossip, true);
    return make_node(gossip, boot, NULL);
}

int gossip_create(const struct gossip_options *options, struct gossip **ret_gossip)
{
    return service_create(options, KEY_INDEX_EVERY, 0, ret_gossip);
}

int service_create(const struct gossip_options *given, size_t index_every, size_t pack_least,
                   struct gossip **ret_gossip)
{
    struct gossip_options options;
    struct gossip *gossip;
    int error = GOSSIP_ERR_INVALID;

    if (options_read(&options, sizeof(options), OPTIONS_LEAST, given))
        error = check_options(&options);
    if (error < 0)
        return error;
    gossip = calloc(1, sizeof(*gossip));
    if (gossip == NULL)
        return GOSSIP_ERR_NOMEM;
    gossip->index_every = index_every == 0 ? KEY_INDEX_EVERY : index_every;
    /* A store of the user's has no version by which an earlier release would refuse it. */
    gossip->pack_least =
        pack_least == 0 && gossip_store_table(options.store) != NULL ? PACK_LEAST : pack_least;
    gossip->read_only = options.identity->is_public;
    error = copy_options(gossip, &options);
    if (error >= 0)
        error = make_node(gossip, 0, NULL);
    if (error >= 0)
        error = room_start(gossip);
    if (error >= 0)
        error = consumer_start(gossip);
    if (error >= 0 && !gossip->read_only)
        error = count_start(gossip);
    if (error == GOSSIP_ERR_FULL && gossip->node != NULL)
        error = start_uncounted(gossip);
    if (error >= 0)
        error = poison_start(gossip);
    if (error < 0) {
        gossip_destroy(gossip);
        return error;
    }
    watch_stamps(gossip);
    *ret_gossip = gossip;
    return GOSSIP_OK;
}

/* Sends the own events that wait for others to go with them. If this fails, peers ask for them
 * after the next start. */
static void send_rest(struct gossip *gossip)
{
    struct gossip_transport *transport = gossip->options.transport;
    struct gossip_effects effects;

    /* There is no node if gossip_create() has failed. */
    if (transport == NULL || gossip->node == NULL || gossip->failed < 0 || gossip->is_stale ||
        gossip->is_uncounted || gossip_node_take_rest(gossip->node, &effects) < 0 ||
        effects.datagram_count == 0)
        return;
    transport->ops->send(transport, effects.datagrams, effects.datagram_count);
}

/* See reboot.h. If this fails, the stop counts as a crash, which costs an epoch at most. */
static void note_clean_stop(struct gossip *gossip)
{
    if ((gossip->options.flags & GOSSIP_RESTORABLE) != 0 && gossip->counted_boot > 0 &&
        gossip->options.transport != NULL && gossip->failed >= 0 && !gossip->is_stale &&
        !gossip->read_only && gossip->node != NULL && !gossip->node->amnesia.reboot.may_lack_events)
        (void)store_save_number(gossip->options.store, "running", 0);
}

void gossip_destroy(struct gossip *gossip)
{
    if (gossip == NULL)
        return;
    send_rest(gossip);
    floor_export_end(gossip);
    poison_take_back(gossip); /* If this fails, the event counts as the reason for one more end. */
    note_clean_stop(gossip);
    poison_clear(gossip);
    gossip_node_destroy(gossip->node);
    queue_clear(gossip);
    notices_clear(&gossip->notices);
    if (gossip->logged != NULL)
        notices_clear(gossip->logged);
    free(gossip->logged);
    ttl_clear(&gossip->ttl);
    for (struct gossip_reader *reader = gossip->readers; reader != NULL; reader = reader->next)
        reader->gossip = NULL;
    free(gossip->prefix_cache);
    cursor_clear(&gossip->cursor);
    event_copy_clear(&gossip->popped);
    event_copy_clear(&gossip->shown);
    gossip_vclock_clear(&gossip->clock);
    free(gossip->joins);
    free(gossip);
}

int gossip_poll_fd(struct gossip *gossip)
{
    struct gossip_transport *transport = gossip->options.transport;

    return transport == NULL ? -1 : transport->ops->poll_fd(transport);
}

/* A node without a network leaves its store as it is, until it saves an event or reads a value. */
static bool may_save_index(struct gossip *gossip)
{
    if (gossip->read_only ||
        (gossip->index_retry_ms != 0 && gossip->index_retry_ms > service_now_ms(gossip)))
        return false;
    return gossip->options.transport != NULL ||
           gossip->saved.published + gossip->saved.delivered > 0 ||
           key_index_is_wanted(gossip->node);
}

/* Works on the index of keys for a moment, between two batches. Without room the index stays in
 * memory; the next batch that has no room tells the user. */
static int tend_index(struct gossip *gossip)
{
    int error = key_index_work(gossip->node, may_save_index(gossip));

    if (error != GOSSIP_ERR_FULL)
        return error;
    gossip->index_retry_ms = service_now_ms(gossip) + RETRY_MAX_MS;
    return GOSSIP_OK;
}

int service_complete_index(struct gossip *gossip)
{
    int error = GOSSIP_OK;

    while (error >= 0 && key_index_has_work(gossip->node, may_save_index(gossip)))
        error = tend_index(gossip);
    return error;
}

/* Whether the next publication can have its result now. A delete waits for no room. */
static bool may_step_next(const struct gossip *gossip)
{
    const struct publication *next = gossip->next;

    if (queue_awaits_mending(gossip))
        return false;
    return next != NULL && gossip_node_may_publish(gossip->node) &&
           ((next->terms != NULL && next->terms->deletes) || !room_is_awaited(gossip));
}

int gossip_timeout_ms(struct gossip *gossip)
{
    uint64_t now = service_now_ms(gossip);
    uint64_t deadline = gossip->deadline_ms;

    if (gossip->failed < 0)
        return -1;
    if (gossip->is_stale && gossip->remake_ms > now)
        return (int)(gossip->remake_ms - now);
    if (may_step_next(gossip) || queue_can_overtake(gossip) || gossip->is_stale ||
        key_index_has_work(gossip->node, may_save_index(gossip)) || retention_has_work(gossip))
        return 0;
    if (gossip->options.transport == NULL)
        deadline = UINT64_MAX; /* There is nobody to ask. */
    if (gossip->read_only && gossip->retry_ms < deadline)
        deadline = gossip->retry_ms;
    deadline = least(deadline, room_deadline_ms(gossip));
    deadline = least(deadline, ttl_deadline_ms(gossip));
    deadline = least(deadline, unconfirmed_deadline_ms(gossip));
    if (deadline == UINT64_MAX)
        return -1;
    if (deadline <= now)
        return 0;
    return deadline - now < 3600000 ? (int)(deadline - now) : 3600000;
}

static struct gossip_input input_now(struct gossip *gossip, enum gossip_input_kind kind)
{
    return (struct gossip_input){
        .kind = kind, .now_ms = service_now_ms(gossip), .wall_ms = wall_ms(gossip)};
}

int service_step_time(struct gossip *gossip)
{
    struct gossip_input input = input_now(gossip, GOSSIP_INPUT_TIME);

    return gossip->options.transport == NULL ? GOSSIP_OK : gossip_node_step(gossip->node, &input);
}

/* Steps inputs until the batch is full or none waits. *ret_more: some still wait. */
static int step_waiting(struct gossip *gossip, bool *ret_more)
{
    struct gossip_transport *transport = gossip->options.transport;
    struct gossip_input input;
    size_t inputs = 0;
    bool is_dry = transport == NULL;
    int error = service_step_time(gossip);

    if (queue_can_overtake(gossip))
        queue_overtake(gossip);
    while (error >= 0 && inputs < GOSSIP_BATCH_INPUTS && !gossip_node_batch_is_full(gossip->node)) {
        struct gossip_datagram datagrams[RECEIVED_AT_ONCE];
        int count = 0;

        if (may_step_next(gossip) && queue_begin_next(gossip)) {
            input = input_now(gossip, GOSSIP_INPUT_PUBLISH);
            input.ticket = gossip->next->result.ticket;
            input.payload = gossip->next->payload;
            input.payload_size = gossip->next->size;
            input.terms = gossip->next->terms;
            input.follows_leaving = gossip->next->follows_leaving;
            input.once_size = gossip->next->once_size;
            if (input.once_size > 0)
                input.once = gossip->next->payload + input.payload_size;
            if (gossip->next->received_by > 0)
                receipts_hurry(gossip->node);
            gossip->next = gossip->next->next;
            error = gossip_node_step(gossip->node, &input);
            inputs++;
        }
        if (!is_dry && error >= 0) {
            count = transport->ops->receive(transport, datagrams, RECEIVED_AT_ONCE);
            if (count < 0)
                return count;
            is_dry = count < RECEIVED_AT_ONCE;
        }
        for (int i = 0; i < count && error >= 0; i++) {
            input = input_now(gossip, GOSSIP_INPUT_DATAGRAM);
            input.datagram = datagrams[i];
            error = gossip_node_step(gossip->node, &input);
            inputs++;
        }
        if (is_dry && !may_step_next(gossip))
            break;
    }
    *ret_more = !is_dry || may_step_next(gossip);
    return error;
}

/* Sends and shows what a batch has made. The batch must be saved. */
static void show(struct gossip *gossip, const struct gossip_effects *effects)
{
    struct gossip_transport *transport = gossip->options.transport;

    if (transport != NULL && effects->datagram_count > 0 && !gossip->is_uncounted)
        transport->ops->send(transport, effects->datagrams, effects->datagram_count);
    notices_push_all(gossip, effects);
    for (size_t i = 0; i < effects->result_count; i++)
        queue_finish_first(gossip, &effects->results[i]);
    assert(gossip->first == gossip->next); /* Each publication has one result. */
}

/* Leaves out what the store does not have. */
static void keep_run(struct gossip_node *node, const struct gossip_node *stale)
{
    for (size_t i = 0; i < node->authors.count && i < stale->authors.count; i++) {
        struct author *author = node->authors.items[i];

        author->in_run = stale->authors.items[i]->in_run;
        author_forget_unstored(author);
    }
}

int service_make_again(struct gossip *gossip)
{
    struct gossip_node *stale = gossip->node;
    struct gossip_stats past;
    int error;

    gossip_stats(gossip, &past);
    floor_export_end(gossip);
    gossip->is_stale = true;
    error = make_node(gossip, stale->boot.count, &stale->lasting);
    if (error < 0)
        return error;
    gossip->past = past; /* Counters go on. */
    keep_run(gossip->node, stale);
    absence_keep(gossip->node, stale);
    gossip->saved = (struct gossip_stats){0};
    gossip_node_destroy(stale);
    gossip->is_stale = false;
    return GOSSIP_OK;
}

/* Stops because another process has our key. Nothing may be sent under this key any more. */
static int stop_as_clone(struct gossip *gossip, const struct gossip_effects *effects)
{
    notices_push_all(gossip, effects);
    return GOSSIP_ERR_CLONED;
}

/* A node that is full to its limit knows when that ends, and so does a jammed one, which would
 * forget at each try what its members have. Else only a try tells. */
static uint64_t later(const struct gossip *gossip)
{
    const struct room *room = &gossip->room;
    bool knows = room->is_full && (room->is_limited || room->is_jammed);

    return least(gossip->retry_after_ms * 2, knows ? RETRY_MAX_MS : RETRY_DISK_MAX_MS);
}

int service_fall_read_only(struct gossip *gossip, bool is_floor)
{
    bool is_try = !gossip->read_only && gossip->first == gossip->next && !is_floor;
    int error;

    /* The batch's publications get another try: deletes with the reserve, others if room is made.
     */
    if (!gossip->read_only && gossip->node->space.has_reserve)
        gossip->next = gossip->first;
    room_note_full(gossip, is_floor);
    gossip->falls++;
    if (!gossip->read_only) {
        bool soon =
            gossip->retry_after_ms > 0 && service_now_ms(gossip) - gossip->freed_ms < RETRY_MAX_MS;

        gossip->read_only = true;
        gossip->retry_after_ms = soon ? later(gossip) : RETRY_MS;
        if (!gossip->room.is_limited)
            tell_of_disk(gossip, true);
    }
    gossip->retry_ms = service_now_ms(gossip) + gossip->retry_after_ms;
    while (gossip->first != gossip->next)
        queue_finish_first(gossip, &(struct gossip_result){.ticket = gossip->first->result.ticket,
                                                           .error = GOSSIP_ERR_FULL});
    error = service_make_again(gossip);
    if (error >= 0 && is_try)
        room_note_try(gossip);
    return error;
}

/* Saves the start for which there was no room, as if the node started now. If there is still no
 * room, the old node stays. If the boot was saved and only the side file was not, the boot is not
 * counted twice. */
static int count_late(struct gossip *gossip)
{
    struct gossip_node *uncounted = gossip->node;
    struct lasting lasting = uncounted->lasting;
    struct gossip_stats saved = gossip->saved;
    struct gossip_stats past;
    int error;

    gossip_stats(gossip, &past);
    gossip->read_only = false;
    gossip->is_uncounted = false;
    lasting.start = (struct since_start){0};
    lasting.supply = SUPPLY_LACKING;
    error = make_node(gossip, gossip->counted_boot, &lasting);
    if (error >= 0) {
        error = count_start(gossip);
        if (error < 0)
            gossip_node_destroy(gossip->node);
    }
    if (error < 0) {
        gossip->node = uncounted;
        gossip->saved = saved;
        gossip->read_only = true;
        gossip->is_uncounted = true;
        return error;
    }
    gossip->past = past; /* Counters go on. */
    gossip_node_destroy(uncounted);
    return GOSSIP_OK;
}

/* Tries whether there is room again, by saving something that is saved already. */
static int try_writing(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    int error;

    if (!gossip->read_only || gossip->retry_ms > service_now_ms(gossip))
        return GOSSIP_OK;
    floor_need(gossip->node, GOSSIP_NEED_WRITE);
    if (gossip->is_uncounted)
        error = count_late(gossip);
    else if ((error = room_probe(gossip)) >= 0)
        error = store_save_number(store, "boot", gossip->node->amnesia.known_boot);
    if (error == GOSSIP_ERR_FULL) {
        gossip->retry_after_ms = later(gossip);
        gossip->retry_ms = service_now_ms(gossip) + gossip->retry_after_ms;
        return GOSSIP_OK;
    }
    if (error < 0)
        return error;
    gossip->read_only = false;
    gossip->freed_ms = service_now_ms(gossip);
    room_brief(gossip);
    return GOSSIP_OK;
}

/* Handles a batch for which the disk is too full. A node that has a double stops all the same; its
 * next start has to discover the double again. */
static int run_out_of_room(struct gossip *gossip, const struct gossip_effects *effects,
                           bool *ret_more)
{
    *ret_more = false;
    return gossip_node_is_cloned(gossip->node)
               ? stop_as_clone(gossip, effects)
               : service_fall_read_only(gossip, floor_is_taking(&gossip->node->floor));
}

/* Sends requests for events before the batch is saved. No crash can make them false, and the
 * answers are on their way during the save. */
static void ask(struct gossip *gossip, struct gossip_effects *effects)
{
    struct gossip_transport *transport = gossip->options.transport;

    if (transport == NULL || effects->ask_count == 0 || gossip_node_is_cloned(gossip->node))
        return;
    transport->ops->send(transport, effects->datagrams, effects->ask_count);
    effects->datagrams += effects->ask_count;
    effects->datagram_count -= effects->ask_count;
}

/* Saves on a full disk that a member is back, from the room that is held for pruning. Otherwise the
 * next start would count on from the member's old absence, and give it up too early. */
static int save_returns(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_node *node = gossip->node;
    struct gossip_record record;
    int result;

    if (!gossip->read_only || gossip->is_uncounted || gossip->options.transport == NULL ||
        gossip->returns_retry_ms > node->now_ms)
        return GOSSIP_OK;
    result = absence_record(node, &record);
    if (result <= 0)
        return result;
    floor_need(node, GOSSIP_NEED_PRUNE);
    result = store->ops->save(store, &record, 1);
    if (result >= 0)
        absence_note_saved(node);
    if (result != GOSSIP_ERR_FULL)
        return result;
    gossip->returns_retry_ms = node->now_ms + RETRY_MS;
    return GOSSIP_OK;
}

/* Runs one batch: step, save, and only then show. */
static int run_batch(struct gossip *gossip, bool *ret_more)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_effects effects;
    int error = step_waiting(gossip, ret_more);

    /* Without a transport there may be nothing to step. The last batch is saved and shown. */
    if (error >= 0 && gossip->node->step.is_taken)
        return GOSSIP_OK;
    if (error >= 0)
        error = gossip_node_take(gossip->node, &effects);
    if (error >= 0)
        error = save_returns(gossip);
    if (error < 0)
        return error;
    if (MUSEUM(SEND_EARLY))
        show(gossip, &effects);
    else
        ask(gossip, &effects);
    floor_need(gossip->node, gossip->read_only || gossip->room.is_urgent ? GOSSIP_NEED_DELETE
                                                                         : GOSSIP_NEED_WRITE);
    gossip->room.is_urgent = false;
    error = effects.record_count > 0 ? consumer_note(gossip) : GOSSIP_OK;
    if (error >= 0 && effects.record_count > 0)
        error = write_side(gossip, false);
    if (error == GOSSIP_ERR_FULL)
        return run_out_of_room(gossip, &effects, ret_more);
    if (error < 0)
        return error;
    if (effects.record_count > 0) {
        error = MUSEUM(CLOCK_APART)
                    ? museum_save_apart(store, &effects)
                    : store->ops->save(store, effects.records, effects.record_count);
        if (error == GOSSIP_ERR_FULL)
            return run_out_of_room(gossip, &effects, ret_more);
        if (error < 0 && !MUSEUM(GO_ON))
            return error;
        if (!gossip->read_only && !gossip->room.is_full && gossip->node->batch.event_count > 0)
            tell_of_disk(gossip, false);
        gossip->saved = gossip->node->stats;
        /* The batch is saved, so it must not be dropped and tried again. Only the first batch
         * without a network writes here. After FULL the next one writes the side file first; if the
         * store is past the old mark, a start before then opens a new epoch. */
        error = write_side(gossip, true);
        if (error == GOSSIP_ERR_FULL)
            gossip->has_side = true;
        else if (error < 0)
            return error == GOSSIP_ERR_NOMEM ? GOSSIP_ERR_IO : error;
    }
    if (!gossip->is_uncounted)
        gossip->node->lasting.has_waited = gossip_node_may_publish(gossip->node);
    gossip->node->lasting.supply = gossip->node->readiness.supply;
    if (gossip_node_is_cloned(gossip->node))
        return stop_as_clone(gossip, &effects);
    gossip->deadline_ms = effects.deadline_ms;
    if (!MUSEUM(SEND_EARLY))
        show(gossip, &effects);
    if (gossip->checks > 0)
        gossip_node_check(gossip->node, gossip->checks++);
    return GOSSIP_OK;
}

int service_survive(struct gossip *gossip, int error)
{
    /* To make a node that has never had a network, the store opens files. */
    if (error == GOSSIP_ERR_FULL && gossip->is_stale) {
        gossip->remake_ms = service_now_ms(gossip) + RETRY_MS;
        return GOSSIP_OK;
    }
    if (error == GOSSIP_ERR_NOMEM && ++gossip->no_memory < NO_MEMORY_MAX) {
        gossip->next = gossip->first; /* The dropped publications wait again. */
        push_own_notice(gossip, GOSSIP_NOTICE_NO_MEMORY);
        gossip->is_stale = true;
        gossip->deadline_ms = 0;
        return GOSSIP_OK;
    }
    gossip->failed = error;
    return error;
}

static uint64_t count_delivered(const struct gossip *gossip)
{
    return gossip->past.delivered + gossip->saved.delivered;
}

int gossip_run(struct gossip *gossip)
{
    uint64_t enough = count_delivered(gossip) + DELIVERED_AT_ONCE;
    bool more = true;
    int error;

    error = check_usable(gossip);
    if (error < 0)
        return error;
    gossip->runs++;
    error = poison_take_back(gossip);
    if (error >= 0 && gossip->is_stale)
        error = service_make_again(gossip);
    if (error >= 0)
        error = try_writing(gossip);
    if (error < 0)
        return service_survive(gossip, error);
    for (unsigned i = 0; i < BATCHES_AT_ONCE && more && count_delivered(gossip) < enough; i++) {
        error = run_batch(gossip, &more);
        floor_need(gossip->node, GOSSIP_NEED_WRITE);
        if (error >= 0)
            error = retention_work(gossip);
        if (error >= 0)
            error = tend_index(gossip);
        if (error >= 0)
            error = member_expiry_work(gossip);
        more = more || may_step_next(gossip);
        if (error < 0)
            return service_survive(gossip, error);
        gossip->no_memory = 0;
    }
    watch_stamps(gossip);
    unconfirmed_settle(gossip, false);
    if (more)
        gossip->deadline_ms = 0;
    error = ttl_work(gossip);
    return error < 0 ? service_survive(gossip, error) : GOSSIP_OK;
}
