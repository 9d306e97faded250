#include "cmd/base/console/screen.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "gossip/base/utf8.h"

/* The alternate screen, no cursor, and no wrapping: a terminal may think a character wider than we
 * do. */
static const char enter[] = "\x1b[?1049h\x1b[?25l\x1b[?7l";
static const char leave[] = "\x1b[?7h\x1b[?25h\x1b[?1049l";

bool screen_is_there(void)
{
    const char *terminal = getenv("TERM");

    return isatty(STDOUT_FILENO) && terminal && *terminal && strcmp(terminal, "dumb") != 0;
}

void screen_measure(struct screen *screen)
{
    struct winsize size = {};
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col && size.ws_row;

    screen->columns = is_known ? size.ws_col : 80;
    screen->rows = is_known ? size.ws_row : 24;
}

enum exit_code screen_enter(struct screen *screen)
{
    struct termios settings;

    setlocale(LC_CTYPE, "C.UTF-8"); /* For wcwidth(). See width_of() if it is missing. */
    /* In the background tcdrain() stops us. So we never save the settings of the shell's prompt. */
    if (!screen->is_entered)
        screen->has_keys =
            tcdrain(STDIN_FILENO) == 0 && tcgetattr(STDIN_FILENO, &screen->saved) == 0;
    settings = screen->saved;
    settings.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    settings.c_cc[VMIN] = 1;
    settings.c_cc[VTIME] = 0;
    if (screen->has_keys && tcsetattr(STDIN_FILENO, TCSANOW, &settings) < 0)
        return complain_of_system("cannot set up", "the terminal", "try another one");
    screen_measure(screen);
    if (screen->is_entered)
        return EXIT_OK;
    screen->is_entered = true;
    return output_write(&(struct output){}, enter, strlen(enter));
}

enum exit_code screen_leave(struct screen *screen)
{
    bool was_entered = screen->is_entered;
    enum exit_code code;

    screen->is_entered = false;
    if (!was_entered || !isatty(STDOUT_FILENO)) /* Its window may be closed. */
        return EXIT_OK;
    code = output_write(&(struct output){}, leave, strlen(leave));
    if (screen->has_keys && tcsetattr(STDIN_FILENO, TCSANOW, &screen->saved) < 0)
        return complain_of_system("cannot restore", "the terminal", "type `reset`");
    return code;
}

static size_t width_of(uint32_t point)
{
    int width = wcwidth((wchar_t)point);

    return width < 0 ? 2 : (size_t)width;
}

/* How many bytes of line[size] fit into columns. */
static size_t fit(const char *line, size_t size, size_t columns)
{
    size_t offset = 0;

    while (offset < size) {
        uint32_t point = 0;
        size_t length = utf8_decode((const uint8_t *)line + offset, size - offset, &point);

        if (point == '\x1b') {
            offset += strcspn(line + offset, "m\n") + 1;
            continue;
        }
        if (length == 0 || width_of(point) > columns)
            return offset;
        columns -= width_of(point);
        offset += length;
    }
    return size;
}

void screen_add_line(struct screen *screen, const char *line)
{
    size_t size = strcspn(line, "\n");
    bool is_cut = fit(line, size, screen->columns) < size;

    if (screen->line_count == screen->rows)
        return;
    text_print(&screen->frame, "\x1b[%zuH\x1b[K", ++screen->line_count);
    text_add_bytes(&screen->frame, line, is_cut ? fit(line, size, screen->columns - 1) : size);
    if (is_cut)
        text_add(&screen->frame, "\x1b[0m>");
}

void screen_add_wrapped(struct screen *screen, const char *line, size_t indent)
{
    size_t size = strcspn(line, "\n");
    struct text row = {};

    for (size_t left = 0; screen->columns > 2 * indent; left = indent) {
        size_t end = fit(line, size, screen->columns - left);
        size_t blank = end;

        while (end < size && blank > indent && line[blank] != ' ')
            blank--;
        end = blank > indent ? blank : end;
        row.size = 0;
        text_print(&row, "%*s%.*s", (int)left, "", (int)end, line);
        screen->frame.failed |= row.failed;
        screen_add_line(screen, row.failed ? "" : row.data);
        end += line[end] == ' ';
        if (end == 0 || end >= size) {
            text_clear(&row);
            return;
        }
        line += end;
        size -= end;
    }
    screen_add_line(screen, line);
}

enum exit_code screen_show(struct screen *screen)
{
    enum exit_code code = EXIT_MEMORY;

    while (screen->line_count < screen->rows)
        screen_add_line(screen, "");
    if (screen->frame.failed) {
        screen_leave(screen);
        complain_of_memory("no memory to draw the screen");
    } else {
        code = output_write(&(struct output){}, screen->frame.data, screen->frame.size);
    }
    text_clear(&screen->frame);
    screen->line_count = 0;
    return code;
}

enum screen_key screen_take_key(const char **typed)
{
    static const struct {
        const char *bytes;
        enum screen_key key;
    } keys[] = {
        {"q", SCREEN_QUIT},
        {"Q", SCREEN_QUIT},
        {"\x1bOQ", SCREEN_OTHER}, /* F2 */
        {"k", SCREEN_UP},
        {"\x1b[A", SCREEN_UP},
        {"\x1bOA", SCREEN_UP},
        {"j", SCREEN_DOWN},
        {"\x1b[B", SCREEN_DOWN},
        {"\x1bOB", SCREEN_DOWN},
        {"\x1b[5~", SCREEN_PAGE_UP},
        {"\x1b[6~", SCREEN_PAGE_DOWN},
        {" ", SCREEN_PAGE_DOWN},
    };

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (strncmp(*typed, keys[i].bytes, strlen(keys[i].bytes)) != 0)
            continue;
        *typed += strlen(keys[i].bytes);
        return keys[i].key;
    }
    ++*typed;
    return SCREEN_OTHER;
}
