/*
 * What one member can cost the others is bounded, and what is honest arrives all the same.
 */
#include "tests/support/evil.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/service.h"

constexpr int NODES = 3;
constexpr int AT_ONCE = 10; /* Periods' worth that a budget holds. */

struct stage {
    struct world *world;
    struct evil *evil;
};

/* Honest nodes that have found each other and a member gone bad, which all have met. */
static void begin(struct stage *stage, const struct world_options *budgets)
{
    static const struct virtual_link link = {.latency_ms = 5, .jitter_ms = 35};
    struct world_options options = *budgets;

    options.seed = 7;
    options.nodes = NODES;
    options.crypto = WORLD_SODIUM;
    options.unchecked = true;
    stage->world = world_create(&options);
    virtual_network_set_default(world_network(stage->world), &link);
    assert_true(world_run_until(stage->world, story_in_step, STORY_MINUTE_MS));
    stage->evil = evil_create(stage->world, "mallory");
    for (unsigned i = 0; i < NODES; i++)
        assert_true(evil_join(stage->evil, i));
}

static void end(struct stage *stage)
{
    evil_destroy_all(stage->world);
    world_destroy(stage->world);
}

/* How many events, and how many authors, of the bad member a node has taken in. */
static uint64_t events_of(const struct stage *stage, unsigned node, uint64_t *ret_authors)
{
    const struct authors *authors = &world_gossip(stage->world, node)->node->authors;
    uint64_t events = 0;

    *ret_authors = 0;
    for (size_t i = 0; i < authors->count; i++) {
        const struct gossip_author_record *author = &authors->items[i]->stored;

        if (memcmp(author->key, evil_identity(stage->evil)->key, GOSSIP_KEY_SIZE) != 0)
            continue;
        events += author->have;
        ++*ret_authors;
    }
    return events;
}

static uint64_t above(const struct stage *stage, unsigned node, enum gossip_budget budget)
{
    struct gossip_budget_use use;

    assert_int_equal(gossip_budget_use(world_gossip(stage->world, node), budget, &use), GOSSIP_OK);
    return use.above;
}

/* Each node tells something, which all others have soon. */
static void all_talk(const struct stage *stage)
{
    uint64_t seqs[NODES];

    for (unsigned i = 0; i < NODES; i++)
        seqs[i] = story_tells(stage->world, i, "something honest");
    for (unsigned i = 0; i < NODES; i++)
        for (unsigned j = 0; j < NODES; j++)
            story_await(stage->world, i, j, seqs[j]);
}

/* Tells a node what it lacks of an author, so many events at most. */
static void push_next(const struct stage *stage, unsigned node, const struct evil_author *author,
                      uint64_t count)
{
    const struct authors *authors = &world_gossip(stage->world, node)->node->authors;
    uint32_t number = authors_find(authors, author->id);
    uint64_t first = number == NO_AUTHOR ? 1 : author_have(authors->items[number]) + 1;

    for (uint64_t seq = first; seq < first + count && seq + 63 <= author->count; seq += 64)
        evil_push(stage->evil, node, author, seq, seq + 63, nullptr);
}

/* A member writes as fast as it can. */
static void test_runaway_writer(void **)
{
    constexpr int A_MINUTE = 600;
    constexpr int WRITTEN = 9600;
    constexpr int MINUTES = 3;
    const struct world_options budgets = {.budgets = {[GOSSIP_BUDGET_EVENTS] = A_MINUTE}};
    struct stage stage;
    struct evil_author author;
    uint64_t authors;
    uint64_t began;

    begin(&stage, &budgets);
    evil_author_start(&author, stage.evil, 1);
    for (unsigned i = 0; i < WRITTEN; i++)
        evil_publish(&author, nullptr, 0, "again");
    began = world_now(stage.world);
    while (world_now(stage.world) < began + MINUTES * STORY_MINUTE_MS) {
        for (unsigned i = 0; i < NODES; i++)
            push_next(&stage, i, &author, WRITTEN);
        all_talk(&stage);
        world_run(stage.world, 5000);
    }
    for (unsigned i = 0; i < NODES; i++) {
        uint64_t minutes = (world_now(stage.world) - began) / STORY_MINUTE_MS + 1;

        assert_in_range(events_of(&stage, i, &authors), AT_ONCE * A_MINUTE,
                        (AT_ONCE + minutes) * A_MINUTE + 64);
        assert_true(above(&stage, i, GOSSIP_BUDGET_EVENTS) > 0);
        assert_int_equal(above(&stage, i, GOSSIP_BUDGET_EPOCHS), 0);
    }
    /* It only takes longer. */
    for (unsigned i = 0; i < 10 * 12; i++) {
        push_next(&stage, 0, &author, WRITTEN);
        world_run(stage.world, 5000);
    }
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(events_of(&stage, i, &authors), WRITTEN);
    evil_author_clear(&author);
    end(&stage);
}

/* A member opens epochs without end, others at each node. */
static void test_thousands_of_epochs(void **)
{
    constexpr int A_DAY = 10;
    constexpr int OPENED = 2000;
    const struct world_options budgets = {.budgets = {[GOSSIP_BUDGET_EPOCHS] = A_DAY}};
    struct stage stage;
    uint64_t authors;

    begin(&stage, &budgets);
    for (unsigned i = 0; i < OPENED; i++) {
        struct evil_author author;

        evil_author_start(&author, stage.evil, 1000 + i);
        evil_publish(&author, nullptr, 0, "e");
        evil_push(stage.evil, i % NODES, &author, 1, 1, nullptr);
        evil_author_clear(&author);
    }
    /* What nodes say has all in its context that they have taken in. */
    for (unsigned i = 0; i < 10; i++)
        all_talk(&stage);
    for (unsigned i = 0; i < NODES; i++) {
        events_of(&stage, i, &authors);
        assert_in_range(authors, AT_ONCE * A_DAY, NODES * (AT_ONCE * A_DAY + 1));
        assert_true(above(&stage, i, GOSSIP_BUDGET_EPOCHS) > 0);
    }
    assert_true(world_run_until(stage.world, story_agrees, STORY_MINUTE_MS));
    end(&stage);
}

/* One node has taken epochs for which another has no room. What the first writes has seen all of
 * them, and is with the other soon all the same: they are asked for together. */
static void test_causes_without_room(void **)
{
    constexpr int A_DAY = 4;
    constexpr int OPENED = AT_ONCE * A_DAY;
    constexpr int SOON_MS = 1000;
    const struct world_options budgets = {.budgets = {[GOSSIP_BUDGET_EPOCHS] = A_DAY}};
    struct stage stage;
    uint64_t authors;
    uint64_t began;
    uint64_t seq;

    begin(&stage, &budgets);
    world_isolate(stage.world, 1);
    for (unsigned i = 0; i < 2 * OPENED; i++) {
        struct evil_author author;

        evil_author_start(&author, stage.evil, 1000 + i);
        evil_publish(&author, nullptr, 0, "e");
        evil_push(stage.evil, i % 2, &author, 1, 1, nullptr);
        evil_author_clear(&author);
    }
    world_run(stage.world, 5000);
    world_rejoin(stage.world, 1);
    world_run(stage.world, STORY_MINUTE_MS);
    events_of(&stage, 1, &authors);
    assert_int_equal(authors, OPENED);
    began = world_now(stage.world);
    seq = story_tells(stage.world, 0, "something honest");
    story_await(stage.world, 1, 0, seq);
    assert_in_range(world_now(stage.world) - began, 0, SOON_MS);
    events_of(&stage, 1, &authors);
    assert_int_equal(authors, 2 * OPENED);
    evil_forget(stage.evil);
    end(&stage);
}

/* Two nodes have answered each other while a third was cut off. How long that takes to catch up,
 * where so many events of a member wait there for what there will never be. */
static uint64_t catch_up(unsigned waiting)
{
    constexpr int SAID = 300;
    const struct world_options budgets = {.budgets = {[GOSSIP_BUDGET_EPOCHS] = 1000000}};
    const uint8_t nobody[GOSSIP_ID_SIZE] = {0xee};
    const struct evil_entry entry = {.id = nobody, .seq = 1};
    struct stage stage;
    uint64_t seqs[2];
    uint64_t began;

    begin(&stage, &budgets);
    world_isolate(stage.world, 2);
    for (unsigned i = 0; i < SAID; i++) {
        seqs[i % 2] = story_tells(stage.world, i % 2, "and what do you say?");
        world_run(stage.world, 100);
    }
    for (unsigned i = 0; i < waiting; i++) {
        struct evil_author author;

        evil_author_start(&author, stage.evil, 5000 + i);
        evil_publish(&author, &entry, 1, "never");
        evil_push(stage.evil, 2, &author, 1, 1, nullptr);
        evil_author_clear(&author);
    }
    assert_in_range(story_stats(stage.world, 2).held_events, waiting < 4000 ? waiting : 4000,
                    GOSSIP_PENDING_EVENTS);
    began = world_now(stage.world);
    world_rejoin(stage.world, 2);
    for (unsigned i = 0; i < 2; i++)
        story_await(stage.world, 2, i, seqs[i]);
    began = world_now(stage.world) - began;
    evil_forget(stage.evil);
    end(&stage);
    return began;
}

/* What one member has others hold back takes no room from the rest. */
static void test_waiting_epochs(void **)
{
    uint64_t alone_ms = catch_up(0);

    assert_in_range(catch_up(4200), 1, alone_ms + alone_ms / 2);
}

/* A member sends what it has not signed. */
static void test_forged_seals(void **)
{
    constexpr int A_MINUTE = 10;
    constexpr int SENT = 1000;
    const struct world_options budgets = {.budgets = {[GOSSIP_BUDGET_SEALS] = A_MINUTE}};
    const uint8_t wrong[GOSSIP_SIGNATURE_SIZE] = {1};
    struct stage stage;
    struct evil_author author;
    uint64_t forged;

    begin(&stage, &budgets);
    evil_author_start(&author, stage.evil, 1);
    evil_publish(&author, nullptr, 0, "e");
    forged = story_stats(stage.world, 0).datagrams[GOSSIP_DATAGRAM_FORGED];
    for (unsigned i = 0; i < SENT; i++)
        evil_push(stage.evil, 0, &author, 1, 1, &(struct evil_lies){.seal = wrong});
    forged = story_stats(stage.world, 0).datagrams[GOSSIP_DATAGRAM_FORGED] - forged;
    assert_int_equal(forged, AT_ONCE * A_MINUTE);
    assert_int_equal(above(&stage, 0, GOSSIP_BUDGET_SEALS), SENT - forged);
    all_talk(&stage);
    evil_author_clear(&author);
    end(&stage);
}

/* A member asks whether all is the same as fast as it can: each time it has a signature looked at,
 * and another one made. */
static void test_digests(void **)
{
    const struct world_options defaults = {};
    struct stage stage;

    begin(&stage, &defaults);
    world_run(stage.world, 10 * STORY_SECOND_MS);
    for (unsigned second = 0; second < 3; second++) {
        uint64_t limited = story_stats(stage.world, 0).datagrams[GOSSIP_DATAGRAM_LIMITED];
        unsigned looked_at = second == 0 ? GOSSIP_DIGESTS_MAX : GOSSIP_DIGESTS_PER_SECOND;
        unsigned sent = looked_at + GOSSIP_DIGESTS_PER_SECOND;

        for (unsigned i = 0; i < sent; i++) {
            uint8_t exchange[GOSSIP_NONCE_SIZE] = {1, (uint8_t)second, (uint8_t)i,
                                                   (uint8_t)(i >> 8)};

            evil_digest(stage.evil, 0, exchange, 1, nullptr, 0, nullptr);
        }
        limited = story_stats(stage.world, 0).datagrams[GOSSIP_DATAGRAM_LIMITED] - limited;
        assert_in_range(limited, sent - looked_at - 1, sent - looked_at + 1);
        evil_forget(stage.evil);
        world_run(stage.world, STORY_SECOND_MS);
    }
    all_talk(&stage);
    end(&stage);
}

/* A member that may admit others admits without end. */
static void test_certificates(void **)
{
    constexpr int A_DAY = 10;
    constexpr int ADMITTED = 400;
    const struct world_options budgets = {.budgets = {[GOSSIP_BUDGET_CERTIFICATES] = A_DAY}};
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    const struct gossip_cluster *cluster;
    struct certificate certificate;
    uint8_t deputy[GOSSIP_KEY_SIZE];
    uint8_t deputy_secret[GOSSIP_SECRET_SIZE];
    struct stage stage;

    begin(&stage, &budgets);
    cluster = world_cluster(stage.world);
    crypto->key_pair((const uint8_t[GOSSIP_SEED_SIZE]){1}, deputy, deputy_secret);
    certificate_make(crypto, &(struct signer){cluster->key, nullptr, cluster->secret}, deputy,
                     "deputy", GOSSIP_RIGHT_ADMIT, &certificate);
    for (unsigned i = 0; i <= ADMITTED; i++) {
        struct wire_part part = {.record = {.present = true,
                                            .id = certificate.id,
                                            .size = (uint32_t)certificate.size,
                                            .data = {certificate.bytes, certificate.size}}};
        uint8_t bytes[GOSSIP_PLAIN_MAX];
        uint8_t seed[GOSSIP_SEED_SIZE] = {2, (uint8_t)i, (uint8_t)(i >> 8)};
        uint8_t key[GOSSIP_KEY_SIZE];
        uint8_t secret[GOSSIP_SECRET_SIZE];

        evil_send(stage.evil, 0, MESSAGE_PART, bytes,
                  wire_encode_part(&part, bytes, sizeof(bytes) - 1));
        crypto->key_pair(seed, key, secret);
        certificate_make(crypto, &(struct signer){cluster->key, deputy, deputy_secret}, key,
                         "another", 0, &certificate);
    }
    all_talk(&stage);
    world_run(stage.world, 2 * STORY_MINUTE_MS);
    for (unsigned i = 0; i < NODES; i++)
        assert_in_range(gossip_peer_count(world_gossip(stage.world, i)), AT_ONCE * A_DAY,
                        NODES + 1 + AT_ONCE * A_DAY);
    assert_true(above(&stage, 0, GOSSIP_BUDGET_CERTIFICATES) >= ADMITTED - AT_ONCE * A_DAY);
    end(&stage);
}

/* An honest node writes far above the budget of the others: it only takes longer. */
STORY(burst, .seeds = 2)
{
    constexpr int A_MINUTE = 60;
    constexpr int WRITTEN = 1000;
    const struct world_options budgets = {.budgets = {[GOSSIP_BUDGET_EVENTS] = A_MINUTE}};
    struct world *world = story_begin_with(story, NODES, &budgets);
    uint64_t seq;

    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    for (unsigned i = 0; i < WRITTEN; i++)
        story_tells(world, 0, "many");
    world_run(world, STORY_MINUTE_MS);
    seq = story_tells(world, 1, "one");
    story_await(world, 2, 1, seq);
    assert_in_range(story_have(world, 2, 0), AT_ONCE * A_MINUTE, WRITTEN - 1);
    assert_true(world_run_until(world, story_in_step, 20 * STORY_MINUTE_MS));
    assert_int_equal(story_have(world, 2, 0), WRITTEN);
    /* It is not asked for all the time, in vain. */
    assert_in_range(story_stats(world, 2).pulls, 1, 100);
    story_end(story);
}

/* What was written slowly is history: a newcomer has it at once, however much it is. */
STORY(newcomer, .seeds = 2)
{
    constexpr int A_MINUTE = 6;
    constexpr int MINUTES = 200;
    const struct world_options budgets = {.budgets = {[GOSSIP_BUDGET_EVENTS] = A_MINUTE}};
    struct world *world = story_begin_with(story, NODES, &budgets);
    struct gossip_budget_use use;

    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    world_isolate(world, 2);
    for (unsigned i = 0; i < MINUTES; i++) {
        for (unsigned j = 0; j < A_MINUTE - 1; j++)
            story_tells(world, 0, "slowly");
        world_run(world, STORY_MINUTE_MS);
    }
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE); /* Its events come from another. */
    world_rejoin(world, 2);
    assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
    assert_int_equal(gossip_budget_use(world_gossip(world, 2), GOSSIP_BUDGET_EVENTS, &use),
                     GOSSIP_OK);
    assert_int_equal(use.above, 0);
    story_end(story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DEAR(test_runaway_writer, nullptr, nullptr), cmocka_unit_test(test_thousands_of_epochs),
        cmocka_unit_test(test_causes_without_room),  DEAR(test_waiting_epochs, nullptr, nullptr),
        cmocka_unit_test(test_forged_seals),         DEAR(test_digests, nullptr, nullptr),
        cmocka_unit_test(test_certificates),
    };

    return STORIES_RUN_WITH(tests);
}
