#include "cmd/base/args/service.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/directory.h"
#include "gossip/base/explanation.h"
#include "store/base/lock.h"
#include "store/base/node_files.h"

#define ENABLED_UNITS "/etc/systemd/system/multi-user.target.wants/gossip@"

struct services {
    size_t count;
    bool is_closed;                                  /* This user may not look into SERVICE_HOME. */
    char first[sizeof(SERVICE_HOME) + NAME_MAX + 1]; /* The directory of the first one. */
};

const char *service_name(const char *path)
{
    const size_t size = strlen(SERVICE_HOME "/");

    return strncmp(path, SERVICE_HOME "/", size) == 0 && path[size] && !strchr(path + size, '/')
               ? path + size
               : nullptr;
}

const char *service_start_step(const char *path)
{
    static char step[2 * sizeof(struct shell_word) + 128];
    struct shell_word word = shell_word(service_name(path) ? service_name(path) : path);

    if (service_name(path))
        snprintf(step, sizeof(step),
                 "see why with `sudo journalctl -u gossip@%s`, and start it with `sudo systemctl "
                 "start gossip@%s`",
                 word.text, word.text);
    else
        snprintf(step, sizeof(step), "start it with `gossip node --dir %s` and its usual options",
                 word.text);
    return step;
}

/* Looks for the files prefix NAME suffix. */
static void find_names(const char *prefix, const char *suffix, struct services *services)
{
    char pattern[128];
    glob_t found = {};

    snprintf(pattern, sizeof(pattern), "%s*%s", prefix, suffix);
    if (glob(pattern, 0, nullptr, &found) == 0) {
        const char *name = found.gl_pathv[0] + strlen(prefix);

        services->count = found.gl_pathc;
        snprintf(services->first, sizeof(services->first), SERVICE_HOME "/%.*s",
                 (int)(strlen(name) - strlen(suffix)), name);
    }
    globfree(&found);
}

/* Other users cannot see the directories, but they can see which units are enabled. */
static struct services find_services(void)
{
    struct services services = {.is_closed = access(SERVICE_HOME, R_OK | X_OK) != 0};

    if (services.is_closed)
        find_names(ENABLED_UNITS, ".service", &services);
    else
        find_names(SERVICE_HOME "/", "/" DIRECTORY_KEY, &services);
    return services;
}

static bool is_one_of(const struct command_line *line, const char *const *verbs)
{
    while (*verbs && strcmp(*verbs, line->command->name) != 0)
        verbs++;
    return *verbs != nullptr;
}

/* Part of a node counts too, since its own errors say more. */
static bool has_node(const char *directory)
{
    return directory_holds(directory, DIRECTORY_KEY) ||
           directory_holds(directory, DIRECTORY_STORE) ||
           directory_holds(directory, DIRECTORY_NEXT_KEY);
}

static bool is_in_use(const char *directory)
{
    char path[PATH_MAX + NAME_MAX];

    snprintf(path, sizeof(path), "%s/" DIRECTORY_STORE ".lock", directory);
    return lock_find_holder(path, &(long){});
}

static void refuse(struct command_line *line, const struct services *services)
{
    const char *verb = line->command->name;

    if (strcmp(verb, "node") == 0)
        explanation_set(
            &line->explanation,
            "node: this machine's node in %s is a service; `sudo systemctl start gossip@%s` "
            "starts it",
            services->first, shell_word(service_name(services->first)).text);
    else
        explanation_set(&line->explanation, "%s: %s; to use %s, add --dir %s%s", verb,
                        services->count > 1 ? "this machine's nodes are services"
                                            : "this machine's node is a service",
                        services->count > 1 ? "the first" : "it", shell_word(services->first).text,
                        services->is_closed ? ", and run the command with sudo" : "");
    line->ended = true;
    line->code = EXIT_NO_NODE;
}

bool service_takes_over(struct command_line *line, const char *usual)
{
    static const char *const makers[] = {"init", "join", nullptr};
    static const char *const readers[] = {"status", "top", "peers",    "members", "clock",
                                          "log",    "get", "keys",     "view",    "watch",
                                          "wait",   "key", "relation", nullptr};
    static struct services services; /* line->directory may point into it. */

    services = find_services();
    if (services.count == 0)
        return false;
    if (is_one_of(line, makers) || (usual && has_node(usual))) {
        if (usual && !is_in_use(usual))
            warning_give(line->warn, &line->explanation,
                         "%s: this works on %s, not on the service's node; for that, add --dir %s",
                         line->command->name, usual, shell_word(services.first).text);
        return false;
    }
    if (services.count == 1 && !services.is_closed && is_one_of(line, readers))
        line->directory = services.first;
    else
        refuse(line, &services);
    return true;
}
