/* Notes what the rogue writes, and where it lies. */
#include "tests/support/checks.h"

#include <assert.h>

#include "cmd/lab/sim/checker/checker_state.h"

void checker_add_liar(struct checker *checker, unsigned node,
                      const struct gossip_identity *identity)
{
    checker_add_node(checker, node, identity);
    checker->has_liar = true;
    checker->nodes[node].is_liar = true;
}

uint32_t checker_opened(struct checker *checker, unsigned node, const uint8_t id[GOSSIP_ID_SIZE],
                        const uint8_t epoch[GOSSIP_EPOCH_SIZE])
{
    uint32_t author = history_add_author(&checker->history, id, epoch, node);

    checker->history.authors[author].is_lossy = true; /* Its events may be at no other node. */
    return author;
}

uint32_t checker_wrote(struct checker *checker, uint32_t author, uint32_t before,
                       const struct gossip_event_record *record)
{
    struct history *history = &checker->history;
    struct event_set past = {};
    struct counts truth = {};
    char reason[HISTORY_TEXT_MAX];
    uint32_t event;

    if (before != HISTORY_NONE) {
        event_set_copy(&past, &history->events[before].past);
        event_set_add(&past, before);
        counts_set(&truth, author, record->seq - 1);
    }
    event = history_add(history, author, before, history->authors[author].node, checker->time_ms,
                        record, &past, &truth, reason);
    assert(event != HISTORY_NONE);
    history->events[event].is_shown = true;
    checker->stats.events++;
    event_set_clear(&past);
    counts_clear(&truth);
    return event;
}

void checker_withheld(struct checker *checker, const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq)
{
    struct history *history = &checker->history;

    for (uint32_t i = history_find(history, history_find_author(history, id), seq);
         i != HISTORY_NONE; i = history->events[i].other)
        history->events[i].is_withheld = true;
}

void checker_note_false_receipt(struct checker *checker, unsigned node)
{
    for (size_t i = 0; i < checker->history.author_count; i++) {
        struct history_author *author = &checker->history.authors[i];

        author->has_false_receipt |= author->node == node && author->fork != 0;
    }
}
