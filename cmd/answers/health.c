#include "cmd/answers/health.h"

#include <inttypes.h>

#include "cmd/answers/revocations.h"
#include "cmd/base/units.h"
#include "gossip/library/host.h"

enum { UNHEARD_PERIODS = 10, WARNINGS_SHOWN = 5, AUTHORS_WARNED = 8000 };

const struct state_word state_words[SHOWN_STATES] = {
    [SHOWN_ALIVE] = {"alive", COLOUR_GOOD},       [SHOWN_INDIRECT] = {"indirect", COLOUR_UNSURE},
    [SHOWN_BEHIND] = {"behind", COLOUR_UNSURE},   [SHOWN_THROTTLED] = {"throttled", COLOUR_UNSURE},
    [SHOWN_STUCK] = {"stuck", COLOUR_BAD},        [SHOWN_TOO_OLD] = {"too-old", COLOUR_BAD},
    [SHOWN_UNHEARD] = {"unheard", COLOUR_UNSURE}, [SHOWN_UNKNOWN] = {"unknown", COLOUR_NONE},
    [SHOWN_SELF] = {"self", COLOUR_NONE},         [SHOWN_LEFT] = {"left", COLOUR_NONE},
    [SHOWN_REMOVED] = {"removed", COLOUR_BAD},    [SHOWN_EVICTED] = {"evicted", COLOUR_BAD},
    [SHOWN_ORPHANED] = {"orphaned", COLOUR_BAD},  [SHOWN_REPLACED] = {"replaced", COLOUR_NONE},
};

bool health_of(const struct subject *subject, size_t index, struct gossip_health *ret_health)
{
    *ret_health = (struct gossip_health){.size = sizeof(*ret_health)};
    return gossip_health(subject->gossip, index, ret_health) == GOSSIP_OK;
}

struct gossip_health health_of_self(const struct subject *subject)
{
    struct gossip_health health;

    (void)health_of(subject, gossip_peer_count(subject->gossip), &health);
    return health;
}

enum shown_state health_state(const struct subject *subject, size_t index)
{
    struct gossip_member member;
    struct gossip_health health;

    if (!subject_member(subject, index, &member))
        return SHOWN_UNKNOWN;
    if (member.state == GOSSIP_MEMBER_LEFT)
        return SHOWN_LEFT;
    if (member.state == GOSSIP_MEMBER_EVICTED) {
        if (gossip_standing(subject->gossip, member.key) == GOSSIP_STANDING_ORPHANED)
            return SHOWN_ORPHANED;
        if (subject_is_replaced(subject, member.key))
            return SHOWN_REPLACED;
        return subject_is_removed(subject, &member) ? SHOWN_REMOVED : SHOWN_EVICTED;
    }
    if (!subject->transport || !health_of(subject, index, &health))
        return member.is_self ? SHOWN_SELF : SHOWN_UNKNOWN;
    switch (health.progress) {
    case GOSSIP_PROGRESS_BEHIND:
        return SHOWN_BEHIND;
    case GOSSIP_PROGRESS_BUDGET:
        return SHOWN_THROTTLED;
    case GOSSIP_PROGRESS_STUCK:
        return SHOWN_STUCK;
    case GOSSIP_PROGRESS_TOO_OLD:
        return SHOWN_TOO_OLD;
    case GOSSIP_PROGRESS_UNHEARD:
        return member.is_self ? SHOWN_SELF : SHOWN_UNHEARD;
    case GOSSIP_PROGRESS_CAUGHT_UP:
    case GOSSIP_PROGRESS_FOLLOWING:
        break;
    }
    if (member.is_self)
        return SHOWN_SELF;
    return gossip_peer_is_indirect(subject->gossip, index) ? SHOWN_INDIRECT : SHOWN_ALIVE;
}

bool health_is_warning(const struct subject *subject, size_t index,
                       const struct gossip_health *health)
{
    struct gossip_member member;

    if (health->progress != GOSSIP_PROGRESS_UNHEARD)
        return health->progress >= GOSSIP_PROGRESS_BEHIND;
    return subject->transport &&
           health->for_ms >= UNHEARD_PERIODS * host_period_ms(subject->gossip) &&
           subject_member(subject, index, &member) && !member.is_self && member.expiry_ms == 0;
}

static const char *name_of(const struct subject *subject, size_t index)
{
    struct gossip_peer peer;

    return gossip_peer(subject->gossip, index, &peer) == GOSSIP_OK ? peer.name : "this node";
}

const char *health_explain(const struct subject *subject, size_t index,
                           const struct gossip_health *health, struct text *ret_text)
{
    bool is_self = index == gossip_peer_count(subject->gossip);
    struct gossip_stats stats;

    if (health->progress == GOSSIP_PROGRESS_UNHEARD) {
        bool has_stopped = host_has_stopped(subject->gossip, index);

        text_print(ret_text, "no node has heard it for %s%s",
                   units_write_roughly(health->for_ms).text,
                   has_stopped ? ", since it stopped" : "");
        if (has_stopped)
            return "start it; if it is gone, use `gossip remove`";
        return "start it or mend the network; if it has a new address, name that with --join, or "
               "use --lan at both nodes; if it is gone, use `gossip remove`";
    }
    if (health->progress == GOSSIP_PROGRESS_TOO_OLD && health->seq == 0) {
        text_add(ret_text,
                 "its version takes no event of a limited member, nor any that has seen one");
        return "upgrade it to 0.4.0 or later";
    }
    text_add(ret_text, "it lacks ");
    subject_add_author(subject, health->author, ret_text);
    text_print(ret_text, ":%" PRIu64 ", which %s has, and ", health->seq,
               name_of(subject, health->holder));
    gossip_stats(subject->gossip, &stats);
    if (is_self && stats.read_only) {
        text_add(ret_text, "is short of room");
        return subject_full(subject).remedy;
    }
    switch (health->progress) {
    case GOSSIP_PROGRESS_STUCK:
        text_print(ret_text, "has not advanced for %s", units_write_roughly(health->for_ms).text);
        return is_self ? "look whether large datagrams pass between the two, and at both disks"
                       : "run `gossip status` there";
    case GOSSIP_PROGRESS_BUDGET:
        text_add(ret_text, "takes that author's events no faster than a budget allows");
        return "write less, or raise --budget at all nodes";
    case GOSSIP_PROGRESS_TOO_OLD:
        text_add(ret_text, "its version cannot take a floor");
        return "upgrade it";
    default:
        text_print(ret_text, "has been catching up for %s",
                   units_write_roughly(health->for_ms).text);
        return "wait; if it lasts, the link is slower than the writers";
    }
}

static bool warn_of_borrowing(const struct subject *subject, size_t label_width, struct text *text)
{
    struct gossip_room room;

    if (!subject_room(subject, &room) || room.borrowed == 0)
        return false;
    colour_add(text, subject->colour, COLOUR_UNSURE, "warning", label_width);
    text_print(text,
               "the events of a fork and their copies do not fit into --store-max, so the node may "
               "take %s more for a while\n",
               units_write_size(room.borrowed).text);
    return true;
}

static bool warn_of_values(const struct subject *subject, size_t label_width, struct text *text)
{
    struct gossip_room room;

    if (!subject_room(subject, &room) || room.values + room.forks <= room.values_most / 5 * 4)
        return false;
    colour_add(text, subject->colour, COLOUR_UNSURE, "warning", label_width);
    text_print(text, "values take about %s", units_write_size(room.values).text);
    if (room.forks > 0)
        text_print(text, " and the events of forks %s", units_write_size(room.forks).text);
    text_print(text, ", and above %s a floor may not fit into --store-max; %sraise the limit\n",
               units_write_size(room.values_most).text,
               room.forks > room.values ? "start the node that has forked, or "
                                        : "delete values, or ");
    return true;
}

size_t health_add_warnings(const struct subject *subject, size_t label_width, struct text *ret_text)
{
    size_t of_values = warn_of_borrowing(subject, label_width, ret_text) ||
                       warn_of_values(subject, label_width, ret_text);
    size_t of_keys = revocations_add_warnings(subject, label_width, ret_text);
    size_t authors = gossip_clock(subject->gossip)->count;
    size_t count = 0;

    if (authors >= AUTHORS_WARNED) {
        colour_add(ret_text, subject->colour, COLOUR_UNSURE, "warning", label_width);
        text_print(ret_text,
                   "the cluster has had %zu authors, and each makes joining slower; prune with "
                   "--keep, and replace nodes less often\n",
                   authors);
    }
    if (host_outruns_budget(subject->gossip)) {
        colour_add(ret_text, subject->colour, COLOUR_UNSURE, "warning", label_width);
        text_add(
            ret_text,
            host_outruns_epochs(subject->gossip)
                ? "this node opens more epochs a day than the budget allows, so its peers will "
                  "fall behind; find out why it restarts, or raise --budget epochs at all nodes\n"
                : "this node writes more than the budget lets its peers take, so they fall "
                  "behind; write less, or raise --budget at all nodes\n");
    }
    for (size_t index = gossip_member_count(subject->gossip); index-- > 0;) {
        struct gossip_health health;
        const char *next;

        if (!health_of(subject, index, &health) || !health_is_warning(subject, index, &health) ||
            ++count > WARNINGS_SHOWN)
            continue;
        colour_add(ret_text, subject->colour, COLOUR_UNSURE, "warning", label_width);
        text_print(ret_text, "%s is %s: ", name_of(subject, index),
                   state_words[health_state(subject, index)].word);
        next = health_explain(subject, index, &health, ret_text);
        text_print(ret_text, "; %s\n", next);
    }
    if (count > WARNINGS_SHOWN) {
        colour_add(ret_text, subject->colour, COLOUR_UNSURE, "warning", label_width);
        text_print(ret_text, "and %zu more; `gossip peers` has the state of each\n",
                   count - WARNINGS_SHOWN);
    }
    return of_values + of_keys + count + (authors >= AUTHORS_WARNED) +
           host_outruns_budget(subject->gossip);
}
