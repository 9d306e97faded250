#include "cmd/lab/sim/world/trace.h"

#include <endian.h>
#include <string.h>

#include "gossip/base/splitmix.h"

void trace_number(struct trace *trace, uint64_t number)
{
    /* The finalizer of splitmix64: every bit of hash and number affects every bit of the result. */
    trace->hash = splitmix_next(&(struct splitmix){trace->hash ^ number});
}

void trace_bytes(struct trace *trace, const void *data, size_t size)
{
    const uint8_t *bytes = data;
    uint64_t sum = size;

    for (size_t at = 0; at < size; at += 8) {
        uint64_t word = 0;

        if (size - at >= sizeof(word))
            memcpy(&word, bytes + at, sizeof(word));
        else
            memcpy(&word, bytes + at, size - at);
        sum = (sum ^ le64toh(word)) * UINT64_C(0x9fb21c651e98df25);
        sum ^= sum >> 35;
    }
    trace_number(trace, sum);
}
