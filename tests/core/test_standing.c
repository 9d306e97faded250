/*
 * Who may put others out, and what an eviction cuts. Each case tests one condition, in a halted
 * world (halted.h).
 */
#include "gossip/members/absence.h"
#include "gossip/members/cuts.h"
#include "gossip/members/members.h"
#include "gossip/members/standing.h"
#include "tests/core/halted.h"
#include "tests/core/halted_members.h"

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
    eviction_make(n1->crypto, &signer, n2->identity->key, nullptr, 0, &eviction);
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
    constexpr int COUNT = GOSSIP_EVICTION_EPOCHS_MAX + 1;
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
        assert_int_equal(member_of(n1, member)->end != nullptr, why == EVICTED);
        assert_int_equal(member_of(n1, issuer)->end != nullptr, why != OTHER_IS_EVICTED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(small_right_removes_only_guests),
        GUARD_TEST(stored_eviction_by_the_small_right_still_counts),
        GUARD_TEST(member_cannot_hand_on_the_right_to_evict),
        GUARD_TEST(only_another_key_lifts_an_expiry),
        GUARD_TEST(eviction_needs_room_or_the_reserve),
        GUARD_TEST(part_of_an_eviction_cuts_only_its_span),
        GUARD_TEST(span_must_hold_the_entries_of_its_eviction),
        GUARD_TEST(lowest_cut_of_all_evictions_counts),
        GUARD_TEST(only_an_eviction_that_omits_a_certificate_voids_it),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
