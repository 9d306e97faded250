#include "store/base/owner.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/base/dirname.h"
#include "store/base/node_files.h"

/* Somebody may make or remove the file between our two calls of open(). */
constexpr int ATTEMPTS = 10;

struct owner owner_of(const char *path)
{
    struct stat status;

    if (geteuid() != 0 || stat(path, &status) < 0)
        return (struct owner){.is_known = false};
    return (struct owner){.is_known = true, .user = status.st_uid, .group = status.st_gid};
}

/* The length of the store's path at the beginning of path; the whole length if path is not the name
 * of a file beside a store. */
static size_t store_length(const char *path)
{
    static const char *const endings[] = {".new",  ".state", ".side",    ".marker", ".reserve",
                                          ".lock", "-wal",   "-journal", "-shm"};
    size_t length = strlen(path);

    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        size_t size = strlen(endings[i]);

        if (length > size && memcmp(path + length - size, endings[i], size) == 0)
            length -= size; /* Go on: another ending may stand before ".new". */
    }
    return length;
}

struct owner owner_beside(const char *path)
{
    struct owner owner = {.is_known = false};
    char *store = geteuid() == 0 ? strndup(path, store_length(path)) : nullptr;

    if (store != nullptr)
        owner = owner_of(store);
    free(store);
    return owner;
}

int owner_open(const char *path, int flags, struct owner owner)
{
    int descriptor = -1;

    flags |= O_CLOEXEC | O_NOFOLLOW;
    if (!owner.is_known)
        return open(path, flags | O_CREAT, 0600);
    for (int i = 0; i < ATTEMPTS && descriptor < 0; i++) {
        descriptor = open(path, flags | O_CREAT | O_EXCL, 0600);
        if (descriptor >= 0) {
            owner_give(descriptor, owner);
        } else if (errno == EEXIST) {
            descriptor = open(path, flags);
            if (descriptor < 0 && errno != ENOENT)
                return descriptor;
        } else {
            return descriptor;
        }
    }
    return descriptor;
}

void owner_give(int descriptor, struct owner owner)
{
    /* File systems without owners refuse this and do not need it. */
    if (owner.is_known && fchown(descriptor, owner.user, owner.group) < 0)
        errno = 0;
}

void owner_give_socket(int directory, const char *name, struct owner owner)
{
    int socket = owner.is_known ? openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC) : -1;
    struct stat status;

    /* Somebody may have put another file there, or a link to the file of another user. */
    if (socket >= 0 && fstat(socket, &status) == 0 && S_ISSOCK(status.st_mode) &&
        status.st_nlink == 1 && fchownat(socket, "", owner.user, owner.group, AT_EMPTY_PATH) < 0)
        errno = 0; /* As in owner_give(). */
    if (socket >= 0)
        close(socket);
}

/* Examines path. If that fails, examines the nearest directory above it that it can, and cuts path
 * off there. */
static bool find_refused(char *path, struct stat *ret_status)
{
    while (stat(path, ret_status) < 0) {
        if (strchr(path, '/') == nullptr || strcmp(path, "/") == 0)
            return false;
        /* dirname() cuts path off in place. If it returns another string, that is "/" or ".", and
         * nothing is above. */
        if (dirname(path) != path)
            return false;
    }
    return true;
}

/* Whether this user owns the directory of path or the store beside it. Then this user should own
 * path too. */
static bool is_at_home(const char *path)
{
    char *copy = strdup(path);
    char *store = strndup(path, store_length(path));
    struct stat status;
    bool is_ours =
        (copy != nullptr && stat(dirname(copy), &status) == 0 && status.st_uid == geteuid()) ||
        (store != nullptr && stat(store, &status) == 0 && status.st_uid == geteuid());

    free(copy);
    free(store);
    return is_ours;
}

/* Whether refused is a directory above path that need not be a node's, such as /home. Nobody must
 * be told to give that away. */
static bool is_elsewhere(const char *path, const char *refused)
{
    static const char *const names[] = {DIRECTORY_KEY, DIRECTORY_CLUSTER, DIRECTORY_STORE,
                                        DIRECTORY_CLOCK, DIRECTORY_SOCKET};
    const char *rest = path + strlen(refused);

    if (*rest == '\0' || is_at_home(refused))
        return false;
    rest += strspn(rest, "/");
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strncmp(rest, names[i], strlen(names[i])) == 0)
            return false;
    }
    return true;
}

const char *owner_advice(const char *path, struct explanation *buffer, const char *otherwise)
{
    char *refused = strdup(path);
    unsigned user = (unsigned)geteuid();
    char whose[32] = "root";
    char store[512];
    char mend[512];
    struct stat status;

    if (refused == nullptr || user == 0 || !find_refused(refused, &status) ||
        status.st_uid == user) {
        free(refused);
        return otherwise;
    }
    if (status.st_uid != 0)
        snprintf(whose, sizeof(whose), "user %u", (unsigned)status.st_uid);
    /* The same user has probably made other files beside the store. */
    snprintf(store, sizeof(store), "%.*s", (int)store_length(refused), refused);
    snprintf(mend, sizeof(mend), "`chown %s%u %.460s%s` as root repairs it",
             S_ISDIR(status.st_mode) ? "-R " : "", user, shell_word(store).text,
             refused[store_length(refused)] == '\0' ? "" : "*");
    if (is_elsewhere(path, refused))
        explanation_set(buffer,
                        "%s belongs to %s, and this process to user %u; choose a directory that "
                        "this user may use",
                        refused, whose, user);
    else if (is_at_home(refused))
        explanation_set(buffer, "%s belongs to %s, and this process to user %u; %s", refused, whose,
                        user, mend);
    else
        explanation_set(buffer,
                        "%s belongs to %s, and this process to user %u; run it as %s too, or %s",
                        refused, whose, user, whose, mend);
    free(refused);
    return buffer->text;
}
