/*
 * The names of authors, made from their certificates and events.
 */
#include "gossip/clocks/author_name.h"

#include <string.h>

#include "gossip/history/first_epoch.h"
#include "gossip/library/handle.h"
#include "gossip/members/members.h"

bool author_is_first_epoch(const struct gossip *gossip, uint32_t author)
{
    return author < gossip_author_count(gossip) && first_epoch_is(gossip->node, author);
}

static bool has_ended(const struct gossip_node *node, const struct author *author)
{
    uint32_t peer = peers_find_key(&node->peers, author->stored.key);

    if (author->stored.cut != 0)
        return true;
    if (peer == NO_PEER)
        return members_is_self(node, author->stored.key) &&
               (node->has_left || node->standing.end != nullptr);
    return node->peers.items[peer]->has_left || node->peers.items[peer]->end != nullptr;
}

bool author_has_ended(const struct gossip *gossip, uint32_t author)
{
    return has_ended(gossip->node, gossip->node->authors.items[author]);
}

static struct author_title title_of(const struct gossip_node *node, uint32_t number)
{
    const struct author *author = node->authors.items[number];
    const struct certificate *certificate = members_certificate(node, author->stored.key);

    return (struct author_title){.name = certificate == nullptr ? nullptr : certificate->name,
                                 .epoch = author->stored.epoch,
                                 .id = author->stored.id};
}

/* Like title_of(), and finds out what the author shares with others of its name. */
static struct author_title title_among(struct gossip_node *node, uint32_t number)
{
    struct author_title title = title_of(node, number);
    struct name_sharers sharers = {};

    for (uint32_t i = 0; i < node->authors.count && title.name != nullptr; i++) {
        struct author_title other = title_of(node, i);

        if (other.name == nullptr || strcmp(other.name, title.name) != 0)
            continue;
        name_sharers_add(&sharers, node->authors.items[i]->stored.key, first_epoch_is(node, i),
                         has_ended(node, node->authors.items[i]));
        if (i != number && memcmp(other.epoch, title.epoch, GOSSIP_EPOCH_SIZE) == 0)
            title.shares_epoch = true;
    }
    title.shares_name =
        title.name != nullptr && !name_sharers_mean(&sharers, first_epoch_is(node, number));
    return title;
}

int gossip_author_name(void *context, uint32_t number, char *name, size_t size)
{
    const struct gossip *gossip = context;
    struct author_title title;
    int length;

    if (number >= gossip_author_count(gossip))
        return GOSSIP_ERR_NOT_FOUND;
    title = title_among(gossip->node, number);
    length = author_name_write(&title, name, size);
    return (size_t)length < size ? length : GOSSIP_ERR_INVALID;
}

int gossip_author_find(void *context, const char *name, size_t size, uint32_t *ret_author)
{
    const struct gossip *gossip = context;
    size_t count = gossip_author_count(gossip);
    uint32_t found = NO_AUTHOR;
    size_t fit = 0;

    for (uint32_t i = 0; i < count; i++) {
        struct author_title title = title_of(gossip->node, i);

        if (!author_name_fits(&title, name, size))
            continue;
        if (fit++ == 0)
            found = i;
    }
    if (fit == 0)
        return GOSSIP_ERR_NOT_FOUND;
    /* If several authors fit, choose the one that the name alone means. */
    for (uint32_t i = 0; i < count && fit > 1; i++) {
        struct author_title title = title_of(gossip->node, i);

        if (!author_name_fits(&title, name, size))
            continue;
        title = title_among(gossip->node, i);
        if (title.shares_name)
            continue;
        found = i;
        fit = 1;
    }
    if (fit > 1)
        return GOSSIP_ERR_INVALID;
    if (ret_author != nullptr)
        *ret_author = found;
    return GOSSIP_OK;
}
