/*
 * A member is removed: at every node, whatever arrives first, nothing that it says later counts. It
 * is told why, and nothing else.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/format/eviction.h"
#include "gossip/format/identity.h"
#include "gossip/library/service.h"
#include "tests/support/evil.h"

constexpr int NODES = 4;

static enum gossip_standing standing(struct world *world, unsigned node, unsigned of)
{
    return gossip_standing(world_gossip(world, node),
                           gossip_identity_key(world_identity(world, of)));
}

static struct gossip_author author_of(struct world *world, unsigned node, unsigned other)
{
    struct gossip_author author;
    uint32_t number = story_author(world, node, other);

    assert_int_equal(gossip_author(world_gossip(world, node), number, &author), GOSSIP_OK);
    return author;
}

static void require_removed(struct world *world, unsigned removed, uint64_t left)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (i == removed)
            continue;
        assert_int_equal(standing(world, i, removed), GOSSIP_STANDING_EVICTED);
        assert_int_equal(author_of(world, i, removed).cut, left + 1);
        assert_int_equal(author_of(world, i, removed).have, left);
    }
}

static bool knows_why(struct world *world)
{
    return standing(world, 2, 2) == GOSSIP_STANDING_EVICTED;
}

/* All are there. */
/* Its saves have become slow, which it would tell in an ack of the part with its own eviction. */
STORY(the_evicted_acks_nothing, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);
    struct story_lost lost = {.from = 1, .to = 0, .left = UINT32_MAX};

    world_run(world, STORY_MINUTE_MS);
    world_set_tap(world, story_lose, &lost);
    world_slow_disk(world, 1, 200);
    assert_true(world_publish(world, 1, "slow", 4));
    assert_true(world_evict_by(world, 1, 0));
    world_run(world, STORY_MINUTE_MS);
    world_set_tap(world, nullptr, nullptr);
    assert_int_equal(standing(world, 1, 1), GOSSIP_STANDING_EVICTED);
    story_end(story);
}

STORY(removed)
{
    struct world *world = story_begin(story, NODES);

    story_tells(world, 2, "before");
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    assert_true(world_evict_by(world, 2, 0));
    assert_false(world_evict_by(world, 2, 0)); /* Once is enough. */
    assert_true(world_run_until(world, knows_why, STORY_MINUTE_MS));
    assert_int_equal(world_tell(world, 2, "after"), 0);
    story_tells(world, 0, "secret");
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    world_run(world, STORY_MINUTE_MS);
    require_removed(world, 2, 1);
    assert_int_equal(story_have(world, 2, 0), 0);
    assert_string_equal(story_log(world, 3), "before secret");
    /* It stays so. */
    for (unsigned i = 0; i < NODES; i++) {
        world_kill(world, i, VIRTUAL_DAMAGE_LOST);
        world_start(world, i);
    }
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    require_removed(world, 2, 1);
    assert_int_equal(world_tell(world, 2, "after"), 0);
    assert_int_equal(story_have(world, 2, 0), 0);
    story_end(story);
}

/* n4 hears the removed one alone, and writes what has seen its later events. Then it learns of the
 * eviction, by a node that was down or by one that was there. */
STORY(late_word)
{
    struct world *world = story_begin(story, NODES);

    story_tells(world, 2, "before");
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    story_part_all(world);
    story_link(world, 2, 3);
    world_kill(world, 1, VIRTUAL_DAMAGE_LOST);
    assert_true(world_evict_by(world, 2, 0));
    story_tells(world, 2, "late");
    story_await(world, 3, 2, 2);
    story_tells(world, 3, "saw-late");
    if (story->seed % 3 == 0) {
        story_link(world, 0, 3);
        world_run(world, STORY_MINUTE_MS);
    }
    world_start(world, 1);
    if (story->seed % 3 == 1) {
        story_link(world, 1, 3);
        world_run(world, STORY_MINUTE_MS);
        story_link(world, 0, 1);
        world_run(world, STORY_MINUTE_MS);
    }
    story_meet(world);
    assert_true(world_run_until(world, knows_why, 5 * STORY_MINUTE_MS));
    require_removed(world, 2, 1);
    for (unsigned i = 0; i < NODES; i++)
        if (i != 2)
            assert_string_equal(story_log(world, i), "before saw-late");
    story_end(story);
}

/* n1 alone has heard the last words of the removed one, leaves it those, and is gone with them. So
 * it is removed again, of what is left; and they do not count when n1 comes back. */
STORY(removed_again)
{
    struct world *world = story_begin(story, NODES);

    story_tells(world, 2, "before");
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    story_part_all(world);
    story_link(world, 0, 2);
    story_tells(world, 2, "last-words");
    story_await(world, 0, 2, 2);
    assert_true(world_evict_by(world, 2, 0));
    world_run(world, STORY_SECOND_MS);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_kill(world, 2, VIRTUAL_DAMAGE_NONE);
    world_tell_evictions(world);
    world_heal(world);
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    assert_int_equal(author_of(world, 1, 2).cut, 3);
    assert_int_equal(author_of(world, 1, 2).have, 1);
    assert_true(world_evict_by(world, 2, 1));
    assert_false(world_evict_by(world, 2, 1));
    story_tells(world, 3, "meanwhile");
    world_start(world, 0);
    world_start(world, 2);
    assert_true(world_run_until(world, knows_why, 5 * STORY_MINUTE_MS));
    assert_true(world_run_until(world, story_in_step, 5 * STORY_MINUTE_MS));
    require_removed(world, 2, 1);
    for (unsigned i = 0; i < NODES; i++)
        if (i != 2)
            assert_string_equal(story_log(world, i), "before meanwhile");
    story_end(story);
}

/* Gives a node that has not started yet rights, by a certificate of the cluster. */
static void give_rights(struct world *world, unsigned node, unsigned rights)
{
    struct gossip_identity *identity =
        (struct gossip_identity *)(uintptr_t)world_identity(world, node);
    char name[GOSSIP_NAME_MAX + 1];

    snprintf(name, sizeof(name), "n%u", node + 1);
    certificate_make(gossip_crypto_sodium(),
                     &(struct signer){identity->cluster, nullptr, world_cluster(world)->secret},
                     identity->key, name, rights, &identity->certificate);
}

/* n2 may evict, without the cluster's key; n1 may not. n4 hears of it from others alone, who then
 * have to tell it of n2 as well. */
STORY(by_own_right, .stores = IN_MEMORY)
{
    static const struct world_options options = {
        .crypto = WORLD_SODIUM, .unchecked = true, .stopped = true};
    struct world *world = story_begin_with(story, NODES, &options);
    const uint8_t *key = gossip_identity_key(world_identity(world, 2));

    give_rights(world, 1, GOSSIP_RIGHT_EVICT);
    for (unsigned i = 0; i < NODES - 1; i++)
        world_start(world, i);
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    story_tells(world, 2, "before");
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    assert_int_equal(gossip_evict(world_gossip(world, 0), key, nullptr), GOSSIP_ERR_PERMISSION);
    assert_int_equal(gossip_evict(world_gossip(world, 1), key, nullptr), GOSSIP_OK);
    assert_int_equal(gossip_evict(world_gossip(world, 1), key, nullptr), GOSSIP_ERR_EXISTS);
    world_wake(world, &world->nodes[1]);
    assert_true(world_run_until(world, knows_why, STORY_MINUTE_MS));
    assert_int_equal(world_tell(world, 2, "after"), 0);
    world_run(world, 5 * STORY_SECOND_MS);
    world_kill(world, 1, VIRTUAL_DAMAGE_NONE);
    world_start(world, 3);
    story_await(world, 3, 2, 1);
    world_run(world, 20 * STORY_SECOND_MS);
    assert_int_equal(standing(world, 0, 2), GOSSIP_STANDING_EVICTED);
    assert_int_equal(standing(world, 3, 2), GOSSIP_STANDING_EVICTED);
    assert_int_equal(author_of(world, 3, 2).cut, 2);
    story_end(story);
}

/* ---- Members gone bad. ---- */

/* The checker knows nothing of what such members write. */
static struct world *begin_unchecked(struct story *story, unsigned nodes)
{
    static const struct world_options options = {.crypto = WORLD_SODIUM, .unchecked = true};
    struct world *world = story_begin_with(story, nodes, &options);

    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    return world;
}

static void give_record(struct evil *evil, unsigned node, const uint8_t *id, const uint8_t *bytes,
                        size_t size)
{
    struct wire_part part = {
        .record = {.present = true, .id = id, .size = (uint32_t)size, .data = {bytes, size}}};
    uint8_t message[GOSSIP_PLAIN_MAX];

    evil_send(evil, node, MESSAGE_PART, message,
              wire_encode_part(&part, message, sizeof(message) - 1));
}

static void evict_evil(struct story *story, const struct evil *evil, unsigned told)
{
    assert_int_equal(gossip_evict(world_gossip(story->world, told),
                                  gossip_identity_key(evil_identity(evil)),
                                  world_cluster(story->world)),
                     GOSSIP_OK);
    world_wake(story->world, &story->world->nodes[told]);
}

/* Requires that all it was sent since the last look are evictions, and welcomes without a box. */
static unsigned count_told(struct evil *evil)
{
    static struct wire_arena arena;
    struct evil_message message;
    unsigned count = 0;

    while (evil_take(evil, &message)) {
        struct wire_part part;

        assert_int_equal(message.kind, MESSAGE_PART);
        assert_true(wire_decode_part(&arena, message.data, message.size, &part));
        assert_true(part.record.present);
        assert_int_equal(part.record.data.data[0], GOSSIP_SIGNED_EVICTION);
        count++;
    }
    return count;
}

/* It goes on talking: it is told why that is of no use, and nothing else. */
STORY(goes_on_talking, .stores = IN_MEMORY)
{
    struct world *world = begin_unchecked(story, 3);
    struct evil *evil = evil_create(world, "evil");
    struct evil_author author;

    assert_true(evil_join(evil, 0));
    assert_true(evil_join(evil, 1));
    evil_author_start(&author, evil, 1);
    for (unsigned i = 0; i < 4; i++)
        evil_publish(&author, nullptr, 0, "evil");
    evil_push(evil, 0, &author, 1, 2, nullptr);
    world_run(world, STORY_SECOND_MS);
    evict_evil(story, evil, 0);
    world_run(world, 20 * STORY_SECOND_MS);
    evil_forget(evil);
    for (unsigned i = 0; i < 3; i++) {
        assert_false(evil_join(evil, i));
        evil_push(evil, i, &author, 1, 4, nullptr);
        world_run(world, 5 * STORY_SECOND_MS);
        story_tells(world, i, "secret");
    }
    world_run(world, STORY_MINUTE_MS);
    assert_in_range(count_told(evil), 3, 6);
    for (unsigned i = 0; i < 3; i++)
        assert_string_equal(story_log(world, i), "evil evil secret secret secret");
    evil_author_clear(&author);
    evil_destroy_all(world);
    story_end(story);
}

/* An eviction that nobody with the right to it has signed changes nothing. */
STORY(forged, .stores = IN_MEMORY)
{
    struct world *world = begin_unchecked(story, 3);
    struct evil *evil = evil_create(world, "evil");
    const struct gossip_identity *identity = evil_identity(evil);
    const struct gossip_identity *victim = world_identity(world, 1);
    static const uint8_t seed[GOSSIP_SEED_SIZE] = {2};
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t secret[GOSSIP_SECRET_SIZE];
    struct eviction eviction;

    assert_true(evil_join(evil, 1));
    gossip_crypto_sodium()->key_pair(seed, key, secret);
    eviction_make(gossip_crypto_sodium(), &(struct signer){identity->cluster, nullptr, secret},
                  victim->key, nullptr, 0, &eviction);
    give_record(evil, 1, eviction.id, eviction.bytes, eviction.size);
    eviction_make(gossip_crypto_sodium(),
                  &(struct signer){identity->cluster, identity->key, identity->secret}, victim->key,
                  nullptr, 0, &eviction);
    give_record(evil, 1, eviction.id, eviction.bytes, eviction.size);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(standing(world, 1, 1), GOSSIP_STANDING_MEMBER);
    story_tells(world, 1, "still here");
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    evil_destroy_all(world);
    story_end(story);
}

/* ---- One that may admit. ---- */

struct deputy {
    struct certificate certificate;
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t secret[GOSSIP_SECRET_SIZE];
};

static void make_deputy(struct world *world, struct deputy *ret_deputy)
{
    static const uint8_t seed[GOSSIP_SEED_SIZE] = {1};
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    const struct gossip_cluster *cluster = world_cluster(world);

    crypto->key_pair(seed, ret_deputy->key, ret_deputy->secret);
    certificate_make(crypto, &(struct signer){cluster->key, nullptr, cluster->secret},
                     ret_deputy->key, "deputy", GOSSIP_RIGHT_ADMIT, &ret_deputy->certificate);
}

/* A member that deputy has admitted, not the cluster. */
static struct evil *admit(struct world *world, const struct deputy *deputy, const char *name)
{
    struct evil *evil = evil_create(world, name);
    struct gossip_identity *identity = (struct gossip_identity *)(uintptr_t)evil_identity(evil);

    certificate_make(gossip_crypto_sodium(),
                     &(struct signer){identity->cluster, deputy->key, deputy->secret},
                     identity->key, name, 0, &identity->certificate);
    return evil;
}

/* Whom it had admitted before stays; whom it admits afterwards is nobody, wherever it tries. */
STORY(admits_no_more, .stores = IN_MEMORY)
{
    struct world *world = begin_unchecked(story, 3);
    struct evil *friend = evil_create(world, "friend");
    struct deputy deputy;
    struct evil *before;
    struct evil *after;

    make_deputy(world, &deputy);
    assert_true(evil_join(friend, 0));
    give_record(friend, 0, deputy.certificate.id, deputy.certificate.bytes,
                deputy.certificate.size);
    before = admit(world, &deputy, "before");
    after = admit(world, &deputy, "after");
    assert_true(evil_join(before, 0));
    world_run(world, 20 * STORY_SECOND_MS);
    assert_int_equal(gossip_evict(world_gossip(world, 0), deputy.key, world_cluster(world)),
                     GOSSIP_OK);
    if (story->seed % 2 == 0) /* n3 takes it in before it knows. */
        assert_true(evil_join(after, 2));
    world_wake(world, &world->nodes[0]);
    world_run(world, STORY_MINUTE_MS);
    for (unsigned i = 0; i < 3; i++) {
        struct gossip *gossip = world_gossip(world, i);

        assert_int_equal(gossip_standing(gossip, evil_identity(before)->key),
                         GOSSIP_STANDING_MEMBER);
        assert_int_equal(gossip_standing(gossip, evil_identity(after)->key),
                         story->seed % 2 == 0 ? GOSSIP_STANDING_ORPHANED : GOSSIP_STANDING_UNKNOWN);
        assert_true(evil_join(before, i));
    }
    evil_destroy_all(world);
    story_end(story);
}

/* It has admitted more members than an eviction has room for: what it has written stays. */
STORY(has_admitted_many, .stores = IN_MEMORY)
{
    static const struct world_options options = {
        .crypto = WORLD_SODIUM, .unchecked = true, .stopped = true};
    struct world *world = story_begin_with(story, 3, &options);
    const struct gossip_identity *busy = world_identity(world, 2);
    struct evil *friend = evil_create(world, "friend");

    give_rights(world, 2, GOSSIP_RIGHT_ADMIT);
    for (unsigned i = 0; i < 3; i++)
        world_start(world, i);
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    story_tells(world, 2, "stays");
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    assert_true(evil_join(friend, 0));
    for (unsigned i = 0; i <= GOSSIP_EVICTION_EPOCHS_MAX; i++) {
        const uint8_t seed[GOSSIP_SEED_SIZE] = {3, (uint8_t)i};
        uint8_t key[GOSSIP_KEY_SIZE];
        uint8_t secret[GOSSIP_SECRET_SIZE];
        struct certificate certificate;

        gossip_crypto_sodium()->key_pair(seed, key, secret);
        certificate_make(gossip_crypto_sodium(),
                         &(struct signer){busy->cluster, busy->key, busy->secret}, key, "new", 0,
                         &certificate);
        give_record(friend, 0, certificate.id, certificate.bytes, certificate.size);
        world_run(world, 100);
    }
    assert_true(gossip_peer_count(world_gossip(world, 0)) > GOSSIP_EVICTION_EPOCHS_MAX);
    assert_int_equal(gossip_evict(world_gossip(world, 0), busy->key, world_cluster(world)),
                     GOSSIP_OK);
    world_wake(world, &world->nodes[0]);
    world_run(world, STORY_MINUTE_MS);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(standing(world, i, 2), GOSSIP_STANDING_EVICTED);
        assert_string_equal(story_log(world, i), "stays");
    }
    evil_destroy_all(world);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
