#!/usr/bin/env python3
"""What members have stays: remove, evict, admit, take-floor, and exports before floors.

usage: cli_finality.py GOSSIP TREE [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import glob
import json
import os
import pty
import re
import subprocess
import sys
import unittest

from cli_retention import ALL, AT_ONCE, PATIENTLY, RetentionFixture
from fixture import (GOSSIP, NO, OK, PATIENCE, PERMISSION, TIMED_OUT, USAGE, Connection, environment,
                     gossip, wait_until)

TREE = sys.argv.pop(2)
SCRIPTS = ("revived-value removed-while-lagging locked-out restored-together pruned-fork only-pruner "
           "archive-behind").split()
SHORTLY = ("--absent-after", "1s")


class FinalityTest(RetentionFixture):
    def follow(self, name, other):
        self.do(name, "wait", "clock", self.do(other, "clock", "--token").strip(), *PATIENTLY)

    def assert_warned(self, result, text):
        self.assertEqual(result.code, OK, result.err)
        self.assertIn(text, result.err)

    def test_scripts(self):
        """Those by which the museum shows what happens without each rule."""
        for script in SCRIPTS:
            self.check(gossip("lab", "run", os.path.join(TREE, "tests/museum/lab", script + ".lab"),
                              "--seeds", "1..3", cwd=self.path("")), OK)

    def lagging(self):
        """c has died. b has its last writes, and does not run; a has missed them."""
        a = self.up("a")
        b, c = self.up("b", join=a), self.up("c", join=a)
        self.do("c", "put", "door", "open")
        self.do("c", "wait", "received", "c:1", "--by", "2", "--direct", *PATIENTLY)
        a.end()
        self.do("c", "delete", "door")
        self.do("c", "put", "order", "paid")
        self.follow("b", "c")
        b.end()
        c.end()
        return self.up("a")

    def test_remove_takes_nothing_back(self):
        a = self.lagging()
        self.check(self.call("a", "remove", "c", "nobody"), NO, err="no member is called nobody")
        self.check(self.call("a", "remove", "a"), NO, err="this node itself")
        self.assertEqual(self.states("a")["c"], "active")
        self.assertFalse(self.one("a", "remove", "c")["repeated"])
        self.assertTrue(self.one("a", "remove", "c")["repeated"])
        self.up("b", join=a)
        self.follow("a", "b")
        self.assertEqual(self.lines("a", "keys"), [{"key": "order", "count": 1}])
        self.check(self.call("b", "remove", "a"), PERMISSION, err="may not evict")
        self.up("c", join=a).wait_line("event=evicted")
        self.check(self.call("c", "publish", "x"), PERMISSION)

    def test_remove_several(self):
        a = self.up("a")
        names = ["m%d" % i for i in range(3)]
        for name in names:
            member = self.up(name, join=a)
            a.wait_line("event=member node=" + name)
            member.end()
        self.assertEqual([member["name"] for member in self.one("a", "remove", *names)["removed"]], names)
        self.write("a", 2)
        self.assertEqual(self.prune("a", *ALL), (2, 0, "nothing"))
        a.end()
        self.do("a", "verify")
        self.assertEqual(self.states("a"), {"a": "active", **dict.fromkeys(names, "evicted")})

    def evict_on_terminal(self, typed, *options):
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, typed)
        return subprocess.run([GOSSIP, "evict", "--dir", self.path("a"), "c", *options], stdin=terminal,
                              stderr=terminal, stdout=subprocess.DEVNULL, timeout=PATIENCE,
                              env=environment(), check=False).returncode

    def test_evict_warns(self):
        a = self.lagging()
        self.assertEqual(self.evict_on_terminal(b"\n"), NO)
        unasked = self.call("a", "evict", "c")
        self.assertEqual((unasked.code, unasked.err.splitlines()[-1][-9:]), (NO, "add --yes"))
        self.assertEqual(self.states("a")["c"], "active")
        self.assertEqual(self.evict_on_terminal(b"y\n"), OK)
        self.assertEqual(self.evict_on_terminal(b"", "--yes"), OK)
        result = self.call("a", "evict", "c", "--yes")
        self.assert_warned(result, "no answer from b, which may have more of c")
        self.assertRegex(result.err, "takes back all that c has written after c:1.*`gossip remove`")
        b = self.up("b", join=a)
        self.assertIn("dot=c:2", b.wait_line("value=door"))
        self.assertIn("event=taken-back dot=c:3", b.wait_line("value=order"))

    def test_import_names_what_an_eviction_takes_back(self):
        self.lagging()
        self.do("a", "evict", "c", "--yes")
        self.do("a", "export", self.path("archive"))
        result = self.call("b", "import", self.path("archive"))
        self.assertRegex(result.err, "(?s)takes back a write of door.*takes back a write of order")

    def test_import_counts_the_writes_that_it_cannot_name(self):
        a, b = self.pair()
        for name in "cde":
            self.up(name, join=a)
            with open(self.path("rows.csv"), "w", encoding="ascii") as rows:
                rows.writelines(f"{name}{number},v\n" for number in range(3000))
            self.do(name, "load", "--no-header", self.path("rows.csv"))
            self.follow("b", name)
        b.end()
        for name in "cde":
            self.do("a", "evict", "--after", "none", name, "--yes")
        self.do("a", "export", self.path("archive"))
        said = self.call("b", "import", self.path("archive")).err
        counted = sum(map(int, re.findall(r"takes back (\d+) more", said)))
        self.assertEqual((said.count("takes back a write"), counted), (4096, 9000 - 4096))

    def test_evicted_is_told_after_renewals(self):
        """Also if a key that it does not know has signed its eviction."""
        a, b = self.pair()
        b.end()
        for verb in ("renew", "cluster", "--force"), ("evict", "b"), ("renew", "cluster"):
            self.do("a", *verb)
        self.up("b", join=a).wait_line("event=evicted")
        self.check(self.call("b", "publish", "lost"), PERMISSION)

    def test_admit(self):
        a, b = self.pair()
        b.end()
        self.init("late", cluster=self.path("a/cluster.key"))
        wait_until(lambda: self.one("a", "status")["peers"]["alive"] == 0, "b is missed")
        self.assert_warned(self.call("a", "renew", "cluster", "--force"), "b has not confirmed")
        self.up("late", join=a)
        key = self.one("late", "key")["key"]
        self.assertRegex(a.wait_line("event=stranger"), "node=late .*renew.* key=" + key[:16])
        self.assertIn("refused: " + key[:16], self.do("a", "peers"))
        self.assertEqual([stranger["key"] for stranger in self.one("a", "status")["strangers"]], [key])
        self.check(self.call("a", "admit", "late"), NO, err="digits")
        self.assertEqual(self.one("a", "admit", key[:8]), {"admitted": "late", "key": key})
        self.follow("late", "a")
        self.assertEqual(self.one("late", "status")["renewals"], 1)
        self.assertNotIn("refused", self.do("a", "peers"))

    def archive_behind(self, *options):
        """a holds 101 events and does not run. The others have pruned 3 more."""
        a, b = self.pair(*options)
        self.up("c", *options, join=b)
        self.write("b", 100)
        self.follow("a", "b")
        a.end()
        self.write("b", 3)
        for name in "bc":
            self.follow(name, "b")
            wait_until(lambda name=name: self.prune(name, *ALL)[2] == "nothing", "all is pruned")
        return b

    def assert_exported(self):
        (path,) = glob.glob(self.path("a/before-floor*"))
        self.assertEqual(os.stat(path).st_mode & 0o777, 0o600)
        self.init("reader", cluster=self.path("a/cluster.key"))
        self.assertEqual(self.one("reader", "import", path)["new"], 101)
        return path

    def test_export_before_floor(self):
        b = self.archive_behind(*SHORTLY)
        os.mkdir(self.path("a/before-floor.part"))  # So that no export can be written.
        a = self.up("a", *SHORTLY, join=b)
        wait_until(lambda: self.one("a", "status")["floor"]["gap"] == "unsaved", "the floor waits")
        wait_until(lambda: "make room" in self.do("a", "status"), "the advice, between two tries")
        self.assertEqual(len(self.lines("a", "log")), 101)
        os.rmdir(self.path("a/before-floor.part"))
        line = a.wait_line("event=exported count=101")
        self.follow("a", "b")
        self.assertIn("file=" + self.assert_exported(), line)

    def test_no_export_of_what_keep_lets_go(self):
        self.up("a", *SHORTLY, "--keep", "2", join=self.archive_behind(*SHORTLY)).wait_line("event=floor")
        self.assertEqual(glob.glob(self.path("a/before-floor*")), [])

    def test_export_before_import(self):
        self.archive_behind(*SHORTLY)
        self.do("b", "export", self.path("pruned"))
        result = self.call("a", "import", self.path("pruned"))
        self.assert_warned(result, "saved in " + self.assert_exported())

    def test_take_floor(self):
        """b gives a up far too early."""
        a = self.up("a", "--allow-faults")
        b = self.up("b", *SHORTLY, join=a)
        self.up("c", *SHORTLY, join=b)
        self.do("b", "put", "key", "old")
        self.follow("a", "b")
        self.do("a", "wait", "in-step", *PATIENTLY)
        self.check(self.call("a", "take-floor", "b"), NO, err="ignores no floor")
        self.request("a", "/v1/faults", "POST", "both * cut").read()
        self.do("b", "put", "key", "new")
        for name in "bc":
            self.follow(name, "b")
            wait_until(lambda name=name: self.prune(name, *ALL)[2] == "nothing", "all is pruned")
        self.request("a", "/v1/faults", "POST", "").read()
        wait_until(lambda: self.one("a", "status")["floor"]["gap"] == "ignored", "a ignores the floor")
        self.assertIn("`gossip take-floor`", self.do("a", "status"))
        self.assertRegex(self.do("a", "status"), "by running `gossip take-floor [bc] --dir %s`" % self.path("a"))
        wait_until(lambda: self.call("a", "take-floor", "b", "--json").out.startswith(b'{"taking":"b"'),
                   "a knows of the floor of b")
        self.follow("a", "b")
        self.assertEqual(self.do("a", "get", "key"), "new")

    def test_received_by(self):
        a, b = self.pair()
        one = ("--received-by", "1", *PATIENTLY)
        self.assertEqual(self.do("a", "put", "key", "new", *one), "a:2\n")
        self.assertEqual(self.do("b", "get", "key"), "new")
        self.assertEqual(self.one("a", "delete", "key", *one), {"dot": "a:3", "received_by": 1})
        self.assertEqual(self.do("a", "publish", "--lines", *one, stdin=b"x\ny\n"), "a:4\na:5\n")
        self.assertEqual(self.lines("b", "log")[-1]["data"], "y")
        for count in "0", "-1", "all":
            self.check(self.call("a", "publish", "x", "--received-by", count), USAGE, err="--received-by")
        self.assertEqual(self.request("a", "/v1/events?timeout_ms=5", "POST").status, 400)

        b.end()
        briefly = ("--received-by", "1", "--timeout", "20ms")
        self.check(self.call("a", "put", "--once", "id", "key", "late", *briefly), TIMED_OUT, out=b"",
                   err="is written, but a:6 was received by 0 other members, not 1: no receipt from b")
        self.check(self.call("a", "publish", "--lines", *briefly, stdin=b"x\ny\nz\n"), TIMED_OUT,
                   err=["line 1: the event is written", "and 2 after it"])
        answer = self.request("a", "/v1/events?received_by=2&timeout_ms=0", "POST")
        self.assertEqual((answer.status, answer.getheader("Gossip-Error")), (504, "-26"))
        self.assertLessEqual({"dot": "a:10", "received_by": 0}.items(), json.load(answer).items())
        b = self.up("b", join=a)
        self.assertEqual(self.one("a", "put", "--once", "id", "key", "late", *one),
                         {"dot": "a:6", "repeated": True, "received_by": 1})

    def test_received_by_deletes_all(self):
        self.up("a")
        for key in "p/1", "p/2", "p/3":
            self.do("a", "put", key, "x")
        self.check(self.call("a", "delete", "--prefix", "p/", "--received-by", "1", *AT_ONCE), TIMED_OUT,
                   out=b"a:4\na:5\n", err="a:6 was received by 0")
        self.assertEqual(self.call("a", "keys").out, b"")

    def test_received_by_of_clients_that_go(self):
        a = self.up("a")
        connections = [Connection(a.directory) for _ in range(4)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/events?lines&received_by=1&timeout_ms=1d", b"\n" * 4096)
        self.do("a", "wait", "clock", "a:16384", *PATIENTLY)
        write = ("a", "publish", "x", "--received-by", "1", *AT_ONCE)
        self.check(self.call(*write), NO, err="too many events wait for other members")
        connections[0].close()
        wait_until(lambda: self.call(*write).code == TIMED_OUT, "a write may wait again")

    def test_received_by_at_the_end(self):
        """More may wait than may watch. A node that stops tells each what it knows."""
        a = self.up("a")
        connections = [Connection(a.directory) for _ in range(130)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/events?received_by=1&timeout_ms=1h", b"x")
        self.do("a", "wait", "clock", "a:130", *PATIENTLY)
        self.assertEqual(self.do("a", "publish", "overtakes"), "a:131\n")
        self.assertEqual(self.request("a", "/v1/stop", "POST").status, 200)
        for connection in connections:
            answer = connection.getresponse()
            self.assertEqual((answer.status, json.load(answer)["received_by"]), (504, 0))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
