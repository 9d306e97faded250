#include "tests/valgrind/joined.h"

#include <assert.h>
#include <stdlib.h>

constexpr int PROGRAMS_MAX = 64;

static int (*programs[PROGRAMS_MAX])(void);
static size_t program_count;

void joined_add(int (*program)(void))
{
    assert(program_count < PROGRAMS_MAX);
    programs[program_count++] = program;
}

int main(void)
{
    int status = EXIT_SUCCESS;

    assert(program_count > 0);
    for (size_t i = 0; i < program_count; i++) {
        if (programs[i]() != 0)
            status = EXIT_FAILURE;
    }
    return status;
}
