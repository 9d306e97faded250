#include "cmd/verbs/load_input.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/allocate.h"
#include "gossip/base/utf8.h"

enum { PAUSE_MS = 100, NAME_SHOWN = 40 };

bool load_input_refuse(struct load_input *input, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    if (!input->fault[0])
        vsnprintf(input->fault, sizeof(input->fault), format, arguments);
    va_end(arguments);
    return false;
}

bool load_input_fail(struct load_input *input, int error)
{
    input->error = error;
    input->has_ended = true;
    return load_input_refuse(input, "%s", strerror(error));
}

static void read_more(struct load_input *input)
{
    const struct load_source *source = input->source;
    struct pollfd ready = {.fd = source->descriptor, .events = POLLIN};
    ssize_t count;

    input->size -= input->at;
    memmove(input->bytes, input->bytes + input->at, input->size);
    input->at = 0;
    if (poll(&ready, 1, PAUSE_MS) == 0 && !source->pause(source->context)) {
        load_input_fail(input, ECANCELED);
        return;
    }
    count =
        read(source->descriptor, input->bytes + input->size, sizeof(input->bytes) - input->size);
    input->has_ended = count == 0;
    if (count > 0)
        input->size += (size_t)count;
    else if (count < 0 && errno != EINTR && errno != EAGAIN)
        load_input_fail(input, errno);
}

int load_input_peek(struct load_input *input, size_t ahead)
{
    while (input->at + ahead >= input->size && !input->has_ended)
        read_more(input);
    return input->at + ahead < input->size ? input->bytes[input->at + ahead] : EOF;
}

int load_input_take(struct load_input *input)
{
    int byte = load_input_peek(input, 0);

    input->at += byte != EOF;
    input->lines += byte == '\r' || (byte == '\n' && input->last != '\r');
    input->last = byte;
    return byte;
}

bool load_input_has_mark(struct load_input *input)
{
    return load_input_peek(input, 0) == 0xef && load_input_peek(input, 1) == 0xbb &&
           load_input_peek(input, 2) == 0xbf;
}

bool load_input_check_text(struct load_input *input, const struct text *text)
{
    return (strlen(text->data) == text->size && utf8_is_valid(text->data, text->size)) ||
           load_input_refuse(input,
                             "this is not text in UTF-8; save it as \"CSV UTF-8\", or convert it, "
                             "as with `iconv -f WINDOWS-1252 -t UTF-8`");
}

void load_input_ignore(struct load_input *input, const char *name)
{
    size_t used = strlen(input->ignored);
    size_t room = sizeof(input->ignored) - used;
    struct text quoted = {0};

    if (used > 0 && input->ignored[used - 1] == '.')
        return;
    text_add(&quoted, "\"");
    text_add_escaped(&quoted, name, strnlen(name, NAME_SHOWN), TEXT_ESCAPE_TERMINAL);
    text_add(&quoted, "\"");
    if (!strstr(input->ignored, room_text(&quoted)))
        snprintf(input->ignored + used, room, "%s%s", used > 0 ? ", " : "",
                 quoted.size + sizeof(", , ...") <= room ? quoted.data : "...");
    text_clear(&quoted);
}
