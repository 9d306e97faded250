#include "gossip/library/fate.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "gossip/library/service.h"

enum { WAITING, WITHDRAWN, BEGUN, KNOWN };

struct fate {
    atomic_int owners;
    atomic_int state;
    atomic_int error;            /* It changes when members have confirmed the event. */
    struct gossip_result result; /* Does not change once it is KNOWN. */
};

int fate_publish(struct gossip *gossip, const struct gossip_publication *publication,
                 uint64_t *ret_ticket, struct fate **ret_fate)
{
    struct fate *fate = calloc(1, sizeof(*fate));
    int error =
        fate == NULL ? GOSSIP_ERR_NOMEM : gossip_publish_with(gossip, publication, ret_ticket);

    if (error < 0) {
        free(fate);
        return error;
    }
    fate->owners = 2;
    *ret_fate = gossip->last->fate = fate;
    return GOSSIP_OK;
}

struct gossip_result fate_decide(struct fate *fate, int error)
{
    int state = WAITING;

    if (atomic_compare_exchange_strong(&fate->state, &state, WITHDRAWN))
        return (struct gossip_result){.error = error};
    if (state == BEGUN)
        return (struct gossip_result){.error = error == GOSSIP_ERR_STOPPED ? GOSSIP_ERR_IO : error};
    return (struct gossip_result){
        .error = fate->error, .dot = fate->result.dot, .repeated = fate->result.repeated};
}

void fate_release(struct fate *fate)
{
    if (fate != NULL && --fate->owners == 0)
        free(fate);
}

bool fate_begin(struct fate *fate)
{
    int state = WAITING;

    return fate == NULL || atomic_compare_exchange_strong(&fate->state, &state, BEGUN) ||
           state == BEGUN;
}

void fate_note(struct fate *fate, const struct gossip_result *result, int error)
{
    if (fate == NULL)
        return;
    if (fate->state != KNOWN)
        fate->result = *result;
    fate->error = error;
    fate->state = KNOWN;
}
