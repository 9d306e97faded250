#include "cmd/args/amount.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS     "0123456789"
#define AMOUNT_MAX UINT64_C(9000000000000000) /* Every JSON reader keeps it exact. */

enum measure { MEASURE_TIME, MEASURE_SIZE, MEASURE_EVENTS };

/* Of each measure, the largest first. */
static const struct unit {
    const char *word;
    enum measure measure;
    uint64_t factor;
} units[] = {
    {"d", MEASURE_TIME, 86400000},
    {"h", MEASURE_TIME, 3600000},
    {"min", MEASURE_TIME, 60000},
    {"s", MEASURE_TIME, 1000},
    {"ms", MEASURE_TIME, 1},
    {"TiB", MEASURE_SIZE, UINT64_C(1) << 40},
    {"TB", MEASURE_SIZE, UINT64_C(1000000000000)},
    {"GiB", MEASURE_SIZE, 1 << 30},
    {"GB", MEASURE_SIZE, 1000000000},
    {"MiB", MEASURE_SIZE, 1 << 20},
    {"MB", MEASURE_SIZE, 1000000},
    {"KiB", MEASURE_SIZE, 1 << 10},
    {"kB", MEASURE_SIZE, 1000},
    {"KB", MEASURE_SIZE, 1000},
    {"B", MEASURE_SIZE, 1},
    {"", MEASURE_EVENTS, 1},
};

enum { UNITS = sizeof(units) / sizeof(units[0]) };

/* Reads 25 or 25e3. Returns the text after it; NULL if there is no number. A number that is too
 * large stays above AMOUNT_MAX. */
static const char *read_number(const char *text, uint64_t *ret_number)
{
    char *end;

    if (strspn(text, DIGITS) == 0)
        return NULL;
    *ret_number = strtoull(text, &end, 10);
    if (*end == 'e' && strspn(end + 1, DIGITS) > 0)
        for (uint64_t power = strtoull(end + 1, &end, 10);
             power > 0 && *ret_number > 0 && *ret_number <= AMOUNT_MAX; power--)
            *ret_number *= 10;
    return end;
}

/* Returns what is wrong with text, or NULL. */
static const char *read_amount(const char *text, enum measure *ret_measure, uint64_t *ret_amount)
{
    uint64_t number;
    const char *word = read_number(text, &number);

    if (!word || *word == '.' || *word == ',')
        return "does not begin with a whole number";
    for (const struct unit *unit = units; unit < units + UNITS; unit++) {
        if (strcmp(word, unit->word) != 0)
            continue;
        if (number > AMOUNT_MAX / unit->factor)
            return "is too large";
        *ret_measure = unit->measure;
        *ret_amount = number * unit->factor;
        return NULL;
    }
    if (strlen(word) == 1 && strchr("mM", *word))
        return "could mean minutes, months, megabytes or millions";
    if (strlen(word) == 1 && strchr("kKgGtT", *word))
        return "could mean bytes or events";
    return "has an unknown unit";
}

static bool refuse(struct command_line *line, const char *option, const char *fault,
                   const char *next)
{
    command_line_refuse(line, "%s \"%s\" %s; %s", option, optarg, fault, next);
    return false;
}

bool amount_read_time(struct command_line *line, const char *option, uint64_t *ret_ms)
{
    enum measure measure = MEASURE_TIME;
    uint64_t ms = 0;
    const char *fault = read_amount(optarg, &measure, &ms);

    if (!fault && measure != MEASURE_TIME)
        fault = "has no unit of time";
    if (fault)
        return refuse(line, option, fault, "write 90s, 10min, 12h or 30d");
    *ret_ms = ms;
    return true;
}

bool amount_read_keep(struct command_line *line, struct gossip_retention *rules)
{
    uint64_t *const rule_of[] = {[MEASURE_TIME] = &rules->keep_ms,
                                 [MEASURE_SIZE] = &rules->keep_bytes,
                                 [MEASURE_EVENTS] = &rules->keep_events};
    enum measure measure = MEASURE_TIME;
    uint64_t amount = 0;
    const char *fault = read_amount(optarg, &measure, &amount);

    if (fault)
        return refuse(line, "--keep", fault,
                      "write a time (10min, 12h, 30d), a size (10MB, 10GiB) or a number of events "
                      "(5000, 1e6)");
    if (amount == 0)
        return refuse(line, "--keep", "could mean nothing or everything",
                      "a node without --keep keeps all events, and `gossip prune --older-than 0s` "
                      "keeps none");
    if (*rule_of[measure] != 0)
        return refuse(line, "--keep", "is the second rule of its kind",
                      "give at most one time, one size and one number");
    *rule_of[measure] = amount;
    return true;
}

bool amount_has_rule(const struct gossip_retention *rules)
{
    return rules->keep_ms > 0 || rules->keep_bytes > 0 || rules->keep_events > 0;
}

void amount_add_rules(struct text *text, const struct gossip_retention *rules)
{
    uint64_t amounts[] = {[MEASURE_TIME] = rules->keep_ms,
                          [MEASURE_SIZE] = rules->keep_bytes,
                          [MEASURE_EVENTS] = rules->keep_events};
    const char *separator = "";

    for (const struct unit *unit = units; unit < units + UNITS; unit++) {
        uint64_t amount = amounts[unit->measure];

        if (amount == 0 || amount % unit->factor != 0)
            continue;
        text_print(text, "%sthe %s %" PRIu64 "%s", separator,
                   unit->measure == MEASURE_TIME ? "last" : "newest", amount / unit->factor,
                   unit->word);
        if (unit->measure == MEASURE_EVENTS)
            text_add(text, amount == 1 ? " event" : " events");
        amounts[unit->measure] = 0;
        separator = " and ";
    }
}
