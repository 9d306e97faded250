/*
 * System calls for which musl or glibc 2.34 has no function.
 */
#ifndef CMD_KERNEL_H
#define CMD_KERNEL_H

#include <sys/types.h>

/* Returns a descriptor that becomes readable when the process ends, or -1 and sets errno. */
int kernel_open_process(pid_t pid);

/* Closes this descriptor and all higher ones. */
void kernel_close_from(int first);

#endif
