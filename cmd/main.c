/* The start of the command: main() prepares the process, and runs the verb that was named. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/args/command.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/console/signals.h"
#include "cmd/base/console/ticker.h"
#include "cmd/base/secrets.h"
#include "cmd/verbs/common/request.h"
#include "gossip/state/museum.h"

static enum exit_code run(int argc, char **argv)
{
    static char help[] = "help";
    static char version[] = "version";
    struct command_line line = {.words = argv + 2, .warn = complain};
    const struct command *command;
    enum exit_code code;

    if (argc < 2) {
        complain("say what to do; `gossip help` lists the verbs");
        return EXIT_USAGE;
    }
    /* Accept these as verbs, since people try them first. */
    if (command_is_help(argv[1]))
        argv[1] = help;
    if (strcmp(argv[1], "--version") == 0)
        argv[1] = version;
    command = command_find(argv[1]);
    if (!command)
        return command_refuse_verb(argv[1], argv[2]);
    if (command->is_long)
        ticker_start(command->name);
    line.command = command;
    code = command->run ? command->run(&line) : request_run(&line);
    ticker_stop();
    if (*line.explanation.text)
        complain("%s", line.explanation.text);
    if (line.wants_help)
        command_help(command);
    return code;
}

/* If stdin, stdout or stderr is closed, the next file that we open would get its number, and output
 * would go into that file. So we open /dev/null instead; for stdout read-only, so that printing
 * fails and is reported. */
static bool fill_descriptors(void)
{
    for (int i = 0; i <= STDERR_FILENO; i++)
        if (fcntl(i, F_GETFD) < 0 && errno == EBADF &&
            open("/dev/null", i == STDERR_FILENO ? O_WRONLY : O_RDONLY) != i)
            return false;
    return true;
}

int main(int argc, char **argv)
{
    enum exit_code code;

    if (!secrets_leave_command_line(argv + 1) || !fill_descriptors())
        return EXIT_MEMORY;
    if (MUSEUM_IS_BUILT && !museum_choose(&argc, argv))
        return EXIT_USAGE;
    /* Writing to a closed pipe, or past the limit on file sizes, must return an error,
     * not kill the process. */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN);
    signals_end_first_process();
    code = run(argc, argv);
    if ((fflush(stdout) != 0 || ferror(stdout)) && errno != EPIPE && code == EXIT_OK)
        return complain_of_system("cannot write to", "standard output", "check where it goes");
    return (int)code;
}
