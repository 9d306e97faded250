/*
 * Checks what goes below a floor, and keeps the record of floors. In the record a node still holds
 * the events below its floor. Only their deliveries are gone.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/floors/floor_store.h"

/* What a node may count for an event beside its body: its row, and the rest of its last page. */
static uint64_t overhead_most(uint64_t size)
{
    return 200 + (size < 1800 ? size / 2 : 4096);
}

bool checker_is_below(const struct node_record *node, const struct history_event *event)
{
    return counts_include(&node->floors, event);
}

/* Makes the chain that ends with last the node's chain of that author. */
static void take_chain(struct checker *checker, struct node_record *node, uint32_t last)
{
    const struct history_event *events = checker->history.events;
    uint32_t author = events[last].author;

    checker_note_losses(checker, node);
    for (uint64_t seq = counts_get(&node->have, author); seq > 0; seq--) {
        uint32_t held = checker_held_event(node, author, seq);

        event_set_remove(&node->delivered, held);
        event_set_add(&node->displaced, held);
        /* It has no later stamp than the floor, and an earlier process has written it. */
        if (&checker->nodes[events[held].node] == node && events[held].start != node->starts &&
            events[held].hlc <= events[last].hlc)
            checker->history.events[held].is_overlooked = true;
    }
    for (uint32_t event = last; event != HISTORY_NONE; event = events[event].before) {
        checker_hold(checker, node, event);
        event_set_add(&node->regained, event);
    }
    counts_set(&node->have, author, events[last].seq);
    if (counts_get(&node->shown, author) > events[last].seq)
        counts_set(&node->shown, author, events[last].seq);
}

void checker_raise_floor(struct checker *checker, unsigned number, uint32_t last)
{
    struct node_record *node = &checker->nodes[number];
    const struct history_event *events = checker->history.events;

    if (!event_set_has(&node->delivered, last)) {
        node->has_returned = node->was_ready;
        take_chain(checker, node, last);
    }
    counts_set(&node->floors, events[last].author, events[last].seq);
    node->had_floor = true;
    for (size_t i = 0; i < node->delivery_count; i++) {
        if (node->deliveries[i] != HISTORY_NONE &&
            (checker_is_below(node, &events[node->deliveries[i]]) ||
             !event_set_has(&node->delivered, node->deliveries[i])))
            node->deliveries[i] = HISTORY_NONE;
    }
}

int checker_read_marks(struct gossip_table *table, struct floor_marks *ret_marks)
{
    struct writer blob = {};
    int found = blob_get(table, (struct blob_key){SPACE_MARKS, (const uint8_t *)"floor", 5}, &blob);
    struct reader reader = {blob.data, blob.size, 0, false};

    *ret_marks = (struct floor_marks){.passed = read_varint(&reader)};
    ret_marks->last_gone = read_varint(&reader);
    ret_marks->side = read_varint(&reader);
    free(blob.data);
    return found < 0 ? found : GOSSIP_OK;
}

int checker_load_floors(struct checker *checker, unsigned number, const struct counts *stored,
                        bool is_anew)
{
    struct node_record *node = &checker->nodes[number];
    struct base base = {};
    uint32_t *lasts;
    size_t count = 0;
    int error = GOSSIP_OK;

    if (counts_equal(stored, &node->floors))
        return GOSSIP_OK;
    if (!is_anew && !(node->is_unknown && counts_cover(stored, &node->floors) &&
                      counts_equal(stored, &node->floors_tried))) {
        checker_report(checker, INVARIANT_DURABLE, "n%u holds another floor than it has saved",
                       number + 1);
        return GOSSIP_OK;
    }
    checker->stats.floors_returned += !is_anew;
    lasts = room_new(stored->capacity * sizeof(*lasts) + 1);
    for (uint32_t i = 0; i < stored->capacity && error >= 0; i++) {
        if (stored->items[i] == 0)
            continue;
        error = floor_read_base(node->table, checker->history.authors[i].id, &base);
        lasts[count++] =
            history_find_content(&checker->history, i, stored->items[i], base.chain.hash);
    }
    for (size_t i = 0; i < count && error >= 0; i++) {
        if (lasts[i] == HISTORY_NONE)
            checker_report(checker, INVARIANT_BYTES,
                           "n%u holds a floor at an event that nobody wrote", number + 1);
        else
            checker_raise_floor(checker, number, lasts[i]);
    }
    free(base.context.data);
    free(lasts);
    return error;
}

/* ---- Pruning. ---- */

static void report(struct checker *checker, unsigned number, const char *what, uint32_t event)
{
    checker_report(checker, INVARIANT_RETENTION, "n%u %s\n  %s", number + 1, what,
                   checker_event_text(checker, event).text);
}

void checker_set_retention(struct checker *checker, const struct gossip_retention *retention)
{
    checker->retention = retention;
}

void checker_set_full(struct checker *checker, bool is_full)
{
    checker->is_full = is_full;
}

void checker_set_lacking(struct checker *checker, unsigned node, bool lacks_values)
{
    checker->nodes[node].lacks_values = lacks_values;
    checker->nodes[node].was_ready = checker->nodes[node].was_ready || !lacks_values;
}

void checker_set_forced(struct checker *checker, bool is_forced, bool is_jammed, bool is_turning)
{
    checker->is_turning = is_turning;
    checker->is_forced = is_forced;
    checker->is_jammed = is_jammed;
}

/* What the deliveries from one on have in sum. In a jam, older events that stay count too. */
struct newer {
    uint64_t older_events;
    uint64_t older_bytes;
    uint64_t bytes;
    uint64_t oldest_ms;
};

static void check_retention(struct checker *checker, unsigned number, size_t place,
                            const struct newer *newer)
{
    const struct gossip_retention *retention = checker->retention;
    const struct node_record *node = &checker->nodes[number];
    uint32_t event = node->deliveries[place];
    uint64_t wall_ms = checker->history.events[event].wall_ms;

    if (wall_ms > node->wall_ms)
        wall_ms = newer->oldest_ms; /* Its writer's clock was wrong. */
    if (node->delivery_count - place + newer->older_events <= retention->keep_events ||
        newer->bytes + newer->older_bytes <= retention->keep_bytes ||
        (retention->keep_ms > 0 && wall_ms + retention->keep_ms > node->wall_ms))
        report(checker, number, "prunes an event that its retention keeps", event);
    if ((retention->keep_from > 0 && node->delivered_before + place + 1 >= retention->keep_from) ||
        (!retention->prunes_unread && place >= checker_next_shown(checker, node, node->next_pop)))
        report(checker, number, "prunes an event that its reader has not got", event);
}

/* Whether the owner of a fork needs a contested event no more. */
static bool is_copied(const struct checker *checker, const struct node_record *node,
                      const struct history_event *event)
{
    return (event->kind != GOSSIP_EVENT_APPLICATION && event->supersedes == nullptr) ||
           checker_count_copies(checker, node, event) > 0;
}

static void check_pruned(struct checker *checker, unsigned number)
{
    const struct node_record *node = &checker->nodes[number];
    struct newer newer = {.oldest_ms = UINT64_MAX};

    for (size_t i = 0; checker->is_jammed && i < node->delivery_count; i++) {
        const struct history_event *event;

        if (node->deliveries[i] == HISTORY_NONE)
            continue;
        event = &checker->history.events[node->deliveries[i]];
        if (!counts_include(&node->floors_tried, event)) {
            newer.older_events++;
            newer.older_bytes += event->size + overhead_most(event->size);
        }
    }
    for (size_t i = node->delivery_count; i-- > 0;) {
        struct history_event *event;

        if (node->deliveries[i] == HISTORY_NONE)
            continue;
        event = &checker->history.events[node->deliveries[i]];
        event->has_met_limit = event->has_met_limit || checker->is_forced;
        event->has_met_full =
            event->has_met_full || (checker->is_full && event->payload == nullptr);
        newer.bytes += event->size + overhead_most(event->size);
        if (event->wall_ms < newer.oldest_ms)
            newer.oldest_ms = event->wall_ms;
        if (!counts_include(&node->floors_tried, event)) {
            if (checker->is_jammed) {
                newer.older_events--;
                newer.older_bytes -= event->size + overhead_most(event->size);
            }
            continue;
        }
        checker->stats.checks += 4;
        checker->stats.pruned++;
        if (checker_is_cut(node, event->author, event->seq)) {
            if (!checker->is_forced ||
                !(checker_is_abandoned(checker, number, event) || is_copied(checker, node, event)))
                report(checker, number, "prunes an event behind a cut", node->deliveries[i]);
            continue; /* It must not excuse the loss of a value that it had replaced. */
        }
        checker->stats.pruned_by_limit += checker->is_forced;
        if (!checker->is_forced)
            check_retention(checker, number, i, &newer);
        checker_check_holders(checker, number, node->deliveries[i]);
        event->is_pruned = true;
    }
}

/* ---- Branches that are dropped. ---- */

/* Whether the record makes its author end before the cut, where its floor is already. */
static bool drops_branch(const struct node_record *node, const struct gossip_author_record *record)
{
    uint32_t author = checker_author(node, record->number);

    return record->floor == counts_get(&node->floors, author) && record->have == record->floor &&
           record->cut == record->floor + 1 && record->cut == counts_get(&node->cuts, author) &&
           counts_get(&node->have, author) > record->have;
}

static void check_dropped(struct checker *checker, unsigned number, uint32_t author)
{
    struct node_record *node = &checker->nodes[number];

    checker->stats.branches_dropped++;
    node->dropping = author + 1;
    for (uint64_t seq = counts_get(&node->cuts, author); seq <= counts_get(&node->have, author);
         seq++) {
        uint32_t held = checker_held_event(node, author, seq);

        checker->stats.checks++;
        if ((checker->retention == nullptr && !checker->is_forced) ||
            !is_copied(checker, node, &checker->history.events[held]))
            report(checker, number, "drops an event of a fork that is still needed", held);
    }
}

void checker_drop_branch(struct checker *checker, struct node_record *node)
{
    uint32_t author = node->dropping - 1;

    counts_set(&node->have, author, counts_get(&node->floors, author));
    for (size_t i = 0; i < node->delivery_count; i++) {
        if (node->deliveries[i] != HISTORY_NONE &&
            checker->history.events[node->deliveries[i]].author == author)
            node->deliveries[i] = HISTORY_NONE;
    }
    node->dropping = 0;
}

/* ---- Commits. ---- */

/* The event at the floor of a record; HISTORY_NONE: there is none. */
static uint32_t last_of(const struct checker *checker, const struct node_record *node,
                        const struct gossip_author_record *record)
{
    uint32_t author = checker_author(node, record->number);

    return record->floor == record->have
               ? history_find_content(&checker->history, author, record->floor, record->head_hash)
               : checker_held_event(node, author, record->floor);
}

/* Whether the node gives up a longer branch of its own for this floor, and cuts right after it. */
static bool yields(const struct checker *checker, unsigned number,
                   const struct gossip_author_record *record)
{
    const struct node_record *node = &checker->nodes[number];
    uint32_t author = checker_author(node, record->number);

    return identity_had_key(node->identity, record->key) && record->have == record->floor &&
           record->cut == record->floor + 1 && counts_get(&node->have, author) > record->floor &&
           !event_set_has(&node->delivered, last_of(checker, node, record));
}

void checker_set_keeps_all(struct checker *checker, unsigned number, bool keeps_all)
{
    checker->nodes[number].keeps_all = keeps_all;
    event_set_clear(&checker->nodes[number].exported);
}

void checker_exported(struct checker *checker, unsigned number)
{
    struct node_record *node = &checker->nodes[number];

    for (size_t i = 0; i < node->delivery_count; i++) {
        if (node->deliveries[i] != HISTORY_NONE)
            event_set_add(&node->exported, node->deliveries[i]);
    }
}

static void check_exported(struct checker *checker, unsigned number)
{
    const struct node_record *node = &checker->nodes[number];

    for (size_t i = 0; i < node->delivery_count && node->keeps_all; i++) {
        uint32_t held = node->deliveries[i];

        checker->stats.checks++;
        if (held != HISTORY_NONE &&
            counts_include(&node->floors_tried, &checker->history.events[held]) &&
            !checker_is_cut(node, checker->history.events[held].author,
                            checker->history.events[held].seq) &&
            !event_set_has(&node->exported, held))
            report(checker, number,
                   "takes a floor over an event that it was to keep, without an export", held);
    }
}

/* An event is pruned only if each member that lacks it is new, set back, absent or gone. So only
 * such a member finds a floor to take whose events were all rightly pruned. */
static void check_last(struct checker *checker, unsigned number,
                       const struct gossip_author_record *record)
{
    const struct node_record *node = &checker->nodes[number];
    const struct history *history = &checker->history;
    uint32_t last = last_of(checker, node, record);
    const struct history_event *event = &history->events[last];
    uint64_t have = counts_get(&node->have, event->author);

    checker->stats.checks += 3;
    if (record->floor < counts_get(&node->floors, event->author) ||
        (!yields(checker, number, record) &&
         (record->have != (have > record->floor ? have : record->floor) ||
          record->cut != counts_get(&node->cuts, event->author))))
        report(checker, number, "lowers its floor, or saves a wrong clock with it", last);
    if (!event->is_pruned && !history_is_contested(history, event->author, event->seq))
        report(checker, number, "takes a floor over an event that all members had to keep for it",
               last);
    for (uint32_t i = 0; i < history->author_count; i++) {
        uint64_t floor = counts_get(&node->floors_tried, i);

        if (counts_get(&event->truth, i) > floor && !history_is_contested(history, i, floor + 1))
            report(checker, number, "has an event below its floor, and a cause of it above", last);
    }
}

/* Fills floors_tried. Returns whether the commit brings events that the node lacks. */
static bool read_floors(struct checker *checker, unsigned number,
                        const struct gossip_commit *commit)
{
    struct node_record *node = &checker->nodes[number];
    struct counts given_up = {};
    bool skips = false;

    counts_copy(&node->floors_tried, &node->floors);
    for (size_t i = 0; i < commit->record_count; i++) {
        const struct gossip_author_record *record = &commit->records[i].as.author;
        uint32_t last;

        if (commit->records[i].kind != GOSSIP_RECORD_AUTHOR || drops_branch(node, record))
            continue;
        last = last_of(checker, node, record);
        if (last == HISTORY_NONE) {
            checker_report(checker, INVARIANT_BYTES,
                           "n%u saves a floor at an event that nobody wrote", number + 1);
            counts_clear(&given_up);
            return false;
        }
        if (yields(checker, number, record)) {
            checker->history.events[last].is_yielded_to = true;
            counts_set(&given_up, record->number, 1);
        }
        skips = skips || !event_set_has(&node->delivered, last);
        counts_set(&node->floors_tried, checker_author(node, record->number), record->floor);
    }
    for (size_t i = 0; i < commit->removal_count; i++) {
        uint32_t author = checker_author(node, commit->removals[i].author);
        uint64_t floor = counts_get(&node->floors_tried, author);

        if (counts_get(&given_up, commit->removals[i].author) == 0 &&
            commit->removals[i].last > floor &&
            !(counts_get(&node->have, author) <= floor && checker_is_cut(node, author, floor + 1)))
            checker_report(checker, INVARIANT_RETENTION, "n%u removes events above its floor",
                           number + 1);
    }
    counts_clear(&given_up);
    return skips;
}

/* An owner takes a floor that brings no event, for the values of its other branch in it. */
static bool covers_own_fork(const struct checker *checker, unsigned number)
{
    const struct node_record *node = &checker->nodes[number];

    for (uint32_t i = 0; i < checker->history.author_count && checker->is_turning; i++) {
        if (checker_is_own(checker, number, i) && counts_get(&node->cuts, i) != 0 &&
            checker_is_fork_buried(checker, i))
            return true;
    }
    return false;
}

void checker_committed(struct checker *checker, unsigned number, const struct gossip_commit *commit,
                       int result, bool is_durable)
{
    struct node_record *node = &checker->nodes[number];
    bool skips;

    if (node->is_unknown || (result == GOSSIP_OK && !is_durable))
        checker_report(checker, INVARIANT_DURABLE, "n%u saves a floor that a crash could undo",
                       number + 1);
    if (result == GOSSIP_ERR_FULL || result == GOSSIP_ERR_NOMEM)
        return;
    skips = read_floors(checker, number, commit);
    node->had_floor = true;
    node->has_taken_floor = node->has_taken_floor || skips;
    if (checker->retention != nullptr || checker->is_forced)
        check_pruned(checker, number);
    else if (!skips && !counts_equal(&node->floors, &node->floors_tried) &&
             !covers_own_fork(checker, number))
        checker_report(checker, INVARIANT_RETENTION, "n%u prunes, and nobody has asked it to",
                       number + 1);
    else
        check_exported(checker, number);
    for (size_t i = 0; i < commit->record_count && checker->violation.invariant == INVARIANT_NONE;
         i++) {
        const struct gossip_author_record *record = &commit->records[i].as.author;

        if (commit->records[i].kind != GOSSIP_RECORD_AUTHOR)
            continue;
        if (drops_branch(node, record)) {
            check_dropped(checker, number, checker_author(node, record->number));
            if (result == GOSSIP_OK)
                checker_drop_branch(checker, node);
            continue;
        }
        check_last(checker, number, record);
        if (result != GOSSIP_OK)
            continue;
        checker_save_cut(checker, number, checker_author(node, record->number), record->cut);
        checker_raise_floor(checker, number, last_of(checker, node, record));
    }
    checker->stats.floors_taken += skips;
    checker->stats.floors_unknown += result != GOSSIP_OK;
    checker_saved(checker, number, nullptr, 0, result, is_durable);
}

/* ---- What the limits of pruning excuse. ---- */

bool checker_may_lack(const struct checker *checker, unsigned number,
                      const struct history_event *value)
{
    const struct history *history = &checker->history;
    const struct node_record *node = &checker->nodes[number];
    bool is_catching_up = node->lacks_values || node->has_returned;

    if (!checker_is_below(node, value))
        return false;
    if (value->is_withheld || value->is_damaged ||
        (checker_is_fork_buried(checker, value->author) &&
         history_is_contested(history, value->author, value->seq)))
        return true;
    for (size_t i = 0; i < history->event_count; i++) {
        const struct history_event *other = &history->events[i];
        bool is_taken_back =
            history_is_evicted(history, other) && checker_is_cut(node, other->author, other->seq);

        if ((other->has_met_limit || (other->has_met_full && (is_catching_up || is_taken_back)) ||
             (other->is_pruned && history_is_contested(history, other->author, other->seq))) &&
            history_has_key(other, value->key) && history_replaces(other, value))
            return true;
    }
    return false;
}

bool checker_is_fork_buried(const struct checker *checker, uint32_t author)
{
    const struct history *history = &checker->history;

    for (uint32_t i = history_find(history, author, history->authors[author].fork);
         i != HISTORY_NONE; i = history->events[i].other) {
        if (history->events[i].is_pruned)
            return true;
    }
    return false;
}

int checker_is_kept(const struct checker *checker, struct gossip_table *table,
                    const struct history_event *value)
{
    struct floor_marks marks;
    struct place place;
    int error = checker_read_marks(table, &marks);

    place_make(value->key, checker->history.authors[value->author].id, value->seq, &place);
    return error < 0 ? error : kept_has((struct kept){table, .side = (uint32_t)marks.side}, &place);
}

int checker_lost_values(struct checker *checker, struct gossip_store *store)
{
    for (size_t i = 0; i < checker->history.event_count; i++) {
        struct history_event *event = &checker->history.events[i];
        int is_kept;

        if (!event->is_pruned || event->key == nullptr)
            continue;
        is_kept = checker_is_kept(checker, gossip_store_table(store), event);
        if (is_kept < 0)
            return is_kept;
        event->is_damaged = event->is_damaged || !is_kept;
    }
    return GOSSIP_OK;
}
