/*
 * Archives: events in a file, with everything that is needed to verify them.
 * docs/reference/protocol.md, "Archives", draws the bytes. A reader gets the bytes of an archive in
 * pieces, from any source. It checks the checksum of each block before it shows the block. If an
 * archive is damaged, the reader reports where and how.
 */
#ifndef GOSSIP_ARCHIVE_H
#define GOSSIP_ARCHIVE_H

#include "gossip/base/bytes.h"
#include "gossip/format/certificate.h"
#include "gossip/format/event.h"
#include "gossip/format/page.h"
#include "gossip/format/proof.h"
#include "gossip/format/roster.h"
#include "gossip/format/wire.h"
#include "gossip/gossip.h"

/* Begins the fault of an archive that a user has compressed. */
#define ARCHIVE_MAGIC_START "gsparch" /* Of all versions. */
#define ARCHIVE_COMPRESSED  "it is compressed with"

enum archive_kind {
    ARCHIVE_RECORD = 1,
    ARCHIVE_RUN = 2,
    ARCHIVE_AUTHOR = 3, /* An author without events that count. Others may have seen its events. */
    ARCHIVE_END = 4,
    /* Only in an archive of a pruned store. Each is one item of a page. */
    ARCHIVE_FLOOR = 5, /* A part of the whole floor: PAGE_AUTHOR, PAGE_VALUE or PAGE_COPY. */
    ARCHIVE_START = 6, /* Without the floor: the PAGE_AUTHOR that an author's runs follow. */
};

constexpr int ARCHIVE_MAGIC_SIZE = 8;
constexpr int ARCHIVE_HEADER_SIZE = ARCHIVE_MAGIC_SIZE + GOSSIP_KEY_SIZE;
constexpr int ARCHIVE_BLOCK_HEAD = 1 + 4; /* Kind and size. */
/* Key, epoch, first, last, previous, and the kind of voucher. */
constexpr int ARCHIVE_RUN_HEAD = GOSSIP_KEY_SIZE + GOSSIP_EPOCH_SIZE + 8 + 8 + GOSSIP_HASH_SIZE + 1;
constexpr int ARCHIVE_RUN_HEAD_MAX = ARCHIVE_RUN_HEAD + 2 + PROOF_HALF_MAX;
/* In a signed end, after the number of events: whether it has all authors, and a key. */
constexpr int ARCHIVE_SIGNER_SIZE = 1 + GOSSIP_KEY_SIZE;
constexpr int ARCHIVE_PAYLOAD_MAX = ARCHIVE_RUN_HEAD_MAX + GOSSIP_RUN_SIZE_MAX;

/* What proves the last event of a run. */
enum archive_voucher {
    ARCHIVE_SEAL = 1, /* The seal of that event. */
    ARCHIVE_CUT = 2,  /* The record that cut the author after that event. */
    ARCHIVE_LINK = 3, /* That record and the link of the next event. */
    /* The rest of the chain up to a seal. */
    ARCHIVE_WITNESS = 4,
};

/* A run. Its pointers are lent. */
struct archive_run {
    const uint8_t *key;
    const uint8_t *epoch;
    uint64_t first;
    uint64_t last;
    const uint8_t *previous;
    const uint8_t *seal; /* Or NULL. */
    const uint8_t *link; /* Or NULL. */
    /* Half a proof, or empty. If there is also a link, the witness is written. */
    struct wire_bytes witness;
    struct wire_bytes stream;
};

struct archive_block {
    enum archive_kind kind;
    struct wire_bytes record; /* For ARCHIVE_RECORD. */
    struct archive_run run;   /* For ARCHIVE_RUN. For ARCHIVE_AUTHOR only key and epoch. */
    struct page_item item;    /* For ARCHIVE_FLOOR and ARCHIVE_START. */
};

/* ---- Writing: each function produces the next bytes of the archive. ---- */

struct archive_writer {
    const struct gossip_crypto *crypto;
    uint8_t hash[GOSSIP_HASH_SIZE]; /* Checksum of everything before. */
    uint64_t events;
    uint8_t *bytes; /* The next bytes, lent to the caller. */
    size_t size;
    size_t capacity;
};

/* Records are written and read in passes, so that each comes after the records that verify it: one
 * for each generation of renewals, then certificates signed by the cluster, then those signed by
 * members, then the rest. */
enum { PASS_CERTIFICATES = GOSSIP_RENEWALS_MAX + 1, PASS_ADMITTED, PASS_REST, PASSES_END };

/* The pass after this one, or after 0 the first, for records with so many renewals among them. */
unsigned archive_next_pass(unsigned pass, size_t renewals);

/* The pass of a record. */
unsigned archive_pass(const struct gossip_crypto *crypto, const uint8_t *record, size_t size);

/* All of these return NOMEM. */
int archive_write_header(struct archive_writer *writer, const struct gossip_crypto *crypto,
                         const uint8_t cluster[GOSSIP_KEY_SIZE]);
int archive_write_pruned_header(struct archive_writer *writer, const struct gossip_crypto *crypto,
                                const uint8_t cluster[GOSSIP_KEY_SIZE]);
int archive_write_item(struct archive_writer *writer, enum archive_kind kind,
                       const struct page_item *item);
int archive_write_record(struct archive_writer *writer, const uint8_t *bytes, size_t size);
int archive_write_run(struct archive_writer *writer, const struct archive_run *run);
int archive_write_author(struct archive_writer *writer, const uint8_t key[GOSSIP_KEY_SIZE],
                         const uint8_t epoch[GOSSIP_EPOCH_SIZE]);
int archive_write_end(struct archive_writer *writer);
/* An end at which a node signs all that is before. */
int archive_write_signed_end(struct archive_writer *writer, const struct signer *signer,
                             bool has_all_authors);
void archive_writer_clear(struct archive_writer *writer);

/* ---- Reading. ---- */

struct archive_reader {
    const struct gossip_crypto *crypto;
    gossip_archive_read *read;
    void *context;
    struct gossip_archive *told; /* What was read so far, and the fault if there is one. */
    uint8_t hash[GOSSIP_HASH_SIZE];
    uint64_t position;
    uint64_t events; /* Events shown so far. */
    uint8_t *payload;
    size_t payload_max;
    bool is_pruned;       /* The header says so. */
    unsigned stage;       /* Of the last block: such an archive has its blocks in a fixed order. */
    struct roster roster; /* The reader shows packed items as plain ones. */
    struct writer unpacked;
    bool ended;
    bool is_signed; /* At the end: signer has signed the archive. */
    bool has_all_authors;
    uint8_t signer[GOSSIP_KEY_SIZE];
};

/* Reads the header. told->cluster becomes the cluster of the archive. DAMAGED, IO, NOMEM. */
int archive_open(struct archive_reader *reader, const struct gossip_crypto *crypto,
                 gossip_archive_read *read, void *context, struct gossip_archive *told);

/* Shows the next block, lent until the next call. Returns 1, or 0 at the end. DAMAGED, IO, NOMEM.
 */
int archive_next(struct archive_reader *reader, struct archive_block *ret_block);
void archive_close(struct archive_reader *reader);

/* Records what is wrong with the last block. Returns DAMAGED. */
int archive_fault(struct archive_reader *reader, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Like gossip_export_open(), but only for the events of some authors. */
int archive_export(struct gossip *gossip, const uint32_t *authors, size_t count,
                   struct gossip_export **ret_export);

/* Appends an event's body to the stream of a run, which grows as with writer_reserve(). NOMEM. */
int archive_add_body(struct writer *stream, const uint8_t *body, size_t size);

#endif
