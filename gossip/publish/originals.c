#include "gossip/publish/originals.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/history/coverage.h"
#include "gossip/history/issued.h"
#include "gossip/publish/branch_fetch.h"

void original_clear(struct original *original)
{
    free(original->payload);
    keyed_original_destroy(original->keyed);
}

bool is_forked_own(const struct gossip_node *node, const struct author *author)
{
    return author->proof != nullptr &&
           memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) == 0;
}

static int compare_originals(const void *a, const void *b)
{
    const struct original *x = a;
    const struct original *y = b;

    if (x->hlc != y->hlc)
        return x->hlc < y->hlc ? -1 : 1;
    return memcmp(x->hash, y->hash, GOSSIP_HASH_SIZE);
}

/* If an original waits already, it stands at the place of its stamp, unless either is a copy. */
static struct original *find_waiting(struct reissue *reissue, const uint8_t *hash, size_t place,
                                     bool is_copy)
{
    bool is_anywhere = is_copy || reissue->has_waiting_copy;

    for (size_t i = is_anywhere ? 0 : place;
         i < reissue->waiting_count && (is_anywhere || i == place); i++) {
        if (memcmp(reissue->waiting[i].hash, hash, GOSSIP_HASH_SIZE) == 0)
            return &reissue->waiting[i];
    }
    return nullptr;
}

/* Copies what is needed to write an event again. lineage is NULL unless the event has a key. */
static int copy_original(struct original *original, struct lineage *lineage,
                         const struct frame *frame, const uint8_t *payload)
{
    const uint8_t *once;
    bool has_once = once_field_find(frame, &once, &original->once_size);

    original->payload = malloc(original->size + original->once_size + 1);
    if (lineage != nullptr)
        original->keyed = keyed_original_create(lineage, frame);
    if (original->payload == nullptr || (lineage != nullptr && original->keyed == nullptr)) {
        original_clear(original);
        return GOSSIP_ERR_NOMEM;
    }
    original->is_delete = payload == nullptr;
    original->ttl_ms = frame_ttl_ms(frame);
    if (payload != nullptr)
        memcpy(original->payload, payload, original->size);
    if (has_once)
        memcpy(original->payload + original->size, once, original->once_size);
    return GOSSIP_OK;
}

/* A waiting original that came from below a floor has no context. Now that its whole branch has
 * arrived, gives it the real one. */
static int complete(struct reissue *reissue, struct original *original, struct lineage *lineage,
                    const struct frame *frame)
{
    size_t bytes = original->size + keyed_original_size(lineage);
    struct keyed_original *keyed;

    if (original->keyed == nullptr || !keyed_original_knows_less(original->keyed, lineage))
        return GOSSIP_OK;
    keyed = keyed_original_create(lineage, frame);
    if (keyed == nullptr)
        return GOSSIP_ERR_NOMEM;
    keyed_original_destroy(original->keyed);
    original->keyed = keyed;
    reissue->waiting_bytes += bytes - original->bytes;
    original->bytes = bytes;
    return GOSSIP_OK;
}

void originals_note_copied(struct reissue *reissue, const struct lineage *lineage,
                           const struct frame *frame)
{
    if (!lineage_has_originals(lineage) || frame_has_key(frame, ""))
        return;
    for (size_t i = 0; i < reissue->waiting_count; i++) {
        if (reissue->waiting[i].keyed != nullptr)
            keyed_original_note_later(reissue->waiting[i].keyed, lineage, frame);
    }
}

bool originals_close_if_full(struct reissue *reissue, size_t bytes)
{
    reissue->is_full = reissue->is_full || reissue->waiting_count == REISSUES_MAX ||
                       reissue->waiting_bytes + bytes > REISSUE_BYTES_MAX;
    return reissue->is_full;
}

int originals_note(struct gossip_node *node, struct lineage *lineage, uint64_t seq,
                   const uint8_t hash[GOSSIP_HASH_SIZE], const struct frame *frame)
{
    struct reissue *reissue = &node->reissue;
    struct original original = {.hlc = frame->hlc};
    bool is_keyed = !frame_has_key(frame, "");
    const uint8_t *key = node->authors.items[lineage_author(lineage)]->stored.key;
    const uint8_t *payload = nullptr;
    bool is_copy = issued_original(frame, hash) != hash;
    struct original *same;
    size_t place;
    int error = lineage_advance(node, lineage, seq, hash, frame);

    if (error < 0 || !issued_is_wanted(frame) || !coverage_by(&node->identity->certificate, frame))
        return error;
    original.has_lost_key = frame->kind == GOSSIP_EVENT_CONTEXT;
    payload_find(frame, &payload, &original.size);
    original.bytes = original.size + (is_keyed ? keyed_original_size(lineage) : 0);
    hash = issued_original(frame, hash);
    if (issued_has(&reissue->issued, hash)) {
        originals_note_copied(reissue, lineage, frame);
        return GOSSIP_OK;
    }
    memcpy(original.hash, hash, GOSSIP_HASH_SIZE);
    place = array_place(reissue->waiting, reissue->waiting_count, sizeof(original), &original,
                        compare_originals);
    same = find_waiting(reissue, hash, place, is_copy);
    if (same != nullptr)
        return is_keyed ? complete(reissue, same, lineage, frame) : GOSSIP_OK;
    /* Once one original has found no room, refuse all later ones too. Otherwise a later put would
     * be copied first, and could not replace the copy of the earlier one. */
    if (originals_close_if_full(reissue, original.bytes))
        return GOSSIP_OK;
    if (reissue->waiting_count == reissue->waiting_capacity) {
        struct original *wider = array_reserve(reissue->waiting, &reissue->waiting_capacity,
                                               reissue->waiting_count + 1, sizeof(*wider));

        if (wider == nullptr)
            return GOSSIP_ERR_NOMEM;
        reissue->waiting = wider;
    }
    error = copy_original(&original, is_keyed ? lineage : nullptr, frame, payload);
    if (error < 0)
        return error;
    origin_field_find(frame, &key);
    memcpy(original.key, key, GOSSIP_KEY_SIZE);
    if (place < reissue->waiting_count)
        memmove(reissue->waiting + place + 1, reissue->waiting + place,
                (reissue->waiting_count - place) * sizeof(*reissue->waiting));
    reissue->waiting[place] = original;
    reissue->has_waiting_copy =
        is_copy || (reissue->has_waiting_copy && reissue->waiting_count > 0);
    reissue->waiting_count++;
    reissue->waiting_bytes += original.bytes;
    reissue->has_forgotten_put |= is_keyed && payload != nullptr && lineage_is_forgotten(lineage);
    return GOSSIP_OK;
}

void originals_forget(struct gossip_node *node)
{
    struct reissue *reissue = &node->reissue;

    while (reissue->waiting_count > 0)
        original_clear(&reissue->waiting[--reissue->waiting_count]);
    reissue->waiting_bytes = 0;
    reissue->is_full = false;
    branch_fetches_repeat(reissue);
}
