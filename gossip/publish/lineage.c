#include "gossip/publish/lineage.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

/* An entry of a context. Its author may be unknown here. */
struct mention {
    uint8_t id[GOSSIP_ID_SIZE];
    uint64_t seq;
};

/* A put or delete of the branch. */
struct ancestor {
    uint8_t original[BESIDE_HASH_SIZE]; /* The hash that its copies name. */
    uint8_t hash[BESIDE_HASH_SIZE];
    size_t place; /* How many came before it. */
};

struct lineage {
    size_t references;
    /* The context of the last event, by mention number. Entry 0 is the author before the cut. */
    struct mention *context;
    size_t context_count;
    size_t context_capacity;
    struct ancestor *ancestors;
    size_t count;
    size_t capacity;
    bool is_sorted; /* The ancestors ascend by original. */
    bool is_pruned;
};

struct keyed_original {
    struct lineage *lineage;
    size_t place;
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct beside beside;
    size_t context_count;
    struct mention context[];
};

static int add_mention(struct lineage *lineage, const uint8_t *id, uint64_t seq)
{
    struct mention *context = array_reserve(lineage->context, &lineage->context_capacity,
                                            lineage->context_count + 1, sizeof(*context));

    if (context == NULL)
        return GOSSIP_ERR_NOMEM;
    lineage->context = context;
    memcpy(context[lineage->context_count].id, id, GOSSIP_ID_SIZE);
    context[lineage->context_count++].seq = seq;
    return GOSSIP_OK;
}

int lineage_begin(struct gossip_node *node, uint32_t number, uint64_t last,
                  struct lineage **ret_lineage)
{
    static const struct gossip_vclock nothing;
    const struct author *author = node->authors.items[number];
    const struct gossip_vclock *context = &nothing;
    struct lineage *lineage = calloc(1, sizeof(*lineage));
    int error;

    if (lineage == NULL)
        return GOSSIP_ERR_NOMEM;
    lineage->references = 1;
    error = add_mention(lineage, author->stored.id, last);
    if (error >= 0 && last > 0)
        error = context_of(&node->contexts, number, last, &context);
    for (size_t i = 0; i < author->stored.mentions && error >= 0; i++) {
        uint64_t seq = gossip_vclock_get(context, author->mentioned[i]);

        if (seq == 0)
            break; /* The later mentions come from events behind the cut. */
        error = add_mention(lineage, node->authors.items[author->mentioned[i]]->stored.id, seq);
    }
    if (error < 0) {
        lineage_release(lineage);
        return error;
    }
    *ret_lineage = lineage;
    return GOSSIP_OK;
}

void lineage_release(struct lineage *lineage)
{
    if (lineage == NULL || --lineage->references > 0)
        return;
    free(lineage->context);
    free(lineage->ancestors);
    free(lineage);
}

static int add_ancestor(struct lineage *lineage, const uint8_t *hash, const struct frame *frame)
{
    struct ancestor *ancestors = array_reserve(lineage->ancestors, &lineage->capacity,
                                               lineage->count + 1, sizeof(*ancestors));
    struct ancestor ancestor = {.place = lineage->count};
    const uint8_t *original;

    if (ancestors == NULL)
        return GOSSIP_ERR_NOMEM;
    memcpy(ancestor.original, supersedes_find(frame, &original) ? original : hash,
           BESIDE_HASH_SIZE);
    memcpy(ancestor.hash, hash, BESIDE_HASH_SIZE);
    ancestors[lineage->count++] = ancestor;
    lineage->ancestors = ancestors;
    lineage->is_sorted = false;
    return GOSSIP_OK;
}

void lineage_set_pruned(struct lineage *lineage, bool is_pruned)
{
    lineage->is_pruned = is_pruned;
}

int lineage_advance(struct lineage *lineage, const uint8_t hash[GOSSIP_HASH_SIZE],
                    const struct frame *frame)
{
    struct frame_entries entries = frame_entries(frame);
    struct frame_entry entry;
    const uint8_t *key;
    size_t size;
    int error = GOSSIP_OK;

    while (error >= 0 && !lineage->is_pruned && frame_next(&entries, &entry)) {
        if (entry.id != NULL)
            error = add_mention(lineage, entry.id, entry.seq);
        else if (entry.mention < lineage->context_count &&
                 lineage->context[entry.mention].seq < entry.seq)
            lineage->context[entry.mention].seq = entry.seq;
    }
    if (error < 0 || !key_field_find(frame, &key, &size))
        return error;
    return add_ancestor(lineage, hash, frame);
}

size_t keyed_original_size(const struct lineage *lineage)
{
    return sizeof(struct keyed_original) + lineage->context_count * sizeof(struct mention);
}

struct keyed_original *keyed_original_create(struct lineage *lineage, const struct frame *frame)
{
    struct keyed_original *original = malloc(keyed_original_size(lineage));
    bool has_key;

    if (original == NULL)
        return NULL;
    has_key = frame_copy_key(frame, original->key);
    assert(has_key);
    beside_field_find(frame, &original->beside);
    original->place = lineage->is_pruned ? 0 : lineage->count - 1;
    /* The context of a pruned event is gone, but it had seen its author's events before the cut. */
    original->context_count = lineage->is_pruned ? 1 : lineage->context_count;
    memcpy(original->context, lineage->context, lineage->context_count * sizeof(struct mention));
    original->lineage = lineage;
    lineage->references++;
    return original;
}

void keyed_original_destroy(struct keyed_original *original)
{
    if (original == NULL)
        return;
    lineage_release(original->lineage);
    free(original);
}

const char *keyed_original_key(const struct keyed_original *original)
{
    return original->key;
}

bool keyed_original_lacks_past(const struct gossip_node *node,
                               const struct keyed_original *original)
{
    for (size_t i = 1; i < original->context_count; i++) {
        uint32_t number = authors_find(&node->authors, original->context[i].id);

        if (number == NO_AUTHOR ||
            author_missing(node->authors.items[number], original->context[i].seq) > 0)
            return true;
    }
    return false;
}

static int by_original(const void *a, const void *b)
{
    return memcmp(((const struct ancestor *)a)->original, ((const struct ancestor *)b)->original,
                  BESIDE_HASH_SIZE);
}

/* If the original had seen event, returns its hash. If event is a copy of an earlier event of the
 * branch, returns the hash of that one. Else NULL. */
static const uint8_t *known_as(const struct keyed_original *original,
                               const struct keyed_event *event)
{
    const struct lineage *lineage = original->lineage;
    const struct ancestor *ancestor;
    struct ancestor sought;

    for (size_t i = 0; i < original->context_count; i++) {
        if (original->context[i].seq >= event->dot.seq &&
            memcmp(original->context[i].id, event->author, GOSSIP_ID_SIZE) == 0)
            return event->hash;
    }
    memcpy(sought.original, event->original, BESIDE_HASH_SIZE);
    ancestor = bsearch(&sought, lineage->ancestors, lineage->count, sizeof(sought), by_original);
    return ancestor != NULL && ancestor->place < original->place ? ancestor->hash : NULL;
}

static enum knowledge known_by_original(void *context, const struct keyed_event *event)
{
    const struct keyed_original *original = context;
    const uint8_t *hash = known_as(original, event);

    return hash == NULL || beside_names(&original->beside, hash) ? KNOWN_NOT : KNOWN_REPLACED;
}

int keyed_original_beside(struct gossip_node *node, struct keyed_original *original,
                          struct beside *ret_beside)
{
    struct lineage *lineage = original->lineage;
    int result;

    if (node->keys == NULL)
        return 0;
    if (!lineage->is_sorted)
        qsort(lineage->ancestors, lineage->count, sizeof(*lineage->ancestors), by_original);
    lineage->is_sorted = true;
    result = key_index_prepare(node);
    if (result >= 0)
        result = siblings_beside(node, original->key, &node->have, known_by_original, original,
                                 ret_beside);
    return result < 0 ? result : result != BESIDE_TOO_MANY;
}
