#include "gossip/values/counter.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>

#include "gossip/base/hex.h"
#include "gossip/values.h"
#include "gossip/values/kept.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

bool counter_prefix(const char *key, char ret_prefix[GOSSIP_VALUE_KEY_MAX + 1])
{
    size_t size = strlen(key);

    size -= size > 1 && key[size - 1] == '/';
    if (size > GOSSIP_COUNTER_KEY_MAX || !key_is_valid(key, size))
        return false;
    snprintf(ret_prefix, GOSSIP_VALUE_KEY_MAX + 1, "%.*s/", (int)size, key);
    return true;
}

bool counter_read_author(const char *key, uint8_t ret_id[GOSSIP_ID_SIZE])
{
    const char *slash = strrchr(key, '/');

    return slash != nullptr && strlen(slash + 1) == 2 * GOSSIP_ID_SIZE &&
           hex_read(slash + 1, GOSSIP_ID_SIZE, ret_id);
}

bool counter_has_key(const char *prefix, const char *key)
{
    size_t size = strlen(prefix);
    uint8_t id[GOSSIP_ID_SIZE];

    return strlen(key) == size + 2 * sizeof(id) && memcmp(key, prefix, size) == 0 &&
           counter_read_author(key, id);
}

bool counter_read_total(const uint8_t *data, size_t size, int64_t *ret_total)
{
    bool is_negative = size > 1 && data[0] == '-';
    int64_t total = 0;

    for (size_t i = is_negative; i < size; i++) {
        int digit = data[i] - '0';

        if (digit < 0 || digit > 9 || ckd_mul(&total, total, 10) ||
            ckd_add(&total, total, is_negative ? -digit : digit))
            return false;
    }
    *ret_total = total;
    return size > 0;
}

/* A put, as far as a counter needs it. */
struct total {
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    int64_t number;
    bool is_number;
    bool is_copy;
};

static void read_frame(const struct frame *frame, struct total *ret_total)
{
    const uint8_t *bytes;
    size_t size;

    ret_total->is_copy = supersedes_find(frame, &bytes);
    ret_total->is_number = frame_copy_key(frame, ret_total->key) &&
                           payload_find(frame, &bytes, &size) &&
                           counter_read_total(bytes, size, &ret_total->number);
}

static int take_event(void *total, const struct gossip_record *record)
{
    struct frame frame;

    if (!frame_read(record->as.event.body, record->as.event.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    read_frame(&frame, total);
    return 1;
}

static int read_stored(struct gossip_node *node, struct gossip_dot dot, struct total *ret_total)
{
    int found = events_read(&node->contexts, dot.author, dot.seq, dot.seq, take_event, ret_total);

    return found == 0 ? GOSSIP_ERR_DAMAGED : found;
}

static int read_sibling(struct gossip_node *node, const char *key, const struct keyed_event *event,
                        struct total *ret_total)
{
    struct kept_event kept = {};
    int found;

    if (event->delivery > 0)
        return read_stored(node, event->dot, ret_total);
    place_make(key, event->author, event->dot.seq, &kept.place);
    found = kept_get(kept_of(node), &kept);
    if (found > 0)
        read_frame(&kept.excerpt.frame, ret_total);
    kept_event_clear(&kept);
    return found == 0 ? GOSSIP_ERR_DAMAGED : found;
}

/* Reads the total under key as of clock. Returns 1, or 0 if the key has no value. */
static int find_total(struct gossip_node *node, const char *key, const struct gossip_vclock *clock,
                      int64_t *ret_total)
{
    struct siblings siblings = {};
    struct total total = {.is_number = true};
    int result = key_index_prepare(node);
    bool has_value = false;

    if (result >= 0)
        result = siblings_find(node, key, clock, &siblings);
    for (size_t i = 0; i < siblings.count && result >= 0; i++) {
        if (siblings.events[i].is_delete)
            continue;
        result =
            has_value ? GOSSIP_ERR_STALE : read_sibling(node, key, &siblings.events[i], &total);
        has_value = true;
    }
    siblings_clear(&siblings);
    *ret_total = total.number;
    return result < 0 ? result : total.is_number ? has_value : GOSSIP_ERR_INVALID;
}

int counter_add(struct gossip_node *node, const char *prefix, int64_t amount,
                struct counter_put *ret_put)
{
    int64_t total;
    int error;

    memcpy(ret_put->key, prefix, strlen(prefix) + 1);
    hex_write(node->authors.items[node->self]->stored.id, GOSSIP_ID_SIZE,
              ret_put->key + strlen(prefix));
    error = find_total(node, ret_put->key, &node->have, &total);
    if (error < 0)
        return error;
    if (ckd_add(&total, total, amount))
        return GOSSIP_ERR_LIMIT;
    snprintf(ret_put->total, sizeof(ret_put->total), "%" PRId64, total);
    return GOSSIP_OK;
}

/* A copy after a fork has another past than its original. And if the floor has a delete that the
 * event had not seen, the total may be gone that it has added to. */
int counter_has_added(struct gossip_node *node, struct gossip_dot dot, int64_t amount)
{
    const struct gossip_vclock *context;
    struct gossip_vclock past = {};
    struct total after;
    int64_t total = 0;
    bool may_be_gone;
    int found = read_stored(node, dot, &after);

    if (found < 0 || after.is_copy || !after.is_number)
        return found < 0 ? found : after.is_number;
    found = context_of(&node->contexts, dot.author, dot.seq, &context);
    if (found >= 0)
        found = gossip_vclock_copy(&past, context);
    if (found >= 0)
        found = gossip_vclock_set(&past, dot.author, dot.seq - 1);
    if (found >= 0)
        found = find_total(node, after.key, &past, &total);
    may_be_gone = found == 0 && !siblings_floor_is_covered(node, &past);
    gossip_vclock_clear(&past);
    if (found == GOSSIP_ERR_STALE || found == GOSSIP_ERR_INVALID || may_be_gone)
        return 1;
    return found < 0 ? found : !ckd_add(&total, total, amount) && total == after.number;
}
