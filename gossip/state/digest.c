#include "gossip/state/digest.h"

#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/state/museum.h"

bool digest_shows(const struct author *author)
{
    /* An author without events that count is listed only if a proof of a fork has cut it. If an
     * eviction has, the set of records shows that. */
    return author_have(author) > 0 || author->proof != nullptr;
}

static const uint8_t *leaf_of(struct author *author, const struct gossip_crypto *crypto)
{
    static const uint8_t no_head[GOSSIP_HASH_SIZE];
    uint8_t have[8];
    uint8_t cut[8];

    if (!author->leaf_fits) {
        put_fixed(have, author_have(author), sizeof(have));
        put_fixed(cut, author->stored.cut, sizeof(cut));
        crypto->hash(author->leaf,
                     (const struct gossip_piece[]){
                         {GOSSIP_DOMAIN_LEAF, sizeof(GOSSIP_DOMAIN_LEAF)},
                         {author->stored.id, GOSSIP_ID_SIZE},
                         {have, sizeof(have)},
                         {MUSEUM(NO_HEADS) ? no_head : author_head(author), GOSSIP_HASH_SIZE},
                         {cut, sizeof(cut)}},
                     5);
        author->leaf_fits = true;
    }
    return author->leaf;
}

/* Half-byte number depth of an id, counted from 0, the high half first. */
static unsigned nibble(const uint8_t *id, unsigned depth)
{
    return depth % 2 == 0 ? id[depth / 2] >> 4 : id[depth / 2] & 15;
}

struct digest_path digest_child(const struct digest_path *path, unsigned child)
{
    struct digest_path longer = *path;

    longer.id[path->depth / 2] |= (uint8_t)(path->depth % 2 == 0 ? child << 4 : child);
    longer.depth++;
    return longer;
}

bool digest_is_below(const struct digest_path *path, const uint8_t id[GOSSIP_ID_SIZE])
{
    return memcmp(path->id, id, path->depth / 2) == 0 &&
           (path->depth % 2 == 0 || path->id[path->depth / 2] >> 4 == id[path->depth / 2] >> 4);
}

/* The authors by_id[first..end) share their first depth half-bytes. Returns the index of the first
 * one whose next half-byte is at least child. */
static size_t seek_child(const struct authors *authors, unsigned depth, unsigned child,
                         size_t first, size_t end)
{
    while (first < end) {
        size_t middle = first + (end - first) / 2;

        if (nibble(authors->items[authors->by_id[middle]]->stored.id, depth) < child)
            first = middle + 1;
        else
            end = middle;
    }
    return first;
}

/* Narrows by_id[first..end), as above, to the authors whose next half-byte is that of path. */
static void narrow(const struct authors *authors, const struct digest_path *path, unsigned depth,
                   size_t *first, size_t *end)
{
    unsigned child = nibble(path->id, depth);

    *first = seek_child(authors, depth, child, *first, *end);
    *end = seek_child(authors, depth, child + 1, *first, *end);
}

static void trie_hash(const struct authors *authors, const struct gossip_crypto *crypto,
                      const struct digest_path *path, size_t first, size_t end,
                      struct trie_node *ret_node);

/* Computes the hash of a node with the authors by_id[first..end) from the hashes of its
 * children. */
static void join_children(const struct authors *authors, const struct gossip_crypto *crypto,
                          const struct digest_path *path, size_t first, size_t end,
                          struct trie_node *ret_node)
{
    uint8_t hashes[16][GOSSIP_HASH_SIZE];

    for (unsigned i = 0; i < 16; i++) {
        struct digest_path longer = digest_child(path, i);
        struct trie_node child;

        trie_hash(authors, crypto, &longer, first, end, &child);
        memcpy(hashes[i], child.hash, GOSSIP_HASH_SIZE);
        if (child.holds == TRIE_NONE)
            continue;
        /* An only child passes its hash on. */
        if (ret_node->holds == TRIE_NONE)
            *ret_node = child;
        else
            ret_node->holds = TRIE_MANY;
    }
    if (ret_node->holds != TRIE_MANY)
        return;
    crypto->hash(ret_node->hash,
                 (const struct gossip_piece[]){{GOSSIP_DOMAIN_BRANCH, sizeof(GOSSIP_DOMAIN_BRANCH)},
                                               {hashes, sizeof(hashes)}},
                 2);
}

/* Computes the hash of a node of the trie. by_id[first..end) has all authors below the node, and
 * maybe others below its parent. The size of an id bounds the recursion. */
static void trie_hash(const struct authors *authors, const struct gossip_crypto *crypto,
                      const struct digest_path *path, size_t first, size_t end,
                      struct trie_node *ret_node)
{
    struct trie_node *kept = trie_at(&authors->trie, path->id, path->depth);

    if (kept != nullptr && kept->holds != TRIE_STALE) {
        *ret_node = *kept;
        return;
    }
    if (path->depth > 0)
        narrow(authors, path, path->depth - 1, &first, &end);
    *ret_node = (struct trie_node){.holds = TRIE_NONE};
    if (end - first > 1) {
        join_children(authors, crypto, path, first, end, ret_node);
    } else if (end > first && digest_shows(authors->items[authors->by_id[first]])) {
        memcpy(ret_node->hash, leaf_of(authors->items[authors->by_id[first]], crypto),
               GOSSIP_HASH_SIZE);
        ret_node->holds = TRIE_ONE;
    }
    if (kept != nullptr)
        *kept = *ret_node;
}

void digest_trie(const struct authors *authors, const struct gossip_crypto *crypto,
                 uint8_t ret_hash[GOSSIP_HASH_SIZE])
{
    struct trie_node root;

    trie_hash(authors, crypto, &(struct digest_path){.depth = 0}, 0, authors->count, &root);
    memcpy(ret_hash, root.hash, GOSSIP_HASH_SIZE);
}

void digest_roots(const struct gossip_crypto *crypto, const uint8_t exchange[GOSSIP_NONCE_SIZE],
                  const uint8_t trie[GOSSIP_HASH_SIZE], const uint8_t set[GOSSIP_HASH_SIZE],
                  struct digest_roots *ret_roots)
{
    uint8_t records_root[16];

    crypto->keyed_hash(
        ret_roots->root, exchange, GOSSIP_NONCE_SIZE,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_ROOT, sizeof(GOSSIP_DOMAIN_ROOT)},
                                      {trie, GOSSIP_HASH_SIZE},
                                      {set, GOSSIP_HASH_SIZE}},
        3);
    crypto->keyed_hash(
        records_root, exchange, GOSSIP_NONCE_SIZE,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_RECORDS, sizeof(GOSSIP_DOMAIN_RECORDS)},
                                      {set, GOSSIP_HASH_SIZE}},
        2);
    memcpy(ret_roots->records_root, records_root, sizeof(ret_roots->records_root));
}

void digest_head_of(const struct gossip_crypto *crypto, const uint8_t exchange[GOSSIP_NONCE_SIZE],
                    const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq,
                    const uint8_t event[GOSSIP_HASH_SIZE], uint8_t ret_head[GOSSIP_SHORT_HASH_SIZE])
{
    uint8_t have[8];
    uint8_t hash[16];

    put_fixed(have, seq, sizeof(have));
    crypto->keyed_hash(
        hash, exchange, GOSSIP_NONCE_SIZE,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_HEAD, sizeof(GOSSIP_DOMAIN_HEAD)},
                                      {id, GOSSIP_ID_SIZE},
                                      {have, sizeof(have)},
                                      {event, GOSSIP_HASH_SIZE}},
        4);
    memcpy(ret_head, hash, GOSSIP_SHORT_HASH_SIZE);
}

void digest_head(const struct gossip_crypto *crypto, const uint8_t exchange[GOSSIP_NONCE_SIZE],
                 const struct author *author, uint8_t ret_head[GOSSIP_SHORT_HASH_SIZE])
{
    digest_head_of(crypto, exchange, author->stored.id, author_have(author), author_head(author),
                   ret_head);
}

size_t digest_entry_write(const struct gossip_crypto *crypto,
                          const uint8_t exchange[GOSSIP_NONCE_SIZE], const struct author *author,
                          uint8_t *ret_bytes)
{
    struct writer writer = {ret_bytes, DIGEST_ENTRY_MAX, 0, false};
    uint8_t head[GOSSIP_SHORT_HASH_SIZE];

    digest_head(crypto, exchange, author, head);
    write_bytes(&writer, author->stored.id, GOSSIP_ID_SIZE);
    write_varint(&writer, author_have(author) * 2 + (author->stored.cut > 0 ? 1 : 0));
    if (author->stored.cut > 0)
        write_varint(&writer, author->stored.cut);
    write_bytes(&writer, head, sizeof(head));
    return writer.size;
}

bool digest_entry_read(struct reader *reader, const uint8_t *before, struct digest_entry *ret_entry)
{
    struct digest_entry entry = {};
    uint64_t state;

    if (reader->failed || reader->offset == reader->size)
        return false;
    entry.id = read_bytes(reader, GOSSIP_ID_SIZE);
    state = read_varint(reader);
    if (state % 2 == 1) {
        entry.cut = read_varint(reader);
        if (entry.cut == 0 || entry.cut > GOSSIP_COUNTER_MAX + 1)
            reader->failed = true;
    }
    entry.head = read_bytes(reader, GOSSIP_SHORT_HASH_SIZE);
    if (entry.head == nullptr || reader->failed) {
        reader->failed = true;
        return false;
    }
    entry.have = state / 2;
    if (entry.have > GOSSIP_COUNTER_MAX || (entry.have == 0 && entry.cut == 0) ||
        (entry.cut != 0 && entry.have >= entry.cut) ||
        (before != nullptr && memcmp(before, entry.id, GOSSIP_ID_SIZE) >= 0)) {
        reader->failed = true;
        return false;
    }
    *ret_entry = entry;
    return true;
}

/* Finds all authors below a node: by_id[*ret_first..*ret_end). */
static void find_authors(const struct authors *authors, const struct digest_path *path,
                         size_t *ret_first, size_t *ret_end)
{
    *ret_first = 0;
    *ret_end = authors->count;
    for (unsigned depth = 0; depth < path->depth; depth++)
        narrow(authors, path, depth, ret_first, ret_end);
}

void digest_children(const struct authors *authors, const struct gossip_crypto *crypto,
                     const uint8_t exchange[GOSSIP_NONCE_SIZE], const struct digest_path *path,
                     uint8_t ret_children[16 * DIGEST_CHILD_SIZE])
{
    size_t first;
    size_t end;

    find_authors(authors, path, &first, &end);
    for (unsigned i = 0; i < 16; i++) {
        struct digest_path longer = digest_child(path, i);
        struct trie_node child;
        uint8_t hash[16];

        trie_hash(authors, crypto, &longer, first, end, &child);
        crypto->keyed_hash(
            hash, exchange, GOSSIP_NONCE_SIZE,
            (const struct gossip_piece[]){{GOSSIP_DOMAIN_CHILD, sizeof(GOSSIP_DOMAIN_CHILD)},
                                          {child.hash, GOSSIP_HASH_SIZE}},
            2);
        memcpy(ret_children + i * DIGEST_CHILD_SIZE, hash, DIGEST_CHILD_SIZE);
    }
}

size_t digest_range_write(const struct authors *authors, const struct gossip_crypto *crypto,
                          const uint8_t exchange[GOSSIP_NONCE_SIZE], const struct digest_path *path,
                          uint8_t *ret_bytes)
{
    struct writer writer = {ret_bytes, DIGEST_RANGE_MAX, 0, false};
    uint8_t *count;
    size_t first;
    size_t end;

    write_fixed(&writer, path->depth, 1);
    write_bytes(&writer, path->id, (path->depth + 1) / 2);
    count = ret_bytes + writer.size;
    write_fixed(&writer, 0, 1);
    find_authors(authors, path, &first, &end);
    if (end - first > DIGEST_LISTED_MAX) {
        digest_children(authors, crypto, exchange, path, ret_bytes + writer.size);
        return writer.size + 16 * DIGEST_CHILD_SIZE;
    }
    *count = 1;
    for (; first < end; first++) {
        const struct author *author = authors->items[authors->by_id[first]];

        if (!digest_shows(author))
            continue;
        writer.size += digest_entry_write(crypto, exchange, author, ret_bytes + writer.size);
        ++*count;
    }
    return writer.size;
}

/* Reads the path of a range; false if there is no such path. */
static bool read_path(struct reader *reader, struct digest_range *range)
{
    unsigned depth = (unsigned)read_fixed(reader, 1);
    size_t size = (depth + 1) / 2;
    const uint8_t *bytes;

    if (depth > 2 * GOSSIP_ID_SIZE)
        return false;
    bytes = read_bytes(reader, size);
    if (bytes == nullptr || (depth % 2 == 1 && (bytes[size - 1] & 15) != 0))
        return false;
    range->path = (struct digest_path){.depth = depth};
    memcpy(range->path.id, bytes, size);
    memset(range->last, 0xff, GOSSIP_ID_SIZE);
    memcpy(range->last, bytes, size);
    if (depth % 2 == 1)
        range->last[size - 1] |= 15;
    return true;
}

/* Reads count authors, which all must lie in range. */
static bool read_listed(struct reader *reader, uint64_t count, struct digest_range *range)
{
    size_t begin = reader->offset;
    const uint8_t *before = nullptr;
    struct digest_entry entry;

    for (; count > 0; count--) {
        if (!digest_entry_read(reader, before, &entry) || !digest_is_below(&range->path, entry.id))
            return false;
        before = entry.id;
    }
    range->entries = (struct wire_bytes){reader->data + begin, reader->offset - begin};
    return true;
}

bool digest_range_read(struct reader *reader, const struct digest_range *before,
                       struct digest_range *ret_range)
{
    struct digest_range range = {};
    uint64_t listed;

    if (reader->failed || reader->offset == reader->size)
        return false;
    reader->failed =
        !read_path(reader, &range) ||
        (before != nullptr && memcmp(before->last, range.path.id, GOSSIP_ID_SIZE) >= 0);
    listed = read_varint(reader);
    if (listed == 0)
        range.children = read_bytes(reader, 16 * DIGEST_CHILD_SIZE);
    else if (!read_listed(reader, listed - 1, &range))
        reader->failed = true;
    /* A whole id has no children. */
    if (range.children != nullptr && range.path.depth == 2 * GOSSIP_ID_SIZE)
        reader->failed = true;
    if (reader->failed)
        return false;
    *ret_range = range;
    return true;
}
