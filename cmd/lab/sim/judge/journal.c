#include "cmd/lab/sim/judge/journal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/gossip.h"

void journal_start(struct journal *journal, unsigned node_count)
{
    *journal = (struct journal){.node_count = node_count};
    journal->nodes = room_new(node_count * sizeof(*journal->nodes));
}

void journal_add_node(struct journal *journal)
{
    size_t capacity = journal->node_count;

    *ROOM_ADD(journal->nodes, journal->node_count, capacity) = (struct journal_node){};
}

static void destroy_network(struct journal_network *network)
{
    if (!network)
        return;
    counts_clear(&network->sides);
    free(network->cuts);
    free(network);
}

void journal_clear(struct journal *journal)
{
    for (size_t i = 0; i < journal->entry_count; i++) {
        free(journal->entries[i].text);
        reading_destroy(journal->entries[i].reading);
        free(journal->entries[i].deed);
        destroy_network(journal->entries[i].network);
        counts_clear(&journal->entries[i].clock);
    }
    for (size_t i = 0; i < journal->event_count; i++) {
        counts_clear(&journal->events[i].clock);
        counts_clear(&journal->events[i].past);
        free(journal->events[i].text);
        free(journal->events[i].key);
    }
    for (unsigned i = 0; i < journal->node_count; i++) {
        struct journal_node *node = &journal->nodes[i];

        event_set_clear(&node->shown);
        event_set_clear(&node->ever);
        event_set_clear(&node->kept);
        counts_clear(&node->seen);
        counts_clear(&node->kept_seen);
        counts_clear(&node->kept_skipped);
        counts_clear(&node->clock);
        counts_clear(&node->counted);
        counts_clear(&node->skipped);
        journal_new_state(journal, i);
    }
    journal_forget_readings(journal);
    free(journal->readings);
    free(journal->exchanges);
    free(journal->entries);
    free(journal->places);
    free(journal->originals);
    free(journal->events);
    free(journal->authors);
    free(journal->nodes);
    *journal = (struct journal){};
}

static struct journal_entry *add(struct journal *journal, enum journal_kind kind, uint64_t time_ms,
                                 unsigned line, unsigned node)
{
    struct journal_entry *entry;

    entry = ROOM_ADD(journal->entries, journal->entry_count, journal->entry_capacity);
    *entry = (struct journal_entry){
        .kind = kind, .time_ms = time_ms, .line = line, .node = node, .event = JOURNAL_NONE};
    return entry;
}

uint32_t journal_author(struct journal *journal, const uint8_t id[GOSSIP_ID_SIZE], unsigned node)
{
    unsigned epoch = 1;
    struct journal_author *author;

    for (size_t i = 0; i < journal->author_count; i++) {
        if (memcmp(journal->authors[i].id, id, GOSSIP_ID_SIZE) == 0)
            return (uint32_t)i;
        epoch += journal->authors[i].node == node;
    }
    author = ROOM_ADD(journal->authors, journal->author_count, journal->author_capacity);
    memcpy(author->id, id, GOSSIP_ID_SIZE);
    author->node = node;
    author->epoch = epoch;
    return (uint32_t)journal->author_count - 1;
}

/* The hash of the event that was written first with this content. */
static const uint8_t *original_hash(const struct journal_event *event)
{
    return event->is_reissue ? event->supersedes : event->hash;
}

/* The entry for this hash in one of the two tables, or the free one that it would get. */
static uint32_t *find_place(const struct journal *journal, uint32_t *table,
                            const uint8_t hash[GOSSIP_HASH_SIZE])
{
    size_t place;

    memcpy(&place, hash, sizeof(place));
    for (place &= journal->place_count - 1; table[place] != 0;
         place = (place + 1) & (journal->place_count - 1)) {
        const struct journal_event *event = &journal->events[table[place] - 1];

        if (memcmp(table == journal->places ? event->hash : original_hash(event), hash,
                   GOSSIP_HASH_SIZE) == 0)
            break;
    }
    return &table[place];
}

static void add_place(struct journal *journal, uint32_t event)
{
    uint32_t first = event; /* The first event that is not in the tables yet. */

    if (2 * (size_t)(event + 1) > journal->place_count) {
        free(journal->places);
        free(journal->originals);
        journal->place_count = journal->place_count == 0 ? 64 : 2 * journal->place_count;
        journal->places = room_new(journal->place_count * sizeof(*journal->places));
        journal->originals = room_new(journal->place_count * sizeof(*journal->originals));
        first = 0;
    }
    for (uint32_t i = first; i <= event; i++) {
        const struct journal_event *added = &journal->events[i];
        uint32_t *original = find_place(journal, journal->originals, original_hash(added));

        *find_place(journal, journal->places, added->hash) = i + 1;
        if (*original == 0)
            *original = i + 1;
    }
}

uint32_t journal_find_hash(const struct journal *journal, const uint8_t hash[GOSSIP_HASH_SIZE])
{
    uint32_t found = journal->place_count == 0 ? 0 : *find_place(journal, journal->places, hash);

    return found == 0 ? JOURNAL_NONE : found - 1;
}

uint32_t journal_original(const struct journal *journal, uint32_t event)
{
    return *find_place(journal, journal->originals, original_hash(&journal->events[event])) - 1;
}

uint32_t journal_find(const struct journal *journal, struct script_dot dot)
{
    for (size_t i = 0; i < journal->event_count; i++) {
        const struct journal_author *author = &journal->authors[journal->events[i].author];

        if (author->node == dot.node && author->epoch == dot.epoch &&
            journal->events[i].seq == dot.seq)
            return (uint32_t)i;
    }
    return JOURNAL_NONE;
}

void journal_done(struct journal *journal, uint64_t time_ms, unsigned line, const char *text)
{
    add(journal, JOURNAL_DONE, time_ms, line, 0)->text = room_string(text);
}

void journal_asked(struct journal *journal, uint64_t time_ms, unsigned line, unsigned node,
                   const char *key)
{
    add(journal, JOURNAL_ASKED, time_ms, line, node)->text = room_string(key);
    journal->nodes[node].owed++;
}

static uint32_t find_seq(const struct journal *journal, uint32_t author, uint64_t seq)
{
    for (size_t i = 0; i < journal->event_count; i++)
        if (journal->events[i].author == author && journal->events[i].seq == seq)
            return (uint32_t)i;
    return JOURNAL_NONE;
}

uint32_t journal_first_of(const struct journal *journal, uint32_t index)
{
    const struct journal_event *event = &journal->events[index];

    return journal->authors[event->author].is_forked ? find_seq(journal, event->author, event->seq)
                                                     : index;
}

static uint32_t add_event(struct journal *journal, uint64_t time_ms,
                          const struct journal_shown *shown)
{
    uint32_t number = journal_author(journal, shown->id, shown->author_node);
    struct journal_author *author = &journal->authors[number];
    struct journal_event *original;
    struct journal_event *event;

    /* Events mostly come in order, and then no search is needed. */
    if (shown->seq <= author->last && find_seq(journal, number, shown->seq) != JOURNAL_NONE)
        author->is_forked = true;
    if (shown->seq > author->last)
        author->last = shown->seq;
    journal->events = room_for(journal->events, &journal->event_capacity, journal->event_count + 1,
                               sizeof(*journal->events));
    event = &journal->events[journal->event_count];
    *event = (struct journal_event){.author = number,
                                    .seq = shown->seq,
                                    .node = shown->author_node,
                                    .is_reissue = shown->supersedes != nullptr,
                                    .is_payload = shown->is_payload,
                                    .deletes = shown->is_payload && !shown->data,
                                    .time_ms = time_ms,
                                    .size = shown->size};
    memcpy(event->hash, shown->hash, GOSSIP_HASH_SIZE);
    if (shown->supersedes)
        memcpy(event->supersedes, shown->supersedes, GOSSIP_HASH_SIZE);
    counts_copy(&event->clock, shown->clock);
    event->text = room_copy(shown->data, shown->size);
    if (shown->key && *shown->key)
        event->key = room_string(shown->key);
    add_place(journal, (uint32_t)journal->event_count);
    original = &journal->events[journal_original(journal, (uint32_t)journal->event_count)];
    if (original != event) {
        event->next_copy = original->next_copy;
        original->next_copy = (uint32_t)journal->event_count;
    }
    return (uint32_t)journal->event_count++;
}

/* How many of the first seq events of author count. */
static uint64_t counted(const struct journal *journal, uint32_t author, uint64_t seq)
{
    const struct journal_node *node = &journal->nodes[journal->authors[author].node];
    uint64_t last = node->is_evicted ? counts_get(&node->counted, author) : seq;

    return seq < last ? seq : last;
}

bool journal_is_cut(const struct journal *journal, uint32_t author, uint64_t seq)
{
    return counted(journal, author, seq) < seq;
}

bool journal_has_passed(const struct journal *journal, unsigned node, const struct counts *clock)
{
    for (uint32_t i = 0; i < journal->author_count; i++)
        if (counts_get(&journal->nodes[node].seen, i) < counts_get(clock, i) &&
            counts_get(&journal->nodes[node].skipped, i) < counts_get(clock, i))
            return false;
    return true;
}

/* Counts skipped events as seen once an event depends on them. An own event that is shown late may
 * be older than the floor. */
static void pass_skipped(const struct journal *journal, struct journal_node *node,
                         const struct journal_event *event)
{
    for (uint32_t i = 0; i < journal->author_count; i++) {
        uint64_t needed = counts_get(&event->clock, i);
        uint64_t skipped = counts_get(&node->skipped, i);
        uint64_t seq = needed < skipped ? needed : skipped;

        if (seq > counts_get(&node->seen, i))
            counts_set(&node->seen, i, seq);
    }
}

/* Whether a covers b. Authors that have forked are ignored: a cut ends what clocks count of
 * them. */
static bool covers(const struct journal *journal, const struct counts *a, const struct counts *b)
{
    for (uint32_t i = 0; i < journal->author_count; i++)
        if (!journal->authors[i].is_forked &&
            counts_get(a, i) < counted(journal, i, counts_get(b, i)))
            return false;
    return true;
}

/* Whether a node that has shown the events in seen has all causes of event. The causes are
 * what the writer had shown before. Until the writer's entry is there, they are what the
 * event's clock says. */
static bool has_causes(const struct journal *journal, const struct counts *seen,
                       const struct journal_event *event)
{
    struct counts causes = {};
    bool has;

    counts_copy(&causes, event->is_published ? &event->past : &event->clock);
    if (!event->is_published)
        counts_set(&causes, event->author, event->seq - 1);
    has = covers(journal, seen, &causes);
    counts_clear(&causes);
    return has;
}

void journal_shown(struct journal *journal, uint64_t time_ms, unsigned number,
                   const struct journal_shown *shown)
{
    struct journal_node *node = &journal->nodes[number];
    uint32_t index = journal_find_hash(journal, shown->hash);
    struct journal_event *event;
    struct journal_entry *entry;
    bool is_new;

    if (index == JOURNAL_NONE)
        index = add_event(journal, time_ms, shown);
    event = &journal->events[index];
    pass_skipped(journal, node, event);
    is_new = shown->is_own && !event->is_published;
    if (is_new) {
        event->is_published = true;
        event->node = number;
        event->time_ms = time_ms;
        counts_copy(&event->past, &node->seen);
    }
    entry = add(journal, is_new ? JOURNAL_PUBLISHED : JOURNAL_DELIVERED, time_ms, 0, number);
    entry->event = index;
    entry->sender = shown->sender;
    if (shown->via && *shown->via)
        entry->via = strcmp(shown->via, "push") == 0 ? VIA_PUSH : VIA_EXCHANGE;
    entry->is_again = event_set_has(&node->ever, index);
    entry->is_early = !has_causes(journal, &node->seen, event);
    if (entry->is_early)
        counts_copy(&entry->clock, &node->seen);
    event_set_add(&node->shown, index);
    event_set_add(&node->ever, index);
    if (counts_get(&node->seen, event->author) < event->seq)
        counts_set(&node->seen, event->author, event->seq);
    journal->version++;
}

void journal_started(struct journal *journal, uint64_t time_ms, unsigned node)
{
    add(journal, JOURNAL_STARTED, time_ms, 0, node);
    journal->nodes[node].is_up = true;
    journal->nodes[node].has_run = true;
    journal->nodes[node].has_clock = false;
    journal->nodes[node].starts++;
    journal->version++;
}

/* line is the statement that ends the process of node. */
static void give_up_writes(struct journal *journal, uint64_t time_ms, unsigned line, unsigned node)
{
    uint64_t count = journal->nodes[node].owed;
    char text[160];

    omissions_add(&journal->omissions, OMISSION_UNANSWERED, count, line);
    journal->nodes[node].owed = 0;
    if (count == 0 || line == 0)
        return;
    snprintf(text, sizeof(text),
             "it ends before %" PRIu64 " %s acknowledged, which may be lost; `at +1s` would wait",
             count, count == 1 ? "write is" : "writes are");
    journal_notice(journal, time_ms, node, text);
}

void journal_ended(struct journal *journal, uint64_t time_ms, unsigned line, unsigned node,
                   int code, const char *text)
{
    struct journal_entry *entry;

    give_up_writes(journal, time_ms, line, node);
    entry = add(journal, JOURNAL_ENDED, time_ms, line, node);
    entry->code = code;
    entry->text = room_string(text);
    journal->nodes[node].is_up = false;
    journal->nodes[node].is_paused = false;
    journal->nodes[node].silent = (struct node_set){};
    journal->nodes[node].code = code;
    journal->nodes[node].ended_by_itself = line == 0;
    journal->version++;
}

void journal_result(struct journal *journal, uint64_t time_ms, unsigned number, int error,
                    const char *reason)
{
    struct journal_node *node = &journal->nodes[number];
    bool is_written = error == GOSSIP_ERR_UNCONFIRMED;
    char *line;

    node->owed -= node->owed > 0;
    if (error == GOSSIP_OK)
        return;
    line = room_print("a write was %s: %s", is_written ? "not confirmed" : "refused", reason);
    journal_notice(journal, time_ms, number, line);
    journal->entries[journal->entry_count - 1].is_refusal = !is_written;
    free(line);
    omissions_add(&journal->omissions, is_written ? OMISSION_UNCONFIRMED : OMISSION_REFUSED, 1, 0);
    node->refused++;
    journal->version++;
}

struct journal_state *journal_new_state(struct journal *journal, unsigned node)
{
    struct journal_state *state = &journal->nodes[node].state;

    text_clear(&state->unready);
    text_clear(&state->problems);
    *state = (struct journal_state){};
    return state;
}

void journal_forgot(struct journal *journal, uint64_t time_ms, unsigned number)
{
    add(journal, JOURNAL_RESTORED, time_ms, 0, number);
    event_set_clear(&journal->nodes[number].shown);
    counts_clear(&journal->nodes[number].skipped);
    journal_notice(journal, time_ms, number, "it has forgotten its clock");
}

void journal_silence(struct journal *journal, uint64_t time_ms, unsigned node, unsigned peer,
                     bool is_silent, uint64_t heard_ago_ms)
{
    struct node_set *silent = &journal->nodes[node].silent;
    struct journal_entry *entry;

    if (node_set_has(silent, peer) == is_silent)
        return;
    entry = add(journal, is_silent ? JOURNAL_SILENT : JOURNAL_HEARD, time_ms, 0, node);
    entry->peer = peer;
    entry->heard_ms = heard_ago_ms < time_ms ? time_ms - heard_ago_ms : 0;
    *silent = is_silent ? node_set_union(*silent, node_set_of(peer))
                        : node_set_without(*silent, node_set_of(peer));
}

size_t journal_exchange(struct journal *journal, uint64_t time_ms, unsigned node, unsigned peer)
{
    if (++journal->exchange_count <= JOURNAL_EXCHANGES_MAX) {
        journal->exchanges = room_for(journal->exchanges, &journal->exchange_capacity,
                                      journal->exchange_count, sizeof(*journal->exchanges));
        journal->exchanges[journal->exchange_count - 1] =
            (struct journal_exchange){.time_ms = time_ms, .node = node, .peer = peer};
    }
    return journal->exchange_count;
}

void journal_answered(struct journal *journal, uint64_t time_ms, size_t exchange, bool is_in_step)
{
    if (exchange == 0 || exchange > JOURNAL_EXCHANGES_MAX)
        return;
    journal->exchanges[exchange - 1].answered_ms = time_ms;
    journal->exchanges[exchange - 1].is_in_step = is_in_step;
}

/* The time of the last entry, for the effects of the statement that was just noted. */
static uint64_t last_time(const struct journal *journal)
{
    return journal->entry_count > 0 ? journal->entries[journal->entry_count - 1].time_ms : 0;
}

void journal_network(struct journal *journal, uint64_t time_ms, struct journal_network *network)
{
    add(journal, JOURNAL_NETWORK, time_ms, 0, 0)->network = network;
}

void journal_out(struct journal *journal, uint64_t time_ms, unsigned number)
{
    const struct journal_node *node = &journal->nodes[number];
    enum journal_kind kind = node->is_removed ? JOURNAL_REMOVED : JOURNAL_LEFT;
    struct journal_entry *entry =
        add(journal, node->is_evicted ? JOURNAL_EVICTED : kind, time_ms, 0, number);

    for (uint32_t i = 0; i < journal->author_count; i++)
        if (journal->authors[i].node == number)
            counts_set(&entry->clock, i, counts_get(&node->counted, i));
}

void journal_paused(struct journal *journal, unsigned node, bool is_paused)
{
    add(journal, is_paused ? JOURNAL_PAUSED : JOURNAL_RESUMED, last_time(journal), 0, node);
    journal->nodes[node].is_paused = is_paused;
    journal->version++;
}

void journal_backed_up(struct journal *journal, unsigned number, enum statement_kind kind)
{
    struct journal_node *node = &journal->nodes[number];

    event_set_copy(&node->kept, &node->shown);
    counts_copy(&node->kept_seen, &node->seen);
    counts_copy(&node->kept_skipped, &node->skipped);
    node->backup = kind;
}

void journal_cloned(struct journal *journal, unsigned number, unsigned copy)
{
    const struct journal_node *node = &journal->nodes[number];

    event_set_copy(&journal->nodes[copy].shown, &node->shown);
    event_set_copy(&journal->nodes[copy].ever, &node->ever);
    counts_copy(&journal->nodes[copy].seen, &node->seen);
    counts_copy(&journal->nodes[copy].skipped, &node->skipped);
    counts_copy(&add(journal, JOURNAL_CLONED, last_time(journal), 0, copy)->clock, &node->seen);
}

void journal_restored(struct journal *journal, uint64_t time_ms, unsigned line, unsigned number)
{
    struct journal_node *node = &journal->nodes[number];

    counts_copy(&add(journal, JOURNAL_RESTORED, time_ms, line, number)->clock, &node->kept_seen);
    event_set_copy(&node->shown, &node->kept);
    event_set_copy(&node->ever, &node->kept);
    counts_copy(&node->seen, &node->kept_seen);
    counts_copy(&node->skipped, &node->kept_skipped);
    counts_clear(&node->clock);
    node->has_clock = false;
    journal->version++;
}

void journal_clock(struct journal *journal, uint64_t time_ms, unsigned number,
                   const struct counts *clock)
{
    struct journal_node *node = &journal->nodes[number];
    struct journal_entry *entry;

    if (node->has_clock && counts_equal(&node->clock, clock))
        return;
    entry = add(journal, JOURNAL_CLOCK, time_ms, 0, number);
    entry->is_early = !covers(journal, clock, &node->clock);
    counts_copy(&entry->clock, clock);
    counts_copy(&node->clock, clock);
    node->has_clock = true;
    journal->version++;
}

void journal_floor(struct journal *journal, uint64_t time_ms, unsigned number,
                   const struct counts *floor, bool is_taken)
{
    struct journal_node *node = &journal->nodes[number];

    node->pruned = 0;
    for (uint32_t i = 0; i < journal->author_count; i++)
        node->pruned += counts_get(floor, i);
    if (!is_taken || journal_has_passed(journal, number, floor))
        return;
    journal_notice(journal, time_ms, number, "it skips the events below its floor");
    counts_copy(&journal->entries[journal->entry_count - 1].clock, floor);
    counts_copy(&node->skipped, floor);
    journal->version++;
}

void journal_traffic(struct journal *journal, uint64_t time_ms, uint64_t datagrams, uint64_t bytes,
                     uint64_t shared_bytes)
{
    struct journal_entry *entry = add(journal, JOURNAL_TRAFFIC, time_ms, 0, 0);

    entry->shared_bytes = shared_bytes;
    entry->datagrams = datagrams;
    entry->bytes = bytes;
}

void journal_notice(struct journal *journal, uint64_t time_ms, unsigned node, const char *text)
{
    add(journal, JOURNAL_NOTICE, time_ms, 0, node)->text = room_string(text);
}

void journal_checked(struct journal *journal, uint64_t time_ms, unsigned line, const char *text,
                     bool is_telling)
{
    struct journal_entry *entry = add(journal, JOURNAL_CHECKED, time_ms, line, 0);

    entry->text = room_string(text);
    entry->is_telling = is_telling;
}

void journal_read(struct journal *journal, uint64_t time_ms, unsigned line, struct reading *reading)
{
    add(journal, JOURNAL_READ, time_ms, line, reading->node)->reading = reading;
}

void journal_add_reading(struct journal *journal, struct reading *reading)
{
    journal->readings = room_for(journal->readings, &journal->reading_capacity,
                                 journal->reading_count + 1, sizeof(struct reading *));
    journal->readings[journal->reading_count++] = reading;
}

void journal_forget_readings(struct journal *journal)
{
    while (journal->reading_count > 0)
        reading_destroy(journal->readings[--journal->reading_count]);
}

bool journal_deed(const struct journal_entry *entry, const struct script *script,
                  struct deed *ret_deed)
{
    const struct statement *statement;

    if (entry->kind != JOURNAL_DONE || entry->line == 0)
        return false;
    if (entry->deed) {
        *ret_deed = *entry->deed;
        return true;
    }
    statement = script_statement_in(script, entry->line);
    if (statement)
        *ret_deed = (struct deed){.index = (size_t)(statement - script->statements),
                                  .nodes = statement->nodes};
    return statement != nullptr;
}

enum process journal_process(const struct journal *journal, unsigned node)
{
    if (!journal->nodes[node].is_up)
        return PROCESS_DOWN;
    return journal->nodes[node].is_paused ? PROCESS_PAUSED : PROCESS_UP;
}

uint64_t journal_count_shown(const struct journal *journal, unsigned node)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < journal->event_count; i++)
        count += journal->events[i].is_payload && event_set_has(&journal->nodes[node].shown, i);
    return count;
}

static bool has_itself(const struct journal *journal, unsigned node, uint32_t index)
{
    const struct journal_event *event = &journal->events[index];

    return event_set_has(&journal->nodes[node].shown, index) ||
           event->seq <= counts_get(&journal->nodes[node].skipped, event->author);
}

bool journal_has_copy(const struct journal *journal, unsigned node, uint32_t index)
{
    uint32_t copy = journal_original(journal, index);

    do {
        if (copy != index && has_itself(journal, node, copy))
            return true;
        copy = journal->events[copy].next_copy;
    } while (copy != 0);
    return false;
}

bool journal_has(const struct journal *journal, unsigned node, uint32_t index)
{
    return has_itself(journal, node, index) || journal_has_copy(journal, node, index);
}

static void author_text(const struct journal_author *author, const struct script *script,
                        char *ret_text, size_t size)
{
    if (author->epoch == 1)
        snprintf(ret_text, size, "%s", script->nodes[author->node].name);
    else
        snprintf(ret_text, size, "%s'%u", script->nodes[author->node].name, author->epoch);
}

void journal_dot_text(const struct journal *journal, const struct script *script, uint32_t event,
                      char *ret_text, size_t size)
{
    char name[SCRIPT_NAME_MAX + 16];

    author_text(&journal->authors[journal->events[event].author], script, name, sizeof(name));
    snprintf(ret_text, size, "%s:%" PRIu64, name, journal->events[event].seq);
}

void journal_clock_text(const struct journal *journal, const struct script *script,
                        const struct counts *clock, char *ret_text, size_t size)
{
    size_t used = (size_t)snprintf(ret_text, size, "{");

    for (unsigned node = 0; node < script->node_count; node++) {
        for (uint32_t i = 0; i < journal->author_count && used < size; i++) {
            char name[SCRIPT_NAME_MAX + 16];

            if (journal->authors[i].node != node || counts_get(clock, i) == 0)
                continue;
            author_text(&journal->authors[i], script, name, sizeof(name));
            used += (size_t)snprintf(ret_text + used, size - used, "%s%s:%" PRIu64,
                                     used > 1 ? " " : "", name, counts_get(clock, i));
        }
    }
    if (used < size)
        snprintf(ret_text + used, size - used, "}");
}
