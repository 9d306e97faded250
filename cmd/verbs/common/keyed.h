/*
 * What the verbs for values share.
 */
#ifndef CMD_KEYED_H
#define CMD_KEYED_H

#include "cmd/base/args/command.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/common/ask.h"

/* The option --timeout, for a struct whose field question is a struct ask. */
#define KEYED_TIMEOUT_OPTION(type)                                                                 \
    {.name = "timeout",                                                                            \
     .value = "TIME",                                                                              \
     ASK_TIMEOUT(type),                                                                            \
     .text = "how long to wait while the node indexes its keys (default 10s), or lacks its "       \
             "values (default: as long as they keep coming)"}

/* Reads an option whose value is the start of a key. */
option_reader keyed_read_prefix;

/* Reads --once. */
option_reader keyed_read_once;

/* Check a key, or the start of one. If it is not valid, they set line->ended and return false. */
bool keyed_check(struct command_line *line, const char *key);
bool keyed_check_prefix(struct command_line *line, const char *prefix);

/* Asks for the values of key; question has what else the request needs. question.answer, if it is
 * set, gets them as JSON. Clear ret_values in any case. */
enum exit_code keyed_get(struct ask question, const char *directory, const char *key,
                         struct json_values *ret_values);

/* Asks, and passes each line of the answer to take, without its newline. take returns false if it
 * cannot read the line, which is then an error. */
typedef bool keyed_line_taker(void *taker, const char *line, size_t size);
enum exit_code keyed_ask_lines(struct ask question, const char *directory, keyed_line_taker *take,
                               void *taker);

/* For a caller that words its own errors: keyed_take_lines() is a take for struct ask, and this is
 * its taker. Set the first two fields, and clear line afterwards. */
struct keyed_lines {
    keyed_line_taker *take;
    void *taker;
    struct text line;
    bool has_stopped; /* take has returned false, or line has failed. */
};
bool keyed_take_lines(void *taker, const char *data, size_t size);

/* Like ask(), and tells whether the answer had any bytes. */
enum exit_code keyed_ask_and_print(struct ask question, const char *directory,
                                   bool *ret_has_printed);

/* A key as one word of a shell, for a message. Ends the process if there is no memory. */
struct quoted_key {
    char text[4 * GOSSIP_VALUE_KEY_MAX + sizeof("$''")];
};
struct quoted_key keyed_quote(const char *key);

/* Says that key has no value. Returns EXIT_NO. */
enum exit_code keyed_complain_of_none(const char *key);

/* Prints a value byte for byte; on a terminal, as escaped lines. */
enum exit_code keyed_print_value(const void *data, size_t size);

#endif
