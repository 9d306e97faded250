#include "cmd/server/http/accept.h"

#include <string.h>
#include <strings.h>

/* The next of marks outside quotes, or the end. */
static const char *find_mark(const char *at, const char *marks)
{
    for (bool is_quoted = false; *at && (is_quoted || !strchr(marks, *at)); at++) {
        if (is_quoted && *at == '\\' && at[1])
            at++;
        else if (*at == '"')
            is_quoted = !is_quoted;
    }
    return at;
}

static int read_quality(const char *at)
{
    int quality = 0;

    if (*at >= '1' && *at <= '9')
        return 1000;
    at += *at == '0';
    if (*at++ == '.')
        for (int worth = 100; worth > 0 && *at >= '0' && *at <= '9'; worth /= 10)
            quality += (*at++ - '0') * worth;
    return quality;
}

static void match(struct accept_match *best, const char *type, const char *range, int quality)
{
    size_t length = strcspn(range, ",; \t");
    size_t kind = strcspn(type, "/") + 1;
    int exactness = 0;

    if (length == 3 && strncmp(range, "*/*", 3) == 0)
        exactness = 1;
    else if (length == kind + 1 && strncasecmp(range, type, kind) == 0 && range[kind] == '*')
        exactness = 2;
    else if (length == strlen(type) && strncasecmp(range, type, length) == 0)
        exactness = 3;
    if (exactness > best->exactness ||
        (exactness > 0 && exactness == best->exactness && quality > best->quality))
        *best = (struct accept_match){exactness, quality};
}

void accept_add(struct accept *accept, const char *value)
{
    for (const char *at = value; *(at += strspn(at, ", \t"));) {
        const char *range = at;
        int quality = 1000;

        while (*(at = find_mark(at, ",;")) == ';') {
            at += 1 + strspn(at + 1, " \t");
            if (strncasecmp(at, "q=", 2) == 0)
                quality = read_quality(at + 2);
        }
        match(&accept->text, "text/plain", range, quality);
        match(&accept->events, "text/event-stream", range, quality);
        match(&accept->json, "application/json", range, quality);
        match(&accept->json, "application/x-ndjson", range, quality);
    }
}

bool accept_prefers_text(const struct accept *accept)
{
    if (accept->text.quality != accept->json.quality)
        return accept->text.quality > accept->json.quality;
    return accept->text.quality > 0 && accept->text.exactness == 3 && accept->json.exactness < 3;
}

bool accept_prefers_events(const struct accept *accept)
{
    int quality = accept->events.exactness == 3 ? accept->events.quality : 0;

    return quality > 0 && quality >= accept->json.quality && quality >= accept->text.quality;
}
