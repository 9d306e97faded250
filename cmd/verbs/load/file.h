/*
 * Reads keys and values from a file of CSV, JSON or settings, one at a time.
 */
#ifndef CMD_LOAD_FILE_H
#define CMD_LOAD_FILE_H

#include "cmd/verbs/load/csv.h"
#include "cmd/verbs/load/env.h"
#include "cmd/verbs/load/json.h"

struct load_file {
    struct load_input input;
    enum load_format format;
    struct load_csv csv;
    struct load_env env;
    struct load_json json;
};

/* Begins where the descriptor of source stands. source is lent until load_file_close(). */
void load_file_open(const struct load_source *source, struct load_file *ret_file);

/* Reads the next key. Returns false at the end, or with a fault. Otherwise the caller clears
 * *ret_row, which has no values if the key is to be deleted. */
bool load_file_next(struct load_file *file, struct json_values *ret_row);

/* After a fault: reads on, and adds to the fault how many rows have it. Its place stays. */
void load_file_count_faults(struct load_file *file);

/* After the last key: warns of all that the file may have meant otherwise. */
void load_file_warn(const struct load_file *file, const char *name);

/* Frees its memory. The descriptor stays open. */
void load_file_close(struct load_file *file);

#endif
