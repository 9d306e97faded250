#include "cmd/base/json_fields.h"

#include "cmd/base/json_writer.h"

void json_put_address(struct text *text, const char *key, const struct gossip_address *address)
{
    char written[GOSSIP_ADDRESS_TEXT_MAX];

    gossip_address_to_text(address, written);
    json_put_string(text, key, address->port != 0 ? written : nullptr);
}

static void put_field(struct text *text, const struct json_field *field, const void *member)
{
    const uint64_t *number = member;
    const bool *const *known = member;
    const char *key = field->name;

    if (field->words)
        json_put_string(text, key,
                        field->words[field->kind == KIND_FLAG ? *(const bool *)member
                                                              : *(const unsigned *)member]);
    else if ((field->kind == KIND_NUMBER && field->may_be_null && *number == UINT64_MAX) ||
             (field->kind == KIND_KNOWN_FLAG && !*known) ||
             (field->kind == KIND_CHARS && !*(const char *)member))
        json_put_null(text, key);
    else if (field->kind == KIND_NUMBER)
        (field->is_time ? json_put_time : json_put_number)(text, key, *number);
    else if (field->kind == KIND_FLAG || field->kind == KIND_KNOWN_FLAG)
        json_put_flag(text, key, field->kind == KIND_FLAG ? *(const bool *)member : **known);
    else if (field->kind == KIND_HEX)
        json_put_hex(text, key, member, field->size);
    else if (field->kind == KIND_ADDRESS)
        json_put_address(text, key, member);
    else
        json_put_string(text, key,
                        field->kind == KIND_CHARS ? member : *(const char *const *)member);
}

void json_put_fields(struct text *text, const struct json_field *fields, const void *row)
{
    for (; fields->name; fields++)
        put_field(text, fields, (const char *)row + fields->offset);
}

void json_put_row(struct text *text, const char *key, const struct json_field *fields,
                  const void *row)
{
    json_open(text, key);
    json_put_fields(text, fields, row);
    json_close(text);
}

const char *json_field_shape(const struct json_field *field)
{
    if (field->kind == KIND_NUMBER && !field->is_time)
        return field->may_be_null ? "integer|null" : "integer";
    if ((field->kind == KIND_FLAG || field->kind == KIND_KNOWN_FLAG) && !field->words)
        return field->may_be_null ? "boolean|null" : "boolean";
    return field->may_be_null ? "string|null" : "string";
}
