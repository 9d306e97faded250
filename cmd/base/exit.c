#include "cmd/base/exit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "cmd/base/journal.h"
#include "cmd/base/secrets.h"
#include "cmd/base/text.h"
#include "cmd/base/ticker.h"
#include "store/base/node_files.h"

enum exit_code exit_for(int error)
{
    switch ((enum gossip_error)error) {
    case GOSSIP_OK:
        return EXIT_OK;
    case GOSSIP_ERR_NOMEM:
        return EXIT_MEMORY;
    case GOSSIP_ERR_DAMAGED:
        return EXIT_DAMAGED;
    case GOSSIP_ERR_IO:
    case GOSSIP_ERR_FULL:
        return EXIT_INPUT_OUTPUT;
    case GOSSIP_ERR_LOCKED:
        return EXIT_LOCKED;
    case GOSSIP_ERR_PERMISSION:
    case GOSSIP_ERR_EVICTED:
        return EXIT_PERMISSION;
    case GOSSIP_ERR_INVALID:
    case GOSSIP_ERR_NOT_FOUND:
    case GOSSIP_ERR_FOREIGN:
    case GOSSIP_ERR_RENEWED:
    case GOSSIP_ERR_IN_USE:
    case GOSSIP_ERR_FORGED:
    case GOSSIP_ERR_CLONED:
    case GOSSIP_ERR_SET_BACK:
    case GOSSIP_ERR_CHILD:
        return EXIT_CONFIGURATION;
    case GOSSIP_ERR_UNCONFIRMED:
        return EXIT_TIMED_OUT;
    case GOSSIP_ERR_LIMIT:
    case GOSSIP_ERR_EXISTS:
    case GOSSIP_ERR_PRUNED:
    case GOSSIP_ERR_OBSERVER:
    case GOSSIP_ERR_STOPPED:
    case GOSSIP_ERR_INDEXING:
    case GOSSIP_ERR_STALE:
    case GOSSIP_ERR_LEFT:
    case GOSSIP_ERR_OLD:
        return EXIT_NO;
    }
    return EXIT_NO;
}

static thread_local struct {
    char *line;
    size_t size;
} kept;

void complain_into(char *ret_line, size_t size)
{
    kept.line = ret_line;
    kept.size = size;
}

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
    if (is_error && kept.line)
        snprintf(kept.line, kept.size, "%s", message ? message : short_of_memory);
    else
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

void remark(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    say(false, format, arguments);
    va_end(arguments);
}

void keep_secrets_from_dumps(void)
{
    int file = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);

    if (file < 0 || write(file, "0", 1) != 1)
        (void)prctl(PR_SET_DUMPABLE, 0);
    if (file >= 0)
        close(file);
}

int complain_of(int result, const struct complaint *complaint)
{
    if (result < 0)
        complain("%s", complaint->text);
    return result;
}

int complain_of_errno(const char *what, const char *path, const char *next)
{
    struct complaint complaint;

    return complain_of(complaint_of_given(&complaint, what, path, next), &complaint);
}

enum exit_code complain_of_system(const char *what, const char *path, const char *next)
{
    return exit_for(complain_of_errno(what, path, next));
}

int complain_of_making_key(const char *verb, int error)
{
    struct complaint complaint;

    return error < 0 ? complain_of(complaint_of_making_key(&complaint, verb, error), &complaint)
                     : error;
}
