#include "cmd/lab/picture/old_statements.h"

#include <string.h>

/* The text after verb; NULL if this is another statement. */
static const char *after(const char *text, const char *verb)
{
    size_t length = strlen(verb);

    return strncmp(text, verb, length) == 0 && strchr(" \t", text[length]) ? text + length
                                                                           : nullptr;
}

/* Bars and arrows divide words into groups. Returns the first group from `first` on that has word,
 * or -1. */
static int group_of(const char *words, const char *word, int first)
{
    for (int group = 0; *words;) {
        size_t length = strcspn(words, " \t,|<>");
        size_t letters = length > 0 && words[length] == '>' ? length - 1 : length;

        if (group >= first && letters == strlen(word) && memcmp(words, word, letters) == 0)
            return group;
        words += length;
        group += *words == '|' || *words == '>';
        words += *words != '\0';
    }
    return -1;
}

static bool is_named(const struct spans *spans, const char *words, uint32_t node, int group)
{
    return words && (group_of(words, spans->picture->nodes[node], group) == group ||
                     group_of(words, "*", group) == group);
}

static void partition(struct spans *spans, const char *words)
{
    struct counts sides = {};

    for (uint32_t i = 0; i < spans->picture->node_count; i++) {
        int side = group_of(words, spans->picture->nodes[i], 0);

        if (side < 0)
            side = group_of(words, "*", 0);
        counts_set(&sides, i, side < 0 ? 0 : (uint64_t)side);
    }
    spans_partition(spans, &sides);
    counts_clear(&sides);
}

static void set_cuts(struct spans *spans, const char *words, bool is_cut)
{
    for (uint32_t left = 0; left < spans->picture->node_count; left++) {
        for (uint32_t right = 0; right < spans->picture->node_count; right++) {
            if (!is_named(spans, words, left, 0) || !is_named(spans, words, right, 1))
                continue;
            spans_cut(spans, left, right, is_cut);
            if (strchr(words, '<'))
                spans_cut(spans, right, left, is_cut);
        }
    }
}

void old_statement_apply(struct spans *spans, const char *text)
{
    if (after(text, "partition")) {
        partition(spans, after(text, "partition"));
    } else if (after(text, "cut")) {
        set_cuts(spans, after(text, "cut"), true);
    } else if (after(text, "heal") && strchr(text, '>')) {
        set_cuts(spans, after(text, "heal"), false);
    } else if (after(text, "heal")) {
        spans_partition(spans, nullptr);
        set_cuts(spans, "* -> *", false);
    }
    for (uint32_t i = 0; i < spans->picture->node_count; i++) {
        if (spans_is_down(spans, i))
            continue;
        if (is_named(spans, after(text, "pause"), i, 0))
            spans_halt(spans, i, PICTURE_PAUSED, "paused");
        else if (is_named(spans, after(text, "resume"), i, 0))
            spans_run(spans, i);
    }
}

bool old_statement_backs_up(const struct spans *spans, const char *text, uint32_t node)
{
    return spans_is_down(spans, node) && is_named(spans, after(text, "backup"), node, 0);
}
