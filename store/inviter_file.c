#include "store/inviter_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "gossip/base/hex.h"
#include "gossip/base/typed.h"

/* Begins to read the lines of a file. One that is missing has none. */
static int read_lines(const char *directory, const char *name, const char *next,
                      struct explanation *explanation, char text[INVITER_FILE_SIZE + 1],
                      struct typed *ret_lines)
{
    char path[PATH_MAX + 1 + NAME_MAX];
    int error = GOSSIP_OK;
    ssize_t size;
    int file;

    snprintf(path, sizeof(path), "%s/%s", directory, name);
    file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    size = file < 0 ? -1 : read(file, text, INVITER_FILE_SIZE + 1);
    if (size < 0 && errno != ENOENT)
        error = explain_errno(explanation, "cannot read", path, next);
    else if (size > 0 && typed_is_utf16(text, (size_t)size))
        error = explain(explanation, GOSSIP_ERR_DAMAGED,
                        "%s is saved as UTF-16; save it as UTF-8, which `iconv -f UTF-16 -t "
                        "UTF-8` also does",
                        path);
    else if (size > INVITER_FILE_SIZE)
        error =
            explain(explanation, GOSSIP_ERR_DAMAGED, "%s has more than %d bytes; shorten it, or %s",
                    path, INVITER_FILE_SIZE, next);
    if (file >= 0)
        close(file);
    typed_begin(ret_lines, text, size < 0 || error < 0 ? 0 : (size_t)size);
    return error;
}

int inviter_file_read(const char *path, const char *next, struct explanation *explanation,
                      struct inviter_file *ret_file)
{
    char *text = ret_file->text;
    struct typed lines;
    const char *line;
    size_t size;
    int error = read_lines(path, DIRECTORY_INVITER_ID, next, explanation, text, &lines);

    ret_file->count = 0;
    ret_file->url[0] = '\0';
    if (error < 0)
        return error;
    ret_file->has_key = typed_next(&lines, &line, &size) && size == 2 * sizeof(ret_file->key) &&
                        hex_read(line, sizeof(ret_file->key), ret_file->key);
    error = read_lines(path, DIRECTORY_INVITER_URL, next, explanation, text, &lines);
    if (error < 0)
        return error;
    if (typed_next(&lines, &line, &size))
        snprintf(ret_file->url, sizeof(ret_file->url), "%.*s", (int)size, line);
    error = read_lines(path, DIRECTORY_INVITER, next, explanation, text, &lines);
    while (typed_next(&lines, &line, &size)) {
        if (ret_file->count == INVITER_WAYS_MAX) {
            ret_file->count = 0;
            return explain(explanation, GOSSIP_ERR_DAMAGED,
                           "%s/" DIRECTORY_INVITER " has more than %d lines; shorten it, or %s",
                           path, INVITER_WAYS_MAX, next);
        }
        text[(size_t)(line - text) + size] = '\0';
        ret_file->ways[ret_file->count++] = line;
    }
    return error;
}
