#include "cmd/base/input.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/text_file.h"
#include "gossip/limits.h"

/* Stops when the data is too large. Returns false on failure, see errno. */
static bool read_all(int file, struct text *ret_data)
{
    char block[16384];

    while (ret_data->size <= GOSSIP_PAYLOAD_MAX && !ret_data->failed) {
        ssize_t count = read(file, block, sizeof(block));

        if (count == 0)
            break;
        if (count > 0)
            text_add_bytes(ret_data, block, (size_t)count);
        else if (errno == EAGAIN)
            poll(&(struct pollfd){.fd = file, .events = POLLIN}, 1, -1);
        else if (errno != EINTR)
            return false;
    }
    return true;
}

enum exit_code input_read(const char *verb, const char *path, struct text *ret_data)
{
    bool is_standard = strcmp(path, "-") == 0;
    int file = is_standard ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    enum exit_code code = EXIT_OK;

    if (file < 0 || !read_all(file, ret_data)) {
        code = complain_of_system("cannot read", is_standard ? "standard input" : path,
                                  "nothing was published");
    } else if (ret_data->failed) {
        complain("%s: no memory for the payload; free some and try again", verb);
        code = EXIT_MEMORY;
    } else if (ret_data->size > GOSSIP_PAYLOAD_MAX) {
        complain("%s: the payload is larger than %d bytes, which no node publishes at once; "
                 "split it",
                 verb, GOSSIP_PAYLOAD_MAX);
        code = EXIT_NO;
    }
    if (!is_standard && file >= 0)
        close(file);
    return code;
}

enum exit_code input_read_token(const char *value, struct text *ret_token)
{
    enum exit_code code = EXIT_OK;

    if (!value)
        return EXIT_OK;
    if (*value == '@')
        code = text_file_read(value + 1, GOSSIP_PAYLOAD_MAX, "nothing was published", ret_token);
    /* An empty file is a wrong token, not a missing one. */
    text_add(ret_token, *value == '@' ? "" : value);
    if (code != EXIT_OK || !ret_token->failed)
        return code;
    complain("no memory for the token; free some and try again");
    return EXIT_MEMORY;
}
