#include "cmd/verbs/lab/run/workers.h"

#include <math.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "cmd/base/exit.h"

/* Each node knows each other one: 300 nodes take 1.8 GiB. */
constexpr int RUN_SIZE = 32 << 20;
constexpr int PAIR_SIZE = 22 << 10;

unsigned workers_fitting(unsigned node_count)
{
    double memory = (double)sysconf(_SC_PHYS_PAGES) * (double)sysconf(_SC_PAGESIZE);
    double runs = memory / 2 / (RUN_SIZE + (double)PAIR_SIZE * node_count * node_count);
    cpu_set_t cores;

    if (sched_getaffinity(0, sizeof(cores), &cores) < 0)
        return 1;
    return (unsigned)fmax(1, fmin(fmin(runs, WORKERS_MAX), CPU_COUNT(&cores)));
}

pid_t worker_fork(int death)
{
    pid_t parent = getpid();
    pid_t pid;

    signal(SIGCHLD, SIG_DFL); /* If it is ignored, the system throws exit codes away. */
    fflush(nullptr);
    pid = fork();
    if (pid == 0 && (prctl(PR_SET_PDEATHSIG, death) < 0 || getppid() != parent))
        _exit(EXIT_NO);
    return pid;
}

void worker_print_end(int code, struct text *text)
{
    if (code > 128)
        text_print(text, "was ended by signal %d (%s)", code - 128, strsignal(code - 128));
    else
        text_print(text, "has ended with %d", code);
}
