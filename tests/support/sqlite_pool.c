/*
 * An allocator for SQLite's small blocks, for virtual worlds under AddressSanitizer. One thread
 * only.
 *
 * Opening a store takes thousands of such blocks. The sanitizer's own allocator would spend half of
 * a test on them, and they would push our freed blocks out of its quarantine.
 *
 * The sanitizer still sees an access past a block or to a freed one, since both are poisoned. A
 * block that is left at the exit ends the program. The report does not say who allocated the block:
 * for that, set GOSSIP_TEST_NO_POOL=1.
 */
#include <err.h>
#include <sanitizer/asan_interface.h>
#include <sqlite3.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* Block headers are poisoned, so functions that use them need this. */
#define UNCHECKED __attribute__((no_sanitize("address")))

constexpr int STEP = 32;
constexpr int BLOCK_MAX = 4608; /* A page of the database, with SQLite's notes on it. */
/* Freed blocks of one size that wait before the first is used again. */
constexpr int QUARANTINE = 32;
constexpr int POOL_SIZE = 64 << 20;

struct header {
    struct header *next; /* Of a freed block: the one that was freed after it. */
    int size;
    bool is_free;
};

struct queue {
    struct header *first;
    struct header *last;
    size_t count;
};

static struct {
    sqlite3_mem_methods usual; /* For large blocks, and when the pool is full. */
    uint8_t *bytes;
    size_t used;
    size_t blocks_out;
    struct queue freed[BLOCK_MAX / STEP + 1];
} pool;

static size_t steps_of(int size)
{
    return ((size_t)size + STEP - 1) / STEP;
}

/* NULL for a block of the usual allocator. */
static struct header *header_of(void *block)
{
    return (uintptr_t)block - (uintptr_t)pool.bytes < POOL_SIZE ? (struct header *)block - 1
                                                                : nullptr;
}

UNCHECKED static struct header *take(size_t steps)
{
    struct queue *queue = &pool.freed[steps];
    struct header *header = queue->first;
    size_t size = STEP + steps * STEP;

    if (queue->count > QUARANTINE) {
        queue->first = header->next;
        queue->count--;
        return header;
    }
    if (pool.used + size + STEP > POOL_SIZE)
        return nullptr;
    ASAN_POISON_MEMORY_REGION(pool.bytes + pool.used, size + STEP);
    header = (struct header *)(pool.bytes + pool.used + STEP) - 1;
    pool.used += size;
    return header;
}

UNCHECKED static void *pool_malloc(int size)
{
    struct header *header = size <= BLOCK_MAX ? take(steps_of(size)) : nullptr;

    if (header == nullptr)
        return pool.usual.xMalloc(size);
    header->size = size;
    header->is_free = false;
    pool.blocks_out++;
    ASAN_UNPOISON_MEMORY_REGION(header + 1, (size_t)size);
    return header + 1;
}

UNCHECKED static void pool_free(void *block)
{
    struct header *header = header_of(block);
    struct queue *queue;

    if (header == nullptr) {
        pool.usual.xFree(block);
        return;
    }
    if (header->is_free) {
        warnx("a block of SQLite is freed twice; GOSSIP_TEST_NO_POOL=1 tells where");
        abort();
    }
    header->is_free = true;
    pool.blocks_out--;
    ASAN_POISON_MEMORY_REGION(block, (size_t)header->size);
    queue = &pool.freed[steps_of(header->size)];
    *(queue->count++ == 0 ? &queue->first : &queue->last->next) = header;
    queue->last = header;
}

UNCHECKED static int pool_size(void *block)
{
    const struct header *header = header_of(block);

    return header == nullptr ? pool.usual.xSize(block) : header->size;
}

static void *pool_realloc(void *old, int size)
{
    int old_size = pool_size(old);
    void *block = pool_malloc(size);

    if (block != nullptr) {
        memcpy(block, old, (size_t)(size < old_size ? size : old_size));
        pool_free(old);
    }
    return block;
}

__attribute__((constructor)) static void install(void)
{
    sqlite3_mem_methods methods;

    if (getenv("GOSSIP_TEST_NO_POOL") != nullptr)
        return;
    pool.bytes =
        mmap(nullptr, POOL_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (pool.bytes == MAP_FAILED)
        err(EXIT_FAILURE, "no pool for SQLite");
    sqlite3_config(SQLITE_CONFIG_GETMALLOC, &pool.usual);
    methods = pool.usual;
    methods.xMalloc = pool_malloc;
    methods.xFree = pool_free;
    methods.xRealloc = pool_realloc;
    methods.xSize = pool_size;
    if (sqlite3_config(SQLITE_CONFIG_MALLOC, &methods) != SQLITE_OK)
        errx(EXIT_FAILURE, "SQLite does not take the pool");
}

__attribute__((destructor)) static void check_for_leaks(void)
{
    sqlite3_shutdown();
    if (pool.blocks_out > 0) {
        warnx("%zu blocks of SQLite were not freed; GOSSIP_TEST_NO_POOL=1 tells which",
              pool.blocks_out);
        abort();
    }
}
