/*
 * Tokens in requests and answers, and what people read about a wrong one.
 */
#ifndef CMD_TOKEN_H
#define CMD_TOKEN_H

#include "cmd/base/text.h"
#include "gossip/format/token.h"

#include <stddef.h>
#include <stdint.h>

/* Adds a token to ret_text. Sorts entries. Leaves out authors whose ids have
 * the same first bytes. */
void token_write(const uint8_t cluster[GOSSIP_KEY_SIZE], struct token_entry *entries, size_t count,
                 struct text *ret_text);

/* Whether text can be a token; if not, it may be a dot. */
bool token_is(const char *text);

/* Reads a token; the caller clears *ret_token. INVALID (damaged, or not a token), FOREIGN (another
 * cluster or a newer version), NOMEM. On INVALID and FOREIGN, ret_explanation gets the reason. */
int token_read(const uint8_t cluster[GOSSIP_KEY_SIZE], const char *text, struct token *ret_token,
               struct text *ret_explanation);

#endif
