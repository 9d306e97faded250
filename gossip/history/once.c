#include "gossip/history/once.h"

#include <string.h>

#include "gossip/values/counter.h"

/* The hash by which stores find an event. It stays in this store: it is never sent or signed. */
static void hash_key(const struct gossip_node *node, const uint8_t *once, size_t once_size,
                     uint8_t ret_hash[GOSSIP_ONCE_HASH_SIZE])
{
    static const char domain[] = "gossip/once/1";
    uint8_t hash[GOSSIP_HASH_SIZE];

    node->crypto->hash(
        hash, (const struct gossip_piece[]){{domain, sizeof(domain)}, {once, once_size}}, 2);
    memcpy(ret_hash, hash, GOSSIP_ONCE_HASH_SIZE);
}

static bool is_own(const struct gossip_node *node, const struct author *author)
{
    return identity_had_key(node->identity, author->stored.key);
}

struct search {
    const struct gossip_node *node;
    const struct gossip_input *request;
    struct once_event found;
};

/* Whether an event has the value's key and the payload of a request. */
static bool is_same(const struct frame *frame, const struct gossip_input *request)
{
    const struct publish_terms *terms = request->terms;
    bool deletes = terms != nullptr && terms->deletes;
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    const uint8_t *payload;
    size_t size;

    if (terms != nullptr && terms->adds) /* The event has only the total, and not the amount. */
        return frame_copy_key(frame, key) && counter_has_key(terms->key, key);
    if (!frame_has_key(frame, terms == nullptr ? "" : terms->key))
        return false;
    if (terms != nullptr && terms->never_holds)
        return true;
    if (!payload_find(frame, &payload, &size))
        return deletes;
    return !deletes && size == request->payload_size &&
           (size == 0 || memcmp(payload, request->payload, size) == 0);
}

/* Whether this is the event that we look for; 1 ends the search. Two keys can have the same short
 * hash, so compare the key in the event. */
static int judge(void *context, const struct gossip_record *record)
{
    struct search *search = context;
    const struct gossip_event_record *event = &record->as.event;
    const struct authors *authors = &search->node->authors;
    const uint8_t *bytes;
    struct frame frame;
    size_t size;

    if (event->is_damaged || event->author >= authors->count ||
        !frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    if (!is_own(search->node, authors->items[event->author]) ||
        event->seq <= authors->items[event->author]->stored.floor ||
        author_is_contested(authors->items[event->author], event->seq) ||
        !once_field_find(&frame, &bytes, &size) || size != search->request->once_size ||
        memcmp(bytes, search->request->once, size) != 0)
        return 0;
    search->found.dot = (struct gossip_dot){event->author, event->seq};
    search->found.is_same = is_same(&frame, search->request);
    return 1;
}

/* Searches the events that are not saved yet. */
static int search_batch(struct gossip_node *node, const uint8_t *hash, struct search *search)
{
    const struct batch *batch = &node->batch;
    int result = 0;

    for (size_t i = 0; i < batch->event_count && result == 0; i++) {
        const struct gossip_record *record = &batch->records[batch->events[i].record];

        if (record->as.event.once != nullptr &&
            memcmp(record->as.event.once, hash, GOSSIP_ONCE_HASH_SIZE) == 0)
            result = judge(search, record);
    }
    return result;
}

int once_find(struct gossip_node *node, const struct gossip_input *request,
              struct once_event *ret_event)
{
    struct search search = {.node = node, .request = request};
    uint8_t hash[GOSSIP_ONCE_HASH_SIZE];
    int result;

    hash_key(node, request->once, request->once_size, hash);
    result = node->options.store->ops->find_once(node->options.store, hash, judge, &search);
    if (result == 0)
        result = search_batch(node, hash, &search);
    if (result > 0)
        *ret_event = search.found;
    return result;
}

bool once_hash(const struct gossip_node *node, const struct author *author,
               const struct frame *frame, uint8_t ret_hash[GOSSIP_ONCE_HASH_SIZE])
{
    const uint8_t *once;
    size_t size;

    if (!is_own(node, author) || !once_field_find(frame, &once, &size))
        return false;
    hash_key(node, once, size, ret_hash);
    return true;
}

int once_note(struct gossip_node *node, const struct author *author, const struct frame *frame,
              struct gossip_event_record *event)
{
    uint8_t hash[GOSSIP_ONCE_HASH_SIZE];

    if (!once_hash(node, author, frame, hash))
        return GOSSIP_OK;
    event->once = arena_copy(&node->batch.arena, hash, sizeof(hash));
    return event->once == nullptr ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}
