/* A node's metrics for Prometheus. docs/reference/metrics.md explains each, and
 * tests/process/cli_metrics.py holds that page against the answer. */
#include "cmd/server/api/state.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "cmd/base/directory.h"
#include "cmd/server/answers/fields.h"
#include "cmd/server/api/exposition.h"
#include "cmd/server/machine/process.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/problems.h"
#include "cmd/server/node/turns.h"
#include "gossip/base/hex.h"
#include "gossip/base/least.h"
#include "gossip/library/admin/member_lag.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"

/* A value that is left out, as Prometheus recommends. */
#define UNKNOWN UINT64_MAX

/* As Prometheus asks, the name tells the kind and the unit: a counter's has _total, and that of a
 * time has _seconds. Times are in microseconds here. */
struct metric {
    const char *name;
    const char *help;
    uint64_t value;
    const struct exposition_label *labels;
    /* A series for each word. Its value is in row, and the next one stride bytes further. Without a
     * row, it is 1 for the word whose number is value. */
    const char *label;
    const char *const *words;
    const void *row;
    size_t stride;
    const struct json_field *fields; /* In place of name and help: each of them that is a metric. */
    const struct exposition_durations *durations;
    void (*add)(const struct subject *subject, const char *name, struct text *text);
    const struct api *shares; /* A series for each of its sockets. */
    bool is_left_out;
};

#define LABELS(...)                                                                                \
    (const struct exposition_label[])                                                              \
    {                                                                                              \
        __VA_ARGS__,                                                                               \
        {                                                                                          \
            nullptr, nullptr                                                                       \
        }                                                                                          \
    }
#define ONE_OF(label_, words_, number) .label = (label_), .words = (words_), .value = (number)
#define EACH(label_, words_, array)                                                                \
    .label = (label_), .words = (words_), .row = (array), .stride = sizeof(*(array))
#define EACH_CALL(member)                                                                          \
    .label = "call", .words = all->call_words, .row = &all->store.calls[0].member,                 \
    .stride = sizeof(all->store.calls[0]), .is_left_out = !api->options.counted

/* The histogram's first and last bucket, as powers of two: 16 us and 33 s. */
constexpr int COMMIT_FIRST = 4;
constexpr int COMMIT_LAST = 25;
constexpr int KEPT_FAILED = GOSSIP_KEPT_UNSEALED + 1;
constexpr int MEMBERS_SHOWN = 10;

static const char *const caller_words[] = {"member", "stranger", nullptr};
static const char *const file_words[] = {DIRECTORY_STORE, DIRECTORY_STORE "-wal", nullptr};

/* What takes more than one call to find out. */
struct figures {
    char key[2 * GOSSIP_KEY_SIZE + 1];
    char epoch[2 * GOSSIP_EPOCH_SIZE + 1];
    char cluster[2 * GOSSIP_KEY_SIZE + 1];
    struct gossip_start start;
    struct gossip_stats stats;
    struct gossip_budget_use budgets[GOSSIP_BUDGETS];
    struct gossip_transport_stats transport;
    struct gossip_floor floor;
    struct gossip_store_metrics store;
    struct gossip_room room;
    bool has_room;
    uint64_t problems[PROBLEMS];
    uint64_t warnings[FINDINGS - PROBLEMS];
    uint64_t events;
    uint64_t file_sizes[2];
    struct shown_volume volume;

    /* Of the members. */
    uint64_t progresses[PROGRESSES];
    uint64_t holds[GOSSIP_HOLD_OLD + 1];
    uint64_t lacking_revocation;
    uint64_t absent;
    uint64_t one_way;
    uint64_t overtaken;
    uint64_t kept_bytes;
    /* Only the one that holds back most, so that a large cluster has no more series. */
    struct gossip_member holder;

    const char *problem_words[PROBLEMS + 1];
    const char *warning_words[FINDINGS - PROBLEMS];
    const char *verdict_words[GOSSIP_DATAGRAM_VERDICTS + 1];
    const char *budget_words[GOSSIP_BUDGETS + 1];
    const char *kept_words[KEPT_FAILED + 2];
    const char *call_words[GOSSIP_STORE_CALLS + 1];
};

static void gather_members(const struct subject *subject, struct figures *all)
{
    struct gossip_member member;

    for (size_t i = 0; subject_member(subject, i, &member); i++) {
        struct member_status status = member_status(subject->gossip, i);

        if (!member.is_self && status.takes_part)
            all->progresses[status.health.progress]++;
        all->holds[member.hold]++;
        all->lacking_revocation += member.lacks_revocation;
        all->one_way += status.greets_from != nullptr;
        all->absent += member.is_absent;
        all->overtaken += member.is_overtaken;
        all->kept_bytes = most(all->kept_bytes, subject_kept_for(subject, &member));
        if (member.hold > all->holder.hold ||
            (member.hold != GOSSIP_HOLD_NONE && member.hold == all->holder.hold &&
             member.lacks > all->holder.lacks))
            all->holder = member;
    }
}

static void gather_files(const struct directory *directory, struct figures *all)
{
    struct stat status;

    for (size_t i = 0; file_words[i]; i++)
        if (fstatat(directory->descriptor, file_words[i], &status, AT_SYMLINK_NOFOLLOW) == 0)
            all->file_sizes[i] = (uint64_t)status.st_size;
}

/* Returns false if the node cannot be read. */
static bool gather(const struct api *api, const struct subject *subject, struct figures *all)
{
    struct gossip *gossip = subject->gossip;
    struct gossip_author self;
    bool has[PROBLEMS];

    *all = (struct figures){.floor.size = sizeof(all->floor),
                            .file_sizes = {UNKNOWN, UNKNOWN},
                            .volume = {UNKNOWN, UNKNOWN},
                            .holder.name = "",
                            .kept_words[KEPT_FAILED] = "failed"};
    if (gossip_author(gossip, gossip_self(gossip), &self) < 0 ||
        gossip_floor(gossip, &all->floor) < 0)
        return false;
    hex_write(self.key, GOSSIP_KEY_SIZE, all->key);
    hex_write(self.epoch, GOSSIP_EPOCH_SIZE, all->epoch);
    hex_write(gossip_identity_cluster(subject->identity), GOSSIP_KEY_SIZE, all->cluster);
    gossip_start_state(gossip, &all->start);
    gossip_stats(gossip, &all->stats);
    problems_look(subject, has);
    for (enum finding i = 0; i < PROBLEMS; i++) {
        all->problem_words[i] = finding_word(i);
        all->problems[i] = has[i];
    }
    for (enum finding i = PROBLEMS; i < WARNING_MEMBER; i++) {
        all->warning_words[i - PROBLEMS] = finding_word(i);
        all->warnings[i - PROBLEMS] = finding_is_warning(subject, i);
    }
    (void)subject_volume(subject, &all->volume);
    for (enum gossip_verdict i = 0; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        all->verdict_words[i] = gossip_verdict_name(i);
    for (enum gossip_budget i = 0;
         i < GOSSIP_BUDGETS && gossip_budget_use(gossip, i, &all->budgets[i]) >= 0; i++)
        all->budget_words[i] = gossip_budget_name(i);
    for (enum gossip_kept i = 0; i <= GOSSIP_KEPT_UNSEALED; i++)
        all->kept_words[i] = kept_word(i);
    for (enum gossip_store_call i = 0; i < GOSSIP_STORE_CALLS; i++)
        all->call_words[i] = gossip_store_call_name(i);
    for (size_t i = 0; i < gossip_clock(gossip)->count; i++)
        all->events += gossip_clock(gossip)->counters[i];
    if (subject->transport)
        subject->transport->ops->stats(subject->transport, &all->transport);
    if (api->options.counted)
        gossip_metrics_read(api->options.counted, &all->store);
    if (api->options.directory)
        gather_files(api->options.directory, all);
    all->has_room = subject_room(subject, &all->room);
    gather_members(subject, all);
    return true;
}

/* The members with the greatest values, so that a large cluster has no more series. */
struct worst {
    struct ranked {
        const char *name;
        char key[17];
        uint64_t value;
    } items[MEMBERS_SHOWN + 1];
    size_t count;
};

static void rank(struct worst *worst, const char *name, const uint8_t *key, uint64_t value)
{
    size_t place = worst->count;

    for (; place > 0 && worst->items[place - 1].value < value; place--)
        worst->items[place] = worst->items[place - 1];
    worst->items[place] = (struct ranked){.name = name, .value = value};
    hex_write(key, 8, worst->items[place].key);
    worst->count += worst->count < MEMBERS_SHOWN;
}

static void add_lags(const struct subject *subject, const char *name, struct text *text)
{
    struct gossip_member member;
    struct member_lag lag;
    struct worst worst = {};

    for (size_t i = 0; subject_member(subject, i, &member); i++)
        if (!member.is_self && member.state == GOSSIP_MEMBER_ACTIVE &&
            member_lag(subject->gossip, i, false, &lag) >= 0 && lag.is_known)
            rank(&worst, member.name, member.key, lag.lacks);
    for (const struct ranked *at = worst.items; at < worst.items + worst.count; at++)
        exposition_add(text, name, LABELS({"member", at->name}, {"key", at->key}), at->value);
}

static void add_round_trips(const struct subject *subject, const char *name, struct text *text)
{
    struct gossip_peer peer;
    struct worst worst = {};

    for (size_t i = 0; host_peer(subject->gossip, i, &peer) == GOSSIP_OK; i++)
        if (gossip_peer_round_trip_ms(subject->gossip, i) != UINT64_MAX)
            rank(&worst, peer.name, peer.key, gossip_peer_round_trip_ms(subject->gossip, i) * 1000);
    for (const struct ranked *at = worst.items; at < worst.items + worst.count; at++)
        exposition_add_seconds(text, name, LABELS({"member", at->name}, {"key", at->key}),
                               at->value);
}

static void add_links(const struct subject *subject, const char *name, struct text *text)
{
    for (size_t i = 0; i < subject->websockets->count; i++) {
        const struct shown_link *link = &subject->websockets->links[i];

        for (enum link_state state = 0; link_words[state]; state++)
            exposition_add(text, name, LABELS({"url", link->url}, {"state", link_words[state]}),
                           link->state == state);
    }
}

static void add_metric(const struct subject *subject, const struct metric *metric,
                       struct text *text)
{
    void (*add)(struct text *, const char *, const struct exposition_label *, uint64_t) =
        strstr(metric->name, "_seconds") ? exposition_add_seconds : exposition_add;

    exposition_begin(text, metric->name,
                     metric->durations                ? EXPOSITION_HISTOGRAM
                     : strstr(metric->name, "_total") ? EXPOSITION_COUNTER
                                                      : EXPOSITION_GAUGE,
                     metric->help);
    if (metric->durations)
        exposition_add_durations(text, metric->name, metric->durations);
    else if (metric->shares)
        shares_add_metric(metric->shares, metric->name, text);
    else if (metric->add)
        metric->add(subject, metric->name, text);
    else if (!metric->words)
        add(text, metric->name, metric->labels,
            metric->row ? *(const uint64_t *)metric->row : metric->value);
    for (size_t i = 0; metric->words && metric->words[i]; i++) {
        uint64_t value = metric->row
                             ? *(const uint64_t *)((const char *)metric->row + i * metric->stride)
                             : metric->value == i;

        if (value != UNKNOWN || metric->fields)
            add(text, metric->name, LABELS({metric->label, metric->words[i]}), value);
    }
}

static void add_fields(const struct subject *subject, const struct metric *table, struct text *text)
{
    struct metric metric = *table;

    for (const struct json_field *field = table->fields; field->name; field++) {
        metric.name = field->metric;
        metric.help = field->help;
        metric.row = (const char *)table->row + field->offset;
        if (field->metric)
            add_metric(subject, &metric, text);
    }
}

static void add_all(struct api *api, const struct subject *subject, const struct figures *all,
                    struct text *text)
{
    const struct key_count *keys = counting_go_on(&api->counting, subject->gossip, COUNTING_MS);
    const struct gossip_store_figures *save = &all->store.calls[GOSSIP_STORE_SAVE];
    const struct shown_pruning *keeping = subject->pruning;
    const struct shown_websockets *websockets = subject->websockets;
    const struct peer_counts peers = subject_count_peers(subject);
    const struct metric metrics[] = {
        {"gossip_build_info", "The version that runs.", 1,
         .labels = LABELS({"version", gossip_version()})},
        {"gossip_node_info", "Who the node is, and under which epoch it writes.", 1,
         .labels = LABELS({"node", gossip_identity_name(subject->identity)}, {"key", all->key},
                          {"epoch", all->epoch}, {"cluster", all->cluster})},
        {"gossip_ready", "1 if the node can write events, as /readyz says.",
         .value = api_is_ready(api)},
        {"gossip_stamps_ahead_seconds",
         "How far the stamps of this node's events are ahead of its wall clock.",
         .value = gossip_stamps_ahead_ms(subject->gossip) * 1000},
        {"gossip_start_state", "1 for the state of the start.",
         ONE_OF("state", start_words, all->start.state)},
        {"gossip_problem", "1 for each problem that gossip status --exit-code reports.",
         EACH("problem", all->problem_words, all->problems)},
        {"gossip_warning", "1 for each warning that gossip status gives about the node itself.",
         EACH("warning", all->warning_words, all->warnings)},
        {"gossip_boot", "Grows by 1 at each start, and by 2^20 after a new epoch.",
         .value = all->stats.boot},
        {.fields = counter_fields, .row = &all->stats},
        {"gossip_datagrams_received_total", "Datagrams received, by result.",
         EACH("verdict", all->verdict_words, all->stats.datagrams)},
        {.fields = budget_fields, EACH("budget", all->budget_words, all->budgets)},
        {.fields = transport_fields, .row = &all->transport, .is_left_out = !subject->transport},
        {"gossip_websocket_state",
         "1 for the state of each URL that the node calls where UDP fails.", .add = add_links,
         .is_left_out = !websockets || websockets->count == 0},
        {"gossip_websocket_callers", "Connections at the port of --websocket.",
         EACH("kind", caller_words, websockets ? websockets->callers : nullptr),
         .is_left_out = !websockets || !websockets->listens},
        {"gossip_clock_authors", "Authors with events here.",
         .value = gossip_clock(subject->gossip)->count},
        {"gossip_clock_events", "Events here, of all authors.", .value = all->events},
        {"gossip_signed_records", "Certificates, evictions, renewals and proofs here.",
         .value = gossip_signed_count(subject->gossip)},
        {"gossip_peers", "Other members known, by their state.",
         EACH("state", reach_words, peers.by_reach)},
        {"gossip_peers_in_step", "Alive nodes that have the same events as this one.",
         .value = peers.still_in_step},
        {"gossip_peers_out", "Other nodes that are out of the cluster.", .value = peers.out},
        {"gossip_progress", "1 for how this node stands to its peers.",
         ONE_OF("state", progress_words, health_of_self(subject).progress)},
        {"gossip_members", "Other members, by how they stand to this node.",
         EACH("state", progress_words, all->progresses)},
        {"gossip_members_one_way", "Members whose greetings arrive, but which get no answers.",
         .value = all->one_way},
        {"gossip_members_lacking_revocation",
         "Members that have not confirmed every eviction, removal and renewal.",
         .value = all->lacking_revocation},
        {"gossip_outruns_budget",
         "1 while this node writes more than the budget lets its peers take.",
         .value = node_status(subject->gossip).outruns_budget},
        {"gossip_member_lacks_events",
         "Events here that a member is not known to have, for the ten that lack most.",
         .add = add_lags},
        {"gossip_peer_round_trip_seconds", "How long a peer takes to answer, for the ten slowest.",
         .add = add_round_trips},
        {"gossip_keys", "Keys that have a value.", .value = keys ? keys->keys : UNKNOWN},
        {"gossip_conflicts", "Keys that have several values.",
         .value = keys ? keys->conflicts : UNKNOWN},
        {"gossip_floor_events", "Events that are pruned here.", .value = all->floor.events},
        {"gossip_floor_kept_events", "Of those, kept for values or after forks.",
         .value = all->floor.kept},
        {"gossip_floors_taken_total", "Floors that this store has taken from peers.",
         .value = all->floor.taken},
        {"gossip_gap", "1 for what the node does about events that it lacks and a peer has pruned.",
         ONE_OF("state", gap_words, all->floor.gap)},
        {"gossip_members_absent",
         "Members for which no events are kept, because they were not heard for too long.",
         .value = all->absent},
        {"gossip_pruning_holders", "Members that hold pruning back, by reason.",
         EACH("why", &hold_words[GOSSIP_HOLD_LACKS], &all->holds[GOSSIP_HOLD_LACKS])},
        {"gossip_pruning_holder_lacks_events",
         "The member that holds pruning back most, and the events that it has not confirmed.",
         all->holder.lacks,
         .labels = LABELS({"member", all->holder.name}, {"why", hold_words[all->holder.hold]})},
        {"gossip_pruning_state", "With --keep, 1 for the reason why the oldest event stays.",
         ONE_OF("why", all->kept_words,
                !keeping             ? KEPT_FAILED + 1
                : keeping->error < 0 ? KEPT_FAILED
                                     : keeping->kept)},
        {"gossip_commit_duration_seconds",
         "How long commits took, until what they saved was durable.",
         .durations =
             &(const struct exposition_durations){save->durations, GOSSIP_STORE_BUCKETS,
                                                  save->duration, COMMIT_FIRST, COMMIT_LAST},
         .is_left_out = !api->options.counted},
        {"gossip_store_calls_total", "Calls of the store; save is a commit.", EACH_CALL(calls)},
        {"gossip_store_failures_total", "Calls of the store that failed.", EACH_CALL(failed)},
        {"gossip_store_records_total", "Records saved, or read.", EACH_CALL(records)},
        {"gossip_store_moved_bytes_total", "Size of these records.", EACH_CALL(bytes)},
        {"gossip_store_call_seconds_total", "Time spent in calls of the store.",
         EACH_CALL(duration)},
        {"gossip_store_size_bytes", "The size of the store's database and of the log beside it.",
         EACH("file", file_words, all->file_sizes), .is_left_out = !api->options.directory},
        {"gossip_store_disk_free_bytes", "Room left for the node on the disk of the store.",
         .value = all->volume.free},
        {"gossip_store_disk_size_bytes", "The size of that disk.", .value = all->volume.size},
        {.fields = room_fields, .row = &all->room, .is_left_out = !all->has_room},
        {"gossip_pruning_holder_bytes",
         "About the room of the events that stay for the member that holds back most.",
         all->kept_bytes, .is_left_out = !all->has_room},
        {"gossip_limit_pruned_events_total", "Events that --store-max has pruned.",
         all->room.pruned, .is_left_out = !all->has_room},
        {"gossip_members_overtaken", "Members that lack events that --store-max has pruned.",
         all->overtaken, .is_left_out = !all->has_room},
        {"gossip_turn_longest_seconds",
         "The longest turn of the loop in the last five to ten minutes.",
         .value = api->options.turns ? turns_longest_us(api->options.turns) : UNKNOWN},
        {"gossip_api_watchers", "Open requests that watch or wait.",
         .value = watchers_count(&api->watchers)},
        {"gossip_api_connections", "Open connections.", .shares = api},
        {"gossip_api_unread_bytes", "Large answers that clients have not read yet.", .shares = api},
        {"gossip_api_share_full_total", "How often a client has found its socket's share full.",
         .shares = api},
        /* The process, under the names that all exporters share. */
        {"process_start_time_seconds", "When the process started, in seconds since 1970.",
         .value = api->start_ms * 1000},
        {"process_cpu_seconds_total", "Time spent on processors.", .value = process_cpu_us()},
        {"process_resident_memory_bytes", "Memory in use.", .value = process_resident_bytes()},
        {"process_open_fds", "Descriptors that are open.", .value = process_descriptors()},
        {"process_max_fds", "Descriptors that may be open.", .value = process_descriptors_max()},
    };

    for (size_t i = 0; i < sizeof(metrics) / sizeof(metrics[0]); i++)
        if (!metrics[i].is_left_out && metrics[i].value != UNKNOWN)
            (metrics[i].fields ? add_fields : add_metric)(subject, &metrics[i], text);
}

void api_handle_metrics(struct api *api, struct api_response *response)
{
    const struct subject subject = api_subject(api);
    struct figures all;

    if (api_failure(api) < 0 || !gather(api, &subject, &all)) {
        api_answer_failure(response, api->failed < 0 ? api->failed : GOSSIP_ERR_NOMEM);
        return;
    }
    host_note_look(api->options.gossip);
    add_all(api, &subject, &all, &response->body);
    api_answer_as(response, EXPOSITION_TYPE);
}
