#include "cmd/server/api/lag.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/server/node/health/health.h"
#include "gossip/format/frame.h"
#include "gossip/library/host.h"

/* One update reads the newest event of at most so many authors. The next one goes on. */
constexpr int CLOCKS_MAX = 64;
/* An exact age takes one read for each member and author. Past this number we read, for each
 * member, only the author of which it lacks the most. */
constexpr int AGES_MAX = 256;
/* Two of n nodes meet in an exchange every n / 2 periods on average. After 3 n periods, all but
 * one pair in 400 have met. */
constexpr int GRACE_ROUNDS = 3;
constexpr int GRACE_LEAST_MS = 2000;
/* Fewer exchanges say nothing about the link. */
constexpr int EXCHANGES_LEAST = 8;

/* What one update works with. */
struct lag_update {
    const struct subject *subject;
    struct gossip_store *store;
    uint64_t wall_ms;
    uint64_t grace_ms; /* A sound peer confirms an event within this time. */
    struct gossip_author *authors;
    uint32_t author_count;
    struct gossip_vclock has; /* The events of the member that is being judged. */
};

static int list_authors(struct lags *lags, struct lag_update *update)
{
    uint32_t count = (uint32_t)gossip_author_count(update->subject->gossip);
    int error = GOSSIP_OK;

    if (count > lags->newest_count) {
        struct gossip_vclock *newest = reallocarray(lags->newest, count, sizeof(*newest));

        if (!newest)
            return GOSSIP_ERR_NOMEM;
        lags->newest = newest;
        while (lags->newest_count < count)
            newest[lags->newest_count++] = (struct gossip_vclock){};
    }
    update->authors = calloc((size_t)count + 1, sizeof(*update->authors));
    if (!update->authors)
        return GOSSIP_ERR_NOMEM;
    update->author_count = count;
    for (uint32_t i = 0; i < count && error == GOSSIP_OK; i++)
        error = gossip_author(update->subject->gossip, i, &update->authors[i]);
    return error;
}

static int read_newest(struct lags *lags, const struct lag_update *update)
{
    unsigned reads = 0;
    int error = GOSSIP_OK;

    for (uint32_t i = 0; i < update->author_count && reads < CLOCKS_MAX && error >= 0; i++) {
        uint32_t number = lags->next_author++ % update->author_count;
        const struct gossip_author *author = &update->authors[number];
        struct gossip_event event;

        if (author->is_own || author->have <= author->floor ||
            gossip_vclock_get(&lags->newest[number], number) == author->have)
            continue;
        reads++;
        error = gossip_event_get(update->subject->gossip, (struct gossip_dot){number, author->have},
                                 &event);
        if (error == GOSSIP_OK)
            error = gossip_vclock_copy(&lags->newest[number], event.clock);
    }
    return error;
}

/* Puts all that the member is known to have into update->has. */
static int gather(const struct lags *lags, struct lag_update *update,
                  const struct gossip_member *member)
{
    int error =
        gossip_vclock_copy(&update->has, member->has ? member->has : &(struct gossip_vclock){});

    for (uint32_t i = 0; i < update->author_count && error == GOSSIP_OK; i++)
        if (memcmp(update->authors[i].key, member->key, GOSSIP_KEY_SIZE) == 0)
            error = gossip_vclock_merge(&update->has, &lags->newest[i]);
    return error;
}

static int note_oldest(void *context, const struct gossip_record *record)
{
    uint64_t *oldest_ms = context;
    struct frame frame;

    if (record->as.event.is_damaged ||
        !frame_read(record->as.event.body, record->as.event.body_size, &frame))
        return GOSSIP_ERR_DAMAGED;
    if (frame_time_ms(&frame) < *oldest_ms)
        *oldest_ms = frame_time_ms(&frame);
    return 1;
}

/* Reads the time of the author's first event that the member lacks. gossip_event_get() would also
 * work out its clock, from up to 64 events. */
static int read_oldest(const struct lag_update *update, uint32_t author, uint64_t *oldest_ms)
{
    uint64_t has = gossip_vclock_get(&update->has, author);
    uint64_t floor = update->authors[author].floor;
    uint64_t seq = (has > floor ? has : floor) + 1;

    if (!update->store)
        return GOSSIP_OK;
    return update->store->ops->read(update->store, author, seq, seq, note_oldest, oldest_ms);
}

static uint64_t age_of(const struct lag_update *update, uint64_t time_ms)
{
    if (time_ms == UINT64_MAX)
        return UINT64_MAX;
    return update->wall_ms > time_ms ? update->wall_ms - time_ms : 0;
}

static int measure(const struct lag_update *update, struct lag *lag)
{
    bool reads_all = gossip_peer_count(update->subject->gossip) * update->author_count <= AGES_MAX;
    uint64_t oldest_ms = UINT64_MAX;
    uint64_t most = 0;
    uint32_t most_author = 0;
    int error = GOSSIP_OK;

    for (uint32_t i = 0; i < update->author_count && error >= 0; i++) {
        uint64_t has = gossip_vclock_get(&update->has, i);
        uint64_t lacks = update->authors[i].have > has ? update->authors[i].have - has : 0;

        lag->lacks += lacks;
        lag->lacks_pruned |= lacks > 0 && has < update->authors[i].floor;
        if (lacks > most) {
            most = lacks;
            most_author = i;
        }
        if (lacks > 0 && reads_all)
            error = read_oldest(update, i, &oldest_ms);
    }
    if (most > 0 && !reads_all)
        error = read_oldest(update, most_author, &oldest_ms);
    lag->behind_ms = age_of(update, oldest_ms);
    return error < 0 ? error : GOSSIP_OK;
}

/* Of a peer that was never in step, the library tells only how many events it lacks. At best these
 * are the newest ones. */
static int measure_by_count(const struct lag_update *update, uint64_t lacks, struct lag *lag)
{
    uint64_t last = gossip_last_delivery(update->subject->gossip);
    uint64_t oldest_ms = UINT64_MAX;
    int error = GOSSIP_OK;

    if (update->store)
        error = update->store->ops->follow(update->store, last > lacks ? last - lacks : 0,
                                           note_oldest, &oldest_ms);
    lag->is_known = true;
    lag->lacks = lacks;
    lag->lacks_pruned = lag->lacks_pruned && lacks > subject_events_kept(update->subject);
    lag->behind_ms = age_of(update, oldest_ms);
    return error < 0 ? error : GOSSIP_OK;
}

static void say(struct lag *lag, enum lag_level level, const char *state, const char *why)
{
    lag->level = level;
    lag->state = state;
    text_add(&lag->why, why);
}

/* Returns false if the library's judgement is no worse than "behind". */
static bool say_trouble(const struct subject *subject, size_t index, struct lag *lag)
{
    struct gossip_health health;

    if (!health_of(subject, index, &health) || health.progress == GOSSIP_PROGRESS_UNHEARD ||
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

    if (!lag->is_known) {
        say(lag, LAG_GOOD, "unknown", "answers; has not told yet what it has");
    } else if (lag->lacks == 0) {
        say(lag, LAG_GOOD, "in-step", "has all events");
    } else if (lag->lacks_pruned) {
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
static const char *why_unanswered(const struct subject *subject, size_t index,
                                  const struct gossip_member *member, const struct lag *lag)
{
    if (health_state(subject, gossip_peer_count(subject->gossip)) > SHOWN_LEFT)
        return "is not asked, since this node is out of the cluster";
    if (health_state(subject, index) != SHOWN_UNHEARD)
        return "has not answered yet, and is still asked";
    if (member->is_absent)
        return "is long away; nothing is kept for it";
    if (host_has_stopped(subject->gossip, index))
        return "does not answer: it has stopped";
    return lag->heard_ms == UINT64_MAX ? "was not heard since this node started"
                                       : "does not answer: it is down or cut off";
}

static void explain_peer(const struct lag_update *update, size_t index,
                         const struct gossip_member *member, const struct gossip_peer *peer,
                         struct lag *lag)
{
    enum reach reach = subject_reach(update->subject, index, peer);
    bool is_silent = reach == REACH_SILENT || host_has_stopped(update->subject->gossip, index);

    if (say_trouble(update->subject, index, lag)) {
        if (is_lossy(peer))
            add_losses(peer, lag);
    } else if (reach == REACH_ALIVE) {
        explain_alive(update, peer, lag);
    } else if (reach == REACH_INDIRECT) {
        say(lag, member->is_reported ? LAG_GOOD : LAG_UNSURE, "indirect",
            "does not answer; others heard it lately");
    } else {
        say(lag, LAG_BAD,
            member->is_absent ? "absent"
            : is_silent       ? "silent"
                              : "unreached",
            why_unanswered(update->subject, index, member, lag));
    }
}

static int judge_peer(const struct lags *lags, struct lag_update *update, size_t index,
                      const struct gossip_member *member, struct lag *lag)
{
    struct gossip_peer peer;
    int error = host_peer(update->subject->gossip, index, &peer);

    if (error == GOSSIP_OK)
        error = gather(lags, update, member);
    if (error == GOSSIP_OK)
        error = measure(update, lag);
    lag->is_known = member->has || update->has.count > 0;
    if (error == GOSSIP_OK && member->lacks < lag->lacks)
        error = measure_by_count(update, member->lacks, lag);
    if (error < 0)
        return error;
    lag->address = peer.address;
    lag->heard_ms = peer.heard_ms;
    lag->round_trip_ms = gossip_peer_round_trip_ms(update->subject->gossip, index);
    if (!lag->is_known)
        lag->behind_ms = UINT64_MAX;
    explain_peer(update, index, member, &peer, lag);
    return GOSSIP_OK;
}

static void judge_self(const struct subject *subject, struct lag *lag)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_stats stats;
    struct gossip_held held;

    gossip_stats(subject->gossip, &stats);
    lag->address = subject_address(subject);
    lag->is_known = true;
    lag->lacks = stats.held_events;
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
    } else if (!say_trouble(subject, gossip_peer_count(subject->gossip), lag)) {
        say(lag, LAG_GOOD, "self", "is this node");
    }
}

static int judge(const struct lags *lags, struct lag_update *update, size_t index, struct lag *lag)
{
    struct gossip_member member = {.size = sizeof(member)};
    int error = host_member(update->subject->gossip, index, &member);
    enum shown_state state = health_state(update->subject, index);

    if (error < 0)
        return error;
    *lag = (struct lag){.is_self = member.is_self,
                        .behind_ms = UINT64_MAX,
                        .heard_ms = UINT64_MAX,
                        .round_trip_ms = UINT64_MAX};
    memcpy(lag->key, member.key, sizeof(lag->key));
    snprintf(lag->name, sizeof(lag->name), "%s", member.name);
    lag->shown_as = state_words[state];
    lag->is_replaced = state == SHOWN_REPLACED;
    if (member.state == GOSSIP_MEMBER_LEFT)
        say(lag, LAG_GONE, "left", "has left the cluster");
    else if (lag->is_replaced)
        say(lag, LAG_GONE, "evicted", "is a former key; its name has a new one");
    else if (member.state == GOSSIP_MEMBER_EVICTED)
        say(lag, LAG_GONE, "evicted",
            subject_is_removed(update->subject, &member) ? "was removed" : "is out of the cluster");
    else if (member.is_self)
        judge_self(update->subject, lag);
    else
        error = judge_peer(lags, update, index, &member, lag);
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

static void clear_items(struct lags *lags)
{
    for (size_t i = 0; i < lags->count; i++)
        text_clear(&lags->items[i].why);
    free(lags->items);
    lags->items = nullptr;
    lags->count = 0;
}

int lags_update(struct lags *lags, const struct subject *subject, struct gossip_store *store,
                uint32_t period_ms, uint64_t wall_ms)
{
    size_t count = gossip_member_count(subject->gossip);
    struct lag_update update = {.subject = subject,
                                .store = store,
                                .wall_ms = wall_ms,
                                .grace_ms = GRACE_LEAST_MS + GRACE_ROUNDS * count * period_ms};
    int error;

    clear_items(lags);
    lags->items = calloc(count, sizeof(*lags->items));
    if (!lags->items)
        return GOSSIP_ERR_NOMEM;
    lags->count = count;
    error = list_authors(lags, &update);
    if (error == GOSSIP_OK)
        error = read_newest(lags, &update);
    for (size_t i = 0; i < count && error == GOSSIP_OK; i++)
        error = judge(lags, &update, i, &lags->items[i]);
    qsort(lags->items, count, sizeof(*lags->items), compare_lags);
    gossip_vclock_clear(&update.has);
    free(update.authors);
    return error;
}

void lags_clear(struct lags *lags)
{
    clear_items(lags);
    for (size_t i = 0; i < lags->newest_count; i++)
        gossip_vclock_clear(&lags->newest[i]);
    free(lags->newest);
    *lags = (struct lags){};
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
