/*
 * Restorable nodes for ever: which starts open an epoch, and what many epochs mean for budgets and
 * tokens.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/server/node/health/causes.h"
#include "cmd/server/node/health/verdict.h"
#include "gossip/library/handle.h"
#include "gossip/library/node_status.h"
#include "gossip/library/service.h"
#include "gossip/library/writes/queue.h"
#include "gossip/members/short_token.h"
#include "gossip/membership.h"
#include "gossip/publish/seen.h"
#include "gossip/reader.h"

static size_t count_epochs(struct world *world, unsigned node)
{
    struct gossip_author author;
    size_t count = 0;

    for (uint32_t i = 0; gossip_author(world_gossip(world, node), i, &author) == GOSSIP_OK; i++)
        count += author.is_own;
    return count;
}

static void reboot(struct world *world, unsigned node)
{
    world_reboot(world, node);
    world_start(world, node);
}

static size_t epochs_after_a_write(struct world *world)
{
    story_tells(world, 0, "x");
    return count_epochs(world, 0);
}

STORY(silent_member_costs_an_epoch, .stores = ON_SQLITE, .seeds = 2, .has_bare_name = true)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){});

    story_meet(world);
    reboot(world, 0);
    assert_int_equal(epochs_after_a_write(world), 1);
    world_stop(world, 2);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_start(world, 0);
    assert_int_equal(epochs_after_a_write(world), 1);
    reboot(world, 0);
    story_settle(world);
    world_start(world, 2); /* In time for the first write. */
    story_settle(world);
    assert_int_equal(epochs_after_a_write(world), 1);
    world_stop(world, 2);
    for (unsigned i = 1; i <= 102; i++) {
        reboot(world, 0);
        assert_int_equal(epochs_after_a_write(world), 1 + i);
        assert_true(i == 101 || node_status(world_gossip(world, 0)).outruns_budget == (i > 100));
    }
    world_run(world, STORY_HOUR_MS);
    assert_false(node_status(world_gossip(world, 0)).outruns_budget);
    story_end(story);
}

static void lose_an_event(struct world *world)
{
    story_meet(world);
    story_tells(world, 0, "first");
    story_meet(world);
    story_part_all(world);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_backup(world, 0);
    world_start(world, 0);
    story_tells(world, 0, "lost");
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
}

STORY(twin_shows_a_rollback_inside_a_partition, .stores = ON_SQLITE, .seeds = 2,
      .has_bare_name = true)
{
    struct world *world = story_begin(story, 2);

    lose_an_event(world);
    assert_true(world_roll_back(world, 0));
    world_start(world, 0);
    assert_int_equal(epochs_after_a_write(world), 2);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_start(world, 0);
    assert_int_equal(epochs_after_a_write(world), 2);
    story_end(story);
}

STORY(kill_at_any_moment_opens_no_epoch, .stores = ON_SQLITE, .seeds = 2, .has_bare_name = true)
{
    struct world *world = story_begin_with(story, 2, &(struct world_options){});

    story_meet(world);
    story_part_all(world);
    for (uint64_t operation = 1; operation <= 16; operation++) {
        assert_true(world_publish(world, 0, "x", 1));
        world_kill_at_work(world, 0, operation, VIRTUAL_DAMAGE_NONE);
        world_start(world, 0);
        assert_int_equal(epochs_after_a_write(world), 1);
    }
    story_end(story);
}

STORY(power_loss_among_all_members_opens_no_epoch, .stores = ON_SQLITE, .seeds = 4,
      .has_bare_name = true)
{
    struct world *world = story_begin(story, 3);

    story_tells(world, 0, "x");
    world_kill(world, 0, VIRTUAL_DAMAGE_LOST);
    world_start(world, 0);
    assert_int_equal(epochs_after_a_write(world), 1);
    story_end(story);
}

static uint64_t first_write_ms(struct world *world, void (*end)(struct world *, unsigned),
                               size_t epochs)
{
    uint64_t begun_ms;

    do { /* The world may also draw another machine, and a node then looks out for its double. */
        world_run(world, STORY_MINUTE_MS);
        end(world, 0);
        world_start(world, 0);
    } while (world_gossip(world, 0)->node->amnesia.may_be_copy);
    begun_ms = world_now(world);
    assert_int_equal(epochs_after_a_write(world), epochs);
    return world_now(world) - begun_ms;
}

STORY(reboot_costs_the_first_write_a_round_trip, .stores = ON_SQLITE, .seeds = 8,
      .has_bare_name = true)
{
    constexpr int LATENCY_MS = 50;
    struct world *world = story_begin(story, 5);
    uint64_t restart_ms;

    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = LATENCY_MS});
    restart_ms = first_write_ms(world, world_stop, 1);
    assert_in_range(first_write_ms(world, world_reboot, 1), 0, restart_ms + 2 * LATENCY_MS);
    world_stop(world, 4);
    assert_in_range(first_write_ms(world, world_reboot, 2), STORY_SECOND_MS,
                    restart_ms + STORY_SECOND_MS + 2 * LATENCY_MS);
    story_end(story);
}

static bool hears_all(struct world *world)
{
    const struct peers *peers = &world_gossip(world, 0)->node->peers;

    for (size_t i = 0; i < peers->count; i++) {
        if (peers->items[i]->state != GOSSIP_PEER_ALIVE)
            return false;
    }
    return true;
}

/* n1 meets n3, and then loses its first exchange with it, or all of them. */
STORY(first_write_waits_longer_for_a_member_that_is_alive, .stores = ON_SQLITE, .seeds = 8,
      .has_bare_name = true)
{
    struct world *world = story_begin(story, 3);
    bool is_cut_for_good = story->seed % 2 == 0;
    uint64_t begun_ms;

    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 20});
    do {
        world_run(world, STORY_MINUTE_MS);
        reboot(world, 0);
    } while (world_gossip(world, 0)->node->amnesia.may_be_copy);
    begun_ms = world_now(world);
    assert_true(world_publish(world, 0, "x", 1));
    assert_true(world_run_until(world, hears_all, STORY_SECOND_MS));
    story_unlink(world, 0, 2);
    world_run(world, STORY_SECOND_MS / 2);
    if (!is_cut_for_good)
        story_link(world, 0, 2);
    assert_int_equal(epochs_after_a_write(world), 1 + is_cut_for_good);
    assert_in_range(world_now(world) - begun_ms, STORY_SECOND_MS, 3500);
    story_end(story);
}

static struct story_figure joined_ms;

static void bound_joined_ms(void)
{
    story_bound(&joined_ms, 1500, 3500);
}

/* The later members join while n1 is off, so n1 learns of them from the answer of n2. */
STORY(member_that_joined_meanwhile_costs_no_epoch, .stores = ON_SQLITE, .seeds = 12,
      .then = bound_joined_ms, .has_bare_name = true)
{
    unsigned nodes = 3 + (unsigned)(story->seed % 3);
    struct world *world = story_begin_with(story, nodes, &(struct world_options){.stopped = true});
    uint64_t begun_ms;

    world_start(world, 0);
    world_start(world, 1);
    story_meet(world);
    world_reboot(world, 0);
    for (unsigned node = 2; node < nodes; node++)
        world_start(world, node);
    story_meet(world);
    world_start(world, 0);
    begun_ms = world_now(world);
    assert_int_equal(epochs_after_a_write(world), 1);
    story_note(&joined_ms, world_now(world) - begun_ms);
    story_end(story);
}

/* n3 is off, and has a write that n1 forgets. */
STORY(renewal_waits_for_the_member_with_forgotten_writes, .stores = ON_SQLITE, .seeds = 4,
      .has_bare_name = true)
{
    struct world *world = story_begin(story, 3);

    world_stop(world, 0);
    world_stop(world, 1);
    world_backup(world, 0);
    world_start(world, 0);
    story_puts(world, 0, "confirmed");
    story_await(world, 2, 0, 1);
    world_stop(world, 2);
    world_stop(world, 0);
    assert_true((story->seed % 2 == 0 ? world_restore : world_roll_back)(world, 0));
    assert_int_equal(world_renew_node(world, 0), GOSSIP_ERR_SET_BACK);
    world_start(world, 0);
    world_start(world, 1);
    if (story->seed % 4 < 2)
        story_tells(world, 0, "in a new epoch");
    story_settle(world);
    world_stop(world, 0);
    assert_int_equal(world_renew_node(world, 0), GOSSIP_ERR_SET_BACK);
    world_start(world, 0);
    world_start(world, 2);
    story_settle(world);
    world_stop(world, 0);
    assert_int_equal(world_renew_node(world, 0), GOSSIP_OK);
    world_start(world, 0);
    story_settle(world);
    assert_string_equal(story_values(world, 2), "confirmed");
    story_end(story);
}

STORY(spoke_renews_after_a_reboot, .stores = ON_SQLITE, .seeds = 3, .has_bare_name = true)
{
    struct world *world = story_begin(story, 3);

    story_unlink(world, 0, 2);
    reboot(world, 0);
    story_tells(world, 0, "x");
    world_run(world, STORY_MINUTE_MS);
    world_ask_members(world, 0);
    world_run(world, STORY_MINUTE_MS);
    world_stop(world, 0);
    assert_int_equal(world_renew_node(world, 0), GOSSIP_OK);
    story_end(story);
}

STORY(lone_node_renews_after_a_reboot, .stores = ON_SQLITE, .seeds = 1, .has_bare_name = true)
{
    struct world *world = story_begin(story, 1);

    story_tells(world, 0, "x");
    world_reboot(world, 0);
    assert_int_equal(world_renew_node(world, 0), GOSSIP_OK);
    story_end(story);
}

/* n1 restarts alone and is asked to put. Meanwhile n2 returns with a newer value. */
STORY(waiting_put_spares_what_arrives, .seeds = 4, .has_bare_name = true)
{
    static const struct gossip_retention nothing = {.size = sizeof(nothing)};
    struct world *world =
        story_begin_with(story, 3, &(struct world_options){.absent_ms = STORY_MINUTE_MS});
    const struct gossip_publication pen = story_put_of("pen", nullptr);
    const struct gossip_publication ink = story_put_of("ink", nullptr);
    bool has_floor = story->seed % 2 == 0;
    struct gossip_pruned pruned;

    story_meet(world);
    story_puts(world, 1, "book");
    story_settle(world);
    world_stop(world, 0);
    story_puts(world, 1, "lamp");
    world_ask_members(world, 1);
    world_run(world, 5 * STORY_MINUTE_MS);
    if (has_floor)
        assert_true(world_prune(world, 1, &nothing, &pruned) >= 0 && pruned.events == 2);
    world_stop(world, 2);
    story_part_all(world);
    world_configure(world, 0, "alone-after = 5m\nabsent-after = 1m\n");
    world_start(world, 0);
    assert_true(world_publish_with(world, 0, &pen) && world_publish_with(world, 0, &ink));
    world_run(world, STORY_SECOND_MS);
    assert_int_equal(world_asked(world, 0), 2);
    /* So that the puts are still waiting when the floor is here. */
    host_hold_share(world_gossip(world, 0), 1);
    for (struct publication *at = world_gossip(world, 0)->first; at != nullptr; at = at->next) {
        at->share = 1;
    }
    world_gossip(world, 0)->shares[1] = world_gossip(world, 0)->shares[0];
    story_settle(world);
    assert_string_equal(story_values(world, 0), "lamp");
    host_hold_share(world_gossip(world, 0), 0);
    story_settle(world);
    assert_string_equal(story_values(world, 0), "ink lamp");
    story_end(story);
}

static bool warns_of_epochs(struct world *world, unsigned node)
{
    const struct subject subject = {.gossip = world_gossip(world, node)};
    struct telling telling = {};
    const char *remedy = cause_of_epochs(&subject, &telling);

    telling_clear(&telling);
    return remedy != nullptr && strstr(remedy, "`restorable = no`") != nullptr;
}

STORY(only_who_adds_the_epochs_warns_of_them, .stores = ON_SQLITE, .seeds = 1,
      .has_bare_name = true, .is_dear = true)
{
    struct world *world =
        story_begin_with(story, 1, &(struct world_options){.nodes_max = 2, .unchecked = true});

    while (epochs_after_a_write(world) < 1000) {
        assert_false(warns_of_epochs(world, 0));
        reboot(world, 0);
    }
    assert_true(warns_of_epochs(world, 0));
    world_add(world);
    story_meet(world);
    assert_false(warns_of_epochs(world, 1));
    world_opt_out(world, 0);
    reboot(world, 0);
    assert_false(warns_of_epochs(world, 0));
    story_end(story);
}

STORY(each_start_is_a_reboot, .stores = ON_SQLITE, .seeds = 2, .has_bare_name = true)
{
    struct world *world = story_begin(story, 2);

    world_configure(world, 0, "restorable = start\n");
    for (size_t i = 1; i <= 3; i++) {
        world_stop(world, 0);
        world_start(world, 0);
        assert_int_equal(epochs_after_a_write(world), i);
        world_stop(world, 1);
    }
    story_end(story);
}

static bool is_half_way(struct world *world)
{
    return world_gossip(world, 1)->node->budgets.is_joining;
}

/* Two nodes join a hub whose epochs are far above the budget: by a floor, or with a restart. */
STORY(new_nodes_take_all_epochs, .stores = ON_SQLITE, .seeds = 2, .has_bare_name = true,
      .is_dear = true)
{
    constexpr int EPOCHS = 150;
    struct world *world = story_begin_with(
        story, 1, &(struct world_options){.nodes_max = 3, .budgets[GOSSIP_BUDGET_EPOCHS] = 1});
    struct gossip_pruned pruned = {.size = sizeof(pruned)};

    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = 5, .jitter_ms = 35});
    while (epochs_after_a_write(world) < EPOCHS)
        reboot(world, 0);
    world_run(world, STORY_MINUTE_MS);
    if (story->seed % 2 == 0) {
        assert_true(world_prune(world, 0,
                                &(struct gossip_retention){.size = sizeof(struct gossip_retention),
                                                           .keep_events = 1},
                                &pruned) >= 0);
        assert_true(pruned.events > EPOCHS);
    }
    world_add(world);
    if (story->seed % 2 == 1) {
        assert_true(world_run_until(world, is_half_way, STORY_MINUTE_MS));
        reboot(world, 1);
        assert_true(is_half_way(world) && world_gossip(world, 1)->node->lasting.uncharged > 0);
    }
    world_add(world);
    assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
    assert_int_equal(world_gossip(world, 2)->node->lasting.uncharged, 0);
    reboot(world, 1);
    assert_int_equal(world_gossip(world, 1)->node->lasting.uncharged, 0);
    story_end(story);
}

STORY(readers_skip_a_replaced_put, .stores = ON_SQLITE, .seeds = 2, .has_bare_name = true)
{
    struct world *world = story_begin(story, 3);
    struct gossip_reader *reader;
    struct gossip_event event;
    size_t published = 0;

    story_tells(world, 0, "pay");
    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    story_puts(world, 0, "3");
    story_meet(world);
    story_puts(world, 1, "4");
    story_meet(world);
    story_set_back(world, 0);
    story_tells(world, 0, "pay");
    story_settle(world);
    assert_int_equal(story_stats(world, 0).reissued, 2);
    assert_int_equal(gossip_reader_open(world_gossip(world, 2), nullptr, &reader), GOSSIP_OK);
    while (gossip_reader_next(reader, &event) == 1)
        published += gossip_reader_key(reader) == nullptr;
    assert_int_equal(gossip_reader_next(reader, &event), GOSSIP_ERR_PRUNED);
    assert_int_equal(gossip_reader_accept_loss(reader), 1);
    while (gossip_reader_next(reader, &event) == 1)
        published += gossip_reader_key(reader) == nullptr;
    assert_int_equal(gossip_reader_accept_loss(reader), 0);
    gossip_reader_close(reader);
    assert_int_equal(published, 2);
    assert_string_equal(story_values(world, 2), "4");
    story_end(story);
}

/* How many events a reader gets after cursor; or its error. */
static int count_after(struct world *world, unsigned node, const char *cursor)
{
    struct gossip_reader *reader;
    struct gossip_event event;
    int count = 0;
    int found;

    assert_int_equal(gossip_reader_open(world_gossip(world, node), cursor, &reader), GOSSIP_OK);
    while ((found = gossip_reader_next(reader, &event)) == 1)
        count++;
    gossip_reader_close(reader);
    return found < 0 ? found : count;
}

/* The short token of a node, without all events of one other node, unless that is the same. */
static char *short_token(struct world *world, unsigned node, unsigned without)
{
    struct gossip *gossip = world_gossip(world, node);
    const uint8_t *cluster = gossip->node->identity->cluster;
    struct token token;
    char *text;
    char *brief;

    assert_int_equal(gossip_token(gossip, &text), GOSSIP_OK);
    assert_int_equal(token_decode(TOKEN_CURSOR, cluster, text, &token, nullptr), GOSSIP_OK);
    free(text);
    if (without != node) {
        ptrdiff_t place =
            token_find(&token, gossip_node_own(world_gossip(world, without)->node)->id) -
            token.entries;

        token.entries[place] = token.entries[--token.count];
    }
    text = token_encode(TOKEN_CURSOR, cluster, token.entries, token.count);
    assert_int_equal(short_token_make(gossip->node, &token, text, &brief), GOSSIP_OK);
    token_clear(&token);
    free(text);
    return brief;
}

/* n2's last event is the base, and names n1:1. n4 has that base, and another n1:1. */
STORY(short_cursor_on_another_branch, .stores = ON_SQLITE, .seeds = 2, .has_bare_name = true)
{
    struct world *world = story_begin(story, 4);
    struct author *first;
    struct seen seen = {};
    struct publish_terms terms = {.has_seen = true};
    struct gossip *n4 = world_gossip(world, 3);
    char *token;

    story_meet(world);
    story_await(world, 1, 0, story_tells(world, 0, "a"));
    story_tells(world, 1, "b");
    story_meet(world);
    first = n4->node->authors.items[story_author(world, 3, 0)];
    assert_true(world_remove(world, 0, 2, false) && world_remove(world, 1, 2, false));
    world_run(world, STORY_MINUTE_MS);
    token = short_token(world, 2, 0);
    assert_int_equal(count_after(world, 3, token), 1);
    free(token);
    token = short_token(world, 2, 2);
    assert_int_equal(
        token_decode(TOKEN_CURSOR, n4->node->identity->cluster, token, &terms.seen, nullptr),
        GOSSIP_OK);
    assert_int_equal(terms.seen.count, 1);
    for (int is_other = 0; is_other < 2; is_other++) {
        assert_int_equal(count_after(world, 3, token), is_other);
        assert_int_equal(seen_resolve(n4->node, &terms, &seen),
                         is_other ? GOSSIP_ERR_NOT_FOUND : GOSSIP_OK);
        first->stored.head_hash[0] ^= 1;
        n4->node->floor.marks.taken++; /* Only a floor puts one branch in the place of another. */
    }
    first = n4->node->authors.items[story_author(world, 3, 1)];
    for (int is_other = 0; is_other < 2; is_other++) {
        assert_int_equal(gossip_has(n4, token), !is_other);
        first->stored.head_hash[0] ^= 1;
    }
    first->stored.cut = 1;
    assert_int_equal(gossip_has(n4, token), GOSSIP_ERR_NOT_FOUND);
    first->stored.cut = 0;
    for (size_t size = strlen(token); size-- > 0;) {
        token[size] = '\0';
        assert_int_equal(gossip_has(n4, token), GOSSIP_ERR_INVALID);
    }
    seen_clear(&seen);
    token_clear(&terms.seen);
    free(token);
    story_end(story);
}

STORY(short_tokens_outlast_floors, .stores = ON_SQLITE, .seeds = 2, .has_bare_name = true,
      .is_dear = true)
{
    static const struct gossip_retention all = {.size = sizeof(all)};
    struct world *world = story_begin_with(story, 1, &(struct world_options){});
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    char *tokens[2];

    for (size_t i = 0; i < 2; i++) {
        while (epochs_after_a_write(world) < 258 + i)
            reboot(world, 0);
        assert_int_equal(gossip_token(world_gossip(world, 0), &tokens[i]), GOSSIP_OK);
        assert_in_range(strlen(tokens[i]), 1, 100);
    }
    assert_true(world_prune(world, 0, &all, &pruned) >= 0 && pruned.events > 500);
    story_tells(world, 0, "new");
    world_add(world);
    story_meet(world);
    assert_int_equal(gossip_has(world_gossip(world, 1), tokens[0]), 1);
    assert_int_equal(count_after(world, 1, tokens[0]), GOSSIP_ERR_PRUNED);
    assert_int_equal(count_after(world, 1, tokens[1]), 1);
    for (size_t i = 0; i < 2; i++)
        free(tokens[i]);
    story_end(story);
}

STORY(many_authors_are_a_warning, .stores = ON_SQLITE, .seeds = 2, .has_bare_name = true)
{
    struct world *world = story_begin(story, 1);
    struct subject subject = {.gossip = world_gossip(world, 0),
                              .identity = world_identity(world, 0)};
    struct gossip_vclock *clock = &subject.gossip->node->have;
    struct text text = {};

    for (uint32_t i = 0; i < 8000; i++) {
        assert_int_equal(gossip_vclock_set(clock, i, 1), GOSSIP_OK);
        assert_int_equal(verdict_add_warnings(&subject, 0, &text), i == 7999);
    }
    assert_non_null(strstr(text.data, "8000 authors"));
    text_clear(&text);
    gossip_vclock_clear(clock);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
