#include "cmd/base/exit.h"

enum exit_code exit_for(int error)
{
    switch ((enum gossip_error)error) {
    case GOSSIP_OK:
        return EXIT_OK;
    case GOSSIP_ERR_NOMEM:
        return EXIT_MEMORY;
    case GOSSIP_ERR_DAMAGED:
        return EXIT_DAMAGED;
    case GOSSIP_ERR_IO:
    case GOSSIP_ERR_FULL:
        return EXIT_INPUT_OUTPUT;
    case GOSSIP_ERR_LOCKED:
        return EXIT_LOCKED;
    case GOSSIP_ERR_PERMISSION:
    case GOSSIP_ERR_EVICTED:
        return EXIT_PERMISSION;
    case GOSSIP_ERR_INVALID:
    case GOSSIP_ERR_NOT_FOUND:
    case GOSSIP_ERR_FOREIGN:
    case GOSSIP_ERR_RENEWED:
    case GOSSIP_ERR_IN_USE:
    case GOSSIP_ERR_FORGED:
    case GOSSIP_ERR_CLONED:
    case GOSSIP_ERR_SET_BACK:
    case GOSSIP_ERR_CHILD:
        return EXIT_CONFIGURATION;
    case GOSSIP_ERR_UNCONFIRMED:
        return EXIT_TIMED_OUT;
    case GOSSIP_ERR_LIMIT:
    case GOSSIP_ERR_EXISTS:
    case GOSSIP_ERR_PRUNED:
    case GOSSIP_ERR_OBSERVER:
    case GOSSIP_ERR_STOPPED:
    case GOSSIP_ERR_INDEXING:
    case GOSSIP_ERR_STALE:
    case GOSSIP_ERR_LEFT:
    case GOSSIP_ERR_OLD:
        return EXIT_NO;
    }
    return EXIT_NO;
}
