/*
 * What an invited node keeps of its inviter. DIRECTORY_INVITER has one address a line, and on top
 * the one that answered.
 */
#ifndef STORE_INVITER_FILE_H
#define STORE_INVITER_FILE_H

#include "gossip/limits.h"
#include "store/base/node_files.h"

/* All addresses of an invitation fit. */
constexpr int INVITER_FILE_SIZE = 1024;
constexpr int INVITER_WAYS_MAX = 128;

struct inviter_file {
    const char *ways[INVITER_WAYS_MAX]; /* HOST:PORT; they point into text. */
    size_t count;                       /* 0: the node was not invited. */
    bool has_key;
    uint8_t key[GOSSIP_KEY_SIZE];
    char text[INVITER_FILE_SIZE + 1];
    char url[INVITER_FILE_SIZE + 1]; /* Not checked; empty: there is none. */
};

/* Reads the files of the directory path. They may be missing. next is the advice after an error.
 * DAMAGED, and the errors of explain_errno(); count is 0 then. */
int inviter_file_read(const char *path, const char *next, struct explanation *explanation,
                      struct inviter_file *ret_file);

#endif
