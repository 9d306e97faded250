/* The figures of failure detection: the time to notice that a node has ended, and false alarms. */
#include "cmd/lab/sim/judge/figures.h"

#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/script/wiring.h"

struct watch {
    const struct script *script;
    struct wiring *wiring;
    struct detection figures;
    uint64_t wired_ms; /* When links were last cut or mended. */
    struct node_set running;
    struct watched {
        uint64_t since_ms;        /* It runs since then, or has ended then. */
        struct node_set unaware;  /* Nodes that have yet to notice its end. */
        struct node_set suspects; /* Nodes that call it silent. */
        bool is_noticed;
    } nodes[SCRIPT_NODES_MAX];
};

static void note_time(bool *has, uint64_t *longest_ms, uint64_t ms)
{
    *has = true;
    if (ms > *longest_ms)
        *longest_ms = ms;
}

/* node no longer has to notice the end of peer. */
static void release(struct watch *watch, unsigned node, struct watched *peer, uint64_t time_ms)
{
    if (!node_set_has(&peer->unaware, node))
        return;
    peer->unaware = node_set_without(peer->unaware, node_set_of(node));
    if (peer->is_noticed && node_set_is_empty(peer->unaware))
        note_time(&watch->figures.has_all, &watch->figures.all_ms, time_ms - peer->since_ms);
}

/* Whether nothing but chance has been between the two since the peer was last heard. */
static bool is_false_alarm(const struct watch *watch, const struct journal_entry *entry)
{
    return node_set_has(&watch->running, entry->peer) &&
           watch->nodes[entry->peer].since_ms <= entry->heard_ms &&
           watch->nodes[entry->node].since_ms <= entry->heard_ms &&
           watch->wired_ms <= entry->heard_ms &&
           wiring_passes(watch->wiring, entry->node, entry->peer) &&
           wiring_passes(watch->wiring, entry->peer, entry->node);
}

static void see_silence(struct watch *watch, const struct journal_entry *entry)
{
    struct watched *peer = &watch->nodes[entry->peer];

    node_set_add(&peer->suspects, entry->node);
    watch->figures.false_alarms += is_false_alarm(watch, entry);
    if (!peer->is_noticed && node_set_has(&peer->unaware, entry->node)) {
        peer->is_noticed = true;
        note_time(&watch->figures.has_first, &watch->figures.first_ms,
                  entry->time_ms - peer->since_ms);
    }
    release(watch, entry->node, peer, entry->time_ms);
}

static void see_halt(struct watch *watch, const struct journal_entry *entry)
{
    struct watched *node = &watch->nodes[entry->node];

    watch->running = node_set_without(watch->running, node_set_of(entry->node));
    for (unsigned i = 0; i < watch->script->node_count; i++) {
        release(watch, entry->node, &watch->nodes[i], entry->time_ms);
        if (entry->kind == JOURNAL_ENDED)
            watch->nodes[i].suspects =
                node_set_without(watch->nodes[i].suspects, node_set_of(entry->node));
    }
    if (entry->kind != JOURNAL_ENDED)
        return;
    node->since_ms = entry->time_ms;
    node->unaware = node_set_without(watch->running, node->suspects);
    node->is_noticed = false;
}

static void see_links(struct watch *watch, const struct journal_entry *entry)
{
    const struct statement *statement;
    struct deed deed;

    if (!journal_deed(entry, watch->script, &deed))
        return;
    statement = &watch->script->statements[deed.index];
    if (!statement_has(statement, TRAIT_WIRES))
        return;
    wiring_change(watch->wiring, &deed);
    if (statement->kind != STATEMENT_LINK)
        watch->wired_ms = entry->time_ms;
}

struct detection detection_take(const struct journal *journal, const struct script *script)
{
    struct watch *watch = room_new(sizeof(*watch));
    struct detection figures;

    watch->script = script;
    watch->wiring = wiring_create(script);
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        struct watched *peer = &watch->nodes[entry->peer];

        if (entry->kind == JOURNAL_STARTED || entry->kind == JOURNAL_RESUMED) {
            node_set_add(&watch->running, entry->node);
            watch->nodes[entry->node].since_ms = entry->time_ms;
            watch->nodes[entry->node].unaware = (struct node_set){};
        } else if (entry->kind == JOURNAL_ENDED || entry->kind == JOURNAL_PAUSED) {
            see_halt(watch, entry);
        } else if (entry->kind == JOURNAL_SILENT) {
            see_silence(watch, entry);
        } else if (entry->kind == JOURNAL_HEARD) {
            peer->suspects = node_set_without(peer->suspects, node_set_of(entry->node));
        } else {
            see_links(watch, entry);
        }
    }
    figures = watch->figures;
    for (unsigned i = 0; i < script->node_count; i++)
        figures.is_awaited = figures.is_awaited || !node_set_is_empty(watch->nodes[i].unaware);
    wiring_destroy(watch->wiring);
    free(watch);
    return figures;
}
