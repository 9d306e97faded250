/*
 * Records that come after a revocation, and when a revocation is complete. Each case tests one
 * condition, in a halted world (halted.h).
 */
#include "gossip/members/revocations.h"
#include "gossip/members/standing.h"
#include "tests/core/halted.h"
#include "tests/core/halted_members.h"

/* n1 has the same records as a peer, so its revocations are fresh no more. */
static void settle(void)
{
    OK(revocations_note_same(n1, peer_of(n1, n2)));
}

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
        const struct gossip_identity *last = nullptr;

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(record_of_a_revoked_member_raises_an_alarm),
        GUARD_TEST(certificate_that_the_eviction_names_is_not_late),
        GUARD_TEST(record_of_a_replaced_key_raises_an_alarm),
        GUARD_TEST(second_renewal_of_a_key_is_late_while_both_are_current),
        GUARD_TEST(only_the_whole_right_dismisses_an_alarm),
        GUARD_TEST(revocations_stay_fresh_across_a_restart),
        GUARD_TEST(own_revocation_is_never_fresh),
        GUARD_TEST(revocation_is_complete_when_each_member_has_shown_it),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
