#include "cmd/server/machine/notify.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

bool notify_manager(const char *state)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = path ? strlen(path) : 0;
    bool is_sent;
    int sender;
    int error;

    if (size == 0)
        return true;
    if ((path[0] != '/' && path[0] != '@') || size >= sizeof(address.sun_path)) {
        errno = EAFNOSUPPORT;
        return false;
    }
    memcpy(address.sun_path, path, size);
    if (path[0] == '@')
        address.sun_path[0] = '\0'; /* An abstract address. */
    sender = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (sender < 0)
        return false;
    is_sent = sendto(sender, state, strlen(state), MSG_NOSIGNAL, (const struct sockaddr *)&address,
                     (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size)) >= 0;
    error = errno;
    close(sender);
    errno = error;
    return is_sent;
}
