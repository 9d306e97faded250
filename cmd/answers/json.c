#include "cmd/answers/json.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/members.h"
#include "gossip/renewal.h"
#include "gossip/format/identity.h"
#include "gossip/base/base64.h"
#include "gossip/base/utf8.h"

/* jansson's functions fail if an object is NULL, and take over a value even if they fail. So if
 * something cannot be added, we set the object to NULL. Then all later calls fail too, and only
 * finish() needs to check. */
static void set(json_t **object, const char *key, json_t *value)
{
    if (json_object_set_new(*object, key, value) == 0)
        return;
    json_decref(*object);
    *object = NULL;
}

static void append(json_t **array, json_t *value)
{
    if (json_array_append_new(*array, value) == 0)
        return;
    json_decref(*array);
    *array = NULL;
}

/* Adds value to ret_text as JSON, and frees value. */
static void finish(json_t *value, struct text *ret_text)
{
    char *dump = value ? json_dumps(value, JSON_COMPACT | JSON_ENSURE_ASCII) : NULL;

    if (dump)
        text_add(ret_text, dump);
    else
        ret_text->failed = true;
    free(dump);
    json_decref(value);
}

/* Numbers must fit jansson's integers, up to 2^63 - 1. Event counters end at 2^62, milliseconds
 * since 1970 at 2^48, and all other counters start at 0 when the node starts. */
static json_t *number(uint64_t value)
{
    return json_integer((json_int_t)value);
}

/* Makes a JSON string of text, and clears text. */
static json_t *text_value(struct text *text)
{
    json_t *value = text->failed ? NULL : json_stringn(text->data ? text->data : "", text->size);

    text_clear(text);
    return value;
}

static json_t *hex_value(const uint8_t *data, size_t size)
{
    struct text text = {0};

    text_add_hex(&text, data, size);
    return text_value(&text);
}

static json_t *time_value(uint64_t time_ms)
{
    struct text text = {0};

    text_add_time(&text, time_ms);
    return text_value(&text);
}

static json_t *address_value(const struct gossip_address *address)
{
    char text[GOSSIP_ADDRESS_TEXT_MAX];

    if (address->port == 0)
        return json_null();
    gossip_address_to_text(address, text);
    return json_string(text);
}

static json_t *dot_value(const struct names *names, struct gossip_dot dot)
{
    return json_sprintf("%s:%" PRIu64, names_get(names, dot.author), dot.seq);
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
static json_t *clock_value(const struct names *names, const struct gossip_vclock *clock)
{
    struct entry *entries = malloc((clock->count ? clock->count : 1) * sizeof(*entries));
    json_t *object = entries ? json_object() : NULL;

    if (!entries)
        return NULL;
    for (size_t i = 0; i < clock->count; i++)
        entries[i] = (struct entry){names_rank(names, clock->authors[i]), i};
    qsort(entries, clock->count, sizeof(*entries), compare_entries);
    for (size_t i = 0; i < clock->count; i++)
        set(&object, names_get(names, clock->authors[entries[i].index]),
            number(clock->counters[entries[i].index]));
    free(entries);
    return object;
}

static json_t *base64_value(const uint8_t *data, size_t size)
{
    char *text = malloc(base64_size(size, BASE64_PADDED));
    json_t *value;

    if (!text)
        return NULL;
    base64_write(data, size, BASE64_PADDED, text);
    value = json_string(text);
    free(text);
    return value;
}

static void set_data(json_t **object, const uint8_t *data, size_t size)
{
    if (!data)
        set(object, "data", json_null());
    else if (utf8_is_valid(data, size))
        set(object, "data", json_stringn((const char *)data, size));
    else
        set(object, "data_base64", base64_value(data, size));
}

static json_t *event_value(const struct names *names, const struct gossip_event *event,
                           const char *key)
{
    json_t *object = json_object();
    const char *kind = view_event_kind(event->kind);

    set(&object, "dot", dot_value(names, event->dot));
    set(&object, "author", json_string(names_get(names, event->dot.author)));
    set(&object, "seq", number(event->dot.seq));
    set(&object, "clock", clock_value(names, event->clock));
    set(&object, "time", time_value(event->time_ms));
    /* As text: a stamp has 64 bits, but many JSON readers keep only 53. */
    set(&object, "hlc", json_sprintf("%016" PRIx64, event->hlc));
    set(&object, "hash", hex_value(event->hash, GOSSIP_HASH_SIZE));
    if (event->contested)
        set(&object, "contested", json_true());
    if (event->supersedes)
        set(&object, "supersedes", hex_value(event->supersedes, GOSSIP_HASH_SIZE));
    if (event->kind != GOSSIP_EVENT_APPLICATION)
        set(&object, "kind", kind ? json_string(kind) : number(event->kind));
    if (key)
        set(&object, "key", json_string(key));
    if (key && !event->data)
        set(&object, "deleted", json_true());
    set_data(&object, event->data, event->size);
    return object;
}

void json_event(const struct names *names, const struct gossip_event *event, const char *key,
                struct text *ret_text)
{
    finish(event_value(names, event, key), ret_text);
}

static json_t *written_value(const struct names *names, const struct gossip_value *value)
{
    json_t *object = json_object();

    set(&object, "dot", dot_value(names, value->dot));
    set(&object, "time", time_value(value->time_ms));
    set(&object, "hlc", json_sprintf("%016" PRIx64, value->hlc));
    set_data(&object, value->data, value->data_size);
    return object;
}

int json_values(const struct names *names, const char *key, struct gossip_values *values,
                bool only_newest, const struct gossip_event *base, size_t *ret_count,
                struct text *ret_text)
{
    struct gossip_value value = {.size = sizeof(value)};
    json_t *object = json_object();
    json_t *list = json_array();
    int found;

    while ((found = gossip_values_next(values, &value)) > 0) {
        append(&list, written_value(names, &value));
        if (only_newest)
            break;
    }
    set(&object, "key", json_string(key));
    set(&object, "count", number(value.count));
    set(&object, "values", list);
    if (base)
        set(&object, "base",
            written_value(names, &(struct gossip_value){.dot = base->dot,
                                                        .hlc = base->hlc,
                                                        .time_ms = base->time_ms,
                                                        .data = base->data,
                                                        .data_size = base->size}));
    set(&object, "context", json_string(gossip_values_context(values)));
    finish(object, ret_text);
    *ret_count = value.count;
    return found < 0 ? found : GOSSIP_OK;
}

void json_key(const char *key, size_t count, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "key", json_string(key));
    set(&object, "count", number(count));
    finish(object, ret_text);
}

void json_watched(const struct names *names, const struct gossip_event *event, const char *key,
                  const char *cursor, const struct gossip_address *from, struct text *ret_text)
{
    json_t *object = event_value(names, event, key);

    set(&object, "delivery", number(event->delivery));
    set(&object, "cursor", json_string(cursor));
    if (from)
        set(&object, "from", address_value(from));
    finish(object, ret_text);
}

void json_clock(const struct view *view, const char *token, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "node", json_string(names_get(view->names, gossip_self(view->gossip))));
    set(&object, "clock", clock_value(view->names, gossip_clock(view->gossip)));
    if (token)
        set(&object, "token", json_string(token));
    finish(object, ret_text);
}

void json_relation(const struct view *view, const struct relation_view *relation,
                   struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "a", dot_value(view->names, relation->a));
    set(&object, "b", dot_value(view->names, relation->b));
    set(&object, "relation", json_string(gossip_relation_name(relation->relation)));
    finish(object, ret_text);
}

int json_peer(const struct view *view, size_t index, const struct gossip_peer *peer,
              struct text *ret_text)
{
    const char *author = view_author_of(view, peer->key);
    char version[VIEW_VERSION_SIZE];
    struct lack_view lack = {0};
    int error = view_lack(view, index, &lack);
    json_t *object = json_object();

    set(&object, "name", peer->name ? json_string(peer->name) : json_null());
    set(&object, "key", hex_value(peer->key, GOSSIP_KEY_SIZE));
    set(&object, "address", address_value(&peer->address));
    set(&object, "state", json_string(view_state_name(view_peer_state(view, index, peer))));
    set(&object, "standing", json_string(view_standing(view, peer->key)));
    set(&object, "in_step", json_boolean(peer->in_step));
    set(&object, "heard_ms", peer->heard_ms == UINT64_MAX ? json_null() : number(peer->heard_ms));
    set(&object, "exchanges", number(peer->exchanges));
    set(&object, "answered", number(peer->answered));
    set(&object, "author", author ? json_string(author) : json_null());
    set(&object, "lacks", lack.is_known ? number(lack.member.lacks) : json_null());
    set(&object, "lacks_since", lack.has_since ? time_value(lack.since_ms) : json_null());
    set(&object, "version",
        view_version(view, index, version) ? json_string(version) : json_null());
    finish(object, ret_text);
    return error;
}

void json_member(const struct view *view, const struct gossip_member *member, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "name", json_string(member->name));
    set(&object, "key", hex_value(member->key, GOSSIP_KEY_SIZE));
    set(&object, "state", json_string(view_member_state(member->state)));
    set(&object, "self", json_boolean(member->is_self));
    /* The limit of absence is an option of the running node. */
    set(&object, "absent", view->transport ? json_boolean(member->is_absent) : json_null());
    finish(object, ret_text);
}

void json_received(const struct names *names, struct gossip_dot dot, uint64_t count,
                   struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "dot", dot_value(names, dot));
    set(&object, "received_by", number(count));
    finish(object, ret_text);
}

/* The members that hold pruning back. */
static json_t *holders_value(const struct view *view)
{
    json_t *array = json_array();
    struct gossip_member member;

    for (size_t i = 0; view_member(view, i, &member); i++) {
        json_t *object;

        if (member.hold == GOSSIP_HOLD_NONE)
            continue;
        object = json_object();
        set(&object, "name", json_string(member.name));
        set(&object, "key", hex_value(member.key, GOSSIP_KEY_SIZE));
        set(&object, "why", json_string(view_hold(member.hold)));
        set(&object, "lacks", member.has ? number(member.lacks) : json_null());
        append(&array, object);
    }
    return array;
}

static json_t *floor_value(const struct view *view)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    json_t *object = gossip_floor(view->gossip, &floor) < 0 ? NULL : json_object();
    struct gossip_member member;
    bool has_gap = floor.gap != GOSSIP_GAP_NONE && view_member(view, floor.member, &member);
    json_t *clock = json_object();
    struct gossip_author author;

    for (uint32_t i = 0; i < names_count(view->names); i++)
        if (gossip_author(view->gossip, i, &author) == GOSSIP_OK && author.floor > 0)
            set(&clock, names_get(view->names, i), number(author.floor));
    set(&object, "events", number(floor.events));
    set(&object, "clock", clock);
    set(&object, "kept", number(floor.kept));
    set(&object, "taken", number(floor.taken));
    set(&object, "gap", json_string(view_gap(floor.gap)));
    set(&object, "gap_peer", has_gap ? json_string(member.name) : json_null());
    return object;
}

static json_t *pruning_value(const struct view *view)
{
    const struct pruning_view *pruning = view->pruning;
    json_t *object = json_object();

    if (pruning) {
        set(&object, "keep_ms", number(pruning->rules.keep_ms));
        set(&object, "keep_bytes", number(pruning->rules.keep_bytes));
        set(&object, "keep_events", number(pruning->rules.keep_events));
        set(&object, "why", json_string(pruning->error < 0 ? "failed" : view_kept(pruning->kept)));
    }
    set(&object, "waits_for", holders_value(view));
    return object;
}

void json_pruned(const struct view *view, const struct pruning_view *pruning, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "pruned", number(pruning->events));
    set(&object, "bytes", number(pruning->bytes));
    set(&object, "kept", number(view_events_kept(view)));
    set(&object, "why", json_string(view_kept(pruning->kept)));
    set(&object, "waits_for", holders_value(view));
    set(&object, "floor", floor_value(view));
    finish(object, ret_text);
}

static json_t *held_value(const struct view *view)
{
    struct gossip_held held[VIEW_HELD_MAX];
    size_t count = gossip_held(view->gossip, held, VIEW_HELD_MAX);
    json_t *array = json_array();

    for (size_t i = 0; i < count && i < VIEW_HELD_MAX; i++) {
        json_t *object = json_object();
        struct text waits = {0};

        view_add_author(view, held[i].waits_id, &waits);
        text_print(&waits, ":%" PRIu64, held[i].waits_seq);
        set(&object, "dot", dot_value(view->names, held[i].dot));
        set(&object, "waits_for", text_value(&waits));
        append(&array, object);
    }
    return array;
}

/* The cuts of authors, and their causes. */
static json_t *cuts_value(const struct view *view)
{
    json_t *array = json_array();
    struct gossip_author author;

    for (uint32_t i = 0; i < names_count(view->names); i++) {
        json_t *object;

        if (gossip_author(view->gossip, i, &author) < 0 || author.cut == 0)
            continue;
        object = json_object();
        set(&object, "author", json_string(names_get(view->names, i)));
        set(&object, "from", number(author.cut));
        set(&object, "by", json_string(view_cut_cause(&author)));
        set(&object, "contested", number(author.contested));
        append(&array, object);
    }
    return array;
}

/* All known epochs of this node's key. */
static json_t *epochs_value(const struct view *view)
{
    json_t *array = json_array();
    struct gossip_author author;

    for (uint32_t i = 0; i < names_count(view->names); i++) {
        json_t *object;

        if (gossip_author(view->gossip, i, &author) < 0 || !author.is_own)
            continue;
        object = json_object();
        set(&object, "author", json_string(names_get(view->names, i)));
        set(&object, "epoch", hex_value(author.epoch, GOSSIP_EPOCH_SIZE));
        set(&object, "have", number(author.have));
        set(&object, "open", json_boolean(author.is_self));
        append(&array, object);
    }
    return array;
}

static json_t *start_value(const struct gossip_start *start)
{
    json_t *object = json_object();
    json_t *array = json_array();

    for (size_t i = 0; view_evidence(i); i++)
        if ((start->evidence & 1U << i) != 0)
            append(&array, json_string(view_evidence(i)));
    set(&object, "state", json_string(view_start_state(start->state)));
    set(&object, "evidence", array);
    set(&object, "asked", number(start->asked));
    set(&object, "answered", number(start->answered));
    set(&object, "left_ms", number(start->left_ms));
    return object;
}

void json_start(const struct gossip_start *start, struct text *ret_text)
{
    finish(start_value(start), ret_text);
}

static json_t *peers_value(const struct view *view)
{
    json_t *object = json_object();
    uint64_t alive = 0;
    uint64_t in_step = 0;
    size_t count = 0;

    for (size_t i = 0; i < gossip_peer_count(view->gossip); i++) {
        struct gossip_peer peer;

        if (gossip_peer(view->gossip, i, &peer) < 0 || view_peer_state(view, i, &peer) == VIEW_LEFT)
            continue;
        count++;
        alive += peer.state == GOSSIP_PEER_ALIVE;
        in_step += peer.in_step;
    }
    set(&object, "known", number(count));
    set(&object, "alive", number(alive));
    set(&object, "in_step", number(in_step));
    return object;
}

static json_t *verdicts_value(const struct gossip_stats *stats)
{
    json_t *object = json_object();

    for (unsigned i = 0; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        set(&object, gossip_verdict_name((enum gossip_verdict)i), number(stats->datagrams[i]));
    return object;
}

static json_t *transport_value(struct gossip_transport *transport)
{
    struct gossip_transport_stats stats;
    json_t *object = json_object();

    transport->ops->stats(transport, &stats);
    set(&object, "sent", number(stats.sent));
    set(&object, "sent_bytes", number(stats.sent_bytes));
    set(&object, "send_failed", number(stats.send_failed));
    set(&object, "received", number(stats.received));
    set(&object, "received_bytes", number(stats.received_bytes));
    set(&object, "receive_failed", number(stats.receive_failed));
    set(&object, "overrun", number(stats.overrun));
    return object;
}

static json_t *counters_value(const struct gossip_stats *stats)
{
    json_t *object = json_object();

    set(&object, "published", number(stats->published));
    set(&object, "delivered", number(stats->delivered));
    set(&object, "commits", number(stats->commits));
    set(&object, "exchanges", number(stats->exchanges));
    set(&object, "in_step", number(stats->in_step));
    set(&object, "pulls", number(stats->pulls));
    set(&object, "pulls_whole", number(stats->pulls_whole));
    set(&object, "datagrams_sent", number(stats->datagrams_sent));
    set(&object, "bytes_sent", number(stats->bytes_sent));
    set(&object, "bytes_received", number(stats->bytes_received));
    set(&object, "held_events", number(stats->held_events));
    set(&object, "held_bytes", number(stats->held_bytes));
    set(&object, "runs_held", number(stats->runs_held));
    set(&object, "runs_bytes", number(stats->runs_bytes));
    set(&object, "dropped", number(stats->dropped));
    set(&object, "ahead_stamps", number(stats->ahead_stamps));
    set(&object, "contested", number(stats->contested));
    set(&object, "forks_proven", number(stats->forks_proven));
    set(&object, "poisonous", number(stats->poisonous));
    set(&object, "reissued", number(stats->reissued));
    return object;
}

static json_t *budgets_value(const struct gossip *gossip)
{
    json_t *object = json_object();
    struct gossip_budget_use use;

    for (int i = 0; gossip_budget_use(gossip, (enum gossip_budget)i, &use) == GOSSIP_OK; i++) {
        json_t *budget = json_object();

        set(&budget, "limit", number(use.limit));
        set(&budget, "above", number(use.above));
        set(&budget, "members", number(use.members));
        set(&object, gossip_budget_name((enum gossip_budget)i), budget);
    }
    return object;
}

static json_t *joins_value(const struct view *view)
{
    json_t *array = json_array();
    struct join_view join;

    for (size_t i = 0; view_join(view, i, &join); i++) {
        json_t *object = json_object();

        set(&object, "join", json_string(join.text));
        set(&object, "trouble", join.trouble ? json_string(join.trouble) : json_null());
        append(&array, object);
    }
    return array;
}

void json_status(const struct view *view, struct text *ret_text)
{
    json_t *object = json_object();
    struct gossip_author self;
    struct gossip_stats stats;
    struct gossip_start start;

    gossip_stats(view->gossip, &stats);
    gossip_start_state(view->gossip, &start);
    if (gossip_author(view->gossip, gossip_self(view->gossip), &self) < 0) {
        json_decref(object);
        ret_text->failed = true;
        return;
    }
    set(&object, "node", json_string(gossip_identity_name(view->identity)));
    set(&object, "version", json_string(gossip_version()));
    set(&object, "cluster", hex_value(gossip_identity_cluster(view->identity), GOSSIP_KEY_SIZE));
    set(&object, "key", hex_value(self.key, GOSSIP_KEY_SIZE));
    set(&object, "author", json_string(names_get(view->names, self.number)));
    set(&object, "author_id", hex_value(self.id, GOSSIP_ID_SIZE));
    set(&object, "epoch", hex_value(self.epoch, GOSSIP_EPOCH_SIZE));
    if (view->transport) {
        struct gossip_address address;

        view->transport->ops->address(view->transport, &address);
        set(&object, "address", address_value(&address));
    } else {
        set(&object, "address", json_null());
    }
    set(&object, "boot", number(stats.boot));
    set(&object, "clock", clock_value(view->names, gossip_clock(view->gossip)));
    set(&object, "read_only", json_boolean(stats.read_only));
    set(&object, "start", start_value(&start));
    set(&object, "standing", json_string(view_standing(view, self.key)));
    set(&object, "epochs", epochs_value(view));
    set(&object, "cuts", cuts_value(view));
    set(&object, "held", held_value(view));
    set(&object, "peers", peers_value(view));
    set(&object, "datagrams", verdicts_value(&stats));
    set(&object, "counters", counters_value(&stats));
    set(&object, "budgets", budgets_value(view->gossip));
    set(&object, "floor", floor_value(view));
    set(&object, "pruning", pruning_value(view));
    set(&object, "renewals", number(gossip_generation(view->gossip)));
    if (view->transport)
        set(&object, "transport", transport_value(view->transport));
    if (view->joins)
        set(&object, "joins", joins_value(view));
    finish(object, ret_text);
}

/* The key's events from these on do not count. */
static json_t *ends_value(const struct view *view, const uint8_t *key)
{
    json_t *array = json_array();
    struct gossip_author author;

    for (uint32_t i = 0; i < names_count(view->names); i++)
        if (gossip_author(view->gossip, i, &author) == GOSSIP_OK && author.cut != 0 &&
            memcmp(author.key, key, GOSSIP_KEY_SIZE) == 0)
            append(&array, dot_value(view->names, (struct gossip_dot){i, author.cut}));
    return array;
}

void json_evicted(const struct view *view, const uint8_t key[GOSSIP_KEY_SIZE], bool repeated,
                  struct text *ret_text)
{
    json_t *object = json_object();
    json_t *admitted = json_array();
    char name[GOSSIP_NAME_MAX + 1];
    size_t index = 0;

    while (members_next_admitted(view, key, &index, name))
        append(&admitted, json_string(name));
    set(&object, "evicted", json_string(members_name(view, key)));
    set(&object, "key", hex_value(key, GOSSIP_KEY_SIZE));
    set(&object, "from", ends_value(view, key));
    set(&object, "admitted", admitted);
    set(&object, "repeated", json_boolean(repeated));
    finish(object, ret_text);
}

void json_proof(const struct view *view, const struct proof_view *shown, struct text *ret_text)
{
    static const char *const branches[] = {"a", "b"};
    const struct gossip_proof *proof = &shown->proof;
    json_t *object = json_object();

    set(&object, "proof", hex_value(shown->record.id, GOSSIP_HASH_SIZE));
    if (view) {
        struct text dot = {0};

        view_add_author(view, proof->author, &dot);
        text_print(&dot, ":%" PRIu64, proof->seq);
        set(&object, "dot", text_value(&dot));
    }
    set(&object, "key", hex_value(proof->key, GOSSIP_KEY_SIZE));
    set(&object, "epoch", hex_value(proof->epoch, GOSSIP_EPOCH_SIZE));
    set(&object, "author_id", hex_value(proof->author, GOSSIP_ID_SIZE));
    set(&object, "seq", number(proof->seq));
    set(&object, "cut", number(proof->cut));
    set(&object, "a", hex_value(proof->hashes[0], GOSSIP_HASH_SIZE));
    set(&object, "b", hex_value(proof->hashes[1], GOSSIP_HASH_SIZE));
    if (view) {
        set(&object, "held", shown->held < 0 ? json_null() : json_string(branches[shown->held]));
        set(&object, "contested", number(shown->contested));
    }
    finish(object, ret_text);
}

void json_dot(const struct names *names, struct gossip_dot dot, bool repeated,
              struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "dot", dot_value(names, dot));
    if (repeated)
        set(&object, "repeated", json_true());
    finish(object, ret_text);
}

/* A string that need not be UTF-8. If it is not, its bytes are escaped. */
static json_t *any_string(const char *string)
{
    struct text text = {0};

    if (utf8_is_valid(string, strlen(string)))
        return json_string(string);
    text_add_escaped(&text, string, strlen(string), TEXT_ESCAPE_ASCII);
    return text_value(&text);
}

void json_archive(const struct gossip_archive *archive, const struct gossip_imported *imported,
                  const struct gossip_archive_floor *floor, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "cluster", hex_value(archive->cluster, GOSSIP_KEY_SIZE));
    set(&object, "authors", number(archive->authors));
    set(&object, "events", number(archive->events));
    set(&object, "records", number(archive->records));
    if (imported) {
        set(&object, "new", number(imported->events));
        set(&object, "waiting", number(imported->waiting));
        set(&object, "refused", number(imported->refused));
    }
    if (floor->events > 0) {
        set(&object, "pruned", number(floor->events));
        set(&object, "values", number(floor->kept));
        set(&object, "skipped", number(floor->skipped));
        set(&object, "removed", number(floor->removed));
        set(&object, "dropped", number(floor->dropped));
    }
    finish(object, ret_text);
}

void json_recovered(const char *directory, const struct gossip_recovered *recovered,
                    const struct gossip_floor_recovery *floor, uint64_t unreadable,
                    const char *kept, bool cloned, const char *archive, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "recovered", any_string(directory));
    set(&object, "found", number(recovered->found));
    set(&object, "events", number(recovered->events));
    set(&object, "unreadable", number(unreadable));
    set(&object, "kept", kept ? json_string(kept) : json_null());
    set(&object, "cloned", json_boolean(cloned));
    set(&object, "waiting", number(recovered->waiting));
    set(&object, "archive", archive ? any_string(archive) : json_null());
    if (floor->events + floor->lost + floor->lost_authors > 0) {
        set(&object, "pruned", number(floor->events));
        set(&object, "values", number(floor->kept));
        set(&object, "lost_values", number(floor->lost));
        set(&object, "lost_authors", number(floor->lost_authors));
    }
    finish(object, ret_text);
}

void json_backup(const char *path, bool done, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "backup", any_string(path));
    set(&object, "done", json_boolean(done));
    finish(object, ret_text);
}

bool json_backup_has_ended(const char *data, size_t size, const char *path, bool *ret_is_other)
{
    json_t *object = json_loadb(data, size, 0, NULL);
    const json_t *told = json_object_get(object, "backup");
    json_t *ours = any_string(path); /* The node writes a path that is not UTF-8 in the same way. */
    bool is_done = json_is_true(json_object_get(object, "done"));

    *ret_is_other = told && ours && !json_equal(told, ours);
    json_decref(ours);
    json_decref(object);
    return is_done || *ret_is_other;
}

void json_faults(size_t count, const struct faults_stats *stats, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "faults", number(count));
    set(&object, "cut", number(stats->cut));
    set(&object, "lost", number(stats->lost));
    set(&object, "duplicated", number(stats->duplicated));
    set(&object, "delayed", number(stats->delayed));
    set(&object, "overflowed", number(stats->overflowed));
    finish(object, ret_text);
}

void json_stopping(struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "stopping", json_true());
    finish(object, ret_text);
}

void json_fault(const char *fault, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "fault", any_string(fault));
    finish(object, ret_text);
}

void json_note(const char *note, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "note", any_string(note));
    finish(object, ret_text);
}

void json_verified(uint64_t events, uint64_t faults, uint64_t forks, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "events", number(events));
    set(&object, "faults", number(faults));
    set(&object, "forks", number(forks));
    finish(object, ret_text);
}

void json_made(const struct gossip_identity *identity, const char *directory,
               const char *cluster_key, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "node", json_string(gossip_identity_name(identity)));
    set(&object, "key", hex_value(gossip_identity_key(identity), GOSSIP_KEY_SIZE));
    set(&object, "cluster", hex_value(gossip_identity_cluster(identity), GOSSIP_KEY_SIZE));
    set(&object, "dir", any_string(directory));
    set(&object, "cluster_key", cluster_key ? any_string(cluster_key) : json_null());
    finish(object, ret_text);
}

void json_error(const char *error, const char *hint, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "error", any_string(error));
    if (hint)
        set(&object, "hint", any_string(hint));
    finish(object, ret_text);
}

void json_problems(const char *const *words, size_t count, struct text *ret_text)
{
    json_t *object = json_object();
    json_t *list = json_array();

    for (size_t i = 0; i < count; i++)
        append(&list, json_string(words[i]));
    set(&object, "problems", list);
    finish(object, ret_text);
}

void json_identity(const struct gossip_identity *identity, struct text *ret_text)
{
    const struct certificate *certificate = &identity->certificate;
    json_t *object = json_object();
    json_t *rights = json_array();

    if (certificate->rights & GOSSIP_RIGHT_ADMIT)
        append(&rights, json_string("admit"));
    if (certificate->rights & GOSSIP_RIGHT_EVICT)
        append(&rights, json_string("evict"));
    set(&object, "node", json_string(certificate->name));
    set(&object, "key", hex_value(identity->key, GOSSIP_KEY_SIZE));
    set(&object, "cluster", hex_value(identity->cluster, GOSSIP_KEY_SIZE));
    set(&object, "rights", rights);
    set(&object, "issuer",
        certificate->has_issuer ? hex_value(certificate->issuer, GOSSIP_KEY_SIZE) : json_null());
    set(&object, "certificate", hex_value(certificate->bytes, certificate->size));
    finish(object, ret_text);
}

void json_line_error(const char *error, const char *hint, size_t line, struct text *ret_text)
{
    json_t *object = json_object();

    set(&object, "error", any_string(error));
    set(&object, "hint", any_string(hint));
    set(&object, "line", json_integer((json_int_t)line));
    finish(object, ret_text);
}
