/*
 * We keep no copy of the values. One request follows the view until a run is due. A second one
 * fetches all values for the program, and the next follows from its cursor. So no connection is
 * open while the program runs, and a slow program holds no pruning back.
 */
#include "cmd/verbs/follow/view_command.h"

#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/signals.h"
#include "cmd/base/now.h"
#include "gossip/base/crypto.h"
#include "gossip/base/least.h"

constexpr int QUIET_MS = 200;
constexpr int LATEST_MS = 5000;

#define NEVER UINT64_MAX

struct reloading {
    struct view_follower *follower;
    struct program *program;
    struct program_job job;
    struct text cursor;             /* Of the values that were last fetched. */
    struct text values;             /* For the program. */
    size_t keys_size;               /* Of values, without the line "current". */
    bool is_complete;               /* The node has its values, as of this connection. */
    bool has_told;                  /* That it lacks them. */
    uint64_t first_ms;              /* The first change since the last run, or NEVER; */
    uint64_t last_ms;               /* and the last one. */
    uint64_t retry_ms;              /* When to repeat a run that has failed, or NEVER. */
    uint64_t due_ms;                /* When to run. */
    uint8_t done[GOSSIP_HASH_SIZE]; /* The hash of the values, if job.is_done. */
};

static void tell_of_lack(struct reloading *reloading, bool lacks)
{
    if (lacks && !reloading->has_told)
        complain("view: the node lacks its values; the command runs when it has them");
    reloading->has_told = lacks;
}

static void note_completeness(struct reloading *reloading, const char *line)
{
    static const char mark[] = "\"incomplete\":true";

    reloading->is_complete = !memmem(line, strcspn(line, "\n"), mark, strlen(mark));
    tell_of_lack(reloading, !reloading->is_complete);
}

static bool take_changes(void *taker, char *lines, char *end)
{
    struct reloading *reloading = taker;
    uint64_t now = now_ms();

    for (char *line = lines; line < end; line = strchr(line, '\n') + 1) {
        if (view_line_cursor(line)) {
            note_completeness(reloading, line);
        } else {
            reloading->first_ms = least(reloading->first_ms, now);
            reloading->last_ms = now;
        }
    }
    if (!reloading->is_complete)
        reloading->due_ms = NEVER;
    else if (reloading->first_ms == NEVER)
        reloading->due_ms = reloading->retry_ms;
    else
        reloading->due_ms = least(reloading->last_ms + QUIET_MS, reloading->first_ms + LATEST_MS);
    return now < reloading->due_ms;
}

/* Returns when reloading->due_ms has come, or the request has ended. */
static enum exit_code await_changes(struct reloading *reloading)
{
    struct ask question = reloading->follower->question;

    reloading->is_complete = false;
    reloading->due_ms = NEVER;
    reloading->follower->take = take_changes;
    question.plain = false;
    question.until_ms = &reloading->due_ms;
    /* A new node does not answer until it has them. */
    if (reloading->cursor.size == 0 && ask_lacks_values(reloading->follower->directory))
        tell_of_lack(reloading, true);
    ask_add(&question, "after", reloading->cursor.data);
    return view_follower_ask(reloading->follower, question);
}

static bool take_values(void *taker, char *lines, char *end)
{
    struct reloading *reloading = taker;

    for (char *line = lines; line < end; line = strchr(line, '\n') + 1)
        if (view_line_cursor(line))
            reloading->keys_size = reloading->values.size + (size_t)(line - lines);
    text_add_bytes(&reloading->values, lines, (size_t)(end - lines));
    return !reloading->values.failed;
}

/* Pruning can make a view begin again. The program gets only what follows the last "reset". */
static char *find_last_reset(char *lines, const char *end)
{
    size_t size = strcspn(lines, "\n") + 1;
    char *last = lines;

    for (char *line = lines; line < end; line = strchr(line, '\n') + 1)
        if (strncmp(line, lines, size) == 0)
            last = line;
    return last;
}

static enum exit_code fetch_values(struct reloading *reloading)
{
    struct ask question = reloading->follower->question;
    enum exit_code code;
    char *cursor;

    reloading->keys_size = 0;
    reloading->follower->take = take_values;
    ask_add(&question, "dump", "1");
    ask_add(&question, "complete", "1");
    code = view_follower_ask(reloading->follower, question);
    if (code == EXIT_OK && reloading->keys_size > 0 && !reloading->values.failed) {
        cursor = view_line_cursor(reloading->values.data + reloading->keys_size);
        text_clear(&reloading->cursor);
        text_add_bytes(&reloading->cursor, cursor, strcspn(cursor, VIEW_CURSOR_END));
    }
    if (reloading->values.failed || reloading->cursor.failed)
        return complain_of_memory("no memory for the values");
    return code == EXIT_OK && reloading->keys_size == 0 ? EXIT_NO_NODE : code;
}

static bool set_prefix(const void *prefix)
{
    return program_set("GOSSIP_PREFIX", prefix);
}

/* A restart of the node can show all keys again. If they are as they were, nothing runs. */
static enum exit_code run(struct reloading *reloading)
{
    struct program_job *job = &reloading->job;
    char *end = reloading->values.data + reloading->keys_size;
    char *start = find_last_reset(reloading->values.data, end);
    uint8_t hash[GOSSIP_HASH_SIZE];
    enum exit_code code;
    sigset_t signals;

    reloading->first_ms = NEVER;
    gossip_crypto_sodium()->hash(hash, &(struct gossip_piece){start, (size_t)(end - start)}, 1);
    if (job->is_done && memcmp(hash, reloading->done, sizeof(hash)) == 0)
        return EXIT_OK;
    memcpy(reloading->done, hash, sizeof(hash));
    job->input = start;
    job->input_size = reloading->values.size - (size_t)(start - reloading->values.data);
    signals_to_end(&signals);
    sigprocmask(SIG_BLOCK, &signals, nullptr);
    code = program_try(reloading->program, job);
    sigprocmask(SIG_UNBLOCK, &signals, nullptr);
    reloading->retry_ms = job->is_done ? NEVER : now_ms() + job->pause_ms;
    return code;
}

/* Between two runs there is nothing to save. */
static void end_at_once(int)
{
    _exit(EXIT_OK);
}

static void prepare_signals(struct program *program, const char *directory)
{
    sigset_t signals;

    sigprocmask(SIG_BLOCK, nullptr, &program->mask);
    program_prepare(program, "view", directory);
    signals_to_end(&signals);
    for (int number = 1; number < NSIG; number++)
        if (sigismember(&signals, number) == 1)
            signal(number, end_at_once);
    sigprocmask(SIG_UNBLOCK, &signals, nullptr);
}

enum exit_code view_command_run(struct view_follower *follower, struct program *program)
{
    struct reloading reloading = {.follower = follower,
                                  .program = program,
                                  .job = {.prepare = set_prefix,
                                          .context = follower->prefix,
                                          .name = "the present values",
                                          .stays = "it has not taken them"},
                                  .first_ms = NEVER,
                                  .retry_ms = NEVER};
    enum exit_code code = EXIT_OK;

    follower->taker = &reloading;
    follower->question.outlasts = true;
    prepare_signals(program, follower->directory);
    while (code == EXIT_OK && !program->is_interrupted) {
        code = await_changes(&reloading);
        if ((code == EXIT_OK || code == EXIT_NO_NODE) && now_ms() >= reloading.due_ms)
            code = fetch_values(&reloading);
        else if (code == EXIT_OK)
            code = EXIT_NO_NODE;
        code = code == EXIT_OK ? run(&reloading) : view_follower_outlast(follower, code);
        text_clear(&reloading.values);
    }
    text_clear(&reloading.cursor);
    return code;
}
