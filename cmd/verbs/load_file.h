/*
 * Reads keys and values from a file, one at a time: lines of `view --json`, or CSV.
 */
#ifndef CMD_LOAD_FILE_H
#define CMD_LOAD_FILE_H

#include <stdio.h>

#include "cmd/answers/json.h"

enum { LOAD_KEY, LOAD_VALUE, LOAD_COLUMNS };

/* Set the first three fields, and leave the rest zero. */
struct load_file {
    FILE *stream;
    const char *names[LOAD_COLUMNS]; /* In the header of CSV. */
    bool has_no_header;

    uint64_t number;   /* The line at which the last row began. */
    const char *fault; /* What is wrong there, and what to do; or NULL. */
    int error;         /* errno, if the fault is the system's. */
    uint64_t titles;   /* Lines above the header that are not empty. */
    bool is_cut;       /* A view has begun and not ended. */
    uint64_t restart;  /* The last line `reset` that follows keys; or 0. */

    /* The rest belongs to load_file.c. */
    uint64_t lines;
    struct text line;
    bool is_json;
    bool has_keys;
    char separator; /* 0: not known yet. */
    bool trims;     /* Blanks around a cell are layout. */
    size_t columns[LOAD_COLUMNS];
    size_t width;
    struct text cells; /* Each ends with a zero byte. */
};

/* Reads the next key. Returns false at the end, or with a fault. Otherwise the caller clears
 * *ret_row, which has no values if the key is to be deleted. */
bool load_file_next(struct load_file *file, struct json_values *ret_row);

/* Frees its memory, and forgets all that it has read. The stream stays open. */
void load_file_clear(struct load_file *file);

#endif
