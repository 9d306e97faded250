#include "gossip/sync/comparison.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/history/branch.h"
#include "gossip/members/holdings.h"
#include "gossip/members/lacks.h"
#include "gossip/state/museum.h"
#include "gossip/sync/fetch/receive.h"
#include "gossip/sync/send/forward.h"

void comparison_start(struct comparison *comparison, size_t room)
{
    memset(comparison, 0, offsetof(struct comparison, authors));
    comparison->shown_authors.entries.data = comparison->authors;
    comparison->shown_records.entries.data = comparison->shown_ids;
    comparison->room = room;
}

static bool is_within(const struct wire_list *list, const uint8_t *id)
{
    return (list->first == nullptr || memcmp(id, list->first, GOSSIP_ID_SIZE) >= 0) &&
           (list->last == nullptr || memcmp(id, list->last, GOSSIP_ID_SIZE) <= 0);
}

/* Adds an author to our reply, because we have events or a cut of it that the peer lacks. */
static void show_author(struct gossip_node *node, const uint8_t *exchange,
                        const struct author *author, struct comparison *comparison)
{
    struct wire_bytes *entries = &comparison->shown_authors.entries;

    if (!digest_shows(author))
        return;
    if (entries->size + DIGEST_ENTRY_MAX <= comparison->room)
        entries->size +=
            digest_entry_write(node->crypto, exchange, author, comparison->authors + entries->size);
    else
        comparison->is_crowded = true;
}

/* The same for an author that the peer does not know at all. */
static void show_unknown(struct gossip_node *node, uint32_t peer, const uint8_t *exchange,
                         const struct author *author, struct comparison *comparison)
{
    if (comparison->is_crowded && memcmp(node->peers.items[peer]->holdings.theirs.author,
                                         author->stored.id, GOSSIP_ID_SIZE) != 0)
        return;
    lacks_note(node, node->peers.items[peer], author->stored.id, 0, false);
    forward_note_lack(node, node->peers.items[peer], author->stored.number, 0);
    show_author(node, exchange, author, comparison);
}

/* 0 means no cut, and counts as later than any cut. */
static bool is_cut_before(uint64_t cut, uint64_t other)
{
    return cut != 0 && (other == 0 || cut < other);
}

/* Notes that this node needs events of an author up to last. Returns NULL if there is no room. */
static struct need *add_need(struct comparison *comparison, const uint8_t *id, uint64_t last)
{
    struct need *need;

    if (comparison->need_count == NEEDS_MAX)
        return nullptr;
    need = &comparison->needs[comparison->need_count++];
    memcpy(need->author, id, GOSSIP_ID_SIZE);
    need->last = last;
    need->cut = 0;
    return need;
}

/* The peer has delivered events of an author that this node still holds back, or never got. The
 * peer then also has the event that ours wait for, which its lists may not show: so ask for that
 * event. If the peer's chain differs from ours, the author has forked, and our events might wait
 * for ever. */
static int compare_held(struct gossip_node *node, uint32_t peer, const uint8_t *exchange,
                        const struct digest_entry *entry, const struct author *author,
                        struct comparison *comparison)
{
    uint8_t hash[GOSSIP_HASH_SIZE];
    uint8_t head[GOSSIP_SHORT_HASH_SIZE];
    int result;

    if (author->blocked)
        add_need(comparison, author->waits_id, author->waits_seq);
    if (entry->have > author->tail.seq)
        return GOSSIP_OK;
    result = branch_hash(node, author->stored.number, entry->have, hash);
    if (result <= 0)
        return result;
    digest_head_of(node->crypto, exchange, entry->id, entry->have, hash, head);
    if (memcmp(head, entry->head, sizeof(head)) == 0)
        return GOSSIP_OK;
    return receive_disagreement(node, author->stored.number, peer, entry->have);
}

/* Whether this node delivered all events that the peer lacks after it asked the peer. Then they are
 * probably on their way to the peer; if not, the next exchange finds the difference. */
static bool is_on_its_way(const struct gossip_node *node, const struct author *author,
                          uint64_t have, const struct comparison *comparison)
{
    uint64_t lacks = author_have(author) - have;

    if (comparison->since == 0 || node->delivery - comparison->since > RECENT_DELIVERIES)
        return false;
    for (uint64_t i = comparison->since + 1; i <= node->delivery && lacks > 0; i++)
        lacks -= node->deliveries.recent[i % RECENT_DELIVERIES] == author->stored.number;
    return lacks == 0;
}

static int compare_entry(struct gossip_node *node, uint32_t peer, const uint8_t *exchange,
                         const struct digest_entry *entry, struct comparison *comparison)
{
    uint32_t number = authors_find(&node->authors, entry->id);
    struct author *author = number == NO_AUTHOR ? nullptr : node->authors.items[number];
    uint64_t have = author == nullptr ? 0 : author_have(author);
    uint8_t head[GOSSIP_SHORT_HASH_SIZE];

    /* A peer that does not know of the cut may still add events behind it. */
    if (author != nullptr && author->stored.cut != 0 && entry->have >= author->stored.cut)
        reissue_shown(node, peer, number, entry->have);
    if (author != nullptr && author->stored.cut != 0 && entry->cut == author->stored.cut)
        reissue_knows(node, peer, number);
    if (MUSEUM(MERGE_DIGEST) && author != nullptr && entry->have > have)
        return gossip_vclock_raise(&node->have, number, entry->have);
    if (author == nullptr && budget_postpones_author(node, peer, entry->id, 1))
        return GOSSIP_OK;
    /* The lesser of two cuts counts. So the node with the greater cut, or with none, asks. */
    if (is_cut_before(entry->cut, author == nullptr ? 0 : author->stored.cut)) {
        struct need *need = add_need(comparison, entry->id, entry->have);

        if (need != nullptr)
            need->cut = entry->cut;
        return GOSSIP_OK;
    }
    if (author != nullptr && author->refused != 0 && entry->have >= author->refused)
        return receive_disagreement(node, number, peer, author->refused);
    if (entry->have > have) {
        if (author != nullptr && author_is_contested(author, have + 1)) {
            /* The peer does not know of the cut. */
            show_author(node, exchange, author, comparison);
            return GOSSIP_OK;
        }
        if (!budget_postpones_author(node, peer, entry->id, have + 1))
            add_need(comparison, entry->id, entry->have);
        return author == nullptr ? GOSSIP_OK
                                 : compare_held(node, peer, exchange, entry, author, comparison);
    }
    if (author == nullptr)
        return GOSSIP_OK;
    if (entry->cut != author->stored.cut ||
        (entry->have < have && !is_on_its_way(node, author, entry->have, comparison)))
        show_author(node, exchange, author, comparison);
    forward_note_lack(node, node->peers.items[peer], number, entry->have);
    if (entry->have < have || have == 0)
        return GOSSIP_OK;
    digest_head(node->crypto, exchange, author, head);
    if (MUSEUM(NO_HEADS) || memcmp(head, entry->head, sizeof(head)) == 0)
        return GOSSIP_OK;
    return receive_disagreement(node, number, peer, have);
}

int compare_authors(struct gossip_node *node, uint32_t peer, const uint8_t *exchange,
                    const struct wire_list *list, bool is_complete, struct comparison *comparison)
{
    const struct authors *authors = &node->authors;
    struct reader reader = {list->entries.data, list->entries.size, 0, false};
    struct digest_entry entry;
    const uint8_t *before = nullptr;
    size_t place = list->first == nullptr ? 0 : authors_place(authors, list->first);

    while (digest_entry_read(&reader, before, &entry)) {
        int error;

        if (!is_within(list, entry.id))
            return 0;
        for (; is_complete && place < authors->count; place++) {
            const struct author *author = authors->items[authors->by_id[place]];
            int order = memcmp(author->stored.id, entry.id, GOSSIP_ID_SIZE);

            if (order < 0)
                show_unknown(node, peer, exchange, author, comparison);
            else if (order > 0)
                break;
        }
        lacks_note(node, node->peers.items[peer], entry.id, entry.have, entry.cut != 0);
        error = holdings_note(node, node->peers.items[peer], exchange, &entry);
        if (error >= 0)
            error = compare_entry(node, peer, exchange, &entry, comparison);
        if (error < 0)
            return error;
        before = entry.id;
    }
    if (reader.failed)
        return 0;
    if (is_complete && list->first == nullptr && list->last == nullptr)
        holdings_note_list(node->peers.items[peer]);
    for (; is_complete && place < authors->count; place++) {
        const struct author *author = authors->items[authors->by_id[place]];

        if (!is_within(list, author->stored.id))
            break;
        show_unknown(node, peer, exchange, author, comparison);
    }
    return 1;
}

static void show_record(const struct signed_record *record, struct comparison *comparison)
{
    struct wire_bytes *ids = &comparison->shown_records.entries;

    if (ids->size == RECORDS_ROOM)
        return;
    memcpy(comparison->shown_ids + ids->size, record->id, GOSSIP_ID_SIZE);
    ids->size += GOSSIP_ID_SIZE;
}

bool compare_records(struct gossip_node *node, const struct wire_list *list, bool is_complete,
                     struct comparison *comparison)
{
    const struct records *records = &node->records;
    size_t place = list->first == nullptr ? 0 : records_place(records, list->first);
    const uint8_t *before = nullptr;

    assert(list->entries.data != nullptr || list->entries.size == 0);
    for (size_t i = 0; i < list->entries.size; i += GOSSIP_ID_SIZE) {
        const uint8_t *id = list->entries.data + i;

        if (!is_within(list, id) || (before != nullptr && memcmp(before, id, GOSSIP_ID_SIZE) >= 0))
            return false;
        before = id;
        for (; is_complete && place < records->count; place++) {
            int order = memcmp(records->items[place]->id, id, GOSSIP_ID_SIZE);

            if (order < 0)
                show_record(records->items[place], comparison);
            else if (order > 0)
                break;
        }
        if (records_find(records, id) == nullptr && comparison->record_count < NEEDED_RECORDS_MAX &&
            !budget_postpones_record(node, id))
            memcpy(comparison->records + GOSSIP_ID_SIZE * comparison->record_count++, id,
                   GOSSIP_ID_SIZE);
    }
    for (; is_complete && place < records->count; place++) {
        if (!is_within(list, records->items[place]->id))
            break;
        show_record(records->items[place], comparison);
    }
    return true;
}
