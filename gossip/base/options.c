#include "gossip/base/options.h"

#include <stdint.h>
#include <string.h>

bool options_read(void *ret_options, size_t known, size_t least, const void *given)
{
    const uint8_t *bytes = given;
    size_t size;

    memcpy(&size, given, sizeof(size));
    if (size < least)
        return false;
    for (size_t i = known; i < size; i++) {
        if (bytes[i] != 0)
            return false;
    }
    memset(ret_options, 0, known);
    memcpy(ret_options, given, size < known ? size : known);
    return true;
}

void options_write(void *ret_given, const void *result, size_t known)
{
    size_t size;

    memcpy(&size, ret_given, sizeof(size));
    memcpy(ret_given, result, size < known ? size : known);
    memcpy(ret_given, &size, sizeof(size));
}
