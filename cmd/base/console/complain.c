#include "cmd/base/console/complain.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/ticker.h"
#include "cmd/base/journal.h"
#include "cmd/base/secrets.h"
#include "cmd/base/text.h"
#include "store/base/node_files.h"

/* A message can quote a path or a value from a file, which must not steer the terminal. Without
 * memory, such bytes become question marks. */
static void print_escaped(char *message, const char *priority)
{
    struct text escaped = {};

    for (const char *line = message; *line;) {
        size_t length = strcspn(line, "\n");

        text_add_escaped(&escaped, line, length, TEXT_ESCAPE_SCRIPT);
        line += length;
        if (*line)
            text_add_bytes(&escaped, line++, 1);
    }
    for (char *at = message; escaped.failed && *at; at++)
        if (*at != '\n' && (*at < ' ' || *at > '~'))
            *at = '?';
    fprintf(stderr, "%sgossip: %s\n", journal_reads(STDERR_FILENO) ? priority : "",
            escaped.failed || !escaped.data ? message : escaped.data);
    text_clear(&escaped);
}

__attribute__((format(printf, 2, 0))) static void say(bool is_error, const char *format,
                                                      va_list arguments)
{
    char short_of_memory[1024];
    va_list copy;
    char *message;

    ticker_erase();
    va_copy(copy, arguments);
    if (vasprintf(&message, format, copy) < 0)
        message = nullptr;
    va_end(copy);
    vsnprintf(short_of_memory, sizeof(short_of_memory), format, arguments);
    secrets_hide(message ? message : short_of_memory);
    print_escaped(message ? message : short_of_memory, is_error ? "<3>" : "<5>");
    free(message);
}

void complain(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    say(true, format, arguments);
    va_end(arguments);
}

void complain_to(struct explanation *explanation, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    if (explanation)
        explanation_vset(explanation, format, arguments);
    else
        say(true, format, arguments);
    va_end(arguments);
}

void remark(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    say(false, format, arguments);
    va_end(arguments);
}

int complain_of(int result, const struct explanation *explanation)
{
    if (result < 0)
        complain("%s", explanation->text);
    return result;
}

enum exit_code exit_explained(int result, const struct explanation *explanation)
{
    return result < 0 ? exit_for(complain_of(result, explanation)) : EXIT_OK;
}

enum exit_code complain_of_system(const char *what, const char *path, const char *next)
{
    struct explanation explanation;

    return exit_explained(explain_given(&explanation, what, path, next), &explanation);
}

enum exit_code complain_of_system_to(struct explanation *explanation, const char *what,
                                     const char *path, const char *next)
{
    return explanation ? exit_for(explain_given(explanation, what, path, next))
                       : complain_of_system(what, path, next);
}

enum exit_code complain_of_memory(const char *lack)
{
    return complain_of_memory_to(nullptr, lack);
}

enum exit_code complain_of_memory_to(struct explanation *explanation, const char *lack)
{
    complain_to(explanation, "%s; free some and try again", lack);
    return EXIT_MEMORY;
}

int complain_of_making_key(const char *verb, int error)
{
    struct explanation explanation;

    return error < 0 ? complain_of(explain_making_key(&explanation, verb, error), &explanation)
                     : error;
}
