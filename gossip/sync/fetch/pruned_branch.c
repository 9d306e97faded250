#include "gossip/sync/fetch/pruned_branch.h"

#include <string.h>

#include "gossip/floors/diverged.h"
#include "gossip/floors/proving.h"
#include "gossip/members/holdings.h"
#include "gossip/publish/originals.h"

/* We delay writing copies until the whole branch is read, since a later event may replace a put. A
 * slow peer can delay them for at most this long. */
constexpr int PAGES_MS = 60000;

/* Whether to ask peers for pruned branches of this author. We do not if we have pruned past the cut
 * ourselves, since we could no longer tell which puts of our branch were replaced. */
static bool is_sought(const struct gossip_node *node, const struct author *author)
{
    return is_forked_own(node, author) && author->stored.floor < author->stored.cut;
}

bool pruned_branch_is_sought(const struct gossip_node *node)
{
    if (node->has_left)
        return false;
    for (const struct author *author = node->authors.cut; author != nullptr;
         author = author->next_cut) {
        if (is_sought(node, author))
            return true;
    }
    return false;
}

int pruned_branch_begin(struct gossip_node *node, struct pruned_branch *branch,
                        struct query *ret_query)
{
    while (branch->authors < node->authors.count) {
        const struct author *author = node->authors.items[branch->authors++];
        int error;

        if (!is_sought(node, author))
            continue;
        branch->seq = 0;
        *ret_query = (struct query){.kind = QUERY_BRANCH};
        place_make("", author->stored.id, 0, &ret_query->after);
        error = lineage_begin_pruned(node, author->stored.number, &branch->lineage);
        return error < 0 ? error : 1;
    }
    return 0;
}

static bool is_behind_cut(const struct gossip_node *node, const struct author *author,
                          const struct excerpt *excerpt)
{
    return memcmp(excerpt->author, author->stored.id, GOSSIP_ID_SIZE) == 0 &&
           author_is_contested(author, excerpt->seq) &&
           proving_check(node, author->stored.key, author->stored.epoch, excerpt);
}

static int read_floor(struct gossip_node *node, struct pruned_branch *branch,
                      const struct page_item *item)
{
    const struct author *author = node->authors.items[lineage_author(branch->lineage)];
    struct page_author shown;

    if (branch->seq != 0 || !page_read_author(item, &shown) || shown.last.seq == 0 ||
        !proving_check_mentions(node, &shown) || !is_behind_cut(node, author, &shown.last))
        return GOSSIP_ERR_FORGED;
    branch->seq = shown.last.seq;
    memcpy(branch->hash, shown.last.hash, GOSSIP_HASH_SIZE);
    return lineage_reach_floor(branch->lineage, &shown);
}

/* Verifies one item of the branch, and notes it to be written again. Kept values must come sorted
 * by place, and later events in the order of their chain. */
static int read_event(struct gossip_node *node, struct pruned_branch *branch,
                      const struct page_item *item, struct place *after)
{
    const struct author *author = node->authors.items[lineage_author(branch->lineage)];
    struct excerpt event;
    struct place place;
    int match = CHAIN_UNKNOWN;

    if (branch->seq == 0) {
        if (item->kind != PAGE_VALUE || !page_read_kept(item, &event, &place) ||
            place_compare(&place, after) <= 0)
            return GOSSIP_ERR_FORGED;
        *after = place;
    } else {
        if (item->kind != PAGE_EVENT || !excerpt_read(item->bytes, item->size, &event) ||
            memcmp(event.previous, branch->hash, GOSSIP_HASH_SIZE) != 0)
            return GOSSIP_ERR_FORGED;
        branch->seq = event.seq;
        memcpy(branch->hash, event.hash, GOSSIP_HASH_SIZE);
    }
    if (!is_behind_cut(node, author, &event))
        return GOSSIP_ERR_FORGED;
    /* The peer may also keep a value from the branch in our own store. Skip it: the events of the
     * peer's branch have not seen it, and must not seem to replace it. */
    if (branch->seq == 0)
        match = diverged_compare(node, author, event.seq, event.hash);
    if (match < 0 || match == CHAIN_SAME)
        return match < 0 ? match : GOSSIP_OK;
    return originals_note(node, branch->lineage, event.seq, event.hash, &event.frame);
}

int pruned_branch_read(struct gossip_node *node, struct pruned_branch *branch, struct reader page,
                       struct query *query)
{
    const uint8_t *id = node->authors.items[lineage_author(branch->lineage)]->stored.id;
    struct place after = query->after;
    struct page_item item = {};
    uint64_t seq = branch->seq;
    struct query next;
    int error = GOSSIP_OK;

    while (error >= 0 && page_next(&page, &item) && item.kind != PAGE_NEXT)
        error = item.kind == PAGE_AUTHOR ? read_floor(node, branch, &item)
                                         : read_event(node, branch, &item, &after);
    if (node->reissue.waiting_count > 0 && node->reissue.pages_ms == 0)
        node->reissue.pages_ms = node->now_ms + PAGES_MS;
    if (error < 0 || page.failed)
        return error < 0 ? error : GOSSIP_ERR_FORGED;
    if (item.kind != PAGE_NEXT || node->reissue.is_full)
        return 0;
    if (branch->seq != 0) {
        place_make("", id, branch->seq, &query->after);
        return branch->seq > seq ? 1 : GOSSIP_ERR_FORGED;
    }
    if (!query_read(item.bytes, item.size, &next) || place_compare(&next.after, &after) < 0 ||
        place_compare(&next.after, &query->after) <= 0 || place_key(&next.after)[0] == '\0' ||
        memcmp(place_author(&next.after), id, GOSSIP_ID_SIZE) != 0)
        return GOSSIP_ERR_FORGED;
    query->after = next.after;
    return 1;
}

void pruned_branch_end(struct gossip_node *node, struct pruned_branch *branch)
{
    lineage_release(branch->lineage);
    branch->lineage = nullptr;
    node->reissue.pages_ms = 0;
}
