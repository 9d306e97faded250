/*
 * Reads lines of NAME=value, as a .env file has them. Nothing in a value is expanded.
 */
#ifndef CMD_LOAD_ENV_H
#define CMD_LOAD_ENV_H

#include "cmd/server/answers/json.h"
#include "cmd/verbs/load/input.h"

/* Set input, and leave the rest zero. */
struct load_env {
    struct load_input *input;
    uint64_t escape;                /* The first setting with \n in double quotes; or 0. */
    char quoting[LOAD_LIST_SIZE];   /* The keys whose bare values look quoted in some other way. */
    char variables[LOAD_LIST_SIZE]; /* Those in whose values a shell would expand ${NAME}. */

    /* The rest belongs to env.c. */
    struct text line;
    struct text value;
    bool has_variable;
};

/* Whether a line begins with a name and =. */
bool load_env_is_setting(const char *line);

/* Reads the next row into an empty one. Returns false at the end, or with a fault. */
bool load_env_next(struct load_env *env, struct json_values *row);
void load_env_clear(struct load_env *env);

#endif
