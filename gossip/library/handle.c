#include "gossip/library/handle.h"

#include "gossip/base/builtin_store.h"
#include "gossip/library/readable.h"

uint64_t handle_now_ms(const struct gossip *gossip)
{
    return gossip->options.time->ops->monotonic_ms(gossip->options.time);
}

uint64_t handle_wall_ms(const struct gossip *gossip)
{
    return gossip->options.time->ops->wall_ms(gossip->options.time);
}

struct gossip_input handle_input(struct gossip *gossip, enum gossip_input_kind kind)
{
    return (struct gossip_input){
        .kind = kind, .now_ms = handle_now_ms(gossip), .wall_ms = handle_wall_ms(gossip)};
}

int handle_step_time(struct gossip *gossip)
{
    struct gossip_input input = handle_input(gossip, GOSSIP_INPUT_TIME);

    return gossip->options.transport == nullptr ? GOSSIP_OK
                                                : gossip_node_step(gossip->node, &input);
}

int handle_save_number(struct gossip_store *store, const char *name, uint64_t number)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                   .as.meta = {.name = name, .number = number}};

    return store->ops->save(store, &record, 1);
}

bool handle_is_stranded(const struct gossip *gossip)
{
    return builtin_store_files(gossip->options.store, false) == STORE_FILES_STRANDED;
}

bool handle_is_mute(const struct gossip *gossip)
{
    return gossip->is_start_unsaved || handle_is_stranded(gossip);
}

int check_usable(const struct gossip *gossip)
{
    return gossip->failed < 0 ? gossip->failed : builtin_store_check_process(gossip->options.store);
}

int check_readable(const struct gossip *gossip)
{
    int error = check_usable(gossip);

    return error >= 0 && gossip->is_stale ? GOSSIP_ERR_NOMEM : error;
}

int check_writable(const struct gossip *gossip)
{
    int error = check_readable(gossip);

    return error >= 0 && gossip->read_only ? GOSSIP_ERR_FULL : error;
}

int check_reserve(const struct gossip *gossip)
{
    int error = check_writable(gossip);

    return error == GOSSIP_ERR_FULL && gossip->node->space.has_reserve ? GOSSIP_OK : error;
}
