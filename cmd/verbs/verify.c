#include "cmd/verbs/verify.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/args/command.h"
#include "cmd/base/colour.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/input.h"
#include "cmd/base/console/output.h"
#include "cmd/base/directory.h"
#include "cmd/base/text.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/node/health/names.h"
#include "cmd/server/node/health/subject.h"
#include "cmd/verbs/client/files.h"
#include "cmd/verbs/client/node_directory.h"

/* The report. Faults are printed when they are found, since a damaged store may have many. */
struct report {
    const struct directory *directory;
    const char *backup; /* The name of the file that is checked in its place; or NULL. */
    bool is_quiet;      /* Only faults are printed. */
    struct output output;
    enum exit_code code;
    uint64_t faults;
    uint64_t modes; /* How many of the faults are files or directories that others can use. */
    bool json;
    bool colour;
};

static void report_line(struct report *report, struct text *line)
{
    text_add(line, "\n");
    if (line->failed)
        report->code = EXIT_MEMORY;
    else if (report->code == EXIT_OK)
        report->code = output_write(&report->output, line->data, line->size);
    text_clear(line);
}

/* kind is "fault" or "note". */
static void report_finding(struct report *report, const char *kind, enum colour colour,
                           const char *finding)
{
    struct text line = {};
    char label[8];

    if (report->json) {
        json_word(kind, finding, &line);
    } else {
        snprintf(label, sizeof(label), "%s:", kind);
        colour_add(&line, report->colour, colour, label, 0);
        text_add(&line, " ");
        text_add_escaped(&line, finding, strlen(finding), TEXT_ESCAPE_ASCII);
    }
    report_line(report, &line);
}

static void report_fault(void *context, const char *fault)
{
    struct report *report = context;

    report->faults++;
    report_finding(report, "fault", COLOUR_BAD, fault);
}

/* Reports something worth knowing that is not a fault of this node. */
static void report_note(struct report *report, const char *note)
{
    if (!report->is_quiet)
        report_finding(report, "note", COLOUR_UNSURE, note);
}

/* ---- Who can use the files. ---- */

static void check_mode(struct report *report, int at, const char *name)
{
    const char *directory = report->directory->path;
    bool is_directory = strcmp(name, ".") == 0;
    struct text fault = {};
    struct stat status;

    if (fstatat(at, name, &status, AT_SYMLINK_NOFOLLOW) < 0)
        return; /* The file is gone; a store's log may vanish at any time. */
    /* Whoever can write to the directory can replace files. Reading it reveals little. */
    if ((status.st_mode & (is_directory ? 022 : 077)) == 0 || S_ISLNK(status.st_mode))
        return;
    text_print(&fault, "%s%s%s can be used by others (mode %04o); `chmod %s %s%s%s` repairs it",
               directory, is_directory ? "" : "/", is_directory ? "" : name,
               (unsigned)status.st_mode & 07777, is_directory ? "700" : "600",
               shell_word(directory).text, is_directory ? "" : "/", is_directory ? "" : name);
    report->modes++;
    if (fault.failed)
        report->code = EXIT_MEMORY;
    else
        report_fault(report, fault.data);
    text_clear(&fault);
}

/* The node cannot open a file of another user. This is only a note, because a node
 * that runs as root can. */
static void check_owner(struct report *report, int at, const char *name)
{
    const char *directory = report->directory->path;
    struct text note = {};
    struct stat key;
    struct stat status;

    if (fstatat(at, DIRECTORY_KEY, &key, AT_SYMLINK_NOFOLLOW) < 0 ||
        fstatat(at, name, &status, AT_SYMLINK_NOFOLLOW) < 0 || status.st_uid == key.st_uid)
        return;
    text_print(&note,
               "%s/%s belongs to user %u, and %s to user %u, as whom the node cannot use it; "
               "`chown %u %s/%s` as root repairs it",
               directory, name, (unsigned)status.st_uid, DIRECTORY_KEY, (unsigned)key.st_uid,
               (unsigned)key.st_uid, shell_word(directory).text, name);
    if (note.failed)
        report->code = EXIT_MEMORY;
    else
        report_note(report, note.data);
    text_clear(&note);
}

/* Checks all files of the node: its keys, the socket, and the store's files. */
static enum exit_code check_files(struct report *report)
{
    int descriptor = openat(report->directory->descriptor, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *entries = descriptor < 0 ? nullptr : fdopendir(descriptor);
    const struct dirent *entry;

    if (!entries) {
        if (descriptor >= 0)
            close(descriptor);
        return complain_of_system("cannot look into the directory", report->directory->path,
                                  "check who may read it");
    }
    check_mode(report, descriptor, ".");
    while ((entry = readdir(entries)) != nullptr) {
        const char *name = entry->d_name;

        if (strcmp(name, DIRECTORY_KEY) == 0 || strcmp(name, DIRECTORY_CLUSTER) == 0 ||
            strcmp(name, DIRECTORY_SOCKET) == 0 ||
            strncmp(name, DIRECTORY_STORE, strlen(DIRECTORY_STORE)) == 0) {
            check_mode(report, descriptor, name);
            check_owner(report, descriptor, name);
        }
    }
    closedir(entries);
    return EXIT_OK;
}

/* ---- What the files contain. ---- */

/* Ends a note with a command for the node, and with what that does. Then reports and empties it. */
static void report_advice(struct report *report, struct text *note, const char *command,
                          const char *effect)
{
    text_print(note, "`gossip %s", command);
    if (!report->backup)
        text_print(note, " --dir %s", shell_word(report->directory->path).text);
    text_print(note, "` %s", effect);
    if (note->failed)
        report->code = EXIT_MEMORY;
    else
        report_note(report, note->data);
    text_clear(note);
}

static void note_copy(struct report *report, const char *sign)
{
    struct text note = {};

    text_add(&note, sign);
    report_advice(report, &note, "recover --new-key --name NAME --cluster KEYFILE",
                  "makes it a node of its own");
}

static void note_fork(struct report *report, const struct names *names, struct gossip *gossip,
                      const struct gossip_proof *proof)
{
    struct text note = {};

    subject_add_author(&(struct subject){.gossip = gossip, .names = names}, proof->author, &note);
    text_print(&note,
               ": its author has forked at %" PRIu64 "; what it wrote from %" PRIu64
               " on does not count (",
               proof->seq, proof->cut);
    report_advice(report, &note, "proof list", "tells more)");
}

/* Another author's fork is not a fault of this node. */
static int note_forks(struct report *report, const struct files *files, uint64_t *ret_forks)
{
    struct gossip_signed record;
    struct gossip_proof proof;
    struct names *names;
    uint64_t forks = 0;
    int error = names_of(files->gossip, &names);

    if (error < 0)
        return error;
    for (size_t i = 0; gossip_signed(files->gossip, i, &record) == GOSSIP_OK; i++) {
        if (record.type != GOSSIP_SIGNED_PROOF ||
            gossip_proof_check(gossip_identity_cluster(files->identity), record.bytes, record.size,
                               &proof) < 0)
            continue;
        note_fork(report, names, files->gossip, &proof);
        forks++;
    }
    names_destroy(names);
    *ret_forks = forks;
    return GOSSIP_OK;
}

/* Reports the state of the side file, which shows whether the store was set back. */
static int note_side(struct report *report, struct gossip_store *store)
{
    struct gossip_side side;
    int error = store->ops->read_side(store, &side);

    if (error == GOSSIP_ERR_DAMAGED)
        report_note(report, "the side file is damaged: the next start opens a new epoch");
    else if (error == GOSSIP_ERR_NOT_FOUND)
        report_note(report, "the side file is missing: the next start opens a new epoch");
    else if (error == GOSSIP_OK)
        report_note(report, "the side file knows of more than the store, or has been missing or "
                            "damaged: the next start opens a new epoch");
    return error == GOSSIP_ERR_DAMAGED || error == GOSSIP_ERR_NOT_FOUND ? GOSSIP_OK : error;
}

/* Reports signs that the store was set back. They are not faults, but the next start
 * will open a new epoch. */
static int note_evidence(struct report *report, const struct files *files)
{
    struct gossip_start start;

    gossip_start_state(files->gossip, &start);
    if ((start.evidence & GOSSIP_EVIDENCE_BACKUP) != 0)
        report_note(report, "the store is a copy that `gossip backup` or `gossip recover` has "
                            "made: the next start opens a new epoch");
    if ((start.evidence & GOSSIP_EVIDENCE_MOVED) != 0)
        note_copy(report, "the store's file was copied, restored or moved: the next start opens "
                          "a new epoch; if this is a copy of a node that runs elsewhere, ");
    if ((start.evidence & GOSSIP_EVIDENCE_EVENTS) != 0)
        report_note(report, "another node holds more of this one's events: the next start opens a "
                            "new epoch");
    if ((start.evidence & GOSSIP_EVIDENCE_BOOT) != 0)
        report_note(report, "another node has heard of a later start of this one: the next start "
                            "opens a new epoch");
    return (start.evidence & GOSSIP_EVIDENCE_SIDE) != 0 ? note_side(report, files->store)
                                                        : GOSSIP_OK;
}

/* Reports that the node has stopped because of another process with its key.
 * This is not a fault. */
static int note_double(struct report *report, struct gossip_store *store)
{
    bool has_double;
    int error = files_has_double(store, &has_double);

    if (error == GOSSIP_OK && has_double)
        note_copy(report, "the node has stopped because another process ran with its key, and "
                          "does so again while that one runs; if this is the copy, ");
    return error;
}

static int note_floor(struct report *report, const struct gossip *gossip)
{
    struct gossip_floor floor = {.size = sizeof(floor)};
    char note[128];
    int error = gossip_floor(gossip, &floor);

    if (error < 0 || floor.events == 0)
        return error;
    snprintf(note, sizeof(note),
             "%" PRIu64 " older event%s pruned; %" PRIu64 " kept as values, and checked",
             floor.events, floor.events == 1 ? " is" : "s are", floor.kept);
    report_note(report, note);
    return GOSSIP_OK;
}

/* Continues after damage that was reported. If a check stopped without a report, reports the
 * store's explanation. */
static int pass_damage(struct report *report, struct gossip_store *store, uint64_t faults_before,
                       int error)
{
    if (error != GOSSIP_ERR_DAMAGED)
        return error;
    if (report->faults == faults_before)
        report_fault(report, store->ops->explain(store));
    return GOSSIP_OK;
}

/* Lets SQLite check the database, then checks the events in it. */
static int check_contents(struct report *report, const struct files *files, uint64_t *ret_events)
{
    uint64_t faults = report->faults;
    int error = gossip_sqlite_check(files->store, report_fault, report);

    error = pass_damage(report, files->store, faults, error);
    if (error < 0)
        return error;
    faults = report->faults;
    error = gossip_verify(files->gossip, report_fault, report, ret_events);
    return pass_damage(report, files->store, faults, error);
}

static enum exit_code summarise(struct report *report, uint64_t events, uint64_t forks)
{
    const char *path = report->backup ? report->backup : report->directory->path;
    struct text line = {};

    if (report->is_quiet && report->faults == 0)
        return report->code;
    if (report->json) {
        json_verified(events, report->faults, forks, &line);
    } else {
        char found[40];

        snprintf(found, sizeof(found), "%" PRIu64 " fault%s", report->faults,
                 report->faults == 1 ? "" : "s");
        text_print(&line, "%" PRIu64 " event%s checked, ", events, events == 1 ? "" : "s");
        colour_add(&line, report->colour, report->faults > 0 ? COLOUR_BAD : COLOUR_GOOD, found, 0);
        text_add(&line, " found");
        if (forks > 0)
            text_print(&line, ", %" PRIu64 " fork%s proven", forks, forks == 1 ? "" : "s");
    }
    report_line(report, &line);
    if (report->faults > 0 && report->backup) {
        complain("%s is damaged; use another backup", path);
        return EXIT_DAMAGED;
    }
    if (report->faults > report->modes) {
        complain(
            "%s is damaged; leave its files as they are, and run `gossip recover --dir %s`: it "
            "keeps them, and saves all that can be verified",
            path, shell_word(path).text);
        return EXIT_DAMAGED;
    }
    if (report->faults > 0) {
        complain("%s can be used by others than its owner; change the modes as said above", path);
        return EXIT_DAMAGED;
    }
    if (report->code == EXIT_MEMORY)
        complain_of_memory("no memory for the report");
    return report->code;
}

static enum exit_code verify(struct report *report, struct files *files)
{
    uint64_t events = 0;
    uint64_t forks = 0;
    int error = check_contents(report, files, &events);

    if (error == GOSSIP_OK && !report->backup)
        error =
            pass_damage(report, files->store, report->faults, note_double(report, files->store));
    if (error == GOSSIP_OK)
        error = note_floor(report, files->gossip);
    if (error == GOSSIP_OK && !report->backup)
        error = note_evidence(report, files);
    if (error == GOSSIP_OK)
        error = note_forks(report, files, &forks);
    if (error == GOSSIP_OK)
        return summarise(report, events, forks);
    complain("cannot check %s to its end: %s: %s",
             report->backup ? report->backup : report->directory->path, gossip_strerror(error),
             files->store->ops->explain(files->store));
    return exit_for(error);
}

enum exit_code verify_quietly(struct files *files, const char *backup, bool json)
{
    return verify(&(struct report){.backup = backup, .is_quiet = true, .json = json}, files);
}

static enum exit_code verify_backup(void *report, struct files *files)
{
    char note[GOSSIP_NAME_MAX + 32];

    snprintf(note, sizeof(note), "it is a backup of %s", gossip_identity_name(files->identity));
    report_note(report, note);
    return verify(report, files);
}

static enum exit_code run_verify(struct command_line *line)
{
    struct directory directory;
    struct report report = {.directory = &directory};
    struct files files;
    enum exit_code code;

    if (!command_line_read(line, nullptr) || !command_line_check_arguments(line, 0, 1) ||
        (line->count == 0 && !command_line_check_directory(line)))
        return line->code;
    report.json = line->json;
    report.colour = !line->json && colour_is_wanted(STDOUT_FILENO);
    if (line->count > 0) {
        report.backup = input_name(line->arguments[0]);
        return files_use_backup(line->arguments[0], verify_backup, &report);
    }
    code = directory_open(line->directory, EXIT_CONFIGURATION, &directory);
    if (code != EXIT_OK)
        return code;
    /* Before the store is opened: SQLite gives its new files the mode of the database, and each
     * would count as one more fault. */
    code = check_files(&report);
    if (code == EXIT_OK)
        code = files_open(&directory, &files);
    if (code == EXIT_OK) {
        code = verify(&report, &files);
        files_close(&files);
    }
    directory_close(&directory);
    return code;
}

const struct command command_verify = {
    .name = "verify",
    .group = GROUP_FILES,
    .is_long = true,
    .offers = OFFER_FILE,
    .summary = "check all that a stopped node has stored, or a backup",
    .usage = "[--dir D | FILE] [--json]",
    .text =
        "Checks the database, every event and signature, the order of delivery, the clock, and\n"
        "who can use the files. Changes nothing. Prints one fault a line, with what repairs it,\n"
        "and a summary. Exits with 65 if there are faults. Notes, for example that another author\n"
        "has forked, are no faults. Works on a stopped node.\n"
        "With FILE, it checks that backup and needs no node, but room for a copy in TMPDIR.\n",
    .json = "one object a line: {\"fault\":\"...\"} and {\"note\":\"...\"} for "
            "each, at the end {\"events\":3,\"faults\":0,\"forks\":0}",
    .examples = "  gossip stop --dir n1 && gossip verify --dir n1\n"
                "  gossip verify n1-monday.db\n"
                "  gossip verify --dir n1 || gossip recover --dir n1\n",
    .run = run_verify,
};
