/*
 * The set of signed records that a node keeps and passes on, and its hash. Records are never
 * removed.
 */
#ifndef GOSSIP_RECORDS_H
#define GOSSIP_RECORDS_H

#include "gossip/format/certificate.h"
#include "gossip/format/eviction.h"
#include "gossip/format/proof.h"

/* A start checks the id of each record, which shows any damage. It checks the signatures of so many
 * evictions and certificates, and of all members that take part. gossip_verify() checks all. */
constexpr int RECORDS_CHECKED = 256;

struct signed_record {
    uint8_t id[GOSSIP_HASH_SIZE];
    uint8_t type;  /* enum gossip_signed_type */
    bool is_fresh; /* These two are for records in the set: revocations.h. */
    bool is_alarm;
    size_t size;
    uint8_t bytes[];
};

struct records {
    struct signed_record **items;     /* Ascending by id. */
    struct signed_record **evictions; /* Only the evictions, in the same order. */
    struct gossip_piece *pieces;      /* Memory for hashing all records. */
    size_t count;
    size_t eviction_count;
    uint64_t eviction_sum; /* Of the first 64 bits of their ids. */
    size_t renewal_count;
    size_t capacity;
    struct record_name *names; /* For records_next_about(). */
    size_t name_count;
    size_t name_capacity;
    uint8_t hash[GOSSIP_HASH_SIZE]; /* As records_hash() has last computed it. */
    bool is_hashed;                 /* No record has come since. */
};

void records_clear(struct records *records);

/* The record whose id begins with these GOSSIP_ID_SIZE bytes, or NULL. */
const struct signed_record *records_find(const struct records *records,
                                         const uint8_t id[GOSSIP_ID_SIZE]);

/* The place of the first record whose id is not below id. */
size_t records_place(const struct records *records, const uint8_t id[GOSSIP_ID_SIZE]);

/* Adds a copy of a record that is not in the set yet. NOMEM. */
int records_add(struct records *records, const struct gossip_crypto *crypto, const uint8_t *bytes,
                size_t size, const struct signed_record **ret_record);

/* Goes through the records of a type (0: any) that may be about a key, ascending by id: its
 * certificates, its proofs, or the evictions that have it as their key or in an entry. Others are
 * rare among them. *place is 0 at first. NULL: there are no more. */
const struct signed_record *records_next_about(const struct records *records, uint8_t type,
                                               const uint8_t *key, size_t *place);

/* The hash over all certificates, evictions and renewals. Proofs are left out. */
const uint8_t *records_hash(struct records *records, const struct gossip_crypto *crypto);

/* Read a record as what it is. False if it is of another type. */
bool record_certificate(const struct gossip_crypto *crypto, const struct signed_record *record,
                        struct certificate *ret_certificate);
bool record_eviction(const struct gossip_crypto *crypto, const struct signed_record *record,
                     struct eviction *ret_eviction);
bool record_proof(const struct gossip_crypto *crypto, const struct signed_record *record,
                  struct proof *ret_proof);

#endif
