#include "cmd/server/api/shares.h"

#include <string.h>

#include "cmd/base/full_disk.h"
#include "cmd/base/now.h"
#include "cmd/server/api/exposition.h"
#include "cmd/server/api/stream.h"

constexpr int TELL_MS = 60000;

static const char *const socket_words[SHARES] = {"own", "writers", "readers",
                                                 "api", "http",    "page"};
static const char *const part_words[SHARE_PARTS] = {"connections", "watchers", "writes", "bytes",
                                                    "descriptors"};

struct share *shares_serve(struct api *api, unsigned index)
{
    api->shares[index].is_served = true;
    return &api->shares[index];
}

void shares_tend(struct api *api, struct log *log)
{
    for (size_t i = 0; i < SHARES; i++) {
        struct share *share = &api->shares[i];

        if (share->bytes >= SHARE_BYTES_MAX)
            api_cut_unread(api, share);
        for (size_t part = 0; part < SHARE_PARTS; part++) {
            if (share->full[part] == share->told[part] || now_ms() < share->tell_ms[part])
                continue;
            log_begin(log, MESSAGE_SHARE_FULL);
            log_add(log, FIELD_SOCKET, socket_words[i]);
            log_add(log, FIELD_KIND, part_words[part]);
            log_add_number(log, FIELD_COUNT, share->full[part] - share->told[part]);
            log_add(log, FIELD_NEXT,
                    part == SHARE_DESCRIPTORS ? NO_DESCRIPTOR_REMEDY
                                              : "look at the programs that use this socket");
            log_end(log);
            share->told[part] = share->full[part];
            share->tell_ms[part] = now_ms() + TELL_MS;
        }
    }
}

void shares_add_metric(const struct api *api, const char *name, struct text *text)
{
    for (size_t i = 0; i < SHARES; i++) {
        const struct share *share = &api->shares[i];
        struct exposition_label labels[3] = {{"socket", socket_words[i]}};

        if (share->is_served && !strstr(name, "_total"))
            exposition_add(text, name, labels,
                           strstr(name, "_bytes") ? share->bytes : share->connections);
        for (size_t part = 0; share->is_served && strstr(name, "_total") && part < SHARE_PARTS;
             part++) {
            labels[1] = (struct exposition_label){"kind", part_words[part]};
            exposition_add(text, name, labels, share->full[part]);
        }
    }
}
