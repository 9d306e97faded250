/* Helpers for the tests that open a gap and read the pages of a floor. */
#ifndef TESTS_HALTED_FLOORS_H
#define TESTS_HALTED_FLOORS_H

#include "tests/core/halted.h"

#include "gossip/floors/give.h"
#include "gossip/floors/take.h"
#include "gossip/format/archive.h"
#include "gossip/format/proof.h"
#include "gossip/format/roster.h"
#include "gossip/sync/send/serve.h"

constexpr int HOUR_MS = STORY_HOUR_MS;
constexpr int DAY_MS = 24 * HOUR_MS;
constexpr int VOID_AUTHORS = 1000;

static inline bool is_kept(struct kept kept, const char *key, const struct author *author,
                           uint64_t seq)
{
    struct place place;

    place_make(key, author->stored.id, seq, &place);
    return kept_has(kept, &place) == 1;
}

/* n2 has pruned two puts of writer that n1 lacks, and tells it so. Nothing lets n1 take the floor.
 */
static inline void open_gap(struct gossip_node *writer)
{
    OK(try_publish(writer, &(struct publish_terms){.key = "a"}, 1));
    put(writer, "b");
    carry(writer, n2, MESSAGE_PART);
    prune_all_but(n2, 0);
    lose_mail();
    OK(serve_pruned(n2, peer_of(n2, n1)->number, author_of(n2, writer)->stored.id, 2));
    assert_int_equal(carry(n2, n1, MESSAGE_PRUNED), GOSSIP_DATAGRAM_ACCEPTED);
    n1->lasting.start.was_away = false;
    n1->wall_ms += ABSENT_MS / 2;
    for (size_t i = 0; i < n1->peers.count; i++)
        n1->peers.items[i]->absence.since_wall_ms = n1->wall_ms;
    n1->now_ms += 8 * n1->options.period_ms;
}

/* The honest page for a query, without the item that names the next one. */
static inline struct writer open_page(const struct query *query)
{
    struct writer page = {};
    struct page_item item;
    struct reader items;
    size_t end = 0;

    OK(give_page(n2, query, &page));
    items = (struct reader){page.data, page.size, 0, false};
    while (page_next(&items, &item) && item.kind != PAGE_NEXT)
        end = items.offset;
    page.size = end;
    return page;
}

static inline struct page_item item_of(const struct writer *page, size_t index)
{
    struct reader items = {page->data, page->size, 0, false};
    struct page_item item;

    for (size_t i = 0; i <= index; i++)
        assert_true(page_next(&items, &item));
    return item;
}

#endif
