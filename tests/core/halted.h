/*
 * A virtual world that has been halted, so that a test can step its nodes by hand. The test sets
 * one condition in a node's state, calls the code that must heed it, and carries the datagrams
 * itself. There is no checker, and no timer runs unless the test commits.
 */
#ifndef TESTS_HALTED_H
#define TESTS_HALTED_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/format/eviction.h"
#include "gossip/state/outbox.h"
#include "tests/support/story.h"

constexpr int HALTED_MAX = 4;
/* Kinds of mail beside those of enum message_kind. */
constexpr int ANY_KIND = 0;
constexpr int SENT_HELLO = 100 + DATAGRAM_HELLO;
constexpr int SENT_WELCOME = 100 + DATAGRAM_WELCOME;
constexpr int SENT_UPDATE = 100 + DATAGRAM_UPDATE;

extern struct world *halted_world;
extern struct gossip_node *n1, *n2, *n3, *n4; /* NULL: there is no such node. */

#define GUARD(name)                                                                                \
    static void name(void);                                                                        \
    static void test_##name(void **state)                                                          \
    {                                                                                              \
        (void)state;                                                                               \
        name();                                                                                    \
    }                                                                                              \
    static void name(void)

#define GUARD_TEST(name) cmocka_unit_test_teardown(test_##name, halted_teardown)
#define OK(call)         assert_int_equal(call, GOSSIP_OK)

/* For a loop over cases: whether there is one with this number. A failure prints the number. */
bool is_case(int number, int count);
int halted_teardown(void **state);

/* Ends the last world, and halts a new one. Each node has written one event. All have these events,
 * are in step, and have each other's receipts. halt_with() lets nobody write. */
void halt(unsigned nodes);
void halt_with(const struct world_options *options);

/* Makes node again from its store. Returns the new one, which n1 ... name too. */
struct gossip_node *reload(struct gossip_node *node);

/* What node knows of other, and of the author as which other writes. */
struct peer *peer_of(const struct gossip_node *node, const struct gossip_node *other);
struct author *author_of(const struct gossip_node *node, const struct gossip_node *other);
struct gossip_address address_of(const struct gossip_node *node);

/* Moves both clocks of node. Nothing runs. */
void pass(struct gossip_node *node, uint64_t ms);

/* Runs the timers of node, saves its batch, and begins the next one. */
void commit(struct gossip_node *node);

/* Whether the batch has a meta record of this name, and how many notices of a kind it has. */
bool is_saving(const struct gossip_node *node, const char *name);
size_t count_notices(const struct gossip_node *node, enum gossip_notice_kind kind);

/* Asks node to publish, and returns the error of the result. terms may be NULL. */
int try_publish(struct gossip_node *node, const struct publish_terms *terms, size_t size);

/* Publishes and commits: an event without a key if key is NULL. */
void put(struct gossip_node *node, const char *key);
void erase(struct gossip_node *node, const char *key);

/* The mail that waits. With to NULL, that for any address. last_sent() is lent until the next
 * call. */
size_t count_sent(struct gossip_node *from, const struct gossip_node *to, unsigned kind);
struct reader last_sent(struct gossip_node *from, const struct gossip_node *to, unsigned kind);
void lose_mail(void);

/* These deliver waiting mail, a new message, and a datagram. They return the last verdict;
 * GOSSIP_DATAGRAM_VERDICTS if there was no mail. */
enum gossip_verdict carry(struct gossip_node *from, struct gossip_node *to, unsigned kind);
enum gossip_verdict tell(struct gossip_node *from, struct gossip_node *to, enum message_kind kind,
                         const uint8_t *message, size_t size);
enum gossip_verdict inject(struct gossip_node *to, struct gossip_address from, const uint8_t *data,
                           size_t size);

/* node begins an exchange with other, and gets the answer. Pulls stay in the mail. */
void exchange(struct gossip_node *node, struct gossip_node *other);

/* Keys that no node knows yet. The same number gives the same key. They end with the world. */
const struct gossip_identity *make_identity(const struct gossip_cluster *cluster, uint8_t number,
                                            unsigned rights);
const struct gossip_cluster *make_renewed(const struct gossip_cluster *cluster, uint8_t number);

/* These give node a signed record, and return its verdict. */
enum gossip_verdict give_record(struct gossip_node *node, const uint8_t *bytes, size_t size);
enum gossip_verdict give_certificate(struct gossip_node *node,
                                     const struct certificate *certificate);
enum gossip_verdict give_eviction(struct gossip_node *node, struct signer signer,
                                  const uint8_t *key);
enum gossip_verdict give_removal(struct gossip_node *node, struct signer signer,
                                 const uint8_t *key);
struct signer by_cluster(void);

/* Gives node a new member of the first cluster key. */
const struct gossip_identity *add_member(struct gossip_node *node, uint8_t number, unsigned rights);

/* Gives node the proof that owner's present author has forked at seq. */
void prove_fork(struct gossip_node *node, const struct gossip_node *owner, uint64_t seq);

/* Lets node believe that all peers have all its events, and prunes all but the newest so many. */
void prune_all_but(struct gossip_node *node, uint64_t count);

#endif
