#!/usr/bin/env python3
"""Configuration files, `node --check`, and how the command reads its words.

usage: cli_config.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import fcntl
import json
import os
import re
import resource
import shutil
import signal
import socket
import sqlite3
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import (CONFIGURATION, GOSSIP, LOCKED, OK, OWN_ADDRESS, PATIENCE, PERMISSION, USAGE, VERBS,
                     CommandFixture, environment, gossip, is_sanitized)

CLEAN = """# One node.
listen = 127.0.0.1:0
join = 127.0.0.1:9
join = 127.0.0.1:10
store-max = 10 MB
restorable = yes
"""


class ConfigTest(CommandFixture):
    def setUp(self):
        super().setUp()
        self.directory = self.init()

    def file(self, content, name="node.conf"):
        Path(self.path(name)).write_bytes(content if isinstance(content, bytes) else content.encode())
        return self.path(name)

    def try_check(self, *arguments, **keywords):
        return gossip("node", "--dir", self.directory, "--check", *arguments, **keywords)

    def given(self, *arguments):
        """(name, value, origin) of each setting that is not a default."""
        result = self.try_check(*arguments)
        self.check(result, OK)
        found = re.findall(r'(?m)^([\w-]+) = "?(.*?)"? +# (.*)$', result.out.decode())
        return [(name, value, origin.replace(self.root + "/", "")) for name, value, origin in found[1:]
                if origin != "default"]

    def test_node_runs_by_a_file(self):
        os.mkdir(self.path("read"))
        self.start(self.directory, "--config", self.file("store-max = 10MB\nreaders = read\nlisten = 192.0.2.1:1"))
        self.assertEqual(json.loads(gossip("status", "--dir", self.path("read"), "--json").out)["disk"]["limit"], 10**7)

    def test_the_later_wins(self):
        first = self.file(CLEAN + "keep = 30d\nbudget = events=5\nbudget = seals=6\nperiod = 2s\nfanout = 2\n")
        second = self.file("keep = 30d\nkeep = 1GB\nperiod =\nfanout = 3\n", "second.conf")
        self.assertEqual(
            self.given("--join=127.0.0.1:11", "--config", first, "--restorable=no", "--config", second,
                       "--budget", "events=7"),
            [("listen", "127.0.0.1:0", "node.conf, line 2"), ("join", "127.0.0.1:11", "command line"),
             ("fanout", "3", "second.conf, line 4"), ("restorable", "no", "command line"),
             ("keep", "30d", "second.conf, line 1"), ("keep", "1GB", "second.conf, line 2"),
             ("store-max", "10 MB", "node.conf, line 5"), ("budget", "events=5", "node.conf, line 8"),
             ("budget", "seals=6", "node.conf, line 9"), ("budget", "events=7", "command line")])
        self.assertRegex(self.try_check("--config", first, "--config", second).out, rb"\nperiod = 1s +# default\n")

    def test_directory_in_a_file(self):
        path = self.file(CLEAN + "dir = n1\n")
        self.check(gossip("node", "--config", path, "--check", env=environment(GOSSIP_DIR="/nowhere")), OK)
        self.check(gossip("node", "--config", path, "--check", "--dir", "/nowhere"), CONFIGURATION, err="/nowhere")

    def test_output_is_a_configuration_file(self):
        os.mkdir(self.path("a #b"))
        printed = self.try_check("--config", self.file(CLEAN), "--readers", self.path("a #b")).out
        again = gossip("node", "--check", "--config", "-", stdin=printed)
        self.check(again, OK)
        self.assertEqual(*(re.sub(rb" +# .*", b"", text) for text in (printed, again.out)))

    def test_files_as_people_save_them(self):
        clean = self.given("--config", self.file(CLEAN))
        for text in ["\ufeff" + CLEAN, CLEAN.replace("\n", "\r\n"), CLEAN.replace("\n", "\r"), CLEAN.rstrip(),
                     CLEAN.replace(" = ", "="), CLEAN.replace(" = ", "\t=\u00a0").replace("\n", "\u00a0\n  "),
                     CLEAN.replace("\n", " # = why\n"), re.sub("= (.*)", r'= "\1" #', CLEAN),
                     re.sub("= (.*)", r"= '\1'", CLEAN), CLEAN.replace("restorable = yes", "restorable")]:
            with self.subTest(text=text):
                self.assertEqual(self.given("--config", self.file(text)), clean)

    def test_faults_are_named(self):
        for line, parts in [("stor-max = 1GB", ['"stor-max"', "nearest is store-max"]),
                            ("STORE_MAX = 1GB", "nearest is store-max"), ("--keep = 1d", "nearest is keep"),
                            ("keep 30d", "expected name = value"), ("[node]", "expected name = value"),
                            ("keep", "expected name = value"), ("= 1", "no setting"),
                            ("config = other", "only for the command line"), ("check = yes", "only for the"),
                            ('keep = "30d', "quotes"), ('keep = "30d" 1GB', "quotes"), ("keep = \u201c30d\u201d", "quotes"),
                            ("fanout = 7", ["fanout", '"7"']), ("http-open = perhaps", "yes or no"),
                            ("x\x1b[2J = 1", "x\\x1b[2J")]:
            with self.subTest(line=line):
                result = self.try_check("--config", self.file(CLEAN + line), "--fanout", "1")
                self.check(result, CONFIGURATION, b"", parts)
                self.assertIn("node.conf, line 7: ", result.err)
        self.check(self.try_check("--config", self.file(CLEAN.encode("utf-16"))), CONFIGURATION, err="UTF-16")
        self.check(self.try_check("--config", self.file(CLEAN + "\0")), CONFIGURATION, err="not a text")
        self.check(self.try_check("--config", self.path("none")), CONFIGURATION, err="No such file")
        result = self.try_check("--config", self.file(CLEAN + "store-max = 20MB"))
        self.assertEqual((result.code, "10 MB is not used, but the later 20MB" in result.err), (OK, True))

    def test_endless_file(self):
        def limit():
            resource.setrlimit(resource.RLIMIT_CPU, (5, 5))
            if not is_sanitized():
                resource.setrlimit(resource.RLIMIT_AS, (1 << 28, 1 << 28))

        done = subprocess.run([GOSSIP, "node", "--config", "/dev/zero"], capture_output=True, timeout=PATIENCE,
                              preexec_fn=limit, check=False)
        self.assertEqual((done.returncode, b"64 KiB" in done.stderr), (CONFIGURATION, True))

    def snapshot(self):
        return {path: (path.stat().st_mtime_ns, path.stat().st_size) for path in Path(self.root).rglob("*")}

    def test_check_touches_nothing(self):
        os.mkdir(self.path("read"))
        arguments = "--config", self.file(CLEAN + "readers = read\nhttp = 127.0.0.1:0\n")
        for state in "new", "running", "killed":
            if state == "running":
                node = self.start(self.directory, "--readers", self.path("read"), listen=OWN_ADDRESS)
                node.process.send_signal(signal.SIGSTOP)  # Or it may write to its files itself.
                os.waitpid(node.process.pid, os.WUNTRACED)
                arguments += "--listen", node.address
            elif state == "killed":
                node.end(signal.SIGKILL)
            before = self.snapshot()
            result = self.try_check(*arguments)
            self.check(result, OK)
            self.assertEqual(b"It runs now" in result.out, state == "running")
            self.assertEqual(self.snapshot(), before)

    def assert_as_a_start(self, code, *arguments):
        arguments += () if "--listen" in arguments else ("--listen", "127.0.0.1:0")
        checked, started = self.try_check(*arguments), gossip("node", "--dir", self.directory, *arguments)
        self.check(checked, code)
        self.assertEqual((checked.code, checked.err), (started.code, started.err))
        self.assertNotIn(b"would start", checked.out)

    def test_check_fails_as_a_start_does(self):
        for kind, option in (socket.SOCK_DGRAM, "--listen"), (socket.SOCK_STREAM, "--http"):
            with socket.socket(socket.AF_INET, kind) as taken:
                taken.bind(("127.0.0.1", 0))
                if kind == socket.SOCK_STREAM:
                    taken.listen()
                self.assert_as_a_start(CONFIGURATION, option, "127.0.0.1:%d" % taken.getsockname()[1])
        self.assert_as_a_start(CONFIGURATION, "--join", "[::1]:9")
        self.assert_as_a_start(CONFIGURATION, "--writers", self.path("none"))
        self.assert_as_a_start(USAGE, "--http-open")
        os.mkdir(self.path("read"))
        for directory in self.directory, self.path("read"):
            Path(directory, "api.sock").touch()
            self.assert_as_a_start(CONFIGURATION, "--readers", self.path("read"))
            os.remove(os.path.join(directory, "api.sock"))
        store = os.path.join(self.directory, "store.db")
        with open(store + ".lock", "rb") as lock:  # As a program with libgossip does.
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assert_as_a_start(LOCKED)
        shutil.copy(os.path.join(self.init("n2"), "store.db"), store)
        self.assert_as_a_start(CONFIGURATION)
        with contextlib.closing(sqlite3.connect(store)) as database:
            database.execute("PRAGMA user_version = 99")
        self.assert_as_a_start(CONFIGURATION)
        os.chmod(os.path.join(self.directory, "node.key"), 0o644)
        self.assert_as_a_start(PERMISSION)

    def test_check_does_not_judge_an_inviter(self):
        """Its file stays for ever, but a node that has met another no longer reads it."""
        Path(self.directory, "inviter").write_text("[::1]:9\n", encoding="ascii")
        self.check(self.try_check("--listen", "127.0.0.1:0"), OK)

    def test_usage_names_every_option(self):
        for verb in VERBS:
            usage, _, rest = gossip(verb, "--help").out.decode().partition("\n\n")
            missing = set(re.findall(r"(?m)^  (--[\w-]+)", rest)) - set(re.findall(r"--[\w-]+", usage))
            self.assertEqual(set() if "[OPTION]" in usage else missing, set(), verb)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
