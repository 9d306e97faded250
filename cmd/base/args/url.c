#include "cmd/base/args/url.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "gossip/base/crypto.h"
#include "transport/address.h"

bool url_is_meant(const char *text)
{
    return strstr(text, "://") != nullptr;
}

bool url_avoids(const struct gossip_address *address)
{
    return address_is_link_local(address) ||
           (address_is_ipv4(address) && address->ip[12] == 169 && address->ip[13] == 254);
}

/* Clients also take hosts such as 0xa9fe0001 for an IPv4 address. */
static bool is_link_local(const char *authority, const struct address_parts *parts)
{
    struct gossip_address address = {};
    char host[URL_MAX + 1];
    struct in_addr ipv4;
    size_t size = strcspn(authority, ":");

    memcpy(address.ip, parts->ip, sizeof(address.ip));
    size -= size > 0 && authority[size - 1] == '.';
    snprintf(host, sizeof(host), "%.*s", (int)size, authority);
    return inet_aton(host, &ipv4) ? ntohl(ipv4.s_addr) >> 16 == (169 << 8 | 254)
                                  : parts->host != ADDRESS_HOST_NAME && url_avoids(&address);
}

const char *url_read(const char *text, struct url *ret_url)
{
    const char *authority = strncmp(text, "ws://", 5) == 0    ? text + 5
                            : strncmp(text, "wss://", 6) == 0 ? text + 6
                                                              : nullptr;
    char with_port[URL_MAX + sizeof(":7001")];
    struct address_parts parts;
    const char *reason;
    size_t size;

    if (!authority)
        return "it must begin with wss:// or ws://";
    if (strlen(text) > URL_MAX)
        return "it has more than 200 bytes";
    for (const char *at = text; *at; at++)
        if ((unsigned char)*at <= ' ' || (unsigned char)*at >= 127 || strchr("#\\\",", *at))
            return "it has a blank, or another character that must be written with %";
    size = strcspn(authority, "/");
    if (memchr(authority, '@', size))
        return "it must not have a user or a password";
    if (memchr(authority, '%', size) || memchr(authority, '?', size))
        return "its host has a % or a ?";
    snprintf(with_port, sizeof(with_port), "%.*s%s", (int)size, authority,
             address_missing_port(authority, size));
    if (size == 0 || *authority == ':')
        return "it has no host";
    if (address_parse(with_port, &parts, &reason) < 0)
        return reason;
    if (parts.port == 0)
        return "its port is 0";
    *ret_url = (struct url){authority, size, authority + size, is_link_local(with_port, &parts)};
    return nullptr;
}

const char *url_check_for_invitation(const char *text)
{
    struct url url = {};
    const char *fault = url_read(text, &url);

    return !fault && url.is_link_local ? "it leads to a link-local address" : fault;
}

struct gossip_address url_address(const char *text)
{
    uint8_t hash[GOSSIP_HASH_SIZE];

    gossip_crypto_sodium()->hash(hash, &(struct gossip_piece){text, strlen(text)}, 1);
    return address_of_stream(hash);
}
