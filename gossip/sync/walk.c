#include "gossip/sync/walk.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/sync/comparison.h"
#include "gossip/state/outbox.h"
#include "gossip/sync/fetch/pull.h"

/* Bytes of a datagram around its message, and of a message around its two fields. */
constexpr int BOX_SIZE = GOSSIP_BOX_HEADER_SIZE + GOSSIP_BOX_TAG_SIZE;
constexpr int FRAME_SIZE = 1 + 2 + GOSSIP_NONCE_SIZE + 2 * 3;
constexpr int ROOM_MAX = LIST_ROOM;
/* A message has room for this many children, and all of them may differ. */
constexpr int DIFFERING_MAX = GOSSIP_PLAIN_MAX / (2 + 16 * DIGEST_CHILD_SIZE) * 16;

static int send(struct gossip_node *node, uint32_t peer, const struct wire_tree *tree)
{
    uint8_t message[GOSSIP_PLAIN_MAX];
    size_t size = wire_encode_tree(tree, message, sizeof(message) - 1);

    assert(size > 0);
    return node_send(node, peer, MESSAGE_TREE, message, size);
}

int walk_begin(struct gossip_node *node, uint32_t peer, const uint8_t exchange[GOSSIP_NONCE_SIZE])
{
    uint8_t root[DIGEST_RANGE_MAX];
    size_t size = digest_range_write(&node->authors, node->crypto, exchange,
                                     &(struct digest_path){.depth = 0}, root);

    return send(node, peer, &(struct wire_tree){.exchange = exchange, .ranges = {root, size}});
}

/* Whether the whole message is readable. */
static bool is_sound(const struct wire_tree *tree)
{
    struct reader ranges = {tree->ranges.data, tree->ranges.size, 0, false};
    struct reader authors = {tree->authors.data, tree->authors.size, 0, false};
    const struct digest_range *last = nullptr;
    const uint8_t *before = nullptr;
    struct digest_range range;
    struct digest_entry entry;

    while (digest_range_read(&ranges, last, &range))
        last = &range;
    while (digest_entry_read(&authors, before, &entry))
        before = entry.id;
    return !ranges.failed && !authors.failed;
}

/* Nodes of the trie that differ, in ascending order. */
struct differing {
    struct digest_path paths[DIFFERING_MAX];
    size_t count;
};

static void compare_children(struct gossip_node *node, uint32_t peer, const uint8_t *exchange,
                             const struct digest_range *range, struct differing *differing)
{
    uint8_t children[16 * DIGEST_CHILD_SIZE];

    digest_children(&node->authors, node->crypto, exchange, &range->path, children);
    for (unsigned i = 0; i < 16; i++) {
        struct digest_path child = digest_child(&range->path, i);
        size_t offset = (size_t)i * DIGEST_CHILD_SIZE;

        if (memcmp(children + offset, range->children + offset, DIGEST_CHILD_SIZE) == 0)
            reissue_knows_all(node, peer, &child);
        else
            differing->paths[differing->count++] = child;
    }
}

/* Compares all ranges with what is here. Returns 1 or an error. */
static int compare_ranges(struct gossip_node *node, uint32_t peer, const struct wire_tree *tree,
                          struct differing *differing, struct comparison *comparison)
{
    struct reader reader = {tree->ranges.data, tree->ranges.size, 0, false};
    struct digest_range range;
    int result = 1;

    while (result == 1 && digest_range_read(&reader, nullptr, &range)) {
        if (range.children != nullptr)
            compare_children(node, peer, tree->exchange, &range, differing);
        else
            result = compare_authors(node, peer, tree->exchange,
                                     &(struct wire_list){.present = true,
                                                         .first = range.path.id,
                                                         .last = range.last,
                                                         .entries = range.entries},
                                     true, comparison);
    }
    return result;
}

/* Writes what is here for the nodes that differ, as far as it fits. Starts at a random one, so that
 * nodes which differ for long do not block the others. Returns whether all fit. */
static bool write_ranges(struct gossip_node *node, const uint8_t *exchange,
                         const struct differing *differing, size_t room, uint8_t bytes[ROOM_MAX],
                         size_t *ret_size)
{
    uint8_t late[ROOM_MAX]; /* Ranges from the start place on; bytes gets those before it. */
    size_t start = differing->count < 2 ? 0 : (size_t)random_below(&node->random, differing->count);
    size_t early_size = 0;
    size_t late_size = 0;
    size_t count = 0;

    for (; count < differing->count; count++) {
        size_t place = (start + count) % differing->count;
        uint8_t range[DIGEST_RANGE_MAX];
        size_t size = digest_range_write(&node->authors, node->crypto, exchange,
                                         &differing->paths[place], range);

        if (early_size + late_size + size > room)
            break;
        if (place < start) {
            memcpy(bytes + early_size, range, size);
            early_size += size;
        } else {
            memcpy(late + late_size, range, size);
            late_size += size;
        }
    }
    memcpy(bytes + early_size, late, late_size);
    *ret_size = early_size + late_size;
    return count == differing->count;
}

static int answer(struct gossip_node *node, uint32_t number, const uint8_t *exchange,
                  const struct differing *differing, const struct comparison *comparison)
{
    struct peer *peer = node->peers.items[number];
    struct wire_tree tree = {.exchange = exchange};
    uint8_t ranges[ROOM_MAX];
    size_t shown = comparison->shown_authors.entries.size;
    size_t size;
    bool fits = write_ranges(node, exchange, differing, comparison->room - shown, ranges, &size);

    if (!fits || comparison->is_crowded || comparison->need_count > GOSSIP_WANTS_MAX)
        peer->is_crowded = true;
    if (size > 0)
        tree.ranges = (struct wire_bytes){ranges, size};
    if (shown > 0)
        tree.authors = comparison->shown_authors.entries;
    return size + shown == 0 ? GOSSIP_OK : send(node, number, &tree);
}

enum gossip_verdict walk_receive(struct gossip_node *node, uint32_t number, struct reader message,
                                 int *ret_error)
{
    struct wire_tree tree;
    size_t room = 2 * (BOX_SIZE + 1 + message.size) - BOX_SIZE - FRAME_SIZE;
    struct wire_list shown = {.present = true};
    struct differing differing;
    struct comparison comparison;
    int result;

    if (!wire_decode_tree(&node->arena, message.data, message.size, &tree) || !is_sound(&tree))
        return GOSSIP_DATAGRAM_MALFORMED;
    shown.entries = tree.authors;
    differing.count = 0;
    comparison_start(&comparison, room < ROOM_MAX ? room : ROOM_MAX);
    result = compare_ranges(node, number, &tree, &differing, &comparison);
    if (result > 0)
        result = answer(node, number, tree.exchange, &differing, &comparison);
    if (result >= 0)
        result = compare_authors(node, number, tree.exchange, &shown, false, &comparison);
    /* Do not begin a second pull. If the open one brings anything, another exchange follows at once
     * and finds the rest. */
    if (result >= 0 && !node->peers.items[number]->pull.open &&
        !node->peers.items[number]->pull.is_kept)
        result = pull_begin(node, number, comparison.needs, comparison.need_count, nullptr, 0);
    *ret_error = result < 0 ? result : GOSSIP_OK;
    return GOSSIP_DATAGRAM_ACCEPTED;
}

void walk_forget_crowding(struct peer *peer)
{
    peer->is_crowded = false;
}
