#include "cmd/server/answers/plain.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/colour.h"
#include "cmd/base/units.h"
#include "cmd/server/answers/plain_retention.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/health.h"
#include "cmd/server/node/health/members.h"
#include "cmd/server/node/health/problems.h"
#include "cmd/server/node/health/shortage.h"
#include "cmd/server/node/health/verdict.h"
#include "gossip/base/explanation.h"
#include "gossip/base/hex.h"
#include "gossip/base/least.h"
#include "gossip/library/admin/evict.h"
#include "gossip/library/admin/member_lag.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/node_status.h"
#include "gossip/library/read.h"
#include "gossip/library/writes/queue.h"
#include "gossip/renewal.h"

constexpr int TIME_WIDTH = 24; /* 2026-01-02T03:04:05.678Z */
/* A longer clock does not widen its column: such a line is not aligned. */
constexpr int CLOCK_WIDTH_MAX = 40;
/* Bytes to show of a key. */
constexpr int KEY_DIGITS = 8;
constexpr int LABEL_WIDTH = 13; /* As of colour_add_label(). */

void plain_former(size_t count, const char *noun, struct text *ret_text)
{
    if (count < 1000)
        text_print(ret_text, "and %zu", count);
    else
        text_print(ret_text, "and %zu,%03zu", count / 1000, count % 1000);
    text_print(ret_text, " former %s%s", noun, count == 1 ? "" : "s");
}

void plain_folded(size_t count, const char *noun, struct text *ret_text)
{
    if (count == 0)
        return;
    plain_former(count, noun, ret_text);
    text_add(ret_text, "; --former lists them\n");
}

void plain_short_clock(const struct names *names, const struct gossip_vclock *clock, uint32_t first,
                       size_t width, struct text *ret_text)
{
    struct gossip_vclock shown = {};
    size_t used = strlen("{");
    char *text = nullptr;
    int error = GOSSIP_OK;

    /* After the first author come those that still write, and in a second round the former ones. */
    for (size_t i = 0; i <= 2 * clock->count && error >= 0; i++) {
        uint32_t author = i == 0 ? first : clock->authors[(i - 1) % clock->count];
        uint64_t counter = gossip_vclock_get(clock, author);

        if (counter == 0 || (i > 0 && (author == first || names_is_folded(names, author) ||
                                       names_is_former(names, author) != (i > clock->count))))
            continue;
        used += (size_t)snprintf(nullptr, 0, "%s:%" PRIu64 " ", names_get(names, author), counter);
        if (shown.count > 0 && used + (shown.count + 1 < clock->count ? strlen(" +99") : 0) > width)
            break;
        error = gossip_vclock_set(&shown, author, counter);
    }
    if (error < 0 ||
        gossip_vclock_to_text(&shown, names_write, (void *)(uintptr_t)names, &text) < 0)
        ret_text->failed = true;
    else if (shown.count == clock->count)
        text_add(ret_text, text);
    else
        text_print(ret_text, "%.*s +%zu}", (int)strlen(text) - 1, text, clock->count - shown.count);
    gossip_vclock_clear(&shown);
    free(text);
}

void plain_clock(const struct names *names, const struct gossip_vclock *clock,
                 struct text *ret_text)
{
    struct gossip_vclock shown = {};
    char *text = nullptr;
    int error = GOSSIP_OK;

    for (size_t i = 0; i < clock->count && error >= 0; i++)
        if (!names_is_folded(names, clock->authors[i]))
            error = gossip_vclock_set(&shown, clock->authors[i], clock->counters[i]);
    /* gossip_vclock_to_text() only reads the names. */
    if (error < 0 ||
        gossip_vclock_to_text(&shown, names_write, (void *)(uintptr_t)names, &text) < 0)
        ret_text->failed = true;
    else
        text_add(ret_text, text);
    if (shown.count < clock->count) {
        text_add(ret_text, " ");
        plain_former(clock->count - shown.count, "author", ret_text);
    }
    gossip_vclock_clear(&shown);
    free(text);
}

void plain_columns(const struct subject *subject, struct plain_columns *ret_columns)
{
    const struct gossip_vclock *clock = gossip_clock(subject->gossip);
    struct text text = {};
    size_t widest = 0;

    ret_columns->colour = subject->colour;
    for (size_t i = 0; i < clock->count; i++) {
        text.size = 0;
        names_add_dot(subject->names, (struct gossip_dot){clock->authors[i], clock->counters[i]},
                      &text);
        widest = text.size > widest ? text.size : widest;
    }
    ret_columns->clock = TIME_WIDTH + 2 + widest + 2;
    text.size = 0;
    plain_clock(subject->names, clock, &text);
    ret_columns->data =
        ret_columns->clock + (text.size < CLOCK_WIDTH_MAX ? text.size : CLOCK_WIDTH_MAX) + 2;
    text_clear(&text);
}

void plain_event(const struct names *names, const struct gossip_event *event, const char *key,
                 const struct plain_columns *columns, struct text *ret_text)
{
    size_t start = ret_text->size;
    const char *kind = event_kind_word(event->kind);

    text_add_time(ret_text, event->time_ms);
    text_add(ret_text, "  ");
    names_add_dot(names, event->dot, ret_text);
    text_pad(ret_text, start + columns->clock);
    plain_clock(names, event->clock, ret_text);
    text_pad(ret_text, start + columns->data);
    if (event->contested) {
        colour_add(ret_text, columns->colour, COLOUR_BAD, "<contested>", 0);
        text_add(ret_text, " ");
    }
    if (event->kind != GOSSIP_EVENT_APPLICATION) {
        if (kind)
            text_print(ret_text, "<%s>", kind);
        else
            text_print(ret_text, "<kind %" PRIu64 ", of a later version>", event->kind);
        if (event->size > 0)
            text_add(ret_text, " ");
    } else if (key) {
        text_add(ret_text, event->data ? "<put " : "<delete ");
        text_add_escaped(ret_text, key, strlen(key), TEXT_ESCAPE_TERMINAL);
        text_add(ret_text, event->size > 0 ? "> " : ">");
    } else if (!event->data) {
        text_add(ret_text, "<no readable payload>");
    }
    text_add_escaped(ret_text, event->data, event->size, TEXT_ESCAPE_TERMINAL);
    text_add(ret_text, "\n");
}

static void explain_order(const struct names *names, struct gossip_dot earlier,
                          struct gossip_dot later, uint64_t seen, struct text *text)
{
    if (earlier.author == later.author) {
        text_add(text, "both are of one author, who wrote ");
        names_add_dot(names, earlier, text);
        text_add(text, " first");
        return;
    }
    text_add(text, "when ");
    names_add_dot(names, later, text);
    text_add(text, " was written, its author had seen ");
    names_add_dot(names, (struct gossip_dot){earlier.author, seen}, text);
}

void plain_relation(const struct subject *subject, const struct shown_relation *relation,
                    struct text *ret_text)
{
    static const struct {
        enum colour colour;
        const char *reason; /* NULL: one came before the other. */
    } words[] = {
        [GOSSIP_EQUAL] = {COLOUR_HEADING, "they are the same event"},
        [GOSSIP_BEFORE] = {COLOUR_HEADING, nullptr},
        [GOSSIP_AFTER] = {COLOUR_HEADING, nullptr},
        [GOSSIP_CONCURRENT] = {COLOUR_HEADING, "neither author had seen the other's event"},
        [GOSSIP_PRUNED] = {COLOUR_UNSURE, "one of them is no longer stored here"},
        [GOSSIP_CONTESTED] = {COLOUR_BAD, "one of them no longer counts"},
    };

    names_add_dot(subject->names, relation->a, ret_text);
    text_add(ret_text, " ");
    colour_add(ret_text, subject->colour, words[relation->relation].colour,
               gossip_relation_name(relation->relation), 0);
    text_add(ret_text, " ");
    names_add_dot(subject->names, relation->b, ret_text);
    text_add(ret_text, ": ");
    if (relation->relation == GOSSIP_BEFORE)
        explain_order(subject->names, relation->a, relation->b, relation->seen, ret_text);
    else if (relation->relation == GOSSIP_AFTER)
        explain_order(subject->names, relation->b, relation->a, relation->seen, ret_text);
    else
        text_add(ret_text, words[relation->relation].reason);
    text_add(ret_text, "\n");
}

static void add_duration(struct text *text, uint64_t ms)
{
    if (ms == UINT64_MAX)
        text_add(text, "never");
    else
        text_print(text, "%s ago", units_write_roughly(ms).text);
}

constexpr int PEER_COLUMNS = 10;

/* A cell in the table of peers. */
struct cell {
    const char *word;
    enum colour colour;
};

/* The columns whose width depends on what they show. */
struct widths {
    size_t name;
    size_t lacks;
    bool is_narrow; /* Leave out the columns that rarely help. */
    bool has_fork;  /* Only the column STANDING shows that. */
};

static void add_row(const struct cell cells[PEER_COLUMNS], struct widths of, bool colour,
                    struct text *ret_text)
{
    const size_t widths[PEER_COLUMNS] = {of.name, 16, 22, 9, 8, 7, 12, 14, of.lacks, 0};
    const bool is_rare[PEER_COLUMNS] = {[1] = true, [4] = !of.has_fork, [5] = true, [7] = true};

    for (int i = 0; i < PEER_COLUMNS; i++) {
        if (of.is_narrow && is_rare[i])
            continue;
        colour_add(ret_text, colour, cells[i].colour, cells[i].word, widths[i]);
        text_add(ret_text, i + 1 < PEER_COLUMNS ? "  " : "\n");
    }
}

/* The author's name, as in clocks, because several nodes may share the name
 * in their certificates. The narrow table has the member's name, as `top` has. */
static const char *peer_name(const struct subject *subject, const struct gossip_peer *peer,
                             bool is_narrow)
{
    const char *author = is_narrow ? nullptr : subject_author_of(subject, peer->key);

    if (author)
        return author;
    return peer->name ? peer->name : "?";
}

static int add_peer(const struct subject *subject, size_t index, struct widths widths,
                    struct text *ret_text)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX] = "unknown";
    char key[2 * KEY_DIGITS + 1];
    struct text heard = {};
    struct text answered = {};
    struct text lack = {};
    struct state_word state;
    struct shown_peer shown;
    const struct gossip_peer *peer = &shown.status.peer;
    int error = subject_peer(subject, index, &shown);
    bool is_sound;

    if (error < 0)
        return error;
    state = state_words[shown.status.state];
    is_sound = shown.status.reach == REACH_LEFT || strcmp(shown.standing, "member") == 0 ||
               shown.status.state == SHOWN_REPLACED;
    if (peer->address.port != 0)
        gossip_address_to_text(&peer->address, address);
    hex_write(peer->key, KEY_DIGITS, key);
    if (widths.is_narrow && shown.status.reach == REACH_INDIRECT)
        text_add(&heard, "by others");
    else
        add_duration(&heard, peer->heard_ms);
    text_print(&answered, "%" PRIu64 " of %" PRIu64, peer->answered, peer->exchanges);
    if (shown.lacks == UINT64_MAX)
        text_add(&lack, shown.status.member.state == GOSSIP_MEMBER_ACTIVE ? "unknown" : "-");
    else
        text_add_number(&lack, shown.lacks);
    if (shown.lacks_since_ms != UINT64_MAX && !widths.is_narrow) {
        text_add(&lack, " since ");
        text_add_time(&lack, shown.lacks_since_ms);
    }
    if (heard.failed || answered.failed || lack.failed)
        ret_text->failed = true;
    else
        add_row((struct cell[]){{peer_name(subject, peer, widths.is_narrow), COLOUR_NONE},
                                {key, COLOUR_NONE},
                                {address, COLOUR_NONE},
                                {state.word, state.colour},
                                {shown.status.is_removed ? "removed" : shown.standing,
                                 is_sound ? COLOUR_NONE : COLOUR_BAD},
                                {peer->in_step ? "yes" : "no", COLOUR_NONE},
                                {heard.data, COLOUR_NONE},
                                {answered.data, COLOUR_NONE},
                                {lack.data, COLOUR_NONE},
                                {*shown.version ? shown.version : "unknown", COLOUR_NONE}},
                widths, subject->colour, ret_text);
    text_clear(&heard);
    text_clear(&answered);
    text_clear(&lack);
    return GOSSIP_OK;
}

static void add_stops(const struct subject *subject, bool is_narrow, struct text *ret_text)
{
    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++) {
        struct member_status status = member_status(subject->gossip, i);

        if (status.has_stopped && status.takes_part)
            text_print(ret_text, "%s has stopped\n", peer_name(subject, &status.peer, is_narrow));
    }
}

/* Addresses to join where no node has answered. */
static void add_joins(const struct subject *subject, struct text *ret_text)
{
    struct shown_join join;

    for (size_t i = 0; subject_join(subject, i, &join); i++) {
        if (!join.trouble)
            continue;
        text_print(ret_text, "--join %s: ", join.text);
        colour_add(ret_text, subject->colour, COLOUR_UNSURE, join.trouble, 0);
        text_add(ret_text, "\n");
    }
}

static void add_strangers(const struct subject *subject, struct text *ret_text)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX];
    struct gossip_stranger stranger;
    size_t count = 0;

    for (; members_stranger(subject, count, &stranger); count++) {
        gossip_address_to_text(&stranger.address, address);
        colour_add(ret_text, subject->colour, COLOUR_UNSURE, "refused", 0);
        text_add(ret_text, ": ");
        text_add_hex(ret_text, stranger.key, 8);
        text_print(ret_text, " at %s, which calls itself %s, ", address, stranger.name);
        add_duration(ret_text, stranger.heard_ms);
        text_add(ret_text, "\n");
    }
    if (count > 0)
        advice_add(subject,
                   "its certificate is from before the cluster's key was renewed, or by a removed "
                   "member; if `gossip key` on "
                   "a machine of yours shows this key, let it in with `gossip admit KEY{dir}`\n",
                   SIZE_MAX, ret_text);
}

int plain_peers(const struct subject *subject, bool is_narrow, struct text *ret_text)
{
    constexpr int FORMER_SHOWN = 10;
    static const struct cell headings[PEER_COLUMNS] = {
        {"NAME", COLOUR_HEADING},    {"KEY", COLOUR_HEADING},      {"ADDRESS", COLOUR_HEADING},
        {"STATE", COLOUR_HEADING},   {"STANDING", COLOUR_HEADING}, {"IN STEP", COLOUR_HEADING},
        {"HEARD", COLOUR_HEADING},   {"ANSWERED", COLOUR_HEADING}, {"LACKS", COLOUR_HEADING},
        {"VERSION", COLOUR_HEADING},
    };
    size_t count = gossip_peer_count(subject->gossip);
    struct widths widths = {strlen("NAME"), strlen("unknown"), is_narrow, false};
    struct member_lag lag;
    struct gossip_peer peer;
    size_t former = subject_count_folded(subject, FORMER_SHOWN);
    size_t replaced = 0;
    int error = GOSSIP_OK;

    if (count == 0) {
        text_add(ret_text, "no peers are known\n");
        add_joins(subject, ret_text);
        add_strangers(subject, ret_text);
        return GOSSIP_OK;
    }
    for (size_t i = 0; host_peer(subject->gossip, i, &peer) == GOSSIP_OK; i++) {
        struct member_status status = member_status(subject->gossip, i);

        if (former > 0 && status.is_former)
            continue;
        widths.name = most(widths.name, strlen(peer_name(subject, &peer, is_narrow)));
        widths.has_fork |= is_narrow && strcmp(subject_standing(subject, peer.key), "forked") == 0;
        if (!is_narrow && status.takes_part &&
            member_lag(subject->gossip, i, false, &lag) == GOSSIP_OK && lag.is_known &&
            lag.lacks > 0)
            widths.lacks = strlen("1000 since 2026-01-02T03:04:05.678Z");
    }
    add_row(headings, widths, subject->colour, ret_text);
    for (size_t i = 0; i < count && error >= 0; i++) {
        if (host_peer(subject->gossip, i, &peer) < 0 ||
            (former > 0 && member_status(subject->gossip, i).is_former))
            continue;
        if (subject->folding != FOLD_NONE && member_is_replaced(subject->gossip, peer.key))
            replaced++;
        else
            error = add_peer(subject, i, widths, ret_text);
    }
    plain_folded(replaced, "key", ret_text);
    if (former > 0)
        text_print(ret_text,
                   "and %zu that are out or have left, or are expired; --former lists them\n",
                   former);
    verdict_add_warnings(subject, strlen("warning  "), ret_text);
    add_stops(subject, is_narrow, ret_text);
    add_joins(subject, ret_text);
    add_strangers(subject, ret_text);
    return error;
}

static void add_line(struct text *text, bool colour, const char *label, const uint8_t *data,
                     size_t size, const char *end)
{
    colour_add_label(text, colour, label);
    text_add_hex(text, data, size);
    text_print(text, "%s\n", end);
}

/* A number, in colour only if it is not 0. */
static void add_count(struct text *text, bool on, enum colour colour, uint64_t count)
{
    char number[24];

    snprintf(number, sizeof(number), "%" PRIu64, count);
    colour_add(text, on, count > 0 ? colour : COLOUR_NONE, number, 0);
}

static void add_forker(const struct subject *subject, const struct gossip_proof *proof,
                       struct text *text)
{
    if (subject)
        subject_add_author(subject, proof->author, text);
    else
        text_add_hex(text, proof->author, GOSSIP_ID_SIZE);
}

void plain_proof(const struct subject *subject, const struct shown_proof *shown,
                 struct text *ret_text)
{
    const struct gossip_proof *proof = &shown->proof;
    bool colour = subject && subject->colour;

    add_line(ret_text, colour, "proof", shown->record.id, GOSSIP_HASH_SIZE, "");
    colour_add_label(ret_text, colour, "that");
    add_forker(subject, proof, ret_text);
    text_print(ret_text, ":%" PRIu64 " was written twice\n", proof->seq);
    add_line(ret_text, colour, "by key", proof->key, GOSSIP_KEY_SIZE, "");
    add_line(ret_text, colour, "in epoch", proof->epoch, GOSSIP_EPOCH_SIZE, "");
    for (int i = 0; i < 2; i++)
        add_line(ret_text, colour, i == 0 ? "once as" : "and as", proof->hashes[i],
                 GOSSIP_HASH_SIZE, subject && shown->held == i ? ", held here" : "");
    colour_add_label(ret_text, colour, "so");
    text_add(ret_text, "from ");
    add_forker(subject, proof, ret_text);
    text_print(ret_text, ":%" PRIu64 " on its events do not count\n", proof->cut);
    if (subject) {
        colour_add_label(ret_text, colour, "contested");
        add_count(ret_text, colour, COLOUR_BAD, shown->contested);
        text_add(ret_text,
                 " of them were delivered here before that was known (`gossip log --contested`)\n");
    }
}

static void add_held(const struct subject *subject, const struct gossip_stats *stats,
                     struct text *ret_text)
{
    struct gossip_held held[HELD_SHOWN_MAX];
    size_t count;

    colour_add_label(ret_text, subject->colour, "held back");
    add_count(ret_text, subject->colour, COLOUR_UNSURE, stats->held_events);
    text_print(ret_text, " events, %" PRIu64 " bytes\n", stats->held_bytes);
    count = gossip_held(subject->gossip, held, HELD_SHOWN_MAX);
    for (size_t i = 0; i < count && i < HELD_SHOWN_MAX; i++) {
        text_add(ret_text, "             ");
        names_add_dot(subject->names, held[i].dot, ret_text);
        text_add(ret_text, " waits for ");
        subject_add_author(subject, held[i].waits_id, ret_text);
        text_print(ret_text, ":%" PRIu64 "\n", held[i].waits_seq);
    }
    if (count > HELD_SHOWN_MAX)
        text_print(ret_text, "             and the next of %zu other authors\n",
                   count - HELD_SHOWN_MAX);
}

void plain_evicted(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE],
                   struct text *ret_text)
{
    const char *separator = "; nothing that it writes counts from ";
    char name[GOSSIP_NAME_MAX + 1];
    struct gossip_author author;
    size_t index = 0;
    size_t count = 0;

    text_print(ret_text, "%s is out of the cluster", members_name(subject, key));
    for (uint32_t i = 0; subject_author(subject, i, &author); i++) {
        if (author.cut == 0 || memcmp(author.key, key, GOSSIP_KEY_SIZE) != 0 ||
            count++ >= FORMER_SHOWN_MAX)
            continue;
        text_print(ret_text, "%s%s:%" PRIu64, separator, author.name, author.cut);
        separator = ", ";
    }
    if (count > FORMER_SHOWN_MAX)
        text_print(ret_text, " and the ends of %zu more epochs", count - FORMER_SHOWN_MAX);
    text_add(ret_text, *separator == ',' ? " on\n" : "\n");
    while (members_next_admitted(subject, key, &index, name))
        text_print(ret_text,
                   "%s, which it had admitted, stays; evict it too if you do not trust it\n", name);
}

static void add_folded(const struct subject *subject, const char *label, size_t count,
                       struct text *ret_text)
{
    if (count == 0)
        return;
    colour_add_label(ret_text, subject->colour, label);
    text_print(ret_text, "%zu of the former authors; --former lists them\n", count);
}

/* Adds a line for each author that is cut; usually there is none. */
static void add_cuts(const struct subject *subject, struct text *ret_text)
{
    const char *label = "cuts";
    size_t folded = 0;
    struct gossip_author author;

    for (uint32_t i = 0; subject_author(subject, i, &author); i++) {
        if (author.cut == 0)
            continue;
        if (author.contested == 0 && names_is_folded(subject->names, i)) {
            folded++;
            continue;
        }
        colour_add_label(ret_text, subject->colour, label);
        text_print(ret_text, "%s: nothing counts from %" PRIu64 " on, by %s; ", author.name,
                   author.cut,
                   author.is_forked                                  ? "a fork"
                   : member_is_replaced(subject->gossip, author.key) ? "a change of its key"
                                                                     : "an eviction");
        add_count(ret_text, subject->colour, COLOUR_BAD, author.contested);
        text_add(ret_text, " of its events here are contested");
        if (author.floor >= author.cut && author.contested > 0)
            text_print(ret_text, ", and pruned up to %" PRIu64, author.floor);
        text_add(ret_text, "\n");
        label = "";
    }
    add_folded(subject, label, folded, ret_text);
}

/* Adds the earlier epochs of this node's key. */
static void add_epochs(const struct subject *subject, struct text *ret_text)
{
    const char *label = "before";
    size_t folded = 0;
    struct gossip_author author;

    for (uint32_t i = 0; subject_author(subject, i, &author); i++) {
        if (!author.is_own || author.is_self)
            continue;
        if (names_is_folded(subject->names, i)) {
            folded++;
            continue;
        }
        colour_add_label(ret_text, subject->colour, label);
        text_print(ret_text, "%s, epoch ", author.name);
        text_add_hex(ret_text, author.epoch, GOSSIP_EPOCH_SIZE);
        text_print(ret_text, ", %" PRIu64 " events\n", author.have);
        label = "";
    }
    add_folded(subject, label, folded, ret_text);
}

static void add_peers(const struct subject *subject, struct text *ret_text)
{
    struct peer_counts peers = subject_count_peers(subject);
    uint64_t counts[SHOWN_STATES] = {};

    for (size_t i = 0; i < gossip_peer_count(subject->gossip); i++)
        counts[member_status(subject->gossip, i).state]++;
    colour_add_label(ret_text, subject->colour, "peers");
    text_print(ret_text, "%" PRIu64 " known, %" PRIu64 " ", peers.known, counts[SHOWN_ALIVE]);
    colour_add(ret_text, subject->colour,
               counts[SHOWN_ALIVE] > 0 ? COLOUR_GOOD
               : peers.known > 0       ? COLOUR_UNSURE
                                       : COLOUR_NONE,
               state_words[SHOWN_ALIVE].word, 0);
    for (int i = SHOWN_ALIVE + 1; i < SHOWN_SELF; i++)
        if (counts[i] > 0)
            text_print(ret_text, ", %" PRIu64 " %s", counts[i], state_words[i].word);
    text_print(ret_text, ", %" PRIu64 " in step\n", peers.in_step);
}

static void add_progress(const struct subject *subject, struct text *ret_text)
{
    if (subject->transport) {
        enum shown_state state =
            member_status(subject->gossip, gossip_peer_count(subject->gossip)).state;
        size_t stuck = problems_find_member(subject, PROBLEM_STUCK);

        colour_add_label(ret_text, subject->colour, "progress");
        text_add(ret_text, state == SHOWN_SELF ? progress_words[health_of_self(subject).progress]
                                               : state_words[state].word);
        if (stuck < gossip_peer_count(subject->gossip))
            advice_add(subject, ", but {name} is stuck", stuck, ret_text);
        text_add(ret_text, "\n");
    }
    if (subject->keys && (subject->keys->keys > 0 || subject->keys->age_ms > 0)) {
        colour_add_label(ret_text, subject->colour, "keys");
        text_print(ret_text, "%" PRIu64 ", %" PRIu64 " in conflict", subject->keys->keys,
                   subject->keys->conflicts);
        if (subject->keys->age_ms > 0)
            text_print(ret_text, " (counted %s ago; ask again for a newer count)",
                       units_write_roughly(subject->keys->age_ms).text);
        text_add(ret_text, "\n");
    }
}

static void add_datagrams(const struct subject *subject, const struct gossip_stats *stats,
                          struct text *ret_text)
{
    struct gossip_transport_stats carried = {};
    uint64_t received = 0;

    for (unsigned i = 0; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        received += stats->datagrams[i];
    colour_add_label(ret_text, subject->colour, "sent");
    text_print(ret_text, "%" PRIu64 " datagrams, %" PRIu64 " bytes\n", stats->datagrams_sent,
               stats->bytes_sent);
    if (subject->transport)
        subject->transport->ops->stats(subject->transport, &carried);
    if (carried.send_failed > 0)
        text_print(ret_text, "             %" PRIu64 " refused by this machine\n",
                   carried.send_failed);
    colour_add_label(ret_text, subject->colour, "received");
    text_print(ret_text, "%" PRIu64 " datagrams, %" PRIu64 " bytes\n", received,
               stats->bytes_received);
    for (unsigned i = 0; i < GOSSIP_DATAGRAM_VERDICTS; i++)
        if (stats->datagrams[i] > 0)
            text_print(ret_text, "             %" PRIu64 " %s\n", stats->datagrams[i],
                       gossip_verdict_name((enum gossip_verdict)i));
}

/* Adds the budgets that any member has used up since the start. */
static void add_budgets(const struct subject *subject, struct text *ret_text)
{
    struct gossip_budget_use use;

    for (int i = 0; gossip_budget_use(subject->gossip, (enum gossip_budget)i, &use) == GOSSIP_OK;
         i++) {
        if (use.above == 0)
            continue;
        colour_add_label(ret_text, subject->colour, "budget");
        text_print(ret_text,
                   "%s, %" PRIu64 " for each member: ", gossip_budget_name((enum gossip_budget)i),
                   use.limit);
        add_count(ret_text, subject->colour, COLOUR_UNSURE, use.above);
        text_print(ret_text, " times above it, %" PRIu64 " members now\n", use.members);
    }
}

/* Adds the signs that the store was set back, if there are any. */
static void add_evidence(const struct subject *subject, const struct gossip_start *start,
                         struct text *ret_text)
{
    static const char *const texts[] = {"it is a copy made by a backup",
                                        "its file was copied, restored or moved",
                                        "the side file knows of more, or is missing or damaged",
                                        "another node holds more of this one's events",
                                        "another node has heard of a later start of this one"};
    const char *separator = " (";

    if (start->evidence == 0)
        return;
    colour_add_label(ret_text, subject->colour, "evidence");
    colour_add(ret_text, subject->colour, COLOUR_UNSURE, "the store was set back", 0);
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        if ((start->evidence & 1U << i) == 0)
            continue;
        text_print(ret_text, "%s%s", separator, texts[i]);
        separator = "; ";
    }
    text_add(ret_text, "): the next event opens a new epoch\n");
    if ((start->evidence & (GOSSIP_EVIDENCE_MOVED | GOSSIP_EVIDENCE_BACKUP)) != 0)
        advice_add(subject,
                   "             if it is a copy of a node that runs elsewhere, stop it and "
                   "run `gossip recover --new-key --name NAME --cluster KEYFILE{dir}`\n",
                   SIZE_MAX, ret_text);
}

/* Adds whether this node can write, and if not, the reason. */
static void add_writing(const struct subject *subject, const struct gossip_author *self,
                        const struct gossip_stats *stats, struct text *ret_text)
{
    struct gossip_start start;

    gossip_start_state(subject->gossip, &start);
    colour_add_label(ret_text, subject->colour, "writing");
    if (subject_is_out(subject, self->key)) {
        colour_add(ret_text, subject->colour, COLOUR_BAD, "no", 0);
        text_print(ret_text, ": the cluster has %s %s",
                   evict_is_only_removed(subject->gossip, self->key) ? "removed" : "evicted",
                   strcmp(subject_standing(subject, self->key), "evicted") == 0
                       ? "this node's key"
                       : "whoever had admitted this node");
    } else if (subject_has_left(subject)) {
        colour_add(ret_text, subject->colour, COLOUR_BAD, "no", 0);
        text_add(ret_text, ": this node has left the cluster");
    } else if (host_is_leaving(subject->gossip)) {
        colour_add(ret_text, subject->colour, COLOUR_BAD, "no", 0);
        text_add(ret_text, "; ");
        problem_text(subject, PROBLEM_LEAVING, true, ret_text);
    } else if (stats->read_only || node_status(subject->gossip).keeps_no_writes) {
        colour_add(ret_text, subject->colour, COLOUR_BAD, "no", 0);
        text_print(ret_text, ": %s; %s", shortage_explain(subject).cause,
                   shortage_explain(subject).remedy);
    } else if (start.state != GOSSIP_START_READY) {
        colour_add(ret_text, subject->colour, COLOUR_UNSURE, "not yet", 0);
        text_add(ret_text, "; ");
        problems_explain_start(&start, ret_text);
    } else {
        colour_add(ret_text, subject->colour, COLOUR_GOOD, "yes", 0);
    }
    text_add(ret_text, "\n");
    add_evidence(subject, &start, ret_text);
}

static void add_stamps(const struct subject *subject, struct text *ret_text)
{
    uint64_t ahead_ms = gossip_stamps_ahead_ms(subject->gossip);

    if (ahead_ms < GOSSIP_AHEAD_TOLD_MS)
        return;
    colour_add_label(ret_text, subject->colour, "stamps");
    text_print(ret_text, "%" PRIu64 " s", ahead_ms / 1000);
    colour_add(ret_text, subject->colour, COLOUR_UNSURE, " ahead of the clock", 0);
    text_add(ret_text, ", which was set back, so this node's events come last in the log\n");
}

static void add_push_limit(const struct subject *subject, struct text *ret_text)
{
    static const char *const reasons[] = {
        [PUSH_NARROW_LINE] = "this node's line is too narrow for a copy to each",
        [PUSH_SINGLE_COPY] = "--single-copy is set",
        [PUSH_QUICKER] = "a peer with a wider line passes them on more quickly",
        [PUSH_RELAYS] = "the cluster is large"};
    enum push_limit limit = node_status(subject->gossip).push_limit;

    if (limit == PUSH_TO_ALL)
        return;
    colour_add_label(ret_text, subject->colour, "pushing");
    text_print(ret_text, "new events go to some peers, and from them to the others: %s\n",
               reasons[limit]);
}

static void add_websockets(const struct subject *subject, struct text *ret_text)
{
    static const char *const states[] = {
        [LINK_UNNEEDED] = "is not needed, because its member answers another way",
        [LINK_CONNECTING] = "is being called",
        [LINK_IN_USE] = "is in use until UDP gets an answer",
        [LINK_FAILING] = "fails: "};
    const struct shown_websockets *shown = subject->websockets;

    for (size_t i = 0; shown && i < shown->count; i++) {
        const struct shown_link *link = &shown->links[i];

        colour_add_label(ret_text, subject->colour, "websocket");
        text_print(ret_text, "%s %s%s", link->url, states[link->state],
                   link->trouble ? link->trouble : "");
        if (link->state == LINK_UNNEEDED && !link->has_opened)
            text_print(
                ret_text, "; it has %s since the start, so to try it, restart with --join %s",
                link->has_failed ? "only failed" : "not been tried", shell_word(link->url).text);
        text_add_char(ret_text, '\n');
    }
    if (!shown || !shown->listens)
        return;
    colour_add_label(ret_text, subject->colour, "websocket");
    text_print(ret_text,
               "connections at the port: %" PRIu64 " of members, %" PRIu64 " of strangers\n",
               shown->callers[0], shown->callers[1]);
}

static void add_rare_steps(const struct subject *subject, struct text *ret_text)
{
    const char *label = "rarely";
    struct text steps = {};
    bool has[PROBLEMS];

    problems_look(subject, has);
    if (has[PROBLEM_ALONE])
        advice_add(subject, ALONE_RARELY, SIZE_MAX, &steps);
    ret_text->failed = ret_text->failed || steps.failed;
    for (const char *at = steps.data; !steps.failed && at && *at; label = "") {
        size_t size = strcspn(at, "\n") + 1;

        colour_add_label(ret_text, subject->colour, label);
        text_add_bytes(ret_text, at, size);
        at += size;
    }
    text_clear(&steps);
}

static void add_process(const struct subject *subject, struct text *ret_text)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX] = "none: not running";
    struct gossip_address bound = subject_address(subject);

    if (subject->transport)
        gossip_address_to_text(&bound, address);
    colour_add_label(ret_text, subject->colour, "node");
    text_print(ret_text, "%s\n", gossip_identity_name(subject->identity));
    colour_add_label(ret_text, subject->colour, "running");
    text_print(ret_text, "version %s, for %s\n", gossip_version(),
               units_write_roughly(host_running_ms(subject->gossip)).text);
    colour_add_label(ret_text, subject->colour, "address");
    text_print(ret_text, "%s\n", address);
}

static void add_home(const struct subject *subject, struct text *ret_text)
{
    struct shown_volume volume;

    if (!subject->home)
        return;
    colour_add_label(ret_text, subject->colour, "directory");
    text_add_escaped(ret_text, subject->home->path, strlen(subject->home->path),
                     TEXT_ESCAPE_TERMINAL);
    text_print(ret_text, ", %s cluster.key\n",
               subject_holds_cluster_key(subject) ? "with" : "without");
    if (!subject_volume(subject, &volume))
        return;
    colour_add_label(ret_text, subject->colour, "volume");
    text_print(ret_text, "%s free of %s\n", units_write_size(volume.free).text,
               units_write_size(volume.size).text);
}

static void add_identity(const struct subject *subject, const struct gossip_author *self,
                         const struct gossip_stats *stats, struct text *ret_text)
{
    colour_add_label(ret_text, subject->colour, "cluster");
    text_add_hex(ret_text, gossip_identity_cluster(subject->identity), GOSSIP_KEY_SIZE);
    if (gossip_generation(subject->gossip) > 0)
        text_print(ret_text, ", renewal %" PRIu32, gossip_generation(subject->gossip));
    text_add(ret_text, "\n");
    colour_add_label(ret_text, subject->colour, "author");
    text_print(ret_text, "%s, epoch ", names_get(subject->names, self->number));
    text_add_hex(ret_text, self->epoch, GOSSIP_EPOCH_SIZE);
    text_add(ret_text, ", id ");
    text_add_hex(ret_text, self->id, GOSSIP_ID_SIZE);
    text_add(ret_text, "\n");
    add_epochs(subject, ret_text);
    colour_add_label(ret_text, subject->colour, "boot");
    text_print(ret_text, "%" PRIu64 "\n", stats->boot);
}

void plain_status(const struct subject *subject, struct text *ret_text)
{
    struct gossip_author self;
    struct gossip_stats stats;

    gossip_stats(subject->gossip, &stats);
    if (gossip_author(subject->gossip, gossip_self(subject->gossip), &self) < 0) {
        ret_text->failed = true;
        return;
    }
    verdict_add_lines(subject, LABEL_WIDTH, ret_text);
    add_process(subject, ret_text);
    add_websockets(subject, ret_text);
    colour_add_label(ret_text, subject->colour, "clock");
    plain_clock(subject->names, gossip_clock(subject->gossip), ret_text);
    text_add(ret_text, "\n");
    add_writing(subject, &self, &stats, ret_text);
    add_stamps(subject, ret_text);
    add_push_limit(subject, ret_text);
    if (stats.poisonous > 0) {
        colour_add_label(ret_text, subject->colour, "poisonous");
        add_count(ret_text, subject->colour, COLOUR_BAD, stats.poisonous);
        text_add(ret_text, " events that have ended the process, skipped\n");
    }
    if (stats.reissued > 0) {
        colour_add_label(ret_text, subject->colour, "re-issued");
        text_print(ret_text, "%" PRIu64 " events of a fork, under the present epoch\n",
                   stats.reissued);
    }
    add_cuts(subject, ret_text);
    add_held(subject, &stats, ret_text);
    add_peers(subject, ret_text);
    add_progress(subject, ret_text);
    verdict_add_warnings(subject, LABEL_WIDTH, ret_text);
    add_rare_steps(subject, ret_text);
    add_home(subject, ret_text);
    plain_retention(subject, ret_text);
    add_identity(subject, &self, &stats, ret_text);
    add_datagrams(subject, &stats, ret_text);
    add_budgets(subject, ret_text);
    colour_add_label(ret_text, subject->colour, "counters");
    text_print(ret_text,
               "%" PRIu64 " published, %" PRIu64 " delivered, %" PRIu64 " commits, %" PRIu64
               " exchanges (%" PRIu64 " in step), %" PRIu64 " pulls (%" PRIu64 " whole), %" PRIu64
               " dropped, %" PRIu64 " stamps ahead of time\n",
               stats.published, stats.delivered, stats.commits, stats.exchanges, stats.in_step,
               stats.pulls, stats.pulls_whole, stats.dropped, stats.ahead_stamps);
}
