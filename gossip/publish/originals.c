#include "gossip/publish/originals.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/history/coverage.h"
#include "gossip/history/issued.h"
#include "gossip/members/cuts.h"
#include "gossip/publish/branch_fetch.h"
#include "gossip/values/kept.h"

void original_clear(struct original *original)
{
    free(original->payload);
    keyed_original_destroy(original->keyed);
}

bool is_forked_own(const struct gossip_node *node, const struct author *author)
{
    return author->proof != NULL &&
           memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) == 0;
}

static bool comes_before(const struct original *a, uint64_t hlc, const uint8_t *hash)
{
    if (a->hlc != hlc)
        return a->hlc < hlc;
    return memcmp(a->hash, hash, GOSSIP_HASH_SIZE) < 0;
}

/* Copies what is needed to write an event again. lineage is NULL unless the event has a key. */
static int copy_original(struct original *original, struct lineage *lineage,
                         const struct frame *frame, const uint8_t *payload)
{
    const uint8_t *once;
    bool has_once = once_field_find(frame, &once, &original->once_size);

    original->payload = malloc(original->size + original->once_size + 1);
    if (lineage != NULL)
        original->keyed = keyed_original_create(lineage, frame);
    if (original->payload == NULL || (lineage != NULL && original->keyed == NULL)) {
        original_clear(original);
        return GOSSIP_ERR_NOMEM;
    }
    original->is_delete = payload == NULL;
    original->ttl_ms = frame_ttl_ms(frame);
    if (payload != NULL)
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

    if (original->keyed == NULL || !keyed_original_knows_less(original->keyed, lineage))
        return GOSSIP_OK;
    keyed = keyed_original_create(lineage, frame);
    if (keyed == NULL)
        return GOSSIP_ERR_NOMEM;
    keyed_original_destroy(original->keyed);
    original->keyed = keyed;
    reissue->waiting_bytes += bytes - original->bytes;
    original->bytes = bytes;
    return GOSSIP_OK;
}

int originals_note(struct gossip_node *node, struct lineage *lineage, uint64_t seq,
                   const uint8_t hash[GOSSIP_HASH_SIZE], const struct frame *frame)
{
    struct reissue *reissue = &node->reissue;
    struct original original = {.hlc = frame->hlc};
    bool is_keyed = !frame_has_key(frame, "");
    const uint8_t *key = node->authors.items[lineage_author(lineage)]->stored.key;
    const uint8_t *payload = NULL;
    size_t place = 0;
    int error = lineage_advance(node, lineage, seq, hash, frame);

    if (error < 0 || !issued_is_wanted(frame) || !coverage_by(&node->identity->certificate, frame))
        return error;
    original.has_lost_key = frame->kind == GOSSIP_EVENT_CONTEXT;
    payload_find(frame, &payload, &original.size);
    original.bytes = original.size + (is_keyed ? keyed_original_size(lineage) : 0);
    hash = issued_original(frame, hash);
    if (issued_has(&reissue->issued, hash)) {
        for (size_t i = 0; i < reissue->waiting_count && is_keyed; i++) {
            if (reissue->waiting[i].keyed != NULL)
                keyed_original_note_later(reissue->waiting[i].keyed, lineage, frame);
        }
        return GOSSIP_OK;
    }
    while (place < reissue->waiting_count &&
           comes_before(&reissue->waiting[place], frame->hlc, hash))
        place++;
    for (size_t i = 0; i < reissue->waiting_count; i++) {
        if (memcmp(reissue->waiting[i].hash, hash, GOSSIP_HASH_SIZE) == 0)
            return is_keyed ? complete(reissue, &reissue->waiting[i], lineage, frame) : GOSSIP_OK;
    }
    /* Once one original has found no room, refuse all later ones too. Otherwise a later put would
     * be copied first, and could not replace the copy of the earlier one. */
    if (reissue->is_full || reissue->waiting_count == REISSUES_MAX ||
        reissue->waiting_bytes + original.bytes > REISSUE_BYTES_MAX) {
        reissue->is_full = true;
        return GOSSIP_OK;
    }
    if (reissue->waiting_count == reissue->waiting_capacity) {
        struct original *wider = array_reserve(reissue->waiting, &reissue->waiting_capacity,
                                               reissue->waiting_count + 1, sizeof(*wider));

        if (wider == NULL)
            return GOSSIP_ERR_NOMEM;
        reissue->waiting = wider;
    }
    error = copy_original(&original, is_keyed ? lineage : NULL, frame, payload);
    if (error < 0)
        return error;
    memcpy(original.hash, hash, GOSSIP_HASH_SIZE);
    origin_field_find(frame, &key);
    memcpy(original.key, key, GOSSIP_KEY_SIZE);
    if (place < reissue->waiting_count)
        memmove(reissue->waiting + place + 1, reissue->waiting + place,
                (reissue->waiting_count - place) * sizeof(*reissue->waiting));
    reissue->waiting[place] = original;
    reissue->waiting_count++;
    reissue->waiting_bytes += original.bytes;
    reissue->has_forgotten_put |= is_keyed && payload != NULL && lineage_is_forgotten(lineage);
    return GOSSIP_OK;
}

/* Whether an eviction of our former key has cut this event off. That was on purpose, so we do not
 * write it again. */
static bool is_taken_back(const struct gossip_node *node, const struct author *author, uint64_t seq)
{
    uint64_t cut = cuts_of_key(node, author->stored.key, author->stored.epoch);

    return cut != 0 && seq >= cut;
}

struct stored_branch {
    struct gossip_node *node;
    struct lineage *lineage;
};

static int find_original(void *context, const struct gossip_record *record)
{
    const struct stored_branch *branch = context;
    const struct gossip_event_record *event = &record->as.event;
    struct frame frame;

    if (!frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    if (is_taken_back(branch->node, branch->node->authors.items[event->author], event->seq))
        return GOSSIP_OK;
    return originals_note(branch->node, branch->lineage, event->seq, event->hash, &frame);
}

/* Notes an own author's kept values that must be written again, because of its cut or a diverging
 * floor. With are_below it takes those below our floor of the author; otherwise those above, which
 * came with a peer's floor. */
static int find_kept(struct gossip_node *node, const struct author *author, bool are_below,
                     struct lineage *lineage)
{
    struct kept_event kept = {0};
    int result = GOSSIP_OK;

    lineage_set_pruned(lineage, true);
    while (result >= 0 && (result = kept_next(kept_of(node), NULL, &kept)) > 0) {
        if (place_key(&kept.place)[0] != '\0' &&
            (author_is_contested(author, kept.excerpt.seq) ||
             (are_below && author->diverged != 0 && kept.excerpt.seq >= author->diverged)) &&
            (kept.excerpt.seq <= author->stored.floor) == are_below &&
            memcmp(kept.excerpt.author, author->stored.id, GOSSIP_ID_SIZE) == 0 &&
            !is_taken_back(node, author, kept.excerpt.seq))
            result = originals_note(node, lineage, kept.excerpt.seq, kept.excerpt.hash,
                                    &kept.excerpt.frame);
    }
    lineage_set_pruned(lineage, false);
    kept_event_clear(&kept);
    return result;
}

/* Values from a peer's floor may be of another branch than our stored events, which have then not
 * seen them. So they get a lineage of their own. */
static int find_taken(struct gossip_node *node, const struct author *author, uint64_t last)
{
    struct lineage *lineage = NULL;
    int error = lineage_begin(node, author->stored.number, last, BRANCH_FORGOTTEN, &lineage);

    if (error >= 0)
        error = find_kept(node, author, false, lineage);
    lineage_release(lineage);
    return error;
}

int originals_find_stored(struct gossip_node *node)
{
    for (uint32_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];
        struct stored_branch branch = {.node = node};
        uint64_t first = is_forked_own(node, author) && author->diverged == 0 ? author->stored.cut
                                                                              : author->diverged;
        bool is_pruned = first <= author->stored.floor;
        uint64_t last = is_pruned ? author->stored.floor : first - 1;
        int error;

        if (first == 0 || author->stored.have + 1 < first)
            continue;
        error = lineage_begin(node, i, last, BRANCH_STORED, &branch.lineage);
        if (error >= 0 && is_pruned)
            error = find_kept(node, author, true, branch.lineage);
        if (error >= 0)
            error =
                events_read(&node->contexts, i, first, author->stored.have, find_original, &branch);
        lineage_release(branch.lineage);
        if (error >= 0 && node->floor.marks.taken > 0)
            error = find_taken(node, author, last);
        if (error < 0)
            return error;
    }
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
