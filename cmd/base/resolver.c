#include "cmd/base/resolver.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "cmd/base/now.h"
#include "transport/address.h"

#include "gossip/gossip.h"

/* A question and its answer. Allocated together, so that answering cannot fail. */
struct question {
    struct question *next;
    struct resolver *resolver;
    struct resolver_answer answer;
    char text[];
};

/* Shared by the loop and the threads. The last user frees it. */
struct resolver {
    uint64_t rests_ms; /* No look-up without a thread begins before then. */
    pthread_mutex_t mutex;
    unsigned users;
    struct question *first; /* Answered questions, oldest first. */
    struct question **last;
    int ready; /* An eventfd, readable if there are answers. */
};

int resolver_open(struct resolver **ret_resolver)
{
    struct resolver *resolver = calloc(1, sizeof(*resolver));

    if (!resolver)
        return GOSSIP_ERR_NOMEM;
    resolver->ready = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (resolver->ready < 0 || pthread_mutex_init(&resolver->mutex, nullptr) != 0) {
        if (resolver->ready >= 0)
            close(resolver->ready);
        free(resolver);
        return GOSSIP_ERR_IO;
    }
    resolver->users = 1;
    resolver->last = &resolver->first;
    *ret_resolver = resolver;
    return GOSSIP_OK;
}

static void leave(struct resolver *resolver)
{
    bool last;

    pthread_mutex_lock(&resolver->mutex);
    last = --resolver->users == 0;
    pthread_mutex_unlock(&resolver->mutex);
    if (!last)
        return;
    while (resolver->first) {
        struct question *question = resolver->first;

        resolver->first = question->next;
        free(question);
    }
    close(resolver->ready);
    pthread_mutex_destroy(&resolver->mutex);
    free(resolver);
}

void resolver_close(struct resolver *resolver)
{
    if (resolver)
        leave(resolver);
}

int resolver_poll_fd(const struct resolver *resolver)
{
    return resolver->ready;
}

static void resolve(struct question *question)
{
    struct resolver_answer *answer = &question->answer;

    answer->count = gossip_udp_resolve(question->text, answer->addresses, RESOLVER_ADDRESSES_MAX,
                                       answer->explanation, sizeof(answer->explanation));
}

static void hand_in(struct question *question)
{
    struct resolver *resolver = question->resolver;

    pthread_mutex_lock(&resolver->mutex);
    *resolver->last = question;
    resolver->last = &question->next;
    pthread_mutex_unlock(&resolver->mutex);
    eventfd_write(resolver->ready, 1); /* This cannot block: resolver_take() resets the counter. */
    leave(resolver);
}

static void *look_up(void *question)
{
    resolve(question);
    hand_in(question);
    return nullptr;
}

/* No thread may start, so the caller waits. A slow name server gets a small part of its time. */
static void look_up_here(struct question *question)
{
    constexpr int SLOW_MS = 200;
    constexpr int TIME_PART = 50;
    uint64_t begun_ms = now_ms();

    if (begun_ms >= question->resolver->rests_ms || !address_is_name(question->text)) {
        resolve(question);
    } else {
        question->answer.count = GOSSIP_ERR_NOT_FOUND;
        snprintf(question->answer.explanation, sizeof(question->answer.explanation),
                 "the name server is slow, and no thread may start to wait for it; raise the limit "
                 "of processes, or allow clone3 in the container");
    }
    if (now_ms() - begun_ms > SLOW_MS)
        question->resolver->rests_ms = begun_ms + TIME_PART * (now_ms() - begun_ms);
    hand_in(question);
}

int resolver_ask(struct resolver *resolver, size_t number, const char *text)
{
    size_t size = strlen(text) + 1;
    struct question *question = calloc(1, sizeof(*question) + size);
    pthread_attr_t detached;
    sigset_t every;
    sigset_t before;
    pthread_t thread;
    int failure;

    if (!question)
        return GOSSIP_ERR_NOMEM;
    question->resolver = resolver;
    question->answer.number = number;
    memcpy(question->text, text, size);
    pthread_mutex_lock(&resolver->mutex);
    resolver->users++;
    pthread_mutex_unlock(&resolver->mutex);
    /* Only the main thread handles signals. */
    sigfillset(&every);
    pthread_sigmask(SIG_SETMASK, &every, &before);
    failure = pthread_attr_init(&detached);
    if (failure == 0) {
        pthread_attr_setdetachstate(&detached, PTHREAD_CREATE_DETACHED);
        failure = pthread_create(&thread, &detached, look_up, question);
        pthread_attr_destroy(&detached);
    }
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (failure != 0)
        look_up_here(question);
    return GOSSIP_OK;
}

bool resolver_take(struct resolver *resolver, struct resolver_answer *ret_answer)
{
    struct question *question;
    eventfd_t count;

    (void)eventfd_read(resolver->ready, &count); /* First, so that no answer is missed. */
    pthread_mutex_lock(&resolver->mutex);
    question = resolver->first;
    if (question) {
        resolver->first = question->next;
        if (!resolver->first)
            resolver->last = &resolver->first;
        else
            eventfd_write(resolver->ready, 1);
    }
    pthread_mutex_unlock(&resolver->mutex);
    if (!question)
        return false;
    *ret_answer = question->answer;
    free(question);
    return true;
}
