/*
 * What the system knows about this process, and allows it. Each figure is UINT64_MAX if the system
 * does not tell.
 */
#ifndef CMD_PROCESS_H
#define CMD_PROCESS_H

#include <stdint.h>

/* The monotonic clock, in the form that a store takes. */
uint64_t process_now_us(void *context);

/* Processor time, in user and kernel mode. */
uint64_t process_cpu_us(void);

/* Resident memory. */
uint64_t process_resident_bytes(void);

/* The number of open descriptors, and the limit. */
uint64_t process_descriptors(void);
uint64_t process_descriptors_max(void);

/* Raises a lower limit to count, as far as the hard limit allows. */
void process_allow_descriptors(uint64_t count);

#endif
