#include "cmd/server/websocket/proxy.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/least.h"

constexpr int REFUSALS_MAX = 3;
constexpr int APART_MS = 60000;
constexpr int FORGIVEN_MS = 15 * 60000;
constexpr int VERDICT_MS = 2000; /* A call that takes longer probably waits for its hub. */

static bool is_secure(const char *url)
{
    return strncmp(url, "wss:", strlen("wss:")) == 0;
}

const char *proxy_variable(const char *url)
{
    return is_secure(url) ? "https_proxy" : "http_proxy";
}

/* libcurl reads no HTTP_PROXY, which a request's header could set in a CGI program. */
static const char *find_proxy(const char *url)
{
    const char *names[] = {proxy_variable(url), is_secure(url) ? "HTTPS_PROXY" : "all_proxy",
                           "all_proxy", "ALL_PROXY"};

    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        const char *proxy = getenv(names[i]);

        if (proxy && *proxy)
            return proxy;
    }
    return nullptr;
}

const char *proxy_hint(const char *url)
{
    if (find_proxy(url))
        return is_secure(url) ? "check https_proxy, and unset it where there is no such proxy"
                              : "check http_proxy, and unset it where there is no such proxy";
    return is_secure(url) ? "if this network has a proxy, https_proxy must name it"
                          : "if this network has a proxy, http_proxy must name it";
}

/* A user of Kerberos writes http://:@HOST, which names no account that could be locked. */
bool proxy_has_user(const char *url)
{
    const char *proxy = find_proxy(url);
    const char *scheme = proxy ? strstr(proxy, "://") : nullptr;
    const char *user = scheme ? scheme + strlen("://") : proxy;

    return user && strchr(user, '@') && *user != ':' && *user != '@';
}

static uint64_t count_left(const struct logins *logins, uint64_t now_ms)
{
    uint64_t owed_ms = logins->forgiven_ms - least(logins->forgiven_ms, now_ms);

    return REFUSALS_MAX - least((owed_ms + FORGIVEN_MS - 1) / FORGIVEN_MS, REFUSALS_MAX);
}

bool logins_may_try(const struct logins *logins, bool is_guest, uint64_t now_ms)
{
    if (logins->refusals == 0 || (logins->refusals == 1 && logins->uses_basic))
        return true;
    return !is_guest && now_ms >= logins->refused_ms + APART_MS && count_left(logins, now_ms) > 0;
}

bool logins_must_wait(const struct logins *logins, uint64_t now_ms)
{
    return logins->trying > 0 &&
           (now_ms < logins->tried_ms + VERDICT_MS || logins->trying >= count_left(logins, now_ms));
}

void logins_note_refusal(struct logins *logins, bool had_choice, uint64_t now_ms)
{
    logins->refusals++;
    logins->refused_ms = now_ms;
    logins->forgiven_ms = most(logins->forgiven_ms, now_ms) + FORGIVEN_MS;
    logins->uses_basic = had_choice && !logins->uses_basic;
}
