#include "cmd/server/node/health/verdict.h"

#include "cmd/base/colour.h"
#include "cmd/base/json_writer.h"
#include "cmd/server/node/health/advice.h"
#include "cmd/server/node/health/revocations.h"

constexpr int MEMBERS_SHOWN = 5;

enum verdict_level { VERDICT_OK, VERDICT_WARNING, VERDICT_PROBLEM };

static const char *const verdict_words[] = {
    [VERDICT_OK] = "ok", [VERDICT_WARNING] = "warning", [VERDICT_PROBLEM] = "problem"};

struct verdict {
    enum verdict_level level;
    bool has[PROBLEMS];
    enum finding foremost;
    struct telling telling; /* Empty if all is well. */
};

static void find(const struct subject *subject, struct verdict *ret_verdict)
{
    enum finding kind;

    *ret_verdict = (struct verdict){};
    problems_look(subject, ret_verdict->has);
    kind = ret_verdict->foremost = finding_foremost(subject, ret_verdict->has);
    if (kind == FINDINGS)
        return;
    ret_verdict->level = kind < PROBLEMS ? VERDICT_PROBLEM : VERDICT_WARNING;
    (void)finding_tell(subject, kind, &ret_verdict->telling);
    /* A sentence about a member's progress has the problem's word already. */
    if (kind < PROBLEMS && kind != PROBLEM_STUCK && kind != PROBLEM_UNHEARD &&
        kind != PROBLEM_TOO_OLD) {
        text_clear(&ret_verdict->telling.cause);
        problem_text(subject, kind, false, &ret_verdict->telling.cause);
    }
}

void verdict_add_lines(const struct subject *subject, size_t label_width, struct text *ret_text)
{
    static const enum colour colours[] = {[VERDICT_OK] = COLOUR_GOOD,
                                          [VERDICT_WARNING] = COLOUR_UNSURE,
                                          [VERDICT_PROBLEM] = COLOUR_BAD};
    struct verdict verdict;
    size_t others = 0;

    find(subject, &verdict);
    ret_text->failed =
        ret_text->failed || verdict.telling.cause.failed || verdict.telling.step.failed;
    colour_add(ret_text, subject->colour, COLOUR_HEADING, "health", label_width);
    colour_add(ret_text, subject->colour, colours[verdict.level], verdict_words[verdict.level], 0);
    if (verdict.telling.cause.data && verdict.telling.step.data) {
        text_print(ret_text, ": %s\n", verdict.telling.cause.data);
        colour_add(ret_text, subject->colour, COLOUR_HEADING, "next", label_width);
        text_add(ret_text, verdict.telling.step.data);
    }
    for (enum finding i = 0; i < PROBLEMS; i++) {
        if (!verdict.has[i] || i == verdict.foremost)
            continue;
        text_add(ret_text, others > 0 ? ", " : "\n");
        if (others++ == 0)
            colour_add(ret_text, subject->colour, COLOUR_HEADING, "also", label_width);
        colour_add(ret_text, subject->colour, COLOUR_BAD, finding_word(i), 0);
    }
    text_add(ret_text, "\n");
    telling_clear(&verdict.telling);
}

void verdict_put(const struct subject *subject, struct text *ret_text)
{
    struct verdict verdict;

    find(subject, &verdict);
    ret_text->failed =
        ret_text->failed || verdict.telling.cause.failed || verdict.telling.step.failed;
    json_open(ret_text, "verdict");
    json_put_string(ret_text, "level", verdict_words[verdict.level]);
    json_put_string(ret_text, "cause", verdict.telling.cause.data);
    json_put_string(ret_text, "step", verdict.telling.step.data);
    json_close(ret_text);
    telling_clear(&verdict.telling);
}

/* Empties the telling. */
static void add_warning(const struct subject *subject, size_t label_width, struct telling *telling,
                        struct text *text)
{
    colour_add(text, subject->colour, COLOUR_UNSURE, "warning", label_width);
    if (telling->cause.failed || telling->step.failed)
        text->failed = true;
    else
        text_print(text, "%s; %s\n", telling->cause.data, telling->step.data);
    telling_clear(telling);
}

size_t verdict_add_warnings(const struct subject *subject, size_t label_width,
                            struct text *ret_text)
{
    size_t of_node = revocations_add_alarms(subject, label_width, ret_text);
    struct telling telling;
    size_t count = 0;

    for (enum finding i = PROBLEMS; i < WARNING_MEMBER; i++) {
        if (!finding_tell(subject, i, &telling))
            continue;
        add_warning(subject, label_width, &telling, ret_text);
        of_node++;
    }
    /* Nobody talks to a node that is out, so it cannot judge the others. */
    if (subject_is_out(subject, gossip_identity_key(subject->identity)))
        return of_node;
    for (size_t index = gossip_member_count(subject->gossip); index-- > 0;) {
        if (finding_tell_of(subject, cause_of_running_twice, index, &telling)) {
            add_warning(subject, label_width, &telling, ret_text);
            of_node++;
        }
        if (finding_tell_of(subject, cause_of_progress, index, &telling) &&
            ++count <= MEMBERS_SHOWN)
            add_warning(subject, label_width, &telling, ret_text);
        telling_clear(&telling);
    }
    if (count > MEMBERS_SHOWN) {
        text_print(&telling.cause, "and %zu more", count - MEMBERS_SHOWN);
        advice_add(subject, "`gossip peers{dir}` has the state of each", SIZE_MAX, &telling.step);
        add_warning(subject, label_width, &telling, ret_text);
    }
    return of_node + count;
}
