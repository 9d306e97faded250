#include "gossip/library/reads/census.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/small_limits.h"
#include "gossip/library/readable.h"
#include "gossip/library/reads/reader.h"
#include "gossip/library/reads/values.h"

constexpr size_t KEYS_AT_ONCE = SHIPPED_OR_SMALL(256, 3);
constexpr size_t EVENTS_AT_ONCE = SHIPPED_OR_SMALL(32, 2);
/* To follow an event costs about as much as to count so many keys. */
constexpr uint64_t EVENT_COST = 8;
constexpr uint64_t EVENTS_ALWAYS_FOLLOWED = 1024;
/* Beyond this, a listing finds the conflicts by reading all keys. */
constexpr size_t CONFLICT_BYTES_MAX = SHIPPED_OR_SMALL(8 << 20, 128);

struct conflict {
    bool has_several; /* Else it has one value, beside a delete. */
    char key[];
};

struct census {
    bool has_count;
    struct census_count count;
    uint64_t revision;            /* As of revision_of(), when the last pass began. */
    struct gossip_values *before; /* Those that count is of; NULL if the next pass reads all. */

    /* The pass that is under way. */
    struct gossip_values *now; /* NULL: there is none. */
    struct census_count so_far;
    uint64_t followed; /* The last event that it has looked at. */
    bool is_rough;     /* Pruning has made it read some keys as of a later moment. */

    struct conflict **conflicts; /* Ascending. */
    size_t conflict_count;
    size_t conflict_capacity;
    size_t conflict_bytes;
    bool has_all_conflicts;
};

static void forget_conflicts(struct census *census)
{
    while (census->conflict_count > 0)
        free(census->conflicts[--census->conflict_count]);
    census->conflict_bytes = 0;
    census->has_all_conflicts = false;
}

/* The next pass reads all keys. */
static void lose_track(struct census *census)
{
    gossip_values_close(census->before);
    gossip_values_close(census->now);
    census->before = census->now = nullptr;
}

void census_destroy(struct census *census)
{
    if (census == nullptr)
        return;
    lose_track(census);
    forget_conflicts(census);
    free(census->conflicts);
    free(census);
}

/* Returns the conflict of key, or NULL. ret_place gets how many come before key. */
static struct conflict *find_conflict(const struct census *census, const char *key,
                                      size_t *ret_place)
{
    size_t low = 0;

    for (size_t high = census->conflict_count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (strcmp(census->conflicts[middle]->key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    *ret_place = low;
    return low < census->conflict_count && strcmp(census->conflicts[low]->key, key) == 0
               ? census->conflicts[low]
               : nullptr;
}

static struct conflict *add_conflict(struct census *census, size_t place, const char *key)
{
    struct conflict **items = array_reserve(census->conflicts, &census->conflict_capacity,
                                            census->conflict_count + 1, sizeof(struct conflict *));
    struct conflict *conflict = nullptr;

    census->conflicts = items != nullptr ? items : census->conflicts;
    census->conflict_bytes += strlen(key) + 3 * sizeof(char *);
    if (items == nullptr || census->conflict_bytes > CONFLICT_BYTES_MAX ||
        (conflict = malloc(sizeof(*conflict) + strlen(key) + 1)) == nullptr) {
        forget_conflicts(census);
        return nullptr;
    }
    memmove(items + place + 1, items + place,
            (census->conflict_count++ - place) * sizeof(struct conflict *));
    memcpy(conflict->key, key, strlen(key) + 1);
    return items[place] = conflict;
}

/* Counts the key at which census->now stands. */
static void count_key(struct census *census)
{
    const char *key = values_rewind(census->now);
    size_t count = values_count(census->now);
    bool is_conflict = count > 1 || (count > 0 && values_have_delete(census->now));
    size_t place;
    struct conflict *known = find_conflict(census, key, &place);

    census->so_far.keys += count > 0;
    census->so_far.conflicts += count > 1;
    if (is_conflict && known == nullptr && census->has_all_conflicts)
        known = add_conflict(census, place, key);
    if (known != nullptr && is_conflict) {
        known->has_several = count > 1;
    } else if (known != nullptr) {
        census->conflict_bytes -= strlen(key) + 3 * sizeof(char *);
        free(known);
        memmove(census->conflicts + place, census->conflicts + place + 1,
                (--census->conflict_count - place) * sizeof(struct conflict *));
    }
}

static int open_values(struct gossip *gossip, const char *after, struct gossip_values **ret_values)
{
    return gossip_values_open(gossip,
                              &(struct gossip_query){.size = sizeof(struct gossip_query),
                                                     .key = "",
                                                     .match = GOSSIP_MATCH_PREFIX,
                                                     .after = after,
                                                     .partial = true},
                              ret_values);
}

/* These two return 1 if they have more to do. */
static int read_all(struct gossip *gossip, struct census *census)
{
    struct gossip_values *later;
    int found = 1;

    for (size_t i = 0; i < KEYS_AT_ONCE && found > 0; i++)
        if ((found = values_step(census->now)) > 0 && (found = values_look(census->now, false)) > 0)
            count_key(census);
    /* A store that prunes fast would never let a pass end that began anew. */
    if (found != GOSSIP_ERR_PRUNED ||
        (found = open_values(gossip, values_rewind(census->now), &later)) < 0)
        return found;
    gossip_values_close(census->now);
    census->now = later;
    census->is_rough = true;
    return 1;
}

/* The store cannot be asked while it shows events, so their keys are copied first. */
struct written {
    uint64_t until;
    size_t count;
    uint64_t deliveries[EVENTS_AT_ONCE];
    char (*keys)[GOSSIP_VALUE_KEY_MAX + 1]; /* Empty: the event has none. */
};

static int note_written(void *context, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    struct written *written = context;
    struct frame frame;

    if (event->delivery > written->until)
        return 1;
    if (event->is_damaged || !frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    if (!frame_copy_key(&frame, written->keys[written->count]))
        written->keys[written->count][0] = '\0';
    written->deliveries[written->count++] = event->delivery;
    return written->count == EVENTS_AT_ONCE;
}

/* A key that was written several times is counted at its last event. */
static int count_again(struct census *census, const char *key, uint64_t delivery)
{
    size_t place;
    const struct conflict *known = find_conflict(census, key, &place);
    int error = values_go_to(census->now, key, 0);
    size_t before;

    if (error < 0 || values_last_delivery(census->now) != delivery ||
        (known == nullptr && (error = values_go_to(census->before, key, 0)) < 0))
        return error;
    before = known == nullptr ? values_count(census->before) : known->has_several ? 2 : 1;
    census->so_far.keys -= before > 0;
    census->so_far.conflicts -= before > 1;
    count_key(census);
    return GOSSIP_OK;
}

static int read_changes(struct gossip *gossip, struct census *census)
{
    struct gossip_node *node = gossip->node;
    struct written written = {.until = census->so_far.delivery,
                              .keys = malloc(EVENTS_AT_ONCE * sizeof(*written.keys))};
    int error = written.keys == nullptr ? GOSSIP_ERR_NOMEM
                : node->floor.marks.last_gone > census->count.delivery
                    ? GOSSIP_ERR_PRUNED
                    : events_follow(&node->contexts, census->followed, note_written, &written);

    for (size_t i = 0; i < written.count && error >= 0; i++) {
        if (written.keys[i][0] != '\0')
            error = count_again(census, written.keys[i], written.deliveries[i]);
        if (error >= 0)
            census->followed = written.deliveries[i];
    }
    free(written.keys);
    return error < 0 ? error : written.count == EVENTS_AT_ONCE;
}

/* Changes when keys can no longer be read as they were. */
static uint64_t revision_of(const struct gossip *gossip)
{
    return values_revision(gossip) + gossip->node->lasting.thinnings + gossip->node->lasting.drops;
}

static bool is_on_track(const struct gossip *gossip)
{
    return gossip->census != nullptr && gossip->census->before != nullptr &&
           gossip->census->revision == revision_of(gossip);
}

bool census_is_current(const struct gossip *gossip)
{
    return is_on_track(gossip) && gossip->census->count.delivery == gossip->node->delivery;
}

bool census_is_near(const struct gossip *gossip)
{
    return is_on_track(gossip) &&
           gossip->node->delivery - gossip->census->count.delivery <=
               EVENTS_ALWAYS_FOLLOWED + gossip->census->count.keys / EVENT_COST;
}

/* During a save, the node counts events that its values do not show yet. */
static int begin_pass(struct gossip *gossip, struct census *census)
{
    int error;

    if (gossip->is_saving)
        return GOSSIP_ERR_INDEXING;
    if (!census_is_near(gossip))
        lose_track(census);
    error = open_values(gossip, nullptr, &census->now);
    if (error < 0)
        return error;
    if (census->before == nullptr) {
        forget_conflicts(census);
        census->has_all_conflicts = true;
    }
    census->so_far = census->before == nullptr ? (struct census_count){} : census->count;
    census->so_far.began_ms = handle_now_ms(gossip);
    census->so_far.delivery = gossip->node->delivery;
    census->followed = census->count.delivery;
    census->revision = revision_of(gossip);
    census->is_rough = false;
    return GOSSIP_OK;
}

static void end_pass(struct census *census)
{
    gossip_values_close(census->before);
    census->before = census->now;
    census->now = nullptr;
    census->count = census->so_far;
    census->has_count = true;
    if (census->is_rough)
        lose_track(census);
}

int census_work(struct gossip *gossip)
{
    struct census *census = gossip->census;
    int result = check_readable(gossip);

    if (census == nullptr && (census = gossip->census = calloc(1, sizeof(*census))) == nullptr)
        return GOSSIP_ERR_NOMEM;
    if (result >= 0 && census_is_current(gossip))
        return 0;
    if (result >= 0 && census->before != nullptr && !is_on_track(gossip))
        lose_track(census);
    if (result >= 0 && census->now == nullptr)
        result = begin_pass(gossip, census);
    if (result >= 0)
        result = (census->before == nullptr ? read_all : read_changes)(gossip, census);
    if (result == 0)
        end_pass(census);
    if (result >= 0 || result == GOSSIP_ERR_INDEXING)
        return result;
    lose_track(census);
    census->has_count = census->has_count && result == GOSSIP_ERR_PRUNED;
    return result == GOSSIP_ERR_PRUNED ? 1 : result;
}

const struct census_count *census_last(const struct gossip *gossip)
{
    return gossip->census != nullptr && gossip->census->has_count ? &gossip->census->count
                                                                  : nullptr;
}

uint64_t census_age_ms(struct gossip *gossip)
{
    return handle_now_ms(gossip) - gossip->census->count.began_ms;
}

bool census_has_conflicts(const struct gossip *gossip, uint64_t delivery)
{
    return is_on_track(gossip) && gossip->census->has_all_conflicts &&
           gossip->census->count.delivery >= delivery;
}

const char *census_next_conflict(const struct gossip *gossip, const char *from, bool is_after)
{
    const struct census *census = gossip->census;
    size_t place;

    if (find_conflict(census, from, &place) != nullptr && is_after)
        place++;
    return place < census->conflict_count ? census->conflicts[place]->key : nullptr;
}

static int count_delete(void *count, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    const uint8_t *bytes;
    struct frame frame;
    size_t size;

    *(uint64_t *)count += !event->is_damaged && frame_read(event->body, event->body_size, &frame) &&
                          key_field_find(&frame, &bytes, &size) &&
                          !payload_find(&frame, &bytes, &size);
    return 1;
}

bool census_meets_deletes(struct gossip *gossip)
{
    constexpr uint64_t SAMPLES = 32;
    constexpr uint64_t DELETES_LEAST = 2048; /* A listing passes so many in about 10 ms. */
    struct gossip_node *node = gossip->node;
    uint64_t first = node->floor.marks.passed;
    uint64_t events = node->delivery - first;
    uint64_t deletes = 0;

    if (check_readable(gossip) < 0 || node->keys == nullptr || events < DELETES_LEAST)
        return false;
    /* The places are uneven, since puts and deletes may alternate. Other reads report an error. */
    for (uint64_t i = 0; i < SAMPLES; i++)
        if (events_follow(&node->contexts, first + events / SAMPLES * i + i * i % 7, count_delete,
                          &deletes) < 0)
            return false;
    return deletes >= SAMPLES / 8 && deletes * events / SAMPLES >= DELETES_LEAST;
}
