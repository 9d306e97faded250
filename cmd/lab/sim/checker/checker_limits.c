/*
 * Checks events against the limits of their authors, without the node's code for that.
 */
#include "cmd/lab/sim/checker/checker_state.h"

#include <string.h>

#include "gossip/membership.h"

bool checker_may_write(const struct checker *checker, unsigned number, const char *key)
{
    const struct write_limit *limit = &checker->nodes[number].identity->certificate.limit;

    return !limit->is_set ||
           (*limit->prefix && (key == nullptr || strstr(key, limit->prefix) == key));
}

static bool is_covered(const struct checker *checker, uint32_t number)
{
    const struct history_event *event = &checker->history.events[number];

    return event->kind != GOSSIP_EVENT_APPLICATION ||
           checker_may_write(checker, checker->history.authors[event->author].node, event->key);
}

void checker_check_covered(struct checker *checker, unsigned number, uint32_t event)
{
    if (!is_covered(checker, event))
        checker_report(checker, INVARIANT_LIMITS,
                       "n%u saves an event beyond its author's limit\n  %s", number + 1,
                       checker_event_text(checker, event).text);
}

bool checker_is_beyond(const struct checker *checker, unsigned number, struct gossip_dot dot)
{
    uint32_t author = checker_author(&checker->nodes[number], dot.author);
    uint32_t event =
        author == HISTORY_NONE ? author : history_find(&checker->history, author, dot.seq);

    while (event != HISTORY_NONE && is_covered(checker, event))
        event = checker->history.events[event].other;
    return event != HISTORY_NONE;
}

void checker_check_limit(struct checker *checker, unsigned number,
                         const struct gossip_member *member)
{
    for (unsigned i = 0; i < checker->node_max; i++) {
        const struct gossip_identity *identity = checker->nodes[i].identity;

        if (identity != nullptr && memcmp(identity->key, member->key, GOSSIP_KEY_SIZE) == 0 &&
            strcmp(member->writes ? member->writes : "all",
                   limit_text(&identity->certificate.limit)) != 0)
            checker_report(checker, INVARIANT_LIMITS, "n%u is wrong about the limit of %s",
                           number + 1, member->name);
    }
}
