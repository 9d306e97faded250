#include "cmd/server/machine/process.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "gossip/base/least.h"

uint64_t process_now_us(void *)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

uint64_t process_cpu_us(void)
{
    struct rusage usage;

    if (getrusage(RUSAGE_SELF, &usage) < 0)
        return UINT64_MAX;
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

uint64_t process_resident_bytes(void)
{
    FILE *file = fopen("/proc/self/statm", "re");
    long page = sysconf(_SC_PAGESIZE);
    uint64_t pages;
    bool is_read;

    if (!file)
        return UINT64_MAX;
    is_read = page > 0 && fscanf(file, "%*s %" SCNu64, &pages) == 1;
    fclose(file);
    return is_read ? pages * (uint64_t)page : UINT64_MAX;
}

uint64_t process_descriptors(void)
{
    DIR *directory = opendir("/proc/self/fd");
    uint64_t count = 0;

    if (!directory)
        return UINT64_MAX;
    for (const struct dirent *entry; (entry = readdir(directory)) != nullptr;)
        count += entry->d_name[0] != '.';
    closedir(directory);
    return count - 1; /* Without the descriptor of this directory. */
}

uint64_t process_descriptors_max(void)
{
    struct rlimit limit;

    return getrlimit(RLIMIT_NOFILE, &limit) < 0 ? UINT64_MAX : limit.rlim_cur;
}

void process_allow_descriptors(uint64_t count)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur >= count)
        return;
    limit.rlim_cur = least(count, limit.rlim_max);
    /* If this fails, the node says so when it runs out of descriptors. */
    (void)setrlimit(RLIMIT_NOFILE, &limit);
}
