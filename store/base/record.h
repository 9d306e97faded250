/*
 * Records: the rules that are the same for all stores.
 */
#ifndef GOSSIP_STORE_RECORD_H
#define GOSSIP_STORE_RECORD_H

#include "gossip/base/explanation.h"
#include "gossip/store.h"

/* Most bytes that a store takes as a value, body or context. Far above the limits of the protocol,
 * and far below those of SQLite. */
constexpr int RECORD_BYTES_MAX = 67108864;

/* INVALID for a record that no store can keep: a number past 2^63 - 1, a 0 where counting starts at
 * 1, more bytes than RECORD_BYTES_MAX, an empty name. */
int record_check(const struct gossip_record *record, struct explanation *explanation);

/* Compares the keys of two records of the same kind. */
int record_compare(const struct gossip_record *a, const struct gossip_record *b);

/* Decides what to do when event is saved, and stored has the same delivery number or the same dot.
 * OK: nothing, or add the seal (*ret_adds_seal). EXISTS: they differ. An event without a seal never
 * removes the stored seal. */
int record_resave(const struct gossip_event_record *stored, const struct gossip_event_record *event,
                  bool *ret_adds_seal, struct explanation *explanation);

/* Explains and returns INVALID, for an event that is not stored although its delivery number is not
 * past last. */
int record_out_of_order(const struct gossip_event_record *event, uint64_t last,
                        struct explanation *explanation);

/* Longest text of an address, with its final NUL. */
constexpr int RECORD_ADDRESS_TEXT_MAX = 64;

/* "192.0.2.1:7000" or "[2001:db8::1]:7000", and back. */
void record_address_to_text(const struct gossip_address *address,
                            char ret_text[RECORD_ADDRESS_TEXT_MAX]);
bool record_address_from_text(const char *text, struct gossip_address *ret_address);

#endif
