/*
 * Reads faults, one a line, such as "in 127.0.0.1:7002 cut". docs/reference/api.md, "POST
 * /v1/faults", explains them.
 */
#ifndef CMD_FAULT_LINES_H
#define CMD_FAULT_LINES_H

#include "cmd/base/text.h"
#include "transport/faults/faults.h"

/* Reads text[size]. ret_faults must have room for FAULTS_MAX. If a line is wrong, returns false and
 * adds its number and the reason to ret_explanation. */
bool fault_lines_read(const char *text, size_t size, struct fault *ret_faults, size_t *ret_count,
                      struct text *ret_explanation);

#endif
