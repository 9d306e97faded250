/*
 * The guards around members: who may get in, who may put others out, what is a late record, and
 * what a node believes of what members have. Each case fails if one condition is missing.
 */
#include "tests/core/halted.h"

#include "gossip/history/branch.h"
#include "gossip/members/absence.h"
#include "gossip/members/cuts.h"
#include "gossip/members/holdings.h"
#include "gossip/members/lacks.h"
#include "gossip/members/members.h"
#include "gossip/members/renewals.h"
#include "gossip/members/revocations.h"
#include "gossip/members/standing.h"
#include "gossip/sync/door.h"
#include "gossip/sync/flow.h"
#include "gossip/sync/greet.h"
#include "gossip/sync/records_first.h"
#include "gossip/sync/refuse.h"

enum {
    SMALL_RIGHT = GOSSIP_RIGHT_EVICT | RIGHT_ONLY_EXPIRING,
    GUEST_MS = 100000,
    GUEST = GUEST_MS / 1000 << EXPIRY_SHIFT
};

static const struct gossip_address elsewhere = {.ip = {0xfd, 9}, .port = 9};

static struct peer *member_of(const struct gossip_node *node, const struct gossip_identity *member)
{
    return node->peers.items[peers_find_key(&node->peers, member->key)];
}

static struct certificate certify(struct signer signer, const uint8_t *key, uint32_t rights)
{
    struct certificate certificate;

    certificate_make(n1->crypto, &signer, key, "other", rights, &certificate);
    return certificate;
}

static const struct gossip_identity *outsider(uint8_t number)
{
    return make_identity(world_cluster(halted_world), number, 0);
}

static const struct gossip_cluster *renew(struct gossip_node *node,
                                          const struct gossip_cluster *before, uint8_t number)
{
    const struct gossip_cluster *cluster = make_renewed(before, number);
    enum gossip_verdict verdict;

    OK(gossip_node_renew(node, cluster, &verdict));
    assert_int_equal(verdict, GOSSIP_DATAGRAM_ACCEPTED);
    return cluster;
}

/* n1 has the same records as a peer, so its revocations are fresh no more. */
static void settle(void)
{
    OK(revocations_note_same(n1, peer_of(n1, n2)));
}

/* ---- Absence. ---- */

GUARD(member_is_absent_only_past_its_own_limit)
{
    for (int is_guest = 0; is_case(is_guest, 2); is_guest++) {
        uint64_t limit_ms = is_guest ? GUEST_MS : ABSENT_MS;
        struct peer *peer;

        halt(1);
        peer = member_of(n1, add_member(n1, 1, is_guest ? GUEST : 0));
        pass(n1, limit_ms / 2 - 1);
        assert_false(absence_was_long(n1, peer));
        n1->wall_ms++;
        assert_true(absence_was_long(n1, peer));
        n1->wall_ms--;
        n1->now_ms++;
        assert_true(absence_was_long(n1, peer));
        n1->now_ms += limit_ms / 2 - 1;
        assert_true(holdings_is_present(n1, peer));
        n1->now_ms++;
        assert_false(holdings_is_present(n1, peer));
        peer->state = GOSSIP_PEER_ALIVE;
        assert_true(holdings_is_present(n1, peer));
        peer->has_left = true;
        assert_false(holdings_is_present(n1, peer));
    }
}

/* Members keep nothing for a guest that has expired. */
GUARD(guest_was_long_away_by_its_own_limit)
{
    static struct gossip_identity guest;

    halt(2);
    guest = *n1->identity;
    guest.certificate.rights = GUEST;
    n1->identity = &guest;
    pass(n1, GUEST_MS / 2);
    assert_true(absence_was_long(n1, peer_of(n1, n2)));
}

GUARD(only_newer_word_ends_an_absence)
{
    struct peer *peer;

    halt(1);
    peer = member_of(n1, add_member(n1, 1, GUEST));
    pass(n1, GUEST_MS / 2);
    absence_end(n1, peer, GUEST_MS);
    assert_int_equal(absence_ms(n1, peer), GUEST_MS / 2);
    peer->absence.saved_ms = 8;
    absence_end(n1, peer, 7);
    assert_int_equal(absence_ms(n1, peer), 7);
    assert_true(absence_was_long(n1, peer));
    assert_int_equal(n1->absences_ms, 0);
    OK(holdings_note_all(n1, peer));
    assert_false(absence_was_long(n1, peer));
    assert_true(peer->absence.was_in_step);

    /* Any box of a member ends its absence. */
    halt(2);
    pass(n1, GUEST_MS);
    tell(n2, n1, MESSAGE_RECEIPT_ASK, n1->records.hash, 0);
    assert_int_equal(absence_ms(n1, peer_of(n1, n2)), 0);
}

GUARD(saved_absence_is_never_longer_than_the_real_one)
{
    static const struct {
        uint64_t quarters; /* Of the limit. */
        bool is_indirect;
        uint64_t saved; /* In half days. Past the limit, whole days count. */
    } cases[] = {{3, false, 45},  {3, true, 0},    {4, false, 60},
                 {7, false, 104}, {8, false, 120}, {15, false, 224}};

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        struct peer *peer;

        halt(1);
        peer = member_of(n1, add_member(n1, 1, 0));
        pass(n1, cases[i].quarters * ABSENT_MS / 4);
        peer->reported.fresh_ms = n1->now_ms + cases[i].is_indirect;
        OK(absence_time(n1));
        assert_int_equal(peer->absence.saved_ms, cases[i].saved * ABSENT_MS / 60);
        commit(n1);
        reload(n1);
        assert_int_equal(n1->peers.items[0]->absence.saved_ms, cases[i].saved * ABSENT_MS / 60);
    }
}

GUARD(no_absence_is_saved_of_a_member_that_is_alive)
{
    halt(2);
    pass(n1, ABSENT_MS);
    OK(absence_time(n1));
    assert_false(is_saving(n1, "away"));
}

/* ---- Rights. ---- */

GUARD(small_right_removes_only_guests)
{
    const struct gossip_identity *small;
    const struct gossip_identity *guest;
    const struct gossip_identity *unknown;
    struct certificate whole;

    halt(2);
    small = add_member(n1, 1, SMALL_RIGHT);
    guest = add_member(n1, 2, GUEST);
    unknown = make_identity(world_cluster(halted_world), 3, GOSSIP_RIGHT_EVICT);
    assert_false(members_may_evict(n1, n1->identity->key));
    n1->standing.may_evict = true;
    assert_false(members_may_evict(n1, unknown->key));
    assert_int_equal(give_removal(n1, identity_signer(unknown), guest->key),
                     GOSSIP_DATAGRAM_NO_ROOM);
    assert_int_equal(give_removal(n1, identity_signer(n2->identity), guest->key),
                     GOSSIP_DATAGRAM_NO_ROOM);
    assert_int_equal(give_eviction(n1, identity_signer(small), guest->key),
                     GOSSIP_DATAGRAM_NO_ROOM);
    assert_null(member_of(n1, guest)->end);

    give_removal(n1, identity_signer(small), guest->key);
    give_removal(n1, identity_signer(small), n2->identity->key);
    give_removal(n1, identity_signer(small), n1->identity->key);
    give_removal(n1, identity_signer(small), unknown->key);
    assert_non_null(member_of(n1, guest)->end);
    assert_int_equal(n1->peers.out_count, 1);
    assert_false(cuts_key_is_evicted(n1, guest->key));
    assert_false(standing_is_named(n1, unknown->key));
    assert_null(peer_of(n1, n2)->end);
    assert_null(n1->standing.end);

    whole = certify(by_cluster(), small->key, GOSSIP_RIGHT_EVICT);
    give_certificate(n1, &whole);
    assert_non_null(peer_of(n1, n2)->end);
    assert_null(member_of(n1, small)->end);
    assert_true(standing_is_named(n1, unknown->key));
    assert_non_null(n1->standing.end);
}

/* Versions before 0.3.0 do not know the small right, and have stored what it has signed. */
GUARD(stored_eviction_by_the_small_right_still_counts)
{
    const struct signed_record *record;
    struct eviction eviction;
    struct signer signer;

    halt(2);
    signer = identity_signer(add_member(n1, 1, SMALL_RIGHT));
    eviction_make(n1->crypto, &signer, n2->identity->key, NULL, 0, &eviction);
    OK(records_add(&n1->records, n1->crypto, eviction.bytes, eviction.size, &record));
    assert_true(standing_is_named(n1, n2->identity->key));
}

GUARD(member_cannot_hand_on_the_right_to_evict)
{
    const struct gossip_identity *small;
    struct certificate raised;

    halt(2);
    small = add_member(n1, 1, SMALL_RIGHT | GOSSIP_RIGHT_ADMIT);
    raised = certify(identity_signer(small), small->key, GOSSIP_RIGHT_EVICT);
    assert_false(certificate_may_evict(&raised));
    give_certificate(n1, &raised);
    assert_int_equal(give_eviction(n1, identity_signer(small), n2->identity->key),
                     GOSSIP_DATAGRAM_NO_ROOM);
}

GUARD(only_another_key_lifts_an_expiry)
{
    /* The ids of the certificates differ with the key, so both orders of ids come up. */
    for (int number = 0; is_case(number, 8); number++) {
        const struct gossip_identity *guest;
        struct certificate own;
        struct certificate lasting;
        struct certificate other;

        halt(2);
        guest = add_member(n1, (uint8_t)number, GUEST | GOSSIP_RIGHT_ADMIT);
        own = certify(identity_signer(guest), guest->key, 0);
        assert_int_equal(give_certificate(n1, &own), GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(absence_limit_ms(n1, &member_of(n1, guest)->certificate), GUEST_MS);

        other = certify(by_cluster(), guest->key, 2 * GUEST);
        give_certificate(n1, &other);
        assert_memory_equal(member_of(n1, guest)->certificate.id,
                            memcmp(other.id, guest->certificate.id, GOSSIP_HASH_SIZE) < 0
                                ? other.id
                                : guest->certificate.id,
                            GOSSIP_HASH_SIZE);

        lasting = certify(identity_signer(add_member(n1, 99, GOSSIP_RIGHT_ADMIT)), guest->key, 0);
        give_certificate(n1, &lasting);
        assert_int_equal(absence_limit_ms(n1, &member_of(n1, guest)->certificate), ABSENT_MS);
        other = certify(by_cluster(), guest->key, 3 * GUEST);
        give_certificate(n1, &other);
        assert_int_equal(absence_limit_ms(n1, &member_of(n1, guest)->certificate), ABSENT_MS);
    }
}

GUARD(eviction_needs_room_or_the_reserve)
{
    halt(2);
    n1->space.is_read_only = true;
    assert_int_equal(give_eviction(n1, by_cluster(), n2->identity->key), GOSSIP_DATAGRAM_NO_ROOM);
    n1->space.has_reserve = true;
    assert_int_equal(give_eviction(n1, by_cluster(), n2->identity->key), GOSSIP_DATAGRAM_ACCEPTED);
}

/* Evicts key in two records. These name the epochs 1, 3, 5 ... with the first byte 0x80, and the
 * last entry has this hash. */
static void make_parts(const uint8_t *key, const uint8_t *hash, struct eviction ret_parts[2])
{
    enum { COUNT = GOSSIP_EVICTION_EPOCHS_MAX + 1 };
    struct eviction_last last[COUNT];
    struct signer signer = by_cluster();

    for (size_t i = 0; i < COUNT; i++)
        last[i] = (struct eviction_last){.epoch = {0x80, [7] = (uint8_t)(2 * i + 1)}, .seq = 5};
    memcpy(last[COUNT - 1].hash, hash, GOSSIP_HASH_SIZE);
    assert_int_equal(eviction_make_part(n1->crypto, &signer, key, last, COUNT, 0, &ret_parts[0]),
                     COUNT - 1);
    assert_int_equal(
        eviction_make_part(n1->crypto, &signer, key, last, COUNT, COUNT - 1, &ret_parts[1]), COUNT);
}

GUARD(part_of_an_eviction_cuts_only_its_span)
{
    static const uint8_t hash[GOSSIP_HASH_SIZE];
    static const struct {
        uint8_t epoch;
        uint64_t cuts[2];
    } cases[] = {{0, {1, 0}}, {127, {6, 0}}, {128, {0, 1}}, {129, {0, 6}}, {130, {0, 1}}};
    struct eviction parts[2];

    halt(2);
    make_parts(n2->identity->key, hash, parts);
    give_record(n1, parts[0].bytes, parts[0].size);
    give_record(n2, parts[0].bytes, parts[0].size);
    give_record(n2, parts[1].bytes, parts[1].size);
    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        const uint8_t epoch[GOSSIP_EPOCH_SIZE] = {0x80, [7] = cases[i].epoch};

        assert_int_equal(eviction_cut(&parts[1], epoch), cases[i].cuts[1]);
        assert_int_equal(cuts_of_key(n1, n2->identity->key, epoch), cases[i].cuts[0]);
        assert_int_equal(cuts_of_key(n2, n2->identity->key, epoch),
                         cases[i].cuts[0] + cases[i].cuts[1]);
    }
}

GUARD(span_must_hold_the_entries_of_its_eviction)
{
    enum {
        SOUND,
        BEGINS_LATER,
        ENDS_EARLIER,
        IS_SHORT,
        NO_ENTRIES,
        CASES,
        SPAN_SIZE = 2 * GOSSIP_EPOCH_SIZE
    };
    static const uint8_t hash[GOSSIP_HASH_SIZE];
    struct eviction parts[2];

    halt(1);
    for (int why = 0; is_case(why, CASES); why++) {
        uint8_t *bytes = parts[1].bytes;
        uint8_t *span;

        make_parts(n1->records.hash, hash, parts);
        span = bytes + parts[1].size - GOSSIP_SIGNATURE_SIZE - SPAN_SIZE;
        span[GOSSIP_EPOCH_SIZE - 1] = why == BEGINS_LATER ? 130 : 129;
        memcpy(span + GOSSIP_EPOCH_SIZE, parts[1].last[0].epoch, GOSSIP_EPOCH_SIZE);
        span[SPAN_SIZE - 1] = why == ENDS_EARLIER ? 128 : 129;
        span[-1] = SPAN_SIZE - (why == IS_SHORT);
        parts[1].size -= why == IS_SHORT;
        if (why == NO_ENTRIES) {
            memmove(bytes + 1 + 2 + GOSSIP_KEY_SIZE, span - 2, 2 + SPAN_SIZE);
            parts[1].size = 1 + 2 + GOSSIP_KEY_SIZE + 2 + SPAN_SIZE + GOSSIP_SIGNATURE_SIZE;
        }
        assert_int_equal(eviction_read(n1->crypto, bytes, parts[1].size, &parts[0]), why == SOUND);
    }
}

GUARD(lowest_cut_of_all_evictions_counts)
{
    static const uint8_t epoch[GOSSIP_EPOCH_SIZE];
    struct eviction eviction;
    struct signer signer;
    uint64_t sum;

    halt(2);
    signer = by_cluster();
    for (uint64_t seq = 9; seq > 0; seq--) {
        sum = cuts_sum(n1);
        eviction_make(n1->crypto, &signer, n2->identity->key, &(struct eviction_last){.seq = seq},
                      1, &eviction);
        give_record(n1, eviction.bytes, eviction.size);
        assert_int_equal(cuts_of_key(n1, n2->identity->key, epoch), seq + 1);
        assert_int_not_equal(cuts_sum(n1), sum);
    }
    sum = cuts_sum(n1);
    prove_fork(n1, n1, 2);
    assert_int_not_equal(cuts_sum(n1), sum);
}

GUARD(only_an_eviction_that_omits_a_certificate_voids_it)
{
    enum { EVICTED, REMOVED, NAMED, OUTSIDE_OF_SPAN, OTHER_IS_EVICTED, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        const struct gossip_identity *issuer;
        const struct gossip_identity *member;
        struct eviction_last last = {.seq = 1};
        struct certificate certificate;
        struct eviction parts[2];
        struct signer signer;

        halt(1);
        signer = by_cluster();
        issuer = add_member(n1, 1, GOSSIP_RIGHT_ADMIT);
        member = outsider(2);
        certificate = certify(identity_signer(issuer), member->key, 0);
        give_certificate(n1, &certificate);
        memcpy(last.hash, why == NAMED ? certificate.id : issuer->key, GOSSIP_HASH_SIZE);
        eviction_make(n1->crypto, &signer, why == OTHER_IS_EVICTED ? outsider(3)->key : issuer->key,
                      &last, 1, &parts[0]);
        if (why == REMOVED)
            eviction_make_removal(n1->crypto, &signer, issuer->key, 1, &parts[0]);
        if (why == OUTSIDE_OF_SPAN) {
            make_parts(issuer->key, issuer->key, parts);
            if (eviction_cut(&parts[0], certificate.id) != 0)
                parts[0] = parts[1];
        }
        assert_int_equal(give_record(n1, parts[0].bytes, parts[0].size), GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(standing_is_void(n1, &certificate), why == EVICTED);
        assert_int_equal(member_of(n1, member)->end != NULL, why == EVICTED);
        assert_int_equal(member_of(n1, issuer)->end != NULL, why != OTHER_IS_EVICTED);
    }
}

/* ---- Late records. ---- */

GUARD(record_of_a_revoked_member_raises_an_alarm)
{
    enum {
        EVICTED,
        REMOVED,
        LEFT_LONG_AGO,
        LEFT_BEFORE_START,
        LATE,
        STILL_FRESH = LATE,
        JUST_LEFT,
        TAKES_PART,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        const struct gossip_identity *honest;
        const struct gossip_identity *thief;
        struct certificate certificate;
        struct peer *peer;

        halt(2);
        thief = add_member(n1, 1, GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_EVICT);
        peer = member_of(n1, thief);
        if (why == EVICTED || why == STILL_FRESH)
            give_eviction(n1, by_cluster(), thief->key);
        if (why == REMOVED)
            give_removal(n1, by_cluster(), thief->key);
        if (why != STILL_FRESH)
            settle();
        peer->has_left = why == LEFT_LONG_AGO || why == LEFT_BEFORE_START || why == JUST_LEFT;
        if (why == LEFT_BEFORE_START) {
            n1->now_ms = 1;
        } else {
            peer->left_ms = n1->now_ms;
            pass(n1, 10 * n1->options.period_ms - (why == JUST_LEFT));
        }
        certificate = certify(identity_signer(thief), outsider(2)->key, 0);
        assert_int_equal(revocations_would_be_late(n1, certificate.bytes, certificate.size),
                         why < LATE);
        give_certificate(n1, &certificate);
        give_removal(n1, identity_signer(thief), outsider(3)->key);
        assert_int_equal(n1->revocations.alarms, why < LATE ? 2 : 0);
        assert_null(revocations_alarm(n1, n1->revocations.alarms));
        if (why < LATE)
            assert_ptr_not_equal(revocations_alarm(n1, 0), revocations_alarm(n1, 1));

        /* A thief's certificate does not make the records of an honest member late. */
        honest = add_member(n1, 4, GOSSIP_RIGHT_EVICT);
        certificate = certify(identity_signer(thief), honest->key, 0);
        give_certificate(n1, &certificate);
        give_removal(n1, identity_signer(honest), outsider(5)->key);
        assert_int_equal(n1->revocations.alarms, why < LATE ? 3 : 0);
    }
}

GUARD(certificate_that_the_eviction_names_is_not_late)
{
    const struct gossip_identity *issuer;
    struct eviction_last last = {.seq = 1};
    struct certificate certificate;
    struct eviction eviction;
    struct signer signer;

    halt(2);
    signer = by_cluster();
    issuer = add_member(n1, 1, GOSSIP_RIGHT_ADMIT);
    certificate = certify(identity_signer(issuer), outsider(2)->key, 0);
    memcpy(last.hash, certificate.id, GOSSIP_HASH_SIZE);
    eviction_make(n1->crypto, &signer, issuer->key, &last, 1, &eviction);
    give_record(n1, eviction.bytes, eviction.size);
    settle();
    assert_int_equal(give_certificate(n1, &certificate), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(n1->revocations.alarms, 0);
}

GUARD(record_of_a_replaced_key_raises_an_alarm)
{
    const struct gossip_identity *thief;
    const struct gossip_identity *honest;
    const struct gossip_cluster *cluster;
    const struct gossip_cluster *rival;

    halt(2);
    honest = add_member(n1, 9, GOSSIP_RIGHT_EVICT);
    cluster = renew(n1, world_cluster(halted_world), 1);
    add_member(n1, 1, 0);
    assert_int_equal(n1->revocations.alarms, 0);
    OK(revocations_note_own(n1, cluster->renewal.id));
    give_certificate(n1, &make_identity(cluster, 2, 0)->certificate);
    assert_int_equal(n1->revocations.alarms, 0);

    thief = add_member(n1, 3, GOSSIP_RIGHT_EVICT);
    assert_int_equal(n1->revocations.alarms, 1);
    give_removal(n1, identity_signer(thief), outsider(4)->key);
    assert_int_equal(n1->revocations.alarms, 2);
    give_removal(n1, by_cluster(), outsider(5)->key);
    assert_int_equal(n1->revocations.alarms, 3);
    give_removal(n1, identity_signer(honest), outsider(6)->key);
    assert_int_equal(n1->revocations.alarms, 3);

    /* What comes of a late renewal is late too. */
    rival = renew(n1, world_cluster(halted_world), 2);
    assert_int_equal(n1->revocations.alarms, 4);
    give_certificate(n1, &make_identity(rival, 7, 0)->certificate);
    assert_int_equal(n1->revocations.alarms, 5);
    give_certificate(n1, &make_identity(cluster, 8, 0)->certificate);
    renew(n1, cluster, 3);
    assert_int_equal(n1->revocations.alarms, 5);
    renew(n1, rival, 4);
    assert_int_equal(n1->revocations.alarms, 6);
    commit(n1);
    assert_int_equal(reload(n1)->revocations.alarms, 6);
}

GUARD(second_renewal_of_a_key_is_late_while_both_are_current)
{
    for (int is_current = 0; is_case(is_current, 2); is_current++) {
        const struct gossip_cluster *cluster;

        halt(2);
        cluster = renew(n1, world_cluster(halted_world), 1);
        if (!is_current)
            renew(n1, cluster, 2);
        renew(n1, world_cluster(halted_world), 3);
        assert_int_equal(n1->revocations.alarms, is_current);

        /* Once the first renewal is not fresh, the key that it replaced makes no other. */
        OK(revocations_note_own(n1, cluster->renewal.id));
        renew(n1, world_cluster(halted_world), 4);
        assert_int_equal(n1->revocations.alarms, is_current + 1);
    }
}

GUARD(only_the_whole_right_dismisses_an_alarm)
{
    enum {
        BY_CLUSTER,
        BY_MEMBER,
        DISMISSED,
        BY_SMALL_RIGHT = DISMISSED,
        BY_THIEF,
        BY_LATER_THIEF,
        BY_AN_EVICTION,
        OF_ANOTHER,
        CASES
    };

    for (int i = 0; is_case(i, 2 * CASES); i++) {
        int why = i % CASES;
        bool comes_first = i >= CASES;
        const struct gossip_identity *thief;
        const struct gossip_identity *member;
        struct eviction_last last = {.seq = 1};
        struct certificate late;
        struct eviction dismissal;
        struct signer signer;

        halt(2);
        thief = add_member(n1, 1, GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_EVICT);
        member = add_member(n1, 2, why == BY_SMALL_RIGHT ? SMALL_RIGHT : GOSSIP_RIGHT_EVICT);
        late = certify(identity_signer(thief), outsider(3)->key, 0);
        signer = why == BY_CLUSTER
                     ? by_cluster()
                     : identity_signer(why == BY_THIEF || why == BY_LATER_THIEF ? thief : member);
        memcpy(last.hash, why == OF_ANOTHER ? thief->certificate.id : late.id, GOSSIP_HASH_SIZE);
        eviction_make(n1->crypto, &signer,
                      why == BY_AN_EVICTION ? outsider(4)->key : signer.cluster, &last, 1,
                      &dismissal);
        if (why == BY_LATER_THIEF)
            give_record(n1, dismissal.bytes, dismissal.size);
        give_removal(n1, by_cluster(), thief->key);
        settle();
        if (comes_first)
            give_record(n1, dismissal.bytes, dismissal.size);
        give_certificate(n1, &late);
        give_record(n1, dismissal.bytes, dismissal.size);
        assert_int_equal(records_find(&n1->records, late.id)->is_alarm, why >= DISMISSED);
        commit(n1);
        assert_int_equal(records_find(&reload(n1)->records, late.id)->is_alarm, why >= DISMISSED);
    }
}

GUARD(revocations_stay_fresh_across_a_restart)
{
    static const size_t counts[] = {1, 16, 17};

    for (int i = 0; is_case(i, 3); i++) {
        const struct gossip_identity *early;
        const struct gossip_identity *last = NULL;

        halt(2);
        early = add_member(n1, 99, 0);
        give_removal(n1, by_cluster(), early->key);
        settle();
        for (size_t j = 0; j < counts[i]; j++) {
            last = outsider((uint8_t)j);
            give_removal(n1, by_cluster(), last->key);
        }
        commit(n1);
        reload(n1);
        assert_int_equal(standing_is_long_out(n1, early->key), counts[i] <= 16);
        for (size_t j = 0; j < counts[i]; j++)
            assert_false(standing_is_long_out(n1, outsider((uint8_t)j)->key));
        n1->space.is_read_only = true;
        settle();
        assert_int_equal(n1->batch.record_count, 0);
        n1->space.is_read_only = false;
        settle();
        assert_true(standing_is_long_out(n1, last->key));
        commit(n1);
        assert_true(standing_is_long_out(reload(n1), last->key));
    }
}

GUARD(own_revocation_is_never_fresh)
{
    const struct gossip_cluster *cluster;

    halt(2);
    cluster = renew(n1, world_cluster(halted_world), 1);
    OK(revocations_note_own(n1, cluster->renewal.id));
    assert_true(peer_wants_exchange(peer_of(n1, n2)));
    commit(n1);
    add_member(reload(n1), 1, 0);
    assert_int_equal(n1->revocations.alarms, 1);
}

GUARD(revocation_is_complete_when_each_member_has_shown_it)
{
    const struct gossip_identity *member;

    halt(3);
    member = add_member(n1, 1, 0);
    give_removal(n1, by_cluster(), member->key);
    assert_false(revocations_lacks(n1, member_of(n1, member)));
    exchange(n1, n2);
    assert_true(revocations_lacks(n1, peer_of(n1, n2)));
    settle();
    assert_false(revocations_lacks(n1, peer_of(n1, n2)));
    peer_of(n1, n2)->exchange = peer_of(n1, n3)->exchange = EXCHANGE_NONE;
    assert_true(revocations_ask(n1, 3));
    assert_true(peer_wants_exchange(peer_of(n1, n3)));
    assert_false(peer_wants_exchange(peer_of(n1, n2)));
    commit(n1);
    reload(n1);
    assert_true(revocations_lacks(n1, peer_of(n1, n3)));

    settle();
    OK(revocations_note_same(n1, peer_of(n1, n3)));
    commit(n1);
    reload(n1);
    assert_false(revocations_lacks(n1, peer_of(n1, n3)));

    member = add_member(n1, 2, 0);
    commit(n1);
    reload(n1);
    assert_true(revocations_lacks(n1, member_of(n1, member)));
    for (size_t i = 0; i < n1->peers.count; i++)
        OK(revocations_note_same(n1, n1->peers.items[i]));
    add_member(n1, 3, 0);
    assert_int_equal(n1->revocations.complete, 0);
    commit(n1);
    reload(n1);
    assert_true(revocations_lacks(n1, member_of(n1, member)));

    renew(n1, world_cluster(halted_world), 1);
    revocations_load(n1, &(struct gossip_meta_record){.name = "revocations complete", .number = 3});
    assert_true(revocations_lacks(n1, peer_of(n1, n3)));
}

/* ---- The door. ---- */

static enum gossip_verdict say_hello(const struct gossip_identity *from,
                                     const struct certificate *certificate,
                                     const struct certificate *issuer, const uint8_t *secret)
{
    static uint8_t nonce[GOSSIP_NONCE_SIZE];
    struct wire_hello hello = {.certificate = {certificate->bytes, certificate->size},
                               .boot_count = 1,
                               .boot_id = 1,
                               .nonce = nonce};
    uint8_t data[GOSSIP_HELLO_SIZE];
    size_t size;

    nonce[0]++;
    if (issuer != NULL)
        hello.issuer = (struct wire_bytes){issuer->bytes, issuer->size};
    size = greeting_write(n1->crypto, from, DATAGRAM_HELLO, &hello, NULL, data);
    greeting_set_tag(n1->crypto, secret, data, size);
    lose_mail();
    return inject(n1, elsewhere, data, size);
}

GUARD(old_key_or_secret_lets_no_stranger_in)
{
    enum who { STRANGER, MEMBER, LEFT, EVICTED };
    static const struct {
        enum who who;
        bool has_new_secret;
        bool has_new_certificate;
        bool is_accepted;
        unsigned answer;
    } cases[] = {
        {STRANGER, true, true, true, SENT_WELCOME},
        {STRANGER, true, false, false, 0},
        {STRANGER, false, true, false, 0},
        {STRANGER, false, false, false, 0},
        {MEMBER, true, false, true, SENT_WELCOME},
        {MEMBER, false, false, true, SENT_UPDATE},
        {LEFT, true, false, true, SENT_WELCOME},
        {LEFT, false, false, false, 0},
        {EVICTED, false, false, false, SENT_WELCOME},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        bool is_turned_away = cases[i].who == STRANGER && !cases[i].is_accepted;
        const struct gossip_identity *caller;
        const struct gossip_cluster *cluster;
        struct certificate certificate;
        size_t records;

        halt(1);
        caller = cases[i].who == STRANGER ? outsider(1) : add_member(n1, 1, 0);
        if (cases[i].who == LEFT)
            member_of(n1, caller)->has_left = true;
        if (cases[i].who == EVICTED)
            give_eviction(n1, by_cluster(), caller->key);
        cluster = renew(n1, world_cluster(halted_world), 1);
        records = n1->records.count;

        /* A certificate of the old key that is new here must not get in by a hello. */
        certificate = certify(cases[i].has_new_certificate ? cluster_signer(cluster) : by_cluster(),
                              caller->key, GOSSIP_RIGHT_EVICT);
        assert_int_equal(say_hello(caller, &certificate, NULL,
                                   cases[i].has_new_secret ? cluster->gate : caller->gate),
                         cases[i].is_accepted ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_REFUSED);
        assert_int_equal(count_sent(n1, NULL, SENT_WELCOME), cases[i].answer == SENT_WELCOME);
        assert_int_equal(count_sent(n1, NULL, SENT_UPDATE), cases[i].answer == SENT_UPDATE);
        assert_int_equal(n1->records.count, records + (i == 0));
        assert_int_equal(n1->lasting.start.refused.count, is_turned_away);
        assert_int_equal(count_notices(n1, GOSSIP_NOTICE_STRANGER), is_turned_away);
    }
}

/* The user may admit whoever is on this list. */
GUARD(only_genuine_strangers_are_listed)
{
    const struct gossip_identity *first;
    const struct gossip_identity *issuer;
    const struct gossip_identity *caller;
    struct certificate certificate;
    struct signer forger;

    halt(1);
    renew(n1, world_cluster(halted_world), 1);
    first = outsider(0);
    forger = by_cluster();
    forger.secret = first->secret;
    certificate = certify(forger, first->key, 0);
    say_hello(first, &certificate, NULL, first->gate);
    issuer = make_identity(world_cluster(halted_world), 99, GOSSIP_RIGHT_ADMIT);
    certificate = certify(identity_signer(issuer), first->key, GUEST);
    say_hello(first, &certificate, NULL, first->gate);
    assert_int_equal(n1->lasting.start.refused.count, 0);
    say_hello(first, &certificate, &issuer->certificate, first->gate);
    assert_int_equal(n1->lasting.start.refused.count, 1);
    assert_int_equal(n1->lasting.start.refused.items[0].expiry, GUEST);

    for (size_t i = 1; i <= STRANGERS_MAX; i++) {
        pass(n1, 100);
        say_hello(first, &certificate, &issuer->certificate, first->gate);
        caller = outsider((uint8_t)i);
        say_hello(caller, &caller->certificate, NULL, caller->gate);
    }
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_STRANGER), STRANGERS_MAX + 1);
    assert_int_equal(n1->lasting.start.refused.count, STRANGERS_MAX);
    assert_memory_equal(n1->lasting.start.refused.items[0].key, first->key, GOSSIP_KEY_SIZE);
    assert_memory_equal(n1->lasting.start.refused.items[1].key, caller->key, GOSSIP_KEY_SIZE);
}

static bool tells_secret(struct gossip_node *to)
{
    OK(door_tell(n1, peer_of(n1, to)->number, 1));
    return last_sent(n1, to, MESSAGE_RENEWALS).data[RENEWAL_SIZE] != 0;
}

/* n2 tells n1 a new secret. n2 has a record that n1 lacks. */
static const struct gossip_cluster *learn_secret(void)
{
    const struct gossip_cluster *cluster;

    halt(3);
    give_removal(n2, by_cluster(), n3->identity->key);
    cluster = renew(n2, world_cluster(halted_world), 1);
    OK(door_tell(n2, peer_of(n2, n1)->number, 1));
    assert_int_equal(carry(n2, n1, MESSAGE_RENEWALS), GOSSIP_DATAGRAM_ACCEPTED);
    return cluster;
}

GUARD(secret_is_withheld_until_the_evictions_are_here)
{
    const struct gossip_cluster *cluster = learn_secret();
    struct keyring_entry *entry = keyring_find(&n1->keyring, &cluster->renewal);
    struct gossip_cluster forged = *cluster;
    enum gossip_verdict verdict;

    assert_false(tells_secret(n3));
    assert_true(door_is_current(n1, n1->keyring.items[0]));
    assert_int_equal(renewals_wanted(n1), 1);
    OK(door_update(n1, peer_of(n1, n3)->number, n1->keyring.items[0], &elsewhere, cluster->gate));
    assert_int_equal(count_sent(n1, NULL, SENT_UPDATE), 0);

    /* None of these ends that. */
    records_first_begin(peer_of(n1, n3));
    OK(records_first_note_same(n1, peer_of(n1, n3)));
    exchange(n1, n2);
    forged.gate[0] ^= 1;
    OK(gossip_node_renew(n1, &forged, &verdict));
    n1->space.is_read_only = true;
    OK(renewals_release(n1, 1));
    n1->space.is_read_only = false;
    assert_true(entry->is_withheld);

    /* Nor does a peer that has the renewal, and tells no secret. */
    carry(n1, n3, MESSAGE_RENEWALS);
    OK(door_tell(n3, peer_of(n3, n1)->number, 1));
    carry(n3, n1, MESSAGE_RENEWALS);
    exchange(n1, n3);
    assert_true(entry->is_withheld);

    give_removal(n1, by_cluster(), n3->identity->key);
    exchange(n1, n2);
    assert_true(tells_secret(n2));
    assert_false(tells_secret(n3));
    assert_false(door_is_current(n1, n1->keyring.items[0]));
    assert_int_equal(renewals_wanted(n1), 0);
    commit(n1);
    assert_true(keyring_find(&reload(n1)->keyring, &cluster->renewal)->has_secret);
}

GUARD(withheld_secret_is_not_saved)
{
    const struct gossip_cluster *cluster = learn_secret();

    commit(n1);
    assert_false(keyring_find(&reload(n1)->keyring, &cluster->renewal)->has_secret);
    assert_int_equal(renewals_wanted(n1), 1);
}

GUARD(new_node_withholds_the_secret_that_it_was_made_with)
{
    struct gossip_node_config config = {.options.period_ms = 1000, .options.fanout = 1};
    const struct gossip_cluster *cluster;
    struct gossip_node *node;

    halt(1);
    cluster = make_renewed(world_cluster(halted_world), 1);
    config.options.crypto = n1->crypto;
    config.options.identity = make_identity(cluster, 1, 0);
    OK(gossip_memory_open(&config.options.store));
    OK(gossip_node_create(&config, &node));
    assert_true(keyring_find(&node->keyring, &cluster->renewal)->is_withheld);
    node->step.box_counter = 1;
    OK(records_first_note_same(node, &(struct peer){.records_first.sweeps = 1}));
    assert_false(keyring_find(&node->keyring, &cluster->renewal)->is_withheld);
    gossip_node_destroy(node);
    config.options.store->ops->close(config.options.store);
}

GUARD(identity_without_secrets_only_reads)
{
    for (int i = 0; is_case(i, 4); i++) {
        struct gossip_identity identity;
        struct gossip_node_config config = {.options.identity = &identity,
                                            .options.period_ms = 1000,
                                            .options.fanout = 1,
                                            .is_read_only = i & 1,
                                            .is_offline = i & 2};
        struct gossip_node *node = NULL;

        halt(1);
        identity = *n1->identity;
        identity.is_public = true;
        memset(identity.secret, 0, sizeof(identity.secret));
        config.options.crypto = n1->crypto;
        config.options.store = n1->options.store;
        assert_int_equal(gossip_node_create(&config, &node),
                         i == 3 ? GOSSIP_OK : GOSSIP_ERR_FORGED);
        gossip_node_destroy(node);
        identity.is_public = false;
        assert_int_equal(gossip_node_create(&config, &node), GOSSIP_ERR_FORGED);
    }
}

GUARD(lists_end_the_wait_for_records)
{
    static const uint8_t id[GOSSIP_ID_SIZE];
    const struct wire_list whole = {.present = true};
    const struct wire_list start = {.present = true, .last = id};
    const struct wire_list end = {.present = true, .first = id};
    struct peer *peer;

    halt(2);
    peer = peer_of(n1, n2);

    /* A digest that the secret has overtaken says nothing. */
    records_first_note_secret(n1, peer, 1);
    OK(records_first_note_same(n1, peer));
    OK(records_first_note_list(n1, peer, &whole, 0));
    assert_true(records_first_waits(peer));
    n1->step.box_counter++;
    records_first_note_secret(n1, peer, 1);

    /* Three sweeps in a row must show nothing that we need. */
    OK(records_first_note_list(n1, peer, &end, 0));
    OK(records_first_note_list(n1, peer, &whole, 1));
    for (size_t i = 0; i < 3; i++) {
        OK(records_first_note_list(n1, peer, &start, 0));
        assert_true(records_first_waits(peer));
        OK(records_first_note_list(n1, peer, &end, 0));
    }
    assert_false(records_first_waits(peer));
    assert_int_equal(peer->records_first.generation, 0);

    /* A peer cannot hold us up with records that it never sends. */
    records_first_begin(peer);
    records_first_note_answer(peer, false);
    records_first_note_answer(peer, true);
    for (size_t i = 0; i < 4; i++) {
        OK(records_first_note_list(n1, peer, &whole, 1));
        assert_true(records_first_waits(peer));
        records_first_note_answer(peer, false);
    }
    OK(records_first_note_list(n1, peer, &whole, 1));
    assert_false(records_first_waits(peer));

    /* Nor can it make us begin exchanges without end. */
    records_first_begin(peer);
    for (size_t i = 0; i < 20; i++) {
        peer->exchange = EXCHANGE_NONE;
        records_first_hurry(n1, peer);
        assert_int_equal(peer_wants_exchange(peer), i < 15);
    }
}

GUARD(events_and_pages_wait_for_the_records_of_a_peer_met_anew)
{
    static const uint8_t chunk[32];
    struct wire_pull pull;
    struct reader message;
    struct peer *peer;

    halt(2);
    peer = peer_of(n1, n2);
    peer->state = GOSSIP_PEER_SILENT;
    add_member(n2, 1, 0);
    put(n2, NULL);
    assert_int_equal(carry(n2, n1, MESSAGE_PART), GOSSIP_DATAGRAM_NO_ROOM);
    assert_int_equal(tell(n2, n1, MESSAGE_PAGE, chunk, sizeof(chunk)), GOSSIP_DATAGRAM_NO_ROOM);
    exchange(n1, n2);
    message = last_sent(n1, n2, MESSAGE_PULL);
    assert_true(wire_decode_pull(&n1->arena, message.data, message.size, &pull));
    assert_int_equal(pull.want_count, 0);
    assert_int_equal(pull.records.size, GOSSIP_ID_SIZE);
    assert_true(records_first_waits(peer));
    carry(n1, n2, MESSAGE_PULL);
    commit(n2);
    carry(n2, n1, MESSAGE_PART);
    assert_int_equal(peer->records_first.fruitless, 0);
    exchange(n1, n2);
    assert_false(records_first_waits(peer));
}

GUARD(record_that_cannot_be_taken_does_not_withhold_a_secret_for_ever)
{
    const struct gossip_cluster *cluster;
    const struct signed_record *record;
    struct certificate useless;
    size_t rounds = 0;

    halt(2);
    useless = certify(identity_signer(outsider(1)), outsider(2)->key, 0);
    OK(records_add(&n2->records, n2->crypto, useless.bytes, useless.size, &record));
    cluster = renew(n2, world_cluster(halted_world), 1);
    OK(door_tell(n2, 0, 1));
    carry(n2, n1, MESSAGE_RENEWALS);
    for (; keyring_find(&n1->keyring, &cluster->renewal)->is_withheld && rounds < 10; rounds++) {
        exchange(n1, n2);
        carry(n1, n2, MESSAGE_PULL);
        OK(flows_time(n2));
        carry(n2, n1, MESSAGE_PART);
    }
    assert_int_equal(rounds, 5);
}

GUARD(evicted_member_can_check_its_eviction_and_gets_no_secret)
{
    for (int has_issuer = 0; is_case(has_issuer, 2); has_issuer++) {
        const struct gossip_cluster *cluster;
        const struct gossip_identity *issuer;

        halt(2);
        cluster = world_cluster(halted_world);
        for (uint8_t i = 0; i < 9; i++)
            cluster = renew(n1, cluster, i);
        issuer = make_identity(cluster, 1, GOSSIP_RIGHT_EVICT);
        give_certificate(n1, &issuer->certificate);
        give_eviction(n1, has_issuer ? identity_signer(issuer) : cluster_signer(cluster),
                      n2->identity->key);
        OK(refuse_tell(n1, peer_of(n1, n2)->number));
        carry(n1, n2, ANY_KIND);
        assert_non_null(n2->standing.end);
        assert_int_equal(door_newest(n2)->renewal.generation, 0);
    }
}

/* ---- What members have. ---- */

GUARD(only_the_right_hash_confirms_an_own_event)
{
    static const uint8_t nonce[GOSSIP_NONCE_SIZE];
    uint8_t head[GOSSIP_SHORT_HASH_SIZE] = {0};
    uint8_t hash[GOSSIP_HASH_SIZE];
    struct digest_entry entry = {.have = 2, .head = head};
    struct author *own;
    struct peer *peer;

    halt(3);
    put(n1, NULL);
    own = author_of(n1, n1);
    peer = peer_of(n1, n2);
    entry.id = own->stored.id;
    assert_int_equal(own->in_run.first_written, 1);
    gossip_vclock_clear(&peer->holdings.clock);
    holdings_note_difference(n1, peer, (struct gossip_dot){author_of(n1, n3)->stored.number, 1});
    assert_false(holdings_differ_in_own(n1, peer));
    pass(n1, 1);
    holdings_note_difference(n1, peer, (struct gossip_dot){author_of(n1, n2)->stored.number, 1});
    assert_int_equal(peer->holdings.differs_ms, n1->now_ms - 1);
    OK(holdings_note(n1, peer, nonce, &entry));
    assert_int_equal(own->in_run.confirmed, 1);
    assert_true(holdings_differ_in_own(n1, peer));

    /* The difference keeps its age, or the node would wait for a proof for ever. */
    pass(n1, 1);
    holdings_note_difference(n1, peer, (struct gossip_dot){n1->self, 1});
    assert_int_equal(peer->holdings.differs_ms, n1->now_ms - 1);

    digest_head(n1->crypto, nonce, own, head);
    OK(holdings_note(n1, peer, nonce, &entry));
    assert_int_equal(own->in_run.confirmed, 2);
    put(n1, NULL);
    OK(holdings_note_all(n1, peer));
    assert_int_equal(own->in_run.confirmed, 3);
    entry.have = 1;
    gossip_vclock_clear(&peer_of(n1, n3)->holdings.clock);
    assert_int_equal(branch_hash(n1, n1->self, 1, hash), 1);
    digest_head_of(n1->crypto, nonce, entry.id, 1, hash, head);
    OK(holdings_note(n1, peer_of(n1, n3), nonce, &entry));
    assert_int_equal(own->in_run.confirmed, 3);
    assert_false(holdings_differ_in_own(n1, peer));
}

GUARD(member_is_overtaken_only_by_a_forced_floor)
{
    enum {
        LACKS,
        IS_UNKNOWN,
        OVERTAKEN,
        NOT_FORCED = OVERTAKEN,
        HAS_LEFT,
        IS_OBSERVER,
        HAS_ALL,
        LACKS_WHAT_IS_CUT,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(2);
        put(n1, NULL);
        prune_all_but(n1, 0);
        peer = why == IS_UNKNOWN ? member_of(n1, add_member(n1, 1, 0)) : peer_of(n1, n2);
        n1->floor.marks.is_forced = why != NOT_FORCED;
        peer->has_left = why == HAS_LEFT;
        if (why == IS_OBSERVER)
            peer->holdings.flags = RECEIPT_TAKES_FLOORS;
        OK(gossip_vclock_set(&peer->holdings.clock, n1->self, why == HAS_ALL ? 2 : 1));
        if (why == LACKS_WHAT_IS_CUT)
            prove_fork(n1, n1, 2);
        assert_int_equal(holdings_is_overtaken(n1, peer), why < OVERTAKEN);
    }
}

GUARD(cut_names_each_value_that_it_takes_back)
{
    static const char *const keys[] = {"a", "b", "c", NULL, "d", "e"};

    halt(2);
    put(n1, "x");
    put(n1, "y");
    for (size_t i = 0; i < 6; i++)
        put(n2, keys[i]);
    carry(n2, n1, MESSAGE_PART);
    prune_all_but(n1, 3);
    prove_fork(n1, n2, 8);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 0);
    prove_fork(n1, n2, 7);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 1);
    assert_string_equal(n1->batch.texts[n1->batch.notice_count - 1], "e");
    prove_fork(n1, n2, 4);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 3);
    prove_fork(n1, n2, 3);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), 4);
    assert_string_equal(n1->batch.texts[n1->batch.notice_count - 1], "b");
    assert_int_equal(n1->stats.contested, 5);
}

GUARD(cut_counts_the_values_that_it_cannot_name)
{
    enum { NAMED_MAX = 4096 };

    halt(1);
    for (size_t i = 0; i < NAMED_MAX + 2; i++)
        OK(try_publish(n1, &(struct publish_terms){.key = "a"}, 1));
    commit(n1);
    prove_fork(n1, n1, 2);
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_TAKEN_BACK), NAMED_MAX + 1);
    assert_int_equal(n1->batch.notices[n1->batch.notice_count - 1].number, 2);
}

GUARD(events_that_never_come_are_called_stuck)
{
    static const uint8_t unknown[GOSSIP_ID_SIZE] = {1};
    struct wire_run_part part = {.author = unknown, .first = 1, .offset = 1};
    struct peer *peer;

    halt(2);
    peer = peer_of(n1, n2);
    put(n1, NULL);
    n1->pulls.pulled_ms = peer->holdings.advanced_ms = 0;
    for (uint64_t periods = 0; periods <= 30; periods++) {
        enum gossip_progress expected = periods < 10   ? GOSSIP_PROGRESS_FOLLOWING
                                        : periods < 30 ? GOSSIP_PROGRESS_BEHIND
                                                       : GOSSIP_PROGRESS_STUCK;

        lacks_note(n1, peer, unknown, 1, false);
        lacks_note(n1, peer, author_of(n1, n1)->stored.id, 1, false);
        assert_int_equal(lacks_judge_ours(n1, peer), expected);
        assert_int_equal(lacks_judge_theirs(n1, peer), expected);
        pass(n1, n1->options.period_ms);
    }

    /* Parts that lead nowhere do not hide that. */
    lacks_note_part(n1, peer, &(struct wire_run_part){.author = unknown, .first = 2, .offset = 1});
    lacks_note_part(n1, peer, &(struct wire_run_part){.author = unknown, .first = 1});
    lacks_note_part(n1, peer,
                    &(struct wire_run_part){.author = n1->records.hash, .first = 1, .offset = 1});
    assert_int_equal(lacks_judge_ours(n1, peer), GOSSIP_PROGRESS_STUCK);
    n1->floor.stage = FLOOR_FILLING;
    assert_int_equal(lacks_judge_ours(n1, peer), GOSSIP_PROGRESS_BEHIND);
    n1->floor.stage = FLOOR_RESTING;
    lacks_note_part(n1, peer, &part);
    assert_int_equal(lacks_judge_ours(n1, peer), GOSSIP_PROGRESS_BEHIND);

    pass(n1, STORY_HOUR_MS);
    assert_int_equal(lacks_judge_theirs(n1, peer), GOSSIP_PROGRESS_FOLLOWING);
}

/* An exchange after so many periods shows that n2 has an event that n1 lacks. */
static bool is_stuck_after(uint64_t periods)
{
    static const uint8_t unknown[GOSSIP_ID_SIZE] = {1};

    pass(n1, periods * n1->options.period_ms);
    lacks_note(n1, peer_of(n1, n2), unknown, 1, false);
    return lacks_judge_ours(n1, peer_of(n1, n2)) == GOSSIP_PROGRESS_STUCK;
}

GUARD(pause_is_not_taken_for_stuck)
{
    halt(2);
    for (unsigned i = 0; i < 4; i++)
        assert_false(is_stuck_after(0));
    assert_false(is_stuck_after(3600));
    for (unsigned i = 1; i <= 15; i++)
        assert_int_equal(is_stuck_after(1), i == 15);

    /* Nor if the author has long waited for its turn. */
    lacks_end(peer_of(n1, n2));
    for (unsigned i = 0; i < 100; i++) {
        n1->pulls.pulled_ms = n1->now_ms;
        assert_false(is_stuck_after(1));
    }
    assert_false(is_stuck_after(3600));

    /* In a large cluster all exchanges are far apart. */
    lacks_end(peer_of(n1, n2));
    for (unsigned i = 1; i <= 3; i++)
        assert_int_equal(is_stuck_after(100), i == 3);

    /* Other authors hide it only for so long. */
    lacks_end(peer_of(n1, n2));
    for (unsigned i = 0; i <= 600; i++) {
        n1->pulls.pulled_ms = n1->now_ms;
        assert_int_equal(is_stuck_after(1), i == 600);
    }
}

/* The secret of a rival is withheld, and comes last in the keyring. */
GUARD(update_leads_to_a_secret_that_may_be_told)
{
    int error = GOSSIP_OK;

    halt(2);
    for (uint8_t i = 1; i <= 2; i++) {
        const struct gossip_cluster *cluster = make_renewed(world_cluster(halted_world), i);

        assert_int_equal(renewals_take(n1, &cluster->renewal, cluster->gate, &error),
                         GOSSIP_DATAGRAM_ACCEPTED);
    }
    n1->keyring.items[1]->is_withheld = false;
    OK(door_update(n1, peer_of(n1, n2)->number, n1->keyring.items[0], &elsewhere,
                   n1->records.hash));
    assert_int_equal(count_sent(n1, NULL, SENT_UPDATE), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(update_leads_to_a_secret_that_may_be_told),
        GUARD_TEST(member_is_absent_only_past_its_own_limit),
        GUARD_TEST(guest_was_long_away_by_its_own_limit),
        GUARD_TEST(only_newer_word_ends_an_absence),
        GUARD_TEST(saved_absence_is_never_longer_than_the_real_one),
        GUARD_TEST(no_absence_is_saved_of_a_member_that_is_alive),
        GUARD_TEST(small_right_removes_only_guests),
        GUARD_TEST(stored_eviction_by_the_small_right_still_counts),
        GUARD_TEST(member_cannot_hand_on_the_right_to_evict),
        GUARD_TEST(only_another_key_lifts_an_expiry),
        GUARD_TEST(eviction_needs_room_or_the_reserve),
        GUARD_TEST(part_of_an_eviction_cuts_only_its_span),
        GUARD_TEST(span_must_hold_the_entries_of_its_eviction),
        GUARD_TEST(lowest_cut_of_all_evictions_counts),
        GUARD_TEST(only_an_eviction_that_omits_a_certificate_voids_it),
        GUARD_TEST(record_of_a_revoked_member_raises_an_alarm),
        GUARD_TEST(certificate_that_the_eviction_names_is_not_late),
        GUARD_TEST(record_of_a_replaced_key_raises_an_alarm),
        GUARD_TEST(second_renewal_of_a_key_is_late_while_both_are_current),
        GUARD_TEST(only_the_whole_right_dismisses_an_alarm),
        GUARD_TEST(revocations_stay_fresh_across_a_restart),
        GUARD_TEST(own_revocation_is_never_fresh),
        GUARD_TEST(revocation_is_complete_when_each_member_has_shown_it),
        GUARD_TEST(old_key_or_secret_lets_no_stranger_in),
        GUARD_TEST(only_genuine_strangers_are_listed),
        GUARD_TEST(secret_is_withheld_until_the_evictions_are_here),
        GUARD_TEST(withheld_secret_is_not_saved),
        GUARD_TEST(new_node_withholds_the_secret_that_it_was_made_with),
        GUARD_TEST(identity_without_secrets_only_reads),
        GUARD_TEST(lists_end_the_wait_for_records),
        GUARD_TEST(events_and_pages_wait_for_the_records_of_a_peer_met_anew),
        GUARD_TEST(record_that_cannot_be_taken_does_not_withhold_a_secret_for_ever),
        GUARD_TEST(evicted_member_can_check_its_eviction_and_gets_no_secret),
        GUARD_TEST(only_the_right_hash_confirms_an_own_event),
        GUARD_TEST(member_is_overtaken_only_by_a_forced_floor),
        GUARD_TEST(cut_names_each_value_that_it_takes_back),
        GUARD_TEST(cut_counts_the_values_that_it_cannot_name),
        GUARD_TEST(events_that_never_come_are_called_stuck),
        GUARD_TEST(pause_is_not_taken_for_stuck),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
