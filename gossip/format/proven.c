#include "gossip/format/proven.h"

#include <stdlib.h>
#include <string.h>

constexpr int BUCKETS = 4096;
constexpr int BYTES_MAX = 80 << 20; /* For a million values. */

struct proven_seal {
    struct proven_seal *next;
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    size_t count;
    /* count + 1 hashes, from the sealed event backwards. Then count links, as in an excerpt. */
    uint8_t bytes[];
};

static size_t size_of(size_t count)
{
    return sizeof(struct proven_seal) + (count + 1) * GOSSIP_HASH_SIZE + count * PROOF_LINK_SIZE;
}

void proven_clear(struct proven *proven)
{
    for (size_t i = 0; proven->buckets != nullptr && i < BUCKETS; i++) {
        for (struct proven_seal *seal = proven->buckets[i], *next; seal != nullptr; seal = next) {
            next = seal->next;
            free(seal);
        }
    }
    free(proven->buckets);
    *proven = (struct proven){};
}

static struct proven_seal **place_of(const struct proven *proven, const uint8_t *seal)
{
    struct proven_seal **place = &proven->buckets[get_fixed(seal, 4) % BUCKETS];

    while (*place != nullptr && memcmp((*place)->seal, seal, GOSSIP_SIGNATURE_SIZE) != 0)
        place = &(*place)->next;
    return place;
}

static const struct proven_seal *find(const struct proven *proven, const uint8_t *seal)
{
    return proven->buckets == nullptr ? nullptr : *place_of(proven, seal);
}

static const uint8_t *last_links(const struct proven_seal *seal, size_t count)
{
    return seal->bytes + (seal->count + 1) * GOSSIP_HASH_SIZE +
           (seal->count - count) * PROOF_LINK_SIZE;
}

const uint8_t *proven_links(const struct proven *proven, const struct excerpt *excerpt)
{
    const struct proven_seal *seal = find(proven, excerpt->seal);

    return seal == nullptr || seal->count < excerpt->link_count
               ? nullptr
               : last_links(seal, excerpt->link_count);
}

static void remember(struct proven *proven, const struct excerpt *excerpt, const void *hashes)
{
    size_t count = excerpt->link_count;
    struct proven_seal **place;
    struct proven_seal *seal;

    if (proven->buckets == nullptr)
        proven->buckets = calloc(BUCKETS, sizeof(struct proven_seal *));
    seal =
        proven->buckets == nullptr || proven->bytes > BYTES_MAX ? nullptr : malloc(size_of(count));
    if (seal == nullptr)
        return;
    place = place_of(proven, excerpt->seal);
    seal->next = *place == nullptr ? nullptr : (*place)->next;
    seal->count = count;
    memcpy(seal->seal, excerpt->seal, GOSSIP_SIGNATURE_SIZE);
    memcpy(seal->bytes, hashes, (count + 1) * GOSSIP_HASH_SIZE);
    memcpy(seal->bytes + (count + 1) * GOSSIP_HASH_SIZE, excerpt->links, count * PROOF_LINK_SIZE);
    proven->bytes += size_of(count) - (*place == nullptr ? 0 : size_of((*place)->count));
    free(*place);
    *place = seal;
}

/* Follows the links to the first event that is proven, or else to the seal. An event's hash covers
 * its owner and seq, so an equal hash proves those too. */
bool proven_check(struct proven *proven, const struct gossip_crypto *crypto,
                  const struct chain_owner *owner, const struct excerpt *excerpt)
{
    const struct proven_seal *seal = find(proven, excerpt->seal);
    uint8_t hashes[GOSSIP_SEAL_EVERY][GOSSIP_HASH_SIZE];
    size_t count = excerpt->link_count;
    size_t known = seal == nullptr ? 0 : seal->count < count ? seal->count : count;

    if (count >= GOSSIP_SEAL_EVERY || (count > 0 && excerpt->links == nullptr) ||
        !excerpt_follow(crypto, owner, excerpt, 0, hashes[count]))
        return false;
    for (size_t i = 0; i < count - known; i++) {
        const uint8_t *link = excerpt->links + i * PROOF_LINK_SIZE;

        event_hash(crypto, owner, excerpt->seq + 1 + i, hashes[count - i],
                   (uint32_t)get_fixed(link, 4), link + 4, hashes[count - i - 1]);
    }
    if (seal == nullptr
            ? !seal_verify(crypto, hashes[0], owner->key, excerpt->seal)
            : memcmp(hashes[known], seal->bytes + known * GOSSIP_HASH_SIZE, GOSSIP_HASH_SIZE) != 0)
        return false;
    if (known > 0) {
        if (memcmp(excerpt->links + (count - known) * PROOF_LINK_SIZE, last_links(seal, known),
                   known * PROOF_LINK_SIZE) != 0)
            return false;
        memcpy(hashes, seal->bytes, known * GOSSIP_HASH_SIZE);
    }
    if (count > known)
        remember(proven, excerpt, hashes);
    return true;
}
