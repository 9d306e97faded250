#include "cmd/lab/sim/play/stage.h"

#include <stdarg.h>

bool stage_explain(struct stage *stage, bool is_unchanged, const char *format, ...)
{
    va_list arguments;

    if (stage->signal != 0)
        return false; /* The run is over anyway. */
    va_start(arguments, format);
    explanation_vset(&stage->explanation, format, arguments);
    va_end(arguments);
    stage->is_unchanged = is_unchanged;
    return false;
}
