#include "cmd/server/machine/inviter.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/now.h"
#include "gossip/base/bucket.h"
#include "gossip/library/admin/evict.h"
#include "gossip/library/admin/member_expiry.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/renew.h"
#include "gossip/membership.h"

constexpr int WAITING_MAX = 16;
constexpr int REQUESTS_PER_SECOND = 50;
constexpr int LOOK_MS = 60000;
constexpr int SAVE_AGAIN_MS = 250;

struct waiting {
    struct gossip_address address;
    uint8_t data[INVITE_DATAGRAM_SIZE];
};

struct inviter {
    struct gossip_transport base;
    struct gossip_transport *inner;
    const struct gossip_identity *identity;
    struct invite_book book;
    struct bucket requests; /* Anybody who has heard a request can send it again. */
    struct waiting waiting[WAITING_MAX];
    size_t waiting_count;
    struct gossip_cluster *given; /* See inviter_prepare(). */
    uint64_t given_ms;            /* When an invitation last needed it. */
    uint64_t save_ms;             /* Try to save the book again no sooner. */
};

/* ---- The transport. ---- */

static struct gossip_transport *inner_of(struct gossip_transport *transport)
{
    return ((struct inviter *)transport)->inner;
}

/* Keeps a request of a holder. One without room comes again. */
static bool take_request(struct inviter *inviter, const struct gossip_datagram *datagram)
{
    static const struct rate rate = {REQUESTS_PER_SECOND, 1000, REQUESTS_PER_SECOND};
    const uint8_t *id = invite_datagram_id(datagram, INVITE_REQUEST);
    const struct invitation *invitation = id ? book_find(&inviter->book, id) : nullptr;

    if (!invitation || !invite_has_tag(datagram->data, invitation->secret))
        return false;
    if (inviter->waiting_count < WAITING_MAX && datagram->address.port != 0 &&
        bucket_take_one(&inviter->requests, &rate, now_ms())) {
        struct waiting *waiting = &inviter->waiting[inviter->waiting_count++];

        waiting->address = datagram->address;
        memcpy(waiting->data, datagram->data, sizeof(waiting->data));
    }
    return true;
}

static int receive(struct gossip_transport *transport, struct gossip_datagram *ret_datagrams,
                   size_t capacity)
{
    struct gossip_transport *inner = inner_of(transport);
    int count = inner->ops->receive(inner, ret_datagrams, capacity);
    int kept = 0;

    for (int i = 0; i < count; i++) {
        if (!take_request((struct inviter *)transport, &ret_datagrams[i]))
            ret_datagrams[kept++] = ret_datagrams[i];
    }
    return count < 0 ? count : kept;
}

static int poll_fd(struct gossip_transport *transport)
{
    return inner_of(transport)->ops->poll_fd(inner_of(transport));
}

static void send_on(struct gossip_transport *transport, const struct gossip_datagram *datagrams,
                    size_t count)
{
    inner_of(transport)->ops->send(inner_of(transport), datagrams, count);
}

static void address_of(struct gossip_transport *transport, struct gossip_address *ret_address)
{
    inner_of(transport)->ops->address(inner_of(transport), ret_address);
}

static void stats_of(struct gossip_transport *transport, struct gossip_transport_stats *ret_stats)
{
    inner_of(transport)->ops->stats(inner_of(transport), ret_stats);
}

static void close_both(struct gossip_transport *transport)
{
    gossip_transport_close(inner_of(transport));
    gossip_cluster_destroy(((struct inviter *)transport)->given);
    free(transport);
}

int inviter_open(const struct directory *directory, const struct gossip_identity *identity,
                 struct gossip_transport **transport, struct inviter **ret_inviter,
                 struct explanation *explanation)
{
    static const struct gossip_transport_ops ops = {poll_fd,    receive,  send_on,
                                                    address_of, stats_of, close_both};
    struct inviter *inviter = calloc(1, sizeof(*inviter));

    if (!inviter)
        return explain(explanation, GOSSIP_ERR_NOMEM,
                       "no memory to start a node; free some and try again");
    inviter->base.ops = &ops;
    inviter->inner = *transport;
    inviter->identity = identity;
    *transport = &inviter->base;
    *ret_inviter = inviter;
    return book_read(directory, &inviter->book, explanation);
}

struct invite_book *inviter_book(struct inviter *inviter)
{
    return &inviter->book;
}

/* ---- Admitting. ---- */

/* Chooses who signs: the cluster's key if it is in the directory and current, else the node. The
 * file is read for each use, so the node does not hold the key and sees a renewed one. */
static int choose_signer(const struct inviter *inviter, const struct gossip *gossip,
                         unsigned rights, struct gossip_cluster **ret_cluster)
{
    struct file_path path = directory_path(inviter->book.directory, DIRECTORY_CLUSTER);
    struct gossip_cluster *cluster = nullptr;
    struct explanation explanation;
    int error = node_files_cluster(path.text, false, &explanation, &cluster);
    int own = admit_check(gossip, nullptr, rights);

    if (error >= 0)
        error = admit_check(gossip, cluster, rights);
    *ret_cluster = error >= 0 ? cluster : nullptr;
    if (error >= 0)
        return GOSSIP_OK;
    gossip_cluster_destroy(cluster);
    return own == GOSSIP_ERR_PERMISSION && error != GOSSIP_ERR_NOT_FOUND ? error : own;
}

static struct gossip_cluster *read_cluster(void *inviter)
{
    struct file_path path =
        directory_path(((struct inviter *)inviter)->book.directory, DIRECTORY_CLUSTER);
    struct gossip_cluster *cluster = nullptr;
    struct explanation explanation;

    (void)node_files_cluster(path.text, false, &explanation, &cluster); /* Most nodes have none. */
    return cluster;
}

void inviter_lend_key(struct inviter *inviter, struct gossip *gossip)
{
    host_lend_key(gossip, read_cluster, inviter);
}

bool inviter_may_remove(struct inviter *inviter, const struct gossip *gossip)
{
    struct gossip_cluster *cluster = read_cluster(inviter);
    bool may =
        remove_check(gossip, nullptr, nullptr) >= 0 || remove_check(gossip, nullptr, cluster) >= 0;

    gossip_cluster_destroy(cluster);
    return may;
}

int inviter_prepare(struct inviter *inviter, const struct gossip *gossip,
                    const struct invitation *invitation, struct gossip_cluster *given)
{
    struct gossip_cluster *unused = given;
    int error = given ? admit_check(gossip, given, invitation->rights)
                      : choose_signer(inviter, gossip, invitation->rights, &unused);

    if (given && error >= 0) {
        unused = inviter->given;
        inviter->given = given;
        inviter->given_ms = now_ms();
    }
    gossip_cluster_destroy(unused);
    return error;
}

/* Keeps the key a little longer than its invitations, since our last answer may be lost. */
static void forget_given(struct inviter *inviter)
{
    for (size_t i = 0; i < inviter->book.count; i++) {
        if (inviter->book.items[i].has_given_key &&
            inviter->book.items[i].state == INVITE_ADMITTED &&
            book_state(&inviter->book.items[i], now_wall_ms()) == INVITE_ADMITTED)
            inviter->given_ms = now_ms();
    }
    if (now_ms() - inviter->given_ms < LOOK_MS)
        return;
    gossip_cluster_destroy(inviter->given);
    inviter->given = nullptr;
}

/* One request on its way to an answer. */
struct admission {
    struct gossip *gossip;
    struct invitation *invitation;
    struct invite_request request;
    const struct gossip_cluster *cluster;
    struct gossip_cluster *read; /* From the directory; or NULL. */
    struct grant grant;
    const char *trouble; /* With INVITE_UNABLE. */
    bool is_postponed;   /* It gets no answer. The guest asks again. */
};

static enum invite_outcome unable(struct admission *admission, const char *trouble)
{
    admission->trouble = trouble;
    return INVITE_UNABLE;
}

/* Whether a member that takes part has the name, or the key. Removes one that has expired. */
static bool is_taken(struct admission *admission)
{
    const struct invite_request *request = &admission->request;
    struct gossip_member member = {.size = sizeof(member)};

    for (size_t i = 0; host_member(admission->gossip, i, &member) == GOSSIP_OK; i++) {
        bool is_old = request->has_old_key && !member.is_self &&
                      memcmp(member.key, request->old_key, GOSSIP_KEY_SIZE) == 0;
        int error;

        if (memcmp(member.key, request->key, GOSSIP_KEY_SIZE) == 0)
            return true;
        if (member.state != GOSSIP_MEMBER_ACTIVE || is_old ||
            strcmp(member.name, request->name) != 0)
            continue;
        error = member.is_self ? GOSSIP_ERR_EXISTS
                               : member_expiry_free_name(admission->gossip, i, admission->cluster);
        admission->is_postponed = error == GOSSIP_ERR_NOT_FOUND;
        if (error < 0)
            return true;
    }
    return false;
}

/* This node ends the old key, so it must hold all its events and know all whom it has admitted. */
static enum invite_outcome judge_old_key(const struct admission *admission)
{
    const struct invite_request *request = &admission->request;
    int error;

    if (!request->has_old_key ||
        gossip_standing(admission->gossip, request->old_key) == GOSSIP_STANDING_EVICTED)
        return INVITE_ADMITTED;
    error = evict_check(admission->gossip, request->old_key, admission->cluster);
    if (error == GOSSIP_ERR_PERMISSION)
        return INVITE_MAY_NOT_EVICT;
    return error < 0 ||
                   renew_count_signed(admission->gossip, request->old_key) < request->old_signed
               ? INVITE_BEHIND
               : INVITE_ADMITTED;
}

/* Counts the use first, so that a crash never admits one node too many. The same key can then
 * finish its join. */
static enum invite_outcome admit(struct inviter *inviter, struct admission *admission)
{
    const struct invite_request *request = &admission->request;
    int error;

    if (!book_is_used_for(admission->invitation, request->key, now_wall_ms()) &&
        !book_use(&inviter->book, admission->invitation, request->key))
        return unable(admission, strerror(errno));
    error = request->has_old_key
                ? renew_retire(admission->gossip, request->old_key, admission->cluster)
                : GOSSIP_OK;
    if (error >= 0)
        error = admit_take(admission->gossip, admission->cluster, &admission->grant);
    if (error >= 0)
        error = host_save(admission->gossip);
    return error < 0 ? unable(admission, gossip_strerror(error)) : INVITE_ADMITTED;
}

/* A member that expires does so with a new key too. */
static unsigned rights_for(const struct admission *admission)
{
    unsigned rights = admission->invitation->rights;

    if (admission->request.has_old_key && rights_expiry_ms(rights) == 0)
        rights |=
            host_rights_of(admission->gossip, admission->request.old_key) & ~(unsigned)RIGHTS_MASK;
    return rights;
}

static enum invite_outcome judge(struct inviter *inviter, struct admission *admission)
{
    const struct invite_request *request = &admission->request;
    const struct invitation *invitation = admission->invitation;
    enum invite_outcome outcome = book_is_used_for(invitation, request->key, now_wall_ms())
                                      ? INVITE_ADMITTED
                                      : book_state(invitation, now_wall_ms());
    bool is_given = invitation->has_given_key && inviter->given &&
                    admit_check(admission->gossip, inviter->given, invitation->rights) >= 0;
    int error =
        is_given ? GOSSIP_OK
                 : choose_signer(inviter, admission->gossip, invitation->rights, &admission->read);

    admission->cluster = is_given ? inviter->given : admission->read;
    if (error < 0)
        return outcome != INVITE_ADMITTED ? outcome : unable(admission, gossip_strerror(error));
    if (!limit_fits(&invitation->limit, request->name))
        return outcome != INVITE_ADMITTED ? outcome : INVITE_NAME_TOO_LONG;
    admit_grant(admission->gossip, admission->cluster, request->key, request->name,
                rights_for(admission), &invitation->limit, &admission->grant);
    if (admit_has(admission->gossip, &admission->grant))
        return INVITE_ADMITTED; /* Our answer was lost. */
    if (outcome == INVITE_ADMITTED)
        outcome = is_taken(admission) ? INVITE_NAME_TAKEN : judge_old_key(admission);
    return outcome == INVITE_ADMITTED ? admit(inviter, admission) : outcome;
}

static void log_outcome(struct log *log, const struct admission *admission,
                        enum invite_outcome outcome, const struct gossip_address *address)
{
    if (outcome == INVITE_ADMITTED)
        log_begin(log, MESSAGE_INVITED);
    else
        log_begin(log, MESSAGE_INVITATION_REFUSED);
    log_add(log, FIELD_NODE, admission->request.name);
    log_add_address(log, FIELD_ADDRESS, address);
    if (outcome != INVITE_ADMITTED)
        log_add(log, FIELD_REASON,
                outcome == INVITE_UNABLE ? admission->trouble : invite_outcome_name(outcome));
    log_end(log);
}

static void answer(struct inviter *inviter, const struct waiting *waiting, struct gossip *gossip,
                   struct log *log)
{
    uint8_t data[INVITE_DATAGRAM_SIZE];
    struct gossip_datagram datagram = {
        .address = waiting->address, .data = waiting->data, .size = sizeof(data)};
    struct admission admission = {
        .gossip = gossip,
        .invitation = book_find(&inviter->book, invite_datagram_id(&datagram, INVITE_REQUEST))};
    enum invite_outcome outcome;

    if (!admission.invitation || !invite_read_request(waiting->data, admission.invitation->secret,
                                                      inviter->identity, &admission.request))
        return;
    outcome = judge(inviter, &admission);
    if (!admission.is_postponed)
        log_outcome(log, &admission, outcome, &waiting->address);
    datagram.data = data;
    if (!admission.is_postponed &&
        invite_write_answer(admission.invitation->secret, inviter->identity, admission.request.key,
                            outcome, &admission.grant, data) == GOSSIP_OK)
        inviter->inner->ops->send(inviter->inner, &datagram, 1);
    gossip_cluster_destroy(admission.read);
    gossip_wipe(&admission.grant, sizeof(admission.grant));
}

void inviter_run(struct inviter *inviter, struct gossip *gossip, struct log *log)
{
    /* If this is not saved, the next start ends the same invitations by their time. */
    (void)book_expire(&inviter->book, now_wall_ms());
    if (inviter->save_ms <= now_ms() && !book_catch_up(&inviter->book))
        inviter->save_ms = now_ms() + SAVE_AGAIN_MS;
    if (inviter->given)
        forget_given(inviter);
    /* More may come while one is answered. */
    for (size_t i = 0; i < inviter->waiting_count; i++)
        answer(inviter, &inviter->waiting[i], gossip, log);
    inviter->waiting_count = 0;
}

int inviter_timeout_ms(const struct inviter *inviter)
{
    uint64_t end_ms = book_next_end_ms(&inviter->book);
    uint64_t now = now_wall_ms();

    if (inviter->book.is_unsaved)
        return SAVE_AGAIN_MS;
    if (end_ms == UINT64_MAX)
        return inviter->given ? LOOK_MS : -1;
    if (end_ms <= now)
        return 0;
    return end_ms - now < LOOK_MS ? (int)(end_ms - now) : LOOK_MS;
}
