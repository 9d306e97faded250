/*
 * Exit codes. Each means the same for every verb; docs/reference/cli.md lists them. Codes from 65
 * on are those of sysexits.h, for errors that stop a node.
 */
#ifndef CMD_EXIT_H
#define CMD_EXIT_H

#include "gossip/gossip.h"

enum exit_code {
    EXIT_OK = 0,
    EXIT_NO = 1,            /* The answer is no, or the request could not be carried out. */
    EXIT_USAGE = 2,         /* The command line is not understood. */
    EXIT_NO_NODE = 3,       /* No node runs on the directory. */
    EXIT_TIMED_OUT = 4,     /* No answer in time. */
    EXIT_CONFLICT = 5,      /* The key has several values, or fails a condition. */
    EXIT_MISSED = 6,        /* A reader has missed events or changes. */
    EXIT_DAMAGED = 65,      /* Stored data contradicts itself. */
    EXIT_MEMORY = 71,       /* No memory or no descriptors left. */
    EXIT_INPUT_OUTPUT = 74, /* Reading or writing failed. A write may or may not have happened. */
    EXIT_LOCKED = 75,     /* Another process uses the directory, or an address is not there yet. */
    EXIT_PERMISSION = 77, /* The system forbids it, or others can read a key. */
    EXIT_CONFIGURATION = 78, /* An option, a file or the directory does not fit. */
};

/* The exit code for an enum gossip_error, for a node or for a verb that uses a node's files. */
enum exit_code exit_for(int error);

#endif
