#include "gossip/floors/anchor.h"

#include <stdlib.h>

#include "gossip/members/members.h"

void anchor_write(const struct gossip_node *node, const struct floor_marks *marks,
                  const struct author *author, const struct base *base,
                  const struct gossip_vclock *context, const struct excerpt *last,
                  const uint8_t *mentions, struct writer *blob)
{
    const struct certificate *certificate = members_certificate(node, author->stored.key);
    size_t size = certificate == nullptr ? 0 : certificate->size;
    struct writer own = {};

    for (size_t i = 0; mentions == nullptr && i < context->count; i++) {
        writer_reserve(&own, PAGE_MENTION_SIZE);
        write_bytes(&own, node->authors.ids[mentions_get(&node->authors, author, i)],
                    GOSSIP_ID_SIZE);
        write_fixed(&own, gossip_vclock_get(context, mentions_get(&node->authors, author, i)), 8);
    }
    writer_reserve(blob, 5 * VARINT_MAX_SIZE + size);
    write_varint(blob, author->stored.number);
    write_varint(blob, marks->taken);
    write_varint(blob, marks->passed);
    write_varint(blob, marks->side);
    write_varint(blob, size);
    if (certificate != nullptr)
        write_bytes(blob, certificate->bytes, size);
    if (own.failed)
        blob->failed = true;
    else
        page_add_author(
            blob, &(struct page_author){.key = author->stored.key,
                                        .epoch = author->stored.epoch,
                                        .last = *last,
                                        .is_first_epoch = base->is_first_epoch,
                                        .unsealed_size = base->chain.unsealed_size,
                                        .mention_count = context->count,
                                        .mentions = mentions == nullptr ? own.data : mentions});
    free(own.data);
}

bool anchor_read(const uint8_t *bytes, size_t size, struct anchor *ret_anchor)
{
    struct reader reader = {bytes, size, 0, false};
    struct page_item item;

    ret_anchor->number = read_varint(&reader);
    ret_anchor->taken = read_varint(&reader);
    ret_anchor->passed = read_varint(&reader);
    ret_anchor->side = read_varint(&reader);
    ret_anchor->certificate.size = (size_t)read_varint(&reader);
    ret_anchor->certificate.data = read_bytes(&reader, ret_anchor->certificate.size);
    return page_next(&reader, &item) && reader.offset == size &&
           ret_anchor->side <= 1 + SIDE_PATCHED && item.kind == PAGE_AUTHOR &&
           page_read_author(&item, &ret_anchor->shown) && ret_anchor->shown.last.seq > 0;
}
