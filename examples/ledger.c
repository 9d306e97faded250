/* Sends each row of the table outbox (a unique text, up to 64 bytes), and adds each event of the
 * cluster to inbox exactly once. The first node prints an invitation for the others. */
#include <err.h>
#include <gossip/reader.h>
#include <gossip/server.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

static sqlite3 *db;
static char why[768], *row, *cursor;

/* Runs and frees text. Returns the first cell of a SELECT, or NULL. */
static char *sql(char *text)
{
    char **cells, *first;
    int rows, columns;
    if (text == NULL || sqlite3_get_table(db, text, &cells, &rows, &columns, NULL) != SQLITE_OK)
        errx(1, "%s", sqlite3_errmsg(db));
    first = rows > 0 && *text == 'S' ? sqlite3_mprintf("%s", cells[columns]) : NULL;
    sqlite3_free_table(cells), sqlite3_free(text);
    return first;
}
#define SQL(...) sql(sqlite3_mprintf(__VA_ARGS__))

int main(int argc, char **argv)
{
    struct gossip_server *server;
    struct gossip_reader *reader;
    struct gossip_result sent = {0};
    struct gossip_event event;
    const char *line;
    if (argc < 6 || strcmp(argv[4], "--dir") != 0)
        errx(2, "usage: ledger DB NAME (new | INVITATION) --dir D --listen ADDR:PORT ...");
    bool founds = strcmp(argv[3], "new") == 0;
    struct gossip_new_node me = {sizeof(me), argv[2], founds, NULL, founds ? NULL : argv[3]};
    int got = gossip_directory_create(argv[5], &me, why, sizeof(why));
    if (got < 0 || gossip_server_open(argv + 4, why, sizeof(why), &server) < 0)
        errx(1, "%s", why);
    if (got && founds && gossip_server_ask(server, "POST /v1/invitations?uses=9", 0, &line) == 200)
        fputs(line, stdout), fflush(stdout);
    sqlite3_open(argv[1], &db);
    SQL("PRAGMA busy_timeout=9000; CREATE TABLE IF NOT EXISTS outbox(text);"
        "CREATE TABLE IF NOT EXISTS inbox(id UNIQUE, text); CREATE TABLE IF NOT EXISTS place(at)");
    struct gossip *node = gossip_server_node(server);
    got = gossip_reader_open(node, cursor = SQL("SELECT at FROM place"), &reader);
    while (got >= 0 && (got = gossip_server_run(server, 50)) == 1) {
        while ((got = gossip_reader_next(reader, &event)) == 1)
            SQL("BEGIN IMMEDIATE; INSERT OR IGNORE INTO inbox VALUES (%Q, %.*Q);"
                "REPLACE INTO place(rowid, at) VALUES (1, %Q); COMMIT",
                gossip_reader_id(reader), (int)event.size, (const char *)event.data,
                gossip_reader_cursor(reader));
        if (got == 0 && gossip_result_pop(node, &sent) == 1 && (got = sent.error) == GOSSIP_OK)
            SQL("DELETE FROM outbox WHERE text = %Q", row), sqlite3_free(row), row = NULL;
        if (got == 0 && !row && (row = SQL("SELECT text FROM outbox ORDER BY rowid LIMIT 1")))
            got = gossip_publish_once(node, row, strlen(row), row, strlen(row), &sent.ticket);
    }
    errx(got < 0, "ends: %s", gossip_strerror(got)); /* Also if unread events were pruned. */
}
