/* What the words of a script mean: numbers with units, nodes, events, clocks. */
#include "cmd/lab/sim/script/script_reader.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "cmd/lab/base/allocate.h"

constexpr int CHANCE_CERTAIN = 1000000;

/* ---- Numbers with units. ---- */

static const struct unit no_units[] = {{"", 1}};

bool token_is_unit(const struct token *token)
{
    static const char *const others[] = {"%", "ppm", "/s", "/m", "/h"};

    return units_worth(token->start, token->length) > 0 ||
           token_find_word(token, others, COUNT_OF(others)) >= 0;
}

/* Reads a word with a measure. Scripts know no months, so M is minutes too. */
static bool read_measured(const struct token *token, enum measure measure, uint64_t bare,
                          uint64_t *ret_amount)
{
    char word[64];

    if (token->kind != TOKEN_WORD || token->length > sizeof(word))
        return false;
    for (size_t i = 0; i < token->length; i++)
        word[i] = (char)(measure == MEASURE_TIME && token->start[i] == 'M' ? 'm' : token->start[i]);
    return !units_read(word, token->length, measure, bare, ret_amount);
}

uint32_t reader_need_bandwidth(struct script_reader *reader)
{
    const struct token *token = reader_take(reader);
    uint64_t bytes = 0;

    if (!read_measured(token, MEASURE_RATE, 0, &bytes) || bytes == 0 || bytes > 1 << 30)
        reader_refuse(reader, token,
                      "a bandwidth such as 64KiB/s or 2Mbit/s, from 1B/s to 1024MiB/s");
    return (uint32_t)bytes;
}

uint64_t reader_need_time(struct script_reader *reader, const char *what, uint64_t minimum_ms,
                          uint64_t maximum_ms)
{
    const struct token *token = reader_take(reader);
    uint64_t ms = 0;

    if (!read_measured(token, MEASURE_TIME, 1000, &ms) || ms < minimum_ms || ms > maximum_ms) {
        if (maximum_ms == SCRIPT_TIME_MAX)
            reader_refuse(reader, token, "%s, a time such as 500ms, 10s, 2m or 1h, at most 400d%s",
                          what, minimum_ms > 0 ? ", and not 0" : "");
        else
            reader_refuse(reader, token, "%s, a time from %" PRIu64 "ms to %" PRIu64 "ms", what,
                          minimum_ms, maximum_ms);
    }
    return ms;
}

struct gossip_retention reader_need_amount(struct script_reader *reader)
{
    const struct token *token = reader_take(reader);
    struct gossip_retention rules = {.size = sizeof(rules)};
    uint64_t amount = 0;

    if (units_read_own(token->start, token->length, no_units, 1, SCRIPT_EVENTS_MAX, &amount))
        rules.keep_events = amount;
    else if (read_measured(token, MEASURE_TIME, 0, &amount))
        rules.keep_ms = amount;
    else if (read_measured(token, MEASURE_SIZE, 0, &amount))
        rules.keep_bytes = amount;
    if (rules.keep_events + rules.keep_ms + rules.keep_bytes == 0)
        reader_refuse(reader, token,
                      "all, 1 to %d events, a time such as 30s, or a size such as 64KiB",
                      SCRIPT_EVENTS_MAX);
    return rules;
}

static bool take_prefix(struct script_reader *reader, char prefix)
{
    struct token *token = &reader->tokens[reader->next];

    if (token->kind != TOKEN_WORD || token->length < 2 || token->start[0] != prefix)
        return false;
    token->start++;
    token->length--;
    return true;
}

bool reader_take_plus(struct script_reader *reader)
{
    return take_prefix(reader, '+');
}

bool reader_take_sign(struct script_reader *reader)
{
    return !take_prefix(reader, '+') && take_prefix(reader, '-');
}

void reader_need_until(struct script_reader *reader, struct statement *statement)
{
    if (reader_take_word(reader, "for")) {
        statement->is_lasting = true;
        statement->until_ms = reader_need_time(reader, "for how long", 1, SCRIPT_TIME_MAX);
        return;
    }
    reader_need_word(reader, "until");
    statement->is_lasting = reader_take_plus(reader);
    statement->until_ms = reader_need_time(reader, "until when", 1, SCRIPT_TIME_MAX);
}

uint64_t reader_need_number(struct script_reader *reader, const char *what, uint64_t minimum,
                            uint64_t maximum)
{
    const struct token *token = reader_take(reader);
    uint64_t number = 0;

    if (token->kind != TOKEN_WORD ||
        !units_read_own(token->start, token->length, no_units, 1, maximum, &number) ||
        number < minimum)
        reader_refuse(reader, token, "%s, a number from %" PRIu64 " to %" PRIu64, what, minimum,
                      maximum);
    return number;
}

size_t reader_need_size(struct script_reader *reader, uint64_t minimum, uint64_t maximum)
{
    const struct token *token = reader_take(reader);
    uint64_t size = 0;

    if (!read_measured(token, MEASURE_SIZE, 1, &size) || size < minimum || size > maximum)
        reader_refuse(reader, token,
                      "a size such as 100B or 4KiB, from %" PRIu64 " to %" PRIu64 " bytes", minimum,
                      maximum);
    return (size_t)size;
}

/* 5% or 0.25%, in millionths. */
uint32_t reader_need_percent(struct script_reader *reader)
{
    const struct token *token = reader_take(reader);
    uint64_t ppm = 0;
    uint64_t unit = CHANCE_CERTAIN / 100;
    size_t i = 0;
    bool fits = token->kind == TOKEN_WORD && token->length > 1 &&
                token->start[token->length - 1] == '%' && isdigit((unsigned char)token->start[0]);

    for (; fits && i < token->length - 1 && isdigit((unsigned char)token->start[i]); i++) {
        ppm = ppm * 10 + (uint64_t)(token->start[i] - '0') * unit;
        fits = ppm <= CHANCE_CERTAIN;
    }
    if (fits && token->start[i] == '.' && isdigit((unsigned char)token->start[i + 1])) {
        for (i++; i < token->length - 1 && isdigit((unsigned char)token->start[i]); i++) {
            unit /= 10;
            ppm += (uint64_t)(token->start[i] - '0') * unit;
        }
    }
    while (fits && isblank((unsigned char)token->start[i]))
        i++;
    if (!fits || i != token->length - 1 || ppm > CHANCE_CERTAIN) {
        reader_refuse(reader, token, "a share from 0%% to 100%%, such as 5%% or 0.5%%");
        return 0;
    }
    return (uint32_t)ppm;
}

/* ---- Names. ---- */

/* No node can have one of these names: they begin statements and expectations, or may follow the
 * names of nodes. The list never grows, because older scripts may use any newer word as a name. */
static const char *const reserved_words[] = {"nodes",      "period",
                                             "link",       "publish",
                                             "load",       "partition",
                                             "cut",        "heal",
                                             "kill",       "stop",
                                             "start",      "pause",
                                             "resume",     "backup",
                                             "restore",    "clone",
                                             "skew",       "disk",
                                             "expect",     "converged",
                                             "no-loss",    "no-duplicates",
                                             "causal",     "monotonic",
                                             "clock",      "relation",
                                             "events",     "deliveries",
                                             "concurrent", "exit",
                                             "at",         "every",
                                             "until",      "within",
                                             "on",         "of",
                                             "as",         "down",
                                             "latency",    "jitter",
                                             "loss",       "full",
                                             "machine",    "slow",
                                             "fail",       "ok",
                                             "read",       "write",
                                             "sync",       "before",
                                             "after",      "equal",
                                             "duplicate"};

static bool has_capitals(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if (isupper((unsigned char)text[i]))
            return true;
    return false;
}

static bool is_name(const struct token *token)
{
    if (token->kind != TOKEN_WORD || token->length > SCRIPT_NAME_MAX ||
        !isalpha((unsigned char)token->start[0]))
        return false;
    for (size_t i = 0; i < token->length; i++) {
        unsigned char byte = (unsigned char)token->start[i];

        if (!isalnum(byte) && byte != '.' && byte != '_' && byte != '-')
            return false;
    }
    return has_capitals(token->start, token->length) ||
           token_find_word(token, reserved_words, COUNT_OF(reserved_words)) < 0;
}

bool reader_check_name(struct script_reader *reader, const struct token *token, const char *what)
{
    if (is_name(token))
        return true;
    reader_refuse(reader, token,
                  "a name for %s: a letter, then letters, digits and . _ -, at most %d, and no "
                  "word of the language",
                  what, SCRIPT_NAME_MAX);
    return false;
}

int script_find_node(const struct script *script, const char *name, size_t length)
{
    for (unsigned i = 0; i < script->node_count; i++)
        if (strlen(script->nodes[i].name) == length &&
            memcmp(script->nodes[i].name, name, length) == 0)
            return (int)i;
    return -1;
}

/* N1 also finds n1. A word without capitals must be exact: it may be a word of the language. */
static int find_node(const struct script *script, const char *name, size_t length)
{
    char lower[SCRIPT_NAME_MAX];
    int node = script_find_node(script, name, length);

    if (node >= 0 || length > sizeof(lower) || !has_capitals(name, length))
        return node;
    for (size_t i = 0; i < length; i++)
        lower[i] = (char)tolower((unsigned char)name[i]);
    return script_find_node(script, lower, length);
}

void script_names(const struct script *script, struct node_set nodes, char *ret_text, size_t size)
{
    size_t used = 0;

    ret_text[0] = '\0';
    for (unsigned i = 0; i < script->node_count && used < size; i++) {
        if (node_set_has(&nodes, i))
            used += (size_t)snprintf(ret_text + used, size - used, "%s%s", used > 0 ? " " : "",
                                     script->nodes[i].name);
    }
}

unsigned token_range(const struct token *token, unsigned index, char ret_name[SCRIPT_NAME_MAX + 1])
{
    const char *dots = token->kind == TOKEN_WORD && !token->is_node
                           ? memmem(token->start, token->length, "..", 2)
                           : nullptr;
    size_t left = dots ? (size_t)(dots - token->start) : 0;
    size_t stem = left;
    size_t right = token->length - left - 2;
    uint64_t first;
    uint64_t last;

    while (stem > 0 && isdigit((unsigned char)token->start[stem - 1]))
        stem--;
    if (stem == 0 || stem == left || right < left || right > SCRIPT_NAME_MAX ||
        memcmp(token->start, dots + 2, stem) != 0 ||
        strspn(dots + 2 + stem, "0123456789") != right - stem ||
        !units_read_own(token->start + stem, left - stem, no_units, 1, INT_MAX, &first) ||
        !units_read_own(dots + 2 + stem, right - stem, no_units, 1, INT_MAX, &last) || last < first)
        return 0;
    snprintf(ret_name, SCRIPT_NAME_MAX + 1, "%.*s%0*u", (int)stem, token->start, (int)(left - stem),
             (unsigned)first + index);
    return (unsigned)(last - first + 1);
}

bool reader_names_node(const struct script_reader *reader, const struct token *token)
{
    char name[SCRIPT_NAME_MAX + 1];

    return token->kind == TOKEN_WORD &&
           (find_node(reader->script, token->start, token->length) >= 0 ||
            token_range(token, 0, name) > 0);
}

bool reader_take_free_word(struct script_reader *reader, const char *word)
{
    return !reader_names_node(reader, reader_peek(reader)) && reader_take_word(reader, word);
}

void reader_refuse_node(struct script_reader *reader, const struct token *token)
{
    const struct script *script = reader->script;
    char names[256];

    if (script->node_count == 0) {
        reader_refuse(reader, &reader->tokens[0], "nodes as the first statement");
        return;
    }
    script_names(script, script_everybody(script), names, 120);
    reader_refuse(reader, token, "a node: %s%s", names, strlen(names) >= 119 ? "..." : "");
}

unsigned reader_need_node(struct script_reader *reader)
{
    const struct token *token = reader_take(reader);
    int node =
        token->kind == TOKEN_WORD ? find_node(reader->script, token->start, token->length) : -1;

    if (node < 0)
        reader_refuse_node(reader, token);
    return node < 0 ? 0 : (unsigned)node;
}

unsigned reader_add_node(struct script_reader *reader, const struct token *token)
{
    struct script *script = reader->script;

    if (!reader_check_name(reader, token, "a node"))
        return 0;
    if (script_find_node(script, token->start, token->length) >= 0) {
        reader_refuse(reader, token, "a name that no other node has");
        return 0;
    }
    if (script->node_count == SCRIPT_NODES_MAX) {
        reader_refuse(reader, token, "at most %d nodes", SCRIPT_NODES_MAX);
        return 0;
    }
    memcpy(script->nodes[script->node_count].name, token->start, token->length);
    return script->node_count++;
}

/* All that have come to be so far. */
struct node_set script_everybody(const struct script *script)
{
    return node_set_below(script->node_count);
}

void reader_add_nodes(struct script_reader *reader, struct node_set *nodes)
{
    const struct token *token = reader_peek(reader);
    char name[SCRIPT_NAME_MAX + 1];
    unsigned count = token_range(token, 0, name);

    if (count == 0)
        node_set_add(nodes, reader_need_node(reader));
    else
        reader_take(reader);
    for (unsigned i = 0; i < count && !reader->failed; i++) {
        int node;

        token_range(token, i, name);
        node = find_node(reader->script, name, strlen(name));
        if (node < 0)
            reader_refuse(reader, token, "a range of nodes: there is no %s", name);
        else
            node_set_add(nodes, (unsigned)node);
    }
}

/* One or more nodes, or *. */
struct node_set reader_need_nodes(struct script_reader *reader, bool *ret_is_all)
{
    struct node_set nodes = {};

    if (reader->script->node_count == 0) {
        reader_refuse_node(reader, reader_peek(reader));
        return nodes;
    }
    if (reader_take_word(reader, "*")) {
        if (ret_is_all)
            *ret_is_all = true;
        return script_everybody(reader->script);
    }
    do {
        const struct token *token = reader_peek(reader);
        struct node_set more = {};

        reader_add_nodes(reader, &more);
        if (!node_set_is_empty(node_set_common(nodes, more)))
            reader_refuse(reader, token, "each node once");
        nodes = node_set_union(nodes, more);
    } while (!reader->failed && reader_names_node(reader, reader_peek(reader)) &&
             (reader->ends_nodes == nullptr || !reader->ends_nodes(reader_peek(reader))));
    return nodes;
}

void reader_need_subject(struct script_reader *reader, struct statement *statement)
{
    if (statement->kind == STATEMENT_EXPECT && reader_take_free_word(reader, "running")) {
        reader_assume_all(reader, statement);
        statement->spares_down = true;
        return;
    }
    statement->is_all = false;
    statement->nodes = reader_need_nodes(reader, &statement->is_all);
}

void reader_assume_all(struct script_reader *reader, struct statement *statement)
{
    statement->nodes = script_everybody(reader->script);
    statement->is_all = true;
    if (reader->script->node_count == 0)
        reader_refuse_node(reader, reader_peek(reader));
}

void reader_need_choice(struct script_reader *reader, struct statement *statement)
{
    const struct token *token;

    if (reader->script->node_count == 0 || !reader_take_free_word(reader, "any")) {
        reader_need_subject(reader, statement);
        return;
    }
    reader_assume_all(reader, statement);
    statement->is_random = true;
    statement->any =
        (unsigned)reader_need_number(reader, "how many nodes", 1, reader->script->node_count);
    token = reader_peek(reader);
    /* In `publish any 2 of 4KiB` a size follows. */
    if (!token_is_word(token, "of") || isdigit((unsigned char)token[1].start[0]))
        return;
    reader_take(reader);
    statement->nodes = reader_need_nodes(reader, nullptr);
    if (statement->any > node_set_count(statement->nodes))
        reader_fail(reader, "found any %u, expected at most the %u after of", statement->any,
                    node_set_count(statement->nodes));
}

/* is_needed is false where the script could also name another node. */
void reader_need_arrow(struct script_reader *reader, struct statement *statement, bool is_needed)
{
    const struct token *token;

    reader_need_subject(reader, statement);
    token = reader_take(reader);
    if (token->kind != TOKEN_ARROW && token->kind != TOKEN_ARROWS) {
        reader_refuse(reader, token, is_needed ? "-> or <->" : "another node, -> or <->");
        return;
    }
    statement->has_arrow = true;
    statement->is_both_ways = token->kind == TOKEN_ARROWS;
    statement->others = reader_need_nodes(reader, nullptr);
}

/* Reads an event such as n3:17 or n3'2:17 from text[length]. Its number must be at least
 * minimum. */
static bool read_dot(const struct script_reader *reader, const char *text, size_t length,
                     uint64_t minimum, struct script_dot *ret_dot)
{
    const char *colon = memchr(text, ':', length);
    const char *mark;
    uint64_t number;
    int node;

    if (!colon)
        return false;
    *ret_dot = (struct script_dot){.epoch = 1};
    mark = memchr(text, '\'', (size_t)(colon - text));
    if (mark) {
        if (!units_read_own(mark + 1, (size_t)(colon - mark - 1), no_units, 1, 1000, &number) ||
            number == 0)
            return false;
        ret_dot->epoch = (unsigned)number;
    }
    node = find_node(reader->script, text, (size_t)((mark ? mark : colon) - text));
    if (node < 0 ||
        !units_read_own(colon + 1, (size_t)(text + length - colon - 1), no_units, 1, 1000000000,
                        &ret_dot->seq) ||
        ret_dot->seq < minimum)
        return false;
    ret_dot->node = (unsigned)node;
    return true;
}

bool token_looks_like_dot(const struct token *token)
{
    return token->kind == TOKEN_WORD && memchr(token->start, ':', token->length) != nullptr;
}

struct script_dot reader_need_dot(struct script_reader *reader)
{
    const struct token *token = reader_take(reader);
    struct script_dot dot = {};

    if (token->kind != TOKEN_WORD || !read_dot(reader, token->start, token->length, 1, &dot))
        reader_refuse(reader, token, "an event such as %s:1, or %s'2:1 of its second epoch",
                      reader->script->nodes[0].name, reader->script->nodes[0].name);
    return dot;
}

void reader_need_clock(struct script_reader *reader, struct statement *statement)
{
    const struct token *token = reader_take(reader);
    const char *at = token->start + 1;
    const char *end = token->start + token->length - 1;
    size_t capacity = 0;

    if (token->kind != TOKEN_CLOCK) {
        reader_refuse(reader, token, "a clock such as {%s:1}", reader->script->nodes[0].name);
        return;
    }
    while (at < end && !reader->failed) {
        size_t length = 0;
        struct script_dot dot = {};
        struct token entry;

        at += strspn(at, " \t,");
        length = strcspn(at, " \t,}");
        if (length == 0)
            break;
        entry = (struct token){.kind = TOKEN_WORD, .start = at, .length = length};
        if (!read_dot(reader, at, length, 0, &dot))
            reader_refuse(reader, &entry,
                          "in a clock a node and how many of its events, such as %s:1",
                          reader->script->nodes[0].name);
        for (size_t i = 0; i < statement->clock_count && !reader->failed; i++)
            if (statement->clock[i].node == dot.node && statement->clock[i].epoch == dot.epoch)
                reader_refuse(reader, &entry, "each node once in a clock");
        *ROOM_ADD(statement->clock, statement->clock_count, capacity) = dot;
        at += length;
    }
}
