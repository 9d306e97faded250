#include "cmd/verbs/client/reconnect.h"

#include "cmd/base/console/complain.h"
#include "cmd/base/now.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/client/client.h"

constexpr int TOKEN_PATIENCE_MS = 5000;

static void tell_reason(struct client *client, const char *path, struct explanation *explanation)
{
    struct text reason = {};
    char body[1024];
    size_t size = 0;

    for (int count; size < sizeof(body) &&
                    (count = client_body(client, body + size, sizeof(body) - size)) > 0;)
        size += (size_t)count;
    if (json_read_error(body, size, &reason) && !reason.failed)
        complain_to(explanation,
                    "the node on %s is busy or stopping; this tries again; it says: %s", path,
                    reason.data);
    else
        complain_to(explanation, "the node on %s is busy or stopping; this tries again", path);
    text_clear(&reason);
}

bool reconnect_outlasts(struct reconnect *reconnect, struct client *client, const char *path,
                        int status, struct explanation *explanation)
{
    if (status == 200)
        *reconnect = (struct reconnect){.has_begun = true};
    if (status == 503 && !reconnect->has_told)
        tell_reason(client, path, explanation);
    reconnect->has_told |= status == 503;
    if (status != 401 || !reconnect->has_begun)
        return status == 503 || status == 504; /* The latter: it still lacks its values. */
    if (reconnect->refused_ms == 0)
        reconnect->refused_ms = now_ms();
    return now_ms() < reconnect->refused_ms + TOKEN_PATIENCE_MS;
}
