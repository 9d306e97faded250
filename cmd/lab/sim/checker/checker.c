/*
 * Checks saves against the record, and keeps the record. shown.c checks what a node shows to
 * programs, overheard.c datagrams.
 */
#include "cmd/lab/sim/checker/checker.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/checker/checker_state.h"
#include "gossip/sync/recovery/amnesia.h"

static const struct {
    const char *letter;
    const char *name;
} names[INVARIANTS] = {
    [INVARIANT_NONE] = {"-", "none"},
    [INVARIANT_NO_REUSE] = {"I1", "no-reuse"},
    [INVARIANT_DURABLE] = {"I2", "durable"},
    [INVARIANT_MONOTONIC] = {"I3", "monotonic"},
    [INVARIANT_CAUSAL] = {"I4", "causal"},
    [INVARIANT_CLOSED] = {"I5", "closed"},
    [INVARIANT_AGREEMENT] = {"I6", "agreement"},
    [INVARIANT_BYTES] = {"I7", "bytes"},
    [INVARIANT_BOUNDS] = {"I8", "bounds"},
    [INVARIANT_ORDER] = {"I9", "order"},
    [INVARIANT_VALUES] = {"I10", "values"},
    [INVARIANT_RETENTION] = {"I11", "retention"},
    [INVARIANT_FINALITY] = {"I12", "finality"},
    [INVARIANT_HEALTH] = {"I13", "health"},
    [INVARIANT_RETURN] = {"I14", "return"},
    [INVARIANT_READY] = {"I15", "ready"},
    [INVARIANT_LIVING] = {"I16", "living"},
    [INVARIANT_TRAFFIC] = {"I17", "traffic"},
    [INVARIANT_LIMITS] = {"I18", "limits"},
};

const char *invariant_name(enum invariant invariant)
{
    return names[invariant].name;
}

const char *invariant_letter(enum invariant invariant)
{
    return names[invariant].letter;
}

struct checker *checker_create(const struct gossip_crypto *crypto, uint64_t seed, unsigned node_max)
{
    struct checker *checker = room_new(sizeof(*checker));

    checker->crypto = crypto;
    checker->lots = (struct splitmix){seed};
    checker->node_max = node_max;
    checker->nodes = room_new(node_max * sizeof(*checker->nodes));
    checker->pairs = room_new((size_t)node_max * node_max * sizeof(*checker->pairs));
    return checker;
}

void checker_begin_at(struct checker *checker, uint64_t delivered_before)
{
    checker->delivered_before = delivered_before;
}

void checker_destroy(struct checker *checker)
{
    if (checker == nullptr)
        return;
    path_drop_pieces(&checker->path);
    for (unsigned i = 0; i < checker->node_max; i++) {
        struct node_record *node = &checker->nodes[i];

        free(node->numbers);
        free(node->deliveries);
        event_set_clear(&node->delivered);
        event_set_clear(&node->regained);
        event_set_clear(&node->copied);
        event_set_clear(&node->backed_up);
        for (size_t j = 0; j < node->chain_capacity; j++)
            free(node->chains[j].events);
        free(node->chains);
        counts_clear(&node->have);
        counts_clear(&node->durable);
        counts_clear(&node->cuts);
        counts_clear(&node->cuts_durable);
        counts_clear(&node->cuts_before);
        counts_clear(&node->shown);
        counts_clear(&node->floors);
        counts_clear(&node->floors_tried);
        event_set_clear(&node->lost);
        event_set_clear(&node->displaced);
        event_set_clear(&node->exported);
    }
    history_clear(&checker->history);
    free(checker->evictions);
    free(checker->gates);
    free(checker->nodes);
    free(checker->pairs);
    free(checker);
}

void checker_add_node(struct checker *checker, unsigned node,
                      const struct gossip_identity *identity)
{
    assert(node < checker->node_max);
    for (unsigned i = 0; i < checker->node_max; i++)
        checker->has_clones = checker->has_clones || checker->nodes[i].identity == identity;
    checker->nodes[node].identity = identity;
    checker->nodes[node].own = HISTORY_NONE;
    checker->nodes[node].closed = HISTORY_NONE;
}

void checker_set_time(struct checker *checker, uint64_t time_ms)
{
    checker->time_ms = time_ms;
}

void checker_set_wall(struct checker *checker, unsigned node, uint64_t wall_ms)
{
    struct node_record *record = &checker->nodes[node];

    record->wall_ms = wall_ms;
    if (wall_ms > record->wall_most_ms)
        record->wall_most_ms = wall_ms;
}

void checker_set_run_wall(struct checker *checker, unsigned node, uint64_t wall_ms)
{
    checker->nodes[node].run_wall_ms = wall_ms;
}

void checker_report(struct checker *checker, enum invariant invariant, const char *format, ...)
{
    bool is_deferred = invariant == INVARIANT_HEALTH || invariant == INVARIANT_READY ||
                       invariant == INVARIANT_TRAFFIC;
    struct violation *violation = is_deferred ? &checker->deferred : &checker->violation;
    va_list arguments;

    if (violation->invariant != INVARIANT_NONE)
        return;
    violation->invariant = invariant;
    violation->time_ms = checker->time_ms;
    va_start(arguments, format);
    vsnprintf(violation->witness, sizeof(violation->witness), format, arguments);
    va_end(arguments);
}

const struct violation *checker_violation(const struct checker *checker)
{
    return &checker->violation;
}

/* A flood that violates the rule on traffic goes on to use up the run's budget. */
const struct violation *checker_verdict(const struct checker *checker)
{
    enum invariant found = checker->violation.invariant;

    return found == INVARIANT_NONE ||
                   (found == INVARIANT_BOUNDS && checker->deferred.invariant == INVARIANT_TRAFFIC)
               ? &checker->deferred
               : &checker->violation;
}

const struct history *checker_history(const struct checker *checker)
{
    return &checker->history;
}

uint64_t checker_held(const struct checker *checker, unsigned node)
{
    return checker->nodes[node].delivered_before + checker->nodes[node].delivery_count;
}

void checker_stats(const struct checker *checker, struct checker_stats *ret_stats)
{
    *ret_stats = checker->stats;
    ret_stats->pairs = checker->history.pairs;
    ret_stats->pairs_exact = checker->history.pairs_exact;
}

struct history_text checker_event_text(const struct checker *checker, uint32_t event)
{
    struct history_text words;

    history_event_text(&checker->history, event, words.text, sizeof(words.text));
    return words;
}

struct history_text checker_counts_text(const struct checker *checker, const struct counts *counts)
{
    struct history_text words;

    history_counts_text(&checker->history, counts, words.text, sizeof(words.text));
    return words;
}

struct dot_text checker_dot_text(const struct checker *checker, uint32_t author, uint64_t seq)
{
    struct dot_text words;

    history_dot_text(&checker->history, author, seq, words.text, sizeof(words.text));
    return words;
}

/* The first node with this key. */
static unsigned owner_of(const struct checker *checker, const uint8_t *key)
{
    for (unsigned i = 0; i < checker->node_max; i++) {
        if (checker->nodes[i].identity != nullptr &&
            memcmp(checker->nodes[i].identity->key, key, GOSSIP_KEY_SIZE) == 0)
            return i;
    }
    return UINT_MAX;
}

static const uint8_t *key_of(const struct checker *checker, uint32_t author)
{
    return checker->nodes[checker->history.authors[author].node].identity->key;
}

bool checker_is_own(const struct checker *checker, unsigned node, uint32_t author)
{
    return memcmp(checker->nodes[node].identity->key, key_of(checker, author), GOSSIP_KEY_SIZE) ==
           0;
}

uint32_t checker_held_event(const struct node_record *node, uint32_t author, uint64_t seq)
{
    return seq == 0 || seq > counts_get(&node->have, author) ? HISTORY_NONE
                                                             : node->chains[author].events[seq - 1];
}

bool checker_is_cut(const struct node_record *node, uint32_t author, uint64_t seq)
{
    uint64_t cut = counts_get(&node->cuts, author);

    return cut != 0 && seq >= cut;
}

/* ---- Authors, epochs and cuts. ---- */

/* Notes where an eviction ends the author. This includes authors that no node has heard of. */
static void apply_eviction(struct checker *checker, const struct eviction *eviction,
                           uint32_t author)
{
    uint64_t cut = eviction_cut(eviction, checker->history.authors[author].epoch);

    if (memcmp(eviction->key, key_of(checker, author), GOSSIP_KEY_SIZE) == 0) {
        if (cut != 0)
            history_evict(&checker->history, author, cut);
    } else if (eviction_names(eviction, key_of(checker, author))) {
        /* Nobody talks to a removed node, which may have events that no member has. */
        checker->history.authors[author].is_lossy = true;
    }
}

void checker_renewed(struct checker *checker, const uint8_t *secret)
{
    memcpy(*ROOM_ADD(checker->gates, checker->gate_count, checker->gate_capacity), secret,
           sizeof(*checker->gates));
}

void checker_evicted(struct checker *checker, const uint8_t *bytes, size_t size)
{
    struct eviction *eviction =
        ROOM_ADD(checker->evictions, checker->eviction_count, checker->eviction_capacity);
    bool is_eviction = eviction_read(checker->crypto, bytes, size, eviction);

    assert(is_eviction);
    for (uint32_t i = 0; i < checker->history.author_count; i++)
        apply_eviction(checker, eviction, i);
    if (checker->has_away)
        checker_note_unheld(checker);
}

/* Whether an eviction or a fork ends author at exactly this seq. */
static bool is_reason_to_cut(const struct checker *checker, uint32_t author, uint64_t cut)
{
    for (size_t i = 0; i < checker->eviction_count; i++) {
        const struct eviction *eviction = &checker->evictions[i];

        if (memcmp(eviction->key, key_of(checker, author), GOSSIP_KEY_SIZE) == 0 &&
            eviction_cut(eviction, checker->history.authors[author].epoch) == cut)
            return true;
    }
    /* The owner has given up a longer branch for a floor that ends just before. */
    for (uint32_t i = history_find(&checker->history, author, cut - 1); i != HISTORY_NONE;
         i = checker->history.events[i].other) {
        if (checker->history.events[i].is_yielded_to)
            return true;
    }
    return history_is_forked(&checker->history, author, cut);
}

/* A cut can only move to a lower seq. It needs a reason: a dot with two contents, or an eviction.
 */
void checker_save_cut(struct checker *checker, unsigned number, uint32_t author, uint64_t cut)
{
    struct node_record *node = &checker->nodes[number];
    uint64_t before = counts_get(&node->cuts, author);
    uint64_t have = checker_have(node, author);
    struct dot_text dot;

    checker->stats.checks++;
    if (cut == before)
        return;
    dot = checker_dot_text(checker, author, cut);
    if (cut == 0 || (before != 0 && cut > before)) {
        checker_report(checker, INVARIANT_MONOTONIC,
                       "n%u cuts at %s, and has cut that author at seq %" PRIu64, number + 1,
                       dot.text, before);
    } else if (!is_reason_to_cut(checker, author, cut)) {
        checker_report(checker, INVARIANT_ORDER,
                       "n%u cuts at %s, a dot of one content that no eviction names", number + 1,
                       dot.text);
    } else {
        counts_set(&node->cuts, author, cut);
        node->cut_ms = checker->time_ms;
        if (cut == checker->history.authors[author].fork)
            checker->history.authors[author].is_proven = true;
        checker->stats.cuts++;
        checker->stats.contested += have - checker_have(node, author);
    }
}

/* Adds an author that nobody has known before. Only a node with its key can have made it. */
static uint32_t make_author(struct checker *checker, unsigned number,
                            const struct gossip_author_record *record)
{
    unsigned owner = owner_of(checker, record->key);
    uint32_t author;

    if (owner == UINT_MAX || !identity_had_key(checker->nodes[number].identity, record->key)) {
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u saves an author that %s has not saved itself", number + 1,
                       owner == UINT_MAX ? "nobody's key is of, and its owner" : "its owner");
        return HISTORY_NONE;
    }
    for (size_t i = 0; i < checker->history.author_count; i++) {
        if (memcmp(checker->history.authors[i].epoch, record->epoch, GOSSIP_EPOCH_SIZE) == 0)
            checker_report(checker, INVARIANT_NO_REUSE,
                           "n%u makes an epoch that n%u has made before", number + 1,
                           checker->history.authors[i].node + 1);
    }
    author = history_add_author(&checker->history, record->id, record->epoch, owner);
    for (size_t i = 0; i < checker->eviction_count; i++)
        apply_eviction(checker, &checker->evictions[i], author);
    return author;
}

uint64_t checker_most_boots(const struct checker *checker, const struct node_record *node)
{
    uint64_t most = 0;

    for (unsigned i = 0; i < checker->node_max; i++) {
        const struct node_record *other = &checker->nodes[i];

        if (other->identity != nullptr && other->boot_most > most &&
            memcmp(other->identity->key, node->identity->key, GOSSIP_KEY_SIZE) == 0)
            most = other->boot_most;
    }
    return most;
}

/* The node writes as author from now on. It may open a new epoch only if somebody has changed its
 * disk; an ordinary restart is no reason. If the node has forgotten boots, a peer can tell it so at
 * any time. */
static void open_epoch(struct checker *checker, unsigned number, uint32_t author)
{
    struct node_record *node = &checker->nodes[number];

    checker->stats.checks++;
    if (node->own != HISTORY_NONE) {
        if (node->has_rebooted && node->epochs >= node->reasons) {
            node->has_rebooted = false;
            node->reasons++;
        }
        if (node->has_forgotten_boots && node->epochs >= node->reasons) {
            node->has_forgotten_boots = false;
            node->reasons++;
        }
        if (node->epochs >= node->reasons) {
            checker_report(checker, INVARIANT_MONOTONIC,
                           "n%u opens new epoch number %u, and its disk was set back %u times",
                           number + 1, node->epochs + 1, node->reasons);
            return;
        }
        node->epochs++;
        checker->stats.epochs++;
        checker->history.authors[author].is_opened = true;
    }
    node->closed = node->own;
    node->own = author;
    node->answered = 0;
    node->must_open = false;
    node->may_fork = false;
}

void checker_learn_author(struct checker *checker, unsigned number,
                          const struct gossip_author_record *record, bool is_saved)
{
    struct node_record *node = &checker->nodes[number];
    uint32_t known = checker_author(node, record->number);
    uint32_t author = known != HISTORY_NONE && memcmp(checker->history.authors[known].id,
                                                      record->id, GOSSIP_ID_SIZE) == 0
                          ? known
                          : history_find_author(&checker->history, record->id);
    bool is_new = author == HISTORY_NONE;
    bool is_named;

    if (record->number > node->number_count) {
        checker_report(checker, INVARIANT_BOUNDS,
                       "n%u saves author number %" PRIu32 " and knows %zu", number + 1,
                       record->number, node->number_count);
        return;
    }
    if (is_new)
        author = make_author(checker, number, record);
    if (author == HISTORY_NONE)
        return;
    if (record->number < node->number_count) {
        if (node->numbers[record->number] != author)
            checker_report(checker, INVARIANT_MONOTONIC,
                           "n%u gives author number %" PRIu32 " twice", number + 1, record->number);
        return;
    }
    *ROOM_ADD(node->numbers, node->number_count, node->number_capacity) = author;
    /* A store can name the epoch that the node writes in. If it does not, that is the last one.
     * After a renewal of the node's key, it still names an epoch of the old key. */
    is_named = node->has_epoch && memcmp(node->epoch, record->epoch, GOSSIP_EPOCH_SIZE) == 0;
    if (!checker_is_own(checker, number, author) &&
        (is_saved || !is_named || !identity_had_key(node->identity, record->key)))
        return;
    if (is_saved && (is_new || is_named))
        open_epoch(checker, number, author);
    else if (!is_saved && (is_named || !node->has_epoch))
        node->own = author;
}

/* ---- Deliveries. ---- */

void checker_hold(struct checker *checker, struct node_record *node, uint32_t event)
{
    const struct history_event *delivered = &checker->history.events[event];
    struct held_chain *chain;

    event_set_add(&node->delivered, event);
    if (checker->nodes[delivered->node].identity != node->identity)
        checker->history.events[event].is_spread = true;
    node->chains = room_for(node->chains, &node->chain_capacity, (size_t)delivered->author + 1,
                            sizeof(*node->chains));
    chain = &node->chains[delivered->author];
    chain->events =
        room_for(chain->events, &chain->capacity, (size_t)delivered->seq, sizeof(*chain->events));
    chain->events[delivered->seq - 1] = event;
}

void checker_deliver(struct checker *checker, struct node_record *node, uint32_t event)
{
    *ROOM_ADD(node->deliveries, node->delivery_count, node->delivery_capacity) = event;
    if (event == HISTORY_NONE)
        return;
    checker_hold(checker, node, event);
    counts_set(&node->have, checker->history.events[event].author,
               checker->history.events[event].seq);
    checker->stats.deliveries++;
}

/* A crash has taken a save that the backup has. A restore brings the event back, even if the node
 * has written another one in its place. */
static void keep_for_backup(struct checker *checker, unsigned number, uint32_t event)
{
    const struct history_event *lost = &checker->history.events[event];
    struct node_record *node = &checker->nodes[number];

    node->was_set_back = true;
    if (lost->node != number)
        return;
    checker->history.authors[lost->author].is_lossy = true;
    node->may_fork = true;
    node->reasons++;
}

void checker_forget_deliveries(struct checker *checker, unsigned number, size_t count,
                               bool is_set_back)
{
    struct node_record *node = &checker->nodes[number];

    while (node->delivery_count > count) {
        uint32_t event = node->deliveries[--node->delivery_count];
        const struct history_event *forgotten;

        if (event == HISTORY_NONE)
            continue;
        forgotten = &checker->history.events[event];
        event_set_remove(&node->delivered, event);
        counts_set(&node->have, forgotten->author, forgotten->seq - 1);
        /* The clone goes on with this event, and the original without it. That is as if the
         * original had been set back, and peers can tell it so. */
        if (event_set_has(&node->copied, event) && !node->may_fork) {
            node->may_fork = true;
            node->reasons++;
        }
        if (!is_set_back && event_set_has(&node->backed_up, event)) {
            keep_for_backup(checker, number, event);
            continue;
        }
        if (forgotten->node != number || is_set_back || forgotten->is_void ||
            event_set_has(&node->regained, event) || event_set_has(&node->copied, event))
            continue;
        if (forgotten->is_shown) {
            checker_report(checker, INVARIANT_DURABLE,
                           "n%u has shown an event of its own and lost it\n  %s", number + 1,
                           checker_event_text(checker, event).text);
            return;
        }
        history_forget(&checker->history, event);
    }
    if (node->known_count > count)
        node->known_count = count;
    if (node->durable_count > count)
        node->durable_count = count;
    if (node->next_pop > count)
        node->next_pop = count;
}

bool checker_is_same(const struct history_event *event, const struct gossip_event_record *record)
{
    return event->size == record->body_size &&
           memcmp(event->hash, record->hash, GOSSIP_HASH_SIZE) == 0 &&
           memcmp(event->body, record->body, event->size) == 0;
}

/* Finds a cause of the event that node lacks although it needs it; HISTORY_NONE: there is none. The
 * node does not need a cause that it or the writer knows to be behind a cut, nor a second content
 * of a dot that it holds. */
static uint32_t missing_cause(const struct checker *checker, const struct node_record *node,
                              uint32_t event, uint64_t *ret_excused)
{
    const struct history *history = &checker->history;
    uint32_t missing = 0;

    *ret_excused = 0;
    for (;;) {
        const struct history_event *cause;

        missing = event_set_missing(&history->events[event].past, &node->delivered, missing);
        if (missing == HISTORY_NONE)
            break;
        cause = &history->events[missing];
        if (!checker_is_cut(node, cause->author, cause->seq) &&
            counts_get(&history->events[event].truth, cause->author) >= cause->seq &&
            !(history_is_contested(history, cause->author, cause->seq) &&
              counts_get(&node->have, cause->author) >= cause->seq))
            return missing;
        missing++;
        ++*ret_excused;
    }
    for (uint32_t i = 0; event >= HISTORY_EXACT && i < history->author_count; i++) {
        uint64_t needed = checker_counted(counts_get(&history->events[event].truth, i),
                                          counts_get(&node->cuts, i));

        if (needed > counts_get(&node->have, i))
            return history_find(history, i, needed);
    }
    return HISTORY_NONE;
}

static void save_event(struct checker *checker, unsigned number,
                       const struct gossip_event_record *record)
{
    struct history *history = &checker->history;
    struct node_record *node = &checker->nodes[number];
    uint32_t author = checker_author(node, record->author);
    struct dot_text dot;
    bool is_written = false;
    uint64_t excused;
    uint64_t cut;
    uint32_t event;
    uint32_t missing;

    if (author == HISTORY_NONE) {
        checker_report(checker, INVARIANT_BOUNDS,
                       "n%u saves an event of author number %" PRIu32 ", which it has not",
                       number + 1, record->author);
        return;
    }
    dot = checker_dot_text(checker, author, record->seq);
    checker->stats.checks += 5;
    event = checker_held_event(node, author, record->seq);
    if (event != HISTORY_NONE) {
        /* An event may be saved again, for example to add its seal. */
        if (!checker_is_same(&history->events[event], record))
            checker_report(checker, INVARIANT_NO_REUSE, "n%u saves %s again, and not the same",
                           number + 1, dot.text);
        return;
    }
    if (record->seq != counts_get(&node->have, author) + 1) {
        checker_report(checker, INVARIANT_CLOSED, "n%u delivers %s after seq %" PRIu64, number + 1,
                       dot.text, counts_get(&node->have, author));
        return;
    }
    /* An aged world only pretends earlier deliveries, so a core that is rebuilt before its first
     * one counts from 1. */
    if (record->delivery == 1 && node->delivery_count == 0 && !node->had_floor)
        node->delivered_before = 0;
    if (record->delivery != node->delivered_before + node->delivery_count + 1) {
        checker_report(checker, INVARIANT_CLOSED,
                       "n%u gives %s delivery number %" PRIu64 ", and the last was %" PRIu64,
                       number + 1, dot.text, record->delivery,
                       node->delivered_before + node->delivery_count);
        return;
    }
    /* Use the cuts before this save: the node may have learnt of a new cut after it had delivered
     * the event. */
    cut = counts_get(&node->cuts_before, author);
    if (cut != 0 && record->seq >= cut) {
        checker_report(checker, INVARIANT_CLOSED,
                       "n%u delivers %s, and has cut its author at %" PRIu64, number + 1, dot.text,
                       cut);
        return;
    }
    event = history_find_content(history, author, record->seq, record->hash);
    if (event == HISTORY_NONE) {
        event = checker_create_event(checker, number, author, record);
        if (event == HISTORY_NONE)
            return;
        is_written = true;
    }
    if (!checker_is_same(&history->events[event], record) ||
        history->events[event].before != checker_held_event(node, author, record->seq - 1)) {
        checker_report(checker, INVARIANT_BYTES,
                       "n%u saves other bytes, or after another event, than the author wrote\n  %s",
                       number + 1, checker_event_text(checker, event).text);
        return;
    }
    if (history->events[event].node != number)
        history->events[event].is_shown = true;
    checker_check_covered(checker, number, event);
    missing = missing_cause(checker, node, event, &excused);
    checker->stats.excused += excused;
    if (missing != HISTORY_NONE) {
        checker_report(checker, INVARIANT_CLOSED,
                       "n%u delivers the second without the first, which was before it\n"
                       "  %s\n  %s",
                       number + 1, checker_event_text(checker, missing).text,
                       checker_event_text(checker, event).text);
        return;
    }
    if (!is_written) {
        checker_follow_stamp(node, history->events[event].hlc);
        if (history->events[event].node == number || author == node->own)
            event_set_add(&node->regained, event);
    }
    checker_deliver(checker, node, event);
}

/* A save holds events and the clock that counts them. */
static void save_clock(struct checker *checker, unsigned number,
                       const struct gossip_author_record *record)
{
    struct node_record *node = &checker->nodes[number];
    uint32_t author = checker_author(node, record->number);
    uint64_t have = author == HISTORY_NONE ? 0 : counts_get(&node->have, author);

    checker->stats.checks++;
    if (record->floor != counts_get(&node->floors, author))
        checker_report(checker, INVARIANT_RETENTION, "n%u moves its floor in an ordinary save",
                       number + 1);
    if (author != HISTORY_NONE && record->have != have)
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u saves the clock entry %s, and with this save it holds that author's "
                       "first %" PRIu64 " events",
                       number + 1, checker_dot_text(checker, author, record->have).text, have);
}

/* Checks the boot that a node saves. Each process adds one. If the disk was set back, peers tell
 * the node of boots that it has forgotten, and it goes on after them; some process with its key
 * must have had that boot. If the node opens an epoch, it skips all boots that it can have
 * forgotten. */
static void note_boot(struct checker *checker, unsigned number, uint64_t boot, bool is_opening)
{
    struct node_record *node = &checker->nodes[number];

    checker->stats.checks++;
    if (boot > node->started_boot + 1) {
        uint64_t most = checker_most_boots(checker, node);

        if (is_opening && most <= node->started_boot)
            most = node->started_boot + 1; /* A verb counts its own boot without saving it. */
        if (boot > most + (is_opening ? AMNESIA_BOOTS_FORGOTTEN : 0))
            checker_report(checker, INVARIANT_MONOTONIC,
                           "n%u saves boot %" PRIu64 ", began with boot %" PRIu64
                           " on its disk, and no process of its key has counted more than %" PRIu64,
                           number + 1, boot, node->started_boot, most);
    }
    if (boot > node->boot_most)
        node->boot_most = boot;
}

static void save_meta(struct checker *checker, unsigned number,
                      const struct gossip_meta_record *meta, bool is_opening)
{
    struct node_record *node = &checker->nodes[number];

    if (strcmp(meta->name, "boot") == 0 && meta->bytes == nullptr) {
        if (meta->number < node->boot)
            checker_report(checker, INVARIANT_MONOTONIC,
                           "n%u saves boot %" PRIu64 " after boot %" PRIu64, number + 1,
                           meta->number, node->boot);
        note_boot(checker, number, meta->number, is_opening);
        node->boot = meta->number;
    }
    if (strcmp(meta->name, "stage") == 0 && meta->bytes == nullptr)
        node->is_filled = meta->number >= FILL_DONE;
    if (strcmp(meta->name, "hlc") == 0 && meta->bytes == nullptr) {
        if (meta->number < node->hlc)
            checker_report(checker, INVARIANT_MONOTONIC,
                           "n%u saves stamp %" PRIx64 " after stamp %" PRIx64, number + 1,
                           meta->number, node->hlc);
        node->hlc = meta->number;
    }
    if (strcmp(meta->name, "epoch") == 0 && meta->bytes != nullptr &&
        meta->size == GOSSIP_EPOCH_SIZE) {
        memcpy(node->epoch, meta->bytes, GOSSIP_EPOCH_SIZE);
        node->has_epoch = true;
    }
}

/* Each save with an event must also save the clock entry that counts it. */
static void check_clock_saved(struct checker *checker, unsigned number,
                              const struct gossip_record *records, size_t count)
{
    const struct node_record *node = &checker->nodes[number];

    for (size_t i = 0; i < count; i++) {
        bool found = false;

        if (records[i].kind != GOSSIP_RECORD_EVENT)
            continue;
        for (size_t j = 0; j < count && !found; j++)
            found = records[j].kind == GOSSIP_RECORD_AUTHOR &&
                    records[j].as.author.number == records[i].as.event.author;
        if (!found && checker_author(node, records[i].as.event.author) != HISTORY_NONE)
            checker_report(checker, INVARIANT_DURABLE,
                           "n%u saves %s without the clock entry that counts it", number + 1,
                           checker_dot_text(checker,
                                            checker_author(node, records[i].as.event.author),
                                            records[i].as.event.seq)
                               .text);
    }
}

void checker_saved(struct checker *checker, unsigned number, const struct gossip_record *records,
                   size_t count, int result, bool is_durable)
{
    struct node_record *node = &checker->nodes[number];
    size_t delivered = node->delivery_count;
    size_t numbers = node->number_count;
    uint64_t boot = node->boot;
    uint64_t hlc = node->hlc;
    uint64_t hlc_least = node->hlc_least;
    uint64_t answered = node->answered;
    uint32_t own = node->own;
    bool must_open = node->must_open;
    bool may_fork = node->may_fork;
    bool is_filled = node->is_filled;
    unsigned epochs = node->epochs;
    bool is_opening = false;

    if (node->is_unknown) {
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u saves after a save that failed, whose outcome is unknown", number + 1);
        return;
    }
    counts_copy(&node->cuts_before, &node->cuts);
    node->saving.own = own;
    node->saving.must_open = must_open;
    node->saving.may_fork = may_fork;
    for (size_t i = 0; i < count; i++)
        is_opening = is_opening || (own != HISTORY_NONE && records[i].kind == GOSSIP_RECORD_META &&
                                    strcmp(records[i].as.meta.name, "epoch") == 0);
    for (size_t i = 0; i < count; i++) {
        if (records[i].kind == GOSSIP_RECORD_META)
            save_meta(checker, number, &records[i].as.meta, is_opening);
    }
    for (size_t i = 0; i < count; i++) {
        if (records[i].kind == GOSSIP_RECORD_AUTHOR)
            checker_learn_author(checker, number, &records[i].as.author, true);
    }
    for (size_t i = 0; i < count; i++) {
        uint32_t author;

        if (records[i].kind != GOSSIP_RECORD_AUTHOR)
            continue;
        author = checker_author(node, records[i].as.author.number);
        if (author != HISTORY_NONE)
            checker_save_cut(checker, number, author, records[i].as.author.cut);
    }
    for (size_t i = 0; i < count; i++) {
        if (records[i].kind == GOSSIP_RECORD_EVENT)
            save_event(checker, number, &records[i].as.event);
    }
    for (size_t i = 0; i < count; i++) {
        if (records[i].kind == GOSSIP_RECORD_AUTHOR)
            save_clock(checker, number, &records[i].as.author);
    }
    check_clock_saved(checker, number, records, count);
    if (node->delivery_count > delivered && node->hlc < node->hlc_least)
        checker_report(checker, INVARIANT_DURABLE,
                       "n%u saves an event with stamp %" PRIx64 ", and of its clock only %" PRIx64,
                       number + 1, node->hlc_least, node->hlc);
    if (checker->violation.invariant != INVARIANT_NONE)
        return;
    if (result == GOSSIP_OK) {
        for (size_t i = 0; i < count; i++)
            checker_learn_member(checker, number, &records[i], true);
        node->known_count = node->delivery_count;
        if (!is_durable)
            return;
        node->durable_count = node->delivery_count;
        counts_copy(&node->durable, &node->have);
        counts_copy(&node->cuts_durable, &node->cuts);
        node->durable_boot = node->boot;
    } else if (result == GOSSIP_ERR_FULL || result == GOSSIP_ERR_NOMEM) {
        checker_forget_deliveries(checker, number, delivered, false);
        node->number_count = numbers;
        counts_copy(&node->cuts, &node->cuts_before);
        node->own = own;
        node->answered = answered;
        node->must_open = must_open;
        node->may_fork = may_fork;
        node->is_filled = is_filled;
        node->epochs = epochs;
        node->boot = boot;
        node->hlc = hlc;
        node->hlc_least = hlc_least;
    } else {
        node->is_unknown = true;
        node->boot = boot;
        node->hlc = hlc;
        node->epochs_before = epochs;
        node->must_open_before = must_open;
        node->own_before = own;
    }
}

/* The most events of an author that one of the nodes holds that are away, or one of the others. An
 * evicted node passes nothing on, so it is none of the others. */
static uint64_t most_held(struct checker *checker, uint32_t author, bool is_away)
{
    uint64_t most = 0;

    for (unsigned i = 0; i < checker->node_max; i++)
        if (checker->nodes[i].is_away == is_away &&
            counts_get(&checker->nodes[i].have, author) > most &&
            (is_away || !checker_is_evicted(checker, checker->nodes[i].identity)))
            most = counts_get(&checker->nodes[i].have, author);
    return most;
}

void checker_note_unheld(struct checker *checker)
{
    for (uint32_t i = 0; i < checker->history.author_count; i++)
        if (most_held(checker, i, true) > most_held(checker, i, false))
            checker->history.authors[i].is_lossy = true;
}

void checker_put_away(struct checker *checker, unsigned number)
{
    assert(!checker->nodes[number].is_up);
    checker->nodes[number].is_away = checker->has_away = true;
    for (uint32_t i = 0; i < checker->history.author_count; i++) {
        struct history_author *author = &checker->history.authors[i];

        author->is_lossy = author->is_lossy || author->node == number ||
                           most_held(checker, i, false) < author->count;
    }
}

void checker_allow_epoch(struct checker *checker, unsigned number)
{
    checker->nodes[number].reasons++;
}

void checker_ended(struct checker *checker, unsigned number)
{
    checker->nodes[number].is_up = false;
}
