#include "cmd/server/api/filter.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/names.h"
#include "cmd/args/when.h"

/* Adds the authors that the filter does not have yet. */
static void add_authors(struct log_filter *filter, const uint32_t *authors, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (filter->author_count == 0 || !log_filter_is_of(filter, authors[i]))
            filter->authors[filter->author_count++] = authors[i];
}

/* Reads names separated by commas. No name contains a comma. */
static bool read_authors(const struct subject *subject, const char *names,
                         struct log_filter *filter, struct api_response *response)
{
    size_t all = names_count(subject->names);
    uint32_t *authors = malloc((all + 1) * sizeof(*authors));
    bool good = true;

    filter->authors = malloc((all + 1) * sizeof(*filter->authors));
    if (!authors || !filter->authors) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        good = false;
    }
    for (const char *name = names; good && name;) {
        size_t size = strcspn(name, ",");
        size_t count = 0;

        good = api_read_node(subject, name, size, authors, &count, response);
        add_authors(filter, authors, count);
        name = name[size] ? name + size + 1 : NULL;
    }
    free(authors);
    return good;
}

static bool read_since(const char *since, struct log_filter *filter, struct api_response *response)
{
    struct gossip_time *time = gossip_system_time();
    const char *fault = when_read(since, time->ops->wall_ms(time), &filter->since_ms);
    char message[96];

    if (!fault)
        return true;
    snprintf(message, sizeof(message), "the argument since %s", fault);
    api_answer_error(response, 400, EXIT_USAGE, message, WHEN_HINT);
    return false;
}

/* Reads the event for before, after or concurrent-with. */
static bool read_anchor(const struct subject *subject, const char *text, struct log_anchor *anchor,
                        struct api_response *response)
{
    struct gossip_dot dot;
    int error;

    if (!api_read_dot(subject, text, &dot, response))
        return false;
    error = log_anchor_set(subject->gossip, dot, anchor);
    if (error == GOSSIP_ERR_NOT_FOUND || error == GOSSIP_ERR_PRUNED)
        api_answer_absent(subject, dot, response);
    else if (error == GOSSIP_ERR_INVALID)
        api_answer_error(response, 409, EXIT_NO,
                         "the event no longer counts, so it has no relation to others",
                         "name one that `gossip log` shows");
    else if (error < 0)
        api_answer_failure(response, error);
    return error >= 0;
}

static bool read_anchors(const struct subject *subject, const struct api_request *request,
                         struct log_filter *filter, struct api_response *response)
{
    const struct {
        const char *name;
        struct log_anchor *anchor;
    } anchors[] = {{"before", &filter->before},
                   {"after", &filter->after},
                   {"concurrent-with", &filter->apart}};

    for (size_t i = 0; i < sizeof(anchors) / sizeof(anchors[0]); i++) {
        const char *text = api_argument(request, anchors[i].name);

        if (text && api_is_set(request, "contested")) {
            api_answer_error(response, 400, EXIT_USAGE,
                             "events that no longer count have no relation to others",
                             "leave out contested, or before, after and concurrent-with");
            return false;
        }
        if (text && !read_anchor(subject, text, anchors[i].anchor, response))
            return false;
    }
    return true;
}

bool api_read_filter(const struct subject *subject, const struct api_request *request,
                     struct log_filter *ret_filter, size_t *ret_limit,
                     struct api_response *response)
{
    struct log_filter filter = {.all = api_is_set(request, "all")};
    const char *since = api_argument(request, "since");
    const char *authors = api_argument(request, "author");
    const char *prefix;

    if (!api_read_prefix(request, "key", &prefix, response))
        return false;
    filter.is_keyed = prefix != NULL;
    if (prefix)
        memcpy(filter.prefix, prefix, strlen(prefix) + 1);
    *ret_limit = (size_t)api_number(request, "limit", 0);
    if ((since && !read_since(since, &filter, response)) ||
        (authors && !read_authors(subject, authors, &filter, response)) ||
        !read_anchors(subject, request, &filter, response)) {
        log_filter_clear(&filter);
        return false;
    }
    *ret_filter = filter;
    return true;
}
