/*
 * The commands of `gossip` ("verbs"): their descriptions, and what they share on the command line.
 */
#ifndef CMD_COMMAND_H
#define CMD_COMMAND_H

#include "cmd/base/args/option.h"
#include "cmd/base/exit.h"
#include "cmd/base/json_fields.h"
#include "cmd/base/warning.h"
#include "gossip/limits.h"

/* Groups of verbs, in the order of the reference. Each has a page in the manual. */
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

/* All that a verb does if it is one request to the node, and prints the answer. */
struct command_request {
    const char *method;
    const char *path;
    const char *arguments[2]; /* The names of the verb's arguments in the query. */
    bool files;               /* These three are as in struct ask. */
    bool ends;
    const char *unsure;
    bool sends_cluster_key; /* Its one option is --cluster. Other options are flags of the query. */
};

/* A verb. Help, manual pages and shell completions are made from these tables. */
struct command {
    const char *name;
    enum command_group group;
    enum command_offer offers; /* For its arguments. */
    const char *words;
    const char *summary;                  /* One line, for `gossip help`. */
    const char *usage;                    /* Its usage after the verb; NULL: from its options. */
    const char *text;                     /* The description, in paragraphs. */
    const struct command_option *options; /* Its own options; NULL: none. */
    bool nowhere;                         /* It does not take --dir. */
    bool is_drastic;       /* It cannot be undone, so it does not use the default directory. */
    bool takes_text;       /* An argument may begin with a dash. */
    bool takes_negative;   /* A dash and a digit begin an argument. */
    bool takes_invitation; /* As its argument. */
    /* The option that a stray argument was likely meant for, and more advice; or NULL. */
    const char *stray_option;
    const char *stray_advice;
    bool takes_program; /* After an argument, `--` begins a program's words. */
    bool is_long;       /* It shows its progress on a terminal. */
    const char *json;   /* What --json prints, in one line; NULL: it does not take --json. */
    const struct json_field *fields; /* Help lists their names after json; NULL: none. */
    const char *notes;               /* More text after the options, in paragraphs; NULL: none. */
    const char *examples;            /* Example command lines. */
    enum exit_code (*run)(struct command_line *line); /* NULL: it makes the request. */
    struct command_request request;
};

constexpr int COMMAND_OPTIONS_MAX = 64;

/* All verbs, in the order in which a new user needs them, and their number. */
extern const struct command *const commands[];
extern const size_t command_count;

const struct command *command_find(const char *name); /* Returns NULL if there is none. */

/* The title of a group, such as "Nodes", and one line about its verbs. */
const char *command_group_title(enum command_group group);
const char *command_group_summary(enum command_group group);

/* Returns the text of `gossip help` on a topic, until the next call; NULL if there is none. */
const char *command_topic(const char *name);

/* Set command and words, and leave the rest zero. */
struct command_line {
    const struct command *command;
    char **words;          /* Those that are not read yet; NULL ends them. Reading changes them. */
    bool is_of_program;    /* It has no abbreviations, no --help, and no default directory. */
    bool has_settings;     /* A flag may have a value, as in a configuration file. */
    const char *directory; /* From --dir or GOSSIP_DIR; else NULL, until it is checked. */
    bool has_default_directory;
    bool is_drastic; /* As in struct command, because of an option. */
    bool json;
    char **arguments; /* The words that are no options; NULL ends them. */
    int count;
    char **program; /* See takes_program; NULL: there is none. */
    uint64_t given; /* A bit for each row of the verb's options. */

    const struct command_option *option; /* The last one, and its value; NULL for a flag. */
    char *value;
    const char *values[COMMAND_OPTIONS_MAX + 1]; /* The last value of each row, and of --dir. */
    const char *file; /* The configuration file that it is in, or NULL. Empty: it has no name. */
    size_t line_number;

    bool ended; /* Do nothing more: exit with code, after the help if it is wanted. */
    bool wants_help;
    enum exit_code code;
    struct explanation explanation; /* Of the first refusal; else empty, or a warning. */
    warner *warn;
};

/* The options that verbs share. */
extern const struct command_option command_option_dir;

/* Reads all words, and the values of the verb's own options into fields, the verb's struct. Returns
 * false if line->ended. */
bool command_line_read(struct command_line *line, void *fields);

/* Its steps. The first goes on to the next option, which may be --dir, and returns false at the end
 * or after an error. The second reads the value of that option. */
bool command_line_next(struct command_line *line);
void command_line_take(struct command_line *line, void *fields);

/* Makes this the last option, and says so if it replaces another value. */
void command_line_set(struct command_line *line, const struct command_option *option, char *value);

/* The place of a row among the verb's options; COMMAND_OPTIONS_MAX for --dir. */
size_t command_option_index(const struct command *command, const struct command_option *option);

/* Returns the row with exactly this name, also that of --dir; or NULL. */
const struct command_option *command_find_option(const struct command *command, const char *name,
                                                 size_t size);

/* Whether the verb has an option of this name, and it was given. */
bool command_line_has(const struct command_line *line, const char *name);

/* Call this after the options. Checks that there is a directory and that there are minimum to
 * maximum arguments. Returns false if line->ended. */
bool command_line_check(struct command_line *line, int minimum, int maximum);

/* The same without the directory. */
bool command_line_check_arguments(struct command_line *line, int minimum, int maximum);

/* Checks only the directory, and chooses the default if none is named. */
bool command_line_check_directory(struct command_line *line);

/* Explains an error in the command line, and sets line->ended. */
void command_line_refuse(struct command_line *line, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The same for arguments that fit no form of the verb. It quotes them after what is expected. */
void command_line_refuse_form(struct command_line *line, const char *expected);

/* Reads a public key, 64 hex digits. If text is not one, sets line->ended and returns false. */
bool command_line_read_key(struct command_line *line, const char *option, const char *text,
                           uint8_t ret_key[GOSSIP_KEY_SIZE]);

/* Prints that there is no verb called name. */
enum exit_code command_refuse_verb(const char *name, const char *next);

/* Whether word is -h, -help or --help. */
bool command_is_help(const char *word);

/* Prints the help of a verb. */
void command_help(const struct command *command);

/* What help says of --json; lent until the next call. */
const char *command_json_text(const struct command *command);
const char *command_dir_text(const struct command *command); /* The same for --dir. */

/* Adds the usage without "gossip" and the verb. */
void command_add_usage(const struct command *command, struct text *text);

#endif
