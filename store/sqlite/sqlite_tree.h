/*
 * The rows of an SQLite file, read page by page. SQLite itself ends a scan at the first damaged
 * page, and finds the next one only by row numbers, which may be damaged too. This reader follows
 * the page numbers in a table's tree. If a page that leads to others is damaged, it looks through
 * the whole file for pages with rows of the table.
 * https://www.sqlite.org/fileformat2.html#b_tree_pages
 */
#ifndef GOSSIP_STORE_SQLITE_TREE_H
#define GOSSIP_STORE_SQLITE_TREE_H

#include <stddef.h>
#include <stdint.h>

struct sqlite3_file;
struct tree;

constexpr int TREE_SCHEMA_ROOT = 1; /* The page where the table sqlite_schema begins. */
constexpr int TREE_COLUMNS_MAX = 16;

enum tree_type {
    TREE_NULL,
    TREE_NUMBER,
    TREE_BLOB,
    TREE_TEXT, /* Not terminated. */
    TREE_OTHER,
};

struct tree_column {
    enum tree_type type;
    int64_t number;
    const uint8_t *bytes;
    size_t size;
};

/* A row. Columns past the last one are NULL. */
struct tree_row {
    int64_t number; /* 0 in a table WITHOUT ROWID. */
    struct tree_column columns[TREE_COLUMNS_MAX];
};

struct tree_visitor {
    /* Whether the table can have this row. */
    bool (*fits)(void *context, const struct tree_row *row);

    /* Shows a row that fits, lent for the call. NULL: here rows cannot be read. Anything but 0 ends
     * the walk. */
    int (*visit)(void *context, const struct tree_row *row);
    void *context;
};

/* file is lent. Its log must have been copied into it. NOMEM; IO: its size or its first page cannot
 * be read. */
int tree_open(struct sqlite3_file *file, struct tree **ret_tree);

/* Shows the rows of the table that begins at page root, in their order. root may be 0: it is not
 * known. Returns what visit last did, or NOMEM. */
int tree_walk(struct tree *tree, uint32_t root, const struct tree_visitor *visitor);

/* NULL is allowed. */
void tree_close(struct tree *tree);

#endif
