#include "cmd/base/args/option.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

#include "cmd/base/args/command.h"

bool option_find_flag(const struct command_line *line, bool *ret_is_set)
{
    static const char *const words[] = {"no", "yes", "false", "true", "off", "on", "0", "1"};

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcasecmp(line->value ? line->value : "yes", words[i]) == 0) {
            *ret_is_set = i % 2 == 1;
            return true;
        }
    }
    return false;
}

void option_read_flag(struct command_line *line, void *field)
{
    assert(line->option->size == sizeof(bool));
    if (!option_find_flag(line, field))
        command_line_refuse(line, "--%s is yes or no, not \"%s\"", line->option->name, line->value);
}

void option_read_text(struct command_line *line, void *field)
{
    assert(line->option->size == sizeof(const char *));
    *(const char **)field = line->value;
}

/* Returns the word at index, which ends with a space or with the text. */
static const char *word_at(const char *words, unsigned index)
{
    for (; index > 0; index--) {
        words += strcspn(words, " ");
        words += strspn(words, " ");
    }
    return words;
}

bool option_find_word(struct command_line *line, unsigned *ret_index)
{
    struct text all = {};
    const char *word;

    for (unsigned i = 0; *(word = word_at(line->option->words, i)); i++) {
        size_t size = strcspn(word, " ");

        if (strlen(line->value) == size && memcmp(line->value, word, size) == 0) {
            text_clear(&all);
            *ret_index = i;
            return true;
        }
        text_print(&all, "%s%.*s", i == 0 ? "" : word[size] ? ", " : " or ", (int)size, word);
    }
    command_line_refuse(line, "--%s is %s, not \"%s\"", line->option->name,
                        all.failed ? "another word" : all.data, line->value);
    text_clear(&all);
    return false;
}

void option_read_word(struct command_line *line, void *field)
{
    assert(line->option->size == sizeof(unsigned));
    option_find_word(line, field);
}

bool option_find_amount(struct command_line *line, struct command_range range, uint64_t *ret_amount)
{
    static const char *const kinds[][2] = {
        [MEASURE_TIME] = {"a time", ", such as 500ms, 10s or 1h30m"},
        [MEASURE_SIZE] = {"a size", ", such as 64MiB, 500MB or 1.5GB"},
        [MEASURE_RATE] = {"a rate", ", such as 64KiB/s or 2Mbit/s"},
        [MEASURE_COUNT] = {"a whole number", ""},
    };
    uint64_t amount = 0;
    const char *fault =
        units_read(line->value, strlen(line->value), range.measure, range.bare, &amount);
    bool has_maximum = range.maximum < UNITS_MAX;

    if (!fault && amount >= range.minimum && amount <= range.maximum) {
        *ret_amount = amount;
        return true;
    }
    command_line_refuse(line, "--%s is %s from %s %s%s%s, not \"%s\"%s%s", line->option->name,
                        kinds[range.measure][0], units_write(range.measure, range.minimum).text,
                        has_maximum ? "to " : "on",
                        has_maximum ? units_write(range.measure, range.maximum).text : "",
                        has_maximum && range.measure == MEASURE_SIZE ? ", such as 64KiB"
                                                                     : kinds[range.measure][1],
                        line->value, fault ? ", which " : "", fault ? fault : "");
    return false;
}

void option_read_amount(struct command_line *line, void *field)
{
    const struct command_option *option = line->option;
    bool is_wide = option->size == sizeof(uint64_t);
    uint64_t amount;

    assert(is_wide || (option->size == sizeof(uint32_t) && option->range.maximum <= UINT32_MAX));
    if (!option_find_amount(line, option->range, &amount))
        return;
    if (is_wide)
        *(uint64_t *)field = amount;
    else
        *(uint32_t *)field = (uint32_t)amount;
}

void option_add_value(const struct command_option *option, const void *fields, struct text *text)
{
    const void *field = (const char *)fields + option->offset;

    if (!option->value && option->size == 1) {
        text_add(text, *(const uint8_t *)field ? "yes" : "no");
    } else if (option->read == option_read_text && *(const char *const *)field) {
        text_add(text, *(const char *const *)field);
    } else if (option->read == option_read_word) {
        const char *word = word_at(option->words, *(const unsigned *)field);

        text_add_bytes(text, word, strcspn(word, " "));
    } else if (option->read == option_read_amount) {
        uint64_t amount =
            option->size == sizeof(uint64_t) ? *(const uint64_t *)field : *(const uint32_t *)field;

        if (amount > 0)
            text_add(text, units_write(option->range.measure, amount).text);
    }
}
