#include "gossip/state/batch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"

void batch_start(struct batch *batch, struct authors *authors)
{
    for (size_t i = 0; i < batch->event_count; i++) {
        const struct gossip_record *record = &batch->records[batch->events[i].record];
        struct author *author = authors->items[record->as.event.author];

        author->batch_first = NO_INDEX;
        author->batch_last = NO_INDEX;
        author_note_saved(author);
    }
    batch->record_count = 0;
    batch->record_bytes = 0;
    batch->event_count = 0;
    batch->datagram_count = 0;
    batch->datagram_bytes = 0;
    batch->ask_count = 0;
    batch->notice_count = 0;
    batch->result_count = 0;
    arena_reset(&batch->arena);
}

void batch_clear(struct batch *batch)
{
    free(batch->records);
    free(batch->events);
    free(batch->datagrams);
    free(batch->notices);
    free((void *)batch->texts);
    free(batch->results);
    arena_clear(&batch->arena);
    memset(batch, 0, sizeof(*batch));
}

/* Adds an element to an array. Returns the place of the element, or NULL without memory. */
static void *append(void *array, size_t *count, size_t *capacity, size_t element_size)
{
    void **items = array;

    if (*count == *capacity) {
        void *moved = array_reserve(*items, capacity, *count + 1, element_size);

        if (moved == nullptr)
            return nullptr;
        *items = moved;
    }
    return (char *)*items + (*count)++ * element_size;
}

int batch_save(struct batch *batch, const struct gossip_record *record)
{
    struct gossip_record *place =
        append(&batch->records, &batch->record_count, &batch->record_capacity, sizeof(*record));

    if (place == nullptr)
        return GOSSIP_ERR_NOMEM;
    *place = *record;
    batch->record_bytes += sizeof(*record);
    if (record->kind == GOSSIP_RECORD_EVENT)
        batch->record_bytes += record->as.event.body_size + record->as.event.context_size;
    if (record->kind == GOSSIP_RECORD_SIGNED)
        batch->record_bytes += record->as.signed_record.size;
    return GOSSIP_OK;
}

[[nodiscard]] static int save_meta(struct batch *batch, const char *name,
                                   struct gossip_meta_record meta)
{
    meta.name = arena_copy(&batch->arena, name, strlen(name) + 1);
    if (meta.name == nullptr)
        return GOSSIP_ERR_NOMEM;
    return batch_save(batch, &(struct gossip_record){.kind = GOSSIP_RECORD_META, .as.meta = meta});
}

int batch_save_number(struct batch *batch, const char *name, uint64_t number)
{
    return save_meta(batch, name, (struct gossip_meta_record){.number = number});
}

int batch_save_bytes(struct batch *batch, const char *name, const void *bytes, size_t size)
{
    struct gossip_meta_record meta = {.bytes = arena_copy(&batch->arena, bytes, size),
                                      .size = size};

    return meta.bytes == nullptr ? GOSSIP_ERR_NOMEM : save_meta(batch, name, meta);
}

int batch_save_signed(struct batch *batch, uint8_t type, const uint8_t id[GOSSIP_HASH_SIZE],
                      const uint8_t *bytes, size_t size)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_SIGNED};
    struct gossip_signed_record *saved = &record.as.signed_record;

    *saved = (struct gossip_signed_record){.type = type, .size = size};
    memcpy(saved->id, id, GOSSIP_HASH_SIZE);
    if (bytes != nullptr && (saved->bytes = arena_copy(&batch->arena, bytes, size)) == nullptr)
        return GOSSIP_ERR_NOMEM;
    return batch_save(batch, &record);
}

int batch_save_mentions(struct batch *batch, uint32_t author, size_t had, const struct words *words)
{
    int error = GOSSIP_OK;

    for (size_t i = 0; i < words->count && error >= 0; i++)
        error = batch_save(
            batch, &(struct gossip_record){.kind = GOSSIP_RECORD_MENTION,
                                           .as.mention = {author, had + i + 1, words->items[i]}});
    return error;
}

int batch_save_event(struct batch *batch, struct author *author,
                     const struct gossip_event_record *event)
{
    struct gossip_record record = {.kind = GOSSIP_RECORD_EVENT, .as.event = *event};
    struct batch_event *place =
        append(&batch->events, &batch->event_count, &batch->event_capacity, sizeof(*place));
    ptrdiff_t index;
    int error;

    if (place == nullptr)
        return GOSSIP_ERR_NOMEM;
    error = batch_save(batch, &record);
    if (error < 0) {
        batch->event_count--;
        return error;
    }
    *place = (struct batch_event){.record = batch->record_count - 1, .next = NO_INDEX};
    index = (ptrdiff_t)batch->event_count - 1;
    if (author->batch_last == NO_INDEX)
        author->batch_first = index;
    else
        batch->events[author->batch_last].next = index;
    author->batch_last = index;
    return GOSSIP_OK;
}

int batch_send(struct batch *batch, const struct gossip_address *to, const uint8_t *data,
               size_t size)
{
    const uint8_t *copy = arena_copy(&batch->arena, data, size);
    struct gossip_datagram *place;

    if (copy == nullptr)
        return GOSSIP_ERR_NOMEM;
    place = append(&batch->datagrams, &batch->datagram_count, &batch->datagram_capacity,
                   sizeof(*place));
    if (place == nullptr)
        return GOSSIP_ERR_NOMEM;
    assert(size <= GOSSIP_DATAGRAM_MAX && to->port != 0);
    *place = (struct gossip_datagram){.address = *to, .data = copy, .size = size};
    batch->datagram_bytes += size;
    return GOSSIP_OK;
}

int batch_ask(struct batch *batch, const struct gossip_address *to, const uint8_t *data,
              size_t size)
{
    int error = batch_send(batch, to, data, size);

    if (error >= 0 && batch->ask_count == batch->datagram_count - 1)
        batch->ask_count++;
    return error;
}

int batch_notice(struct batch *batch, const struct gossip_notice *notice)
{
    return batch_notice_text(batch, notice, nullptr);
}

int batch_notice_text(struct batch *batch, const struct gossip_notice *notice, const char *text)
{
    size_t count = batch->notice_count;
    const char **copy = append((void *)&batch->texts, &count, &batch->text_capacity, sizeof(*copy));
    struct gossip_notice *place;

    if (copy == nullptr)
        return GOSSIP_ERR_NOMEM;
    *copy = text == nullptr
                ? nullptr
                : (const char *)arena_copy(&batch->arena, (const uint8_t *)text, strlen(text) + 1);
    if (text != nullptr && *copy == nullptr)
        return GOSSIP_ERR_NOMEM;
    place = append(&batch->notices, &batch->notice_count, &batch->notice_capacity, sizeof(*notice));
    if (place == nullptr)
        return GOSSIP_ERR_NOMEM;
    *place = *notice;
    return GOSSIP_OK;
}

int batch_result(struct batch *batch, const struct gossip_result *result)
{
    struct gossip_result *place =
        append(&batch->results, &batch->result_count, &batch->result_capacity, sizeof(*result));

    if (place == nullptr)
        return GOSSIP_ERR_NOMEM;
    *place = *result;
    return GOSSIP_OK;
}
