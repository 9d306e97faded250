#include "cmd/verbs/client/files.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/base/console/signals.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/client/node_directory.h"
#include "gossip/format/identity.h"
#include "gossip/format/opening.h"
#include "gossip/retention.h"
#include "store/sqlite/sqlite.h"

int files_try(const struct directory *directory, struct explanation *explanation,
              struct files *ret_files)
{
    struct files files = {};
    int error = directory_identity(directory, &files.identity, explanation);

    if (error == GOSSIP_OK)
        error = directory_open_store(directory_files(directory), directory->path, DIRECTORY_STORE,
                                     GOSSIP_SQLITE_OPEN, explanation, &files.store);
    if (error == GOSSIP_OK)
        error = directory_start(
            directory->path,
            (struct gossip_options){.store = files.store, .identity = files.identity}, explanation,
            &files.saver, &files.gossip);
    if (error < 0)
        files_close(&files);
    *ret_files = files;
    return error;
}

enum exit_code files_open(const struct directory *directory, struct files *ret_files)
{
    struct explanation explanation;

    return exit_explained(files_try(directory, &explanation, ret_files), &explanation);
}

/* Takes from a store's first records whose it is. */
static int take_owner(void *context, const struct gossip_record *record)
{
    const struct gossip_signed_record *signed_record = &record->as.signed_record;
    struct gossip_identity *identity = context;
    struct certificate certificate;

    if (record->kind == GOSSIP_RECORD_META && record->as.meta.bytes &&
        record->as.meta.size == GOSSIP_KEY_SIZE) {
        if (strcmp(record->as.meta.name, "cluster") == 0)
            memcpy(identity->cluster, record->as.meta.bytes, GOSSIP_KEY_SIZE);
        if (strcmp(record->as.meta.name, "key") == 0)
            memcpy(identity->key, record->as.meta.bytes, GOSSIP_KEY_SIZE);
    }
    if (record->kind != GOSSIP_RECORD_SIGNED ||
        !certificate_read(gossip_crypto_sodium(), signed_record->bytes, signed_record->size,
                          &certificate) ||
        memcmp(certificate.key, identity->key, GOSSIP_KEY_SIZE) != 0)
        return 0;
    identity->certificate = certificate;
    memcpy(identity->node, certificate.node, GOSSIP_ID_SIZE);
    identity->is_public = true;
    return 1;
}

static int open_public(struct files *files)
{
    int error =
        identity_begin(gossip_crypto_sodium(), (uint8_t[GOSSIP_SEED_SIZE]){}, &files->identity);

    if (error >= 0)
        error = files->store->ops->load(files->store, take_owner, files->identity);
    if (error < 0 || !files->identity->is_public)
        return error < 0 ? error : GOSSIP_ERR_DAMAGED;
    return gossip_create(&(struct gossip_options){.size = sizeof(struct gossip_options),
                                                  .store = files->store,
                                                  .time = gossip_system_time(),
                                                  .identity = files->identity},
                         &files->gossip);
}

/* The copy of a backup that a signal must not leave behind. */
static struct {
    int directory;
    char name[64];
    const char *place; /* The directory's path, if it is to go too. */
} copy;

static const int ending_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE};

static void remove_copy(int number)
{
    static const char *const ends[] = {"",      "-wal",     "-shm",    "-journal",
                                       ".lock", ".reserve", ".marker", ".side"};
    char name[sizeof(copy.name) + 16];

    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        stpcpy(stpcpy(name, copy.name), ends[i]);
        unlinkat(copy.directory, name, 0);
    }
    if (copy.place)
        rmdir(copy.place);
    signal(number, signals_usual_handler(number));
    raise(number);
}

/* Leaves alone a signal that is ignored, or has another handler. */
static void replace_handlers(bool removes)
{
    for (size_t i = 0; i < sizeof(ending_signals) / sizeof(ending_signals[0]); i++) {
        signal_handler *usual = signals_usual_handler(ending_signals[i]);
        struct sigaction action;

        if (sigaction(ending_signals[i], nullptr, &action) == 0 &&
            action.sa_handler == (removes ? usual : remove_copy))
            signal(ending_signals[i], removes ? remove_copy : usual);
    }
}

static void remove_at_signal(const struct directory *directory, const char *file)
{
    copy.directory = directory->descriptor;
    snprintf(copy.name, sizeof(copy.name), "%s", file);
    replace_handlers(true);
}

/* A store's explanation without the path before it and the advice after it. */
static void complain_of_copy(const char *name, const char *path, const char *explanation, int error)
{
    const char *reason =
        strncmp(explanation, path, strlen(path)) == 0 ? explanation + strlen(path) : explanation;

    reason += strspn(reason, ": ");
    if (!*reason)
        reason = gossip_strerror(error);
    complain(
        "%s cannot be read as a backup: %.*s; %s", name, (int)strcspn(reason, ";"), reason,
        error == GOSSIP_ERR_DAMAGED || error == GOSSIP_ERR_FOREIGN
            ? "name a file that `gossip backup` has written; `gossip import --check` checks exports"
            : "check the disk and its free room");
}

/* Whether a node has the store open, also in another container. */
static bool is_in_use(const char *store)
{
    struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    int file = open(store, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    bool is = file >= 0 && fcntl(file, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (file >= 0)
        close(file);
    return is;
}

/* The store refuses a file with a wrong header, and says why. It needs only the start for that. */
static enum exit_code copy_into(const struct directory *directory, const char *file,
                                const char *source, const char *start)
{
    struct file_path path = directory_path(directory, file);
    struct output output = {.path = path.text, .file = directory_create(directory, file)};

    if (output.file < 0)
        return complain_of_system("cannot create", path.text,
                                  "check the disk and who may write there");
    return output_finish(&output, input_copy_if(source, start, &output));
}

/* The store of a node that has crashed has its last writes in SQLite's log. That lies beside the
 * file itself, and not beside a link to it. */
static enum exit_code copy_store(const struct directory *directory, const char *file,
                                 const char *backup)
{
    char *real = realpath(strcmp(backup, "-") != 0 ? backup : "/dev/stdin", nullptr);
    char *log = room_print("%s-wal", real ? real : "");
    char *own_log = room_print("%s-wal", file);
    enum exit_code code = EXIT_CONFIGURATION;
    struct stat status;
    bool has_log = real && stat(log, &status) == 0 && status.st_size > 0;

    if (real && stat(real, &status) == 0 && S_ISREG(status.st_mode) && is_in_use(real))
        complain("%s is the store of a running node; make a copy with `gossip backup`", backup);
    else
        code = copy_into(directory, file, backup, "SQLite format 3");
    if (code == EXIT_OK && has_log) {
        complain("the last writes are read from %s; if that belongs to another store, move it away",
                 log);
        code = copy_into(directory, own_log, log, "");
    }
    free(own_log);
    free(log);
    free(real);
    return code;
}

enum exit_code files_open_copy(const struct directory *directory, const char *file,
                               const char *backup, struct files *ret_files)
{
    char explanation[1024] = "";
    struct file_path path = directory_path(directory, file);
    struct files files = {};
    enum exit_code code;
    int error;

    remove_at_signal(directory, file);
    code = copy_store(directory, file, backup);
    if (code == EXIT_OK) {
        error = sqlite_store_open(directory_files(directory), path.text, GOSSIP_SQLITE_OPEN,
                                  explanation, sizeof(explanation), &files.store);
        if (error >= 0)
            error = open_public(&files);
        if (error < 0)
            complain_of_copy(input_name(backup), path.text,
                             files.store ? files.store->ops->explain(files.store) : explanation,
                             error);
        code = error == GOSSIP_ERR_FOREIGN ? EXIT_DAMAGED : exit_for(error);
    }
    if (code != EXIT_OK)
        files_close(&files);
    *ret_files = files;
    return code;
}

enum exit_code files_use_backup(const char *backup,
                                enum exit_code (*use)(void *context, struct files *files),
                                void *context)
{
    struct directory directory;
    struct files files;
    char *place = nullptr;
    enum exit_code code = child_make_place(nullptr, input_name(backup), "gossip-backup", &place);

    if (code == EXIT_OK)
        code = directory_open(place, EXIT_CONFIGURATION, &directory);
    if (code == EXIT_OK) {
        copy.place = place;
        code = files_open_copy(&directory, DIRECTORY_STORE, backup, &files);
        if (code == EXIT_OK) {
            code = use(context, &files);
            files_close(&files);
        }
        directory_close(&directory);
    }
    copy.place = nullptr;
    child_remove_place(nullptr, place);
    return code;
}

static int take_meta(void *context, const struct gossip_record *record)
{
    struct gossip_meta_record *wanted = context;

    if (record->kind == GOSSIP_RECORD_META && strcmp(record->as.meta.name, wanted->name) == 0)
        wanted->number = record->as.meta.bytes ? 0 : record->as.meta.number;
    return record->kind != GOSSIP_RECORD_META; /* Stop after these: meta records come first. */
}

int files_read_meta(struct gossip_store *store, const char *name, uint64_t *ret_number)
{
    struct gossip_meta_record wanted = {.name = name};
    int result = store->ops->load(store, take_meta, &wanted);

    *ret_number = wanted.number;
    return result < 0 ? result : GOSSIP_OK;
}

int files_has_double(struct gossip_store *store, bool *ret_has_double)
{
    uint64_t cloned;
    int error = files_read_meta(store, "cloned", &cloned);

    *ret_has_double = cloned != 0;
    return error;
}

bool files_may_lack_values(struct gossip_store *store)
{
    uint64_t boot;
    uint64_t stage;

    return files_read_meta(store, "boot", &boot) == GOSSIP_OK && boot > 0 &&
           files_read_meta(store, "stage", &stage) == GOSSIP_OK && stage != FILL_DONE;
}

void files_close(struct files *files)
{
    gossip_destroy(files->gossip);
    gossip_saver_close(files->saver);
    if (files->store)
        files->store->ops->close(files->store);
    gossip_identity_destroy(files->identity);
    *files = (struct files){};
    replace_handlers(false);
}
