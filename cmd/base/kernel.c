#include "cmd/base/kernel.h"

#include <sys/syscall.h>
#include <unistd.h>

enum { NO_REPLACE = 1 }; /* RENAME_NOREPLACE, which musl does not define. */

int kernel_open_process(pid_t pid)
{
    return (int)syscall(SYS_pidfd_open, pid, 0);
}

bool kernel_rename_new(int directory, const char *from, const char *to)
{
    return syscall(SYS_renameat2, directory, from, directory, to, NO_REPLACE) == 0;
}

void kernel_close_from(int first)
{
    /* The kernel's usual maximum. Containers may allow a billion, which would take minutes. */
    enum { DESCRIPTORS_MAX = 1 << 20 };
    long limit = sysconf(_SC_OPEN_MAX);

    if (syscall(SYS_close_range, first, ~0U, 0) == 0) /* Linux has it from 5.9 on. */
        return;
    for (int i = first; i < limit && i < DESCRIPTORS_MAX; i++)
        close(i);
}
