#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct gossip_publication story_put_of(const char *text, const char *context)
{
    return (struct gossip_publication){.size = sizeof(struct gossip_publication),
                                       .data = text,
                                       .data_size = text == nullptr ? 0 : strlen(text),
                                       .key = STORY_KEY,
                                       .deletes = text == nullptr,
                                       .context = context};
}

int story_try_put(struct world *world, unsigned node, const char *text, const char *context)
{
    const struct gossip_publication put = story_put_of(text, context);

    return world_tell_with(world, node, &put);
}

void story_puts(struct world *world, unsigned node, const char *text)
{
    char *context = world_context(world, node, STORY_KEY);

    assert_non_null(context);
    assert_int_equal(story_try_put(world, node, text, context), GOSSIP_OK);
    free(context);
}

const char *story_values(struct world *world, unsigned node)
{
    static const struct gossip_query query = {
        .size = sizeof(query), .key = STORY_KEY, .partial = true};
    static char text[256];
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    size_t size = 0;
    int found;

    text[0] = '\0';
    assert_true(world_read(world, node, &query, nullptr));
    assert_int_equal(gossip_values_open(world_gossip(world, node), &query, &values), GOSSIP_OK);
    while ((found = gossip_values_next(values, &value)) == 1) {
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s%.*s", size > 0 ? " " : "",
                                 (int)value.data_size, (const char *)value.data);
        assert_true(size < sizeof(text));
    }
    gossip_values_close(values);
    assert_int_equal(found, 0);
    return text;
}

void story_back_up(struct world *world, unsigned node)
{
    world_stop(world, node);
    world_backup(world, node);
    world_start(world, node);
}

void story_set_back(struct world *world, unsigned node)
{
    world_kill(world, node, VIRTUAL_DAMAGE_NONE);
    story_part_all(world);
    world_run(world, STORY_SECOND_MS); /* Datagrams that are on their way would tell it. */
    assert_true(story_restore_unnoticed(world, node));
    world_start(world, node);
}

void story_settle(struct world *world)
{
    story_meet(world);
    world_run(world, STORY_MINUTE_MS);
    story_meet(world);
}
