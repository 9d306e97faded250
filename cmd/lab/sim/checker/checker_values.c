/*
 * Computes values from the record, by their definition and without any code of gossip/values/.
 * Checks what reads show, and what the copy of a put or delete replaces.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

static void list_add(struct event_list *list, const struct history_event *event)
{
    list->events = room_for(list->events, &list->capacity, list->count + 1,
                            sizeof(const struct history_event *));
    list->events[list->count++] = event;
}

void checker_report_pair(struct checker *checker, unsigned number, const char *what,
                         const struct history_event *first, const struct history_event *second)
{
    const struct history_event *events = checker->history.events;

    checker_report(checker, INVARIANT_VALUES, "n%u %s\n  %s\n  %s", number + 1, what,
                   checker_event_text(checker, (uint32_t)(first - events)).text,
                   checker_event_text(checker, (uint32_t)(second - events)).text);
}

struct event_list checker_writes_of(const struct checker *checker, unsigned number, const char *key)
{
    const struct node_record *node = &checker->nodes[number];
    struct event_list writes = {};

    for (uint32_t i = 0; i < checker->history.event_count; i++) {
        const struct history_event *event = &checker->history.events[i];

        if (event_set_has(&node->delivered, i) && history_has_key(event, key) &&
            !checker_is_cut(node, event->author, event->seq))
            list_add(&writes, event);
    }
    return writes;
}

bool checker_is_sibling(const struct event_list *writes, size_t place)
{
    /* Begin with the next write, because it is the most likely one. */
    for (size_t i = 1; i < writes->count; i++) {
        if (history_replaces(writes->events[(place + i) % writes->count], writes->events[place]))
            return false;
    }
    return true;
}

bool checker_may_forget(const struct checker *checker, unsigned number,
                        const struct event_list *writes, size_t place)
{
    const struct history_event *event = writes->events[place];

    return checker_is_below(&checker->nodes[number], event) &&
           (event->payload == nullptr || !checker_is_sibling(writes, place) ||
            checker_may_lack(checker, number, event));
}

/* ---- Reads. ---- */

static bool is_newer(const struct history *history, const struct history_event *a,
                     const struct history_event *b)
{
    if (a->hlc != b->hlc)
        return a->hlc > b->hlc;
    if (a->author == b->author)
        return a->seq > b->seq;
    return memcmp(history->authors[a->author].id, history->authors[b->author].id, GOSSIP_ID_SIZE) >
           0;
}

/* The puts and deletes of key that nothing replaces at node, the newest first. */
static struct event_list siblings_of(const struct checker *checker, unsigned number,
                                     const char *key)
{
    struct event_list writes = checker_writes_of(checker, number, key);
    struct event_list siblings = {};

    for (size_t i = 0; i < writes.count; i++) {
        const struct history_event *event = writes.events[i];
        size_t place = siblings.count;

        if (!checker_is_sibling(&writes, i))
            continue;
        list_add(&siblings, event);
        for (; place > 0 && is_newer(&checker->history, event, siblings.events[place - 1]); place--)
            siblings.events[place] = siblings.events[place - 1];
        siblings.events[place] = event;
    }
    free(writes.events);
    return siblings;
}

/* The least key with this prefix after the key after; NULL: there is none. */
static const char *next_key(const struct history *history, const char *prefix, const char *after)
{
    const char *least = nullptr;

    for (size_t i = 0; i < history->event_count; i++) {
        const char *key = history->events[i].key;

        if (key != nullptr && strncmp(key, prefix, strlen(prefix)) == 0 && strcmp(key, after) > 0 &&
            (least == nullptr || strcmp(key, least) < 0))
            least = key;
    }
    return least;
}

static void check_context(struct checker *checker, unsigned number, const char *context,
                          const struct event_list *siblings)
{
    struct token token = checker_token(checker, number, TOKEN_CONTEXT, context);
    size_t named = 0;

    for (size_t i = 0; i < siblings->count; i++)
        named += checker_token_names(checker, &token, siblings->events[i]);
    checker->stats.checks++;
    if (context == nullptr || named != siblings->count || token.count != named)
        checker_report(checker, INVARIANT_VALUES,
                       "n%u gives a context of %zu events that names %zu of the key's %zu siblings",
                       number + 1, token.count, named, siblings->count);
    token_clear(&token);
}

static bool is_value_of(const struct node_record *node, const struct gossip_value *value,
                        const struct history_event *event)
{
    return checker_author(node, value->dot.author) == event->author &&
           value->dot.seq == event->seq && history_has_key(event, value->key) &&
           value->hlc == event->hlc && value->time_ms == event->wall_ms &&
           history_has_payload(event, value->data, value->data_size);
}

/* Removes the deletes below the floor, and the values that node may lack and does lack. Returns the
 * store's error. */
static int remove_pruned(struct checker *checker, unsigned number, struct event_list *siblings)
{
    size_t count = 0;

    for (size_t i = 0; i < siblings->count; i++) {
        const struct history_event *event = siblings->events[i];
        int stays = 1;

        if (event->payload == nullptr && checker_is_below(&checker->nodes[number], event))
            continue;
        if (checker_may_lack(checker, number, event))
            stays = checker_is_kept(checker, checker->nodes[number].table, event);
        if (stays < 0)
            return stays;
        if (stays)
            siblings->events[count++] = event;
    }
    siblings->count = count;
    return GOSSIP_OK;
}

/* Checks that values goes on with the siblings of key. Returns the node's error, if any. */
static int read_key(struct checker *checker, unsigned number, const struct gossip_query *query,
                    const char *key, struct gossip_values *values)
{
    struct event_list siblings = siblings_of(checker, number, key);
    size_t puts = 0;
    size_t shown = 0;
    int found = remove_pruned(checker, number, &siblings);

    for (size_t i = 0; i < siblings.count; i++)
        puts += siblings.events[i]->payload != nullptr;
    for (size_t i = 0; i < siblings.count && found >= 0; i++) {
        const struct history_event *event = siblings.events[i];
        struct gossip_value value = {.size = sizeof(value)};

        if (event->payload == nullptr && !query->with_deletes)
            continue;
        checker->stats.checks++;
        found = gossip_values_next(values, &value);
        if (found == 0 || (found == 1 && (!is_value_of(&checker->nodes[number], &value, event) ||
                                          value.index != shown || value.count != puts)))
            checker_report(
                checker, INVARIANT_VALUES,
                "n%u does not show this in place %zu of a key with %zu values\n  %s", number + 1,
                shown + 1, puts,
                checker_event_text(checker, (uint32_t)(event - checker->history.events)).text);
        shown++;
    }
    if (found >= 0 && (shown > 0 || query->match == GOSSIP_MATCH_KEY)) {
        check_context(checker, number, gossip_values_context(values), &siblings);
        checker->stats.keys_read++;
        checker->stats.conflicts_read += puts > 1;
    }
    free(siblings.events);
    return found < 0 ? found : GOSSIP_OK;
}

int checker_read_values(struct checker *checker, unsigned number, const struct gossip_query *query,
                        struct gossip_values *values)
{
    struct gossip_value value = {.size = sizeof(value)};
    const char *key = query->after == nullptr ? "" : query->after;
    int result = GOSSIP_OK;

    if (query->match == GOSSIP_MATCH_KEY)
        result = read_key(checker, number, query, query->key, values);
    while (query->match == GOSSIP_MATCH_PREFIX && result >= 0 &&
           (key = next_key(&checker->history, query->key, key)) != nullptr)
        result = read_key(checker, number, query, key, values);
    if (result >= 0)
        result = gossip_values_next(values, &value);
    if (result == 1)
        checker_report(checker, INVARIANT_VALUES, "n%u shows more values than there are",
                       number + 1);
    return result < 0 ? result : GOSSIP_OK;
}

/* ---- Copies. ---- */

const uint8_t *checker_original_hash(const struct history_event *event)
{
    return event->supersedes != nullptr ? event->supersedes : event->hash;
}

/* The original of event and all its copies, as far as they were written before end. */
static struct event_list issues_of(const struct history *history, const struct history_event *event,
                                   const struct history_event *end)
{
    struct event_list issues = {};

    for (const struct history_event *other = history->events; other < end; other++) {
        if (!other->is_void && memcmp(checker_original_hash(other), checker_original_hash(event),
                                      GOSSIP_HASH_SIZE) == 0)
            list_add(&issues, other);
    }
    return issues;
}

/* Like history_replaces(), but the two may be in different branches of one author. */
static bool replaces_in_branch(const struct history *history, const struct history_event *event,
                               const struct history_event *other)
{
    if (!history_replaces(event, other))
        return false;
    if (event->author != other->author)
        return true;
    while (event->seq > other->seq)
        event = &history->events[event->before];
    return event == other;
}

static size_t count_replacing(const struct history *history, const struct event_list *events,
                              const struct history_event *other)
{
    size_t count = 0;

    for (size_t i = 0; i < events->count; i++)
        count += replaces_in_branch(history, events->events[i], other);
    return count;
}

/* Whether one of these events replaces the original of copy, or an earlier copy of that. */
static bool replace_an_issue(const struct history *history, const struct event_list *events,
                             const struct history_event *copy)
{
    struct event_list issues = issues_of(history, copy, copy);
    size_t count = 0;

    for (size_t i = 0; i < issues.count; i++)
        count += count_replacing(history, events, issues.events[i]);
    free(issues.events);
    return count > 0;
}

/* Whether one of issues was pruned, so that nothing tells any more that it had seen other. */
static bool has_lost_context(const struct event_list *issues, const struct history_event *other)
{
    for (size_t i = 0; i < issues->count; i++) {
        if (issues->events[i]->is_pruned && issues->events[i]->author != other->author)
            return true;
    }
    return false;
}

/* issues are the original and its earlier copies. The node may have copied any of them. */
static void check_replaced(struct checker *checker, unsigned number,
                           const struct history_event *copy, const struct event_list *issues)
{
    struct event_list writes = checker_writes_of(checker, number, copy->key);

    for (size_t i = 0; i < writes.count; i++) {
        const struct history_event *other = writes.events[i];
        size_t replacing = count_replacing(&checker->history, issues, other);

        checker->stats.checks++;
        if (!history_replaces(copy, other)) {
            if (replacing == issues->count && !has_lost_context(issues, other))
                checker_report_pair(
                    checker, number,
                    "writes a copy that spares the second, which its original replaced", copy,
                    other);
            continue;
        }
        /* When the field beside is full, only the siblings must be in it. */
        if (replacing == 0 && !checker_may_forget(checker, number, &writes, i) &&
            (copy->beside_count < GOSSIP_BESIDE_MAX || checker_is_sibling(&writes, i)) &&
            !replace_an_issue(&checker->history, issues, other))
            checker_report_pair(
                checker, number,
                "writes a copy that replaces the second, which its original did not", copy, other);
    }
    free(writes.events);
}

/* A copy has no key if it cannot spare all siblings, or if it is the copy of such a copy. */
static bool may_lose_key(const struct checker *checker, unsigned number,
                         const struct event_list *issues)
{
    struct event_list siblings;

    for (size_t i = 0; i < issues->count; i++) {
        if (issues->events[i]->key == nullptr)
            return true;
    }
    siblings = siblings_of(checker, number, issues->events[0]->key);
    free(siblings.events);
    return siblings.count > GOSSIP_BESIDE_MAX;
}

void checker_check_copy(struct checker *checker, unsigned number, const struct history_event *copy)
{
    struct event_list issues = issues_of(&checker->history, copy, copy);
    const struct history_event *original = issues.count > 0 ? issues.events[0] : nullptr;
    bool is_replaced;

    if (original != nullptr && (copy->kind == GOSSIP_EVENT_APPLICATION) ==
                                   (original->key != nullptr && copy->key == nullptr))
        checker_report_pair(
            checker, number,
            "writes a copy of the wrong kind: readers must skip it exactly if it has lost its key",
            copy, original);
    if (original == nullptr || original->key == nullptr) {
        if (copy->key != nullptr)
            checker_report(checker, INVARIANT_VALUES,
                           "n%u writes a copy of a put or delete that nobody wrote", number + 1);
        free(issues.events);
        return;
    }
    is_replaced = checker_judge_copy(checker, number, (uint32_t)(copy - checker->history.events));
    checker->stats.checks++;
    checker->stats.reissued_puts += copy->key != nullptr && copy->payload != nullptr;
    checker->stats.reissued_deletes += copy->key != nullptr && copy->payload == nullptr;
    checker->stats.keys_lost += copy->key == nullptr;
    if (!history_has_payload(copy, original->payload, original->payload_size) ||
        (copy->key == nullptr ? !is_replaced && !may_lose_key(checker, number, &issues)
                              : !history_has_key(original, copy->key)))
        checker_report_pair(checker, number,
                            "writes a copy with another key or payload than its original", copy,
                            original);
    else if (copy->key != nullptr)
        check_replaced(checker, number, copy, &issues);
    free(issues.events);
}
