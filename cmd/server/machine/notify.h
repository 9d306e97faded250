/*
 * Tells systemd what the node does, by the protocol of sd_notify(3).
 */
#ifndef CMD_NOTIFY_H
#define CMD_NOTIFY_H

/* Sends a state such as "READY=1" to the socket in NOTIFY_SOCKET, if that is set. Returns false on
 * failure, see errno. */
bool notify_manager(const char *state);

#endif
