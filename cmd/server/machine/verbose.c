#include "cmd/server/machine/verbose.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/server/answers/plain.h"
#include "cmd/server/node/health/names.h"
#include "cmd/server/node/health/subject.h"
#include "gossip/library/lifecycle.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"
#include "transport/udp.h"

constexpr int ACTIVITIES_MAX = 400; /* More than the log takes at once of all these kinds. */
constexpr int CLOCK_WIDTH = 100;

struct verbose {
    struct gossip *gossip;
    struct gossip_transport *udp;
    struct log *log;
    size_t waiting[MESSAGES];
    const struct activity *last_save; /* The present clock is that of this activity; or NULL. */
    enum push_limit push_limit;       /* As last logged. */
    size_t count;
    struct activity activities[ACTIVITIES_MAX];
};

static void note(void *context, const struct activity *activity)
{
    static const enum message messages[] = {[ACTIVITY_EXCHANGE] = MESSAGE_EXCHANGE,
                                            [ACTIVITY_ANSWER] = MESSAGE_EXCHANGE,
                                            [ACTIVITY_PULL] = MESSAGE_PULLING,
                                            [ACTIVITY_SAVE] = MESSAGE_CLOCK_SAVED,
                                            [ACTIVITY_REFUSAL] = MESSAGE_DATAGRAM_REFUSED,
                                            [ACTIVITY_GREETING] = MESSAGE_GREETING,
                                            [ACTIVITY_UNSENT] = MESSAGE_SEND_REFUSED};
    struct verbose *verbose = context;
    enum message message = messages[activity->kind];
    bool is_kept =
        log_admits(verbose->log, message,
                   verbose->count < ACTIVITIES_MAX ? verbose->waiting[message] : SIZE_MAX);

    if (activity->kind == ACTIVITY_SAVE)
        verbose->last_save = is_kept ? &verbose->activities[verbose->count] : nullptr;
    if (is_kept) {
        verbose->waiting[message]++;
        verbose->activities[verbose->count++] = *activity;
    }
}

static void note_unsent(void *context, const struct gossip_address *address, int failure)
{
    note(context, &(struct activity){ACTIVITY_UNSENT, .address = *address, .failure = failure});
}

int verbose_open(struct gossip *gossip, struct gossip_transport *udp, struct log *log,
                 struct verbose **ret_verbose)
{
    struct verbose *verbose = calloc(1, sizeof(*verbose));

    if (!verbose)
        return GOSSIP_ERR_NOMEM;
    verbose->gossip = gossip;
    verbose->udp = udp;
    verbose->log = log;
    udp_set_onlooker(udp, (struct udp_onlooker){note_unsent, verbose});
    host_set_onlooker(gossip, (struct onlooker){note, verbose});
    *ret_verbose = verbose;
    return GOSSIP_OK;
}

void verbose_close(struct verbose *verbose)
{
    if (!verbose)
        return;
    host_set_onlooker(verbose->gossip, (struct onlooker){});
    udp_set_onlooker(verbose->udp, (struct udp_onlooker){});
    free(verbose);
}

static void add_text(struct log *log, enum field field, struct text *text)
{
    log_add(log, field, text->failed ? "?" : text->data);
    text_clear(text);
}

static void add_ranges(struct log *log, enum field field, const struct names *names,
                       const struct activity *activity)
{
    struct text text = {};

    for (size_t i = 0; i < activity->count && i < ACTIVITY_RANGES; i++) {
        const struct activity_range *range = &activity->ranges[i];

        text_print(&text, "%s%s:%" PRIu64, i > 0 ? " " : "",
                   names && range->author < names_count(names) ? names_get(names, range->author)
                                                               : "?",
                   range->first);
        if (range->last > range->first)
            text_print(&text, "..%" PRIu64, range->last);
    }
    if (activity->count > ACTIVITY_RANGES)
        text_print(&text, " +%zu", activity->count - ACTIVITY_RANGES);
    add_text(log, field, &text);
}

static void add_peer(const struct verbose *verbose, const struct activity *activity)
{
    struct gossip_peer peer;

    log_add(verbose->log, FIELD_NODE,
            host_peer(verbose->gossip, activity->peer, &peer) < 0 ? "?" : peer.name);
}

static void write_line(const struct verbose *verbose, const struct names *names,
                       const struct activity *activity)
{
    struct log *log = verbose->log;
    struct text clock = {};

    switch (activity->kind) {
    case ACTIVITY_EXCHANGE:
    case ACTIVITY_ANSWER:
        log_begin(log, MESSAGE_EXCHANGE);
        add_peer(verbose, activity);
        log_add(log, FIELD_BY, activity->kind == ACTIVITY_EXCHANGE ? "self" : "peer");
        log_add(log, FIELD_OUTCOME, activity->outcome);
        break;
    case ACTIVITY_PULL:
        log_begin(log, MESSAGE_PULLING);
        add_peer(verbose, activity);
        if (activity->count > 0)
            add_ranges(log, FIELD_EVENTS, names, activity);
        if (activity->records > 0)
            log_add_number(log, FIELD_COUNT, activity->records);
        break;
    case ACTIVITY_SAVE:
        log_begin(log, MESSAGE_CLOCK_SAVED);
        add_ranges(log, FIELD_RAISED, names, activity);
        if (names && activity == verbose->last_save) {
            plain_short_clock(names, gossip_clock(verbose->gossip), activity->ranges[0].author,
                              CLOCK_WIDTH, &clock);
            add_text(log, FIELD_CLOCK, &clock);
        }
        break;
    case ACTIVITY_REFUSAL:
        log_begin(log, MESSAGE_DATAGRAM_REFUSED);
        log_add_address(log, FIELD_ADDRESS, &activity->address);
        log_add(log, FIELD_REASON, activity->outcome);
        break;
    case ACTIVITY_GREETING:
        log_begin(log, MESSAGE_GREETING);
        log_add_address(log, FIELD_ADDRESS, &activity->address);
        log_add(log, FIELD_KIND, activity->outcome);
        break;
    case ACTIVITY_UNSENT:
        log_begin(log, MESSAGE_SEND_REFUSED);
        log_add_address(log, FIELD_ADDRESS, &activity->address);
        log_add(log, FIELD_REASON, strerror(activity->failure));
        break;
    }
    log_end(log);
}

static void write_push_limit(struct verbose *verbose)
{
    enum push_limit limit = host_push_limit(verbose->gossip);

    if (limit == verbose->push_limit)
        return;
    verbose->push_limit = limit;
    log_begin(verbose->log, MESSAGE_PUSH_LIMIT);
    log_add(verbose->log, FIELD_REASON, push_limit_words[limit]);
    log_end(verbose->log);
}

void verbose_run(struct verbose *verbose)
{
    struct names *names = nullptr;

    if (!verbose)
        return;
    write_push_limit(verbose);
    if (verbose->count == 0)
        return;
    /* After a fatal error the names cannot be read, and the lines do without them. */
    if (verbose->waiting[MESSAGE_PULLING] + verbose->waiting[MESSAGE_CLOCK_SAVED] > 0 &&
        names_of(verbose->gossip, &names) < 0)
        names = nullptr;
    /* Without memory for this, a long clock only shows other entries. */
    if (names)
        (void)names_fold(names, verbose->gossip, FOLD_NONE);
    for (size_t i = 0; i < verbose->count; i++)
        write_line(verbose, names, &verbose->activities[i]);
    if (names)
        names_destroy(names);
    memset(verbose->waiting, 0, sizeof(verbose->waiting));
    verbose->count = 0;
}
