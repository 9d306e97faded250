#include "cmd/verbs/lab/run/failure_signature.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/script/wiring.h"

enum setting { SETTING_DISK, SETTING_SKEW, SETTING_DRIFT, SETTINGS };

struct failure_signature {
    const struct script *script;
    unsigned line;    /* Of the check; 0: it is not in the script. */
    struct text seen; /* Lines: what the witness must still say. */

    /* What was in force at the check. wiring is NULL if that cannot explain the failure. */
    struct wiring *wiring;
    bool runs[SCRIPT_NODES_MAX];
    unsigned settings[SCRIPT_NODES_MAX][SETTINGS]; /* The line of each; 0: none. */
};

bool failure_signature_can_wait(const struct statement *statement)
{
    return statement && statement->kind == STATEMENT_EXPECT && statement->stays_ms == 0 &&
           !statement_has(statement, TRAIT_FINAL);
}

/* ---- What was seen. ---- */

/* Whether it expects a certain count, clock, state or text. A script without events misses that
 * too, so the same wrong one must be seen. */
static bool expects_amount(const struct statement *statement)
{
    return failure_signature_can_wait(statement) &&
           (statement->is_negated || !statement_has(statement, TRAIT_AGREEMENT)) &&
           statement->comparison != COMPARE_AT_MOST;
}

/* The length of the quoted text, clock or word at the start of line. */
static size_t part_length(const char *line)
{
    size_t length = 1;

    if (*line != '"' && *line != '{')
        return length + (strchr(" ,;:", *line) ? 0 : strcspn(line + 1, " ,;:\n"));
    /* A payload keeps its own quotes, so only one before a sign or the end closes it. */
    for (; line[length] && line[length] != '\n'; length++)
        if (line[length] == (*line == '{' ? '}' : '"') && strchr(" ,;:\n", line[length + 1]))
            return length + 1;
    return length;
}

/* Adds a line of a witness without its times; unless is_exact, also without nodes, numbers, clocks
 * and texts: "published by at is not at it is at no node that runs". */
static void add_words(const struct script *script, const char *line, bool is_exact,
                      struct text *text)
{
    for (size_t length; *line && *line != '\n'; line += length) {
        bool is_time, is_word;

        length = part_length(line);
        is_time = isdigit((unsigned char)*line) && memchr(line, '.', length);
        is_word = strspn(line, "abcdefghijklmnopqrstuvwxyz-") == length &&
                  script_find_node(script, line, length) < 0;
        if (is_exact ? !is_time : is_word) {
            text_add_bytes(text, line, length);
            text_add(text, " ");
        }
    }
    text_add(text, "\n");
}

static const char *next_line(const char *line)
{
    line += strcspn(line, "\n");
    return line + (*line == '\n');
}

static void take_witness(struct failure_signature *signature, const struct statement *statement,
                         const struct check *check)
{
    const char *line = check->witness.data ? check->witness.data : "";

    if (!statement)
        text_print(&signature->seen, "%.8s %.*s\n", check->title, (int)strcspn(line, " ,\n"), line);
    else if (expects_amount(statement))
        add_words(signature->script, line, true, &signature->seen);
    else
        for (text_add(&signature->seen, "\n"); *line; line = next_line(line))
            if (strncmp(line, "and ", 4) != 0) /* "and 3 more" */
                add_words(signature->script, line, false, &signature->seen);
    if (signature->seen.failed)
        abort(); /* No memory. */
}

static bool has_lines(const struct text *all, const struct text *some)
{
    for (const char *line = some->data; *line; line = next_line(line)) {
        const char *other = all->data;

        while (*other && strncmp(other, line, (size_t)(next_line(line) - line)) != 0)
            other = next_line(other);
        if (!*other)
            return false;
    }
    return true;
}

/* ---- What was in force. ---- */

static void take_deed(struct failure_signature *signature, const struct deed *deed, uint64_t ago_ms)
{
    static const enum statement_kind kinds[SETTINGS] = {[SETTING_DISK] = STATEMENT_DISK,
                                                        [SETTING_SKEW] = STATEMENT_SKEW,
                                                        [SETTING_DRIFT] = STATEMENT_DRIFT};
    const struct statement *statement = &signature->script->statements[deed->index];

    if (statement_has(statement, TRAIT_WIRES))
        wiring_change(signature->wiring, deed);
    if (deed->is_ending || (statement->for_ms > 0 && statement->for_ms <= ago_ms))
        return;
    for (size_t i = 0; i < SETTINGS; i++)
        for (unsigned node = 0; statement->kind == kinds[i] && node < signature->script->node_count;
             node++)
            if (node_set_has(&deed->nodes, node))
                signature->settings[node][i] = statement->line;
}

static void take_faults(struct failure_signature *signature, const struct journal *journal,
                        const struct check *check)
{
    signature->wiring = wiring_create(signature->script);
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        struct deed deed;

        if (entry->time_ms > check->time_ms ||
            (entry->kind == JOURNAL_CHECKED && entry->line == check->line &&
             entry->time_ms == check->time_ms))
            return;
        if (entry->kind == JOURNAL_STARTED || entry->kind == JOURNAL_RESUMED)
            signature->runs[entry->node] = true;
        else if (entry->kind == JOURNAL_ENDED || entry->kind == JOURNAL_PAUSED)
            signature->runs[entry->node] = false;
        else if (journal_deed(entry, signature->script, &deed))
            take_deed(signature, &deed, check->time_ms - entry->time_ms);
    }
}

/* Whether other's link is perfect, or as signature has it. A link may be cut only if it was before.
 */
static bool keeps_link(const struct failure_signature *signature, const unsigned *numbers,
                       const struct failure_signature *other, unsigned from, unsigned to)
{
    static const struct script_link perfect;
    const struct script_link *link = wiring_link(other->wiring, from, to);

    if (from == to || !wiring_passes(signature->wiring, numbers[from], numbers[to]))
        return true;
    return wiring_passes(other->wiring, from, to) &&
           (memcmp(link, &perfect, sizeof(perfect)) == 0 ||
            memcmp(link, wiring_link(signature->wiring, numbers[from], numbers[to]),
                   sizeof(perfect)) == 0);
}

static bool has_no_new_fault(const struct failure_signature *signature,
                             const struct failure_signature *other)
{
    unsigned numbers[SCRIPT_NODES_MAX] = {}; /* In signature, which may have more clones. */
    unsigned count = other->script->node_count;

    for (unsigned i = 0; i < count; i++) {
        const char *name = other->script->nodes[i].name;

        numbers[i] = (unsigned)script_find_node(signature->script, name, strlen(name));
        if (signature->runs[numbers[i]] && !other->runs[i])
            return false;
        for (size_t j = 0; j < SETTINGS; j++)
            if (other->settings[i][j] != 0 &&
                other->settings[i][j] != signature->settings[numbers[i]][j])
                return false;
    }
    for (unsigned from = 0; from < count; from++)
        for (unsigned to = 0; to < count; to++)
            if (!keeps_link(signature, numbers, other, from, to))
                return false;
    return true;
}

struct failure_signature *failure_signature_take(const struct script *script,
                                                 const struct journal *journal,
                                                 const struct check *check)
{
    struct failure_signature *signature = room_new(sizeof(*signature));
    const struct statement *statement = script_statement_in(script, check->line);

    signature->script = script;
    signature->line = check->line;
    take_witness(signature, statement, check);
    if (failure_signature_can_wait(statement))
        take_faults(signature, journal, check);
    return signature;
}

void failure_signature_destroy(struct failure_signature *signature)
{
    wiring_destroy(signature->wiring);
    text_clear(&signature->seen);
    free(signature);
}

bool failure_signature_is_kept(const struct failure_signature *signature,
                               const struct failure_signature *other)
{
    return signature->line == other->line && has_lines(&signature->seen, &other->seen) &&
           has_lines(&other->seen, &signature->seen) &&
           (!signature->wiring || has_no_new_fault(signature, other));
}
