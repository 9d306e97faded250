/* `gossip put` and `gossip delete`. */
#include "cmd/base/args/command.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/parts/delete_prefix.h"

struct writing {
    struct command_line *line;
    struct ask question;
    const char *file; /* Has the value; or NULL. */
    const char *context;
    const char *if_match; /* A context too. */
    bool if_absent;
    const char *seen;
    const char *once;
    const char *prefix; /* Delete all keys that begin with it; or NULL. */
    bool is_all;
    bool only_checks;
    bool only_repeats; /* Write nothing, but answer as before if the node knows once. */
    bool fails_over;
    uint64_t ttl_ms; /* 0: none. */
};

static bool is_plain_delete(const struct writing *writing)
{
    return strcmp(writing->question.method, "DELETE") == 0 && !writing->context && !writing->seen;
}

static enum exit_code write_key(const struct writing *writing, const char *key)
{
    struct ask question = writing->question;
    struct text context = {};
    struct text seen = {};
    struct text value = {};
    enum exit_code code =
        input_read_token(writing->if_match ? writing->if_match : writing->context, &context);

    if (code == EXIT_OK)
        code = input_read_token(writing->seen, &seen);
    if (code == EXIT_OK && writing->file) {
        code = input_read_data("put", writing->file, &value);
        question.body = value.data;
        question.size = value.size;
    }
    question.path = "/v1/value";
    question.context = context.data;
    question.seen = seen.data;
    question.plain = !writing->line->json;
    question.writes = true;
    question.is_conditional = writing->if_match || writing->if_absent || is_plain_delete(writing);
    question.unsure = writing->once ? "the key may or may not be changed: repeat the same call"
                                    : "the key may or may not be changed: look with `gossip get`";
    ask_add(&question, "key", key);
    ask_add(&question, "if",
            writing->if_match       ? "unchanged"
            : writing->if_absent    ? "absent"
            : writing->only_repeats ? "never"
                                    : nullptr);
    ask_add(&question, "once", writing->once);
    ask_add_number(&question, "ttl_ms", writing->ttl_ms);
    ask_add(&question, "failover", writing->fails_over ? "1" : nullptr);
    if (code == EXIT_OK)
        code = ask(&question, writing->line->directory);
    text_clear(&context);
    text_clear(&seen);
    text_clear(&value);
    return code;
}

static bool check_condition(const struct writing *writing)
{
    struct command_line *line = writing->line;

    if (!writing->if_match && !writing->if_absent) {
        if (writing->question.wants_complete && !is_plain_delete(writing))
            command_line_refuse(line, "--complete is for a write with --if-match or --if-absent");
        return !line->ended;
    }
    if (writing->context || (writing->if_match && writing->if_absent))
        command_line_refuse(line, "give only one of --context, --if-match and --if-absent");
    else if (writing->seen || writing->fails_over)
        command_line_refuse(line, "a condition goes with neither --seen nor --failover");
    else if (writing->if_match && !*writing->if_match)
        command_line_refuse(line, "--if-match is empty; take the context from `gossip get --json`");
    return !line->ended;
}

static enum exit_code run_put(struct command_line *line)
{
    struct writing writing = {line, {.method = "PUT", .retry_ms = ASK_RETRY_MS}};
    int count;

    command_line_read(line, &writing);
    count = writing.file ? 1 : 2;
    if (!command_line_check(line, count, count) || !keyed_check(line, line->arguments[0]))
        return line->code;
    if (!writing.file && strcmp(line->arguments[1], "-") == 0)
        writing.file = "-";
    if (!writing.file) {
        writing.question.body = line->arguments[1];
        writing.question.size = strlen(line->arguments[1]);
    }
    return check_condition(&writing) ? write_key(&writing, line->arguments[0]) : line->code;
}

static bool check_prefix(struct writing *writing)
{
    struct command_line *line = writing->line;

    if (!command_line_check(line, 0, 0))
        return false;
    if (!writing->prefix)
        writing->prefix = "";
    if (writing->is_all != !*writing->prefix)
        command_line_refuse(line,
                            "give either a --prefix that is not empty, or --all for all keys");
    else if (writing->context || writing->if_match || writing->seen || writing->once)
        command_line_refuse(line, "--context, --if-match, --seen and --once are for one key");
    return !line->ended && keyed_check_prefix(line, writing->prefix);
}

struct folder {
    const char *key;
    bool is_one; /* The key has no value, and others begin with it. */
};

/* Keys are listed in order, so one that has a value comes before those below it. */
static bool take_first_key(void *taker, const char *line, size_t size)
{
    struct folder *folder = taker;
    char *first = json_read_string(line, size, "key");
    bool is_read = first != nullptr;

    folder->is_one = is_read && strcmp(first, folder->key) != 0;
    free(first);
    return is_read;
}

/* A context comes of reading the key, so its giver means that key. */
static enum exit_code delete_key(struct writing *writing, const char *key)
{
    struct folder folder = {key};
    enum exit_code code = EXIT_OK;
    int status = 0;

    if (key[strlen(key) - 1] == '/' && !writing->context && !writing->if_match)
        code = keyed_ask_lines((struct ask){"GET", "/v1/keys",
                                            .arguments = {{"prefix", key}, {"limit", "1"}},
                                            .retry_ms = writing->question.retry_ms,
                                            .has_limit = writing->question.has_limit},
                               writing->line->directory, take_first_key, &folder);
    if (code != EXIT_OK || !folder.is_one)
        return code == EXIT_OK ? write_key(writing, key) : code;
    if (writing->once) { /* Its first try may be why the key has no value. */
        struct explanation ignored;

        writing->only_repeats = true;
        writing->question.status = &status;
        writing->question.explanation = &ignored;
        code = write_key(writing, key);
        writing->question.explanation = nullptr;
        writing->question.status = nullptr;
    }
    if (status == 200)
        return code;
    complain("delete: this key has no value, but others begin with it; nothing was deleted; to "
             "delete those, put --prefix before it");
    return EXIT_NO;
}

static enum exit_code run_delete(struct command_line *line)
{
    struct writing writing = {line, {.method = "DELETE", .retry_ms = ASK_RETRY_MS}};
    bool is_many;

    command_line_read(line, &writing);
    line->is_drastic = writing.is_all;
    is_many = writing.prefix || writing.is_all;
    if (!line->ended && writing.only_checks && !is_many)
        command_line_refuse(line, "--check is for --prefix and --all; `gossip get` shows one key");
    if (is_many ? !check_prefix(&writing)
                : !command_line_check(line, 1, 1) || !keyed_check(line, line->arguments[0]))
        return line->code;
    if (!check_condition(&writing))
        return line->code;
    if (!is_many)
        return delete_key(&writing, line->arguments[0]);
    return delete_prefix(line,
                         &(struct prefix_deletion){.prefix = writing.prefix,
                                                   .retry_ms = writing.question.retry_ms,
                                                   .has_limit = writing.question.has_limit,
                                                   .received_by = writing.question.received_by,
                                                   .fails_over = writing.fails_over,
                                                   .only_checks = writing.only_checks});
}

/* clang-format off */
#define WRITING_OPTIONS \
    {.name = "if-match", OPTION_TEXT(struct writing, if_match), .value = "C", \
     .text = "write only if the key still has the context C at this node, else exit with 5"}, \
    {.name = "complete", OPTION_FLAG(struct writing, question.wants_complete), \
     .text = "let --timeout also run while a restarted node waits for its first peer, and wait for the " \
             "values also at a full store"}, \
    {.name = "context", OPTION_TEXT(struct writing, context), .value = "C", \
     .text = "replace only the values that `gossip get` showed with this context; @FILE reads it " \
             "from a file"}, \
    {.name = "seen", OPTION_TEXT(struct writing, seen), .value = "CURSOR", \
     .text = "as for publish; without --context, replace only the values that CURSOR covers"}, \
    {.name = "failover", OPTION_FLAG(struct writing, fails_over), \
     .text = "write even if the context or cursor names events that are not here; such values " \
             "conflict with this one when they arrive"}, \
    {.name = "once", OPTION_BY(keyed_read_once, struct writing, once), .value = "ID", \
     .text = "write only if no event of this node has this ID yet: so you can repeat the call"}, \
    ASK_RECEIVED_BY_OPTION(struct writing), \
    {.name = "timeout", .value = "TIME", ASK_TIMEOUT(struct writing), \
     .text = "how long to wait while events of the context or cursor are not here, the node " \
             "indexes its keys, or fewer than K members have it (default 10s); and while it lacks " \
             "the values for a condition or a delete (default: as long as they keep coming)"}
/* clang-format on */

static const struct command_option put_options[] = {
    {.name = "file",
     OPTION_TEXT(struct writing, file),
     .value = "FILE",
     .offers = OFFER_FILE,
     .text = "take the value from FILE, byte for byte, instead of VALUE"},
    {.name = "ttl",
     OPTION_AMOUNT(struct writing, ttl_ms, MEASURE_TIME, 0, 1, GOSSIP_TTL_MAX_MS),
     .value = "TIME",
     .text = "delete this value once a node has held it for so long, such as 30s; put it again to "
             "renew it. This is no lease: it may stay longer"},
    {.name = "if-absent",
     OPTION_FLAG(struct writing, if_absent),
     .text = "write only if the key has no value at this node, else exit with 5"},
    WRITING_OPTIONS,
    {.name = nullptr},
};

static const struct command_option delete_options[] = {
    {.name = "prefix",
     OPTION_TEXT(struct writing, prefix),
     .value = "PREFIX",
     .offers = OFFER_KEY,
     .text = "instead of KEY, delete each key that begins with PREFIX; this is not atomic"},
    {.name = "all",
     OPTION_FLAG(struct writing, is_all),
     .text = "the same for all keys; needs --dir or GOSSIP_DIR"},
    {.name = "check",
     OPTION_FLAG(struct writing, only_checks),
     .text = "with these two: write nothing, count the keys, and show the first ones"},
    WRITING_OPTIONS,
    {.name = nullptr},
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
        "A plain put replaces all values of KEY that the node holds, also one that came after you\n"
        "looked. To change a value that you have read, give its context to --if-match, and read\n"
        "again after the exit code 5. With --context both values would stay instead. A condition\n"
        "is no lock: writes at two nodes can both succeed, and `gossip get` then shows both.\n"
        "\n"
        "At a node that lacks its values, a conditional write waits for them, or exits with 4. If "
        "no\n"
        "peer has answered for --alone-after, the node judges by what it has, and says so.\n",
    .json = "{\"dot\":\"n1:3\"}; with --once, \"repeated\":true if it was there; with "
            "--received-by, \"received_by\":2",
    .options = put_options,
    .examples = "  gossip put --dir n1 cart/ann book\n"
                "  gossip put --dir n1 photo --file photo.jpg\n"
                "  gossip put --dir n1 --received-by 1 order/17 paid\n"
                "  gossip put --dir n1 -- degrees -5\n"
                "  gossip put --dir n1 --ttl 30s here/web1 10.0.0.7\n"
                "  context=$(gossip get --dir n1 --json cart/ann | jq -r .context)\n"
                "  gossip put --dir n1 --if-match \"$context\" cart/ann 'book, pen'\n"
                "  gossip put --dir n1 --if-absent seat/17 taken\n"
                "  gossip put --dir n1 --if-absent --complete flag/pay off\n",
    .run = run_put,
};

const struct command command_delete = {
    .name = "delete",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "delete the value of a key",
    .usage = "[--dir D] [--context C] [OPTION]... (KEY | --prefix PREFIX | --all)",
    .text =
        "Deletes the values of KEY, and prints the event's name once it is on disk. A key without\n"
        "a value is no error. Needs a running node.\n",
    .notes = "A value that the delete did not know of stays. `gossip undo` brings deleted values "
             "back.\n",
    .json = "{\"dot\":\"n1:3\"}; with --once, \"repeated\":true if it was there; with "
            "--received-by, \"received_by\":2. With --prefix or --all, the last line also has the "
            "range for undo; --check prints the counts new, changed, deleted and equal",
    .options = delete_options,
    .examples = "  gossip delete --dir n1 cart/ann\n"
                "  gossip delete --dir n1 --prefix cart/\n"
                "  gossip delete --dir n1 --context \"$context\" cart/ann\n",
    .run = run_delete,
};
