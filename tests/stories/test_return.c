/*
 * Nodes that are new or have been away: when they are ready, and that they put nobody out.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/reads/values.h"
#include "gossip/library/service.h"
#include "gossip/members/absence.h"
#include "gossip/membership.h"
#include "gossip/reader.h"
#include "gossip/view.h"

constexpr int BULK = 200;
constexpr int MINUTE = STORY_MINUTE_MS;
constexpr int HOUR = STORY_HOUR_MS;
constexpr int DAY = 24 * HOUR;

static bool is_ready(struct world *world, unsigned node)
{
    struct text reason = {};
    bool is = world_is_ready(world, node, &reason);

    text_clear(&reason);
    return is;
}

static void restart(struct world *world, unsigned node)
{
    world_kill(world, node, VIRTUAL_DAMAGE_NONE);
    world_start(world, node);
}

static struct world *begin_thin(struct story *story, unsigned nodes)
{
    return story_begin_with(story, nodes,
                            &(struct world_options){.rate_max = 16000, .nodes_max = 4});
}

static void write_bulk(struct world *world)
{
    static const uint8_t payload[1500];

    for (unsigned i = 0; i < BULK; i++)
        assert_true(world_publish(world, 0, payload, sizeof(payload)));
    world_run(world, MINUTE);
}

static void gets_ready_with_all(struct world *world, unsigned node)
{
    for (unsigned i = 0; !is_ready(world, node); i++) {
        assert_true(i < 20000);
        world_run(world, 10);
    }
    assert_int_equal(story_have(world, node, 0), BULK);
}

STORY(restarted_node_catches_up_first, .seeds = 2)
{
    struct world *world = begin_thin(story, 2);

    story_meet(world);
    world_stop(world, 1);
    write_bulk(world);
    world_start(world, 1);
    gets_ready_with_all(world, 1);

    /* Now it stays ready, however much comes. */
    world_isolate(world, 1);
    write_bulk(world);
    world_rejoin(world, 1);
    for (unsigned i = 0; i < 200; i++, world_run(world, 1000))
        assert_true(is_ready(world, 1));
    story_end(story);
}

/* From n3 to n1, loses the event and every seventh other datagram. */
static bool lose_event(void *context, unsigned from, unsigned to,
                       const struct gossip_datagram *datagram)
{
    unsigned *count = context;
    enum datagram_kind kind;

    return from == 2 && to == 0 &&
           datagram_kind(datagram->data, datagram->size, &kind) == GOSSIP_DATAGRAM_ACCEPTED &&
           kind == DATAGRAM_BOX && (++*count % 7 == 0 || datagram->size > 400);
}

STORY(lossy_peer_is_waited_for, .seeds = 3)
{
    static const uint8_t payload[900];
    struct world *world = story_begin(story, 3);
    unsigned count = 0;

    world_stop(world, 0);
    story_unlink(world, 1, 2);
    assert_true(world_publish(world, 2, payload, sizeof(payload)));
    story_await(world, 2, 2, 1);
    world_set_tap(world, lose_event, &count);
    world_start(world, 0);
    world_run(world, 3 * MINUTE);
    assert_true(!is_ready(world, 0) && story_have(world, 0, 2) == 0);
    world_run(world, 3 * MINUTE);
    assert_true(is_ready(world, 0)); /* No member keeps it waiting for ever. */
    world_set_tap(world, nullptr, nullptr);
    story_end(story);
}

/* n1 first meets only n3, which is new and has a part. So it still waits when n2 answers. */
STORY(unfilled_peer_settles_nothing, .seeds = 3)
{
    static const uint8_t payload[1500];
    struct world *world = begin_thin(story, 2);
    unsigned guest;

    story_meet(world);
    for (unsigned i = 0; i < 4; i++)
        write_bulk(world);
    world_stop(world, 0);
    for (unsigned i = 0; i < BULK; i++)
        assert_true(world_publish(world, 1, payload, sizeof(payload)));
    story_await(world, 1, 1, BULK);
    world_start(world, 0);
    story_unlink(world, 0, 1);
    guest = world_add(world);
    story_unlink(world, 1, guest);
    story_await(world, guest, 0, 1);
    world_stop(world, 0);
    story_part_all(world);
    story_link(world, 0, guest);
    world_start(world, 0);
    world_run(world, 12 * STORY_SECOND_MS);
    assert_true(is_ready(world, 0));
    story_link(world, 0, 1);
    story_await(world, 0, 1, story_have(world, 0, 1) + 1);
    assert_false(is_ready(world, 0));
    story_end(story);
}

STORY(complete_node_is_ready_alone, .seeds = 2)
{
    struct world *world = begin_thin(story, 2);

    world_run(world, 1000);
    assert_true(is_ready(world, 1));
    world_stop(world, 1);
    write_bulk(world);
    world_stop(world, 0);
    world_start(world, 1);
    world_run(world, 10001);
    assert_true(is_ready(world, 1));
    world_start(world, 0);
    story_await(world, 1, 0, 1);
    gets_ready_with_all(world, 1);
    assert_true(is_ready(world, 0));
    story_end(story);
}

STORY(a_part_is_not_the_whole, .seeds = 4)
{
    struct world *world = begin_thin(story, 1);

    assert_true(is_ready(world, 0));
    write_bulk(world);
    story_await(world, world_add(world), 0, 1);
    world_stop(world, 0);
    restart(world, 1);
    world_add(world); /* It finds only the node that has a part. */
    world_run(world, 2 * MINUTE);
    assert_in_range(story_have(world, 2, 0), 1, BULK - 1);
    assert_false(is_ready(world, 1) || is_ready(world, 2));
    if (story->seed % 2 == 0) {
        assert_true(world_remove(world, 0, 1, false));
        world_run(world, MINUTE);
        assert_true(is_ready(world, 1) && is_ready(world, 2));
    } else {
        story_unlink(world, 0, 2);
        world_start(world, 0);
        gets_ready_with_all(world, 2);
    }
    story_end(story);
}

/* Each is told of both others, and one never runs. */
STORY(new_cluster_starts_in_any_order, .seeds = 3)
{
    struct world *world =
        story_begin_with(story, 3, &(struct world_options){.stopped = true, .unconnected = true});

    for (unsigned i = 0; i < 6; i++)
        world_introduce(world, i % 3, (i + 1 + i / 3) % 3);
    world_start(world, (unsigned)story->seed % 3);
    world_run(world, MINUTE);
    assert_false(is_ready(world, (unsigned)story->seed % 3));
    world_start(world, ((unsigned)story->seed + 1) % 3);
    world_run(world, 3000);
    assert_true(is_ready(world, (unsigned)story->seed % 3) &&
                is_ready(world, ((unsigned)story->seed + 1) % 3));
    story_end(story);
}

/* It has caught up with all that it knows, but is not ready yet when another member answers. */
STORY(late_answer_counts_while_asking, .stores = ON_SQLITE)
{
    struct world *world = story_begin_with(
        story, 3, &(struct world_options){.rate_max = 16000, .stopped = true, .unconnected = true});

    world_introduce(world, 2, 1);
    for (unsigned i = 0; i < 3; i++)
        world_start(world, i);
    write_bulk(world);
    world_stop(world, 2);
    world_backup(world, 2);
    assert_true(world_copy_back(world, 2));
    world_start(world, 2);
    world_run(world, 500);
    assert_false(is_ready(world, 2));
    world_introduce(world, 0, 2);
    restart(world, 0);
    gets_ready_with_all(world, 2);
    story_end(story);
}

/* A letter for each change that waits: Reset, Key, and Complete or Incomplete. */
static const char *changes_of(struct gossip_view *view)
{
    static char letters[16];
    struct gossip_change change = {.size = sizeof(change)};
    int found;

    memset(letters, 0, sizeof(letters));
    for (size_t i = 0; (found = gossip_view_next(view, &change)) == 1 && i < 15; i++)
        letters[i] = change.is_complete ? 'C' : "RKIB"[change.kind];
    assert_int_equal(found, 0);
    return letters;
}

STORY(view_says_when_it_is_complete, .seeds = 2)
{
    struct world *world = story_begin(story, 1);
    bool is_empty = story->seed % 2 == 0;
    struct gossip_view *view;

    if (!is_empty)
        story_puts(world, 0, "x");
    world_isolate(world, 0);
    assert_int_equal(gossip_view_open(world_gossip(world, world_add(world)), "", nullptr, &view),
                     GOSSIP_OK);
    assert_string_equal(changes_of(view), "");
    world_run(world, MINUTE);
    assert_string_equal(changes_of(view), "");
    gossip_view_partial(view);
    assert_string_equal(changes_of(view), "RI");
    world_rejoin(world, 0);
    world_run(world, MINUTE);
    assert_string_equal(changes_of(view), is_empty ? "C" : "KC");
    gossip_view_close(view);
    story_end(story);
}

static void put(struct world *world, unsigned node, const char *text, uint64_t ttl_ms)
{
    struct gossip_publication publication = story_put_of(text, nullptr);

    publication.ttl_ms = ttl_ms;
    assert_int_equal(world_tell_with(world, node, &publication), GOSSIP_OK);
    world_run(world, 1000);
}

STORY(view_skips_renewals, .seeds = 1)
{
    static const struct {
        const char *text;
        uint64_t ttl_ms;
        const char *changes;
    } rows[] = {{"a", HOUR, "RKC"}, {"a", HOUR, "C"}, {"b", HOUR, "KC"},
                {"b", 0, "KC"},     {"bb", 0, "KC"},  {nullptr, 0, "KC"},
                {nullptr, 0, "C"},  {"", 0, "KC"},    {"", 0, "C"}};
    struct world *world = story_begin(story, 2);
    struct gossip_view *view;

    assert_int_equal(gossip_view_open(world_gossip(world, 0), "", nullptr, &view), GOSSIP_OK);
    gossip_view_skip_renewals(view);
    for (unsigned i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        put(world, i % 2, rows[i].text, rows[i].ttl_ms);
        assert_string_equal(changes_of(view), rows[i].changes);
    }
    put(world, 0, "c", 0); /* A renewal does not hide the change before it. */
    put(world, 0, "c", 0);
    assert_string_equal(changes_of(view), "KC");
    world_isolate(world, 1);
    put(world, 1, "c", 0);
    put(world, 0, "c", 0);
    world_rejoin(world, 1);
    world_run(world, MINUTE);
    assert_string_equal(changes_of(view), "KC"); /* A conflict. */
    gossip_view_close(view);
    story_end(story);
}

static unsigned count_deletes(struct world *world, unsigned node)
{
    struct gossip_reader *reader;
    struct gossip_event event;
    unsigned count = 0;
    int found;

    assert_int_equal(gossip_reader_open(world_gossip(world, node), nullptr, &reader), GOSSIP_OK);
    while ((found = gossip_reader_next(reader, &event)) == 1)
        count += event.data == nullptr;
    assert_int_equal(found, 0);
    gossip_reader_close(reader);
    return count;
}

STORY(renewed_value_is_not_reported_as_deleted, .seeds = 2)
{
    struct world *world = story_begin(story, 2);
    struct gossip_values *values;

    put(world, 0, "here", 6000);
    world_isolate(world, 1);
    for (unsigned i = 0; i < 20; i++)
        put(world, 0, "here", 5 * MINUTE);
    world_rejoin(world, 1);
    story_await(world, 0, 1, 1);
    assert_int_equal(count_deletes(world, 0), 0);
    assert_int_equal(count_deletes(world, 1), 1);
    assert_int_equal(
        gossip_values_open(world_gossip(world, 0),
                           &(struct gossip_query){sizeof(struct gossip_query), STORY_KEY}, &values),
        GOSSIP_OK);
    assert_false(values_have_delete(values));
    gossip_values_close(values);
    world_run(world, 6 * MINUTE);
    assert_int_equal(count_deletes(world, 0), 1);
    story_end(story);
}

static uint64_t saves_in(struct world *world, uint64_t ms)
{
    struct world_stats before;
    struct world_stats after;

    world_stats(world, &before);
    world_run(world, ms);
    world_stats(world, &after);
    return after.table_saves - before.table_saves;
}

STORY(long_ttl_lets_the_disk_rest, .seeds = 1, .is_dear = true)
{
    struct world *world = story_begin(story, 1);

    put(world, 0, "licence", 30 * (uint64_t)DAY);
    world_run(world, 5000);
    assert_int_equal(saves_in(world, 55 * MINUTE), 0);
    assert_in_range(saves_in(world, 6 * HOUR), 5, 9);
    put(world, 0, "pass", DAY);
    for (unsigned hour = 0; hour < 27; hour++) {
        assert_true(hour >= 24 || strcmp(story_values(world, 0), "pass") == 0);
        world_run(world, HOUR);
        restart(world, 0);
    }
    assert_string_equal(story_values(world, 0), "");
    story_end(story);
}

/* One server, and three workers behind NATs that reach only it. */
static struct world *begin_fleet(struct story *story, unsigned terms)
{
    struct world *world = story_begin_with(story, 4, &(struct world_options){.stopped = true});

    world_configure(world, 0, "absent-after = 2h\n");
    world_start(world, 0);
    for (unsigned i = 1; i < 4; i++) {
        story_unlink(world, i, i % 3 + 1);
        world_configure(world, i, "");
        world_set_nat(world, i, 30000);
        assert_int_equal(world_invite(world, i, 0, GOSSIP_EXPIRE_AFTER(20) | terms), GOSSIP_OK);
        world_start(world, i);
    }
    world_run(world, 5 * MINUTE);
    return world;
}

static bool is_member(struct world *world, unsigned node)
{
    return gossip_standing(world_gossip(world, 0),
                           gossip_identity_key(world_identity(world, node))) ==
           GOSSIP_STANDING_MEMBER;
}

STORY(server_that_was_away_keeps_its_fleet, .seeds = 6)
{
    struct world *world = begin_fleet(story, 0);

    world_isolate(world, 0);
    world_run(world, HOUR);
    if (story->seed % 2 == 0)
        restart(world, 0);
    world_stop(world, 3);
    world_rejoin(world, 0);
    world_run(world, 10 * MINUTE);
    assert_true(is_member(world, 1) && is_member(world, 2) && !is_member(world, 3));
    story_end(story);
}

STORY(expired_member_may_return, .seeds = 2)
{
    struct world *world = begin_fleet(story, GOSSIP_MAY_RETURN);

    world_stop(world, 2);
    world_stop(world, 3);
    for (unsigned i = 1; i <= 14; i++) {
        restart(world, 0);
        world_run(world, 10 * MINUTE);
        if (i != 11)
            continue;
        assert_true(is_member(world, 3));
        world_start(world, 2);
        story_await(world, 0, 2, story_tells(world, 2, "back"));
    }
    assert_true(is_member(world, 2) && !is_member(world, 3));
    story_end(story);
}

STORY(guest_of_an_idle_node_gets_its_whole_time, .seeds = 2)
{
    struct world *world = story_begin_with(story, 2, &(struct world_options){.stopped = true});
    const struct gossip_node *node;

    world_configure(world, 0, "period = 30s\n");
    world_configure(world, 1, "");
    world_start(world, 0);
    world_run(world, 10 * MINUTE + 15500);
    assert_int_equal(world_invite(world, 1, 0, GOSSIP_EXPIRE_AFTER(60)), GOSSIP_OK);
    world_run(world, 1);
    node = world_gossip(world, 0)->node;
    assert_in_range(absence_ms(node, node->peers.items[0]), 0, 1);
    story_end(story);
}

/* Four new nodes have a part when their source dies. None of them hears all others. */
STORY(line_gets_ready_without_its_source, .seeds = 4)
{
    struct world *world = story_begin_with(
        story, 5, &(struct world_options){.rate_max = 16000, .stopped = true, .unconnected = true});

    story_part_all(world);
    world_start(world, 0);
    write_bulk(world);
    for (unsigned i = 1; i < 5; i++) {
        story_link(world, i - 1, i);
        world_introduce(world, i, i - 1);
        world_start(world, i);
        world_run(world, 1000);
    }
    if (story->seed % 2 == 0)
        story_link(world, 1, 4); /* A ring. */
    story_await(world, 1, 0, 1);
    world_stop(world, 0);
    world_run(world, 20 * MINUTE);
    for (unsigned i = 1; i < 5; i++)
        assert_false(is_ready(world, i));
    assert_true(world_remove(world, 0, 1, false));
    for (unsigned i = 0; i < 300; i++, world_run(world, 1000))
        story_tells(world, 1 + i % 4, "busy");
    for (unsigned i = 1; i < 5; i++)
        assert_true(is_ready(world, i));
    story_end(story);
}

/* n2 gets a new key before it has met the node that it is to join. */
STORY(own_former_key_is_no_member, .stores = ON_SQLITE)
{
    struct world *world = story_begin_with(story, 2, &(struct world_options){.stopped = true});
    struct text reason = {};

    world_configure(world, 1, "keep = 1\n");
    world_start(world, 1);
    world_stop(world, 1);
    assert_int_equal(world_renew_node(world, 1), GOSSIP_OK);
    world_start(world, 1);
    for (unsigned i = 0; i < 3; i++)
        story_tells(world, 1, "the only copy");
    world_run(world, 20 * MINUTE);
    assert_false(world_gossip(world, 1)->node->floor.exists);
    assert_false(world_is_healthy(world, 1, &reason));
    assert_non_null(strstr(reason.data, "alone: "));
    text_clear(&reason);
    story_end(story);
}

/* n1 forgets events, and then meets n3. n2 never heard of n3, and has pruned them. */
STORY(neighbour_follows_a_restored_writer, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);
    struct gossip_pruned pruned;

    story_back_up(world, 0);
    story_puts(world, 0, "forgotten");
    story_meet(world);
    world_ask_members(world, 1);
    world_run(world, MINUTE);
    assert_int_equal(
        world_prune(world, 1, &(struct gossip_retention){.size = sizeof(struct gossip_retention)},
                    &pruned),
        GOSSIP_OK);
    assert_int_equal(pruned.events, 1);
    story_set_back(world, 0);
    story_unlink(world, 1, world_add(world));
    world_run(world, MINUTE);
    story_link(world, 0, 1);
    world_run(world, 5 * MINUTE);
    assert_string_equal(story_values(world, 2), "forgotten");
    story_end(story);
}

/* Each joins the one before, and n2 cannot reach the cluster yet. The four are no new cluster. */
STORY(new_site_waits_for_its_link, .seeds = 2)
{
    struct world *world = story_begin_with(
        story, 5, &(struct world_options){.rate_max = 16000, .stopped = true, .unconnected = true});

    world_start(world, 0);
    write_bulk(world);
    for (unsigned i = 1; i < 5; i++) {
        story_unlink(world, 0, i);
        world_introduce(world, i, i - 1);
        world_start(world, i);
    }
    world_run(world, 5 * MINUTE);
    for (unsigned i = 1; i < 5; i++)
        assert_false(is_ready(world, i));
    story_link(world, 0, 1);
    gets_ready_with_all(world, 4);
    story_end(story);
}

/* The joins form a circle; or n1 is one of two listed servers, and the other is not there yet. */
STORY(new_cluster_does_not_wait_for_itself, .seeds = 4)
{
    struct world *world =
        story_begin_with(story, 4, &(struct world_options){.stopped = true, .unconnected = true});

    if (story->seed % 2 == 0)
        world_introduce(world, 0, 0);
    world_introduce(world, 0, story->seed % 2 == 0 ? 3 : 2);
    world_introduce(world, 1, 0);
    world_introduce(world, 2, story->seed % 2);
    for (unsigned i = 0; i < 3; i++)
        world_start(world, i);
    world_run(world, story->seed % 2 == 0 ? 20000 : 5000);
    for (unsigned i = 0; i < 3; i++)
        assert_true(is_ready(world, i));
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
