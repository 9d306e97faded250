#include "cmd/lab/sim/play/lines.h"

#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>

#include "cmd/base/json_writer.h"
#include "cmd/lab/sim/play/commit.h"
#include "gossip/base/utf8.h"
#include "gossip/gossip.h"

static const char *const kind_names[JOURNAL_KINDS] = {
    [JOURNAL_DONE] = "done",           [JOURNAL_ASKED] = "asked",
    [JOURNAL_PUBLISHED] = "published", [JOURNAL_DELIVERED] = "delivered",
    [JOURNAL_STARTED] = "started",     [JOURNAL_ENDED] = "ended",
    [JOURNAL_RESTORED] = "restored",   [JOURNAL_CLOCK] = "clock",
    [JOURNAL_TRAFFIC] = "traffic",     [JOURNAL_NOTICE] = "notice",
    [JOURNAL_CHECKED] = "checked",     [JOURNAL_READ] = "read",
    [JOURNAL_NETWORK] = "network",     [JOURNAL_PAUSED] = "paused",
    [JOURNAL_RESUMED] = "resumed",     [JOURNAL_CLONED] = "cloned",
    [JOURNAL_LEFT] = "left",           [JOURNAL_EVICTED] = "evicted",
    [JOURNAL_REMOVED] = "removed",     [JOURNAL_SILENT] = "silent",
    [JOURNAL_HEARD] = "heard",
};

void lines_clock(const struct journal *journal, const struct script *script,
                 const struct counts *clock, struct text *ret_text)
{
    json_open(ret_text, "clock");
    for (uint32_t i = 0; i < journal->author_count; i++) {
        const struct journal_author *author = &journal->authors[i];
        const char *node = script->nodes[author->node].name;
        char name[64];

        if (counts_get(clock, i) == 0)
            continue;
        snprintf(name, sizeof(name), "%s'%u", node, author->epoch);
        json_put_number(ret_text, author->epoch > 1 ? name : node, counts_get(clock, i));
    }
    json_close(ret_text);
}

static void add_payload(const char *data, size_t size, struct text *text)
{
    if (utf8_is_valid(data, size))
        json_put_bytes(text, "data", data, size);
    else
        json_put_hex(text, "data_hex", (const uint8_t *)data, size);
}

void lines_reading(const struct reading *reading, struct text *ret_text)
{
    json_put_string(ret_text, "key", reading->key);
    json_open_list(ret_text, "values");
    for (size_t i = 0; i < reading->count; i++) {
        json_open(ret_text, nullptr);
        add_payload(reading->values[i].data, reading->values[i].size, ret_text);
        json_close(ret_text);
    }
    json_close_list(ret_text);
    json_put_string(ret_text, "context", reading->context);
}

static void start_line(uint64_t time_ms, const char *what, struct text *text)
{
    json_open(text, nullptr);
    json_put_number(text, "time_ms", time_ms);
    json_put_string(text, "what", what);
}

static void add_content(const struct report *report, const struct journal_event *event,
                        struct text *text)
{
    if (event->key)
        json_put_string(text, "key", event->key);
    if (event->deletes)
        json_put_null(text, "data");
    else
        add_payload(event->text, event->size, text);
    lines_clock(report->journal, report->script, &event->clock, text);
    if (!event->is_payload)
        json_put_flag(text, "internal", true);
    if (event->is_reissue)
        json_put_hex(text, "replaces", event->supersedes, GOSSIP_HASH_SIZE);
}

static void add_event(const struct report *report, const struct journal_entry *entry,
                      struct text *text)
{
    const struct journal_event *event;
    char dot[64];

    if (entry->event == JOURNAL_NONE)
        return;
    event = &report->journal->events[entry->event];
    journal_dot_text(report->journal, report->script, entry->event, dot, sizeof(dot));
    json_put_string(text, "event", dot);
    /* A writer can be killed after it has sent an event, and before it has shown it. */
    if (entry->kind == JOURNAL_PUBLISHED || !event->is_published)
        add_content(report, event, text);
    json_put_hex(text, "hash", event->hash, GOSSIP_HASH_SIZE);
    if (entry->sender > 0)
        json_put_string(text, "from", report->script->nodes[entry->sender - 1].name);
    if (entry->via != VIA_UNKNOWN)
        json_put_string(text, "via", entry->via == VIA_PUSH ? "push" : "exchange");
}

/* Adds a list of the nodes that are on this side. */
static void add_side(const struct script *script, const struct counts *sides, uint64_t side,
                     const char *field, struct text *text)
{
    json_open_list(text, field);
    for (unsigned i = 0; i < script->node_count; i++)
        if (counts_get(sides, i) == side)
            json_put_string(text, nullptr, script->nodes[i].name);
    json_close_list(text);
}

static void add_network(const struct script *script, const struct journal_network *network,
                        struct text *text)
{
    uint64_t last = 0;

    for (unsigned i = 0; i < script->node_count; i++)
        if (last < counts_get(&network->sides, i))
            last = counts_get(&network->sides, i);
    json_open_list(text, "sides");
    for (uint64_t side = 1; side <= last; side++)
        add_side(script, &network->sides, side, nullptr, text);
    json_close_list(text);
    json_open_list(text, "cuts");
    for (size_t i = 0; i < network->cut_count; i++) {
        json_open_list(text, nullptr);
        json_put_string(text, nullptr, script->nodes[network->cuts[i].from].name);
        json_put_string(text, nullptr, script->nodes[network->cuts[i].to].name);
        json_close_list(text);
    }
    json_close_list(text);
}

static bool has_clock(const struct journal_entry *entry)
{
    return entry->kind == JOURNAL_RESTORED || entry->kind == JOURNAL_CLONED ||
           entry->kind == JOURNAL_EVICTED ||
           (entry->kind == JOURNAL_NOTICE && !counts_equal(&entry->clock, &(struct counts){}));
}

void lines_events(const struct report *report, struct text *ret_text)
{
    start_line(0, "nodes", ret_text);
    add_side(report->script, &(struct counts){}, 0, "nodes", ret_text);
    json_close_line(ret_text);
    for (size_t i = 0; i < report->journal->entry_count; i++) {
        const struct journal_entry *entry = &report->journal->entries[i];

        if (entry->kind == JOURNAL_CLOCK || entry->kind == JOURNAL_TRAFFIC)
            continue;
        start_line(entry->time_ms, kind_names[entry->kind], ret_text);
        if (entry->line > 0)
            json_put_number(ret_text, "line", entry->line);
        if (entry->network)
            add_network(report->script, entry->network, ret_text);
        else if (entry->kind != JOURNAL_DONE && entry->kind != JOURNAL_CHECKED)
            json_put_string(ret_text, "node", report->script->nodes[entry->node].name);
        add_event(report, entry, ret_text);
        if (has_clock(entry))
            lines_clock(report->journal, report->script, &entry->clock, ret_text);
        if (entry->kind == JOURNAL_SILENT || entry->kind == JOURNAL_HEARD)
            json_put_string(ret_text, "peer", report->script->nodes[entry->peer].name);
        if (entry->reading)
            lines_reading(entry->reading, ret_text);
        if (entry->kind == JOURNAL_ENDED)
            json_put_signed(ret_text, "code", entry->code);
        if (entry->text)
            json_put_string(ret_text, entry->kind == JOURNAL_ASKED ? "key" : "text", entry->text);
        json_close_line(ret_text);
    }
}

void lines_exchanges(const struct report *report, struct text *ret_text)
{
    const struct journal *journal = report->journal;

    for (size_t i = 0; i < journal->exchange_count && i < JOURNAL_EXCHANGES_MAX; i++) {
        const struct journal_exchange *exchange = &journal->exchanges[i];

        start_line(exchange->time_ms, "exchange", ret_text);
        json_put_string(ret_text, "node", report->script->nodes[exchange->node].name);
        json_put_string(ret_text, "peer", report->script->nodes[exchange->peer].name);
        if (exchange->answered_ms > 0) {
            json_put_number(ret_text, "answered_ms", exchange->answered_ms);
            json_put_flag(ret_text, "in_step", exchange->is_in_step);
        }
        json_close_line(ret_text);
    }
    if (journal->exchange_count <= JOURNAL_EXCHANGES_MAX)
        return;
    start_line(journal->exchanges[JOURNAL_EXCHANGES_MAX - 1].time_ms, "more", ret_text);
    json_put_number(ret_text, "count", journal->exchange_count - JOURNAL_EXCHANGES_MAX);
    json_close_line(ret_text);
}

void lines_samples(const struct report *report, struct text *ret_text)
{
    for (size_t i = 0; i < report->journal->entry_count; i++) {
        const struct journal_entry *entry = &report->journal->entries[i];

        if (entry->kind != JOURNAL_CLOCK && entry->kind != JOURNAL_TRAFFIC)
            continue;
        start_line(entry->time_ms, kind_names[entry->kind], ret_text);
        if (entry->kind == JOURNAL_CLOCK) {
            json_put_string(ret_text, "node", report->script->nodes[entry->node].name);
            lines_clock(report->journal, report->script, &entry->clock, ret_text);
        } else {
            json_put_number(ret_text, "datagrams", entry->datagrams);
            json_put_number(ret_text, "bytes", entry->bytes);
            if (entry->shared_bytes > 0)
                json_put_number(ret_text, "shared_bytes", entry->shared_bytes);
        }
        json_close_line(ret_text);
    }
}

/* Adds the parts of whole as a list. */
static void add_parts(const char *name, const struct text *whole, const char *separator,
                      struct text *text)
{
    const char *part = whole->data ? whole->data : "";

    json_open_list(text, name);
    while (*part) {
        size_t length = strcspn(part, separator);

        json_put_bytes(text, nullptr, part, length);
        part += length + (part[length] != '\0');
    }
    json_close_list(text);
}

static void add_check(const struct check *check, struct text *text)
{
    json_open(text, nullptr);
    json_put_flag(text, "passed", check->passed);
    if (check->line > 0)
        json_put_number(text, "line", check->line);
    json_put_string(text, "check", check->title);
    json_put_number(text, "time_ms", check->time_ms);
    json_put_number(text, "took_ms", check->took_ms);
    json_put_flag(text, "reached", !check->was_not_reached);
    add_parts("witness", &check->witness, "\n", text);
    if (check->without.size > 0)
        add_parts("without", &check->without, " ", text);
    if (check->advice[0])
        json_put_string(text, "note", check->advice);
    json_close(text);
}

void lines_check(const struct check *check, struct text *ret_text)
{
    add_check(check, ret_text);
    text_add(ret_text, "\n");
}

static void add_checks(const struct outcome *outcome, struct text *text)
{
    json_open_list(text, "checks");
    for (size_t i = 0; i < outcome->count; i++)
        add_check(&outcome->checks[i], text);
    json_close_list(text);
}

static void add_figures(const struct report *report, struct text *text)
{
    static const char *const groups[LATENCY_GROUPS] = {
        [LATENCY_ALL] = "latency",
        [LATENCY_SAME] = "latency_same_part",
        [LATENCY_OTHER] = "latency_other_part",
    };
    const struct figures *figures = report->figures;

    for (enum latency_group i = 0; i < LATENCY_GROUPS; i++) {
        const struct latency *latency = &figures->latencies[i];

        json_open(text, groups[i]);
        json_put_number(text, "count", latency->count);
        json_put_number(text, "p50_ms", latency->p50_ms);
        json_put_number(text, "p95_ms", latency->p95_ms);
        json_put_number(text, "max_ms", latency->max_ms);
        json_close(text);
    }
    json_open_list(text, "heals");
    for (size_t i = 0; i < figures->heal_count; i++) {
        const struct heal *heal = &figures->heals[i];

        json_open(text, nullptr);
        json_put_number(text, "line", heal->line);
        json_put_number(text, "time_ms", heal->time_ms);
        json_put_flag(text, "agreed", heal->agreed);
        if (heal->agreed)
            json_put_number(text, "took_ms", heal->took_ms);
        if (heal->has_caught_up)
            json_put_number(text, "caught_up_ms", heal->caught_up_ms);
        json_close(text);
    }
    json_close_list(text);
    if (figures->has_gap) {
        json_open(text, "longest_gap");
        json_put_number(text, "ms", figures->gap_ms);
        json_put_number(text, "from_ms", figures->gap_from_ms);
        json_put_string(text, "node", report->script->nodes[figures->gap_node].name);
        json_close(text);
    }
    if (figures->has_converged)
        json_put_number(text, "convergence_ms", figures->convergence_ms);
    json_put_number(text, "events", figures->published);
    json_put_number(text, "deliveries", figures->deliveries);
    json_put_number(text, "datagrams", figures->datagrams);
    json_put_number(text, "bytes", figures->bytes);
    json_put_number(text, "by_push", figures->pushed);
    json_put_number(text, "by_exchange", figures->pulled);
    json_put_number(text, "reused_names", figures->reused);
    json_put_number(text, "false_alarms", figures->detection.false_alarms);
    if (figures->detection.has_first)
        json_put_number(text, "first_detection_ms", figures->detection.first_ms);
    if (figures->detection.has_all)
        json_put_number(text, "detection_ms", figures->detection.all_ms);
}

static void add_parameters(const struct parameters *parameters, struct text *text)
{
    if (!parameters || parameters->count == 0)
        return;
    json_open(text, "set");
    for (size_t i = 0; i < parameters->count; i++)
        json_put_string(text, parameters->items[i].name, parameter_value(&parameters->items[i]));
    json_close(text);
}

void lines_verdict(const struct report *report, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_flag(ret_text, "passed", report->outcome->passed);
    json_put_string(ret_text, "script", report->script->name);
    json_put_string(ret_text, "on", report->place);
    json_put_number(ret_text, "seed", report->seed);
    add_parameters(report->parameters, ret_text);
    json_put_number(ret_text, "end_ms", report->outcome->end_ms);
    add_checks(report->outcome, ret_text);
    omissions_put_json(&report->figures->omissions, ret_text);
    add_figures(report, ret_text);
    if (report->directory)
        json_put_string(ret_text, "results", report->directory);
    if (report->repeat)
        json_put_string(ret_text, "again", report->repeat);
    json_close_line(ret_text);
}

void lines_versions(const struct report *report, struct text *ret_text)
{
    struct utsname system;

    json_open(ret_text, nullptr);
    json_put_string(ret_text, "gossip", gossip_version());
    if (commit_id != nullptr && commit_id[0] != '\0') {
        json_put_string(ret_text, "commit", commit_id);
        json_put_flag(ret_text, "modified", commit_is_modified);
    } else {
        json_put_null(ret_text, "commit");
    }
    json_put_string(ret_text, "on", report->place);
    json_put_number(ret_text, "seed", report->seed);
    if (uname(&system) == 0) {
        json_put_string(ret_text, "system", system.sysname);
        json_put_string(ret_text, "release", system.release);
        json_put_string(ret_text, "machine", system.machine);
    }
    json_close_line(ret_text);
}
