/* `gossip invite`: print a line with which another machine can join. */
#include "cmd/base/args/command.h"

#include <string.h>

#include "cmd/base/args/rights.h"
#include "cmd/base/directory.h"
#include "cmd/base/secrets.h"
#include "cmd/server/invite/book.h"
#include "cmd/server/invite/datagrams.h"
#include "cmd/verbs/common/ask.h"
#include "gossip/base/hex.h"

struct invite_options {
    uint64_t uses;
    uint64_t for_ms;
    uint64_t expiry_ms;
    bool may_return;
    unsigned rights;
    const char *writes;
    char addresses[INVITE_ADDRESSES_SIZE];
    const char *cluster;
    bool lists;
    const char *revoked;
};

static void add_address(struct command_line *line, void *field)
{
    const char *fault = invite_add_addresses(field, line->value);

    if (fault)
        command_line_refuse(line, "--address \"%s\": %s", line->value, fault);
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

static enum exit_code run(struct command_line *line)
{
    struct invite_options options = {};
    struct ask question = {.method = "GET", .path = "/v1/invitations"};

    keep_secrets_from_dumps();
    if (command_line_read(line, &options) && (options.lists || options.revoked) &&
        (line->given & (line->given - 1)) != 0)
        command_line_refuse(line, "--list and --revoke go with no other option");
    if (!line->ended && options.may_return && options.expiry_ms == 0)
        command_line_refuse(line,
                            "--may-return is for members that expire: add --expire-after TIME");
    if (!command_line_check(line, 0, 0))
        return line->code;
    if (options.revoked)
        return revoke_one(line, options.revoked);
    question.plain = !line->json;
    ask_add(&question, "writes", options.writes);
    if (!options.lists) {
        question.method = "POST";
        question.unsure = "an invitation may be open that nobody has: see `gossip invite --list`";
        ask_add_number(&question, "uses", options.uses);
        ask_add_number(&question, "for_ms", options.for_ms);
        ask_add_number(&question, "expire_after_ms", options.expiry_ms);
        ask_add_number(&question, "may_return", options.may_return);
        ask_add(&question, "rights", rights_text(options.rights));
        ask_add(&question, "address", *options.addresses ? options.addresses : nullptr);
    }
    return options.cluster ? ask_with_cluster_key(&question, line->directory, options.cluster)
                           : ask(&question, line->directory);
}

static const struct command_option options[] = {
    {.name = "uses",
     OPTION_COUNT(struct invite_options, uses),
     .value = "N",
     .text = "how many nodes it admits, up to 10000 (1)"},
    {.name = "for",
     OPTION_AMOUNT(struct invite_options, for_ms, MEASURE_TIME, 0, 1, INVITE_FOR_MAX_MS),
     .value = "TIME",
     .text = "how long it is valid, up to 366d (1h)"},
    {.name = "expire-after",
     OPTION_AMOUNT(struct invite_options, expiry_ms, MEASURE_TIME, 0, 1,
                   UINT64_C(1000) * EXPIRY_MAX_S),
     .value = "TIME",
     .text =
         "remove each of its members once no node has heard it for so long, up to 194d (never)"},
    {.name = "may-return",
     OPTION_FLAG(struct invite_options, may_return),
     .text = "remove an expired member only --absent-after later; until then it returns by itself"},
    {.name = "address",
     .repeats = true,
     OPTION_BY(add_address, struct invite_options, addresses),
     .value = "ADDR:PORT",
     .text = "where others reach this node, by address or name; the port is 7001 if you leave it "
             "out; may be repeated (that of "
             "--advertise, or those it listens on and its host name)"},
    {.name = "rights",
     OPTION_BY(rights_read_option, struct invite_options, rights),
     .value = "LIST",
     .offers = OFFER_WORDS,
     .words = "admit evict remove admit,evict admit,remove",
     .text = "let the new nodes admit others, evict any, or remove those that expire; needs the "
             "cluster's key (none)"},
    {.name = "writes",
     OPTION_TEXT(struct invite_options, writes),
     .value = "PREFIX",
     .text = "let the new nodes put and delete only keys under PREFIX, such as shops/7/; or none, "
             "or all. Needed once the cluster has a limited member (all)"},
    {.name = "cluster",
     OPTION_TEXT(struct invite_options, cluster),
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key; the node holds it in memory, until the invitation ends or "
             "the node stops (cluster.key in the directory)"},
    {.name = "list",
     OPTION_FLAG(struct invite_options, lists),
     .text = "show the invitations of this node"},
    {.name = "revoke",
     OPTION_TEXT(struct invite_options, revoked),
     .value = "ID",
     .takes_invitation = true,
     .text = "take one back, by its id or its line"},
    {.name = nullptr},
};

const struct command command_invite = {
    .name = "invite",
    .group = GROUP_RUN,
    .summary = "print a line with which another machine can join",
    .usage = "[--dir D] [--uses N] [--for TIME] [--address ADDR:PORT]...\n"
             "                     [--expire-after TIME [--may-return]] [--rights LIST]\n"
             "                     [--writes PREFIX] [--cluster KEYFILE] [--json]\n"
             "       gossip invite [--dir D] --list | --revoke ID [--json]",
    .text =
        "Prints an invitation for `gossip join`. Whoever has the line is admitted, until its uses\n"
        "or its time run out, so pass it on like a password. The node must run, and needs\n"
        "the cluster's key or the right to admit. The cluster's key does not travel.\n",
    .json = "{\"invitation\":\"gossip1_...\",\"address\":\"n1:7001\",\"id\":\"16 hex digits\","
            "\"state\":\"open\",\"uses\":1,\"used\":0,\"rights\":\"none\",\"until\":\"...\"}; with "
            "--expire-after also expire_after_ms, and perhaps may_return; with a limit also writes",
    .options = options,
    .examples = "  gossip invite --dir n1\n"
                "  gossip invite --dir n1 --uses 5 --for 2d --address n1.example.org:7001\n"
                "  gossip invite --dir n1 --uses 1000 --for 30d --expire-after 1h\n"
                "  gossip invite --dir n1 --writes shops/7/\n"
                "  gossip invite --dir n1 --list\n"
                "  gossip invite --dir n1 --revoke 5df6e0e2761359d3\n",
    .run = run,
};
