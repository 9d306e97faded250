#!/usr/bin/env python3
"""The command as a process: what it prints, where, and the code it exits with.

usage: cli.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import sqlite3
import stat
import subprocess
import sys
import threading
import time
import unittest
import unittest.mock

from fixture import (CONFIGURATION, DAMAGED, GOSSIP, INPUT_OUTPUT, LOCKED, NO, NO_NODE, OK, PATIENCE,
                     PERMISSION, USAGE, VERBS, CommandFixture, Result, environment, gossip, wait_until)


class CommandTest(CommandFixture):
    # ---- Help and usage. ----

    def test_help(self):
        result = gossip("help")
        self.check(result, OK)
        for verb in VERBS:
            self.assertRegex(result.out.decode(), r"(?m)^  %s " % verb)
        for word in "--help", "-help", "-h":
            self.check(gossip(word), OK, out=result.out)
        self.check(gossip("--version"), OK)
        self.assertRegex(gossip("--version").out.decode(), r"^gossip \d+\.\d+\.\d+\n$")
        for verb in VERBS:
            own = gossip(verb, "--help")
            self.check(own, OK)
            self.assertIn(b"usage: gossip %s " % verb.encode(), own.out)
            self.assertIn(b"\nExamples:\n  gossip ", own.out)
            self.check(gossip("help", verb), OK, out=own.out)

    def test_usage(self):
        where = ["--dir", self.root]
        cases = [
            ([], "gossip help"),
            (["fly"], 'no verb "fly"'),
            (["--dir", "x", "clock"], "verbs come first"),
            (["help", "fly"], 'no verb "fly"'),
            (["\x1b[2J"], 'no verb "\\x1b[2J"'),
            (["clock", "--dir", ""], "empty"),
            (["clock", "--dir"], "--dir needs a value"),
            (["clock", "--fly", *where], "--fly"),
            (["clock", "-x", *where], "-x"),
            (["clock", *where, "more"], 'too many arguments, from "more" on'),
            (["relation", *where, "n1:1"], "an argument is missing"),
            (["relation", *where, "n1:1", "n1:2", "n1:3"], "too many"),
            (["proof", *where], "an argument is missing"),
            (["proof", *where, "show"], "say list, show ID or check FILE"),
            (["proof", *where, "list", "more"], "say list, show ID or check FILE"),
            (["proof", "check", "/dev/null"], "--cluster KEY"),
            (["proof", "check", "/dev/null", "--cluster", "12"], "64 digits"),
            (["proof", "check", "/dev/null", "--cluster", "G" * 64], "64 digits"),
            (["import", *where], "an argument is missing"),
            (["import", "/dev/null"], "GOSSIP_DIR"),
            (["import", "--check", "/dev/null", "--cluster", "x"], "64 digits"),
            (["publish", *where], "an argument is missing"),
            (["publish", *where, "two", "words"], "too many"),
            (["publish", *where, "-5"], "-5"),
            (["init", *where, "--name", ""], "1 to 32"),
            (["init", *where, "--name", "a b"], "1 to 32"),
            (["init", *where, "--name", "a" * 33], "1 to 32"),
            (["node", *where, "--listen", "127.0.0.1:0", "--period", "9"], "10ms to 1min"),
            (["node", *where, "--listen", "127.0.0.1:0", "--period", "1e9"], "10ms to 1min"),
            (["node", *where, "--listen", "127.0.0.1:0", "--period", "4294967396"], "10ms to 1min"),
            (["node", *where, "--listen", "127.0.0.1:0", "--period", ""], "10ms to 1min"),
            (["node", *where, "--listen", "127.0.0.1:0", "--fanout", "4"], "1 to 3"),
            (["node", *where, "--listen", "127.0.0.1:0", "--payload-max", "0"], "1B to 1MB"),
            (["node", *where, "--listen", "127.0.0.1:0", "--alone-after", "0"], "1ms to 1h"),
            (["node", *where, "--listen", "127.0.0.1:0", "--alone-after", "61m"], "1ms to 1h"),
            (["node", *where, "--listen", "127.0.0.1:0", "--alone-after", "soon"], '"soon"'),
            (["node", *where, "--listen", "127.0.0.1:0", "--alone-after", "1,5s"], '"1,5s"'),
            (["node", *where, "--listen", "127.0.0.1:0", "--alone-after", ""], "500ms, 10s"),
            (["node", *where, "--listen", "127.0.0.1:0", "--alone-after", "9" * 30 + "ms"], "1h"),
            (["node", *where, "--listen", "127.0.0.1:0", "--budget", "events"], '"events"'),
            (["node", *where, "--listen", "127.0.0.1:0", "--budget", "events=0"], "from 1"),
            (["node", *where, "--listen", "127.0.0.1:0", "--budget", "events=1k"], "from 1"),
            (["node", *where, "--listen", "127.0.0.1:0", "--budget", "event=1"], "NAME is events"),
            (["node", *where, "--listen", "127.0.0.1:0", "--budget", "epochs=" + "9" * 19], "from 1"),
            (["node", *where, "--listen", "127.0.0.1:0", "--choice", "best"], "round-robin"),
            (["node", *where, "--listen", "127.0.0.1:0", "--choice", "\x1b"], "\\x1b"),
        ]
        for arguments, part in cases:
            with self.subTest(arguments=arguments):
                self.check(gossip(*arguments), USAGE, out=b"", err=part)
        self.assertEqual(os.listdir(self.root), [])

    # ---- init. ----

    def test_init(self):
        directory = self.path("n1")
        result = gossip("init", "--dir", directory, "--name", "n1", "--json")
        self.check(result, OK)
        made = json.loads(result.out)
        self.assertEqual(made["node"], "n1")
        self.assertEqual(made["dir"], directory)
        self.assertEqual(made["cluster_key"], os.path.join(directory, "cluster.key"))
        self.assertRegex(made["cluster"], r"^[0-9a-f]{64}$")
        self.assertEqual(stat.S_IMODE(os.stat(directory).st_mode), 0o700)
        for name in "node.key", "cluster.key", "store.db":
            self.assertEqual(stat.S_IMODE(os.stat(os.path.join(directory, name)).st_mode), 0o600)
        second = gossip("init", "--dir", self.path("n2"), "--name", "n2", "--json", "--cluster",
                        made["cluster_key"])
        self.check(second, OK)
        self.assertEqual(json.loads(second.out)["cluster"], made["cluster"])
        self.assertIsNone(json.loads(second.out)["cluster_key"])
        self.assertFalse(os.path.exists(self.path("n2/cluster.key")))

    def test_init_again(self):
        directory = self.init()
        before = self.tree(directory)
        self.check(gossip("init", "--dir", directory, "--name", "n9"), NO,
                   err=["there is a node in", directory])
        self.assertEqual(self.tree(directory), before)
        for name in "node.key", "store.db", "cluster.key":
            part = self.path("with-" + name)
            os.mkdir(part)
            with open(os.path.join(part, name), "w", encoding="ascii") as file:
                file.write("mine")
            self.check(gossip("init", "--dir", part, "--name", "n9"), NO,
                       err=[name, "not a complete node"])
            self.assertEqual(self.tree(part), {name: b"mine"})

    def test_init_refusals(self):
        self.check(gossip("init", "--dir", self.path("a/b"), "--name", "n1"), CONFIGURATION,
                   err=[self.path("a/b"), "No such file"])
        with open(self.path("file"), "w", encoding="ascii") as file:
            file.write("not a key\n")
        self.check(gossip("init", "--dir", self.path("file"), "--name", "n1"), CONFIGURATION,
                   err=self.path("file"))
        os.chmod(self.path("file"), 0o600)
        for cluster, code, part in [
                (self.path("none"), CONFIGURATION, "No such file"),
                (self.path("file"), CONFIGURATION, "line 1"),
                (self.root, CONFIGURATION, "is not a file"),
                ("/dev/null", CONFIGURATION, "is not a file"),
        ]:
            self.check(gossip("init", "--dir", self.path("n1"), "--name", "n1", "--cluster",
                              cluster), code, err=[cluster, part])
            self.assertFalse(os.path.exists(self.path("n1")))
        os.chmod(self.path("file"), 0o640)
        self.check(gossip("init", "--dir", self.path("n1"), "--name", "n1", "--cluster",
                          self.path("file")), PERMISSION, err=["0640", "chmod 600"])
        # A node's key is no cluster's.
        directory = self.init("n2")
        self.check(gossip("init", "--dir", self.path("n1"), "--name", "n1", "--cluster",
                          os.path.join(directory, "node.key")), CONFIGURATION, err="cluster")

    # ---- What a node refuses to start on. ----

    def test_directory_in_use(self):
        directory = self.init()
        node = self.start(directory)
        holder = str(node.process.pid)
        begin = time.monotonic()
        self.check(gossip("node", "--dir", directory, "--listen", "127.0.0.1:0"), LOCKED,
                   err=[directory, holder])
        self.assertLess(time.monotonic() - begin, PATIENCE / 4)
        self.check(gossip("verify", "--dir", directory), LOCKED, err=[directory, holder])
        # The first is not disturbed.
        self.check(gossip("publish", "--dir", directory, "x"), OK, out=b"n1:1\n")

    def test_wide_key(self):
        directory = self.init()
        for mode in 0o640, 0o604, 0o620, 0o666:
            os.chmod(os.path.join(directory, "node.key"), mode)
            self.refuse_node(directory, PERMISSION, ["node.key", "%04o" % mode, "chmod 600"])
        for verb in ["clock"], ["log"], ["verify"], ["relation", "n1:1", "n1:2"]:
            self.check(gossip(*verb, "--dir", directory), PERMISSION, err=["chmod 600", "move the node's directory"])

    def test_advice_for_a_key_on_a_disk_without_modes_works(self):
        key = os.path.join(self.init(), "cluster.key")
        os.chmod(key, 0o755)
        init = ["init", "--dir", self.path("n2"), "--name", "n2", "--cluster"]
        self.check(gossip(*init, key), PERMISSION, err="from cat, as `--cluster -`")
        redirected = gossip("-c", '"$@" <"$0"', key, GOSSIP, *init, "-", command="sh")
        self.check(redirected, PERMISSION, err=["`chmod 600 FILE`", "from cat"])
        self.check(gossip("-c", 'cat "$0" | "$@"', key, GOSSIP, *init, "-", command="sh"), OK)

    def test_missing_parts(self):
        directory = self.init()
        os.rename(os.path.join(directory, "node.key"), self.path("key"))
        self.refuse_node(directory, CONFIGURATION, ["no node.key", directory])
        self.check(gossip("clock", "--dir", directory), CONFIGURATION, err="no node.key")
        os.rename(self.path("key"), os.path.join(directory, "node.key"))
        os.rename(os.path.join(directory, "store.db"), self.path("store"))
        self.refuse_node(directory, CONFIGURATION, ["no store.db", directory])
        self.check(gossip("verify", "--dir", directory), CONFIGURATION, err="no store.db")
        self.assertFalse(os.path.exists(os.path.join(directory, "store.db")))
        os.mkdir(self.path("empty"))
        self.refuse_node(self.path("empty"), CONFIGURATION, "gossip init")
        for verb in "node --listen 127.0.0.1:0", "clock", "log", "verify":
            self.check(gossip(*verb.split(), "--dir", self.path("none")), CONFIGURATION,
                       err=["there is no directory", self.path("none"), "gossip init"])

    def test_damaged_key(self):
        directory = self.init()
        path = os.path.join(directory, "node.key")
        with open(path, "rb") as file:
            whole = file.read()
        for damaged in b"", b"\0" * 100, whole[:len(whole) // 2], whole + b"more\n", b"x" * 5000:
            with open(path, "wb") as file:
                file.write(damaged)
            self.refuse_node(directory, CONFIGURATION, path)
        os.unlink(path)
        os.mkdir(path)
        self.check(gossip("node", "--dir", directory, "--listen", "127.0.0.1:0"), CONFIGURATION,
                   err=[path, "is not a file"])

    def test_foreign_database(self):
        directory = self.init()
        other = self.init("n2")
        os.rename(os.path.join(other, "store.db"), os.path.join(directory, "store.db"))
        result = gossip("node", "--dir", directory, "--listen", "127.0.0.1:0")
        self.check(result, CONFIGURATION, err=["store.db", directory])
        with open(os.path.join(directory, "store.db"), "wb") as file:
            file.write(b"This is no database at all. " * 200)
        result = gossip("node", "--dir", directory, "--listen", "127.0.0.1:0")
        self.assertIn(result.code, (DAMAGED, CONFIGURATION), result)
        self.check(result, result.code, err="store.db")
        with open(os.path.join(directory, "store.db"), "rb") as file:
            self.assertEqual(file.read(), b"This is no database at all. " * 200)

    def test_addresses(self):
        directory = self.init()
        taken = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.addCleanup(taken.close)
        taken.bind(("127.0.0.1", 0))
        port = "127.0.0.1:%d" % taken.getsockname()[1]
        self.refuse_addresses(directory, port, [], port)
        late = gossip("node", "--dir", directory, "--listen", "nowhere.invalid:7001")
        self.assertEqual((late.code, late.out), (75, b""))
        # The second is right where no resolver answers.
        self.assertRegex(late.err, '"nowhere.invalid" has no address|no answer for the name "nowhere.invalid"')
        self.refuse_addresses(directory, "127.0.0.1", [], ["127.0.0.1", "port is missing"])
        self.refuse_addresses(directory, "7002", [], "write :7002 for all addresses")
        self.refuse_addresses(directory, "127.0.0.1:0", ["--join", "7002"], ['"7002"', "a colon before the port"])
        self.refuse_addresses(directory, "127.0.0.1:99999", [], "99999")
        self.refuse_addresses(directory, "127.0.0.1:0", ["--join", "nowhere.invalid:0"], "port 0")
        self.refuse_addresses(directory, "[::1]:0", ["--join", "127.0.0.1:7001"], "IPv6")
        self.refuse_addresses(directory, "127.0.0.1:0", ["--join", "127.0.0.1:"], "127.0.0.1")

    def refuse_addresses(self, directory, listen, arguments, part):
        # What SQLite's files hold may change by being opened; the node itself must not have moved.
        self.check(gossip("node", "--dir", directory, "--listen", listen, *arguments),
                   CONFIGURATION, out=b"", err=part)
        self.check(gossip("clock", "--dir", directory), OK, out=b"{}\n")

    def test_socket_that_is_none(self):
        directory = self.init()
        with open(os.path.join(directory, "api.sock"), "w", encoding="ascii") as file:
            file.write("mine")
        self.check(gossip("node", "--dir", directory, "--listen", "127.0.0.1:0"), CONFIGURATION,
                   err=["api.sock", "is no socket"])
        self.assertEqual(self.tree(directory)["api.sock"], b"mine")

    # ---- Without a node. ----

    def test_no_node(self):
        directory = self.init()
        for where in directory, self.path("none"):
            for verb in ["publish", "x"], ["publish", "-"], ["peers"], ["status"], ["stop"]:
                self.check(gossip(*verb, "--dir", where, stdin=b"x"), NO_NODE, out=b"",
                           err=[where, "gossip"])
        # Nor where a socket has stayed behind.
        self.start(directory).end(signal.SIGKILL)
        self.assertTrue(os.path.exists(os.path.join(directory, "api.sock")))
        self.check(gossip("publish", "x", "--dir", directory), NO_NODE, err=["no node is running", "its usual options"])
        node = self.start(directory)
        self.check(gossip("publish", "x", "--dir", directory), OK, out=b"n1:1\n")
        node.end()
        self.assertFalse(os.path.exists(os.path.join(directory, "api.sock")))

    def test_stopped_node(self):
        directory = self.init()
        node = self.start(directory)
        for text in "one", "two":
            self.check(gossip("publish", "--dir", directory, text), OK)
        running = [gossip(*verb.split(), "--dir", directory)
                   for verb in ("log", "log --json", "clock", "clock --json", "relation n1:1 n1:2")]
        node.end()
        stopped = [gossip(*verb.split(), "--dir", directory)
                   for verb in ("log", "log --json", "clock", "clock --json", "relation n1:1 n1:2")]
        for before, after in zip(running, stopped):
            self.check(before, OK)
            self.check(after, OK, out=before.out)
        self.check(gossip("verify", "--dir", directory), OK,
                   out=b"2 events checked, 0 faults found\n")
        self.check(gossip("verify", "--dir", directory, "--json"), OK,
                   out=b'{"events":2,"faults":0,"forks":0}\n')

    def test_verify_damaged(self):
        """One byte of one event is another: verify finds it, and says so by its code."""
        directory = self.init()
        node = self.start(directory)
        for text in "one", "two", "three":
            self.check(gossip("publish", "--dir", directory, text), OK)
        node.end()
        with contextlib.closing(sqlite3.connect(os.path.join(directory, "store.db"))) as store:
            (body,) = store.execute("SELECT body FROM events WHERE seq = 2").fetchone()
            self.assertTrue(body.endswith(b"two"))
            store.execute("UPDATE events SET body = ? WHERE seq = 2", (body[:-3] + b"TWO",))
            store.commit()
        result = gossip("verify", "--dir", directory)
        self.check(result, DAMAGED, err=["is damaged", "gossip recover --dir " + directory])
        lines = result.out.decode("ascii").splitlines()
        self.assertTrue(lines[:-1], result)
        for line in lines[:-1]:
            self.assertTrue(line.startswith("fault: "), result)
        self.assertRegex(lines[-1], r"^\d+ events? checked, %d faults? found$" % (len(lines) - 1))
        lines = gossip("verify", "--dir", directory, "--json").out.splitlines()
        self.assertTrue(all("fault" in json.loads(line) for line in lines[:-1]))
        self.assertEqual(json.loads(lines[-1])["faults"], len(lines) - 1)

    def test_flipped_event(self):
        """One bit of an event at rest is another: it is shown to nobody and sent nowhere, by no verb."""
        first = self.init("n1")
        node = self.start(first)
        for text in "one", "two", "three":
            self.check(gossip("publish", "--dir", first, text), OK)
        node.end()
        path = os.path.join(first, "store.db")
        with open(path, "rb") as file:
            data = file.read()
        self.assertEqual(data.count(b"two"), 1)
        with open(path, "wb") as file:
            file.write(data.replace(b"two", b"twn"))
        result = gossip("log", "--dir", first)
        self.check(result, DAMAGED, err="gossip verify")
        self.assertEqual([line.split()[-1] for line in result.out.splitlines()], [b"one"])
        result = gossip("verify", "--dir", first)
        self.check(result, DAMAGED, err=["gossip recover --dir " + first])
        self.assertIn(b"fault: n1:2: its bytes do not give its hash\n", result.out)
        archive = self.path("archive")
        self.check(gossip("export", "--dir", first, archive), DAMAGED)
        self.assertFalse(os.path.exists(archive))
        copy = self.path("copy.db")
        self.check(gossip("backup", "--dir", first, copy), DAMAGED,
                   err=["event 2", "is not as it was written", "gossip verify"])
        self.assertFalse(os.path.exists(copy))
        # A running node finds it when somebody asks for it, and ends with all that is to be said.
        second = self.init("n2", cluster=os.path.join(first, "cluster.key"))
        node = self.start(first)
        self.start(second, "--join", node.address)
        self.assertEqual(node.process.wait(PATIENCE), DAMAGED)
        node.wait_line("event 2 (author 0, seq 2) is not as it was written")
        self.assertNotIn(b"twn", gossip("log", "--dir", second).out)

    def test_verify_database(self):
        """What SQLite finds in its own pages is told too: here one that belongs to nothing."""
        directory = self.init()
        with contextlib.closing(sqlite3.connect(os.path.join(directory, "store.db"))) as store:
            store.execute("CREATE TABLE stray (x)")
            store.execute("PRAGMA writable_schema = ON")
            store.execute("DELETE FROM sqlite_schema WHERE name = 'stray'")
            store.commit()
        result = gossip("verify", "--dir", directory)
        self.check(result, DAMAGED, err="gossip recover")
        self.assertRegex(result.out.decode("ascii"), r"(?m)^fault: .*Page \d+ is never used")

    def test_verify_keys(self):
        """An event that its key does not lead to any more would be written again: verify finds it."""
        directory = self.init()
        node = self.start(directory)
        self.check(gossip("publish", "--dir", directory, "--once", "order-17", "x"), OK, out=b"n1:1\n")
        node.end()
        with contextlib.closing(sqlite3.connect(os.path.join(directory, "store.db"))) as store:
            self.assertEqual(store.execute("DELETE FROM onces").rowcount, 1)
            store.commit()
        result = gossip("verify", "--dir", directory)
        self.check(result, DAMAGED, err="gossip recover")
        self.assertEqual(result.out.decode("ascii").splitlines(), [
            "fault: n1:1: is not found by the key that it was published with",
            "1 event checked, 1 fault found"])
        self.check(gossip("recover", "--dir", directory), OK)
        self.check(gossip("verify", "--dir", directory), OK)
        self.start(directory, "--alone-after", "1ms")
        again = gossip("publish", "--dir", directory, "--once", "order-17", "--json", "x")
        self.assertTrue(json.loads(again.out)["repeated"])

    def test_verify_evidence(self):
        """A store that was set back is sound, but the next start opens an epoch: verify says so, and
        from what it is known, and says no more once that was done."""
        directory = self.written()
        store, side = (os.path.join(directory, name) for name in ("store.db", "store.db.side"))
        backup = self.path("backup.db")
        self.check(gossip("backup", "--dir", directory, backup), OK)

        def copy():
            shutil.copy(store, store + ".copy")
            os.rename(store + ".copy", store)

        def damage():
            with open(side, "r+b") as file:
                file.write(b"?")

        def restore():
            for name in os.listdir(directory):
                if name.startswith("store.db"):
                    os.unlink(os.path.join(directory, name))
            shutil.copy(backup, store)

        for change, parts in [(lambda: os.unlink(side), ["the side file is missing"]),
                              (damage, ["the side file is damaged"]),
                              (copy, ["copied, restored or moved"]),
                              (restore, ["`gossip backup`", "restored", "side file"])]:
            self.assertNotIn(b"note: ", gossip("verify", "--dir", directory).out)
            change()
            result = gossip("verify", "--dir", directory)
            self.check(result, OK)
            notes = result.out.decode("ascii").splitlines()[:-1]
            self.assertEqual(len(notes), len(parts), result)
            for note, part in zip(notes, parts):
                self.assertTrue(note.startswith("note: "), note)
                self.assertIn("the next start opens a new epoch", note)
                self.assertIn(part, note)
            told = gossip("verify", "--dir", directory, "--json")
            self.check(told, OK)
            self.assertEqual(["note: " + json.loads(line)["note"]
                              for line in told.out.splitlines()[:-1]], notes)
            node = self.start(directory, "--alone-after", "1ms")
            dot = gossip("publish", "--dir", directory, "x").out
            self.assertRegex(dot.decode(), r"^n1#[0-9a-f]{4,}:\d+\n$")
            node.end()

    def test_verify_modes(self):
        """Whoever may use the files could be the node: verify says which, and what repairs it."""
        directory = self.init()
        for name, mode, wide in [("store.db", 0o600, 0o644), ("cluster.key", 0o600, 0o640),
                                 ("store.db.lock", 0o600, 0o602), ("", 0o700, 0o770)]:
            path = os.path.join(directory, name) if name else directory
            os.chmod(path, wide)
            result = gossip("verify", "--dir", directory)
            self.check(result, DAMAGED, err="change the modes")
            self.assertEqual(result.out.decode("ascii").splitlines(), [
                "fault: %s can be used by others (mode %04o); `chmod %o %s` repairs it"
                % (path, wide, mode, path),
                "0 events checked, 1 fault found"])
            os.chmod(path, mode)
        os.chmod(directory, 0o755)  # To look at names does no harm.
        self.check(gossip("verify", "--dir", directory), OK)

    def test_files_and_start_do_not_collide(self):
        """Verbs that look into the files again and again keep no node from starting."""
        directory = self.init()
        results = []
        stop = threading.Event()

        def look():
            while not stop.is_set():
                results.append(gossip("clock", "--dir", directory))

        thread = threading.Thread(target=look)
        thread.start()
        try:
            for _ in range(3):
                self.start(directory).end()
        finally:
            stop.set()
            thread.join()
        for result in results:
            self.check(result, OK, out=b"{}\n")

    # ---- Where output goes. ----

    def fill_log(self, directory, count=200, size=20000):
        connection = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        connection.connect(os.path.join(directory, "api.sock"))
        answers = connection.makefile("rb")
        for _ in range(count):
            connection.sendall(b"POST /v1/events HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n"
                               % size + b"x" * size)
            length = 0
            self.assertIn(b" 200 ", answers.readline())
            for line in iter(answers.readline, b"\r\n"):
                if line.lower().startswith(b"content-length:"):
                    length = int(line.split(b":")[1])
            answers.read(length)
        answers.close()
        connection.close()

    def test_log_options(self):
        """The same on a running node, which goes on meanwhile, and on a stopped one."""
        directory = self.init()
        node = self.start(directory)
        self.fill_log(directory, count=1000, size=1)
        cases = [
            ((), range(1, 1001)),
            (("--limit", "3"), range(998, 1001)),
            (("--after", "n1:990"), range(991, 1001)),
            (("--before", "n1:4"), range(1, 4)),
            (("--before", "n1:900", "--after", "n1:500", "--limit", "2"), range(898, 900)),
            (("--concurrent-with", "n1:7"), ()),
            (("--author", "n1", "--author", "n1", "--limit", "1"), range(1000, 1001)),
            (("--since", "1h", "--limit", "1"), range(1000, 1001)),
            (("--since", "2100-01-01"), ()),
        ]
        refusals = [
            (("--since", "soon"), USAGE, '"soon"'),
            (("--limit", "0"), USAGE, "1 to 1000000"),
            (("--limit", "1", "--limit", "2"), USAGE, "--limit stands there twice"),
            (("--after", "n1:1001"), NO, "n1:1001 is not here"),
            (("--author", "n2"), NO, "no author is called n2"),
            (("--author", "n1,"), USAGE, "a name is missing"),
            (("--before", "n1"), USAGE, "is not the name of an event"),
            (("--contested", "--after", "n1:1"), USAGE, "have no relation to others"),
        ]
        for state in "running", "stopped":
            for options, expected in cases:
                with self.subTest(state=state, options=options):
                    result = gossip("log", "--dir", directory, "--json", *options)
                    self.check(result, OK)
                    self.assertEqual([json.loads(line)["seq"] for line in result.out.splitlines()],
                                     list(expected))
            for options, code, part in refusals:
                with self.subTest(state=state, options=options):
                    self.check(gossip("log", "--dir", directory, *options), code, out=b"", err=part)
            node.end()

    def test_stop_while_a_log_looks(self):
        """A log that has found nothing yet does not keep a node from ending."""
        directory = self.init()
        node = self.start(directory)
        self.fill_log(directory, count=2000, size=1)
        readers = [subprocess.Popen([GOSSIP, "log", "--dir", directory, "--limit", "1"],
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                    env=environment()) for _ in range(4)]
        self.assertEqual(node.end()[0], OK)
        for reader in readers:
            out, err = reader.communicate(timeout=PATIENCE)
            if reader.returncode == OK:
                self.assertIn(b"n1:2000 ", out)
            else:
                self.assertEqual(out, b"")
                self.assertTrue(err.startswith(b"gossip: "), err)

    def test_reader_that_has_had_enough(self):
        directory = self.init()
        node = self.start(directory)
        self.fill_log(directory)
        for form in [], ["--json"]:
            process = subprocess.Popen([GOSSIP, "log", "--dir", directory, *form],
                                       stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                       env=environment())
            self.assertIn(b"n1:1", process.stdout.readline())
            process.stdout.close()
            self.assertEqual(process.wait(PATIENCE), OK)
            self.assertEqual(process.stderr.read(), b"")
            process.stderr.close()
        # The log can be read again, by now or soon.
        wait_until(lambda: gossip("log", "--dir", directory).code == OK, "a second log")
        self.assertIsNone(node.process.poll())

    def test_full_output(self):
        directory = self.init()
        self.start(directory)
        self.check(gossip("publish", "--dir", directory, "x"), OK)
        for verb in ["log"], ["log", "--json"], ["clock"], ["status"]:
            with open("/dev/full", "wb") as full:
                done = subprocess.run([GOSSIP, *verb, "--dir", directory], stdout=full,
                                      stderr=subprocess.PIPE, timeout=PATIENCE,
                                      env=environment())
            self.check(Result(done.returncode, b"", done.stderr.decode()), INPUT_OUTPUT,
                       err="standard output")
        for verb in "help", "--version":
            with open("/dev/full", "wb") as full:
                done = subprocess.run([GOSSIP, verb], stdout=full, stderr=subprocess.PIPE,
                                      timeout=PATIENCE, env=environment())
            self.check(Result(done.returncode, b"", done.stderr.decode()), INPUT_OUTPUT,
                       err="standard output")

    def test_closed_output(self):
        directory = self.init()
        self.start(directory)
        done = subprocess.run(["sh", "-c", 'exec "$0" clock --dir "$1" >&-', GOSSIP, directory],
                              stderr=subprocess.PIPE, timeout=PATIENCE, env=environment())
        self.check(Result(done.returncode, b"", done.stderr.decode()), INPUT_OUTPUT,
                   err="standard output")

    def test_log_that_nobody_reads(self):
        """A node whose stderr is full, or closed, goes on."""
        for how in "full", "closed", "all closed":
            with self.subTest(how=how):
                directory = self.init(directory=self.path(how))
                reader, writer = os.pipe()
                if how == "full":
                    os.set_blocking(writer, False)
                    with contextlib.suppress(BlockingIOError):
                        while True:
                            os.write(writer, b"x" * 4096)
                    os.set_blocking(writer, True)
                close = {"full": "", "closed": "2>&-", "all closed": "<&- >&- 2>&-"}[how]
                process = subprocess.Popen(
                    ["sh", "-c", 'exec "$0" node --dir "$1" --listen 127.0.0.1:0 ' + close,
                     GOSSIP, directory], stderr=writer, env=environment())
                os.close(writer)
                try:
                    wait_until(lambda: gossip("publish", "--dir", directory, "x").code == OK,
                               "an event with stderr " + how)
                    self.check(gossip("stop", "--dir", directory), OK)
                    self.assertEqual(process.wait(PATIENCE), OK)
                    os.close(reader)
                    # Nothing of the log has gone into a file of the node.
                    self.check(gossip("verify", "--dir", directory), OK)
                    for name, data in self.tree(directory).items():
                        self.assertNotIn(b"event=ready", data, name)
                finally:
                    process.kill()
                    process.wait(PATIENCE)

    # ---- The socket. ----

    def test_long_directory(self):
        parent = self.root
        for _ in range(4):
            parent = os.path.join(parent, "d" * 60)
            os.mkdir(parent)
        directory = self.init(directory=os.path.join(parent, "n1"))
        self.assertGreater(len(directory), 200)
        self.start(directory)
        self.check(gossip("publish", "--dir", directory, "x"), OK, out=b"n1:1\n")
        self.check(gossip("clock", "--dir", directory), OK, out=b"{n1:1}\n")
        self.check(gossip("stop", "--dir", directory), OK)
        self.check(gossip("clock", "--dir", directory), OK, out=b"{n1:1}\n")

    def test_relative_directory(self):
        self.init()
        self.start(self.path("n1"))
        self.check(gossip("publish", "--dir", "n1", "x", cwd=self.root), OK, out=b"n1:1\n")

    def test_queue_for_requests(self):
        """Many may come at once, also while the node is busy: each waits for its turn."""
        directory = self.init()
        node = self.start(directory, "--http", "127.0.0.1:0")
        host, port = re.search(r" http=(\S+):(\d+)", node.lines[0]).groups()
        with open("/proc/sys/net/core/somaxconn", encoding="ascii") as file:
            count = min(400, int(file.read()))
        for family, address, path in ((socket.AF_UNIX, os.path.join(directory, "api.sock"), "v1/clock"),
                                      (socket.AF_INET, (host, int(port)), "readyz")):
            with contextlib.ExitStack() as stack, self.subTest(family=family):
                clients = [stack.enter_context(socket.socket(family)) for _ in range(count)]
                node.process.send_signal(signal.SIGSTOP)
                stack.callback(node.process.send_signal, signal.SIGCONT)
                for client in clients:
                    if family == socket.AF_UNIX:
                        client.setblocking(False)  # Then a full queue is an error.
                    else:
                        client.settimeout(0.9)  # Then it costs the second until the next SYN.
                    client.connect(address)
                node.process.send_signal(signal.SIGCONT)
                for client in clients:
                    client.settimeout(PATIENCE)
                    client.sendall(b"GET /%s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                                   % path.encode())
                for client in clients:
                    self.assertIn(b" 200 OK\r\n", client.recv(100))
        # So many fill the places of a socket for a moment, which is logged.
        self.assertEqual([line for line in node.lines if "level=warn" in line
                          and not re.search(r"event=share-full \S+ kind=connections ", line)], [])

    def test_without_libmicrohttpd(self):
        """Only a node needs it."""
        directory = self.init()
        open(self.path("libmicrohttpd.so.12"), "wb").close()
        broken = environment(LD_LIBRARY_PATH=self.path(""))
        self.check(gossip("clock", "--dir", directory, env=broken), OK, out=b"{}\n")
        self.check(gossip("node", "--dir", directory, "--listen", "127.0.0.1:0", env=broken),
                   CONFIGURATION, err="a node needs libmicrohttpd: ")

    def test_socket_mode(self):
        directory = self.init()
        self.start(directory)
        mode = os.stat(os.path.join(directory, "api.sock")).st_mode
        self.assertTrue(stat.S_ISSOCK(mode))
        self.assertEqual(stat.S_IMODE(mode), 0o600)
        self.assertFalse(os.path.exists(os.path.join(directory, "api.sock.new")))

    def serve(self, directory, answer):
        """Stands in for a node: answers the first request with these bytes, and hangs up."""
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        listener.bind(os.path.join(directory, "api.sock"))
        listener.listen(1)

        def run():
            connection = listener.accept()[0]
            connection.recv(65536)
            connection.sendall(answer)
            connection.close()
            listener.close()
            os.unlink(os.path.join(directory, "api.sock"))

        thread = threading.Thread(target=run)
        thread.start()
        return thread

    def test_files_answer_for_a_node_that_ends(self):
        directory = self.init()
        for answer in b"", b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n":
            with self.subTest(answer=answer):
                thread = self.serve(directory, answer)
                result = gossip("clock", "--dir", directory)
                thread.join()
                self.check(result, OK, out=b"{}\n")

    def test_stop_of_a_program_that_lives_on(self):
        directory = self.init()
        thread = self.serve(directory, b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        self.check(gossip("stop", "--dir", directory), OK)
        thread.join()

    def test_answers_that_are_none(self):
        directory = self.init()
        head = b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n"
        unknown = "the event may or may not be written"
        cases = [
            (["publish", "x"], b"", [unknown]),
            (["publish", "x"], b"SSH-2.0-OpenSSH_9.2\r\n", [unknown, "does not answer as a node"]),
            (["publish", "x"], head + b"n1:", [unknown, "in the middle"]),
            (["clock"], head + b"{}", ["in the middle", "not complete"]),
            (["log"], b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n",
             ["in the middle", "not complete"]),
            (["status"], b"HTTP/1.1 200 OK\r\n\r\nhello", ["does not answer as a node"]),
        ]
        for verb, answer, parts in cases:
            with self.subTest(verb=verb, answer=answer):
                thread = self.serve(directory, answer)
                self.check(gossip(*verb, "--dir", directory), INPUT_OUTPUT, err=parts)
                thread.join()
        body = b'{"error":"bad \\u001b[2J","hint":"do \\u00e9"}'
        thread = self.serve(directory, b"HTTP/1.1 500 Oh\r\nGossip-Exit: 65\r\n"
                                       b"Content-Length: %d\r\n\r\n" % len(body) + body)
        self.check(gossip("status", "--dir", directory), DAMAGED,
                   err="bad \\x1b[2J; do \\xc3\\xa9")
        thread.join()

    def test_killed_while_publishing(self):
        """What was acknowledged is there after kill -9, and at most what was cut besides."""
        directory = self.init()
        node = self.start(directory)
        acknowledged = []
        codes = []

        def publish():
            while True:
                result = gossip("publish", "--dir", directory, "x")
                codes.append((result.code, result.err))
                if result.code != OK:
                    return
                acknowledged.append(int(result.out.split(b":")[1]))

        threads = [threading.Thread(target=publish) for _ in range(4)]
        for thread in threads:
            thread.start()
        wait_until(lambda: len(acknowledged) >= 20, "twenty events")
        node.end(signal.SIGKILL)
        for thread in threads:
            thread.join()
        for code, error in codes:
            self.assertIn(code, (OK, INPUT_OUTPUT, NO_NODE), error)
            if code == INPUT_OUTPUT:
                self.assertIn("the event may or may not be written", error)
        self.assertEqual(sorted(set(acknowledged)), sorted(acknowledged))
        seqs = [json.loads(line)["seq"]
                for line in gossip("log", "--dir", directory, "--json").out.splitlines()]
        self.assertEqual(sorted(seqs), list(range(1, len(seqs) + 1)))
        self.assertLessEqual(set(acknowledged), set(seqs))
        self.assertLessEqual(len(seqs), len(acknowledged) + 4)
        self.start(directory)
        self.check(gossip("publish", "--dir", directory, "y"), OK,
                   out=b"n1:%d\n" % (len(seqs) + 1))

    # ---- The end. ----

    def test_service_manager_is_told(self):
        directory = self.init()
        for path in self.path("notify"), "@" + self.path("abstract"):
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
                manager.bind(re.sub("^@", "\0", path))
                manager.settimeout(PATIENCE)
                with unittest.mock.patch.dict(os.environ, NOTIFY_SOCKET=path):
                    node = self.start(directory)
                self.assertEqual(manager.recv(100), b"READY=1")
                self.assertEqual(node.end()[0], OK)
                self.assertEqual(manager.recv(100), b"STOPPING=1")
        with unittest.mock.patch.dict(os.environ, NOTIFY_SOCKET=self.path("none")):
            self.start(directory).wait_line("event=notify-failed")

    def test_signals(self):
        directory = self.init()
        for number in signal.SIGTERM, signal.SIGINT, signal.SIGHUP:
            node = self.start(directory)
            code, took = node.end(number)
            self.assertEqual(code, OK)
            self.assertLess(took, PATIENCE / 4)
            self.assertIn("event=stopped", node.lines[-1])
            self.assertFalse(os.path.exists(os.path.join(directory, "api.sock")))
        node = self.start(directory)
        node.process.send_signal(signal.SIGPIPE)
        node.process.send_signal(signal.SIGXFSZ)
        self.check(gossip("publish", "--dir", directory, "x"), OK)

    def test_stop(self):
        """When stop returns, the directory is free."""
        directory = self.init()
        for boot in range(3):
            self.start(directory)
            form = ["--json"] if boot == 0 else []
            self.check(gossip("stop", "--dir", directory, *form), OK,
                       out=b'{"stopping":true,"only_copies":0}\n' if form else b"stopping\n")
        self.check(gossip("verify", "--dir", directory), OK)

    def test_stop_with_a_slow_reader(self):
        directory = self.init()
        node = self.start(directory)
        self.fill_log(directory)
        reader = subprocess.Popen([GOSSIP, "log", "--dir", directory], stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE, env=environment())
        reader.stdout.readline()
        code, took = node.end()
        self.assertEqual(code, OK)
        self.assertLess(took, PATIENCE / 4)
        reader.stdout.read()
        self.assertEqual(reader.wait(PATIENCE), INPUT_OUTPUT)
        self.assertIn(b"not complete", reader.stderr.read())
        reader.stdout.close()
        reader.stderr.close()

    def test_ignored_signals(self):
        """What nohup, or a shell for its background jobs, has ignored does not end a node."""
        directory = self.init()
        for number in (signal.SIGHUP, signal.SIGINT):
            before = signal.signal(number, signal.SIG_IGN)
            node = self.start(directory)
            signal.signal(number, before)
            node.process.send_signal(number)
            self.check(gossip("publish", "--dir", directory, "still here"), OK)
            self.assertIsNone(node.process.poll())
            self.assertEqual(node.end()[0], OK)
            node = self.start(directory)
            self.assertEqual(node.end(number)[0], OK)

    def test_option_that_is_not_known(self):
        """It is named, also where several letters stand behind one dash."""
        for arguments in (["-xy"], ["--all", "-xy"], ["--dir", "D", "-x"], ["--dir", "D", "--jason"],
                          ["--json=1"]):
            for more in [], ["-z"]:
                self.check(gossip("log", *arguments, *more), USAGE,
                           err="the option %s is not known" % arguments[-1].partition("=")[0])
        for arguments in ["-json"], ["--dir", "D", "-json", "-all"]:
            self.check(gossip("log", *arguments), USAGE, err="-json is written with two dashes: --json")

    def test_dot_survives_restart(self):
        directory = self.init()
        for count in range(1, 4):
            node = self.start(directory)
            self.check(gossip("publish", "--dir", directory, "x"), OK, out=b"n1:%d\n" % count)
            node.end(signal.SIGKILL if count % 2 else signal.SIGTERM)
        boots = re.search(r" boot=(\d+)", node.lines[0]).group(1)
        self.assertEqual(int(boots), 3)
        self.check(gossip("clock", "--dir", directory), OK, out=b"{n1:3}\n")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *("CommandTest." + name for name in sys.argv[2:])])
