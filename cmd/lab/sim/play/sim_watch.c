/* Writes to the journal what happens in a virtual world. */
#include "cmd/lab/sim/play/sim_state.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/exit.h"
#include "cmd/lab/base/allocate.h"
#include "gossip/library/service.h"

static unsigned node_of_key(const struct sim *sim, const uint8_t key[GOSSIP_KEY_SIZE])
{
    unsigned number = world_find_key(sim->world, key);

    assert(number != UINT_MAX); /* Only nodes of this world have a certificate. */
    return sim->nodes[number];
}

/* Clocks are read each second, and a search for each author would cost the square of their number.
 */
uint32_t sim_author(struct sim *sim, struct gossip *gossip, uint32_t number)
{
    struct journal *journal = sim->base.journal;
    const struct authors *authors = &gossip->node->authors;
    const uint8_t *id = authors->ids[number];
    uint32_t *hint = &sim->authors[(id[0] << 8 | id[1]) % SIM_HINTS];

    if (*hint >= journal->author_count ||
        memcmp(journal->authors[*hint].id, id, GOSSIP_ID_SIZE) != 0)
        *hint = journal_author(journal, id, node_of_key(sim, authors->items[number]->stored.key));
    return *hint;
}

void sim_copy_clock(struct sim *sim, struct gossip *gossip, const struct gossip_vclock *clock,
                    struct counts *ret_counts)
{
    for (size_t i = 0; i < clock->count; i++)
        counts_set(ret_counts, sim_author(sim, gossip, clock->authors[i]), clock->counters[i]);
}

void sim_see_floor(struct sim *sim, unsigned number)
{
    struct gossip *gossip = world_gossip(sim->world, number);
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct sim_copied *copied = &sim->copied[sim->nodes[number]];
    struct counts counts = {};

    if (!sim->base.journal->may_have_floors || gossip_floor(gossip, &floor) < 0)
        return; /* After an error the node ends. */
    if (copied->pruned == floor.events + 1 && copied->taken == floor.taken)
        return;
    *copied = (struct sim_copied){.pruned = floor.events + 1, .taken = floor.taken};
    for (uint32_t i = 0; i < gossip->node->authors.count; i++) {
        uint64_t seq = gossip->node->authors.items[i]->stored.floor;

        if (seq > 0)
            counts_set(&counts, sim_author(sim, gossip, i), seq);
    }
    journal_floor(sim->base.journal, world_now(sim->world), sim->nodes[number], &counts,
                  floor.taken > 0);
    counts_clear(&counts);
}

/* As in struct journal_shown. Behind a NAT the port is another one. */
static unsigned find_sender(const struct sim *sim, const struct gossip_address *from)
{
    for (unsigned i = 0; from && i < world_nodes(sim->world); i++) {
        struct gossip_address address = world_address(sim->world, i);

        if (memcmp(address.ip, from->ip, sizeof(from->ip)) == 0)
            return sim->nodes[i] + 1;
    }
    return 0;
}

static void see_event(struct sim *sim, unsigned number, const struct gossip_event *event)
{
    struct gossip *gossip = world_gossip(sim->world, number);
    struct gossip_author author;
    struct counts clock = {};
    uint32_t written_by = sim_author(sim, gossip, event->dot.author);
    bool is_pulled = false;
    const struct gossip_address *sender = senders_find(
        &gossip->node->deliveries.senders, &gossip->node->peers, event->delivery, &is_pulled);
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    struct event_copy other = {};
    const struct event_copy *copy;
    struct frame frame;

    if (gossip_author(gossip, event->dot.author, &author) < 0)
        abort(); /* The event is from this node, so its author is known. */
    if (event_frame_read(gossip, event->dot, &other, &copy, &frame) < 0 ||
        !frame_copy_key(&frame, key))
        key[0] = '\0';
    event_copy_clear(&other);
    sim_see_floor(sim, number);
    sim_copy_clock(sim, gossip, event->clock, &clock);
    journal_shown(sim->base.journal, world_now(sim->world), sim->nodes[number],
                  &(struct journal_shown){
                      .id = author.id,
                      .author_node = sim->base.journal->authors[written_by].node,
                      .is_own = author.is_own,
                      .sender = find_sender(sim, sender),
                      .via = !sender     ? nullptr
                             : is_pulled ? "exchange"
                                         : "push",
                      .key = key,
                      .seq = event->dot.seq,
                      .hash = event->hash,
                      .supersedes = event->supersedes,
                      .is_payload = event->kind == GOSSIP_EVENT_APPLICATION,
                      .data = event->data,
                      .size = event->size,
                      .clock = &clock,
                  });
    counts_clear(&clock);
}

/* Applications are not shown the event that opens an epoch, nor a copy that has lost its key. But
 * expectations need them. Shows those up to this delivery. Returns whether it has read the store.
 */
static bool see_openings(struct sim *sim, unsigned number, uint64_t last)
{
    struct gossip *gossip = world_gossip(sim->world, number);
    const struct journal *journal = sim->base.journal;
    unsigned node = sim->nodes[number];
    uint64_t after = sim->deliveries[node] > 0 ? sim->deliveries[node] : gossip->options.after;
    bool has_gap = after < last;
    struct gossip_event event;

    while (after < last && gossip_event_after(gossip, after, &event) == 1 &&
           (after = event.delivery) <= last) {
        uint32_t known = journal_find_hash(journal, event.hash);

        if ((event.kind == GOSSIP_EVENT_EPOCH_OPEN ||
             (event.kind == GOSSIP_EVENT_CONTEXT && event.supersedes)) &&
            !event.contested &&
            (known == JOURNAL_NONE || !event_set_has(&journal->nodes[node].shown, known)))
            see_event(sim, number, &event);
    }
    sim->deliveries[node] = last;
    return has_gap;
}

static void see_popped(void *context, unsigned number, const struct gossip_event *popped)
{
    struct sim *sim = context;
    struct gossip_event event = *popped;

    if (see_openings(sim, number, popped->delivery - 1) &&
        gossip_event_get(world_gossip(sim->world, number), popped->dot, &event) < 0)
        return; /* The disk cannot be read any more, and the node will end. */
    sim->deliveries[sim->nodes[number]] = popped->delivery;
    see_event(sim, number, &event);
}

/* Finds exchanges, and peers that fall silent, by what has changed in the last run of a node. */
static void see_peers(void *context, unsigned number)
{
    struct sim *sim = context;
    struct journal *journal = sim->base.journal;
    const struct gossip *gossip = world_gossip(sim->world, number);
    const struct peers *peers = &gossip->node->peers;
    unsigned node = sim->nodes[number];
    struct sim_peers *seen = &sim->peers[node];
    uint64_t now_ms = world_now(sim->world);

    /* A check, a stop or a backup may come before the next sample. */
    if (gossip->node->floor.marks.taken != sim->copied[node].taken)
        sim_see_floor(sim, number);
    see_openings(sim, number, gossip_last_delivery(gossip));
    seen->items = room_for(seen->items, &seen->capacity, peers->count, sizeof(*seen->items));
    for (size_t i = 0; i < peers->count; i++) {
        const struct peer *peer = peers->items[i];
        struct sim_peer *last = &seen->items[i];
        bool is_silent;

        /* Most former members stay so. */
        if (peer->state == GOSSIP_PEER_UNREACHED && !last->is_silent && last->exchanges == 0 &&
            peer->exchanges == 0 &&
            memcmp(last->key, peer->certificate.key, sizeof(last->key)) == 0)
            continue;
        /* As its notice says it: after the node has asked others. */
        is_silent = peer->state == GOSSIP_PEER_SILENT && !peer->has_left &&
                    (peer->presence.verdict_ms == UINT64_MAX || peer->presence.goodbye_ms != 0) &&
                    !gossip_peer_is_indirect(gossip, i);

        /* A node that has taken a floor makes its peers anew. */
        if (peer->exchanges < last->exchanges ||
            memcmp(last->key, peer->certificate.key, sizeof(last->key)) != 0) {
            unsigned other = node_of_key(sim, peer->certificate.key);

            *last = (struct sim_peer){.node = other, .is_silent = !is_silent};
            memcpy(last->key, peer->certificate.key, sizeof(last->key));
        }
        if (memcmp(last->key,
                   gossip_identity_key(world_identity(sim->world, sim->numbers[last->node])),
                   sizeof(last->key)) != 0)
            continue; /* That node has a new key. */
        if (peer->answers > last->answers)
            journal_answered(journal, now_ms, last->exchange, peer->in_step);
        if (peer->exchanges > last->exchanges)
            last->exchange = journal_exchange(journal, now_ms, node, last->node);
        if (is_silent != last->is_silent)
            journal_silence(journal, now_ms, node, last->node, is_silent,
                            gossip->node->now_ms - peer->presence.heard_ms);
        last->answers = peer->answers;
        last->exchanges = peer->exchanges;
        last->is_silent = is_silent;
    }
}

static bool see_datagram(void *context, unsigned, unsigned, const struct gossip_datagram *datagram)
{
    struct sim *sim = context;

    sim->datagrams++;
    sim->bytes += datagram->size;
    return false;
}

/* Takes the nodes' notices from the narration, except those about peers and members: there are too
 * many. */
static void see_line(void *context, uint64_t time_ms, const char *line)
{
    struct sim *sim = context;
    unsigned number;
    int end = 0;

    if (sscanf(line, "n%u notices: %n", &number, &end) != 1 || end == 0 ||
        strncmp(line + end, "peer-", 5) == 0 || strncmp(line + end, "member", 6) == 0)
        return;
    journal_notice(sim->base.journal, time_ms, sim->nodes[number - 1], line + end);
}

/* Notes processes that have ended without a stop or a kill: by themselves, or as copies of a node
 * whose start, in line, has told it that it is the original. */
void sim_see_ends(struct sim *sim, unsigned line)
{
    for (unsigned i = 0; i < sim->node_count; i++) {
        unsigned number = sim->numbers[i];
        int error;

        if (!sim->is_up[i] || world_state(sim->world, number) != WORLD_DOWN)
            continue;
        sim->is_up[i] = false;
        error = world_end_error(sim->world, number);
        journal_ended(sim->base.journal, world_now(sim->world), error < 0 ? 0 : line, i,
                      exit_for(error),
                      error < 0 ? world_end_reason(sim->world, number) : "put away as a copy");
    }
}

static void see_result(void *context, unsigned number, const struct gossip_result *result)
{
    struct sim *sim = context;

    journal_result(sim->base.journal, world_now(sim->world), sim->nodes[number], result->error,
                   result->error == GOSSIP_ERR_NOT_FOUND ? "what its read has shown is not here yet"
                                                         : gossip_strerror(result->error));
}

/* Whether time still moves. After a violated invariant the run goes on, so that the expectations
 * are judged too. */
bool sim_goes_on(struct sim *sim)
{
    const struct violation *violation = world_violation(sim->world);
    char line[128];

    if (violation->invariant != INVARIANT_NONE && !sim->has_told) {
        snprintf(line, sizeof(line),
                 "FAILED: invariant %s, %s; nothing is held against it any more",
                 invariant_letter(violation->invariant), invariant_name(violation->invariant));
        journal_checked(sim->base.journal, world_now(sim->world), 0, line, true);
        sim->has_told = true;
    }
    if (!world_stands_still(sim->world))
        return true;
    explanation_set(&sim->base.explanation, "%s",
                    sim->program ? world_obstacle(sim->world)
                                 : "a node runs without end, and time stands still");
    return false;
}

void sim_watch(struct sim *sim)
{
    world_set_application(sim->world, see_popped, sim);
    world_set_listener(sim->world, see_result, sim);
    world_set_after_run(sim->world, see_peers, sim);
    world_set_tap(sim->world, see_datagram, sim);
    world_set_narrator(sim->world, see_line, sim);
}
