#include "gossip/base/builtin_store.h"

#include "gossip/gossip.h"

const char *builtin_store_explain(struct gossip_store *store)
{
    return ((struct builtin_store *)store)->explain(store);
}

int builtin_store_check_process(struct gossip_store *store)
{
    if (store->ops->explain != builtin_store_explain)
        return GOSSIP_OK;
    return ((struct builtin_store *)store)->check_process(store);
}

struct gossip_table *gossip_store_table(struct gossip_store *store)
{
    if (store->ops->explain != builtin_store_explain)
        return NULL;
    return ((struct builtin_store *)store)->table;
}
