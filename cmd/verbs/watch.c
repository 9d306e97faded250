#include "cmd/args/command.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cmd/server/api/api.h"
#include "cmd/base/now.h"
#include "cmd/verbs/ask.h"
#include "cmd/verbs/keyed.h"
#include "cmd/verbs/watch_command.h"
#include "cmd/client/client.h"
#include "cmd/base/colour.h"
#include "cmd/client/cursor_file.h"
#include "cmd/client/directory.h"
#include "cmd/answers/json.h"
#include "cmd/base/text.h"
#include "cmd/base/signals.h"
#include "gossip/gossip.h"

enum {
    BLOCK_SIZE = 65536,
    /* PIPE_BUF: if poll() says that a pipe is writable, it takes so many bytes without blocking. */
    PIPE_ROOM = 4096,
    SAVE_MS = 200, /* The time between two writes of the cursor file. */
    /* With --confirm: stop reading events if so many shown ones are not confirmed. */
    AHEAD_MAX = 1000,
    RETRY_MS = 1000,
    RETRY_MAX_MS = 3600 * 1000,
    CURSOR_SHOWN_MAX = 256 /* Errors do not show a longer cursor. */
};

#define NOW "now"
#define ALL UINT64_MAX /* No limit for the number of events. */

struct watch {
    struct directory directory;
    const char *after; /* From --after; NULL: start with the first event. */
    const char *file;  /* The cursor's file; or NULL. */
    int lock;          /* On that file; or -1. */
    const char *key;   /* Show only keys that begin with this; NULL: all events. */
    uint64_t left;     /* Events still to show; 0: done. */
    bool json;
    bool all;
    bool reconnects;
    bool is_strict;
    struct watch_command command;
    int signals;
    int changes; /* An inotify descriptor that reports a starting node; -1 without --reconnect. */

    struct client client;
    struct text line;   /* The beginning of a line whose rest has not arrived. */
    struct text cursor; /* The cursor of the last event shown. */

    /* With --confirm, the file follows the confirmations that the reader writes
     * to our standard input: */
    bool confirms;
    bool is_deaf; /* No more confirmations can come. */
    bool has_heard;
    struct text unconfirmed;  /* Cursors of shown events, one a line. */
    size_t unconfirmed_start; /* The offset of the first unconfirmed one. */
    size_t unconfirmed_count; /* How many are unconfirmed. */
    struct text confirmed;    /* The cursor of the last confirmed event. */

    bool is_unsaved;
    uint64_t saved_ms;
    bool has_shown;    /* Since the last connection ended. */
    bool is_overtaken; /* The node has taken a floor. The next connection says what is missing. */
    bool has_missed_change;

    bool signalled;
    bool ended; /* By a signal, the reader or an error. */
    enum exit_code code;
};

/* ---- Waiting, and the cursor. ---- */

static void end(struct watch *watch, enum exit_code code)
{
    watch->ended = true;
    watch->code = code;
}

static void end_without_memory(struct watch *watch)
{
    complain("no memory to watch with; free some and try again");
    end(watch, EXIT_MEMORY);
}

static void save(struct watch *watch)
{
    const struct text *cursor = watch->confirms ? &watch->confirmed : &watch->cursor;
    enum exit_code code;

    if (!watch->is_unsaved || !watch->file)
        return;
    watch->is_unsaved = false;
    code = cursor_file_write(watch->file, cursor->data);
    watch->saved_ms = now_ms();
    if (code != EXIT_OK)
        end(watch, code);
}

/* How long until we must save the cursor; -1: nothing to save. */
static int save_timeout_ms(const struct watch *watch)
{
    uint64_t due_ms = watch->saved_ms + SAVE_MS;
    uint64_t now = now_ms();

    if (!watch->is_unsaved || !watch->file)
        return -1;
    return now >= due_ms ? 0 : (int)(due_ms - now);
}

/* Keeps the cursor of an event that will be shown next, until it is confirmed. */
static void expect_confirmation(struct watch *watch, const char *cursor, size_t size)
{
    struct text *lines = &watch->unconfirmed;

    if (!watch->confirms)
        return;
    if (watch->unconfirmed_start > lines->size / 2) {
        lines->size -= watch->unconfirmed_start;
        memmove(lines->data, lines->data + watch->unconfirmed_start, lines->size);
        watch->unconfirmed_start = 0;
    }
    text_add_bytes(lines, cursor, size);
    text_add(lines, "\n");
    watch->unconfirmed_count++;
    if (lines->failed)
        end_without_memory(watch);
}

/* Marks the oldest unconfirmed event as confirmed. Returns false if there is none. */
static bool confirm_next(struct watch *watch)
{
    const char *cursor;
    size_t size;

    if (watch->unconfirmed_count == 0)
        return false;
    cursor = watch->unconfirmed.data + watch->unconfirmed_start;
    size = strcspn(cursor, "\n");
    watch->confirmed.size = 0;
    text_add_bytes(&watch->confirmed, cursor, size);
    watch->unconfirmed_start += size + 1;
    watch->unconfirmed_count--;
    watch->is_unsaved = true;
    return true;
}

/* Each line on standard input confirms the next event. */
static void take_confirmations(struct watch *watch, const char *data, size_t size)
{
    const char *end_of_data = data + size;

    while ((data = memchr(data, '\n', (size_t)(end_of_data - data))) != NULL) {
        data++;
        if (confirm_next(watch))
            continue;
        complain("standard input confirms more events than were shown; the reader must write one "
                 "line there for each event, and nothing else");
        watch->is_deaf = true;
        end(watch, EXIT_NO);
        return;
    }
    if (watch->confirmed.failed)
        end_without_memory(watch);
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
    int count = poll(waits, sizeof(waits) / sizeof(waits[0]), save_timeout_ms(watch));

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
    while (!watch->ended && watch->unconfirmed_count >= AHEAD_MAX)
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
        if (count > 0 && waits[0].revents != 0)
            hear_consumer(watch);
        else if (count > 0)
            watch->signalled = true;
        if (save_timeout_ms(watch) == 0)
            save(watch);
    }
}

/* An http_source of http_reader.h. */
static ssize_t read_node(void *context, void *buffer, size_t capacity)
{
    struct watch *watch = context;
    ssize_t count;

    do {
        if (!wait_ready(watch, watch->client.socket, POLLIN))
            return -1;
        count = recv(watch->client.socket, buffer, capacity, MSG_DONTWAIT);
    } while (count < 0 && (errno == EINTR || errno == EAGAIN));
    /* If the node was killed, the connection is reset or just ends. */
    return count < 0 && errno == ECONNRESET ? 0 : count;
}

/* ---- Output. ---- */

/* Writes to standard output, but still reacts to signals while it waits. */
static void print(struct watch *watch, const char *data, size_t size)
{
    while (size > 0 && wait_ready(watch, STDOUT_FILENO, POLLOUT)) {
        ssize_t count = write(STDOUT_FILENO, data, size < PIPE_ROOM ? size : PIPE_ROOM);

        if (count >= 0) {
            data += count;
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
    else if (!watch->confirms)
        watch->is_unsaved = true;
}

/* Prints whole lines, size bytes, without the cursor at the start of each. Returns
 * the number of lines. */
static uint64_t print_text(struct watch *watch, const char *data, size_t size)
{
    struct text lines = {0};
    const char *cursor = NULL;
    size_t cursor_size = 0;
    uint64_t count = 0;

    while (size > 0) {
        const char *newline = memchr(data, '\n', size);
        const char *space = newline ? memchr(data, ' ', (size_t)(newline - data)) : NULL;

        if (!space) {
            complain("the node on %s does not answer as a node of this version does",
                     watch->directory.path);
            end(watch, EXIT_INPUT_OUTPUT);
            break;
        }
        cursor = data;
        cursor_size = (size_t)(space - data);
        text_add_bytes(&lines, space + 1, (size_t)(newline - space));
        expect_confirmation(watch, cursor, cursor_size);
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
    struct text cursor = {0};
    bool is_read = true;
    uint64_t count = 0;

    for (const char *line = data, *next; line < data + size; line = next, count++) {
        next = (const char *)memchr(line, '\n', (size_t)(data + size - line)) + 1;
        if (next < data + size && !watch->confirms)
            continue; /* Without --confirm we need only the last cursor. */
        cursor.size = 0;
        is_read = is_read && json_read_cursor(line, (size_t)(next - line), &cursor);
        if (is_read && !cursor.failed)
            expect_confirmation(watch, cursor.data, cursor.size);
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
        struct text cursor = {0};
        enum exit_code code;
        bool is_done;

        next = (const char *)memchr(line, '\n', (size_t)(data + size - line)) + 1;
        code = watch_command_run(&watch->command, line, (size_t)(next - line), &is_done);
        if (is_done && json_read_cursor(line, (size_t)(next - line), &cursor) && !cursor.failed)
            set_cursor(watch, cursor.data, cursor.size);
        else if (is_done)
            end_without_memory(watch);
        text_clear(&cursor);
        save(watch);
        count += is_done;
        if (!watch->ended && (code != EXIT_OK || watch->command.is_interrupted))
            end(watch, code);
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
    if (watch->command.words)
        count = run_commands(watch, watch->line.data, whole);
    else
        count = watch->json ? print_json(watch, watch->line.data, whole)
                            : print_text(watch, watch->line.data, whole);
    watch->line.size -= whole;
    memmove(watch->line.data, watch->line.data + whole, watch->line.size);
    watch->has_shown = true;
    if (watch->left != ALL)
        watch->left -= count < watch->left ? count : watch->left;
    if (save_timeout_ms(watch) == 0)
        save(watch);
}

/* ---- The node. ---- */

static void refuse(struct watch *watch, const struct http_head *head)
{
    bool from_file = watch->file && head->status == 400 && watch->cursor.size > 0;
    struct text body = {0};
    struct text message = {0};
    char block[4096];
    int count;

    while ((count = client_body(&watch->client, block, sizeof(block))) > 0)
        text_add_bytes(&body, block, (size_t)count);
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

/* Shows events until the node or the watch ends. */
static void follow(struct watch *watch)
{
    const char *after = watch->cursor.size > 0 ? watch->cursor.data : watch->after;
    bool is_long = after && strlen(after) > CLIENT_ARGUMENT_MAX;
    char number[24];
    struct text target = {0};
    struct http_head head;
    char *block = malloc(BLOCK_SIZE);
    int count;

    text_add(&target, "/v1/watch");
    client_add_argument(&target, "cursors", "1");
    if (watch->all)
        client_add_argument(&target, "all", "1");
    if (watch->is_strict)
        client_add_argument(&target, "strict", "1");
    if (watch->key)
        client_add_argument(&target, "key", watch->key);
    if (after && !is_long)
        client_add_argument(&target, "after", after);
    snprintf(number, sizeof(number), "%" PRIu64, watch->left);
    if (watch->left != ALL)
        client_add_argument(&target, "count", number);
    if (!watch->json && colour_is_wanted(STDOUT_FILENO))
        client_add_argument(&target, "colour", "1");
    if (!block || target.failed) {
        end_without_memory(watch);
    } else {
        client_send(&watch->client, "GET", target.data, !watch->json, is_long ? after : NULL,
                    is_long ? strlen(after) : 0);
        http_reader_start(&watch->client.reader, read_node, watch);
        watch->line.size = 0;
        count = client_head(&watch->client, &head);
        if (count == 0 && head.status != 200) {
            refuse(watch, &head);
        } else if (count == 0) {
            if (*head.notice)
                complain("%s", head.notice);
            while (!watch->ended && (count = client_body(&watch->client, block, BLOCK_SIZE)) > 0) {
                take_block(watch, block, (size_t)count);
                wait_for_consumer(watch);
            }
        }
        if (!watch->ended && count == HTTP_ERR_MALFORMED) {
            complain("what listens in %s does not answer as a node does", watch->directory.path);
            end(watch, EXIT_INPUT_OUTPUT);
        }
    }
    text_clear(&target);
    free(block);
}

/* For `--after now`: takes the node's present clock as the cursor. */
static enum exit_code find_now(struct watch *watch)
{
    struct text token = {0};
    enum exit_code code;

    if (watch->cursor.size > 0 || !watch->after || strcmp(watch->after, NOW) != 0)
        return EXIT_OK;
    code = ask(&(struct ask){.method = "GET",
                             .path = "/v1/clock",
                             .arguments = {{"token", "1"}},
                             .plain = true,
                             .quiet = true,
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

/* Returns EXIT_NO_NODE, without an error message, if no node is running. */
static enum exit_code connect_and_follow(struct watch *watch)
{
    enum exit_code code = find_now(watch);

    if (code == EXIT_OK && !watch->ended)
        code = client_connect(&watch->directory, &watch->client);
    if (code != EXIT_OK || watch->ended)
        return code;
    follow(watch);
    client_close(&watch->client);
    return EXIT_OK;
}

/* Waits until a node may have started. */
static void wait_for_node(struct watch *watch)
{
    char changes[4096];

    if (wait_ready(watch, watch->changes, POLLIN) &&
        read(watch->changes, changes, sizeof(changes)) < 0 && errno != EAGAIN && errno != EINTR)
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

    while (!watch->ended && watch->left > 0) {
        enum exit_code code = connect_and_follow(watch);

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
        } else if (!met && !watch->reconnects) {
            complain("no node is running on %s; start it with `gossip node --dir %s --listen "
                     "ADDR:PORT`, or wait for it with --reconnect",
                     path, path);
        } else if (!met) {
            complain("no node is running on %s; this waits for it to start", path);
            met = true;
        }
        if (!watch->reconnects) {
            end(watch, EXIT_NO_NODE);
            break;
        }
        if (code == EXIT_NO_NODE)
            wait_for_node(watch);
    }
    hear_last(watch);
    save(watch);
    return watch->code;
}

/* ---- Start. ---- */

static enum exit_code open_watch(struct watch *watch)
{
    const char *path = watch->directory.path;
    enum exit_code code;
    sigset_t signals;

    signals_to_end(&signals);
    if (sigprocmask(SIG_BLOCK, &signals, &watch->command.mask) == 0)
        watch->signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (watch->command.words)
        watch_command_prepare(&watch->command, path);
    if (watch->signals < 0)
        return complain_of_system("cannot wait for signals on", path,
                                  "close something and try again");
    if (watch->reconnects) {
        /* A node renames its socket to the final name when it listens. */
        watch->changes = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
        if (watch->changes < 0 || inotify_add_watch(watch->changes, path, IN_MOVED_TO) < 0)
            return complain_of_system("cannot wait for a node on", path,
                                      "close something, or raise fs.inotify.max_user_watches");
    }
    watch->command.cursor_file = watch->file;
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

/* Takes what follows "--" as the command. Returns how many words stand before it. */
static int split_command(int argc, char **argv, struct watch_command *command)
{
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--") == 0) {
            command->words = argv + i + 1;
            return i;
        }
    }
    return argc;
}

static bool check_command(struct command_line *line, struct watch *watch)
{
    struct watch_command *command = &watch->command;

    if (!command->words && (command->pause_ms > 0 || command->tries > 0))
        command_line_refuse(line, "--pause and --tries are for a command: add -- COMMAND");
    else if (command->words && !command->words[0])
        command_line_refuse(line, "no command follows --");
    else if (command->words && (watch->confirms || line->json))
        command_line_refuse(line, "with a command, no events are printed: leave out %s",
                            watch->confirms ? "--confirm" : "--json");
    if (command->pause_ms == 0)
        command->pause_ms = RETRY_MS;
    return !line->ended;
}

static bool read_options(struct command_line *line, struct watch *watch)
{
    int option;

    while (!line->ended && (option = command_line_next(line)) != -1) {
        switch (option) {
        case 'A':
            watch->after = optarg;
            break;
        case 'C':
            watch->file = optarg;
            break;
        case 'N':
            command_line_read_count(line, "--count", &watch->left);
            break;
        case 'K':
            watch->key = optarg;
            keyed_check_prefix(line, optarg);
            break;
        case 'L':
            watch->all = true;
            break;
        case 'S':
            watch->is_strict = true;
            break;
        case 'F':
            watch->confirms = true;
            break;
        case 'P':
            command_line_read_duration(line, "--pause", 1, RETRY_MAX_MS, &watch->command.pause_ms);
            break;
        case 'T':
            command_line_read_count(line, "--tries", &watch->command.tries);
            break;
        default:
            watch->reconnects = true;
            break;
        }
    }
    if (!command_line_check(line, 0, 0) || !check_command(line, watch))
        return false;
    if (watch->after && !*watch->after)
        command_line_refuse(line, "--after names no event");
    else if (watch->file && (!*watch->file || strcmp(watch->file, "-") == 0))
        command_line_refuse(line, "--cursor names no file");
    else if (watch->confirms && !watch->file)
        command_line_refuse(line, "--confirm moves the cursor in a file: name it with --cursor");
    watch->json = line->json || watch->command.words;
    return !line->ended;
}

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct watch watch = {.left = ALL, .signals = -1, .changes = -1, .lock = -1};
    struct command_line line;
    enum exit_code code;

    command_line_start(&line, command, split_command(argc, argv, &watch.command), argv);
    if (!read_options(&line, &watch))
        return line.code;
    code = directory_open(line.directory, EXIT_NO_NODE, &watch.directory);
    if (code != EXIT_OK)
        return code;
    code = open_watch(&watch);
    if (code == EXIT_OK)
        code = run_watch(&watch);
    close_watch(&watch);
    return code;
}

static const struct command_option watch_options[] = {
    {.name = "after",
     .id = 'A',
     .value = "WHERE",
     .offers = OFFER_DOT,
     .text = "start after a cursor (from --json, or from `gossip clock --token`), after an event, "
             "or with what comes from now on: now"},
    {.name = "count", .id = 'N', .value = "N", .text = "end after N events"},
    {.name = "cursor",
     .id = 'C',
     .value = "FILE",
     .offers = OFFER_FILE,
     .text = "keep the position in FILE, and continue from there the next time; --after says where "
             "to start while there is no FILE"},
    {.name = "confirm",
     .id = 'F',
     .is_newer = true,
     .text = "move the cursor only when a line on standard input confirms the next event"},
    {.name = "key",
     .id = 'K',
     .is_newer = true,
     .value = "PREFIX",
     .offers = OFFER_KEY,
     .text = "only puts and deletes of keys that begin with PREFIX"},
    {.name = "all",
     .id = 'L',
     .is_newer = true,
     .text = "also events that nobody published, as `log --all`"},
    {.name = "strict",
     .id = 'S',
     .is_newer = true,
     .text = "exit with 6 if unread events are pruned; with --key, also if values change without "
             "an event"},
    {.name = "reconnect", .id = 'R', .text = "if the node ends or is not running yet, wait for it"},
    {.name = "pause",
     .id = 'P',
     .is_newer = true,
     .value = "TIME",
     .text = "how long to wait before COMMAND runs again; it doubles, up to a minute (1s)"},
    {.name = "tries",
     .id = 'T',
     .is_newer = true,
     .value = "N",
     .text = "exit with 1 if COMMAND has failed N times for one event (never)"},
    {.name = NULL},
};

const struct command command_watch = {
    .name = "watch",
    .group = GROUP_EVENTS,
    .summary = "show events as they are delivered",
    .usage = "[--dir D] [--after WHERE] [--count N] [--cursor FILE [--confirm]]\n"
             "                    [--key PREFIX] [--all] [--strict] [--reconnect] [--json]\n"
             "                    [[--pause TIME] [--tries N] -- COMMAND [ARGUMENT]...]",
    .text =
        "Shows events in the order in which this node delivered them, from the first one that it\n"
        "holds, and goes on as more arrive. Ends on SIGINT and SIGTERM, and when nobody reads its\n"
        "output any more. Needs a running node.\n"
        "\n"
        "With COMMAND it shows nothing, and runs that program for each event, one at a time. The\n"
        "payload is its standard input. GOSSIP_DOT, GOSSIP_AUTHOR, GOSSIP_SEQ, GOSSIP_CLOCK,\n"
        "GOSSIP_TIME, GOSSIP_HASH, GOSSIP_KIND, GOSSIP_KEY, GOSSIP_CURSOR, GOSSIP_SUPERSEDES,\n"
        "GOSSIP_TRY and GOSSIP_DIR tell the rest. Recognize finished work by GOSSIP_ID. The\n"
        "cursor moves when the program has exited with 0; else it runs again.\n",
    .notes =
        "With --cursor each event is written to standard output at least once, even if this\n"
        "command or the node is killed, or the node's store is restored.\n"
        "\n"
        "A pipe can lose events when its reader dies. To prevent that, add --confirm: the reader\n"
        "writes a line to the standard input of this command for each event that it has\n"
        "processed, in order. Events that are not confirmed are shown again the next time. The\n"
        "reader may be up to 1000 events behind.\n"
        "\n"
        "The node prunes no event that it has yet to send to a connected watch. If events were\n"
        "pruned before, watch names them on standard error and goes on, unless --strict.\n"
        "\n"
        "If the node ends, watch exits with 3.\n",
    .json = "one object a line: as log, and delivery and cursor",
    .options = watch_options,
    .examples = "  gossip watch --dir n1\n"
                "  gossip watch --dir n1 --after now --json | jq -r .data\n"
                "  gossip watch --dir n1 --cursor seen --reconnect\n"
                "  gossip watch --dir n1 --count 10\n"
                "  gossip watch --dir n1 --key config/\n"
                "  gossip watch --dir n1 --cursor seen --reconnect -- ./deploy\n"
                "  mkfifo dealt\n"
                "  gossip watch --dir n1 --cursor seen --confirm <dealt |\n"
                "      while read -r event; do\n"
                "          ./handle \"$event\" </dev/null || break; echo >&3\n"
                "      done 3>dealt\n",
    .run = run,
};
