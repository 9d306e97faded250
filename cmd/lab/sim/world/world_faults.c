/* Faults and changes of disks and addresses. */
#include "cmd/lab/sim/world/world_state.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

static const char *const damage_names[VIRTUAL_DAMAGES] = {
    [VIRTUAL_DAMAGE_NONE] = "the process alone",
    [VIRTUAL_DAMAGE_LOST] = "unsynced writes lost",
    [VIRTUAL_DAMAGE_TORN] = "unsynced writes torn",
    [VIRTUAL_DAMAGE_SHUFFLED] = "unsynced writes reordered",
};

const char *world_damage_name(enum virtual_damage damage)
{
    return damage_names[damage];
}

void world_crash_at(struct world *world, unsigned number, uint64_t operation,
                    enum virtual_damage damage)
{
    struct world_node *node = &world->nodes[number];

    if (node->disk == nullptr || virtual_disk_is_crashed(node->disk))
        return;
    virtual_disk_crash_at(node->disk, operation);
    node->damage = damage;
    world_narrate(world, "n%u will lose power at file operation %" PRIu64 ": %s", number + 1,
                  operation, world_damage_name(damage));
}

void world_fail_disk(struct world *world, unsigned number, enum virtual_operation operation,
                     uint64_t nth, uint64_t count)
{
    struct world_node *node = &world->nodes[number];

    if (node->disk == nullptr)
        return;
    virtual_disk_fail(node->disk, operation, nth, count);
    if (count == 0) {
        node->faulted &= ~(1U << operation);
        return;
    }
    node->faulted |= 1U << operation;
    world_narrate(world, "the disk of n%u will fail: kind %d, number %" PRIu64 ", times %" PRIu64,
                  number + 1, (int)operation, nth, count);
}

void world_fill_disk(struct world *world, unsigned number, uint64_t bytes)
{
    struct world_node *node = &world->nodes[number];

    if (node->disk == nullptr)
        return;
    node->is_short_of_room = bytes != UINT64_MAX;
    node->room = bytes;
    node->is_filled = bytes != UINT64_MAX || node->is_filled;
    virtual_disk_set_room(node->disk,
                          bytes == UINT64_MAX ? UINT64_MAX : virtual_disk_used(node->disk) + bytes);
    if (bytes == UINT64_MAX)
        world_narrate(world, "the disk of n%u has room again", number + 1);
    else
        world_narrate(world, "the disk of n%u has %" PRIu64 " bytes left", number + 1, bytes);
}

void world_slow_disk(struct world *world, unsigned number, uint32_t sync_ms)
{
    struct world_node *node = &world->nodes[number];

    if (node->disk == nullptr)
        return;
    virtual_disk_set_delay(node->disk, VIRTUAL_SYNC, sync_ms);
    world_narrate(world, "a sync of the disk of n%u takes %" PRIu32 " ms", number + 1, sync_ms);
}

void world_backup(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    if (node->disk == nullptr || node->state != WORLD_DOWN)
        return;
    world_mend_crash(node);
    virtual_disk_image_destroy(node->backup);
    node->backup = virtual_disk_copy(node->disk, false);
    if (node->backup == nullptr)
        room_give_up();
    node->is_backup_flipped = node->is_flipped;
    if (world_checker_of(node) != nullptr)
        checker_backed_up(world->checker, number);
    world->stats.backups++;
    world_narrate(world, "n%u is backed up", number + 1);
}

int world_open_files(struct world_node *node, struct gossip_store **ret_store)
{
    if (node->disk == nullptr || node->is_observer)
        return GOSSIP_ERR_NOT_FOUND;
    world_mend_crash(node);
    return virtual_disk_open_store(node->disk, WORLD_STORE_NAME, GOSSIP_SQLITE_OPEN, nullptr, 0,
                                   ret_store);
}

int world_back_up_store(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];
    struct gossip_store *store = node->disk == nullptr || node->is_observer ? nullptr : node->store;
    struct virtual_disk_image *image;
    int error = store != nullptr ? GOSSIP_OK : world_open_files(node, &store);

    if (error < 0)
        return error;
    error = virtual_disk_back_up(node->disk, store, &image);
    if (store != node->store)
        store->ops->close(store);
    if (error < 0)
        return error;
    virtual_disk_image_destroy(node->store_backup);
    node->store_backup = image;
    if (world_checker_of(node) != nullptr)
        checker_backed_up(world->checker, number);
    world->stats.backups++;
    world_narrate(world, "the store of n%u is backed up", number + 1);
    return GOSSIP_OK;
}

int world_restore_store(struct world *world, unsigned number)
{
    static const char *const names[] = {WORLD_STORE_NAME, WORLD_STORE_NAME "-wal", WORLD_SIDE_NAME,
                                        WORLD_STORE_NAME "-journal", WORLD_STORE_NAME ".marker"};
    struct world_node *node = &world->nodes[number];

    if (node->store_backup == nullptr || node->state != WORLD_DOWN)
        return node->store_backup == nullptr ? GOSSIP_ERR_NOT_FOUND : GOSSIP_ERR_LOCKED;
    world_mend_crash(node);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        virtual_disk_remove(node->disk, names[i]);
    if (!virtual_disk_add(node->disk, node->store_backup, WORLD_STORE_NAME))
        room_give_up();
    node->disk_is = CHECKER_SET_BACK_SEEN;
    node->is_flipped = false;
    memset(node->joined, 0, sizeof(node->joined));
    world->stats.copied_back++;
    world_narrate(world, "the store of n%u is restored", number + 1);
    return GOSSIP_OK;
}

enum way_back {
    IN_PLACE,
    WITHOUT_REBOOT,
    WRITTEN_OVER,
    DATABASE_ALONE,
    OTHER_FILES,
};

static bool put_back(struct world_node *node, enum way_back way)
{
    switch (way) {
    case IN_PLACE:
    case WITHOUT_REBOOT:
        node->world->stats.restored++;
        return virtual_disk_restore(node->disk, node->backup);
    case WRITTEN_OVER:
        node->world->stats.copied_over++;
        return virtual_disk_copy_over(node->disk, node->backup);
    case DATABASE_ALONE:
        node->world->stats.restored_databases++;
        if (!virtual_disk_restore_but(node->disk, node->backup, WORLD_SIDE_NAME))
            return false;
        /* A store refuses a side file without a database. Its user would move that file away. */
        if (virtual_disk_size(node->disk, WORLD_STORE_NAME) == 0)
            virtual_disk_remove(node->disk, WORLD_SIDE_NAME);
        return true;
    case OTHER_FILES:
        break;
    }
    node->world->stats.copied_back++;
    return virtual_disk_copy_back(node->disk, node->backup);
}

static bool set_back(struct world *world, unsigned number, enum way_back way)
{
    static const char *const words[] = {"", ", without a reboot", ", written over its files",
                                        ", but for its side file", ", in other files"};
    struct world_node *node = &world->nodes[number];

    if (node->backup == nullptr || node->state != WORLD_DOWN)
        return false;
    world_mend_crash(node);
    if (!put_back(node, way))
        room_give_up();
    /* A node notices that its files are new ones, if the store held anything. In the other cases
     * judge_disk() finds out at the next start whether it can notice. */
    node->disk_is = way == OTHER_FILES ? CHECKER_SET_BACK_SEEN : CHECKER_SET_BACK_UNSEEN;
    node->reboots += way == IN_PLACE;
    node->is_flipped = node->is_backup_flipped;
    node->is_restored = node->is_restored || way <= WRITTEN_OVER;
    memset(node->joined, 0, sizeof(node->joined));
    world_narrate(world, "n%u is set back to its backup%s", number + 1, words[way]);
    return true;
}

bool world_restore(struct world *world, unsigned number)
{
    return set_back(world, number, IN_PLACE);
}

bool world_roll_back(struct world *world, unsigned number)
{
    return set_back(world, number, WITHOUT_REBOOT);
}

bool world_copy_over(struct world *world, unsigned number)
{
    return set_back(world, number, WRITTEN_OVER);
}

bool world_restore_database(struct world *world, unsigned number)
{
    return set_back(world, number, DATABASE_ALONE);
}

bool world_copy_back(struct world *world, unsigned number)
{
    return set_back(world, number, OTHER_FILES);
}

unsigned world_clone(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];
    struct virtual_disk_image *image;
    struct world_node *clone;

    if (node->disk == nullptr || node->is_observer || node->state != WORLD_DOWN ||
        world->count == world->options.nodes_max)
        return UINT_MAX;
    world_mend_crash(node);
    clone = world_add_node(world, node->identity);
    image = virtual_disk_copy(node->disk, false);
    if (image == nullptr || !virtual_disk_restore(clone->disk, image))
        room_give_up();
    virtual_disk_image_destroy(image);
    clone->disk_is = CHECKER_SET_BACK_SEEN;
    clone->is_flipped = node->is_flipped;
    clone->is_copy = true;
    clone->has_cluster_key = node->has_cluster_key;
    clone->inviter = node->inviter;
    clone->has_double = true;
    node->has_double = true;
    if (world_checker_of(clone) != nullptr)
        checker_cloned(world->checker, clone->number, number);
    world->stats.clones++;
    world_narrate(world, "n%u is a clone of n%u", clone->number + 1, number + 1);
    return clone->number;
}

void world_introduce(struct world *world, unsigned number, unsigned other)
{
    struct world_node *node = &world->nodes[number];

    assert(node->introduced_count < INTRODUCED_MAX);
    node->introduced[node->introduced_count++] = other;
}

struct gossip_address world_next_address(const struct world *world, unsigned number)
{
    struct gossip_address address = world->nodes[number].address;

    address.ip[13]++;
    return address;
}

void world_relocate(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    node->address = world_next_address(world, number);
    if (node->transport != nullptr)
        virtual_network_rebind(world->network, number, &node->address);
    world_note_move(node);
    world->stats.moves++;
    world_narrate(world, "n%u moves to another network", number + 1);
    if (number < JOINS)
        world_tell_names(world);
}

void world_set_nat(struct world *world, unsigned number, uint32_t timeout_ms)
{
    virtual_network_set_nat(world->network, number, timeout_ms);
    world_narrate(world, "n%u is behind a NAT of %" PRIu32 " ms", number + 1, timeout_ms);
}
