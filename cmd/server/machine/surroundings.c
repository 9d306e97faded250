/* The surroundings of a node on a real machine. */
#include "cmd/server/node/surroundings.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "cmd/server/machine/own_addresses.h"
#include "transport/address.h"

struct machine {
    struct surroundings base;
    struct resolver *resolver;
    struct own_addresses own;
};

static int ask(struct surroundings *around, size_t number, const char *text)
{
    return resolver_ask(((struct machine *)around)->resolver, number, text);
}

static bool take(struct surroundings *around, struct resolver_answer *ret_answer)
{
    return resolver_take(((struct machine *)around)->resolver, ret_answer);
}

static void await(struct surroundings *around, int ms)
{
    int descriptor = resolver_poll_fd(((struct machine *)around)->resolver);

    poll(&(struct pollfd){.fd = descriptor, .events = POLLIN}, 1, ms);
}

static bool has_moved(struct surroundings *around)
{
    return own_addresses_changed(&((struct machine *)around)->own);
}

static bool watch(const struct machine *machine, int descriptor)
{
    return descriptor < 0 || epoll_ctl(machine->base.poll_fd, EPOLL_CTL_ADD, descriptor,
                                       &(struct epoll_event){.events = EPOLLIN}) == 0;
}

int surroundings_open(struct surroundings **ret_around, struct explanation *explanation)
{
    struct machine *machine = calloc(1, sizeof(*machine));
    int error = GOSSIP_ERR_NOMEM;

    if (machine) {
        *ret_around = &machine->base;
        machine->base = (struct surroundings){gossip_system_time(),
                                              epoll_create1(EPOLL_CLOEXEC),
                                              ask,
                                              take,
                                              await,
                                              has_moved,
                                              address_list_own,
                                              obstacle_find};
        own_addresses_open(&machine->own);
        error = machine->base.poll_fd < 0 ? GOSSIP_ERR_IO : resolver_open(&machine->resolver);
    }
    if (error == GOSSIP_OK && !(watch(machine, machine->own.events) &&
                                watch(machine, resolver_poll_fd(machine->resolver))))
        error = GOSSIP_ERR_IO;
    if (error < 0)
        return explain(explanation, error,
                       "cannot look after the nodes to join: %s; close something and try again",
                       gossip_strerror(error));
    return error;
}

void surroundings_close(struct surroundings *around)
{
    struct machine *machine = (struct machine *)around;

    if (!machine)
        return;
    resolver_close(machine->resolver);
    own_addresses_close(&machine->own);
    if (around->poll_fd >= 0)
        close(around->poll_fd);
    free(machine);
}
