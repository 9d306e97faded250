/*
 * The page of a run: one HTML file that needs no other, and no network.
 */
#ifndef CMD_PICTURE_PAGE_H
#define CMD_PICTURE_PAGE_H

#include "cmd/lab/picture/folder.h"

void page_write(const struct folder *folder, struct text *ret_page);

#endif
