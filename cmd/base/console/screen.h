/*
 * The whole terminal, for a verb that redraws it. Standard output must be a terminal.
 */
#ifndef CMD_SCREEN_H
#define CMD_SCREEN_H

#include "cmd/base/exit.h"
#include "cmd/base/text.h"

#include <termios.h>

/* All zero: not entered. */
struct screen {
    bool is_entered;
    bool has_keys; /* Standard input is a terminal, and saved has its settings. */
    struct termios saved;
    size_t columns;
    size_t rows;
    struct text frame; /* The lines added since screen_show(). */
    size_t line_count;
};

enum screen_key {
    SCREEN_OTHER,
    SCREEN_QUIT,
    SCREEN_UP,
    SCREEN_DOWN,
    SCREEN_PAGE_UP,
    SCREEN_PAGE_DOWN,
};

/* Whether standard output is a terminal that can be redrawn. */
bool screen_is_there(void);

/* Changes to an empty screen, where keys come at once and unseen; and back to what was before.
 * Both may be repeated. They print an error unless they return EXIT_OK. */
enum exit_code screen_enter(struct screen *screen);
enum exit_code screen_leave(struct screen *screen);

/* Updates columns and rows. */
void screen_measure(struct screen *screen);

/* Adds line, up to a newline, as far as it fits. It may have colours, and must be safe for a
 * terminal otherwise. */
void screen_add_line(struct screen *screen, const char *line);

/* The same, but what does not fit goes on in the next lines, after so many blanks. */
void screen_add_wrapped(struct screen *screen, const char *line, size_t indent);

/* Replaces what the screen shows by the added lines. Errors as above. */
enum exit_code screen_show(struct screen *screen);

/* Takes the first key from *typed, which is not empty. */
enum screen_key screen_take_key(const char **typed);

#endif
