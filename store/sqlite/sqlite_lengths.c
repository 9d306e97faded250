#include "store/sqlite/sqlite_lengths.h"

#include <sqlite3.h>
#include <stddef.h>

#include "gossip/base/least.h"

/* https://www.sqlite.org/fileformat2.html#walformat */
constexpr int LOG_HEADER_SIZE = 32;
constexpr int FRAME_HEADER_SIZE = 24;
constexpr int DATABASE = SQLITE_FCNTL_FILE_POINTER;
constexpr int LOG = SQLITE_FCNTL_JOURNAL_POINTER;

static sqlite3_file *file_of(const struct sqlite_lengths *lengths, int which)
{
    sqlite3_file *file = nullptr;

    if (lengths->db == nullptr ||
        sqlite3_file_control(lengths->db, "main", which, &file) != SQLITE_OK)
        return nullptr;
    return file != nullptr && file->pMethods != nullptr ? file : nullptr;
}

/* 0 if it cannot be told. */
static uint64_t size_of(sqlite3_file *file)
{
    sqlite3_int64 size = 0;

    return file != nullptr && file->pMethods->xFileSize(file, &size) == SQLITE_OK ? (uint64_t)size
                                                                                  : 0;
}

void sqlite_lengths_start(struct sqlite_lengths *lengths, struct sqlite3 *db, bool has_log)
{
    *lengths = (struct sqlite_lengths){.db = db};
    lengths->database = size_of(file_of(lengths, DATABASE));
    lengths->log = !has_log ? 0 : size_of(file_of(lengths, LOG));
}

void sqlite_lengths_note_commit(struct sqlite_lengths *lengths, uint64_t frames, uint64_t page_size)
{
    uint64_t before = lengths->has_header ? lengths->last_frame : 0;

    lengths->log = LOG_HEADER_SIZE + frames * (FRAME_HEADER_SIZE + page_size);
    lengths->last_frame = lengths->log - FRAME_HEADER_SIZE - page_size;
    lengths->seam = before < lengths->last_frame ? before : 0; /* Else the log has begun anew. */
    lengths->has_header = true;
    lengths->is_copied = false;
}

void sqlite_lengths_note_checkpoint(struct sqlite_lengths *lengths, bool is_copied)
{
    lengths->database = size_of(file_of(lengths, DATABASE));
    lengths->is_copied = lengths->is_copied || is_copied;
    /* The log of an earlier process may end in frames of no commit, which we cut off for room. */
    if (!lengths->has_header)
        lengths->log = least(lengths->log, size_of(file_of(lengths, LOG)));
}

static bool is_shorter(sqlite3_file *file, uint64_t size)
{
    uint8_t byte;

    return file != nullptr && size > 0 &&
           file->pMethods->xRead(file, &byte, 1, (sqlite3_int64)size - 1) ==
               SQLITE_IOERR_SHORT_READ;
}

/* Neither a header nor a frame begins with four zeros. SQLite fills a short read with zeros too. */
static bool has_hole(sqlite3_file *file, uint64_t offset)
{
    uint32_t word = 1;
    int code = file == nullptr
                   ? SQLITE_IOERR
                   : file->pMethods->xRead(file, &word, sizeof(word), (sqlite3_int64)offset);

    return (code == SQLITE_OK || code == SQLITE_IOERR_SHORT_READ) && word == 0;
}

static bool is_log_short(const struct sqlite_lengths *lengths, sqlite3_file *log,
                         enum lengths_check check)
{
    if ((check & CHECK_LOG) != 0 &&
        (is_shorter(log, lengths->log) || (lengths->has_header && has_hole(log, 0))))
        return true;
    return (check & CHECK_SEAM) != 0 && lengths->has_header && has_hole(log, lengths->seam);
}

bool sqlite_lengths_check(struct sqlite_lengths *lengths, enum lengths_check check)
{
    sqlite3_file *file = (check & CHECK_DATABASE) != 0 && lengths->database > 0
                             ? file_of(lengths, DATABASE)
                             : nullptr;
    sqlite3_file *log = file_of(lengths, LOG);

    if (lengths->state != LENGTHS_WHOLE)
        return false;
    if (is_shorter(file, lengths->database) || has_hole(file, 0)) {
        lengths->state = LENGTHS_SHORT_DATABASE;
    } else if (log != nullptr && is_log_short(lengths, log, check)) {
        /* A copied log is no loss. But a start would put what is left of it over newer pages. */
        if (!lengths->is_copied ||
            (size_of(log) > 0 && log->pMethods->xTruncate(log, 0) != SQLITE_OK))
            lengths->state = LENGTHS_SHORT_LOG;
        lengths->log = 0;
        lengths->has_header = false;
    }
    return lengths->state == LENGTHS_WHOLE;
}
