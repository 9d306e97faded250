#include "cmd/args/rights.h"

#include <string.h>

#include "gossip/gossip.h"

enum { ALL = GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_EVICT };

const char *rights_text(unsigned rights)
{
    static const char *const texts[] = {"none", "admit", "evict", "admit,evict"};

    return texts[rights & ALL];
}

bool rights_read(const char *text, unsigned *ret_rights)
{
    for (unsigned rights = 0; rights <= ALL; rights++) {
        if (strcmp(text, rights_text(rights)) == 0 ||
            (rights == ALL && strcmp(text, "evict,admit") == 0)) {
            *ret_rights = rights;
            return true;
        }
    }
    return false;
}

void rights_read_option(struct command_line *line, unsigned *ret_rights)
{
    if (!rights_read(optarg, ret_rights))
        command_line_refuse(line, "--rights is admit, evict or admit,evict, not \"%s\"", optarg);
}
