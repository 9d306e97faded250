#include "store/create.h"

#include "gossip/library/lifecycle.h"
#include "store/base/twin_file.h"

int create_for_owner(const struct gossip_options *options, struct owner owner,
                     struct gossip **ret_gossip)
{
    struct twin *twin = twin_file_create(owner);

    return twin == nullptr ? GOSSIP_ERR_NOMEM : lifecycle_create(options, twin, 0, 0, ret_gossip);
}

int gossip_create(const struct gossip_options *options, struct gossip **ret_gossip)
{
    return create_for_owner(options, (struct owner){}, ret_gossip);
}
