/*
 * Reading and writing bytes. Fixed integers are big-endian. Varints are those of protobuf, but only
 * in their shortest form. After an error, a reader or writer stays failed. So the caller can check
 * once, at the end.
 */
#ifndef GOSSIP_BYTES_H
#define GOSSIP_BYTES_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct reader {
    const uint8_t *data;
    size_t size;
    size_t offset;
    bool failed;
};

struct writer {
    uint8_t *data;
    size_t capacity;
    size_t size;
    bool failed;
};

constexpr int VARINT_MAX_SIZE = 10;

/* These return 0 or NULL when the reader has failed. */
uint64_t read_fixed(struct reader *reader, size_t size); /* size is 1 to 8. */
uint64_t read_varint(struct reader *reader);
const uint8_t *read_bytes(struct reader *reader, size_t size); /* Lent from the reader's data. */

void write_fixed(struct writer *writer, uint64_t value, size_t size);
void write_varint(struct writer *writer, uint64_t value);
void write_bytes(struct writer *writer, const void *data, size_t size);

/* Makes room for more bytes in a writer that began all zero; free its data with free(). Without
 * memory the writer fails. */
void writer_reserve(struct writer *writer, size_t more);

/* These make that room themselves. */
void append_varint(struct writer *writer, uint64_t value);
void append_bytes(struct writer *writer, const void *data, size_t size);

/* Size of a varint in bytes: 1 to 10. */
size_t varint_size(uint64_t value);

void put_fixed(uint8_t *data, uint64_t value, size_t size);
uint64_t get_fixed(const uint8_t *data, size_t size);

/* Like memcmp() for two sizes: a string comes before the longer ones that begin with it. */
static inline int bytes_compare(const uint8_t *a, size_t a_size, const uint8_t *b, size_t b_size)
{
    int order = memcmp(a, b, a_size < b_size ? a_size : b_size);

    return order != 0 ? order : (a_size > b_size) - (a_size < b_size);
}

#endif
