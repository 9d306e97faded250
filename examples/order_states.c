/*
 * An order that a customer, a restaurant and a courier change. No rule can merge "cancelled" with
 * "prepared", so everybody sees both, and a person decides. scene.h says how to build it.
 */
#include "scene.h"

#define ORDER "order/17"

/* Somebody looks at the order, and changes it at once. */
static void change(struct gossip *party, const char *state)
{
    struct reading screen = get(party, ORDER);

    put(party, ORDER, state, screen.context);
}

int main(void)
{
    struct gossip *customer = start("customer");
    struct gossip *restaurant = start("restaurant");
    struct gossip *courier = start("courier");
    struct reading screen;

    puts("Each state replaces the one that its writer has seen.");
    change(customer, "placed");
    tell(customer, restaurant);
    change(restaurant, "accepted");
    sync_all();
    all_show(ORDER, "accepted");

    puts("\nThe customer cancels. The restaurant has not heard of that, and cooks.");
    change(customer, "cancelled");
    change(restaurant, "prepared");
    shows_clock(customer, "{customer:2 restaurant:1}");
    shows_clock(restaurant, "{customer:1 restaurant:2}");
    tell(restaurant, courier);
    screen = get(courier, ORDER); /* The courier reads "prepared", and sets off. */
    sync_all();
    all_show(ORDER, "prepared | cancelled");

    /* Without the context this put would replace "cancelled" too. */
    puts("\nThe courier's node has the cancellation, but the courier has not looked again.");
    put(courier, ORDER, "picked up", screen.context);
    sync_all();
    all_show(ORDER, "picked up | cancelled");

    puts("\nThe restaurant sees both, calls the customer, and ends the conflict.");
    change(restaurant, "on its way");
    sync_all();
    all_show(ORDER, "on its way");
    return finish();
}
