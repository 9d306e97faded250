/* The settings of nodes. Each becomes a line of a configuration file, which a node's rows read. */
#include "cmd/lab/sim/script/script_reader.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/world/world.h"
#include "cmd/server/node/options.h"

/* The statements that are short for a line of config. Of most, only the last one counts. */
static void add_short_form(const struct script *script, const struct statement *statement,
                           unsigned node, struct text *text)
{
    const struct gossip_retention *keep = &statement->keep;
    enum statement_kind kind = statement->kind;

    if (kind == STATEMENT_RESTORABLE && node_set_has(&statement->nodes, node))
        text_add(text, "restorable\n");
    else if (statement != script_setting(script, kind))
        return;
    else if (kind == STATEMENT_PERIOD)
        text_print(text, "period = %" PRIu64 "\n", statement->time_ms);
    else if (kind == STATEMENT_ABSENT_AFTER)
        text_print(text, "absent-after = %" PRIu64 "ms\n", statement->time_ms);
    else if ((kind == STATEMENT_PUSH || kind == STATEMENT_EXCHANGE || kind == STATEMENT_SLOWDOWN) &&
             statement->is_off)
        text_print(text, "without = %s\n", statement_name(kind));
    else if (kind == STATEMENT_FANOUT)
        text_print(text, "fanout = %" PRIu64 "\n", statement->number);
    else if (kind == STATEMENT_CHOICE)
        text_print(text, "choice = %s\n", choice_words[statement->choice]);
    else if (kind == STATEMENT_KEEP && keep->size > 0)
        text_print(text, "keep = %" PRIu64 "%s\n",
                   keep->keep_ms + keep->keep_bytes + keep->keep_events,
                   keep->keep_ms > 0      ? "ms"
                   : keep->keep_bytes > 0 ? "B"
                                          : "");
}

static void add_line(const struct statement *statement, script_address *add_address,
                     const void *context, struct text *text)
{
    if (node_set_is_empty(statement->others))
        text_print(text, "%s%s\n", statement->key, statement->text);
    for (unsigned i = 0; i < SCRIPT_NODES_MAX; i++) {
        if (!node_set_has(&statement->others, i))
            continue;
        text_print(text, "%s = ", statement->key);
        add_address(context, i, text);
        text_add(text, "\n");
    }
}

/* A clone has the settings that its original had. */
static bool is_for(const struct script *script, size_t index, unsigned node)
{
    if (node_set_has(&script->statements[index].nodes, node))
        return true;
    for (size_t i = index + 1; i < script->count && script->nodes[node].is_copy; i++)
        if (script->statements[i].kind == STATEMENT_CLONE && script->statements[i].copy == node)
            return is_for(script, index, script->nodes[node].original);
    return false;
}

void script_config(const struct script *script, unsigned node, size_t end,
                   script_address *add_address, const void *context, struct text *ret_text)
{
    if (!script_setting(script, STATEMENT_PERIOD)) /* A user's program may have another default. */
        text_print(ret_text, "period = %d\n", GOSSIP_PERIOD_MS);
    for (size_t i = 0; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];

        if (statement_has(statement, TRAIT_SETTING))
            add_short_form(script, statement, node, ret_text);
        else if (i < end && statement->kind == STATEMENT_CONFIG && is_for(script, i, node))
            add_line(statement, add_address, context, ret_text);
    }
}

static void add_any_address(const void *, unsigned node, struct text *ret_text)
{
    text_add(ret_text, world_name(node).text);
}

/* Has node read its file, with the line of statement at the end unless that is NULL. */
static void try_at(struct script_reader *reader, struct statement *statement, unsigned node)
{
    struct node_options options;
    struct text lines = {};
    struct explanation explanation;
    const char *error = explanation.text;

    script_config(reader->script, node, SIZE_MAX, add_any_address, nullptr, &lines);
    if (statement)
        add_line(statement, add_any_address, nullptr, &lines);
    if (node_options_read_text(room_text(&lines), &options, &explanation) < 0)
        reader_fail(
            reader, "found a setting that %s refuses, expected what a configuration file takes: %s",
            reader->script->nodes[node].name, error + (strncmp(error, "node: ", 6) == 0 ? 6 : 0));
    else if (statement && !world_honours(options.settings.items[options.settings.count - 1].option))
        statement->needs = ABILITY_SERVERS;
    else if (statement && statement->is_all && strcmp(statement->key, "period") == 0)
        reader->script->period_ms = options.node.period_ms;
    settings_clear(&options.settings);
    text_clear(&lines);
}

void reader_try_settings(struct script_reader *reader)
{
    for (unsigned i = 0; i < reader->script->node_count && !reader->failed; i++)
        try_at(reader, nullptr, i);
}

/* The name of the setting stands before the first =, or else last. Makes it a token of its own, and
 * leaves the value in those after it. Sets *ret_equals to that =, or to NULL. */
static struct token split(struct script_reader *reader, size_t *ret_index, const char **ret_equals)
{
    struct token *token = &reader->tokens[reader->next];
    struct token name;

    *ret_equals = nullptr;
    for (; token->kind != TOKEN_END; token++)
        if (token->kind == TOKEN_WORD && (*ret_equals = memchr(token->start, '=', token->length)))
            break;
    name = *ret_equals && *ret_equals > token->start ? *token : token[-1];
    *ret_index = (size_t)(token - reader->tokens) - (name.start != token->start);
    if (!*ret_equals)
        return name;
    if (name.start == token->start)
        name.length = (size_t)(*ret_equals - name.start);
    token->length -= (size_t)(*ret_equals + 1 - token->start);
    token->start = *ret_equals + 1;
    return name;
}

void reader_read_config(struct script_reader *reader, struct statement *statement)
{
    static const char *const chosen[] = {"dir", "listen", "allow-faults", "faults"};
    const struct token *last = &reader->tokens[reader->token_count - 1];
    const char *end = last->start + last->length;
    const char *equals;
    size_t index;
    const struct token name = split(reader, &index, &equals);
    const struct token kept = reader->tokens[index];
    size_t count = 0;

    if (index <= reader->next) {
        reader_refuse(reader, index < reader->next ? reader_peek(reader) : &name,
                      "nodes and a setting, such as * store-max = 8MiB");
        return;
    }
    reader->tokens[index].kind = TOKEN_END; /* A node may have the name of a setting. */
    reader_need_subject(reader, statement);
    reader->tokens[index] = kept;
    if (reader->next < index)
        reader_refuse(reader, reader_peek(reader), "another node, or NAME = VALUE");
    statement->key = room_copy(name.start, name.length);
    statement->text = room_copy(equals ? equals : end, equals ? (size_t)(end - equals) : 0);
    for (size_t i = 0; i < reader->script->count; i++)
        count += reader->script->statements[i].kind == STATEMENT_CONFIG;
    if (count == SCRIPT_CONFIG_MAX)
        reader_fail(reader, "found config more than %d times, expected no more", SCRIPT_CONFIG_MAX);
    if (token_find_word(&name, chosen, COUNT_OF(chosen)) >= 0)
        reader_refuse(reader, &name, "another setting: the lab chooses this one");
    reader->next = reader->token_count;
    if (equals && equals + 1 < end &&
        (token_is_exactly(&name, "join") || token_is_exactly(&name, "advertise"))) {
        for (reader->next = index;
             reader_peek(reader)->start <= equals || reader_peek(reader)->length == 0;)
            reader->next++;
        statement->others = token_is_exactly(&name, "join") ? reader_need_nodes(reader, nullptr)
                                                            : node_set_of(reader_need_node(reader));
    }
    for (unsigned i = 0; i < reader->script->node_count && !reader->failed; i++)
        if (node_set_has(&statement->nodes, i))
            try_at(reader, statement, i);
}
