/*
 * The commands of `gossip` ("verbs"): their descriptions, and what they share on the command line.
 */
#ifndef CMD_COMMAND_H
#define CMD_COMMAND_H

#include "cmd/base/exit.h"
#include "cmd/base/json_fields.h"
#include "cmd/base/units.h"
#include "gossip/limits.h"

#include <getopt.h>
#include <stdbool.h>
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

struct command_option {
    const char *name;  /* NULL ends the list. */
    int id;            /* 'A' to 'Z': what command_line_next() returns. */
    bool is_newer;     /* Its verb was released without it: it takes no abbreviation from others. */
    bool repeats;      /* It may be given several times, or its verb refuses that. */
    const char *value; /* What help calls the option's value; NULL: it has none. */
    enum command_offer offers;
    const char *words; /* Separated by spaces. */
    const char *text;  /* What the option does, in one line of any length. */
};

/* Groups of verbs, in the order of help. Each has a page in the manual. */
enum command_group {
    GROUP_RUN,
    GROUP_EVENTS,
    GROUP_VALUES,
    GROUP_STATE,
    GROUP_FILES,
    GROUP_LAB,
    GROUP_HELP,
    GROUPS,
};

/* A verb. Help, manual pages and shell completions are made from these tables. */
struct command {
    const char *name;
    enum command_group group;
    enum command_offer offers; /* For its arguments. */
    const char *words;
    const char *summary;                  /* One line, for `gossip help`. */
    const char *usage;                    /* The usage line without "gossip" and the verb. */
    const char *text;                     /* The description, in paragraphs. */
    const struct command_option *options; /* Its own options; NULL: none. */
    bool nowhere;                         /* It does not take --dir. */
    bool takes_text;                      /* An argument may begin with a dash. */
    bool is_long;                         /* It shows its progress on a terminal. */
    const char *json; /* What --json prints, in one line; NULL: it does not take --json. */
    const struct json_field *fields; /* Help lists their names after json; NULL: none. */
    const char *notes;               /* More text after the options, in paragraphs; NULL: none. */
    const char *examples;            /* Example command lines. */
    enum exit_code (*run)(const struct command *command, int argc, char **argv);
};

/* What help says of --json; lent until the next call. */
const char *command_json_text(const struct command *command);

enum { COMMAND_OPTIONS_MAX = 28, COMMAND_ABBREVIATIONS_MAX = 16 };

/* All verbs, in the order in which a new user needs them, and their number. */
extern const struct command *const commands[];
extern const size_t command_count;

const struct command *command_find(const char *name); /* Returns NULL if there is none. */

/* The title of a group, such as "Nodes", and one line about its verbs. */
const char *command_group_title(enum command_group group);
const char *command_group_summary(enum command_group group);

/* Returns the text of `gossip help` on a topic; NULL if there is no such topic. */
const char *command_topic(const char *name);

struct command_line {
    const struct command *command;
    /* For getopt_long(): option_count options, then abbreviations that older options keep. */
    struct option options[COMMAND_OPTIONS_MAX + COMMAND_ABBREVIATIONS_MAX + 4];
    size_t option_count;
    const char *values[COMMAND_OPTIONS_MAX + 3]; /* The last value of each. */
    char abbreviations[COMMAND_ABBREVIATIONS_MAX][16];
    int argc;
    char **argv;
    char *value;           /* Of the last option. */
    const char *directory; /* From --dir or GOSSIP_DIR; NULL if neither is given. */
    bool json;
    bool ended; /* Do nothing more: exit with code. */
    enum exit_code code;
};

void command_line_start(struct command_line *line, const struct command *command, int argc,
                        char **argv);

/* Returns the next of the verb's own options, with its value in optarg and line->value. Returns -1
 * at the end or after an error; then see line->ended. */
int command_line_next(struct command_line *line);

/* Call this after the options. Checks that there is a directory and that there are minimum to
 * maximum arguments, from argv[optind] on. Returns false if line->ended. */
bool command_line_check(struct command_line *line, int minimum, int maximum);

/* The same without the directory. */
bool command_line_check_arguments(struct command_line *line, int minimum, int maximum);

/* Checks only the directory. */
bool command_line_check_directory(struct command_line *line);

/* Prints an error about the command line and sets line->ended. */
void command_line_refuse(struct command_line *line, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Reads a public key, 64 hex digits. If text is not one, sets line->ended and returns false. */
bool command_line_read_key(struct command_line *line, const char *option, const char *text,
                           uint8_t ret_key[GOSSIP_KEY_SIZE]);

struct command_range {
    enum measure measure;
    uint64_t bare; /* As for units_read(). */
    uint64_t minimum;
    uint64_t maximum;
};

/* Reads line->value. If it is not in range, sets line->ended and returns false. */
bool command_line_read_amount(struct command_line *line, const char *option,
                              struct command_range range, uint64_t *ret_amount);
bool command_line_read_small(struct command_line *line, const char *option,
                             struct command_range range, uint32_t *ret_amount);

/* The same for a time; without a unit, in seconds. */
bool command_line_read_duration(struct command_line *line, const char *option, uint32_t minimum_ms,
                                uint32_t maximum_ms, uint32_t *ret_ms);

/* The same for a number from 1 on. */
bool command_line_read_count(struct command_line *line, const char *option, uint64_t *ret_count);

/* Prints that there is no verb called name. */
enum exit_code command_refuse_verb(const char *name);

/* Prints the help of a verb. */
void command_help(const struct command *command);

#endif
