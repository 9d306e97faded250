/*
 * Writes exports into a directory. A file gets its name only when it is whole and durable.
 */
#include "gossip/retention.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "store/base/files.h"
#include "store/base/node_files.h"

constexpr int NAME_SIZE = 64;

struct file_saver {
    struct gossip_saver base;
    FILE *file;    /* NULL: no export is being written. */
    pid_t process; /* That writes it. */
    char *directory;
    char *part;  /* Its path while it is written. */
    char path[]; /* Of the last export. */
};

static int begin(struct file_saver *saver)
{
    int descriptor;

    unlink(saver->part); /* A crash may have left it. */
    descriptor = owner_open(saver->part, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
                            owner_of(saver->directory));
    if (descriptor < 0)
        return file_error(errno);
    saver->file = fdopen(descriptor, "w");
    if (saver->file == nullptr) {
        close(descriptor);
        return GOSSIP_ERR_NOMEM;
    }
    /* The exit() of a child of fork() would write a buffer a second time. */
    setvbuf(saver->file, nullptr, _IONBF, 0);
    saver->process = getpid();
    return GOSSIP_OK;
}

static int saver_write(struct gossip_saver *base, const uint8_t *bytes, size_t size)
{
    struct file_saver *saver = (struct file_saver *)base;
    int error = saver->file == nullptr ? begin(saver) : GOSSIP_OK;

    if (saver->file == nullptr)
        return error;
    return fwrite(bytes, 1, size, saver->file) == size ? GOSSIP_OK : file_error(errno);
}

/* A restored machine may show a time again, so the name must not be taken. */
static void choose_path(struct file_saver *saver)
{
    time_t now = time(nullptr);

    do {
        char name[NAME_SIZE];
        struct tm parts;

        strftime(name, sizeof(name), "/before-floor-%Y%m%dT%H%M%SZ.export", gmtime_r(&now, &parts));
        snprintf(saver->path, strlen(saver->directory) + NAME_SIZE, "%s%s", saver->directory, name);
        now++;
    } while (access(saver->path, F_OK) == 0);
}

static int saver_finish(struct gossip_saver *base, const char **ret_name)
{
    struct file_saver *saver = (struct file_saver *)base;
    struct file_system *files = file_system_real();
    struct explanation ignored;

    choose_path(saver);
    if (fsync(fileno(saver->file)) < 0 || rename(saver->part, saver->path) < 0)
        return file_error(errno);
    fclose(saver->file);
    saver->file = nullptr;
    *ret_name = saver->path;
    return files->ops->sync_directory(files, saver->path, &ignored);
}

static void saver_discard(struct gossip_saver *base)
{
    struct file_saver *saver = (struct file_saver *)base;

    if (saver->file == nullptr)
        return;
    fclose(saver->file);
    saver->file = nullptr;
    if (saver->process == getpid())
        unlink(saver->part);
}

static bool is_of_store(const char *name)
{
    static const char *const endings[] = {"", "-wal", ".reserve", ".side", ".marker", ".lock"};

    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        if (strncmp(name, DIRECTORY_STORE, strlen(DIRECTORY_STORE)) == 0 &&
            strcmp(name + strlen(DIRECTORY_STORE), endings[i]) == 0)
            return true;
    }
    return false;
}

/* What a repair has set aside or left, or a backup that is being printed, pushes out no events. */
static bool is_set_aside(const char *name)
{
    return fnmatch(DIRECTORY_STORE ".[0-9]*T*Z*", name, 0) == 0 ||
           fnmatch(DIRECTORY_STORE ".salvage*", name, 0) == 0 ||
           fnmatch(DIRECTORY_STORE ".recover*", name, 0) == 0 ||
           fnmatch("printing-*.db*", name, 0) == 0;
}

/* In a node's directory all other files are the node's; elsewhere only its exports. */
static int saver_measure(struct gossip_saver *base, uint64_t *ret_bytes)
{
    DIR *entries = opendir(((struct file_saver *)base)->directory);
    const struct dirent *entry;
    struct stat status;
    bool is_own;

    if (entries == nullptr)
        return file_error(errno);
    is_own = fstatat(dirfd(entries), DIRECTORY_KEY, &status, 0) == 0;
    *ret_bytes = 0;
    while ((entry = readdir(entries)) != nullptr) {
        if ((is_own ? !is_of_store(entry->d_name) && !is_set_aside(entry->d_name)
                    : strstr(entry->d_name, "before-floor") == entry->d_name) &&
            fstatat(dirfd(entries), entry->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0)
            *ret_bytes += strcmp(entry->d_name, "..") == 0 ? 0 : (uint64_t)status.st_blocks * 512;
    }
    closedir(entries);
    return GOSSIP_OK;
}

int gossip_saver_open(const char *directory, struct gossip_saver **ret_saver)
{
    static const struct gossip_saver_ops ops = {sizeof(ops), saver_write, saver_finish,
                                                saver_discard, saver_measure};
    char *whole = file_anchor(file_system_real(), directory);
    struct file_saver *saver =
        whole == nullptr ? nullptr : calloc(1, sizeof(*saver) + strlen(whole) + NAME_SIZE);

    if (saver == nullptr) {
        free(whole);
        return GOSSIP_ERR_NOMEM;
    }
    saver->base.ops = &ops;
    saver->directory = whole;
    saver->part = file_beside(whole, "/before-floor.part");
    if (saver->part == nullptr) {
        gossip_saver_close(&saver->base);
        return GOSSIP_ERR_NOMEM;
    }
    *ret_saver = &saver->base;
    return GOSSIP_OK;
}

void gossip_saver_close(struct gossip_saver *base)
{
    struct file_saver *saver = (struct file_saver *)base;

    if (saver == nullptr)
        return;
    saver_discard(base);
    free(saver->directory);
    free(saver->part);
    free(saver);
}
