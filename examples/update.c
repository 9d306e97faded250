/*
 * Reads a value, changes it and writes it back, without losing the write of another client or node.
 * scene.h says how to build it.
 */
#include "merge.h"
#include "scene.h"

/* Reads all values of key, merges them, adds item, and asks the node to write that. */
static int try_to_add(struct gossip *node, const char *key, const char *item, uint64_t *ret_ticket)
{
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values = NULL;
    struct list list = {.size = 0};
    uint64_t ttl_ms = 0;
    int result = open_key(node, key, &values);

    /* The new value lives as long as the one that would have lived longest. */
    while (result >= 0 && (result = gossip_values_next(values, &value)) == 1) {
        if (value.index == 0 || value.ttl_ms == 0 || (ttl_ms > 0 && value.ttl_ms > ttl_ms))
            ttl_ms = value.ttl_ms;
        result = list_add_all(&list, &value);
    }
    if (result >= 0)
        result = list_add(&list, item, strlen(item));
    if (result >= 0) {
        /* A key without a value has a context too. */
        const struct gossip_publication put = {.size = sizeof(put),
                                               .key = key,
                                               .data = list.text,
                                               .data_size = list.size,
                                               .context = gossip_values_context(values),
                                               .ttl_ms = ttl_ms,
                                               .condition = GOSSIP_IF_UNCHANGED};

        result = gossip_publish_with(node, &put, ret_ticket);
    }
    gossip_values_close(values);
    return result;
}

/* Runs the node until it has the result of ticket. A service would do that in its event loop. */
static int await_result(struct gossip *node, uint64_t ticket)
{
    struct gossip_result result = {0};

    while (result.ticket != ticket) {
        if (gossip_result_pop(node, &result) == 0)
            check(gossip_run(node), "run");
    }
    return result.error;
}

/* Returns how many tries it took. Only STALE is a reason to begin again at once: after some other
 * errors the write may have happened. At a new node, the write waits for the cluster's values. */
static int add(struct gossip *node, const char *key, const char *item)
{
    for (int tries = 1;; tries++) {
        uint64_t ticket = 0;
        int error = try_to_add(node, key, item, &ticket);

        if (error >= 0)
            error = await_result(node, ticket);
        if (error != GOSSIP_ERR_STALE)
            return error < 0 ? error : tries;
    }
}

int main(void)
{
    struct gossip *a = start("a");
    struct gossip *b = start("b");
    uint64_t ticket;

    puts("Two clients of one node read the same cart. The second one has to read again.");
    check(try_to_add(a, "cart", "book", &ticket), "add");
    expect(add(a, "cart", "pen") == 2, "a second try");
    shows(a, "cart", "book,pen");

    puts("\nA condition is no lock: another node writes too. The next change merges both.");
    scene.now_ms += 1000;
    check(add(b, "cart", "lamp"), "add");
    sync_all();
    shows(a, "cart", "lamp | book,pen");
    check(add(a, "cart", "ink"), "add");
    sync_all();
    all_show("cart", "lamp,book,pen,ink");
    return finish();
}
