#include "gossip/library/reads/undo_forks.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/crypto.h"
#include "gossip/base/least.h"
#include "gossip/history/issued.h"

constexpr int READ_AT_ONCE = 8;

/* A put or delete behind a cut. Its key is only a hash, so two keys may be refused for one. */
struct cut_write {
    uint64_t key;
    uint8_t original[LISTED_HASH_SIZE];
};

/* The events of one author that are still to be read. */
struct unread {
    uint32_t author;
    uint64_t next;
    uint64_t last;
};

struct undo_forks {
    struct gossip_vclock seen; /* By the first event of the range. */
    struct unread *unread;
    size_t unread_count;
    size_t unread_capacity;
    struct writer copied;     /* The hashes of the originals whose copies the range had seen. */
    struct cut_write *writes; /* In the end only the other originals, sorted by key. */
    size_t count;
    size_t capacity;
    bool
        hides_all; /* A copy that the range had not seen may have lost its key, whichever it was. */
};

void undo_forks_close(struct undo_forks *forks)
{
    if (forks == nullptr)
        return;
    gossip_vclock_clear(&forks->seen);
    free(forks->unread);
    free(forks->copied.data);
    free(forks->writes);
    free(forks);
}

static int note_copied(struct undo_forks *forks, const uint8_t *original)
{
    append_bytes(&forks->copied, original, LISTED_HASH_SIZE);
    return forks->copied.failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

static int add_author(struct undo_forks *forks, uint32_t number, const struct author *author)
{
    struct unread *unread = array_reserve(forks->unread, &forks->unread_capacity,
                                          forks->unread_count + 1, sizeof(*unread));

    if (unread == nullptr)
        return GOSSIP_ERR_NOMEM;
    forks->unread = unread;
    unread[forks->unread_count++] =
        (struct unread){number, author->stored.floor + 1, author->stored.have};
    if (least(author->stored.floor, author_have(author)) > gossip_vclock_get(&forks->seen, number))
        forks->hides_all = true;
    return GOSSIP_OK;
}

/* Notes all epochs of the owner of a fork for reading, and takes its copies below the floor. */
static int add_owner(struct gossip_node *node, struct undo_forks *forks,
                     const struct author *forked)
{
    struct issued kept = {};
    int error;

    for (size_t i = 0; i < forks->unread_count; i++) {
        if (node->authors.items[forks->unread[i].author] == forked)
            return GOSSIP_OK;
    }
    error = issued_find_kept(node, forked->stored.key, &kept);
    for (size_t i = 0; i < kept.count && error >= 0; i++)
        error = note_copied(forks, kept.hashes[i]);
    issued_clear(&kept);
    for (uint32_t i = 0; i < node->authors.count && error >= 0; i++) {
        if (memcmp(node->authors.items[i]->stored.key, forked->stored.key, GOSSIP_KEY_SIZE) == 0)
            error = add_author(forks, i, node->authors.items[i]);
    }
    return error;
}

/* Our own pruning drops a branch only when all of it is copied. A taken floor may drop it sooner.
 */
static bool may_lack_branch(const struct gossip_node *node, const struct author *forked,
                            uint64_t seen)
{
    if (author_is_contested(forked, forked->stored.floor))
        return true;
    return author_is_closed(forked) ? node->floor.marks.taken > 0 : forked->stored.have < seen;
}

static int copy_context(struct gossip_node *node, uint32_t author, uint64_t seq,
                        struct gossip_vclock *clock)
{
    const struct gossip_vclock *context;
    int error = context_of(&node->contexts, author, seq, &context);

    if (error >= 0)
        error = gossip_vclock_copy(clock, context);
    return error < 0 ? error : gossip_vclock_set(clock, author, seq - 1);
}

int undo_forks_open(struct gossip_node *node, struct undo_range range,
                    struct undo_forks **ret_forks)
{
    struct undo_forks *forks = calloc(1, sizeof(*forks));
    struct gossip_vclock reached = {};
    int result = forks == nullptr ? GOSSIP_ERR_NOMEM
                                  : copy_context(node, range.author, range.first, &forks->seen);

    if (result >= 0)
        result = copy_context(node, range.author, range.last, &reached);
    for (size_t i = 0; i < reached.count && result == UNDO_POSSIBLE; i++) {
        const struct author *author = node->authors.items[reached.authors[i]];

        if (author->proof == nullptr || !author_is_contested(author, reached.counters[i]))
            continue;
        if (range.author != node->self || may_lack_branch(node, author, reached.counters[i]))
            result = UNDO_FORKED;
        else
            result = add_owner(node, forks, author);
    }
    gossip_vclock_clear(&reached);
    if (result == UNDO_POSSIBLE)
        *ret_forks = forks;
    else
        undo_forks_close(forks);
    return result;
}

static int note_cut(struct undo_forks *forks, const struct frame *frame, const uint8_t *hash)
{
    struct cut_write *writes;
    const uint8_t *key;
    size_t size;

    if (!key_field_find(frame, &key, &size))
        return GOSSIP_OK;
    writes = array_reserve(forks->writes, &forks->capacity, forks->count + 1, sizeof(*writes));
    if (writes == nullptr)
        return GOSSIP_ERR_NOMEM;
    forks->writes = writes;
    writes[forks->count].key = gossip_table_hash(key, size);
    memcpy(writes[forks->count++].original, issued_original(frame, hash), LISTED_HASH_SIZE);
    return GOSSIP_OK;
}

struct visit {
    struct undo_forks *forks;
    const struct author *author;
};

static int note_event(void *context, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    const struct visit *visit = context;
    struct undo_forks *forks = visit->forks;
    const uint8_t *original;
    struct frame frame;

    if (!frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    if (author_is_contested(visit->author, event->seq))
        return note_cut(forks, &frame, event->hash);
    if (!issued_is_wanted(&frame) || !supersedes_find(&frame, &original))
        return GOSSIP_OK;
    if (gossip_vclock_covers_dot(&forks->seen, event->author, event->seq))
        return note_copied(forks, original);
    forks->hides_all = forks->hides_all || frame_has_key(&frame, "");
    return GOSSIP_OK;
}

static int by_hash(const void *a, const void *b)
{
    return memcmp(a, b, LISTED_HASH_SIZE);
}

static int by_key(const void *a, const void *b)
{
    const struct cut_write *x = a;
    const struct cut_write *y = b;

    return (x->key > y->key) - (x->key < y->key);
}

static void drop_copied(struct undo_forks *forks)
{
    size_t copies = forks->copied.size / LISTED_HASH_SIZE;
    size_t left = 0;

    if (copies > 0)
        qsort(forks->copied.data, copies, LISTED_HASH_SIZE, by_hash);
    for (size_t i = 0; i < forks->count; i++) {
        if (copies == 0 || bsearch(forks->writes[i].original, forks->copied.data, copies,
                                   LISTED_HASH_SIZE, by_hash) == nullptr)
            forks->writes[left++] = forks->writes[i];
    }
    forks->count = left;
    if (left > 0)
        qsort(forks->writes, left, sizeof(*forks->writes), by_key);
}

int undo_forks_read(struct gossip_node *node, struct undo_forks *forks)
{
    struct visit visit = {.forks = forks};
    struct unread *unread;
    uint64_t last;
    int error;

    if (forks->unread_count == 0 || forks->hides_all)
        return 0;
    unread = &forks->unread[forks->unread_count - 1];
    if (unread->next > unread->last) {
        if (--forks->unread_count == 0)
            drop_copied(forks);
        return 1;
    }
    visit.author = node->authors.items[unread->author];
    if (unread->next <= author_last_gone(visit.author))
        return GOSSIP_ERR_PRUNED;
    last = least(unread->last, unread->next + READ_AT_ONCE - 1);
    error = events_read(&node->contexts, unread->author, unread->next, last, note_event, &visit);
    if (error < 0)
        return error;
    unread->next = last + 1;
    return 1;
}

bool undo_forks_hide(const struct undo_forks *forks, const char *key)
{
    const struct cut_write sought = {.key = gossip_table_hash(key, strlen(key))};

    return forks->hides_all || (forks->count > 0 && bsearch(&sought, forks->writes, forks->count,
                                                            sizeof(sought), by_key) != nullptr);
}
