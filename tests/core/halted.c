#include "tests/core/halted.h"

#include "gossip/floors/prune.h"
#include "gossip/format/archive.h"
#include "gossip/format/proof.h"
#include "gossip/history/branch.h"
#include "gossip/library/disk/rebuild.h"
#include "gossip/library/service.h"
#include "gossip/members/cuts.h"
#include "gossip/members/holdings.h"
#include "gossip/sync/exchange.h"
#include "gossip/sync/progress/receipts.h"

constexpr int MAIL_MAX = 1024;
constexpr int KEYS_MAX = 128;

struct world *halted_world;
struct gossip_node *n1, *n2, *n3, *n4;

static struct gossip_node **const nodes[HALTED_MAX] = {&n1, &n2, &n3, &n4};
static int present_case = -1;

static struct mail {
    const struct gossip_node *from;
    const struct gossip_node *to; /* NULL: no node is at the address. */
    unsigned kind;
    size_t size;
    uint8_t data[GOSSIP_DATAGRAM_MAX];
} mail[MAIL_MAX];
static size_t mail_count;

static struct gossip_identity *identities[KEYS_MAX];
static struct gossip_cluster *clusters[KEYS_MAX];
static size_t key_count;

bool is_case(int number, int count)
{
    present_case = number < count ? number : -1;
    return number < count;
}

static void end_world(void)
{
    world_destroy(halted_world);
    halted_world = nullptr;
    for (size_t i = 0; i < key_count; i++) {
        gossip_identity_destroy(identities[i]);
        gossip_cluster_destroy(clusters[i]);
        identities[i] = nullptr;
        clusters[i] = nullptr;
    }
    key_count = mail_count = 0;
}

int halted_teardown(void **)
{
    if (present_case >= 0)
        print_message("in case %d\n", present_case);
    present_case = -1;
    end_world();
    return 0;
}

static void step(struct gossip_node *node, struct gossip_input input)
{
    input.now_ms = node->now_ms;
    input.wall_ms = node->wall_ms;
    OK(gossip_node_step(node, &input));
}

static void begin_batch(struct gossip_node *node)
{
    step(node, (struct gossip_input){.kind = GOSSIP_INPUT_TIME});
}

static void run_world(const struct world_options *options, bool writes)
{
    end_world();
    halted_world = world_create(options);
    for (unsigned i = 0; i < options->nodes && writes; i++) {
        world_run(halted_world, 100);
        assert_int_equal(world_tell(halted_world, i, "first"), 1);
    }
    world_run(halted_world, 100);
    for (unsigned i = 0; i < options->nodes; i++)
        world_ask_members(halted_world, i);
    world_run(halted_world, 4000);
    for (unsigned i = 0; i < HALTED_MAX; i++) {
        *nodes[i] = i < options->nodes ? world_gossip(halted_world, i)->node : nullptr;
        if (*nodes[i] != nullptr)
            begin_batch(*nodes[i]);
    }
}

void halt(unsigned count)
{
    run_world(&(struct world_options){.seed = 1, .nodes = count, .unchecked = true}, true);
    for (size_t i = 0; i < n1->peers.count; i++)
        assert_int_equal(holdings_hold(n1, n1->peers.items[i]), GOSSIP_HOLD_NONE);
}

void halt_with(const struct world_options *options)
{
    struct world_options complete = *options;

    complete.seed = 1;
    complete.unchecked = true;
    run_world(&complete, false);
}

static unsigned number_of(const struct gossip_node *node)
{
    unsigned number = 0;

    while (number < HALTED_MAX - 1 && *nodes[number] != node)
        number++;
    return number;
}

struct gossip_node *reload(struct gossip_node *node)
{
    unsigned number = number_of(node);
    struct gossip *gossip = world_gossip(halted_world, number);

    OK(rebuild_node(gossip));
    *nodes[number] = gossip->node;
    return gossip->node;
}

struct peer *peer_of(const struct gossip_node *node, const struct gossip_node *other)
{
    return node->peers.items[peers_find_key(&node->peers, other->identity->key)];
}

struct author *author_of(const struct gossip_node *node, const struct gossip_node *other)
{
    uint32_t number = authors_find(&node->authors, other->authors.items[other->self]->stored.id);

    assert_int_not_equal(number, NO_AUTHOR);
    return node->authors.items[number];
}

struct gossip_address address_of(const struct gossip_node *node)
{
    return world_address(halted_world, number_of(node));
}

void pass(struct gossip_node *node, uint64_t ms)
{
    node->now_ms += ms;
    node->wall_ms += ms;
}

static size_t open_box(const struct mail *box, uint8_t ret_plain[GOSSIP_PLAIN_MAX])
{
    return box_open(box->from->crypto, peer_of(box->from, box->to)->pair_key, box->data, box->size,
                    ret_plain);
}

/* Moves the datagrams of node's batch into the mail. */
static void collect(struct gossip_node *node)
{
    for (size_t i = 0; i < node->batch.datagram_count; i++) {
        const struct gossip_datagram *datagram = &node->batch.datagrams[i];
        struct mail *next = &mail[mail_count++];
        uint8_t plain[GOSSIP_PLAIN_MAX];
        enum datagram_kind kind;

        assert_true(mail_count < MAIL_MAX);
        assert_int_equal(datagram_kind(datagram->data, datagram->size, &kind),
                         GOSSIP_DATAGRAM_ACCEPTED);
        *next = (struct mail){.from = node, .kind = 100 + kind, .size = datagram->size};
        memcpy(next->data, datagram->data, datagram->size);
        for (unsigned j = 0; j < world_nodes(halted_world); j++) {
            struct gossip_address address = world_address(halted_world, j);

            if (address_equal(&address, &datagram->address))
                next->to = *nodes[j];
        }
        if (kind == DATAGRAM_BOX && next->to != nullptr && open_box(next, plain) > 0)
            next->kind = plain[0];
    }
    node->batch.datagram_count = node->batch.ask_count = node->batch.datagram_bytes = 0;
}

void commit(struct gossip_node *node)
{
    struct gossip_effects effects;

    node->gathered.next_ms = 0;
    OK(gossip_node_take(node, &effects));
    if (effects.record_count > 0)
        OK(node->options.store->ops->save(node->options.store, effects.records,
                                          effects.record_count));
    collect(node);
    begin_batch(node);
}

bool is_saving(const struct gossip_node *node, const char *name)
{
    for (size_t i = 0; i < node->batch.record_count; i++) {
        const struct gossip_record *record = &node->batch.records[i];

        if (record->kind == GOSSIP_RECORD_META && strcmp(record->as.meta.name, name) == 0)
            return true;
    }
    return false;
}

size_t count_notices(const struct gossip_node *node, enum gossip_notice_kind kind)
{
    size_t count = 0;

    for (size_t i = 0; i < node->batch.notice_count; i++)
        count += node->batch.notices[i].kind == kind;
    return count;
}

int try_publish(struct gossip_node *node, const struct publish_terms *terms, size_t size)
{
    static const uint8_t payload[GOSSIP_PAYLOAD_DEFAULT];

    step(node, (struct gossip_input){.kind = GOSSIP_INPUT_PUBLISH,
                                     .payload = payload,
                                     .payload_size = size,
                                     .terms = terms});
    return node->batch.results[node->batch.result_count - 1].error;
}

static void write_key(struct gossip_node *node, const char *key, bool deletes)
{
    struct publish_terms terms = {.deletes = deletes};

    if (key != nullptr)
        memcpy(terms.key, key, strlen(key) + 1);
    OK(try_publish(node, &terms, deletes ? 0 : 1));
    commit(node);
}

void put(struct gossip_node *node, const char *key)
{
    write_key(node, key, false);
}

void erase(struct gossip_node *node, const char *key)
{
    write_key(node, key, true);
}

static bool is_mail(const struct mail *one, const struct gossip_node *from,
                    const struct gossip_node *to, unsigned kind)
{
    return one->from == from && (to == nullptr || one->to == to) &&
           (kind == ANY_KIND || one->kind == kind);
}

size_t count_sent(struct gossip_node *from, const struct gossip_node *to, unsigned kind)
{
    size_t count = 0;

    collect(from);
    for (size_t i = 0; i < mail_count; i++)
        count += is_mail(&mail[i], from, to, kind);
    return count;
}

struct reader last_sent(struct gossip_node *from, const struct gossip_node *to, unsigned kind)
{
    static uint8_t plain[GOSSIP_PLAIN_MAX];
    size_t size = 0;

    collect(from);
    for (size_t i = 0; i < mail_count; i++) {
        if (is_mail(&mail[i], from, to, kind))
            size = open_box(&mail[i], plain);
    }
    assert_true(size > 0);
    return (struct reader){plain + 1, size - 1, 0, false};
}

void lose_mail(void)
{
    for (unsigned i = 0; i < world_nodes(halted_world); i++)
        collect(*nodes[i]);
    mail_count = 0;
}

enum gossip_verdict inject(struct gossip_node *to, struct gossip_address from, const uint8_t *data,
                           size_t size)
{
    const struct gossip_stats before = to->stats;
    unsigned verdict = 0;

    step(to, (struct gossip_input){.kind = GOSSIP_INPUT_DATAGRAM,
                                   .datagram = {.address = from, .data = data, .size = size}});
    while (to->stats.datagrams[verdict] == before.datagrams[verdict])
        verdict++;
    return verdict;
}

enum gossip_verdict carry(struct gossip_node *from, struct gossip_node *to, unsigned kind)
{
    enum gossip_verdict verdict = GOSSIP_DATAGRAM_VERDICTS;
    size_t left = 0;

    collect(from);
    for (size_t i = 0; i < mail_count; i++) {
        if (is_mail(&mail[i], from, to, kind))
            verdict = inject(to, address_of(from), mail[i].data, mail[i].size);
        else
            mail[left++] = mail[i];
    }
    mail_count = left;
    return verdict;
}

enum gossip_verdict tell(struct gossip_node *from, struct gossip_node *to, enum message_kind kind,
                         const uint8_t *message, size_t size)
{
    collect(from);
    OK(node_send(from, peer_of(from, to)->number, kind, message, size));
    collect(from);
    mail_count--;
    return inject(to, address_of(from), mail[mail_count].data, mail[mail_count].size);
}

void exchange(struct gossip_node *node, struct gossip_node *other)
{
    OK(exchange_begin(node, peer_of(node, other)->number));
    assert_int_equal(carry(node, other, MESSAGE_DIGEST), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(carry(other, node, MESSAGE_DIGEST), GOSSIP_DATAGRAM_ACCEPTED);
}

const struct gossip_identity *make_identity(const struct gossip_cluster *cluster, uint8_t number,
                                            unsigned rights)
{
    const uint8_t seed[GOSSIP_SEED_SIZE] = {1, number};

    assert_true(key_count < KEYS_MAX);
    OK(identity_make(n1->crypto, cluster, "other", rights, seed, &identities[key_count]));
    return identities[key_count++];
}

const struct gossip_cluster *make_renewed(const struct gossip_cluster *cluster, uint8_t number)
{
    const uint8_t seed[GOSSIP_SEED_SIZE] = {2, number};
    const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE] = {3, number};

    assert_true(key_count < KEYS_MAX);
    OK(cluster_renew(n1->crypto, cluster, seed, gate, &clusters[key_count]));
    return clusters[key_count++];
}

enum gossip_verdict give_record(struct gossip_node *node, const uint8_t *bytes, size_t size)
{
    struct archive_block block = {.kind = ARCHIVE_RECORD, .record = {bytes, size}};
    enum gossip_verdict verdict;

    OK(gossip_node_import(node, &block, &verdict));
    return verdict;
}

enum gossip_verdict give_certificate(struct gossip_node *node,
                                     const struct certificate *certificate)
{
    return give_record(node, certificate->bytes, certificate->size);
}

enum gossip_verdict give_eviction(struct gossip_node *node, struct signer signer,
                                  const uint8_t *key)
{
    struct eviction eviction;

    eviction_make(node->crypto, &signer, key, nullptr, 0, &eviction);
    return give_record(node, eviction.bytes, eviction.size);
}

enum gossip_verdict give_removal(struct gossip_node *node, struct signer signer, const uint8_t *key)
{
    struct eviction removal;

    eviction_make_removal(node->crypto, &signer, key, 1, &removal);
    return give_record(node, removal.bytes, removal.size);
}

struct signer by_cluster(void)
{
    return cluster_signer(world_cluster(halted_world));
}

const struct gossip_identity *add_member(struct gossip_node *node, uint8_t number, unsigned rights)
{
    const struct gossip_identity *member =
        make_identity(world_cluster(halted_world), number, rights);

    assert_int_equal(give_certificate(node, &member->certificate), GOSSIP_DATAGRAM_ACCEPTED);
    return member;
}

void prove_fork(struct gossip_node *node, const struct gossip_node *owner, uint64_t seq)
{
    const struct author *author = author_of(node, owner);
    struct chain_owner keys = {node->identity->cluster, author->stored.key, author->stored.epoch};
    struct proof_branch branches[2];
    struct proof proof;
    int error = GOSSIP_OK;

    for (uint8_t i = 0; i < 2; i++) {
        struct proof_branch *branch = &branches[i];
        uint8_t hash[GOSSIP_HASH_SIZE];

        *branch = (struct proof_branch){.links = {{.body_size = 9, .inner = {i}}}, .link_count = 1};
        if (seq > 1)
            assert_true(branch_hash(node, author->stored.number, seq - 1, branch->previous) >= 0);
        event_hash(node->crypto, &keys, seq, branch->previous, 9, branch->links[0].inner, hash);
        seal_sign(node->crypto, hash, owner->identity->secret, branch->seal);
    }
    proof_make(node->crypto, &keys, seq, &branches[0], &branches[1], &proof);
    assert_int_equal(cuts_take_proof(node, &proof, &error), GOSSIP_DATAGRAM_ACCEPTED);
    OK(error);
}

void prune_all_but(struct gossip_node *node, uint64_t count)
{
    struct gossip_retention retention = {.keep_events = count};
    struct gossip_pruned pruned;

    commit(node);
    for (size_t i = 0; i < node->peers.count; i++)
        OK(gossip_vclock_copy(&node->peers.items[i]->holdings.clock, &node->have));
    do {
        pruned = (struct gossip_pruned){};
        OK(prune_slice(node, &retention, 0, node->wall_ms, &pruned));
    } while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    assert_int_equal(pruned.kept, count == 0 ? GOSSIP_KEPT_NOTHING : GOSSIP_KEPT_RETAINED);
}
