/*
 * Lists keys: by level, by pattern, and by their kind of conflict.
 */
#include "gossip/values.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/glob.h"
#include "gossip/base/options.h"
#include "gossip/base/small_limits.h"
#include "gossip/library/reads/census.h"
#include "gossip/library/reads/reader.h"
#include "gossip/library/reads/values.h"

constexpr size_t LOOK_AT_ONCE = SHIPPED_OR_SMALL(256, 3);

struct gossip_listing {
    struct gossip *gossip;
    struct gossip_values *values;
    uint64_t delivery; /* The last one at the opening. */
    uint64_t conflicts;
    bool with_values;
    bool awaits_census; /* That is quicker than to read the keys. */
    bool has_key;       /* values stands at a key that is still to be looked at. */
    size_t prefix_size;
    struct writer first;
    char start[GOSSIP_VALUE_KEY_MAX + 1]; /* All keys that can be shown begin with it. */
    char delimiter[GOSSIP_VALUE_KEY_MAX + 1];
    char match[GOSSIP_VALUE_KEY_MAX + 1];
    char folder[GOSSIP_VALUE_KEY_MAX + 1];
};

void gossip_listing_close(struct gossip_listing *listing)
{
    if (listing == nullptr)
        return;
    gossip_values_close(listing->values);
    free(listing->first.data);
    free(listing);
}

static bool copy_text(const char *text, char ret_text[GOSSIP_VALUE_KEY_MAX + 1])
{
    if (text != nullptr && strlen(text) > GOSSIP_VALUE_KEY_MAX)
        return false;
    if (text != nullptr)
        memcpy(ret_text, text, strlen(text) + 1);
    return true;
}

/* The length of the folder in which key lies; 0: there is none. */
static size_t folder_size(const struct gossip_listing *listing, const char *key)
{
    const char *end = listing->delimiter[0] == '\0' || strlen(key) < listing->prefix_size
                          ? nullptr
                          : strstr(key + listing->prefix_size, listing->delimiter);

    return end == nullptr ? 0 : (size_t)(end - key) + strlen(listing->delimiter);
}

/* The letters with which a pattern begins narrow the search as a prefix does. */
static void use_pattern(struct gossip_listing *listing)
{
    size_t size = strcspn(listing->match, "*?[\\");

    if (size > listing->prefix_size &&
        memcmp(listing->match, listing->start, listing->prefix_size) == 0)
        memcpy(listing->start, listing->match, size);
}

static int begin(struct gossip_listing *listing, const struct gossip_listing_query *query)
{
    int error;

    if (!copy_text(query->prefix, listing->start) || !copy_text(query->match, listing->match) ||
        !copy_text(query->delimiter, listing->delimiter) ||
        query->conflicts > GOSSIP_CONFLICT_ANY ||
        (query->match != nullptr && query->match[0] == '\0') ||
        (query->delimiter != nullptr && query->delimiter[0] == '\0'))
        return GOSSIP_ERR_INVALID;
    listing->prefix_size = strlen(listing->start);
    use_pattern(listing);
    error = gossip_values_open(listing->gossip,
                               &(struct gossip_query){.size = sizeof(struct gossip_query),
                                                      .key = listing->start,
                                                      .match = GOSSIP_MATCH_PREFIX,
                                                      .after = query->after,
                                                      .partial = query->partial},
                               &listing->values);
    if (error < 0)
        return error;
    if (query->after != nullptr && query->after[0] != '\0' &&
        strncmp(query->after, listing->start, listing->prefix_size) == 0 &&
        folder_size(listing, query->after) == strlen(query->after))
        values_pass_folder(listing->values, strlen(query->after));
    listing->delivery = listing->gossip->node->delivery;
    listing->awaits_census =
        query->conflicts != 0 && (listing->start[0] == '\0' || census_is_near(listing->gossip));
    return GOSSIP_OK;
}

int gossip_listing_open(struct gossip *gossip, const struct gossip_listing_query *given,
                        struct gossip_listing **ret_listing)
{
    struct gossip_listing_query query;
    struct gossip_listing *listing;
    int error;

    if (!options_read(&query, sizeof(query), sizeof(query), given))
        return GOSSIP_ERR_INVALID;
    listing = calloc(1, sizeof(*listing));
    if (listing == nullptr)
        return GOSSIP_ERR_NOMEM;
    listing->gossip = gossip;
    listing->conflicts = query.conflicts;
    listing->with_values = query.with_values != 0;
    error = begin(listing, &query);
    if (error < 0)
        gossip_listing_close(listing);
    else
        *ret_listing = listing;
    return error;
}

/* Moves to the next key that may be shown. Returns 1, or 0 at the end. */
static int step(struct gossip_listing *listing)
{
    const char *last = values_rewind(listing->values);
    bool has_begun = strcmp(last, listing->start) >= 0;
    const char *key;
    int error;

    if (listing->conflicts == 0 || !census_has_conflicts(listing->gossip, listing->delivery))
        return values_step(listing->values);
    key = census_next_conflict(listing->gossip, has_begun ? last : listing->start, has_begun);
    if (key == nullptr || strncmp(key, listing->start, strlen(listing->start)) != 0)
        return 0;
    error = values_jump(listing->values, key);
    return error < 0 ? error : 1;
}

/* Returns the enum gossip_conflict of a key that has values. */
static int find_conflict(struct gossip_listing *listing)
{
    struct gossip_value value = {.size = sizeof(value)};
    struct writer *first = &listing->first;
    bool differs = false;
    int found = 0;

    if (values_have_delete(listing->values))
        return GOSSIP_CONFLICT_DELETE;
    if (values_count(listing->values) == 1)
        return GOSSIP_CONFLICT_NONE;
    *first = (struct writer){.data = first->data, .capacity = first->capacity};
    while (!differs && (found = gossip_values_next(listing->values, &value)) > 0) {
        if (value.index == 0 && value.data_size > 0) {
            writer_reserve(first, value.data_size);
            write_bytes(first, value.data, value.data_size);
        }
        if (first->failed)
            return GOSSIP_ERR_NOMEM;
        differs = value.data_size != first->size ||
                  (first->size > 0 && memcmp(value.data, first->data, first->size) != 0);
    }
    return found < 0 ? found : differs ? GOSSIP_CONFLICT_DIFFERENT : GOSSIP_CONFLICT_EQUAL;
}

/* Returns 1 if the present key is to be shown, by itself or as a folder. */
static int look(struct gossip_listing *listing, struct gossip_listed *ret_listed)
{
    const char *key = values_rewind(listing->values);
    size_t size = folder_size(listing, key);
    bool fits = listing->match[0] == '\0' || glob_fits(listing->match, key);
    int result = fits ? values_look(listing->values, listing->with_values) : 0;

    if (result <= 0 || values_count(listing->values) == 0)
        return result < 0 ? result : 0;
    result = find_conflict(listing);
    if (result < 0 || (listing->conflicts != 0 && (listing->conflicts & (unsigned)result) == 0))
        return result < 0 ? result : 0;
    if (size > 0) {
        memcpy(listing->folder, key, size);
        listing->folder[size] = '\0';
        values_pass_folder(listing->values, size);
        ret_listed->key = listing->folder;
        ret_listed->is_folder = true;
        return 1;
    }
    ret_listed->key = values_rewind(listing->values);
    ret_listed->conflict = (enum gossip_conflict)result;
    ret_listed->count = values_count(listing->values);
    ret_listed->values = listing->with_values ? listing->values : nullptr;
    return 1;
}

int gossip_listing_next(struct gossip_listing *listing, struct gossip_listed *ret_listed)
{
    struct gossip_listed listed = {.size = sizeof(listed)};
    int found = ret_listed->size < sizeof(listed) ? GOSSIP_ERR_INVALID : GOSSIP_OK;

    if (found >= 0 && listing->awaits_census &&
        !census_has_conflicts(listing->gossip, listing->delivery))
        found = census_work(listing->gossip);
    if (found != 0)
        return found < 0 ? found : GOSSIP_ERR_INDEXING;
    listing->awaits_census = false;
    for (size_t i = 0; i < LOOK_AT_ONCE; i++) {
        if (!listing->has_key && (found = step(listing)) <= 0)
            return found;
        found = listing->has_key ? values_jump(listing->values, values_rewind(listing->values)) : 0;
        if (found >= 0)
            found = look(listing, &listed);
        listing->has_key = found < 0;
        if (found > 0)
            options_write(ret_listed, &listed, sizeof(listed));
        if (found != 0)
            return found;
    }
    return GOSSIP_ERR_INDEXING;
}
