#include "gossip/library/reads/undo.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/library/readable.h"
#include "gossip/library/reads/reader.h"
#include "gossip/library/reads/undo_forks.h"
#include "gossip/library/reads/values.h"
#include "gossip/sync/fetch/audit.h"
#include "gossip/values/counter.h"
#include "gossip/values/key_index.h"

struct undo {
    struct gossip *gossip;
    struct undo_range range;
    uint64_t next;     /* The event to look at next. */
    uint64_t revision; /* As of values_revision(), at the opening. */
    char prefix[GOSSIP_VALUE_KEY_MAX + 1];
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct undo_forks *forks;
    struct gossip_vclock before; /* The clock of the opening, without the range and what follows. */
    bool is_lowered;             /* old reads with a lower clock than that: see read_past(). */
    struct gossip_values *now;
    struct gossip_values *old;
};

void undo_close(struct undo *undo)
{
    if (undo == nullptr)
        return;
    undo_forks_close(undo->forks);
    gossip_values_close(undo->now);
    gossip_values_close(undo->old);
    gossip_vclock_clear(&undo->before);
    free(undo);
}

static enum undo_obstacle obstacle_of(const struct gossip_node *node, struct undo_range range)
{
    const struct author *author = node->authors.items[range.author];

    if (author_is_contested(author, range.last))
        return UNDO_CONTESTED;
    if (range.last > author->stored.have)
        return UNDO_MISSING;
    return range.first <= author->stored.floor ? UNDO_PRUNED : UNDO_POSSIBLE;
}

/* Both readings begin at some key. Each step moves them to its own. */
static int open_readings(struct undo *undo)
{
    struct gossip_query query = {.size = sizeof(query), .key = "-", .partial = true};
    int error = gossip_values_open(undo->gossip, &query, &undo->old);

    query.with_deletes = true;
    if (error >= 0)
        error = gossip_values_open(undo->gossip, &query, &undo->now);
    if (error >= 0)
        error = gossip_vclock_copy(&undo->before, &undo->gossip->node->have);
    if (error >= 0)
        error = gossip_vclock_set(&undo->before, undo->range.author, undo->range.first - 1);
    return error < 0 ? error : values_read_as_of(undo->old, &undo->before);
}

int undo_open(struct gossip *gossip, struct undo_range range, const char *prefix,
              struct undo **ret_undo)
{
    struct undo *undo = malloc(sizeof(*undo));
    int result;

    assert(range.first > 0 && range.first <= range.last && strlen(prefix) <= GOSSIP_VALUE_KEY_MAX);
    if (undo == nullptr)
        return GOSSIP_ERR_NOMEM;
    *undo = (struct undo){
        .gossip = gossip, .range = range, .next = range.first, .revision = values_revision(gossip)};
    memcpy(undo->prefix, prefix, strlen(prefix) + 1);
    result = open_readings(undo);
    if (result >= 0)
        result = (int)obstacle_of(gossip->node, range);
    if (result == UNDO_POSSIBLE)
        result = undo_forks_open(gossip->node, range, &undo->forks);
    if (result == UNDO_POSSIBLE)
        *ret_undo = undo;
    else
        undo_close(undo);
    return result;
}

bool undo_may_lack(const struct undo *undo)
{
    return audit_is_needed(undo->gossip->node);
}

static bool is_in_range(const struct undo *undo, struct gossip_dot dot)
{
    return dot.author == undo->range.author && dot.seq >= undo->range.first &&
           dot.seq <= undo->range.last;
}

/* What the key has now. */
struct present {
    bool has_range;             /* A put or delete of the range. */
    bool has_outside;           /* A value from outside of it. */
    struct gossip_dot deletion; /* A delete from outside of it; seq 0: none. */
    size_t count;               /* Of its values. */
};

static int read_present(struct undo *undo, struct present *present)
{
    struct gossip_value value = {.size = sizeof(value)};
    int found = values_go_to(undo->now, undo->key, 0);

    while (found >= 0 && (found = gossip_values_next(undo->now, &value)) > 0) {
        present->count = value.count;
        if (is_in_range(undo, value.dot))
            present->has_range = true;
        else if (value.data != nullptr)
            present->has_outside = true;
        else
            present->deletion = value.dot;
    }
    return found;
}

/* Finds a write from outside the range that gives the key what the range's last write gave it. */
static int find_same(struct undo *undo, const struct present *present, struct gossip_dot *ret_dot)
{
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_event wrong;
    int found =
        gossip_event_get(undo->gossip, (struct gossip_dot){undo->range.author, undo->next}, &wrong);

    if (found < 0)
        return found;
    if (wrong.data == nullptr) {
        *ret_dot = present->count == 0 ? present->deletion : (struct gossip_dot){};
        return GOSSIP_OK;
    }
    values_rewind(undo->now);
    while ((found = gossip_values_next(undo->now, &value)) > 0) {
        if (value.data != nullptr && !is_in_range(undo, value.dot) &&
            value.data_size == wrong.size && memcmp(value.data, wrong.data, wrong.size) == 0) {
            *ret_dot = value.dot;
            break;
        }
    }
    return found;
}

/* Lowers clock to before each write of the key that past does not cover. Returns 1 if one of those
 * is concurrent with the range's last write, else 0. */
static int leave_out_unseen(struct undo *undo, const struct gossip_vclock *past,
                            struct gossip_vclock *clock)
{
    struct gossip_node *node = undo->gossip->node;
    struct gossip_dot dot = {0, GOSSIP_COUNTER_MAX};
    bool has_concurrent = false;
    int found;

    while ((found = key_index_next_event(node, undo->key, dot, &dot)) > 0) {
        const struct gossip_vclock *context;

        if (gossip_vclock_covers_dot(past, dot.author, dot.seq)) {
            dot = (struct gossip_dot){dot.author + 1, GOSSIP_COUNTER_MAX};
            continue;
        }
        if (gossip_vclock_covers_dot(clock, dot.author, dot.seq)) {
            found = context_of(&node->contexts, dot.author, dot.seq, &context);
            if (found < 0)
                return found;
            has_concurrent |= !gossip_vclock_covers_dot(context, undo->range.author, undo->next);
            found = gossip_vclock_set(clock, dot.author, dot.seq - 1);
            if (found < 0)
                return found;
        }
        dot.seq--;
    }
    return found < 0 ? found : has_concurrent;
}

/* Whether the range's last write had left another value beside it: 1 or 0. clock ends before the
 * range. */
static int had_other_value(struct undo *undo, struct gossip_vclock *clock)
{
    struct gossip_value value = {.size = sizeof(value)};
    int found = gossip_vclock_set(clock, undo->range.author, undo->next);

    if (found >= 0)
        found = values_read_as_of(undo->old, clock);
    if (found >= 0)
        found = gossip_vclock_set(clock, undo->range.author, undo->range.first - 1);
    if (found >= 0)
        found = values_go_to(undo->old, undo->key, 0);
    while (found >= 0 && (found = gossip_values_next(undo->old, &value)) > 0 &&
           is_in_range(undo, value.dot))
        continue;
    return found;
}

/* Makes old show the key as the range's last write had found it. Returns 1 if another write was
 * concurrent with that one, or stayed beside it; else 0. */
static int read_past(struct undo *undo)
{
    struct gossip_node *node = undo->gossip->node;
    const struct gossip_vclock *context;
    struct gossip_vclock clock = {};
    struct gossip_vclock past = {};
    int result = context_of(&node->contexts, undo->range.author, undo->next, &context);
    int has_concurrent = 0;

    if (result >= 0)
        result = gossip_vclock_copy(&past, context);
    /* The clock has none of the author's writes from the range on, so they need no look. */
    if (result >= 0)
        result = gossip_vclock_set(&past, undo->range.author, GOSSIP_COUNTER_MAX);
    if (result >= 0)
        result = gossip_vclock_copy(&clock, &undo->before);
    if (result >= 0)
        result = has_concurrent = leave_out_unseen(undo, &past, &clock);
    undo->is_lowered = true;
    if (result == 0)
        result = has_concurrent = had_other_value(undo, &clock);
    if (result >= 0)
        result = values_read_as_of(undo->old, &clock);
    gossip_vclock_clear(&clock);
    gossip_vclock_clear(&past);
    return result < 0 ? result : has_concurrent;
}

/* Shows the next value that the key has now. Returns 1 or 0. */
static int next_now(struct undo *undo, struct gossip_value *ret_value)
{
    int found;

    do
        found = gossip_values_next(undo->now, ret_value);
    while (found > 0 && ret_value->data == nullptr);
    return found;
}

/* Returns the verdict for a key whose values all come from the range. */
static int judge_old(struct undo *undo)
{
    struct gossip_value old = {.size = sizeof(old)};
    struct gossip_value now = old;
    int found = values_go_to(undo->old, undo->key, 0);
    bool is_same = values_count(undo->old) == values_count(undo->now);

    values_rewind(undo->now);
    while (found >= 0 && (found = gossip_values_next(undo->old, &old)) > 0) {
        if (old.ttl_ms > 0)
            return UNDO_EXPIRING;
        if (is_same && (found = next_now(undo, &now)) > 0)
            is_same = now.ttl_ms == 0 && now.data_size == old.data_size &&
                      memcmp(now.data, old.data, old.data_size) == 0;
    }
    if (found < 0)
        return found;
    if (old.count == 0 && undo_may_lack(undo))
        return UNDO_UNKNOWN;
    if (is_same)
        return UNDO_SAME;
    /* The last put of a conflict must name all others. */
    return old.count > GOSSIP_BESIDE_MAX ? UNDO_CONFLICT : old.count > 0 ? UNDO_PUT : UNDO_DELETE;
}

/* Returns the verdict for a key to which another write has done the same as the range. If a write
 * was concurrent with the range, it may be a second mistake, or the value to go back to. */
static int judge_repeated(struct undo *undo, const struct present *present)
{
    int has_concurrent = read_past(undo);
    int verdict = has_concurrent < 0 ? has_concurrent : judge_old(undo);

    if (verdict < 0 || verdict == UNDO_SAME)
        return verdict;
    return has_concurrent || present->count > 1 ? UNDO_CHANGED : verdict;
}

static bool is_own_total(const struct undo *undo)
{
    uint8_t id[GOSSIP_ID_SIZE];

    return counter_read_author(undo->key, id) &&
           memcmp(id, undo->gossip->node->authors.items[undo->range.author]->stored.id,
                  sizeof(id)) == 0;
}

/* is_written_later: the author has written the key again after the range. "Old" leaves that write
 * out too, and so would be wrong while a write of the range is still present. */
static int judge(struct undo *undo, bool is_written_later, struct undo_step *step)
{
    struct present present = {};
    int result = undo->is_lowered ? values_read_as_of(undo->old, &undo->before) : GOSSIP_OK;

    undo->is_lowered = result < 0;
    if (result >= 0)
        result = read_present(undo, &present);
    if (result >= 0 && (!present.has_range || present.deletion.seq > 0))
        result = find_same(undo, &present, &step->same);
    if (result < 0)
        return result;
    step->is_absent = present.count == 0;
    if (present.count > 0 && is_own_total(undo)) {
        result = UNDO_COUNTER;
    } else if (!present.has_range && step->same.seq == 0) {
        result = UNDO_REPLACED;
    } else if (present.has_range && (present.has_outside || is_written_later)) {
        result = UNDO_CHANGED;
    } else if (undo_forks_hide(undo->forks, undo->key)) {
        result = UNDO_HIDDEN;
    } else {
        result = step->same.seq > 0 ? judge_repeated(undo, &present) : judge_old(undo);
        values_rewind(undo->old);
        step->old = undo->old;
    }
    if (result < 0)
        return result;
    step->key = values_rewind(undo->now);
    step->now = undo->now;
    step->verdict = (enum undo_verdict)result;
    return GOSSIP_OK;
}

/* Lowers *seq to the author's last write of the key up to there. There must be one. */
static int find_last_write(struct undo *undo, uint64_t *seq)
{
    struct gossip_dot dot = {undo->range.author, *seq};
    int found = key_index_next_event(undo->gossip->node, undo->key, dot, &dot);

    if (found < 0)
        return found;
    *seq = dot.seq;
    return found > 0 && dot.author == undo->range.author ? GOSSIP_OK : GOSSIP_ERR_DAMAGED;
}

/* A key is judged at its last event in the range, so that no list of keys is needed. */
static int look_at_next(struct undo *undo, struct undo_step *step)
{
    uint64_t last = gossip_vclock_get(&undo->gossip->node->have, undo->range.author);
    int result = gossip_event_key(undo->gossip, (struct gossip_dot){undo->range.author, undo->next},
                                  undo->key);
    bool is_written_later;

    if (result <= 0 || strncmp(undo->key, undo->prefix, strlen(undo->prefix)) != 0)
        return result;
    result = find_last_write(undo, &last);
    is_written_later = last > undo->range.last;
    if (result >= 0 && is_written_later) {
        last = undo->range.last;
        result = find_last_write(undo, &last);
    }
    return result < 0 || last != undo->next ? result : judge(undo, is_written_later, step);
}

int undo_next(struct undo *undo, struct undo_step *ret_step)
{
    struct gossip_node *node = undo->gossip->node;
    struct undo_step step = {};
    int result = check_readable(undo->gossip);

    if (result >= 0)
        result = key_index_prepare(node);
    if (result < 0)
        return result;
    if (obstacle_of(node, undo->range) != UNDO_POSSIBLE ||
        values_revision(undo->gossip) != undo->revision)
        return GOSSIP_ERR_PRUNED;
    if (undo->next > undo->range.last)
        return 0;
    result = undo_forks_read(node, undo->forks);
    if (result == 0) {
        result = look_at_next(undo, &step);
        undo->next += result >= 0;
    }
    if (result < 0)
        return result;
    *ret_step = step;
    return 1;
}
