#include "cmd/server/node/troubles.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/now.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/names.h"
#include "cmd/server/node/health/problems.h"
#include "cmd/server/node/health/revocations.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/disk/room_status.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"

constexpr int LOOK_MS = 1000;
constexpr int ALARMS_SHOWN = 3;

/* Logs a trouble and empties its telling. If that is empty, logs that the trouble is over. */
static void tell(const struct subject *subject, size_t index, const char *kind,
                 struct telling *telling, struct log *log)
{
    struct gossip_peer peer = {.name = gossip_identity_name(subject->identity)};
    bool is_trouble = telling->cause.size > 0 || telling->cause.failed;

    (void)host_peer(subject->gossip, index, &peer); /* Else it is this node. */
    if (is_trouble)
        log_begin(log, MESSAGE_TROUBLE);
    else
        log_begin(log, MESSAGE_TROUBLE_OVER);
    log_add(log, FIELD_NODE, peer.name);
    log_add(log, FIELD_KIND, kind);
    if (is_trouble) {
        log_add(log, FIELD_REASON, telling->cause.failed ? "" : telling->cause.data);
        log_add(log, FIELD_NEXT, telling->step.failed ? "" : telling->step.data);
    }
    log_end(log);
    telling_clear(telling);
}

static void tell_progress(struct subject subject, size_t index, const struct gossip_health *health,
                          bool is_trouble, struct log *log)
{
    struct names *names = nullptr;
    struct telling telling = {};

    if (is_trouble) {
        if (names_of(subject.gossip, &names) < 0)
            return;
        subject.names = names;
        advice_add(&subject, health_explain(&subject, index, health, &telling.cause), index,
                   &telling.step);
        names_destroy(names);
    }
    tell(&subject, index, progress_words[health->progress], &telling, log);
}

/* To be behind is no trouble: every new node is. */
static void look(struct troubles *troubles, const struct subject *subject, size_t index,
                 struct told *told, struct log *log)
{
    struct member_status status = member_status(subject->gossip, index);
    bool is_one_way = status.greets_from != nullptr;
    struct gossip_health health;
    bool is_trouble;

    if (told->runs_twice != (status.cut_off_at != nullptr)) {
        struct telling telling;

        told->runs_twice = finding_tell_of(subject, cause_of_running_twice, index, &telling);
        tell(subject, index, finding_word(PROBLEM_RUNS_TWICE), &telling, log);
    }
    if (status.member.is_self)
        health_pursue(subject->gossip);
    if (!health_of(subject, index, &health)) {
        told->progress = 0;
        return;
    }
    is_trouble =
        health.progress > GOSSIP_PROGRESS_BEHIND && health_is_warning(subject, index, &health);
    if (!is_trouble && health.progress == GOSSIP_PROGRESS_UNHEARD) {
        troubles->is_pending = true;
        return;
    }
    /* A budget lets events in by turns, so the node is "behind" in between. */
    if (told->progress == GOSSIP_PROGRESS_BUDGET && health.progress == GOSSIP_PROGRESS_BEHIND)
        return;
    if (told->progress == (is_trouble ? health.progress : 0) &&
        (!is_trouble || !is_one_way || told->is_one_way))
        return;
    told->progress = is_trouble ? (uint8_t)health.progress : 0;
    told->is_one_way = is_one_way;
    tell_progress(*subject, index, &health, is_trouble, log);
}

static void look_at_warning(struct troubles *troubles, const struct subject *subject,
                            enum finding warning, struct log *log)
{
    struct telling telling;

    if (finding_is_warning(subject, warning) == troubles->warnings[warning])
        return;
    troubles->warnings[warning] = finding_tell(subject, warning, &telling);
    tell(subject, SIZE_MAX, finding_word(warning), &telling, log);
}

/* The other warnings have messages of their own, or follow from a command. */
static void look_at_node(struct troubles *troubles, const struct subject *subject, struct log *log)
{
    static const enum finding logged[] = {WARNING_DISK_LOW, WARNING_CLOCK,  WARNING_OTHER_CLUSTER,
                                          WARNING_LIMIT,    WARNING_EPOCHS, WARNING_MEMBERS};

    for (size_t i = 0; i < sizeof(logged) / sizeof(*logged); i++)
        look_at_warning(troubles, subject, logged[i], log);
}

/* A bulk load can fill the store between two looks, and the warning must come before a refusal. */
static void look_at_values(struct troubles *troubles, const struct subject *subject,
                           struct log *log)
{
    uint64_t values = host_counted_values(subject->gossip);

    if (values > troubles->values && !troubles->warnings[WARNING_LIMIT])
        look_at_warning(troubles, subject, WARNING_LIMIT, log);
    troubles->values = values;
}

/* It tells again only when the number has doubled. */
static void look_at_addresses(struct troubles *troubles, const struct subject *subject,
                              struct log *log)
{
    uint64_t count = node_status(subject->gossip).left_out;

    if (count <= 2 * troubles->left_out)
        return;
    troubles->left_out = count;
    log_begin(log, MESSAGE_ADDRESSES_LEFT_OUT);
    log_add_number(log, FIELD_COUNT, count);
    log_add(log, FIELD_NEXT, "if members are gone for good, remove them with `gossip remove`");
    log_end(log);
}

/* Alarms have no order, so a new one makes the log show the first few again. */
static void look_at_alarms(struct troubles *troubles, const struct subject *subject,
                           struct log *log)
{
    size_t count = host_alarm_count(subject->gossip);
    bool has_new = count > troubles->alarms;
    struct gossip_signed record;
    struct text reason = {};
    struct text next = {};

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
    advice_add(subject, ALARM_ADVICE, SIZE_MAX, &next);
    log_add(log, FIELD_NEXT, next.failed ? "" : next.data);
    log_end(log);
    text_clear(&reason);
    text_clear(&next);
}

void troubles_run(struct troubles *troubles, struct subject subject, struct gossip_time *time,
                  struct log *log)
{
    size_t count = gossip_peer_count(subject.gossip);

    look_at_alarms(troubles, &subject, log);
    look_at_values(troubles, &subject, log);
    if (now_of(time) < troubles->due_ms)
        return;
    troubles->due_ms = now_of(time) + LOOK_MS;
    if (troubles->capacity <= count) {
        struct told *told = reallocarray(troubles->told, count + 1, sizeof(*told));

        if (!told)
            return; /* The next look tries again. */
        memset(told + troubles->capacity, 0, (count + 1 - troubles->capacity) * sizeof(*told));
        troubles->told = told;
        troubles->capacity = count + 1;
    }
    look_at_node(troubles, &subject, log);
    look_at_addresses(troubles, &subject, log);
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
