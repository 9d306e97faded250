/*
 * The retry wrapper: repeats calls that failed and are known to have changed nothing.
 */
#include <stdlib.h>

#include "gossip/gossip.h"
#include "gossip/base/options.h"
#include "store/wrappers/wrapper.h"

constexpr int ATTEMPTS_MAX = 100;
constexpr int BACKOFF_MAX_MS = 60000;

struct retry_store {
    struct wrapper wrapper;
    struct gossip_retry_options options;
};

/* After IO the outcome is unknown, and only the next start can read it from the file. Other errors
 * would come again. A call that has shown a record is not repeated: visit would get the record
 * twice, and the error may be its own. */
static bool may_try_again(const struct store_call *call, int result)
{
    bool changed_nothing =
        result == GOSSIP_ERR_FULL || result == GOSSIP_ERR_LOCKED || result == GOSSIP_ERR_NOMEM;

    return changed_nothing && call->moved_records == 0 &&
           call->kind != GOSSIP_STORE_BACKUP_STEP; /* Its failure has ended the backup. */
}

static int around(struct wrapper *wrapper, struct store_call *call)
{
    const struct gossip_retry_options *options = &((struct retry_store *)wrapper)->options;
    int result = store_call_run(call);

    for (uint32_t attempt = 1; attempt < options->attempts && may_try_again(call, result);
         attempt++) {
        options->wait(options->context, attempt * options->backoff_ms);
        result = store_call_run(call);
    }
    return result;
}

int gossip_retry_open(struct gossip_store *inner, const struct gossip_retry_options *given,
                      struct gossip_store **ret_store)
{
    struct gossip_retry_options options;
    struct retry_store *store;

    if (!options_read(&options, sizeof(options), sizeof(options), given) || options.attempts < 1 ||
        options.attempts > ATTEMPTS_MAX || options.backoff_ms > BACKOFF_MAX_MS ||
        options.wait == nullptr)
        return GOSSIP_ERR_INVALID;
    store = malloc(sizeof(*store));
    if (store == nullptr)
        return GOSSIP_ERR_NOMEM;
    wrapper_start(&store->wrapper, inner, around);
    store->options = options;
    *ret_store = &store->wrapper.builtin.base;
    return GOSSIP_OK;
}
