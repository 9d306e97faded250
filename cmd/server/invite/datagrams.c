#include "cmd/server/invite/datagrams.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/format/datagram.h"

/* The layout is that of a box, with other fields in its head. */
constexpr int ID_OFFSET = GOSSIP_HEADER_SIZE;
constexpr int TAG_OFFSET = ID_OFFSET + INVITE_ID_SIZE;
constexpr int TAG_SIZE = 8;
constexpr int SENDER_OFFSET = TAG_OFFSET + TAG_SIZE;
constexpr int NONCE_OFFSET = SENDER_OFFSET + GOSSIP_KEY_SIZE;
constexpr int PLAIN_SIZE = INVITE_DATAGRAM_SIZE - GOSSIP_BOX_HEADER_SIZE - GOSSIP_BOX_TAG_SIZE;
constexpr int SUCCESSION_SIZE = sizeof(GOSSIP_DOMAIN_SUCCESSOR) + 2 * (size_t)GOSSIP_KEY_SIZE + 8;

const char *invite_outcome_name(enum invite_outcome outcome)
{
    static const char *const names[INVITE_OUTCOMES] = {
        [INVITE_ADMITTED] = "open",
        [INVITE_USED_UP] = "used-up",
        [INVITE_LATE] = "expired",
        [INVITE_REVOKED] = "revoked",
        [INVITE_NAME_TAKEN] = "name-taken",
        [INVITE_UNABLE] = "unable",
        [INVITE_MAY_NOT_EVICT] = "may-not-evict",
        [INVITE_BEHIND] = "behind",
        [INVITE_NAME_TOO_LONG] = "name-too-long",
    };

    return names[outcome];
}

static void tag_of(const uint8_t *secret, const uint8_t *bytes, size_t size, uint8_t ret_tag[16])
{
    gossip_crypto_sodium()->keyed_hash(
        ret_tag, secret, INVITE_SECRET_SIZE,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_INVITATION, sizeof(GOSSIP_DOMAIN_INVITATION)},
                                      {bytes, size}},
        2);
}

void invite_id(const uint8_t secret[INVITE_SECRET_SIZE], uint8_t ret_id[INVITE_ID_SIZE])
{
    uint8_t tag[16];

    tag_of(secret, secret, 0, tag);
    memcpy(ret_id, tag, INVITE_ID_SIZE);
}

static void write_header(enum invite_kind kind, uint8_t ret_header[GOSSIP_HEADER_SIZE])
{
    memcpy(ret_header, (const uint8_t[GOSSIP_HEADER_SIZE]){'g', 's', 'p', 1, (uint8_t)kind},
           GOSSIP_HEADER_SIZE);
}

const uint8_t *invite_datagram_id(const struct gossip_datagram *datagram, enum invite_kind kind)
{
    uint8_t header[GOSSIP_HEADER_SIZE];

    write_header(kind, header);
    return datagram->size == INVITE_DATAGRAM_SIZE &&
                   memcmp(datagram->data, header, sizeof(header)) == 0
               ? datagram->data + ID_OFFSET
               : nullptr;
}

bool invite_has_tag(const uint8_t *data, const uint8_t secret[INVITE_SECRET_SIZE])
{
    uint8_t tag[16];

    tag_of(secret, data + SENDER_OFFSET, GOSSIP_BOX_HEADER_SIZE - SENDER_OFFSET, tag);
    return gossip_equal(tag, data + TAG_OFFSET, TAG_SIZE);
}

/* The key needs the invitation's secret and one of the two nodes' secret keys. So whoever finds the
 * line later cannot read a recorded answer. */
static bool find_key(const uint8_t *secret, const struct gossip_identity *own, const uint8_t *other,
                     uint8_t ret_key[32])
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    uint8_t shared[32];

    if (!crypto->key_valid(other) || !crypto->agree(shared, own->secret, other))
        return false;
    crypto->hash(
        ret_key,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_INVITED, sizeof(GOSSIP_DOMAIN_INVITED)},
                                      {shared, sizeof(shared)},
                                      {secret, INVITE_SECRET_SIZE}},
        3);
    gossip_wipe(shared, sizeof(shared));
    return true;
}

/* Encrypts plain, and wipes it. */
static int seal(enum invite_kind kind, const uint8_t *secret, const struct gossip_identity *own,
                const uint8_t *other, uint8_t plain[PLAIN_SIZE], uint8_t *data)
{
    struct gossip_time *time = gossip_system_time();
    int error = time->ops->random(time, data + NONCE_OFFSET, GOSSIP_BOX_NONCE_SIZE);
    uint8_t key[32];
    uint8_t tag[16];

    if (error >= 0 && !find_key(secret, own, other, key))
        error = GOSSIP_ERR_FORGED;
    if (error >= 0) {
        write_header(kind, data);
        invite_id(secret, data + ID_OFFSET);
        memcpy(data + SENDER_OFFSET, own->key, GOSSIP_KEY_SIZE);
        tag_of(secret, data + SENDER_OFFSET, GOSSIP_BOX_HEADER_SIZE - SENDER_OFFSET, tag);
        memcpy(data + TAG_OFFSET, tag, TAG_SIZE);
        gossip_crypto_sodium()->box_seal(data + GOSSIP_BOX_HEADER_SIZE, plain, PLAIN_SIZE, data,
                                         NONCE_OFFSET, data + NONCE_OFFSET, key);
    }
    gossip_wipe(key, sizeof(key));
    gossip_wipe(plain, PLAIN_SIZE);
    return error;
}

static bool unseal(const uint8_t *data, const uint8_t *secret, const struct gossip_identity *own,
                   uint8_t ret_plain[GOSSIP_PLAIN_MAX])
{
    uint8_t key[32];
    bool is_open = invite_has_tag(data, secret) &&
                   find_key(secret, own, data + SENDER_OFFSET, key) &&
                   box_open(gossip_crypto_sodium(), key, data, INVITE_DATAGRAM_SIZE, ret_plain) > 0;

    gossip_wipe(key, sizeof(key));
    return is_open;
}

static void write_sized(struct writer *writer, const void *bytes, size_t size)
{
    write_fixed(writer, size, 1);
    write_bytes(writer, bytes, size);
}

static struct wire_bytes read_sized(struct reader *reader)
{
    size_t size = (size_t)read_fixed(reader, 1);
    const uint8_t *bytes = read_bytes(reader, size);

    return (struct wire_bytes){bytes, reader->failed ? 0 : size};
}

/* ---- Requests. ---- */

/* What the old key signs. */
static void write_succession(const uint8_t *cluster, const uint8_t *key, uint64_t count,
                             uint8_t ret_bytes[SUCCESSION_SIZE])
{
    struct writer writer = {ret_bytes, SUCCESSION_SIZE, 0, false};

    write_bytes(&writer, GOSSIP_DOMAIN_SUCCESSOR, sizeof(GOSSIP_DOMAIN_SUCCESSOR));
    write_bytes(&writer, cluster, GOSSIP_KEY_SIZE);
    write_bytes(&writer, key, GOSSIP_KEY_SIZE);
    write_fixed(&writer, count, 8);
}

int invite_write_request(const struct invite_line *line, const struct gossip_identity *joiner,
                         const char *name, const struct gossip_identity *old, uint64_t old_signed,
                         uint8_t ret_data[INVITE_DATAGRAM_SIZE])
{
    uint8_t plain[PLAIN_SIZE] = {};
    struct writer writer = {plain, sizeof(plain), 0, false};

    write_bytes(&writer, line->cluster, sizeof(line->cluster));
    write_sized(&writer, name, strlen(name));
    write_fixed(&writer, old != nullptr, 1);
    if (old) {
        uint8_t succession[SUCCESSION_SIZE];
        uint8_t signature[GOSSIP_SIGNATURE_SIZE];

        write_succession(old->cluster, joiner->key, old_signed, succession);
        gossip_crypto_sodium()->sign(signature, succession, sizeof(succession), old->secret);
        write_bytes(&writer, old->key, GOSSIP_KEY_SIZE);
        write_fixed(&writer, old_signed, 8);
        write_bytes(&writer, signature, sizeof(signature));
    }
    assert(!writer.failed);
    return seal(INVITE_REQUEST, line->secret, joiner, line->inviter, plain, ret_data);
}

static bool read_old_key(struct reader *reader, const uint8_t *cluster,
                         struct invite_request *request)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    const uint8_t *key = read_bytes(reader, GOSSIP_KEY_SIZE);
    uint64_t count = read_fixed(reader, 8);
    const uint8_t *signature = read_bytes(reader, GOSSIP_SIGNATURE_SIZE);
    uint8_t succession[SUCCESSION_SIZE];

    if (reader->failed)
        return false;
    memcpy(request->old_key, key, GOSSIP_KEY_SIZE);
    request->old_signed = count;
    write_succession(cluster, request->key, count, succession);
    return crypto->key_valid(key) && crypto->verify(signature, succession, sizeof(succession), key);
}

bool invite_read_request(const uint8_t *data, const uint8_t secret[INVITE_SECRET_SIZE],
                         const struct gossip_identity *inviter, struct invite_request *ret_request)
{
    uint8_t plain[GOSSIP_PLAIN_MAX];
    struct reader reader = {plain, PLAIN_SIZE, 0, false};
    struct invite_request request = {};
    struct wire_bytes name;

    if (!unseal(data, secret, inviter, plain) || memcmp(read_bytes(&reader, INVITE_CLUSTER_SIZE),
                                                        inviter->cluster, INVITE_CLUSTER_SIZE) != 0)
        return false;
    name = read_sized(&reader);
    if (!name_is_valid((const char *)name.data, name.size))
        return false;
    memcpy(request.name, name.data, name.size);
    memcpy(request.key, data + SENDER_OFFSET, GOSSIP_KEY_SIZE);
    request.has_old_key = read_fixed(&reader, 1) != 0;
    if (request.has_old_key && !read_old_key(&reader, inviter->cluster, &request))
        return false;
    *ret_request = request;
    return true;
}

/* ---- Answers. ---- */

int invite_write_answer(const uint8_t secret[INVITE_SECRET_SIZE],
                        const struct gossip_identity *inviter, const uint8_t key[GOSSIP_KEY_SIZE],
                        enum invite_outcome outcome, const struct grant *grant,
                        uint8_t ret_data[INVITE_DATAGRAM_SIZE])
{
    uint8_t plain[PLAIN_SIZE] = {};
    struct writer writer = {plain, sizeof(plain), 0, false};

    write_fixed(&writer, outcome, 1);
    if (outcome == INVITE_ADMITTED) {
        write_bytes(&writer, grant->cluster, sizeof(grant->cluster));
        write_bytes(&writer, grant->gate, sizeof(grant->gate));
        write_sized(&writer, grant->renewal.bytes, grant->renewal.generation ? RENEWAL_SIZE : 0);
        write_sized(&writer, grant->certificate.bytes, grant->certificate.size);
        write_sized(&writer, grant->issuer.bytes, grant->issuer.size);
    }
    assert(!writer.failed);
    return seal(INVITE_ANSWER, secret, inviter, key, plain, ret_data);
}

static bool read_grant(struct reader *reader, struct grant *ret_grant)
{
    const struct gossip_crypto *crypto = gossip_crypto_sodium();
    const uint8_t *cluster = read_bytes(reader, GOSSIP_KEY_SIZE);
    const uint8_t *gate = read_bytes(reader, GOSSIP_CLUSTER_SECRET_SIZE);
    struct wire_bytes renewal = read_sized(reader);
    struct wire_bytes certificate = read_sized(reader);
    struct wire_bytes issuer = read_sized(reader);

    if (reader->failed)
        return false;
    *ret_grant = (struct grant){};
    memcpy(ret_grant->cluster, cluster, sizeof(ret_grant->cluster));
    memcpy(ret_grant->gate, gate, sizeof(ret_grant->gate));
    return (renewal.size == 0 ||
            renewal_read(crypto, renewal.data, renewal.size, &ret_grant->renewal)) &&
           certificate_read(crypto, certificate.data, certificate.size, &ret_grant->certificate) &&
           (!ret_grant->certificate.has_issuer ||
            certificate_read(crypto, issuer.data, issuer.size, &ret_grant->issuer));
}

bool invite_read_answer(const struct gossip_datagram *datagram, const struct invite_line *line,
                        const struct gossip_identity *joiner, enum invite_outcome *ret_outcome,
                        struct grant *ret_grant)
{
    uint8_t plain[GOSSIP_PLAIN_MAX];
    struct reader reader = {plain, PLAIN_SIZE, 0, false};
    uint64_t outcome;
    bool is_read;

    if (!invite_datagram_id(datagram, INVITE_ANSWER) ||
        memcmp(datagram->data + SENDER_OFFSET, line->inviter, GOSSIP_KEY_SIZE) != 0 ||
        !unseal(datagram->data, line->secret, joiner, plain))
        return false;
    outcome = read_fixed(&reader, 1);
    *ret_outcome = outcome < INVITE_OUTCOMES ? (enum invite_outcome)outcome : INVITE_UNABLE;
    is_read = outcome != INVITE_ADMITTED ||
              (read_grant(&reader, ret_grant) &&
               memcmp(ret_grant->cluster, line->cluster, sizeof(line->cluster)) == 0);
    gossip_wipe(plain, sizeof(plain));
    return is_read;
}
