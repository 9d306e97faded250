#include "gossip/format/ack.h"

#include <assert.h>

#include "gossip/base/least.h"

constexpr int HEAD_SIZE = 1 + 8 + 8;

size_t ack_write(const struct ack *ack, uint8_t ret_message[ACK_SIZE_MAX])
{
    ret_message[0] =
        (uint8_t)(ack->asks | least(ack->save_ms, ACK_SAVE_MOST_MS) / ACK_SAVE_UNIT_MS << 1);
    put_fixed(ret_message + 1, ack->request, 8);
    put_fixed(ret_message + 9, ack->greatest, 8);
    memcpy(ret_message + HEAD_SIZE, ack->bits, ack->size);
    return HEAD_SIZE + ack->size;
}

/* Unknown flags are ignored, so that later versions can add some. */
bool ack_read(struct reader message, struct ack *ret_ack)
{
    if (message.size < HEAD_SIZE + ACK_BITS_LEAST / 8 || message.size > ACK_SIZE_MAX)
        return false;
    *ret_ack = (struct ack){.asks = (message.data[0] & 1) != 0,
                            .save_ms = (uint64_t)(message.data[0] >> 1 & 63) * ACK_SAVE_UNIT_MS,
                            .request = get_fixed(message.data + 1, 8),
                            .greatest = get_fixed(message.data + 9, 8),
                            .size = message.size - HEAD_SIZE};
    memcpy(ret_ack->bits, message.data + HEAD_SIZE, ret_ack->size);
    return true;
}

bool ack_covers(const struct ack *ack, uint64_t counter)
{
    return counter > 0 && counter <= ack->greatest && ack->greatest - counter < 8 * ack->size;
}

bool ack_has(const struct ack *ack, uint64_t counter)
{
    uint64_t bit = ack->greatest - counter;

    return ack_covers(ack, counter) && (ack->bits[bit / 8] >> bit % 8 & 1) != 0;
}

void ack_add(struct ack *ack, uint64_t counter)
{
    uint64_t bit = ack->greatest - counter;

    assert(ack_covers(ack, counter));
    ack->bits[bit / 8] |= (uint8_t)(1U << bit % 8);
}
