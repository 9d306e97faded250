#include "gossip/sync/double.h"

#include "gossip/publish/epoch.h"
#include "gossip/sync/addresses.h"
#include "gossip/state/state.h"
#include "gossip/sync/greet.h"

enum {
    /* For this long after its start, a node ignores the first hello of a double (a process with our
     * key). The double may be the one in use and run 0.1.0, which would stop at any welcome from
     * us. */
    YOUNG_PERIODS = 5,
    /* A copy that has run for this long counts as in use, even if it has written nothing. */
    SETTLED_MS = 600000,
    /* A double that was silent for longer than this counts as a new one. */
    FORGOTTEN_MS = 600000,
    /* A copy answers this many hellos of its double only with hellos of its own. */
    HELLOS_UNANSWERED = 3,
};

/* From the weakest claim to the strongest. */
enum standing {
    STANDS_AS_COPY = 1, /* The store shows signs of a restore, and no new epoch has opened since. */
    STANDS_NEW,         /* The node still asks whether it may write. */
    STANDS_IN_USE,
};

static uint64_t age_ms(const struct gossip_node *node)
{
    return node->now_ms - node->lasting.start.ms;
}

static bool is_young(const struct gossip_node *node)
{
    return age_ms(node) < node_periods(node, YOUNG_PERIODS);
}

static enum standing standing_of(const struct gossip_node *node)
{
    if (node->amnesia.began_with_evidence && age_ms(node) < SETTLED_MS)
        return STANDS_AS_COPY;
    return start_is_over(&node->amnesia) ? STANDS_IN_USE : STANDS_NEW;
}

/* Makes a claim of the standing, the time since the start, and chance, in this order. It is never 0
 * and fits into a counter. */
static uint64_t make_claim(const struct gossip_node *node)
{
    enum { AGE_BITS = 40, CHANCE_BITS = 16 };
    uint64_t age = age_ms(node) >> AGE_BITS == 0 ? age_ms(node) : (UINT64_C(1) << AGE_BITS) - 1;

    return (uint64_t)standing_of(node) << (AGE_BITS + CHANCE_BITS) | age << CHANCE_BITS |
           (node->boot.id & ((UINT64_C(1) << CHANCE_BITS) - 1));
}

static void meet(struct gossip_node *node, uint64_t boot_id)
{
    struct doubling *doubling = &node->doubling;

    if (!doubling->is_met || doubling->boot_id != boot_id ||
        node->now_ms - doubling->heard_ms > FORGOTTEN_MS)
        *doubling =
            (struct doubling){.is_met = true, .boot_id = boot_id, .claim = make_claim(node)};
    doubling->heard_ms = node->now_ms;
}

static bool may_answer(const struct gossip_node *node)
{
    unsigned unanswered = standing_of(node) == STANDS_AS_COPY ? HELLOS_UNANSWERED : is_young(node);

    return node->doubling.hellos > unanswered;
}

int double_hello(struct gossip_node *node, const struct gossip_address *address,
                 const struct wire_hello *hello)
{
    int error;

    meet(node, hello->boot_id);
    node->doubling.hellos++;
    if (!may_answer(node))
        return addresses_try_unknown(node, address, true);
    error = greet_answer_double(node, address, hello, node->doubling.claim);
    return error < 0 ? error : addresses_try_unknown(node, address, false);
}

/* Whether the double goes on and this node stops. */
static bool is_outdone(const struct gossip_node *node, const struct wire_hello *welcome)
{
    if (welcome->counter != 0)
        return welcome->counter > node->doubling.claim;
    /* Version 0.1.0 makes no claim. If it counts more boots than we do, it started later, from a
     * copy of our files. */
    return standing_of(node) != STANDS_IN_USE ||
           (is_young(node) && welcome->boot_count <= node->boot.count);
}

int double_welcome(struct gossip_node *node, const struct gossip_address *address,
                   const struct wire_hello *welcome)
{
    meet(node, welcome->boot_id);
    if (is_outdone(node, welcome))
        return epoch_yield(node, address);
    node->doubling.is_settled = true; /* The double stops when it hears our claim. */
    return GOSSIP_OK;
}

bool double_is_open(const struct gossip_node *node)
{
    const struct doubling *doubling = &node->doubling;

    return doubling->is_met && !doubling->is_settled &&
           node->now_ms - doubling->heard_ms < node_periods(node, YOUNG_PERIODS);
}
