#include "cmd/verbs/parts/lab_report.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/lab/picture/page.h"
#include "cmd/server/answers/json.h"

static enum exit_code announce(const struct run_wish *wish, const char *path, const char *advice)
{
    struct text text = {};

    if (wish->is_json) {
        json_word("file", path, &text);
        text_add(&text, "\n");
    } else {
        text_add_quoted(&text, path);
        text_print(&text, " is written%s\n", advice);
    }
    return output_print(&text);
}

static enum exit_code write_page(const struct folder *folder, struct output *output)
{
    struct text page = {};
    enum exit_code code;

    page_write(folder, &page);
    code = page.failed ? complain_of_memory("lab: no memory for the page")
                       : output_write(output, page.data, page.size);
    text_clear(&page);
    return code;
}

enum exit_code lab_report(const struct run_wish *wish, enum export_format format,
                          struct export_extras extras, const char *file)
{
    struct folder folder;
    struct explanation explanation;
    int error = folder_read(wish->name ? wish->name : wish->out, &folder, &explanation);
    enum exit_code code =
        complain_of(error, &explanation) == GOSSIP_ERR_NOT_FOUND ? EXIT_NO : exit_for(error);
    char *usual = folder_path(folder.directory, "report.html");
    bool is_page = format == EXPORT_NONE;
    const char *path = file ? file : is_page ? usual : "-";
    struct output output = {};

    if (code == EXIT_OK && path == usual && unlink(usual) < 0 && errno != ENOENT)
        code = complain_of_system("cannot replace", usual, "name another file after the directory");
    if (code == EXIT_OK)
        code = output_create_shared(path, &output);
    if (code == EXIT_OK)
        code =
            output_finish(&output, is_page ? write_page(&folder, &output)
                                           : export_run(&folder.picture, format, extras, &output));
    if (code == EXIT_OK && strcmp(path, "-") != 0)
        code = announce(wish, path, is_page ? "; open it in a browser" : "");
    free(usual);
    folder_clear(&folder);
    return code;
}
