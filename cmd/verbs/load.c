#include "cmd/args/command.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/allocate.h"
#include "cmd/base/input.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/ticker.h"
#include "cmd/verbs/batcher.h"
#include "cmd/verbs/keyed.h"
#include "cmd/verbs/load_file.h"

enum { FAULT_SIZE = 1024 };

struct row {
    struct json_values values;
    uint64_t number; /* Of its line. */
    bool is_skipped;
};

struct loading {
    struct load_file file;
    bool skips;
    bool only_checks;
    const char *directory;
    const char *name;
    uint64_t total; /* Keys in the file; 0 for a pipe. */
    uint64_t written;
    uint64_t skipped;
    struct batcher batcher;

    struct row rows[BATCHER_ROWS_MAX]; /* Those that wait. */
    size_t count;
    size_t bytes;
    size_t compared; /* So many of them with the node's values. */
};

static enum exit_code complain_of_line(const struct loading *loading, uint64_t number,
                                       const char *fault, enum exit_code code)
{
    complain("load: %s, line %" PRIu64 ": %s; %s", loading->name, number, fault,
             loading->batcher.written > 0
                 ? "the lines before it are loaded: repeat with --skip-same"
                 : "nothing was written before it");
    return code;
}

static enum exit_code complain_of_file(const struct loading *loading)
{
    int error = loading->file.error;

    return complain_of_line(loading, loading->file.number, loading->file.fault,
                            error == ENOMEM ? EXIT_MEMORY
                            : error         ? EXIT_INPUT_OUTPUT
                                            : EXIT_NO);
}

/* Complains of a request that has failed. status is 0 if there was no answer. */
static enum exit_code complain_of_request(const struct loading *loading, uint64_t number,
                                          const char *fault, int status, enum exit_code code)
{
    if (status == 404)
        return complain_of_line(
            loading, number, "the node is too old for this; start it with this version", EXIT_NO);
    if (status != 0 || loading->batcher.written > 0)
        return complain_of_line(loading, number, fault, code);
    complain("%s", fault); /* No line is to blame. */
    return code;
}

static bool are_same(const struct json_values *a, const struct json_values *b)
{
    for (size_t i = 0; i < a->count && i < b->count; i++)
        if (a->items[i].size != b->items[i].size || a->items[i].ttl_ms != b->items[i].ttl_ms ||
            memcmp(a->items[i].data, b->items[i].data, a->items[i].size) != 0)
            return false;
    return a->count == b->count;
}

/* Compares the node's values with the next row. */
static bool take_held(void *taker, const char *line, size_t size)
{
    struct loading *loading = taker;
    struct row *row = loading->rows + loading->compared;
    struct json_values held = {0};
    bool is_read = loading->compared < loading->count && json_read_values(line, size, &held);

    if (is_read) {
        loading->compared++;
        row->is_skipped = are_same(&held, &row->values);
        /* An earlier row may be about to replace this value. */
        for (const struct row *other = loading->rows; other < row && row->is_skipped; other++)
            row->is_skipped = other->is_skipped || strcmp(other->values.key, row->values.key) != 0;
    }
    json_values_clear(&held);
    return is_read;
}

/* Sends a request that writes nothing, about the rows from the line number on. Clears body. */
static enum exit_code ask_about(struct loading *loading, struct ask question, struct text *body,
                                uint64_t number)
{
    char fault[FAULT_SIZE] = "";
    enum exit_code code;
    int status = 0;

    question.body = room_text(body);
    question.size = body->size;
    question.status = &status;
    question.retry_ms = ASK_RETRY_MS;
    complain_into(fault, sizeof(fault));
    code = keyed_ask_lines(question, loading->directory, take_held, loading);
    complain_into(NULL, 0);
    text_clear(body);
    if (code != EXIT_OK)
        return complain_of_request(loading, number, fault, status, code);
    return EXIT_OK;
}

static enum exit_code compare_rows(struct loading *loading)
{
    struct text body = {0};

    for (size_t i = 0; i < loading->count; i++)
        batch_add_row(&body, &(struct batch_row){.key = loading->rows[i].values.key});
    return ask_about(loading, (struct ask){"POST", .path = "/v1/values/get"}, &body,
                     loading->rows[0].number);
}

/* The put of one of the values; or, if there is none, the delete. */
static struct batch_row write_of(const struct json_values *values, size_t index)
{
    if (values->count == 0)
        return (struct batch_row){.key = values->key, .deletes = true};
    return (struct batch_row){.key = values->key,
                              .data = (const char *)values->items[index].data,
                              .size = values->items[index].size,
                              .ttl_ms = values->items[index].ttl_ms};
}

/* Values that are put with one context stay side by side. */
static enum exit_code write_conflict(struct loading *loading, const struct row *row)
{
    enum exit_code code = batcher_flush(&loading->batcher);
    struct json_values held = {0};
    struct text answer = {0};

    if (code != EXIT_OK)
        return code;
    loading->batcher.failed_tag = row->number;
    code = keyed_get((struct ask){.retry_ms = ASK_RETRY_MS}, loading->directory, row->values.key,
                     &answer, &held);
    for (size_t i = row->values.count; code == EXIT_OK && i-- > 0;) {
        struct batch_row put = write_of(&row->values, i);

        put.context = held.context;
        code = batcher_send(&loading->batcher, &put, row->number, 0);
    }
    text_clear(&answer);
    json_values_clear(&held);
    return code;
}

static enum exit_code write_rows(struct loading *loading)
{
    struct batcher *batcher = &loading->batcher;
    enum exit_code code = EXIT_OK;
    char fault[FAULT_SIZE] = "";

    complain_into(fault, sizeof(fault));
    for (size_t i = 0; i < loading->count && code == EXIT_OK; i++) {
        const struct row *row = &loading->rows[i];
        const struct batch_row first = write_of(&row->values, 0);

        loading->skipped += row->is_skipped;
        loading->written += !row->is_skipped;
        if (!row->is_skipped)
            code = row->values.count > 1 ? write_conflict(loading, row)
                                         : batcher_add(batcher, &first, row->number);
    }
    if (code == EXIT_OK)
        code = batcher_flush(batcher);
    complain_into(NULL, 0);
    if (code == EXIT_OK)
        return code;
    if (batcher->has_gone_on)
        snprintf(fault + strlen(fault), sizeof(fault) - strlen(fault),
                 "; some of the next lines are written");
    return complain_of_request(loading, batcher->failed_tag, fault, batcher->status, code);
}

static void drop_rows(struct loading *loading)
{
    for (size_t i = 0; i < loading->count; i++)
        json_values_clear(&loading->rows[i].values);
    loading->count = loading->bytes = loading->compared = 0;
}

/* Deals with the rows that wait. */
static enum exit_code finish_rows(struct loading *loading)
{
    enum exit_code code = EXIT_OK;

    if (loading->count > 0 && loading->skips)
        code = compare_rows(loading);
    if (code == EXIT_OK)
        code = write_rows(loading);
    drop_rows(loading);
    return code;
}

/* Takes over the row that was read last, and empties values. */
static enum exit_code add_row(struct loading *loading, struct json_values *values)
{
    for (size_t i = 0; i < values->count; i++)
        loading->bytes += values->items[i].size;
    loading->rows[loading->count++] = (struct row){*values, loading->file.number, false};
    *values = (struct json_values){0};
    return loading->count == BATCHER_ROWS_MAX || loading->bytes >= API_BODY_MAX
               ? finish_rows(loading)
               : EXIT_OK;
}

/* Asks whether the node takes a value of this size under key. With NULL: whether it answers. */
static enum exit_code check_row(struct loading *loading, const char *key, size_t size,
                                uint64_t number)
{
    struct text body = {0};

    if (key) {
        batch_add_row(&body, &(struct batch_row){.key = key, .data = ""});
        body.size -= !body.failed; /* The line goes on. */
        text_pad(&body, body.size + size);
    }
    return ask_about(loading, (struct ask){"PUT", "/v1/values", .arguments = {{"check", "1"}}},
                     &body, number);
}

/* The row with the largest value so far. */
struct largest {
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    size_t size;
    uint64_t number;
};

static void note_largest(struct largest *largest, const struct json_values *row, uint64_t number)
{
    for (size_t i = 0; i < row->count; i++) {
        if (row->items[i].size <= largest->size)
            continue;
        snprintf(largest->key, sizeof(largest->key), "%s", row->key);
        largest->size = row->items[i].size;
        largest->number = number;
    }
}

static enum exit_code check_all(struct loading *loading)
{
    struct shared_prefix prefix = {0};
    struct largest largest = {.number = 1};
    enum exit_code code = EXIT_OK;

    for (struct json_values row; code == EXIT_OK && load_file_next(&loading->file, &row);
         json_values_clear(&row)) {
        if (shared_prefix_note(&prefix, row.key))
            code = check_row(loading, row.key, 0, loading->file.number);
        note_largest(&largest, &row, loading->file.number);
        ticker_count("keys checked", ++loading->total, 0);
    }
    if (code != EXIT_OK || loading->file.fault)
        return code != EXIT_OK ? code : complain_of_file(loading);
    return check_row(loading, largest.size > 0 ? largest.key : NULL, largest.size, largest.number);
}

static enum exit_code add_all(struct loading *loading)
{
    enum exit_code code = EXIT_OK;

    for (struct json_values row; code == EXIT_OK && load_file_next(&loading->file, &row);
         json_values_clear(&row)) {
        code = add_row(loading, &row);
        ticker_count("keys", loading->written + loading->skipped, loading->total);
    }
    if (code == EXIT_OK)
        code = finish_rows(loading);
    return code == EXIT_OK && loading->file.fault ? complain_of_file(loading) : code;
}

static enum exit_code load(struct loading *loading)
{
    off_t start = ftello(loading->file.stream);
    enum exit_code code =
        start >= 0 || loading->only_checks ? check_all(loading) : check_row(loading, NULL, 0, 1);

    if (code != EXIT_OK || loading->only_checks)
        return code;
    load_file_clear(&loading->file);
    if (start >= 0 && fseeko(loading->file.stream, start, SEEK_SET) < 0)
        return complain_of_system("cannot read again", loading->name, "give it through a pipe");
    return add_all(loading);
}

/* The keys are written by now, so a node that cannot say is no failure of the load. */
static void warn_of_budget(const char *directory)
{
    struct text answer = {0};

    if (ask(&(struct ask){.method = "GET", .path = "/v1/status", .answer = &answer, .quiet = true},
            directory) == EXIT_OK &&
        answer.data && strstr(answer.data, "\"outruns_budget\":true"))
        complain("load: this is more than the budget lets peers take at once, so they get the rest "
                 "slowly, and later writes of this node wait behind it; watch `gossip peers`, or "
                 "raise --budget at all nodes");
    text_clear(&answer);
}

static enum exit_code report(const struct loading *loading, bool json)
{
    uint64_t keys = loading->only_checks ? loading->total : loading->written + loading->skipped;
    struct text text = {0};

    if (loading->file.titles > 0)
        complain("load: left out %" PRIu64 " line%s above the header", loading->file.titles,
                 loading->file.titles == 1 ? "" : "s");
    if (loading->file.is_cut)
        complain("load: the view in %s is cut short or incomplete, so keys may be missing",
                 loading->name);
    if (loading->file.restart > 0)
        complain("load: the view in %s begins anew at line %" PRIu64 "; the keys above it count "
                 "too, though they may have been deleted since",
                 loading->name, loading->file.restart);
    if (json) {
        json_open(&text, NULL);
        json_put_number(&text, "keys", keys);
        json_put_number(&text, "written", loading->written);
        json_put_number(&text, "skipped", loading->skipped);
        json_close_line(&text);
    } else {
        text_print(&text, "%" PRIu64 " key%s: %" PRIu64 " written, %" PRIu64 " skipped\n", keys,
                   keys == 1 ? "" : "s", loading->written, loading->skipped);
    }
    return output_print(&text);
}

static enum exit_code run(struct command_line *line)
{
    static struct loading loading; /* It is too large for the stack. */
    const char **names = loading.file.names;
    enum exit_code code;

    if (command_line_read(line, &loading) && loading.file.has_no_header &&
        (names[LOAD_KEY] || names[LOAD_VALUE]))
        command_line_refuse(line, "with --no-header, columns have no names");
    if (!command_line_check(line, 1, 1))
        return line->code;
    names[LOAD_KEY] = names[LOAD_KEY] ? names[LOAD_KEY] : "key";
    names[LOAD_VALUE] = names[LOAD_VALUE] ? names[LOAD_VALUE] : "value";
    loading.directory = line->directory;
    loading.name = input_name(line->arguments[0]);
    loading.file.stream =
        strcmp(line->arguments[0], "-") == 0 ? stdin : fopen(line->arguments[0], "re");
    if (!loading.file.stream)
        return complain_of_system("cannot open", loading.name, "name a file, or - for a pipe");
    loading.batcher = (struct batcher){
        .directory = line->directory,
        .question = {.retry_ms = ASK_RETRY_MS, .unsure = "some of the next lines may be written"}};
    code = load(&loading);
    if (code == EXIT_OK && loading.written > 0)
        warn_of_budget(line->directory);
    if (code == EXIT_OK)
        code = report(&loading, line->json);
    load_file_clear(&loading.file);
    batcher_clear(&loading.batcher);
    fclose(loading.file.stream);
    return code;
}

static const struct command_option options[] = {
    {.name = "skip-same",
     OPTION_FLAG(struct loading, skips),
     .text = "leave out keys that have this value already, as after a failure"},
    {.name = "check", OPTION_FLAG(struct loading, only_checks), .text = "write nothing"},
    {.name = "key-column",
     OPTION_TEXT(struct loading, file.names[LOAD_KEY]),
     .value = "NAME",
     .text = "the column of the keys (default key)"},
    {.name = "value-column",
     OPTION_TEXT(struct loading, file.names[LOAD_VALUE]),
     .value = "NAME",
     .text = "the column of the values (default value)"},
    {.name = "no-header",
     OPTION_FLAG(struct loading, file.has_no_header),
     .text = "each row of the CSV is a key and a value"},
    {.name = NULL},
};

const struct command command_load = {
    .name = "load",
    .group = GROUP_VALUES,
    .offers = OFFER_FILE,
    .is_long = true,
    .summary = "write many values from a file",
    .usage = "[--dir D] [--skip-same] [OPTION]... FILE",
    .text =
        "Puts the values of FILE, in order and with shared commits; - is standard input. FILE\n"
        "is what `gossip view --json` prints, or CSV in UTF-8 with commas, semicolons or tabs.\n"
        "Needs a running node.\n",
    .notes =
        "A file is checked before anything is written; a pipe is loaded up to its first bad\n"
        "line. A line has at most 16 MiB. Loading is not atomic, and leaves other keys alone.\n"
        "A view's conflicts and deletes are repeated, and each ttl begins anew.\n",
    .json = "{\"keys\":3,\"written\":2,\"skipped\":1}",
    .options = options,
    .examples = "  gossip load --dir n1 --key-column article --value-column price prices.csv\n"
                "  gossip view --dir old --json | gossip load --dir n1 --skip-same -\n",
    .run = run,
};
