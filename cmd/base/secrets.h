/*
 * Recognizes secrets in text, and keeps them out of messages and the list of processes. A user may
 * put one anywhere in a command line.
 */
#ifndef CMD_SECRETS_H
#define CMD_SECRETS_H

#include <stddef.h>

constexpr size_t SECRETS_TOKEN_LEAST = 32;

enum secret_kind {
    SECRET_NONE,
    SECRET_INVITATION,
    SECRET_KEY,   /* The text of cluster.key or node.key. */
    SECRET_PAGE,  /* The URL of the live page. */
    SECRET_TOKEN, /* That of GOSSIP_API_TOKEN. Other API tokens look like any word. */
};

/* The kind of the first secret in text. It is stricter than the other calls, which also hide parts
 * of secrets: what is too short for a whole one, or names a file, is none. */
enum secret_kind secrets_find(const char *text);

/* Replaces each secret by three dots. */
void secrets_hide(char *message);

/* Puts copies in the place of the words that have a secret, and overwrites the originals, which all
 * users can read. NULL ends words. Returns false without memory. */
bool secrets_leave_command_line(char **words);

/* Whether path names no file, and may be the secret itself that the file should hold. */
bool secrets_may_be_given_as(const char *path);

/* Leaves all memory of this process and its children out of core dumps. */
void keep_secrets_from_dumps(void);

#endif
