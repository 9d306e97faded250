#include "cmd/base/warning.h"

void warning_give(warner *warn, struct explanation *explanation, const char *format, ...)
{
    struct explanation warning;
    va_list arguments;

    va_start(arguments, format);
    explanation_vset(&warning, format, arguments);
    va_end(arguments);
    if (warn)
        warn("%s", warning.text);
    else
        explanation_add(explanation, warning.text);
}
