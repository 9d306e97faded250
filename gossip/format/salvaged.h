/*
 * An entry of a damaged store's table, as a meta record. In this form it passes through programs
 * that know only records, from gossip_sqlite_salvage() to gossip_recover().
 */
#ifndef GOSSIP_SALVAGED_H
#define GOSSIP_SALVAGED_H

#include "gossip/base/bytes.h"
#include "gossip/store.h"

enum salvaged_kind {
    SALVAGED_SOUND,   /* A row as it was written. It may have been removed since. */
    SALVAGED_DAMAGED, /* A row whose checksum does not fit. */
    SALVAGED_LISTED,  /* The table's index has this key. The value is empty. */
};

constexpr int SALVAGED_KEY_MAX = 512;
constexpr int SALVAGED_VALUE_MAX = 65536;

/* The record is lent from bytes, a writer that can grow. false: there is no memory. */
bool salvaged_write(enum salvaged_kind kind, const struct gossip_entry *entry, struct writer *bytes,
                    struct gossip_record *ret_record);

/* Whether a meta record is such an entry. The entry is lent from the record. */
bool salvaged_read(const struct gossip_meta_record *meta, enum salvaged_kind *ret_kind,
                   struct gossip_entry *ret_entry);

#endif
