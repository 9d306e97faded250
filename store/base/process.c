#include "store/base/process.h"

#include <stddef.h>
#include <sys/mman.h>
#include <unistd.h>

void process_mark_make(struct process_mark *ret_mark)
{
    bool *page = mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    *ret_mark =
        (struct process_mark){.id = getpid(), .is_same = page == MAP_FAILED ? nullptr : page};
    if (ret_mark->is_same != nullptr && madvise(page, 1, MADV_WIPEONFORK) == 0)
        *ret_mark->is_same = true;
    else
        process_mark_clear(ret_mark);
}

void process_mark_clear(struct process_mark *mark)
{
    if (mark->is_same != nullptr)
        munmap(mark->is_same, 1);
    mark->is_same = nullptr;
}

bool process_is_child(const struct process_mark *mark)
{
    return mark->is_same != nullptr ? !*mark->is_same : mark->id != getpid();
}
