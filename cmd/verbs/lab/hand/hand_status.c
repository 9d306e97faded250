/* The status of an experiment by hand. */
#include "cmd/base/json_writer.h"
#include "cmd/base/units.h"
#include "cmd/verbs/lab/hand/hand_state.h"
#include "cmd/lab/sim/play/lines.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr int CLOCK_MAX = 8192;

static const char *state_of(const struct hand_view *view, unsigned node)
{
    const struct journal_node *seen = &view->stage->journal->nodes[node];

    return seen->is_up ? seen->is_paused ? "paused" : "up" : "down";
}

static void clock_of(const struct hand_view *view, unsigned node, char ret_text[CLOCK_MAX])
{
    const struct journal *journal = view->stage->journal;

    ret_text[0] = '\0';
    if (journal->nodes[node].has_clock)
        journal_clock_text(journal, view->script, &journal->nodes[node].clock, ret_text, CLOCK_MAX);
}

static bool is_parted(const struct hand_view *view)
{
    for (unsigned i = 0; i < view->script->node_count; i++)
        if (wiring_part(view->wiring, i) > 0)
            return true;
    return false;
}

/* ---- For a person. ---- */

static void add_node(const struct hand_view *view, unsigned node, struct text *text)
{
    const struct journal_node *seen = &view->stage->journal->nodes[node];
    struct stage_node place = {};
    size_t start = text->size;
    char clock[CLOCK_MAX];

    if (view->stage->ops->locate)
        view->stage->ops->locate(view->stage, node, &place);
    clock_of(view, node, clock);
    text_print(text, "  %s", view->script->nodes[node].name);
    text_pad(text, start + 10);
    text_add(text, state_of(view, node));
    if (!seen->is_up && seen->has_run)
        text_print(text, ", %d", seen->code);
    text_pad(text, start + 21);
    text_add(text, place.address);
    text_pad(text, start + 40);
    if (place.process > 0)
        text_print(text, "%ld", place.process);
    text_pad(text, start + 49);
    text_print(text, "%" PRIu64, journal_count_shown(view->stage->journal, node));
    text_pad(text, start + 57);
    if (is_parted(view))
        text_print(text, "%u", wiring_part(view->wiring, node));
    text_pad(text, start + 63);
    text_print(text, "%s\n", clock);
}

static void add_percent(const char *name, uint32_t ppm, struct text *text)
{
    char fraction[8];
    size_t length;

    if (ppm == 0)
        return;
    snprintf(fraction, sizeof(fraction), ".%04" PRIu32, ppm % 10000);
    for (length = strlen(fraction); length > 0 && strchr(".0", fraction[length - 1]); length--)
        fraction[length - 1] = '\0';
    text_print(text, " %s %" PRIu32 "%s%%", name, ppm / 10000, fraction);
}

static void add_link(const struct script_link *link, struct text *text)
{
    if (link->latency_ms > 0)
        text_print(text, " latency %" PRIu32 "ms", link->latency_ms);
    if (link->jitter_ms > 0)
        text_print(text, " jitter %" PRIu32 "ms", link->jitter_ms);
    add_percent("loss", link->loss_ppm, text);
    add_percent("duplicate", link->duplicate_ppm, text);
    text_add(text, "\n");
}

/* One line if all links are alike. */
static void add_links(const struct hand_view *view, struct text *text)
{
    const struct script_link plain = {};
    unsigned count = view->script->node_count;
    const struct script_link *first = count > 1 ? wiring_link(view->wiring, 0, 1) : &plain;
    bool are_alike = true;

    for (unsigned i = 0; i < count; i++)
        for (unsigned j = 0; j < count; j++)
            are_alike = are_alike && (i == j || memcmp(wiring_link(view->wiring, i, j), first,
                                                       sizeof(*first)) == 0);
    for (unsigned i = 0; i < count; i++) {
        for (unsigned j = 0; j < count; j++) {
            const struct script_link *link = wiring_link(view->wiring, i, j);
            bool is_plain = memcmp(link, &plain, sizeof(plain)) == 0;

            if (i != j && wiring_is_cut(view->wiring, i, j))
                text_print(text, "  cut   %s -> %s\n", view->script->nodes[i].name,
                           view->script->nodes[j].name);
            if (i == j || is_plain || (are_alike && (i != 0 || j != 1)))
                continue;
            text_print(text, "  link  %s -> %s", are_alike ? "*" : view->script->nodes[i].name,
                       are_alike ? "*" : view->script->nodes[j].name);
            add_link(link, text);
        }
    }
}

void hand_print_status(const struct hand_view *view, struct text *ret_text)
{
    static const char *const columns[] = {"node",   "state", "address", "process",
                                          "events", "part",  "clock"};
    static const size_t places[] = {2, 10, 21, 40, 49, 57, 63};
    uint64_t now_ms = view->stage->ops->now_ms(view->stage);
    size_t start;

    text_print(ret_text, "%u nodes on %s, up for %s; written down in %s\n\n",
               view->script->node_count, view->stage->ops->name, units_write_exactly(now_ms).text,
               view->path);
    start = ret_text->size;
    for (size_t i = 0; i < sizeof(columns) / sizeof(columns[0]); i++) {
        text_pad(ret_text, start + places[i]);
        text_add(ret_text, columns[i]);
    }
    text_add(ret_text, "\n");
    for (unsigned i = 0; i < view->script->node_count; i++)
        add_node(view, i, ret_text);
    add_links(view, ret_text);
    if (view->waiting)
        text_print(ret_text, "\nwaits for what is expected: %s\n", view->waiting);
}

/* ---- For programs. ---- */

void hand_print_status_json(const struct hand_view *view, struct text *ret_text)
{
    const struct script *script = view->script;

    for (unsigned i = 0; i < script->node_count; i++) {
        const struct journal_node *seen = &view->stage->journal->nodes[i];
        struct stage_node place = {.directory = ""};

        if (view->stage->ops->locate)
            view->stage->ops->locate(view->stage, i, &place);
        json_open(ret_text, nullptr);
        json_put_string(ret_text, "node", script->nodes[i].name);
        json_put_string(ret_text, "state", state_of(view, i));
        json_put_known(ret_text, "code",
                       !seen->is_up && seen->has_run ? (uint64_t)seen->code : UINT64_MAX);
        json_put_string(ret_text, "address", place.address);
        json_put_string(ret_text, "dir", place.directory);
        json_put_signed(ret_text, "pid", place.process);
        json_put_number(ret_text, "events", journal_count_shown(view->stage->journal, i));
        json_put_number(ret_text, "part", wiring_part(view->wiring, i));
        json_open_list(ret_text, "cut_to");
        for (unsigned j = 0; j < script->node_count; j++)
            if (wiring_is_cut(view->wiring, i, j))
                json_put_string(ret_text, nullptr, script->nodes[j].name);
        json_close_list(ret_text);
        if (seen->has_clock)
            lines_clock(view->stage->journal, script, &seen->clock, ret_text);
        else
            json_put_null(ret_text, "clock");
        json_close_line(ret_text);
    }
}
