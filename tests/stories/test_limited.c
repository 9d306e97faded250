/*
 * Limited members: what the campaigns of `simulate --joint --limited` do not draw.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/floors/prune.h"
#include "gossip/history/coverage.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "tests/campaign/rogue.h"
#include "tests/support/story_branches.h"

enum { OFFICE, SHOP, OTHER };

static const struct write_limit shop = {true, "shop/"};

static struct world *begin(struct story *story)
{
    struct world *world = story_begin_with(
        story, 3,
        &(struct world_options){
            .unchecked = true, .stopped = true, .absent_ms = 10 * STORY_MINUTE_MS});

    world_limit(world, SHOP, &shop);
    for (unsigned i = 0; i < 3; i++)
        world_start(world, i);
    story_meet(world);
    story_puts(world, OFFICE, "on");
    story_meet(world);
    return world;
}

/* A thief's program does not ask. The signed bytes stay as they are. */
static void steal(struct world *world, bool is_stolen)
{
    world->nodes[SHOP].identity->certificate.limit.is_set = !is_stolen;
}

static struct gossip_member member_at(struct world *world, unsigned at, unsigned node)
{
    const struct gossip *gossip = world_gossip(world, at);
    struct gossip_member member = {.size = sizeof(member)};

    assert_int_equal(
        gossip_member_get(gossip,
                          peers_find_key(&gossip->node->peers, world_identity(world, node)->key),
                          &member),
        GOSSIP_OK);
    return member;
}

static void certify(struct world *world, unsigned node, const struct write_limit *limit)
{
    struct signer signer = cluster_signer(world->cluster);
    const struct certificate *known = &world_identity(world, node)->certificate;
    struct certificate made;

    certificate_make_limited(world->crypto, &signer, known->key, known->name, 0, limit, &made);
    assert_int_equal(own_records_take(world_gossip(world, OTHER), made.bytes, made.size),
                     GOSSIP_OK);
    world_wake(world, &world->nodes[OTHER]);
    world_run(world, 2 * STORY_MINUTE_MS);
}

STORY(widest_certificate_counts, .seeds = 4)
{
    struct world *world = begin(story);
    struct text reason = {};

    assert_int_equal(story_try_put(world, SHOP, "off", nullptr), GOSSIP_ERR_PERMISSION);
    assert_int_equal(story_try_put(world, SHOP, nullptr, nullptr), GOSSIP_ERR_PERMISSION);
    steal(world, true);
    story_puts(world, SHOP, "off");
    certify(world, SHOP, &(struct write_limit){true, STORY_KEY "/"});
    assert_string_equal(story_values(world, OFFICE), "on");
    assert_true(member_at(world, OFFICE, SHOP).has_overstepped);
    assert_false(world_is_healthy(world, OFFICE, &reason));
    assert_non_null(strstr(reason.data, "overstepped"));
    text_clear(&reason);
    certify(world, SHOP, &(struct write_limit){true, STORY_KEY});
    assert_string_equal(story_values(world, OFFICE), "off");
    assert_false(member_at(world, OFFICE, SHOP).has_overstepped);
    certify(world, OFFICE, &(struct write_limit){true, ""});
    story_puts(world, OFFICE, "again");
    story_meet(world);
    assert_string_equal(story_values(world, OTHER), "again");
    assert_null(member_at(world, OTHER, OFFICE).writes);
    story_end(story);
}

/* One node takes a branch, and another refuses the other. The owner copies only what it may. */
STORY(fork_across_the_limit, .stores = ON_SQLITE)
{
    struct world *world = begin(story);

    story_back_up(world, SHOP);
    story_meet(world);
    world_stop(world, OTHER);
    story_tells(world, SHOP, "sold");
    story_meet(world);
    story_puts(world, OFFICE, "still");
    world_stop(world, OFFICE);
    story_set_back(world, SHOP);
    steal(world, true);
    story_puts(world, SHOP, "off");
    steal(world, false);
    world_heal(world);
    world_start(world, OTHER);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_true(member_at(world, OTHER, SHOP).has_overstepped);
    world_start(world, OFFICE);
    story_settle(world);
    for (unsigned i = 0; i < 3; i++)
        assert_string_equal(story_values(world, i), "still");
    assert_non_null(strstr(story_log(world, OTHER), "sold"));
    story_end(story);
}

STORY(floor_only_by_order, .seeds = 1)
{
    const struct gossip_retention all = {.size = sizeof(all), .prunes_unread = true};
    const struct gossip_publication beat = {
        .size = sizeof(beat), .key = "shop/up", .ttl_ms = STORY_HOUR_MS};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct world *world = begin(story);
    unsigned node;

    world_ask_members(world, SHOP);
    world_run(world, STORY_MINUTE_MS);
    world_stop(world, OFFICE);
    world_stop(world, OTHER);
    for (int i = 0; i < 2; i++)
        assert_int_equal(world_tell_with(world, SHOP, &beat), GOSSIP_OK);
    world_run(world, STORY_HOUR_MS / 4);
    assert_int_equal(world_prune(world, SHOP, &all, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.events, 1);
    /* At --store-max, an unlimited node would let the first beat go. */
    pruned.events = 0;
    assert_int_equal(prune_slice(world_gossip(world, SHOP)->node, &all, PRUNE_FORCED, 0, &pruned),
                     GOSSIP_OK);
    assert_int_equal(pruned.events, 0);
    assert_int_equal(pruned.kept, GOSSIP_KEPT_ONLY_COPY);
    node = world_add(world);
    world_run(world, STORY_HOUR_MS / 4);
    assert_int_equal(gossip_floor(world_gossip(world, node), &floor), GOSSIP_OK);
    assert_int_equal(floor.gap, GOSSIP_GAP_IGNORED);
    assert_int_equal(floor.taken, 0);
    assert_true(world_take_floor(world, SHOP, node));
    world_run(world, STORY_MINUTE_MS);
    assert_string_equal(story_values(world, node), "on");
    assert_true(world_gossip(world, node)->node->floor.marks.is_forced); /* So others follow. */
    story_end(story);
}

/* The office never compares its values with those of the shop, so only the floor can bring the
 * value back. A later write of another key makes no difference. */
STORY(restored_office_takes_a_value_of_its_old_branch, .stores = ON_SQLITE, .seeds = 2)
{
    struct world *world = story_prune_two_branches(story, "other");

    story_puts_at(world, BRANCHES_WRITER, STORY_KEY "/other");
    story_take_floor_of_shop(world);
    assert_string_equal(story_values(world, BRANCHES_OFFICE), "on");
    assert_true(world_values_agree(world));
    story_end(story);
}

STORY(restored_office_takes_no_replaced_value, .stores = ON_SQLITE, .seeds = 2)
{
    struct world *world = story_prune_two_branches(story, "other");

    story_puts(world, BRANCHES_WRITER, "off");
    story_take_floor_of_shop(world);
    assert_string_equal(story_values(world, BRANCHES_OFFICE), "off");
    assert_true(world_values_agree(world));
    story_end(story);
}

/* It stays alive, and never says what it has. */
STORY(liar_keeps_nobody_unready, .seeds = 1)
{
    struct world *world = story_begin_with(story, 2, &(struct world_options){.rogue = &rogue_ops});
    struct text reason = {};

    rogue_limit(world, &shop);
    story_meet(world);
    world_go_wrong(world, &(struct world_wrongs){.kinds = 1U << WRONG_RECEIPTS | 1U << WRONG_CLAIMS,
                                                 .every_ms = 200});
    world_stop(world, 1);
    world_stop(world, OFFICE);
    world_start(world, OFFICE);
    world_run(world, 3 * STORY_MINUTE_MS);
    assert_true(world_is_ready(world, OFFICE, &reason));
    story_end(story);
}

/* The first node hears it before any other member, and gets no answer. */
STORY(mute_member_stops_no_new_cluster, .seeds = 3)
{
    struct world *world = story_begin_with(story, 1, &(struct world_options){.rogue = &rogue_ops});
    struct text reason = {};

    rogue_limit(world, &shop);
    world_go_wrong(world, &(struct world_wrongs){.kinds = 1U << WRONG_RECEIPTS, .every_ms = 200});
    world_run(world, 5 * STORY_SECOND_MS);
    world_add(world);
    world_run(world, 3 * STORY_SECOND_MS);
    for (; !world_is_ready(world, OFFICE, &reason); world_run(world, STORY_SECOND_MS))
        assert_true(world_now(world) <= STORY_MINUTE_MS + STORY_SECOND_MS);
    world_isolate(world, OFFICE);
    world_stop(world, OFFICE);
    world_start(world, OFFICE);
    world_run(world, STORY_MINUTE_MS);
    assert_true(world_is_ready(world, OFFICE, &reason));
    world_rejoin(world, OFFICE);
    world_run(world, STORY_MINUTE_MS);
    assert_true(world_is_ready(world, 1, &reason));
    text_clear(&reason);
    story_end(story);
}

/* It says that it is older, and promises events. The others join in a line meanwhile, or never. */
STORY(claims_stop_no_new_cluster, .seeds = 3)
{
    struct world *world = story_begin_with(story, 1, &(struct world_options){.rogue = &rogue_ops});
    struct text reason = {};

    rogue_limit(world, &shop);
    world_go_wrong(world, &(struct world_wrongs){.kinds = 1U << WRONG_RECEIPTS | 1U << WRONG_CLAIMS,
                                                 .every_ms = 200});
    world_run(world, 20 * STORY_SECOND_MS);
    assert_int_equal(world_gossip(world, OFFICE)->node->readiness.stage, FILL_BEGUN);
    for (unsigned i = 0; i < story->seed % 3; i++)
        world_add(world);
    if (world_nodes(world) == 3) {
        world_cut(world, OFFICE, OTHER);
        world_cut(world, OTHER, OFFICE);
    }
    world_run(world, 2 * STORY_MINUTE_MS);
    for (unsigned i = 0; i < world_nodes(world); i++)
        assert_true(world_is_ready(world, i, &reason));
    story_end(story);
}

/* A member without a limit is waited for, but only a minute if it does not say what it has. */
STORY(mute_peer_keeps_nobody_unready, .seeds = 1)
{
    struct world *world = story_begin_with(story, 2, &(struct world_options){.rogue = &rogue_ops});
    struct text reason = {};

    story_meet(world);
    world_go_wrong(world, &(struct world_wrongs){.kinds = 1U << WRONG_RECEIPTS, .every_ms = 200});
    world_stop(world, 1);
    world_stop(world, OFFICE);
    world_start(world, OFFICE);
    world_run(world, 50 * STORY_SECOND_MS);
    assert_false(world_is_ready(world, OFFICE, &reason));
    world_run(world, 20 * STORY_SECOND_MS);
    assert_true(world_is_ready(world, OFFICE, &reason));
    text_clear(&reason);
    story_end(story);
}

/* The new node is to join the office, which is down. Only a shop finds it. */
STORY(shop_alone_makes_nobody_ready, .seeds = 1)
{
    struct world *world =
        story_begin_with(story, 3, &(struct world_options){.stopped = true, .unconnected = true});
    struct text reason = {};

    world_limit(world, SHOP, &shop);
    world_introduce(world, SHOP, OFFICE);
    world_introduce(world, SHOP, OTHER);
    world_introduce(world, OTHER, OFFICE);
    world_start(world, OFFICE);
    world_start(world, SHOP);
    story_puts(world, OFFICE, "on");
    world_run(world, STORY_MINUTE_MS);
    world_stop(world, OFFICE);
    world_start(world, OTHER);
    world_run(world, 3 * STORY_MINUTE_MS);
    assert_string_equal(story_values(world, OTHER), "on");
    assert_false(world_is_ready(world, OTHER, &reason));
    world_stop(world, OTHER);
    world_introduce(world, OTHER, SHOP);
    world_start(world, OTHER);
    world_run(world, STORY_MINUTE_MS);
    assert_true(world_is_ready(world, OTHER, &reason));
    text_clear(&reason);
    story_end(story);
}

/* A new node has only a part from a limited member, and then meets another new node. */
STORY(part_from_a_shop_is_not_the_whole, .seeds = 2)
{
    static const uint8_t payload[1500];
    struct world *world = story_begin_with(
        story, 4, &(struct world_options){.rate_max = 16000, .stopped = true, .unconnected = true});
    struct text reason = {};

    world_limit(world, SHOP, &shop);
    for (unsigned i = 1; i < 4; i++)
        world_introduce(world, i, i - 1);
    world_start(world, OFFICE);
    world_start(world, SHOP);
    for (unsigned i = 0; i < 200; i++)
        assert_true(world_publish(world, OFFICE, payload, sizeof(payload)));
    world_run(world, 2 * STORY_MINUTE_MS);
    world_stop(world, OFFICE);
    world_start(world, OTHER);
    story_await(world, OTHER, OFFICE, 1);
    world_stop(world, SHOP);
    world_start(world, 3);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_in_range(story_have(world, 3, OFFICE), 1, 199);
    assert_false(world_is_ready(world, OTHER, &reason) || world_is_ready(world, 3, &reason));
    text_clear(&reason);
    story_end(story);
}

static void test_what_a_certificate_covers(void **)
{
    const struct certificate some = {.limit = shop};
    const struct certificate none = {.limit = {true, ""}};

    for (struct frame frame = {}; frame.kind < 7; frame.kind++) {
        assert_int_equal(coverage_by(&some, &frame), frame.kind >= 1 && frame.kind <= 4);
        assert_int_equal(coverage_by(&none, &frame), frame.kind >= 2 && frame.kind <= 4);
    }
    assert_true(limit_allows(&shop, "shop/", 5));
    assert_false(limit_allows(&shop, "shop/", 4));
}

static void test_certificates_that_no_node_reads(void **)
{
    static const uint8_t key[GOSSIP_KEY_SIZE];
    static const struct {
        const char *prefix;
        size_t size;
        uint32_t rights;
        bool is_valid;
    } cases[] = {
        {"", 0, GOSSIP_EXPIRE_AFTER(9), true},
        {"", 0, GOSSIP_RIGHT_ADMIT, false},
        {"a\0b", 3, 0, false},
        {"\xff", 1, 0, false},
        {"123456789/123456789/123456789/123456789/1234/", 45, 0, true},
        {"123456789/123456789/123456789/123456789/12345/", 46, 0, false},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct wire_certificate message = {
            .key = key,
            .name = {(const uint8_t *)"n", 1},
            .rights = cases[i].rights,
            .is_limited = true,
            .prefix = {(const uint8_t *)cases[i].prefix, cases[i].size}};
        uint8_t bytes[CERTIFICATE_MAX] = {GOSSIP_SIGNED_CERTIFICATE};
        size_t size = 1 + wire_encode_certificate(&message, bytes + 1, sizeof(bytes) - 1);
        struct certificate read = {};

        assert_int_equal(
            certificate_read(gossip_crypto_sodium(), bytes, size + GOSSIP_SIGNATURE_SIZE, &read),
            cases[i].is_valid);
        assert_int_equal(read.limit.is_set, cases[i].is_valid);
    }
}

static void test_former_seed_gives_a_thief_no_more(void **)
{
    static const struct {
        struct write_limit limits[2]; /* Of the old key and of the new one. */
        uint8_t rights[2];
        bool is_kept;
    } cases[] = {
        {{{}, {}}, {0, GOSSIP_RIGHT_ADMIT}, true},
        {{{}, {}}, {GOSSIP_RIGHT_ADMIT, 0}, false},
        {{{}, {}}, {GOSSIP_RIGHT_EVICT, GOSSIP_RIGHT_EVICT | RIGHT_ONLY_EXPIRING}, false},
        {{{}, {}}, {GOSSIP_RIGHT_EVICT | RIGHT_ONLY_EXPIRING, GOSSIP_RIGHT_EVICT}, true},

        {{{true, "a/"}, {true, "a/"}}, {}, true},
        {{{true, "a/"}, {}}, {}, true},
        {{{true, "a/"}, {true, "b/"}}, {}, false},
        {{{}, {true, ""}}, {}, false},
    };
    struct gossip_cluster *cluster;

    assert_int_equal(gossip_cluster_create(gossip_system_time(), &cluster), GOSSIP_OK);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[GOSSIP_IDENTITY_TEXT_MAX];
        struct gossip_identity *keys[3];

        for (size_t j = 0; j < 2; j++) {
            assert_int_equal(gossip_identity_create(cluster, "n", cases[i].rights[j],
                                                    gossip_system_time(), &keys[j]),
                             GOSSIP_OK);
            identity_limit(gossip_crypto_sodium(), cluster, &cases[i].limits[j], keys[j]);
        }
        identity_succeed(keys[1], keys[0]);
        gossip_identity_to_text(keys[1], text);
        assert_int_equal(gossip_identity_from_text(text, strlen(text), &keys[2], nullptr),
                         GOSSIP_OK);
        assert_int_equal(identity_seed_of(keys[2], keys[0]->key) != nullptr, cases[i].is_kept);
        assert_int_equal(keys[2]->previous_count, 1);
        for (size_t j = 0; j < 3; j++)
            gossip_identity_destroy(keys[j]);
    }
    gossip_cluster_destroy(cluster);
}

/* With a renewed issuer, and the greatest counters. */
static void test_longest_certificate_fits(void **)
{
    static const char name[] = "123456789_123456789_123456789_12";
    static const uint8_t zeros[GOSSIP_SEED_SIZE];
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    struct wire_hello welcome = {.boot_count = GOSSIP_COUNTER_MAX,
                                 .nonce = zeros,
                                 .echo = zeros,
                                 .token = zeros,
                                 .has_counter = true,
                                 .counter = GOSSIP_COUNTER_MAX};
    char text[GOSSIP_IDENTITY_TEXT_MAX];
    uint8_t data[GOSSIP_HELLO_SIZE];
    struct gossip_identity *guest;
    struct gossip_cluster *cluster;
    struct signer signer;

    assert_int_equal(cluster_make(crypto, zeros, zeros, &cluster), GOSSIP_OK);
    cluster->renewal.generation = GOSSIP_RENEWALS_MAX;
    assert_int_equal(gossip_identity_create_limited(cluster, name, 0, "123456789/1234/",
                                                    gossip_system_time(), &guest),
                     GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_identity_create_limited(cluster, name, GOSSIP_RIGHT_ADMIT, "none",
                                                    gossip_system_time(), &guest),
                     GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_identity_create_limited(cluster, name, 0, "123456789/123/",
                                                    gossip_system_time(), &guest),
                     GOSSIP_OK);
    signer = cluster_signer(cluster);
    certificate_make(crypto, &signer, guest->key, name, UINT32_MAX, &guest->issuer);
    signer = identity_signer(guest);
    certificate_make_limited(crypto, &signer, guest->key, name, UINT32_MAX,
                             &guest->certificate.limit, &guest->certificate);
    assert_int_equal(guest->certificate.size, CERTIFICATE_MAX);
    welcome.certificate = (struct wire_bytes){guest->certificate.bytes, guest->certificate.size};
    welcome.issuer = (struct wire_bytes){guest->issuer.bytes, guest->issuer.size};
    assert_in_range(greeting_write(crypto, guest, DATAGRAM_WELCOME, &welcome, zeros, data), 1,
                    sizeof(data));
    guest->has_issuer = guest->has_former = true;
    guest->previous_count = PREVIOUS_KEYS_MAX;
    gossip_identity_to_text(guest, text);
    gossip_identity_destroy(guest);
    gossip_cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_a_certificate_covers),
        cmocka_unit_test(test_certificates_that_no_node_reads),
        cmocka_unit_test(test_former_seed_gives_a_thief_no_more),
        cmocka_unit_test(test_longest_certificate_fits),
    };

    return STORIES_RUN_WITH(tests);
}
