/*
 * Compares what a node finds on its disk at its start with the record.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

constexpr int PRUNED_MAX = 1 << 24; /* No world has so many deliveries at one node. */

/* A pass over all that a store holds. */
struct walk {
    struct checker *checker;
    unsigned number;
    bool is_anew; /* The record does not know what the store holds, nor in which order. */
    size_t count;
    struct counts have;
    struct counts rows; /* The clock in the rows of the authors, */
    struct counts cuts; /* and the cuts there. */
    struct counts floors;
    uint64_t boot;
    bool has_yielded;
    uint64_t hlc;
};

static int walk_record(void *context, const struct gossip_record *record)
{
    struct walk *walk = context;
    struct node_record *node = &walk->checker->nodes[walk->number];

    checker_learn_member(walk->checker, walk->number, record, false);
    if (record->kind == GOSSIP_RECORD_META && record->as.meta.bytes == nullptr) {
        if (strcmp(record->as.meta.name, "boot") == 0)
            walk->boot = record->as.meta.number;
        if (strcmp(record->as.meta.name, "stage") == 0)
            node->is_filled = record->as.meta.number >= FILL_DONE;
        if (strcmp(record->as.meta.name, "cloned") == 0)
            walk->has_yielded = record->as.meta.number != 0;
        if (strcmp(record->as.meta.name, "hlc") == 0)
            walk->hlc = record->as.meta.number;
    }
    if (record->kind == GOSSIP_RECORD_META && record->as.meta.bytes != nullptr &&
        strcmp(record->as.meta.name, "epoch") == 0 && record->as.meta.size == GOSSIP_EPOCH_SIZE) {
        memcpy(node->epoch, record->as.meta.bytes, GOSSIP_EPOCH_SIZE);
        node->has_epoch = true;
    }
    if (record->kind == GOSSIP_RECORD_AUTHOR) {
        uint32_t author;

        checker_learn_author(walk->checker, walk->number, &record->as.author, false);
        author = checker_author(node, record->as.author.number);
        if (author != HISTORY_NONE) {
            counts_set(&walk->rows, author, record->as.author.have);
            counts_set(&walk->cuts, author, record->as.author.cut);
            counts_set(&walk->floors, author, record->as.author.floor);
        }
    }
    return walk->checker->violation.invariant != INVARIANT_NONE;
}

/* Deliveries are numbered from 1, or from where the world's nodes begin. A rebuilt store numbers
 * them from 1 again. */
static void note_first_delivery(const struct walk *walk, uint64_t delivery)
{
    struct node_record *node = &walk->checker->nodes[walk->number];

    if (walk->count == 0)
        node->delivered_before =
            delivery <= walk->checker->delivered_before ? 0 : walk->checker->delivered_before;
}

/* Passes the deliveries up to this number that are below the floor. */
static void pass_pruned(struct walk *walk, uint64_t delivery)
{
    struct node_record *node = &walk->checker->nodes[walk->number];

    if (walk->is_anew && node->had_floor && delivery > node->delivered_before + PRUNED_MAX) {
        checker_report(walk->checker, INVARIANT_BOUNDS, "n%u leaps to delivery number %" PRIu64,
                       walk->number + 1, delivery);
        return;
    }
    while (walk->is_anew && node->had_floor &&
           node->delivered_before + node->delivery_count < delivery)
        checker_deliver(walk->checker, node, HISTORY_NONE);
    while (walk->count < node->delivery_count && node->deliveries[walk->count] == HISTORY_NONE)
        walk->count++;
}

/* Takes a delivery of such a store into the record. It must be an event that somebody wrote, right
 * after the one before it. */
static int take_rebuilt(struct walk *walk, uint32_t author, const struct gossip_event_record *event)
{
    struct checker *checker = walk->checker;
    struct node_record *node = &checker->nodes[walk->number];
    uint32_t known = author == HISTORY_NONE
                         ? HISTORY_NONE
                         : history_find_content(&checker->history, author, event->seq, event->hash);

    if (known == HISTORY_NONE || !checker_is_same(&checker->history.events[known], event) ||
        event->seq != counts_get(&node->have, author) + 1 ||
        event->delivery != node->delivered_before + walk->count + 1) {
        checker_report(checker, INVARIANT_BYTES,
                       "n%u holds in a store that was set back or rebuilt, as delivery number "
                       "%" PRIu64 ", what nobody wrote there",
                       walk->number + 1, event->delivery);
        return 1;
    }
    walk->count++;
    counts_set(&walk->have, author, event->seq);
    checker_deliver(checker, node, known);
    checker->stats.deliveries--;
    return 0;
}

/* Whether the store's author ends at its floor, and its cut allows no further event. */
static bool is_closed(const struct walk *walk, uint32_t author)
{
    uint64_t floor = counts_get(&walk->floors, author);
    uint64_t cut = counts_get(&walk->cuts, author);

    return walk->checker->nodes[walk->number].had_floor && cut != 0 && cut <= floor + 1 &&
           counts_get(&walk->rows, author) == floor;
}

static int walk_event(void *context, const struct gossip_record *record)
{
    struct walk *walk = context;
    struct checker *checker = walk->checker;
    struct node_record *node = &checker->nodes[walk->number];
    const struct gossip_event_record *event = &record->as.event;
    uint32_t author = checker_author(node, event->author);
    uint32_t known;

    checker->stats.checks++;
    if (event->seq <= counts_get(&walk->floors, author) || is_closed(walk, author))
        return 0; /* It waits to be swept. */
    note_first_delivery(walk, event->delivery);
    pass_pruned(walk, event->delivery - 1);
    if (walk->is_anew)
        return take_rebuilt(walk, author, event);
    if (walk->count == node->delivery_count || author == HISTORY_NONE) {
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u holds a delivery number %" PRIu64 " that it never saved",
                       walk->number + 1, event->delivery);
        return 1;
    }
    known = node->deliveries[walk->count++];
    if (event->delivery != node->delivered_before + walk->count ||
        checker->history.events[known].author != author ||
        checker->history.events[known].seq != event->seq) {
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u holds as delivery number %" PRIu64 " another event than it saved\n  %s",
                       walk->number + 1, event->delivery, checker_event_text(checker, known).text);
        return 1;
    }
    if (!checker_is_same(&checker->history.events[known], event)) {
        checker_report(checker, INVARIANT_BYTES,
                       "n%u holds other bytes than the author wrote\n  %s", walk->number + 1,
                       checker_event_text(checker, known).text);
        return 1;
    }
    counts_set(&walk->have, author, event->seq);
    return 0;
}

/* Compares all that is stored with the record. Returns the store's error. */
static int walk_store(struct walk *walk, struct gossip_store *store)
{
    struct checker *checker = walk->checker;
    int error;

    checker->nodes[walk->number].is_filled = false;
    error = store->ops->load(store, walk_record, walk);
    struct node_record *node = &checker->nodes[walk->number];
    struct floor_marks marks = {};

    if (node->dropping != 0 && !walk->is_anew && is_closed(walk, node->dropping - 1))
        checker_drop_branch(checker, node);
    node->dropping = 0;
    if (error >= 0 && checker->violation.invariant == INVARIANT_NONE)
        error = checker_load_floors(checker, walk->number, &walk->floors, walk->is_anew);
    /* A recovery that loses the floor leaves its marks, and the node ignores them. */
    if (error >= 0 && walk->is_anew && !counts_equal(&walk->floors, &(struct counts){}))
        error = checker_read_marks(node->table, &marks);
    counts_copy(&walk->have, &walk->floors);
    if (error >= 0 && checker->violation.invariant == INVARIANT_NONE)
        error = store->ops->follow(store, 0, walk_event, walk);
    if (error < 0)
        return error;
    if (marks.last_gone > 0)
        note_first_delivery(walk, marks.last_gone);
    pass_pruned(walk, marks.last_gone);
    if (checker->violation.invariant == INVARIANT_NONE && !counts_equal(&walk->have, &walk->rows))
        checker_report(checker, INVARIANT_DURABLE,
                       "the clock that n%u has stored is not that of its events\n"
                       "  clock  %s\n  events %s",
                       walk->number + 1, checker_counts_text(checker, &walk->rows).text,
                       checker_counts_text(checker, &walk->have).text);
    return GOSSIP_OK;
}

static void walk_clear(struct walk *walk)
{
    counts_clear(&walk->have);
    counts_clear(&walk->rows);
    counts_clear(&walk->cuts);
    counts_clear(&walk->floors);
}

/* The store must hold all that was saved, and nothing else. */
static void check_kept(struct checker *checker, const struct walk *walk)
{
    const struct node_record *node = &checker->nodes[walk->number];

    if (walk->count < node->known_count)
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u has lost what it had saved: %zu of %zu deliveries are left\n  %s",
                       walk->number + 1, walk->count, node->known_count,
                       checker_event_text(checker, node->deliveries[walk->count]).text);
    else if (walk->count != node->known_count && walk->count != node->delivery_count)
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u holds a part of a save: %zu deliveries, of %zu before it and %zu "
                       "with it",
                       walk->number + 1, walk->count, node->known_count, node->delivery_count);
    else if (walk->boot < node->durable_boot || walk->hlc < node->hlc)
        checker_report(checker, INVARIANT_MONOTONIC,
                       "n%u starts from boot %" PRIu64 " and stamp %" PRIx64 ", having saved boot "
                       "%" PRIu64 " and stamp %" PRIx64,
                       walk->number + 1, walk->boot, walk->hlc, node->durable_boot, node->hlc);
    for (uint32_t i = 0; i < node->cuts_durable.capacity; i++) {
        uint64_t saved = node->cuts_durable.items[i];
        uint64_t stored = counts_get(&walk->cuts, i);

        if (saved != 0 && (stored == 0 || stored > saved))
            checker_report(checker, INVARIANT_MONOTONIC,
                           "n%u starts with a cut at seq %" PRIu64 ", having saved one at %s",
                           walk->number + 1, stored, checker_dot_text(checker, i, saved).text);
    }
}

/* Somebody has made the disk older. What the node has shown before is no lower limit any more, and
 * own events that no other node has are lost. */
static void set_back(struct checker *checker, unsigned number, enum checker_disk disk)
{
    struct node_record *node = &checker->nodes[number];

    for (uint32_t i = 0; i < checker->history.author_count; i++) {
        if (checker_is_own(checker, number, i))
            checker->history.authors[i].is_lossy = true;
    }
    counts_clear(&node->shown);
    event_set_clear(&node->displaced);
    node->is_guarded = false;
    node->was_set_back = true;
    node->reasons++;
    if (disk == CHECKER_SET_BACK_UNSEEN) {
        checker->stats.set_back_unseen++;
        node->may_fork = true;
        node->must_open = false;
    } else {
        checker->stats.set_back_seen++;
        node->must_open = node->own != HISTORY_NONE;
    }
}

/* If a save of unknown outcome is not in the store, it has opened no epoch either. */
static void settle_epoch(struct node_record *node)
{
    if (node->is_unknown && node->own == node->own_before) {
        node->epochs = node->epochs_before;
        node->must_open = node->must_open_before;
    }
}

int checker_started(struct checker *checker, unsigned number, struct gossip_store *store,
                    enum checker_disk disk)
{
    struct node_record *node = &checker->nodes[number];
    /* A disk that was set back twice can hold events that the node had replaced by others in
     * between. */
    bool is_anew = disk == CHECKER_REBUILT ||
                   (disk != CHECKER_AS_IT_WAS && (node->was_set_back || node->had_floor));
    struct walk walk = {.checker = checker, .number = number, .is_anew = is_anew};
    int error;

    node->number_count = 0; /* The store tells these again. */
    node->has_epoch = false;
    node->own = HISTORY_NONE;
    node->table = gossip_store_table(store);
    if (disk != CHECKER_AS_IT_WAS)
        checker_forget_members(checker, number);
    if (is_anew) {
        checker_forget_deliveries(checker, number, 0, true);
        event_set_clear(&node->delivered);
        counts_clear(&node->have);
        counts_clear(&node->floors);
    }
    error = walk_store(&walk, store);
    if (error < 0 || checker->violation.invariant != INVARIANT_NONE) {
        walk_clear(&walk);
        return error < 0 ? error : GOSSIP_OK;
    }
    if (walk.count == 0)
        node->delivered_before = checker->delivered_before;
    checker->stats.restarts++;
    node->starts++;
    settle_epoch(node);
    node->epochs_told = node->epochs;
    if (disk == CHECKER_AS_IT_WAS)
        check_kept(checker, &walk);
    else
        set_back(checker, number, disk);
    if (node->is_unknown) {
        checker->stats.unknown++;
        if (walk.count > node->known_count)
            checker->stats.returned++;
    }
    if (checker->violation.invariant == INVARIANT_NONE) {
        checker_forget_deliveries(checker, number, walk.count, disk != CHECKER_AS_IT_WAS);
        /* The disk may lack what the node seemed to hold when another was put away. */
        if (checker->has_away)
            checker_note_unheld(checker);
        node->known_count = walk.count;
        node->durable_count = walk.count;
        counts_copy(&node->durable, &node->have);
        counts_copy(&node->cuts, &walk.cuts);
        counts_copy(&node->cuts_durable, &walk.cuts);
        /* This stays true after later restarts: what peers have told the node is saved. */
        node->has_forgotten_boots =
            node->has_forgotten_boots || walk.boot < checker_most_boots(checker, node);
        node->boot = walk.boot;
        node->durable_boot = walk.boot;
        node->started_boot = walk.boot;
        node->has_yielded = walk.has_yielded;
        node->has_boot_id = false;
        if (walk.boot > node->boot_most)
            node->boot_most = walk.boot;
        node->hlc = walk.hlc;
        node->hlc_least = walk.hlc;
        node->answered = node->own == HISTORY_NONE ? 0 : counts_get(&node->have, node->own);
        node->is_unknown = false;
        node->is_up = true;
    }
    walk_clear(&walk);
    return GOSSIP_OK;
}

void checker_rebuilt(struct checker *checker, unsigned number)
{
    checker->nodes[number].was_set_back = true;
}

void checker_backed_up(struct checker *checker, unsigned number)
{
    struct node_record *node = &checker->nodes[number];

    event_set_clear(&node->backed_up);
    for (size_t i = node->durable_count; i < node->delivery_count; i++) {
        if (node->deliveries[i] != HISTORY_NONE)
            event_set_add(&node->backed_up, node->deliveries[i]);
    }
}

void checker_cloned(struct checker *checker, unsigned number, unsigned other)
{
    struct node_record *original = &checker->nodes[other];
    struct node_record *node = &checker->nodes[number];

    assert(node->delivery_count == 0 && !original->is_up);
    /* The clone has these events and can show them, and the original's disk can still lose them. */
    for (size_t i = original->durable_count; i < original->delivery_count; i++)
        event_set_add(&original->copied, original->deliveries[i]);
    /* With a floor, the record follows the clone's store at its start. */
    node->had_floor = original->had_floor;
    node->has_taken_floor = original->has_taken_floor;
    for (size_t i = 0; i < original->delivery_count && !node->had_floor; i++)
        checker_deliver(checker, node, original->deliveries[i]);
    checker->stats.deliveries -= node->delivery_count;
    node->known_count = original->known_count;
    node->was_set_back = original->was_set_back;
    node->delivered_before = original->delivered_before;
    /* The clone's disk has the latest stamp that the original's clock has led to. */
    if (node->wall_most_ms < original->wall_most_ms)
        node->wall_most_ms = original->wall_most_ms;
}

int checker_compare(struct checker *checker, unsigned number, struct gossip_store *store)
{
    const struct node_record *node = &checker->nodes[number];
    struct walk walk = {.checker = checker, .number = number};
    int error = walk_store(&walk, store);

    if (error >= 0 && checker->violation.invariant == INVARIANT_NONE &&
        walk.count != node->delivery_count)
        checker_report(checker, INVARIANT_DURABLE, "n%u holds %zu deliveries and has saved %zu",
                       number + 1, walk.count, node->delivery_count);
    walk_clear(&walk);
    return error;
}
