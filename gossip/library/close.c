/*
 * Closes any store or transport, for programs and bindings that cannot easily call through ops.
 */
#include "gossip/store.h"
#include "gossip/transport.h"

void gossip_store_close(struct gossip_store *store)
{
    if (store != nullptr)
        store->ops->close(store);
}

void gossip_transport_close(struct gossip_transport *transport)
{
    if (transport != nullptr)
        transport->ops->close(transport);
}
