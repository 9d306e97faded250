/*
 * Linked with the command, this makes a member that abuses light pushes (together.py). Whatever
 * events it sends, it first sends as both light kinds, also to versions that do not know them:
 * altered, cut short, and as they are.
 */
#include <string.h>

#include "gossip/state/outbox.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names. */
int __real_node_send(struct gossip_node *node, uint32_t peer, enum message_kind kind,
                     const uint8_t *message, size_t size);
int __wrap_node_send(struct gossip_node *node, uint32_t peer, enum message_kind kind,
                     const uint8_t *message, size_t size);
/* NOLINTEND(bugprone-reserved-identifier) */

static int forge(struct gossip_node *node, uint32_t peer, enum message_kind kind,
                 const uint8_t *message, size_t size)
{
    uint8_t altered[GOSSIP_PLAIN_MAX];
    int error;

    memcpy(altered, message, size);
    altered[random_below(&node->random, size)] ^= 1;
    error = __real_node_send(node, peer, kind, altered, size);
    if (error >= 0)
        error = __real_node_send(node, peer, kind, message, random_below(&node->random, size));
    return error < 0 ? error : __real_node_send(node, peer, kind, message, size);
}

int __wrap_node_send(struct gossip_node *node, uint32_t peer, enum message_kind kind,
                     const uint8_t *message, size_t size)
{
    int error = GOSSIP_OK;

    if (kind == MESSAGE_PART || kind == MESSAGE_LIGHT_PUSH || kind == MESSAGE_LIGHT_PASS) {
        error = forge(node, peer, MESSAGE_LIGHT_PUSH, message, size);
        if (error >= 0)
            error = forge(node, peer, MESSAGE_LIGHT_PASS, message, size);
    }
    return error < 0 ? error : __real_node_send(node, peer, kind, message, size);
}
