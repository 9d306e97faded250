#include "cmd/server/api/lag.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/server/node/health/health.h"
#include "gossip/base/least.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/readable.h"

/* Two of n nodes meet in an exchange every n / 2 periods on average. After 3 n periods, all but
 * one pair in 400 have met. */
constexpr int GRACE_ROUNDS = 3;
constexpr int GRACE_LEAST_MS = 2000;
/* Fewer exchanges say nothing about the link. */
constexpr int EXCHANGES_LEAST = 8;

/* What one update works with. */
struct lag_update {
    const struct subject *subject;
    uint64_t wall_ms;
    uint64_t grace_ms; /* A sound peer confirms an event within this time. */
};

static void say(struct lag *lag, enum lag_level level, const char *state, const char *why)
{
    lag->level = level;
    lag->state = state;
    text_add(&lag->why, why);
}

/* Returns false if the library's judgement is no worse than "behind". */
static bool say_trouble(const struct subject *subject, size_t index,
                        const struct member_status *status, struct lag *lag)
{
    struct gossip_health health = status->health;

    if (health.progress == GOSSIP_PROGRESS_UNHEARD ||
        health.progress < (lag->is_self ? GOSSIP_PROGRESS_BEHIND : GOSSIP_PROGRESS_STUCK))
        return false;
    say(lag,
        health.progress == GOSSIP_PROGRESS_BEHIND || health.progress == GOSSIP_PROGRESS_BUDGET
            ? LAG_UNSURE
            : LAG_BAD,
        progress_words[health.progress], "");
    (void)health_explain(subject, index, &health, &lag->why);
    return true;
}

static bool is_lossy(const struct gossip_peer *peer)
{
    return peer->exchanges >= EXCHANGES_LEAST && peer->answered < peer->exchanges / 4 * 3;
}

static void add_losses(const struct gossip_peer *peer, struct lag *lag)
{
    text_print(&lag->why, "%shas answered only %" PRIu64 " of %" PRIu64 " exchanges",
               lag->why.size > 0 ? "; it " : "", peer->answered, peer->exchanges);
}

static void explain_alive(const struct lag_update *update, const struct gossip_peer *peer,
                          struct lag *lag)
{
    bool is_late = lag->behind_ms != UINT64_MAX && lag->behind_ms > update->grace_ms;

    if (!lag->measured.is_known) {
        say(lag, LAG_GOOD, "unknown", "answers; has not told yet what it has");
    } else if (lag->measured.lacks == 0) {
        say(lag, LAG_GOOD, "in-step", "has all events");
    } else if (lag->measured.lacks_pruned) {
        say(lag, LAG_UNSURE, "behind", "answers, but pruned events are unconfirmed");
    } else if (!is_late || peer->in_step) {
        say(lag, LAG_GOOD, "following", "has yet to confirm the newest");
    } else if (is_lossy(peer)) {
        say(lag, LAG_UNSURE, "lossy", "");
        add_losses(peer, lag);
    } else {
        say(lag, LAG_UNSURE, "behind", "answers, but old events are unconfirmed");
    }
}

/* The library has decided whether a member is heard. This only adds how it came to be unheard. */
static const char *why_unanswered(const struct subject *subject, const struct member_status *status)
{
    if (member_status(subject->gossip, gossip_peer_count(subject->gossip)).is_out)
        return "is not asked, since this node is out of the cluster";
    if (status->state != SHOWN_UNHEARD)
        return "has not answered yet, and is still asked";
    if (status->member.is_absent)
        return "is long away; nothing is kept for it";
    if (status->has_stopped)
        return "does not answer: it has stopped";
    return status->peer.heard_ms == UINT64_MAX ? "was not heard since this node started"
                                               : "does not answer: it is down or cut off";
}

static int explain_peer(const struct lag_update *update, size_t index,
                        const struct member_status *status, struct lag *lag)
{
    int error = member_lag(update->subject->gossip, index, true, &lag->measured);

    if (error < 0)
        return error;
    if (lag->measured.since_ms != UINT64_MAX)
        lag->behind_ms = less(update->wall_ms, lag->measured.since_ms);
    lag->address = status->peer.address;
    lag->heard_ms = status->peer.heard_ms;
    if (say_trouble(update->subject, index, status, lag)) {
        if (is_lossy(&status->peer))
            add_losses(&status->peer, lag);
    } else if (status->reach == REACH_ALIVE) {
        explain_alive(update, &status->peer, lag);
    } else if (status->reach == REACH_INDIRECT) {
        say(lag, status->member.is_reported ? LAG_GOOD : LAG_UNSURE, "indirect",
            "does not answer; others heard it lately");
    } else {
        say(lag, LAG_BAD,
            status->member.is_absent                               ? "absent"
            : status->reach == REACH_SILENT || status->has_stopped ? "silent"
                                                                   : "unreached",
            why_unanswered(update->subject, status));
    }
    return GOSSIP_OK;
}

static void explain_self(const struct subject *subject, const struct member_status *status,
                         struct lag *lag)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_stats stats;
    struct gossip_held held;

    gossip_stats(subject->gossip, &stats);
    lag->address = subject_address(subject);
    lag->measured.is_known = true;
    lag->measured.lacks = stats.held_events;
    if (stats.read_only) {
        say(lag, LAG_BAD, "read-only",
            "takes no events: its disk is full, or its store at the limit");
    } else if (gossip_floor(subject->gossip, &floor) == GOSSIP_OK && floor.gap != GOSSIP_GAP_NONE) {
        say(lag, gap_lasts(floor.gap) ? LAG_BAD : LAG_UNSURE, "gap",
            floor.gap == GOSSIP_GAP_FORKED ? "differs from a peer: a fork below a floor"
                                           : "lacks events that a peer has pruned");
    } else if (gossip_held(subject->gossip, &held, 1) > 0) {
        say(lag, LAG_UNSURE, "waiting", "holds events back until it gets ");
        subject_add_author(subject, held.waits_id, &lag->why);
        text_print(&lag->why, ":%" PRIu64, held.waits_seq);
    } else if (!say_trouble(subject, gossip_peer_count(subject->gossip), status, lag)) {
        say(lag, LAG_GOOD, "self", "is this node");
    }
}

static int fill(const struct lag_update *update, size_t index, struct lag *lag)
{
    static const char *const gone[SHOWN_STATES] = {
        [SHOWN_LEFT] = "has left the cluster",
        [SHOWN_REMOVED] = "was removed",
        [SHOWN_EVICTED] = "is out of the cluster",
        [SHOWN_ORPHANED] = "is out of the cluster",
        [SHOWN_REPLACED] = "is a former key; its name has a new one",
    };
    struct member_status status = member_status(update->subject->gossip, index);
    int error = GOSSIP_OK;

    *lag = (struct lag){.is_self = status.member.is_self,
                        .is_replaced = status.state == SHOWN_REPLACED,
                        .behind_ms = UINT64_MAX,
                        .heard_ms = UINT64_MAX,
                        .round_trip_ms = status.round_trip_ms,
                        .shown_as = state_words[status.state]};
    memcpy(lag->key, status.member.key, sizeof(lag->key));
    snprintf(lag->name, sizeof(lag->name), "%s", status.member.name);
    if (gone[status.state])
        say(lag, LAG_GONE, subject_member_state(status.member.state), gone[status.state]);
    else if (lag->is_self)
        explain_self(update->subject, &status, lag);
    else
        error = explain_peer(update, index, &status, lag);
    return lag->why.failed ? GOSSIP_ERR_NOMEM : error;
}

/* Does not sort by the number of lacked events: the rows would change places each second. */
static int compare_lags(const void *a, const void *b)
{
    const struct lag *first = a;
    const struct lag *second = b;
    int order = (int)first->level - (int)second->level;

    if (order == 0)
        order = (int)second->is_self - (int)first->is_self;
    if (order == 0)
        order = strverscmp(first->name, second->name);
    return order != 0 ? order : memcmp(first->key, second->key, GOSSIP_KEY_SIZE);
}

void lags_clear(struct lags *lags)
{
    for (size_t i = 0; i < lags->count; i++)
        text_clear(&lags->items[i].why);
    free(lags->items);
    *lags = (struct lags){};
}

int lags_update(struct lags *lags, const struct subject *subject, uint32_t period_ms,
                uint64_t wall_ms)
{
    size_t count = gossip_member_count(subject->gossip);
    struct lag_update update = {.subject = subject,
                                .wall_ms = wall_ms,
                                .grace_ms = GRACE_LEAST_MS + GRACE_ROUNDS * count * period_ms};
    int error = check_readable(subject->gossip);

    if (error < 0)
        return error;
    lags_clear(lags);
    lags->items = calloc(count, sizeof(*lags->items));
    if (!lags->items)
        return GOSSIP_ERR_NOMEM;
    lags->count = count;
    for (size_t i = 0; i < count && error == GOSSIP_OK; i++)
        error = fill(&update, i, &lags->items[i]);
    qsort(lags->items, count, sizeof(*lags->items), compare_lags);
    return error;
}

void lags_add_summary(const struct lags *lags, struct text *ret_text)
{
    size_t peers = 0;
    size_t troubled = 0;

    for (size_t i = 0; i < lags->count; i++) {
        peers += !lags->items[i].is_self && lags->items[i].level != LAG_GONE;
        troubled += !lags->items[i].is_self && lags->items[i].level < LAG_GOOD;
    }
    if (peers == 0)
        text_add(ret_text, "no peers");
    else if (peers == 1)
        text_add(ret_text, troubled > 0 ? "its peer lags or does not answer" : "its peer answers");
    else if (peers == 2 && troubled == 0)
        text_add(ret_text, "both peers answer");
    else if (troubled == 0)
        text_print(ret_text, "all %zu peers answer", peers);
    else
        text_print(ret_text, "%zu of %zu peers %s not answer", troubled, peers,
                   troubled == 1 ? "lags or does" : "lag or do");
}
