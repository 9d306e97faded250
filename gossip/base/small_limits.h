/*
 * Small runs never reach the end of a batch, a page or a counter. So a build for tests can shrink
 * them (-Dsmall_limits=true). Such a build meets only its own kind, so messages may rely on these
 * constants. Stores may not: each build must read what the other has stored.
 */
#ifndef GOSSIP_SMALL_LIMITS_H
#define GOSSIP_SMALL_LIMITS_H

#ifdef GOSSIP_SMALL_LIMITS
#define SHIPPED_OR_SMALL(shipped, small) (small)
#else
#define SHIPPED_OR_SMALL(shipped, small) (shipped)
#endif

#endif
