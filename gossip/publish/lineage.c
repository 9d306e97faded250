#include "gossip/publish/lineage.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/history/issued.h"
#include "gossip/state/museum.h"
#include "gossip/values/kept.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

/* Ancestors are sorted in blocks, so that no turn sorts a whole branch. */
constexpr int BLOCK = 16384;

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
    enum branch_origin origin;
    struct known_branch branch; /* Its first hash is zero if that event is pruned. */
    /* The context of the last event, by mention number. Entry 0 is the author before the cut. */
    struct mention *context;
    size_t context_count;
    size_t context_capacity;
    struct ancestor *ancestors;
    size_t count;
    size_t capacity;
    bool is_sorted; /* The last block of ancestors ascends by original, as all earlier ones do. */
    bool is_pruned;
};

struct keyed_original {
    struct lineage *lineage;
    size_t place;
    uint64_t seq;
    uint8_t hash[BESIDE_HASH_SIZE];
    bool is_put;
    bool is_pruned;
    bool is_replaced; /* A later event of the branch has replaced it, and has a copy already. */
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct beside beside;
    size_t context_count;
    struct mention context[];
};

static int add_mention(struct lineage *lineage, const uint8_t *id, uint64_t seq)
{
    struct mention *context = array_reserve(lineage->context, &lineage->context_capacity,
                                            lineage->context_count + 1, sizeof(*context));

    if (context == nullptr)
        return GOSSIP_ERR_NOMEM;
    lineage->context = context;
    memcpy(context[lineage->context_count].id, id, GOSSIP_ID_SIZE);
    context[lineage->context_count++].seq = seq;
    return GOSSIP_OK;
}

int lineage_begin(struct gossip_node *node, uint32_t number, uint64_t last,
                  enum branch_origin origin, struct lineage **ret_lineage)
{
    static const struct gossip_vclock nothing;
    const struct author *author = node->authors.items[number];
    const struct gossip_vclock *context = &nothing;
    struct lineage *lineage = calloc(1, sizeof(*lineage));
    int error;

    if (lineage == nullptr)
        return GOSSIP_ERR_NOMEM;
    lineage->references = 1;
    lineage->origin = origin;
    lineage->branch.author = number;
    error = add_mention(lineage, author->stored.id, last);
    if (error >= 0 && last > 0)
        error = context_of(&node->contexts, number, last, &context);
    for (size_t i = 0; i < author->stored.mentions && error >= 0; i++) {
        uint64_t seq = gossip_vclock_get(context, mentions_get(&node->authors, author, i));

        if (seq == 0)
            break; /* This author and all further ones were first mentioned behind the cut. */
        error = add_mention(
            lineage, node->authors.items[mentions_get(&node->authors, author, i)]->stored.id, seq);
    }
    if (error < 0) {
        lineage_release(lineage);
        return error;
    }
    *ret_lineage = lineage;
    return GOSSIP_OK;
}

int lineage_begin_pruned(struct gossip_node *node, uint32_t author, struct lineage **ret_lineage)
{
    int error = lineage_begin(node, author, 0, BRANCH_PRUNED, ret_lineage);

    if (error < 0)
        return error;
    (*ret_lineage)->context[0].seq = node->authors.items[author]->stored.cut - 1;
    (*ret_lineage)->is_pruned = true;
    return GOSSIP_OK;
}

int lineage_reach_floor(struct lineage *lineage, const struct page_author *floor)
{
    int error = GOSSIP_OK;

    lineage->is_pruned = false;
    for (size_t i = 0; i < floor->mention_count && error >= 0; i++) {
        const uint8_t *mention = floor->mentions + i * PAGE_MENTION_SIZE;

        error = add_mention(lineage, mention, get_fixed(mention + GOSSIP_ID_SIZE, 8));
    }
    return error;
}

uint32_t lineage_author(const struct lineage *lineage)
{
    return lineage->branch.author;
}

void lineage_release(struct lineage *lineage)
{
    if (lineage == nullptr || --lineage->references > 0)
        return;
    free(lineage->context);
    free(lineage->ancestors);
    free(lineage);
}

static int by_original(const void *a, const void *b)
{
    return memcmp(((const struct ancestor *)a)->original, ((const struct ancestor *)b)->original,
                  BESIDE_HASH_SIZE);
}

static void sort_last_block(struct lineage *lineage)
{
    size_t first = (lineage->count - 1) / BLOCK * BLOCK;

    if (!lineage->is_sorted && lineage->count > 0)
        qsort(lineage->ancestors + first, lineage->count - first, sizeof(struct ancestor),
              by_original);
    lineage->is_sorted = true;
}

static int add_ancestor(struct lineage *lineage, const uint8_t *hash, const struct frame *frame)
{
    struct ancestor *ancestors = array_reserve(lineage->ancestors, &lineage->capacity,
                                               lineage->count + 1, sizeof(*ancestors));
    struct ancestor ancestor = {.place = lineage->count};

    if (ancestors == nullptr)
        return GOSSIP_ERR_NOMEM;
    memcpy(ancestor.original, issued_original(frame, hash), BESIDE_HASH_SIZE);
    memcpy(ancestor.hash, hash, BESIDE_HASH_SIZE);
    lineage->ancestors = ancestors;
    if (lineage->count % BLOCK == 0)
        sort_last_block(lineage);
    ancestors[lineage->count++] = ancestor;
    lineage->is_sorted = false;
    return GOSSIP_OK;
}

void lineage_set_pruned(struct lineage *lineage, bool is_pruned)
{
    lineage->is_pruned = is_pruned;
}

bool lineage_is_forgotten(const struct lineage *lineage)
{
    return lineage->origin != BRANCH_STORED;
}

bool lineage_has_originals(const struct lineage *lineage)
{
    return lineage->references > 1;
}

int lineage_foresee(struct gossip_node *node, const struct lineage *lineage, uint64_t seq)
{
    struct known_branch branch = lineage->branch;

    branch.last = seq;
    return issued_note_branch(&node->reissue, &branch);
}

int lineage_advance(struct gossip_node *node, struct lineage *lineage, uint64_t seq,
                    const uint8_t hash[GOSSIP_HASH_SIZE], const struct frame *frame)
{
    struct frame_entries entries = frame_entries(frame);
    struct frame_entry entry;
    const uint8_t *key;
    size_t size;
    int error = GOSSIP_OK;

    if (lineage->branch.last == 0 && !lineage->is_pruned) {
        memcpy(lineage->branch.first_hash, hash, GOSSIP_HASH_SIZE);
        lineage->branch.first_hlc = frame->hlc;
    }
    lineage->branch.last = seq;
    if (!lineage->is_pruned && lineage->origin != BRANCH_PRUNED)
        error = issued_note_branch(&node->reissue, &lineage->branch);
    while (error >= 0 && !lineage->is_pruned && frame_next(&entries, &entry)) {
        if (entry.id != nullptr)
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
    const uint8_t *payload;
    size_t size;
    bool has_key;

    if (original == nullptr)
        return nullptr;
    has_key = frame_copy_key(frame, original->key);
    assert(has_key);
    beside_field_find(frame, &original->beside);
    original->seq = lineage->branch.last;
    memcpy(original->hash, lineage->ancestors[lineage->count - 1].hash, BESIDE_HASH_SIZE);
    original->is_put = payload_find(frame, &payload, &size);
    original->is_pruned = lineage->is_pruned;
    original->is_replaced = false;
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
    if (original == nullptr)
        return;
    lineage_release(original->lineage);
    free(original);
}

const char *keyed_original_key(const struct keyed_original *original)
{
    return original->key;
}

bool keyed_original_knows_less(const struct keyed_original *original, const struct lineage *lineage)
{
    return original->is_pruned && !lineage->is_pruned &&
           lineage_is_forgotten(original->lineage) == lineage_is_forgotten(lineage);
}

void keyed_original_note_later(struct keyed_original *original, const struct lineage *lineage,
                               const struct frame *frame)
{
    struct beside beside;

    if (original->lineage != lineage || lineage->is_pruned || !frame_has_key(frame, original->key))
        return;
    beside_field_find(frame, &beside);
    original->is_replaced |= original->is_put && !beside_names(&beside, original->hash);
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

/* If the original had seen event, returns its hash. If event is a copy of an earlier event of the
 * branch, returns the hash of that one. Else NULL. */
static const uint8_t *known_as(const struct keyed_original *original,
                               const struct keyed_event *event)
{
    const struct lineage *lineage = original->lineage;
    struct ancestor sought;

    for (size_t i = 0; i < original->context_count; i++) {
        if (original->context[i].seq >= event->dot.seq &&
            memcmp(original->context[i].id, event->author, GOSSIP_ID_SIZE) == 0)
            return event->hash;
    }
    memcpy(sought.original, event->original, BESIDE_HASH_SIZE);
    for (size_t first = 0; first < original->place; first += BLOCK) {
        size_t count = lineage->count - first < BLOCK ? lineage->count - first : BLOCK;
        const struct ancestor *ancestor =
            bsearch(&sought, lineage->ancestors + first, count, sizeof(sought), by_original);

        if (ancestor != nullptr && ancestor->place < original->place)
            return ancestor->hash;
    }
    return nullptr;
}

static enum knowledge known_by_original(void *context, const struct keyed_event *event)
{
    const struct keyed_original *original = context;
    const uint8_t *hash = known_as(original, event);

    return hash == nullptr || beside_names(&original->beside, hash) ? KNOWN_NOT : KNOWN_REPLACED;
}

/*
 * Whether a write whose context names event seq of the forked author has replaced the original.
 *
 * Contexts name numbers, not branches. A write of the present epoch means the stored branch. Any
 * other can mean each branch that reaches seq and began before it. In doubt the answer is no: a
 * value that comes back does less harm than an acknowledged put that is lost.
 */
static bool has_replaced(const struct gossip_node *node, const void *context,
                         const struct keyed_event *write, uint64_t seq)
{
    const struct lineage *lineage = context;
    bool is_own = write->dot.author == node->self;
    bool knows_another = false;

    if (is_own || lineage->origin == BRANCH_STORED)
        return is_own && lineage->origin == BRANCH_STORED;
    for (size_t i = 0; i < node->reissue.branch_count; i++) {
        const struct known_branch *other = &node->reissue.branches[i];

        if (other->author != lineage->branch.author ||
            (lineage->origin != BRANCH_PRUNED && known_branch_is_same(other, &lineage->branch)))
            continue;
        if (other->last >= seq && other->first_hlc < write->hlc)
            return false;
        knows_another = true;
    }
    return knows_another;
}

/* We write a copy just before taking a floor that has another branch of our chain. The copy's
 * context names our branch by seq, and afterwards those numbers mean the other branch, whose values
 * the copy would then replace. So we add these values to beside, if need be in place of events that
 * are replaced anyway. Returns an enum beside_fit. */
static int spare_other_branch(struct gossip_node *node, const char *key, struct beside *beside)
{
    struct kept_event value = {};
    struct siblings siblings = {};
    /* Entries are overwritten from the end, since present values stand first. */
    size_t spare = beside->count;
    bool fits = true;
    int found = siblings_find(node, key, &node->have, &siblings);

    while (found >= 0 && fits && (found = kept_next(kept_taken(node), key, &value)) > 0) {
        uint32_t number = authors_find(&node->authors, value.excerpt.author);
        uint64_t diverged = number == NO_AUTHOR ? 0 : node->authors.items[number]->diverged;

        if (diverged == 0 || value.excerpt.seq < diverged ||
            !gossip_vclock_covers_dot(&node->have, number, value.excerpt.seq) ||
            beside_names(beside, value.excerpt.hash))
            continue;
        fits = beside->count < GOSSIP_BESIDE_MAX || spare > siblings.count;
        if (fits)
            memcpy(beside->hashes[beside->count < GOSSIP_BESIDE_MAX ? beside->count++ : --spare],
                   value.excerpt.hash, BESIDE_HASH_SIZE);
    }
    siblings_clear(&siblings);
    kept_event_clear(&value);
    if (found < 0)
        return found;
    return fits ? BESIDE_COMPLETE : BESIDE_TOO_MANY;
}

int keyed_original_judge(struct gossip_node *node, struct keyed_original *original,
                         struct beside *ret_beside)
{
    struct lineage *lineage = original->lineage;
    struct gossip_dot dot = {lineage->branch.author, original->seq};
    int result;

    if (node->keys == nullptr)
        return GOSSIP_REISSUED_KEYLESS;
    if (original->is_replaced)
        return GOSSIP_REISSUED_REPLACED;
    result = key_index_prepare(node);
    if (result >= 0 && original->is_put && !MUSEUM(REVIVE))
        result =
            siblings_find_over(node, original->key, dot, original->hash, has_replaced, lineage);
    if (result != 0)
        return result < 0 ? result : GOSSIP_REISSUED_REPLACED;
    sort_last_block(lineage);
    result =
        siblings_beside(node, original->key, &node->have, known_by_original, original, ret_beside);
    if (result >= 0 && result != BESIDE_TOO_MANY && node->floor.stage == FLOOR_TURNING)
        result = spare_other_branch(node, original->key, ret_beside);
    if (result < 0)
        return result;
    return result == BESIDE_TOO_MANY ? GOSSIP_REISSUED_KEYLESS : GOSSIP_REISSUED_WHOLE;
}
