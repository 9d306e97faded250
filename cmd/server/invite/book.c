#include "cmd/server/invite/book.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/text_file.h"
#include "gossip/base/hex.h"
#include "gossip/base/typed.h"
#include "store/base/files.h"

#define TITLE "gossip-invitations 1"

constexpr int LINE_SIZE = 256;
constexpr int CLOCK_BEHIND_MS = 3600 * 1000;

/* A line has: secret, state, uses, used, rights, made_ms, until_ms, perhaps guest, and perhaps =
 * with the prefix in hex. */
static void write_line(const struct invitation *invitation, char ret_line[LINE_SIZE])
{
    char secret[2 * INVITE_SECRET_SIZE + 1];
    char guest[1 + 2 * GOSSIP_ID_SIZE + 1] = {invitation->has_guest ? ' ' : '\0'};
    char limit[2 + 2 * NAME_AND_PREFIX_MAX] = {invitation->limit.is_set ? ' ' : '\0', '='};

    hex_write((const uint8_t *)invitation->limit.prefix, strlen(invitation->limit.prefix),
              limit + 2);
    hex_write(invitation->guest, GOSSIP_ID_SIZE, guest + 1);
    hex_write(invitation->secret, INVITE_SECRET_SIZE, secret);
    snprintf(ret_line, LINE_SIZE,
             "%s %s %" PRIu32 " %" PRIu32 " %" PRIu32 " %" PRIu64 " %" PRIu64 "%s%s", secret,
             invite_outcome_name(invitation->state), invitation->uses, invitation->used,
             invitation->rights, invitation->made_ms, invitation->until_ms, guest, limit);
}

/* Takes the limit off the end of a line. */
static bool read_limit(char *line, struct write_limit *limit)
{
    char *at = strstr(line, " =");
    size_t size = at ? strlen(at + 2) / 2 : 0;
    char text[NAME_AND_PREFIX_MAX] = "";

    *limit = (struct write_limit){.is_set = at != nullptr};
    if (at)
        *at = '\0';
    return size == 0 || (size < sizeof(text) && hex_read(at + 2, size, (uint8_t *)text) &&
                         !limit_read(text, limit));
}

/* Accepts only what write_line() writes. */
static bool read_line(const char *text, size_t size, struct invitation *invitation)
{
    char line[LINE_SIZE];
    char again[LINE_SIZE];
    char *at = line + 2 * (size_t)INVITE_SECRET_SIZE + 1;

    snprintf(line, sizeof(line), "%.*s", (int)size, text);
    if (!read_limit(line, &invitation->limit) || strlen(line) <= (size_t)(at - line) ||
        !hex_read(line, INVITE_SECRET_SIZE, invitation->secret))
        return false;
    invite_id(invitation->secret, invitation->id);
    invitation->state = INVITE_REVOKED;
    while (invitation->state > INVITE_ADMITTED &&
           strncmp(at, invite_outcome_name(invitation->state), strcspn(at, " ")) != 0)
        invitation->state--;
    at += strcspn(at, " ");
    invitation->uses = (uint32_t)strtoull(at, &at, 10);
    invitation->used = (uint32_t)strtoull(at, &at, 10);
    invitation->rights = (uint32_t)strtoull(at, &at, 10);
    invitation->made_ms = strtoull(at, &at, 10);
    invitation->until_ms = strtoull(at, &at, 10);
    invitation->has_guest =
        strlen(at) == 1 + 2 * GOSSIP_ID_SIZE && hex_read(at + 1, GOSSIP_ID_SIZE, invitation->guest);
    write_line(invitation, again);
    return strlen(again) == size && memcmp(again, text, size) == 0 &&
           invitation->used + (invitation->state == INVITE_ADMITTED) <= invitation->uses &&
           invitation->used <= INVITE_USES_MAX;
}

static bool read_lines(struct typed *typed, struct invite_book *book)
{
    const char *line;
    size_t size;

    if (!typed_next(typed, &line, &size) || size != strlen(TITLE) || memcmp(line, TITLE, size) != 0)
        return false;
    while (typed_next(typed, &line, &size)) {
        if (book->count == INVITATIONS_MAX || !read_line(line, size, &book->items[book->count++]))
            return false;
    }
    return true;
}

int book_read(const struct directory *directory, struct invite_book *ret_book,
              struct explanation *explanation)
{
    struct file_path path = directory_path(directory, DIRECTORY_INVITATIONS);
    struct text text = {};
    struct typed typed;
    bool has_file =
        file_access(directory->descriptor, DIRECTORY_INVITATIONS, F_OK) == 0 || errno != ENOENT;
    int error = GOSSIP_OK;

    ret_book->directory = directory;
    ret_book->count = 0;
    if (has_file)
        error = text_file_read(path.text, (size_t)(INVITATIONS_MAX + 1) * LINE_SIZE,
                               "check who may read it", &text, explanation);
    typed_begin(&typed, text.data, text.size);
    if (error == GOSSIP_OK && has_file && !read_lines(&typed, ret_book)) {
        error = explain(explanation, GOSSIP_ERR_DAMAGED,
                        "%s is damaged in line %zu; remove it, which takes all invitations back",
                        path.text, typed.line);
    }
    text_clear(&text);
    return error;
}

[[nodiscard]] static bool save(struct invite_book *book)
{
    struct text text = {};
    char line[LINE_SIZE];
    bool is_saved;

    text_add(&text, TITLE "\n");
    for (size_t i = 0; i < book->count; i++) {
        write_line(&book->items[i], line);
        text_print(&text, "%s\n", line);
    }
    errno = ENOMEM;
    is_saved = !text.failed &&
               directory_replace(book->directory, DIRECTORY_INVITATIONS, text.data, text.size);
    text_clear(&text);
    book->is_unsaved = book->is_unsaved && !is_saved;
    return is_saved;
}

struct invitation *book_find(struct invite_book *book, const uint8_t id[INVITE_ID_SIZE])
{
    for (size_t i = 0; i < book->count; i++) {
        if (memcmp(book->items[i].id, id, INVITE_ID_SIZE) == 0)
            return &book->items[i];
    }
    return nullptr;
}

bool book_add(struct invite_book *book, const struct invitation *invitation)
{
    for (size_t i = 0; i < book->count && book->count == INVITATIONS_MAX; i++) {
        if (book->items[i].state != INVITE_ADMITTED)
            memmove(&book->items[i], &book->items[i + 1],
                    (--book->count - i) * sizeof(*invitation));
    }
    if (book->count == INVITATIONS_MAX) {
        errno = ENOBUFS;
        return false;
    }
    book->items[book->count++] = *invitation;
    if (save(book))
        return true;
    book->count--;
    return false;
}

bool book_use(struct invite_book *book, struct invitation *invitation,
              const uint8_t key[GOSSIP_KEY_SIZE])
{
    const struct invitation before = *invitation;

    invitation->has_guest = true;
    memcpy(invitation->guest, key, GOSSIP_ID_SIZE);
    if (++invitation->used == invitation->uses)
        invitation->state = INVITE_USED_UP;
    if (save(book))
        return true;
    *invitation = before;
    return false;
}

bool book_revoke(struct invite_book *book, struct invitation *invitation)
{
    if (invitation->state == INVITE_ADMITTED)
        invitation->state = INVITE_REVOKED;
    invitation->has_guest = false;
    book->is_unsaved = true;
    return save(book);
}

bool book_catch_up(struct invite_book *book)
{
    return !book->is_unsaved || save(book);
}

bool book_is_used_for(const struct invitation *invitation, const uint8_t key[GOSSIP_KEY_SIZE],
                      uint64_t wall_ms)
{
    struct invitation open = {
        .state = INVITE_ADMITTED, .made_ms = invitation->made_ms, .until_ms = invitation->until_ms};

    return invitation->has_guest && invitation->state != INVITE_LATE &&
           memcmp(invitation->guest, key, GOSSIP_ID_SIZE) == 0 &&
           book_state(&open, wall_ms) == INVITE_ADMITTED;
}

bool book_expire(struct invite_book *book, uint64_t wall_ms)
{
    if (book_next_end_ms(book) > wall_ms)
        return true;
    for (size_t i = 0; i < book->count; i++) {
        if (book->items[i].state == INVITE_ADMITTED && book->items[i].until_ms <= wall_ms)
            book->items[i].state = INVITE_LATE;
    }
    return save(book);
}

enum invite_outcome book_state(const struct invitation *invitation, uint64_t wall_ms)
{
    bool is_late =
        invitation->until_ms <= wall_ms || wall_ms + CLOCK_BEHIND_MS < invitation->made_ms;

    return invitation->state == INVITE_ADMITTED && is_late ? INVITE_LATE : invitation->state;
}

uint64_t book_next_end_ms(const struct invite_book *book)
{
    uint64_t next_ms = UINT64_MAX;

    for (size_t i = 0; i < book->count; i++) {
        if (book->items[i].state == INVITE_ADMITTED && book->items[i].until_ms < next_ms)
            next_ms = book->items[i].until_ms;
    }
    return next_ms;
}
