#include "cmd/lab/sim/script/wiring.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/script/topology.h"

static_assert(SCRIPT_STATEMENTS_MAX <= UINT16_MAX, "a wire names its statement");

/* One direction between two nodes. */
struct wire {
    uint16_t link; /* The index of its statement. Statement 0 is a setting, with a perfect link. */
    bool is_cut;
    bool is_missing; /* The topology does not have it. */
};

struct layout {
    unsigned parts[SCRIPT_NODES_MAX];
    unsigned places[SCRIPT_NODES_MAX]; /* In a topology. A clone has that of its original. */
    unsigned room;                     /* For so many nodes. */
    struct wire wires[];
};

struct wiring {
    const struct script *script;
    size_t size; /* Of a layout. */
    struct layout *now;
    struct layout *before;  /* The last change. */
    struct layout *settled; /* Before the first of deeds. */
    struct deed *deeds;     /* All since the oldest that has yet to end. */
    size_t count;
    size_t capacity;
};

static size_t slot(const struct layout *layout, unsigned from, unsigned to)
{
    assert(from < layout->room && to < layout->room);
    return (size_t)from * layout->room + to;
}

struct wiring *wiring_create(const struct script *script)
{
    struct wiring *wiring = room_new(sizeof(*wiring));
    unsigned room = script->by_hand ? SCRIPT_PROCESSES_MAX : script->node_count;

    wiring->script = script;
    wiring->size = sizeof(struct layout) + (size_t)room * room * sizeof(struct wire);
    wiring->now = room_new(wiring->size);
    wiring->now->room = room;
    for (unsigned i = 0; i < room; i++)
        wiring->now->places[i] = i;
    wiring->before = memcpy(room_new(wiring->size), wiring->now, wiring->size);
    wiring->settled = memcpy(room_new(wiring->size), wiring->now, wiring->size);
    return wiring;
}

void wiring_destroy(struct wiring *wiring)
{
    if (!wiring)
        return;
    free(wiring->now);
    free(wiring->before);
    free(wiring->settled);
    free(wiring->deeds);
    free(wiring);
}

/* Whether statement changes the link in this direction. */
static bool is_about(const struct statement *statement, unsigned from, unsigned to)
{
    return (node_set_has(&statement->nodes, from) && node_set_has(&statement->others, to)) ||
           (statement->is_both_ways && node_set_has(&statement->nodes, to) &&
            node_set_has(&statement->others, from));
}

static void set_parts(struct layout *layout, const struct statement *statement,
                      const struct deed *deed)
{
    for (unsigned i = 0; i < layout->room; i++) {
        if (statement->is_random)
            layout->parts[i] = node_set_has(&deed->nodes, i) ? 1 : 2;
        for (size_t j = 0; j < statement->part_count; j++)
            if (node_set_has(&statement->parts[j], i))
                layout->parts[i] = (unsigned)j + 1;
    }
}

/* A clone is a machine beside its original, in the same part and with the same links. */
static void add_clone(struct layout *layout, unsigned node, unsigned copy)
{
    layout->parts[copy] = layout->parts[node];
    layout->places[copy] = layout->places[node];
    for (unsigned i = 0; i < layout->room; i++) {
        layout->wires[slot(layout, i, copy)] = layout->wires[slot(layout, i, node)];
        layout->wires[slot(layout, copy, i)] = layout->wires[slot(layout, node, i)];
    }
    layout->wires[slot(layout, node, copy)].link = 0;
    layout->wires[slot(layout, copy, node)].link = 0;
}

static void set_wires(struct layout *layout, const struct script *script, size_t index)
{
    const struct statement *statement = &script->statements[index];
    unsigned places = topology_places(script);

    for (unsigned i = 0; i < script->node_count; i++) {
        for (unsigned j = 0; j < script->node_count; j++) {
            struct wire *wire = &layout->wires[slot(layout, i, j)];

            if (statement->kind == STATEMENT_TOPOLOGY)
                wire->is_missing =
                    !topology_links(statement, places, layout->places[i], layout->places[j]);
            else if (!is_about(statement, i, j))
                continue;
            else if (statement->kind == STATEMENT_LINK)
                wire->link = (uint16_t)index;
            else
                wire->is_cut = statement->kind == STATEMENT_CUT;
        }
    }
}

static void apply(struct layout *layout, const struct script *script, const struct deed *deed)
{
    const struct statement *statement = &script->statements[deed->index];

    if (statement->kind == STATEMENT_HEAL && !statement->has_arrow)
        memset(layout->parts, 0, sizeof(layout->parts));
    if (statement->kind == STATEMENT_PARTITION)
        set_parts(layout, statement, deed);
    else if (statement->kind == STATEMENT_CLONE)
        add_clone(layout, node_set_first(&statement->nodes), statement->copy);
    else
        set_wires(layout, script, deed->index);
}

/* Keeps a deed as long as it, or one before it, has yet to end. */
static void add(struct wiring *wiring, struct deed deed)
{
    apply(wiring->now, wiring->script, &deed);
    if (wiring->count == 0 && wiring->script->statements[deed.index].for_ms == 0) {
        memcpy(wiring->settled, wiring->now, wiring->size);
        return;
    }
    *ROOM_ADD(wiring->deeds, wiring->count, wiring->capacity) = deed;
}

void wiring_change(struct wiring *wiring, const struct deed *deed)
{
    size_t count = wiring->count;

    memcpy(wiring->before, wiring->now, wiring->size);
    if (!deed->is_ending) {
        add(wiring, *deed);
        return;
    }
    memcpy(wiring->now, wiring->settled, wiring->size);
    wiring->count = 0;
    for (size_t i = 0; i < count; i++)
        if (wiring->deeds[i].number != deed->number)
            add(wiring, wiring->deeds[i]);
}

static bool is_cut(const struct layout *layout, unsigned from, unsigned to)
{
    const struct wire *wire = &layout->wires[slot(layout, from, to)];

    return wire->is_cut || wire->is_missing;
}

static bool passes(const struct layout *layout, unsigned from, unsigned to)
{
    return !is_cut(layout, from, to) && layout->parts[from] == layout->parts[to];
}

unsigned wiring_part(const struct wiring *wiring, unsigned node)
{
    return wiring->now->parts[node];
}

bool wiring_is_cut(const struct wiring *wiring, unsigned from, unsigned to)
{
    return is_cut(wiring->now, from, to);
}

bool wiring_passes(const struct wiring *wiring, unsigned from, unsigned to)
{
    return passes(wiring->now, from, to);
}

const struct script_link *wiring_link(const struct wiring *wiring, unsigned from, unsigned to)
{
    return &wiring->script->statements[wiring->now->wires[slot(wiring->now, from, to)].link].link;
}

bool wiring_has_changed(const struct wiring *wiring, unsigned from, unsigned to)
{
    size_t old = wiring->before->wires[slot(wiring->before, from, to)].link;

    return passes(wiring->before, from, to) != passes(wiring->now, from, to) ||
           memcmp(&wiring->script->statements[old].link, wiring_link(wiring, from, to),
                  sizeof(struct script_link)) != 0;
}
