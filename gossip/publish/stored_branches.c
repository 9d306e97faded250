#include "gossip/publish/stored_branches.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/history/issued.h"
#include "gossip/members/cuts.h"
#include "gossip/publish/originals.h"
#include "gossip/values/kept.h"

/* What is read of an author. */
enum stage {
    STAGE_NONE,
    STAGE_BELOW,  /* Its kept values below our floor. */
    STAGE_STORED, /* Its events. */
    STAGE_AHEAD,  /* Those behind the bookmark, only to see whether any has a copy. */
    STAGE_TAKEN,  /* Its kept values above our floor, which came with a peer's floor. */
    STAGE_OVER,   /* Nothing more, of any author. */
};

struct bookmark {
    struct lineage *lineage; /* It has advanced to just before seq. NULL: there is no bookmark. */
    uint64_t seq;
    uint64_t looks;
    /* No event from seq on has a copy, as long as count_found_copies() is found_copies. */
    bool is_clean;
    uint64_t found_copies;
};

struct branch_search {
    struct gossip_node *node;
    uint64_t version;
    uint64_t left; /* Of the present slice. */
    uint32_t author;
    enum stage stage;
    struct lineage *lineage;
    struct place place;
    uint64_t seq;    /* The next event to read. */
    size_t noted;    /* How many of the waiting originals are of this lineage. */
    bool is_resumed; /* This author's search began at a bookmark. */
    struct bookmark bookmark;
};

void stored_branches_end(struct reissue *reissue)
{
    if (reissue->branch_search == nullptr)
        return;
    lineage_release(reissue->branch_search->lineage);
    lineage_release(reissue->branch_search->bookmark.lineage);
    free(reissue->branch_search);
    reissue->branch_search = nullptr;
}

bool stored_branches_have_rest(const struct reissue *reissue)
{
    return reissue->branch_search != nullptr && reissue->branch_search->bookmark.lineage != nullptr;
}

/* Changes when a peer brings a copy that we had forgotten. */
static uint64_t count_found_copies(const struct gossip_node *node)
{
    return node->reissue.issued.count - node->stats.reissued;
}

/* Whether an eviction of our former key has cut this event off. That was on purpose, so we do not
 * write it again. */
static bool is_taken_back(const struct gossip_node *node, const struct author *author, uint64_t seq)
{
    uint64_t cut = cuts_of_key(node, author->stored.key, author->stored.epoch);

    return cut != 0 && seq >= cut;
}

/* The first event of an author that must be written again, because of its cut or a diverging floor;
 * 0: there is none. */
static uint64_t first_of(const struct gossip_node *node, const struct author *author)
{
    return is_forked_own(node, author) && author->diverged == 0 ? author->stored.cut
                                                                : author->diverged;
}

static int note(struct branch_search *search, uint64_t seq, const uint8_t *hash,
                const struct frame *frame)
{
    size_t before = search->node->reissue.waiting_count;
    int error = originals_note(search->node, search->lineage, seq, hash, frame);

    search->noted += search->node->reissue.waiting_count - before;
    return error;
}

/* Leaves a bookmark at an event that finds no room. The next search skips all that comes before, so
 * nothing else may wait or have been refused. */
static void mark_if_full(struct branch_search *search, const struct gossip_event_record *event)
{
    struct reissue *reissue = &search->node->reissue;
    uint64_t found = count_found_copies(search->node);
    bool is_clean =
        search->is_resumed && search->bookmark.is_clean && search->bookmark.found_copies == found;

    if (reissue->is_full || search->noted == 0 || search->noted != reissue->waiting_count ||
        !originals_close_if_full(reissue, event->body_size + keyed_original_size(search->lineage)))
        return;
    search->bookmark = (struct bookmark){search->lineage, event->seq, reissue->looks, true, found};
    search->lineage = nullptr;
    search->stage = is_clean ? STAGE_OVER : STAGE_AHEAD;
}

static int look_ahead(struct branch_search *search, const struct gossip_event_record *event,
                      const struct frame *frame)
{
    struct reissue *reissue = &search->node->reissue;
    const uint8_t *original = issued_original(frame, event->hash);
    bool has_copy = issued_has(&reissue->issued, original);

    if (has_copy)
        originals_note_copied(reissue, search->bookmark.lineage, frame);
    if (has_copy || original != event->hash)
        search->bookmark.is_clean = false;
    return lineage_foresee(search->node, search->bookmark.lineage, event->seq);
}

static int read_event(void *context, const struct gossip_record *record)
{
    struct branch_search *search = context;
    const struct gossip_event_record *event = &record->as.event;
    struct frame frame;
    int error;

    if (!frame_read(event->body, event->body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    search->seq = event->seq + 1;
    if (is_taken_back(search->node, search->node->authors.items[event->author], event->seq))
        return issued_spend(&search->left, &frame);
    if (search->stage == STAGE_STORED)
        mark_if_full(search, event);
    if (search->stage == STAGE_OVER)
        return 1;
    error = search->stage == STAGE_AHEAD ? look_ahead(search, event, &frame)
                                         : note(search, event->seq, event->hash, &frame);
    return error < 0 ? error : issued_spend(&search->left, &frame);
}

/* Returns 1 if the slice is spent. */
static int read_kept(struct branch_search *search, const struct author *author)
{
    struct kept_event kept = {.place = search->place};
    bool are_below = search->stage == STAGE_BELOW;
    int result = GOSSIP_OK;

    lineage_set_pruned(search->lineage, true);
    while (result == 0 && (result = kept_next(kept_of(search->node), nullptr, &kept)) > 0) {
        if (place_key(&kept.place)[0] != '\0' &&
            (author_is_contested(author, kept.excerpt.seq) ||
             (are_below && author->diverged != 0 && kept.excerpt.seq >= author->diverged)) &&
            (kept.excerpt.seq <= author->stored.floor) == are_below &&
            memcmp(kept.excerpt.author, author->stored.id, GOSSIP_ID_SIZE) == 0 &&
            !is_taken_back(search->node, author, kept.excerpt.seq))
            result = note(search, kept.excerpt.seq, kept.excerpt.hash, &kept.excerpt.frame);
        if (result >= 0)
            result = issued_spend(&search->left, &kept.excerpt.frame);
    }
    lineage_set_pruned(search->lineage, false);
    search->place = kept.place;
    kept_event_clear(&kept);
    return result;
}

/* Values from a peer's floor may be of another branch than our stored events, which have then not
 * seen them. So they get a lineage of their own. */
static int begin_stage(struct branch_search *search, const struct author *author, enum stage stage)
{
    uint64_t first = first_of(search->node, author);

    lineage_release(search->lineage);
    search->lineage = nullptr;
    search->stage = stage;
    search->seq = first;
    search->place.size = search->noted = 0;
    search->is_resumed = false;
    if (stage == STAGE_NONE) {
        if (++search->author == search->node->authors.count)
            search->stage = STAGE_OVER;
        return GOSSIP_OK;
    }
    return lineage_begin(search->node, search->author,
                         first <= author->stored.floor ? author->stored.floor : first - 1,
                         stage == STAGE_TAKEN ? BRANCH_FORGOTTEN : BRANCH_STORED, &search->lineage);
}

/* Reads on in the present stage, and begins the next. Returns 1 if it has stopped before that. */
static int step(struct branch_search *search)
{
    struct gossip_node *node = search->node;
    const struct author *author = node->authors.items[search->author];
    uint64_t first = first_of(node, author);
    int result;

    if (first == 0 || author->stored.have + 1 < first)
        return begin_stage(search, author, STAGE_NONE);
    if (search->stage == STAGE_NONE)
        return begin_stage(search, author,
                           first <= author->stored.floor ? STAGE_BELOW : STAGE_STORED);
    result = search->stage == STAGE_BELOW || search->stage == STAGE_TAKEN
                 ? read_kept(search, author)
                 : events_read(&node->contexts, search->author, search->seq, author->stored.have,
                               read_event, search);
    if (result != 0)
        return result;
    if (search->stage == STAGE_BELOW) {
        search->stage = STAGE_STORED;
        return GOSSIP_OK;
    }
    return begin_stage(search, author,
                       search->stage != STAGE_TAKEN && node->floor.marks.taken > 0 ? STAGE_TAKEN
                                                                                   : STAGE_NONE);
}

/* Goes to the bookmark of a search that is over, unless that is outdated. */
static bool resume(struct branch_search *search)
{
    struct gossip_node *node = search->node;
    struct bookmark *bookmark = &search->bookmark;

    search->author = lineage_author(bookmark->lineage);
    if (bookmark->looks != node->reissue.looks ||
        bookmark->seq <= node->authors.items[search->author]->stored.floor)
        return false;
    search->version = issued_version(node);
    search->stage = STAGE_STORED;
    search->lineage = bookmark->lineage;
    search->seq = bookmark->seq;
    search->noted = 0;
    search->is_resumed = true;
    bookmark->lineage = nullptr;
    return true;
}

int stored_branches_search(struct gossip_node *node)
{
    struct reissue *reissue = &node->reissue;
    struct branch_search *search = reissue->branch_search;
    int result = 0;

    if (search != nullptr && search->stage != STAGE_OVER &&
        search->version != issued_version(node)) {
        /* The waiting originals have not been held against the rest of their branch. */
        originals_forget(node);
        stored_branches_end(reissue);
    } else if (search != nullptr && search->stage == STAGE_OVER && !resume(search)) {
        stored_branches_end(reissue);
    }
    if (reissue->branch_search == nullptr) {
        reissue->branch_search = malloc(sizeof(*search));
        if (reissue->branch_search == nullptr)
            return GOSSIP_ERR_NOMEM;
        *reissue->branch_search =
            (struct branch_search){.node = node, .version = issued_version(node)};
    }
    search = reissue->branch_search;
    search->left = issued_slice(node);
    while (result == 0 && search->stage != STAGE_OVER)
        result = step(search);
    if (search->stage != STAGE_OVER)
        return result;
    if (search->bookmark.lineage == nullptr)
        stored_branches_end(reissue);
    return GOSSIP_OK;
}
