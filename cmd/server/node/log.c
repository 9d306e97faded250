#include "cmd/server/node/log.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/full_disk.h"
#include "cmd/base/journal.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/text.h"
#include "cmd/server/node/health/subject.h"
#include "gossip/base/least.h"
#include "store/base/files.h"

/* The longest value of a field, in bytes as shown. At most three fields of a line can be so
 * long, so a line stays below 4096 bytes: a pipe takes such a line whole or not at all. */
constexpr int VALUE_MAX = 1000;
/* Room for lines that wait. At least one whole line must fit. */
constexpr int WAITING_MAX = 32768;
/* Report lost lines not earlier than this after the first, so that the reports are no flood. */
constexpr int TELL_LOST_MS = 10000;
constexpr int LAST_MS = 1000;

/* The budget of one message, and its lost lines. */
struct kind {
    uint64_t allowed; /* The budget left, in thousandths of a line. */
    uint64_t at_ms;   /* When `allowed` was computed. */
    uint64_t lost;    /* Lines lost since lost_ms and not reported yet. */
    uint64_t lost_ms;
};

struct log {
    int descriptor;
    /* We have opened the descriptor: the same pipe or terminal, opened again without blocking. */
    bool owned;
    bool socket;  /* A socket cannot be opened again; use send(). */
    bool file;    /* A file. We use the descriptor as it was given. */
    bool journal; /* Begin lines with their priority. */
    enum log_format format;
    struct gossip_time *time;
    struct kind kinds[MESSAGES];
    enum message message; /* Of the current line. */
    uint32_t added;       /* The fields that the current line has so far; bits. */
    struct text line;
    /* Written before any new line: the rest of a line that was written in part, and lines
     * that must not be lost. */
    char waiting[WAITING_MAX];
    size_t waiting_size;
};

static uint64_t now_ms(const struct log *log)
{
    return log->time->ops->monotonic_ms(log->time);
}

/* O_NONBLOCK applies to everybody who shares an open pipe or terminal, such as the shell. So we
 * open it again for ourselves. We do not do this with files: a file never blocks, and a file opened
 * again has its own write position, so that others who write to it would overwrite our lines. */
static void reopen(struct log *log)
{
    char path[32];
    int reopened;

    snprintf(path, sizeof(path), "/proc/self/fd/%d", log->descriptor);
    reopened = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
    if (reopened < 0)
        return;
    log->descriptor = reopened;
    log->owned = true;
}

int log_open(int descriptor, enum log_format format, struct gossip_time *time, struct log **ret_log)
{
    struct log *log = calloc(1, sizeof(*log));
    struct stat status;

    if (!log)
        return GOSSIP_ERR_NOMEM;
    log->descriptor = descriptor;
    log->format = format;
    log->time = time;
    if (descriptor >= 0 && fstat(descriptor, &status) == 0) {
        log->socket = S_ISSOCK(status.st_mode);
        log->file = S_ISREG(status.st_mode);
    }
    log->journal = descriptor >= 0 && journal_reads(descriptor);
    for (enum message i = 0; i < MESSAGES; i++) {
        log->kinds[i].allowed = message_row(i)->budget->burst * UINT64_C(1000);
        log->kinds[i].at_ms = now_ms(log);
    }
    if (descriptor >= 0 && !log->file)
        reopen(log);
    *ret_log = log;
    return GOSSIP_OK;
}

/* ---- Writing. ---- */

/* After a file is emptied in place (copytruncate of logrotate), our write position is past its
 * end, and the next write would leave zeros before it. The kernel prevents this only for files
 * opened with O_APPEND. */
static void return_to_end(const struct log *log)
{
    off_t place = lseek(log->descriptor, 0, SEEK_CUR);
    struct stat status;

    if (place > 0 && fstat(log->descriptor, &status) == 0 && status.st_size < place)
        lseek(log->descriptor, 0, SEEK_END);
}

/* The program that has the node may not ignore SIGPIPE. */
static ssize_t write_to_pipe(int descriptor, const char *data, size_t size)
{
    sigset_t broken;
    sigset_t before;
    ssize_t written;

    sigemptyset(&broken);
    sigaddset(&broken, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken, &before);
    written = write(descriptor, data, size);
    if (written < 0 && errno == EPIPE && !sigismember(&before, SIGPIPE))
        sigtimedwait(&broken, nullptr, &(struct timespec){});
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return written;
}

/* Writes as much as possible without blocking. Returns the number of bytes, or -1 if none. */
static ssize_t write_at_once(struct log *log, const char *data, size_t size)
{
    struct pollfd ready = {.fd = log->descriptor, .events = POLLOUT};

    if (log->descriptor < 0)
        return (ssize_t)size;
    if (log->file)
        return_to_end(log);
    if (log->socket)
        return send(log->descriptor, data, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (!log->owned && (poll(&ready, 1, 0) != 1 || !(ready.revents & POLLOUT)))
        return -1;
    return log->file ? write(log->descriptor, data, size)
                     : write_to_pipe(log->descriptor, data, size);
}

/* Writes what waits. Returns true if nothing is left. */
static bool write_waiting(struct log *log)
{
    ssize_t written;

    if (log->waiting_size == 0)
        return true;
    written = write_at_once(log, log->waiting, log->waiting_size);
    if (written > 0) {
        log->waiting_size -= (size_t)written;
        memmove(log->waiting, log->waiting + written, log->waiting_size);
    }
    return log->waiting_size == 0;
}

static bool let_wait(struct log *log, const char *data, size_t size)
{
    if (size > sizeof(log->waiting) - log->waiting_size)
        return false;
    memcpy(log->waiting + log->waiting_size, data, size);
    log->waiting_size += size;
    return true;
}

/* Writes a line, or keeps it for later if may_wait. Returns false if the line is lost. */
static bool write_line(struct log *log, const struct text *line, bool may_wait)
{
    ssize_t written = -1;

    assert(line->size <= sizeof(log->waiting));
    if (write_waiting(log))
        written = write_at_once(log, line->data, line->size);
    if (written == (ssize_t)line->size)
        return true;
    if (written > 0) /* Nothing else waits now, so the rest has room. */
        return let_wait(log, line->data + written, line->size - (size_t)written);
    return may_wait && let_wait(log, line->data, line->size);
}

/* Gives the reader up to LAST_MS to take what waits. */
static void write_last(struct log *log)
{
    uint64_t end_ms = now_ms(log) + LAST_MS;
    size_t before = 0;

    while (!write_waiting(log) && log->waiting_size != before && now_ms(log) < end_ms) {
        struct pollfd ready = {.fd = log->descriptor, .events = POLLOUT};

        /* If the descriptor is ready but takes nothing, it never will. */
        before = log->waiting_size;
        if (poll(&ready, 1, (int)(end_ms - now_ms(log))) != 1 || !(ready.revents & POLLOUT))
            return;
    }
}

void log_close(struct log *log)
{
    if (!log)
        return;
    write_last(log);
    if (log->owned)
        close(log->descriptor);
    text_clear(&log->line);
    free(log);
}

/* ---- Lines. ---- */

/* Adds a value: plain if logfmt allows it, else as a JSON string. */
static void add_value(const struct log *log, struct text *line, const char *value)
{
    size_t size = strlen(value);
    bool plain = log->format == LOG_LOGFMT && size > 0;

    for (size_t i = 0; i < size; i++)
        plain = plain && value[i] > ' ' && value[i] < 0x7f && !strchr("\"=\\", value[i]);
    if (!plain)
        text_add(line, "\"");
    if (!json_escape(line, value, size, VALUE_MAX))
        text_add(line, "...");
    if (!plain)
        text_add(line, "\"");
}

static void add_key(const struct log *log, struct text *line, const char *key)
{
    if (log->format == LOG_JSON)
        json_put_key(line, key);
    else
        text_print(line, " %s=", key);
}

static void add_head(const struct log *log, struct text *line, const struct message_row *row)
{
    const struct level_row *level = level_row(row->level);
    uint64_t now_ms = log->time->ops->wall_ms(log->time);

    if (log->journal)
        text_print(line, "<%c>", level->priority);
    if (log->format == LOG_JSON) {
        json_open(line, nullptr);
        json_put_time(line, "time", now_ms);
    } else {
        text_add(line, "time=");
        text_add_time(line, now_ms);
    }
    add_key(log, line, "level");
    add_value(log, line, level->name);
    add_key(log, line, "event");
    add_value(log, line, row->name);
}

static void add_number(const struct log *log, struct text *line, enum field field, uint64_t value)
{
    add_key(log, line, field_row(field)->name);
    text_print(line, "%" PRIu64, value);
}

static void add_end(const struct log *log, struct text *line)
{
    text_add(line, log->format == LOG_JSON ? "}\n" : "\n");
}

/* A line has only the fields of its message, each once. */
static void check_field(struct log *log, enum field field, bool is_number)
{
    const struct message_row *row = message_row(log->message);

    assert(field < FIELDS && field_row(field)->is_number == is_number);
    assert(((row->always | row->sometimes) & ~log->added) >> field & 1);
    log->added |= UINT32_C(1) << field;
}

void log_begin(struct log *log, enum message message)
{
    log->message = message;
    log->added = 0;
    log->line.size = 0;
    log->line.failed = false;
    add_head(log, &log->line, message_row(message));
}

void log_add(struct log *log, enum field field, const char *value)
{
    check_field(log, field, false);
    add_key(log, &log->line, field_row(field)->name);
    add_value(log, &log->line, value);
}

void log_add_number(struct log *log, enum field field, uint64_t value)
{
    check_field(log, field, true);
    add_number(log, &log->line, field, value);
}

void log_add_address(struct log *log, enum field field, const struct gossip_address *address)
{
    char text[GOSSIP_ADDRESS_TEXT_MAX];

    gossip_address_to_text(address, text);
    log_add(log, field, text);
}

/* ---- Budgets and lost lines. ---- */

/* A token bucket for each message, so that frequent messages do not crowd out others. Returns how
 * many lines it allows now. */
static uint64_t refill(struct log *log, enum message message)
{
    const struct message_budget *budget = message_row(message)->budget;
    struct kind *kind = &log->kinds[message];
    uint64_t full = budget->burst * UINT64_C(1000);
    uint64_t now = now_ms(log);

    kind->allowed =
        least(kind->allowed + least(now - kind->at_ms, full) * budget->per_second, full);
    kind->at_ms = now;
    return kind->allowed / 1000;
}

static bool is_allowed(struct log *log, enum message message)
{
    if (message_row(message)->budget->burst == 0)
        return true;
    if (refill(log, message) == 0)
        return false;
    log->kinds[message].allowed -= 1000;
    return true;
}

static void lose(struct log *log, enum message message)
{
    struct kind *kind = &log->kinds[message];

    if (kind->lost++ == 0)
        kind->lost_ms = now_ms(log);
}

bool log_admits(struct log *log, enum message message, size_t waiting)
{
    if (refill(log, message) > waiting)
        return true;
    lose(log, message);
    return false;
}

static void tell_lost(struct log *log, enum message message)
{
    struct text line = {};

    add_head(log, &line, message_row(MESSAGE_LINES_LOST));
    add_key(log, &line, field_row(FIELD_KIND)->name);
    add_value(log, &line, message_row(message)->name);
    add_number(log, &line, FIELD_COUNT, log->kinds[message].lost);
    add_end(log, &line);
    if (!line.failed && write_line(log, &line, false))
        log->kinds[message].lost = 0;
    text_clear(&line);
}

/* Reports lost lines of each message whose first loss is after_ms ago or longer. */
static void tell_all_lost(struct log *log, uint64_t after_ms)
{
    for (enum message i = 0; i < MESSAGES; i++)
        if (log->kinds[i].lost > 0 && now_ms(log) - log->kinds[i].lost_ms >= after_ms)
            tell_lost(log, i);
}

void log_end(struct log *log)
{
    assert((message_row(log->message)->always & ~log->added) == 0);
    add_end(log, &log->line);
    /* "stopped" must be the last line, so report lost lines before it. */
    tell_all_lost(log, log->message == MESSAGE_STOPPED ? 0 : TELL_LOST_MS);
    if (!is_allowed(log, log->message) || log->line.failed ||
        !write_line(log, &log->line, message_row(log->message)->budget->burst == 0))
        lose(log, log->message);
}

void log_settle(struct log *log)
{
    write_waiting(log);
    tell_all_lost(log, TELL_LOST_MS);
}

/* ---- Notices. ---- */

/* Adds the signs that the store was set back, as in "moved,side". */
static void add_evidence(struct log *log, uint64_t evidence)
{
    struct text names = {};

    for (size_t i = 0; evidence_words[i]; i++)
        if ((evidence & (uint64_t)1 << i) != 0)
            text_print(&names, "%s%s", names.size > 0 ? "," : "", evidence_words[i]);
    log_add(log, FIELD_EVIDENCE, names.data && !names.failed ? names.data : "");
    text_clear(&names);
}

static void add_dot(struct log *log, const char *author, uint64_t seq)
{
    struct text dot = {};

    text_print(&dot, "%s:%" PRIu64, author, seq);
    log_add(log, FIELD_DOT, dot.failed ? "" : dot.data);
    text_clear(&dot);
}

static const char *why_epoch(const struct gossip_notice *notice)
{
    switch ((enum gossip_epoch_reason)notice->number) {
    case GOSSIP_EPOCH_SET_BACK:
        return "the store was restored or copied";
    case GOSSIP_EPOCH_FORK:
        return "two events had one name";
    case GOSSIP_EPOCH_NEW_KEY:
        return "the node has a new key";
    case GOSSIP_EPOCH_REBOOT:
        break;
    }
    return notice->name[0] ? "a reboot or a new container may have been a restore, and this member "
                             "has not ruled that out"
                           : "a reboot or a new container may have been a restore, and no member "
                             "is known that could rule that out";
}

/* What the reader can do; NULL: nothing. */
static const char *next_of(const struct gossip_notice *notice, const char *text)
{
    switch (notice->kind) {
    case GOSSIP_NOTICE_DIRECTORY_GONE:
        return DIRECTORY_GONE_REMEDY;
    case GOSSIP_NOTICE_NO_TWIN:
        return NO_TWIN "; " NO_TWIN_REMEDY;
    case GOSSIP_NOTICE_DISK_FULL:
        if (strstr(text, FILE_NOT_RESCUED))
            return STRANDED "; " STRANDED_REMEDY;
        return strstr(text, FILE_NO_DESCRIPTOR) ? FILE_NO_DESCRIPTOR "; " NO_DESCRIPTOR_REMEDY
                                                : FULL_DISK_REMEDY;
    case GOSSIP_NOTICE_LIMIT_NEAR:
    case GOSSIP_NOTICE_LIMIT_PRUNES:
        return "gossip status shows who lacks old events; to keep more of them, raise --store-max "
               "if the volume has room";
    case GOSSIP_NOTICE_LIMIT_REACHED:
        return "gossip status says why no more is pruned, and what helps";
    case GOSSIP_NOTICE_TTL_DAMAGED:
        return "the store is damaged, so a ttl is not kept here: stop the node, and run `gossip "
               "recover`";
    case GOSSIP_NOTICE_INCOMPLETE:
        return "a condition was judged without the cluster's values, so the key may get a "
               "conflict; write with --complete to prevent that";
    case GOSSIP_NOTICE_CLOCK_JUMPED:
        return "if the clock is wrong, set it within an hour: then pruning by age goes on";
    case GOSSIP_NOTICE_NAMESAKE:
        return "tell them apart by their keys; if the older one is gone for good, as after a lost "
               "volume, remove it by its key with gossip remove";
    case GOSSIP_NOTICE_EVICTED:
        return "ask whoever has the cluster's key; to take part again, stop the node and run "
               "gossip join: in its directory if it was only removed, else in a new one";
    case GOSSIP_NOTICE_AHEAD:
        return "nothing if the clock is right now and the order of events in the log does not "
               "matter; else stop the node and run gossip recover --force";
    case GOSSIP_NOTICE_REISSUED:
        if (notice->number == GOSSIP_REISSUED_REPLACED)
            return "nothing: a later write had replaced this value, so its key is left out";
        return notice->number == GOSSIP_REISSUED_WHOLE
                   ? nullptr
                   : "it has lost its key: put or delete the value again";
    case GOSSIP_NOTICE_EVIDENCE:
        return (notice->number & (GOSSIP_EVIDENCE_MOVED | GOSSIP_EVIDENCE_BACKUP)) == 0
                   ? nullptr
                   : "if this is a copy of a node that runs elsewhere, stop it and run gossip "
                     "recover --new-key";
    case GOSSIP_NOTICE_TAKEN_BACK:
        return notice->number == 0 ? nullptr
                                   : "gossip log --contested shows all events behind cuts";
    case GOSSIP_NOTICE_VALUE_DROPPED:
        return "the export has it; put it again if the key should have this value";
    case GOSSIP_NOTICE_EXPORTED:
        return "keep the file elsewhere, or remove it; gossip import reads it";
    case GOSSIP_NOTICE_STRANGER:
        return "its certificate is from before the last gossip renew cluster, or by a removed "
               "member; if you know this node, let it in with gossip admit";
    default:
        return nullptr;
    }
}

/* The message's row says which fields the line has. Fields in `always` are added even if empty. */
void log_notice(struct log *log, const struct gossip_notice *notice, const char *author,
                const char *text)
{
    enum message message = message_of_notice(notice->kind);
    const struct message_row *row = message_row(message);
    const char *next = next_of(notice, text);
    char key[17];

    log_begin(log, message);
    for (enum field field = 0; field < FIELDS; field++) {
        bool always = row->always >> field & 1;

        if (!((row->always | row->sometimes) >> field & 1))
            continue;
        switch (field) {
        case FIELD_NODE:
            if (always || notice->name[0])
                log_add(log, field, notice->name);
            break;
        case FIELD_ADDRESS:
            if (always || notice->address.port != 0)
                log_add_address(log, field, &notice->address);
            break;
        case FIELD_DOT:
            if (always || notice->dot.seq != 0)
                add_dot(log, author, notice->dot.seq);
            break;
        case FIELD_KEY:
            snprintf(key, sizeof(key), "%016" PRIx64, notice->number);
            log_add(log, field, key);
            break;
        case FIELD_BY:
            log_add(log, field, cut_words[notice->number != 0]);
            break;
        case FIELD_EVIDENCE:
            add_evidence(log, notice->number);
            break;
        case FIELD_REASON:
            log_add(log, field, why_epoch(notice));
            break;
        case FIELD_BUDGET:
            log_add(log, field, gossip_budget_name((enum gossip_budget)notice->number));
            break;
        case FIELD_NEXT:
            if (next != nullptr)
                log_add(log, field, next);
            break;
        case FIELD_VALUE:
        case FIELD_FILE:
            if (always || text[0])
                log_add(log, field, text);
            break;
        default: /* COUNT and AHEAD_MS. */
            if (always || notice->number != 0)
                log_add_number(log, field, notice->number);
            break;
        }
    }
    log_end(log);
}

void log_stop_of_peer(struct log *log, const struct gossip_notice *notice)
{
    char key[17];

    snprintf(key, sizeof(key), "%016" PRIx64, notice->number);
    log_begin(log, MESSAGE_PEER_STOPPED);
    log_add(log, FIELD_NODE, notice->name);
    log_add_address(log, FIELD_ADDRESS, &notice->address);
    log_add(log, FIELD_KEY, key);
    log_end(log);
}
