#include "cmd/verbs/common/recover_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/verbs/client/node_directory.h"
#include "store/base/lock.h"
#include "store/base/new_file.h"

constexpr int COPY_BLOCK = 65536;
constexpr int STAMPS_MAX = 100;

/* The files of a store, by the endings of their names. The database comes first: without it,
 * nobody opens the others. */
static const char *const endings[] = {"",        "-wal",      "-shm",        "-journal",    ".side",
                                      ".marker", ".side.new", ".marker.new", RESCUED_ENDING};

constexpr int ENDING_COUNT = sizeof(endings) / sizeof(endings[0]);
constexpr int NAME_SIZE = 128;

[[nodiscard]] static enum exit_code sync_directory(const struct directory *directory)
{
    return file_sync_names(directory->descriptor)
               ? EXIT_OK
               : complain_of_system("cannot write", directory->path,
                                    "check the disk and try again");
}

static enum exit_code move(const struct directory *directory, const char *from, const char *to)
{
    if (new_file_rename(directory->descriptor, from, to) || errno == ENOENT)
        return EXIT_OK;
    return complain_of_system("cannot move aside", from, "check who may write to the directory");
}

enum exit_code aside_lock(const struct directory *directory, int *ret_lock)
{
    struct explanation explanation;
    int error = node_files_are_shared(directory->descriptor)
                    ? node_files_check(directory->descriptor, directory->path, &explanation)
                    : GOSSIP_OK;

    if (error >= 0)
        error = lock_acquire(directory_path(directory, DIRECTORY_STORE ".lock").text,
                             directory_path(directory, DIRECTORY_STORE).text, directory->owner,
                             ret_lock, &explanation);
    return exit_explained(error, &explanation);
}

enum exit_code aside_is_pending(const struct directory *directory, bool *ret_pending)
{
    bool has_store;
    bool has_new;
    enum exit_code code = directory_has(directory, DIRECTORY_STORE, &has_store);

    if (code == EXIT_OK)
        code = directory_has(directory, ASIDE_RECOVERED, &has_new);
    if (code == EXIT_OK)
        *ret_pending = has_new && !has_store;
    return code;
}

enum exit_code aside_clean(const struct directory *directory)
{
    static const char *const stores[] = {ASIDE_SALVAGE, ASIDE_BUILDING, ASIDE_RECOVERED};
    static const char *const others[] = {ASIDE_KEY, ASIDE_WAITING};
    char name[NAME_SIZE];

    for (size_t i = 0; i < sizeof(stores) / sizeof(stores[0]); i++) {
        for (size_t j = 0; j < ENDING_COUNT + 1; j++) {
            snprintf(name, sizeof(name), "%s%s", stores[i],
                     j < ENDING_COUNT ? endings[j] : ".lock");
            if (unlinkat(directory->descriptor, name, 0) < 0 && errno != ENOENT)
                return complain_of_system("cannot take away", name, "check who may write there");
        }
    }
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        if (unlinkat(directory->descriptor, others[i], 0) < 0 && errno != ENOENT)
            return complain_of_system("cannot take away", others[i], "check who may write there");
    return EXIT_OK;
}

/* Replaces an unreadable part of the file with zeros, one database page at a time. Returns the
 * number of zeros in block; -1 if the read failed for another reason than the disk. */
static ssize_t pass_over(int in, char *block)
{
    constexpr int PAGE = 4096;

    if (errno != EIO || lseek(in, PAGE, SEEK_CUR) < 0)
        return -1;
    memset(block, 0, PAGE);
    return PAGE;
}

/* Copies a file. A missing file is not an error. */
static enum exit_code copy(const struct directory *directory, const char *from, const char *to,
                           bool past_unreadable, struct explanation *explanation)
{
    int in = openat(directory->descriptor, from, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    char *block = malloc(COPY_BLOCK);
    bool written = true;
    ssize_t count = 0;
    int out = -1;

    if (in >= 0 && block)
        out = directory_create(directory, to);
    while (out >= 0 && written && (count = read(in, block, COPY_BLOCK)) != 0) {
        if (count < 0 && errno == EINTR)
            continue;
        if (count < 0 && past_unreadable)
            count = pass_over(in, block);
        if (count < 0)
            break;
        written = new_file_fill(out, block, (size_t)count);
    }
    free(block);
    if (out >= 0 && close(out) < 0)
        written = false;
    if (in >= 0)
        close(in);
    if (in < 0 && errno == ENOENT)
        return EXIT_OK;
    if (in >= 0 && out >= 0 && written && count == 0)
        return EXIT_OK;
    return complain_of_system_to(
        explanation, "cannot copy", from,
        count < 0 && !past_unreadable
            ? "nothing was changed; try again; if the disk still refuses a "
              "part of it, `gossip recover --force` leaves that part out"
            : "make room, or look at the disk, and try again");
}

enum exit_code aside_copy(const struct directory *directory, bool past_unreadable,
                          struct explanation *explanation)
{
    enum exit_code code =
        copy(directory, DIRECTORY_STORE, ASIDE_SALVAGE, past_unreadable, explanation);

    return code == EXIT_OK ? copy(directory, DIRECTORY_STORE "-wal", ASIDE_SALVAGE "-wal",
                                  past_unreadable, explanation)
                           : code;
}

enum exit_code aside_finish_building(const struct directory *directory)
{
    enum exit_code code = sync_directory(directory);

    if (code == EXIT_OK)
        code = move(directory, ASIDE_BUILDING, ASIDE_RECOVERED);
    return code == EXIT_OK ? sync_directory(directory) : code;
}

/* Finds an ending that no file has: the time, with a number if needed. */
static enum exit_code find_stamp(const struct directory *directory,
                                 char ret_stamp[ASIDE_STAMP_SIZE])
{
    char base[24];
    char name[NAME_SIZE];
    time_t now = time(nullptr);
    struct tm utc;
    bool taken = true;

    gmtime_r(&now, &utc);
    strftime(base, sizeof(base), "%Y%m%dT%H%M%SZ", &utc);
    for (int i = 1; i <= STAMPS_MAX && taken; i++) {
        bool has_store;
        bool has_key;
        enum exit_code code;

        if (i == 1)
            snprintf(ret_stamp, ASIDE_STAMP_SIZE, "%s", base);
        else
            snprintf(ret_stamp, ASIDE_STAMP_SIZE, "%s-%d", base, i);
        snprintf(name, sizeof(name), "%s.%s", DIRECTORY_STORE, ret_stamp);
        code = directory_has(directory, name, &has_store);
        snprintf(name, sizeof(name), "%s.%s", DIRECTORY_KEY, ret_stamp);
        if (code == EXIT_OK)
            code = directory_has(directory, name, &has_key);
        if (code != EXIT_OK)
            return code;
        taken = has_store || has_key;
    }
    if (!taken)
        return EXIT_OK;
    complain("%s holds too many files of earlier recoveries; move some away", directory->path);
    return EXIT_NO;
}

enum exit_code aside_switch(const struct directory *directory, char ret_stamp[ASIDE_STAMP_SIZE])
{
    char from[NAME_SIZE];
    char to[NAME_SIZE];
    bool new_key = false;
    enum exit_code code = find_stamp(directory, ret_stamp);

    for (size_t i = 0; i < ENDING_COUNT && code == EXIT_OK; i++) {
        snprintf(from, sizeof(from), "%s%s", DIRECTORY_STORE, endings[i]);
        snprintf(to, sizeof(to), "%s.%s%s", DIRECTORY_STORE, ret_stamp, endings[i]);
        code = move(directory, from, to);
        /* Make this durable first: the missing database tells the next attempt
         * to complete this one. */
        if (code == EXIT_OK && i == 0)
            code = sync_directory(directory);
    }
    if (code == EXIT_OK) {
        snprintf(to, sizeof(to), "%s.%s%s", DIRECTORY_STORE, ret_stamp, ASIDE_WAITING_ENDING);
        code = move(directory, ASIDE_WAITING, to);
    }
    if (code == EXIT_OK)
        code = directory_has(directory, ASIDE_KEY, &new_key);
    if (code == EXIT_OK && new_key) {
        snprintf(to, sizeof(to), "%s.%s", DIRECTORY_KEY, ret_stamp);
        code = move(directory, DIRECTORY_KEY, to);
        if (code == EXIT_OK)
            code = move(directory, ASIDE_KEY, DIRECTORY_KEY);
    }
    if (code == EXIT_OK)
        code = sync_directory(directory);
    if (code == EXIT_OK)
        code = move(directory, ASIDE_RECOVERED, DIRECTORY_STORE);
    return code == EXIT_OK ? sync_directory(directory) : code;
}
