/* Replaces microhttpd.c in a build with -Dmicrohttpd=link, where there is nothing to load. */
#include "cmd/server/http/microhttpd.h"

#include <stddef.h>

const char *microhttpd_load(void)
{
    return nullptr;
}
