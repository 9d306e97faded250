#include "cmd/server/node/health/health.h"

#include <inttypes.h>

#include "cmd/base/obstacle.h"
#include "cmd/base/units.h"
#include "gossip/base/version.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"
#include "transport/address.h"

constexpr int UNHEARD_PERIODS = 10;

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
    return health_judge(subject->gossip, index, ret_health) == GOSSIP_OK;
}

struct gossip_health health_of_self(const struct subject *subject)
{
    struct gossip_health health;

    health_pursue(subject->gossip);
    (void)health_of(subject, gossip_peer_count(subject->gossip), &health);
    return health;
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

    return host_peer(subject->gossip, index, &peer) == GOSSIP_OK ? peer.name : "this node";
}

const char *health_explain_obstacle(const struct subject *subject,
                                    const struct gossip_address *addresses, size_t count,
                                    struct text *ret_text)
{
    struct gossip_address bound = subject_address(subject);
    const struct obstacle *obstacle =
        subject->is_real ? obstacle_find(&bound, addresses, count) : nullptr;

    if (!obstacle)
        return nullptr;
    text_print(ret_text, ", and %s", obstacle->cause);
    return obstacle->step;
}

static const char *explain_unheard(const struct subject *subject, size_t index,
                                   const struct gossip_health *health, struct text *text)
{
    struct member_status status = member_status(subject->gossip, index);
    const struct gossip_address *greeter = status.greets_from;
    struct node_status node;
    char address[GOSSIP_ADDRESS_TEXT_MAX];
    const char *step;

    if (greeter && address_is_stream(greeter)) {
        text_add(text,
                 "its greetings arrive by a WebSocket, but the answers do not seem to get there");
        return "check the proxies between this node and {name}";
    }
    if (greeter) {
        gossip_address_to_text(greeter, address);
        text_print(text, "its greetings arrive from %s, but the answers do not seem to get there",
                   address);
        step = health_explain_obstacle(subject, greeter, 1, text);
        return step ? step
                    : "a firewall is probably open only one way: let UDP pass from this node to "
                      "{name}";
    }
    text_print(text, "no node has heard it for %s%s", units_write_roughly(health->for_ms).text,
               status.has_stopped ? ", since it stopped" : "");
    if (status.has_stopped)
        return "start it; if it is gone, {remove}";
    step = health_explain_obstacle(subject, &status.peer.address, 1, text);
    node = node_status(subject->gossip);
    if (!step && node.is_minority) {
        text_print(
            text,
            ", but %zu of %zu members do not answer, so this node may be the one that is cut off",
            node.unheard, node.members);
        return "check this machine's network and firewall; if the others are off, start them";
    }
    return step
               ? step
               : "start it or mend the network; if it has a new address, name that with --join, or "
                 "{lan}; if it is gone, {remove}";
}

const char *health_explain(const struct subject *subject, size_t index,
                           const struct gossip_health *health, struct text *ret_text)
{
    bool is_self = index == gossip_peer_count(subject->gossip);
    struct gossip_stats stats;

    if (health->progress == GOSSIP_PROGRESS_UNHEARD)
        return explain_unheard(subject, index, health, ret_text);
    if (health->progress == GOSSIP_PROGRESS_STUCK && health->seq == 0) {
        text_print(ret_text, "it answers greetings, but has answered no exchange for %s",
                   units_write_roughly(health->for_ms).text);
        return "this node probably runs on a second machine too, and {name} talks only to that: "
               "`gossip status` at {name} then says which to stop; if it does not, check the line "
               "and the firewalls";
    }
    if (health->progress == GOSSIP_PROGRESS_TOO_OLD && health->seq == 0) {
        text_add(ret_text, "its version is older than " VERSION_OLDEST_TEXT);
        return "upgrade it; until then it gets no pruned history from this node";
    }
    text_add(ret_text, "it lacks ");
    subject_add_author(subject, health->author, ret_text);
    text_print(ret_text, ":%" PRIu64 ", which %s has, and ", health->seq,
               name_of(subject, health->holder));
    gossip_stats(subject->gossip, &stats);
    if (is_self && stats.read_only) {
        text_add(ret_text, "is short of room");
        return "do what `gossip status{dir}` says about the problem read-only";
    }
    switch (health->progress) {
    case GOSSIP_PROGRESS_STUCK:
        text_print(ret_text, "has not advanced for %s", units_write_roughly(health->for_ms).text);
        return is_self ? "look whether large datagrams pass between the two, and at both disks"
                       : "run `gossip status` at {name}, whose disk may be full";
    case GOSSIP_PROGRESS_BUDGET:
        text_add(ret_text, "takes that author's events no faster than a budget allows");
        return "write less, or raise --budget at all nodes";
    case GOSSIP_PROGRESS_TOO_OLD:
        text_add(ret_text, "its store cannot take a floor");
        return "give its custom store a table";
    default:
        text_print(ret_text, "has been catching up for %s",
                   units_write_roughly(health->for_ms).text);
        return "wait; if it lasts, the link is slower than the writers";
    }
}
