/*
 * A node inside a program: the contract of docs/reference/library.md, "Your process", and what a
 * writer is told when the node ends. The test can put the node's clocks forward, and can let the
 * calls fail that make a descriptor.
 */
#include "gossip/server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <assert.h>
#include <cmocka.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <locale.h>
#include <signal.h>
#include <sqlite3.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "gossip/directory.h"
#include "gossip/mailbox.h"
#include "gossip/reader.h"
#include "gossip/retention.h"
#include "gossip/view.h"
#include "tests/support/scratch.h"
#include "tests/support/skipped_time.h"

constexpr int TURNS_MAX = 6000;
constexpr int MINUTE_MS = 60000;
constexpr int DESCRIPTORS = 128;

static char place[64];
static char why[768];
static char answered[65536];
static struct gossip_server *server;

/* ---- Faults. ---- */

static unsigned calls;
static unsigned first_failing; /* 0: none. */
static bool fails_on;          /* Later calls fail too. */
static bool fails_to_write;
static bool lacks_fallocate; /* As musl does on ext3. */
static int sqlite_version;

static bool is_refused(void)
{
    calls++;
    if (first_failing == 0 || calls < first_failing || (calls > first_failing && !fails_on))
        return false;
    errno = EMFILE;
    return true;
}

static void end_lack(void)
{
    if (calls >= first_failing)
        first_failing = 0;
}

/* NOLINTBEGIN(bugprone-reserved-identifier, bugprone-macro-parentheses): the linker's names. */
#define WRAP(type, name, failure, parameters, arguments)                                           \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters                                                                  \
    {                                                                                              \
        return is_refused() ? failure : __real_##name arguments;                                   \
    }
WRAP(int, open64, -1, (const char *a, int b, int c), (a, b, c))
WRAP(int, openat64, -1, (int a, const char *b, int c, int d), (a, b, c, d))
WRAP(FILE *, fopen64, nullptr, (const char *a, const char *b), (a, b))
WRAP(DIR *, opendir, nullptr, (const char *a), (a))
WRAP(int, socket, -1, (int a, int b, int c), (a, b, c))
WRAP(int, accept4, -1, (int a, void *b, void *c, int d), (a, b, c, d))
WRAP(int, epoll_create1, -1, (int a), (a))
WRAP(int, eventfd, -1, (unsigned a, int b), (a, b))
WRAP(int, timerfd_create, -1, (int a, int b), (a, b))

/* A real signal meets this call too seldom. */
int __real_posix_fallocate64(int descriptor, off_t offset, off_t size);
int __wrap_posix_fallocate64(int descriptor, off_t offset, off_t size);
int __wrap_posix_fallocate64(int descriptor, off_t offset, off_t size)
{
    static unsigned count;

    if (lacks_fallocate)
        return EOPNOTSUPP;
    return count++ % 2 == 0 ? EINTR : __real_posix_fallocate64(descriptor, offset, size);
}

int __real_sqlite3_libversion_number(void);
int __wrap_sqlite3_libversion_number(void);
int __wrap_sqlite3_libversion_number(void)
{
    return sqlite_version != 0 ? sqlite_version : __real_sqlite3_libversion_number();
}
/* NOLINTEND(bugprone-reserved-identifier, bugprone-macro-parentheses) */

static ssize_t write_for_sqlite(int descriptor, const void *data, size_t size, off_t offset)
{
    if (!fails_to_write)
        return pwrite(descriptor, data, size, offset);
    errno = EIO;
    return -1;
}

/* ---- A node and its clients. ---- */

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static int enter(void **)
{
    const struct gossip_new_node node = {.size = sizeof(node), .name = "a", .founds = true};

    server = nullptr;
    first_failing = 0;
    return !scratch_directory("host", place, sizeof(place)) || chdir(place) < 0 ||
           mkdir("r", 0750) < 0 || gossip_directory_create("a", &node, why, sizeof(why)) != 1;
}

static void close_server(void)
{
    gossip_server_close(server);
    server = nullptr;
}

static int leave(void **)
{
    first_failing = 0;
    close_server();
    return chdir("/") < 0 || nftw(place, remove_one, 8, FTW_DEPTH | FTW_PHYS) < 0;
}

/* The options have blanks between them. */
static int start(const char *options)
{
    char *words[24] = {};
    char text[256];
    char *rest = text;

    snprintf(text, sizeof(text), "--dir a --listen 127.0.0.1:0 --log-fd none %s", options);
    for (size_t i = 0; rest != nullptr; i++)
        words[i] = strsep(&rest, " ");
    return gossip_server_open(words, why, sizeof(why), &server);
}

static void pass(uint64_t ms)
{
    skipped_ms += ms;
    assert_int_equal(gossip_server_run(server, 0), 1);
}

static int ask(const char *request)
{
    const char *answer = "";
    int status = gossip_server_ask(server, request, true, &answer);

    snprintf(answered, sizeof(answered), "%s", answer);
    return status;
}

static int say(const char *line, const char *body)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int client = __real_socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof(address.sun_path), "%s/a/api.sock", place);
    assert_int_equal(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_true(dprintf(client, "%s HTTP/1.0\r\nContent-Length: %zu\r\n\r\n%s", line, strlen(body),
                        body) > 0);
    return client;
}

/* Returns the status; 0 if the connection has ended without one. */
static int hear(int client)
{
    size_t size = 0;
    ssize_t count = -1;

    for (unsigned i = 0; count != 0 && (count > 0 || server != nullptr) && i < TURNS_MAX; i++) {
        if (count < 0 && server != nullptr) {
            pass(20);
            end_lack();
        }
        count = recv(client, answered + size, sizeof(answered) - 1 - size, MSG_DONTWAIT);
        size += count > 0 ? (size_t)count : 0;
    }
    while ((count = recv(client, answered + size, sizeof(answered) - 1 - size, MSG_DONTWAIT)) > 0)
        size += (size_t)count;
    answered[size] = '\0';
    close(client);
    return size < 12 ? 0 : (int)strtol(answered + 9, nullptr, 10);
}

/* Publishes so many events of size bytes in one run. Returns how many were written. */
static uint64_t publish(struct gossip *node, unsigned count, size_t size)
{
    static const char data[60000];
    struct gossip_result result;
    uint64_t written = 0;
    uint64_t ticket;

    for (unsigned i = 0; i < count; i++)
        assert_int_equal(gossip_publish(node, data, size, &ticket), GOSSIP_OK);
    for (unsigned i = 0; count > 0; i++) {
        assert_true(i < TURNS_MAX);
        if (server != nullptr)
            pass(0);
        else
            assert_int_equal(gossip_run(node), GOSSIP_OK);
        for (; gossip_result_pop(node, &result) == 1; count--) {
            assert_true(result.error == GOSSIP_OK || result.error == GOSSIP_ERR_FULL);
            written += result.error == GOSSIP_OK;
        }
        if (count > 0)
            end_lack();
    }
    return written;
}

static unsigned lack_at; /* The call that finds no descriptor; 0: none. */

/* Opens the files of the stopped node, and checks them. Returns how many events it was asked to
 * write. They are all in its first epoch, unless it had no descriptor for its twin. */
static uint64_t count_stored(void)
{
    struct gossip_directory *directory;
    struct gossip_start start;
    struct gossip *node;
    uint64_t count;

    assert_int_equal(gossip_directory_open("a", nullptr, why, sizeof(why), &directory), GOSSIP_OK);
    node = gossip_directory_node(directory);
    assert_int_equal(gossip_verify(node, nullptr, nullptr, nullptr), GOSSIP_OK);
    gossip_start_state(node, &start);
    assert_int_equal(start.evidence, 0);
    assert_in_range(gossip_author_count(node), 1, lack_at == 0 ? 1 : 2);
    count = gossip_last_delivery(node) - (gossip_author_count(node) - 1);
    gossip_directory_close(directory);
    return count;
}

static int end_of(pid_t child)
{
    int status;

    while (waitpid(child, &status, 0) < 0)
        assert_int_equal(errno, EINTR);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

/* ---- A rude program. ---- */

static void ignore(int)
{
}

/* With LOCPATH, glibc's setlocale() loses a block. */
/* NOLINTBEGIN(bugprone-reserved-identifier): the sanitizer chooses this name. */
const char *__lsan_default_suppressions(void);

const char *__lsan_default_suppressions(void)
{
    return "leak:argz_add_sep";
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void set_comma_locale(void)
{
    FILE *source = fopen("comma.src", "we");
    pid_t child;

    assert(source != nullptr);
    fputs("LC_NUMERIC\ndecimal_point \",\"\nthousands_sep \"\"\ngrouping -1\nEND LC_NUMERIC\n",
          source);
    fclose(source);
    if ((child = fork()) == 0) {
        execlp("localedef", "localedef", "--quiet", "-c", "-i", "comma.src", "./comma", nullptr);
        _exit(127);
    }
    end_of(child);
    setenv("LOCPATH", place, 1);
    if (setlocale(LC_NUMERIC, "comma") == nullptr)
        print_message("not tried: a decimal comma, which needs the package locales\n");
}

/* As a backup of the program's data does. */
static int read_one(const char *path, const struct stat *status, int, struct FTW *)
{
    return S_ISREG(status->st_mode) ? close(open(path, O_RDONLY | O_CLOEXEC)) : 0;
}

/* Another process asks for the lock with which SQLite begins to read. */
static void assert_store_is_locked(void)
{
    struct flock pending = {.l_type = F_RDLCK, .l_start = 0x40000000, .l_len = 1};
    char path[128];
    pid_t child;

    snprintf(path, sizeof(path), "%s/a/store.db", place);
    if ((child = fork()) == 0)
        _exit(fcntl(open(path, O_RDONLY | O_CLOEXEC), F_SETLK, &pending) == 0);
    assert_int_equal(end_of(child), 0);
}

/* A child cannot free its parent's store, so it ends before a sanitizer looks for leaks. */
static void end_child(int status, void *)
{
    close_server();
    _exit(status);
}

/* The child tries what it must not do, and its exit() closes the server. */
static void have_child(bool disowns)
{
    struct gossip *node = gossip_server_node(server);
    const struct gossip_query query = {.size = sizeof(query), .key = "k"};
    struct gossip_change change = {.size = sizeof(change)};
    struct gossip_reader *reader;
    struct gossip_values *values;
    struct gossip_view *view;
    uint64_t ticket;
    pid_t child;

    assert_int_equal(gossip_view_open(node, "", nullptr, &view), GOSSIP_OK);
    fflush(nullptr);
    if ((child = fork()) == 0) {
        if (disowns)
            gossip_server_disown(server);
        on_exit(end_child, nullptr);
        exit((gossip_publish(node, "x", 1, &ticket) != GOSSIP_ERR_CHILD) |
             (gossip_reader_open(node, nullptr, &reader) != GOSSIP_ERR_CHILD) << 1 |
             (gossip_values_open(node, &query, &values) != GOSSIP_ERR_CHILD) << 4 |
             (gossip_view_next(view, &change) != GOSSIP_ERR_CHILD) << 5 |
             (ask("POST /v1/invitations") != GOSSIP_ERR_CHILD) << 2 |
             (gossip_server_run(server, gossip_server_timeout_ms(server)) != GOSSIP_ERR_CHILD)
                 << 3);
    }
    assert_int_equal(end_of(child), 0);
    gossip_view_close(view);
}

static void test_rude_program(void **)
{
    const struct itimerval often = {{0, 1000}, {0, 1000}};
    int taken[DESCRIPTORS];
    bool was_open[DESCRIPTORS];
    struct rlimit limit;
    uint64_t written = 0;

    for (int i = 0; i < DESCRIPTORS; i++)
        was_open[i] = fcntl(i, F_GETFD) >= 0;
    set_comma_locale();
    getrlimit(RLIMIT_NOFILE, &limit);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){DESCRIPTORS, limit.rlim_max}), 0);
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore}, nullptr);
    setitimer(ITIMER_REAL, &often, nullptr);
    assert_int_equal(start("--readers r --http 127.0.0.1:0"), GOSSIP_OK);
    assert_int_equal(chdir("/"), 0);
    for (unsigned round = 0; round < 2; round++) {
        struct gossip *node = gossip_server_node(server);
        int view = say("GET /v1/view", "");
        size_t count = 0;
        uint64_t some;
        int client;

        pass(0);
        close(say("GET /v1/log", "")); /* An answer to it would raise SIGPIPE. */
        client = say("PUT /v1/value?key=k", "v");
        have_child(round == 1);
        assert_int_equal(hear(client), 200);
        assert_int_equal(nftw(place, read_one, 8, FTW_PHYS), 0);
        assert_store_is_locked();
        for (int i = 0; i < DESCRIPTORS; i++)
            assert_true(was_open[i] || (fcntl(i, F_GETFD) & FD_CLOEXEC) != 0);

        client = say("GET /healthz", "");
        while ((taken[count] = dup(STDERR_FILENO)) >= 0)
            count++;
        for (unsigned i = 0; (some = publish(node, 10, 60000)) == 10; i++) {
            assert_true(i < 100);
            written += some;
        }
        written += some;
        assert_int_equal(ask("GET /readyz"), 503);
        for (unsigned i = 0; gossip_server_timeout_ms(server) == 0; i++) { /* It does not spin. */
            assert_true(i < 20);
            pass(0);
        }
        while (count > 0)
            close(taken[--count]);
        assert_int_equal(hear(client), 200);
        assert_int_equal(ask("GET /metrics"), 200);
        assert_null(strstr(answered, "\"own\",kind=\"descriptors\"} 0"));
        assert_int_equal(hear(say("PUT /v1/value?key=k", "v")), 507);
        assert_non_null(strstr(answered, "no free descriptor"));
        pass(MINUTE_MS);
        assert_int_equal(publish(node, 10, 60000), 10);
        written += 11;

        assert_int_equal(ask("POST /v1/invitations?rights=admit"), 200); /* Needs cluster.key. */
        assert_int_equal(ask("GET /v1/live"), 200);
        assert_int_equal(
            sscanf(strstr(answered, "\"rates\""), "\"rates\":{\"published\":%*d%c", why), 1);
        assert_int_equal(why[0], '.');
        close(view);
    }
    assert_true(uselocale((locale_t)0) == LC_GLOBAL_LOCALE);
    close_server();
    setitimer(ITIMER_REAL, &(struct itimerval){{0, 0}, {0, 0}}, nullptr);
    setrlimit(RLIMIT_NOFILE, &limit);
    setlocale(LC_NUMERIC, "C");
    for (int i = 0; i < DESCRIPTORS; i++)
        assert_int_equal(fcntl(i, F_GETFD) >= 0, was_open[i]);
    assert_int_equal(chdir(place), 0);
    assert_int_equal(count_stored(), written);
}

/* What a program opens by a relative path stays where it was, and a child leaves it alone. */
static void test_files_stay_in_their_place(void **)
{
    const struct gossip_record record = {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "x"}};
    struct gossip_store *stores[2];
    struct gossip_saver *saver;
    struct stat status;
    const char *name;
    pid_t child;
    int result;

    assert_int_equal(gossip_sqlite_open("new.db", GOSSIP_SQLITE_CREATE, nullptr, 0, &stores[0]), 0);
    assert_int_equal(gossip_file_open("new.json", GOSSIP_FILE_CREATE, nullptr, 0, &stores[1]), 0);
    assert_int_equal(gossip_saver_open("a", &saver), GOSSIP_OK);
    assert_int_equal(stores[0]->ops->backup_begin(stores[0], "copy.db"), GOSSIP_OK);
    assert_int_equal(chdir("r"), 0);
    while ((result = stores[0]->ops->backup_step(stores[0])) == 0)
        continue;
    assert_int_equal(result, 1);
    assert_int_equal(stores[0]->ops->write_side(stores[0], &(struct gossip_side){.boot = 1}), 0);
    assert_int_equal(stores[1]->ops->save(stores[1], &record, 1), GOSSIP_OK);
    assert_int_equal(saver->ops->write(saver, (const uint8_t *)"once", 4), GOSSIP_OK);
    fflush(stdout);
    if ((child = fork()) == 0) {
        gossip_saver_close(saver);
        _exit(0);
    }
    assert_int_equal(end_of(child), 0);
    assert_int_equal(saver->ops->finish(saver, &name), GOSSIP_OK);
    assert_int_equal(stat(name, &status), 0);
    assert_int_equal(status.st_size, 4);
    assert_int_equal(rmdir("../r"), 0);
    first_failing = calls + 1; /* The machine must not seem to be another one. */
    assert_int_equal(stores[0]->ops->fingerprint(stores[0], (uint8_t[GOSSIP_HASH_SIZE]){}),
                     GOSSIP_ERR_FULL);
    gossip_saver_close(saver);
    gossip_store_close(stores[0]);
    gossip_store_close(stores[1]);
}

static void test_old_sqlite_is_named(void **)
{
    sqlite_version = 3032003;
    assert_int_equal(start("--period 1s"), GOSSIP_ERR_INVALID);
    sqlite_version = 0;
    assert_non_null(strstr(why, "needs SQLite 3.40, and found"));
}

/* ---- No descriptor. ---- */

/* Repeats a step that may fail once, and only if a call was refused meanwhile. */
#define PATIENTLY(step)                                                                            \
    for (unsigned tries = 0; !(step); tries++) {                                                   \
        assert_true(tries == 0 && calls >= lack_at && lack_at > 0);                                \
        end_lack();                                                                                \
        skipped_ms += MINUTE_MS;                                                                   \
    }

static bool publishes(struct gossip *node, unsigned count, size_t size, uint64_t *written)
{
    uint64_t some = publish(node, count, size);

    *written += some;
    return some == count;
}

static bool backs_up(void)
{
    char request[128];
    int status;

    remove("copy.db");
    snprintf(request, sizeof(request), "POST /v1/backup?file=%s/copy.db", place);
    for (status = ask(request); status == 200 && !strstr(answered, "\"done\":true");
         status = ask("GET /v1/backup"))
        pass(0);
    return status == 200;
}

static void live_as_server(void)
{
    uint64_t written = 0;

    PATIENTLY(start("--readers r --store-max 64MiB") == GOSSIP_OK)
    PATIENTLY(hear(say("PUT /v1/value?key=k", "v")) == 200)
    PATIENTLY(publishes(gossip_server_node(server), 8, 60000, &written))
    PATIENTLY(ask("POST /v1/invitations") == 200)
    PATIENTLY(ask("GET /metrics") == 200)
    PATIENTLY(backs_up())
    close_server();
    first_failing = 0;
    assert_int_equal(count_stored(), written + 1);
}

static void live_without_network(void)
{
    const struct gossip_options more = {.size = sizeof(more), .poison_crashes = 1};
    const struct gossip_directory_options options = {.size = sizeof(options), .node = &more};
    struct gossip_directory *directory;
    struct gossip_event event;
    struct gossip_stats stats;
    uint64_t written = 0;

    PATIENTLY(gossip_directory_open("a", &options, why, sizeof(why), &directory) == GOSSIP_OK)
    PATIENTLY(publishes(gossip_directory_node(directory), 1, 1, &written))
    PATIENTLY(publishes(gossip_directory_node(directory), GOSSIP_LEASE + 1, 1, &written))
    assert_int_equal(gossip_event_pop(gossip_directory_node(directory), &event), 1);
    assert_int_equal(gossip_run(gossip_directory_node(directory)), GOSSIP_OK);
    first_failing = 0;
    gossip_directory_close(directory);
    assert_int_equal(count_stored(), written);
    /* The event that was popped has not ended the process. */
    assert_int_equal(gossip_directory_open("a", &options, why, sizeof(why), &directory), GOSSIP_OK);
    gossip_stats(gossip_directory_node(directory), &stats);
    assert_int_equal(stats.poisonous, 0);
    gossip_directory_close(directory);
}

static void live_as_observer(void)
{
    const struct gossip_directory_options options = {.size = sizeof(options), .is_observer = true};
    const struct gossip_record record = {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "x"}};
    struct gossip_directory *directory;
    struct gossip_store *store;

    PATIENTLY(gossip_directory_open("a", &options, why, sizeof(why), &directory) == GOSSIP_OK)
    store = gossip_directory_store(directory);
    PATIENTLY(store->ops->save(store, &record, 1) == GOSSIP_OK)
    gossip_directory_close(directory);
}

/* Each call fails in turn: alone, and with all later calls until the step has ended. */
static void test_each_descriptor_may_lack(void **state)
{
    static void (*const lives[])(void) = {live_as_server, live_without_network, live_as_observer};

    for (size_t i = 0; i < 2 * sizeof(lives) / sizeof(lives[0]); i++) {
        unsigned all = 0;

        for (lack_at = 0; lack_at <= all; lack_at++) {
            assert_int_equal(leave(state) || enter(state), 0);
            calls = 0;
            first_failing = lack_at;
            fails_on = i % 2 == 1;
            lives[i / 2]();
            all = lack_at == 0 ? calls : all;
        }
        assert_true(all > 5);
    }
    lack_at = 0;
}

/* ---- Every way of writing, and every way of ending. ---- */

enum way { BY_POST, BY_SUBMIT, BY_PUT, BY_LINES, WAYS };
enum moment { HANDED_IN, TAKEN, HELD_AT_START, RUN, ANSWERED, MOMENTS };
enum ending { STOP_CLOSE, STOP_RUN_CLOSE, CLOSE_STOP, FAIL_STOP, FAIL_STOP_AS_ORDERLY, ENDINGS };
static char join_silent[16 + GOSSIP_ADDRESS_TEXT_MAX] =
    "--join "; /* A node waits for its answer. */

enum told { NOT_WRITTEN, WRITTEN, UNKNOWN };

static enum told told_by_result(const struct gossip_result *result, bool wants_copy)
{
    if (result->error == GOSSIP_ERR_STOPPED || result->error == GOSSIP_ERR_IO)
        return result->error == GOSSIP_ERR_IO ? UNKNOWN : NOT_WRITTEN;
    assert_int_equal(result->error, wants_copy ? GOSSIP_ERR_UNCONFIRMED : GOSSIP_OK);
    assert_int_equal(result->dot.seq, 1);
    return WRITTEN;
}

static enum told told_by_answer(int client)
{
    hear(client);
    return strstr(answered, "\"dot\":\"a:1\"") ? WRITTEN
           : strstr(answered, "not written")   ? NOT_WRITTEN
                                               : UNKNOWN;
}

static void end_with(enum ending ending, struct gossip_mailbox *mailbox)
{
    int error = GOSSIP_ERR_STOPPED;

    if (ending == CLOSE_STOP)
        close_server();
    if (ending >= FAIL_STOP) {
        assert_int_equal(gossip_publish(gossip_server_node(server), "", 0, &(uint64_t){}), 0);
        fails_to_write = true;
        skipped_ms += MINUTE_MS;
        assert_int_equal(gossip_server_run(server, 0), GOSSIP_ERR_IO);
        assert_int_equal(gossip_publish(gossip_server_node(server), "", 0, &(uint64_t){}),
                         GOSSIP_ERR_IO);
        error = ending == FAIL_STOP ? GOSSIP_ERR_IO : error;
    }
    gossip_mailbox_stop(mailbox, error);
    if (ending == STOP_RUN_CLOSE)
        pass(MINUTE_MS);
    close_server();
    fails_to_write = false;
}

static bool is_stored(const char *data)
{
    struct gossip_directory *directory;
    struct gossip_event event;
    bool is = false;

    assert_int_equal(gossip_directory_open("a", nullptr, why, sizeof(why), &directory), GOSSIP_OK);
    while (gossip_event_pop(gossip_directory_node(directory), &event) == 1)
        is = is || (event.size == strlen(data) && memcmp(event.data, data, event.size) == 0);
    gossip_directory_close(directory);
    return is;
}

static void write_and_end(enum way way, bool wants_copy, enum moment moment, enum ending ending)
{
    const struct gossip_publication pay = {.size = sizeof(pay),
                                           .data = "pay",
                                           .data_size = 3,
                                           .received_by = wants_copy,
                                           .timeout_ms = 60 * MINUTE_MS};
    struct gossip_mailbox *mailbox;
    struct gossip_post *post = nullptr;
    struct gossip_result result;
    char line[128];
    enum told told;
    int client = -1;

    assert_int_equal(start(moment == HELD_AT_START ? join_silent : "--period 1s"), GOSSIP_OK);
    assert_int_equal(gossip_mailbox_open(nullptr, &mailbox), GOSSIP_OK);
    snprintf(line, sizeof(line), "%s%s",
             way == BY_PUT ? "PUT /v1/value?key=k" : "POST /v1/events?lines",
             wants_copy ? "&received_by=1&timeout_ms=1h" : "");
    if (way == BY_POST)
        assert_int_equal(gossip_mailbox_post_with(mailbox, &pay, &post), GOSSIP_OK);
    else if (way == BY_SUBMIT)
        assert_int_equal(gossip_mailbox_submit(mailbox, &pay, nullptr), GOSSIP_OK);
    else
        client = say(line, "pay");
    if (moment >= TAKEN)
        gossip_mailbox_take(mailbox, gossip_server_node(server));
    for (unsigned i = 0; moment >= HELD_AT_START && i < 3; i++)
        pass(0);
    while (moment == ANSWERED && gossip_result_pop(gossip_server_node(server), &result) == 1)
        gossip_mailbox_answer(mailbox, &result);
    if (client >= 0)
        shutdown(client, SHUT_WR);
    end_with(ending, mailbox);

    if (client < 0)
        assert_int_equal(post ? gossip_post_wait(post, 0, &result)
                              : gossip_mailbox_result_pop(mailbox, &result, nullptr),
                         1);
    told = client < 0 ? told_by_result(&result, wants_copy) : told_by_answer(client);
    gossip_post_destroy(post);
    gossip_mailbox_close(mailbox);
    if (client < 0 && ending >= FAIL_STOP && (moment == TAKEN || moment == HELD_AT_START))
        assert_int_equal(told, UNKNOWN); /* It was in the commit that has failed. */
    /* Nobody can tell after a failed commit, or about a request that the node has never read. */
    if (told == UNKNOWN ? (moment >= RUN && client < 0) ||
                              (ending < FAIL_STOP && (client < 0 || moment >= HELD_AT_START))
                        : (told == WRITTEN) != is_stored("pay"))
        fail_msg("way %d, copy %d, moment %d, ending %d: told %d", way, wants_copy, moment, ending,
                 told);
}

static void test_not_written_means_not_written(void **state)
{
    struct gossip_transport *silent;
    struct gossip_address address;

    assert_int_equal(gossip_udp_open("127.0.0.1:0", nullptr, 0, &silent), GOSSIP_OK);
    silent->ops->address(silent, &address);
    gossip_address_to_text(&address, join_silent + strlen(join_silent));
    for (unsigned i = 0; i < WAYS * 2 * MOMENTS * ENDINGS; i++) {
        assert_int_equal(leave(state) || enter(state), 0);
        write_and_end(i % WAYS, i / WAYS % 2, i / WAYS / 2 % MOMENTS, i / WAYS / 2 / MOMENTS);
    }
    gossip_transport_close(silent);
}

static void write_with_reserve(void)
{
    struct stat status;

    assert_int_equal(start("--alone-after 1ms"), GOSSIP_OK);
    assert_int_equal(hear(say("POST /v1/events", "one")), 200);
    assert_int_equal(stat("a/store.db.reserve", &status), 0);
    assert_in_range(status.st_size, 1, status.st_blocks * 512);
    close_server();
}

static void test_reserve_holds_blocks(void **)
{
    lacks_fallocate = true;
    write_with_reserve();
    assert_int_equal(truncate("a/store.db.reserve", 0), 0);
    assert_int_equal(truncate("a/store.db.reserve", 16 << 20), 0);
    write_with_reserve();
    lacks_fallocate = false;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_rude_program, enter, leave),
        cmocka_unit_test_setup_teardown(test_files_stay_in_their_place, enter, leave),
        cmocka_unit_test_setup_teardown(test_old_sqlite_is_named, enter, leave),
        cmocka_unit_test_setup_teardown(test_reserve_holds_blocks, enter, leave),
        cmocka_unit_test_setup_teardown(test_each_descriptor_may_lack, enter, leave),
        cmocka_unit_test_setup_teardown(test_not_written_means_not_written, enter, leave),
    };
    sqlite3_vfs *files = sqlite3_vfs_find(nullptr);

    files->xSetSystemCall(files, "open", (sqlite3_syscall_ptr)__wrap_open64);
    files->xSetSystemCall(files, "pwrite64", (sqlite3_syscall_ptr)write_for_sqlite);
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
