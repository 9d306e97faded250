#!/usr/bin/env python3
"""Types what a page says for two machines, in two network namespaces with their own homes.

usage: two_machines.py GOSSIP PAGE...

A block that begins with "# On office:" or "# On shop:" runs at that machine. LINE stands for the last
invitation. No command may fail, and one with the comment "# Prints: TEXT" prints that line.
"""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import readme

NAMESPACES = ["unshare", "--map-root-user", "--net"]


class Machine:
    def __init__(self, name, undo, enter=None):
        """enter is the command that leads into a machine that exists."""
        home = undo.enter_context(tempfile.TemporaryDirectory())
        variables = {key: value for key, value in os.environ.items() if key not in ("GOSSIP_DIR", "XDG_DATA_HOME")}
        variables.update(HOME=home, PATH=f"{Path(sys.argv[1]).resolve().parent}:{os.environ['PATH']}")
        self.shell = undo.enter_context(subprocess.Popen(
            [*(enter or ["unshare", "--net", "--uts"]), "bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, cwd=home, env=variables, start_new_session=True))
        undo.callback(os.killpg, self.shell.pid, signal.SIGKILL)
        if not enter:
            self.type(f"hostname {name} && ip link set lo up")

    def type(self, command):
        print(f"{command}\nprintf '\\nended with %d\\n' $?", file=self.shell.stdin, flush=True)
        lines = []
        while (line := self.shell.stdout.readline()) and not line.startswith("ended with "):
            lines.append(line.rstrip("\n"))
        assert line == "ended with 0\n", (command, lines, line)
        return lines


def connect(undo):
    machines = {name: Machine(name, undo) for name in ("office", "shop")}
    machines["office"].type(f"ip link add eth0 type veth peer name eth0 netns {machines['shop'].shell.pid}")
    for number, machine in enumerate(machines.values(), 1):
        machine.type(f"ip address add 192.0.2.{number}/24 dev eth0 && ip link set eth0 up")
    return machines


def follow(page, machines):
    invitation, checked = "", 0
    for _, _, block in readme.fenced_blocks(Path(page).read_text(encoding="utf-8")):
        place = readme.ON_MACHINE.match(block[0])
        for command in block[1:] if place else []:
            lines = machines[place[1]].type(command.replace("LINE", invitation))
            invitation = next((line for line in lines if re.match(r"gossip\d_", line)), invitation)
            if shown := command.partition("# Prints: ")[2]:
                assert readme.matches(["…", shown, "…"], lines), (command, lines)
                checked += 1
    assert checked > 0, f"{page} shows nothing on two machines"


def main():
    if "GOSSIP_TEST_INSIDE" not in os.environ:
        if not shutil.which("ip") or subprocess.run([*NAMESPACES, "true"], check=False).returncode != 0:
            print("skipped: this system does not let us make namespaces, or lacks ip")
            sys.exit(77)
        os.execvpe("unshare", [*NAMESPACES, sys.executable, *sys.argv], {**os.environ, "GOSSIP_TEST_INSIDE": "1"})
    for page in sys.argv[2:]:
        with contextlib.ExitStack() as undo:
            follow(page, connect(undo))


if __name__ == "__main__":
    main()
