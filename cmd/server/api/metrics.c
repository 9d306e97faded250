/* A node's metrics for Prometheus. docs/reference/metrics.md explains each. */
#include "cmd/server/api/state.h"

#include <fcntl.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "cmd/answers/health.h"
#include "cmd/answers/members.h"
#include "cmd/client/directory.h"
#include "cmd/server/api/exposition.h"
#include "cmd/server/api/problems.h"
#include "cmd/server/node/process.h"
#include "gossip/base/hex.h"
#include "gossip/library/host.h"

#define LABEL(name, value) ((const struct exposition_label[]){{name, value}, {NULL, NULL}})

/* The histogram's first and last bucket, as powers of two: 16 us and 33 s. */
enum { COMMIT_FIRST = 4, COMMIT_LAST = 25 };

/* The metrics that are fields of struct gossip_stats. */
static const struct {
    const char *name;
    enum exposition_kind kind;
    size_t offset;
    const char *help;
} counted[] = {
    {"gossip_boot", EXPOSITION_GAUGE, offsetof(struct gossip_stats, boot),
     "How many times this node has started."},
    {"gossip_events_published_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, published),
     "Own events written."},
    {"gossip_events_delivered_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, delivered),
     "Events of others delivered."},
    {"gossip_events_dropped_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, dropped),
     "Waiting events dropped for lack of room; the node asks for them again."},
    {"gossip_events_ahead_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, ahead_stamps),
     "Events with a stamp too far in the future."},
    {"gossip_events_contested", EXPOSITION_GAUGE, offsetof(struct gossip_stats, contested),
     "Stored events that no longer count: their author forked or was evicted."},
    {"gossip_events_reissued_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, reissued),
     "Own lost events written again in a new epoch."},
    {"gossip_events_poisonous", EXPOSITION_GAUGE, offsetof(struct gossip_stats, poisonous),
     "Events that are skipped because they have ended the process."},
    {"gossip_forks_proven_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, forks_proven),
     "Proofs of forks, made here or received."},
    {"gossip_held_events", EXPOSITION_GAUGE, offsetof(struct gossip_stats, held_events),
     "Events that wait for their causes."},
    {"gossip_held_bytes", EXPOSITION_GAUGE, offsetof(struct gossip_stats, held_bytes),
     "Memory of events that wait."},
    {"gossip_runs", EXPOSITION_GAUGE, offsetof(struct gossip_stats, runs_held),
     "Series of events that are incomplete or early."},
    {"gossip_runs_bytes", EXPOSITION_GAUGE, offsetof(struct gossip_stats, runs_bytes),
     "Memory of such series."},
    {"gossip_commits_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, commits),
     "Commits that saved anything."},
    {"gossip_exchanges_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, exchanges),
     "Exchanges that this node has started."},
    {"gossip_exchanges_in_step_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, in_step),
     "Exchanges that found no difference."},
    {"gossip_pulls_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, pulls),
     "Requests for events."},
    {"gossip_pulls_whole_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, pulls_whole),
     "Requests for events that were answered completely."},
    {"gossip_datagrams_sent_total", EXPOSITION_COUNTER,
     offsetof(struct gossip_stats, datagrams_sent), "Datagrams sent."},
    {"gossip_sent_bytes_total", EXPOSITION_COUNTER, offsetof(struct gossip_stats, bytes_sent),
     "Bytes of datagrams sent, without the headers of UDP and IP."},
    {"gossip_received_bytes_total", EXPOSITION_COUNTER,
     offsetof(struct gossip_stats, bytes_received),
     "Bytes of datagrams received, without the headers of UDP and IP."},
};

/* ---- Single values without labels. ---- */

static void add_gauge(struct text *text, const char *name, uint64_t number, const char *help)
{
    exposition_begin(text, name, EXPOSITION_GAUGE, help);
    exposition_add(text, name, NULL, number);
}

static void add_counter(struct text *text, const char *name, uint64_t number, const char *help)
{
    exposition_begin(text, name, EXPOSITION_COUNTER, help);
    exposition_add(text, name, NULL, number);
}

/* ---- The node. ---- */

static void add_identity(const struct subject *subject, struct text *text)
{
    struct gossip_author self;
    struct text key = {0};
    struct text cluster = {0};
    struct text epoch = {0};

    exposition_begin(text, "gossip_build_info", EXPOSITION_GAUGE, "The version that runs.");
    exposition_add(text, "gossip_build_info", LABEL("version", gossip_version()), 1);
    if (gossip_author(subject->gossip, gossip_self(subject->gossip), &self) < 0) {
        text->failed = true;
        return;
    }
    text_add_hex(&key, self.key, GOSSIP_KEY_SIZE);
    text_add_hex(&cluster, gossip_identity_cluster(subject->identity), GOSSIP_KEY_SIZE);
    text_add_hex(&epoch, self.epoch, GOSSIP_EPOCH_SIZE);
    if (key.failed || cluster.failed || epoch.failed) {
        text->failed = true;
    } else {
        exposition_begin(text, "gossip_node_info", EXPOSITION_GAUGE,
                         "Who the node is, and under which epoch it writes.");
        exposition_add(text, "gossip_node_info",
                       (const struct exposition_label[]){
                           {"node", gossip_identity_name(subject->identity)},
                           {"key", key.data},
                           {"epoch", epoch.data},
                           {"cluster", cluster.data},
                           {NULL, NULL},
                       },
                       1);
    }
    text_clear(&key);
    text_clear(&cluster);
    text_clear(&epoch);
}

static void add_condition(const struct api *api, const struct subject *subject, struct text *text)
{
    struct problem problems[PROBLEMS];
    struct gossip_start start;

    add_gauge(text, "gossip_ready", api_is_ready(api),
              "1 if the node can write events, as /readyz says.");
    exposition_begin(text, "gossip_stamps_ahead_seconds", EXPOSITION_GAUGE,
                     "How far the stamps of this node's events are ahead of its wall clock.");
    exposition_add_seconds(text, "gossip_stamps_ahead_seconds", NULL,
                           gossip_stamps_ahead_ms(subject->gossip) * 1000);
    gossip_start_state(subject->gossip, &start);
    exposition_begin(text, "gossip_start_state", EXPOSITION_GAUGE, "1 for the state of the start.");
    for (int i = GOSSIP_START_READY; i <= GOSSIP_START_FETCHING; i++)
        exposition_add(text, "gossip_start_state",
                       LABEL("state", start_word((enum gossip_start_state)i)),
                       (int)start.state == i);
    problems_look(subject, problems);
    exposition_begin(text, "gossip_problem", EXPOSITION_GAUGE,
                     "1 for each problem that gossip status --exit-code reports.");
    for (size_t i = 0; i < PROBLEMS; i++)
        exposition_add(text, "gossip_problem", LABEL("problem", problems[i].word),
                       problems[i].is_there);
}

/* ---- Counters, budgets, clock and peers. ---- */

static void add_stats(const struct gossip_stats *stats, struct text *text)
{
    for (size_t i = 0; i < sizeof(counted) / sizeof(counted[0]); i++) {
        exposition_begin(text, counted[i].name, counted[i].kind, counted[i].help);
        exposition_add(text, counted[i].name, NULL,
                       *(const uint64_t *)((const char *)stats + counted[i].offset));
    }
    exposition_begin(text, "gossip_datagrams_received_total", EXPOSITION_COUNTER,
                     "Datagrams received, by result.");
    for (int i = 0; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        exposition_add(text, "gossip_datagrams_received_total",
                       LABEL("verdict", gossip_verdict_name((enum gossip_verdict)i)),
                       stats->datagrams[i]);
}

static void add_budgets(const struct gossip *gossip, struct text *text)
{
    static const struct {
        const char *name;
        enum exposition_kind kind;
        size_t offset;
        const char *help;
    } rows[] = {
        {"gossip_budget_limit", EXPOSITION_GAUGE, offsetof(struct gossip_budget_use, limit),
         "The limit for each member."},
        {"gossip_budget_above_total", EXPOSITION_COUNTER, offsetof(struct gossip_budget_use, above),
         "How often something was above a budget."},
        {"gossip_budget_members", EXPOSITION_GAUGE, offsetof(struct gossip_budget_use, members),
         "Members that have used up a budget now."},
    };
    struct gossip_budget_use use;

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        exposition_begin(text, rows[i].name, rows[i].kind, rows[i].help);
        for (int j = 0; gossip_budget_use(gossip, (enum gossip_budget)j, &use) == GOSSIP_OK; j++)
            exposition_add(text, rows[i].name,
                           LABEL("budget", gossip_budget_name((enum gossip_budget)j)),
                           *(const uint64_t *)((const char *)&use + rows[i].offset));
    }
}

static void add_transport(struct gossip_transport *transport, struct text *text)
{
    struct gossip_transport_stats stats;

    transport->ops->stats(transport, &stats);
    add_counter(text, "gossip_transport_send_failures_total", stats.send_failed,
                "Datagrams that the system refused to send.");
    add_counter(text, "gossip_transport_receive_failures_total", stats.receive_failed,
                "Times that receiving a datagram failed.");
    add_counter(text, "gossip_transport_overruns_total", stats.overrun,
                "Datagrams that the kernel dropped before the node could read them.");
}

static void add_clock(const struct subject *subject, struct text *text)
{
    const struct gossip_vclock *clock = gossip_clock(subject->gossip);
    uint64_t events = 0;

    for (size_t i = 0; i < clock->count; i++)
        events += clock->counters[i];
    add_gauge(text, "gossip_clock_authors", clock->count, "Authors with events here.");
    add_gauge(text, "gossip_clock_events", events, "Events here, of all authors.");
    add_gauge(text, "gossip_signed_records", gossip_signed_count(subject->gossip),
              "Certificates, evictions and proofs here.");
}

static void add_peers(const struct subject *subject, struct text *text)
{
    uint64_t counts[REACHES] = {0};
    uint64_t in_step = 0;
    uint64_t out = 0;
    struct gossip_peer peer;

    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++) {
        if (gossip_peer(subject->gossip, i, &peer) < 0)
            continue;
        if (subject_is_out(subject, peer.key)) {
            out++;
            continue;
        }
        counts[subject_reach(subject, i, &peer)]++;
        in_step += subject_reach(subject, i, &peer) == REACH_ALIVE && peer.still_in_step;
    }
    exposition_begin(text, "gossip_peers", EXPOSITION_GAUGE,
                     "Other members known, by their state.");
    for (int i = 0; i < REACHES; i++)
        exposition_add(text, "gossip_peers", LABEL("state", reach_word((enum reach)i)), counts[i]);
    add_gauge(text, "gossip_peers_in_step", in_step,
              "Alive nodes that have the same events as this one.");
    add_gauge(text, "gossip_peers_out", out, "Other nodes that are out of the cluster.");
}

/* Of the members that lack most, so that a large cluster has no more series. */
static void add_lags(const struct subject *subject, struct text *text)
{
    enum { SHOWN = 10 };
    struct gossip_member worst[SHOWN + 1];
    struct gossip_member member;
    size_t count = 0;

    for (size_t i = 0; view_member(subject, i, &member); i++) {
        size_t place = count;

        if (member.is_self || member.state != GOSSIP_MEMBER_ACTIVE)
            continue;
        for (; place > 0 && worst[place - 1].lacks < member.lacks; place--)
            worst[place] = worst[place - 1];
        worst[place] = member;
        count += count < SHOWN;
    }
    exposition_begin(text, "gossip_member_lacks_events", EXPOSITION_GAUGE,
                     "Events here that a member has not confirmed, for the ten that lack most.");
    for (size_t i = 0; i < count; i++) {
        char key[17];

        hex_write(worst[i].key, 8, key);
        exposition_add(text, "gossip_member_lacks_events",
                       (const struct exposition_label[]){
                           {"member", worst[i].name}, {"key", key}, {NULL, NULL}},
                       worst[i].lacks);
    }
}

static void add_progress(const struct subject *subject, struct text *text)
{
    enum gossip_progress own = health_of_self(subject).progress;
    uint64_t counts[PROGRESSES] = {0};
    uint64_t lacking = 0;
    struct gossip_health health;

    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++) {
        if (health_of(subject, i, &health))
            counts[health.progress]++;
        lacking += members_lacks_revocation(subject, i);
    }
    exposition_begin(text, "gossip_progress", EXPOSITION_GAUGE,
                     "1 for how this node stands to its peers.");
    for (enum gossip_progress i = 0; i <= GOSSIP_PROGRESS_UNHEARD; i++)
        exposition_add(text, "gossip_progress", LABEL("state", health_word(i)), own == i);
    exposition_begin(text, "gossip_members", EXPOSITION_GAUGE,
                     "Other members, by how they stand to this node.");
    for (enum gossip_progress i = 0; i <= GOSSIP_PROGRESS_UNHEARD; i++)
        exposition_add(text, "gossip_members", LABEL("state", health_word(i)), counts[i]);
    add_gauge(text, "gossip_members_lacking_revocation", lacking,
              "Members that have not confirmed every eviction, removal and renewal.");
    add_gauge(text, "gossip_outruns_budget", host_outruns_budget(subject->gossip),
              "1 while this node writes more than the budget lets its peers take.");
    add_lags(subject, text);
    if (subject->keys) {
        add_gauge(text, "gossip_keys", subject->keys->keys, "Keys that have a value.");
        add_gauge(text, "gossip_conflicts", subject->keys->conflicts,
                  "Keys that have several values.");
    }
}

/* ---- Pruning. ---- */

static void add_floor(const struct subject *subject, struct text *text)
{
    struct gossip_floor floor = {.size = sizeof(floor)};

    if (gossip_floor(subject->gossip, &floor) < 0)
        text->failed = true;
    add_gauge(text, "gossip_floor_events", floor.events, "Events that are pruned here.");
    add_gauge(text, "gossip_floor_kept_events", floor.kept,
              "Of those, kept for values or after forks.");
    add_counter(text, "gossip_floors_taken_total", floor.taken,
                "Floors that this store has taken from peers.");
    exposition_begin(text, "gossip_gap", EXPOSITION_GAUGE,
                     "1 for what the node does about events that it lacks and a peer has pruned.");
    for (enum gossip_gap gap = GOSSIP_GAP_NONE; gap <= GOSSIP_GAP_UNSAVED; gap++)
        exposition_add(text, "gossip_gap", LABEL("state", gap_word(gap)), floor.gap == gap);
}

/* Names only the member that holds back most, so that a large cluster has no more series. */
static void add_holders(const struct subject *subject, struct text *text)
{
    uint64_t counts[GOSSIP_HOLD_OLD + 1] = {0};
    struct gossip_member worst = {.name = ""};
    struct gossip_member member;
    uint64_t absent = 0;

    for (size_t i = 0; view_member(subject, i, &member); i++) {
        counts[member.hold]++;
        absent += member.is_absent;
        if (member.hold > worst.hold || (member.hold != GOSSIP_HOLD_NONE &&
                                         member.hold == worst.hold && member.lacks > worst.lacks))
            worst = member;
    }
    add_gauge(text, "gossip_members_absent", absent,
              "Members for which no events are kept, because they were not heard for too long.");
    exposition_begin(text, "gossip_pruning_holders", EXPOSITION_GAUGE,
                     "Members that hold pruning back, by reason.");
    for (enum gossip_hold hold = GOSSIP_HOLD_LACKS; hold <= GOSSIP_HOLD_OLD; hold++)
        exposition_add(text, "gossip_pruning_holders", LABEL("why", hold_word(hold)), counts[hold]);
    exposition_begin(
        text, "gossip_pruning_holder_lacks_events", EXPOSITION_GAUGE,
        "The member that holds pruning back most, and the events that it has not confirmed.");
    exposition_add(text, "gossip_pruning_holder_lacks_events",
                   (const struct exposition_label[]){
                       {"member", worst.name}, {"why", hold_word(worst.hold)}, {NULL, NULL}},
                   worst.lacks);
}

static void add_keeping(const struct shown_pruning *keeping, struct text *text)
{
    exposition_begin(text, "gossip_pruning_state", EXPOSITION_GAUGE,
                     "With --keep, 1 for the reason why the oldest event stays.");
    for (enum gossip_kept kept = GOSSIP_KEPT_NOTHING; kept <= GOSSIP_KEPT_UNSEALED; kept++)
        exposition_add(text, "gossip_pruning_state", LABEL("why", view_kept(kept)),
                       keeping && keeping->error == GOSSIP_OK && keeping->kept == kept);
    exposition_add(text, "gossip_pruning_state", LABEL("why", "failed"),
                   keeping && keeping->error < 0);
}

/* ---- The store. ---- */

static void add_of_calls(const struct gossip_store_metrics *metrics, const char *name,
                         size_t offset, const char *help, struct text *text)
{
    exposition_begin(text, name, EXPOSITION_COUNTER, help);
    for (int i = 0; i < GOSSIP_STORE_CALLS; i++)
        exposition_add(text, name, LABEL("call", gossip_store_call_name((enum gossip_store_call)i)),
                       *(const uint64_t *)((const char *)&metrics->calls[i] + offset));
}

static void add_calls(const struct gossip_store *store, struct text *text)
{
    struct gossip_store_metrics metrics;
    const struct gossip_store_figures *save = &metrics.calls[GOSSIP_STORE_SAVE];

    gossip_metrics_read(store, &metrics);
    exposition_begin(text, "gossip_commit_duration_seconds", EXPOSITION_HISTOGRAM,
                     "How long commits took, until what they saved was durable.");
    exposition_add_durations(text, "gossip_commit_duration_seconds",
                             &(const struct exposition_durations){.counts = save->durations,
                                                                  .count = GOSSIP_STORE_BUCKETS,
                                                                  .sum_us = save->duration,
                                                                  .first = COMMIT_FIRST,
                                                                  .last = COMMIT_LAST});
    add_of_calls(&metrics, "gossip_store_calls_total", offsetof(struct gossip_store_figures, calls),
                 "Calls of the store; save is a commit.", text);
    add_of_calls(&metrics, "gossip_store_failures_total",
                 offsetof(struct gossip_store_figures, failed), "Calls of the store that failed.",
                 text);
    add_of_calls(&metrics, "gossip_store_records_total",
                 offsetof(struct gossip_store_figures, records), "Records saved, or read.", text);
    add_of_calls(&metrics, "gossip_store_moved_bytes_total",
                 offsetof(struct gossip_store_figures, bytes), "Size of these records.", text);
    exposition_begin(text, "gossip_store_call_seconds_total", EXPOSITION_COUNTER,
                     "Time spent in calls of the store.");
    for (int i = 0; i < GOSSIP_STORE_CALLS; i++)
        exposition_add_seconds(text, "gossip_store_call_seconds_total",
                               LABEL("call", gossip_store_call_name((enum gossip_store_call)i)),
                               metrics.calls[i].duration);
}

/* Leaves out a value that cannot be read, as Prometheus recommends. */
static void add_files(const struct directory *directory, struct text *text)
{
    static const char *const names[] = {DIRECTORY_STORE, DIRECTORY_STORE "-wal"};
    struct stat status;
    struct statvfs disk;

    exposition_begin(text, "gossip_store_size_bytes", EXPOSITION_GAUGE,
                     "The size of the store's database and of the log beside it.");
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (fstatat(directory->descriptor, names[i], &status, AT_SYMLINK_NOFOLLOW) == 0)
            exposition_add(text, "gossip_store_size_bytes", LABEL("file", names[i]),
                           (uint64_t)status.st_size);
    if (fstatvfs(directory->descriptor, &disk) == 0)
        add_gauge(text, "gossip_store_disk_free_bytes", (uint64_t)disk.f_bavail * disk.f_frsize,
                  "Room left for the node on the disk of the store.");
}

static void add_room(const struct subject *subject, struct text *text)
{
    struct gossip_member member;
    struct gossip_room room;
    uint64_t overtaken = 0;
    uint64_t kept = 0;

    if (!subject_room(subject, &room))
        return;
    for (size_t i = 0; view_member(subject, i, &member); i++) {
        uint64_t bytes = subject_kept_for(subject, &member);

        overtaken += member.is_overtaken;
        kept = bytes > kept ? bytes : kept;
    }
    add_gauge(text, "gossip_store_files_bytes", room.files, "The size of all files of the node.");
    add_gauge(text, "gossip_store_used_bytes", room.used, "The room that events and values take.");
    add_gauge(text, "gossip_store_free_bytes", room.free, "Room in the store that is not used.");
    add_gauge(text, "gossip_store_reserve_bytes", room.reserve,
              "Room that is held back for pruning.");
    add_gauge(text, "gossip_store_limit_bytes", room.limit, "The --store-max; 0 without one.");
    add_gauge(text, "gossip_pruning_holder_bytes", kept,
              "About the room of the events that stay for the member that holds back most.");
    add_counter(text, "gossip_limit_pruned_events_total", room.pruned,
                "Events that --store-max has pruned.");
    add_gauge(text, "gossip_members_overtaken", overtaken,
              "Members that lack events that --store-max has pruned.");
}

/* ---- The process, under the metric names that all exporters share. ---- */

static void add_process(const struct api *api, struct text *text)
{
    uint64_t number;

    exposition_begin(text, "process_start_time_seconds", EXPOSITION_GAUGE,
                     "When the process started, in seconds since 1970.");
    exposition_add_seconds(text, "process_start_time_seconds", NULL, api->start_ms * 1000);
    if (process_cpu_us(&number)) {
        exposition_begin(text, "process_cpu_seconds_total", EXPOSITION_COUNTER,
                         "Time spent on processors.");
        exposition_add_seconds(text, "process_cpu_seconds_total", NULL, number);
    }
    if (process_resident_bytes(&number))
        add_gauge(text, "process_resident_memory_bytes", number, "Memory in use.");
    if (process_descriptors(&number))
        add_gauge(text, "process_open_fds", number, "Descriptors that are open.");
    if (process_descriptors_max(&number))
        add_gauge(text, "process_max_fds", number, "Descriptors that may be open.");
}

void api_handle_metrics(struct api *api, struct api_response *response)
{
    struct subject subject = {.gossip = api->options.gossip,
                              .joins = api->options.joins,
                              .unheard_ms = api->options.unheard_ms,
                              .identity = api->options.identity,
                              .transport = api->options.transport};
    struct text *text = &response->body;
    struct gossip_stats stats;

    if (api->failed < 0) {
        api_answer_failure(response, api->failed);
        return;
    }
    gossip_stats(subject.gossip, &stats);
    add_identity(&subject, text);
    add_condition(api, &subject, text);
    add_stats(&stats, text);
    add_budgets(subject.gossip, text);
    if (subject.transport)
        add_transport(subject.transport, text);
    add_clock(&subject, text);
    add_peers(&subject, text);
    subject.keys = census_go_on(&api->census, subject.gossip);
    add_progress(&subject, text);
    add_floor(&subject, text);
    add_holders(&subject, text);
    add_keeping(api_keeping(api), text);
    if (api->options.counted)
        add_calls(api->options.counted, text);
    if (api->options.directory)
        add_files(api->options.directory, text);
    add_room(&subject, text);
    add_gauge(text, "gossip_api_watchers",
              api->watchers[API_OPERATOR] + api->watchers[API_WRITER] + api->watchers[API_READER],
              "Open requests that watch or wait, at most 128.");
    add_process(api, text);
    if (text->failed) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return;
    }
    response->status = 200;
    response->exit_code = EXIT_OK;
    response->type = EXPOSITION_TYPE;
}
