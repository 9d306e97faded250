/*
 * Every limit, size and domain of the protocol, in one place. docs/reference/protocol.md shows the
 * same table and a test compares the two.
 *
 * A constant marked "validity" decides what every node accepts; changing it splits a cluster. The
 * others bound what one node keeps or sends, and may differ between versions.
 */
#ifndef GOSSIP_LIMITS_H
#define GOSSIP_LIMITS_H

#include <stdint.h>

/* The limits. */
enum gossip_limit {
    /* Sizes of what cryptography makes. */
    GOSSIP_KEY_SIZE = 32,       /* An Ed25519 public key. */
    GOSSIP_SEED_SIZE = 32,      /* An Ed25519 seed, which makes the secret key. */
    GOSSIP_SECRET_SIZE = 64,    /* An Ed25519 secret key as libsodium keeps it. */
    GOSSIP_SIGNATURE_SIZE = 64, /* An Ed25519 signature. */
    GOSSIP_HASH_SIZE = 32,      /* BLAKE2b-256. */
    GOSSIP_ID_SIZE = 16,        /* An author's, a node's or a record's id. */
    GOSSIP_EPOCH_SIZE = 8,      /* The random bits that make an epoch. */
    GOSSIP_BOX_NONCE_SIZE = 24, /* XChaCha20. */
    GOSSIP_BOX_TAG_SIZE = 16,   /* Poly1305. */
    GOSSIP_TOKEN_SIZE = 16,     /* Keyed BLAKE2b-128. */
    GOSSIP_NONCE_SIZE = 16,     /* Names a hello or an exchange. */
    GOSSIP_SHORT_HASH_SIZE = 8, /* Head hashes in a digest's list, keyed. */
    GOSSIP_CLUSTER_SECRET_SIZE = 32,

    /* Datagrams. 1,200 bytes pass every path that IPv6 allows, headers included. */
    GOSSIP_DATAGRAM_MAX = 1200,
    GOSSIP_HELLO_SIZE = 512,     /* A hello is padded to this; a welcome is never longer. */
    GOSSIP_HEADER_SIZE = 8,      /* Magic, version, kind, three zero bytes. */
    GOSSIP_BOX_HEADER_SIZE = 80, /* Up to the ciphertext. */
    GOSSIP_PLAIN_MAX = 1104,     /* What fits into a box: 1200 - 80 - 16. */

    /* Events (validity). */
    GOSSIP_BODY_MAX = 1048576,          /* Bytes of a body. */
    GOSSIP_CONTEXT_ENTRIES_MAX = 16384, /* Entries in one event's frame. */
    GOSSIP_SEAL_EVERY = 64,             /* Each multiple of it requires a seal. */
    GOSSIP_SEAL_BYTES = 1048576,        /* So does an event with which bodies reach this size. */
    GOSSIP_RUN_SIZE_MAX = 2097408,      /* A run's stream: under 2 MiB of bodies, 64 lengths. */
    GOSSIP_NAME_MAX = 32,               /* Bytes of a node's name. */
    GOSSIP_RECORD_MAX = 8192,           /* Bytes of a signed record. */
    GOSSIP_EVICTION_EPOCHS_MAX = 64,    /* Epochs that one record of an eviction names. */

    /* What one node publishes, unless it is configured otherwise. */
    GOSSIP_PAYLOAD_DEFAULT = 65536,
    GOSSIP_PAYLOAD_MAX = 1000000, /* Configurable up to this: a body also holds a frame. */

    /* Decoding: a datagram's message never takes more than this, whatever its bytes. */
    GOSSIP_ARENA_SIZE = 65536,
    GOSSIP_ARENA_ALLOCATIONS = 1024,
    GOSSIP_MESSAGE_DEPTH = 3,

    /* Windows of a pull: one round trip brings at most this. */
    GOSSIP_WINDOW_EVENTS = 2048,
    GOSSIP_WINDOW_BYTES = 1048576,
    GOSSIP_WINDOW_BYTES_MIN = 16384,
    GOSSIP_WANTS_MAX = 24,  /* Ranges in one pull; 24 of them fit a datagram. */
    GOSSIP_GAPS_MAX = 32,   /* Gaps of one run that a pull names. */
    GOSSIP_HASHES_MAX = 24, /* Hashes that one message asks for; as many fit a datagram. */

    /* Held-back events (verified, their context not yet here) and unfinished runs: of each key, and
       of all that no pull has asked for. */
    GOSSIP_PENDING_EVENTS = 4096,
    GOSSIP_PENDING_BYTES = 4194304,
    GOSSIP_RUNS_HELD = 256,
    GOSSIP_RUNS_BYTES = 8388608,

    /* With so much memory in parts for all peers together, a node queues no more, apart from a few
     * light pushes for each peer. */
    GOSSIP_FLOWS_BYTES = 16777216,
    GOSSIP_RATE_LEAST = 2000, /* Of gossip_options.rate_max. */

    /* Passing on: what is kept of each peer. */
    GOSSIP_SPREAD_IDS = 64, /* Nodes that it hears, or does not hear; as many fit a datagram. */
    GOSSIP_SPREAD_AUTHORS = 1024, /* Authors whose events it may get from others. */

    /* A batch, which is one commit, ends at either of these. */
    GOSSIP_BATCH_INPUTS = 512,
    GOSSIP_BATCH_BYTES = 1048576,

    GOSSIP_CHECKPOINT_EVERY = 64, /* A full context is stored at each multiple of it. */
    GOSSIP_LEASE = 1024,          /* How many own events the side file's mark is ahead. */
    GOSSIP_REPLAY_WINDOW = 1024,  /* Datagrams per sender and boot that may overtake others. */

    /* What this node does at most for unproven addresses, and for hellos. */
    GOSSIP_HELLOS_TOLD = 2,            /* Our hellos to an address that we only heard of. */
    GOSSIP_TOLD_MAX = 64,              /* Addresses from one peer that we try at once. */
    GOSSIP_TOLD_PER_SECOND = 4,        /* How many more each second. */
    GOSSIP_HELLOS_MAX = 128,           /* Hellos in the name of one member that we check at once. */
    GOSSIP_HELLOS_PER_SECOND = 32,     /* How many more each second. */
    GOSSIP_STRANGERS_PER_SECOND = 100, /* Hellos with new certificates, of all senders. */

    /* Bytes of events that we read to answer one member: at once, and how many more each second.
     * A new member without a limit gets a day's budget of bytes besides. */
    GOSSIP_ANSWERS_BYTES = 1073741824,
    GOSSIP_ANSWERS_PER_SECOND = 16777216,
    /* Digests and walks that we handle for one member: at once, and how many more each second. Each
     * of them takes a signature or many hashes. A node that catches up sends some 50 a second, or
     * some 300 if hundreds of authors differ among thousands. */
    GOSSIP_DIGESTS_MAX = 5000,
    GOSSIP_DIGESTS_PER_SECOND = 1000,

    /* Times, in milliseconds. */
    GOSSIP_PERIOD_MS = 1000,       /* Between exchanges, jittered by a tenth. */
    GOSSIP_PERIOD_MAX_MS = 30000,  /* Up to this while all peers are in step. */
    GOSSIP_HELLO_MAX_MS = 60000,   /* Longest time between hellos to a silent address. */
    GOSSIP_TOKEN_SLOT_MS = 60000,  /* A token is good in the slot it was made and the next. */
    GOSSIP_ALONE_AFTER_MS = 10000, /* How long a start waits for answers of peers. */
    GOSSIP_READ_WAIT_MS = 2000, /* How long after a restart reads wait for the node to catch up. */
    GOSSIP_HLC_AHEAD_MS = 500,  /* How far a stamp from the future may move our clock ahead. */
    GOSSIP_AHEAD_TOLD_MS = 10000, /* A node reports when its own stamps are this far ahead. */
    GOSSIP_PROMISE_MS = 1000,     /* How long we ask no other peer for what one says it has. */
    GOSSIP_PROMISES_MAX = 20,     /* How often bytes prolong that before they prove to be events. */
    GOSSIP_FANOUT_MAX = 3,

    GOSSIP_ONCE_MAX = 64, /* Bytes of the key of an event that is written once. */

    /* Values. Nodes with other numbers would show other values. */
    GOSSIP_VALUE_KEY_MAX = 256, /* Bytes of the key of a value. */
    GOSSIP_BESIDE_MAX = 64,     /* Events that one put or delete can name as not seen. */
    GOSSIP_RENEWALS_MAX = 1024, /* Renewals of the cluster's key (validity). */
};

/* Bytes of the hash by which a store finds an event that is written once. Local. */
enum { GOSSIP_ONCE_HASH_SIZE = 16 };

/* The last value a counter can take (validity): SQLite's integers are signed, and it leaves room
 * for a flag bit in a digest. */
#define GOSSIP_COUNTER_MAX (UINT64_C(1) << 62)

/* Domains: what is hashed or signed starts with one of these, the final NUL included, so that no
 * bytes signed for one purpose mean anything for another. */
#define GOSSIP_DOMAIN_NODE        "gossip/node/1"
#define GOSSIP_DOMAIN_AUTHOR      "gossip/author/1"
#define GOSSIP_DOMAIN_EVENT       "gossip/event/1"
#define GOSSIP_DOMAIN_MENTION     "gossip/mention/1"
#define GOSSIP_DOMAIN_SEAL        "gossip/seal/1"
#define GOSSIP_DOMAIN_RECORD      "gossip/record/1"
#define GOSSIP_DOMAIN_CERTIFICATE "gossip/certificate/1"
#define GOSSIP_DOMAIN_EVICTION    "gossip/eviction/1"
#define GOSSIP_DOMAIN_TAG         "gossip/tag/1"
#define GOSSIP_DOMAIN_HELLO       "gossip/hello/1"
#define GOSSIP_DOMAIN_WELCOME     "gossip/welcome/1"
#define GOSSIP_DOMAIN_PAIR        "gossip/pair/1"
#define GOSSIP_DOMAIN_DIGEST      "gossip/digest/1"
#define GOSSIP_DOMAIN_TOKEN       "gossip/token/1"
#define GOSSIP_DOMAIN_LEAF        "gossip/leaf/1"
#define GOSSIP_DOMAIN_BRANCH      "gossip/branch/1"
#define GOSSIP_DOMAIN_CHILD       "gossip/child/1"
#define GOSSIP_DOMAIN_RECORDS     "gossip/records/1"
#define GOSSIP_DOMAIN_ROOT        "gossip/root/1"
#define GOSSIP_DOMAIN_HEAD        "gossip/head/1"
#define GOSSIP_DOMAIN_ARCHIVE     "gossip/archive/1"
#define GOSSIP_DOMAIN_COMPLETE    "gossip/complete/1"
#define GOSSIP_DOMAIN_RENEWAL     "gossip/renewal/1"
#define GOSSIP_DOMAIN_SECRET      "gossip/secret/1"
#define GOSSIP_DOMAIN_BEFORE      "gossip/before/1"
#define GOSSIP_DOMAIN_INVITATION  "gossip/invitation/1"
#define GOSSIP_DOMAIN_INVITED     "gossip/invited/1"
#define GOSSIP_DOMAIN_SUCCESSOR   "gossip/successor/1"
#define GOSSIP_DOMAIN_BEACON      "gossip/beacon/1"

#endif
