/*
 * Loads libmicrohttpd when a node starts. It brings nine libraries for TLS, which would take half
 * the time of every other verb. The functions that we use are defined here, and pass the call on.
 */
#ifndef CMD_API_MICROHTTPD_H
#define CMD_API_MICROHTTPD_H

/* Returns NULL, or why the library cannot be used. Any thread may call it, and again. */
const char *microhttpd_load(void);

#endif
