#include "cmd/lab/sim/script/script_check.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/text.h"
#include "cmd/base/units.h"
#include "cmd/lab/sim/script/script_reader.h"
#include "gossip/base/least.h"

constexpr int OVERLAPS_MAX = 100; /* Turns of one repeated fault that last at the same time. */

struct check {
    const struct script *script;
    enum process processes[SCRIPT_NODES_MAX]; /* As far as the script itself tells. */
    unsigned changed[SCRIPT_NODES_MAX];       /* The line that last changed it; 0: none. */
    /* What has made the last backup; 0: there is none. */
    enum statement_kind backups[SCRIPT_NODES_MAX];
    struct node_set started; /* These have run for certain. */
    struct node_set pool;    /* The seed chooses guests from these, and few run at once. */
    bool has_double[SCRIPT_NODES_MAX]; /* Two nodes have this key, so one of them will end. */
    uint64_t earliest_ms;              /* Earliest time of the present statement. */
    uint64_t latest_ms;
    uint64_t end_ms; /* The latest time at which the run ends. */
    uint64_t events;
    struct explanation *explanation;
};

#define fail(check, line, ...) script_fail((check)->script, line, (check)->explanation, __VA_ARGS__)

/* ---- Time. ---- */

/* When a statement that begins at begin_ms is over, with its repetitions and its `for`. */
static uint64_t end_of(const struct statement *statement, uint64_t begin_ms)
{
    bool is_fixed = statement->until_ms > 0 && !statement->is_lasting;

    return (is_fixed ? 0 : begin_ms) + statement->until_ms + statement->for_ms;
}

/* Whether the statement can be over in time. Earlier expectations count as true at once:
 * mostly they are, and a script can have many. */
static bool ends_in_time(const struct check *check, const struct statement *statement)
{
    return check->earliest_ms + statement->within_ms <= SCRIPT_TIME_MAX &&
           end_of(statement, check->earliest_ms) <= SCRIPT_TIME_MAX;
}

static bool check_time(struct check *check, const struct statement *statement)
{
    if (statement->is_at && statement->is_relative) {
        check->earliest_ms += statement->is_time_drawn ? 0 : statement->at_ms;
        check->latest_ms += statement->at_ms;
    } else if (statement->is_at) {
        if (statement->at_ms < check->latest_ms)
            return fail(check, statement->line,
                        "found at %s, expected a time from %s on, where the lines before may end",
                        units_write_seconds(statement->at_ms).text,
                        units_write_seconds(check->latest_ms).text);
        check->earliest_ms = check->latest_ms = statement->at_ms;
    }
    if (statement->until_ms > 0 && !statement->is_lasting && statement->until_ms < check->latest_ms)
        return fail(check, statement->line,
                    "found until %s, expected a time from %s on, where it begins",
                    units_write_seconds(statement->until_ms).text,
                    units_write_seconds(check->latest_ms).text);
    if (end_of(statement, check->latest_ms) > check->end_ms)
        check->end_ms = end_of(statement, check->latest_ms);
    check->earliest_ms += statement_lasts_ms(statement);
    check->latest_ms += statement->within_ms + statement_lasts_ms(statement);
    if (!ends_in_time(check, statement))
        return fail(check, statement->line,
                    "found a script that may take longer, expected at most "
                    "400d");
    if (check->latest_ms > check->end_ms)
        check->end_ms = check->latest_ms;
    return true;
}

/* How often the statement happens. */
static uint64_t times(const struct check *check, const struct statement *statement)
{
    uint64_t ms = statement->until_ms - (statement->is_lasting ? 0 : check->earliest_ms);

    if (statement->kind == STATEMENT_LOAD)
        return ms * statement->number / statement->time_ms + 1;
    return statement->every_ms == 0 ? 1 : ms / statement->every_ms + 1;
}

static bool check_amount(struct check *check, const struct statement *statement)
{
    uint64_t nodes = statement->is_random
                         ? statement->any
                         : node_set_count(node_set_without(statement->nodes, check->pool));

    if (!statement->is_random && nodes < node_set_count(statement->nodes))
        nodes++; /* The player counts the others. */
    if (statement->every_ms > 0 && times(check, statement) > SCRIPT_EVENTS_MAX)
        return fail(check, statement->line,
                    "found what happens %" PRIu64 " times, expected at most "
                    "%d",
                    times(check, statement), SCRIPT_EVENTS_MAX);
    if (statement_has(statement, TRAIT_WRITES))
        check->events += times(check, statement) * statement->number * nodes;
    else if (statement->kind == STATEMENT_LOAD)
        check->events += times(check, statement);
    if (check->events > SCRIPT_EVENTS_MAX)
        return fail(check, statement->line,
                    "found %" PRIu64 " events up to here, expected at most "
                    "%d in a script",
                    check->events, SCRIPT_EVENTS_MAX);
    return true;
}

/* ---- Processes. ---- */

bool statement_fits(enum statement_kind kind, enum process process)
{
    return statement_rows[kind].fits == 0 || (statement_rows[kind].fits >> process & 1) != 0;
}

/* The state of a node's process after the statement. */
static enum process after(const struct statement *statement, enum process process)
{
    if (!statement_has(statement, TRAIT_PROCESSES))
        return statement_has(statement, TRAIT_FATAL) ? PROCESS_UNKNOWN : process;
    if (statement->every_ms > 0 || statement->for_ms > 0 || statement->is_random)
        return PROCESS_UNKNOWN;
    return statement_rows[statement->kind].leaves;
}

static const char *const process_texts[] = {
    [PROCESS_UP] = "runs",           [PROCESS_PAUSED] = "is paused",
    [PROCESS_DOWN] = "does not run", [PROCESS_ABSENT] = "does not exist yet",
    [PROCESS_UNKNOWN] = "may run",
};

static const char *needed_text(enum statement_kind kind)
{
    switch (statement_rows[kind].fits) {
    case 1 << PROCESS_UP | 1 << PROCESS_PAUSED:
        return "one that runs or is paused";
    case 1 << PROCESS_UP | 1 << PROCESS_DOWN:
        return "one that is not paused";
    case 1 << PROCESS_PAUSED:
        return "one that is paused";
    case 1 << PROCESS_DOWN:
        return "one that does not run: stop or kill it first";
    default:
        return "one that runs: start or resume it first";
    }
}

static bool fail_process(const struct check *check, const struct statement *statement,
                         unsigned node, enum process process, const char *since)
{
    return fail(check, statement->line, "found %s, which %s%s, expected %s",
                check->script->nodes[node].name, process_texts[process], since,
                needed_text(statement->kind));
}

/* Whether the lines before have done what the statement needs at this node. */
static bool check_past(struct check *check, const struct statement *statement, unsigned node)
{
    enum statement_kind backup =
        statement->kind == STATEMENT_RESTORE ? STATEMENT_BACKUP : STATEMENT_BACKUP_STORE;
    const char *name = check->script->nodes[node].name;

    if (statement->is_all)
        return true;
    if (statement->kind == STATEMENT_INVITE &&
        (node_set_has(&check->started, node) || check->has_double[node]))
        return fail(
            check, statement->line,
            "found %s, which has run or been cloned, expected a new node: name it after down",
            name);
    if (statement->kind == STATEMENT_RENEW_NODE && check->has_double[node])
        return fail(check, statement->line,
                    "found %s, which shares its key with a clone, expected another node", name);
    if ((statement->kind != STATEMENT_RESTORE && statement->kind != STATEMENT_RESTORE_STORE) ||
        check->backups[node] == backup)
        return true;
    if (check->backups[node] == 0)
        return fail(
            check, statement->line,
            "found %s, of which there is no backup, expected one that a line before backs up",
            name);
    return fail(check, statement->line,
                "found %s, whose last backup is of another kind, expected %s", name,
                backup == STATEMENT_BACKUP ? "gossip restore" : "restore");
}

static bool check_processes(struct check *check, const struct statement *statement)
{
    const struct script *script = check->script;

    for (unsigned i = 0; i < script->node_count; i++) {
        enum process process = check->processes[i];
        char since[48] = "";

        if (statement_has(statement, TRAIT_ORDER) && node_set_has(&statement->others, i) &&
            process != PROCESS_UP && process != PROCESS_UNKNOWN)
            return fail_process(check, statement, i, process, "");
        if (process == PROCESS_UP)
            node_set_add(&check->started, i);
        if (!node_set_has(&statement->nodes, i))
            continue;
        if (statement->kind == STATEMENT_INVITE && !check_past(check, statement, i))
            return false;
        if (!statement->is_all && process != PROCESS_UNKNOWN && statement->every_ms == 0 &&
            !statement_fits(statement->kind, process)) {
            if (check->changed[i] > 0)
                snprintf(since, sizeof(since), " since line %u", check->changed[i]);
            return fail_process(check, statement, i, process, since);
        }
        if (!check_past(check, statement, i))
            return false;
        if (process == PROCESS_ABSENT ||
            (statement->is_all && !statement_fits(statement->kind, process)))
            continue;
        if (after(statement, process) != process) {
            check->processes[i] = after(statement, process);
            check->changed[i] = statement->line;
        }
        if (statement->kind == STATEMENT_BACKUP || statement->kind == STATEMENT_BACKUP_STORE)
            check->backups[i] = statement->kind;
        /* Two processes have one key now, so either may end by itself. */
        check->has_double[i] = check->has_double[i] || statement->kind == STATEMENT_CLONE;
        if (check->has_double[i])
            check->processes[i] = PROCESS_UNKNOWN;
    }
    if (statement->kind == STATEMENT_CLONE) {
        check->processes[statement->copy] = PROCESS_UNKNOWN;
        check->has_double[statement->copy] = true;
    }
    return true;
}

bool script_check_process(const struct script *script, const struct statement *statement,
                          unsigned node, enum process process, struct explanation *explanation)
{
    const struct check check = {.script = script, .explanation = explanation};

    return statement_fits(statement->kind, process) ||
           fail_process(&check, statement, node, process, "");
}

static bool check_repeat(const struct check *check, const struct statement *statement)
{
    if (statement->every_ms == 0)
        return true;
    if (statement->for_ms > OVERLAPS_MAX * statement->every_ms)
        return fail(check, statement->line,
                    "found a fault that lasts more than %d of its turns, expected a shorter one",
                    OVERLAPS_MAX);
    return !statement_has(statement, TRAIT_ONCE) ||
           fail(check, statement->line, "found every before %s, expected it once",
                statement_name(statement->kind));
}

/* Settings must come before all other statements, and without a time. */
static bool check_shape(const struct check *check, const struct statement *statement,
                        bool has_begun)
{
    if (!statement_has(statement, TRAIT_SETTING))
        return true;
    if (statement->is_at)
        return fail(check, statement->line, "found %s at a time, expected it without one",
                    statement_name(statement->kind));
    if (has_begun)
        return fail(check, statement->line, "found %s, expected it before all that happens",
                    statement_name(statement->kind));
    return true;
}

/* The reader has found the get, but it may have been dropped since. */
static bool check_read(const struct check *check, const struct statement *statement)
{
    const struct statement *get = &check->script->statements[statement->read];

    return statement->read == 0 || !get->is_dropped ||
           fail(check, statement->line, "found %s, expected a read that is not left out",
                get->name);
}

bool script_check(struct script *script, struct explanation *explanation)
{
    struct check check = {.script = script, .explanation = explanation};
    bool has_begun = false;

    for (unsigned i = 0; i < script->node_count; i++) {
        check.processes[i] = script->nodes[i].is_copy   ? PROCESS_ABSENT
                             : script->nodes[i].is_down ? PROCESS_DOWN
                                                        : PROCESS_UP;
    }
    for (size_t i = 0; i < script->count; i++)
        if (script->statements[i].kind == STATEMENT_INVITE && script->statements[i].is_random)
            check.pool = node_set_union(check.pool, script->statements[i].nodes);
    for (size_t i = 0; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];

        if (statement->is_dropped)
            continue;
        if (!check_shape(&check, statement, has_begun) || !check_repeat(&check, statement) ||
            !check_time(&check, statement) || !check_amount(&check, statement) ||
            !check_processes(&check, statement) || !check_read(&check, statement))
            return false;
        has_begun =
            has_begun || statement->is_at ||
            (!statement_has(statement, TRAIT_SETTING) && statement->kind != STATEMENT_CONFIG);
    }
    script->end_ms = check.end_ms;
    return true;
}

unsigned script_find_early_check(const struct script *script)
{
    uint64_t now_ms = 0;
    uint64_t busy_ms = 0; /* Until then a repetition goes on that no time has followed. */

    for (size_t i = 0; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];

        if (statement->is_at)
            now_ms = statement->at_ms + (statement->is_relative ? now_ms : 0);
        if (statement->is_at || statement->kind == STATEMENT_WAIT)
            busy_ms = 0;
        if (statement->kind == STATEMENT_EXPECT && statement->stays_ms == 0 && now_ms < busy_ms)
            return statement->line;
        if (statement_wants_later_check(statement))
            busy_ms = most(busy_ms, statement->until_ms + (statement->is_lasting ? now_ms : 0));
        now_ms += statement_lasts_ms(statement);
    }
    return 0;
}

/* ---- Places. ---- */

static const char *const ability_names[ABILITIES] = {
    [ABILITY_PROCESSES] = "processes",
    [ABILITY_LINKS] = "links that are cut, slow or lossy",
    [ABILITY_FILES] = "copies of a node's files",
    [ABILITY_MACHINE] = "machines set back as a whole",
    [ABILITY_CLOCKS] = "clocks that are wrong",
    [ABILITY_DISKS] = "disks that are full, slow or fail",
    [ABILITY_POWER] = "machines that lose power",
    [ABILITY_QUEUES] = "links with reorder or bandwidth",
    [ABILITY_MANY] = "more than 64 nodes",
    [ABILITY_PROGRAMS] = "real processes for the program after with",
    [ABILITY_COMMANDS] = "real processes or libgossip-sim",
    [ABILITY_FORGETTING] = "nodes that forget their clocks",
    [ABILITY_HOSTS] = "a machine for each node",
    [ABILITY_SERVERS] = "real processes",
    [ABILITY_SITES] = "a line that nodes share",
};

static bool check_program(const struct check *check, const struct statement *statement)
{
    const char *problem = "not a file";
    struct text path = {};
    struct stat file;

    if (stat(statement->program, &file) < 0 || access(statement->program, X_OK) < 0)
        problem = strerror(errno);
    else if (S_ISREG(file.st_mode))
        return true;
    text_add_quoted(&path, statement->program);
    fail(check, statement->line, "found %.400s (%s), expected the path of a gossip program",
         path.data ? path.data : "", problem);
    text_clear(&path);
    return false;
}

bool script_check_place(const struct script *script, const char *place, unsigned abilities,
                        struct explanation *explanation)
{
    const struct check check = {.script = script, .explanation = explanation};

    for (size_t i = 0; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];
        enum ability ability = statement->needs;
        const char *hint =
            ability == ABILITY_PROGRAMS || ability == ABILITY_COMMANDS || ability == ABILITY_SERVERS
                ? ": play it with --on local"
            : ability == ABILITY_HOSTS ? ": play it with --on sim or netns"
                                       : ": play it with --on sim";
        bool is_done = script->by_hand && i + 1 < script->count;

        if (statement->is_dropped)
            continue;
        if ((abilities >> ability & 1) == 0)
            return fail(&check, statement->line,
                        "found %s, which needs %s, expected what --on %s can do%s",
                        statement->kind == STATEMENT_CONFIG ? statement->key
                                                            : statement_name(statement->kind),
                        ability_names[ability], place, script->by_hand ? "" : hint);
        if (ability == ABILITY_PROGRAMS && !is_done && !check_program(&check, statement))
            return false;
    }
    return true;
}
