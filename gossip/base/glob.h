/*
 * Patterns as shells write them. fnmatch() would follow the locale of the program, in which `?` may
 * fit only one byte of a character.
 */
#ifndef GOSSIP_GLOB_H
#define GOSSIP_GLOB_H

/* Whether all of text fits pattern, which has `*`, `?`, `[a-z]`, `[!a-z]` and `\`. Both are UTF-8.
 * `/` and `.` are characters like the others. It takes at most the product of their lengths. */
bool glob_fits(const char *pattern, const char *text);

#endif
