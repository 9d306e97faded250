/*
 * Reaches a node at its port of --api. A verb then has a URL in place of a directory, and takes its
 * token from the environment, because every user of a machine can read command lines.
 */
#ifndef CMD_REMOTE_H
#define CMD_REMOTE_H

#include "cmd/base/exit.h"
#include "cmd/base/text.h"
#include "gossip/base/explanation.h"

/* A verb that waits for such a node tries so often. */
constexpr int REMOTE_RETRY_MS = 200;

/* Whether path is a URL, and no directory. */
bool remote_is_url(const char *path);

/* Checks that a URL is http://HOST:PORT, and complains otherwise. */
enum exit_code remote_check(const char *url, struct explanation *explanation);

/* Connects, and adds the headers Host and Authorization to ret_headers. Returns EXIT_NO_NODE,
 * without an error message, if nothing answers there, or not by until_ms. */
enum exit_code remote_connect(const char *url, uint64_t until_ms, int *ret_socket,
                              struct text *ret_headers, struct explanation *explanation);

/* Says that nothing answers. */
void remote_complain_of_absence(const char *url, struct explanation *explanation);

#endif
