#include "cmd/lab/sim/checker/history.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/hex.h"
#include "gossip/base/splitmix.h"
#include "gossip/format/frame.h"
#include "gossip/gossip.h"

constexpr int SAMPLED_PAIRS = 512;

bool counts_include(const struct counts *counts, const struct history_event *event)
{
    return counts_get(counts, event->author) >= event->seq;
}

static void clear_event(struct history_event *event)
{
    free(event->body);
    event->body = nullptr;
    event->supersedes = nullptr;
    event->payload = nullptr;
    event->ttl_ms = 0;
    free(event->key);
    event->key = nullptr;
    free(event->beside);
    event->beside = nullptr;
    if (event->owns_mentions)
        free(event->mentions);
    event->mentions = nullptr;
    event->owns_mentions = false;
    event_set_clear(&event->past);
    counts_clear(&event->truth);
    counts_clear(&event->claimed);
}

void history_clear(struct history *history)
{
    for (size_t i = 0; i < history->author_count; i++)
        free(history->authors[i].events);
    for (size_t i = 0; i < history->event_count; i++)
        clear_event(&history->events[i]);
    free(history->authors);
    free(history->events);
    free(history->leavers);
    *history = (struct history){};
}

uint32_t history_find_author(const struct history *history, const uint8_t id[GOSSIP_ID_SIZE])
{
    for (size_t i = 0; i < history->author_count; i++) {
        if (memcmp(history->authors[i].id, id, GOSSIP_ID_SIZE) == 0)
            return (uint32_t)i;
    }
    return HISTORY_NONE;
}

uint32_t history_add_author(struct history *history, const uint8_t id[GOSSIP_ID_SIZE],
                            const uint8_t epoch[GOSSIP_EPOCH_SIZE], unsigned node)
{
    struct history_author *author;
    unsigned ordinal = 0;

    for (size_t i = 0; i < history->author_count; i++)
        ordinal += history->authors[i].node == node;
    author = ROOM_ADD(history->authors, history->author_count, history->author_capacity);
    *author = (struct history_author){.node = node, .ordinal = ordinal};
    memcpy(author->id, id, GOSSIP_ID_SIZE);
    memcpy(author->epoch, epoch, GOSSIP_EPOCH_SIZE);
    return (uint32_t)history->author_count - 1;
}

uint32_t history_find(const struct history *history, uint32_t author, uint64_t seq)
{
    const struct history_author *found;

    if (author >= history->author_count)
        return HISTORY_NONE;
    found = &history->authors[author];
    return seq == 0 || seq > found->count ? HISTORY_NONE : found->events[seq - 1];
}

uint32_t history_find_content(const struct history *history, uint32_t author, uint64_t seq,
                              const uint8_t hash[GOSSIP_HASH_SIZE])
{
    uint32_t found = history_find(history, author, seq);

    while (found != HISTORY_NONE &&
           memcmp(history->events[found].hash, hash, GOSSIP_HASH_SIZE) != 0)
        found = history->events[found].other;
    return found;
}

static void add_mention(struct history_event *event, uint32_t named)
{
    uint32_t *mentions = room_new((event->mention_count + 1) * sizeof(*mentions));

    if (event->mention_count > 0)
        memcpy(mentions, event->mentions, event->mention_count * sizeof(*mentions));
    mentions[event->mention_count++] = named;
    if (event->owns_mentions)
        free(event->mentions);
    event->mentions = mentions;
    event->owns_mentions = true;
}

/* Raises claimed by what the frame of an event says, and notes whom it names for the first time.
 * Only what has grown is told. */
static bool read_claims(struct history *history, const struct frame *frame,
                        struct history_event *event, char ret_reason[HISTORY_TEXT_MAX])
{
    struct frame_entries entries = frame_entries(frame);
    struct frame_entry entry;

    while (frame_next(&entries, &entry)) {
        uint32_t named;

        if (entry.id == nullptr) {
            if (entry.mention == 0 || entry.mention > event->mention_count) {
                snprintf(ret_reason, HISTORY_TEXT_MAX,
                         "it names its mention %" PRIu64 " and has made %zu", entry.mention,
                         event->mention_count);
                return false;
            }
            named = event->mentions[entry.mention - 1];
        } else {
            named = history_find_author(history, entry.id);
            if (named == HISTORY_NONE) {
                snprintf(ret_reason, HISTORY_TEXT_MAX, "it names an author that there is not");
                return false;
            }
            add_mention(event, named);
        }
        if (entry.seq <= counts_get(&event->claimed, named)) {
            snprintf(ret_reason, HISTORY_TEXT_MAX,
                     "it tells again what its author has told before");
            return false;
        }
        counts_set(&event->claimed, named, entry.seq);
        if (entry.seq > history->authors[named].named)
            history->authors[named].named = entry.seq;
    }
    return true;
}

/* What an event takes over from the one before it in its chain. */
static void follow(const struct history *history, struct history_event *event)
{
    const struct history_event *before = &history->events[event->before];

    counts_copy(&event->claimed, &before->claimed);
    event->mentions = before->mentions;
    event->mention_count = before->mention_count;
    /* What its node had delivered then it has delivered still, though some of it may have stopped
     * to count since. */
    counts_merge(&event->truth, &before->truth);
}

static void add_content(struct history *history, uint32_t event)
{
    struct history_author *author = &history->authors[history->events[event].author];
    uint64_t seq = history->events[event].seq;

    if (seq > author->count) {
        *ROOM_ADD(author->events, author->count, author->capacity) = event;
        return;
    }
    history->events[event].other = history->events[author->events[seq - 1]].other;
    history->events[author->events[seq - 1]].other = event;
    if (author->fork == 0 || seq < author->fork)
        author->fork = seq;
}

static void read_fields(const struct frame *frame, struct history_event *event)
{
    struct beside beside;
    const uint8_t *key;
    size_t size;

    supersedes_find(frame, &event->supersedes);
    payload_find(frame, &event->payload, &event->payload_size);
    event->ttl_ms = event->payload == nullptr ? 0 : frame_ttl_ms(frame);
    if (!key_field_find(frame, &key, &size))
        return;
    event->key = room_copy(key, size);
    beside_field_find(frame, &beside);
    event->beside_count = beside.count;
    size = beside.count * BESIDE_HASH_SIZE;
    event->beside = memcpy(room_new(size + 1), beside.hashes, size);
}

bool history_has_key(const struct history_event *event, const char *key)
{
    return event->key == nullptr || key == nullptr ? event->key == key
                                                   : strcmp(event->key, key) == 0;
}

bool history_has_payload(const struct history_event *event, const void *payload, size_t size)
{
    if (event->payload == nullptr || payload == nullptr)
        return event->payload == payload;
    return event->payload_size == size && memcmp(event->payload, payload, size) == 0;
}

bool history_spares(const struct history_event *event, const struct history_event *other)
{
    for (size_t i = 0; i < event->beside_count; i++) {
        if (memcmp(event->beside + i * BESIDE_HASH_SIZE, other->hash, BESIDE_HASH_SIZE) == 0)
            return true;
    }
    return false;
}

bool history_replaces(const struct history_event *event, const struct history_event *other)
{
    return counts_include(&event->truth, other) && !history_spares(event, other);
}

uint32_t history_add(struct history *history, uint32_t number, uint32_t before, unsigned node,
                     uint64_t time_ms, const struct gossip_event_record *record,
                     const struct event_set *past, const struct counts *truth,
                     char ret_reason[HISTORY_TEXT_MAX])
{
    struct history_event event = {.author = number,
                                  .seq = record->seq,
                                  .before = before,
                                  .other = HISTORY_NONE,
                                  .node = node,
                                  .time_ms = time_ms};
    struct frame frame;

    assert(before == HISTORY_NONE ? record->seq == 1
                                  : record->seq == history->events[before].seq + 1 &&
                                        history->events[before].author == number);
    if (!frame_read(record->body, record->body_size, &frame)) {
        snprintf(ret_reason, HISTORY_TEXT_MAX, "its body has no frame");
        return HISTORY_NONE;
    }
    counts_copy(&event.truth, truth);
    if (before != HISTORY_NONE)
        follow(history, &event);
    if (!read_claims(history, &frame, &event, ret_reason)) {
        clear_event(&event);
        return HISTORY_NONE;
    }
    counts_set(&event.claimed, number, record->seq);
    event.hlc = frame.hlc;
    event.wall_ms = frame_time_ms(&frame);
    event.kind = frame.kind;
    if (frame.kind == GOSSIP_EVENT_LEAVE)
        *ROOM_ADD(history->leavers, history->leaver_count, history->leaver_capacity) = event.author;
    event.size = record->body_size;
    event.body = room_new(record->body_size + 1);
    memcpy(event.body, record->body, record->body_size);
    memcpy(event.hash, record->hash, sizeof(event.hash));
    if (frame_read(event.body, event.size, &frame))
        read_fields(&frame, &event);
    if (history->event_count < HISTORY_EXACT)
        event_set_copy(&event.past, past);

    *ROOM_ADD(history->events, history->event_count, history->event_capacity) = event;
    add_content(history, (uint32_t)history->event_count - 1);
    return (uint32_t)history->event_count - 1;
}

/* Takes an event out of the contents of its dot. */
static void remove_content(struct history *history, uint32_t number)
{
    const struct history_event *event = &history->events[number];
    struct history_author *author = &history->authors[event->author];
    uint32_t *place = &author->events[event->seq - 1];

    while (*place != number)
        place = &history->events[*place].other;
    *place = event->other;
    if (author->events[event->seq - 1] == HISTORY_NONE) {
        assert(author->count == event->seq);
        author->count--;
    }
    while (author->fork != 0 && !history_is_forked(history, event->author, author->fork))
        author->fork = author->fork < author->count ? author->fork + 1 : 0;
}

void history_forget(struct history *history, uint32_t number)
{
    struct history_event *event = &history->events[number];

    assert(!event->is_shown && !event->is_void);
    remove_content(history, number);
    clear_event(event);
    event->is_void = true;
}

void history_evict(struct history *history, uint32_t author, uint64_t seq)
{
    uint64_t *evicted = &history->authors[author].evicted;

    if (*evicted == 0 || seq < *evicted)
        *evicted = seq;
}

bool history_is_evicted(const struct history *history, const struct history_event *event)
{
    uint64_t evicted = history->authors[event->author].evicted;

    return evicted != 0 && event->seq >= evicted;
}

bool history_is_contested(const struct history *history, uint32_t author, uint64_t seq)
{
    const struct history_author *found = &history->authors[author];

    return (found->fork != 0 && seq >= found->fork) ||
           (found->evicted != 0 && seq >= found->evicted);
}

bool history_is_forked(const struct history *history, uint32_t author, uint64_t seq)
{
    uint32_t first = history_find(history, author, seq);

    return first != HISTORY_NONE && history->events[first].other != HISTORY_NONE;
}

bool history_before(const struct history *history, uint32_t a, uint32_t b)
{
    if (b < HISTORY_EXACT)
        return event_set_has(&history->events[b].past, a);
    return counts_include(&history->events[b].truth, &history->events[a]);
}

bool history_claims_before(const struct history *history, uint32_t a, uint32_t b)
{
    return a != b && counts_include(&history->events[b].claimed, &history->events[a]);
}

/* An older event cannot have been caused by a newer one, and its clock was read when it was
 * written; but a clock may name what did not exist yet, so both directions are asked. */
static bool pair_fits(const struct history *history, uint32_t a, uint32_t b, bool may_be_named)
{
    return history_before(history, a, b) == history_claims_before(history, a, b) &&
           !(may_be_named && history_claims_before(history, b, a));
}

/* Whether the order of an event to others is a question with an answer. */
static bool is_judged(const struct history *history, uint32_t event)
{
    const struct history_event *judged = &history->events[event];

    return !judged->is_void && !history_is_contested(history, judged->author, judged->seq);
}

uint32_t history_check(struct history *history, uint32_t event, struct splitmix *lots)
{
    const struct history_event *newer = &history->events[event];
    const struct history_author *author = &history->authors[newer->author];
    /* As a rule no clock names it yet, and then the clocks of older events need not be read. */
    bool may_be_named = author->named >= newer->seq || author->count > newer->seq;
    bool is_exact = event < HISTORY_EXACT;

    if (!is_judged(history, event))
        return HISTORY_NONE;
    for (uint32_t i = 0; i < (is_exact ? event : SAMPLED_PAIRS); i++) {
        uint32_t other = is_exact ? i : (uint32_t)splitmix_below(lots, event);

        if (!is_judged(history, other))
            continue;
        history->pairs++;
        history->pairs_exact += is_exact;
        if (!pair_fits(history, other, event, may_be_named))
            return other;
    }
    return HISTORY_NONE;
}

void history_dot_text(const struct history *history, uint32_t number, uint64_t seq, char *ret_text,
                      size_t size)
{
    const struct history_author *author = &history->authors[number];

    if (author->ordinal == 0)
        snprintf(ret_text, size, "n%u:%" PRIu64, author->node + 1, seq);
    else
        snprintf(ret_text, size, "n%u'%u:%" PRIu64, author->node + 1, author->ordinal, seq);
}

void history_counts_text(const struct history *history, const struct counts *counts, char *ret_text,
                         size_t size)
{
    size_t used = (size_t)snprintf(ret_text, size, "{");
    const char *between = "";

    for (uint32_t i = 0; i < counts->capacity && used + 64 < size; i++) {
        char dot[64];

        if (counts->items[i] == 0)
            continue;
        history_dot_text(history, i, counts->items[i], dot, sizeof(dot));
        used += (size_t)snprintf(ret_text + used, size - used, "%s%s", between, dot);
        between = " ";
    }
    snprintf(ret_text + used, size - used, used + 64 < size ? "}" : " ...}");
}

void history_event_text(const struct history *history, uint32_t number, char *ret_text, size_t size)
{
    const struct history_event *event = &history->events[number];
    char dot[64];
    char claimed[HISTORY_TEXT_MAX / 3];
    char truth[HISTORY_TEXT_MAX / 3];

    history_dot_text(history, event->author, event->seq, dot, sizeof(dot));
    history_counts_text(history, &event->claimed, claimed, sizeof(claimed));
    history_counts_text(history, &event->truth, truth, sizeof(truth));
    snprintf(ret_text, size,
             "%s, written at %" PRIu64 ".%03u s, %zu bytes, hash %02x%02x%02x%02x, clock %s, its "
             "past %s",
             dot, event->time_ms / 1000, (unsigned)(event->time_ms % 1000), event->size,
             event->hash[0], event->hash[1], event->hash[2], event->hash[3], claimed, truth);
}

void history_name_total(const struct history *history, const char *counter, uint32_t author,
                        char ret_key[GOSSIP_VALUE_KEY_MAX + 1])
{
    char id[2 * GOSSIP_ID_SIZE + 1];

    hex_write(history->authors[author].id, GOSSIP_ID_SIZE, id);
    snprintf(ret_key, GOSSIP_VALUE_KEY_MAX + 1, "%s%s%s", counter,
             counter[strlen(counter) - 1] == '/' ? "" : "/", id);
}

bool history_has_only_additions(const struct history *history, const char *key)
{
    for (size_t i = 0; i < history->event_count; i++) {
        const struct history_event *event = &history->events[i];

        if (!event->is_void && history_has_key(event, key) && !event->is_addition)
            return false;
    }
    return true;
}

bool history_note_addition(const struct history *history, struct history_event *event,
                           const struct gossip_publication *publication)
{
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    uint64_t total = 0; /* It may wrap on the way back. */
    char text[24];

    history_name_total(history, publication->key, event->author, key);
    event->is_addition = true;
    event->amount = publication->amount;
    for (uint32_t at = (uint32_t)(event - history->events); at != HISTORY_NONE;
         at = history->events[at].before)
        total +=
            history_has_key(&history->events[at], key) ? (uint64_t)history->events[at].amount : 0;
    snprintf(text, sizeof(text), "%" PRId64, (int64_t)total);
    return history_has_key(event, key) && (history_has_payload(event, text, strlen(text)) ||
                                           !history_has_only_additions(history, key));
}
