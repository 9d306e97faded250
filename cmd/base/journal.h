/*
 * Whether our output goes to systemd's journal. There a line may begin with its priority, as in
 * <3>; anywhere else that would only disturb.
 */
#ifndef CMD_JOURNAL_H
#define CMD_JOURNAL_H

/* Whether descriptor writes to the journal. */
bool journal_reads(int descriptor);

#endif
