#include "cmd/base/console/input.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/ticker.h"
#include "cmd/base/text_file.h"
#include "gossip/limits.h"

enum exit_code input_read(const char *verb, const char *path, struct text *ret_data)
{
    struct explanation explanation;
    enum exit_code code = exit_explained(
        input_read_up_to(path, GOSSIP_PAYLOAD_MAX, "nothing was published", ret_data, &explanation),
        &explanation);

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

enum exit_code input_copy_if(const char *path, const char *start, struct output *output)
{
    char block[16384];
    int file = input_open(path);
    enum exit_code code = EXIT_OK;
    ssize_t count = -1;

    while (file >= 0 && code == EXIT_OK && !output->closed &&
           (count = input_read_some(file, block, sizeof(block))) > 0) {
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
    struct explanation explanation;
    enum exit_code code = EXIT_OK;

    if (!value)
        return EXIT_OK;
    if (*value == '@')
        code = exit_explained(text_file_read(value + 1, GOSSIP_PAYLOAD_MAX, "nothing was published",
                                             ret_token, &explanation),
                              &explanation);
    /* An empty file is a wrong token, not a missing one. */
    text_add(ret_token, *value == '@' ? "" : value);
    if (code != EXIT_OK || !ret_token->failed)
        return code;
    return complain_of_memory("no memory for the token");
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
