/*
 * The guards of pruned branches: what a holder gives, and what the owner believes. halted.h says
 * how these tests work.
 */
#include "tests/core/halted.h"

#include <stdio.h>

#include "gossip/base/bytes.h"
#include "gossip/floors/give.h"
#include "gossip/membership.h"
#include "gossip/sync/pruned_branch.h"

enum { CUT = 3 };

static void put_keys(struct gossip_node *node, struct gossip_node *other, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];

        snprintf(key, sizeof(key), "k%u", i);
        put(node, key);
        carry(node, other, MESSAGE_PART);
        commit(other);
        lose_mail();
    }
}

/* n1 writes one value before the cut and so many behind it, and then more events. n2 has values of
 * its own, and prunes all but those events. n1 has not looked for its stored events yet. */
static void prune_branch(unsigned values, unsigned events, unsigned others)
{
    halt(2);
    put(n1, "before");
    carry(n1, n2, MESSAGE_PART);
    put_keys(n1, n2, values);
    for (unsigned i = 0; i < others; i++) {
        char key[16];

        snprintf(key, sizeof(key), "k%u-", i);
        put(n2, key);
        lose_mail();
    }
    put_keys(n1, n2, events);
    assert_int_equal(author_of(n2, n1)->stored.have, CUT - 1 + values + events);
    prune_all_but(n2, events);
    prove_fork(n2, n1, CUT);
    commit(n2);
    prove_fork(n1, n1, CUT);
}

static struct reader after_version(const struct writer *page)
{
    struct reader items = {page->data, page->size, 0, false};
    struct page_item version;

    assert_true(page_next(&items, &version));
    return items;
}

GUARD(owner_gets_all_that_is_left_in_pages_of_bounded_work)
{
    static const unsigned cases[][4] = {
        {1, 0, 0, 1}, {1, 1, 0, 2}, {240, 0, 0, 2}, {2, 240, 0, 3}, {2, 0, 2500, 3}};

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(*cases)); i++) {
        struct pruned_branch branch = {0};
        struct query query;
        unsigned pages = 0;

        prune_branch(cases[i][0], cases[i][1], cases[i][2]);
        assert_int_equal(pruned_branch_begin(n1, &branch, &query), 1);
        for (int result = 1; result > 0; pages++) {
            struct writer page = {0};

            OK(give_page(n2, &query, &page));
            result = pruned_branch_read(n1, &branch, after_version(&page), &query);
            assert_in_range(result, 0, 1);
            assert_in_range(page.size, 0, 2 * PAGE_ENOUGH);
            free(page.data);
        }
        assert_true(pages >= cases[i][3]);
        assert_int_equal(n1->reissue.waiting_count, cases[i][0] + cases[i][1]);
        commit(n1);
        assert_int_equal(n1->stats.reissued, 0);
        pruned_branch_end(n1, &branch);
        assert_false(n1->reissue.awaits_pages);
        assert_int_equal(pruned_branch_begin(n1, &branch, &query), 0);
    }
}

GUARD(only_a_branch_that_a_pull_cannot_bring_is_sought)
{
    enum { SOUND, HAS_LEFT, TAKES_NO_VALUES, IS_OLD, OWN_FLOOR_IS_PAST, OF_ANOTHER, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(2);
        if (why == OWN_FLOOR_IS_PAST)
            prune_all_but(n1, 0);
        prove_fork(n1, why == OF_ANOTHER ? n2 : n1, 1);
        peer = peer_of(n1, n2);
        peer->holdings.flags |= why == TAKES_NO_VALUES ? 0 : RECEIPT_TAKES_VALUES;
        peer->holdings.version = GOSSIP_VERSION_NUMBER(0, why == IS_OLD ? 3 : 4, 0);
        n1->has_left = why == HAS_LEFT;
        assert_int_equal(pruned_branch_may_be_at(n1, peer), why == SOUND);
    }
}

GUARD(only_the_owner_may_ask)
{
    halt(3);
    prune_all_but(n2, 0);
    prove_fork(n2, n1, 1);
    for (int i = 0; is_case(i, 2); i++) {
        struct gossip_node *asker = i == 0 ? n1 : n3;
        struct query query = {.kind = QUERY_BRANCH};
        uint8_t bytes[GOSSIP_PLAIN_MAX] = {[10] = 1};
        struct writer ask = {bytes, sizeof(bytes), 18, false};

        place_make("", author_of(n2, n1)->stored.id, 0, &query.after);
        query_write(&query, &ask);
        assert_int_equal(tell(asker, n2, MESSAGE_PAGE_ASK, bytes, ask.size),
                         asker == n1 ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_REFUSED);
    }
}

/* The items of the two honest pages: two values, the floor, the next query, and two events. */
enum { VALUE_1, VALUE_2, FLOOR, NEXT, EVENT_1, EVENT_2, BEFORE_CUT, FIRST_QUERY, END };

static void collect(const struct query *query, struct writer *page, struct page_item *ret_items)
{
    OK(give_page(n2, query, page));
    for (struct reader items = after_version(page); items.offset < items.size;)
        assert_true(page_next(&items, ret_items++));
}

GUARD(page_that_lies_is_refused)
{
    static const struct {
        int items[6];
        int changed; /* This item has a wrong last byte. */
        size_t believed;
        int result;
    } cases[] = {
        {{VALUE_1, VALUE_2, FLOOR, EVENT_1, EVENT_2, END}, END, 4, 0},
        {{VALUE_2, VALUE_1, END}, END, 1, GOSSIP_ERR_FORGED},
        {{VALUE_1, END}, VALUE_1, 0, GOSSIP_ERR_FORGED},
        {{BEFORE_CUT, END}, END, 0, GOSSIP_ERR_FORGED},
        {{EVENT_1, END}, END, 0, GOSSIP_ERR_FORGED},
        {{FLOOR, END}, FLOOR, 0, GOSSIP_ERR_FORGED},
        {{FLOOR, FLOOR, END}, END, 0, GOSSIP_ERR_FORGED},
        {{FLOOR, VALUE_1, END}, END, 0, GOSSIP_ERR_FORGED},
        {{FLOOR, EVENT_2, END}, END, 0, GOSSIP_ERR_FORGED},
        {{FLOOR, EVENT_1, END}, EVENT_1, 0, GOSSIP_ERR_FORGED},
        {{FIRST_QUERY, END}, END, 0, GOSSIP_ERR_FORGED},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(*cases)); i++) {
        struct writer pages[5] = {{0}};
        struct pruned_branch branch = {0};
        struct page_item items[END + 4];
        struct query query;
        struct query other = {.kind = QUERY_KEPT};

        prune_branch(2, 2, 0);
        assert_int_equal(pruned_branch_begin(n1, &branch, &query), 1);
        collect(&other, &pages[0], &items[BEFORE_CUT]);
        collect(&query, &pages[1], &items[VALUE_1]);
        assert_true(query_read(items[NEXT].bytes, items[NEXT].size, &other));
        collect(&other, &pages[2], &items[EVENT_1]);
        writer_reserve(&pages[3], 1 + PLACE_MAX);
        query_write(&query, &pages[3]);
        items[FIRST_QUERY] = (struct page_item){PAGE_NEXT, pages[3].data, pages[3].size};
        for (const int *at = cases[i].items; *at != END; at++) {
            page_add(&pages[4], items[*at].kind, items[*at].bytes, items[*at].size);
            pages[4].data[pages[4].size - 1] ^= *at == cases[i].changed;
        }
        assert_int_equal(pruned_branch_read(n1, &branch,
                                            (struct reader){pages[4].data, pages[4].size, 0, false},
                                            &query),
                         cases[i].result);
        assert_int_equal(n1->reissue.waiting_count, cases[i].believed);
        pruned_branch_end(n1, &branch);
        for (size_t j = 0; j < sizeof(pages) / sizeof(*pages); j++)
            free(pages[j].data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(owner_gets_all_that_is_left_in_pages_of_bounded_work),
        GUARD_TEST(only_a_branch_that_a_pull_cannot_bring_is_sought),
        GUARD_TEST(only_the_owner_may_ask),
        GUARD_TEST(page_that_lies_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
