#include "gossip/history/coverage.h"

#include <string.h>

#include "gossip/state/museum.h"

bool coverage_by(const struct certificate *certificate, const struct frame *frame)
{
    const uint8_t *key = nullptr;
    size_t size = 0;

    if (!certificate->limit.is_set)
        return true;
    if (frame->kind != GOSSIP_EVENT_APPLICATION)
        return frame->kind == GOSSIP_EVENT_CONTEXT || frame->kind == GOSSIP_EVENT_EPOCH_OPEN ||
               frame->kind == GOSSIP_EVENT_LEAVE;
    if (!key_field_find(frame, &key, &size))
        size = 0;
    return limit_allows(&certificate->limit, key, size);
}

bool coverage_by_any(const struct gossip_node *node, const uint8_t *key, const struct frame *frame)
{
    const struct certificate *known = &node->identity->certificate;
    const struct signed_record *record;
    struct certificate other;
    uint32_t peer;

    if (!node->standing.knows_limited || MUSEUM(TRUST_WRITER))
        return true;
    peer = peers_find_key(&node->peers, key);
    if (peer != NO_PEER && !coverage_is_limited(node->peers.items[peer]))
        return true;
    if (peer != NO_PEER)
        known = &node->peers.items[peer]->certificate;
    if (memcmp(known->key, key, GOSSIP_KEY_SIZE) == 0 && coverage_by(known, frame))
        return true;
    for (size_t i = 0; (record = records_next_about(&node->records, GOSSIP_SIGNED_CERTIFICATE, key,
                                                    &i)) != nullptr;) {
        if (record_certificate(node->crypto, record, &other) &&
            memcmp(other.key, key, GOSSIP_KEY_SIZE) == 0 && coverage_by(&other, frame))
            return true;
    }
    return false;
}

bool coverage_may_write(const struct gossip_node *node, const char *key)
{
    return MUSEUM(EXPIRE_ANY) ||
           limit_allows(&node->identity->certificate.limit, key, key == nullptr ? 0 : strlen(key));
}

void coverage_note(struct gossip_node *node, struct peer *peer,
                   const struct certificate *certificate)
{
    node->standing.knows_limited |= certificate->limit.is_set;
    if (peer != nullptr) {
        peer->has_unlimited |= !certificate->limit.is_set;
        if (!peer->has_overstepped)
            return;
        peer->has_overstepped = false;
    }
    for (size_t i = 0; i < node->authors.count && node->standing.knows_limited; i++) {
        if (memcmp(node->authors.items[i]->stored.key, certificate->key, GOSSIP_KEY_SIZE) == 0)
            node->authors.items[i]->refused = 0;
    }
}

void coverage_note_refusal(struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE])
{
    uint32_t peer = peers_find_key(&node->peers, key);

    if (peer != NO_PEER)
        node->peers.items[peer]->has_overstepped = true;
}
