/*
 * System calls for which musl or glibc 2.34 has no function.
 */
#ifndef CMD_KERNEL_H
#define CMD_KERNEL_H

#include <stdbool.h>
#include <sys/types.h>

/* Returns a descriptor that becomes readable when the process ends, or -1 and sets errno. */
int kernel_open_process(pid_t pid);

/* Renames a file within a directory, unless the new name exists. On failure sets errno: EINVAL or
 * ENOSYS if the file system or the kernel cannot do that. */
bool kernel_rename_new(int directory, const char *from, const char *to);

/* Closes this descriptor and all higher ones. */
void kernel_close_from(int first);

#endif
