#include "gossip/library/reads/cursor.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/least.h"
#include "gossip/library/handle.h"
#include "gossip/library/readable.h"
#include "gossip/members/short_token.h"
#include "gossip/state/outbox.h"
#include "gossip/values.h"

void cursor_clear(struct cursor *cursor)
{
    free(cursor->passed);
    token_clear(&cursor->unknown);
    *cursor = (struct cursor){};
}

/* Returns the entry of an author that was unknown, and leaves a seq of 0 in its place. */
static struct token_entry take_unknown(struct token *unknown, const struct author *author)
{
    const struct token_entry *found = token_find(unknown, author->stored.id);
    struct token_entry entry = found != nullptr ? *found : (struct token_entry){};

    if (found != nullptr)
        unknown->entries[found - unknown->entries].seq = 0;
    return entry;
}

int cursor_reserve(struct cursor *cursor, const struct gossip *gossip)
{
    size_t count = gossip_author_count(gossip);
    struct token_entry *passed;

    if (count <= cursor->count)
        return GOSSIP_OK;
    passed = array_reserve(cursor->passed, &cursor->capacity, count, sizeof(*passed));
    if (passed == nullptr)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = cursor->count; i < count; i++)
        passed[i] = take_unknown(&cursor->unknown, gossip->node->authors.items[i]);
    cursor->passed = passed;
    cursor->count = count;
    return GOSSIP_OK;
}

bool cursor_has_passed(const struct cursor *cursor, struct gossip_dot dot)
{
    return dot.author < cursor->count && dot.seq <= cursor->passed[dot.author].seq;
}

void cursor_pass(struct cursor *cursor, const struct gossip_event *event)
{
    if (cursor_has_passed(cursor, event->dot))
        return;
    cursor->passed[event->dot.author].seq = event->dot.seq;
    memcpy(cursor->passed[event->dot.author].head, event->hash, TOKEN_HEAD_SIZE);
}

bool cursor_refute(struct cursor *cursor, const struct gossip_event *event)
{
    struct token_entry *passed =
        cursor_has_passed(cursor, event->dot) ? &cursor->passed[event->dot.author] : nullptr;

    if (passed == nullptr || passed->seq != event->dot.seq || event->contested ||
        token_entry_fits(passed, event->hash))
        return false;
    *passed = (struct token_entry){};
    return true;
}

/* What is needed here of a stored event. */
struct stored {
    uint64_t delivery;
    uint8_t hash[GOSSIP_HASH_SIZE];
};

static int take_stored(void *context, const struct gossip_record *record)
{
    struct stored *stored = context;

    stored->delivery = record->as.event.delivery;
    memcpy(stored->hash, record->as.event.hash, GOSSIP_HASH_SIZE);
    return 1;
}

static int look(struct gossip *gossip, uint32_t author, uint64_t seq, struct stored *ret_stored)
{
    int found = events_read(&gossip->node->contexts, author, seq, seq, take_stored, ret_stored);

    if (found < 0)
        return found;
    return found == 0 ? GOSSIP_ERR_DAMAGED : GOSSIP_OK;
}

struct token_entry cursor_floor_of(const struct author *author)
{
    struct token_entry entry = {.seq = author->stored.floor};

    if (entry.seq >= author_have(author)) {
        entry.seq = author_have(author);
        memcpy(entry.head, author_head(author), TOKEN_HEAD_SIZE);
    } else if (author->base != nullptr) {
        memcpy(entry.head, author->base->chain.hash, TOKEN_HEAD_SIZE);
    }
    return entry;
}

int cursor_pass_floor(struct cursor *cursor, const struct gossip *gossip, misfit_report *report,
                      void *context)
{
    int error = cursor_reserve(cursor, gossip);

    for (uint32_t i = 0; i < cursor->count && i < gossip->node->authors.count && error >= 0; i++) {
        struct token_entry floor = cursor_floor_of(gossip->node->authors.items[i]);

        if (cursor->passed[i].seq < floor.seq)
            report(context, MISFIT_PRUNED, (struct gossip_dot){i, floor.seq});
        /* Copy the entry even if the seq is the same, since a taken floor may have another event
         * under that dot. */
        if (cursor->passed[i].seq <= floor.seq)
            cursor->passed[i] = floor;
    }
    return error;
}

/* Moves passed to the author's last event up to a delivery number, which is at most last. An
 * author's events are delivered in the order of their seqs, so we can bisect. We try last first,
 * since it is usually the one. */
static int pass_author(struct gossip *gossip, uint32_t author, uint64_t last, uint64_t delivery,
                       struct token_entry *passed)
{
    for (uint64_t seq = last; passed->seq < last;
         seq = passed->seq + (last - passed->seq + 1) / 2) {
        struct stored stored;
        int error = look(gossip, author, seq, &stored);

        if (error < 0)
            return error;
        if (stored.delivery > delivery) {
            last = seq - 1;
            continue;
        }
        passed->seq = seq;
        memcpy(passed->head, stored.hash, TOKEN_HEAD_SIZE);
    }
    return GOSSIP_OK;
}

int cursor_pass_until(struct cursor *cursor, struct gossip *gossip, uint64_t delivery)
{
    int error = cursor_reserve(cursor, gossip);

    for (uint32_t i = 0; i < cursor->count && error >= 0; i++) {
        const struct author *author = gossip->node->authors.items[i];

        cursor->passed[i] = cursor_floor_of(author);
        error = pass_author(gossip, i, delivery == 0 ? 0 : author_have(author), delivery,
                            &cursor->passed[i]);
    }
    return error;
}

int cursor_pass_others(struct cursor *cursor, struct gossip *gossip)
{
    struct cursor now = {};
    int error = cursor_pass_until(&now, gossip, gossip->node->delivery);

    if (error >= 0)
        error = cursor_reserve(cursor, gossip);
    for (uint32_t i = 0; error >= 0 && i < gossip->node->authors.count; i++) {
        if (gossip->node->authors.items[i]->in_run.first_written == 0)
            cursor->passed[i] = now.passed[i];
    }
    cursor_clear(&now);
    return error;
}

int cursor_pass_between(struct cursor *cursor, struct gossip *gossip, uint64_t after,
                        uint64_t delivery)
{
    const struct authors *authors = &gossip->node->authors;
    int error = GOSSIP_OK;

    for (uint32_t i = 0; i < cursor->count && i < authors->count && error >= 0; i++)
        error = pass_author(
            gossip, i,
            least(author_have(authors->items[i]), cursor->passed[i].seq + delivery - after),
            delivery, &cursor->passed[i]);
    return error;
}

/* Whether a cursor's entry fits the stored events of its author: 1, or 0 with *ret_misfit. */
static int check_fit(struct gossip *gossip, const struct author *author,
                     const struct token_entry *entry, enum misfit *ret_misfit)
{
    struct stored stored;
    int error;

    /* If the cursor names own events that we lack, our store was set back, and we may reuse their
     * dots for other events. Events of others may simply come later. */
    *ret_misfit = memcmp(author->stored.key, gossip->node->identity->key, GOSSIP_KEY_SIZE) == 0
                      ? MISFIT_LOST
                      : MISFIT_AHEAD;
    if (author_missing(author, entry->seq) > 0)
        return 0;
    if (author_is_contested(author, entry->seq) || entry->seq < author->stored.floor)
        return 1;
    *ret_misfit = MISFIT_OTHER;
    if (entry->seq == author->stored.floor)
        return author->base == nullptr || token_entry_fits(entry, author->base->chain.hash);
    error = look(gossip, author->stored.number, entry->seq, &stored);
    return error < 0 ? error : token_entry_fits(entry, stored.hash);
}

static int expand(struct gossip *gossip, struct token *token, misfit_report *report, void *context)
{
    struct token whole;
    int error = short_token_expand(gossip->node, token, &whole);

    if (error == GOSSIP_ERR_NOT_FOUND) {
        report(context, MISFIT_BASE, (struct gossip_dot){NO_AUTHOR, 0});
        return GOSSIP_OK;
    }
    if (error >= 0) {
        token_clear(token);
        *token = whole;
    }
    return error;
}

int cursor_resume(struct cursor *cursor, struct gossip *gossip, struct token *token,
                  misfit_report *report, void *context)
{
    size_t found = 0;
    int error = cursor_reserve(cursor, gossip);

    if (error >= 0 && token->base.seq != 0)
        error = expand(gossip, token, report, context);
    if (error < 0)
        return error;
    if (token->count > 0) {
        cursor->unknown.entries = malloc(token->count * sizeof(*token->entries));
        if (cursor->unknown.entries == nullptr)
            return GOSSIP_ERR_NOMEM;
        cursor->unknown.count = token->count;
        memcpy(cursor->unknown.entries, token->entries, token->count * sizeof(*token->entries));
    }
    for (uint32_t i = 0; i < cursor->count; i++) {
        const struct author *author = gossip->node->authors.items[i];
        const struct token_entry entry = take_unknown(&cursor->unknown, author);
        enum misfit misfit;
        int fits;

        if (entry.seq == 0)
            continue;
        found++;
        fits = check_fit(gossip, author, &entry, &misfit);
        if (fits < 0)
            return fits;
        if (fits || misfit == MISFIT_AHEAD)
            cursor->passed[i] = entry;
        if (!fits)
            report(context, misfit, (struct gossip_dot){i, entry.seq});
    }
    if (found < token->count)
        report(context, MISFIT_UNKNOWN, (struct gossip_dot){NO_AUTHOR, token->count - found});
    else
        token_clear(&cursor->unknown);
    return GOSSIP_OK;
}

int cursor_find_start(struct cursor *cursor, struct gossip *gossip, misfit_report *report,
                      void *context, uint64_t *ret_after)
{
    uint64_t after = gossip_last_delivery(gossip);
    int error = cursor_pass_floor(cursor, gossip, report, context);

    for (uint32_t i = 0; i < cursor->count && error >= 0; i++) {
        const struct author *author = gossip->node->authors.items[i];
        struct token_entry *passed = &cursor->passed[i];
        struct stored next;

        if (passed->seq >= author_have(author))
            continue;
        error = look(gossip, i, passed->seq + 1, &next);
        if (error >= 0 && next.delivery <= after)
            after = next.delivery - 1;
    }
    if (error >= 0)
        *ret_after = after;
    return error;
}

size_t cursor_text_capacity(const struct cursor *cursor, size_t authors)
{
    authors += cursor->unknown.count;
    return authors * sizeof(struct token_entry) + token_room(authors);
}

char *cursor_write_text(const struct cursor *cursor, const struct gossip *gossip, void *buffer)
{
    const struct gossip_node *node = gossip->node;
    struct token_entry *entries = buffer;
    size_t count = 0;

    for (size_t i = 0; i < cursor->count && i < node->authors.count; i++) {
        if (cursor->passed[i].seq == 0)
            continue;
        entries[count] = cursor->passed[i];
        memcpy(entries[count++].id, node->authors.items[i]->stored.id, TOKEN_ID_SIZE);
    }
    for (size_t i = 0; i < cursor->unknown.count; i++)
        if (cursor->unknown.entries[i].seq > 0)
            entries[count++] = cursor->unknown.entries[i];
    short_token_write(gossip->node, entries, count, LONG_AUTHORS_MAX, (char *)(entries + count));
    return memmove(buffer, entries + count, strlen((char *)(entries + count)) + 1);
}

char *cursor_to_text(const struct cursor *cursor, const struct gossip *gossip)
{
    void *buffer = malloc(cursor_text_capacity(cursor, cursor->count));

    return buffer == nullptr ? nullptr : cursor_write_text(cursor, gossip, buffer);
}

int host_cursor_now(struct gossip *gossip, uint64_t asked_at, char **ret_cursor)
{
    struct cursor cursor = {};
    int error = cursor_pass_until(&cursor, gossip, asked_at);

    if (error >= 0 && asked_at != gossip->node->delivery)
        error = cursor_pass_others(&cursor, gossip);
    if (error >= 0 && (*ret_cursor = cursor_to_text(&cursor, gossip)) == nullptr)
        error = GOSSIP_ERR_NOMEM;
    cursor_clear(&cursor);
    return error;
}

static void note_misfit(void *context, enum misfit, struct gossip_dot)
{
    *(bool *)context = true;
}

static void tell_pruned(struct gossip *gossip)
{
    notice_push(gossip, &(struct gossip_notice){.kind = GOSSIP_NOTICE_PRUNED});
}

int cursor_follow_floor(struct gossip *gossip)
{
    const struct floor_marks *marks = &gossip->node->floor.marks;
    const struct floor_marks *known = &gossip->popped_floor;
    uint64_t gone = marks->last_gone;
    bool may_miss = gossip->cursor.count == 0;
    int error = GOSSIP_OK;

    if (gone == known->last_gone && marks_version(marks) == marks_version(known) &&
        marks->taken == known->taken)
        return GOSSIP_OK;
    /* After a taken floor, some events before last_gone are still stored, and pruning them does not
     * move last_gone. Then passed tells how far pruning has come. */
    if (gone == known->last_gone && marks->skips == known->skips)
        gone = marks->passed > known->passed && marks->passed < gone ? marks->passed : 0;
    /* The reader may have missed nothing: a cursor from another node can cover events that were
     * delivered later here. */
    if (gossip->cursor.count > 0)
        error = cursor_pass_floor(&gossip->cursor, gossip, note_misfit, &may_miss);
    if (error < 0)
        return error;
    if (may_miss && gone > gossip->after)
        tell_pruned(gossip);
    gossip->popped_floor = *marks;
    return GOSSIP_OK;
}

int gossip_cursor(struct gossip *gossip, char **ret_cursor)
{
    int error = node_keeps_events(gossip->node) ? check_readable(gossip) : GOSSIP_ERR_OBSERVER;
    char *text;

    if (error >= 0)
        error = cursor_follow_floor(gossip);
    if (error >= 0 && gossip->cursor.count == 0) {
        error = cursor_pass_until(&gossip->cursor, gossip, gossip->after);
        if (error < 0)
            cursor_clear(&gossip->cursor);
    }
    if (error < 0)
        return error;
    text = cursor_to_text(&gossip->cursor, gossip);
    if (text == nullptr)
        return GOSSIP_ERR_NOMEM;
    *ret_cursor = text;
    return GOSSIP_OK;
}

int gossip_resume(struct gossip *gossip, const char *text)
{
    struct cursor cursor = {};
    struct token token = {};
    bool has_misfit = false;
    bool has_missed = false;
    int error = node_keeps_events(gossip->node) ? check_readable(gossip) : GOSSIP_ERR_OBSERVER;

    if (error >= 0 && text != nullptr && strcmp(text, "now") == 0)
        error = cursor_pass_until(&cursor, gossip, gossip->node->delivery);
    else if (error >= 0)
        error = token_decode(TOKEN_CURSOR, gossip->node->identity->cluster, text, &token, nullptr);
    if (error >= 0)
        error = cursor_resume(&cursor, gossip, &token, note_misfit, &has_misfit);
    if (error >= 0)
        error = cursor_find_start(&cursor, gossip, note_misfit, &has_missed, &gossip->after);
    token_clear(&token);
    if (error < 0) {
        cursor_clear(&cursor);
        return error;
    }
    cursor_clear(&gossip->cursor);
    gossip->cursor = cursor;
    gossip->popped_floor = gossip->node->floor.marks;
    if (has_missed)
        tell_pruned(gossip);
    return has_misfit || has_missed;
}
