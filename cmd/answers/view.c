#include "cmd/answers/view.h"

#include <stdio.h>
#include <string.h>

#include "cmd/base/full_disk.h"
#include "gossip/library/service.h"

bool view_join(const struct view *view, size_t index, struct join_view *ret_join)
{
    return view->joins && view->joins->get(view->joins, view->gossip, index, ret_join);
}

bool view_member(const struct view *view, size_t index, struct gossip_member *ret_member)
{
    ret_member->size = sizeof(*ret_member);
    return gossip_member_get(view->gossip, index, ret_member) == GOSSIP_OK;
}

static bool has_left(const struct view *view, size_t index)
{
    struct gossip_member member;

    return view_member(view, index, &member) && member.state == GOSSIP_MEMBER_LEFT;
}

bool view_version(const struct view *view, size_t index, char ret_text[VIEW_VERSION_SIZE])
{
    struct gossip_member member;

    if (!view_member(view, index, &member) || member.version == 0)
        return false;
    snprintf(ret_text, VIEW_VERSION_SIZE, "%u.%u.%u", (uint8_t)(member.version >> 16),
             (uint8_t)(member.version >> 8), (uint8_t)member.version);
    return true;
}

bool view_has_left(const struct view *view)
{
    return has_left(view, gossip_member_count(view->gossip) - 1);
}

static bool has_key_left(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE])
{
    struct gossip_peer peer;

    for (size_t i = 0; gossip_peer(view->gossip, i, &peer) == GOSSIP_OK; i++)
        if (memcmp(peer.key, key, GOSSIP_KEY_SIZE) == 0)
            return has_left(view, i);
    return view_has_left(view) &&
           memcmp(gossip_identity_key(view->identity), key, GOSSIP_KEY_SIZE) == 0;
}

enum view_state view_peer_state(const struct view *view, size_t index,
                                const struct gossip_peer *peer)
{
    if (has_left(view, index))
        return VIEW_LEFT;
    switch (peer->state) {
    case GOSSIP_PEER_UNREACHED:
        break;
    case GOSSIP_PEER_ALIVE:
        return VIEW_ALIVE;
    case GOSSIP_PEER_SILENT:
        return gossip_peer_is_indirect(view->gossip, index) ? VIEW_INDIRECT : VIEW_SILENT;
    }
    return gossip_peer_is_indirect(view->gossip, index) ? VIEW_INDIRECT : VIEW_UNREACHED;
}

const char *view_state_name(enum view_state state)
{
    static const char *const names[VIEW_STATES] = {
        [VIEW_UNREACHED] = "unreached", [VIEW_ALIVE] = "alive", [VIEW_SILENT] = "silent",
        [VIEW_INDIRECT] = "indirect",   [VIEW_LEFT] = "left",
    };

    return names[state];
}

const char *view_cut_cause(const struct gossip_author *author)
{
    return author->is_forked ? "fork" : "eviction";
}

const char *view_standing(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE])
{
    struct gossip_author author;

    switch (gossip_standing(view->gossip, key)) {
    case GOSSIP_STANDING_EVICTED:
        return "evicted";
    case GOSSIP_STANDING_ORPHANED:
        return "orphaned";
    case GOSSIP_STANDING_UNKNOWN:
    case GOSSIP_STANDING_MEMBER:
        break;
    }
    if (has_key_left(view, key))
        return "left";
    for (uint32_t i = 0; gossip_author(view->gossip, i, &author) == GOSSIP_OK; i++) {
        if (author.cut != 0 && memcmp(author.key, key, GOSSIP_KEY_SIZE) == 0)
            return "forked";
    }
    return "member";
}

bool view_is_out(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE])
{
    enum gossip_standing standing = gossip_standing(view->gossip, key);

    return standing == GOSSIP_STANDING_EVICTED || standing == GOSSIP_STANDING_ORPHANED;
}

/* When the last event of an author was written; 0 if none is stored. */
static uint64_t last_hlc(const struct view *view, uint32_t number,
                         const struct gossip_author *author)
{
    struct gossip_event event;

    return author->have > 0 &&
                   gossip_event_get(view->gossip, (struct gossip_dot){number, author->have},
                                    &event) == GOSSIP_OK
               ? event.hlc
               : 0;
}

const char *view_author_of(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE])
{
    const char *name = NULL;
    uint64_t newest = 0;
    struct gossip_author author;

    /* A node writes in one epoch after the other, but they may become known here in any order. */
    for (uint32_t i = 0; i < names_count(view->names); i++) {
        uint64_t hlc;

        if (gossip_author(view->gossip, i, &author) != GOSSIP_OK ||
            memcmp(author.key, key, GOSSIP_KEY_SIZE) != 0)
            continue;
        hlc = last_hlc(view, i, &author);
        if (name && hlc < newest)
            continue;
        name = names_get(view->names, i);
        newest = hlc;
    }
    return name;
}

const char *view_event_kind(uint64_t kind)
{
    switch (kind) {
    case GOSSIP_EVENT_APPLICATION:
        return "application";
    case GOSSIP_EVENT_CONTEXT:
        return "context";
    case GOSSIP_EVENT_EPOCH_OPEN:
        return "epoch-open";
    case GOSSIP_EVENT_LEAVE:
        return "leave";
    default:
        return NULL;
    }
}

/* Finds the author with this id. Returns false if it is not known. */
static bool find_author(const struct view *view, const uint8_t id[GOSSIP_ID_SIZE],
                        struct gossip_author *ret_author)
{
    for (uint32_t i = 0; gossip_author(view->gossip, i, ret_author) == GOSSIP_OK; i++)
        if (memcmp(ret_author->id, id, GOSSIP_ID_SIZE) == 0)
            return true;
    return false;
}

int view_proof(const struct view *view, const struct gossip_signed *record,
               struct proof_view *ret_proof)
{
    struct proof_view shown = {.record = *record, .held = -1};
    struct gossip_author author;
    struct gossip_event event;
    int error = gossip_proof_check(gossip_identity_cluster(view->identity), record->bytes,
                                   record->size, &shown.proof);

    if (error < 0)
        return error;
    if (find_author(view, shown.proof.author, &author)) {
        shown.contested = author.contested;
        error = gossip_event_get(view->gossip, (struct gossip_dot){author.number, shown.proof.seq},
                                 &event);
        for (int i = 0; i < 2 && error == GOSSIP_OK; i++)
            if (memcmp(event.hash, shown.proof.hashes[i], GOSSIP_HASH_SIZE) == 0)
                shown.held = i;
        if (error < 0 && error != GOSSIP_ERR_NOT_FOUND && error != GOSSIP_ERR_PRUNED)
            return error;
    }
    *ret_proof = shown;
    return GOSSIP_OK;
}

void view_add_author(const struct view *view, const uint8_t id[GOSSIP_ID_SIZE], struct text *text)
{
    struct gossip_author author;

    for (uint32_t i = 0; i < names_count(view->names); i++) {
        if (gossip_author(view->gossip, i, &author) < 0 ||
            memcmp(author.id, id, GOSSIP_ID_SIZE) != 0)
            continue;
        text_add(text, names_get(view->names, i));
        return;
    }
    text_add(text, "?");
    text_add_hex(text, id, 4);
}

const char *view_start_state(enum gossip_start_state state)
{
    switch (state) {
    case GOSSIP_START_READY:
        return "ready";
    case GOSSIP_START_ASKING:
        return "asking";
    case GOSSIP_START_FETCHING:
        return "fetching";
    }
    return "unknown";
}

const char *view_evidence(size_t index)
{
    static const char *const names[] = {"backup", "moved", "side", "events", "boot"};

    return index < sizeof(names) / sizeof(names[0]) ? names[index] : NULL;
}

int view_lack(const struct view *view, size_t index, struct lack_view *ret_lack)
{
    struct lack_view lack = {.member.size = sizeof(lack.member)};
    int result = gossip_member_get(view->gossip, index, &lack.member);

    lack.is_known = lack.member.state == GOSSIP_MEMBER_ACTIVE && lack.member.has;
    if (lack.is_known && lack.member.lacks > 0)
        result = gossip_member_lacks_since(view->gossip, index, &lack.since_ms);
    if (result < 0)
        return result;
    lack.has_since = result > 0;
    *ret_lack = lack;
    return GOSSIP_OK;
}

bool view_room(const struct view *view, struct gossip_room *ret_room)
{
    *ret_room = (struct gossip_room){.size = sizeof(*ret_room)};
    return gossip_room(view->gossip, ret_room) == GOSSIP_OK;
}

/* A few of the newest events stand for all: to add them up would read them all. */
uint64_t view_kept_for(const struct view *view, const struct gossip_member *member)
{
    enum { SAMPLES = 4, ROW_BYTES = 100 };
    uint64_t events = member->hold == GOSSIP_HOLD_NONE ? 0 : view_events_kept(view);
    uint64_t last = gossip_last_delivery(view->gossip);
    uint64_t bytes = 0;

    if (member->hold == GOSSIP_HOLD_LACKS && member->lacks < events)
        events = member->lacks;
    for (uint64_t i = 0; i < SAMPLES && events > 0 && events <= last; i++) {
        struct gossip_event event;

        if (gossip_event_after(view->gossip, last - events + events / SAMPLES * i, &event) > 0)
            bytes += event.size + ROW_BYTES;
    }
    return bytes / SAMPLES * events;
}

#define FULL_VIEW(cause, remedy)                                                                   \
    ((struct full_view){cause, cause "; the event was not written", remedy})

struct full_view view_full(const struct view *view)
{
    struct gossip_room room;

    if (!view_room(view, &room) || !room.is_full)
        return FULL_VIEW(FULL_DISK, FULL_DISK_REMEDY);
    if (room.kept == GOSSIP_KEPT_ONLY_COPY)
        return FULL_VIEW("the store is at --store-max, and no other member has its oldest event",
                         "bring another member back, or raise the limit");
    if (room.kept == GOSSIP_KEPT_BUSY || room.kept == GOSSIP_KEPT_UNSEALED)
        return FULL_VIEW("the store is at --store-max, and cannot be pruned right now",
                         "try again in a moment");
    return FULL_VIEW("the store is at --store-max, and values fill it",
                     "delete values, or raise the limit");
}

uint64_t view_events_kept(const struct view *view)
{
    struct gossip_author author;
    uint64_t count = 0;

    for (uint32_t i = 0; gossip_author(view->gossip, i, &author) == GOSSIP_OK; i++) {
        uint64_t have = gossip_vclock_get(gossip_clock(view->gossip), i);

        count += have > author.floor ? have - author.floor : 0;
    }
    return count;
}

const char *view_member_state(enum gossip_member_state state)
{
    static const char *const names[] = {
        [GOSSIP_MEMBER_ACTIVE] = "active",
        [GOSSIP_MEMBER_LEFT] = "left",
        [GOSSIP_MEMBER_EVICTED] = "evicted",
    };

    return names[state];
}

const char *view_hold(enum gossip_hold hold)
{
    static const char *const names[] = {
        [GOSSIP_HOLD_NONE] = "none",
        [GOSSIP_HOLD_LACKS] = "lacks",
        [GOSSIP_HOLD_UNKNOWN] = "unknown",
        [GOSSIP_HOLD_OLD] = "old",
    };

    return names[hold];
}

const char *view_kept(enum gossip_kept kept)
{
    static const char *const names[] = {
        [GOSSIP_KEPT_NOTHING] = "nothing",   [GOSSIP_KEPT_FOR_NOW] = "for-now",
        [GOSSIP_KEPT_RETAINED] = "retained", [GOSSIP_KEPT_UNREAD] = "unread",
        [GOSSIP_KEPT_MEMBER] = "member",     [GOSSIP_KEPT_ONLY_COPY] = "only-copy",
        [GOSSIP_KEPT_BUSY] = "busy",         [GOSSIP_KEPT_UNSEALED] = "unsealed",
    };

    return names[kept];
}

const char *view_gap(enum gossip_gap gap)
{
    static const char *const names[] = {
        [GOSSIP_GAP_NONE] = "none",       [GOSSIP_GAP_WAITING] = "waiting",
        [GOSSIP_GAP_TAKING] = "taking",   [GOSSIP_GAP_IGNORED] = "ignored",
        [GOSSIP_GAP_FORKED] = "forked",   [GOSSIP_GAP_UNABLE] = "unable",
        [GOSSIP_GAP_UNSAVED] = "unsaved",
    };

    return names[gap];
}

bool view_gap_lasts(enum gossip_gap gap)
{
    return gap >= GOSSIP_GAP_IGNORED;
}

struct sender_view view_sender(const struct gossip *gossip, uint64_t delivery)
{
    bool is_pulled = false;
    const struct gossip_address *address =
        senders_find(&gossip->node->deliveries.senders, &gossip->node->peers, delivery, &is_pulled);

    return (struct sender_view){address, !address ? NULL : is_pulled ? "exchange" : "push"};
}

bool view_is_restorable(const struct view *view)
{
    return (view->gossip->options.flags & GOSSIP_RESTORABLE) != 0;
}
