/* The rogue's lies about what it has, and about floors. */
#include "tests/campaign/rogue_state.h"

#include <assert.h>
#include <stdlib.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/floors/give.h"
#include "gossip/library/service.h"
#include "gossip/members/cuts.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/send/pages.h"
#include "tests/support/checks.h"

/* What is wrong with a page. */
enum flaw { FLAW_WITHHELD, FLAW_SHORT, FLAW_BODY, FLAW_TWICE, FLAW_NOISE, FLAWS };

static size_t below(struct rogue *rogue, size_t bound)
{
    return (size_t)splitmix_below(&rogue->lots, bound);
}

bool rogue_confirm(struct rogue *rogue, unsigned number)
{
    const struct gossip_node *node = rogue->world->nodes[number].gossip->node;
    uint8_t bytes[GOSSIP_PLAIN_MAX - 1];
    struct writer receipt = {bytes, sizeof(bytes), GOSSIP_NONCE_SIZE, false};
    size_t first = below(rogue, 2) == 0 ? 0 : below(rogue, node->authors.count + 1);

    rogue_fill(rogue, bytes, GOSSIP_NONCE_SIZE);
    write_varint(&receipt, RECEIPT_KEEPS_EVENTS | RECEIPT_TAKES_FLOORS | RECEIPT_SHOWS_VALUES);
    write_varint(&receipt, below(rogue, 4));
    write_fixed(&receipt, cuts_sum(node), 8);
    for (size_t i = first;
         i < node->authors.count && receipt.size + DIGEST_ENTRY_MAX <= sizeof(bytes); i++) {
        const struct author *author = node->authors.items[node->authors.by_id[i]];

        if (digest_shows(author))
            receipt.size += digest_entry_write(node->crypto, bytes, author, bytes + receipt.size);
    }
    if (rogue->world->checker != nullptr)
        checker_note_false_receipt(rogue->world->checker, number);
    rogue_say(rogue, number, MESSAGE_RECEIPT, bytes, receipt.size);
    return true;
}

bool rogue_say_pruned(struct rogue *rogue, unsigned number)
{
    const struct authors *authors = &rogue->world->nodes[number].gossip->node->authors;
    size_t lot = below(rogue, authors->count + 1);
    uint8_t message[GOSSIP_ID_SIZE + 8];

    rogue_fill(rogue, message, GOSSIP_ID_SIZE);
    if (lot < authors->count)
        memcpy(message, authors->items[lot]->stored.id, GOSSIP_ID_SIZE);
    put_fixed(message + GOSSIP_ID_SIZE,
              1 + (lot < authors->count ? authors->items[lot]->stored.have : 0), 8);
    rogue_say(rogue, number, MESSAGE_PRUNED, message, sizeof(message));
    return true;
}

/* Writes the page that the first other node with a floor would give. Skips nodes whose disk is to
 * fail, or that have not saved all. Returns whether there is one. */
static bool borrow_page(struct world *world, unsigned asker, const struct query *query,
                        struct writer *page)
{
    for (unsigned i = 0; i < world->count; i++) {
        const struct world_node *node = &world->nodes[i];

        if (i != asker && node->state == WORLD_UP && node->faulted == 0 &&
            node->gossip->node->step.is_taken && node->gossip->node->floor.exists)
            return give_page(node->gossip->node, query, page) >= 0;
    }
    return false;
}

static void spoil(struct rogue *rogue, const struct writer *whole, struct writer *page)
{
    struct reader reader = {whole->data, whole->size, 0, false};
    enum flaw flaw = below(rogue, 2) == 0 ? FLAW_WITHHELD : (enum flaw)below(rogue, FLAWS);
    struct page_item item;

    while (page_next(&reader, &item)) {
        struct excerpt value;
        bool is_hit = below(rogue, 2) == 0;
        bool is_value = item.kind == PAGE_VALUE && excerpt_read(item.bytes, item.size, &value);

        if (flaw == FLAW_WITHHELD && is_hit && is_value) {
            if (rogue->world->checker != nullptr)
                checker_withheld(rogue->world->checker, value.author, value.seq);
            continue;
        }
        for (int times = flaw == FLAW_TWICE && is_hit ? 2 : 1; times > 0; times--)
            page_add(page, (enum page_item_kind)item.kind, item.bytes, item.size);
        if (page->failed)
            abort();
        if (flaw == FLAW_BODY && is_hit && is_value)
            page->data[page->size - item.size + (size_t)(value.body - item.bytes) +
                       below(rogue, value.body_size)] ^= 1;
        if (flaw == FLAW_NOISE && is_hit)
            rogue_fill(rogue, page->data + page->size - item.size, item.size);
    }
    page->size -= flaw == FLAW_SHORT;
}

void rogue_give_page(struct rogue *rogue, unsigned node, struct reader ask)
{
    uint64_t request = read_fixed(&ask, 8);
    uint8_t hash[PAGE_HASH_SIZE];
    struct writer whole = {};
    struct writer page = {};
    struct query query = {0};

    read_bytes(&ask, 2 + 8); /* It sends all chunks, whichever are wanted. */
    if (!ask.failed && query_read(ask.data + ask.offset, ask.size - ask.offset, &query)) {
        query.is_packed = false; /* So that spoil() can read the items. */
        if (query_is_of_floor(&query) && borrow_page(rogue->world, node, &query, &whole))
            spoil(rogue, &whole, &page);
    }
    if (rogue->identity->certificate.limit.is_set && query.kind >= QUERY_AUTHORS &&
        query.kind <= QUERY_LIST_HASH)
        checker_report(rogue->world->checker, INVARIANT_LIMITS,
                       "n%u asks a limited member for its floor or its values", node + 1);
    rogue_fill(rogue, hash, sizeof(hash));
    for (size_t at = 0; at < page.size; at += PAGE_CHUNK) {
        uint8_t bytes[GOSSIP_PLAIN_MAX - 1];
        struct writer message = {bytes, sizeof(bytes), 0, false};

        write_fixed(&message, request, 8);
        write_bytes(&message, hash, sizeof(hash));
        write_fixed(&message, page.size, 4);
        write_fixed(&message, at / PAGE_CHUNK, 2);
        assert(page.data != nullptr);
        write_bytes(&message, page.data + at,
                    page.size - at < PAGE_CHUNK ? page.size - at : PAGE_CHUNK);
        rogue_say(rogue, node, MESSAGE_PAGE, bytes, message.size);
    }
    rogue->stats.pages += page.size > 0;
    free(whole.data);
    free(page.data);
}
