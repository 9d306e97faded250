#include "cmd/verbs/parts/delete_prefix.h"

#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/json_writer.h"
#include "cmd/verbs/common/batcher.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/common/preview.h"
#include "cmd/verbs/common/undo_hint.h"

constexpr int PRINTED_AT_ONCE = 4096;

struct deleting {
    bool json;
    struct undo_hint hint;
    struct text cursor; /* Of the listing. */
    struct text keys;   /* Each ends with a zero byte. */
    struct text lines;  /* Not printed yet. The last line is always among them. */
};

static bool take_listed(void *taker, const char *line, size_t size)
{
    struct deleting *deleting = taker;
    struct text *keys = &deleting->keys;
    size_t start = keys->size;

    if (size > 0 && *line == '\t') {
        text_add_bytes(&deleting->cursor, line + 1, size - 1);
        return !deleting->cursor.failed;
    }
    text_add_bytes(keys, line, size);
    text_add_bytes(keys, "", 1);
    if (keys->failed || !text_unescape(keys->data + start, keys->data + start + size, &size))
        return false;
    keys->size = start + size + 1;
    return true;
}

static enum exit_code take_result(void *taker, const struct batcher_result *result)
{
    struct deleting *deleting = taker;
    enum exit_code code = EXIT_OK;

    undo_hint_note(&deleting->hint, result->key, result->dot);
    if (!result->json)
        return EXIT_OK;
    if (deleting->lines.size >= PRINTED_AT_ONCE)
        code = output_print(&deleting->lines);
    if (code == EXIT_OK)
        text_print(&deleting->lines, "%s\n", deleting->json ? result->json : result->dot);
    return code;
}

static enum exit_code delete_listed(struct deleting *deleting, const char *directory,
                                    const struct prefix_deletion *deletion)
{
    struct batcher batcher = {
        .directory = directory,
        .question = {.retry_ms = deletion->retry_ms,
                     .has_limit = deletion->has_limit,
                     .writes = true,
                     .unsure = "more keys may be deleted: look with `gossip keys`"},
        .take = take_result,
        .taker = deleting,
        .seen = deleting->cursor.data,
        .has_seen_deletes = true,
        .is_unbatched = deletion->fails_over};
    enum exit_code code = EXIT_OK;
    enum exit_code printed;

    ask_add_number(&batcher.question, "failover", deletion->fails_over);
    for (size_t at = 0; code == EXIT_OK && at < deleting->keys.size;) {
        const char *key = deleting->keys.data + at;
        const struct batch_row row = {.key = key, .deletes = true};

        at += strlen(key) + 1;
        /* A member that has the last event has all. */
        code = at < deleting->keys.size ? batcher_add(&batcher, &row, 0)
                                        : batcher_send(&batcher, &row, 0, deletion->received_by);
    }
    batcher_clear(&batcher);
    if (deleting->json && deleting->lines.size > 0) {
        deleting->lines.size -= strlen("}\n"); /* The last object gets one more member. */
        undo_hint_put(&deleting->hint, &deleting->lines);
        json_close_line(&deleting->lines);
    }
    printed = output_print(&deleting->lines);
    undo_hint_finish(&deleting->hint, directory);
    return code == EXIT_OK ? printed : code;
}

static bool take_previewed(void *preview, const char *line, size_t size)
{
    struct json_values held = {};
    bool is_open;
    bool is_read = size > 0 && !json_read_loaded(line, &is_open, &held);

    if (is_read && held.key)
        preview_note(preview, held.key, &held, &(struct json_values){});
    json_values_clear(&held);
    return is_read;
}

static enum exit_code check(const struct command_line *line, const struct ask *listing)
{
    struct preview preview = {};
    struct text json = {};
    enum exit_code code = keyed_ask_lines(*listing, line->directory, take_previewed, &preview);

    if (code == EXIT_OK)
        preview_tell(&preview, "delete");
    if (code == EXIT_OK && line->json) {
        json_open(&json, nullptr);
        preview_put_counts(&preview, &json);
        json_close_line(&json);
        code = output_print(&json);
    }
    preview_clear(&preview);
    return code;
}

enum exit_code delete_prefix(const struct command_line *line,
                             const struct prefix_deletion *deletion)
{
    struct ask listing = {.method = "GET",
                          .path = deletion->only_checks ? "/v1/view" : "/v1/keys",
                          .arguments = {{"prefix", deletion->prefix}},
                          .retry_ms = deletion->retry_ms,
                          .has_limit = deletion->has_limit,
                          .plain = !deletion->only_checks,
                          .wants_complete = !deletion->only_checks};
    struct deleting deleting = {.json = line->json};
    enum exit_code code;

    ask_add(&listing, deletion->only_checks ? "dump" : "for_deletes", "1");
    if (deletion->only_checks)
        return check(line, &listing);
    code = keyed_ask_lines(listing, line->directory, take_listed, &deleting);
    if (code == EXIT_OK && deleting.cursor.size == 0) {
        complain("delete: the node is older than this command, so upgrade it; nothing was deleted");
        code = EXIT_NO;
    }
    if (code == EXIT_OK)
        code = delete_listed(&deleting, line->directory, deletion);
    text_clear(&deleting.cursor);
    text_clear(&deleting.keys);
    return code;
}
