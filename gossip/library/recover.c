/*
 * Rebuilds a store from what is left of another. Each author's chain is verified from its first
 * event or its floor, as far as it is valid. A new node takes in these events as if they came from
 * a peer. If the node cannot deliver events because their context is missing, they go to an
 * archive.
 */
#include "gossip/library/handle.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/format/archive.h"
#include "gossip/base/bytes.h"
#include "gossip/library/archive_import.h"
#include "gossip/library/reads/consumer.h"
#include "gossip/library/recover_floor.h"
#include "gossip/state/outbox.h"
#include "gossip/members/cuts.h"
#include "gossip/members/members.h"
#include "gossip/clocks/hlc.h"
#include "gossip/history/witness.h"
#include "gossip/sync/progress/readiness.h"

constexpr int NUMBERS_MAX = 1 << 20; /* Limit for author numbers; a greater one is damaged. */
constexpr int PEERS_KEPT_MAX = 1024;
/* The struct of the first version ends here. */
constexpr int REPORT_LEAST =
    offsetof(struct gossip_floor_recovery, lost_authors) + sizeof(uint64_t);

/* The events of an old store from the cut on, without their bodies. */
struct left_branch {
    struct proof_branch shown;
    bool is_sealed;  /* The branch leads to a seal. */
    uint64_t before; /* The last event that counts. */
};

/* One author of the old store, and the run that is being collected. */
struct left_author {
    bool known;
    bool was_pruned;             /* Its row says so. */
    const struct anchor *anchor; /* Where its chain begins; NULL: at the first event. */
    bool ended;                  /* The rest of the chain is not valid. */
    bool refused;                /* The node has refused a run. */
    bool waits;                  /* Some accepted events are not delivered. */
    uint64_t accepted;           /* The last event that the node has accepted. */
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint8_t id[GOSSIP_ID_SIZE];
    struct chain chain;
    uint64_t first; /* The first event of the run. */
    uint8_t previous[GOSSIP_HASH_SIZE];
    struct writer stream;
    uint64_t sealed;                       /* The last event with a seal; 0: none. */
    size_t sealed_size;                    /* Size of the stream up to that event. */
    uint8_t sealed_hash[GOSSIP_HASH_SIZE]; /* The hash of that event, and its seal. */
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    struct left_branch *branch; /* The chain from the cut on; NULL: the store has none of it. */
};

/* A link from the old store. It vouches for the last event of an author that was cut. */
struct left_link {
    char name[CUT_LINK_NAME_SIZE];
    uint8_t value[CUT_LINK_VALUE_SIZE];
};

struct recovery {
    struct gossip *gossip;
    struct left_floor floor;
    uint64_t before;              /* The last delivery number before the first recovered event. */
    struct proof_half *witnesses; /* Witnesses that the old store kept. */
    size_t witness_count;
    struct left_link *links;
    size_t link_count;
    struct records records; /* Signed records, not verified yet. */
    bool records_taken;
    struct left_author *authors;
    size_t author_count;
    struct gossip_peer_record peers[PEERS_KEPT_MAX];
    size_t peer_count;
    uint64_t boot;
    uint64_t hlc;
    bool cloned; /* The old node had stopped because another process uses its key. */
    uint64_t found;
    struct readiness readiness; /* As the old store had saved it. */
    uint64_t refused;
    uint64_t waiting;            /* Events that were accepted but not delivered. */
    gossip_archive_write *write; /* Writes waiting events to an archive; NULL: nowhere. */
    void *write_context;
    bool is_writing; /* The import is over: runs go to the archive. */
    struct archive_writer writer;
};

static int take_witness(struct recovery *recovery, const struct gossip_meta_record *meta)
{
    size_t count = recovery->witness_count;
    struct proof_half *witnesses =
        realloc(recovery->witnesses, (count + 1) * sizeof(*recovery->witnesses));

    if (witnesses == nullptr)
        return GOSSIP_ERR_NOMEM;
    recovery->witnesses = witnesses;
    recovery->witness_count += proof_half_read(recovery->gossip->options.crypto, meta->bytes,
                                               meta->size, &witnesses[count]);
    return GOSSIP_OK;
}

static int take_meta(struct recovery *recovery, const struct gossip_meta_record *meta)
{
    struct left_link *links;
    enum salvaged_kind kind;
    struct gossip_entry entry;

    if (salvaged_read(meta, &kind, &entry))
        return recovery->records_taken ? GOSSIP_OK : left_floor_add(&recovery->floor, kind, &entry);
    if (references_is_in(meta))
        return left_floor_offer(&recovery->floor, meta->bytes, meta->size);
    if (witness_is_in(meta))
        return take_witness(recovery, meta);
    if (meta->bytes != nullptr && meta->size == CUT_LINK_VALUE_SIZE &&
        strlen(meta->name) == CUT_LINK_NAME_SIZE - 1) {
        links = realloc(recovery->links, (recovery->link_count + 1) * sizeof(*links));
        if (links == nullptr)
            return GOSSIP_ERR_NOMEM;
        recovery->links = links;
        memcpy(links[recovery->link_count].name, meta->name, CUT_LINK_NAME_SIZE);
        memcpy(links[recovery->link_count++].value, meta->bytes, CUT_LINK_VALUE_SIZE);
    }
    if (meta->bytes == nullptr && strcmp(meta->name, "boot") == 0)
        recovery->boot = meta->number;
    if (meta->bytes == nullptr && strcmp(meta->name, "hlc") == 0)
        recovery->hlc = meta->number;
    if (meta->bytes == nullptr && strcmp(meta->name, "cloned") == 0)
        recovery->cloned = meta->number != 0;
    readiness_load(&recovery->readiness, meta);
    return GOSSIP_OK;
}

static int note_author(struct recovery *recovery, const struct gossip_author_record *record)
{
    struct left_author *author;

    if (record->number >= NUMBERS_MAX)
        return GOSSIP_OK;
    if (record->number >= recovery->author_count) {
        size_t count = (size_t)record->number + 1;
        struct left_author *authors = realloc(recovery->authors, count * sizeof(*authors));

        if (authors == nullptr)
            return GOSSIP_ERR_NOMEM;
        memset(authors + recovery->author_count, 0,
               (count - recovery->author_count) * sizeof(*authors));
        recovery->authors = authors;
        recovery->author_count = count;
    }
    author = &recovery->authors[record->number];
    if (author->anchor != nullptr)
        return GOSSIP_OK;
    author->was_pruned = record->floor > 0;
    if (!author->known)
        author->first = 1;
    author->known = true;
    memcpy(author->key, record->key, GOSSIP_KEY_SIZE);
    memcpy(author->epoch, record->epoch, GOSSIP_EPOCH_SIZE);
    author_id(recovery->gossip->options.crypto, author->key, author->epoch, author->id);
    return GOSSIP_OK;
}

static int take_signed(struct recovery *recovery, const struct gossip_signed_record *record)
{
    const struct gossip_crypto *crypto = recovery->gossip->options.crypto;
    const struct signed_record *kept;
    uint8_t id[GOSSIP_HASH_SIZE];

    record_id(crypto, record->bytes, record->size, id);
    if (records_find(&recovery->records, id) != nullptr)
        return GOSSIP_OK;
    return records_add(&recovery->records, crypto, record->bytes, record->size, &kept);
}

static int import_records(struct recovery *recovery)
{
    size_t renewals = recovery->records.renewal_count;

    for (unsigned pass = 0; (pass = archive_next_pass(pass, renewals)) < PASSES_END;) {
        for (size_t i = 0; i < recovery->records.count; i++) {
            const struct signed_record *record = recovery->records.items[i];
            struct archive_block block = {.kind = ARCHIVE_RECORD,
                                          .record = {record->bytes, record->size}};
            int error = GOSSIP_OK;

            if (archive_pass(recovery->gossip->options.crypto, record->bytes, record->size) == pass)
                error = import_block(recovery->gossip, &block, &recovery->refused);
            if (error < 0)
                return error;
        }
    }
    return GOSSIP_OK;
}

/* ---- The floor. ---- */

static uint64_t floor_of(const struct left_author *author)
{
    return author->anchor == nullptr ? 0 : author->anchor->shown.last.seq;
}

/* The author's entry in the new clock. */
static uint64_t have_of(const struct recovery *recovery, const struct left_author *author)
{
    const struct authors *authors = &recovery->gossip->node->authors;
    uint32_t number = author->known ? authors_find(authors, author->id) : NO_AUTHOR;

    return number == NO_AUTHOR ? 0 : authors->items[number]->stored.have;
}

static void start_chain(struct left_author *author)
{
    author->chain =
        author->anchor == nullptr ? (struct chain){} : page_author_chain(&author->anchor->shown);
    author->first = author->chain.seq + 1;
    memcpy(author->previous, author->chain.hash, GOSSIP_HASH_SIZE);
}

/* An anchor has a checksum, so it overrules the author's row. */
static int take_anchor(struct recovery *recovery, const struct anchor *anchor)
{
    struct gossip_author_record record = {.number = (uint32_t)anchor->number,
                                          .floor = anchor->shown.last.seq};
    int error;

    memcpy(record.key, anchor->shown.key, GOSSIP_KEY_SIZE);
    memcpy(record.epoch, anchor->shown.epoch, GOSSIP_EPOCH_SIZE);
    error = note_author(recovery, &record);
    if (error < 0 || anchor->certificate.size == 0)
        return error;
    return take_signed(recovery, &(struct gossip_signed_record){.bytes = anchor->certificate.data,
                                                                .size = anchor->certificate.size});
}

/* Contexts at the floor may name events that an eviction has taken away. */
static int add_evicted(struct recovery *recovery)
{
    struct gossip_node *node = recovery->gossip->node;
    int error = floor_install_step(recovery->gossip);

    for (size_t i = 0; i < recovery->author_count && error >= 0; i++) {
        const struct left_author *author = &recovery->authors[i];
        uint32_t number = authors_find(&node->authors, author->id);

        if (author->known && number == NO_AUTHOR && cuts_key_is_evicted(node, author->key) &&
            members_certificate(node, author->key) != nullptr)
            error = cuts_add_author(node, author->key, author->epoch, &number);
    }
    return error;
}

/* Imports the records and the floor, before the first event. */
static int prepare(struct recovery *recovery)
{
    struct left_floor *floor = &recovery->floor;
    size_t pruned = 0;
    int error;

    if (recovery->records_taken)
        return GOSSIP_OK;
    recovery->records_taken = true;
    error = left_floor_read(floor);
    for (size_t i = 0; i < floor->count && error >= 0; i++)
        error = take_anchor(recovery, &floor->anchors[i]);
    for (size_t i = 0; i < recovery->author_count; i++)
        pruned += recovery->authors[i].was_pruned;
    if (error >= 0)
        error = import_records(recovery);
    if (error >= 0 && floor->count > 0)
        error = add_evicted(recovery);
    if (error >= 0)
        error = left_floor_take(floor, pruned);
    for (size_t i = 0; i < floor->count && error >= 0; i++) {
        const struct anchor *anchor = &floor->anchors[i];

        if (anchor->number < recovery->author_count) {
            recovery->authors[anchor->number].anchor = anchor;
            start_chain(&recovery->authors[anchor->number]);
        }
    }
    recovery->before = recovery->gossip->node->delivery;
    return error < 0 ? error : GOSSIP_OK;
}

/* After a floor was taken, rows below it stay for a while. */
static bool is_below_floor(const struct recovery *recovery, const struct gossip_event_record *event)
{
    return event->author < recovery->author_count && event->seq > 0 &&
           event->seq <= floor_of(&recovery->authors[event->author]);
}

/* ---- Runs: taken in, or written. ---- */

/* Hands on what the archive writer has made. */
static int write_out(struct recovery *recovery)
{
    return recovery->write(recovery->write_context, recovery->writer.bytes, recovery->writer.size);
}

static int write_run(struct recovery *recovery, const struct left_author *author,
                     const struct archive_run *run)
{
    int error;

    if (!author->waits || run->last > author->accepted)
        return GOSSIP_OK;
    error = archive_write_run(&recovery->writer, run);
    return error < 0 ? error : write_out(recovery);
}

static int hand_over(struct recovery *recovery, struct left_author *author,
                     const struct archive_block *block)
{
    uint64_t refused = recovery->refused;
    int error;

    if (recovery->is_writing)
        return write_run(recovery, author, &block->run);
    /* If the floor under the run is lost, the run waits. */
    error = have_of(recovery, author) < floor_of(author)
                ? GOSSIP_OK
                : import_block(recovery->gossip, block, &recovery->refused);
    author->refused = author->refused || recovery->refused > refused;
    if (!author->refused)
        author->accepted = block->run.last;
    return error;
}

/* Hands over the run up to its last seal. What follows becomes the next run. */
static int import_run(struct recovery *recovery, struct left_author *author)
{
    struct archive_block block = {.kind = ARCHIVE_RUN};
    int error;

    if (author->sealed < author->first || author->sealed == 0)
        return GOSSIP_OK;
    block.run = (struct archive_run){.key = author->key,
                                     .epoch = author->epoch,
                                     .first = author->first,
                                     .last = author->sealed,
                                     .previous = author->previous,
                                     .seal = author->seal,
                                     .stream = {author->stream.data, author->sealed_size}};
    error = hand_over(recovery, author, &block);
    author->first = author->sealed + 1;
    author->stream.size -= author->sealed_size;
    memmove(author->stream.data, author->stream.data + author->sealed_size, author->stream.size);
    memcpy(author->previous, author->sealed_hash, GOSSIP_HASH_SIZE);
    return error;
}

/* Where the records cut an author; 0: nowhere. */
static uint64_t cut_of(const struct recovery *recovery, const struct left_author *author)
{
    const struct gossip_node *node = recovery->gossip->node;
    uint32_t number = authors_find(&node->authors, author->id);

    return number == NO_AUTHOR ? cuts_of_key(node, author->key, author->epoch)
                               : node->authors.items[number]->stored.cut;
}

/* The link that the old store kept for an author with this cut; NULL: none. */
static const uint8_t *kept_link(const struct recovery *recovery, const struct left_author *author,
                                uint64_t cut)
{
    char name[CUT_LINK_NAME_SIZE];

    cuts_link_name(author->id, name);
    for (size_t i = 0; i < recovery->link_count; i++) {
        const struct left_link *link = &recovery->links[i];

        if (memcmp(link->name, name, sizeof(name)) == 0 && get_fixed(link->value, 8) == cut)
            return link->value + 8;
    }
    return nullptr;
}

/* The last event of an author that is valid and counts; 0: none. */
static uint64_t last_of(const struct left_author *author)
{
    return author->branch != nullptr ? author->branch->before : author->chain.seq;
}

/* Finds how an author's chain goes on to a seal from the event next on, the first that does not
 * count or is not stored: in the events that the old store has from the cut on, or in its
 * witnesses. Returns false if neither shows it. */
static bool find_witness(const struct recovery *recovery, const struct left_author *author,
                         uint64_t next, struct proof_half *ret_half)
{
    const struct gossip_crypto *crypto = recovery->gossip->options.crypto;
    const struct chain_owner owner = {recovery->gossip->node->identity->cluster, author->key,
                                      author->epoch};
    struct chain end = author->chain;

    if (author->branch != nullptr && author->branch->is_sealed) {
        proof_half_make(crypto, &owner, next, &author->branch->shown, ret_half);
        return true;
    }
    end.seq = next - 1;
    if (author->branch != nullptr)
        memcpy(end.hash, author->branch->shown.previous, GOSSIP_HASH_SIZE);
    for (size_t i = 0; i < recovery->witness_count; i++) {
        if (proof_half_follows(&recovery->witnesses[i], &owner, &end)) {
            *ret_half = recovery->witnesses[i];
            return true;
        }
    }
    return false;
}

/* Hands over the last events of an author. Those behind the last seal are a run of their own: they
 * need another proof, a witness or the record of a cut right behind them, and it may be lost. */
static int import_closing(struct recovery *recovery, struct left_author *author, uint64_t cut)
{
    struct archive_block block = {.kind = ARCHIVE_RUN};
    uint64_t last = last_of(author);
    uint8_t link[WIRE_LINK_SIZE];
    struct proof_half witness;
    bool has_witness;
    int error = import_run(recovery, author);

    if (error < 0 || author->first > last)
        return error;
    has_witness = find_witness(recovery, author, last + 1, &witness);
    if (!has_witness && last + 1 != cut)
        return GOSSIP_OK;
    block.run = (struct archive_run){.key = author->key,
                                     .epoch = author->epoch,
                                     .first = author->first,
                                     .last = last,
                                     .previous = author->previous,
                                     .stream = {author->stream.data, author->stream.size}};
    if (last + 1 == cut)
        block.run.link = kept_link(recovery, author, cut);
    if (author->branch != nullptr) {
        put_fixed(link, author->branch->shown.links[0].body_size, 4);
        memcpy(link + 4, author->branch->shown.links[0].inner, GOSSIP_HASH_SIZE);
        block.run.link = link;
    }
    if (has_witness)
        block.run.witness = (struct wire_bytes){witness.bytes, witness.size};
    author->first = last + 1;
    author->stream.size = 0;
    return hand_over(recovery, author, &block);
}

/* Takes an event from the cut on. chain is the author's chain after it. Together with the next
 * seal, such events vouch for those before the cut. */
static int take_contested(struct recovery *recovery, struct left_author *author, uint64_t cut,
                          const struct gossip_event_record *event, const struct chain *chain,
                          bool is_sealed)
{
    struct left_branch *branch = author->branch;
    struct proof_link *link;

    if (branch == nullptr) {
        branch = author->branch = calloc(1, sizeof(*branch));
        if (branch == nullptr)
            return GOSSIP_ERR_NOMEM;
        memcpy(branch->shown.previous, author->chain.hash, GOSSIP_HASH_SIZE);
        branch->before = author->chain.seq;
    }
    link = &branch->shown.links[branch->shown.link_count++];
    link->body_size = (uint32_t)event->body_size;
    event_inner(recovery->gossip->options.crypto, chain->mentions_hash, event->body,
                event->body_size, link->inner);
    author->chain = *chain;
    branch->is_sealed = is_sealed;
    if (is_sealed)
        memcpy(branch->shown.seal, event->seal, GOSSIP_SIGNATURE_SIZE);
    author->ended = is_sealed;
    return is_sealed ? import_closing(recovery, author, cut) : GOSSIP_OK;
}

static int take_event(struct recovery *recovery, const struct gossip_event_record *event)
{
    const struct gossip_crypto *crypto = recovery->gossip->options.crypto;
    struct left_author *author;
    struct chain_owner owner;
    struct chain next;
    struct frame frame;
    bool requires_seal;
    bool sealed;
    uint64_t cut;
    int error = prepare(recovery);

    if (error < 0)
        return error;
    recovery->found += !is_below_floor(recovery, event);
    if (event->author >= recovery->author_count || !recovery->authors[event->author].known)
        return GOSSIP_OK;
    author = &recovery->authors[event->author];
    next = author->chain;
    if (author->ended || event->seq <= next.seq)
        return GOSSIP_OK;
    owner =
        (struct chain_owner){recovery->gossip->node->identity->cluster, author->key, author->epoch};
    author->ended = true; /* Reset below if the event is valid. */
    if (event->seq != next.seq + 1 || !frame_read(event->body, event->body_size, &frame))
        return GOSSIP_OK;
    requires_seal = chain_advance(&next, crypto, &owner, event->body, event->body_size, &frame);
    if (memcmp(next.hash, event->hash, GOSSIP_HASH_SIZE) != 0)
        return GOSSIP_OK;
    sealed = event->seal != nullptr && seal_verify(crypto, next.hash, author->key, event->seal);
    if (requires_seal && !sealed)
        return GOSSIP_OK;
    cut = cut_of(recovery, author);
    if (cut != 0 && event->seq >= cut)
        return take_contested(recovery, author, cut, event, &next, sealed);
    error = archive_add_body(&author->stream, event->body, event->body_size);
    if (error < 0)
        return error;
    author->ended = false;
    author->chain = next;
    if (!sealed)
        return GOSSIP_OK;
    author->sealed = next.seq;
    author->sealed_size = author->stream.size;
    memcpy(author->sealed_hash, next.hash, GOSSIP_HASH_SIZE);
    memcpy(author->seal, event->seal, GOSSIP_SIGNATURE_SIZE);
    return requires_seal ? import_run(recovery, author) : GOSSIP_OK;
}

static int take(void *context, const struct gossip_record *record)
{
    struct recovery *recovery = context;

    switch (record->kind) {
    case GOSSIP_RECORD_META:
        return take_meta(recovery, &record->as.meta);
    case GOSSIP_RECORD_AUTHOR:
        return note_author(recovery, &record->as.author);
    case GOSSIP_RECORD_SIGNED:
        return take_signed(recovery, &record->as.signed_record);
    case GOSSIP_RECORD_EVENT:
        return take_event(recovery, &record->as.event);
    case GOSSIP_RECORD_PEER:
        if (recovery->peer_count < PEERS_KEPT_MAX)
            recovery->peers[recovery->peer_count++] = record->as.peer;
        return GOSSIP_OK;
    case GOSSIP_RECORD_MENTION:
        break;
    }
    return GOSSIP_OK; /* Mentions follow from the events. */
}

/* Prepares to read the old store from its start again. The node may have dropped events for lack of
 * room; now they may fit. */
static void rewind_authors(struct recovery *recovery)
{
    recovery->found = 0;
    recovery->link_count = 0;
    recovery->witness_count = 0;
    recovery->peer_count = 0;
    recovery->refused = 0;
    for (size_t i = 0; i < recovery->author_count; i++) {
        struct left_author *author = &recovery->authors[i];

        author->ended = false;
        if (!recovery->is_writing) {
            author->refused = false;
            author->accepted = 0;
        }
        author->stream.size = 0;
        author->sealed = 0;
        free(author->branch);
        author->branch = nullptr;
        start_chain(author);
    }
}

/* Imports an author without events. If an eviction left it none, events that have seen one of its
 * events still wait for it. */
static int import_author(struct recovery *recovery, const struct left_author *author)
{
    struct archive_block block = {.kind = ARCHIVE_AUTHOR,
                                  .run = {.key = author->key, .epoch = author->epoch}};

    if (!author->known || last_of(author) > 0)
        return GOSSIP_OK;
    return import_block(recovery->gossip, &block, &recovery->refused);
}

/* Reads the whole old store once. */
static int go_over(struct recovery *recovery, gossip_salvage_source *source, void *context)
{
    int error;

    rewind_authors(recovery);
    error = source(context, take, recovery);
    if (error >= 0)
        error = prepare(recovery);
    for (size_t i = 0; i < recovery->author_count && error >= 0; i++)
        error = import_closing(recovery, &recovery->authors[i],
                               cut_of(recovery, &recovery->authors[i]));
    return error;
}

static int import_all(struct recovery *recovery, gossip_salvage_source *source, void *context)
{
    int error = go_over(recovery, source, context);

    for (size_t i = 0; i < recovery->author_count && error >= 0; i++)
        error = import_author(recovery, &recovery->authors[i]);
    return error < 0 ? error : import_commit(recovery->gossip);
}

/* ---- What waits. ---- */

/* Finds events that are valid but wait for others, which were damaged. */
static void find_waiting(struct recovery *recovery)
{
    recovery->waiting = 0;
    for (size_t i = 0; i < recovery->author_count; i++) {
        struct left_author *author = &recovery->authors[i];
        uint64_t have = have_of(recovery, author);

        if (author->was_pruned && have == 0 && cut_of(recovery, author) != 1 &&
            node_keeps_events(recovery->gossip->node) &&
            (author->anchor != nullptr || author->chain.seq == 0))
            recovery->floor.report->lost_authors++;
        if (have < floor_of(author))
            have = floor_of(author);
        author->waits = author->known && author->accepted > have;
        if (author->waits)
            recovery->waiting += author->accepted - have;
    }
}

/* Writes the records that the node has accepted. An archive needs them, because it is checked
 * alone. */
static int write_records(struct recovery *recovery)
{
    struct gossip_signed record;
    size_t renewals = recovery->gossip->node->records.renewal_count;
    int error = GOSSIP_OK;

    for (unsigned pass = 0; (pass = archive_next_pass(pass, renewals)) < PASSES_END;) {
        for (size_t i = 0; error >= 0 && gossip_signed(recovery->gossip, i, &record) == GOSSIP_OK;
             i++) {
            if (archive_pass(recovery->writer.crypto, record.bytes, record.size) != pass)
                continue;
            error = archive_write_record(&recovery->writer, record.bytes, record.size);
            if (error >= 0)
                error = write_out(recovery);
        }
    }
    return error;
}

/* Writes an archive of the authors whose events wait, from the first event or the floor of each. */
static int write_waiting(struct recovery *recovery, gossip_salvage_source *source, void *context)
{
    int error = (recovery->floor.count > 0 ? archive_write_pruned_header : archive_write_header)(
        &recovery->writer, recovery->gossip->options.crypto,
        recovery->gossip->node->identity->cluster);

    recovery->is_writing = true;
    if (error >= 0)
        error = write_out(recovery);
    if (error >= 0)
        error = write_records(recovery);
    for (size_t i = 0; i < recovery->author_count && error >= 0; i++) {
        const struct left_author *author = &recovery->authors[i];
        struct page_author whole;

        if (!author->waits || author->anchor == nullptr)
            continue;
        error = left_floor_open(&recovery->floor, author->anchor, &whole);
        if (error >= 0)
            error = archive_write_item(&recovery->writer, ARCHIVE_START, &whole.item);
        if (error >= 0)
            error = write_out(recovery);
    }
    if (error >= 0)
        error = go_over(recovery, source, context);
    if (error >= 0)
        error = archive_write_end(&recovery->writer);
    if (error >= 0)
        error = write_out(recovery);
    archive_writer_clear(&recovery->writer);
    return error;
}

/* ---- The new store. ---- */

/* Saves the addresses of peers whose certificates are here. */
static int keep_peers(struct recovery *recovery)
{
    struct gossip *gossip = recovery->gossip;
    struct gossip_store *store = gossip->options.store;

    for (size_t i = 0; i < recovery->peer_count; i++) {
        struct gossip_record record = {.kind = GOSSIP_RECORD_PEER, .as.peer = recovery->peers[i]};
        int error;

        if (peers_find_key(&gossip->node->peers, record.as.peer.key) == NO_PEER ||
            record.as.peer.address.port == 0)
            continue;
        error = store->ops->save(store, &record, 1);
        if (error < 0)
            return error;
    }
    return GOSSIP_OK;
}

struct comparing {
    const struct recovery *recovery;
    struct gossip_store *store;
    uint64_t next; /* The next delivery number to compare. All before it are the same. */
};

static int take_event_hash(void *context, const struct gossip_record *record)
{
    memcpy(context, record->as.event.hash, GOSSIP_HASH_SIZE);
    return 1;
}

/* Returns 1 at the first event whose delivery number has changed. */
static int compare_number(void *context, const struct gossip_record *record)
{
    struct comparing *comparing = context;
    const struct gossip_event_record *event = &record->as.event;
    uint8_t hash[GOSSIP_HASH_SIZE];
    int found;

    if (record->kind != GOSSIP_RECORD_EVENT || is_below_floor(comparing->recovery, event))
        return 0;
    if (event->delivery > 0 && event->delivery <= comparing->recovery->before &&
        event->delivery < comparing->next) {
        comparing->next = event->delivery;
        return 1;
    }
    if (event->delivery != comparing->next)
        return 1;
    found =
        comparing->store->ops->follow(comparing->store, event->delivery - 1, take_event_hash, hash);
    if (found <= 0 || memcmp(hash, event->hash, sizeof(hash)) != 0)
        return found < 0 ? found : 1;
    comparing->next++;
    return 0;
}

/* Saves the first delivery number that has changed. Up to there an application can go on from its
 * own number. */
static int keep_numbers(struct recovery *recovery, gossip_salvage_source *source, void *context)
{
    struct comparing comparing = {recovery, recovery->gossip->options.store,
                                  recovery->gossip->node->floor.marks.last_gone + 1};
    int error = source(context, compare_number, &comparing);

    return error < 0 ? error : consumer_save(recovery->gossip, comparing.next);
}

/* Marks the new store like a backup, because it may lack events: the node will ask its peers and
 * open a new epoch. The count of boots goes on. So do the stamps, unless they are too far ahead of
 * the wall clock; the new epoch has no event yet, so it can begin with lower stamps. The mark of a
 * node that has a double stays. Only somebody who knows which of the two this is can remove it. */
static int mark(struct recovery *recovery)
{
    struct gossip_store *store = recovery->gossip->options.store;
    int error = handle_save_number(store, "backup", 1);

    if (error >= 0 && recovery->boot > 0 && recovery->boot < GOSSIP_COUNTER_MAX)
        error = handle_save_number(store, "boot", recovery->boot);
    if (error >= 0 && recovery->hlc > recovery->gossip->node->hlc &&
        hlc_ms(recovery->hlc) <= recovery->gossip->node->wall_ms + GOSSIP_HLC_AHEAD_MS)
        error = handle_save_number(store, "hlc", recovery->hlc);
    if (error >= 0 && recovery->cloned)
        error = handle_save_number(store, "cloned", 1);
    if (error >= 0 && recovery->readiness.saved != FILL_UNKNOWN)
        error = handle_save_number(store, READINESS_STAGE, recovery->readiness.saved);
    if (error >= 0 && recovery->readiness.is_joiner)
        error = handle_save_number(store, READINESS_JOINER, 1);
    return error < 0 ? error : keep_peers(recovery);
}

static int recover(struct gossip *gossip, gossip_salvage_source *source, void *context,
                   gossip_archive_write *write, void *write_context,
                   struct gossip_recovered *ret_recovered, struct gossip_floor_recovery *report)
{
    struct recovery *recovery = calloc(1, sizeof(*recovery));
    uint64_t delivered;
    int error = recovery == nullptr ? GOSSIP_ERR_NOMEM : GOSSIP_OK;

    assert(gossip->options.transport == nullptr);
    if (error < 0)
        return error;
    recovery->gossip = gossip;
    recovery->floor = (struct left_floor){.gossip = gossip, .report = report};
    recovery->write = write;
    recovery->write_context = write_context;
    /* A node whose start has found no room would refuse each event, as if it were damaged. */
    error = gossip->is_start_unsaved ? GOSSIP_ERR_FULL : left_floor_scan(&recovery->floor);
    do {
        delivered = gossip->node->delivery;
        if (error >= 0)
            error = import_all(recovery, source, context);
    } while (error >= 0 && gossip->node->delivery > delivered &&
             gossip->node->delivery - recovery->before < recovery->found);
    find_waiting(recovery);
    if (error >= 0 && recovery->waiting > 0 && write != nullptr)
        error = write_waiting(recovery, source, context);
    if (error >= 0)
        error = keep_numbers(recovery, source, context);
    if (error >= 0)
        error = mark(recovery);
    if (error >= 0 && ret_recovered != nullptr)
        *ret_recovered =
            (struct gossip_recovered){.found = recovery->found,
                                      .events = gossip->node->delivery - recovery->before,
                                      .waiting = recovery->waiting};
    for (size_t i = 0; i < recovery->author_count; i++) {
        free(recovery->authors[i].stream.data);
        free(recovery->authors[i].branch);
    }
    free(recovery->authors);
    left_floor_clear(&recovery->floor);
    free(recovery->links);
    free(recovery->witnesses);
    records_clear(&recovery->records);
    free(recovery);
    gossip->failed = error < 0 ? error : gossip->failed;
    return error;
}

int gossip_recover_floor(struct gossip *gossip, gossip_salvage_source *source, void *context,
                         gossip_archive_write *write, void *write_context,
                         struct gossip_recovered *ret_recovered,
                         struct gossip_floor_recovery *floor)
{
    if (floor->size < REPORT_LEAST)
        return GOSSIP_ERR_INVALID;
    floor->events = floor->kept = floor->lost = floor->lost_authors = 0;
    return recover(gossip, source, context, write, write_context, ret_recovered, floor);
}

int gossip_recover(struct gossip *gossip, gossip_salvage_source *source, void *context,
                   gossip_archive_write *write, void *write_context,
                   struct gossip_recovered *ret_recovered)
{
    struct gossip_floor_recovery floor = {.size = sizeof(floor)};
    struct gossip_recovered recovered;
    int error = recover(gossip, source, context, write, write_context, &recovered, &floor);

    if (error < 0)
        return error;
    if (floor.lost_authors > 0 && floor.lost == 0)
        return GOSSIP_ERR_PRUNED;
    recovered.found += floor.kept + floor.lost;
    recovered.events += floor.kept;
    if (ret_recovered != nullptr)
        *ret_recovered = recovered;
    return GOSSIP_OK;
}
