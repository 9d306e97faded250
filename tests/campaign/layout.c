#include "tests/campaign/layout.h"

#include "cmd/lab/base/allocate.h"

const char *layout_name(enum layout_kind kind)
{
    static const char *const names[LAYOUTS] = {"a mesh", "a star", "a line", "two sites"};

    return names[kind];
}

unsigned layout_parent(enum layout_kind kind, unsigned node)
{
    return kind == LAYOUT_LINE && node > 0 ? node - 1 : 0;
}

struct layout layout_make(enum layout_kind kind, unsigned nodes_max)
{
    struct layout layout = {kind, room_new(nodes_max * sizeof(*layout.parents))};

    for (unsigned i = 0; i < nodes_max; i++)
        layout.parents[i] = layout_parent(kind, i);
    return layout;
}

bool layout_links(const struct layout *layout, unsigned a, unsigned b)
{
    return layout->kind == LAYOUT_MESH || layout->parents[a] == b || layout->parents[b] == a ||
           (layout->kind == LAYOUT_SITES && a % 2 == b % 2);
}
