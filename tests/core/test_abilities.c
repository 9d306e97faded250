/* What a peer of each version can do, also while its version is unknown. Campaigns have only one
 * version, so they cannot show this. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/membership.h"
#include "gossip/state/abilities.h"
#include "gossip/state/peers.h"

static void check_peer(const struct peer *peer)
{
    uint32_t version = peer->holdings.version;
    bool is_before_3 = version != 0 && version < GOSSIP_VERSION_NUMBER(0, 3, 0);
    bool is_before_4 = version != 0 && version < GOSSIP_VERSION_NUMBER(0, 4, 0);
    bool ignores_us = !peer->acks && !peer->searches && peer->reporter.unanswered >= 12;

    assert_int_equal(peer_can(peer, CAN_ACK), !is_before_3);
    assert_int_equal(peer_can(peer, CAN_READ_SIGNED_ARCHIVES), !is_before_3);
    assert_int_equal(peer_can(peer, CAN_REPORT), version != 0 ? !is_before_3 : !ignores_us);
    assert_int_equal(peer_can(peer, CAN_MEND_PRUNED_FORKS),
                     version != 0 ? !is_before_4 : peer->searches);
    assert_int_equal(peer_can(peer, CAN_ROUTE), !is_before_4);
    assert_int_equal(peer_can(peer, CAN_READ_LIMITS), !is_before_4);
    assert_int_equal(peer_can(peer, CAN_READ_SHORT_TOKENS), !is_before_4);
    assert_int_equal(peer_can(peer, CAN_SEARCH_RECORDS), peer->searches);
    assert_int_equal(peer_can(peer, CAN_PROBE_BEFORE_VOUCHING), peer->searches);
    assert_int_equal(peer_can(peer, CAN_TELL_OF_NEWCOMERS), peer->searches);
    assert_int_equal(peer_can(peer, CAN_REOPEN_PATHS), peer->searches);
}

static void test_each_version_with_each_sign(void **state)
{
    (void)state;
    for (uint32_t minor = 0; minor <= 5; minor++) {
        for (unsigned signs = 0; signs < 8; signs++)
            check_peer(&(struct peer){.holdings.version = GOSSIP_VERSION_NUMBER(0, minor, 0),
                                      .searches = (signs & 1) != 0,
                                      .acks = (signs & 2) != 0,
                                      .reporter.unanswered = signs & 4 ? 12 : 11});
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_version_with_each_sign),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
