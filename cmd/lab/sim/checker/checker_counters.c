/*
 * Checks counters against the amounts that programs have asked to add. It does not look at totals,
 * except to check them.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <inttypes.h>
#include <stdlib.h>

void checker_read_sum(struct checker *checker, unsigned number, const char *counter, int error,
                      int64_t sum)
{
    const struct history *history = &checker->history;
    uint64_t expected = 0;

    for (uint32_t author = 0; author < history->author_count; author++) {
        char key[GOSSIP_VALUE_KEY_MAX + 1];
        struct event_list writes;
        bool is_known;

        history_name_total(history, counter, author, key);
        writes = checker_writes_of(checker, number, key);
        is_known = history_has_only_additions(history, key) &&
                   (writes.count == 0 || history->authors[author].fork == 0);
        for (size_t i = 0; i < writes.count; i++) {
            expected += (uint64_t)writes.events[i]->amount;
            is_known = is_known && !(checker_is_sibling(&writes, i) &&
                                     checker_may_lack(checker, number, writes.events[i]));
        }
        free(writes.events);
        if (!is_known)
            return; /* The checks of values judge that key. */
    }
    checker->stats.checks++;
    checker->stats.sums_read += expected != 0;
    if (error < 0 || sum != (int64_t)expected)
        checker_report(checker, INVARIANT_VALUES,
                       "n%u shows the sum %" PRId64 " (%s), and holds additions of %" PRId64,
                       number + 1, sum, gossip_strerror(error), (int64_t)expected);
}
