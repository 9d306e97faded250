/*
 * Starts a node on its directory. gossip_create() comes last, because it counts a boot.
 */
#include "store/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <resolv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "gossip/base/least.h"
#include "gossip/base/options.h"
#include "gossip/directory.h"
#include "gossip/format/identity.h"
#include "gossip/library/admin/ways.h"
#include "gossip/library/reads/lacking.h"
#include "store/base/files.h"
#include "store/base/lock.h"
#include "store/create.h"
#include "store/inviter_file.h"
#include "store/observer/file.h"
#include "store/sqlite/sqlite.h"

/* As in the kernel's headers, which musl does not bring. Its ioctl() takes 32 bits. */
#define BTRFS_SUPER_MAGIC 0x9123683E
#define FS_IOC_GETFLAGS   ((unsigned)_IOR('f', 1, long))
#define FS_IOC_SETFLAGS   ((unsigned)_IOW('f', 2, long))
#define FS_NOCOW_FL       0x00800000

constexpr int ADDRESSES_OF_NAME_MAX = 16;
/* For a name server's answer about a way to the inviter. After that time we begin with no
   further name. */
constexpr int WAY_PATIENCE_MS = 1000;
/* The structs ended here when this call was new. */
constexpr int OPTIONS_LEAST = offsetof(struct gossip_directory_options, node) + sizeof(void *);
constexpr int NODE_OPTIONS_LEAST = offsetof(struct gossip_options, table) + sizeof(void *);

struct gossip_directory {
    struct file_system_owned files;
    struct gossip_identity *identity;
    int lock; /* Of store.db, held by an observer; else -1. */
    struct gossip_store *store;
    struct gossip_transport *transport;
    struct gossip_saver *saver;
    struct gossip *gossip;
};

/* What is needed only during the call. */
struct opening {
    const char *path;
    struct gossip_directory_options options;
    struct gossip_options node;
    struct gossip_address *joins;
    struct inviter_file inviter;
    struct gossip_address *ways;
    size_t way_count;
    uint64_t names_end_ms; /* See resolve_briefly(). 0: no name was looked up yet. */
    struct explanation explanation;
};

static int no_memory(const char *path, struct explanation *explanation)
{
    return explain(explanation, GOSSIP_ERR_NOMEM,
                   "no memory to start the node on %s; free some and try again", path);
}

/* ---- The steps. ---- */

struct gossip_time *directory_time(void)
{
    return gossip_system_time();
}

/* On btrfs, overwriting a page needs new room, so a full store could not be pruned. New files
 * inherit this flag. The store works without it, as on every other file system that copies on
 * write. */
static void overwrite_in_place(const char *path)
{
    struct statfs volume;
    int descriptor;
    int flags = 0;

    if (statfs(path, &volume) < 0 || (uint32_t)volume.f_type != BTRFS_SUPER_MAGIC)
        return;
    descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0)
        return;
    if (ioctl(descriptor, FS_IOC_GETFLAGS, &flags) == 0)
        ioctl(descriptor, FS_IOC_SETFLAGS, &(int){flags | FS_NOCOW_FL});
    close(descriptor);
}

int directory_open_store(struct file_system *files, const char *path, const char *name,
                         enum gossip_sqlite_mode mode, struct explanation *explanation,
                         struct gossip_store **ret_store)
{
    char file[PATH_MAX + 1 + NAME_MAX];
    int error;

    if (mode == GOSSIP_SQLITE_CREATE)
        overwrite_in_place(path);
    snprintf(file, sizeof(file), "%s/%s", path, name);
    error = sqlite_store_open(files, file, mode, explanation->text, sizeof(explanation->text),
                              ret_store);
    return error == GOSSIP_ERR_NOMEM ? no_memory(path, explanation) : error;
}

/* Explains an error of gossip_create(). detail is what the store says. */
static int explain_start(const char *path, bool is_observer, const char *detail, int error,
                         struct explanation *explanation)
{
    const char *colon = *detail ? ": " : "";
    const char *next = *detail
                           ? "look at the disk, and try again"
                           : "the store is in order: see what refuses getrandom(), and try again";

    if (is_observer && (error == GOSSIP_ERR_FOREIGN || error == GOSSIP_ERR_DAMAGED))
        next = "put back the " DIRECTORY_KEY " that belongs to " DIRECTORY_CLOCK
               ", or remove " DIRECTORY_CLOCK "*, and the observer begins again";
    else if (error == GOSSIP_ERR_FOREIGN)
        return explain(
            explanation, error,
            "%s/%s belongs to another node than %s/%s, or is damaged; put back the files that "
            "belong together, or if these do, run `gossip recover --dir %s`: it keeps them, "
            "and saves all that can be verified",
            path, DIRECTORY_STORE, path, DIRECTORY_KEY, shell_word(path).text);
    else if (error == GOSSIP_ERR_DAMAGED)
        return explain(
            explanation, error,
            "what is stored in %s/%s contradicts itself%s%s; leave its files as they are, and "
            "run `gossip recover --dir %s`: it keeps them, and saves all that can be verified",
            path, DIRECTORY_STORE, colon, detail, shell_word(path).text);
    else if (error == GOSSIP_ERR_CLONED)
        return explain(
            explanation, error,
            "another process runs with the key of %s, so this one has stopped; if this is the "
            "copy, `gossip recover --dir %s --new-key --name N --cluster KEYFILE` makes it a "
            "node of its own; if it is the original, end the copy, and start this one again",
            path, shell_word(path).text);
    else if (error == GOSSIP_ERR_NOMEM)
        return no_memory(path, explanation);
    else if (error == GOSSIP_ERR_PERMISSION && *detail)
        return explain(explanation, error, "cannot start the node on %s: %s", path, detail);
    else if (error == GOSSIP_ERR_FORGED)
        next = "restore " DIRECTORY_KEY " from a copy";
    else if (error == GOSSIP_ERR_INVALID)
        next = "a number in options.node is out of range: see struct gossip_options";
    else if (error == GOSSIP_ERR_LIMIT)
        next = "join fewer addresses";
    else if (error == GOSSIP_ERR_SET_BACK)
        next = "leave options.node->after at 0, and go on with gossip_resume()";
    return explain(explanation, error, "cannot start the node on %s: %s%s%s; %s", path,
                   gossip_strerror(error), colon, detail, next);
}

int directory_check_store(const char *path, const struct gossip_identity *identity,
                          struct explanation *explanation)
{
    static const struct {
        const char *name;
        int mode;
    } files[] = {{".", R_OK | W_OK},
                 {DIRECTORY_STORE, R_OK | W_OK},
                 {DIRECTORY_STORE "-wal", R_OK | W_OK},
                 {DIRECTORY_STORE ".side", R_OK},
                 {DIRECTORY_STORE ".lock", R_OK | W_OK}};
    char file[PATH_MAX + 1 + NAME_MAX];
    uint8_t key[GOSSIP_KEY_SIZE];
    int has_key;
    long pid;

    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        snprintf(file, sizeof(file), "%s/%s", path, files[i].name);
        if (file_access(AT_FDCWD, file, files[i].mode) < 0 && errno != ENOENT)
            return explain_errno(explanation, "cannot use", file, "check who may do that");
    }
    snprintf(file, sizeof(file), "%s/%s.lock", path, DIRECTORY_STORE);
    if (lock_find_holder(file, &pid))
        return explain(explanation, GOSSIP_ERR_LOCKED,
                       "%s/%s is in use by process %ld: end that one first", path, DIRECTORY_STORE,
                       pid);
    snprintf(file, sizeof(file), "%s/%s", path, DIRECTORY_STORE);
    has_key = sqlite_store_peek(file, explanation->text, sizeof(explanation->text), key);
    if (has_key == 1 && !identity_had_key(identity, key))
        return explain_start(path, false, "", GOSSIP_ERR_FOREIGN, explanation);
    return has_key < 0 ? has_key : GOSSIP_OK;
}

/* context points to the text of an address, or is NULL for any. */
static int find_peer(void *context, const struct gossip_record *record)
{
    char text[GOSSIP_ADDRESS_TEXT_MAX];

    if (record->kind != GOSSIP_RECORD_PEER)
        return 0;
    gossip_address_to_text(&record->as.peer.address, text);
    return context == nullptr || strcmp(text, *(const char **)context) == 0;
}

/* gossip_create() reports a store that cannot be loaded. */
bool directory_has_met(struct gossip_store *store)
{
    return store->ops->load(store, find_peer, nullptr) != 0;
}

static bool is_name(const char *text)
{
    return text[0] != '[' && text[strspn(text, "0123456789.")] != ':' &&
           strchr(text, ':') != nullptr;
}

bool directory_needs_inviter(const char *text, struct gossip_store *store)
{
    return is_name(text) || store->ops->load(store, find_peer, &text) > 0 ||
           !directory_has_met(store);
}

static bool has_file(const char *path, const char *name)
{
    char file[PATH_MAX];

    return snprintf(file, sizeof(file), "%s/%s", path, name) < PATH_MAX && access(file, F_OK) == 0;
}

/* A store of 0.13.0, or one that was lost and made anew, does not say that its node was made to
 * join. The node's other files do. */
static int find_joiner(const char *path, bool is_running, struct gossip *gossip)
{
    int error;

    if (!host_lacks_stage(gossip) ||
        !(has_file(path, DIRECTORY_INVITER) ||
          (gossip_last_delivery(gossip) == 0 && !has_file(path, DIRECTORY_CLUSTER))))
        return GOSSIP_OK;
    error = host_note_joiner(gossip, is_running);
    return error == GOSSIP_ERR_FULL ? GOSSIP_OK : error; /* The next start finds it again. */
}

int directory_start(const char *path, struct gossip_options options,
                    struct explanation *explanation, struct gossip_saver **ret_saver,
                    struct gossip **ret_gossip)
{
    struct gossip_store *store = options.store;
    int error = ret_saver ? gossip_saver_open(path, ret_saver) : GOSSIP_OK;

    options.size = sizeof(options);
    if (options.time == nullptr)
        options.time = gossip_system_time();
    if (ret_saver && error == GOSSIP_OK)
        options.saver = *ret_saver;
    if (error == GOSSIP_OK)
        error = create_for_owner(&options, owner_of(path), ret_gossip);
    if (error == GOSSIP_OK && (error = find_joiner(path, options.transport, *ret_gossip)) < 0) {
        gossip_destroy(*ret_gossip);
        *ret_gossip = nullptr;
    }
    return error == GOSSIP_OK ? error
                              : explain_start(path, !(store->ops->abilities & GOSSIP_STORE_EVENTS),
                                              store->ops->explain(store), error, explanation);
}

/* ---- All of them, for programs. ---- */

/* Returns what is wrong with them, or NULL. */
static const char *read_options(struct opening *opening,
                                const struct gossip_directory_options *given)
{
    struct gossip_directory_options *options = &opening->options;
    struct gossip_options *node = &opening->node;

    if (opening->path == nullptr)
        return "path is NULL; name the directory of a node";
    if (given != nullptr && !options_read(options, sizeof(*options), OPTIONS_LEAST, given))
        return "options.size does not fit; set it to sizeof, or use a newer library";
    if (options->node != nullptr &&
        !options_read(node, sizeof(*node), NODE_OPTIONS_LEAST, options->node))
        return "options.node->size does not fit; set it to sizeof, or use a newer library";
    if (node->store != nullptr || node->table != nullptr || node->transport != nullptr ||
        node->identity != nullptr || node->joins != nullptr || node->join_count > 0)
        return "options.node has a store, table, transport, identity or joins; leave them at zero, "
               "or call gossip_create()";
    if (options->join_count > 0 && options->listen == nullptr)
        return "a node without a network cannot join others; set options.listen";
    for (size_t i = 0; i < options->join_count; i++) {
        if (options->joins == nullptr || options->joins[i] == nullptr)
            return "options.joins has fewer texts than options.join_count says";
    }
    return nullptr;
}

static int read_identity(struct opening *opening, struct gossip_directory *directory)
{
    int descriptor =
        node_files_open(opening->path, "name the directory of a node", &opening->explanation);
    int error = GOSSIP_OK;

    if (descriptor < 0)
        return descriptor;
    if (!opening->options.is_observer)
        error = node_files_check(descriptor, opening->path, &opening->explanation);
    if (error == GOSSIP_OK)
        error = node_files_identity(descriptor, opening->path, &opening->explanation,
                                    &directory->identity);
    close(descriptor);
    return error;
}

/* An observer does not open store.db. It takes the lock all the same, so that no node runs with the
 * same key beside it. */
static int lock_out_node(struct opening *opening, struct gossip_directory *directory)
{
    struct file_system *files = &directory->files.base;
    char *path = file_beside(opening->path, "/" DIRECTORY_STORE ".lock");
    int error;

    if (path == nullptr)
        return GOSSIP_ERR_NOMEM;
    error = files->ops->lock(files, path, opening->path, &directory->lock, &opening->explanation);
    free(path);
    return error;
}

static int open_clock(struct opening *opening, struct gossip_directory *directory, const char *path)
{
    struct file_system *files = &directory->files.base;
    char *text = opening->explanation.text;
    size_t size = sizeof(opening->explanation.text);
    int error = lock_out_node(opening, directory);

    if (error < 0)
        return error;
    error = file_store_open(files, path, GOSSIP_FILE_OPEN, text, size, &directory->store);
    /* An observer writes no events, so it may begin with an empty store. */
    if (error == GOSSIP_ERR_NOT_FOUND)
        error = file_store_open(files, path, GOSSIP_FILE_CREATE, text, size, &directory->store);
    return error;
}

static int open_store(struct opening *opening, struct gossip_directory *directory)
{
    struct file_system *files = file_system_own(&directory->files, node_files_owner(opening->path));
    char *path;
    int error;

    if (!opening->options.is_observer)
        return directory_open_store(files, opening->path, DIRECTORY_STORE, GOSSIP_SQLITE_OPEN,
                                    &opening->explanation, &directory->store);
    path = file_beside(opening->path, "/" DIRECTORY_CLOCK);
    error = path == nullptr ? GOSSIP_ERR_NOMEM : open_clock(opening, directory, path);
    free(path);
    return error == GOSSIP_ERR_NOMEM ? no_memory(opening->path, &opening->explanation) : error;
}

/* A usual look-up asks for a name both with and without the domains of the search list. These
 * options ask only for the likelier form. */
static unsigned long first_form_only(const char *text, unsigned long options)
{
    if (memchr(text, '.', strcspn(text, ":")) != nullptr)
        return options & ~(unsigned long)(RES_DNSRCH | RES_DEFNAMES);
#ifdef RES_NOTLDQUERY
    options |= RES_NOTLDQUERY;
#endif
    return options;
}

/* Nobody has asked for the host name in a plain invitation, so silent name servers must not hold up
 * each start for long. Each gets one second for one question, and a single server gets two. The
 * other forms of the name are tried only if a server answers. The limits in _res belong to this
 * thread. musl ignores them. */
static int resolve_briefly(struct opening *opening, const char *text,
                           struct gossip_address *ret_addresses)
{
    struct gossip_time *time = gossip_system_time();
    uint64_t begun_ms = time->ops->monotonic_ms(time);
    unsigned patience_ms;
    unsigned long options;
    int count;
    int seconds;
    int attempts;

    if ((_res.options & RES_INIT) == 0)
        (void)res_init(); /* After a failure the look-up fails too, or takes its usual time. */
    patience_ms = _res.nscount > 1 ? WAY_PATIENCE_MS : 2 * WAY_PATIENCE_MS;
    if (opening->names_end_ms == 0)
        opening->names_end_ms = begun_ms + patience_ms;
    if (begun_ms >= opening->names_end_ms)
        return 0;
    options = _res.options;
    seconds = _res.retrans;
    attempts = _res.retry;
    _res.retrans = (int)patience_ms / 1000;
    _res.retry = 1;
    _res.options = first_form_only(text, options);
    count = gossip_udp_resolve(text, ret_addresses, ADDRESSES_OF_NAME_MAX, nullptr, 0);
    _res.options = options;
    /* If that took less than the time of all servers, one of them has answered. */
    if (count <= 0 && time->ops->monotonic_ms(time) - begun_ms + WAY_PATIENCE_MS / 10 <
                          most((uint64_t)_res.nscount, 1) * patience_ms)
        count = gossip_udp_resolve(text, ret_addresses, ADDRESSES_OF_NAME_MAX, nullptr, 0);
    _res.retrans = seconds;
    _res.retry = attempts;
    return count;
}

/* A name is looked up only once. A node that has met others starts even if that fails, so it waits
 * only briefly if the invitation has other ways. */
static int join_inviter(struct opening *opening, struct gossip_store *store)
{
    struct explanation *explanation = &opening->explanation;
    const struct inviter_file *file = &opening->inviter;
    int count = inviter_file_read(opening->path, "remove it, and set options.joins", explanation,
                                  &opening->inviter);

    if (opening->options.join_count > 0)
        return GOSSIP_OK;
    if (file->count > 1 && is_name(file->ways[0]) && directory_has_met(store))
        count = resolve_briefly(opening, file->ways[0], opening->joins);
    else if (file->count > 0 && directory_needs_inviter(file->ways[0], store))
        count = gossip_udp_resolve(file->ways[0], opening->joins, ADDRESSES_OF_NAME_MAX,
                                   explanation->text, sizeof(explanation->text));
    opening->node.join_count = count < 0 ? 0 : (size_t)count;
    return count < 0 && !directory_has_met(store) ? count : GOSSIP_OK;
}

/* Finds the addresses of all ways to the inviter. One that has none today is no error. */
static int find_ways(struct opening *opening)
{
    const struct inviter_file *file = &opening->inviter;

    opening->ways = calloc(file->count + 1, ADDRESSES_OF_NAME_MAX * sizeof(*opening->ways));
    if (opening->ways == nullptr)
        return no_memory(opening->path, &opening->explanation);
    for (size_t i = 0; i < file->count; i++) {
        struct gossip_address *found = opening->ways + opening->way_count;
        int count = 0;

        /* A name on top is a join, and has been looked up as that. */
        if (!is_name(file->ways[i]))
            count = gossip_udp_resolve(file->ways[i], found, ADDRESSES_OF_NAME_MAX, nullptr, 0);
        else if (i > 0 || opening->options.join_count > 0)
            count = resolve_briefly(opening, file->ways[i], found);
        if (count > 0)
            opening->way_count +=
                is_name(file->ways[i]) ? ways_drop_loopback(found, (size_t)count) : (size_t)count;
    }
    return GOSSIP_OK;
}

static int open_network(struct opening *opening, struct gossip_directory *directory)
{
    const struct gossip_directory_options *options = &opening->options;
    char *text = opening->explanation.text;
    size_t size = sizeof(opening->explanation.text);
    int error;

    opening->joins =
        calloc(options->join_count + 1, ADDRESSES_OF_NAME_MAX * sizeof(*opening->joins));
    if (opening->joins == nullptr)
        return no_memory(opening->path, &opening->explanation);
    for (size_t i = 0; i < options->join_count; i++) {
        int count = gossip_udp_resolve(options->joins[i], opening->joins + opening->node.join_count,
                                       ADDRESSES_OF_NAME_MAX, text, size);

        if (count < 0)
            return count;
        opening->node.join_count += (size_t)count;
    }
    error = join_inviter(opening, directory->store);
    if (error == GOSSIP_OK)
        error = find_ways(opening);
    if (error == GOSSIP_OK)
        error = gossip_udp_open(options->listen, text, size, &directory->transport);
    if (error == GOSSIP_OK && opening->way_count > 0)
        opening->way_count =
            gossip_udp_drop_own(directory->transport, opening->ways, opening->way_count);
    return error;
}

static int create_node(struct opening *opening, struct gossip_directory *directory)
{
    struct gossip_options *node = &opening->node;

    node->store = directory->store;
    node->transport = directory->transport;
    node->identity = directory->identity;
    node->joins = opening->joins;
    return directory_start(opening->path, *node, &opening->explanation,
                           node->saver == nullptr ? &directory->saver : nullptr,
                           &directory->gossip);
}

static int open_all(struct opening *opening, struct gossip_directory **ret_directory)
{
    struct gossip_directory *directory = calloc(1, sizeof(*directory));
    int error;

    if (directory == nullptr)
        return no_memory(opening->path, &opening->explanation);
    directory->lock = -1;
    error = read_identity(opening, directory);
    if (error == GOSSIP_OK)
        error = open_store(opening, directory);
    if (error == GOSSIP_OK && opening->options.listen != nullptr)
        error = open_network(opening, directory);
    if (error == GOSSIP_OK)
        error = create_node(opening, directory);
    if (error == GOSSIP_OK && opening->way_count > 0 &&
        ways_set(directory->gossip, opening->inviter.has_key ? opening->inviter.key : nullptr,
                 opening->ways, opening->way_count) < 0)
        error = no_memory(opening->path, &opening->explanation);
    free(opening->joins);
    free(opening->ways);
    if (error < 0) {
        gossip_directory_close(directory);
        return error;
    }
    *ret_directory = directory;
    return GOSSIP_OK;
}

int gossip_directory_open(const char *path, const struct gossip_directory_options *options,
                          char *ret_explanation, size_t size,
                          struct gossip_directory **ret_directory)
{
    struct opening opening = {.path = path};
    const char *fault = read_options(&opening, options);
    int error;

    if (fault != nullptr)
        error =
            explain(&opening.explanation, GOSSIP_ERR_INVALID, "gossip_directory_open(): %s", fault);
    else
        error = open_all(&opening, ret_directory);
    if (error < 0)
        explanation_copy(&opening.explanation, ret_explanation, size);
    return error;
}

/* Gives up the locks last. The next process that gets them finds the port free too. */
void gossip_directory_close(struct gossip_directory *directory)
{
    if (directory == nullptr)
        return;
    gossip_destroy(directory->gossip);
    gossip_saver_close(directory->saver);
    gossip_transport_close(directory->transport);
    gossip_store_close(directory->store);
    if (directory->lock >= 0)
        directory->files.base.ops->unlock(&directory->files.base, directory->lock);
    gossip_identity_destroy(directory->identity);
    free(directory);
}

struct gossip *gossip_directory_node(const struct gossip_directory *directory)
{
    return directory->gossip;
}

const struct gossip_identity *gossip_directory_identity(const struct gossip_directory *directory)
{
    return directory->identity;
}

struct gossip_store *gossip_directory_store(const struct gossip_directory *directory)
{
    return directory->store;
}

struct gossip_transport *gossip_directory_transport(const struct gossip_directory *directory)
{
    return directory->transport;
}
