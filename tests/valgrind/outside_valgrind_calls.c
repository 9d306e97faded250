/* The library that is preloaded. See outside_valgrind.h. */
#include "tests/valgrind/outside_valgrind.h"

#include <dlfcn.h>
#include <err.h>
#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name)       (__extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name))
#define PART(data, size) ((struct iovec){(void *)(uintptr_t)(data), (size_t)(size)})
#define NOTHING          PART(NULL, 0)

/* Children of the program compute by themselves: they would take each other's answers. */
static bool is_served(unsigned long long size)
{
    struct ucred server;
    socklen_t length = sizeof(server);

    return size < CURVE_MESSAGE_MAX / 2 &&
           getsockopt(CURVE_SOCKET, SOL_SOCKET, SO_PEERCRED, &server, &length) == 0 &&
           server.pid == getppid();
}

static int ask(uint8_t call, struct iovec in1, struct iovec in2, struct iovec in3,
               struct iovec out1, struct iovec out2)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    int8_t result = 0;
    const struct iovec in[] = {{&call, 1}, in1, in2, in3};
    const struct iovec out[] = {{&result, 1}, out1, out2};

    pthread_mutex_lock(&mutex);
    if (TEMP_FAILURE_RETRY(writev(CURVE_SOCKET, in, 4)) <= 0 ||
        TEMP_FAILURE_RETRY(readv(CURVE_SOCKET, out, 3)) <= 0)
        err(EXIT_FAILURE, "outside-valgrind does not answer");
    pthread_mutex_unlock(&mutex);
    return result;
}

int crypto_sign_seed_keypair(uint8_t *key, uint8_t *secret, const uint8_t *seed)
{
    if (!is_served(0))
        return REAL(crypto_sign_seed_keypair)(key, secret, seed);
    return ask(CURVE_KEY_PAIR, PART(seed, 32), NOTHING, NOTHING, PART(key, 32), PART(secret, 64));
}

int crypto_core_ed25519_is_valid_point(const uint8_t *point)
{
    if (!is_served(0))
        return REAL(crypto_core_ed25519_is_valid_point)(point);
    return ask(CURVE_IS_VALID, PART(point, 32), NOTHING, NOTHING, NOTHING, NOTHING);
}

int crypto_sign_detached(uint8_t *signature, unsigned long long *ret_size, const uint8_t *data,
                         unsigned long long size, const uint8_t *secret)
{
    if (!is_served(size) || ret_size != NULL)
        return REAL(crypto_sign_detached)(signature, ret_size, data, size, secret);
    return ask(CURVE_SIGN, PART(secret, 64), PART(data, size), NOTHING, PART(signature, 64),
               NOTHING);
}

int crypto_sign_verify_detached(const uint8_t *signature, const uint8_t *data,
                                unsigned long long size, const uint8_t *key)
{
    if (!is_served(size))
        return REAL(crypto_sign_verify_detached)(signature, data, size, key);
    return ask(CURVE_VERIFY, PART(signature, 64), PART(key, 32), PART(data, size), NOTHING,
               NOTHING);
}

int crypto_sign_ed25519_pk_to_curve25519(uint8_t *point, const uint8_t *key)
{
    if (!is_served(0))
        return REAL(crypto_sign_ed25519_pk_to_curve25519)(point, key);
    return ask(CURVE_CONVERT, PART(key, 32), NOTHING, NOTHING, PART(point, 32), NOTHING);
}

int crypto_scalarmult_curve25519(uint8_t *product, const uint8_t *scalar, const uint8_t *point)
{
    if (!is_served(0))
        return REAL(crypto_scalarmult_curve25519)(product, scalar, point);
    return ask(CURVE_MULTIPLY, PART(scalar, 32), PART(point, 32), NOTHING, PART(product, 32),
               NOTHING);
}
