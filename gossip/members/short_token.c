#include "gossip/members/short_token.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/members/former.h"
#include "gossip/members/holdings.h"
#include "gossip/membership.h"
#include "gossip/state/outbox.h"

static void hash_text(const struct gossip_node *node, const char *text,
                      uint8_t ret_hash[TOKEN_HASH_SIZE])
{
    static const char domain[] = "gossip/cursor/1";
    uint8_t hash[GOSSIP_HASH_SIZE];

    node->crypto->hash(
        hash, (const struct gossip_piece[]){{domain, sizeof(domain)}, {text, strlen(text)}}, 2);
    memcpy(ret_hash, hash, TOKEN_HASH_SIZE);
}

/* Whether entry names the author's last event. Only such an entry can be left to the base, because
 * pruning keeps the hash and context of just that event. */
static bool is_last(const struct author *author, const struct token_entry *entry)
{
    return entry != nullptr && entry->seq == author->stored.have &&
           !author_is_contested(author, entry->seq) &&
           memcmp(entry->head, author->stored.head_hash, TOKEN_HEAD_SIZE) == 0;
}

/* Chooses the base: among the former authors whose last event the cursor covers, the one that has
 * seen the most other authors. */
static const struct author *choose_base(const struct gossip_node *node, const struct token *token,
                                        const bool *is_former)
{
    const struct author *base = nullptr;

    for (size_t i = node->authors.count; i-- > 0;) {
        const struct author *author = node->authors.items[node->authors.by_id[i]];

        if (is_former[author->stored.number] &&
            (base == nullptr || author->stored.mentions > base->stored.mentions) &&
            is_last(author, token_find(token, author->stored.id)))
            base = author;
    }
    return base;
}

/* Lists the entries of the cursor that do not follow from the base's context. That includes all
 * authors that still write, since the reader's node may have pruned the hashes of their events.
 * Returns false if two authors' ids begin alike. */
static bool list_differences(const struct authors *authors, const struct token *token,
                             const struct gossip_vclock *context, const bool *is_former,
                             struct token *listed)
{
    const struct token_entry *next = token->entries;
    const struct token_entry *end = next + token->count;

    for (size_t i = 0; i < authors->count; i++) {
        const struct author *author = authors->items[authors->by_id[i]];
        uint64_t named = gossip_vclock_get(context, author->stored.number);
        struct token_entry entry = {};

        memcpy(entry.id, author->stored.id, TOKEN_ID_SIZE);
        if (i > 0 &&
            memcmp(authors->items[authors->by_id[i - 1]]->stored.id, entry.id, TOKEN_ID_SIZE) == 0)
            return false;
        while (next < end && memcmp(next->id, entry.id, TOKEN_ID_SIZE) < 0)
            listed->entries[listed->count++] = *next++;
        if (next < end && memcmp(next->id, entry.id, TOKEN_ID_SIZE) == 0)
            entry = *next++;
        if (entry.seq != named ||
            (named > 0 && !(is_former[author->stored.number] && is_last(author, &entry))))
            listed->entries[listed->count++] = entry;
    }
    while (next < end)
        listed->entries[listed->count++] = *next++;
    return true;
}

int short_token_make(struct gossip_node *node, const struct token *token, const char *text,
                     char **ret_text)
{
    struct token listed = {
        .entries = malloc((token->count + node->authors.count) * sizeof(*listed.entries))};
    bool *is_former = listed.entries == nullptr ? nullptr : former_find(node);
    const struct author *base =
        is_former == nullptr ? nullptr : choose_base(node, token, is_former);
    const struct gossip_vclock *context = nullptr;
    int error = is_former == nullptr ? GOSSIP_ERR_NOMEM : GOSSIP_ERR_NOT_FOUND;

    if (base != nullptr)
        error = context_of(&node->contexts, base->stored.number, base->stored.have, &context);
    if (error >= 0 && !list_differences(&node->authors, token, context, is_former, &listed))
        error = GOSSIP_ERR_NOT_FOUND;
    if (error >= 0) {
        memcpy(listed.base.id, base->stored.id, TOKEN_ID_SIZE);
        hash_text(node, text, listed.hash);
        *ret_text = token_encode_short(node->identity->cluster, &listed);
        error = *ret_text == nullptr ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
    }
    free(is_former);
    token_clear(&listed);
    return error;
}

void short_token_write(struct gossip_node *node, struct token_entry *entries, size_t count,
                       size_t long_max, char *ret_text)
{
    char *text = nullptr;

    token_encode_into(TOKEN_CURSOR, node->identity->cluster, entries, count, ret_text);
    /* The caller cannot handle an error. If shortening fails, the long form stays, which means the
     * same. */
    if (count > long_max && node_keeps_events(node) &&
        short_token_make(node, &(struct token){.entries = entries, .count = count}, ret_text,
                         &text) >= 0 &&
        strlen(text) < strlen(ret_text))
        memcpy(ret_text, text, strlen(text) + 1);
    free(text);
}

static int take_head(void *context, const struct gossip_record *record)
{
    memcpy(context, record->as.event.hash, TOKEN_HEAD_SIZE);
    return 1;
}

/* Fills in the id and head for entry->seq. Returns 1, or 0 if the head is not known here. */
static int find_head(const struct gossip_node *node, const struct author *author,
                     struct token_entry *entry)
{
    memcpy(entry->id, author->stored.id, TOKEN_ID_SIZE);
    if (entry->seq == author->stored.have)
        memcpy(entry->head, author->stored.head_hash, TOKEN_HEAD_SIZE);
    else if (author->base != nullptr && entry->seq == author->base->chain.seq)
        memcpy(entry->head, author->base->chain.hash, TOKEN_HEAD_SIZE);
    else
        return node_keeps_events(node) ? events_read(&node->contexts, author->stored.number,
                                                     entry->seq, entry->seq, take_head, entry->head)
                                       : 0;
    return 1;
}

static const struct author *find_base(const struct authors *authors, const struct token *token)
{
    uint8_t id[GOSSIP_ID_SIZE] = {};
    size_t place = authors_place(authors, memcpy(id, token->base.id, TOKEN_ID_SIZE));
    const struct author *author =
        place < authors->count ? authors->items[authors->by_id[place]] : nullptr;

    return author != nullptr && memcmp(author->stored.id, id, TOKEN_ID_SIZE) == 0 ? author
                                                                                  : nullptr;
}

int short_token_has_base(struct gossip_node *node, const struct token *token)
{
    const struct author *author = find_base(&node->authors, token);
    struct token_entry stored = token->base;
    int error;

    if (author != nullptr && author_is_contested(author, stored.seq))
        return GOSSIP_ERR_NOT_FOUND;
    if (author == nullptr || author->stored.have < stored.seq)
        return 0;
    error = find_head(node, author, &stored);
    return error < 0 ? error : memcmp(stored.head, token->base.head, TOKEN_HEAD_SIZE) == 0;
}

static int add_context(const struct gossip_node *node, const struct token *token,
                       const struct gossip_vclock *context, struct token *whole)
{
    const struct token unseen = {.entries = token->entries + token->count,
                                 .count = token->unseen_count};
    int error = GOSSIP_OK;

    whole->entries = calloc(token->count + context->count, sizeof(*whole->entries));
    if (whole->entries == nullptr)
        return GOSSIP_ERR_NOMEM;
    whole->count = token->count;
    memcpy(whole->entries, token->entries, token->count * sizeof(*token->entries));
    for (size_t i = 0; i < context->count && error >= 0; i++) {
        const struct author *author = node->authors.items[context->authors[i]];

        if (token_find(token, author->stored.id) != nullptr ||
            token_find(&unseen, author->stored.id) != nullptr)
            continue;
        whole->entries[whole->count].seq = context->counters[i];
        error = find_head(node, author, &whole->entries[whole->count++]);
    }
    return error;
}

int short_token_expand(struct gossip_node *node, const struct token *token, struct token *ret_long)
{
    const struct author *base = find_base(&node->authors, token);
    const struct gossip_vclock *context = nullptr;
    uint8_t hash[TOKEN_HASH_SIZE];
    struct token whole = {};
    char *text = nullptr;
    int error = GOSSIP_ERR_NOT_FOUND;

    if (base != nullptr && token->base.seq >= base->stored.floor)
        error = context_of(&node->contexts, base->stored.number, token->base.seq, &context);
    if (error >= 0)
        error = add_context(node, token, context, &whole);
    if (error >= 0)
        text = token_encode(TOKEN_CURSOR, node->identity->cluster, whole.entries, whole.count);
    token_clear(&whole);
    if (text == nullptr)
        return error < 0 ? error : GOSSIP_ERR_NOMEM;
    hash_text(node, text, hash);
    error = memcmp(hash, token->hash, sizeof(hash)) == 0
                ? token_decode(TOKEN_CURSOR, node->identity->cluster, text, ret_long, nullptr)
                : GOSSIP_ERR_NOT_FOUND;
    free(text);
    return error;
}
