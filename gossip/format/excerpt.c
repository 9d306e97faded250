#include "gossip/format/excerpt.h"

#include <string.h>

constexpr int FIXED_MAX =
    GOSSIP_ID_SIZE + 3 * GOSSIP_HASH_SIZE + GOSSIP_SIGNATURE_SIZE + 3 * VARINT_MAX_SIZE;

void excerpt_write(const struct excerpt *excerpt, struct writer *writer)
{
    writer_reserve(writer, FIXED_MAX + excerpt->body_size + excerpt->link_count * PROOF_LINK_SIZE);
    write_bytes(writer, excerpt->author, GOSSIP_ID_SIZE);
    write_varint(writer, excerpt->seq);
    write_bytes(writer, excerpt->hash, GOSSIP_HASH_SIZE);
    write_bytes(writer, excerpt->previous, GOSSIP_HASH_SIZE);
    write_bytes(writer, excerpt->mentions_hash, GOSSIP_HASH_SIZE);
    write_varint(writer, 2 * excerpt->link_count + (excerpt->seal != nullptr));
    if (excerpt->seal != nullptr)
        write_bytes(writer, excerpt->seal, GOSSIP_SIGNATURE_SIZE);
    write_varint(writer, excerpt->body_size);
    write_bytes(writer, excerpt->body, excerpt->body_size);
    if (excerpt->links != nullptr)
        write_bytes(writer, excerpt->links, excerpt->link_count * PROOF_LINK_SIZE);
}

bool excerpt_read(const uint8_t *bytes, size_t size, struct excerpt *ret_excerpt)
{
    struct reader reader = {bytes, size, 0, false};
    struct excerpt excerpt = {.author = read_bytes(&reader, GOSSIP_ID_SIZE)};
    uint64_t links;
    uint64_t body_size;

    excerpt.seq = read_varint(&reader);
    excerpt.hash = read_bytes(&reader, GOSSIP_HASH_SIZE);
    excerpt.previous = read_bytes(&reader, GOSSIP_HASH_SIZE);
    excerpt.mentions_hash = read_bytes(&reader, GOSSIP_HASH_SIZE);
    links = read_varint(&reader);
    if (links % 2 == 1)
        excerpt.seal = read_bytes(&reader, GOSSIP_SIGNATURE_SIZE);
    body_size = read_varint(&reader);
    if (excerpt.seq == 0 || excerpt.seq > GOSSIP_COUNTER_MAX || body_size > GOSSIP_BODY_MAX ||
        (excerpt.seq - 1) % GOSSIP_SEAL_EVERY + links / 2 >= GOSSIP_SEAL_EVERY)
        return false;
    excerpt.link_count = (size_t)(links / 2);
    excerpt.body_size = (size_t)body_size;
    excerpt.body = read_bytes(&reader, excerpt.body_size);
    if (reader.offset < size || excerpt.seal == nullptr)
        excerpt.links = read_bytes(&reader, excerpt.link_count * PROOF_LINK_SIZE);
    if (reader.failed || reader.offset != size ||
        !frame_read(excerpt.body, excerpt.body_size, &excerpt.frame))
        return false;
    *ret_excerpt = excerpt;
    return true;
}

bool excerpt_follow(const struct gossip_crypto *crypto, const struct chain_owner *owner,
                    const struct excerpt *excerpt, uint64_t count,
                    uint8_t ret_hash[GOSSIP_HASH_SIZE])
{
    uint8_t inner[GOSSIP_HASH_SIZE];

    if (count > excerpt->link_count || (count > 0 && excerpt->links == nullptr))
        return false;
    event_inner(crypto, excerpt->mentions_hash, excerpt->body, excerpt->body_size, inner);
    event_hash(crypto, owner, excerpt->seq, excerpt->previous, (uint32_t)excerpt->body_size, inner,
               ret_hash);
    if (memcmp(ret_hash, excerpt->hash, GOSSIP_HASH_SIZE) != 0)
        return false;
    for (size_t i = 0; i < count; i++) {
        const uint8_t *link = excerpt->links + i * PROOF_LINK_SIZE;

        event_hash(crypto, owner, excerpt->seq + 1 + i, ret_hash, (uint32_t)get_fixed(link, 4),
                   link + 4, ret_hash);
    }
    return true;
}
