#include "gossip/format/packing.h"

#include <assert.h>
#include <protobuf-c/protobuf-c.h>

#include "gossip/format/canonical.h"

enum { ARENA_ALIGNMENT = _Alignof(struct wire_arena) };

static void *arena_alloc(void *context, size_t size)
{
    struct wire_arena *arena = context;
    size_t padding = -size % ARENA_ALIGNMENT;
    void *memory;

    if (arena->allocations == GOSSIP_ARENA_ALLOCATIONS ||
        size > sizeof(arena->memory) - arena->used ||
        padding > sizeof(arena->memory) - arena->used - size)
        return NULL;
    memory = arena->memory + arena->used;
    arena->used += size + padding;
    arena->allocations++;
    return memory;
}

/* Nothing is freed singly: the next use of the arena overwrites everything. */
static void arena_free(void *context, void *memory)
{
    (void)context;
    (void)memory;
}

void *message_unpack(struct wire_arena *arena, const ProtobufCMessageDescriptor *message,
                     const uint8_t *data, size_t size)
{
    ProtobufCAllocator allocator = {arena_alloc, arena_free, arena};

    arena->used = 0;
    arena->allocations = 0;
    if (size == 0 || !canonical_check(message, data, size))
        return NULL;
    return protobuf_c_message_unpack(message, &allocator, size, data);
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
