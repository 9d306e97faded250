/* Shows proofs that an author has forked, from a node or from a file. */
#include "cmd/base/args/command.h"

#include <fcntl.h>
#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/args/defaults.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/base/console/output.h"
#include "cmd/base/directory.h"
#include "cmd/base/text.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/answers/plain.h"
#include "cmd/verbs/client/node_directory.h"
#include "cmd/verbs/common/ask.h"
#include "gossip/base/crypto.h"
#include "gossip/format/certificate.h"

struct proof_options {
    const char *out;
    const char *cluster;
};

static enum exit_code run_list(const struct command_line *line)
{
    return ask(
        &(struct ask){.method = "GET", .path = "/v1/proofs", .plain = !line->json, .files = true},
        line->directory);
}

static enum exit_code run_show(const struct command_line *line, const char *id,
                               const struct proof_options *options)
{
    return ask(&(struct ask){.method = "GET",
                             .path = options->out ? "/v1/proof/record" : "/v1/proof",
                             .arguments = {{"id", id}},
                             .out = options->out,
                             .plain = !line->json,
                             .files = true},
               line->directory);
}

/* ---- A proof in a file; needs no node and no network. ---- */

/* Finds the cluster's public key: in text, or else in the directory of a node. */
static enum exit_code find_cluster(struct command_line *line, const char *text,
                                   uint8_t ret_cluster[GOSSIP_KEY_SIZE])
{
    struct explanation explanation;
    struct gossip_identity *identity;
    struct directory directory;
    enum exit_code code;

    if (text)
        return command_line_read_key(line, "--cluster", text, ret_cluster) ? EXIT_OK : line->code;
    if (!line->directory && (!default_directory() || access(default_directory(), F_OK) != 0)) {
        command_line_refuse(line, "check needs the cluster's public key: give it with --cluster "
                                  "KEY, or name a node of the cluster with --dir D");
        return line->code;
    }
    if (!command_line_check_directory(line))
        return line->code;
    code = directory_open(line->directory, EXIT_CONFIGURATION, &directory);
    if (code != EXIT_OK)
        return code;
    code = exit_explained(directory_identity(&directory, &identity, &explanation), &explanation);
    directory_close(&directory);
    if (code != EXIT_OK)
        return code;
    memcpy(ret_cluster, gossip_identity_cluster(identity), GOSSIP_KEY_SIZE);
    gossip_identity_destroy(identity);
    return EXIT_OK;
}

/* Keeps one byte more than a record may have, so that a longer file is noticed. */
static enum exit_code read_record(const char *path, uint8_t *record, size_t *ret_size)
{
    struct explanation explanation;
    struct text text = {};
    enum exit_code code = exit_explained(
        input_read_up_to(path, GOSSIP_RECORD_MAX, "name a file that `gossip proof` has written",
                         &text, &explanation),
        &explanation);

    *ret_size = text.size <= GOSSIP_RECORD_MAX ? text.size : GOSSIP_RECORD_MAX + 1;
    if (text.data)
        memcpy(record, text.data, *ret_size);
    text_clear(&text);
    return code;
}

static enum exit_code tell(const struct command_line *line, const struct shown_proof *shown)
{
    struct text text = {};

    if (line->json) {
        json_proof(nullptr, shown, &text);
        text_add(&text, "\n");
    } else {
        plain_proof(nullptr, shown, &text);
    }
    return output_print(&text);
}

static enum exit_code run_check(struct command_line *line, const char *path,
                                const struct proof_options *options)
{
    uint8_t record[GOSSIP_RECORD_MAX + 1];
    uint8_t cluster[GOSSIP_KEY_SIZE];
    uint8_t id[GOSSIP_HASH_SIZE];
    struct shown_proof shown = {.held = -1};
    enum exit_code code = find_cluster(line, options->cluster, cluster);
    int error;

    if (code == EXIT_OK)
        code = read_record(path, record, &shown.record.size);
    if (code != EXIT_OK)
        return code;
    error = gossip_proof_check(cluster, record, shown.record.size, &shown.proof);
    if (error == GOSSIP_ERR_INVALID) {
        complain("%s is no proof: it is not of the form that `gossip proof show --out` writes",
                 path);
        return EXIT_DAMAGED;
    }
    if (error < 0) {
        complain("%s proves nothing: its seals are not the author's, or the author is not of this "
                 "cluster",
                 path);
        return EXIT_DAMAGED;
    }
    record_id(gossip_crypto_sodium(), record, shown.record.size, id);
    shown.record.id = id;
    return tell(line, &shown);
}

/* ---- The command line. ---- */

static enum exit_code run(struct command_line *line)
{
    struct proof_options options = {};
    const char *what;
    bool has_argument;

    if (!command_line_read(line, &options) || !command_line_check_arguments(line, 1, 2))
        return line->code;
    what = line->arguments[0];
    has_argument = line->count == 2;
    if (strcmp(what, "list") == 0 && !has_argument)
        return command_line_check_directory(line) ? run_list(line) : line->code;
    if (strcmp(what, "show") == 0 && has_argument && !*line->arguments[1]) {
        command_line_refuse(line, "the id of a proof is empty; `gossip proof list` shows them");
        return line->code;
    }
    if (strcmp(what, "show") == 0 && has_argument)
        return command_line_check_directory(line) ? run_show(line, line->arguments[1], &options)
                                                  : line->code;
    if (strcmp(what, "check") == 0 && has_argument)
        return run_check(line, line->arguments[1], &options);
    command_line_refuse_form(line, "say list, show ID or check FILE");
    return line->code;
}

static const struct command_option proof_options[] = {
    {.name = "out",
     OPTION_TEXT(struct proof_options, out),
     .value = "FILE",
     .offers = OFFER_FILE,
     .text = "where show writes the proof; FILE must not exist"},
    {.name = "cluster",
     OPTION_TEXT(struct proof_options, cluster),
     .value = "KEY",
     .text = "for check: the cluster's public key, 64 hex digits (else the node's)"},
    {.name = nullptr},
};

const struct command command_proof = {
    .name = "proof",
    .group = GROUP_FILES,
    .offers = OFFER_WORDS,
    .words = "list show check",
    .summary = "show and check proofs that an author has forked",
    .usage = "[--dir D] [--json] list | show ID [--out FILE] | check FILE [--cluster KEY]",
    .text =
        "An author that has written two events under one name has forked, and its own signatures\n"
        "prove it. list shows the proofs that the node holds. show ID shows the one whose id\n"
        "begins with ID, or writes it to a file. check FILE checks such a file, without network\n"
        "or node.\n",
    .notes = "Exits with 65 if a file proves nothing.\n",
    .json = "one object a line: proof, dot, key, epoch, author_id, seq, cut, a, b, "
            "held, contested",
    .options = proof_options,
    .examples = "  gossip proof list --dir n1\n"
                "  gossip proof show 3fa9 --dir n1 --out n2.proof\n"
                "  gossip proof check n2.proof --cluster $(gossip status --dir n1 --json | jq -r "
                ".cluster)\n",
    .run = run,
};
