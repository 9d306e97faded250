/* What a node that lacks values may answer and write: the table of docs/explanation/values.md. */
#include "cmd/lab/sim/checker/checker_state.h"

static enum checker_row row_of(const struct node_record *node, struct checker_standing standing)
{
    if (standing.is_out)
        return ROW_OUT;
    if (!node->lacks_values)
        return ROW_READY;
    if (!node->is_filled)
        return ROW_NEW;
    return standing.hears_peer ? ROW_CATCHING_UP : ROW_CUT_OFF;
}

void checker_read_verdict(struct checker *checker, unsigned number,
                          struct checker_standing standing, int verdict, int opened)
{
    const struct node_record *node = &checker->nodes[number];
    enum checker_row row = row_of(node, standing);
    bool is_right = verdict == GOSSIP_OK;

    checker->stats.reads_by_row[row]++;
    checker->stats.checks++;
    /* gossip_values_open() cannot wait, so it fails only in the first and the last row. */
    if (opened != (row == ROW_OUT || row == ROW_NEW ? verdict : GOSSIP_OK) && !standing.is_full)
        checker_report(checker, INVARIANT_VALUES, "n%u is in row %d, and opens its values with: %s",
                       number + 1, (int)row, gossip_strerror(opened));
    if (row == ROW_OUT)
        is_right = verdict == GOSSIP_ERR_LEFT || verdict == GOSSIP_ERR_EVICTED;
    else if (row == ROW_NEW) /* A full disk may not have saved the stage. */
        is_right = (is_right && standing.is_full) || verdict == GOSSIP_ERR_INDEXING;
    else if (row != ROW_READY && standing.running_ms < GOSSIP_READ_WAIT_MS)
        is_right = verdict == GOSSIP_ERR_INDEXING;
    if (!is_right)
        checker_report(checker, INVARIANT_VALUES, "n%u is in row %d, and answers a read with: %s",
                       number + 1, (int)row, gossip_strerror(verdict));
}

void checker_note_delete(struct checker *checker, unsigned number, struct checker_standing standing)
{
    checker->stats.deletes_by_row[row_of(&checker->nodes[number], standing)]++;
}

void checker_acted(struct checker *checker, unsigned number, struct checker_standing standing)
{
    enum checker_row row = row_of(&checker->nodes[number], standing);

    checker->stats.checks++;
    if (!standing.is_full && (row == ROW_NEW || (row == ROW_CATCHING_UP && standing.had_peer)))
        checker_report(checker, INVARIANT_VALUES,
                       "n%u is in row %d, and carries out a delete or a condition", number + 1,
                       (int)row);
}
