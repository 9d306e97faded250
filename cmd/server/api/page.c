/* All that the port of --page serves: the files of the live page, and GET /v1/live. */
#include "cmd/server/api/state.h"

#include <string.h>

/* Made of the files in page/ and in cmd/picture/page/. */
extern const char live_html[];
extern const char live_style[];
extern const char live_script[];
extern const char live_icon[];

static const struct {
    const char *path;
    const char *type;
    const char *content;
} files[] = {
    {"/", "text/html; charset=utf-8", live_html},
    {"/live.css", "text/css; charset=utf-8", live_style},
    {"/live.js", "text/javascript; charset=utf-8", live_script},
    {"/icon.svg", "image/svg+xml", live_icon},
};

static void answer_file(const char *path, struct api_response *response)
{
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        if (strcmp(files[i].path, path) != 0)
            continue;
        text_add(&response->body, files[i].content);
        api_answer_as(response, files[i].type);
        return;
    }
    api_answer_error(response, 404, EXIT_USAGE, "there is nothing at this path",
                     "the page is at /; all else is on the node's socket");
}

void api_handle_page(struct api *api, const struct api_request *request,
                     struct api_response *ret_response)
{
    struct api_response response = {0};
    struct api_request get = *request;

    get.method = "GET";
    if (strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0)
        api_refuse_method("GET, HEAD", &response);
    else if (strcmp(request->path, "/v1/live") == 0)
        api_handle(api, &get, &response);
    else
        answer_file(request->path, &response);
    *ret_response = response;
}
