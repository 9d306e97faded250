/* The expectations of the language: a row for each, and what reads its arguments. */
#include "cmd/lab/sim/script/script_reader.h"

#include <ctype.h>

#include "cmd/lab/base/allocate.h"

constexpr int COUNT_MAX = 1000000000;

/* Reads >= or <=, if one comes. */
static void read_sign(struct script_reader *reader, struct statement *statement)
{
    if (reader_take_word(reader, ">="))
        statement->comparison = COMPARE_AT_LEAST;
    else if (reader_take_word(reader, "<="))
        statement->comparison = COMPARE_AT_MOST;
}

static void read_bound(struct script_reader *reader, struct statement *statement)
{
    read_sign(reader, statement);
    if (statement->comparison == COMPARE_EQUAL)
        reader_refuse(reader, reader_peek(reader), "<= or >=");
}

static void read_count(struct script_reader *reader, struct statement *statement)
{
    reader_need_subject(reader, statement);
    read_sign(reader, statement);
    statement->number =
        reader_need_number(reader, "another node, >=, <= or how many", 0, COUNT_MAX);
}

static void read_store(struct script_reader *reader, struct statement *statement)
{
    reader_need_subject(reader, statement);
    read_bound(reader, statement);
    statement->number = reader_need_size(reader, 0, UINT32_MAX);
}

static void read_pairs(struct script_reader *reader, struct statement *statement)
{
    read_sign(reader, statement);
    statement->number = reader_need_number(reader, ">=, <= or how many pairs", 0, COUNT_MAX);
}

static void read_latency(struct script_reader *reader, struct statement *statement)
{
    static const struct unit plain = {"", 1};
    const struct token *token = reader_take(reader);
    uint64_t percentile = 0;

    if (token_is_word(token, "max"))
        percentile = 100;
    else if (token_is_word(token, "median"))
        percentile = 50;
    else if (token->kind != TOKEN_WORD || (token->start[0] != 'p' && token->start[0] != 'P') ||
             !units_read_own(token->start + 1, token->length - 1, &plain, 1, 100, &percentile) ||
             percentile == 0)
        reader_refuse(reader, token, "a percentile from p1 to p100, median or max");
    statement->percentile = (unsigned)percentile;
    read_bound(reader, statement);
    /* Elsewhere a bare 400 means seconds. Here that would pass unnoticed. */
    token = reader_peek(reader);
    if (token->kind == TOKEN_WORD && isdigit((unsigned char)token->start[token->length - 1]))
        reader_refuse(reader, token, "a time with its unit, such as 400ms");
    statement->number = reader_need_time(reader, "the limit", 0, SCRIPT_TIME_MAX);
}

static void read_datagrams(struct script_reader *reader, struct statement *statement)
{
    static const struct unit thousandths = {"", 1000};
    const struct token *token;

    read_bound(reader, statement);
    token = reader_take(reader);
    if (!units_read_own(token->start, token->length, &thousandths, 1, UINT64_MAX,
                        &statement->number))
        reader_refuse(reader, token, "how many datagrams, such as 40 or 1.5");
    if (!reader_take_word(reader, "per"))
        return;
    if (reader_take_word(reader, "event"))
        statement->per = PER_EVENT;
    else if (reader_take_word(reader, "delivery"))
        statement->per = PER_DELIVERY;
    else
        reader_refuse(reader, reader_peek(reader), "event or delivery");
}

static void read_member(struct script_reader *reader, struct statement *statement)
{
    do
        reader_add_nodes(reader, &statement->others);
    while (!reader->failed && reader_names_node(reader, reader_peek(reader)) &&
           token_find_word(reader_peek(reader), member_words, MEMBER_STATES) < 0);
    statement->member =
        reader_need_one_of(reader, member_words, MEMBER_STATES,
                           "active, alive, heard, silent, left, evicted or unknown");
    if (reader_take_word(reader, "on"))
        reader_need_subject(reader, statement);
}

/* Reads the nodes, which may be left out. */
static void read_among(struct script_reader *reader, struct statement *statement)
{
    const struct token *token = reader_peek(reader);

    if (token_is_word(token, "within") ||
        (reader_is_at_end(reader) && !reader_names_node(reader, token)))
        return;
    if (!token_is_word(token, "*") && !token_is_word(token, "running") &&
        !reader_names_node(reader, token))
        reader_refuse(reader, token, "within, for, a node, or the end of the line");
    reader_need_subject(reader, statement);
}

static void read_clock(struct script_reader *reader, struct statement *statement)
{
    statement->is_all = false;
    if (token_looks_like_dot(reader_peek(reader))) {
        statement->dots[0] = reader_need_dot(reader);
    } else {
        statement->traits |= TRAIT_EACH;
        reader_need_subject(reader, statement);
    }
    reader_need_clock(reader, statement);
}

static void read_relation(struct script_reader *reader, struct statement *statement)
{
    statement->dots[0] = reader_need_dot(reader);
    statement->dots[1] = reader_need_dot(reader);
    statement->relation =
        reader_need_one_of(reader, relation_words, RELATIONS, "before, after, equal or concurrent");
}

static void read_exit(struct script_reader *reader, struct statement *statement)
{
    reader_need_subject(reader, statement);
    statement->number = reader_need_number(reader, "another node, or an exit code", 0, 255);
}

/* tests/lab/test_script.c checks that the help and the reference name each row. */
const struct script_row expectation_rows[EXPECTATIONS] = {
    [EXPECT_CONVERGED] = {"converged", read_among,
                          TRAIT_OF_WRITES | TRAIT_AGREEMENT | TRAIT_OF_CLOCKS},
    [EXPECT_NO_LOSS] = {"no-loss", read_among, TRAIT_OF_WRITES | TRAIT_AGREEMENT},
    [EXPECT_NO_DUPLICATES] = {"no-duplicates", nullptr, TRAIT_FINAL},
    [EXPECT_CAUSAL] = {"causal", nullptr, TRAIT_FINAL},
    [EXPECT_MONOTONIC] = {"monotonic", nullptr, TRAIT_FINAL},
    [EXPECT_CLOCK] = {"clock", read_clock, TRAIT_OF_WRITES | TRAIT_OF_CLOCKS},
    [EXPECT_RELATION] = {"relation", read_relation, TRAIT_OF_WRITES},
    [EXPECT_EVENTS] = {"events", read_count, TRAIT_OF_WRITES | TRAIT_EACH},
    [EXPECT_DELIVERIES] = {"deliveries", read_count, TRAIT_OF_WRITES},
    [EXPECT_CONCURRENT] = {"concurrent", read_pairs, TRAIT_OF_WRITES},
    [EXPECT_VALUES] = {"values", reader_read_values,
                       TRAIT_OF_WRITES | TRAIT_EACH | TRAIT_OF_VALUES},
    [EXPECT_SUM] = {"sum", reader_read_sum, TRAIT_OF_WRITES | TRAIT_EACH | TRAIT_OF_VALUES},
    [EXPECT_SAME_VALUES] = {"same-values", read_among,
                            TRAIT_OF_WRITES | TRAIT_AGREEMENT | TRAIT_OF_VALUES},
    [EXPECT_PRUNED] = {"pruned", read_count, TRAIT_OF_WRITES | TRAIT_EACH | TRAIT_OF_MEMBERS},
    [EXPECT_MEMBER] = {"member", read_member, TRAIT_EACH | TRAIT_OF_MEMBERS},
    [EXPECT_LATENCY] = {"latency", read_latency, TRAIT_FINAL},
    [EXPECT_DATAGRAMS] = {"datagrams", read_datagrams, TRAIT_FINAL | TRAIT_OF_TRAFFIC},
    [EXPECT_OUTPUT] = {"output", reader_read_output, TRAIT_OF_WRITES | TRAIT_OF_OUTPUT,
                       ABILITY_COMMANDS},
    [EXPECT_EXIT] = {"exit", read_exit, TRAIT_EACH},
    [EXPECT_READY] = {"ready", read_among, TRAIT_EACH | TRAIT_OF_STATE},
    [EXPECT_HEALTHY] = {"healthy", read_among, TRAIT_EACH | TRAIT_OF_STATE},
    [EXPECT_STORE] = {"store", read_store, TRAIT_EACH | TRAIT_OF_STATE},
    [EXPECT_SENT] = {"sent", read_count, TRAIT_EACH | TRAIT_OF_STATE},
    [EXPECT_REFUSED] = {"refused", read_count, TRAIT_OF_WRITES | TRAIT_EACH},
};

static void refuse_name(struct script_reader *reader, const struct token *token)
{
    struct text names = {};

    for (size_t i = 0; i + 1 < EXPECTATIONS; i++)
        text_print(&names, "%s%s", i > 0 ? ", " : "", expectation_rows[i].name);
    reader_refuse(reader, token, "%s or %s", room_text(&names),
                  expectation_rows[EXPECTATIONS - 1].name);
    text_clear(&names);
}

void reader_read_expectation(struct script_reader *reader, struct statement *statement)
{
    const struct token *token;
    int found;

    statement->is_negated = reader_take_word(reader, "not");
    token = reader_take(reader);
    found = token_find_row(token, expectation_rows, EXPECTATIONS);
    reader_assume_all(reader, statement);
    if (found < 0) {
        refuse_name(reader, token);
        return;
    }
    statement->expectation = (enum expectation)found;
    reader_read_row(reader, &expectation_rows[found], statement);
    token = reader_peek(reader);
    if (reader_take_word(reader, "within")) {
        if (statement_has(statement, TRAIT_FINAL))
            reader_refuse(reader, token,
                          "the end of the line: what was seen once does not go away");
        statement->is_within = true;
        statement->within_ms = reader_need_time(reader, "within how long", 1, SCRIPT_TIME_MAX);
    }
    if (reader_take_word(reader, "for"))
        statement->stays_ms = reader_need_time(reader, "for how long", 1, SCRIPT_TIME_MAX);
}
