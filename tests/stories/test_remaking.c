/*
 * Notices, the side file, and what a node remembers when it is made again. Each case tests one
 * condition.
 */
#include "gossip/format/archive.h"
#include "gossip/format/token.h"
#include "gossip/library/disk/rebuild.h"
#include "gossip/view.h"
#include "tests/stories/mocked_room.h"
#include "tests/support/by_hand.h"

STORY(lost_notices_are_counted, .stores = IN_MEMORY, .seed = 1)
{
    constexpr int PUSHED = 20000;
    const struct gossip_notice taken_back = {.kind = GOSSIP_NOTICE_TAKEN_BACK};
    struct gossip *gossip = begin_with_values(story, 0);

    notices_push_all(gossip, &(struct gossip_effects){.notices = &taken_back,
                                                      .notice_count = 1,
                                                      .texts = (const char *[]){"a"}});
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_VALUES), 1);
    for (unsigned with_text = 0; with_text < 2; with_text++) {
        struct gossip_notice notice = {};
        uint64_t count = 0;

        for (unsigned i = 0; i < PUSHED; i++)
            notice_push_text(gossip, &taken_back, with_text ? "a" : nullptr);
        while (gossip_notice_pop(gossip, &notice) == 1 && notice.kind == taken_back.kind)
            count++;
        assert_int_equal(notice.kind, GOSSIP_NOTICE_LOST);
        assert_int_equal(count + notice.number, PUSHED);
    }
    story_end(story);
}

/* Else a restore to the time before a large batch would go unnoticed. */
STORY(side_file_is_never_behind_the_store, .stores = ON_SQLITE, .seed = 1)
{
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_store *store = gossip->options.store;
    struct gossip_side side;
    uint64_t ticket;

    for (unsigned i = 0; i < GOSSIP_LEASE; i++)
        assert_int_equal(gossip_publish(gossip, "x", 1, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    gossip->saved_have = gossip->side.mark = 0;
    assert_int_equal(gossip_publish(gossip, "x", 1, &ticket), GOSSIP_OK);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(store->ops->read_side(store, &side), GOSSIP_OK);
    assert_int_equal(side.mark, GOSSIP_LEASE + 2);
    story_end(story);
}

/* A full disk or a floor must not make a node forget what it knows of its own run. */
STORY(node_that_is_made_again_remembers, .stores = IN_MEMORY, .seed = 1)
{
    struct gossip *gossip = begin_with_values(story, 2);

    for (uint64_t unsaved = 0; unsaved < 2; unsaved++) {
        struct author *own = author_of(story->world, 0);

        gossip->node->lasting.start.was_away = gossip->node->lasting.start.was_set_back = true;
        gossip->node->lasting.start.refused.count = 1;
        own->in_run.first_written = own->in_run.confirmed = 2 + unsaved;
        assert_int_equal(rebuild_node(gossip), GOSSIP_OK);
        own = author_of(story->world, 0);
        assert_true(gossip->node->lasting.start.was_away &&
                    gossip->node->lasting.start.was_set_back);
        assert_int_equal(gossip->node->lasting.start.refused.count, 1);
        assert_int_equal(own->in_run.first_written, unsaved ? 0 : 2);
        assert_int_equal(own->in_run.confirmed, 2);
    }
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
