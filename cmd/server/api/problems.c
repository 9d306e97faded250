#include "cmd/server/api/problems.h"

#include <inttypes.h>

#include "cmd/answers/health.h"
#include "cmd/answers/json.h"
#include "cmd/answers/plain.h"
#include "cmd/base/full_disk.h"
#include "gossip/library/host.h"

struct judged {
    struct gossip_stats stats;
    struct gossip_start start;
    size_t peers;
    size_t unanswered; /* Addresses to join where no node answers. */
    size_t alive;
    size_t in_step;
    uint64_t ahead_ms;
    bool is_evicted;
    bool has_left;
    bool has_gap;
    struct gossip_health health;
    bool has_unheard; /* For longer than --unheard-after. */
    bool has_too_old;
    size_t alarms;
    size_t left; /* Peers that have left. */
};

static void judge(const struct subject *subject, struct judged *ret_judged)
{
    struct judged judged = {0};
    struct gossip_health health;
    struct gossip_peer peer;
    struct shown_join join;
    struct gossip_floor floor = {.size = sizeof(floor)};

    gossip_stats(subject->gossip, &judged.stats);
    gossip_start_state(subject->gossip, &judged.start);
    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++) {
        if (gossip_peer(subject->gossip, i, &peer) < 0 || subject_is_out(subject, peer.key))
            continue;
        if (subject_reach(subject, i, &peer) == REACH_LEFT) {
            judged.left++;
            continue;
        }
        if (health_of(subject, i, &health) && health_is_warning(subject, i, &health)) {
            judged.has_too_old |= health.progress == GOSSIP_PROGRESS_TOO_OLD;
            judged.has_unheard |= health.progress == GOSSIP_PROGRESS_UNHEARD &&
                                  subject->unheard_ms != 0 && health.for_ms >= subject->unheard_ms;
        }
        judged.peers++;
        judged.alive += peer.state == GOSSIP_PEER_ALIVE;
        judged.in_step += peer.state == GOSSIP_PEER_ALIVE && peer.in_step;
    }
    for (size_t i = 0; subject_join(subject, i, &join); i++)
        judged.unanswered += join.trouble != NULL;
    judged.alarms = host_alarm_count(subject->gossip);
    judged.health = health_of_self(subject);
    judged.ahead_ms = gossip_stamps_ahead_ms(subject->gossip);
    judged.is_evicted = subject_is_out(subject, gossip_identity_key(subject->identity));
    judged.has_left = subject_has_left(subject);
    judged.has_gap = gossip_floor(subject->gossip, &floor) == GOSSIP_OK && gap_lasts(floor.gap);
    *ret_judged = judged;
}

static bool is_read_only(const struct judged *judged)
{
    return judged->stats.read_only;
}

static bool is_waiting(const struct judged *judged)
{
    return judged->start.state != GOSSIP_START_READY;
}

static bool is_set_back(const struct judged *judged)
{
    return judged->start.evidence != 0 && !judged->health.has_caught_up;
}

static bool is_evicted(const struct judged *judged)
{
    return judged->is_evicted;
}

static bool has_left(const struct judged *judged)
{
    return judged->has_left;
}

static bool has_gap(const struct judged *judged)
{
    return judged->has_gap;
}

/* Each member that has left explains one address to join that does not answer. */
static bool is_alone(const struct judged *judged)
{
    return !judged->is_evicted && !judged->has_left &&
           (judged->peers > 0 || judged->unanswered > judged->left) && judged->alive == 0;
}

/* Events can wait for others that are still on their way. It is a problem only if every live peer
 * is in step, so that none of them has the missing events. */
static bool is_held(const struct judged *judged)
{
    return judged->stats.held_events > 0 && judged->in_step == judged->alive;
}

static bool is_poisonous(const struct judged *judged)
{
    return judged->stats.poisonous > 0;
}

static bool is_stamped_ahead(const struct judged *judged)
{
    return judged->ahead_ms >= GOSSIP_AHEAD_TOLD_MS;
}

static bool lacks_values(const struct judged *judged)
{
    return judged->health.lacks_values;
}

static bool is_stuck(const struct judged *judged)
{
    return judged->health.progress == GOSSIP_PROGRESS_STUCK;
}

static bool has_unheard(const struct judged *judged)
{
    return judged->has_unheard;
}

static bool has_too_old(const struct judged *judged)
{
    return judged->has_too_old;
}

static bool has_alarm(const struct judged *judged)
{
    return judged->alarms > 0;
}

static const struct {
    const char *word;
    const char *sentence;
    bool (*is_there)(const struct judged *judged);
} problems[PROBLEMS] = {
    [PROBLEM_READ_ONLY] =
        {"read-only",
         FULL_DISK
         ", or the store is at its limit, and no event is written; look at `gossip status`",
         is_read_only},
    [PROBLEM_WAITING] =
        {"waiting",
         "events are not written yet: the node asks others which of its events they have",
         is_waiting},
    [PROBLEM_SET_BACK] = {"set-back",
                          "the store was set back, and the node has not caught up yet; the next "
                          "event opens a new epoch",
                          is_set_back},
    [PROBLEM_EVICTED] = {"evicted",
                         "the cluster has evicted this node; ask whoever looks after the cluster",
                         is_evicted},
    [PROBLEM_ALONE] =
        {"alone", "there should be other nodes, and none of them answers; look at `gossip peers`",
         is_alone},
    [PROBLEM_HELD] = {"held",
                      "events wait for others that no reachable node has; look at `gossip status`",
                      is_held},
    [PROBLEM_POISONOUS] = {"poisonous",
                           "events that have ended the process are skipped; look at its log",
                           is_poisonous},
    [PROBLEM_STAMPS_AHEAD] = {"stamps-ahead",
                              "the clock was ahead and was set back, so this node's events come "
                              "last in the log; look at `gossip status`",
                              is_stamped_ahead},
    [PROBLEM_LEFT] =
        {"left",
         "this node has left the cluster; `gossip leave` stops it once another member knows",
         has_left},
    [PROBLEM_GAP] =
        {"gap",
         "a peer has pruned events that this node lacks, and this node does not take "
         "its floor, or a fork below a floor keeps the two apart; look at `gossip status`",
         has_gap},
    [PROBLEM_NO_VALUES] =
        {"no-values", "the node is fetching its values; `gossip wait caught-up` waits for that",
         lacks_values},
    [PROBLEM_STUCK] = {"stuck",
                       "a member has events that do not arrive here; look at `gossip status`",
                       is_stuck},
    [PROBLEM_UNHEARD] = {"unheard",
                         "no node has heard a member for --unheard-after; look at `gossip status`",
                         has_unheard},
    [PROBLEM_TOO_OLD] =
        {"too-old",
         "a member lacks pruned events, and its version cannot catch up; look at `gossip status`",
         has_too_old},
    [PROBLEM_REVOKED_KEY] =
        {"revoked-key",
         "a key that is out or replaced has signed, in a partition or in a thief's hands; `gossip "
         "status` says what it did, and `gossip dismiss` ends this",
         has_alarm},
};

void problem_text(enum problem_kind kind, struct text *ret_text)
{
    text_print(ret_text, "%s: %s", problems[kind].word, problems[kind].sentence);
}

void problems_plain(const struct subject *subject, struct text *ret_text)
{
    struct judged judged;

    judge(subject, &judged);
    for (enum problem_kind i = 0; i < PROBLEMS; i++) {
        if (!problems[i].is_there(&judged))
            continue;
        problem_text(i, ret_text);
        text_add(ret_text, "\n");
    }
}

void problems_json(const struct subject *subject, struct text *ret_text)
{
    const char *words[PROBLEMS];
    struct judged judged;
    size_t count = 0;

    judge(subject, &judged);
    for (size_t i = 0; i < PROBLEMS; i++)
        if (problems[i].is_there(&judged))
            words[count++] = problems[i].word;
    json_problems(words, count, ret_text);
}

void problems_look(const struct subject *subject, struct problem ret_problems[PROBLEMS])
{
    struct judged judged;

    judge(subject, &judged);
    for (size_t i = 0; i < PROBLEMS; i++)
        ret_problems[i] = (struct problem){problems[i].word, problems[i].is_there(&judged)};
}
