/*
 * Flipped bits in a node's files, and the repair before its next start. If the store cannot be
 * opened, or `gossip verify` finds a fault, the store is rebuilt from what can be verified, as
 * `gossip recover` does. Otherwise the node runs on with what it has.
 *
 * All this uses copies of the disk, so that it uses up no fault that waits there.
 */
#include "cmd/lab/sim/world/world_state.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/format/fingerprint.h"
#include "gossip/library/lifecycle.h"
#include "gossip/retention.h"

constexpr int EXPLANATION_MAX = 256;

/* ---- Copies of a disk. ---- */

struct virtual_disk *world_copy_disk(const struct virtual_disk *disk, bool durable_only)
{
    struct virtual_disk_image *image = virtual_disk_copy(disk, durable_only);
    struct virtual_disk *copy = virtual_disk_create(1);

    if (image == nullptr || copy == nullptr || !virtual_disk_restore(copy, image))
        room_give_up();
    virtual_disk_image_destroy(image);
    return copy;
}

static int digest_record(void *context, const struct gossip_record *record)
{
    struct trace *trace = context;

    if (record->kind == GOSSIP_RECORD_AUTHOR) {
        trace_number(trace, record->kind);
        trace_bytes(trace, record->as.author.id, GOSSIP_ID_SIZE);
        trace_number(trace, record->as.author.have);
        trace_number(trace, record->as.author.cut);
        return GOSSIP_OK;
    }
    world_trace_record(trace, record);
    if (record->kind == GOSSIP_RECORD_META)
        trace_bytes(trace, record->as.meta.bytes, record->as.meta.size);
    return GOSSIP_OK;
}

/* A digest of all that the store on this disk holds; 0 if it cannot be read. */
static uint64_t digest_of(const struct virtual_disk *disk)
{
    struct virtual_disk *copy = world_copy_disk(disk, false);
    struct trace trace = {1};
    struct gossip_store *store;
    int error =
        virtual_disk_open_store(copy, WORLD_STORE_NAME, GOSSIP_SQLITE_OPEN, nullptr, 0, &store);

    if (error >= 0) {
        error = store->ops->load(store, digest_record, &trace);
        if (error >= 0)
            error = store->ops->follow(store, 0, digest_record, &trace);
        store->ops->close(store);
    }
    virtual_disk_destroy(copy);
    return error < 0 ? 0 : trace.hash;
}

/* ---- The bits. ---- */

/* Half of the time the database, else its log or the side file. */
static const char *draw_file(struct splitmix *lots)
{
    static const char *const names[] = {WORLD_STORE_NAME,        WORLD_STORE_NAME,
                                        WORLD_STORE_NAME,        WORLD_STORE_NAME "-wal",
                                        WORLD_STORE_NAME "-wal", WORLD_SIDE_NAME};

    return names[splitmix_below(lots, sizeof(names) / sizeof(names[0]))];
}

bool world_flip(struct world *world, unsigned number, uint64_t lot, unsigned bits)
{
    struct world_node *node = &world->nodes[number];
    struct splitmix lots = {lot};
    const char *name = draw_file(&lots);
    uint64_t size;
    uint64_t digest;

    if (node->disk == nullptr || node->state != WORLD_DOWN)
        return false;
    world_mend_crash(node);
    size = virtual_disk_size(node->disk, name);
    if (size == 0)
        return false;
    digest = digest_of(node->disk);
    for (unsigned i = 0; i < bits; i++) {
        uint64_t offset = splitmix_below(&lots, size);
        unsigned bit = (unsigned)splitmix_below(&lots, 8);

        virtual_disk_flip(node->disk, name, offset, bit);
    }
    if (!node->is_flipped)
        node->digest = digest;
    node->is_flipped = true;
    world->stats.flips++;
    world_narrate(world, "%u bits of %s of n%u flip", bits, name, number + 1);
    return true;
}

/* ---- The repair. ---- */

static void note_fault(void *context, const char *line)
{
    struct world_node *node = context;

    world_narrate(node->world, "n%u: %s", node->number + 1, line);
}

static int open_offline(struct world_node *node, struct gossip_store *store,
                        struct gossip **ret_gossip)
{
    const struct gossip_options options = {.size = sizeof(options),
                                           .store = store,
                                           .time = &node->time,
                                           .identity = node->identity,
                                           .crypto = node->world->crypto};

    return lifecycle_create(&options, nullptr, 0, 0, ret_gossip);
}

/* Does what `gossip verify` does with the node's files. */
static int verify(struct world_node *node)
{
    struct virtual_disk *copy = world_copy_disk(node->disk, false);
    char explanation[EXPLANATION_MAX] = "";
    struct gossip_store *store;
    struct gossip *gossip;
    int error = virtual_disk_open_store(copy, WORLD_STORE_NAME, GOSSIP_SQLITE_OPEN, explanation,
                                        sizeof(explanation), &store);

    if (error < 0) {
        note_fault(node, explanation);
        virtual_disk_destroy(copy);
        return error;
    }
    error = open_offline(node, store, &gossip);
    if (error < 0) {
        note_fault(node, store->ops->explain(store));
    } else {
        error = gossip_verify(gossip, note_fault, node, nullptr);
        gossip_destroy(gossip);
    }
    if (error >= 0)
        error = gossip_sqlite_check(store, note_fault, node);
    store->ops->close(store);
    virtual_disk_destroy(copy);
    return error;
}

static int show_salvage(void *context, gossip_record_visit *visit, void *visit_context)
{
    struct gossip_salvaged salvaged;

    return virtual_disk_salvage(context, WORLD_STORE_NAME, visit, visit_context, &salvaged);
}

/* Does what `gossip recover` does, and `gossip recover --empty` if nothing can be verified. */
static void rebuild(struct world_node *node)
{
    struct world *world = node->world;
    struct virtual_disk *old = world_copy_disk(node->disk, false);
    struct virtual_disk *new = virtual_disk_create(1);
    struct gossip_recovered recovered = {};
    struct virtual_disk_image *image;
    struct gossip_store *store;
    struct gossip *gossip;
    int error;

    if (new == nullptr || virtual_disk_open_store(new, WORLD_STORE_NAME, GOSSIP_SQLITE_CREATE,
                                                  nullptr, 0, &store) < 0)
        room_give_up();
    error = open_offline(node, store, &gossip);
    if (error >= 0) {
        struct gossip_floor_recovery floor = {.size = sizeof(floor)};

        error =
            gossip_recover_floor(gossip, show_salvage, old, nullptr, nullptr, &recovered, &floor);
        if (error >= 0 && floor.lost > 0 && world->checker != nullptr)
            error = checker_lost_values(world->checker, store);
        gossip_destroy(gossip);
    }
    store->ops->close(store);
    if (error < 0 && world->checker != nullptr)
        checker_report(world->checker, INVARIANT_BOUNDS, "n%u cannot be recovered: %s",
                       node->number + 1, gossip_strerror(error));
    image = virtual_disk_copy(new, false);
    if (image == nullptr || !virtual_disk_copy_back(node->disk, image))
        room_give_up();
    virtual_disk_image_destroy(image);
    virtual_disk_destroy(new);
    virtual_disk_destroy(old);
    /* The rebuilt store has another order of deliveries, so the old backup does not fit any more.
     */
    virtual_disk_image_destroy(node->backup);
    node->backup = nullptr;
    node->disk_is = CHECKER_REBUILT;
    if (world_checker_of(node) != nullptr)
        checker_rebuilt(world->checker, node->number);
    node->cursor = 0;
    memset(node->joined, 0, sizeof(node->joined));
    world->stats.rebuilt++;
    world_narrate(world, "n%u is rebuilt: %" PRIu64 " of %" PRIu64 " events", node->number + 1,
                  recovered.events, recovered.found);
}

/*
 * Notices that a log shows again what a flipped bit had hidden.
 *
 * SQLite reads a log up to the first frame with a wrong checksum. Later frames stay in the file. If
 * a process repeats the hidden commit to the last bit and then ends without another commit, the gap
 * is closed, and the later frames are valid again. Each frame's checksum covers all frames before
 * it, so the store is then exactly what it was before the bit flipped.
 */
static void find_hidden(struct world_node *node)
{
    if (node->hidden == 0)
        return;
    if (node->disk_is != CHECKER_AS_IT_WAS) {
        node->hidden = 0;
    } else if (digest_of(node->disk) == node->hidden) {
        node->hidden = 0;
        node->disk_is = CHECKER_SET_BACK_UNSEEN;
        world_narrate(node->world, "what the log of n%u had hidden is there again",
                      node->number + 1);
    }
}

/* Verifies a store with flipped bits before every start, until a process has opened it. A process
 * that fails to open it can leave less of it, if a sync had failed before the bits flipped. */
void world_look_after(struct world_node *node)
{
    bool is_first = !node->was_damaged;
    int error;

    if (!node->is_flipped) {
        find_hidden(node);
        return;
    }
    node->was_damaged = true;
    node->hidden = 0;
    /* A flipped bit can hide the last commits in the log, and with them the addresses of peers. */
    memset(node->joined, 0, sizeof(node->joined));
    error = verify(node);
    if (error == GOSSIP_ERR_DAMAGED || error == GOSSIP_ERR_FOREIGN) {
        rebuild(node);
        return;
    }
    if (error < 0 && error != GOSSIP_ERR_NOT_FOUND && node->world->checker != nullptr)
        checker_report(node->world->checker, INVARIANT_BOUNDS, "n%u cannot be verified: %s",
                       node->number + 1, gossip_strerror(error));
    /* The log ends at a wrong checksum. The last commits are gone, and the store does not notice.
     */
    if (node->disk_is == CHECKER_AS_IT_WAS && digest_of(node->disk) != node->digest) {
        node->disk_is = CHECKER_SET_BACK_UNSEEN;
        node->hidden = node->digest;
        node->world->stats.flips_set_back++;
    } else if (is_first) {
        node->world->stats.flips_harmless++;
    }
}

/* ---- Whether a node can notice that its store was set back. ---- */

/* What a store tells about that. */
struct look {
    const struct world_node *node;
    const struct gossip_side *side;
    uint8_t fingerprint[GOSSIP_HASH_SIZE];
    bool is_marked; /* The store is marked as a backup, or evidence was found before. */
    bool is_moved;
    bool has_epoch;
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint64_t boot;
    uint64_t have;    /* The last seq of the author that it writes as. */
    bool knows_epoch; /* The store has an author with the epoch of the side file. */
};

static int look_at(void *context, const struct gossip_record *record)
{
    struct look *look = context;
    const struct gossip_meta_record *meta = &record->as.meta;
    const struct gossip_author_record *author = &record->as.author;

    if (record->kind == GOSSIP_RECORD_META && meta->bytes == nullptr) {
        look->is_marked =
            look->is_marked ||
            ((strcmp(meta->name, "backup") == 0 || strcmp(meta->name, "evidence") == 0) &&
             meta->number != 0);
        if (strcmp(meta->name, "boot") == 0)
            look->boot = meta->number;
    } else if (record->kind == GOSSIP_RECORD_META && strcmp(meta->name, "epoch") == 0 &&
               meta->size == GOSSIP_EPOCH_SIZE) {
        memcpy(look->epoch, meta->bytes, GOSSIP_EPOCH_SIZE);
        look->has_epoch = true;
    } else if (record->kind == GOSSIP_RECORD_META && strcmp(meta->name, "place") == 0 &&
               meta->size == GOSSIP_HASH_SIZE) {
        look->is_moved = fingerprint_compare(meta->bytes, look->fingerprint) == FINGERPRINT_OTHER;
    } else if (record->kind == GOSSIP_RECORD_AUTHOR &&
               memcmp(author->key, look->node->identity->key, GOSSIP_KEY_SIZE) == 0) {
        if (look->has_epoch && memcmp(author->epoch, look->epoch, GOSSIP_EPOCH_SIZE) == 0)
            look->have = author->have;
        look->knows_epoch =
            look->knows_epoch || (look->side != nullptr &&
                                  memcmp(author->epoch, look->side->epoch, GOSSIP_EPOCH_SIZE) == 0);
    }
    return GOSSIP_OK;
}

int world_find_evidence(struct world_node *node, bool *ret_any)
{
    struct gossip_store *store = node->store;
    struct gossip_side side;
    struct look look = {.node = node, .side = &side};
    int has_side = store->ops->read_side(store, &side);
    int error = store->ops->fingerprint(store, look.fingerprint);

    if (has_side != GOSSIP_OK)
        look.side = nullptr;
    if (error >= 0)
        error = store->ops->load(store, look_at, &look);
    if (error < 0)
        return error;
    *ret_any = look.is_marked || look.is_moved || has_side == GOSSIP_ERR_DAMAGED ||
               (has_side == GOSSIP_ERR_NOT_FOUND && look.have > 0) ||
               (has_side == GOSSIP_OK && (side.boot > look.boot || !look.knows_epoch));
    return has_side == GOSSIP_OK || has_side == GOSSIP_ERR_NOT_FOUND ||
                   has_side == GOSSIP_ERR_DAMAGED
               ? GOSSIP_OK
               : has_side;
}
