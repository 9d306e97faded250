/* The rogue's puts and deletes. Many have fields that no node would write. */
#include "tests/campaign/rogue_state.h"

#include <stdio.h>

#include "cmd/lab/sim/world/world_state.h"

/* The first byte of a field: its number and its type. */
constexpr int KEY_BYTES = 1 << 3 | 2;
constexpr int KEY_NUMBER = 1 << 3;
constexpr int BESIDE_BYTES = 5 << 3 | 2;

static size_t below(struct rogue *rogue, size_t bound)
{
    return (size_t)splitmix_below(&rogue->value_lots, bound);
}

static void write_field(struct writer *writer, uint8_t tag, const void *data, size_t size)
{
    write_fixed(writer, tag, 1);
    write_varint(writer, size);
    write_bytes(writer, data, size);
}

static void write_key(struct rogue *rogue, struct writer *writer)
{
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    size_t size = strlen(world_key((unsigned)below(rogue, rogue->world->options.keys), key));

    /* The first write beyond its limit ends an epoch, so most stay within. */
    if (*rogue->identity->certificate.limit.prefix && below(rogue, 4) > 0)
        size = (size_t)snprintf(key, sizeof(key), "%s", rogue->identity->certificate.limit.prefix);
    switch (below(rogue, 16)) {
    case 0:
        size = 0;
        break;
    case 1:
        size++; /* With its NUL. */
        break;
    case 2:
        key[0] = '\xff';
        break;
    case 3:
        size = sizeof(key);
        memset(key, 'k', size);
        break;
    case 4:
        if (rogue->identity->certificate.limit.is_set)
            break;            /* The programs of joint campaigns know only world_key(). */
        key[size++] = '\x01'; /* The very next key. */
        break;
    case 5:
        write_fixed(writer, KEY_NUMBER, 1);
        write_varint(writer, size);
        return;
    default:
        break;
    }
    write_field(writer, KEY_BYTES, key, size);
}

/* Names recent events of author, whatever their key, some of them twice, and events that do not
 * exist. There may be too many names, and the last may be cut short. */
static void write_beside(struct rogue *rogue, const struct rogue_author *author,
                         struct writer *writer)
{
    uint8_t hashes[GOSSIP_BESIDE_MAX + 2][BESIDE_HASH_SIZE] = {{}};
    size_t count = below(rogue, 16) == 0 ? GOSSIP_BESIDE_MAX + 1 : below(rogue, 8);
    size_t rest = below(rogue, 4) == 0 ? below(rogue, BESIDE_HASH_SIZE) : 0;

    for (size_t i = 0; i <= count; i++) {
        size_t back = 1 + below(rogue, 2 * count + 1);

        if (back <= author->count)
            memcpy(hashes[i], author->events[author->count - back].chain.hash, BESIDE_HASH_SIZE);
    }
    write_field(writer, BESIDE_BYTES, hashes, count * BESIDE_HASH_SIZE + rest);
}

void rogue_add_key(struct rogue *rogue, const struct rogue_author *author, struct writer *body)
{
    struct frame frame;

    if (below(rogue, 2) == 0)
        return;
    if (below(rogue, 5) == 0 && frame_read(body->data, body->size, &frame))
        body->size -= frame.fields_size; /* A delete. */
    for (size_t times = below(rogue, 8) == 0 ? 2 : 1; times > 0; times--) {
        write_key(rogue, body);
        if (below(rogue, 2) == 0)
            write_beside(rogue, author, body);
    }
    if (below(rogue, 32) == 0)
        body->size--; /* The fields cannot be read. */
}
