#include "cmd/server/machine/syncer.h"

#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "cmd/server/machine/process.h"

constexpr int SLOW_US = 2000;
constexpr int STACK_SIZE = 262144;

int syncer_run(struct syncer *syncer, int (*sync)(void *file), void *file)
{
    uint64_t began_us = process_now_us(nullptr);
    int result = sync(file);

    syncer->took_us = process_now_us(nullptr) - began_us;
    return result;
}

/* Only a signal can interrupt the wait. */
static void await(sem_t *semaphore)
{
    while (sem_wait(semaphore) < 0)
        continue;
}

static void *serve(void *context)
{
    struct syncer *syncer = context;

    for (await(&syncer->begun); syncer->sync; await(&syncer->begun)) {
        syncer->result = syncer_run(syncer, syncer->sync, syncer->file);
        eventfd_write(syncer->done, 1);
        sem_post(&syncer->ended);
    }
    return nullptr;
}

/* The thread takes no signals, since the loop reads them from a descriptor. */
static bool start(struct syncer *syncer)
{
    pthread_attr_t attributes;
    sigset_t every;
    sigset_t before;

    syncer->done = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (syncer->done < 0)
        return false;
    sem_init(&syncer->begun, 0, 0);
    sem_init(&syncer->ended, 0, 0);
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_SIZE);
    sigfillset(&every);
    pthread_sigmask(SIG_SETMASK, &every, &before);
    syncer->has_thread = pthread_create(&syncer->thread, &attributes, serve, syncer) == 0;
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    pthread_attr_destroy(&attributes);
    if (!syncer->has_thread)
        close(syncer->done);
    return syncer->has_thread;
}

bool syncer_begin(struct syncer *syncer, int (*sync)(void *file), void *file)
{
    if (syncer->took_us < SLOW_US || !(syncer->has_thread || start(syncer)))
        return false;
    syncer->sync = sync;
    syncer->file = file;
    sem_post(&syncer->begun);
    return true;
}

int syncer_end(struct syncer *syncer)
{
    await(&syncer->ended);
    eventfd_read(syncer->done, &(eventfd_t){});
    return syncer->result;
}

void syncer_close(struct syncer *syncer)
{
    if (!syncer->has_thread)
        return;
    syncer->sync = nullptr;
    sem_post(&syncer->begun);
    pthread_join(syncer->thread, nullptr);
    close(syncer->done);
    syncer->has_thread = false;
}
