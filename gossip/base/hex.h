/*
 * Bytes as hexadecimal digits, in lower case.
 */
#ifndef GOSSIP_HEX_H
#define GOSSIP_HEX_H

#include <stddef.h>
#include <stdint.h>

/* Writes 2 * size digits and a final NUL. */
void hex_write(const uint8_t *bytes, size_t size, char *ret_digits);

/* The same after a prefix. */
void hex_write_after(const char *prefix, const uint8_t *bytes, size_t size, char *ret_text);

/* Reads size bytes from 2 * size digits. false if one of them is not 0-9 or a-f; then only the
 * bytes before it are written. */
bool hex_read(const char *digits, size_t size, uint8_t *ret_bytes);

/* The value of one digit, or -1. */
int hex_value(char digit);

#endif
