/*
 * A thread that syncs the store's log, so that the loop can answer gets meanwhile. It is started
 * when a sync has been slow. On a quick disk, handing over would cost more than it gains.
 */
#ifndef CMD_SYNCER_H
#define CMD_SYNCER_H

#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>

/* All zero is a valid start. */
struct syncer {
    uint64_t took_us; /* By the last sync. */
    bool has_thread;
    pthread_t thread;
    sem_t begun;
    sem_t ended;
    int done; /* Readable once the thread's sync has ended. */
    int (*sync)(void *file);
    void *file;
    int result;
};

/* Calls sync(file), and returns its result. */
[[nodiscard]] int syncer_run(struct syncer *syncer, int (*sync)(void *file), void *file);

/* The same in the thread. The first returns false, and does nothing, if the last sync was quick or
 * there is no thread. Otherwise call the second, which waits for the result. */
bool syncer_begin(struct syncer *syncer, int (*sync)(void *file), void *file);
[[nodiscard]] int syncer_end(struct syncer *syncer);

void syncer_close(struct syncer *syncer);

#endif
