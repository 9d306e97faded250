#include "cmd/server/answers/fields.h"

#include "cmd/server/node/health/subject.h"
#include "gossip/library/admin/member_status.h"

#define OR_NULL              .may_be_null = true
#define METRIC(name_, help_) .metric = (name_), .help = (help_)

const struct json_field peer_fields[] = {
    {JSON_FIELD(struct shown_peer, "name", status.peer.name), OR_NULL},
    {JSON_FIELD(struct shown_peer, "key", status.peer.key)},
    {JSON_FIELD(struct shown_peer, "address", status.peer.address), OR_NULL},
    {JSON_FIELD(struct shown_peer, "state", status.reach), .words = reach_words},
    {JSON_FIELD(struct shown_peer, "standing", standing)},
    {JSON_FIELD(struct shown_peer, "in_step", status.peer.in_step)},
    {JSON_FIELD(struct shown_peer, "heard_ms", status.peer.heard_ms), OR_NULL},
    {JSON_FIELD(struct shown_peer, "exchanges", status.peer.exchanges)},
    {JSON_FIELD(struct shown_peer, "answered", status.peer.answered)},
    {JSON_FIELD(struct shown_peer, "author", author), OR_NULL},
    {JSON_FIELD(struct shown_peer, "lacks", lacks), OR_NULL},
    {JSON_FIELD(struct shown_peer, "lacks_since", lacks_since_ms), .is_time = true, OR_NULL},
    {JSON_FIELD(struct shown_peer, "version", version), OR_NULL},
    {JSON_FIELD(struct shown_peer, "progress", progress), OR_NULL},
    {JSON_FIELD(struct shown_peer, "lacks_revocation", status.member.lacks_revocation)},
    {JSON_FIELD(struct shown_peer, "removed", status.is_removed)},
    {JSON_FIELD(struct shown_peer, "stopped", status.has_stopped)},
    {JSON_FIELD(struct shown_peer, "round_trip_ms", status.round_trip_ms), OR_NULL},
    {},
};

const struct json_field member_fields[] = {
    {JSON_FIELD(struct shown_member, "name", member.name)},
    {JSON_FIELD(struct shown_member, "key", member.key)},
    {JSON_FIELD(struct shown_member, "state", state)},
    {JSON_FIELD(struct shown_member, "self", member.is_self)},
    {JSON_FIELD(struct shown_member, "absent", is_absent), OR_NULL},
    {JSON_FIELD(struct shown_member, "removed", is_removed)},
    {JSON_FIELD(struct shown_member, "rights", rights)},
    {JSON_FIELD(struct shown_member, "issuer", issuer), OR_NULL},
    {JSON_FIELD(struct shown_member, "expire_after_ms", expiry_ms), OR_NULL},
    {JSON_FIELD(struct shown_member, "writes", writes)},
    {},
};

const struct json_field holder_fields[] = {
    {JSON_FIELD(struct shown_member, "name", member.name)},
    {JSON_FIELD(struct shown_member, "key", member.key)},
    {JSON_FIELD(struct shown_member, "why", member.hold), .words = hold_words},
    {JSON_FIELD(struct shown_member, "lacks", lacks), OR_NULL},
    {JSON_FIELD(struct shown_member, "bytes", kept_bytes)},
    {},
};

const struct json_field peer_count_fields[] = {
    {JSON_FIELD(struct peer_counts, "known", known)},
    {JSON_FIELD(struct peer_counts, "alive", by_reach[REACH_ALIVE])},
    {JSON_FIELD(struct peer_counts, "in_step", in_step)},
    {},
};

const struct json_field epoch_fields[] = {
    {JSON_FIELD(struct gossip_author, "author", name)},
    {JSON_FIELD(struct gossip_author, "epoch", epoch)},
    {JSON_FIELD(struct gossip_author, "have", have)},
    {JSON_FIELD(struct gossip_author, "open", is_self)},
    {},
};

const struct json_field cut_fields[] = {
    {JSON_FIELD(struct gossip_author, "author", name)},
    {JSON_FIELD(struct gossip_author, "from", cut)},
    {JSON_FIELD(struct gossip_author, "by", is_forked), .words = cut_words},
    {JSON_FIELD(struct gossip_author, "contested", contested)},
    {},
};

const struct json_field stranger_fields[] = {
    {JSON_FIELD(struct gossip_stranger, "name", name)},
    {JSON_FIELD(struct gossip_stranger, "key", key)},
    {JSON_FIELD(struct gossip_stranger, "address", address), OR_NULL},
    {JSON_FIELD(struct gossip_stranger, "heard_ms", heard_ms)},
    {},
};

const struct json_field link_fields[] = {
    {JSON_FIELD(struct shown_link, "url", url)},
    {JSON_FIELD(struct shown_link, "state", state), .words = link_words},
    {JSON_FIELD(struct shown_link, "trouble", trouble), OR_NULL},
    {},
};

const struct json_field join_fields[] = {
    {JSON_FIELD(struct shown_join, "join", text)},
    {JSON_FIELD(struct shown_join, "trouble", trouble), OR_NULL},
    {},
};

#define COUNTER(member, name_, help_)                                                              \
    JSON_FIELD(struct gossip_stats, #member, member), METRIC(name_, help_)

const struct json_field counter_fields[] = {
    {COUNTER(published, "gossip_events_published_total", "Own events written.")},
    {COUNTER(delivered, "gossip_events_delivered_total", "Events of others delivered.")},
    {COUNTER(commits, "gossip_commits_total", "Commits that saved anything.")},
    {COUNTER(exchanges, "gossip_exchanges_total", "Exchanges that this node has started.")},
    {COUNTER(in_step, "gossip_exchanges_in_step_total", "Exchanges that found no difference.")},
    {COUNTER(pulls, "gossip_pulls_total", "Requests for events.")},
    {COUNTER(pulls_whole, "gossip_pulls_whole_total",
             "Requests for events that were answered completely.")},
    {COUNTER(datagrams_sent, "gossip_datagrams_sent_total", "Datagrams sent.")},
    {COUNTER(bytes_sent, "gossip_sent_bytes_total",
             "Bytes of datagrams sent, without the headers of UDP and IP.")},
    {COUNTER(bytes_received, "gossip_received_bytes_total",
             "Bytes of datagrams received, without the headers of UDP and IP.")},
    {COUNTER(held_events, "gossip_held_events", "Events that wait for their causes.")},
    {COUNTER(held_bytes, "gossip_held_bytes", "Memory of events that wait.")},
    {COUNTER(runs_held, "gossip_runs", "Series of events that are incomplete or early.")},
    {COUNTER(runs_bytes, "gossip_runs_bytes", "Memory of such series.")},
    {COUNTER(dropped, "gossip_events_dropped_total",
             "Waiting events dropped for lack of room; the node asks for them again.")},
    {COUNTER(ahead_stamps, "gossip_events_ahead_total",
             "Events with a stamp too far in the future.")},
    {COUNTER(contested, "gossip_events_contested",
             "Delivered events that no longer count: their author forked or was evicted.")},
    {COUNTER(forks_proven, "gossip_forks_proven_total", "Proofs of forks, made here or received.")},
    {COUNTER(poisonous, "gossip_events_poisonous",
             "Events that are skipped because they have ended the process.")},
    {COUNTER(reissued, "gossip_events_reissued_total",
             "Own lost events written again in a new epoch.")},
    {},
};

#define BUDGET(member) JSON_FIELD(struct gossip_budget_use, #member, member)

const struct json_field budget_fields[] = {
    {BUDGET(limit), METRIC("gossip_budget_limit", "The limit for each member.")},
    {BUDGET(above), METRIC("gossip_budget_above_total", "How often something was above a budget.")},
    {BUDGET(members), METRIC("gossip_budget_members", "Members that have used up a budget now.")},
    {},
};

#define TRANSPORT(member) JSON_FIELD(struct gossip_transport_stats, #member, member)

const struct json_field transport_fields[] = {
    {TRANSPORT(sent)},
    {TRANSPORT(sent_bytes)},
    {TRANSPORT(send_failed),
     METRIC("gossip_transport_send_failures_total", "Datagrams that the system refused to send.")},
    {TRANSPORT(received)},
    {TRANSPORT(received_bytes)},
    {TRANSPORT(receive_failed),
     METRIC("gossip_transport_receive_failures_total", "Times that receiving a datagram failed.")},
    {TRANSPORT(overrun),
     METRIC("gossip_transport_overruns_total",
            "Datagrams that the kernel dropped before the node could read them.")},
    {},
};

#define ROOM(member) JSON_FIELD(struct gossip_room, #member, member)

const struct json_field room_fields[] = {
    {ROOM(files), METRIC("gossip_store_files_bytes", "The size of all files of the node.")},
    {ROOM(used), METRIC("gossip_store_used_bytes", "The room that events and values take.")},
    {ROOM(free), METRIC("gossip_store_free_bytes", "Room in the store that is not used.")},
    {ROOM(reserve), METRIC("gossip_store_reserve_bytes", "Room that is held back for pruning.")},
    {ROOM(limit), METRIC("gossip_store_limit_bytes", "The --store-max; 0 without one.")},
    {ROOM(prunes_at)},
    {ROOM(pruned)},
    {ROOM(values)},
    {ROOM(values_most)},
    {ROOM(forks)},
    {ROOM(limit_needed), METRIC("gossip_store_limit_needed_bytes",
                                "A --store-max that leaves the present values ample room.")},
    {},
};
