/*
 * An option is one row. The row says how its value is read, and into which field of the verb's
 * struct. Help, manual pages, completions and configuration files are made from the rows.
 */
#ifndef CMD_OPTION_H
#define CMD_OPTION_H

#include "cmd/base/text.h"
#include "cmd/base/units.h"

#include <stddef.h>
#include <stdint.h>

/* What shells offer as completion for a value or an argument. */
enum command_offer {
    OFFER_NOTHING,
    OFFER_FILE,
    OFFER_DIRECTORY, /* A node's directory. */
    OFFER_DOT,
    OFFER_AUTHOR,
    OFFER_KEY,
    OFFER_WORDS, /* The words in the field words. */
    OFFER_VERB,
    OFFER_WORDS_AND_FILES,
};

struct command_range {
    enum measure measure;
    uint64_t bare; /* As for units_read(). */
    uint64_t minimum;
    uint64_t maximum;
};

struct command_line;

/* Reads line->value into field, or refuses it with command_line_refuse(). */
typedef void option_reader(struct command_line *line, void *field);

struct command_option {
    const char *name; /* NULL ends the list. */
    bool repeats;     /* It may be given several times, or its verb refuses that. */
    bool merges;      /* Its values in a configuration file stay beside those given later. */
    bool takes_invitation;
    const char *value; /* What help calls the option's value; NULL: it has none. */
    enum command_offer offers;
    const char *words;   /* Separated by spaces. */
    const char *text;    /* What the option does, in one line of any length. */
    const char *heading; /* In help, it begins a group with this title; or NULL. */

    option_reader *read; /* NULL: the verb looks only at line->given. */
    size_t offset;       /* Of its field. Without a field, read gets the whole struct. */
    size_t size;
    struct command_range range;
};

#define OPTION_BY(reader, type, field)                                                             \
    .read = (reader), .offset = offsetof(type, field), .size = sizeof(((type *)0)->field)

/* The field is a bool; a const char *; an enum in the order of .words; a uint32_t or uint64_t. */
#define OPTION_FLAG(type, field) OPTION_BY(option_read_flag, type, field)
#define OPTION_TEXT(type, field) OPTION_BY(option_read_text, type, field)
#define OPTION_WORD(type, field) OPTION_BY(option_read_word, type, field), .offers = OFFER_WORDS
#define OPTION_AMOUNT(type, field, ...)                                                            \
    OPTION_BY(option_read_amount, type, field), .range = {__VA_ARGS__}

/* A number from 1 on; a time above 0 that needs its unit; a time in which 10 is ten seconds. */
#define OPTION_COUNT(type, field) OPTION_AMOUNT(type, field, MEASURE_COUNT, 1, 1, UNITS_MAX)
#define OPTION_TIME(type, field)  OPTION_AMOUNT(type, field, MEASURE_TIME, 0, 1, UNITS_MAX)
#define OPTION_SECONDS(type, field, minimum_ms, maximum_ms)                                        \
    OPTION_AMOUNT(type, field, MEASURE_TIME, 1000, minimum_ms, maximum_ms)

option_reader option_read_flag, option_read_text, option_read_word, option_read_amount;

/* Whether line->value is a word for yes or no, or missing. It refuses nothing. */
bool option_find_flag(const struct command_line *line, bool *ret_is_set);

/* For readers: they return false if they have refused line->value. The first gives its place among
 * the row's words. */
bool option_find_word(struct command_line *line, unsigned *ret_index);
bool option_find_amount(struct command_line *line, struct command_range range,
                        uint64_t *ret_amount);

/* Adds what the option's field in fields holds, as one would write it. Adds nothing for an amount
 * of 0, or if the row has a reader of its own. */
void option_add_value(const struct command_option *option, const void *fields, struct text *text);

#endif
