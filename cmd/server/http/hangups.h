/*
 * Notices when a client closes a connection that we neither read nor write at the moment.
 */
#ifndef CMD_HANGUPS_H
#define CMD_HANGUPS_H

/* Returns a descriptor that is readable after a hangup, after a client has come to listener, or
 * when `also` is readable. -1: failed, see errno. */
int hangups_open(int also, int listener);

/* Watches a listener that has replaced the closed one. Returns false if the system refuses. */
bool hangups_listen(int hangups, int listener);

/* Watches descriptor until hangups_remove(). Over TCP a client that has gone looks like one that
 * has only ended its sending, so both count. Returns false if the system refuses, for example
 * without memory. */
bool hangups_add(int hangups, int descriptor, bool is_tcp, void *owner);
void hangups_remove(int hangups, int descriptor);

/* Returns the owner of a connection that the client has closed; NULL: there is none. Sets
 * *has_queue if a client has come to the listener. That is told only once. */
void *hangups_next(int hangups, bool *has_queue);

#endif
