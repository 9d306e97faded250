#include "cmd/verbs/parts/publish_lines.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/api/api.h"
#include "gossip/base/typed.h"

/* The node keeps a copy of the cursor for each line that waits: so many bytes in one request. */
constexpr int CURSORS_MAX = 4 << 20;

struct lines {
    const char *directory;
    const struct ask *question; /* What the options ask for. */
    char *data; /* Input that is not published yet; has room for API_BODY_MAX bytes. */
    size_t size;
    bool begun;       /* We have checked the start of the input for a byte-order mark. */
    bool ended;       /* The end of the input was reached. */
    uint64_t written; /* The number of lines written. */
    struct output output;
};

/* Reads more input: waits for the first part, then takes what is there. */
static enum exit_code read_more(struct lines *lines)
{
    struct pollfd ready = {.fd = STDIN_FILENO, .events = POLLIN};
    bool first = true;

    while (lines->size < API_BODY_MAX && (first || poll(&ready, 1, 0) > 0)) {
        ssize_t count = read(STDIN_FILENO, lines->data + lines->size, API_BODY_MAX - lines->size);

        if (count < 0 && errno == EINTR)
            continue;
        if (count < 0 && errno == EAGAIN && poll(&ready, 1, -1) >= 0)
            continue;
        if (count < 0) {
            complain("publish: cannot read standard input: %s; the first %" PRIu64
                     " lines were written, and nothing after them",
                     strerror(errno), lines->written);
            return EXIT_INPUT_OUTPUT;
        }
        lines->ended = count == 0;
        lines->size += (size_t)count;
        first = false;
        if (lines->ended)
            break;
    }
    return EXIT_OK;
}

/* Returns how many lines go into the next request; *ret_size is their size. At the end of the
 * input, a last line without a newline counts too. */
static size_t next_lines(const struct lines *lines, size_t *ret_size)
{
    size_t cursor_size = lines->question->seen ? strlen(lines->question->seen) : 0;
    size_t count = 0;
    size_t size = 0;

    while (count < API_LINES_MAX && count * cursor_size < CURSORS_MAX && size < lines->size) {
        const char *stop = memchr(lines->data + size, '\n', lines->size - size);
        size_t end = stop ? (size_t)(stop - lines->data) + 1 : lines->size;

        if ((!stop && !lines->ended) || (count > 0 && cursor_size + end > API_BODY_MAX))
            break;
        size = end;
        count++;
    }
    *ret_size = size;
    return count;
}

/* Removes a byte-order mark. Fails on UTF-16, because we cannot find its lines. */
static enum exit_code begin(struct lines *lines)
{
    size_t mark = typed_mark_size(lines->data, lines->size);

    if (typed_has_utf16_mark(lines->data, lines->size)) {
        complain(
            "publish: standard input is UTF-16; give it as UTF-8, as `iconv -f UTF-16 -t UTF-8` "
            "makes it; nothing was written");
        return EXIT_NO;
    }
    lines->size -= mark;
    memmove(lines->data, lines->data + mark, lines->size);
    lines->begun = mark > 0;
    return EXIT_OK;
}

/* Removes the carriage return of each CR LF. Returns the new size. */
static size_t drop_returns(char *data, size_t size)
{
    size_t left = 0;

    for (size_t i = 0; i < size; i++)
        if (data[i] != '\r' || i + 1 == size || data[i + 1] != '\n')
            data[left++] = data[i];
    return left;
}

static bool is_error(const char *line)
{
    return strncmp(line, "{\"error\":", 9) == 0;
}

/* Such an error names the event. In a string the quotes would be escaped. */
static bool is_unconfirmed(const char *line, size_t size)
{
    return memmem(line, size - 1, ",\"dot\":\"", 8) != nullptr;
}

/* Prints why a line was not written, and whether the lines before and after it were. */
static void complain_of_line(uint64_t number, const struct text *message, uint64_t after,
                             bool is_known)
{
    struct text others = {};

    if (number == 1)
        text_add(&others, "no line before it");
    else
        text_print(&others, "the %" PRIu64 " before it were written", number - 1);
    if (after > 0)
        text_print(&others, ", and %" PRIu64 " after it", after);
    else
        text_add(&others,
                 is_known ? ", and none after it" : ", and those after it may or may not be");
    complain("publish: line %" PRIu64 ": %s; %s", number,
             message->failed ? "no memory to say why" : message->data,
             others.failed ? "look with `gossip log`" : others.data);
    text_clear(&others);
}

/* Prints the dots in an answer. If lines were not written, prints why the first of them was not. */
static enum exit_code take_answer(struct lines *lines, const struct text *answer,
                                  enum exit_code code)
{
    struct text message = {};
    uint64_t number = lines->written;
    uint64_t failed = 0;
    uint64_t after = 0; /* Lines written after the first failed one. */
    enum exit_code printed = EXIT_OK;
    size_t size;

    for (const char *line = answer->data; line && *line && printed == EXIT_OK; line += size) {
        size = strcspn(line, "\n") + 1;
        number++;
        if (!is_error(line)) {
            printed = output_write(&lines->output, line, size);
            lines->written += failed == 0;
            after += failed != 0;
        } else if (failed != 0) {
            after += is_unconfirmed(line, size);
        } else {
            failed = number;
            if (!json_read_error(line, size - 1, &message))
                text_add(&message, "the node did not say why");
        }
    }
    if (failed != 0)
        complain_of_line(failed, &message, after, code != EXIT_INPUT_OUTPUT);
    text_clear(&message);
    return code != EXIT_OK ? code : printed;
}

/* Publishes the first count lines, which have size bytes. */
static enum exit_code publish_some(struct lines *lines, size_t count, size_t size)
{
    struct text unsure = {};
    struct text answer = {};
    enum exit_code code;

    text_print(&unsure,
               "lines up to %" PRIu64 " were written, and the %zu after them may or may not be: "
               "look with `gossip log` before publishing them again",
               lines->written, count);
    code = ask(
        &(struct ask){.method = "POST",
                      .path = "/v1/events",
                      .arguments = {{"lines", "1"}},
                      .body = lines->data,
                      .size = size,
                      .seen = lines->question->seen,
                      .plain = lines->question->plain,
                      .received_by = lines->question->received_by,
                      .retry_ms = lines->question->received_by > 0 ? lines->question->retry_ms : 0,
                      .answer = &answer,
                      .whole = true,
                      .quiet = lines->written > 0,
                      .writes = true,
                      .unsure = unsure.failed ? nullptr : unsure.data},
        lines->directory);
    if (code == EXIT_NO_NODE && answer.size == 0 && lines->written > 0)
        complain("publish: no node is running on %s any more; the first %" PRIu64
                 " lines were written, and nothing after them",
                 lines->directory, lines->written);
    code = take_answer(lines, &answer, code);
    text_clear(&unsure);
    text_clear(&answer);
    if (code != EXIT_OK || !lines->output.closed)
        return code;
    complain("publish: nobody reads the dots any more; the first %" PRIu64
             " lines were written, and nothing after them",
             lines->written);
    return EXIT_NO;
}

/* A request with many lines cannot be repeated, since some may be written. So wait beforehand. */
static enum exit_code wait_for_seen(const char *directory, const struct ask *question)
{
    struct ask waiting = {.method = "GET",
                          .path = "/v1/wait",
                          .body = question->seen,
                          .size = strlen(question->seen),
                          .patience_ms = (int)question->retry_ms + 60000,
                          .drops_answer = true};

    ask_add_timeout(&waiting, question->retry_ms);
    return ask(&waiting, directory);
}

enum exit_code publish_lines(const char *directory, const struct ask *question)
{
    const char *seen = question->seen;
    struct lines lines = {
        .directory = directory, .question = question, .data = malloc(API_BODY_MAX)};
    enum exit_code code = EXIT_OK;

    if (!lines.data)
        return complain_of_memory("publish: no memory for the lines");
    if (seen && seen[strspn(seen, "\r\n")]) /* An empty one is refused with the first line. */
        code = wait_for_seen(directory, question);
    while (code == EXIT_OK && !(lines.ended && lines.size == 0)) {
        size_t size;
        size_t count;

        if (!lines.begun && (code = begin(&lines)) != EXIT_OK)
            break;
        count = next_lines(&lines, &size);
        if (count > 0) {
            lines.begun = true;
            code = publish_some(&lines, count, drop_returns(lines.data, size));
            lines.size -= size;
            memmove(lines.data, lines.data + size, lines.size);
        } else if (lines.size > GOSSIP_PAYLOAD_MAX + 1) { /* One byte more, as it may be a CR. */
            complain("publish: line %" PRIu64 " is larger than %d bytes, which no node publishes "
                     "at once; the lines before it were written, and none after it",
                     lines.written + 1, GOSSIP_PAYLOAD_MAX);
            code = EXIT_NO;
        } else {
            code = read_more(&lines);
        }
    }
    free(lines.data);
    return code;
}
