#include "cmd/base/input.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/text_file.h"
#include "cmd/base/ticker.h"
#include "gossip/limits.h"

const char *input_name(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

int input_open(const char *path)
{
    return strcmp(path, "-") == 0 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                  : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
}

static ssize_t read_some(int file, void *block, size_t size)
{
    for (;;) {
        ssize_t count = read(file, block, size);

        if (count >= 0 || (errno != EAGAIN && errno != EINTR))
            return count;
        poll(&(struct pollfd){.fd = file, .events = POLLIN}, 1, -1);
    }
}

int input_read_up_to(const char *path, size_t maximum, const char *next, struct text *ret_data)
{
    char block[4096];
    int file = input_open(path);
    int error = GOSSIP_OK;
    ssize_t count = 0;

    if (file < 0)
        return complain_of_errno("cannot open", input_name(path), next);
    while (ret_data->size <= maximum && !ret_data->failed &&
           (count = read_some(file, block, sizeof(block))) > 0)
        text_add_bytes(ret_data, block, (size_t)count);
    if (count < 0) {
        error = complain_of_errno("cannot read", input_name(path), next);
    } else if (ret_data->failed) {
        complain("no memory for %s; free some and try again", input_name(path));
        error = GOSSIP_ERR_NOMEM;
    }
    close(file);
    return error;
}

enum exit_code input_read(const char *verb, const char *path, struct text *ret_data)
{
    enum exit_code code =
        exit_for(input_read_up_to(path, GOSSIP_PAYLOAD_MAX, "nothing was published", ret_data));

    if (code != EXIT_OK || ret_data->size <= GOSSIP_PAYLOAD_MAX)
        return code;
    complain("%s: the payload is larger than %d bytes, which no node publishes at once; split it",
             verb, GOSSIP_PAYLOAD_MAX);
    return EXIT_NO;
}

enum exit_code input_read_data(const char *verb, const char *path, struct text *ret_data)
{
    enum exit_code code = input_read(verb, path, ret_data);
    struct stat status;

    if (code != EXIT_OK || ret_data->size > 0 ||
        (strcmp(path, "-") != 0 && (stat(path, &status) < 0 || !S_ISFIFO(status.st_mode))))
        return code;
    complain("%s: %s is empty, so nothing was written; check the program before the "
             "pipe, or write '' for no bytes",
             verb, input_name(path));
    return EXIT_NO;
}

enum exit_code input_copy(const char *path, struct output *output)
{
    return input_copy_if(path, "", output);
}

enum exit_code input_copy_if(const char *path, const char *start, struct output *output)
{
    char block[16384];
    int file = input_open(path);
    enum exit_code code = EXIT_OK;
    ssize_t count = -1;

    while (file >= 0 && code == EXIT_OK && !output->closed &&
           (count = read_some(file, block, sizeof(block))) > 0) {
        size_t compared = strnlen(start, (size_t)count);

        code = output_write(output, block, (size_t)count);
        if (memcmp(block, start, compared) != 0)
            break;
        start += compared;
    }
    if (count < 0)
        code = complain_of_system("cannot read", input_name(path),
                                  "check that it is a file, and who may read it");
    if (file >= 0)
        close(file);
    return code;
}

enum exit_code input_read_token(const char *value, struct text *ret_token)
{
    enum exit_code code = EXIT_OK;

    if (!value)
        return EXIT_OK;
    if (*value == '@')
        code = exit_for(
            text_file_read(value + 1, GOSSIP_PAYLOAD_MAX, "nothing was published", ret_token));
    /* An empty file is a wrong token, not a missing one. */
    text_add(ret_token, *value == '@' ? "" : value);
    if (code != EXIT_OK || !ret_token->failed)
        return code;
    complain("no memory for the token; free some and try again");
    return EXIT_MEMORY;
}

bool input_confirm(const char *verb, const char *question)
{
    char answer[16] = "";

    if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        complain("%s: nothing was changed; to go on all the same, add --yes", verb);
        return false;
    }
    ticker_erase();
    fprintf(stderr, "%s [y/N] ", question);
    if (fgets(answer, sizeof(answer), stdin) &&
        (strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0))
        return true;
    complain("%s: nothing was changed", verb);
    return false;
}
