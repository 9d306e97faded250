#include "cmd/verbs/common/batcher.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/common/keyed.h"

/* Escapes can double the bytes of keys and values, and each line has a few more. */
constexpr int BYTES_MAX = API_BODY_MAX / 2 - 32 * BATCHER_ROWS_MAX;

#define DOT     "\"dot\":\""
#define WRITTEN "{" DOT
#define UNMET   "{\"error\":\"" BATCH_UNMET

bool shared_prefix_note(struct shared_prefix *prefix, const char *key)
{
    size_t size = 0;

    if (!prefix->has_key) {
        snprintf(prefix->text, sizeof(prefix->text), "%s", key);
        prefix->has_key = true;
        return true;
    }
    while (prefix->text[size] && prefix->text[size] == key[size])
        size++;
    if (!prefix->text[size])
        return false;
    prefix->text[size] = '\0';
    return true;
}

struct batch_row batcher_row_of(const struct json_values *values, size_t index)
{
    if (values->count == 0)
        return (struct batch_row){.key = values->key, .deletes = true};
    return (struct batch_row){.key = values->key,
                              .data = (const char *)values->items[index].data,
                              .size = values->items[index].size,
                              .ttl_ms = values->items[index].ttl_ms};
}

static bool begins(const char *line, const char *start)
{
    return strncmp(line, start, strlen(start)) == 0;
}

static bool is_plain_put(const struct batch_row *row)
{
    return !row->deletes && !row->context && row->condition == GOSSIP_ALWAYS;
}

/* An error that names an event says that it is written all the same. */
static void take_unconfirmed(struct batcher *batcher, const struct batcher_item *item,
                             const char *line)
{
    const char *member = strstr(line, DOT);
    char *dot;

    if (!member)
        return;
    dot = room_copy(member + strlen(DOT), strcspn(member + strlen(DOT), "\""));
    batcher->written++;
    /* The request has failed already, so a further error changes nothing. */
    (void)batcher->take(batcher->taker, &(struct batcher_result){
                                            .key = item->row.key, .tag = item->tag, .dot = dot});
    free(dot);
}

/* Takes the line that answers a row. code is that of the whole request. */
static enum exit_code take_line(struct batcher *batcher, const struct batcher_item *item,
                                const char *line, enum exit_code code)
{
    struct batcher_result result = {.key = item->row.key, .tag = item->tag, .json = line};
    struct text text = {};

    if (begins(line, WRITTEN) && strchr(line, '}')) {
        text_add_bytes(&text, line + strlen(WRITTEN), strcspn(line + strlen(WRITTEN), "\""));
        result.dot = room_text(&text);
        batcher->written++;
    }
    if (result.dot || (begins(line, UNMET) && item->row.condition != GOSSIP_ALWAYS)) {
        code = batcher->take(batcher->taker, &result);
    } else if (code != EXIT_OK && json_read_error(line, strlen(line), &text)) {
        complain_to(batcher->question.explanation, "%s", room_text(&text));
        take_unconfirmed(batcher, item, line);
    } else {
        complain_to(batcher->question.explanation, "cannot read the answer of the node on %s; %s",
                    batcher->directory, batcher->question.unsure);
        code = EXIT_INPUT_OUTPUT;
    }
    text_clear(&text);
    return code;
}

/* ret_answer stays empty if the request has failed and ask() has said why. */
static enum exit_code request(struct batcher *batcher, struct ask *question,
                              struct text *ret_answer)
{
    batcher->status = 0;
    question->status = &batcher->status;
    question->answer = ret_answer;
    return ask(question, batcher->directory);
}

static enum exit_code send_alone(struct batcher *batcher, const struct batcher_item *item,
                                 uint64_t received_by)
{
    const struct batch_row *row = &item->row;
    struct ask question = batcher->question;
    struct text answer = {};
    enum exit_code code;

    question.method = row->deletes ? "DELETE" : "PUT";
    question.path = "/v1/value";
    question.body = row->data;
    question.size = row->size;
    question.context = row->context;
    question.received_by = received_by;
    question.seen = is_plain_put(row) || batcher->has_seen_deletes ? batcher->seen : nullptr;
    question.is_conditional =
        row->condition != GOSSIP_ALWAYS || (row->deletes && !row->context && !question.seen);
    question.whole = row->condition != GOSSIP_ALWAYS || received_by > 0;
    ask_add_number(&question, "seen_own", question.seen && !row->deletes);
    ask_add(&question, "key", row->key);
    ask_add_number(&question, "ttl_ms", row->ttl_ms);
    if (row->condition != GOSSIP_ALWAYS)
        ask_add(&question, "if", row->context ? "unchanged" : "absent");
    batcher->failed_tag = item->tag;
    code = request(batcher, &question, &answer);
    if (answer.size > 0)
        answer.data[strcspn(answer.data, "\n")] = '\0';
    if (answer.size > 0 || code == EXIT_OK)
        code = take_line(batcher, item, room_text(&answer), code);
    text_clear(&answer);
    return code;
}

static enum exit_code request_batch(struct batcher *batcher, struct text *ret_answer)
{
    struct ask question = batcher->question;
    struct text body = {};
    bool has_only_puts = true;
    enum exit_code code;

    for (size_t i = 0; i < batcher->count; i++) {
        struct batch_row row = batcher->items[i].row;

        /* While nobody else writes the key, this condition does what a context alone would do. */
        if (row.context && !batcher->items[i].is_beside)
            row.condition = GOSSIP_IF_UNCHANGED;
        has_only_puts = has_only_puts && is_plain_put(&row);
        batch_add_row(&body, &row);
    }
    question.method = "PUT";
    question.path = "/v1/values";
    question.body = room_text(&body);
    question.size = body.size;
    question.whole = true;
    question.seen = batcher->seen;
    question.is_conditional = !has_only_puts && !batcher->has_seen_deletes;
    ask_add_number(&question, "seen_deletes", batcher->has_seen_deletes);
    ask_add_number(&question, "deletes", !has_only_puts);
    ask_add_number(&question, "conditions", !has_only_puts);
    batcher->failed_tag = batcher->items[0].tag;
    code = request(batcher, &question, ret_answer);
    text_clear(&body);
    return code;
}

/* Takes a line for each row. Only the rows that must be repeated alone still wait afterwards. */
static enum exit_code take_lines(struct batcher *batcher, char *lines, enum exit_code of_request)
{
    enum exit_code code = EXIT_OK;
    bool has_failed_condition = false; /* Of the last row that follows none. */
    bool is_taken = true;
    size_t left = 0;

    for (size_t i = 0; i < batcher->count; i++) {
        const struct batcher_item *item = &batcher->items[i];
        const char *line = lines ? strsep(&lines, "\n") : "";

        if (!item->row.follows)
            has_failed_condition = begins(line, UNMET) && item->row.condition != GOSSIP_ALWAYS;
        if (begins(line, UNMET) && item->row.follows && has_failed_condition)
            continue;
        if (begins(line, UNMET) && batcher->has_seen_deletes) {
            /* A delete cannot name all the later writes of its key. They have replaced the listed
             * value. */
            complain("%s was written many times meanwhile, and stays",
                     keyed_quote(item->row.key).text);
            continue;
        }
        if (begins(line, UNMET) && item->row.condition == GOSSIP_ALWAYS) {
            batcher->items[left] = *item;
            batcher->items[left++].row.follows = false;
        } else if (code == EXIT_OK) {
            batcher->failed_tag = item->tag;
            code = take_line(batcher, item, line, of_request);
            is_taken = code == EXIT_OK || !begins(line, WRITTEN);
        } else if (begins(line, WRITTEN)) {
            batcher->has_gone_on = true;
            is_taken = is_taken && take_line(batcher, item, line, of_request) == EXIT_OK;
        }
    }
    batcher->count = left;
    return code;
}

/* Sends the rows of one key, of which either all are written or none. */
static enum exit_code send_together(struct batcher *batcher, size_t first, size_t count)
{
    size_t all = batcher->count;
    struct text answer = {};
    enum exit_code code;

    batcher->items += first;
    batcher->count = count;
    code = request_batch(batcher, &answer);
    if (answer.size > 0 || code == EXIT_OK)
        code = take_lines(batcher, answer.data, code);
    for (size_t i = 0; i < batcher->count && code == EXIT_OK; i++)
        code = send_alone(batcher, &batcher->items[i], 0);
    batcher->items -= first;
    batcher->count = all;
    text_clear(&answer);
    return code;
}

enum exit_code batcher_flush(struct batcher *batcher)
{
    struct text answer = {};
    enum exit_code code;

    if (batcher->count == 0)
        return EXIT_OK;
    code = request_batch(batcher, &answer);
    /* One value that is too large fails the whole batch, but the rows before it are to be written.
     */
    if (batcher->status == 413)
        code = EXIT_OK;
    else if (answer.size > 0 || code == EXIT_OK)
        code = take_lines(batcher, answer.data, code);
    for (size_t i = 0, count = 1; i < batcher->count && code == EXIT_OK; i += count) {
        for (count = 1; i + count < batcher->count && batcher->items[i + count].row.follows;)
            count++;
        code = count == 1 ? send_alone(batcher, &batcher->items[i], 0)
                          : send_together(batcher, i, count);
    }
    batcher->count = batcher->bytes = 0;
    text_clear(&answer);
    return code;
}

enum exit_code batcher_send(struct batcher *batcher, const struct batch_row *row, uint64_t tag,
                            uint64_t received_by)
{
    enum exit_code code = batcher_flush(batcher);

    shared_prefix_note(&batcher->prefix, row->key);
    return code == EXIT_OK ? send_alone(batcher, &(struct batcher_item){*row, tag}, received_by)
                           : code;
}

static size_t bytes_of(const struct batch_row *row)
{
    return strlen(row->key) + row->size + (row->context ? strlen(row->context) : 0);
}

/* Rows that are too large for a batch go one by one, each only if the one before is written. */
static enum exit_code send_each(struct batcher *batcher, const struct batch_row *rows, size_t count,
                                uint64_t tag)
{
    enum exit_code code = batcher_flush(batcher);
    uint64_t before = batcher->written;

    for (size_t i = 0; i < count && code == EXIT_OK && batcher->written == before + i; i++)
        code = batcher_send(batcher, &rows[i], tag, 0);
    return code;
}

/* Adds rows of one key to the same batch. */
static enum exit_code add(struct batcher *batcher, const struct batch_row *rows, size_t count,
                          uint64_t tag)
{
    enum exit_code code = EXIT_OK;
    size_t bytes = 0;

    for (size_t i = 0; i < count; i++)
        bytes += bytes_of(&rows[i]);
    if (bytes > BYTES_MAX || count > BATCHER_ROWS_MAX || batcher->is_unbatched)
        return send_each(batcher, rows, count, tag);
    if (batcher->count + count > BATCHER_ROWS_MAX || batcher->bytes + bytes > BYTES_MAX)
        code = batcher_flush(batcher);
    if (code != EXIT_OK)
        return code;
    for (size_t i = 0; i < count; i++)
        *ROOM_ADD(batcher->items, batcher->count, batcher->capacity) =
            (struct batcher_item){rows[i], tag, count > 1};
    batcher->bytes += bytes;
    /* A node goes on after a forbidden key, so a key that may be one must end its batch. */
    return shared_prefix_note(&batcher->prefix, rows->key) ? batcher_flush(batcher) : EXIT_OK;
}

enum exit_code batcher_add(struct batcher *batcher, const struct batch_row *row, uint64_t tag)
{
    return add(batcher, row, 1, tag);
}

enum exit_code batcher_add_conflict(struct batcher *batcher, const struct json_values *values,
                                    const char *context, enum gossip_condition condition,
                                    uint64_t tag)
{
    struct batch_row *rows = nullptr;
    size_t capacity = 0;
    size_t count = 0;
    enum exit_code code;

    for (size_t i = values->count; i-- > 0;) {
        struct batch_row put = batcher_row_of(values, i);

        put.follows = count > 0;
        put.condition = put.follows ? GOSSIP_ALWAYS : condition;
        put.context = put.condition == GOSSIP_IF_ABSENT ? nullptr : context;
        *ROOM_ADD(rows, count, capacity) = put;
    }
    code = rows ? add(batcher, rows, count, tag) : EXIT_OK;
    free(rows);
    return code;
}

void batcher_clear(struct batcher *batcher)
{
    free(batcher->items);
    batcher->items = nullptr;
    batcher->count = batcher->capacity = batcher->bytes = 0;
}

void batcher_warn_of_budget(const char *verb, const char *directory)
{
    struct text answer = {};

    if (ask(&(struct ask){.method = "GET",
                          .path = "/v1/status",
                          .is_passive = true,
                          .answer = &answer,
                          .quiet = true},
            directory) == EXIT_OK &&
        answer.data && strstr(answer.data, "\"outruns_budget\":true"))
        complain("%s: this is more than the budget lets peers take at once, so they get the rest "
                 "slowly, and later writes of this node wait behind it; watch `gossip peers`, or "
                 "raise --budget at all nodes",
                 verb);
    text_clear(&answer);
}
