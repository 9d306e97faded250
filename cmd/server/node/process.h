/*
 * What the system knows about this process. Each function returns UINT64_MAX if the system does
 * not tell.
 */
#ifndef CMD_PROCESS_H
#define CMD_PROCESS_H

#include <stdint.h>

/* Processor time, in user and kernel mode. */
uint64_t process_cpu_us(void);

/* Resident memory. */
uint64_t process_resident_bytes(void);

/* The number of open descriptors, and the limit. */
uint64_t process_descriptors(void);
uint64_t process_descriptors_max(void);

#endif
