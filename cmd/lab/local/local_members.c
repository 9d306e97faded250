/* Pruning, evictions, members and floors of real processes. */
#include "cmd/lab/local/local_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json.h"

bool local_prune(struct stage *stage, unsigned number, const struct gossip_retention *rules,
                 uint32_t patience_ms, struct stage_pruned *pruned)
{
    struct local *local = local_of(stage);
    struct text answer = {0};
    char rule[48] = "all=1";
    char target[96];
    bool is_good;

    if (rules->keep_ms > 0)
        snprintf(rule, sizeof(rule), "keep_ms=%" PRIu64, rules->keep_ms);
    else if (rules->keep_events > 0)
        snprintf(rule, sizeof(rule), "keep_events=%" PRIu64, rules->keep_events);
    snprintf(target, sizeof(target), "/v1/prune?%s&timeout_ms=%" PRIu32, rule, patience_ms);
    if (!local_tell_links(local))
        return false;
    if (local_ask(local, number, "POST", target, NULL, &answer))
        is_good =
            json_read_pruned(answer.data, answer.size, &pruned->events, pruned->why,
                             sizeof(pruned->why)) ||
            local_fail(local, "%s does not say what it has pruned", local_name(local, number));
    else
        is_good = local_has_ended(local, number);
    text_clear(&answer);
    return is_good;
}

bool local_evict(struct stage *stage, unsigned number, unsigned by)
{
    struct local *local = local_of(stage);
    char *path = directory_file(&local->nodes[0].home, DIRECTORY_CLUSTER);
    char key[GOSSIP_IDENTITY_TEXT_MAX];
    struct gossip_cluster *cluster = NULL;
    struct text answer = {0};
    char target[64];
    bool is_good = path && directory_cluster(path, &cluster) == EXIT_OK;

    free(path);
    if (!is_good)
        return local_refuse(local, "cannot read the cluster's key");
    gossip_cluster_to_text(cluster, key);
    gossip_cluster_destroy(cluster);
    snprintf(target, sizeof(target), "/v1/evict?name=%s", local->nodes[number].certified);
    is_good = local_tell_links(local) &&
              local_ask(local, by, "POST", target, &(struct text){.data = key, .size = strlen(key)},
                        &answer);
    if (!is_good)
        stage->is_unchanged = answer.size > 0; /* The node has refused. */
    text_clear(&answer);
    return is_good;
}

bool local_read_floor(struct local *local, unsigned number)
{
    struct seen_clock floor = {.local = local};
    struct text answer = {0};
    bool is_taken = false;
    bool is_good =
        local_ask(local, number, "GET", "/v1/status?full=1", NULL, &answer) &&
        ((json_read_floor(answer.data, answer.size, local_see_entry, &floor, &is_taken) &&
          !floor.failed) ||
         local_fail(local, "%s has a floor that cannot be read", local_name(local, number)));

    if (is_good)
        journal_floor(local->base.journal, local_now(&local->base), number, &floor.counts,
                      is_taken);
    counts_clear(&floor.counts);
    text_clear(&answer);
    return is_good;
}

bool local_read_members(struct stage *stage, unsigned number)
{
    struct local *local = local_of(stage);
    enum script_member *states = stage->journal->nodes[number].members;
    struct text answer = {0};
    bool is_good = local_tell_links(local) && local_read_floor(local, number) &&
                   local_ask(local, number, "GET", "/v1/members", NULL, &answer);

    for (unsigned i = 0; i < local->count && is_good; i++) {
        char state[16];

        json_read_member(answer.data, answer.size, local->nodes[i].certified, state, sizeof(state));
        states[i] = member_of_word(state);
    }
    text_clear(&answer);
    return is_good || local_has_ended(local, number);
}
