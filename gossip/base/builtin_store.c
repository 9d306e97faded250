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

enum store_files builtin_store_files(struct gossip_store *store, bool looks)
{
    struct builtin_store *builtin = (struct builtin_store *)store;

    if (store->ops->explain != builtin_store_explain || builtin->files == nullptr)
        return STORE_FILES_KEPT;
    return builtin->files(store, looks);
}

bool builtin_store_is_removed(struct gossip_store *store)
{
    struct builtin_store *builtin = (struct builtin_store *)store;

    return store->ops->explain == builtin_store_explain && builtin->is_removed != nullptr &&
           builtin->is_removed(store);
}

struct gossip_table *gossip_store_table(struct gossip_store *store)
{
    if (store->ops->explain != builtin_store_explain)
        return nullptr;
    return ((struct builtin_store *)store)->table;
}
