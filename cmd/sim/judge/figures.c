#include "cmd/sim/judge/figures.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "cmd/sim/script/wiring.h"

/* The network and the nodes at one point of the journal. */
struct view {
    const struct journal *journal;
    const struct script *script;
    struct figures *figures;
    struct wiring *wiring;
    struct node_set *reached; /* By event: nodes that its writer could reach; empty: not seen. */
    bool is_up[SCRIPT_NODES_MAX];
    struct node_set out; /* Nodes that have left or were evicted. They miss nothing. */
    uint64_t started_ms[SCRIPT_NODES_MAX];
    struct event_set given[SCRIPT_NODES_MAX]; /* Events already counted as delivered there. */
    struct event_set shown[SCRIPT_NODES_MAX];
    uint64_t shown_count[SCRIPT_NODES_MAX];
    struct event_set all; /* Events that any node has shown. */
    uint64_t all_count;
    /* Since when it lacks events and is shown none; UINT64_MAX: it lacks none, or is down. */
    uint64_t behind_since[SCRIPT_NODES_MAX];
    bool is_healing;
    uint64_t stirred_ms; /* Of the last publication or heal. */
    uint64_t *latencies[LATENCY_GROUPS];
    size_t latency_counts[LATENCY_GROUPS];
    size_t latency_capacities[LATENCY_GROUPS];
};

/* All nodes that node can reach, also through others. */
static struct node_set reach(const struct view *view, unsigned node)
{
    struct node_set reached = node_set_of(node);
    unsigned queue[SCRIPT_NODES_MAX] = {node};
    unsigned count = 1;

    for (unsigned i = 0; i < count && count < view->script->node_count; i++) {
        if (i > 0 && !view->is_up[queue[i]])
            continue;
        for (unsigned j = 0; j < view->script->node_count; j++) {
            if (node_set_has(&reached, j) || !wiring_passes(view->wiring, queue[i], j))
                continue;
            node_set_add(&reached, j);
            queue[count++] = j;
        }
    }
    return reached;
}

static void add_latency(struct view *view, enum latency_group group, uint64_t ms)
{
    *ROOM_ADD(view->latencies[group], view->latency_counts[group],
              view->latency_capacities[group]) = ms;
}

/* ---- Who is behind. ---- */

static void end_gap(struct view *view, unsigned node, uint64_t time_ms)
{
    struct figures *figures = view->figures;
    uint64_t since = view->behind_since[node];

    view->behind_since[node] = UINT64_MAX;
    if (since == UINT64_MAX || (figures->has_gap && time_ms - since <= figures->gap_ms))
        return;
    figures->has_gap = true;
    figures->gap_ms = time_ms - since;
    figures->gap_from_ms = since;
    figures->gap_node = node;
}

static bool is_behind(const struct view *view, unsigned node)
{
    return view->is_up[node] && !node_set_has(&view->out, node) &&
           view->shown_count[node] < view->all_count;
}

static void look(struct view *view, unsigned node, uint64_t time_ms)
{
    if (is_behind(view, node) && view->behind_since[node] == UINT64_MAX)
        view->behind_since[node] = time_ms;
}

static bool agree(const struct view *view)
{
    for (unsigned i = 0; i < view->script->node_count; i++)
        if (is_behind(view, i))
            return false;
    return true;
}

/* The time to convergence counts from here. */
static void stir(struct view *view, uint64_t time_ms)
{
    view->stirred_ms = time_ms;
    view->figures->has_converged = false;
}

static void settle_convergence(struct view *view, uint64_t time_ms)
{
    bool has_converged = view->all_count > 0 && agree(view);

    if (has_converged && !view->figures->has_converged)
        view->figures->convergence_ms = time_ms - view->stirred_ms;
    view->figures->has_converged = has_converged;
}

static void settle_heal(struct view *view, uint64_t time_ms)
{
    struct heal *heal;

    if (!view->is_healing || !agree(view))
        return;
    heal = &view->figures->heals[view->figures->heal_count - 1];
    heal->agreed = true;
    heal->took_ms = time_ms - heal->time_ms;
    view->is_healing = false;
}

/* Counts the first time that a node shows another node's event; restored files show it again. For a
 * node that was down when the event was published, the latency counts from its start. */
static void see_delivery(struct view *view, const struct journal_entry *entry)
{
    unsigned node = entry->node;
    uint64_t since_ms = view->journal->events[entry->event].time_ms;
    uint64_t ms;

    if (since_ms < view->started_ms[node])
        since_ms = view->started_ms[node];
    ms = entry->time_ms > since_ms ? entry->time_ms - since_ms : 0;
    event_set_add(&view->given[node], entry->event);
    view->figures->deliveries++;
    view->figures->pushed += entry->via == VIA_PUSH;
    view->figures->pulled += entry->via == VIA_EXCHANGE;
    add_latency(view, LATENCY_ALL, ms);
    add_latency(
        view, node_set_has(&view->reached[entry->event], node) ? LATENCY_SAME : LATENCY_OTHER, ms);
}

/* The node of entry has shown or skipped an event. */
static void see_passed(struct view *view, const struct journal_entry *entry, uint32_t index)
{
    const struct journal_event *event = &view->journal->events[index];
    uint32_t original = journal_original(view->journal, index);
    unsigned node = entry->node;

    if (journal_is_cut(view->journal, event->author, event->seq))
        return;
    if (!event_set_has(&view->shown[node], original)) {
        event_set_add(&view->shown[node], original);
        view->shown_count[node]++;
    }
    if (!event_set_has(&view->all, original)) {
        event_set_add(&view->all, original);
        view->all_count++;
        stir(view, entry->time_ms);
        for (unsigned i = 0; i < view->script->node_count; i++)
            look(view, i, entry->time_ms);
    }
    /* Its own new event brings a node nothing that it lacks. */
    if (entry->kind != JOURNAL_PUBLISHED || !is_behind(view, node))
        end_gap(view, node, entry->time_ms);
    look(view, node, entry->time_ms);
}

static void see_shown(struct view *view, const struct journal_entry *entry)
{
    const struct journal_event *event = &view->journal->events[entry->event];
    unsigned node = entry->node;

    if (!event->is_payload)
        return;
    /* With real processes, the writer's own entry may come after a delivery. */
    if (node_set_is_empty(view->reached[entry->event]))
        view->reached[entry->event] = reach(view, event->node);
    if (entry->kind == JOURNAL_PUBLISHED)
        view->figures->published++;
    else if (event->node != node && !event_set_has(&view->given[node], entry->event))
        see_delivery(view, entry);
    see_passed(view, entry, entry->event);
}

static void see_floor(struct view *view, const struct journal_entry *entry)
{
    const struct journal_event *events = view->journal->events;

    for (uint32_t i = 0; i < view->journal->event_count; i++)
        if (events[i].is_payload && events[i].seq <= counts_get(&entry->clock, events[i].author))
            see_passed(view, entry, i);
}

static void see_done(struct view *view, const struct journal_entry *entry)
{
    const struct statement *statement;
    struct figures *figures = view->figures;
    struct deed deed;
    bool separates;

    if (!journal_deed(entry, view->script, &deed))
        return;
    statement = &view->script->statements[deed.index];
    if (statement_has(statement, TRAIT_WIRES))
        wiring_change(view->wiring, &deed);
    if (statement_has(statement, TRAIT_EXCLUDES)) {
        view->out = node_set_union(view->out, statement->nodes);
        for (unsigned i = 0; i < view->script->node_count; i++)
            if (node_set_has(&view->out, i))
                end_gap(view, i, entry->time_ms);
    }
    separates = statement_has(statement, TRAIT_SEPARATES);
    if (separates)
        view->is_healing = false;
    if (statement->kind != STATEMENT_HEAL && !(separates && deed.is_ending))
        return;
    stir(view, entry->time_ms);
    if (figures->heal_count == FIGURES_HEALS_MAX) {
        memmove(figures->heals, figures->heals + 1,
                (FIGURES_HEALS_MAX - 1) * sizeof(figures->heals[0]));
        figures->heal_count--;
    }
    figures->heals[figures->heal_count++] =
        (struct heal){.time_ms = entry->time_ms, .line = entry->line};
    view->is_healing = true;
}

static void see(struct view *view, const struct journal_entry *entry)
{
    switch (entry->kind) {
    case JOURNAL_PUBLISHED:
    case JOURNAL_DELIVERED:
        see_shown(view, entry);
        break;
    case JOURNAL_NOTICE:
        if (!counts_equal(&entry->clock, &(struct counts){0}))
            see_floor(view, entry);
        break;
    case JOURNAL_DONE:
        see_done(view, entry);
        break;
    case JOURNAL_STARTED:
        view->is_up[entry->node] = true;
        view->started_ms[entry->node] = entry->time_ms;
        look(view, entry->node, entry->time_ms);
        break;
    case JOURNAL_ENDED:
        end_gap(view, entry->node, entry->time_ms);
        view->is_up[entry->node] = false;
        break;
    case JOURNAL_TRAFFIC:
        view->figures->datagrams = entry->datagrams;
        view->figures->bytes = entry->bytes;
        break;
    default:
        break;
    }
    settle_heal(view, entry->time_ms);
    settle_convergence(view, entry->time_ms);
}

/* ---- Sums. ---- */

static int compare_numbers(const void *a, const void *b)
{
    const uint64_t *first = a;
    const uint64_t *second = b;

    return *first < *second ? -1 : *first > *second;
}

/* The smallest latency that percent of all latencies do not exceed. */
static uint64_t percentile(const uint64_t *sorted, size_t count, size_t percent)
{
    return sorted[(count * percent + 99) / 100 - 1];
}

static void sum_up(struct view *view, enum latency_group group)
{
    struct latency *latency = &view->figures->latencies[group];
    size_t count = view->latency_counts[group];

    latency->count = count;
    if (count == 0)
        return;
    qsort(view->latencies[group], count, sizeof(*view->latencies[group]), compare_numbers);
    latency->p50_ms = percentile(view->latencies[group], count, 50);
    latency->p95_ms = percentile(view->latencies[group], count, 95);
    latency->max_ms = view->latencies[group][count - 1];
}

/* Returns the sorted latencies of all deliveries, the caller's to free. */
static uint64_t *take(const struct journal *journal, const struct script *script, uint64_t end_ms,
                      struct figures *ret_figures)
{
    struct view *view = room_new(sizeof(*view));
    uint64_t *sorted;

    *ret_figures = (struct figures){0};
    view->journal = journal;
    view->script = script;
    view->figures = ret_figures;
    view->reached = room_new((journal->event_count + 1) * sizeof(*view->reached));
    view->wiring = wiring_create(script);
    for (unsigned i = 0; i < script->node_count; i++)
        view->behind_since[i] = UINT64_MAX;
    for (size_t i = 0; i < journal->entry_count; i++)
        see(view, &journal->entries[i]);
    for (unsigned i = 0; i < script->node_count; i++) {
        end_gap(view, i, end_ms);
        event_set_clear(&view->shown[i]);
        event_set_clear(&view->given[i]);
    }
    for (enum latency_group i = 0; i < LATENCY_GROUPS; i++)
        sum_up(view, i);
    sorted = view->latencies[LATENCY_ALL];
    free(view->latencies[LATENCY_SAME]);
    free(view->latencies[LATENCY_OTHER]);
    wiring_destroy(view->wiring);
    event_set_clear(&view->all);
    free(view->reached);
    free(view);
    return sorted;
}

void figures_take(const struct journal *journal, const struct script *script, uint64_t end_ms,
                  struct figures *ret_figures)
{
    uint64_t thousandths;

    free(take(journal, script, end_ms, ret_figures));
    thousandths = ret_figures->convergence_ms * 1000 / script->period_ms;
    ret_figures->rounds = (double)thousandths / 1000;
    ret_figures->detection = detection_take(journal, script);
    for (uint32_t i = 0; i < journal->event_count; i++)
        ret_figures->reused += journal_first_of(journal, i) != i;
}

bool figures_latency(const struct journal *journal, const struct script *script, unsigned percent,
                     uint64_t *ret_ms)
{
    struct figures figures;
    uint64_t *sorted = take(journal, script, UINT64_MAX, &figures);

    if (!sorted)
        return false;
    *ret_ms = percentile(sorted, figures.deliveries, percent);
    free(sorted);
    return true;
}
