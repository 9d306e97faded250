#include "cmd/verbs/follow/watch_follow.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cmd/base/args/service.h"
#include "cmd/base/colour.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/console/signals.h"
#include "cmd/base/directory.h"
#include "cmd/base/now.h"
#include "cmd/base/text.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/api/api.h"
#include "cmd/verbs/client/client.h"
#include "cmd/verbs/client/cursor_file.h"
#include "cmd/verbs/client/remote.h"
#include "cmd/verbs/common/ask.h"

constexpr int BLOCK_SIZE = 65536;
/* PIPE_BUF: if poll() says that a pipe is writable, it takes so many bytes without blocking. */
constexpr int PIPE_ROOM = 4096;
constexpr int SAVE_MS = 200; /* The time between two writes of the cursor file. */
/* With --confirm: stop reading events if so many shown ones are not confirmed. */
constexpr int AHEAD_MAX = 1000;
/* A confirmation may repeat its event. Endless input without a line is refused. */
constexpr int CONFIRMATION_MAX = 16 << 20;
/* A node that starts in the directory wakes us. One behind a proxy's socket does not. */
constexpr int SOCKET_RETRY_MS = 1000;
constexpr int CURSOR_SHOWN_MAX = 256; /* Errors do not show a longer cursor. */

#define NOW "now"

/* ---- Waiting, and the cursor. ---- */

static void end(struct watch *watch, enum exit_code code)
{
    watch->ended = true;
    watch->code = code;
}

static void end_without_memory(struct watch *watch)
{
    end(watch, complain_of_memory("no memory to watch with"));
}

static bool awaits_reader(const struct watch *watch)
{
    return watch->confirms || watch->follows_pipe;
}

/* Keeps the cursor of an event that will be shown next, until it is confirmed. */
static void expect_confirmation(struct watch *watch, const char *cursor, size_t size,
                                size_t line_size)
{
    struct text *lines = &watch->unconfirmed;

    if (!awaits_reader(watch))
        return;
    if (watch->unconfirmed_start > lines->size / 2) {
        lines->size -= watch->unconfirmed_start;
        memmove(lines->data, lines->data + watch->unconfirmed_start, lines->size);
        watch->unconfirmed_start = 0;
    }
    watch->lined_up += line_size;
    text_print(lines, "%" PRIu64 " %.*s\n", watch->lined_up, (int)size, cursor);
    if (lines->failed)
        end_without_memory(watch);
    else
        watch->unconfirmed_count++;
}

/* Marks the oldest unconfirmed event as confirmed. Returns false if there is none. */
static bool confirm_next(struct watch *watch)
{
    const char *cursor;
    size_t size;

    if (watch->unconfirmed_count == 0)
        return false;
    cursor = strchr(watch->unconfirmed.data + watch->unconfirmed_start, ' ') + 1;
    size = strcspn(cursor, "\n");
    watch->unconfirmed_start = (size_t)(cursor - watch->unconfirmed.data) + size + 1;
    watch->confirmed.size = 0;
    if (--watch->unconfirmed_count == 0 && watch->cursor.size > 0)
        text_add(&watch->confirmed, watch->cursor.data); /* A line "passed" may have moved it. */
    else
        text_add_bytes(&watch->confirmed, cursor, size);
    watch->is_unsaved = true;
    return true;
}

/* Confirms the events whose lines have left the pipe. Lines of other writers only delay that. */
static void confirm_taken(struct watch *watch)
{
    size_t unread = watch->follows_pipe ? output_unread() : SIZE_MAX;

    if (unread == SIZE_MAX)
        return;
    while (watch->unconfirmed_count > 0 &&
           strtoull(watch->unconfirmed.data + watch->unconfirmed_start, nullptr, 10) + unread <=
               watch->printed)
        confirm_next(watch);
    if (watch->confirmed.failed)
        end_without_memory(watch);
}

static void save(struct watch *watch)
{
    const struct text *cursor = awaits_reader(watch) ? &watch->confirmed : &watch->cursor;
    enum exit_code code = EXIT_OK;

    confirm_taken(watch);
    if (watch->is_unsaved && watch->file && !cursor->failed)
        code = cursor_file_write(watch->file, cursor->data);
    if (watch->is_unsaved || watch->unconfirmed_count > 0)
        watch->saved_ms = now_ms();
    watch->is_unsaved = false;
    if (code != EXIT_OK)
        end(watch, code);
}

/* How long until we must save the cursor; -1: nothing to save. */
static int save_timeout_ms(const struct watch *watch)
{
    if (!(watch->is_unsaved && watch->file) &&
        !(watch->follows_pipe && watch->unconfirmed_count > 0))
        return -1;
    return timeout_until(watch->saved_ms + SAVE_MS);
}

/* Each line on standard input confirms the next event. */
static void take_confirmations(struct watch *watch, const char *data, size_t size)
{
    const char *end_of_data = data + size;

    watch->heard += size;
    while ((data = memchr(data, '\n', (size_t)(end_of_data - data))) != nullptr) {
        data++;
        watch->heard = (size_t)(end_of_data - data);
        if (confirm_next(watch))
            continue;
        complain("standard input confirms more events than were shown; the reader must write one "
                 "line there for each event, and nothing else");
        watch->is_deaf = true;
        end(watch, EXIT_NO);
        return;
    }
    if (watch->heard > CONFIRMATION_MAX) {
        complain("standard input has more than 16 MiB without the end of a line; the reader must "
                 "write one line there for each event");
        watch->is_deaf = true;
        end(watch, EXIT_NO);
    } else if (watch->confirmed.failed) {
        end_without_memory(watch);
    }
}

static void hear_consumer(struct watch *watch)
{
    char data[PIPE_ROOM];
    ssize_t count = read(STDIN_FILENO, data, sizeof(data));

    if (count > 0) {
        watch->has_heard = true;
        take_confirmations(watch, data, (size_t)count);
    } else if (count == 0 || (errno != EINTR && errno != EAGAIN)) {
        watch->is_deaf = true;
    }
}

/* Nobody can confirm events any more, so stop showing them. */
static void end_deaf(struct watch *watch)
{
    if (!watch->has_heard)
        complain("standard input has ended before it has confirmed anything; with --confirm, the "
                 "reader writes a line there for each event that it has processed");
    end(watch, watch->has_heard ? EXIT_OK : EXIT_NO);
}

/* Waits once, but not longer than until the next save. Returns whether descriptor is ready. */
static bool wait_once(struct watch *watch, int descriptor, short events)
{
    struct pollfd waits[] = {
        {.fd = descriptor, .events = events},
        {.fd = watch->signals, .events = POLLIN},
        /* With no events asked for, poll() reports only that the reader has gone. */
        {.fd = STDOUT_FILENO},
        {.fd = watch->confirms ? STDIN_FILENO : -1, .events = POLLIN},
    };
    int timeout_ms =
        watch->pause_until_ms != 0 ? timeout_until(watch->pause_until_ms) : save_timeout_ms(watch);
    int count = poll(waits, sizeof(waits) / sizeof(waits[0]), timeout_ms);

    if (count < 0 && errno != EINTR)
        end(watch, complain_of_system("cannot wait for events on", watch->directory.path,
                                      "close something and try again"));
    if (count == 0)
        save(watch);
    if (count <= 0)
        return false;
    watch->signalled = waits[1].revents != 0;
    if (watch->signalled || (waits[2].revents & (POLLERR | POLLHUP)) != 0) {
        end(watch, EXIT_OK);
        return false;
    }
    if (waits[3].revents != 0) {
        hear_consumer(watch);
        if (watch->is_deaf && !watch->ended)
            end_deaf(watch);
        if (save_timeout_ms(watch) == 0)
            save(watch);
    }
    return !watch->ended && waits[0].revents != 0;
}

/* Waits until descriptor is ready. Returns false if the watch has ended. */
static bool wait_ready(struct watch *watch, int descriptor, short events)
{
    while (!watch->ended)
        if (wait_once(watch, descriptor, events))
            return true;
    return false;
}

/* Waits while the reader is too far behind. */
static void wait_for_consumer(struct watch *watch)
{
    while (!watch->ended && watch->confirms && watch->unconfirmed_count >= AHEAD_MAX)
        wait_once(watch, -1, 0);
}

/* Call this when no more events will be shown. Waits for the reader's last confirmations. After a
 * signal, takes only those that are there already. */
static void hear_last(struct watch *watch)
{
    int nowhere;

    if (!watch->confirms)
        return;
    /* Close our end of the pipe, so that the reader sees the end and ends too. */
    nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (nowhere >= 0) {
        dup2(nowhere, STDOUT_FILENO);
        close(nowhere);
    }
    while (!watch->is_deaf && watch->unconfirmed_count > 0) {
        struct pollfd waits[] = {
            {.fd = STDIN_FILENO, .events = POLLIN},
            {.fd = watch->signalled ? -1 : watch->signals, .events = POLLIN},
        };
        int count = poll(waits, 2, watch->signalled ? 0 : save_timeout_ms(watch));

        if ((count < 0 && errno != EINTR) || (count == 0 && watch->signalled))
            return;
        watch->signalled = watch->signalled || (count > 0 && waits[1].revents != 0);
        if (count > 0 && waits[0].revents != 0)
            hear_consumer(watch);
        if (save_timeout_ms(watch) == 0)
            save(watch);
    }
}

/* The same for a pipe: waits until the reader has emptied it or has gone. No poll() tells the
 * former. */
static void await_pipe(struct watch *watch)
{
    struct pollfd waits[] = {{.fd = STDOUT_FILENO}, {.fd = watch->signals, .events = POLLIN}};
    int ms = 0;

    while (watch->follows_pipe && watch->unconfirmed_count > 0 &&
           watch->printed == watch->lined_up && !watch->signalled && poll(waits, 2, ms) <= 0) {
        confirm_taken(watch);
        if (save_timeout_ms(watch) == 0)
            save(watch);
        ms = ms < SAVE_MS ? ms + 1 : ms;
    }
}

static bool await_node(void *context)
{
    struct watch *watch = context;

    return wait_ready(watch, watch->client.socket, POLLIN);
}

/* ---- Output. ---- */

/* Writes to standard output, but still reacts to signals while it waits. */
static void print(struct watch *watch, const char *data, size_t size)
{
    while (size > 0 && wait_ready(watch, STDOUT_FILENO, POLLOUT)) {
        ssize_t count = write(STDOUT_FILENO, data, size < PIPE_ROOM ? size : PIPE_ROOM);

        if (count >= 0) {
            data += count;
            watch->printed += (uint64_t)count;
            size -= (size_t)count;
        } else if (errno == EPIPE) {
            end(watch, EXIT_OK);
        } else if (errno != EINTR && errno != EAGAIN) {
            complain_of_system("cannot write to", "standard output", "check where it goes");
            end(watch, EXIT_INPUT_OUTPUT);
        }
    }
}

static void set_cursor(struct watch *watch, const char *cursor, size_t size)
{
    watch->cursor.size = 0;
    text_add_bytes(&watch->cursor, cursor, size);
    if (watch->cursor.failed)
        end_without_memory(watch);
    else if (!awaits_reader(watch))
        watch->is_unsaved = true;
}

/* Prints whole lines, size bytes, without the cursor at the start of each. Returns
 * the number of lines. */
static uint64_t print_text(struct watch *watch, const char *data, size_t size)
{
    struct text lines = {};
    const char *cursor = nullptr;
    size_t cursor_size = 0;
    uint64_t count = 0;

    while (size > 0) {
        const char *newline = memchr(data, '\n', size);
        const char *space = newline ? memchr(data, ' ', (size_t)(newline - data)) : nullptr;

        if (!space) {
            complain("the node on %s does not answer as a node of this version does",
                     watch->directory.path);
            end(watch, EXIT_INPUT_OUTPUT);
            break;
        }
        cursor = data;
        cursor_size = (size_t)(space - data);
        text_add_bytes(&lines, space + 1, (size_t)(newline - space));
        expect_confirmation(watch, cursor, cursor_size, (size_t)(newline - space));
        size -= (size_t)(newline + 1 - data);
        data = newline + 1;
        count++;
    }
    if (lines.failed)
        end_without_memory(watch);
    print(watch, lines.data, lines.failed ? 0 : lines.size);
    text_clear(&lines);
    if (!watch->ended && cursor)
        set_cursor(watch, cursor, cursor_size);
    return count;
}

/* The same for JSON, where the cursor is a field and stays. */
static uint64_t print_json(struct watch *watch, const char *data, size_t size)
{
    struct text cursor = {};
    bool is_read = true;
    uint64_t count = 0;

    for (const char *line = data, *next; line < data + size; line = next, count++) {
        next = (const char *)memchr(line, '\n', (size_t)(data + size - line)) + 1;
        if (next < data + size && !awaits_reader(watch))
            continue; /* Then we need only the last cursor. */
        cursor.size = 0;
        is_read = is_read && json_read_cursor(line, (size_t)(next - line), &cursor);
        if (is_read && !cursor.failed)
            expect_confirmation(watch, cursor.data, cursor.size, (size_t)(next - line));
    }
    if (!watch->ended)
        print(watch, data, size);
    if (!watch->ended && is_read && !cursor.failed) {
        set_cursor(watch, cursor.data, cursor.size);
    } else if (!watch->ended) {
        complain("the node on %s does not answer as a node of this version does",
                 watch->directory.path);
        end(watch, EXIT_INPUT_OUTPUT);
    }
    text_clear(&cursor);
    return count;
}

/* Runs the command for each line of JSON, and saves the cursor after each success. */
static uint64_t run_commands(struct watch *watch, const char *data, size_t size)
{
    uint64_t count = 0;

    for (const char *line = data, *next; line < data + size && !watch->ended; line = next) {
        struct text cursor = {};
        enum exit_code code;
        bool is_done;

        next = (const char *)memchr(line, '\n', (size_t)(data + size - line)) + 1;
        code =
            watch_command_run(&watch->program, watch->file, line, (size_t)(next - line), &is_done);
        if (is_done && json_read_cursor(line, (size_t)(next - line), &cursor) && !cursor.failed)
            set_cursor(watch, cursor.data, cursor.size);
        else if (is_done)
            end_without_memory(watch);
        text_clear(&cursor);
        save(watch);
        count += is_done;
        if (!watch->ended && (code != EXIT_OK || watch->program.is_interrupted))
            end(watch, code);
    }
    return count;
}

/* The file follows a line "passed" only if all events before it are confirmed. */
static void pass(struct watch *watch, const char *cursor)
{
    set_cursor(watch, cursor, strcspn(cursor, "\""));
    if (!awaits_reader(watch) || watch->unconfirmed_count > 0 || watch->ended)
        return;
    watch->confirmed.size = 0;
    text_add(&watch->confirmed, watch->cursor.data);
    watch->is_unsaved = !watch->confirmed.failed;
}

/* Returns how many events these whole lines have. */
static uint64_t show_lines(struct watch *watch, const char *data, size_t size)
{
    const char *end_of_data = data + size;
    uint64_t count = 0;

    while (data < end_of_data && !watch->ended) {
        const char *next = data;

        while (next < end_of_data && strncmp(next, API_PASSED, strlen(API_PASSED)) != 0)
            next = (const char *)memchr(next, '\n', (size_t)(end_of_data - next)) + 1;
        if (next == data) {
            pass(watch, data + strlen(API_PASSED));
            next = (const char *)memchr(data, '\n', (size_t)(end_of_data - data)) + 1;
        } else if (watch->program.words) {
            count += run_commands(watch, data, (size_t)(next - data));
        } else {
            count += (watch->json ? print_json : print_text)(watch, data, (size_t)(next - data));
        }
        data = next;
    }
    return count;
}

/* Returns the size of these whole lines without a last one that says "pruned". */
static size_t take_last_line(struct watch *watch, size_t size)
{
    const char *newline = memrchr(watch->line.data, '\n', size - 1);
    size_t start = newline ? (size_t)(newline + 1 - watch->line.data) : 0;

    watch->is_overtaken =
        strncmp(watch->line.data + start, API_OVERTAKEN, strlen(API_OVERTAKEN)) == 0;
    watch->has_missed_change = watch->is_overtaken && strstr(watch->line.data + start, API_CHANGED);
    return watch->is_overtaken ? start : size;
}

/* Shows the complete lines. A line that the node could not finish is dropped; it comes
 * again after a reconnect. */
static void take_block(struct watch *watch, const char *block, size_t size)
{
    const char *newline = memrchr(block, '\n', size);
    size_t whole = newline ? watch->line.size + (size_t)(newline + 1 - block) : 0;
    uint64_t count;

    text_add_bytes(&watch->line, block, size);
    if (watch->line.failed) {
        end_without_memory(watch);
        return;
    }
    if (whole > 0)
        whole = take_last_line(watch, whole);
    if (whole == 0)
        return;
    count = show_lines(watch, watch->line.data, whole);
    watch->line.size -= whole;
    memmove(watch->line.data, watch->line.data + whole, watch->line.size);
    watch->has_shown = true;
    watch->has_place = watch->has_place || count > 0 || watch->was_complete;
    if (watch->left != ALL)
        watch->left -= count < watch->left ? count : watch->left;
    if (save_timeout_ms(watch) == 0)
        save(watch);
}

/* ---- The node. ---- */

static void refuse(struct watch *watch, const struct http_head *head)
{
    bool from_file = watch->file && head->status == 400 && watch->cursor.size > 0;
    struct text body = {};
    struct text message = {};

    client_whole_body(&watch->client, SIZE_MAX, &body);
    if (watch->ended) {
        text_clear(&body);
        return;
    }
    if (!json_read_error(body.data ? body.data : "", body.size, &message))
        text_print(&message, "the node refused, and did not say why (HTTP status %d)",
                   head->status);
    complain("%s%s%s", from_file ? watch->file : "", from_file ? ": " : "",
             message.failed ? "no memory to say what is wrong" : message.data);
    end(watch, from_file             ? EXIT_DAMAGED
               : head->exit_code > 0 ? (enum exit_code)head->exit_code
                                     : EXIT_NO);
    text_clear(&body);
    text_clear(&message);
}

/* Shows events until the node or the watch ends. Returns as connect_and_follow() does. */
static enum exit_code follow(struct watch *watch)
{
    const char *after = watch->cursor.size > 0 ? watch->cursor.data : watch->after;
    bool is_long = after && strlen(after) > CLIENT_ARGUMENT_MAX;
    /* Who only looks at the events is told of a loss, and looks on. */
    bool is_owed = !watch->accepts_loss && (watch->file || watch->after || watch->program.words);
    bool is_strict = watch->is_strict || (is_owed && watch->has_place);
    struct text target = {};
    struct http_head head;
    char *block = malloc(BLOCK_SIZE);
    enum exit_code code = EXIT_OK;
    int count;

    text_add(&target, "/v1/watch");
    client_add_argument(&target, "cursors", "1");
    if (watch->all)
        client_add_argument(&target, "all", "1");
    if (watch->shows_former || watch->is_short)
        client_add_argument(&target, watch->shows_former ? "former" : "short", "1");
    client_add_argument(&target, "strict", is_strict ? "1" : "0");
    if (!is_strict && (is_owed || watch->file))
        client_add_argument(&target, "passed", "1");
    if (watch->key)
        client_add_argument(&target, "key", watch->key);
    if (after && !is_long)
        client_add_argument(&target, "after", after);
    if (watch->left != ALL)
        client_add_number(&target, "count", watch->left);
    if (!watch->json && colour_is_wanted(STDOUT_FILENO))
        client_add_argument(&target, "colour", "1");
    if (!block || target.failed) {
        end_without_memory(watch);
    } else {
        client_send(&watch->client, "GET", target.data, !watch->json, is_long ? after : nullptr,
                    is_long ? strlen(after) : 0);
        watch->client.await = await_node;
        watch->client.awaiter = watch;
        watch->line.size = 0;
        count = client_head(&watch->client, &head);
        if (count == HTTP_ERR_AWAY) {
            code = EXIT_NO_NODE;
        } else if (count == 0 && watch->reconnects &&
                   reconnect_outlasts(&watch->reconnect, &watch->client, watch->directory.path,
                                      head.status, nullptr)) {
            code = EXIT_TIMED_OUT;
        } else if (count == 0 && head.status != 200) {
            refuse(watch, &head);
        } else if (count == 0) {
            /* A new node may still take a floor, which then is where its events begin. */
            watch->was_complete = head.is_complete;
            watch->has_place = watch->has_place || (head.is_complete && !*head.notice);
            if (*head.notice)
                complain("%s", head.notice);
            while (!watch->ended && (count = client_body(&watch->client, block, BLOCK_SIZE)) > 0) {
                take_block(watch, block, (size_t)count);
                wait_for_consumer(watch);
            }
        }
        if (!watch->ended && (count == HTTP_ERR_MALFORMED || count == HTTP_ERR_FOREIGN)) {
            client_complain_of_stranger(&watch->client, watch->directory.path, count,
                                        "check what serves it", nullptr);
            end(watch, EXIT_INPUT_OUTPUT);
        }
    }
    text_clear(&target);
    free(block);
    return code;
}

/* For `--after now`: takes the node's present clock as the cursor. */
static enum exit_code find_now(struct watch *watch)
{
    struct text token = {};
    enum exit_code code;

    if (watch->cursor.size > 0 || !watch->after || strcmp(watch->after, NOW) != 0)
        return EXIT_OK;
    code = ask(&(struct ask){.method = "GET",
                             .path = "/v1/clock",
                             .arguments = {{"token", "1"}},
                             .wants_complete = !watch->is_partial,
                             .plain = true,
                             .quiet = true,
                             .outlasts = watch->reconnects,
                             .reconnect = watch->reconnects ? &watch->reconnect : nullptr,
                             .answer = &token},
               watch->directory.path);
    if (code == EXIT_OK && token.size > 1) {
        set_cursor(watch, token.data, token.size - 1); /* Without the newline. */
        text_add_bytes(&watch->confirmed, token.data, token.size - 1);
        watch->is_unsaved = true;
        if (watch->confirmed.failed)
            end_without_memory(watch);
        else
            save(watch);
    }
    text_clear(&token);
    return code;
}

/* Returns EXIT_NO_NODE, without an error message, if no node is running; and EXIT_TIMED_OUT
 * after a refusal that --reconnect outlasts. */
static enum exit_code connect_and_follow(struct watch *watch)
{
    enum exit_code code = find_now(watch);

    if (code == EXIT_OK && !watch->ended)
        code = client_connect(&watch->directory, &watch->client);
    if (code != EXIT_OK || watch->ended)
        return code;
    code = follow(watch);
    client_close(&watch->client);
    return code;
}

/* Waits until a node may have started in the directory, but at most for so long. */
static void wait_for_node(struct watch *watch, uint64_t ms)
{
    char changes[4096];
    bool has_changed = false;

    save(watch);
    watch->pause_until_ms = now_ms() + ms;
    while (!watch->ended && !has_changed && now_ms() < watch->pause_until_ms)
        has_changed = wait_once(watch, watch->changes, POLLIN);
    watch->pause_until_ms = 0;
    if (has_changed && read(watch->changes, changes, sizeof(changes)) < 0 && errno != EAGAIN &&
        errno != EINTR)
        end(watch,
            complain_of_system("cannot wait for a node on", watch->directory.path, "try again"));
}

static void complain_of_end(const struct watch *watch)
{
    const char *path = watch->directory.path;

    if (watch->reconnects)
        complain("the node on %s has ended; this waits for it to start again", path);
    else if (watch->file)
        complain("the node on %s has ended; the same command goes on from here when it runs again",
                 path);
    else if (watch->cursor.size > 0 && watch->cursor.size <= CURSOR_SHOWN_MAX)
        complain("the node on %s has ended; --after %s goes on from here when it runs again", path,
                 watch->cursor.data);
    else
        complain("the node on %s has ended; --reconnect waits for it to start again", path);
}

static enum exit_code run_watch(struct watch *watch)
{
    const char *path = watch->directory.path;
    bool met = false;

    watch->has_place = watch->cursor.size > 0 || watch->after;
    while (!watch->ended && watch->left > 0) {
        enum exit_code code = connect_and_follow(watch);

        if (code == EXIT_TIMED_OUT && watch->reconnects) {
            wait_for_node(watch, REMOTE_RETRY_MS);
            continue;
        }
        if (code != EXIT_OK && code != EXIT_NO_NODE)
            return code;
        if (watch->ended || watch->left == 0)
            break;
        if (watch->is_overtaken) {
            if (watch->has_missed_change)
                complain(API_CHANGED "; read them again, or follow them with `gossip view`");
            if (watch->has_missed_change && watch->is_strict)
                end(watch, EXIT_MISSED);
            watch->is_overtaken = false;
            continue;
        }
        if (code == EXIT_OK) {
            if (!met || watch->has_shown)
                complain_of_end(watch);
            met = true;
            watch->has_shown = false;
        } else if (!met && !watch->reconnects && remote_is_url(path)) {
            remote_complain_of_absence(path, nullptr);
        } else if (!met && !watch->reconnects &&
                   node_files_are_shared(watch->directory.descriptor)) {
            complain("no node is running on %s; wait for it with --reconnect", path);
        } else if (!met && !watch->reconnects) {
            complain("no node is running on %s; %s, or wait for it with --reconnect", path,
                     service_start_step(path));
        } else if (!met) {
            complain("no node is running on %s; this waits for it to start", path);
            met = true;
        }
        if (!watch->reconnects) {
            end(watch, EXIT_NO_NODE);
            break;
        }
        /* A forwarder of ports accepts connections also while the node is away. */
        if (code == EXIT_NO_NODE || remote_is_url(path))
            wait_for_node(watch, remote_is_url(path) ? REMOTE_RETRY_MS : SOCKET_RETRY_MS);
    }
    hear_last(watch);
    await_pipe(watch);
    save(watch);
    return watch->code;
}

/* ---- Start. ---- */

static enum exit_code open_watch(struct watch *watch)
{
    const char *path = watch->directory.path;
    enum exit_code code;
    sigset_t signals;

    watch->follows_pipe =
        watch->file && !watch->confirms && !watch->program.words && output_is_pipe();
    signals_to_end(&signals);
    if (sigprocmask(SIG_BLOCK, &signals, &watch->program.mask) == 0)
        watch->signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (watch->program.words)
        program_prepare(&watch->program, "watch", path);
    if (watch->signals < 0)
        return complain_of_system("cannot wait for signals on", path,
                                  "close something and try again");
    if (watch->reconnects && !remote_is_url(path)) {
        /* A node renames its socket to the final name when it listens. */
        watch->changes = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
        if (watch->changes < 0 || inotify_add_watch(watch->changes, path, IN_MOVED_TO) < 0)
            return complain_of_system("cannot wait for a node on", path,
                                      "close something, or raise fs.inotify.max_user_watches");
    }
    code = watch->file ? cursor_file_lock(watch->file, ".lock", false, &watch->lock) : EXIT_OK;
    return watch->file && code == EXIT_OK ? cursor_file_read(watch->file, &watch->cursor) : code;
}

static void close_watch(struct watch *watch)
{
    if (watch->signals >= 0)
        close(watch->signals);
    if (watch->changes >= 0)
        close(watch->changes);
    if (watch->lock >= 0)
        close(watch->lock);
    text_clear(&watch->line);
    text_clear(&watch->cursor);
    text_clear(&watch->confirmed);
    text_clear(&watch->unconfirmed);
    directory_close(&watch->directory);
}

enum exit_code watch_follow(struct watch *watch, const char *path)
{
    enum exit_code code = client_locate(path, EXIT_NO_NODE, &watch->directory, nullptr);

    if (code != EXIT_OK)
        return code;
    code = open_watch(watch);
    if (code == EXIT_OK)
        code = run_watch(watch);
    close_watch(watch);
    return code;
}
