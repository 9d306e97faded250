#include "cmd/lab/sim/play/results.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/output.h"
#include "cmd/lab/base/allocate.h"

constexpr int NUMBERS_MAX = 1000000;

enum exit_code results_make(const char *base, const char *name, struct results *ret_results)
{
    const char *slash = *base && base[strlen(base) - 1] == '/' ? "" : "/";

    *ret_results = (struct results){.base = base};
    if (mkdir(base, 0777) < 0 && errno != EEXIST)
        return complain_of_system("cannot make the directory", base,
                                  "name another place with --out");
    for (unsigned i = 1; i <= NUMBERS_MAX; i++) {
        char *directory = room_print("%s%s%s-%u", base, slash, name, i);

        if (mkdir(directory, 0777) == 0) {
            ret_results->directory = directory;
            return EXIT_OK;
        }
        if (errno != EEXIST) {
            enum exit_code code = complain_of_system("cannot make the directory", directory,
                                                     "name another place with --out");

            free(directory);
            return code;
        }
        free(directory);
    }
    complain("lab: %s holds the results of %d runs of %s; remove some, or name another place with "
             "--out",
             base, NUMBERS_MAX, name);
    return EXIT_NO;
}

enum exit_code results_write(const struct results *results, const char *name,
                             const struct text *text)
{
    struct output output;
    enum exit_code code;
    char *path;

    if (text->failed) {
        complain("lab: no memory for %s; free some and try again", name);
        return EXIT_MEMORY;
    }
    path = room_print("%s/%s", results->directory, name);
    code = output_create_shared(path, &output);
    if (code == EXIT_OK) {
        code = output_write(&output, text->data ? text->data : "", text->size);
        code = output_finish(&output, code);
    }
    free(path);
    return code;
}

enum exit_code results_save(const struct results *results, enum exit_code code, const char *name,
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
        complain_of_system("cannot remove the unfinished", results->directory, "remove it");
}

/* rename() replaces the link in one step, so that it always points to something. */
static enum exit_code point(const struct results *results)
{
    const char *target = strrchr(results->directory, '/') + 1;
    enum exit_code code = EXIT_OK;
    char *made = room_print("%s/latest", results->directory);
    char *latest = room_print("%s/latest", results->base);

    if (symlink(target, made) < 0 || rename(made, latest) < 0) {
        int error = errno;

        /* Some disks have no links. But an old `latest` would pass for this run. */
        if (lstat(latest, &(struct stat){}) < 0 && errno == ENOENT) {
            remark("lab: there is no link %s (%s), so name %s to `gossip lab report`", latest,
                   strerror(error), results->directory);
        } else {
            errno = error;
            code = complain_of_system("cannot make", latest, "remove what is in its place");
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
        results_clear(results);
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
