#include "gossip/library/admin/member_expiry.h"

#include <stdlib.h>

#include "gossip/base/least.h"
#include "gossip/library/admin/evict.h"
#include "gossip/library/handle.h"
#include "gossip/members/absence.h"
#include "gossip/members/holdings.h"
#include "gossip/members/presence.h"
#include "gossip/state/museum.h"
#include "gossip/sync/progress/reports.h"

/* The pause between two removals, so that one record can name many members. */
constexpr int PAUSE_PERIODS = 10;
/* The most members that we keep although they have expired, because they may return. Each costs
 * a bit in every request for a report. */
constexpr int WAITING_MAX = 1000;
/* Even a member whose hellos have slowed down fully sends a few in this time. */
constexpr int CALL_BACK_MS = 4 * GOSSIP_HELLO_MAX_MS;

static bool is_silent(const struct gossip_node *node, const struct peer *peer, uint64_t limit_ms)
{
    return limit_ms != 0 && holdings_takes_part(peer) && !presence_is_heard(node, peer) &&
           absence_ms(node, peer) >= limit_ms;
}

static void add_key(const struct peer *peer, struct writer *keys)
{
    writer_reserve(keys, GOSSIP_KEY_SIZE);
    write_bytes(keys, peer->certificate.key, GOSSIP_KEY_SIZE);
}

static int list_silent(const struct gossip_node *node, uint64_t silent_ms, struct writer *keys)
{
    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];

        if (is_silent(node, peer,
                      silent_ms != 0 ? silent_ms : rights_expiry_ms(peer->certificate.rights)))
            add_key(peer, keys);
    }
    return keys->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

static int survey(struct gossip *gossip)
{
    int result = reports_survey(gossip->node);

    if (reports_deadline(gossip->node) < gossip->deadline_ms)
        gossip->deadline_ms = reports_deadline(gossip->node);
    return result;
}

int member_expiry_find_silent(struct gossip *gossip, uint64_t silent_ms, struct writer *keys)
{
    int error = list_silent(gossip->node, silent_ms, keys);

    if (error < 0 || keys->size == 0)
        return error;
    return survey(gossip);
}

static bool hears_most(const struct gossip_node *node, bool hears_any)
{
    size_t lasting = rights_expiry_ms(node->identity->certificate.rights) == 0;
    size_t heard = lasting;

    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];

        hears_any |= peer->state == GOSSIP_PEER_ALIVE && holdings_takes_part(peer);
        if (!holdings_takes_part(peer) || rights_expiry_ms(peer->certificate.rights) != 0)
            continue;
        lasting++;
        heard += presence_is_heard(node, peer);
    }
    return hears_any && 2 * heard > lasting;
}

bool member_expiry_hears_most(const struct gossip_node *node)
{
    return hears_most(node, MUSEUM(DEAF_JUDGE));
}

static void note_hearing(struct gossip *gossip)
{
    if (!member_expiry_hears_most(gossip->node))
        gossip->hearing_ms = 0;
    else if (gossip->hearing_ms == 0)
        gossip->hearing_ms = gossip->node->now_ms;
}

/* Whether a member has been silent past its expiry. An idle node hears a member rarely, so one that
 * we have only just missed first gets time to call back. */
static bool is_overdue(const struct gossip_node *node, const struct peer *peer)
{
    uint64_t expiry_ms = rights_expiry_ms(peer->certificate.rights);

    return is_silent(node, peer, expiry_ms) &&
           (peer->presence.silent_ms == 0 ||
            node->now_ms - peer->presence.silent_ms >= least(expiry_ms, CALL_BACK_MS));
}

/* Whether to remove a member now. Its silence proves nothing for the time in which we were cut off
 * or down ourselves. So after we hear the cluster again, we wait until its hellos, which have
 * slowed down, can have reached us. */
static bool has_expired(const struct gossip *gossip, const struct peer *peer)
{
    const struct gossip_node *node = gossip->node;
    uint64_t heard_ms = node->now_ms - gossip->hearing_ms;
    uint64_t deaf_ms = absence_ms(node, peer) - least(heard_ms, absence_ms(node, peer));

    return gossip->hearing_ms != 0 && is_overdue(node, peer) &&
           heard_ms >= (peer->presence.heard || deaf_ms == 0 ? least(4 * deaf_ms, CALL_BACK_MS)
                                                             : CALL_BACK_MS);
}

static int longest_silent_first(const void *a, const void *b)
{
    const struct peer *x = *(const struct peer *const *)a;
    const struct peer *y = *(const struct peer *const *)b;
    uint64_t x_ms = x->absence.before_ms + y->absence.since_ms;
    uint64_t y_ms = y->absence.before_ms + x->absence.since_ms;

    return x_ms != y_ms ? (x_ms < y_ms) - (x_ms > y_ms) : (int)x->number - (int)y->number;
}

static int list_expired(const struct gossip *gossip, struct writer *keys)
{
    const struct gossip_node *node = gossip->node;
    const struct peer **waiting = nullptr;
    size_t count = 0;

    if (node->peers.count - node->peers.out_count > WAITING_MAX &&
        (waiting = calloc(node->peers.count, sizeof(*waiting))) == nullptr)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];

        if (!has_expired(gossip, peer))
            continue;
        if (absence_ms(node, peer) >= absence_last_ms(node, &peer->certificate))
            add_key(peer, keys);
        else if (waiting != nullptr)
            waiting[count++] = peer;
    }
    if (count > WAITING_MAX) {
        qsort(waiting, count, sizeof(*waiting), longest_silent_first);
        for (size_t i = 0; i < count - WAITING_MAX; i++)
            add_key(waiting[i], keys);
    }
    free(waiting);
    return keys->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

static int remove_expired(struct gossip *gossip, struct writer *keys,
                          const struct gossip_cluster *cluster)
{
    int error = remove_check(gossip, keys->data, cluster);

    if (error >= 0)
        error = survey(gossip);
    /* While the survey of our neighbours is open, we try again after each batch, so that its last
     * answer takes effect at once. */
    gossip->expiry_ms =
        error == GOSSIP_ERR_NOT_FOUND
            ? 0
            : gossip->node->now_ms + PAUSE_PERIODS * (uint64_t)gossip->node->options.period_ms;
    if (error >= 0)
        error = gossip_remove(gossip, keys->data, keys->size / GOSSIP_KEY_SIZE, cluster);
    if (error >= 0)
        notice_push(gossip, &(struct gossip_notice){.kind = GOSSIP_NOTICE_EXPIRED,
                                                    .number = keys->size / GOSSIP_KEY_SIZE});
    return error;
}

int member_expiry_free_name(struct gossip *gossip, size_t index,
                            const struct gossip_cluster *cluster)
{
    struct peer *peer = gossip->node->peers.items[index];

    /* The newcomer that wants the name shows that we are not cut off. We cannot demand another
     * alive member, since all of them may have been replaced. */
    if (!hears_most(gossip->node, true) || !is_overdue(gossip->node, peer))
        return GOSSIP_ERR_EXISTS;
    return remove_expired(
        gossip, &(struct writer){.data = peer->certificate.key, .size = GOSSIP_KEY_SIZE}, cluster);
}

int member_expiry_work(struct gossip *gossip)
{
    struct gossip_node *node = gossip->node;
    struct writer keys = {};
    int error;

    if (gossip->expiry_ms > node->now_ms || gossip->options.transport == nullptr || node->has_left)
        return GOSSIP_OK;
    gossip->expiry_ms = node->now_ms + node->options.period_ms;
    note_hearing(gossip);
    error = list_expired(gossip, &keys);
    if (error >= 0 && keys.size > 0) {
        struct gossip_cluster *cluster =
            gossip->key_reader.read == nullptr || remove_check(gossip, keys.data, nullptr) >= 0
                ? nullptr
                : gossip->key_reader.read(gossip->key_reader.context);

        error = remove_expired(gossip, &keys, cluster);
        gossip_cluster_destroy(cluster);
    }
    free(keys.data);
    return error == GOSSIP_ERR_NOMEM || gossip->failed < 0 ? error : GOSSIP_OK;
}

void host_lend_key(struct gossip *gossip, struct gossip_cluster *(*read)(void *context),
                   void *context)
{
    gossip->key_reader.read = read;
    gossip->key_reader.context = context;
}
