/*
 * Finds members by name or key.
 */
#ifndef CMD_MEMBERS_H
#define CMD_MEMBERS_H

#include "cmd/answers/view.h"

/* Finds the member's key. text is the name in its certificate, the name of one of its authors
 * (n2#ab12), or at least eight hex digits of its key. NOT_FOUND, INVALID (more than one fits);
 * ret_explanation then gets the reason. */
int members_find(const struct view *view, const char *text, uint8_t ret_key[GOSSIP_KEY_SIZE],
                 struct text *ret_explanation);

/* The name in the key's certificate; NULL if it is not known. */
const char *members_name(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Finds the next certificate by which key has admitted a member that is still in the cluster, and
 * writes the member's name to ret_name. Start with *index = 0. Returns false at the end. */
bool members_next_admitted(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE],
                           size_t *index, char ret_name[GOSSIP_NAME_MAX + 1]);

#endif
