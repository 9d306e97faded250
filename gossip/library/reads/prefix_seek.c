#include "gossip/library/reads/prefix_seek.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/history/first_epoch.h"
#include "gossip/library/reads/reader.h"
#include "gossip/members/members.h"
#include "gossip/values/key_index.h"

constexpr int STOPS_MAX = 16384;
constexpr int STEPS_LEAST = 64;
constexpr int ROWS_PER_STEP = 16; /* So a seek that is given up has added little to the cost. */
/* A step counts as a page, and with the size of the event that it reads. */
constexpr int STEP_BYTES = 4096;
constexpr int BYTES_AT_ONCE = 1 << 20;

struct walk {
    struct gossip_reader *reader;
    size_t bytes;
};

void prefix_seek_clear(struct prefix_seek *seek)
{
    free(seek->stops);
    *seek = (struct prefix_seek){};
}

static int add_stop(void *context, const struct gossip_record *record)
{
    struct walk *walk = context;
    struct prefix_seek *seek = &walk->reader->seek;
    uint64_t *stops = array_reserve(seek->stops, &seek->capacity, seek->count + 1, sizeof(*stops));

    if (stops == nullptr)
        return GOSSIP_ERR_NOMEM;
    seek->stops = stops;
    stops[seek->count++] = record->as.event.delivery;
    walk->bytes += record->as.event.body_size;
    return GOSSIP_OK;
}

static int stop_at(struct walk *walk, struct gossip_dot dot)
{
    return events_read(&walk->reader->gossip->node->contexts, dot.author, dot.seq, dot.seq,
                       add_stop, walk);
}

static int step_in_keys(struct walk *walk, const char *prefix)
{
    struct gossip_reader *reader = walk->reader;
    struct gossip_node *node = reader->gossip->node;
    struct prefix_seek *seek = &reader->seek;
    bool has_key = seek->key[0] != '\0';
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_dot dot;
    int found = has_key ? key_index_next_event(node, seek->key, seek->dot, &dot) : 0;

    if (found > 0 && cursor_has_passed(&reader->cursor, dot)) {
        seek->dot = (struct gossip_dot){dot.author + 1, GOSSIP_COUNTER_MAX};
        return GOSSIP_OK;
    }
    if (found > 0) {
        seek->dot = (struct gossip_dot){dot.author, dot.seq - 1};
        return stop_at(walk, dot);
    }
    if (found == 0)
        found = key_index_next_key(node, has_key ? seek->key : prefix, has_key, key);
    if (found > 0 && strncmp(key, prefix, strlen(prefix)) == 0) {
        memcpy(seek->key, key, strlen(key) + 1);
        seek->dot = (struct gossip_dot){0, GOSSIP_COUNTER_MAX};
    } else {
        seek->stage = reader->is_of_view ? SEEK_DONE : SEEK_AUTHORS;
        seek->dot = (struct gossip_dot){};
    }
    return found;
}

static const char *name_of(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE])
{
    const struct certificate *certificate = members_certificate(node, key);

    return certificate == nullptr ? nullptr : certificate->name;
}

/* A node writes copies in a later epoch, or under a new key that has the name of a cut one. */
static bool may_have_copies(struct gossip *gossip, const struct author *author)
{
    const char *name = name_of(gossip->node, author->stored.key);

    for (const struct author *cut = gossip->node->authors.cut; cut != nullptr;
         cut = cut->next_cut) {
        const char *other = name_of(gossip->node, cut->stored.key);

        if (cut != author && (name == nullptr || other == nullptr || strcmp(name, other) == 0))
            return true;
    }
    return !first_epoch_is(gossip->node, author->stored.number);
}

/* The reader also stops at the event that its cursor names, to check the hash: cursor_refute().
 */
static int step_in_authors(struct walk *walk)
{
    struct gossip_reader *reader = walk->reader;
    const struct authors *authors = &reader->gossip->node->authors;
    struct gossip_dot *dot = &reader->seek.dot;

    for (; dot->author < authors->count && dot->author < reader->cursor.count;
         *dot = (struct gossip_dot){dot->author + 1, 0}) {
        const struct author *author = authors->items[dot->author];
        uint64_t passed = reader->cursor.passed[dot->author].seq;

        dot->seq = most(most(dot->seq, author->stored.floor) + 1, passed);
        if (dot->seq <= author_have(author) &&
            (dot->seq == passed || may_have_copies(reader->gossip, author)))
            return stop_at(walk, *dot);
    }
    reader->seek.stage = SEEK_DONE;
    return GOSSIP_OK;
}

static int compare_stops(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) -
           (*(const uint64_t *)a < *(const uint64_t *)b);
}

static void give_up(struct prefix_seek *seek)
{
    free(seek->stops);
    *seek = (struct prefix_seek){.stage = SEEK_GIVEN_UP, .horizon = seek->horizon};
}

static int go_on(struct gossip_reader *reader, const char *prefix)
{
    struct prefix_seek *seek = &reader->seek;
    struct walk walk = {reader, 0};
    int error = key_index_prepare(reader->gossip->node);

    for (; error >= 0 && seek->stage < SEEK_DONE && walk.bytes < BYTES_AT_ONCE;
         walk.bytes += STEP_BYTES) {
        if (seek->steps-- == 0 || seek->count == STOPS_MAX)
            give_up(seek);
        else
            error = seek->stage == SEEK_KEYS ? step_in_keys(&walk, prefix) : step_in_authors(&walk);
    }
    if (error >= 0 && seek->stage == SEEK_DONE && seek->count > 0)
        qsort(seek->stops, seek->count, sizeof(*seek->stops), compare_stops);
    return error;
}

static void begin(struct gossip_reader *reader, uint64_t cost)
{
    const struct gossip_node *node = reader->gossip->node;

    reader->seek = (struct prefix_seek){
        .stage = SEEK_KEYS, .horizon = node->delivery, .steps = STEPS_LEAST + cost / ROWS_PER_STEP};
    for (size_t i = 0; i < node->authors.count && i < reader->cursor.count; i++)
        reader->seek.authors += reader->cursor.passed[i].seq < author_have(node->authors.items[i]);
}

/* Returns 1 if it has jumped to the next stop. A jump reads some events of each author, so it does
 * not pay for a short way. */
static int jump(struct gossip_reader *reader, uint64_t *until)
{
    struct prefix_seek *seek = &reader->seek;
    uint64_t to = least(*until, seek->horizon);
    int error;

    while (seek->next < seek->count && seek->stops[seek->next] <= reader->after)
        seek->next++;
    if (seek->next < seek->count)
        to = least(to, seek->stops[seek->next] - 1);
    if (to - reader->after <= seek->authors * (reader->gossip->index_every / 1024)) {
        *until = to;
        return 0;
    }
    error = cursor_pass_between(&reader->cursor, reader->gossip, reader->after, to);
    if (error < 0)
        return error;
    reader->after = to;
    return 1;
}

/* The thresholds follow index_every, so that the few events of a simulation reach them. */
int prefix_seek_skip(struct gossip_reader *reader, const char *prefix, uint64_t cost,
                     uint64_t *until)
{
    struct prefix_seek *seek = &reader->seek;
    int result = 0;

    if (seek->stage != SEEK_NONE && reader->after >= seek->horizon)
        prefix_seek_clear(seek);
    if (seek->stage == SEEK_NONE && cost > reader->gossip->index_every / 4 &&
        reader->gossip->node->keys != nullptr)
        begin(reader, cost);
    if (seek->stage == SEEK_NONE || seek->stage == SEEK_GIVEN_UP)
        return SKIPPED_ALL;
    if (seek->stage != SEEK_DONE)
        result = go_on(reader, prefix);
    if (result >= 0)
        result = seek->stage == SEEK_DONE ? jump(reader, until) : 1;
    if (result >= 0)
        return result > 0 && reader->after < *until ? SKIPPED_SOME : SKIPPED_ALL;
    /* The reader still gets the events before a damaged one, and the error when it comes to that.
     */
    give_up(seek);
    return result == GOSSIP_ERR_INDEXING || result == GOSSIP_ERR_DAMAGED ? SKIPPED_ALL : result;
}
