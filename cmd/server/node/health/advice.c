#include "cmd/server/node/health/advice.h"

#include <stdio.h>
#include <string.h>

#include "gossip/base/explanation.h"
#include "gossip/library/admin/evict.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"
#include "transport/address.h"

constexpr int KEY_BYTES = 8;

static void add_directory(const struct subject *subject, struct text *text)
{
    if (subject->home)
        text_print(text, " --dir %s", shell_word(subject->home->path).text);
}

static void add_argument(const struct subject *subject, const struct gossip_peer *peer,
                         struct text *text)
{
    size_t namesakes = strcmp(peer->name, gossip_identity_name(subject->identity)) == 0;
    struct gossip_peer other;

    for (size_t i = 0; host_peer(subject->gossip, i, &other) == GOSSIP_OK; i++)
        namesakes += strcmp(other.name, peer->name) == 0;
    if (namesakes > 1 || *peer->name == '-')
        text_add_hex(text, peer->key, KEY_BYTES);
    else
        text_add(text, peer->name);
}

static void add_removal(const struct subject *subject, const struct gossip_peer *peer,
                        struct text *text)
{
    if (node_status(subject->gossip).is_minority) {
        text_add(text, "remove it at a node that hears most members");
        return;
    }
    if (!subject_holds_cluster_key(subject) &&
        remove_check(subject->gossip, peer->key, nullptr) != GOSSIP_OK) {
        text_add(text, "remove it at the node that holds cluster.key");
        return;
    }
    text_add(text, "run `gossip remove ");
    add_argument(subject, peer, text);
    add_directory(subject, text);
    text_add(text, "`");
}

static bool takes(const char **step, const char *mark)
{
    if (strncmp(*step, mark, strlen(mark)) != 0)
        return false;
    *step += strlen(mark);
    return true;
}

void advice_write_address(const struct gossip_address *address,
                          char ret_text[GOSSIP_ADDRESS_TEXT_MAX])
{
    if (address_is_stream(address))
        snprintf(ret_text, GOSSIP_ADDRESS_TEXT_MAX, "the other end of a WebSocket");
    else
        gossip_address_to_text(address, ret_text);
}

void advice_add(const struct subject *subject, const char *step, size_t index,
                struct text *ret_text)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX] = "its address";
    struct gossip_peer peer = {};
    bool has_peer = host_peer(subject->gossip, index, &peer) == GOSSIP_OK;

    if (peer.address.port != 0)
        advice_write_address(&peer.address, address);
    while (*step) {
        if (takes(&step, "{dir}"))
            add_directory(subject, ret_text);
        else if (takes(&step, "{name}"))
            text_add(ret_text, has_peer ? peer.name : "this node");
        else if (takes(&step, "{lan}"))
            text_add(ret_text,
                     subject->has_lan
                         ? "let the firewalls pass the broadcasts of --lan, at UDP port 17001"
                         : "use --lan at all nodes");
        else if (takes(&step, "{address}"))
            text_add(ret_text, address);
        else if (has_peer && takes(&step, "{member}"))
            add_argument(subject, &peer, ret_text);
        else if (has_peer && takes(&step, "{remove}"))
            add_removal(subject, &peer, ret_text);
        else
            text_add_char(ret_text, *step++);
    }
}
