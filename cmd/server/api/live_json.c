/* GET /v1/live for programs. It is joined from finished pieces, so it does not use json.c. */
#include "cmd/server/api/live.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/server/api/problems.h"

static void add_string(struct text *text, const char *name, const char *value)
{
    text_add(text, name);
    text_add(text, "\"");
    text_add_json(text, value, strlen(value), SIZE_MAX);
    text_add(text, "\"");
}

/* Clears value. */
static void add_text(struct text *text, const char *name, struct text *value)
{
    text->failed |= value->failed;
    add_string(text, name, value->data ? value->data : "");
    text_clear(value);
}

static void add_number(struct text *text, const char *name, uint64_t value)
{
    if (value == UINT64_MAX)
        text_print(text, "%snull", name);
    else
        text_print(text, "%s%" PRIu64, name, value);
}

/* The first 16 bytes of a key, or a whole id. */
static void add_id(struct text *text, const char *name, const uint8_t id[GOSSIP_ID_SIZE])
{
    text_add(text, name);
    text_add(text, "\"");
    text_add_hex(text, id, GOSSIP_ID_SIZE);
    text_add(text, "\"");
}

static void add_problems(const struct view *view, struct text *text)
{
    struct problem problems[PROBLEMS];
    const char *separator = "";

    problems_look(view, problems);
    text_add(text, ",\"problems\":[");
    for (enum problem_kind i = 0; i < PROBLEMS; i++) {
        struct text sentence = {0};

        if (!problems[i].is_there)
            continue;
        problem_text(i, &sentence);
        add_text(text, separator, &sentence);
        separator = ",";
    }
    text_add(text, "]");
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

    text_add(text, ",\"rates\":");
    for (size_t i = 0; i < RATES; i++)
        text_print(text, "%c\"%s\":%.1f", i == 0 ? '{' : ',', names[i], live->rates[i]);
    text_add(text, "}");
}

static void add_member(const struct lag *lag, struct text *text)
{
    static const char *const levels[] = {
        [LAG_BAD] = "bad", [LAG_UNSURE] = "unsure", [LAG_GOOD] = "good", [LAG_GONE] = "gone"};
    char address[GOSSIP_ADDRESS_TEXT_MAX];

    add_string(text, "{\"name\":", lag->name);
    add_id(text, ",\"key\":", lag->key);
    text_add(text, lag->is_self ? ",\"self\":true" : ",\"self\":false");
    gossip_address_to_text(&lag->address, address);
    if (lag->address.port != 0)
        add_string(text, ",\"address\":", address);
    else
        text_add(text, ",\"address\":null");
    add_string(text, ",\"state\":", lag->state);
    add_string(text, ",\"level\":", levels[lag->level]);
    add_string(text, ",\"why\":", lag->why.data);
    add_number(text, ",\"lacks\":", lag->is_known ? lag->lacks : UINT64_MAX);
    add_number(text, ",\"behind_ms\":", lag->behind_ms);
    add_number(text, ",\"heard_ms\":", lag->heard_ms);
    text_add(text, "}");
}

static void add_authors(const struct view *view, struct text *text)
{
    struct gossip_author author;

    text_add(text, ",\"authors\":[");
    for (uint32_t i = 0; gossip_author(view->gossip, i, &author) == GOSSIP_OK; i++) {
        add_string(text, i == 0 ? "{\"name\":" : ",{\"name\":", names_get(view->names, i));
        add_id(text, ",\"id\":", author.id);
        add_id(text, ",\"key\":", author.key);
        text_add(text, "}");
    }
    text_add(text, "]");
}

void live_json_begin(const struct live *live, const struct view *view, uint64_t start_ms,
                     struct text *ret_text)
{
    struct text summary = {0};

    add_string(ret_text, "{\"node\":", gossip_identity_name(view->identity));
    add_string(ret_text, ",\"version\":", gossip_version());
    add_number(ret_text, ",\"started_ms\":", start_ms);
    add_number(ret_text, ",\"time_ms\":", live->wall_ms);
    lags_add_summary(&live->lags, &summary);
    add_text(ret_text, ",\"summary\":", &summary);
    add_problems(view, ret_text);
    add_number(ret_text, ",\"kept\":", view_events_kept(view));
    add_rates(live, ret_text);
    text_add(ret_text, ",\"members\":[");
    for (size_t i = 0; i < live->lags.count; i++) {
        text_add(ret_text, i == 0 ? "" : ",");
        add_member(&live->lags.items[i], ret_text);
    }
    text_add(ret_text, "]");
    add_authors(view, ret_text);
    add_number(ret_text, ",\"next\":", live->recent.delivery + 1);
}

void live_json_end(const struct live *live, const struct view *view, uint64_t after, size_t limit,
                   struct text *ret_text)
{
    const struct recent_event *events[RECENT_KEPT];
    size_t count = recent_find(&live->recent, view->gossip, after, events, limit);
    bool is_sample =
        count > 0 && live->recent.skipped > (after ? after : events[count - 1]->delivery);

    text_add(ret_text, is_sample ? ",\"sample\":true" : ",\"sample\":false");
    text_add(ret_text, ",\"events\":[");
    while (count-- > 0) {
        text_add_bytes(ret_text, events[count]->json.data, events[count]->json.size);
        text_add(ret_text, count > 0 ? "," : "");
    }
    text_add(ret_text, "]}");
}
