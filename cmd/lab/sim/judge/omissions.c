#include "cmd/lab/sim/judge/omissions.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/base/json_writer.h"

static const struct {
    const char *word;
    const char *text;
    const char *remedy; /* NULL: --strict lets it pass, or has its own rule. */
} kinds[OMISSIONS] = {
    [OMISSION_REFUSED] = {"refused", "writes that were refused"},
    [OMISSION_UNCONFIRMED] = {"unconfirmed", "writes that too few members received in time"},
    [OMISSION_UNANSWERED] = {"unanswered", "writes whose node or run ended before their answer"},
    [OMISSION_LEFT_OUT] = {"left-out", "statements and turns that were left out"},
    [OMISSION_LATE] = {"late", "turns that were a second or more behind their time"},
    [OMISSION_UNREAD_CONFIG] = {"unread-config", "nodes that were not started after a `config`"},
    [OMISSION_EARLY_CHECK] =
        {"early-check", "checks without `at` that did not wait for a `load` or `every` above them",
         "put `wait TIME` before the check, or give it an `at`; `at +0s` says that you mean it"},
    [OMISSION_ACTIVE_BUT_DOWN] =
        {"active-but-down", "checks that found a stopped member `active`, which is not `heard`"},
    [OMISSION_NOBODY_ASKED] = {"nobody-asked",
                               "checks of a member that no other node was there to hear"},
    [OMISSION_UNCHECKED_WRITE] = {"unchecked-write", "writes that no `expect` came after"},
    [OMISSION_UNCHECKED_CHANGE] = {"unchecked-change",
                                   "faults and other changes that no `expect` came after",
                                   "add an `expect` at a time when they are over, or remove them"},
    [OMISSION_UNCHECKED_RETURN] = {"unchecked-return",
                                   "nodes that came back after the last check had left them out",
                                   "give that check a `within` that lasts until they are back, or "
                                   "name the nodes that you mean"},
    [OMISSION_TRUE_AT_ONCE] =
        {"true-at-once",
         "checks with `not ... within` that held at once (`for` checks all of that time)"},
};

void omissions_add(struct omissions *omissions, enum omission kind, uint64_t count, unsigned line)
{
    if (omissions->counts[kind] == 0)
        omissions->lines[kind] = line;
    omissions->counts[kind] += count;
}

static void add_node(struct omissions *omissions, const char *name, size_t length)
{
    char *known = omissions->nodes;
    size_t room = sizeof(omissions->nodes) - strlen(known);

    for (; *known; known += strcspn(known, " ") + 1)
        if (strncmp(known, name, length) == 0 && known[length] == ' ')
            return;
    if (length + 2 > room)
        omissions->has_more_nodes = true;
    else
        snprintf(known, room, "%.*s ", (int)length, name);
}

void omissions_add_nodes(struct omissions *omissions, const char *names)
{
    while (*names) {
        size_t length = strcspn(names, " ");

        add_node(omissions, names, length);
        names += length + (names[length] == ' ');
    }
}

void omissions_merge(struct omissions *sum, const struct omissions *more)
{
    omissions_add_nodes(sum, more->nodes);
    sum->has_more_nodes = sum->has_more_nodes || more->has_more_nodes;
    sum->is_lax = sum->is_lax || more->is_lax;
    for (enum omission i = 0; i < OMISSIONS; i++)
        omissions_add(sum, i, more->counts[i], more->lines[i]);
}

/* Returns whether a warning has pointed to --strict. */
static bool print(const struct omissions *omissions, bool may_point, struct text *ret_text)
{
    bool has_pointed = false;

    if (*omissions->nodes)
        text_print(ret_text, "note: checks left out %s%s(not running, or no member)\n",
                   omissions->nodes, omissions->has_more_nodes ? "and more " : "");
    for (enum omission i = 0; i < OMISSIONS; i++) {
        if (omissions->counts[i] == 0)
            continue;
        text_print(ret_text, "warning: %s: %" PRIu64, kinds[i].text, omissions->counts[i]);
        if (omissions->lines[i] > 0)
            text_print(ret_text, ", first in line %u", omissions->lines[i]);
        if (may_point && (kinds[i].remedy || i == OMISSION_UNCHECKED_WRITE)) {
            text_add(ret_text, "; --strict fails this");
            has_pointed = true;
        }
        text_add(ret_text, "\n");
    }
    return has_pointed;
}

void omissions_print(const struct omissions *omissions, struct text *ret_text)
{
    print(omissions, false, ret_text);
}

void omissions_print_of_run(const struct omissions *omissions, bool is_strict,
                            struct text *ret_text)
{
    size_t start = ret_text->size;

    if (print(omissions, !is_strict && omissions->is_lax, ret_text) || is_strict)
        return;
    if (omissions->is_lax)
        text_add(ret_text, "note: --strict fails this, because the script checks too little\n");
    else if (ret_text->size > start)
        text_add(ret_text,
                 "note: --strict lets this pass, but fails a script that checks too little\n");
}

void omissions_print_strict(const struct omissions *omissions, struct text *ret_text)
{
    for (enum omission i = 0; i < OMISSIONS; i++)
        if (omissions->counts[i] > 0 && kinds[i].remedy)
            text_print(ret_text, "line %u: %s\n  %s\n", omissions->lines[i], kinds[i].text,
                       kinds[i].remedy);
}

void omissions_put_json(const struct omissions *omissions, struct text *ret_text)
{
    bool has_any = false;

    for (enum omission i = 0; i < OMISSIONS; i++) {
        if (omissions->counts[i] == 0)
            continue;
        if (!has_any)
            json_open_list(ret_text, "warnings");
        has_any = true;
        json_open(ret_text, nullptr);
        json_put_string(ret_text, "what", kinds[i].word);
        json_put_number(ret_text, "count", omissions->counts[i]);
        if (omissions->lines[i] > 0)
            json_put_number(ret_text, "line", omissions->lines[i]);
        json_put_string(ret_text, "text", kinds[i].text);
        json_close(ret_text);
    }
    if (has_any)
        json_close_list(ret_text);
}
