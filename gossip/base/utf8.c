#include "gossip/base/utf8.h"

#include <string.h>

size_t utf8_decode(const uint8_t *data, size_t size, uint32_t *ret_point)
{
    /* The smallest code point for each length. Smaller ones have a shorter
     * form and are not valid. */
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    uint32_t point;
    size_t length;

    if (size == 0)
        return 0;
    if (data[0] < 0x80) {
        *ret_point = data[0];
        return 1;
    }
    if (data[0] >= 0xc2 && data[0] <= 0xdf)
        length = 2;
    else if (data[0] >= 0xe0 && data[0] <= 0xef)
        length = 3;
    else if (data[0] >= 0xf0 && data[0] <= 0xf4)
        length = 4;
    else
        return 0;
    if (length > size)
        return 0;
    point = data[0] & (0x7fu >> length);
    for (size_t i = 1; i < length; i++) {
        if ((data[i] & 0xc0) != 0x80)
            return 0;
        point = point << 6 | (data[i] & 0x3fu);
    }
    if (point < least[length] || point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff))
        return 0;
    *ret_point = point;
    return length;
}

bool utf8_is_valid(const void *data, size_t size)
{
    const uint8_t *bytes = data;
    uint32_t point;

    for (uint64_t word; size >= sizeof(word); bytes += sizeof(word), size -= sizeof(word)) {
        memcpy(&word, bytes, sizeof(word));
        if (word & UINT64_MAX / 255 * 0x80)
            break;
    }
    for (size_t i = 0, length; i < size; i += length) {
        length = bytes[i] < 0x80 ? 1 : utf8_decode(bytes + i, size - i, &point);
        if (length == 0)
            return false;
    }
    return true;
}
