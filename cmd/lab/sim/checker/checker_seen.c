/*
 * Checks an event against what its writer had seen: its clock, and what it replaces.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Some events and their past. The two differ only where events are contested: there the result
 * depends on the branch that a clock means, and on when the node has learnt of the cut. */
struct past {
    struct counts least;
    struct counts most;
};

static void past_clear(struct past *past)
{
    counts_clear(&past->least);
    counts_clear(&past->most);
}

struct token checker_token(struct checker *checker, unsigned number, enum token_kind kind,
                           const char *text)
{
    const uint8_t *cluster = gossip_identity_cluster(checker->nodes[number].identity);
    struct token token = {};

    if (text != nullptr && token_decode(kind, cluster, text, &token, nullptr) < 0)
        checker_report(checker, INVARIANT_VALUES, "n%u uses a token that cannot be read",
                       number + 1);
    return token;
}

bool checker_token_names(const struct checker *checker, const struct token *token,
                         const struct history_event *event)
{
    for (size_t i = 0; i < token->count; i++) {
        const struct token_entry *entry = &token->entries[i];

        if (entry->seq == event->seq && memcmp(entry->head, event->hash, TOKEN_HEAD_SIZE) == 0 &&
            memcmp(entry->id, checker->history.authors[event->author].id, TOKEN_ID_SIZE) == 0)
            return true;
    }
    return false;
}

static uint32_t author_of(const struct history *history, const struct token_entry *entry)
{
    for (uint32_t i = 0; i < history->author_count; i++) {
        if (memcmp(history->authors[i].id, entry->id, TOKEN_ID_SIZE) == 0)
            return i;
    }
    return HISTORY_NONE;
}

/* Whether node holds the event; or, if that is behind a cut, all events before the cut. */
static bool holds_entry(const struct history *history, const struct node_record *node,
                        const struct token_entry *entry)
{
    uint32_t author = author_of(history, entry);
    uint32_t event = checker_held_event(node, author, entry->seq);

    if (checker_is_cut(node, author, entry->seq))
        return checker_have(node, author) + 1 == counts_get(&node->cuts, author);
    return event != HISTORY_NONE && (checker_is_below(node, &history->events[event]) ||
                                     token_entry_fits(entry, history->events[event].hash));
}

static bool holds_token(struct checker *checker, unsigned number, enum token_kind kind,
                        const char *text)
{
    struct token token = checker_token(checker, number, kind, text);
    bool holds = true;

    for (size_t i = 0; i < token.count && holds; i++)
        holds = holds_entry(&checker->history, &checker->nodes[number], &token.entries[i]);
    token_clear(&token);
    return holds;
}

bool checker_holds_seen(struct checker *checker, unsigned number,
                        const struct gossip_publication *publication)
{
    return holds_token(checker, number, TOKEN_CURSOR, publication->seen) &&
           holds_token(checker, number, TOKEN_CONTEXT, publication->context);
}

/* How many of the first count events of author will always count. */
static uint64_t uncontested(const struct history *history, uint32_t author, uint64_t count)
{
    return checker_counted(checker_counted(count, history->authors[author].fork),
                           history->authors[author].evicted);
}

/* Adds an event and its past to counts. HISTORY_NONE adds nothing. */
static void add_with_past(const struct history *history, uint32_t number, struct counts *counts)
{
    const struct history_event *event;

    if (number == HISTORY_NONE)
        return;
    event = &history->events[number];
    counts_merge(counts, &event->truth);
    if (!counts_include(counts, event))
        counts_set(counts, event->author, event->seq);
}

/* An entry of a cursor also stands for the earlier events of its author. An entry of a context
 * stands for nothing once it is behind a cut. */
static struct past past_of(const struct history *history, const struct node_record *node,
                           enum token_kind kind, const struct token *token)
{
    struct past past = {};

    for (size_t i = 0; i < token->count; i++) {
        uint32_t author = author_of(history, &token->entries[i]);
        uint64_t seq = token->entries[i].seq;
        uint64_t least = uncontested(history, author, seq);
        uint64_t most = checker_counted(counts_get(&node->have, author),
                                        counts_get(&node->cuts_before, author));

        if (kind == TOKEN_CURSOR || least == seq)
            add_with_past(history, checker_held_event(node, author, least), &past.least);
        if (kind == TOKEN_CURSOR || most >= seq)
            add_with_past(history, checker_held_event(node, author, most < seq ? most : seq),
                          &past.most);
    }
    return past;
}

/* The past of an event with a cursor is that of the cursor, of the context, and of its author's
 * event before. Checks its clock, and takes all other events out of its past in the record. */
static void narrow_past(struct checker *checker, unsigned number, uint32_t written,
                        const struct past *cursor, const struct past *context)
{
    const struct node_record *node = &checker->nodes[number];
    struct history *history = &checker->history;
    struct history_event *event = &history->events[written];
    struct past past = {};

    add_with_past(history, event->before, &past.least);
    counts_merge(&past.least, &cursor->least);
    counts_merge(&past.least, &context->least);
    counts_merge(&past.most, &past.least);
    counts_merge(&past.most, &cursor->most);
    counts_merge(&past.most, &context->most);
    /* The event at the floor stands for the pruned ones before it. */
    for (uint32_t i = 0; i < history->author_count; i++) {
        if (counts_get(&cursor->most, i) > 0 || counts_get(&context->most, i) > 0)
            add_with_past(history, checker_held_event(node, i, counts_get(&node->floors, i)),
                          &past.most);
    }
    for (uint32_t i = 0; i < history->author_count; i++)
        counts_set(&past.least, i, uncontested(history, i, counts_get(&past.least, i)));

    counts_copy(&event->truth, &event->claimed);
    counts_set(&event->truth, event->author, event->seq - 1);
    checker->stats.checks++;
    if (!counts_cover(&event->truth, &past.least) || !counts_cover(&past.most, &event->truth)) {
        checker_report(checker, INVARIANT_CAUSAL,
                       "n%u writes an event whose writer had seen %s\n  %s", number + 1,
                       checker_counts_text(checker, &past.most).text,
                       checker_event_text(checker, written).text);
    }
    for (uint32_t i = 0; i < written; i++) {
        if (!counts_include(&event->truth, &history->events[i]))
            event_set_remove(&event->past, i);
    }
    past_clear(&past);
}

/* shown is the context of the publication, and known its past. Without a context, shown is NULL and
 * known is all that the writer had seen. A put that has waited names what has come meanwhile; if
 * that fills its field `beside`, it need not spare what another event has replaced. */
static void check_replaced(struct checker *checker, unsigned number,
                           const struct history_event *event, const struct token *shown,
                           const struct past *known, bool has_waited)
{
    const struct node_record *node = &checker->nodes[number];
    struct event_list writes = checker_writes_of(checker, number, event->key);
    bool is_full = has_waited && event->beside_count == GOSSIP_BESIDE_MAX;
    /* A cut in this save may have come after the event, and brought values back. */
    bool has_new_cut = !counts_equal(&node->cuts, &node->cuts_before);

    for (size_t i = 0; i < writes.count; i++) {
        const struct history_event *other = writes.events[i];
        bool replaces = history_replaces(event, other);

        checker->stats.checks++;
        if (shown != nullptr ? checker_token_names(checker, shown, other)
                             : counts_include(&known->least, other)) {
            if (!replaces && (shown != nullptr ||
                              !history_is_contested(&checker->history, other->author, other->seq)))
                checker_report_pair(
                    checker, number,
                    "writes an event that spares the second, which its writer was shown", event,
                    other);
        } else if (replaces &&
                   (!counts_include(&known->most, other) ||
                    (shown != nullptr && !has_new_cut && checker_is_sibling(&writes, i))) &&
                   !checker_may_forget(checker, number, &writes, i) &&
                   (!is_full || checker_is_sibling(&writes, i))) {
            checker_report_pair(
                checker, number,
                "writes an event that replaces the second, which its writer had not seen", event,
                other);
        }
    }
    free(writes.events);
}

/* A conditional write finds exactly the values that its writer has read: none, if it has no
 * context. A cut in this save may have come after the event, and so the values before it are not
 * known. */
static void check_condition(struct checker *checker, unsigned number,
                            const struct history_event *event, const struct token *shown)
{
    const struct node_record *node = &checker->nodes[number];
    struct event_list writes;

    if (!counts_equal(&node->cuts, &node->cuts_before))
        return;
    writes = checker_writes_of(checker, number, event->key);
    for (size_t i = 0; i < writes.count; i++) {
        const struct history_event *other = writes.events[i];

        checker->stats.checks++;
        if (other->payload != nullptr && !checker_may_forget(checker, number, &writes, i) &&
            checker_is_sibling(&writes, i) != checker_token_names(checker, shown, other))
            checker_report_pair(checker, number,
                                "writes an event whose condition the second breaks", event, other);
    }
    free(writes.events);
}

void checker_copy_held(const struct checker *checker, unsigned number, struct counts *ret_held)
{
    counts_copy(ret_held, &checker->nodes[number].have);
}

/* A plain put that has waited replaces what its node held when it was asked, and its own writes. */
static void check_late(struct checker *checker, unsigned number, const struct history_event *event,
                       const struct checker_request *request)
{
    const struct node_record *node = &checker->nodes[number];
    struct past known = {};

    counts_copy(&known.least, request->held);
    for (uint32_t i = 0; i < checker->history.author_count; i++) {
        if (checker_is_own(checker, number, i))
            counts_set(&known.least, i, counts_get(&node->have, i));
    }
    counts_copy(&known.most, request->was_held_back ? &known.least : &node->have);
    check_replaced(checker, number, event, nullptr, &known, true);
    past_clear(&known);
}

static void check_seen(struct checker *checker, unsigned number, uint32_t written,
                       const struct checker_request *request)
{
    const struct gossip_publication *publication = request->publication;
    const struct history *history = &checker->history;
    const struct node_record *node = &checker->nodes[number];
    const struct history_event *event = &history->events[written];
    struct token seen = checker_token(checker, number, TOKEN_CURSOR, publication->seen);
    struct token shown = checker_token(checker, number, TOKEN_CONTEXT, publication->context);
    struct past cursor = past_of(history, node, TOKEN_CURSOR, &seen);
    struct past context = past_of(history, node, TOKEN_CONTEXT, &shown);
    const struct past held = {node->have, node->have};

    if (publication->seen != nullptr)
        narrow_past(checker, number, written, &cursor, &context);
    if (publication->condition != GOSSIP_ALWAYS)
        check_condition(checker, number, event, &shown);
    if (publication->context != nullptr)
        check_replaced(checker, number, event, &shown, &context, false);
    else if (request->held != nullptr)
        check_late(checker, number, event, request);
    else if (event->key != nullptr)
        check_replaced(checker, number, event, nullptr,
                       publication->seen != nullptr ? &cursor : &held, false);
    token_clear(&seen);
    token_clear(&shown);
    past_clear(&cursor);
    past_clear(&context);
}

void checker_set_requests(struct checker *checker, const struct checker_request *requests,
                          size_t count)
{
    checker->requests = requests;
    checker->request_count = count;
}

static struct checker_request request_of(const struct checker *checker, struct gossip_dot dot)
{
    static const struct gossip_publication plain;

    for (size_t i = 0; i < checker->request_count; i++) {
        if (checker->requests[i].dot.author == dot.author &&
            checker->requests[i].dot.seq == dot.seq)
            return checker->requests[i];
    }
    return (struct checker_request){.publication = &plain};
}

/* A node deletes by itself only a value with a ttl, and spares the other values of its key. */
static void check_expiry(struct checker *checker, unsigned number,
                         const struct history_event *event, struct gossip_dot dot)
{
    const struct node_record *node = &checker->nodes[number];
    uint32_t held = checker_held_event(node, checker_author(node, dot.author), dot.seq);
    const struct history_event *value =
        held == HISTORY_NONE ? event : &checker->history.events[held];
    struct event_list writes;

    checker->stats.checks++;
    if (value->ttl_ms == 0 || event->payload != nullptr || !history_has_key(event, value->key) ||
        !history_replaces(event, value)) {
        checker_report_pair(checker, number, "writes an event that does not end the second's ttl",
                            event, value);
        return;
    }
    writes = checker_writes_of(checker, number, event->key);
    for (size_t i = 0; i < writes.count; i++) {
        const struct history_event *other = writes.events[i];

        if (other != value && other->payload != nullptr && history_replaces(event, other) &&
            checker_is_sibling(&writes, i) && !checker_may_forget(checker, number, &writes, i))
            checker_report_pair(checker, number, "deletes the second with a value that has expired",
                                event, other);
    }
    free(writes.events);
}

void checker_check_request(struct checker *checker, unsigned number, uint32_t written,
                           struct gossip_dot dot)
{
    const struct checker_request request = request_of(checker, dot);
    const struct gossip_publication *publication = request.publication;
    struct history_event *event = &checker->history.events[written];

    event->is_apart = publication == nullptr || publication->received_by > 0;
    if (publication == nullptr) {
        check_expiry(checker, number, event, request.expired);
        return;
    }
    checker->stats.puts += publication->key != nullptr && !publication->deletes;
    checker->stats.deletes += publication->deletes;
    checker->stats.with_context += publication->context != nullptr;
    checker->stats.with_condition += publication->condition != GOSSIP_ALWAYS;
    checker->stats.with_seen += publication->seen != nullptr;
    checker->stats.with_beside += event->beside_count > 0;
    checker->stats.additions += publication->adds != 0;
    if (!(publication->adds ? history_note_addition(&checker->history, event, publication)
                            : history_has_key(event, publication->key)) ||
        event->ttl_ms != publication->ttl_ms ||
        (event->key != nullptr && publication->deletes != (event->payload == nullptr)))
        checker_report(checker, INVARIANT_VALUES,
                       "n%u writes another put or delete than it was asked to\n  %s", number + 1,
                       checker_event_text(checker, written).text);
    else if (!checker_holds_seen(checker, number, publication))
        checker_report(checker, INVARIANT_VALUES,
                       "n%u writes an event, and lacks one that its writer had seen\n  %s",
                       number + 1, checker_event_text(checker, written).text);
    else
        check_seen(checker, number, written, &request);
}

/* How many events of key node has delivered, also behind cuts. */
static size_t count_writes(const struct checker *checker, unsigned number, const char *key)
{
    const struct node_record *node = &checker->nodes[number];
    size_t count = 0;

    for (size_t i = 0; i < checker->history.event_count; i++)
        count += event_set_has(&node->delivered, (uint32_t)i) &&
                 history_has_key(&checker->history.events[i], key);
    return count;
}

/* Whether the context of a publication names an event of another key. */
static bool has_foreign_context(struct checker *checker, unsigned number,
                                const struct gossip_publication *publication)
{
    struct token token = checker_token(checker, number, TOKEN_CONTEXT, publication->context);
    bool is_foreign = false;

    for (size_t i = 0; i < checker->history.event_count && !is_foreign; i++)
        is_foreign = checker_token_names(checker, &token, &checker->history.events[i]) &&
                     !history_has_key(&checker->history.events[i], publication->key);
    token_clear(&token);
    return is_foreign;
}

/* Whether a condition can have failed. The result comes after the whole batch, so this looks for
 * any write that the writer did not know, and for events of its context that have been pruned or
 * cut. */
static bool may_have_changed(struct checker *checker, unsigned number,
                             const struct gossip_publication *publication)
{
    const struct node_record *node = &checker->nodes[number];
    struct token token = checker_token(checker, number, TOKEN_CONTEXT, publication->context);
    struct event_list writes = checker_writes_of(checker, number, publication->key);
    bool has_changed = count_writes(checker, number, publication->key) != writes.count;
    size_t named = 0;

    for (size_t i = 0; i < writes.count && !has_changed; i++) {
        bool is_named = checker_token_names(checker, &token, writes.events[i]);

        named += is_named;
        if (publication->condition == GOSSIP_IF_ABSENT)
            has_changed = writes.events[i]->payload != nullptr;
        else
            has_changed = is_named != checker_is_sibling(&writes, i) ||
                          checker_is_below(node, writes.events[i]);
    }
    has_changed |= named != token.count;
    free(writes.events);
    token_clear(&token);
    return has_changed;
}

void checker_refused(struct checker *checker, unsigned number,
                     const struct gossip_publication *publication, int error, bool held_seen,
                     uint64_t waited_ms)
{
    bool is_conditional = publication->condition != GOSSIP_ALWAYS;
    bool needs_index =
        is_conditional || (publication->key != nullptr &&
                           (publication->seen != nullptr || publication->context != nullptr));
    char key[GOSSIP_VALUE_KEY_MAX + 2];
    bool has_reason;

    /* A script may write a total by hand, and a fork may give it two values. */
    if (publication->adds && (error == GOSSIP_ERR_STALE || error == GOSSIP_ERR_INVALID))
        return;
    switch (error) {
    case GOSSIP_ERR_NOT_FOUND:
        checker->stats.refused_early++;
        /* A condition gives up only at its limit, or after a minute in which nothing has come. */
        has_reason =
            checker_needs_values(publication)
                ? waited_ms >= (publication->timeout_ms > 0 ? publication->timeout_ms : 60000)
                : !held_seen;
        break;
    case GOSSIP_ERR_STALE:
        checker->stats.refused_stale++;
        if (is_conditional)
            has_reason = !held_seen || may_have_changed(checker, number, publication);
        else
            has_reason =
                needs_index && count_writes(checker, number, publication->key) > GOSSIP_BESIDE_MAX;
        break;
    case GOSSIP_ERR_INDEXING:
        checker->stats.refused_indexing++;
        /* A store above its limit takes a delete only if the key has a value. */
        has_reason = needs_index || (publication->deletes && checker->is_full);
        break;
    case GOSSIP_ERR_PERMISSION:
        snprintf(key, sizeof(key), "%s%s", publication->key ? publication->key : "",
                 publication->adds ? "/" : "");
        has_reason = !checker_may_write(checker, number, publication->key ? key : nullptr);
        break;
    case GOSSIP_ERR_INVALID:
        has_reason = has_foreign_context(checker, number, publication);
        break;
    default:
        return;
    }
    checker->stats.checks++;
    if (!has_reason)
        checker_report(checker, INVARIANT_VALUES, "n%u refuses a publication without reason: %s",
                       number + 1, gossip_strerror(error));
}

void checker_read_cursor(struct checker *checker, unsigned number, const char *cursor)
{
    const struct node_record *node = &checker->nodes[number];
    const struct history *history = &checker->history;
    struct token token = checker_token(checker, number, TOKEN_CURSOR, cursor);
    struct counts covered = {};

    checker->stats.checks++;
    for (size_t i = 0; i < token.count; i++) {
        if (holds_entry(history, node, &token.entries[i]))
            counts_set(&covered, author_of(history, &token.entries[i]), token.entries[i].seq);
        else
            checker_report(checker, INVARIANT_VALUES,
                           "the cursor of n%u names an event that it lacks", number + 1);
    }
    for (size_t i = 0; i < node->delivery_count; i++) {
        const struct history_event *event;
        bool is_shown = i < node->next_pop;

        if (node->deliveries[i] == HISTORY_NONE)
            continue;
        event = &history->events[node->deliveries[i]];
        if (event->kind == GOSSIP_EVENT_APPLICATION &&
            counts_include(&covered, event) != is_shown &&
            !checker_is_cut(node, event->author, event->seq))
            checker_report(checker, INVARIANT_VALUES, "the cursor of n%u %s\n  %s", number + 1,
                           is_shown ? "leaves out an event that was shown"
                                    : "covers an event that was not shown",
                           checker_event_text(checker, node->deliveries[i]).text);
    }
    counts_clear(&covered);
    token_clear(&token);
}
