/*
 * A whole node in the main thread, and workers that write through a mailbox and read a shared copy
 * of the values. Each worker finds its own write in that copy. It takes the options of
 * `gossip node`. Build it outside this tree with
 *
 *     cc -pthread workers.c $(pkg-config --cflags --libs gossip-server)
 */
#include <err.h>
#include <gossip/mailbox.h>
#include <gossip/server.h>
#include <gossip/view.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { WORKERS = 4, ROUNDS = 25 };

static struct gossip_mailbox *mailbox;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int counts[WORKERS]; /* The copy of "count/0", "count/1" ..., under the lock. */
static int ended[2];        /* A pipe: each worker writes a byte at its end. */

static int check(int result, const char *what)
{
    if (result < 0)
        errx(1, "%s: %s", what, gossip_strerror(result));
    return result;
}

static void *work(void *count)
{
    char key[32], data[32];
    struct gossip_publication put = {.size = sizeof(put), .key = key, .data = data};
    struct gossip_result result;
    struct gossip_post *post;

    snprintf(key, sizeof(key), "count/%d", (int)((int *)count - counts));
    for (int round = 1; round <= ROUNDS; round++) {
        put.data_size = (size_t)snprintf(data, sizeof(data), "%d", round);
        check(gossip_mailbox_post_with(mailbox, &put, &post), "post");
        gossip_post_wait(post, -1, &result);
        gossip_post_destroy(post);
        check(result.error, key);
        pthread_mutex_lock(&lock);
        if (*(int *)count != round)
            errx(1, "%s is %d after the put of %d", key, *(int *)count, round);
        pthread_mutex_unlock(&lock);
    }
    if (write(ended[1], "", 1) != 1)
        err(1, "pipe");
    return NULL;
}

/* It holds the lock until the view has no more changes, so that no worker sees half a copy. */
static int update_copy(struct gossip_view *view)
{
    struct gossip_change change = {.size = sizeof(change)};
    char data[32];
    int got;

    pthread_mutex_lock(&lock);
    while ((got = gossip_view_next(view, &change)) == 1) {
        if (change.kind == GOSSIP_CHANGE_RESET)
            memset(counts, 0, sizeof(counts));
        if (change.kind != GOSSIP_CHANGE_KEY)
            continue;
        unsigned long worker = strtoul(change.key + strlen("count/"), NULL, 10);

        snprintf(data, sizeof(data), "%.*s", (int)change.data_size,
                 change.data ? (const char *)change.data : "");
        if (worker < WORKERS)
            counts[worker] = (int)strtol(data, NULL, 10);
    }
    pthread_mutex_unlock(&lock);
    return got;
}

int main(int argc, char **argv)
{
    char why[768] = "usage: workers --dir D --listen ADDR:PORT ...";
    pthread_t workers[WORKERS];
    struct gossip_server *server;
    struct gossip_result result;
    struct gossip_view *view;
    int got = 1;

    if (argc < 2 || gossip_server_open(argv + 1, why, sizeof(why), &server) < 0)
        errx(1, "%s", why);
    struct gossip *node = gossip_server_node(server);

    check(gossip_view_open(node, "count/", NULL, &view), "view");
    check(gossip_mailbox_open(NULL, &mailbox), "mailbox");
    if (pipe(ended) < 0)
        err(1, "pipe");
    for (int i = 0; i < WORKERS; i++)
        if (pthread_create(&workers[i], NULL, work, &counts[i]) != 0)
            errx(1, "cannot start a thread");

    for (int working = WORKERS; working > 0 && got == 1;) {
        struct pollfd waits[] = {{check(gossip_server_poll_fd(server), "server"), POLLIN, 0},
                                 {gossip_mailbox_poll_fd(mailbox), POLLIN, 0},
                                 {ended[0], POLLIN, 0}};

        if (poll(waits, 3, gossip_server_timeout_ms(server)) > 0 && waits[2].revents != 0)
            working -= read(ended[0], &(char){0}, 1) == 1;
        gossip_mailbox_take(mailbox, node);
        got = gossip_server_run(server, 0);
        if (got >= 0) /* Before the answers: a worker that has its answer reads at once. */
            check(update_copy(view), "view");
        while (gossip_result_pop(node, &result) == 1)
            gossip_mailbox_answer(mailbox, &result);
    }

    gossip_mailbox_stop(mailbox, got < 0 ? got : GOSSIP_ERR_STOPPED);
    for (int i = 0; i < WORKERS; i++)
        pthread_join(workers[i], NULL);
    gossip_mailbox_close(mailbox);
    gossip_view_close(view);
    gossip_server_close(server);
    printf("%d workers have each read their %d writes\n", WORKERS, ROUNDS);
    return 0;
}
