#include "transport/spares.h"

#include <stdlib.h>

#include "gossip/base/least.h"
#include "gossip/format/datagram.h"
#include "transport/address.h"

constexpr int GREETED_MAX = 1024; /* As many addresses as a node greets. */
/* The first try comes after so long without an answer. The next ones come after half of that
 * time, and at least so often. */
constexpr int FIRST_TRY_MS = 10000;
constexpr int TRY_PAUSE_MOST_MS = 30000;
constexpr int TRY_MS = 8000; /* The answer to a try may take this long. */
/* A node greets a lost member more often than this for hours, but never one that others hear.
 */
constexpr int SEEKING_MS = 45000;
constexpr int RARE_TRY_EVERY = 4;
/* The usual port gets so many datagrams, and so many periods or round trips. */
constexpr int CHANCES = 3;
constexpr int PERIOD_MS = 1000;
constexpr int FORGOTTEN_MS = 150000; /* Linux forgets a flow after 120 s. */
constexpr int UNUSED_MS = 600000;

/* An address that has not answered its last greeting. */
struct greeted {
    struct gossip_address peer;
    uint64_t first_ms; /* Of the greetings without an answer. */
    uint64_t last_ms;
    uint64_t try_ms; /* No try comes before this. */
    unsigned rare;   /* Greetings that were too rare for a copy. */
};

void spares_clear(struct spares *spares)
{
    free(spares->greeted);
    *spares = (struct spares){};
}

void spares_release(struct spares *spares, size_t index)
{
    spares->busy_count -= spares->items[index].state != SPARE_FREE;
    spares->items[index] = (struct spare){};
}

void spares_expire(struct spares *spares, uint64_t now_ms)
{
    for (size_t i = 0; i < SPARES_MAX && spares->busy_count > 0; i++) {
        const struct spare *spare = &spares->items[i];

        if (spare->state == SPARE_TRYING
                ? now_ms - spare->since_ms >= TRY_MS
                : now_ms - spare->used_ms >= UNUSED_MS ||
                      (spare->greeted_ms != 0 && now_ms - spare->greeted_ms >= FIRST_TRY_MS))
            spares_release(spares, i);
    }
}

/* SPARES_MAX if peer has none. */
static size_t find_spare(const struct spares *spares, const struct gossip_address *peer)
{
    size_t i = spares->busy_count == 0 ? SPARES_MAX : 0;

    while (i < SPARES_MAX &&
           (spares->items[i].state == SPARE_FREE || !address_equal(&spares->items[i].peer, peer)))
        i++;
    return i;
}

void spares_heard(struct spares *spares, const struct gossip_address *peer, bool is_at_spare,
                  uint64_t now_ms)
{
    size_t index = find_spare(spares, peer);
    struct spare *spare = index == SPARES_MAX ? nullptr : &spares->items[index];

    spares->heard_ms = now_ms;
    if (spare == nullptr)
        return;
    spare->greeted_ms = 0;
    if (!is_at_spare) {
        spares_release(spares, index);
    } else if (spare->state == SPARE_TRYING) {
        spare->state = SPARE_ANSWERED;
        spare->wait_ms = CHANCES * most(PERIOD_MS, now_ms - spare->since_ms);
        spare->since_ms = now_ms;
    }
}

/* A full table forgets the address that was greeted longest ago. NULL without memory. */
static struct greeted *find_greeted(struct spares *spares, const struct gossip_address *peer)
{
    struct greeted *oldest;

    if (spares->greeted == nullptr)
        spares->greeted = calloc(GREETED_MAX, sizeof(*spares->greeted));
    oldest = spares->greeted;
    if (oldest == nullptr)
        return nullptr;
    for (struct greeted *at = oldest; at < spares->greeted + spares->greeted_count; at++) {
        if (address_equal(&at->peer, peer))
            return at;
        oldest = at->last_ms < oldest->last_ms ? at : oldest;
    }
    if (spares->greeted_count < GREETED_MAX)
        oldest = &spares->greeted[spares->greeted_count++];
    *oldest = (struct greeted){.peer = *peer};
    return oldest;
}

/*
 * The try is a copy, so that a firewall that admits only the usual port delays no heal. It leaves
 * first, because a node answers only the first of two equal greetings, and the usual one may arrive
 * although no answer can come back.
 *
 * Shops behind NATs greet each other rarely and for ever. Copies would raise their idle traffic, so
 * there a try takes the place of a greeting.
 */
static struct spare_way greet(struct spares *spares, const struct gossip_address *peer,
                              uint64_t heard_ms, uint64_t now_ms)
{
    struct greeted *greeted = find_greeted(spares, peer);
    struct spare_way way = {.order = WAY_USUAL};
    bool is_rare;

    if (greeted == nullptr)
        return way;
    if (greeted->first_ms == 0 || heard_ms >= greeted->first_ms)
        *greeted = (struct greeted){*peer, now_ms, now_ms, now_ms + FIRST_TRY_MS};
    is_rare = now_ms - greeted->last_ms >= SEEKING_MS && spares->heard_ms > greeted->last_ms;
    greeted->last_ms = now_ms;
    while (way.index < SPARES_MAX && spares->items[way.index].state != SPARE_FREE)
        way.index++;
    if (now_ms < greeted->try_ms || way.index == SPARES_MAX ||
        (is_rare && ++greeted->rare % RARE_TRY_EVERY != 0))
        return way;
    greeted->try_ms =
        now_ms + least(most((now_ms - greeted->first_ms) / 2, FIRST_TRY_MS), TRY_PAUSE_MOST_MS);
    spares->items[way.index] = (struct spare){SPARE_TRYING, *peer, now_ms, .used_ms = now_ms};
    spares->busy_count++;
    way.order = is_rare ? WAY_SPARE : WAY_SPARE_THEN_USUAL;
    way.is_new = true;
    return way;
}

struct spare_way spares_choose(struct spares *spares, const struct gossip_address *peer,
                               bool is_greeting, uint64_t heard_ms, uint64_t now_ms)
{
    size_t index = find_spare(spares, peer);
    struct spare *spare = index == SPARES_MAX ? nullptr : &spares->items[index];

    /* No router stands before these addresses. */
    if (spare == nullptr && is_greeting && !address_is_loopback(peer) &&
        !address_is_link_local(peer))
        return greet(spares, peer, heard_ms, now_ms);
    if (spare == nullptr || spare->state == SPARE_TRYING)
        return (struct spare_way){.order = WAY_USUAL};
    spare->used_ms = now_ms;
    if (spare->state == SPARE_ANSWERED) {
        if (spare->sent++ < CHANCES || now_ms - spare->since_ms < spare->wait_ms)
            return (struct spare_way){.order = WAY_USUAL};
        spare->state = SPARE_MOVED;
        spare->since_ms = now_ms;
    }
    if (is_greeting && spare->greeted_ms == 0)
        spare->greeted_ms = now_ms;
    if (now_ms - spare->since_ms < FORGOTTEN_MS)
        return (struct spare_way){WAY_SPARE, index};
    /* The peer greets an address that is not proven, unless it has had the datagram already. */
    spare->since_ms = now_ms;
    return (struct spare_way){WAY_USUAL_THEN_SPARE, index};
}
