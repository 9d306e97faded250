#include "cmd/base/journal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

/* Reads a number that ends with the character end. Returns the text after end, or NULL if
 * text is something else. */
static const char *read_number(const char *text, char end, uintmax_t *ret_number)
{
    char *rest;

    if (*text < '0' || *text > '9')
        return nullptr;
    errno = 0;
    *ret_number = strtoumax(text, &rest, 10);
    return errno == 0 && *rest == end ? rest + 1 : nullptr;
}

/* $JOURNAL_STREAM alone proves nothing: a process inherits it even if its output goes elsewhere. So
 * we compare the device and inode in it with those of descriptor, as systemd.exec(5) says. */
bool journal_reads(int descriptor)
{
    const char *stream = getenv("JOURNAL_STREAM");
    uintmax_t device;
    uintmax_t inode;
    struct stat status;

    if (!stream || !(stream = read_number(stream, ':', &device)) ||
        !read_number(stream, '\0', &inode))
        return false;
    return fstat(descriptor, &status) == 0 && (uintmax_t)status.st_dev == device &&
           (uintmax_t)status.st_ino == inode;
}
