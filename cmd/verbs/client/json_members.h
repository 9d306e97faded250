/*
 * The members of a JSON object of any origin. json_read.c reads them.
 */
#ifndef CMD_JSON_MEMBERS_H
#define CMD_JSON_MEMBERS_H

#include <stddef.h>

enum json_kind {
    KIND_ABSENT,
    KIND_STRING,
    KIND_NUMBER,
    KIND_TRUE,
    KIND_NULL,
    KIND_OBJECT,
    KIND_OTHER
};

struct json_member {
    const char *name;
    enum json_kind kind;
    const char *string; /* It may have zero bytes. */
    size_t size;
    double number;
};

struct json_members {
    struct json_member *items;
    size_t count;
    void *parsed;      /* Owns the names and strings. */
    char fault[224];   /* Why the text is no JSON, and what to do; or empty. */
    size_t fault_line; /* It counts from 1. */
};

/* A text that is no object, or that repeats a name, has a fault and no members. Returns false
 * without memory. Clear ret_members in either case. */
bool json_read_members(const char *data, size_t size, struct json_members *ret_members);
void json_members_clear(struct json_members *members);

/* All zero if there is none. */
struct json_member json_members_get(const struct json_members *members, const char *name);

static inline bool json_members_has(const struct json_members *object, const char *name)
{
    return json_members_get(object, name).kind != KIND_ABSENT;
}

#endif
