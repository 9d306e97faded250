/*
 * Two small files beside a store's database. The side file shows that the store was set back. The
 * marker tells which event ends the process again and again. No backup contains them.
 *
 *     0          8       16     24     32      40
 *    +----------+-------+------+------+-------+
 *    | gspside1 | epoch | mark | boot | check |          the side file
 *    +----------+-------+------+------+-------+
 *
 *     0          8      40        44      48       56
 *    +----------+------+---------+-------+-------+
 *    | gspmark1 | hash | crashes | zeros | check |       the marker
 *    +----------+------+---------+-------+-------+
 *
 * Integers are big-endian. check is the first 8 bytes of the BLAKE2b-256 of everything before it.
 */
#ifndef GOSSIP_STORE_SIDE_H
#define GOSSIP_STORE_SIDE_H

#include "gossip/store.h"
#include "store/base/files.h"

/* The database keeps a note about the side file: the check in it, and the identities of the
 * database, of the side file and of the side file before. Each write makes a new side file, with
 * another identity. If somebody copies older files over a store's, the side file keeps its
 * identity, but the older database has the note of another side file. (If the database has another
 * identity too, all files were copied to another place. The store's fingerprint shows that.) */
constexpr int SIDE_NOTE_SIZE = 8 + 3 * 16;

/* The paths of a store's database and of its side file. */
struct side_paths {
    const char *database;
    const char *side;
};

/* Reads the side file. note is the one in the database; NULL: it has none. NOT_FOUND, DAMAGED (also
 * if older files were copied over those of the store), PERMISSION, IO. */
int side_read(struct file_system *files, const struct side_paths *paths, const uint8_t *note,
              struct gossip_side *ret_side, struct explanation *explanation);

/* Writes the next side file durably, under a temporary name. The caller must save ret_note in the
 * database, and then call side_replace(). After a crash in between, the note still names the side
 * file that is there. PERMISSION, FULL, NOMEM, IO. */
[[nodiscard]] int side_prepare(struct file_system *files, const struct side_paths *paths,
                               const struct gossip_side *side, uint8_t ret_note[SIDE_NOTE_SIZE],
                               struct explanation *explanation);

/* Replaces the side file with the next one, durably; or removes the next one. PERMISSION, FULL,
 * NOMEM, IO. */
[[nodiscard]] int side_replace(struct file_system *files, const char *path,
                               struct explanation *explanation);
void side_abandon(struct file_system *files, const char *path);

/* Reads the marker. A missing or damaged one counts as none. PERMISSION, IO. */
int marker_read(struct file_system *files, const char *path, struct gossip_marker *ret_marker,
                struct explanation *explanation);

/* Overwrites the marker without waiting for the disk. PERMISSION, FULL, IO. */
[[nodiscard]] int marker_write(struct file_system *files, const char *path,
                               const struct gossip_marker *marker, struct explanation *explanation);

#endif
