/* Helpers for the tests that put a node in doubt of its epoch, or give it a branch of its own. */
#ifndef TESTS_HALTED_BRANCHES_H
#define TESTS_HALTED_BRANCHES_H

#include "tests/core/halted.h"

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/clocks/hlc.h"
#include "gossip/history/branch.h"
#include "gossip/library/reads/reader.h"
#include "gossip/publish/branch_fetch.h"
#include "gossip/renewal.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

static inline void begin_doubt(void)
{
    n1->amnesia.reboot =
        (struct reboot){.may_lack_events = true, .pause_ms = n1->options.period_ms};
}

static inline size_t count_values(struct gossip_node *node, const char *key)
{
    struct siblings siblings = {};
    size_t count = 0;

    OK(key_index_prepare(node));
    OK(siblings_find(node, key, &node->have, &siblings));
    for (size_t i = 0; i < siblings.count; i++)
        count += !siblings.events[i].is_delete;
    siblings_clear(&siblings);
    return count;
}

/* A put of key "a" that follows chain, as a run of one event. It is lent until the next call. */
static inline struct run make_put(const struct author *author, struct chain *chain, uint64_t hlc)
{
    static uint8_t stream[64];
    struct chain_owner owner = {n1->identity->cluster, author->stored.key, author->stored.epoch};
    struct run run = {
        .first = chain->seq + 1, .last = chain->seq + 1, .data = stream, .has_seal = true};
    size_t size = frame_size(GOSSIP_EVENT_APPLICATION, nullptr, 0);
    uint8_t *body = stream + 1;
    struct frame frame;

    frame_write(body, hlc, GOSSIP_EVENT_APPLICATION, nullptr, 0);
    key_field_write(body + size, "a");
    size += key_field_size("a");
    payload_field_write(body + size, "x", 1);
    size += payload_field_size(1);
    stream[0] = (uint8_t)size;
    run.size = (uint32_t)size + 1;
    memcpy(run.previous, chain->hash, GOSSIP_HASH_SIZE);
    assert_true(frame_read(body, size, &frame));
    chain_advance(chain, n1->crypto, &owner, body, size, &frame);
    seal_sign(n1->crypto, chain->hash, n1->identity->secret, run.seal);
    return run;
}

/* n1 has forked at event 2, and n2 says that it has a branch up to have. */
static inline struct chain begin_fetch(uint64_t have)
{
    struct chain chain;

    halt(2);
    OK(branch_chain(n1, n1->self, 1, &chain));
    prove_fork(n1, n1, 2);
    OK(branch_fetches_begin(n1));
    assert_false(reissue_wants(n1, n1->self, 0, 2));
    assert_true(reissue_receive(n1, 0, n1->self, have));
    assert_false(reissue_receive(n1, 0, n1->self, have));
    return chain;
}

static inline void fetch_put(struct chain *chain, uint64_t hlc)
{
    struct run run = make_put(n1->authors.items[n1->reissue.fetches[0].author], chain, hlc);
    enum gossip_verdict verdict;

    OK(reissue_take_run(n1, n1->reissue.fetches[0].author, &run, &verdict));
    assert_int_equal(verdict, GOSSIP_DATAGRAM_ACCEPTED);
}

#endif
