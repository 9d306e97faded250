#include "cmd/server/answers/log_search.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/library/order.h"
#include "gossip/library/reads/key_log.h"
#include "gossip/library/reads/log_tail.h"
#include "gossip/values.h"

/* Events to look at in one turn, a few milliseconds' work. Then other requests are served. */
constexpr int LOOK_AT_ONCE = 256;

/* A search from the end must find all events before it can show the first one. If it finds more
 * than this and there is no limit, we read the log from the start instead. */
constexpr int FOUND_MAX = 100000;

/* The index reads events out of order. For more than this, reading the log is about as fast. */
constexpr int KEYED_MAX = 20000;

struct log_search {
    struct gossip *gossip;
    enum gossip_log_kind kind;
    struct log_filter filter;
    struct gossip_vclock ends;
    struct log_tail *newest; /* Searches from the end; NULL if done or not used. */
    /* For a prefix, the index is searched in turns with newest, and the faster one wins. Once it
     * has found all, it takes the place of newest. NULL if done or not used. */
    struct key_log *keyed;
    struct gossip_log *log; /* Reads from the start; NULL if not used. */
    size_t limit;           /* 0: no limit. */
    struct log_found found;
    bool has_shown;
};

/* Sets ends to the last event of each author that can match the filter. */
static int find_ends(struct log_search *search)
{
    const struct log_filter *filter = &search->filter;
    const struct log_anchor *before = &filter->before;
    size_t count = gossip_author_count(search->gossip);
    int error = gossip_vclock_reserve(&search->ends, count);

    for (uint32_t i = 0; i < count && error >= 0; i++) {
        uint64_t end = GOSSIP_COUNTER_MAX;

        if (before->dot.seq != 0) {
            end = gossip_vclock_get(&before->clock, i);
            end -= i == before->dot.author; /* Without the event itself. */
        }
        if (log_filter_is_of(filter, i))
            error = gossip_vclock_set(&search->ends, i, end);
    }
    return error;
}

static int open_newest(struct log_search *search)
{
    const struct log_filter *filter = &search->filter;
    int error = find_ends(search);

    if (error >= 0 && filter->is_keyed && search->kind == GOSSIP_LOG_EVENTS)
        error = key_log_open(search->gossip, filter->prefix,
                             log_filter_has_bounds(filter) ? 0 : search->limit, KEYED_MAX,
                             &search->keyed);
    if (error < 0)
        return error;
    return log_tail_open(search->gossip, search->kind,
                         &(struct log_tail_bounds){
                             .ends = &search->ends,
                             .starts = filter->apart.dot.seq != 0 ? &filter->apart.clock : nullptr,
                             .since_ms = filter->since_ms,
                             .after = filter->after.dot},
                         &search->newest);
}

int log_search_open(struct gossip *gossip, enum gossip_log_kind kind, struct log_filter *filter,
                    size_t limit, struct log_search **ret_search)
{
    struct log_search *search = malloc(sizeof(*search));
    int error;

    if (!search)
        return GOSSIP_ERR_NOMEM;
    *search =
        (struct log_search){.gossip = gossip, .kind = kind, .filter = *filter, .limit = limit};
    error = limit > 0 || log_filter_is_narrow(filter) ? open_newest(search)
                                                      : gossip_log_open(gossip, kind, &search->log);
    if (error < 0) {
        search->filter = (struct log_filter){}; /* On an error the caller keeps the filter. */
        log_search_close(search);
        return error;
    }
    *filter = (struct log_filter){};
    *ret_search = search;
    return GOSSIP_OK;
}

void log_search_close(struct log_search *search)
{
    if (!search)
        return;
    log_tail_close(search->newest);
    key_log_close(search->keyed);
    if (search->log)
        gossip_log_close(search->log);
    log_filter_clear(&search->filter);
    log_found_clear(&search->found);
    gossip_vclock_clear(&search->ends);
    free(search);
}

/* Whether the filter lets an event pass: 1 or 0. */
static int matches(struct log_search *search, const struct gossip_event *event)
{
    const struct log_filter *filter = &search->filter;
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    int found = log_filter_shows(filter, event);

    if (found == 0 || !filter->is_keyed)
        return found;
    found = search->log ? host_log_key(search->log, key)
                        : gossip_event_key(search->gossip, event->dot, key);
    return found <= 0 ? found : strncmp(key, filter->prefix, strlen(filter->prefix)) == 0;
}

static void close_keyed(struct log_search *search)
{
    key_log_close(search->keyed);
    search->keyed = nullptr;
}

static int look_in_index(struct log_search *search)
{
    int state = key_log_search(search->keyed, LOOK_AT_ONCE);
    /* To collect that many from the end costs more than to pass the others from the start. */
    bool reads_all =
        state == KEY_LOG_TOO_MANY && search->limit == 0 && !log_filter_has_bounds(&search->filter);

    if (state == KEY_LOG_GIVEN_UP || state == KEY_LOG_TOO_MANY)
        close_keyed(search);
    if (state == KEY_LOG_FOUND || reads_all) {
        log_tail_close(search->newest);
        search->newest = nullptr;
        log_found_clear(&search->found);
    }
    if (reads_all)
        return gossip_log_open(search->gossip, search->kind, &search->log);
    return state < 0 ? state : GOSSIP_OK;
}

static int step_back(struct log_search *search, struct gossip_event *ret_event)
{
    return search->newest ? log_tail_next(search->newest, ret_event)
                          : key_log_next(search->keyed, ret_event);
}

/* Searches from the newest event back. Returns 0 when all matching events are found. */
static int look_back(struct log_search *search)
{
    size_t most = search->limit > 0 ? search->limit : FOUND_MAX;
    struct gossip_event event;

    for (int i = 0; i < LOOK_AT_ONCE; i++) {
        int result = search->found.count < most ? step_back(search, &event) : 0;

        if (result < 0)
            return result;
        if (result == 0) {
            log_tail_close(search->newest);
            search->newest = nullptr;
            close_keyed(search);
            if (search->limit > 0 || search->found.count < most)
                return 0;
            log_found_clear(&search->found);
            return gossip_log_open(search->gossip, search->kind, &search->log);
        }
        result = matches(search, &event);
        if (result > 0)
            result = log_found_add(&search->found, event.dot);
        if (result < 0)
            return result;
    }
    return LOG_SEARCH_AGAIN;
}

static int read_on(struct log_search *search, struct gossip_event *ret_event)
{
    for (int i = 0; i < LOOK_AT_ONCE; i++) {
        int result = gossip_log_next(search->log, ret_event);

        if (result <= 0 || (result = matches(search, ret_event)) != 0)
            return result;
    }
    return LOG_SEARCH_AGAIN;
}

static int find_next(struct log_search *search, struct gossip_event *ret_event)
{
    struct gossip_dot dot;
    int result = search->newest && search->keyed ? look_in_index(search) : 0;

    if (result >= 0 && (search->newest || search->keyed))
        result = look_back(search);
    if (result < 0)
        return result;
    if (search->log)
        return read_on(search, ret_event);
    if (!log_found_take(&search->found, &dot))
        return 0;
    result = gossip_event_get(search->gossip, dot, ret_event);
    if (result == GOSSIP_ERR_NOT_FOUND)
        return GOSSIP_ERR_DAMAGED; /* It was there a moment ago. */
    return result < 0 ? result : 1;
}

int log_search_next(struct log_search *search, struct gossip_event *ret_event)
{
    int result = find_next(search, ret_event);

    /* Events that are pruned before the first one is shown leave no hole in the answer. */
    while (result == GOSSIP_ERR_PRUNED && !search->has_shown)
        result = find_next(search, ret_event);
    search->has_shown = search->has_shown || result == 1;
    return result;
}
