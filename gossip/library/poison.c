#include "gossip/library/poison.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/hex.h"

static const uint8_t nothing[GOSSIP_HASH_SIZE];

/* The store has one meta record for each poisonous event. Its name is this and the hash in hex. */
static const char prefix[] = "poison ";

constexpr int NAME_SIZE = sizeof(prefix) + 2 * GOSSIP_HASH_SIZE;

static bool is_watched(const struct gossip *gossip)
{
    return (gossip->options.store->ops->abilities & GOSSIP_STORE_MARKER) != 0 &&
           gossip->options.poison_crashes != GOSSIP_POISON_NEVER;
}

static int add(struct gossip *gossip, const uint8_t hash[GOSSIP_HASH_SIZE])
{
    uint8_t *hashes =
        realloc(gossip->poison, (gossip->poison_count + 1) * (size_t)GOSSIP_HASH_SIZE);

    if (hashes == nullptr)
        return GOSSIP_ERR_NOMEM;
    memcpy(hashes + gossip->poison_count * GOSSIP_HASH_SIZE, hash, GOSSIP_HASH_SIZE);
    gossip->poison = hashes;
    gossip->poison_count++;
    return GOSSIP_OK;
}

static bool read_name(const char *name, uint8_t ret_hash[GOSSIP_HASH_SIZE])
{
    return strlen(name) == NAME_SIZE - 1 && memcmp(name, prefix, sizeof(prefix) - 1) == 0 &&
           hex_read(name + sizeof(prefix) - 1, GOSSIP_HASH_SIZE, ret_hash);
}

static int load(void *context, const struct gossip_record *record)
{
    uint8_t hash[GOSSIP_HASH_SIZE];

    if (record->kind != GOSSIP_RECORD_META)
        return 1; /* Meta records come first: stop here. */
    return read_name(record->as.meta.name, hash) ? add(context, hash) : 0;
}

[[nodiscard]] static int save(struct gossip *gossip, const uint8_t hash[GOSSIP_HASH_SIZE])
{
    char name[NAME_SIZE];
    int error = add(gossip, hash);

    if (error < 0)
        return error;
    hex_write_after(prefix, hash, GOSSIP_HASH_SIZE, name);
    error = handle_save_number(gossip->options.store, name, 1);
    /* If the disk is full, only this run skips the event, and a later one has to find it out
     * again. */
    return error == GOSSIP_ERR_FULL ? GOSSIP_OK : error;
}

/* Replaces the marker. If the disk is full, the application is not protected. */
static int write_marker(struct gossip *gossip, const uint8_t *hash, uint32_t crashes)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_marker marker = {.crashes = crashes};
    int error;

    memcpy(marker.hash, hash, GOSSIP_HASH_SIZE);
    error = store->ops->write_marker(store, &marker);
    return error == GOSSIP_ERR_FULL ? GOSSIP_OK : error;
}

int poison_start(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    int error;

    if (!is_watched(gossip))
        return GOSSIP_OK;
    error = store->ops->load(store, load, gossip);
    if (error >= 0)
        error = store->ops->read_marker(store, &gossip->suspect);
    if (error < 0 || memcmp(gossip->suspect.hash, nothing, sizeof(nothing)) == 0)
        return error < 0 ? error : GOSSIP_OK;
    /* Keep the marker until an event is handed out: if this process ends before that, the event was
     * not the reason. */
    gossip->suspect.crashes++;
    if (gossip->suspect.crashes < gossip->options.poison_crashes)
        return GOSSIP_OK;
    if (!poison_is(gossip, gossip->suspect.hash))
        error = save(gossip, gossip->suspect.hash);
    return error < 0 ? error : write_marker(gossip, nothing, 0);
}

bool poison_is(const struct gossip *gossip, const uint8_t hash[GOSSIP_HASH_SIZE])
{
    for (size_t i = 0; i < gossip->poison_count; i++)
        if (memcmp(gossip->poison + i * GOSSIP_HASH_SIZE, hash, GOSSIP_HASH_SIZE) == 0)
            return true;
    return false;
}

int poison_hand_out(struct gossip *gossip, const uint8_t hash[GOSSIP_HASH_SIZE])
{
    bool suspected = memcmp(gossip->suspect.hash, hash, GOSSIP_HASH_SIZE) == 0;

    if (!is_watched(gossip))
        return GOSSIP_OK;
    gossip->is_handing_out = true;
    return write_marker(gossip, hash, suspected ? gossip->suspect.crashes : 0);
}

static int stop_at_once(void *, const struct gossip_record *)
{
    return 1;
}

int poison_take_back(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    int error;

    if (!gossip->is_handing_out)
        return GOSSIP_OK;
    /* A child of fork() must not change the marker of its parent. Its store refuses to be read, so
     * the call ends here. */
    error = store->ops->load(store, stop_at_once, nullptr);
    if (error < 0)
        return error;
    /* A marker that stays would count against its event at the next start. So try again. */
    error = store->ops->write_marker(store, &(struct gossip_marker){.crashes = 0});
    gossip->is_handing_out = error == GOSSIP_ERR_FULL;
    return error == GOSSIP_ERR_FULL ? GOSSIP_OK : error;
}

void poison_clear(struct gossip *gossip)
{
    free(gossip->poison);
    gossip->poison = nullptr;
    gossip->poison_count = 0;
}
