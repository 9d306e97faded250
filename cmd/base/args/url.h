/*
 * The URL of a WebSocket: ws://HOST[:PORT][/PATH] or wss://...
 */
#ifndef CMD_URL_H
#define CMD_URL_H

#include "gossip/transport.h"

constexpr int URL_MAX = 200; /* An invitation has room for that beside any one address. */

struct url {
    const char *authority; /* HOST[:PORT]. Both point into the text. */
    size_t authority_size;
    const char *path;   /* With the query, and empty if there is none. */
    bool is_link_local; /* The host is such an address in digits. */
};

/* Whether text is meant to be a URL, and not HOST:PORT. */
bool url_is_meant(const char *text);

/* Returns what is wrong with text, or NULL. The reason never repeats the text. */
const char *url_read(const char *text, struct url *ret_url);

/* The same for a URL that others get in an invitation. */
const char *url_check_for_invitation(const char *text);

/* Whether address is in 169.254.0.0/16 or fe80::/10, where clouds serve a machine's secrets. */
bool url_avoids(const struct gossip_address *address);

/* The made-up address of the node at a URL. */
struct gossip_address url_address(const char *text);

#endif
