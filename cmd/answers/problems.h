/*
 * The problems that a node can find in itself, and whether it is ready: for a running node, and for
 * one in a virtual world.
 */
#ifndef CMD_PROBLEMS_H
#define CMD_PROBLEMS_H

#include "cmd/answers/subject.h"
#include "cmd/base/text.h"

enum problem_kind {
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
};

/* The rare causes of PROBLEM_ALONE, of which a node has no evidence. `status` lists them apart from
 * the likely step, in lines of their own. */
#define ALONE_RARELY                                                                               \
    "if addresses have changed, name a member with --join, or use --lan at all nodes\n"            \
    "if another node shows this one as left, remove it there\n"                                    \
    "if a restore here or there has undone `gossip renew cluster`, repeat that\n"

/* Adds the word, a colon and the sentence of a problem. */
void problem_text(enum problem_kind kind, struct text *ret_text);

const char *problem_word(enum problem_kind kind);

/* Tells for every possible problem whether the node has it. */
void problems_look(const struct subject *subject, bool ret_has[PROBLEMS]);

/* The one of these problems that is likely the cause of the others; PROBLEMS if there is none. */
enum problem_kind problems_foremost(const bool has[PROBLEMS]);

/* The member that has this problem, which may be this node; SIZE_MAX if none has. */
size_t problems_find_member(const struct subject *subject, enum problem_kind kind);

/* What a verdict says of a problem, unless verdict.c knows more. Both are for advice_add(). */
struct problem_brief {
    const char *cause;
    const char *step;
};
struct problem_brief problem_brief(enum problem_kind kind);

/* Whether the node can serve. If not, adds the first reason. */
bool problems_is_ready(const struct subject *subject, struct text *ret_reason);

/* Adds why the node does not write yet, or "ready"; without a newline. */
void problems_explain_start(const struct gossip_start *start, struct text *ret_text);

#endif
