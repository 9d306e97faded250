#include "gossip/base/deadlines.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/gossip.h"

constexpr int CAPACITY_MIN = 16;

void deadlines_clear(struct deadlines *deadlines)
{
    free(deadlines->least);
    memset(deadlines, 0, sizeof(*deadlines));
}

static void choose_lesser(uint64_t *least, size_t place)
{
    uint64_t left = least[2 * place];
    uint64_t right = least[2 * place + 1];

    least[place] = left < right ? left : right;
}

int deadlines_reserve(struct deadlines *deadlines, size_t count)
{
    size_t capacity = deadlines->capacity == 0 ? CAPACITY_MIN : deadlines->capacity;
    uint64_t *least;

    while (capacity < count)
        capacity *= 2;
    if (capacity == deadlines->capacity)
        return GOSSIP_OK;
    least = malloc(2 * capacity * sizeof(*least));
    if (least == nullptr)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = 0; i < capacity; i++)
        least[capacity + i] =
            i < deadlines->capacity ? deadlines->least[deadlines->capacity + i] : UINT64_MAX;
    for (size_t place = capacity - 1; place > 0; place--)
        choose_lesser(least, place);
    free(deadlines->least);
    deadlines->least = least;
    deadlines->capacity = capacity;
    return GOSSIP_OK;
}

void deadlines_set(struct deadlines *deadlines, size_t number, uint64_t due_ms)
{
    size_t place = deadlines->capacity + number;

    assert(number < deadlines->capacity);
    if (deadlines->least[place] == due_ms)
        return;
    deadlines->least[place] = due_ms;
    while (place > 1) {
        place /= 2;
        choose_lesser(deadlines->least, place);
    }
}

uint64_t deadlines_first(const struct deadlines *deadlines)
{
    return deadlines->capacity == 0 ? UINT64_MAX : deadlines->least[1];
}

size_t deadlines_next(const struct deadlines *deadlines, size_t number, uint64_t now_ms)
{
    const uint64_t *least = deadlines->least;
    size_t place = deadlines->capacity + number;

    if (number >= deadlines->capacity)
        return SIZE_MAX;
    /* Go up and to the right until something below place is due. */
    while (least[place] > now_ms) {
        while (place % 2 == 1) {
            if (place == 1)
                return SIZE_MAX;
            place /= 2;
        }
        place++;
    }
    /* Then go down to the first one that is due. */
    while (place < deadlines->capacity) {
        place *= 2;
        if (least[place] > now_ms)
            place++;
    }
    return place - deadlines->capacity;
}
