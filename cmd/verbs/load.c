#include "cmd/args/command.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/input.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/ticker.h"
#include "cmd/server/api/batch.h"
#include "cmd/verbs/keyed.h"
#include "cmd/verbs/load_file.h"

enum {
    /* Of one request. More rows gain little, and keep other clients waiting. */
    ROWS_MAX = 1024,
    /* Escapes can double the bytes of keys and values, and each line has a few more. */
    BYTES_MAX = API_BODY_MAX / 2 - 32 * ROWS_MAX,
};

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
    char first[GOSSIP_VALUE_KEY_MAX + 1];
    size_t shared; /* So many bytes of the first key begin all keys so far. */

    struct row rows[ROWS_MAX]; /* Those that wait. */
    size_t count;
    size_t bytes;
    size_t compared;    /* So many of them with the node's values, */
    struct text answer; /* of which this is the rest. */
};

static enum exit_code complain_of_line(const struct loading *loading, uint64_t number,
                                       const char *fault, enum exit_code code)
{
    complain("load: %s, line %" PRIu64 ": %s; %s", loading->name, number, fault,
             loading->written > 0 ? "the lines before it are loaded: repeat with --skip-same"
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

/* An answer has a line for each row that was written before its first error. Counts them, and
 * returns the number of the row that has failed. */
static uint64_t pass_written(struct loading *loading, const char *answer, const char *error)
{
    const struct row *row = loading->rows;

    for (; row + 1 < loading->rows + loading->count; row++) {
        if (row->is_skipped)
            continue;
        answer = memchr(answer, '\n', (size_t)(error - answer));
        if (!answer)
            break;
        answer++;
        loading->written++;
    }
    return row->number;
}

/* Sends the rows from the line number on, and clears body. */
static enum exit_code send_rows(struct loading *loading, struct ask question, struct text *body,
                                uint64_t number)
{
    enum exit_code code = EXIT_MEMORY;
    struct text answer = {0};
    struct text reason = {0};
    char fault[1024] = "there is no memory; free some";
    const char *error;
    int status = 0;

    question.body = body->data;
    question.size = body->size;
    question.answer = &answer;
    question.status = &status;
    question.retry_ms = ASK_RETRY_MS;
    question.whole = !question.take;
    question.unsure = "some of the next lines may be written";
    complain_into(fault, sizeof(fault));
    if (!body->failed)
        code = ask(&question, loading->directory);
    complain_into(NULL, 0);
    error = code != EXIT_OK && answer.data ? strstr(answer.data, "{\"error\":") : NULL;
    if (status == 404)
        text_add(&reason, "the node is too old for this; start it with this version");
    else if (error)
        json_read_error(error, strcspn(error, "\n"), &reason);
    if (error && loading->count > 0 && !question.take)
        number = pass_written(loading, answer.data, error);
    if (error && strstr(error, "{\"dot\":"))
        text_add(&reason, "; some of the next lines are written");
    if (code != EXIT_OK && status == 0 && loading->written == 0)
        complain("%s", fault); /* No line is to blame. */
    else if (code != EXIT_OK)
        complain_of_line(loading, number, reason.data ? reason.data : fault, code);
    text_clear(&reason);
    text_clear(&answer);
    text_clear(body);
    return status == 404 ? EXIT_NO : code;
}

static bool are_same(const struct json_values *a, const struct json_values *b)
{
    for (size_t i = 0; i < a->count && i < b->count; i++)
        if (a->items[i].size != b->items[i].size || a->items[i].ttl_ms != b->items[i].ttl_ms ||
            memcmp(a->items[i].data, b->items[i].data, a->items[i].size) != 0)
            return false;
    return a->count == b->count;
}

/* Compares the node's values with the rows as they arrive. A row that is not compared is written.
 */
static bool take_held(void *taker, const char *data, size_t size)
{
    struct loading *loading = taker;
    const char *end = data + size;

    for (const char *stop;
         loading->compared < loading->count && (stop = memchr(data, '\n', (size_t)(end - data)));
         data = stop + 1) {
        struct row *row = &loading->rows[loading->compared++];
        struct json_values held;

        text_add_bytes(&loading->answer, data, (size_t)(stop - data));
        row->is_skipped = json_read_values(loading->answer.data, loading->answer.size, &held) &&
                          are_same(&held, &row->values);
        json_values_clear(&held);
        loading->answer.size = 0;
        /* An earlier row may be about to replace this value. */
        for (const struct row *other = loading->rows; other < row && row->is_skipped; other++)
            row->is_skipped = other->is_skipped || strcmp(other->values.key, row->values.key) != 0;
    }
    text_add_bytes(&loading->answer, data, (size_t)(end - data));
    return true;
}

static enum exit_code write_rows(struct loading *loading)
{
    enum exit_code code = EXIT_OK;
    struct text body = {0};
    size_t skipped = 0;

    for (size_t i = 0; i < loading->count && loading->skips; i++)
        batch_add_row(&body, &(struct batch_row){.key = loading->rows[i].values.key});
    if (loading->count > 0 && loading->skips)
        code = send_rows(
            loading, (struct ask){"POST", "/v1/values/get", .take = take_held, .taker = loading},
            &body, loading->rows[0].number);
    for (struct row *row = loading->rows; row < loading->rows + loading->count; row++) {
        const struct json_value *value = row->values.items;

        skipped += row->is_skipped;
        if (code == EXIT_OK && !row->is_skipped)
            batch_add_row(&body, &(struct batch_row){row->values.key, (const char *)value->data,
                                                     value->size, value->ttl_ms});
        json_values_clear(&row->values);
    }
    if (code == EXIT_OK && skipped < loading->count)
        code = send_rows(loading, (struct ask){"PUT", .path = "/v1/values"}, &body,
                         loading->rows[0].number);
    loading->written += loading->count - skipped;
    loading->skipped += skipped;
    loading->count = loading->bytes = loading->compared = 0;
    text_clear(&loading->answer);
    return code;
}

/* Writes a delete, a large value, or a conflict: values that share a context stay side by side. */
static enum exit_code write_alone(struct loading *loading, const struct json_values *row)
{
    struct text body = {0};
    struct json_values held = {0};
    enum exit_code code = keyed_get((struct ask){.retry_ms = ASK_RETRY_MS}, loading->directory,
                                    row->key, &body, &held);
    bool is_skipped = code == EXIT_OK && loading->skips && are_same(&held, row);

    text_clear(&body);
    for (size_t i = row->count + (row->count == 0); code == EXIT_OK && !is_skipped && i-- > 0;) {
        struct ask question = {row->count > 0 ? "PUT" : "DELETE",
                               "/v1/value",
                               {{"key", row->key}},
                               .context = row->count > 1 ? held.context : NULL};

        if (row->count > 0) {
            ask_add_number(&question, "ttl_ms", row->items[i].ttl_ms);
            text_add_bytes(&body, row->items[i].data, row->items[i].size);
        }
        code = send_rows(loading, question, &body, loading->file.number);
    }
    json_values_clear(&held);
    loading->written += !is_skipped;
    loading->skipped += is_skipped;
    return code;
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
    return send_rows(loading, (struct ask){"PUT", "/v1/values", .arguments = {{"check", "1"}}},
                     &body, number);
}

/* Returns whether key is the first, or shortens what all keys begin with. The first key beyond a
 * limited node's prefix is such a one. */
static bool note_key(struct loading *loading, const char *key)
{
    size_t before = loading->shared;

    if (loading->first[0] == '\0') {
        snprintf(loading->first, sizeof(loading->first), "%s", key);
        loading->shared = strlen(loading->first);
    }
    while (strncmp(loading->first, key, loading->shared) != 0)
        loading->shared--;
    return loading->shared != before;
}

/* Returns whether the row has raised *largest, the size of a value. */
static bool note_largest(const struct json_values *row, size_t *largest)
{
    size_t before = *largest;

    for (size_t i = 0; i < row->count; i++)
        *largest = row->items[i].size > *largest ? row->items[i].size : *largest;
    return *largest > before;
}

static enum exit_code check_all(struct loading *loading, size_t *largest)
{
    enum exit_code code = EXIT_OK;
    uint64_t number = 1;

    for (struct json_values row; code == EXIT_OK && load_file_next(&loading->file, &row);
         json_values_clear(&row)) {
        if (note_key(loading, row.key))
            code = check_row(loading, row.key, 0, loading->file.number);
        number = note_largest(&row, largest) ? loading->file.number : number;
        ticker_count("keys checked", ++loading->total, 0);
    }
    if (code != EXIT_OK || loading->file.fault)
        return code != EXIT_OK ? code : complain_of_file(loading);
    return check_row(loading, loading->total > 0 ? loading->first : NULL, *largest, number);
}

/* The node is known to take values up to the size largest. */
static enum exit_code write_all(struct loading *loading, size_t largest)
{
    enum exit_code code = EXIT_OK;
    struct json_values row;

    while (code == EXIT_OK && load_file_next(&loading->file, &row)) {
        size_t bytes = row.count == 1 ? strlen(row.key) + row.items->size : BYTES_MAX + 1;

        /* Such a row begins a request, so a refusal of its size names the right line. */
        if (note_largest(&row, &largest) || loading->count == ROWS_MAX ||
            loading->bytes + bytes > BYTES_MAX)
            code = write_rows(loading);
        if (code == EXIT_OK && bytes <= BYTES_MAX) {
            loading->rows[loading->count++] = (struct row){row, loading->file.number, false};
            loading->bytes += bytes;
        } else {
            code = code == EXIT_OK ? write_alone(loading, &row) : code;
            json_values_clear(&row);
        }
        ticker_count("keys", loading->written + loading->skipped, loading->total);
    }
    if (code == EXIT_OK)
        code = write_rows(loading);
    return code == EXIT_OK && loading->file.fault ? complain_of_file(loading) : code;
}

static enum exit_code load(struct loading *loading)
{
    off_t start = ftello(loading->file.stream);
    size_t largest = 0;
    enum exit_code code = start >= 0 || loading->only_checks ? check_all(loading, &largest)
                                                             : check_row(loading, NULL, 0, 1);

    if (code != EXIT_OK || loading->only_checks)
        return code;
    load_file_clear(&loading->file);
    if (start >= 0 && fseeko(loading->file.stream, start, SEEK_SET) < 0)
        return complain_of_system("cannot read again", loading->name, "give it through a pipe");
    return write_all(loading, largest);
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
    code = load(&loading);
    if (code == EXIT_OK && loading.written > 0)
        warn_of_budget(line->directory);
    if (code == EXIT_OK)
        code = report(&loading, line->json);
    load_file_clear(&loading.file);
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
