#include "gossip/format/archive.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/typed.h"

static const uint8_t magic[ARCHIVE_MAGIC_SIZE] = {'g', 's', 'p', 'a', 'r', 'c', 'h', '1'};
/* An archive that has a floor begins so. */
static const uint8_t pruned_magic[ARCHIVE_MAGIC_SIZE] = {'g', 's', 'p', 'a', 'r', 'c', 'h', '2'};

/* The checksum of each block covers that of the block before. So no block can be left out, moved or
 * added. */
static void hash_next(const struct gossip_crypto *crypto, uint8_t hash[GOSSIP_HASH_SIZE],
                      const uint8_t *bytes, size_t size)
{
    const struct gossip_piece pieces[] = {{GOSSIP_DOMAIN_ARCHIVE, sizeof(GOSSIP_DOMAIN_ARCHIVE)},
                                          {hash, GOSSIP_HASH_SIZE},
                                          {bytes, size}};
    uint8_t next[GOSSIP_HASH_SIZE];

    crypto->hash(next, pieces, 3);
    memcpy(hash, next, sizeof(next));
}

/* What an exporter signs, in the form of a record: a type, the checksum before the end, and the
 * signer's part of the end. */
constexpr int STATEMENT_HEAD = 1 + GOSSIP_HASH_SIZE;
constexpr int SIGNED_END = ARCHIVE_SIGNER_SIZE + GOSSIP_SIGNATURE_SIZE;

/* ---- Writing. ---- */

unsigned archive_next_pass(unsigned pass, size_t renewals)
{
    return pass >= renewals && pass < PASS_CERTIFICATES ? PASS_CERTIFICATES : pass + 1;
}

unsigned archive_pass(const struct gossip_crypto *crypto, const uint8_t *record, size_t size)
{
    struct certificate certificate;
    struct renewal renewal;

    if (renewal_read(crypto, record, size, &renewal))
        return renewal.generation;
    if (size == 0 || record[0] != GOSSIP_SIGNED_CERTIFICATE)
        return PASS_REST;
    return certificate_read(crypto, record, size, &certificate) && certificate.has_issuer
               ? PASS_ADMITTED
               : PASS_CERTIFICATES;
}

static int begin_bytes(struct archive_writer *writer, size_t size, struct writer *ret_bytes)
{
    if (writer->capacity < size) {
        uint8_t *bytes = realloc(writer->bytes, size);

        if (bytes == nullptr)
            return GOSSIP_ERR_NOMEM;
        writer->bytes = bytes;
        writer->capacity = size;
    }
    *ret_bytes = (struct writer){writer->bytes, size, 0, false};
    return GOSSIP_OK;
}

static int begin_block(struct archive_writer *writer, enum archive_kind kind, size_t size,
                       struct writer *ret_bytes)
{
    int error = begin_bytes(writer, ARCHIVE_BLOCK_HEAD + size + GOSSIP_HASH_SIZE, ret_bytes);

    if (error < 0)
        return error;
    write_fixed(ret_bytes, kind, 1);
    write_fixed(ret_bytes, size, 4);
    return GOSSIP_OK;
}

static void end_block(struct archive_writer *writer, struct writer *bytes)
{
    hash_next(writer->crypto, writer->hash, writer->bytes, bytes->size);
    write_bytes(bytes, writer->hash, GOSSIP_HASH_SIZE);
    assert(!bytes->failed);
    writer->size = bytes->size;
}

static int write_header(struct archive_writer *writer, const uint8_t *start,
                        const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE])
{
    struct writer bytes;
    int error;

    *writer = (struct archive_writer){.crypto = crypto};
    error = begin_bytes(writer, ARCHIVE_HEADER_SIZE, &bytes);
    if (error < 0)
        return error;
    write_bytes(&bytes, start, ARCHIVE_MAGIC_SIZE);
    write_bytes(&bytes, cluster, GOSSIP_KEY_SIZE);
    hash_next(crypto, writer->hash, writer->bytes, bytes.size);
    writer->size = bytes.size;
    return GOSSIP_OK;
}

int archive_write_header(struct archive_writer *writer, const struct gossip_crypto *crypto,
                         const uint8_t cluster[GOSSIP_KEY_SIZE])
{
    return write_header(writer, magic, crypto, cluster);
}

int archive_write_pruned_header(struct archive_writer *writer, const struct gossip_crypto *crypto,
                                const uint8_t cluster[GOSSIP_KEY_SIZE])
{
    return write_header(writer, pruned_magic, crypto, cluster);
}

int archive_write_item(struct archive_writer *writer, enum archive_kind kind,
                       const struct page_item *item)
{
    struct writer bytes;
    int error = begin_block(writer, kind, 1 + item->size, &bytes);

    if (error < 0)
        return error;
    write_fixed(&bytes, item->kind, 1);
    write_bytes(&bytes, item->bytes, item->size);
    end_block(writer, &bytes);
    return GOSSIP_OK;
}

int archive_write_record(struct archive_writer *writer, const uint8_t *record, size_t size)
{
    struct writer bytes;
    int error = begin_block(writer, ARCHIVE_RECORD, size, &bytes);

    if (error < 0)
        return error;
    write_bytes(&bytes, record, size);
    end_block(writer, &bytes);
    return GOSSIP_OK;
}

int archive_write_run(struct archive_writer *writer, const struct archive_run *run)
{
    enum archive_voucher voucher = run->seal != nullptr           ? ARCHIVE_SEAL
                                   : run->witness.data != nullptr ? ARCHIVE_WITNESS
                                   : run->link != nullptr         ? ARCHIVE_LINK
                                                                  : ARCHIVE_CUT;
    const size_t voucher_sizes[] = {
        [ARCHIVE_SEAL] = GOSSIP_SIGNATURE_SIZE,
        [ARCHIVE_CUT] = 0,
        [ARCHIVE_LINK] = WIRE_LINK_SIZE,
        [ARCHIVE_WITNESS] = 2 + run->witness.size,
    };
    struct writer bytes;
    int error = begin_block(writer, ARCHIVE_RUN,
                            ARCHIVE_RUN_HEAD + voucher_sizes[voucher] + run->stream.size, &bytes);

    if (error < 0)
        return error;
    write_bytes(&bytes, run->key, GOSSIP_KEY_SIZE);
    write_bytes(&bytes, run->epoch, GOSSIP_EPOCH_SIZE);
    write_fixed(&bytes, run->first, 8);
    write_fixed(&bytes, run->last, 8);
    write_bytes(&bytes, run->previous, GOSSIP_HASH_SIZE);
    write_fixed(&bytes, voucher, 1);
    if (voucher == ARCHIVE_WITNESS) {
        write_fixed(&bytes, run->witness.size, 2);
        write_bytes(&bytes, run->witness.data, run->witness.size);
    } else if (voucher != ARCHIVE_CUT) {
        write_bytes(&bytes, voucher == ARCHIVE_SEAL ? run->seal : run->link,
                    voucher_sizes[voucher]);
    }
    write_bytes(&bytes, run->stream.data, run->stream.size);
    writer->events += run->last - run->first + 1;
    end_block(writer, &bytes);
    return GOSSIP_OK;
}

int archive_write_author(struct archive_writer *writer, const uint8_t key[GOSSIP_KEY_SIZE],
                         const uint8_t epoch[GOSSIP_EPOCH_SIZE])
{
    struct writer bytes;
    int error = begin_block(writer, ARCHIVE_AUTHOR, GOSSIP_KEY_SIZE + GOSSIP_EPOCH_SIZE, &bytes);

    if (error < 0)
        return error;
    write_bytes(&bytes, key, GOSSIP_KEY_SIZE);
    write_bytes(&bytes, epoch, GOSSIP_EPOCH_SIZE);
    end_block(writer, &bytes);
    return GOSSIP_OK;
}

int archive_write_end(struct archive_writer *writer)
{
    struct writer bytes;
    int error = begin_block(writer, ARCHIVE_END, 8, &bytes);

    if (error < 0)
        return error;
    write_fixed(&bytes, writer->events, 8);
    end_block(writer, &bytes);
    return GOSSIP_OK;
}

int archive_write_signed_end(struct archive_writer *writer, const struct signer *signer,
                             bool has_all_authors)
{
    uint8_t statement[STATEMENT_HEAD + SIGNED_END] = {ARCHIVE_END,
                                                      [STATEMENT_HEAD] = has_all_authors};
    struct writer bytes;
    int error = begin_block(writer, ARCHIVE_END, 8 + SIGNED_END, &bytes);

    if (error < 0)
        return error;
    memcpy(statement + 1, writer->hash, GOSSIP_HASH_SIZE);
    memcpy(statement + STATEMENT_HEAD + 1, signer->issuer, GOSSIP_KEY_SIZE);
    record_sign(writer->crypto, GOSSIP_DOMAIN_COMPLETE, signer->cluster, statement,
                GOSSIP_HASH_SIZE + ARCHIVE_SIGNER_SIZE, signer->secret);
    write_fixed(&bytes, writer->events, 8);
    write_bytes(&bytes, statement + STATEMENT_HEAD, SIGNED_END);
    end_block(writer, &bytes);
    return GOSSIP_OK;
}

void archive_writer_clear(struct archive_writer *writer)
{
    free(writer->bytes);
    memset(writer, 0, sizeof(*writer));
}

/* ---- Reading. ---- */

constexpr int READ_ON = 2; /* The block is for the reader alone. */

int archive_fault(struct archive_reader *reader, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(reader->told->fault, sizeof(reader->told->fault), format, arguments);
    va_end(arguments);
    return GOSSIP_ERR_DAMAGED;
}

/* Reads exactly size bytes. */
static int read_all(struct archive_reader *reader, uint8_t *bytes, size_t size)
{
    size_t done = 0;

    while (done < size) {
        int count = reader->read(reader->context, bytes + done, size - done);

        if (count < 0)
            return count;
        if (count == 0)
            return archive_fault(reader, "it ends in the middle");
        done += (size_t)count;
        reader->position += (size_t)count;
    }
    return GOSSIP_OK;
}

static int make_room(struct archive_reader *reader, size_t size)
{
    uint8_t *payload = realloc(reader->payload, ARCHIVE_BLOCK_HEAD + size + GOSSIP_HASH_SIZE);

    if (payload == nullptr)
        return GOSSIP_ERR_NOMEM;
    reader->payload = payload;
    reader->payload_max = size;
    return GOSSIP_OK;
}

int archive_open(struct archive_reader *reader, const struct gossip_crypto *crypto,
                 gossip_archive_read *read, void *context, struct gossip_archive *told)
{
    uint8_t header[ARCHIVE_HEADER_SIZE];
    int error;

    *told = (struct gossip_archive){};
    *reader =
        (struct archive_reader){.crypto = crypto, .read = read, .context = context, .told = told};
    error = read_all(reader, header, sizeof(header));
    if (error < 0)
        return error;
    if (typed_compressor(header, sizeof(header)) != nullptr)
        return archive_fault(reader, ARCHIVE_COMPRESSED " %s",
                             typed_compressor(header, sizeof(header)));
    reader->is_pruned = memcmp(header, pruned_magic, sizeof(pruned_magic)) == 0;
    if (!reader->is_pruned && memcmp(header, magic, sizeof(magic)) != 0)
        return archive_fault(reader, "it is no archive of events, or of a later version");
    memcpy(told->cluster, header + ARCHIVE_MAGIC_SIZE, GOSSIP_KEY_SIZE);
    hash_next(crypto, reader->hash, header, sizeof(header));
    return make_room(reader, ARCHIVE_PAYLOAD_MAX);
}

static struct wire_bytes read_witness(struct reader *bytes)
{
    size_t size = (size_t)read_fixed(bytes, 2);

    if (size == 0 || size > PROOF_HALF_MAX)
        bytes->failed = true;
    return (struct wire_bytes){read_bytes(bytes, size), size};
}

static bool decode_run(struct reader *bytes, struct archive_run *run)
{
    uint64_t voucher;

    run->key = read_bytes(bytes, GOSSIP_KEY_SIZE);
    run->epoch = read_bytes(bytes, GOSSIP_EPOCH_SIZE);
    run->first = read_fixed(bytes, 8);
    run->last = read_fixed(bytes, 8);
    run->previous = read_bytes(bytes, GOSSIP_HASH_SIZE);
    voucher = read_fixed(bytes, 1);
    if (voucher == ARCHIVE_SEAL)
        run->seal = read_bytes(bytes, GOSSIP_SIGNATURE_SIZE);
    else if (voucher == ARCHIVE_LINK)
        run->link = read_bytes(bytes, WIRE_LINK_SIZE);
    else if (voucher == ARCHIVE_WITNESS)
        run->witness = read_witness(bytes);
    else if (voucher != ARCHIVE_CUT)
        return false;
    if (bytes->failed)
        return false;
    run->stream = (struct wire_bytes){bytes->data + bytes->offset, bytes->size - bytes->offset};
    return run->first >= 1 && run->first <= run->last && run->last <= GOSSIP_COUNTER_MAX &&
           run->stream.size > 0 && run->stream.size <= GOSSIP_RUN_SIZE_MAX;
}

static bool take_signer(struct archive_reader *reader, const uint8_t *end)
{
    uint8_t statement[STATEMENT_HEAD + SIGNED_END] = {ARCHIVE_END};

    memcpy(statement + 1, reader->hash, GOSSIP_HASH_SIZE);
    memcpy(statement + STATEMENT_HEAD, end, SIGNED_END);
    memcpy(reader->signer, end + 1, GOSSIP_KEY_SIZE);
    reader->has_all_authors = end[0] == 1;
    reader->is_signed = record_verify(reader->crypto, GOSSIP_DOMAIN_COMPLETE, reader->told->cluster,
                                      statement, sizeof(statement), reader->signer);
    return reader->is_signed;
}

static int decode_block(struct archive_reader *reader, size_t size, struct archive_block *ret_block)
{
    struct reader bytes = {reader->payload + ARCHIVE_BLOCK_HEAD, size, 0, false};
    struct archive_block block = {.kind = (enum archive_kind)reader->payload[0]};
    uint8_t beyond;
    int count;

    switch (block.kind) {
    case ARCHIVE_RECORD:
        if (size == 0 || size > GOSSIP_RECORD_MAX)
            break;
        block.record = (struct wire_bytes){bytes.data, size};
        *ret_block = block;
        return 1;
    case ARCHIVE_RUN:
        if (!decode_run(&bytes, &block.run))
            break;
        reader->events += block.run.last - block.run.first + 1;
        *ret_block = block;
        return 1;
    case ARCHIVE_AUTHOR:
        if (size != GOSSIP_KEY_SIZE + GOSSIP_EPOCH_SIZE)
            break;
        block.run.key = bytes.data;
        block.run.epoch = bytes.data + GOSSIP_KEY_SIZE;
        *ret_block = block;
        return 1;
    case ARCHIVE_FLOOR:
    case ARCHIVE_START:
        if (!reader->is_pruned || size == 0)
            break;
        block.item = (struct page_item){bytes.data[0], bytes.data + 1, size - 1};
        count = block.item.kind == PAGE_ROSTER
                    ? roster_read(block.item.bytes, block.item.size, &reader->roster)
                    : roster_unpack(&reader->roster, &block.item, &reader->unpacked);
        if (count == GOSSIP_ERR_NOMEM)
            return count;
        if (count < 0)
            break;
        if (bytes.data[0] == PAGE_ROSTER)
            return READ_ON;
        if (block.item.kind != PAGE_AUTHOR &&
            (block.kind == ARCHIVE_START ||
             (block.item.kind != PAGE_VALUE && block.item.kind != PAGE_COPY)))
            break;
        *ret_block = block;
        return 1;
    case ARCHIVE_END:
        if ((size != 8 && size != 8 + SIGNED_END) || read_fixed(&bytes, 8) != reader->events)
            break;
        if (size != 8 && !take_signer(reader, bytes.data + 8))
            return archive_fault(reader, "it is not what its exporter has signed");
        reader->ended = true;
        count = reader->read(reader->context, &beyond, 1);
        if (count != 0)
            return count < 0 ? count : archive_fault(reader, "it goes on after its end");
        return 0;
    }
    return archive_fault(reader, "the block is not of a form that is known");
}

enum stage { STAGE_CERTIFICATES, STAGE_CUTS, STAGE_AUTHORS, STAGE_KEPT, STAGE_REST };

static enum stage stage_of(const struct archive_block *block)
{
    if (block->kind == ARCHIVE_RECORD)
        return block->record.data[0] == GOSSIP_SIGNED_CERTIFICATE ||
                       block->record.data[0] == GOSSIP_SIGNED_RENEWAL
                   ? STAGE_CERTIFICATES
                   : STAGE_CUTS;
    if (block->kind == ARCHIVE_FLOOR)
        return block->item.kind == PAGE_AUTHOR ? STAGE_AUTHORS : STAGE_KEPT;
    return STAGE_REST;
}

/* A node can verify a floor only in the order of the stages. Returns 1. */
static int check_order(struct archive_reader *reader, const struct archive_block *block)
{
    enum stage stage = stage_of(block);

    if (stage < reader->stage)
        return archive_fault(reader, "the block is out of order");
    reader->stage = stage;
    return 1;
}

static int read_block(struct archive_reader *reader, struct archive_block *ret_block)
{
    uint8_t *bytes = reader->payload;
    uint8_t hash[GOSSIP_HASH_SIZE];
    size_t size;
    int error;

    if (reader->ended)
        return 0;
    reader->told->offset = reader->position;
    error = read_all(reader, bytes, ARCHIVE_BLOCK_HEAD);
    if (error < 0)
        return error;
    size = (size_t)get_fixed(bytes + 1, 4);
    if (size > (reader->is_pruned ? PAGE_MAX : ARCHIVE_PAYLOAD_MAX))
        return archive_fault(reader, "the block is larger than any may be");
    if (size > reader->payload_max && make_room(reader, size) < 0)
        return GOSSIP_ERR_NOMEM;
    bytes = reader->payload;
    error = read_all(reader, bytes + ARCHIVE_BLOCK_HEAD, size + GOSSIP_HASH_SIZE);
    if (error < 0)
        return error;
    memcpy(hash, reader->hash, sizeof(hash));
    hash_next(reader->crypto, hash, bytes, ARCHIVE_BLOCK_HEAD + size);
    if (memcmp(hash, bytes + ARCHIVE_BLOCK_HEAD + size, sizeof(hash)) != 0)
        return archive_fault(reader, "the block's checksum does not fit");
    error = decode_block(reader, size, ret_block);
    memcpy(reader->hash, hash, sizeof(hash));
    return error == 1 && reader->is_pruned ? check_order(reader, ret_block) : error;
}

int archive_next(struct archive_reader *reader, struct archive_block *ret_block)
{
    int result;

    do
        result = read_block(reader, ret_block);
    while (result == READ_ON);
    return result;
}

void archive_close(struct archive_reader *reader)
{
    roster_clear(&reader->roster);
    free(reader->unpacked.data);
    reader->unpacked = (struct writer){};
    free(reader->payload);
    reader->payload = nullptr;
}

int archive_add_body(struct writer *stream, const uint8_t *body, size_t size)
{
    stream->failed = false;
    writer_reserve(stream, VARINT_MAX_SIZE + size);
    write_varint(stream, size);
    write_bytes(stream, body, size);
    return stream->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}
