#include "gossip/library/weighing.h"

#include <string.h>

#include "gossip/base/least.h"
#include "gossip/floors/prune.h"
#include "gossip/floors/reclaimable.h"
#include "gossip/state/outbox.h"
#include "gossip/values/kept.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

enum {
    READS_AT_ONCE = 64,
    PAUSE_PERIODS = 5,
    PAUSE_MS_A_READ = 2, /* So that weighing takes about a hundredth of the time. */
};

/* Adds the size of a key's values. To save reads, each is assumed to be as large as the one that
 * was read last. */
static int add_key(struct gossip_node *node, const char *key, struct weight *weight)
{
    struct siblings siblings = {.last.is_wanted = true};
    int error = siblings_find(node, key, &node->have, &siblings);
    size_t size = siblings.last.frame.fields_size;

    for (size_t i = 0; i < siblings.count; i++) {
        if (siblings.events[i].is_delete)
            continue;
        weight->bytes += prune_room_of(size + WEIGHT_OF_PROOF);
        weight->growth += siblings.events[i].delivery != 0 ? WEIGHT_OF_PROOF : 0;
    }
    weight->reads++;
    siblings_clear(&siblings);
    /* An estimate can skip damage. A program that reads the key gets the error. */
    return error == GOSSIP_ERR_DAMAGED ? GOSSIP_OK : error;
}

/* Each stage takes one step. It returns 1, or 0 at its end. */
static int weigh_value(struct gossip_node *node, struct weighing *weighing)
{
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    int result = key_index_next_key(node, weighing->after, weighing->so_far.reads > 0, key);

    if (result <= 0)
        return result;
    memcpy(weighing->after, key, strlen(key) + 1);
    result = add_key(node, key, &weighing->so_far);
    return result < 0 ? result : 1;
}

static bool has_fork(const struct gossip_node *node)
{
    const struct author *author = node->authors.cut;

    while (author != NULL && author->proof == NULL)
        author = author->next_cut;
    return author != NULL;
}

static bool is_of_fork(const struct gossip_node *node, const struct kept_event *kept)
{
    const struct author *author = authors_get(&node->authors, kept->excerpt.author);

    if (author != NULL && author_is_contested(author, kept->excerpt.seq))
        return !reclaimable_is_abandoned(node, author, kept->excerpt.seq);
    return place_key(&kept->place)[0] == '\0';
}

/* Weighs the next kept event that a fork has left. Copies stand under the empty key. Values behind
 * a cut can have any key, so with a fork we go through all. */
static int weigh_kept(struct gossip_node *node, struct weighing *weighing)
{
    struct kept_event kept = {.place = weighing->place};
    int result =
        node->floor.exists ? kept_next(kept_of(node), weighing->has_fork ? NULL : "", &kept) : 0;

    if (result > 0 && is_of_fork(node, &kept))
        weighing->so_far.forks += prune_room_of(kept.excerpt.frame.fields_size + WEIGHT_OF_PROOF);
    weighing->so_far.reads += result > 0;
    weighing->place = kept.place;
    kept_event_clear(&kept);
    return result == GOSSIP_ERR_DAMAGED ? 0 : result;
}

static int add_contested(void *context, const struct gossip_record *record)
{
    struct weight *weight = context;

    weight->forks += prune_room_of(record->as.event.body_size);
    return 0;
}

static int weigh_contested(struct gossip_node *node, struct weighing *weighing)
{
    struct gossip_dot *dot = &weighing->dot;

    for (; dot->author < node->authors.count; *dot = (struct gossip_dot){dot->author + 1, 0}) {
        const struct author *author = node->authors.items[dot->author];
        int error;

        dot->seq = most(most(dot->seq, author->stored.floor) + 1, author->stored.cut);
        if (author->proof == NULL || dot->seq > author->stored.have ||
            reclaimable_is_abandoned(node, author, dot->seq))
            continue;
        weighing->so_far.reads++;
        error = events_read(&node->contexts, dot->author, dot->seq, dot->seq, add_contested,
                            &weighing->so_far);
        return error < 0 && error != GOSSIP_ERR_DAMAGED ? error : 1;
    }
    return 0;
}

static uint64_t version_of(const struct gossip_node *node)
{
    return node->delivery + marks_version(&node->floor.marks) + node->floor.marks.taken +
           node->stats.contested + reclaimable_revision(node);
}

int weighing_work(struct gossip_node *node, struct weighing *weighing)
{
    static int (*const stages[WEIGH_DONE])(struct gossip_node *, struct weighing *) = {
        [WEIGH_VALUES] = weigh_value,
        [WEIGH_KEPT] = weigh_kept,
        [WEIGH_CONTESTED] = weigh_contested,
    };
    int result;

    if (node->keys == NULL || weighing->due_ms > node->now_ms ||
        (weighing->due_ms != 0 && weighing->version == version_of(node)))
        return 0;
    weighing->due_ms = 0;
    if (weighing->so_far.reads == 0) {
        weighing->version = version_of(node);
        weighing->has_fork = has_fork(node);
    }
    result = key_index_prepare(node);
    for (size_t i = 0; i < READS_AT_ONCE && result >= 0 && weighing->stage != WEIGH_DONE; i++) {
        result = stages[weighing->stage](node, weighing);
        if (result == 0)
            weighing->stage++;
    }
    if (result < 0)
        return result == GOSSIP_ERR_INDEXING || result == GOSSIP_ERR_DAMAGED ? 0 : result;
    if (weighing->stage != WEIGH_DONE)
        return 1;
    *weighing = (struct weighing){.last = weighing->so_far,
                                  .version = weighing->version,
                                  .due_ms = node->now_ms + node_periods(node, PAUSE_PERIODS) +
                                            PAUSE_MS_A_READ * weighing->so_far.reads};
    return 0;
}
