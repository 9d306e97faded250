/*
 * Who may get in, and who is told a secret. Each case tests one condition, in a halted world
 * (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/members/renewals.h"
#include "gossip/sync/contact/authentication.h"
#include "gossip/sync/contact/refuse.h"
#include "gossip/sync/fetch/records_first.h"
#include "gossip/sync/send/flow.h"
#include "tests/core/halted.h"
#include "tests/core/halted_members.h"

/* No node may have the secret any more, and an idle node must be quiet. */
GUARD(lost_secret_is_asked_for_less_and_less)
{
    const struct gossip_cluster *renewed;
    size_t asked = 0;
    int error = GOSSIP_OK;

    halt(2);
    renewed = make_renewed(world_cluster(halted_world), 1);
    assert_int_equal(renewals_take(n1, &renewed->renewal, nullptr, &error),
                     GOSSIP_DATAGRAM_ACCEPTED);
    for (unsigned seconds = 0; seconds < 1200; seconds += 2) {
        lose_mail();
        OK(authentication_review(n1, peer_of(n1, n2)->number));
        assert_true(seconds > 6 || count_sent(n1, n2, MESSAGE_RENEWALS_ASK) == 1);
        asked += seconds >= 600 ? count_sent(n1, n2, MESSAGE_RENEWALS_ASK) : 0;
        pass(n1, 2 * STORY_SECOND_MS);
    }
    assert_int_equal(asked, 5);
}

static const struct gossip_address elsewhere = {.ip = {0xfd, 9}, .port = 9};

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
    if (issuer != nullptr)
        hello.issuer = (struct wire_bytes){issuer->bytes, issuer->size};
    size = greeting_write(n1->crypto, from, DATAGRAM_HELLO, &hello, nullptr, data);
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
        assert_int_equal(say_hello(caller, &certificate, nullptr,
                                   cases[i].has_new_secret ? cluster->gate : caller->gate),
                         cases[i].is_accepted ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_REFUSED);
        assert_int_equal(count_sent(n1, nullptr, SENT_WELCOME), cases[i].answer == SENT_WELCOME);
        assert_int_equal(count_sent(n1, nullptr, SENT_UPDATE), cases[i].answer == SENT_UPDATE);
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
    say_hello(first, &certificate, nullptr, first->gate);
    issuer = make_identity(world_cluster(halted_world), 99, GOSSIP_RIGHT_ADMIT);
    certificate = certify(identity_signer(issuer), first->key, GUEST);
    say_hello(first, &certificate, nullptr, first->gate);
    assert_int_equal(n1->lasting.start.refused.count, 0);
    say_hello(first, &certificate, &issuer->certificate, first->gate);
    assert_int_equal(n1->lasting.start.refused.count, 1);
    assert_int_equal(n1->lasting.start.refused.items[0].expiry, GUEST);

    for (size_t i = 1; i <= STRANGERS_MAX; i++) {
        pass(n1, 100);
        say_hello(first, &certificate, &issuer->certificate, first->gate);
        caller = outsider((uint8_t)i);
        say_hello(caller, &caller->certificate, nullptr, caller->gate);
    }
    assert_int_equal(count_notices(n1, GOSSIP_NOTICE_STRANGER), STRANGERS_MAX + 1);
    assert_int_equal(n1->lasting.start.refused.count, STRANGERS_MAX);
    assert_memory_equal(n1->lasting.start.refused.items[0].key, first->key, GOSSIP_KEY_SIZE);
    assert_memory_equal(n1->lasting.start.refused.items[1].key, caller->key, GOSSIP_KEY_SIZE);
}

static bool tells_secret(struct gossip_node *to)
{
    OK(authentication_tell(n1, peer_of(n1, to)->number, 1));
    return last_sent(n1, to, MESSAGE_RENEWALS).data[RENEWAL_SIZE] != 0;
}

/* n2 tells n1 a new secret. n2 has a record that n1 lacks. */
static const struct gossip_cluster *learn_secret(void)
{
    const struct gossip_cluster *cluster;

    halt(3);
    give_removal(n2, by_cluster(), n3->identity->key);
    cluster = renew(n2, world_cluster(halted_world), 1);
    OK(authentication_tell(n2, peer_of(n2, n1)->number, 1));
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
    assert_true(authentication_is_current(n1, n1->keyring.items[0]));
    assert_int_equal(renewals_wanted(n1), 1);
    OK(authentication_update(n1, peer_of(n1, n3)->number, n1->keyring.items[0], &elsewhere,
                             cluster->gate));
    assert_int_equal(count_sent(n1, nullptr, SENT_UPDATE), 0);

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
    OK(authentication_tell(n3, peer_of(n3, n1)->number, 1));
    carry(n3, n1, MESSAGE_RENEWALS);
    exchange(n1, n3);
    assert_true(entry->is_withheld);

    give_removal(n1, by_cluster(), n3->identity->key);
    exchange(n1, n2);
    assert_true(tells_secret(n2));
    assert_false(tells_secret(n3));
    assert_false(authentication_is_current(n1, n1->keyring.items[0]));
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
    OK(records_first_note_same(node, &(struct peer){.records_first.passes = 1}));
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
        struct gossip_node *node = nullptr;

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
    put(n2, nullptr);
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
    OK(authentication_tell(n2, 0, 1));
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
        assert_int_equal(authentication_newest(n2)->renewal.generation, 0);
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
    OK(authentication_update(n1, peer_of(n1, n2)->number, n1->keyring.items[0], &elsewhere,
                             n1->records.hash));
    assert_int_equal(count_sent(n1, nullptr, SENT_UPDATE), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(lost_secret_is_asked_for_less_and_less),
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
        GUARD_TEST(update_leads_to_a_secret_that_may_be_told),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
