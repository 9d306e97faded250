/*
 * Reads keys and values from CSV, as spreadsheets save it and people type it.
 */
#ifndef CMD_LOAD_CSV_H
#define CMD_LOAD_CSV_H

#include "cmd/server/answers/json.h"
#include "cmd/verbs/load/blanks.h"
#include "cmd/verbs/load/input.h"

/* A row that later ones are compared with. */
struct load_shape {
    uint64_t line; /* 0: there is none yet. */
    size_t cells;
};

/* A line that is not the header, but may have been meant as one. */
struct load_guess {
    uint64_t line; /* 0: there is none. */
    size_t cells;
    bool has_one;    /* It names one of the two columns, */
    size_t missing;  /* and not this one. */
    bool may_be_env; /* It may be a comment or a setting instead. */
    char names[LOAD_LIST_SIZE];
};

/* Set input, and leave the rest zero. */
struct load_csv {
    struct load_input *input;
    uint64_t titles;     /* Lines above the header that are not empty. */
    uint64_t comment;    /* The first row that begins with #; or 0. */
    uint64_t doubtful;   /* The first row whose key or value looks split; or 0. */
    uint64_t short_line; /* The first row that leaves out cells; or 0. */
    uint64_t short_rows; /* How many do. */
    struct load_blanks blanks;

    /* The rest belongs to csv.c. */
    struct text line;
    enum { LOOKS_EMPTY, LOOKS_LIKE_TABLE, LOOKS_LIKE_ENV, LOOKS_LIKE_JSON, LOOKS_LIKE_YAML } looks;
    struct load_guess guess;
    char separator; /* 0: not known yet. */
    bool trims;     /* Blanks around a cell are layout. */
    size_t columns[LOAD_COLUMNS];
    size_t width;                  /* Of the header, up to its last name, */
    size_t header_cells;           /* and with the empty cells after that. */
    struct load_shape first_short; /* It has fewer cells than the header has names. */
    struct load_shape first_whole;
    bool has_plain_end; /* A row did not end with a separator. */
    struct text cells;  /* Each ends with a zero byte. */
    bool has_bare;      /* One of them has text without quotes. */
    bool has_pair;      /* A row had a key and a value, and no cell too many. */
    bool has_points;    /* A value had a decimal point, so this file has no decimal commas. */
};

/* Reads the next row into an empty one. Returns false at the end, or with a fault. */
bool load_csv_next(struct load_csv *csv, struct json_values *row);
void load_csv_clear(struct load_csv *csv);

#endif
