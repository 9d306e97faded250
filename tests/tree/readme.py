#!/usr/bin/env python3
"""Runs what a document shows, and compares.

    readme.py DOCUMENT GOSSIP
    readme.py --paste HEADING DOCUMENT GOSSIP
    readme.py --after COMMAND DOCUMENT < OUTPUT

All fenced blocks of the languages `console` and `sh` are one session of bash, in order, in a new
directory, with GOSSIP first on PATH. Of `console`:

    ```console
    $ gossip publish --dir n1 'hello'
    n1:1
    ```

A line that starts with `$ ` is a command (`> ` goes on with it), the others are what it prints. `…`
stands for any text within a line, and a line that is only `…` for any number of lines. A time or a
context stands for any other one, so that a page can show real output. A command must succeed,
unless the next one is `echo $?`. One that ends in `&` goes on in the background, and the next one
waits until it has printed as many lines as are shown.

A block of language `sh` has commands alone, so that it can be copied as it stands. It runs as one; what
it prints is the block of language `text` that follows, or nothing. Lines in RUN_ELSEWHERE cannot run
inside a test, and have blocks of their own; with --after, what is shown after one of them is compared
with OUTPUT. A block is left out if its first line is `# not checked`, or `# checked by` and the path of
the test that runs it, or if that line names the machine on which another test runs it.

With --paste, all blocks of language `sh` under a heading are run as one, as people do who copy a whole
section: as a script, which ends at the first failure; typed into a terminal; and pasted there, where
bash takes all of it before it begins. Each several times, since what goes wrong then is a matter of
moments.

Where the system allows it a session has a network of its own, so that its ports are free.
"""

import os
import pty
import re
import select
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

EMBED = "cc examples/embed.c $(pkg-config --cflags --libs gossip) -o embed"
ON_MACHINE = re.compile(r"# On (office|shop):")  # Such blocks are for two_machines.py.
ON_SERVICE = re.compile(r"# on \w")  # And such ones for scripts/packages.
RUN_ELSEWHERE = {
    "scripts/build": "ordinary_user.py",
    "sudo meson install -C build-release --no-rebuild": "ordinary_user.py",
    "sudo ldconfig": "ordinary_user.py",
    EMBED: "ordinary_user.py",
    "./embed": "ordinary_user.py",
    "scripts/dev": "a stage of scripts/test",
    "scripts/demo": "a stage of scripts/test",
    "scripts/test": "runs this",
    "scripts/test all": "runs this",
}
# The README goes on from scripts/dev, and its reader fills in what that has printed.
FILLED_IN = {
    "cd /tmp/gossip-dev-XXXXXX": "gossip dev >../dev.log 2>&1 & until grep -qs Ctrl-C ../dev.log; do sleep 0.1; done; cd ../gossip-dev-*",
    "kill -9 PID; sleep 1": "kill -9 $(awk '/kill -9/ { print $3 }' ../dev.log); sleep 1",
}
SHELL_LANGUAGES = {"sh", "bash", "shell"}
NOT_CHECKED = "# not checked"
CHECKED_BY = "# checked by "
VARYING = [r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z", r"\bv1[\w-]{20,}"]  # A time, a context.
SECONDS = 120
PASTES = 3  # Of each kind.
MARK = "\x1e"  # Between the outputs of two commands.


class Mistake(Exception):
    """The document is not of the form above."""


class Step:
    """A command, and the lines that it is shown to print."""

    def __init__(self, line, command):
        self.line = line
        self.command = command
        self.shown = []

    @property
    def in_background(self):
        return (self.command.endswith("&") and not self.command.endswith("&&")
                and "\n" not in self.command)


def fenced_blocks(text):
    """(line number of the first line inside, language, lines) of each fenced block."""
    block = None
    for number, line in enumerate(text.splitlines(), start=1):
        match = re.match(r"\s*```\s*(\S*)", line)
        if match and block is None:
            block = (number + 1, match[1], [])
        elif match:
            yield block
            block = None
        elif block is not None:
            block[2].append(line)
    if block is not None:
        raise Mistake(f"the block of line {block[0] - 1} does not end")


def runs_elsewhere(first, lines):
    """Whether a block of language sh is run by another test than this."""
    commands = [line.split("#")[0].strip() for line in lines]
    known = [command in RUN_ELSEWHERE for command in commands if command]
    if any(known) and not all(known):
        raise Mistake(f"line {first}: some of these lines run elsewhere; give them a block of their "
                      "own")
    return all(known)


def is_marked(lines):
    return bool(lines) and (lines[0] == NOT_CHECKED or lines[0].startswith(CHECKED_BY)
                            or bool(ON_MACHINE.match(lines[0]) or ON_SERVICE.match(lines[0])))


def has_steps(text):
    return any(language in {"console", *SHELL_LANGUAGES} and not is_marked(lines)
               for _, language, lines in fenced_blocks(text))


def read_steps(text):
    """The steps of all console blocks, and of those of language sh."""
    steps = []
    last = None  # The step whose output may follow.
    for first, language, lines in fenced_blocks(text):
        if language == "text" and last:
            last.shown = [line.rstrip() for line in lines]
        last = None
        if is_marked(lines):
            continue
        if language in SHELL_LANGUAGES and not runs_elsewhere(first, lines):
            last = Step(first, "\n".join(lines))
            steps.append(last)
        if language != "console":
            continue
        begin = len(steps)
        for number, line in enumerate(lines, start=first):
            if line.startswith("$ "):
                steps.append(Step(number, line[2:].strip()))
            elif len(steps) == begin:
                raise Mistake(f"line {number}: output before any command")
            elif line.startswith("> ") and not steps[-1].shown:
                steps[-1].command += "\n" + line[2:]
            else:
                steps[-1].shown.append(line.rstrip())
        while len(steps) > begin and steps[-1].shown and not steps[-1].shown[-1]:
            steps[-1].shown.pop()
    if not steps:
        raise Mistake("no block shows a command")
    return steps


def matches(shown, printed):
    """Whether the printed lines are what the shown ones stand for."""
    for varying in VARYING:
        sample = next((found[0] for line in shown if (found := re.search(varying, line))), None)
        if sample:
            shown, printed = ([re.sub(varying, sample, line) for line in lines]
                              for lines in (shown, printed))
    pattern = ""
    for line in shown:
        if line.strip() == "…":
            pattern += r"(?:[^\n]*\n)*"
        else:
            pattern += "[^\n]*".join(map(re.escape, line.split("…"))) + "\n"
    return re.fullmatch(pattern, "".join(line.rstrip() + "\n" for line in printed)) is not None


def session_script(steps):
    """What bash runs: each command, then a mark with its number and exit status."""
    script = ["trap 'jobs=$(jobs -p); [ -z \"$jobs\" ] || kill $jobs' EXIT"]
    for index, step in enumerate(steps):
        if step.in_background:
            log = f'"$SESSION/{index}"'
            lines = sum(1 for line in step.shown if line.strip() != "…")
            script += [
                f": > {log}",
                f"{{ {step.command} }} > {log} 2>&1",  # The command's own redirections win.
                # Ten seconds for it to say what the document shows.
                f"for _ in {{1..200}}; do [ $(wc -l < {log}) -lt {lines} ] || break; "
                "sleep 0.05; done",
                f"head -n {lines} {log}" if lines == len(step.shown) else f"cat {log}",
                "true",
            ]
        else:
            script.append(FILLED_IN.get(step.command, step.command))
        # The exit status stays what it was, for `echo $?`.
        script.append(f"status=$?; printf '\\n{MARK}{index} %d\\n' $status; "
                      "(exit $status)")
    return "\n".join(script) + "\n"


def own_network():
    """The words before bash that give it a network with only a loopback, if that is allowed."""
    for words in (["unshare", "--net"], ["unshare", "--map-root-user", "--net"]):
        words = words + ["sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        try:
            if subprocess.run([*words, "true"], capture_output=True, check=False).returncode == 0:
                return words
        except FileNotFoundError:
            break
    return []


def await_group(leader):
    """Jobs that the session has told to end may still write into its directory."""
    for _ in range(200):
        try:
            os.killpg(leader, 0)
        except ProcessLookupError:
            return
        time.sleep(0.05)


def run_session(steps, command, isolate=True):
    """What each step printed, and its exit status; fewer than steps if the session broke off."""
    with tempfile.TemporaryDirectory(prefix="gossip-") as directory:
        (Path(directory) / "work").mkdir()
        environment = {
            "HOME": directory, "SESSION": directory, "TMPDIR": directory, "LC_ALL": "C.UTF-8",
            "TZ": "UTC",
            "PATH": f"{Path(command).resolve().parent}:{os.environ['PATH']}",
        }
        # What sanitizers are told must reach the commands too.
        environment.update({name: value for name, value in os.environ.items()
                            if name.endswith("SAN_OPTIONS")})
        script = Path(directory) / "script"
        script.write_text(session_script(steps), encoding="utf-8")
        words = own_network() if isolate else []
        process = subprocess.Popen([*words, "bash", str(script)], stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   cwd=Path(directory) / "work", env=environment,
                                   start_new_session=True)
        try:
            output, _ = process.communicate(timeout=SECONDS)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            output, _ = process.communicate()
            print(f"ended after {SECONDS} s")
        await_group(process.pid)
    pieces = re.split(f"\n?{MARK}(\\d+) (\\d+)\n", output.decode(errors="replace"))
    return [(pieces[3 * i].splitlines(), int(pieces[3 * i + 2])) for i in range(len(pieces) // 3)]


def faults(steps, results):
    """What does not match, one text each."""
    for index, step in enumerate(steps):
        if index >= len(results):
            yield f"line {step.line}: `{step.command}` did not end"
            return
        printed, status = results[index]
        asked = index + 1 < len(steps) and steps[index + 1].command == "echo $?"
        if status != 0 and not asked:
            yield "\n".join([f"line {step.line}: `{step.command}` ended with {status}:", *printed])
        elif not matches(step.shown, printed):
            yield "\n".join([f"line {step.line}: `{step.command}` is shown to print",
                             *("    " + line for line in step.shown), "and prints",
                             *("    " + line for line in printed)])


def section(text, heading):
    """What is under a heading, down to the next of its level or above."""
    lines = text.splitlines()
    starts = [i for i, line in enumerate(lines) if re.fullmatch(r"#+ " + re.escape(heading), line)]
    if len(starts) != 1:
        raise Mistake(f"{len(starts)} headings are called {heading}")
    level = len(lines[starts[0]].split()[0])
    inside = []
    fenced = False
    for line in lines[starts[0] + 1:]:
        fenced ^= line.lstrip().startswith("```")
        if not fenced and re.match(r"#{1,%d} " % level, line):
            break
        inside.append(line)
    return "\n".join(inside)


class Place:
    """An empty directory to paste in, with GOSSIP first on PATH, and the words before bash."""

    def __init__(self, command):
        self.directory = tempfile.TemporaryDirectory(prefix="gossip-")
        self.path = Path(self.directory.name)
        self.environment = {
            "HOME": str(self.path), "TMPDIR": str(self.path), "LC_ALL": "C.UTF-8", "TZ": "UTC",
            "TERM": "xterm", "PS1": "> ",
            "PATH": f"{Path(command).resolve().parent}:{os.environ['PATH']}"}
        self.environment.update({name: value for name, value in os.environ.items()
                                 if name.endswith("SAN_OPTIONS")})
        self.words = own_network()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        # Whatever has gone wrong, no node of this place stays.
        for name in self.path.rglob("api.sock"):
            subprocess.run(["gossip", "stop", "--dir", name.parent], env=self.environment,
                           capture_output=True, check=False)
        self.directory.cleanup()


def paste_as_script(text, command):
    """What it prints; None where it does not end."""
    with Place(command) as place:
        (place.path / "script").write_text(text, encoding="utf-8")
        process = subprocess.Popen([*place.words, "bash", "-euo", "pipefail", "script"],
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, cwd=place.path, env=place.environment,
                                   start_new_session=True)
        try:
            output, _ = process.communicate(timeout=SECONDS)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            process.communicate()
            return None
        # The shell has a word of its own about a job that was killed, if it hears of it early.
        return re.sub(r"(?m)^script: line \d+: +\d+ Killed .*\n", "", output.decode(errors="replace"))


def paste_into_terminal(text, command, bracketed):
    """The same, as a person sees it: with what was typed, and with the words of the shell."""
    with Place(command) as place:
        process, terminal = pty.fork()
        if process == 0:
            os.chdir(place.path)
            words = [*place.words, "bash", "--norc", "--noprofile", "-i"]
            os.execvpe(words[0], words, place.environment)
        output = b""
        sent = False
        end = time.monotonic() + SECONDS
        while time.monotonic() < end:
            if not select.select([terminal], [], [], 1)[0]:
                continue
            try:
                output += os.read(terminal, 65536)
            except OSError:  # The shell has ended.
                break
            if not sent and b"> " in output:
                sent = True
                typed = text.encode()
                if bracketed:
                    typed = b"\x1b[200~" + typed + b"\x1b[201~\n"
                os.write(terminal, typed + b"exit\n")
        else:
            os.killpg(process, signal.SIGKILL)
            output = None
        os.close(terminal)
        os.waitpid(process, 0)
        if output is None:
            return None
        return re.sub(r"\x1b\[[?0-9;]*[a-zA-Z]|\r", "", output.decode(errors="replace"))


def has_in_order(shown, printed):
    """Whether all lines that are shown stand among those printed, in their order."""
    pattern = ".*?".join("^" + "[^\n]*".join(map(re.escape, line.split("…"))) + "$"
                         for line in shown if line.strip() not in ("", "…"))
    return re.search(pattern, printed, re.MULTILINE | re.DOTALL) is not None


def paste(heading, document, command):
    try:
        steps = read_steps(section(Path(document).read_text(encoding="utf-8"), heading))
    except Mistake as mistake:
        sys.exit(f"{document}: {mistake}")
    text = "".join(step.command + "\n" for step in steps)
    shown = [line for step in steps for line in step.shown]
    kinds = {
        "as a script": (lambda: paste_as_script(text, command),
                        lambda printed: matches(shown, printed.splitlines())),
        "typed": (lambda: paste_into_terminal(text, command, False),
                  lambda printed: has_in_order(shown, printed)),
        "pasted": (lambda: paste_into_terminal(text, command, True),
                   lambda printed: has_in_order(shown, printed)),
    }
    for count in range(PASTES):
        for kind, (run, is_good) in kinds.items():
            printed = run()
            if printed is None:
                sys.exit(f"{document}: {heading}, {kind}, does not end in {SECONDS} s")
            if not is_good(printed):
                sys.exit("\n".join([f"{document}: {heading}, {kind}, time {count + 1}, is shown to "
                                    "print", *("    " + line for line in shown), "and prints",
                                    *("    " + line for line in printed.splitlines())]))
    print(f"{document}: {heading}: run {PASTES} times as a script, typed and pasted")


def shown_after(text, wanted):
    """The text block that follows the command, as (line number, lines)."""
    last = None
    for first, language, lines in fenced_blocks(text):
        if language in SHELL_LANGUAGES:
            commands = [line.split("#")[0].strip() for line in lines]
            last = [command for command in commands if command][-1]
        elif language == "text" and last == wanted:
            return first, lines
        else:
            last = None
    raise Mistake(f"no text block follows `{wanted}`")


def compare(wanted, document):
    try:
        first, shown = shown_after(Path(document).read_text(encoding="utf-8"), wanted)
    except Mistake as mistake:
        sys.exit(f"{document}: {mistake}")
    printed = sys.stdin.read().splitlines()
    if not matches(shown, printed):
        sys.exit("\n".join([f"{document}: line {first}: `{wanted}` is shown to print",
                            *("    " + line for line in shown), "and prints",
                            *("    " + line for line in printed)]))
    print(f"{document}: what `{wanted}` prints is what is shown")


def main():
    if len(sys.argv) == 4 and sys.argv[1] == "--after":
        compare(sys.argv[2], sys.argv[3])
        return
    if len(sys.argv) == 5 and sys.argv[1] == "--paste":
        paste(*sys.argv[2:])
        return
    if len(sys.argv) != 3:
        sys.exit("usage: readme.py DOCUMENT GOSSIP, readme.py --paste HEADING DOCUMENT GOSSIP, or "
                 "readme.py --after COMMAND DOCUMENT")
    try:
        steps = read_steps(Path(sys.argv[1]).read_text(encoding="utf-8"))
    except Mistake as mistake:
        sys.exit(f"{sys.argv[1]}: {mistake}")
    found = list(faults(steps, run_session(steps, sys.argv[2])))
    for fault in found:
        print(f"{sys.argv[1]}: {fault}")
    print(f"{len(steps)} commands run, {len(found)} faults")
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
