/* The statements of the language: a row for each, and what reads its arguments. */
#include "cmd/lab/sim/script/script_reader.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cmd/base/args/rights.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/world/access.h"
#include "gossip/format/certificate.h"
#include "gossip/membership.h"

constexpr int PERIOD_MIN_MS = 10;
constexpr int PERIOD_MAX_MS = 60000;
constexpr int LATENCY_MAX_MS = 60000;
constexpr int REORDER_DEFAULT_MS = 100;
constexpr int DRIFT_MAX_PPM = 900000;
constexpr int NAT_DEFAULT_MS = 30000;

/* Whether token looks like a range, as n1-n5 does. Its writer means five nodes, but it would be the
 * name of one. */
static bool is_range(const struct token *token)
{
    size_t stem = 0;
    size_t rest;

    if (token->kind != TOKEN_WORD)
        return false;
    while (stem < token->length && !isdigit((unsigned char)token->start[stem]))
        stem++;
    for (rest = stem; rest < token->length && isdigit((unsigned char)token->start[rest]);)
        rest++;
    if (stem == 0 || rest == stem)
        return false;
    while (rest < token->length && (token->start[rest] == '-' || token->start[rest] == '.'))
        rest++;
    if (token->length - rest <= stem || memcmp(token->start + rest, token->start, stem) != 0)
        return false;
    for (rest += stem; rest < token->length && isdigit((unsigned char)token->start[rest]);)
        rest++;
    return rest == token->length;
}

static void add_named(struct script_reader *reader, const struct token *token)
{
    char name[SCRIPT_NAME_MAX + 1];
    unsigned count = token_range(token, 0, name);

    if (count == 0 && is_range(token))
        reader_refuse(reader, token,
                      "how many nodes (5 makes n1 to n5), their names, or a range such as n1..n5");
    else if (count == 0)
        reader_add_node(reader, token);
    for (unsigned i = 0; i < count && !reader->failed; i++) {
        token_range(token, i, name);
        reader_add_node(reader, &(struct token){.start = name, .length = strlen(name)});
    }
}

static void read_nodes(struct script_reader *reader, struct statement *statement)
{
    struct script *script = reader->script;
    const struct token *token = reader_peek(reader);
    uint64_t count;

    if (script->node_count > 0) {
        reader_fail(reader, "found nodes again, expected it once, as the first statement");
        return;
    }
    if (token->kind == TOKEN_WORD && isdigit((unsigned char)token->start[0])) {
        count = reader_need_number(reader, "how many nodes", 1, SCRIPT_NODES_MAX);
        for (unsigned i = 0; i < count && !reader->failed; i++)
            snprintf(script->nodes[i].name, sizeof(script->nodes[i].name), "n%u", i + 1);
        script->node_count = reader->failed ? 0 : (unsigned)count;
    } else {
        do
            add_named(reader, reader_take(reader));
        while (!reader->failed && reader_peek(reader)->kind != TOKEN_END &&
               !token_is_exactly(reader_peek(reader), "down"));
    }
    statement->nodes = script_everybody(script);
    if (script->node_count > SCRIPT_PROCESSES_MAX)
        statement->needs = ABILITY_MANY;
    if (!reader->failed && reader_take_word(reader, "down")) {
        struct node_set down = reader_need_nodes(reader, nullptr);

        for (unsigned i = 0; i < script->node_count; i++)
            script->nodes[i].is_down = node_set_has(&down, i);
    }
}

static void read_period(struct script_reader *reader, struct statement *statement)
{
    statement->time_ms =
        reader_need_time(reader, "the time between exchanges", PERIOD_MIN_MS, PERIOD_MAX_MS);
    reader->script->period_ms = (uint32_t)statement->time_ms;
}

static void read_absence(struct script_reader *reader, struct statement *statement)
{
    statement->time_ms = reader_need_time(reader, "the limit of absence", 1, SCRIPT_TIME_MAX);
}

/* Only off needs what its row says. */
static void read_switch(struct script_reader *reader, struct statement *statement)
{
    static const char *const words[] = {"on", "off"};

    statement->is_off = reader_need_one_of(reader, words, COUNT_OF(words), "on or off") == 1;
    if (!statement->is_off)
        statement->needs = ABILITY_PROCESSES;
}

static void read_fanout(struct script_reader *reader, struct statement *statement)
{
    statement->number =
        reader_need_number(reader, "how many nodes to ask in a period", 1, GOSSIP_FANOUT_MAX);
}

static void read_choice(struct script_reader *reader, struct statement *statement)
{
    statement->choice = reader_need_one_of(reader, choice_words, CHOICES,
                                           "random, round-robin, least-recent or most-reliable");
}

static void read_keep(struct script_reader *reader, struct statement *statement)
{
    if (!reader_take_word(reader, "all"))
        statement->keep = reader_need_amount(reader);
}

enum quality { LATENCY, JITTER, LOSS, DUPLICATE, REORDER, BANDWIDTH };

static void read_quality(struct script_reader *reader, enum quality quality,
                         struct script_link *link)
{
    switch (quality) {
    case LATENCY:
        link->latency_ms = (uint32_t)reader_need_time(reader, "latency", 0, LATENCY_MAX_MS);
        break;
    case JITTER:
        link->jitter_ms = (uint32_t)reader_need_time(reader, "jitter", 0, LATENCY_MAX_MS);
        break;
    case LOSS:
        link->loss_ppm = reader_need_percent(reader);
        break;
    case DUPLICATE:
        link->duplicate_ppm = reader_need_percent(reader);
        break;
    case REORDER:
        link->reorder_ppm = reader_need_percent(reader);
        link->reorder_ms = REORDER_DEFAULT_MS;
        if (reader_take_word(reader, "by"))
            link->reorder_ms = (uint32_t)reader_need_time(reader, "how late", 1, LATENCY_MAX_MS);
        break;
    case BANDWIDTH:
        link->bandwidth = reader_need_bandwidth(reader);
        break;
    }
}

static bool has_arrow(const struct script_reader *reader)
{
    for (const struct token *token = reader_peek(reader); token->kind != TOKEN_END; token++)
        if (token->kind == TOKEN_ARROW || token->kind == TOKEN_ARROWS)
            return true;
    return false;
}

static void read_link(struct script_reader *reader, struct statement *statement)
{
    static const char *const words[] = {"latency",   "jitter",  "loss",
                                        "duplicate", "reorder", "bandwidth"};
    bool is_said[COUNT_OF(words)] = {false};

    reader_assume_all(reader, statement);
    statement->others = statement->nodes;
    if (reader_peek(reader)->is_node ||
        token_find_word(reader_peek(reader), words, COUNT_OF(words)) < 0) {
        if (!reader_peek(reader)->is_node && !has_arrow(reader) &&
            !token_is_word(reader_peek(reader), "*"))
            reader_refuse(reader, reader_peek(reader),
                          "two sides such as * -> *, or latency, jitter, loss, duplicate, reorder "
                          "or bandwidth");
        reader_need_arrow(reader, statement, false);
    }
    do {
        const struct token *token = reader_take(reader);
        int word = token_find_word(token, words, COUNT_OF(words));

        if (word < 0 || is_said[word]) {
            reader_refuse(reader, token,
                          "latency, jitter, loss, duplicate, reorder or bandwidth, each once");
            return;
        }
        is_said[word] = true;
        read_quality(reader, (enum quality)word, &statement->link);
    } while (!reader->failed && !reader_is_at_end(reader));
    if (statement->link.reorder_ppm > 0 || statement->link.bandwidth > 0)
        statement->needs = ABILITY_QUEUES;
}

enum line_quality {
    LINE_DOWN,
    LINE_UP,
    LINE_LATENCY,
    LINE_JITTER,
    LINE_LOSS,
    LINE_QUEUE,
    LINE_QUALITIES
};

#define LINE_WORDS "down, up, latency, jitter, loss or queue"

static const char *const line_words[LINE_QUALITIES] = {"down",   "up",   "latency",
                                                       "jitter", "loss", "queue"};

static void read_line_quality(struct script_reader *reader, enum line_quality quality,
                              struct virtual_access *access)
{
    if (quality == LINE_DOWN)
        access->down = reader_need_bandwidth(reader);
    else if (quality == LINE_UP)
        access->up = reader_need_bandwidth(reader);
    else if (quality == LINE_LATENCY)
        access->latency_ms = (uint32_t)reader_need_time(reader, "latency", 0, LATENCY_MAX_MS);
    else if (quality == LINE_JITTER)
        access->jitter_ms = (uint32_t)reader_need_time(reader, "jitter", 0, LATENCY_MAX_MS);
    else if (quality == LINE_LOSS)
        access->loss_ppm = reader_need_percent(reader);
    else
        access->queue_ms = (uint32_t)reader_need_time(reader, "the queue", 1, LATENCY_MAX_MS);
}

/* Nodes are often called after their lines, as in `access wifi wifi`. */
static bool is_of_line(const struct token *token)
{
    return token_is_word(token, "off") ||
           token_find_word(token, access_names, ACCESS_PROFILES) >= 0 ||
           token_find_word(token, line_words, LINE_QUALITIES) >= 0;
}

static void read_access(struct script_reader *reader, struct statement *statement)
{
    bool is_said[LINE_QUALITIES] = {false};
    int profile;

    reader->ends_nodes = is_of_line;
    reader_need_choice(reader, statement);
    reader->ends_nodes = nullptr;
    if (reader_take_word(reader, "off"))
        return;
    statement->access.queue_ms = ACCESS_QUEUE_MS;
    profile = token_find_word(reader_peek(reader), access_names, ACCESS_PROFILES);
    if (profile >= 0) {
        reader_take(reader);
        statement->access = access_profiles[profile];
    } else if (token_find_word(reader_peek(reader), line_words, LINE_QUALITIES) < 0) {
        reader_refuse(reader, reader_peek(reader),
                      "another node, off, a profile (lte, wifi, satellite, 2g, bufferbloat, "
                      "asymmetric or awful), or " LINE_WORDS);
    }
    while (!reader->failed && !reader_is_at_end(reader)) {
        const struct token *token = reader_take(reader);
        int word = token_find_word(token, line_words, LINE_QUALITIES);

        if (token_is_word(token, "shared") && statement->access.site == 0) {
            statement->access.site = (uint32_t)reader->script->count + 1;
            statement->needs = ABILITY_SITES;
            continue;
        }
        if (word < 0 || is_said[word]) {
            reader_refuse(reader, token, "shared, " LINE_WORDS ", each once");
            return;
        }
        is_said[word] = true;
        read_line_quality(reader, (enum line_quality)word, &statement->access);
    }
}

static void read_cut(struct script_reader *reader, struct statement *statement)
{
    reader_need_arrow(reader, statement, true);
}

static void read_heal(struct script_reader *reader, struct statement *statement)
{
    statement->nodes = statement->others = script_everybody(reader->script);
    statement->is_all = true;
    if (reader_peek(reader)->kind != TOKEN_END)
        read_cut(reader, statement);
}

static void read_publish(struct script_reader *reader, struct statement *statement)
{
    const struct token *token;

    reader_need_choice(reader, statement);
    statement->number = 1;
    token = reader_peek(reader);
    if (token->kind == TOKEN_STRING) {
        struct script_text text = reader_need_text(reader, "", "", &statement->text_marks);

        statement->text = text.data;
        statement->size = text.size;
    } else if (token->kind == TOKEN_WORD && isdigit((unsigned char)token->start[0])) {
        statement->number = reader_need_number(reader, "how many events", 1, SCRIPT_EVENTS_MAX);
    } else if (token->kind != TOKEN_END && !token_is_word(token, "of") &&
               !token_is_word(token, "received-by")) {
        reader_refuse(reader, token, "a text such as %s, how many events, or a node",
                      /* By hand, the shell removes the outer quotes. */
                      reader->script->by_hand ? "'\"hello\"'" : "\"hello\"");
    }
    if (!statement->text && reader_take_word(reader, "of"))
        statement->size = reader_need_size(reader, 1, SCRIPT_PAYLOAD_MAX);
    reader_read_terms(reader, statement);
}

static void read_load(struct script_reader *reader, struct statement *statement)
{
    static const struct unit per[] = {{"/s", 1}, {"/m", 1}, {"/h", 1}};
    static const uint64_t per_ms[] = {1000, 60000, 3600000};
    const struct token *token = reader_take(reader);

    reader_assume_all(reader, statement);
    for (size_t i = 0; i < COUNT_OF(per) && statement->time_ms == 0; i++)
        if (token->kind == TOKEN_WORD &&
            units_read_own(token->start, token->length, &per[i], 1, 1000, &statement->number))
            statement->time_ms = per_ms[i];
    if (statement->time_ms == 0 || statement->number == 0) {
        reader_refuse(reader, token,
                      "how many events in a time, such as 20/s or 5/m, from 1 to 1000");
        return;
    }
    if (reader_take_word(reader, "of"))
        statement->size = reader_need_size(reader, 1, SCRIPT_PAYLOAD_MAX);
    if (reader_take_word(reader, "on"))
        reader_need_subject(reader, statement);
    reader_need_until(reader, statement);
}

/* Reads `random` or `any COUNT | *`. False if the partition names its parts. */
static bool read_random_partition(struct script_reader *reader, struct statement *statement)
{
    const struct token *token = reader_peek(reader);

    if (reader_take_free_word(reader, "random")) {
        statement->is_random = statement->is_all = true;
        statement->nodes = script_everybody(reader->script);
    } else if (token_is_word(token, "any") && !reader_names_node(reader, token)) {
        reader_need_choice(reader, statement);
        token = reader_take(reader);
        if (token->kind != TOKEN_BAR)
            reader_refuse(reader, token, "| *");
        reader_need_word(reader, "*");
    } else {
        return false;
    }
    if (reader->script->node_count < 2 || statement->any == reader->script->node_count)
        reader_fail(reader, "found too few nodes, expected enough for two parts");
    return true;
}

static void read_partition(struct script_reader *reader, struct statement *statement)
{
    struct node_set seen = {};
    size_t capacity = 0;
    char names[256];

    if (read_random_partition(reader, statement))
        return;
    do {
        const struct token *token = reader_peek(reader);
        bool is_rest = false;
        struct node_set part = reader_need_nodes(reader, &is_rest);

        if (reader->failed)
            return;
        if (is_rest)
            part = node_set_without(part, seen); /* Here * means all others. */
        if (!node_set_is_empty(node_set_common(part, seen))) {
            script_names(reader->script, node_set_common(part, seen), names, sizeof(names));
            reader_fail(reader, "found %s in two parts, expected each node in one", names);
            return;
        }
        if (node_set_is_empty(part)) {
            reader_refuse(reader, token, "a part with a node in it: all are in another");
            return;
        }
        seen = node_set_union(seen, part);
        *ROOM_ADD(statement->parts, statement->part_count, capacity) = part;
        if (reader_is_at_end(reader))
            break;
        token = reader_take(reader);
        if (token->kind != TOKEN_BAR) {
            reader_refuse(reader, token, is_rest ? "|, or the end of the line" : "a node, or |");
            return;
        }
    } while (!reader->failed);
    if (statement->part_count < 2) {
        reader_fail(reader, "found one part, expected two or more with | between them");
    } else if (node_set_count(seen) != reader->script->node_count) {
        script_names(reader->script, node_set_without(script_everybody(reader->script), seen),
                     names, sizeof(names));
        reader_fail(reader,
                    "found no part for %s, expected every node in one: write * for all others",
                    names);
    }
    statement->nodes = seen;
}

static void read_disk(struct script_reader *reader, struct statement *statement)
{
    reader_need_choice(reader, statement);
    if (reader_take_word(reader, "ok")) {
        statement->disk = DISK_OK;
    } else if (reader_take_word(reader, "slow")) {
        statement->disk = DISK_SLOW;
        statement->traits |= TRAIT_FAULT | TRAIT_EARLY;
        statement->time_ms = reader_need_time(reader, "how long a sync takes", 1, 60000);
    } else if (reader_take_word(reader, "full")) {
        statement->disk = DISK_FULL;
        statement->traits |= TRAIT_FAULT | TRAIT_FATAL;
        if (!reader_is_at_end(reader))
            statement->size = reader_need_size(reader, 0, 1 << 30);
    } else if (reader_take_word(reader, "fail")) {
        statement->disk = reader_take_word(reader, "read")   ? DISK_FAIL_READ
                          : reader_take_word(reader, "sync") ? DISK_FAIL_SYNC
                                                             : DISK_FAIL_WRITE;
        statement->traits |= TRAIT_FAULT | TRAIT_FATAL;
        if (statement->disk == DISK_FAIL_WRITE)
            reader_take_word(reader, "write");
    } else {
        reader_refuse(reader, reader_peek(reader), "another node, or full, slow, fail or ok");
    }
}

static void read_skew(struct script_reader *reader, struct statement *statement)
{
    reader_need_choice(reader, statement);
    statement->is_negative = reader_take_sign(reader);
    statement->time_ms =
        reader_need_time(reader, "another node, or how far its clock is off", 0, SCRIPT_TIME_MAX);
}

static void read_prune(struct script_reader *reader, struct statement *statement)
{
    reader_need_choice(reader, statement);
    if (reader_peek(reader)->kind == TOKEN_END)
        return;
    if (reader_take_word(reader, "keep"))
        statement->number = reader_need_number(reader, "how many events", 1, SCRIPT_EVENTS_MAX);
    else if (reader_take_word(reader, "older-than"))
        statement->time_ms = reader_need_time(reader, "how old", 0, SCRIPT_TIME_MAX);
    else
        reader_refuse(reader, reader_peek(reader),
                      "another node, keep, older-than, or the end of the line");
}

static void read_by(struct script_reader *reader, struct statement *statement)
{
    reader_need_word(reader, "by");
    statement->others = node_set_of(reader_need_node(reader));
}

static void read_renew(struct script_reader *reader, struct statement *statement)
{
    read_by(reader, statement);
    statement->nodes = statement->others;
}

/* Only remove takes several nodes. */
static void read_order(struct script_reader *reader, struct statement *statement)
{
    if (statement->kind != STATEMENT_REMOVE)
        statement->nodes = node_set_of(reader_need_node(reader));
    else
        do
            reader_add_nodes(reader, &statement->nodes);
        while (!reader->failed && reader_names_node(reader, reader_peek(reader)) &&
               !token_is_word(reader_peek(reader), "by"));
    read_by(reader, statement);
    if (!node_set_has(&statement->nodes, node_set_first(&statement->others)))
        return;
    if (statement->kind == STATEMENT_EVICT)
        reader_fail(reader, "found a node that evicts itself, expected another one, or leave");
    else
        reader_fail(reader, "found the same node before and after by, expected another one");
}

static void read_drift(struct script_reader *reader, struct statement *statement)
{
    static const struct unit units[] = {{"%", 10000}, {"ppm", 1}};
    const struct token *token;
    uint64_t ppm = 0;

    reader_need_choice(reader, statement);
    statement->is_negative = reader_take_sign(reader);
    token = reader_take(reader);
    if (!units_read_own(token->start, token->length, units, COUNT_OF(units), DRIFT_MAX_PPM, &ppm))
        reader_refuse(reader, token,
                      "another node, or a drift such as +1%% or -200ppm, at most 90%%");
    statement->drift_ppm = (uint32_t)ppm;
}

static void read_topology(struct script_reader *reader, struct statement *statement)
{
    static const char *const words[] = {"full", "ring", "line", "grid", "tree"};

    if (reader->script->node_count == 0)
        reader_refuse_node(reader, reader_peek(reader));
    statement->topology =
        reader_need_one_of(reader, words, COUNT_OF(words), "ring, line, grid, tree or full");
    if (statement->topology == TOPOLOGY_TREE)
        statement->number =
            reader_need_number(reader, "how many children a node has", 1, SCRIPT_NODES_MAX);
}

static void read_power_loss(struct script_reader *reader, struct statement *statement)
{
    reader_need_choice(reader, statement);
    statement->damage = DAMAGE_LOST;
    if (reader_take_word(reader, "torn"))
        statement->damage = DAMAGE_TORN;
    else if (reader_take_word(reader, "shuffled"))
        statement->damage = DAMAGE_SHUFFLED;
    else if (!reader_is_at_end(reader))
        reader_refuse(reader, reader_peek(reader),
                      "another node, torn, shuffled, for, or the end of the line");
}

static void read_start(struct script_reader *reader, struct statement *statement)
{
    const struct token *token;

    reader_need_choice(reader, statement);
    if (!reader_take_word(reader, "with"))
        return;
    token = reader_take(reader);
    if (token->kind == TOKEN_WORD)
        statement->program =
            room_copy(token->start, token_is_word(token, "this") ? 0 : token->length);
    else if (token->kind == TOKEN_STRING && token->size > 0 && strlen(token->string) == token->size)
        statement->program = room_copy(token->string, token->size);
    else
        reader_refuse(reader, token, "the path of a gossip program, or this");
    if (statement->program && *statement->program)
        statement->needs = ABILITY_PROGRAMS;
}

static void read_restore(struct script_reader *reader, struct statement *statement)
{
    reader_need_subject(reader, statement);
    if (reader_take_word(reader, "machine"))
        statement->restored = RESTORED_MACHINE;
    else if (reader_take_word(reader, "volume"))
        statement->restored = RESTORED_VOLUME;
    if (statement->restored != RESTORED_FILES)
        statement->needs = ABILITY_MACHINE;
}

static void read_clone(struct script_reader *reader, struct statement *statement)
{
    statement->nodes = node_set_of(reader_need_node(reader));
    reader_need_word(reader, "as");
    statement->copy = reader_add_node(reader, reader_take(reader));
    if (reader->failed)
        return;
    reader->script->nodes[statement->copy].is_copy = true;
    reader->script->nodes[statement->copy].original = node_set_first(&statement->nodes);
    reader->script->nodes[statement->copy].is_down = true;
    if (statement->copy >= SCRIPT_PROCESSES_MAX)
        statement->needs = ABILITY_MANY;
}

static void read_nat(struct script_reader *reader, struct statement *statement)
{
    reader_need_choice(reader, statement);
    if (reader_peek(reader)->kind == TOKEN_END)
        statement->time_ms = NAT_DEFAULT_MS;
    else if (!reader_take_word(reader, "off"))
        statement->time_ms = reader_need_time(
            reader, "another node, off, or how long a mapping lasts", 1, SCRIPT_DAY_MS);
}

static void read_wait(struct script_reader *reader, struct statement *statement)
{
    statement->time_ms = reader_need_time(reader, "how long to pause", 0, SCRIPT_TIME_MAX);
}

static void read_name(struct script_reader *reader, struct statement *statement)
{
    statement->nodes = node_set_of(reader_need_node(reader));
    if (reader_peek(reader)->kind != TOKEN_ARROW)
        reader_refuse(reader, reader_peek(reader),
                      "-> and the nodes whose addresses the name gets");
    reader_take(reader);
    statement->others = reader_need_nodes(reader, nullptr);
}

static void read_writes(struct script_reader *reader, struct statement *statement)
{
    bool is_all = reader_take_word(reader, "all");
    struct script_text text;

    if (is_all || reader_take_word(reader, "none"))
        text = (struct script_text){room_print("%s", is_all ? "all" : "none"), is_all ? 3 : 4};
    else
        text =
            reader_need_text(reader, "all, none, or a prefix", "shops/7/", &statement->text_marks);
    statement->text = text.data;
    statement->size = text.size;
    if (!is_all && statement->rights != 0)
        reader_fail(reader, "found rights and a limit, expected only one of them");
}

static void read_invite(struct script_reader *reader, struct statement *statement)
{
    reader_need_choice(reader, statement);
    read_by(reader, statement);
    if (!statement->is_all && node_set_has(&statement->nodes, 0))
        reader_fail(reader, "found %s, which founds the cluster, expected another node",
                    reader->script->nodes[0].name);
    statement->nodes = node_set_without(statement->nodes, node_set_of(0));
    if (reader_take_word(reader, "rights")) {
        const struct token *token = reader_take(reader);
        char list[32];

        snprintf(list, sizeof(list), "%.*s", (int)token->length, token->start);
        if (!rights_read(list, &statement->rights))
            reader_refuse(reader, token, "admit, evict, remove, admit,evict or admit,remove");
    }
    if (reader_take_word(reader, "writes"))
        read_writes(reader, statement);
    if (reader_take_word(reader, "expire-after"))
        statement->rights |=
            GOSSIP_EXPIRE_AFTER((reader_need_time(reader, "after how long a silence", 1,
                                                  EXPIRY_MAX_S * UINT64_C(1000)) +
                                 999) /
                                1000);
    if (rights_expiry_ms(statement->rights) != 0 && reader_take_word(reader, "may-return"))
        statement->rights |= GOSSIP_MAY_RETURN;
    if (reader_peek(reader)->kind != TOKEN_END)
        reader_refuse(reader, reader_peek(reader),
                      "rights LIST, writes PREFIX, then expire-after TIME [may-return], or the end "
                      "of the line");
}

static void read_verb(struct script_reader *reader, struct statement *statement)
{
    static const char *const verbs[] = {"backup", "restore", "renew"};

    statement->kind = STATEMENT_BACKUP_STORE + reader_need_one_of(reader, verbs, COUNT_OF(verbs),
                                                                  "backup, restore or renew node");
    if (statement->kind == STATEMENT_RENEW_NODE)
        reader_need_word(reader, "node");
    reader_read_row(reader, &statement_rows[statement->kind], statement);
}

/* What several rows share. */
constexpr int SETTING = TRAIT_SETTING | TRAIT_EARLY | TRAIT_ONCE;
constexpr int ORDER = TRAIT_ORDER | TRAIT_SETTLES | TRAIT_ONCE;
constexpr int LINK_FAULT = TRAIT_LINKS | TRAIT_WIRES | TRAIT_FAULT | TRAIT_EARLY;
constexpr int CLOCK_FAULT = TRAIT_MACHINES | TRAIT_FAULT | TRAIT_EARLY;
constexpr int PROCESS_FAULT = TRAIT_PROCESSES | TRAIT_FAULT;

constexpr int UP = 1 << PROCESS_UP;
constexpr int PAUSED = 1 << PROCESS_PAUSED;
constexpr int DOWN = 1 << PROCESS_DOWN;

/* tests/lab/test_script.c checks that the help, the reference and the error below name each row. */
const struct script_row statement_rows[STATEMENTS] = {
    [STATEMENT_NODES] = {"nodes", read_nodes, SETTING},
    [STATEMENT_PERIOD] = {"period", read_period, SETTING},
    [STATEMENT_ABSENT_AFTER] = {"absent-after", read_absence, SETTING},
    [STATEMENT_RESTORABLE] = {"restorable", reader_need_subject, SETTING},
    [STATEMENT_PUSH] = {"push", read_switch, SETTING},
    [STATEMENT_EXCHANGE] = {"exchange", read_switch, SETTING},
    [STATEMENT_SLOWDOWN] = {"slowdown", read_switch, SETTING},
    [STATEMENT_PERSISTENCE] = {"persistence", read_switch, SETTING, ABILITY_FORGETTING},
    [STATEMENT_FANOUT] = {"fanout", read_fanout, SETTING},
    [STATEMENT_CHOICE] = {"choice", read_choice, SETTING},
    [STATEMENT_KEEP] = {"keep", read_keep, SETTING},
    [STATEMENT_PROGRAM] = {"program", reader_read_program, SETTING, ABILITY_COMMANDS},

    [STATEMENT_PUBLISH] = {"publish", read_publish, TRAIT_WRITES, .fits = UP},
    [STATEMENT_PUT] = {"put", reader_read_write, TRAIT_WRITES, .fits = UP},
    [STATEMENT_DELETE] = {"delete", reader_read_write, TRAIT_WRITES, .fits = UP},
    [STATEMENT_ADD] = {"add", reader_read_write, TRAIT_WRITES, .fits = UP},
    [STATEMENT_LOAD] = {"load", read_load, TRAIT_ONCE},
    [STATEMENT_RUN] = {"run", reader_read_run, .needs = ABILITY_COMMANDS, .fits = UP},
    [STATEMENT_GET] = {"get", reader_read_get, TRAIT_ASKS | TRAIT_ONCE, .fits = UP},
    [STATEMENT_EXPECT] = {"expect", reader_read_expectation, TRAIT_ASKS | TRAIT_ONCE},

    [STATEMENT_LINK] = {"link", read_link, LINK_FAULT, ABILITY_LINKS},
    [STATEMENT_TOPOLOGY] = {"topology", read_topology, LINK_FAULT, ABILITY_LINKS},
    [STATEMENT_PARTITION] = {"partition", read_partition, LINK_FAULT | TRAIT_SEPARATES,
                             ABILITY_LINKS},
    [STATEMENT_CUT] = {"cut", read_cut, LINK_FAULT | TRAIT_SEPARATES, ABILITY_LINKS},
    [STATEMENT_HEAL] = {"heal", read_heal, TRAIT_LINKS | TRAIT_WIRES, ABILITY_LINKS},

    [STATEMENT_KILL] = {"kill", reader_need_choice, PROCESS_FAULT | TRAIT_PATIENT,
                        .fits = UP | PAUSED, .leaves = PROCESS_DOWN},
    [STATEMENT_POWER_LOSS] = {"power-loss", read_power_loss, PROCESS_FAULT, ABILITY_POWER,
                              .fits = UP | PAUSED, .leaves = PROCESS_DOWN},
    [STATEMENT_STOP] = {"stop", reader_need_choice, PROCESS_FAULT | TRAIT_PATIENT, .fits = UP,
                        .leaves = PROCESS_DOWN},
    [STATEMENT_PAUSE] = {"pause", reader_need_choice, PROCESS_FAULT, .fits = UP,
                         .leaves = PROCESS_PAUSED},
    [STATEMENT_START] = {"start", read_start, TRAIT_PROCESSES, .fits = DOWN, .leaves = PROCESS_UP},
    [STATEMENT_RESUME] = {"resume", reader_need_choice, TRAIT_PROCESSES, .fits = PAUSED,
                          .leaves = PROCESS_UP},

    [STATEMENT_BACKUP] = {"backup", reader_need_subject, .needs = ABILITY_FILES, .fits = DOWN},
    [STATEMENT_RESTORE] = {"restore", read_restore, .needs = ABILITY_FILES, .fits = DOWN},
    [STATEMENT_CLONE] = {"clone", read_clone, TRAIT_WIRES | TRAIT_ONCE, ABILITY_FILES,
                         .fits = DOWN},
    [STATEMENT_SKEW] = {"skew", read_skew, CLOCK_FAULT, ABILITY_CLOCKS},
    [STATEMENT_DRIFT] = {"drift", read_drift, CLOCK_FAULT, ABILITY_CLOCKS},
    [STATEMENT_DISK] = {"disk", read_disk, TRAIT_MACHINES, ABILITY_DISKS},

    [STATEMENT_PRUNE] = {"prune", read_prune, TRAIT_SETTLES, .fits = UP},
    [STATEMENT_LEAVE] = {"leave", reader_need_subject, TRAIT_EXCLUDES | TRAIT_SETTLES | TRAIT_ONCE,
                         .fits = UP},
    [STATEMENT_EVICT] = {"evict", read_order, ORDER | TRAIT_EXCLUDES},
    [STATEMENT_REMOVE] = {"remove", read_order, ORDER | TRAIT_EXCLUDES},
    [STATEMENT_RENEW] = {"renew", read_renew, ORDER},
    [STATEMENT_ADMIT] = {"admit", read_order, ORDER},
    [STATEMENT_TAKE_FLOOR] = {"take-floor", read_order, ORDER},

    [STATEMENT_CONFIG] = {"config", reader_read_config, TRAIT_EARLY | TRAIT_ONCE},
    [STATEMENT_REBOOT] = {"reboot", reader_need_choice, PROCESS_FAULT | TRAIT_PATIENT,
                          ABILITY_PROCESSES, .fits = UP, .leaves = PROCESS_UP},
    [STATEMENT_RESTART] = {"restart", reader_need_choice, PROCESS_FAULT | TRAIT_PATIENT, .fits = UP,
                           .leaves = PROCESS_UP},
    [STATEMENT_WAIT] = {"wait", read_wait, TRAIT_ONCE},
    [STATEMENT_NAT] = {"nat", read_nat, TRAIT_EARLY, ABILITY_HOSTS},
    [STATEMENT_ACCESS] = {"access", read_access, CLOCK_FAULT, ABILITY_HOSTS},
    [STATEMENT_MOVE] = {"move", reader_need_choice, .needs = ABILITY_HOSTS},
    [STATEMENT_NAME] = {"name", read_name, TRAIT_EARLY, ABILITY_HOSTS},
    [STATEMENT_INVITE] = {"invite", read_invite, TRAIT_ORDER | TRAIT_PROCESSES | TRAIT_ERRAND,
                          .fits = DOWN, .leaves = PROCESS_UP},
    [STATEMENT_VERB] = {"gossip", read_verb, TRAIT_ERRAND},
    [STATEMENT_BACKUP_STORE] = {"", reader_need_choice, TRAIT_SETTLES, .fits = UP | DOWN},
    [STATEMENT_RESTORE_STORE] = {"", reader_need_choice, .fits = DOWN},
    [STATEMENT_RENEW_NODE] = {"", reader_need_choice, .fits = DOWN},

    [STATEMENT_TIME] = {""},
};

void reader_read_row(struct script_reader *reader, const struct script_row *row,
                     struct statement *statement)
{
    statement->traits |= row->traits;
    statement->needs = row->needs;
    if (row->read)
        row->read(reader, statement);
}

void reader_read_statement(struct script_reader *reader, struct statement *statement)
{
    const struct token *token = reader_take(reader);
    int kind = token_find_row(token, statement_rows, STATEMENTS);

    if (token_is_word(token, "for"))
        reader_refuse(reader, token, "it after its fault, as in: kill n1 for 5s");
    if (kind < 0) {
        reader_refuse(
            reader, token,
            "a statement: nodes, period, link, publish, load, partition, cut, heal, kill, stop, "
            "start, pause, resume, backup, restore, clone, skew, disk, put, delete, add, get, "
            "prune, "
            "leave, remove, evict, renew, admit, take-floor, topology, power-loss, drift, "
            "absent-after, restorable, push, exchange, persistence, fanout, choice, keep, program, "
            "run, config, reboot, nat, access, move, name, invite, gossip, restart, wait, slowdown "
            "or expect");
        return;
    }
    statement->kind = (enum statement_kind)kind;
    reader_read_row(reader, &statement_rows[kind], statement);
    if (!reader_take_word(reader, "for"))
        return;
    if (statement_has(statement, TRAIT_FAULT))
        statement->for_ms = reader_need_time(reader, "for how long", 1, SCRIPT_TIME_MAX);
    else
        reader_fail(reader,
                    "found for, expected it only after a fault, such as kill, partition or link");
}
