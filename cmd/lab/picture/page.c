#include "cmd/lab/picture/page.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/packing.h"
#include "gossip/base/base64.h"

/* report/report.html with its style and scripts; the build makes it. */
extern const char page_template[];

/* Adds the template up to a gap, and returns the rest after the gap. */
static const char *add_until(struct text *page, const char *rest, const char *gap)
{
    const char *found = strstr(rest, gap);

    assert(found);
    text_add_bytes(page, rest, (size_t)(found - rest));
    return found + strlen(gap);
}

/* Adds lines of any origin as the content of an element. */
static void add_lines(struct text *page, const char *lines)
{
    while (lines && *lines) {
        size_t length = strcspn(lines, "<&\r\n");

        text_add_escaped(page, lines, length, TEXT_ESCAPE_SCRIPT);
        lines += length;
        text_add(page, *lines == '<'    ? "&lt;"
                       : *lines == '&'  ? "&amp;"
                       : *lines == '\n' ? "\n"
                                        : "");
        lines += *lines != '\0';
    }
}

/* As base64, no text of a user can be taken for markup. */
static void add_data(struct text *page, const struct folder *folder)
{
    struct text bytes = {};
    char *encoded;

    packing_write(folder, &bytes);
    if (bytes.failed) {
        page->failed = true;
    } else {
        encoded = room_new(base64_size(bytes.size, BASE64_PADDED));
        base64_write((const uint8_t *)bytes.data, bytes.size, BASE64_PADDED, encoded);
        text_add(page, encoded);
        free(encoded);
    }
    text_clear(&bytes);
}

void page_write(const struct folder *folder, struct text *ret_page)
{
    const char *rest = add_until(ret_page, page_template, "{{TITLE}}");

    add_lines(ret_page, folder->picture.title);
    rest = add_until(ret_page, rest, "{{SUMMARY}}");
    add_lines(ret_page, folder->summary.data);
    rest = add_until(ret_page, rest, "{{DATA}}");
    add_data(ret_page, folder);
    text_add(ret_page, rest);
}
