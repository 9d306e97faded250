#include "gossip/library/recover_floor.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"

constexpr int OLD_SPACES = SPACE_LINKS + 2;
constexpr int ROWS = SPACE_RECOVERY; /* An old entry waits in the space ROWS plus its old space. */
/* Likewise for the keys that the old table's index lists. */
constexpr int LISTED = ROWS + OLD_SPACES;
constexpr int PIECES = LISTED + OLD_SPACES; /* By dot: the link of a kept event. */
constexpr int SAVED_ENTRIES = 512;

static_assert(ROWS % 4 == 0 && LISTED % 4 == 0, "A side and SIDE_PATCHED are added to these.");

static struct gossip_table *table_of(const struct left_floor *floor)
{
    return floor->gossip->node->floor.table;
}

/* The side that the old store used, among the ROWS or the LISTED. */
static struct kept side_of(const struct left_floor *floor, uint32_t spaces)
{
    return (struct kept){table_of(floor), spaces + (uint32_t)floor->marks.side, floor->references};
}

[[nodiscard]] static int save_waiting(struct left_floor *floor)
{
    struct gossip_table *table = table_of(floor);
    int error = GOSSIP_OK;

    if (floor->waiting.count > 0)
        error = table->ops->save(table, floor->waiting.entries, floor->waiting.count);
    table_changes_clear(&floor->waiting);
    return error;
}

[[nodiscard]] static int save_if_many(struct left_floor *floor)
{
    return floor->waiting.count < SAVED_ENTRIES ? GOSSIP_OK : save_waiting(floor);
}

static int refuse_same(void *context, const struct gossip_entry *entry)
{
    const struct gossip_entry *added = context;

    return bytes_compare(entry->key, entry->key_size, added->key, added->key_size) == 0
               ? GOSSIP_ERR_EXISTS
               : 1;
}

/* Whether to keep a salvaged entry. A row with a bad checksum is worth trying only if a signature
 * will verify all of it, as for kept events and their links. */
static bool is_of_use(enum salvaged_kind kind, const struct gossip_entry *entry)
{
    struct place place;

    switch (entry->space) {
    case SPACE_MARKS:
    case SPACE_LASTS:
    case SPACE_LASTS_AGAIN:
        return kind == SALVAGED_SOUND;
    case SPACE_KEPT:
    case SPACE_KEPT + 1:
        return place_read(entry->key, entry->key_size - 1, &place) &&
               entry->key[place.size] != UINT8_MAX;
    case SPACE_LINKS:
    case SPACE_LINKS + 1:
        return kind != SALVAGED_LISTED;
    default:
        return false;
    }
}

int left_floor_offer(struct left_floor *floor, const uint8_t *bytes, size_t size)
{
    if (floor->references == nullptr)
        floor->references = references_create(nullptr, nullptr, 0);
    return floor->references == nullptr || references_offer(floor->references, bytes, size) < 0
               ? GOSSIP_ERR_NOMEM
               : GOSSIP_OK;
}

int left_floor_open(struct left_floor *floor, const struct anchor *anchor,
                    struct page_author *ret_author)
{
    *ret_author = anchor->shown;
    return roster_open_author(&floor->roster, &floor->opened, ret_author);
}

int left_floor_add(struct left_floor *floor, enum salvaged_kind kind,
                   const struct gossip_entry *entry)
{
    struct gossip_table *table = table_of(floor);
    struct gossip_entry added = *entry;
    int error = GOSSIP_OK;

    if (entry->space == SPACE_REFERENCES)
        return left_floor_offer(floor, entry->value, entry->value_size);
    if (!is_of_use(kind, entry))
        return GOSSIP_OK;
    if (table == nullptr)
        return GOSSIP_ERR_PRUNED;
    floor->has_entries = true;
    added.space += kind == SALVAGED_LISTED ? LISTED : ROWS;
    if (kind == SALVAGED_LISTED)
        added.value_size = 0;
    /* Damage may have changed its key into that of another row, which it must not overwrite. */
    if (kind == SALVAGED_DAMAGED) {
        error = save_waiting(floor);
        if (error >= 0)
            error = table->ops->scan(table, added.space, added.key, added.key_size, refuse_same,
                                     &added);
        if (error == GOSSIP_ERR_EXISTS)
            return GOSSIP_OK;
    }
    if (error >= 0)
        error = table_changes_add(&floor->waiting, &added);
    return error < 0 ? error : save_if_many(floor);
}

static int add_scanned(void *context, const struct gossip_entry *entry)
{
    int error = left_floor_add(context, SALVAGED_SOUND, entry);

    return error < 0 ? error : left_floor_add(context, SALVAGED_LISTED, entry);
}

/* Damage is what a recovery expects: it counts as "not there". */
static int past_damage(int result)
{
    return result == GOSSIP_ERR_DAMAGED ? 0 : result;
}

static int add_anchor(struct left_floor *floor, struct writer *blob)
{
    struct anchor *anchors =
        array_reserve(floor->anchors, &floor->capacity, floor->count + 1, sizeof(*anchors));
    struct anchor anchor;
    int error = references_unpack_blob(floor->references, blob);

    if (anchors == nullptr)
        return GOSSIP_ERR_NOMEM;
    floor->anchors = anchors;
    if (error < 0 || !anchor_read(blob->data, blob->size, &anchor))
        return past_damage(error);
    anchor.certificate.data =
        arena_copy(&floor->arena, anchor.certificate.data, anchor.certificate.size);
    if (anchor.certificate.data == nullptr ||
        roster_keep_author(&floor->roster, &floor->arena, &anchor.shown) < 0)
        return GOSSIP_ERR_NOMEM;
    anchors[floor->count++] = anchor;
    return GOSSIP_OK;
}

static int note_id(void *context, const struct gossip_entry *entry)
{
    struct writer *ids = context;

    if (entry->key_size == GOSSIP_ID_SIZE + 1 && entry->key[GOSSIP_ID_SIZE] == 0) {
        writer_reserve(ids, GOSSIP_ID_SIZE);
        write_bytes(ids, entry->key, GOSSIP_ID_SIZE);
    }
    return ids->failed ? GOSSIP_ERR_NOMEM : 0;
}

static int read_anchors(struct left_floor *floor, uint32_t space)
{
    struct gossip_table *table = table_of(floor);
    struct writer blob = {};
    struct writer ids = {};
    int result = table->ops->scan(table, space, (const uint8_t *)"", 0, note_id, &ids);

    for (size_t at = 0; at < ids.size && result >= 0; at += GOSSIP_ID_SIZE) {
        result = past_damage(
            blob_get(table, (struct blob_key){space, ids.data + at, GOSSIP_ID_SIZE}, &blob));
        if (result > 0 && blob.size > 0)
            result = add_anchor(floor, &blob);
    }
    free(blob.data);
    free(ids.data);
    return result;
}

/* Of one author's anchors, the higher comes first. */
static int by_id(const void *a, const void *b)
{
    const struct excerpt *x = &((const struct anchor *)a)->shown.last;
    const struct excerpt *y = &((const struct anchor *)b)->shown.last;
    int order = memcmp(x->author, y->author, GOSSIP_ID_SIZE);

    return order != 0 ? order : (x->seq < y->seq) - (x->seq > y->seq);
}

/* Reads the old marks, and corrects them from the newest anchor if they are lost or outdated. That
 * works because each commit that switches sides also writes an anchor. */
static int read_marks(struct left_floor *floor)
{
    struct floor_marks *marks = &floor->marks;
    int error = floor_read_marks(table_of(floor), ROWS + SPACE_MARKS, marks);

    floor->has_marks = error >= 0;
    if (!floor->has_marks)
        *marks = (struct floor_marks){};
    for (size_t i = 0; i < floor->count; i++) {
        const struct anchor *anchor = &floor->anchors[i];

        if (anchor->taken <= marks->taken && anchor->passed <= marks->passed)
            continue;
        floor->is_mixed = floor->has_marks;
        marks->taken = anchor->taken;
        marks->passed = marks->last_gone = anchor->passed;
        marks->side = anchor->side;
    }
    return past_damage(error);
}

int left_floor_scan(struct left_floor *floor)
{
    struct gossip_table *old = floor->report->table;
    int error = GOSSIP_OK;

    for (uint32_t space = SPACE_MARKS; old != nullptr && space <= SPACE_REFERENCES && error >= 0;
         space++)
        error = past_damage(old->ops->scan(old, space, (const uint8_t *)"", 0, add_scanned, floor));
    return error;
}

int left_floor_read(struct left_floor *floor)
{
    int error;

    if (!floor->has_entries)
        return GOSSIP_OK;
    error = save_waiting(floor);
    if (error >= 0 && floor->references != nullptr)
        error = past_damage(references_use(floor->references));
    if (error >= 0 && floor->references != nullptr)
        error = references_roster(floor->references, &floor->roster);
    if (error >= 0)
        error = read_anchors(floor, ROWS + SPACE_LASTS);
    if (error >= 0)
        error = read_anchors(floor, ROWS + SPACE_LASTS_AGAIN);
    if (floor->count > 1)
        qsort(floor->anchors, floor->count, sizeof(*floor->anchors), by_id);
    return error < 0 ? error : read_marks(floor);
}

/* Keeps the highest valid anchor of each author. They are sorted so, and take_author() refuses a
 * second anchor of one author. */
static int verify_anchors(struct left_floor *floor, struct take *take)
{
    size_t count = floor->count;

    floor->count = 0;
    take->roster = &floor->roster;
    for (size_t i = 0; i < count; i++) {
        struct page_author whole;
        int error = left_floor_open(floor, &floor->anchors[i], &whole);

        if (error >= 0)
            error = take_author(floor->gossip->node, take, &whole.item);
        if (error >= 0)
            floor->anchors[floor->count++] = floor->anchors[i];
        else if (error != GOSSIP_ERR_FORGED && error != GOSSIP_ERR_NOT_FOUND)
            return error;
    }
    return GOSSIP_OK;
}

static struct blob_key piece_key(const uint8_t *author, uint64_t seq, struct place *place)
{
    place_make("", author, seq, place);
    return (struct blob_key){PIECES, place->bytes, place->size};
}

/* Notes the link of an event, and those that its excerpt has. */
static int note_piece(struct left_floor *floor, const struct excerpt *excerpt)
{
    size_t count = excerpt->links == nullptr ? 0 : excerpt->link_count;
    uint8_t link[PROOF_LINK_SIZE];
    struct place place;
    int error = GOSSIP_OK;

    put_fixed(link, excerpt->body_size, 4);
    event_inner(floor->gossip->node->crypto, excerpt->mentions_hash, excerpt->body,
                excerpt->body_size, link + 4);
    for (size_t i = 0; i <= count && error >= 0; i++) {
        if (i > 0)
            memcpy(link, excerpt->links + (i - 1) * PROOF_LINK_SIZE, sizeof(link));
        error = blob_put(&floor->waiting, piece_key(excerpt->author, excerpt->seq + i, &place),
                         &(struct writer){.data = link, .size = sizeof(link)}, 0);
    }
    return error < 0 ? error : save_if_many(floor);
}

static int note_pieces(struct left_floor *floor)
{
    struct kept_event event = {};
    int result = GOSSIP_OK;

    floor->has_pieces = true;
    while (result >= 0 && (result = kept_next_place(side_of(floor, ROWS), &event.place)) > 0) {
        result = past_damage(kept_get(side_of(floor, ROWS), &event));
        if (result > 0)
            result = note_piece(floor, &event.excerpt);
    }
    kept_event_clear(&event);
    for (size_t i = 0; i < floor->count && result >= 0; i++) {
        struct page_author whole;

        result = left_floor_open(floor, &floor->anchors[i], &whole);
        if (result >= 0)
            result = note_piece(floor, &whole.last);
    }
    return result < 0 ? result : save_waiting(floor);
}

/* One damaged row of links would cost up to 64 values their proof. So this rebuilds an excerpt's
 * links from the other kept events, as far as those exist. */
static int mend_links(struct left_floor *floor, struct excerpt *excerpt, uint8_t *links)
{
    struct writer piece = {};
    struct place place;
    int result = floor->has_pieces ? GOSSIP_OK : note_pieces(floor);

    if (excerpt->links != nullptr)
        memcpy(links, excerpt->links, excerpt->link_count * PROOF_LINK_SIZE);
    excerpt->links = links;
    for (size_t i = 0; i < excerpt->link_count && result >= 0; i++) {
        result = blob_get(table_of(floor), piece_key(excerpt->author, excerpt->seq + 1 + i, &place),
                          &piece);
        if (result > 0)
            memcpy(links + i * PROOF_LINK_SIZE, piece.data, PROOF_LINK_SIZE);
    }
    free(piece.data);
    return result;
}

/* Returns 1 if the excerpt is valid and belongs at this place, else 0. */
static int offer(struct left_floor *floor, struct take *take, const struct place *place,
                 const struct excerpt *excerpt)
{
    struct place before = take->place;
    struct writer bytes = {};
    struct page_item item;
    struct excerpt read;
    struct place found;
    int error = GOSSIP_ERR_FORGED;

    excerpt_write(excerpt, &bytes);
    item = (struct page_item){place_key(place)[0] == '\0' ? PAGE_COPY : PAGE_VALUE, bytes.data,
                              bytes.size};
    if (bytes.failed)
        error = GOSSIP_ERR_NOMEM;
    else if (page_read_kept(&item, &read, &found) && place_compare(&found, place) == 0)
        error = floor_install_kept(floor->gossip, take, &item);
    free(bytes.data);
    if (error != GOSSIP_ERR_FORGED)
        return error < 0 ? error : 1;
    take->place = before;
    return 0;
}

/* Returns 1 if the event at event->place is saved, 0 if it is lost. */
[[nodiscard]] static int save_event(struct left_floor *floor, struct take *take,
                                    struct kept_event *event)
{
    uint8_t links[GOSSIP_SEAL_EVERY * PROOF_LINK_SIZE] = {};
    struct excerpt mended;
    int result = past_damage(kept_get(side_of(floor, ROWS), event));

    if (result <= 0)
        return result;
    result = past_damage(kept_get_links(side_of(floor, ROWS), event));
    if (result >= 0)
        result = offer(floor, take, &event->place, &event->excerpt);
    if (result != 0 || event->excerpt.link_count == 0)
        return result;
    mended = event->excerpt;
    result = mend_links(floor, &mended, links);
    return result < 0 ? result : offer(floor, take, &event->place, &mended);
}

/* Decides which salvaged rows count as kept. A damaged file can show deleted rows, whose signatures
 * are still valid. So we take all rows only if they match the checksum in the marks, and otherwise
 * only those that the old index lists. */
static int choose_list(const struct left_floor *floor, struct kept *ret_list)
{
    struct place place = {};
    uint64_t sum = 0;
    int result;

    while ((result = kept_next_place(side_of(floor, ROWS), &place)) > 0)
        sum += kept_summand(&place);
    *ret_list = side_of(floor, floor->has_marks && sum == floor->marks.sum ? ROWS : LISTED);
    return result;
}

/* Whether the patch has an entry at this place, among the ROWS or the LISTED: 1 or 0. */
static int is_in_patch(const struct left_floor *floor, uint32_t spaces, const struct place *place)
{
    struct kept patch = side_of(floor, spaces);

    patch.side ^= SIDE_PATCHED | 1;
    return floor->marks.side & SIDE_PATCHED ? kept_has(patch, place) : 0;
}

enum { PLACE_LOST, PLACE_SAVED, PLACE_EMPTY };

/* Recovers the value at one place, and returns a PLACE_ constant. If a patch had a row here that is
 * lost, it may have been a tombstone, so the older value beneath it must not come back. */
[[nodiscard]] static int save_place(struct left_floor *floor, struct take *take,
                                    struct kept_event *event)
{
    int result = is_in_patch(floor, ROWS, &event->place);

    if (result == 0 && (result = is_in_patch(floor, LISTED, &event->place)) > 0)
        return PLACE_LOST;
    if (result > 0 && (result = kept_has(side_of(floor, ROWS), &event->place)) == 0)
        return PLACE_EMPTY;
    if (result < 0)
        return result;
    return take == nullptr ? PLACE_LOST : save_event(floor, take, event);
}

/* Recovers all kept events, and counts them in the report. If take is NULL, all count as lost. */
[[nodiscard]] static int save_events(struct left_floor *floor, struct take *take)
{
    struct gossip_floor_recovery *report = floor->report;
    struct kept_event event = {};
    struct kept list;
    int result = choose_list(floor, &list);

    while (result >= 0 && (result = kept_next_place(list, &event.place)) > 0) {
        result = save_place(floor, take, &event);
        report->kept += result == PLACE_SAVED;
        report->lost += result == PLACE_LOST;
        if (result == PLACE_LOST && report->tell_lost != nullptr &&
            place_key(&event.place)[0] != '\0')
            report->tell_lost(report->context, place_key(&event.place));
    }
    kept_event_clear(&event);
    if (floor->marks.kept > report->kept + report->lost)
        report->lost = floor->marks.kept - report->kept;
    return result;
}

static int install(struct left_floor *floor, struct take *take, size_t expected)
{
    struct floor_marks *marks = &floor->gossip->node->floor.marks;
    bool knows_side = floor->has_marks ? !floor->is_mixed : floor->count >= expected;
    int error;

    /* Carry the old counters over, so that delivery numbers are not reused, and the revision that
     * peers see does not go back. */
    if (floor->marks.last_gone < GOSSIP_COUNTER_MAX)
        marks->passed = marks->last_gone = floor->marks.last_gone;
    marks->taken = floor->marks.taken;
    marks->found = floor->marks.found;
    error = floor_install_accept(floor->gossip, take);
    if (error >= 0)
        error = save_events(floor, knows_side ? take : nullptr);
    if (error < 0)
        return error;
    for (size_t i = 0; i < take->count; i++)
        floor->report->events += take->authors[i].last.seq;
    take_end(floor->gossip->node, take);
    return floor_install_save(floor->gossip, take);
}

static int remove_waiting(struct left_floor *floor)
{
    for (uint32_t space = ROWS; space <= PIECES;) {
        int has_more = blobs_remove_all(table_of(floor), space, SAVED_ENTRIES, &floor->waiting);
        int error = has_more < 0 ? has_more : save_if_many(floor);

        if (error < 0)
            return error;
        space += has_more == 0;
    }
    return save_waiting(floor);
}

int left_floor_take(struct left_floor *floor, size_t expected)
{
    struct take *take;
    int error;

    if (!floor->has_entries)
        return GOSSIP_OK;
    error = take_begin(&take);
    if (error < 0)
        return error;
    error = verify_anchors(floor, take);
    if (error >= 0)
        error = take_narrow(floor->gossip->node, take);
    if (error >= 0 && take->count > 0) {
        error = floor_install_close(floor->gossip, take, install(floor, take, expected));
    } else {
        take_destroy(floor->gossip->node, take);
        if (error >= 0)
            error = save_events(floor, nullptr);
    }
    return error < 0 ? error : remove_waiting(floor);
}

void left_floor_clear(struct left_floor *floor)
{
    table_changes_clear(&floor->waiting);
    arena_clear(&floor->arena);
    free(floor->anchors);
    references_destroy(floor->references);
    roster_clear(&floor->roster);
    free(floor->opened.data);
}
