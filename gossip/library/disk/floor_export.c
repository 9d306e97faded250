#include "gossip/library/disk/floor_export.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/floors/give.h"
#include "gossip/floors/prune.h"
#include "gossip/library/handle.h"
#include "gossip/state/museum.h"
#include "gossip/state/outbox.h"

constexpr int SLICE_BYTES = 262144;

int floor_export_find_dropped(struct gossip_node *node, const struct take *take,
                              struct query *query, dropped_visit *visit, void *context)
{
    struct writer page = {};
    int result = give_page(node, query, &page);
    struct reader items = {page.data, page.size, 0, false};
    struct page_item item;
    struct place place;

    if (result >= 0)
        *query = (struct query){0};
    while (result >= 0 && page_next(&items, &item)) {
        if (item.kind == PAGE_NEXT && !query_read(item.bytes, item.size, query))
            result = GOSSIP_ERR_DAMAGED;
        if (item.kind != PAGE_PLACE || !place_read(item.bytes, item.size, &place) ||
            !gossip_vclock_covers_dot(&take->floors,
                                      authors_find(&node->authors, place_author(&place)),
                                      place_seq(&place)))
            continue;
        result = kept_has(kept_taken(node), &place);
        if (result == 0)
            result = visit(context, &place);
    }
    free(page.data);
    return result;
}

/* Whether the floor has pruned events of this author that a cut has taken back. These may have
 * replaced values. */
static bool spans_cut(const struct gossip_node *node, const struct page_author *shown)
{
    const struct author *author = authors_get(&node->authors, shown->last.author);

    return author_is_contested(author, shown->last.seq) && shown->last.seq > author->stored.floor;
}

static bool has_seen(const struct page_author *shown, const struct place *place)
{
    for (size_t i = 0; i < shown->mention_count; i++) {
        const uint8_t *id = shown->mentions + i * PAGE_MENTION_SIZE;

        if (memcmp(id, place_author(place), GOSSIP_ID_SIZE) == 0)
            return get_fixed(id + GOSSIP_ID_SIZE, 8) >= place_seq(place);
    }
    return memcmp(shown->last.author, place_author(place), GOSSIP_ID_SIZE) == 0;
}

/* Whether the floor has a value of the key that counts: 1 or 0. */
static int has_value(const struct gossip_node *node, const char *key)
{
    struct kept_event value = {};
    int found;

    while ((found = kept_next(kept_taken(node), key, &value)) > 0) {
        uint32_t author = authors_find(&node->authors, value.excerpt.author);

        if (!author_is_contested(node->authors.items[author], value.excerpt.seq))
            break;
    }
    kept_event_clear(&value);
    return found;
}

struct naming {
    struct gossip *gossip;
    const struct take *take;
};

static int name_dropped(void *context, const struct place *place)
{
    const struct naming *naming = context;
    const struct gossip_node *node = naming->gossip->node;
    struct gossip_notice notice = {
        .kind = GOSSIP_NOTICE_VALUE_DROPPED,
        .dot = {authors_find(&node->authors, place_author(place)), place_seq(place)}};
    struct writer buffer = {};
    int found = 0;

    for (size_t i = 0; i < naming->take->count && found == 0; i++) {
        struct page_author shown = naming->take->authors[i];

        if (spans_cut(node, &shown) &&
            (found = roster_open_author(naming->take->roster, &buffer, &shown)) >= 0)
            found = has_seen(&shown, place);
    }
    free(buffer.data);
    if (found >= 0)
        found = found == 0 ? 1 : has_value(node, place_key(place));
    if (found == 0)
        notice_push_text(naming->gossip, &notice, place_key(place));
    return found;
}

static bool may_drop_values(const struct gossip_node *node, const struct take *take)
{
    for (size_t i = 0; i < take->count; i++) {
        if (spans_cut(node, &take->authors[i]))
            return node->keys != nullptr;
    }
    return false;
}

/* Returns 1 if the user's retention would still keep this delivery after the floor is taken; else
 * 0. The events that the floor skips count as newer than all that are here. */
static int is_retained(struct gossip *gossip, const struct take *take, uint64_t delivery)
{
    struct gossip_node *node = gossip->node;
    uint64_t skipped = 0;

    if (gossip->options.retention == nullptr)
        return 1;
    for (size_t i = 0; i < take->floors.count; i++) {
        const struct author *author = node->authors.items[take->floors.authors[i]];
        uint64_t last = author_missing(author, take->floors.counters[i]);

        if (last > 0 && skipped < GOSSIP_COUNTER_MAX)
            skipped += last - author_have(author);
    }
    return prune_retains(node, gossip->options.retention, delivery, skipped);
}

static int begin(struct gossip *gossip)
{
    const struct gossip_node *node = gossip->node;
    struct floor_export *state = &gossip->floor_export;

    *state = (struct floor_export){.until = node->delivery};
    for (size_t i = 0; i < node->authors.count; i++) {
        const struct author *author = node->authors.items[i];

        if (author_have(author) > author->stored.floor)
            state->events += author_have(author) - author->stored.floor;
    }
    return gossip_export_open(gossip, GOSSIP_ALL_AUTHORS, &state->archive);
}

static int write_slice(struct gossip *gossip)
{
    struct gossip_saver *saver = gossip->options.saver;
    struct floor_export *state = &gossip->floor_export;
    const char *name = "";
    size_t size = 0;
    int more = 1;

    for (size_t done = 0; done < SLICE_BYTES && more > 0 && state->refused >= 0; done += size) {
        const uint8_t *bytes;

        more = gossip_export_next(state->archive, &bytes, &size);
        if (more >= 0)
            state->refused =
                more > 0 ? saver->ops->write(saver, bytes, size) : saver->ops->finish(saver, &name);
    }
    if (more != 0 || state->refused < 0)
        return more < 0 ? more : state->refused;
    gossip_export_close(state->archive);
    state->archive = nullptr;
    state->is_done = true;
    notice_push_text(
        gossip, &(struct gossip_notice){.kind = GOSSIP_NOTICE_EXPORTED, .number = state->events},
        name);
    return GOSSIP_OK;
}

int floor_export_work(struct gossip *gossip, const struct take *take)
{
    struct gossip_node *node = gossip->node;
    struct floor_export *state = &gossip->floor_export;
    uint64_t last_gone;
    int result;

    if (gossip->options.saver == nullptr || !node_keeps_events(node) || MUSEUM(DROP_UNSAVED))
        return 0;
    if (state->archive != nullptr) {
        result = write_slice(gossip);
        /* The export does not fit on the disk, and only taking the floor can make room. So we skip
         * the export, unless values could be lost. */
        if (state->refused == GOSSIP_ERR_FULL && take->is_forced && room_may_skip_export(gossip) &&
            !may_drop_values(node, take)) {
            floor_export_end(gossip);
            *state = (struct floor_export){.until = node->delivery, .is_done = true};
            return 1;
        }
        return result < 0 ? result : 1;
    }
    if (state->query.kind != 0) {
        result = floor_export_find_dropped(node, take, &state->query, name_dropped,
                                           &(struct naming){gossip, take});
        return result < 0 && result != GOSSIP_ERR_INDEXING ? result : 1;
    }
    /* Another peer may have brought more events below the floor during the export. */
    result = take_last_gone(node, take, &last_gone);
    if (result < 0 || (state->is_done && last_gone <= state->until))
        return result < 0 ? result : 0;
    result = may_drop_values(node, take) && (last_gone > 0 || node->floor.marks.kept > 0);
    if (result == 0 && last_gone > 0)
        result = is_retained(gossip, take, last_gone);
    if (result > 0)
        result = room_has_export(gossip);
    if (result <= 0)
        return result;
    result = begin(gossip);
    if (may_drop_values(node, take))
        state->query.kind = QUERY_PLACES;
    return result < 0 ? result : 1;
}

void floor_export_end(struct gossip *gossip)
{
    if (gossip->floor_export.archive != nullptr) {
        gossip_export_close(gossip->floor_export.archive);
        gossip->options.saver->ops->discard(gossip->options.saver);
    }
    gossip->floor_export = (struct floor_export){};
}
