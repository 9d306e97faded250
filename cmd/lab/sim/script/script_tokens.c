/* Splits lines of a script into words, texts, clocks and signs, and reports errors. */
#include "cmd/lab/sim/script/script_reader.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cmd/base/text.h"
#include "cmd/lab/base/allocate.h"
#include "gossip/base/hex.h"
#include "gossip/base/utf8.h"

constexpr int TOKEN_SHOWN_MAX = 40;

void reader_fail(struct script_reader *reader, const char *format, ...)
{
    struct explanation cause;
    va_list arguments;

    if (reader->failed)
        return; /* Only the first error is reported. */
    reader->failed = true;
    va_start(arguments, format);
    explanation_vset(&cause, format, arguments);
    va_end(arguments);
    script_fail(reader->script, reader->line, reader->explanation, "%s", cause.text);
}

void reader_refuse(struct script_reader *reader, const struct token *token, const char *format, ...)
{
    struct explanation expected;
    struct text found = {};
    va_list arguments;

    va_start(arguments, format);
    explanation_vset(&expected, format, arguments);
    va_end(arguments);
    if (token->kind == TOKEN_END) {
        reader_fail(reader, "found the end of the line, expected %s", expected.text);
        return;
    }
    text_add_escaped(&found, token->start,
                     token->length < TOKEN_SHOWN_MAX ? token->length : TOKEN_SHOWN_MAX,
                     TEXT_ESCAPE_ASCII);
    reader_fail(reader, "found %s%s, expected %s", found.data ? found.data : "",
                token->length > TOKEN_SHOWN_MAX ? "..." : "", expected.text);
    text_clear(&found);
}

void reader_clear(struct script_reader *reader)
{
    for (size_t i = 0; i < reader->token_count; i++)
        free(reader->tokens[i].string);
    reader->token_count = 0;
    reader->next = 0;
}

/* Scripts may have upper-case digits. */
static int typed_hex_value(char digit)
{
    return hex_value(digit >= 'A' && digit <= 'F' ? (char)(digit + 'a' - 'A') : digit);
}

/* Reads what follows a backslash; returns its length, 0 if it is no known escape. */
static size_t read_escape(const char *at, const char *end, char *ret_byte)
{
    static const char names[] = "\"\\nt";
    static const char bytes[] = "\"\\\n\t";
    const char *name = at < end && *at ? strchr(names, *at) : nullptr;

    if (name) {
        *ret_byte = bytes[name - names];
        return 1;
    }
    if (end - at >= 3 && *at == 'x' && typed_hex_value(at[1]) >= 0 && typed_hex_value(at[2]) >= 0) {
        *ret_byte = (char)(typed_hex_value(at[1]) << 4 | typed_hex_value(at[2]));
        return 3;
    }
    return 0;
}

/* Reads the #, @ or {N} that follows a backslash; returns its length, 0 if it is none of them. */
static size_t read_mark(struct script_reader *reader, const char *at, const char *end,
                        struct token *token)
{
    size_t digits = at < end && *at == '{' ? strspn(at + 1, "0123456789") : 0;
    uint32_t most =
        digits > 0 && digits < SCRIPT_MARK_SIZE ? (uint32_t)strtoul(at + 1, nullptr, 10) : 0;

    if (at == end || (*at != '#' && *at != '@' && (most == 0 || at[1 + digits] != '}')))
        return 0;
    if (token->marks.count == SCRIPT_MARKS_MAX)
        reader_fail(reader, "found more than %d of \\# and \\{N} in a text, expected fewer",
                    SCRIPT_MARKS_MAX);
    else
        token->marks.items[token->marks.count++] =
            (struct script_mark){(uint16_t)token->size, *at == '@' ? MARK_NAME : most};
    return *at == '{' ? digits + 2 : 1;
}

/* at is after the opening quote. Returns the place after the closing one; NULL on an error. */
static const char *read_string(struct script_reader *reader, const char *at, const char *end,
                               struct token *token)
{
    token->kind = TOKEN_STRING;
    token->string = room_new((size_t)(end - at) + 1);
    while (at < end && *at != '"') {
        size_t mark = *at == '\\' ? read_mark(reader, at + 1, end, token) : 0;
        size_t length = 1;
        char byte = *at;

        if (mark > 0) {
            at += 1 + mark;
            continue;
        }
        if (*at == '\\') {
            length = read_escape(at + 1, end, &byte);
            if (length == 0) {
                reader_fail(reader, "found a backslash in a text, expected one of \\\" \\\\ \\n "
                                    "\\t \\xNN \\# \\@ \\{N}");
                return nullptr;
            }
            length++;
        }
        token->string[token->size++] = byte;
        at += length;
    }
    if (at == end) {
        reader_refuse_lookalike(reader, token->start, end, true);
        reader_fail(reader, "found the end of the line in a text, expected \" behind it");
        return nullptr;
    }
    return at + 1;
}

static bool starts(const char *at, const char *end, const char *word)
{
    size_t length = strlen(word);

    return (size_t)(end - at) >= length && memcmp(at, word, length) == 0;
}

static bool ends_word(const char *at, const char *end)
{
    return strchr(" \t#|\"{}", *at) != nullptr || starts(at, end, "->") || starts(at, end, "<->") ||
           starts(at, end, "<=") || starts(at, end, ">=");
}

/* Reads one token; returns the place after it, NULL on an error. */
static const char *read_token(struct script_reader *reader, const char *at, const char *end,
                              struct token *token)
{
    *token = (struct token){.start = at, .length = 1};
    if (*at == '|') {
        token->kind = TOKEN_BAR;
        return at + 1;
    }
    if (starts(at, end, "->") || starts(at, end, "<->")) {
        token->kind = *at == '-' ? TOKEN_ARROW : TOKEN_ARROWS;
        token->length = *at == '-' ? 2 : 3;
        return at + token->length;
    }
    if (*at == '"') {
        at = read_string(reader, at + 1, end, token);
        token->length = at ? (size_t)(at - token->start) : 1;
        return at;
    }
    if (*at == '{') {
        const char *close = memchr(at, '}', (size_t)(end - at));

        if (!close) {
            reader_fail(reader, "found the end of the line in a clock, expected } behind it");
            return nullptr;
        }
        token->kind = TOKEN_CLOCK;
        token->length = (size_t)(close + 1 - at);
        return close + 1;
    }
    if (*at == '}') {
        reader_fail(reader, "found }, expected a clock to begin with {");
        return nullptr;
    }
    token->kind = TOKEN_WORD;
    if (starts(at, end, "<=") || starts(at, end, ">=")) {
        token->length = 2;
        return at + 2;
    }
    while (at < end && !ends_word(at, end))
        at++;
    token->length = (size_t)(at - token->start);
    return at;
}

static bool is_bare_number(const struct token *token)
{
    return token->kind == TOKEN_WORD && strspn(token->start, "+-.0123456789") == token->length &&
           isdigit((unsigned char)token->start[token->length - 1]);
}

/* Checks the last token. A unit becomes one token with the number before it: `10 s`. */
static void finish_token(struct script_reader *reader)
{
    struct token *token = &reader->tokens[reader->token_count - 1];

    if (reader->failed || token->kind == TOKEN_STRING)
        return;
    reader_refuse_lookalike(reader, token->start, token->start + token->length, false);
    if (reader->token_count > 1 && is_bare_number(token - 1) && token_is_unit(token)) {
        token[-1].length = (size_t)(token->start + token->length - token[-1].start);
        reader->token_count--;
    } else {
        token->is_node = script_find_node(reader->script, token->start, token->length) >= 0;
    }
}

/* Parts the line that at begins into tokens, and moves on to the next one. */
void reader_next_line(struct script_reader *reader)
{
    const char *at = reader->at;
    const char *end = memchr(at, '\n', (size_t)(reader->end - at));

    reader_clear(reader);
    if (!end)
        end = reader->end;
    reader->at = end < reader->end ? end + 1 : end;
    if (end > at && end[-1] == '\r')
        end--;
    if (end - at > SCRIPT_LINE_MAX) {
        reader_fail(reader, "found a line of %zu bytes, expected at most %d", (size_t)(end - at),
                    SCRIPT_LINE_MAX);
        return;
    }
    for (const char *byte = at; byte < end; byte++) {
        if ((unsigned char)*byte < ' ' && *byte != '\t') {
            reader_fail(
                reader, "found the byte 0x%02x, expected text%s", (unsigned)(unsigned char)*byte,
                *byte == '\r' ? ": end lines with LF or CRLF, not a carriage return alone" : "");
            return;
        }
    }
    if (!utf8_is_valid(at, (size_t)(end - at))) {
        reader_fail(reader,
                    "found bytes that are not UTF-8, expected text: save the file as UTF-8");
        return;
    }
    while (at < end && !reader->failed) {
        if (*at == ' ' || *at == '\t') {
            at++;
            continue;
        }
        if (*at == '#')
            break;
        if (reader->token_count == TOKENS_MAX) {
            reader_fail(reader, "found more than %d words, expected the end of the line",
                        TOKENS_MAX);
            break;
        }
        at = read_token(reader, at, end, &reader->tokens[reader->token_count++]);
        finish_token(reader);
    }
    reader->tokens[reader->token_count] = (struct token){.kind = TOKEN_END, .start = end};
}

const struct token *reader_peek(const struct script_reader *reader)
{
    return &reader->tokens[reader->next];
}

const struct token *reader_take(struct script_reader *reader)
{
    const struct token *token = reader_peek(reader);

    if (token->kind != TOKEN_END)
        reader->next++;
    return token;
}

struct script_text reader_need_text(struct script_reader *reader, const char *what,
                                    const char *example, struct script_marks *ret_marks)
{
    struct token *token = &reader->tokens[reader->next];
    /* By hand, the shell removes the outer quotes. */
    const char *quote = reader->script->by_hand ? "'" : "";

    reader_take(reader);
    if (token->kind != TOKEN_STRING) {
        reader_refuse(reader, token, "%s in quotes, such as %s\"%s\"%s", what, quote, example,
                      quote);
        return (struct script_text){};
    }
    if (ret_marks) {
        *ret_marks = token->marks;
        token->marks.count = 0;
    }
    return (struct script_text){room_copy(token->string, token->size), token->size};
}

bool reader_is_at_end(const struct script_reader *reader)
{
    return reader_peek(reader)->kind == TOKEN_END || token_is_word(reader_peek(reader), "for");
}

bool token_is_word(const struct token *token, const char *word)
{
    if (token->is_node)
        return token_is_exactly(token, word);
    return token->kind == TOKEN_WORD && token->length == strlen(word) &&
           strncasecmp(token->start, word, token->length) == 0;
}

bool token_is_exactly(const struct token *token, const char *word)
{
    return token->kind == TOKEN_WORD && token->length == strlen(word) &&
           memcmp(token->start, word, token->length) == 0;
}

bool reader_take_word(struct script_reader *reader, const char *word)
{
    if (!token_is_word(reader_peek(reader), word))
        return false;
    reader_take(reader);
    return true;
}

void reader_need_word(struct script_reader *reader, const char *word)
{
    if (!reader_take_word(reader, word))
        reader_refuse(reader, reader_peek(reader), "%s", word);
}

unsigned reader_need_one_of(struct script_reader *reader, const char *const *words, size_t count,
                            const char *expected)
{
    const struct token *token = reader_take(reader);
    int found = token_find_word(token, words, count);

    if (found < 0)
        reader_refuse(reader, token, "%s", expected);
    return found < 0 ? 0 : (unsigned)found;
}

int token_find_row(const struct token *token, const struct script_row *rows, int count)
{
    while (--count >= 0 && !token_is_word(token, rows[count].name))
        continue;
    return count;
}

int token_find_word(const struct token *token, const char *const *words, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (token_is_word(token, words[i]))
            return (int)i;
    return -1;
}
