/*
 * What the holder of a pruned branch gives, what its owner believes, and how long the owner waits
 * before it leaves. Each case tests one condition, in a halted world (halted.h).
 */
#include <stdio.h>

#include "gossip/base/bytes.h"
#include "gossip/floors/give.h"
#include "gossip/library/writes/completion.h"
#include "gossip/library/service.h"
#include "gossip/members/holdings.h"
#include "gossip/membership.h"
#include "gossip/sync/fetch/pruned_branch.h"
#include "gossip/sync/leaving.h"
#include "gossip/sync/progress/receipts.h"
#include "tests/core/halted.h"

constexpr int CUT = 3;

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
 * its own, and prunes all but those events. n1 has not looked for its stored events yet,
 * and has none unless it remembers. */
static void prune_branch(unsigned values, unsigned events, unsigned others, bool remembers)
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
    if (!remembers)
        author_of(n1, n1)->stored.have = 0;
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
        struct pruned_branch branch = {};
        struct query query;
        unsigned pages = 0;

        prune_branch(cases[i][0], cases[i][1], cases[i][2], false);
        assert_int_equal(pruned_branch_begin(n1, &branch, &query), 1);
        for (int result = 1; result > 0; pages++) {
            struct writer page = {};

            OK(give_page(n2, &query, &page));
            result = pruned_branch_read(n1, &branch, after_version(&page), &query);
            assert_in_range(result, 0, 1);
            assert_in_range(page.size, 0, 2 * PAGE_ENOUGH);
            free(page.data);
        }
        assert_true(pages >= cases[i][3]);
        assert_int_equal(n1->reissue.waiting_count, cases[i][0] + cases[i][1]);
        assert_int_equal(n1->reissue.pages_ms, n1->now_ms + STORY_MINUTE_MS);
        pruned_branch_end(n1, &branch);
        assert_int_equal(n1->reissue.pages_ms, 0);
        assert_int_equal(pruned_branch_begin(n1, &branch, &query), 0);
    }
}

GUARD(only_a_branch_that_a_pull_cannot_bring_is_sought)
{
    enum { SOUND, HAS_LEFT, OWN_FLOOR_IS_PAST, OF_ANOTHER, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        halt(2);
        if (why == OWN_FLOOR_IS_PAST)
            prune_all_but(n1, 0);
        prove_fork(n1, why == OF_ANOTHER ? n2 : n1, 1);
        n1->has_left = why == HAS_LEFT;
        assert_int_equal(pruned_branch_is_sought(n1), why == SOUND);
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
enum {
    VALUE_1,
    VALUE_2,
    FLOOR,
    NEXT,
    EVENT_1,
    EVENT_2,
    BEFORE_CUT,
    FIRST_QUERY,
    OTHER_QUERY,
    WRONG_CONTEXT,
    END
};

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
        unsigned believed;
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
        {{VALUE_1, OTHER_QUERY, END}, END, 1, GOSSIP_ERR_FORGED},
        {{WRONG_CONTEXT, END}, END, 0, GOSSIP_ERR_FORGED},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(*cases)); i++) {
        struct writer pages[7] = {{}};
        struct page_author floor;
        struct pruned_branch branch = {};
        struct page_item items[END + 4] = {{}};
        struct query query;
        struct query other = {.kind = QUERY_KEPT};

        prune_branch(2, 2, 0, false);
        assert_int_equal(pruned_branch_begin(n1, &branch, &query), 1);
        collect(&other, &pages[0], &items[BEFORE_CUT]);
        collect(&query, &pages[1], &items[VALUE_1]);
        assert_true(query_read(items[NEXT].bytes, items[NEXT].size, &other));
        collect(&other, &pages[2], &items[EVENT_1]);
        writer_reserve(&pages[3], 1 + PLACE_MAX);
        query_write(&query, &pages[3]);
        items[FIRST_QUERY] = (struct page_item){PAGE_NEXT, pages[3].data, pages[3].size};
        place_make("k1", author_of(n2, n2)->stored.id, 0, &other.after);
        writer_reserve(&pages[5], 1 + PLACE_MAX);
        query_write(&other, &pages[5]);
        items[OTHER_QUERY] = (struct page_item){PAGE_NEXT, pages[5].data, pages[5].size};
        assert_true(page_read_author(&items[FLOOR], &floor));
        floor.mention_count--;
        page_add_author(&pages[6], &floor);
        assert_true(page_next(&(struct reader){pages[6].data, pages[6].size, 0, false},
                              &items[WRONG_CONTEXT]));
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

/* Each byte of both pages is changed in turn. */
GUARD(damaged_page_brings_only_true_events)
{
    struct pruned_branch branch = {};
    struct writer pages[2] = {{}};
    struct query query;
    size_t refused = 0;

    prune_branch(2, 2, 0, false);
    assert_int_equal(pruned_branch_begin(n1, &branch, &query), 1);
    for (int i = 0; i < 2; i++) {
        OK(give_page(n2, &query, &pages[i]));
        assert_int_equal(pruned_branch_read(n1, &branch, after_version(&pages[i]), &query), i == 0);
    }
    for (size_t at = 0; at < pages[0].size + pages[1].size; at++) {
        uint8_t *byte =
            at < pages[0].size ? &pages[0].data[at] : &pages[1].data[at - pages[0].size];
        struct reader items[2] = {after_version(&pages[0]), after_version(&pages[1])};
        int result;

        pruned_branch_end(n1, &branch);
        branch = (struct pruned_branch){};
        *byte ^= (uint8_t)(1U << at % 8);
        result = pruned_branch_begin(n1, &branch, &query);
        for (size_t i = 0; i < 2 && result > 0; i++)
            result = pruned_branch_read(n1, &branch, items[i], &query);
        *byte ^= (uint8_t)(1U << at % 8);
        assert_true(result == 0 || result == GOSSIP_ERR_FORGED);
        assert_int_equal(n1->reissue.waiting_count, 4);
        refused += result < 0;
    }
    assert_true(refused > pages[0].size);
    pruned_branch_end(n1, &branch);
    free(pages[0].data);
    free(pages[1].data);
}

/* The peer may hold it beside another branch. */
GUARD(value_of_the_stored_branch_is_no_part_of_a_pruned_one)
{
    struct pruned_branch branch = {};
    struct writer page = {};
    struct query query;

    prune_branch(2, 0, 0, true);
    assert_int_equal(pruned_branch_begin(n1, &branch, &query), 1);
    OK(give_page(n2, &query, &page));
    OK(pruned_branch_read(n1, &branch, after_version(&page), &query));
    assert_int_equal(n1->reissue.waiting_count, 0);
    pruned_branch_end(n1, &branch);
    free(page.data);
}

GUARD(slow_holder_delays_copies_by_a_minute)
{
    prune_branch(2, 0, 0, true);
    n1->reissue.pages_ms = n1->now_ms + STORY_MINUTE_MS;
    commit(n1);
    for (unsigned second = 0; second < 120 && n1->stats.reissued == 0; second++) {
        exchange(n1, n2);
        carry(n1, n2, ANY_KIND);
        carry(n2, n1, ANY_KIND);
        pass(n1, STORY_SECOND_MS);
        commit(n1);
    }
    assert_int_equal(n1->stats.reissued, 2);
    assert_true(n1->now_ms >= n1->reissue.pages_ms);
}

/* A node that has left writes no copies, and takes no floor. */
GUARD(node_mends_its_fork_before_it_leaves)
{
    enum {
        DIFFERS,
        IS_DUE,
        COPY_WAITS,
        FETCHING,
        WILL_FETCH_AGAIN,
        FLAGS_MAY_COME,
        PRUNED_BRANCH,
        HAS_JUST_COPIED,
        WRITES_ALONE,
        UNCONFIRMED,
        OTHER_AUTHOR,
        CONFIRMED,
        OBSERVER,
        HAS_LEFT,
        BRANCH_WAS_READ,
        WAITED_ENOUGH,
        DISK_IS_FULL,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        bool has_pruned = why == PRUNED_BRANCH || why == HAS_JUST_COPIED || why >= BRANCH_WAS_READ;
        struct author *author;
        struct peer *peer;

        halt(2);
        put(n1, nullptr);
        author = author_of(n1, why == OTHER_AUTHOR ? n2 : n1);
        peer = peer_of(n1, n2);
        if (why == DIFFERS || why == OTHER_AUTHOR)
            holdings_note_difference(
                n1, peer, (struct gossip_dot){author->stored.number, author->stored.have + 1});
        if (why == UNCONFIRMED || (why >= CONFIRMED && why <= HAS_LEFT))
            n1->amnesia.alone_seq = author->stored.have;
        if (why == CONFIRMED)
            author_note_confirmed(author, author->stored.have);
        if (why == WRITES_ALONE) {
            n1->amnesia.start = START_ALONE;
            author->in_run.first_written = author->saved + 1;
        }
        if (has_pruned || why == IS_DUE || why == WILL_FETCH_AGAIN || why == FLAGS_MAY_COME)
            prove_fork(n1, n1, 2);
        peer->stage = why == OBSERVER ? FILL_NEVER : peer->stage;
        peer->holdings.flags |= has_pruned ? RECEIPT_TAKES_VALUES : 0;
        peer->holdings.cuts = why == FLAGS_MAY_COME ? 0 : cuts_sum(n1);
        peer->holdings.branch_cuts = why == BRANCH_WAS_READ ? cuts_sum(n1) : 0;
        n1->has_left = why == HAS_LEFT;
        n1->reissue.is_due = why == IS_DUE || why == DISK_IS_FULL;
        n1->space.is_read_only = why == DISK_IS_FULL;
        n1->reissue.written_ms = why == HAS_JUST_COPIED ? n1->now_ms + 1 : 0;
        n1->reissue.seeks = false;
        n1->reissue.seek_ms = why == WILL_FETCH_AGAIN || why == WAITED_ENOUGH;
        n1->reissue.waiting_count = why == COPY_WAITS || why == OBSERVER;
        n1->reissue.fetching = why == FETCHING;
        pass(n1, 5 * STORY_MINUTE_MS - (why != WAITED_ENOUGH && why != HAS_JUST_COPIED));
        assert_int_equal(leaving_may_begin(n1), why > UNCONFIRMED);
        n1->reissue.waiting_count = n1->reissue.fetching = 0;
    }
}

GUARD(owner_of_a_fork_asks_who_has_pruned_it)
{
    for (int is_own = 0; is_case(is_own, 2); is_own++) {
        halt(3);
        prove_fork(n1, is_own ? n1 : n3, 2);
        peer_of(n1, n2)->holdings.asking.has_asked = false;
        n1->lasting.start.wants_receipts = false;
        pass(n1, STORY_SECOND_MS);
        OK(receipts_review(n1, peer_of(n1, n2)->number));
        assert_int_equal(count_sent(n1, n2, MESSAGE_RECEIPT_ASK), is_own);
    }
}

GUARD(withdrawn_publication_does_not_take_a_leaving_along)
{
    const struct gossip_publication post = {.size = sizeof(post)};
    struct gossip *gossip;
    struct completion *completion;
    uint64_t ticket;

    halt(2);
    gossip = world_gossip(halted_world, 0);
    OK(completion_publish(gossip, &post, &ticket, &completion));
    assert_int_equal(completion_decide(completion, GOSSIP_ERR_STOPPED).error, GOSSIP_ERR_STOPPED);
    completion_release(completion);
    OK(gossip_leave(gossip, &ticket));
    assert_false(queue_begin_next(gossip));
    assert_int_equal(gossip->next->result.ticket, ticket);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(owner_gets_all_that_is_left_in_pages_of_bounded_work),
        GUARD_TEST(only_a_branch_that_a_pull_cannot_bring_is_sought),
        GUARD_TEST(only_the_owner_may_ask),
        GUARD_TEST(page_that_lies_is_refused),
        GUARD_TEST(damaged_page_brings_only_true_events),
        GUARD_TEST(value_of_the_stored_branch_is_no_part_of_a_pruned_one),
        GUARD_TEST(slow_holder_delays_copies_by_a_minute),
        GUARD_TEST(node_mends_its_fork_before_it_leaves),
        GUARD_TEST(owner_of_a_fork_asks_who_has_pruned_it),
        GUARD_TEST(withdrawn_publication_does_not_take_a_leaving_along),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
