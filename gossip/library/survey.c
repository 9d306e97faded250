#include "gossip/library/survey.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/history/first_epoch.h"
#include "gossip/library/reading.h"
#include "gossip/values/key_index.h"

enum {
    STOPS_MAX = 16384,
    STEPS_LEAST = 64,
    ROWS_PER_STEP = 16, /* So a survey that is given up has added little to the cost. */
    /* A step counts as a page, and with the size of the event that it reads. */
    STEP_BYTES = 4096,
    BYTES_AT_ONCE = 1 << 20,
};

struct walk {
    struct gossip_reader *reader;
    size_t bytes;
};

void survey_clear(struct survey *survey)
{
    free(survey->stops);
    *survey = (struct survey){0};
}

static int add_stop(void *context, const struct gossip_record *record)
{
    struct walk *walk = context;
    struct survey *survey = &walk->reader->survey;
    uint64_t *stops =
        array_reserve(survey->stops, &survey->capacity, survey->count + 1, sizeof(*stops));

    if (stops == NULL)
        return GOSSIP_ERR_NOMEM;
    survey->stops = stops;
    stops[survey->count++] = record->as.event.delivery;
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
    struct survey *survey = &reader->survey;
    bool has_key = survey->key[0] != '\0';
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct gossip_dot dot;
    int found = has_key ? key_index_next_event(node, survey->key, survey->dot, &dot) : 0;

    if (found > 0 && progress_has_passed(&reader->progress, dot)) {
        survey->dot = (struct gossip_dot){dot.author + 1, GOSSIP_COUNTER_MAX};
        return GOSSIP_OK;
    }
    if (found > 0) {
        survey->dot = (struct gossip_dot){dot.author, dot.seq - 1};
        return stop_at(walk, dot);
    }
    if (found == 0)
        found = key_index_next_key(node, has_key ? survey->key : prefix, has_key, key);
    if (found > 0 && strncmp(key, prefix, strlen(prefix)) == 0) {
        memcpy(survey->key, key, strlen(key) + 1);
        survey->dot = (struct gossip_dot){0, GOSSIP_COUNTER_MAX};
    } else {
        survey->stage = reader->is_of_view ? SURVEY_DONE : SURVEY_AUTHORS;
        survey->dot = (struct gossip_dot){0};
    }
    return found;
}

/* A node writes copies in a later epoch, or under a new key that has the name of a cut one. */
static bool may_have_copies(struct gossip *gossip, const struct author *author)
{
    const char *name = host_name_of(gossip, author->stored.key);

    for (const struct author *cut = gossip->node->authors.cut; cut != NULL; cut = cut->next_cut) {
        const char *other = host_name_of(gossip, cut->stored.key);

        if (cut != author && (name == NULL || other == NULL || strcmp(name, other) == 0))
            return true;
    }
    return !first_epoch_is(gossip->node, author->stored.number);
}

/* The reader also stops at the event that its cursor names, to check the hash: progress_refute().
 */
static int step_in_authors(struct walk *walk)
{
    struct gossip_reader *reader = walk->reader;
    const struct authors *authors = &reader->gossip->node->authors;
    struct gossip_dot *dot = &reader->survey.dot;

    for (; dot->author < authors->count && dot->author < reader->progress.count;
         *dot = (struct gossip_dot){dot->author + 1, 0}) {
        const struct author *author = authors->items[dot->author];
        uint64_t passed = reader->progress.passed[dot->author].seq;

        dot->seq = most(most(dot->seq, author->stored.floor) + 1, passed);
        if (dot->seq <= author_have(author) &&
            (dot->seq == passed || may_have_copies(reader->gossip, author)))
            return stop_at(walk, *dot);
    }
    reader->survey.stage = SURVEY_DONE;
    return GOSSIP_OK;
}

static int compare_stops(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) -
           (*(const uint64_t *)a < *(const uint64_t *)b);
}

static void give_up(struct survey *survey)
{
    free(survey->stops);
    *survey = (struct survey){.stage = SURVEY_GIVEN_UP, .horizon = survey->horizon};
}

static int go_on(struct gossip_reader *reader, const char *prefix)
{
    struct survey *survey = &reader->survey;
    struct walk walk = {reader, 0};
    int error = key_index_prepare(reader->gossip->node);

    for (; error >= 0 && survey->stage < SURVEY_DONE && walk.bytes < BYTES_AT_ONCE;
         walk.bytes += STEP_BYTES) {
        if (survey->steps-- == 0 || survey->count == STOPS_MAX)
            give_up(survey);
        else
            error =
                survey->stage == SURVEY_KEYS ? step_in_keys(&walk, prefix) : step_in_authors(&walk);
    }
    if (error >= 0 && survey->stage == SURVEY_DONE && survey->count > 0)
        qsort(survey->stops, survey->count, sizeof(*survey->stops), compare_stops);
    return error;
}

static void begin(struct gossip_reader *reader, uint64_t cost)
{
    const struct gossip_node *node = reader->gossip->node;

    reader->survey = (struct survey){.stage = SURVEY_KEYS,
                                     .horizon = node->delivery,
                                     .steps = STEPS_LEAST + cost / ROWS_PER_STEP};
    for (size_t i = 0; i < node->authors.count && i < reader->progress.count; i++)
        reader->survey.authors +=
            reader->progress.passed[i].seq < author_have(node->authors.items[i]);
}

/* Returns 1 if it has jumped to the next stop. A jump reads some events of each author, so it does
 * not pay for a short way. */
static int jump(struct gossip_reader *reader, uint64_t *until)
{
    struct survey *survey = &reader->survey;
    uint64_t to = least(*until, survey->horizon);
    int error;

    while (survey->next < survey->count && survey->stops[survey->next] <= reader->after)
        survey->next++;
    if (survey->next < survey->count)
        to = least(to, survey->stops[survey->next] - 1);
    if (to - reader->after <= survey->authors * (reader->gossip->index_every / 1024)) {
        *until = to;
        return 0;
    }
    error = progress_pass_between(&reader->progress, reader->gossip, reader->after, to);
    if (error < 0)
        return error;
    reader->after = to;
    return 1;
}

/* The thresholds follow index_every, so that the few events of a simulation reach them. */
int survey_skip(struct gossip_reader *reader, const char *prefix, uint64_t cost, uint64_t *until)
{
    struct survey *survey = &reader->survey;
    int result = 0;

    if (survey->stage != SURVEY_NONE && reader->after >= survey->horizon)
        survey_clear(survey);
    if (survey->stage == SURVEY_NONE && cost > reader->gossip->index_every / 4 &&
        reader->gossip->node->keys != NULL)
        begin(reader, cost);
    if (survey->stage == SURVEY_NONE || survey->stage == SURVEY_GIVEN_UP)
        return SKIPPED_ALL;
    if (survey->stage != SURVEY_DONE)
        result = go_on(reader, prefix);
    if (result >= 0)
        result = survey->stage == SURVEY_DONE ? jump(reader, until) : 1;
    if (result >= 0)
        return result > 0 && reader->after < *until ? SKIPPED_SOME : SKIPPED_ALL;
    /* The reader still gets the events before a damaged one, and the error when it comes to that.
     */
    give_up(survey);
    return result == GOSSIP_ERR_INDEXING || result == GOSSIP_ERR_DAMAGED ? SKIPPED_ALL : result;
}
