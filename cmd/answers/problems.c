#include "cmd/answers/problems.h"

#include <inttypes.h>

#include "cmd/answers/health.h"
#include "cmd/answers/members.h"
#include "cmd/base/full_disk.h"
#include "gossip/format/identity.h"
#include "gossip/library/host.h"

static const struct {
    const char *word;
    const char *sentence;
} problems[PROBLEMS] = {
    [PROBLEM_READ_ONLY] =
        {"read-only", FULL_DISK
         ", or the store is at its limit, and no event is written; look at `gossip status`"},
    [PROBLEM_WAITING] =
        {"waiting",
         "events are not written yet: the node asks others which of its events they have"},
    [PROBLEM_SET_BACK] = {"set-back",
                          "the store was set back, and the node has not caught up yet; the next "
                          "event opens a new epoch"},
    [PROBLEM_EVICTED] =
        {"evicted",
         "the cluster has evicted or removed this node; ask whoever looks after the cluster. "
         "If it was only removed, stop it, and run `gossip join` with its --dir"},
    [PROBLEM_ALONE] = {"alone", "there should be other nodes, and none of them answers; start one, "
                                "or check the network"},
    [PROBLEM_HELD] = {"held",
                      "events wait for others that no reachable node has; look at `gossip status`"},
    [PROBLEM_POISONOUS] = {"poisonous",
                           "events that have ended the process are skipped; look at its log"},
    [PROBLEM_STAMPS_AHEAD] = {"stamps-ahead",
                              "the clock was ahead and was set back, so this node's events come "
                              "last in the log; look at `gossip status`"},
    [PROBLEM_LEFT] =
        {"left",
         "this node has left the cluster; `gossip leave` stops it once another member knows"},
    [PROBLEM_GAP] =
        {"gap", "a peer has pruned events that this node lacks, and this node does not take "
                "its floor, or a fork below a floor keeps the two apart; look at `gossip status`"},
    [PROBLEM_NO_VALUES] =
        {"no-values",
         "the node is fetching its values; `gossip wait caught-up` waits for that. A new node "
         "needs a member that has them all: start one, name one in --join, or `gossip remove` "
         "those that are gone. If none is left, start it without --join. If this lasts, look at "
         "`gossip status`"},
    [PROBLEM_STUCK] = {"stuck",
                       "events do not arrive here, or at a member; look at `gossip status`"},
    [PROBLEM_UNHEARD] = {"unheard",
                         "no node has heard a member for --unheard-after; look at `gossip status`"},
    [PROBLEM_TOO_OLD] = {"too-old", "the version of a member cannot catch up, past pruned events "
                                    "or limited members; look at `gossip status`"},
    [PROBLEM_REVOKED_KEY] =
        {"revoked-key",
         "a key that is out or replaced has signed, in a partition or in a thief's hands; `gossip "
         "status` says what it did, and `gossip dismiss` ends this"},
    [PROBLEM_OVERSTEPPED] =
        {"overstepped",
         "a limited member has signed a write beyond its limit; `gossip status` names it"},
    [PROBLEM_LEAVING] = {"leaving",
                         "this node was told to leave, and takes no writes; it waits for another "
                         "member, which must first confirm its last writes or help to mend a fork"},
    [PROBLEM_RUNS_TWICE] = {"runs-twice", "two machines run with the key of one member, and one of "
                                          "them is cut off; `gossip status` names both"},
    [PROBLEM_API_TOKENS] = {"api-tokens", "the file of --api-tokens is refused, so the earlier "
                                          "tokens still hold; `gossip status` says why"},
};

/* Causes come before their effects, and what needs a person before what ends by itself. */
static const struct {
    enum problem_kind kind;
    struct problem_brief brief;
} ranked[] = {
    {PROBLEM_EVICTED,
     {"the cluster has evicted this node, so nothing that it writes counts",
      "ask whoever looks after the cluster for an invitation, and join with a new directory"}},
    {PROBLEM_LEFT,
     {"this node has left the cluster",
      "run `gossip leave{dir}`, which stops it once another member knows"}},
    {PROBLEM_LEAVING,
     {"this node was told to leave, and needs an answer of another member first",
      "start another member; to stay instead, restart this node"}},
    {PROBLEM_READ_ONLY, {0}},
    {PROBLEM_RUNS_TWICE, {0}},
    {PROBLEM_REVOKED_KEY,
     {"a key that is out or replaced has signed, in a partition or in a thief's hands",
      "read the alarms of `gossip status{dir}`, evict whom you do not know, and run `gossip "
      "dismiss{dir}`"}},
    {PROBLEM_OVERSTEPPED,
     {"{name} has signed a write beyond its limit, which no honest node does",
      "run `gossip evict {member}{dir}`, which needs cluster.key or the right to evict"}},
    {PROBLEM_API_TOKENS,
     {"the file of --api-tokens is refused, so the earlier tokens still hold",
      "correct the file: "}},
    {PROBLEM_GAP, {0}},
    {PROBLEM_TOO_OLD, {0}},
    {PROBLEM_STUCK, {0}},
    {PROBLEM_ALONE, {0}},
    {PROBLEM_POISONOUS,
     {"events that have ended the process are skipped",
      "find event=poison in the node's log, and mend the program"}},
    {PROBLEM_HELD,
     {"events wait for others that no reachable node has",
      "start the member that has them; if it is gone, remove it"}},
    {PROBLEM_UNHEARD, {0}},
    {PROBLEM_STAMPS_AHEAD, {0}},
    {PROBLEM_WAITING,
     {"before it writes, the node asks others which of its events they have",
      "wait a few seconds"}},
    {PROBLEM_SET_BACK,
     {"the store was restored or copied, and the node has not caught up yet",
      "run `gossip wait caught-up{dir}`"}},
    {PROBLEM_NO_VALUES,
     {"the node is fetching its values, so keys may seem empty",
      "run `gossip wait caught-up{dir}`; if this lasts, start a member that has all values"}},
};
_Static_assert(sizeof(ranked) / sizeof(*ranked) == PROBLEMS, "each problem has a rank");

enum problem_kind problems_foremost(const bool has[PROBLEMS])
{
    for (size_t i = 0; i < PROBLEMS; i++)
        if (has[ranked[i].kind])
            return ranked[i].kind;
    return PROBLEMS;
}

struct problem_brief problem_brief(enum problem_kind kind)
{
    size_t i = 0;

    while (ranked[i].kind != kind)
        i++;
    return ranked[i].brief;
}

const char *problem_word(enum problem_kind kind)
{
    return problems[kind].word;
}

void problem_text(enum problem_kind kind, struct text *ret_text)
{
    text_print(ret_text, "%s: %s", problems[kind].word, problems[kind].sentence);
}

/* Each other member that has left or is out explains one address to join that does not answer. */
static bool expects_others(const struct subject *subject, const struct peer_counts *peers)
{
    struct gossip_peer peer;
    struct shown_join join;
    size_t unanswered = 0;

    for (size_t i = 0; subject_join(subject, i, &join); i++)
        unanswered += join.trouble != NULL;
    for (size_t i = 0; unanswered > 0 && gossip_peer(subject->gossip, i, &peer) == GOSSIP_OK; i++)
        unanswered -= !identity_had_key(subject->identity, peer.key);
    return peers->known > 0 || unanswered > 0;
}

/* The problem of a member's progress; PROBLEMS if it has none. */
static enum problem_kind problem_of_member(const struct subject *subject, size_t index)
{
    struct gossip_health health;

    if (!health_of(subject, index, &health) || !health_is_warning(subject, index, &health))
        return PROBLEMS;
    if (health.progress == GOSSIP_PROGRESS_STUCK)
        return PROBLEM_STUCK;
    if (health.progress == GOSSIP_PROGRESS_TOO_OLD)
        return PROBLEM_TOO_OLD;
    return health.progress == GOSSIP_PROGRESS_UNHEARD && subject->unheard_ms != 0 &&
                   health.for_ms >= subject->unheard_ms
               ? PROBLEM_UNHEARD
               : PROBLEMS;
}

static bool runs_twice(const struct subject *subject, size_t index)
{
    return host_symptoms(subject->gossip, index).cut_off_at != NULL;
}

size_t problems_find_member(const struct subject *subject, enum problem_kind kind)
{
    for (size_t i = gossip_member_count(subject->gossip); i-- > 0;)
        if (kind == PROBLEM_RUNS_TWICE ? runs_twice(subject, i)
                                       : problem_of_member(subject, i) == kind)
            return i;
    return SIZE_MAX;
}

static void look_at_members(const struct subject *subject, bool has[PROBLEMS])
{
    has[PROBLEM_TOO_OLD] = has[PROBLEM_UNHEARD] = has[PROBLEM_RUNS_TWICE] = false;
    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++) {
        enum problem_kind kind = problem_of_member(subject, i);

        if (kind != PROBLEMS)
            has[kind] = true;
        has[PROBLEM_RUNS_TWICE] |= runs_twice(subject, i);
    }
}

void problems_look(const struct subject *subject, bool ret_has[PROBLEMS])
{
    struct peer_counts peers = subject_count_peers(subject);
    struct gossip_health health = health_of_self(subject);
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_stats stats;
    struct gossip_start start;

    gossip_stats(subject->gossip, &stats);
    gossip_start_state(subject->gossip, &start);
    ret_has[PROBLEM_READ_ONLY] = stats.read_only;
    ret_has[PROBLEM_WAITING] = start.state != GOSSIP_START_READY;
    ret_has[PROBLEM_SET_BACK] = start.evidence != 0 && !health.has_caught_up;
    ret_has[PROBLEM_EVICTED] = subject_is_out(subject, gossip_identity_key(subject->identity));
    ret_has[PROBLEM_API_TOKENS] = subject->tokens_fault != NULL;
    ret_has[PROBLEM_LEAVING] = host_is_leaving(subject->gossip);
    ret_has[PROBLEM_LEFT] = subject_has_left(subject);
    ret_has[PROBLEM_ALONE] = !ret_has[PROBLEM_EVICTED] && !ret_has[PROBLEM_LEFT] &&
                             peers.by_reach[REACH_ALIVE] == 0 && expects_others(subject, &peers);
    /* Events can wait for others that are still on their way. It is a problem only if every live
     * peer is in step, so that none of them has the missing events. */
    ret_has[PROBLEM_HELD] =
        stats.held_events > 0 && peers.alive_in_step == peers.by_reach[REACH_ALIVE];
    ret_has[PROBLEM_POISONOUS] = stats.poisonous > 0;
    ret_has[PROBLEM_STAMPS_AHEAD] = gossip_stamps_ahead_ms(subject->gossip) >= GOSSIP_AHEAD_TOLD_MS;
    ret_has[PROBLEM_GAP] =
        gossip_floor(subject->gossip, &floor) == GOSSIP_OK && gap_lasts(floor.gap);
    /* These four say better why values are missing. */
    ret_has[PROBLEM_NO_VALUES] = health.lacks_values && !ret_has[PROBLEM_WAITING] &&
                                 !ret_has[PROBLEM_ALONE] && !ret_has[PROBLEM_EVICTED] &&
                                 !ret_has[PROBLEM_LEFT];
    ret_has[PROBLEM_STUCK] = health.progress == GOSSIP_PROGRESS_STUCK;
    ret_has[PROBLEM_REVOKED_KEY] = host_alarm_count(subject->gossip) > 0;
    ret_has[PROBLEM_OVERSTEPPED] =
        members_next(subject, members_has_overstepped, NULL, &(size_t){0}) != NULL;
    look_at_members(subject, ret_has);
}

void problems_explain_start(const struct gossip_start *start, struct text *ret_text)
{
    uint64_t seconds = (start->left_ms + 999) / 1000;

    text_add(ret_text, start_words[start->state]);
    switch (start->state) {
    case GOSSIP_START_READY:
        break;
    case GOSSIP_START_ASKING:
        if (start->asked == 0)
            text_print(ret_text,
                       ": no other node has answered yet which of this node's events it has; in "
                       "%" PRIu64 " s this node goes on without an answer",
                       seconds);
        else if (start->answered == start->asked)
            text_add(ret_text, ": other nodes have answered; this node still makes sure that no "
                               "copy of it is running");
        else
            text_print(ret_text,
                       ": %u of %u nodes have answered which of this node's events they have; in "
                       "%" PRIu64 " s this node goes on without the others",
                       start->answered, start->asked, seconds);
        break;
    case GOSSIP_START_FETCHING:
        text_print(ret_text,
                   ": this node gets events that its store has lost from other nodes; in "
                   "%" PRIu64 " s it goes on without the rest",
                   seconds);
        break;
    }
}

bool problems_is_ready(const struct subject *subject, struct text *ret_reason)
{
    struct gossip_stats stats;
    struct gossip_start start;

    gossip_stats(subject->gossip, &stats);
    gossip_start_state(subject->gossip, &start);
    if (subject_has_left(subject))
        problem_text(PROBLEM_LEFT, ret_reason);
    else if (host_is_leaving(subject->gossip))
        problem_text(PROBLEM_LEAVING, ret_reason);
    else if (stats.read_only)
        problem_text(PROBLEM_READ_ONLY, ret_reason);
    else if (subject_is_out(subject, gossip_identity_key(subject->identity)))
        problem_text(PROBLEM_EVICTED, ret_reason);
    else if (start.state != GOSSIP_START_READY)
        problems_explain_start(&start, ret_reason);
    else if (health_of_self(subject).lacks_values)
        problem_text(PROBLEM_NO_VALUES, ret_reason);
    else
        return true;
    return false;
}
