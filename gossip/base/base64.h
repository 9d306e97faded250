/*
 * Bytes as base64 (RFC 4648). Each sequence of bytes has exactly one text; any other text is
 * refused.
 */
#ifndef GOSSIP_BASE64_H
#define GOSSIP_BASE64_H

#include <stddef.h>
#include <stdint.h>

enum base64_form {
    BASE64_PADDED, /* With + and /, and = at the end, as in JSON. */
    BASE64_URL,    /* With - and _, without padding: safe in a URL and in a shell. */
};

/* Size of the text for size bytes, including the final NUL. */
size_t base64_size(size_t size, enum base64_form form);

/* Writes the text and a final NUL. */
void base64_write(const uint8_t *bytes, size_t size, enum base64_form form, char *ret_text);

/* Reads length characters. false if base64_write() would not write this text, or if it stands for
 * more than capacity bytes. */
bool base64_read(const char *text, size_t length, enum base64_form form, uint8_t *ret_bytes,
                 size_t capacity, size_t *ret_size);

#endif
