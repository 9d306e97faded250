/*
 * The small files beside a store and the file store's own, for libFuzzer. The first byte of the
 * input says which it is: a side file, a marker or a state, whose check is put right (no mutation
 * would find one), or a state as it is. Whatever it is, what is read is written again in the same
 * bytes: there is one way to say it.
 */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/gossip.h"
#include "store/observer/file_clock.h"
#include "store/observer/file_state.h"
#include "store/sqlite/side.h"

enum what { SIDE, MARKER, STATE, STATE_AS_IT_IS, CLOCK, WHATS };

constexpr int CHECK_SIZE = 8;
constexpr int HEX_HASH = 2 * GOSSIP_HASH_SIZE;

/* A file system of one file, which is read, and written to be compared. */
struct one_file {
    struct file_system base;
    const uint8_t *bytes;
    size_t size;
    bool is_written;
};

static int read_one(struct file_system *files, const char *, uint8_t *buffer, size_t capacity,
                    size_t *ret_size, struct explanation *)
{
    const struct one_file *file = (struct one_file *)files;
    size_t size = file->size < capacity ? file->size : capacity;

    memcpy(buffer, file->bytes, size);
    *ret_size = size;
    return GOSSIP_OK;
}

static int write_one(struct file_system *files, const char *, const uint8_t *bytes, size_t size,
                     struct explanation *)
{
    struct one_file *file = (struct one_file *)files;

    assert(size == file->size && memcmp(bytes, file->bytes, size) == 0);
    file->is_written = true;
    return GOSSIP_OK;
}

static int identify_one(struct file_system *, const char *, struct file_identity *ret_identity,
                        struct explanation *)
{
    *ret_identity = (struct file_identity){.inode = 1};
    return GOSSIP_OK;
}

static const struct file_system_ops ops = {
    .read = read_one, .write = write_one, .overwrite = write_one, .identify = identify_one};

static void look_at_side(const uint8_t *bytes, size_t size)
{
    struct one_file file = {.base = {.ops = &ops}, .bytes = bytes, .size = size};
    const struct side_paths paths = {.database = "database", .side = "side"};
    struct explanation explanation;
    uint8_t note[SIDE_NOTE_SIZE] = {};
    struct gossip_side side;
    int error;

    if (side_read(&file.base, &paths, note, &side, &explanation) != GOSSIP_OK)
        return;
    error = side_prepare(&file.base, &paths, &side, note, &explanation);
    assert(error == GOSSIP_OK && file.is_written);
    error = side_read(&file.base, &paths, note, &side, &explanation);
    assert(error == GOSSIP_OK);
}

static void look_at_marker(const uint8_t *bytes, size_t size)
{
    struct one_file file = {.base = {.ops = &ops}, .bytes = bytes, .size = size};
    struct explanation explanation;
    struct gossip_marker marker;
    int error = marker_read(&file.base, "marker", &marker, &explanation);

    assert(error == GOSSIP_OK);
    if (marker.crashes == 0)
        return; /* None, or one that is damaged. */
    error = marker_write(&file.base, "marker", &marker, &explanation);
    assert(error == GOSSIP_OK && file.is_written);
}

static void look_at_state(const uint8_t *bytes, size_t size)
{
    struct explanation explanation;
    struct gossip_store *records;
    struct file_state state;
    char *text;
    size_t text_size;
    int error = gossip_memory_open(&records);

    assert(error == GOSSIP_OK);
    error = file_state_read("state", (const char *)bytes, size, records, &state, &explanation);
    assert(error == GOSSIP_OK || error == GOSSIP_ERR_DAMAGED || error == GOSSIP_ERR_FOREIGN);
    if (error == GOSSIP_OK) {
        error = file_state_write(records, &state, &text, &text_size);
        assert(error == GOSSIP_OK && text_size == size && memcmp(text, bytes, size) == 0);
        free(text);
        error = file_clock_write(records, &text, &explanation);
        assert(error == GOSSIP_OK || error == GOSSIP_ERR_INVALID); /* Two authors of one id. */
        assert(error < 0 || file_clock_is(text, strlen(text)));
        if (error == GOSSIP_OK)
            free(text);
    }
    records->ops->close(records);
}

/* Bytes with the check that they need behind them; the caller's, to be freed. */
static uint8_t *with_check(const uint8_t *data, size_t size, bool is_state, size_t *ret_size)
{
    static const char digits[] = "0123456789abcdef";
    uint8_t *bytes = malloc(size + sizeof("check \n") + HEX_HASH);
    struct file_content content;

    assert(bytes != nullptr);
    memcpy(bytes, data, size);
    file_content_of((const char *)data, size, &content);
    if (!is_state) {
        memcpy(bytes + size, content.hash, CHECK_SIZE);
        *ret_size = size + CHECK_SIZE;
        return bytes;
    }
    memcpy(bytes + size, "check ", 6);
    for (size_t i = 0; i < HEX_HASH; i++)
        bytes[size + 6 + i] = (uint8_t)digits[content.hash[i / 2] >> (i % 2 == 0 ? 4 : 0) & 15];
    bytes[size + 6 + HEX_HASH] = '\n';
    *ret_size = size + 7 + HEX_HASH;
    return bytes;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum what what;
    uint8_t *bytes;
    size_t whole;

    if (size == 0)
        return 0;
    what = data[0] % WHATS;
    bytes = with_check(data + 1, size - 1, what == STATE, &whole);
    switch (what) {
    case SIDE:
        look_at_side(bytes, whole);
        break;
    case MARKER:
        look_at_marker(bytes, whole);
        break;
    case STATE:
        look_at_state(bytes, whole);
        break;
    case STATE_AS_IT_IS:
        look_at_state(data + 1, size - 1);
        break;
    default:
        file_clock_is((const char *)data + 1, size - 1);
        break;
    }
    free(bytes);
    return 0;
}
