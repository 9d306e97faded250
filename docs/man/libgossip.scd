# NAME

libgossip - nodes that publish signed events to each other, each with a vector clock

# SYNOPSIS

```
#include <gossip/server.h>

cc program.c $(pkg-config --cflags --libs gossip-server)
```

# DESCRIPTION

A *server* (gossip/server.h) is all that *gossip node* is, inside your program. It publishes events, each on disk with its clock before anybody sees it, and receives those of others. A program's loop is

```
gossip_server_open(options, why, sizeof(why), &server);
node = gossip_server_node(server);
while (gossip_server_run(server, -1) == 1) {
        while (gossip_view_next(view, &change) == 1)
                ...
        while (gossip_result_pop(node, &result) == 1)
                ...
}
gossip_server_close(server);
```

Most services need only that, *gossip\_publish\_with* (gossip/values.h) to write, and a view (gossip/view.h) for values or a reader (gossip/reader.h) for events.

A bare node, a *gossip*, serves no socket and starts no thread: see *gossip\_directory\_init*, *gossip\_directory\_open* and *gossip\_run*, and link the package *gossip* of pkg-config. To test your program under faults, use gossip/sim.h and the package *gossip-sim*.

Calls return GOSSIP\_OK, a count, or a negative error; *gossip\_strerror* has a text for each. Below, errors have no prefix: NOMEM is GOSSIP\_ERR\_NOMEM. One thread at a time may use a gossip; other threads publish through a mailbox (gossip/mailbox.h).

docs/reference/library.md in the sources shows how the calls work together, and explains memory, threads, versions, and what your program may do to its process. docs/explanation/values.md explains values and their conflicts. There are programs in examples/.
