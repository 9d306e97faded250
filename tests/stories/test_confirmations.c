/*
 * Whose word confirms a write, and whether a node knows that it lacks values. Each case tests one
 * condition.
 */
#include "gossip/format/eviction.h"
#include "gossip/library/admin/member_expiry.h"
#include "gossip/library/writes/unconfirmed.h"
#include "gossip/renewal.h"
#include "tests/stories/guests.h"
#include "tests/stories/mocked_room.h"
#include "tests/support/by_hand.h"

STORY(whose_receipt_counts, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = pause_all(world);
    struct gossip_dot dot = {gossip_self(gossip), 1};
    struct peer *peer = peer_of(world, 1);

    put(gossip, "a", 0);
    assert_int_equal(gossip_received_by(gossip, dot), 0);
    settle(world);
    assert_int_equal(gossip_received_directly_by(gossip, dot), 1);
    peer->holdings.is_reported = true;
    assert_int_equal(gossip_received_directly_by(gossip, dot), 0);
    assert_int_equal(gossip_received_by(gossip, dot), 1);
    peer->has_left = true;
    assert_int_equal(gossip_received_by(gossip, dot), 0);
    peer->has_left = false;
    peer->holdings.flags &= ~(unsigned)RECEIPT_KEEPS_EVENTS;
    assert_int_equal(gossip_received_by(gossip, dot), 0);
    story_end(story);
}

static int ask_for_receipts(struct gossip *gossip, uint64_t count, uint64_t *ret_ticket)
{
    return gossip_publish_with(
        gossip,
        &(struct gossip_publication){sizeof(struct gossip_publication), .received_by = count},
        ret_ticket);
}

/* The ticket of the one result that is there; 0: there is none. */
static uint64_t settled(struct gossip *gossip, bool gives_up, int error)
{
    struct gossip_result result;

    unconfirmed_settle(gossip, gives_up);
    if (gossip_result_pop(gossip, &result) == 0)
        return 0;
    assert_int_equal(result.error, error);
    assert_int_equal(gossip_result_pop(gossip, &result), 0);
    return result.ticket;
}

STORY(too_few_receipts_confirm_nothing, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = settle(world);
    struct gossip_vclock *has = &peer_of(world, 1)->holdings.clock;
    uint64_t tickets[4];

    put(gossip, "a", 0);
    settle(world);
    for (size_t i = 0; i < COUNT_OF(tickets); i++)
        assert_int_equal(ask_for_receipts(gossip, i == 0 ? 1 : 2, &tickets[i]), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(settled(gossip, false, GOSSIP_OK), 0);
    assert_int_equal(gossip_vclock_set(has, gossip_self(gossip), 5), GOSSIP_OK);
    assert_int_equal(settled(gossip, false, GOSSIP_OK), tickets[0]);
    unconfirmed_abandon(gossip, tickets[2], 1);
    assert_int_equal(settled(gossip, false, GOSSIP_ERR_UNCONFIRMED), tickets[2]);
    pass(world, gossip, 9999);
    gossip->unconfirmed.last->due_ms++;
    assert_int_equal(settled(gossip, false, GOSSIP_OK), 0);
    assert_int_equal(unconfirmed_deadline_ms(gossip), gossip->node->now_ms + 1);
    pass(world, gossip, 1);
    assert_int_equal(settled(gossip, false, GOSSIP_ERR_UNCONFIRMED), tickets[1]);
    gossip->failed = GOSSIP_ERR_IO; /* An error is no count. */
    assert_int_equal(settled(gossip, true, GOSSIP_ERR_UNCONFIRMED), tickets[3]);
    gossip->failed = GOSSIP_OK;

    assert_int_equal(gossip->shares[0].unconfirmed, 0);
    gossip->shares[0].unconfirmed = 16383;
    assert_int_equal(ask_for_receipts(gossip, 1, &tickets[0]), GOSSIP_OK);
    assert_int_equal(ask_for_receipts(gossip, 1, &tickets[1]), GOSSIP_ERR_LIMIT);
    assert_int_equal(ask_for_receipts(gossip, 0, &tickets[1]), GOSSIP_OK);
    story_end(story);
}

STORY(refused_write_awaits_no_receipt, .stores = ON_SQLITE, .seed = 1)
{
    struct gossip *gossip = begin_limited(story);

    usage.used = USABLE;
    put(gossip, "the last that fits", 0);
    pass(story->world, gossip, 5 * STORY_SECOND_MS); /* Writes wait so long for pruning. */
    assert_int_equal(write_with(gossip, (struct gossip_publication){.received_by = 1}),
                     GOSSIP_ERR_FULL);
    assert_null(gossip->unconfirmed.first);
    story_end(story);
}

static struct gossip_health health_at(struct gossip *gossip, size_t index)
{
    struct gossip_health health = {.size = sizeof(health)};

    assert_int_equal(gossip_health(gossip, index, &health), GOSSIP_OK);
    return health;
}

/* A reader must not take a missing value for a deleted one. */
STORY(node_knows_that_it_lacks_values, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = settle(world);
    struct gossip_node *node = gossip->node;
    struct peer *peer = peer_of(world, 1);
    uint64_t mark = gossip_catch_up(gossip);

    assert_false(gossip_has_answered(gossip, 0, mark) || gossip_has_caught_up(gossip, 0, mark));
    (void)gossip_has_answered(settle(world), 0, mark); /* An older exchange may have been open. */
    settle(world);
    assert_true(gossip_has_answered(gossip, 0, mark) && gossip_has_caught_up(gossip, 0, mark));
    assert_false(gossip_has_answered(gossip, 1, mark) || gossip_has_caught_up(gossip, 1, mark));
    assert_int_equal(
        gossip_health(gossip, 2, &(struct gossip_health){sizeof(struct gossip_health)}),
        GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_take_floor(gossip, key_of(world, 0)), GOSSIP_ERR_NOT_FOUND);
    assert_false(health_at(gossip, 1).lacks_values);
    node->floor.stage = FLOOR_FILLING;
    assert_true(health_at(gossip, 1).lacks_values);
    node->floor.stage = FLOOR_RESTING;
    set_silent(gossip, peer, 0);
    assert_false(health_at(gossip, 1).lacks_values);
    assert_int_equal(health_at(gossip, 0).progress, GOSSIP_PROGRESS_UNHEARD);
    assert_int_equal(health_at(gossip, 1).progress, GOSSIP_PROGRESS_UNHEARD);
    peer->presence.vouched_ms = node->now_ms;
    assert_int_not_equal(health_at(gossip, 0).progress, GOSSIP_PROGRESS_UNHEARD);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
