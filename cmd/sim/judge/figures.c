#include "cmd/sim/judge/figures.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "cmd/sim/script/wiring.h"

/* The network and the nodes at one point of the journal. */
struct survey {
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
static struct node_set reach(const struct survey *survey, unsigned node)
{
    struct node_set reached = node_set_of(node);
    unsigned queue[SCRIPT_NODES_MAX] = {node};
    unsigned count = 1;

    for (unsigned i = 0; i < count && count < survey->script->node_count; i++) {
        if (i > 0 && !survey->is_up[queue[i]])
            continue;
        for (unsigned j = 0; j < survey->script->node_count; j++) {
            if (node_set_has(&reached, j) || !wiring_passes(survey->wiring, queue[i], j))
                continue;
            node_set_add(&reached, j);
            queue[count++] = j;
        }
    }
    return reached;
}

static void add_latency(struct survey *survey, enum latency_group group, uint64_t ms)
{
    *ROOM_ADD(survey->latencies[group], survey->latency_counts[group],
              survey->latency_capacities[group]) = ms;
}

/* ---- Who is behind. ---- */

static void end_gap(struct survey *survey, unsigned node, uint64_t time_ms)
{
    struct figures *figures = survey->figures;
    uint64_t since = survey->behind_since[node];

    survey->behind_since[node] = UINT64_MAX;
    if (since == UINT64_MAX || (figures->has_gap && time_ms - since <= figures->gap_ms))
        return;
    figures->has_gap = true;
    figures->gap_ms = time_ms - since;
    figures->gap_from_ms = since;
    figures->gap_node = node;
}

static bool is_behind(const struct survey *survey, unsigned node)
{
    return survey->is_up[node] && !node_set_has(&survey->out, node) &&
           survey->shown_count[node] < survey->all_count;
}

static void look(struct survey *survey, unsigned node, uint64_t time_ms)
{
    if (is_behind(survey, node) && survey->behind_since[node] == UINT64_MAX)
        survey->behind_since[node] = time_ms;
}

static bool agree(const struct survey *survey)
{
    for (unsigned i = 0; i < survey->script->node_count; i++)
        if (is_behind(survey, i))
            return false;
    return true;
}

/* The time to convergence counts from here. */
static void stir(struct survey *survey, uint64_t time_ms)
{
    survey->stirred_ms = time_ms;
    survey->figures->has_converged = false;
}

static void settle_convergence(struct survey *survey, uint64_t time_ms)
{
    bool has_converged = survey->all_count > 0 && agree(survey);

    if (has_converged && !survey->figures->has_converged)
        survey->figures->convergence_ms = time_ms - survey->stirred_ms;
    survey->figures->has_converged = has_converged;
}

static void settle_heal(struct survey *survey, uint64_t time_ms)
{
    struct heal *heal;

    if (!survey->is_healing || !agree(survey))
        return;
    heal = &survey->figures->heals[survey->figures->heal_count - 1];
    heal->agreed = true;
    heal->took_ms = time_ms - heal->time_ms;
    survey->is_healing = false;
}

/* Counts the first time that a node shows another node's event; restored files show it again. For a
 * node that was down when the event was published, the latency counts from its start. */
static void see_delivery(struct survey *survey, const struct journal_entry *entry)
{
    unsigned node = entry->node;
    uint64_t since_ms = survey->journal->events[entry->event].time_ms;
    uint64_t ms;

    if (since_ms < survey->started_ms[node])
        since_ms = survey->started_ms[node];
    ms = entry->time_ms > since_ms ? entry->time_ms - since_ms : 0;
    event_set_add(&survey->given[node], entry->event);
    survey->figures->deliveries++;
    survey->figures->pushed += entry->via == VIA_PUSH;
    survey->figures->pulled += entry->via == VIA_EXCHANGE;
    add_latency(survey, LATENCY_ALL, ms);
    add_latency(survey,
                node_set_has(&survey->reached[entry->event], node) ? LATENCY_SAME : LATENCY_OTHER,
                ms);
}

/* The node of entry has shown or skipped an event. */
static void see_passed(struct survey *survey, const struct journal_entry *entry, uint32_t index)
{
    const struct journal_event *event = &survey->journal->events[index];
    uint32_t original = journal_original(survey->journal, index);
    unsigned node = entry->node;

    if (journal_is_cut(survey->journal, event->author, event->seq))
        return;
    if (!event_set_has(&survey->shown[node], original)) {
        event_set_add(&survey->shown[node], original);
        survey->shown_count[node]++;
    }
    if (!event_set_has(&survey->all, original)) {
        event_set_add(&survey->all, original);
        survey->all_count++;
        stir(survey, entry->time_ms);
        for (unsigned i = 0; i < survey->script->node_count; i++)
            look(survey, i, entry->time_ms);
    }
    /* Its own new event brings a node nothing that it lacks. */
    if (entry->kind != JOURNAL_PUBLISHED || !is_behind(survey, node))
        end_gap(survey, node, entry->time_ms);
    look(survey, node, entry->time_ms);
}

static void see_shown(struct survey *survey, const struct journal_entry *entry)
{
    const struct journal_event *event = &survey->journal->events[entry->event];
    unsigned node = entry->node;

    if (!event->is_payload)
        return;
    /* With real processes, the writer's own entry may come after a delivery. */
    if (node_set_is_empty(survey->reached[entry->event]))
        survey->reached[entry->event] = reach(survey, event->node);
    if (entry->kind == JOURNAL_PUBLISHED)
        survey->figures->published++;
    else if (event->node != node && !event_set_has(&survey->given[node], entry->event))
        see_delivery(survey, entry);
    see_passed(survey, entry, entry->event);
}

static void see_floor(struct survey *survey, const struct journal_entry *entry)
{
    const struct journal_event *events = survey->journal->events;

    for (uint32_t i = 0; i < survey->journal->event_count; i++)
        if (events[i].is_payload && events[i].seq <= counts_get(&entry->clock, events[i].author))
            see_passed(survey, entry, i);
}

static void see_done(struct survey *survey, const struct journal_entry *entry)
{
    const struct statement *statement;
    struct figures *figures = survey->figures;
    struct deed deed;
    bool separates;

    if (!journal_deed(entry, survey->script, &deed))
        return;
    statement = &survey->script->statements[deed.index];
    if (statement_has(statement, TRAIT_WIRES))
        wiring_change(survey->wiring, &deed);
    if (statement_has(statement, TRAIT_EXCLUDES)) {
        survey->out = node_set_union(survey->out, statement->nodes);
        for (unsigned i = 0; i < survey->script->node_count; i++)
            if (node_set_has(&survey->out, i))
                end_gap(survey, i, entry->time_ms);
    }
    separates = statement_has(statement, TRAIT_SEPARATES);
    if (separates)
        survey->is_healing = false;
    if (statement->kind != STATEMENT_HEAL && !(separates && deed.is_ending))
        return;
    stir(survey, entry->time_ms);
    if (figures->heal_count == FIGURES_HEALS_MAX) {
        memmove(figures->heals, figures->heals + 1,
                (FIGURES_HEALS_MAX - 1) * sizeof(figures->heals[0]));
        figures->heal_count--;
    }
    figures->heals[figures->heal_count++] =
        (struct heal){.time_ms = entry->time_ms, .line = entry->line};
    survey->is_healing = true;
}

static void see(struct survey *survey, const struct journal_entry *entry)
{
    switch (entry->kind) {
    case JOURNAL_PUBLISHED:
    case JOURNAL_DELIVERED:
        see_shown(survey, entry);
        break;
    case JOURNAL_NOTICE:
        if (!counts_equal(&entry->clock, &(struct counts){0}))
            see_floor(survey, entry);
        break;
    case JOURNAL_DONE:
        see_done(survey, entry);
        break;
    case JOURNAL_STARTED:
        survey->is_up[entry->node] = true;
        survey->started_ms[entry->node] = entry->time_ms;
        look(survey, entry->node, entry->time_ms);
        break;
    case JOURNAL_ENDED:
        end_gap(survey, entry->node, entry->time_ms);
        survey->is_up[entry->node] = false;
        break;
    case JOURNAL_TRAFFIC:
        survey->figures->datagrams = entry->datagrams;
        survey->figures->bytes = entry->bytes;
        break;
    default:
        break;
    }
    settle_heal(survey, entry->time_ms);
    settle_convergence(survey, entry->time_ms);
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

static void sum_up(struct survey *survey, enum latency_group group)
{
    struct latency *latency = &survey->figures->latencies[group];
    size_t count = survey->latency_counts[group];

    latency->count = count;
    if (count == 0)
        return;
    qsort(survey->latencies[group], count, sizeof(*survey->latencies[group]), compare_numbers);
    latency->p50_ms = percentile(survey->latencies[group], count, 50);
    latency->p95_ms = percentile(survey->latencies[group], count, 95);
    latency->max_ms = survey->latencies[group][count - 1];
}

/* Returns the sorted latencies of all deliveries, the caller's to free. */
static uint64_t *take(const struct journal *journal, const struct script *script, uint64_t end_ms,
                      struct figures *ret_figures)
{
    struct survey *survey = room_new(sizeof(*survey));
    uint64_t *sorted;

    *ret_figures = (struct figures){0};
    survey->journal = journal;
    survey->script = script;
    survey->figures = ret_figures;
    survey->reached = room_new((journal->event_count + 1) * sizeof(*survey->reached));
    survey->wiring = wiring_create(script);
    for (unsigned i = 0; i < script->node_count; i++)
        survey->behind_since[i] = UINT64_MAX;
    for (size_t i = 0; i < journal->entry_count; i++)
        see(survey, &journal->entries[i]);
    for (unsigned i = 0; i < script->node_count; i++) {
        end_gap(survey, i, end_ms);
        event_set_clear(&survey->shown[i]);
        event_set_clear(&survey->given[i]);
    }
    for (enum latency_group i = 0; i < LATENCY_GROUPS; i++)
        sum_up(survey, i);
    sorted = survey->latencies[LATENCY_ALL];
    free(survey->latencies[LATENCY_SAME]);
    free(survey->latencies[LATENCY_OTHER]);
    wiring_destroy(survey->wiring);
    event_set_clear(&survey->all);
    free(survey->reached);
    free(survey);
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
