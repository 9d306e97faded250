#include "cmd/verbs/lab/run/formula.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum binding { BIND_SUM, BIND_PRODUCT, BIND_POWER };

struct formula {
    const char *at;
    const char *name;
    double value;
    bool is_wrong; /* Then at stays. */
};

static bool skips(struct formula *formula, const char *word)
{
    size_t length = strlen(word);
    const char *at;

    formula->at += strspn(formula->at, " \t");
    at = formula->at;
    if (formula->is_wrong || strncmp(at, word, length) != 0 ||
        (isalpha((unsigned char)*word) &&
         (isalnum((unsigned char)at[length]) || at[length] == '_')))
        return false;
    formula->at += length;
    return true;
}

/* FORMULA_SIZE_MAX bounds the depth. NOLINTBEGIN(misc-no-recursion) */
static double compute(struct formula *formula, enum binding least);

static double compute_operand(struct formula *formula)
{
    static const struct {
        const char *name;
        double (*apply)(double);
    } functions[] = {{"ln", log}, {"log2", log2}, {"log10", log10}, {"sqrt", sqrt}};
    double result;
    char *end;

    if (skips(formula, formula->name))
        return formula->value;
    if (skips(formula, "-"))
        return -compute(formula, BIND_POWER);
    for (size_t i = 0; i < sizeof(functions) / sizeof(functions[0]); i++)
        if (skips(formula, functions[i].name))
            return functions[i].apply(compute_operand(formula));
    if (skips(formula, "(")) {
        result = compute(formula, BIND_SUM);
        formula->is_wrong = !skips(formula, ")");
        return result;
    }
    result = strtod(formula->at, &end);
    formula->is_wrong |= end == formula->at || isalpha((unsigned char)*formula->at);
    if (!formula->is_wrong)
        formula->at = end;
    return result;
}

/* Reads on while the signs bind at least so tightly. */
static double compute(struct formula *formula, enum binding least)
{
    double result = compute_operand(formula);

    for (;;) {
        if (skips(formula, "^"))
            result = pow(result, compute(formula, BIND_POWER));
        else if (least <= BIND_PRODUCT && skips(formula, "*"))
            result *= compute(formula, BIND_POWER);
        else if (least <= BIND_PRODUCT && skips(formula, "/"))
            result /= compute(formula, BIND_POWER);
        else if (least == BIND_SUM && skips(formula, "+"))
            result += compute(formula, BIND_PRODUCT);
        else if (least == BIND_SUM && skips(formula, "-"))
            result -= compute(formula, BIND_PRODUCT);
        else
            return result;
    }
}
/* NOLINTEND(misc-no-recursion) */

const char *formula_compute(const char *text, const char *name, double value, double *ret_result)
{
    struct formula formula = {.at = text, .name = name, .value = value};

    if (strlen(text) > FORMULA_SIZE_MAX)
        return text + FORMULA_SIZE_MAX;
    *ret_result = compute(&formula, BIND_SUM);
    return formula.is_wrong || *formula.at ? formula.at : nullptr;
}
