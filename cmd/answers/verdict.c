#include "cmd/answers/verdict.h"

#include <string.h>

#include "cmd/answers/advice.h"
#include "cmd/answers/health.h"
#include "cmd/answers/members.h"
#include "cmd/answers/warnings.h"
#include "cmd/base/colour.h"
#include "cmd/base/full_disk.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/units.h"
#include "gossip/library/host.h"

const char *const verdict_words[] = {
    [VERDICT_OK] = "ok", [VERDICT_WARNING] = "warning", [VERDICT_PROBLEM] = "problem"};

static void say(const struct subject *subject, size_t index, const char *cause, const char *step,
                struct verdict *verdict)
{
    advice_add(subject, cause, index, &verdict->cause);
    advice_add(subject, step, index, &verdict->step);
}

static void explain_read_only(const struct subject *subject, struct verdict *verdict)
{
    struct shown_full full = subject_full(subject);
    const char *step = full.remedy;

    if (strcmp(step, FULL_DISK_REMEDY) == 0)
        step =
            warning_is_store_small(subject)
                ? "free some space: files other than the node's fill its volume; the node then "
                  "goes on by itself"
                : "free some space on the node's volume, or remove old events with `gossip prune "
                  "--older-than 30d{dir}`; the node then goes on by itself";
    say(subject, SIZE_MAX, full.cause, step, verdict);
    text_add(&verdict->cause, ", so the node takes no writes");
}

static bool greets_in_vain(const struct subject *subject, size_t index)
{
    return host_symptoms(subject->gossip, index).greets_from != NULL;
}

static bool has_stopped(const struct subject *subject, size_t index)
{
    return members_is_unheard(subject, index) && host_has_stopped(subject->gossip, index);
}

/* The number of the first peer that passes test; SIZE_MAX if none does. */
static size_t find_member(const struct subject *subject, members_test *test)
{
    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++)
        if (test(subject, i))
            return i;
    return SIZE_MAX;
}

static void explain_member(const struct subject *subject, size_t index, struct verdict *verdict)
{
    struct gossip_health health;

    if (health_of(subject, index, &health))
        warning_tell_member(subject, index, &health, &verdict->cause, &verdict->step);
}

static void explain_join(const struct subject *subject, struct verdict *verdict)
{
    struct shown_join join = {0};

    for (size_t i = 0; !join.trouble && subject_join(subject, i, &join); i++)
        continue;
    text_print(&verdict->cause, "no member answers at --join %s", join.text ? join.text : "");
    if (warning_explain(subject, WARNING_OTHER_CLUSTER, &(struct text){.failed = true},
                        &verdict->step))
        return;
    text_add(&verdict->step, "check that address, that a node of this cluster runs there, and "
                             "that UDP passes both ways");
}

static void explain_alone(const struct subject *subject, struct verdict *verdict)
{
    size_t others = subject_count_others(subject);
    size_t greeter = find_member(subject, greets_in_vain);
    size_t stopped = find_member(subject, has_stopped);

    if (others == 0)
        explain_join(subject, verdict);
    else if (greeter != SIZE_MAX)
        explain_member(subject, greeter, verdict);
    else if (stopped != SIZE_MAX)
        say(subject, stopped, "no other member answers, and {name} has stopped",
            "start the node {name}", verdict);
    else if (others == 1)
        say(subject, find_member(subject, members_is_unheard),
            "the only other member, {name}, does not answer",
            "start {name}; if it runs, let UDP pass both ways between this node and {address}",
            verdict);
    else
        say(subject, SIZE_MAX, "none of the other members answers",
            "check this machine's network and firewall; if all the others are off, start one",
            verdict);
}

static void explain_gap(const struct subject *subject, struct verdict *verdict)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_member member;

    if (gossip_floor(subject->gossip, &floor) < 0 ||
        !subject_member(subject, floor.member, &member))
        return;
    say(subject, floor.member,
        floor.gap == GOSSIP_GAP_FORKED ? "{name} has other events under the same names"
                                       : "{name} has pruned events that this node lacks",
        floor.gap != GOSSIP_GAP_IGNORED ? "follow the line `gap` of `gossip status{dir}`"
        : member.writes ? "let this node reach a member without a limit; if none is left, run "
                          "`gossip take-floor --force {member}{dir}`"
                        : "start a node that has them; if none is left and you trust {name}, run "
                          "`gossip take-floor {member}{dir}`",
        verdict);
}

/* Only peers can tell whether the clock was wrong before it was set back, or is wrong now. */
static void explain_stamps(const struct subject *subject, struct verdict *verdict)
{
    struct host_clocks clocks = host_clocks(subject->gossip);

    if (clocks.differing > 0 && clocks.ahead_ms > 0 &&
        (clocks.outvoting > 0 || clocks.agreeing == 0)) {
        (void)warning_explain(subject, WARNING_CLOCK, &verdict->cause, &verdict->step);
        return;
    }
    text_print(&verdict->cause,
               "the clock was set back by %s, so this node's events come last in the log",
               units_write_roughly(gossip_stamps_ahead_ms(subject->gossip)).text);
    text_add(&verdict->step, clocks.agreeing > 0
                                 ? "wait that long, or "
                                 : "if `date` is wrong, set the clock; else wait, or ");
    advice_add(subject, "stop the node and run `gossip recover --force{dir}`", SIZE_MAX,
               &verdict->step);
}

static void explain_problem(const struct subject *subject, struct verdict *verdict)
{
    size_t index = problems_find_member(subject, verdict->foremost);

    text_print(&verdict->cause, "%s: ", problem_word(verdict->foremost));
    switch (verdict->foremost) {
    case PROBLEM_READ_ONLY:
        explain_read_only(subject, verdict);
        break;
    case PROBLEM_ALONE:
        explain_alone(subject, verdict);
        break;
    case PROBLEM_GAP:
        explain_gap(subject, verdict);
        break;
    case PROBLEM_STAMPS_AHEAD:
        explain_stamps(subject, verdict);
        break;
    case PROBLEM_API_TOKENS:
        say(subject, SIZE_MAX, problem_brief(PROBLEM_API_TOKENS).cause,
            problem_brief(PROBLEM_API_TOKENS).step, verdict);
        text_add(&verdict->step, subject->tokens_fault);
        break;
    case PROBLEM_RUNS_TWICE:
        warning_tell_twice(subject, index, &verdict->cause, &verdict->step);
        break;
    case PROBLEM_STUCK:
    case PROBLEM_UNHEARD:
    case PROBLEM_TOO_OLD:
        verdict->cause.size = 0; /* Its sentence has the word. */
        explain_member(subject, index, verdict);
        break;
    case PROBLEM_EVICTED:
        if (host_is_removed(subject->gossip)) {
            say(subject, SIZE_MAX, "the cluster has removed this node",
                "to return, stop this node, run `gossip invite` at a member that may admit others, "
                "and paste its line into `gossip join -{dir}` here",
                verdict);
            break;
        }
        /* fall through */
    default:
        say(subject, find_member(subject, members_has_overstepped),
            problem_brief(verdict->foremost).cause, problem_brief(verdict->foremost).step, verdict);
    }
}

/* A member that is away or behind is common, so it comes after what concerns this node. */
static bool explain_warning(const struct subject *subject, struct verdict *verdict)
{
    size_t found = SIZE_MAX;

    for (enum warning_kind i = 0; i < WARNINGS; i++)
        if (warning_explain(subject, i, &verdict->cause, &verdict->step))
            return true;
    for (size_t i = gossip_member_count(subject->gossip); i-- > 0;) {
        struct gossip_health health;

        if (health_of(subject, i, &health) && health_is_warning(subject, i, &health) &&
            (found == SIZE_MAX || greets_in_vain(subject, i)))
            found = i;
    }
    if (found != SIZE_MAX)
        explain_member(subject, found, verdict);
    return found != SIZE_MAX;
}

void verdict_find(const struct subject *subject, struct verdict *ret_verdict)
{
    *ret_verdict = (struct verdict){0};
    problems_look(subject, ret_verdict->has);
    ret_verdict->foremost = problems_foremost(ret_verdict->has);
    if (ret_verdict->foremost != PROBLEMS) {
        ret_verdict->level = VERDICT_PROBLEM;
        explain_problem(subject, ret_verdict);
    } else if (explain_warning(subject, ret_verdict)) {
        ret_verdict->level = VERDICT_WARNING;
    }
}

void verdict_clear(struct verdict *verdict)
{
    text_clear(&verdict->cause);
    text_clear(&verdict->step);
}

void verdict_add_lines(const struct subject *subject, size_t label_width, struct text *ret_text)
{
    static const enum colour colours[] = {[VERDICT_OK] = COLOUR_GOOD,
                                          [VERDICT_WARNING] = COLOUR_UNSURE,
                                          [VERDICT_PROBLEM] = COLOUR_BAD};
    struct verdict verdict;
    size_t others = 0;

    verdict_find(subject, &verdict);
    ret_text->failed = ret_text->failed || verdict.cause.failed || verdict.step.failed;
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "health", label_width);
    colour_add(ret_text, subject->colour, colours[verdict.level], verdict_words[verdict.level], 0);
    if (verdict.cause.data && verdict.step.data) {
        text_print(ret_text, ": %s\n", verdict.cause.data);
        colour_add(ret_text, subject->colour, COLOUR_HEADING, "next", label_width);
        text_add(ret_text, verdict.step.data);
    }
    for (enum problem_kind i = 0; i < PROBLEMS; i++) {
        if (!verdict.has[i] || i == verdict.foremost)
            continue;
        text_add(ret_text, others > 0 ? ", " : "\n");
        if (others++ == 0)
            colour_add(ret_text, subject->colour, COLOUR_HEADING, "also", label_width);
        colour_add(ret_text, subject->colour, COLOUR_BAD, problem_word(i), 0);
    }
    text_add(ret_text, "\n");
    verdict_clear(&verdict);
}

void verdict_put(const struct subject *subject, struct text *ret_text)
{
    struct verdict verdict;

    verdict_find(subject, &verdict);
    ret_text->failed = ret_text->failed || verdict.cause.failed || verdict.step.failed;
    json_open(ret_text, "verdict");
    json_put_string(ret_text, "level", verdict_words[verdict.level]);
    json_put_string(ret_text, "cause", verdict.cause.data);
    json_put_string(ret_text, "step", verdict.step.data);
    json_close(ret_text);
    verdict_clear(&verdict);
}
