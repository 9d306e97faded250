#include "cmd/verbs/load/input.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/typed.h"
#include "gossip/base/utf8.h"

constexpr int PAUSE_MS = 100;
constexpr int NAME_SHOWN = 56;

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
    input->can_go_on = false;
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
    size_t left = input->again.size - input->again_at;

    if (ahead < left)
        return (unsigned char)input->again.data[input->again_at + ahead];
    ahead -= left;
    while (input->at + ahead >= input->size && !input->has_ended)
        read_more(input);
    return input->at + ahead < input->size ? input->bytes[input->at + ahead] : EOF;
}

int load_input_take(struct load_input *input)
{
    int byte = load_input_peek(input, 0);

    if (input->again_at < input->again.size)
        input->again_at++;
    else
        input->at += byte != EOF;
    input->lines += byte == '\r' || (byte == '\n' && input->last != '\r');
    input->last = byte;
    return byte;
}

void load_input_put_back(struct load_input *input, struct text *taken)
{
    if (input->again_at < input->again.size)
        text_add_bytes(taken, input->again.data + input->again_at,
                       input->again.size - input->again_at);
    if (taken->failed)
        load_input_fail(input, ENOMEM);
    text_clear(&input->again);
    input->again = *taken;
    input->again_at = 0;
    input->lines = input->number - 1;
    *taken = (struct text){};
}

bool load_input_add_line(struct load_input *input, struct text *line)
{
    bool is_first = input->lines == 0;
    size_t before = line->size;
    int byte = 0;

    while (byte != '\n' && byte != '\r' && line->size <= LOAD_ROW_MAX && !line->failed &&
           (byte = load_input_take(input)) != EOF)
        text_add_char(line, (char)byte);
    if (byte == '\r' && load_input_peek(input, 0) == '\n')
        text_add_char(line, (char)load_input_take(input));
    if (line->failed)
        return load_input_fail(input, ENOMEM);
    if (line->size == before || input->fault[0])
        return false;
    if (line->size > LOAD_ROW_MAX) {
        input->can_go_on = false;
        return load_input_refuse(input, LOAD_TOO_LONG);
    }
    if (is_first && typed_is_utf16(line->data, line->size))
        return load_input_refuse(
            input, "this is UTF-16; save it as UTF-8, as `iconv -f UTF-16 -t UTF-8` does");
    if (is_first &&
        (typed_compressor(line->data, line->size) || strncmp(line->data, "PK\3\4", 4) == 0))
        return load_input_refuse(input,
                                 "this is compressed, or a workbook; unpack it, or save it as CSV");
    return load_input_check_text(
        input, &(struct text){.data = line->data + before, .size = line->size - before});
}

bool load_input_has_mark(struct load_input *input)
{
    return load_input_peek(input, 0) == 0xef && load_input_peek(input, 1) == 0xbb &&
           load_input_peek(input, 2) == 0xbf;
}

bool load_input_check_text(struct load_input *input, const struct text *text)
{
    return (strlen(text->data) == text->size && utf8_is_valid(text->data, text->size)) ||
           load_input_refuse(
               input,
               "this is not text in UTF-8; save it as UTF-8 or \"CSV UTF-8\", or convert it, "
               "as with `iconv -f WINDOWS-1252 -t UTF-8`");
}

const char *load_input_instead(const struct load_input *input)
{
    if (input->source->has_no_header)
        return " instead of --no-header";
    return input->source->has_names ? " and name no column" : "";
}

void load_input_name_key(struct load_input *input, const char *key)
{
    snprintf(input->key, sizeof(input->key), "%s", key);
}

void load_input_clear(struct load_input *input)
{
    text_clear(&input->again);
}

void load_show_name(struct text *text, const char *name)
{
    size_t size = strnlen(name, NAME_SHOWN);

    while (size > NAME_SHOWN - 3 && (name[size] & 0xc0) == 0x80)
        size--; /* No character is cut in two. */
    text_add(text, "\"");
    text_add_escaped(text, name, size, TEXT_ESCAPE_TERMINAL);
    text_add(text, name[size] ? "...\"" : "\"");
}

void load_list_name(char list[LOAD_LIST_SIZE], const char *name)
{
    size_t used = strlen(list);
    size_t room = LOAD_LIST_SIZE - used;
    struct text quoted = {};

    if (used > 0 && list[used - 1] == '.')
        return;
    load_show_name(&quoted, name);
    if (!strstr(list, room_text(&quoted)))
        snprintf(list + used, room, "%s%s", used > 0 ? ", " : "",
                 quoted.size + sizeof(", , ...") <= room ? quoted.data : "...");
    text_clear(&quoted);
}
