#include "gossip/base/explanation.h"
#include "gossip/base/least.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Each word that is longer than this loses its end. Its beginning shows whether it is a secret. */
constexpr size_t WORD_MAX = 1000;

static void shorten_words(struct explanation *explanation, const char *whole)
{
    char *at = explanation->text;
    char *end = at + sizeof(explanation->text);

    while (*whole != '\0' && at < end) {
        size_t length = 1 + strcspn(whole + 1, " ");

        at += least((size_t)snprintf(at, (size_t)(end - at), "%.*s%s", (int)least(length, WORD_MAX),
                                     whole, length > WORD_MAX ? "..." : ""),
                    (size_t)(end - at));
        whole += length;
    }
}

static void escape_controls(struct explanation *explanation)
{
    const char *last = explanation->text + sizeof(explanation->text) - 1;

    for (char *at = explanation->text; *at != '\0'; at++) {
        unsigned char byte = (unsigned char)*at;
        char escape[sizeof("\\x00")];
        bool is_c1 = byte == 0xc2 && (at[1] & 0xe0) == 0x80;

        if (byte >= 0x20 && byte != 0x7f && !is_c1)
            continue;
        if (is_c1)
            *at++ = '?';
        if (is_c1 || at + strlen(at) + 3 > last) {
            *at = '?';
            continue;
        }
        snprintf(escape, sizeof(escape), "\\x%02x", byte);
        memmove(at + 4, at + 1, strlen(at));
        memcpy(at, escape, 4);
    }
}

void explanation_vset(struct explanation *explanation, const char *format, va_list arguments)
{
    va_list again;
    char *whole;
    int length;

    va_copy(again, arguments);
    length = vsnprintf(explanation->text, sizeof(explanation->text), format, arguments);
    if (length < 0) {
        explanation->text[0] = '\0';
    } else if ((size_t)length >= sizeof(explanation->text) &&
               vasprintf(&whole, format, again) > 0) {
        shorten_words(explanation, whole);
        free(whole);
    }
    va_end(again);
    escape_controls(explanation);
}

void explanation_set(struct explanation *explanation, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    explanation_vset(explanation, format, arguments);
    va_end(arguments);
}

int explain(struct explanation *explanation, int error, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    explanation_vset(explanation, format, arguments);
    va_end(arguments);
    return error;
}

void explanation_add(struct explanation *explanation, const char *text)
{
    size_t length = strlen(explanation->text);

    snprintf(explanation->text + length, sizeof(explanation->text) - length, "%s%s",
             length > 0 ? "; " : "", text);
}

void explanation_copy(const struct explanation *explanation, char *ret_text, size_t size)
{
    if (ret_text != nullptr && size > 0)
        snprintf(ret_text, size, "%s", explanation->text);
}

struct shell_word shell_word(const char *path)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:-+,@";
    bool is_plain = *path != '\0' && path[strspn(path, plain)] == '\0';
    struct shell_word word = {"'"};
    size_t size = !is_plain;

    /* One byte becomes at most four, and the last quote and a zero follow. */
    for (; *path != '\0' && size + 6 <= sizeof(word.text); path++) {
        if (*path == '\'' || *path == '\\') /* fish obeys a backslash even in quotes. */
            size += (size_t)sprintf(word.text + size, "'\\%c'", *path);
        else
            word.text[size++] = *path;
    }
    word.text[size] = is_plain ? '\0' : '\'';
    return word;
}
