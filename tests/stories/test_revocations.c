/*
 * Taking a key's rights away, in a virtual world: what the key can still do, and what the operator
 * is told. n1 is the operator's node, and n2 is the one that is lost.
 *
 * scripts/soak --revocations runs more seeds of the last story.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/base/bytes.h"
#include "gossip/format/eviction.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/service.h"
#include "gossip/members/cuts.h"
#include "gossip/members/members.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"

enum { OPERATOR, LOST, VICTIM, LAGGING, PATIENCE_MS = 30 * STORY_MINUTE_MS, DAY_S = 86400 };

static struct splitmix lots;
static struct gossip_cluster *renewed;

static unsigned draw(unsigned bound)
{
    return (unsigned)splitmix_below(&lots, bound);
}

/* The first nodes may evict, and those that are added expire. */
static struct world *begin(struct story *story, unsigned nodes)
{
    struct world *world = story_begin_with(
        story, nodes,
        &(struct world_options){
            .unchecked = true, .nodes_max = nodes + 3, .expiry_s = DAY_S, .budget = STORY_BUDGET});

    lots.state = story->seed;
    story_meet(world);
    for (unsigned i = 0; i < nodes; i++)
        story_tells(world, i, "before");
    world_ask_members(world, OPERATOR);
    story_meet(world);
    return world;
}

static void end(struct story *story)
{
    gossip_cluster_destroy(renewed);
    renewed = nullptr;
    story_end(story);
}

static const uint8_t *key_of(struct world *world, unsigned node)
{
    return world_identity(world, node)->key;
}

static void wake(struct world *world, unsigned node)
{
    world_wake(world, &world->nodes[node]);
    world_run(world, 1);
}

static void evicts(struct world *world, unsigned node, unsigned victim)
{
    assert_int_equal(gossip_evict(world_gossip(world, node), key_of(world, victim), nullptr),
                     GOSSIP_OK);
    wake(world, node);
}

static struct gossip_cluster *renews(struct world *world, unsigned node)
{
    const uint8_t bytes[GOSSIP_SEED_SIZE] = {(uint8_t)(node + 1), (uint8_t)draw(256)};
    struct gossip_cluster *next;

    assert_int_equal(cluster_renew(world->crypto, world->cluster, bytes, bytes, &next), GOSSIP_OK);
    for (unsigned i = 0; gossip_renew_cluster(world_gossip(world, node), next, true) < 0; i++) {
        assert_true(i < 100); /* It waits until it knows the versions of all that answer. */
        world_ask_members(world, node);
        world_run(world, 10 * STORY_SECOND_MS);
    }
    wake(world, node);
    return next;
}

static unsigned add_with(struct world *world, struct gossip_cluster *cluster)
{
    struct gossip_cluster *first = world->cluster;
    unsigned node;

    world->cluster = cluster;
    node = world_add(world);
    world->cluster = first;
    return node;
}

static bool lacks(struct world *world, unsigned node)
{
    const struct gossip *gossip = world_gossip(world, OPERATOR);
    struct gossip_member member = {.size = sizeof(member)};

    assert_int_equal(gossip_member_get(gossip,
                                       peers_find_key(&gossip->node->peers, key_of(world, node)),
                                       &member),
                     GOSSIP_OK);
    return member.lacks_revocation;
}

/* What `gossip wait revocations` waits for. */
static bool is_complete(struct world *world)
{
    struct gossip_member member = {.size = sizeof(member)};

    for (size_t i = 0; gossip_member_get(world_gossip(world, OPERATOR), i, &member) == GOSSIP_OK;
         i++) {
        if (member.lacks_revocation)
            return false;
    }
    return true;
}

static size_t alarms(struct world *world, unsigned node)
{
    struct gossip_signed record;
    size_t count = 0;

    while (gossip_alarm_get(world_gossip(world, node), count, &record) == GOSSIP_OK)
        assert_int_equal(gossip_alarm_get(world_gossip(world, node), count++, nullptr), GOSSIP_OK);
    return count;
}

static void restart(struct world *world, unsigned node)
{
    world_stop(world, node);
    world_start(world, node);
}

static bool has_new_secret(struct world *world, unsigned node)
{
    const struct keyring_entry *entry =
        keyring_find(&world_gossip(world, node)->node->keyring, &renewed->renewal);

    return entry != nullptr && entry->has_secret;
}

/* The lost node and the lagging one hear only each other. */
static void meet_apart(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        story_unlink(world, i, LOST);
        story_unlink(world, i, LAGGING);
    }
    story_link(world, LOST, LAGGING);
    world_start(world, LOST);
    world_start(world, LAGGING);
    world_run(world, STORY_MINUTE_MS);
}

/* ---- Records first. ---- */

/* With many records, the eviction takes many round trips longer than the events and the secret. */
STORY(lagging_member_leaks_nothing_new, .seeds = 6)
{
    struct world *world = begin(story, 4);
    struct signer signer = cluster_signer(world->cluster);

    for (unsigned i = 0; i < 60; i++) {
        struct certificate certificate;

        certificate_make(world->crypto, &signer, key_of(world, VICTIM), "n3",
                         GOSSIP_EXPIRE_AFTER(DAY_S + i), &certificate);
        assert_int_equal(
            own_records_take(world_gossip(world, OPERATOR), certificate.bytes, certificate.size),
            GOSSIP_OK);
    }
    wake(world, OPERATOR);
    story_meet(world);
    world_stop(world, LOST);
    world_stop(world, LAGGING);
    evicts(world, OPERATOR, LOST);
    world_run(world, STORY_MINUTE_MS);
    renewed = renews(world, OPERATOR);
    story_tells(world, OPERATOR, "after");
    meet_apart(world);
    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 2});
    assert_true(virtual_network_set_link(world_network(world), OPERATOR, LAGGING,
                                         &(struct virtual_link){.latency_ms = 900}));
    world_mend(world, LAGGING, OPERATOR);
    for (unsigned i = 0; i < 6; i++) {
        world_run(world, draw(40 * STORY_SECOND_MS));
        if (story->seed % 2 == 0)
            restart(world, LAGGING);
    }
    world_run(world, 10 * STORY_MINUTE_MS);
    assert_int_equal(story_have(world, LAGGING, OPERATOR), 2);
    assert_true(has_new_secret(world, LAGGING));
    assert_int_equal(story_have(world, LOST, OPERATOR), 1);
    assert_false(has_new_secret(world, LOST));
    end(story);
}

/* The records never become the same, and events pass all the same. */
STORY(record_that_cannot_be_taken, .seeds = 2)
{
    struct world *world = begin(story, 3);
    struct gossip_node *node = world_gossip(world, OPERATOR)->node;
    const struct signed_record *record;

    for (int i = 0; i < (story->seed % 2 == 0 ? 1 : 70); i++)
        assert_int_equal(
            records_add(&node->records, node->crypto, (uint8_t[]){99, (uint8_t)i}, 2, &record),
            GOSSIP_OK);
    records_hash(&node->records, node->crypto);
    restart(world, LOST);
    world_stop(world, VICTIM);
    story_tells(world, OPERATOR, "after");
    world_run(world, 10 * STORY_SECOND_MS);
    assert_int_equal(story_have(world, LOST, OPERATOR), 2);
    end(story);
}

/* ---- Alarms. ---- */

STORY(thief_raises_alarm, .seeds = 2)
{
    struct world *world = begin(story, 5);
    struct signer thief = identity_signer(world_identity(world, LOST));
    struct eviction dismissal;

    world_stop(world, LOST);
    world_stop(world, LAGGING);
    evicts(world, OPERATOR, LOST);
    world_run(world, STORY_MINUTE_MS);
    restart(world, OPERATOR);
    world_run(world, STORY_MINUTE_MS);
    assert_true(lacks(world, LAGGING) && !lacks(world, VICTIM));
    meet_apart(world);
    evicts(world, LOST, VICTIM);
    world_run(world, STORY_MINUTE_MS);
    /* The thief's own dismissal of it is one more alarm. */
    eviction_make_removal(world->crypto, &thief,
                          world_gossip(world, LOST)->node->records.evictions[0]->id, 1, &dismissal);
    assert_int_equal(
        own_records_take(world_gossip(world, LAGGING), dismissal.bytes, dismissal.size), GOSSIP_OK);
    wake(world, LAGGING);
    world_stop(world, LOST);
    world_heal(world);
    world_run(world, 10 * STORY_MINUTE_MS);
    restart(world, 4);
    assert_int_equal(alarms(world, OPERATOR), 2);
    assert_int_equal(alarms(world, 4), 2);
    assert_int_equal(gossip_alarms_dismiss(world_gossip(world, OPERATOR), nullptr), 1);
    wake(world, OPERATOR);
    world_run(world, STORY_MINUTE_MS);
    restart(world, OPERATOR);
    assert_int_equal(alarms(world, OPERATOR) + alarms(world, 4), 0);
    end(story);
}

static void operator_takes(struct world *world, const uint8_t *bytes, size_t size)
{
    assert_int_equal(own_records_take(world_gossip(world, OPERATOR), bytes, size), GOSSIP_OK);
    wake(world, OPERATOR);
}

/* A removal that names its own signer must not pass for the signer's end, which is fresh. Nor does
 * a restart with such a record make the older end fresh. */
STORY(fresh_record_hides_no_older_one, .seeds = 1)
{
    struct world *world = begin(story, 3);
    struct signer thief = identity_signer(world_identity(world, LOST));
    uint8_t keys[2][GOSSIP_KEY_SIZE] = {{}};
    struct eviction late;

    world_stop(world, LOST);
    evicts(world, OPERATOR, LOST);
    world_run(world, STORY_MINUTE_MS);
    world_stop(world, VICTIM);
    memcpy(keys[1], key_of(world, LOST), GOSSIP_KEY_SIZE);
    for (uint8_t i = 1; i <= 8; i++) {
        keys[0][GOSSIP_KEY_SIZE - 1] = i;
        eviction_make_removal(world->crypto, &thief, keys[0], 2, &late);
        operator_takes(world, late.bytes, late.size);
        assert_int_equal(alarms(world, OPERATOR), i);
        if (i > 4)
            restart(world, OPERATOR);
    }
    end(story);
}

STORY(new_member_has_confirmed_nothing, .seeds = 1)
{
    struct world *world = begin(story, 3);
    const uint8_t seed[GOSSIP_SEED_SIZE] = {9};
    struct gossip_identity *identity;

    evicts(world, OPERATOR, LOST);
    world_run(world, STORY_MINUTE_MS);
    assert_true(is_complete(world));
    assert_int_equal(identity_make(world->crypto, world->cluster, "new", 0, seed, &identity),
                     GOSSIP_OK);
    operator_takes(world, identity->certificate.bytes, identity->certificate.size);
    gossip_identity_destroy(identity);
    restart(world, OPERATOR);
    world_run(world, STORY_MINUTE_MS);
    assert_false(is_complete(world));
    end(story);
}

STORY(two_renewals_raise_alarm, .seeds = 2)
{
    struct world *world = begin(story, 4);

    world_split(world, 2);
    world_run(world, 5 * STORY_MINUTE_MS);
    renewed = renews(world, OPERATOR);
    gossip_cluster_destroy(renews(world, LAGGING));
    world_run(world, STORY_MINUTE_MS);
    world_heal(world);
    world_run(world, 20 * STORY_MINUTE_MS);
    for (unsigned i = 0; i < 4; i++)
        assert_true(alarms(world, i) > 0);
    assert_int_equal(gossip_alarms_dismiss(world_gossip(world, OPERATOR), renewed), 1);
    wake(world, OPERATOR);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(alarms(world, LOST), 0);
    end(story);
}

/* ---- Leaving. ---- */

STORY(left_node_reads_nothing_new, .stores = ON_SQLITE)
{
    struct world *world = begin(story, 3);
    struct gossip *gossip;

    world_stop(world, LOST);
    world_backup(world, LOST);
    world_start(world, LOST);
    story_tells(world, OPERATOR, "seen");
    story_meet(world);
    assert_true(world_leave(world, LOST));
    world_run(world, STORY_MINUTE_MS);
    story_tells(world, OPERATOR, "after");
    world_stop(world, LOST);
    if (story->seed % 2 == 0)
        assert_true(story_restore_unnoticed(world, LOST));
    world_start(world, LOST);
    story_tells(world, OPERATOR, "pushed");
    world_run(world, 10 * STORY_MINUTE_MS);
    gossip = world_gossip(world, LOST);
    assert_int_equal(story_have(world, LOST, OPERATOR), 2);
    assert_int_equal(gossip_evict(gossip, key_of(world, VICTIM), nullptr), GOSSIP_ERR_LEFT);
    assert_int_equal(gossip_remove(gossip, key_of(world, VICTIM), 1, world->cluster),
                     GOSSIP_ERR_LEFT);
    assert_int_equal(gossip_admit(gossip, key_of(world, VICTIM), world->cluster), GOSSIP_ERR_LEFT);
    end(story);
}

/* In odd seeds the members still have the leaving, and have pruned only its cause. */
STORY(restored_node_is_told_that_it_has_left, .stores = ON_SQLITE)
{
    const struct gossip_retention keep = {.size = sizeof(keep), .keep_events = story->seed % 2};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct world *world = begin(story, 2);
    struct gossip *gossip;

    story_back_up(world, LOST);
    story_tells(world, OPERATOR, "seen");
    story_meet(world);
    assert_true(world_leave(world, LOST));
    world_run(world, STORY_MINUTE_MS);
    world_stop(world, LOST);
    assert_int_equal(world_prune(world, OPERATOR, &keep, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.events, 4 - keep.keep_events);
    assert_true(story_restore_unnoticed(world, LOST));
    world_start(world, LOST);
    world_run(world, STORY_MINUTE_MS);
    world_stop(world, OPERATOR);
    restart(world, LOST);
    gossip = world_gossip(world, LOST);
    assert_int_equal(story_try_put(world, LOST, "too late", nullptr), GOSSIP_ERR_LEFT);
    assert_int_equal(story_have(world, LOST, OPERATOR), 1);
    assert_int_equal(host_departure(gossip).seq, 2);
    assert_int_equal(gossip_received_directly_by(gossip, host_departure(gossip)), 1);
    end(story);
}

/* ---- The right to remove. ---- */

STORY(small_right, .seeds = 1, .is_dear = true)
{
    struct world *world = begin(story, 3);
    const uint8_t seed[GOSSIP_SEED_SIZE] = {7};
    unsigned guest = world_add(world);
    struct gossip_identity *identity;
    struct eviction eviction;
    struct signer signer;
    struct gossip *gossip;
    unsigned small;

    assert_int_equal(
        identity_make(world->crypto, world->cluster, "small", GOSSIP_RIGHT_REMOVE, seed, &identity),
        GOSSIP_OK);
    small = world_add_node(world, identity)->number;
    world_start(world, small);
    story_meet(world);
    gossip = world_gossip(world, small);
    assert_int_equal(gossip_evict(gossip, key_of(world, guest), nullptr), GOSSIP_ERR_PERMISSION);
    assert_int_equal(gossip_remove(gossip, key_of(world, VICTIM), 1, nullptr),
                     GOSSIP_ERR_PERMISSION);
    /* A thief does not ask. */
    signer = identity_signer(identity);
    eviction_make(world->crypto, &signer, key_of(world, VICTIM), nullptr, 0, &eviction);
    assert_int_equal(own_records_take(world_gossip(world, OPERATOR), eviction.bytes, eviction.size),
                     GOSSIP_ERR_LIMIT);
    eviction_make_removal(world->crypto, &signer, key_of(world, VICTIM), 1, &eviction);
    assert_int_equal(own_records_take(gossip, eviction.bytes, eviction.size), GOSSIP_OK);
    wake(world, small);
    world_stop(world, guest);
    world_run(world, (DAY_S + 3600) * (uint64_t)STORY_SECOND_MS);
    restart(world, OPERATOR);
    assert_int_equal(gossip_standing(world_gossip(world, OPERATOR), key_of(world, VICTIM)),
                     GOSSIP_STANDING_MEMBER);
    assert_int_equal(gossip_standing(world_gossip(world, VICTIM), key_of(world, VICTIM)),
                     GOSSIP_STANDING_MEMBER);
    end(story);
}

STORY(no_key_lifts_its_own_expiry, .seeds = 1)
{
    struct world *world = begin(story, 2);
    const uint8_t seed[GOSSIP_SEED_SIZE] = {8};
    struct gossip_identity *identity;
    struct certificate own;
    struct signer signer;

    assert_int_equal(identity_make(world->crypto, world->cluster, "guest",
                                   GOSSIP_RIGHT_ADMIT | GOSSIP_EXPIRE_AFTER(DAY_S), seed,
                                   &identity),
                     GOSSIP_OK);
    signer = identity_signer(identity);
    certificate_make(world->crypto, &signer, identity->key, "guest", 0, &own);
    operator_takes(world, identity->certificate.bytes, identity->certificate.size);
    operator_takes(world, own.bytes, own.size);
    assert_int_not_equal(
        rights_expiry_ms(
            members_certificate(world_gossip(world, OPERATOR)->node, identity->key)->rights),
        0);
    gossip_identity_destroy(identity);
    end(story);
}

/* ---- Floors. ---- */

/* They fill many pages, so the taker finds only late that it may take the floor. */
STORY(floor_with_made_up_authors, .seeds = 2)
{
    constexpr int MADE_UP = 3000;
    struct world *world = begin(story, 2);
    struct gossip_node *giver = world_gossip(world, OPERATOR)->node;
    const struct gossip_retention all = {.size = sizeof(all), .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    const struct gossip_node *taker;
    unsigned node;

    evicts(world, OPERATOR, LOST);
    for (uint32_t i = 1, number; i <= MADE_UP; i++) {
        uint8_t epoch[GOSSIP_EPOCH_SIZE] = {};

        put_fixed(epoch, i, 4);
        assert_int_equal(cuts_add_author(giver, key_of(world, LOST), epoch, &number), GOSSIP_OK);
    }
    story_tells(world, OPERATOR, "after");
    assert_int_equal(world_prune(world, OPERATOR, &all, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.events, 3);
    node = world_add(world);
    world_run(world, 10 * STORY_MINUTE_MS);
    taker = world_gossip(world, node)->node;
    assert_int_equal(taker->floor.marks.taken, 1);
    assert_int_equal(taker->authors.count, 3);
    end(story);
}

/* ---- Campaigns. ---- */

static void draw_network(struct world *world, unsigned nodes, bool has_hub)
{
    world_heal(world);
    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = 1 + draw(100),
                                                       .jitter_ms = draw(200),
                                                       .loss_ppm = draw(3) * 70000,
                                                       .duplicate_ppm = draw(2) * 100000});
    for (unsigned i = LAGGING; has_hub && i + 1 < nodes; i++)
        story_unlink(world, OPERATOR, i);
}

static void churn(struct world *world, unsigned nodes)
{
    unsigned node = LAGGING + draw(nodes - LAGGING);

    world_kill(world, node, (enum virtual_damage)draw(VIRTUAL_DAMAGES));
    world_run(world, draw(10 * STORY_SECOND_MS));
    world_start(world, node);
    world_run(world, draw(2) == 0 ? draw(500) : draw(20 * STORY_SECOND_MS));
}

/* The thief knows of no revocation: it goes back to a copy of the lost node's store. */
static void thief_tries(struct world *world, unsigned victim)
{
    world_stop(world, LOST);
    assert_true(story_restore_unnoticed(world, LOST));
    world_start(world, LOST);
    assert_int_equal(gossip_remove(world_gossip(world, LOST), key_of(world, victim), 1, nullptr),
                     GOSSIP_OK);
    wake(world, LOST);
    world_publish(world, LOST, "stolen", 6);
}

STORY(thief_after_the_wait, .stores = ON_SQLITE)
{
    unsigned nodes = 5 + (unsigned)(story->seed % 4);
    struct world *world = begin(story, nodes);
    bool has_hub = draw(3) == 0;
    bool acts_before = draw(2) == 0;
    unsigned stranger = UINT32_MAX;
    uint64_t written;
    size_t records;

    world_stop(world, LOST);
    world_backup(world, LOST);
    world_stop(world, VICTIM);
    world_stop(world, LAGGING);
    if (draw(2) == 0)
        world_stop(world, nodes - 2);
    evicts(world, OPERATOR, LOST);
    world_run(world, draw(2) == 0 ? 0 : STORY_MINUTE_MS);
    if (draw(2) == 0)
        renewed = renews(world, OPERATOR);
    if (acts_before) {
        meet_apart(world);
        thief_tries(world, VICTIM);
        world_run(world, STORY_MINUTE_MS);
        assert_true(lacks(world, LAGGING));
        world_stop(world, LOST);
    }
    draw_network(world, nodes, has_hub);
    for (unsigned i = acts_before ? LAGGING : VICTIM; i < nodes; i++)
        world_start(world, i);
    for (unsigned i = draw(4); i > 0 && !is_complete(world); i--)
        churn(world, nodes);
    world_ask_members(world, OPERATOR);
    assert_true(world_run_until(world, is_complete, PATIENCE_MS));
    assert_int_equal(alarms(world, OPERATOR), acts_before);

    records = gossip_signed_count(world_gossip(world, OPERATOR));
    written = story_have(world, OPERATOR, OPERATOR);
    draw_network(world, nodes, false);
    if (renewed != nullptr)
        stranger = add_with(world, world->cluster);
    for (unsigned i = 0; i < 4; i++) {
        thief_tries(world, nodes - 1);
        story_tells(world, OPERATOR, "after");
        churn(world, nodes);
        assert_int_equal(story_have(world, LOST, OPERATOR), written);
        assert_false(renewed != nullptr && has_new_secret(world, LOST));
    }
    world_run(world, STORY_MINUTE_MS);
    if (renewed != nullptr)
        assert_null(strstr(story_log(world, stranger), "after"));
    for (unsigned i = LAGGING; i < nodes; i++) {
        assert_int_equal(gossip_signed_count(world_gossip(world, i)), records);
        assert_true(alarms(world, i) <= acts_before);
        assert_null(strstr(story_log(world, i), "stolen"));
    }
    /* A new node gets all records in no order, and is not alarmed. */
    world_stop(world, LOST);
    stranger = add_with(world, renewed != nullptr ? renewed : world->cluster);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_int_equal(alarms(world, stranger), 0);
    end(story);
}

/* test_revocations [--counts FROM TO | --log SEED] */
int main(int argc, char **argv)
{
    if (argc > 2)
        return story_soak(thief_after_the_wait, argv[2], argv[argc - 1]);
    return STORIES_RUN();
}
