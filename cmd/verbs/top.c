/* `gossip top`: show who lags and why, rates and the last events, live. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cmd/base/colour.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/screen.h"
#include "cmd/base/console/signals.h"
#include "cmd/base/now.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/client/client.h"
#include "cmd/verbs/common/ask.h"
#include "gossip/base/least.h"

constexpr int REDRAW_MS = 1000;
constexpr int LATE_MS = 2000;    /* Say that the node does not answer. */
constexpr int LABEL_COLUMNS = 9; /* Of the first lines, such as "health". */
/* Below this, too little of a member's sentence would be left. */
constexpr int NARROW_COLUMNS = 60;
constexpr int EVENT_ROWS = 5;  /* Many members leave so many rows to events, with their heading, */
constexpr int MEMBER_ROWS = 8; /* unless fewer than these would be left for them. */

struct top {
    struct directory directory;
    struct screen screen;
    int signals;
    struct client client; /* Its socket is -1 unless we wait for an answer. */
    uint64_t asked_ms;
    uint64_t due_ms;
    struct text shown;   /* The last answer. */
    struct text trouble; /* Why there is no newer one. */
    size_t first_member; /* The members in view. */
    size_t member_rows;
    bool ends;
};

/* Lines of the answer. */
struct paragraph {
    const char *next;
    size_t count;
};

static const char *skip_line(const char *text)
{
    text += strcspn(text, "\n");
    return text + (*text == '\n');
}

static struct paragraph take_paragraph(const char **text)
{
    struct paragraph paragraph = {*text, 0};

    for (; **text && **text != '\n'; *text = skip_line(*text))
        paragraph.count++;
    *text = skip_line(*text);
    return paragraph;
}

/* The last row is for the keys. */
static size_t rows_left(const struct screen *screen)
{
    return screen->rows - least(screen->rows, screen->line_count + 1);
}

/* Takes skip + count lines, and draws the last count of them. */
static void draw_lines(struct screen *screen, struct paragraph *lines, size_t skip, size_t count)
{
    for (size_t i = 0; i < skip + count && lines->count > 0; i++, lines->count--) {
        if (i >= skip && rows_left(screen) > 0)
            screen_add_line(screen, lines->next);
        lines->next = skip_line(lines->next);
    }
}

static void draw_heading(struct screen *screen, struct paragraph *table)
{
    bool fits = rows_left(screen) > 2;

    if (fits)
        screen_add_line(screen, "");
    draw_lines(screen, table, !fits, fits);
}

/* Returns how many members there are. */
static size_t draw_members(struct top *top, struct paragraph members)
{
    size_t count;
    size_t rows;

    draw_heading(&top->screen, &members);
    count = members.count;
    rows = rows_left(&top->screen);
    top->member_rows = least(count, rows >= MEMBER_ROWS + EVENT_ROWS ? rows - EVENT_ROWS : rows);
    top->first_member = least(top->first_member, count - top->member_rows);
    draw_lines(&top->screen, &members, top->first_member, top->member_rows);
    return count;
}

static enum exit_code draw(struct top *top)
{
    const char *text = top->shown.data ? top->shown.data : "";
    struct screen *screen = &top->screen;
    struct paragraph lines = take_paragraph(&text);
    char keys[128] = "q quits";
    size_t members;

    if (top->trouble.data)
        screen_add_line(screen, top->trouble.data);
    /* Advice is of no use if it is cut off, but a few members must stay in sight too. */
    for (; lines.count > 0 && rows_left(screen) > lines.count + MEMBER_ROWS; lines.count--) {
        screen_add_wrapped(screen, lines.next, LABEL_COLUMNS);
        lines.next = skip_line(lines.next);
    }
    draw_lines(screen, &lines, 0, lines.count);
    members = draw_members(top, take_paragraph(&text));
    if (rows_left(screen) > 2) {
        lines = take_paragraph(&text);
        draw_heading(screen, &lines);
        draw_lines(screen, &lines, 0, lines.count);
    }
    while (rows_left(screen) > 0)
        screen_add_line(screen, "");
    if (top->member_rows > 0 && top->member_rows < members)
        snprintf(keys, sizeof(keys), "q quits; members %zu-%zu of %zu, arrows scroll",
                 top->first_member + 1, top->first_member + top->member_rows, members);
    screen_add_line(screen, keys);
    screen->frame.failed |= top->trouble.failed;
    return screen_show(screen);
}

static void set_trouble(struct top *top, const char *trouble)
{
    text_clear(&top->trouble);
    colour_add(&top->trouble, colour_is_wanted(STDOUT_FILENO), COLOUR_BAD, trouble, 0);
    if (top->shown.data)
        text_add(&top->trouble, "; this is its last answer:");
}

static enum exit_code connect_to_node(struct top *top)
{
    enum exit_code code = client_connect(&top->directory, &top->client);

    if (code == EXIT_OK || code == EXIT_NO_NODE || !top->screen.is_entered)
        return code;
    /* The message would vanish with the screen. So try again where it stays. */
    code = screen_leave(&top->screen);
    if (code == EXIT_OK)
        code = client_connect(&top->directory, &top->client);
    return code;
}

/* Does not wait for the answer: keys must work while the node hangs. */
static enum exit_code send_request(struct top *top)
{
    enum exit_code code = connect_to_node(top);
    char target[80];

    if (code == EXIT_NO_NODE)
        set_trouble(top, "no node is running; waiting for it");
    if (code != EXIT_OK)
        return code == EXIT_NO_NODE ? EXIT_OK : code;
    snprintf(target, sizeof(target), "/v1/live?limit=%zu&narrow=%d&colour=%d", top->screen.rows,
             top->screen.columns < NARROW_COLUMNS, colour_is_wanted(STDOUT_FILENO));
    top->asked_ms = now_ms();
    top->client.patience_ms = REDRAW_MS;
    if (!client_send(&top->client, "GET", target, true, nullptr, 0)) {
        set_trouble(top, "the node does not answer");
        client_close(&top->client);
    }
    return EXIT_OK;
}

static void read_answer(struct top *top)
{
    struct text body = {};
    struct text error = {};
    struct http_head head;
    int size = client_head(&top->client, &head);

    if (size >= 0)
        size = client_whole_body(&top->client, SIZE_MAX, &body);
    client_close(&top->client);
    if (size == HTTP_ERR_AWAY) {
        set_trouble(top, "the proxy gets no answer from the node; waiting for it");
    } else if (size == HTTP_ERR_FOREIGN) {
        set_trouble(top, "a proxy or another server refuses the request, and not the node");
    } else if (size < 0 || body.failed || !body.data) {
        set_trouble(top, "the node's answer broke off");
    } else if (head.status != 200) {
        bool is_told = json_read_error(body.data, body.size, &error) && !error.failed;

        set_trouble(top, is_told ? error.data : "the node answers with an error");
    } else {
        text_clear(&top->trouble);
        text_clear(&top->shown);
        top->shown = body;
        return;
    }
    text_clear(&error);
    text_clear(&body);
}

static enum exit_code ask_if_due(struct top *top)
{
    if (now_ms() < top->due_ms)
        return EXIT_OK;
    top->due_ms = now_ms() + REDRAW_MS;
    if (top->client.socket < 0)
        return send_request(top);
    if (now_ms() - top->asked_ms >= LATE_MS)
        set_trouble(top, "the node does not answer");
    return EXIT_OK;
}

static void read_keys(struct top *top)
{
    char buffer[256] = {};
    ssize_t size = read(STDIN_FILENO, buffer, sizeof(buffer) - 1);

    if (size == 0 || (size < 0 && errno != EINTR && errno != EAGAIN))
        top->ends = true; /* The terminal is gone. */
    for (const char *typed = buffer; *typed;) {
        enum screen_key key = screen_take_key(&typed);
        size_t step = key == SCREEN_UP || key == SCREEN_DOWN ? 1 : top->member_rows;

        if (key == SCREEN_QUIT)
            top->ends = true;
        else if (key == SCREEN_UP || key == SCREEN_PAGE_UP)
            top->first_member -= least(step, top->first_member);
        else if (key == SCREEN_DOWN || key == SCREEN_PAGE_DOWN)
            top->first_member += step;
    }
}

/* Stops as Ctrl-Z usually does. Returns when the shell lets the process go on. */
static enum exit_code suspend(struct top *top)
{
    enum exit_code code = screen_leave(&top->screen);
    sigset_t stop;

    /* The terminal is restored, so `kill` may end the stopped process at once. */
    signals_to_end(&stop);
    sigaddset(&stop, SIGTSTP);
    raise(SIGTSTP);
    sigprocmask(SIG_UNBLOCK, &stop, nullptr);
    sigprocmask(SIG_BLOCK, &stop, nullptr);
    return code;
}

static enum exit_code read_signal(struct top *top)
{
    struct signalfd_siginfo signal;

    if (read(top->signals, &signal, sizeof(signal)) != (ssize_t)sizeof(signal))
        return EXIT_OK;
    top->due_ms = 0;
    if (signal.ssi_signo == SIGTSTP)
        return suspend(top);
    if (signal.ssi_signo == SIGWINCH || signal.ssi_signo == SIGCONT)
        return screen_enter(&top->screen);
    top->ends = true;
    return EXIT_OK;
}

static enum exit_code wait_for_news(struct top *top)
{
    enum { SIGNALS, KEYS, NODE, WAITS };
    struct pollfd waits[WAITS] = {
        [SIGNALS] = {.fd = top->signals, .events = POLLIN},
        [KEYS] = {.fd = top->screen.has_keys ? STDIN_FILENO : -1, .events = POLLIN},
        [NODE] = {.fd = top->client.socket, .events = POLLIN},
    };

    if (poll(waits, WAITS, timeout_until(top->due_ms)) < 0 && errno != EINTR)
        return complain_of_system("cannot wait for", top->directory.path, "try again");
    if (waits[SIGNALS].revents)
        return read_signal(top);
    if (waits[KEYS].revents)
        read_keys(top);
    if (waits[NODE].revents)
        read_answer(top);
    return EXIT_OK;
}

static enum exit_code open_signals(struct top *top)
{
    sigset_t signals;

    signals_to_end(&signals);
    sigaddset(&signals, SIGQUIT);
    sigaddset(&signals, SIGTSTP);
    sigaddset(&signals, SIGCONT);
    sigaddset(&signals, SIGWINCH);
    if (sigprocmask(SIG_BLOCK, &signals, nullptr) == 0)
        top->signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (top->signals < 0)
        return complain_of_system("cannot wait for signals on", top->directory.path,
                                  "close something and try again");
    return EXIT_OK;
}

static enum exit_code turn(struct top *top)
{
    enum exit_code code = ask_if_due(top);

    if (code == EXIT_OK && !top->screen.is_entered)
        code = screen_enter(&top->screen);
    if (code == EXIT_OK)
        code = draw(top);
    return code == EXIT_OK ? wait_for_news(top) : code;
}

static enum exit_code follow(const char *path)
{
    struct top top = {.signals = -1, .client.socket = -1};
    enum exit_code code = client_locate(path, EXIT_NO_NODE, &top.directory, nullptr);
    enum exit_code left;

    if (code != EXIT_OK)
        return code;
    screen_measure(&top.screen);
    code = open_signals(&top);
    while (code == EXIT_OK && !top.ends)
        code = turn(&top);
    left = screen_leave(&top.screen);
    if (top.client.socket >= 0)
        client_close(&top.client);
    if (top.signals >= 0)
        close(top.signals);
    text_clear(&top.shown);
    text_clear(&top.trouble);
    directory_close(&top.directory);
    return code == EXIT_OK ? left : code;
}

static enum exit_code run_top(struct command_line *line)
{
    struct ask once = {.method = "GET", .path = "/v1/live", .arguments = {{"limit", "10"}}};

    if (!command_line_read(line, nullptr) || !command_line_check(line, 0, 0))
        return line->code;
    once.plain = !line->json;
    return screen_is_there() && line->given == 0 && !line->json ? follow(line->directory)
                                                                : ask(&once, line->directory);
}

static const struct command_option top_options[] = {
    {.name = "once", .text = "print it once, as without a terminal"},
    {.name = nullptr},
};

const struct command command_top = {
    .name = "top",
    .group = GROUP_STATE,
    .summary = "show who lags and why, rates and the last events, live",
    .usage = "[--dir D] [--once] [--json]",
    .options = top_options,
    .text = "Shows the node's health and rates, what each member lacks and why, and the last\n"
            "events. On a terminal it redraws them each second, and waits if the node stops.\n"
            "Arrow keys scroll the members, and q quits. `gossip node --page` shows that in a\n"
            "browser, with conflicts and a diagram.\n",
    .json = "one object, once",
    .examples = "  gossip top --dir n1\n"
                "  gossip top --dir n1 --json | jq '.members[] | select(.level == \"bad\")'\n",
    .run = run_top,
};
