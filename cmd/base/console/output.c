#include "cmd/base/console/output.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/ticker.h"

static enum exit_code create(const char *path, mode_t mode, struct output *ret_output)
{
    int file;

    *ret_output = (struct output){};
    if (strcmp(path, "-") == 0)
        return EXIT_OK;
    file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC | O_NOCTTY, mode);
    if (file < 0 && errno == EEXIST) {
        complain("%s exists already, and was left as it is; name another file", path);
        return EXIT_NO;
    }
    if (file < 0)
        return complain_of_system("cannot create", path, "check who may write there");
    *ret_output = (struct output){.path = path, .file = file};
    return EXIT_OK;
}

enum exit_code output_create(const char *path, struct output *ret_output)
{
    return create(path, 0600, ret_output);
}

enum exit_code output_create_shared(const char *path, struct output *ret_output)
{
    return create(path, 0666, ret_output);
}

enum exit_code output_write(struct output *output, const char *data, size_t size)
{
    int file = output->path ? output->file : STDOUT_FILENO;
    struct pollfd ready = {.fd = file, .events = POLLOUT};

    if (!output->path && isatty(STDOUT_FILENO))
        ticker_erase();
    while (size > 0 && !output->closed) {
        ssize_t written = write(file, data, size);

        if (written >= 0) {
            data += written;
            size -= (size_t)written;
        } else if (errno == EPIPE && !output->path) {
            output->closed = true;
        } else if (errno == EAGAIN) {
            poll(&ready, 1, -1);
        } else if (errno != EINTR) {
            complain_of_system("cannot write to", output->path ? output->path : "standard output",
                               output->path ? "check the disk and try again"
                                            : "check where it goes; what was printed is not "
                                              "complete");
            return EXIT_INPUT_OUTPUT;
        }
    }
    return EXIT_OK;
}

enum exit_code output_print(struct text *text)
{
    enum exit_code code = EXIT_MEMORY;

    if (text->failed)
        complain("no memory to show the result; free some");
    else
        code = output_write(&(struct output){}, text->data, text->size);
    text_clear(text);
    return code;
}

enum exit_code output_finish(struct output *output, enum exit_code code)
{
    if (!output->path)
        return code;
    if (code == EXIT_OK && fsync(output->file) < 0 && errno != EINVAL)
        code = complain_of_system("cannot write to", output->path, "check the disk and try again");
    if (close(output->file) < 0 && code == EXIT_OK)
        code = complain_of_system("cannot write to", output->path, "check the disk and try again");
    if (code != EXIT_OK && unlink(output->path) < 0 && errno != ENOENT)
        complain_of_system("cannot remove the unfinished", output->path, "remove it");
    *output = (struct output){};
    return code;
}

bool output_is_pipe(void)
{
    struct stat status;

    return fstat(STDOUT_FILENO, &status) == 0 &&
           (S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode));
}

/* If the reader of a socket goes, the bytes that it has left vanish, and the socket has an error.
 */
size_t output_unread(void)
{
    struct pollfd socket = {.fd = STDOUT_FILENO};
    struct stat status;
    int count;

    if (fstat(STDOUT_FILENO, &status) < 0 ||
        ioctl(STDOUT_FILENO, S_ISSOCK(status.st_mode) ? TIOCOUTQ : FIONREAD, &count) < 0)
        return SIZE_MAX;
    return S_ISSOCK(status.st_mode) && poll(&socket, 1, 0) != 0 && (socket.revents & POLLERR)
               ? SIZE_MAX
               : (size_t)count;
}

bool output_await_reader(void)
{
    for (int ms = 0; output_is_pipe() && output_unread() > 0; ms += ms < 200)
        if (poll(&(struct pollfd){.fd = STDOUT_FILENO}, 1, ms) > 0)
            return output_unread() == 0;
    return true;
}
