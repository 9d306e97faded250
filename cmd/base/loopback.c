#include "cmd/base/loopback.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "store/base/node_files.h"
#include "transport/address.h"

const char *loopback_read(const char *text, struct gossip_address *ret_address)
{
    struct address_parts parts;
    struct gossip_address address;
    const char *reason;

    if (address_parse(text, &parts, &reason) < 0)
        return reason;
    if (parts.host == ADDRESS_HOST_NAME && strcasecmp(parts.name, "localhost") == 0)
        memcpy(parts.ip, (uint8_t[16]){[10] = 0xff, [11] = 0xff, 127, 0, 0, 1}, sizeof(parts.ip));
    else if (parts.host == ADDRESS_HOST_NAME)
        return "write the address in digits, as 127.0.0.1:9464 or [::1]:9464";
    if (parts.host == ADDRESS_HOST_EMPTY)
        return "an address of this machine alone is needed, as 127.0.0.1:9464 or [::1]:9464";
    memcpy(address.ip, parts.ip, sizeof(address.ip));
    address.port = parts.port;
    if (!address_is_loopback(&address))
        return "others could reach it; only a loopback address will do, as 127.0.0.1:9464 or "
               "[::1]:9464";
    *ret_address = address;
    return nullptr;
}

/* Whether text, an address without brackets, is a loopback address. */
static bool is_loopback(int family, const char *text)
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    struct gossip_address address = {{}, 0};

    if (family == AF_INET6)
        return inet_pton(AF_INET6, text, address.ip) == 1 && address_is_loopback(&address);
    memcpy(address.ip, mapped, sizeof(mapped));
    return inet_pton(AF_INET, text, address.ip + 12) == 1 && address_is_loopback(&address);
}

bool loopback_is_host(const char *host)
{
    bool has_brackets = *host == '[';
    const char *start = host + has_brackets;
    size_t size = strcspn(start, has_brackets ? "]" : ":");
    const char *port = start + size;
    char name[64];

    if (size >= sizeof(name) || (has_brackets && *port++ != ']'))
        return false;
    if (*port && (*port != ':' || strspn(port + 1, "0123456789") != strlen(port + 1)))
        return false;
    memcpy(name, start, size);
    name[size] = '\0';
    if (has_brackets)
        return is_loopback(AF_INET6, name);
    return strcasecmp(name, "localhost") == 0 || is_loopback(AF_INET, name);
}

static bool open_socket(const union socket_address *address, socklen_t size, int *ret_socket)
{
    const int yes = 1;
    int descriptor = socket(address->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (descriptor < 0)
        return false;
    /* Allow the port even if connections of an earlier node are still in TIME_WAIT. */
    if (setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) == 0 &&
        bind(descriptor, &address->any, size) == 0 && listen(descriptor, SOMAXCONN) == 0) {
        *ret_socket = descriptor;
        return true;
    }
    int error = errno;

    close(descriptor);
    errno = error;
    return false;
}

bool loopback_lacks_address(const struct gossip_address *address)
{
    struct gossip_address any_port = *address;
    union socket_address socket_address;
    socklen_t size;
    int descriptor;

    any_port.port = 0;
    size = address_to_socket(&any_port, &socket_address);
    if (!open_socket(&socket_address, size, &descriptor))
        return errno == EADDRNOTAVAIL;
    close(descriptor);
    return false;
}

static int explain_port(const char *text, struct explanation *explanation)
{
    switch (errno) {
    case EADDRINUSE:
        return explain(explanation, GOSSIP_ERR_IN_USE,
                       "%s: another process uses the port; choose another", text);
    case EADDRNOTAVAIL:
    case EAFNOSUPPORT:
        return explain(explanation, GOSSIP_ERR_INVALID,
                       "%s: this machine does not have the address; choose another", text);
    default:
        return explain_given(explanation, "cannot listen on", text, "choose another port");
    }
}

int loopback_listen(const char *option, const struct gossip_address *address, int *ret_socket,
                    struct gossip_address *ret_address, struct explanation *explanation)
{
    char digits[GOSSIP_ADDRESS_TEXT_MAX];
    char text[2 * GOSSIP_ADDRESS_TEXT_MAX];
    union socket_address socket_address;
    socklen_t size = address_to_socket(address, &socket_address);
    int descriptor;

    gossip_address_to_text(address, digits);
    snprintf(text, sizeof(text), "%s %s", option, digits);
    if (!open_socket(&socket_address, size, &descriptor))
        return explain_port(text, explanation);
    size = sizeof(socket_address);
    if (getsockname(descriptor, &socket_address.any, &size) < 0 ||
        address_from_socket(&socket_address, size, ret_address) < 0) {
        int error = explain_port(text, explanation);

        close(descriptor);
        return error;
    }
    *ret_socket = descriptor;
    return GOSSIP_OK;
}
