/*
 * What a node can find wrong, and whether it is ready: for a running node, and for one in a virtual
 * world. Each problem and each warning is one row of one table, with its condition, its words and
 * its advice. A problem fails `status --exit-code`; with a warning the node works, but somebody
 * should look.
 */
#ifndef CMD_PROBLEMS_H
#define CMD_PROBLEMS_H

#include "cmd/server/node/health/causes.h"

/* Lists of problems have this order. */
enum finding {
    PROBLEM_READ_ONLY,
    PROBLEM_WAITING,
    PROBLEM_SET_BACK,
    PROBLEM_EVICTED,
    PROBLEM_ALONE,
    PROBLEM_HELD,
    PROBLEM_POISONOUS,
    PROBLEM_STAMPS_AHEAD,
    PROBLEM_LEFT,
    PROBLEM_GAP,
    PROBLEM_NO_VALUES,
    PROBLEM_STUCK,
    PROBLEM_UNHEARD,
    PROBLEM_TOO_OLD,
    PROBLEM_REVOKED_KEY,
    PROBLEM_OVERSTEPPED,
    PROBLEM_LEAVING,
    PROBLEM_RUNS_TWICE,
    PROBLEM_API_TOKENS,
    PROBLEMS,
    WARNING_DIRECTORY = PROBLEMS,
    WARNING_HIDDEN_WRITES,
    WARNING_DISK_LOW,
    WARNING_CLOCK,
    WARNING_OTHER_CLUSTER,
    WARNING_LIMIT,
    WARNING_REVOCATIONS,
    WARNING_BUDGET,
    WARNING_HOLDING_BACK,
    WARNING_TWIN,
    WARNING_WATCHERS,
    WARNING_EPOCHS,
    WARNING_AUTHORS,
    WARNING_MEMBERS,
    WARNING_MEMBER, /* One is away or behind. It has no word: each member's state has its own. */
    FINDINGS,
};

/* The rare causes of PROBLEM_ALONE, of which a node has no evidence. `status` lists them apart from
 * the likely step, in lines of their own. They are for advice_add(). */
#define ALONE_RARELY                                                                               \
    "if addresses have changed, name a member with --join, or {lan}\n"                             \
    "if another node shows this one as left, remove it there\n"                                    \
    "if a restore here or there has undone `gossip renew cluster`, repeat that\n"

/* For lines, the log, JSON and metrics. */
const char *finding_word(enum finding kind);

/* Fills the cause and the step of a problem that the node has, or of any warning. Returns false,
 * and leaves both empty, for a warning that it does not have. Without memory the texts fail. */
bool finding_tell(const struct subject *subject, enum finding kind, struct telling *ret_telling);

/* The same with one explainer of causes.h, about one member. */
bool finding_tell_of(const struct subject *subject, explainer *explain, size_t member,
                     struct telling *ret_telling);

/* Whether the node has this warning. */
bool finding_is_warning(const struct subject *subject, enum finding kind);

/* Of these problems, the one that is likely the cause of the others. Without any, the most urgent
 * warning; FINDINGS if all is well. */
enum finding finding_foremost(const struct subject *subject, const bool has[PROBLEMS]);

/* Tells for every possible problem whether the node has it. */
void problems_look(const struct subject *subject, bool ret_has[PROBLEMS]);

/* Adds the word of a problem that the node has, a colon, its cause, and perhaps its step. */
void problem_text(const struct subject *subject, enum finding kind, bool with_step,
                  struct text *ret_text);

/* The member that has this problem, which may be this node; SIZE_MAX if none has. */
size_t problems_find_member(const struct subject *subject, enum finding kind);

/* Whether the node can serve. If not, adds the first reason. */
bool problems_is_ready(const struct subject *subject, struct text *ret_reason);

/* Adds why the node does not write yet, or "ready"; without a newline. */
void problems_explain_start(const struct gossip_start *start, struct text *ret_text);

#endif
