/*
 * The twin: memory that outlives a process, and that no snapshot of a disk holds. It says how many
 * events the node's present epoch has. So a node can tell a restart, after which store and twin
 * agree, from a restore. The twin may vanish at any time, as at a reboot. store/base/twin_file.h
 * has the real one.
 */
#ifndef GOSSIP_TWIN_H
#define GOSSIP_TWIN_H

#include "gossip/store.h"

/* The last own event in the store has a seq in this range. The two differ only during a save, so
 * that a kill at any moment leaves a twin that fits. */
struct twin_range {
    uint64_t least;
    uint64_t most;
};

struct twin;

struct twin_ops {
    /* Returns false if there is no twin of this author. */
    bool (*read)(struct twin *twin, const struct gossip_author_record *author,
                 struct twin_range *ret_range);

    /* Also removes the twin of another author, if this process has written that one. After a
     * failure the author has no twin. */
    bool (*write)(struct twin *twin, const struct gossip_author_record *author,
                  struct twin_range range);

    /* Removes the twins of the author's other epochs, unless a process uses them. */
    void (*remove_others)(struct twin *twin, const struct gossip_author_record *author);

    void (*close)(struct twin *twin);
};

/* An implementation embeds this as its first member. */
struct twin {
    const struct twin_ops *ops;
};

#endif
