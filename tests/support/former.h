/*
 * Makes up the history of a fleet whose members have all gone. Twenty run at a time. Each is
 * invited, writes a put that names all before it, later a small event, and is then removed. Every
 * tenth put has its own key, and the others have the key "last".
 */
#ifndef GOSSIP_TESTS_FORMER_H
#define GOSSIP_TESTS_FORMER_H

#include "gossip/base/crypto.h"
#include "gossip/gossip.h"

/* Writes it as an archive. The last event is 40 days old. Aborts at an error. */
void former_write(const struct gossip_cluster *cluster, size_t count, gossip_archive_write *write,
                  void *context);

#endif
