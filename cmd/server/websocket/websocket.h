/*
 * Where UDP does not pass, the same sealed datagrams travel over WebSockets, one in each message.
 *
 * This is a transport around that of UDP. Each connection has a made-up address (address.h). The
 * core sends to it as to any other, but knows its zone, and does not save it as a peer's address
 * (greet.c). port.h has the hub's side, and link.h the caller's.
 */
#ifndef CMD_WEBSOCKET_H
#define CMD_WEBSOCKET_H

#include "cmd/server/node/health/subject.h"
#include "cmd/server/websocket/host.h"
#include "gossip/base/explanation.h"

struct websocket;

/* Replaces *transport by one that wraps it, and that owns *ret_websocket. Takes listener over, also
 * after an error; -1: there is none. NOMEM. */
int websocket_open(int listener, struct gossip_transport **transport,
                   struct websocket **ret_websocket, struct explanation *explanation);

/* Calls url, which is lent and valid, after delay_ms. member is the key that is expected there, or
 * NULL; then url is called until it has answered, also if it was added before with a key. Returns
 * false if there are too many. */
bool websocket_add_url(struct websocket *websocket, const char *url, bool is_invited,
                       const uint8_t *member, uint64_t delay_ms);

/* Call this in each turn. If host is all zero, it calls the URLs for a guest. In
 * these three functions, websocket may be NULL. */
void websocket_run(struct websocket *websocket, struct websocket_host host);
int websocket_timeout_ms(const struct websocket *websocket);
const struct shown_websockets *websocket_shown(const struct websocket *websocket);

/* What its links know of refused passwords (proxy.h). */
struct logins *websocket_logins(struct websocket *websocket);

#endif
