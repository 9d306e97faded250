#include "cmd/args/command.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/output.h"
#include "cmd/base/ticker.h"
#include "cmd/verbs/keyed.h"
#include "cmd/verbs/preview.h"
#include "cmd/verbs/undo_hint.h"

enum { PRINTED_AT_ONCE = 65536 };

#define STALE "it was written while undo ran"

struct undoing {
    struct ask question;
    const char *prefix;
    bool writes;
    bool json;

    struct json_values *plan; /* With --yes: each key with its context, and its old value if any. */
    size_t count;
    size_t capacity;
    uint64_t planned;
    uint64_t written;
    uint64_t skipped;
    uint64_t refused;
    struct undo_hint hint;
    struct text lines;      /* Not printed yet. */
    enum exit_code printed; /* How printing has gone so far. */
};

static void print_lines(struct undoing *undoing)
{
    if (undoing->printed == EXIT_OK && (undoing->lines.size > 0 || undoing->lines.failed))
        undoing->printed = output_print(&undoing->lines);
    text_clear(&undoing->lines);
}

static void add_step(struct text *text, const struct json_step *step)
{
    bool is_refused = strcmp(step->action, "refuse") == 0;

    preview_begin_line(text, step->action, step->old.key);
    if (step->why)
        text_print(text, "%s%s", step->why, is_refused ? "; now " : "");
    if (!step->why || is_refused) {
        preview_add_values(text, &step->now, is_refused);
        if (step->old.count > 0) {
            text_add(text, is_refused ? ", before " : " -> ");
            preview_add_values(text, &step->old, true);
        }
    }
    text_add(text, "\n");
}

/* An action of a later version counts as a refusal. */
static void note_step(struct undoing *undoing, struct json_step *step, const char *line)
{
    bool is_write =
        step->old.count <= 1 && strcmp(step->action, step->old.count == 1 ? "put" : "delete") == 0;
    bool is_skipped = strcmp(step->action, "skip") == 0;
    bool is_refused = !is_write && !is_skipped;

    undoing->planned += is_write;
    undoing->skipped += is_skipped;
    undoing->refused += is_refused;
    if (undoing->writes && is_write) {
        *ROOM_ADD(undoing->plan, undoing->count, undoing->capacity) = step->old;
        step->old = (struct json_values){0};
    }
    if (undoing->writes && !is_refused)
        return;
    if (undoing->json)
        text_print(&undoing->lines, "%s\n", line);
    else
        add_step(&undoing->lines, step);
    if (undoing->lines.size >= PRINTED_AT_ONCE)
        print_lines(undoing);
}

static bool take_step(void *undoing, const char *line, size_t size)
{
    struct json_step step;
    bool is_read = json_read_step(line, size, &step);

    if (is_read)
        note_step(undoing, &step, line);
    json_step_clear(&step);
    return is_read;
}

static enum exit_code take_result(void *taker, const struct batcher_result *result)
{
    struct undoing *undoing = taker;
    struct text *lines = &undoing->lines;

    if (result->dot) {
        undo_hint_note(&undoing->hint, result->key, result->dot);
        ticker_count("keys", ++undoing->written, undoing->planned);
        return EXIT_OK;
    }
    undoing->refused++;
    if (undoing->json) {
        json_open(lines, NULL);
        json_put_string(lines, "key", result->key);
        json_put_string(lines, "action", "refuse");
        json_put_string(lines, "reason", "stale");
        json_put_string(lines, "why", STALE);
        json_close_line(lines);
    } else {
        preview_begin_line(lines, "stale", result->key);
        text_add(lines, STALE "\n");
    }
    return EXIT_OK;
}

static enum exit_code write_plan(struct undoing *undoing, const char *directory)
{
    struct batcher batcher = {.directory = directory,
                              .question = {.retry_ms = undoing->question.retry_ms,
                                           .writes = true,
                                           .unsure = "more keys may be written"},
                              .take = take_result,
                              .taker = undoing};
    enum exit_code code = EXIT_OK;
    struct text key = {0};

    for (size_t i = 0; i < undoing->count && code == EXIT_OK; i++) {
        const struct json_values *old = &undoing->plan[i];
        struct batch_row row = batcher_row_of(old, 0);

        row.context = old->context;
        row.condition = GOSSIP_IF_UNCHANGED;
        code = batcher_add(&batcher, &row, i);
    }
    if (code == EXIT_OK)
        code = batcher_flush(&batcher);
    if (code != EXIT_OK && batcher.failed_tag < undoing->count) {
        text_add_quoted(&key, undoing->plan[batcher.failed_tag].key);
        complain("undo: stopped at the key %s, with %" PRIu64
                 " of %zu written; repeat the command to go on, or narrow it with --key",
                 room_text(&key), undoing->written, undoing->count);
    }
    text_clear(&key);
    batcher_clear(&batcher);
    return code;
}

static void add_summary(struct undoing *undoing)
{
    uint64_t writes = undoing->writes ? undoing->written : undoing->planned;
    uint64_t keys = writes + undoing->skipped + undoing->refused;
    struct text *lines = &undoing->lines;

    if (undoing->json) {
        json_open(lines, NULL);
        json_put_number(lines, "keys", keys);
        json_put_number(lines, "planned", undoing->planned);
        json_put_number(lines, "written", undoing->written);
        json_put_number(lines, "skipped", undoing->skipped);
        json_put_number(lines, "refused", undoing->refused);
        undo_hint_put(&undoing->hint, lines);
        json_close_line(lines);
        return;
    }
    text_print(lines,
               "%" PRIu64 " key%s: %" PRIu64 " %s, %" PRIu64 " skipped, %" PRIu64 " refused\n",
               keys, keys == 1 ? "" : "s", writes, undoing->writes ? "written" : "to write",
               undoing->skipped, undoing->refused);
    if (!undoing->writes && writes > 0)
        text_add(lines, "nothing was written; add --yes\n");
}

static enum exit_code undo(struct undoing *undoing, const char *directory)
{
    /* The whole plan comes first, because our own writes can make the node prune the range. */
    enum exit_code code = keyed_ask_lines(undoing->question, directory, take_step, undoing);

    print_lines(undoing);
    if (code == EXIT_OK)
        code = undoing->printed;
    if (code == EXIT_OK)
        code = write_plan(undoing, directory);
    if (code == EXIT_OK)
        add_summary(undoing);
    print_lines(undoing);
    if (code == EXIT_OK)
        code = undoing->printed;
    if (code != EXIT_OK || !undoing->writes || undoing->refused == 0)
        return code;
    complain("undo: some keys are not undone; look at each with `gossip get --history KEY`, and "
             "put the right value");
    return EXIT_CONFLICT;
}

static enum exit_code run(struct command_line *line)
{
    struct undoing undoing = {
        .question = {.method = "GET",
                     .path = "/v1/undo",
                     .retry_ms = ASK_RETRY_MS,
                     .unsure = "if it still runs, a floor or a cut has outdated the plan; nothing "
                               "was written, so try again"}};
    enum exit_code code;

    if (!command_line_read(line, &undoing) || !command_line_check(line, 1, 1))
        return line->code;
    undoing.json = line->json;
    ask_add(&undoing.question, "range", line->arguments[0]);
    ask_add(&undoing.question, "key", undoing.prefix);
    ask_add_number(&undoing.question, "brief", undoing.writes);
    code = undo(&undoing, line->directory);
    undo_hint_finish(&undoing.hint, line->directory);
    for (size_t i = 0; i < undoing.count; i++)
        json_values_clear(&undoing.plan[i]);
    free(undoing.plan);
    return code;
}

static const struct command_option options[] = {
    {.name = "key",
     OPTION_BY(keyed_read_prefix, struct undoing, prefix),
     .since = 5,
     .value = "PREFIX",
     .offers = OFFER_KEY,
     .text = "only keys that begin with PREFIX"},
    {.name = "yes",
     OPTION_FLAG(struct undoing, writes),
     .since = 5,
     .text = "make a new plan, and carry it out"},
    ASK_COMPLETE_OPTION(struct undoing),
    KEYED_TIMEOUT_OPTION(struct undoing,
                         "the node indexes its keys, or lacks its values for --complete"),
    {.name = NULL},
};

const struct command command_undo = {
    .name = "undo",
    .group = GROUP_VALUES,
    .offers = OFFER_DOT,
    .is_long = true,
    .summary = "take back puts and deletes",
    .usage = "[--dir D] [--key PREFIX] [--yes] [OPTION]... (EVENT | FIRST..LAST)",
    .text =
        "Gives each key the value that it would have without these events of one author. It shows\n"
        "its plan, and writes only with --yes. Needs a running node.\n",
    .notes =
        "A key that was written again since is skipped. A key whose old value is in doubt is\n"
        "refused; with --yes, undo names it, writes the others, and exits with 5.\n"
        "\n"
        "A range includes the writes of all clients of its node. Undo is not atomic, but you can\n"
        "repeat it while the events are not pruned.\n",
    .json = "one object for each key, and with --yes only for the refused ones: key, action (put, "
            "delete, skip or refuse), and where they apply now, old, reason, why and context; then "
            "one with keys, planned, written, skipped, refused, and the range of its own writes",
    .options = options,
    .examples = "  gossip undo --dir n1 n1:41..n1:153 --key price/\n"
                "  gossip undo --dir n1 n2:9 --yes\n",
    .run = run,
};
