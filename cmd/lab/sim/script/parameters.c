#include "cmd/lab/sim/script/parameters.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "gossip/base/utf8.h"

constexpr int FACTOR_DIGITS = 10;

struct expansion {
    struct parameters *given;
    struct parameters defaults;
    struct text *text;
    unsigned line;
    struct explanation *explanation;
};

void parameters_clear(struct parameters *parameters)
{
    for (size_t i = 0; i < parameters->count; i++) {
        for (size_t j = 0; j < parameters->items[i].count; j++)
            free(parameters->items[i].values[j]);
        free(parameters->items[i].values);
    }
    *parameters = (struct parameters){};
}

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, " \t");
}

/* The length of the name that text begins with; 0: there is none, or it is too long. */
static size_t name_length(const char *text)
{
    size_t length = 0;

    while (isalnum((unsigned char)text[length]) || text[length] == '_')
        length++;
    return isalpha((unsigned char)*text) && length <= SCRIPT_NAME_MAX ? length : 0;
}

static struct parameter *find(struct parameters *parameters, const char *name, size_t length)
{
    for (size_t i = 0; i < parameters->count; i++)
        if (strlen(parameters->items[i].name) == length &&
            memcmp(parameters->items[i].name, name, length) == 0)
            return &parameters->items[i];
    return nullptr;
}

/* The first of signs outside quotes, or the end of the line. */
static const char *find_sign(const char *at, const char *signs)
{
    bool is_quoted = false;

    for (; *at && *at != '\n' && (is_quoted || !strchr(signs, *at)); at++) {
        if (is_quoted && *at == '\\' && (at[1] == '"' || at[1] == '\\'))
            at++;
        else if (*at == '"')
            is_quoted = !is_quoted;
    }
    return at;
}

/* A value must not end its line or hide the rest of it. */
static bool is_plain(const char *values)
{
    for (const char *at = values; *at; at++)
        if (iscntrl((unsigned char)*at) && *at != '\t')
            return false;
    return utf8_is_valid(values, strlen(values)) && !*find_sign(values, "#$");
}

static const char *add_values(struct parameter *parameter, const char *at)
{
    size_t capacity = 0;

    do {
        const char *value = skip_blanks(at);
        size_t length;

        at = find_sign(value, ",");
        length = (size_t)(at - value);
        while (length > 0 && isblank((unsigned char)value[length - 1]))
            length--;
        if (length == 0)
            return "a value after = and after each comma";
        *ROOM_ADD(parameter->values, parameter->count, capacity) = room_copy(value, length);
    } while (*at++ == ',');
    return nullptr;
}

const char *parameters_add(struct parameters *parameters, const char *text)
{
    size_t length = name_length(text);
    const char *sign = skip_blanks(text + length);
    struct parameter *parameter;
    const char *expected;

    if (length == 0 || *sign != '=')
        return "NAME=VALUE such as loss=5, with up to 32 letters, digits and _ in the name";
    if (find(parameters, text, length))
        return "each name once";
    if (parameters->count == PARAMETERS_MAX)
        return "at most 32 parameters";
    if (!is_plain(sign + 1))
        return "values in UTF-8, without control characters, and with # and $ only in quotes";
    parameter = &parameters->items[parameters->count++];
    memcpy(parameter->name, text, length);
    expected = add_values(parameter, sign + 1);
    return parameters_cases(parameters) > PARAMETERS_CASES_MAX
               ? "at most 1000 combinations of values"
               : expected;
}

size_t parameters_cases(const struct parameters *parameters)
{
    size_t cases = 1;

    for (size_t i = 0; i < parameters->count; i++)
        cases *= parameters->items[i].count;
    return cases;
}

void parameters_choose(struct parameters *parameters, size_t case_index)
{
    for (size_t i = parameters->count; i-- > 0;) {
        parameters->items[i].chosen = case_index % parameters->items[i].count;
        case_index /= parameters->items[i].count;
    }
}

const char *parameter_value(const struct parameter *parameter)
{
    return parameter->values[parameter->chosen];
}

void parameters_print(const struct parameters *parameters, bool with_all, struct text *ret_text)
{
    for (size_t i = 0; i < parameters->count; i++) {
        const struct parameter *parameter = &parameters->items[i];

        text_print(ret_text, " --set %s=", parameter->name);
        text_add_quoted(ret_text, parameter->values[with_all ? 0 : parameter->chosen]);
        for (size_t j = 1; with_all && j < parameter->count; j++) {
            text_add(ret_text, ",");
            text_add_quoted(ret_text, parameter->values[j]);
        }
    }
}

static struct parameter *look_up(struct expansion *expansion, const char *name, size_t length)
{
    struct parameter *given = find(expansion->given, name, length);

    return given ? given : find(&expansion->defaults, name, length);
}

/* Reads what follows `set`. The comment that replaces it says which value was used. */
static bool read_default(struct expansion *expansion, const char *at)
{
    char *words = room_copy(at, (size_t)(find_sign(at, "#\r") - at));
    const char *expected = parameters_add(&expansion->defaults, words);
    const struct parameter *used = look_up(expansion, at, name_length(at));

    free(words);
    if (expected || !used || parameters_cases(&expansion->defaults) > 1) {
        explanation_set(expansion->explanation, "%u: found set, expected %s", expansion->line,
                        expected ? expected : "one value: several go after --set");
        return false;
    }
    text_print(expansion->text, "# set %s=%s", used->name, parameter_value(used));
    return true;
}

/* Whether text ends with a word that a share must follow. */
static bool needs_share(const struct text *text)
{
    static const char *const words[] = {"loss", "duplicate", "reorder"};
    size_t end = text->size;
    size_t start;

    while (end > 0 && isblank((unsigned char)text->data[end - 1]))
        end--;
    for (start = end; start > 0 && !isspace((unsigned char)text->data[start - 1]);)
        start--;
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]) && start < end; i++)
        if (strlen(words[i]) == end - start &&
            strncasecmp(text->data + start, words[i], end - start) == 0)
            return true;
    return false;
}

/* Reads the whole number at *at, or the parameter that has one. */
static bool read_factor(struct expansion *expansion, const char **at, uint64_t *ret_factor)
{
    struct parameter *named = look_up(expansion, *at, name_length(*at));
    const char *digits = named ? parameter_value(named) : *at;
    size_t count = strspn(digits, "0123456789");

    if (count == 0 || count > FACTOR_DIGITS || (named && digits[count] != '\0'))
        return false;
    if (named)
        named->is_used = true;
    *at += named ? strlen(named->name) : count;
    *ret_factor = strtoull(digits, nullptr, 10);
    return true;
}

/* As put_in(), for ${day*7/2}. at is at the name, whose value is a whole number or a time. */
static const char *put_multiple(struct expansion *expansion, const char *at, const char *value)
{
    uint64_t amount = 0;
    bool is_number = read_factor(expansion, &at, &amount);
    bool is_good = is_number || !units_read(value, strlen(value), MEASURE_TIME, 0, &amount);

    at += name_length(at);
    while (is_good && (*at == '*' || *at == '/')) {
        bool divides = *at++ == '/';
        uint64_t factor = 0;

        is_good = read_factor(expansion, &at, &factor) &&
                  (divides ? factor > 0 : !ckd_mul(&amount, amount, factor));
        if (is_good && divides)
            amount /= factor;
    }
    if (!is_good || *at != '}') {
        explanation_set(
            expansion->explanation,
            "%u: found $, expected a time or a whole number, multiplied or divided by whole "
            "numbers, such as ${day*7/2}",
            expansion->line);
        return nullptr;
    }
    text_print(expansion->text, "%" PRIu64 "%s", amount, is_number ? "" : "ms");
    return at + 1;
}

/* at is after a $. Returns the place after the name; NULL on an error. */
static const char *put_in(struct expansion *expansion, const char *at)
{
    bool has_braces = *at == '{';
    const char *name = at + has_braces;
    int length = (int)name_length(name);
    struct parameter *parameter = look_up(expansion, name, (size_t)length);
    bool is_multiple = has_braces && (name[length] == '*' || name[length] == '/');
    const char *value;

    if (length == 0 || (has_braces && !is_multiple && name[length] != '}')) {
        explanation_set(expansion->explanation,
                        "%u: found $, expected a parameter such as $loss or ${delay}ms",
                        expansion->line);
        return nullptr;
    }
    if (!parameter) {
        explanation_set(
            expansion->explanation,
            "%u: found $%.*s, which has no value, expected --set %.*s=VALUE, or a line `set "
            "%.*s=VALUE` above",
            expansion->line, length, name, length, name, length, name);
        return nullptr;
    }
    at = name + length + has_braces;
    value = parameter_value(parameter);
    parameter->is_used = true;
    if (is_multiple)
        return put_multiple(expansion, name, value);
    parameter->is_percent =
        needs_share(expansion->text) && strspn(value, ".0123456789") == strlen(value);
    text_add(expansion->text, value);
    if (parameter->is_percent && *skip_blanks(at) != '%')
        text_add(expansion->text, "%");
    return at;
}

static bool expand_line(struct expansion *expansion, const char *at, const char *end)
{
    const char *first = skip_blanks(at);

    if (strncasecmp(first, "set", 3) == 0 && isblank((unsigned char)first[3]))
        return read_default(expansion, skip_blanks(first + 3));
    for (const char *sign;
         *(sign = find_sign(at, "#$")) == '$' && expansion->text->size <= SCRIPT_SIZE_MAX;) {
        text_add_bytes(expansion->text, at, (size_t)(sign - at));
        at = put_in(expansion, sign + 1);
        if (!at)
            return false;
    }
    text_add_bytes(expansion->text, at, (size_t)(end - at));
    return true;
}

/* A typographic blank or quote, up to the line of the error, is its likely cause. */
static void blame_lookalike(const struct expansion *expansion, const struct text *source)
{
    static const char signs[] = "#\xc2\xe2\xe3\xef"; /* Lookalikes begin with these bytes. */
    unsigned line = 1;
    struct explanation found;

    for (const char *at = source->data; line <= expansion->line && *(at = find_sign(at, signs));) {
        if (script_is_lookalike(at, source->data + source->size, &found)) {
            explanation_set(expansion->explanation, "%u: %s", line, found.text);
            return;
        }
        line += *at == '\n';
        at += *at == '#' ? strcspn(at, "\n") : 1;
    }
}

bool parameters_expand(struct parameters *parameters, const struct text *source,
                       struct text *ret_text, struct explanation *explanation)
{
    struct expansion expansion = {
        .given = parameters, .text = ret_text, .explanation = explanation};
    bool is_good = true;

    for (size_t start = 0; start < source->size && is_good;) {
        const char *at = source->data + start;
        const char *newline = memchr(at, '\n', source->size - start);
        size_t length = newline ? (size_t)(newline - at) : source->size - start;

        expansion.line++;
        if (source->size > SCRIPT_SIZE_MAX) /* It may be cut short, and the reader refuses it. */
            text_add_bytes(ret_text, at, length);
        else
            is_good = expand_line(&expansion, at, at + length);
        text_add(ret_text, newline ? "\n" : "");
        start += length + 1;
    }
    if (!is_good)
        blame_lookalike(&expansion, source);
    parameters_clear(&expansion.defaults);
    if (ret_text->failed)
        room_give_up();
    return is_good;
}
