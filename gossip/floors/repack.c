#include "gossip/floors/repack.h"

#include <stdlib.h>

constexpr int SLICE_BYTES = 262144;

struct repack {
    /* Kept values are still to be packed. They go before the bases, because after a restart only an
     * unpacked base shows that work is left. */
    bool has_values;
    struct place place;
    uint32_t author;
};

static bool has_plain_base(const struct gossip_node *node, const struct author *author)
{
    const struct base *base = author->base;

    return base != nullptr && references_pack(node->contexts.references, base->chain.mentions) &&
           !context_is_packed(base->context.data, base->context.size);
}

/* Packs an author's mentions into words. Returns 1 if they were unpacked so far and have become
 * shorter; else 0. */
static int pack_mentions(const struct gossip_node *node, const struct author *author,
                         struct words *words)
{
    const struct references *references = node->contexts.references;
    int error;

    words->count = 0;
    if (author->mentions.packed > 0 || !references_pack(references, author->stored.mentions))
        return 0;
    error = mentions_pack(&node->authors, &author->mentions.words, references->least, words);
    return error < 0 ? error : words->count < author->stored.mentions;
}

int repack_start(struct gossip_node *node)
{
    struct words words = {};
    bool has_values = false;
    int result = 0;

    for (size_t i = 0; i < node->authors.count && node->floor.table != nullptr; i++) {
        has_values = has_values || has_plain_base(node, node->authors.items[i]);
        if (result == 0)
            result = pack_mentions(node, node->authors.items[i], &words);
    }
    free(words.items);
    if (result < 0 || (result == 0 && !has_values))
        return result;
    node->floor.repack = calloc(1, sizeof(struct repack));
    if (node->floor.repack == nullptr)
        return GOSSIP_ERR_NOMEM;
    node->floor.repack->has_values = has_values;
    return GOSSIP_OK;
}

void repack_end(struct gossip_node *node)
{
    free(node->floor.repack);
    node->floor.repack = nullptr;
}

static int add_values(struct gossip_node *node, struct repack *repack, struct floor_commit *commit)
{
    struct kept_event event = {.place = repack->place};
    int result = GOSSIP_OK;

    for (size_t size = 0; size < SLICE_BYTES && result >= 0 && repack->has_values;) {
        result = kept_next(kept_of(node), nullptr, &event);
        repack->has_values = result != 0;
        size += event.bytes.size;
        if (result > 0)
            result = kept_repack(&commit->changes, &event);
    }
    repack->place = event.place;
    kept_event_clear(&event);
    return result;
}

[[nodiscard]] static int save(struct gossip_node *node, struct floor_commit *commit)
{
    int error = GOSSIP_OK;

    floor_need(node, GOSSIP_NEED_KEEP);
    if (commit->changes.table.count + commit->records.record_count > 0)
        error = floor_commit_save(node, commit);
    floor_need(node, GOSSIP_NEED_WRITE);
    return error;
}

static int repack_author(struct gossip_node *node, struct author *author,
                         struct floor_commit *commit)
{
    struct words words = {};
    int error = pack_mentions(node, author, &words);
    bool has_words = error > 0;

    if (has_words)
        error = words_add(&words, MENTIONS_SET);
    if (error >= 0 && has_words)
        error = batch_save_mentions(&commit->records, author->stored.number, 0, &words);
    if (error >= 0 && has_plain_base(node, author))
        error = floor_commit_repack(node, commit, author);
    if (error >= 0)
        error = save(node, commit);
    if (error >= 0 && has_words)
        mentions_clear(author);
    for (size_t i = 0; error >= 0 && has_words && i + 1 < words.count; i++)
        error = mentions_add(author, words.items[i], node->authors.count);
    free(words.items);
    return error >= 0 && has_plain_base(node, author) ? floor_load_base(node, author) : error;
}

int repack_work(struct gossip_node *node)
{
    struct repack *repack = node->floor.repack;
    struct floor_commit commit;
    bool gives_up;
    int error;

    floor_commit_begin(node, kept_of(node), &commit);
    if (!repack->has_values)
        error = repack_author(node, node->authors.items[repack->author++], &commit);
    else if ((error = add_values(node, repack, &commit)) >= 0)
        error = save(node, &commit);
    floor_commit_clear(&commit);
    /* Packing is optional, so a full or damaged store only ends it, and must not stop the node at
     * every start. Whoever reads the damaged data gets the error. */
    gives_up = error == GOSSIP_ERR_FULL || error == GOSSIP_ERR_DAMAGED;
    if (gives_up || repack->author == node->authors.count)
        repack_end(node);
    return gives_up ? GOSSIP_OK : error;
}
