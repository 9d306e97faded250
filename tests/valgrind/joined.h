/*
 * Joins several test programs into one. valgrind translates all code before it runs it, which for
 * a node and SQLite takes longer than most tests do. In a joined program it does so once.
 *
 * The compiler includes this before each test. Its main() becomes a static function that joined.c
 * calls.
 */
#ifndef GOSSIP_JOINED_H
#define GOSSIP_JOINED_H

void joined_add(int (*program)(void));

#ifdef JOINED_TEST
static int joined_main(void);

__attribute__((constructor)) static void join_program(void)
{
    joined_add(joined_main);
}

#define main joined_main
#endif

#endif
