#include "gossip/format/packing.h"

#include <assert.h>
#include <protobuf-c/protobuf-c.h>

#include "gossip/format/canonical.h"

constexpr int ARENA_ALIGNMENT = alignof(struct wire_arena);

/* An arena of either size. */
struct space {
    uint8_t *memory;
    size_t size;
    struct wire_usage *usage;
};

static void *arena_alloc(void *context, size_t size)
{
    const struct space *space = context;
    struct wire_usage *usage = space->usage;
    size_t left = space->size - usage->used;
    size_t padding = -size % ARENA_ALIGNMENT;
    void *memory;

    if (usage->allocations == GOSSIP_ARENA_ALLOCATIONS || size > left || padding > left - size)
        return nullptr;
    memory = space->memory + usage->used;
    usage->used += size + padding;
    usage->allocations++;
    return memory;
}

/* Nothing is freed singly: the next use of the arena overwrites everything. */
static void arena_free(void *, void *)
{
}

static void *unpack(struct space space, const ProtobufCMessageDescriptor *message,
                    const uint8_t *data, size_t size)
{
    ProtobufCAllocator allocator = {arena_alloc, arena_free, &space};

    *space.usage = (struct wire_usage){};
    if (size == 0 || !canonical_check(message, data, size))
        return nullptr;
    return protobuf_c_message_unpack(message, &allocator, size, data);
}

void *message_unpack(struct wire_arena *arena, const ProtobufCMessageDescriptor *message,
                     const uint8_t *data, size_t size)
{
    return unpack((struct space){arena->memory, sizeof(arena->memory), &arena->usage}, message,
                  data, size);
}

void *record_unpack(struct record_arena *arena, const ProtobufCMessageDescriptor *message,
                    const uint8_t *data, size_t size)
{
    return unpack((struct space){arena->memory, sizeof(arena->memory), &arena->usage}, message,
                  data, size);
}

size_t message_pack(const ProtobufCMessage *message, uint8_t *buffer, size_t capacity)
{
    size_t size = protobuf_c_message_get_packed_size(message);

    if (size > capacity)
        return 0;
    if (size > 0)
        protobuf_c_message_pack(message, buffer);
    assert(size == 0 || canonical_check(message->descriptor, buffer, size));
    return size;
}
