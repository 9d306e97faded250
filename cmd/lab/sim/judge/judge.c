#include "cmd/lab/sim/judge/judge.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/exit.h"
#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/judge/figures.h"
#include "gossip/gossip.h"

constexpr int LINE_MAX_BYTES = 1024;
constexpr int SHOWN_MAX = 8;       /* Faults to show; the others are only counted. */
constexpr int PAIRS_EVENTS = 4000; /* Pairs are counted for at most so many events. */

struct bench {
    const struct journal *journal;
    const struct script *script;
    const struct statement *statement;
    struct text *witness;
    unsigned shown;
    bool is_undecided; /* It can be neither true nor false, so its `not` fails too. */
};

/* Adds a line to the witness. After SHOWN_MAX lines it only counts. */
static void tell(struct bench *bench, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void tell(struct bench *bench, const char *format, ...)
{
    char line[LINE_MAX_BYTES];
    va_list arguments;

    if (bench->shown++ >= SHOWN_MAX)
        return;
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    text_print(bench->witness, "%s\n", line);
}

#define tell_undecided(bench, ...) ((bench)->is_undecided = true, tell(bench, __VA_ARGS__))

static bool finish(struct bench *bench)
{
    if (bench->shown > SHOWN_MAX)
        text_print(bench->witness, "and %u more\n", bench->shown - SHOWN_MAX);
    return bench->shown == 0;
}

static const char *name_of(const struct bench *bench, unsigned node)
{
    return bench->script->nodes[node].name;
}

struct line {
    char text[LINE_MAX_BYTES];
};

/* "n3:17 \"hello\", published by n3 at 1.200 s" */
static struct line event_text(const struct bench *bench, uint32_t index)
{
    const struct journal_event *event = &bench->journal->events[index];
    struct text escaped = {};
    struct line line;
    char dot[64];

    journal_dot_text(bench->journal, bench->script, index, dot, sizeof(dot));
    text_add_escaped(&escaped, event->text, event->size < 40 ? event->size : 40,
                     TEXT_ESCAPE_TERMINAL);
    snprintf(line.text, sizeof(line.text),
             event->is_published ? "%s \"%s%s\", published by %s at %s"
                                 : "%s \"%s%s\", which %s has not shown, first seen at %s",
             dot, escaped.data ? escaped.data : "", event->size > 40 ? "..." : "",
             name_of(bench, event->node), units_write_exactly(event->time_ms).text);
    text_clear(&escaped);
    return line;
}

static struct line clock_text(const struct bench *bench, const struct counts *clock)
{
    struct line line;

    journal_clock_text(bench->journal, bench->script, clock, line.text, sizeof(line.text));
    return line;
}

static struct line names_text(const struct bench *bench, struct node_set nodes)
{
    constexpr int NAMES_MAX_BYTES = 256;
    struct line line;

    script_names(bench->script, nodes, line.text, NAMES_MAX_BYTES);
    return line;
}

static bool is_meant(const struct bench *bench, unsigned node)
{
    return node_set_has(&bench->statement->nodes, node);
}

static bool is_asked(const struct bench *bench, unsigned node)
{
    return journal_process(bench->journal, node) == PROCESS_UP &&
           (bench->statement->is_all ? !bench->journal->nodes[node].is_out : is_meant(bench, node));
}

/* A node that the script names has to run. */
static void require_up(struct bench *bench)
{
    unsigned asked = 0;

    for (unsigned i = 0; i < bench->journal->node_count; i++) {
        asked += is_asked(bench, i);
        if (!bench->statement->is_all && is_meant(bench, i) && !is_asked(bench, i))
            tell_undecided(bench, "%s does not run", name_of(bench, i));
    }
    if (asked == 0)
        tell_undecided(bench, "no node runs");
}

/* ---- Nodes. ---- */

/* Those asked nodes that have shown event. */
static struct node_set holders(const struct bench *bench, uint32_t event)
{
    struct node_set nodes = {};

    for (unsigned i = 0; i < bench->journal->node_count; i++)
        if (is_asked(bench, i) && event_set_has(&bench->journal->nodes[i].shown, event))
            node_set_add(&nodes, i);
    return nodes;
}

/* Whether all asked nodes have a copy that was written in place of event. */
static bool is_replaced(const struct bench *bench, uint32_t event)
{
    for (unsigned i = 0; i < bench->journal->node_count; i++)
        if (is_asked(bench, i) && !journal_has_copy(bench->journal, i, event))
            return false;
    return true;
}

/* A fork cuts events off, and then clocks are equal. But their writer is about to write them
 * again. */
static void judge_cut_off(struct bench *bench, const struct counts *clock)
{
    const struct journal *journal = bench->journal;

    for (uint32_t i = 0; i < journal->event_count; i++) {
        const struct journal_event *event = &journal->events[i];
        const struct journal_author *author = &journal->authors[event->author];

        if (author->is_forked && event->is_payload &&
            event->seq > counts_get(clock, event->author) && is_asked(bench, author->node) &&
            !journal->nodes[author->node].is_out && !node_set_is_empty(holders(bench, i)) &&
            !is_replaced(bench, i))
            tell(bench, "%s, is cut off by a fork, and not yet written again",
                 event_text(bench, i).text);
    }
}

/* Finds dots that were used twice: two nodes with the same clock may still have different
 * events. */
static void judge_contents(struct bench *bench, const struct counts *clock)
{
    const struct journal *journal = bench->journal;

    for (uint32_t i = 0; i < journal->event_count; i++) {
        uint32_t first = journal_first_of(journal, i);
        struct node_set others;
        struct node_set nodes;

        if (first == i || is_replaced(bench, i) || is_replaced(bench, first))
            continue;
        others = holders(bench, i);
        nodes = holders(bench, first);
        if (node_set_is_empty(node_set_without(others, nodes)) ||
            node_set_is_empty(node_set_without(nodes, others)) ||
            counts_get(clock, journal->events[i].author) < journal->events[i].seq)
            continue;
        tell(bench, "%s, is at %s", event_text(bench, first).text, names_text(bench, nodes).text);
        tell(bench, "%s, is at %s", event_text(bench, i).text, names_text(bench, others).text);
    }
}

/* A line for each clock. The smallest groups come first, since they are the ones that differ. */
static void tell_groups(struct bench *bench)
{
    const struct journal *journal = bench->journal;
    struct node_set *groups = room_new(journal->node_count * sizeof(*groups)); /* At their first. */
    unsigned sizes[SCRIPT_NODES_MAX] = {};

    for (unsigned i = 0; i < journal->node_count; i++) {
        unsigned first = 0;

        if (!is_asked(bench, i))
            continue;
        while (first < i && (sizes[first] == 0 ||
                             !counts_equal(&journal->nodes[first].clock, &journal->nodes[i].clock)))
            first++;
        node_set_add(&groups[first], i);
        sizes[first]++;
    }
    for (unsigned size = 1; size <= journal->node_count; size++) {
        for (unsigned i = 0; i < journal->node_count; i++) {
            if (sizes[i] != size)
                continue;
            tell(bench, "%s %s %s", names_text(bench, groups[i]).text, size == 1 ? "has" : "have",
                 clock_text(bench, &journal->nodes[i].clock).text);
        }
    }
    free(groups);
}

static void judge_converged(struct bench *bench)
{
    const struct journal *journal = bench->journal;
    unsigned first = UINT32_MAX;
    unsigned asked = 0;
    bool differs = false;

    require_up(bench);
    for (unsigned i = 0; i < journal->node_count; i++) {
        if (!is_asked(bench, i))
            continue;
        if (asked++ == 0)
            first = i;
        differs = differs || !journal->nodes[i].has_clock ||
                  !counts_equal(&journal->nodes[i].clock, &journal->nodes[first].clock);
    }
    if (differs && asked > SHOWN_MAX)
        tell_groups(bench);
    for (unsigned i = 0; i < journal->node_count && differs && asked <= SHOWN_MAX; i++)
        if (is_asked(bench, i))
            tell(bench, "%s has %s", name_of(bench, i),
                 clock_text(bench, &journal->nodes[i].clock).text);
    if (differs || first == UINT32_MAX)
        return;
    judge_contents(bench, &journal->nodes[first].clock);
    judge_cut_off(bench, &journal->nodes[first].clock);
}

static void judge_no_loss(struct bench *bench)
{
    const struct journal *journal = bench->journal;

    require_up(bench);
    for (uint32_t i = 0; i < journal->event_count; i++) {
        struct node_set lacks = {};
        struct node_set holds = {};

        if (!journal->events[i].is_payload ||
            journal_is_cut(journal, journal->events[i].author, journal->events[i].seq))
            continue;
        for (unsigned j = 0; j < journal->node_count; j++) {
            if (!is_asked(bench, j))
                continue;
            if (journal_has(journal, j, i))
                node_set_add(&holds, j);
            else
                node_set_add(&lacks, j);
        }
        if (node_set_is_empty(lacks))
            continue;
        tell(bench, "%s, is not at %s; it is at %s", event_text(bench, i).text,
             names_text(bench, lacks).text,
             node_set_is_empty(holds) ? "no node that runs" : names_text(bench, holds).text);
    }
}

static bool compare(const struct statement *statement, uint64_t number)
{
    switch (statement->comparison) {
    case COMPARE_AT_LEAST:
        return number >= statement->number;
    case COMPARE_AT_MOST:
        return number <= statement->number;
    case COMPARE_EQUAL:
        break;
    }
    return number == statement->number;
}

/* The journal knows these counts also of a node that does not run. */
static void judge_count(struct bench *bench)
{
    bool is_of_events = bench->statement->expectation == EXPECT_EVENTS;

    if (bench->statement->is_all)
        require_up(bench);
    for (unsigned i = 0; i < bench->journal->node_count; i++) {
        uint64_t count;

        if (!(bench->statement->is_all ? is_asked(bench, i) : is_meant(bench, i)))
            continue;
        count = is_of_events ? journal_count_shown(bench->journal, i)
                             : bench->journal->nodes[i].refused;
        if (!compare(bench->statement, count))
            tell(bench,
                 is_of_events ? "%s has shown %" PRIu64 " events"
                              : "%s has refused %" PRIu64 " writes",
                 name_of(bench, i), count);
    }
}

static void judge_deliveries(struct bench *bench)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < bench->journal->node_count; i++)
        sum += is_meant(bench, i) ? journal_count_shown(bench->journal, i) : 0;
    if (compare(bench->statement, sum))
        return;
    tell(bench, "there were %" PRIu64 " deliveries", sum);
    for (uint32_t i = 0; i < bench->journal->event_count; i++) {
        struct node_set missing = {};

        for (unsigned j = 0; j < bench->journal->node_count; j++)
            if (is_meant(bench, j) && !event_set_has(&bench->journal->nodes[j].shown, i))
                node_set_add(&missing, j);
        if (!node_set_is_empty(missing) && bench->journal->events[i].is_payload)
            tell(bench, "%s, was not shown at %s", event_text(bench, i).text,
                 names_text(bench, missing).text);
    }
}

static void judge_latency(struct bench *bench)
{
    unsigned percent = bench->statement->percentile;
    uint64_t ms;

    if (!figures_latency(bench->journal, bench->script, percent, &ms))
        tell_undecided(bench, "no event was delivered yet");
    else if (!compare(bench->statement, ms))
        tell(bench, "deliveries took up to %s at p%u", units_write_exactly(ms).text, percent);
}

static void judge_datagrams(struct bench *bench)
{
    const struct statement *statement = bench->statement;
    const char *what = statement->per == PER_EVENT ? "events" : "deliveries";
    struct figures figures;
    uint64_t count = 1;
    uint64_t share; /* In thousandths, rounded against the expectation. */

    figures_take(bench->journal, bench->script, UINT64_MAX, &figures);
    if (statement->per != PER_RUN)
        count = statement->per == PER_EVENT ? figures.published : figures.deliveries;
    if (count == 0) {
        tell_undecided(bench, "no %s to divide by yet", what);
        return;
    }
    share =
        (figures.datagrams * 1000 + (statement->comparison == COMPARE_AT_MOST ? count - 1 : 0)) /
        count;
    if (compare(statement, share))
        return;
    if (statement->per == PER_RUN)
        tell(bench, "there were %" PRIu64 " datagrams", figures.datagrams);
    else
        tell(bench,
             "there were %" PRIu64 " datagrams for %" PRIu64 " %s: %" PRIu64 ".%03" PRIu64 " each",
             figures.datagrams, count, what, share / 1000, share % 1000);
}

static void judge_pruned(struct bench *bench)
{
    require_up(bench);
    for (unsigned i = 0; i < bench->journal->node_count; i++)
        if (is_asked(bench, i) && !compare(bench->statement, bench->journal->nodes[i].pruned))
            tell(bench, "%s has %" PRIu64 " events below its floor", name_of(bench, i),
                 bench->journal->nodes[i].pruned);
}

static bool is_in_state(const struct journal_node *node, unsigned member, enum script_member state)
{
    if (state < MEMBER_SILENT)
        return node->members[member] == state;
    return node_set_has(state == MEMBER_SILENT  ? &node->silent
                        : state == MEMBER_ALIVE ? &node->alive
                                                : &node->heard,
                        member);
}

/* How well node hears member; if it takes no part, what else node knows of it. */
static const char *hearing_of(const struct journal_node *node, unsigned member)
{
    for (enum script_member state = MEMBER_SILENT; state < MEMBER_STATES; state++)
        if (is_in_state(node, member, state))
            return member_word(state);
    return node->members[member] == MEMBER_ACTIVE
               ? "neither heard nor silent: it has no answer, and has yet to ask a peer that hears "
                 "it; give it time with `within`"
               : member_word(node->members[member]);
}

bool judge_lacks_hearer(const struct journal *journal, const struct statement *statement,
                        unsigned member)
{
    const struct bench bench = {journal, .statement = statement};
    bool lacks = statement->is_all && node_set_has(&statement->others, member);

    for (unsigned i = 0; i < journal->node_count && lacks; i++)
        lacks = i == member || !is_asked(&bench, i);
    return lacks;
}

static void judge_member(struct bench *bench)
{
    const struct statement *statement = bench->statement;

    require_up(bench);
    for (unsigned member = 0; member < bench->journal->node_count; member++) {
        if (statement->member > MEMBER_SILENT &&
            judge_lacks_hearer(bench->journal, statement, member))
            tell_undecided(bench, "no other node runs that could hear %s", name_of(bench, member));
        for (unsigned i = 0;
             i < bench->journal->node_count && node_set_has(&statement->others, member); i++) {
            const struct journal_node *node = &bench->journal->nodes[i];
            bool is_of_hearing = statement->member >= MEMBER_SILENT;

            if (!is_asked(bench, i) || (is_of_hearing && i == member && statement->is_all) ||
                is_in_state(node, member, statement->member))
                continue;
            tell(bench, "%s shows %s as %s", name_of(bench, i), name_of(bench, member),
                 is_of_hearing ? hearing_of(node, member) : member_word(node->members[member]));
        }
    }
}

static void judge_state(struct bench *bench)
{
    const struct statement *statement = bench->statement;
    enum expectation asked = statement->expectation;

    require_up(bench);
    for (unsigned i = 0; i < bench->journal->node_count; i++) {
        const struct journal_state *state = &bench->journal->nodes[i].state;
        const char *name = name_of(bench, i);

        if (!is_asked(bench, i))
            continue;
        if (asked == EXPECT_READY && state->unready.size > 0)
            tell(bench, "%s is not ready: %s", name, state->unready.data);
        else if (asked == EXPECT_HEALTHY && state->problems.size > 0)
            tell(bench, "%s is not healthy: %s", name, state->problems.data);
        else if (asked == EXPECT_STORE && state->store_bytes == UINT64_MAX)
            tell_undecided(bench, "%s cannot tell how large its store is", name);
        else if (asked == EXPECT_STORE && !compare(statement, state->store_bytes))
            tell(bench, "%s has a store of %" PRIu64 " bytes", name, state->store_bytes);
        else if (asked == EXPECT_SENT && !compare(statement, state->sent))
            tell(bench, "%s has sent %" PRIu64 " datagrams since its start", name, state->sent);
    }
}

static void judge_exit(struct bench *bench)
{
    for (unsigned i = 0; i < bench->journal->node_count; i++) {
        const struct journal_node *node = &bench->journal->nodes[i];

        if (!is_meant(bench, i))
            continue;
        if (node->is_up)
            tell(bench, "%s runs still", name_of(bench, i));
        else if (!node->has_run)
            tell(bench, "%s has never run", name_of(bench, i));
        else if (node->code != (int)bench->statement->number)
            tell(bench, "%s has ended with %d", name_of(bench, i), node->code);
    }
}

/* ---- What was seen on the way. ---- */

/* The clock of the same node before the entry at index. */
static const struct counts *clock_before(const struct journal *journal, size_t index)
{
    unsigned node = journal->entries[index].node;

    while (index-- > 0)
        if (journal->entries[index].kind == JOURNAL_CLOCK && journal->entries[index].node == node)
            return &journal->entries[index].clock;
    abort(); /* A clock that has gone back has one before it. */
}

static void judge_entries(struct bench *bench)
{
    enum expectation expectation = bench->statement->expectation;
    const struct journal *journal = bench->journal;

    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        bool is_event = entry->kind == JOURNAL_PUBLISHED || entry->kind == JOURNAL_DELIVERED;

        if (expectation == EXPECT_NO_DUPLICATES && is_event && entry->is_again)
            tell(bench, "%s, was shown by %s again at %s", event_text(bench, entry->event).text,
                 name_of(bench, entry->node), units_write_exactly(entry->time_ms).text);
        if (expectation == EXPECT_CAUSAL && is_event && entry->is_early)
            tell(bench,
                 "%s, was shown by %s at %s before all that its writer had seen: %s; %s had "
                 "shown %s",
                 event_text(bench, entry->event).text, name_of(bench, entry->node),
                 units_write_exactly(entry->time_ms).text,
                 clock_text(bench, &journal->events[entry->event].past).text,
                 name_of(bench, entry->node), clock_text(bench, &entry->clock).text);
        if (expectation == EXPECT_MONOTONIC && entry->kind == JOURNAL_CLOCK && entry->is_early)
            tell(bench, "the clock of %s has gone back: at %s it is %s, and was %s before",
                 name_of(bench, entry->node), units_write_exactly(entry->time_ms).text,
                 clock_text(bench, &entry->clock).text,
                 clock_text(bench, clock_before(journal, i)).text);
    }
}

/* Also, no two events may have one dot. */
static void judge_no_duplicates(struct bench *bench)
{
    judge_entries(bench);
    for (uint32_t i = 0; i < bench->journal->event_count; i++) {
        uint32_t first = journal_first_of(bench->journal, i);

        if (first != i)
            tell(bench, "%s, has the number of another event: %s", event_text(bench, i).text,
                 event_text(bench, first).text);
    }
}

/* Whether any node has shown an event of author after first, up to last. Clocks also count events
 * that only carry context, and those are never shown. */
static bool has_shown_any(const struct journal *journal, uint32_t author, uint64_t first,
                          uint64_t last)
{
    for (size_t i = 0; i < journal->event_count; i++)
        if (journal->events[i].author == author && journal->events[i].seq > first &&
            journal->events[i].seq <= last)
            return true;
    return false;
}

/* Also, the clock of each event must be what its writer had shown before it, and the event itself.
 */
static void judge_causal(struct bench *bench)
{
    const struct journal *journal = bench->journal;

    judge_entries(bench);
    for (uint32_t i = 0; i < journal->event_count; i++) {
        const struct journal_event *event = &journal->events[i];
        bool is_exact = true;

        for (uint32_t j = 0; j < journal->author_count && event->is_published; j++) {
            uint64_t past = j == event->author ? event->seq : counts_get(&event->past, j);
            uint64_t said = counts_get(&event->clock, j);

            if (journal->authors[j].is_forked || said == past ||
                journal_is_cut(journal, j, said > past ? said : past))
                continue;
            is_exact = is_exact && j != event->author && said > past &&
                       !has_shown_any(journal, j, past, said);
        }
        if (!is_exact)
            tell(bench, "%s, says %s; its writer had shown %s", event_text(bench, i).text,
                 clock_text(bench, &event->clock).text, clock_text(bench, &event->past).text);
    }
}

/* ---- Clocks and relations. ---- */

/* Whether clock is the one in the statement. */
static bool is_clock(const struct bench *bench, const struct counts *clock)
{
    const struct statement *statement = bench->statement;
    size_t found = 0;
    size_t wanted = 0;

    for (size_t i = 0; i < statement->clock_count; i++)
        wanted += statement->clock[i].seq > 0;
    for (uint32_t i = 0; i < bench->journal->author_count; i++) {
        const struct journal_author *author = &bench->journal->authors[i];
        uint64_t expected = 0;

        for (size_t j = 0; j < statement->clock_count; j++)
            if (statement->clock[j].node == author->node &&
                statement->clock[j].epoch == author->epoch)
                expected = statement->clock[j].seq;
        if (counts_get(clock, i) != expected)
            return false;
        found += expected > 0;
    }
    return found == wanted;
}

static uint32_t find_dot(struct bench *bench, struct script_dot dot)
{
    uint32_t found = journal_find(bench->journal, dot);

    if (found == JOURNAL_NONE && dot.epoch == 1)
        tell_undecided(bench, "%s:%" PRIu64 " was never shown", name_of(bench, dot.node), dot.seq);
    else if (found == JOURNAL_NONE)
        tell_undecided(bench, "%s'%u:%" PRIu64 " was never shown", name_of(bench, dot.node),
                       dot.epoch, dot.seq);
    return found;
}

static void judge_clock(struct bench *bench)
{
    const struct journal *journal = bench->journal;

    if (bench->statement->dots[0].seq > 0) {
        uint32_t event = find_dot(bench, bench->statement->dots[0]);

        if (event != JOURNAL_NONE && !is_clock(bench, &journal->events[event].clock))
            tell(bench, "%s, has %s", event_text(bench, event).text,
                 clock_text(bench, &journal->events[event].clock).text);
        return;
    }
    require_up(bench);
    for (unsigned i = 0; i < journal->node_count; i++)
        if (is_asked(bench, i) && !is_clock(bench, &journal->nodes[i].clock))
            tell(bench, "%s has %s", name_of(bench, i),
                 clock_text(bench, &journal->nodes[i].clock).text);
}

static enum script_relation relation(const struct journal *journal, uint32_t a, uint32_t b,
                                     bool by_clocks)
{
    const struct journal_event *first = &journal->events[a];
    const struct journal_event *second = &journal->events[b];

    if (a == b)
        return RELATION_EQUAL;
    if (counts_get(by_clocks ? &second->clock : &second->past, first->author) >= first->seq)
        return RELATION_BEFORE;
    if (counts_get(by_clocks ? &first->clock : &first->past, second->author) >= second->seq)
        return RELATION_AFTER;
    return RELATION_CONCURRENT;
}

static void judge_relation(struct bench *bench)
{
    const struct statement *statement = bench->statement;
    uint32_t a = find_dot(bench, statement->dots[0]);
    uint32_t b = find_dot(bench, statement->dots[1]);
    enum script_relation seen;
    enum script_relation said;

    if (a == JOURNAL_NONE || b == JOURNAL_NONE)
        return;
    seen = relation(bench->journal, a, b, false);
    said = relation(bench->journal, a, b, true);
    if (seen == statement->relation && said == statement->relation)
        return;
    tell(bench, "by what was shown where it is %s, by their clocks %s", relation_word(seen),
         relation_word(said));
    tell(bench, "%s, has %s", event_text(bench, a).text,
         clock_text(bench, &bench->journal->events[a].clock).text);
    tell(bench, "%s, has %s", event_text(bench, b).text,
         clock_text(bench, &bench->journal->events[b].clock).text);
}

static void judge_concurrent(struct bench *bench)
{
    const struct journal *journal = bench->journal;
    uint64_t pairs = 0;
    uint64_t all = 0;
    uint64_t events = 0;

    for (uint32_t i = 0; i < journal->event_count; i++)
        events += journal->events[i].is_payload && journal->events[i].is_published;
    if (events > PAIRS_EVENTS) {
        tell_undecided(bench, "there are %" PRIu64 " events; pairs are counted of at most %d",
                       events, PAIRS_EVENTS);
        return;
    }
    for (uint32_t i = 0; i < journal->event_count; i++) {
        for (uint32_t j = i + 1; j < journal->event_count; j++) {
            if (!journal->events[i].is_payload || !journal->events[j].is_payload ||
                !journal->events[i].is_published || !journal->events[j].is_published)
                continue;
            all++;
            pairs += relation(journal, i, j, false) == RELATION_CONCURRENT;
        }
    }
    if (!compare(bench->statement, pairs))
        tell(bench, "%" PRIu64 " of %" PRIu64 " pairs are concurrent", pairs, all);
}

/* ---- Values. ---- */

/* Values can be longer than the lines of tell(), and may differ only at their end. */
static void tell_reading(struct bench *bench, const struct reading *reading, bool with_writes)
{
    static const char *const verbs[2][2] = {{"has", "cannot show"}, {"prints", "fails at"}};

    bench->is_undecided = bench->is_undecided || reading->problem;
    if (bench->shown++ >= SHOWN_MAX)
        return;
    text_print(bench->witness, "%s %s ", name_of(bench, reading->node),
               verbs[bench->statement->expectation == EXPECT_OUTPUT][reading->problem != nullptr]);
    if (!reading->problem) {
        reading_print(reading, bench->witness);
        text_add(bench->witness, " for ");
    }
    reading_quote(reading->key, strlen(reading->key), bench->witness);
    if (reading->problem)
        text_print(bench->witness, ": %s", reading->problem);
    if (with_writes)
        text_print(bench->witness, ", from %s", reading->writes.data);
    text_add(bench->witness, "\n");
}

static void judge_values(struct bench *bench)
{
    const struct statement *statement = bench->statement;

    require_up(bench);
    for (size_t i = 0; i < bench->journal->reading_count; i++) {
        const struct reading *reading = bench->journal->readings[i];
        bool holds = statement->is_newest
                         ? reading_starts_with(reading, statement->values, 1)
                         : reading_has(reading, statement->values, statement->value_count);

        if (is_asked(bench, reading->node) && (reading->problem || !holds))
            tell_reading(bench, reading, false);
    }
}

/* Compares each node with the first that has shown the key. */
static void judge_same_values(struct bench *bench)
{
    const struct reading *first = nullptr;
    const struct reading *told = nullptr;

    require_up(bench);
    for (size_t i = 0; i < bench->journal->reading_count; i++) {
        const struct reading *reading = bench->journal->readings[i];
        bool has_same_texts;

        if (reading->problem) {
            tell_reading(bench, reading, false);
            continue;
        }
        if (!first || strcmp(first->key, reading->key) != 0)
            first = reading;
        has_same_texts = reading->count == first->count &&
                         reading_starts_with(reading, first->values, first->count);
        if (has_same_texts &&
            (!first->writes.data || strcmp(first->writes.data, reading->writes.data) == 0))
            continue;
        if (told != first)
            tell_reading(bench, first, has_same_texts);
        told = first;
        tell_reading(bench, reading, has_same_texts);
    }
}

static void judge_output(struct bench *bench)
{
    if (bench->statement->value_count > 0)
        judge_values(bench);
    else
        judge_same_values(bench);
}

static void (*const judges[EXPECTATIONS])(struct bench *bench) = {
    [EXPECT_CONVERGED] = judge_converged,
    [EXPECT_NO_LOSS] = judge_no_loss,
    [EXPECT_NO_DUPLICATES] = judge_no_duplicates,
    [EXPECT_CAUSAL] = judge_causal,
    [EXPECT_MONOTONIC] = judge_entries,
    [EXPECT_CLOCK] = judge_clock,
    [EXPECT_RELATION] = judge_relation,
    [EXPECT_EVENTS] = judge_count,
    [EXPECT_DELIVERIES] = judge_deliveries,
    [EXPECT_CONCURRENT] = judge_concurrent,
    [EXPECT_VALUES] = judge_values,
    [EXPECT_SUM] = judge_values,
    [EXPECT_SAME_VALUES] = judge_same_values,
    [EXPECT_PRUNED] = judge_pruned,
    [EXPECT_MEMBER] = judge_member,
    [EXPECT_LATENCY] = judge_latency,
    [EXPECT_DATAGRAMS] = judge_datagrams,
    [EXPECT_OUTPUT] = judge_output,
    [EXPECT_EXIT] = judge_exit,
    [EXPECT_READY] = judge_state,
    [EXPECT_HEALTHY] = judge_state,
    [EXPECT_STORE] = judge_state,
    [EXPECT_SENT] = judge_state,
    [EXPECT_REFUSED] = judge_count,
};

/* Tells if part, which is the statement or a part of it, holds or cannot be decided. */
static void refute(struct bench *bench, const struct statement *part, const char *where)
{
    struct text seen = {};
    struct bench inner = {bench->journal, bench->script, part, .witness = &seen};

    judges[part->expectation](&inner);
    if (inner.is_undecided)
        tell(bench, "%.*s", (int)strcspn(room_text(&seen), "\n"), seen.data);
    else if (inner.shown == 0)
        tell(bench, "it holds%s%s", *where ? " at " : "", where);
    text_clear(&seen);
}

/* `not` must not pass for one node of many, so it is judged for each node, and for each member. */
static void judge_not(struct bench *bench)
{
    const struct statement *statement = bench->statement;
    struct statement part = *statement;
    bool is_any = false;

    if (!statement_has(statement, TRAIT_EACH)) {
        refute(bench, statement, "");
        return;
    }
    part.is_all = false;
    for (unsigned i = 0; i < bench->journal->node_count; i++) {
        if (!(statement->is_all && statement->expectation != EXPECT_EXIT ? is_asked(bench, i)
                                                                         : is_meant(bench, i)))
            continue;
        part.nodes = node_set_of(i);
        for (unsigned j = 0; j < bench->journal->node_count; j++) {
            if (statement->expectation != EXPECT_MEMBER
                    ? j != i
                    : !node_set_has(&statement->others, j) ||
                          (j == i && statement->is_all && statement->member >= MEMBER_SILENT))
                continue;
            part.others = node_set_of(j);
            refute(bench, &part, name_of(bench, i));
            is_any = true;
        }
    }
    if (!is_any)
        tell(bench, "no node runs");
}

bool judge(const struct journal *journal, const struct script *script,
           const struct statement *statement, struct text *ret_witness)
{
    struct bench bench = {journal, script, statement, .witness = ret_witness};

    assert(judges[statement->expectation]);
    (statement->is_negated ? judge_not : judges[statement->expectation])(&bench);
    return finish(&bench);
}

/* Whether the script expects a process of node to end. */
static bool is_expected(const struct script *script, unsigned node)
{
    for (size_t i = 0; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];

        if (!statement->is_dropped && statement->kind == STATEMENT_EXPECT &&
            statement->expectation == EXPECT_EXIT && !statement->is_negated &&
            node_set_has(&statement->nodes, node))
            return true;
    }
    return false;
}

/* Whether a bad disk explains the end in entry index: the disk fails at that time, or it is full
 * and the exit code says so. After `disk ok` nothing is explained any more. */
static bool is_disk_to_blame(const struct journal *journal, const struct script *script,
                             size_t index)
{
    const struct journal_entry *end = &journal->entries[index];
    uint64_t mended = 0; /* The number of the last `disk ok`. */
    int failures = 0;
    int fillings = 0;

    for (size_t i = 0; i < index; i++) {
        const struct statement *statement;
        struct deed deed;

        if (!journal_deed(&journal->entries[i], script, &deed))
            continue;
        statement = &script->statements[deed.index];
        if (statement->kind != STATEMENT_DISK || !node_set_has(&deed.nodes, end->node) ||
            deed.number < mended)
            continue;
        if (statement->disk == DISK_OK) {
            failures = fillings = 0;
            mended = deed.number;
        } else if (statement->disk == DISK_FULL) {
            fillings += deed.is_ending ? -1 : 1;
        } else if (statement->disk != DISK_SLOW) {
            failures += deed.is_ending ? -1 : 1;
        }
    }
    return failures > 0 || (fillings > 0 && end->code == (int)exit_for(GOSSIP_ERR_FULL));
}

bool judge_ends(const struct journal *journal, const struct script *script,
                struct text *ret_witness)
{
    struct bench bench = {journal, script, .witness = ret_witness};

    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];

        if (entry->kind == JOURNAL_ENDED && entry->line == 0 && !is_expected(script, entry->node) &&
            !is_disk_to_blame(journal, script, i))
            tell(&bench, "%s has ended by itself at %s with %d: %s", name_of(&bench, entry->node),
                 units_write_exactly(entry->time_ms).text, entry->code,
                 entry->text ? entry->text : "no reason is known");
    }
    return finish(&bench);
}
