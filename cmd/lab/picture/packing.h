/*
 * A run in few bytes, for its page. report/unpack.js reads them, with a method for each function
 * of packing.c. Numbers are varints, and a list or a text begins with its length.
 */
#ifndef CMD_PICTURE_PACKING_H
#define CMD_PICTURE_PACKING_H

#include "cmd/lab/picture/folder.h"

/* ret_bytes must be empty. Payloads are cut short, the more so the larger the run is. */
void packing_write(const struct folder *folder, struct text *ret_bytes);

#endif
