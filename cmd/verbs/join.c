#include "cmd/args/command.h"

#include <string.h>

#include "cmd/server/invite/guest.h"
#include "cmd/verbs/new_node.h"

enum { TIMEOUT_MAX_MS = 3600 * 1000 };

/* Prepares the directory first: a use of the invitation is spent as soon as the inviter agrees. */
static enum exit_code join(const struct command_line *line, struct guest *guest)
{
    struct new_node node = {.verb = "join", .inviter = guest->answered};
    enum exit_code code = new_node_begin(&node, line->directory);

    if (code != EXIT_OK)
        return code;
    guest->directory = &node.directory;
    code = guest_ask(guest, &node.identity);
    if (code == EXIT_OK)
        code = new_node_finish(&node, line->json);
    else
        new_node_give_up(&node);
    gossip_identity_destroy(node.identity);
    return code;
}

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct guest guest = {.verb = "join", .timeout_ms = GUEST_TIMEOUT_MS};
    struct command_line line;
    enum exit_code code;
    int option;

    keep_secrets_from_dumps();
    command_line_start(&line, command, argc, argv);
    while (!line.ended && (option = command_line_next(&line)) != -1) {
        if (option == 'N')
            guest.name = optarg;
        else
            command_line_read_duration(&line, "--timeout", 1, TIMEOUT_MAX_MS, &guest.timeout_ms);
    }
    if (!command_line_check(&line, 1, 1) || !new_node_check_name(&line, guest.name))
        return line.code;
    code = invite_line_take("join", argv[optind], &guest.line);
    if (code == EXIT_OK)
        code = join(&line, &guest);
    gossip_wipe(&guest.line, sizeof(guest.line));
    return code;
}

static const struct command_option options[] = {
    {.name = "name", .id = 'N', .value = "N", .text = "1 to 32 of A-Z a-z 0-9 . _ -"},
    {.name = "timeout",
     .id = 'T',
     .value = "TIME",
     .text = "how long to wait for the inviter (10s)"},
    {.name = NULL},
};

const struct command command_join = {
    .name = "join",
    .group = GROUP_RUN,
    .summary = "make a node of a cluster, with an invitation",
    .usage = "LINE --dir D --name N [--timeout TIME] [--json]",
    .text =
        "Makes the directory D and in it a node called N, which the inviter admits to its "
        "cluster.\n"
        "LINE is what `gossip invite` has printed. With -, it is read from standard input, where\n"
        "other users of the machine cannot see it.\n",
    .notes = "`gossip node` then finds the inviter without --join.\n",
    .json = "as init",
    .options = options,
    .examples = "  gossip join gossip1_... --dir n2 --name n2\n"
                "  ssh n1 gossip invite --dir n1 | gossip join - --dir n2 --name n2\n",
    .run = run,
};
