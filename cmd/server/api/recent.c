#include "cmd/server/api/recent.h"

#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/base/now.h"
#include "gossip/base/least.h"
#include "gossip/base/splitmix.h"
#include "gossip/values.h"

/* With hundreds of authors an update reads fewer events: their clocks have so many entries. */
constexpr int ENTRIES_MAX = 20000;

static const struct arrival *arrival_at(const struct recent *recent, uint64_t index)
{
    return &recent->arrivals[index % RECENT_ARRIVALS];
}

void recent_note_arrival(struct recent *recent, uint64_t delivery)
{
    uint64_t count = recent->arrival_count;

    if (count == 0 || arrival_at(recent, count - 1)->delivery < delivery)
        recent->arrivals[recent->arrival_count++ % RECENT_ARRIVALS] =
            (struct arrival){delivery, now_wall_ms()};
}

/* The commit that brought a delivery, or NULL. The oldest entry of the ring is never the answer:
 * the delivery may belong to an earlier commit. */
static const struct arrival *find_arrival(const struct recent *recent, uint64_t delivery)
{
    uint64_t high = recent->arrival_count;
    uint64_t oldest = high > RECENT_ARRIVALS ? high - RECENT_ARRIVALS : 0;
    uint64_t low = oldest;

    while (low < high) {
        uint64_t middle = low + (high - low) / 2;

        if (arrival_at(recent, middle)->delivery < delivery)
            low = middle + 1;
        else
            high = middle;
    }
    return low == oldest || low == recent->arrival_count ? nullptr : arrival_at(recent, low);
}

static void add_payload(struct text *text, const struct gossip_event *event)
{
    size_t size = event->size < RECENT_PAYLOAD_MAX ? event->size : RECENT_PAYLOAD_MAX;

    /* Do not cut a character of UTF-8. */
    for (int i = 0; i < 3 && size < event->size && (event->data[size] & 0xc0) == 0x80; i++)
        size--;
    text_add_escaped(text, event->data, size, TEXT_ESCAPE_TERMINAL);
    text_add(text, size < event->size ? "..." : "");
}

/* key is NULL if the event has none. */
static int describe(const struct gossip_event *event, const char *key, struct text *text)
{
    const char *kind = event_kind_word(event->kind);

    if (key) {
        text_add(text, event->data ? "put " : "delete ");
        text_add_escaped(text, key, strlen(key), TEXT_ESCAPE_TERMINAL);
        text_add(text, event->data ? " = " : "");
    }
    if (event->kind != GOSSIP_EVENT_APPLICATION)
        text_print(text, "(%s)", kind ? kind : "of a later version");
    else if (event->data)
        add_payload(text, event);
    return text->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

void recent_put_clock(const struct gossip_vclock *clock, struct text *text)
{
    size_t entry = 0;

    json_open_list(text, "clock");
    for (uint32_t author = 0; entry < clock->count; author++)
        json_put_number(text, nullptr,
                        clock->authors[entry] == author ? clock->counters[entry++] : 0);
    json_close_list(text);
}

static void add_json(const struct recent *recent, const struct gossip_event *event, const char *key,
                     struct recent_event *kept)
{
    const struct arrival *arrival = find_arrival(recent, event->delivery);
    struct text *text = &kept->json;

    json_open(text, nullptr);
    json_put_number(text, "author", event->dot.author);
    json_put_number(text, "seq", event->dot.seq);
    json_put_number(text, "time_ms", event->time_ms);
    if (arrival)
        json_put_number(text, "arrived_ms", arrival->wall_ms);
    recent_put_clock(event->clock, text);
    if (key && event->data)
        json_put_string(text, "puts", key);
    json_put_bytes(text, "text", kept->text.data, kept->text.size);
    json_close(text);
}

static void clear_event(struct recent_event *event)
{
    text_clear(&event->text);
    text_clear(&event->json);
    gossip_vclock_clear(&event->clock);
}

static int keep(struct recent *recent, struct gossip *gossip, const struct gossip_event *event)
{
    struct recent_event *place = &recent->events[recent->event_count % RECENT_KEPT];
    struct recent_event kept = {
        .delivery = event->delivery, .dot = event->dot, .time_ms = event->time_ms};
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    int has_key = gossip_event_key(gossip, event->dot, key);
    int error = has_key < 0 ? has_key : describe(event, has_key ? key : nullptr, &kept.text);

    if (error == GOSSIP_OK)
        error = gossip_vclock_copy(&kept.clock, event->clock);
    if (error == GOSSIP_OK)
        add_json(recent, event, has_key ? key : nullptr, &kept);
    if (error < 0 || kept.json.failed) {
        clear_event(&kept);
        return error < 0 ? error : GOSSIP_ERR_NOMEM;
    }
    clear_event(place);
    *place = kept;
    recent->event_count++;
    return GOSSIP_OK;
}

/* How many of waiting events to skip, if reads are left. The last read is the newest event. A fixed
 * step could miss some of the authors that write in turn. */
static uint64_t choose_skip(uint64_t waiting, uint64_t reads, struct splitmix *lots)
{
    if (waiting <= reads)
        return 0;
    return reads == 1 ? waiting - 1 : splitmix_next(lots) % (2 * (waiting - reads) / reads + 1);
}

int recent_update(struct recent *recent, struct gossip *gossip, bool goes_on)
{
    uint64_t last = gossip_last_delivery(gossip);
    uint64_t reads = least(1 + ENTRIES_MAX / (gossip_author_count(gossip) + 1), RECENT_READ_MAX);
    struct splitmix lots = {last};

    if (!goes_on && last > recent->delivery + reads)
        recent->skipped = recent->delivery = last - reads;
    for (; reads > 0 && recent->delivery < last; reads--) {
        uint64_t skip = choose_skip(last - recent->delivery, reads, &lots);
        struct gossip_event event;
        int found = gossip_event_after(gossip, recent->delivery + skip, &event);
        int error = found;

        if (found > 0 && event.kind != GOSSIP_EVENT_CONTEXT && !event.contested)
            error = keep(recent, gossip, &event);
        if (error < 0)
            return error;
        if (skip > 0)
            recent->skipped = recent->delivery + skip;
        recent->delivery = found > 0 ? event.delivery : last;
    }
    return GOSSIP_OK;
}

size_t recent_find(const struct recent *recent, const struct gossip *gossip, uint64_t after,
                   const struct recent_event **ret_events, size_t capacity)
{
    size_t count = 0;

    for (uint64_t i = 1; i <= recent->event_count && i <= RECENT_KEPT && count < capacity; i++) {
        const struct recent_event *event = &recent->events[(recent->event_count - i) % RECENT_KEPT];
        struct gossip_author author;

        if (event->delivery <= after)
            break;
        if (gossip_author(gossip, event->dot.author, &author) == GOSSIP_OK &&
            event->dot.seq > author.floor && event->dot.seq <= author.have)
            ret_events[count++] = event;
    }
    return count;
}

void recent_clear(struct recent *recent)
{
    for (size_t i = 0; i < RECENT_KEPT; i++)
        clear_event(&recent->events[i]);
    memset(recent, 0, sizeof(*recent));
}
