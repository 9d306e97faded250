/*
 * What the command chooses if its user names no directory, name or address. Programs that link a
 * node get no such defaults, because two of them would then share a directory by accident.
 */
#ifndef CMD_ARGS_DEFAULTS_H
#define CMD_ARGS_DEFAULTS_H

#define DEFAULT_LISTEN ":7001"

/* The folder gossip in the user's data directory, by the XDG convention. NULL if the user has no
 * home. Both calls return static memory. */
const char *default_directory(void);

/* The host name up to its first dot, changed as far as the name of a node needs it. */
const char *default_name(void);

#endif
