#include "cmd/server/http/microhttpd.h"

#include <assert.h>
#include <dlfcn.h>
#include <microhttpd.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define LIBRARY "libmicrohttpd.so.12"

/* For each function: return (or nothing), its type, its name, parameters and arguments. We ask for
 * no information that needs further arguments. */
/* clang-format off */
#define CALLS(X) \
    X(return, enum MHD_Result, add_connection, \
      (struct MHD_Daemon *a, MHD_socket b, const struct sockaddr *c, socklen_t d), (a, b, c, d)) \
    X(return, enum MHD_Result, add_response_header, \
      (struct MHD_Response *a, const char *b, const char *c), (a, b, c)) \
    X(return, struct MHD_Response *, create_response_from_buffer, \
      (size_t a, void *b, enum MHD_ResponseMemoryMode c), (a, b, c)) \
    X(return, struct MHD_Response *, create_response_from_callback, \
      (uint64_t a, size_t b, MHD_ContentReaderCallback c, void *d, \
       MHD_ContentReaderFreeCallback e), (a, b, c, d, e)) \
    X(, void, destroy_response, (struct MHD_Response *a), (a)) \
    X(return, const union MHD_ConnectionInfo *, get_connection_info, \
      (struct MHD_Connection *a, enum MHD_ConnectionInfoType b, ...), (a, b)) \
    X(return, int, get_connection_values, \
      (struct MHD_Connection *a, enum MHD_ValueKind b, MHD_KeyValueIterator c, void *d), \
      (a, b, c, d)) \
    X(return, int, get_connection_values_n, \
      (struct MHD_Connection *a, enum MHD_ValueKind b, MHD_KeyValueIteratorN c, void *d), \
      (a, b, c, d)) \
    X(return, const union MHD_DaemonInfo *, get_daemon_info, \
      (struct MHD_Daemon *a, enum MHD_DaemonInfoType b, ...), (a, b)) \
    X(return, enum MHD_Result, get_timeout, \
      (struct MHD_Daemon *a, MHD_UNSIGNED_LONG_LONG *b), (a, b)) \
    X(return, const char *, lookup_connection_value, \
      (struct MHD_Connection *a, enum MHD_ValueKind b, const char *c), (a, b, c)) \
    X(return, enum MHD_Result, lookup_connection_value_n, \
      (struct MHD_Connection *a, enum MHD_ValueKind b, const char *c, size_t d, const char **e, \
       size_t *f), (a, b, c, d, e, f)) \
    X(return, enum MHD_Result, queue_response, \
      (struct MHD_Connection *a, unsigned b, struct MHD_Response *c), (a, b, c)) \
    X(, void, resume_connection, (struct MHD_Connection *a), (a)) \
    X(return, enum MHD_Result, run, (struct MHD_Daemon *a), (a)) \
    X(, void, stop_daemon, (struct MHD_Daemon *a), (a)) \
    X(, void, suspend_connection, (struct MHD_Connection *a), (a))

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types and names. */
#define FIELD(how, type, name, parameters, arguments) type (*name) parameters;
#define FIND(how, type, name, parameters, arguments) find(library, "MHD_" #name, (void *)&calls.name);
#define PASS(how, type, name, parameters, arguments) \
    type MHD_##name parameters { how calls.name arguments; }
/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

static struct {
    typeof(MHD_start_daemon_va) *start_daemon_va;
    typeof(MHD_set_connection_option) *set_connection_option;
    CALLS(FIELD)
} calls;

static char failure[256];

static void find(void *library, const char *name, void *ret_function)
{
    void *address = dlsym(library, name);

    if (!address)
        snprintf(failure, sizeof(failure), LIBRARY " has no function %s", name);
    memcpy(ret_function, (void *)&address, sizeof(address));
}

static void load(void)
{
    void *library = dlopen(LIBRARY, RTLD_NOW | RTLD_LOCAL);

    if (!library) {
        snprintf(failure, sizeof(failure), "%s", dlerror());
        return;
    }
    find(library, "MHD_start_daemon_va", (void *)&calls.start_daemon_va);
    find(library, "MHD_set_connection_option", (void *)&calls.set_connection_option);
    CALLS(FIND)
}

const char *microhttpd_load(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, load);
    return *failure ? failure : nullptr;
}

CALLS(PASS)

/* All other calls follow this one. */
struct MHD_Daemon *MHD_start_daemon(unsigned flags, uint16_t port, MHD_AcceptPolicyCallback apc,
                                    void *apc_cls, MHD_AccessHandlerCallback dh, void *dh_cls, ...)
{
    struct MHD_Daemon *daemon = nullptr;
    va_list options;

    va_start(options, dh_cls);
    if (!microhttpd_load())
        daemon = calls.start_daemon_va(flags, port, apc, apc_cls, dh, dh_cls, options);
    va_end(options);
    return daemon;
}

enum MHD_Result MHD_set_connection_option(struct MHD_Connection *connection,
                                          enum MHD_CONNECTION_OPTION option, ...)
{
    va_list rest;
    unsigned seconds;

    assert(option == MHD_CONNECTION_OPTION_TIMEOUT);
    va_start(rest, option);
    seconds = va_arg(rest, unsigned);
    va_end(rest);
    return calls.set_connection_option(connection, option, seconds);
}
