#include "cmd/lab/picture/folder.h"

#include <ctype.h>
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/text_file.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/old_statements.h"
#include "cmd/lab/picture/sightings.h"
#include "gossip/base/hex.h"
#include "store/base/node_files.h"

constexpr int NODES_MAX = 1000;
constexpr int TEXT_FILE_MAX = 64 << 20;
constexpr int KILLED = 128 + 9;

/* Times and counters must stay exact in a browser. */
constexpr json_int_t NUMBER_MAX = (json_int_t)1 << 48;

#define NEXT "run the experiment again"

struct folder_reader {
    struct picture *picture;
    struct explanation *explanation;
    struct spans spans;
    struct sightings sightings;
    json_t *nodes; /* Numbers by name. */
    json_t *authors;
    json_t *events;                 /* By hash; in old results, the newest by dot. */
    bool has_nodes;                 /* There is a line `nodes`; without it the results are old. */
    struct counts shown[NODES_MAX]; /* For old results: the clock of each node, ... */
    struct counts kept[NODES_MAX];  /* ... and that of its backup. */
    size_t shown_count;             /* Lines of publications and deliveries. */
    bool is_done;                   /* The rest of the file is not needed. */
    char problem[96];               /* Of the present line. */
};

/* Reads one line. On false, reader->problem says what is wrong. */
typedef bool line_reader(struct folder_reader *reader, json_t *line);

static bool refuse(struct folder_reader *reader, const char *key)
{
    snprintf(reader->problem, sizeof(reader->problem), "\"%s\" is missing or not valid", key);
    return false;
}

static uint32_t look_up(const json_t *table, const char *name)
{
    const json_t *number = name ? json_object_get(table, name) : nullptr;

    return number ? (uint32_t)json_integer_value(number) : PICTURE_NONE;
}

static void enter(json_t *table, const char *name, uint32_t number)
{
    if (json_object_set_new_nocheck(table, name, json_integer(number)) < 0)
        room_give_up();
}

/* ---- Fields. ---- */

static const char *text_of(const json_t *line, const char *key)
{
    return json_string_value(json_object_get(line, key));
}

static bool is_about(const json_t *line, const char *what)
{
    return text_of(line, "what") && strcmp(text_of(line, "what"), what) == 0;
}

static bool is_count(const json_t *value)
{
    return json_is_integer(value) && json_integer_value(value) >= 0 &&
           json_integer_value(value) < NUMBER_MAX;
}

static bool read_count(struct folder_reader *reader, const json_t *line, const char *key,
                       uint64_t *ret_count)
{
    *ret_count = (uint64_t)json_integer_value(json_object_get(line, key));
    return is_count(json_object_get(line, key)) || refuse(reader, key);
}

static uint32_t find_node(const struct folder_reader *reader, const json_t *name)
{
    return look_up(reader->nodes, json_string_value(name));
}

static bool read_node(struct folder_reader *reader, const json_t *line, uint32_t *ret_node)
{
    *ret_node = find_node(reader, json_object_get(line, "node"));
    return *ret_node != PICTURE_NONE || refuse(reader, "node");
}

/* The author "n1" or "n1'2", which is added if it is new. PICTURE_NONE: there is no such node. */
static uint32_t find_author(struct folder_reader *reader, const char *name)
{
    const json_t *node = json_object_getn(reader->nodes, name, strcspn(name, "'"));

    if (node && !json_object_get(reader->authors, name))
        enter(reader->authors, name,
              picture_add_author(reader->picture, name, (uint32_t)json_integer_value(node)));
    return look_up(reader->authors, name);
}

static bool read_clock(struct folder_reader *reader, json_t *line, struct counts *clock)
{
    json_t *entries = json_object_get(line, "clock");

    for (void *at = json_object_iter(entries); at; at = json_object_iter_next(entries, at)) {
        uint32_t author = find_author(reader, json_object_iter_key(at));

        if (author == PICTURE_NONE || !is_count(json_object_iter_value(at)))
            return refuse(reader, "clock");
        counts_set(clock, author, (uint64_t)json_integer_value(json_object_iter_value(at)));
    }
    return json_is_object(entries) || refuse(reader, "clock");
}

static bool decode_hex(const char *hex, uint8_t *ret_bytes, size_t size)
{
    return strlen(hex) == 2 * size && hex_read(hex, size, ret_bytes);
}

/* ---- Events. ---- */

static bool read_payload(struct folder_reader *reader, const json_t *line,
                         struct picture_event *event)
{
    const json_t *data = json_object_get(line, "data");
    const char *hex = text_of(line, "data_hex");

    free(event->data);
    event->size = hex ? strlen(hex) / 2 : json_string_length(data);
    if (hex) {
        event->data = room_new(event->size + 1);
        return decode_hex(hex, (uint8_t *)event->data, event->size) || refuse(reader, "data_hex");
    }
    event->data = json_is_string(data) ? room_copy(json_string_value(data), event->size) : nullptr;
    return event->data || json_is_null(data) || refuse(reader, "data");
}

static bool read_content(struct folder_reader *reader, json_t *line, struct picture_event *event)
{
    const char *hash = text_of(line, "hash");
    const char *key = text_of(line, "key");

    free(event->key);
    event->key = room_string(key);
    if (!hash || !decode_hex(hash, event->hash, sizeof(event->hash)))
        return refuse(reader, "hash");
    event->is_internal = json_is_true(json_object_get(line, "internal"));
    event->replaces = look_up(reader->events, text_of(line, "replaces"));
    event->is_reissue = event->replaces != PICTURE_NONE;
    return read_payload(reader, line, event) && read_clock(reader, line, &event->clock);
}

/* PICTURE_NONE if dot is not the name of an event. */
static uint32_t add_event(struct folder_reader *reader, const char *dot)
{
    const char *colon = dot ? strrchr(dot, ':') : nullptr;
    uint32_t author;
    uint64_t seq;
    char *name;
    char *end;

    if (!colon || !isdigit((unsigned char)colon[1]))
        return PICTURE_NONE;
    seq = strtoull(colon + 1, &end, 10);
    name = room_copy(dot, (size_t)(colon - dot));
    author = find_author(reader, name);
    free(name);
    if (author == PICTURE_NONE || *end || seq == 0 || seq >= NUMBER_MAX)
        return PICTURE_NONE;
    return sightings_add_event(&reader->sightings, author, seq,
                               reader->picture->authors[author].node);
}

/* Old results name a delivery only by its dot. After a fork we take the newest such event. */
static uint32_t find_event(struct folder_reader *reader, const json_t *line, bool is_own)
{
    const char *key = text_of(line, reader->has_nodes ? "hash" : "event");
    uint32_t number = look_up(reader->events, key);

    if (!key ||
        (number != PICTURE_NONE && !(is_own && reader->sightings.events[number].is_published)))
        return number;
    number = add_event(reader, text_of(line, "event"));
    enter(reader->events, key, number);
    return number;
}

static bool read_delivery(struct folder_reader *reader, json_t *line)
{
    struct picture_delivery delivery = {.time_ms = reader->spans.now_ms,
                                        .from = find_node(reader, json_object_get(line, "from")),
                                        .is_own = is_about(line, "published")};
    const char *via = text_of(line, "via");
    struct sighted_event *sighted;

    for (enum picture_via i = PICTURE_VIA_PUSH; via && i <= PICTURE_VIA_EXCHANGE; i++)
        if (strcmp(via, picture_via_word(i)) == 0)
            delivery.via = i;
    if (!read_node(reader, line, &delivery.node))
        return false;
    delivery.event = find_event(reader, line, delivery.is_own);
    if (delivery.event == PICTURE_NONE)
        return refuse(reader, reader->has_nodes && !text_of(line, "hash") ? "hash" : "event");
    sighted = &reader->sightings.events[delivery.event];
    if (delivery.is_own) {
        sighted->is_published = true;
        sighted->event.node = delivery.node;
    }
    sightings_add_delivery(&reader->sightings, &delivery);
    counts_set(&reader->shown[delivery.node], sighted->event.author, sighted->event.seq);
    return (!delivery.is_own && !json_object_get(line, "clock")) ||
           read_content(reader, line, &sighted->event);
}

/* ---- What was done. ---- */

static void add_fault(struct folder_reader *reader, const json_t *line, const char *what,
                      const char *text)
{
    picture_add_fault(
        reader->picture,
        &(struct picture_fault){.time_ms = reader->spans.now_ms,
                                .place = reader->sightings.delivery_count,
                                .node = find_node(reader, json_object_get(line, "node")),
                                .peer = find_node(reader, json_object_get(line, "peer")),
                                .what = what},
        text);
}

static bool add_mark(struct folder_reader *reader, json_t *line, enum picture_mark_kind kind,
                     const char *text)
{
    struct picture_mark mark = {.kind = kind,
                                .time_ms = reader->spans.now_ms,
                                .line = (unsigned)json_integer_value(json_object_get(line, "line")),
                                .node = PICTURE_NONE,
                                .text = room_string(text)};
    bool is_read = kind == PICTURE_STATEMENT || read_node(reader, line, &mark.node);

    if (is_read && json_object_get(line, "clock"))
        is_read = read_clock(reader, line, &mark.clock);
    else if (is_read && kind == PICTURE_RESTORE)
        counts_copy(&mark.clock, &reader->kept[mark.node]);
    if (is_read && kind == PICTURE_RESTORE)
        counts_copy(&reader->shown[mark.node], &mark.clock);
    if (is_read)
        picture_add_mark(reader->picture, &mark);
    counts_clear(&mark.clock);
    free(mark.text);
    return is_read;
}

/* The results have null for a text that is not UTF-8. */
static const char *wording(const json_t *line)
{
    return text_of(line, "text") ? text_of(line, "text") : "?";
}

static bool read_statement(struct folder_reader *reader, json_t *line)
{
    if (!reader->has_nodes) {
        old_statement_apply(&reader->spans, wording(line));
        for (uint32_t i = 0; i < reader->picture->node_count; i++)
            if (old_statement_backs_up(&reader->spans, wording(line), i))
                counts_copy(&reader->kept[i], &reader->shown[i]);
    }
    if (!picture_statement_is(wording(line), PICTURE_WRITES))
        add_fault(reader, line, "statement", wording(line));
    return add_mark(reader, line, PICTURE_STATEMENT, wording(line));
}

static bool read_notice(struct folder_reader *reader, json_t *line)
{
    return add_mark(reader, line, json_object_get(line, "clock") ? PICTURE_FLOOR : PICTURE_NOTICE,
                    wording(line));
}

static bool read_silence(struct folder_reader *reader, json_t *line)
{
    char text[96];

    if (find_node(reader, json_object_get(line, "peer")) == PICTURE_NONE)
        return refuse(reader, "peer");
    snprintf(text, sizeof(text),
             is_about(line, "silent") ? "calls %.64s silent" : "hears %.64s again",
             text_of(line, "peer"));
    return add_mark(reader, line, PICTURE_NOTICE, text);
}

/* No statement stands behind the start of a node that forgets its clock. */
static bool read_restore(struct folder_reader *reader, json_t *line)
{
    bool forgets = json_object_get(line, "clock") && !json_object_get(line, "line");

    add_fault(reader, line, forgets ? "forgot" : "restored", forgets ? "its clock" : nullptr);
    return add_mark(reader, line, PICTURE_RESTORE,
                    forgets ? "forgot its clock" : "set back to its backup");
}

static bool read_end(struct folder_reader *reader, json_t *line)
{
    int code = (int)json_integer_value(json_object_get(line, "code"));
    uint32_t node;
    char why[32];

    if (!read_node(reader, line, &node))
        return false;
    snprintf(why, sizeof(why), "ended with %d", code);
    spans_halt(&reader->spans, node, PICTURE_DOWN,
               code == 0        ? "stopped"
               : code == KILLED ? "killed"
                                : why);
    add_fault(reader, line,
              code == 0        ? "stopped"
              : code == KILLED ? "killed"
                               : "ended",
              code == 0 || code == KILLED ? nullptr : why + strlen("ended "));
    return !text_of(line, "text") || read_notice(reader, line);
}

static bool read_running(struct folder_reader *reader, json_t *line)
{
    uint32_t node;

    if (!read_node(reader, line, &node))
        return false;
    if (is_about(line, "paused"))
        spans_halt(&reader->spans, node, PICTURE_PAUSED, "paused");
    else
        spans_run(&reader->spans, node);
    return true;
}

static bool read_sides(struct folder_reader *reader, const json_t *lists)
{
    struct counts sides = {};
    bool is_read = json_is_array(lists);

    for (size_t side = 0; side < json_array_size(lists); side++) {
        const json_t *names = json_array_get(lists, side);

        for (size_t i = 0; i < json_array_size(names) && is_read; i++) {
            uint32_t node = find_node(reader, json_array_get(names, i));

            is_read = node != PICTURE_NONE;
            if (is_read)
                counts_set(&sides, node, side);
        }
    }
    spans_partition(&reader->spans, json_array_size(lists) > 0 ? &sides : nullptr);
    counts_clear(&sides);
    return is_read || refuse(reader, "sides");
}

static bool read_cuts(struct folder_reader *reader, const json_t *pairs)
{
    size_t count = reader->picture->node_count;
    bool *is_cut = room_new(count * count + 1);
    bool is_read = json_is_array(pairs);

    for (size_t i = 0; i < json_array_size(pairs) && is_read; i++) {
        uint32_t from = find_node(reader, json_array_get(json_array_get(pairs, i), 0));
        uint32_t to = find_node(reader, json_array_get(json_array_get(pairs, i), 1));

        is_read = from != PICTURE_NONE && to != PICTURE_NONE;
        if (is_read)
            is_cut[from * count + to] = true;
    }
    for (uint32_t from = 0; from < count; from++)
        for (uint32_t to = 0; to < count; to++)
            spans_cut(&reader->spans, from, to, is_cut[from * count + to]);
    free(is_cut);
    return is_read || refuse(reader, "cuts");
}

static bool read_network(struct folder_reader *reader, json_t *line)
{
    return read_sides(reader, json_object_get(line, "sides")) &&
           read_cuts(reader, json_object_get(line, "cuts"));
}

/* ---- Lines. ---- */

/* Skips kinds that a picture does not show, or that a later release has added. */
static bool read_happening(struct folder_reader *reader, json_t *line)
{
    static const struct {
        const char *what;
        line_reader *read; /* NULL: the line is only a mark. */
        const char *text;
        enum picture_mark_kind mark;
        bool is_fault;
    } kinds[] = {
        {"delivered", .read = read_delivery},
        {"published", .read = read_delivery},
        {"done", .read = read_statement},
        {"notice", .read = read_notice},
        {"network", .read = read_network},
        {"ended", .read = read_end},
        {"started", .read = read_running, .is_fault = true},
        {"paused", .read = read_running, .is_fault = true},
        {"resumed", .read = read_running, .is_fault = true},
        {"silent", .read = read_silence, .is_fault = true},
        {"heard", .read = read_silence, .is_fault = true},
        {"restored", .read = read_restore},
        {"cloned", .mark = PICTURE_FLOOR, .text = "made as a copy of another node",
         .is_fault = true},
        {"evicted", .mark = PICTURE_EVICTION, .text = "evicted", .is_fault = true},
        {"left", .mark = PICTURE_LEAVE, .text = "leaves the cluster", .is_fault = true},
        {"removed", .mark = PICTURE_LEAVE, .text = "is removed", .is_fault = true},
    };
    uint64_t time_ms;

    if (!read_count(reader, line, "time_ms", &time_ms))
        return false;
    if (reader->spans.now_ms < time_ms)
        reader->spans.now_ms = time_ms;
    reader->shown_count += is_about(line, "delivered") || is_about(line, "published");
    for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
        if (!is_about(line, kinds[i].what))
            continue;
        if (kinds[i].is_fault)
            add_fault(reader, line, kinds[i].what, nullptr);
        return kinds[i].read ? kinds[i].read(reader, line)
                             : add_mark(reader, line, kinds[i].mark, kinds[i].text);
    }
    return text_of(line, "what") || refuse(reader, "what");
}

static bool add_node(struct folder_reader *reader, const char *name)
{
    uint32_t node;

    if (!name || look_up(reader->nodes, name) != PICTURE_NONE)
        return true;
    if (reader->picture->node_count == NODES_MAX) {
        snprintf(reader->problem, sizeof(reader->problem), "more than %d nodes", NODES_MAX);
        return false;
    }
    node = picture_add_node(reader->picture, name);
    enter(reader->nodes, name, node);
    find_author(reader, name); /* So clocks have the order of the nodes. */
    spans_halt(&reader->spans, node, PICTURE_DOWN, "not started");
    return true;
}

/* The first line names all nodes. In old results they come up one by one. */
static bool read_names(struct folder_reader *reader, json_t *line)
{
    const json_t *names = json_object_get(line, "nodes");

    reader->has_nodes = reader->is_done = is_about(line, "nodes");
    for (size_t i = 0; i < json_array_size(names); i++)
        if (!add_node(reader, json_string_value(json_array_get(names, i))))
            return false;
    return add_node(reader, text_of(line, "node"));
}

static bool read_sample(struct folder_reader *reader, json_t *line)
{
    struct picture_traffic traffic;

    if (!is_about(line, "traffic"))
        return true;
    if (!read_count(reader, line, "time_ms", &traffic.time_ms) ||
        !read_count(reader, line, "datagrams", &traffic.datagrams) ||
        !read_count(reader, line, "bytes", &traffic.bytes))
        return false;
    picture_add_traffic(reader->picture, &traffic);
    return true;
}

static bool read_exchange(struct folder_reader *reader, json_t *line)
{
    struct picture *picture = reader->picture;
    struct picture_exchange exchange = {.peer = find_node(reader, json_object_get(line, "peer"))};
    uint64_t answered_ms;

    if (is_about(line, "more"))
        return read_count(reader, line, "count", &picture->exchanges_left_out);
    if (!is_about(line, "exchange"))
        return true;
    if (!read_count(reader, line, "time_ms", &exchange.time_ms) ||
        !read_node(reader, line, &exchange.node))
        return false;
    if (picture->exchange_count > 0 &&
        exchange.time_ms < picture->exchanges[picture->exchange_count - 1].time_ms)
        return refuse(reader, "time_ms");
    if (exchange.peer == PICTURE_NONE)
        return refuse(reader, "peer");
    if (json_object_get(line, "answered_ms")) {
        if (!read_count(reader, line, "answered_ms", &answered_ms) ||
            answered_ms < exchange.time_ms)
            return refuse(reader, "answered_ms");
        exchange.took_ms = answered_ms - exchange.time_ms;
        exchange.answer =
            json_is_true(json_object_get(line, "in_step")) ? PICTURE_IN_STEP : PICTURE_DIFFERENT;
    }
    picture_add_exchange(picture, &exchange);
    return true;
}

static bool read_line(struct folder_reader *reader, const char *text, size_t size,
                      line_reader *read)
{
    size_t mark = strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    json_t *line;
    bool is_read;

    if (mark + strspn(text + mark, " \t\r\n") == size)
        return true;
    line = json_loadb(text + mark, size - mark, JSON_ALLOW_NUL, nullptr);
    is_read = json_is_object(line) && read(reader, line);
    if (!json_is_object(line))
        snprintf(reader->problem, sizeof(reader->problem), "this is no JSON object in UTF-8");
    json_decref(line);
    return is_read;
}

/* ---- Files. ---- */

char *folder_path(const char *directory, const char *name)
{
    size_t length = strlen(directory);

    return room_print("%s%s%s", directory, length == 0 || directory[length - 1] == '/' ? "" : "/",
                      name);
}

/* A file that we may not look at counts as there: reading it gives the better message. */
static bool has_file(const char *directory, const char *name)
{
    char *path = folder_path(directory, name);
    bool is_there = access(path, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);

    free(path);
    return is_there;
}

static int read_lines(struct folder_reader *reader, const char *directory, const char *name,
                      line_reader *read)
{
    char *path = folder_path(directory, name);
    FILE *file = fopen(path, "re");
    int error = file ? GOSSIP_OK : explain_given(reader->explanation, "cannot open", path, NEXT);
    size_t capacity = 0;
    char *text = nullptr;

    reader->is_done = false;
    for (size_t number = 1; file && error >= 0 && !reader->is_done; number++) {
        ssize_t size = getline(&text, &capacity, file);

        if (size < 0) {
            reader->is_done = true;
            error = feof(file) ? GOSSIP_OK
                               : explain_given(reader->explanation, "cannot read", path, NEXT);
        } else if (!read_line(reader, text, (size_t)size, read)) {
            error =
                explain(reader->explanation, GOSSIP_ERR_DAMAGED,
                        "%s:%zu: %s; correct the line, or " NEXT, path, number, reader->problem);
        }
    }
    if (file)
        fclose(file);
    free(text);
    free(path);
    return error;
}

/* shown_count is how many publications and deliveries the verdict counts. */
static int read_picture(const char *directory, double shown_count, struct picture *picture,
                        struct explanation *explanation)
{
    struct folder_reader *reader = room_new(sizeof(*reader));
    int error;

    reader->picture = reader->spans.picture = picture;
    reader->explanation = explanation;
    reader->nodes = json_object();
    reader->authors = json_object();
    reader->events = json_object();
    error = read_lines(reader, directory, "events.jsonl", read_names);
    if (error >= 0)
        error = read_lines(reader, directory, "events.jsonl", read_happening);
    if (error >= 0 && (double)reader->shown_count < shown_count) {
        error =
            explain(reader->explanation, GOSSIP_ERR_DAMAGED,
                    "events.jsonl in %s is cut off: it has %zu publications and deliveries, and "
                    "verdict.json counts %.0f; copy it again, or " NEXT,
                    directory, reader->shown_count, shown_count);
    }
    if (error >= 0 && has_file(directory, "samples.jsonl"))
        error = read_lines(reader, directory, "samples.jsonl", read_sample);
    if (error >= 0 && has_file(directory, "exchanges.jsonl"))
        error = read_lines(reader, directory, "exchanges.jsonl", read_exchange);
    sightings_finish(&reader->sightings, picture);
    spans_finish(&reader->spans);
    for (size_t i = 0; i < picture->node_count; i++) {
        counts_clear(&reader->shown[i]);
        counts_clear(&reader->kept[i]);
    }
    json_decref(reader->nodes);
    json_decref(reader->authors);
    json_decref(reader->events);
    free(reader);
    return error;
}

static int read_text(const char *directory, const char *name, struct text *ret_text,
                     struct explanation *explanation)
{
    char *path = folder_path(directory, name);
    int error = text_file_read(path, TEXT_FILE_MAX, NEXT, ret_text, explanation);

    if (error >= 0 && ret_text->size > TEXT_FILE_MAX) {
        error =
            explain(explanation, GOSSIP_ERR_LIMIT,
                    "%s is larger than %d MiB; use fewer expectations", path, TEXT_FILE_MAX >> 20);
    }
    free(path);
    return error;
}

static bool are_checks(const json_t *checks)
{
    for (size_t i = 0; i < json_array_size(checks); i++)
        if (json_unpack_ex(json_array_get(checks, i), nullptr, JSON_VALIDATE_ONLY,
                           "{s:b, s:F, s:[]}", "passed", "time_ms", "witness") < 0)
            return false;
    return json_is_array(checks);
}

/* "split" for "mine/split.lab". */
static char *title_of(const char *script)
{
    const char *name = strrchr(script, '/') ? strrchr(script, '/') + 1 : script;
    const char *dot = strrchr(name, '.');

    return room_copy(name, dot && strcmp(dot, ".lab") == 0 ? (size_t)(dot - name) : strlen(name));
}

static int check_verdict(struct folder *folder, double *ret_shown_count,
                         struct explanation *explanation)
{
    /* A seed can be too large for jansson's integers. */
    json_t *verdict = json_loadb(folder->verdict.data, folder->verdict.size,
                                 JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, nullptr);
    double end_ms = json_number_value(json_object_get(verdict, "end_ms"));
    const char *script = text_of(verdict, "script");
    bool is_valid = end_ms >= 0 && end_ms < (double)NUMBER_MAX &&
                    are_checks(json_object_get(verdict, "checks"));

    if (is_valid) {
        *ret_shown_count = json_number_value(json_object_get(verdict, "events")) +
                           json_number_value(json_object_get(verdict, "deliveries"));
        folder->picture.end_ms = (uint64_t)end_ms;
        folder->picture.title = title_of(script ? script : "experiment");
    }
    json_decref(verdict);
    return is_valid ? GOSSIP_OK
                    : explain(explanation, GOSSIP_ERR_DAMAGED,
                              "verdict.json in %s is not the verdict of a run; " NEXT,
                              folder->directory);
}

static int explain_no_run(const char *directory, struct explanation *explanation)
{
    if (has_file(directory, "runs.csv"))
        explanation_set(
            explanation,
            "lab: %s is a sweep: open its figure.svg or runs.csv; a report is of one run, so "
            "run the script with --seed N and one value in each --set",
            directory);
    else if (has_file(directory, "seeds.jsonl"))
        explanation_set(
            explanation,
            "lab: %s sums up many seeds, and a report is of one run; run the script with --seed N",
            directory);
    else
        explanation_set(
            explanation,
            "lab: %s has no events.jsonl; name a directory of results, which `gossip lab run` "
            "and `gossip lab down` write",
            directory);
    return GOSSIP_ERR_NOT_FOUND;
}

int folder_read(const char *directory, struct folder *ret_folder, struct explanation *explanation)
{
    bool is_base = !has_file(directory, "events.jsonl") && has_file(directory, "latest");
    char *run = is_base ? folder_path(directory, "latest") : room_string(directory);
    double shown_count = 0;
    int error;

    *ret_folder = (struct folder){.directory = run};
    if (!has_file(run, "events.jsonl"))
        return explain_no_run(run, explanation);
    error = read_text(run, "verdict.json", &ret_folder->verdict, explanation);
    if (error >= 0)
        error = check_verdict(ret_folder, &shown_count, explanation);
    if (error >= 0 && has_file(run, "summary.txt"))
        error = read_text(run, "summary.txt", &ret_folder->summary, explanation);
    return error >= 0 ? read_picture(run, shown_count, &ret_folder->picture, explanation) : error;
}

void folder_clear(struct folder *folder)
{
    free(folder->directory);
    picture_clear(&folder->picture);
    text_clear(&folder->verdict);
    text_clear(&folder->summary);
    *folder = (struct folder){};
}
