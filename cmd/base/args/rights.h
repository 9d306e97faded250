/*
 * The rights of a certificate as people write them: admit, evict or remove, or two with a comma.
 */
#ifndef CMD_RIGHTS_H
#define CMD_RIGHTS_H

#include "cmd/base/args/command.h"

/* Sets bits of enum gossip_right. Returns false if text is no such list. */
bool rights_read(const char *text, unsigned *ret_rights);

/* The same for an option. */
option_reader rights_read_option;

/* What rights_read() reads; "none" for none. */
const char *rights_text(unsigned rights);

/* "evict", "remove", or NULL. */
const char *rights_to_put_out(unsigned rights);

/* What to tell a user who gives these rights; NULL: nothing. */
const char *rights_warning(unsigned rights);

#endif
