#include "gossip/history/issued.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/values/kept.h"

/* An insertion moves the hashes of one block, and a lookup searches each block. */
constexpr int BLOCK = 16384;

uint64_t issued_weight(const struct frame *frame)
{
    return frame->fields_size + WEIGHT_OF_PROOF;
}

bool issued_is_wanted(const struct frame *frame)
{
    const uint8_t *bytes;
    size_t size;

    return (frame->kind == GOSSIP_EVENT_APPLICATION ||
            (frame->kind == GOSSIP_EVENT_CONTEXT && supersedes_find(frame, &bytes))) &&
           (payload_find(frame, &bytes, &size) || !frame_has_key(frame, ""));
}

const uint8_t *issued_original(const struct frame *frame, const uint8_t *hash)
{
    supersedes_find(frame, &hash);
    return hash;
}

void issued_look_again(struct gossip_node *node)
{
    /* The new cut may have taken back some copies, so we must search them anew. */
    node->reissue.has_issued = false;
    node->reissue.looks++;
    node->reissue.is_cut = true;
    node->reissue.cut_ms = node->now_ms;
    node->reissue.is_due = true;
    node->reissue.seeks = true;
    node->reissue.learn_ms = 0;
    for (size_t i = 0; i < node->peers.count; i++)
        peer_note_shown(node->peers.items[i], SHOWN_NOTHING);
}

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, LISTED_HASH_SIZE);
}

bool issued_has(const struct issued *issued, const uint8_t *hash)
{
    for (size_t first = 0; first < issued->count; first += BLOCK) {
        size_t count = issued->count - first < BLOCK ? issued->count - first : BLOCK;

        if (bsearch(hash, issued->hashes + first, count, LISTED_HASH_SIZE, compare_hashes) !=
            nullptr)
            return true;
    }
    return false;
}

void issued_clear(struct issued *issued)
{
    free(issued->hashes);
    *issued = (struct issued){};
}

static int add(struct issued *issued, const uint8_t *hash)
{
    size_t place = issued->count - issued->count % BLOCK;
    void *hashes;

    if (issued_has(issued, hash))
        return GOSSIP_OK;
    hashes = array_reserve(issued->hashes, &issued->capacity, issued->count + 1, LISTED_HASH_SIZE);
    if (hashes == nullptr)
        return GOSSIP_ERR_NOMEM;
    issued->hashes = hashes;
    place += array_place(issued->hashes + place, issued->count - place, LISTED_HASH_SIZE, hash,
                         compare_hashes);
    memmove(issued->hashes + place + 1, issued->hashes + place,
            (issued->count++ - place) * LISTED_HASH_SIZE);
    memcpy(issued->hashes[place], hash, LISTED_HASH_SIZE);
    return GOSSIP_OK;
}

int issued_note_branch(struct reissue *reissue, const struct known_branch *branch)
{
    struct known_branch *known;

    for (size_t i = 0; i < reissue->branch_count; i++) {
        known = &reissue->branches[i];
        if (!known_branch_is_same(known, branch))
            continue;
        if (known->last < branch->last || (known->last == branch->last && branch->is_listed))
            *known = *branch;
        return GOSSIP_OK;
    }
    known = array_reserve(reissue->branches, &reissue->branch_capacity, reissue->branch_count + 1,
                          sizeof(*known));
    if (known == nullptr)
        return GOSSIP_ERR_NOMEM;
    reissue->branches = known;
    known[reissue->branch_count++] = *branch;
    return GOSSIP_OK;
}

/* Remembers a branch that one of our lists names. Its events may be pruned, but lineage.c needs to
 * know its extent when it judges the puts of another branch. */
static int note_listed_branch(struct gossip_node *node, const struct listed_branch *listed)
{
    struct known_branch branch = {.author = authors_find(&node->authors, listed->author),
                                  .first_hlc = listed->first_hlc,
                                  .last = listed->last,
                                  .is_listed = true};

    memcpy(branch.first_hash, listed->first_hash, GOSSIP_HASH_SIZE);
    return branch.author == NO_AUTHOR ? GOSSIP_OK : issued_note_branch(&node->reissue, &branch);
}

static void note_unlisted(struct unlisted *unlisted, struct gossip_dot dot,
                          const struct frame *frame, const uint8_t *original)
{
    if (unlisted->author != dot.author)
        *unlisted = (struct unlisted){.author = dot.author};
    /* We write a list before this fills up. Only copies from a version before 0.4.0 can be more,
     * and those stay unlisted. */
    if (unlisted->count == LISTED_COPIES_MAX)
        return;
    unlisted->copies[unlisted->count].seq = dot.seq;
    memcpy(unlisted->copies[unlisted->count++].original, original, LISTED_HASH_SIZE);
    unlisted->weight += issued_weight(frame);
}

/* If the event is a copy or a list of copies, adds their originals to issued. Copies that are
 * behind a cut themselves are left out. */
static int note(struct gossip_node *node, struct issued *issued, struct gossip_dot dot,
                const struct frame *frame)
{
    const struct author *author = node->authors.items[dot.author];
    bool is_own = issued == &node->reissue.issued;
    const uint8_t *original;
    struct copy_list list;
    int error = GOSSIP_OK;

    if (supersedes_find(frame, &original) && !author_is_contested(author, dot.seq)) {
        if (is_own && dot.author == node->self)
            note_unlisted(&node->reissue.unlisted, dot, frame, original);
        return add(issued, original);
    }
    if (!copy_list_read(frame, &list))
        return GOSSIP_OK;
    if (is_own && dot.author == node->self)
        node->reissue.unlisted = (struct unlisted){};
    for (size_t i = 0; i < list.count && error >= 0; i++) {
        if (!author_is_contested(author, list.copies[i].seq))
            error = add(issued, list.copies[i].original);
    }
    for (size_t i = 0; i < list.branch_count && error >= 0 && is_own; i++)
        error = note_listed_branch(node, &list.branches[i]);
    return error;
}

uint64_t issued_slice(const struct gossip_node *node)
{
    /* Without a network nobody waits for the node, and no timer would go on with the search. */
    return node->options.transport == nullptr ? UINT64_MAX : (uint64_t)2048 * WEIGHT_OF_PROOF;
}

bool issued_spend(uint64_t *left, const struct frame *frame)
{
    *left -= least(*left, issued_weight(frame));
    return *left == 0;
}

uint64_t issued_version(const struct gossip_node *node)
{
    return node->reissue.looks + marks_version(&node->floor.marks);
}

/* Reads the kept copies and lists after *last, whose seq is 0 at first. Returns 1 if *left is
 * spent. */
static int read_kept(struct gossip_node *node, const uint8_t *key, struct issued *issued,
                     struct gossip_dot *last, uint64_t *left)
{
    struct kept_event kept = {};
    int result = GOSSIP_OK;

    if (last->seq > 0)
        place_make("", node->authors.ids[last->author], last->seq, &kept.place);
    while (node->floor.exists && result == 0 &&
           (result = kept_next(kept_of(node), "", &kept)) > 0) {
        *last = (struct gossip_dot){authors_find(&node->authors, kept.excerpt.author),
                                    kept.excerpt.seq};
        if (last->author == NO_AUTHOR || !frame_is_copy_or_list(&kept.excerpt.frame))
            result = GOSSIP_ERR_DAMAGED;
        else if (memcmp(node->authors.items[last->author]->stored.key, key, GOSSIP_KEY_SIZE) == 0)
            result = note(node, issued, *last, &kept.excerpt.frame);
        if (result >= 0)
            result = issued_spend(left, &kept.excerpt.frame);
    }
    kept_event_clear(&kept);
    return result;
}

int issued_find_kept(struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE],
                     struct issued *issued)
{
    issued->count = 0;
    return read_kept(node, key, issued, &(struct gossip_dot){}, &(uint64_t){UINT64_MAX});
}

static int note_stored(void *context, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    struct gossip_node *node = context;
    struct copy_search *search = &node->reissue.copy_search;
    struct frame frame;
    int error;

    if (!frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    error =
        note(node, &node->reissue.issued, (struct gossip_dot){event->author, event->seq}, &frame);
    if (error >= 0)
        error = gossip_vclock_set(&search->read, event->author, event->seq);
    return error < 0 ? error : issued_spend(&search->left, &frame);
}

int issued_find_own(struct gossip_node *node)
{
    struct reissue *reissue = &node->reissue;
    struct copy_search *search = &reissue->copy_search;
    int result;

    if (!search->is_open || search->version != issued_version(node)) {
        gossip_vclock_clear(&search->read);
        *search = (struct copy_search){.version = issued_version(node)};
        reissue->unlisted = (struct unlisted){};
        issued_clear(&reissue->issued);
    }
    /* The search must be faster than the node's own writers, or it would never end. */
    search->left =
        most(issued_slice(node),
             2 * (node->batch.record_bytes + (uint64_t)node->batch.event_count * WEIGHT_OF_PROOF));
    result = read_kept(node, node->identity->key, &reissue->issued, &search->kept, &search->left);
    /* Each slice looks at all own authors, since any of them may have got events meanwhile. */
    for (uint32_t i = 0; i < node->authors.count && result == 0; i++) {
        const struct author *author = node->authors.items[i];

        if (memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) == 0)
            result = events_read(&node->contexts, i, gossip_vclock_get(&search->read, i) + 1,
                                 author->diverged != 0 ? author->diverged - 1 : author_have(author),
                                 note_stored, node);
    }
    search->is_open = result > 0;
    reissue->has_issued = result == 0;
    return result;
}

int issued_note(struct gossip_node *node, struct gossip_dot dot, const struct frame *frame)
{
    /* Only our own events matter. Before issued_find_own() has ended there is nothing to update,
     * and it will find this event itself. */
    if (!node->reissue.has_issued || memcmp(node->authors.items[dot.author]->stored.key,
                                            node->identity->key, GOSSIP_KEY_SIZE) != 0)
        return GOSSIP_OK;
    return note(node, &node->reissue.issued, dot, frame);
}

void issued_write_list(const struct gossip_node *node, struct writer *writer)
{
    const struct reissue *reissue = &node->reissue;
    struct copy_list list = {.count = reissue->unlisted.count};

    memcpy(list.copies, reissue->unlisted.copies, sizeof(list.copies));
    for (size_t i = 0; i < reissue->branch_count && list.branch_count < LISTED_BRANCHES_MAX; i++) {
        const struct known_branch *known = &reissue->branches[i];
        struct listed_branch *listed = &list.branches[list.branch_count];

        if (known->is_listed)
            continue;
        memcpy(listed->author, node->authors.ids[known->author], GOSSIP_ID_SIZE);
        memcpy(listed->first_hash, known->first_hash, GOSSIP_HASH_SIZE);
        listed->first_hlc = known->first_hlc;
        listed->last = known->last;
        list.branch_count++;
    }
    copy_list_write(&list, writer);
}
