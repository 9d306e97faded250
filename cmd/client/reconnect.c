#include "cmd/client/reconnect.h"

#include "cmd/base/exit.h"
#include "cmd/base/now.h"

enum { TOKEN_PATIENCE_MS = 5000 };

bool reconnect_outlasts(struct reconnect *reconnect, const char *path, int status)
{
    if (status == 200)
        *reconnect = (struct reconnect){.has_begun = true};
    if (status == 503 && !reconnect->has_told)
        complain("the node on %s is busy or stopping; this tries again", path);
    reconnect->has_told |= status == 503;
    if (status != 401 || !reconnect->has_begun)
        return status == 503 || status == 504; /* The latter: it still lacks its values. */
    if (reconnect->refused_ms == 0)
        reconnect->refused_ms = now_ms();
    return now_ms() < reconnect->refused_ms + TOKEN_PATIENCE_MS;
}
