/*
 * Seats that must not be sold twice. Clocks can show a double sale afterwards, but cannot prevent
 * it. So the right to sell each seat is handed out beforehand: the value of a free seat names the
 * one box office that may change it. scene.h says how to build it.
 *
 * Offices are trusted to keep this rule. One that was restored from a backup has forgotten its last
 * sales, and must not sell until it knows them again.
 */
#include "scene.h"

/* Sells a seat, or passes the right on. Returns false if the office does not have the right. */
static bool use_right(struct gossip *office, const char *seat, const struct reading *screen,
                      const char *text)
{
    /* Two clerks of one office may have read the same right. With the condition, the
     * node writes only the first of their changes. */
    const struct gossip_publication publication = {.size = sizeof(publication),
                                                   .key = seat,
                                                   .data = text,
                                                   .data_size = strlen(text),
                                                   .context = screen->context,
                                                   .condition = GOSSIP_IF_UNCHANGED};
    uint64_t ticket;
    int error;

    if (strcmp(screen->text, name_of(office)) != 0)
        return false;
    check(gossip_publish_with(office, &publication, &ticket), seat);
    error = outcome(office);
    return error != GOSSIP_ERR_STALE && check(error, seat) == GOSSIP_OK;
}

static bool change(struct gossip *office, const char *seat, const char *text)
{
    struct reading screen = get(office, seat);

    return use_right(office, seat, &screen, text);
}

int main(void)
{
    struct gossip *north = start("north");
    struct gossip *south = start("south");
    struct reading screen;

    puts("Without rights, both offices sell seat 1, and learn of it too late.");
    put(north, "seat/1", "sold to Ada", NULL);
    put(south, "seat/1", "sold to Bob", NULL);
    sync_all();
    all_show("seat/1", "sold to Bob | sold to Ada");

    put(north, "seat/2", "north", NULL);
    put(north, "seat/3", "north", NULL);
    put(north, "seat/4", "south", NULL);
    sync_all();

    puts("\nWith rights, each office sells its own seats, even while they are cut off.");
    expect(change(north, "seat/2", "sold to Cleo"), "north sells its seat");
    expect(!change(south, "seat/2", "sold to Dora"), "south cannot sell the same");
    expect(change(south, "seat/4", "sold to Dora"), "south sells its seat");
    sync_all();
    all_show("seat/2", "sold to Cleo");
    all_show("seat/4", "sold to Dora");

    puts("\nSouth is sold out, and north passes a right on. Until it arrives, nobody can sell.");
    expect(change(north, "seat/3", "south"), "north gives the right away");
    expect(!change(north, "seat/3", "sold to Emil"), "north no longer has it");
    expect(!change(south, "seat/3", "sold to Emil"), "south does not have it yet");
    sync_all();
    all_show("seat/3", "south");

    puts("\nTwo clerks in the south see that the seat is free. Only one sells it.");
    screen = get(south, "seat/3");
    expect(use_right(south, "seat/3", &screen, "sold to Emil"), "the first clerk sells");
    expect(!use_right(south, "seat/3", &screen, "sold to Finn"), "the second is refused");
    sync_all();
    all_show("seat/3", "sold to Emil");
    return finish();
}
