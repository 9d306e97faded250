#include "gossip/state/museum.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_OF(name) [MUSEUM_RULE_##name] = #name,

static bool choose_rule(const char *name)
{
    static const char *const names[] = {"", MUSEUM_RULES(NAME_OF)};

    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        if (strcmp(names[i], name == nullptr ? "" : name) == 0) {
            museum_lacking = (enum museum_rule)i;
            return true;
        }
    }
    fprintf(stderr, "gossip-museum: there is no rule %s; gossip/state/museum.h has them\n", name);
    return false;
}

bool museum_choose(int *argc, char **argv)
{
    const char *name = getenv("GOSSIP_MUSEUM");
    enum museum_exhibit exhibit;

    if (*argc > 2 && strcmp(argv[1], "--exhibit") == 0) {
        name = argv[2];
        *argc -= 2;
        for (int i = 1; i <= *argc; i++) /* The NULL at the end too. */
            argv[i] = argv[i + 2];
    }
    exhibit = name == nullptr ? MUSEUM_NONE : museum_find(name);
    if (exhibit == MUSEUM_EXHIBITS) {
        fprintf(stderr, "gossip-museum: there is no exhibit of that name; there are:\n");
        for (enum museum_exhibit i = MUSEUM_NONE; i < MUSEUM_EXHIBITS; i++)
            fprintf(stderr, "  %s\n", museum_name(i));
        return false;
    }
    museum_exhibit = exhibit;
    /* Nodes that this process starts, as experiments do, make the mistake too. */
    return setenv("GOSSIP_MUSEUM", museum_name(exhibit), 1) == 0 &&
           choose_rule(getenv("GOSSIP_MUSEUM_LACKS"));
}
