/*
 * What the tests of the SQLite store share: a directory for each test, and a store with events.
 */
#ifndef TESTS_SQLITE_FIXTURE_H
#define TESTS_SQLITE_FIXTURE_H

#include <sys/types.h>

#include "gossip/gossip.h"
#include "store/sqlite/sqlite.h"
#include "tests/store/sqlite_shim.h"

#define COUNT(array)   (sizeof(array) / sizeof((array)[0]))
#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, teardown)

/* The exit code of a child that lacks a right which its test needs. */
constexpr int CANNOT_RUN = 200;

struct place {
    char directory[64];
    char path[96];
    char explanation[512];
};

struct tally {
    uint64_t events;
    uint64_t have;
    uint64_t others;
};

int setup(void **state);
int teardown(void **state);
const char *beside(const struct place *place, const char *ending);
void remove_files(const struct place *place);
bool exists(const char *path);
off_t size_of(const char *path);
int try_open(struct place *place, enum gossip_sqlite_mode mode, struct gossip_store **ret_store);
struct gossip_store *open_store(struct place *place, enum gossip_sqlite_mode mode);
void close_store(struct gossip_store *store);

/* An event of author 0, and its clock. */
void make_event(uint64_t number, struct gossip_record ret_records[2]);

int save_event(struct gossip_store *store, uint64_t number);
int add_visit(void *context, const struct gossip_record *record);
int tally_visit(void *context, const struct gossip_record *record);

/* How many events there are, which is what the clock says, too. */
uint64_t count_events(struct gossip_store *store);

/* Shows all there is; the first error. */
int read_all(struct gossip_store *store, uint64_t *shown);

void run_sql(const char *path, const char *sql);

/* The first value, as text. */
void assert_sql(const char *path, const char *sql, const char *expected);

/* Does work in a child, which exits with what it returns, 0 to 255. */
int in_child(int work(struct place *place), struct place *place);

int die_with_store(struct place *place);

#endif
