#include "cmd/server/node/health/shortage.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/base/full_disk.h"
#include "cmd/base/units.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/members.h"
#include "gossip/base/least.h"
#include "gossip/library/disk/room_status.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/node_status.h"
#include "store/base/files.h"

constexpr int MIB = 1 << 20;
constexpr int ADVISED_PERCENT = 30;
/* Values up to this part of a limit draw no warning, even if the limit is the least one. */
constexpr int QUIET_PART = 5;
constexpr int WORTH_PART = 16; /* A `prune` is worth naming if it frees this part of the store. */

/* A volume is low below a fifth of its size, but never with more than this. */
constexpr uint64_t LOW_MOST = UINT64_C(4000000000);

static uint64_t low_of(struct shown_volume volume)
{
    return least(volume.size / 5, LOW_MOST);
}

/* The highest limit that would not make the volume low, in whole MiB. */
static uint64_t limit_most(const struct subject *subject, const struct gossip_room *room)
{
    struct shown_volume volume;

    if (!subject_volume(subject, &volume))
        return UINT64_MAX;
    return less(room->files + volume.free, low_of(volume) / 4) / MIB * MIB;
}

/* ---- Refusals. ---- */

#define SHOWN_FULL(cause, remedy)                                                                  \
    ((struct shown_full){cause, cause "; the event was not written", remedy})

#define FREE_OR_ENLARGE "free some space or enlarge the volume"
#define GOES_ON         "; the node then goes on by itself"
#define VOLUME_REMEDY   "free as much space as `gossip status` names" GOES_ON
#define RAISE_LIMIT     "raise the limit and restart (a share in % is measured only at a start)"

/* The remedy has RAISE_LIMIT between its two parts. */
#define SHOWN_AT_LIMIT(can_raise, cause, before, after)                                            \
    SHOWN_FULL(cause, (can_raise) ? before RAISE_LIMIT after                                       \
                                  : before "enlarge the volume, then " RAISE_LIMIT after)

/* After each failed save the node forgets what its members have, and pruning waits until they have
 * told again. That is no fault of theirs. */
static bool is_held_by_member(const struct subject *subject)
{
    struct gossip_member member;

    if (!subject->pruning || subject->pruning->kept != GOSSIP_KEPT_MEMBER)
        return false;
    for (size_t i = 0; subject_member(subject, i, &member); i++) {
        struct gossip_health health;

        if (member.hold == GOSSIP_HOLD_NONE || !health_of(subject, i, &health))
            continue;
        if (member.hold == GOSSIP_HOLD_OLD || health.progress >= GOSSIP_PROGRESS_BEHIND)
            return true;
    }
    return false;
}

/* Whether waiting for another member is pointless, because those that could take a copy run. */
static bool all_holders_run(const struct subject *subject, bool is_limited)
{
    struct gossip_member member;
    size_t count = 0;

    for (size_t i = 0; subject_member(subject, i, &member); i++) {
        if (member.is_self || member.state != GOSSIP_MEMBER_ACTIVE || (is_limited && member.writes))
            continue;
        if (members_is_out_of_reach(subject, i))
            return false;
        count++;
    }
    return count > 0;
}

static struct shown_full explain_limit(const struct subject *subject,
                                       const struct gossip_room *room)
{
    struct gossip_health health;
    struct host_room more = host_room(subject->gossip);
    size_t own = gossip_peer_count(subject->gossip);
    /* A higher limit helps if it adds some room, and the values take at most half of that. */
    bool can_raise = limit_most(subject, room) >=
                     most(most(room->limit, room->files) / 2 * 3, room->limit_needed / 3);
    struct gossip_member self;
    bool is_limited = subject_member(subject, own, &self) && self.writes;

    if (more.others_in_the_way > 0)
        return SHOWN_AT_LIMIT(can_raise, "--store-max leaves no room beside other files",
                              "move other files out of the node's directory, or ", "");
    if (more.volume_lacks > 0)
        return SHOWN_FULL(
            "the store is above --store-max, and its volume lacks the room to prune it",
            VOLUME_REMEDY);
    if (more.is_pruning_down)
        return SHOWN_FULL("the store is above --store-max, and is being pruned down to it",
                          "try again in a moment");
    if (room->kept == GOSSIP_KEPT_ONLY_COPY && all_holders_run(subject, is_limited))
        return SHOWN_AT_LIMIT(
            can_raise, "the store is at --store-max, and no other member has its oldest event",
            "all members run, so unless one is still catching up, ", "");
    if (room->kept == GOSSIP_KEPT_ONLY_COPY && is_limited)
        return SHOWN_AT_LIMIT(
            can_raise,
            "the store is at --store-max, and no unlimited member has confirmed its oldest event",
            "let this node reach such a member, or ", "");
    if (room->kept == GOSSIP_KEPT_ONLY_COPY)
        return SHOWN_AT_LIMIT(
            can_raise, "the store is at --store-max, and no other member has its oldest event",
            "bring another member back, or ", "");
    if (!room->is_full || room->kept == GOSSIP_KEPT_BUSY || room->kept == GOSSIP_KEPT_UNSEALED)
        return SHOWN_FULL("the store is at --store-max, and cannot be pruned right now",
                          "try again in a moment");
    if (room->forks > room->values && room->values + room->forks >= room->limit / 8)
        return SHOWN_AT_LIMIT(can_raise,
                              "the store is at --store-max, and the events of a fork fill it",
                              "start the node that has forked, or ",
                              "; if you remove that node, its contested writes are lost");
    if (room->values < room->limit / 8)
        return SHOWN_AT_LIMIT(
            can_raise, "--store-max leaves no room beside values and other files",
            "move other files out of the node's directory, write smaller events, or ", "");
    /* Deletes at other nodes come after the puts that do not fit here. */
    if (!more.is_over && health_of(subject, own, &health) &&
        health.progress != GOSSIP_PROGRESS_CAUGHT_UP && health.progress != GOSSIP_PROGRESS_UNHEARD)
        return SHOWN_AT_LIMIT(
            can_raise, "the store is at --store-max, values fill it, and more events wait", "",
            ", or delete values at another node and import the rest "
            "here, as docs/how-to/present-values.md shows");
    return SHOWN_AT_LIMIT(can_raise, "the store is at --store-max, and values fill it",
                          "delete values, or ", "");
}

struct shown_full shortage_explain(const struct subject *subject)
{
    struct host_room more = host_room(subject->gossip);
    struct gossip_room room;

    if (!subject_room(subject, &room))
        room = (struct gossip_room){};
    if (host_store_files(subject->gossip, false) == STORE_FILES_STRANDED)
        return SHOWN_FULL(STRANDED, STRANDED_REMEDY);
    if (node_status(subject->gossip).keeps_no_writes)
        return SHOWN_FULL(UNKEPT, UNKEPT_REMEDY);
    if (!room.is_full && strstr(host_store_explanation(subject->gossip), FILE_NO_DESCRIPTOR))
        return SHOWN_FULL(FILE_NO_DESCRIPTOR, NO_DESCRIPTOR_REMEDY);
    if (room.limit == 0 && is_held_by_member(subject))
        return SHOWN_FULL(
            FULL_DISK ", and a member lacks the oldest event",
            "free some space, or start the full nodes with a --store-max that fits the disk");
    return more.is_at_limit || more.volume_lacks > 0 ? explain_limit(subject, &room)
                                                     : SHOWN_FULL(FULL_DISK, FULL_DISK_REMEDY);
}

/* ---- Problems and warnings. ---- */

bool cause_is_disk_low(struct shown_volume volume, const struct gossip_room *room)
{
    uint64_t low = low_of(volume);

    /* A user may give most of a volume to a store. That is sound while the store fits. */
    if (room->limit > 0)
        low = least(low, room->limit - least(room->limit, room->files) + low / 4);
    return volume.free < low;
}

/* Whether the store takes so little of its volume that pruning would hardly help. */
static bool is_store_small(const struct subject *subject)
{
    struct shown_volume volume;
    struct gossip_room room;

    return subject_volume(subject, &volume) && subject_room(subject, &room) &&
           room.files < volume.size / 10;
}

/* How many of the newest events stay for other members. */
struct held {
    uint64_t lacked;    /* By some member that is not absent. */
    uint64_t only_here; /* By all. */
};

static struct held count_held(const struct subject *subject)
{
    uint64_t all = subject_events_kept(subject);
    struct held held = {0, UINT64_MAX};
    struct gossip_member member;

    for (size_t i = 0; subject_member(subject, i, &member); i++) {
        struct gossip_health health;
        uint64_t lacks = member.hold == GOSSIP_HOLD_OLD || !member.has ? all : member.lacks;

        if (member.is_self || member.state != GOSSIP_MEMBER_ACTIVE)
            continue;
        /* After a failed save the node has forgotten what its members have. */
        if (member.hold == GOSSIP_HOLD_UNKNOWN && health_of(subject, i, &health) &&
            health.progress < GOSSIP_PROGRESS_BEHIND)
            lacks = 0;
        held.lacked = most(held.lacked, member.hold == GOSSIP_HOLD_NONE ? 0 : lacks);
        held.only_here = least(held.only_here, lacks);
    }
    held.only_here = held.only_here == UINT64_MAX ? 0 : held.only_here;
    return held;
}

const char *cause_of_low_disk(const struct subject *subject, struct telling *telling)
{
    struct shown_volume volume;
    struct gossip_room room;
    uint64_t share;

    if (!subject_volume(subject, &volume) || !subject_room(subject, &room) ||
        !cause_is_disk_low(volume, &room))
        return nullptr;
    text_print(&telling->cause, "the disk runs low: only %s of %s are free, and the store takes %s",
               units_write_size(volume.free).text, units_write_size(volume.size).text,
               units_write_size(room.files).text);
    if (is_store_small(subject))
        return "free some space: files other than the node's fill its volume";
    share = volume.size / 100 * ADVISED_PERCENT / MIB * MIB;
    if (share < GOSSIP_STORE_MAX_LEAST || share > limit_most(subject, &room))
        return FREE_OR_ENLARGE;
    if (room.limit > 0 && room.limit <= share + MIB)
        return FREE_OR_ENLARGE; /* It has about that limit already. */
    if (count_held(subject).only_here > subject_events_kept(subject) / QUIET_PART)
        return FREE_OR_ENLARGE; /* No limit prunes those. */
    if (host_used_after_pruning(subject->gossip, room.used, subject_events_kept(subject)) >
        share / QUIET_PART)
        return FREE_OR_ENLARGE;
    return FREE_OR_ENLARGE ", or restart with --store-max 30%: the node then prunes old events to "
                           "stay within that share of the volume, and keeps all present values";
}

const char *cause_of_limit(const struct subject *subject, struct telling *telling)
{
    struct gossip_room room;
    uint64_t advised;

    if (!subject_room(subject, &room))
        return nullptr;
    if (room.borrowed > 0) {
        text_print(&telling->cause,
                   "the events of a fork and their copies do not fit into --store-max, so the node "
                   "may take %s more for a while",
                   units_write_size(room.borrowed).text);
        return "wait until the fork is mended";
    }
    if (host_room(subject->gossip).cannot_shrink && room.files > room.limit) {
        text_print(&telling->cause,
                   "the files take %s, which is above --store-max, and this old store cannot "
                   "shrink while it is in use",
                   units_write_size(room.files).text);
        return "stop the node, and run `gossip compact{dir}`";
    }
    if (room.values + room.forks <= room.values_most / 5 * 4)
        return nullptr;
    if (host_room(subject->gossip).others_in_the_way > 0)
        return nullptr; /* The values are not to blame, and cause_of_read_only() says what is. */
    text_print(&telling->cause, "values take about %s", units_write_size(room.values).text);
    if (room.forks > 0)
        text_print(&telling->cause, " and the events of forks %s",
                   units_write_size(room.forks).text);
    text_print(&telling->cause, ", and above %s a floor may not fit into --store-max",
               units_write_size(room.values_most).text);
    /* Half of the needed limit still ends the warning, although pruning costs more there. */
    advised = least(room.limit_needed, limit_most(subject, &room));
    if (advised < room.limit_needed / 2 || advised <= room.limit) {
        text_add(&telling->cause, "; the volume has no room for a limit that would do");
        text_print(&telling->step, "%s, or enlarge the volume by %s, and then raise the limit",
                   room.forks > room.values ? "start the node that has forked" : "delete values",
                   units_write_size((room.limit_needed - advised) / 8 * 9 + MIB).text);
        return "";
    }
    text_print(&telling->cause, "; a limit of %" PRIu64 "MiB would do", (advised + MIB - 1) / MIB);
    return room.forks > room.values ? "start the node that has forked, or raise the limit"
                                    : "delete values, or raise the limit";
}

/* A number for `prune --keep` that frees room, and leaves much history. 0: there is none. */
static uint64_t find_keep(const struct subject *subject, const struct gossip_room *room)
{
    uint64_t events = subject_events_kept(subject);
    struct held staying = count_held(subject);
    uint64_t held = most(most(staying.lacked, staying.only_here), 1);
    const uint64_t keeps[] = {most(events / 2, held), held};

    for (size_t i = 0; i < sizeof(keeps) / sizeof(keeps[0]); i++) {
        if (host_used_after_pruning(subject->gossip, room->used, less(events, keeps[i])) <
            room->used - room->used / WORTH_PART)
            return keeps[i];
    }
    return 0;
}

const char *cause_of_read_only(const struct subject *subject, struct telling *telling)
{
    struct shown_full full = shortage_explain(subject);
    struct host_room more = host_room(subject->gossip);
    struct gossip_room room;
    uint64_t keep;

    text_print(&telling->cause, "%s, so the node takes no writes", full.cause);
    if (more.others_in_the_way > 0)
        text_print(&telling->cause, "; the other files take %s, so %s",
                   units_write_size(more.others_in_the_way).text,
                   more.is_crowded_out ? "pruning would not help"
                                       : "it prunes only to follow its peers");
    if (strcmp(full.remedy, VOLUME_REMEDY) == 0) {
        text_print(&telling->step, "free %s on the node's volume",
                   units_write_size(more.volume_lacks).text);
        return GOES_ON;
    }
    if (strcmp(full.remedy, FULL_DISK_REMEDY) != 0)
        return full.remedy;
    if (is_store_small(subject))
        return "free some space: files other than the node's fill its volume" GOES_ON;
    text_add(&telling->step, "free some space on the node's volume");
    keep = subject_room(subject, &room) ? find_keep(subject, &room) : 0;
    if (keep == 0)
        return GOES_ON;
    text_print(&telling->step,
               ", or, if you need no older events, run `gossip prune --keep %" PRIu64, keep);
    return "{dir}`" GOES_ON;
}
