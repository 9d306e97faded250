/* Makes and destroys the API, with the parts that its handlers keep. */
#include <assert.h>
#include <stdlib.h>

#include "cmd/base/now.h"
#include "cmd/server/api/live.h"
#include "cmd/server/api/state.h"

constexpr int STARTING_MS = 60000;

int api_create(const struct api_options *options, struct api **ret_api)
{
    struct api *api = malloc(sizeof(*api));

    if (!api)
        return GOSSIP_ERR_NOMEM;
    *api =
        (struct api){.options = *options,
                     .pruner = pruner_make(options->gossip, gossip_system_time(), &options->keep),
                     .start_ms = now_wall_ms(),
                     .starting_until_ms = now_ms() + STARTING_MS,
                     .live = live_create()};
    if (!api->live) {
        free(api);
        return GOSSIP_ERR_NOMEM;
    }
    counting_begin(&api->counting, options->gossip);
    *ret_api = api;
    return GOSSIP_OK;
}

void api_destroy(struct api *api)
{
    if (!api)
        return;
    assert(!api->streams);
    if (api->backup.running)
        api->options.store->ops->backup_end(api->options.store);
    api_forget_backup(&api->backup);
    names_destroy(api->names[0].names);
    names_destroy(api->names[1].names);
    live_destroy(api->live);
    free(api);
}
