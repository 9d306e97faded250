/* Linked into each test program. GOSSIP_TEST_CASES chooses its cases by a pattern with * and ?. A !
 * before the pattern leaves them out instead. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

__attribute__((constructor)) static void choose_cases(void)
{
    const char *pattern = getenv("GOSSIP_TEST_CASES");

    if (pattern != nullptr && pattern[0] == '!')
        cmocka_set_skip_filter(pattern + 1);
    else if (pattern != nullptr)
        cmocka_set_test_filter(pattern);
}
