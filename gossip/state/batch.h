/*
 * The results of a batch of steps: records to save, then datagrams to send, results and notices.
 * All of it is lent until the next batch starts.
 */
#ifndef GOSSIP_BATCH_H
#define GOSSIP_BATCH_H

#include "gossip/base/arena.h"
#include "gossip/state/authors.h"
#include "gossip/gossip.h"

/* One event of the batch. The events of one author are linked in the order of seq. */
struct batch_event {
    size_t record;  /* Index in records. */
    ptrdiff_t next; /* Index in events of the author's next event, or NO_INDEX. */
};

struct batch {
    struct arena arena;
    struct gossip_record *records;
    size_t record_count;
    size_t record_capacity;
    size_t record_bytes;
    struct batch_event *events;
    size_t event_count;
    size_t event_capacity;
    struct gossip_datagram *datagrams;
    size_t datagram_count;
    size_t datagram_capacity;
    size_t datagram_bytes;
    /* The first ask_count datagrams only ask for events. They may be sent before the records are
     * saved. */
    size_t ask_count;
    struct gossip_notice *notices;
    size_t notice_count;
    size_t notice_capacity;
    const char **texts; /* One for each notice; NULL: it has none. */
    size_t text_capacity;
    struct gossip_result *results;
    size_t result_count;
    size_t result_capacity;
};

/* Empties the batch. The events in it count as saved from now on. */
void batch_start(struct batch *batch, struct authors *authors);
void batch_clear(struct batch *batch);

/* Each call appends one element. NOMEM: nothing has changed. What a record points to must live as
 * long as the batch; its arena does. */
[[nodiscard]] int batch_save(struct batch *batch, const struct gossip_record *record);
[[nodiscard]] int batch_save_event(struct batch *batch, struct author *author,
                                   const struct gossip_event_record *event);
int batch_send(struct batch *batch, const struct gossip_address *to, const uint8_t *data,
               size_t size); /* Copies data. */
int batch_ask(struct batch *batch, const struct gossip_address *to, const uint8_t *data,
              size_t size); /* The same for a datagram that only asks for events. */
int batch_notice(struct batch *batch, const struct gossip_notice *notice);
int batch_notice_text(struct batch *batch, const struct gossip_notice *notice,
                      const char *text); /* Copies text, which may be NULL. */
int batch_result(struct batch *batch, const struct gossip_result *result);

/* These append a meta record or a signed record, and copy all that it points to. A signed record
 * without bytes is removed from the store. NOMEM. */
[[nodiscard]] int batch_save_number(struct batch *batch, const char *name, uint64_t number);
[[nodiscard]] int batch_save_bytes(struct batch *batch, const char *name, const void *bytes,
                                   size_t size);
[[nodiscard]] int batch_save_signed(struct batch *batch, uint8_t type,
                                    const uint8_t id[GOSSIP_HASH_SIZE], const uint8_t *bytes,
                                    size_t size);

/* Appends words of an author's mentions, after so many that it has. NOMEM. */
[[nodiscard]] int batch_save_mentions(struct batch *batch, uint32_t author, size_t had,
                                      const struct words *words);

#endif
