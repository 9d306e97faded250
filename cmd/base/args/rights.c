#include "cmd/base/args/rights.h"

#include <string.h>

#include "gossip/gossip.h"
#include "gossip/membership.h"

static const struct {
    const char *text;
    const char *reversed;
    unsigned rights;
} lists[] = {
    {"none", "none", 0},
    {"admit", "admit", GOSSIP_RIGHT_ADMIT},
    {"evict", "evict", GOSSIP_RIGHT_EVICT},
    {"admit,evict", "evict,admit", GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_EVICT},
    {"remove", "remove", GOSSIP_RIGHT_REMOVE},
    {"admit,remove", "remove,admit", GOSSIP_RIGHT_ADMIT | GOSSIP_RIGHT_REMOVE},
};

const char *rights_text(unsigned rights)
{
    size_t i = sizeof(lists) / sizeof(lists[0]) - 1;

    while ((rights & lists[i].rights) != lists[i].rights)
        i--;
    return lists[i].text;
}

bool rights_read(const char *text, unsigned *ret_rights)
{
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        if (strcmp(text, lists[i].text) == 0 || strcmp(text, lists[i].reversed) == 0) {
            *ret_rights = lists[i].rights;
            return true;
        }
    }
    return false;
}

const char *rights_to_put_out(unsigned rights)
{
    return (rights & GOSSIP_RIGHT_EVICT) == 0 ? nullptr : rights_text(rights & GOSSIP_RIGHT_REMOVE);
}

const char *rights_warning(unsigned rights)
{
    if ((rights & GOSSIP_RIGHT_REMOVE) != GOSSIP_RIGHT_EVICT)
        return nullptr;
    return "a key with the right to evict stays dangerous for ever, also once it is out; prefer "
           "--rights remove, and evict with --cluster KEYFILE";
}

void rights_read_option(struct command_line *line, void *field)
{
    if (!rights_read(line->value, field))
        command_line_refuse(
            line,
            "--rights is admit, evict or admit,evict, or remove in place of evict; not \"%s\"",
            line->value);
}
