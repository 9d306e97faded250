/*
 * Imports the floor of an archive, if events below it are missing here. Errors as of
 * gossip_import_floor().
 */
#ifndef GOSSIP_ARCHIVE_FLOOR_H
#define GOSSIP_ARCHIVE_FLOOR_H

#include "gossip/format/archive.h"
#include "gossip/library/floor_install.h"

/* The size of the struct in its first release, which is the least that a caller may pass. */
constexpr int ARCHIVE_FLOOR_LEAST =
    offsetof(struct gossip_archive_floor, dropped) + sizeof(uint64_t);

/* Fills a program's struct, as far as its size goes. */
void archive_floor_show(struct gossip_archive_floor floor, struct gossip_archive_floor *ret_floor);

/* Set the first three, and leave the rest zero. */
struct floor_import {
    struct gossip *gossip;
    struct archive_reader *reader;
    bool may_drop;
    struct gossip_archive_floor told;
    struct take *take; /* NULL: no floor is being read. */
    bool is_needed;    /* An author so far has pruned events that are missing here. */
    bool is_unsound;   /* This node cannot verify an author. */
    bool is_accepted;
};

/* Takes an ARCHIVE_FLOOR or ARCHIVE_START. */
int floor_import_block(struct floor_import *import, const struct archive_block *block);

/* Completes the floor, if one is being read; or gives it up if error is one, and returns that. The
 * node may be made again. */
int floor_import_end(struct floor_import *import, int error);

#endif
