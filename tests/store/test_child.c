/*
 * After fork() the child has a copy of all that its parent has open. Whatever it does with that is
 * an error, or nothing; the parent goes on as if there were no child.
 */
#include "gossip/gossip.h"
#include "gossip/mailbox.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

struct parent {
    char directory[64];
    char path[96];
    struct gossip_cluster *cluster;
    struct gossip_identity *identity;
    struct gossip_store *store;
    struct gossip_transport *transport;
    struct gossip *gossip;
    struct gossip_mailbox *mailbox;
    struct gossip_post *post;
};

enum place { IN_FILE, IN_MEMORY, CLOCK_ALONE };

static int open_store(enum place place, const char *path, bool is_new,
                      struct gossip_store **ret_store)
{
    switch (place) {
    case IN_FILE:
        return gossip_sqlite_open(path, is_new ? GOSSIP_SQLITE_CREATE : GOSSIP_SQLITE_OPEN, nullptr,
                                  0, ret_store);
    case IN_MEMORY:
        return gossip_memory_open(ret_store);
    case CLOCK_ALONE:
        return gossip_file_open(path, is_new ? GOSSIP_FILE_CREATE : GOSSIP_FILE_OPEN, nullptr, 0,
                                ret_store);
    }
    abort();
}

static void begin(struct parent *parent, enum place place)
{
    *parent = (struct parent){.directory = "/tmp/gossip-child-XXXXXX"};
    assert_non_null(mkdtemp(parent->directory));
    snprintf(parent->path, sizeof(parent->path), "%s/store", parent->directory);
    assert_int_equal(gossip_cluster_create(gossip_system_time(), &parent->cluster), GOSSIP_OK);
    assert_int_equal(
        gossip_identity_create(parent->cluster, "n1", 0, gossip_system_time(), &parent->identity),
        GOSSIP_OK);
    assert_int_equal(open_store(place, parent->path, true, &parent->store), GOSSIP_OK);
    assert_int_equal(gossip_udp_open("127.0.0.1:0", nullptr, 0, &parent->transport), GOSSIP_OK);
    assert_int_equal(gossip_create(&(struct gossip_options){.size = sizeof(struct gossip_options),
                                                            .store = parent->store,
                                                            .transport = parent->transport,
                                                            .time = gossip_system_time(),
                                                            .identity = parent->identity},
                                   &parent->gossip),
                     GOSSIP_OK);
    assert_int_equal(gossip_mailbox_open(nullptr, &parent->mailbox), GOSSIP_OK);
}

/* Publishes one event; its seq, or an error. */
static int64_t publish(struct parent *parent)
{
    struct gossip_result result;
    uint64_t ticket;
    int error = gossip_publish(parent->gossip, "x", 1, &ticket);

    if (error >= 0)
        error = gossip_run(parent->gossip);
    if (error < 0)
        return error;
    assert_int_equal(gossip_result_pop(parent->gossip, &result), 1);
    return result.error < 0 ? result.error : (int64_t)result.dot.seq;
}

static void close_all(struct parent *parent)
{
    gossip_post_destroy(parent->post);
    gossip_mailbox_stop(parent->mailbox, GOSSIP_ERR_STOPPED);
    gossip_mailbox_close(parent->mailbox);
    gossip_destroy(parent->gossip);
    parent->transport->ops->close(parent->transport);
    parent->store->ops->close(parent->store);
}

/* What is wrong with what the child can do; 0: nothing. */
static int try_all(struct parent *parent, bool keeps_events)
{
    const struct gossip_store_ops *store = parent->store->ops;
    struct gossip_record record = {.kind = GOSSIP_RECORD_META,
                                   .as.meta = {.name = "x", .number = 1}};
    struct gossip_datagram datagram;
    struct gossip_result result;
    struct gossip_event event;
    struct gossip_post *post;

    if (parent->transport->ops->receive(parent->transport, &datagram, 1) != GOSSIP_ERR_CHILD)
        return 1;
    if (store->save(parent->store, &record, 1) != GOSSIP_ERR_CHILD)
        return 2;
    if (gossip_mailbox_post(parent->mailbox, "y", 1, &post) != GOSSIP_ERR_CHILD)
        return 3;
    if (gossip_post_wait(parent->post, -1, &result) != GOSSIP_ERR_CHILD)
        return 4;
    if (gossip_mailbox_result_pop(parent->mailbox, &result, nullptr) != GOSSIP_ERR_CHILD)
        return 4;
    if (keeps_events && publish(parent) != GOSSIP_ERR_CHILD)
        return 5;
    if (gossip_run(parent->gossip) != GOSSIP_ERR_CHILD)
        return 6;
    if (gossip_event_pop(parent->gossip, &event) != GOSSIP_ERR_CHILD)
        return 7;
    return 0;
}

static int end_of(pid_t child)
{
    int status;

    assert_int_equal(waitpid(child, &status, 0), child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void remove_all(struct parent *parent)
{
    char lock[128];

    gossip_store_remove(parent->path, nullptr, 0); /* In memory there is none. */
    snprintf(lock, sizeof(lock), "%s.lock", parent->path);
    unlink(lock);
    assert_int_equal(rmdir(parent->directory), 0);
    gossip_identity_destroy(parent->identity);
    gossip_cluster_destroy(parent->cluster);
}

static void has_child(enum place place)
{
    bool keeps_events = place != CLOCK_ALONE;
    struct gossip_store *second;
    struct gossip_result result;
    struct parent parent;

    begin(&parent, place);
    if (keeps_events)
        assert_int_equal(publish(&parent), 1);
    assert_int_equal(gossip_mailbox_post(parent.mailbox, "x", 1, &parent.post), GOSSIP_OK);
    for (int i = 0; i < 2; i++) {
        pid_t child = fork();

        assert_true(child >= 0);
        if (child == 0) {
            int wrong = i == 0 ? try_all(&parent, keeps_events) : 0;

            close_all(&parent); /* Also where nothing was tried before. */
            _exit(wrong);
        }
        assert_int_equal(end_of(child), 0);
        if (place != IN_MEMORY)
            assert_int_equal(open_store(place, parent.path, false, &second), GOSSIP_ERR_LOCKED);
        if (keeps_events)
            assert_int_equal(publish(&parent), i + 2);
        else
            assert_int_equal(gossip_run(parent.gossip), GOSSIP_OK);
    }
    if (keeps_events) {
        gossip_mailbox_take(parent.mailbox, parent.gossip); /* What was posted before is there. */
        assert_int_equal(gossip_run(parent.gossip), GOSSIP_OK);
        assert_int_equal(gossip_result_pop(parent.gossip, &result), 1);
        assert_int_equal(gossip_mailbox_answer(parent.mailbox, &result), 1);
        assert_int_equal(gossip_post_wait(parent.post, 0, &result), 1);
        assert_int_equal(result.dot.seq, 4);
        assert_int_equal(gossip_verify(parent.gossip, nullptr, nullptr, nullptr), GOSSIP_OK);
    }
    close_all(&parent);
    if (place != IN_MEMORY) {
        assert_int_equal(open_store(place, parent.path, false, &second), GOSSIP_OK);
        second->ops->close(second);
    }
    remove_all(&parent);
}

static void test_sqlite_store(void **)
{
    has_child(IN_FILE);
}

static void test_memory_store(void **)
{
    has_child(IN_MEMORY);
}

static void test_file_store(void **)
{
    has_child(CLOCK_ALONE);
}

/* What the parent is dealing with stays marked, though its child destroys a copy of the node. */
static void test_marker_stays(void **)
{
    struct gossip_marker before;
    struct gossip_marker after;
    struct gossip_event event;
    struct parent parent;
    pid_t child;

    begin(&parent, IN_FILE);
    gossip_destroy(parent.gossip);
    assert_int_equal(gossip_create(&(struct gossip_options){.size = sizeof(struct gossip_options),
                                                            .store = parent.store,
                                                            .transport = parent.transport,
                                                            .time = gossip_system_time(),
                                                            .identity = parent.identity,
                                                            .poison_crashes = 3},
                                   &parent.gossip),
                     GOSSIP_OK);
    assert_int_equal(publish(&parent), 1);
    assert_int_equal(gossip_event_pop(parent.gossip, &event), 1);
    assert_int_equal(parent.store->ops->read_marker(parent.store, &before), GOSSIP_OK);
    assert_memory_equal(before.hash, event.hash, GOSSIP_HASH_SIZE);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        close_all(&parent);
        _exit(0);
    }
    assert_int_equal(end_of(child), 0);
    assert_int_equal(parent.store->ops->read_marker(parent.store, &after), GOSSIP_OK);
    assert_memory_equal(before.hash, after.hash, GOSSIP_HASH_SIZE);
    close_all(&parent);
    remove_all(&parent);
}

/* A child neither goes on with its parent's backup nor ends it. */
static void test_backup_goes_on(void **)
{
    struct gossip_store *second;
    struct parent parent;
    char copy[112];
    char lock[120];
    pid_t child;
    int result;

    begin(&parent, IN_FILE);
    for (int i = 0; i < 2000; i++)
        assert_int_equal(publish(&parent), i + 1);
    snprintf(copy, sizeof(copy), "%s/copy", parent.directory);
    assert_int_equal(parent.store->ops->backup_begin(parent.store, copy), GOSSIP_OK);
    assert_int_equal(parent.store->ops->backup_step(parent.store), 0);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        result = parent.store->ops->backup_step(parent.store);
        close_all(&parent);
        _exit(result != GOSSIP_ERR_CHILD);
    }
    assert_int_equal(end_of(child), 0);
    while ((result = parent.store->ops->backup_step(parent.store)) == 0)
        ;
    assert_int_equal(result, 1);
    close_all(&parent);
    assert_int_equal(open_store(IN_FILE, copy, false, &second), GOSSIP_OK);
    second->ops->close(second);
    assert_int_equal(gossip_store_remove(copy, nullptr, 0), GOSSIP_OK);
    snprintf(lock, sizeof(lock), "%s.lock", copy);
    unlink(lock);
    remove_all(&parent);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sqlite_store),   cmocka_unit_test(test_memory_store),
        cmocka_unit_test(test_file_store),     cmocka_unit_test(test_marker_stays),
        cmocka_unit_test(test_backup_goes_on),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
