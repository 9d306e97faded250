#include "cmd/verbs/load/env.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/load/likeness.h"
#include "gossip/base/typed.h"

#define OR_QUOTE "or put single quotes around the value to keep it as it is"
#define ENDS_WITH_BACKSLASH                                                                        \
    "a line of the value ends with a backslash; join it with the next line, " OR_QUOTE

static const char *pass_blanks(const char *at)
{
    return at + strspn(at, " \t");
}

/* Whether the line has at most a comment left. */
static bool is_at_end(const char *at)
{
    return strchr("#\r\n", *pass_blanks(at)) != nullptr;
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
    size = strcspn(name, "= \t\r\n\"',;+?");
    sign = pass_blanks(name + size);
    /* Other languages have // for comments, and := for settings. */
    if (size == 0 || *sign != '=' || strncmp(name, "//", 2) == 0 || name[size - 1] == ':')
        return nullptr;
    *ret_name = name;
    *ret_size = size;
    return sign + 1;
}

bool load_env_is_setting(const char *line)
{
    const char *name;
    size_t size;

    return find_name(line, &name, &size) != nullptr;
}

static bool read_line(struct load_env *env)
{
    env->line.size = 0;
    return load_input_add_line(env->input, &env->line);
}

/* Whether a shell would read more than the value: a second setting, or the end of a command. */
static bool has_more_for_shell(const char *value, size_t size)
{
    const char *blank = strpbrk(value, " \t");

    return value[size - 1] == ';' || (blank && load_env_is_setting(blank));
}

/* As in a shell, # begins a comment only after a blank, so a colour or a URL stays whole. Refuses
 * a value that may end elsewhere for the program that the file was written for. */
static bool read_bare(struct load_env *env, const char *start, bool is_exported)
{
    const char *end = start;
    const char *at = start;
    bool is_quoted = false;

    for (; !strchr("\r\n", *at) && (*at != '#' || !strchr(" \t", at[-1])); at++) {
        is_quoted ^= *at == '"';
        env->has_variable |= at[0] == '$' && at[1] == '{' && at[-1] != '\\';
        end = strchr(" \t", *at) ? end : at + 1;
    }
    if (end == start)
        return true;
    text_add_bytes(&env->value, start, (size_t)(end - start));
    if (end[-1] == '\\' && *at != '#')
        return load_input_refuse(env->input, ENDS_WITH_BACKSLASH);
    if (is_quoted && *at == '#')
        return load_input_refuse(env->input, "it is not clear whether # begins a comment; put "
                                             "single quotes around the whole value");
    if (*start == '`' && !strchr(room_text(&env->value) + 1, '`'))
        return load_input_refuse(env->input, "a backtick is no quote here; put single quotes "
                                             "around the whole value");
    return !is_exported || !has_more_for_shell(room_text(&env->value), env->value.size) ||
           load_input_refuse(env->input, "a shell would end the value earlier; give each setting "
                                         "a line of its own without a semicolon, " OR_QUOTE);
}

static bool read_quoted(struct load_env *env, const char *at)
{
    char quote = *at++;
    uint64_t line = env->input->number;

    while (*at != quote) {
        bool is_escape = quote == '"' && *at == '\\' && at[1];

        if (strchr("\r\n", *at)) {
            text_add_char(&env->value, '\n');
            if (env->value.size > LOAD_ROW_MAX || !read_line(env))
                return load_input_refuse(env->input,
                                         "the quote that begins the value is not closed; close it");
            at = env->line.data;
            line++;
            continue;
        }
        if (is_escape && strchr("\r\n", at[1]))
            return load_input_refuse(env->input, ENDS_WITH_BACKSLASH);
        if (is_escape && at[1] == 'n' && env->escape == 0)
            env->escape = env->input->number;
        env->has_variable |= quote == '"' && at[0] == '$' && at[1] == '{';
        at += is_escape && strchr("\"\\$`", at[1]);
        text_add_char(&env->value, *at++);
    }
    if (line > env->input->number && !is_at_end(at + 1))
        return load_input_refuse(env->input,
                                 "the value goes on up to a quote in line %" PRIu64
                                 ", and text follows that; close the value where it ends, and "
                                 "in double quotes write \\\" for a quote and \\\\ for a backslash",
                                 line);
    return is_at_end(at + 1) ||
           load_input_refuse(env->input,
                             "text follows the quote that ends the value; put double quotes around "
                             "the whole value, and write \\\" for each one inside it");
}

/* Whether a bare value looks quoted by `printf %q`, or by the backticks of Node's dotenv. */
static bool has_quoting(const char *value)
{
    return strpbrk(value, "\\`") || strncmp(value, "$'", 2) == 0;
}

static bool read_setting(struct load_env *env, const char *line, struct json_values *row)
{
    const char *name;
    size_t size;
    const char *value = find_name(line, &name, &size);
    bool is_bare;

    if (!value)
        return load_input_refuse(env->input, "this is no setting; write NAME=value, with a name of "
                                             "one word, or put # before the line");
    row->key = room_copy(name, size);
    env->value.size = 0;
    value = pass_blanks(value);
    env->has_variable = false;
    is_bare = *value != '"' && *value != '\'';
    if (is_bare ? !read_bare(env, value, name != pass_blanks(line)) : !read_quoted(env, value))
        return false;
    if (is_bare && has_quoting(room_text(&env->value)))
        load_list_name(env->quoting, row->key);
    if (env->has_variable)
        load_list_name(env->variables, row->key);
    row->items = room_new(sizeof(*row->items));
    row->items[row->count++] = load_value_of(room_text(&env->value), env->value.size);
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
