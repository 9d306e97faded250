/*
 * Which addresses a node tries, tells and forgets. Each case tests one condition, in a halted world
 * (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/members/renewals.h"
#include "gossip/sync/contact/addresses.h"
#include "gossip/sync/contact/authentication.h"
#include "gossip/sync/contact/dialer.h"
#include "tests/core/halted.h"

static enum gossip_verdict name_address(enum message_kind kind, const uint8_t *id,
                                        struct gossip_address address)
{
    uint8_t entry[GOSSIP_ID_SIZE + ADDRESS_SIZE];
    uint8_t message[64];

    memcpy(entry, id, GOSSIP_ID_SIZE);
    address_write(&address, entry + GOSSIP_ID_SIZE);
    return tell(n2, n1, kind, message,
                wire_encode_addresses(&(struct wire_addresses){.entries = {entry, sizeof(entry)}},
                                      message, sizeof(message)));
}

GUARD(address_is_tried_only_if_it_can_help)
{
    enum {
        SOUND,
        NO_PORT,
        LINK_LOCAL,
        IS_ALIVE,
        IS_OUT,
        EITHER,
        UNKNOWN_NODE = EITHER,
        HAS_ANOTHER,
        CASES
    };

    for (int i = 0; is_case(i, 2 * CASES); i++) {
        int why = i % CASES;
        bool is_hearsay = i >= CASES;
        enum message_kind kind = is_hearsay ? MESSAGE_HEARSAY : MESSAGE_ADDRESSES;
        struct gossip_address address = {.ip = {why == LINK_LOCAL ? 0xfe : 0xfd, 0x80},
                                         .port = why != NO_PORT};
        const struct gossip_identity *member;
        size_t targets;

        halt(2);
        member = add_member(n1, 1, 0);
        if (why == IS_ALIVE)
            n1->peers.items[1]->state = GOSSIP_PEER_ALIVE;
        if (why == IS_OUT)
            give_removal(n1, by_cluster(), member->key);
        if (why == HAS_ANOTHER)
            name_address(kind, member->node, (struct gossip_address){.ip = {0xfd}, .port = 2});
        targets = n1->peers.target_count;
        assert_int_equal(name_address(kind, why == UNKNOWN_NODE ? n1->records.hash : member->node,
                                      address) == GOSSIP_DATAGRAM_MALFORMED,
                         why == NO_PORT);
        assert_int_equal(n1->peers.target_count - targets,
                         why == SOUND || (why >= EITHER && !is_hearsay));
    }
}

GUARD(peer_can_make_us_try_only_so_many_addresses)
{
    size_t targets;

    halt(2);
    targets = n1->peers.target_count;
    for (int port = 1; port < 2 * GOSSIP_TOLD_MAX; port++)
        name_address(MESSAGE_ADDRESSES, n1->records.hash,
                     (struct gossip_address){.ip = {0xfd}, .port = (uint16_t)port});
    assert_in_range(n1->peers.target_count - targets, GOSSIP_TOLD_MAX - 1, GOSSIP_TOLD_MAX + 1);

    /* It says once where others reach it. */
    name_address(MESSAGE_ADDRESSES, n2->identity->node,
                 (struct gossip_address){.ip = {0xfd}, .port = 1});
    name_address(MESSAGE_ADDRESSES, n2->identity->node,
                 (struct gossip_address){.ip = {0xfd}, .port = 2});
    assert_int_equal(peer_of(n1, n2)->advertised.port, 1);
}

GUARD(naming_an_address_again_brings_it_no_more_hellos)
{
    const struct gossip_address address = {.ip = {0xfd}, .port = 1};

    halt(2);
    for (size_t i = 0; i < 8; i++) {
        name_address(MESSAGE_ADDRESSES, n1->records.hash, address);
        OK(dialer_time(n1));
        pass(n1, n1->options.period_ms);
    }
    assert_int_equal(count_sent(n1, nullptr, SENT_HELLO), GOSSIP_HELLOS_TOLD);
}

/* A hello back is the second try. With the oldest secret it would cost an update for each renewal.
 */
GUARD(hellos_try_the_secret_before_the_oldest)
{
    static const uint32_t generations[] = {4, 3, 0, 4, 2, 0, 4, 1, 0, 4, 3};
    const struct gossip_cluster *cluster;
    int error = GOSSIP_OK;

    halt(1);
    cluster = world_newest_key(halted_world);
    for (uint8_t i = 1; i <= 4; i++) {
        cluster = make_renewed(cluster, i);
        assert_int_equal(renewals_take(n1, &cluster->renewal, cluster->gate, &error),
                         GOSSIP_DATAGRAM_ACCEPTED);
    }
    for (unsigned i = 0; i < sizeof(generations) / sizeof(*generations); i++)
        assert_int_equal(authentication_choose(n1, i)->renewal.generation, generations[i]);
}

/* How many of so many slow rounds ask where a member is. */
static size_t count_asks(size_t rounds)
{
    size_t count = 0;

    n1->pace.addresses_interval_ms = GOSSIP_HELLO_MAX_MS;
    for (size_t i = 0; i < rounds; i++) {
        lose_mail();
        OK(addresses_ask(n1));
        count += count_sent(n1, n2, MESSAGE_ADDRESSES);
    }
    return count;
}

GUARD(new_member_is_sought_until_an_address_is_told)
{
    for (int is_told = 0; is_case(is_told, 2); is_told++) {
        const uint8_t *member;
        struct peer *peer;

        halt(2);
        member = add_member(n1, 1, 0)->node;
        peer = n1->peers.items[peers_find_node(&n1->peers, member)];
        peer->reported.fresh_ms = UINT64_MAX;
        if (is_told)
            name_address(MESSAGE_ADDRESSES, member,
                         (struct gossip_address){.ip = {0xfd}, .port = 1});
        assert_int_equal(peer->sought > 0, is_told);
        if (is_told)
            continue;
        assert_int_equal(count_asks(8), 8);
        assert_in_range(count_asks(100), 1, 99);
    }
}

GUARD(members_whose_saved_addresses_are_confirmed_take_turns)
{
    enum { CONFIRMED, NOT_TOLD, HAVE_MOVED, HAVE_RESTARTED, STILL_EAGER, CASES, MEMBERS = 6 };

    for (int why = 0; is_case(why, CASES); why++) {
        halt(2);
        for (uint8_t i = 1; i <= (uint8_t)MEMBERS; i++) {
            const struct gossip_address saved = {.ip = {0xfd}, .port = i};
            const uint8_t *member = add_member(n1, i, 0)->node;
            struct peer *peer = n1->peers.items[peers_find_node(&n1->peers, member)];

            peer->reported.fresh_ms = UINT64_MAX;
            OK(dialer_add(n1, &saved, peer->number, TARGET_STORED));
            if (why != NOT_TOLD)
                name_address(MESSAGE_ADDRESSES, member, saved);
            if (why == HAVE_MOVED)
                name_address(MESSAGE_ADDRESSES, member,
                             (struct gossip_address){.ip = {0xfd, 1}, .port = i});
            peer->reported.boot = why == HAVE_RESTARTED;
        }
        n1->pace.addresses_interval_ms = GOSSIP_HELLO_MAX_MS - (why == STILL_EAGER);
        OK(addresses_ask(n1));
        assert_int_equal(last_sent(n1, n2, MESSAGE_ADDRESSES).size / GOSSIP_ID_SIZE,
                         why == CONFIRMED ? 1 : MEMBERS);
    }
}

static void add_saved(uint32_t count, bool have_left)
{
    for (uint32_t i = 0; i < count; i++) {
        struct certificate certificate = {.key = {0, (uint8_t)(i >> 8), (uint8_t)i},
                                          .node = {1, (uint8_t)(i >> 8), (uint8_t)i}};
        uint32_t number;

        OK(peers_add(&n1->peers, &certificate, &number));
        n1->peers.items[number]->saved =
            (struct gossip_address){.ip = {0xfd}, .port = (uint16_t)(i + 1)};
        n1->peers.items[number]->has_left = have_left;
    }
}

GUARD(former_members_take_no_place_from_present_ones)
{
    for (int have_left = 0; is_case(have_left, 2); have_left++) {
        halt(2);
        n1->peers.target_count = 0;
        add_saved(TARGETS_MAX + 9, have_left);
        OK(dialer_add_saved(n1));
        assert_int_equal(n1->peers.target_count, have_left ? 1 : TARGETS_MAX);
        assert_int_equal(n1->dialer.left_out, have_left ? 0 : 10);
    }
    /* One leaves while the node runs. */
    halt(2);
    add_saved(TARGETS_MAX, false);
    OK(dialer_add_saved(n1));
    assert_int_equal(dialer_try(n1, NO_PEER, &(struct gossip_address){.port = 9}),
                     GOSSIP_ERR_LIMIT);
    n1->peers.items[1]->has_left = true;
    OK(dialer_try(n1, NO_PEER, &(struct gossip_address){.port = 9}));
}

GUARD(full_table_of_addresses_does_not_stop_the_node)
{
    struct gossip_address address = {.ip = {0xfd}};
    const uint8_t *member;
    struct target *target;

    halt(2);
    member = add_member(n1, 1, 0)->node;
    do
        address.port++;
    while (targets_add(&n1->peers, &address, NO_PEER, n1->now_ms, 1, &target) == GOSSIP_OK);
    assert_int_equal(name_address(MESSAGE_ADDRESSES, member, address), GOSSIP_DATAGRAM_NO_ROOM);
    assert_int_equal(name_address(MESSAGE_HEARSAY, member, address), GOSSIP_DATAGRAM_NO_ROOM);
}

GUARD(addresses_of_many_members_fit_a_datagram)
{
    halt(2);
    for (uint8_t i = 0; i < 70; i++)
        add_member(n1, i, 0);
    OK(addresses_ask(n1));
    assert_in_range(last_sent(n1, n2, MESSAGE_ADDRESSES).size, 32 * GOSSIP_ID_SIZE,
                    33 * GOSSIP_ID_SIZE);
    for (size_t i = 1; i < n1->peers.count; i++) {
        peer_note_alive(&n1->peers, n1->peers.items[i], n1->now_ms);
        n1->peers.items[i]->address = (struct gossip_address){.ip = {0xfd}, .port = 1};
    }
    OK(addresses_introduce(n1, 0));
    assert_in_range(last_sent(n1, n2, MESSAGE_ADDRESSES).size, 30 * (GOSSIP_ID_SIZE + ADDRESS_SIZE),
                    31 * (GOSSIP_ID_SIZE + ADDRESS_SIZE));
}

GUARD(hearsay_is_not_passed_on)
{
    for (int is_hearsay = 0; is_case(is_hearsay, 2); is_hearsay++) {
        const struct gossip_identity *member;
        uint8_t ids[60][GOSSIP_ID_SIZE];
        uint8_t message[GOSSIP_PLAIN_MAX];

        halt(2);
        member = add_member(n1, 1, 0);
        name_address(is_hearsay ? MESSAGE_HEARSAY : MESSAGE_ADDRESSES, member->node,
                     (struct gossip_address){.ip = {0xfd}, .port = 1});

        /* However often a node is asked for, the answer fits a datagram. */
        for (size_t i = 0; i < 60; i++)
            memcpy(ids[i], i == 0 ? n1->records.hash : member->node, GOSSIP_ID_SIZE);
        tell(n2, n1, MESSAGE_ADDRESSES, message,
             wire_encode_addresses(&(struct wire_addresses){.ask = {ids[0], sizeof(ids)}}, message,
                                   sizeof(message)));
        assert_int_equal(count_sent(n1, n2, MESSAGE_HEARSAY), !is_hearsay);
        if (!is_hearsay)
            assert_true(last_sent(n1, n2, MESSAGE_HEARSAY).size > GOSSIP_PLAIN_MAX / 2);
    }
}

GUARD(own_event_wakes_only_addresses_that_were_proven_or_configured)
{
    enum {
        CONFIGURED,
        PROVEN,
        OFTEN_BUT_CUT_OFF,
        WOKEN,
        ONLY_HEARD_OF = WOKEN,
        IS_SELF,
        IS_OUT,
        IS_ABSENT,
        TOO_SOON,
        TOO_OFTEN,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        bool is_often = why == TOO_OFTEN || why == OFTEN_BUT_CUT_OFF;
        struct target *target;

        halt(1);
        add_member(n1, 1, 0);
        OK(targets_add(&n1->peers, &(struct gossip_address){.ip = {0xfd}, .port = 1}, 0,
                       n1->now_ms + STORY_HOUR_MS, STORY_MINUTE_MS, &target));
        target->configured = why == CONFIGURED;
        target->kept = why != CONFIGURED && why != ONLY_HEARD_OF;
        target->is_self = why == IS_SELF;
        n1->peers.items[0]->end = why == IS_OUT ? n1->records.items[0] : nullptr;
        n1->peers.items[0]->absence.before_ms = why == IS_ABSENT ? ABSENT_MS : 0;
        if (why == TOO_OFTEN) {
            add_member(n1, 2, 0);
            n1->peers.items[1]->address.port = 2;
            peer_note_alive(&n1->peers, n1->peers.items[1], n1->now_ms);
        }
        for (int i = 0; i < (is_often ? 5 : why == TOO_SOON); i++) {
            pass(n1, n1->options.period_ms);
            dialer_wake(n1);
            target->due_ms = n1->now_ms + STORY_HOUR_MS;
        }
        pass(n1, (1 + is_often) * n1->options.period_ms - (why == TOO_SOON));
        OK(try_publish(n1, nullptr, 1));
        assert_int_equal(target->due_ms == n1->now_ms, why < WOKEN);
    }
}

GUARD(own_event_wakes_three_addresses_at_most)
{
    struct gossip_address address = {.ip = {0xfd}};

    halt(1);
    for (address.port = 1; address.port <= 5; address.port++) {
        struct target *target;

        OK(targets_add(&n1->peers, &address, NO_PEER, n1->now_ms + STORY_HOUR_MS, STORY_MINUTE_MS,
                       &target));
        target->configured = true;
    }
    pass(n1, n1->options.period_ms);
    put(n1, nullptr);
    assert_int_equal(count_sent(n1, nullptr, SENT_HELLO), 3);
}

GUARD(only_the_address_of_an_expired_guest_is_forgotten)
{
    enum { EXPIRED, LASTS, NOT_EXPIRED, NOT_TRIED, CONFIGURED, URGENT, CUT_OFF, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct target *target;

        halt(1);
        add_member(n1, 1, why == LASTS ? 0 : 100 << EXPIRY_SHIFT);
        OK(targets_add(&n1->peers, &(struct gossip_address){.ip = {0xfd}, .port = 1}, 0, n1->now_ms,
                       STORY_MINUTE_MS, &target));
        target->kept = true;
        target->configured = why == CONFIGURED;
        target->urgent = why == URGENT;
        target->tries = why != NOT_TRIED;
        n1->peers.items[0]->absence.before_ms = why == NOT_EXPIRED ? 0 : ABSENT_MS;
        add_member(n1, 2, 0);
        n1->peers.items[1]->state = why == CUT_OFF ? GOSSIP_PEER_SILENT : GOSSIP_PEER_ALIVE;
        OK(dialer_time(n1));
        assert_int_equal(count_sent(n1, nullptr, SENT_HELLO), why != EXPIRED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(address_is_tried_only_if_it_can_help),
        GUARD_TEST(peer_can_make_us_try_only_so_many_addresses),
        GUARD_TEST(naming_an_address_again_brings_it_no_more_hellos),
        GUARD_TEST(hellos_try_the_secret_before_the_oldest),
        GUARD_TEST(new_member_is_sought_until_an_address_is_told),
        GUARD_TEST(members_whose_saved_addresses_are_confirmed_take_turns),
        GUARD_TEST(former_members_take_no_place_from_present_ones),
        GUARD_TEST(full_table_of_addresses_does_not_stop_the_node),
        GUARD_TEST(addresses_of_many_members_fit_a_datagram),
        GUARD_TEST(hearsay_is_not_passed_on),
        GUARD_TEST(own_event_wakes_only_addresses_that_were_proven_or_configured),
        GUARD_TEST(own_event_wakes_three_addresses_at_most),
        GUARD_TEST(only_the_address_of_an_expired_guest_is_forgotten),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
