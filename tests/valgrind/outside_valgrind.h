/*
 * Under valgrind most of the time would go to libsodium's curves, which are not what is tested. So
 *
 *     outside-valgrind LIBRARY valgrind ... PROGRAM
 *
 * computes them for PROGRAM at full speed. LIBRARY is preloaded, and sends each call over a socket.
 * valgrind checks every byte that is sent or received, so a wrong argument is still found.
 */
#ifndef GOSSIP_TESTS_OUTSIDE_VALGRIND_H
#define GOSSIP_TESTS_OUTSIDE_VALGRIND_H

/* A call is one message: its number in a byte, and the inputs. The answer is the result in a byte,
 * and the outputs. */
enum curve_call {
    CURVE_KEY_PAIR, /* seed: key, secret */
    CURVE_IS_VALID, /* point */
    CURVE_SIGN,     /* secret, data: signature */
    CURVE_VERIFY,   /* signature, key, data */
    CURVE_CONVERT,  /* key: point */
    CURVE_MULTIPLY, /* scalar, point: point */
};

constexpr int CURVE_SOCKET = 200;
constexpr int CURVE_MESSAGE_MAX = 4096;

#endif
