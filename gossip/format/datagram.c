#include "gossip/format/datagram.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/small_limits.h"

constexpr int VERSION = SHIPPED_OR_SMALL(1, 129);
constexpr int TAG_OFFSET = GOSSIP_HEADER_SIZE;
constexpr int TAG_SIZE = 16;
constexpr int BODY_SIZE_OFFSET = TAG_OFFSET + TAG_SIZE;
constexpr int BODY_OFFSET = BODY_SIZE_OFFSET + 2;
constexpr int BOX_SIGNED = 56; /* Bytes of the header that the box's tag covers. */
constexpr int BOX_MIN = GOSSIP_BOX_HEADER_SIZE + 1 + GOSSIP_BOX_TAG_SIZE;
constexpr int WELCOME_MIN = BODY_OFFSET + GOSSIP_SIGNATURE_SIZE;

static const uint8_t magic[3] = {'g', 's', 'p'};

static void header_write(uint8_t *data, enum datagram_kind kind)
{
    memcpy(data, magic, sizeof(magic));
    data[3] = VERSION;
    data[4] = (uint8_t)kind;
    memset(data + 5, 0, 3);
}

enum gossip_verdict datagram_kind(const uint8_t *data, size_t size, enum datagram_kind *ret_kind)
{
    if (size > GOSSIP_DATAGRAM_MAX)
        return GOSSIP_DATAGRAM_OVERSIZED;
    if (size < GOSSIP_HEADER_SIZE)
        return GOSSIP_DATAGRAM_SHORT;
    if (memcmp(data, magic, sizeof(magic)) != 0)
        return GOSSIP_DATAGRAM_NOT_GOSSIP;
    if (data[3] != VERSION)
        return GOSSIP_DATAGRAM_VERSION;
    if (data[5] != 0 || data[6] != 0 || data[7] != 0)
        return GOSSIP_DATAGRAM_NOT_GOSSIP;
    switch (data[4]) {
    case DATAGRAM_HELLO:
        if (size != GOSSIP_HELLO_SIZE)
            return size < GOSSIP_HELLO_SIZE ? GOSSIP_DATAGRAM_SHORT : GOSSIP_DATAGRAM_OVERSIZED;
        break;
    case DATAGRAM_WELCOME:
        if (size < WELCOME_MIN)
            return GOSSIP_DATAGRAM_SHORT;
        if (size > GOSSIP_HELLO_SIZE)
            return GOSSIP_DATAGRAM_OVERSIZED;
        break;
    case DATAGRAM_BOX:
        if (size < BOX_MIN)
            return GOSSIP_DATAGRAM_SHORT;
        break;
    case DATAGRAM_UPDATE:
        if (size != UPDATE_SIZE)
            return size < UPDATE_SIZE ? GOSSIP_DATAGRAM_SHORT : GOSSIP_DATAGRAM_OVERSIZED;
        break;
    default:
        return GOSSIP_DATAGRAM_NOT_GOSSIP;
    }
    *ret_kind = (enum datagram_kind)data[4];
    return GOSSIP_DATAGRAM_ACCEPTED;
}

static void cluster_tag(const struct gossip_crypto *crypto,
                        const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE], const uint8_t *data,
                        size_t size, uint8_t ret_tag[TAG_SIZE])
{
    crypto->keyed_hash(
        ret_tag, gate, GOSSIP_CLUSTER_SECRET_SIZE,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_TAG, sizeof(GOSSIP_DOMAIN_TAG)},
                                      {data, GOSSIP_HEADER_SIZE},
                                      {data + BODY_SIZE_OFFSET, size - BODY_SIZE_OFFSET}},
        3);
}

static bool is_zero(const uint8_t *data, size_t size)
{
    uint8_t any = 0;

    for (size_t i = 0; i < size; i++)
        any |= data[i];
    return any == 0;
}

enum gossip_verdict greeting_open(const struct gossip_crypto *crypto,
                                  const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE],
                                  enum datagram_kind kind, const uint8_t *data, size_t size,
                                  struct wire_arena *arena, struct greeting *ret_greeting)
{
    struct greeting greeting;
    uint8_t tag[TAG_SIZE];
    size_t end;

    cluster_tag(crypto, gate, data, size, tag);
    if (!gossip_equal(tag, data + TAG_OFFSET, TAG_SIZE))
        return GOSSIP_DATAGRAM_FOREIGN;
    greeting.body = data + BODY_OFFSET;
    greeting.body_size = (size_t)get_fixed(data + BODY_SIZE_OFFSET, 2);
    end = BODY_OFFSET + greeting.body_size + GOSSIP_SIGNATURE_SIZE;
    if (end > size || (kind == DATAGRAM_WELCOME && end != size) || !is_zero(data + end, size - end))
        return GOSSIP_DATAGRAM_MALFORMED;
    greeting.signature = greeting.body + greeting.body_size;
    if (!wire_decode_hello(arena, greeting.body, greeting.body_size, &greeting.message))
        return GOSSIP_DATAGRAM_MALFORMED;
    /* A welcome must have these fields, and a hello must not. */
    if ((greeting.message.echo != nullptr) != (kind == DATAGRAM_WELCOME) ||
        (greeting.message.token != nullptr) != (kind == DATAGRAM_WELCOME) ||
        greeting.message.has_counter != (kind == DATAGRAM_WELCOME))
        return GOSSIP_DATAGRAM_MALFORMED;
    *ret_greeting = greeting;
    return GOSSIP_DATAGRAM_ACCEPTED;
}

constexpr int BEACON_NONCE_OFFSET = TAG_OFFSET + TAG_SIZE;
constexpr int BEACON_SENDER_OFFSET = BEACON_NONCE_OFFSET + GOSSIP_NONCE_SIZE;
constexpr int BEACON_PORT_OFFSET = BEACON_SENDER_OFFSET + GOSSIP_ID_SIZE;

/* The tag covers the sender's address, so a copy from elsewhere is worthless. The zone differs from
 * machine to machine. */
static void beacon_tag(const struct gossip_crypto *crypto,
                       const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE], struct gossip_address from,
                       const uint8_t *data, uint8_t ret_tag[TAG_SIZE])
{
    address_set_zone(&from, 0);
    crypto->keyed_hash(ret_tag, gate, GOSSIP_CLUSTER_SECRET_SIZE,
                       (const struct gossip_piece[]){
                           {GOSSIP_DOMAIN_BEACON, sizeof(GOSSIP_DOMAIN_BEACON)},
                           {data, GOSSIP_HEADER_SIZE},
                           {data + BEACON_NONCE_OFFSET, BEACON_SIZE - BEACON_NONCE_OFFSET},
                           {from.ip, sizeof(from.ip)}},
                       4);
}

/* Encrypts or decrypts the id of a beacon's sender. */
static void beacon_mask(const struct gossip_crypto *crypto,
                        const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE], const uint8_t *nonce,
                        const uint8_t *id, uint8_t ret_id[GOSSIP_ID_SIZE])
{
    crypto->keyed_hash(
        ret_id, gate, GOSSIP_CLUSTER_SECRET_SIZE,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_BEACON, sizeof(GOSSIP_DOMAIN_BEACON)},
                                      {nonce, GOSSIP_NONCE_SIZE}},
        2);
    for (size_t i = 0; i < GOSSIP_ID_SIZE; i++)
        ret_id[i] ^= id[i];
}

void beacon_write(const struct gossip_crypto *crypto,
                  const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE], const struct beacon *beacon,
                  uint8_t ret_data[BEACON_SIZE])
{
    memset(ret_data, 0, BEACON_SIZE);
    header_write(ret_data, DATAGRAM_BEACON);
    memcpy(ret_data + BEACON_NONCE_OFFSET, beacon->nonce, GOSSIP_NONCE_SIZE);
    beacon_mask(crypto, gate, beacon->nonce, beacon->sender, ret_data + BEACON_SENDER_OFFSET);
    put_fixed(ret_data + BEACON_PORT_OFFSET, beacon->address.port, 2);
    beacon_tag(crypto, gate, beacon->address, ret_data, ret_data + TAG_OFFSET);
}

bool beacon_open(const struct gossip_crypto *crypto, const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE],
                 const struct gossip_datagram *datagram, struct beacon *ret_beacon)
{
    const uint8_t *data = datagram->data;
    uint8_t tag[TAG_SIZE];

    if (datagram->size != BEACON_SIZE || get_fixed(data + BEACON_PORT_OFFSET, 2) == 0)
        return false;
    beacon_tag(crypto, gate, datagram->address, data, tag);
    if (!gossip_equal(tag, data + TAG_OFFSET, TAG_SIZE))
        return false;
    memcpy(ret_beacon->nonce, data + BEACON_NONCE_OFFSET, GOSSIP_NONCE_SIZE);
    beacon_mask(crypto, gate, ret_beacon->nonce, data + BEACON_SENDER_OFFSET, ret_beacon->sender);
    ret_beacon->address = datagram->address;
    ret_beacon->address.port = (uint16_t)get_fixed(data + BEACON_PORT_OFFSET, 2);
    return true;
}

constexpr int GREETING_SIGNED_MAX = 32 + GOSSIP_KEY_SIZE + GOSSIP_ID_SIZE + GOSSIP_HELLO_SIZE;

static size_t greeting_signed(const uint8_t cluster[GOSSIP_KEY_SIZE], enum datagram_kind kind,
                              const uint8_t *receiver, const uint8_t *body, size_t body_size,
                              uint8_t ret_bytes[GREETING_SIGNED_MAX])
{
    struct writer writer = {ret_bytes, GREETING_SIGNED_MAX, 0, false};

    if (kind == DATAGRAM_HELLO)
        write_bytes(&writer, GOSSIP_DOMAIN_HELLO, sizeof(GOSSIP_DOMAIN_HELLO));
    else
        write_bytes(&writer, GOSSIP_DOMAIN_WELCOME, sizeof(GOSSIP_DOMAIN_WELCOME));
    write_bytes(&writer, cluster, GOSSIP_KEY_SIZE);
    if (kind == DATAGRAM_WELCOME)
        write_bytes(&writer, receiver, GOSSIP_ID_SIZE);
    write_bytes(&writer, body, body_size);
    assert(!writer.failed);
    return writer.size;
}

bool greeting_verify(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                     enum datagram_kind kind, const struct greeting *greeting, const uint8_t *key,
                     const uint8_t *receiver)
{
    uint8_t bytes[GREETING_SIGNED_MAX];
    size_t size =
        greeting_signed(cluster, kind, receiver, greeting->body, greeting->body_size, bytes);

    return crypto->verify(greeting->signature, bytes, size, key);
}

size_t greeting_write(const struct gossip_crypto *crypto, const struct gossip_identity *identity,
                      enum datagram_kind kind, const struct wire_hello *message,
                      const uint8_t *receiver, uint8_t ret_data[GOSSIP_HELLO_SIZE])
{
    uint8_t bytes[GREETING_SIGNED_MAX];
    uint8_t *body = ret_data + BODY_OFFSET;
    size_t body_size;
    size_t size;

    memset(ret_data, 0, GOSSIP_HELLO_SIZE);
    header_write(ret_data, kind);
    body_size =
        wire_encode_hello(message, body, GOSSIP_HELLO_SIZE - BODY_OFFSET - GOSSIP_SIGNATURE_SIZE);
    assert(body_size > 0); /* Even the longest certificates fit; a test shows it. */
    put_fixed(ret_data + BODY_SIZE_OFFSET, body_size, 2);
    size = greeting_signed(identity->cluster, kind, receiver, body, body_size, bytes);
    crypto->sign(body + body_size, bytes, size, identity->secret);
    size = kind == DATAGRAM_HELLO ? GOSSIP_HELLO_SIZE
                                  : BODY_OFFSET + body_size + GOSSIP_SIGNATURE_SIZE;
    greeting_set_tag(crypto, identity->gate, ret_data, size);
    return size;
}

void greeting_set_tag(const struct gossip_crypto *crypto,
                      const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE], uint8_t *data, size_t size)
{
    cluster_tag(crypto, gate, data, size, data + TAG_OFFSET);
}

bool pair_key(const struct gossip_crypto *crypto, const struct gossip_identity *identity,
              const uint8_t key[GOSSIP_KEY_SIZE], uint8_t ret_key[32])
{
    uint8_t shared[32];
    bool ours_is_lesser = memcmp(identity->key, key, GOSSIP_KEY_SIZE) < 0;

    if (!crypto->agree(shared, identity->secret, key))
        return false;
    crypto->hash(
        ret_key,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_PAIR, sizeof(GOSSIP_DOMAIN_PAIR)},
                                      {shared, sizeof(shared)},
                                      {identity->cluster, GOSSIP_KEY_SIZE},
                                      {ours_is_lesser ? identity->key : key, GOSSIP_KEY_SIZE},
                                      {ours_is_lesser ? key : identity->key, GOSSIP_KEY_SIZE}},
        5);
    gossip_wipe(shared, sizeof(shared));
    return true;
}

void box_header_read(const uint8_t *data, struct box_header *ret_header)
{
    ret_header->receiver = data + 8;
    ret_header->sender = data + 24;
    ret_header->boot_id = get_fixed(data + 40, 8);
    ret_header->counter = get_fixed(data + 48, 8);
}

bool datagram_sender(const struct gossip_crypto *crypto, const uint8_t *data, size_t size,
                     struct wire_arena *arena, uint8_t ret_node[GOSSIP_ID_SIZE])
{
    struct certificate certificate;
    enum datagram_kind kind;
    struct box_header header;
    struct wire_hello hello;
    size_t body_size;

    if (datagram_kind(data, size, &kind) != GOSSIP_DATAGRAM_ACCEPTED || kind == DATAGRAM_UPDATE)
        return false;
    if (kind == DATAGRAM_BOX) {
        box_header_read(data, &header);
        memcpy(ret_node, header.sender, GOSSIP_ID_SIZE);
        return true;
    }
    body_size = (size_t)get_fixed(data + BODY_SIZE_OFFSET, 2);
    if (body_size > size - BODY_OFFSET ||
        !wire_decode_hello(arena, data + BODY_OFFSET, body_size, &hello) ||
        !certificate_read(crypto, hello.certificate.data, hello.certificate.size, &certificate))
        return false;
    memcpy(ret_node, certificate.node, GOSSIP_ID_SIZE);
    return true;
}

size_t box_open(const struct gossip_crypto *crypto, const uint8_t key[32], const uint8_t *data,
                size_t size, uint8_t ret_plain[GOSSIP_PLAIN_MAX])
{
    assert(size >= BOX_MIN && size <= GOSSIP_DATAGRAM_MAX);
    if (!crypto->box_open(ret_plain, data + GOSSIP_BOX_HEADER_SIZE, size - GOSSIP_BOX_HEADER_SIZE,
                          data, BOX_SIGNED, data + BOX_SIGNED, key))
        return 0;
    return size - GOSSIP_BOX_HEADER_SIZE - GOSSIP_BOX_TAG_SIZE;
}

/* Encrypts plain behind the first BOX_SIGNED bytes of data. Returns the size of all. */
static size_t box_seal(const struct gossip_crypto *crypto, const uint8_t key[32],
                       const uint8_t *nonce, const uint8_t *plain, size_t plain_size, uint8_t *data)
{
    memcpy(data + BOX_SIGNED, nonce, GOSSIP_BOX_NONCE_SIZE);
    crypto->box_seal(data + GOSSIP_BOX_HEADER_SIZE, plain, plain_size, data, BOX_SIGNED, nonce,
                     key);
    return GOSSIP_BOX_HEADER_SIZE + plain_size + GOSSIP_BOX_TAG_SIZE;
}

size_t box_write(const struct gossip_crypto *crypto, const uint8_t key[32],
                 const struct box_header *header, const uint8_t nonce[GOSSIP_BOX_NONCE_SIZE],
                 const uint8_t *plain, size_t plain_size, uint8_t ret_data[GOSSIP_DATAGRAM_MAX])
{
    assert(plain_size >= 1 && plain_size <= GOSSIP_PLAIN_MAX);
    header_write(ret_data, DATAGRAM_BOX);
    memcpy(ret_data + 8, header->receiver, GOSSIP_ID_SIZE);
    memcpy(ret_data + 24, header->sender, GOSSIP_ID_SIZE);
    put_fixed(ret_data + 40, header->boot_id, 8);
    put_fixed(ret_data + 48, header->counter, 8);
    return box_seal(crypto, key, nonce, plain, plain_size, ret_data);
}

struct update_header update_header_read(const uint8_t *data)
{
    return (struct update_header){data + 8, data + 24};
}

bool update_open(const struct gossip_crypto *crypto, const uint8_t key[32], const uint8_t *data,
                 struct renewal *ret_renewal, uint8_t ret_secret[GOSSIP_CLUSTER_SECRET_SIZE])
{
    uint8_t plain[GOSSIP_PLAIN_MAX];
    bool is_read = box_open(crypto, key, data, UPDATE_SIZE, plain) > 0 &&
                   renewal_read(crypto, plain, RENEWAL_SIZE, ret_renewal);

    if (is_read)
        memcpy(ret_secret, plain + RENEWAL_SIZE, GOSSIP_CLUSTER_SECRET_SIZE);
    gossip_wipe(plain, sizeof(plain));
    return is_read;
}

void update_write(const struct gossip_crypto *crypto, const uint8_t key[32],
                  const struct update_header *header, const uint8_t nonce[GOSSIP_BOX_NONCE_SIZE],
                  const struct renewal *renewal, const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE],
                  uint8_t ret_data[UPDATE_SIZE])
{
    uint8_t plain[RENEWAL_SIZE + GOSSIP_CLUSTER_SECRET_SIZE];

    header_write(ret_data, DATAGRAM_UPDATE);
    memcpy(ret_data + 8, header->echo, GOSSIP_NONCE_SIZE);
    memcpy(ret_data + 24, header->sender, GOSSIP_KEY_SIZE);
    memcpy(plain, renewal->bytes, RENEWAL_SIZE);
    memcpy(plain + RENEWAL_SIZE, secret, GOSSIP_CLUSTER_SECRET_SIZE);
    box_seal(crypto, key, nonce, plain, sizeof(plain), ret_data);
    gossip_wipe(plain, sizeof(plain));
}

constexpr int DIGEST_SIGNED_MAX = 32 + 32 + 2 * GOSSIP_ID_SIZE + 16 + GOSSIP_PLAIN_MAX;

static size_t digest_signed(const uint8_t cluster[GOSSIP_KEY_SIZE], const struct box_header *header,
                            const uint8_t *message, size_t size,
                            uint8_t ret_bytes[DIGEST_SIGNED_MAX])
{
    struct writer writer = {ret_bytes, DIGEST_SIGNED_MAX, 0, false};

    write_bytes(&writer, GOSSIP_DOMAIN_DIGEST, sizeof(GOSSIP_DOMAIN_DIGEST));
    write_bytes(&writer, cluster, GOSSIP_KEY_SIZE);
    write_bytes(&writer, header->sender, GOSSIP_ID_SIZE);
    write_bytes(&writer, header->receiver, GOSSIP_ID_SIZE);
    write_fixed(&writer, header->boot_id, 8);
    write_fixed(&writer, header->counter, 8);
    write_bytes(&writer, message, size);
    assert(!writer.failed);
    return writer.size;
}

void digest_sign(const struct gossip_crypto *crypto, const struct gossip_identity *identity,
                 const struct box_header *header, const uint8_t *message, size_t size,
                 uint8_t ret_signature[GOSSIP_SIGNATURE_SIZE])
{
    uint8_t bytes[DIGEST_SIGNED_MAX];
    size_t signed_size = digest_signed(identity->cluster, header, message, size, bytes);

    crypto->sign(ret_signature, bytes, signed_size, identity->secret);
}

bool digest_verify(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                   const struct box_header *header, const uint8_t *message, size_t size,
                   const uint8_t key[GOSSIP_KEY_SIZE], const uint8_t *signature)
{
    uint8_t bytes[DIGEST_SIGNED_MAX];
    size_t signed_size = digest_signed(cluster, header, message, size, bytes);

    return crypto->verify(signature, bytes, signed_size, key);
}

void token_make(const struct gossip_crypto *crypto, const uint8_t key[32],
                const struct gossip_address *address, const uint8_t node[GOSSIP_ID_SIZE],
                uint64_t boot_id, uint64_t slot, uint8_t ret_token[GOSSIP_TOKEN_SIZE])
{
    uint8_t where[ADDRESS_SIZE];
    uint8_t boot[8];
    uint8_t when[8];

    address_write(address, where);
    put_fixed(boot, boot_id, sizeof(boot));
    put_fixed(when, slot, sizeof(when));
    crypto->keyed_hash(
        ret_token, key, 32,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_TOKEN, sizeof(GOSSIP_DOMAIN_TOKEN)},
                                      {where, sizeof(where)},
                                      {node, GOSSIP_ID_SIZE},
                                      {boot, sizeof(boot)},
                                      {when, sizeof(when)}},
        5);
}

void address_write(const struct gossip_address *address, uint8_t ret_bytes[ADDRESS_SIZE])
{
    memcpy(ret_bytes, address->ip, 16);
    put_fixed(ret_bytes + 16, address->port, 2);
}

void address_read(const uint8_t bytes[ADDRESS_SIZE], struct gossip_address *ret_address)
{
    memcpy(ret_address->ip, bytes, 16);
    ret_address->port = (uint16_t)get_fixed(bytes + 16, 2);
}

bool address_is_any(const struct gossip_address *address)
{
    static const uint8_t any[2][16] = {{}, {[10] = 0xff, 0xff}};

    return memcmp(address->ip, any[0], 16) == 0 || memcmp(address->ip, any[1], 16) == 0;
}

bool address_equal(const struct gossip_address *a, const struct gossip_address *b)
{
    return a->port == b->port && memcmp(a->ip, b->ip, 16) == 0;
}

bool address_shares_router(const struct gossip_address *a, const struct gossip_address *b)
{
    bool is_global_ipv6 = (a->ip[0] & 0xe0) == 0x20; /* 2000::/3 */

    return memcmp(a->ip, b->ip, is_global_ipv6 ? 8 : sizeof(a->ip)) == 0;
}

bool address_may_have_zone(const struct gossip_address *address)
{
    static const uint8_t link_local[ZONE_OFFSET] = {0xfe, 0x80};

    return memcmp(address->ip, link_local, sizeof(link_local)) == 0;
}

uint32_t address_zone(const struct gossip_address *address)
{
    uint32_t zone = 0;

    for (size_t i = 0; i < ZONE_SIZE && address_may_have_zone(address); i++)
        zone = zone << 8 | address->ip[ZONE_OFFSET + i];
    return zone;
}

void address_set_zone(struct gossip_address *address, uint32_t zone)
{
    for (size_t i = 0; i < ZONE_SIZE && address_may_have_zone(address); i++)
        address->ip[ZONE_OFFSET + i] = (uint8_t)(zone >> 8 * (ZONE_SIZE - 1 - i));
}
