/*
 * The links between the nodes of a script, as its statements have left them. When a `for` ends, the
 * links are as if that statement had never been carried out.
 */
#ifndef GOSSIP_LAB_WIRING_H
#define GOSSIP_LAB_WIRING_H

#include "cmd/lab/sim/script/script.h"

/* At first all links are perfect. script is lent, and may grow. */
struct wiring *wiring_create(const struct script *script);
void wiring_destroy(struct wiring *wiring);

/* Takes in a deed about links, its ending, or a clone. */
void wiring_change(struct wiring *wiring, const struct deed *deed);

/* The part that node is in, from 1; 0: there is no partition. */
unsigned wiring_part(const struct wiring *wiring, unsigned node);

/* Whether a cut or the topology stops this direction. */
bool wiring_is_cut(const struct wiring *wiring, unsigned from, unsigned to);

/* Whether neither these nor a partition stop it. */
bool wiring_passes(const struct wiring *wiring, unsigned from, unsigned to);

/* What else the link does. Lent until the script grows. */
const struct script_link *wiring_link(const struct wiring *wiring, unsigned from, unsigned to);

/* Whether the last change has made a difference to this direction. */
bool wiring_has_changed(const struct wiring *wiring, unsigned from, unsigned to);

#endif
