/*
 * What authors are called, while nodes are set back and go on in new epochs, apart from each other
 * too: a name that any node has given means the same author at every node, for ever. An observer,
 * which has no events to look at, gives the same names, after a restart too.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/server/node/health/names.h"
#include "gossip/base/splitmix.h"
#include "store/virtual/virtual_operations.h"

constexpr int OBSERVER = 3;
constexpr int NODES = 4;
constexpr int TURNS = 60;
constexpr int CHECK_EVERY = 6;
constexpr int GIVEN_MAX = 512;

static struct {
    char name[GOSSIP_VCLOCK_NAME_MAX];
    uint8_t id[GOSSIP_ID_SIZE];
} given[GIVEN_MAX];
static size_t given_count;
static size_t later; /* Names of epochs that are not the first. */

/* Notes a name that a node gives; whoever has it has it for ever. */
static void give(const char *name, const struct gossip_author *author)
{
    for (size_t i = 0; i < given_count; i++) {
        if (strcmp(given[i].name, name) != 0)
            continue;
        assert_memory_equal(given[i].id, author->id, GOSSIP_ID_SIZE);
        return;
    }
    assert_true(given_count < GIVEN_MAX);
    snprintf(given[given_count].name, sizeof(given[0].name), "%s", name);
    memcpy(given[given_count++].id, author->id, GOSSIP_ID_SIZE);
    later += strchr(name, '#') != nullptr;
}

static uint32_t find_author(struct gossip *gossip, const uint8_t *id)
{
    struct gossip_author author;

    for (uint32_t i = 0; i < gossip_author_count(gossip); i++) {
        assert_int_equal(gossip_author(gossip, i, &author), GOSSIP_OK);
        if (memcmp(author.id, id, GOSSIP_ID_SIZE) == 0 && author.have + author.contested > 0)
            return i;
    }
    return UINT32_MAX;
}

static void look_at(struct gossip *gossip)
{
    struct names *names;

    assert_int_equal(names_of(gossip, &names), GOSSIP_OK);
    for (uint32_t i = 0; i < gossip_author_count(gossip); i++) {
        char name[GOSSIP_VCLOCK_NAME_MAX];
        struct gossip_author author;

        assert_int_equal(gossip_author(gossip, i, &author), GOSSIP_OK);
        if (author.have + author.contested == 0)
            continue; /* Nobody has been told of an event of it. */
        assert_true(gossip_author_name(gossip, i, name, sizeof(name)) > 0);
        give(name, &author);
        /* The command's are the same, with fewer digits. */
        assert_memory_equal(name, names_get(names, i), strlen(names_get(names, i)));
        assert_int_equal(strchr(name, '#') != nullptr, strchr(names_get(names, i), '#') != nullptr);
    }
    for (size_t i = 0; i < given_count; i++) {
        uint32_t expected = find_author(gossip, given[i].id);
        uint32_t found;

        if (expected == UINT32_MAX)
            continue;
        assert_int_equal(gossip_author_find(gossip, given[i].name, strlen(given[i].name), &found),
                         GOSSIP_OK);
        assert_int_equal(found, expected);
        assert_int_equal(names_find(names, given[i].name, strlen(given[i].name), &found, nullptr),
                         GOSSIP_OK);
        assert_int_equal(found, expected);
    }
    names_destroy(names);
}

/* The observer's file has the names that it gives. */
static void look_at_file(struct world *world)
{
    struct file_system *files = &world_disk(world, OBSERVER)->system;
    struct gossip *observer = world_gossip(world, OBSERVER);
    struct explanation explanation;
    static char text[65536];
    size_t size = 0;
    char *clock;

    assert_int_equal(
        files->ops->read(files, "clock.json", (uint8_t *)text, sizeof(text), &size, &explanation),
        GOSSIP_OK);
    assert_int_equal(
        gossip_vclock_to_json(gossip_clock(observer), gossip_author_name, observer, &clock),
        GOSSIP_OK);
    assert_int_equal(size, strlen(clock) + 1); /* It ends with a newline. */
    assert_memory_equal(text, clock, size - 1);
    free(clock);
}

static void disturb(struct splitmix *lots, struct world *world)
{
    unsigned node = (unsigned)splitmix_below(lots, OBSERVER);

    switch (splitmix_below(lots, 8)) {
    case 0: /* Its files tell it, and it goes on in a new epoch. */
        world_kill(world, node, VIRTUAL_DAMAGE_NONE);
        world_copy_back(world, node);
        world_start(world, node);
        break;
    case 1: /* Nothing does: it may fork, and then does so too. */
        world_kill(world, node, VIRTUAL_DAMAGE_NONE);
        story_restore_unnoticed(world, node);
        world_start(world, node);
        break;
    case 2:
        world_isolate(world, node);
        break;
    case 3:
        world_rejoin(world, node);
        break;
    case 4:
        world_kill(world, OBSERVER, VIRTUAL_DAMAGE_NONE);
        world_start(world, OBSERVER);
        break;
    default:
        break;
    }
}

static void tell_later(void)
{
    print_message("names: %zu of later epochs\n", later);
    assert_true(later > 0);
}

STORY(names_last, .then = tell_later)
{
    struct world *world =
        story_begin_with(story, NODES, &(struct world_options){.observers = 1 << OBSERVER});
    struct splitmix lots = {story->seed};

    given_count = 0;
    for (unsigned i = 0; i < OBSERVER; i++)
        story_tells(world, i, "first");
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS));
    for (unsigned i = 0; i < OBSERVER; i++) {
        world_stop(world, i);
        world_backup(world, i);
        world_start(world, i);
    }
    for (int i = 1; i <= TURNS; i++) {
        disturb(&lots, world);
        world_publish(world, (unsigned)splitmix_below(&lots, OBSERVER), "x", 1);
        world_run(world, 200 + splitmix_below(&lots, 12000));
        for (unsigned j = 0; j < NODES && i % CHECK_EVERY == 0; j++)
            if (world_state(world, j) == WORLD_UP)
                look_at(world_gossip(world, j));
        if (i % CHECK_EVERY == 0)
            look_at_file(world);
    }
    for (unsigned i = 0; i < OBSERVER; i++)
        world_rejoin(world, i);
    world_run(world, 2 * STORY_MINUTE_MS);
    for (unsigned i = 0; i < NODES; i++)
        look_at(world_gossip(world, i));
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
