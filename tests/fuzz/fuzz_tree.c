/*
 * The reader of damaged SQLite files, for libFuzzer. The input is the file. Whatever it is, each
 * walk ends, and every byte of a row that is shown can be read.
 */
#include <sqlite3.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "gossip/gossip.h"
#include "store/sqlite/sqlite_tree.h"

constexpr int ROOTS = 8;

struct image {
    sqlite3_file base;
    const uint8_t *bytes;
    size_t size;
};

static int image_size(sqlite3_file *file, sqlite3_int64 *ret_size)
{
    *ret_size = (sqlite3_int64)((struct image *)file)->size;
    return SQLITE_OK;
}

static int image_read(sqlite3_file *file, void *buffer, int size, sqlite3_int64 offset)
{
    const struct image *image = (struct image *)file;

    if (offset < 0 || size < 0 || (size_t)offset + (size_t)size > image->size)
        return SQLITE_IOERR_SHORT_READ;
    memcpy(buffer, image->bytes + offset, (size_t)size);
    return SQLITE_OK;
}

static const sqlite3_io_methods methods = {
    .iVersion = 1, .xRead = image_read, .xFileSize = image_size};

static volatile unsigned sum;

static bool is_row(void *, const struct tree_row *row)
{
    for (size_t i = 0; i < TREE_COLUMNS_MAX; i++) {
        for (size_t j = 0; row->columns[i].bytes != nullptr && j < row->columns[i].size; j++)
            sum += row->columns[i].bytes[j];
    }
    return row->columns[0].type != TREE_OTHER;
}

static int pass_over(void *context, const struct tree_row *row)
{
    size_t *rows = context;

    *rows += row != nullptr;
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct image image = {.base = {&methods}, .bytes = data, .size = size};
    size_t rows = 0;
    const struct tree_visitor visitor = {is_row, pass_over, &rows};
    struct tree *tree;

    if (tree_open(&image.base, &tree) != GOSSIP_OK)
        return 0;
    for (uint32_t root = 0; root < ROOTS; root++)
        tree_walk(tree, root, &visitor);
    tree_close(tree);
    return 0;
}
