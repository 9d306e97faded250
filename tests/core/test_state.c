/*
 * The node's own state: what outlives a node that is made again, and that each check of the state
 * notices a broken rule.
 */
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "gossip/library/disk/rebuild.h"
#include "gossip/library/service.h"
#include "gossip/state/targets.h"
#include "gossip/sync/send/flow.h"
#include "tests/core/halted.h"

static void fill_lasting(struct lasting *ret_copy)
{
    n1->lasting.marks = 7;
    n1->lasting.above[GOSSIP_BUDGET_BYTES] = 8;
    n1->lasting.start.was_away = !n1->lasting.start.was_away;
    n1->lasting.start.was_set_back = true;
    n1->lasting.start.refused.count = 1;
    n1->lasting.start.ms--;
    memcpy(ret_copy, &n1->lasting, sizeof(*ret_copy));
}

GUARD(lasting_outlives_the_node)
{
    struct lasting before;

    halt(2);
    fill_lasting(&before);
    assert_memory_equal(&reload(n1)->lasting, &before, sizeof(before));
}

GUARD(failed_rebuild_leaves_lasting_as_it_was)
{
    struct lasting before;
    struct gossip *gossip;

    halt(2);
    gossip = world_gossip(halted_world, 0);
    fill_lasting(&before);
    gossip->options.identity = n2->identity;
    assert_int_equal(rebuild_node(gossip), GOSSIP_ERR_FOREIGN);
    gossip->options.identity = n1->identity;
    assert_ptr_equal(gossip->node, n1);
    assert_memory_equal(&reload(n1)->lasting, &before, sizeof(before));
}

constexpr int RULES = 29;

/* Breaks one rule, at the last peer or author. RULES breaks none. */
static void break_rule(int rule)
{
    struct peer *peer = n1->peers.items[n1->peers.count - 1];
    struct author *author = n1->authors.items[n1->authors.count - 1];

    switch (rule) {
    case 0: /* Nobody has stirred the peer. */
        peer->pull =
            (struct pull){.open = true, .wants = peer->pull.wants, .deadline_ms = n1->now_ms + 1};
        break;
    case 1:
        peer->exchange = EXCHANGE_WANTED;
        break;
    case 2:
        peer->state = GOSSIP_PEER_SILENT;
        peer->in_step = true;
        break;
    case 3:
        peer->has_boot = false;
        break;
    case 4:
        peer->presence.verdict_ms = n1->now_ms;
        break;
    case 5:
        n1->inquiries = (struct inquiries){.items = {{.low = 1, .high = 1}}, .count = 1};
        break;
    case 6:
        n1->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
        break;
    case 7:
        n1->reissue.fetching++;
        break;
    case 8:
        n1->reissue.waiting_bytes++;
        break;
    case 9:
        n1->floor.stage = FLOOR_FILLING;
        break;
    case 10:
        peer->holdings.gap.state = GOSSIP_GAP_WAITING;
        break;
    case 11:
        flow_of(n1, peer)->pushes++;
        break;
    case 12:
        n1->gathered = (struct spread_gathered){.author = n1->self, .first = 9};
        break;
    case 13:
        gossip_vclock_set(&n1->have, author->stored.number, 9);
        break;
    case 14:
        author->tail.seq++;
        break;
    case 15:
        author->stored.floor = 1;
        break;
    case 16:
        author->diverged = 1;
        break;
    case 17:
        gossip_vclock_set(&peer->holdings.clock, author->stored.number, 9);
        break;
    case 18:
        peer->holdings.revocations++;
        break;
    case 19:
        n1->revocations.alarms++;
        break;
    case 20:
        n1->peers.out_count++;
        break;
    case 21:
        n1->peers.targets[0].urgent = true;
        n1->peers.target_due_ms = UINT64_MAX;
        break;
    case 22:
        peer->presence.heard = false;
        break;
    case 23:
        peer->presence.suspicion = SUSPICION_CONFIRMING;
        break;
    case 24:
        peer->presence.vouched_ms = n1->now_ms + 1;
        break;
    case 25:
        peer->reported.heard_ms = n1->now_ms + 1;
        break;
    case 26:
        peer->reported = (struct reported){.heard_ms = 1, .informant = peer->number};
        break;
    case 27:
        n1->readiness.stage = n1->readiness.saved = FILL_BEGUN;
        break;
    case 28:
        n1->readiness.reason = LACKING_PEER_AHEAD;
        break;
    default:
        break;
    }
}

GUARD(checks_notice_each_broken_rule)
{
    halt(3);
    assert_true(world_gossip(halted_world, 0)->checks > 1);
    commit(n1);
    for (int rule = 0; is_case(rule, RULES + 1); rule++) {
        pid_t child = fork();
        int status;

        if (child == 0) {
            setrlimit(RLIMIT_CORE, &(struct rlimit){});
            close(STDERR_FILENO);
            break_rule(rule);
            for (uint64_t turn = 0; turn < 100; turn++)
                gossip_node_check(n1, turn);
            raise(SIGKILL); /* No handler of the parent runs. */
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFSIGNALED(status));
        assert_int_equal(WTERMSIG(status), rule < RULES ? SIGABRT : SIGKILL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(lasting_outlives_the_node),
        GUARD_TEST(failed_rebuild_leaves_lasting_as_it_was),
        GUARD_TEST(checks_notice_each_broken_rule),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
