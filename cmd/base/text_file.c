#include "cmd/base/text_file.h"

#include <string.h>

#include "cmd/base/input.h"
#include "gossip/base/typed.h"

/* Returns whether text, from the file path, is UTF-16. If so, prints an error. */
static bool is_utf16(const char *path, const char *text, size_t size)
{
    if (!typed_is_utf16(text, size))
        return false;
    complain("%s is saved as UTF-16; save it as UTF-8, which `iconv -f UTF-16 -t UTF-8` also does",
             path);
    return true;
}

int text_file_read(const char *path, size_t maximum, const char *next, struct text *ret_text)
{
    int error = input_read_up_to(path, maximum, next, ret_text);
    size_t mark;

    if (error < 0 || ret_text->size == 0)
        return error;
    if (is_utf16(input_name(path), ret_text->data, ret_text->size))
        return GOSSIP_ERR_DAMAGED;
    mark = typed_mark_size(ret_text->data, ret_text->size);
    ret_text->size -= mark;
    memmove(ret_text->data, ret_text->data + mark, ret_text->size + 1);
    return GOSSIP_OK;
}
