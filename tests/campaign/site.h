/*
 * A site behind an access link, in a virtual world: what its writes and its catch-ups cost. Stories
 * judge these figures, and benchmark_access prints them.
 */
#ifndef TESTS_CAMPAIGN_SITE_H
#define TESTS_CAMPAIGN_SITE_H

#include "cmd/lab/sim/world/access.h"
#include "cmd/lab/sim/world/world.h"

struct site_figures {
    bool is_done; /* All nodes that run have all events. */
    /* All bytes on the site's access link, in percent of the needed ones. */
    uint64_t up_percent;
    uint64_t down_percent;
    uint64_t took_ms;   /* From the start of a catch-up, or the last write, until all was done. */
    uint64_t median_ms; /* From a write until one node has it. */
    uint64_t longest_ms;
    uint64_t queued_ms; /* The mean wait of a datagram in the queue of the loaded direction. */
};

/* The site is the last node. */
static inline unsigned site_node(const struct world *world)
{
    return world_nodes(world) - 1;
}

/* What events of this size take together, as runs in full datagrams with their headers. */
uint64_t site_needed(uint64_t count, uint64_t size);

/* Lets the nodes of a new world meet and write once each. Then gives the site and all other nodes
 * their access links, and lets them get used to these. */
void site_connect(struct world *world, const struct virtual_access *site,
                  const struct virtual_access *others);

/* Lets the nodes hear only the first one, as shops behind NATs hear only their office. */
void site_make_star(struct world *world);

struct site_writing {
    size_t size;
    uint64_t rate;       /* Needed bytes a second. */
    uint64_t skipped_ms; /* The figures leave out the beginning. */
    uint64_t ms;         /* After that. */
};

/* The site writes events at a steady rate. */
struct site_figures site_write(struct world *world, const struct site_writing *writing);

/* The site is stopped while the first node writes these events, and then starts again. */
struct site_figures site_catch_up(struct world *world, uint64_t count, size_t size);

/* The site writes these events while its line is down. Then the line is up again. */
void site_write_offline(struct world *world, uint64_t count, size_t size);

/* The same, and waits until all nodes have the events. */
struct site_figures site_return(struct world *world, uint64_t count, size_t size);

#endif
