/* `gossip undo`: take back puts and deletes. */
#include "cmd/base/args/command.h"

#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/console/signals.h"
#include "cmd/base/console/ticker.h"
#include "cmd/base/json_writer.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/common/preview.h"
#include "cmd/verbs/common/undo_hint.h"

constexpr int PRINTED_AT_ONCE = 65536;

#define STALE   "it was written while undo ran"
#define STOPPED "undo has stopped, and may not be able to plan this again"

/* A write of the plan. */
struct planned {
    struct json_values old; /* With the key and its context. */
    /* The key had no value. Pruning its deletes changes its context, although nobody writes. */
    bool may_be_absent;
    bool is_done;   /* It is written, or printed. */
    size_t written; /* Of its values. */
};

struct undoing {
    struct ask question;
    const char *prefix;
    bool writes;
    bool json;

    const char *range;
    struct planned *plan; /* Only with --yes. */
    size_t count;
    size_t capacity;
    uint64_t planned;
    uint64_t written;
    uint64_t skipped;
    uint64_t refused;
    struct undo_hint hint;
    struct text lines;      /* Not printed yet. */
    enum exit_code printed; /* How printing has gone so far. */

    /* While undo writes, a thread waits for signals, because a request can take any time. */
    pthread_t watcher;
    pthread_mutex_t mutex; /* For the plan, the counts and the lines, and for is_over. */
    sigset_t signals;
    sigset_t mask; /* The one from before. */
    bool is_over;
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
    if (step->same_as && !step->why)
        text_print(text, "; %s did the same later, and is undone too", step->same_as);
    text_add(text, "\n");
}

/* An action of a later version counts as a refusal. */
static void note_step(struct undoing *undoing, struct json_step *step, const char *line)
{
    bool is_write = strcmp(step->action, step->old.count > 0 ? "put" : "delete") == 0;
    bool is_skipped = strcmp(step->action, "skip") == 0;
    bool is_refused = !is_write && !is_skipped;

    undoing->planned += is_write;
    undoing->skipped += is_skipped;
    undoing->refused += is_refused;
    if (!undoing->writes || is_refused || (is_write && step->same_as)) {
        if (undoing->json)
            text_print(&undoing->lines, "%s\n", line);
        else
            add_step(&undoing->lines, step);
    }
    if (undoing->writes && is_write) {
        *ROOM_ADD(undoing->plan, undoing->count, undoing->capacity) =
            (struct planned){.old = step->old, .may_be_absent = step->is_absent};
        step->old = (struct json_values){};
    }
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

/* Prints the whole old value, because the node may have pruned it by now. */
static void give_up(struct undoing *undoing, struct planned *planned, const char *reason,
                    const char *why)
{
    const struct json_values *old = &planned->old;
    struct text *lines = &undoing->lines;

    planned->is_done = true;
    undoing->refused++;
    if (undoing->json) {
        json_open(lines, nullptr);
        json_put_string(lines, "key", old->key);
        json_put_string(lines, "action", "refuse");
        json_put_read_values(lines, "old", old);
        json_put_string(lines, "reason", reason);
        json_put_string(lines, "why", why);
        json_close_line(lines);
    } else {
        preview_begin_line(lines, reason, old->key);
        text_print(lines, "%s%s", why, old->count > 0 ? "; before " : "");
        for (size_t i = 0; i < old->count; i++) {
            text_add(lines, i > 0 ? " | " : "");
            text_add_escaped(lines, old->items[i].data, old->items[i].size, TEXT_ESCAPE_TERMINAL);
        }
        text_add(lines, "\n");
    }
    if (lines->size >= PRINTED_AT_ONCE)
        print_lines(undoing);
}

static void give_up_rest(struct undoing *undoing)
{
    for (size_t i = 0; i < undoing->count; i++)
        if (!undoing->plan[i].is_done)
            give_up(undoing, &undoing->plan[i], "stopped", STOPPED);
}

/* Returns the signal that ends undo, or 0 after end_watch(). After SIGHUP nobody may see the old
 * values, so undo goes on and writes them. */
static int await_ending(struct undoing *undoing)
{
    bool is_over = false;
    int number;

    while (!is_over && sigwait(&undoing->signals, &number) == 0) {
        if (number != SIGHUP)
            return number;
        pthread_mutex_lock(&undoing->mutex);
        is_over = undoing->is_over;
        pthread_mutex_unlock(&undoing->mutex);
    }
    return 0;
}

static void *watch_signals(void *context)
{
    struct undoing *undoing = context;
    int number = await_ending(undoing);

    if (number == 0)
        return nullptr;
    pthread_mutex_lock(&undoing->mutex);
    give_up_rest(undoing);
    print_lines(undoing);
    complain("undo: stopped by a signal, with at least %" PRIu64
             " of %zu written; repeat the command to go on, or put the old values that it has "
             "printed",
             undoing->written, undoing->count);
    /* Further signals stay blocked until here, because timeout(1) sends its own twice. */
    raise(number);
    pthread_sigmask(SIG_SETMASK, &undoing->mask, nullptr);
    abort(); /* The signal was neither blocked nor ignored. */
}

/* Returns false after an error message. */
static bool begin_watch(struct undoing *undoing)
{
    static const int endings[] = {SIGINT, SIGTERM};
    struct sigaction action;

    pthread_sigmask(SIG_SETMASK, nullptr, &undoing->mask);
    sigemptyset(&undoing->signals);
    sigaddset(&undoing->signals, SIGHUP);
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++)
        if (sigaction(endings[i], nullptr, &action) == 0 &&
            action.sa_handler == signals_usual_handler(endings[i]) &&
            !sigismember(&undoing->mask, endings[i]))
            sigaddset(&undoing->signals, endings[i]);
    pthread_sigmask(SIG_BLOCK, &undoing->signals, nullptr);
    if (pthread_create(&undoing->watcher, nullptr, watch_signals, undoing) == 0)
        return true;
    pthread_sigmask(SIG_SETMASK, &undoing->mask, nullptr);
    complain("undo: cannot start a thread, so nothing was written; check the limits of this "
             "process");
    return false;
}

/* Call this with the mutex, which it releases. */
static void end_watch(struct undoing *undoing)
{
    undoing->is_over = true;
    pthread_kill(undoing->watcher, SIGHUP);
    pthread_mutex_unlock(&undoing->mutex);
    pthread_join(undoing->watcher, nullptr);
    /* The thread took one SIGHUP. If the terminal sent one too, the other is still pending. */
    sigaddset(&undoing->mask, SIGHUP);
    pthread_sigmask(SIG_SETMASK, &undoing->mask, nullptr);
}

static enum exit_code take_result(void *taker, const struct batcher_result *result)
{
    struct undoing *undoing = taker;
    struct planned *planned = &undoing->plan[result->tag];

    pthread_mutex_lock(&undoing->mutex);
    if (result->dot) {
        undo_hint_note(&undoing->hint, result->key, result->dot);
        planned->is_done = ++planned->written >= planned->old.count;
        undoing->written += planned->is_done;
        ticker_count("keys", undoing->written, undoing->planned);
    } else if (!planned->may_be_absent) {
        give_up(undoing, planned, "stale", STALE);
    }
    planned->may_be_absent = false;
    pthread_mutex_unlock(&undoing->mutex);
    return EXIT_OK;
}

/* Sends the writes that are not done, with this condition. */
static enum exit_code send_writes(struct undoing *undoing, struct batcher *batcher,
                                  enum gossip_condition condition)
{
    enum exit_code code = EXIT_OK;

    for (size_t i = 0; i < undoing->count && code == EXIT_OK; i++) {
        const struct json_values *old = &undoing->plan[i].old;
        struct batch_row row = batcher_row_of(old, 0);
        bool is_done;

        pthread_mutex_lock(&undoing->mutex);
        is_done = undoing->plan[i].is_done;
        pthread_mutex_unlock(&undoing->mutex);
        row.context = condition == GOSSIP_IF_UNCHANGED ? old->context : nullptr;
        row.condition = condition;
        if (!is_done)
            code = old->count > 1 ? batcher_add_conflict(batcher, old, old->context, condition, i)
                                  : batcher_add(batcher, &row, i);
    }
    return code == EXIT_OK ? batcher_flush(batcher) : code;
}

/* Whether a second run would find the range. This asks for the plan of one key. Once undo has
 * written, the answer is of no use: those events can make the node prune the range at any time. */
static bool can_plan_again(const struct undoing *undoing, const char *directory)
{
    struct explanation ignored;
    struct ask question = {
        .method = "GET",
        .path = "/v1/undo",
        .arguments = {{"range", undoing->range}, {"key", undoing->plan[0].old.key}},
        .drops_answer = true,
        .explanation = &ignored};

    return ask(&question, directory) == EXIT_OK;
}

static enum exit_code write_plan(struct undoing *undoing, const char *directory)
{
    struct batcher batcher = {.directory = directory,
                              .question = {.retry_ms = undoing->question.retry_ms,
                                           .has_limit = undoing->question.has_limit,
                                           .writes = true,
                                           .unsure = "more keys may be written"},
                              .take = take_result,
                              .taker = undoing};
    enum exit_code code;
    bool gives_up;

    if (!begin_watch(undoing))
        return EXIT_MEMORY;
    code = send_writes(undoing, &batcher, GOSSIP_IF_UNCHANGED);
    if (code == EXIT_OK)
        code = send_writes(undoing, &batcher, GOSSIP_IF_ABSENT);
    gives_up = code != EXIT_OK && (undoing->written > 0 || !can_plan_again(undoing, directory));
    pthread_mutex_lock(&undoing->mutex);
    if (gives_up)
        give_up_rest(undoing);
    print_lines(undoing);
    end_watch(undoing);
    if (code != EXIT_OK && batcher.failed_tag < undoing->count)
        complain("undo: stopped at the key %s, with %" PRIu64
                 " of %zu written; repeat the command to go on, or narrow it with --key",
                 keyed_quote(undoing->plan[batcher.failed_tag].old.key).text, undoing->written,
                 undoing->count);
    batcher_clear(&batcher);
    return code;
}

static void add_summary(struct undoing *undoing)
{
    uint64_t writes = undoing->writes ? undoing->written : undoing->planned;
    uint64_t keys = writes + undoing->skipped + undoing->refused;
    struct text *lines = &undoing->lines;

    if (undoing->json) {
        json_open(lines, nullptr);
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
    if (code == EXIT_OK && undoing->count > 0)
        code = write_plan(undoing, directory);
    if (code == EXIT_OK)
        add_summary(undoing);
    print_lines(undoing);
    if (code == EXIT_OK)
        code = undoing->printed;
    if (code != EXIT_OK || !undoing->writes || undoing->refused == 0)
        return code;
    complain("undo: some keys are not undone; look at each with `gossip get --history KEY`, and "
             "write what is right");
    return EXIT_CONFLICT;
}

static enum exit_code run(struct command_line *line)
{
    struct undoing undoing = {
        .mutex = PTHREAD_MUTEX_INITIALIZER,
        .question = {.method = "GET",
                     .path = "/v1/undo",
                     .retry_ms = ASK_RETRY_MS,
                     .unsure = "if it still runs, a floor or a cut has outdated the plan; nothing "
                               "was written, so try again"}};
    enum exit_code code;

    if (!command_line_read(line, &undoing) || !command_line_check(line, 1, 1))
        return line->code;
    undoing.json = line->json;
    undoing.range = line->arguments[0];
    undoing.question.wants_complete |= undoing.writes;
    ask_add(&undoing.question, "range", undoing.range);
    ask_add(&undoing.question, "key", undoing.prefix);
    ask_add_number(&undoing.question, "brief", undoing.writes);
    code = undo(&undoing, line->directory);
    undo_hint_finish(&undoing.hint, line->directory);
    for (size_t i = 0; i < undoing.count; i++)
        json_values_clear(&undoing.plan[i].old);
    free(undoing.plan);
    return code;
}

static const struct command_option options[] = {
    {.name = "key",
     OPTION_BY(keyed_read_prefix, struct undoing, prefix),
     .value = "PREFIX",
     .offers = OFFER_KEY,
     .text = "only keys that begin with PREFIX"},
    {.name = "yes",
     OPTION_FLAG(struct undoing, writes),
     .text = "make a new plan, and carry it out"},
    ASK_COMPLETE_OPTION(struct undoing),
    ASK_PARTIAL_OPTION(struct undoing),
    KEYED_TIMEOUT_OPTION(struct undoing),
    {.name = nullptr},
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
        "A key that has got other bytes since is skipped. A later write of the same bytes is "
        "undone\n"
        "too, and named; so undo several mistakes from the newest to the oldest. A key whose old\n"
        "value is in doubt is refused; with --yes, undo names it, writes the others, and exits "
        "with\n"
        "5.\n"
        "\n"
        "If the key had several values, as before a resolve, it gets them all again.\n"
        "\n"
        "A range includes the writes of all clients of its node. Undo is not atomic, but you can\n"
        "repeat it while the events are not pruned.\n",
    .json = "one object for each key, and with --yes only for the refused ones and those with "
            "same_as: key, action (put, "
            "delete, skip or refuse), and where they apply now, old, reason, why, same_as and "
            "context; then "
            "one with keys, planned, written, skipped, refused, and the range of its own writes",
    .options = options,
    .examples = "  gossip undo --dir n1 n1:41..n1:153 --key price/\n"
                "  gossip undo --dir n1 n2:9 --yes\n",
    .run = run,
};
