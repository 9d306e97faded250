/*
 * The invitations of a whole node. Each case tests one condition.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <fcntl.h>
#include <ftw.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "cmd/server/server.h"
#include "cmd/verbs/client/node_directory.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"
#include "tests/cmd/server_fixture.h"
#include "tests/support/scratch.h"
#include "tests/support/skipped_time.h"
#include "transport/address.h"

static struct invite_line invite(const char *terms, const char *key)
{
    struct invite_line line;
    char request[128];
    const char *body;

    snprintf(request, sizeof(request), "POST /v1/invitations?%s", terms);
    assert_int_equal(ask_over(dial("a"), request, "Accept: text/plain\r\n", key), 200);
    body = strstr(answered, "\r\n\r\n") + 4;
    assert_null(invite_line_read(body, strlen(body), &line));
    return line;
}

static struct invitation *last_invitation(void)
{
    struct invite_book *book = inviter_book(server->inviter);

    return &book->items[book->count - 1];
}

static struct grant granted;

/* The keys come from numbers; old is 0 unless the new key replaces that one. */
static enum invite_outcome join(const struct invite_line *line, uint8_t key, uint8_t old)
{
    uint8_t request[INVITE_DATAGRAM_SIZE];
    struct gossip_datagram datagram = {.data = request, .size = sizeof(request)};
    struct gossip_identity *keys[2];
    struct gossip_transport *udp;
    enum invite_outcome outcome = INVITE_OUTCOMES;
    char name[8];

    for (size_t i = 0; i < 2; i++)
        assert_int_equal(identity_begin(gossip_crypto_sodium(),
                                        (uint8_t[GOSSIP_SEED_SIZE]){i == 0 ? key : old}, &keys[i]),
                         GOSSIP_OK);
    memcpy(keys[1]->cluster, server->identity->cluster, GOSSIP_KEY_SIZE);
    snprintf(name, sizeof(name), "m%u", key);
    assert_int_equal(invite_write_request(line, keys[0], name, old ? keys[1] : nullptr, 0, request),
                     GOSSIP_OK);
    assert_int_equal(gossip_udp_open("127.0.0.1:0", nullptr, 0, &udp), GOSSIP_OK);
    server->transport->ops->address(server->transport, &datagram.address);
    skipped_ms += 100; /* The inviter limits its rate. */
    udp->ops->send(udp, &datagram, 1);
    for (unsigned i = 0; outcome == INVITE_OUTCOMES && i < TURNS_MAX; i++) {
        assert_int_equal(gossip_server_run(server, TURN_MS), 1);
        if (udp->ops->receive(udp, &datagram, 1) == 1)
            assert_true(invite_read_answer(&datagram, line, keys[0], &outcome, &granted));
    }
    gossip_transport_close(udp);
    gossip_identity_destroy(keys[0]);
    gossip_identity_destroy(keys[1]);
    return outcome;
}

/* Counts a use for a key, as if the node had then ended before the admission. */
static void use_for(uint8_t key)
{
    struct gossip_identity *identity;

    assert_int_equal(
        identity_begin(gossip_crypto_sodium(), (uint8_t[GOSSIP_SEED_SIZE]){key}, &identity),
        GOSSIP_OK);
    assert_true(book_use(inviter_book(server->inviter), last_invitation(), identity->key));
    gossip_identity_destroy(identity);
}

static void test_counted_use_is_for_one_key_and_ends(void **)
{
    struct invite_line line;

    assert_int_equal(start(""), GOSSIP_OK);
    line = invite("", "");
    use_for(1);
    assert_int_equal(start(""), GOSSIP_OK);
    assert_int_equal(join(&line, 2, 0), INVITE_USED_UP);
    assert_int_equal(join(&line, 1, 0), INVITE_ADMITTED);
    assert_int_equal(last_invitation()->used, 1);

    line = invite("", "");
    use_for(2);
    assert_true(book_revoke(inviter_book(server->inviter), last_invitation()));
    assert_int_not_equal(join(&line, 2, 0), INVITE_ADMITTED);

    line = invite("", "");
    use_for(2);
    pass(60 * (uint64_t)MINUTE_MS);
    assert_int_not_equal(join(&line, 2, 0), INVITE_ADMITTED);

    /* A clock that is set back opens nothing again. */
    line = invite("uses=2", "");
    use_for(2);
    pass(60 * (uint64_t)MINUTE_MS);
    last_invitation()->until_ms += 60 * (uint64_t)MINUTE_MS;
    assert_int_equal(join(&line, 2, 0), INVITE_LATE);
}

static void test_what_the_book_cannot_save(void **)
{
    struct invite_line line;

    assert_int_equal(start(""), GOSSIP_OK);
    line = invite("", "");
    assert_int_equal(mkdir("a/invitations.new", 0700), 0);
    assert_int_equal(join(&line, 1, 0), INVITE_UNABLE);
    assert_int_equal(gossip_peer_count(server->gossip), 0);
    assert_false(book_revoke(inviter_book(server->inviter), last_invitation()));
    pass(1000);
    assert_in_range(inviter_timeout_ms(server->inviter), 0, 1000);
    assert_int_equal(rmdir("a/invitations.new"), 0);
    pass(1000);
    assert_int_equal(start(""), GOSSIP_OK);
    assert_int_equal(join(&line, 1, 0), INVITE_REVOKED);
}

static void test_guest_stays_a_guest(void **)
{
    struct invite_line line;

    assert_int_equal(start(""), GOSSIP_OK);
    assert_int_equal(ask("a", "POST /v1/invitations?rights=all"), 400);
    assert_int_equal(ask_over(dial("a"), "POST /v1/invitations", "", "no key"), 400);
    assert_int_equal(inviter_book(server->inviter)->count, 0);
    line = invite("expire_after_ms=3599001&rights=admit", "");
    assert_int_equal(join(&line, 1, 0), INVITE_ADMITTED);
    assert_int_equal(granted.certificate.rights, GOSSIP_EXPIRE_AFTER(3600) | GOSSIP_RIGHT_ADMIT);
    line = invite("", "");
    assert_int_equal(join(&line, 2, 1), INVITE_ADMITTED);
    assert_int_equal(granted.certificate.rights, GOSSIP_EXPIRE_AFTER(3600));
    line = invite("expire_after_ms=60000", "");
    assert_int_equal(join(&line, 3, 2), INVITE_ADMITTED);
    assert_int_equal(granted.certificate.rights, GOSSIP_EXPIRE_AFTER(60));
}

static void test_given_key_serves_only_its_invitations(void **)
{
    char key[GOSSIP_IDENTITY_TEXT_MAX] = "";
    int file = open("a/cluster.key", O_RDONLY);
    struct invite_line without;
    struct invite_line with;

    assert_true(read(file, key, sizeof(key) - 1) > 0);
    close(file);
    assert_int_equal(start(""), GOSSIP_OK);
    without = invite("rights=evict", "");
    assert_int_equal(unlink("a/cluster.key"), 0);
    with = invite("rights=evict", key);
    pass(10 * (uint64_t)MINUTE_MS);
    assert_int_equal(join(&without, 1, 0), INVITE_UNABLE);
    assert_int_equal(join(&with, 1, 0), INVITE_ADMITTED);

    /* The node holds the key for a minute more, in case its answer is lost. */
    pass(MINUTE_MS / 2);
    assert_int_equal(join(&with, 1, 0), INVITE_ADMITTED);
    pass(MINUTE_MS / 2);
    assert_int_equal(join(&with, 1, 0), INVITE_UNABLE);

    /* Nor does the key of another cluster stay. */
    assert_int_equal(create("b"), 1);
    file = open("b/cluster.key", O_RDONLY);
    with = invite("rights=evict", key);
    memset(key, 0, sizeof(key));
    assert_true(read(file, key, sizeof(key) - 1) > 0);
    close(file);
    assert_int_equal(ask_over(dial("a"), "POST /v1/invitations", "", key), 403);
    assert_int_equal(join(&with, 2, 0), INVITE_ADMITTED);
}

static void test_given_key_is_of_no_use_after_a_renewal(void **)
{
    char key[GOSSIP_IDENTITY_TEXT_MAX];
    struct gossip_cluster *cluster;
    struct gossip_cluster *next;
    struct invite_line line;

    assert_int_equal(directory_cluster("a/cluster.key", &cluster), EXIT_OK);
    gossip_cluster_to_text(cluster, key);
    assert_int_equal(start(""), GOSSIP_OK);
    line = invite("rights=evict", key);
    assert_int_equal(gossip_cluster_create_next(cluster, gossip_system_time(), &next), GOSSIP_OK);
    assert_int_equal(gossip_renew_cluster(server->gossip, next, false), GOSSIP_OK);
    assert_int_equal(join(&line, 1, 0), INVITE_UNABLE);
    assert_int_equal(last_invitation()->used, 0);
    gossip_cluster_destroy(next);
    gossip_cluster_destroy(cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_counted_use_is_for_one_key_and_ends, enter, leave),
        cmocka_unit_test_setup_teardown(test_what_the_book_cannot_save, enter, leave),
        cmocka_unit_test_setup_teardown(test_guest_stays_a_guest, enter, leave),
        cmocka_unit_test_setup_teardown(test_given_key_serves_only_its_invitations, enter, leave),
        cmocka_unit_test_setup_teardown(test_given_key_is_of_no_use_after_a_renewal, enter, leave),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
