/*
 * Runs nodes as child processes in a temporary directory, for `dev` and `lab`. Functions that
 * return an enum exit_code print an error unless it is EXIT_OK.
 */
#ifndef CMD_CHILD_H
#define CMD_CHILD_H

#include "cmd/base/exit.h"
#include "gossip/base/explanation.h"

#include <signal.h>
#include <sys/types.h>

constexpr int CHILD_PATH_SIZE = 4096;

/* SIGINT, SIGTERM and SIGHUP, which end the command, and SIGCHLD, which reports an ended child. A
 * process that starts children must block them; the children unblock them. */
void child_signals(sigset_t *ret_signals);

/* Starts this program with arguments (NULL ends the list). Its output goes to the file log. Ctrl-C
 * in the terminal does not reach the child. If this process ends, the child gets the signal death.
 * Returns -1 on failure, see errno. */
pid_t child_start(const char *const *arguments, const char *log, int death);

/* Starts a program by its path, or one in PATH or /usr/sbin; NULL: this one. space is the
 * descriptor of its network namespace; -1: that of this process. */
pid_t child_start_program(const char *program, const char *const *arguments, int space,
                          const char *log);

/* The same for a shell that runs a user's command. Unlike a node, it ends at a closed pipe. */
pid_t child_start_command(const char *const *arguments, int space, const char *log);

/* Waits until the process has ended. Returns its exit code as a shell shows it. */
int child_wait(pid_t pid);

/* Turns a status of waitpid() into an exit code as a shell shows it. */
int child_code(int status);

/* The following tell of an error as complain_to() does. This one tells of a failed child, with the
 * contents of the file log, and returns EXIT_NO. */
enum exit_code child_complain(struct explanation *explanation, const char *verb, const char *what,
                              const char *log);

/* Makes a node called name in directory. cluster is the path of its cluster's key;
 * NULL: make a new cluster. program is the gossip that does it; NULL: this one. */
enum exit_code child_init_with(struct explanation *explanation, const char *program,
                               const char *verb, const char *directory, const char *name,
                               const char *cluster, const char *log);

/* Makes a directory in $TMPDIR or /tmp; its name starts with prefix. Pass *ret_path to
 * child_remove_place(), which removes the directory with all its files and frees the path. */
enum exit_code child_make_place(struct explanation *explanation, const char *verb,
                                const char *prefix, char **ret_path);
enum exit_code child_remove_place(struct explanation *explanation, char *path);

#endif
