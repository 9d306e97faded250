#include "gossip/sync/recovery/amnesia.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/base/bytes.h"
#include "gossip/state/rtt.h"
#include "gossip/state/targets.h"
#include "gossip/sync/contact/clone.h"
#include "gossip/format/fingerprint.h"
#include "gossip/state/museum.h"
#include "gossip/state/state.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/fetch/pull.h"
#include "gossip/sync/fetch/receive.h"
#include "gossip/publish/epoch.h"
#include "gossip/sync/recovery/forgotten.h"

/* Questions to one peer. Each of them may be lost on its way. */
constexpr int ATTEMPTS_MAX = 10;
/* A peer that hears this node tells its double at once. The double says hello within a
 * period. */
constexpr int DOUBLE_PERIODS = 2;

/* ---- Evidence in and beside the store. ---- */

static const struct author *own(const struct gossip_node *node)
{
    return node->authors.items[node->self];
}

/* Whether the store knows this epoch as one of our own. */
static bool knows_epoch(const struct gossip_node *node, const uint8_t *epoch)
{
    for (size_t i = 0; i < node->authors.count; i++) {
        const struct gossip_author_record *author = &node->authors.items[i]->stored;

        if (identity_had_key(node->identity, author->key) &&
            memcmp(author->epoch, epoch, GOSSIP_EPOCH_SIZE) == 0)
            return true;
    }
    return false;
}

/* The node writes the side file first: its mark before the own events up to that mark, and a new
 * epoch before the store has it. So a side file that knows more than the store shows that the store
 * lost events. A crash between the two writes looks the same; then a new epoch is due anyway. */
static bool side_contradicts(const struct gossip_node *node, const struct gossip_side *side)
{
    uint64_t have = own(node)->stored.have;

    if (side->boot > node->boot.count || !knows_epoch(node, side->epoch))
        return true;
    if (memcmp(side->epoch, own(node)->stored.epoch, GOSSIP_EPOCH_SIZE) != 0)
        return false;
    return have > side->mark || have + GOSSIP_LEASE < side->mark;
}

static int look_at_side(struct gossip_node *node, unsigned *evidence)
{
    struct gossip_store *store = node->options.store;
    struct gossip_side side;
    int error;

    if ((store->ops->abilities & GOSSIP_STORE_SIDE) == 0 || MUSEUM(IGNORE_SIDE))
        return GOSSIP_OK;
    error = store->ops->read_side(store, &side);
    switch (error) {
    case GOSSIP_OK:
        if (side_contradicts(node, &side))
            *evidence |= GOSSIP_EVIDENCE_SIDE;
        return GOSSIP_OK;
    case GOSSIP_ERR_NOT_FOUND:
        /* It is written before the store's first epoch. Only a store that was recovered with a new
         * key has none until it runs. */
        if (own(node)->stored.have > 0 || node->amnesia.has_place || !node->amnesia.is_rebuilt)
            *evidence |= GOSSIP_EVIDENCE_SIDE;
        return GOSSIP_OK;
    case GOSSIP_ERR_DAMAGED: /* Nobody can tell what it said. */
        *evidence |= GOSSIP_EVIDENCE_SIDE;
        return GOSSIP_OK;
    default:
        return error;
    }
}

static int look_at_file(struct gossip_node *node, unsigned *evidence)
{
    struct amnesia *amnesia = &node->amnesia;
    uint8_t fingerprint[GOSSIP_HASH_SIZE];
    int error;

    if ((node->options.store->ops->abilities & GOSSIP_STORE_IDENTITY) == 0)
        return GOSSIP_OK;
    error = node->options.store->ops->fingerprint(node->options.store, fingerprint);
    if (error < 0)
        return error;
    if (amnesia->has_fingerprint) {
        enum fingerprint_change change = fingerprint_compare(amnesia->fingerprint, fingerprint);

        /* A change of the machine alone is no evidence: an ordinary restart can bring one. Peers
         * are asked. */
        if (change == FINGERPRINT_OTHER)
            *evidence |= GOSSIP_EVIDENCE_MOVED;
        amnesia->may_be_copy = change != FINGERPRINT_SAME;
    }
    amnesia->must_save =
        !amnesia->has_place || memcmp(fingerprint, amnesia->fingerprint, GOSSIP_HASH_SIZE) != 0;
    memcpy(amnesia->fingerprint, fingerprint, GOSSIP_HASH_SIZE);
    amnesia->has_fingerprint = true;
    return GOSSIP_OK;
}

int amnesia_load(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    struct amnesia *amnesia = &node->amnesia;
    bool is_place = strcmp(meta->name, "place") == 0;

    /* The first release saved it as "fingerprint". */
    if (is_place || (strcmp(meta->name, "fingerprint") == 0 && !amnesia->has_place)) {
        if (meta->bytes == nullptr || meta->size != GOSSIP_HASH_SIZE)
            return GOSSIP_ERR_DAMAGED;
        memcpy(amnesia->fingerprint, meta->bytes, GOSSIP_HASH_SIZE);
        amnesia->has_fingerprint = true;
        amnesia->has_place = is_place;
    }
    if (strcmp(meta->name, "backup") == 0 && meta->bytes == nullptr) {
        amnesia->is_backup = meta->number != 0;
        amnesia->is_rebuilt = true;
    }
    if (strcmp(meta->name, "alone") == 0 && meta->bytes == nullptr)
        amnesia->alone_seq = meta->number;
    if (strcmp(meta->name, "cloned") == 0 && meta->bytes == nullptr)
        amnesia->yielded_before = meta->number != 0;
    if (strcmp(meta->name, "evidence") == 0 && meta->bytes == nullptr)
        amnesia->evidence = (unsigned)meta->number;
    return GOSSIP_OK;
}

int amnesia_start(struct gossip_node *node, const struct gossip_node_config *config, bool is_new)
{
    struct amnesia *amnesia = &node->amnesia;
    unsigned evidence = amnesia->evidence | reboot_start(node, config, is_new);
    bool is_suspect;
    int error = GOSSIP_OK;

    amnesia->known_boot = config->boot_count;
    if (config->boot_count == 0) /* This boot is counted later. A copy that has stopped for its
                                    double does not count it. */
        amnesia->known_boot = node->boot.count + (config->is_offline || !amnesia->yielded_before);
    else if (config->boot_count < node->boot.count)
        amnesia->known_boot = node->boot.count; /* A peer has told of more boots. */
    if (config->boot_count == 0) {
        if (amnesia->is_backup)
            evidence |= GOSSIP_EVIDENCE_BACKUP;
        error = look_at_file(node, &evidence);
        if (error >= 0 && !is_new)
            error = look_at_side(node, &evidence);
        if (error < 0)
            return error;
        amnesia->must_save = amnesia->must_save || evidence != amnesia->evidence;
    }
    is_suspect = evidence != amnesia->evidence ||
                 (config->boot_count == 0 && amnesia->reboot.may_lack_events);
    if (evidence != amnesia->evidence)
        error = node_notice(node, GOSSIP_NOTICE_EVIDENCE, NO_PEER,
                            (struct gossip_dot){node->self, own(node)->stored.have}, evidence);
    amnesia->evidence = evidence;
    amnesia->is_minted = is_new;
    amnesia->end_ms = node->now_ms + node->options.alone_after_ms;
    amnesia->began_with_evidence = evidence != 0;
    epoch_note_start(node);
    amnesia->may_be_copy = amnesia->may_be_copy || evidence != 0 || amnesia->yielded_before;
    /* With evidence this node waits even if it knows no peer: its store may have lost the peers. */
    if (config->is_offline || config->is_uncounted || node->lasting.has_waited)
        amnesia->start = START_OVER;
    else if (evidence == 0 && !amnesia->yielded_before && !node->peers.has_saved &&
             config->options.join_count == 0 && node->options.joins_awaited == 0)
        amnesia->start = is_new ? START_OVER : START_ALONE;
    else
        amnesia->start = is_new ? START_ANSWERED : START_ASKING;
    if (is_suspect)
        forgotten_begin(node);
    /* An offline node saves nothing, so that the next start finds the same evidence. */
    if (error >= 0 && is_suspect && !config->is_offline)
        error = forgotten_save(node);
    if (error < 0 || config->is_offline || !amnesia->must_save)
        return error;
    return epoch_save_evidence(node, evidence);
}

/* ---- Asking. ---- */

static int ask(struct gossip_node *node, size_t index)
{
    struct amnesia *amnesia = &node->amnesia;

    amnesia->asked[index].attempts++;
    amnesia->asked[index].counter = peer_last_box(node->peers.items[amnesia->asked[index].peer]);
    amnesia->asked[index].due_ms =
        node->now_ms + peer_patience(node->peers.items[amnesia->asked[index].peer]);
    return epoch_ask(node, amnesia->asked[index].peer);
}

static bool is_asked(const struct amnesia *amnesia, uint32_t peer)
{
    for (size_t i = 0; i < amnesia->asked_count; i++) {
        if (amnesia->asked[i].peer == peer)
            return true;
    }
    return false;
}

/* Whether the peer has answered a digest of this process. Such a peer knows our boot and address,
 * and answers our questions. It no longer answers those of an earlier process. */
static bool may_be_asked(const struct gossip_node *node, size_t index)
{
    return node->peers.items[node->amnesia.asked[index].peer]->answers > 0;
}

static int ask_peers(struct gossip_node *node)
{
    struct amnesia *amnesia = &node->amnesia;

    for (size_t at = 0; at < node->peers.met_count && amnesia->asked_count < AMNESIA_ASKED_MAX;
         at++) {
        uint32_t i = node->peers.met[at];

        if (node->peers.items[i]->state != GOSSIP_PEER_ALIVE || is_asked(amnesia, i))
            continue;
        memset(&amnesia->asked[amnesia->asked_count], 0, sizeof(amnesia->asked[0]));
        amnesia->asked[amnesia->asked_count++].peer = i;
    }
    for (size_t i = 0; i < amnesia->asked_count;) {
        bool is_alive = node->peers.items[amnesia->asked[i].peer]->state == GOSSIP_PEER_ALIVE;
        int error;

        if (amnesia->asked[i].has_answered || amnesia->asked[i].due_ms > node->now_ms ||
            (is_alive && !may_be_asked(node, i))) {
            i++;
            continue;
        }
        if (start_is_over(amnesia) && is_alive && amnesia->asked[i].attempts == ATTEMPTS_MAX) {
            /* The node already writes and need not wait for this peer: no more questions to it. */
            amnesia->asked[i++].due_ms = UINT64_MAX;
            continue;
        }
        if (!is_alive || amnesia->asked[i].attempts == ATTEMPTS_MAX) {
            /* Another peer may take its place. */
            amnesia->asked[i] = amnesia->asked[--amnesia->asked_count];
            continue;
        }
        error = ask(node, i++);
        if (error < 0)
            return error;
    }
    return GOSSIP_OK;
}

/* Whether a peer has answered and this node holds all that the peers told of. A peer may lie that
 * it holds more; then the wait ends with its time. */
static bool has_heard_enough(const struct gossip_node *node)
{
    const struct amnesia *amnesia = &node->amnesia;
    bool any = false;

    for (size_t i = 0; i < amnesia->asked_count; i++) {
        bool is_here =
            amnesia->asked[i].have <= author_have(own(node)) || own(node)->stored.cut != 0;

        if (!amnesia->asked[i].has_answered)
            continue;
        if (!is_here && amnesia->evidence == 0)
            return false;
        any = any || is_here;
    }
    return any && own(node)->held_first == nullptr && node->inquiries.count == 0;
}

bool amnesia_receive(struct gossip_node *node, uint32_t peer, const struct wire_hashes *hashes,
                     enum gossip_verdict *ret_verdict, int *ret_error)
{
    struct amnesia *amnesia = &node->amnesia;
    uint8_t hash[GOSSIP_HASH_SIZE];
    struct need need = {.last = hashes->have};
    size_t index = 0;

    if (memcmp(hashes->author, own(node)->stored.id, GOSSIP_ID_SIZE) != 0)
        return false;
    while (index < amnesia->asked_count && amnesia->asked[index].peer != peer)
        index++;
    if (index == amnesia->asked_count || amnesia->asked[index].has_answered ||
        amnesia->asked[index].attempts == 0 ||
        node->step.box_counter <= amnesia->asked[index].counter)
        return false;
    *ret_verdict = GOSSIP_DATAGRAM_ACCEPTED;
    if (hashes->boot.data != nullptr) {
        *ret_verdict = amnesia_receive_boot(node, peer, hashes->boot, ret_error);
        if (*ret_error < 0 || *ret_verdict == GOSSIP_DATAGRAM_NO_ROOM)
            return true;
    }
    amnesia->asked[index].has_answered = true;
    amnesia->asked[index].have = hashes->have;
    if (amnesia->start == START_ASKING)
        amnesia->start = START_ANSWERED;
    else if (amnesia->start == START_ALONE)
        amnesia->start = START_OVER;
    memcpy(need.author, own(node)->stored.id, GOSSIP_ID_SIZE);
    if (hashes->have > author_have(own(node)))
        *ret_error = pull_begin(node, peer, &need, 1, nullptr, 0);
    if (*ret_error >= 0 && hashes->entries.size > 0 && author_have(own(node)) > 0 &&
        get_fixed(hashes->entries.data, 8) == author_have(own(node)) &&
        memcmp(hashes->entries.data + 8, author_head(own(node)), sizeof(hash)) != 0)
        *ret_error = receive_disagreement(node, node->self, peer, author_have(own(node)));
    return true;
}

static enum gossip_verdict judge_boot(struct gossip_node *node, uint32_t peer,
                                      struct wire_bytes boot, struct wire_arena *arena,
                                      int *ret_error)
{
    struct greeting greeting = {.signature = boot.data + 1,
                                .body = boot.data + 1 + GOSSIP_SIGNATURE_SIZE,
                                .body_size = boot.size - 1 - GOSSIP_SIGNATURE_SIZE};
    enum datagram_kind kind = boot.data[0];

    if ((kind != DATAGRAM_HELLO && kind != DATAGRAM_WELCOME) ||
        !wire_decode_hello(arena, greeting.body, greeting.body_size, &greeting.message))
        return GOSSIP_DATAGRAM_MALFORMED;
    if (!greeting_verify(node->crypto, node->identity->cluster, kind, &greeting,
                         node->identity->key, node->peers.items[peer]->certificate.node))
        return GOSSIP_DATAGRAM_FORGED;
    if (greeting.message.boot_count <= node->amnesia.known_boot)
        return GOSSIP_DATAGRAM_DUPLICATE;
    if (node_saves_nothing(node))
        return GOSSIP_DATAGRAM_NO_ROOM; /* This node asks again later. */
    /* The next start counts on from here, so that the same boot is not evidence twice. */
    node->amnesia.known_boot = greeting.message.boot_count;
    *ret_error = batch_save_number(&node->batch, "boot", greeting.message.boot_count);
    if (*ret_error >= 0 && !node->amnesia.is_minted)
        *ret_error = epoch_note_evidence(node, GOSSIP_EVIDENCE_BOOT);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

enum gossip_verdict amnesia_receive_boot(struct gossip_node *node, uint32_t peer,
                                         struct wire_bytes boot, int *ret_error)
{
    /* boot may point into the node's own arena. */
    struct wire_arena *arena = malloc(sizeof(*arena));
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_ACCEPTED;

    if (arena == nullptr)
        *ret_error = GOSSIP_ERR_NOMEM;
    else
        verdict = judge_boot(node, peer, boot, arena, ret_error);
    free(arena);
    return verdict;
}

void amnesia_freed(struct gossip_node *node)
{
    struct amnesia *amnesia = &node->amnesia;

    amnesia->end_ms = node->now_ms + node->options.alone_after_ms;
}

/* Whether all addresses to join lead back to this node. That is so for the first node of a service
 * whose nodes all start with the same command. */
static bool has_joined_itself(const struct gossip_node *node)
{
    const struct peers *peers = &node->peers;

    if (node->amnesia.may_be_copy || node->options.joins_awaited > 0 || node->peers.has_saved)
        return false;
    for (size_t i = 0; i < peers->target_count; i++) {
        if (!peers->targets[i].is_self)
            return false;
    }
    return peers->target_count > 0;
}

/* Moves to START_HEARD once peers have told enough. Returns whether the wait may end, which also
 * needs that no double is in sight. If the store may be a copy, a double gets some time to show up.
 */
static bool advance_wait(struct gossip_node *node)
{
    struct amnesia *amnesia = &node->amnesia;

    if (!has_heard_enough(node))
        return false;
    if (amnesia->start != START_HEARD) {
        amnesia->start = START_HEARD;
        amnesia->heard_ms = node->now_ms;
    }
    if (amnesia->reboot.may_lack_events && node->now_ms - amnesia->heard_ms < reboot_wait_ms(node))
        return false;
    return !clone_is_open(node) &&
           (!amnesia->may_be_copy ||
            node->now_ms - amnesia->heard_ms >= node_periods(node, DOUBLE_PERIODS));
}

static int end_wait(struct gossip_node *node)
{
    node->amnesia.start = node->amnesia.start == START_ASKING ? START_ALONE : START_OVER;
    if (!node->amnesia.yielded_before)
        return GOSSIP_OK;
    node->amnesia.yielded_before = false; /* The double is gone. */
    return batch_save_number(&node->batch, "cloned", 0);
}

/* Whether the node has caught up with a member that keeps events, or has no such member. */
static bool has_caught_up(const struct gossip_node *node)
{
    const struct readiness *readiness = &node->readiness;
    bool is_settled = readiness->supply == SUPPLY_SETTLED && !readiness->is_offline;
    bool has_keeper = false;

    for (size_t i = 0; i < node->peers.current_count; i++) {
        const struct peer *peer = node->peers.items[node->peers.current[i]];

        if (peer->stage == FILL_NEVER)
            continue;
        if (peer->absence.was_in_step || is_settled)
            return true;
        has_keeper = true;
    }
    return !has_keeper;
}

bool amnesia_writes_alone(const struct gossip_node *node)
{
    const struct author *self = node->authors.items[node->self];

    return node->peers.has_saved && self->in_run.first_written > self->saved &&
           (node->amnesia.start == START_ALONE ||
            (node->lasting.start.was_set_back && !has_caught_up(node)));
}

static int review_alone(struct gossip_node *node)
{
    struct amnesia *amnesia = &node->amnesia;
    const struct author *self = own(node);
    uint64_t seq = amnesia->alone_seq;

    if (amnesia_writes_alone(node))
        seq = self->in_run.first_written;
    else if (seq != 0 && !epoch_is_unconfirmed(node) && has_caught_up(node))
        seq = 0;
    if (seq == amnesia->alone_seq || node->space.is_read_only)
        return GOSSIP_OK;
    amnesia->alone_seq = seq;
    return batch_save_number(&node->batch, "alone", seq);
}

int amnesia_time(struct gossip_node *node)
{
    struct amnesia *amnesia = &node->amnesia;
    int error = review_alone(node);

    if (error < 0)
        return error;
    /* A node that has waited in vain asks the peers it meets later: evidence is never too late. */
    if (start_is_over(amnesia))
        return amnesia->start == START_ALONE && !node_saves_nothing(node) ? ask_peers(node)
                                                                          : GOSSIP_OK;
    /* While the disk is full, answers of peers cannot be saved and would be missing later. So the
     * wait goes on. */
    if (!node_saves_nothing(node) &&
        (amnesia->end_ms <= node->now_ms || advance_wait(node) || has_joined_itself(node)))
        return end_wait(node);
    return ask_peers(node);
}

uint64_t amnesia_deadline(const struct gossip_node *node)
{
    const struct amnesia *amnesia = &node->amnesia;
    uint64_t deadline =
        start_is_over(amnesia) || node_saves_nothing(node) ? UINT64_MAX : amnesia->end_ms;

    if (amnesia->start == START_HEARD && node->now_ms + node->options.period_ms < deadline)
        deadline = node->now_ms + node->options.period_ms;
    if (amnesia->start == START_HEARD && amnesia->reboot.may_lack_events) {
        uint64_t end_ms = amnesia->heard_ms + reboot_wait_ms(node);

        if (end_ms > node->now_ms && end_ms < deadline)
            deadline = end_ms;
    }
    for (size_t i = 0; i < amnesia->asked_count; i++) {
        if (amnesia->start == START_OVER || (start_is_over(amnesia) && node_saves_nothing(node)))
            break;
        if (!amnesia->asked[i].has_answered && may_be_asked(node, i) &&
            amnesia->asked[i].due_ms < deadline)
            deadline = amnesia->asked[i].due_ms;
    }
    return deadline;
}

void amnesia_check(const struct gossip_node *node, const struct sample *sample)
{
    const struct amnesia *amnesia = &node->amnesia;
    size_t count = 0;

    assert(amnesia->evidence == 0 || node->lasting.start.was_set_back);
    for (size_t i = 0; i < amnesia->asked_count && sample->peer != nullptr; i++)
        count += amnesia->asked[i].peer == sample->peer->number;
    assert(count <= 1);
}
