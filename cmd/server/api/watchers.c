#include "cmd/server/api/watchers.h"

#include <string.h>

#include "cmd/base/now.h"
#include "cmd/server/api/state.h"
#include "cmd/server/api/tokens.h"

size_t watchers_count(const struct watchers *watchers)
{
    size_t count = 0;

    for (size_t i = 0; i < API_ASKERS; i++)
        count += watchers->all[i];
    return count;
}

size_t watchers_apart(const struct watchers *watchers, enum api_asker asker)
{
    return watchers->spare > 0 ? watchers->all[asker] : 0;
}

/* The port has more groups than waits, so one is always empty. */
static struct watcher_group *group_of(struct watchers *watchers, const struct api_request *request,
                                      enum watcher_kind kind)
{
    struct watcher_group *empty = &watchers->waits[API_BEARER];

    if (kind == WATCHER_STREAM || request->asker != API_BEARER || !request->permit)
        return &(kind == WATCHER_STREAM ? watchers->streams : watchers->waits)[request->asker];
    for (size_t i = API_BEARER; i < sizeof(watchers->waits) / sizeof(watchers->waits[0]); i++) {
        struct watcher_group *group = &watchers->waits[i];

        if (group->count == 0)
            empty = group;
        else if (memcmp(group->token, request->permit->id, sizeof(group->token)) == 0)
            return group;
    }
    memcpy(empty->token, request->permit->id, sizeof(empty->token));
    return empty;
}

const char *watchers_refuse(struct api *api, const struct api_request *request,
                            enum watcher_kind kind)
{
    struct watchers *watchers = &api->watchers;
    bool is_stream = kind == WATCHER_STREAM;
    size_t more = !request->is_verb ? 0 : is_stream ? VERB_STREAMS_MAX : VERB_WAITS_MAX;
    size_t all = watchers->all[request->asker];
    bool is_full =
        group_of(watchers, request, kind)->count >= (is_stream ? STREAMS_MAX : WAITS_MAX) + more ||
        (!is_stream && all - watchers->streams[request->asker].count >= PORT_WAITS_MAX);

    if (!is_full && (all < WATCHERS_FIRST + more || watchers_count(watchers) < watchers->spare))
        return nullptr;
    api->shares[request->asker].full[SHARE_WATCHERS]++;
    watchers->refused_ms = now_ms();
    return is_full ? "end one of them, or use another socket or node"
                   : "end one of them, or let the node open 8192 files (ulimit -n)";
}

struct watcher_group *watchers_enter(struct api *api, const struct api_request *request,
                                     enum watcher_kind kind)
{
    struct watcher_group *group = group_of(&api->watchers, request, kind);

    group->all = &api->watchers.all[request->asker];
    group->count++;
    ++*group->all;
    return group;
}
