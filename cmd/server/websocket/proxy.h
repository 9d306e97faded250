/*
 * The proxy that the environment names, and how often we may try its password.
 *
 * Offices lock an account after a few failed logins, and a process cannot learn a new password. So
 * all links of a node share an allowance of refusals. Without the allowance they go on calling as
 * usual, but send no password, since another network may need none.
 */
#ifndef CMD_WEBSOCKET_PROXY_H
#define CMD_WEBSOCKET_PROXY_H

#include <stdbool.h>
#include <stdint.h>

/* The usual name of the variable for a URL, such as https_proxy. */
const char *proxy_variable(const char *url);

/* Whether the environment names a proxy with a user for a URL, as libcurl reads it. */
bool proxy_has_user(const char *url);

/* What to say of that variable if no connection opens. */
const char *proxy_hint(const char *url);

/* All zero at first. */
struct logins {
    bool is_trying; /* A call has the password. Others wait, or all would be refused at once. */
    uint64_t refused_ms;  /* When it was last refused; 0: never. */
    uint64_t forgiven_ms; /* When the allowance is whole again. */
};

/* The allowance is three refusals, a minute apart, and it grows by one in a quarter of an hour. */
bool logins_may_try(const struct logins *logins, uint64_t now_ms);
void logins_note_refusal(struct logins *logins, uint64_t now_ms);

#endif
