#include "gossip/values/kept.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"

/* A tombstone is recognised by its size, since no excerpt is that short. A patch is applied in
 * small steps, because each event may dirty another page of the database. */
constexpr int TOMBSTONE_SIZE = 1;
constexpr int APPLIED_AT_ONCE = 64;
constexpr int APPLIED_BYTES = 65536;

/* The links to one seal, as stored: a byte that counts the kept events which use them, and then the
 * links of the event that is farthest from the seal. */
struct shared_links {
    uint8_t key[LINKS_KEY_SIZE];
    struct writer blob;
};

struct kept kept_of(const struct gossip_node *node)
{
    return (struct kept){node->floor.table, (uint32_t)node->floor.marks.side,
                         node->contexts.references};
}

static struct kept unpatched(struct kept kept)
{
    return (struct kept){kept.table, kept.side & ~(uint32_t)SIDE_PATCHED, kept.references};
}

static struct kept other_side(struct kept kept)
{
    return (struct kept){kept.table, unpatched(kept).side ^ 1, kept.references};
}

struct kept kept_spare(const struct gossip_node *node)
{
    return other_side(kept_of(node));
}

/* A taken floor is stored as a patch if we keep events already. A node without a transport stores
 * it whole, because it never runs the sweep that applies a patch. */
struct kept kept_taken(const struct gossip_node *node)
{
    return node->floor.marks.kept > 0 && node->options.transport != nullptr
               ? (struct kept){node->floor.table, kept_of(node).side | SIDE_PATCHED,
                               node->contexts.references}
               : kept_spare(node);
}

void kept_event_clear(struct kept_event *event)
{
    free(event->bytes.data);
    free(event->links.data);
    *event = (struct kept_event){};
}

static struct blob_key key_of(struct kept kept, const struct place *place)
{
    return (struct blob_key){SPACE_KEPT + unpatched(kept).side, place->bytes, place->size};
}

static struct blob_key links_key(struct kept kept, const uint8_t *key)
{
    return (struct blob_key){SPACE_LINKS + unpatched(kept).side, key, LINKS_KEY_SIZE};
}

void kept_name_links(const struct excerpt *excerpt, uint8_t ret_key[LINKS_KEY_SIZE])
{
    memcpy(ret_key, excerpt->author, GOSSIP_ID_SIZE);
    memcpy(ret_key + GOSSIP_ID_SIZE, excerpt->seal, GOSSIP_SIGNATURE_SIZE);
}

bool kept_shares_links(const struct excerpt *excerpt)
{
    return excerpt->seal != nullptr && excerpt->link_count > 0;
}

enum { FOUND_EVENT = 1, FOUND_TOMBSTONE };

static int take_place(void *context, const struct gossip_entry *entry)
{
    if (entry->key_size == 0 || !place_read(entry->key, entry->key_size - 1, context))
        return GOSSIP_ERR_DAMAGED;
    return entry->value_size == TOMBSTONE_SIZE ? FOUND_TOMBSTONE : FOUND_EVENT;
}

static int seek_side(struct kept kept, const struct place *from, struct place *ret_place)
{
    return kept.table->ops->scan(kept.table, SPACE_KEPT + unpatched(kept).side, from->bytes,
                                 from->size, take_place, ret_place);
}

/* Finds the first place at from or behind it. Returns 0, or what is there. */
static int seek(struct kept kept, const struct place *from, struct place *ret_place)
{
    int found = seek_side(kept, from, ret_place);
    struct place place;
    int patch;

    if (found < 0)
        return found;
    patch = kept.side & SIDE_PATCHED ? seek_side(other_side(kept), from, &place) : 0;
    if (patch == 0 || (patch > 0 && found > 0 && place_compare(ret_place, &place) < 0))
        return found > 0;
    if (patch > 0)
        *ret_place = place;
    return patch;
}

/* Ends at a place of another key, unless key is NULL. */
static int next_place(struct kept kept, const char *key, struct place *place)
{
    int found;

    do {
        struct place from = *place;

        if (from.size > 0)
            from.bytes[from.size++] = UINT8_MAX; /* Skip all chunks of the blob at this place. */
        found = seek(kept, &from, place);
        if (found > 0 && place_compare(place, &from) <= 0)
            return GOSSIP_ERR_DAMAGED;
        if (found > 0 && key != nullptr && strcmp(key, place_key(place)) != 0)
            return 0;
    } while (found == FOUND_TOMBSTONE);
    return found;
}

int kept_next_place(struct kept kept, struct place *place)
{
    return next_place(kept, nullptr, place);
}

struct visitor {
    kept_place_visit *visit;
    void *context;
};

static int visit_first_chunk(void *context, const struct gossip_entry *entry)
{
    const struct visitor *visitor = context;
    struct place place;
    int found = take_place(&place, entry);

    if (found < 0)
        return found;
    return entry->key[entry->key_size - 1] == 0 ? visitor->visit(visitor->context, &place) : 0;
}

int kept_visit_places(struct kept kept, kept_place_visit *visit, void *context)
{
    struct place place = {};
    int result = GOSSIP_OK;

    if ((kept.side & SIDE_PATCHED) == 0)
        return kept.table->ops->scan(kept.table, SPACE_KEPT + kept.side, place.bytes, 0,
                                     visit_first_chunk, &(struct visitor){visit, context});
    while (result >= 0 && (result = kept_next_place(kept, &place)) > 0)
        result = visit(context, &place);
    return result;
}

int kept_has(struct kept kept, const struct place *place)
{
    struct place next;
    int found = seek(kept, place, &next);

    return found <= 0 ? found : found == FOUND_EVENT && place_compare(place, &next) == 0;
}

int kept_get(struct kept kept, struct kept_event *event)
{
    int found = kept.side & SIDE_PATCHED
                    ? blob_get(kept.table, key_of(other_side(kept), &event->place), &event->bytes)
                    : 0;
    int error;

    if (found > 0 && event->bytes.size == TOMBSTONE_SIZE)
        return 0;
    if (found == 0)
        found = blob_get(kept.table, key_of(kept, &event->place), &event->bytes);
    error = found > 0 ? references_unpack_blob(kept.references, &event->bytes) : found;
    if (error < 0)
        return error;
    if (found > 0 && !excerpt_read(event->bytes.data, event->bytes.size, &event->excerpt))
        return GOSSIP_ERR_DAMAGED;
    return found;
}

int kept_next(struct kept kept, const char *key, struct kept_event *event)
{
    static const uint8_t least[GOSSIP_ID_SIZE];
    int found;

    if (key != nullptr && event->place.size == 0)
        place_make(key, least, 0, &event->place);
    found = next_place(kept, key, &event->place);
    if (found <= 0)
        return found;
    found = kept_get(kept, event);
    return found == 0 ? GOSSIP_ERR_DAMAGED : found;
}

int kept_get_links(struct kept kept, struct kept_event *event)
{
    size_t size = event->excerpt.link_count * PROOF_LINK_SIZE;
    uint8_t key[LINKS_KEY_SIZE];
    int error;

    if (!kept_shares_links(&event->excerpt))
        return GOSSIP_OK;
    kept_name_links(&event->excerpt, key);
    error = blob_get(kept.table, links_key(kept, key), &event->links);
    if (error >= 0 && event->links.size <= size && (kept.side & SIDE_PATCHED))
        error = blob_get(kept.table, links_key(other_side(kept), key), &event->links);
    if (error < 0)
        return error;
    if (event->links.size <= size)
        return GOSSIP_ERR_DAMAGED;
    event->excerpt.links = event->links.data + event->links.size - size;
    return GOSSIP_OK;
}

/* Finds the links of an excerpt's seal as they are after the changes so far; empty if there are
 * none. */
static int find_links(struct kept_changes *changes, const struct excerpt *excerpt,
                      struct writer **ret_blob)
{
    struct shared_links *links = array_reserve(changes->links, &changes->link_capacity,
                                               changes->link_count + 1, sizeof(*links));
    struct shared_links *added;

    if (links == nullptr)
        return GOSSIP_ERR_NOMEM;
    changes->links = links;
    added = &links[changes->link_count];
    kept_name_links(excerpt, added->key);
    while (memcmp(links->key, added->key, LINKS_KEY_SIZE) != 0)
        links++;
    *ret_blob = &links->blob;
    if (links != added)
        return GOSSIP_OK;
    changes->link_count++;
    added->blob = (struct writer){};
    return blob_get(changes->kept.table, links_key(changes->kept, added->key), &added->blob);
}

int kept_add_links(struct kept_changes *changes, const struct excerpt *excerpt, uint8_t users)
{
    size_t size = excerpt->link_count * PROOF_LINK_SIZE;
    struct writer *blob;
    int error = find_links(changes, excerpt, &blob);

    if (error < 0)
        return error;
    writer_reserve(blob, 1 + size);
    if (blob->size == 0)
        write_fixed(blob, 0, 1);
    if (blob->failed)
        return GOSSIP_ERR_NOMEM;
    blob->data[0] += users;
    if (blob->size <= size) {
        blob->size = 1;
        write_bytes(blob, excerpt->links, size);
    }
    return GOSSIP_OK;
}

uint64_t kept_summand(const struct place *place)
{
    static const uint8_t key[GOSSIP_SHORT_KEY_SIZE];

    return gossip_short_hash(key, place->bytes, place->size);
}

int kept_repack(struct kept_changes *changes, struct kept_event *event)
{
    size_t size = event->bytes.size;
    int error;

    if (!references_pack(changes->kept.references, event->excerpt.frame.new_count))
        return GOSSIP_OK;
    error = references_pack_blob(changes->kept.references, &event->bytes);
    return error < 0 ? error
                     : blob_put(&changes->table, key_of(changes->kept, &event->place),
                                &event->bytes, size);
}

int kept_add_bare(struct kept_changes *changes, const struct place *place,
                  const struct excerpt *excerpt)
{
    struct excerpt stored = *excerpt;
    struct writer blob = {};
    int error;

    if (kept_shares_links(excerpt))
        stored.links = nullptr;
    excerpt_write(&stored, &blob);
    error = references_pack(changes->kept.references, excerpt->frame.new_count)
                ? references_pack_blob(changes->kept.references, &blob)
                : GOSSIP_OK;
    if (error >= 0)
        error = blob_put(&changes->table, key_of(changes->kept, place), &blob, 0);
    free(blob.data);
    changes->growth++;
    changes->bytes += (int64_t)excerpt->frame.fields_size;
    changes->sum += kept_summand(place);
    return error;
}

int kept_add(struct kept_changes *changes, const struct place *place, const struct excerpt *excerpt)
{
    int error = kept_add_bare(changes, place, excerpt);

    return error < 0 || !kept_shares_links(excerpt) ? error : kept_add_links(changes, excerpt, 1);
}

int kept_remove(struct kept_changes *changes, const struct kept_event *event)
{
    struct writer *blob;
    int error =
        blob_remove(&changes->table, key_of(changes->kept, &event->place), event->bytes.size);

    changes->growth--;
    changes->bytes -= (int64_t)event->excerpt.frame.fields_size;
    changes->sum -= kept_summand(&event->place);
    if (error < 0 || !kept_shares_links(&event->excerpt))
        return error;
    error = find_links(changes, &event->excerpt, &blob);
    if (error < 0)
        return error;
    if (blob->size == 0 || blob->data[0] == 0)
        return GOSSIP_ERR_DAMAGED;
    blob->data[0]--;
    return GOSSIP_OK;
}

int kept_add_tombstone(struct kept_changes *changes, const struct place *place)
{
    uint8_t bytes[TOMBSTONE_SIZE] = {};

    return blob_put(&changes->table, key_of(changes->kept, place),
                    &(struct writer){.data = bytes, .size = sizeof(bytes)}, 0);
}

static int take_links_key(void *context, const struct gossip_entry *entry)
{
    if (entry->key_size != LINKS_KEY_SIZE + 1 || entry->key[LINKS_KEY_SIZE] != 0 ||
        entry->value_size == 0)
        return GOSSIP_ERR_DAMAGED;
    memcpy(context, entry->key, LINKS_KEY_SIZE);
    return 1;
}

int kept_next_links(struct kept kept, bool is_first, uint8_t key[LINKS_KEY_SIZE])
{
    uint8_t from[LINKS_KEY_SIZE + 1] = {[LINKS_KEY_SIZE] = UINT8_MAX}; /* Behind its chunks. */

    if (!is_first)
        memcpy(from, key, LINKS_KEY_SIZE);
    return kept.table->ops->scan(kept.table, SPACE_LINKS + kept.side, from,
                                 is_first ? 0 : sizeof(from), take_links_key, key);
}

static int move_links(struct kept_changes *changes, struct writer *blob)
{
    struct kept patch = other_side(changes->kept);
    uint8_t key[LINKS_KEY_SIZE];
    int result = GOSSIP_OK;

    for (size_t bytes = 0;
         bytes < APPLIED_BYTES && changes->link_count < APPLIED_AT_ONCE && result >= 0;
         bytes += blob->size) {
        result = kept_next_links(patch, bytes == 0, key);
        if (result > 0)
            result = blob_get(patch.table, links_key(patch, key), blob);
        if (result <= 0)
            break;
        result = kept_add_links(changes,
                                &(struct excerpt){.author = key,
                                                  .seal = key + GOSSIP_ID_SIZE,
                                                  .links = blob->data + 1,
                                                  .link_count = (blob->size - 1) / PROOF_LINK_SIZE},
                                blob->data[0]);
        if (result >= 0)
            result = blob_remove(&changes->table, links_key(patch, key), blob->size);
    }
    return result;
}

static int move_events(struct kept_changes *changes, struct writer *blob)
{
    struct kept patch = other_side(changes->kept);
    struct kept_event old = {};
    int result = GOSSIP_OK;

    for (size_t i = 0, bytes = 0; i < APPLIED_AT_ONCE && bytes < APPLIED_BYTES && result >= 0 &&
                                  (result = kept_next_place(patch, &old.place)) > 0;
         i++) {
        result = kept_get(changes->kept, &old);
        if (result > 0)
            result = kept_remove(changes, &old);
        if (result >= 0)
            result = blob_get(patch.table, key_of(patch, &old.place), blob);
        if (result >= 0)
            result = blob_remove(&changes->table, key_of(patch, &old.place), blob->size);
        if (result >= 0 && blob->size != TOMBSTONE_SIZE)
            result = blob_put(&changes->table, key_of(changes->kept, &old.place), blob, 0);
        bytes += blob->size + old.bytes.size;
    }
    kept_event_clear(&old);
    return result;
}

/* Moves all shared links first, with their counts of users. The events can then be moved without
 * touching any links. */
int kept_apply_patch(struct kept_changes *changes)
{
    struct writer blob = {};
    int error = move_links(changes, &blob);

    if (error >= 0 && changes->table.count == 0)
        error = move_events(changes, &blob);
    free(blob.data);
    return error < 0 ? error : changes->table.count > 0;
}

int kept_finish(struct kept_changes *changes)
{
    int error = GOSSIP_OK;

    for (size_t i = 0; i < changes->link_count && error >= 0; i++) {
        const struct shared_links *links = &changes->links[i];
        struct blob_key key = links_key(changes->kept, links->key);

        if (links->blob.data[0] == 0)
            error = blob_remove(&changes->table, key, links->blob.size);
        else
            error = blob_put(&changes->table, key, &links->blob, 0);
    }
    return error;
}

void kept_changes_clear(struct kept_changes *changes)
{
    for (size_t i = 0; i < changes->link_count; i++)
        free(changes->links[i].blob.data);
    free(changes->links);
    table_changes_clear(&changes->table);
    *changes = (struct kept_changes){.kept = changes->kept};
}
