/* `gossip init` and `gossip join`. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <stddef.h>

#include "cmd/base/args/defaults.h"
#include "cmd/base/args/rights.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/secrets.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/invite/new_node.h"
#include "cmd/verbs/client/files.h"
#include "cmd/verbs/client/node_directory.h"
#include "cmd/verbs/common/invitation.h"
#include "gossip/format/certificate.h"
#include "gossip/library/node_status.h"
#include "store/base/files.h"

/* Reads the cluster's key from cluster_path, or makes one if that is NULL. */
constexpr int TIMEOUT_MAX_MS = 3600 * 1000;

static bool check_name(struct command_line *line, const char *name)
{
    if (name && !name_is_valid(name, strlen(name)))
        command_line_refuse(
            line, "the name \"%s\" does not fit: 1 to 32 of A-Z a-z 0-9 . _ - are allowed", name);
    return !line->ended;
}

/* Under `sudo -E`, root has the home of a user, whose other programs need these folders too. So
 * root makes a folder as the owner of its parent. A chown() afterwards could be led to another
 * folder. Returns 0 or an errno. */
static int make_folder(int parent, const char *name)
{
    struct stat status;
    bool is_for_other = geteuid() == 0 && fstat(parent, &status) == 0 && status.st_uid != 0;
    int failure;

    if (is_for_other) {
        setfsgid(status.st_gid);
        setfsuid(status.st_uid);
    }
    failure = mkdirat(parent, name, 0700) < 0 ? errno : 0;
    if (is_for_other) {
        setfsuid(0);
        setfsgid(getegid());
    }
    return failure != 0 && file_access(parent, name, F_OK) < 0 ? failure : 0;
}

/* A new user may lack the folders above the default directory. Prints an error. */
static enum exit_code make_parents(const struct command_line *line)
{
    const char *usual = default_directory();
    char path[PATH_MAX];

    /* Messages advise `init --dir` with this path, so it counts even if it is named. */
    if (!usual || strcmp(line->directory, usual) != 0)
        return EXIT_OK;
    for (const char *at = usual, *end; (end = strchr(at + 1, '/')) != nullptr; at = end) {
        int parent;
        int failure;

        snprintf(path, sizeof(path), "%.*s/", (int)(at - usual), usual);
        parent = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
        if (parent < 0)
            break; /* The next step meets the same error, and reports it. */
        snprintf(path, sizeof(path), "%.*s", (int)(end - at - 1), at + 1);
        failure = *path ? make_folder(parent, path) : 0;
        close(parent);
        if (failure != 0) {
            snprintf(path, sizeof(path), "%.*s", (int)(end - usual), usual);
            errno = failure;
            return complain_of_system("cannot make the folder", path,
                                      "name another directory with --dir");
        }
    }
    return EXIT_OK;
}

static enum exit_code tell(const struct new_node *node, bool json)
{
    const struct directory *directory = &node->directory;
    struct text text = {};
    struct file_path cluster = directory_path(directory, DIRECTORY_CLUSTER);

    if (json) {
        json_made(node->identity, directory->path, node->cluster ? cluster.text : nullptr, &text);
        text_add(&text, "\n");
    } else if (node->guest && node->guest->spares_old) {
        text_print(&text,
                   "%s has joined again, with a new key and its store in %s\n" GUEST_SAVE_KEY,
                   gossip_identity_name(node->identity), directory->path);
    } else {
        text_print(&text, "made node %s in %s, of %s cluster ",
                   gossip_identity_name(node->identity), directory->path,
                   node->cluster ? "the new" : "the");
        text_add_hex(&text, gossip_identity_cluster(node->identity), 8);
        text_add(&text, "\n");
        if (node->guest && node->guest->name == node->guest->numbered)
            text_print(&text,
                       "a member is called %s already; if this machine replaces that one, remove "
                       "it at the inviter\n",
                       default_name());
        if (node->cluster)
            text_print(&text,
                       "%s admits other nodes: keep it secret, and keep a copy off this machine\n",
                       cluster.text);
    }
    /* Whoever has emptied the directory to wipe a device must learn that data is left. */
    if (directory_holds(directory->path, DIRECTORY_STORE EARLIER_ENDING))
        complain("%s: %s/" DIRECTORY_STORE EARLIER_ENDING
                 " has all data of an earlier node, which saved it when its files were deleted; "
                 "remove it if you do not need it",
                 node->verb, directory->path);
    return output_print(&text);
}

#define SMALL_PAGES_OPTION                                                                         \
    {.name = "small-pages",                                                                        \
     .text = "for flash memory: a commit writes half as much, and the store is a little larger"}

struct init_options {
    const char *name;
    const char *cluster;
    unsigned rights;
};

static enum exit_code run_init(struct command_line *line)
{
    struct explanation explanation;
    struct init_options options = {.name = default_name()};
    struct gossip_cluster *cluster = nullptr;
    struct new_node node = {.verb = "init", .warn = complain};
    enum exit_code code;

    if (!command_line_read(line, &options) || !command_line_check(line, 0, 0) ||
        !check_name(line, options.name))
        return line->code;
    keep_secrets_from_dumps();
    node.has_small_pages = command_line_has(line, "small-pages");
    code = make_parents(line);
    if (code == EXIT_OK && options.cluster)
        code = directory_cluster(options.cluster, &cluster);
    if (code == EXIT_OK)
        code = exit_explained(
            new_node_make_keys(&node, options.name, options.rights, cluster, &explanation),
            &explanation);
    if (code == EXIT_OK)
        code = exit_explained(new_node_make(&node, line->directory, &explanation), &explanation);
    if (code == EXIT_OK)
        code = tell(&node, line->json);
    if (code == EXIT_OK && rights_warning(options.rights))
        complain("init: %s", rights_warning(options.rights));
    new_node_clear(&node);
    gossip_cluster_destroy(cluster);
    return code;
}

static const struct command_option init_options[] = {
    {.name = "name",
     OPTION_TEXT(struct init_options, name),
     .value = "N",
     .text = "1 to 32 of A-Z a-z 0-9 . _ - (from the host name)"},
    {.name = "cluster",
     OPTION_TEXT(struct init_options, cluster),
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "join the cluster whose key is in KEYFILE"},
    {.name = "rights",
     OPTION_BY(rights_read_option, struct init_options, rights),
     .value = "LIST",
     .offers = OFFER_WORDS,
     .words = "admit evict remove admit,evict admit,remove",
     .text = "let the node admit others, evict any, or remove those that expire (none); to evict "
             "is as dangerous as the cluster's key"},
    SMALL_PAGES_OPTION,
    {.name = nullptr},
};

const struct command command_init = {
    .name = "init",
    .group = GROUP_RUN,
    .summary = "make a node: its key, certificate and store",
    .usage = "[--dir D] [--name N] [--cluster KEYFILE] [--rights LIST] [--small-pages] [--json]",
    .text =
        "Makes the directory D and in it a node called N. Without --cluster the node starts a new\n"
        "cluster and writes the cluster's key to D/cluster.key: whoever has that file can admit\n"
        "nodes. If the directory has a node already, init changes nothing and exits with 1.\n",
    .json = "{\"node\":...,\"key\":...,\"cluster\":...,\"dir\":..., "
            "\"cluster_key\":...}",
    .options = init_options,
    .examples = "  gossip init\n"
                "  gossip init --dir n1 --name n1\n"
                "  gossip init --dir n2 --name n2 --cluster n1/cluster.key\n",
    .run = run_init,
};

/* Nothing is evicted, since others may have events of the old key that this store lacks. */
static enum exit_code replace_removed(struct new_node *node, const struct gossip_identity *old)
{
    struct explanation explanation;
    struct guest *guest = node->guest;
    int error;

    if (memcmp(guest->line.cluster, old->cluster, sizeof(guest->line.cluster)) != 0) {
        complain("join: the node in %s is of another cluster than the invitation; name another "
                 "directory",
                 node->directory.path);
        return EXIT_CONFIGURATION;
    }
    guest->directory = &node->directory;
    guest->name = guest->name ? guest->name : gossip_identity_name(old);
    guest->old = old;
    guest->spares_old = true;
    error = guest_ask(guest, &node->identity, &explanation);
    if (error == GOSSIP_OK)
        error = guest_save_inviter(guest, &explanation);
    if (error == GOSSIP_OK)
        error = guest_replace_key(&node->directory, node->identity, "cannot write the new key to",
                                  complain, &explanation);
    return exit_explained(error, &explanation);
}

/* Gives a stopped node that was removed a new key. For any other node, identity stays NULL. */
static enum exit_code join_again(struct new_node *node, const char *path)
{
    struct explanation failure;
    struct files files;
    enum exit_code code = directory_open(path, EXIT_CONFIGURATION, &node->directory);
    int error;

    if (code != EXIT_OK)
        return code;
    error = files_try(&node->directory, &failure, &files);
    if (error == GOSSIP_OK && node_status(files.gossip).is_removed)
        code = replace_removed(node, files.identity);
    else if (error != GOSSIP_ERR_LOCKED && complain_of(error, &failure) < 0)
        code = EXIT_NO; /* As for any directory that has a node. */
    files_close(&files);
    /* The new key takes the store over when it first opens it. */
    if (code == EXIT_OK && node->identity && files_open(&node->directory, &files) == EXIT_OK)
        files_close(&files);
    directory_close(&node->directory);
    return code;
}

static enum exit_code run_join(struct command_line *line)
{
    struct explanation explanation;
    struct guest guest = {.verb = "join", .warn = remark, .timeout_ms = GUEST_TIMEOUT_MS};
    struct new_node node = {.verb = "join", .warn = remark, .guest = &guest};
    enum exit_code code;

    keep_secrets_from_dumps();
    if (!command_line_read(line, &guest) || !command_line_check(line, 1, 1) ||
        !check_name(line, guest.name))
        return line->code;
    node.has_small_pages = command_line_has(line, "small-pages");
    code = invite_line_take("join", line->arguments[0], &guest.line);
    if (code == EXIT_OK && directory_holds(line->directory, DIRECTORY_KEY) &&
        directory_holds(line->directory, DIRECTORY_STORE))
        code = join_again(&node, line->directory);
    if (code == EXIT_OK && !node.identity) {
        guest.may_rename = !guest.name;
        guest.name = guest.name ? guest.name : default_name();
        code = make_parents(line);
        if (code == EXIT_OK)
            code =
                exit_explained(new_node_make(&node, line->directory, &explanation), &explanation);
    }
    if (code == EXIT_OK)
        code = tell(&node, line->json);
    new_node_clear(&node);
    if (code == EXIT_OK)
        guest_try_url(&guest);
    gossip_wipe(&guest.line, sizeof(guest.line));
    return code;
}

static const struct command_option join_options[] = {
    {.name = "name",
     OPTION_TEXT(struct guest, name),
     .value = "N",
     .text = "1 to 32 of A-Z a-z 0-9 . _ - (from the host name)"},
    {.name = "timeout",
     OPTION_SECONDS(struct guest, timeout_ms, 1, TIMEOUT_MAX_MS),
     .value = "TIME",
     .text = "how long to wait for the inviter (10s)"},
    SMALL_PAGES_OPTION,
    {.name = nullptr},
};

const struct command command_join = {
    .name = "join",
    .group = GROUP_RUN,
    .summary = "make a node of a cluster, with an invitation",
    .usage = "LINE [--dir D] [--name N] [--timeout TIME] [--small-pages] [--json]",
    .text =
        "Makes the directory D and in it a node called N, which the inviter admits to its "
        "cluster.\n"
        "LINE is what `gossip invite` has printed. With -, it is read from standard input, where\n"
        "other users of the machine cannot see it.\n",
    .notes =
        "`gossip node` then finds the inviter without --join. Without --name, a number is added\n"
        "to the host name if a member has that name already.\n"
        "If D has a stopped node that was removed, that gets a new key and keeps its store.\n",
    .json = "as init",
    .options = join_options,
    .examples = "  gossip join gossip1_...\n"
                "  ssh n1 gossip invite --dir n1 | gossip join - --dir n2 --name n2\n",
    .takes_invitation = true,
    .run = run_join,
};
