/*
 * The file system as stores need it, except for the content of the database file. Only SQLite reads
 * and writes that.
 *
 * It is a table of functions, so that a store can also stand on a virtual disk
 * (store/virtual/virtual_disk.h).
 */
#ifndef GOSSIP_STORE_FILES_H
#define GOSSIP_STORE_FILES_H

#include "gossip/base/explanation.h"
#include "store/base/file_identity.h"
#include "store/base/owner.h"

#include <stddef.h>
#include <stdint.h>

enum file_kind {
    FILE_MISSING,
    FILE_REGULAR,
    FILE_OTHER,
};

struct file_system;

struct file_system_ops {
    /* The path of an existing file without symbolic links. The caller frees *ret_path. NOT_FOUND,
     * PERMISSION, IO, NOMEM. */
    int (*resolve)(struct file_system *files, const char *path, char **ret_path,
                   struct explanation *explanation);

    /* Tells the kind and size of path. Follows symbolic links, opens nothing. PERMISSION, IO. */
    int (*examine)(struct file_system *files, const char *path, enum file_kind *ret_kind,
                   uint64_t *ret_size, struct explanation *explanation);

    /* Makes an empty file of mode 0600. EXISTS, NOT_FOUND (no such directory), PERMISSION, FULL,
     * IO. */
    int (*make)(struct file_system *files, const char *path, struct explanation *explanation);

    /* Removes path if it is there. PERMISSION, IO. */
    int (*remove)(struct file_system *files, const char *path, struct explanation *explanation);

    /* Renames a file within its directory, and replaces a file that has the name. PERMISSION, FULL,
     * IO. */
    int (*rename)(struct file_system *files, const char *from, const char *to,
                  struct explanation *explanation);

    /* Makes the names in the directory of path durable. NOT_FOUND, FULL, NOMEM, PERMISSION, IO. */
    int (*sync_directory)(struct file_system *files, const char *path,
                          struct explanation *explanation);

    /* Identifies a file without opening it, because the file may be SQLite's. NOT_FOUND,
     * PERMISSION, IO. */
    int (*identify)(struct file_system *files, const char *path, struct file_identity *ret_identity,
                    struct explanation *explanation);

    /* Reads up to capacity bytes of a small file. NOT_FOUND, PERMISSION, IO. */
    int (*read)(struct file_system *files, const char *path, uint8_t *buffer, size_t capacity,
                size_t *ret_size, struct explanation *explanation);

    /* Writes the whole content of a small file durably. Makes the file with mode 0600 if it is
     * missing; then its name is not durable yet. PERMISSION, FULL, IO. */
    int (*write)(struct file_system *files, const char *path, const uint8_t *bytes, size_t size,
                 struct explanation *explanation);

    /* Replaces a small file durably, or makes it with mode 0600. After a crash there is either the
     * whole new file or what was there before. PERMISSION, FULL, NOMEM, IO. */
    int (*replace)(struct file_system *files, const char *path, const uint8_t *bytes, size_t size,
                   struct explanation *explanation);

    /* Overwrites the beginning of a small file without waiting for the disk. Makes the file if it
     * is missing. PERMISSION, FULL, IO. */
    int (*overwrite)(struct file_system *files, const char *path, const uint8_t *bytes, size_t size,
                     struct explanation *explanation);

    /* Makes a file take size bytes of the disk, with no content; makes it if it is missing. After a
     * failure it is as large as before. PERMISSION, FULL, IO. */
    int (*allocate)(struct file_system *files, const char *path, uint64_t size,
                    struct explanation *explanation);

    /* How many more bytes the volume of path has for us; UINT64_MAX if it does not tell. */
    uint64_t (*available)(struct file_system *files, const char *path);

    /* Takes the lock file path, or fails at once. *ret_lock, which is not negative, stands for the
     * lock until unlock(). what is the locked thing, for explanations. LOCKED, NOT_FOUND (no such
     * directory), PERMISSION, FULL, IO. */
    int (*lock)(struct file_system *files, const char *path, const char *what, int *ret_lock,
                struct explanation *explanation);
    void (*unlock)(struct file_system *files, int lock);

    /* Like lock_pin(); unlock() releases *ret_lock. NULL if SQLite's locks cannot vanish here. */
    int (*pin)(struct file_system *files, const char *path, int *ret_lock,
               struct explanation *explanation);
};

/* A commit writes whole pages, so small ones wear flash memory less. */
constexpr int SMALL_PAGE_SIZE = 1024;

/* An implementation embeds this as its first member. */
struct file_system {
    const struct file_system_ops *ops;
    const char *vfs;    /* Name of SQLite's VFS for these files. NULL: its default. */
    uint32_t page_size; /* Of the stores that are made here; 0: the usual one. */
};

/* The real file system. If root makes a file beside a store, the file gets the store's owner. */
struct file_system *file_system_real(void);

/* The real file system, but every new file gets this owner. For directories that have no store yet
 * whose owner could be taken. */
struct file_system_owned {
    struct file_system base;
    struct owner owner;
};

struct file_system *file_system_own(struct file_system_owned *files, struct owner owner);

bool file_system_is_real(const struct file_system *files);

/* Returns a path that names the same file after chdir(). The file need not exist. The caller frees
 * the path. NULL: no memory. */
char *file_anchor(const struct file_system *files, const char *path);

/* The same for a real file whose links are to be followed anew each time. */
char *file_absolute(const char *path);

/* As faccessat(). Older container runtimes refuse the system call that glibc uses for it, so this
 * also tries the one before. */
int file_access(int directory, const char *name, int mode);

/* Ends the explanation of a FULL that is no full disk. */
#define FILE_NO_DESCRIPTOR "the process has no free descriptor"

/* Is in the explanation of a FULL from a store that is stranded. */
#define FILE_NOT_RESCUED "was deleted or replaced, and what it holds is not rescued yet"

/* Returns the enum gossip_error for an errno. A lack of descriptors is FULL. */
int file_error(int number);

/* Explains, from errno, that the system refused to do something with path. If another user owns
 * path, also says how to repair that. Returns the enum gossip_error. */
int file_failed(struct explanation *explanation, const char *path, const char *doing);

/* Gives an open file, which ends at from, real blocks up to the offset to. Returns 0 or an errno.
 * After a failure the file may have a part of them. */
int file_allocate(int descriptor, off_t from, off_t to);

/* Whether a real file takes less of the disk than its size. */
bool file_has_holes(const struct file_system *files, const char *path);

/* Makes the names in an open directory durable. Also true if the file system cannot sync
 * directories: SQLite ignores that too. */
[[nodiscard]] bool file_sync_names(int directory);

/* Like sync_directory() of the real file system. It opens *descriptor if that is negative. The
 * caller closes it, also after an error. */
[[nodiscard]] int file_sync_directory(const char *path, int *descriptor,
                                      struct explanation *explanation);

/* Returns a new string: path followed by ending. The caller frees it. NULL: no memory. */
char *file_beside(const char *path, const char *ending);

#endif
