/*
 * For how long a member has been away, and what is saved of that. Each case tests one condition, in
 * a halted world (halted.h).
 */
#include "gossip/members/absence.h"
#include "gossip/members/holdings.h"
#include "tests/core/halted.h"
#include "tests/core/halted_members.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(member_is_absent_only_past_its_own_limit),
        GUARD_TEST(guest_was_long_away_by_its_own_limit),
        GUARD_TEST(only_newer_word_ends_an_absence),
        GUARD_TEST(saved_absence_is_never_longer_than_the_real_one),
        GUARD_TEST(no_absence_is_saved_of_a_member_that_is_alive),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
