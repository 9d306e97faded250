#include "cmd/verbs/follow/watch_command.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/file.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/json_writer.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/client/cursor_file.h"
#include "gossip/base/hex.h"

struct job {
    struct json_logged logged;
    struct text dot;
    struct text clock;
    struct text time;
    int lock; /* The program inherits it; or -1. */
};

static void add_entry(void *context, const char *author, uint64_t count)
{
    json_put_number(context, author, count);
}

static bool prepare(const void *context)
{
    const struct job *job = context;
    const struct json_event *event = &job->logged.event;
    char hash[2 * GOSSIP_HASH_SIZE + 1];
    char supersedes[2 * GOSSIP_HASH_SIZE + 1] = "";

    hex_write(event->hash, GOSSIP_HASH_SIZE, hash);
    if (event->has_supersedes)
        hex_write(event->supersedes, GOSSIP_HASH_SIZE, supersedes);
    return (job->lock < 0 || fcntl(job->lock, F_SETFD, 0) == 0) &&
           program_set("GOSSIP_DOT", job->dot.data) &&
           program_set("GOSSIP_AUTHOR", event->author) &&
           program_set_number("GOSSIP_SEQ", event->seq) &&
           program_set("GOSSIP_CLOCK", job->clock.data) &&
           program_set("GOSSIP_TIME", job->time.data) && program_set("GOSSIP_HASH", hash) &&
           program_set("GOSSIP_ID", event->id) && program_set("GOSSIP_SUPERSEDES", supersedes) &&
           program_set("GOSSIP_KIND", job->logged.kind) &&
           program_set("GOSSIP_KEY", job->logged.key) &&
           program_set("GOSSIP_CURSOR", event->cursor);
}

/* If a watch is killed, the programs of its run keep the lock until they end. */
static enum exit_code lock_run(struct program *program, const char *cursor_file, struct job *job)
{
    constexpr int AGAIN_MS = 100;
    enum exit_code code = EXIT_LOCKED;

    for (bool is_first = true; code == EXIT_LOCKED && !program->is_interrupted; is_first = false) {
        code = cursor_file_lock(cursor_file, ".run.lock", true, &job->lock);
        if (code == EXIT_LOCKED && is_first)
            complain(
                "watch: programs of an earlier watch on %s still run; this waits for their end",
                cursor_file);
        if (code == EXIT_LOCKED)
            program_pause(program, AGAIN_MS);
    }
    return code == EXIT_LOCKED ? EXIT_OK : code;
}

static enum exit_code run_job(struct program *program, const char *cursor_file, struct job *job,
                              bool *ret_is_done)
{
    struct program_job runs = {.prepare = prepare,
                               .context = job,
                               .input = job->logged.event.data,
                               .input_size = job->logged.event.size,
                               .name = job->dot.data,
                               .stays = "the cursor stays before this event"};
    enum exit_code code = cursor_file ? lock_run(program, cursor_file, job) : EXIT_OK;

    while (code == EXIT_OK && !runs.is_done && !program->is_interrupted) {
        code = program_try(program, &runs);
        if (code == EXIT_OK && !runs.is_done)
            program_pause(program, runs.pause_ms);
    }
    *ret_is_done = runs.is_done;
    return code;
}

enum exit_code watch_command_run(struct program *program, const char *cursor_file, const char *line,
                                 size_t size, bool *ret_is_done)
{
    struct job job = {.lock = -1};
    struct json_event *event = &job.logged.event;
    struct text cursor = {};
    enum exit_code code = EXIT_INPUT_OUTPUT;
    bool is_read;

    *ret_is_done = false;
    json_open(&job.clock, nullptr);
    is_read = json_read_logged(line, size, add_entry, &job.clock, &job.logged) &&
              json_read_cursor(line, size, &cursor);
    json_close(&job.clock);
    text_print(&job.dot, "%s:%" PRIu64, event->author, event->seq);
    text_add_time(&job.time, job.logged.time_ms);
    event->cursor = cursor.data;
    if (is_read && !cursor.failed && !job.clock.failed && !job.dot.failed && !job.time.failed)
        code = run_job(program, cursor_file, &job, ret_is_done);
    else
        complain("watch: cannot read an event of the node on %s; free some memory, and check that "
                 "the node runs this version",
                 program->directory);
    if (job.lock >= 0) {
        flock(job.lock, LOCK_UN); /* Also for a daemon that the program has started. */
        close(job.lock);
    }
    json_event_clear(event);
    text_clear(&job.dot);
    text_clear(&job.clock);
    text_clear(&job.time);
    return code;
}
