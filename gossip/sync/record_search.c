#include "gossip/sync/record_search.h"

#include <string.h>

#include "gossip/state/outbox.h"
#include "gossip/sync/comparison.h"

constexpr int CHILDREN = 16;
constexpr int WORD_SIZE = 4; /* The size of a prefix of an id, and of the sum over a range. */
constexpr int DEPTH_MAX = 2 * WORD_SIZE;
constexpr int HEAD_SIZE = WORD_SIZE + 3;
/* Only every fourth exchange begins a search, because a search takes several round trips and
 * exchanges may follow each other at once. */
constexpr int SEARCH_EVERY = 4;
/* A range with at most this many ids is listed, since that takes no more bytes than its
 * sums. */
constexpr int LISTED_MAX = 4;

enum content { SUMS, ALL_IDS, LACKED_IDS, CONTENTS };

/* The ids that share depth half-bytes with first. */
struct range {
    uint64_t first;
    unsigned depth;
};

static uint64_t end_of(struct range range)
{
    return range.first + (UINT64_C(1) << 4 * (DEPTH_MAX - range.depth));
}

static struct range child_of(struct range range, uint64_t index)
{
    return (struct range){range.first + index * (end_of(range) - range.first) / CHILDREN,
                          range.depth + 1};
}

static size_t place_of(const struct records *records, uint64_t beginning)
{
    uint8_t id[GOSSIP_ID_SIZE] = {};

    if (beginning > UINT32_MAX)
        return records->count;
    put_fixed(id, beginning, WORD_SIZE);
    return records_place(records, id);
}

static uint64_t sum_of(const struct records *records, struct range range)
{
    size_t end = place_of(records, end_of(range));
    uint64_t sum = 0;

    for (size_t i = place_of(records, range.first); i < end; i++)
        sum ^= get_fixed(records->items[i]->id + WORD_SIZE, WORD_SIZE);
    return sum;
}

/* Returns false if the range has no room. The next search will come to it. */
static bool write_head(struct range range, enum content content, size_t size, struct writer *answer)
{
    if (answer->size + HEAD_SIZE + size > answer->capacity)
        return false;
    write_fixed(answer, range.first, WORD_SIZE);
    write_fixed(answer, range.depth, 1);
    write_fixed(answer, content, 1);
    write_fixed(answer, size / GOSSIP_ID_SIZE, 1);
    return true;
}

static void describe(const struct records *records, struct range range, struct writer *answer)
{
    size_t place = place_of(records, range.first);
    size_t count = place_of(records, end_of(range)) - place;

    if (count <= LISTED_MAX && write_head(range, ALL_IDS, count * GOSSIP_ID_SIZE, answer)) {
        for (size_t i = 0; i < count; i++)
            write_bytes(answer, records->items[place + i]->id, GOSSIP_ID_SIZE);
    } else if (range.depth < DEPTH_MAX &&
               write_head(range, SUMS, (size_t)CHILDREN * WORD_SIZE, answer)) {
        for (size_t i = 0; i < CHILDREN; i++)
            write_fixed(answer, sum_of(records, child_of(range, i)), WORD_SIZE);
    }
}

int record_search_offer(struct gossip_node *node, struct peer *peer, bool is_needed)
{
    uint8_t bytes[GOSSIP_PLAIN_MAX - 1];
    struct writer message = {bytes, sizeof(bytes), 0, false};

    peer_set_search_turn(peer, is_needed ? (unsigned)peer->search_turn % SEARCH_EVERY + 1 : 0);
    if (peer->search_turn != 1)
        return GOSSIP_OK;
    describe(&node->records, (struct range){}, &message);
    return node_send(node, peer->number, MESSAGE_RECORD_SEARCH, bytes, message.size);
}

/* These two return false for malformed bytes. */
static bool compare_sums(const struct records *records, struct range range, struct wire_bytes sums,
                         struct writer *answer)
{
    if (range.depth == DEPTH_MAX || sums.size != (size_t)CHILDREN * WORD_SIZE)
        return false;
    for (size_t i = 0; i < CHILDREN; i++) {
        if (get_fixed(sums.data + i * WORD_SIZE, WORD_SIZE) != sum_of(records, child_of(range, i)))
            describe(records, child_of(range, i), answer);
    }
    return true;
}

static bool compare_ids(struct gossip_node *node, struct range range, struct wire_bytes ids,
                        bool is_all, struct comparison *comparison, struct writer *answer)
{
    struct wire_bytes *lacked = &comparison->shown_records.entries;
    uint8_t first[GOSSIP_ID_SIZE] = {};
    uint8_t last[GOSSIP_ID_SIZE];

    memset(last, UINT8_MAX, sizeof(last));
    put_fixed(first, range.first, WORD_SIZE);
    put_fixed(last, end_of(range) - 1, WORD_SIZE);
    lacked->size = 0;
    if (!compare_records(node, &(struct wire_list){.first = first, .last = last, .entries = ids},
                         is_all, comparison))
        return false;
    if (lacked->size > 0 && write_head(range, LACKED_IDS, lacked->size, answer))
        write_bytes(answer, lacked->data, lacked->size);
    return true;
}

enum gossip_verdict record_search_receive(struct gossip_node *node, uint32_t peer,
                                          struct reader message, int *ret_error)
{
    uint8_t bytes[GOSSIP_PLAIN_MAX - 1];
    struct writer answer = {bytes, sizeof(bytes), 0, false};
    struct comparison comparison;
    uint64_t end = 0;

    comparison_start(&comparison, 0);
    do {
        struct range range = {.first = read_fixed(&message, WORD_SIZE)};
        struct wire_bytes items;
        uint64_t content;

        range.depth = (unsigned)read_fixed(&message, 1);
        content = read_fixed(&message, 1);
        items.size = (size_t)read_fixed(&message, 1) * GOSSIP_ID_SIZE;
        items.data = read_bytes(&message, items.size);
        if (message.failed || range.depth > DEPTH_MAX || content >= CONTENTS || range.first < end ||
            range.first % (end_of(range) - range.first) != 0)
            return GOSSIP_DATAGRAM_MALFORMED;
        /* We are already pulling records that the digest listed, so we skip this search. Another
         * exchange follows the pull. */
        if (range.depth == 0 && node->peers.items[peer]->pull.open &&
            node->peers.items[peer]->pull.records != 0)
            return GOSSIP_DATAGRAM_ACCEPTED;
        if (content == SUMS
                ? !compare_sums(&node->records, range, items, &answer)
                : !compare_ids(node, range, items, content == ALL_IDS, &comparison, &answer))
            return GOSSIP_DATAGRAM_MALFORMED;
        end = end_of(range);
    } while (message.offset < message.size);
    if (answer.size > 0)
        *ret_error = node_send(node, peer, MESSAGE_RECORD_SEARCH, bytes, answer.size);
    if (*ret_error >= 0 && comparison.record_count > 0)
        *ret_error =
            pull_begin(node, peer, nullptr, 0, comparison.records, comparison.record_count);
    return GOSSIP_DATAGRAM_ACCEPTED;
}
