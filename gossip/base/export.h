/*
 * What the shared library exports: the functions of its public headers, and nothing else. All code
 * is compiled with hidden symbols, and this header is included first. So a function is exported by
 * declaring it in a public header. libgossip.map adds the version to the names.
 */
#ifndef GOSSIP_EXPORT_H
#define GOSSIP_EXPORT_H

#pragma GCC visibility push(default)
#include "gossip/directory.h"
#include "gossip/gossip.h"
#include "gossip/mailbox.h"
#include "gossip/membership.h"
#include "gossip/reader.h"
#include "gossip/renewal.h"
#include "gossip/retention.h"
#include "gossip/store.h"
#include "gossip/transport.h"
#include "gossip/values.h"
#include "gossip/vclock.h"
#include "gossip/view.h"
#pragma GCC visibility pop

#endif
