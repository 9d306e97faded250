#include "gossip/format/canonical.h"

#include <assert.h>
#include <protobuf-c/protobuf-c.h>

#include "gossip/base/bytes.h"
#include "gossip/limits.h"

static bool walk_message(const ProtobufCMessageDescriptor *message, const uint8_t *data,
                         size_t size, unsigned levels);

/* Reads a length and that many bytes. Returns the bytes, or NULL on an error. */
static const uint8_t *walk_bytes(struct reader *reader, size_t *ret_size)
{
    uint64_t size = read_varint(reader);

    if (reader->failed || size > reader->size - reader->offset)
        return nullptr;
    *ret_size = (size_t)size;
    return read_bytes(reader, *ret_size);
}

/* levels: how many more levels of messages may be nested in this one. */
static bool walk_value(const ProtobufCFieldDescriptor *field, uint8_t wire_type,
                       struct reader *reader, unsigned levels)
{
    const uint8_t *data;
    size_t size;

    switch (field->type) {
    case PROTOBUF_C_TYPE_BOOL:
        return wire_type == PROTOBUF_C_WIRE_TYPE_VARINT && read_varint(reader) <= 1 &&
               !reader->failed;
    case PROTOBUF_C_TYPE_UINT32:
        return wire_type == PROTOBUF_C_WIRE_TYPE_VARINT && read_varint(reader) <= UINT32_MAX &&
               !reader->failed;
    case PROTOBUF_C_TYPE_UINT64:
        if (wire_type != PROTOBUF_C_WIRE_TYPE_VARINT)
            return false;
        read_varint(reader);
        return !reader->failed;
    case PROTOBUF_C_TYPE_FIXED64:
        return wire_type == PROTOBUF_C_WIRE_TYPE_64BIT && read_bytes(reader, 8) != nullptr;
    case PROTOBUF_C_TYPE_BYTES:
        return wire_type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED &&
               walk_bytes(reader, &size) != nullptr;
    case PROTOBUF_C_TYPE_MESSAGE:
        if (wire_type != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED)
            return false;
        data = walk_bytes(reader, &size);
        return data != nullptr && levels > 0 &&
               walk_message((const ProtobufCMessageDescriptor *)field->descriptor, data, size,
                            levels - 1);
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_FIXED32:
    case PROTOBUF_C_TYPE_FLOAT:
    case PROTOBUF_C_TYPE_DOUBLE:
    case PROTOBUF_C_TYPE_ENUM:
    case PROTOBUF_C_TYPE_STRING:
        break;
    }
    assert(false); /* wire.proto uses a type that is not handled here. */
    return false;
}

static bool walk_message(const ProtobufCMessageDescriptor *message, const uint8_t *data,
                         size_t size, unsigned levels)
{
    struct reader reader = {data, size, 0, false};
    unsigned next = 0; /* Index of the next field that may come. Descriptors ascend by number. */

    while (reader.offset < reader.size) {
        uint64_t tag = read_varint(&reader);

        if (reader.failed)
            return false;
        while (next < message->n_fields && message->fields[next].id < tag >> 3) {
            if (message->fields[next].label == PROTOBUF_C_LABEL_REQUIRED)
                return false; /* A required field is missing. */
            next++;
        }
        if (next == message->n_fields || message->fields[next].id != tag >> 3)
            return false; /* The field is unknown, out of order or repeated. */
        if (!walk_value(&message->fields[next], tag & 7, &reader, levels))
            return false;
        if (message->fields[next].label != PROTOBUF_C_LABEL_REPEATED)
            next++;
    }
    while (next < message->n_fields && message->fields[next].label != PROTOBUF_C_LABEL_REQUIRED)
        next++;
    return next == message->n_fields;
}

bool canonical_check(const struct ProtobufCMessageDescriptor *message, const uint8_t *data,
                     size_t size)
{
    return walk_message(message, data, size, GOSSIP_MESSAGE_DEPTH - 1);
}
