#include "cmd/lab/sim/script/script.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/text.h"
#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/script/script_check.h"
#include "cmd/lab/sim/script/script_reader.h"
#include "gossip/base/utf8.h"

constexpr int PERIOD_DEFAULT_MS = 1000;
/* So that an experiment by hand can be played again within a day. */
constexpr int PAUSES_MAX_MS = SCRIPT_DAY_MS - 3600 * 1000;

const char *const relation_words[RELATIONS] = {
    [RELATION_BEFORE] = "before",
    [RELATION_AFTER] = "after",
    [RELATION_EQUAL] = "equal",
    [RELATION_CONCURRENT] = "concurrent",
};

const char *const member_words[MEMBER_STATES] = {
    [MEMBER_UNKNOWN] = "unknown", [MEMBER_ACTIVE] = "active", [MEMBER_LEFT] = "left",
    [MEMBER_EVICTED] = "evicted", [MEMBER_SILENT] = "silent", [MEMBER_ALIVE] = "alive",
    [MEMBER_HEARD] = "heard",
};

const char *const choice_words[CHOICES] = {
    [GOSSIP_CHOOSE_RANDOM] = "random",
    [GOSSIP_CHOOSE_ROUND_ROBIN] = "round-robin",
    [GOSSIP_CHOOSE_LEAST_RECENT] = "least-recent",
    [GOSSIP_CHOOSE_MOST_RELIABLE] = "most-reliable",
};

const char *statement_name(enum statement_kind kind)
{
    return statement_rows[kind].name;
}

const char *relation_word(enum script_relation relation)
{
    return relation_words[relation];
}

const char *member_word(enum script_member member)
{
    return member_words[member];
}

enum script_member member_of_word(const char *word)
{
    for (enum script_member member = MEMBER_ACTIVE; member < MEMBER_STATES; member++)
        if (strcmp(word, member_words[member]) == 0)
            return member;
    return MEMBER_UNKNOWN;
}

const struct statement *script_setting(const struct script *script, enum statement_kind kind)
{
    const struct statement *last = nullptr;

    for (size_t i = 0; i < script->count && statement_has(&script->statements[i], TRAIT_EARLY); i++)
        if (script->statements[i].kind == kind)
            last = &script->statements[i];
    return last;
}

bool script_is_off(const struct script *script, enum statement_kind kind)
{
    const struct statement *setting = script_setting(script, kind);

    return setting && setting->is_off;
}

static bool draws(const struct script_marks *marks)
{
    for (size_t i = 0; i < marks->count; i++)
        if (marks->items[i].most > 0 && marks->items[i].most != MARK_NAME)
            return true;
    return false;
}

bool script_is_random(const struct script *script)
{
    for (size_t i = 0; i < script->count; i++)
        if (script->statements[i].is_random || script->statements[i].is_time_drawn ||
            draws(&script->statements[i].key_marks) || draws(&script->statements[i].text_marks))
            return true;
    return false;
}

static void read_when(struct script_reader *reader, struct statement *statement)
{
    if (reader_take_word(reader, "at")) {
        statement->is_at = true;
        statement->is_time_drawn = reader_take_word(reader, "any");
        statement->is_relative = reader_take_plus(reader);
        if (statement->is_time_drawn && !statement->is_relative)
            reader_refuse(reader, reader_peek(reader), "the longest pause, such as +20s");
        statement->at_ms = reader_need_time(reader, "when", 0, SCRIPT_TIME_MAX);
    }
    if (reader_take_word(reader, "every")) {
        statement->every_ms = reader_need_time(reader, "how often", 1, SCRIPT_TIME_MAX);
        reader_need_until(reader, statement);
    }
}

static void clear_statement(struct statement *statement)
{
    free(statement->parts);
    free(statement->text);
    free(statement->clock);
    free(statement->key);
    free(statement->name);
    free(statement->program);
    for (size_t i = 0; i < statement->value_count; i++)
        free(statement->values[i].data);
    free(statement->values);
}

static void add_statement(struct script_reader *reader, struct statement *statement)
{
    struct script *script = reader->script;

    if (!reader->failed && script->count == SCRIPT_STATEMENTS_MAX)
        reader_fail(reader, "found one statement more than %d, expected no more",
                    SCRIPT_STATEMENTS_MAX);
    if (reader->failed) {
        clear_statement(statement);
        return;
    }
    *ROOM_ADD(script->statements, script->count, script->capacity) = *statement;
}

/* A time alone in a line holds for the next statement; *time keeps it until then. */
static void read_line(struct script_reader *reader, struct statement *time)
{
    struct script *script = reader->script;
    struct statement statement = {.line = reader->line};
    const struct token *token;

    if (reader_peek(reader)->kind == TOKEN_END)
        return;
    read_when(reader, &statement);
    token = reader_peek(reader);
    if (reader->failed)
        return;
    if (time->is_at && statement.is_at) {
        reader_fail(reader, "found a second time, expected a statement for that of line %u",
                    time->line);
        return;
    }
    if (token->kind == TOKEN_END && statement.every_ms == 0) {
        *time = statement;
        return;
    }
    if (time->is_at) {
        statement.is_at = true;
        statement.is_relative = time->is_relative;
        statement.is_time_drawn = time->is_time_drawn;
        statement.at_ms = time->at_ms;
        time->is_at = false;
    }
    statement.words = (size_t)(token->start - script->text);
    reader_read_statement(reader, &statement);
    if (reader_peek(reader)->kind != TOKEN_END)
        reader_refuse(reader, reader_peek(reader), "the end of the line");
    for (size_t i = 0; i < reader->token_count; i++)
        if (reader->tokens[i].marks.count > 0)
            reader_refuse(
                reader, &reader->tokens[i],
                "a text without \\#, \\@ and \\{N}: only publish, put, delete and run take them");
    add_statement(reader, &statement);
    if (statement_has(&statement, TRAIT_SETTING) && script_setting(script, STATEMENT_CONFIG))
        reader_try_settings(reader);
}

/* Reads the rest of the text. A time alone at its end is left in *ret_time. */
static void read_lines(struct script_reader *reader, struct statement *ret_time)
{
    *ret_time = (struct statement){};
    while (reader->at < reader->end && !reader->failed) {
        reader->line++;
        reader_next_line(reader);
        if (!reader->failed)
            read_line(reader, ret_time);
    }
}

/* Frees reader, and checks the whole script. */
static bool finish_reading(struct script_reader *reader)
{
    struct script *script = reader->script;
    struct explanation *explanation = reader->explanation;
    bool failed;

    if (!reader->failed && script->node_count == 0) {
        reader->line = reader->line > 0 ? reader->line : 1;
        reader_fail(reader, "found the end of the file, expected nodes as the first statement");
    }
    reader_clear(reader);
    failed = reader->failed;
    free(reader);
    return !failed && script_check(script, explanation);
}

void script_start(struct script *script, const char *name)
{
    struct text escaped = {};

    *script = (struct script){.period_ms = PERIOD_DEFAULT_MS, .by_hand = name == nullptr};
    name = name ? name : "by hand";
    text_add_escaped(&escaped, name, strlen(name), TEXT_ESCAPE_TERMINAL);
    script->name = room_string(room_text(&escaped));
    text_clear(&escaped);
}

bool script_read(struct script *script, const char *name, const char *text, size_t size,
                 struct explanation *explanation)
{
    struct script_reader *reader = room_new(sizeof(*reader));
    struct statement time;

    script_start(script, name);
    script->text = room_copy(text, size);
    script->size = size;
    *reader = (struct script_reader){.script = script,
                                     .at = script->text,
                                     .end = script->text + size,
                                     .explanation = explanation};
    if (size > SCRIPT_SIZE_MAX) {
        reader->line = 1;
        reader_fail(reader, "found a file of %zu bytes, expected at most %d", size,
                    SCRIPT_SIZE_MAX);
    }
    read_lines(reader, &time);
    if (!reader->failed && time.is_at) {
        reader->line = time.line;
        reader_fail(reader, "found a time and the end of the file, expected a statement for it");
    }
    return finish_reading(reader);
}

static unsigned count_lines(const struct script *script)
{
    unsigned count = 0;

    for (size_t i = 0; i < script->size; i++)
        count += script->text[i] == '\n';
    return count;
}

/* Removes everything that was added since the script had these sizes. */
static void shorten(struct script *script, size_t size, size_t count, unsigned node_count)
{
    while (script->count > count)
        clear_statement(&script->statements[--script->count]);
    for (unsigned i = node_count; i < script->node_count; i++)
        script->nodes[i] = (struct script_node){};
    script->node_count = node_count;
    script->size = size;
    script->text[size] = '\0';
}

struct script_extent script_extent(const struct script *script)
{
    return (struct script_extent){script->size,        script->count,     script->node_count,
                                  count_lines(script), script->period_ms, script->end_ms};
}

void script_go_back(struct script *script, const struct script_extent *extent)
{
    shorten(script, extent->size, extent->count, extent->node_count);
    script->period_ms = extent->period_ms;
    script->end_ms = extent->end_ms;
}

static bool add_text(struct script *script, const char *text, bool is_one_statement,
                     struct explanation *explanation)
{
    const struct script_extent before = script_extent(script);
    struct script_reader *reader = room_new(sizeof(*reader));
    size_t length = strlen(text);
    struct statement time;

    if (!is_one_statement && length > 0 && text[length - 1] == '\n')
        length--;
    script->text = realloc(script->text, before.size + length + 2);
    if (!script->text)
        room_give_up();
    memcpy(script->text + before.size, text, length);
    memcpy(script->text + before.size + length, "\n", 2);
    script->size = before.size + length + 1;
    *reader = (struct script_reader){.script = script,
                                     .at = script->text + before.size,
                                     .end = script->text + script->size,
                                     .line = before.line_count,
                                     .explanation = explanation};
    if (is_one_statement && strchr(text, '\n'))
        reader_fail(reader, "found the byte 0x0a, expected text");
    else if (script->size > SCRIPT_SIZE_MAX)
        reader_fail(reader, "found a line too many for %d bytes, expected no more",
                    SCRIPT_SIZE_MAX);
    read_lines(reader, &time);
    if (is_one_statement && script->count == before.count)
        reader_fail(reader, "found no statement, expected one");
    if (time.is_at) {
        time.kind = STATEMENT_TIME;
        time.words = script->size - 1;
        add_statement(reader, &time);
    }
    if (finish_reading(reader))
        return true;
    script_go_back(script, &before);
    return false;
}

bool script_add(struct script *script, const char *line, struct explanation *explanation)
{
    return add_text(script, line, true, explanation);
}

bool script_add_lines(struct script *script, const char *lines, struct explanation *explanation)
{
    return add_text(script, lines, false, explanation);
}

uint64_t script_pause(const struct script *script, uint64_t ms)
{
    uint64_t left_ms = PAUSES_MAX_MS;

    for (size_t i = 0; i < script->count && left_ms > 0; i++)
        left_ms -= script->statements[i].at_ms < left_ms ? script->statements[i].at_ms : left_ms;
    return ms < left_ms ? ms : left_ms;
}

void script_take_back(struct script *script)
{
    const struct statement *last = &script->statements[script->count - 1];
    size_t size = script->size - 1; /* Without the end of the line. */

    assert(script->count > 0);
    while (size > 0 && script->text[size - 1] != '\n')
        size--;
    shorten(script, size, script->count - 1,
            last->kind == STATEMENT_CLONE ? last->copy : script->node_count);
}

bool script_fail(const struct script *script, unsigned line, struct explanation *explanation,
                 const char *format, ...)
{
    struct explanation cause;
    va_list arguments;

    va_start(arguments, format);
    explanation_vset(&cause, format, arguments);
    va_end(arguments);
    if (script->by_hand)
        *explanation = cause;
    else
        explanation_set(explanation, "%s:%u: %s", script->name, line, cause.text);
    return false;
}

const struct statement *script_statement_in(const struct script *script, unsigned line)
{
    for (size_t i = 0; i < script->count; i++)
        if (script->statements[i].line == line)
            return &script->statements[i];
    return nullptr;
}

void script_clear(struct script *script)
{
    for (size_t i = 0; i < script->count; i++)
        clear_statement(&script->statements[i]);
    free(script->statements);
    free(script->name);
    free(script->text);
    *script = (struct script){};
}

/* Length of the rest of the line, from `at` on, without a comment and the white space before it. */
static size_t line_length(const char *at, const char *end)
{
    bool is_quoted = false;
    size_t length = 0;

    for (; at + length < end && at[length] != '\n'; length++) {
        if (at[length] == '#' && !is_quoted)
            break;
        if (at[length] == '\\' && is_quoted && at + length + 1 < end && at[length + 1] != '\n')
            length++;
        else if (at[length] == '"')
            is_quoted = !is_quoted;
    }
    while (length > 0 && strchr(" \t\r", at[length - 1]))
        length--;
    return length;
}

void script_words(const struct script *script, const struct statement *statement, char *ret_text,
                  size_t size)
{
    const char *at = script->text + statement->words;
    size_t length = line_length(at, script->text + script->size);

    if (length >= size) {
        length = size - 1;
        while (!utf8_is_valid(at, length))
            length--; /* Do not cut a character in two. */
    }
    snprintf(ret_text, size, "%.*s", (int)length, at);
}

void script_print_chosen(const struct script *script, const struct statement *statement,
                         struct node_set chosen, struct text *ret_text)
{
    text_add(ret_text, node_set_is_empty(chosen) ? ": no node" : ":");
    for (unsigned i = 0; i < script->node_count; i++)
        if (node_set_has(&chosen, i))
            text_print(ret_text, " %s", script->nodes[i].name);
    if (statement->kind == STATEMENT_PARTITION)
        text_add(ret_text, " | *");
}

void script_print(const struct script *script, struct text *ret_text)
{
    for (size_t i = 0; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];
        char words[SCRIPT_LINE_MAX + 1];

        if (statement->is_dropped)
            continue;
        if (statement->is_at) {
            text_add(ret_text, statement->is_time_drawn ? "at any " : "at ");
            text_add(ret_text, statement->is_relative ? "+" : "");
            text_add(ret_text, units_write_seconds(statement->at_ms).text);
            text_add(ret_text, " ");
        }
        if (statement->every_ms > 0) {
            text_add(ret_text, "every ");
            text_add(ret_text, units_write_seconds(statement->every_ms).text);
            text_add(ret_text, statement->is_lasting ? " until +" : " until ");
            text_add(ret_text, units_write_seconds(statement->until_ms).text);
            text_add(ret_text, " ");
        }
        script_words(script, statement, words, sizeof(words));
        text_print(ret_text, "%s\n", words);
    }
}
