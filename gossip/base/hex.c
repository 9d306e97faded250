#include "gossip/base/hex.h"

#include <sodium.h>
#include <string.h>

void hex_write(const uint8_t *bytes, size_t size, char *ret_digits)
{
    sodium_bin2hex(ret_digits, 2 * size + 1, bytes, size);
}

int hex_value(char digit)
{
    if (digit >= '0' && digit <= '9')
        return digit - '0';
    return digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : -1;
}

bool hex_read(const char *digits, size_t size, uint8_t *ret_bytes)
{
    for (size_t i = 0; i < size; i++) {
        int high = hex_value(digits[2 * i]);
        int low = high < 0 ? -1 : hex_value(digits[2 * i + 1]);

        if (low < 0)
            return false;
        ret_bytes[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

void hex_write_after(const char *prefix, const uint8_t *bytes, size_t size, char *ret_text)
{
    memcpy(ret_text, prefix, strlen(prefix) + 1);
    hex_write(bytes, size, ret_text + strlen(prefix));
}
