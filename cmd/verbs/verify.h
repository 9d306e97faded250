/*
 * What `gossip verify` shares with `gossip restore`.
 */
#ifndef CMD_VERIFY_H
#define CMD_VERIFY_H

#include "cmd/verbs/client/files.h"

/* Checks files from files_open_copy(). Prints nothing but faults, and calls the file backup. */
enum exit_code verify_quietly(struct files *files, const char *backup, bool json);

#endif
