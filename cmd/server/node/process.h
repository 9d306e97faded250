/*
 * What the system knows about this process. Each function returns false if the system does not
 * tell.
 */
#ifndef CMD_PROCESS_H
#define CMD_PROCESS_H

#include <stdbool.h>
#include <stdint.h>

/* Processor time, in user and kernel mode. */
bool process_cpu_us(uint64_t *ret_us);

/* Resident memory. */
bool process_resident_bytes(uint64_t *ret_bytes);

/* The number of open descriptors, and the limit. */
bool process_descriptors(uint64_t *ret_count);
bool process_descriptors_max(uint64_t *ret_count);

#endif
