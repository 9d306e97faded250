/*
 * Checks that a protobuf message is in its only allowed form. protobuf-c alone accepts many forms
 * of one message: it takes the last of a repeated field, skips unknown fields and shortens long
 * varints. This check runs first and refuses all forms but one. It reads the list of fields from
 * the descriptors of protobuf-c.
 */
#ifndef GOSSIP_CANONICAL_H
#define GOSSIP_CANONICAL_H

#include <stddef.h>
#include <stdint.h>

struct ProtobufCMessageDescriptor;

/* Whether data is exactly one message of this kind: fields in ascending order, each at most once
 * unless it is repeated, no required field missing, no unknown field, and only shortest varints. */
bool canonical_check(const struct ProtobufCMessageDescriptor *message, const uint8_t *data,
                     size_t size);

#endif
