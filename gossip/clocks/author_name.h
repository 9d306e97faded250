/*
 * Names of authors in written clocks, for the library and the file store.
 *
 * An author is named after its certificate: n1. Only the first epoch of a key (epoch.h) has this
 * short name. A later epoch is n1# and the epoch in hex. So is the author of a renewed key, and
 * every author if two keys in use share the name. If authors of one name also share an epoch, the
 * id follows in hex. An author without a certificate is ? and the id. The command also reads these
 * names, besides its own shorter ones.
 */
#ifndef GOSSIP_AUTHOR_NAME_H
#define GOSSIP_AUTHOR_NAME_H

#include "gossip/limits.h"

#include <stddef.h>
#include <stdint.h>

struct gossip;

/* Counts the authors that share a name. All zero: none. */
struct name_sharers {
    size_t count;
    size_t firsts; /* How many of them are the first epoch of their key. */
    const uint8_t *key;
    bool has_keys; /* Those that have not ended belong to more than one key. */
};

/* is_first: the author is the first epoch of its node. The key of an author that has ended does
 * not count as another one: the node may have renewed it, or a machine has been replaced. */
void name_sharers_add(struct name_sharers *sharers, const uint8_t key[GOSSIP_KEY_SIZE],
                      bool is_first, bool has_ended);

/* Whether the name alone means that author. is_first as above. */
bool name_sharers_mean(const struct name_sharers *sharers, bool is_first);

struct author_title {
    const char *name; /* From its certificate; NULL or empty: there is none. */
    const uint8_t *epoch;
    const uint8_t *id;
    bool shares_name;  /* The name alone does not mean this author. */
    bool shares_epoch; /* Another author of the same name also has the same epoch. */
};

/* Writes the name and a final NUL to name[size], like a gossip_vclock_name function. Returns the
 * length. */
int author_name_write(const struct author_title *title, char *name, size_t size);

/* Whether name[size] may mean this author. It may mean others too. */
bool author_name_fits(const struct author_title *title, const char *name, size_t size);

/* Whether an author is the first epoch of its key, as far as this node knows. */
bool author_is_first_epoch(const struct gossip *gossip, uint32_t author);

/* Whether an author is cut, or its node has left or is out. */
bool author_has_ended(const struct gossip *gossip, uint32_t author);

#endif
