/*
 * Tells the child of a fork() from its parent, usually without a system call.
 */
#ifndef GOSSIP_STORE_PROCESS_H
#define GOSSIP_STORE_PROCESS_H

#include <sys/types.h>

struct process_mark {
    pid_t id;
    bool *is_same; /* True, in a page that a child gets as zeros. NULL: the system gave none. */
};

/* Marks this process. Cannot fail. */
void process_mark_make(struct process_mark *ret_mark);
void process_mark_clear(struct process_mark *mark);

bool process_is_child(const struct process_mark *mark);

#endif
