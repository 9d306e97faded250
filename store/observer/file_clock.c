#include "store/observer/file_clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/clocks/author_name.h"
#include "gossip/format/certificate.h"
#include "gossip/history/first_epoch.h"
#include "gossip/gossip.h"
#include "gossip/base/array.h"

struct named_author {
    const struct gossip_author_record *record; /* Lent by the memory store. */
    char name[GOSSIP_NAME_MAX + 1];            /* From its certificate; empty: it has none. */
    enum epoch_place place;                    /* Position among the epochs of its key. */
    bool shares_name;                          /* As in struct author_title. */
    bool shares_epoch;
};

struct members {
    struct named_author *authors;
    size_t count;
    size_t capacity;
};

static int add_author(struct members *members, const struct gossip_author_record *record)
{
    if (members->count == members->capacity) {
        struct named_author *wider =
            array_reserve(members->authors, &members->capacity, members->count + 1, sizeof(*wider));

        if (wider == nullptr)
            return GOSSIP_ERR_NOMEM;
        members->authors = wider;
    }
    members->authors[members->count++] = (struct named_author){.record = record};
    return GOSSIP_OK;
}

/* Certificates were verified before they were saved. If a key has several, the first by id gives
 * the name. */
static void add_name(struct members *members, const struct gossip_signed_record *record)
{
    struct certificate certificate;

    if (record->type != GOSSIP_SIGNED_CERTIFICATE || record->bytes == nullptr ||
        !certificate_read(gossip_crypto_sodium(), record->bytes, record->size, &certificate))
        return;
    for (size_t i = 0; i < members->count; i++) {
        struct named_author *author = &members->authors[i];

        if (author->name[0] == '\0' &&
            memcmp(author->record->key, certificate.key, GOSSIP_KEY_SIZE) == 0)
            memcpy(author->name, certificate.name, sizeof(author->name));
    }
}

/* Stores of earlier versions show the order of epochs only by mentions: an epoch that names another
 * epoch of its key is not the first. */
static void add_mention(struct members *members, const struct gossip_mention_record *record)
{
    if (record->author < members->count && record->mentioned < members->count &&
        memcmp(members->authors[record->author].record->key,
               members->authors[record->mentioned].record->key, GOSSIP_KEY_SIZE) == 0)
        members->authors[record->author].place = EPOCH_FOLLOWS;
}

/* A load shows authors before mentions and signed records. */
static int collect(void *context, const struct gossip_record *record)
{
    struct members *members = context;

    if (record->kind == GOSSIP_RECORD_AUTHOR)
        return add_author(members, &record->as.author);
    if (record->kind == GOSSIP_RECORD_MENTION)
        add_mention(members, &record->as.mention);
    if (record->kind == GOSSIP_RECORD_SIGNED)
        add_name(members, &record->as.signed_record);
    return 0;
}

/* A load shows meta records first. The first other record ends it. */
static int collect_places(void *context, const struct gossip_record *record)
{
    struct members *members = context;

    if (record->kind != GOSSIP_RECORD_META)
        return 1;
    for (size_t i = 0; i < members->count; i++)
        first_epoch_read(&record->as.meta, members->authors[i].record->id,
                         &members->authors[i].place);
    return 0;
}

static bool is_first(const struct named_author *author)
{
    return author->record->have > 0 && author->place != EPOCH_FOLLOWS;
}

static int by_name(const void *a, const void *b)
{
    const struct named_author *const *first = a;
    const struct named_author *const *second = b;

    int order = strcmp((*first)->name, (*second)->name);

    return order != 0
               ? order
               : memcmp((*first)->record->epoch, (*second)->record->epoch, GOSSIP_EPOCH_SIZE);
}

static int find_shared(const struct members *members)
{
    struct named_author **sorted = calloc(members->count + 1, sizeof(struct named_author *));

    if (sorted == nullptr)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = 0; i < members->count; i++)
        sorted[i] = &members->authors[i];
    qsort(sorted, members->count, sizeof(struct named_author *), by_name);
    for (size_t start = 0, end; start < members->count; start = end) {
        struct name_sharers sharers = {};

        for (end = start;
             end < members->count && strcmp(sorted[start]->name, sorted[end]->name) == 0; end++) {
            name_sharers_add(&sharers, sorted[end]->record->key, is_first(sorted[end]),
                             sorted[end]->record->cut != 0);
            if (end > start && by_name(&sorted[end - 1], &sorted[end]) == 0)
                sorted[end - 1]->shares_epoch = sorted[end]->shares_epoch = true;
        }
        for (size_t i = start; i < end; i++)
            sorted[i]->shares_name = !name_sharers_mean(&sharers, is_first(sorted[i]));
    }
    free(sorted);
    return GOSSIP_OK;
}

static int write_name(void *context, uint32_t number, char *name, size_t size)
{
    const struct members *members = context;
    const struct named_author *author = &members->authors[number];
    const struct author_title title = {.name = author->name,
                                       .epoch = author->record->epoch,
                                       .id = author->record->id,
                                       .shares_name = author->shares_name,
                                       .shares_epoch = author->shares_epoch};

    return author_name_write(&title, name, size);
}

/* The seq of the last event that counts. */
static uint64_t counter_of(const struct gossip_author_record *author)
{
    return author->cut != 0 && author->have >= author->cut ? author->cut - 1 : author->have;
}

static int write_members(struct members *members, char **ret_text)
{
    struct gossip_vclock clock = {};
    size_t size;
    char *text;
    char *line;
    int error = gossip_vclock_reserve(&clock, members->count);

    for (size_t i = 0; i < members->count && error == GOSSIP_OK; i++) {
        uint64_t counter = counter_of(members->authors[i].record);

        /* Set directly, because a record may hold a larger counter than the protocol allows. */
        if (counter == 0)
            continue;
        clock.authors[clock.count] = (uint32_t)i;
        clock.counters[clock.count++] = counter;
    }
    if (error == GOSSIP_OK)
        error = gossip_vclock_to_json(&clock, write_name, members, &text);
    gossip_vclock_clear(&clock);
    if (error < 0)
        return error;
    size = strlen(text);
    line = realloc(text, size + 2);
    if (line == nullptr) {
        free(text);
        return GOSSIP_ERR_NOMEM;
    }
    memcpy(line + size, "\n", 2);
    *ret_text = line;
    return GOSSIP_OK;
}

int file_clock_write(struct gossip_store *store, char **ret_text, struct explanation *explanation)
{
    struct members *members = calloc(1, sizeof(*members));
    int error = members == nullptr ? GOSSIP_ERR_NOMEM : store->ops->load(store, collect, members);

    if (error == GOSSIP_OK)
        error = store->ops->load(store, collect_places, members);
    if (error >= 0)
        error = find_shared(members);
    if (error == GOSSIP_OK)
        error = write_members(members, ret_text);
    if (error == GOSSIP_ERR_INVALID)
        explanation_set(explanation, "two authors have the same id");
    if (members != nullptr)
        free(members->authors);
    free(members);
    return error;
}

static int any_name(void *context, const char *, size_t, uint32_t *ret_author)
{
    uint32_t *count = context;

    *ret_author = (*count)++;
    return GOSSIP_OK;
}

bool file_clock_is(const char *text, size_t size)
{
    struct gossip_vclock clock = {};
    uint32_t count = 0;
    bool is = gossip_vclock_from_json(&clock, text, size, any_name, &count, nullptr) == GOSSIP_OK;

    gossip_vclock_clear(&clock);
    return is;
}
