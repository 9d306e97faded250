/*
 * Formulas of one variable, such as "log2(n) + ln n": numbers, + - * / ^, brackets, and the
 * functions ln, log2, log10 and sqrt.
 */
#ifndef GOSSIP_LAB_FORMULA_H
#define GOSSIP_LAB_FORMULA_H

constexpr int FORMULA_SIZE_MAX = 200;

/* Works out text, where the variable name has value. The result may be infinite or NAN. Returns
 * NULL, or the place in text that cannot be read. */
const char *formula_compute(const char *text, const char *name, double value, double *ret_result);

#endif
