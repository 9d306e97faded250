/*
 * What the parts of the script reader share. Only script.c, script_*.c and their test use it.
 *
 * A function that finds an error reports it to the reader, which has then failed; ignore what the
 * function returns. Only the first error is reported.
 */
#ifndef GOSSIP_LAB_SCRIPT_READER_H
#define GOSSIP_LAB_SCRIPT_READER_H

#include "cmd/base/units.h"
#include "cmd/lab/sim/script/script.h"

constexpr int TOKENS_MAX = 512;
constexpr int CHOICES = GOSSIP_CHOOSE_MOST_RELIABLE + 1;

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/* ---- Tokens (script_tokens.c). ---- */

enum token_kind {
    TOKEN_WORD,
    TOKEN_STRING, /* The text between quotes, without its escapes. */
    TOKEN_CLOCK,  /* The text from { to }. */
    TOKEN_ARROW,
    TOKEN_ARROWS, /* <-> */
    TOKEN_BAR,
    TOKEN_END,
};

struct token {
    enum token_kind kind;
    const char *start; /* In the script's text. */
    size_t length;
    char *string; /* Of a string; the reader frees it. */
    size_t size;
    struct script_marks marks; /* Of a string, until a statement takes them. */
    bool is_node;              /* It is exactly the name of a node, so its capitals count. */
};

struct script_reader {
    struct script *script;
    const char *at; /* The text that is not read yet. */
    const char *end;
    unsigned line;
    struct token tokens[TOKENS_MAX + 1]; /* Of the present line. */
    size_t token_count;
    size_t next;
    /* A word for which this is true ends a list of nodes, even if a node has that name. Or NULL. */
    bool (*ends_nodes)(const struct token *token);
    struct explanation *explanation;
    bool failed;
};

void reader_fail(struct script_reader *reader, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Reports what was found and what was expected in its place. */
void reader_refuse(struct script_reader *reader, const struct token *token, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Splits the next line into tokens. */
void reader_next_line(struct script_reader *reader);
void reader_clear(struct script_reader *reader);

/* Both return the next token. take also moves past it, except at the end of the line. */
const struct token *reader_peek(const struct script_reader *reader);
const struct token *reader_take(struct script_reader *reader);
bool reader_take_word(struct script_reader *reader, const char *word);
void reader_need_word(struct script_reader *reader, const char *word);

/* Reads one of count words, and returns its index; 0 after an error, which says expected. */
unsigned reader_need_one_of(struct script_reader *reader, const char *const *words, size_t count,
                            const char *expected);

/* Reads a text in quotes, the caller's to free; NULL after an error. what and example are for the
 * error. If ret_marks is NULL, the text must have none. */
struct script_text reader_need_text(struct script_reader *reader, const char *what,
                                    const char *example, struct script_marks *ret_marks);

/* Whether the statement is over, except for a `for`. */
bool reader_is_at_end(const struct script_reader *reader);

/* Words of the language may have capitals; names must be exact. */
bool token_is_word(const struct token *token, const char *word);
bool token_is_exactly(const struct token *token, const char *word);

/* The index of token in words; -1: it is none of them. */
int token_find_word(const struct token *token, const char *const *words, size_t count);

/* ---- Typographic characters (script_characters.c). ---- */

/* Reports the first character from at to end that looks like a sign of the language, with its name
 * and what to type. With only_quotes, it looks for quotation marks alone. */
void reader_refuse_lookalike(struct script_reader *reader, const char *at, const char *end,
                             bool only_quotes);

/* ---- Values (script_values.c). ---- */

/* Whether token is a unit, which belongs to a number before it. */
bool token_is_unit(const struct token *token);

/* Reads a size a second, such as 64KiB/s; returns bytes. */
uint32_t reader_need_bandwidth(struct script_reader *reader);

/* Reads a number of events, or a time or a size with its unit. */
struct gossip_retention reader_need_amount(struct script_reader *reader);

/* Removes a + or - at the start of the next word; returns whether it was a -. */
bool reader_take_sign(struct script_reader *reader);

/* what names the value in an error. */
uint64_t reader_need_time(struct script_reader *reader, const char *what, uint64_t minimum_ms,
                          uint64_t maximum_ms);
uint64_t reader_need_number(struct script_reader *reader, const char *what, uint64_t minimum,
                            uint64_t maximum);
size_t reader_need_size(struct script_reader *reader, uint64_t minimum, uint64_t maximum);

/* Removes a + at the start of the next word; returns whether there was one. */
bool reader_take_plus(struct script_reader *reader);

/* Reads `until TIME`, `until +TIME`, or `for TIME`, which means the same as the second. */
void reader_need_until(struct script_reader *reader, struct statement *statement);

/* Reads a share such as 5% or 0.25%; returns it in millionths. */
uint32_t reader_need_percent(struct script_reader *reader);

/* All nodes that the script has so far. */
struct node_set script_everybody(const struct script *script);

/* Whether token can be a name. what is for the error: "a node". */
bool reader_check_name(struct script_reader *reader, const struct token *token, const char *what);

/* Reads a range such as n1..n15 or pod01..pod20, unless a node has that name. If token is none,
 * returns 0. Else returns how many nodes it has, and writes the name of the one at index. */
unsigned token_range(const struct token *token, unsigned index, char ret_name[SCRIPT_NAME_MAX + 1]);

/* Adds a node with this name; returns its number. */
unsigned reader_add_node(struct script_reader *reader, const struct token *token);

/* Takes word, unless a node has this name. */
bool reader_take_free_word(struct script_reader *reader, const char *word);

bool reader_names_node(const struct script_reader *reader, const struct token *token);
void reader_refuse_node(struct script_reader *reader, const struct token *token);
unsigned reader_need_node(struct script_reader *reader);

/* Reads a node or a range, and adds it to *nodes. */
void reader_add_nodes(struct script_reader *reader, struct node_set *nodes);

/* Reads one or more nodes, or *. Sets *ret_is_all for *, unless it is NULL. */
struct node_set reader_need_nodes(struct script_reader *reader, bool *ret_is_all);

/* The same for the nodes of statement. */
void reader_need_subject(struct script_reader *reader, struct statement *statement);

/* Makes statement about all nodes, as * does. The script must have some. */
void reader_assume_all(struct script_reader *reader, struct statement *statement);

/* Reads the nodes of statement: as above, or `any COUNT [of NODES]`. */
void reader_need_choice(struct script_reader *reader, struct statement *statement);

/* Reads NODES -> NODES. is_needed: an error asks only for the arrow, not for another node. */
void reader_need_arrow(struct script_reader *reader, struct statement *statement, bool is_needed);

bool token_looks_like_dot(const struct token *token);
struct script_dot reader_need_dot(struct script_reader *reader);
void reader_need_clock(struct script_reader *reader, struct statement *statement);

/* ---- Statements (script_statements.c, and script_*.c for some of them). ---- */

/* A statement or an expectation. */
struct script_row {
    const char *name;

    /* Reads what follows the name; NULL: nothing does. It may change the traits and the needs that
     * statement has from this row. */
    void (*read)(struct script_reader *reader, struct statement *statement);
    unsigned traits;
    enum ability needs;
    unsigned fits;       /* Bits by enum process: the states for which it makes sense; 0: all. */
    enum process leaves; /* With TRAIT_PROCESSES: the state afterwards. */
};

extern const struct script_row statement_rows[STATEMENTS];
extern const struct script_row expectation_rows[EXPECTATIONS];
extern const char *const relation_words[RELATIONS];
extern const char *const member_words[MEMBER_STATES];
extern const char *const choice_words[CHOICES];

/* The index of the row that token names; -1: none of count does. */
int token_find_row(const struct token *token, const struct script_row *rows, int count);

/* Gives statement what row says, and reads what follows the name. */
void reader_read_row(struct script_reader *reader, const struct script_row *row,
                     struct statement *statement);

/* Reads a statement from its name on, with its `for`. */
void reader_read_statement(struct script_reader *reader, struct statement *statement);

void reader_read_expectation(struct script_reader *reader, struct statement *statement);
void reader_read_write(struct script_reader *reader, struct statement *statement); /* put, delete */
void reader_read_terms(struct script_reader *reader, struct statement *statement); /* of a write */
void reader_read_config(struct script_reader *reader, struct statement *statement);
void reader_try_settings(struct script_reader *reader); /* Fails if a node would refuse its file. */
void reader_read_get(struct script_reader *reader, struct statement *statement);
void reader_read_values(struct script_reader *reader,
                        struct statement *statement); /* expect values */
void reader_read_sum(struct script_reader *reader, struct statement *statement);
void reader_read_program(struct script_reader *reader, struct statement *statement);
void reader_read_run(struct script_reader *reader, struct statement *statement);
void reader_read_output(struct script_reader *reader,
                        struct statement *statement); /* expect output */

#endif
