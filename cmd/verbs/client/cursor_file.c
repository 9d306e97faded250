#include "cmd/verbs/client/cursor_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/text_file.h"
#include "gossip/base/typed.h"
#include "gossip/gossip.h"
#include "store/base/dirname.h"
#include "store/base/files.h"
#include "store/base/lock.h"
#include "store/base/new_file.h"
#include "store/base/owner.h"

constexpr int CURSOR_MAX = 1 << 20;

#define NO_MEMORY "no memory for a cursor"

static enum exit_code complain_of_writing(const char *path)
{
    return complain_of_system("cannot write the cursor to", path,
                              "check the disk and who may write there; what was printed since "
                              "will be shown again");
}

enum exit_code cursor_file_lock(const char *path, const char *ending, bool is_quiet, int *ret_lock)
{
    struct explanation explanation;
    char *beside = file_beside(path, ending);
    int error;

    if (!beside)
        return complain_of_memory(NO_MEMORY);
    error = lock_acquire(beside, path, owner_of(path), ret_lock, &explanation);
    free(beside);
    if (error < 0 && !(is_quiet && error == GOSSIP_ERR_LOCKED))
        complain("%s", explanation.text);
    return exit_for(error);
}

enum exit_code cursor_file_read(const char *path, struct text *ret_cursor)
{
    struct explanation explanation;
    struct typed typed;
    const char *line;
    const char *rest;
    size_t size;
    size_t rest_size;
    enum exit_code code;

    if (access(path, F_OK) < 0 && errno == ENOENT)
        return EXIT_OK;
    code = exit_explained(
        text_file_read(path, CURSOR_MAX, "check who may read it", ret_cursor, &explanation),
        &explanation);
    if (code != EXIT_OK)
        return code;
    typed_begin(&typed, ret_cursor->data, ret_cursor->size);
    if (ret_cursor->size > CURSOR_MAX || !typed_next(&typed, &line, &size) ||
        typed_next(&typed, &rest, &rest_size) || memchr(line, '\0', size)) {
        complain("%s holds no cursor; remove it to begin with the first event", path);
        return EXIT_DAMAGED;
    }
    memmove(ret_cursor->data, line, size);
    ret_cursor->data[size] = '\0';
    ret_cursor->size = size;
    return EXIT_OK;
}

[[nodiscard]] static bool sync_directory(const char *path)
{
    char *copy = strdup(path);
    int directory = copy ? open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    bool done = directory >= 0 && file_sync_names(directory);
    int error = errno;

    if (directory >= 0)
        close(directory);
    free(copy);
    errno = error;
    return done;
}

/* Writes a new file beside the old one, makes it durable, and renames it. The new file gets the
 * owner of the old one. */
static enum exit_code replace(const char *path, const char *beside, const struct text *line)
{
    int file = owner_open(beside, O_WRONLY | O_TRUNC | O_NOCTTY, owner_of(path));
    enum exit_code code = EXIT_OK;

    if (file < 0)
        return complain_of_writing(beside);
    if (!new_file_fill(file, line->data, line->size) || fsync(file) < 0)
        code = complain_of_writing(beside);
    if (close(file) < 0 && code == EXIT_OK)
        code = complain_of_writing(beside);
    if (code == EXIT_OK && (rename(beside, path) < 0 || !sync_directory(path)))
        code = complain_of_writing(path);
    return code;
}

enum exit_code cursor_file_write(const char *path, const char *cursor)
{
    struct text beside = {};
    struct text line = {};
    enum exit_code code;

    text_print(&beside, "%s.new", path);
    text_print(&line, "%s\n", cursor);
    code = beside.failed || line.failed ? complain_of_memory(NO_MEMORY)
                                        : replace(path, beside.data, &line);
    text_clear(&beside);
    text_clear(&line);
    return code;
}
