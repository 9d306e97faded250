#include "gossip/library/verify_floor.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/floors/floor_store.h"
#include "gossip/format/proven.h"

struct check {
    struct gossip_node *node;
    verify_floor_report *report;
    void *context;
    /* Checks the counts of shared links. Each kept event adds a hash of its links' key, and each
     * stored count subtracts that hash as often. The result must be 0. */
    uint64_t links_sum;
    struct proven proven;
};

static void fault(const struct check *check, const char *text)
{
    check->report(check->context, nullptr, 0, text);
}

/* An excerpt may lack its seal only if its links lead up to a cut. */
static bool is_proven(struct check *check, const struct author *author,
                      const struct excerpt *excerpt)
{
    const struct gossip_node *node = check->node;
    struct chain_owner owner = {node->identity->cluster, author->stored.key, author->stored.epoch};
    uint8_t hash[GOSSIP_HASH_SIZE];

    if (excerpt->seal != nullptr)
        return proven_check(&check->proven, node->crypto, &owner, excerpt);
    return author_is_contested(author, excerpt->seq + excerpt->link_count + 1) &&
           excerpt_follow(node->crypto, &owner, excerpt, 0, hash);
}

/* Whether the context has exactly the mentioned authors, and nothing above the floor. */
static bool fits_mentions(const struct gossip_node *node, const struct author *author,
                          const struct base *base, const struct gossip_vclock *context)
{
    uint8_t hash[GOSSIP_HASH_SIZE] = {};

    for (size_t i = 0; i < context->count && i < author->stored.mentions; i++) {
        const struct author *other = node->authors.items[mentions_get(&node->authors, author, i)];
        uint64_t seq = gossip_vclock_get(context, mentions_get(&node->authors, author, i));

        if (seq == 0 ||
            (seq > other->stored.floor && !author_is_contested(other, other->stored.floor + 1)))
            return false;
        mentions_hash_add(node->crypto, hash, other->stored.id);
    }
    return context->count <= author->stored.mentions &&
           memcmp(hash, base->chain.mentions_hash, sizeof(hash)) == 0;
}

static bool covers_frame(const struct gossip_node *node, const struct author *author,
                         const struct gossip_vclock *context, const struct frame *frame)
{
    struct frame_entries entries = frame_entries(frame);
    struct frame_entry entry;

    while (frame_next(&entries, &entry)) {
        uint32_t other = context_author(&node->contexts, author, &entry);

        if (other == NO_AUTHOR || !gossip_vclock_covers_dot(context, other, entry.seq))
            return false;
    }
    return true;
}

/* Checks an author's base against its event at the floor, and returns the fault or NULL. If that
 * event is behind a cut, it was accepted without a proof, so we demand none. */
static const char *judge_base(struct check *check, const struct author *author,
                              const struct base *base, const struct gossip_vclock *context,
                              const struct excerpt *last)
{
    const struct gossip_node *node = check->node;
    bool counts = !author_is_contested(author, author->stored.floor);

    if (last->seq != author->stored.floor ||
        memcmp(last->author, author->stored.id, GOSSIP_ID_SIZE) != 0 ||
        (counts && !is_proven(check, author, last)))
        return "the event at the floor does not fit its seal";
    if (base->chain.seq != last->seq ||
        memcmp(base->chain.hash, last->hash, GOSSIP_HASH_SIZE) != 0 ||
        memcmp(base->chain.mentions_hash, last->mentions_hash, GOSSIP_HASH_SIZE) != 0)
        return "the chain at the floor does not fit this event";
    if (!fits_mentions(node, author, base, context) ||
        (counts && !covers_frame(node, author, context, &last->frame)))
        return "the context at the floor does not fit this event";
    return nullptr;
}

/* Checks that an anchor's second copy equals the first. Otherwise damage there would show only in a
 * recovery, when it is too late. */
static int check_copy(const struct check *check, const struct author *author,
                      const struct writer *anchor)
{
    struct blob_key key = {SPACE_LASTS_AGAIN, author->stored.id, GOSSIP_ID_SIZE};
    struct writer copy = {};
    int found = blob_get(check->node->floor.table, key, &copy);

    if (found >= 0)
        found = references_unpack_blob(check->node->contexts.references, &copy);
    if (found >= 0 &&
        (copy.size != anchor->size || memcmp(copy.data, anchor->data, copy.size) != 0))
        found = GOSSIP_ERR_DAMAGED;
    free(copy.data);
    return found;
}

static int check_base(struct check *check, const struct author *author)
{
    const struct gossip_node *node = check->node;
    const char *text = nullptr;
    struct writer blob = {};
    struct base base = {};
    struct gossip_vclock context = {};
    struct page_author shown;
    int error = floor_read_base(node->floor.table, author->stored.id, &base);

    if (error >= 0)
        error = context_read(&node->contexts, base.context.data, base.context.size, &context);
    if (error >= 0)
        error = floor_read_author(node, author->stored.id, &blob, &shown);
    if (error >= 0)
        text = judge_base(check, author, &base, &context, &shown.last);
    else if (error == GOSSIP_ERR_DAMAGED)
        text = "the state at the floor is missing or cannot be read";
    if (error >= 0 && text == nullptr) {
        error = check_copy(check, author, &blob);
        if (error == GOSSIP_ERR_DAMAGED)
            text = "the copy of the event at the floor is missing or differs";
    }
    if (text != nullptr)
        check->report(check->context, author, author->stored.floor, text);
    gossip_vclock_clear(&context);
    free(base.context.data);
    free(blob.data);
    return text != nullptr ? GOSSIP_OK : error;
}

static uint64_t hash_links_key(const uint8_t *author, const uint8_t *seal)
{
    static_assert(GOSSIP_ID_SIZE == GOSSIP_SHORT_KEY_SIZE, "The id is the hash's key.");
    return gossip_short_hash(author, seal, GOSSIP_SIGNATURE_SIZE);
}

/* Returns the fault, or NULL. */
static const char *judge_kept(struct check *check, const struct author *author,
                              const struct kept_event *event)
{
    struct page_item item = {place_key(&event->place)[0] == '\0' ? PAGE_COPY : PAGE_VALUE,
                             event->bytes.data, event->bytes.size};
    struct excerpt excerpt;
    struct place place;

    if (!page_read_kept(&item, &excerpt, &place) || place_compare(&place, &event->place) != 0)
        return "another event is kept in its place";
    if (excerpt.seq > author->stored.floor && !author_is_contested(author, excerpt.seq))
        return "is kept, but lies above the floor";
    return is_proven(check, author, &event->excerpt) ? nullptr
                                                     : "is kept, but does not fit its seal";
}

static int check_kept_event(struct check *check, struct kept_event *event)
{
    const struct gossip_node *node = check->node;
    uint32_t number = authors_find(&node->authors, place_author(&event->place));
    const char *text = "is kept, but cannot be read with its links";
    int found = kept_get(kept_of(node), event);
    int error = found == 0 ? GOSSIP_ERR_DAMAGED : found;

    if (error >= 0 && event->excerpt.seal != nullptr && event->excerpt.link_count > 0) {
        check->links_sum += hash_links_key(event->excerpt.author, event->excerpt.seal);
        /* Links that another value has proven need no second read, unless a patch has its own. */
        event->excerpt.links = floor_is_patched(&node->floor)
                                   ? nullptr
                                   : proven_links(&check->proven, &event->excerpt);
        if (event->excerpt.links == nullptr)
            error = kept_get_links(kept_of(node), event);
    }
    if (error < 0 && error != GOSSIP_ERR_DAMAGED)
        return error;
    if (number == NO_AUTHOR) {
        fault(check, "the author of a kept event is not known");
        return GOSSIP_OK;
    }
    if (error >= 0)
        text = judge_kept(check, node->authors.items[number], event);
    if (text != nullptr)
        check->report(check->context, node->authors.items[number], place_seq(&event->place), text);
    return GOSSIP_OK;
}

/* Subtracts an entry of shared links from links_sum, once for each kept event that its first byte
 * says uses it. */
static int count_users(void *context, const struct gossip_entry *entry)
{
    struct check *check = context;

    if (entry->key_size != LINKS_KEY_SIZE + 1)
        return GOSSIP_ERR_DAMAGED;
    if (entry->key[LINKS_KEY_SIZE] > 0)
        return 0;
    if (entry->value_size == 0 || entry->value[0] == 0)
        return GOSSIP_ERR_DAMAGED;
    check->links_sum -= entry->value[0] * hash_links_key(entry->key, entry->key + GOSSIP_ID_SIZE);
    return 0;
}

static int check_kept(struct check *check)
{
    struct kept kept = kept_of(check->node);
    struct kept_event event = {};
    uint64_t count = 0;
    int result = GOSSIP_OK;

    for (; result >= 0 && (result = kept_next_place(kept, &event.place)) > 0; count++)
        result = check_kept_event(check, &event);
    kept_event_clear(&event);
    if (result < 0)
        return result;
    if (count != check->node->floor.marks.kept)
        fault(check, count < check->node->floor.marks.kept ? "kept events are missing"
                                                           : "more events are kept than counted");
    /* Skip the counts of links, which include the events that the patch has yet to remove. */
    if (floor_is_patched(&check->node->floor))
        return GOSSIP_OK;
    result = kept.table->ops->scan(kept.table, SPACE_LINKS + kept.side, (const uint8_t *)"", 0,
                                   count_users, check);
    if (result >= 0 && check->links_sum != 0)
        fault(check, "the counts of shared links do not fit the kept events");
    return result;
}

static int check_marks(const struct check *check)
{
    const struct gossip_node *node = check->node;
    const struct floor_marks *marks = &node->floor.marks;
    int found = marks->has_leftovers ? 0 : kept_next_place(kept_spare(node), &(struct place){});

    if (marks->passed > marks->measured || marks->measured > node->delivery)
        fault(check, "its marks lie past the last delivery");
    if (found > 0)
        fault(check, "events of another floor are left, and not marked for removal");
    return found;
}

/* Nothing to do: the store verifies the checksum of each entry that a scan visits. */
static int pass_entry(void *, const struct gossip_entry *)
{
    return 0;
}

int verify_floor(struct gossip_node *node, verify_floor_report *report, void *context)
{
    struct check check = {.node = node, .report = report, .context = context};
    int error = GOSSIP_OK;

    for (size_t i = 0; i < node->authors.count && error >= 0; i++) {
        if (node->authors.items[i]->stored.floor > 0)
            error = check_base(&check, node->authors.items[i]);
    }
    /* An anchor has its own links, which say nothing about the stored ones of the same seal. */
    proven_clear(&check.proven);
    if (error >= 0)
        error = check_kept(&check);
    proven_clear(&check.proven);
    if (error >= 0)
        error = node->floor.table->ops->scan(node->floor.table, SPACE_AUDITS, (const uint8_t *)"",
                                             0, pass_entry, nullptr);
    if (error >= 0)
        error = check_marks(&check);
    if (error != GOSSIP_ERR_DAMAGED)
        return error;
    fault(&check, "the kept events cannot be read");
    return GOSSIP_OK;
}

static int refuse_entry(void *, const struct gossip_entry *)
{
    return GOSSIP_ERR_DAMAGED;
}

/* A damaged write-ahead log can revert some pages of the file and not others. The authors may then
 * show no floor although the table has one. */
int verify_no_floor(struct gossip_node *node, verify_floor_report *report, void *context)
{
    static const uint32_t spaces[] = {SPACE_BASES, SPACE_LASTS, SPACE_LASTS_AGAIN, SPACE_KEPT,
                                      SPACE_LINKS};
    struct gossip_table *table = node->floor.table;
    int error = GOSSIP_OK;

    for (size_t i = 0; i < sizeof(spaces) / sizeof(spaces[0]) && table != nullptr && error >= 0;
         i++)
        error = table->ops->scan(table, spaces[i], (const uint8_t *)"", 0, refuse_entry, nullptr);
    if (error != GOSSIP_ERR_DAMAGED)
        return error;
    report(context, nullptr, 0, "parts of one are stored, but no author has a floor");
    return GOSSIP_OK;
}
