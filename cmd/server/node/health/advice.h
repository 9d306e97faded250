/*
 * Steps that the node advises. A command in one must work as it is printed, so it names the node's
 * directory and the member that it is about.
 */
#ifndef CMD_ANSWERS_ADVICE_H
#define CMD_ANSWERS_ADVICE_H

#include "cmd/server/node/health/subject.h"

/* Adds step, in which these marks stand for:
 *
 *   {dir}      " --dir" and the node's directory; nothing in a virtual world
 *   {name}     the name of the member with this index
 *   {member}   the same as an argument: its key, if another member has its name too
 *   {address}  its last known address
 *   {remove}   how to remove it, which may take another node
 *   {lan}      what to do about --lan, which this node may have already */
void advice_add(const struct subject *subject, const char *step, size_t index,
                struct text *ret_text);

/* Writes an address for advice. That of a WebSocket is made up, and would mislead. */
void advice_write_address(const struct gossip_address *address,
                          char ret_text[GOSSIP_ADDRESS_TEXT_MAX]);

/* How a backup's data gets into another cluster. */
#define COPY_VALUES                                                                                \
    "pipe `gossip view --backup FILE --json` into `gossip load` at a node of the new cluster"

#endif
