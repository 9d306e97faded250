#include "gossip/format/wire.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/format/packing.h"
#include "wire.pb-c.h"

constexpr int LINK_SIZE = WIRE_LINK_SIZE;
constexpr int LINKS_MAX = GOSSIP_SEAL_EVERY; /* The next required seal is never further away. */
constexpr int ADDRESS_ENTRY_SIZE = GOSSIP_ID_SIZE + 18; /* Node id, address 16, port 2. */

/* Empty fields point here, since NULL means an absent field. */
static const uint8_t nothing[1];

/* Takes a required field of a fixed length. */
static bool take_fixed(const ProtobufCBinaryData *field, size_t size, const uint8_t **ret_data)
{
    if (field->len != size)
        return false;
    *ret_data = field->data;
    return true;
}

/* Takes an optional field of a fixed length. */
static bool take_optional_fixed(protobuf_c_boolean present, const ProtobufCBinaryData *field,
                                size_t size, const uint8_t **ret_data)
{
    *ret_data = nullptr;
    return !present || take_fixed(field, size, ret_data);
}

static struct wire_bytes take_bytes(const ProtobufCBinaryData *field)
{
    return (struct wire_bytes){field->len == 0 ? nothing : field->data, field->len};
}

static struct wire_bytes take_optional_bytes(protobuf_c_boolean present,
                                             const ProtobufCBinaryData *field)
{
    return present ? take_bytes(field) : (struct wire_bytes){nullptr, 0};
}

/* protobuf-c wants a pointer to non-const bytes, but does not change them when it packs. */
static ProtobufCBinaryData give(const uint8_t *data, size_t size)
{
    return (ProtobufCBinaryData){size, (uint8_t *)(uintptr_t)data};
}

static ProtobufCBinaryData give_fixed(const uint8_t *data, size_t size)
{
    assert(data != nullptr);
    return give(data, size);
}

static ProtobufCBinaryData give_bytes(const struct wire_bytes *bytes)
{
    assert(bytes->data != nullptr || bytes->size == 0);
    return give(bytes->data, bytes->size);
}

/* From here to proof_is_valid(): checks beyond fixed lengths. Decoding refuses messages that fail
 * them; encoding asserts them. */
static bool is_multiple(const struct wire_bytes *bytes, size_t size)
{
    return bytes->size % size == 0;
}

static bool is_seq(uint64_t seq)
{
    return seq >= 1 && seq <= GOSSIP_COUNTER_MAX;
}

static bool is_range(uint64_t first, uint64_t last)
{
    return is_seq(first) && first <= last && last <= GOSSIP_COUNTER_MAX;
}

/* Whether data at offset lies within size bytes, and size is at most size_max. */
static bool is_slice(uint32_t size, size_t size_max, uint32_t offset, const struct wire_bytes *data)
{
    return size <= size_max && data->size >= 1 && offset <= size && data->size <= size - offset;
}

static bool digest_is_valid(const struct wire_digest *digest)
{
    return digest->step >= 1 && digest->step <= 3 &&
           (!digest->records.present || is_multiple(&digest->records.entries, GOSSIP_ID_SIZE));
}

static bool run_part_is_valid(const struct wire_run_part *run)
{
    return is_range(run->first, run->last) &&
           is_slice(run->size, GOSSIP_RUN_SIZE_MAX, run->offset, &run->data) &&
           (run->previous != nullptr) == (run->offset == 0) &&
           ((run->seal == nullptr && run->link == nullptr) ||
            run->offset + run->data.size == run->size) &&
           (run->seal == nullptr || run->link == nullptr);
}

static bool record_part_is_valid(const struct wire_record_part *record)
{
    return is_slice(record->size, GOSSIP_RECORD_MAX, record->offset, &record->data);
}

static bool part_is_valid(const struct wire_part *part)
{
    if (part->run.present + part->record.present + part->has_introduction > 1)
        return false;
    if (part->has_request && part->count == 0 &&
        (part->index != 0 || part->run.present || part->record.present || part->has_introduction))
        return false;
    if (part->has_request && part->count > 0 && part->index >= part->count)
        return false;
    return (!part->run.present || run_part_is_valid(&part->run)) &&
           (!part->record.present || record_part_is_valid(&part->record));
}

static bool addresses_are_valid(const struct wire_addresses *addresses)
{
    return is_multiple(&addresses->ask, GOSSIP_ID_SIZE) &&
           is_multiple(&addresses->entries, ADDRESS_ENTRY_SIZE);
}

static bool hashes_ask_is_valid(const struct wire_hashes_ask *ask)
{
    return ask->seqs.size >= 8 && ask->seqs.size <= GOSSIP_HASHES_MAX * 8 &&
           is_multiple(&ask->seqs, 8) && (!ask->branch || ask->seqs.size == 8);
}

static bool hashes_are_valid(const struct wire_hashes *hashes)
{
    return hashes->have <= GOSSIP_COUNTER_MAX &&
           hashes->entries.size <= GOSSIP_HASHES_MAX * WIRE_HASHES_ENTRY_SIZE &&
           is_multiple(&hashes->entries, WIRE_HASHES_ENTRY_SIZE) &&
           (hashes->boot.data == nullptr || hashes->boot.size > 1 + GOSSIP_SIGNATURE_SIZE);
}

static bool spread_is_valid(const struct wire_spread *spread)
{
    return is_multiple(&spread->hears, GOSSIP_ID_SIZE) &&
           is_multiple(&spread->misses, GOSSIP_ID_SIZE) &&
           spread->hears.size <= GOSSIP_SPREAD_IDS * GOSSIP_ID_SIZE &&
           spread->misses.size <= GOSSIP_SPREAD_IDS * GOSSIP_ID_SIZE &&
           (spread->hears.data == nullptr || spread->misses.data == nullptr);
}

static bool tree_is_valid(const struct wire_tree *tree)
{
    return (tree->ranges.data == nullptr) == (tree->ranges.size == 0) &&
           (tree->authors.data == nullptr) == (tree->authors.size == 0) &&
           (tree->ranges.data != nullptr || tree->authors.data != nullptr);
}

/* The first generation is not written, and a record has an issuer or a generation. */
static bool generation_is_valid(bool is_present, uint32_t generation, bool has_issuer)
{
    return !is_present || (generation >= 1 && generation <= GOSSIP_RENEWALS_MAX && !has_issuer);
}

static bool certificate_is_valid(const struct wire_certificate *certificate)
{
    return certificate->name.size >= 1 && certificate->name.size <= GOSSIP_NAME_MAX;
}

static bool eviction_is_valid(const struct wire_eviction *eviction)
{
    for (size_t i = 0; i < eviction->last_count; i++) {
        if (!is_seq(eviction->last[i].seq))
            return false;
        if (i > 0 &&
            memcmp(eviction->last[i - 1].epoch, eviction->last[i].epoch, GOSSIP_EPOCH_SIZE) >= 0)
            return false;
    }
    return eviction->span == nullptr ||
           (eviction->last_count > 0 &&
            memcmp(eviction->span, eviction->last[0].epoch, GOSSIP_EPOCH_SIZE) <= 0 &&
            memcmp(eviction->last[eviction->last_count - 1].epoch,
                   eviction->span + GOSSIP_EPOCH_SIZE, GOSSIP_EPOCH_SIZE) <= 0);
}

static bool branch_is_valid(const struct wire_branch *branch)
{
    return branch->links.size >= LINK_SIZE && branch->links.size <= LINKS_MAX * LINK_SIZE &&
           is_multiple(&branch->links, LINK_SIZE);
}

static bool proof_is_valid(const struct wire_proof *proof)
{
    return is_seq(proof->seq) && branch_is_valid(&proof->a) && branch_is_valid(&proof->b);
}

bool wire_decode_hello(struct wire_arena *arena, const uint8_t *data, size_t size,
                       struct wire_hello *ret_hello)
{
    const Gossip__Wire__Hello *message =
        message_unpack(arena, &gossip__wire__hello__descriptor, data, size);
    struct wire_hello hello;

    if (message == nullptr)
        return false;
    hello = (struct wire_hello){
        .certificate = take_bytes(&message->certificate),
        .issuer = take_optional_bytes(message->has_issuer, &message->issuer),
        .boot_count = message->boot_count,
        .boot_id = message->boot_id,
        .has_counter = message->has_counter,
        .counter = message->counter,
    };
    if (!take_fixed(&message->nonce, GOSSIP_NONCE_SIZE, &hello.nonce) ||
        !take_optional_fixed(message->has_echo, &message->echo, GOSSIP_NONCE_SIZE, &hello.echo) ||
        !take_optional_fixed(message->has_token, &message->token, GOSSIP_TOKEN_SIZE, &hello.token))
        return false;
    *ret_hello = hello;
    return true;
}

size_t wire_encode_hello(const struct wire_hello *hello, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Hello message = GOSSIP__WIRE__HELLO__INIT;

    message.certificate = give_bytes(&hello->certificate);
    message.has_issuer = hello->issuer.data != nullptr;
    message.issuer = give_bytes(&hello->issuer);
    message.boot_count = hello->boot_count;
    message.boot_id = hello->boot_id;
    message.nonce = give_fixed(hello->nonce, GOSSIP_NONCE_SIZE);
    message.has_echo = hello->echo != nullptr;
    message.echo = give(hello->echo, GOSSIP_NONCE_SIZE);
    message.has_token = hello->token != nullptr;
    message.token = give(hello->token, GOSSIP_TOKEN_SIZE);
    message.has_counter = hello->has_counter;
    message.counter = hello->counter;
    return message_pack(&message.base, buffer, capacity);
}

/* Authors and records use the same list format; only the name of the entries field differs. */
static bool take_list(protobuf_c_boolean has_first, const ProtobufCBinaryData *first,
                      protobuf_c_boolean has_last, const ProtobufCBinaryData *last,
                      const ProtobufCBinaryData *entries, struct wire_list *ret_list)
{
    ret_list->present = true;
    ret_list->entries = take_bytes(entries);
    return take_optional_fixed(has_first, first, GOSSIP_ID_SIZE, &ret_list->first) &&
           take_optional_fixed(has_last, last, GOSSIP_ID_SIZE, &ret_list->last);
}

bool wire_decode_digest(struct wire_arena *arena, const uint8_t *data, size_t size,
                        struct wire_digest *ret_digest)
{
    const Gossip__Wire__Digest *message =
        message_unpack(arena, &gossip__wire__digest__descriptor, data, size);
    const Gossip__Wire__AuthorList *authors;
    const Gossip__Wire__RecordList *records;
    struct wire_digest digest;

    if (message == nullptr)
        return false;
    authors = message->authors;
    records = message->records;
    digest = (struct wire_digest){.step = message->step};
    if (!take_fixed(&message->exchange, GOSSIP_NONCE_SIZE, &digest.exchange) ||
        !take_fixed(&message->root, 16, &digest.root) ||
        !take_fixed(&message->records_root, GOSSIP_SHORT_HASH_SIZE, &digest.records_root) ||
        !take_optional_fixed(message->has_token, &message->token, GOSSIP_TOKEN_SIZE, &digest.token))
        return false;
    if (authors != nullptr && !take_list(authors->has_first, &authors->first, authors->has_last,
                                         &authors->last, &authors->entries, &digest.authors))
        return false;
    if (records != nullptr && !take_list(records->has_first, &records->first, records->has_last,
                                         &records->last, &records->ids, &digest.records))
        return false;
    if (!digest_is_valid(&digest))
        return false;
    *ret_digest = digest;
    return true;
}

size_t wire_encode_digest(const struct wire_digest *digest, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Digest message = GOSSIP__WIRE__DIGEST__INIT;
    Gossip__Wire__AuthorList authors = GOSSIP__WIRE__AUTHOR_LIST__INIT;
    Gossip__Wire__RecordList records = GOSSIP__WIRE__RECORD_LIST__INIT;

    assert(digest_is_valid(digest));
    message.exchange = give_fixed(digest->exchange, GOSSIP_NONCE_SIZE);
    message.step = digest->step;
    message.root = give_fixed(digest->root, 16);
    message.records_root = give_fixed(digest->records_root, GOSSIP_SHORT_HASH_SIZE);
    message.has_token = digest->token != nullptr;
    message.token = give(digest->token, GOSSIP_TOKEN_SIZE);
    if (digest->authors.present) {
        authors.has_first = digest->authors.first != nullptr;
        authors.first = give(digest->authors.first, GOSSIP_ID_SIZE);
        authors.has_last = digest->authors.last != nullptr;
        authors.last = give(digest->authors.last, GOSSIP_ID_SIZE);
        authors.entries = give_bytes(&digest->authors.entries);
        message.authors = &authors;
    }
    if (digest->records.present) {
        records.has_first = digest->records.first != nullptr;
        records.first = give(digest->records.first, GOSSIP_ID_SIZE);
        records.has_last = digest->records.last != nullptr;
        records.last = give(digest->records.last, GOSSIP_ID_SIZE);
        records.ids = give_bytes(&digest->records.entries);
        message.records = &records;
    }
    return message_pack(&message.base, buffer, capacity);
}

static bool take_want(const Gossip__Wire__Want *message, struct wire_want *ret_want)
{
    if (message->n_gaps > GOSSIP_GAPS_MAX ||
        !take_fixed(&message->author, GOSSIP_ID_SIZE, &ret_want->author))
        return false;
    ret_want->first = message->first;
    ret_want->last = message->last;
    ret_want->gap_count = message->n_gaps;
    for (size_t i = 0; i < message->n_gaps; i++)
        ret_want->gaps[i] = (struct wire_gap){message->gaps[i]->offset, message->gaps[i]->size};
    return is_range(ret_want->first, ret_want->last);
}

bool wire_decode_pull(struct wire_arena *arena, const uint8_t *data, size_t size,
                      struct wire_pull *ret_pull)
{
    const Gossip__Wire__Pull *message =
        message_unpack(arena, &gossip__wire__pull__descriptor, data, size);
    struct wire_pull pull;

    if (message == nullptr || message->n_wants > GOSSIP_WANTS_MAX)
        return false;
    pull = (struct wire_pull){
        .request = message->request,
        .events = message->events,
        .size = message->size,
        .want_count = message->n_wants,
        .records = take_optional_bytes(message->has_records, &message->records),
    };
    for (size_t i = 0; i < pull.want_count; i++)
        if (!take_want(message->wants[i], &pull.wants[i]))
            return false;
    if (!is_multiple(&pull.records, GOSSIP_ID_SIZE))
        return false;
    *ret_pull = pull;
    return true;
}

struct want_room {
    Gossip__Wire__Want message;
    Gossip__Wire__Gap gaps[GOSSIP_GAPS_MAX];
    Gossip__Wire__Gap *gap_list[GOSSIP_GAPS_MAX];
};

static void give_want(const struct wire_want *want, struct want_room *room)
{
    assert(want->gap_count <= GOSSIP_GAPS_MAX && is_range(want->first, want->last));
    gossip__wire__want__init(&room->message);
    room->message.author = give_fixed(want->author, GOSSIP_ID_SIZE);
    room->message.first = want->first;
    room->message.last = want->last;
    room->message.n_gaps = want->gap_count;
    room->message.gaps = room->gap_list;
    for (size_t i = 0; i < want->gap_count; i++) {
        gossip__wire__gap__init(&room->gaps[i]);
        room->gaps[i].offset = want->gaps[i].offset;
        room->gaps[i].size = want->gaps[i].size;
        room->gap_list[i] = &room->gaps[i];
    }
}

size_t wire_encode_pull(const struct wire_pull *pull, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Pull message = GOSSIP__WIRE__PULL__INIT;
    struct want_room rooms[GOSSIP_WANTS_MAX];
    Gossip__Wire__Want *wants[GOSSIP_WANTS_MAX];

    assert(pull->want_count <= GOSSIP_WANTS_MAX && is_multiple(&pull->records, GOSSIP_ID_SIZE));
    message.request = pull->request;
    message.events = pull->events;
    message.size = pull->size;
    message.n_wants = pull->want_count;
    message.wants = wants;
    for (size_t i = 0; i < pull->want_count; i++) {
        give_want(&pull->wants[i], &rooms[i]);
        wants[i] = &rooms[i].message;
    }
    message.has_records = pull->records.data != nullptr;
    message.records = give_bytes(&pull->records);
    return message_pack(&message.base, buffer, capacity);
}

static bool take_introduction(const Gossip__Wire__Introduction *message,
                              struct wire_introduction *ret_introduction)
{
    ret_introduction->certificate = take_bytes(&message->certificate);
    ret_introduction->issuer = take_optional_bytes(message->has_issuer, &message->issuer);
    return take_fixed(&message->key, GOSSIP_KEY_SIZE, &ret_introduction->key) &&
           take_fixed(&message->epoch, GOSSIP_EPOCH_SIZE, &ret_introduction->epoch);
}

static bool take_run(const Gossip__Wire__RunPart *message, struct wire_run_part *ret_run)
{
    ret_run->present = true;
    ret_run->first = message->first;
    ret_run->last = message->last;
    ret_run->size = message->size;
    ret_run->offset = message->offset;
    ret_run->data = take_bytes(&message->data);
    ret_run->has_introduction = message->introduction != nullptr;
    return take_fixed(&message->author, GOSSIP_ID_SIZE, &ret_run->author) &&
           take_optional_fixed(message->has_previous, &message->previous, GOSSIP_HASH_SIZE,
                               &ret_run->previous) &&
           take_optional_fixed(message->has_seal, &message->seal, GOSSIP_SIGNATURE_SIZE,
                               &ret_run->seal) &&
           take_optional_fixed(message->has_link, &message->link, WIRE_LINK_SIZE, &ret_run->link) &&
           (message->introduction == nullptr ||
            take_introduction(message->introduction, &ret_run->introduction));
}

static bool take_record(const Gossip__Wire__RecordPart *message,
                        struct wire_record_part *ret_record)
{
    ret_record->present = true;
    ret_record->size = message->size;
    ret_record->offset = message->offset;
    ret_record->data = take_bytes(&message->data);
    return take_fixed(&message->id, GOSSIP_ID_SIZE, &ret_record->id);
}

bool wire_decode_part(struct wire_arena *arena, const uint8_t *data, size_t size,
                      struct wire_part *ret_part)
{
    const Gossip__Wire__Part *message =
        message_unpack(arena, &gossip__wire__part__descriptor, data, size);
    struct wire_part part;

    if (message == nullptr || message->has_index != message->has_request ||
        message->has_count != message->has_request)
        return false;
    /* false is written by leaving the field out. So each message has only one form. */
    if (message->has_more && !message->more)
        return false;
    part = (struct wire_part){
        .has_request = message->has_request,
        .request = message->request,
        .index = message->index,
        .count = message->count,
        .more = message->more,
        .has_introduction = message->introduction != nullptr,
    };
    if ((message->run != nullptr && !take_run(message->run, &part.run)) ||
        (message->record != nullptr && !take_record(message->record, &part.record)) ||
        (message->introduction != nullptr &&
         !take_introduction(message->introduction, &part.introduction)) ||
        !part_is_valid(&part))
        return false;
    *ret_part = part;
    return true;
}

static void give_introduction(const struct wire_introduction *introduction,
                              Gossip__Wire__Introduction *message)
{
    message->key = give_fixed(introduction->key, GOSSIP_KEY_SIZE);
    message->epoch = give_fixed(introduction->epoch, GOSSIP_EPOCH_SIZE);
    message->certificate = give_bytes(&introduction->certificate);
    message->has_issuer = introduction->issuer.data != nullptr;
    message->issuer = give_bytes(&introduction->issuer);
}

static void give_run(const struct wire_run_part *run, Gossip__Wire__RunPart *message)
{
    message->author = give_fixed(run->author, GOSSIP_ID_SIZE);
    message->first = run->first;
    message->last = run->last;
    message->size = run->size;
    message->offset = run->offset;
    message->has_previous = run->previous != nullptr;
    message->previous = give(run->previous, GOSSIP_HASH_SIZE);
    message->data = give_bytes(&run->data);
    message->has_seal = run->seal != nullptr;
    message->seal = give(run->seal, GOSSIP_SIGNATURE_SIZE);
    message->has_link = run->link != nullptr;
    message->link = give(run->link, WIRE_LINK_SIZE);
}

size_t wire_encode_part(const struct wire_part *part, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Part message = GOSSIP__WIRE__PART__INIT;
    Gossip__Wire__RunPart run = GOSSIP__WIRE__RUN_PART__INIT;
    Gossip__Wire__Introduction introduction = GOSSIP__WIRE__INTRODUCTION__INIT;
    Gossip__Wire__RecordPart record = GOSSIP__WIRE__RECORD_PART__INIT;

    assert(part_is_valid(part));
    message.has_request = message.has_index = message.has_count = part->has_request;
    message.request = part->request;
    message.index = part->index;
    message.count = part->count;
    message.has_more = message.more = part->more;
    if (part->run.present) {
        give_run(&part->run, &run);
        message.run = &run;
        if (part->run.has_introduction) {
            give_introduction(&part->run.introduction, &introduction);
            run.introduction = &introduction;
        }
    }
    if (part->record.present) {
        record.id = give_fixed(part->record.id, GOSSIP_ID_SIZE);
        record.size = part->record.size;
        record.offset = part->record.offset;
        record.data = give_bytes(&part->record.data);
        message.record = &record;
    }
    if (part->has_introduction) {
        give_introduction(&part->introduction, &introduction);
        message.introduction = &introduction;
    }
    return message_pack(&message.base, buffer, capacity);
}

bool wire_decode_addresses(struct wire_arena *arena, const uint8_t *data, size_t size,
                           struct wire_addresses *ret_addresses)
{
    const Gossip__Wire__Addresses *message =
        message_unpack(arena, &gossip__wire__addresses__descriptor, data, size);
    struct wire_addresses addresses;

    if (message == nullptr)
        return false;
    addresses = (struct wire_addresses){
        .ask = take_optional_bytes(message->has_ask, &message->ask),
        .entries = take_optional_bytes(message->has_entries, &message->entries),
    };
    if (!addresses_are_valid(&addresses))
        return false;
    *ret_addresses = addresses;
    return true;
}

size_t wire_encode_addresses(const struct wire_addresses *addresses, uint8_t *buffer,
                             size_t capacity)
{
    Gossip__Wire__Addresses message = GOSSIP__WIRE__ADDRESSES__INIT;

    assert(addresses_are_valid(addresses));
    message.has_ask = addresses->ask.data != nullptr;
    message.ask = give_bytes(&addresses->ask);
    message.has_entries = addresses->entries.data != nullptr;
    message.entries = give_bytes(&addresses->entries);
    return message_pack(&message.base, buffer, capacity);
}

bool wire_decode_hashes_ask(struct wire_arena *arena, const uint8_t *data, size_t size,
                            struct wire_hashes_ask *ret_ask)
{
    const Gossip__Wire__HashesAsk *message =
        message_unpack(arena, &gossip__wire__hashes_ask__descriptor, data, size);
    struct wire_hashes_ask ask;

    if (message == nullptr)
        return false;
    /* The same as in wire_decode_part(). */
    if (message->has_branch && !message->branch)
        return false;
    ask = (struct wire_hashes_ask){.seqs = take_bytes(&message->seqs), .branch = message->branch};
    if (!take_fixed(&message->author, GOSSIP_ID_SIZE, &ask.author) || !hashes_ask_is_valid(&ask))
        return false;
    *ret_ask = ask;
    return true;
}

size_t wire_encode_hashes_ask(const struct wire_hashes_ask *ask, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__HashesAsk message = GOSSIP__WIRE__HASHES_ASK__INIT;

    assert(hashes_ask_is_valid(ask));
    message.author = give_fixed(ask->author, GOSSIP_ID_SIZE);
    message.seqs = give_bytes(&ask->seqs);
    message.has_branch = message.branch = ask->branch;
    return message_pack(&message.base, buffer, capacity);
}

bool wire_decode_hashes(struct wire_arena *arena, const uint8_t *data, size_t size,
                        struct wire_hashes *ret_hashes)
{
    const Gossip__Wire__Hashes *message =
        message_unpack(arena, &gossip__wire__hashes__descriptor, data, size);
    struct wire_hashes hashes;

    if (message == nullptr)
        return false;
    hashes = (struct wire_hashes){
        .have = message->have,
        .entries = take_bytes(&message->entries),
        .boot = take_optional_bytes(message->has_boot, &message->boot),
    };
    if (!take_fixed(&message->author, GOSSIP_ID_SIZE, &hashes.author) || !hashes_are_valid(&hashes))
        return false;
    *ret_hashes = hashes;
    return true;
}

size_t wire_encode_hashes(const struct wire_hashes *hashes, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Hashes message = GOSSIP__WIRE__HASHES__INIT;

    assert(hashes_are_valid(hashes));
    message.author = give_fixed(hashes->author, GOSSIP_ID_SIZE);
    message.have = hashes->have;
    message.entries = give_bytes(&hashes->entries);
    message.has_boot = hashes->boot.data != nullptr;
    message.boot = give_bytes(&hashes->boot);
    return message_pack(&message.base, buffer, capacity);
}

bool wire_decode_spread(struct wire_arena *arena, const uint8_t *data, size_t size,
                        struct wire_spread *ret_spread)
{
    const Gossip__Wire__Spread *message =
        message_unpack(arena, &gossip__wire__spread__descriptor, data, size);
    struct wire_spread spread;

    if (message == nullptr)
        return false;
    spread = (struct wire_spread){
        .hears = take_optional_bytes(message->has_hears, &message->hears),
        .misses = take_optional_bytes(message->has_misses, &message->misses),
    };
    if (!take_optional_fixed(message->has_prune, &message->prune, GOSSIP_ID_SIZE, &spread.prune) ||
        !spread_is_valid(&spread))
        return false;
    *ret_spread = spread;
    return true;
}

size_t wire_encode_spread(const struct wire_spread *spread, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Spread message = GOSSIP__WIRE__SPREAD__INIT;

    assert(spread_is_valid(spread));
    message.has_hears = spread->hears.data != nullptr;
    message.hears = give_bytes(&spread->hears);
    message.has_misses = spread->misses.data != nullptr;
    message.misses = give_bytes(&spread->misses);
    message.has_prune = spread->prune != nullptr;
    message.prune = give(spread->prune, GOSSIP_ID_SIZE);
    return message_pack(&message.base, buffer, capacity);
}

bool wire_decode_tree(struct wire_arena *arena, const uint8_t *data, size_t size,
                      struct wire_tree *ret_tree)
{
    const Gossip__Wire__Tree *message =
        message_unpack(arena, &gossip__wire__tree__descriptor, data, size);
    struct wire_tree tree;

    if (message == nullptr)
        return false;
    tree = (struct wire_tree){
        .ranges = take_optional_bytes(message->has_ranges, &message->ranges),
        .authors = take_optional_bytes(message->has_authors, &message->authors),
    };
    if (!take_fixed(&message->exchange, GOSSIP_NONCE_SIZE, &tree.exchange) || !tree_is_valid(&tree))
        return false;
    *ret_tree = tree;
    return true;
}

size_t wire_encode_tree(const struct wire_tree *tree, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Tree message = GOSSIP__WIRE__TREE__INIT;

    assert(tree_is_valid(tree));
    message.exchange = give_fixed(tree->exchange, GOSSIP_NONCE_SIZE);
    message.has_ranges = tree->ranges.data != nullptr;
    message.ranges = give_bytes(&tree->ranges);
    message.has_authors = tree->authors.data != nullptr;
    message.authors = give_bytes(&tree->authors);
    return message_pack(&message.base, buffer, capacity);
}

bool wire_decode_certificate(struct record_arena *arena, const uint8_t *data, size_t size,
                             struct wire_certificate *ret_certificate)
{
    const Gossip__Wire__Certificate *message =
        record_unpack(arena, &gossip__wire__certificate__descriptor, data, size);
    struct wire_certificate certificate;

    if (message == nullptr)
        return false;
    certificate = (struct wire_certificate){
        .name = take_bytes(&message->name),
        .rights = message->rights,
        .is_limited = message->has_prefix,
        .prefix = take_bytes(&message->prefix),
        .generation = message->generation,
    };
    if (!take_fixed(&message->key, GOSSIP_KEY_SIZE, &certificate.key) ||
        !take_optional_fixed(message->has_issuer, &message->issuer, GOSSIP_KEY_SIZE,
                             &certificate.issuer) ||
        !generation_is_valid(message->has_generation, message->generation, message->has_issuer) ||
        !certificate_is_valid(&certificate))
        return false;
    *ret_certificate = certificate;
    return true;
}

size_t wire_encode_certificate(const struct wire_certificate *certificate, uint8_t *buffer,
                               size_t capacity)
{
    Gossip__Wire__Certificate message = GOSSIP__WIRE__CERTIFICATE__INIT;

    assert(certificate_is_valid(certificate));
    message.key = give_fixed(certificate->key, GOSSIP_KEY_SIZE);
    message.name = give_bytes(&certificate->name);
    message.rights = certificate->rights;
    message.has_issuer = certificate->issuer != nullptr;
    message.issuer = give(certificate->issuer, GOSSIP_KEY_SIZE);
    message.has_generation = certificate->generation != 0;
    message.generation = certificate->generation;
    message.has_prefix = certificate->is_limited;
    message.prefix = give_bytes(&certificate->prefix);
    return message_pack(&message.base, buffer, capacity);
}

bool wire_decode_eviction(struct record_arena *arena, const uint8_t *data, size_t size,
                          struct wire_eviction *ret_eviction)
{
    const Gossip__Wire__Eviction *message =
        record_unpack(arena, &gossip__wire__eviction__descriptor, data, size);
    struct wire_eviction eviction;

    if (message == nullptr || message->n_last > GOSSIP_EVICTION_EPOCHS_MAX)
        return false;
    eviction =
        (struct wire_eviction){.last_count = message->n_last, .generation = message->generation};
    if (!generation_is_valid(message->has_generation, message->generation, message->has_issuer) ||
        !take_fixed(&message->key, GOSSIP_KEY_SIZE, &eviction.key) ||
        !take_optional_fixed(message->has_issuer, &message->issuer, GOSSIP_KEY_SIZE,
                             &eviction.issuer) ||
        !take_optional_fixed(message->has_span, &message->span, 2 * GOSSIP_EPOCH_SIZE,
                             &eviction.span))
        return false;
    for (size_t i = 0; i < message->n_last; i++) {
        eviction.last[i].seq = message->last[i]->seq;
        if (!take_fixed(&message->last[i]->epoch, GOSSIP_EPOCH_SIZE, &eviction.last[i].epoch) ||
            !take_fixed(&message->last[i]->hash, GOSSIP_HASH_SIZE, &eviction.last[i].hash))
            return false;
    }
    if (!eviction_is_valid(&eviction))
        return false;
    *ret_eviction = eviction;
    return true;
}

size_t wire_encode_eviction(const struct wire_eviction *eviction, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Eviction message = GOSSIP__WIRE__EVICTION__INIT;
    Gossip__Wire__LastEvent events[GOSSIP_EVICTION_EPOCHS_MAX];
    Gossip__Wire__LastEvent *last[GOSSIP_EVICTION_EPOCHS_MAX];

    assert(eviction->last_count <= GOSSIP_EVICTION_EPOCHS_MAX && eviction_is_valid(eviction));
    message.key = give_fixed(eviction->key, GOSSIP_KEY_SIZE);
    message.n_last = eviction->last_count;
    message.last = last;
    for (size_t i = 0; i < eviction->last_count; i++) {
        gossip__wire__last_event__init(&events[i]);
        events[i].epoch = give_fixed(eviction->last[i].epoch, GOSSIP_EPOCH_SIZE);
        events[i].seq = eviction->last[i].seq;
        events[i].hash = give_fixed(eviction->last[i].hash, GOSSIP_HASH_SIZE);
        last[i] = &events[i];
    }
    message.has_issuer = eviction->issuer != nullptr;
    message.issuer = give(eviction->issuer, GOSSIP_KEY_SIZE);
    message.has_generation = eviction->generation != 0;
    message.generation = eviction->generation;
    message.has_span = eviction->span != nullptr;
    message.span = give(eviction->span, 2 * GOSSIP_EPOCH_SIZE);
    return message_pack(&message.base, buffer, capacity);
}

static bool take_branch(const Gossip__Wire__Branch *message, struct wire_branch *ret_branch)
{
    ret_branch->links = take_bytes(&message->links);
    return take_fixed(&message->previous, GOSSIP_HASH_SIZE, &ret_branch->previous) &&
           take_fixed(&message->seal, GOSSIP_SIGNATURE_SIZE, &ret_branch->seal);
}

bool wire_decode_proof(struct record_arena *arena, const uint8_t *data, size_t size,
                       struct wire_proof *ret_proof)
{
    const Gossip__Wire__Proof *message =
        record_unpack(arena, &gossip__wire__proof__descriptor, data, size);
    struct wire_proof proof;

    if (message == nullptr)
        return false;
    proof = (struct wire_proof){.seq = message->seq};
    if (!take_fixed(&message->key, GOSSIP_KEY_SIZE, &proof.key) ||
        !take_fixed(&message->epoch, GOSSIP_EPOCH_SIZE, &proof.epoch) ||
        !take_branch(message->a, &proof.a) || !take_branch(message->b, &proof.b) ||
        !proof_is_valid(&proof))
        return false;
    *ret_proof = proof;
    return true;
}

static void give_branch(const struct wire_branch *branch, Gossip__Wire__Branch *message)
{
    message->previous = give_fixed(branch->previous, GOSSIP_HASH_SIZE);
    message->links = give_bytes(&branch->links);
    message->seal = give_fixed(branch->seal, GOSSIP_SIGNATURE_SIZE);
}

size_t wire_encode_proof(const struct wire_proof *proof, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__Proof message = GOSSIP__WIRE__PROOF__INIT;
    Gossip__Wire__Branch a = GOSSIP__WIRE__BRANCH__INIT;
    Gossip__Wire__Branch b = GOSSIP__WIRE__BRANCH__INIT;

    assert(proof_is_valid(proof));
    message.key = give_fixed(proof->key, GOSSIP_KEY_SIZE);
    message.epoch = give_fixed(proof->epoch, GOSSIP_EPOCH_SIZE);
    message.seq = proof->seq;
    give_branch(&proof->a, &a);
    give_branch(&proof->b, &b);
    message.a = &a;
    message.b = &b;
    return message_pack(&message.base, buffer, capacity);
}

bool wire_decode_proof_half(struct record_arena *arena, const uint8_t *data, size_t size,
                            struct wire_proof_half *ret_half)
{
    const Gossip__Wire__ProofHalf *message =
        record_unpack(arena, &gossip__wire__proof_half__descriptor, data, size);
    struct wire_proof_half half;

    if (message == nullptr)
        return false;
    half = (struct wire_proof_half){.seq = message->seq};
    if (!take_fixed(&message->key, GOSSIP_KEY_SIZE, &half.key) ||
        !take_fixed(&message->epoch, GOSSIP_EPOCH_SIZE, &half.epoch) ||
        !take_branch(message->branch, &half.branch) || !is_seq(half.seq) ||
        !branch_is_valid(&half.branch))
        return false;
    *ret_half = half;
    return true;
}

size_t wire_encode_proof_half(const struct wire_proof_half *half, uint8_t *buffer, size_t capacity)
{
    Gossip__Wire__ProofHalf message = GOSSIP__WIRE__PROOF_HALF__INIT;
    Gossip__Wire__Branch branch = GOSSIP__WIRE__BRANCH__INIT;

    assert(is_seq(half->seq) && branch_is_valid(&half->branch));
    message.key = give_fixed(half->key, GOSSIP_KEY_SIZE);
    message.epoch = give_fixed(half->epoch, GOSSIP_EPOCH_SIZE);
    message.seq = half->seq;
    give_branch(&half->branch, &branch);
    message.branch = &branch;
    return message_pack(&message.base, buffer, capacity);
}
