#include "gossip/format/salvaged.h"

static const char name[] = "entry";

bool salvaged_write(enum salvaged_kind kind, const struct gossip_entry *entry, struct writer *bytes,
                    struct gossip_record *ret_record)
{
    bytes->size = 0;
    writer_reserve(bytes, 1 + 4 + 2 + entry->key_size + entry->value_size);
    write_fixed(bytes, kind, 1);
    write_fixed(bytes, entry->space, 4);
    write_fixed(bytes, entry->key_size, 2);
    write_bytes(bytes, entry->key, entry->key_size);
    write_bytes(bytes, entry->value, entry->value_size);
    *ret_record = (struct gossip_record){
        .kind = GOSSIP_RECORD_META,
        .as.meta = {.name = name, .bytes = bytes->data, .size = bytes->size}};
    return !bytes->failed;
}

bool salvaged_read(const struct gossip_meta_record *meta, enum salvaged_kind *ret_kind,
                   struct gossip_entry *ret_entry)
{
    struct reader bytes = {meta->bytes, meta->size, 0, false};

    if (meta->bytes == nullptr || strcmp(meta->name, name) != 0)
        return false;
    *ret_kind = (enum salvaged_kind)read_fixed(&bytes, 1);
    ret_entry->space = (uint32_t)read_fixed(&bytes, 4);
    ret_entry->key_size = (size_t)read_fixed(&bytes, 2);
    ret_entry->key = read_bytes(&bytes, ret_entry->key_size);
    ret_entry->value_size = bytes.size - bytes.offset;
    ret_entry->value = read_bytes(&bytes, ret_entry->value_size);
    return !bytes.failed && *ret_kind <= SALVAGED_LISTED && ret_entry->key_size > 0 &&
           ret_entry->key_size <= SALVAGED_KEY_MAX && ret_entry->value_size <= SALVAGED_VALUE_MAX;
}
