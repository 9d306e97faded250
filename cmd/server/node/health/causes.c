#include "cmd/server/node/health/causes.h"

#include <stdio.h>
#include <string.h>

#include "cmd/base/full_disk.h"
#include "cmd/base/loopback.h"
#include "cmd/base/units.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/members.h"
#include "cmd/server/node/health/revocations.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"
#include "transport/address.h"

constexpr int AUTHORS_WARNED = 8000;
/* With 1,000 authors a store has 10 MB, and with 3,650 it has 118. A node warns only if it is
 * among those that add them. */
constexpr int EPOCHS_WARNED = 1000;
constexpr int OWN_EPOCHS_WARNED = 20;

void telling_clear(struct telling *telling)
{
    text_clear(&telling->cause);
    text_clear(&telling->step);
}

static const char *say(const struct subject *subject, size_t member, const char *cause,
                       const char *step, struct telling *telling)
{
    telling->member = member;
    advice_add(subject, cause, member, &telling->cause);
    return step;
}

static bool greets_in_vain(const struct subject *subject, size_t index)
{
    return member_status(subject->gossip, index).greets_from != nullptr;
}

static bool has_stopped(const struct subject *subject, size_t index)
{
    return members_is_unheard(subject, index) && member_status(subject->gossip, index).has_stopped;
}

/* ---- Warnings. ---- */

const char *cause_of_lost_directory(const struct subject *subject, struct telling *telling)
{
    if (host_store_files(subject->gossip, false) != STORE_FILES_MOVED)
        return nullptr;
    if (node_status(subject->gossip).keeps_no_writes) {
        text_add(&telling->cause, UNKEPT ", so it takes none");
        return UNKEPT_REMEDY;
    }
    text_add(
        &telling->cause,
        "the node's directory was removed or renamed: a start with the old path finds no write");
    return DIRECTORY_GONE_REMEDY;
}

const char *cause_of_hidden_writes(const struct subject *subject, struct telling *telling)
{
    size_t count = node_status(subject->gossip).hidden_writes;

    if (count == 0)
        return nullptr;
    text_print(&telling->cause,
               "a fork hides %zu of this node's writes, which wait to be written again", count);
    return "let the node reach another member; if all others are gone for good, `gossip remove` "
           "them";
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

const char *cause_of_clocks(const struct subject *subject, struct telling *telling)
{
    struct status_clocks clocks = node_status(subject->gossip).clocks;
    bool is_ahead = clocks.ahead_ms > 0;
    struct units_text far = write_skew((uint64_t)(is_ahead ? clocks.ahead_ms : -clocks.ahead_ms));

    if (clocks.differing == 0)
        return nullptr;
    telling->member = clocks.peer;
    if (clocks.outvoting > 0) {
        text_print(&telling->cause, "this machine's clock is wrong: it is %s %s those of %zu peers",
                   far.text, is_ahead ? "behind" : "ahead of", clocks.outvoting);
        return "set this machine's clock, for example with `timedatectl set-ntp true`";
    }
    advice_add(subject,
               clocks.agreeing > 0 ? "the clock of {name} is wrong: it is "
                                   : "two clocks differ: that of {name} is ",
               clocks.peer, &telling->cause);
    text_print(&telling->cause, "%s %s this machine's", far.text, is_ahead ? "ahead of" : "behind");
    if (clocks.differing > 1)
        text_print(&telling->cause, ", and %zu more differ%s", clocks.differing - 1,
                   clocks.differing == 2 ? "s" : "");
    return clocks.agreeing > 0
               ? "set the clock at {name}, for example with `timedatectl set-ntp true`"
               : "run `date` here and at {name}, and set the clock that is wrong";
}

const char *cause_of_callers(const struct subject *subject, struct telling *telling)
{
    struct node_status status = node_status(subject->gossip);
    const struct gossip_address *addresses = status.callers;
    size_t count = status.caller_count;
    char address[GOSSIP_ADDRESS_TEXT_MAX];

    if (count == 0)
        return nullptr;
    for (size_t i = 0; i < count; i++) {
        if (!host_has_forged(subject->gossip, &addresses[i]))
            continue;
        advice_write_address(&addresses[i], address);
        text_print(
            &telling->cause,
            "datagrams from %s fail their checks, so they may be damaged or forged on their way",
            address);
        return "check the relays, tunnels and network cards on that path, and that the sender is "
               "of "
               "this cluster; this node has taken nothing from those datagrams";
    }
    text_add(&telling->cause, "nodes of another cluster call: their greetings come from ");
    for (size_t i = 0; i < count; i++) {
        advice_write_address(&addresses[i], address);
        text_print(&telling->cause, "%s%s", i > 0 ? ", " : "", address);
    }
    if (gossip_peer_count(subject->gossip) > 0)
        return "if they are yours, invite them, and let them join with a new directory; else "
               "ignore them";
    return "if they are yours, a second `init` has made a new cluster, here or there: `gossip "
           "keys` and `gossip clock` show which side has your data; if it is this node, run "
           "`gossip invite` here, and let them join with a new directory; if it is theirs, stop "
           "this node and start the earlier one, whose directory is often ~/.local/share/gossip, "
           "or join them with a new directory";
}

const char *cause_of_revocations(const struct subject *subject, struct telling *telling)
{
    /* Nobody confirms anything to a node that is out. */
    if (subject_is_out(subject, gossip_identity_key(subject->identity)) ||
        revocations_add_lacking(subject, &telling->cause) == 0)
        return nullptr;
    return "start such members, or remove those that are gone for good, and run `gossip wait "
           "revocations{dir}`";
}

const char *cause_of_holding_back(const struct subject *subject, struct telling *telling)
{
    struct node_status status = node_status(subject->gossip);
    const char *name = status.overrun;

    if (name) {
        text_print(&telling->cause,
                   "%s writes far more than the budget allows, and this node must store it all, "
                   "because other members build on those events",
                   name);
        return "write less there, or set the same --budget at all nodes; only --keep or "
               "--store-max bounds this node's disk";
    }
    name = status.held_back;
    if (!name)
        return nullptr;
    text_print(&telling->cause,
               "%s writes more than the budget lets this node take, so its events come late", name);
    return "write less there, or raise --budget at all nodes";
}

const char *cause_of_budget(const struct subject *subject, struct telling *telling)
{
    struct node_status status = node_status(subject->gossip);
    const char *name = status.outrun;

    if (!status.outruns_budget)
        return nullptr;
    if (status.outruns_epochs) {
        text_add(&telling->cause,
                 "this node opens more epochs a day than the budget allows, so its peers "
                 "will fall behind");
        return "start or remove the members that are off, or set `restorable = no` if this machine "
               "is never restored; if writes wait already, restart the other nodes, or raise "
               "--budget epochs there";
    }
    if (name) {
        text_print(&telling->cause,
                   "this node writes more than the budget lets %s take unless it prunes, so it "
                   "falls behind",
                   name);
        return "write less, let that member prune with --keep or --store-max, or raise its "
               "--budget";
    }
    text_add(&telling->cause,
             "this node writes more than the budget lets its peers take, so they fall behind");
    return "write less, or raise --budget at all nodes";
}

const char *cause_of_missing_twin(const struct subject *subject, struct telling *telling)
{
    if (!node_status(subject->gossip).lacks_twin)
        return nullptr;
    text_add(&telling->cause, NO_TWIN);
    return NO_TWIN_REMEDY;
}

const char *cause_of_watchers(const struct subject *subject, struct telling *telling)
{
    if (!subject->refuses_watchers)
        return nullptr;
    text_add(&telling->cause,
             "in the last minute a client was refused, because too many watch or wait already");
    return "the log names the socket; spread its clients over more sockets or nodes, and let the "
           "node open 8192 files";
}

const char *cause_of_epochs(const struct subject *subject, struct telling *telling)
{
    size_t authors = gossip_clock(subject->gossip)->count;
    struct node_status status = node_status(subject->gossip);
    size_t own = authors < EPOCHS_WARNED ? 0 : status.own_epochs;

    if (own < OWN_EPOCHS_WARNED || !status.is_restorable)
        return nullptr;
    text_print(
        &telling->cause,
        "this node has opened %zu of the cluster's %zu epochs, as after each reboot at which "
        "a member is out of reach, and each epoch stays in all stores",
        own, authors);
    return "if nobody restores this machine from a snapshot or an image, set `restorable = no`; "
           "otherwise prune with --keep";
}

const char *cause_of_authors(const struct subject *subject, struct telling *telling)
{
    size_t authors = gossip_clock(subject->gossip)->count;

    if (authors < AUTHORS_WARNED)
        return nullptr;
    text_print(&telling->cause, "the cluster has had %zu authors, and each makes joining slower",
               authors);
    return "prune with --keep, and replace nodes less often";
}

const char *cause_of_members(const struct subject *subject, struct telling *telling)
{
    size_t excess = node_status(subject->gossip).excess_members;

    if (excess == 0)
        return nullptr;
    text_print(&telling->cause,
               "the cluster has %zu more members than a node can greet, so some hear each other "
               "only through others, which costs traffic and slows the news of a death",
               excess);
    return "remove the members that are gone for good, or split the cluster";
}

static const char *tell_progress(const struct subject *subject, size_t member,
                                 struct telling *telling)
{
    struct gossip_health health;

    if (!health_of(subject, member, &health))
        return nullptr;
    telling->member = member;
    advice_add(subject, "{name}", member, &telling->cause);
    text_print(&telling->cause,
               " is %s: ", state_words[member_status(subject->gossip, member).state].word);
    return health_explain(subject, member, &health, &telling->cause);
}

static bool is_warned_of(const struct subject *subject, size_t member)
{
    struct gossip_health health;

    return health_of(subject, member, &health) && health_is_warning(subject, member, &health);
}

const char *cause_of_progress(const struct subject *subject, struct telling *telling)
{
    return is_warned_of(subject, telling->member) ? tell_progress(subject, telling->member, telling)
                                                  : nullptr;
}

const char *cause_of_any_progress(const struct subject *subject, struct telling *telling)
{
    size_t found = SIZE_MAX;

    for (size_t i = gossip_member_count(subject->gossip); i-- > 0;)
        if (is_warned_of(subject, i) && (found == SIZE_MAX || greets_in_vain(subject, i)))
            found = i;
    return tell_progress(subject, found, telling);
}

/* ---- Problems. ---- */

const char *cause_of_eviction(const struct subject *subject, struct telling *telling)
{
    if (!node_status(subject->gossip).is_removed)
        return nullptr;
    text_add(&telling->cause, "the cluster has removed this node");
    return "to return, stop this node, run `gossip invite` at a member that may admit others, "
           "and paste its line into `gossip join -{dir}` here";
}

const char *cause_of_running_twice(const struct subject *subject, struct telling *telling)
{
    const struct gossip_address *cut_off =
        member_status(subject->gossip, telling->member).cut_off_at;
    char address[GOSSIP_ADDRESS_TEXT_MAX];

    if (!cut_off)
        return nullptr;
    advice_write_address(cut_off, address);
    advice_add(
        subject,
        "{name} runs twice: the process at {address} has started later, and cuts off the one at ",
        telling->member, &telling->cause);
    text_add(&telling->cause, address);
    return "stop the copy, which is usually the later one, at {address}; to keep both machines, "
           "let the copy join with an invitation, a new name and an empty directory";
}

const char *cause_of_refused_tokens(const struct subject *subject, struct telling *telling)
{
    text_add(&telling->cause,
             "the file of --api-tokens is not wholly in force, so tokens may be refused");
    text_print(&telling->step, "correct the file: %s", subject->tokens_fault);
    return "";
}

const char *cause_of_gap(const struct subject *subject, struct telling *telling)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_member member;

    if (gossip_floor(subject->gossip, &floor) < 0 ||
        !subject_member(subject, floor.member, &member))
        return nullptr;
    return say(subject, floor.member,
               floor.gap == GOSSIP_GAP_FORKED ? "{name} has other events under the same names"
                                              : "{name} has pruned events that this node lacks",
               floor.gap != GOSSIP_GAP_IGNORED ? "follow the line `gap` of `gossip status{dir}`"
               : member.writes
                   ? "let this node reach a member without a limit; if none is left, run "
                     "`gossip take-floor --force {member}{dir}`"
                   : "start a node that has them; if none is left and you trust {name}, run "
                     "`gossip take-floor {member}{dir}`",
               telling);
}

static const char *tell_lost_address(const struct subject *subject, struct telling *telling)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX];
    struct gossip_address bound = subject_address(subject);

    gossip_address_to_text(&bound, address);
    text_print(&telling->cause, "this machine no longer has the address of --listen %s", address);
    return "give the machine that address again, or restart the node with another; without "
           "--listen, it uses all addresses";
}

static const char *tell_join(const struct subject *subject, struct telling *telling)
{
    struct shown_join join = {};
    const char *step = cause_of_callers(subject, &(struct telling){.cause.failed = true});

    for (size_t i = 0; !join.trouble && subject_join(subject, i, &join); i++)
        continue;
    text_print(&telling->cause, "no member answers at --join %s", join.text ? join.text : "");
    if (!step)
        step = health_explain_obstacle(subject, join.addresses, join.count, &telling->cause);
    return step ? step
                : "check that address, that a node of this cluster runs there, and that UDP passes "
                  "both ways";
}

/* NULL unless this machine keeps the datagrams from each member whose address it knows. */
static const char *tell_obstacle(const struct subject *subject, struct telling *telling)
{
    struct gossip_peer peer;
    size_t last = SIZE_MAX;

    for (size_t i = 0; host_peer(subject->gossip, i, &peer) == GOSSIP_OK; i++) {
        if (peer.address.port == 0 || !members_is_unheard(subject, i))
            continue;
        if (!health_explain_obstacle(subject, &peer.address, 1, &(struct text){.failed = true}))
            return nullptr;
        last = i;
    }
    if (host_peer(subject->gossip, last, &peer) < 0)
        return nullptr;
    (void)say(subject, last, "no other member answers; {name} was last heard at {address}", nullptr,
              telling);
    return health_explain_obstacle(subject, &peer.address, 1, &telling->cause);
}

/* NULL unless a URL fails. The URL is a user's text, so it stays out of the step's marks. */
static const char *tell_failing_url(const struct subject *subject, struct telling *telling)
{
    for (size_t i = 0; subject->websockets && i < subject->websockets->count; i++) {
        const struct shown_link *link = &subject->websockets->links[i];

        if (!link->trouble)
            continue;
        text_print(&telling->cause, "no member answers by UDP, and %s fails: %s", link->url,
                   link->trouble);
        text_print(&telling->step, "mend what fails at %s, or let UDP pass", link->url);
        return "; if this network has a page to log in, use that first";
    }
    return nullptr;
}

/* Whether the member has come through a WebSocket, where it has no address to send UDP to. */
static bool is_caller(const struct subject *subject, size_t member)
{
    struct gossip_peer peer;

    return host_peer(subject->gossip, member, &peer) == GOSSIP_OK &&
           address_is_stream(&peer.address);
}

const char *cause_of_being_alone(const struct subject *subject, struct telling *telling)
{
    struct gossip_address bound = subject_address(subject);
    size_t others = subject_count_others(subject);
    size_t greeter = members_first(subject, greets_in_vain);
    size_t stopped = members_first(subject, has_stopped);
    size_t unheard = members_first(subject, members_is_unheard);
    const char *step;

    if (subject->is_real && loopback_lacks_address(&bound))
        return tell_lost_address(subject, telling);
    if (stopped == SIZE_MAX && (step = tell_failing_url(subject, telling)) != nullptr)
        return step;
    if (others == 0)
        return tell_join(subject, telling);
    if (greeter != SIZE_MAX)
        return tell_progress(subject, greeter, telling);
    if ((step = tell_obstacle(subject, telling)) != nullptr)
        return step;
    if (stopped != SIZE_MAX)
        return say(subject, stopped, "no other member answers, and {name} has stopped",
                   "start the node {name}", telling);
    if (others > 1)
        return nullptr;
    return say(
        subject, unheard, "the only other member, {name}, does not answer",
        is_caller(subject, unheard)
            ? "start {name}; if it runs, read the line `websocket` of `gossip status` at the node "
              "that calls the URL"
            : "start {name}; if it runs, let UDP pass both ways between this node and {address}",
        telling);
}

/* Only peers can tell whether the clock was wrong before it was set back, or is wrong now. */
const char *cause_of_stamps(const struct subject *subject, struct telling *telling)
{
    struct status_clocks clocks = node_status(subject->gossip).clocks;

    if (clocks.differing > 0 && clocks.ahead_ms > 0 &&
        (clocks.outvoting > 0 || clocks.agreeing == 0))
        return cause_of_clocks(subject, telling);
    text_print(&telling->cause,
               "the clock was set back by %s, so this node's events come last in the log",
               units_write_roughly(gossip_stamps_ahead_ms(subject->gossip)).text);
    text_add(&telling->step, clocks.agreeing > 0
                                 ? "wait that long, or "
                                 : "if `date` is wrong, set the clock; else wait, or ");
    return "stop the node and run `gossip recover --force{dir}`";
}
