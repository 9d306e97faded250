#include "cmd/server/api/live.h"

#include <stdlib.h>
#include <time.h>

#include "cmd/base/now.h"
#include "cmd/server/api/state.h"
#include "gossip/base/least.h"
#include "gossip/library/read.h"

constexpr int MARK_MS = 1000;
/* Readers share a look for this long, plus 50 times the processor time that it took. */
constexpr int SERVES_LEAST_MS = 250;
constexpr int SERVES_FACTOR = 50;
constexpr int SERVES_MOST_MS = 3000;
/* After a longer pause, a look reads the newest events and no sample of the pause. */
constexpr int FOLLOWED_MS = 5000;
constexpr int FOLLOWED_COUNTING_MS = 1;

static uint64_t processor_ms(void)
{
    struct timespec used = {};

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return (uint64_t)used.tv_sec * 1000 + (uint64_t)used.tv_nsec / 1000000;
}

struct live *live_create(void)
{
    struct live *live = calloc(1, sizeof(*live));

    if (live)
        live->marks[0].ms = live->marks[1].ms = now_ms();
    return live;
}

void live_destroy(struct live *live)
{
    if (!live)
        return;
    lags_clear(&live->lags);
    recent_clear(&live->recent);
    text_clear(&live->json);
    free(live);
}

static struct live_mark make_mark(const struct gossip *gossip)
{
    struct live_mark mark = {.ms = now_ms()};
    struct gossip_stats stats;

    gossip_stats(gossip, &stats);
    mark.counts[RATE_PUBLISHED] = stats.published;
    mark.counts[RATE_DELIVERED] = stats.delivered;
    mark.counts[RATE_COMMITS] = stats.commits;
    for (size_t i = 0; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        mark.counts[RATE_DATAGRAMS_RECEIVED] += stats.datagrams[i];
    mark.counts[RATE_DATAGRAMS_SENT] = stats.datagrams_sent;
    mark.counts[RATE_BYTES_RECEIVED] = stats.bytes_received;
    mark.counts[RATE_BYTES_SENT] = stats.bytes_sent;
    return mark;
}

void api_note_turn(struct api *api)
{
    struct live *live = api->live;

    recent_note_arrival(&live->recent, gossip_last_delivery(api->options.gossip));
    if (now_ms() - live->marks[1].ms < MARK_MS)
        return;
    live->marks[0] = live->marks[1];
    live->marks[1] = make_mark(api->options.gossip);
}

static void update_rates(struct live *live, const struct gossip *gossip)
{
    struct live_mark now = make_mark(gossip);
    const struct live_mark *then = &live->marks[now.ms - live->marks[1].ms >= MARK_MS];
    uint64_t span_ms = most(now.ms - then->ms, MARK_MS);

    for (size_t i = 0; i < RATES; i++)
        live->rates[i] = (double)less(now.counts[i], then->counts[i]) * 1000 / (double)span_ms;
}

static int look(struct api *api, const struct subject *subject)
{
    struct live *live = api->live;
    bool goes_on = live->looked_ms != 0 && now_ms() - live->looked_ms < FOLLOWED_MS;
    int error;

    live->looked_ms = now_ms();
    live->wall_ms = now_wall_ms();
    update_rates(live, subject->gossip);
    /* In this order the node works out each author's clocks in one pass. */
    error = recent_update(&live->recent, subject->gossip, goes_on);
    if (error == GOSSIP_OK)
        error = lags_update(&live->lags, subject, api->options.period_ms, live->wall_ms);
    if (error < 0)
        return error;
    live->keys = counting_go_on(&api->counting, subject->gossip,
                                goes_on ? FOLLOWED_COUNTING_MS : COUNTING_MS);
    text_clear(&live->json);
    live_json_begin(live, subject, api->start_ms, &live->json);
    return live->json.failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

static int look_if_due(struct api *api, const struct subject *subject)
{
    uint64_t before_ms;
    uint64_t serves_ms;
    int error;

    if (now_ms() < api->live->due_ms)
        return GOSSIP_OK;
    before_ms = processor_ms();
    error = look(api, subject);
    if (error < 0)
        return error;
    serves_ms = SERVES_LEAST_MS + SERVES_FACTOR * (processor_ms() - before_ms);
    api->live->due_ms = now_ms() + least(serves_ms, SERVES_MOST_MS);
    return GOSSIP_OK;
}

void api_handle_live(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    /* Before a restart the node may have had another store, with other numbers. */
    bool goes_on = api_number(request, "started_ms", 0) == api->start_ms;
    uint64_t after = goes_on ? api_number(request, "from", 1) - 1 : 0;
    size_t limit = (size_t)least(api_number(request, "limit", RECENT_KEPT), RECENT_KEPT);
    int error;

    host_note_look(api->options.gossip);
    if (api_is_set(request, "full")) { /* Readers share one answer, with its names. */
        api_refuse(response, "this path has no full names",
                   "leave out full=1: each author comes with its id");
        return;
    }
    error = look_if_due(api, subject);
    if (error < 0) {
        api_answer_failure(response, error);
        return;
    }
    if (request->plain) {
        live_plain(api->live, subject, limit, api_is_set(request, "narrow"), &response->body);
    } else {
        text_add_bytes(&response->body, api->live->json.data, api->live->json.size);
        live_json_end(api->live, subject, after, limit, &response->body);
    }
    api_answer(response, request->plain);
}
