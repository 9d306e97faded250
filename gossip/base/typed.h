/*
 * Text as people type it and editors save it. The following is ignored: a byte-order mark at the
 * start, blanks and carriage returns at both ends of a line, and empty lines.
 */
#ifndef GOSSIP_TYPED_H
#define GOSSIP_TYPED_H

#include <stddef.h>

struct typed {
    const char *at; /* Start of the rest. */
    const char *end;
    size_t line; /* Number of the last line taken, from 1. */
    /* The character that ends lines: a line feed, or a carriage return if the text has no line
     * feeds. */
    char line_end;
};

/* text may be NULL where size is 0. */
void typed_begin(struct typed *typed, const char *text, size_t size);

/* Takes the next line that is not empty; it is lent. false if there is none: then line is one more
 * than the number of lines. */
bool typed_next(struct typed *typed, const char **ret_line, size_t *ret_size);

/* Size of the UTF-8 byte-order mark at the start of text; 0: there is none. */
size_t typed_mark_size(const char *text, size_t size);

/* Whether text begins with a UTF-16 byte-order mark, as some editors and shells of Windows write
 * it. The user then needs to hear about the encoding, not about a wrong line. */
bool typed_has_utf16_mark(const char *text, size_t size);

/* The same, also without a mark, for text that must begin with ASCII. */
bool typed_is_utf16(const char *text, size_t size);

/* The program that has compressed a file with this beginning, such as "gzip"; NULL: none. */
const char *typed_compressor(const void *start, size_t size);

#endif
