/* Pruning, evictions, members and floors of real processes. */
#include "cmd/lab/local/local_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json.h"
#include "gossip/renewal.h"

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

/* Reads the cluster's key; or makes the one that follows it. */
static bool read_key(struct local *local, bool is_next, char ret_text[GOSSIP_IDENTITY_TEXT_MAX])
{
    char *path = directory_file(&local->nodes[0].home, DIRECTORY_CLUSTER);
    struct gossip_cluster *cluster = NULL;
    struct gossip_cluster *next = NULL;
    bool is_good =
        path && directory_cluster(path, &cluster) == EXIT_OK &&
        (!is_next || gossip_cluster_create_next(cluster, gossip_system_time(), &next) >= 0);

    if (is_good)
        gossip_cluster_to_text(is_next ? next : cluster, ret_text);
    gossip_cluster_destroy(next);
    gossip_cluster_destroy(cluster);
    free(path);
    return is_good || local_refuse(local, "cannot read the cluster's key");
}

static bool add_target(struct local *local, enum statement_kind kind, unsigned number,
                       struct text *target)
{
    struct gossip_identity *identity;

    text_print(target, "/v1/%s?", statement_name(kind));
    if (kind == STATEMENT_RENEW) {
        text_add(target, "force=1");
    } else if (kind != STATEMENT_ADMIT) {
        text_print(target, "name=%s", local->nodes[number].certified);
    } else if (directory_identity(&local->nodes[number].home, &identity) == GOSSIP_OK) {
        text_add(target, "key=");
        text_add_hex(target, gossip_identity_key(identity), GOSSIP_KEY_SIZE);
        gossip_identity_destroy(identity);
    } else {
        return local_refuse(local, "cannot read the key of %s", local_name(local, number));
    }
    return !target->failed || local_refuse(local, "no memory");
}

bool local_order(struct stage *stage, enum statement_kind kind, unsigned number, unsigned by)
{
    struct local *local = local_of(stage);
    char key[GOSSIP_IDENTITY_TEXT_MAX] = "";
    struct text answer = {0};
    struct text target = {0};
    bool is_good =
        (kind == STATEMENT_TAKE_FLOOR || read_key(local, kind == STATEMENT_RENEW, key)) &&
        add_target(local, kind, number, &target) && local_tell_links(local) &&
        local_ask(local, by, "POST", target.data, &(struct text){.data = key, .size = strlen(key)},
                  &answer);

    if (!is_good)
        stage->is_unchanged = answer.size > 0; /* The node has refused. */
    else if (kind == STATEMENT_RENEW)
        is_good = directory_replace(&local->nodes[0].home, DIRECTORY_CLUSTER, key, strlen(key)) ||
                  local_refuse(local, "cannot save the cluster's new key");
    text_clear(&target);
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

bool local_read_silence(struct local *local, unsigned number)
{
    struct text answer = {0};
    bool is_good = local_ask(local, number, "GET", "/v1/peers", NULL, &answer);

    for (unsigned i = 0; i < local->count && is_good; i++) {
        uint64_t heard_ms = 0;
        char state[16];

        json_read_member(answer.data, answer.size, local_name(local, i), state, sizeof(state),
                         &heard_ms);
        journal_silence(local->base.journal, local_now(&local->base), number, i,
                        member_of_word(state) == MEMBER_SILENT, heard_ms);
    }
    text_clear(&answer);
    return is_good;
}

bool local_read_members(struct stage *stage, unsigned number)
{
    struct local *local = local_of(stage);
    enum script_member *states = stage->journal->nodes[number].members;
    struct text answer = {0};
    bool is_good = local_tell_links(local) && local_read_floor(local, number) &&
                   local_read_silence(local, number) &&
                   local_ask(local, number, "GET", "/v1/members", NULL, &answer);

    for (unsigned i = 0; i < local->count && is_good; i++) {
        char state[16];
        uint64_t heard_ms;

        json_read_member(answer.data, answer.size, local->nodes[i].certified, state, sizeof(state),
                         &heard_ms);
        states[i] = member_of_word(state);
    }
    text_clear(&answer);
    return is_good || local_has_ended(local, number);
}
