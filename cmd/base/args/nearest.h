/*
 * What somebody may have meant by a word that is no verb or option: a near one, or ours for the
 * word of Serf, Consul or etcd.
 */
#ifndef CMD_NEAREST_H
#define CMD_NEAREST_H

#include "cmd/base/args/command.h"

/* How many letters one must add, remove, change or swap to turn name into word. */
size_t nearest_distance(const char *name, const char *word);

/* The words after `gossip`, or NULL. next is the word after word, or NULL. */
const char *nearest_verb(const struct command *const *verbs, size_t count, const char *word,
                         const char *next);

/* The name of an option of command, or NULL. word is as it was typed, with its dashes. */
const char *nearest_option(const struct command *command, const char *word);

#endif
