#include "cmd/lab/sim/play/results.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/warning.h"
#include "cmd/lab/base/allocate.h"
#include "store/base/node_files.h"

constexpr int NUMBERS_MAX = 1000000;

/* Adds the error in errno to the explanation. */
static enum exit_code fail(struct results *results, const char *what, const char *path,
                           const char *next)
{
    struct explanation failure;
    int error = explain_given(&failure, what, path, next);

    explanation_add(&results->explanation, failure.text);
    return exit_for(error);
}

enum exit_code results_make(const char *base, const char *name, struct results *ret_results)
{
    const char *slash = *base && base[strlen(base) - 1] == '/' ? "" : "/";

    *ret_results = (struct results){.base = base};
    if (mkdir(base, 0777) < 0 && errno != EEXIST)
        return fail(ret_results, "cannot make the directory", base,
                    "name another place with --out");
    for (unsigned i = 1; i <= NUMBERS_MAX; i++) {
        char *directory = room_print("%s%s%s-%u", base, slash, name, i);

        if (mkdir(directory, 0777) == 0) {
            ret_results->directory = directory;
            return EXIT_OK;
        }
        if (errno != EEXIST) {
            enum exit_code code = fail(ret_results, "cannot make the directory", directory,
                                       "name another place with --out");

            free(directory);
            return code;
        }
        free(directory);
    }
    explanation_set(
        &ret_results->explanation,
        "lab: %s holds the results of %d runs of %s; remove some, or name another place with "
        "--out",
        base, NUMBERS_MAX, name);
    return EXIT_NO;
}

enum exit_code results_write(struct results *results, const char *name, const struct text *text)
{
    enum exit_code code = EXIT_OK;
    char *path;
    FILE *file;

    if (text->failed) {
        warning_give(nullptr, &results->explanation,
                     "lab: no memory for %s; free some and try again", name);
        return EXIT_MEMORY;
    }
    path = room_print("%s/%s", results->directory, name);
    file = fopen(path, "wxe");
    if (!file)
        code = fail(results, "cannot create", path, "check who may write there");
    else if ((text->size > 0 && fwrite(text->data, text->size, 1, file) != 1) ||
             fflush(file) != 0 || (fsync(fileno(file)) < 0 && errno != EINVAL))
        code = fail(results, "cannot write to", path, "check the disk and try again");
    if (file && fclose(file) != 0 && code == EXIT_OK)
        code = fail(results, "cannot write to", path, "check the disk and try again");
    if (file && code != EXIT_OK && unlink(path) < 0)
        fail(results, "cannot remove the unfinished", path, "remove it");
    free(path);
    return code;
}

enum exit_code results_save(struct results *results, enum exit_code code, const char *name,
                            struct text *text)
{
    code = first_error(code, results_write(results, name, text));
    text_clear(text);
    return code;
}

void results_remove(struct results *results)
{
    DIR *open = opendir(results->directory);
    const struct dirent *entry;

    while (open && (entry = readdir(open)) != nullptr)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            unlinkat(dirfd(open), entry->d_name, 0);
    if (open)
        closedir(open);
    if (rmdir(results->directory) < 0 && errno != ENOENT)
        fail(results, "cannot remove the unfinished", results->directory, "remove it");
}

/* rename() replaces the link in one step, so that it always points to something. */
static enum exit_code point(struct results *results)
{
    const char *target = strrchr(results->directory, '/') + 1;
    enum exit_code code = EXIT_OK;
    char *made = room_print("%s/latest", results->directory);
    char *latest = room_print("%s/latest", results->base);

    if (symlink(target, made) < 0 || rename(made, latest) < 0) {
        int error = errno;

        /* Some disks have no links. But an old `latest` would pass for this run. */
        if (lstat(latest, &(struct stat){}) < 0 && errno == ENOENT) {
            warning_give(nullptr, &results->explanation,
                         "lab: there is no link %s (%s), so name %s to `gossip lab report`", latest,
                         strerror(error), results->directory);
        } else {
            errno = error;
            code = fail(results, "cannot make", latest, "remove what is in its place");
        }
        unlink(made);
    }
    free(made);
    free(latest);
    return code;
}

enum exit_code results_finish(struct results *results, enum exit_code code)
{
    if (code != EXIT_OK && rmdir(results->directory) == 0) {
        free(results->directory);
        results->directory = nullptr;
        return code;
    }
    return first_error(code, point(results));
}

/* The name of a script's file without directory and ending; "run" if that cannot name a
 * directory. */
static void base_name(const char *name, char *ret_text, size_t size)
{
    const char *slash = strrchr(name, '/');
    size_t length;

    name = slash ? slash + 1 : name;
    length = strlen(name);
    if (length > 4 && strcmp(name + length - 4, ".lab") == 0)
        length -= 4;
    if (length == 0 || *name == '.' || length >= size)
        snprintf(ret_text, size, "run");
    else
        snprintf(ret_text, size, "%.*s", (int)length, name);
}

enum exit_code results_begin(const char *base, const char *file, const struct text *script,
                             struct results *ret_results)
{
    enum exit_code code;
    sigset_t signals;
    sigset_t before;
    char name[128];

    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_BLOCK, &signals, &before);
    base_name(file, name, sizeof(name));
    code = results_make(base, name, ret_results);
    ret_results->blocked = before;
    return code == EXIT_OK ? results_write(ret_results, "script.lab", script) : code;
}

enum exit_code results_end(struct results *results, enum exit_code code)
{
    sigset_t before = results->blocked;

    if (results->directory)
        code = results_finish(results, code);
    sigprocmask(SIG_SETMASK, &before, nullptr);
    return code;
}

void results_clear(struct results *results)
{
    free(results->directory);
    *results = (struct results){};
}
