#include "gossip/library/reads/key_history.h"

#include "gossip/library/readable.h"
#include "gossip/library/reads/values.h"
#include "gossip/values.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/base/options.h"
#include "gossip/library/handle.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

/* The newest event of one author that is not shown yet. */
struct head {
    struct gossip_dot dot; /* seq 0: the author has no more. */
    uint64_t delivery;     /* 0: it is still to be sought, at dot or before. */
};

struct gossip_history {
    struct gossip *gossip;
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct siblings present;
    struct gossip_values *kept; /* The values as of the floor. */
    struct head *heads;
    size_t count;
    size_t capacity;
    size_t shown;
    struct gossip_dot only; /* seq 0: all writes are shown. */
    struct event_copy copy;
};

void gossip_history_close(struct gossip_history *history)
{
    if (history == nullptr)
        return;
    siblings_clear(&history->present);
    gossip_values_close(history->kept);
    event_copy_clear(&history->copy);
    free(history->heads);
    free(history);
}

static int find_authors(struct gossip_history *history)
{
    struct gossip_node *node = history->gossip->node;
    struct gossip_dot dot = {0, GOSSIP_COUNTER_MAX};
    int found;

    while ((found = key_index_next_event(node, history->key, dot, &dot)) > 0) {
        struct head *heads =
            array_reserve(history->heads, &history->capacity, history->count + 1, sizeof(*heads));

        if (heads == nullptr)
            return GOSSIP_ERR_NOMEM;
        dot.seq = least(dot.seq, gossip_vclock_get(&node->have, dot.author));
        history->heads = heads;
        heads[history->count++] = (struct head){.dot = dot};
        dot = (struct gossip_dot){dot.author + 1, GOSSIP_COUNTER_MAX};
    }
    return found;
}

static int find_kept(struct gossip_history *history)
{
    const struct authors *authors = &history->gossip->node->authors;
    struct gossip_vclock floor = {};
    int error = GOSSIP_OK;

    for (uint32_t i = 0; i < authors->count && error >= 0; i++)
        error = gossip_vclock_set(&floor, i, authors->items[i]->stored.floor);
    if (error >= 0)
        error = values_read_as_of(history->kept, &floor);
    gossip_vclock_clear(&floor);
    return error;
}

int gossip_history_open(struct gossip *gossip, const char *key, struct gossip_history **ret_history)
{
    return gossip_history_open_with(
        gossip, &(struct gossip_query){.size = sizeof(struct gossip_query), .key = key},
        ret_history);
}

int gossip_history_open_with(struct gossip *gossip, const struct gossip_query *given,
                             struct gossip_history **ret_history)
{
    struct gossip_history *history;
    struct gossip_query query;
    const char *key;
    int error;

    if (!options_read(&query, sizeof(query), sizeof(query), given))
        return GOSSIP_ERR_INVALID;
    key = query.key;
    query = (struct gossip_query){.size = sizeof(query), .key = key, .partial = query.partial};
    history = calloc(1, sizeof(*history));
    error =
        history == nullptr ? GOSSIP_ERR_NOMEM : gossip_values_open(gossip, &query, &history->kept);

    if (error >= 0) {
        history->gossip = gossip;
        memcpy(history->key, key, strlen(key) + 1);
        error = siblings_find(gossip->node, key, &gossip->node->have, &history->present);
    }
    if (error >= 0)
        error = find_authors(history);
    if (error >= 0)
        error = find_kept(history);
    if (error < 0) {
        gossip_history_close(history);
        return error;
    }
    *ret_history = history;
    return GOSSIP_OK;
}

void history_only(struct gossip_history *history, struct gossip_dot dot)
{
    history->only = dot;
    for (size_t i = 0; i < history->count; i++) {
        struct gossip_dot *head = &history->heads[i].dot;

        head->seq = head->author == dot.author && head->seq >= dot.seq ? dot.seq : 0;
    }
}

static bool is_wanted(const struct gossip_history *history, struct gossip_dot dot)
{
    return history->only.seq == 0 ||
           (dot.author == history->only.author && dot.seq == history->only.seq);
}

static int seek(struct gossip_history *history, struct head *head)
{
    struct gossip_dot dot;
    int found = key_index_next_event(history->gossip->node, history->key, head->dot, &dot);

    if (found < 0)
        return found;
    if (found == 0 || dot.author != head->dot.author || !is_wanted(history, dot)) {
        head->dot.seq = 0;
        return GOSSIP_OK;
    }
    found = event_copy_read(history->gossip, dot, &history->copy);
    if (found >= 0)
        *head = (struct head){dot, history->copy.record.delivery};
    return found;
}

static int show_head(struct gossip_history *history, struct head *head, struct gossip_value *value)
{
    const struct gossip_event_record *record = &history->copy.record;
    int error = event_copy_read(history->gossip, head->dot, &history->copy);
    struct frame frame;

    if (error < 0)
        return error;
    if (!frame_read(record->body, record->body_size, &frame) ||
        !frame_has_key(&frame, history->key))
        return GOSSIP_ERR_DAMAGED;
    value->dot = head->dot;
    value->hlc = frame.hlc;
    value->time_ms = frame_time_ms(&frame);
    if (payload_find(&frame, &value->data, &value->data_size))
        value->ttl_ms = frame_ttl_ms(&frame);
    *head = (struct head){.dot = {head->dot.author, head->dot.seq - 1}};
    return 1;
}

static int show_next(struct gossip_history *history, struct gossip_value *value)
{
    struct head *last = nullptr;
    int error = key_index_prepare(history->gossip->node);

    for (size_t i = 0; i < history->count && error >= 0; i++) {
        struct head *head = &history->heads[i];

        if (head->dot.seq > 0 && head->delivery == 0)
            error = seek(history, head);
        if (head->dot.seq > 0 && (last == nullptr || head->delivery > last->delivery))
            last = head;
    }
    if (error < 0 || last != nullptr)
        return error < 0 ? error : show_head(history, last, value);
    while ((error = gossip_values_next(history->kept, value)) > 0 &&
           !is_wanted(history, value->dot))
        continue;
    return error;
}

int gossip_history_next(struct gossip_history *history, struct gossip_value *ret_value,
                        bool *ret_is_present)
{
    struct gossip_value value = {.size = sizeof(value), .key = history->key};
    bool is_present = false;
    int found = ret_value != nullptr && ret_value->size < offsetof(struct gossip_value, ttl_ms)
                    ? GOSSIP_ERR_INVALID
                    : check_readable(history->gossip);

    if (found >= 0)
        found = show_next(history, &value);
    if (found <= 0)
        return found;
    value.index = history->shown++;
    value.count = 0;
    for (size_t i = 0; i < history->present.count; i++) {
        const struct keyed_event *event = &history->present.events[i];

        value.count += !event->is_delete;
        if (event->dot.author == value.dot.author && event->dot.seq == value.dot.seq)
            is_present = true;
    }
    if (ret_is_present != nullptr)
        *ret_is_present = is_present;
    if (ret_value != nullptr)
        options_write(ret_value, &value, sizeof(value));
    return 1;
}
