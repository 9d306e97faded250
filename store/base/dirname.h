/*
 * dirname(), without <libgen.h>. In C23 that header conflicts with <string.h> of musl 1.2.3, which
 * declares basename() without parameters.
 */
#ifndef GOSSIP_STORE_DIRNAME_H
#define GOSSIP_STORE_DIRNAME_H

char *dirname(char *path);

#endif
