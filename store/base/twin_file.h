/*
 * The real twin (gossip/base/twin.h): the file /dev/shm/gossip-UID-KEY-EPOCH, with the two numbers
 * of its range in 16 bytes. KEY is the first 8 bytes of the node's key; it and EPOCH are in hex.
 */
#ifndef GOSSIP_STORE_TWIN_FILE_H
#define GOSSIP_STORE_TWIN_FILE_H

#include "gossip/base/twin.h"
#include "store/base/owner.h"

#define TWIN_FOLDER "/dev/shm"

/* Opens no file yet. The twins are those of owner, or of this process's user if that is not known.
 * NULL: no memory. */
struct twin *twin_file_create(struct owner owner);

/* Removes this user's twins of all epochs of a key, as a reboot does. */
void twin_file_remove(const uint8_t key[GOSSIP_KEY_SIZE]);

#endif
