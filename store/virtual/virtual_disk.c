#include "store/virtual/virtual_disk.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/gossip.h"
#include "store/observer/file.h"
#include "store/sqlite/sqlite.h"
#include "store/virtual/virtual_operations.h"

struct image_file {
    char name[VIRTUAL_NAME_SIZE];
    uint64_t inode;
    uint8_t *bytes;
    uint64_t size;
};

struct virtual_disk_image {
    struct image_file files[VIRTUAL_NAMES_MAX];
    size_t count;
};

struct virtual_disk *virtual_disk_create(uint64_t seed)
{
    struct virtual_disk *disk = calloc(1, sizeof(*disk));

    if (disk == nullptr)
        return nullptr;
    disk->lots.state = seed;
    disk->seed = seed;
    disk->machine = seed;
    disk->room = UINT64_MAX;
    disk->vfs = virtual_vfs_create(disk, nullptr);
    if (disk->vfs == nullptr) {
        free(disk);
        return nullptr;
    }
    disk->system = (struct file_system){&virtual_operations, virtual_vfs_name(disk->vfs)};
    return disk;
}

void virtual_disk_set_machine(struct virtual_disk *disk, uint64_t id, uint64_t host)
{
    disk->machine = id;
    disk->host = host;
}

static void assert_closed(const struct virtual_disk *disk)
{
    for (size_t i = 0; i < VIRTUAL_LOCKS_MAX; i++)
        assert(disk->locks[i][0] == '\0');
    for (const struct virtual_file *file = disk->files.first; file != nullptr; file = file->next)
        assert(file->opened == 0);
}

void virtual_disk_destroy(struct virtual_disk *disk)
{
    if (disk == nullptr)
        return;
    assert_closed(disk);
    virtual_vfs_destroy(disk->vfs);
    virtual_files_clear(&disk->files);
    free(disk);
}

int virtual_disk_open_store(struct virtual_disk *disk, const char *name,
                            enum gossip_sqlite_mode mode, char *ret_explanation, size_t size,
                            struct gossip_store **ret_store)
{
    assert(strlen(name) <= VIRTUAL_STORE_NAME_MAX);
    return sqlite_store_open(&disk->system, name, mode, ret_explanation, size, ret_store);
}

int virtual_disk_remove_store(struct virtual_disk *disk, const char *name, char *ret_explanation,
                              size_t size)
{
    return sqlite_store_remove(&disk->system, name, ret_explanation, size);
}

int virtual_disk_open_file(struct virtual_disk *disk, const char *name, enum gossip_file_mode mode,
                           char *ret_explanation, size_t size, struct gossip_store **ret_store)
{
    assert(strlen(name) <= VIRTUAL_STORE_NAME_MAX);
    return file_store_open(&disk->system, name, mode, ret_explanation, size, ret_store);
}

int virtual_disk_remove_file(struct virtual_disk *disk, const char *name, char *ret_explanation,
                             size_t size)
{
    return file_store_remove(&disk->system, name, ret_explanation, size);
}

int virtual_disk_salvage(struct virtual_disk *disk, const char *name, gossip_record_visit *visit,
                         void *context, struct gossip_salvaged *ret_salvaged)
{
    return sqlite_store_salvage(&disk->system, name, visit, context, ret_salvaged);
}

/* ---- Faults. ---- */

void virtual_disk_crash(struct virtual_disk *disk)
{
    disk->crashed = true;
}

void virtual_disk_crash_at(struct virtual_disk *disk, uint64_t operation)
{
    disk->crash_at = operation == 0 ? 0 : disk->operations + operation;
}

bool virtual_disk_is_crashed(const struct virtual_disk *disk)
{
    return disk->crashed;
}

void virtual_disk_restart(struct virtual_disk *disk, enum virtual_damage damage)
{
    assert_closed(disk);
    virtual_files_restart(&disk->files, damage, &disk->lots, &disk->stats);
    disk->stats.crashes[damage]++;
    disk->crashed = false;
    disk->crash_at = 0;
}

void virtual_disk_fail(struct virtual_disk *disk, enum virtual_operation operation, uint64_t number,
                       uint64_t count)
{
    assert(number > 0 || count == 0);
    disk->failures[operation] = (struct virtual_failure){count == 0 ? 0 : number - 1, count};
}

void virtual_disk_set_room(struct virtual_disk *disk, uint64_t bytes)
{
    disk->room = bytes;
}

uint64_t virtual_disk_used(const struct virtual_disk *disk)
{
    return virtual_files_used(&disk->files);
}

void virtual_disk_set_delay(struct virtual_disk *disk, enum virtual_operation operation,
                            uint32_t ms)
{
    disk->delays[operation] = ms;
}

uint64_t virtual_disk_delay(const struct virtual_disk *disk)
{
    return disk->delay;
}

uint64_t virtual_disk_take_delay(struct virtual_disk *disk)
{
    uint64_t delay = disk->delay;

    disk->delay = 0;
    return delay;
}

bool virtual_disk_flip(struct virtual_disk *disk, const char *name, uint64_t offset, unsigned bit)
{
    struct virtual_file *file = virtual_files_find(&disk->files, name);

    assert(bit < 8);
    if (file == nullptr || offset >= file->shown.size)
        return false;
    file->shown.bytes[offset] ^= (uint8_t)(1u << bit);
    if (offset < file->durable.size && file->durable.bytes != file->shown.bytes)
        file->durable.bytes[offset] ^= (uint8_t)(1u << bit);
    disk->stats.flipped++;
    return true;
}

/* ---- Images. ---- */

static bool add_to_image(struct virtual_disk_image *image, const struct virtual_name *name,
                         const struct virtual_content *content)
{
    struct image_file *file = &image->files[image->count++];

    memcpy(file->name, name->text, strlen(name->text) + 1);
    file->inode = name->file->inode;
    file->size = content->size;
    file->bytes =
        malloc((size_t)content->size + 1); /* One more, so that no size is of no memory. */
    if (file->bytes == nullptr)
        return false;
    if (content->size > 0)
        memcpy(file->bytes, content->bytes, (size_t)content->size);
    return true;
}

struct virtual_disk_image *virtual_disk_copy(const struct virtual_disk *disk, bool durable_only)
{
    const struct virtual_directory *directory =
        durable_only ? &disk->files.durable : &disk->files.shown;
    struct virtual_disk_image *image = calloc(1, sizeof(*image));

    for (size_t i = 0; i < directory->count && image != nullptr; i++) {
        const struct virtual_name *name = &directory->names[i];

        if (!add_to_image(image, name, durable_only ? &name->file->durable : &name->file->shown)) {
            virtual_disk_image_destroy(image);
            image = nullptr;
        }
    }
    return image;
}

void virtual_disk_image_destroy(struct virtual_disk_image *image)
{
    if (image == nullptr)
        return;
    for (size_t i = 0; i < image->count; i++)
        free(image->files[i].bytes);
    free(image);
}

/* Which file each of an image's becomes. */
enum way_back {
    AS_THEN,   /* The same as when the image was made, as of a machine that is set back. */
    AS_NOW,    /* The same as is there under its name: it is written over. */
    AS_OTHERS, /* A new one. */
};

static void set_inode(struct virtual_files *files, const char *name, uint64_t inode)
{
    virtual_files_find(files, name)->inode = inode;
    if (files->inodes < inode)
        files->inodes = inode;
}

/* kept: the file that stays as it is; NULL: none. */
static bool restore(struct virtual_disk *disk, const struct virtual_disk_image *image,
                    enum way_back way, const char *kept)
{
    struct virtual_files files = {.inodes = disk->files.inodes};
    const struct virtual_file *left =
        kept == nullptr ? nullptr : virtual_files_find(&disk->files, kept);
    bool is_whole =
        left == nullptr || virtual_files_put(&files, kept, left->shown.bytes, left->shown.size);

    assert_closed(disk);
    if (left != nullptr && is_whole)
        set_inode(&files, kept, left->inode);
    for (size_t i = 0; i < image->count && is_whole; i++) {
        const struct image_file *file = &image->files[i];
        const struct virtual_file *there = virtual_files_find(&disk->files, file->name);

        if (kept != nullptr && strcmp(file->name, kept) == 0)
            continue;
        is_whole = virtual_files_put(&files, file->name, file->bytes, file->size);
        if (is_whole && way == AS_THEN)
            set_inode(&files, file->name, file->inode);
        else if (is_whole && way == AS_NOW && there != nullptr)
            set_inode(&files, file->name, there->inode);
    }
    if (!is_whole) {
        virtual_files_clear(&files);
        return false;
    }
    virtual_files_clear(&disk->files);
    disk->files = files;
    return true;
}

bool virtual_disk_restore(struct virtual_disk *disk, const struct virtual_disk_image *image)
{
    return restore(disk, image, AS_THEN, nullptr);
}

bool virtual_disk_restore_but(struct virtual_disk *disk, const struct virtual_disk_image *image,
                              const char *kept)
{
    return restore(disk, image, AS_NOW, kept);
}

bool virtual_disk_copy_over(struct virtual_disk *disk, const struct virtual_disk_image *image)
{
    return restore(disk, image, AS_NOW, nullptr);
}

bool virtual_disk_copy_back(struct virtual_disk *disk, const struct virtual_disk_image *image)
{
    return restore(disk, image, AS_OTHERS, nullptr);
}

int virtual_disk_back_up(struct virtual_disk *disk, struct gossip_store *store,
                         struct virtual_disk_image **ret_image)
{
    struct virtual_name name = {.text = "backup.db"};
    struct virtual_disk_image *image = calloc(1, sizeof(*image));
    uint64_t room = disk->room;
    int result;

    disk->room = UINT64_MAX;
    result = image == nullptr ? GOSSIP_ERR_NOMEM : store->ops->backup_begin(store, name.text);
    while (result == 0)
        result = store->ops->backup_step(store);
    disk->room = room;
    name.file = virtual_files_find(&disk->files, name.text);
    if (result > 0 && !add_to_image(image, &name, &name.file->shown))
        result = GOSSIP_ERR_NOMEM;
    /* The copy stands for one on another volume. So what a failed one has left goes too. */
    for (size_t i = disk->files.shown.count; i-- > 0;) {
        struct virtual_name left = disk->files.shown.names[i];

        if (strncmp(left.text, name.text, strlen(name.text)) == 0 &&
            virtual_files_delete(&disk->files, left.text) == 0)
            virtual_files_sync(&disk->files, nullptr);
    }
    if (result < 0) {
        virtual_disk_image_destroy(image);
        return result;
    }
    *ret_image = image;
    return GOSSIP_OK;
}

bool virtual_disk_add(struct virtual_disk *disk, const struct virtual_disk_image *image,
                      const char *name)
{
    return virtual_files_put(&disk->files, name, image->files[0].bytes, image->files[0].size);
}

bool virtual_disk_remove(struct virtual_disk *disk, const char *name)
{
    assert_closed(disk);
    if (virtual_files_find(&disk->files, name) == nullptr ||
        virtual_files_delete(&disk->files, name) != 0)
        return false;
    virtual_files_sync(&disk->files, nullptr);
    return true;
}

bool virtual_disk_cut(struct virtual_disk *disk, const char *name, uint64_t size)
{
    struct virtual_file *file = virtual_files_find(&disk->files, name);

    assert_closed(disk);
    if (file == nullptr || file->shown.size <= size ||
        virtual_files_truncate(&disk->files, file, size) != 0)
        return false;
    virtual_files_sync(&disk->files, file);
    return true;
}

/* ---- What is to be seen. ---- */

bool virtual_disk_is_unsynced(const struct virtual_disk *disk, const char *name)
{
    return virtual_files_are_unsynced(&disk->files, name);
}

uint64_t virtual_disk_operations(const struct virtual_disk *disk)
{
    return disk->operations;
}

uint64_t virtual_disk_size(const struct virtual_disk *disk, const char *name)
{
    const struct virtual_file *file = virtual_files_find(&disk->files, name);

    return file == nullptr ? 0 : file->shown.size;
}

uint64_t virtual_disk_hash(const struct virtual_disk *disk)
{
    return virtual_files_hash(&disk->files);
}

void virtual_disk_stats(const struct virtual_disk *disk, struct virtual_disk_stats *ret_stats)
{
    *ret_stats = disk->stats;
}
