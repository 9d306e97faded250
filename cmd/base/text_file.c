#include "cmd/base/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "gossip/base/typed.h"
#include "store/base/node_files.h"

const char *input_name(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

int input_open(const char *path)
{
    return strcmp(path, "-") == 0 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                  : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
}

ssize_t input_read_some(int file, void *block, size_t size)
{
    for (;;) {
        ssize_t count = read(file, block, size);

        if (count >= 0 || (errno != EAGAIN && errno != EINTR))
            return count;
        poll(&(struct pollfd){.fd = file, .events = POLLIN}, 1, -1);
    }
}

int input_read_up_to(const char *path, size_t maximum, const char *next, struct text *ret_data,
                     struct explanation *explanation)
{
    char block[4096];
    int file = input_open(path);
    int error = GOSSIP_OK;
    ssize_t count = 0;

    if (file < 0)
        return explain_given(explanation, "cannot open", input_name(path), next);
    while (ret_data->size <= maximum && !ret_data->failed &&
           (count = input_read_some(file, block, sizeof(block))) > 0)
        text_add_bytes(ret_data, block, (size_t)count);
    if (count < 0) {
        error = explain_given(explanation, "cannot read", input_name(path), next);
    } else if (ret_data->failed) {
        error = explain(explanation, GOSSIP_ERR_NOMEM, "no memory for %s; free some and try again",
                        input_name(path));
    }
    close(file);
    return error;
}

int text_file_read(const char *path, size_t maximum, const char *next, struct text *ret_text,
                   struct explanation *explanation)
{
    int error = input_read_up_to(path, maximum, next, ret_text, explanation);
    size_t mark;

    if (error < 0 || ret_text->size == 0)
        return error;
    if (typed_is_utf16(ret_text->data, ret_text->size))
        return explain(
            explanation, GOSSIP_ERR_DAMAGED,
            "%s is saved as UTF-16; save it as UTF-8, which `iconv -f UTF-16 -t UTF-8` also does",
            input_name(path));
    mark = typed_mark_size(ret_text->data, ret_text->size);
    ret_text->size -= mark;
    memmove(ret_text->data, ret_text->data + mark, ret_text->size + 1);
    return GOSSIP_OK;
}
