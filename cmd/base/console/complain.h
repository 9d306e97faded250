/*
 * Prints errors and notices, with secrets masked. Only the command does that: the code of the
 * libraries returns an enum gossip_error and fills an explanation.
 */
#ifndef CMD_COMPLAIN_H
#define CMD_COMPLAIN_H

#include "cmd/base/exit.h"
#include "gossip/base/explanation.h"

/* Writes "gossip: " and a line to stderr. Escape bytes from other nodes first. */
void complain(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Like complain(), for a notice that is no error. */
void remark(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Prints the explanation if result is an enum gossip_error. The first returns result, and the
 * second its exit code. */
int complain_of(int result, const struct explanation *explanation);
enum exit_code exit_explained(int result, const struct explanation *explanation);

/* Prints the error in errno: "what path: reason; next". next says what the user can do. Returns
 * the matching exit code. */
enum exit_code complain_of_system(const char *what, const char *path, const char *next);

/* complain() and complain_of_system() for a caller that may want to word the error itself: they
 * fill explanation instead, unless that is NULL. */
void complain_to(struct explanation *explanation, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
enum exit_code complain_of_system_to(struct explanation *explanation, const char *what,
                                     const char *path, const char *next);

/* Prints lack, such as "no memory for a path", and what the user can do. Returns EXIT_MEMORY. The
 * second treats explanation as complain_to() does. */
enum exit_code complain_of_memory(const char *lack);
enum exit_code complain_of_memory_to(struct explanation *explanation, const char *lack);

/* If error is one, prints that verb cannot make a key, and what the user can do. Returns error. */
int complain_of_making_key(const char *verb, int error);

#endif
