/* The protocol on the socket of an experiment by hand. A request is one line. An answer is an exit
 * code and two texts, for standard output and standard error. */
#include "cmd/verbs/lab/hand/hand_state.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "cmd/base/console/output.h"
#include "cmd/lab/base/allocate.h"

bool hand_send(int socket, const void *data, size_t size)
{
    const char *at = data;

    while (size > 0) {
        ssize_t count = send(socket, at, size, MSG_NOSIGNAL);

        if (count < 0 && errno == EINTR)
            continue;
        if (count <= 0)
            return false;
        at += count;
        size -= (size_t)count;
    }
    return true;
}

bool hand_send_answer(int socket, const struct hand_answer *answer)
{
    const char *out = room_text(&answer->out);
    const char *error = room_text(&answer->error);
    char head[64];
    int length = snprintf(head, sizeof(head), "%d %zu %zu\n", (int)answer->code, answer->out.size,
                          answer->error.size);

    return hand_send(socket, head, (size_t)length) && hand_send(socket, out, answer->out.size) &&
           hand_send(socket, error, answer->error.size);
}

bool hand_receive_answer(int socket, struct hand_answer *ret_answer)
{
    struct text all = {};
    char block[16384];
    size_t out = 0;
    size_t error = 0;
    int code = 0;
    const char *body;
    ssize_t count;
    bool is_whole;

    *ret_answer = (struct hand_answer){};
    while ((count = recv(socket, block, sizeof(block), 0)) != 0) {
        if (count < 0 && errno == EINTR)
            continue;
        if (count < 0)
            break;
        text_add_bytes(&all, block, (size_t)count);
    }
    body = strchr(room_text(&all), '\n');
    is_whole = body && sscanf(all.data, "%d %zu %zu", &code, &out, &error) == 3 &&
               all.size - (size_t)(body + 1 - all.data) == out + error;
    if (is_whole) {
        ret_answer->code = (enum exit_code)code;
        text_add_bytes(&ret_answer->out, body + 1, out);
        text_add_bytes(&ret_answer->error, body + 1 + out, error);
    }
    text_clear(&all);
    return is_whole;
}

enum exit_code hand_show(struct hand_answer *answer)
{
    enum exit_code code = EXIT_OK;

    if (answer->error.size > 0)
        fwrite(answer->error.data, 1, answer->error.size, stderr);
    text_clear(&answer->error);
    if (answer->out.size > 0)
        code = output_print(&answer->out);
    text_clear(&answer->out);
    return code == EXIT_OK ? answer->code : code;
}
