#include "store/sqlite/migration.h"

#include "store/sqlite/schema.h"

/* To make a new version, add the step to it at the end. Never change the tables that an existing
 * step makes: there are files of those versions. */
static const struct migration own_steps[] = {
    /* In version 1 nothing could be published once. */
    {1, "CREATE TABLE onces (\n"
        "    -- Our own events that are written once, by a hash of the key they were asked for "
        "with.\n"
        "    hash BLOB NOT NULL,            -- 16 bytes.\n"
        "    delivery INTEGER NOT NULL,\n"
        "    PRIMARY KEY (hash, delivery)\n"
        ") STRICT, WITHOUT ROWID"},
    /* Version 2 had no row checksums. */
    {2,
     "DROP VIEW log;\n"
     "ALTER TABLE events ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;\n"
     "UPDATE events SET checksum = event_checksum(delivery, author, seq, hash_seal, body)\n"
     "    WHERE delivery BETWEEN ?1 AND ?2;\n"
     "ALTER TABLE contexts ADD COLUMN checksum INTEGER NOT NULL DEFAULT 0;\n"
     "UPDATE contexts SET checksum = context_checksum(delivery, context)\n"
     "    WHERE delivery BETWEEN ?1 AND ?2;\n"
     "PRAGMA writable_schema = ON;\n"
     "UPDATE sqlite_schema SET sql = 'CREATE TABLE events (\n"
     "    -- All events held, in the order in which they were delivered here.\n"
     "    delivery INTEGER PRIMARY KEY,\n"
     "    author INTEGER NOT NULL,       -- Its number.\n"
     "    seq INTEGER NOT NULL,          -- 1, 2, 3 ... of this author.\n"
     "    hash_seal BLOB NOT NULL,       -- Hash, 32 bytes; and seal, 64 more, if it is known.\n"
     "    body BLOB NOT NULL,            -- What was signed, byte for byte.\n"
     "    checksum INTEGER NOT NULL      -- Of this row: tells when a bit of it has flipped.\n"
     ") STRICT' WHERE name = 'events';\n"
     "UPDATE sqlite_schema SET sql = 'CREATE TABLE contexts (\n"
     "    -- Of some events the full context, so that it need not be gathered. Local, unsigned.\n"
     "    delivery INTEGER PRIMARY KEY,\n"
     "    context BLOB NOT NULL,\n"
     "    checksum INTEGER NOT NULL\n"
     ") STRICT' WHERE name = 'contexts';\n"
     "PRAGMA writable_schema = RESET;\n"
     "CREATE VIEW log AS\n"
     "    -- For people: the events, in order of delivery.\n"
     "    SELECT delivery, lower(hex(id)) AS author, seq, length(body) AS size,\n"
     "        lower(hex(substr(hash_seal, 1, 32))) AS hash, length(hash_seal) > 32 AS sealed\n"
     "    FROM events LEFT JOIN authors ON authors.number = events.author"},
    /* Only the table's comment changes. Existing checksums stay valid. */
    {3,
     "PRAGMA writable_schema = ON;\n"
     "UPDATE sqlite_schema SET sql = 'CREATE TABLE events (\n"
     "    -- All events held, in the order in which they were delivered here.\n"
     "    delivery INTEGER PRIMARY KEY,\n"
     "    author INTEGER NOT NULL,       -- Its number.\n"
     "    seq INTEGER NOT NULL,          -- 1, 2, 3 ... of this author.\n"
     "    hash_seal BLOB NOT NULL,       -- Hash, 32 bytes; and seal, 64 more, if it is known.\n"
     "    body BLOB NOT NULL,            -- What was signed, byte for byte.\n"
     "    checksum INTEGER NOT NULL      -- Of this row: tells when a bit of it has flipped. Not\n"
     "                                   -- negative: as version 3 computed it.\n"
     ") STRICT' WHERE name = 'events';\n"
     "PRAGMA writable_schema = RESET"},
    /* The table begins empty. The node fills it while it runs. */
    {4, "CREATE TABLE entries (\n"
        "    -- The index of keys, the floor, and the values below it.\n"
        "    space INTEGER NOT NULL,\n"
        "    key BLOB NOT NULL,\n"
        "    value BLOB NOT NULL,\n"
        "    checksum INTEGER NOT NULL,\n"
        "    PRIMARY KEY (space, key)\n"
        ") STRICT;\n"
        "CREATE INDEX onces_by_delivery ON onces (delivery)"},
    /* Rows may be packed from now on. The node packs the old ones while it runs.
     *
     * A node that has events and has never met a peer was ready. Without the stage FILL_DONE it
     * would now count as new, and wait for the nodes that it joins. */
    {5, "INSERT OR IGNORE INTO meta SELECT 'stage', 3\n"
        "    WHERE EXISTS (SELECT 1 FROM authors WHERE have > 0) AND NOT EXISTS (SELECT 1 FROM "
        "peers);\n"
        "PRAGMA writable_schema = ON;\n"
        "UPDATE sqlite_schema SET sql = 'CREATE TABLE mentions (\n"
        "    -- Which author (number) each author named as its 1st, 2nd, 3rd ...\n"
        "    -- From 2^31 on, a number begins a packed set of authors.\n"
        "    author INTEGER NOT NULL,\n"
        "    position INTEGER NOT NULL,\n"
        "    mentioned INTEGER NOT NULL,\n"
        "    PRIMARY KEY (author, position)\n"
        ") STRICT, WITHOUT ROWID' WHERE name = 'mentions';\n"
        "PRAGMA writable_schema = RESET"},
};
constexpr int OWN_STEPS = sizeof(own_steps) / sizeof(own_steps[0]);

#define EARLY_5_COMMENT                                                                            \
    "'What the node computes from its events: the index of keys. Local, unsigned.'"

const char migration_is_early_5[] =
    "SELECT 1 FROM sqlite_schema WHERE name = 'entries' AND instr(sql, " EARLY_5_COMMENT ")";

/* Its index of keys had no marks. The node lists the keys again. */
const char migration_from_early_5[] =
    "DELETE FROM entries;\n"
    "CREATE INDEX onces_by_delivery ON onces (delivery);\n"
    "PRAGMA writable_schema = ON;\n"
    "UPDATE sqlite_schema SET sql = replace(sql, " EARLY_5_COMMENT ",\n"
    "    'The index of keys, the floor, and the values below it.') WHERE name = 'entries';\n"
    "PRAGMA writable_schema = RESET";

static const struct migration *steps = own_steps;
static size_t step_count = OWN_STEPS;

static_assert(SCHEMA_VERSION == OWN_STEPS + 1,
              "A new version of the tables needs the step that leads to it.");

const struct migration *migration_from(int version)
{
    for (size_t i = 0; i < step_count; i++)
        if (steps[i].version == version)
            return &steps[i];
    return nullptr;
}

void migration_replace(const struct migration *replacement, size_t count)
{
    steps = replacement == nullptr ? own_steps : replacement;
    step_count = replacement == nullptr ? OWN_STEPS : count;
}
