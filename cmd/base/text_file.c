#include "cmd/base/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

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

static enum exit_code read_all(int file, const char *path, size_t maximum, const char *next,
                               struct text *ret_text)
{
    char block[4096];
    ssize_t count;

    do {
        count = read(file, block, sizeof(block));
        if (count > 0)
            text_add_bytes(ret_text, block, (size_t)count);
    } while ((count > 0 && ret_text->size <= maximum) || (count < 0 && errno == EINTR));
    if (count < 0)
        return complain_of_system("cannot read", path, next);
    if (!ret_text->failed)
        return EXIT_OK;
    complain("no memory for %s; free some and try again", path);
    return EXIT_MEMORY;
}

enum exit_code text_file_read(const char *path, size_t maximum, const char *next,
                              struct text *ret_text)
{
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    enum exit_code code;
    size_t mark;

    if (file < 0)
        return complain_of_system("cannot open", path, next);
    code = read_all(file, path, maximum, next, ret_text);
    close(file);
    if (code != EXIT_OK || ret_text->size == 0)
        return code;
    if (is_utf16(path, ret_text->data, ret_text->size))
        return EXIT_DAMAGED;
    mark = typed_mark_size(ret_text->data, ret_text->size);
    ret_text->size -= mark;
    memmove(ret_text->data, ret_text->data + mark, ret_text->size + 1);
    return EXIT_OK;
}
