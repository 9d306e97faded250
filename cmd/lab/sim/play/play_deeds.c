/* One turn of a statement: which nodes it hits, and how its `for` ends. */
#include "cmd/lab/sim/play/play_state.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

static const struct statement *statement_of(const struct play *play, const struct deed *deed)
{
    return &play->script->statements[deed->index];
}

/* Draws among the members for which the statement makes sense now; all, if there are too few. */
static struct node_set draw(struct play *play, const struct statement *statement)
{
    struct splitmix lots = splitmix_split(&play->lots[statement->kind]);
    struct node_set chosen = {};
    unsigned candidates[SCRIPT_NODES_MAX];
    unsigned wanted = statement->any;
    unsigned count = 0;

    for (unsigned i = 0; i < play->script->node_count; i++)
        if (node_set_has(&statement->nodes, i) && !play->stage->journal->nodes[i].is_out &&
            play_fits(play, statement, i))
            candidates[count++] = i;
    if (wanted == 0)
        wanted = count > 1 ? (unsigned)splitmix_between(&lots, 1, count / 2) : 1;
    for (; wanted > 0 && count > 0; wanted--) {
        uint64_t place = splitmix_below(&lots, count);

        node_set_add(&chosen, candidates[place]);
        candidates[place] = candidates[--count];
    }
    return chosen;
}

/* Writes "kill any 2 for 5s: n1 n4" to the journal, or "end of" and the same. */
static void note(struct play *play, const struct deed *deed)
{
    const struct statement *statement = statement_of(play, deed);
    struct journal *journal = play->stage->journal;
    struct text line = {};
    char words[512];

    script_words(play->script, statement, words, sizeof(words));
    text_print(&line, "%s%s", deed->is_ending ? "end of " : "", words);
    if (statement->is_random)
        script_print_chosen(play->script, statement, deed->nodes, &line);
    journal_done(journal, play_now(play), statement->line, room_text(&line));
    journal->entries[journal->entry_count - 1].deed =
        memcpy(room_new(sizeof(*deed)), deed, sizeof(*deed));
    text_clear(&line);
}

static void note_network(const struct play *play)
{
    struct journal_network *network = room_new(sizeof(*network));

    for (unsigned from = 0; from < play->script->node_count; from++) {
        counts_set(&network->sides, from, wiring_part(play->wiring, from));
        for (unsigned to = 0; to < play->script->node_count; to++) {
            if (from == to || !wiring_is_cut(play->wiring, from, to))
                continue;
            *ROOM_ADD(network->cuts, network->cut_count, network->cut_capacity) =
                (struct journal_cut){from, to};
        }
    }
    journal_network(play->stage->journal, play_now(play), network);
}

/* Setting a link resets it, so those that stay the same are left alone. */
static void change_links(struct play *play, const struct deed *deed)
{
    const struct statement *statement = statement_of(play, deed);
    struct wiring *wiring = play->wiring;

    wiring_change(wiring, deed);
    for (unsigned i = 0; i < play->script->node_count; i++) {
        for (unsigned j = 0; j < play->script->node_count; j++) {
            bool is_new = statement->kind == STATEMENT_CLONE &&
                          (i == statement->copy || j == statement->copy);
            const struct script_link *link =
                wiring_passes(wiring, i, j) ? wiring_link(wiring, i, j) : nullptr;

            if (i != j && (is_new || wiring_has_changed(wiring, i, j)))
                play_require(play, statement->line,
                             play->stage->ops->set_link(play->stage, i, j, link));
        }
    }
    if (statement->kind != STATEMENT_LINK)
        note_network(play);
}

/* Whether the process is this statement's from now on, so that no earlier `for` brings it back. */
static bool takes_over(const struct statement *statement, enum process process)
{
    if (!statement_has(statement, TRAIT_PROCESSES))
        return false;
    if (statement_fits(statement->kind, process))
        return true;
    if (!statement_has(statement, TRAIT_FAULT) || statement->kind == STATEMENT_REBOOT ||
        statement->kind == STATEMENT_RESTART)
        return false;
    if (statement->kind == STATEMENT_STOP && process == PROCESS_PAUSED)
        return true;
    /* The same fault again, and this time for good. */
    return statement->for_ms == 0 &&
           (statement->kind == STATEMENT_PAUSE) == (process == PROCESS_PAUSED);
}

static void change_nodes(struct play *play, const struct deed *deed)
{
    const struct statement *statement = statement_of(play, deed);
    unsigned fitting = 0;

    for (unsigned i = 0; i < play->script->node_count && !play->failed && !play->is_refused; i++) {
        bool fits;

        if (!node_set_has(&deed->nodes, i))
            continue;
        fits = play_fits(play, statement, i);
        fitting += fits;
        if ((fits || statement->kind != STATEMENT_INVITE) &&
            takes_over(statement, journal_process(play->stage->journal, i)))
            play->holders[i] = deed->number;
        play_at_node(play, statement, i);
    }
    /* A start of a node that runs has nothing left to do. */
    if (!play->failed && !play->is_refused && statement->kind != STATEMENT_START &&
        fitting < (statement->is_all || statement->every_ms > 0 ? 1 : node_set_count(deed->nodes)))
        play_omit(play, OMISSION_LEFT_OUT, statement->line);
    if (statement_has(statement, TRAIT_MACHINES)) {
        *ROOM_ADD(play->settings, play->setting_count, play->setting_capacity) = *deed;
    }
}

static void plan_ending(struct play *play, struct deed deed, uint64_t script_ms)
{
    uint64_t for_ms = statement_of(play, &deed)->for_ms;

    deed.is_ending = true;
    *ROOM_ADD(play->endings, play->ending_count, play->ending_capacity) = (struct ending){
        .deed = deed, .due_ms = play_now(play) + for_ms, .script_ms = script_ms + for_ms};
}

/* A clone gets a line like that of its original, for as long. */
static void copy_access(struct play *play, const struct deed *clone)
{
    unsigned copy = statement_of(play, clone)->copy;

    for (size_t i = 0; i < play->setting_count; i++) {
        struct deed *setting = &play->settings[i];

        if (statement_of(play, setting)->kind != STATEMENT_ACCESS ||
            node_set_is_empty(node_set_common(setting->nodes, clone->nodes)))
            continue;
        node_set_add(&setting->nodes, copy);
        play_at_node(play, statement_of(play, setting), copy);
    }
}

void play_perform(struct play *play, size_t index, uint64_t script_ms)
{
    const struct statement *statement = &play->script->statements[index];
    struct deed deed = {.index = index, .number = ++play->deed_count};
    size_t noted = play->stage->journal->entry_count;
    struct splitmix lots = play->lots[statement->kind];

    if (statement_has(statement, TRAIT_SETTING))
        return;
    play->chosen = deed.nodes = statement->is_random ? draw(play, statement) : statement->nodes;
    play->is_refused = play->has_left_out = false;
    note(play, &deed);
    if (statement_has(statement, TRAIT_LINKS))
        change_links(play, &deed);
    else
        change_nodes(play, &deed);
    if (!statement_has(statement, TRAIT_WRITES) && statement->kind != STATEMENT_CONFIG)
        omissions_add(&play->unchecked, OMISSION_UNCHECKED_CHANGE, !play->is_refused,
                      statement->line);
    if (play->is_refused && statement->every_ms == 0) {
        play->stage->journal->entries[noted].line = 0; /* The next statement gets this line. */
        play->lots[statement->kind] = lots;
    } else if (statement->kind == STATEMENT_CLONE && !play->failed) {
        change_links(play, &deed);
        copy_access(play, &deed);
    } else if (statement->for_ms > 0) {
        plan_ending(play, deed, script_ms);
    }
}

static void bring_back(struct play *play, const struct deed *deed)
{
    const struct statement *fault = statement_of(play, deed);
    const struct statement back = {.kind = fault->kind == STATEMENT_PAUSE ? STATEMENT_RESUME
                                                                          : STATEMENT_START,
                                   .line = fault->line};

    for (unsigned i = 0; i < play->script->node_count && !play->failed; i++) {
        if (play->holders[i] != deed->number)
            continue;
        play_at_node(play, &back, i);
        if (node_set_has(&play->unjudged, i))
            omissions_add(&play->unchecked, OMISSION_UNCHECKED_RETURN, 1, fault->line);
    }
    play->is_refused = false; /* The journal tells of it; nobody waits for an answer. */
}

/* Makes the clock, disk or line of node sound, and repeats what other statements did to it. */
static void set_again(struct play *play, const struct statement *fault, unsigned node)
{
    const struct statement sound = {.kind = fault->kind, .line = fault->line, .disk = DISK_OK};

    play_at_node(play, &sound, node);
    for (size_t i = 0; i < play->setting_count; i++) {
        const struct statement *other = statement_of(play, &play->settings[i]);

        if (other->kind == fault->kind && node_set_has(&play->settings[i].nodes, node))
            play_at_node(play, other, node);
    }
}

static void end_setting(struct play *play, const struct deed *deed)
{
    struct node_set nodes = deed->nodes;
    size_t kept = 0;

    for (size_t i = 0; i < play->setting_count; i++) {
        if (play->settings[i].number != deed->number)
            play->settings[kept++] = play->settings[i];
        else
            nodes = play->settings[i].nodes; /* With the clones that were made since. */
    }
    play->setting_count = kept;
    for (unsigned i = 0; i < play->script->node_count; i++)
        if (node_set_has(&nodes, i))
            set_again(play, statement_of(play, deed), i);
}

void play_end_faults(struct play *play, uint64_t script_ms)
{
    size_t kept = 0;

    for (size_t i = 0; i < play->ending_count; i++) {
        const struct ending ending = play->endings[i];
        const struct statement *statement = statement_of(play, &ending.deed);

        if (play->failed || play_outlasts_check(play, &ending) ||
            (ending.due_ms > play_now(play) && ending.script_ms > script_ms)) {
            play->endings[kept++] = ending;
            continue;
        }
        note(play, &ending.deed);
        if (statement_has(statement, TRAIT_LINKS))
            change_links(play, &ending.deed);
        else if (statement_has(statement, TRAIT_PROCESSES))
            bring_back(play, &ending.deed);
        else
            end_setting(play, &ending.deed);
    }
    play->ending_count = kept;
}
