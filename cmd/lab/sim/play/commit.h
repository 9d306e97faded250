/*
 * The commit that the command was built from. Only the command itself links these, so that a new
 * commit rebuilds nothing else. In other programs their addresses are NULL.
 */
#ifndef GOSSIP_LAB_COMMIT_H
#define GOSSIP_LAB_COMMIT_H

extern const char commit_id[] __attribute__((weak));        /* Empty: it is not known. */
extern const bool commit_is_modified __attribute__((weak)); /* Tracked files differ from it. */

#endif
