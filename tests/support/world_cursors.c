/* Holds short cursors against their long forms: at other nodes, later, and however few the authors.
 */
#include "tests/support/worlds.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/service.h"
#include "gossip/members/short_token.h"

/* A reader skips what the entries cover, so it may use no entry that the long form lacks. */
static int compare(struct world_node *node, const struct cursor_forms *forms, bool is_writer)
{
    struct token found = {};
    int error = short_token_expand(node->gossip->node, &forms->brief, &found);
    const struct token *used = error < 0 ? &forms->brief : &found;
    size_t same = 0;

    if (error < 0 && error != GOSSIP_ERR_NOT_FOUND)
        return error;
    for (size_t i = 0; i < forms->whole.count && same < used->count; i++) {
        const struct token_entry *a = &forms->whole.entries[i];
        const struct token_entry *b = &used->entries[same];

        same += a->seq == b->seq && memcmp(a->id, b->id, TOKEN_ID_SIZE) == 0 &&
                memcmp(a->head, b->head, TOKEN_HEAD_SIZE) == 0;
    }
    if (same < used->count || ((error >= 0 || is_writer) && same < forms->whole.count))
        checker_report(node->world->checker, INVARIANT_VALUES,
                       "a short cursor covers other events at n%u than its long form",
                       node->number + 1);
    node->world->stats.short_cursors += forms->brief.count < forms->whole.count;
    token_clear(&found);
    return GOSSIP_OK;
}

/* Tries earlier short cursors at node, and keeps one for this long cursor. Errors of its store. */
static int check_cursors(struct world_node *node, const char *cursor)
{
    const uint8_t *cluster = gossip_identity_cluster(node->identity);
    struct world *world = node->world;
    struct cursor_forms *own = &world->cursors[node->number % WORLD_CURSORS];
    char *text = nullptr;
    int error = GOSSIP_OK;

    for (size_t i = 0; i < WORLD_CURSORS && error >= 0; i++)
        if (world->cursors[i].brief.count > 0)
            error = compare(node, &world->cursors[i], false);
    token_clear(&own->whole);
    token_clear(&own->brief);
    if (error >= 0)
        error = token_decode(TOKEN_CURSOR, cluster, cursor, &own->whole, nullptr);
    if (error >= 0)
        error = short_token_make(node->gossip->node, &own->whole, cursor, &text);
    if (error >= 0)
        error = token_decode(TOKEN_CURSOR, cluster, text, &own->brief, nullptr);
    if (error >= 0)
        error = compare(node, own, true);
    free(text);
    return error == GOSSIP_ERR_NOT_FOUND ? GOSSIP_OK : error;
}

char *world_cursor(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];
    char *cursor;
    int error;

    if (!world_can_read(node) || !world_end_read(node, gossip_cursor(node->gossip, &cursor)))
        return nullptr;
    if (world_checker_of(node) == nullptr)
        return cursor;
    checker_read_cursor(world->checker, number, cursor);
    error = check_cursors(node, cursor);
    if (error >= 0 || world_end_read(node, error))
        return cursor;
    free(cursor);
    return nullptr;
}
