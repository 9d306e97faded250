#include "cmd/verbs/load_file.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/base/exit.h"
#include "gossip/format/frame.h"

/* The last put of a conflict must name all others. */
enum { VALUES_MAX = GOSSIP_BESIDE_MAX + 1 };

void load_file_open(const struct load_source *source, struct load_file *ret_file)
{
    memset(ret_file, 0, sizeof(*ret_file));
    ret_file->input.source = source;
    ret_file->csv.input = ret_file->json.input = &ret_file->input;
}

static bool check_row(struct load_input *input, const struct json_values *row)
{
    if (!key_is_valid(row->key, strlen(row->key)))
        return load_input_refuse(
            input, "the key is empty, too long or no text; give one of 1 to 256 bytes of UTF-8");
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

bool load_file_next(struct load_file *file, struct json_values *ret_row)
{
    struct load_input *input = &file->input;
    bool has_row;

    *ret_row = (struct json_values){0};
    if (file->format == FORMAT_UNKNOWN) {
        input->number = 1;
        file->format =
            !input->source->has_no_header && load_json_begins(input) ? FORMAT_JSON : FORMAT_CSV;
    }
    if (file->format == FORMAT_CSV && input->source->encoding == ENCODING_BASE64)
        return load_input_refuse(input, "this is no JSON; leave out --encoding");
    has_row = file->format == FORMAT_JSON ? load_json_next(&file->json, ret_row)
                                          : load_csv_next(&file->csv, ret_row);
    if (has_row && check_row(input, ret_row))
        return true;
    json_values_clear(ret_row);
    return false;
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
    /* Where rows may be short, the number of cells no longer shows a split one. */
    if (file->csv.first_short.line > 0 && file->csv.doubtful > 0)
        complain("load: %s, line %" PRIu64 ": the key or value may be cut at a separator, since "
                 "rows of this file leave cells out; if so, put quotes around it, and load again",
                 name, file->csv.doubtful);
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
    load_json_clear(&file->json);
}
