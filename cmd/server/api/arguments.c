/* Holds the arguments of a request against its route, and reads them. */
#include "cmd/server/api/routes.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

#include "cmd/base/args/nearest.h"
#include "cmd/base/units.h"

constexpr int NAME_SHOWN = 64;

const struct route_parameter route_common[] = {
    {.name = "full", .type = PARAMETER_FLAG, .text = "name authors with all their digits"},
    {.name = "former",
     .type = PARAMETER_FLAG,
     .text = "in text, list former authors and members too"},
    {.name = "short", .type = PARAMETER_FLAG, .text = "leave former authors and members out"},
    {.name = "colour", .type = PARAMETER_FLAG, .text = "colours in text"},
    {.name = "_", .type = PARAMETER_BYTES}, /* Ignored; clients add it against caches. */
    {.name = nullptr},
};

bool route_is_read(const struct api_request *request)
{
    return strcmp(request->method, "GET") == 0 || strcmp(request->method, "HEAD") == 0;
}

/* A put compares names a hundred times, and most differ at once. */
static bool is_same(const char *a, const char *b)
{
    return *a == *b && strcmp(a, b) == 0;
}

static const struct route_parameter *find_in(const struct route_parameter *list, const char *name)
{
    for (; list && list->name; list++)
        if (is_same(list->name, name))
            return list;
    return nullptr;
}

static const struct route_parameter *find_parameter(const struct route *route, const char *name)
{
    const struct route_parameter *own = find_in(route->parameters, name);

    return own ? own : find_in(route_common, name);
}

static const struct api_argument *find_argument(const struct api_request *request, const char *name)
{
    for (size_t i = 0; i < request->argument_count; i++)
        if (is_same(request->arguments[i].name, name))
            return &request->arguments[i];
    return nullptr;
}

/* 1, 0, or -1 if it is no flag. A name alone is on, but `force=` may come of an unset variable. */
static int read_flag(const struct api_argument *argument)
{
    static const char *const words[] = {"0", "1", "false", "true", "no", "yes", "off", "on"};

    if (!argument->value)
        return 1;
    for (int i = 0; i < (int)(sizeof(words) / sizeof(words[0])); i++)
        if (strcasecmp(argument->value, words[i]) == 0)
            return i % 2;
    return -1;
}

static enum measure measure_of(const struct route_parameter *parameter)
{
    return parameter->type == PARAMETER_TIME   ? MEASURE_TIME
           : parameter->type == PARAMETER_SIZE ? MEASURE_SIZE
                                               : MEASURE_COUNT;
}

static bool read_number(const struct route_parameter *parameter,
                        const struct api_argument *argument, uint64_t *ret_number)
{
    return argument->value &&
           !units_read(argument->value, argument->size, measure_of(parameter), 1, ret_number) &&
           (*ret_number > 0 || parameter->may_be_zero) &&
           (parameter->maximum == 0 || *ret_number <= parameter->maximum);
}

/* What is wrong with a request. */
struct misfit {
    struct text error;
    struct text hint;
};

static void begin_misfit(struct misfit *misfit, const char *name, const char *fault)
{
    text_add(&misfit->error, "the argument ");
    text_add_escaped(&misfit->error, name, strnlen(name, NAME_SHOWN), TEXT_ESCAPE_ASCII);
    text_print(&misfit->error, " %s", fault);
}

/* Some routes call their filter prefix, and others key. */
static const char *find_nearest(const struct route *route, const char *name)
{
    const char *twin = is_same(name, "key") ? "prefix" : is_same(name, "prefix") ? "key" : "";
    size_t least = strnlen(name, NAME_SHOWN) / 3 + 2;
    const char *nearest = nullptr;

    if (find_in(route->parameters, twin))
        return twin;
    for (size_t i = 0; i < 2; i++) {
        for (const struct route_parameter *known = i == 0 ? route->parameters : route_common;
             known && known->name; known++) {
            size_t distance = nearest_distance(known->name, name);

            if (known->text && distance < least) {
                least = distance;
                nearest = known->name;
            }
        }
    }
    return nearest;
}

static void explain_unknown(const struct route *route, const char *name, struct misfit *misfit)
{
    const char *nearest = find_nearest(route, name);
    size_t count = 0;

    begin_misfit(misfit, name, "is not known");
    if (nearest)
        text_print(&misfit->hint, "the nearest is %s; ", nearest);
    text_print(&misfit->hint, "%s %s takes%s", route->method, route->path,
               route->parameters ? "" : " none");
    for (const struct route_parameter *known = route->parameters; known && known->name; known++)
        if (known->text)
            text_print(&misfit->hint, "%s %s", count++ == 0 ? "" : ",", known->name);
}

static void explain_number(const struct route_parameter *parameter, struct misfit *misfit)
{
    enum measure measure = measure_of(parameter);

    begin_misfit(misfit, parameter->name,
                 measure == MEASURE_TIME   ? "is not a time"
                 : measure == MEASURE_SIZE ? "is not a size"
                                           : "is not a whole number");
    text_print(&misfit->error, " from %s ", units_write(measure, !parameter->may_be_zero).text);
    if (parameter->maximum > 0)
        text_print(&misfit->error, "to %s", units_write(measure, parameter->maximum).text);
    else
        text_add(&misfit->error, "on");
    text_print(&misfit->hint, "write %s=%s", parameter->name,
               measure == MEASURE_TIME   ? "1500 for milliseconds, or with a unit: 10s"
               : measure == MEASURE_SIZE ? "4096 for bytes, or with a unit: 10MB"
                                         : "10");
}

static bool is_repeated(const struct api_request *request, const struct api_argument *argument)
{
    const struct api_argument *first = find_argument(request, argument->name);

    return first->size != argument->size || !first->value != !argument->value ||
           (first->size > 0 && memcmp(first->value, argument->value, first->size) != 0);
}

/* Fills misfit if something is wrong. */
static void judge(const struct route *route, const struct api_request *request,
                  const struct api_argument *argument, struct misfit *misfit)
{
    const struct route_parameter *parameter = find_parameter(route, argument->name);
    uint64_t number;

    if (argument->size > 0 && memchr(argument->value, '\0', argument->size) && parameter &&
        parameter->type != PARAMETER_BYTES) { /* C would read it only up to there. */
        begin_misfit(misfit, argument->name, "has a zero byte");
        text_add(&misfit->hint, "leave out the %00");
    } else if (!parameter) {
        explain_unknown(route, argument->name, misfit);
    } else if (!is_same(argument->name, "_") && is_repeated(request, argument)) {
        begin_misfit(misfit, argument->name, "is given a second time, with another value");
        text_add(&misfit->hint, "give it once");
    } else if (parameter->type == PARAMETER_FLAG && read_flag(argument) < 0) {
        begin_misfit(misfit, argument->name, "is neither on nor off");
        text_add(&misfit->hint, "write 1, true, yes or on; or 0, false, no or off");
    } else if (parameter->type > PARAMETER_FLAG && !read_number(parameter, argument, &number)) {
        explain_number(parameter, misfit);
    }
}

static bool has_misfit(const struct misfit *misfit)
{
    return misfit->error.size > 0 || misfit->error.failed;
}

bool route_check(const struct route *route, const struct api_request *request,
                 struct api_response *response)
{
    struct misfit misfit = {{}, {}};
    bool fits;

    if (request->is_encoded) {
        api_answer_error(response, 415, EXIT_USAGE,
                         "the body is compressed or otherwise encoded; nothing was done",
                         "send it as it is, without Content-Encoding; to store compressed bytes, "
                         "leave out only that header");
        return false;
    }
    if (request->condition && !route_is_read(request)) {
        text_print(&misfit.error, "the header %s is not honoured", request->condition);
        text_add(&misfit.hint, "use the argument if=absent, or if=unchanged with the context of a "
                               "read; once makes a repeated write harmless");
    }
    if (request->size > 0 && !route->body && !route->takes_token && !has_misfit(&misfit)) {
        text_print(&misfit.error, "%s %s takes no body", route->method, route->path);
        text_add(&misfit.hint, "put the arguments into the URL, as curl does with --url-query");
    }
    for (size_t i = 0; i < request->argument_count && !has_misfit(&misfit); i++)
        judge(route, request, &request->arguments[i], &misfit);
    for (const struct route_parameter *at = route->parameters; at && at->name; at++) {
        if (has_misfit(&misfit) || !at->is_needed || find_argument(request, at->name))
            continue;
        begin_misfit(&misfit, at->name, "is missing");
        text_print(&misfit.hint, "add %s= and %s", at->name, at->text);
    }
    fits = !has_misfit(&misfit);
    if (!fits && !route_is_read(request))
        text_add(&misfit.error, "; nothing was done");
    if (misfit.error.failed || misfit.hint.failed)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    else if (!fits)
        api_refuse(response, misfit.error.data, misfit.hint.data);
    text_clear(&misfit.error);
    text_clear(&misfit.hint);
    return fits;
}

/* A handler reads only what its route declares. */
static const struct api_argument *find_declared(const struct api_request *request, const char *name)
{
    assert(find_parameter(request->route, name));
    return find_argument(request, name);
}

const char *api_argument_bytes(const struct api_request *request, const char *name,
                               size_t *ret_size)
{
    const struct api_argument *argument = find_declared(request, name);

    if (!argument)
        return nullptr;
    *ret_size = argument->size;
    return argument->value ? argument->value : "";
}

const char *api_argument(const struct api_request *request, const char *name)
{
    size_t size;

    return api_argument_bytes(request, name, &size);
}

bool api_is_set(const struct api_request *request, const char *name)
{
    const struct api_argument *argument = find_declared(request, name);

    return argument && read_flag(argument) > 0;
}

uint64_t api_number(const struct api_request *request, const char *name, uint64_t otherwise)
{
    const struct api_argument *argument = find_declared(request, name);
    uint64_t number;

    return argument && read_number(find_parameter(request->route, name), argument, &number)
               ? number
               : otherwise;
}
