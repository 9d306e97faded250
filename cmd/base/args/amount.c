#include "cmd/base/args/amount.h"

static void refuse(struct command_line *line, const char *fault, const char *next)
{
    command_line_refuse(line, "--keep \"%s\" %s; %s", line->value, fault, next);
}

void amount_read_keep(struct command_line *line, void *field)
{
    struct gossip_retention *rules = field;
    uint64_t *const rule_of[] = {[MEASURE_TIME] = &rules->keep_ms,
                                 [MEASURE_SIZE] = &rules->keep_bytes,
                                 [MEASURE_COUNT] = &rules->keep_events};
    enum measure measure = MEASURE_TIME;
    uint64_t amount = 0;
    const char *fault = units_read_any(line->value, &measure, &amount);

    if (fault)
        refuse(line, fault,
               "write a time (10min, 12h, 30d), a size (10MB, 10GiB) or a number of events "
               "(5000, 1e6)");
    else if (amount == 0)
        refuse(line, "could mean nothing or everything",
               "a node without --keep keeps all events, and `gossip prune --older-than 0s` "
               "keeps none");
    else if (*rule_of[measure] != 0)
        refuse(line, "is the second rule of its kind",
               "give at most one time, one size and one number");
    else
        *rule_of[measure] = amount;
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
