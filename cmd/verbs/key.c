/* `gossip key`: show who the node is: its public key, name and certificate. */
#include "cmd/base/args/command.h"

#include <stddef.h>
#include <unistd.h>

#include "cmd/base/args/rights.h"
#include "cmd/base/colour.h"
#include "cmd/base/console/output.h"
#include "cmd/base/directory.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/client/node_directory.h"
#include "gossip/format/identity.h"

static void add_key(struct text *text, bool colour, const char *label, const uint8_t *key,
                    size_t size)
{
    colour_add_label(text, colour, label);
    text_add_hex(text, key, size);
    text_add(text, "\n");
}

static void add_identity(const struct gossip_identity *identity, struct text *text)
{
    const struct certificate *certificate = &identity->certificate;
    bool admits = certificate->rights & GOSSIP_RIGHT_ADMIT;
    const char *evicts = rights_to_put_out(certificate->rights);
    bool colour = colour_is_wanted(STDOUT_FILENO);

    colour_add_label(text, colour, "node");
    text_print(text, "%s\n", certificate->name);
    add_key(text, colour, "key", identity->key, GOSSIP_KEY_SIZE);
    add_key(text, colour, "cluster", identity->cluster, GOSSIP_KEY_SIZE);
    colour_add_label(text, colour, "rights");
    text_print(text, "%s%s%s\n", admits ? "admit" : "", admits && evicts ? ", " : "",
               evicts   ? evicts
               : admits ? ""
                        : "none");
    if (certificate->has_issuer) {
        add_key(text, colour, "admitted by", certificate->issuer, GOSSIP_KEY_SIZE);
    } else {
        colour_add_label(text, colour, "admitted by");
        text_add(text, "the cluster\n");
    }
    add_key(text, colour, "certificate", certificate->bytes, certificate->size);
}

static enum exit_code run_key(struct command_line *line)
{
    struct directory directory;
    struct gossip_identity *identity = nullptr;
    struct text text = {};
    enum exit_code code;

    if (command_line_read(line, nullptr) && line->count > 0)
        command_line_refuse_form(line, "too many arguments: this verb shows who the node is; for "
                                       "values use `gossip keys` and `gossip get`");
    if (!command_line_check(line, 0, 0))
        return line->code;
    code = directory_open(line->directory, EXIT_CONFIGURATION, &directory);
    if (code != EXIT_OK)
        return code;
    code = directory_key(&directory, &identity);
    directory_close(&directory);
    if (code != EXIT_OK)
        return code;
    if (line->json) {
        json_identity(identity, &text);
        text_add(&text, "\n");
    } else {
        add_identity(identity, &text);
    }
    gossip_identity_destroy(identity);
    return output_print(&text);
}

const struct command command_key = {
    .name = "key",
    .group = GROUP_STATE,
    .summary = "show who the node is: its public key, name and certificate",
    .usage = "[--dir D] [--json]",
    .text =
        "Shows the node's public key, the cluster's, and the certificate that binds the name to\n"
        "the key. It reads only the file node.key, and prints nothing secret.\n"
        "For the keys of values, see `gossip keys` and `gossip get`.\n",
    .json =
        "{\"node\":\"n1\",\"key\":\"64 hex digits\",\"cluster\":\"64 hex digits\",\"rights\":[],"
        "\"issuer\":null,\"certificate\":\"hex digits\"}",
    .examples = "  gossip key --dir n1\n"
                "  gossip key --dir n1 --json | jq -r .cluster\n",
    .run = run_key,
};
