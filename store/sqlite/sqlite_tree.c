#include "store/sqlite/sqlite_tree.h"

#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/bytes.h"
#include "gossip/gossip.h"
#include "gossip/limits.h"

constexpr int FILE_HEADER_SIZE = 100; /* The first page has it before its own header. */
constexpr int PAGE_SIZE_AT = 16;
constexpr int RESERVED_AT = 20;
constexpr int FREE_AT = 32; /* The first page of the list of free pages. */
constexpr int PAGE_SIZE_MIN = 512;
constexpr int PAGE_SIZE_MAX = 65536;

/* Kinds of pages. Those of a table WITHOUT ROWID are pages of an index. */
constexpr int INDEX_INNER = 2;
constexpr int TABLE_INNER = 5;
constexpr int INDEX_LEAF = 10;
constexpr int TABLE_LEAF = 13;

/* SQLite's own limit. */
constexpr int DEPTH_MAX = 20;

/* The longest row is an event. Any other size is damaged. */
constexpr int ROW_SIZE_MAX = GOSSIP_BODY_MAX + 4096;

struct tree {
    sqlite3_file *file;
    uint32_t page_count;
    size_t page_size;
    size_t usable;  /* Without the bytes that SQLite reserves at the end of each page. */
    uint8_t *seen;  /* A bit for each page of this walk: damaged pages may lead in a circle. */
    uint8_t *pages; /* A page for each level of the tree, and one for long rows. */
    uint8_t *row;   /* ROW_SIZE_MAX bytes. */
    struct tree_visitor visitor;
};

struct page {
    const uint8_t *bytes;
    size_t header; /* Where the page's header begins. */
    size_t cells;  /* Where the places of its cells begin. */
    size_t count;
    bool is_inner; /* Its cells lead to other pages. */
    bool is_table; /* Not of an index or a table WITHOUT ROWID. */
};

/* A page with rows, and the number of one of them. */
struct place {
    int64_t number;
    uint32_t page;
};

int tree_open(struct sqlite3_file *file, struct tree **ret_tree)
{
    struct tree *tree = calloc(1, sizeof(*tree));
    uint8_t header[FILE_HEADER_SIZE];
    sqlite3_int64 size = 0;

    if (tree == nullptr)
        return GOSSIP_ERR_NOMEM;
    tree->file = file;
    if (file->pMethods->xFileSize(file, &size) != SQLITE_OK || size < FILE_HEADER_SIZE ||
        file->pMethods->xRead(file, header, FILE_HEADER_SIZE, 0) != SQLITE_OK) {
        tree_close(tree);
        return GOSSIP_ERR_IO;
    }
    tree->page_size = (size_t)get_fixed(header + PAGE_SIZE_AT, 2);
    if (tree->page_size == 1)
        tree->page_size = PAGE_SIZE_MAX;
    if (tree->page_size < PAGE_SIZE_MIN || header[RESERVED_AT] > PAGE_SIZE_MIN / 16) {
        tree_close(tree);
        return GOSSIP_ERR_IO;
    }
    tree->usable = tree->page_size - header[RESERVED_AT];
    tree->page_count = (uint32_t)(size / (sqlite3_int64)tree->page_size);
    tree->seen = malloc(tree->page_count / 8 + 1);
    tree->pages = malloc((DEPTH_MAX + 1) * tree->page_size);
    tree->row = malloc(ROW_SIZE_MAX);
    if (tree->seen == nullptr || tree->pages == nullptr || tree->row == nullptr) {
        tree_close(tree);
        return GOSSIP_ERR_NOMEM;
    }
    *ret_tree = tree;
    return GOSSIP_OK;
}

void tree_close(struct tree *tree)
{
    if (tree == nullptr)
        return;
    free(tree->seen);
    free(tree->pages);
    free(tree->row);
    free(tree);
}

/* Pages have numbers from 1 on. */
static bool read_page(struct tree *tree, uint32_t number, uint8_t *page)
{
    return number > 0 && number <= tree->page_count &&
           tree->file->pMethods->xRead(tree->file, page, (int)tree->page_size,
                                       (sqlite3_int64)(number - 1) *
                                           (sqlite3_int64)tree->page_size) == SQLITE_OK;
}

/* Reads a page into the buffer of this level. Returns false if it is not a page of a tree. */
static bool open_page(struct tree *tree, uint32_t number, unsigned level, struct page *ret_page)
{
    uint8_t *bytes = tree->pages + level * tree->page_size;
    size_t header = number == 1 ? FILE_HEADER_SIZE : 0;
    struct page page = {.bytes = bytes, .header = header};
    uint8_t kind;

    if (!read_page(tree, number, bytes))
        return false;
    kind = bytes[header];
    page.is_inner = kind == TABLE_INNER || kind == INDEX_INNER;
    page.is_table = kind == TABLE_INNER || kind == TABLE_LEAF;
    page.cells = header + (page.is_inner ? 12 : 8);
    page.count = (size_t)get_fixed(bytes + header + 3, 2);
    *ret_page = page;
    return (page.is_inner || kind == TABLE_LEAF || kind == INDEX_LEAF) &&
           page.cells + 2 * page.count <= tree->usable;
}

static struct reader cell_at(const struct tree *tree, const struct page *page, size_t index)
{
    size_t offset = (size_t)get_fixed(page->bytes + page->cells + 2 * index, 2);

    return (struct reader){page->bytes, tree->usable, offset, offset >= tree->usable};
}

/* The page before a cell, or the last one. 0: none. */
static uint32_t child_at(const struct tree *tree, const struct page *page, size_t index)
{
    struct reader cell;

    if (index == page->count)
        return (uint32_t)get_fixed(page->bytes + page->header + 8, 4);
    cell = cell_at(tree, page, index);
    return (uint32_t)read_fixed(&cell, 4);
}

/* Returns false if this walk has been at the page, or there is none. */
static bool enter(struct tree *tree, uint32_t number)
{
    uint8_t bit = (uint8_t)(1 << number % 8);

    if (number == 0 || number > tree->page_count || (tree->seen[number / 8] & bit) != 0)
        return false;
    tree->seen[number / 8] |= bit;
    return true;
}

static void forget_pages(struct tree *tree)
{
    memset(tree->seen, 0, tree->page_count / 8 + 1);
}

/* ---- Rows. ---- */

/* SQLite's varints: seven bits in each byte, the highest first, and eight bits in the ninth. */
static uint64_t read_number(struct reader *reader)
{
    uint64_t number = 0;

    for (int i = 0; i < 8; i++) {
        uint8_t byte = (uint8_t)read_fixed(reader, 1);

        number = number << 7 | (byte & 0x7f);
        if (byte < 0x80)
            return number;
    }
    return number << 8 | read_fixed(reader, 1);
}

/* How many bytes of a row stand in its page; the others stand in overflow pages. */
static size_t size_in_page(const struct tree *tree, size_t size, bool is_table)
{
    size_t max = is_table ? tree->usable - 35 : (tree->usable - 12) * 64 / 255 - 23;
    size_t min = (tree->usable - 12) * 32 / 255 - 23;
    size_t part = min + (size - min) % (tree->usable - 4);

    if (size <= max)
        return size;
    return part <= max ? part : min;
}

/* Gathers the bytes of a row in tree->row. */
static bool gather(struct tree *tree, struct reader *cell, size_t size, bool is_table)
{
    uint8_t *page = tree->pages + DEPTH_MAX * tree->page_size;
    size_t done = size <= ROW_SIZE_MAX ? size_in_page(tree, size, is_table) : 0;
    const uint8_t *part = read_bytes(cell, done);
    uint32_t next = done < size ? (uint32_t)read_fixed(cell, 4) : 0;

    if (cell->failed || size > ROW_SIZE_MAX)
        return false;
    memcpy(tree->row, part, done);
    while (done < size) {
        size_t now = size - done < tree->usable - 4 ? size - done : tree->usable - 4;

        if (!read_page(tree, next, page))
            return false;
        memcpy(tree->row + done, page + 4, now);
        next = (uint32_t)get_fixed(page, 4);
        done += now;
    }
    return true;
}

/* Reads a column. type is SQLite's number for its type and size. */
static void read_column(struct reader *values, uint64_t type, struct tree_column *ret_column)
{
    static const uint8_t sizes[] = {0, 1, 2, 3, 4, 6, 8};
    struct tree_column column = {.type = TREE_OTHER};

    if (type >= 12) {
        column.type = type % 2 == 0 ? TREE_BLOB : TREE_TEXT;
        column.size = (size_t)((type - 12) / 2);
        column.bytes = read_bytes(values, column.size);
    } else if (type == 0) {
        column.type = TREE_NULL;
    } else if (type < sizeof(sizes)) {
        unsigned unused = 64 - 8U * sizes[type];

        column.type = TREE_NUMBER;
        column.number = (int64_t)(read_fixed(values, sizes[type]) << unused) >> unused;
    } else if (type == 7) { /* A floating-point number. */
        read_bytes(values, 8);
    } else if (type == 8 || type == 9) {
        column.type = TREE_NUMBER;
        column.number = type == 9;
    }
    *ret_column = column;
}

/* Reads the columns of the row in tree->row. */
static bool read_columns(const struct tree *tree, size_t size, struct tree_row *row)
{
    struct reader types = {tree->row, size, 0, false};
    struct reader values = {tree->row, size, 0, false};
    uint64_t types_size = read_number(&types);

    if (types_size > size)
        return false;
    types.size = (size_t)types_size;
    values.offset = (size_t)types_size;
    for (size_t i = 0; i < TREE_COLUMNS_MAX && types.offset < types.size; i++)
        read_column(&values, read_number(&types), &row->columns[i]);
    return !types.failed && !values.failed;
}

/* Reads the row in a cell. Returns false if it is damaged, or not of the table. */
static bool read_row(struct tree *tree, const struct page *page, size_t index,
                     struct tree_row *ret_row)
{
    struct reader cell = cell_at(tree, page, index);
    struct tree_row row = {.number = 0};
    uint64_t size;

    if (page->is_inner)
        read_fixed(&cell, 4);
    size = read_number(&cell);
    if (page->is_table)
        row.number = (int64_t)read_number(&cell);
    if (cell.failed || size > ROW_SIZE_MAX || !gather(tree, &cell, (size_t)size, page->is_table) ||
        !read_columns(tree, (size_t)size, &row))
        return false;
    *ret_row = row;
    return tree->visitor.fits(tree->visitor.context, &row);
}

static int show_row(struct tree *tree, const struct page *page, size_t index)
{
    struct tree_row row;
    bool is_sound = read_row(tree, page, index, &row);

    return tree->visitor.visit(tree->visitor.context, is_sound ? &row : nullptr);
}

/* Inner pages of tables have only row numbers. */
static bool has_rows(const struct page *page)
{
    return !page->is_inner || !page->is_table;
}

/* ---- By the tree. ---- */

static int walk(struct tree *tree, uint32_t number, unsigned level)
{
    struct page page;
    int result = 0;

    if (level == DEPTH_MAX || !enter(tree, number) || !open_page(tree, number, level, &page))
        return tree->visitor.visit(tree->visitor.context, nullptr);
    for (size_t i = 0; i <= page.count && result == 0; i++) {
        if (page.is_inner)
            result = walk(tree, child_at(tree, &page, i), level + 1);
        if (result == 0 && i < page.count && has_rows(&page))
            result = show_row(tree, &page, i);
    }
    return result;
}

/* Whether the inner pages from this one on can be read, and lead to different pages. Does not read
 * the leaves: all children of a page are leaves, or none is. */
static bool leads_on(struct tree *tree, uint32_t number, unsigned level)
{
    bool has_unknown = false;
    struct page child;
    struct page page;

    if (level + 1 >= DEPTH_MAX || !open_page(tree, number, level, &page))
        return false;
    for (size_t i = 0; page.is_inner && i <= page.count; i++)
        if (!enter(tree, child_at(tree, &page, i)))
            return false;
    for (size_t i = 0; page.is_inner && i <= page.count; i++) {
        uint32_t next = child_at(tree, &page, i);

        if (!open_page(tree, next, level + 1, &child))
            has_unknown = true;
        else if (!child.is_inner)
            return true;
        else if (!leads_on(tree, next, level + 1))
            return false;
    }
    return !has_unknown;
}

/* ---- By the whole file. ---- */

/* Marks the free pages. They may have old rows. */
static void pass_over_free(struct tree *tree)
{
    uint8_t *page = tree->pages;
    uint32_t next = read_page(tree, 1, page) ? (uint32_t)get_fixed(page + FREE_AT, 4) : 0;

    while (enter(tree, next) && read_page(tree, next, page)) {
        size_t count = (size_t)get_fixed(page + 4, 4);

        for (size_t i = 0; i < count && 8 + 4 * i < tree->usable; i++)
            enter(tree, (uint32_t)get_fixed(page + 8 + 4 * i, 4));
        next = (uint32_t)get_fixed(page, 4);
    }
}

/* Finds the number of a row in the middle of a page. Returns false if the page has no row of the
 * table. */
static bool find_number(struct tree *tree, const struct page *page, int64_t *ret_number)
{
    struct tree_row row;

    for (size_t i = 0; has_rows(page) && i < page->count; i++) {
        if (read_row(tree, page, (page->count / 2 + i) % page->count, &row)) {
            *ret_number = row.number;
            return true;
        }
    }
    return false;
}

static int compare_places(const void *a, const void *b)
{
    const struct place *places[] = {a, b};

    if (places[0]->number != places[1]->number)
        return places[0]->number < places[1]->number ? -1 : 1;
    return (places[0]->page > places[1]->page) - (places[0]->page < places[1]->page);
}

/* Finds all pages with rows of the table, in the order of the rows. The caller frees *ret_places,
 * also after an error. */
static int find_places(struct tree *tree, struct place **ret_places, size_t *ret_count)
{
    struct place *places = nullptr;
    size_t capacity = 0;
    size_t count = 0;

    forget_pages(tree);
    pass_over_free(tree);
    for (uint32_t number = 1; number <= tree->page_count; number++) {
        struct place place = {.page = number};
        struct page page;

        if (!enter(tree, number) || !open_page(tree, number, 0, &page) ||
            !find_number(tree, &page, &place.number))
            continue;
        places = array_reserve(*ret_places, &capacity, count + 1, sizeof(*places));
        if (places == nullptr)
            return GOSSIP_ERR_NOMEM;
        *ret_places = places;
        places[count++] = place;
    }
    if (count > 0)
        qsort(places, count, sizeof(*places), compare_places);
    *ret_count = count;
    return GOSSIP_OK;
}

static int scan(struct tree *tree)
{
    struct place *places = nullptr;
    size_t count = 0;
    int result = find_places(tree, &places, &count);

    for (size_t i = 0; i < count && result == 0; i++) {
        struct page page;

        if (!open_page(tree, places[i].page, 0, &page)) {
            result = tree->visitor.visit(tree->visitor.context, nullptr);
            continue;
        }
        for (size_t j = 0; j < page.count && result == 0; j++)
            result = show_row(tree, &page, j);
    }
    free(places);
    return result;
}

int tree_walk(struct tree *tree, uint32_t root, const struct tree_visitor *visitor)
{
    int result;

    tree->visitor = *visitor;
    forget_pages(tree);
    if (enter(tree, root) && leads_on(tree, root, 0)) {
        forget_pages(tree);
        return walk(tree, root, 0);
    }
    result = visitor->visit(visitor->context, nullptr); /* The damaged page. */
    return result == 0 ? scan(tree) : result;
}
