/* Judges what forks have left at the end of a run, and names the excuses. */
#include "tests/support/checks.h"

#include "cmd/lab/sim/checker/checker_state.h"

/* A second unnoticed restore can make the owner forget its copies. So each of its epochs that has
 * forked can leave one. */
static unsigned copies_allowed(const struct checker *checker, const struct history_event *event)
{
    unsigned forks = 0;

    for (uint32_t i = 0; i < checker->history.author_count; i++)
        forks += checker->history.authors[i].fork != 0 && checker_is_own(checker, event->node, i);
    return forks > 1 ? forks : 1;
}

/* Whether node has pruned an event, and keeps no value of it for the owner to write again. */
static bool has_left_no_value(const struct history *history, const struct node_record *node,
                              uint32_t number)
{
    const struct history_event *event = &history->events[number];
    bool is_value = event->key != nullptr && event->payload != nullptr;

    for (uint32_t i = number + 1; i < history->event_count && is_value; i++)
        is_value = !(event_set_has(&node->delivered, i) &&
                     history_has_key(&history->events[i], event->key) &&
                     counts_include(&history->events[i].claimed, event) &&
                     history_before(history, number, i));
    return event->is_pruned && checker_is_below(node, event) && !is_value;
}

void checker_reissues(struct checker *checker, const unsigned *nodes, size_t count)
{
    struct history *history = &checker->history;

    for (size_t i = 0; i < count; i++) {
        const struct node_record *node = &checker->nodes[nodes[i]];

        for (uint32_t j = 0; j < history->event_count; j++) {
            const struct history_event *event = &history->events[j];
            unsigned issues;

            if (!event_set_has(&node->delivered, j) ||
                (event->kind != GOSSIP_EVENT_APPLICATION && event->supersedes == nullptr) ||
                !checker_is_cut(node, event->author, event->seq) ||
                !checker_has_writer(checker, nodes, count, event->author))
                continue;
            checker->stats.checks++;
            issues = checker_count_copies(checker, &checker->nodes[nodes[0]], event);
            if (issues == 0 &&
                (checker_is_split(checker, event->author) || has_left_no_value(history, node, j)))
                checker->stats.excuses[EXCUSE_SPLIT] = true;
            else if (issues == 0 || issues > copies_allowed(checker, event))
                checker_report(checker, issues == 0 ? INVARIANT_DURABLE : INVARIANT_NO_REUSE,
                               "of an event that n%u holds behind a cut %u issues count\n  %s",
                               nodes[i] + 1, issues, checker_event_text(checker, j).text);
        }
    }
}

/* Whether a has pruned where its chain of author parts from that of b, and b cannot take the floor
 * of a, because its own branch is not shorter. */
static bool is_apart(const struct node_record *a, const struct node_record *b, uint32_t author)
{
    uint64_t floor = checker_counted(counts_get(&a->floors, author), counts_get(&a->cuts, author));

    return checker_have(b, author) >= floor &&
           checker_held_event(a, author, floor) != checker_held_event(b, author, floor);
}

/* The same, and a has pruned the event before the author's cut. So it cannot notice. */
static bool is_apart_unnoticed(const struct node_record *a, const struct node_record *b,
                               uint32_t author)
{
    return checker_is_cut(a, author, counts_get(&a->floors, author)) && is_apart(a, b, author);
}

bool checker_excuse_apart(struct checker *checker, const unsigned *nodes, size_t count,
                          bool is_noticed)
{
    for (uint32_t author = 0; author < checker->history.author_count; author++) {
        for (size_t i = 0; i < count * count; i++) {
            /* A liar can confirm a branch that it does not have. The owner then keeps it. */
            if (!(is_noticed ? is_apart : is_apart_unnoticed)(
                    &checker->nodes[nodes[i / count]], &checker->nodes[nodes[i % count]], author) ||
                !(checker_is_split(checker, author) || (is_noticed && checker->has_liar)))
                continue;
            checker->stats.excuses[checker_is_split(checker, author) ? EXCUSE_APART : EXCUSE_LIAR] =
                true;
            checker->history.authors[author].is_unmended =
                checker->history.authors[author].has_false_receipt;
            return true;
        }
    }
    return false;
}

const char *checker_excuse_name(enum checker_excuse excuse)
{
    static const char *const names[EXCUSES] = {
        [EXCUSE_EVICTION] = "taken back by an eviction",
        [EXCUSE_UNTOLD] = "fork, a value is back",
        [EXCUSE_MISJUDGED] = "fork, judged wrongly",
        [EXCUSE_OWNER_GONE] = "fork, its owner is gone",
        [EXCUSE_HASH] = "fork, a hash was pruned",
        [EXCUSE_SPLIT] = "split, a write is lost",
        [EXCUSE_APART] = "split, nodes stay apart",
        [EXCUSE_LIAR] = "a member lies",
        [EXCUSE_DAMAGED] = "value lost to bad bits",
        [EXCUSE_LIMITED] = "a peer is limited",
    };

    return names[excuse];
}
