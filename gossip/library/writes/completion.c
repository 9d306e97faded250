#include "gossip/library/writes/completion.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "gossip/library/handle.h"

enum { WAITING, WITHDRAWN, BEGUN, KNOWN };

struct completion {
    atomic_int owners;
    atomic_int state;
    atomic_int error;            /* It changes when members have confirmed the event. */
    struct gossip_result result; /* Does not change once it is KNOWN. */
};

int completion_publish(struct gossip *gossip, const struct gossip_publication *publication,
                       uint64_t *ret_ticket, struct completion **ret_completion)
{
    struct completion *completion = calloc(1, sizeof(*completion));
    int error = completion == nullptr ? GOSSIP_ERR_NOMEM
                                      : gossip_publish_with(gossip, publication, ret_ticket);

    if (error < 0) {
        free(completion);
        return error;
    }
    completion->owners = 2;
    *ret_completion = gossip->last->completion = completion;
    return GOSSIP_OK;
}

struct gossip_result completion_decide(struct completion *completion, int error)
{
    int state = WAITING;

    if (atomic_compare_exchange_strong(&completion->state, &state, WITHDRAWN))
        return (struct gossip_result){.error = error};
    if (state == BEGUN)
        return (struct gossip_result){.error = error == GOSSIP_ERR_STOPPED ? GOSSIP_ERR_IO : error};
    return (struct gossip_result){.error = completion->error,
                                  .dot = completion->result.dot,
                                  .repeated = completion->result.repeated};
}

void completion_release(struct completion *completion)
{
    if (completion != nullptr && --completion->owners == 0)
        free(completion);
}

bool completion_begin(struct completion *completion)
{
    int state = WAITING;

    return completion == nullptr ||
           atomic_compare_exchange_strong(&completion->state, &state, BEGUN) || state == BEGUN;
}

void completion_note(struct completion *completion, const struct gossip_result *result, int error)
{
    if (completion == nullptr)
        return;
    if (completion->state != KNOWN)
        completion->result = *result;
    completion->error = error;
    completion->state = KNOWN;
}
