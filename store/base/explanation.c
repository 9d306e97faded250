#include "store/base/explanation.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void explanation_set(struct explanation *explanation, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    if (vsnprintf(explanation->text, sizeof(explanation->text), format, arguments) < 0)
        explanation->text[0] = '\0';
    va_end(arguments);
    for (char *byte = explanation->text; *byte != '\0'; byte++)
        if ((unsigned char)*byte < 0x20 || *byte == 0x7f)
            *byte = '?';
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
