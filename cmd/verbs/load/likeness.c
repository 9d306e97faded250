#include "cmd/verbs/load/likeness.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/base64.h"
#include "gossip/base/utf8.h"

constexpr int WORD_MAX = 24;

bool load_decode(struct json_value *value, bool only_text)
{
    uint8_t *data = room_new(value->size + 1);
    size_t size = 0;

    if (!base64_read((const char *)value->data, value->size, BASE64_PADDED, data, value->size,
                     &size) ||
        (only_text && !utf8_is_valid(data, size))) {
        free(data);
        return false;
    }
    free(value->data);
    *value = (struct json_value){.data = data, .size = size};
    return true;
}

struct json_value load_value_of(const void *data, size_t size)
{
    return (struct json_value){.data = (uint8_t *)room_copy(data, size), .size = size};
}

/* Such as true, Blue, NONE and 8080, which are valid base64 by chance. */
static bool is_word(const char *text)
{
    return !*text || !text[1 + strspn(text + 1, "abcdefghijklmnopqrstuvwxyz")] ||
           !text[strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")] || !text[strspn(text, "0123456789")];
}

/* Whether base64 that gives no text is more likely a word, a name such as eth0, a path or a hash.
 * Binary data seldom gives letters of one case alone. */
static bool is_plain(const char *text)
{
    return (strlen(text) <= WORD_MAX && is_word(text)) || !text[strspn(text, "0123456789ABCDEF")] ||
           (!text[strspn(text, "0123456789abcdefghijklmnopqrstuvwxyz/")] &&
            text[strspn(text, "/")]);
}

void load_likeness_note(struct load_likeness *likeness, const struct json_value *value)
{
    const char *written = (const char *)value->data;
    struct json_value copy;

    if (likeness->has_other)
        return;
    copy = load_value_of(value->data, value->size);
    if (load_decode(&copy, true)) {
        likeness->has_text = likeness->has_text || !is_word(written);
        likeness->texts++;
    } else {
        likeness->has_other = !load_decode(&copy, false) || is_plain(written);
    }
    likeness->has_other_size |= likeness->count++ > 0 && value->size != likeness->size;
    likeness->size = value->size;
    likeness->has_padding = likeness->has_padding || strchr(written, '=');
    free(copy.data);
}

bool load_likeness_is_base64(const struct load_likeness *likeness)
{
    return likeness->has_text && !likeness->has_other;
}
