#include "gossip/values/kept.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"

/* As stored: the number of users in a byte, and the links of the user that is farthest from the
 * seal. */
struct shared_links {
    uint8_t key[LINKS_KEY_SIZE];
    struct writer blob;
};

struct kept kept_of(const struct gossip_node *node)
{
    return (struct kept){node->floor.table, (uint32_t)node->floor.marks.side};
}

struct kept kept_spare(const struct gossip_node *node)
{
    return (struct kept){node->floor.table, 1 - (uint32_t)node->floor.marks.side};
}

void kept_event_clear(struct kept_event *event)
{
    free(event->bytes.data);
    free(event->links.data);
    *event = (struct kept_event){0};
}

static struct blob_key key_of(struct kept kept, const struct place *place)
{
    return (struct blob_key){SPACE_KEPT + kept.side, place->bytes, place->size};
}

static struct blob_key links_key(struct kept kept, const uint8_t *key)
{
    return (struct blob_key){SPACE_LINKS + kept.side, key, LINKS_KEY_SIZE};
}

static void name_links(const struct excerpt *excerpt, uint8_t ret_key[LINKS_KEY_SIZE])
{
    memcpy(ret_key, excerpt->author, GOSSIP_ID_SIZE);
    memcpy(ret_key + GOSSIP_ID_SIZE, excerpt->seal, GOSSIP_SIGNATURE_SIZE);
}

static bool shares_links(const struct excerpt *excerpt)
{
    return excerpt->seal != NULL && excerpt->link_count > 0;
}

static int take_place(void *context, const struct gossip_entry *entry)
{
    return entry->key_size > 0 && place_read(entry->key, entry->key_size - 1, context)
               ? 1
               : GOSSIP_ERR_DAMAGED;
}

static int seek(struct kept kept, const struct place *from, struct place *ret_place)
{
    return kept.table->ops->scan(kept.table, SPACE_KEPT + kept.side, from->bytes, from->size,
                                 take_place, ret_place);
}

int kept_next_place(struct kept kept, struct place *place)
{
    struct place from = *place;
    int found;

    if (from.size > 0)
        from.bytes[from.size++] = UINT8_MAX; /* Past its chunks. */
    found = seek(kept, &from, place);
    return found > 0 && place_compare(place, &from) <= 0 ? GOSSIP_ERR_DAMAGED : found;
}

int kept_has(struct kept kept, const struct place *place)
{
    struct place next;
    int found = seek(kept, place, &next);

    return found <= 0 ? found : place_compare(place, &next) == 0;
}

int kept_get(struct kept kept, struct kept_event *event)
{
    int found = blob_get(kept.table, key_of(kept, &event->place), &event->bytes);

    if (found > 0 && !excerpt_read(event->bytes.data, event->bytes.size, &event->excerpt))
        return GOSSIP_ERR_DAMAGED;
    return found;
}

int kept_next(struct kept kept, const char *key, struct kept_event *event)
{
    static const uint8_t least[GOSSIP_ID_SIZE];
    int found;

    if (key != NULL && event->place.size == 0)
        place_make(key, least, 0, &event->place);
    found = kept_next_place(kept, &event->place);
    if (found <= 0)
        return found;
    if (key != NULL && strcmp(key, place_key(&event->place)) != 0)
        return 0;
    found = kept_get(kept, event);
    return found == 0 ? GOSSIP_ERR_DAMAGED : found;
}

int kept_get_links(struct kept kept, struct kept_event *event)
{
    size_t size = event->excerpt.link_count * PROOF_LINK_SIZE;
    uint8_t key[LINKS_KEY_SIZE];
    int error;

    if (!shares_links(&event->excerpt))
        return GOSSIP_OK;
    name_links(&event->excerpt, key);
    error = blob_get(kept.table, links_key(kept, key), &event->links);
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

    if (links == NULL)
        return GOSSIP_ERR_NOMEM;
    changes->links = links;
    added = &links[changes->link_count];
    name_links(excerpt, added->key);
    while (memcmp(links->key, added->key, LINKS_KEY_SIZE) != 0)
        links++;
    *ret_blob = &links->blob;
    if (links != added)
        return GOSSIP_OK;
    changes->link_count++;
    added->blob = (struct writer){0};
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

int kept_add_bare(struct kept_changes *changes, const struct place *place,
                  const struct excerpt *excerpt)
{
    struct excerpt stored = *excerpt;
    struct writer blob = {0};
    int error;

    if (shares_links(excerpt))
        stored.links = NULL;
    excerpt_write(&stored, &blob);
    error = blob_put(&changes->table, key_of(changes->kept, place), &blob, 0);
    free(blob.data);
    changes->growth++;
    changes->sum += kept_summand(place);
    return error;
}

int kept_add(struct kept_changes *changes, const struct place *place, const struct excerpt *excerpt)
{
    int error = kept_add_bare(changes, place, excerpt);

    return error < 0 || !shares_links(excerpt) ? error : kept_add_links(changes, excerpt, 1);
}

int kept_remove(struct kept_changes *changes, const struct kept_event *event)
{
    struct writer *blob;
    int error =
        blob_remove(&changes->table, key_of(changes->kept, &event->place), event->bytes.size);

    changes->growth--;
    changes->sum -= kept_summand(&event->place);
    if (error < 0 || !shares_links(&event->excerpt))
        return error;
    error = find_links(changes, &event->excerpt, &blob);
    if (error < 0)
        return error;
    if (blob->size == 0 || blob->data[0] == 0)
        return GOSSIP_ERR_DAMAGED;
    blob->data[0]--;
    return GOSSIP_OK;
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
