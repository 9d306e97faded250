/* GET /v1/live for programs. */
#include "cmd/server/api/live.h"

#include <string.h>

#include "cmd/base/json_fields.h"
#include "cmd/base/json_writer.h"
#include "cmd/server/node/health/verdict.h"

static void add_problems(const struct subject *subject, struct text *text)
{
    bool has[PROBLEMS];

    problems_look(subject, has);
    json_open_list(text, "problems");
    for (enum finding i = 0; i < PROBLEMS; i++) {
        struct text sentence = {};

        if (!has[i])
            continue;
        problem_text(subject, i, true, &sentence);
        json_put_text(text, nullptr, &sentence);
    }
    json_close_list(text);
}

/* The lines of `gossip status`, without their label. */
static void add_warnings(const struct subject *subject, struct text *text)
{
    constexpr int LABEL_WIDTH = sizeof("warning");
    struct subject plain = *subject;
    struct text lines = {};

    plain.colour = false;
    verdict_add_warnings(&plain, LABEL_WIDTH, &lines);
    json_open_list(text, "warnings");
    for (size_t at = LABEL_WIDTH; at < lines.size && !lines.failed;) {
        size_t length = strcspn(lines.data + at, "\n");

        json_put_bytes(text, nullptr, lines.data + at, length);
        at += length + 1 + LABEL_WIDTH;
    }
    json_close_list(text);
    text->failed = text->failed || lines.failed;
    text_clear(&lines);
}

static void add_rates(const struct live *live, struct text *text)
{
    static const char *const names[RATES] = {
        [RATE_PUBLISHED] = "published",
        [RATE_DELIVERED] = "delivered",
        [RATE_COMMITS] = "commits",
        [RATE_DATAGRAMS_RECEIVED] = "datagrams_received",
        [RATE_DATAGRAMS_SENT] = "datagrams_sent",
        [RATE_BYTES_RECEIVED] = "bytes_received",
        [RATE_BYTES_SENT] = "bytes_sent",
    };

    json_open(text, "rates");
    for (size_t i = 0; i < RATES; i++)
        json_put_tenths(text, names[i], live->rates[i]);
    json_close(text);
}

static void add_member(const struct lag *lag, struct text *text)
{
    static const char *const levels[] = {
        [LAG_BAD] = "bad", [LAG_UNSURE] = "unsure", [LAG_GOOD] = "good", [LAG_GONE] = "gone"};

    json_open(text, nullptr);
    json_put_string(text, "name", lag->name);
    json_put_hex(text, "key", lag->key, GOSSIP_ID_SIZE);
    json_put_flag(text, "self", lag->is_self);
    json_put_address(text, "address", &lag->address);
    json_put_string(text, "state", lag->state);
    json_put_string(text, "level", levels[lag->level]);
    json_put_string(text, "why", lag->why.data);
    json_put_known(text, "lacks", lag->measured.is_known ? lag->measured.lacks : UINT64_MAX);
    json_put_known(text, "behind_ms", lag->behind_ms);
    json_put_known(text, "heard_ms", lag->heard_ms);
    json_put_string(text, "shown_as", lag->shown_as.word);
    json_put_known(text, "round_trip_ms", lag->round_trip_ms);
    json_close(text);
}

static void add_authors(const struct subject *subject, struct text *text)
{
    struct gossip_author author;

    json_open_list(text, "authors");
    for (uint32_t i = 0; gossip_author(subject->gossip, i, &author) == GOSSIP_OK; i++) {
        json_open(text, nullptr);
        json_put_string(text, "name", names_get(subject->names, i));
        json_put_hex(text, "id", author.id, GOSSIP_ID_SIZE);
        json_put_hex(text, "key", author.key, GOSSIP_ID_SIZE);
        json_put_flag(text, "former", names_is_former(subject->names, i));
        json_close(text);
    }
    json_close_list(text);
}

void live_json_begin(const struct live *live, const struct subject *subject, uint64_t start_ms,
                     struct text *ret_text)
{
    struct text summary = {};
    struct gossip_room room;
    bool has_room = subject_room(subject, &room);

    json_open(ret_text, nullptr);
    json_put_string(ret_text, "node", gossip_identity_name(subject->identity));
    json_put_string(ret_text, "version", gossip_version());
    json_put_number(ret_text, "started_ms", start_ms);
    json_put_number(ret_text, "time_ms", live->wall_ms);
    lags_add_summary(&live->lags, &summary);
    json_put_text(ret_text, "summary", &summary);
    add_problems(subject, ret_text);
    add_warnings(subject, ret_text);
    verdict_put(subject, ret_text);
    json_put_number(ret_text, "kept", subject_events_kept(subject));
    json_put_known(ret_text, "keys", live->keys ? live->keys->keys : UINT64_MAX);
    json_put_known(ret_text, "conflicts", live->keys ? live->keys->conflicts : UINT64_MAX);
    json_put_number(ret_text, "files", has_room ? room.files : 0);
    json_put_number(ret_text, "limit", has_room ? room.limit : 0);
    add_rates(live, ret_text);
    json_open_list(ret_text, "members");
    for (size_t i = 0; i < live->lags.count; i++)
        add_member(&live->lags.items[i], ret_text);
    json_close_list(ret_text);
    add_authors(subject, ret_text);
    recent_put_clock(gossip_clock(subject->gossip), ret_text);
    json_put_number(ret_text, "next", live->recent.delivery + 1);
}

void live_json_end(const struct live *live, const struct subject *subject, uint64_t after,
                   size_t limit, struct text *ret_text)
{
    const struct recent_event *events[RECENT_KEPT];
    size_t count = recent_find(&live->recent, subject->gossip, after, events, limit);
    bool is_sample =
        count > 0 && live->recent.skipped > (after ? after : events[count - 1]->delivery);

    json_put_flag(ret_text, "sample", is_sample);
    json_open_list(ret_text, "events");
    while (count-- > 0) {
        json_put_key(ret_text, nullptr);
        text_add_bytes(ret_text, events[count]->json.data, events[count]->json.size);
    }
    json_close_list(ret_text);
    json_close(ret_text);
}
