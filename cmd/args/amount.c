#include "cmd/args/amount.h"

static bool refuse(struct command_line *line, const char *option, const char *fault,
                   const char *next)
{
    command_line_refuse(line, "%s \"%s\" %s; %s", option, line->value, fault, next);
    return false;
}

bool amount_read_time(struct command_line *line, const char *option, uint64_t *ret_ms)
{
    return command_line_read_amount(line, option,
                                    (struct command_range){MEASURE_TIME, 0, 0, UNITS_MAX}, ret_ms);
}

bool amount_read_keep(struct command_line *line, struct gossip_retention *rules)
{
    uint64_t *const rule_of[] = {[MEASURE_TIME] = &rules->keep_ms,
                                 [MEASURE_SIZE] = &rules->keep_bytes,
                                 [MEASURE_COUNT] = &rules->keep_events};
    enum measure measure = MEASURE_TIME;
    uint64_t amount = 0;
    const char *fault = units_read_any(line->value, &measure, &amount);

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
    const char *separator = "";

    if (rules->keep_ms > 0) {
        text_print(text, "the last %s", units_write(MEASURE_TIME, rules->keep_ms).text);
        separator = " and ";
    }
    if (rules->keep_bytes > 0) {
        text_print(text, "%sthe newest %s", separator,
                   units_write(MEASURE_SIZE, rules->keep_bytes).text);
        separator = " and ";
    }
    if (rules->keep_events > 0)
        text_print(text, "%sthe newest %s event%s", separator,
                   units_write(MEASURE_COUNT, rules->keep_events).text,
                   rules->keep_events == 1 ? "" : "s");
}
