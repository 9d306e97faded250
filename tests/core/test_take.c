/*
 * Taking a floor that stands on another chain, or has unproven authors. Each case tests one
 * condition, in a halted world (halted.h).
 */
#include "gossip/floors/diverged.h"
#include "gossip/floors/give.h"
#include "gossip/floors/take.h"
#include "gossip/format/archive.h"
#include "gossip/format/proof.h"
#include "gossip/format/roster.h"
#include "gossip/history/branch.h"
#include "gossip/history/issued.h"
#include "gossip/publish/epoch.h"
#include "gossip/publish/lineage.h"
#include "gossip/publish/originals.h"
#include "gossip/publish/stored_branches.h"
#include "gossip/sync/send/pages.h"
#include "gossip/sync/send/serve.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"
#include "tests/core/halted.h"
#include "tests/core/halted_floors.h"

/* The take of n2's floor at n1, with its authors. */
static struct take *read_authors(void)
{
    struct writer page = open_page(&(struct query){.kind = QUERY_AUTHORS});
    struct reader items = {page.data, page.size, 0, false};
    struct page_item item;
    struct take *take;

    OK(take_begin(&take));
    assert_true(page_next(&items, &item));
    while (page_next(&items, &item))
        OK(take_author(n1, take, &item));
    free(page.data);
    return take;
}

static struct page_author *shown_of(struct take *take, const struct gossip_node *writer)
{
    size_t i = 0;

    while (memcmp(take->authors[i].key, writer->identity->key, GOSSIP_KEY_SIZE) != 0)
        i++;
    return &take->authors[i];
}

GUARD(longer_chain_yields_only_if_it_is_own_and_unconfirmed)
{
    enum { YIELDS, SAME_CHAIN, REFUSED, CONFIRMED = REFUSED, HAS_LEFT, IS_OUT, OF_ANOTHER, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct gossip_node *writer;
        struct author *author;
        struct take *take;

        halt(3);
        writer = why == OF_ANOTHER ? n3 : n1;
        put(writer, nullptr);
        carry(writer, n2, MESSAGE_PART);
        prune_all_but(n2, 0);
        put(writer, "a");
        carry(n3, n1, MESSAGE_PART);
        author = author_of(n1, writer);
        take = read_authors();
        if (why != SAME_CHAIN)
            shown_of(take, writer)->last.hash = n1->records.hash;
        author->in_run.confirmed = why == CONFIRMED ? 2 : 1;
        n1->has_left = why == HAS_LEFT;
        n1->standing.end = why == IS_OUT ? n1->records.items[0] : nullptr;
        assert_int_equal(take_has_other_branch(n1, take), why != SAME_CHAIN && why != OF_ANOTHER);
        assert_int_equal(take_accept(n1, take), why >= REFUSED ? GOSSIP_ERR_EXISTS : why == YIELDS);
        assert_int_equal(author->diverged, why == YIELDS ? 2 : 0);
        assert_int_equal(take->has_other_branch, why == YIELDS);
        take_destroy(n1, take);
        assert_int_equal(author->diverged, 0);
        assert_false(n1->reissue.has_diverged);
    }
}

static void work(struct take *take)
{
    while (take_has_work(n1, take) && !take_turns_next(take))
        OK(take_work(n1, take));
}

/* The stamps show nothing: the floor's last event is later than all of ours. */
GUARD(values_and_memory_show_where_an_own_chain_has_diverged)
{
    enum { BY_A_VALUE, BY_MEMORY, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct gossip_effects effects;
        struct page_item item;
        struct writer page;
        struct take *take;

        halt(2);
        OK(try_publish(n1, &(struct publish_terms){.key = "a"}, 2));
        n1->gathered.next_ms = 0;
        pass(n1, STORY_HOUR_MS);
        OK(try_publish(n1, nullptr, 1));
        OK(try_publish(n1, nullptr, 1));
        OK(gossip_node_take(n1, &effects));
        carry(n1, n2, MESSAGE_PART);
        prune_all_but(n2, 0);
        reload(n1)->amnesia.start = START_OVER;
        put(n1, "b");
        author_of(n1, n1)->in_run.first_written = why == BY_MEMORY ? 2 : 0;

        take = read_authors();
        assert_int_equal(take_accept(n1, take), 1);
        assert_int_equal(author_of(n1, n1)->diverged, 0);
        work(take);
        page = open_page(&(struct query){.kind = QUERY_KEPT});
        item = item_of(&page, 1);
        if (why == BY_A_VALUE)
            OK(take_kept(n1, take, &item));
        take_end(n1, take);
        assert_int_equal(author_of(n1, n1)->diverged, 2);
        free(page.data);
        take_destroy(n1, take);
    }
}

GUARD(only_an_own_seal_shows_another_branch)
{
    struct take *take;
    struct page_author *shown;

    halt(2);
    prune_all_but(n2, 0);
    take = read_authors();
    shown = shown_of(take, n1);
    shown->last.hash = n1->records.hash;
    shown->last.seal = nullptr;
    assert_int_equal(take_has_other_branch(n1, take), 0);
    shown->last.seal = n1->identity->secret;
    prove_fork(n1, n1, 1);
    assert_int_equal(take_has_other_branch(n1, take), 0);
    take_destroy(n1, take);

    halt(2);
    put(n1, nullptr);
    prune_all_but(n1, 0);
    assert_false(diverged_may_yield(n1, author_of(n1, n1), 2));
    assert_true(diverged_may_yield(n1, author_of(n1, n1), 3));
}

static int take_stamp(void *context, const struct gossip_record *record)
{
    struct frame frame;

    assert_true(frame_read(record->as.event.body, record->as.event.body_size, &frame));
    *(uint64_t *)context = frame.hlc;
    return 1;
}

/* All own events from author->diverged on are written again. One too late is lost, and one too
 * early brings an old value back. */
GUARD(own_chain_diverges_at_the_first_event_that_the_floor_cannot_have)
{
    static const struct {
        uint64_t stamp_of; /* The floor's last event has the stamp of this one of our six. */
        uint64_t kept;     /* The floor keeps an event of this number, */
        bool is_same;      /* which is ours, */
        bool follows_ours; /* or follows ours. */
        uint64_t first_written;
        uint64_t diverged;
    } cases[] = {
        {6, 0, false, false, 0, 0}, {5, 0, false, false, 0, 6}, {3, 0, false, false, 0, 4},
        {6, 5, false, true, 0, 5},  {6, 5, false, false, 0, 4}, {3, 6, false, true, 0, 4},
        {6, 2, false, false, 0, 3}, {6, 0, false, false, 5, 5}, {6, 0, false, false, 1, 3},
        {6, 5, true, true, 4, 6},   {6, 5, true, true, 5, 6},   {6, 6, true, true, 4, 0},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        uint8_t hashes[2][GOSSIP_HASH_SIZE] = {};
        struct excerpt event = {.seq = 9, .hash = hashes[0], .previous = hashes[1]};
        struct author *own;

        halt(1);
        own = author_of(n1, n1);
        for (size_t j = 0; j < 5; j++)
            put(n1, nullptr);
        prune_all_but(n1, 4);
        own->in_run.first_written = cases[i].first_written;
        n1->reissue.has_issued = true;
        n1->reissue.is_due = false;
        events_read(&n1->contexts, n1->self, cases[i].stamp_of, cases[i].stamp_of, take_stamp,
                    &event.frame.hlc);
        OK(diverged_begin(n1, own, &event));
        event.seq = cases[i].kept;
        if (cases[i].is_same)
            branch_hash(n1, n1->self, event.seq, hashes[0]);
        if (cases[i].follows_ours)
            branch_hash(n1, n1->self, event.seq - 1, hashes[1]);
        if (event.seq > 0)
            OK(diverged_note(n1, own, &event));
        diverged_end(n1, own);
        assert_int_equal(own->diverged, cases[i].diverged);
        assert_int_equal(n1->reissue.has_diverged, own->diverged != 0);
        assert_int_equal(n1->reissue.is_due, own->diverged != 0);
        assert_int_equal(n1->reissue.has_issued, own->diverged == 0);

        OK(issued_find_own(n1));
        OK(stored_branches_search(n1));
        assert_int_equal(n1->reissue.waiting_count, own->diverged == 0 ? 0 : 7 - own->diverged);
        n1->reissue.is_due = false;
        diverged_forget(n1);
        assert_int_equal(n1->reissue.waiting_count, 0);
        assert_int_equal(n1->reissue.is_due, cases[i].diverged != 0);
        assert_int_equal(n1->reissue.has_issued, cases[i].diverged == 0);
    }
}

/* A second attempt at a floor may end before the page that has shown the fork to the first. */
GUARD(branch_that_one_attempt_has_found_is_never_covered)
{
    struct author *own;

    halt(1);
    own = author_of(n1, n1);
    for (size_t i = 0; i < 5; i++)
        put(n1, nullptr);
    own->in_run.first_written = 0;
    diverged_note_covered(own);
    assert_int_equal(own->in_run.covered, 6);

    own->diverged = 4;
    diverged_note_covered(own);
    own->diverged = 0;
    prune_all_but(n1, 3);
    diverged_note_covered(own);
    assert_int_equal(own->in_run.covered, 3);

    prune_all_but(n1, 2); /* The later events are still on that branch. */
    diverged_note_covered(own);
    assert_int_equal(own->in_run.covered, 3);
}

/* n1 was set back, and has written two puts. n2 has pruned the put that n1 has forgotten. */
GUARD(floor_waits_until_the_own_branch_is_written_again)
{
    struct gossip_effects effects;
    struct page_item item;
    struct writer page;
    struct take *take;
    uint32_t forked;

    halt(2);
    forked = n1->self;
    put(n1, "b");
    OK(try_publish(n1, &(struct publish_terms){.key = "a"}, 2));
    n1->gathered.next_ms = 0;
    OK(gossip_node_take(n1, &effects));
    carry(n1, n2, MESSAGE_PART);
    prune_all_but(n2, 0);
    reload(n1)->amnesia.start = START_OVER;
    author_of(n1, n1)->in_run.first_written = 0;
    put(n1, "a");
    put(n1, "b");

    take = read_authors();
    assert_int_equal(take_accept(n1, take), 1);
    OK(epoch_note_evidence(n1, GOSSIP_EVIDENCE_EVENTS));
    work(take);
    page = open_page(&(struct query){.kind = QUERY_KEPT});
    item = item_of(&page, 1);
    OK(take_kept(n1, take, &item));
    item = item_of(&page, 2);
    OK(take_kept(n1, take, &item));
    free(page.data);
    work(take);
    take_end(n1, take);
    assert_false(take_has_work(n1, take));
    n1->peers.items[0]->state = GOSSIP_PEER_ALIVE;
    n1->peers.items[0]->shown = SHOWN_ALL;
    commit(n1);
    assert_int_equal(n1->stats.reissued, 2);
    diverged_note_covered(n1->authors.items[forked]);
    assert_int_not_equal(n1->authors.items[forked]->in_run.parted, 0);
    OK(take_work(n1, take));
    assert_int_equal(n1->authors.items[forked]->in_run.parted, 0);
    take_destroy(n1, take);
    assert_int_equal(n1->authors.items[forked]->in_run.parted, 0);

    reload(n1);
    assert_int_equal(n1->authors.items[forked]->stored.have, 3);
    assert_int_equal(n1->authors.items[forked]->stored.cut, 4);
    assert_int_equal(n1->options.store->ops->has(n1->options.store, forked, 4), 0);
    OK(key_index_prepare(n1));
    assert_int_equal(siblings_count_with(n1, "a", (struct gossip_dot){forked, 3}, 0), 2);
    assert_int_equal(siblings_count_with(n1, "b", (struct gossip_dot){forked, 2}, 0), 0);
}

/* Once the floor is taken, the copy's context names the values of the other branch. */
GUARD(copy_that_cannot_spare_the_other_branch_has_no_key)
{
    for (int is_over = 0; is_case(is_over, 2); is_over++) {
        struct gossip_effects effects;
        struct page_item item;
        struct reader items;
        struct writer page;
        struct beside beside;
        struct take *take;

        halt(2);
        put(n2, "a");
        n1->lasting.without = WITHOUT_PUSH;

        /* The copy also names its original. */
        for (int i = 1; i < GOSSIP_BESIDE_MAX + is_over; i++)
            OK(try_publish(n1, &(struct publish_terms){.key = "a", .has_context = true}, 1));
        OK(gossip_node_take(n1, &effects));
        OK(serve_push(n1, n1->self, 2, SIZE_MAX / 2, &(uint32_t){}, nullptr, 1));
        carry(n1, n2, MESSAGE_PART);
        prune_all_but(n2, 0);
        reload(n1)->amnesia.start = START_OVER;
        for (size_t i = 0; i <= GOSSIP_BESIDE_MAX; i++)
            OK(try_publish(n1, nullptr, 1));
        put(n1, "a");

        take = read_authors();
        assert_int_equal(take_accept(n1, take), 1);
        work(take);
        for (struct query query = {.kind = QUERY_KEPT}; query.kind != 0; free(page.data)) {
            page = (struct writer){};
            OK(give_page(n2, &query, &page));
            query.kind = 0;
            for (items = (struct reader){page.data, page.size, 0, false};
                 page_next(&items, &item);) {
                if (item.kind == PAGE_VALUE)
                    OK(take_kept(n1, take, &item));
                if (item.kind == PAGE_NEXT)
                    assert_true(query_read(item.bytes, item.size, &query));
            }
        }
        take_end(n1, take);
        work(take);
        OK(stored_branches_search(n1));
        assert_int_equal(keyed_original_judge(
                             n1, n1->reissue.waiting[n1->reissue.waiting_count - 1].keyed, &beside),
                         is_over ? GOSSIP_REISSUED_KEYLESS : GOSSIP_REISSUED_WHOLE);
        take_destroy(n1, take);
    }
}

GUARD(chain_of_the_same_length_is_replaced)
{
    struct take *take;

    halt(3);
    prune_all_but(n2, 0);
    take = read_authors();
    shown_of(take, n3)->last.hash = n1->records.hash;
    assert_int_equal(take_accept(n1, take), 0);
    take_destroy(n1, take);
}

GUARD(end_of_an_own_chain_has_one_proof)
{
    for (int is_cut_there = 0; is_case(is_cut_there, 2); is_cut_there++) {
        struct gossip_author_record record;
        struct floor_commit commit;

        halt(1);
        put(n1, nullptr);
        put(n1, nullptr);
        prove_fork(n1, n1, is_cut_there ? 2 : 3);
        record = author_of(n1, n1)->stored;
        floor_commit_begin(n1, kept_spare(n1), &commit);
        OK(diverged_cut(n1, author_of(n1, n1),
                        &(struct excerpt){.seq = 1, .hash = n1->records.hash}, &commit, &record));
        assert_int_equal(record.cut, 2);
        assert_int_equal(commit.records.record_count, is_cut_there ? 0 : 2);
        if (!is_cut_there)
            assert_null(commit.records.records[0].as.signed_record.bytes);
        floor_commit_clear(&commit);
    }
}

GUARD(value_of_an_unknown_author_passes_only_if_authors_were_left_out)
{
    for (int has_dropped = 0; is_case(has_dropped, 2); has_dropped++) {
        struct page_item item;
        struct writer page;
        struct take *take;

        halt(2);
        prune_all_but(n2, 0);
        take = read_authors();
        n2->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
        put(n2, "a");
        prune_all_but(n2, 0);
        OK(take_accept(n1, take));
        work(take);
        take->has_dropped = has_dropped;
        page = open_page(&(struct query){.kind = QUERY_KEPT});
        item = item_of(&page, 1);
        assert_int_equal(take_kept(n1, take, &item), has_dropped ? GOSSIP_OK : GOSSIP_ERR_FORGED);
        assert_int_equal(take->commit.changes.growth, 0);
        OK(fetch_charge(n1, &(struct fetch){}, &item));
        free(page.data);
        take_destroy(n1, take);
    }
}

GUARD(authors_without_a_seal_need_somebody_who_names_them)
{
    enum { MADE_UP, NAMED, NAMED_BY_EVICTION, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        static const uint8_t epoch[GOSSIP_EPOCH_SIZE] = {1};
        struct eviction_last last = {.epoch = {why == NAMED_BY_EVICTION}, .seq = 1};
        uint8_t mention[PAGE_MENTION_SIZE] = {[PAGE_MENTION_SIZE - 1] = 1};
        struct page_author authors[2];
        struct take take = {.authors = authors, .count = 2};
        const struct gossip_identity *member;
        struct eviction eviction;
        struct signer signer;
        size_t place;

        halt(2);
        signer = by_cluster();
        member = add_member(n1, 1, 0);
        eviction_make(n1->crypto, &signer, member->key, &last, 1, &eviction);
        give_record(n1, eviction.bytes, eviction.size);
        author_id(n1->crypto, member->key, epoch, mention);
        place = memcmp(mention, author_of(n1, n2)->stored.id, GOSSIP_ID_SIZE) > 0;
        authors[place] =
            (struct page_author){.key = member->key, .epoch = epoch, .last.author = mention};
        authors[!place] = (struct page_author){.key = n2->identity->key,
                                               .epoch = author_of(n1, n2)->stored.epoch,
                                               .last.author = author_of(n1, n2)->stored.id,
                                               .mention_count = why == NAMED,
                                               .mentions = mention};
        n1->budgets.limits[GOSSIP_BUDGET_EPOCHS] = 1;
        OK(take_admit(n1, &take, peer_of(n1, n2)->number));
        assert_int_equal(take.count, why == MADE_UP ? 1 : 2);
        assert_int_equal(take.has_dropped, why == MADE_UP);
        assert_int_equal(n1->authors.count, why == NAMED ? 3 : 2);

        /* It counts in the budget now, whatever stamp the giver claims. */
        if (why == NAMED)
            assert_true(n1->peers.items[1]->budget.written[GOSSIP_BUDGET_EPOCHS].full_ms >
                        (double)n1->now_ms);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(longer_chain_yields_only_if_it_is_own_and_unconfirmed),
        GUARD_TEST(values_and_memory_show_where_an_own_chain_has_diverged),
        GUARD_TEST(only_an_own_seal_shows_another_branch),
        GUARD_TEST(own_chain_diverges_at_the_first_event_that_the_floor_cannot_have),
        GUARD_TEST(branch_that_one_attempt_has_found_is_never_covered),
        GUARD_TEST(floor_waits_until_the_own_branch_is_written_again),
        GUARD_TEST(copy_that_cannot_spare_the_other_branch_has_no_key),
        GUARD_TEST(chain_of_the_same_length_is_replaced),
        GUARD_TEST(end_of_an_own_chain_has_one_proof),
        GUARD_TEST(value_of_an_unknown_author_passes_only_if_authors_were_left_out),
        GUARD_TEST(authors_without_a_seal_need_somebody_who_names_them),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
