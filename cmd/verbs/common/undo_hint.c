#include "cmd/verbs/common/undo_hint.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/json_writer.h"
#include "cmd/lab/base/allocate.h"
#include "gossip/base/utf8.h"

void undo_hint_note(struct undo_hint *hint, const char *key, const char *dot)
{
    const char *before = room_text(&hint->ranges) + hint->last;
    size_t name = strcspn(dot, ":") + 1;

    if (dot[name - 1] && strncmp(before, dot, name) == 0) {
        if (strtoull(before + name, nullptr, 10) + 1 != strtoull(dot + name, nullptr, 10))
            hint->has_gaps = true;
        hint->ranges.size = hint->last;
    } else {
        text_print(&hint->ranges, "%s%s..", hint->last > 0 ? " " : "", dot);
        hint->last = hint->ranges.size;
    }
    text_add(&hint->ranges, dot);
    shared_prefix_note(&hint->prefix, key);
}

void undo_hint_put(const struct undo_hint *hint, struct text *json)
{
    if (hint->last > 0)
        json_put_string(json, "range", room_text(&hint->ranges));
}

static void tell(const struct undo_hint *hint, const char *directory, const char *range)
{
    struct text words = {};

    text_add_quoted(&words, directory);
    text_add(&words, " ");
    text_add_quoted(&words, range);
    if (hint->has_gaps && hint->prefix.text[0]) {
        text_add(&words, " --key=");
        text_add_quoted(&words, hint->prefix.text);
    }
    complain("to take this back%s: gossip undo --dir %s",
             hint->has_gaps ? " (check the plan, since others have written in between)" : "",
             room_text(&words));
    text_clear(&words);
}

void undo_hint_finish(struct undo_hint *hint, const char *directory)
{
    char *prefix = hint->prefix.text;

    while (!utf8_is_valid(prefix, strlen(prefix)))
        prefix[strlen(prefix) - 1] = '\0';
    for (char *rest = hint->ranges.data; rest && isatty(STDERR_FILENO);)
        tell(hint, directory, strsep(&rest, " "));
    text_clear(&hint->ranges);
    *hint = (struct undo_hint){};
}
