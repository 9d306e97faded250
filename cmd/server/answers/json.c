#include "cmd/server/answers/json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/args/rights.h"
#include "cmd/base/json_writer.h"
#include "cmd/server/answers/fields.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/revocations.h"
#include "cmd/server/node/health/verdict.h"
#include "gossip/base/bytes.h"
#include "gossip/base/hex.h"
#include "gossip/base/utf8.h"
#include "gossip/library/admin/evict.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"
#include "gossip/library/reads/reader_steps.h"
#include "gossip/library/reads/values.h"
#include "gossip/library/renew.h"
#include "gossip/library/writes/queue.h"
#include "gossip/renewal.h"

/* Names need no escapes. */
static void put_dot(struct text *text, const char *field, const struct names *names,
                    struct gossip_dot dot)
{
    json_put_key(text, field);
    text_add_char(text, '"');
    names_add_dot(names, dot, text);
    text_add_char(text, '"');
}

/* As a string: a stamp has 64 bits, but many JSON readers keep only 53. */
static void put_hlc(struct text *text, uint64_t hlc)
{
    uint8_t bytes[8];

    put_fixed(bytes, hlc, sizeof(bytes));
    json_put_hex(text, "hlc", bytes, sizeof(bytes));
}

struct entry {
    size_t rank;
    size_t index;
};

static int compare_entries(const void *a, const void *b)
{
    const struct entry *first = a;
    const struct entry *second = b;

    return (first->rank > second->rank) - (first->rank < second->rank);
}

/* A clock, sorted by name like the result of gossip_vclock_to_json(). */
void json_put_clock(struct text *text, const char *field, const struct names *names,
                    const struct gossip_vclock *clock)
{
    struct entry *entries = malloc((clock->count ? clock->count : 1) * sizeof(*entries));
    size_t count = 0;

    if (!entries) {
        text->failed = true;
        return;
    }
    json_open(text, field);
    for (size_t i = 0; i < clock->count; i++)
        if (!names_is_folded(names, clock->authors[i]))
            entries[count++] = (struct entry){names_rank(names, clock->authors[i]), i};
    qsort(entries, count, sizeof(*entries), compare_entries);
    for (size_t i = 0; i < count; i++)
        json_put_number(text, names_get(names, clock->authors[entries[i].index]),
                        clock->counters[entries[i].index]);
    free(entries);
    json_close(text);
}

void json_put_data(struct text *text, const uint8_t *data, size_t size)
{
    if (!data)
        json_put_null(text, "data");
    else if (utf8_is_valid(data, size))
        json_put_bytes(text, "data", data, size);
    else
        json_put_base64(text, "data_base64", data, size);
}

/* Leaves the object open. */
static void open_event(struct text *text, const struct names *names,
                       const struct gossip_event *event, const struct event_notes *notes)
{
    const char *key = *notes->key ? notes->key : nullptr;
    const char *kind = event_kind_word(event->kind);

    json_open(text, nullptr);
    put_dot(text, "dot", names, event->dot);
    json_put_string(text, "author", names_get(names, event->dot.author));
    json_put_number(text, "seq", event->dot.seq);
    json_put_clock(text, "clock", names, event->clock);
    json_put_time(text, "time", event->time_ms);
    put_hlc(text, event->hlc);
    json_put_hex(text, "hash", event->hash, GOSSIP_HASH_SIZE);
    json_put_string(text, "id", notes->id);
    if (event->contested)
        json_put_flag(text, "contested", true);
    if (event->supersedes)
        json_put_hex(text, "supersedes", event->supersedes, GOSSIP_HASH_SIZE);
    if (event->kind != GOSSIP_EVENT_APPLICATION && kind)
        json_put_string(text, "kind", kind);
    else if (event->kind != GOSSIP_EVENT_APPLICATION)
        json_put_number(text, "kind", event->kind);
    if (key)
        json_put_string(text, "key", key);
    if (key && !event->data)
        json_put_flag(text, "deleted", true);
    if (notes->ttl_ms > 0 && event->data)
        json_put_number(text, "ttl_ms", notes->ttl_ms);
    else if (notes->ttl_ms > 0)
        json_put_flag(text, "expired", true);
    json_put_data(text, event->data, event->size);
}

void json_event(const struct names *names, const struct gossip_event *event,
                const struct event_notes *notes, struct text *ret_text)
{
    open_event(ret_text, names, event, notes);
    json_close(ret_text);
}

void json_open_value(struct text *text, const char *field, const struct names *names,
                     const struct gossip_value *value)
{
    json_open(text, field);
    put_dot(text, "dot", names, value->dot);
    json_put_time(text, "time", value->time_ms);
    put_hlc(text, value->hlc);
    if (value->ttl_ms > 0)
        json_put_number(text, "ttl_ms", value->ttl_ms);
    json_put_data(text, value->data, value->data_size);
}

void json_put_read_values(struct text *text, const char *field, const struct json_values *values)
{
    json_open_list(text, field);
    for (size_t i = 0; i < values->count; i++) {
        json_open(text, nullptr);
        json_put_string(text, "dot", values->items[i].dot);
        json_put_string(text, "time", values->items[i].time);
        json_put_data(text, values->items[i].data, values->items[i].size);
        json_close(text);
    }
    json_close_list(text);
}

static void put_written(struct text *text, const char *field, const struct names *names,
                        const struct gossip_value *value)
{
    json_open_value(text, field, names, value);
    json_close(text);
}

static int put_list(struct text *text, const struct names *names, struct gossip_values *values,
                    bool only_newest, size_t *ret_count)
{
    struct gossip_value value = {.size = sizeof(value)};
    int found = gossip_values_next(values, &value);

    *ret_count = value.count;
    json_put_number(text, "count", value.count);
    json_open_list(text, "values");
    for (; found > 0; found = only_newest ? 0 : gossip_values_next(values, &value))
        put_written(text, nullptr, names, &value);
    json_close_list(text);
    return found < 0 ? found : GOSSIP_OK;
}

int json_values(const struct names *names, const char *key, struct gossip_values *values,
                bool only_newest, const struct gossip_event *base, bool is_base_pruned,
                size_t *ret_count, struct text *ret_text)
{
    bool has_delete = values_have_delete(values);
    int error;

    json_open(ret_text, nullptr);
    json_put_string(ret_text, "key", key);
    error = put_list(ret_text, names, values, only_newest, ret_count);
    if (base)
        put_written(ret_text, "base", names,
                    &(struct gossip_value){.dot = base->dot,
                                           .hlc = base->hlc,
                                           .time_ms = base->time_ms,
                                           .data = base->data,
                                           .data_size = base->size});
    if (is_base_pruned)
        json_put_flag(ret_text, "base_pruned", true);
    if (has_delete && *ret_count > 0)
        json_put_flag(ret_text, "concurrent_delete", true);
    json_put_string(ret_text, "context", gossip_values_context(values));
    json_close(ret_text);
    return error;
}

int json_put_values(struct text *text, const struct names *names, struct gossip_values *values)
{
    int error = put_list(text, names, values, false, &(size_t){});

    if (values_have_delete(values))
        json_put_flag(text, "concurrent_delete", true);
    json_put_string(text, "context", gossip_values_context(values));
    return error;
}

void json_watched(const struct names *names, const struct gossip_event *event,
                  const struct event_notes *notes, const char *cursor, struct shown_sender sender,
                  struct text *ret_text)
{
    open_event(ret_text, names, event, notes);
    json_put_number(ret_text, "delivery", event->delivery);
    json_put_string(ret_text, "cursor", cursor);
    if (sender.address) {
        json_put_address(ret_text, "from", sender.address);
        json_put_string(ret_text, "via", sender.via);
    }
    json_close(ret_text);
}

void json_clock(const struct subject *subject, const char *token, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_string(ret_text, "node", names_get(subject->names, gossip_self(subject->gossip)));
    json_put_clock(ret_text, "clock", subject->names, gossip_clock(subject->gossip));
    if (token)
        json_put_string(ret_text, "token", token);
    json_close(ret_text);
}

void json_relation(const struct subject *subject, const struct shown_relation *relation,
                   struct text *ret_text)
{
    json_open(ret_text, nullptr);
    put_dot(ret_text, "a", subject->names, relation->a);
    put_dot(ret_text, "b", subject->names, relation->b);
    json_put_string(ret_text, "relation", gossip_relation_name(relation->relation));
    json_close(ret_text);
}

void json_member(const struct subject *subject, const struct gossip_member *member,
                 struct text *ret_text)
{
    struct shown_member shown = {.member = *member,
                                 .state = subject_member_state(member->state),
                                 .is_absent = subject->transport ? &member->is_absent : nullptr,
                                 .is_removed = member->state == GOSSIP_MEMBER_EVICTED &&
                                               evict_is_only_removed(subject->gossip, member->key),
                                 .rights = rights_text(member->rights),
                                 .writes = member->writes ? member->writes : "all",
                                 .expiry_ms =
                                     member->expiry_ms != 0 ? member->expiry_ms : UINT64_MAX};

    if (member->issuer)
        hex_write(member->issuer, GOSSIP_KEY_SIZE, shown.issuer);
    json_put_row(ret_text, nullptr, member_fields, &shown);
}

void json_received(const struct names *names, struct gossip_dot dot, uint64_t count,
                   uint64_t indirect, struct text *ret_text)
{
    json_open(ret_text, nullptr);
    put_dot(ret_text, "dot", names, dot);
    json_put_number(ret_text, "received_by", count);
    json_put_number(ret_text, "indirect", indirect);
    json_close(ret_text);
}

/* The members that hold pruning back. */
static void put_holders(struct text *text, const char *field, const struct subject *subject)
{
    struct gossip_member member;

    json_open_list(text, field);
    for (size_t i = 0; subject_member(subject, i, &member); i++)
        if (member.hold != GOSSIP_HOLD_NONE)
            json_put_row(text, nullptr, holder_fields,
                         &(struct shown_member){.member = member,
                                                .lacks = member.has ? member.lacks : UINT64_MAX,
                                                .kept_bytes = subject_kept_for(subject, &member)});
    json_close_list(text);
}

static void put_disk(struct text *text, const char *field, const struct subject *subject)
{
    struct gossip_member member;
    struct gossip_room room;

    if (!subject_room(subject, &room)) {
        json_put_null(text, field);
        return;
    }
    json_open(text, field);
    json_put_fields(text, room_fields, &room);
    json_open_list(text, "overtaken");
    for (size_t i = 0; subject_member(subject, i, &member); i++)
        if (member.is_overtaken)
            json_put_string(text, nullptr, member.name);
    json_close_list(text);
    json_close(text);
}

static void put_floor(struct text *text, const char *field, const struct subject *subject)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    int error = gossip_floor(subject->gossip, &floor);
    struct gossip_member member;
    bool has_gap = floor.gap != GOSSIP_GAP_NONE && subject_member(subject, floor.member, &member);
    struct gossip_author author;

    text->failed |= error < 0;
    json_open(text, field);
    json_put_number(text, "events", floor.events);
    json_open(text, "clock");
    for (uint32_t i = 0; subject_author(subject, i, &author); i++)
        if (author.floor > 0 && !names_is_folded(subject->names, i))
            json_put_number(text, author.name, author.floor);
    json_close(text);
    json_put_number(text, "kept", floor.kept);
    json_put_number(text, "taken", floor.taken);
    json_put_string(text, "gap", gap_words[floor.gap]);
    json_put_string(text, "gap_peer", has_gap ? member.name : nullptr);
    if (floor.gap == GOSSIP_GAP_TAKING) {
        json_put_number(text, "transfer_bytes", node_status(subject->gossip).transfer_bytes);
        json_put_number(text, "transfer_values", node_status(subject->gossip).transfer_values);
    }
    json_close(text);
}

static void put_pruning(struct text *text, const char *field, const struct subject *subject)
{
    const struct shown_pruning *pruning = subject->pruning;

    json_open(text, field);
    if (pruning) {
        json_put_number(text, "keep_ms", pruning->rules.keep_ms);
        json_put_number(text, "keep_bytes", pruning->rules.keep_bytes);
        json_put_number(text, "keep_events", pruning->rules.keep_events);
        json_put_string(text, "why", pruning->error < 0 ? "failed" : kept_word(pruning->kept));
    }
    put_holders(text, "waits_for", subject);
    json_close(text);
}

void json_pruned(const struct subject *subject, const struct shown_pruning *pruning,
                 struct text *ret_text)
{
    struct gossip_room room;

    json_open(ret_text, nullptr);
    json_put_number(ret_text, "pruned", pruning->events);
    json_put_number(ret_text, "bytes", pruning->bytes);
    json_put_number(ret_text, "kept", subject_events_kept(subject));
    json_put_string(ret_text, "why", kept_word(pruning->kept));
    put_holders(ret_text, "waits_for", subject);
    put_floor(ret_text, "floor", subject);
    if (subject_room(subject, &room)) {
        json_put_number(ret_text, "used_before", pruning->used_before);
        json_put_number(ret_text, "used", room.used);
    }
    json_close(ret_text);
}

static void put_held(struct text *text, const char *field, const struct subject *subject)
{
    struct gossip_held held[HELD_SHOWN_MAX];
    size_t count = gossip_held(subject->gossip, held, HELD_SHOWN_MAX);

    json_open_list(text, field);
    for (size_t i = 0; i < count && i < HELD_SHOWN_MAX; i++) {
        struct text waits = {};

        json_open(text, nullptr);
        subject_add_author(subject, held[i].waits_id, &waits);
        text_print(&waits, ":%" PRIu64, held[i].waits_seq);
        put_dot(text, "dot", subject->names, held[i].dot);
        json_put_text(text, "waits_for", &waits);
        json_close(text);
    }
    json_close_list(text);
}

/* All known epochs of this node's key, and the cuts of all authors. */
static void put_authors(struct text *text, const struct subject *subject)
{
    struct gossip_author author;

    json_open_list(text, "epochs");
    for (uint32_t i = 0; subject_author(subject, i, &author); i++)
        if (author.is_own && !names_is_folded(subject->names, i))
            json_put_row(text, nullptr, epoch_fields, &author);
    json_close_list(text);
    json_open_list(text, "cuts");
    for (uint32_t i = 0; subject_author(subject, i, &author); i++)
        if (author.cut != 0 && (author.contested > 0 || !names_is_folded(subject->names, i)))
            json_put_row(text, nullptr, cut_fields, &author);
    json_close_list(text);
}

void json_put_start(struct text *text, const char *field, const struct gossip_start *start)
{
    json_open(text, field);
    json_put_string(text, "state", start_words[start->state]);
    json_open_list(text, "evidence");
    for (size_t i = 0; evidence_words[i]; i++)
        if ((start->evidence & 1U << i) != 0)
            json_put_string(text, nullptr, evidence_words[i]);
    json_close_list(text);
    json_put_number(text, "asked", start->asked);
    json_put_number(text, "answered", start->answered);
    json_put_number(text, "left_ms", start->left_ms);
    json_close(text);
}

static void put_verdicts(struct text *text, const char *field, const struct gossip_stats *stats)
{
    json_open(text, field);
    for (unsigned i = 0; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        json_put_number(text, gossip_verdict_name((enum gossip_verdict)i), stats->datagrams[i]);
    json_close(text);
}

static void put_budgets(struct text *text, const char *field, const struct gossip *gossip)
{
    struct gossip_budget_use use;

    json_open(text, field);
    for (int i = 0; gossip_budget_use(gossip, (enum gossip_budget)i, &use) == GOSSIP_OK; i++)
        json_put_row(text, gossip_budget_name((enum gossip_budget)i), budget_fields, &use);
    json_close(text);
}

static void put_joins(struct text *text, const char *field, const struct subject *subject)
{
    struct shown_join join;

    json_open_list(text, field);
    for (size_t i = 0; subject_join(subject, i, &join); i++)
        json_put_row(text, nullptr, join_fields, &join);
    json_close_list(text);
}

static void put_websockets(struct text *text, const struct shown_websockets *shown)
{
    json_open(text, "websockets");
    json_open_list(text, "urls");
    for (size_t i = 0; i < shown->count; i++)
        json_put_row(text, nullptr, link_fields, &shown->links[i]);
    json_close_list(text);
    if (shown->listens) {
        json_put_number(text, "members", shown->callers[0]);
        json_put_number(text, "strangers", shown->callers[1]);
    }
    json_close(text);
}

static void put_strangers(struct text *text, const char *field, const struct subject *subject)
{
    struct gossip_stranger stranger;

    json_open_list(text, field);
    for (size_t i = 0; members_stranger(subject, i, &stranger); i++)
        json_put_row(text, nullptr, stranger_fields, &stranger);
    json_close_list(text);
}

void json_put_members(struct text *text, const char *field, const struct subject *subject,
                      members_test *test, const uint8_t *except)
{
    size_t index = 0;

    json_open_list(text, field);
    for (const char *name; (name = members_next(subject, test, except, &index));)
        json_put_string(text, nullptr, name);
    json_close_list(text);
}

void json_removed(const struct subject *subject, const uint8_t *keys, size_t count, bool repeated,
                  struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_open_list(ret_text, "removed");
    for (const uint8_t *key = keys; key < keys + count * GOSSIP_KEY_SIZE; key += GOSSIP_KEY_SIZE)
        json_named("name", members_name(subject, key), key, ret_text);
    json_close_list(ret_text);
    json_put_members(ret_text, "too_old", subject, members_is_too_old, nullptr);
    json_put_flag(ret_text, "repeated", repeated);
    json_close(ret_text);
}

void json_named(const char *field, const char *name, const uint8_t key[GOSSIP_KEY_SIZE],
                struct text *ret_text)
{
    json_open(ret_text, nullptr);
    json_put_string(ret_text, field, name);
    json_put_hex(ret_text, "key", key, GOSSIP_KEY_SIZE);
    json_close(ret_text);
}

void json_status(const struct subject *subject, struct text *ret_text)
{
    struct peer_counts peers = subject_count_peers(subject);
    struct gossip_address address = subject_address(subject);
    struct gossip_transport_stats carried;
    struct shown_volume volume;
    struct gossip_author self;
    struct gossip_stats stats;
    struct gossip_start start;

    json_open(ret_text, nullptr);
    gossip_stats(subject->gossip, &stats);
    gossip_start_state(subject->gossip, &start);
    if (gossip_author(subject->gossip, gossip_self(subject->gossip), &self) < 0) {
        ret_text->failed = true;
        return;
    }
    json_put_string(ret_text, "node", gossip_identity_name(subject->identity));
    json_put_string(ret_text, "version", gossip_version());
    json_put_hex(ret_text, "cluster", gossip_identity_cluster(subject->identity), GOSSIP_KEY_SIZE);
    json_put_hex(ret_text, "key", self.key, GOSSIP_KEY_SIZE);
    json_put_string(ret_text, "author", names_get(subject->names, self.number));
    json_put_hex(ret_text, "author_id", self.id, GOSSIP_ID_SIZE);
    json_put_hex(ret_text, "epoch", self.epoch, GOSSIP_EPOCH_SIZE);
    json_put_address(ret_text, "address", &address);
    json_put_number(ret_text, "boot", stats.boot);
    json_put_clock(ret_text, "clock", subject->names, gossip_clock(subject->gossip));
    json_put_flag(ret_text, "read_only", stats.read_only);
    json_put_start(ret_text, "start", &start);
    json_put_string(ret_text, "standing", subject_standing(subject, self.key));
    put_authors(ret_text, subject);
    put_held(ret_text, "held", subject);
    json_put_row(ret_text, "peers", peer_count_fields, &peers);
    json_put_string(ret_text, "progress", progress_words[health_of_self(subject).progress]);
    json_put_flag(ret_text, "outruns_budget", node_status(subject->gossip).outruns_budget);
    revocations_put_alarms(subject, "alarms", ret_text);
    json_put_known(ret_text, "keys", subject->keys ? subject->keys->keys : UINT64_MAX);
    json_put_known(ret_text, "conflicts", subject->keys ? subject->keys->conflicts : UINT64_MAX);
    json_put_known(ret_text, "count_age_ms", subject->keys ? subject->keys->age_ms : UINT64_MAX);
    put_strangers(ret_text, "strangers", subject);
    json_put_flag(ret_text, "restorable", node_status(subject->gossip).is_restorable);
    json_put_flag(ret_text, "leaving", host_is_leaving(subject->gossip));
    put_verdicts(ret_text, "datagrams", &stats);
    json_put_row(ret_text, "counters", counter_fields, &stats);
    put_budgets(ret_text, "budgets", subject->gossip);
    put_disk(ret_text, "disk", subject);
    put_floor(ret_text, "floor", subject);
    put_pruning(ret_text, "pruning", subject);
    json_put_number(ret_text, "renewals", gossip_generation(subject->gossip));
    json_put_number(ret_text, "renewals_held", renew_count_held(subject->gossip));
    if (subject->transport) {
        subject->transport->ops->stats(subject->transport, &carried);
        json_put_row(ret_text, "transport", transport_fields, &carried);
    }
    if (subject->joins)
        put_joins(ret_text, "joins", subject);
    verdict_put(subject, ret_text);
    json_put_number(ret_text, "running_ms", host_running_ms(subject->gossip));
    json_put_string(ret_text, "push_limit",
                    push_limit_words[node_status(subject->gossip).push_limit]);
    json_put_flag(ret_text, "holds_cluster_key", subject_holds_cluster_key(subject));
    if (subject->websockets)
        put_websockets(ret_text, subject->websockets);
    if (subject_volume(subject, &volume)) {
        json_open(ret_text, "volume");
        json_put_number(ret_text, "size", volume.size);
        json_put_number(ret_text, "free", volume.free);
        json_close(ret_text);
    }
    json_close(ret_text);
}

/* The key's events from these on do not count. */
static void put_ends(struct text *text, const char *field, const struct subject *subject,
                     const uint8_t *key)
{
    struct gossip_author author;

    json_open_list(text, field);
    for (uint32_t i = 0; subject_author(subject, i, &author); i++)
        if (author.cut != 0 && memcmp(author.key, key, GOSSIP_KEY_SIZE) == 0)
            put_dot(text, nullptr, subject->names, (struct gossip_dot){i, author.cut});
    json_close_list(text);
}

void json_evicted(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE], bool repeated,
                  struct text *ret_text)
{
    char name[GOSSIP_NAME_MAX + 1];
    size_t index = 0;

    json_open(ret_text, nullptr);
    json_put_string(ret_text, "evicted", members_name(subject, key));
    json_put_hex(ret_text, "key", key, GOSSIP_KEY_SIZE);
    put_ends(ret_text, "from", subject, key);
    json_open_list(ret_text, "admitted");
    while (members_next_admitted(subject, key, &index, name))
        json_put_string(ret_text, nullptr, name);
    json_close_list(ret_text);
    json_put_members(ret_text, "unheard", subject, members_is_unheard, key);
    json_put_flag(ret_text, "repeated", repeated);
    json_close(ret_text);
}

void json_proof(const struct subject *subject, const struct shown_proof *shown,
                struct text *ret_text)
{
    static const char *const branches[] = {"a", "b"};
    const struct gossip_proof *proof = &shown->proof;

    json_open(ret_text, nullptr);
    json_put_hex(ret_text, "proof", shown->record.id, GOSSIP_HASH_SIZE);
    if (subject) {
        struct text dot = {};

        subject_add_author(subject, proof->author, &dot);
        text_print(&dot, ":%" PRIu64, proof->seq);
        json_put_text(ret_text, "dot", &dot);
    }
    json_put_hex(ret_text, "key", proof->key, GOSSIP_KEY_SIZE);
    json_put_hex(ret_text, "epoch", proof->epoch, GOSSIP_EPOCH_SIZE);
    json_put_hex(ret_text, "author_id", proof->author, GOSSIP_ID_SIZE);
    json_put_number(ret_text, "seq", proof->seq);
    json_put_number(ret_text, "cut", proof->cut);
    json_put_hex(ret_text, "a", proof->hashes[0], GOSSIP_HASH_SIZE);
    json_put_hex(ret_text, "b", proof->hashes[1], GOSSIP_HASH_SIZE);
    if (subject) {
        json_put_string(ret_text, "held", shown->held < 0 ? nullptr : branches[shown->held]);
        json_put_number(ret_text, "contested", shown->contested);
    }
    json_close(ret_text);
}

void json_written(const struct names *names, const struct json_written *written,
                  struct text *ret_text)
{
    json_open(ret_text, nullptr);
    if (written->error) {
        json_put_string(ret_text, "error", written->error);
        json_put_string(ret_text, "hint", written->hint);
    }
    if (written->error && written->line > 0)
        json_put_number(ret_text, "line", written->line);
    put_dot(ret_text, "dot", names, written->dot);
    if (written->repeated)
        json_put_flag(ret_text, "repeated", true);
    if (written->has_waited)
        json_put_number(ret_text, "received_by", written->received_by);
    json_close(ret_text);
}
