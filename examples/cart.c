/*
 * A shopping cart on two devices, which are changed while they cannot reach each other. The cart is
 * a set with one key for each item, so no change is lost and nobody has to resolve a conflict.
 * scene.h says how to build it.
 */
#include "merge.h"
#include "scene.h"

static void add(struct gossip *device, const char *key)
{
    uint64_t ticket;

    commit(device, set_add(device, key, &ticket));
}

static void take_out(struct gossip *device, const char *key)
{
    uint64_t ticket;

    commit(device, set_remove(device, key, &ticket));
}

static void shows_cart(struct gossip *device, const char *expected)
{
    const struct gossip_query query = {
        .size = sizeof(query), .key = "cart/", .match = GOSSIP_MATCH_PREFIX};
    struct gossip_value value = {.size = sizeof(value)};
    struct gossip_values *values;
    char items[TEXT_MAX] = "";

    check(gossip_values_open(device, &query, &values), "cart");
    while (check(gossip_values_next(values, &value), "cart") == 1) {
        const char *item = value.key + strlen(query.key);

        if (value.index == 0) /* An item that both devices have added has two values. */
            append(items, ", ", item, strlen(item));
    }
    gossip_values_close(values);
    report(device, "cart", items, expected);
}

int main(void)
{
    struct gossip *phone = start("phone");
    struct gossip *laptop = start("laptop");

    puts("Each device adds items while it is offline. Later both have all of them.");
    add(phone, "cart/book");
    add(phone, "cart/lamp");
    add(laptop, "cart/lamp");
    add(laptop, "cart/pen");
    shows_cart(phone, "book, lamp");
    shows_cart(laptop, "lamp, pen");
    sync_all();
    shows_cart(phone, "book, lamp, pen");
    shows_cart(laptop, "book, lamp, pen");

    puts("\nThe phone takes the lamp out. The laptop still has it, but does not bring it back.");
    take_out(phone, "cart/lamp");
    sync_all();
    shows_cart(phone, "book, pen");
    shows_cart(laptop, "book, pen");

    puts("\nThe phone adds the pen again. The laptop has not seen that, and takes it out.");
    add(phone, "cart/pen");
    take_out(laptop, "cart/pen");
    shows_cart(laptop, "book");
    puts("The add wins, although it was earlier.");
    sync_all();
    shows_cart(phone, "book, pen");
    shows_cart(laptop, "book, pen");
    return finish();
}
