#include "gossip/clocks/author_name.h"

#include <stdio.h>
#include <string.h>

#include "gossip/gossip.h"
#include "gossip/base/hex.h"

constexpr int EPOCH_DIGITS = 2 * GOSSIP_EPOCH_SIZE;
constexpr int ID_DIGITS = 2 * GOSSIP_ID_SIZE;

static bool has_name(const struct author_title *title)
{
    return title->name != nullptr && title->name[0] != '\0';
}

void name_sharers_add(struct name_sharers *sharers, const uint8_t key[GOSSIP_KEY_SIZE],
                      bool is_first, bool has_ended)
{
    sharers->count++;
    sharers->firsts += is_first;
    if (has_ended)
        return;
    if (sharers->key == nullptr)
        sharers->key = key;
    else if (memcmp(sharers->key, key, GOSSIP_KEY_SIZE) != 0)
        sharers->has_keys = true;
}

bool name_sharers_mean(const struct name_sharers *sharers, bool is_first)
{
    return sharers->count == 1 || (is_first && sharers->firsts == 1 && !sharers->has_keys);
}

int author_name_write(const struct author_title *title, char *name, size_t size)
{
    char epoch[EPOCH_DIGITS + 1];
    char id[ID_DIGITS + 1];

    hex_write(title->id, GOSSIP_ID_SIZE, id);
    if (!has_name(title))
        return snprintf(name, size, "?%s", id);
    if (!title->shares_name)
        return snprintf(name, size, "%s", title->name);
    hex_write(title->epoch, GOSSIP_EPOCH_SIZE, epoch);
    return snprintf(name, size, "%s#%s%s", title->name, epoch, title->shares_epoch ? id : "");
}

static bool equals(const char *text, size_t size, const char *other)
{
    return size == strlen(other) && memcmp(text, other, size) == 0;
}

bool author_name_fits(const struct author_title *title, const char *name, size_t size)
{
    const char *mark = memchr(name, '#', size);
    char digits[EPOCH_DIGITS + ID_DIGITS + 1];

    hex_write(title->epoch, GOSSIP_EPOCH_SIZE, digits);
    hex_write(title->id, GOSSIP_ID_SIZE, digits + EPOCH_DIGITS);
    /* The author may have got a certificate since the name was written. */
    if (size > 0 && name[0] == '?')
        return equals(name + 1, size - 1, digits + EPOCH_DIGITS);
    if (!has_name(title))
        return false;
    if (mark == nullptr)
        return equals(name, size, title->name);
    size -= (size_t)(mark + 1 - name);
    return equals(name, (size_t)(mark - name), title->name) &&
           (size == EPOCH_DIGITS || size == EPOCH_DIGITS + ID_DIGITS) &&
           memcmp(mark + 1, digits, size) == 0;
}
