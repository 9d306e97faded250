/*
 * UTF-8 (RFC 3629).
 */
#ifndef GOSSIP_UTF8_H
#define GOSSIP_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* Decodes the first code point. Returns its length in bytes; 0 if there is no valid one. */
size_t utf8_decode(const uint8_t *data, size_t size, uint32_t *ret_point);

bool utf8_is_valid(const void *data, size_t size);

#endif
