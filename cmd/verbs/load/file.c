#include "cmd/verbs/load/file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/server/node/health/advice.h"
#include "gossip/format/frame.h"

/* The last put of a conflict must name all others. */
constexpr int VALUES_MAX = GOSSIP_BESIDE_MAX + 1;

void load_file_open(const struct load_source *source, struct load_file *ret_file)
{
    memset(ret_file, 0, sizeof(*ret_file));
    ret_file->input.source = source;
    ret_file->csv.input = ret_file->env.input = &ret_file->input;
    ret_file->json.input = ret_file->json.object.input = &ret_file->input;
}

/* Puts the prefix before the key, and checks the row. */
static bool finish_row(struct load_input *input, struct json_values *row)
{
    const char *prefix = input->source->prefix;

    if (!row->key[0])
        return load_input_refuse(input, "the key is empty; give one, or remove the row");
    if (prefix) {
        char *key = room_print("%s%s", prefix, row->key);

        free(row->key);
        row->key = key;
    }
    if (strlen(row->key) > GOSSIP_VALUE_KEY_MAX)
        return load_input_refuse(input, "the key is too long: %zu bytes%s; shorten it to %d",
                                 strlen(row->key), prefix ? " with the prefix" : "",
                                 GOSSIP_VALUE_KEY_MAX);
    if (!key_is_valid(row->key, strlen(row->key)))
        return load_input_refuse(input,
                                 "the key is no text in UTF-8; rename it, or remove the row");
    if (row->count > VALUES_MAX)
        return load_input_refuse(input,
                                 "the key has %zu values, and one node can write only %d side by "
                                 "side; resolve the conflict first",
                                 row->count, VALUES_MAX);
    for (size_t i = 0; i < row->count; i++)
        if (row->items[i].size > GOSSIP_PAYLOAD_MAX)
            return load_input_refuse(input,
                                     "no node takes a value of more than 1000000 bytes; split it");
    return !input->fault[0];
}

static bool is_backup(struct load_input *input)
{
    static const char mark[] = "SQLite format 3";

    for (size_t i = 0; i < sizeof(mark); i++)
        if (load_input_peek(input, i) != mark[i])
            return false;
    return true;
}

static void choose_format(struct load_file *file)
{
    struct load_input *input = &file->input;
    const struct load_source *source = input->source;

    input->number = 1;
    if (is_backup(input))
        load_input_refuse(input, "this is a database; if it is a node's backup, " COPY_VALUES);
    if (source->format == FORMAT_ENV)
        file->format = FORMAT_ENV;
    else
        file->format = !source->has_no_header && load_json_begins(input) ? FORMAT_JSON : FORMAT_CSV;
    file->json.is_flat = source->format == FORMAT_OBJECT;
    if (file->format != FORMAT_JSON && file->json.is_flat)
        load_input_refuse(input, "this is no object of JSON in UTF-8; leave out --format");
    if (file->format == FORMAT_ENV && load_json_begins(input))
        load_input_refuse(input, "this looks like JSON; leave out --format");
    if (file->format != FORMAT_JSON && source->encoding >= ENCODING_BASE64)
        load_input_refuse(input, "this is no JSON; leave out --encoding");
}

bool load_file_next(struct load_file *file, struct json_values *ret_row)
{
    struct load_input *input = &file->input;
    bool has_row;

    *ret_row = (struct json_values){};
    if (file->format == FORMAT_UNKNOWN)
        choose_format(file);
    if (input->fault[0])
        return false;
    has_row = file->format == FORMAT_JSON  ? load_json_next(&file->json, ret_row)
              : file->format == FORMAT_ENV ? load_env_next(&file->env, ret_row)
                                           : load_csv_next(&file->csv, ret_row);
    if (has_row && finish_row(input, ret_row))
        return true;
    json_values_clear(ret_row);
    return false;
}

/* Two faults are the same if only their numbers, or the advice for a first object, differ. */
static bool is_same_fault(const char *one, const char *other)
{
    static const char digits[] = "0123456789";

    for (;; one++, other++) {
        one += strspn(one, digits);
        other += strspn(other, digits);
        if (*one != *other || !*one)
            return !*other && (!*one || strncmp(one, LOAD_OR_FLAT, strlen(LOAD_OR_FLAT)) == 0);
    }
}

void load_file_count_faults(struct load_file *file)
{
    struct load_input *input = &file->input;
    struct load_input *first = (struct load_input *)room_copy(input, sizeof(*input));
    uint64_t count = 1;

    while (input->fault[0] && input->can_go_on) {
        input->fault[0] = '\0';
        for (struct json_values row; load_file_next(file, &row);)
            json_values_clear(&row);
        count += is_same_fault(first->fault, input->fault);
    }
    if (count > 1)
        snprintf(first->fault + strlen(first->fault), sizeof(first->fault) - strlen(first->fault),
                 "; %s%" PRIu64 " rows have this fault", input->fault[0] ? "at least " : "", count);
    first->again = input->again;
    *input = *first;
    free(first);
}

void load_file_warn(const struct load_file *file, const char *name)
{
    const char *ignored = file->input.ignored;
    const char *doubt = load_json_doubt(&file->json);

    if (file->csv.titles > 0)
        complain("load: left out %" PRIu64 " line%s above the header", file->csv.titles,
                 file->csv.titles == 1 ? "" : "s");
    if (*ignored)
        complain("load: ignored %s: %s%s", file->format == FORMAT_CSV ? "columns" : "fields",
                 ignored,
                 strcasestr(ignored, "\"ttl") || strstr(ignored, "\"lease\"")
                     ? "; these values do not expire, since only the lines of a view carry a ttl"
                     : "");
    if (file->csv.comment > 0)
        complain("load: %s, line %" PRIu64 ": CSV has no comments, so each row that begins with # "
                 "counts; remove it, or put quotes around its first cell",
                 name, file->csv.comment);
    if (file->csv.short_line > 0)
        complain(
            "load: %s, line %" PRIu64 ": the row has fewer cells than the header (%" PRIu64
            " in all); check that it is no footer, no rest of the line before, and not cut off",
            name, file->csv.short_line, file->csv.short_rows);
    /* Where rows may be short, the number of cells no longer shows a split one. */
    if (file->csv.short_line > 0 && file->csv.doubtful > 0)
        complain("load: %s, line %" PRIu64 ": the key or value may be cut at a separator, since "
                 "rows of this file leave cells out; if so, put quotes around it, and load again",
                 name, file->csv.doubtful);
    if (file->csv.blanks.trimmed > 0)
        complain("load: trimmed the blanks around %" PRIu64 " key%s, first in line %" PRIu64,
                 file->csv.blanks.trimmed, file->csv.blanks.trimmed == 1 ? "" : "s",
                 file->csv.blanks.line);
    if (file->env.escape > 0)
        complain("load: %s, line %" PRIu64 ": nothing is expanded, so \\n stays as it is written; "
                 "for a line break, put a real one between the quotes",
                 name, file->env.escape);
    if (*file->env.quoting)
        complain("load: %s: backslashes and backticks stay in the values of %s; if they are meant "
                 "as quoting, write each value in single quotes, and load again",
                 name, file->env.quoting);
    if (*file->env.variables)
        complain("load: %s: nothing is expanded, so ${...} stays in the values of %s; if it is "
                 "meant so, put single quotes around them",
                 name, file->env.variables);
    if (file->json.keyless > 0)
        complain("load: %s, line %" PRIu64 ": left out %" PRIu64 " object%s without a key, as the "
                 "frame of a view or an export" LOAD_OR_FLAT "%s",
                 name, file->json.keyless_line, file->json.keyless,
                 file->json.keyless == 1 ? "" : "s", load_input_instead(&file->input));
    if (load_json_left_base64(&file->json))
        complain("load: all keys in %s look like base64, but they are not decoded; for keys "
                 "of etcd, give --encoding base64-all; `gossip undo` takes a load back",
                 name);
    if (load_json_has_checksums(&file->json))
        complain("load: all values in %s look like checksums in base64, and are not decoded; give "
                 "--encoding text to say so, or --encoding base64 to decode them",
                 name);
    if (file->json.of_consul > 0)
        complain("load: read %s as an export of Consul, with values in base64", name);
    if (doubt)
        complain("load: %s was loaded as it stands, but %s", name, doubt);
    if (file->json.is_cut)
        complain("load: the %s in %s is cut short or incomplete, so keys may be missing",
                 file->json.has_etcd_key ? "export" : "view", name);
    if (file->json.restart > 0)
        complain("load: the view in %s begins anew at line %" PRIu64 "; the keys above it count "
                 "too, though they may have been deleted since",
                 name, file->json.restart);
}

void load_file_close(struct load_file *file)
{
    load_csv_clear(&file->csv);
    load_env_clear(&file->env);
    load_json_clear(&file->json);
    load_input_clear(&file->input);
}
