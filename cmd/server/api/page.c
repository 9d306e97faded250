/* The live page: its secret, and all that the port of --page serves, which is the page's files and
 * GET /v1/live. */
#include "cmd/server/api/state.h"

#include <stdio.h>
#include <string.h>

#include "cmd/server/answers/json.h"
#include "cmd/server/api/routes.h"
#include "gossip/base/crypto.h"
#include "gossip/base/hex.h"
#include "gossip/format/identity.h"

#define HOW_TO_GET "run `gossip page` on the node's machine, and open the URL that it prints"

constexpr size_t SECRET_SIZE = 16;
constexpr size_t SECRET_DIGITS = 2 * SECRET_SIZE;
constexpr size_t NAME_DIGITS = 16;
constexpr unsigned COOKIE_S = 30 * 24 * 3600;

/* Made of the files in page/ and in cmd/lab/picture/page/. */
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

/* It is made from the node's key, so it outlives a restart and needs no file. */
static void make_secret(const struct api *api, char ret_digits[SECRET_DIGITS + 1])
{
    static const char domain[] = "gossip/page-secret/1";
    uint8_t hash[SECRET_SIZE];

    gossip_crypto_sodium()->keyed_hash(hash, api->options.identity->seed, GOSSIP_SEED_SIZE,
                                       &(struct gossip_piece){domain, sizeof(domain)}, 1);
    hex_write(hash, SECRET_SIZE, ret_digits);
}

/* Browsers do not keep the cookies of several ports apart, so each node's has a name of its own. */
static void make_cookie(const struct api *api, const char *secret, char ret_pair[API_COOKIE_SIZE])
{
    char name[NAME_DIGITS + 1];

    hex_write(gossip_identity_key(api->options.identity), NAME_DIGITS / 2, name);
    snprintf(ret_pair, API_COOKIE_SIZE, "gossip-%s=%s", name, secret);
}

/* Its time does not depend on how much of the secret is right. */
static bool is_same(const char *given, size_t size, const char *wanted)
{
    return size == strlen(wanted) && gossip_equal(given, wanted, size);
}

static bool has_argument(const struct api_request *request, const char *secret)
{
    for (size_t i = 0; i < request->argument_count; i++) {
        const struct api_argument *argument = &request->arguments[i];

        if (strcmp(argument->name, "secret") == 0 &&
            is_same(argument->value, argument->size, secret))
            return true;
    }
    return false;
}

static bool has_cookie(const char *header, const char *pair)
{
    for (const char *at = header; at && *at; at += strspn(at, "; ")) {
        size_t size = strcspn(at, "; ");

        if (is_same(at, size, pair))
            return true;
        at += size;
    }
    return false;
}

static void refuse_visit(const struct api_request *request, struct api_response *response)
{
    if (strcmp(request->path, "/") != 0) {
        api_answer_error(response, 403, EXIT_PERMISSION, "the page needs its secret", HOW_TO_GET);
        return;
    }
    text_add(&response->body, "This page needs its secret: " HOW_TO_GET ".\n"
                              "Through a tunnel or a proxy, add the part of that URL from ?secret= "
                              "on to the address here.\n");
    api_answer(response, true);
    response->status = 403;
    response->exit_code = EXIT_PERMISSION;
}

void api_handle_page_url(struct api *api, const struct subject *, const struct api_request *request,
                         struct api_response *response)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX];
    char secret[SECRET_DIGITS + 1];
    struct text url = {};

    if (!api->options.page) {
        api_answer_error(response, 404, EXIT_NO, "the node serves no page",
                         "start it with --page PORT");
        return;
    }
    make_secret(api, secret);
    gossip_address_to_text(api->options.page, address);
    if (api->options.page_host)
        text_print(&url, "http://%s:%u/?secret=%s", api->options.page_host,
                   (unsigned)api->options.page->port, secret);
    else
        text_print(&url, "http://%s/?secret=%s", address, secret);
    if (url.failed)
        response->body.failed = true;
    else if (request->plain)
        text_print(&response->body, "%s\n", url.data);
    else
        json_word("url", url.data, &response->body);
    text_clear(&url);
    api_answer(response, request->plain);
}

/* The routes that the page's script asks. They only read. */
static bool is_for_page(const char *path)
{
    static const char *const paths[] = {"/v1/live", "/v1/keys", "/v1/value", "/v1/history"};

    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
        if (strcmp(paths[i], path) == 0)
            return true;
    return false;
}

void api_handle_page(struct api *api, const struct api_request *request,
                     struct api_response *ret_response, char ret_cookie[API_COOKIE_SIZE])
{
    struct api_response response = {};
    struct api_request get = *request;
    char secret[SECRET_DIGITS + 1];
    char pair[API_COOKIE_SIZE];

    get.method = "GET";
    make_secret(api, secret);
    make_cookie(api, secret, pair);
    if (!route_is_read(request)) {
        api_refuse_method("GET, HEAD", &response);
    } else if (strcmp(request->path, "/") == 0 && has_argument(request, secret)) {
        /* The redirect takes the secret out of the address bar. */
        snprintf(ret_cookie, API_COOKIE_SIZE, "%.64s; Max-Age=%u; HttpOnly; SameSite=Lax", pair,
                 COOKIE_S);
        text_add(&response.body, "Go on to the page with this cookie.\n");
        api_answer(&response, true);
        response.status = 303;
    } else if (!has_cookie(request->cookies, pair)) {
        refuse_visit(request, &response);
    } else if (is_for_page(request->path)) {
        api_handle(api, &get, &response);
    } else {
        answer_file(request->path, &response);
    }
    *ret_response = response;
}
