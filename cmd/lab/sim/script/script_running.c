/* Reads what scripts say about the user's commands: program, run, and expect output. */
#include "cmd/lab/sim/script/script_reader.h"

#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/base/utf8.h"

static struct script_text need_command(struct script_reader *reader, const char *what,
                                       struct script_marks *ret_marks)
{
    const struct token *token = reader_peek(reader);
    struct script_text command = reader_need_text(reader, what, "./service", ret_marks);
    bool is_empty = command.data && command.data[strspn(command.data, " \t\n")] == '\0' &&
                    (!ret_marks || ret_marks->count == 0);

    if (command.data && (is_empty || strlen(command.data) != command.size ||
                         !utf8_is_valid(command.data, command.size)))
        reader_refuse(reader, token, "a command: UTF-8, not empty, and without \\x00");
    return command;
}

void reader_read_program(struct script_reader *reader, struct statement *statement)
{
    statement->text = need_command(reader, "a command", nullptr).data;
}

void reader_read_run(struct script_reader *reader, struct statement *statement)
{
    struct script_text command;

    reader_need_choice(reader, statement);
    command = need_command(reader, "another node, or a command", &statement->text_marks);
    statement->text = command.data;
    statement->size = command.size;
}

void reader_read_output(struct script_reader *reader, struct statement *statement)
{
    reader_need_subject(reader, statement);
    statement->key = need_command(reader, "another node, or a command", nullptr).data;
    if (reader_take_word(reader, "same"))
        return;
    statement->traits |= TRAIT_EACH;
    statement->values = room_new(sizeof(*statement->values));
    statement->values[statement->value_count++] =
        reader_need_text(reader, "same, or what it prints", "17", nullptr);
}
