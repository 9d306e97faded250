/*
 * When a silent guest is removed, and by whom. Each case tests one condition.
 */
#include "gossip/format/eviction.h"
#include "gossip/library/admin/member_expiry.h"
#include "gossip/members/members.h"
#include "gossip/renewal.h"
#include "tests/stories/guests.h"
#include "tests/support/by_hand.h"

static size_t count_silent(struct gossip *gossip, uint64_t silent_ms)
{
    struct writer keys = {};

    (void)member_expiry_find_silent(gossip, silent_ms, &keys);
    free(keys.data);
    return keys.size / GOSSIP_KEY_SIZE;
}

STORY(who_counts_as_silent, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);
    struct peer *lasting = add_member(world, 1, 0);
    struct peer *guest = add_member(world, 2, GUEST);

    set_silent(gossip, lasting, 10 * (uint64_t)EXPIRY_MS);
    set_silent(gossip, guest, EXPIRY_MS - 1);
    assert_int_equal(count_silent(gossip, 0), 0);
    assert_int_equal(count_silent(gossip, EXPIRY_MS), 1);
    set_silent(gossip, guest, EXPIRY_MS);
    assert_int_equal(count_silent(gossip, 0), 1);
    assert_int_equal(count_silent(gossip, EXPIRY_MS + 1), 1);
    guest->has_left = true;
    assert_int_equal(count_silent(gossip, 0), 0);
    guest->has_left = false;
    guest->presence.vouched_ms = gossip->node->now_ms;
    assert_int_equal(count_silent(gossip, 0), 0);
    guest->state = GOSSIP_PEER_ALIVE;
    assert_int_equal(count_silent(gossip, 0), 0);
    story_end(story);
}

STORY(who_counts_for_a_majority, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 1);
    struct gossip *gossip = pause_all(world);
    struct peer *lasting = add_member(world, 1, 0);
    struct peer *guest = add_member(world, 2, GUEST);

    set_silent(gossip, lasting, 0);
    guest->state = GOSSIP_PEER_ALIVE;
    assert_false(member_expiry_hears_most(gossip->node));
    lasting->presence.vouched_ms = gossip->node->now_ms;
    assert_true(member_expiry_hears_most(gossip->node));
    set_silent(gossip, lasting, 0);
    lasting->has_left = true;
    assert_true(member_expiry_hears_most(gossip->node));
    set_silent(gossip, guest, 0);
    assert_false(member_expiry_hears_most(gossip->node)); /* It hears nobody. */
    guest->state = GOSSIP_PEER_ALIVE;
    set_rights(world, GUEST, false);
    assert_false(member_expiry_hears_most(gossip->node));
    story_end(story);
}

static bool has_expired(struct gossip *gossip, const struct peer *guest)
{
    gossip->expiry_ms = 0;
    gossip->hearing_ms = 1;
    assert_int_equal(member_expiry_work(gossip), GOSSIP_OK);
    return is_out(gossip, guest->certificate.key);
}

static struct gossip_cluster *lend_key(void *cluster)
{
    char text[GOSSIP_IDENTITY_TEXT_MAX];
    struct gossip_cluster *copy;

    gossip_cluster_to_text(cluster, text);
    assert_int_equal(gossip_cluster_from_text(text, strlen(text), &copy, nullptr), GOSSIP_OK);
    return copy;
}

STORY(who_removes_guests, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin_with(story, 1, (struct world_options){.crypto = WORLD_SODIUM});
    struct gossip *gossip = pause_all(world);
    struct gossip_transport *transport = gossip->options.transport;
    struct peer *guest = add_member(world, 1, GUEST);
    struct peer *witness = add_member(world, 2, GUEST);

    witness->state = GOSSIP_PEER_ALIVE;
    witness->address.port = 1;
    witness->reporter.surveyed_ms = UINT64_MAX;
    gossip->node->now_ms += STORY_HOUR_MS;
    set_silent(gossip, guest, EXPIRY_MS);
    assert_false(has_expired(gossip, guest));

    gossip->key_reader.read = lend_key;
    gossip->key_reader.context = world->cluster;
    gossip->options.transport = nullptr; /* It hears nobody. */
    assert_false(has_expired(gossip, guest));
    gossip->options.transport = transport;
    set_rights(world, GUEST, false); /* It hears no majority. */
    assert_false(has_expired(gossip, guest));
    set_rights(world, 0, false);
    assert_true(has_expired(gossip, guest));
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_EXPIRED), 1);
    story_end(story);
}

STORY(only_a_thousand_wait, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin_with(story, 2, (struct world_options){.expiry_s = EXPIRY_S});
    struct gossip *gossip = pause_all(world);
    struct peer *guests[1002];

    for (unsigned i = 0; i < COUNT_OF(guests); i++) {
        uint8_t key[GOSSIP_KEY_SIZE] = {(uint8_t)i, (uint8_t)(i >> 8), 1};
        struct grant grant;

        admit_grant(gossip, world_cluster(world), key, "m", GUEST | GOSSIP_MAY_RETURN,
                    &(struct write_limit){}, &grant);
        assert_int_equal(members_add(gossip->node, &grant.certificate), GOSSIP_OK);
        guests[i] = peer_with(gossip, key);
    }
    peer_of(world, 1)->reporter.surveyed_ms = UINT64_MAX;
    gossip->node->now_ms += STORY_HOUR_MS;
    for (unsigned i = 0; i < COUNT_OF(guests); i++)
        set_silent(gossip, guests[i], EXPIRY_MS + i % 501);
    assert_true(has_expired(gossip, guests[500]) && has_expired(gossip, guests[1001]));
    assert_int_equal(gossip->node->peers.out_count, 2);
    story_end(story);
}

/* n1 has missed all word of a guest that n2 hears. */
STORY(neighbours_are_asked_first, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin_with(story, 2, (struct world_options){.expiry_s = EXPIRY_S});
    struct gossip *gossip = world_gossip(world, 0);
    struct writer keys = {};

    assert_int_equal(world_add(world), 2);
    story_meet(world);
    story_unlink(world, 0, 2);
    world_run(world, STORY_MINUTE_MS);
    pause_all(world);
    set_silent(gossip, peer_of(world, 2), EXPIRY_MS);
    assert_int_equal(member_expiry_find_silent(gossip, EXPIRY_MS, &keys), GOSSIP_ERR_NOT_FOUND);
    free(keys.data);
    assert_false(has_expired(gossip, peer_of(world, 2)));
    peer_of(world, 1)->holdings.version = GOSSIP_VERSION_NUMBER(0, 2, 0); /* It cannot tell. */
    assert_false(has_expired(gossip, peer_of(world, 2)));
    peer_of(world, 1)->holdings.version = gossip->node->receipts.version;
    resume_all(world);
    world_run(world, 2 * (uint64_t)EXPIRY_MS);
    assert_false(is_out(gossip, key_of(world, 2)));
    world_stop(world, 2);
    world_run(world, 4 * (uint64_t)EXPIRY_MS);
    assert_true(is_out(gossip, key_of(world, 2)));
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
