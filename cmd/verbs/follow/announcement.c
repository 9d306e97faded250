#include "cmd/verbs/follow/announcement.h"

#include <stdlib.h>
#include <string.h>

constexpr int DISPUTES_MAX = 3;   /* Times that we correct another writer. */
constexpr int MEMORY_ROUNDS = 60; /* After so many intervals, we forget disputes and twins. */

bool announcement_follow(struct announcement *announcement, const struct check *check)
{
    announcement->goal = check->is_up ? GOAL_UP : GOAL_DOWN;
    /* In doubt, write nothing: the service's unit may just have deleted the entry. */
    return check->failures == 0 || !check->is_up;
}

/* Compares two writers: up to '#' their names, and up to ':' their keys and epochs too. */
static bool is_same(const char *a, const char *b, const char *end)
{
    size_t size = strcspn(a, end);

    return size == strcspn(b, end) && memcmp(a, b, size) == 0;
}

static enum origin origin_of(const struct announcement *announcement,
                             const struct json_value *value, const char *author)
{
    bool has_our_data = value->size == strlen(announcement->value) &&
                        memcmp(value->data, announcement->value, value->size) == 0;

    if (!is_same(value->dot, author, "#"))
        return has_our_data ? ORIGIN_COPY : ORIGIN_FOREIGN;
    if (!has_our_data)
        return ORIGIN_LOCAL;
    if (!is_same(value->dot, author, ":") || value->ttl_ms != announcement->ttl_ms)
        return ORIGIN_OUTDATED;
    return ORIGIN_CURRENT;
}

void announcement_classify(const struct announcement *announcement, struct reading *reading)
{
    for (size_t i = reading->values.count; i-- > 0;) { /* The newest is the first. */
        reading->newest = origin_of(announcement, &reading->values.items[i], reading->author);
        reading->counts[reading->newest]++;
    }
}

/* The values that must go when the service is down. */
static size_t count_own(const struct announcement *announcement, const struct reading *reading)
{
    size_t count = reading->counts[ORIGIN_CURRENT] + reading->counts[ORIGIN_OUTDATED];

    /* At first, other data of this node is from an earlier start. After that, a later one's. */
    if (announcement->goal == GOAL_DOWN && announcement->reached == GOAL_NONE)
        count += reading->counts[ORIGIN_LOCAL];
    if (reading->time_ms >= announcement->twin_ms && announcement->goal != GOAL_YIELDED)
        count += reading->counts[ORIGIN_COPY];
    return count;
}

static enum action decide_up(const struct announcement *announcement, const struct reading *reading)
{
    bool is_right = reading->values.count == 1 && reading->newest == ORIGIN_CURRENT;

    if (is_right && (announcement->ttl_ms == 0 || reading->time_ms < announcement->renewal_ms))
        return ACTION_NONE;
    if (announcement->reached != GOAL_UP)
        return ACTION_PUT;
    if (is_right)
        return ACTION_RENEW;
    if (reading->newest == ORIGIN_OUTDATED && strcmp(reading->author, announcement->author) != 0)
        return ACTION_PUT_ANEW;
    /* Of two rivals that have written at once, only the one with the older value gives way. */
    if (reading->values.count == 0 || reading->newest == ORIGIN_CURRENT)
        return ACTION_RESTORE;
    return ACTION_OVERRULE;
}

static enum action decide_down(const struct announcement *announcement,
                               const struct reading *reading)
{
    size_t own = count_own(announcement, reading);
    bool is_again = announcement->goal == GOAL_DOWN && announcement->reached == GOAL_DOWN;

    if (own > 0 && (own == reading->values.count || announcement->own_context))
        return is_again ? ACTION_DELETE_AGAIN : ACTION_DELETE;
    if (announcement->goal == GOAL_YIELDED)
        return ACTION_NONE;
    if (own > 0)
        return ACTION_CANNOT_DELETE;
    return reading->counts[ORIGIN_COPY] > 0 ? ACTION_LEAVE_TWIN : ACTION_NONE;
}

static bool is_dispute(enum action action)
{
    return action == ACTION_OVERRULE || action == ACTION_DELETE_AGAIN;
}

enum action announcement_decide(const struct announcement *announcement,
                                const struct reading *reading)
{
    enum action action = announcement->goal == GOAL_UP ? decide_up(announcement, reading)
                                                       : decide_down(announcement, reading);
    bool has_had_enough =
        announcement->disputes == DISPUTES_MAX && reading->time_ms < announcement->disputes_ms;

    return is_dispute(action) && has_had_enough ? ACTION_YIELD : action;
}

const char *announcement_context(const struct announcement *announcement,
                                 const struct reading *reading)
{
    bool spares_others =
        announcement->goal != GOAL_UP && count_own(announcement, reading) < reading->values.count;

    return spares_others ? announcement->own_context : reading->values.context;
}

static void take_string(char **to, char **from)
{
    free(*to);
    *to = *from;
    *from = nullptr;
}

void announcement_remember(struct announcement *announcement, struct reading *reading,
                           enum action action)
{
    uint64_t forget_ms = reading->time_ms + announcement->interval_ms * MEMORY_ROUNDS;

    if (action == ACTION_CANNOT_DELETE) { /* The goal is not reached, and a twin stays one. */
        if (reading->counts[ORIGIN_COPY] > 0 && reading->time_ms < announcement->twin_ms)
            announcement->twin_ms = forget_ms;
        return;
    }
    announcement->reached = announcement->goal;
    take_string(&announcement->author, &reading->author);
    if (is_dispute(action)) {
        announcement->disputes =
            reading->time_ms < announcement->disputes_ms ? announcement->disputes + 1 : 1;
        announcement->disputes_ms = forget_ms;
    }
    if (announcement->goal != GOAL_UP) {
        if (reading->counts[ORIGIN_COPY] > 0)
            announcement->twin_ms = forget_ms;
    } else if (action != ACTION_NONE) {
        announcement->twin_ms = 0;
        announcement->renewal_ms = reading->time_ms + announcement->ttl_ms / RENEWALS_IN_A_TTL;
    } else {
        take_string(&announcement->own_context, &reading->values.context);
    }
}

void announcement_note_write(struct announcement *announcement)
{
    free(announcement->own_context);
    announcement->own_context = nullptr;
}

void announcement_clear(struct announcement *announcement)
{
    free(announcement->author);
    free(announcement->own_context);
}
