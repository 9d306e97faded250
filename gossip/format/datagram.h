/*
 * The bytes of datagrams: the common header, the hello and the welcome, which are not encrypted,
 * and the box, which is. docs/reference/protocol.md, "Datagrams", draws them.
 *
 * The functions here judge a single datagram by its bytes and the given keys. Other files decide
 * whether its sender is known and what its message means.
 */
#ifndef GOSSIP_DATAGRAM_H
#define GOSSIP_DATAGRAM_H

#include "gossip/format/certificate.h"
#include "gossip/gossip.h"
#include "gossip/format/identity.h"

enum datagram_kind : uint8_t {
    DATAGRAM_HELLO = 1,
    DATAGRAM_WELCOME = 2,
    DATAGRAM_BOX = 3,
    DATAGRAM_UPDATE = 4,
    /* 5 and 6 are those of invitations. */
    DATAGRAM_BEACON = 7, /* It goes to a port of its own, so datagram_kind() refuses it. */
};

enum message_kind {
    MESSAGE_DIGEST = 1,
    MESSAGE_PULL = 2,
    MESSAGE_PART = 3,
    MESSAGE_ADDRESSES = 4,
    MESSAGE_HASHES_ASK = 5,
    MESSAGE_HASHES = 6,
    MESSAGE_SPREAD = 7,
    MESSAGE_HEARSAY = 8,
    MESSAGE_TREE = 9,
    MESSAGE_RELAY_ASK = 10, /* This one and the next have no fields. */
    MESSAGE_RELAY_AGREE = 11,
    MESSAGE_RECEIPT_ASK = 12,
    MESSAGE_RECEIPT = 13,
    MESSAGE_PRUNED = 14,
    MESSAGE_PAGE_ASK = 15,
    MESSAGE_PAGE = 16,
    MESSAGE_RENEWALS_ASK = 17,
    MESSAGE_RENEWALS = 18,
    MESSAGE_ACK = 19,
    MESSAGE_PIECE = 20,
    MESSAGE_REPORT_ASK = 21,
    MESSAGE_REPORT = 22,
    MESSAGE_RECORD_SEARCH = 23,
    MESSAGE_BRANCH_ASK = 24,
    MESSAGE_BRANCH = 25,
    MESSAGE_GOODBYE = 26, /* It has no fields. */
    MESSAGE_FORWARD = 27,
    MESSAGE_TIME = 28,
    /* These two have the fields of a part. */
    MESSAGE_LIGHT_PUSH = 29,
    MESSAGE_LIGHT_PASS = 30,
    MESSAGE_KINDS,
};

/* Checks what all datagrams have in common, and returns the kind. */
enum gossip_verdict datagram_kind(const uint8_t *data, size_t size, enum datagram_kind *ret_kind);

/* An opened hello or welcome. Lent from the datagram and the arena. */
struct greeting {
    struct wire_hello message;
    const uint8_t *body; /* The part that is signed. */
    size_t body_size;
    const uint8_t *signature;
};

/* Opens a hello or welcome. FOREIGN if the cluster tag does not fit. MALFORMED if the rest is not
 * exactly one message. Does not check the signature. */
enum gossip_verdict greeting_open(const struct gossip_crypto *crypto,
                                  const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE],
                                  enum datagram_kind kind, const uint8_t *data, size_t size,
                                  struct wire_arena *arena, struct greeting *ret_greeting);

/* Reads the node id that a hello, welcome or box claims for its sender; false for other bytes. It
 * needs no key, and so proves nothing. */
bool datagram_sender(const struct gossip_crypto *crypto, const uint8_t *data, size_t size,
                     struct wire_arena *arena, uint8_t ret_node[GOSSIP_ID_SIZE]);

/* Whether key has signed a greeting. receiver is the node id that a welcome is for; NULL for a
 * hello. */
bool greeting_verify(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                     enum datagram_kind kind, const struct greeting *greeting, const uint8_t *key,
                     const uint8_t *receiver);

/* Writes a hello (padded) or a welcome. Returns its size. receiver as above. */
size_t greeting_write(const struct gossip_crypto *crypto, const struct gossip_identity *identity,
                      enum datagram_kind kind, const struct wire_hello *message,
                      const uint8_t *receiver, uint8_t ret_data[GOSSIP_HELLO_SIZE]);

/* Replaces the tag of a greeting, which is made with the identity's secret, by that of another. */
void greeting_set_tag(const struct gossip_crypto *crypto,
                      const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE], uint8_t *data, size_t size);

/* An update answers a hello that bore a replaced secret. It has a renewal and its secret, encrypted
 * like a box. */
constexpr int UPDATE_SIZE =
    GOSSIP_BOX_HEADER_SIZE + RENEWAL_SIZE + GOSSIP_CLUSTER_SECRET_SIZE + GOSSIP_BOX_TAG_SIZE;

struct update_header {
    const uint8_t *echo;   /* The nonce of the hello. */
    const uint8_t *sender; /* GOSSIP_KEY_SIZE */
};

/* datagram_kind() must have accepted data as an update. key is the pair's. */
struct update_header update_header_read(const uint8_t *data);
bool update_open(const struct gossip_crypto *crypto, const uint8_t key[32], const uint8_t *data,
                 struct renewal *ret_renewal, uint8_t ret_secret[GOSSIP_CLUSTER_SECRET_SIZE]);
void update_write(const struct gossip_crypto *crypto, const uint8_t key[32],
                  const struct update_header *header, const uint8_t nonce[GOSSIP_BOX_NONCE_SIZE],
                  const struct renewal *renewal, const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE],
                  uint8_t ret_data[UPDATE_SIZE]);

/* A beacon tells the members on a local network where its sender is. It is as large as the hello
 * that answers it. */
constexpr int BEACON_SIZE = GOSSIP_HELLO_SIZE;

struct beacon {
    uint8_t nonce[GOSSIP_NONCE_SIZE];
    uint8_t sender[GOSSIP_ID_SIZE]; /* Only members can read it. */
    struct gossip_address address;  /* The datagram must come from this IP address. */
};

void beacon_write(const struct gossip_crypto *crypto,
                  const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE], const struct beacon *beacon,
                  uint8_t ret_data[BEACON_SIZE]);

/* Whether datagram is a beacon with this secret, and comes from where it was made. */
bool beacon_open(const struct gossip_crypto *crypto, const uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE],
                 const struct gossip_datagram *datagram, struct beacon *ret_beacon);

/* The header of a box. */
struct box_header {
    const uint8_t *receiver; /* GOSSIP_ID_SIZE */
    const uint8_t *sender;   /* GOSSIP_ID_SIZE */
    uint64_t boot_id;
    uint64_t counter;
};

/* Computes the key that two nodes share. false if the other's key is unfit. */
bool pair_key(const struct gossip_crypto *crypto, const struct gossip_identity *identity,
              const uint8_t key[GOSSIP_KEY_SIZE], uint8_t ret_key[32]);

/* Reads the header of a box. datagram_kind() must have accepted data as a box. */
void box_header_read(const uint8_t *data, struct box_header *ret_header);

/* Decrypts a box to ret_plain. Returns the size of the plain text, at least 1; 0 if the box is
 * forged. */
size_t box_open(const struct gossip_crypto *crypto, const uint8_t key[32], const uint8_t *data,
                size_t size, uint8_t ret_plain[GOSSIP_PLAIN_MAX]);

/* Writes a box. Returns its size. plain_size is 1 to GOSSIP_PLAIN_MAX. */
size_t box_write(const struct gossip_crypto *crypto, const uint8_t key[32],
                 const struct box_header *header, const uint8_t nonce[GOSSIP_BOX_NONCE_SIZE],
                 const uint8_t *plain, size_t plain_size, uint8_t ret_data[GOSSIP_DATAGRAM_MAX]);

/* The signature at the end of a digest. It covers the message, sender, receiver, boot and
 * counter. */
void digest_sign(const struct gossip_crypto *crypto, const struct gossip_identity *identity,
                 const struct box_header *header, const uint8_t *message, size_t size,
                 uint8_t ret_signature[GOSSIP_SIGNATURE_SIZE]);
bool digest_verify(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                   const struct box_header *header, const uint8_t *message, size_t size,
                   const uint8_t key[GOSSIP_KEY_SIZE], const uint8_t *signature);

/* Makes a token for the node that says hello from address, valid for this time slot. */
void token_make(const struct gossip_crypto *crypto, const uint8_t key[32],
                const struct gossip_address *address, const uint8_t node[GOSSIP_ID_SIZE],
                uint64_t boot_id, uint64_t slot, uint8_t ret_token[GOSSIP_TOKEN_SIZE]);

/* An address in messages and hashes: 16 bytes and the port. */
constexpr int ADDRESS_SIZE = 18;
void address_write(const struct gossip_address *address, uint8_t ret_bytes[ADDRESS_SIZE]);
void address_read(const uint8_t bytes[ADDRESS_SIZE], struct gossip_address *ret_address);
bool address_equal(const struct gossip_address *a, const struct gossip_address *b);

/* Whether both seem to lie behind one router: they have the same IP address, or the same global
 * prefix of 64 bits. That is a guess, since a provider may put several sites behind either. A
 * private prefix does not count, because a VPN usually gives it to all sites. */
bool address_shares_router(const struct gossip_address *a, const struct gossip_address *b);

/* Whether it is 0.0.0.0 or [::]. A datagram to these goes to the machine of its sender. */
bool address_is_any(const struct gossip_address *address);

/* An address in fe80::/64 has the number of its interface in bytes that are zero on the link. */
constexpr int ZONE_OFFSET = 4;
constexpr int ZONE_SIZE = 4;
bool address_may_have_zone(const struct gossip_address *address);

/* 0: it has none. */
uint32_t address_zone(const struct gossip_address *address);
void address_set_zone(struct gossip_address *address, uint32_t zone);

#endif
