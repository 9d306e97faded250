/* `gossip put` and `gossip delete`. */
#include "cmd/args/command.h"

#include <string.h>

#include "cmd/base/input.h"
#include "cmd/verbs/keyed.h"

struct writing {
    struct command_line line;
    struct ask question;
    const char *file; /* Has the value; or NULL. */
    const char *context;
    const char *seen;
    const char *once;
};

static void read_options(struct writing *writing)
{
    struct command_line *line = &writing->line;
    int option;

    writing->question.retry_ms = ASK_RETRY_MS;
    while (!line->ended && (option = command_line_next(line)) != -1) {
        if (option == 'F')
            writing->file = optarg;
        else if (option == 'C')
            writing->context = optarg;
        else if (option == 'S')
            writing->seen = optarg;
        else if (option == 'T')
            keyed_read_timeout(line, &writing->question);
        else if (*optarg && strlen(optarg) <= GOSSIP_ONCE_MAX)
            writing->once = optarg;
        else
            command_line_refuse(line, "--once takes an ID of 1 to %d bytes", GOSSIP_ONCE_MAX);
    }
}

static enum exit_code write_key(const struct writing *writing, const char *key)
{
    struct ask question = writing->question;
    struct text context = {0};
    struct text seen = {0};
    struct text value = {0};
    enum exit_code code = input_read_token(writing->context, &context);

    if (code == EXIT_OK)
        code = input_read_token(writing->seen, &seen);
    if (code == EXIT_OK && writing->file) {
        code = input_read("put", writing->file, &value);
        question.body = value.data;
        question.size = value.size;
    }
    question.path = "/v1/value";
    question.context = context.data;
    question.seen = seen.data;
    question.plain = !writing->line.json;
    question.writes = true;
    question.unsure = writing->once ? "the key may or may not be changed: repeat the same call"
                                    : "the key may or may not be changed: look with `gossip get`";
    ask_add(&question, "key", key);
    ask_add(&question, "once", writing->once);
    if (code == EXIT_OK)
        code = ask(&question, writing->line.directory);
    text_clear(&context);
    text_clear(&seen);
    text_clear(&value);
    return code;
}

static enum exit_code run_put(const struct command *command, int argc, char **argv)
{
    struct writing writing = {.question = {.method = "PUT"}};
    int count;

    command_line_start(&writing.line, command, argc, argv);
    read_options(&writing);
    count = writing.file ? 1 : 2;
    if (!command_line_check(&writing.line, count, count) ||
        !keyed_check(&writing.line, argv[optind]))
        return writing.line.code;
    if (!writing.file && strcmp(argv[optind + 1], "-") == 0)
        writing.file = "-";
    if (!writing.file) {
        writing.question.body = argv[optind + 1];
        writing.question.size = strlen(argv[optind + 1]);
    }
    return write_key(&writing, argv[optind]);
}

static enum exit_code run_delete(const struct command *command, int argc, char **argv)
{
    struct writing writing = {.question = {.method = "DELETE"}};

    command_line_start(&writing.line, command, argc, argv);
    read_options(&writing);
    if (!command_line_check(&writing.line, 1, 1) || !keyed_check(&writing.line, argv[optind]))
        return writing.line.code;
    return write_key(&writing, argv[optind]);
}

/* delete has all but the first. */
static const struct command_option put_options[] = {
    {.name = "file",
     .id = 'F',
     .value = "FILE",
     .offers = OFFER_FILE,
     .text = "take the value from FILE, byte for byte, instead of VALUE"},
    {.name = "context",
     .id = 'C',
     .value = "C",
     .text = "replace only the values that `gossip get` showed with this context; @FILE reads it "
             "from a file"},
    {.name = "seen",
     .id = 'S',
     .value = "CURSOR",
     .text = "as for publish; without --context, replace only the values that CURSOR covers"},
    {.name = "once",
     .id = 'O',
     .value = "ID",
     .text = "write only if no event of this node has this ID yet: so you can repeat the call"},
    KEYED_TIMEOUT_OPTION(
        "events of the context or cursor are not here, or the node indexes its keys"),
    {.name = NULL},
};

const struct command command_put = {
    .name = "put",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "write the value of a key",
    .usage = "[--dir D] [--context C] [OPTION]... KEY (VALUE | --file FILE)",
    .text =
        "Writes VALUE under KEY, and prints the event's name once it is on disk. If VALUE is -,\n"
        "the value is standard input, byte for byte. KEY has 1 to 256 bytes of UTF-8. Needs a\n"
        "running node.\n",
    .notes =
        "Without --context, the value replaces all values of KEY that the node holds, also one\n"
        "that came after you looked. To change a value that you have read, give its context: if\n"
        "somebody else has written meanwhile, both values stay, and `gossip get` shows them.\n",
    .json = "{\"dot\":\"n1:3\"}; with --once, \"repeated\":true if it was there",
    .options = put_options,
    .examples = "  gossip put --dir n1 cart/ann book\n"
                "  gossip put --dir n1 photo --file photo.jpg\n"
                "  gossip put --dir n1 -- degrees -5\n"
                "  context=$(gossip get --dir n1 --json cart/ann | jq -r .context)\n"
                "  gossip put --dir n1 --context \"$context\" cart/ann 'book, pen'\n",
    .run = run_put,
};

const struct command command_delete = {
    .name = "delete",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "delete the value of a key",
    .usage = "[--dir D] [--context C] [OPTION]... KEY",
    .text =
        "Deletes the values of KEY, and prints the event's name once it is on disk. A key without\n"
        "a value is no error. Needs a running node.\n",
    .notes =
        "A value that the delete did not know of stays. Deleted values are still in the log.\n",
    .json = "{\"dot\":\"n1:3\"}; with --once, \"repeated\":true if it was there",
    .options = put_options + 1,
    .examples = "  gossip delete --dir n1 cart/ann\n"
                "  gossip delete --dir n1 --context \"$context\" cart/ann\n",
    .run = run_delete,
};
