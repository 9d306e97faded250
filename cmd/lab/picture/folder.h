/*
 * Reads the results of a run, also those of earlier releases. docs/reference/lab.md describes the
 * files.
 */
#ifndef CMD_PICTURE_FOLDER_H
#define CMD_PICTURE_FOLDER_H

#include "cmd/base/text.h"
#include "cmd/lab/picture/picture.h"
#include "gossip/base/explanation.h"

struct folder {
    char *directory;
    struct picture picture; /* Times of deliveries never go back. It has a title. */
    struct text verdict;    /* verdict.json. */
    struct text summary;    /* summary.txt; empty if there is none. */
};

/* Reads directory, or the run that its link `latest` points to. Clear ret_folder also after an
 * error. NOT_FOUND: there is no run. */
int folder_read(const char *directory, struct folder *ret_folder, struct explanation *explanation);
void folder_clear(struct folder *folder);

/* directory/name; the caller frees it. */
char *folder_path(const char *directory, const char *name);

#endif
