#include "cmd/base/kernel.h"

#include <sys/syscall.h>
#include <unistd.h>

int kernel_open_process(pid_t pid)
{
    return (int)syscall(SYS_pidfd_open, pid, 0);
}

void kernel_close_from(int first)
{
    /* The kernel's usual maximum. Containers may allow a billion, which would take minutes. */
    constexpr int DESCRIPTORS_MAX = 1 << 20;
    long limit = sysconf(_SC_OPEN_MAX);

    if (syscall(SYS_close_range, first, ~0U, 0) == 0) /* Linux has it from 5.9 on. */
        return;
    for (int i = first; i < limit && i < DESCRIPTORS_MAX; i++)
        close(i);
}
