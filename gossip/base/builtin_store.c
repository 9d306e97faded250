#include "gossip/base/builtin_store.h"

const char *builtin_store_explain(struct gossip_store *store)
{
    return ((struct builtin_store *)store)->explain(store);
}

struct gossip_table *gossip_store_table(struct gossip_store *store)
{
    if (store->ops->explain != builtin_store_explain)
        return NULL;
    return ((struct builtin_store *)store)->table;
}
