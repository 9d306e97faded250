/*
 * Parameters of scripts. `$loss` or `${loss}`, outside texts and comments, stands for a value from
 * `--set loss=0,5,10`, or else from a line `set loss=5`. Values are put in before the script is
 * read.
 */
#ifndef GOSSIP_LAB_PARAMETERS_H
#define GOSSIP_LAB_PARAMETERS_H

#include "cmd/base/text.h"
#include "cmd/lab/sim/script/script.h"

constexpr int PARAMETERS_MAX = 32;
constexpr int PARAMETERS_CASES_MAX = 1000;

struct parameter {
    char name[SCRIPT_NAME_MAX + 1];
    char **values;
    size_t count;
    size_t chosen;   /* The index of the present value. */
    bool is_used;    /* The script has it. */
    bool is_percent; /* It is a bare number where the script needs a share. */
};

/* Empty when all zero. */
struct parameters {
    struct parameter items[PARAMETERS_MAX];
    size_t count;
};

void parameters_clear(struct parameters *parameters);

/* Adds "NAME=VALUE,...". Returns NULL, or what was expected in its place. */
const char *parameters_add(struct parameters *parameters, const char *text);

/* A case is one value of each parameter. The last parameter changes fastest. */
size_t parameters_cases(const struct parameters *parameters);
void parameters_choose(struct parameters *parameters, size_t case_index);
const char *parameter_value(const struct parameter *parameter);

/* Adds " --set NAME=VALUE" for each, quoted for a shell; with_all, not only the present value. */
void parameters_print(const struct parameters *parameters, bool with_all, struct text *ret_text);

/* Adds source with the present values put in, line for line; `set` lines become comments. On an
 * error returns false and sets explanation, which begins with the line's number. */
bool parameters_expand(struct parameters *parameters, const struct text *source,
                       struct text *ret_text, struct explanation *explanation);

#endif
