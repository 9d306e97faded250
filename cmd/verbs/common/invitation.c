#include "cmd/verbs/common/invitation.h"

#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"

enum exit_code invite_line_take(const char *verb, const char *argument,
                                struct invite_line *ret_line)
{
    struct text input = {};
    bool is_input = strcmp(argument, "-") == 0;
    enum exit_code code = is_input ? input_read(verb, "-", &input) : EXIT_OK;
    const char *fault = is_input ? invite_line_read(input.data, input.size, ret_line)
                                 : invite_line_read(argument, strlen(argument), ret_line);

    text_clear(&input);
    if (code != EXIT_OK || !fault)
        return code;
    complain("%s: %s; copy the whole line that `gossip invite` has printed", verb, fault);
    return EXIT_USAGE;
}
