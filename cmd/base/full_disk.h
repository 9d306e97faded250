/*
 * The text for a full disk, in answers, in `status` and in the log.
 */
#ifndef CMD_FULL_DISK_H
#define CMD_FULL_DISK_H

#define FULL_DISK        "the disk is full"
#define FULL_DISK_REMEDY "free some space, or prune; the node then goes on by itself"

/* A node treats this like a full disk. */
#define NO_DESCRIPTOR_REMEDY                                                                       \
    "close some files, or raise `ulimit -n`; the node then goes on by itself"

#endif
