/* Reads what scripts say about keys: put, delete, add, get, and expect values or a sum. */
#include "cmd/lab/sim/script/script_reader.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/utf8.h"
#include "gossip/values.h"
#include "gossip/values/counter.h"

static void need_key(struct script_reader *reader, struct statement *statement)
{
    const struct token *token = reader_peek(reader);
    bool takes_nodes = statement->kind != STATEMENT_GET && !statement->is_all;
    struct script_text key =
        reader_need_text(reader, takes_nodes ? "another node, or a key" : "a key", "cart",
                         statement_has(statement, TRAIT_WRITES) ? &statement->key_marks : nullptr);
    size_t most = key.size + SCRIPT_MARK_SIZE * statement->key_marks.count;

    for (size_t i = 0; i < statement->key_marks.count; i++)
        most += statement->key_marks.items[i].most == MARK_NAME ? SCRIPT_NAME_MAX - SCRIPT_MARK_SIZE
                                                                : 0;
    statement->key = key.data;
    if (key.data && most > GOSSIP_COUNTER_KEY_MAX &&
        (statement->kind == STATEMENT_ADD || statement->expectation == EXPECT_SUM))
        reader_refuse(reader, token, "the key of a counter: at most %d bytes",
                      GOSSIP_COUNTER_KEY_MAX);
    if (key.data && (most == 0 || most > GOSSIP_VALUE_KEY_MAX || strlen(key.data) != key.size ||
                     !utf8_is_valid(key.data, key.size)))
        reader_refuse(reader, token, "a key: 1 to %d bytes of UTF-8, without \\x00",
                      GOSSIP_VALUE_KEY_MAX);
}

static int64_t need_amount(struct script_reader *reader)
{
    const struct token *token = reader_take(reader);
    int64_t amount = 0;

    if (token->kind != TOKEN_WORD ||
        !counter_read_total((const uint8_t *)token->start, token->length, &amount))
        reader_refuse(reader, token, "a whole number, such as 3 or -1");
    return amount;
}

/* A name can be given again; it means the last get that has it. */
static void need_read(struct script_reader *reader, struct statement *statement)
{
    const struct token *token = reader_take(reader);

    for (size_t i = reader->script->count; i-- > 0;) {
        const struct statement *get = &reader->script->statements[i];

        if (!get->name || !token_is_exactly(token, get->name))
            continue;
        if (strcmp(get->key, statement->key) != 0 || statement->key_marks.count > 0)
            reader_fail(reader, "found %s, a read of another key, expected a read of this key",
                        get->name);
        statement->read = i;
        return;
    }
    reader_refuse(reader, token, "the name of an earlier read: get NODE \"KEY\" as NAME");
}

/* Reads which values a write replaces, unless the line has said that already. */
static bool take_replaced(struct script_reader *reader, struct statement *statement)
{
    if (!statement->key || statement->kind == STATEMENT_ADD || statement->read > 0 ||
        statement->condition != GOSSIP_ALWAYS)
        return false;
    if (statement->kind == STATEMENT_PUT && reader_take_word(reader, "if-absent")) {
        statement->condition = GOSSIP_IF_ABSENT;
        return true;
    }
    if (reader_take_word(reader, "if-match"))
        statement->condition = GOSSIP_IF_UNCHANGED;
    else if (!reader_take_word(reader, "after"))
        return false;
    need_read(reader, statement);
    return true;
}

void reader_read_terms(struct script_reader *reader, struct statement *statement)
{
    static const char *const terms[] = {
        [STATEMENT_PUBLISH] = "received-by N",
        [STATEMENT_ADD] = "received-by N",
        [STATEMENT_PUT] = "after READ, if-match READ, if-absent, ttl TIME, received-by N",
        [STATEMENT_DELETE] = "after READ, if-match READ, received-by N"};

    while (!reader->failed && !reader_is_at_end(reader)) {
        bool may_complete = statement->condition != GOSSIP_ALWAYS && !statement->complete;

        if (take_replaced(reader, statement))
            continue;
        if (may_complete && reader_take_word(reader, "complete"))
            statement->complete = true;
        else if (statement->kind == STATEMENT_PUT && statement->ttl_ms == 0 &&
                 reader_take_word(reader, "ttl"))
            statement->ttl_ms = reader_need_time(reader, "how long it lives", 1, GOSSIP_TTL_MAX_MS);
        else if (statement->received_by == 0 && reader_take_word(reader, "received-by"))
            statement->received_by =
                reader_need_number(reader, "how many other members", 1, SCRIPT_NODES_MAX);
        else
            reader_refuse(reader, reader_peek(reader), "%s%s, or the end of the line",
                          may_complete ? "complete, " : "", terms[statement->kind]);
    }
}

void reader_read_write(struct script_reader *reader, struct statement *statement)
{
    reader_need_choice(reader, statement);
    statement->number = 1;
    need_key(reader, statement);
    if (statement->kind == STATEMENT_PUT) {
        struct script_text value =
            reader_need_text(reader, "a value", "pen", &statement->text_marks);

        statement->text = value.data;
        statement->size = value.size;
    } else if (statement->kind == STATEMENT_ADD) {
        statement->amount = need_amount(reader);
    }
    reader_read_terms(reader, statement);
}

void reader_read_get(struct script_reader *reader, struct statement *statement)
{
    const struct token *token;

    statement->nodes = node_set_of(reader_need_node(reader));
    need_key(reader, statement);
    if (reader_peek(reader)->kind == TOKEN_END)
        return;
    if (!reader_take_word(reader, "as"))
        reader_refuse(reader, reader_peek(reader),
                      "as and the name of a read, or the end of the line");
    token = reader_take(reader);
    if (reader_check_name(reader, token, "a read"))
        statement->name = room_copy(token->start, token->length);
}

void reader_read_sum(struct script_reader *reader, struct statement *statement)
{
    char *sum;

    reader_need_subject(reader, statement);
    need_key(reader, statement);
    sum = room_print("%" PRId64, need_amount(reader));
    statement->values = room_new(sizeof(*statement->values));
    statement->values[statement->value_count++] = (struct script_text){sum, strlen(sum)};
}

void reader_read_values(struct script_reader *reader, struct statement *statement)
{
    size_t capacity = 0;

    reader_need_subject(reader, statement);
    need_key(reader, statement);
    if (reader_take_word(reader, "none"))
        return;
    statement->is_newest = reader_take_word(reader, "newest");
    do {
        *ROOM_ADD(statement->values, statement->value_count, capacity) = reader_need_text(
            reader, statement->is_newest ? "a value" : "none, newest, or values", "pen", nullptr);
    } while (!statement->is_newest && reader_peek(reader)->kind == TOKEN_STRING);
}
