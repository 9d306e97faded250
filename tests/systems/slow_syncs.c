/*
 * power_loss.py preloads this. It delays each sync by $SLOW_US, and notes its kind and its outcome
 * in the file $NOTES. It leaves out the kinds in $DROP. With $AIM=d3, it kills the node in the
 * third sync of the kind d.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void note(char letter)
{
    int notes = open(getenv("NOTES"), O_WRONLY | O_APPEND);

    if (write(notes, &letter, 1) != 1)
        abort();
    close(notes);
}

/* A folder (f), the log in the loop (l) or on a thread (t), the database (d), a backup (b), or
 * another file (o). */
static char kind_of(int file)
{
    char link[64];
    char path[4096] = "";
    struct stat status;

    snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof(path) - 1) < 0 || fstat(file, &status) < 0)
        abort();
    if (S_ISDIR(status.st_mode))
        return 'f';
    if (strcmp(basename(path), "store.db-wal") == 0)
        return gettid() == getpid() ? 'l' : 't';
    if (strcmp(basename(path), "store.db") == 0)
        return 'd';
    return strstr(path, "/backups/") ? 'b' : 'o';
}

static int sync_slowly(long call, int file)
{
    static int seen;
    const char *aim = getenv("AIM");
    char kind = kind_of(file);
    int result = 0;

    note(kind);
    usleep(atoi(getenv("SLOW_US")));
    if (kind == *aim && ++seen == atoi(aim + 1)) {
        usleep(30000); /* Readers get a chance to see what they must not. */
        raise(SIGKILL);
    }
    if (!strchr(getenv("DROP"), kind))
        result = (int)syscall(call, file);
    note(result < 0 ? '!' : '.');
    return result;
}

int fsync(int file)
{
    return sync_slowly(SYS_fsync, file);
}

int fdatasync(int file)
{
    return sync_slowly(SYS_fdatasync, file);
}
