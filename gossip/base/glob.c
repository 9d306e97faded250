#include "gossip/base/glob.h"

#include <string.h>

#include "gossip/base/utf8.h"

/* Moves past a character. A byte that begins none stands for itself. */
static uint32_t take(const char **text)
{
    uint32_t point = (uint8_t)**text;
    size_t size = point < 0x80 ? 1 : utf8_decode((const uint8_t *)*text, strlen(*text), &point);

    point = size > 0 ? point : (uint8_t)**text;
    *text += size > 0 ? size : 1;
    return point;
}

static uint32_t take_escaped(const char **pattern)
{
    *pattern += (*pattern)[0] == '\\' && (*pattern)[1] != '\0';
    return take(pattern);
}

/* set follows a `[`. Returns what follows its `]`, or nullptr if there is none. */
static const char *read_set(const char *set, uint32_t point, bool *ret_fits)
{
    bool is_inverse = *set == '!' || *set == '^';
    bool has_it = false;

    set += is_inverse;
    for (const char *first = set; *set != ']' || set == first;) {
        uint32_t low;
        uint32_t high;

        if (*set == '\0')
            return nullptr;
        low = high = take_escaped(&set);
        if (set[0] == '-' && set[1] != ']' && set[1] != '\0') {
            set++;
            high = take_escaped(&set);
        }
        has_it = has_it || (low <= point && point <= high);
    }
    *ret_fits = has_it != is_inverse;
    return set + 1;
}

/* Moves past the part of a pattern that stands for one character. */
static bool fits_one(const char **pattern, uint32_t point)
{
    bool fits = true;
    const char *rest = **pattern == '?'   ? *pattern + 1
                       : **pattern == '[' ? read_set(*pattern + 1, point, &fits)
                                          : nullptr;

    if (rest == nullptr)
        return **pattern != '\0' && take_escaped(pattern) == point;
    *pattern = rest;
    return fits;
}

bool glob_fits(const char *pattern, const char *text)
{
    const char *after_star = nullptr;
    const char *star_end = nullptr; /* Where the text that the last star stands for ends. */

    while (*text != '\0') {
        if (*pattern == '*') {
            after_star = ++pattern;
            star_end = text;
        } else if (!fits_one(&pattern, take(&text))) {
            if (after_star == nullptr)
                return false;
            take(&star_end);
            pattern = after_star;
            text = star_end;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}
