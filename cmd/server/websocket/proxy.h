/*
 * The proxy that the environment names, and how often we may try its password.
 *
 * Offices lock an account after a few failed logins, and a process cannot learn a new password. So
 * all links of a node share an allowance of refusals. Without the allowance they go on calling as
 * usual, but send no password, since another network may need none.
 */
#ifndef CMD_WEBSOCKET_PROXY_H
#define CMD_WEBSOCKET_PROXY_H

#include <stdint.h>

/* The usual name of the variable for a URL, such as https_proxy. */
const char *proxy_variable(const char *url);

/* Whether the environment names a proxy with a user for a URL, as libcurl reads it. */
bool proxy_has_user(const char *url);

/* What to say of that variable if no connection opens. */
const char *proxy_hint(const char *url);

/* All zero at first. */
struct logins {
    unsigned trying;      /* Calls that have the password now, */
    uint64_t tried_ms;    /* and when the last of them began. */
    unsigned refusals;    /* Since the start. */
    uint64_t refused_ms;  /* When the last one came. */
    uint64_t forgiven_ms; /* When the allowance is whole again. */
    /* A proxy may offer a scheme that fails with a password that Basic takes, such as NTLM without
     * a domain. So after a refusal by such a proxy, we change between the two. */
    bool uses_basic;
};

/* The allowance is three refusals, a minute apart, and it grows by one in a quarter of an hour. A
 * guest has one, since its user is there to mend the password. Both may try Basic at once. */
bool logins_may_try(const struct logins *logins, bool is_guest, uint64_t now_ms);

/* Whether a call must wait for those under way, or all would be refused at once. */
bool logins_must_wait(const struct logins *logins, uint64_t now_ms);
void logins_note_refusal(struct logins *logins, bool had_choice, uint64_t now_ms);

#endif
