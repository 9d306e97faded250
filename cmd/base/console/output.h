/*
 * Writes results to standard output or to a new file. If the reader closes the pipe early (`| head
 * -1`), that is not an error.
 */
#ifndef CMD_OUTPUT_H
#define CMD_OUTPUT_H

#include "cmd/base/exit.h"
#include "cmd/base/text.h"

#include <stddef.h>

struct output {
    bool closed;      /* The reader has closed the pipe. */
    const char *path; /* The file's path, lent; NULL: standard output. */
    int file;
};

/* Whether standard output is a pipe or a socket, in which bytes can wait for their reader. */
bool output_is_pipe(void);

/* How many of them do, or somewhat more; SIZE_MAX if that cannot be told. */
size_t output_unread(void);

/* Waits until there are none. Returns false if the reader has gone without them. */
bool output_await_reader(void);

/* Creates the file path with mode 0600. EXIT_NO if it exists. "-" is standard output. */
enum exit_code output_create(const char *path, struct output *ret_output);

/* The same for a file that holds nothing of a user's node: the umask decides its mode. */
enum exit_code output_create_shared(const char *path, struct output *ret_output);

/* Writes all of data[size]. On failure prints an error and returns EXIT_INPUT_OUTPUT. */
enum exit_code output_write(struct output *output, const char *data, size_t size);

/* Writes text to standard output, and clears it. */
enum exit_code output_print(struct text *text);

/* Closes the file: if code is EXIT_OK, makes it durable, else removes it. Returns code, or the exit
 * code of a failure here. Does nothing to standard output. */
[[nodiscard]] enum exit_code output_finish(struct output *output, enum exit_code code);

#endif
