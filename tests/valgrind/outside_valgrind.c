/* The program that computes. See outside_valgrind.h. */
#include "tests/valgrind/outside_valgrind.h"

#include <err.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static int compute(enum curve_call call, const uint8_t *in, size_t size, uint8_t *out)
{
    switch (call) {
    case CURVE_KEY_PAIR:
        return crypto_sign_seed_keypair(out, out + 32, in);
    case CURVE_IS_VALID:
        return crypto_core_ed25519_is_valid_point(in);
    case CURVE_SIGN:
        return crypto_sign_detached(out, nullptr, in + 64, size - 64, in);
    case CURVE_VERIFY:
        return crypto_sign_verify_detached(in, in + 96, size - 96, in + 64);
    case CURVE_CONVERT:
        return crypto_sign_ed25519_pk_to_curve25519(out, in);
    case CURVE_MULTIPLY:
        return crypto_scalarmult_curve25519(out, in, in + 32);
    }
    errx(EXIT_FAILURE, "no call has the number %d", (int)call);
}

static void serve(int socket)
{
    uint8_t call[CURVE_MESSAGE_MAX];
    ssize_t size;

    while ((size = recv(socket, call, sizeof(call), 0)) > 0) {
        uint8_t answer[1 + 32 + 64] = {};

        answer[0] = (uint8_t)compute(call[0], call + 1, (size_t)size - 1, answer + 1);
        if (send(socket, answer, sizeof(answer), MSG_NOSIGNAL) < 0)
            break;
    }
    close(socket);
}

int main(int argc, char **argv)
{
    int sockets[2];
    int status;
    pid_t child;

    if (argc < 3 || sodium_init() < 0)
        errx(2, "usage: outside-valgrind LIBRARY valgrind ... PROGRAM");
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) < 0)
        err(EXIT_FAILURE, "socketpair");
    child = fork();
    if (child < 0)
        err(EXIT_FAILURE, "fork");
    if (child == 0) {
        if (dup2(sockets[1], CURVE_SOCKET) >= 0 && setenv("LD_PRELOAD", argv[1], 1) == 0)
            execvp(argv[2], argv + 2);
        err(EXIT_FAILURE, "%s", argv[2]);
    }
    close(sockets[1]);
    serve(sockets[0]);
    if (waitpid(child, &status, 0) < 0)
        err(EXIT_FAILURE, "waitpid");
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
