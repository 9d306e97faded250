#include "cmd/base/args/defaults.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "gossip/format/certificate.h"

/* The convention says to ignore a path that is not absolute. */
static const char *absolute_path(const char *variable)
{
    const char *path = getenv(variable);

    return path && *path == '/' ? path : nullptr;
}

const char *default_directory(void)
{
    static char path[PATH_MAX];
    const char *data = absolute_path("XDG_DATA_HOME");
    const char *base = data ? data : absolute_path("HOME");
    int size;

    if (!base)
        return nullptr;
    size = snprintf(path, sizeof(path), "%s%s/gossip", base, data ? "" : "/.local/share");
    return (size_t)size < sizeof(path) ? path : nullptr;
}

const char *default_name(void)
{
    static struct utsname host;
    char *name = host.nodename;
    size_t size = uname(&host) == 0 ? strcspn(name, ".") : 0;

    name[size] = '\0';
    /* The long names of pods differ at their end. */
    if (size > GOSSIP_NAME_MAX)
        name += size - GOSSIP_NAME_MAX;
    for (char *at = name; *at; at++)
        if (!name_is_valid(at, 1))
            *at = '-';
    name += strspn(name, "-"); /* It would look like an option. */
    return *name ? name : "node";
}
