#include "gossip/format/opening.h"

#include <assert.h>
#include <string.h>

constexpr int WORD_SIZE = 4;
constexpr int STAGE_OFFSET = 4;
constexpr int FIRST_OFFSET = 4;
constexpr int HOPS_OFFSET = 7;
constexpr int REQUEST_OFFSET = 8;
constexpr int WALK_OFFSET = 12;

static const uint8_t walk_word[WORD_SIZE] = {'t', 'r', 'e', 'e'};
static const uint8_t list_word[WORD_SIZE] = {'l', 'i', 's', 't'};
static const uint8_t search_word[WORD_SIZE] = {'s', 'u', 'm', 's'};
static const char *const stage_words[] = {
    [FILL_NEW] = "anew", [FILL_BEGUN] = "fill", [FILL_NEVER] = "none"};

void opening_write(const struct opening *opening, uint8_t nonce[GOSSIP_NONCE_SIZE])
{
    assert(opening->hops <= OPENING_HOPS_MAX);
    memcpy(nonce + WALK_OFFSET, walk_word, WORD_SIZE);
    if (opening->asks_for_list) {
        memcpy(nonce + FIRST_OFFSET, opening->first, OPENING_FIRST_SIZE);
        memcpy(nonce + REQUEST_OFFSET, list_word, WORD_SIZE);
        return;
    }
    memcpy(nonce + REQUEST_OFFSET, search_word, WORD_SIZE);
    if (stage_words[opening->stage] == nullptr)
        return;
    memcpy(nonce + STAGE_OFFSET, stage_words[opening->stage], WORD_SIZE);
    if (opening->hops > 0)
        nonce[HOPS_OFFSET] = opening->hops;
}

struct opening opening_read(const uint8_t nonce[GOSSIP_NONCE_SIZE])
{
    struct opening opening = {
        .is_too_old = memcmp(nonce + WALK_OFFSET, walk_word, WORD_SIZE) != 0,
        .asks_for_list = memcmp(nonce + REQUEST_OFFSET, list_word, WORD_SIZE) == 0,
    };
    uint8_t hops = nonce[HOPS_OFFSET] <= OPENING_HOPS_MAX ? nonce[HOPS_OFFSET] : 0;
    size_t letters = hops > 0 ? WORD_SIZE - 1 : WORD_SIZE;

    if (opening.asks_for_list) {
        memcpy(opening.first, nonce + FIRST_OFFSET, OPENING_FIRST_SIZE);
        return opening;
    }
    opening.stage = FILL_DONE;
    for (enum fill_stage i = FILL_NEW; i <= FILL_NEVER; i++) {
        if (stage_words[i] != nullptr &&
            memcmp(nonce + STAGE_OFFSET, stage_words[i], letters) == 0) {
            opening.stage = i;
            opening.hops = hops;
        }
    }
    return opening;
}
