#include "cmd/server/node/health/subject.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "gossip/library/admin/member_lag.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/read.h"
#include "gossip/library/readable.h"
#include "gossip/state/activity.h"
#include "store/base/node_files.h"

const char *const reach_words[] = {
    [REACH_UNREACHED] = "unreached", [REACH_ALIVE] = "alive", [REACH_SILENT] = "silent",
    [REACH_INDIRECT] = "indirect",   [REACH_LEFT] = "left",   nullptr,
};
const char *const hold_words[] = {
    [GOSSIP_HOLD_NONE] = "none",
    [GOSSIP_HOLD_LACKS] = "lacks",
    [GOSSIP_HOLD_UNKNOWN] = "unknown",
    [GOSSIP_HOLD_OLD] = "old",
    nullptr,
};
const char *const gap_words[] = {
    [GOSSIP_GAP_NONE] = "none",       [GOSSIP_GAP_WAITING] = "waiting",
    [GOSSIP_GAP_TAKING] = "taking",   [GOSSIP_GAP_IGNORED] = "ignored",
    [GOSSIP_GAP_FORKED] = "forked",   [GOSSIP_GAP_UNABLE] = "unable",
    [GOSSIP_GAP_UNSAVED] = "unsaved", nullptr,
};
const char *const start_words[] = {[GOSSIP_START_READY] = "ready",
                                   [GOSSIP_START_ASKING] = "asking",
                                   [GOSSIP_START_FETCHING] = "fetching",
                                   nullptr};
const char *const progress_words[] = {"caught-up", "following", "behind",  "stuck",
                                      "budget",    "too-old",   "unheard", nullptr};
const char *const evidence_words[] = {"backup", "moved", "side", "events", "boot", nullptr};
const char *const link_words[] = {"unneeded", "connecting", "in-use", "failing", nullptr};
const char *const cut_words[] = {"eviction", "fork", nullptr};

bool subject_author(const struct subject *subject, uint32_t number,
                    struct gossip_author *ret_author)
{
    if (number >= names_count(subject->names) ||
        gossip_author(subject->gossip, number, ret_author) < 0)
        return false;
    ret_author->name = names_get(subject->names, number);
    return true;
}

bool subject_join(const struct subject *subject, size_t index, struct shown_join *ret_join)
{
    return subject->joins && subject->joins->get(subject->joins, subject->gossip, index, ret_join);
}

bool subject_seeks_cluster(const struct subject *subject)
{
    return gossip_peer_count(subject->gossip) == 0 &&
           subject_join(subject, 0, &(struct shown_join){});
}

bool subject_member(const struct subject *subject, size_t index, struct gossip_member *ret_member)
{
    ret_member->size = sizeof(*ret_member);
    return host_member(subject->gossip, index, ret_member) == GOSSIP_OK;
}

static bool has_left(const struct subject *subject, size_t index)
{
    struct gossip_member member;

    return subject_member(subject, index, &member) && member.state == GOSSIP_MEMBER_LEFT;
}

struct gossip_address subject_address(const struct subject *subject)
{
    struct gossip_address address = {};

    if (subject->transport)
        subject->transport->ops->address(subject->transport, &address);
    return address;
}

bool subject_has_left(const struct subject *subject)
{
    return has_left(subject, gossip_member_count(subject->gossip) - 1);
}

static bool has_key_left(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE])
{
    struct gossip_peer peer;

    for (size_t i = 0; host_peer(subject->gossip, i, &peer) == GOSSIP_OK; i++)
        if (memcmp(peer.key, key, GOSSIP_KEY_SIZE) == 0)
            return has_left(subject, i);
    return subject_has_left(subject) &&
           memcmp(gossip_identity_key(subject->identity), key, GOSSIP_KEY_SIZE) == 0;
}

size_t subject_count_folded(const struct subject *subject, size_t room)
{
    size_t count = 0;

    for (size_t i = 0; subject->folding != FOLD_NONE && i < gossip_peer_count(subject->gossip); i++)
        count += member_status(subject->gossip, i).is_former;
    return count > room || subject->folding == FOLD_ALL ? count : 0;
}

struct peer_counts subject_count_peers(const struct subject *subject)
{
    struct peer_counts counts = {};

    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++) {
        struct member_status status = member_status(subject->gossip, i);

        if (status.is_out) {
            counts.out++;
            continue;
        }
        counts.by_reach[status.reach]++;
        counts.known += status.reach != REACH_LEFT;
        counts.in_step += status.reach != REACH_LEFT && status.peer.in_step;
        counts.alive_in_step += status.reach == REACH_ALIVE && status.peer.in_step;
        counts.still_in_step += status.reach == REACH_ALIVE && status.peer.still_in_step;
    }
    return counts;
}

size_t subject_count_others(const struct subject *subject)
{
    struct gossip_member member;
    size_t count = 0;

    for (size_t i = 0; subject_member(subject, i, &member); i++)
        count += !member.is_self && member.state == GOSSIP_MEMBER_ACTIVE;
    return count;
}

const char *subject_standing(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE])
{
    struct gossip_author author;

    switch (gossip_standing(subject->gossip, key)) {
    case GOSSIP_STANDING_EVICTED:
        return "evicted";
    case GOSSIP_STANDING_ORPHANED:
        return "orphaned";
    case GOSSIP_STANDING_UNKNOWN:
    case GOSSIP_STANDING_MEMBER:
        break;
    }
    if (has_key_left(subject, key))
        return "left";
    for (uint32_t i = 0; gossip_author(subject->gossip, i, &author) == GOSSIP_OK; i++) {
        if (author.cut != 0 && memcmp(author.key, key, GOSSIP_KEY_SIZE) == 0)
            return "forked";
    }
    return "member";
}

bool subject_is_out(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE])
{
    enum gossip_standing standing = gossip_standing(subject->gossip, key);

    return standing == GOSSIP_STANDING_EVICTED || standing == GOSSIP_STANDING_ORPHANED;
}

/* When the last event of an author was written; 0 if none is stored. */
static uint64_t last_hlc(const struct subject *subject, uint32_t number,
                         const struct gossip_author *author)
{
    struct gossip_event event;

    return author->have > 0 &&
                   gossip_event_get(subject->gossip, (struct gossip_dot){number, author->have},
                                    &event) == GOSSIP_OK
               ? event.hlc
               : 0;
}

const char *subject_author_of(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE])
{
    const char *name = nullptr;
    uint64_t newest = 0;
    struct gossip_author author;

    /* A node writes in one epoch after the other, but they may become known here in any order. */
    for (uint32_t i = host_next_late_epoch(subject->gossip, key, 0);
         subject_author(subject, i, &author);
         i = host_next_late_epoch(subject->gossip, key, i + 1)) {
        uint64_t hlc = last_hlc(subject, i, &author);

        if (name && hlc < newest)
            continue;
        name = author.name;
        newest = hlc;
    }
    return name;
}

const char *event_kind_word(uint64_t kind)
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
        return nullptr;
    }
}

/* Finds the author with this id. Returns false if it is not known. */
static bool find_author(const struct subject *subject, const uint8_t id[GOSSIP_ID_SIZE],
                        struct gossip_author *ret_author)
{
    for (uint32_t i = 0; gossip_author(subject->gossip, i, ret_author) == GOSSIP_OK; i++)
        if (memcmp(ret_author->id, id, GOSSIP_ID_SIZE) == 0)
            return true;
    return false;
}

int subject_proof(const struct subject *subject, const struct gossip_signed *record,
                  struct shown_proof *ret_proof)
{
    struct shown_proof shown = {.record = *record, .held = -1};
    struct gossip_author author;
    struct gossip_event event;
    int error = gossip_proof_check(gossip_identity_cluster(subject->identity), record->bytes,
                                   record->size, &shown.proof);

    if (error < 0)
        return error;
    if (find_author(subject, shown.proof.author, &author)) {
        shown.contested = author.contested;
        error = gossip_event_get(subject->gossip,
                                 (struct gossip_dot){author.number, shown.proof.seq}, &event);
        for (int i = 0; i < 2 && error == GOSSIP_OK; i++)
            if (memcmp(event.hash, shown.proof.hashes[i], GOSSIP_HASH_SIZE) == 0)
                shown.held = i;
        if (error < 0 && error != GOSSIP_ERR_NOT_FOUND && error != GOSSIP_ERR_PRUNED)
            return error;
    }
    *ret_proof = shown;
    return GOSSIP_OK;
}

void subject_add_author(const struct subject *subject, const uint8_t id[GOSSIP_ID_SIZE],
                        struct text *text)
{
    struct gossip_author author;

    if (find_author(subject, id, &author) && subject_author(subject, author.number, &author)) {
        text_add(text, author.name);
        return;
    }
    text_add(text, "?");
    text_add_hex(text, id, 4);
}

const char *const push_limit_words[] = {[PUSH_TO_ALL] = "none",
                                        [PUSH_NARROW_LINE] = "narrow-line",
                                        [PUSH_SINGLE_COPY] = "single-copy",
                                        [PUSH_QUICKER] = "quicker",
                                        [PUSH_RELAYS] = "relays"};

int subject_peer(const struct subject *subject, size_t index, struct shown_peer *ret_peer)
{
    struct shown_peer shown = {.status = member_status(subject->gossip, index)};
    const struct gossip_member *member = &shown.status.member;
    struct member_lag lag = {.since_ms = UINT64_MAX};
    int error = check_readable(subject->gossip);

    if (error >= 0 && shown.status.takes_part)
        error = member_lag(subject->gossip, index, true, &lag);
    if (error < 0)
        return error;
    shown.lacks = lag.is_known ? lag.lacks : UINT64_MAX;
    shown.lacks_since_ms = lag.since_ms;
    if (member->version != 0)
        snprintf(shown.version, sizeof(shown.version), "%u.%u.%u", (uint8_t)(member->version >> 16),
                 (uint8_t)(member->version >> 8), (uint8_t)member->version);
    shown.standing = subject_standing(subject, member->key);
    shown.author = subject_author_of(subject, member->key);
    shown.progress =
        shown.status.takes_part ? progress_words[shown.status.health.progress] : nullptr;
    *ret_peer = shown;
    return GOSSIP_OK;
}

bool subject_room(const struct subject *subject, struct gossip_room *ret_room)
{
    *ret_room = (struct gossip_room){.size = sizeof(*ret_room)};
    return gossip_room(subject->gossip, ret_room) == GOSSIP_OK;
}

bool subject_volume(const struct subject *subject, struct shown_volume *ret_volume)
{
    struct statvfs volume;

    if (!subject->home || fstatvfs(subject->home->descriptor, &volume) < 0 || volume.f_blocks == 0)
        return false;
    *ret_volume = (struct shown_volume){(uint64_t)volume.f_blocks * volume.f_frsize,
                                        (uint64_t)volume.f_bavail * volume.f_frsize};
    return true;
}

bool subject_holds_cluster_key(const struct subject *subject)
{
    struct stat status;

    return subject->home && fstatat(subject->home->descriptor, DIRECTORY_CLUSTER, &status, 0) == 0;
}

/* A few of the newest events stand for all: to add them up would read them all. */
uint64_t subject_kept_for(const struct subject *subject, const struct gossip_member *member)
{
    constexpr int SAMPLES = 4;
    constexpr int ROW_BYTES = 100;
    uint64_t events = member->hold == GOSSIP_HOLD_NONE ? 0 : subject_events_kept(subject);
    uint64_t last = gossip_last_delivery(subject->gossip);
    uint64_t bytes = 0;

    if (member->hold == GOSSIP_HOLD_LACKS && member->lacks < events)
        events = member->lacks;
    for (uint64_t i = 0; i < SAMPLES && events > 0 && events <= last; i++) {
        struct gossip_event event;

        if (gossip_event_after(subject->gossip, last - events + events / SAMPLES * i, &event) > 0)
            bytes += event.size + ROW_BYTES;
    }
    return bytes / SAMPLES * events;
}

uint64_t subject_events_kept(const struct subject *subject)
{
    struct gossip_author author;
    uint64_t count = 0;

    for (uint32_t i = 0; gossip_author(subject->gossip, i, &author) == GOSSIP_OK; i++) {
        uint64_t have = gossip_vclock_get(gossip_clock(subject->gossip), i);

        count += have > author.floor ? have - author.floor : 0;
    }
    return count;
}

const char *subject_member_state(enum gossip_member_state state)
{
    static const char *const names[] = {
        [GOSSIP_MEMBER_ACTIVE] = "active",
        [GOSSIP_MEMBER_LEFT] = "left",
        [GOSSIP_MEMBER_EVICTED] = "evicted",
    };

    return names[state];
}

bool gap_lasts(enum gossip_gap gap)
{
    return gap >= GOSSIP_GAP_IGNORED;
}

struct shown_sender subject_sender(const struct gossip *gossip, uint64_t delivery)
{
    bool is_pulled = false;
    const struct gossip_address *address = host_sender(gossip, delivery, &is_pulled);

    return (struct shown_sender){address, !address ? nullptr : is_pulled ? "exchange" : "push"};
}
