/*
 * A layout says which nodes can ever hear each other. It is no fault: it stays when the faults end.
 * Each node but the root has a parent, which it joins.
 */
#ifndef TESTS_CAMPAIGN_LAYOUT_H
#define TESTS_CAMPAIGN_LAYOUT_H

enum layout_kind {
    LAYOUT_MESH,  /* All hear each other. */
    LAYOUT_STAR,  /* A node hears its parent and its children. The first node is the parent, */
    LAYOUT_LINE,  /* or the node before. */
    LAYOUT_SITES, /* A star in which the even nodes also hear each other, and so do the odd ones. */
    LAYOUTS,
};

struct layout {
    enum layout_kind kind;
    unsigned *parents; /* By node. The root is its own. */
};

const char *layout_name(enum layout_kind kind);

/* The parent that a node has at first. */
unsigned layout_parent(enum layout_kind kind, unsigned node);

/* The caller frees parents. */
struct layout layout_make(enum layout_kind kind, unsigned nodes_max);

bool layout_links(const struct layout *layout, unsigned a, unsigned b);

#endif
