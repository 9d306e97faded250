#include "cmd/server/node/health/problems.h"

#include <assert.h>
#include <inttypes.h>

#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/members.h"
#include "cmd/server/node/health/shortage.h"
#include "gossip/format/identity.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"
#include "gossip/library/writes/queue.h"

/* ---- The conditions of problems. ---- */

/* What several conditions need. */
struct facts {
    const struct subject *subject;
    struct gossip_stats stats;
    struct gossip_start start;
    struct gossip_health health;
    struct peer_counts peers;
};

static bool is_evicted(const struct facts *facts)
{
    return subject_is_out(facts->subject, gossip_identity_key(facts->subject->identity));
}

static bool has_left(const struct facts *facts)
{
    return subject_has_left(facts->subject);
}

static bool is_leaving(const struct facts *facts)
{
    return host_is_leaving(facts->subject->gossip);
}

static bool is_read_only(const struct facts *facts)
{
    return facts->stats.read_only;
}

static bool has_alarms(const struct facts *facts)
{
    return host_alarm_count(facts->subject->gossip) > 0;
}

static bool refuses_tokens(const struct facts *facts)
{
    return facts->subject->tokens_fault != nullptr;
}

static bool has_gap(const struct facts *facts)
{
    struct gossip_floor floor = {.size = sizeof(floor)};

    return gossip_floor(facts->subject->gossip, &floor) == GOSSIP_OK && gap_lasts(floor.gap);
}

/* Each other member that has left or is out explains one address to join that does not answer. */
static bool expects_others(const struct subject *subject, const struct peer_counts *peers)
{
    struct gossip_peer peer;
    struct shown_join join;
    size_t unanswered = 0;

    for (size_t i = 0; subject_join(subject, i, &join); i++)
        unanswered += join.trouble != nullptr;
    for (size_t i = 0; unanswered > 0 && host_peer(subject->gossip, i, &peer) == GOSSIP_OK; i++)
        unanswered -= !identity_had_key(subject->identity, peer.key);
    return peers->known > 0 || unanswered > 0;
}

static bool is_alone(const struct facts *facts)
{
    return !is_evicted(facts) && !has_left(facts) && facts->peers.by_reach[REACH_ALIVE] == 0 &&
           expects_others(facts->subject, &facts->peers);
}

static bool has_poison(const struct facts *facts)
{
    return facts->stats.poisonous > 0;
}

/* Events can wait for others that are still on their way. It is a problem only if every live peer
 * is in step, so that none of them has the missing events. */
static bool holds_events(const struct facts *facts)
{
    return facts->stats.held_events > 0 &&
           facts->peers.alive_in_step == facts->peers.by_reach[REACH_ALIVE];
}

static bool stamps_ahead(const struct facts *facts)
{
    return gossip_stamps_ahead_ms(facts->subject->gossip) >= GOSSIP_AHEAD_TOLD_MS;
}

static bool is_waiting(const struct facts *facts)
{
    return facts->start.state != GOSSIP_START_READY;
}

static bool is_set_back(const struct facts *facts)
{
    return facts->start.evidence != 0 && !facts->health.has_caught_up;
}

/* Four other problems say better why values are missing. */
static bool lacks_values(const struct facts *facts)
{
    return facts->health.lacks_values && !is_waiting(facts) && !is_alone(facts) &&
           !is_evicted(facts) && !has_left(facts);
}

static bool runs_twice(const struct subject *subject, size_t index)
{
    return member_status(subject->gossip, index).cut_off_at != nullptr;
}

static bool is_too_old(const struct subject *subject, size_t index)
{
    return member_status(subject->gossip, index).state == SHOWN_TOO_OLD &&
           index < gossip_peer_count(subject->gossip);
}

static bool is_stuck(const struct subject *subject, size_t index)
{
    return member_status(subject->gossip, index).state == SHOWN_STUCK;
}

static bool is_unheard(const struct subject *subject, size_t index)
{
    struct gossip_health health;

    return subject->unheard_ms != 0 &&
           member_status(subject->gossip, index).state == SHOWN_UNHEARD &&
           health_of(subject, index, &health) && health_is_warning(subject, index, &health) &&
           health.for_ms >= subject->unheard_ms;
}

/* ---- The table. ---- */

struct row {
    enum finding kind;
    const char *word;
    /* The condition: of the node, or of any one member. A warning has neither: it holds if explain
     * has something to say. */
    bool (*holds)(const struct facts *facts);
    members_test *holds_for;
    explainer *explain;
    /* For advice_add(), if there is no explain, or if it has nothing to say. */
    const char *cause;
    const char *step;
};

/* Causes come before their effects, and what needs a person before what ends by itself. A member
 * that is away or behind is common, so it comes last. */
static const struct row rows[] = {
    {PROBLEM_EVICTED, "evicted", is_evicted, .explain = cause_of_eviction,
     .cause = "the cluster has evicted this node, so nothing that it writes counts",
     .step =
         "ask whoever looks after the cluster for an invitation, and join with a new directory"},
    {PROBLEM_LEFT, "left", has_left, .cause = "this node has left the cluster",
     .step = "run `gossip leave{dir}`, which stops it once another member knows"},
    {PROBLEM_LEAVING, "leaving", is_leaving,
     .cause = "this node was told to leave, and needs an answer of another member first",
     .step = "start another member; to stay instead, restart this node"},
    {PROBLEM_READ_ONLY, "read-only", is_read_only, .explain = cause_of_read_only},
    {PROBLEM_RUNS_TWICE, "runs-twice", .holds_for = runs_twice, .explain = cause_of_running_twice},
    {PROBLEM_REVOKED_KEY, "revoked-key", has_alarms,
     .cause = "a key that is out or replaced has signed, in a partition or in a thief's hands",
     .step = "read the alarms of `gossip status{dir}`, evict whom you do not know, and run `gossip "
             "dismiss{dir}`"},
    {PROBLEM_OVERSTEPPED, "overstepped", .holds_for = members_has_overstepped,
     .cause = "{name} has signed a write beyond its limit, which no honest node does",
     .step = "if it is to be out for ever, with its writes that this node lacks, run `gossip evict "
             "{member}{dir}`, which needs cluster.key or the right to evict"},
    {PROBLEM_API_TOKENS, "api-tokens", refuses_tokens, .explain = cause_of_refused_tokens},
    {PROBLEM_GAP, "gap", has_gap, .explain = cause_of_gap,
     .cause = "a peer has pruned events that this node lacks",
     .step = "follow the line `gap` of `gossip status{dir}`"},
    {PROBLEM_TOO_OLD, "too-old", .holds_for = is_too_old, .explain = cause_of_progress},
    {PROBLEM_STUCK, "stuck", .holds_for = is_stuck, .explain = cause_of_progress},
    {PROBLEM_ALONE, "alone", is_alone, .explain = cause_of_being_alone,
     .cause = "none of the other members answers",
     .step = "check this machine's network and firewall; if all the others are off, start one"},
    {PROBLEM_POISONOUS, "poisonous", has_poison,
     .cause = "events that have ended the process are skipped",
     .step = "find event=poison in the node's log, and mend the program"},
    {PROBLEM_HELD, "held", holds_events,
     .cause = "events wait for others that no reachable node has",
     .step = "start the member that has them; if it is gone, remove it"},
    {PROBLEM_UNHEARD, "unheard", .holds_for = is_unheard, .explain = cause_of_progress},
    {PROBLEM_STAMPS_AHEAD, "stamps-ahead", stamps_ahead, .explain = cause_of_stamps},
    {PROBLEM_WAITING, "waiting", is_waiting,
     .cause = "before it writes, the node asks others which of its events they have",
     .step = "wait a few seconds"},
    {PROBLEM_SET_BACK, "set-back", is_set_back,
     .cause = "the store was restored or copied, and the node has not caught up yet",
     .step = "run `gossip wait caught-up{dir}`"},
    {PROBLEM_NO_VALUES, "no-values", lacks_values,
     .cause = "the node lacks its values, so reads wait or may be old",
     .step = "run `gossip wait caught-up{dir}`; if this lasts, start a member that has all values, "
             "name one in --join, or `gossip remove` those that are gone; if none is left, run "
             "`gossip bootstrap{dir}`"},

    {WARNING_DIRECTORY, "directory-gone", .explain = cause_of_lost_directory},
    {WARNING_HIDDEN_WRITES, "writes-wait", .explain = cause_of_hidden_writes},
    {WARNING_DISK_LOW, "disk-low", .explain = cause_of_low_disk},
    {WARNING_CLOCK, "clock", .explain = cause_of_clocks},
    {WARNING_OTHER_CLUSTER, "other-cluster", .explain = cause_of_callers},
    {WARNING_LIMIT, "store-max", .explain = cause_of_limit},
    {WARNING_REVOCATIONS, "revocations", .explain = cause_of_revocations},
    {WARNING_BUDGET, "outruns-budget", .explain = cause_of_budget},
    {WARNING_HOLDING_BACK, "holds-back", .explain = cause_of_holding_back},
    {WARNING_TWIN, "no-twin", .explain = cause_of_missing_twin},
    {WARNING_WATCHERS, "many-watchers", .explain = cause_of_watchers},
    {WARNING_EPOCHS, "many-epochs", .explain = cause_of_epochs},
    {WARNING_AUTHORS, "authors", .explain = cause_of_authors},
    {WARNING_MEMBERS, "many-members", .explain = cause_of_members},
    {WARNING_MEMBER, nullptr, .explain = cause_of_any_progress},
};
static_assert(sizeof(rows) / sizeof(*rows) == FINDINGS, "each finding has a row");

/* ---- Reading the table. ---- */

static const struct row *row_of(enum finding kind)
{
    const struct row *row = rows;

    while (row->kind != kind)
        row++;
    return row;
}

const char *finding_word(enum finding kind)
{
    return row_of(kind)->word;
}

size_t problems_find_member(const struct subject *subject, enum finding kind)
{
    members_test *test = row_of(kind)->holds_for;

    for (size_t i = test ? gossip_member_count(subject->gossip) : 0; i-- > 0;)
        if (test(subject, i))
            return i;
    return SIZE_MAX;
}

void problems_look(const struct subject *subject, bool ret_has[PROBLEMS])
{
    struct facts facts = {subject, .health = health_of_self(subject),
                          .peers = subject_count_peers(subject)};

    gossip_stats(subject->gossip, &facts.stats);
    gossip_start_state(subject->gossip, &facts.start);
    for (const struct row *row = rows; row < rows + PROBLEMS; row++)
        ret_has[row->kind] =
            row->holds ? row->holds(&facts) : problems_find_member(subject, row->kind) != SIZE_MAX;
}

/* Only some explainers need the names of authors, and only some subjects have them. */
static bool tell(const struct subject *subject, const struct row *row, struct telling *telling)
{
    struct subject named = *subject;
    struct names *names = nullptr;
    const char *step = nullptr;

    if (!named.names && (row->explain == cause_of_progress || row->kind == WARNING_MEMBER)) {
        if (names_of(subject->gossip, &names) < 0)
            return telling->cause.failed = telling->step.failed = true;
        named.names = names;
    }
    if (row->explain)
        step = row->explain(&named, telling);
    if (!step && (step = row->step) != nullptr)
        advice_add(subject, row->cause, telling->member, &telling->cause);
    if (step)
        advice_add(subject, step, telling->member, &telling->step);
    names_destroy(names);
    return step != nullptr;
}

bool finding_tell(const struct subject *subject, enum finding kind, struct telling *ret_telling)
{
    *ret_telling = (struct telling){.member = problems_find_member(subject, kind)};
    return tell(subject, row_of(kind), ret_telling);
}

bool finding_tell_of(const struct subject *subject, explainer *explain, size_t member,
                     struct telling *ret_telling)
{
    *ret_telling = (struct telling){.member = member};
    return tell(subject, &(struct row){.explain = explain}, ret_telling);
}

bool finding_is_warning(const struct subject *subject, enum finding kind)
{
    assert(kind >= PROBLEMS);
    /* Such texts take nothing. */
    return tell(subject, row_of(kind),
                &(struct telling){.cause.failed = true, .step.failed = true});
}

enum finding finding_foremost(const struct subject *subject, const bool has[PROBLEMS])
{
    for (const struct row *row = rows; row < rows + FINDINGS; row++)
        if (row->kind < PROBLEMS ? has[row->kind] : finding_is_warning(subject, row->kind))
            return row->kind;
    return FINDINGS;
}

void problem_text(const struct subject *subject, enum finding kind, bool with_step,
                  struct text *ret_text)
{
    struct telling telling;

    if (ret_text->failed || !finding_tell(subject, kind, &telling))
        return;
    if (telling.cause.failed || telling.step.failed)
        ret_text->failed = true;
    else
        text_print(ret_text, "%s: %s%s%s", finding_word(kind), telling.cause.data,
                   with_step ? "; " : "", with_step ? telling.step.data : "");
    telling_clear(&telling);
}

/* ---- Readiness. ---- */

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
                               "copy of it is running, and that no member has more of its events");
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
    struct subject public = *subject;
    struct gossip_stats stats;
    struct gossip_start start;

    public.home = nullptr; /* Anybody may ask this, and need not learn a path. */
    gossip_stats(subject->gossip, &stats);
    gossip_start_state(subject->gossip, &start);
    if (subject_has_left(subject))
        problem_text(&public, PROBLEM_LEFT, true, ret_reason);
    else if (host_is_leaving(subject->gossip))
        problem_text(&public, PROBLEM_LEAVING, true, ret_reason);
    else if (stats.read_only || node_status(subject->gossip).keeps_no_writes)
        problem_text(&public, PROBLEM_READ_ONLY, true, ret_reason);
    else if (subject_is_out(subject, gossip_identity_key(subject->identity)))
        problem_text(&public, PROBLEM_EVICTED, true, ret_reason);
    else if (start.state != GOSSIP_START_READY)
        problems_explain_start(&start, ret_reason);
    else if (health_of_self(subject).lacks_values)
        problem_text(&public, PROBLEM_NO_VALUES, true, ret_reason);
    else
        return true;
    return false;
}
