/*
 * For tests of single guards. The nodes of a world meet and are then paused. The test sets one
 * condition in the memory of a node, and calls the guarded function itself. Nothing in these tests
 * depends on chance, so one seed and one store are enough.
 */
#ifndef TESTS_BY_HAND_H
#define TESTS_BY_HAND_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/admin/admit.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/reads/reader.h"
#include "gossip/membership.h"
#include "tests/support/story.h"

#define COUNT_OF(rows) (sizeof(rows) / sizeof((rows)[0]))

static const struct gossip_retention keep_none = {.size = sizeof(keep_none), .prunes_unread = true};

/* Stands for the eviction of a node, where the code only asks whether there is one. */
static const struct signed_record some_end;

static inline struct world *begin_with(struct story *story, unsigned nodes,
                                       struct world_options options)
{
    options.unchecked = true;
    story_begin_with(story, nodes, &options);
    world_run(story->world, 20 * STORY_SECOND_MS);
    return story->world;
}

static inline struct world *begin(struct story *story, unsigned nodes)
{
    return begin_with(story, nodes, (struct world_options){});
}

static inline void resume_all(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++)
        world_resume(world, i);
}

/* Returns the first node. */
static inline struct gossip *pause_all(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++)
        world_pause(world, i);
    return world_gossip(world, 0);
}

/* Lets the nodes run until each knows what the others have. */
static inline struct gossip *settle(struct world *world)
{
    resume_all(world);
    for (unsigned i = 0; i < world_nodes(world); i++)
        world_ask_members(world, i);
    world_run(world, 10 * STORY_SECOND_MS);
    return pause_all(world);
}

/* Lets time pass for a paused node. */
static inline void pass(struct world *world, struct gossip *gossip, uint64_t ms)
{
    world_run(world, ms);
    gossip->node->now_ms = handle_now_ms(gossip);
}

static inline const uint8_t *key_of(struct world *world, unsigned node)
{
    return gossip_identity_key(world_identity(world, node));
}

static inline struct peer *peer_with(const struct gossip *gossip, const uint8_t *key)
{
    return gossip->node->peers.items[peers_find_key(&gossip->node->peers, key)];
}

/* Another node, as the first one knows it. */
static inline struct peer *peer_of(struct world *world, unsigned other)
{
    return peer_with(world_gossip(world, 0), key_of(world, other));
}

static inline struct author *author_of(struct world *world, unsigned other)
{
    return world_gossip(world, 0)->node->authors.items[story_author(world, 0, other)];
}

static inline void set_rights(struct world *world, uint32_t rights, bool has_issuer)
{
    struct certificate *own = &world->nodes[0].identity->certificate;

    own->rights = rights;
    own->has_issuer = has_issuer;
}

/* A key pair without a certificate, the caller's to destroy. */
static inline struct gossip_identity *make_key(const struct gossip *gossip, uint8_t number)
{
    struct gossip_identity *identity;

    assert_int_equal(
        identity_begin(gossip->node->crypto, (uint8_t[GOSSIP_SEED_SIZE]){number}, &identity),
        GOSSIP_OK);
    memcpy(identity->cluster, gossip->node->identity->cluster, GOSSIP_KEY_SIZE);
    return identity;
}

/* Admits a member that never runs at the first node. Its name is m and the number. */
static inline struct peer *add_member(struct world *world, uint8_t number, unsigned rights)
{
    struct gossip *gossip = world_gossip(world, 0);
    struct gossip_identity *identity = make_key(gossip, number);
    struct grant grant;
    char name[8];

    snprintf(name, sizeof(name), "m%u", number);
    admit_grant(gossip, world_cluster(world), identity->key, name, rights, &(struct write_limit){},
                &grant);
    gossip_identity_destroy(identity);
    assert_int_equal(admit_take(gossip, world_cluster(world), &grant), GOSSIP_OK);
    assert_int_equal(host_save(gossip), GOSSIP_OK);
    return peer_with(gossip, grant.certificate.key);
}

/* Writes at a paused node, and returns the error of the result. */
static inline int write_with(struct gossip *gossip, struct gossip_publication publication)
{
    struct gossip_result result;
    uint64_t ticket;

    publication.size = sizeof(publication);
    assert_int_equal(gossip_publish_with(gossip, &publication, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_result_pop(gossip, &result), 1);
    return result.error;
}

static inline void put(struct gossip *gossip, const char *key, uint64_t ttl_ms)
{
    assert_int_equal(write_with(gossip,
                                (struct gossip_publication){
                                    .key = key, .data = "v", .data_size = 1, .ttl_ms = ttl_ms}),
                     GOSSIP_OK);
}

/* Returns how many events have gone. */
static inline uint64_t prune_with(struct gossip *gossip, struct gossip_retention retention)
{
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    uint64_t events = 0;

    do {
        assert_int_equal(gossip_prune(gossip, &retention, &pruned), GOSSIP_OK);
        events += pruned.events;
    } while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    return events;
}

/* Takes all notices, and counts those of one kind. */
static inline unsigned count_notices(struct gossip *gossip, enum gossip_notice_kind kind)
{
    struct gossip_notice notice;
    unsigned count = 0;

    while (gossip_notice_pop(gossip, &notice) == 1)
        count += notice.kind == kind;
    return count;
}

#endif
