#include "cmd/verbs/parts/resolve_prefix.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/console/ticker.h"
#include "cmd/base/json_writer.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/common/preview.h"
#include "cmd/verbs/common/undo_hint.h"
#include "gossip/base/least.h"

/* A page ends early if its values take more. */
constexpr size_t PAGE_BYTES = 16 << 20;
/* Before each page, the node brings its list of conflicts up to date. */
constexpr size_t PAGE_KEYS = 16384;
constexpr size_t FIRST_PAGE_KEYS = 64;
/* If a command fails for so many keys before its first success, the fault is its own. */
constexpr uint64_t FIRST_FAILURES_MAX = 10;

struct conflict {
    struct json_values values;
    struct text merged;
};

struct settling {
    struct merging *merging;
    struct ask listing;
    struct batcher batcher;
    struct undo_hint hint;
    char after[GOSSIP_VALUE_KEY_MAX + 1];
    struct conflict *page;
    size_t count;
    size_t capacity;
    size_t bytes;
    size_t limit; /* So many keys are likely to fill the page. */
    bool has_failed_to_write;

    uint64_t total; /* When it began. */
    uint64_t keys;
    uint64_t merged;
    uint64_t skipped;
    bool has_met_delete;
    uint64_t failed;
};

static bool take_total(void *settling, const char *line, size_t)
{
    ((struct settling *)settling)->total = strtoull(line, nullptr, 10);
    return true;
}

static bool take_conflict(void *taker, const char *line, size_t size)
{
    struct settling *settling = taker;
    struct conflict *conflict;

    if (settling->bytes > PAGE_BYTES)
        return true;
    settling->bytes += size;
    conflict = ROOM_ADD(settling->page, settling->count, settling->capacity);
    *conflict = (struct conflict){};
    return json_read_values(line, size, &conflict->values) && conflict->values.key &&
           conflict->values.count > 0;
}

static void skip(struct settling *settling, const char *key, const char *why)
{
    complain("resolve: %s %s, and is skipped", keyed_quote(key).text, why);
    settling->skipped++;
}

static enum exit_code take_result(void *taker, const struct batcher_result *result)
{
    struct settling *settling = taker;

    if (result->dot) {
        undo_hint_note(&settling->hint, result->key, result->dot);
    } else {
        settling->merged--;
        skip(settling, result->key, "was written meanwhile");
    }
    return EXIT_OK;
}

/* Neither of two totals is right, if each has an addition that the other lacks. */
static bool is_total(const struct json_values *values)
{
    return values->is_total && !merging_repeats(values, values->items->data, values->items->size);
}

static enum exit_code show_plan(const struct settling *settling, const struct conflict *conflict,
                                const char *action)
{
    struct json_value merged = {.data = (uint8_t *)conflict->merged.data,
                                .size = conflict->merged.size};
    bool is_put = strcmp(action, "put") == 0;
    struct text text = {};

    if (settling->merging->line->json) {
        json_open(&text, nullptr);
        json_put_string(&text, "key", conflict->values.key);
        json_put_string(&text, "action", action);
        json_put_read_values(&text, "now", &conflict->values);
        if (is_put)
            json_put_data(&text, merged.data ? merged.data : (const uint8_t *)"", merged.size);
        json_close_line(&text);
    } else {
        preview_begin_line(&text, action, conflict->values.key);
        preview_add_values(&text, &conflict->values, false);
        text_add(&text, is_put ? " -> " : conflict->values.has_delete ? ", beside a delete" : "");
        if (is_put)
            preview_add_values(&text, &(struct json_values){&merged, 1}, false);
        text_add(&text, "\n");
    }
    return output_print(&text);
}

/* A listing has no ancestors, so for those the key is read again. */
static enum exit_code merge(struct merging *merging, struct conflict *conflict)
{
    enum exit_code code = EXIT_OK;

    if (merging->with_base) {
        struct json_values listed = conflict->values;

        conflict->values = (struct json_values){};
        merging->tool.key = listed.key;
        code = merging_read(merging, &conflict->values);
        json_values_clear(&listed);
    }
    merging->tool.key = conflict->values.key;
    if (code != EXIT_OK || conflict->values.count < 2 || conflict->values.has_delete)
        return code;
    return merging_run(merging, &conflict->values, &conflict->merged);
}

static enum exit_code note_failure(struct settling *settling, const char *key)
{
    complain("resolve: %s stays in conflict", keyed_quote(key).text);
    return ++settling->failed >= FIRST_FAILURES_MAX && settling->merged == 0 ? EXIT_NO : EXIT_OK;
}

static enum exit_code settle(struct settling *settling, struct conflict *conflict)
{
    struct merging *merging = settling->merging;
    const struct json_values *values = &conflict->values;
    enum exit_code code;

    memcpy(settling->after, values->key, strnlen(values->key, GOSSIP_VALUE_KEY_MAX) + 1);
    ticker_count("keys", settling->keys++, settling->total);
    if (is_total(values)) {
        skip(settling, values->key, "is a total of a counter");
        return merging->only_checks ? show_plan(settling, conflict, "skip") : EXIT_OK;
    }
    code = merge(merging, conflict);
    if (code == EXIT_NO && !merging->tool.is_interrupted)
        return note_failure(settling, settling->after);
    if (code != EXIT_OK)
        return code;
    if (values->count < 2 || values->has_delete) {
        settling->skipped += values->has_delete;
        settling->has_met_delete |= values->has_delete;
        return merging->only_checks && values->has_delete ? show_plan(settling, conflict, "skip")
                                                          : EXIT_OK;
    }
    settling->merged++;
    if (merging->only_checks)
        return show_plan(settling, conflict, "put");
    /* A person's work is kept, also beside a value that has come meanwhile. */
    code =
        batcher_add(&settling->batcher,
                    &(struct batch_row){.key = values->key,
                                        .data = room_text(&conflict->merged),
                                        .size = conflict->merged.size,
                                        .ttl_ms = merging_ttl_ms(values),
                                        .context = values->context,
                                        .condition = merging->tool.is_editor ? GOSSIP_ALWAYS
                                                                             : GOSSIP_IF_UNCHANGED},
                    0);
    /* A person's work does not wait for a full batch. */
    if (code == EXIT_OK && merging->tool.is_editor)
        code = batcher_flush(&settling->batcher);
    if (code != EXIT_OK && merging->tool.is_editor)
        merging_show_work(merging, &conflict->merged);
    settling->has_failed_to_write = code != EXIT_OK;
    return code;
}

static enum exit_code settle_page(struct settling *settling)
{
    struct ask listing = settling->listing;
    enum exit_code flushed = EXIT_OK;
    enum exit_code code;

    ask_add(&listing, "after", settling->after);
    ask_add_number(&listing, "values", 1);
    ask_add_number(&listing, "limit", settling->limit);
    settling->count = settling->bytes = 0;
    code = keyed_ask_lines(listing, settling->batcher.directory, take_conflict, settling);
    for (size_t i = 0; i < settling->count && code == EXIT_OK; i++)
        code = settle(settling, &settling->page[i]);
    if (!settling->has_failed_to_write)
        flushed = batcher_flush(&settling->batcher);
    for (size_t i = 0; i < settling->count; i++) {
        json_values_clear(&settling->page[i].values);
        text_clear(&settling->page[i].merged);
    }
    return code != EXIT_OK ? code : flushed;
}

static enum exit_code report(const struct settling *settling)
{
    const struct merging *merging = settling->merging;
    uint64_t keys = settling->merged + settling->skipped + settling->failed;
    struct text text = {};

    if (settling->has_met_delete)
        complain("resolve: a put beside a delete was left alone; `gossip keys --kind delete` lists "
                 "such keys; to decide, put or delete them");
    if (merging->line->json) {
        json_open(&text, nullptr);
        json_put_number(&text, "keys", keys);
        json_put_number(&text, "written", settling->batcher.written);
        json_put_number(&text, "skipped", settling->skipped);
        json_put_number(&text, "failed", settling->failed);
        undo_hint_put(&settling->hint, &text);
        json_close_line(&text);
    } else {
        text_print(
            &text, "%" PRIu64 " key%s: %" PRIu64 " %s, %" PRIu64 " skipped, %" PRIu64 " failed\n",
            keys, keys == 1 ? "" : "s",
            merging->only_checks ? settling->merged : settling->batcher.written,
            merging->only_checks ? "to write" : "written", settling->skipped, settling->failed);
    }
    return output_print(&text);
}

enum exit_code resolve_prefix(struct merging *merging, const char *prefix)
{
    const struct ask *reading = &merging->question;
    struct settling settling = {
        .merging = merging,
        .listing = {"GET", "/v1/keys", .arguments = {{"prefix", prefix}, {"conflicts", "1"}},
                    .retry_ms = reading->retry_ms, .has_limit = reading->has_limit,
                    .wants_complete = true},
        .batcher = {.directory = merging->line->directory,
                    .question = {.retry_ms = reading->retry_ms,
                                 .has_limit = reading->has_limit,
                                 .writes = true,
                                 .unsure = "more keys may be resolved: repeat the command"},
                    .take = take_result,
                    .taker = &settling},
        .limit = FIRST_PAGE_KEYS};
    struct ask counting;
    enum exit_code code = EXIT_OK;
    enum exit_code reported = EXIT_OK;

    ask_add(&settling.listing, "kind", merging->only_equal ? "equal" : nullptr);
    counting = settling.listing;
    counting.plain = true;
    ask_add(&counting, "count", "1");
    if (!merging->tool.is_editor)
        ticker_start("resolve");
    if (isatty(STDERR_FILENO)) /* Only the bar needs the total. */
        code = keyed_ask_lines(counting, merging->line->directory, take_total, &settling);
    for (bool goes_on = true; goes_on && code == EXIT_OK;) {
        code = settle_page(&settling);
        goes_on = settling.count == settling.limit || settling.bytes > PAGE_BYTES;
        settling.limit = least(PAGE_KEYS, 1 + settling.count * PAGE_BYTES / (1 + settling.bytes));
    }
    ticker_stop();
    if (code == EXIT_OK || settling.batcher.written > 0)
        reported = report(&settling);
    undo_hint_finish(&settling.hint, merging->line->directory);
    batcher_clear(&settling.batcher);
    free(settling.page);
    return code != EXIT_OK ? code : settling.failed > 0 ? EXIT_NO : reported;
}
