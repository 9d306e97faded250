#!/usr/bin/env python3
"""Starting nodes, publishing, reading and evicting, by the command.

usage: cli_events.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import base64
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import unittest

from fixture import (CONFIGURATION, DAMAGED, GOSSIP, NO, NO_NODE, OK, PATIENCE, PERMISSION, USAGE,
                     CommandFixture, Connection, environment, gossip, is_sanitized, wait_until)
from set_back import set_back


class CommandTest(CommandFixture):
    # ---- Starts. ----

    def test_publish_waits(self):
        """After a start the first event waits for what other nodes hold, and says so; --alone-after
        ends the wait."""
        first = self.init("n1")
        second = self.init("n2", cluster=os.path.join(first, "cluster.key"))
        n1 = self.start(first)
        n2 = self.start(second, "--join", n1.address)
        self.wait_writing(second)
        self.check(gossip("publish", "--dir", second, "one"), OK, out=b"n2:1\n")
        self.assertRegex(gossip("status", "--dir", second).out.decode(), r"(?m)^writing +yes$")
        wait_until(lambda: b"n2:1" in gossip("clock", "--dir", first).out, "n1 has n2:1")
        n1.end()
        n2.end()
        n2 = self.start(second, "--alone-after", "30s")
        start = json.loads(gossip("status", "--dir", second, "--json").out)["start"]
        self.assertTrue(0 < start.pop("left_ms") <= 30000)
        self.assertEqual(start, {"state": "asking", "evidence": [], "asked": 0, "answered": 0})
        self.assertRegex(gossip("status", "--dir", second).out.decode(),
                         r"(?m)^writing +not yet; asking: no other node has answered yet .* \d+ s ")
        with subprocess.Popen([GOSSIP, "publish", "--dir", second, "two"], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, env=environment()) as publish:
            said = publish.stderr.readline().decode()
            self.assertRegex(said, r"^gossip: the write waits, because the node has just started: .* goes on without an answer\n$")
            # Meanwhile all else goes on; and the first answer ends the wait.
            self.assertIn(b"one", gossip("log", "--dir", second).out)
            n1 = self.start(first, "--join", n2.address, "--alone-after", "1ms")
            self.check(gossip("publish", "--dir", first, "of n1"), OK, out=b"n1:1\n")
            out, err = publish.communicate(timeout=PATIENCE)
            self.assertEqual((publish.returncode, out, err), (OK, b"n2:2\n", b""))
        start = json.loads(gossip("status", "--dir", second, "--json").out)["start"]
        self.assertEqual((start["state"], start["evidence"], start["left_ms"]), ("ready", [], 0))
        # Alone, the wait ends by the clock. publish must have waited a second by then to say so.
        n1.end()
        n2.end()
        n2 = self.start(second, "--alone-after", "5s")
        result = gossip("publish", "--dir", second, "three")
        self.assertEqual((result.code, result.out), (OK, b"n2:3\n"), result)
        self.assertIn("the write waits, because the node has just started", result.err)

    def test_evidence_is_shown(self):
        """A store whose file was copied is told at once, and the next event opens an epoch."""
        directory = self.init()
        node = self.start(directory)
        self.check(gossip("publish", "--dir", directory, "one"), OK, out=b"n1:1\n")
        node.end()
        for name in "store.db", "store.db-wal":
            path = os.path.join(directory, name)
            if os.path.exists(path):
                shutil.copy(path, path + ".copy")
                os.rename(path + ".copy", path)
        node = self.start(directory, "--alone-after", "1ms")
        told = node.wait_line("event=store-set-back")
        self.assertIn(" evidence=moved", told)
        self.assertIn("if this is a copy of a node that runs elsewhere", told)
        status = json.loads(gossip("status", "--dir", directory, "--json").out)
        self.assertEqual(status["start"], {"state": "ready", "evidence": ["moved"], "asked": 0,
                                           "answered": 0, "left_ms": 0})
        self.assertRegex(gossip("status", "--dir", directory).out.decode(),
                         r"(?m)^evidence +the store was set back \(its file was copied, restored or "
                         r"moved\): the next event opens a new epoch$")
        result = gossip("publish", "--dir", directory, "two")
        self.check(result, OK)
        self.assertRegex(result.out.decode(), r"^n1#[0-9a-f]{4}:2\n$")
        node.wait_line("event=new-epoch")
        status = json.loads(gossip("status", "--dir", directory, "--json").out)
        self.assertEqual(status["start"]["evidence"], [])
        self.assertEqual([(epoch["have"], epoch["open"]) for epoch in status["epochs"]],
                         [(1, False), (2, True)])
        node.end()
        self.check(gossip("verify", "--dir", directory), OK)

    def test_names_outlive_an_epoch(self):
        """What publish has answered means the same event after a new epoch, wherever it is asked
        for; and what is answered then can be asked for too."""
        directory = self.init()
        where = "--dir", directory
        node = self.start(directory)
        self.check(gossip("publish", *where, "one"), OK, out=b"n1:1\n")
        self.check(gossip("publish", *where, "--json", "two"), OK, out=b'{"dot":"n1:2"}\n')
        node.end()
        store = os.path.join(directory, "store.db")
        shutil.copy(store, store + ".copy")
        os.rename(store + ".copy", store)
        node = self.start(directory, "--alone-after", "1ms")
        name, _, seq = gossip("publish", *where, "three").out.decode().strip().partition(":")
        self.assertRegex(name, "^n1#[0-9a-f]{4}$")
        self.assertEqual(seq, "2")

        clock = json.loads(gossip("clock", *where, "--json").out)
        self.assertEqual(clock, {"node": name, "clock": {"n1": 2, name: 2}})
        self.check(gossip("relation", *where, "--json", "n1:1", name + ":2"), OK,
                   out=b'{"a":"n1:1","b":"%s:2","relation":"before"}\n' % name.encode())
        self.assertEqual(self.dots("log", *where, "--after", "n1:1"), ["n1:2", name + ":2"])
        self.assertEqual(self.dots("log", *where, "--author", "n1"),
                         ["n1:1", "n1:2", name + ":2"])
        self.assertEqual(self.dots("log", *where, "--author", name, "--all"),
                         [name + ":1", name + ":2"])
        self.assertEqual(self.dots("watch", *where, "--after", "n1:1", "--count", "1"), ["n1:2"])
        for author, count in ("n1", 4), (name, 2):
            archive = self.path("archive-%d" % count)
            self.check(gossip("export", *where, "--author", author, archive), OK)
            told = gossip("import", "--check", archive, "--json")
            self.check(told, OK)
            self.assertEqual(json.loads(told.out)["events"], count)
        with contextlib.closing(Connection(directory)) as connection:
            connection.request("GET", "/v1/log?after=n1:1&limit=1")
            self.assertEqual(json.loads(connection.getresponse().read())["dot"], name + ":2")
            connection.request("GET", "/v1/clock?full=1")
            full = json.loads(connection.getresponse().read())
            for path in "/v1/events?full=1", "/v1/events?full=1&lines=1":
                connection.request("POST", path, body=b"x")
                self.assertEqual(json.loads(connection.getresponse().read())["dot"].split(":")[0],
                                 full["node"])
        # As earlier versions wrote the first epoch.
        (first,) = [author for author, count in full["clock"].items() if author != full["node"]]
        self.check(gossip("relation", *where, first[:len("n1#ab12")] + ":1", "n1:1"), OK,
                   out=b"n1:1 equal n1:1: they are the same event\n")
        node.end()

    def dots(self, verb, *arguments):
        result = gossip(verb, *arguments, "--json")
        self.check(result, OK)
        return [json.loads(line)["dot"] for line in result.out.splitlines()]

    def test_double(self):
        """Whoever meets its double says who it is, and nothing of a store that is in order."""
        directory = self.init()
        node = self.start(directory)
        self.check(gossip("publish", "--dir", directory, "one"), OK, out=b"n1:1\n")
        node.end()
        copy = self.path("copy")
        shutil.copytree(directory, copy)
        original = self.start(directory)
        double = self.start(copy, "--join", original.address)
        wait_until(lambda: original.ended or double.ended, "one of the two has stopped")
        ended = double if double.ended else original
        self.assertEqual(ended.end()[0], CONFIGURATION)
        self.assertIn(" dot=n1:1", ended.wait_line("event=cloned"))
        self.assertNotIn(" store=", ended.wait_line("event=failed"))

    def test_budgets(self):
        """A burst above a budget is told with the name of its author, and arrives in the end."""
        one = self.init("n1")
        two = self.init("n2", cluster=os.path.join(one, "cluster.key"))
        first = self.start(one)
        second = self.start(two, "--join", first.address, "--budget", "events=600", "--budget", "epochs=7")
        self.check(gossip("wait", "--dir", two, "in-step"), OK)
        self.check(gossip("publish", "--dir", one, "--lines", stdin=b"x\n" * 6100), OK)
        self.assertIn(" budget=events", second.wait_line("event=budget node=n1 "))
        status = json.loads(gossip("status", "--dir", two, "--json").out)["budgets"]
        self.assertEqual(status["events"]["limit"], 600)
        self.assertGreater(status["events"]["above"], 0)
        self.assertEqual(status["epochs"], {"limit": 7, "above": 0, "members": 0})
        self.assertIn(b"events, 600 for each member", gossip("status", "--dir", two).out)
        token = gossip("clock", "--dir", one, "--token").out.strip()
        self.check(gossip("wait", "--dir", two, "--timeout", "10m", "clock", token), OK)

    def test_status_exit_code(self):
        """0 where all is well; 1 with the reasons, one a line, where it is not."""
        first = self.init("n1")
        second = self.init("n2", cluster=os.path.join(first, "cluster.key"))
        where = ["status", "--dir", first, "--exit-code"]

        def judge():
            result = gossip(*where, "--json")
            json.loads(result.out)
            return (result.code,
                    [re.match(r"gossip: ([a-z-]+): .+$", line)[1]
                     for line in result.err.splitlines()])

        self.check(gossip(*where), NO_NODE, out=b"")
        one = self.start(first)
        self.assertEqual(judge(), (OK, []))
        two = self.start(second, "--join", one.address)
        wait_until(lambda: gossip("peers", "--dir", first, "--json").out.count(b"alive"), "n2")
        self.assertEqual(judge(), (OK, []))
        two.end(signal.SIGKILL)
        wait_until(lambda: judge() == (NO, ["alone"]), "n1 is alone")
        one.end()
        # A store that was copied, and nobody there to ask.
        for name in "store.db", "store.db-wal":
            path = os.path.join(first, name)
            if os.path.exists(path):
                shutil.copy(path, path + ".copy")
                os.rename(path + ".copy", path)
        self.start(first, "--alone-after", "1h")
        self.assertEqual(judge(), (NO, ["waiting", "set-back", "alone"]))
        answer = subprocess.run(
            ["curl", "-s", "--unix-socket", os.path.join(first, "api.sock"),
             "http://node/v1/problems"], capture_output=True, check=True, timeout=PATIENCE).stdout
        self.assertEqual(json.loads(answer), {"problems": ["waiting", "set-back", "alone"]})

    def test_key(self):
        """Who a node is, from its file: whether it runs, and whether it has a store."""
        directory = self.init("n1")
        with open(os.path.join(directory, "node.key"), encoding="ascii") as file:
            secrets = re.findall(r"(?m)^(?:seed|secret) ([0-9a-f]+)$", file.read())
        self.assertEqual(len(secrets), 2)
        result = gossip("key", "--dir", directory, "--json")
        self.check(result, OK)
        key = json.loads(result.out)
        self.assertEqual(sorted(key), ["certificate", "cluster", "issuer", "key", "node", "rights"])
        self.assertEqual((key["node"], key["rights"], key["issuer"]), ("n1", [], None))
        self.assertIn(key["key"], key["certificate"])
        plain = gossip("key", "--dir", directory)
        self.check(plain, OK)
        self.assertIn(b"key          %s\n" % key["key"].encode(), plain.out)
        shown = result.out.decode() + plain.out.decode()
        for secret in secrets:
            self.assertNotIn(secret, shown)
        self.start(directory)
        self.check(gossip("key", "--dir", directory), OK, out=plain.out)
        status = json.loads(gossip("status", "--dir", directory, "--json").out)
        self.assertEqual((status["key"], status["cluster"]), (key["key"], key["cluster"]))
        self.check(gossip("key", "--dir", self.root), CONFIGURATION, out=b"")

    # ---- Events. ----

    def test_publish_and_read(self):
        directory = self.init()
        self.start(directory)
        where = ["--dir", directory]
        payloads = [b"hello", "h\u00e4lt \u20ac".encode(), b"\x1b[31m\x9b2J", b"\x00\x01\xff", b"",
                    b"quote \" slash \\ line\nline", bytes(range(256))]
        for count, payload in enumerate(payloads, 1):
            self.check(gossip("publish", *where, "-" if payload else "", stdin=payload), OK,
                       out=b"n1:%d\n" % count)
        self.check(gossip("publish", *where, "--json", "argument"), OK,
                   out=b'{"dot":"n1:8"}\n')
        self.check(gossip("publish", *where, "--", "-5"), OK, out=b"n1:9\n")
        self.check(gossip("publish", "in the environment",
                          env=environment(GOSSIP_DIR=directory)), OK, out=b"n1:10\n")
        payloads += [b"argument", b"-5", b"in the environment"]

        result = gossip("log", *where, "--json")
        self.check(result, OK)
        self.assertTrue(all(byte >= 0x20 or byte == 10 for byte in result.out))
        self.assertTrue(all(byte < 0x7f or byte == 0x7f for byte in result.out))
        events = [json.loads(line) for line in result.out.splitlines()]
        shown = [event["data"].encode() if "data" in event
                 else base64.b64decode(event["data_base64"], validate=True) for event in events]
        self.assertEqual(shown, payloads)
        for count, event in enumerate(events, 1):
            self.assertEqual(event["dot"], "n1:%d" % count)
            self.assertEqual((event["author"], event["seq"]), ("n1", count))
            self.assertEqual(event["clock"], {"n1": count})
            self.assertRegex(event["time"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")
            self.assertRegex(event["hlc"], r"^[0-9a-f]{16}$")
        self.assertEqual(sorted(events, key=lambda event: event["hlc"]), events)

        result = gossip("log", *where)
        self.check(result, OK)
        self.assertEqual(result.out.count(b"\n"), len(payloads))
        for byte in list(range(10)) + list(range(11, 32)) + [0x7f]:
            self.assertNotIn(bytes([byte]), result.out)
        self.assertIn(b"\\x1b[31m\\x9b2J\n", result.out)
        result.out.decode("utf-8")

        self.check(gossip("clock", *where), OK, out=b"{n1:10}\n")
        self.check(gossip("clock", *where, "--json"), OK,
                   out=b'{"node":"n1","clock":{"n1":10}}\n')
        self.check(gossip("relation", *where, "--json", "n1:1", "n1:2"), OK,
                   out=b'{"a":"n1:1","b":"n1:2","relation":"before"}\n')
        self.check(gossip("relation", *where, "n1:2", "n1:11"), NO,
                   err="n1:11 is not here: of n1 this node has 10")
        self.check(gossip("relation", *where, "n1:2", "n2:1"), NO, err="no author is called n2")
        self.check(gossip("relation", *where, "n1:2", "\x1b[2J&b=#"), USAGE, err="\\x1b[2J&b=#")
        status = json.loads(gossip("status", *where, "--json").out)
        self.assertEqual((status["node"], status["clock"]), ("n1", {"n1": 10}))
        self.check(gossip("peers", *where, "--json"), OK, out=b"")

    def test_payload_limits(self):
        directory = self.init()
        node = self.start(directory)
        where = ["--dir", directory]
        self.check(gossip("publish", *where, "-", stdin=b"x" * 65536), OK, out=b"n1:1\n")
        self.check(gossip("publish", *where, "-", stdin=b"x" * 65537), NO,
                   err=["65536 bytes", "--payload-max"])
        self.check(gossip("publish", *where, "-", stdin=b"x" * 1000000), NO, err="65536 bytes")
        self.check(gossip("publish", *where, "-", stdin=b"x" * 1000001), NO, err="1000000 bytes")
        node.end()
        self.start(directory, "--payload-max", "1000000")
        self.check(gossip("publish", *where, "-", stdin=b"y" * 1000000), OK, out=b"n1:2\n")
        self.check(gossip("publish", *where, "-", stdin=b"y" * 1000001), NO, err="1000000 bytes")
        lines = gossip("log", *where, "--json").out.splitlines()
        self.assertEqual(json.loads(lines[1])["data"], "y" * 1000000)

    def test_once(self):
        """The same key is the same event, whatever becomes of the answer, the node and its store."""
        first = self.init("n1")
        second = self.init("n2", cluster=os.path.join(first, "cluster.key"))
        node = self.start(first)
        where = ["--dir", first]
        self.check(gossip("publish", *where, "--once", "a", "one"), OK, out=b"n1:1\n")
        self.check(gossip("publish", *where, "--once", "a", "one"), OK, out=b"n1:1\n")
        self.check(gossip("publish", *where, "--once", "a&b=\u20ac %", "--json", "one"), OK,
                   out=b'{"dot":"n1:2"}\n')
        self.check(gossip("publish", *where, "--once", "a&b=\u20ac %", "--json", "one"), OK,
                   out=b'{"dot":"n1:2","repeated":true}\n')
        self.check(gossip("publish", *where, "--once", "a", "two"), NO, out=b"",
                   err=["another event, n1:1", "nothing was written"])
        self.check(gossip("publish", *where, "--once", "k" * 64, "-", stdin=b"x"), OK,
                   out=b"n1:3\n")
        for key in "", "k" * 65:
            self.check(gossip("publish", *where, "--once", key, "x"), USAGE, err="1 to 64 bytes")
        self.check(gossip("publish", *where, "--once", "a", "--lines"), USAGE, err="--lines")
        node.end(signal.SIGKILL)
        files = self.tree(first)

        # What is lost with a store that is set back comes back from peers, and the key with it.
        node = self.start(first)
        other = self.start(second, "--join", node.address)
        self.check(gossip("publish", *where, "--once", "late", "four"), OK, out=b"n1:4\n")
        wait_until(lambda: json.loads(gossip("clock", "--dir", second, "--json").out)["clock"]
                   .get("n1") == 4, "n1:4 at n2")
        node.end(signal.SIGKILL)
        set_back(first, files)
        node = self.start(first, "--join", other.address)
        self.assertRegex(gossip("publish", *where, "--once", "late", "four").out,
                         rb"^n1(#[0-9a-f]+)?:4\n$")
        # Also those of an epoch that is closed.
        node.end()
        for name in "store.db", "store.db-wal":
            path = os.path.join(first, name)
            if os.path.exists(path):
                shutil.copy(path, path + ".copy")
                os.rename(path + ".copy", path)
        node = self.start(first, "--join", other.address)
        self.publish_anew(first, "a new epoch", r"n1#[0-9a-f]{4}:2")
        self.check(gossip("publish", *where, "--once", "a", "one"), OK, out=b"n1:1\n")
        node.end()
        self.check(gossip("verify", *where), OK)

    def lines_of(self, directory):
        return [event.get("data") for event in map(json.loads, gossip(
            "log", "--dir", directory, "--json").out.splitlines())]

    def test_lines(self):
        directory = self.init()
        node = self.start(directory)
        where = ["--dir", directory, "--lines"]
        self.check(gossip("publish", *where, stdin=b""), OK, out=b"")
        self.check(gossip("publish", *where, stdin=b"a\n\nb \r\n\xe2\x82\xac"), OK,
                   out=b"n1:1\nn1:2\nn1:3\nn1:4\n")
        self.check(gossip("publish", *where, "--json", "-", stdin=b"x"), OK,
                   out=b'{"dot":"n1:5"}\n')
        self.assertEqual(self.lines_of(directory), ["a", "", "b ", "\u20ac", "x"])
        self.check(gossip("publish", *where, "DATA"), USAGE, err='standard input')
        # What is too large ends it; what comes before is written, over many requests too.
        for before in 0, 1, 5000:
            lines = [b"%d" % i for i in range(before)] + [b"x" * 65537, b"after"]
            have = json.loads(gossip("clock", "--dir", directory, "--json").out)["clock"]["n1"]
            result = gossip("publish", *where, stdin=b"\n".join(lines))
            self.check(result, NO, err=["line %d: " % (before + 1), "65536 bytes", "none after it"])
            self.assertEqual(result.out, b"".join(
                b"n1:%d\n" % (have + i + 1) for i in range(before)))
            self.assertIn("no line before it" if before == 0 else
                          "the %d before it were written" % before, result.err)
        for size in 1000001, 3000000:
            self.check(gossip("publish", *where, stdin=b"a\n" + b"x" * size), NO,
                       out=b"n1:%d\n" % (5006 + (size == 3000000) + 1), err="line 2")
        self.assertNotIn("after", self.lines_of(directory))
        node.end()
        self.check(gossip("publish", *where, stdin=b"a\n"), NO_NODE, out=b"",
                   err="no node is running")

    def test_lines_as_they_come(self):
        """Each line is written as soon as it is there, and the reader of dots may go away."""
        directory = self.init()
        node = self.start(directory)
        process = subprocess.Popen([GOSSIP, "publish", "--dir", directory, "--lines"],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, env=environment())
        for i in range(1, 4):
            process.stdin.write(b"line %d\nnot yet" % i)
            process.stdin.flush()
            self.assertEqual(process.stdout.readline(), b"n1:%d\n" % i)
        process.stdout.close()
        process.stdin.write(b"\n")
        process.stdin.flush()
        self.assertEqual(process.wait(PATIENCE), NO)
        self.assertIn(b"the first 4 lines were written, and nothing after them",
                      process.stderr.read())
        process.stdin.close()
        process.stderr.close()
        self.assertEqual(self.lines_of(directory),
                         ["line 1", "not yetline 2", "not yetline 3", "not yet"])
        # Input without an end, and a node that ends.
        process = subprocess.Popen([GOSSIP, "publish", "--dir", directory, "--lines"],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, env=environment())
        process.stdin.write(b"one\n")
        process.stdin.flush()
        self.assertEqual(process.stdout.readline(), b"n1:5\n")
        node.end(signal.SIGKILL)
        out, err = process.communicate(b"two\n", timeout=PATIENCE)
        self.assertEqual((process.returncode, out), (NO_NODE, b""))
        self.assertIn(b"the first 1 lines were written, and nothing after them", err)

    def test_faults(self):
        """A node that was started for it loses what it is told to, from the first datagram on."""
        first = self.init("n1")
        second = self.init("n2", cluster=self.path("n1/cluster.key"))
        address = re.search(r" address=(\S+)", self.start(first).wait_line("event=ready"))[1]
        faults = self.path("faults")
        with open(faults, "w", encoding="ascii") as file:
            file.write("both * cut\n")
        arguments = ["--join", address, "--period", "20", "--allow-faults"]
        node = self.start(second, *arguments, "--faults", faults)
        self.assertIn(" level=warn ", node.wait_line("event=faults-allowed"))
        self.check(gossip("publish", "--dir", first, "hello"), OK)
        self.check(gossip("wait", "--dir", second, "in-step", "--timeout", "500ms"), 4, err="")
        node.end()
        node = self.start(second, *arguments)
        self.check(gossip("wait", "--dir", second, "in-step", "--timeout", "30s"), OK)
        node.end()
        with open(faults, "a", encoding="ascii") as file:
            file.write("in nowhere cut\n")
        start = ["node", "--dir", second, "--listen", "127.0.0.1:0"]
        self.check(gossip(*start, "--allow-faults", "--faults", faults), DAMAGED, err="line 2")
        self.check(gossip(*start, "--allow-faults", "--faults", self.path("none")), CONFIGURATION,
                   err="cannot open")
        self.check(gossip(*start, "--faults", faults), USAGE, err="--allow-faults")

    def test_lines_without_end(self):
        """Memory does not grow with what is published, and what was answered is there."""
        directory = self.init()
        self.start(directory)
        with subprocess.Popen(["yes", "x" * 200], stdout=subprocess.PIPE) as endless:
            process = subprocess.Popen([GOSSIP, "publish", "--dir", directory, "--lines"],
                                       stdin=endless.stdout, stdout=subprocess.PIPE,
                                       stderr=subprocess.PIPE, env=environment())
            endless.stdout.close()
            sizes = []
            for i in range(1, 20001):
                self.assertEqual(process.stdout.readline(), b"n1:%d\n" % i)
                if i in (5000, 20000):
                    with open("/proc/%d/statm" % process.pid, encoding="ascii") as file:
                        sizes.append(int(file.read().split()[1]))
            process.stdout.close()
            self.assertEqual(process.wait(PATIENCE), NO)
            process.stderr.close()
            endless.kill()
        if is_sanitized(): # It keeps what was freed, and more around each piece of memory.
            print("not measured under a sanitizer: %d pages more; " % (sizes[1] - sizes[0]), end="")
        else:
            self.assertLess(sizes[1], sizes[0] + 256) # Pages: 1 MiB.
        have = json.loads(gossip("clock", "--dir", directory, "--json").out)["clock"]["n1"]
        self.assertGreaterEqual(have, 20000)

    def test_many_at_once(self):
        """Requests that come together share commits, and each gets its own dot."""
        directory = self.init()
        self.start(directory)
        results = []

        def publish(number):
            for i in range(10):
                results.append(gossip("publish", "--dir", directory, "%d %d" % (number, i)))

        threads = [threading.Thread(target=publish, args=(number,)) for number in range(8)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        dots = set()
        for result in results:
            self.check(result, OK)
            dots.add(result.out)
        self.assertEqual(dots, {b"n1:%d\n" % i for i in range(1, 81)})

    def test_two_nodes(self):
        first = self.init()
        second = self.init("n2", cluster=os.path.join(first, "cluster.key"))
        one = self.start(first)
        self.start(second, "--period", "50", "--join", one.address)
        self.check(gossip("publish", "--dir", first, "hello"), OK, out=b"n1:1\n")
        wait_until(lambda: gossip("clock", "--dir", second).out == b"{n1:1}\n", "n1:1 at n2")
        self.wait_writing(second)
        self.check(gossip("publish", "--dir", second, "answer"), OK, out=b"n2:1\n")
        wait_until(lambda: gossip("clock", "--dir", first).out == b"{n1:1 n2:1}\n", "n2:1 at n1")
        for directory in first, second:
            self.check(gossip("relation", "--dir", directory, "n1:1", "n2:1"), OK,
                       out=b"n1:1 before n2:1: when n2:1 was written, its author had seen n1:1\n")
        self.assertEqual(gossip("log", "--dir", first).out, gossip("log", "--dir", second).out)
        peers = [json.loads(line)
                 for line in gossip("peers", "--dir", first, "--json").out.splitlines()]
        self.assertEqual([(peer["name"], peer["state"]) for peer in peers], [("n2", "alive")])
        self.assertIn(b"n2", gossip("peers", "--dir", first).out)
        one.wait_line("event=peer-alive node=n2")

    def test_evict(self):
        first = self.init()
        key = os.path.join(first, "cluster.key")
        second, third = (self.init(name, cluster=key) for name in ("n2", "n3"))
        one = self.start(first, "--period", "50")
        two = self.start(second, "--period", "50", "--join", one.address)
        self.start(third, "--join", one.address)
        self.wait_writing(second)
        self.check(gossip("publish", "--dir", second, "before"), OK)
        for directory in first, second, third:
            wait_until(lambda: gossip("clock", "--dir", directory).out == b"{n2:1}\n", "n2:1")

        # Who may not, whom nobody knows, and oneself.
        refused = gossip("evict", "--dir", third, "n2")
        self.check(refused, PERMISSION)
        self.assertIn("--cluster KEYFILE", refused.err)
        self.check(gossip("evict", "--dir", first, "n4"), NO)
        self.assertIn("--force", gossip("evict", "--dir", first, "n1").err)
        other = self.init("other")
        self.check(gossip("evict", "--dir", third, "--cluster", os.path.join(other, "cluster.key"), "n2"),
                   CONFIGURATION)

        said = b"n2 is out of the cluster; nothing that it writes counts from n2:2 on\n"
        self.check(gossip("evict", "--dir", third, "--cluster", key, "n2"), OK, out=said)
        self.check(gossip("evict", "--dir", third, "--cluster", key, "n2"), OK, out=said)
        two.wait_line("event=evicted")
        self.check(gossip("publish", "--dir", second, "after"), PERMISSION)
        self.assertIn("evicted: ", gossip("status", "--dir", second, "--exit-code").err)
        wait_until(lambda: b'"evicted"' in gossip("peers", "--dir", first, "--json").out,
                   "the eviction at n1")
        self.check(gossip("publish", "--dir", first, "secret"), OK)
        wait_until(lambda: gossip("clock", "--dir", third).out == b"{n1:1 n2:1}\n", "n1:1 at n3")
        peers = [json.loads(line)
                 for line in gossip("peers", "--dir", first, "--json").out.splitlines()]
        self.assertEqual({peer["name"]: peer["standing"] for peer in peers},
                         {"n2": "evicted", "n3": "member"})

        # It starts again, and hears nothing.
        two.end()
        two = self.start(second, "--period", "50", "--join", one.address)
        two.wait_line("event=evicted")
        self.check(gossip("publish", "--dir", second, "after"), PERMISSION)
        self.assertNotIn(b"secret", gossip("log", "--dir", second).out)

    def test_evict_namesake(self):
        first = self.init()
        key = os.path.join(first, "cluster.key")
        one = self.start(first)
        for name in "a", "b":
            directory = self.path(name)
            self.check(gossip("init", "--dir", directory, "--name", "n2", "--cluster", key), OK)
            self.start(directory, "--period", "50", "--join", one.address)
        wait_until(lambda: gossip("peers", "--dir", first, "--json").out.count(b"alive") == 2, "both")
        refused = gossip("evict", "--dir", first, "n2")
        self.check(refused, NO)
        keys = re.findall(r"([0-9a-f]{16}) \(alive\)", refused.err)
        self.assertEqual(len(keys), 2)
        done = gossip("evict", "--dir", first, "--json", keys[0])
        self.check(done, OK)
        self.assertEqual(json.loads(done.out)["key"][:16], keys[0])


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *("CommandTest." + name for name in sys.argv[2:])])
