#include "cmd/server/node/troubles.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/answers/health.h"
#include "cmd/answers/names.h"
#include "cmd/answers/revocations.h"
#include "cmd/base/now.h"
#include "gossip/library/host.h"

enum { LOOK_MS = 1000, ALARMS_SHOWN = 3 };

static void tell(struct subject subject, size_t index, const struct gossip_health *health,
                 bool is_trouble, struct log *log)
{
    struct gossip_peer peer = {.name = gossip_identity_name(subject.identity)};
    struct names *names = NULL;
    struct text reason = {0};

    (void)gossip_peer(subject.gossip, index, &peer); /* Else it is this node. */
    if (is_trouble && names_of(subject.gossip, &names) < 0)
        return;
    subject.names = names;
    if (is_trouble)
        log_begin(log, MESSAGE_TROUBLE);
    else
        log_begin(log, MESSAGE_TROUBLE_OVER);
    log_add(log, FIELD_NODE, peer.name);
    log_add(log, FIELD_KIND, progress_words[health->progress]);
    if (is_trouble) {
        const char *next = health_explain(&subject, index, health, &reason);

        log_add(log, FIELD_REASON, reason.failed ? "" : reason.data);
        log_add(log, FIELD_NEXT, next);
        names_destroy(names);
    }
    log_end(log);
    text_clear(&reason);
}

/* To be behind is no trouble: every new node is. */
static void look(struct troubles *troubles, const struct subject *subject, size_t index,
                 uint8_t *told, struct log *log)
{
    struct gossip_health health;
    bool is_trouble;

    if (!health_of(subject, index, &health)) {
        *told = 0;
        return;
    }
    is_trouble =
        health.progress > GOSSIP_PROGRESS_BEHIND && health_is_warning(subject, index, &health);
    if (!is_trouble && health.progress == GOSSIP_PROGRESS_UNHEARD) {
        troubles->is_pending = true;
        return;
    }
    /* A budget lets events in by turns, so the node is "behind" in between. */
    if (*told == (is_trouble ? health.progress : 0) ||
        (*told == GOSSIP_PROGRESS_BUDGET && health.progress == GOSSIP_PROGRESS_BEHIND))
        return;
    *told = is_trouble ? (uint8_t)health.progress : 0;
    tell(*subject, index, &health, is_trouble, log);
}

/* Alarms have no order, so a new one makes the log show the first few again. */
static void look_at_alarms(struct troubles *troubles, const struct subject *subject,
                           struct log *log)
{
    size_t count = host_alarm_count(subject->gossip);
    bool has_new = count > troubles->alarms;
    struct gossip_signed record;
    struct text reason = {0};

    troubles->alarms = count;
    if (!has_new)
        return;
    for (size_t i = 0;
         i < ALARMS_SHOWN && gossip_alarm_get(subject->gossip, i, &record) == GOSSIP_OK; i++) {
        text_add(&reason, i > 0 ? "; " : "");
        revocations_describe(subject, record.bytes, record.size, &reason);
    }
    log_begin(log, MESSAGE_REVOKED_KEY);
    log_add_number(log, FIELD_COUNT, count);
    log_add(log, FIELD_REASON, reason.failed ? "" : reason.data);
    log_add(log, FIELD_NEXT, ALARM_ADVICE);
    log_end(log);
    text_clear(&reason);
}

void troubles_run(struct troubles *troubles, struct subject subject, struct gossip_time *time,
                  struct log *log)
{
    size_t count = gossip_peer_count(subject.gossip);

    look_at_alarms(troubles, &subject, log);
    if (now_of(time) < troubles->due_ms)
        return;
    troubles->due_ms = now_of(time) + LOOK_MS;
    if (troubles->capacity <= count) {
        uint8_t *told = realloc(troubles->told, count + 1);

        if (!told)
            return; /* The next look tries again. */
        memset(told + troubles->capacity, 0, count + 1 - troubles->capacity);
        troubles->told = told;
        troubles->capacity = count + 1;
    }
    look(troubles, &subject, count, troubles->told, log);
    troubles->is_pending = false;
    for (size_t i = 0; i < count; i++)
        look(troubles, &subject, i, troubles->told + 1 + i, log);
}

int troubles_timeout_ms(const struct troubles *troubles)
{
    return troubles->is_pending ? LOOK_MS : -1;
}

void troubles_clear(struct troubles *troubles)
{
    free(troubles->told);
}
