/*
 * The library's judgement of members, in words: the same for status, peers, top and the log.
 */
#ifndef CMD_ANSWERS_HEALTH_H
#define CMD_ANSWERS_HEALTH_H

#include "cmd/base/colour.h"
#include "cmd/base/text.h"
#include "cmd/server/node/health/subject.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/membership.h"

constexpr int PROGRESSES = GOSSIP_PROGRESS_UNHEARD + 1;

struct state_word {
    const char *word;
    enum colour colour;
};

extern const struct state_word state_words[SHOWN_STATES];

/* If this machine itself keeps datagrams from these addresses, adds that cause to ret_text, and
 * returns the step. Otherwise NULL. */
const char *health_explain_obstacle(const struct subject *subject,
                                    const struct gossip_address *addresses, size_t count,
                                    struct text *ret_text);

/* False if the member takes no part. health_of_self() leaves all zero after a failure, and first
 * calls health_pursue(). */
bool health_of(const struct subject *subject, size_t index, struct gossip_health *ret_health);
struct gossip_health health_of_self(const struct subject *subject);

/* Whether somebody should know of it. A member that has only just fallen silent may be restarting,
 * and one that expires goes by itself. */
bool health_is_warning(const struct subject *subject, size_t index,
                       const struct gossip_health *health);

/* Adds the cause, as a sentence without its subject. Returns what to do, for advice_add(). */
const char *health_explain(const struct subject *subject, size_t index,
                           const struct gossip_health *health, struct text *ret_text);

#endif
