/*
 * The texts for a full disk and for lost files, in answers, in `status` and in the log.
 */
#ifndef CMD_FULL_DISK_H
#define CMD_FULL_DISK_H

#define FULL_DISK "the disk is full"
#define FULL_DISK_REMEDY                                                                           \
    "free some space, or ask `gossip status` what else helps; the node then goes on by itself"

/* A node treats this like a full disk. */
#define NO_DESCRIPTOR_REMEDY                                                                       \
    "close some files, or raise `ulimit -n`; the node then goes on by itself"

/* The same holds for a store that is stranded (enum store_files). */
#define STRANDED "a file of the store was deleted or replaced, and no copy could be made yet"
#define STRANDED_REMEDY                                                                            \
    "do not stop the node; make room for two copies of the store in its directory, and let the "   \
    "node's user write there: the node then rescues its writes, and ends"

#define UNKEPT                                                                                     \
    "the node's directory was removed, and no other member is heard that could keep a write"
#define UNKEPT_REMEDY                                                                              \
    "if the directory was moved to another volume, stop this process, and start the node there; "  \
    "if it is lost, this "                                                                         \
    "process may have the only copy, so let a member catch up before you stop it"

#define NO_TWIN        "the node cannot keep its twin in /dev/shm, so each start counts as a reboot"
#define NO_TWIN_REMEDY "give the node a tmpfs there that it can write"

#define ONLY_COPIES_REMEDY "keep this disk, and start the node again where a member can reach it"

#define DIRECTORY_GONE_REMEDY                                                                      \
    "if the directory was renamed, give it its name back, or restart the node with the new one, "  \
    "as also after a move to another volume; if it was removed, let other members catch up "       \
    "before you stop the node"

#endif
