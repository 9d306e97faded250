#include "gossip/base/base64.h"

#include <sodium.h>

static int variant(enum base64_form form)
{
    return form == BASE64_URL ? sodium_base64_VARIANT_URLSAFE_NO_PADDING
                              : sodium_base64_VARIANT_ORIGINAL;
}

size_t base64_size(size_t size, enum base64_form form)
{
    return sodium_base64_encoded_len(size, variant(form));
}

void base64_write(const uint8_t *bytes, size_t size, enum base64_form form, char *ret_text)
{
    sodium_bin2base64(ret_text, base64_size(size, form), bytes, size, variant(form));
}

bool base64_read(const char *text, size_t length, enum base64_form form, uint8_t *ret_bytes,
                 size_t capacity, size_t *ret_size)
{
    const char *end;

    return sodium_base642bin(ret_bytes, capacity, text, length, nullptr, ret_size, &end,
                             variant(form)) == 0 &&
           end == text + length;
}
