/*
 * Mailboxes: what becomes of each post, how much there may be, and several threads at once. The
 * last is what the stage with the thread sanitizer runs.
 */
#include "gossip/mailbox.h"

#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <cmocka.h>

struct place {
    struct gossip_store *store;
    struct gossip_cluster *cluster;
    struct gossip_identity *identity;
    struct gossip *gossip;
    struct gossip_mailbox *mailbox;
};

static void start(struct place *place, const struct gossip_mailbox_options *mailbox_options)
{
    struct gossip_options options = {
        .size = sizeof(options), .time = gossip_system_time(), .payload_max = 100};

    assert_int_equal(gossip_memory_open(&place->store), GOSSIP_OK);
    assert_int_equal(gossip_cluster_create(options.time, &place->cluster), GOSSIP_OK);
    assert_int_equal(gossip_identity_create(place->cluster, "a", 0, options.time, &place->identity),
                     GOSSIP_OK);
    options.store = place->store;
    options.identity = place->identity;
    assert_int_equal(gossip_create(&options, &place->gossip), GOSSIP_OK);
    assert_int_equal(gossip_mailbox_open(mailbox_options, &place->mailbox), GOSSIP_OK);
}

static void end(struct place *place)
{
    gossip_mailbox_close(place->mailbox);
    gossip_destroy(place->gossip);
    gossip_identity_destroy(place->identity);
    gossip_cluster_destroy(place->cluster);
    place->store->ops->close(place->store);
}

static bool is_readable(const struct place *place)
{
    struct pollfd wait = {.fd = gossip_mailbox_poll_fd(place->mailbox), .events = POLLIN};

    return poll(&wait, 1, 0) == 1;
}

static struct gossip_post *post(const struct place *place, const char *text)
{
    struct gossip_post *made;

    assert_int_equal(gossip_mailbox_post(place->mailbox, text, strlen(text), &made), GOSSIP_OK);
    return made;
}

/* Runs the gossip once. Returns how many results were of posts. */
static size_t turn(const struct place *place)
{
    struct gossip_result result;
    size_t count = 0;

    gossip_mailbox_take(place->mailbox, place->gossip);
    assert_int_equal(gossip_run(place->gossip), GOSSIP_OK);
    while (gossip_result_pop(place->gossip, &result) == 1)
        count += (size_t)gossip_mailbox_answer(place->mailbox, &result);
    return count;
}

/* Looks at the result and frees the post. */
static struct gossip_result finish(struct gossip_post *made)
{
    struct gossip_result result;

    assert_int_equal(gossip_post_wait(made, 0, &result), 1);
    assert_int_equal(gossip_post_wait(made, -1, &result), 1);
    gossip_post_destroy(made);
    return result;
}

static void test_way_of_a_post(void **)
{
    struct place place;
    struct gossip_post *first;
    struct gossip_post *second;
    struct gossip_result result = {.error = 1};
    struct gossip_event event;

    start(&place, nullptr);
    assert_false(is_readable(&place));
    first = post(&place, "one");
    assert_true(is_readable(&place));
    second = post(&place, "two");
    assert_int_equal(gossip_post_wait(first, 0, &result), 0);
    assert_int_equal(gossip_post_wait(first, 1, &result), 0);
    assert_int_equal(result.error, 1); /* Untouched. */
    assert_int_equal(turn(&place), 2);
    assert_false(is_readable(&place));
    result = finish(second);
    assert_int_equal(result.error, GOSSIP_OK);
    assert_int_equal(result.dot.seq, 2);
    assert_int_equal(finish(first).dot.seq, 1);
    assert_int_equal(gossip_event_pop(place.gossip, &event), 1);
    assert_int_equal(event.size, 3);
    assert_memory_equal(event.data, "one", 3);
    /* It is woken again. */
    first = post(&place, "");
    assert_true(is_readable(&place));
    assert_int_equal(turn(&place), 1);
    assert_int_equal(finish(first).dot.seq, 3);
    end(&place);
}

/* The thread that runs the gossip may publish too. */
static void test_own_publications_are_told_apart(void **)
{
    struct place place;
    struct gossip_post *made;
    uint64_t tickets[2];

    start(&place, nullptr);
    made = post(&place, "posted");
    assert_int_equal(gossip_publish(place.gossip, "own", 3, &tickets[0]), GOSSIP_OK);
    gossip_mailbox_take(place.mailbox, place.gossip);
    assert_int_equal(gossip_publish(place.gossip, "own", 3, &tickets[1]), GOSSIP_OK);
    assert_int_equal(turn(&place), 1);
    assert_int_equal(finish(made).dot.seq, 2);
    end(&place);
}

/* A post that waits for other members holds no later one up. */
static void test_post_is_overtaken(void **)
{
    struct gossip_publication waits = {
        .size = sizeof(waits), .received_by = 1, .timeout_ms = 86400000};
    struct gossip_post *posts[3];
    struct gossip_result result;
    struct place place;

    start(&place, nullptr);
    assert_int_equal(gossip_mailbox_post_with(place.mailbox, &waits, &posts[0]), GOSSIP_OK);
    for (uint64_t seq = 2; seq < 4; seq++) {
        posts[1] = post(&place, "plain");
        assert_int_equal(turn(&place), 1);
        assert_int_equal(finish(posts[1]).dot.seq, seq);
    }
    waits.timeout_ms = 1;
    assert_int_equal(gossip_mailbox_post_with(place.mailbox, &waits, &posts[2]), GOSSIP_OK);
    while (turn(&place) == 0)
        poll(nullptr, 0, gossip_timeout_ms(place.gossip));
    result = finish(posts[2]);
    assert_int_equal(result.error, GOSSIP_ERR_UNCONFIRMED);
    assert_int_equal(result.dot.seq, 4);
    assert_int_equal(gossip_post_wait(posts[0], 0, &result), 0);
    gossip_post_destroy(posts[0]);
    end(&place);
}

/* Those that wait for other members have a limit of their own. */
static void test_unconfirmed_are_bounded(void **)
{
    struct gossip_publication waits = {
        .size = sizeof(waits), .received_by = 1, .timeout_ms = 86400001};
    struct place place;
    uint64_t ticket;

    start(&place, nullptr);
    assert_int_equal(gossip_publish_with(place.gossip, &waits, &ticket), GOSSIP_ERR_INVALID);
    waits.timeout_ms--;
    for (unsigned i = 0; i < 16384; i++)
        assert_int_equal(gossip_publish_with(place.gossip, &waits, &ticket), GOSSIP_OK);
    turn(&place);
    assert_int_equal(gossip_publish_with(place.gossip, &waits, &ticket), GOSSIP_ERR_LIMIT);
    assert_int_equal(gossip_publish(place.gossip, "", 0, &ticket), GOSSIP_OK);
    end(&place);
}

static void test_what_cannot_be_published_is_told(void **)
{
    struct place place;
    struct gossip_post *good;
    struct gossip_post *large;
    char text[102];

    start(&place, nullptr);
    memset(text, 'x', 101);
    text[101] = '\0';
    large = post(&place, text);
    good = post(&place, "good");
    assert_int_equal(turn(&place), 1);
    assert_int_equal(finish(large).error, GOSSIP_ERR_LIMIT);
    assert_int_equal(finish(good).error, GOSSIP_OK);
    end(&place);
}

static void test_room_is_bounded(void **)
{
    const struct gossip_mailbox_options options = {
        .size = sizeof(options), .posts_max = 3, .bytes_max = 10};
    struct place place;
    struct gossip_post *posts[3];
    struct gossip_post *more = nullptr;

    start(&place, &options);
    assert_int_equal(gossip_mailbox_post(place.mailbox, "eleven byte", 11, &more),
                     GOSSIP_ERR_LIMIT);
    assert_false(is_readable(&place));
    posts[0] = post(&place, "four");
    posts[1] = post(&place, "four");
    assert_int_equal(gossip_mailbox_post(place.mailbox, "abc", 3, &more), GOSSIP_ERR_LIMIT);
    posts[2] = post(&place, "ab");
    assert_int_equal(gossip_mailbox_post(place.mailbox, "", 0, &more), GOSSIP_ERR_LIMIT);
    assert_null(more);

    /* One that nobody asks for any more takes room until it has its result, one that has its result
     * until nobody asks for it any more. */
    gossip_post_destroy(posts[0]);
    assert_int_equal(gossip_mailbox_post(place.mailbox, "", 0, &more), GOSSIP_ERR_LIMIT);
    assert_int_equal(turn(&place), 3);
    posts[0] = post(&place, "");
    assert_int_equal(gossip_mailbox_post(place.mailbox, "", 0, &more), GOSSIP_ERR_LIMIT);
    assert_int_equal(finish(posts[1]).dot.seq, 2);
    posts[1] = post(&place, "");
    assert_int_equal(turn(&place), 2);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(finish(posts[i]).error, GOSSIP_OK);
    end(&place);
}

static void test_options_are_checked(void **)
{
    struct gossip_mailbox_options options = {.size = sizeof(options) - 1};
    struct gossip_mailbox *mailbox = nullptr;

    assert_int_equal(gossip_mailbox_open(&options, &mailbox), GOSSIP_ERR_INVALID);
    assert_null(mailbox);
    gossip_mailbox_close(nullptr);
    gossip_post_destroy(nullptr);
}

static void test_no_descriptor_is_left(void **)
{
    struct gossip_mailbox *mailbox = nullptr;
    struct rlimit limit;
    struct rlimit none;

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    none = (struct rlimit){.rlim_cur = 0, .rlim_max = limit.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    assert_int_equal(gossip_mailbox_open(nullptr, &mailbox), GOSSIP_ERR_IO);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_null(mailbox);
}

/* What waits to be taken, what was taken and what nobody asks for: each has an end. */
static void test_stop_ends_all(void **)
{
    struct place place;
    struct gossip_post *answered;
    struct gossip_post *taken;
    struct gossip_post *posted;
    struct gossip_post *late = nullptr;

    start(&place, nullptr);
    answered = post(&place, "answered");
    assert_int_equal(turn(&place), 1);
    taken = post(&place, "taken");
    gossip_post_destroy(post(&place, "taken, and nobody asks"));
    gossip_mailbox_take(place.mailbox, place.gossip);
    posted = post(&place, "posted");
    gossip_post_destroy(post(&place, "posted, and nobody asks"));
    gossip_mailbox_stop(place.mailbox, GOSSIP_ERR_IO);
    gossip_mailbox_stop(place.mailbox, GOSSIP_ERR_STOPPED);
    assert_false(is_readable(&place));
    assert_int_equal(gossip_mailbox_post(place.mailbox, "", 0, &late), GOSSIP_ERR_IO);
    assert_null(late);
    assert_int_equal(finish(answered).error, GOSSIP_OK);
    assert_int_equal(finish(taken).error, GOSSIP_ERR_IO);
    assert_int_equal(finish(posted).error, GOSSIP_ERR_IO);
    end(&place);
}

/* At an orderly end, what has no result is in no store. */
static void test_stopped_is_not_written(void **)
{
    struct place place;
    struct gossip_post *taken;
    struct gossip_event event;

    start(&place, nullptr);
    taken = post(&place, "taken");
    gossip_mailbox_take(place.mailbox, place.gossip);
    gossip_mailbox_stop(place.mailbox, GOSSIP_ERR_STOPPED);
    assert_int_equal(finish(taken).error, GOSSIP_ERR_STOPPED);
    assert_int_equal(gossip_event_pop(place.gossip, &event), 0);
    end(&place);
}

constexpr int THREADS = 4;
constexpr int POSTS = 150;
constexpr int UNDER_WAY = 8;

struct poster {
    struct gossip_mailbox *mailbox;
    unsigned number;
    struct gossip_result results[POSTS];
    int error; /* But LIMIT, which is met as there is too little room for all. */
};

static void payload_of(unsigned poster, unsigned index, char text[16])
{
    snprintf(text, 16, "%u/%u", poster, index);
}

/* Waits for the oldest of those under way. */
static void collect(struct poster *poster, struct gossip_post *posts[UNDER_WAY], unsigned *oldest)
{
    struct gossip_post *first = posts[*oldest % UNDER_WAY];

    if (gossip_post_wait(first, -1, &poster->results[*oldest]) != 1)
        poster->error = GOSSIP_ERR_INVALID;
    gossip_post_destroy(first);
    ++*oldest;
}

/* Keeps several under way. */
static void *run_poster(void *context)
{
    struct poster *poster = context;
    struct gossip_post *posts[UNDER_WAY];
    unsigned oldest = 0;
    unsigned next = 0;

    while (next < POSTS && poster->error == GOSSIP_OK) {
        char text[16];
        int error = GOSSIP_ERR_LIMIT;

        payload_of(poster->number, next, text);
        if (next - oldest < UNDER_WAY)
            error =
                gossip_mailbox_post(poster->mailbox, text, strlen(text), &posts[next % UNDER_WAY]);
        if (error == GOSSIP_OK)
            next++;
        else if (error != GOSSIP_ERR_LIMIT)
            poster->error = error;
        else if (oldest < next)
            collect(poster, posts, &oldest);
    }
    while (oldest < next)
        collect(poster, posts, &oldest);
    return nullptr;
}

/* All is written once, in each thread's order, and each is told its own dot. */
static void test_threads_post_at_once(void **)
{
    const struct gossip_mailbox_options options = {.size = sizeof(options), .posts_max = 20};
    static struct poster posters[THREADS];
    struct place place;
    pthread_t threads[THREADS];
    size_t answered = 0;

    start(&place, &options);
    for (unsigned i = 0; i < THREADS; i++) {
        posters[i] = (struct poster){.mailbox = place.mailbox, .number = i};
        assert_int_equal(pthread_create(&threads[i], nullptr, run_poster, &posters[i]), 0);
    }
    while (answered < (size_t)THREADS * POSTS) {
        struct pollfd wait = {.fd = gossip_mailbox_poll_fd(place.mailbox), .events = POLLIN};

        assert_int_equal(poll(&wait, 1, 20000), 1); /* All of them would be waiting for us. */
        answered += turn(&place);
    }
    for (unsigned i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], nullptr), 0);
        assert_int_equal(posters[i].error, GOSSIP_OK);
        for (unsigned j = 0; j < POSTS; j++) {
            const struct gossip_result *result = &posters[i].results[j];
            struct gossip_event event;
            char text[16];

            payload_of(i, j, text);
            assert_int_equal(result->error, GOSSIP_OK);
            assert_true(j == 0 || result->dot.seq > posters[i].results[j - 1].dot.seq);
            assert_int_equal(gossip_event_get(place.gossip, result->dot, &event), GOSSIP_OK);
            assert_int_equal(event.size, strlen(text));
            assert_memory_equal(event.data, text, event.size);
        }
    }
    assert_int_equal(gossip_vclock_get(gossip_clock(place.gossip), gossip_self(place.gossip)),
                     THREADS * POSTS);
    end(&place);
}

static void *wait_long(void *context)
{
    static struct gossip_result result;

    return gossip_post_wait(context, 60000, &result) == 1 ? &result : nullptr;
}

/* Who waits is woken by a stop, and not at the end of its patience. */
static void test_stop_wakes_who_waits(void **)
{
    struct place place;
    struct gossip_post *posts[THREADS];
    pthread_t threads[THREADS];

    start(&place, nullptr);
    for (unsigned i = 0; i < THREADS; i++) {
        void *context = posts[i] = post(&place, "never taken");

        assert_int_equal(pthread_create(&threads[i], nullptr, wait_long, context), 0);
    }
    gossip_mailbox_stop(place.mailbox, GOSSIP_ERR_STOPPED);
    for (unsigned i = 0; i < THREADS; i++) {
        void *found;

        assert_int_equal(pthread_join(threads[i], &found), 0);
        assert_non_null(found);
        assert_int_equal(finish(posts[i]).error, GOSSIP_ERR_STOPPED);
    }
    end(&place);
}

/* The address sanitizer has this function. Without it, the sanitizer takes the frames that a
 * cancelled thread has left for frames in use. */
void __asan_handle_no_return(void) __attribute__((weak));

static void destroy_post(void *made)
{
    gossip_post_destroy(made);
    if (__asan_handle_no_return != nullptr)
        __asan_handle_no_return();
}

/* Waits until it is cancelled, and then destroys the post. */
static void *wait_until_cancelled(void *made)
{
    struct gossip_result result;

    pthread_cleanup_push(destroy_post, made);
    (void)gossip_post_wait(made, -1, &result);
    pthread_cleanup_pop(1);
    return nullptr;
}

/* Is cancelled before it posts: the calls that do not wait are carried out all the same. */
static void *post_when_cancelled(void *context)
{
    struct gossip_post *made = nullptr;
    struct gossip_result result;

    pthread_cancel(pthread_self());
    if (gossip_mailbox_post(context, "late", 4, &made) != GOSSIP_OK ||
        gossip_post_wait(made, 0, &result) != 0)
        return nullptr;
    return wait_until_cancelled(made);
}

/* A thread that is cancelled in a call leaves the mailbox to the others, and its post is written.
 */
static void test_cancelled_threads_leave_no_lock(void **)
{
    struct place place;
    struct gossip_post *made;
    pthread_t thread;
    void *end_of_thread;

    start(&place, nullptr);
    made = post(&place, "nobody waits");
    assert_int_equal(pthread_create(&thread, nullptr, wait_until_cancelled, made), 0);
    assert_int_equal(pthread_cancel(thread), 0);
    assert_int_equal(pthread_join(thread, &end_of_thread), 0);
    assert_ptr_equal(end_of_thread, PTHREAD_CANCELED);
    assert_int_equal(turn(&place), 1);
    assert_int_equal(pthread_create(&thread, nullptr, post_when_cancelled, place.mailbox), 0);
    assert_int_equal(pthread_join(thread, &end_of_thread), 0);
    assert_ptr_equal(end_of_thread, PTHREAD_CANCELED);
    assert_int_equal(turn(&place), 1);
    made = post(&place, "next");
    assert_int_equal(turn(&place), 1);
    assert_int_equal(finish(made).dot.seq, 3);
    end(&place);
}

#define PUBLICATION(...)                                                                           \
    (&(struct gossip_publication){.size = sizeof(struct gossip_publication), __VA_ARGS__})

static struct gossip_result result_of(struct place *place,
                                      const struct gossip_publication *publication)
{
    struct gossip_post *made;

    assert_int_equal(gossip_mailbox_post_with(place->mailbox, publication, &made), GOSSIP_OK);
    turn(place);
    return finish(made);
}

static struct gossip_values *values_of(const struct place *place, const char *key)
{
    const struct gossip_query query = {.size = sizeof(query), .key = key};
    struct gossip_values *values;

    assert_int_equal(gossip_values_open(place->gossip, &query, &values), GOSSIP_OK);
    return values;
}

static size_t count_values(const struct place *place, const char *key)
{
    struct gossip_values *values = values_of(place, key);
    struct gossip_value value = {.size = sizeof(value)};

    assert_in_range(gossip_values_next(values, &value), 0, 1);
    gossip_values_close(values);
    return value.count;
}

static void test_whole_publication_is_copied(void **)
{
    struct {
        char data[2], once[2], key[2], context[64];
    } lent = {"v", "o", "k", ""};
    struct gossip_publication *again =
        PUBLICATION(.key = "k", .data = "v", .data_size = 1, .once = "o", .once_size = 1);
    struct gossip_values *values;
    struct gossip_post *made;
    struct place place;
    char *seen;

    start(&place, nullptr);
    values = values_of(&place, "k");
    snprintf(lent.context, sizeof(lent.context), "%s", gossip_values_context(values));
    gossip_values_close(values);
    assert_int_equal(result_of(&place, PUBLICATION(.key = "k")).dot.seq, 1);
    assert_int_equal(gossip_mailbox_post_with(place.mailbox,
                                              PUBLICATION(.key = lent.key, .data = lent.data,
                                                          .data_size = 1, .once = lent.once,
                                                          .once_size = 1, .context = lent.context),
                                              &made),
                     GOSSIP_OK);
    memset(&lent, 0, sizeof(lent));
    assert_int_equal(gossip_cursor(place.gossip, &seen), GOSSIP_OK);
    assert_int_equal(
        gossip_mailbox_submit(place.mailbox, PUBLICATION(.key = "k", .seen = seen), nullptr),
        GOSSIP_OK);
    seen[0] = '\0';
    assert_int_equal(turn(&place), 2);
    assert_int_equal(finish(made).dot.seq, 2);
    assert_int_equal(count_values(&place, "k"), 3); /* No writer has seen another. */

    assert_true(result_of(&place, again).repeated);
    again->data = "w";
    assert_int_equal(result_of(&place, again).error, GOSSIP_ERR_EXISTS);
    assert_int_equal(result_of(&place, PUBLICATION(.key = "k", .deletes = true)).dot.seq, 4);
    assert_int_equal(count_values(&place, "k"), 0);
    free(seen);
    end(&place); /* With a result that nobody has popped. */
}

static void test_bad_publications(void **)
{
    const struct gossip_mailbox_options options = {.size = sizeof(options), .bytes_max = 8};
    const struct {
        const struct gossip_publication *publication;
        int error;
    } cases[] = {
        {&(struct gossip_publication){}, GOSSIP_ERR_INVALID},
        {PUBLICATION(.data_size = 1), GOSSIP_ERR_INVALID},
        {PUBLICATION(.once_size = 1), GOSSIP_ERR_INVALID},
        {PUBLICATION(.key = "abc", .seen = "de", .context = "f"), GOSSIP_ERR_LIMIT},
        {PUBLICATION(.data = "a", .data_size = 1, .once = "b", .once_size = SIZE_MAX),
         GOSSIP_ERR_LIMIT},
    };
    struct place place;

    start(&place, &options);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        assert_int_equal(gossip_mailbox_submit(place.mailbox, cases[i].publication, nullptr),
                         cases[i].error);
    assert_false(is_readable(&place));
    assert_int_equal(result_of(&place, PUBLICATION(.seen = "1234567")).error, GOSSIP_ERR_INVALID);
    end(&place);
}

static bool has_results(struct gossip_mailbox *mailbox, int timeout_ms)
{
    return poll(&(struct pollfd){gossip_mailbox_result_fd(mailbox), POLLIN, 0}, 1, timeout_ms) == 1;
}

static struct gossip_result pop_tagged(struct gossip_mailbox *mailbox, const void *expected)
{
    struct gossip_result result;
    void *tag;

    assert_true(has_results(mailbox, 0));
    assert_int_equal(gossip_mailbox_result_pop(mailbox, &result, &tag), 1);
    assert_ptr_equal(tag, expected);
    return result;
}

static void test_descriptor_tells_of_results(void **)
{
    const struct gossip_mailbox_options options = {.size = sizeof(options), .posts_max = 2};
    const struct gossip_publication *good = PUBLICATION(.key = "k");
    struct gossip_mailbox *mailbox;
    struct gossip_result result;
    struct place place;
    char tags[3];

    start(&place, &options);
    mailbox = place.mailbox;
    assert_int_equal(result_of(&place, good).dot.seq, 1); /* Not for the descriptor. */
    assert_int_equal(gossip_mailbox_submit(mailbox, good, &tags[0]), GOSSIP_OK);
    assert_int_equal(gossip_mailbox_submit(mailbox, PUBLICATION(.key = ""), &tags[1]), GOSSIP_OK);
    assert_false(has_results(mailbox, 0));
    assert_int_equal(gossip_mailbox_result_pop(mailbox, &result, nullptr), 0);
    turn(&place);
    assert_int_equal(gossip_mailbox_submit(mailbox, good, nullptr), GOSSIP_ERR_LIMIT);
    assert_int_equal(pop_tagged(mailbox, &tags[1]).error, GOSSIP_ERR_INVALID);
    assert_int_equal(pop_tagged(mailbox, &tags[0]).dot.seq, 2);
    assert_false(has_results(mailbox, 0));

    assert_int_equal(gossip_mailbox_submit(mailbox, good, &tags[2]), GOSSIP_OK);
    gossip_mailbox_stop(mailbox, GOSSIP_ERR_STOPPED);
    assert_int_equal(pop_tagged(mailbox, &tags[2]).error, GOSSIP_ERR_STOPPED);
    assert_int_equal(gossip_mailbox_submit(mailbox, good, nullptr), GOSSIP_ERR_STOPPED);
    end(&place);
}

constexpr int SUBMITTED = 300;

/* Keeps the mailbox full, and waits only on its descriptor. Returns NULL after a wrong result. */
static void *submit_in_loop(void *mailbox)
{
    struct gossip_result result;
    size_t sent = 0;
    bool is_right = true;

    for (uint64_t seq = 1; seq <= SUBMITTED; seq++) {
        while (sent < SUBMITTED &&
               gossip_mailbox_submit(mailbox, PUBLICATION(.key = "k"), nullptr) == GOSSIP_OK)
            sent++;
        is_right &= has_results(mailbox, -1) &&
                    gossip_mailbox_result_pop(mailbox, &result, nullptr) == 1 &&
                    result.dot.seq == seq;
    }
    return is_right ? mailbox : nullptr;
}

static void test_loop_in_another_thread(void **)
{
    const struct gossip_mailbox_options options = {.size = sizeof(options), .posts_max = 7};
    struct place place;
    pthread_t thread;
    void *outcome;

    start(&place, &options);
    assert_int_equal(pthread_create(&thread, nullptr, submit_in_loop, place.mailbox), 0);
    for (size_t count = 0; count < SUBMITTED; count += turn(&place)) {
        struct pollfd wait = {gossip_mailbox_poll_fd(place.mailbox), POLLIN, 0};

        assert_true(poll(&wait, 1, gossip_timeout_ms(place.gossip)) >= 0);
    }
    assert_int_equal(pthread_join(thread, &outcome), 0);
    assert_non_null(outcome);
    end(&place);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_way_of_a_post),
        cmocka_unit_test(test_own_publications_are_told_apart),
        cmocka_unit_test(test_post_is_overtaken),
        cmocka_unit_test(test_unconfirmed_are_bounded),
        cmocka_unit_test(test_what_cannot_be_published_is_told),
        cmocka_unit_test(test_room_is_bounded),
        cmocka_unit_test(test_options_are_checked),
        cmocka_unit_test(test_no_descriptor_is_left),
        cmocka_unit_test(test_stop_ends_all),
        cmocka_unit_test(test_stopped_is_not_written),
        cmocka_unit_test(test_threads_post_at_once),
        cmocka_unit_test(test_stop_wakes_who_waits),
        cmocka_unit_test(test_cancelled_threads_leave_no_lock),
        cmocka_unit_test(test_whole_publication_is_copied),
        cmocka_unit_test(test_bad_publications),
        cmocka_unit_test(test_descriptor_tells_of_results),
        cmocka_unit_test(test_loop_in_another_thread),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
