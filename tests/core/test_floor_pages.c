/*
 * The pages of a floor, also from a giver that lies. Each case tests one condition, in a halted
 * world (halted.h).
 */
#include "gossip/floors/give.h"
#include "gossip/format/archive.h"
#include "gossip/format/proof.h"
#include "gossip/format/roster.h"
#include "gossip/members/lacks.h"
#include "gossip/sync/fetch/audit.h"
#include "gossip/sync/progress/receipts.h"
#include "gossip/sync/recovery/gap.h"
#include "gossip/sync/send/pages.h"
#include "gossip/format/proven.h"
#include "tests/core/halted.h"
#include "tests/core/halted_floors.h"

static struct query asked_query(void)
{
    struct reader ask = last_sent(n1, n2, MESSAGE_PAGE_ASK);
    struct query query;

    assert_true(query_read(ask.data + 18, ask.size - 18, &query));
    return query;
}

/* Answers the last request of n1 with this page, and frees it. */
static void give(struct writer *page)
{
    uint64_t request = get_fixed(last_sent(n1, n2, MESSAGE_PAGE_ASK).data, 8);
    struct gossip_notice notice;

    for (size_t at = 0; at < page->size; at += PAGE_CHUNK) {
        uint8_t bytes[GOSSIP_PLAIN_MAX];
        struct writer chunk = {bytes, sizeof(bytes), 0, false};

        write_fixed(&chunk, request, 8);
        write_fixed(&chunk, 0, PAGE_HASH_SIZE);
        write_fixed(&chunk, page->size, 4);
        write_fixed(&chunk, at / PAGE_CHUNK, 2);
        write_bytes(&chunk, page->data + at,
                    page->size - at < PAGE_CHUNK ? page->size - at : PAGE_CHUNK);
        assert_int_equal(tell(n2, n1, MESSAGE_PAGE, bytes, chunk.size), GOSSIP_DATAGRAM_ACCEPTED);
    }
    free(page->data);
    while (gap_has_work(n1))
        OK(gap_work(n1, &notice));
    lose_mail();
    OK(gap_time(n1));
    OK(audit_time(n1));
}

static void end_page(struct writer *page, uint8_t next)
{
    if (next != 0)
        page_add(page, PAGE_NEXT, &next, 1);
}

/* n1 asks n2 for the first page of this kind. */
static struct query reach_page(enum query_kind kind)
{
    halt(2);
    open_gap(n2);
    gap_trust(n1, peer_of(n1, n2));
    OK(gap_time(n1));
    while (asked_query().kind != kind) {
        struct query query = asked_query();
        struct writer page = {};

        OK(give_page(n2, &query, &page));
        give(&page);
    }
    return asked_query();
}

static bool is_given_up(void)
{
    return !floor_is_taking(&n1->floor) && count_sent(n1, n2, MESSAGE_PAGE_ASK) == 0;
}

GUARD(pages_come_in_their_order_and_only_the_last_is_short)
{
    static const uint8_t order[] = {QUERY_AUTHORS, QUERY_LINKS, QUERY_BARE};
    static const uint8_t follows[] = {QUERY_KEPT, QUERY_BARE, 0};

    for (int i = 0; is_case(i, 3 * (QUERY_BARE + 1)); i++) {
        struct query query = reach_page(order[i % 3]);
        struct writer page = open_page(&query);

        end_page(&page, (uint8_t)(i / 3));
        give(&page);
        assert_int_equal(is_given_up(), i / 3 != follows[i % 3]);
    }
}

/* A restore may have brought an old version back, which would write old values again. */
GUARD(floor_goes_only_to_a_version_that_can_read_it)
{
    enum { SOUND, UNKNOWN, CUT, CUT_AND_UNKNOWN, TOO_OLD, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct holdings *holdings;

        reach_page(QUERY_AUTHORS);
        if (why == CUT || why == CUT_AND_UNKNOWN)
            prove_fork(n2, n1, 1);
        holdings = &peer_of(n2, n1)->holdings;
        if (why == UNKNOWN || why == CUT_AND_UNKNOWN)
            holdings->version = 0;
        if (why == TOO_OLD)
            holdings->version = GOSSIP_VERSION_NUMBER(0, 12, 0);
        assert_int_equal(carry(n1, n2, MESSAGE_PAGE_ASK), why < CUT_AND_UNKNOWN
                                                              ? GOSSIP_DATAGRAM_ACCEPTED
                                                              : GOSSIP_DATAGRAM_REFUSED);
        if (why != CUT_AND_UNKNOWN)
            continue;
        /* Nothing else makes n2 ask. */
        n2->lasting.start.wants_receipts = holdings->asking.has_asked = false;
        pass(n2, STORY_MINUTE_MS);
        OK(receipts_review(n2, peer_of(n2, n1)->number));
        assert_int_equal(count_sent(n2, n1, MESSAGE_RECEIPT_ASK), 1);
    }
}

GUARD(page_has_only_items_of_its_kind)
{
    enum {
        NEXT_IN_DISGUISE,
        TWO_ROSTERS,
        BROKEN_ROSTER,
        ROSTER_AMONG_VALUES,
        VALUE_AMONG_LINKS,
        CASES
    };
    static const uint8_t packed_next[] = {PAGE_NEXT, 2, QUERY_KEPT};
    static const uint8_t entry[LINKS_KEY_SIZE + PROOF_LINK_SIZE] = {0xff, 0xff, 0xff,
                                                                    [GOSSIP_ID_SIZE] = 1};

    for (int why = 0; is_case(why, CASES); why++) {
        struct query query = reach_page(why == VALUE_AMONG_LINKS     ? QUERY_LINKS
                                        : why == ROSTER_AMONG_VALUES ? QUERY_BARE
                                                                     : QUERY_AUTHORS);
        struct writer page = open_page(&query);

        if (why == NEXT_IN_DISGUISE)
            page_add(&page, PAGE_PACKED, packed_next, sizeof(packed_next));
        else if (why == VALUE_AMONG_LINKS)
            page_add(&page, PAGE_VALUE, entry, sizeof(entry));
        else
            page_add(&page, PAGE_ROSTER, entry, GOSSIP_ID_SIZE + (why != BROKEN_ROSTER));
        if (why == TWO_ROSTERS)
            page_add(&page, PAGE_ROSTER, entry, GOSSIP_ID_SIZE + 1);
        end_page(&page, query.kind == QUERY_AUTHORS ? QUERY_KEPT
                        : query.kind == QUERY_LINKS ? QUERY_BARE
                                                    : 0);
        give(&page);
        assert_true(is_given_up());
    }
}

GUARD(value_must_be_what_its_author_wrote)
{
    for (int is_bare = 0; is_case(is_bare, 2); is_bare++) {
        struct writer page;
        struct page_item item;
        struct excerpt excerpt;

        reach_page(QUERY_BARE);
        page = open_page(&(struct query){.kind = is_bare ? QUERY_BARE : QUERY_KEPT});
        item = item_of(&page, 1);
        assert_true(excerpt_read(item.bytes, item.size, &excerpt));
        page.data[excerpt.body + excerpt.body_size - 1 - page.data] ^= 1;
        give(&page);
        assert_true(is_given_up());
    }
}

GUARD(giver_pays_for_its_authors)
{
    struct query query = reach_page(QUERY_AUTHORS);
    struct writer page = open_page(&query);
    struct fetch fetch = {.peer = peer_of(n1, n2)->number};

    n1->budgets.limits[GOSSIP_BUDGET_BYTES] = 1;
    assert_int_equal(fetch_charge_giver(n1, &fetch, 1000), 0);
    assert_int_equal(fetch_charge_giver(n1, &fetch, 1000), 1);
    end_page(&page, QUERY_KEPT);
    give(&page);
    assert_true(floor_is_taking(&n1->floor));
    assert_true(gap_deadline(n1) >= n1->now_ms + 1000);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PAGE_ASK), 0);
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, GOSSIP_ID_SIZE);
}

static struct {
    uint8_t id[GOSSIP_ID_SIZE];
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
} void_authors[VOID_AUTHORS];

/* Evicts key, and makes up authors of it, as anybody can. They ascend, up to the first real one. */
static void make_void_authors(const uint8_t *key)
{
    const uint8_t *first = n1->authors.items[n1->authors.by_id[0]]->stored.id;
    size_t count = 0;

    give_eviction(n1, by_cluster(), key);
    for (uint64_t epoch = 1; count < VOID_AUTHORS; epoch++) {
        put_fixed(void_authors[count].epoch, epoch, GOSSIP_EPOCH_SIZE);
        author_id(n1->crypto, key, void_authors[count].epoch, void_authors[count].id);
        count += memcmp(void_authors[count].id, first, GOSSIP_ID_SIZE) < 0;
    }
    qsort(void_authors, count, sizeof(void_authors[0]), compare_ids);
}

/* A giver could fill the memory with them. If a later page allows the floor, none may be missing.
 */
GUARD(authors_are_not_kept_before_the_floor_is_allowed)
{
    struct query query = reach_page(QUERY_AUTHORS);
    const uint8_t *key = add_member(n1, 1, 0)->key;
    struct query next = {.kind = QUERY_AUTHORS};

    make_void_authors(key);
    place_make("", n1->records.hash, 0, &next.after);
    for (size_t i = 0; i < 2; i++) {
        struct writer page = open_page(&query);
        size_t start;

        page.size = 5 + PAGE_VERSION_SIZE;
        for (size_t j = 0; j < VOID_AUTHORS; j++)
            page_add_author(&page,
                            &(struct page_author){.key = key, .epoch = void_authors[j].epoch});
        start = page_begin(&page, PAGE_NEXT);
        writer_reserve(&page, 1 + next.after.size);
        query_write(&next, &page);
        page_end(&page, start);
        give(&page);
        assert_int_not_equal(asked_query().after.size, 0);

        page = open_page(&query);
        end_page(&page, QUERY_KEPT);
        give(&page);
        assert_int_equal(floor_is_taking(&n1->floor), i == 1);
        assert_int_equal(count_sent(n1, n2, MESSAGE_PAGE_ASK) > 0 &&
                             asked_query().kind == QUERY_AUTHORS,
                         i == 0);
    }
    assert_int_equal(n1->authors.count, 2);
}

/* Each author names a whole roster, and takes a few bytes when it is packed. */
GUARD(packed_page_does_not_grow_without_bound)
{
    constexpr int NAMED = 16000;
    constexpr int FITTING = 3 * (PAGE_MAX / (NAMED * PAGE_MENTION_SIZE));
    static uint8_t mentions[NAMED][PAGE_MENTION_SIZE];

    for (int is_over = 0; is_case(is_over, 2); is_over++) {
        struct query query = reach_page(QUERY_AUTHORS);
        struct writer honest = open_page(&query);
        struct page_item item = item_of(&honest, 1);
        struct writer page = {};
        struct writer bytes = {};
        struct writer packed = {};
        struct roster roster = {};
        struct page_author author;

        assert_true(page_read_author(&item, &author));
        author.key = add_member(n1, 1, 0)->key;
        author.last.seal = nullptr;
        author.mentions = mentions[0];
        author.mention_count = NAMED;
        make_void_authors(author.key);
        for (size_t i = 0; i < NAMED; i++) {
            put_fixed(mentions[i], 0x10000 + i, GOSSIP_ID_SIZE / 2);
            put_fixed(mentions[i] + GOSSIP_ID_SIZE, 1, 8);
            roster_write_entry(&bytes, mentions[i], 1);
        }
        OK(roster_read(bytes.data, bytes.size, &roster));
        page_add(&page, PAGE_VERSION, item_of(&honest, 0).bytes, PAGE_VERSION_SIZE);
        page_add(&page, PAGE_ROSTER, bytes.data, bytes.size);
        for (size_t i = 0; i < FITTING + 3 * (size_t)is_over; i++) {
            author.epoch = void_authors[i].epoch;
            author.last.author = void_authors[i].id;
            bytes.size = 0;
            page_add_author(&bytes, &author);
            item = item_of(&bytes, 0);
            OK(roster_pack(&roster, &item, &packed));
            page_add(&page, item.kind, item.bytes, item.size);
        }
        end_page(&page, QUERY_KEPT);
        give(&page);
        assert_int_equal(lacks_gap(n1, peer_of(n1, n2)),
                         is_over ? GOSSIP_GAP_WAITING : GOSSIP_GAP_IGNORED);
        roster_clear(&roster);
        free(honest.data);
        free(bytes.data);
        free(packed.data);
    }
}

GUARD(packed_item_names_only_entries_of_the_roster)
{
    static const struct {
        uint8_t bytes[12];
        unsigned size;
        int error;
    } cases[] = {
        {{PAGE_AUTHOR, 0, 1, 1, 0, 0, 0}, 7, GOSSIP_OK},
        {{PAGE_AUTHOR, 0, 1, 1, 0, 1, 9, 0, 0}, 9, GOSSIP_OK},
        {{PAGE_AUTHOR, 0, 1, 2, 0, 0, 0}, 7, GOSSIP_ERR_FORGED},       /* Ends past the roster. */
        {{PAGE_AUTHOR, 0, 1, 3, 0, 0, 0}, 7, GOSSIP_ERR_FORGED},       /* Begins past it. */
        {{PAGE_AUTHOR, 0, 2, 0, 1, 0, 0, 0, 0}, 9, GOSSIP_ERR_FORGED}, /* A second stretch does. */
        {{PAGE_AUTHOR, 0, 0, 0, 0}, 5, GOSSIP_ERR_FORGED},             /* An empty list. */
        {{PAGE_AUTHOR, 0, 1, 1, 0, 2, 0}, 7, GOSSIP_ERR_FORGED}, /* An exception past the list. */
        {{PAGE_AUTHOR, 0, 1, 1, 0, 0}, 6, GOSSIP_ERR_FORGED},    /* Nothing follows the list. */
        {{PAGE_AUTHOR, 4, 1}, 3, GOSSIP_ERR_FORGED},             /* Bytes are missing. */
        {{PAGE_AUTHOR}, 1, GOSSIP_ERR_FORGED},
    };
    static const uint8_t entries[2 * (GOSSIP_ID_SIZE + 1)] = {1};
    struct writer buffer = {};
    struct roster roster = {};

    OK(roster_read(entries, sizeof(entries), &roster));
    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        struct page_item item = {PAGE_PACKED, cases[i].bytes, cases[i].size};

        assert_int_equal(roster_unpack(&roster, &item, &buffer), cases[i].error);
    }
    roster_clear(&roster);
    free(buffer.data);
}

GUARD(packed_item_does_not_grow_past_a_page)
{
    constexpr int ENTRIES = 100;
    constexpr int LIST_SIZE = ENTRIES * (GOSSIP_ID_SIZE + 1);
    static const uint8_t entries[LIST_SIZE];
    static const uint8_t list[] = {0, ENTRIES, 0, 0, 0};
    static uint8_t bytes[2 + (PAGE_MAX / LIST_SIZE + 1) * sizeof(list)] = {PAGE_AUTHOR};
    struct page_item item = {PAGE_PACKED, bytes, sizeof(bytes)};
    struct writer buffer = {};
    struct roster roster = {};

    for (size_t at = 1; at + 1 < sizeof(bytes); at += sizeof(list))
        memcpy(bytes + at, list, sizeof(list));
    OK(roster_read(entries, sizeof(entries), &roster));
    assert_int_equal(roster_unpack(&roster, &item, &buffer), GOSSIP_ERR_FORGED);
    item.size -= sizeof(list);
    OK(roster_unpack(&roster, &item, &buffer));
    roster_clear(&roster);
    free(buffer.data);
}

GUARD(links_have_their_form_order_and_bound)
{
    static uint8_t bytes[LINKS_KEY_SIZE + GOSSIP_SEAL_EVERY * PROOF_LINK_SIZE];
    static const size_t wrong[] = {1, LINKS_KEY_SIZE, LINKS_KEY_SIZE + PROOF_LINK_SIZE + 1,
                                   sizeof(bytes)};
    struct page_item item = {PAGE_LINKS, bytes, sizeof(bytes) - PROOF_LINK_SIZE};
    struct taken_links links = {};

    for (int i = 0; is_case(i, 4); i++)
        assert_int_equal(taken_links_add(&links, &(struct page_item){PAGE_LINKS, bytes, wrong[i]}),
                         GOSSIP_ERR_FORGED);
    bytes[0] = 1;
    OK(taken_links_add(&links, &item));
    assert_int_equal(taken_links_add(&links, &item), GOSSIP_ERR_FORGED);
    bytes[0] = 0;
    assert_int_equal(taken_links_add(&links, &item), GOSSIP_ERR_FORGED);
    links.bytes = (64 << 20) - 2 * sizeof(bytes);
    bytes[0] = 2;
    OK(taken_links_add(&links, &item));
    bytes[0] = 3;
    assert_int_equal(taken_links_add(&links, &item), GOSSIP_ERR_LIMIT);
    taken_links_clear(&links);
}

/* Three puts share a seal with the event after them. The middle one comes first or not at all. */
GUARD(value_without_its_links_must_lead_to_the_seal)
{
    enum { SOUND, OTHER_BODY, OTHER_HASH, OTHER_BODY_AND_HASH, OTHER_SEAL, MORE_LINKS, CASES };
    struct writer shared = {};
    struct writer values = {};
    struct chain_owner owner;

    halt(2);
    owner = (struct chain_owner){n2->identity->cluster, n2->identity->key,
                                 author_of(n2, n2)->stored.epoch};
    for (size_t i = 0; i < 3; i++)
        OK(try_publish(n2, &(struct publish_terms){.key = {"abc"[i]}}, 1));
    put(n2, nullptr);
    prune_all_but(n2, 0);
    OK(give_page(n2, &(struct query){.kind = QUERY_LINKS}, &shared));
    OK(give_page(n2, &(struct query){.kind = QUERY_BARE}, &values));
    for (int i = 0; is_case(i, 6 * CASES); i++) {
        struct page_item item = item_of(&shared, 1);
        struct taken_links links = {};
        struct excerpt excerpt;
        uint8_t inner[GOSSIP_HASH_SIZE];
        uint8_t hash[GOSSIP_HASH_SIZE];
        int why = i / 6;

        OK(taken_links_add(&links, &item));
        item = item_of(&values, 2);
        assert_true(excerpt_read(item.bytes, item.size, &excerpt));
        if (i % 2 == 1)
            assert_true(taken_links_check(&links, n1->crypto, &owner, &excerpt));
        item = item_of(&values, 1 + i / 2 % 3);
        assert_true(excerpt_read(item.bytes, item.size, &excerpt));
        excerpt.body_size -= why == OTHER_BODY || why == OTHER_BODY_AND_HASH;
        event_inner(n1->crypto, excerpt.mentions_hash, excerpt.body, excerpt.body_size, inner);
        event_hash(n1->crypto, &owner, excerpt.seq, excerpt.previous, (uint32_t)excerpt.body_size,
                   inner, hash);
        if (why == OTHER_BODY_AND_HASH)
            excerpt.hash = hash;
        if (why == OTHER_HASH)
            excerpt.hash = n1->records.hash;
        if (why == OTHER_SEAL)
            excerpt.seal = n1->identity->secret;
        if (why == MORE_LINKS)
            excerpt.link_count = 60;
        for (size_t again = 0; again < 2; again++)
            assert_int_equal(taken_links_check(&links, n1->crypto, &owner, &excerpt), why == SOUND);
        taken_links_clear(&links);
    }
    free(shared.data);
    free(values.data);
}

GUARD(pages_go_only_to_members_that_ask_well)
{
    uint8_t ask[19] = {[17] = 1, [18] = QUERY_AUTHORS};
    struct query query = {.kind = QUERY_LINKS};
    struct writer page = {};
    char key[2 * GOSSIP_SIGNATURE_SIZE + 2] = {};

    halt(2);
    prune_all_but(n1, 0);
    peer_of(n1, n2)->has_left = true;
    ask[18] = QUERY_KEPT;
    assert_int_equal(tell(n2, n1, MESSAGE_PAGE_ASK, ask, sizeof(ask)), GOSSIP_DATAGRAM_REFUSED);
    ask[18] = QUERY_AUTHORS;
    peer_of(n1, n2)->has_left = false;
    assert_int_equal(tell(n2, n1, MESSAGE_PAGE_ASK, ask, sizeof(ask)), GOSSIP_DATAGRAM_ACCEPTED);
    assert_true(peer_of(n1, n2)->read_bytes > 65536);
    for (unsigned kind = 0; kind < 256; kind++)
        assert_int_equal(query_read((uint8_t[]){(uint8_t)kind}, 1, &query),
                         kind % 128 >= 1 && kind % 128 <= 8);
    assert_false(query_read(ask + 18, 0, &query));

    for (size_t i = 0; i < 2; i++) {
        memset(key, i == 0 ? 'x' : 'a', 2 * GOSSIP_SIGNATURE_SIZE + i);
        query = (struct query){.kind = QUERY_LINKS};
        place_make(key, n1->records.hash, 0, &query.after);
        assert_int_equal(give_page(n1, &query, &page), GOSSIP_ERR_NOT_FOUND);
    }
    free(page.data);
}

/* A taker notices by the version that the floor has moved between two pages. */
GUARD(version_of_a_page_changes_with_the_floor)
{
    struct writer pages[2] = {};

    halt(2);
    prune_all_but(n1, 0);
    for (size_t i = 0; i < 2; i++) {
        OK(give_page(n1, &(struct query){.kind = QUERY_BARE}, &pages[i]));
        n1->floor.marks.skips++;
    }
    assert_memory_not_equal(item_of(&pages[0], 0).bytes, item_of(&pages[1], 0).bytes,
                            PAGE_VERSION_SIZE);
    free(pages[0].data);
    free(pages[1].data);
}

/* Meanwhile the node may have pruned an event that replaces the value. */
GUARD(value_of_a_peer_is_not_taken_after_the_floor_has_moved)
{
    for (int has_moved = 0; is_case(has_moved, 2); has_moved++) {
        struct kept_event kept = {};
        struct floor_commit loss;

        halt(2);
        put(n1, "a");
        carry(n1, n2, MESSAGE_PART);
        prune_all_but(n1, 0);
        floor_commit_begin(n1, kept_of(n1), &loss);
        assert_int_equal(kept_next(kept_of(n1), nullptr, &kept), 1);
        assert_true(kept_remove(&loss.changes, &kept) >= 0);
        loss.marks.is_thinned = 1;
        OK(floor_commit_save(n1, &loss));
        floor_commit_clear(&loss);
        kept_event_clear(&kept);

        OK(audit_review(n1, 0));
        OK(audit_time(n1));
        for (size_t i = 0; i < 3; i++) { /* The hash, the list, and the value. */
            struct query query = asked_query();
            struct writer page = open_page(&query);

            n1->floor.marks.skips += has_moved && i == 2;
            give(&page);
            assert_int_equal(audit_has_work(n1), !has_moved && i == 2);
            pass(n1, STORY_SECOND_MS);
            OK(audit_time(n1));
        }
    }
}

static int read_archive(void *context, void *buffer, size_t size)
{
    struct reader *bytes = context;

    if (size > bytes->size - bytes->offset)
        size = bytes->size - bytes->offset;
    memcpy(buffer, read_bytes(bytes, size), size);
    return (int)size;
}

static void append(struct writer *bytes, const struct archive_writer *writer)
{
    writer_reserve(bytes, writer->size);
    write_bytes(bytes, writer->bytes, writer->size);
}

GUARD(end_of_an_archive_must_be_what_its_exporter_signed)
{
    enum {
        WITH_ALL_AUTHORS,
        WITH_SOME,
        SOUND,
        OTHER_SIGNER = SOUND,
        OTHER_COUNT,
        TWO_ROSTERS,
        CASES
    };
    static const uint8_t entry[GOSSIP_ID_SIZE + 1];

    halt(2);
    for (int why = 0; is_case(why, CASES); why++) {
        struct signer signer = identity_signer(n1->identity);
        struct archive_writer writer = {};
        struct archive_reader reader = {};
        struct gossip_archive told = {};
        struct archive_block block;
        struct writer bytes = {};
        struct reader source;

        OK(archive_write_pruned_header(&writer, n1->crypto, n1->identity->cluster));
        append(&bytes, &writer);
        for (int i = 0; i <= (why == TWO_ROSTERS); i++) {
            OK(archive_write_item(&writer, ARCHIVE_FLOOR,
                                  &(struct page_item){PAGE_ROSTER, entry, sizeof(entry)}));
            append(&bytes, &writer);
        }
        if (why == OTHER_SIGNER)
            signer.issuer = n2->identity->key;
        writer.events += why == OTHER_COUNT;
        OK(archive_write_signed_end(&writer, &signer, why != WITH_SOME));
        append(&bytes, &writer);
        source = (struct reader){bytes.data, bytes.size, 0, false};
        OK(archive_open(&reader, n1->crypto, read_archive, &source, &told));
        assert_int_equal(archive_next(&reader, &block), why < SOUND ? 0 : GOSSIP_ERR_DAMAGED);
        assert_int_equal(reader.is_signed, why < SOUND);
        assert_int_equal(reader.is_signed && reader.has_all_authors, why == WITH_ALL_AUTHORS);
        archive_close(&reader);
        archive_writer_clear(&writer);
        free(bytes.data);
    }
}

static const struct gossip_crypto *real_crypto;
static unsigned signatures;

static bool count_signature(const uint8_t *signature, const void *data, size_t size,
                            const uint8_t *key)
{
    signatures++;
    return real_crypto->verify(signature, data, size, key);
}

/* A seal that is known must not excuse any false part of a later excerpt. */
GUARD(shared_seal_is_verified_once)
{
    struct gossip_crypto counting;
    struct kept_event kept = {};
    struct proven proven = {};
    struct chain_owner owner;
    struct chain_owner other;

    halt(2);
    for (unsigned i = 0; i < 26; i++)
        OK(try_publish(n1, &(struct publish_terms){.key = {(char)('a' + (i * 7 + 3) % 26)}}, 1));
    prune_all_but(n1, 0);
    real_crypto = n1->crypto;
    counting = *real_crypto;
    counting.verify = count_signature;
    n1->crypto = &counting;
    OK(gossip_verify(world_gossip(halted_world, 0), nullptr, nullptr, nullptr));
    n1->crypto = real_crypto;
    assert_in_range(signatures, 1, 10);

    owner = other = (struct chain_owner){n1->identity->cluster, n1->identity->key,
                                         author_of(n1, n1)->stored.epoch};
    other.key = n2->identity->key;
    while (kept_next(kept_of(n1), nullptr, &kept) == 1) {
        struct excerpt moved;

        OK(kept_get_links(kept_of(n1), &kept));
        for (size_t i = 0; i < kept.excerpt.link_count; i++) {
            kept.links.data[kept.links.size - 1 - i * PROOF_LINK_SIZE] ^= 1;
            assert_false(proven_check(&proven, real_crypto, &owner, &kept.excerpt));
            kept.links.data[kept.links.size - 1 - i * PROOF_LINK_SIZE] ^= 1;
        }
        assert_true(proven_check(&proven, real_crypto, &owner, &kept.excerpt));
        assert_false(proven_check(&proven, real_crypto, &other, &kept.excerpt));
        moved = kept.excerpt;
        moved.link_count = 0;
        assert_int_equal(proven_check(&proven, real_crypto, &owner, &moved),
                         kept.excerpt.link_count == 0);
        kept.bytes.data[kept.bytes.size - 1] ^= 1;
        assert_false(proven_check(&proven, real_crypto, &owner, &kept.excerpt));
    }
    kept_event_clear(&kept);
    proven_clear(&proven);
}

GUARD(values_are_compared_again_after_an_eviction_but_not_after_a_removal)
{
    for (int evicts = 0; is_case(evicts, 2); evicts++) {
        struct gossip_notice notice;
        struct writer page;
        struct query query;

        halt(3);
        prune_all_but(n1, 0);
        n1->floor.marks.is_thinned = 1;
        OK(audit_review(n1, peer_of(n1, n2)->number));
        OK(audit_time(n1));
        query = asked_query();
        page = open_page(&query);
        give(&page);
        OK(audit_work(n1, &notice));
        assert_null(n1->audits.present);

        assert_int_equal(
            (evicts ? give_eviction : give_removal)(n1, by_cluster(), n3->identity->key),
            GOSSIP_DATAGRAM_ACCEPTED);
        peer_of(n1, n2)->holdings.cuts = cuts_sum(n1);
        peer_of(n1, n2)->audit_ms = 0;
        OK(audit_review(n1, peer_of(n1, n2)->number));
        assert_int_equal(n1->audits.present != nullptr, evicts);
    }
}

/* n1 begins to compare with n2. Both have one value, unless n1 lacks it. */
static struct query begin_comparison(bool lacks, unsigned flags_unset)
{
    halt(2);
    put(n2, "a");
    if (!lacks)
        carry(n2, n1, MESSAGE_PART);
    prune_all_but(n1, 0);
    n1->floor.marks.is_thinned = 1;
    peer_of(n1, n2)->holdings.flags |= RECEIPT_HASHES_LISTS;
    peer_of(n1, n2)->holdings.flags &= ~flags_unset;
    OK(audit_review(n1, peer_of(n1, n2)->number));
    OK(audit_time(n1));
    return asked_query();
}

GUARD(list_is_read_only_if_its_hash_differs)
{
    for (int lacks = 0; is_case(lacks, 2); lacks++) {
        struct query query = begin_comparison(lacks, 0);
        struct writer page = open_page(&query);

        assert_int_equal(query.kind, QUERY_LIST_HASH);
        give(&page);
        assert_int_equal(audit_has_work(n1), !lacks); /* To save the comparison as done. */
        if (lacks) {
            pass(n1, STORY_SECOND_MS);
            OK(audit_time(n1));
            assert_int_equal(asked_query().kind, QUERY_PLACES);
        }
    }
}

GUARD(malformed_hash_of_a_list_ends_the_comparison)
{
    enum { SOUND, NO_HASH, SHORT_HASH, OTHER_ITEM, OTHER_QUERY, NO_PROGRESS, CUT_OFF, CASES };
    static const uint8_t zeros[GOSSIP_HASH_SIZE];

    for (int why = 0; is_case(why, CASES); why++) {
        struct query next = begin_comparison(false, 0);
        struct writer page = open_page(&next);
        size_t start;

        page.size = (size_t)(item_of(&page, 0).bytes - page.data) + PAGE_VERSION_SIZE;
        page_add(&page, why == NO_HASH ? PAGE_PLACE : PAGE_LIST_HASH, zeros,
                 sizeof(zeros) - (why == SHORT_HASH));
        next.kind = why == OTHER_QUERY ? QUERY_KEPT : QUERY_LIST_HASH;
        if (why != NO_PROGRESS)
            place_make("a", zeros, 1, &next.after);
        start = page_begin(&page, why == OTHER_ITEM ? PAGE_PLACE : PAGE_NEXT);
        writer_reserve(&page, 1 + next.after.size);
        query_write(&next, &page);
        page_end(&page, start);
        page.size -= why == CUT_OFF;
        give(&page);
        assert_int_equal(n1->audits.present != nullptr, why == SOUND);
        assert_false(audit_has_work(n1));
    }
}

/* Its deletes could then remove values that it has dropped. */
GUARD(node_that_thins_its_values_stops_correcting_a_peer)
{
    static const enum query_kind pages[] = {QUERY_LIST_HASH, QUERY_PLACES, QUERY_VALUES};
    constexpr int NEVER = 3;

    for (int thins_at = 0; is_case(thins_at, NEVER + 1); thins_at++) {
        struct kept_event kept = {};
        struct floor_commit loss;
        uint64_t written;

        halt(2);
        put(n2, "a");
        carry(n2, n1, MESSAGE_PART);
        prune_all_but(n1, 0);
        floor_commit_begin(n1, kept_of(n1), &loss);
        assert_int_equal(kept_next(kept_of(n1), nullptr, &kept), 1);
        assert_true(kept_remove(&loss.changes, &kept) >= 0);
        OK(floor_commit_save(n1, &loss));
        floor_commit_clear(&loss);
        kept_event_clear(&kept);
        written = author_of(n1, n1)->stored.have;
        peer_of(n1, n2)->holdings.flags |= RECEIPT_HASHES_LISTS | RECEIPT_TAKES_VALUES;
        OK(audit_review(n1, peer_of(n1, n2)->number));
        for (int i = 0; i < NEVER && i <= thins_at; i++) {
            struct query query;
            struct writer page;

            pass(n1, STORY_SECOND_MS);
            OK(audit_time(n1));
            query = asked_query();
            assert_int_equal(query.kind, pages[i]);
            page = open_page(&query);
            n1->floor.marks.is_thinned = i == thins_at;
            give(&page);
        }
        assert_true(thins_at == NEVER || n1->audits.present == nullptr);
        assert_int_equal(author_of(n1, n1)->stored.have - written, thins_at == NEVER);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(pages_come_in_their_order_and_only_the_last_is_short),
        GUARD_TEST(floor_goes_only_to_a_version_that_can_read_it),
        GUARD_TEST(page_has_only_items_of_its_kind),
        GUARD_TEST(value_must_be_what_its_author_wrote),
        GUARD_TEST(giver_pays_for_its_authors),
        GUARD_TEST(authors_are_not_kept_before_the_floor_is_allowed),
        GUARD_TEST(packed_page_does_not_grow_without_bound),
        GUARD_TEST(packed_item_names_only_entries_of_the_roster),
        GUARD_TEST(packed_item_does_not_grow_past_a_page),
        GUARD_TEST(links_have_their_form_order_and_bound),
        GUARD_TEST(value_without_its_links_must_lead_to_the_seal),
        GUARD_TEST(pages_go_only_to_members_that_ask_well),
        GUARD_TEST(version_of_a_page_changes_with_the_floor),
        GUARD_TEST(value_of_a_peer_is_not_taken_after_the_floor_has_moved),
        GUARD_TEST(end_of_an_archive_must_be_what_its_exporter_signed),
        GUARD_TEST(shared_seal_is_verified_once),
        GUARD_TEST(values_are_compared_again_after_an_eviction_but_not_after_a_removal),
        GUARD_TEST(list_is_read_only_if_its_hash_differs),
        GUARD_TEST(malformed_hash_of_a_list_ends_the_comparison),
        GUARD_TEST(node_that_thins_its_values_stops_correcting_a_peer),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
