#include "cmd/answers/health.h"

#include <inttypes.h>

#include "cmd/answers/revocations.h"
#include "cmd/base/colour.h"
#include "cmd/base/units.h"
#include "gossip/library/service.h"

enum { UNHEARD_PERIODS = 10, WARNINGS_SHOWN = 5 };

const char *health_word(enum gossip_progress progress)
{
    static const char *const words[PROGRESSES] = {"caught-up", "following", "behind", "stuck",
                                                  "budget",    "too-old",   "unheard"};

    return words[progress];
}

bool health_of(const struct view *view, size_t index, struct gossip_health *ret_health)
{
    *ret_health = (struct gossip_health){.size = sizeof(*ret_health)};
    return gossip_health(view->gossip, index, ret_health) == GOSSIP_OK;
}

struct gossip_health health_of_self(const struct view *view)
{
    struct gossip_health health;

    (void)health_of(view, gossip_peer_count(view->gossip), &health);
    return health;
}

bool health_is_outrunning(const struct view *view)
{
    return budget_is_outrun(view->gossip->node) && gossip_peer_count(view->gossip) > 0;
}

bool health_is_warning(const struct view *view, size_t index, const struct gossip_health *health)
{
    const struct gossip_node *node = view->gossip->node;

    if (health->progress != GOSSIP_PROGRESS_UNHEARD)
        return health->progress >= GOSSIP_PROGRESS_BEHIND;
    return view->transport && index < node->peers.count &&
           health->for_ms >= UNHEARD_PERIODS * (uint64_t)node->options.period_ms &&
           rights_expiry_ms(node->peers.items[index]->certificate.rights) == 0;
}

static const char *name_of(const struct view *view, size_t index)
{
    struct gossip_peer peer;

    return gossip_peer(view->gossip, index, &peer) == GOSSIP_OK ? peer.name : "this node";
}

const char *health_explain(const struct view *view, size_t index,
                           const struct gossip_health *health, struct text *ret_text)
{
    bool is_self = index == gossip_peer_count(view->gossip);

    if (health->progress == GOSSIP_PROGRESS_UNHEARD) {
        text_print(ret_text, "no node has heard it for %s",
                   units_write_roughly(health->for_ms).text);
        return "start it or mend the network; if it is gone, use `gossip remove`";
    }
    text_add(ret_text, "it lacks ");
    view_add_author(view, health->author, ret_text);
    text_print(ret_text, ":%" PRIu64 ", which %s has, and ", health->seq,
               name_of(view, health->holder));
    switch (health->progress) {
    case GOSSIP_PROGRESS_STUCK:
        text_print(ret_text, "has not advanced for %s", units_write_roughly(health->for_ms).text);
        return is_self ? "look whether large datagrams pass between the two, and at both disks"
                       : "run `gossip status` there";
    case GOSSIP_PROGRESS_BUDGET:
        text_add(ret_text, "takes that author's events no faster than a budget allows");
        return "write less, or raise --budget at all nodes";
    case GOSSIP_PROGRESS_TOO_OLD:
        text_add(ret_text, "its version cannot take a floor");
        return "upgrade it";
    default:
        text_print(ret_text, "has been catching up for %s",
                   units_write_roughly(health->for_ms).text);
        return "wait; if it lasts, the link is slower than the writers";
    }
}

size_t health_add_warnings(const struct view *view, size_t label_width, struct text *ret_text)
{
    size_t of_keys = revocations_add_warnings(view, label_width, ret_text);
    size_t count = 0;

    if (health_is_outrunning(view)) {
        colour_add(ret_text, view->colour, COLOUR_UNSURE, "warning", label_width);
        text_add(ret_text,
                 "this node writes more than the budget lets its peers take, so they fall "
                 "behind; write less, or raise --budget at all nodes\n");
    }
    for (size_t index = gossip_member_count(view->gossip); index-- > 0;) {
        struct gossip_health health;
        const char *next;

        if (!health_of(view, index, &health) || !health_is_warning(view, index, &health) ||
            ++count > WARNINGS_SHOWN)
            continue;
        colour_add(ret_text, view->colour, COLOUR_UNSURE, "warning", label_width);
        text_print(ret_text, "%s is %s: ", name_of(view, index),
                   health.progress == GOSSIP_PROGRESS_BUDGET ? "held by a budget"
                                                             : health_word(health.progress));
        next = health_explain(view, index, &health, ret_text);
        text_print(ret_text, "; %s\n", next);
    }
    if (count > WARNINGS_SHOWN) {
        colour_add(ret_text, view->colour, COLOUR_UNSURE, "warning", label_width);
        text_print(ret_text, "and %zu more; `gossip peers --json` has the progress of each\n",
                   count - WARNINGS_SHOWN);
    }
    return of_keys + count + health_is_outrunning(view);
}
