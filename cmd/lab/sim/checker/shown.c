/*
 * What a node shows to programs, against the record: its clock, results, deliveries, events,
 * relations.
 */
#include "cmd/lab/sim/checker/checker.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/lab/sim/checker/checker_state.h"
#include "gossip/library/handle.h"

constexpr int RELATIONS_AT_ONCE = 4;

static bool is_above_pending(size_t count, size_t bytes)
{
    return count > GOSSIP_PENDING_EVENTS || bytes > GOSSIP_PENDING_BYTES;
}

/* The limits of state/held.h: for what was not asked for, for all, and for each key. */
static bool holds_too_much(const struct gossip_node *node)
{
    const struct held *held = &node->held;
    bool is_above =
        is_above_pending(held->count - held->asked.count, held->bytes - held->asked.bytes) ||
        held_memory(held) > HELD_MEMORY_MAX;

    if (!is_above_pending(held->count, held->bytes))
        return is_above;
    for (uint32_t i = held_next(held, 0); i != NO_AUTHOR && !is_above; i = held_next(held, i + 1)) {
        struct held_amount sum = {};

        for (uint32_t j = i; j != NO_AUTHOR; j = held_next(held, j + 1)) {
            const struct author *author = node->authors.items[j];

            if (memcmp(author->stored.key, node->authors.items[i]->stored.key, GOSSIP_KEY_SIZE) ==
                0)
                sum = (struct held_amount){sum.count + author->held_count,
                                           sum.bytes + author->held_bytes};
        }
        is_above = is_above_pending(sum.count, sum.bytes);
    }
    return is_above;
}

static void check_entry(struct checker *checker, unsigned number, uint32_t author, uint64_t shown,
                        uint64_t held)
{
    checker->stats.checks++;
    if (shown != held)
        checker_report(checker, shown > held ? INVARIANT_DURABLE : INVARIANT_MONOTONIC,
                       "the clock of n%u shows %s, and its disk holds %" PRIu64 " of that author",
                       number + 1, checker_dot_text(checker, author, shown).text, held);
}

static void check_clock(struct checker *checker, unsigned number, const struct gossip_vclock *clock)
{
    const struct node_record *node = &checker->nodes[number];
    size_t shown = 0;
    size_t held = 0;

    for (size_t i = 0; i < clock->count; i++) {
        uint32_t author = checker_author(node, clock->authors[i]);

        if (author == HISTORY_NONE) {
            checker_report(checker, INVARIANT_DURABLE,
                           "the clock of n%u shows an author that it has not saved", number + 1);
            return;
        }
        check_entry(checker, number, author, clock->counters[i], checker_have(node, author));
        shown += clock->counters[i] > 0;
    }
    for (uint32_t i = 0; i < node->have.capacity; i++)
        held += checker_have(node, i) > 0;
    if (shown < held)
        checker_report(checker, INVARIANT_MONOTONIC,
                       "the clock of n%u shows %zu authors, and its disk holds events of %zu",
                       number + 1, shown, held);
}

size_t checker_next_shown(const struct checker *checker, const struct node_record *node,
                          size_t place)
{
    for (; place < node->delivery_count; place++) {
        const struct history_event *event;

        if (node->deliveries[place] == HISTORY_NONE)
            continue;
        event = &checker->history.events[node->deliveries[place]];
        if (event->kind != GOSSIP_EVENT_LEAVE && event->kind != GOSSIP_EVENT_CONTEXT &&
            event->kind != GOSSIP_EVENT_EPOCH_OPEN &&
            !checker_is_cut(node, event->author, event->seq))
            break;
    }
    return place;
}

/* The first of its own events after seq answered that a publication has asked for; its last seq,
 * and one more, if there is none. What its disk had lost has been answered before or never will be,
 * unless it was asked for and written once more: so those below seq may be passed over. */
static uint64_t next_answered(const struct checker *checker, const struct node_record *node,
                              uint64_t below)
{
    uint64_t last = node->own == HISTORY_NONE ? 0 : counts_get(&node->have, node->own);
    uint64_t seq = node->answered + 1;

    for (; seq <= last; seq++) {
        uint32_t number = checker_held_event(node, node->own, seq);
        const struct history_event *event = &checker->history.events[number];

        if (event->is_apart || (seq < below && event_set_has(&node->regained, number)))
            continue;
        if (event->kind == GOSSIP_EVENT_LEAVE ||
            (event->kind == GOSSIP_EVENT_APPLICATION && event->supersedes == nullptr))
            break;
    }
    return seq;
}

/* Nothing is swallowed: what was written for a publication has been returned as its result, and
 * what was delivered has been shown. */
static void check_all_told(struct checker *checker, unsigned number)
{
    struct node_record *node = &checker->nodes[number];

    checker->stats.checks += 2;
    if (checker_next_shown(checker, node, node->next_pop) < node->delivery_count)
        checker_report(checker, INVARIANT_CLOSED,
                       "n%u has delivered %zu events and keeps those past delivery %zu to itself",
                       number + 1, node->delivery_count, node->next_pop);
    if (node->own == HISTORY_NONE)
        return;
    if (next_answered(checker, node, UINT64_MAX) <= counts_get(&node->have, node->own))
        checker_report(
            checker, INVARIANT_DURABLE, "n%u has written %s and returned it to nobody", number + 1,
            checker_dot_text(checker, node->own, next_answered(checker, node, UINT64_MAX)).text);
    else
        node->answered = counts_get(&node->have, node->own);
}

static void check_state(struct checker *checker, unsigned number, struct gossip *gossip)
{
    const struct node_record *node = &checker->nodes[number];
    struct gossip_stats stats;

    if (node->is_unknown) {
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u goes on after a save that failed, whose outcome is unknown",
                       number + 1);
        return;
    }
    check_clock(checker, number, gossip_clock(gossip));
    gossip_stats(gossip, &stats);
    checker->stats.checks += 4;
    if (holds_too_much(gossip->node) || stats.runs_held > GOSSIP_RUNS_HELD ||
        stats.runs_bytes > GOSSIP_RUNS_BYTES)
        checker_report(checker, INVARIANT_BOUNDS,
                       "n%u holds back %" PRIu64 " events of %" PRIu64 " bytes and %" PRIu64
                       " runs of %" PRIu64
                       " bytes; %d and %d for each key and for unasked events, %d "
                       "bytes of memory for all, and %d and %d for runs are allowed",
                       number + 1, stats.held_events, stats.held_bytes, stats.runs_held,
                       stats.runs_bytes, GOSSIP_PENDING_EVENTS, GOSSIP_PENDING_BYTES,
                       HELD_MEMORY_MAX, GOSSIP_RUNS_HELD, GOSSIP_RUNS_BYTES);
}

void checker_stepped(struct checker *checker, unsigned number, struct gossip *gossip)
{
    check_state(checker, number, gossip);
    check_all_told(checker, number);
}

/* Whether an event is shown with what its author put into it. */
static bool is_as_written(const struct history_event *event, const struct gossip_event *shown)
{
    return shown->kind == event->kind && shown->hlc == event->hlc &&
           shown->time_ms == event->wall_ms &&
           (event->kind != GOSSIP_EVENT_APPLICATION ||
            history_has_payload(event, shown->data, shown->size));
}

void checker_result(struct checker *checker, unsigned number, const struct gossip_result *result,
                    const void *payload, size_t size)
{
    struct node_record *node = &checker->nodes[number];
    uint32_t author = checker_author(node, result->dot.author);
    uint32_t event;
    struct dot_text dot;

    if (result->error != GOSSIP_OK)
        return;
    checker->stats.checks += 2;
    if (author == HISTORY_NONE) {
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u returns a dot of an author that it has not saved", number + 1);
        return;
    }
    dot = checker_dot_text(checker, author, result->dot.seq);
    /* A member has proven to the node that it has left, and holds that event. */
    for (event = history_find(&checker->history, author, result->dot.seq);
         result->repeated && event != HISTORY_NONE; event = checker->history.events[event].other) {
        if (checker->history.events[event].kind == GOSSIP_EVENT_LEAVE &&
            checker->history.events[event].is_spread && size == 0)
            return;
    }
    /* What was committed before a save that failed may still be returned after it. */
    if (result->dot.seq == 0 || result->dot.seq > counts_get(&node->durable, author)) {
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u returns %s as written, and its disk would forget it", number + 1,
                       dot.text);
        return;
    }
    event = checker_held_event(node, author, result->dot.seq);
    if (author == node->own && !result->repeated && !checker->history.events[event].is_apart) {
        uint64_t next = next_answered(checker, node, result->dot.seq);

        if (result->dot.seq != next) {
            checker_report(checker, INVARIANT_BYTES,
                           "n%u returns %s as what it was asked to publish next, and that is seq "
                           "%" PRIu64,
                           number + 1, dot.text, next);
            return;
        }
        node->answered = result->dot.seq;
    }
    checker->history.events[event].is_shown = true;
    if (!checker->history.events[event].is_addition &&
        !history_has_payload(&checker->history.events[event], payload, size))
        checker_report(checker, INVARIANT_BYTES,
                       "n%u was asked to publish %zu bytes and returns an event with others\n  %s",
                       number + 1, size, checker_event_text(checker, event).text);
}

/* Whether another node has the same key. */
static bool has_clone(const struct checker *checker, unsigned number)
{
    for (unsigned i = 0; i < checker->node_max; i++) {
        if (i != number && checker->nodes[i].identity == checker->nodes[number].identity)
            return true;
    }
    return false;
}

/* Whether another node with the same key has counted a boot past that of this process. */
static bool has_later_clone(const struct checker *checker, const struct node_record *node)
{
    for (unsigned i = 0; i < checker->node_max; i++) {
        const struct node_record *other = &checker->nodes[i];

        if (other != node && other->identity == node->identity &&
            other->boot_most > node->started_boot + 1)
            return true;
    }
    return false;
}

/* The store was set back, and its node knows it. */
static void note_evidence(struct checker *checker, unsigned number, uint64_t evidence)
{
    struct node_record *node = &checker->nodes[number];

    /* A clone can have had boots that this disk never had, also since this node has started. */
    if (evidence == GOSSIP_EVIDENCE_BOOT && has_later_clone(checker, node))
        node->has_forgotten_boots = true;
    /* After a reboot, the side file may name a new epoch whose first save has failed. */
    if (node->reasons == 0 && !(evidence == GOSSIP_EVIDENCE_BOOT && node->has_forgotten_boots) &&
        !(evidence == GOSSIP_EVIDENCE_SIDE && node->has_rebooted))
        checker_report(checker, INVARIANT_MONOTONIC,
                       "n%u finds evidence %" PRIu64 ", and its disk was never set back",
                       number + 1, evidence);
    node->must_open = true;
}

/* A node that finds evidence and has something to write opens its epoch at once: both are saved
 * before either is told, evidence first. One opening is told once. */
static void note_epoch(struct checker *checker, unsigned number, uint32_t author)
{
    struct node_record *node = &checker->nodes[number];

    if (author == HISTORY_NONE || author != node->own || node->epochs_told >= node->epochs)
        return;
    node->epochs_told = node->epochs;
    node->must_open = false;
}

/* Among honest nodes nobody refuses anything, and nobody disagrees but over a dot that has two
 * contents. */
void checker_notice(struct checker *checker, unsigned number, const struct gossip_notice *notice)
{
    uint32_t author = checker_author(&checker->nodes[number], notice->dot.author);

    checker->stats.checks++;
    if (notice->kind == GOSSIP_NOTICE_REFUSED && !checker_is_beyond(checker, number, notice->dot))
        checker_report(checker, INVARIANT_ORDER, "n%u refuses seq %" PRIu64 " of %s for ever",
                       number + 1, notice->dot.seq, notice->name);
    if (notice->kind == GOSSIP_NOTICE_DISAGREES && !checker->has_liar &&
        (author == HISTORY_NONE || checker->history.authors[author].fork == 0))
        checker_report(checker, INVARIANT_NO_REUSE,
                       "n%u hears of another event under seq %" PRIu64 " of %s", number + 1,
                       notice->dot.seq, notice->name);
    if (notice->kind == GOSSIP_NOTICE_REVIVED)
        checker_report(checker, INVARIANT_VALUES,
                       "n%u deletes a value of %s that nobody has revived", number + 1,
                       notice->name);
    if (notice->kind == GOSSIP_NOTICE_VALUES)
        checker->stats.values_found += notice->number;
    if (notice->kind == GOSSIP_NOTICE_EVIDENCE)
        note_evidence(checker, number, notice->number);
    if (notice->kind == GOSSIP_NOTICE_EPOCH)
        note_epoch(checker, number, author);
    if (notice->kind == GOSSIP_NOTICE_CLONED && !has_clone(checker, number))
        checker_report(checker, INVARIANT_BOUNDS, "n%u stops for a clone, and there is none of it",
                       number + 1);
}

void checker_cursor(struct checker *checker, unsigned number, uint64_t after)
{
    struct node_record *node = &checker->nodes[number];

    node->next_pop = after > node->delivered_before ? (size_t)(after - node->delivered_before) : 0;
}

void checker_popped(struct checker *checker, unsigned number, const struct gossip_event *shown)
{
    struct node_record *node = &checker->nodes[number];
    struct history *history = &checker->history;
    struct history_event *event;
    struct counts clock = {};

    checker->stats.popped++;
    checker->stats.checks += 3;
    node->next_pop = checker_next_shown(checker, node, node->next_pop);
    if (node->next_pop >= node->durable_count) {
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u shows delivery number %" PRIu64 ", and its disk holds %zu deliveries",
                       number + 1, shown->delivery, node->durable_count);
        return;
    }
    event = &history->events[node->deliveries[node->next_pop]];
    node->next_pop++;
    event->is_shown = true;
    if (checker_author(node, shown->dot.author) != event->author || shown->dot.seq != event->seq ||
        shown->delivery != node->delivered_before + node->next_pop) {
        checker_report(checker, INVARIANT_CLOSED,
                       "n%u shows delivery number %" PRIu64 ", and that was another\n  %s",
                       number + 1, shown->delivery,
                       checker_event_text(checker, (uint32_t)(event - history->events)).text);
        return;
    }
    if (!is_as_written(event, shown)) {
        checker_report(checker, INVARIANT_BYTES, "n%u shows another payload, kind or stamp\n  %s",
                       number + 1,
                       checker_event_text(checker, (uint32_t)(event - history->events)).text);
        return;
    }
    for (size_t i = 0; i < shown->clock->count; i++) {
        uint32_t author = checker_author(node, shown->clock->authors[i]);

        if (author != HISTORY_NONE)
            counts_set(&clock, author, shown->clock->counters[i]);
    }
    counts_set(&clock, event->author, counts_get(&clock, event->author) - 1);
    if (!counts_equal(&clock, &event->truth)) {
        checker_report(checker, INVARIANT_CAUSAL, "n%u shows an event with the context %s\n  %s",
                       number + 1, checker_counts_text(checker, &clock).text,
                       checker_event_text(checker, (uint32_t)(event - history->events)).text);
    }
    counts_clear(&clock);
}

/* A local number of an author of the history, at node; UINT32_MAX if it has none. */
static uint32_t local_number(const struct node_record *node, uint32_t author)
{
    for (uint32_t i = 0; i < node->number_count; i++) {
        if (node->numbers[i] == author)
            return i;
    }
    return UINT32_MAX;
}

/* Whether node, or what has happened elsewhere, leaves the order of event to others open. */
static bool is_open(const struct checker *checker, const struct node_record *node, uint32_t event)
{
    const struct history_event *asked = &checker->history.events[event];

    return checker_is_cut(node, asked->author, asked->seq) ||
           history_is_contested(&checker->history, asked->author, asked->seq);
}

static bool knows_of_cut(const struct checker *checker, const struct node_record *node, uint32_t a,
                         uint32_t b)
{
    const struct history_event *events = checker->history.events;

    return checker_is_cut(node, events[a].author, events[a].seq) ||
           checker_is_cut(node, events[b].author, events[b].seq);
}

/* One of the events that node holds, above or below its floor. It must have a delivery. */
static uint32_t draw_event(struct checker *checker, const struct node_record *node)
{
    uint32_t event = node->deliveries[splitmix_below(&checker->lots, node->delivery_count)];

    /* A branch that was dropped is as if the node had never had it. */
    while (!event_set_has(&node->delivered, event) ||
           !counts_include(&node->have, &checker->history.events[event]))
        event = (uint32_t)splitmix_below(&checker->lots, checker->history.event_count);
    return event;
}

static void check_relation(struct checker *checker, unsigned number, struct gossip *gossip)
{
    struct node_record *node = &checker->nodes[number];
    const struct history *history = &checker->history;
    uint32_t a = draw_event(checker, node);
    uint32_t b = draw_event(checker, node);
    struct gossip_dot dot_a = {local_number(node, history->events[a].author),
                               history->events[a].seq};
    struct gossip_dot dot_b = {local_number(node, history->events[b].author),
                               history->events[b].seq};
    enum gossip_relation right = GOSSIP_CONCURRENT;
    enum gossip_relation said;
    int error = gossip_relation(gossip, dot_a, dot_b, &said);

    checker->stats.relations++;
    checker->stats.checks++;
    if (error >= 0 && said == GOSSIP_PRUNED && checker_is_below(node, &history->events[a]) &&
        checker_is_below(node, &history->events[b]))
        return;
    if (a == b)
        right = GOSSIP_EQUAL;
    else if (is_open(checker, node, a) || is_open(checker, node, b))
        right = GOSSIP_CONTESTED;
    else if (history_before(history, a, b))
        right = GOSSIP_BEFORE;
    else if (history_before(history, b, a))
        right = GOSSIP_AFTER;
    if (error < 0)
        checker_report(checker, INVARIANT_CAUSAL, "n%u cannot tell a relation: %s\n  %s\n  %s",
                       number + 1, gossip_strerror(error), checker_event_text(checker, a).text,
                       checker_event_text(checker, b).text);
    else if (said != right && (right != GOSSIP_CONTESTED || knows_of_cut(checker, node, a, b)))
        checker_report(checker, INVARIANT_CAUSAL,
                       "n%u says that the first is %s the second, and it is %s\n  %s\n  %s",
                       number + 1, gossip_relation_name(said), gossip_relation_name(right),
                       checker_event_text(checker, a).text, checker_event_text(checker, b).text);
}

void checker_ask(struct checker *checker, unsigned number, struct gossip *gossip)
{
    struct node_record *node = &checker->nodes[number];
    const struct history *history = &checker->history;
    uint32_t known = draw_event(checker, node);
    const struct history_event *event = &history->events[known];
    uint32_t author = local_number(node, event->author);
    struct gossip_author shown_author;
    struct gossip_event shown;
    int error;

    checker->stats.checks += 2;
    if (gossip_author(gossip, author, &shown_author) < 0 ||
        memcmp(shown_author.id, history->authors[event->author].id, GOSSIP_ID_SIZE) != 0 ||
        shown_author.have != checker_have(node, event->author) ||
        shown_author.cut != counts_get(&node->cuts, event->author) ||
        shown_author.contested !=
            counts_get(&node->have, event->author) - checker_have(node, event->author) ||
        (shown_author.is_self != (author == gossip_self(gossip))) ||
        (shown_author.is_self && event->author != node->own))
        checker_report(checker, INVARIANT_BYTES, "n%u tells something else of the author of\n  %s",
                       number + 1, checker_event_text(checker, known).text);
    error = gossip_event_get(gossip, (struct gossip_dot){author, event->seq}, &shown);
    if (error == GOSSIP_ERR_PRUNED && checker_is_below(node, event))
        return;
    if (error < 0 || shown.dot.author != author || shown.dot.seq != event->seq ||
        shown.contested != checker_is_cut(node, event->author, event->seq) ||
        !is_as_written(event, &shown))
        checker_report(checker, INVARIANT_BYTES, "n%u does not show as it was written\n  %s",
                       number + 1, checker_event_text(checker, known).text);
}

struct faults {
    struct checker *checker;
    unsigned number;
};

static void report_fault(void *context, const char *line)
{
    const struct faults *faults = context;

    checker_report(faults->checker, INVARIANT_BYTES, "n%u does not verify: %s", faults->number + 1,
                   line);
}

void checker_verify(struct checker *checker, unsigned number, struct gossip *gossip)
{
    struct faults faults = {checker, number};
    int error = gossip_verify(gossip, report_fault, &faults, nullptr);

    if (error < 0)
        checker_report(checker, INVARIANT_BYTES, "n%u cannot be verified: %s", number + 1,
                       gossip_strerror(error));
}

void checker_examine(struct checker *checker, unsigned number, struct gossip *gossip,
                     struct gossip_store *store)
{
    const struct node_record *node = &checker->nodes[number];
    int error = store == nullptr ? GOSSIP_OK : checker_compare(checker, number, store);

    if (error < 0)
        checker_report(checker, INVARIANT_BOUNDS, "what n%u has stored cannot be read: %s: %s",
                       number + 1, gossip_strerror(error), store->ops->explain(store));
    if (checker->violation.invariant != INVARIANT_NONE)
        return;
    check_state(checker, number, gossip);
    for (unsigned i = 0; i < RELATIONS_AT_ONCE && node->delivery_count > 0; i++)
        check_relation(checker, number, gossip);
    if (node->delivery_count > 0)
        checker_ask(checker, number, gossip);
    checker_ask_members(checker, number, gossip);
}

/* Whether there is more of an author than node holds of it, and somebody must have it. */
static bool lacks(const struct checker *checker, const struct node_record *node, uint32_t author)
{
    const struct history_author *known = &checker->history.authors[author];

    return !known->is_lossy && known->fork == 0 && known->evicted == 0 &&
           counts_get(&node->have, author) != known->count;
}

/* Whether two nodes hold the same of an author, as far as it counts. A node that has no event of an
 * evicted author need not know that author, and then has no cut for it. */
static bool holds_same(const struct checker *checker, const struct node_record *a,
                       const struct node_record *b, uint32_t author)
{
    uint64_t have = checker_have(a, author);
    uint64_t cut = counts_get(&a->cuts, author);
    uint64_t other = counts_get(&b->cuts, author);
    uint64_t greater = cut > other ? cut : other;
    bool is_unknown_to_one = have == 0 && (cut == 0 || other == 0);

    return have == checker_have(b, author) &&
           checker_held_event(a, author, have) == checker_held_event(b, author, have) &&
           (cut == other ||
            (is_unknown_to_one &&
             (greater == 1 || greater == checker->history.authors[author].evicted)));
}

bool checker_agree(const struct checker *checker, const unsigned *nodes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct node_record *node = &checker->nodes[nodes[i]];

        for (uint32_t j = 0; j < checker->history.author_count; j++) {
            if (lacks(checker, node, j) || !holds_same(checker, &checker->nodes[nodes[0]], node, j))
                return false;
        }
    }
    return true;
}

void checker_disagreement(const struct checker *checker, const unsigned *nodes, size_t count,
                          char *ret_text, size_t size)
{
    const struct history *history = &checker->history;
    size_t used = 0;

    if (size > 0)
        ret_text[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        const struct node_record *node = &checker->nodes[nodes[i]];

        for (uint32_t j = 0; j < history->author_count && used + 4 * DOT_TEXT < size; j++) {
            struct dot_text dot;

            dot = checker_dot_text(checker, j, history->authors[j].count);
            if (lacks(checker, node, j))
                used += (size_t)snprintf(ret_text + used, size - used,
                                         "\n  n%u holds %" PRIu64 " of the events up to %s",
                                         nodes[i] + 1, counts_get(&node->have, j), dot.text);
            else if (!lacks(checker, &checker->nodes[nodes[0]], j) &&
                     !holds_same(checker, &checker->nodes[nodes[0]], node, j))
                used += (size_t)snprintf(
                    ret_text + used, size - used,
                    "\n  of the author of %s n%u has %" PRIu64 ", cut at %" PRIu64
                    ", and n%u %" PRIu64 ", cut at %" PRIu64 "; fork at %" PRIu64 "%s",
                    dot.text, nodes[i] + 1, checker_have(node, j), counts_get(&node->cuts, j),
                    nodes[0] + 1, checker_have(&checker->nodes[nodes[0]], j),
                    counts_get(&checker->nodes[nodes[0]].cuts, j), history->authors[j].fork,
                    checker_have(node, j) == checker_have(&checker->nodes[nodes[0]], j)
                        ? ": other contents"
                        : "");
        }
    }
}

/* ---- What was written behind a cut, and written again. ---- */

bool checker_has_fork(const struct checker *checker)
{
    return checker->stats.forks > 0;
}

bool checker_has_writer(const struct checker *checker, const unsigned *nodes, size_t count,
                        uint32_t author)
{
    for (size_t i = 0; i < count; i++) {
        if (checker_is_own(checker, nodes[i], author))
            return checker->history.authors[author].evicted == 0;
    }
    return false;
}

unsigned checker_count_copies(const struct checker *checker, const struct node_record *node,
                              const struct history_event *event)
{
    const uint8_t *original = checker_original_hash(event);
    unsigned count = 0;

    for (uint32_t i = 0; i < checker->history.event_count; i++) {
        const struct history_event *copy = &checker->history.events[i];

        count += copy->supersedes != nullptr && event_set_has(&node->delivered, i) &&
                 memcmp(copy->supersedes, original, GOSSIP_HASH_SIZE) == 0 &&
                 !checker_is_cut(node, copy->author, copy->seq);
    }
    return count;
}
