#include "cmd/lab/sim/play/report.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/base/units.h"
#include "cmd/lab/sim/judge/late_writes.h"
#include "gossip/base/least.h"

constexpr int TIMELINE_MAX = 48; /* Lines. */
constexpr int NOTICE_SOURCES = 65521;
constexpr int TIME_COLUMN = 12;
constexpr int CHECK_COLUMN = 64;

/* ---- What happened. ---- */

static bool is_shown(const struct journal_entry *entry)
{
    return entry->kind == JOURNAL_DONE || entry->kind == JOURNAL_NOTICE ||
           entry->kind == JOURNAL_READ || (entry->kind == JOURNAL_CHECKED && entry->is_telling) ||
           entry->kind == JOURNAL_STARTED ||
           (entry->kind == JOURNAL_ENDED && (entry->line == 0 || entry->text));
}

/* Whether the line of a start statement already tells of this start. */
static bool is_said(const struct journal *journal, size_t index)
{
    const struct journal_entry *entry = &journal->entries[index];

    for (size_t i = index; entry->kind == JOURNAL_STARTED && i > 0; i--) {
        const struct journal_entry *before = &journal->entries[i - 1];

        if (before->kind == JOURNAL_DONE)
            return strstr(before->text, "start") != nullptr && before->time_ms == entry->time_ms;
        if (before->kind != JOURNAL_STARTED && before->kind != JOURNAL_ENDED)
            return false;
    }
    return false;
}

/* Whether the entry at index is a start that shares the line of the start before it. */
static bool starts_too(const struct journal *journal, size_t index)
{
    const struct journal_entry *entry = &journal->entries[index];

    return index > 0 && entry->kind == JOURNAL_STARTED && entry[-1].kind == JOURNAL_STARTED &&
           entry[-1].time_ms == entry->time_ms;
}

static bool has_line(const struct journal *journal, size_t index)
{
    return is_shown(&journal->entries[index]) && !starts_too(journal, index) &&
           !is_said(journal, index);
}

static void add_entry(const struct report *report, size_t *index, struct text *text)
{
    const struct journal *journal = report->journal;
    const struct journal_entry *entry = &journal->entries[*index];
    const struct script_node *nodes = report->script->nodes;

    text_print(text, "%*s  ", TIME_COLUMN, units_write_exactly(entry->time_ms).text);
    switch (entry->kind) {
    case JOURNAL_STARTED:
        /* Nodes that start together share a line. */
        text_print(text, "%s", nodes[entry->node].name);
        while (*index + 1 < journal->entry_count && starts_too(journal, *index + 1)) {
            (*index)++;
            text_print(text, " %s", nodes[journal->entries[*index].node].name);
        }
        text_add(text, " start\n");
        break;
    case JOURNAL_ENDED:
        text_print(text, "%s ends%s with %d: %s\n", nodes[entry->node].name,
                   entry->line == 0 ? " by itself" : "", entry->code,
                   entry->text ? entry->text : "");
        break;
    case JOURNAL_NOTICE:
        text_print(text, "%s notices: %s\n", nodes[entry->node].name, entry->text);
        break;
    case JOURNAL_READ:
        text_print(text, "%s has ", nodes[entry->node].name);
        reading_print(entry->reading, text);
        text_add(text, "\n");
        break;
    default:
        text_add_escaped(text, entry->text, strlen(entry->text), TEXT_ESCAPE_SCRIPT);
        text_add(text, "\n");
    }
}

/* All but the first are repeats. A timeline that is too long loses the later kinds first. */
enum line_kind { NO_LINE, LINE_SINGLE, LINE_FAULT, LINE_OTHER, LINE_WRITE, LINE_KINDS };

/* What a walk through the journal has met. */
struct walk {
    struct counts seen;   /* By notice_source(); then by statement, and by its ending. */
    enum line_kind cause; /* The kind of the last statement. */
};

/* Notices are alike if they are of one node, and differ only in their numbers. */
static size_t notice_source(const struct journal_entry *entry)
{
    size_t hash = entry->node;

    for (const char *at = entry->text; *at; at++)
        if (*at < '0' || *at > '9')
            hash = (hash * 257 + (unsigned char)*at) % NOTICE_SOURCES;
    return hash;
}

static bool is_repeat(struct walk *walk, size_t source)
{
    bool was_seen = counts_get(&walk->seen, (uint32_t)source) > 0;

    counts_set(&walk->seen, (uint32_t)source, 1);
    return was_seen;
}

static enum line_kind kind_of(const struct report *report, size_t index, struct walk *walk)
{
    const struct journal_entry *entry = &report->journal->entries[index];
    const struct statement *statement;
    struct deed deed;

    if (!has_line(report->journal, index))
        return NO_LINE;
    if (entry->kind == JOURNAL_NOTICE)
        return is_repeat(walk, notice_source(entry)) ? LINE_OTHER : LINE_SINGLE;
    if (entry->kind == JOURNAL_STARTED)
        return walk->cause == LINE_FAULT ? LINE_FAULT : LINE_SINGLE;
    if (!journal_deed(entry, report->script, &deed))
        return LINE_SINGLE;
    statement = &report->script->statements[deed.index];
    if (!is_repeat(walk, NOTICE_SOURCES + 2 * deed.index + deed.is_ending))
        walk->cause = LINE_SINGLE;
    else if (statement_has(statement, TRAIT_FAULT | TRAIT_PROCESSES | TRAIT_MACHINES | TRAIT_LINKS))
        walk->cause = LINE_FAULT;
    else
        walk->cause = statement_has(statement, TRAIT_WRITES) ? LINE_WRITE : LINE_OTHER;
    return walk->cause;
}

/* Whether the line with this number, from 1, is among the middle ones that must go for count lines
 * to become `most`. */
static bool is_in_middle(size_t number, size_t count, size_t most)
{
    return count > most && number > most / 2 && number <= count - (most - most / 2);
}

static void add_timeline(const struct report *report, struct text *text)
{
    static const char *const words[LINE_KINDS] = {
        [LINE_SINGLE] = "",
        [LINE_FAULT] = " lines of repeated faults, from here on",
        [LINE_OTHER] = " lines of other repeats, from here on",
        [LINE_WRITE] = " lines of repeated writes, from here on"};
    const struct journal *journal = report->journal;
    size_t counts[LINE_KINDS] = {};
    size_t numbers[LINE_KINDS] = {};
    size_t places[LINE_KINDS] = {[LINE_SINGLE] = TIMELINE_MAX};
    struct walk walk = {};

    for (size_t i = 0; i < journal->entry_count; i++)
        counts[kind_of(report, i, &walk)]++;
    places[LINE_FAULT] = less(TIMELINE_MAX, counts[LINE_SINGLE]);
    places[LINE_OTHER] = less(places[LINE_FAULT], counts[LINE_FAULT]);
    /* Some of the writes would tell no more than the first does. */
    if (counts[LINE_OTHER] + counts[LINE_WRITE] <= places[LINE_OTHER])
        places[LINE_WRITE] = counts[LINE_WRITE];
    counts_clear(&walk.seen);
    walk.cause = NO_LINE;
    text_add(text, "What happened\n");
    for (size_t i = 0; i < journal->entry_count; i++) {
        enum line_kind kind = kind_of(report, i, &walk);

        if (kind == NO_LINE)
            continue;
        if (!is_in_middle(++numbers[kind], counts[kind], places[kind]))
            add_entry(report, &i, text);
        else if (numbers[kind] == places[kind] / 2 + 1)
            text_print(text, "%*s  %zu more%s\n", TIME_COLUMN, "...", counts[kind] - places[kind],
                       words[kind]);
    }
    counts_clear(&walk.seen);
}

/* ---- What was expected. ---- */

static void add_witness(const struct text *witness, const char *indent, struct text *text)
{
    const char *line = witness->data;

    while (line && *line) {
        size_t length = strcspn(line, "\n");

        text_add(text, indent);
        text_add_bytes(text, line, length);
        text_add(text, "\n");
        line += length + (line[length] == '\n');
    }
}

void report_print_check(const struct check *check, struct text *ret_text)
{
    size_t start;

    text_add(ret_text, check->was_not_reached ? "  -       "
                       : check->passed        ? "  ok      "
                                              : "  FAILED  ");
    start = ret_text->size;
    text_add_escaped(ret_text, check->title, strlen(check->title), TEXT_ESCAPE_SCRIPT);
    if (check->was_not_reached)
        text_add(ret_text, ": not reached");
    if (check->passed && check->took_ms > 0)
        text_print(ret_text, ": after %s", units_write_exactly(check->took_ms).text);
    if (check->line > 0) {
        text_pad(ret_text, start + CHECK_COLUMN);
        text_print(ret_text, "line %u", check->line);
    }
    text_add(ret_text, "\n");
    add_witness(&check->witness, "            ", ret_text);
    if (check->advice[0])
        text_print(ret_text, "            note: %s\n", check->advice);
    if (check->without.size > 0)
        text_print(ret_text, "            without %s\n", check->without.data);
}

static void add_checks(const struct report *report, struct text *text)
{
    text_add(text, "\nWhat was expected\n");
    for (size_t i = 0; i < report->outcome->count; i++)
        report_print_check(&report->outcome->checks[i], text);
}

/* ---- Numbers. ---- */

static void add_latency(const char *name, const struct latency *latency, struct text *text)
{
    if (latency->count == 0)
        return;
    text_print(text, "  %-15s %10" PRIu64 " %15s %15s %15s\n", name, latency->count,
               units_write_exactly(latency->p50_ms).text, units_write_exactly(latency->p95_ms).text,
               units_write_exactly(latency->max_ms).text);
}

/* Two decimals, because these numbers are small. */
static void add_ratio(struct text *text, uint64_t sum, uint64_t count)
{
    uint64_t hundredths = (sum * 100 + count / 2) / count;

    text_print(text, "%" PRIu64 ".%02" PRIu64, hundredths / 100, hundredths % 100);
}

static void add_figures(const struct report *report, struct text *text)
{
    const struct figures *figures = report->figures;

    if (figures->deliveries > 0)
        text_print(text, "\n  %-15s %10s %15s %15s %15s\n", "Delivery", "deliveries", "p50", "p95",
                   "max");
    add_latency("whole network", &figures->latencies[LATENCY_ALL], text);
    if (figures->latencies[LATENCY_OTHER].count > 0) {
        add_latency("same part", &figures->latencies[LATENCY_SAME], text);
        add_latency("other part", &figures->latencies[LATENCY_OTHER], text);
    }
    text_add(text, "\n");
    if (figures->heal_count > 0) {
        const struct heal *heal = &figures->heals[figures->heal_count - 1];

        text_print(text, "  healed at %s", units_write_exactly(heal->time_ms).text);
        if (heal->has_caught_up)
            text_print(text, ", all had %s after %s\n",
                       heal->agreed && heal->took_ms <= heal->caught_up_ms ? "everything"
                                                                           : "the earlier events",
                       units_write_exactly(heal->caught_up_ms).text);
        else
            text_add(text, ", and not all had everything\n");
    }
    if (figures->has_gap)
        text_print(text, "  longest gap: %s missed events and got none for %s, from %s on\n",
                   report->script->nodes[figures->gap_node].name,
                   units_write_exactly(figures->gap_ms).text,
                   units_write_exactly(figures->gap_from_ms).text);
    text_print(text, "  %" PRIu64 " events, %" PRIu64 " datagrams, %" PRIu64 " bytes",
               figures->published, figures->datagrams, figures->bytes);
    if (figures->deliveries > 0) {
        text_add(text, "; ");
        add_ratio(text, figures->datagrams, figures->deliveries);
        text_print(text, " datagrams and %" PRIu64 " bytes a delivery",
                   (figures->bytes + figures->deliveries / 2) / figures->deliveries);
    }
    text_add(text, "\n");
}

/* The figures that only some scripts are about. */
static void add_studies(const struct report *report, struct text *text)
{
    const struct script *script = report->script;
    const struct figures *figures = report->figures;
    bool asks_silence = false;

    if (script_setting(script, STATEMENT_PUSH) || script_setting(script, STATEMENT_EXCHANGE)) {
        text_print(text, "  %" PRIu64 " deliveries by push, %" PRIu64 " by exchange",
                   figures->pushed, figures->pulled);
        if (figures->has_converged)
            text_print(text, "; all had everything after %.2f rounds", figures->rounds);
        text_add(text, "\n");
    }
    for (size_t i = 0; i < script->count; i++)
        asks_silence = asks_silence || script->statements[i].member == MEMBER_SILENT;
    if (!asks_silence)
        return;
    text_print(text, "  %" PRIu64 " false alarms", figures->detection.false_alarms);
    if (figures->detection.has_first)
        text_print(text, "; an end was noticed after %s",
                   units_write_exactly(figures->detection.first_ms).text);
    if (figures->detection.has_all)
        text_print(text, ", by all after %s", units_write_exactly(figures->detection.all_ms).text);
    text_add(text, "\n");
}

static void add_end(const struct report *report, struct text *text)
{
    const struct outcome *outcome = report->outcome;
    size_t failed = 0;

    for (size_t i = 0; i < outcome->count; i++)
        failed += !outcome->checks[i].passed;
    text_add(text, "\n");
    if (report->script->by_hand)
        omissions_print(&report->figures->omissions, text);
    else
        omissions_print_of_run(&report->figures->omissions, report->script->is_strict, text);
    if (failed == 0)
        text_print(text, "ok: all %zu checks passed\n", outcome->count);
    else
        text_print(text, "FAILED: %zu of %zu checks did not pass\n", failed, outcome->count);
    if (report->directory) {
        text_add(text, "results: ");
        text_add_escaped(text, report->directory, strlen(report->directory), TEXT_ESCAPE_SCRIPT);
        text_add(text, "\n");
    }
    if (report->repeat)
        text_print(text, "again:   %s\n", report->repeat);
}

void report_print(const struct report *report, struct text *ret_text)
{
    text_print(ret_text, "%s on %s", report->script->name, report->place);
    if (strcmp(report->place, "sim") == 0 ||
        (script_is_random(report->script) && !report->script->by_hand))
        text_print(ret_text, ", seed %" PRIu64, report->seed);
    text_print(ret_text, ": %u nodes, %s\n\n", report->script->node_count,
               units_write_exactly(report->outcome->end_ms).text);
    add_timeline(report, ret_text);
    late_writes_print(report->journal, report->script, ret_text);
    add_checks(report, ret_text);
    add_figures(report, ret_text);
    add_studies(report, ret_text);
    add_end(report, ret_text);
}

void report_print_failures(const struct report *report, struct text *ret_text)
{
    for (size_t i = 0; i < report->outcome->count; i++)
        if (!report->outcome->checks[i].passed && !report->outcome->checks[i].was_not_reached)
            report_print_check(&report->outcome->checks[i], ret_text);
}
