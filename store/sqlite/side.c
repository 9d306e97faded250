#include "store/sqlite/side.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/crypto.h"
#include "gossip/gossip.h"

constexpr int MAGIC_SIZE = 8;
constexpr int CHECK_SIZE = 8;
constexpr int SIDE_SIZE = MAGIC_SIZE + GOSSIP_EPOCH_SIZE + 8 + 8 + CHECK_SIZE;
constexpr int MARKER_SIZE = MAGIC_SIZE + GOSSIP_HASH_SIZE + 4 + 4 + CHECK_SIZE;

static void check_of(const uint8_t *bytes, size_t size, uint8_t ret_check[CHECK_SIZE])
{
    uint8_t hash[GOSSIP_HASH_SIZE];

    gossip_crypto_sodium()->hash(hash, (const struct gossip_piece[]){{bytes, size}}, 1);
    memcpy(ret_check, hash, CHECK_SIZE);
}

/* Whether bytes have the expected size and magic, and their check fits. */
static bool is_whole(const uint8_t *bytes, size_t size, size_t expected, const char *magic)
{
    uint8_t check[CHECK_SIZE];

    if (size != expected || memcmp(bytes, magic, MAGIC_SIZE) != 0)
        return false;
    check_of(bytes, size - CHECK_SIZE, check);
    return memcmp(bytes + size - CHECK_SIZE, check, CHECK_SIZE) == 0;
}

/* Reads a file. A missing file is no failure, and leaves explanation as it is. */
static int read_beside(struct file_system *files, const char *path, uint8_t *bytes, size_t capacity,
                       size_t *ret_size, struct explanation *explanation)
{
    struct explanation failure;
    int error = files->ops->read(files, path, bytes, capacity, ret_size, &failure);

    if (error < 0 && error != GOSSIP_ERR_NOT_FOUND)
        *explanation = failure;
    return error;
}

constexpr int FILE_NOTE_SIZE = 16;
/* Offsets in a note. */
constexpr int DATABASE = CHECK_SIZE;
constexpr int NOW = DATABASE + FILE_NOTE_SIZE;
constexpr int BEFORE = NOW + FILE_NOTE_SIZE;

/* Writes the identity of a file: inode and birth time. */
static int note_file(struct file_system *files, const char *path, uint8_t ret_note[FILE_NOTE_SIZE],
                     struct explanation *explanation)
{
    struct file_identity identity;
    int error = files->ops->identify(files, path, &identity, explanation);

    if (error < 0)
        return error;
    put_fixed(ret_note, identity.inode, 8);
    put_fixed(ret_note + 8, (uint64_t)identity.birth_ns, 8);
    return GOSSIP_OK;
}

/* Some kernels do not tell the birth time: then it is 0 and does not count. */
static bool is_same_file(const uint8_t *a, const uint8_t *b)
{
    uint64_t births[2] = {get_fixed(a + 8, 8), get_fixed(b + 8, 8)};

    return memcmp(a, b, 8) == 0 && (births[0] == 0 || births[1] == 0 || births[0] == births[1]);
}

/* Finds out whether older files were copied over those of the store. Then the database is the same
 * file as in the note and the side file has the same content, but it is another file. If the
 * content differs, the note says nothing: an older version of gossip may have written the side
 * file, or a crash came before the rename. */
static int look_at_note(struct file_system *files, const struct side_paths *paths,
                        const uint8_t *note, const uint8_t *check, bool *ret_is_copied_over,
                        struct explanation *explanation)
{
    uint8_t database[FILE_NOTE_SIZE];
    uint8_t side[FILE_NOTE_SIZE];
    int error = note_file(files, paths->database, database, explanation);

    if (error >= 0)
        error = note_file(files, paths->side, side, explanation);
    if (error < 0)
        return error;
    *ret_is_copied_over = memcmp(note, check, CHECK_SIZE) == 0 &&
                          is_same_file(database, note + DATABASE) &&
                          !is_same_file(side, note + NOW) && !is_same_file(side, note + BEFORE);
    return GOSSIP_OK;
}

int side_read(struct file_system *files, const struct side_paths *paths, const uint8_t *note,
              struct gossip_side *ret_side, struct explanation *explanation)
{
    uint8_t bytes[SIDE_SIZE + 1];
    size_t size = 0;
    bool is_copied_over = false;
    int error = read_beside(files, paths->side, bytes, sizeof(bytes), &size, explanation);

    if (error < 0)
        return error;
    if (!is_whole(bytes, size, SIDE_SIZE, "gspside1")) {
        explanation_set(explanation, "%s: is not as it was written", paths->side);
        return GOSSIP_ERR_DAMAGED;
    }
    if (note != nullptr)
        error = look_at_note(files, paths, note, bytes + SIDE_SIZE - CHECK_SIZE, &is_copied_over,
                             explanation);
    if (error < 0)
        return error;
    if (is_copied_over) {
        explanation_set(explanation, "%s: older files were copied over it and its store",
                        paths->side);
        return GOSSIP_ERR_DAMAGED;
    }
    memcpy(ret_side->epoch, bytes + MAGIC_SIZE, GOSSIP_EPOCH_SIZE);
    ret_side->mark = get_fixed(bytes + MAGIC_SIZE + GOSSIP_EPOCH_SIZE, 8);
    ret_side->boot = get_fixed(bytes + MAGIC_SIZE + GOSSIP_EPOCH_SIZE + 8, 8);
    return GOSSIP_OK;
}

static void encode_side(const struct gossip_side *side, uint8_t ret_bytes[SIDE_SIZE])
{
    memcpy(ret_bytes, "gspside1", MAGIC_SIZE);
    memcpy(ret_bytes + MAGIC_SIZE, side->epoch, GOSSIP_EPOCH_SIZE);
    put_fixed(ret_bytes + MAGIC_SIZE + GOSSIP_EPOCH_SIZE, side->mark, 8);
    put_fixed(ret_bytes + MAGIC_SIZE + GOSSIP_EPOCH_SIZE + 8, side->boot, 8);
    check_of(ret_bytes, SIDE_SIZE - CHECK_SIZE, ret_bytes + SIDE_SIZE - CHECK_SIZE);
}

int side_prepare(struct file_system *files, const struct side_paths *paths,
                 const struct gossip_side *side, uint8_t ret_note[SIDE_NOTE_SIZE],
                 struct explanation *explanation)
{
    char *next = file_beside(paths->side, ".new");
    uint8_t bytes[SIDE_SIZE];
    struct explanation failure;
    int error;

    if (next == nullptr)
        return GOSSIP_ERR_NOMEM;
    encode_side(side, bytes);
    memset(ret_note, 0, SIDE_NOTE_SIZE);
    memcpy(ret_note, bytes + SIDE_SIZE - CHECK_SIZE, CHECK_SIZE);
    error = files->ops->write(files, next, bytes, sizeof(bytes), explanation);
    if (error >= 0)
        error = note_file(files, next, ret_note + NOW, explanation);
    if (error >= 0)
        error = note_file(files, paths->database, ret_note + DATABASE, explanation);
    /* After another error the zeros stay: there is no side file yet. */
    if (error >= 0 &&
        note_file(files, paths->side, ret_note + BEFORE, &failure) == GOSSIP_ERR_FULL) {
        *explanation = failure;
        error = GOSSIP_ERR_FULL;
    }
    free(next);
    if (error < 0)
        side_abandon(files, paths->side);
    return error;
}

int side_replace(struct file_system *files, const char *path, struct explanation *explanation)
{
    char *next = file_beside(path, ".new");
    int error =
        next == nullptr ? GOSSIP_ERR_NOMEM : files->ops->rename(files, next, path, explanation);

    free(next);
    if (error < 0) {
        side_abandon(files, path);
        return error;
    }
    return files->ops->sync_directory(files, path, explanation);
}

void side_abandon(struct file_system *files, const char *path)
{
    char *next = file_beside(path, ".new");
    struct explanation ignored;

    if (next != nullptr) /* If it stays, the next attempt overwrites it. */
        files->ops->remove(files, next, &ignored);
    free(next);
}

int marker_read(struct file_system *files, const char *path, struct gossip_marker *ret_marker,
                struct explanation *explanation)
{
    struct gossip_marker marker = {.crashes = 0};
    uint8_t bytes[MARKER_SIZE + 1];
    size_t size = 0;
    int error = read_beside(files, path, bytes, sizeof(bytes), &size, explanation);

    if (error < 0 && error != GOSSIP_ERR_NOT_FOUND)
        return error;
    /* Otherwise nothing is marked: there is no marker, or the machine lost power while it was
     * written. */
    if (error == GOSSIP_OK && is_whole(bytes, size, MARKER_SIZE, "gspmark1") &&
        get_fixed(bytes + MAGIC_SIZE + GOSSIP_HASH_SIZE + 4, 4) == 0) {
        memcpy(marker.hash, bytes + MAGIC_SIZE, GOSSIP_HASH_SIZE);
        marker.crashes = (uint32_t)get_fixed(bytes + MAGIC_SIZE + GOSSIP_HASH_SIZE, 4);
    }
    *ret_marker = marker;
    return GOSSIP_OK;
}

int marker_write(struct file_system *files, const char *path, const struct gossip_marker *marker,
                 struct explanation *explanation)
{
    uint8_t bytes[MARKER_SIZE] = {};

    memcpy(bytes, "gspmark1", MAGIC_SIZE);
    memcpy(bytes + MAGIC_SIZE, marker->hash, GOSSIP_HASH_SIZE);
    put_fixed(bytes + MAGIC_SIZE + GOSSIP_HASH_SIZE, marker->crashes, 4);
    check_of(bytes, MARKER_SIZE - CHECK_SIZE, bytes + MARKER_SIZE - CHECK_SIZE);
    return files->ops->overwrite(files, path, bytes, sizeof(bytes), explanation);
}
