#include "cmd/base/args/nearest.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "gossip/base/least.h"

constexpr int WORD_MAX = 64;

/* Our word, and those of others between blanks. A slash joins two words. */
struct synonyms {
    const char *ours;
    const char *theirs;
};

static const struct synonyms of_verbs[] = {
    {"put", " set write kv/put "},
    {"get", " read kv/get "},
    {"keys", " ls list kv/list "},
    {"delete", " del rm kv/delete kv/del "},
    {"view", " kv/export "},
    {"view --alive", " services catalog "},
    {"load", " kv/import "},
    {"announce", " register deregister maint "},
    {"dev", " agent/-dev "},
    {"invite", " member/add "},
    {"restore", " snapshot/restore "},
    {"",
     " lock reload leader "}, /* We have nothing like these, and the near verbs would mislead. */
    {"node", " start agent run serve server daemon "},
    {"node --verbose", " debug trace digest digests "},
    {"top", " monitor "},
    {"publish", " event send emit pub broadcast "},
    {"watch", " subscribe sub tail follow "},
    {"log", " events "},
    {"get --history KEY", " history versions "},
    {"add", " incr incrby increment decr counter "},
    {"keys --count", " count "},
    {"keys --match", " find search grep "},
    {"clock", " vclock vector vector-clock "},
    {"relation", " compare "},
    {"status", " info health endpoint stats metrics alarm "},
    {"peers", " nodes rtt reachability ping "},
    {"remove", " force-leave member/remove "},
    {"stop", " shutdown kill quit restart "},
    {"init", " keygen create new bootstrap "},
    {"key", " keyring "},
    {"renew", " rotate "},
    {"backup", " snapshot "},
    {"compact", " defrag "},
    {"prune", " compaction "},
    {"put --ttl", " lease "},
    {"wait in-step", " sync "},
    {"lab", " partition simulate "},
    {nullptr},
};

static const struct synonyms of_options[] = {
    {"listen", " bind port addr address listen-peer-urls "},
    {"join", " retry-join peer peers seed seeds connect bootstrap initial-cluster "},
    {"advertise", " advertise-addr initial-advertise-peer-urls "},
    {"dir", " data-dir data db store d rpc-addr http-addr endpoints "},
    {"config", " config-file config-dir c "},
    {"verbose", " log-level debug trace vv "},
    {"period", " interval gossip-interval heartbeat-interval "},
    {"lan", " discover mdns "},
    {"name", " node id node-id "},
    {"api", " client listen-client-urls "},
    {"http", " metrics listen-metrics-urls "},
    {"page", " ui web "},
    {"store-max", " quota-backend-bytes "},
    {"keep", " auto-compaction-retention "},
    {"log-format", " log-json json "},
    {"json", " format write-out output o w "},
    {"prefix", " recurse "},
    {"ttl", " lease "},
    {nullptr},
};

size_t nearest_distance(const char *name, const char *word)
{
    size_t rows[3][WORD_MAX + 1] = {{}};
    size_t size = strnlen(word, WORD_MAX);
    size_t i = 0;

    for (size_t j = 0; j <= size; j++)
        rows[0][j] = j;
    for (; name[i]; i++) {
        const size_t *above = rows[i % 3];
        size_t *row = rows[(i + 1) % 3];

        row[0] = i + 1;
        for (size_t j = 1; j <= size; j++) {
            row[j] = (size_t)least(above[j - 1] + (name[i] != tolower((unsigned char)word[j - 1])),
                                   1 + least(above[j], row[j - 1]));
            if (i > 0 && j > 1 && name[i] == word[j - 2] && name[i - 1] == word[j - 1])
                row[j] = (size_t)least(row[j], rows[(i + 2) % 3][j - 2] + 1);
        }
    }
    return rows[i % 3][size];
}

static bool means(const struct synonyms *row, const char *word)
{
    char padded[WORD_MAX + 3];

    snprintf(padded, sizeof(padded), " %.*s ", WORD_MAX, word);
    return strstr(row->theirs, padded) != nullptr;
}

/* Returns name if it is near word, and nearer than best; else best. */
static const char *nearer(const char *best, const char *name, const char *word)
{
    size_t distance = nearest_distance(name, word);

    return distance <= least(strlen(word) / 3, 2) &&
                   (!best || distance < nearest_distance(best, word))
               ? name
               : best;
}

/* People obey a hint at once. So for a verb that cannot be undone, it names the verb's help. */
static const char *made_safe(const char *verb)
{
    static const char *const helps[] = {"help leave", "help evict",      "help remove",
                                        "help prune", "help restore",    "help recover",
                                        "help renew", "help take-floor", "help dismiss",
                                        "help admit", "help import"};

    for (size_t i = 0; verb && i < sizeof(helps) / sizeof(*helps); i++)
        if (strcmp(helps[i] + strlen("help "), verb) == 0)
            return helps[i];
    return verb;
}

const char *nearest_verb(const struct command *const *verbs, size_t count, const char *word,
                         const char *next)
{
    const char *best = nullptr;
    char both[WORD_MAX + 1];

    snprintf(both, sizeof(both), "%.30s/%.30s", word, next ? next : "");
    for (const struct synonyms *row = of_verbs; row->ours; row++)
        if (means(row, both) || (!best && means(row, word)))
            best = row->ours;
    if (best)
        return *best ? made_safe(best) : nullptr;
    for (size_t i = 0; i < count; i++)
        best = nearer(best, verbs[i]->name, word);
    return made_safe(best);
}

const char *nearest_option(const struct command *command, const char *word)
{
    const char *names[COMMAND_OPTIONS_MAX + 3] = {"help"};
    const char *best = nullptr;
    char bare[WORD_MAX + 1];
    size_t count = 1;

    word += strspn(word, "-");
    snprintf(bare, sizeof(bare), "%.*s", (int)least(strcspn(word, "="), WORD_MAX), word);
    if (!command->nowhere)
        names[count++] = "dir";
    if (command->json)
        names[count++] = "json";
    for (size_t i = 0; command->options && command->options[i].name; i++)
        names[count++] = command->options[i].name;
    for (size_t i = 0; i < count; i++) {
        for (const struct synonyms *row = of_options; row->ours; row++)
            if (strcmp(row->ours, names[i]) == 0 && means(row, bare))
                return names[i];
        best = nearer(best, names[i], bare);
    }
    /* People also guess an option by what it takes, as --prefix for --key PREFIX. */
    for (size_t i = 0; !best && command->options && command->options[i].name; i++)
        if (command->options[i].value && strcasecmp(command->options[i].value, bare) == 0)
            best = command->options[i].name;
    return best;
}
