#include "cmd/verbs/load_env.h"

#include <string.h>

#include "cmd/base/allocate.h"
#include "gossip/base/typed.h"

static const char *pass_blanks(const char *at)
{
    return at + strspn(at, " \t");
}

/* Whether the line has at most a comment left. */
static bool is_at_end(const char *at)
{
    return strchr("#\r\n", *pass_blanks(at)) != NULL;
}

/* Returns what follows the =, or NULL if the line is no setting. */
static const char *find_name(const char *line, const char **ret_name, size_t *ret_size)
{
    const char *name = pass_blanks(line);
    size_t size = strcspn(name, " \t");
    const char *sign;

    if (size == strlen("export") && strncmp(name, "export", size) == 0 &&
        *pass_blanks(name + size) != '=')
        name = pass_blanks(name + size);
    size = strcspn(name, "= \t\r\n\"',;+");
    sign = pass_blanks(name + size);
    if (size == 0 || *sign != '=')
        return NULL;
    *ret_name = name;
    *ret_size = size;
    return sign + 1;
}

bool load_env_is_setting(const char *line)
{
    const char *name;
    size_t size;

    return find_name(line, &name, &size) != NULL;
}

static bool read_line(struct load_env *env)
{
    env->line.size = 0;
    return load_input_add_line(env->input, &env->line);
}

/* As in a shell, # begins a comment only after a blank, so a colour or a URL stays whole. */
static void read_bare(struct load_env *env, const char *start)
{
    const char *end = start;

    for (const char *at = start; !strchr("\r\n", *at); at++) {
        if (*at == '#' && strchr(" \t", at[-1]))
            break;
        end = strchr(" \t", *at) ? end : at + 1;
    }
    text_add_bytes(&env->value, start, (size_t)(end - start));
}

static bool read_quoted(struct load_env *env, const char *at)
{
    char quote = *at++;

    while (*at != quote) {
        bool is_escape = quote == '"' && *at == '\\' && at[1];

        if (strchr("\r\n", *at)) {
            text_add_char(&env->value, '\n');
            if (env->value.size > LOAD_ROW_MAX || !read_line(env))
                return load_input_refuse(env->input,
                                         "the quote that begins the value is not closed; close it");
            at = env->line.data;
            continue;
        }
        if (is_escape && at[1] == 'n' && env->escape == 0)
            env->escape = env->input->number;
        at += is_escape && strchr("\"\\$`", at[1]);
        text_add_char(&env->value, *at++);
    }
    return is_at_end(at + 1) ||
           load_input_refuse(env->input,
                             "text follows the quote that ends the value; put double quotes around "
                             "the whole value, and write \\\" for each one inside it");
}

static bool read_setting(struct load_env *env, const char *line, struct json_values *row)
{
    const char *name;
    size_t size;
    const char *value = find_name(line, &name, &size);

    if (!value)
        return load_input_refuse(env->input, "this is no setting; write NAME=value, with a name of "
                                             "one word, or put # before the line");
    row->key = room_copy(name, size);
    env->value.size = 0;
    value = pass_blanks(value);
    if (*value != '"' && *value != '\'')
        read_bare(env, value);
    else if (!read_quoted(env, value))
        return false;
    row->items = room_new(sizeof(*row->items));
    row->items[row->count++] =
        (struct json_value){.data = (uint8_t *)room_copy(room_text(&env->value), env->value.size),
                            .size = env->value.size};
    return true;
}

bool load_env_next(struct load_env *env, struct json_values *row)
{
    for (;;) {
        const char *line;

        env->input->number = env->input->lines + 1;
        env->input->can_go_on = env->input->lines > 0;
        if (!read_line(env))
            return false;
        env->input->can_go_on = true;
        line = env->line.data + typed_mark_size(env->line.data, env->line.size);
        if (!is_at_end(line))
            return read_setting(env, line, row);
    }
}

void load_env_clear(struct load_env *env)
{
    text_clear(&env->line);
    text_clear(&env->value);
}
