#include "cmd/lab/sim/judge/late_writes.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"

constexpr int LATE_MS = 1000;
constexpr int LINES_MAX = 8;

/* The journal does not say which request an event answers. But a node takes those of one key in
 * their order. */
struct writer_state {
    size_t *open; /* The entries of its requests; those before first are over. */
    size_t first;
    size_t count;
    size_t capacity;
    bool has_written; /* Since its last start. */
    bool has_slow_disk;
    uint64_t resumed_ms;
    uint64_t slow_until_ms; /* When its disk was last repaired. */
    uint64_t late_ms;       /* When it last made a late write. */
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
    return nullptr;
}

static void follow_disks(const struct journal_entry *entry, const struct script *script,
                         struct writer_state *writers)
{
    const struct statement *statement;
    struct deed deed;

    if (!journal_deed(entry, script, &deed) ||
        script->statements[deed.index].kind != STATEMENT_DISK)
        return;
    statement = &script->statements[deed.index];
    for (unsigned i = 0; i < script->node_count; i++) {
        if (!node_set_has(&deed.nodes, i) ||
            (statement->disk != DISK_SLOW && statement->disk != DISK_OK))
            continue;
        if (writers[i].has_slow_disk)
            writers[i].slow_until_ms = entry->time_ms;
        writers[i].has_slow_disk = statement->disk == DISK_SLOW && !deed.is_ending;
    }
}

/* The cause follows from what the script has done to the node. Where two fit, it names both. */
static const char *why_late(const struct script *script, const struct writer_state *writer,
                            const struct journal_entry *request, uint64_t made_ms)
{
    const struct statement *statement = script_statement_in(script, request->line);
    bool has_condition = statement && statement->condition != 0;

    if (writer->resumed_ms > request->time_ms && made_ms < writer->resumed_ms + LATE_MS)
        return "the end of its pause";
    if (writer->has_slow_disk || writer->slow_until_ms > request->time_ms)
        return has_condition || !writer->has_written ? "its slow disk, or for a peer"
                                                     : "its slow disk";
    if (has_condition)
        return "a peer's values, to judge its condition";
    return writer->has_written ? "room, or for earlier writes"
                               : "a peer after its start (alone-after)";
}

/* Follows one entry. Returns the request that it answers, or NULL. */
static const struct journal_entry *follow(const struct journal *journal, size_t index,
                                          struct writer_state *writer)
{
    const struct journal_entry *entry = &journal->entries[index];

    if (entry->kind == JOURNAL_ASKED) {
        *ROOM_ADD(writer->open, writer->count, writer->capacity) = index;
    } else if (entry->kind == JOURNAL_NOTICE && entry->is_refusal) {
        /* A write that is too large is refused at once, while older ones may wait. */
        if (writer->first < writer->count && writer->open[writer->count - 1] == index - 1)
            writer->count--;
        else
            writer->first += writer->first < writer->count;
    } else if (entry->kind == JOURNAL_ENDED) {
        writer->first = writer->count;
    } else if (entry->kind == JOURNAL_STARTED) {
        writer->has_written = false;
    } else if (entry->kind == JOURNAL_RESUMED) {
        writer->resumed_ms = entry->time_ms;
    } else if (entry->kind == JOURNAL_PUBLISHED) {
        const struct journal_event *event = &journal->events[entry->event];

        if (event->is_payload && !event->is_reissue)
            return take_request(journal, writer, event->key);
    }
    return nullptr;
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

        follow_disks(entry, script, writers);
        /* A write that has queued behind a late one gets no line of its own. */
        if (is_late && request->time_ms >= writer->late_ms && lines < LINES_MAX) {
            text_add(ret_text, lines++ == 0 ? "\nWhat was written late\n" : "");
            text_print(ret_text, "%12s  %s makes its write of %s (line %u): it waited for %s\n",
                       units_write_exactly(entry->time_ms).text, script->nodes[entry->node].name,
                       units_write_exactly(request->time_ms).text, request->line,
                       why_late(script, writer, request, entry->time_ms));
        }
        late += is_late;
        writer->late_ms = is_late ? entry->time_ms : writer->late_ms;
        writer->has_written = writer->has_written || request;
    }
    if (late > lines)
        text_print(ret_text, "%12s  %zu more\n", "...", late - lines);
    for (unsigned i = 0; i < script->node_count; i++)
        free(writers[i].open);
    free(writers);
}
