#include "cmd/server/http/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define UNFINISHED DIRECTORY_SOCKET ".new"

int listener_check(const struct directory *directory, struct explanation *explanation)
{
    struct stat status;

    if (fstatat(directory->descriptor, DIRECTORY_SOCKET, &status, AT_SYMLINK_NOFOLLOW) < 0 ||
        S_ISSOCK(status.st_mode))
        return GOSSIP_OK;
    return explain(explanation, GOSSIP_ERR_INVALID, "%s/%s is there and is no socket; move it away",
                   directory->path, DIRECTORY_SOCKET);
}

/* The directory's group, and no other user. */
static struct owner group_of(const struct directory *directory)
{
    struct stat status = {};
    bool is_known = fstat(directory->descriptor, &status) == 0;

    return (struct owner){.is_known = is_known, .user = (uid_t)-1, .group = status.st_gid};
}

bool listener_admits_group(const struct directory *directory)
{
    struct stat place;
    struct stat socket;

    return fstat(directory->descriptor, &place) == 0 && (place.st_mode & S_IXGRP) != 0 &&
           fstatat(directory->descriptor, DIRECTORY_SOCKET, &socket, AT_SYMLINK_NOFOLLOW) == 0 &&
           socket.st_gid == place.st_gid;
}

int listener_open(const struct directory *directory, bool is_shared, int *ret_socket,
                  struct explanation *explanation)
{
    struct sockaddr_un address;
    socklen_t size;
    int error = listener_check(directory, explanation);
    int descriptor = -1;
    int bound;
    struct file_path path;

    if (error < 0)
        return error;
    path = directory_path(directory, DIRECTORY_SOCKET);
    directory_address(directory, UNFINISHED, &address, &size);
    if (unlinkat(directory->descriptor, UNFINISHED, 0) < 0 && errno != ENOENT)
        goto fail;
    descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0)
        goto fail;
    /* The socket must never exist with a wider mode. The umask may take the group's rights. */
    bound = fchmod(descriptor, is_shared ? 0660 : 0600);
    if (bound == 0)
        bound = bind(descriptor, (const struct sockaddr *)&address, size);
    if (bound == 0 && is_shared)
        bound = fchmodat(directory->descriptor, UNFINISHED, 0660, AT_SYMLINK_NOFOLLOW);
    if (bound == 0)
        owner_give_socket(directory->descriptor, UNFINISHED,
                          is_shared ? group_of(directory) : directory->owner);
    /* Verbs then know that no node is missing here, only stopped. They work without it too. */
    if (bound == 0 && is_shared)
        (void)mknodat(directory->descriptor, DIRECTORY_SHARED, S_IFREG | 0644, 0);
    /* Rename it only when it listens, so that a client that finds it can connect. */
    if (bound < 0 || listen(descriptor, SOMAXCONN) < 0 ||
        renameat(directory->descriptor, UNFINISHED, directory->descriptor, DIRECTORY_SOCKET) < 0)
        goto fail;
    *ret_socket = descriptor;
    return GOSSIP_OK;

fail:
    error = explain_given(explanation, "cannot make the socket", path.text,
                          "check who may write there");
    if (descriptor >= 0)
        close(descriptor);
    return error;
}

bool listener_is_gone(const struct directory *directory)
{
    struct stat status;

    return fstatat(directory->descriptor, DIRECTORY_SOCKET, &status, AT_SYMLINK_NOFOLLOW) < 0 &&
           errno == ENOENT && fstat(directory->descriptor, &status) == 0 && status.st_nlink > 0;
}

int listener_replace(const struct directory *directory, bool is_shared, int socket,
                     struct explanation *explanation)
{
    int fresh = -1;
    int error = listener_open(directory, is_shared, &fresh, explanation);

    if (error < 0)
        return error;
    if (dup3(fresh, socket, O_CLOEXEC) < 0) {
        error = explain_given(explanation, "cannot replace the socket in", directory->path,
                              "restart the node");
        listener_close(directory, fresh);
        return error;
    }
    close(fresh);
    return GOSSIP_OK;
}

void listener_close(const struct directory *directory, int socket)
{
    close(socket);
    /* If this fails, the next node replaces the socket. */
    unlinkat(directory->descriptor, DIRECTORY_SOCKET, 0);
}
