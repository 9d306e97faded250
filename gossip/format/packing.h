/*
 * Has protobuf-c read and write any message: only in its canonical form, and in a fixed arena.
 */
#ifndef GOSSIP_PACKING_H
#define GOSSIP_PACKING_H

#include "gossip/format/wire.h"

struct ProtobufCMessage;
struct ProtobufCMessageDescriptor;

/* Returns NULL if data is not exactly one message in canonical form, or is too large. An empty
 * message is refused too: it says nothing, and the size 0 of its encoding means that there was no
 * room. */
void *message_unpack(struct wire_arena *arena, const struct ProtobufCMessageDescriptor *message,
                     const uint8_t *data, size_t size);
void *record_unpack(struct record_arena *arena, const struct ProtobufCMessageDescriptor *message,
                    const uint8_t *data, size_t size);

/* Returns the size of the encoding; 0 if there is no room. */
size_t message_pack(const struct ProtobufCMessage *message, uint8_t *buffer, size_t capacity);

#endif
