#include "cmd/sim/judge/late_writes.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "cmd/base/units.h"

enum { LATE_MS = 1000, LINES_MAX = 8 };

/* The journal does not say which request an event answers. But a node takes those of one key in
 * their order. */
struct writer_state {
    size_t *open; /* The entries of its requests; those before first are over. */
    size_t first;
    size_t count;
    size_t capacity;
    unsigned starts;
    bool has_written; /* Since its last start. */
    bool is_behind;   /* Its last write was late, so the next has the same reason. */
    uint64_t resumed_ms;
};

static bool is_same_key(const char *a, const char *b)
{
    return strcmp(a ? a : "", b ? b : "") == 0;
}

/* Ends the oldest request for this key, and returns it; NULL: there is none. */
static const struct journal_entry *take_request(const struct journal *journal,
                                                struct writer_state *writer, const char *key)
{
    size_t *open = writer->open;

    for (size_t i = writer->first; i < writer->count; i++) {
        const struct journal_entry *request = &journal->entries[open[i]];

        if (!is_same_key(request->text, key))
            continue;
        memmove(open + writer->first + 1, open + writer->first,
                (i - writer->first) * sizeof(*open));
        writer->first++;
        return request;
    }
    return NULL;
}

static const char *why_late(const struct script *script, const struct writer_state *writer,
                            const struct journal_entry *request)
{
    bool has_restarted = writer->starts > 1 && !writer->has_written;
    bool has_slow_disk = false;
    bool has_condition = false;

    for (size_t i = 0; i < script->count; i++) {
        const struct statement *statement = &script->statements[i];

        has_condition |= statement->line == request->line && statement->condition != 0;
        has_slow_disk |= statement->kind == STATEMENT_DISK && statement->disk == DISK_SLOW &&
                         node_set_has(&statement->nodes, request->node);
    }
    if (writer->resumed_ms > request->time_ms)
        return "the end of its pause";
    if (has_restarted)
        return has_slow_disk ? "a peer after its restart, or for its disk"
                             : "a peer after its restart (alone-after)";
    if (has_slow_disk)
        return "its disk";
    return has_condition ? "the values that its condition needs"
                         : "a first peer, for room, or for earlier writes";
}

/* Follows one entry. Returns the request that it answers, or NULL. */
static const struct journal_entry *follow(const struct journal *journal, size_t index,
                                          struct writer_state *writer)
{
    const struct journal_entry *entry = &journal->entries[index];

    if (entry->kind == JOURNAL_ASKED) {
        writer->open =
            room_for(writer->open, &writer->capacity, writer->count + 1, sizeof(*writer->open));
        writer->open[writer->count++] = index;
    } else if (entry->kind == JOURNAL_NOTICE && entry->is_refusal) {
        writer->first += writer->first < writer->count;
    } else if (entry->kind == JOURNAL_ENDED) {
        writer->first = writer->count;
    } else if (entry->kind == JOURNAL_STARTED) {
        writer->starts++;
        writer->has_written = writer->is_behind = false;
    } else if (entry->kind == JOURNAL_RESUMED) {
        writer->resumed_ms = entry->time_ms;
    } else if (entry->kind == JOURNAL_PUBLISHED) {
        const struct journal_event *event = &journal->events[entry->event];

        if (event->is_payload && !event->is_reissue)
            return take_request(journal, writer, event->key);
    }
    return NULL;
}

void late_writes_print(const struct journal *journal, const struct script *script,
                       struct text *ret_text)
{
    struct writer_state *writers = room_new(script->node_count * sizeof(*writers));
    size_t late = 0;
    size_t lines = 0;

    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        struct writer_state *writer = &writers[entry->node];
        const struct journal_entry *request = follow(journal, i, writer);
        bool is_late = request && entry->time_ms >= request->time_ms + LATE_MS;

        if (is_late && !writer->is_behind && lines < LINES_MAX) {
            text_add(ret_text, lines++ == 0 ? "\nWhat was written late\n" : "");
            text_print(ret_text, "%12s  %s makes its write of %s (line %u): it waited for %s\n",
                       units_write_exactly(entry->time_ms).text, script->nodes[entry->node].name,
                       units_write_exactly(request->time_ms).text, request->line,
                       why_late(script, writer, request));
        }
        late += is_late;
        if (request) {
            writer->has_written = true;
            writer->is_behind = is_late;
        }
    }
    if (late > lines)
        text_print(ret_text, "%12s  %zu more\n", "...", late - lines);
    for (unsigned i = 0; i < script->node_count; i++)
        free(writers[i].open);
    free(writers);
}
