/*
 * The request and the answer with which a connection of HTTP becomes a WebSocket (RFC 6455, 4).
 */
#ifndef CMD_UPGRADE_H
#define CMD_UPGRADE_H

#include "cmd/base/args/url.h"

constexpr int UPGRADE_NONCE_SIZE = 16;
constexpr int UPGRADE_TEXT_SIZE = 512; /* Room for what the functions below write. */
constexpr int UPGRADE_ACCEPT_SIZE = 29;

/* Writes a client's request, and what the answer must have. */
void upgrade_request(const struct url *url, const uint8_t nonce[UPGRADE_NONCE_SIZE],
                     char ret_text[UPGRADE_TEXT_SIZE], char ret_accept[UPGRADE_ACCEPT_SIZE]);

/* Writes the answer to the head of a request. Returns whether the connection is a WebSocket then.
 */
bool upgrade_answer(const char *head, char ret_text[UPGRADE_TEXT_SIZE]);

/* Returns whether the head of an answer opens the WebSocket. If not, it writes the reason, which
 * shows only the status of the answer. */
bool upgrade_is_granted(const char *head, const char *accept, char ret_reason[UPGRADE_TEXT_SIZE]);

#endif
