/*
 * The bytes that `gossip load` reads, and the first fault that is found in them.
 */
#ifndef CMD_LOAD_INPUT_H
#define CMD_LOAD_INPUT_H

#include <stdio.h>

#include "cmd/base/text.h"

constexpr int LOAD_ROW_MAX = 16 << 20;
constexpr int LOAD_AHEAD_MAX = 65536;
constexpr int LOAD_LIST_SIZE = 256;
constexpr int LOAD_FAULT_SIZE = 768;
enum { LOAD_KEY, LOAD_VALUE, LOAD_COLUMNS };

#define LOAD_TOO_LONG "the line is longer than 16 MiB; write one key a line"

/* What to read, and what the user has said about it. */
struct load_source {
    int descriptor;
    const char *names[LOAD_COLUMNS]; /* Of the columns of CSV, or the members of JSON. */
    bool has_names;                  /* The user gave one of them. */
    const char *prefix;              /* For all keys; or NULL. */
    enum load_format { FORMAT_UNKNOWN, FORMAT_CSV, FORMAT_JSON, FORMAT_OBJECT, FORMAT_ENV } format;
    bool is_pipe;
    bool has_no_header;
    enum { ENCODING_UNSAID, ENCODING_TEXT, ENCODING_BASE64, ENCODING_BASE64_ALL } encoding;
    /* Called when a pipe has been silent for a moment. If it returns false, reading fails. */
    bool (*pause)(void *context);
    void *context;
};

/* Set source, and leave the rest zero. */
struct load_input {
    const struct load_source *source;
    uint64_t lines;              /* The ends of lines so far: LF, CR LF or CR. */
    uint64_t number;             /* The line at which the last row began. */
    uint64_t row;                /* Its number, in JSON, where a line can have many rows; or 0. */
    char key[64];                /* The beginning of its key, if JSON has told that; or empty. */
    char fault[LOAD_FAULT_SIZE]; /* What is wrong there, and what to do; or empty. */
    bool can_go_on;              /* The fault is in this row alone, and the next one can be read. */
    int error;                   /* errno, if the fault is the system's. */
    char ignored[LOAD_LIST_SIZE]; /* The columns or members that are left out. */

    /* The rest belongs to load_input.c. */
    unsigned char bytes[LOAD_AHEAD_MAX];
    size_t at;
    size_t size;
    int last;
    bool has_ended;
    struct text again; /* It comes before bytes. */
    size_t again_at;
};

/* Look at a byte less than LOAD_AHEAD_MAX ahead, or take the next one. They return EOF at the end,
 * and with a fault if reading fails. */
int load_input_peek(struct load_input *input, size_t ahead);
int load_input_take(struct load_input *input);

/* Puts back the bytes that were taken last, which began in the line number. Empties taken. */
void load_input_put_back(struct load_input *input, struct text *taken);

/* Adds the next line, with its end: LF, CR LF or CR. Returns false at the end, or with a fault. */
bool load_input_add_line(struct load_input *input, struct text *line);

/* Whether a byte order mark comes next. */
constexpr int LOAD_MARK_SIZE = 3;
bool load_input_has_mark(struct load_input *input);

/* Sets key, for the message of a fault. */
void load_input_name_key(struct load_input *input, const char *key);

/* Both keep the first fault, and return false. */
bool load_input_refuse(struct load_input *input, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
bool load_input_fail(struct load_input *input, int error);

/* Refuses text that is not UTF-8, or that has a zero byte. */
bool load_input_check_text(struct load_input *input, const struct text *text);

/* What must follow the advice to give --format, which excludes the options for columns. */
const char *load_input_instead(const struct load_input *input);

void load_input_clear(struct load_input *input);

/* Adds the beginning of a name or key, in quotes and safe for a terminal. */
void load_show_name(struct text *text, const char *name);

/* Adds a name to a list, unless it is there. If they are too many, the list ends with dots. */
void load_list_name(char list[LOAD_LIST_SIZE], const char *name);

#endif
