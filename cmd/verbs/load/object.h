/*
 * Gathers the bytes of one JSON object, and notes what they show without being parsed.
 */
#ifndef CMD_LOAD_OBJECT_H
#define CMD_LOAD_OBJECT_H

#include "cmd/verbs/load/input.h"
#include "cmd/verbs/load/likeness.h"

struct json_member;
struct json_members;

/* Jansson takes up to 200 bytes for each part of an object. */
constexpr int LOAD_PARTS_MAX = 100000;

enum load_until {
    UNTIL_END,   /* Of the object; or until its member kvs begins, if header came before that. */
    UNTIL_KVS,   /* The same, wherever header is. */
    UNTIL_BRACE, /* Until the end in any case. */
    UNTIL_COMMA, /* Gather one member, as an object of its own. */
};

enum load_stop { STOP_FAULT, STOP_END, STOP_KVS, STOP_COMMA, STOP_TOO_LONG };

/* Where a member's value is in the text. All zero: there is no such member. */
struct load_span {
    size_t start;
    size_t end;
};

/* What the members of the outermost object have shown. */
struct load_seen {
    struct load_span spans[LOAD_COLUMNS]; /* With UNTIL_COMMA, the member is the value. */
    bool is_like[LOAD_COLUMNS];           /* A name is that of the column, if case is ignored. */
    size_t parts;
    bool has_values;
    bool has_header;
    bool has_frame;  /* That header is an object. */
    bool has_kvs;    /* It is an array. */
    bool has_other;  /* A member that an export of etcd has not. */
    bool has_marker; /* reset or current, as in a view. */
    bool has_table;  /* An array of objects. */
};

/* Set input, and leave the rest zero. */
struct load_object {
    struct load_input *input;
    struct text text;
    struct text name; /* Of the last member, without escapes. */
    struct load_seen seen;
};

bool load_object_is_blank(int byte);

/* How far ahead the next byte is that is no blank, from ahead on. */
size_t load_object_pass_blanks(struct load_input *input, size_t ahead);

/* Gathers the rest of an object that begins with start. Only STOP_FAULT comes with a fault. */
enum load_stop load_object_gather(struct load_object *object, const char *start,
                                  enum load_until until);

/* Returns false with a fault. Clear ret_members in either case. */
bool load_object_parse(struct load_object *object, struct json_members *ret_members);

/* The value of a column as it is written; lent. */
struct text load_object_written(const struct load_object *object, size_t column);

/* A copy of that value, which is member. What is no string is taken as it is written, so 2.50 stays
 * 2.50, and a long id stays whole. */
struct json_value load_object_value(const struct load_object *object, size_t column,
                                    struct json_member member);

void load_object_clear(struct load_object *object);

#endif
