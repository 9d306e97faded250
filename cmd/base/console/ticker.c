#include "cmd/base/console/ticker.h"

#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cmd/base/now.h"
#include "cmd/base/units.h"

constexpr int QUIET_MS = 1000;
constexpr int TICK_MS = 250;

struct traffic {
    uint64_t read;
    uint64_t written;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static struct {
    const char *verb; /* NULL: it is stopped. */
    pid_t pid;
    struct traffic before;
    uint64_t start_ms;
    uint64_t quiet_ms; /* Draw nothing before this time. */
    bool is_drawn;
    const char *things;
    uint64_t done;
    uint64_t total;
} ticker;

/* Zeros where the system does not tell. */
static struct traffic traffic_of(pid_t pid)
{
    struct traffic traffic = {};
    char text[64];
    FILE *file;

    snprintf(text, sizeof(text), "/proc/%ld/io", (long)pid);
    file = fopen(text, "re");
    if (!file)
        return traffic;
    /* NOLINTNEXTLINE(clang-analyzer-unix.BlockInCriticalSection): /proc does not block. */
    while (fgets(text, sizeof(text), file)) {
        if (strncmp(text, "rchar:", 6) == 0)
            traffic.read = strtoull(text + 6, nullptr, 10);
        if (strncmp(text, "wchar:", 6) == 0)
            traffic.written = strtoull(text + 6, nullptr, 10);
    }
    fclose(file);
    return traffic;
}

/* One write, so that no terminal shows half a line. */
static void draw(void)
{
    struct traffic now = traffic_of(ticker.pid);
    char progress[128] = "";

    if (ticker.total > 0)
        snprintf(progress, sizeof(progress), ", %" PRIu64 " of %" PRIu64 " %s", ticker.done,
                 ticker.total, ticker.things);
    else if (ticker.things)
        snprintf(progress, sizeof(progress), ", %" PRIu64 " %s", ticker.done, ticker.things);
    else if (now.read > ticker.before.read && now.written >= ticker.before.written)
        snprintf(progress, sizeof(progress), ", %s read, %s written",
                 units_write_size(now.read - ticker.before.read).text,
                 units_write_size(now.written - ticker.before.written).text);
    dprintf(STDERR_FILENO, "\r%s: %s%s\033[K", ticker.verb,
            units_write_roughly(now_ms() - ticker.start_ms).text, progress);
    ticker.is_drawn = true;
}

static void *tick(void *unused)
{
    for (bool runs = true; runs;) {
        nanosleep(&(struct timespec){0, TICK_MS * 1000000L}, nullptr);
        pthread_mutex_lock(&mutex);
        runs = ticker.verb != nullptr;
        if (runs && now_ms() >= ticker.quiet_ms && tcgetpgrp(STDERR_FILENO) == getpgrp())
            draw();
        pthread_mutex_unlock(&mutex);
    }
    return unused;
}

void ticker_start(const char *verb)
{
    const char *terminal = getenv("TERM");
    pthread_t thread;
    sigset_t all;
    sigset_t before;

    if (!isatty(STDERR_FILENO) || !terminal || strcmp(terminal, "dumb") == 0)
        return;
    ticker.verb = verb;
    ticker.start_ms = now_ms();
    ticker_follow(getpid());
    ticker_erase();
    /* Signals are for the work. Without a thread the work goes on unseen. */
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    if (pthread_create(&thread, nullptr, tick, nullptr) == 0)
        pthread_detach(thread);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void ticker_follow(pid_t pid)
{
    pthread_mutex_lock(&mutex);
    if (ticker.verb && ticker.pid != pid) {
        ticker.pid = pid;
        ticker.before = traffic_of(pid);
    }
    pthread_mutex_unlock(&mutex);
}

void ticker_count(const char *things, uint64_t done, uint64_t total)
{
    pthread_mutex_lock(&mutex);
    ticker.things = things;
    ticker.done = done;
    ticker.total = total;
    pthread_mutex_unlock(&mutex);
}

static void erase(bool stops)
{
    pthread_mutex_lock(&mutex);
    if (ticker.is_drawn)
        dprintf(STDERR_FILENO, "\r\033[K");
    ticker.is_drawn = false;
    if (stops)
        ticker.verb = nullptr;
    else if (ticker.verb)
        ticker.quiet_ms = now_ms() + QUIET_MS;
    pthread_mutex_unlock(&mutex);
}

void ticker_erase(void)
{
    erase(false);
}

void ticker_stop(void)
{
    erase(true);
}
