/*
 * Options that come from configuration files and from the command line.
 *
 * A file has one `name = value` a line, by the names of the options. A later file wins over an
 * earlier one, and the command line over all. If an option repeats, the winner's values replace all
 * earlier ones, unless its row merges. An empty value in a file brings the default back.
 */
#ifndef CMD_SETTINGS_H
#define CMD_SETTINGS_H

#include "cmd/base/args/command.h"

struct setting {
    const struct command_option *option;
    char *value;      /* As it was written; NULL for a flag without one. */
    char *copy;       /* For the option's reader, which may keep it and cut it up. */
    const char *file; /* NULL: the command line. */
    size_t line_number;
    bool holds; /* Nothing later replaces it. */
};

/* All zero is empty. */
struct settings {
    struct setting *items; /* The weakest first. */
    size_t count;
    size_t capacity;
    char *completed; /* Values that the verb has added to, in one block; or NULL. */
};

/* A row with this reader names a configuration file. */
option_reader settings_read_file;

/* Like command_line_read(), with the files that the words name. fields[size] has the defaults. Its
 * texts are lent from settings and from the words. Returns an enum gossip_error, and explains it in
 * line: INVALID (also for --help), PERMISSION, IO, NOMEM. Clear settings in any case. */
int settings_read(struct settings *settings, struct command_line *line, void *fields, size_t size);

/* The same for a text in place of the words, which has the lines of one file and is cut up. */
int settings_read_text(struct settings *settings, struct command_line *line, char *text,
                       void *fields, size_t size);

/* Adds the settings that hold, and where each comes from, as a configuration file. */
void settings_print(const struct settings *settings, const struct command_line *line,
                    const void *fields, struct text *text);

/* Whether any setting has this name, even one that brings the default back. */
bool settings_mention(const struct settings *settings, const char *name);

void settings_clear(struct settings *settings);

#endif
