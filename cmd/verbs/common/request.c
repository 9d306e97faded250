#include "cmd/verbs/common/request.h"

#include "cmd/verbs/common/ask.h"

enum exit_code request_run(struct command_line *line)
{
    const struct command_request *request = &line->command->request;
    const struct command_option *options = line->command->options;
    int count = !request->arguments[0] ? 0 : !request->arguments[1] ? 1 : 2;
    struct ask question = {.method = request->method,
                           .path = request->path,
                           .files = request->files,
                           .ends = request->ends,
                           .unsure = request->unsure};

    if (!command_line_read(line, nullptr) || !command_line_check(line, count, count))
        return line->code;
    question.plain = !line->json;
    for (int i = 0; i < count; i++)
        ask_add(&question, request->arguments[i], line->arguments[i]);
    if (request->sends_cluster_key)
        return ask_with_cluster_key(&question, line->directory, line->values[0]);
    for (size_t i = 0; options && options[i].name; i++)
        ask_add(&question, options[i].name, line->given >> i & 1 ? "1" : nullptr);
    return ask(&question, line->directory);
}
