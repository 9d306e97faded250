/*
 * What disks and those who keep them do to a node: power fails, syncs fail, there is no room, it
 * takes for ever, it is set back, it is copied. Whatever was acknowledged is there afterwards, and
 * no seq stands for two events.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <limits.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/lab/sim/world/standin.h"
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/format/datagram.h"
#include "gossip/sync/recovery/amnesia.h"

constexpr int RESTARTS = 2000;

/* Power fails just before an operation of the disk, somewhere in three commits. What was
 * acknowledged is there, one more at most, and the next seq is fresh. */
static void power_fails_at(struct story *story, uint64_t operation, enum virtual_damage damage)
{
    struct world *world = story_begin(story, 2);
    uint64_t acknowledged = story_tells(world, 0, "before");
    uint64_t stored;

    world_crash_at(world, 0, operation, damage);
    for (unsigned i = 0; i < 3 && world_state(world, 0) == WORLD_UP; i++) {
        uint64_t seq = world_tell(world, 0, "meanwhile");

        acknowledged = seq > 0 ? seq : acknowledged;
    }
    world_kill(world, 0, damage); /* Where it has not come to that operation. */
    world_start(world, 0);
    stored = story_have(world, 0, 0);
    assert_in_range(stored, acknowledged, acknowledged + 1);
    assert_int_equal(story_tells(world, 0, "after"), stored + 1);
    story_meet(world);
    assert_int_equal(story_have(world, 1, 0), stored + 1);
    story_end(story);
}

/* D1, D2, D3. */
STORY(power_fails, .stores = ON_SQLITE)
{
    for (enum virtual_damage damage = VIRTUAL_DAMAGE_NONE; damage < VIRTUAL_DAMAGES; damage++) {
        for (uint64_t operation = 1; operation <= 10; operation++)
            power_fails_at(story, operation, damage);
    }
}

/* How many epochs of node are known there. */
static unsigned epochs(struct world *world, unsigned node)
{
    struct gossip *gossip = world_gossip(world, node);
    unsigned count = 0;

    for (uint32_t i = 0; i < gossip_author_count(gossip); i++) {
        struct gossip_author author;

        assert_int_equal(gossip_author(gossip, i, &author), GOSSIP_OK);
        count += author.is_own;
    }
    return count;
}

struct sent {
    unsigned from;
    uint64_t count;
};

static bool count_sent(void *context, unsigned from, unsigned, const struct gossip_datagram *)
{
    struct sent *sent = context;

    sent->count += from == sent->from;
    return false;
}

/* A commit fails: nobody can know whether it will be there. The process ends and says nothing more;
 * after a restart the event is wholly there or not at all. */
static void commit_fails(struct story *story, enum virtual_operation operation, uint64_t times)
{
    struct world *world = story_begin(story, 2);
    struct sent sent = {.from = 0};
    char log[64];
    uint64_t have;

    story_tells(world, 0, "before");
    world_fail_disk(world, 0, operation, 1, times);
    world_set_tap(world, count_sent, &sent);
    assert_int_equal(world_tell(world, 0, "unknown"), 0);
    assert_int_equal(world_state(world, 0), WORLD_DOWN);
    world_run(world, 10 * STORY_SECOND_MS);
    assert_int_equal(sent.count, 0);
    if (times == UINT64_MAX) { /* It cannot count its boot either. */
        world_start(world, 0);
        assert_int_equal(world_state(world, 0), WORLD_DOWN);
        assert_int_equal(sent.count, 0);
    }
    world_fail_disk(world, 0, operation, 0, 0);
    world_start(world, 0);
    have = story_have(world, 0, 0);
    assert_in_range(have, 1, 2);
    strcpy(log, story_log(world, 0));
    assert_string_equal(log, have == 1 ? "before" : "before unknown");
    assert_int_equal(story_tells(world, 0, "after"), have + 1);
    story_meet(world);
    strcpy(log, story_log(world, 0));
    assert_string_equal(story_log(world, 1), log);
    story_end(story);
}

/* D5. */
STORY(sync_fails, .stores = ON_SQLITE)
{
    commit_fails(story, VIRTUAL_SYNC, 1);
    commit_fails(story, VIRTUAL_SYNC, UINT64_MAX);
}

/* D6. */
STORY(write_fails, .stores = ON_SQLITE)
{
    commit_fails(story, VIRTUAL_WRITE, 1);
    commit_fails(story, VIRTUAL_WRITE, UINT64_MAX);
}

/* D6: what cannot be read is not made up. Once it can be, everything is there. */
STORY(read_fails, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    story_tells(world, 0, "before");
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_fail_disk(world, 0, VIRTUAL_READ, 1, UINT64_MAX);
    world_start(world, 0);
    assert_int_equal(world_state(world, 0), WORLD_DOWN);
    world_fail_disk(world, 0, VIRTUAL_READ, 0, 0);
    world_start(world, 0);
    assert_string_equal(story_log(world, 0), "before");
    assert_int_equal(story_tells(world, 0, "after"), 2);
    story_meet(world);
    story_end(story);
}

/* D7: the disk is full for a minute. Until there is room nothing is written, neither its own events
 * nor others', but it goes on answering; then it goes on by itself. */
STORY(full_for_a_minute, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);
    uint64_t boot = story_stats(world, 0).boot;
    struct sent sent = {.from = 0};

    story_tells(world, 0, "before");
    story_meet(world);
    world_fill_disk(world, 0, 0);
    assert_int_equal(world_tell(world, 0, "refused"), 0);
    assert_true(story_stats(world, 0).read_only);
    story_tells(world, 1, "there");
    world_set_tap(world, count_sent, &sent);
    world_run(world, STORY_MINUTE_MS);
    assert_true(sent.count > 0);
    assert_string_equal(story_clock(world, 0), "{n1:1}");
    assert_string_equal(story_clock(world, 1), "{n1:1 n2:1}");
    world_fill_disk(world, 0, UINT64_MAX);
    assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
    assert_false(story_stats(world, 0).read_only);
    assert_int_equal(story_stats(world, 0).boot, boot);
    assert_string_equal(story_clock(world, 0), "{n1:1 n2:1}");
    assert_int_equal(story_tells(world, 0, "after"), 2);
    story_meet(world);
    assert_string_equal(story_log(world, 1), "before there after");
    story_end(story);
}

static void count_full(void *context, uint64_t, const char *line)
{
    static const char notice[] = "n1 notices: disk-full";

    if (strncmp(line, notice, sizeof(notice) - 1) == 0)
        ++*(unsigned *)context;
}

/* D7: there is room for what is tried, and none for what is to be written: the node does not take
 * the disk for freed as long as no event is written. */
STORY(full_for_what_is_large, .stores = ON_SQLITE)
{
    static char large[60000];
    struct world *world = story_begin(story, 2);
    unsigned full = 0;

    story_tells(world, 0, "before");
    story_meet(world);
    world_set_narrator(world, count_full, &full);
    world_fill_disk(world, 0, 40000);
    for (unsigned i = 0; i < 300; i++) {
        world_publish(world, 0, large, sizeof(large));
        world_run(world, STORY_SECOND_MS);
    }
    assert_int_equal(full, 1);
    assert_string_equal(story_clock(world, 0), "{n1:1}");
    world_fill_disk(world, 0, UINT64_MAX);
    world_run(world, STORY_MINUTE_MS);
    assert_false(story_stats(world, 0).read_only);
    assert_int_equal(story_tells(world, 0, "after"), 2);
    story_meet(world);
    story_end(story);
}

/* D7: an empty store needs room to start. A node that has run before starts read-only and shows
 * what it has. It tells nobody of a boot that it cannot count, and counts it when there is room. */
STORY(full_at_start, .stores = ON_SQLITE)
{
    struct world_options options = {.stopped = true};
    struct world *world = story_begin_with(story, 2, &options);
    struct sent sent = {.from = 0};
    uint64_t boot;

    world_fill_disk(world, 0, 0);
    world_start(world, 0);
    world_start(world, 1);
    assert_int_equal(world_state(world, 0), WORLD_DOWN);
    world_fill_disk(world, 0, UINT64_MAX);
    world_start(world, 0);
    assert_int_equal(story_tells(world, 0, "one"), 1);
    story_meet(world);
    boot = story_stats(world, 0).boot;
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_fill_disk(world, 0, 0);
    world_set_tap(world, count_sent, &sent);
    for (unsigned i = 0; i < 2; i++) {
        world_start(world, 0);
        assert_int_equal(world_state(world, 0), WORLD_UP);
        assert_true(story_stats(world, 0).read_only);
        assert_string_equal(story_log(world, 0), "one");
        assert_int_equal(world_tell(world, 0, "refused"), 0);
        world_run(world, 10 * STORY_SECOND_MS);
        assert_int_equal(sent.count, 0);
        if (i == 0)
            world_kill(world, 0, VIRTUAL_DAMAGE_LOST);
    }
    story_tells(world, 1, "there");
    world_run(world, STORY_MINUTE_MS);
    assert_string_equal(story_clock(world, 0), "{n1:1}");
    world_fill_disk(world, 0, UINT64_MAX);
    assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
    assert_false(story_stats(world, 0).read_only);
    assert_int_equal(story_stats(world, 0).boot, boot + 1);
    assert_int_equal(epochs(world, 0), 1);
    assert_int_equal(story_tells(world, 0, "two"), 2);
    story_meet(world);
    assert_string_equal(story_log(world, 1), "one there two");
    story_end(story);
}

/* D7, D13: a backup that is restored to a full disk is known for one when there is room. */
STORY(restored_without_room, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    assert_true(world_copy_back(world, 0));
    world_fill_disk(world, 0, 0);
    world_start(world, 0);
    assert_int_equal(world_state(world, 0), WORLD_UP);
    assert_true(story_stats(world, 0).read_only);
    assert_int_equal(world_tell(world, 0, "refused"), 0);
    assert_string_equal(story_log(world, 0), "old");
    world_fill_disk(world, 0, UINT64_MAX);
    while (story_stats(world, 0).read_only && world_is_sound(world))
        world_run(world, 100);
    story_tells(world, 0, "next");
    assert_int_equal(epochs(world, 0), 2);
    story_meet(world);
    assert_string_equal(story_log(world, 1), "old  next");
    story_end(story);
}

/* D7: the file system copies on write, so that not even what was written can be written once more.
 * It can be read; as the disk may not have all of it, nobody else is told. */
STORY(full_copy_on_write, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);
    struct sent sent = {.from = 0};

    story_tells(world, 0, "one");
    story_meet(world);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_fail_saves(world, 0, GOSSIP_ERR_FULL);
    world_set_tap(world, count_sent, &sent);
    world_start(world, 0);
    assert_int_equal(world_state(world, 0), WORLD_UP);
    assert_true(story_stats(world, 0).read_only);
    assert_string_equal(story_log(world, 0), "one");
    assert_int_equal(world_tell(world, 0, "refused"), 0);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(sent.count, 0);
    world_fail_saves(world, 0, GOSSIP_OK);
    assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
    assert_int_equal(story_tells(world, 0, "two"), 2);
    story_meet(world);
    assert_string_equal(story_log(world, 1), "one two");
    story_end(story);
}

/* D17: each sync takes a second. Everything is late, and right. */
STORY(slow_disk, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);

    world_slow_disk(world, 0, STORY_SECOND_MS);
    for (unsigned i = 0; i < 10; i++) {
        assert_true(world_publish(world, i % 3, "slowly", 6));
        world_run(world, 500);
    }
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    assert_string_equal(story_clock(world, 0), "{n1:4 n2:3 n3:3}");
    story_end(story);
}

/* D17: one sync takes half a minute. What has come meanwhile is dealt with once; no timer makes up
 * for what it has missed. */
STORY(stalled_disk, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);
    struct sent sent = {.from = 0};

    world_slow_disk(world, 0, 30 * STORY_SECOND_MS);
    assert_true(world_publish(world, 0, "stalls", 6));
    world_run(world, 100);
    world_slow_disk(world, 0, 0);
    for (unsigned i = 0; i < 20; i++) {
        story_tells(world, 1 + i % 2, "goes on");
        world_run(world, STORY_SECOND_MS);
    }
    world_run(world, 9 * STORY_SECOND_MS);
    world_set_tap(world, count_sent, &sent);
    world_run(world, 5 * STORY_SECOND_MS);
    assert_in_range(sent.count, 1, 60 + 30); /* It also answers one seek for each second. */
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    assert_string_equal(story_clock(world, 0), "{n1:1 n2:10 n3:10}");
    story_end(story);
}

/* D22: two thousand restarts. Only the boots are counted; the clock does not grow. */
STORY(restart_storm, .seeds = 1, .is_dear = true)
{
    struct world *world = story_begin(story, 2);
    uint64_t boot;

    story_tells(world, 0, "before");
    story_tells(world, 1, "before");
    story_meet(world);
    boot = story_stats(world, 0).boot;
    for (unsigned i = 0; i < RESTARTS; i++) {
        world_kill(world, 0, (enum virtual_damage)(i % VIRTUAL_DAMAGES));
        world_start(world, 0);
        world_run(world, i % 20);
    }
    assert_int_equal(story_stats(world, 0).boot, boot + RESTARTS);
    assert_string_equal(story_clock(world, 0), "{n1:1 n2:1}");
    assert_int_equal(gossip_author_count(world_gossip(world, 0)), 2);
    assert_int_equal(story_tells(world, 0, "after"), 2);
    story_meet(world);
    assert_string_equal(story_clock(world, 1), "{n1:2 n2:1}");
    story_end(story);
}

static struct gossip_start start_of(struct world *world, unsigned node)
{
    struct gossip_start start;

    gossip_start_state(world_gossip(world, node), &start);
    return start;
}

/* D13: a node is set back to its backup, by somebody who copies files or as a whole machine,
 * which nothing on it can tell. What it had published since comes back from its peers under the old
 * epoch, and what it publishes next is in a new one. Riak's issue 679: a node that counts on from
 * what it remembers makes others' data disappear. */
static void set_back(struct story *story, bool by_copying, unsigned lost)
{
    struct world *world = story_begin(story, 3);
    struct gossip_author author;
    struct gossip *gossip;

    for (unsigned i = 1; i <= 100; i++)
        story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    story_tells(world, 1, "question");
    story_await(world, 0, 1, 1);
    for (unsigned i = 0; i < lost; i++) {
        story_tells(world, 0, "new");
        world_run(world, i % 100 == 99 ? 10 : 0);
    }
    story_meet(world);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    assert_true(by_copying ? world_copy_back(world, 0) : story_restore_unnoticed(world, 0));
    world_start(world, 0);
    assert_string_equal(story_clock(world, 0), "{n1:100}");
    assert_int_equal(start_of(world, 0).evidence,
                     by_copying ? GOSSIP_EVIDENCE_MOVED | GOSSIP_EVIDENCE_SIDE : 0);
    assert_int_not_equal(start_of(world, 0).state, GOSSIP_START_READY);
    /* What is published at once waits until all that is known of it is back. */
    assert_true(world_publish(world, 0, "next", 4));
    world_run(world, 20 * STORY_SECOND_MS);
    story_meet(world);
    gossip = world_gossip(world, 0);
    assert_int_equal(epochs(world, 0), 2);
    assert_int_equal(gossip_author(gossip, gossip_self(gossip), &author), GOSSIP_OK);
    assert_int_equal(author.have, 2); /* The opening, and what was asked for. */
    for (unsigned i = 0; i < 3; i++) {
        struct gossip *there = world_gossip(world, i);
        struct gossip_event event;
        uint32_t old = UINT32_MAX;
        uint32_t young = UINT32_MAX;

        for (uint32_t j = 0; j < gossip_author_count(there); j++) {
            struct gossip_author known;

            assert_int_equal(gossip_author(there, j, &known), GOSSIP_OK);
            if (memcmp(known.id, author.id, sizeof(known.id)) == 0)
                young = j;
            else if (memcmp(known.key, author.key, sizeof(known.key)) == 0)
                old = j;
        }
        assert_int_equal(gossip_event_get(there, (struct gossip_dot){young, 1}, &event), GOSSIP_OK);
        assert_int_equal(event.kind, GOSSIP_EVENT_EPOCH_OPEN);
        assert_int_equal(gossip_vclock_get(event.clock, old), 100 + lost);
        assert_int_equal(gossip_event_get(there, (struct gossip_dot){young, 2}, &event), GOSSIP_OK);
        assert_memory_equal(event.data, "next", 4);
        assert_int_equal(gossip_vclock_get(event.clock, old), 100 + lost);
    }
    /* An ordinary restart goes on where it was. */
    for (unsigned i = 0; i < 5; i++) {
        world_kill(world, 0, VIRTUAL_DAMAGE_LOST);
        world_start(world, 0);
        assert_int_equal(epochs(world, 0), 2);
        assert_int_equal(start_of(world, 0).evidence, 0);
        world_run(world, 20 * STORY_SECOND_MS);
    }
    assert_int_equal(story_tells(world, 0, "on"), 3);
    story_meet(world);
    story_end(story);
}

STORY(restored_backup, .stores = ON_SQLITE)
{
    set_back(story, true, 50);
}

STORY(restored_machine, .stores = ON_SQLITE)
{
    set_back(story, false, 50);
}

/* Files that are copied over those that are there keep inode and birth time. What the database
 * keeps of its side file is then of an older one. */
STORY(copied_over, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    for (unsigned i = 0; i <= story->seed % 3; i++) {
        world_start(world, 0);
        story_tells(world, 0, "lost");
        world_stop(world, 0);
    }
    story_part_all(world);
    assert_true(world_copy_over(world, 0));
    world_start(world, 0);
    assert_int_equal(start_of(world, 0).evidence, GOSSIP_EVIDENCE_SIDE);
    story_tells(world, 0, "next");
    assert_int_equal(epochs(world, 0), 2);
    story_meet(world);
    assert_int_equal(story_stats(world, 1).forks_proven, 0);
    world_stop(world, 0);
    world_start(world, 0);
    assert_int_equal(start_of(world, 0).evidence, 0);
    story_end(story);
}

/* The same where the backup is one event old, and where it is many. */
STORY(restored_one_event_old, .stores = ON_SQLITE)
{
    set_back(story, story->seed % 2 == 0, 1);
}

STORY(restored_many_events_old, .stores = ON_SQLITE)
{
    if (story->seed <= 2)
        set_back(story, story->seed % 2 == 0, story_is_short() ? 500 : 10000);
}

/* D13, D7: a node that was set back hears from its peers of how many boots it has had. A full disk,
 * over which it is made again, takes that from it neither in this boot nor in the next. */
STORY(boots_are_heard_of, .stores = ON_SQLITE)
{
    struct world_options options = {.unchecked = true};
    struct world *world = story_begin_with(story, 3, &options);
    uint64_t boots;

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    for (unsigned i = 0; i < 5; i++) {
        world_start(world, 0);
        story_meet(world);
        world_stop(world, 0);
    }
    world_start(world, 0);
    story_meet(world);
    boots = story_stats(world, 0).boot;
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    assert_true(story_restore_unnoticed(world, 0));
    world_start(world, 0);
    assert_true(story_stats(world, 0).boot < boots);
    while (start_of(world, 0).state != GOSSIP_START_READY && world_is_sound(world))
        world_run(world, 100);
    assert_int_equal(start_of(world, 0).evidence, GOSSIP_EVIDENCE_BOOT);
    world_fill_disk(world, 0, 0);
    assert_int_equal(world_tell(world, 0, "refused"), 0);
    assert_true(story_stats(world, 0).read_only);
    assert_int_equal(start_of(world, 0).evidence, GOSSIP_EVIDENCE_BOOT);
    world_fill_disk(world, 0, UINT64_MAX);
    while (story_stats(world, 0).read_only && world_is_sound(world))
        world_run(world, 100);
    story_tells(world, 0, "next");
    assert_int_equal(epochs(world, 0), 2);
    story_meet(world);
    world_stop(world, 0);
    world_start(world, 0);
    assert_int_equal(story_stats(world, 0).boot, boots + AMNESIA_BOOTS_FORGOTTEN + 1);
    story_meet(world);
    assert_int_equal(start_of(world, 0).evidence, 0);
    assert_int_equal(story_tells(world, 0, "on"), 3);
    assert_int_equal(epochs(world, 0), 2);
    story_end(story);
}

/* The same while the disk is full from the start of the wait to its end: it is told then, and until
 * then nothing is lost of what it could not save. */
STORY(boots_are_heard_of_without_room, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);
    uint64_t boots;
    uint64_t boot;

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    for (unsigned i = 0; i < 5; i++) {
        world_start(world, 0);
        story_meet(world);
        world_stop(world, 0);
    }
    world_start(world, 0);
    story_meet(world);
    boots = story_stats(world, 0).boot;
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    assert_true(story_restore_unnoticed(world, 0));
    world_start(world, 0);
    boot = story_stats(world, 0).boot;
    world_fill_disk(world, 0, 0);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_state(world, 0), WORLD_UP);
    assert_int_equal(story_stats(world, 0).boot, boot);
    world_fill_disk(world, 0, UINT64_MAX);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_false(story_stats(world, 0).read_only);
    assert_int_equal(start_of(world, 0).evidence, GOSSIP_EVIDENCE_BOOT);
    story_tells(world, 0, "next");
    assert_int_equal(epochs(world, 0), 2);
    world_stop(world, 0);
    world_start(world, 0);
    assert_int_equal(story_stats(world, 0).boot, boots + AMNESIA_BOOTS_FORGOTTEN + 1);
    story_meet(world);
    story_end(story);
}

/* The first node is backed up, and then the other hears of three boots of it. They are parted, and
 * the first is down. */
static void back_up_and_go_on(struct world *world)
{
    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    for (unsigned i = 0; i < 3; i++) {
        world_start(world, 0);
        story_meet(world);
        world_stop(world, 0);
    }
    world_split(world, 1);
}

/* D13: nobody is there to ask, and nothing on the machine tells. Whoever is met afterwards has
 * heard of a later boot: what may have been written in that is unknown, so a new epoch opens. */
STORY(boot_is_heard_of_late, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    back_up_and_go_on(world);
    assert_true(story_restore_unnoticed(world, 0));
    world_start(world, 0);
    story_tells(world, 0, "alone");
    assert_int_equal(epochs(world, 0), 1);
    assert_int_equal(start_of(world, 0).evidence, 0);
    story_meet(world);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(start_of(world, 0).evidence, GOSSIP_EVIDENCE_BOOT);
    story_tells(world, 0, "next");
    assert_int_equal(epochs(world, 0), 2);
    story_meet(world);
    assert_string_equal(story_log(world, 1), "old alone  next");
    story_end(story);
}

/* The same node meets one who has heard it under a later boot when it has opened its epoch: what
 * was written before that is no matter any more. */
STORY(boot_is_heard_of_after_the_epoch, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    back_up_and_go_on(world);
    assert_true(world_copy_back(world, 0));
    world_start(world, 0);
    story_tells(world, 0, "alone");
    assert_int_equal(epochs(world, 0), 2);
    story_meet(world);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(start_of(world, 0).evidence, 0);
    assert_int_equal(story_tells(world, 0, "next"), 3);
    assert_int_equal(epochs(world, 0), 2);
    story_end(story);
}

/* Nor in a later boot: it counts on from past all boots that it can have forgotten. */
STORY(boot_is_heard_of_after_a_restart, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    back_up_and_go_on(world);
    assert_true(world_copy_back(world, 0));
    world_start(world, 0);
    story_tells(world, 0, "alone");
    assert_int_equal(epochs(world, 0), 2);
    world_stop(world, 0);
    world_start(world, 0);
    story_meet(world);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(start_of(world, 0).evidence, 0);
    assert_int_equal(story_tells(world, 0, "next"), 3);
    assert_int_equal(epochs(world, 0), 2);
    story_end(story);
}

/* Header and root of the database are gone, and the node is rebuilt of nothing. */
static void lose_everything(struct world *world, unsigned node)
{
    uint64_t size;

    world_stop(world, node);
    size = virtual_disk_size(world_disk(world, node), "node.db");
    for (uint64_t i = 0; i < size; i++)
        assert_true(virtual_disk_flip(world_disk(world, node), "node.db", i, (unsigned)(i % 8)));
    world->nodes[node].is_flipped = true;
    world_start(world, node);
}

/* D10: who is rebuilt of nothing writes as an author of whom nobody has heard, and is told its
 * boots all the same: else it would hear of them later, once more and once more. */
STORY(boots_are_heard_of_by_a_new_author, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    story_tells(world, 1, "old");
    story_meet(world);
    lose_everything(world, 1);
    story_meet(world);
    assert_int_equal(story_tells(world, 1, "first"), 2);
    for (unsigned i = 0; i < 3; i++) {
        world_stop(world, 1);
        world_start(world, 1);
        story_meet(world);
    }
    lose_everything(world, 1);
    story_meet(world);
    assert_int_equal(story_tells(world, 1, "second"), 2);
    world_stop(world, 1);
    world_start(world, 1);
    story_meet(world);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(start_of(world, 1).evidence, 0);
    assert_int_equal(story_tells(world, 1, "next"), 3);
    story_end(story);
}

static uint64_t datagrams_in(struct world *world, uint64_t ms)
{
    struct virtual_network_stats before, after;

    virtual_network_stats(world_network(world), &before);
    world_run(world, ms);
    virtual_network_stats(world_network(world), &after);
    return after.sent - before.sent;
}

/* D10: an event is lost with all who had it, and the third node holds back one that had seen it: it
 * asks for it now and then, and everybody falls quiet all the same. */
STORY(waiting_for_what_is_lost, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);
    struct gossip_stats stats = {.held_events = 0};

    story_meet(world);
    world_isolate(world, 2);
    story_tells(world, 0, "cause");
    world_run(world, 1000);
    world_rejoin(world, 2);
    world_cut(world, 0, 2);
    world_cut(world, 2, 0);
    world_cut(world, 2, 1); /* What it asks for does not get there. */
    for (unsigned i = 0; i < 10 && stats.held_events == 0; i++) {
        story_tells(world, 1, "effect");
        world_run(world, 100);
        gossip_stats(world_gossip(world, 2), &stats);
    }
    assert_in_range(stats.held_events, 1, 10);
    lose_everything(world, 0);
    lose_everything(world, 1);
    world_heal(world);
    world_run(world, 3 * STORY_MINUTE_MS);
    gossip_stats(world_gossip(world, 2), &stats);
    assert_in_range(stats.held_events, 1, 10);
    /* Each asks one peer every half minute and its neighbour every 20 s, and the third one more. */
    assert_in_range(datagrams_in(world, 2 * STORY_MINUTE_MS), 12, 84);
    story_end(story);
}

static int take_author_with_events(void *context, const struct gossip_record *record)
{
    if (record->kind == GOSSIP_RECORD_AUTHOR && record->as.author.have > 0)
        *(struct gossip_record *)context = *record;
    return 0;
}

/* D10: a flipped bit has put a floor under events that are all kept. */
STORY(floor_under_what_is_kept, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);
    struct gossip_record author = {.kind = GOSSIP_RECORD_META};
    struct world_node *node = &world->nodes[1];
    struct gossip_store *store;
    struct gossip *gossip;
    struct gossip_options options = {.size = sizeof(options),
                                     .time = &node->time,
                                     .identity = node->identity,
                                     .crypto = world->crypto};

    story_tells(world, 0, "one");
    story_tells(world, 0, "two");
    story_meet(world);
    world_stop(world, 1);
    assert_int_equal(virtual_disk_open_store(node->disk, WORLD_STORE_NAME, GOSSIP_SQLITE_OPEN,
                                             nullptr, 0, &store),
                     GOSSIP_OK);
    assert_int_equal(store->ops->load(store, take_author_with_events, &author), 0);
    assert_true(author.as.author.have == 2 && author.as.author.floor == 0);
    author.as.author.floor = 1;
    assert_int_equal(store->ops->save(store, &author, 1), GOSSIP_OK);
    options.store = store;
    assert_int_equal(gossip_create(&options, &gossip), GOSSIP_ERR_DAMAGED);
    author.as.author.floor = 0;
    assert_int_equal(store->ops->save(store, &author, 1), GOSSIP_OK);
    store->ops->close(store);
    world_start(world, 1);
    story_meet(world);
    story_end(story);
}

static int refuse_side(struct gossip_store *, const struct gossip_side *)
{
    return GOSSIP_ERR_FULL;
}

/* D7: a node that has to open an epoch has room for its events, and none for the side file that
 * names it. Nothing is written, it runs on, and does so when there is room. */
STORY(no_room_for_the_side_file, .stores = ON_SQLITE)
{
    static struct gossip_store_ops ops;
    struct world *world = story_begin(story, 2);
    const struct gossip_store_ops *before;
    struct gossip_store *store;

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    assert_true(world_copy_back(world, 0));
    world_start(world, 0);
    story_meet(world);
    store = &world->nodes[0].watched.base;
    before = store->ops;
    ops = *before;
    ops.write_side = refuse_side;
    store->ops = &ops;
    assert_int_equal(world_tell(world, 0, "refused"), 0);
    assert_int_equal(world_state(world, 0), WORLD_UP);
    assert_true(story_stats(world, 0).read_only);
    assert_int_equal(epochs(world, 0), 1);
    store->ops = before;
    while (story_stats(world, 0).read_only && world_is_sound(world))
        world_run(world, 100);
    assert_int_equal(story_tells(world, 0, "next"), 2);
    assert_int_equal(epochs(world, 0), 2);
    story_meet(world);
    assert_string_equal(story_log(world, 1), "old  next");
    story_end(story);
}

/* D13: nobody is there to ask. What nobody has seen is gone; it goes on under a new epoch all the
 * same, as soon as it has waited. */
STORY(restored_alone, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);
    uint64_t began;

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 1);
    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    story_tells(world, 0, "forgotten");
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    assert_true(world_copy_back(world, 0));
    world_start(world, 0);
    began = world_now(world);
    assert_int_equal(story_tells(world, 0, "next"), 2);
    assert_true(world_now(world) - began >= GOSSIP_ALONE_AFTER_MS);
    assert_int_equal(epochs(world, 0), 2);
    assert_string_equal(story_log(world, 0), "old  next");
    world_start(world, 1);
    story_meet(world);
    assert_string_equal(story_log(world, 1), "old  next");
    story_end(story);
}

/* D13: what it had said turns up only after it has gone on: it is of the old epoch, and in nobody's
 * way. */
STORY(restored_and_peers_come_later, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    story_tells(world, 0, "remembered");
    story_meet(world);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    story_part_all(world);
    assert_true(world_copy_back(world, 0));
    world_start(world, 0);
    story_tells(world, 0, "next");
    story_meet(world);
    world_run(world, STORY_MINUTE_MS);
    for (unsigned i = 0; i < 3; i++) {
        assert_non_null(strstr(story_log(world, i), "remembered"));
        assert_non_null(strstr(story_log(world, i), "next"));
        assert_string_equal(story_log(world, i), story_log(world, 0));
    }
    story_end(story);
}

/* A node that only starts again never opens an epoch, whatever was lost of what it had not synced,
 * and does not wait for long where somebody answers. */
STORY(restart_keeps_its_epoch, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    for (unsigned i = 1; i <= 12; i++) {
        uint64_t began;

        assert_int_equal(story_tells(world, 0, "event"), i);
        if (i % 3 == 0)
            world_stop(world, 0);
        else
            world_kill(world, 0, (enum virtual_damage)(i % VIRTUAL_DAMAGES));
        world_start(world, 0);
        began = world_now(world);
        while (start_of(world, 0).state != GOSSIP_START_READY && world_is_sound(world))
            world_run(world, 10);
        assert_true(world_now(world) - began < 5 * STORY_SECOND_MS);
    }
    assert_int_equal(epochs(world, 0), 1);
    story_meet(world);
    story_end(story);
}

/* Whoever joins somebody asks before its first event what is known of it, and has the answer as
 * soon as three datagrams have gone there and back, at 5 to 40 ms each way. */
STORY(first_event_after_an_answer, .stores = ON_SQLITE)
{
    struct world_options options = {.stopped = true};
    struct world *world = story_begin_with(story, 2, &options);
    unsigned quick = 0;

    world_start(world, 0);
    assert_int_equal(story_tells(world, 0, "first"), 1);
    assert_int_equal(world_now(world), 0); /* There is nobody whom it could ask. */
    for (unsigned i = 0; i < 5; i++) {
        uint64_t began = world_now(world);

        world_start(world, 1);
        assert_int_equal(start_of(world, 1).state, GOSSIP_START_ASKING);
        story_tells(world, 1, "first");
        quick += world_now(world) - began < 400;
        world_stop(world, 1);
    }
    assert_true(quick >= 1); /* Where the machine is another one, a double gets time to turn up. */
    story_end(story);
}

/* Each start is in a container made anew on the same files: with another host name, with another
 * machine id, or with none. That is an ordinary restart, with peers in reach and without. */
STORY(container_made_anew, .stores = ON_SQLITE)
{
    constexpr int STARTS = 20;
    struct world *world = story_begin(story, story->seed % 2 == 0 ? 1 : 2);
    bool is_cut_off = story->seed % 4 == 1;

    assert_int_equal(story_tells(world, 0, "event"), 1);
    if (world_nodes(world) > 1)
        story_meet(world);
    if (is_cut_off)
        story_part_all(world);
    for (unsigned i = 1; i <= STARTS; i++) {
        world_stop(world, 0);
        virtual_disk_set_machine(world_disk(world, 0), story->seed % 3 == 0 ? 0 : 1000 + i, i);
        world_start(world, 0);
        assert_int_equal(start_of(world, 0).evidence, 0);
        assert_int_equal(story_tells(world, 0, "event"), i + 1);
    }
    assert_int_equal(epochs(world, 0), 1);
    assert_string_equal(story_clock(world, 0), "{n1:21}");
    story_meet(world);
    story_end(story);
}

/* ---- Riak's issue 679: https://github.com/basho/riak_kv/issues/679 ---- */

constexpr int RIAK_KEPT = 5; /* Events of n1 before its state was lost back to there, */
constexpr int RIAK_LOST = 7; /* and after. */

static int save_one(void *context, const struct gossip_record *record)
{
    struct gossip_store *copy = context;

    return copy->ops->save(copy, record, 1);
}

/* What a memory store holds now, as another one. */
static struct gossip_store *copy_memory(struct gossip_store *store)
{
    struct gossip_store *copy;

    assert_int_equal(gossip_memory_open(&copy), GOSSIP_OK);
    assert_int_equal(store->ops->load(store, save_one, copy), 0);
    assert_int_equal(store->ops->follow(store, 0, save_one, copy), 0);
    return copy;
}

/* n1 publishes, and then loses what it has published since it began. What it had said is with the
 * others. by_copying as in set_back(), where there are files. */
static void lose_state(struct story *story, bool by_copying)
{
    struct world *world = story->world;
    struct gossip_store *copy = nullptr;

    for (unsigned i = 0; i < RIAK_KEPT; i++)
        story_tells(world, 0, "kept");
    story_meet(world);
    world_stop(world, 0);
    if (story->store == WORLD_MEMORY)
        copy = copy_memory(world_store(world, 0));
    else
        world_backup(world, 0);
    world_start(world, 0);
    for (unsigned i = 0; i < RIAK_LOST; i++)
        story_tells(world, 0, "lost");
    story_meet(world);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    if (copy == nullptr) {
        assert_true(by_copying ? world_copy_back(world, 0) : story_restore_unnoticed(world, 0));
        return;
    }
    world_store(world, 0)->ops->close(world_store(world, 0));
    world->nodes[0].store = copy;
    world->nodes[0].disk_is = CHECKER_SET_BACK_UNSEEN;
    world_opt_out(world, 0);
}

/* How many events with this payload node shows, and the dot of the last. */
static unsigned find_events(struct world *world, unsigned node, const char *payload,
                            struct gossip_dot *ret_dot)
{
    struct gossip_event event;
    struct gossip_log *log;
    unsigned count = 0;

    assert_int_equal(gossip_log_open(world_gossip(world, node), GOSSIP_LOG_EVENTS, &log),
                     GOSSIP_OK);
    while (gossip_log_next(log, &event) == 1) {
        if (event.size != strlen(payload) || memcmp(event.data, payload, event.size) != 0)
            continue;
        count++;
        *ret_dot = event.dot;
    }
    gossip_log_close(log);
    return count;
}

/* Everything that n1 ever wrote is shown at every node, each event once; and what it wrote last has
 * a place of its own: with has_asked, after all that it had forgotten, and else beside it. In Riak
 * it came before that, and was thrown away. */
static void nothing_is_dominated(struct story *story, bool has_asked)
{
    struct world *world = story->world;

    for (unsigned i = 0; i < 3; i++) {
        struct gossip *gossip = world_gossip(world, i);
        enum gossip_relation relation;
        struct gossip_dot written;
        struct gossip_dot lost;
        struct gossip_dot kept;

        assert_int_equal(find_events(world, i, "kept", &kept), RIAK_KEPT);
        assert_int_equal(find_events(world, i, "lost", &lost), RIAK_LOST);
        assert_int_equal(find_events(world, i, "written", &written), 1);
        assert_int_not_equal(written.author, lost.author);
        assert_int_equal(gossip_relation(gossip, written, lost, &relation), GOSSIP_OK);
        assert_int_equal(relation, has_asked ? GOSSIP_AFTER : GOSSIP_CONCURRENT);
        assert_int_equal(gossip_relation(gossip, written, kept, &relation), GOSSIP_OK);
        assert_int_equal(relation, GOSSIP_AFTER);
    }
}

/* A node that has lost a part of its state, by corruption or by somebody's mistake, starts again
 * and is written to. There, its counter went on from what was left; the others' clocks covered that
 * number; and the write, acknowledged, was repaired out of existence. */
STORY(riak_679)
{
    struct world *world = story_begin(story, 3);

    lose_state(story, story->seed % 2 == 0);
    world_start(world, 0);
    assert_true(world_publish(world, 0, "written", 7));
    world_run(world, 20 * STORY_SECOND_MS);
    story_meet(world);
    nothing_is_dominated(story, true);
    story_end(story);
}

/* The same, and the node can ask nobody before it writes. That it has forgotten something its files
 * tell. */
STORY(riak_679_alone, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);

    lose_state(story, true);
    story_part_all(world);
    world_start(world, 0);
    story_tells(world, 0, "written");
    story_meet(world);
    nothing_is_dominated(story, false);
    story_end(story);
}

/* The same, and nothing tells it: it does what Riak did, and gives a number a second time. Once it
 * meets the others neither of the two counts, and both are written again. */
STORY(riak_679_unknowing)
{
    struct world *world = story_begin(story, 3);

    lose_state(story, false);
    story_part_all(world);
    world_start(world, 0);
    assert_int_equal(story_tells(world, 0, "written"), RIAK_KEPT + 1);
    story_meet(world);
    world_run(world, STORY_MINUTE_MS);
    story_meet(world);
    for (unsigned i = 0; i < 3; i++) {
        struct gossip_dot dot;

        assert_int_equal(find_events(world, i, "kept", &dot), RIAK_KEPT);
        assert_int_equal(find_events(world, i, "lost", &dot), RIAK_LOST);
        assert_int_equal(find_events(world, i, "written", &dot), 1);
        assert_int_equal(epochs(world, 0), 2);
    }
    story_end(story);
}

/* The side file has gone, or says something else: the old epoch ends. */
STORY(side_file_is_missing, .stores = ON_SQLITE)
{
    struct world_options options = {.unchecked = true}; /* The record knows nothing of this file. */
    struct world *world = story_begin_with(story, 2, &options);

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    if (story->seed % 2 == 0)
        assert_true(virtual_disk_remove(world_disk(world, 0), "node.db.side"));
    else
        assert_true(virtual_disk_flip(world_disk(world, 0), "node.db.side", story->seed % 40, 3));
    world_start(world, 0);
    assert_int_equal(start_of(world, 0).evidence, GOSSIP_EVIDENCE_SIDE);
    story_tells(world, 0, "next");
    assert_int_equal(epochs(world, 0), 2);
    story_meet(world);
    story_end(story);
}

/* D11: the end of the log is damaged, or all of it gone. SQLite takes it for one that ends there,
 * and finds nothing wrong. Of a whole log the side file tells, since the boot went with it; of its
 * last commits the twin, or after a reboot those who have heard of them. Either way the next event
 * is in a new epoch. */
STORY(log_is_damaged, .stores = ON_SQLITE)
{
    struct world_options options = {.unchecked = true}; /* The record knows nothing of this. */
    struct world *world = story_begin_with(story, 2, &options);
    struct virtual_disk *disk = world_disk(world, 0);
    bool is_all = story->seed % 2 == 0;
    bool has_booted = story->seed % 4 < 2;

    story_tells(world, 0, "first");
    story_meet(world);
    world_stop(world, 0);
    world_start(world, 0);
    story_tells(world, 0, "second");
    story_tells(world, 0, "last");
    story_await(world, 1, 0, 3);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    if (is_all)
        assert_true(virtual_disk_remove(disk, "node.db-wal"));
    else
        assert_true(virtual_disk_cut(disk, "node.db-wal",
                                     virtual_disk_size(disk, "node.db-wal") - 1 - story->seed));
    if (has_booted)
        world_reboot(world, 0);
    world_start(world, 0);
    assert_int_equal(start_of(world, 0).evidence, is_all || !has_booted ? GOSSIP_EVIDENCE_SIDE : 0);
    story_tells(world, 0, "next");
    assert_int_equal(epochs(world, 0), 2);
    story_meet(world);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(strncmp(story_log(world, i), "first second last ", 18), 0);
        assert_non_null(strstr(story_log(world, i), " next"));
    }
    story_end(story);
}

/* The side file is renewed before the event that passes its mark is saved. A kill in between is no
 * sign that the store was set back. */
STORY(killed_at_the_mark, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 1);

    for (uint64_t operation = 1 + story->seed % 4; operation < 12; operation += 4) {
        for (unsigned i = 1; i < GOSSIP_LEASE; i++) {
            world_publish(world, 0, "", 0);
            if (i % 128 == 0)
                world_run(world, 1);
        }
        story_tells(world, 0, "at the mark");
        world_publish(world, 0, "past it", 7);
        world_kill_at_work(world, 0, operation, VIRTUAL_DAMAGE_NONE);
        world_start(world, 0);
        assert_int_equal(start_of(world, 0).evidence, 0);
    }
    story_end(story);
}

/* Evidence that was found outlives a crash before it is acted upon. */
STORY(evidence_outlives_a_crash, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    story_tells(world, 0, "old");
    story_meet(world);
    world_stop(world, 0);
    world_backup(world, 0);
    assert_true(world_copy_back(world, 0));
    for (unsigned i = 0; i < 4; i++) {
        world_start(world, 0);
        assert_int_equal(start_of(world, 0).evidence, GOSSIP_EVIDENCE_MOVED);
        world_kill(world, 0, VIRTUAL_DAMAGE_LOST);
    }
    world_start(world, 0);
    story_tells(world, 0, "next");
    assert_int_equal(epochs(world, 0), 2);
    assert_int_equal(start_of(world, 0).evidence, 0);
    story_meet(world);
    story_end(story);
}

/* D14: somebody starts a copy of a node's files beside it, before it or after it, joined to it
 * or to others. The copy tells by itself that it is one, hears of the node in use, and stops before
 * it writes; the other goes on, as the author that it was. */
STORY(cloned, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);
    unsigned original = (unsigned)(story->seed % 3);
    bool is_first = story->seed % 4 == 3;
    unsigned clone;

    story_tells(world, original, "before");
    story_meet(world);
    world_stop(world, original);
    clone = world_clone(world, original);
    assert_int_not_equal(clone, UINT_MAX);
    if (!is_first)
        world_start(world, original);
    if (story->seed % 2 == 0) {
        story_tells(world, original, "between");
        world_run(world, story->seed % 5 * 3 * STORY_SECOND_MS);
    }
    world_start(world, clone);
    assert_int_equal(start_of(world, clone).evidence, GOSSIP_EVIDENCE_MOVED);
    assert_true(world_publish(world, clone, "copy", 4));
    if (is_first) {
        world_run(world, story->seed % 3 * 100);
        world_start(world, original);
    }
    for (unsigned i = 0; i < 20; i++) {
        story_tells(world, original, "on");
        world_run(world, STORY_SECOND_MS);
    }
    assert_int_equal(world_state(world, original), WORLD_UP);
    assert_int_equal(world_state(world, clone), WORLD_DOWN);
    assert_int_equal(world_end_error(world, clone), GOSSIP_ERR_CLONED);
    assert_int_equal(epochs(world, original), 1);
    /* Whoever starts it again hears the same. */
    story_meet(world);
    for (unsigned i = 0; i < 3; i++)
        assert_null(strstr(story_log(world, i), "copy"));
    story_end(story);
}

/* The copy's disk is full when it hears of the other: it cannot save that, and stops all the same.
 */
STORY(cloned_without_room, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);
    unsigned clone;

    story_tells(world, 0, "before");
    story_meet(world);
    world_stop(world, 0);
    clone = world_clone(world, 0);
    assert_int_not_equal(clone, UINT_MAX);
    world_start(world, 0);
    story_meet(world);
    world_isolate(world, clone);
    world_start(world, clone);
    world_run(world, 12 * STORY_SECOND_MS);
    world_fill_disk(world, clone, 0);
    assert_int_equal(world_tell(world, clone, "refused"), 0);
    assert_true(story_stats(world, clone).read_only);
    world_rejoin(world, clone);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_state(world, 0), WORLD_UP);
    assert_int_equal(world_state(world, clone), WORLD_DOWN);
    assert_int_equal(world_end_error(world, clone), GOSSIP_ERR_CLONED);
    story_end(story);
}

/* Only n1 hears a copy that writes, and then the copy is put away. Only the next start of n1 shows
 * whether the events still exist: its save has failed, or it is restored to before them. All nodes
 * must get them if they do, and agree without them if not. */
STORY(clone_is_put_away, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);
    bool is_restored = story->seed % 3 == 0;
    enum virtual_operation failing = story->seed % 3 == 1 ? VIRTUAL_WRITE : VIRTUAL_SYNC;
    bool is_kept;
    unsigned clone;

    story_tells(world, 2, "before");
    story_meet(world);
    world_stop(world, 1);
    world_stop(world, 2);
    clone = world_clone(world, 2);
    world_start(world, clone);
    world_run(world, STORY_MINUTE_MS);
    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    world_run(world, STORY_MINUTE_MS);
    if (!is_restored)
        world_fail_disk(world, 0, failing, 1, UINT64_MAX);
    story_tells(world, clone, "copy");
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_state(world, 0), is_restored ? WORLD_UP : WORLD_DOWN);
    world_put_copies_away(world);
    world_stop(world, 0);
    world_fail_disk(world, 0, failing, 0, 0);
    if (is_restored)
        assert_true(story_restore_unnoticed(world, 0));
    world_start(world, 0);
    is_kept = strstr(story_log(world, 0), "copy") != nullptr;
    assert_int_equal(is_kept, !is_restored && failing == VIRTUAL_SYNC);
    world_stop(world, 0);
    world_start(world, 1);
    world_start(world, 2);
    assert_int_equal(world_agrees(world), !is_kept);
    world_start(world, 0);
    story_meet(world);
    assert_int_equal(strstr(story_log(world, 1), "copy") != nullptr, is_kept);
    story_end(story);
}

/* D14: a node was moved to another machine by copying its files, and is in use there. The old
 * machine boots: its node has no sign of being old, and yields all the same. */
STORY(old_copy_starts, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 3);
    unsigned moved;

    story_tells(world, 0, "before");
    story_meet(world);
    world_stop(world, 0);
    moved = world_clone(world, 0);
    assert_int_not_equal(moved, UINT_MAX);
    world_start(world, moved);
    for (unsigned i = 0; i < 3; i++)
        story_tells(world, moved, "in-use");
    world_run(world, story->seed * STORY_SECOND_MS / 2);
    world_start(world, 0);
    world_run(world, 20 * STORY_SECOND_MS);
    assert_int_equal(world_state(world, moved), WORLD_UP);
    assert_int_equal(world_state(world, 0), WORLD_DOWN);
    assert_int_equal(world_end_error(world, 0), GOSSIP_ERR_CLONED);
    story_tells(world, moved, "still");
    story_meet(world);
    story_end(story);
}

/* Both have been in use for long when the network is whole again: one of them goes on, and nothing
 * is lost of what the other has told anybody. */
STORY(cloned_in_a_split, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 4);
    unsigned clone;

    story_tells(world, 0, "before");
    story_meet(world);
    world_stop(world, 0);
    clone = world_clone(world, 0);
    assert_int_not_equal(clone, UINT_MAX);
    for (unsigned i = 0; i < 2; i++)
        story_unlink(world, i, 2), story_unlink(world, i, 3), story_unlink(world, i, clone);
    world_start(world, 0);
    world_run(world, story->seed * STORY_SECOND_MS);
    world_start(world, clone);
    for (unsigned i = 0; i < 5; i++) {
        story_tells(world, 0, "here");
        story_tells(world, clone, "there");
        world_run(world, STORY_MINUTE_MS);
    }
    world_heal(world);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_int_equal(world_state(world, 0), WORLD_UP); /* It has run for longer. */
    assert_int_equal(world_state(world, clone), WORLD_DOWN);
    story_meet(world);
    for (unsigned i = 0; i < 4; i++) {
        struct gossip_dot dot;

        assert_int_equal(find_events(world, i, "here", &dot), 5);
        assert_int_equal(find_events(world, i, "there", &dot), 5);
    }
    story_end(story);
}

/* The first version marked a node that had heard of a double, the original too, and refused to
 * start it ever again. It starts, and goes on where no double is there. */
STORY(marked_as_cloned, .stores = ON_SQLITE)
{
    const struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                         .as.meta = {.name = "cloned", .number = 1}};
    struct world *world = story_begin(story, 2);

    story_tells(world, 0, "before");
    story_meet(world);
    assert_int_equal(world_store(world, 0)->ops->save(world_store(world, 0), &record, 1),
                     GOSSIP_OK);
    for (unsigned i = 0; i < 3; i++) {
        uint64_t began;

        world_stop(world, 0);
        world_start(world, 0);
        began = world_now(world);
        story_tells(world, 0, "after");
        assert_true(i > 0 || world_now(world) - began > STORY_SECOND_MS);
    }
    assert_int_equal(epochs(world, 0), 1);
    story_meet(world);
    story_end(story);
}

/* The snapshot is older than the node's first event. Its user removes the side file to tell it. */
STORY(side_file_is_missing_before_the_first_event, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);

    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    story_await(world, 1, 0, story_tells(world, 0, "forgotten"));
    world_stop(world, 0);
    story_part_all(world);
    assert_true(story_restore_unnoticed(world, 0));
    assert_true(virtual_disk_remove(world_disk(world, 0), "node.db.side"));
    world_start(world, 0);
    assert_int_equal(start_of(world, 0).evidence, GOSSIP_EVIDENCE_SIDE);
    story_tells(world, 0, "next");
    story_meet(world);
    assert_int_equal(story_stats(world, 1).forks_proven, 0);
    story_end(story);
}

int main(int argc, char **argv)
{
    if (argc > 1)
        cmocka_set_test_filter(argv[1]); /* One story: its name, with * and ?. */
    return STORIES_RUN();
}
