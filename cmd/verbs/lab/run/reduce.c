#include "cmd/verbs/lab/run/reduce.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/verbs/lab/run/failure_signature.h"
#include "cmd/verbs/lab/run/workers.h"

/* Nodes that have lost each other try again once a minute. */
constexpr int PATIENCE_MS = 2 * 60 * 1000;

/* What a play finds. It is the exit code of its process. */
enum finding {
    FOUND_NOTHING = 100,
    FOUND_SAME,    /* It fails in the same way. */
    FOUND_LATE,    /* With patience, the check passes. */
    FOUND_LASTING, /* It fails also then, ... */
    FOUND_LOST,    /* ... and of no-loss: an event is on no disk any more. */
};

/* The failure that must stay. */
struct goal {
    uint64_t seed;
    unsigned line;
    struct failure_signature *signature;
    bool can_wait;
    int later; /* What is found with patience. */
};

/* Lets the check wait, and drops all that follows it. Returns the check. */
static const struct statement *add_patience(struct script *script, unsigned line)
{
    struct statement *check = script->statements;

    while (check->line != line)
        check++;
    check->within_ms += PATIENCE_MS;
    check->is_within = true;
    for (struct statement *later = check + 1; later < script->statements + script->count; later++)
        later->is_dropped = true;
    return check;
}

static bool has_lost_event(const struct journal *journal)
{
    for (uint32_t event = 0; event < journal->event_count; event++) {
        unsigned node = 0;

        while (node < journal->node_count && !journal_has(journal, node, event))
            node++;
        if (node == journal->node_count && journal->events[event].is_payload)
            return true;
    }
    return false;
}

/* Its process ends after this, so nothing is freed. */
static enum finding play_once(struct script *script, const struct goal *goal, bool is_patient)
{
    bool is_of_loss = is_patient && add_patience(script, goal->line)->expectation == EXPECT_NO_LOSS;
    struct journal journal;
    struct outcome outcome;
    struct stage *stage;

    journal_start(&journal, script->node_count);
    stage = stage_sim_open(script, goal->seed, &journal, nullptr);
    if (!stage)
        return FOUND_NOTHING;
    play(script, goal->seed, stage, &outcome);
    for (size_t i = 0; i < outcome.count; i++) {
        const struct check *check = &outcome.checks[i];

        if (check->passed || check->was_not_reached || check->line != goal->line)
            continue;
        if (is_patient)
            return is_of_loss && has_lost_event(&journal) ? FOUND_LOST : FOUND_LASTING;
        if (failure_signature_is_kept(goal->signature,
                                      failure_signature_take(script, &journal, check)))
            return FOUND_SAME;
    }
    return is_patient ? FOUND_LATE : FOUND_NOTHING;
}

/* Plays what is left of script as it will be saved: a dropped clone then leaves no node behind. */
static enum finding play_saved(const struct script *script, const struct goal *goal,
                               bool is_patient)
{
    struct explanation explanation;
    struct text text = {};
    struct script saved;

    script_print(script, &text);
    if (!script_read(&saved, script->name, text.data, text.size, &explanation))
        return FOUND_NOTHING;
    for (size_t i = 0, kept = 0; i < script->count && kept < saved.count; i++)
        if (!script->statements[i].is_dropped)
            saved.statements[kept++].line = script->statements[i].line;
    return play_once(&saved, goal, is_patient);
}

/* Plays script in another process. Returns an enum finding, or how that process has crashed. */
static int find(const struct script *script, const struct goal *goal, bool is_patient)
{
    pid_t pid = worker_fork(SIGKILL);

    if (pid == 0)
        _exit(play_saved(script, goal, is_patient));
    return pid < 0 ? FOUND_NOTHING : child_wait(pid);
}

/* An event that is lost must not become one that is still on its way. */
static bool fails(struct script *script, const struct goal *goal)
{
    struct explanation explanation;

    return script_check(script, &explanation) && find(script, goal, false) == FOUND_SAME &&
           (!goal->can_wait || find(script, goal, true) == goal->later);
}

/* Gives each statement a fixed time if it can happen at one time only. So it does not move when a
 * statement before it is dropped. */
static void settle_times(struct script *script)
{
    uint64_t now_ms = 0;
    bool is_known = true;
    bool follows_write = false;

    for (size_t i = 0; i < script->count; i++) {
        struct statement *statement = &script->statements[i];

        if (statement_has(statement, TRAIT_SETTING))
            continue;
        if (statement->is_at && !statement->is_relative) {
            now_ms = statement->at_ms;
            is_known = true;
        } else if (statement->is_at) {
            now_ms += statement->at_ms;
            is_known = is_known && !statement->is_time_drawn;
        }
        follows_write = (follows_write && !statement->is_at) ||
                        statement_has(statement, TRAIT_WRITES) || statement->kind == STATEMENT_LOAD;
        /* With a time, a kill would no longer wait for the write. */
        if (is_known && now_ms > 0 && !(follows_write && statement_has(statement, TRAIT_PATIENT))) {
            statement->is_at = true;
            statement->is_relative = false;
            statement->at_ms = now_ms;
        }
        now_ms += statement_lasts_ms(statement);
        if (statement->is_within)
            is_known = false;
    }
}

/* Drops up to count statements from first on, but not `nodes` and not the line needed. Marks them
 * in ret_dropped, and returns how many there are. */
static size_t drop(struct script *script, size_t first, size_t count, unsigned needed,
                   bool *ret_dropped)
{
    size_t dropped = 0;

    for (size_t i = first; i < first + count && i < script->count; i++) {
        struct statement *statement = &script->statements[i];

        ret_dropped[i] = !statement->is_dropped && statement->line != needed &&
                         statement->kind != STATEMENT_NODES;
        statement->is_dropped = statement->is_dropped || ret_dropped[i];
        dropped += ret_dropped[i];
    }
    return dropped;
}

static void take_back(struct script *script, size_t first, size_t count, const bool *dropped)
{
    for (size_t i = first; i < first + count && i < script->count; i++)
        if (dropped[i])
            script->statements[i].is_dropped = false;
}

static size_t count_left(const struct script *script)
{
    size_t left = 0;

    for (size_t i = 0; i < script->count; i++)
        left += !script->statements[i].is_dropped;
    return left;
}

/* Returns how many candidates were played. */
static unsigned drop_all(struct script *script, const struct goal *goal, reduce_progress *progress,
                         void *context)
{
    static bool dropped[SCRIPT_STATEMENTS_MAX];
    char line[128];
    unsigned tries = 1;
    bool any = true;

    for (size_t size = script->count; size > 0; size = any && size == 1 ? 1 : size / 2) {
        any = false;
        /* Begin at the end: no statement needs a later one. */
        for (size_t end = script->count; end > 0; end = end > size ? end - size : 0) {
            size_t first = end > size ? end - size : 0;

            if (drop(script, first, end - first, goal->line, dropped) == 0)
                continue;
            tries++;
            if (fails(script, goal)) {
                any = true;
                snprintf(line, sizeof(line), "%zu statements are left, after %u runs",
                         count_left(script), tries);
                if (progress)
                    progress(context, line);
            } else {
                take_back(script, first, end - first, dropped);
            }
        }
    }
    return tries;
}

unsigned reduce(struct script *script, const struct report *failed, reduce_progress *progress,
                void *context)
{
    const struct check *failure = outcome_failure(failed->outcome);
    struct goal goal = {.seed = failed->seed,
                        .line = failure->line,
                        .signature =
                            failure_signature_take(failed->script, failed->journal, failure)};
    struct explanation explanation;
    unsigned tries = 0;

    settle_times(script);
    goal.can_wait = failure_signature_can_wait(script_statement_in(script, goal.line));
    if (script_check(script, &explanation) && find(script, &goal, false) == FOUND_SAME) {
        goal.later = goal.can_wait ? find(script, &goal, true) : FOUND_NOTHING;
        tries = drop_all(script, &goal, progress, context);
    }
    failure_signature_destroy(goal.signature);
    return tries;
}
