/*
 * Readiness: does this node have its values, so that programs may rely on what it shows?
 *
 * THE PROBLEM
 *
 * A node that has just joined has an empty store, and one that was down has an old one. A program
 * that reads there would find keys missing. So the node should first catch up. But no leader knows
 * what "all" is. Peers may be down for good, may be new and half filled themselves, or may promise
 * events that never come. None of that may keep a node waiting for ever without need.
 *
 * THE STATES
 *
 * The stage (enum fill_stage) says whether the store has ever had all values. It is saved, and told
 * in each exchange that we begin, so that one new node does not take another's part for the whole.
 *
 *   NEW -> BEGUN          We hear a peer that is not NEW, so the cluster existed before us.
 *   NEW, BEGUN -> DONE    We have reached a peer that is DONE (a "source"), or no member can have
 *                         more than we do: see why_filled().
 *
 * A peer is "reached" once we have all that it had when it first answered this process
 * (catch_up.h).
 *
 * The supply (enum supply) is the verdict for this process. It is renewed in each batch.
 *
 *   LACKING    The node is not ready. A process begins here.
 *   SO_FAR     The node is ready, but goes back to LACKING if a peer turns up that has more.
 *   SETTLED    The node stays ready. Otherwise each member that returns with news would make all
 *              nodes unready at the same moment.
 *
 * Beside its stage a node tells a number of hops, for members that do not hear each other. For a
 * NEW node it is the length of the chain of joins that ends at an address that has not answered,
 * where an older cluster may be. For a BEGUN node it is the distance within which no member has
 * more events ("drained").
 *
 * THE RULES
 *
 * A node is ready if it can write, was once complete, and has what each answering peer had at its
 * start. A peer on another branch of a fork counts as not answering.
 *
 * A verdict has three steps: gather the facts about each answering peer, weigh each peer
 * (readiness_weigh()), and judge the tally. Each verdict names its rule (enum readiness_reason).
 *
 *   1. While a peer is ahead of us, the node lacks values.
 *   2. A peer whose events never come is overruled by any peer that we have reached.
 *   3. A peer that has not said what it has postpones the verdict, for a minute without progress.
 *   4. A node that has never had all values is ready only while it has nobody to ask, and never if
 *      it was made to join a cluster. The founder of a cluster is DONE from the beginning.
 *   5. A node that has had them is ready when it has reached a peer, or when nobody has answered
 *      within options.alone_after_ms.
 *
 * WHAT PROGRAMS MAY DO
 *
 * readiness_admit() decides that for reads, and readiness_may_judge() for writes. All interfaces
 * ask these two. docs/explanation/values.md has their table.
 *
 * readiness_check() asserts that the stage never goes back, that only a filled node settles, and
 * that the supply fits its reason.
 */
#ifndef GOSSIP_READINESS_H
#define GOSSIP_READINESS_H

#include "gossip/state/state.h"
#include "gossip/values.h"

/* The names of our meta records. */
#define READINESS_STAGE  "stage"
#define READINESS_JOINER "joiner"

/* What a verdict needs to know of one answering peer that keeps events. */
struct peer_facts {
    bool is_limited_and_late; /* It is a limited member, and we started over a minute ago. */
    bool has_answered;        /* It has answered an exchange of this process, or is in step. */
    bool told_stage;
    bool owes_stage; /* It has not told its stage, and we need it because we are not filled. */
    bool is_reached;
    bool showed_events; /* It has listed events that we still lack. */

    /* These matter only if it is not reached. */
    bool is_stuck;     /* Its events have stopped coming: members/lacks.h. */
    bool showed_floor; /* It has pruned those events, and has shown us its floor. */
    bool has_lossy_link;
};

enum peer_weight {
    PEER_IGNORED,
    PEER_AWAITED, /* It has yet to say what it has. */
    PEER_REACHED,
    PEER_AHEAD, /* It has events that we lack and expect to get. */
    PEER_STUCK, /* It claims events that we no longer expect to get. */
};

/* What one peer means for the verdict. */
enum peer_weight readiness_weigh(const struct peer_facts *peer);

/* At a start: takes a meta record if it is ours, and judges the node when all is loaded. */
void readiness_load(struct readiness *own, const struct gossip_meta_record *meta);
void readiness_start(struct gossip_node *node, bool is_offline);

/* Call these when the store has the stage FILL_DONE, or the mark of a joiner. */
void readiness_note_bootstrap(struct gossip_node *node);
void readiness_note_joiner(struct gossip_node *node);

/* Writes our stage into the nonce of an exchange, and reads that of a peer. */
void readiness_tell(const struct gossip_node *node, const struct peer *peer,
                    struct opening *opening);
void readiness_note_opening(struct gossip_node *node, struct peer *peer,
                            const struct opening *opening);

/* The verdict. A node also lacks values while it takes the floor of an answering peer. */
bool readiness_has_values(const struct gossip_node *node);

/* From when a node that lacks its values acts on them all the same, because no peer has answered
 * for options.alone_after_ms. UINT64_MAX while one answers, or if it has never had them. */
uint64_t readiness_judges_from_ms(const struct gossip_node *node);

/* Whether this write need not wait for values. A store that is above its limit can get
 * none until deletes have made room. */
bool readiness_excuses(const struct gossip_node *node, const struct publish_terms *terms);

/* Whether a write may be carried out now, as far as values are concerned. terms may be NULL. */
bool readiness_may_judge(const struct gossip_node *node, const struct publish_terms *terms);

/* As gossip_values_ready(). USE_AT_ONCE is for a call that cannot wait for a moment. */
constexpr enum gossip_use USE_AT_ONCE = (enum gossip_use)0;
int readiness_admit(const struct gossip_node *node, enum gossip_use use, bool has_values,
                    bool is_filled);

int readiness_time(struct gossip_node *node);
uint64_t readiness_deadline(const struct gossip_node *node);
void readiness_check(const struct gossip_node *node, const struct sample *sample);

#endif
