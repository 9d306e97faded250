/* GET /v1/live for people: the text of `gossip top`. */
#include "cmd/server/api/live.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/base/colour.h"
#include "cmd/base/units.h"
#include "cmd/server/answers/plain.h"
#include "cmd/server/node/health/problems.h"
#include "cmd/server/node/health/verdict.h"

constexpr int STATE_WIDTH = 9;
constexpr int CELL_SIZE = 128;

constexpr int CLOCK_WIDTH = 34;
constexpr int NARROW_CLOCK_WIDTH = 18;

static void add_time_of_day(struct text *text, uint64_t time_ms)
{
    unsigned seconds = (unsigned)(time_ms / 1000 % 86400);

    text_print(text, "%02u:%02u:%02uZ", seconds / 3600, seconds / 60 % 60, seconds % 60);
}

/* Adds a cell of 7 columns. */
static void add_span(struct text *text, uint64_t ms)
{
    uint64_t seconds = ms / 1000;

    if (ms == UINT64_MAX)
        text_print(text, "%7s", "-");
    else if (seconds < 10)
        text_print(text, "%6.1fs", (double)ms / 1000);
    else if (seconds < 120)
        text_print(text, "%6" PRIu64 "s", seconds);
    else if (seconds < 7200)
        text_print(text, "%6" PRIu64 "m", seconds / 60);
    else if (seconds < 172800)
        text_print(text, "%6" PRIu64 "h", seconds / 3600);
    else
        text_print(text, "%6" PRIu64 "d", seconds / 86400);
}

static void add_rate(struct text *text, double rate, const char *words)
{
    text_print(text, "%.*f%s", rate > 0 && rate < 10, rate, words);
}

/* The verdict names only the likeliest cause, and has its step. Scripts look for these lines. */
static void add_problems(const struct subject *subject, struct text *text)
{
    bool has[PROBLEMS];

    problems_look(subject, has);
    for (enum finding i = 0; i < PROBLEMS; i++) {
        if (!has[i])
            continue;
        colour_add(text, subject->colour, COLOUR_BAD, "problem", 9);
        problem_text(subject, i, i != finding_foremost(subject, has), text);
        text_add(text, "\n");
    }
}

static void add_node(const struct live *live, const struct subject *subject, bool is_narrow,
                     struct text *text)
{
    struct gossip_room room;

    colour_add(text, subject->colour, COLOUR_HEADING, gossip_identity_name(subject->identity), 0);
    text_add(text, " at ");
    add_time_of_day(text, live->wall_ms);
    text_add(text, ": ");
    lags_add_summary(&live->lags, text);
    text_add(text, "\n");
    verdict_add_lines(subject, strlen("network  "), text);
    add_problems(subject, text);
    colour_add(text, subject->colour, COLOUR_HEADING, "clock", 9);
    plain_short_clock(subject->names, gossip_clock(subject->gossip), gossip_self(subject->gossip),
                      is_narrow ? CLOCK_WIDTH : 2 * CLOCK_WIDTH, text);
    text_add(text, "\n");
    colour_add(text, subject->colour, COLOUR_HEADING, "events", 9);
    add_rate(text, live->rates[RATE_PUBLISHED], "/s written, ");
    add_rate(text, live->rates[RATE_DELIVERED], "/s received, in ");
    add_rate(text, live->rates[RATE_COMMITS], " commits/s; ");
    text_print(text, "%" PRIu64 " kept", subject_events_kept(subject));
    if (subject_room(subject, &room)) {
        text_print(text, "; disk %s", units_write_size(room.files).text);
        if (room.limit > 0)
            text_print(text, " of %s", units_write_size(room.limit).text);
    }
    text_add(text, "\n");
    if (live->keys && live->keys->keys > 0) {
        colour_add(text, subject->colour, COLOUR_HEADING, "keys", 9);
        text_print(text, "%" PRIu64 ", %" PRIu64 " in conflict%s\n", live->keys->keys,
                   live->keys->conflicts,
                   live->keys->conflicts > 0 ? "; `gossip keys --conflicts` lists them" : "");
    }
    colour_add(text, subject->colour, COLOUR_HEADING, "network", 9);
    add_rate(text, live->rates[RATE_BYTES_RECEIVED] / 1000, " kB/s in, ");
    add_rate(text, live->rates[RATE_BYTES_SENT] / 1000, " kB/s out; ");
    add_rate(text, live->rates[RATE_DATAGRAMS_RECEIVED], " and ");
    add_rate(text, live->rates[RATE_DATAGRAMS_SENT], " datagrams/s\n");
}

static void add_member(const struct lag *lag, bool colour, size_t width, bool is_narrow,
                       struct text *text)
{
    colour_add(text, colour, COLOUR_NONE, lag->name, width + 2);
    colour_add(text, colour, lag->shown_as.colour, lag->shown_as.word, STATE_WIDTH);
    if (lag->measured.is_known)
        text_print(text, " %7" PRIu64, lag->measured.lacks);
    else
        text_print(text, " %7s", lag->level == LAG_GONE ? "-" : "?");
    add_span(text, lag->behind_ms);
    if (!is_narrow) {
        add_span(text, lag->heard_ms);
        if (lag->round_trip_ms == UINT64_MAX)
            text_print(text, " %7s", "-");
        else
            text_print(text, " %5" PRIu64 "ms", lag->round_trip_ms);
        text_print(text, "  %s", lag->why.data);
    }
    text_add(text, "\n");
}

static void add_members(const struct lags *lags, const struct subject *subject, bool is_narrow,
                        struct text *text)
{
    bool folds = subject->folding != FOLD_NONE;
    bool colour = subject->colour;
    size_t width = strlen("NAME");
    size_t folded = 0;

    for (size_t i = 0; i < lags->count; i++)
        if (strlen(lags->items[i].name) > width)
            width = strlen(lags->items[i].name);
    colour_add(text, colour, COLOUR_HEADING, "NAME", width + 2);
    colour_add(text, colour, COLOUR_HEADING, "STATE       LACKS BEHIND", 0);
    colour_add(text, colour, COLOUR_HEADING, is_narrow ? "" : "  HEARD    TRIP  WHY", 0);
    text_add(text, "\n");
    for (size_t i = 0; i < lags->count; i++) {
        if (folds && lags->items[i].level == LAG_GONE && !lags->items[i].is_self)
            folded += !lags->items[i].is_replaced;
        else
            add_member(&lags->items[i], colour, width, is_narrow, text);
    }
    if (folded > 0) {
        plain_former(folded, "member", text);
        text_add(text, is_narrow ? "\n" : "; `gossip members --former` lists them\n");
    }
}

static int write_dot(const struct subject *subject, struct gossip_dot dot, char ret_text[CELL_SIZE])
{
    return snprintf(ret_text, CELL_SIZE, "%s:%" PRIu64, names_get(subject->names, dot.author),
                    dot.seq);
}

static void add_events(const struct recent *recent, const struct subject *subject, size_t limit,
                       bool is_narrow, struct text *text)
{
    const struct recent_event *events[RECENT_KEPT];
    size_t count = recent_find(recent, subject->gossip, 0, events, limit);
    int width = (int)strlen("EVENT");
    size_t clock_max = is_narrow ? NARROW_CLOCK_WIDTH : CLOCK_WIDTH;
    size_t clock_width = strlen("CLOCK");
    struct text clock = {};
    char cell[CELL_SIZE];

    for (size_t i = 0; i < count; i++) {
        int size = write_dot(subject, events[i]->dot, cell);

        width = size > width ? size : width;
        plain_short_clock(subject->names, &events[i]->clock, events[i]->dot.author, clock_max,
                          &clock);
        clock_width = clock.size > clock_width ? clock.size : clock_width;
        text_clear(&clock);
    }
    if (!is_narrow)
        colour_add(text, subject->colour, COLOUR_HEADING, "WRITTEN", 11);
    colour_add(text, subject->colour, COLOUR_HEADING, "EVENT", (size_t)width + 2);
    colour_add(text, subject->colour, COLOUR_HEADING, "CLOCK", clock_width + 2);
    colour_add(text, subject->colour, COLOUR_HEADING, "DATA", 0);
    if (count > 0 && recent->skipped > events[count - 1]->delivery)
        text_add(text, " (a sample of the events)");
    text_add(text, "\n");
    for (size_t i = 0; i < count; i++) {
        if (!is_narrow) {
            add_time_of_day(text, events[i]->time_ms);
            text_add(text, "  ");
        }
        write_dot(subject, events[i]->dot, cell);
        plain_short_clock(subject->names, &events[i]->clock, events[i]->dot.author, clock_max,
                          &clock);
        text->failed |= clock.failed;
        text_print(text, "%-*s  %-*s  %s\n", width, cell, (int)clock_width,
                   clock.failed ? "" : clock.data,
                   events[i]->text.data ? events[i]->text.data : "");
        text_clear(&clock);
    }
}

void live_plain(const struct live *live, const struct subject *subject, size_t limit,
                bool is_narrow, struct text *ret_text)
{
    add_node(live, subject, is_narrow, ret_text);
    text_add(ret_text, "\n");
    add_members(&live->lags, subject, is_narrow, ret_text);
    text_add(ret_text, "\n");
    add_events(&live->recent, subject, limit, is_narrow, ret_text);
}
