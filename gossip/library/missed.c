#include "gossip/library/missed.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/history/issued.h"
#include "gossip/library/reading.h"

enum { LOOKED_MAX = 256 }; /* Events that one look ahead reads. */

struct branch {
    struct read_originals *originals;
    const struct token_entry *passed;
    bool is_read; /* The reader's place is on the branch that this node holds. */
};

static int note_original(void *context, const struct gossip_record *record)
{
    const struct gossip_event_record *event = &record->as.event;
    struct branch *branch = context;
    struct read_originals *originals = branch->originals;
    struct frame frame;
    void *hashes;

    if (event->is_damaged || !frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    hashes = array_reserve(originals->hashes, &originals->capacity, originals->count + 1,
                           GOSSIP_HASH_SIZE);
    if (hashes == NULL)
        return GOSSIP_ERR_NOMEM;
    originals->hashes = hashes;
    memcpy(originals->hashes[originals->count++], issued_original(&frame, event->hash),
           GOSSIP_HASH_SIZE);
    branch->is_read =
        event->seq == branch->passed->seq && token_entry_fits(branch->passed, event->hash);
    return GOSSIP_OK;
}

static int add_branch(struct gossip_reader *reader, const struct author *author)
{
    struct branch branch = {&reader->originals, &reader->progress.passed[author->stored.number],
                            false};
    uint64_t first = most(author->stored.cut, author->stored.floor + 1);
    size_t before = reader->originals.count;
    int error;

    if (branch.passed->seq < first || branch.passed->seq > author->stored.have)
        return GOSSIP_OK;
    error = events_read(&reader->gossip->node->contexts, author->stored.number, first,
                        branch.passed->seq, note_original, &branch);
    if (!branch.is_read)
        reader->originals.count = before;
    return error;
}

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, GOSSIP_HASH_SIZE);
}

/* A fork can leave thousands of copies, so its branch is read once for all of them. */
static int list_originals(struct gossip_reader *reader)
{
    const struct author *first = reader->gossip->node->authors.cut;
    struct read_originals *originals = &reader->originals;
    uint64_t version = 0;
    int error = GOSSIP_OK;

    for (const struct author *author = first; author != NULL; author = author->next_cut)
        version +=
            most(reader->progress.passed[author->stored.number].seq + 1, author->stored.cut) -
            author->stored.cut;
    if (version == originals->version)
        return GOSSIP_OK;
    originals->count = 0;
    for (const struct author *author = first; author != NULL && error >= 0;
         author = author->next_cut)
        error = add_branch(reader, author);
    if (originals->count > 0)
        qsort(originals->hashes, originals->count, GOSSIP_HASH_SIZE, compare_hashes);
    originals->version = error < 0 ? UINT64_MAX : version;
    return error;
}

int missed_is(struct gossip_reader *reader, const struct frame *frame)
{
    static const uint8_t of_list[GOSSIP_HASH_SIZE];
    const struct read_originals *originals = &reader->originals;
    const uint8_t *original;
    int error;

    if (reader->is_of_view || frame->kind != GOSSIP_EVENT_CONTEXT ||
        !supersedes_find(frame, &original) || compare_hashes(original, of_list) == 0)
        return 0;
    error = list_originals(reader);
    if (error < 0)
        return error;
    return originals->count == 0 || bsearch(original, originals->hashes, originals->count,
                                            GOSSIP_HASH_SIZE, compare_hashes) == NULL;
}

int reader_find_missed(struct gossip_reader *reader, bool only_next, progress_report *report,
                       void *context, uint64_t *ret_last)
{
    const struct gossip_node *node = reader->gossip->node;
    const struct gossip_event_record *record = &reader->copy.record;
    uint64_t after = reader->after;
    uint64_t last = 0;

    for (size_t i = 0; i < LOOKED_MAX && after < node->delivery; i++) {
        int found = event_copy_after(reader->gossip, after, &reader->copy);
        struct gossip_dot dot = {record->author, record->seq};
        struct frame frame;

        if (found < 0 && found != GOSSIP_ERR_DAMAGED)
            return found;
        /* The reader reports a damaged event when it comes to it. */
        if (found <= 0 || !frame_read(record->body, record->body_size, &frame))
            break;
        after = record->delivery;
        if (author_is_contested(node->authors.items[dot.author], dot.seq) ||
            progress_has_passed(&reader->progress, dot))
            continue;
        if (frame.kind == GOSSIP_EVENT_APPLICATION && (only_next || node->authors.cut == NULL))
            break;
        found = missed_is(reader, &frame);
        if (found < 0)
            return found;
        if (found > 0) {
            report(context, MISFIT_FORKED, dot);
            last = after;
        }
    }
    *ret_last = last;
    return GOSSIP_OK;
}
