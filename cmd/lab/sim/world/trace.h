/*
 * Trace hashes: one number for everything that has happened in a run, in order. If two runs of one
 * seed differ in one byte sent or one record saved, their hashes differ. It is only compared, and
 * nobody chooses the bytes, so it needs no cryptography.
 */
#ifndef GOSSIP_LAB_TRACE_H
#define GOSSIP_LAB_TRACE_H

#include <stddef.h>
#include <stdint.h>

struct trace {
    uint64_t hash;
};

void trace_number(struct trace *trace, uint64_t number);

/* The size counts too: "ab", "c" differs from "a", "bc". */
void trace_bytes(struct trace *trace, const void *data, size_t size);

#endif
