/*
 * A kept value is proven by "links": the hashes that lead from it to its author's next seal. Up to
 * 64 values share the links to one seal. When we take a floor, these come once, before the values,
 * and wait here. So each link is followed once, each seal is checked once, and the links are saved
 * once.
 */
#ifndef GOSSIP_TAKEN_LINKS_H
#define GOSSIP_TAKEN_LINKS_H

#include "gossip/values/kept.h"

struct taken_seal;

/* All zero: none. */
struct taken_links {
    struct arena arena;
    size_t bytes;
    struct taken_seal *seals; /* Ascending by author and seal. */
    size_t count;
    size_t capacity;
    size_t saved;
};

void taken_links_clear(struct taken_links *links);

/* Takes a PAGE_LINKS. LIMIT (too many for the memory), FORGED, NOMEM. */
int taken_links_add(struct taken_links *links, const struct page_item *item);

/* Whether an excerpt that has a seal and lacks its links was written by owner. If so and if it is
 * used, taken_links_save() saves its links. */
bool taken_links_check(struct taken_links *links, const struct gossip_crypto *crypto,
                       const struct chain_owner *owner, const struct excerpt *excerpt);
void taken_links_use(struct taken_links *links, const struct excerpt *excerpt);

/* Adds some of the used links to changes. Returns 1 if more are left. DAMAGED, IO, NOMEM. */
[[nodiscard]] int taken_links_save(struct taken_links *links, struct kept_changes *changes);

#endif
