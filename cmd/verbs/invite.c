#include "cmd/args/command.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/args/amount.h"
#include "cmd/args/rights.h"
#include "cmd/client/directory.h"
#include "cmd/server/invite/datagrams.h"
#include "cmd/verbs/ask.h"
#include "gossip/base/hex.h"

struct invite_options {
    char uses[24];
    char for_ms[24];
    char expiry_ms[24];
    unsigned rights;
    char addresses[INVITE_ADDRESSES_SIZE];
    const char *cluster;
    bool has_terms; /* Any of the above is given. */
    bool lists;
    const char *revoked;
};

static void add_address(struct command_line *line, char addresses[INVITE_ADDRESSES_SIZE])
{
    const char *fault = invite_check_addresses(optarg);
    size_t size = strlen(addresses);

    if (!fault && size + 1 + strlen(optarg) >= INVITE_ADDRESSES_SIZE)
        fault = "the addresses are too long";
    if (fault)
        command_line_refuse(line, "--address \"%s\": %s", optarg, fault);
    else
        snprintf(addresses + size, INVITE_ADDRESSES_SIZE - size, "%s%s", size ? "," : "", optarg);
}

static void read_option(struct command_line *line, int option, struct invite_options *options)
{
    uint64_t number = 0;

    options->has_terms |= option != 'L' && option != 'K';
    if (option == 'U' && command_line_read_count(line, "--uses", &number))
        snprintf(options->uses, sizeof(options->uses), "%" PRIu64, number);
    else if (option == 'F' && amount_read_time(line, "--for", &number))
        snprintf(options->for_ms, sizeof(options->for_ms), "%" PRIu64, number);
    else if (option == 'E' && amount_read_time(line, "--expire-after", &number))
        snprintf(options->expiry_ms, sizeof(options->expiry_ms), "%" PRIu64, number);
    else if (option == 'R')
        rights_read_option(line, &options->rights);
    else if (option == 'A')
        add_address(line, options->addresses);
    else if (option == 'C')
        options->cluster = optarg;
    else if (option == 'K')
        options->revoked = optarg;
    else if (option == 'L')
        options->lists = true;
    if (strcmp(options->for_ms, "0") == 0)
        command_line_refuse(line, "--for is a time above 0, such as 1h");
    else if (strcmp(options->expiry_ms, "0") == 0)
        command_line_refuse(line, "--expire-after is a time above 0, such as 1h");
}

static enum exit_code revoke_one(const struct command_line *line, const char *which)
{
    char digits[2 * INVITE_ID_SIZE + 1];
    struct invite_line invitation;
    uint8_t id[INVITE_ID_SIZE];

    if (!invite_line_read(which, strlen(which), &invitation)) {
        invite_id(invitation.secret, id);
        hex_write(id, sizeof(id), digits);
        which = digits;
    }
    return ask(&(struct ask){.method = "DELETE",
                             .path = "/v1/invitations",
                             .arguments = {{"id", which}},
                             .plain = !line->json,
                             .unsure = "it may still be open: repeat the command"},
               line->directory);
}

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct invite_options options = {0};
    struct ask question = {.method = "GET", .path = "/v1/invitations"};
    char key[GOSSIP_IDENTITY_TEXT_MAX] = "";
    struct command_line line;
    enum exit_code code = EXIT_OK;
    int option;

    keep_secrets_from_dumps();
    command_line_start(&line, command, argc, argv);
    while (!line.ended && (option = command_line_next(&line)) != -1)
        read_option(&line, option, &options);
    if (!line.ended && options.has_terms + options.lists + (options.revoked != NULL) > 1)
        command_line_refuse(&line, "--list and --revoke go with no other option");
    if (!command_line_check(&line, 0, 0))
        return line.code;
    if (options.revoked)
        return revoke_one(&line, options.revoked);
    question.plain = !line.json;
    if (!options.lists) {
        question.method = "POST";
        question.unsure = "an invitation may be open that nobody has: see `gossip invite --list`";
        ask_add(&question, "uses", *options.uses ? options.uses : NULL);
        ask_add(&question, "for_ms", *options.for_ms ? options.for_ms : NULL);
        ask_add(&question, "expire_after_ms", *options.expiry_ms ? options.expiry_ms : NULL);
        ask_add(&question, "rights", rights_text(options.rights));
        ask_add(&question, "address", *options.addresses ? options.addresses : NULL);
    }
    if (options.cluster)
        code = directory_cluster_text(line.directory, options.cluster, key);
    question.body = key;
    question.size = strlen(key);
    if (code == EXIT_OK)
        code = ask(&question, line.directory);
    gossip_wipe(key, sizeof(key));
    return code;
}

static const struct command_option options[] = {
    {.name = "uses", .id = 'U', .value = "N", .text = "how many nodes it admits, up to 10000 (1)"},
    {.name = "for", .id = 'F', .value = "TIME", .text = "how long it is valid, up to 366d (1h)"},
    {.name = "expire-after",
     .id = 'E',
     .is_newer = true,
     .value = "TIME",
     .text =
         "remove each of its members once no node has heard it for so long, up to 194d (never)"},
    {.name = "address",
     .repeats = true,
     .id = 'A',
     .value = "ADDR:PORT",
     .text = "where others reach this node, by address or name; may be repeated (that of "
             "--advertise, or those it listens on)"},
    {.name = "rights",
     .id = 'R',
     .value = "LIST",
     .offers = OFFER_WORDS,
     .words = "admit evict remove admit,evict admit,remove",
     .text = "let the new nodes admit others, evict any, or remove those that expire; needs the "
             "cluster's key (none)"},
    {.name = "cluster",
     .id = 'C',
     .is_newer = true,
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key; the node holds it in memory, until the invitation ends or "
             "the node stops (cluster.key in the directory)"},
    {.name = "list", .id = 'L', .text = "show the invitations of this node"},
    {.name = "revoke", .id = 'K', .value = "ID", .text = "take one back, by its id or its line"},
    {.name = NULL},
};

const struct command command_invite = {
    .name = "invite",
    .group = GROUP_RUN,
    .summary = "print a line with which another machine can join",
    .usage =
        "[--dir D] [--uses N] [--for TIME] [--address ADDR:PORT]...\n"
        "                     [--expire-after TIME] [--rights LIST] [--cluster KEYFILE] [--json]\n"
        "       gossip invite [--dir D] --list | --revoke ID [--json]",
    .text =
        "Prints an invitation for `gossip join`. Whoever has the line is admitted, until its uses\n"
        "or its time run out, so pass it on like a password. The node must run, and needs\n"
        "the cluster's key or the right to admit. The cluster's key does not travel.\n",
    .json = "{\"invitation\":\"gossip1_...\",\"address\":\"n1:7001\",\"id\":\"16 hex digits\","
            "\"state\":\"open\",\"uses\":1,\"used\":0,\"rights\":\"none\",\"until\":\"...\"}; with "
            "--expire-after also expire_after_ms",
    .options = options,
    .examples = "  gossip invite --dir n1\n"
                "  gossip invite --dir n1 --uses 5 --for 2d --address n1.example.org:7001\n"
                "  gossip invite --dir n1 --uses 1000 --for 30d --expire-after 1h\n"
                "  gossip invite --dir n1 --list\n"
                "  gossip invite --dir n1 --revoke 5df6e0e2761359d3\n",
    .run = run,
};
