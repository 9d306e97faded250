/* Reads scripts from files or from the command itself. */
#include "cmd/verbs/lab/run/run.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/text.h"
#include "cmd/base/text_file.h"
#include "cmd/verbs/lab/run/ready.h"
#include "cmd/lab/sim/script/script_check.h"

const struct ready_script *ready_find(const char *name)
{
    for (size_t i = 0; i < ready_script_count; i++)
        if (strcmp(ready_scripts[i].name, name) == 0)
            return &ready_scripts[i];
    return nullptr;
}

enum exit_code run_read(const char *name, struct text *ret_text)
{
    struct explanation explanation;
    const struct ready_script *ready = ready_find(name);
    struct stat file;

    if (ready && (stat(name, &file) < 0 || S_ISDIR(file.st_mode))) {
        text_add_bytes(ret_text, ready->text, ready->size);
        return EXIT_OK;
    }
    if (access(name, F_OK) < 0 && errno == ENOENT && !strpbrk(name, "./") &&
        strcmp(name, "-") != 0) {
        struct text escaped = {};

        text_add_escaped(&escaped, name, strlen(name), TEXT_ESCAPE_TERMINAL);
        complain("lab: there is no file %s, and no script of this name comes with the command; "
                 "`gossip lab list` shows those that do",
                 escaped.data ? escaped.data : "");
        text_clear(&escaped);
        return EXIT_CONFIGURATION;
    }
    return exit_explained(
        text_file_read(name, SCRIPT_SIZE_MAX, "name the file of a script", ret_text, &explanation),
        &explanation);
}

/* A value that the script does not use is a typing error. */
static enum exit_code check_used(const struct parameters *parameters, const struct script *script)
{
    for (size_t i = 0; i < parameters->count; i++) {
        const char *name = parameters->items[i].name;

        if (parameters->items[i].is_used)
            continue;
        complain("lab: --set %s: %s has no $%s outside texts and comments; check the name", name,
                 script->name, name);
        return EXIT_USAGE;
    }
    return EXIT_OK;
}

enum exit_code run_load(const struct run_wish *wish, const struct text *source,
                        struct script *ret_script)
{
    const struct stage_ops *ops = wish->place->ops;
    struct explanation explanation;
    struct text text = {};
    struct text problem = {};
    enum exit_code code = EXIT_DAMAGED;

    if (!parameters_expand(wish->parameters, source, &text, &explanation)) {
        text_add_escaped(&problem, wish->name, strlen(wish->name), TEXT_ESCAPE_TERMINAL);
        text_print(&problem, ":%s", explanation.text);
    } else if (!script_read(ret_script, wish->name, text.data, text.size, &explanation) ||
               !script_check_place(ret_script, ops->name, ops->abilities, &explanation)) {
        text_print(&problem, "%s%s", explanation.text, wish->parameters->count > 0 ? "; with" : "");
        parameters_print(wish->parameters, false, &problem);
    } else {
        ret_script->is_strict = wish->is_strict;
        code = check_used(wish->parameters, ret_script);
    }
    if (code == EXIT_DAMAGED)
        complain("lab: %s", problem.failed ? explanation.text : problem.data);
    text_clear(&problem);
    text_clear(&text);
    return code;
}
