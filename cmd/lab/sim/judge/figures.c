#include "cmd/lab/sim/judge/figures.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/script/wiring.h"
#include "gossip/base/least.h"

/* The network and the nodes at one point of the journal. */
struct replay_state {
    const struct journal *journal;
    const struct script *script;
    struct figures *figures;
    struct wiring *wiring;
    struct node_set *reached; /* By event: nodes that its writer could reach; empty: not seen. */
    bool is_up[SCRIPT_NODES_MAX];
    struct node_set out; /* Nodes that have left or were evicted. They miss nothing. */
    struct downtimes {
        struct downtime {
            uint64_t from_ms;
            uint64_t to_ms;
        } *items;
        size_t count;
        size_t capacity;
        uint64_t ended_ms; /* When the next one began. */
    } downtimes[SCRIPT_NODES_MAX];
    struct event_set given[SCRIPT_NODES_MAX]; /* Events already counted as delivered there. */
    struct event_set shown[SCRIPT_NODES_MAX];
    uint64_t shown_count[SCRIPT_NODES_MAX];
    struct event_set all; /* Events that any node has shown. */
    uint64_t all_count;
    uint32_t *order;                     /* Those events, in the order of their first showing. */
    uint64_t complete[SCRIPT_NODES_MAX]; /* It has shown so many of the first in that order. */
    struct arrears {
        uint64_t count;        /* The first events, which are from before the heal, */
        struct node_set nodes; /* and who still lacks one of them. */
    } arrears[FIGURES_HEALS_MAX];
    /* Since when it lacks events and is shown none; UINT64_MAX: it lacks none, or is down. */
    uint64_t behind_since[SCRIPT_NODES_MAX];
    bool is_healing;
    bool has_writes;
    uint64_t stirred_ms; /* Of the last publication, heal, start or resume. */
    uint64_t *latencies[LATENCY_GROUPS];
    size_t latency_counts[LATENCY_GROUPS];
    size_t latency_capacities[LATENCY_GROUPS];
};

/* All nodes that node can reach, also through others. */
static struct node_set reach(const struct replay_state *state, unsigned node)
{
    struct node_set reached = node_set_of(node);
    unsigned queue[SCRIPT_NODES_MAX] = {node};
    unsigned count = 1;

    for (unsigned i = 0; i < count && count < state->script->node_count; i++) {
        if (i > 0 && !state->is_up[queue[i]])
            continue;
        for (unsigned j = 0; j < state->script->node_count; j++) {
            if (node_set_has(&reached, j) || !wiring_passes(state->wiring, queue[i], j))
                continue;
            node_set_add(&reached, j);
            queue[count++] = j;
        }
    }
    return reached;
}

static void add_latency(struct replay_state *state, enum latency_group group, uint64_t ms)
{
    *ROOM_ADD(state->latencies[group], state->latency_counts[group],
              state->latency_capacities[group]) = ms;
}

/* ---- Who is behind. ---- */

static void end_gap(struct replay_state *state, unsigned node, uint64_t time_ms)
{
    struct figures *figures = state->figures;
    uint64_t since = state->behind_since[node];

    state->behind_since[node] = UINT64_MAX;
    if (since == UINT64_MAX || (figures->has_gap && time_ms - since <= figures->gap_ms))
        return;
    figures->has_gap = true;
    figures->gap_ms = time_ms - since;
    figures->gap_from_ms = since;
    figures->gap_node = node;
}

static bool is_behind(const struct replay_state *state, unsigned node)
{
    return state->is_up[node] && !node_set_has(&state->out, node) &&
           state->shown_count[node] < state->all_count;
}

static void look(struct replay_state *state, unsigned node, uint64_t time_ms)
{
    if (is_behind(state, node) && state->behind_since[node] == UINT64_MAX)
        state->behind_since[node] = time_ms;
}

static bool agree(const struct replay_state *state)
{
    for (unsigned i = 0; i < state->script->node_count; i++)
        if (is_behind(state, i))
            return false;
    return true;
}

/* The time to convergence counts from here. */
static void stir(struct replay_state *state, uint64_t time_ms)
{
    state->stirred_ms = time_ms;
    state->figures->has_converged = false;
}

static void settle_convergence(struct replay_state *state, uint64_t time_ms)
{
    bool has_converged = state->all_count > 0 && agree(state);

    if (has_converged && !state->figures->has_converged)
        state->figures->convergence_ms = time_ms - state->stirred_ms;
    state->figures->has_converged = has_converged;
}

static void settle_heal(struct replay_state *state, uint64_t time_ms)
{
    struct heal *heal;

    if (!state->is_healing || !agree(state))
        return;
    heal = &state->figures->heals[state->figures->heal_count - 1];
    heal->agreed = true;
    heal->took_ms = time_ms - heal->time_ms;
    state->is_healing = false;
}

/* Until now, node has been behind with the heals whose earlier events it lacked. */
static void note_arrears(struct replay_state *state, unsigned node, uint64_t time_ms)
{
    for (size_t i = 0; i < state->figures->heal_count; i++)
        if (node_set_has(&state->arrears[i].nodes, node))
            state->figures->heals[i].caught_up_ms = time_ms - state->figures->heals[i].time_ms;
}

static void settle_arrears(struct replay_state *state, unsigned node, uint64_t time_ms)
{
    uint64_t *complete = &state->complete[node];

    if (state->is_up[node])
        note_arrears(state, node, time_ms);
    while (*complete < state->all_count &&
           event_set_has(&state->shown[node], state->order[*complete]))
        ++*complete;
    for (struct arrears *at = state->arrears; at < state->arrears + state->figures->heal_count;
         at++)
        if (*complete >= at->count || node_set_has(&state->out, node))
            at->nodes = node_set_without(at->nodes, node_set_of(node));
}

/* A node that has started since the heal counts too, unless all had agreed before. */
static bool has_caught_up(const struct replay_state *state, size_t heal)
{
    const struct arrears *arrears = &state->arrears[heal];

    for (unsigned i = 0; i < state->script->node_count; i++)
        if (is_behind(state, i) && state->complete[i] < arrears->count &&
            (node_set_has(&arrears->nodes, i) || !state->figures->heals[heal].agreed))
            return false;
    return true;
}

static struct node_set find_behind(const struct replay_state *state)
{
    struct node_set nodes = {};

    for (unsigned i = 0; i < state->script->node_count; i++)
        if (is_behind(state, i))
            node_set_add(&nodes, i);
    return nodes;
}

static uint64_t downtime_since(const struct downtimes *downtimes, uint64_t since_ms)
{
    uint64_t ms = 0;

    for (size_t i = downtimes->count; i-- > 0 && downtimes->items[i].to_ms > since_ms;)
        ms += downtimes->items[i].to_ms - most(downtimes->items[i].from_ms, since_ms);
    return ms;
}

static void end_downtime(struct downtimes *downtimes, uint64_t time_ms)
{
    *ROOM_ADD(downtimes->items, downtimes->count, downtimes->capacity) =
        (struct downtime){downtimes->ended_ms, time_ms};
}

/* Counts the first time that a node shows another node's event; restored files show it again. The
 * latency leaves out the times in which that node was down. */
static void see_delivery(struct replay_state *state, const struct journal_entry *entry)
{
    unsigned node = entry->node;
    uint64_t since_ms = state->journal->events[entry->event].time_ms;
    uint64_t ms;

    since_ms += downtime_since(&state->downtimes[node], since_ms);
    ms = entry->time_ms > since_ms ? entry->time_ms - since_ms : 0;
    event_set_add(&state->given[node], entry->event);
    state->figures->deliveries++;
    state->figures->pushed += entry->via == VIA_PUSH;
    state->figures->pulled += entry->via == VIA_EXCHANGE;
    add_latency(state, LATENCY_ALL, ms);
    add_latency(state,
                node_set_has(&state->reached[entry->event], node) ? LATENCY_SAME : LATENCY_OTHER,
                ms);
}

/* The node of entry has shown or skipped an event. */
static void see_passed(struct replay_state *state, const struct journal_entry *entry,
                       uint32_t index)
{
    const struct journal_event *event = &state->journal->events[index];
    uint32_t original = journal_original(state->journal, index);
    unsigned node = entry->node;

    if (journal_is_cut(state->journal, event->author, event->seq))
        return;
    if (!event_set_has(&state->shown[node], original)) {
        event_set_add(&state->shown[node], original);
        state->shown_count[node]++;
    }
    if (!event_set_has(&state->all, original)) {
        event_set_add(&state->all, original);
        state->order[state->all_count++] = original;
        stir(state, entry->time_ms);
        for (unsigned i = 0; i < state->script->node_count; i++)
            look(state, i, entry->time_ms);
    }
    settle_arrears(state, node, entry->time_ms);
    /* Its own new event brings a node nothing that it lacks. */
    if (entry->kind != JOURNAL_PUBLISHED || !is_behind(state, node))
        end_gap(state, node, entry->time_ms);
    look(state, node, entry->time_ms);
}

static void see_shown(struct replay_state *state, const struct journal_entry *entry)
{
    const struct journal_event *event = &state->journal->events[entry->event];
    unsigned node = entry->node;

    if (!event->is_payload)
        return;
    /* With real processes, the writer's own entry may come after a delivery. */
    if (node_set_is_empty(state->reached[entry->event]))
        state->reached[entry->event] = reach(state, event->node);
    if (entry->kind == JOURNAL_PUBLISHED)
        state->figures->published++;
    else if (event->node != node && !event_set_has(&state->given[node], entry->event))
        see_delivery(state, entry);
    see_passed(state, entry, entry->event);
}

static void see_floor(struct replay_state *state, const struct journal_entry *entry)
{
    const struct journal_event *events = state->journal->events;

    for (uint32_t i = 0; i < state->journal->event_count; i++)
        if (events[i].is_payload && events[i].seq <= counts_get(&entry->clock, events[i].author))
            see_passed(state, entry, i);
}

static void see_done(struct replay_state *state, const struct journal_entry *entry)
{
    const struct statement *statement;
    struct figures *figures = state->figures;
    struct deed deed;
    bool separates;

    if (!journal_deed(entry, state->script, &deed))
        return;
    statement = &state->script->statements[deed.index];
    if (statement_has(statement, TRAIT_WIRES))
        wiring_change(state->wiring, &deed);
    if (statement_has(statement, TRAIT_EXCLUDES)) {
        state->out = node_set_union(state->out, statement->nodes);
        for (unsigned i = 0; i < state->script->node_count; i++) {
            if (node_set_has(&state->out, i)) {
                end_gap(state, i, entry->time_ms);
                settle_arrears(state, i, entry->time_ms);
            }
        }
    }
    separates = statement_has(statement, TRAIT_SEPARATES);
    if (separates)
        state->is_healing = false;
    if (statement->kind != STATEMENT_HEAL && !(separates && deed.is_ending))
        return;
    stir(state, entry->time_ms);
    if (figures->heal_count == FIGURES_HEALS_MAX) {
        memmove(figures->heals, figures->heals + 1,
                (FIGURES_HEALS_MAX - 1) * sizeof(figures->heals[0]));
        memmove(state->arrears, state->arrears + 1,
                (FIGURES_HEALS_MAX - 1) * sizeof(state->arrears[0]));
        figures->heal_count--;
    }
    state->arrears[figures->heal_count] = (struct arrears){state->all_count, find_behind(state)};
    figures->heals[figures->heal_count++] =
        (struct heal){.time_ms = entry->time_ms, .line = entry->line};
    state->is_healing = true;
}

static void see(struct replay_state *state, const struct journal_entry *entry)
{
    switch (entry->kind) {
    case JOURNAL_PUBLISHED:
    case JOURNAL_DELIVERED:
        see_shown(state, entry);
        break;
    case JOURNAL_NOTICE:
        if (!counts_equal(&entry->clock, &(struct counts){}))
            see_floor(state, entry);
        break;
    case JOURNAL_DONE:
        see_done(state, entry);
        break;
    case JOURNAL_STARTED:
        if (!state->is_up[entry->node])
            end_downtime(&state->downtimes[entry->node], entry->time_ms);
        state->is_up[entry->node] = true;
        look(state, entry->node, entry->time_ms);
        stir(state, entry->time_ms);
        break;
    case JOURNAL_RESUMED:
        stir(state, entry->time_ms);
        break;
    case JOURNAL_ENDED:
        end_gap(state, entry->node, entry->time_ms);
        note_arrears(state, entry->node, entry->time_ms);
        if (state->is_up[entry->node])
            state->downtimes[entry->node].ended_ms = entry->time_ms;
        state->is_up[entry->node] = false;
        break;
    case JOURNAL_TRAFFIC:
        state->figures->datagrams = entry->datagrams;
        state->figures->bytes = entry->bytes;
        break;
    default:
        break;
    }
    if (!state->has_writes)
        state->figures->idle_datagrams = state->figures->datagrams;
    state->has_writes = state->has_writes || entry->kind == JOURNAL_ASKED || state->all_count > 0;
    settle_heal(state, entry->time_ms);
    settle_convergence(state, entry->time_ms);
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

static void sum_up(struct replay_state *state, enum latency_group group)
{
    struct latency *latency = &state->figures->latencies[group];
    size_t count = state->latency_counts[group];

    latency->count = count;
    if (count == 0)
        return;
    qsort(state->latencies[group], count, sizeof(*state->latencies[group]), compare_numbers);
    latency->p50_ms = percentile(state->latencies[group], count, 50);
    latency->p95_ms = percentile(state->latencies[group], count, 95);
    latency->max_ms = state->latencies[group][count - 1];
}

/* Returns the sorted latencies of all deliveries, the caller's to free. */
static uint64_t *take(const struct journal *journal, const struct script *script, uint64_t end_ms,
                      struct figures *ret_figures)
{
    struct replay_state *state = room_new(sizeof(*state));
    uint64_t *sorted;

    *ret_figures = (struct figures){};
    state->journal = journal;
    state->script = script;
    state->figures = ret_figures;
    state->reached = room_new((journal->event_count + 1) * sizeof(*state->reached));
    state->order = room_new((journal->event_count + 1) * sizeof(*state->order));
    state->wiring = wiring_create(script);
    for (unsigned i = 0; i < script->node_count; i++)
        state->behind_since[i] = UINT64_MAX;
    for (size_t i = 0; i < journal->entry_count; i++)
        see(state, &journal->entries[i]);
    for (size_t i = 0; i < ret_figures->heal_count; i++)
        ret_figures->heals[i].has_caught_up = has_caught_up(state, i);
    for (unsigned i = 0; i < script->node_count; i++) {
        end_gap(state, i, end_ms);
        if (state->is_up[i] && !node_set_has(&state->out, i)) {
            ret_figures->due += state->all_count;
            ret_figures->reached += state->shown_count[i];
        }
        event_set_clear(&state->shown[i]);
        event_set_clear(&state->given[i]);
        free(state->downtimes[i].items);
    }
    for (enum latency_group i = 0; i < LATENCY_GROUPS; i++)
        sum_up(state, i);
    sorted = state->latencies[LATENCY_ALL];
    free(state->latencies[LATENCY_SAME]);
    free(state->latencies[LATENCY_OTHER]);
    wiring_destroy(state->wiring);
    event_set_clear(&state->all);
    free(state->reached);
    free(state->order);
    free(state);
    return sorted;
}

void figures_take(const struct journal *journal, const struct script *script, uint64_t end_ms,
                  struct figures *ret_figures)
{
    uint64_t thousandths;

    free(take(journal, script, end_ms, ret_figures));
    thousandths = ret_figures->convergence_ms * 1000 / script->period_ms;
    ret_figures->rounds = (double)thousandths / 1000;
    ret_figures->omissions = journal->omissions;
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
    *ret_ms = percentile(sorted, (size_t)figures.deliveries, percent);
    free(sorted);
    return true;
}
