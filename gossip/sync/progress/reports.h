/*
 * Reports: what a neighbour knows of the members that this node does not hear.
 *
 * THE PROBLEM
 *
 * In a star, a line, or two sites with a gateway, most members never talk to each other. A node
 * must still know whether such a member lives, or it would give the member up. It must also know
 * which events the member has, or it could never prune. So it asks a neighbour, which answers from
 * its own contact or from the reports that it has got. In this way news crosses any number of hops.
 *
 * THE STATES
 *
 * For each member, struct reported holds when some node last heard it, and which neighbour said so.
 * That neighbour is the member's "informant".
 *
 *   No informant    We "explore": in each round we ask another neighbour about the member.
 *   Reported        We ask the informant in each round, about once a minute. This state ends if
 *                   the informant has lost the member, or has no newer news for 3.5 rounds.
 *   Absent          Nobody has heard the member for longer than its limit (members/absence.h).
 *                   We ask ever more rarely, at last every half hour.
 *
 * An alive member can be out of reach too, if its path has closed (members/nat.h). Then the gateway
 * is its informant, and is asked only while the member may lack events.
 *
 * Members that work in shifts never run together. So if we have not heard a member since our start,
 * we also take what it has told a neighbour itself before it went off.
 *
 * A node also asks between rounds if pruning or a writer waits for a member. Before it removes a
 * silent member, it asks all neighbours: a "survey".
 *
 * THE RULES
 *
 *   1. A report carries the age of its news, and only newer news makes a member count as heard.
 *      So news that travels in a circle cannot keep a dead member alive.
 *   2. A member is never its own informant, and we do not tell an informant its own news.
 *   3. A neighbour has at most one open question of ours, and only the answer to that counts.
 *   4. A question names members by their place in a list that follows from the signed records. So
 *      it is answered only if both nodes have the same records.
 *   5. A report is unsigned, and a lying neighbour can make us prune early. So the only copy of an
 *      event is kept until a receipt, not a report, confirms another copy.
 *   6. As soon as a member sends us a receipt, its word replaces all reports.
 *
 * reports_check() asserts what rules 1 to 4 mean for the state.
 */
#ifndef GOSSIP_REPORTS_H
#define GOSSIP_REPORTS_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* Asks at once about the members that may lack something. NOMEM. */
int reports_want(struct gossip_node *node);

/* Whether each neighbour has lately reported on all members that we do not hear. NOT_FOUND: not
 * yet, and they are being asked. OLD: the version of one knows no reports. */
int reports_survey(struct gossip_node *node);

enum gossip_verdict reports_answer(struct gossip_node *node, uint32_t peer, struct reader message,
                                   int *ret_error);
enum gossip_verdict reports_receive(struct gossip_node *node, uint32_t peer, struct reader message,
                                    int *ret_error);

int reports_time(struct gossip_node *node);
uint64_t reports_deadline(const struct gossip_node *node);
void reports_check(const struct gossip_node *node, const struct sample *sample);
void reports_clear(struct gossip_node *node);

#endif
