/*
 * Every datagram that is sent, opened with the keys of the two it is for and compared with what its
 * sender's disk holds. Nothing in it may be ahead of the disk, and what it says of an event must be
 * what the author wrote.
 */
#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cmd/lab/sim/checker/checker_state.h"
#include "gossip/base/bytes.h"
#include "gossip/members/route.h"

constexpr int BOX_NONCE_OFFSET = GOSSIP_BOX_HEADER_SIZE - GOSSIP_BOX_NONCE_SIZE;

struct overheard {
    struct checker *checker;
    unsigned from;
    unsigned to;
    unsigned receiver; /* Whom a box is for. It may have left that address. */
    size_t size;
    const char *kind;
    bool may_show_less; /* A receipt confirms no more than it was asked about. */
};

/* Reports a violation. format goes on after "a digest of 80 bytes from n1 to n2". */
__attribute__((format(printf, 3, 4))) static void
report(const struct overheard *overheard, enum invariant invariant, const char *format, ...)
{
    char fault[HISTORY_TEXT_MAX];
    char to[32] = "nobody";
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(fault, sizeof(fault), format, arguments);
    va_end(arguments);
    if (overheard->to != UINT_MAX)
        snprintf(to, sizeof(to), "n%u", overheard->to + 1);
    checker_report(overheard->checker, invariant, "a %s of %zu bytes from n%u to %s %s",
                   overheard->kind, overheard->size, overheard->from + 1, to, fault);
}

/* An author's count that the datagram shows. Returns whether the disk holds as much. */
static bool check_shown(struct overheard *overheard, uint32_t author, uint64_t seq)
{
    struct checker *checker = overheard->checker;
    struct node_record *node = &checker->nodes[overheard->from];
    uint64_t held = counts_get(&node->durable, author);

    checker->stats.checks++;
    if (seq > held) {
        report(overheard, INVARIANT_DURABLE,
               "shows %s, and a crash would leave its sender %" PRIu64 " of that author's events",
               checker_dot_text(checker, author, seq).text, held);
        return false;
    }
    for (uint64_t i = seq; i > 0; i--) {
        struct history_event *event = &checker->history.events[checker_held_event(node, author, i)];

        if (event->is_shown)
            break;
        event->is_shown = true;
    }
    return true;
}

/* Counts never go back, except that a cut is forward; and of cuts the disk holds as much. */
static bool check_forward(struct overheard *overheard, uint32_t author,
                          const struct digest_entry *entry)
{
    struct checker *checker = overheard->checker;
    struct node_record *node = &checker->nodes[overheard->from];
    uint64_t shown = counts_get(&node->shown, author);
    uint64_t cut = counts_get(&node->cuts_durable, author);

    checker->stats.checks += 2;
    if (entry->cut != 0 && (cut == 0 || cut > entry->cut)) {
        report(overheard, INVARIANT_DURABLE,
               "shows a cut at %s, and a crash would leave its sender %" PRIu64,
               checker_dot_text(checker, author, entry->cut).text, cut);
        return false;
    }
    shown = checker_counted(shown, entry->cut);
    if (entry->have < shown) {
        report(overheard, INVARIANT_MONOTONIC,
               "shows %s, and its sender has shown seq %" PRIu64 " before",
               checker_dot_text(checker, author, entry->have).text, shown);
        return false;
    }
    if (entry->have > shown || entry->cut != 0)
        counts_set(&node->shown, author, entry->have);
    return true;
}

/* Whether an entry shows the hash of this event. An author that was cut before its first event is
 * shown with HISTORY_NONE. */
static bool shows_head(struct checker *checker, const uint8_t *exchange,
                       const struct digest_entry *entry, uint32_t event)
{
    static const uint8_t nothing[GOSSIP_HASH_SIZE];
    const uint8_t *hash = event == HISTORY_NONE ? nothing : checker->history.events[event].hash;
    uint8_t have[8];
    uint8_t head[16];

    put_fixed(have, entry->have, sizeof(have));
    checker->crypto->keyed_hash(
        head, exchange, GOSSIP_NONCE_SIZE,
        (const struct gossip_piece[]){{GOSSIP_DOMAIN_HEAD, sizeof(GOSSIP_DOMAIN_HEAD)},
                                      {entry->id, GOSSIP_ID_SIZE},
                                      {have, sizeof(have)},
                                      {hash, GOSSIP_HASH_SIZE}},
        4);
    checker->stats.checks++;
    return memcmp(head, entry->head, GOSSIP_SHORT_HASH_SIZE) == 0;
}

/* A node that has pruned the event before a cut shows the hash that the cut's record names. After a
 * pruned fork, an eviction can name another branch than the node had. */
static bool shows_other_branch(struct overheard *overheard, const uint8_t *exchange,
                               const struct digest_entry *entry, uint32_t author)
{
    struct checker *checker = overheard->checker;
    const struct history *history = &checker->history;
    const struct node_record *node = &checker->nodes[overheard->from];

    if (counts_get(&node->cuts, author) != entry->have + 1 ||
        entry->have >= counts_get(&node->floors, author))
        return false;
    for (uint32_t i = history_find(history, author, entry->have); i != HISTORY_NONE;
         i = history->events[i].other) {
        if (shows_head(checker, exchange, entry, i))
            return true;
    }
    return false;
}

static void check_digest_entry(struct overheard *overheard, const uint8_t *exchange,
                               const struct digest_entry *entry)
{
    struct checker *checker = overheard->checker;
    struct node_record *node = &checker->nodes[overheard->from];
    uint32_t author = history_find_author(&checker->history, entry->id);

    checker->stats.claims++;
    if (author == HISTORY_NONE) {
        report(overheard, INVARIANT_DURABLE, "shows an author that there is not");
        return;
    }
    if (!overheard->may_show_less && !check_forward(overheard, author, entry))
        return;
    if (!check_shown(overheard, author, entry->have))
        return;
    if (!shows_head(checker, exchange, entry, checker_held_event(node, author, entry->have)) &&
        !shows_other_branch(overheard, exchange, entry, author)) {
        report(overheard, INVARIANT_NO_REUSE, "shows another head hash for %s",
               checker_dot_text(checker, author, entry->have).text);
    }
}

static void check_digest_entries(struct overheard *overheard, const uint8_t *exchange,
                                 const struct wire_bytes *entries)
{
    struct reader reader = {entries->data, entries->size, 0, false};
    struct digest_entry entry;
    const uint8_t *before = nullptr;

    while (digest_entry_read(&reader, before, &entry)) {
        check_digest_entry(overheard, exchange, &entry);
        before = entry.id;
    }
}

static void hear_digest(struct overheard *overheard, const uint8_t *data, size_t size)
{
    struct checker *checker = overheard->checker;
    struct wire_digest digest;

    overheard->kind = "digest";
    if (size < GOSSIP_SIGNATURE_SIZE ||
        !wire_decode_digest(&checker->arena, data, size - GOSSIP_SIGNATURE_SIZE, &digest)) {
        report(overheard, INVARIANT_BYTES, "cannot be read");
        return;
    }
    if (digest.step == 2 && overheard->to != UINT_MAX)
        checker_note_heard(checker, overheard->from, overheard->to);
    if (digest.authors.present)
        check_digest_entries(overheard, digest.exchange, &digest.authors.entries);
}

static void hear_receipt(struct overheard *overheard, const uint8_t *data, size_t size)
{
    struct reader reader = {data, size, 0, false};
    const uint8_t *nonce = read_bytes(&reader, GOSSIP_NONCE_SIZE);

    overheard->kind = "receipt";
    overheard->may_show_less = true;
    read_varint(&reader); /* Flags, revision and cuts. */
    read_varint(&reader);
    read_fixed(&reader, 8);
    if (reader.failed)
        report(overheard, INVARIANT_BYTES, "cannot be read");
    else
        check_digest_entries(overheard, nonce,
                             &(struct wire_bytes){data + reader.offset, size - reader.offset});
}

static void hear_tree(struct overheard *overheard, const uint8_t *data, size_t size)
{
    struct checker *checker = overheard->checker;
    struct wire_tree tree;
    struct digest_range range;
    struct reader reader;

    overheard->kind = "tree";
    if (!wire_decode_tree(&checker->arena, data, size, &tree)) {
        report(overheard, INVARIANT_BYTES, "cannot be read");
        return;
    }
    check_digest_entries(overheard, tree.exchange, &tree.authors);
    reader = (struct reader){tree.ranges.data, tree.ranges.size, 0, false};
    while (digest_range_read(&reader, nullptr, &range))
        check_digest_entries(overheard, tree.exchange, &range.entries);
}

/* A part of a run's stream, held against what its author wrote and node holds. */
struct comparison {
    const struct wire_run_part *run;
    size_t size; /* Of the stream so far. */
    bool differs;
};

/* Compares the next bytes of the stream as far as the part has them: a run has a thousand parts,
 * and is not put together for each. */
static void compare_bytes(struct comparison *comparison, const uint8_t *bytes, size_t size)
{
    const struct wire_run_part *run = comparison->run;
    size_t begin = comparison->size;
    size_t end = begin + size;
    size_t from = begin > run->offset ? begin : run->offset;
    size_t to = end < run->offset + run->data.size ? end : run->offset + run->data.size;

    if (from < to &&
        memcmp(bytes + (from - begin), run->data.data + (from - run->offset), to - from) != 0)
        comparison->differs = true;
    comparison->size = end;
}

/* Whether the stream is as long as the part says, and has its bytes. */
static bool is_of_stream(struct checker *checker, const struct node_record *node, uint32_t author,
                         const struct wire_run_part *run)
{
    struct comparison comparison = {.run = run};

    for (uint64_t seq = run->first; seq <= run->last; seq++) {
        const struct history_event *event =
            &checker->history.events[checker_held_event(node, author, seq)];
        uint8_t length[VARINT_MAX_SIZE];
        struct writer writer = {length, sizeof(length), 0, false};

        write_varint(&writer, event->size);
        assert(!writer.failed);
        compare_bytes(&comparison, length, writer.size);
        compare_bytes(&comparison, event->body, event->size);
    }
    return comparison.size == run->size && !comparison.differs;
}

static void hear_run(struct overheard *overheard, const struct wire_run_part *run)
{
    static const uint8_t nothing[GOSSIP_HASH_SIZE];
    struct checker *checker = overheard->checker;
    const struct history *history = &checker->history;
    const struct node_record *node = &checker->nodes[overheard->from];
    uint32_t author = history_find_author(history, run->author);
    const uint8_t *previous = nothing;
    struct dot_text dot;

    if (author == HISTORY_NONE) {
        report(overheard, INVARIANT_DURABLE, "is of an author that there is not");
        return;
    }
    if (!check_shown(overheard, author, run->last))
        return;
    checker->stats.streamed += run->data.size;
    checker->stats.checks += 2;
    dot = checker_dot_text(checker, author, run->first);
    if (!is_of_stream(checker, node, author, run)) {
        report(overheard, INVARIANT_BYTES,
               "carries bytes %" PRIu32 " to %" PRIu32 " of the run from %s to "
               "seq %" PRIu64 ", and they are not what the author wrote",
               run->offset, run->offset + (uint32_t)run->data.size, dot.text, run->last);
        return;
    }
    if (run->first > 1)
        previous = history->events[checker_held_event(node, author, run->first - 1)].hash;
    if (run->previous != nullptr && memcmp(run->previous, previous, GOSSIP_HASH_SIZE) != 0)
        report(overheard, INVARIANT_BYTES, "shows another hash for the event before %s", dot.text);
    checker->stats.checks++;
    if (run->seal != nullptr &&
        !seal_verify(checker->crypto,
                     history->events[checker_held_event(node, author, run->last)].hash,
                     checker->nodes[history->authors[author].node].identity->key, run->seal))
        report(overheard, INVARIANT_BYTES,
               "bears a seal for seq %" PRIu64 " that is not the author's", run->last);
}

/* What a node says of its chain of an author is what it holds. */
static void hear_hashes(struct overheard *overheard, const struct wire_hashes *hashes)
{
    struct checker *checker = overheard->checker;
    const struct node_record *node = &checker->nodes[overheard->from];
    uint32_t author = history_find_author(&checker->history, hashes->author);

    for (size_t i = 0; i < hashes->entries.size; i += WIRE_HASHES_ENTRY_SIZE) {
        uint64_t seq = get_fixed(hashes->entries.data + i, 8);

        if (author == HISTORY_NONE) {
            report(overheard, INVARIANT_DURABLE, "is of an author that there is not");
            return;
        }
        /* An author is told of its own events that are held back. */
        if (seq > hashes->have && checker_is_own(checker, overheard->receiver, author) &&
            history_find_content(&checker->history, author, seq, hashes->entries.data + i + 8) !=
                HISTORY_NONE)
            continue;
        if (!check_shown(overheard, author, seq))
            return;
        checker->stats.checks++;
        if (memcmp(checker->history.events[checker_held_event(node, author, seq)].hash,
                   hashes->entries.data + i + 8, GOSSIP_HASH_SIZE) != 0)
            report(overheard, INVARIANT_NO_REUSE, "shows another hash for %s",
                   checker_dot_text(checker, author, seq).text);
    }
}

static void hear_message(struct overheard *overheard, const uint8_t *plain, size_t size)
{
    struct checker *checker = overheard->checker;
    struct wire_hashes hashes;
    struct wire_part part;

    switch (plain[0]) {
    case MESSAGE_DIGEST:
        hear_digest(overheard, plain + 1, size - 1);
        break;
    case MESSAGE_RECEIPT:
        hear_receipt(overheard, plain + 1, size - 1);
        break;
    case MESSAGE_TREE:
        hear_tree(overheard, plain + 1, size - 1);
        break;
    case MESSAGE_BRANCH: /* A node that passes one on does not hold its events. */
        if (plain[1] != ROUTE_HOPS || size <= 1 + ROUTE_SIZE)
            break;
        plain += ROUTE_SIZE;
        size -= ROUTE_SIZE;
        [[fallthrough]];
    case MESSAGE_PART:
        overheard->kind = "part";
        if (!wire_decode_part(&checker->arena, plain + 1, size - 1, &part))
            report(overheard, INVARIANT_BYTES, "cannot be read");
        else if (part.run.present)
            hear_run(overheard, &part.run);
        break;
    case MESSAGE_HASHES:
        overheard->kind = "list of hashes";
        if (!wire_decode_hashes(&checker->arena, plain + 1, size - 1, &hashes))
            report(overheard, INVARIANT_BYTES, "cannot be read");
        else
            hear_hashes(overheard, &hashes);
        break;
    default: /* Questions and addresses show nothing of what is stored. */
        break;
    }
}

/* The pieces of a message leave one after the other. */
static void hear_piece(struct overheard *overheard, uint64_t counter, struct reader piece)
{
    uint8_t plain[GOSSIP_PLAIN_MAX];
    size_t size;

    if (piece.size > 0 && piece.data[0] == 0)
        path_drop_pieces(&overheard->checker->path);
    if (path_take_piece(&overheard->checker->path, piece, &counter, plain, &size) !=
        GOSSIP_DATAGRAM_ACCEPTED)
        report(overheard, INVARIANT_BYTES, "is no piece");
    else if (size > 0)
        hear_message(overheard, plain, size);
}

static void hear_box(struct overheard *overheard, const struct gossip_datagram *datagram)
{
    struct checker *checker = overheard->checker;
    const struct node_record *sender = &checker->nodes[overheard->from];
    uint8_t plain[GOSSIP_PLAIN_MAX];
    struct box_header header;
    struct pair *pair;
    unsigned to = overheard->to;
    size_t size;

    box_header_read(datagram->data, &header);
    /* An address may have passed to another since. */
    if (to == UINT_MAX ||
        memcmp(checker->nodes[to].identity->node, header.receiver, GOSSIP_ID_SIZE) != 0) {
        for (to = 0; to < checker->node_max; to++) {
            if (checker->nodes[to].identity != nullptr &&
                memcmp(checker->nodes[to].identity->node, header.receiver, GOSSIP_ID_SIZE) == 0)
                break;
        }
        if (to == checker->node_max) {
            report(overheard, INVARIANT_BYTES, "is for nobody's id");
            return;
        }
    }
    pair = &checker->pairs[overheard->from * checker->node_max + to];
    if (!pair->is_known) {
        pair->is_fit = pair_key(checker->crypto, sender->identity, checker->nodes[to].identity->key,
                                pair->key);
        pair->is_known = true;
    }
    /* A counter that came twice would be taken for a replay, and the box of one nonce can be read
     * with that of the other. */
    checker->stats.checks += 2;
    if (pair->boot_id == header.boot_id && header.counter <= pair->counter)
        report(overheard, INVARIANT_NO_REUSE, "bears counter %" PRIu64 " after counter %" PRIu64,
               header.counter, pair->counter);
    if (memcmp(pair->nonce, datagram->data + BOX_NONCE_OFFSET, GOSSIP_BOX_NONCE_SIZE) == 0)
        report(overheard, INVARIANT_NO_REUSE, "bears the nonce of the one before");
    pair->boot_id = header.boot_id;
    pair->counter = header.counter;
    memcpy(pair->nonce, datagram->data + BOX_NONCE_OFFSET, GOSSIP_BOX_NONCE_SIZE);
    size = pair->is_fit
               ? box_open(checker->crypto, pair->key, datagram->data, datagram->size, plain)
               : 0;
    if (size == 0) {
        report(overheard, INVARIANT_BYTES, "does not open");
        return;
    }
    checker->stats.boxes++;
    overheard->receiver = to;
    if (plain[0] == MESSAGE_PIECE)
        hear_piece(overheard, header.counter, (struct reader){plain + 1, size - 1, 0, false});
    else
        hear_message(overheard, plain, size);
}

static void hear_greeting(struct overheard *overheard, enum datagram_kind kind,
                          const struct gossip_datagram *datagram)
{
    struct checker *checker = overheard->checker;
    struct node_record *sender = &checker->nodes[overheard->from];
    struct greeting greeting;
    const uint8_t *gate = sender->identity->gate;

    for (size_t i = 0; greeting_open(checker->crypto, gate, kind, datagram->data, datagram->size,
                                     &checker->arena, &greeting) != GOSSIP_DATAGRAM_ACCEPTED;
         i++) {
        if (i == checker->gate_count) {
            report(overheard, INVARIANT_BYTES, "cannot be read");
            return;
        }
        gate = checker->gates[i];
    }
    checker->stats.checks += 3;
    if (!sender->has_boot_id && sender->boot_id == greeting.message.boot_id)
        report(overheard, INVARIANT_NO_REUSE, "shows the boot id of the process before this one");
    sender->has_boot_id = true;
    sender->boot_id = greeting.message.boot_id;
    if (greeting.message.boot_count != sender->started_boot + (sender->has_yielded ? 0 : 1))
        report(overheard, INVARIANT_MONOTONIC,
               "shows boot %" PRIu64 ", and its sender's process began with boot %" PRIu64
               " on the disk",
               greeting.message.boot_count, sender->started_boot);
    else if (greeting.message.boot_count > sender->durable_boot)
        report(overheard, INVARIANT_DURABLE,
               "shows boot %" PRIu64 ", and its sender's disk holds boot %" PRIu64,
               greeting.message.boot_count, sender->durable_boot);
}

void checker_sent(struct checker *checker, unsigned from, unsigned to,
                  const struct gossip_datagram *datagram)
{
    struct overheard overheard = {checker, from, to, to, datagram->size, "box", false};
    enum datagram_kind kind;

    checker->stats.datagrams++;
    checker->stats.checks += 2;
    if (checker->violation.invariant != INVARIANT_NONE)
        return;
    if (datagram->size > GOSSIP_DATAGRAM_MAX) {
        report(&overheard, INVARIANT_BOUNDS, "is longer than %d bytes", GOSSIP_DATAGRAM_MAX);
        return;
    }
    if (datagram_kind(datagram->data, datagram->size, &kind) != GOSSIP_DATAGRAM_ACCEPTED) {
        checker_report(checker, INVARIANT_BYTES, "a datagram of n%u is none of ours", from + 1);
        return;
    }
    if (kind != DATAGRAM_BOX)
        overheard.kind = kind == DATAGRAM_HELLO ? "hello" : "welcome";
    if (checker->nodes[from].is_unknown) {
        report(&overheard, INVARIANT_DURABLE,
               "is sent after a save that failed, whose outcome is unknown");
        return;
    }
    if (kind == DATAGRAM_BOX)
        hear_box(&overheard, datagram);
    else if (kind != DATAGRAM_UPDATE || checker->gate_count == 0)
        hear_greeting(&overheard, kind, datagram);
}
