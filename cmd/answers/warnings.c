#include "cmd/answers/warnings.h"

#include <stdio.h>

#include "cmd/answers/advice.h"
#include "cmd/answers/health.h"
#include "cmd/answers/revocations.h"
#include "cmd/base/units.h"
#include "gossip/base/least.h"
#include "gossip/library/host.h"

enum { AUTHORS_WARNED = 8000, WARNINGS_SHOWN = 5 };

/* A volume is low below a fifth of its size, but never with more than this. */
#define LOW_MOST UINT64_C(4000000000)

const char *const warning_words[WARNINGS + 1] = {
    [WARNING_DISK_LOW] = "disk-low",
    [WARNING_CLOCK] = "clock",
    [WARNING_OTHER_CLUSTER] = "other-cluster",
    [WARNING_LIMIT] = "store-max",
    [WARNING_REVOCATIONS] = "revocations",
    [WARNING_BUDGET] = "outruns-budget",
    [WARNING_AUTHORS] = "authors",
};

/* Adds the cause, and returns a step for advice_add(); NULL if there is no such warning. */
typedef const char *explainer(const struct subject *subject, struct text *cause);

bool warning_is_disk_low(struct shown_volume volume, const struct gossip_room *room)
{
    uint64_t low = least(volume.size / 5, LOW_MOST);

    /* A user may give most of a volume to a store. That is sound while the store fits. */
    if (room->limit > 0)
        low = least(low, room->limit - least(room->limit, room->files) + low / 4);
    return volume.free < low;
}

bool warning_is_store_small(const struct subject *subject)
{
    struct shown_volume volume;
    struct gossip_room room;

    return subject_volume(subject, &volume) && subject_room(subject, &room) &&
           room.files < volume.size / 10;
}

static const char *explain_disk(const struct subject *subject, struct text *cause)
{
    struct shown_volume volume;
    struct gossip_room room;

    if (!subject_volume(subject, &volume) || !subject_room(subject, &room) ||
        !warning_is_disk_low(volume, &room))
        return NULL;
    text_print(cause, "the disk runs low: only %s of %s are free, and the store takes %s",
               units_write_size(volume.free).text, units_write_size(volume.size).text,
               units_write_size(room.files).text);
    if (warning_is_store_small(subject))
        return "free some space: files other than the node's fill its volume";
    return room.limit > 0
               ? "free some space or enlarge the volume, or restart with a lower --store-max"
               : "free some space or enlarge the volume, or restart with --store-max 30%: the node "
                 "then "
                 "prunes old events to stay within that share of the volume, and keeps all present "
                 "values";
}

/* A clock without a battery is decades behind, which nobody reads from a number of days. */
static struct units_text write_skew(uint64_t ms)
{
    const uint64_t year_ms = UINT64_C(31557600000);
    struct units_text written = units_write_roughly(ms);

    if (ms >= 2 * year_ms)
        snprintf(written.text, sizeof(written.text), "%u years",
                 (unsigned)((ms + year_ms / 2) / year_ms));
    return written;
}

static const char *explain_clock(const struct subject *subject, struct text *cause)
{
    struct host_clocks clocks = host_clocks(subject->gossip);
    bool is_ahead = clocks.ahead_ms > 0;
    struct units_text far = write_skew((uint64_t)(is_ahead ? clocks.ahead_ms : -clocks.ahead_ms));

    if (clocks.differing == 0)
        return NULL;
    if (clocks.outvoting > 0) {
        text_print(cause, "this machine's clock is wrong: it is %s %s those of %zu peers", far.text,
                   is_ahead ? "behind" : "ahead of", clocks.outvoting);
        return "set this machine's clock, for example with `timedatectl set-ntp true`";
    }
    advice_add(subject,
               clocks.agreeing > 0 ? "the clock of {name} is wrong: it is "
                                   : "two clocks differ: that of {name} is ",
               clocks.peer, cause);
    text_print(cause, "%s %s this machine's", far.text, is_ahead ? "ahead of" : "behind");
    if (clocks.differing > 1)
        text_print(cause, ", and %zu more differ%s", clocks.differing - 1,
                   clocks.differing == 2 ? "s" : "");
    return clocks.agreeing > 0
               ? "set the clock at {name}, for example with `timedatectl set-ntp true`"
               : "run `date` here and at {name}, and set the clock that is wrong";
}

static const char *explain_callers(const struct subject *subject, struct text *cause)
{
    struct gossip_address addresses[HOST_CALLERS_MAX];
    size_t count = host_foreign_callers(subject->gossip, addresses);
    char address[GOSSIP_ADDRESS_TEXT_MAX];

    if (count == 0)
        return NULL;
    text_add(cause, "nodes of another cluster call: their greetings come from ");
    for (size_t i = 0; i < count; i++) {
        gossip_address_to_text(&addresses[i], address);
        text_print(cause, "%s%s", i > 0 ? ", " : "", address);
    }
    if (gossip_peer_count(subject->gossip) > 0)
        return "if they are yours, invite them, and let them join with a new directory; else "
               "ignore them";
    return "if they are yours, a second `init` has put this node into a new cluster: stop this "
           "node, "
           "and start the earlier one, whose directory is often ~/.local/share/gossip; if that is "
           "lost, join their cluster with an invitation";
}

static const char *explain_limit(const struct subject *subject, struct text *cause)
{
    struct gossip_room room;

    if (!subject_room(subject, &room))
        return NULL;
    if (room.borrowed > 0) {
        text_print(cause,
                   "the events of a fork and their copies do not fit into --store-max, so the node "
                   "may take %s more for a while",
                   units_write_size(room.borrowed).text);
        return "wait until the fork is mended";
    }
    if (room.values + room.forks <= room.values_most / 5 * 4)
        return NULL;
    text_print(cause, "values take about %s", units_write_size(room.values).text);
    if (room.forks > 0)
        text_print(cause, " and the events of forks %s", units_write_size(room.forks).text);
    text_print(cause, ", and above %s a floor may not fit into --store-max",
               units_write_size(room.values_most).text);
    return room.forks > room.values ? "start the node that has forked, or raise the limit"
                                    : "delete values, or raise the limit";
}

static const char *explain_revocations(const struct subject *subject, struct text *cause)
{
    /* Nobody confirms anything to a node that is out. */
    if (subject_is_out(subject, gossip_identity_key(subject->identity)) ||
        revocations_add_lacking(subject, cause) == 0)
        return NULL;
    return "start or remove such members, and run `gossip wait revocations{dir}`";
}

static const char *explain_budget(const struct subject *subject, struct text *cause)
{
    if (!host_outruns_budget(subject->gossip))
        return NULL;
    if (host_outruns_epochs(subject->gossip)) {
        text_add(cause, "this node opens more epochs a day than the budget allows, so its peers "
                        "will fall behind");
        return "find out why it restarts, or raise --budget epochs at all nodes";
    }
    text_add(cause,
             "this node writes more than the budget lets its peers take, so they fall behind");
    return "write less, or raise --budget at all nodes";
}

static const char *explain_authors(const struct subject *subject, struct text *cause)
{
    size_t authors = gossip_clock(subject->gossip)->count;

    if (authors < AUTHORS_WARNED)
        return NULL;
    text_print(cause, "the cluster has had %zu authors, and each makes joining slower", authors);
    return "prune with --keep, and replace nodes less often";
}

static explainer *const explainers[WARNINGS] = {
    [WARNING_DISK_LOW] = explain_disk,           [WARNING_CLOCK] = explain_clock,
    [WARNING_OTHER_CLUSTER] = explain_callers,   [WARNING_LIMIT] = explain_limit,
    [WARNING_REVOCATIONS] = explain_revocations, [WARNING_BUDGET] = explain_budget,
    [WARNING_AUTHORS] = explain_authors,
};

bool warning_explain(const struct subject *subject, enum warning_kind kind, struct text *ret_cause,
                     struct text *ret_step)
{
    const char *step = explainers[kind](subject, ret_cause);

    if (step)
        advice_add(subject, step,
                   kind == WARNING_CLOCK ? host_clocks(subject->gossip).peer : SIZE_MAX, ret_step);
    return step != NULL;
}

bool warning_holds(const struct subject *subject, enum warning_kind kind)
{
    /* Such a text takes nothing. */
    return explainers[kind](subject, &(struct text){.failed = true}) != NULL;
}

void warning_tell_member(const struct subject *subject, size_t index,
                         const struct gossip_health *health, struct text *ret_cause,
                         struct text *ret_step)
{
    advice_add(subject, "{name}", index, ret_cause);
    text_print(ret_cause, " is %s: ", state_words[health_state(subject, index)].word);
    advice_add(subject, health_explain(subject, index, health, ret_cause), index, ret_step);
}

bool warning_tell_twice(const struct subject *subject, size_t index, struct text *ret_cause,
                        struct text *ret_step)
{
    const struct gossip_address *cut_off = host_symptoms(subject->gossip, index).cut_off_at;
    char address[GOSSIP_ADDRESS_TEXT_MAX];

    if (!cut_off)
        return false;
    gossip_address_to_text(cut_off, address);
    advice_add(
        subject,
        "{name} runs twice: the process at {address} has started later, and cuts off the one at ",
        index, ret_cause);
    text_add(ret_cause, address);
    advice_add(subject,
               "stop the copy, which is usually the later one, at {address}; to keep both "
               "machines, let the copy "
               "join with an invitation, a new name and an empty directory",
               index, ret_step);
    return true;
}

/* Empties cause and step. */
static void add_warning(const struct subject *subject, size_t label_width, struct text *cause,
                        struct text *step, struct text *text)
{
    colour_add(text, subject->colour, COLOUR_UNSURE, "warning", label_width);
    if (cause->failed || step->failed)
        text->failed = true;
    else
        text_print(text, "%s; %s\n", cause->data, step->data);
    text_clear(cause);
    text_clear(step);
}

size_t warnings_add_lines(const struct subject *subject, size_t label_width, struct text *ret_text)
{
    size_t of_node = revocations_add_alarms(subject, label_width, ret_text);
    struct text cause = {0};
    struct text step = {0};
    size_t count = 0;

    for (enum warning_kind i = 0; i < WARNINGS; i++) {
        if (!warning_explain(subject, i, &cause, &step))
            continue;
        add_warning(subject, label_width, &cause, &step, ret_text);
        of_node++;
    }
    /* Nobody talks to a node that is out, so it cannot judge the others. */
    if (subject_is_out(subject, gossip_identity_key(subject->identity)))
        return of_node;
    for (size_t index = gossip_member_count(subject->gossip); index-- > 0;) {
        struct gossip_health health;

        if (warning_tell_twice(subject, index, &cause, &step)) {
            add_warning(subject, label_width, &cause, &step, ret_text);
            of_node++;
        }
        if (!health_of(subject, index, &health) || !health_is_warning(subject, index, &health) ||
            ++count > WARNINGS_SHOWN)
            continue;
        warning_tell_member(subject, index, &health, &cause, &step);
        add_warning(subject, label_width, &cause, &step, ret_text);
    }
    if (count > WARNINGS_SHOWN) {
        text_print(&cause, "and %zu more", count - WARNINGS_SHOWN);
        advice_add(subject, "`gossip peers{dir}` has the state of each", SIZE_MAX, &step);
        add_warning(subject, label_width, &cause, &step, ret_text);
    }
    return of_node + count;
}
