#include "cmd/client/files.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/text_file.h"
#include "gossip/base/typed.h"
#include "gossip/retention.h"

enum exit_code files_complain_of_start(const struct directory *directory,
                                       struct gossip_store *store, int error)
{
    const char *explanation = store->ops->explain(store);

    switch (error) {
    case GOSSIP_ERR_FOREIGN:
        complain("%s/%s belongs to another node than %s/%s, or is damaged; put back the files that "
                 "belong together, or if these do, run `gossip recover --dir %s`: it keeps them, "
                 "and saves all that can be verified",
                 directory->path, DIRECTORY_STORE, directory->path, DIRECTORY_KEY, directory->path);
        break;
    case GOSSIP_ERR_FORGED:
        complain("%s/%s is not whole: its key and its certificate do not fit each other; restore "
                 "it from a copy",
                 directory->path, DIRECTORY_KEY);
        break;
    case GOSSIP_ERR_NOMEM:
        complain("no memory to start the node on %s; free some and try again", directory->path);
        break;
    case GOSSIP_ERR_INVALID:
        complain("the node on %s cannot start with these options; see `gossip node --help`",
                 directory->path);
        break;
    case GOSSIP_ERR_DAMAGED:
        complain("what is stored in %s/%s contradicts itself%s%s; leave its files as they are, and "
                 "run `gossip recover --dir %s`: it keeps them, and saves all that can be verified",
                 directory->path, DIRECTORY_STORE, *explanation ? ": " : "", explanation,
                 directory->path);
        break;
    case GOSSIP_ERR_CLONED:
        complain("another process runs with the key of %s, so this one has stopped; if this is the "
                 "copy, `gossip recover --dir %s --new-key --name N --cluster KEYFILE` makes it a "
                 "node of its own; if it is the original, end the copy, and start this one again",
                 directory->path, directory->path);
        break;
    case GOSSIP_ERR_PERMISSION:
        complain("cannot start the node on %s: %s", directory->path,
                 *explanation ? explanation : gossip_strerror(error));
        break;
    default:
        complain("cannot start the node on %s: %s%s%s; %s, and try again", directory->path,
                 gossip_strerror(error), *explanation ? ": " : "", explanation,
                 *explanation ? "look at the disk"
                              : "the store is in order: see what refuses getrandom()");
        break;
    }
    return exit_for(error);
}

enum exit_code files_open(const struct directory *directory, char *ret_explanation, size_t size,
                          struct files *ret_files)
{
    struct files files = {0};
    enum exit_code code = directory_identity(directory, &files.identity);
    int error;

    if (code == EXIT_OK)
        code = directory_try_store(directory, ret_explanation, size, &files.store);
    if (code == EXIT_OK) {
        error = gossip_saver_open(directory->path, &files.saver);
        if (error >= 0)
            error = gossip_create(&(struct gossip_options){.size = sizeof(struct gossip_options),
                                                           .saver = files.saver,
                                                           .store = files.store,
                                                           .time = gossip_system_time(),
                                                           .identity = files.identity},
                                  &files.gossip);
        if (error < 0)
            code = files_complain_of_start(directory, files.store, error);
    }
    if (code != EXIT_OK) {
        files_close(&files);
        return code;
    }
    *ret_files = files;
    return EXIT_OK;
}

static int take_double(void *context, const struct gossip_record *record)
{
    bool *has_double = context;

    if (record->kind == GOSSIP_RECORD_META && strcmp(record->as.meta.name, "cloned") == 0)
        *has_double = record->as.meta.bytes == NULL && record->as.meta.number != 0;
    return record->kind != GOSSIP_RECORD_META; /* Stop after these: meta records come first. */
}

int files_has_double(struct gossip_store *store, bool *ret_has_double)
{
    bool has_double = false;
    int result = store->ops->load(store, take_double, &has_double);

    *ret_has_double = has_double;
    return result < 0 ? result : GOSSIP_OK;
}

void files_close(struct files *files)
{
    gossip_destroy(files->gossip);
    gossip_saver_close(files->saver);
    if (files->store)
        files->store->ops->close(files->store);
    gossip_identity_destroy(files->identity);
    *files = (struct files){0};
}

static int find_peer(void *context, const struct gossip_record *record)
{
    (void)context;
    return record->kind == GOSSIP_RECORD_PEER;
}

enum exit_code files_find_inviter(const struct directory *directory, struct gossip_store *store,
                                  struct text *ret_address)
{
    enum { FILE_MAX = 1024 };
    struct text text = {0};
    struct typed typed;
    const char *line;
    size_t size;
    char *path;
    bool has_file;
    enum exit_code code = directory_has(directory, DIRECTORY_INVITER, &has_file);

    /* gossip_create() reports a store that cannot be loaded. */
    if (code != EXIT_OK || !has_file || store->ops->load(store, find_peer, NULL) != 0)
        return code;
    path = directory_file(directory, DIRECTORY_INVITER);
    code = text_file_read(path, FILE_MAX, "remove it, and name a node with --join", &text);
    typed_begin(&typed, text.data, text.size);
    if (code == EXIT_OK && typed_next(&typed, &line, &size))
        text_add_bytes(ret_address, line, size);
    if (ret_address->failed)
        code = files_complain_of_start(directory, store, GOSSIP_ERR_NOMEM);
    text_clear(&text);
    free(path);
    return code;
}
