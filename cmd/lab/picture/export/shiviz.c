/*
 * A log for ShiViz. It wants each host to count from 1 in steps of 1, and every line that a clock
 * names. So our clocks do not fit: the lines get new ones that give the events the same order.
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/writer.h"

/* The host that a node is at present. */
struct life {
    unsigned number; /* From 1; 0: the node has no line yet. */
    uint32_t host;
    struct counts clock; /* By host. */
    struct counts past;  /* By branch. */
};

struct shiviz {
    struct writer *writer;
    struct life *lives;    /* By node. */
    struct counts *clocks; /* Of the line in which each event is written. */
    struct text *hosts;    /* Names. */
    size_t host_count, host_capacity;
};

/* ShiViz keeps hosts in JavaScript objects, which have these members from the start. */
static bool is_reserved(const char *name)
{
    static const char *const members[] = {
        "constructor",    "hasOwnProperty", "isPrototypeOf", "propertyIsEnumerable",
        "toLocaleString", "toString",       "valueOf"};

    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++)
        if (strcmp(name, members[i]) == 0)
            return true;
    return strncmp(name, "__", 2) == 0;
}

static void begin_life(struct shiviz *shiviz, uint32_t node)
{
    const char *name = shiviz->writer->picture->nodes[node];
    struct life *life = &shiviz->lives[node];
    struct text host = {};

    for (const unsigned char *next = (const unsigned char *)name; *next; next++)
        text_print(&host, isalnum(*next) || strchr("._-#?", *next) ? "%c" : "%%%02x", *next);
    if (++life->number > 1 || !*name || is_reserved(name))
        text_print(&host, "~%u", life->number);
    life->host = (uint32_t)shiviz->host_count;
    counts_clear(&life->clock);
    counts_clear(&life->past);
    *ROOM_ADD(shiviz->hosts, shiviz->host_count, shiviz->host_capacity) = host;
}

/* A host cannot forget. If a node writes an event that lacks some of what the node was shown, as
 * after a restore, the node goes on as a new host. */
static void step(struct shiviz *shiviz, const struct picture_delivery *delivery)
{
    const struct causes *causes = &shiviz->writer->causes;
    const struct caused *event = &causes->events[delivery->event];
    struct life *life = &shiviz->lives[delivery->node];

    if (life->number == 0 || (delivery->is_own && !counts_cover(&event->past, &life->past)))
        begin_life(shiviz, delivery->node);
    counts_merge(&life->past, &event->past);
    counts_set(&life->clock, life->host, counts_get(&life->clock, life->host) + 1);
    if (!delivery->is_own) {
        counts_merge(&life->clock, &shiviz->clocks[delivery->event]);
        return;
    }
    for (size_t i = event->first; i < event->end; i++)
        counts_merge(&life->clock, &shiviz->clocks[causes->direct[i]]);
    counts_copy(&shiviz->clocks[delivery->event], &life->clock);
}

static void add_host_and_clock(struct shiviz *shiviz, const struct life *life)
{
    struct writer *writer = shiviz->writer;

    text_add(&writer->text, writer_string(writer, &shiviz->hosts[life->host]));
    text_add(&writer->text, " ");
    json_open(&writer->text, nullptr);
    for (uint32_t host = 0; host < shiviz->host_count; host++)
        if (counts_get(&life->clock, host) > 0)
            json_put_number(&writer->text, writer_string(writer, &shiviz->hosts[host]),
                            counts_get(&life->clock, host));
    json_close(&writer->text);
    text_add(&writer->text, " ");
}

/* Ends the line with part, and clears it. The text goes into a web page that is not ours, so it
 * must hold no tag. */
static void end_line(struct writer *writer, struct text *part)
{
    for (const char *next = writer_string(writer, part); *next; next++) {
        if (*next == '<')
            text_add(&writer->text, "\\x3c");
        else
            text_add_bytes(&writer->text, next, 1);
    }
    text_add(&writer->text, "\n");
    text_clear(part);
}

static void add_time_and_event(struct writer *writer, const struct picture_delivery *delivery)
{
    struct text event = {};

    if (writer->is_log)
        text_add_time(&writer->text, delivery->time_ms);
    else
        text_print(&writer->text, "%" PRIu64 "ms", delivery->time_ms);
    text_add(&writer->text, delivery->is_own ? " published " : " delivered ");
    writer_add_name(writer, delivery->event, &event);
    if (delivery->is_own) {
        text_add(&event, " ");
        writer_add_caption(writer, delivery->event, WRITER_CAPTION_MAX, &event);
    }
    if (writer->extras.has_exchanges && picture_via_word(delivery->via))
        text_print(&event, " by %s", picture_via_word(delivery->via));
    end_line(writer, &event);
}

static void add_delivery(void *context, const struct picture_delivery *delivery)
{
    struct shiviz *shiviz = context;

    step(shiviz, delivery);
    add_host_and_clock(shiviz, &shiviz->lives[delivery->node]);
    add_time_and_event(shiviz->writer, delivery);
}

/* A line without an event. Each of the three words may be NULL. */
static void add_other(struct shiviz *shiviz, uint64_t time_ms, uint32_t node,
                      const char *const words[3])
{
    struct life *life = &shiviz->lives[node];
    struct text line = {};

    if (life->number == 0)
        begin_life(shiviz, node);
    counts_set(&life->clock, life->host, counts_get(&life->clock, life->host) + 1);
    add_host_and_clock(shiviz, life);
    text_print(&line, "%" PRIu64 "ms", time_ms);
    for (size_t i = 0; i < 3; i++) {
        if (!words[i])
            continue;
        text_add(&line, " ");
        text_add_escaped(&line, words[i], strlen(words[i]), TEXT_ESCAPE_SCRIPT);
    }
    end_line(shiviz->writer, &line);
}

/* Each line needs a host, so a change of the network is a line of every node. */
static void add_fault(void *context, const struct picture_fault *fault)
{
    const struct picture *picture = ((struct shiviz *)context)->writer->picture;
    const char *peer = fault->peer == PICTURE_NONE ? nullptr : picture->nodes[fault->peer];

    if (fault->node != PICTURE_NONE)
        add_other(context, fault->time_ms, fault->node,
                  (const char *[3]){fault->what, peer, fault->text});
    else if (fault->text && picture_statement_is(fault->text, "partition cut heal link topology"))
        for (uint32_t node = 0; node < picture->node_count; node++)
            add_other(context, fault->time_ms, node, (const char *[3]){fault->text});
}

static void add_exchange(void *context, const struct picture_exchange *exchange)
{
    const struct picture *picture = ((struct shiviz *)context)->writer->picture;

    add_other(context, exchange->time_ms, exchange->node,
              (const char *[3]){"exchange with", picture->nodes[exchange->peer],
                                picture_answer_words(exchange->answer)});
}

void shiviz_write(struct writer *writer)
{
    const struct picture *picture = writer->picture;
    struct shiviz shiviz = {
        .writer = writer,
        .lives = room_new((picture->node_count + 1) * sizeof(*shiviz.lives)),
        .clocks = room_new((picture->event_count + 1) * sizeof(*shiviz.clocks)),
    };

    /* The first line tells ShiViz how to read the others. The second would separate several runs.
     */
    text_add(&writer->text, "(?<host>\\S+) (?<clock>{\\S*}) (?<time>\\S+) (?<event>.*)\n\n");
    writer_visit(writer, &(struct writer_visitor){add_delivery, add_fault, add_exchange}, &shiviz);
    for (size_t i = 0; i < picture->node_count; i++) {
        counts_clear(&shiviz.lives[i].clock);
        counts_clear(&shiviz.lives[i].past);
    }
    for (size_t i = 0; i < picture->event_count; i++)
        counts_clear(&shiviz.clocks[i]);
    for (size_t i = 0; i < shiviz.host_count; i++)
        text_clear(&shiviz.hosts[i]);
    free(shiviz.lives);
    free(shiviz.clocks);
    free(shiviz.hosts);
}
