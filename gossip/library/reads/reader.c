#include "gossip/library/reads/reader.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/hex.h"
#include "gossip/library/indexing.h"
#include "gossip/library/readable.h"
#include "gossip/library/reads/lacking.h"
#include "gossip/members/members.h"
#include "gossip/members/short_token.h"
#include "gossip/members/standing.h"
#include "gossip/reader.h"
#include "gossip/state/outbox.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

/* ---- Notes. ---- */

static void take_notes(const struct frame *frame, struct event_notes *ret_notes)
{
    if (!frame_copy_key(frame, ret_notes->key))
        ret_notes->key[0] = '\0';
    ret_notes->ttl_ms = frame_ttl_ms(frame);
    ret_notes->is_void = false;
}

/* The key that goes into an event's id. A node may have renewed its key before it writes a copy
 * after a fork, and the copy then names the former key. We believe that only if the former key is
 * out and had the same name. */
static const uint8_t *key_of_original(const struct gossip_node *node, uint32_t author,
                                      const struct frame *frame)
{
    const uint8_t *key = node->authors.items[author]->stored.key;
    const struct certificate *former;
    const struct certificate *own;
    const uint8_t *origin;

    if (!origin_field_find(frame, &origin) || !standing_is_named(node, origin))
        return key;
    former = members_certificate(node, origin);
    own = members_certificate(node, key);
    return former != nullptr && own != nullptr && strcmp(former->name, own->name) == 0 ? origin
                                                                                       : key;
}

/* Computes the id by which readers recognise a repeated event. It hashes the author's key, so that
 * no member can forge the id of another's event. It leaves out the value's key, because the copy of
 * a replaced put has none and must still get the same id. */
static void write_id(const struct gossip *gossip, const struct gossip_event_record *record,
                     const struct frame *frame, struct event_notes *ret_notes)
{
    uint8_t hash[GOSSIP_HASH_SIZE];
    const uint8_t *name = record->hash;
    const uint8_t *payload = record->hash;
    size_t name_size = GOSSIP_HASH_SIZE;
    size_t size = 0;
    uint8_t once_size = 0;

    if (once_field_find(frame, &name, &name_size)) {
        once_size = (uint8_t)name_size;
        payload_find(frame, &payload, &size);
    } else {
        supersedes_find(frame, &name);
    }
    gossip->options.crypto->hash(
        hash,
        (struct gossip_piece[]){
            {"gossip/id", sizeof("gossip/id")},
            {key_of_original(gossip->node, record->author, frame), GOSSIP_KEY_SIZE},
            {&once_size, 1},
            {name, name_size},
            {payload, size}},
        5);
    hex_write(hash, GOSSIP_ID_SIZE, ret_notes->id);
}

int event_notes_read(struct gossip *gossip, struct gossip_dot dot, struct event_notes *ret_notes)
{
    struct event_copy other = {};
    const struct event_copy *copy;
    struct frame frame;
    int error = event_frame_read(gossip, dot, &other, &copy, &frame);

    if (error >= 0) {
        take_notes(&frame, ret_notes);
        write_id(gossip, &copy->record, &frame, ret_notes);
    }
    event_copy_clear(&other);
    return error;
}

/* ---- Opening. ---- */

int reader_create(struct gossip *gossip, struct gossip_reader **ret_reader)
{
    int error = node_keeps_events(gossip->node) ? check_readable(gossip) : GOSSIP_ERR_OBSERVER;
    struct gossip_reader *reader = error < 0 ? nullptr : malloc(sizeof(*reader));

    if (reader == nullptr)
        return error < 0 ? error : GOSSIP_ERR_NOMEM;
    *reader = (struct gossip_reader){.gossip = gossip, .next = gossip->readers};
    gossip->readers = reader;
    *ret_reader = reader;
    return GOSSIP_OK;
}

void gossip_reader_close(struct gossip_reader *reader)
{
    if (reader == nullptr)
        return;
    if (reader->gossip != nullptr) {
        struct gossip_reader **link = &reader->gossip->readers;

        while (*link != reader)
            link = &(*link)->next;
        *link = reader->next;
    }
    cursor_clear(&reader->cursor);
    token_clear(&reader->claimed);
    event_copy_clear(&reader->copy);
    gossip_vclock_clear(&reader->clock);
    free(reader->originals.hashes);
    prefix_seek_clear(&reader->seek);
    free(reader->text);
    free(reader);
}

static void ignore_misfit(void *, enum misfit, struct gossip_dot)
{
}

struct resuming {
    struct gossip_reader *reader;
    misfit_report *report;
    void *context;
};

/* The reader's cursor has turned out to mean another branch of this author, so we forget what it
 * claimed there. */
static void drop_claim(struct gossip_reader *reader, uint32_t author)
{
    const struct token_entry *claim =
        token_find(&reader->claimed, reader->gossip->node->authors.items[author]->stored.id);

    if (claim != nullptr)
        reader->claimed.entries[claim - reader->claimed.entries].seq = 0;
}

static void note_misfit(void *context, enum misfit misfit, struct gossip_dot dot)
{
    const struct resuming *resuming = context;

    if (misfit == MISFIT_OTHER)
        drop_claim(resuming->reader, dot.author);
    resuming->report(resuming->context, misfit, dot);
}

int reader_resume(struct gossip_reader *reader, struct token *cursor, misfit_report *report,
                  void *context)
{
    reader->claimed = *cursor;
    *cursor = (struct token){};
    return cursor_resume(&reader->cursor, reader->gossip, &reader->claimed, note_misfit,
                         &(struct resuming){reader, report, context});
}

int reader_find_start(struct gossip_reader *reader)
{
    struct cursor start = {};
    int error = cursor_reserve(&reader->cursor, reader->gossip);

    /* Work on a copy, because cursor_find_start() skips pruned events. The reader itself may skip
     * them only if it has read them, or has accepted the loss. */
    if (error >= 0)
        error = cursor_reserve(&start, reader->gossip);
    if (error >= 0 && start.count > 0)
        memcpy(start.passed, reader->cursor.passed, start.count * sizeof(*start.passed));
    if (error >= 0)
        error = cursor_find_start(&start, reader->gossip, ignore_misfit, nullptr, &reader->after);
    cursor_clear(&start);
    reader->floor = UINT64_MAX;
    return error;
}

/* Reserves memory for the cursor, so that gossip_reader_cursor() cannot fail. */
static int reserve(struct gossip_reader *reader)
{
    size_t count = gossip_author_count(reader->gossip);
    char *buffer;

    if (reader->text != nullptr && count <= reader->cursor_authors)
        return GOSSIP_OK;
    buffer = realloc(reader->text, cursor_text_capacity(&reader->cursor, count));
    if (buffer == nullptr)
        return GOSSIP_ERR_NOMEM;
    reader->text = buffer;
    reader->cursor_authors = count;
    return GOSSIP_OK;
}

int gossip_reader_open(struct gossip *gossip, const char *after, struct gossip_reader **ret_reader)
{
    struct gossip_reader *reader = nullptr;
    struct token cursor = {};
    int error = reader_create(gossip, &reader);

    if (error >= 0 && after != nullptr && strcmp(after, "now") == 0) {
        error = cursor_pass_until(&reader->cursor, gossip, gossip->node->delivery);
        reader->awaits_now = host_admit(gossip, GOSSIP_USE_ACT) < 0;
    } else if (error >= 0 && after != nullptr) {
        error =
            token_decode(TOKEN_CURSOR, gossip->node->identity->cluster, after, &cursor, nullptr);
        if (error >= 0)
            error = reader_resume(reader, &cursor, ignore_misfit, nullptr);
    }
    if (error >= 0)
        error = reader_find_start(reader);
    if (error >= 0)
        error = reserve(reader);
    if (error < 0) {
        gossip_reader_close(reader);
        return error;
    }
    reader->shown = reader->after;
    reader->keep_from = reader->after + 1;
    reader->keep_ms = UINT64_MAX;
    reader->runs = gossip->runs;
    notice_reading(gossip);
    *ret_reader = reader;
    return GOSSIP_OK;
}

/* ---- Losses. ---- */

/* Counts the pruned events that the reader has not had. After a restore, its cursor may cover
 * events that this store never got again. A floor over those is no loss. */
static uint64_t count_lost(const struct gossip_reader *reader)
{
    const struct authors *authors = &reader->gossip->node->authors;
    uint64_t lost = 0;

    for (size_t i = 0; i < authors->count; i++) {
        const struct token_entry *claim =
            token_find(&reader->claimed, authors->items[i]->stored.id);
        struct token_entry floor = cursor_floor_of(authors->items[i]);
        const struct token_entry *passed = &reader->cursor.passed[i];
        /* If only the cursor says that the reader has come this far, check its hash against the
         * floor first. */
        bool is_claimed = claim != nullptr && claim->seq == passed->seq &&
                          memcmp(claim->head, passed->head, TOKEN_HEAD_SIZE) == 0;
        uint64_t seq = is_claimed ? 0 : passed->seq;

        if (claim != nullptr && claim->seq > seq &&
            (claim->seq != floor.seq || authors->items[i]->base == nullptr ||
             memcmp(claim->head, floor.head, TOKEN_HEAD_SIZE) == 0 || /* It may lie behind a cut. */
             token_entry_fits(claim, authors->items[i]->base->chain.hash)))
            seq = claim->seq;
        lost += floor.seq > seq ? floor.seq - seq : 0;
    }
    return lost;
}

int reader_check(struct gossip_reader *reader)
{
    const struct floor_marks *marks = &reader->gossip->node->floor.marks;
    uint64_t version = marks_version(marks) + marks->last_gone + marks->taken;
    int error = check_readable(reader->gossip);

    if (error >= 0)
        error = cursor_reserve(&reader->cursor, reader->gossip);
    if (error < 0 || version == reader->floor)
        return error;
    if (count_lost(reader) > 0)
        return GOSSIP_ERR_PRUNED;
    reader->floor = version;
    return cursor_pass_floor(&reader->cursor, reader->gossip, ignore_misfit, nullptr);
}

bool reader_is_at_lost_write(const struct gossip_reader *reader)
{
    return reader->is_at_lost_write;
}

static void pass_missed(struct gossip_reader *reader)
{
    const struct gossip_event_record *record = &reader->copy.record;

    reader->is_at_lost_write = false;
    reader->after = record->delivery;
    cursor_pass(&reader->cursor,
                &(struct gossip_event){.dot = {record->author, record->seq}, .hash = record->hash});
}

int gossip_reader_accept_loss(struct gossip_reader *reader)
{
    int error = reserve(reader);
    uint64_t lost;

    if (error >= 0)
        error = reader_check(reader);
    if (error >= 0 && reader->is_at_lost_write) {
        pass_missed(reader);
        return 1;
    }
    if (error != GOSSIP_ERR_PRUNED)
        return error;
    reader->is_at_lost_write = false;
    lost = count_lost(reader);
    error = cursor_pass_floor(&reader->cursor, reader->gossip, ignore_misfit, nullptr);
    return error < 0 ? error : lost < INT_MAX ? (int)lost : INT_MAX;
}

uint64_t readers_first_unread(const struct gossip *gossip)
{
    uint64_t first = readers_first_needed(gossip);

    return gossip->has_popped && gossip->after < first ? gossip->after + 1 : first;
}

uint64_t readers_first_needed(const struct gossip *gossip)
{
    uint64_t first = UINT64_MAX;

    for (const struct gossip_reader *reader = gossip->readers; reader != nullptr;
         reader = reader->next) {
        if (reader->keep_ms > handle_now_ms(gossip) && reader->keep_from < first)
            first = reader->keep_from;
    }
    return first;
}

/* ---- Reading. ---- */

static struct frame frame_of(const struct gossip_reader *reader)
{
    struct frame frame = {};

    frame_read(reader->copy.record.body, reader->copy.record.body_size, &frame);
    return frame;
}

int reader_clock(const struct gossip_reader *reader, struct gossip_vclock *clock)
{
    int error = GOSSIP_OK;

    for (uint32_t i = 0; i < reader->cursor.count && error >= 0; i++)
        error = gossip_vclock_set(clock, i, reader->cursor.passed[i].seq);
    return error;
}

static int count_values(struct gossip_node *node, const char *key,
                        const struct gossip_vclock *clock)
{
    struct siblings siblings = {};
    int count = siblings_find(node, key, clock, &siblings);

    for (size_t i = 0; i < siblings.count; i++)
        count += !siblings.events[i].is_delete;
    siblings_clear(&siblings);
    return count;
}

/* Sets notes.is_void if this delete by expiry removes none of the values that the reader has seen.
 * That happens when a node that is cut off expires a value which others have renewed since. */
static int judge_expiry(struct gossip_reader *reader, struct gossip_dot dot)
{
    struct gossip_node *node = reader->gossip->node;
    struct gossip_vclock clock = {};
    int result = key_index_prepare(node);
    int before = 0;

    if (result == GOSSIP_ERR_INDEXING && (result = indexing_complete(reader->gossip)) >= 0)
        result = key_index_prepare(node);
    if (result >= 0)
        result = reader_clock(reader, &clock);
    if (result >= 0)
        result = before = count_values(node, reader->notes.key, &clock);
    if (before > 0 && (result = gossip_vclock_raise(&clock, dot.author, dot.seq)) >= 0)
        result = count_values(node, reader->notes.key, &clock);
    gossip_vclock_clear(&clock);
    reader->notes.is_void = before > 0 && result == before;
    /* The event itself is sound. If we cannot read the other values of its key, the reader gets it
     * unjudged. */
    return result == GOSSIP_ERR_DAMAGED || result == GOSSIP_ERR_INDEXING ? GOSSIP_OK : result;
}

int reader_step(struct gossip_reader *reader, struct gossip_event *ret_event)
{
    struct gossip *gossip = reader->gossip;
    struct frame frame;
    int found = reader_check(reader);

    reader->is_at_lost_write = false;
    if (found < 0 || reader->after >= gossip->node->delivery)
        return found;
    found = event_copy_after(gossip, reader->after, &reader->copy);
    if (found == 0 && reader->after < gossip->node->floor.marks.last_gone)
        reader->after = gossip->node->floor.marks.last_gone;
    if (found <= 0)
        return found;
    found = event_show(gossip, &reader->copy, &reader->clock, ret_event);
    if (found < 0)
        return found;
    if (cursor_refute(&reader->cursor, ret_event)) {
        drop_claim(reader, ret_event->dot.author);
        prefix_seek_clear(&reader->seek);
        reader->after = reader->shown = reader->keep_from = 0;
        reader->floor = UINT64_MAX;
        return READER_PASSED;
    }
    if (ret_event->contested || cursor_has_passed(&reader->cursor, ret_event->dot)) {
        reader->after = ret_event->delivery;
        return READER_PASSED;
    }
    frame = frame_of(reader);
    take_notes(&frame, &reader->notes);
    found = lost_writes_has(reader, &frame);
    reader->is_at_lost_write = found > 0;
    if (found != 0)
        return found < 0 ? found : GOSSIP_ERR_PRUNED;
    if (reader->notes.ttl_ms > 0 && ret_event->data == nullptr && reader->notes.key[0] != '\0' &&
        !reader->is_of_view && gossip->node->keys != nullptr &&
        (found = judge_expiry(reader, ret_event->dot)) < 0)
        return found;
    reader->after = ret_event->delivery;
    cursor_pass(&reader->cursor, ret_event);
    return 1;
}

bool reader_write_basis(const struct gossip_reader *reader, struct writer *basis)
{
    write_fixed(basis, reader->floor, 8);
    for (size_t i = 0; i < reader->cursor.count && !basis->failed; i++) {
        const struct token_entry *passed = &reader->cursor.passed[i];

        write_varint(basis, passed->seq);
        write_bytes(basis, passed->head, TOKEN_HEAD_SIZE);
    }
    return !basis->failed && reader->cursor.unknown.count == 0;
}

void reader_identify(struct gossip_reader *reader)
{
    struct frame frame = frame_of(reader);

    write_id(reader->gossip, &reader->copy.record, &frame, &reader->notes);
}

/* Passes what others have written, once the node has it. INDEXING until then. */
static int find_now(struct gossip_reader *reader)
{
    int error = gossip_values_ready(reader->gossip, GOSSIP_USE_ACT, 0);

    if (error >= 0)
        error = cursor_pass_others(&reader->cursor, reader->gossip);
    if (error >= 0)
        error = reader_find_start(reader);
    reader->shown = reader->after;
    reader->awaits_now = error < 0;
    return error;
}

int gossip_reader_next(struct gossip_reader *reader, struct gossip_event *ret_event)
{
    struct gossip_event event = {};
    int found = reserve(reader);

    if (found >= 0 && reader->awaits_now && (found = find_now(reader)) < 0)
        return found == GOSSIP_ERR_INDEXING ? 0 : found;
    if (reader->runs != reader->gossip->runs)
        reader->keep_from = reader->shown + 1;
    reader->runs = reader->gossip->runs;
    while (found >= 0 && (found = reader_step(reader, &event)) > 0) {
        if (found == READER_PASSED || reader->notes.is_void || !event_is_for_applications(&event))
            continue;
        reader_identify(reader);
        reader->shown = event.delivery;
        if (ret_event != nullptr)
            *ret_event = event;
        break;
    }
    return found;
}

const char *gossip_reader_id(const struct gossip_reader *reader)
{
    return reader->notes.id;
}

const char *gossip_reader_key(const struct gossip_reader *reader)
{
    return reader->notes.key[0] == '\0' ? nullptr : reader->notes.key;
}

const char *gossip_reader_cursor(struct gossip_reader *reader)
{
    return reader->awaits_now ? "now"
                              : cursor_write_text(&reader->cursor, reader->gossip, reader->text);
}

/* ---- Tokens. ---- */

int gossip_token(struct gossip *gossip, char **ret_token)
{
    return token_of_clock(gossip, LONG_AUTHORS_MAX, ret_token);
}

int token_of_clock(struct gossip *gossip, size_t long_max, char **ret_token)
{
    const struct gossip_vclock *clock = gossip_clock(gossip);
    struct token_entry *entries = calloc(clock->count + 1, sizeof(*entries));
    int error = entries == nullptr ? GOSSIP_ERR_NOMEM : check_readable(gossip);
    char *token = error < 0 ? nullptr : malloc(token_room(clock->count));

    for (size_t i = 0; token != nullptr && i < clock->count; i++) {
        const struct author *author = gossip->node->authors.items[clock->authors[i]];

        entries[i].seq = clock->counters[i];
        memcpy(entries[i].id, author->stored.id, TOKEN_ID_SIZE);
        /* If an author is cut below its floor, we no longer have the hash of its last counting
         * event. The entry then has no hash. */
        if (node_keeps_events(gossip->node) && entries[i].seq >= author->stored.floor)
            memcpy(entries[i].head, author_head(author), TOKEN_HEAD_SIZE);
    }
    if (token != nullptr)
        short_token_write(gossip->node, entries, clock->count, long_max, token);
    free(entries);
    if (token == nullptr)
        return error < 0 ? error : GOSSIP_ERR_NOMEM;
    *ret_token = token;
    return GOSSIP_OK;
}

bool author_covers(const struct gossip_author *author, uint64_t seq)
{
    return author->have >= seq ||
           (author->cut != 0 && seq >= author->cut && author->have + 1 >= author->cut);
}

int token_is_covered(const struct gossip *gossip, const struct token *token)
{
    struct gossip_author author;
    size_t count = 0;
    int has_base = token->base.seq == 0 ? 1 : short_token_has_base(gossip->node, token);

    if (has_base <= 0)
        return has_base;
    for (uint32_t i = 0; gossip_author(gossip, i, &author) == GOSSIP_OK; i++) {
        const struct token_entry *entry = token_find(token, author.id);

        count += entry != nullptr && author_covers(&author, entry->seq);
    }
    return count == token->count;
}

int gossip_has(struct gossip *gossip, const char *text)
{
    struct token token = {};
    int result = text == nullptr ? GOSSIP_ERR_INVALID : check_readable(gossip);

    if (result >= 0)
        result = token_decode(TOKEN_CURSOR, gossip->node->identity->cluster, text, &token, nullptr);
    if (result >= 0)
        result = token_is_covered(gossip, &token);
    token_clear(&token);
    return result;
}

const struct event_notes *host_reader_notes(const struct gossip_reader *reader)
{
    return &reader->notes;
}

int host_reader_pass_until(struct gossip_reader *reader, uint64_t delivery)
{
    return cursor_pass_until(&reader->cursor, reader->gossip, delivery);
}

int host_reader_pass_floor(struct gossip_reader *reader, misfit_report *report, void *context)
{
    return cursor_pass_floor(&reader->cursor, reader->gossip, report, context);
}

char *host_reader_cursor(const struct gossip_reader *reader)
{
    return cursor_to_text(&reader->cursor, reader->gossip);
}

uint64_t host_reader_unread(const struct gossip_reader *reader)
{
    return reader->after + 1;
}

uint64_t host_first_unread(const struct gossip *gossip)
{
    return readers_first_unread(gossip);
}
