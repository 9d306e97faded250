#include "gossip/sync/progress/uncopied.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/least.h"
#include "gossip/members/members.h"
#include "gossip/state/outbox.h"

constexpr int MARK_SIZE = 12;

static const char name[] = "uncopied";

void uncopied_load(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    if (strcmp(meta->name, name) == 0 && meta->bytes != nullptr && meta->size == MARK_SIZE)
        node->uncopied =
            (struct gossip_dot){(uint32_t)get_fixed(meta->bytes, 4), get_fixed(meta->bytes + 4, 8)};
}

static bool has_heard(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.current_count; i++) {
        if (node->peers.items[node->peers.current[i]]->holdings.is_known)
            return true;
    }
    return false;
}

/* How many events of an own author are elsewhere. Until a member has told what it has, we take
 * those for copied that are older than this run and than the mark. */
static uint64_t count_copied(const struct gossip_node *node, uint32_t number, bool is_told)
{
    const struct author *author = node->authors.items[number];
    uint64_t copied = most(author->in_run.confirmed, author->stored.floor);
    uint64_t first = author->in_run.first_written;

    if (node->uncopied.seq != 0 && number >= node->uncopied.author)
        first = number == node->uncopied.author ? node->uncopied.seq : 1;
    if (!is_told)
        copied = most(copied, first == 0 ? UINT64_MAX : first - 1);
    return least(copied, author_have(author));
}

void uncopied_note_stop(struct gossip_node *node)
{
    node->is_stopping = true;
}

uint64_t uncopied_count(const struct gossip_node *node)
{
    bool is_told = has_heard(node);
    uint64_t count = 0;

    for (uint32_t i = 0; i < node->authors.count && node->peers.current_count > 0; i++) {
        if (members_is_self(node, node->authors.items[i]->stored.key))
            count += author_have(node->authors.items[i]) - count_copied(node, i, is_told);
    }
    return count;
}

static bool hears_any(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.current_count; i++) {
        if (node->peers.items[node->peers.current[i]]->state == GOSSIP_PEER_ALIVE)
            return true;
    }
    return false;
}

int uncopied_time(struct gossip_node *node)
{
    const struct author *own = node->authors.items[node->self];
    bool is_confirmed = own->in_run.confirmed >= author_have(own);
    uint8_t mark[MARK_SIZE];

    if (node->space.is_read_only || node->space.is_at_limit)
        return GOSSIP_OK;
    if (node->uncopied.seq != 0) {
        if (!is_confirmed || !has_heard(node))
            return GOSSIP_OK;
        node->uncopied.seq = 0;
        return batch_save_number(&node->batch, name, 0);
    }
    if (is_confirmed || own->in_run.first_written == 0 || node->peers.current_count == 0 ||
        (hears_any(node) && !node->is_stopping))
        return GOSSIP_OK;
    node->uncopied =
        (struct gossip_dot){node->self, count_copied(node, node->self, has_heard(node)) + 1};
    put_fixed(mark, node->uncopied.author, 4);
    put_fixed(mark + 4, node->uncopied.seq, 8);
    return batch_save_bytes(&node->batch, name, mark, sizeof(mark));
}
