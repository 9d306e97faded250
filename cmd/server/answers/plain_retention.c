#include "cmd/server/answers/plain_retention.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/base/args/amount.h"
#include "cmd/base/args/rights.h"
#include "cmd/base/colour.h"
#include "cmd/base/units.h"
#include "cmd/server/answers/plain.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/members.h"
#include "gossip/base/least.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/disk/room_status.h"
#include "gossip/library/node_status.h"

constexpr int KEY_BYTES = 8;
constexpr int HOLDERS_MAX = 5;
constexpr int STATE_WIDTH = 11;
constexpr int RIGHTS_WIDTH = 14;
constexpr int EXPIRY_WIDTH = 11;

static void add_events(struct text *text, uint64_t count)
{
    text_print(text, "%" PRIu64 " event%s", count, count == 1 ? "" : "s");
}

void plain_members(const struct subject *subject, struct text *ret_text)
{
    size_t folded = subject_count_folded(subject, FORMER_SHOWN_MAX);
    size_t replaced = 0;
    size_t width = strlen("NAME");
    size_t writes_width = strlen("WRITES");
    struct gossip_member member;

    for (size_t i = 0; subject_member(subject, i, &member); i++) {
        width = most(width, strlen(member.name));
        if (member.writes)
            writes_width = most(writes_width, strlen(member.writes));
    }
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "NAME", width + 2);
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "KEY", 2 * KEY_BYTES + 2);
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "STATE", STATE_WIDTH);
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "WRITES", writes_width + 2);
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "RIGHTS", RIGHTS_WIDTH);
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "EXPIRY", EXPIRY_WIDTH);
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "ISSUER", 0);
    text_add(ret_text, "\n");
    for (size_t i = 0; subject_member(subject, i, &member); i++) {
        const char *writes = member.writes ? member.writes : "all";
        const char *issuer;
        struct state_word state;
        size_t column;

        if (folded > 0 && member_status(subject->gossip, i).is_former)
            continue;
        if (subject->folding != FOLD_NONE && member_is_replaced(subject->gossip, member.key)) {
            replaced++;
            continue;
        }
        state = state_words[member_status(subject->gossip, i).state];
        issuer = member.issuer ? members_name(subject, member.issuer) : "(cluster)";
        text_print(ret_text, "%-*s  ", (int)width, member.name);
        text_add_hex(ret_text, member.key, KEY_BYTES);
        text_add(ret_text, "  ");
        colour_add(ret_text, subject->colour, state.colour, state.word, STATE_WIDTH);
        column = ret_text->size + writes_width + 2;
        text_add_escaped(ret_text, writes, strlen(writes), TEXT_ESCAPE_TERMINAL);
        text_pad(ret_text, column);
        text_print(ret_text, "%-*s%-*s%s", RIGHTS_WIDTH, rights_text(member.rights), EXPIRY_WIDTH,
                   member.expiry_ms != 0 ? units_write(MEASURE_TIME, member.expiry_ms).text
                                         : "never",
                   issuer ? issuer : "?");
        if (member.is_self)
            text_add(ret_text, " (this node)");
        else if (member.is_absent && subject->transport)
            text_add(ret_text, " (no events are kept for it)");
        text_add(ret_text, "\n");
    }
    plain_folded(folded, "member", ret_text);
    plain_folded(replaced, "key", ret_text);
}

static void add_hold(const struct gossip_member *member, struct text *text)
{
    text_add(text, member->name);
    switch (member->hold) {
    case GOSSIP_HOLD_NONE:
        break;
    case GOSSIP_HOLD_LACKS:
        text_add(text, " has not confirmed ");
        add_events(text, member->lacks);
        break;
    case GOSSIP_HOLD_UNKNOWN:
        text_add(text, " has not told which events it has, so nothing is pruned");
        break;
    case GOSSIP_HOLD_OLD:
        text_add(text, " cannot take a floor, so nothing is pruned; upgrade it or its store");
        break;
    }
}

static void add_shift_advice(const struct subject *subject, struct text *text)
{
    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++) {
        struct member_status status = member_status(subject->gossip, i);

        if (status.member.hold != GOSSIP_HOLD_UNKNOWN || status.reach != REACH_UNREACHED)
            continue;
        colour_add_label(text, subject->colour, "");
        text_add(text, "if this node never runs at the same time as a member, keep a hub running "
                       "that both reach\n");
        return;
    }
}

/* Adds a line for each member that holds pruning back. Those that stop it altogether come first. */
static void add_holders(const struct subject *subject, struct text *text)
{
    struct gossip_member member;
    size_t count = 0;

    for (enum gossip_hold hold = GOSSIP_HOLD_OLD; hold != GOSSIP_HOLD_NONE; hold--) {
        for (size_t i = 0; subject_member(subject, i, &member); i++) {
            if (member.hold != hold || count++ >= HOLDERS_MAX)
                continue;
            colour_add_label(text, subject->colour, count == 1 ? "waits for" : "");
            add_hold(&member, text);
            if (subject_kept_for(subject, &member) >= 100000)
                text_print(text, " (about %s)",
                           units_write_size(subject_kept_for(subject, &member)).text);
            text_add(text, "\n");
        }
    }
    if (count > HOLDERS_MAX) {
        colour_add_label(text, subject->colour, "");
        text_print(text, "and %zu more: see `gossip peers`\n", count - HOLDERS_MAX);
    }
}

static void add_reader(const struct subject *subject, const struct shown_pruning *pruning,
                       struct text *text)
{
    if (!pruning || pruning->kept != GOSSIP_KEPT_UNREAD)
        return;
    colour_add_label(text, subject->colour, "reader");
    if (subject->slowest_reader < 0)
        text_add(text, "the program in which this node runs");
    else
        text_add(text, "an open watch, view, log, keys or export");
    if (subject->slowest_reader > 0)
        text_print(text, " of process %d", subject->slowest_reader);
    text_add(text, "\n");
}

/* Why events stay that the rules would let go; NULL: there are none. */
static const char *obstacle(enum gossip_kept kept)
{
    switch (kept) {
    case GOSSIP_KEPT_NOTHING:
    case GOSSIP_KEPT_FOR_NOW:
    case GOSSIP_KEPT_RETAINED:
        break;
    case GOSSIP_KEPT_UNREAD:
        return "a reader still needs the oldest event; let it read on, or end it";
    case GOSSIP_KEPT_MEMBER:
        return "a member may still need the oldest event; if it will not return, remove it";
    case GOSSIP_KEPT_ONLY_COPY:
        return "no other member is known to have the oldest event; look at `gossip peers`";
    case GOSSIP_KEPT_BUSY:
        return "the node is starting, or gives or takes a floor; it can prune afterwards";
    case GOSSIP_KEPT_UNSEALED:
        return "the signature for the oldest events has not arrived; they can go afterwards";
    }
    return nullptr;
}

/* For advice_add(). */
static const char *gap_sentence(enum gossip_gap gap, bool is_limited)
{
    if (is_limited && (gap == GOSSIP_GAP_WAITING || gap == GOSSIP_GAP_IGNORED))
        return "that peer is limited, so this node ignores its floor: let this node reach a member "
               "without a limit; if none is left, run `gossip take-floor --force {member}{dir}`";
    switch (gap) {
    case GOSSIP_GAP_NONE:
        break;
    case GOSSIP_GAP_WAITING:
        return "unless another peer brings them, this node will take its floor: wait";
    case GOSSIP_GAP_TAKING:
        return "this node is taking its floor, with the values: wait";
    case GOSSIP_GAP_IGNORED:
        return "that peer pruned them too early, so this node ignores its floor: start a node that "
               "has them, or use `gossip take-floor` if you trust that peer, by running `gossip "
               "take-floor {member}{dir}`; use the same "
               "--absent-after everywhere";
    case GOSSIP_GAP_FORKED:
        return "a fork below a floor keeps the two apart: choose the side to keep; save the events "
               "of the other side's nodes with `gossip export`, remove them, and add new nodes";
    case GOSSIP_GAP_UNABLE:
        return "this node's store cannot take a floor: replace this node by a new one";
    case GOSSIP_GAP_UNSAVED:
        return "there is no room for its floor, or for the export of the events that the floor "
               "would remove: make room in the node's directory, or raise --store-max if the "
               "volume has room; after a restart the node tries again at once";
    }
    return "";
}

static void add_floor(const struct subject *subject, struct text *text)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_member member;

    if (gossip_floor(subject->gossip, &floor) < 0) {
        text->failed = true;
        return;
    }
    colour_add_label(text, subject->colour, "floor");
    add_events(text, floor.events);
    text_add(text, " pruned in all");
    if (floor.kept > 0)
        text_print(text, ", %" PRIu64 " of them kept for values or after forks", floor.kept);
    if (floor.taken > 0)
        text_print(text, "; floors taken from peers: %" PRIu64, floor.taken);
    text_add(text, "\n");
    if (floor.gap == GOSSIP_GAP_NONE || !subject_member(subject, floor.member, &member))
        return;
    colour_add_label(text, subject->colour, "gap");
    colour_add(text, subject->colour, gap_lasts(floor.gap) ? COLOUR_BAD : COLOUR_UNSURE,
               gap_words[floor.gap], 0);
    text_print(text, ": %s has %s\n", member.name,
               floor.gap == GOSSIP_GAP_FORKED ? "other events under the same names"
                                              : "pruned events that this node lacks");
    colour_add_label(text, subject->colour, "");
    advice_add(subject, gap_sentence(floor.gap, member.writes != nullptr), floor.member, text);
    text_add(text, "\n");
    if (floor.gap != GOSSIP_GAP_TAKING)
        return;
    colour_add_label(text, subject->colour, "transfer");
    text_print(text, "%s so far, with %" PRIu64 " values\n",
               units_write_size(node_status(subject->gossip).transfer_bytes).text,
               node_status(subject->gossip).transfer_values);
}

static void add_overtaken(const struct subject *subject, struct text *text)
{
    struct gossip_member member;

    for (size_t i = 0; subject_member(subject, i, &member); i++) {
        if (!member.is_overtaken)
            continue;
        colour_add_label(text, subject->colour, "overtaken");
        text_print(
            text, "%s lacks events that the limit has pruned; it takes the floor when it is back\n",
            member.name);
    }
}

static void add_disk(const struct subject *subject, struct text *text)
{
    struct gossip_room room;

    if (!subject_room(subject, &room))
        return;
    colour_add_label(text, subject->colour, "disk");
    text_print(
        text, "%s in files: %s used, %s free, %s in reserve, %s in the log and other files\n",
        units_write_size(room.files).text, units_write_size(room.used).text,
        units_write_size(room.free).text, units_write_size(room.reserve).text,
        units_write_size(room.files - least(room.files, room.used + room.free + room.reserve))
            .text);
    if (room.limit == 0)
        return;
    colour_add_label(text, subject->colour, "limit");
    text_print(text, "%s: prunes above %s used; ", units_write(MEASURE_SIZE, room.limit).text,
               units_write_size(room.prunes_at).text);
    add_events(text, room.pruned);
    text_add(text, " since the start\n");
    add_overtaken(subject, text);
}

void plain_retention(const struct subject *subject, struct text *ret_text)
{
    const struct shown_pruning *pruning = subject->pruning;

    add_disk(subject, ret_text);
    add_floor(subject, ret_text);
    colour_add_label(ret_text, subject->colour, "pruning");
    if (pruning) {
        text_add(ret_text, "keeps ");
        amount_add_rules(ret_text, &pruning->rules);
        if (pruning->error < 0)
            text_print(ret_text, "; the last try failed: %s",
                       pruning->error == GOSSIP_ERR_FULL && host_room(subject->gossip).has_met_limit
                           ? "--store-max leaves no room"
                           : gossip_strerror(pruning->error));
        else if (obstacle(pruning->kept))
            text_print(ret_text, ", and more: %s", obstacle(pruning->kept));
    } else {
        text_add(ret_text, "only on request: the node runs without --keep");
    }
    text_add(ret_text, "\n");
    add_reader(subject, pruning, ret_text);
    add_holders(subject, ret_text);
    if (pruning) /* Otherwise the node has not asked its hub. */
        add_shift_advice(subject, ret_text);
}

static void add_change_of_size(const struct subject *subject, uint64_t before, struct text *text)
{
    struct gossip_room room;

    if (!subject_room(subject, &room))
        return;
    colour_add_label(text, subject->colour, "store");
    if (room.used == before)
        text_print(text, "%s used, as before\n", units_write_size(before).text);
    else if (room.used < before)
        text_print(text, "%s used, %s less than before\n", units_write_size(room.used).text,
                   units_write_size(before - room.used).text);
    else
        text_print(
            text,
            "%s used, grown by %s: a value that stays takes more room once its event is pruned\n",
            units_write_size(room.used).text, units_write_size(room.used - before).text);
}

void plain_pruned(const struct subject *subject, const struct shown_pruning *pruning,
                  struct text *ret_text)
{
    colour_add_label(ret_text, subject->colour, "pruned");
    add_events(ret_text, pruning->events);
    if (pruning->events > 0)
        text_print(ret_text, ", about %" PRIu64 " kB", (pruning->bytes + 999) / 1000);
    text_add(ret_text, "\n");
    colour_add_label(ret_text, subject->colour, "kept");
    add_events(ret_text, subject_events_kept(subject));
    if (obstacle(pruning->kept)) {
        text_print(ret_text, ": %s", obstacle(pruning->kept));
    } else if (pruning->kept == GOSSIP_KEPT_RETAINED && amount_has_rule(&pruning->rules)) {
        text_add(ret_text, ": you asked to keep ");
        amount_add_rules(ret_text, &pruning->rules);
    } else if (pruning->kept == GOSSIP_KEPT_RETAINED) {
        text_add(ret_text, ": newer than this request");
    }
    text_add(ret_text, "\n");
    add_reader(subject, pruning, ret_text);
    if (pruning->kept == GOSSIP_KEPT_MEMBER) {
        add_holders(subject, ret_text);
        add_shift_advice(subject, ret_text);
    }
    add_floor(subject, ret_text);
    if (pruning->events > 0)
        add_change_of_size(subject, pruning->used_before, ret_text);
}
